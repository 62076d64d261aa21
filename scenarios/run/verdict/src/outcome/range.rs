//! The outcomes of several seeds as ranges.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{Blocked, Outcome};

/// The lowest and the highest value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Range(pub f64, pub f64);

impl Range {
    fn of(values: impl Iterator<Item = f64>) -> Option<Self> {
        values.fold(None, |range: Option<Range>, value| {
            let Range(low, high) = range.unwrap_or(Range(value, value));
            Some(Range(low.min(value), high.max(value)))
        })
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Ranges {
    /// Number of seeds.
    pub runs: usize,
    /// Time until all workloads had their pods again, in the runs in which they had. [s]
    pub settled_after: Option<Range>,
    /// Number of runs in which some had not.
    pub unsettled: usize,
    pub workloads: Vec<(String, WorkloadRange)>,
    /// Pods without a node by the reason, and the number of runs that have such pods.
    pub pending: BTreeMap<String, (Vec<String>, usize)>,
    pub blocked: Vec<Blocked>,
    /// Nodes that accept pods, before and after.
    pub nodes: (usize, usize),
}

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct WorkloadRange {
    /// [s]
    pub below_desired: Range,
    /// [s]
    pub without_any: Range,
    pub moved: Range,
    pub desired: Range,
    pub available: Range,
    /// Of the first run.
    pub from: BTreeMap<String, u64>,
    /// Of the first run.
    pub to: BTreeMap<String, u64>,
}

impl Ranges {
    pub fn of(outcomes: &[Outcome]) -> Self {
        let mut names: Vec<&String> = Vec::new();
        for one in outcomes.iter().flat_map(|outcome| &outcome.workloads) {
            if !names.contains(&&one.workload) {
                names.push(&one.workload);
            }
        }
        let mut ranges = Ranges {
            runs: outcomes.len(),
            settled_after: Range::of(outcomes.iter().filter_map(|outcome| outcome.settled_after)),
            unsettled: outcomes.iter().filter(|outcome| outcome.settled_after.is_none()).count(),
            blocked: outcomes.first().map(|outcome| outcome.blocked.clone()).unwrap_or_default(),
            nodes: outcomes.first().map(|outcome| (outcome.nodes.before, outcome.nodes.after)).unwrap_or_default(),
            ..Ranges::default()
        };
        ranges.workloads = names.into_iter().map(|name| (name.clone(), workload(name, outcomes))).collect();
        for outcome in outcomes {
            let mut reasons: BTreeMap<&String, Vec<String>> = BTreeMap::new();
            for pending in &outcome.pending {
                reasons.entry(&pending.why).or_default().push(pending.pod.clone());
            }
            for (why, pods) in reasons {
                ranges.pending.entry(why.clone()).or_insert_with(|| (pods, 0)).1 += 1;
            }
        }
        ranges
    }
}

fn workload(name: &str, outcomes: &[Outcome]) -> WorkloadRange {
    let all = || outcomes.iter().map(|outcome| outcome.workloads.iter().find(|one| one.workload == name));
    let range = |value: &dyn Fn(&super::WorkloadOutcome) -> f64| {
        Range::of(all().map(|one| one.map_or(0.0, value))).unwrap_or_default()
    };
    // In runs without an effect all its pods are there.
    let present =
        |value: &dyn Fn(&super::WorkloadOutcome) -> f64| Range::of(all().flatten().map(value)).unwrap_or_default();
    let first = all().flatten().next();
    WorkloadRange {
        below_desired: range(&|one| one.below_desired),
        without_any: range(&|one| one.without_any),
        moved: range(&|one| one.moved as f64),
        desired: present(&|one| one.desired as f64),
        available: present(&|one| one.available as f64),
        from: first.map(|one| one.from.clone()).unwrap_or_default(),
        to: first.map(|one| one.to.clone()).unwrap_or_default(),
    }
}
