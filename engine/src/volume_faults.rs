//! Faults of volumes: they grow, or their servers do not answer.

use objects::{Key, Name};
pub use protocol::kubelet::storage::{WhenFull, Writing};

use crate::pod_faults::PodSet;

#[derive(Clone, Debug, PartialEq)]
pub struct VolumeFault {
    pub volumes: VolumeSet,
    /// What the script calls them.
    pub name: String,
    pub effect: VolumeEffect,
}

/// Some volumes, also of pods that are created later.
#[derive(Clone, Debug, PartialEq)]
pub enum VolumeSet {
    Claim(Key),
    /// The volume that has this name in each of the pods.
    OfPods(PodSet, Name),
    /// The NFS volumes of this server, or the volumes of this CSI driver.
    Server(Name),
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum VolumeEffect {
    Grows(Writing),
    /// A mount hangs.
    Unreachable,
}
