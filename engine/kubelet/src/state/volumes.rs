//! The progress of a pod's mount, and of the volumes that a script lets grow.

use kernel::Instant;
use protocol::kubelet::storage::{Growth, OwnerChange};

#[derive(Clone, Debug)]
pub(crate) enum Mounting {
    /// The server of a volume has not answered from the instant `since` on.
    Hangs {
        since: Instant,
    },
    ChangesOwner {
        change: OwnerChange,
        since: Instant,
    },
    Done,
}

#[derive(Clone, Debug)]
pub(crate) struct GrowingVolume {
    pub(crate) growth: Growth,
    /// The run of the container that writes, and the time since which all its writes have succeeded.
    pub(crate) writer: Option<(u32, Instant)>,
    /// What the container has written since that time. [bytes]
    pub(crate) written: u64,
    pub(crate) is_full: bool,
}
