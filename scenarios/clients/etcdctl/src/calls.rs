//! The calls that etcdctl makes: plain data, in the terms of etcd's API. `answers` has the answers.
//!
//! Models: etcd v3.6.13 api/etcdserverpb/rpc.proto, api/mvccpb/kv.proto.
//! Left out, with an error: authentication, downgrades.
//! Left out, not visible in a run: fragments (etcdctl does not ask for them).

/// A key or a value.
pub type Bytes = Vec<u8>;

/// Something that a process waits for.
#[derive(Clone, Debug, PartialEq)]
pub enum Call {
    /// One request, answered by `Answer::Outcome`.
    Request(Request),
    /// Requests sent at the same time, answered by `Answer::Outcomes` once all have a result.
    Parallel(Vec<Request>),
    /// The next response of an open watch, answered by `Watched` or `WatchBroken`.
    WatchNext {
        /// Index of the watch among the process's successful watch requests, from 0.
        stream: usize,
        /// Until then; afterwards it is answered by `Slept`. [ns since the Unix epoch]
        deadline: Option<i64>,
    },
    /// Sleep, answered by `Slept`.
    Sleep {
        /// [ns]
        ns: u64,
    },
    /// An operation on a file of the machine where the process runs, answered by `File`.
    File(FileCall),
}

/// A request to a member.
#[derive(Clone, Debug, PartialEq)]
pub struct Request {
    /// Addresses as the user wrote them: `127.0.0.1:2379`, `http://…`, `https://…`. The client connects to all of them
    /// and sends over a connection that is up: the first of the list whose member can be reached. Never empty.
    pub endpoints: Vec<String>,
    pub call: EtcdCall,
    /// Client-side deadline, after which the result is `RpcError::Deadline`. [ns since the Unix epoch]
    pub deadline: Option<i64>,
}

/// A key or a range of keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Keys {
    One(Bytes),
    /// From `from` up to, but not including, `to`.
    Span {
        from: Bytes,
        to: Bytes,
    },
    /// This key and all after it.
    From(Bytes),
    /// All keys with this prefix; empty: all keys.
    Prefix(Bytes),
}

/// The field by which a range is sorted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SortTarget {
    #[default]
    Key,
    /// Number of puts since the key was created.
    Version,
    /// Revision at which the key was created.
    Create,
    /// Revision of the last put.
    Mod,
    Value,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SortOrder {
    /// In the order of the keys. For other sort targets than the key the server sorts in ascending order.
    #[default]
    None,
    Ascend,
    Descend,
}

/// Request of KV.Range. A revision of 0 means the current one or no bound, a limit of 0 no limit.
#[derive(Clone, Debug, PartialEq)]
pub struct RangeCall {
    pub keys: Keys,
    /// The revision to read at.
    pub revision: i64,
    /// Largest number of keys to return.
    pub limit: i64,
    pub sort: SortTarget,
    pub order: SortOrder,
    /// The member answers from its own data, without asking the quorum.
    pub serializable: bool,
    pub keys_only: bool,
    pub count_only: bool,
    pub min_mod_revision: i64,
    pub max_mod_revision: i64,
    pub min_create_revision: i64,
    pub max_create_revision: i64,
}

/// Request of KV.Put.
#[derive(Clone, Debug, PartialEq)]
pub struct PutCall {
    pub key: Bytes,
    /// `None` keeps the current value.
    pub value: Option<Bytes>,
    /// Lease ID; 0: none.
    pub lease: i64,
    /// Keeps the current lease.
    pub ignore_lease: bool,
    /// Requests the previous key and value.
    pub prev_kv: bool,
}

/// Request of KV.DeleteRange.
#[derive(Clone, Debug, PartialEq)]
pub struct DeleteCall {
    pub keys: Keys,
    /// Requests the deleted keys and values.
    pub prev_kv: bool,
}

/// A comparison operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Relation {
    /// `=`
    Equal,
    /// `!=`
    NotEqual,
    /// `>`: the stored value is greater.
    Greater,
    /// `<`: the stored value is less.
    Less,
}

/// The field of a key that is compared, and the value it is compared with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CompareTarget {
    /// Number of puts since the key was created.
    Version(i64),
    /// Revision at which the key was created.
    Create(i64),
    /// Revision of the last put.
    Mod(i64),
    Value(Bytes),
}

/// One comparison of a transaction.
#[derive(Clone, Debug, PartialEq)]
pub struct Compare {
    pub key: Bytes,
    pub relation: Relation,
    pub target: CompareTarget,
}

/// One operation of a transaction.
#[derive(Clone, Debug, PartialEq)]
pub enum OpCall {
    Range(RangeCall),
    Put(PutCall),
    Delete(DeleteCall),
}

/// Request of KV.Txn.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TxnCall {
    pub compares: Vec<Compare>,
    /// Carried out if all comparisons hold.
    pub success: Vec<OpCall>,
    /// Carried out otherwise.
    pub failure: Vec<OpCall>,
}

/// Request that creates a watch.
#[derive(Clone, Debug, PartialEq)]
pub struct WatchCall {
    pub keys: Keys,
    /// 0: the next revision.
    pub start_revision: i64,
    /// Requests the previous key and value with each event.
    pub prev_kv: bool,
    /// Requests a notification from time to time while nothing changes.
    pub progress_notify: bool,
}

/// A request to etcd. Each variant names its RPC.
#[derive(Clone, Debug, PartialEq)]
pub enum EtcdCall {
    /// KV.Range
    Range(RangeCall),
    /// KV.Put
    Put(PutCall),
    /// KV.DeleteRange
    DeleteRange(DeleteCall),
    /// KV.Txn
    Txn(TxnCall),
    /// KV.Compact
    Compact {
        /// Versions of keys that were superseded up to this revision are removed.
        revision: i64,
        /// Respond only after the data has been removed from the database file.
        physical: bool,
    },
    /// Lease.LeaseGrant; the server chooses the id.
    LeaseGrant {
        /// [s]
        ttl: i64,
    },
    /// Lease.LeaseRevoke
    LeaseRevoke { id: i64 },
    /// One message on a Lease.LeaseKeepAlive stream
    LeaseKeepAlive { id: i64 },
    /// Lease.LeaseTimeToLive
    LeaseTimeToLive {
        id: i64,
        /// Requests the attached keys.
        keys: bool,
    },
    /// Lease.LeaseLeases
    Leases,
    /// Watch.Watch: answered by `Reply::Watching` when the stream is open; the changes follow as answers to
    /// `Call::WatchNext`. If the start revision is compacted, the first watch response says so; it is not an error. The
    /// client requires a leader.
    Watch(WatchCall),
    /// Maintenance.Status
    Status,
    /// Maintenance.HashKV
    HashKv {
        /// Last revision to include; 0: all.
        revision: i64,
    },
    /// Maintenance.Defragment
    Defragment,
    /// Maintenance.Alarm with the action GET, for all alarms
    AlarmList,
    /// Maintenance.Alarm with the action DEACTIVATE
    AlarmDisarm(Alarm),
    /// Cluster.MemberList
    MemberList { linearizable: bool },
    /// Cluster.MemberAdd
    MemberAdd { peer_urls: Vec<String>, learner: bool },
    /// Cluster.MemberRemove
    MemberRemove { id: u64 },
    /// Cluster.MemberPromote
    MemberPromote { id: u64 },
    /// Cluster.MemberUpdate
    MemberUpdate { id: u64, peer_urls: Vec<String> },
    /// Maintenance.MoveLeader
    MoveLeader {
        /// Member ID of the new leader.
        target: u64,
    },
    /// Maintenance.Snapshot; the host stores the data under this path.
    Snapshot { path: String },
}

/// An operation on a file.
#[derive(Clone, Debug, PartialEq)]
pub enum FileCall {
    /// Reads a snapshot or a database file.
    SnapshotStatus { path: String },
    /// Creates a data directory from a snapshot.
    SnapshotRestore(Restore),
    /// Defragments the database in a data directory.
    Defragment { data_dir: String },
    /// Hashes the history in a database file.
    HashKv {
        path: String,
        /// Last revision to include; 0: all.
        revision: i64,
    },
}

/// `etcdutl snapshot restore`
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Restore {
    /// The snapshot file.
    pub path: String,
    /// Name of the new member.
    pub name: String,
    /// Must be empty or not exist.
    pub data_dir: String,
    /// The members of the new cluster: name and peer URL, as given.
    pub initial_cluster: Vec<(String, String)>,
    /// Token of the new cluster, from which IDs are derived.
    pub token: String,
    /// Peer URLs of the new member.
    pub peer_urls: Vec<String>,
    /// Accepts a file without the hash that `snapshot save` appends.
    pub skip_hash_check: bool,
    /// Added to the revision.
    pub bump_revision: u64,
    /// Marks all revisions up to the new one as compacted.
    pub mark_compacted: bool,
}

/// Why a member raised an alarm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AlarmType {
    /// The space quota is exceeded.
    NoSpace,
    /// The member's data differs from the others'.
    Corrupt,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Alarm {
    /// Member ID.
    pub member: u64,
    pub alarm: AlarmType,
}
