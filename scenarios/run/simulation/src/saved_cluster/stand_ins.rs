//! What takes the place of the programs that acted on the pods of a saved cluster.

use std::collections::BTreeSet;
use std::sync::Arc;

use import::Saved;
use wavetank_engine::addons::stand_in::operators::Operators;
use wavetank_engine::addons::stand_in::readiness_gates::ReadinessGates;
use wavetank_engine::objects::pod_terms::DEFAULT_SCHEDULER;
use wavetank_engine::setup::Setup;

/// Adds the stand-ins to a setup that has taken over a saved cluster.
pub(crate) fn add(setup: &mut Setup, saved: &Saved) {
    setup.custom.extend(Operators::of(&setup.objects).process());
    setup.custom.extend(ReadinessGates::of(&setup.objects, setup.calendar).process());
    let mut names = other_schedulers(saved);
    names.retain(|name| setup.schedulers.iter().all(|scheduler| scheduler.configuration.profile(name).is_none()));
    let Some(usual) = setup.schedulers.first().map(|first| first.configuration.clone()) else { return };
    let Some(model) = usual.profiles.first().filter(|_| !names.is_empty()) else { return };
    let mut wider = (*usual).clone();
    for name in names {
        let mut profile = model.clone();
        profile.name = name.into();
        wider.profiles.push(profile);
    }
    let wider = Arc::new(wider);
    for replica in setup.schedulers.iter_mut().filter(|replica| Arc::ptr_eq(&replica.configuration, &usual)) {
        replica.configuration = wider.clone();
    }
}

/// The schedulers besides the default one that have placed a pod.
pub(super) fn other_schedulers(saved: &Saved) -> BTreeSet<&str> {
    let pods = saved.objects.iter().filter(|object| object["kind"] == "Pod").map(|pod| &pod["spec"]);
    let names = pods.filter(|spec| spec["nodeName"].is_string()).filter_map(|spec| spec["schedulerName"].as_str());
    names.filter(|name| !name.is_empty() && *name != DEFAULT_SCHEDULER).collect()
}
