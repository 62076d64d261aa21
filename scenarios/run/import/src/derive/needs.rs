//! What an answer depends on when its nodes were made to fit: the most nodes and the most room that a workload needs.

use std::collections::BTreeMap;

use serde_json::Value;

use super::demand::Demand;

/// Less room than this is taken for granted: 1 CPU and 2 GiB. [1/1000]
const SMALL: [i128; 2] = [1_000, 2_000];

/// The lines for the workloads that differ between two `sides`; with only one, for all of its workloads.
pub(super) fn describe_needs(sides: &[Vec<Demand<'_>>]) -> Vec<String> {
    let has_change = sides.len() > 1;
    let before = BTreeMap::from_iter(sides[0].iter().map(|demand| (&demand.name, demand)));
    let workloads = sides.iter().last().into_iter().flatten().filter(|it| it.pods > 0 && !it.is_daemon);

    // Each with whether it is rolled out, and the number of pods that need room besides those that run.
    let mut all: Vec<(&Demand<'_>, bool, u64)> = Vec::new();
    for demand in workloads {
        match before.get(&demand.name) {
            _ if !has_change => all.push((demand, demand.surge > 0, 1)),
            None => all.push((demand, false, demand.pods)),
            Some(old) if old.template != demand.template || old.pods < demand.pods => {
                let surges = demand.surge > 0 && old.template != demand.template;
                let more = demand.pods.saturating_sub(old.pods) + if surges { demand.surge } else { 0 };
                all.push((demand, surges, more.max(u64::from(old.requests != demand.requests))));
            }
            Some(_) => {}
        }
    }
    let subject =
        |demand: &Demand<'_>, surges: bool| format!("{}{}", if surges { "the rollout of " } else { "" }, demand.name);

    let count_nodes = |(demand, surges, _): &&(&Demand<'_>, bool, u64)| {
        demand.alone + if *surges && demand.alone > 0 { demand.surge } else { 0 }
    };
    let widest = all.iter().rev().max_by_key(count_nodes).filter(|one| count_nodes(one) > 1).map(|one| {
        format!("{} needs {} nodes, as its pods cannot share one", subject(one.0, one.1), count_nodes(&one))
    });

    let is_notable = |(demand, _, more): &&(&Demand<'_>, bool, u64)| {
        measure(demand).into_iter().zip(SMALL).any(|(each, small)| each * i128::from(*more) >= small)
    };
    let largest = all.iter().rev().filter(is_notable).max_by_key(|(demand, ..)| measure(demand));
    let largest = largest.and_then(|(demand, surges, more)| {
        let pods = if *more == 1 { "one more pod".to_owned() } else { format!("{more} more pods") };
        let who = if has_change { subject(demand, *surges) } else { format!("moving a pod of {}", demand.name) };
        Some(format!("{who} needs room for {pods} of {}", describe_size(demand)?))
    });
    widest.into_iter().chain(largest).map(|line| format!("{line}; wavetank chose the nodes to allow that")).collect()
}

/// The workloads whose rollouts need more than the `usual` number of nodes, each with the number that it needs. With
/// two `sides`, a workload is listed only if it needs more nodes after the change than before.
pub(super) fn list_wide_rollouts(sides: &[Vec<Demand<'_>>], usual: u64) -> Vec<(Value, u64)> {
    let count_nodes = |it: &Demand<'_>| if it.exclusive.is_some() && it.surge > 0 { it.pods + it.surge } else { 0 };
    let (demands, earlier) = sides.split_last().expect("the manifests are a side");
    let before = BTreeMap::from_iter(earlier.iter().flatten().map(|demand| (&demand.name, count_nodes(demand))));

    let mut wide = Vec::new();
    for demand in demands {
        let nodes = count_nodes(demand);
        if let Some(workload) = demand.exclusive
            && nodes > usual
            && before.get(&demand.name).is_none_or(|needed| nodes > *needed)
        {
            wide.push((workload.clone(), nodes));
        }
    }
    wide
}

/// Its CPUs and its GiB. [1/1000]
fn measure(demand: &Demand<'_>) -> [i128; 2] {
    [("cpu", 1), ("memory", 1 << 30)].map(|(resource, unit)| demand.requests.get(resource).map_or(0, |it| it / unit))
}

/// `6 CPUs and 0.5 GiB`; `None` if it requests neither.
fn describe_size(demand: &Demand<'_>) -> Option<String> {
    let amounts = measure(demand);
    let units = [if amounts[0] == 1_000 { "CPU" } else { "CPUs" }, "GiB"];
    let parts = amounts.into_iter().zip(units).filter(|(amount, _)| *amount > 0);
    let parts = Vec::from_iter(parts.map(|(amount, unit)| format!("{} {unit}", amount as f64 / 1e3)));
    (!parts.is_empty()).then(|| parts.join(" and "))
}
