//! What Karpenter keeps between reconciles. Times are those of [`Instant::as_nanos`].
//!
//! Reconciles of different keys run at the same time, and changes are merged field by field. So each removal is a field
//! of its own.
//!
//! Models: nothing of Kubernetes; the real program keeps most of this in NodeClaims.

use std::collections::BTreeMap;
use std::fmt;

use kernel::Instant;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::DO_NOT_DISRUPT;
use super::pool::Cause;

/// No other field begins so.
const PREFIX: &str = "node/";

#[derive(Clone, Default, PartialEq, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Memory {
    /// Nodes that are drifted or could be consolidated, and why they stay.
    pub kept: BTreeMap<String, Obstacle>,
    /// Waiting pods, as `namespace/name`, for which no machine is started.
    pub refused: BTreeMap<String, Refusal>,
    /// Machines that were ordered and are not ready yet, by the names of their nodes.
    pub(super) booting: BTreeMap<String, Booting>,
    /// Number of machines ordered so far.
    pub(super) ordered: u64,
    /// Nodes that are expected to get pods, and until when they are left alone for that.
    pub(super) nominated: BTreeMap<String, u64>,
    /// Nodes that are consolidated if that still works a little later, and since when.
    pub(super) validating: Option<(Vec<String>, u64)>,
    /// For `consolidateAfter`: a hash of the pods of each node, and since when on the calendar it has those. [ns]
    pub(super) unchanged: BTreeMap<String, (u64, i64)>,
    #[serde(flatten)]
    removals: BTreeMap<String, Removal>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(super) struct Booting {
    /// The position of its type in the settings.
    pub kind: usize,
    pub labels: BTreeMap<String, String>,
    pub since: u64,
}

/// A node that is given up.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Removal {
    pub drain_began: Option<u64>,
    /// When the drain deletes the remaining pods.
    pub deadline: Option<u64>,
    pub(super) cause: Cause,
    pub(super) step: Step,
    pub(super) began: u64,
    pub(super) replacements: Vec<String>,
    /// Rounds of evictions since a pod last left.
    pub(super) tries: u32,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) enum Step {
    Taint,
    AwaitReplacements,
    /// Chooses the pods that are next.
    Look,
    /// Namespace and name; and the grace period of a pod that is deleted in place of that. [s]
    Evict(Vec<(String, String, Option<i64>)>),
    /// The machine is switched off; its Node remains to be deleted.
    Delete,
}

/// Why no machine is started for a pod.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Refusal {
    NoPool,
    /// A type that wavetank does not know may take the pod.
    NoType {
        pool: String,
    },
    TooLarge,
    /// With the scheduler's reason.
    Constraint(String),
    Limit {
        pool: String,
        resource: String,
    },
    /// The pool may take the pod, if one of its zones exists.
    UnknownZone {
        pool: String,
    },
}

/// Why a node is not given up. Pods are `namespace/name`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Obstacle {
    Annotated,
    AnnotatedPod {
        pod: String,
        until: Option<u64>,
    },
    Budget {
        pod: String,
        budget: String,
    },
    SeveralBudgets {
        pod: String,
    },
    /// A budget of the NodePool allows no node at all.
    Closed {
        pool: String,
        until: Option<u64>,
    },
    /// Other nodes use up the budget of the NodePool.
    Queued {
        pool: String,
    },
    OnlyWhenEmpty {
        pool: String,
    },
    Never {
        pool: String,
    },
    Recent {
        pool: String,
        until: u64,
    },
    /// Pods are on their way to it, or its own would go to a node that is not ready yet.
    Unsettled,
    NoNode {
        pod: String,
        refusal: Refusal,
    },
    Preference {
        pod: String,
    },
    SeveralNodes,
    NoCheaperType,
    SpotToSpot,
}

impl Memory {
    pub fn read(value: &Value) -> Self {
        Memory::deserialize(value).expect("the memory is empty, or what `write` returned")
    }

    pub(super) fn write(&self) -> Value {
        serde_json::to_value(self).expect("the memory is plain data")
    }

    pub fn find_removal(&self, node: &str) -> Option<&Removal> {
        self.removals.get(&format!("{PREFIX}{node}"))
    }

    pub fn list_removals(&self) -> impl Iterator<Item = (&str, &Removal)> {
        self.removals.iter().map(|(field, removal)| (&field[PREFIX.len()..], removal))
    }

    /// Begins a removal, changes it, or ends it.
    pub(super) fn set_removal(&mut self, node: &str, removal: Option<Removal>) {
        let field = format!("{PREFIX}{node}");
        match removal {
            Some(removal) => self.removals.insert(field, removal),
            None => self.removals.remove(&field),
        };
    }

    pub fn is_busy(&self) -> bool {
        !self.booting.is_empty() || !self.removals.is_empty() || !self.nominated.is_empty() || self.validating.is_some()
    }

    /// When time alone first takes an obstacle away.
    pub fn find_next_change(&self) -> Option<Instant> {
        self.kept.values().filter_map(Obstacle::find_end).min()
    }
}

impl Obstacle {
    pub fn find_end(&self) -> Option<Instant> {
        match self {
            Obstacle::AnnotatedPod { until, .. } | Obstacle::Closed { until, .. } => until.map(Instant::from_nanos),
            Obstacle::Recent { until, .. } => Some(Instant::from_nanos(*until)),
            _ => None,
        }
    }

    /// The pod that keeps the node.
    pub fn find_pod(&self) -> Option<(&str, &str)> {
        match self {
            Obstacle::AnnotatedPod { pod, .. }
            | Obstacle::Budget { pod, .. }
            | Obstacle::SeveralBudgets { pod }
            | Obstacle::Preference { pod }
            | Obstacle::NoNode { pod, .. } => pod.split_once('/'),
            _ => None,
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Refusal::NoPool => {
                f.write_str("no NodePool has the labels that it selects and only taints that it tolerates")
            }
            Refusal::NoType { pool } => {
                write!(f, "wavetank knows no instance type that the NodePool {pool} allows and that suits it")
            }
            Refusal::UnknownZone { pool } => write!(f, "nothing shows that a zone of the NodePool {pool} exists"),
            Refusal::TooLarge => f.write_str("no instance type that its NodePools allow has room for it"),
            Refusal::Constraint(reason) => write!(f, "it could not run on a new node either: {reason}"),
            Refusal::Limit { pool, resource } => {
                write!(f, "a new node would exceed `limits.{resource}` of the NodePool {pool}")
            }
        }
    }
}

/// What is about a pod leaves out its name: "it" is then the pod.
impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Obstacle::Annotated | Obstacle::AnnotatedPod { .. } => write!(f, "it has the annotation {DO_NOT_DISRUPT}"),
            Obstacle::Budget { budget, .. } => write!(f, "the budget {budget} allows no disruption"),
            Obstacle::SeveralBudgets { .. } => f.write_str("more than one disruption budget selects it"),
            Obstacle::Closed { pool, until: None } => write!(f, "a budget of the NodePool {pool} allows 0 nodes"),
            Obstacle::Closed { pool, .. } => {
                write!(f, "a budget of the NodePool {pool} allows 0 nodes during its schedule")
            }
            Obstacle::Queued { pool } => {
                write!(f, "nodes that are leaving or not ready use up the budget of the NodePool {pool}")
            }
            Obstacle::OnlyWhenEmpty { pool } => write!(f, "the NodePool {pool} consolidates only empty nodes"),
            Obstacle::Never { pool } => write!(f, "the NodePool {pool} has `consolidateAfter: Never`"),
            Obstacle::Recent { pool, .. } => {
                write!(f, "its pods changed within `consolidateAfter` of the NodePool {pool}")
            }
            Obstacle::Unsettled => f.write_str("pods or nodes are still starting"),
            Obstacle::NoNode { refusal, .. } => write!(f, "no other node takes it, and {refusal}"),
            Obstacle::Preference { .. } => {
                f.write_str("it fits elsewhere only against its preferred affinity or spread")
            }
            Obstacle::SeveralNodes => f.write_str("its pods would need more than one new node"),
            Obstacle::NoCheaperType => f.write_str("its pods need a new node, and no cheaper type takes them"),
            Obstacle::SpotToSpot => f.write_str("its pods need a new node, and a spot node is not replaced by another"),
        }
    }
}
