//! What a kubelet learns about the volumes of a pod from the devices and servers behind them.

use kernel::Duration;
use kernel::out::RecordId;
use objects::Name;

/// The result of an attempt to mount the volumes of a pod.
#[derive(Clone, Debug, PartialEq)]
pub enum MountOutcome {
    Done,
    Fails(MountError),
    /// A server does not answer. The error follows when the attempt times out.
    Hangs(MountError, RecordId),
    /// The files of a volume get the pod's `fsGroup` first.
    ChangesOwner(OwnerChange),
}

#[derive(Clone, Debug, PartialEq)]
pub struct MountError {
    /// The name of the PersistentVolume, or else the pod's name for the volume.
    pub volume: Name,
    pub text: String,
}

#[derive(Clone, Debug, PartialEq)]
pub struct OwnerChange {
    /// The mount point, from the pod's UID on.
    pub folder: String,
    pub files: u64,
    pub takes: Duration,
}

/// A program that is not simulated writes to a volume at a constant rate.
#[derive(Clone, Debug, PartialEq)]
pub struct Growth {
    /// The pod's name for the volume.
    pub volume: Name,
    pub writing: Writing,
    /// The record with which the growth began.
    pub cause: RecordId,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Writing {
    /// The program writes `bytes` in each `period`. Neither is zero.
    pub bytes: u64,
    pub period: Duration,
    /// `None` if the script does not say so.
    pub when_full: Option<WhenFull>,
}

/// What a program does when a write fails for lack of space.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WhenFull {
    Continues,
    /// Its readiness probe fails until there is space again.
    Unready,
    Exits(i32),
}
