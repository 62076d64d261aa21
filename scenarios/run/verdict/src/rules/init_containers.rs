//! The pods that got ready only because their init containers are assumed to finish.
//!
//! Many init containers wait for a database or a queue. Their programs are not simulated, so nothing tells whether one
//! waits. But the run shows that a pod got ready while a Service was down that its init container names.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1::Container;
use simulation::session::Nanos;
use wavetank_engine::objects::{Key, Kind, Object, Pod};

use super::Subject;
use super::inventory::{Group, Inventory};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AssumedWait {
    pub who: Subject,
    /// A Service that the init container names, and that had no available pod.
    pub service: Subject,
}

pub(super) fn list_assumed_waits(inventory: &Inventory) -> BTreeSet<AssumedWait> {
    let setup = inventory.session.world().setup();
    let mut waits = BTreeSet::new();
    // Only a derived or a saved cluster assumes that programs work.
    if !setup.kubelet.programs_work && setup.objects.is_empty() {
        return waits;
    }

    let services = inventory.groups.iter().filter(|group| group.object.kind() == Kind::Service);
    let mut by_name = BTreeMap::<&str, Vec<&Group<'_>>>::new();
    for service in services.filter(|service| has_lost_pods(inventory, service)) {
        by_name.entry(&service.who.name).or_default().push(service);
    }
    if by_name.is_empty() {
        return waits;
    }

    for (who, followed) in &inventory.followed {
        let Some(pod) = inventory.pod(who) else { continue };
        let rises = followed.steps.windows(2).filter(|steps| steps[1].2 > steps[0].2).map(|steps| steps[1].0);
        let starts = Vec::from_iter(rises.filter(|at| *at > inventory.causes.before.since));
        if starts.is_empty() {
            continue;
        }
        for service in find_named_services(inventory, pod, &by_name) {
            if starts.iter().any(|at| is_down(inventory, service, *at)) {
                waits.insert(AssumedWait { who: who.clone(), service: service.who.clone() });
            }
        }
    }
    waits
}

fn has_lost_pods(inventory: &Inventory, service: &Group<'_>) -> bool {
    service.members.iter().any(|who| inventory.causes.notes.get(*who).is_some_and(|notes| !notes.losses.is_empty()))
}

fn is_down(inventory: &Inventory, service: &Group<'_>, at: Nanos) -> bool {
    service.members.iter().all(|who| {
        let steps = &inventory.followed[*who].steps;
        steps.iter().rfind(|step| step.0 <= at).is_some_and(|(_, _, available)| *available == 0)
    })
}

/// The Services that a pod's init containers may name. Any word may be a host, as in `nc -z db 5432`. A false match
/// costs only a line of the answer.
fn find_named_services<'a, 'b>(
    inventory: &Inventory,
    pod: &Pod,
    by_name: &BTreeMap<&str, Vec<&'a Group<'b>>>,
) -> Vec<&'a Group<'b>> {
    let namespace = &*pod.meta.namespace;
    let ending = pod.spec.api.init_containers.iter().flatten().filter(|it| it.restart_policy.is_none());
    let mut named = Vec::new();
    for text in ending.flat_map(|container| list_texts(inventory, namespace, container)) {
        for host in text.split(|sign: char| !sign.is_ascii_alphanumeric() && !matches!(sign, '-' | '.')) {
            // In a script, `${HOST:-db}` is `db`.
            let labels = Vec::from_iter(host.trim_start_matches('-').split('.'));
            for (place, label) in labels.iter().enumerate() {
                let is_meant = |service: &&&Group<'_>| {
                    service.who.namespace == labels.get(place + 1).copied().unwrap_or(namespace)
                };
                named.extend(by_name.get(*label).into_iter().flatten().filter(is_meant).copied());
            }
        }
    }
    named
}

/// The command, the arguments and the values of the variables, also those that come from a ConfigMap.
fn list_texts(inventory: &Inventory, namespace: &str, container: &Container) -> Vec<String> {
    let read_map = |name: &str, wanted: Option<&str>| {
        let object = inventory.session.world().object(Kind::ConfigMap, &Key::new(namespace, name));
        let Some(Object::ConfigMap(map)) = object.as_deref() else { return Vec::new() };
        let entries = map.data.iter().filter(|(key, _)| wanted.is_none_or(|wanted| **key == *wanted));
        Vec::from_iter(entries.map(|(_, text)| text.clone()))
    };

    let mut texts = Vec::from_iter(container.command.iter().chain(&container.args).flatten().cloned());
    for variable in container.env.iter().flatten() {
        texts.extend(variable.value.clone());
        if let Some(source) = variable.value_from.as_ref().and_then(|from| from.config_map_key_ref.as_ref()) {
            texts.extend(read_map(&source.name, Some(&source.key)));
        }
    }
    for source in container.env_from.iter().flatten().filter_map(|from| from.config_map_ref.as_ref()) {
        texts.extend(read_map(&source.name, None));
    }
    texts
}
