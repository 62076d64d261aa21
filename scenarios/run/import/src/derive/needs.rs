//! What an answer depends on when its nodes were made to fit: the most nodes and the most room that a workload needs.

use std::collections::BTreeMap;

use objects::drivers::Reaches;
use serde_json::Value;

use super::demand::{Demand, list_sides};

/// The lines for the workloads that `change` alters; without a change, for all of `manifests`.
pub fn describe_needs(manifests: &[Value], change: &[&Value]) -> Vec<String> {
    let sides = list_sides(manifests, change, &Reaches::new());
    let before = BTreeMap::from_iter(sides[0].iter().map(|demand| (&demand.name, demand)));
    let workloads = sides.iter().last().into_iter().flatten().filter(|it| it.pods > 0 && !it.is_daemon);

    // Each with whether it is rolled out, and the number of pods that need room besides those that run.
    let mut all: Vec<(&Demand<'_>, bool, u64)> = Vec::new();
    for demand in workloads {
        match before.get(&demand.name) {
            _ if change.is_empty() => all.push((demand, demand.must_surge, 1)),
            None => all.push((demand, false, demand.pods)),
            Some(old) if old.template != demand.template || old.pods < demand.pods => {
                let surges = demand.must_surge && old.template != demand.template;
                let more = demand.pods.saturating_sub(old.pods) + u64::from(surges);
                all.push((demand, surges, more.max(u64::from(old.requests != demand.requests))));
            }
            Some(_) => {}
        }
    }
    let subject =
        |demand: &Demand<'_>, surges: bool| format!("{}{}", if surges { "the rollout of " } else { "" }, demand.name);

    let count_nodes =
        |(demand, surges, _): &&(&Demand<'_>, bool, u64)| demand.alone + u64::from(*surges && demand.alone > 0);
    let widest = all.iter().rev().max_by_key(count_nodes).filter(|one| count_nodes(one) > 1).map(|one| {
        format!("{} needs {} nodes, as its pods cannot share one", subject(one.0, one.1), count_nodes(&one))
    });

    let largest = all.iter().rev().filter(|(.., more)| *more > 0).max_by_key(|(demand, ..)| measure(demand));
    let largest = largest.and_then(|(demand, surges, more)| {
        let pods = if *more == 1 { "one more pod".to_owned() } else { format!("{more} more pods") };
        let who = if change.is_empty() { format!("moving a pod of {}", demand.name) } else { subject(demand, *surges) };
        Some(format!("{who} needs room for {pods} of {}", describe_size(demand)?))
    });
    widest.into_iter().chain(largest).map(|line| format!("{line}; the derived nodes were made to allow that")).collect()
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
