//! Nodes, custom resources, and what the script did to the cluster.

use std::collections::BTreeMap;

use protocol::trace::fault::{FaultKind, FaultNote, Target};
use serde::{Deserialize, Serialize};

use super::{Nanos, Refusal, Steps, Subject};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Node {
    pub state: Steps<NodeState>,
    pub is_cordoned: Steps<bool>,
    pub has_power: Steps<bool>,
    /// The pods that stopped being ready on it, with their names.
    pub unready_pods: Vec<(Nanos, String)>,
}

/// What the API server shows of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum NodeState {
    Ready,
    NotReady,
    Deleted,
}

/// A custom resource that has had `status.conditions`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CustomResource {
    pub subject: Subject,
    /// By type; empty once it is deleted.
    pub conditions: Steps<BTreeMap<String, Condition>>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Condition {
    /// `True`, `False` or `Unknown`.
    pub status: String,
    pub reason: String,
    pub message: String,
}

/// A fault that the script has caused.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Fault {
    /// Its text in the transcript and the trace: for readers, not for rules.
    pub label: String,
    pub began: Nanos,
    pub ended: Option<Nanos>,
    /// What it does to whom. Most have one kind.
    pub targets: BTreeMap<FaultKind, Vec<Target>>,
    /// The names by which the script has called the targets: `zone/a`, `etcd`. A registry has none.
    #[serde(default)]
    pub names: Vec<String>,
    /// Of a partition: the side that the script has cut off, or that cannot send.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cut_off: Vec<Target>,
    /// Of a fault of pods: the workloads that had such pods when it began.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub workloads: Vec<Subject>,
    /// Whether watches end with `410 Expired`, after which their clients list again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub expires_watches: bool,
}

/// A kubectl or etcdctl that has ended with an error.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FailedCommand {
    pub ended: Nanos,
    pub line: String,
    pub exit_code: i32,
    /// The last lines of its standard error.
    pub error: Option<String>,
    /// The first 20 of its requests that the API server has refused, without those that succeeded at a later attempt.
    #[serde(default)]
    pub refusals: Vec<Refusal>,
}

impl Fault {
    /// Its kind; the first, if it has several. `None` if an older trace has only a label of an unknown form.
    pub fn kind(&self) -> Option<FaultKind> {
        self.targets.keys().next().copied()
    }

    pub(crate) fn nodes_without_power(&self) -> impl Iterator<Item = &str> {
        self.targets.get(&FaultKind::NoPower).into_iter().flatten().filter_map(Target::node)
    }
}

/// Without its times and workloads.
impl From<&FaultNote> for Fault {
    fn from(note: &FaultNote) -> Self {
        let FaultNote { label, targets, names, cut_off, expires_watches } = note.clone();
        Fault { label: label.to_string(), targets, names, cut_off, expires_watches, ..Fault::default() }
    }
}
