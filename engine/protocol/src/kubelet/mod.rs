//! Events of a kubelet, its configuration, and overrides by which scripts change programs in containers.

mod configuration;
mod image;
mod probe;
mod program_override;
pub(crate) mod pull;
pub mod reserves;
pub mod schedule;
pub mod storage;
pub mod timing;

pub use configuration::{Amount, KubeletConfiguration, Pressure, Signal, Threshold, binary};
pub use image::full_image_name;
pub use probe::{Outcome, ProbeKind};
pub use program_override::{Override, ProgramOverride, StandingOverride};

use self::pull::Failure;
use crate::request::Delivery;
use objects::{Key, UidWords};

/// An event of a kubelet or of its node's container runtime.
#[derive(Clone, Debug)]
pub enum KubeletEvent {
    Start,
    /// A reply or watch event from the API server.
    Delivery(Delivery),
    /// Time to retry the registration of the node.
    Register,
    /// The node has become ready.
    NodeReady,
    /// Time to check the node's status.
    StatusCheck,
    RenewLease,
    /// An event of a pod, with the boot of the machine to which it belongs.
    Pod(UidWords, u32, PodEvent),
    /// A script changes the programs of a pod.
    Override(Box<ProgramOverride>),
    /// The event recorder may retry.
    RetryEvents,
    /// Time to reopen a watch that ended.
    Rewatch,
    /// A pod's pull has ended, in this boot of the machine, with an error if it failed.
    PullEnded(UidWords, u32, Option<Failure>),
    /// The node's available resources have changed.
    Pressed,
    /// Time to check the eviction thresholds.
    Evict,
    /// The node is out of memory.
    OutOfMemory,
    /// Time for image garbage collection.
    CollectImages,
    /// The machine starts to shut down.
    Shutdown,
    /// The shutdown reaches the next priority group of pods.
    ShutdownGoesOn,
    /// The static pod directory has changed.
    Directory,
    /// Time to create missing mirror pods.
    Mirror,
    /// Another client is about to replace this version of the node's status. It stands for the watch on the Node.
    NodeWritten(u64),
    /// The container runtime answers again.
    RuntimeBack,
    /// Time to try again to create the node's CSINode.
    CreateCsiNode,
    /// The node's ResourceSlices may differ from its devices.
    SyncSlices,
    /// The expansion of this claim has begun, or waits for a kubelet. It stands for the requests with which a real
    /// kubelet reads every claim at every sync of a pod.
    ClaimExpands(Box<Key>),
    /// Time for the sync of a pod whose claim is being expanded.
    SyncClaims,
}

impl KubeletEvent {
    /// Whether it belongs to the container runtime, which keeps running without the kubelet.
    pub fn of_the_runtime(&self) -> bool {
        let of_a_pod =
            |event: &PodEvent| matches!(event, PodEvent::Ended(..) | PodEvent::Listening(..) | PodEvent::Wake(..));
        matches!(self, KubeletEvent::Override(_)) || matches!(self, KubeletEvent::Pod(_, _, event) if of_a_pod(event))
    }
}

/// An event of a pod: the end of a step, or a timer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PodEvent {
    Admitted,
    SandboxReady,
    /// Time to retry the pod's volumes.
    Mount,
    /// The change of owner that has held up the end of the pod is over.
    Unmount,
    /// The next pull of the pod may start.
    Pull,
    /// The work queue requests a sync of the pod.
    Retry,
    Created,
    Started,
    /// The container, which has no readiness probe, has become ready; its index and the run for which this holds.
    Ready(u16, u32),
    /// A probe has a result.
    Probe(u16, ProbeKind),
    /// The container's postStart hook has ended.
    PostStarted(u16, u32),
    /// The container's preStop hook has ended, or its grace period has.
    PreStopped(u16, u32),
    /// The sidecar's wait for the other containers to end is over.
    Turn(u16, u32),
    /// The pod's `activeDeadlineSeconds` have passed.
    Deadline,
    /// The container's program starts to listen; its index and the run for which this holds.
    Listening(u16, u32),
    /// A simulated program in the container continues; its index and the run for which this holds.
    Wake(u16, u32),
    /// The container has ended.
    Ended(u16, u32),
    /// The pod's sandbox has stopped.
    Stopped,
    /// Time to report the pod's status.
    Report,
    /// The relist for which a requested sync has waited is done.
    Sync,
}
