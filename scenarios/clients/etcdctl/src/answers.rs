//! Answers to etcdctl's calls: plain data, in the terms of etcd's API.
//!
//! Models: etcd v3.6.13 api/etcdserverpb/rpc.proto, api/mvccpb/kv.proto.
//! Left out, with an error: authentication, downgrades.
//! Left out, not visible in a run: fragments (etcdctl does not ask for them).

use super::calls::{Alarm, Bytes};

/// The answer to a [`Call`]. `at` is the time at which the process receives it. [ns since the Unix epoch]
#[derive(Clone, Debug, PartialEq)]
pub enum Answer {
    /// To `Call::Request`.
    Outcome(Outcome),
    /// To `Call::Parallel`, in the order of the requests.
    Outcomes(Vec<Outcome>),
    /// To `Call::WatchNext`: a response.
    Watched { at: i64, response: WatchResponse },
    /// To `Call::WatchNext`: the connection is lost, because the member is down or unreachable.
    WatchBroken { at: i64 },
    /// To `Call::Sleep`.
    Slept { at: i64 },
    /// To `Call::File`.
    File { at: i64, result: Result<FileReply, FileError> },
}

impl Answer {
    /// The time at which the process receives it. [ns since the Unix epoch]
    pub fn at(&self) -> i64 {
        match self {
            Answer::Outcome(outcome) => outcome.at,
            Answer::Outcomes(outcomes) => outcomes.iter().map(|o| o.at).max().unwrap_or(0),
            Answer::Watched { at, .. }
            | Answer::WatchBroken { at }
            | Answer::Slept { at }
            | Answer::File { at, .. } => *at,
        }
    }
}

/// The result of one request.
#[derive(Clone, Debug, PartialEq)]
pub struct Outcome {
    /// [ns since the Unix epoch]
    pub at: i64,
    pub result: Result<Response, RpcError>,
}

/// Why a request failed.
#[derive(Clone, Debug, PartialEq)]
pub enum RpcError {
    /// The server answered with an error.
    Status {
        code: Code,
        /// Such as `etcdserver: request timed out`.
        message: String,
    },
    /// No endpoint accepts connections, or not with the scheme that was given. etcdctl retries by itself.
    Refused,
    /// The connection was lost after the request had been sent.
    Lost,
    /// The request's deadline has passed.
    Deadline,
}

/// gRPC status codes that etcd uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "gRPC's own names")]
pub enum Code {
    Canceled,
    Unknown,
    InvalidArgument,
    DeadlineExceeded,
    NotFound,
    AlreadyExists,
    PermissionDenied,
    ResourceExhausted,
    FailedPrecondition,
    Aborted,
    OutOfRange,
    Unimplemented,
    Internal,
    Unavailable,
    DataLoss,
    Unauthenticated,
}

/// The header of every response.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Header {
    pub cluster_id: u64,
    /// The member that responded.
    pub member_id: u64,
    /// Revision of the key-value store; 0 in responses of the cluster API.
    pub revision: i64,
    pub raft_term: u64,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Response {
    pub header: Header,
    pub reply: Reply,
}

/// A key with its value and revisions.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct KeyValue {
    pub key: Bytes,
    /// Revision at which the key was created.
    pub create_revision: i64,
    /// Revision of the last put.
    pub mod_revision: i64,
    /// Number of puts since the key was created.
    pub version: i64,
    pub value: Bytes,
    /// Lease ID; 0: none.
    pub lease: i64,
}

/// Response to KV.Range.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RangeReply {
    /// Sorted and limited.
    pub kvs: Vec<KeyValue>,
    /// Whether the limit cut off further keys.
    pub more: bool,
    /// Number of keys in the range, regardless of the limit and the revision bounds.
    pub count: i64,
}

/// Response to KV.DeleteRange.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct DeleteReply {
    /// Number of deleted keys.
    pub deleted: i64,
    /// The deleted keys, if requested.
    pub prev_kvs: Vec<KeyValue>,
}

/// Response to one operation of a transaction.
#[derive(Clone, Debug, PartialEq)]
pub enum OpReply {
    Range(RangeReply),
    /// The previous key and value, if requested.
    Put(Option<KeyValue>),
    Delete(DeleteReply),
}

/// Response to Maintenance.Status.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Status {
    /// Such as `3.6.13`.
    pub version: String,
    /// Such as `3.6.0`.
    pub storage_version: String,
    /// Size of the database file. [bytes]
    pub db_size: i64,
    /// The part of it that is in use. [bytes]
    pub db_size_in_use: i64,
    /// [bytes]
    pub db_size_quota: i64,
    /// Member ID; 0: no leader.
    pub leader: u64,
    /// Index of the last entry in the Raft log.
    pub raft_index: u64,
    pub raft_term: u64,
    /// Index of the last applied entry.
    pub raft_applied_index: u64,
    /// Such as `etcdserver: no leader`, `memberID:1 alarm:NOSPACE `.
    pub errors: Vec<String>,
    pub is_learner: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Member {
    pub id: u64,
    /// Empty until the member has started.
    pub name: String,
    pub peer_urls: Vec<String>,
    /// Empty until the member has started.
    pub client_urls: Vec<String>,
    pub is_learner: bool,
}

/// The body of a response. The variants are named after the requests in [`EtcdCall`](super::EtcdCall).
#[derive(Clone, Debug, PartialEq)]
pub enum Reply {
    Range(RangeReply),
    /// The previous key and value, if requested.
    Put(Option<KeyValue>),
    DeleteRange(DeleteReply),
    Txn {
        /// Whether all comparisons held.
        succeeded: bool,
        /// One for each operation that was carried out, in order.
        responses: Vec<OpReply>,
    },
    LeaseGrant {
        id: i64,
        /// The granted TTL, which may be longer than the requested one. [s]
        ttl: i64,
    },
    LeaseKeepAlive {
        /// The renewed TTL; 0 or less if there is no such lease. [s]
        ttl: i64,
    },
    /// Without such a lease `ttl` is −1 and `granted_ttl` 0.
    LeaseTimeToLive {
        /// Remaining time. [s]
        ttl: i64,
        /// The granted TTL. [s]
        granted_ttl: i64,
        /// Attached keys, if requested.
        keys: Vec<Bytes>,
    },
    /// Lease IDs.
    Leases(Vec<i64>),
    /// The watch is open.
    Watching,
    Status(Status),
    HashKv(HashKv),
    /// All alarms for `AlarmList`, the removed one for `AlarmDisarm`.
    Alarms(Vec<Alarm>),
    /// Response to `MemberList`, `MemberRemove`, `MemberPromote` and `MemberUpdate`: all members, ordered by ID.
    Members(Vec<Member>),
    MemberAdded {
        member: Member,
        /// All members, ordered by ID.
        members: Vec<Member>,
    },
    /// The snapshot is saved.
    Snapshot {
        /// The storage version, such as `3.6.0`.
        version: String,
    },
    /// Response to `Compact`, `LeaseRevoke`, `Defragment` and `MoveLeader`, which carries no data.
    Done,
}

/// Hash of the history of all keys.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HashKv {
    pub hash: u32,
    /// Last revision included.
    pub hash_revision: i64,
    /// Compacted revision at which the hash begins; −1: the beginning.
    pub compact_revision: i64,
}

/// A change of a key.
#[derive(Clone, Debug, PartialEq)]
pub struct WatchEvent {
    /// Whether the key was deleted; `kv` then has only `key` and `mod_revision`.
    pub delete: bool,
    /// The key after the change.
    pub kv: KeyValue,
    /// The key before the change, if requested and available.
    pub prev_kv: Option<KeyValue>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct WatchResponse {
    pub header: Header,
    /// Empty in a progress notification.
    pub events: Vec<WatchEvent>,
    /// The server has cancelled the watch.
    pub canceled: bool,
    /// Not 0 if it was cancelled because its start revision is compacted; then the compacted revision.
    pub compact_revision: i64,
    /// Any other reason, such as `etcdserver: no leader`.
    pub cancel_reason: String,
}

/// The result of an operation on a file.
#[derive(Clone, Debug, PartialEq)]
pub enum FileReply {
    SnapshotStatus(SnapshotStatus),
    HashKv(HashKv),
    /// To `SnapshotRestore` and `Defragment`.
    Done,
}

/// What `etcdutl snapshot status` reports.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SnapshotStatus {
    /// Hash of the whole database.
    pub hash: u32,
    /// The last revision.
    pub revision: i64,
    /// Number of keys in all buckets.
    pub total_key: i64,
    /// [bytes]
    pub total_size: i64,
    /// The storage version, such as `3.6.0`; empty before 3.6.
    pub version: String,
}

/// Why an operation on a file failed.
#[derive(Clone, Debug, PartialEq)]
pub enum FileError {
    NotFound,
    /// `SnapshotRestore`: the data directory is in use.
    NotEmpty,
    /// `SnapshotRestore`: the file does not end with a hash.
    NoHash,
    /// `Defragment`: a running member has locked the database.
    Locked,
    /// The database is cut off: the tool panics with this text.
    Damaged(&'static str),
    /// The text that the tool prints.
    Other(String),
}
