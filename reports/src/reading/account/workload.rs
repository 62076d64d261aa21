//! What happened to the pods of one owner.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::{Nanos, Reason, Steps, Subject, pairs};

/// An owner of pods, or a pod without one. The pods of a Deployment's ReplicaSets are the Deployment's.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Workload {
    pub subject: Subject,
    pub pods: Steps<Pods>,
    /// Of Deployments, StatefulSets and DaemonSets.
    pub rollout: Steps<Rollout>,
    /// The number of pods that it owns, from the first time that it has adopted or released a pod.
    #[serde(default, skip_serializing_if = "has_no_steps")]
    pub owned: Steps<i64>,
    /// When pods were created.
    pub created: Vec<Nanos>,
    /// When pods had done their work.
    pub completed: Vec<Nanos>,
    /// When pods ended by a disruption: a taint, an eviction, a preemption, a lost node.
    pub disrupted: Vec<Nanos>,
    /// What took pods away, and what ties them to a lost node.
    #[serde(with = "pairs")]
    pub removals: BTreeMap<Reason, Vec<Removal>>,
    /// What kept pods from being ready: one wait for each pod and time.
    #[serde(serialize_with = "pairs::serialize_with_causes", deserialize_with = "pairs::deserialize")]
    pub waits: BTreeMap<Reason, Vec<Wait>>,
    /// Why and when pods could not be created.
    #[serde(serialize_with = "pairs::serialize_with_causes", deserialize_with = "pairs::deserialize")]
    pub refusals: BTreeMap<Reason, Vec<Nanos>>,
    #[serde(with = "pairs")]
    pub restarts: BTreeMap<Restart, Vec<Nanos>>,
    /// Why and when a drain gave up on one of its pods.
    #[serde(default, with = "pairs")]
    pub failed_evictions: BTreeMap<Reason, Vec<Nanos>>,
    /// When an autoscaler set the number of pods, to which, and why.
    pub rescales: Vec<(Nanos, i64, Reason)>,
    /// What the script has done to the programs in its pods, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub disturbances: Vec<Disturbance>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Disturbance {
    pub kind: DisturbanceKind,
    pub began: Nanos,
    /// `None` if it lasts.
    pub ended: Option<Nanos>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum DisturbanceKind {
    /// Containers are killed. It ends at once.
    Kill,
    FailingProbes,
    /// The programs use another amount of memory.
    Memory,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Pods {
    /// `None` if it is not known, as for a pod without an owner, a custom resource, or the Job of a CronJob.
    pub desired: Option<i64>,
    /// Those that are Ready, are not being deleted, and whose node has power. `minReadySeconds` does not count.
    pub available: i64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Rollout {
    pub state: RolloutState,
    /// Number of pods with the current template.
    pub updated: i64,
    /// How often the template has changed in this run.
    pub template_changes: u32,
}

/// What `kubectl rollout status` would say.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum RolloutState {
    /// Pods are still to be created or replaced.
    #[default]
    Updating,
    /// All pods have the current template, but not all are available.
    Waiting,
    /// A Deployment has made no progress for its `progressDeadlineSeconds`.
    DeadlineExceeded,
    Complete,
    Deleted,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Removal {
    pub at: Nanos,
    /// Given with [`Reason::Disrupted`], which does not name it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Wait {
    pub from: Nanos,
    /// `None` if it lasts.
    pub to: Option<Nanos>,
}

/// Why a container was started again.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Restart {
    pub container: String,
    /// `Error`, `OOMKilled`, `Completed`.
    pub reason: Option<String>,
    pub exit_code: Option<i32>,
    /// The kubelet's message, if it killed the container for a liveness or startup probe.
    pub probe: Option<String>,
}

fn has_no_steps(steps: &Steps<i64>) -> bool {
    steps.changes().is_empty()
}

impl Disturbance {
    pub fn new(kind: DisturbanceKind, began: Nanos) -> Self {
        Disturbance { kind, began, ended: (kind == DisturbanceKind::Kill).then_some(began) }
    }
}

impl Pods {
    pub fn new(desired: Option<i64>, available: i64) -> Self {
        Pods { desired, available }
    }

    /// Whether it is known to have fewer than it should.
    pub fn is_short(&self) -> bool {
        self.desired.is_some_and(|desired| self.available < desired)
    }
}

impl Wait {
    /// How much of it lies in a period.
    pub fn time_in(&self, period: Range<Nanos>) -> Nanos {
        self.to.unwrap_or(Nanos::MAX).min(period.end).saturating_sub(self.from.max(period.start))
    }
}

impl Workload {
    /// The minimum of available pods in a period; `None` if nothing is known of it.
    pub fn fewest_available(&self, period: Range<Nanos>) -> Option<i64> {
        self.pods.during(period).map(|(_, pods)| pods.available).min()
    }

    /// The time with fewer available pods than desired; `None` if either is not known.
    pub fn time_below_desired(&self, period: Range<Nanos>) -> Option<Nanos> {
        self.pods.last()?.desired?;
        self.pods.time_with(period, Pods::is_short)
    }

    /// The time without an available pod while some were desired; `None` if either is not known.
    pub fn time_without_pods(&self, period: Range<Nanos>) -> Option<Nanos> {
        self.pods.last()?.desired?;
        self.pods.time_with(period, |pods| pods.is_short() && pods.available == 0)
    }

    /// The number of restarts of its containers in a period.
    pub fn restarts_in(&self, period: Range<Nanos>) -> usize {
        self.restarts.values().flatten().filter(|at| period.contains(at)).count()
    }
}
