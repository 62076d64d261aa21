//! What a check takes for granted, by topic. One command or setting replaces all assumptions of a topic.

use std::collections::BTreeSet;

use serde::{Serialize, Serializer};
use simulation::number::counted;
use verdict::Level;
use verdict::text::{describe_assumed_waits, describe_drain_flag, describe_missing_volumes};
use what_if::answer::hits_only_empty_nodes;
use what_if::cluster::Cluster;

use crate::both_sides::BothSides;
use crate::plan::Kind;
use crate::survey::Survey;

/// In JSON, all lines are one list.
#[derive(Clone, Debug, Default)]
pub struct Assumed {
    pub of_change: Vec<String>,
    /// What was not simulated, because it would show nothing new.
    pub of_short_cuts: Vec<String>,
    pub of_failures: Vec<String>,
    pub of_cluster: Vec<String>,
    /// How quickly kube-proxy and load balancers follow changes of pods.
    pub of_requests: BTreeSet<String>,
}

impl Assumed {
    /// `unaffected` workloads are left out of the cluster.
    pub(crate) fn of(cluster: &Cluster, change: Option<&BothSides>, survey: &Survey, unaffected: usize) -> Self {
        let left_out = (unaffected > 0).then(|| {
            let others = counted(unaffected, "workload");
            let nodes = counted(cluster.nodes.0.len(), "node");
            format!("{others} with no connection to the change are not simulated; the other workloads run on {nodes}")
        });
        let untried = survey.plan.assumed.iter().cloned().chain(of_empty_nodes(survey));
        let mut all = Assumed {
            of_change: change.iter().flat_map(|change| change.assumed.clone()).collect(),
            of_short_cuts: left_out.into_iter().chain(survey.plan.short_cuts.iter().cloned()).collect(),
            of_failures: of_questions(survey),
            of_cluster: cluster.assumed().into_iter().chain(untried).collect(),
            of_requests: survey.all().flat_map(|tried| tried.verdict.assumed.iter().cloned()).collect(),
        };

        let mut seen = BTreeSet::new();
        for lines in [&mut all.of_change, &mut all.of_failures, &mut all.of_cluster] {
            lines.retain(|line| seen.insert(line.clone()));
        }
        all
    }

    pub(crate) fn lines(&self) -> impl Iterator<Item = &String> {
        let lists = [&self.of_change, &self.of_short_cuts, &self.of_failures, &self.of_cluster];
        lists.into_iter().flatten().chain(&self.of_requests)
    }
}

impl Serialize for Assumed {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.lines())
    }
}

/// Says how many failures are safe only because of where the pods happen to be.
fn of_empty_nodes(survey: &Survey) -> Option<String> {
    let safe = survey.failures.iter().filter(|tried| tried.verdict.level == Level::Safe);
    let count = safe.filter(|tried| tried.forks.iter().all(|fork| hits_only_empty_nodes(&tried.asked, fork))).count();
    (count > 0).then(|| {
        format!("in {}, the affected nodes had no pod that would have to move", counted(count, "safe failure"))
    })
}

/// What the questions assume, once for each kind.
fn of_questions(survey: &Survey) -> Vec<String> {
    let has = |kind: Kind| survey.all().find(|tried| tried.failure.kind == kind);
    let loss = has(Kind::Zone).or(has(Kind::Node)).map(|_| "a lost zone or node is back after 10 minutes".to_owned());
    let own = |kind: Kind, start: &'static str| {
        let lines = has(kind).into_iter().flat_map(|tried| &tried.asked.question.assumed);
        lines.map(move |line| format!("{start}{line}"))
    };
    let of_trials = Kind::TRIALS.into_iter().flat_map(|kind| own(kind, ""));
    loss.into_iter()
        .chain(own(Kind::Drain, ""))
        .chain(describe_drain_flag(survey.list_drained_with_empty_dir()))
        .chain(describe_missing_volumes(survey.list_stores_without_volume()))
        .chain(describe_assumed_waits(survey.list_assumed_waits()))
        .chain(own(Kind::Upgrade, "in the upgrade, "))
        .chain(of_trials)
        .collect()
}
