//! etcd's errors, with the texts that clients see.
//!
//! Models: etcd v3.6 api/v3rpc/rpctypes/error.go, server/etcdserver/errors/errors.go.
//! Left out, with an error: authentication.

/// An error response. `Display` gives the text that a client sees.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum EtcdError {
    /// The revision lies below the compacted one.
    #[error("etcdserver: mvcc: required revision has been compacted")]
    Compacted,
    /// The revision has not happened yet.
    #[error("etcdserver: mvcc: required revision is a future revision")]
    FutureRevision,
    /// The database file has reached its quota.
    #[error("etcdserver: mvcc: database space exceeded")]
    NoSpace,
    /// The lease does not exist, or no longer.
    #[error("etcdserver: requested lease not found")]
    LeaseNotFound,
    /// A lease with that id exists.
    #[error("etcdserver: lease already exists")]
    LeaseExists,
    /// The TTL is above 9,000,000,000 s.
    #[error("etcdserver: too large lease TTL")]
    LeaseTtlTooLarge,
    #[error("etcdserver: key is not provided")]
    EmptyKey,
    /// A put with `ignore_value` or `ignore_lease` needs an existing key.
    #[error("etcdserver: key not found")]
    KeyNotFound,
    /// A put with `ignore_lease` has a lease.
    #[error("etcdserver: lease is provided")]
    LeaseProvided,
    /// A transaction changes a key twice.
    #[error("etcdserver: duplicate key given in txn request")]
    DuplicateKey,
    /// More operations in a transaction than `--max-txn-ops`.
    #[error("etcdserver: too many operations in txn request")]
    TooManyOps,
    /// The request is larger than `--max-request-bytes`.
    #[error("etcdserver: request is too large")]
    RequestTooLarge,
    /// More than 5,000 committed entries wait to be applied.
    #[error("etcdserver: too many requests")]
    TooManyRequests,
    /// The member knows no leader.
    #[error("etcdserver: no leader")]
    NoLeader,
    /// The leader changed during a linearizable read.
    #[error("etcdserver: leader changed")]
    LeaderChanged,
    /// Not finished within the request time-out of 7 s.
    #[error("etcdserver: request timed out")]
    Timeout,
    /// As `Timeout`, after a recent change of leader.
    #[error("etcdserver: request timed out, possibly due to previous leader failure")]
    TimeoutLeaderFail,
    /// As `Timeout`, while the quorum is unreachable.
    #[error("etcdserver: request timed out, possibly due to connection lost")]
    TimeoutConnectionLost,
    /// The member is shutting down.
    #[error("etcdserver: server stopped")]
    Stopped,
    /// There was no leader during the whole request time-out, so the request was never proposed.
    #[error("context deadline exceeded")]
    DeadlineExceeded,
    /// Leadership is being transferred.
    #[error("raft proposal dropped")]
    ProposalDropped,
    /// The process is not running, so its machine refuses the connection. Clients try the next member.
    #[error("connection refused")]
    ConnectionRefused,
    /// The process died while it handled the request; the outcome is unknown.
    #[error("error reading from server: EOF")]
    ConnectionLost,
    /// There is no member with that id.
    #[error("etcdserver: member not found")]
    MemberNotFound,
    /// Another member has the same peer URLs.
    #[error("etcdserver: Peer URLs already exists")]
    PeerUrlExists,
    /// The maximum number of learners is reached.
    #[error("etcdserver: too many learner members in cluster")]
    TooManyLearners,
    /// The change would leave no majority of started members.
    #[error("etcdserver: re-configuration failed due to not enough started members")]
    NotEnoughStarted,
    /// The change would leave no majority of connected members.
    #[error("etcdserver: unhealthy cluster")]
    Unhealthy,
    /// Only learners can be promoted.
    #[error("etcdserver: can only promote a learner member")]
    NotLearner,
    /// The learner's log is too far behind.
    #[error("etcdserver: can only promote a learner member which is in sync with leader")]
    LearnerNotReady,
    /// Only the leader can do this.
    #[error("etcdserver: not leader")]
    NotLeader,
    /// The target of a leadership transfer is not a voter.
    #[error("etcdserver: bad leader transferee")]
    BadTransferee,
    /// The leadership transfer took too long.
    #[error("etcdserver: request timed out, leader transfer took too long")]
    TransferTimeout,
    /// A learner serves serializable reads only.
    #[error("etcdserver: rpc not supported for learner")]
    LearnerUnsupported,
}

/// A gRPC status code.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Code {
    /// The request itself is invalid.
    InvalidArgument,
    /// The key, lease or member does not exist.
    NotFound,
    /// The current state does not allow it.
    FailedPrecondition,
    /// A revision outside the valid range.
    OutOfRange,
    ResourceExhausted,
    /// A temporary failure; clients may retry.
    Unavailable,
    DeadlineExceeded,
    /// Any other error.
    Unknown,
}

impl EtcdError {
    /// The gRPC status code of the error; clients retry reads on `Unavailable`.
    pub const fn code(self) -> Code {
        use EtcdError as E;
        match self {
            E::Compacted | E::FutureRevision | E::LeaseTtlTooLarge => Code::OutOfRange,
            E::NoSpace | E::TooManyRequests => Code::ResourceExhausted,
            E::LeaseNotFound => Code::NotFound,
            E::LeaseExists => Code::FailedPrecondition,
            E::EmptyKey | E::KeyNotFound | E::LeaseProvided => Code::InvalidArgument,
            E::DuplicateKey | E::TooManyOps | E::RequestTooLarge => Code::InvalidArgument,
            E::NoLeader | E::LeaderChanged | E::Stopped => Code::Unavailable,
            E::Timeout | E::TimeoutLeaderFail | E::TimeoutConnectionLost => Code::Unavailable,
            E::ConnectionRefused | E::ConnectionLost => Code::Unavailable,
            E::Unhealthy | E::TransferTimeout | E::LearnerUnsupported => Code::Unavailable,
            E::DeadlineExceeded => Code::DeadlineExceeded,
            E::ProposalDropped => Code::Unknown,
            E::MemberNotFound => Code::NotFound,
            E::PeerUrlExists | E::TooManyLearners | E::NotEnoughStarted | E::NotLearner => Code::FailedPrecondition,
            E::LearnerNotReady | E::NotLeader | E::BadTransferee => Code::FailedPrecondition,
        }
    }
}
