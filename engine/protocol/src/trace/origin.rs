//! Where a chain of causes begins.

use kernel::out::RecordId;

/// Why a record has no cause: the script has asked for it, or a periodic timer has fired.
///
/// A periodic timer fires whatever has happened before, so it must not pass on the cause of its last round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Origin {
    /// An input of the script or of a client outside the cluster, such as a command or a fault.
    Script,
    /// The first start of the cluster.
    Boot,
    /// A kubelet's timer for the Lease and the status of its node.
    Heartbeat,
    /// The timer by which a leader renews its Lease, and by which a standby reads the Lease.
    Election,
    /// An etcd member's timer for heartbeats, elections and timeouts.
    Raft,
    /// A periodic check of a controller, an autoscaler or a kubelet.
    Check,
    /// The schedule of a CronJob.
    Schedule,
    /// The timer of the metrics server.
    Scrape,
    /// A timer for compaction, for a resync, for the expiry of etcd's leases or for the removal of unused images.
    Housekeeping,
}

impl Origin {
    /// All values, in the order of their declaration.
    pub const ALL: &[Origin] = &[
        Origin::Script,
        Origin::Boot,
        Origin::Heartbeat,
        Origin::Election,
        Origin::Raft,
        Origin::Check,
        Origin::Schedule,
        Origin::Scrape,
        Origin::Housekeeping,
    ];

    /// The spelling in the trace.
    pub fn as_str(self) -> &'static str {
        match self {
            Origin::Script => "script",
            Origin::Boot => "boot",
            Origin::Heartbeat => "heartbeat",
            Origin::Election => "election",
            Origin::Raft => "raft",
            Origin::Check => "check",
            Origin::Schedule => "schedule",
            Origin::Scrape => "scrape",
            Origin::Housekeeping => "housekeeping",
        }
    }

    /// Whether a periodic timer has fired.
    pub fn is_timer(self) -> bool {
        !matches!(self, Origin::Script | Origin::Boot)
    }

    /// A stand-in for a cause, with an id that no record has. Events carry it like any cause, so they need no further
    /// field. The trace turns it into [`Record::origin`](super::Record::origin).
    #[inline]
    pub const fn as_cause(self) -> RecordId {
        RecordId(u64::MAX - self as u64)
    }

    /// The reverse of [`Origin::as_cause`]; `None` for the id of a record.
    #[inline]
    pub fn of_cause(cause: RecordId) -> Option<Origin> {
        Origin::ALL.get(usize::try_from(u64::MAX - cause.0).ok()?).copied()
    }
}
