//! What the workloads of a cluster need, for choosing the failures that are worth a run.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1::Container;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use simulation::session::Session;
use simulation::session::follower::causes::Causes;

use super::inventory::Inventory;
use super::{Subject, roles};

/// Workloads whose pods may be counted together, with the number that the team, a quorum, a budget or a calling pod
/// needs. In doubt a need is listed: only a run tells whether it matters.
pub fn find_needed_pods(mut session: Session) -> BTreeMap<Vec<Subject>, i64> {
    session.follow_anew();
    let causes = Causes::of(&session).expect("it is followed");
    let inventory = Inventory::of(&session, &causes);

    let mut all = BTreeMap::<Vec<Subject>, i64>::new();
    let mut add = |members: &[&Subject], pods: i64| {
        let needed = all.entry(members.iter().copied().cloned().collect()).or_default();
        *needed = pods.max(*needed);
    };

    let needs_of = |who| Some((who, inventory.stated(who).needs.or_else(|| roles::needs(&inventory, who))?));
    let needs: BTreeMap<&Subject, _> = inventory.followed.keys().filter_map(needs_of).collect();
    for (&who, own) in &needs {
        add(&[who], own.of(inventory.desired(who)));
    }

    let callers = possible_callers(&inventory);
    for group in &inventory.groups {
        let desired = group.members.iter().map(|who| inventory.desired(who)).sum();
        if let Some(most) = group.members.iter().filter_map(|who| Some(needs.get(who)?.of(desired))).max() {
            add(&group.members, most);
        }

        // Many programs have the name of their own Service.
        let mut callers = callers.get(group.who.name.as_str()).into_iter().flatten();
        if let Some(budget) = group.object.as_resource::<PodDisruptionBudget>() {
            add(&group.members, budget.api.status.as_ref().and_then(|it| it.desired_healthy).unwrap_or(0).into());
        } else if callers.any(|who| !group.members.contains(who)) {
            add(&group.members, 1);
        }
    }
    all
}

/// The workloads that name each word as a possible host.
fn possible_callers<'a>(inventory: &'a Inventory) -> BTreeMap<&'a str, BTreeSet<&'a Subject>> {
    let mut callers = BTreeMap::<_, BTreeSet<_>>::new();
    for (&who, pods) in &inventory.pods {
        let spec = &pods[0].spec.api;
        for host in spec.containers.iter().chain(spec.init_containers.iter().flatten()).flat_map(possible_hosts) {
            callers.entry(host).or_default().insert(who);
        }
    }
    callers
}

/// The words of a container's command, of the commands of its probes, and of the variables that these name.
fn possible_hosts(container: &Container) -> Vec<&str> {
    let probes = [&container.startup_probe, &container.readiness_probe, &container.liveness_probe];
    let of_probes = probes.into_iter().flatten().filter_map(|probe| probe.exec.as_ref()?.command.as_ref());
    let commands = container.command.iter().chain(&container.args).chain(of_probes);
    let mut all = Vec::from_iter(commands.flatten().flat_map(|text| words(text)));

    for variable in container.env.iter().flatten() {
        if all.contains(&variable.name.as_str()) {
            all.extend(words(variable.value.as_deref().unwrap_or_default()));
        }
    }
    all
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-' && c != '_')
}
