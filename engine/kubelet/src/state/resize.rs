//! What the kubelet remembers of a pod that is resized in place.

use objects::pod::sizes::Sizes;
use objects::{Condition, Pod};

#[derive(Clone, Debug)]
pub(crate) struct Resize {
    pub(crate) sizes: Sizes,
    /// The condition `PodResizePending`, while the node has no room.
    pub(crate) pending: Option<Condition>,
    /// The condition `PodResizeInProgress`, until the containers have what is allocated.
    pub(crate) in_progress: Option<Condition>,
}

impl Resize {
    pub(crate) fn of(sizes: Sizes) -> Box<Resize> {
        Box::new(Resize { sizes, pending: None, in_progress: None })
    }

    /// That of a pod whose status shows one. It stands for the checkpoint on the node's disk.
    pub(crate) fn unfinished(pod: &Pod) -> Option<Box<Resize>> {
        pod.status.sizes.as_deref().cloned().map(Resize::of)
    }
}
