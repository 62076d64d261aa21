//! What scripts set for the programs in containers while the cluster runs: probe results, lines of output.
//!
//! Not a message of Kubernetes: it changes the program, whether or not a kubelet runs.

use std::sync::Arc;

use super::schedule::Schedule;
use super::storage::{Growth, MountOutcome};
use super::{Outcome, ProbeKind};
use crate::work::PortBacklog;
use kernel::Instant;
use objects::selector::Selector;
use objects::{Name, ObjectMeta, Uid};

/// A change that a script makes to the programs of a pod.
#[derive(Clone, Debug)]
pub struct ProgramOverride {
    pub pod: Uid,
    /// The container; `None`: all.
    pub container: Option<Name>,
    pub what: Override,
}

/// The kind of change.
#[derive(Clone, Debug)]
pub enum Override {
    /// Sets probe results from now on.
    Health {
        /// The probes; `None`: all.
        which: Option<ProbeKind>,
        /// The results, with times relative to now. Empty: removes an earlier override.
        schedule: Schedule<Outcome>,
        /// Whether the override ends with the container's next start.
        until_restart: bool,
    },
    /// Prints text now.
    Prints(Arc<str>),
    /// The program ends now, with this exit code.
    Exits(i32),
    /// The program is killed now for lack of memory.
    RunsOutOfMemory,
    /// A container in back-off is restarted now.
    Restarts,
    /// The queue of the pod's server has changed.
    Queues(PortBacklog),
    /// The memory of the pod's demand has changed. [bytes]
    Holds(i64),
    /// The result of an attempt to mount the pod's volumes.
    Mounts(MountOutcome),
    /// These volumes of the pod grow from now on, and no others.
    Grows(Arc<[Growth]>),
    /// The component of the control plane in the container may fail its probes from now on.
    Doubted,
    /// That component answers a probe.
    Answers {
        which: ProbeKind,
        outcome: Outcome,
        /// Whether further probes of this kind will succeed as well.
        is_healthy: bool,
    },
}

/// An override of probe results for all pods that match, including pods created later.
#[derive(Clone, Debug)]
pub struct StandingOverride {
    pub namespace: Name,
    pub pods: Selector,
    /// The probes; `None`: all.
    pub which: Option<ProbeKind>,
    /// Time of the override, to which the schedule's times are relative.
    pub since: Instant,
    /// The results. Empty: removes earlier overrides.
    pub schedule: Schedule<Outcome>,
}

impl StandingOverride {
    pub fn is_for(&self, pod: &ObjectMeta) -> bool {
        pod.namespace == self.namespace && self.pods.matches(&pod.labels)
    }

    /// Whether it replaces `other` completely.
    pub fn covers(&self, other: &StandingOverride) -> bool {
        let same = self.namespace == other.namespace && self.pods == other.pods;
        same && (self.which.is_none() || self.which == other.which)
    }
}
