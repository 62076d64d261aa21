//! What the kubelet remembers of a pod that is resized in place.

use objects::pod::sizes::Sizes;
use objects::{Condition, Pod};

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Resize {
    pub(crate) sizes: Sizes,
    /// The condition `PodResizePending`, while the node has no room.
    pub(crate) pending: Option<Condition>,
    /// The resource version of the pod when it got that condition. It gives the order of the requests, which the
    /// condition's time in whole seconds does not.
    pub(crate) deferred_version: u64,
    /// The condition `PodResizeInProgress`, until the containers have what is allocated.
    pub(crate) in_progress: Option<Condition>,
}

impl Resize {
    pub(crate) fn of(sizes: Sizes) -> Box<Resize> {
        Box::new(Resize { sizes, pending: None, deferred_version: 0, in_progress: None })
    }

    /// That of a pod whose status shows one. It stands for the checkpoint on the node's disk.
    pub(crate) fn unfinished(pod: &Pod) -> Option<Box<Resize>> {
        pod.status.sizes.as_deref().cloned().map(Resize::of)
    }
}
