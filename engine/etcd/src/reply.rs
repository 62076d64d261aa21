//! The responses of etcd.
//!
//! Models: etcd v3.6 api/etcdserverpb/rpc.proto.
//! The header's cluster and member ids are added on the way to the client.
//! Left out, not visible in a run: watch fragments (clients join them again).

use std::sync::Arc;

use super::error::EtcdError;
use super::image::Image;
use super::lease::LeaseId;
use super::members::{AlarmMember, MemberInfo};
use super::request::{Key, KeyEvent, KeyValue};
use kernel::Duration;
use kernel::out::RecordId;

/// A response to a client.
#[derive(Clone, PartialEq, Debug)]
pub struct Response<V> {
    /// Revision of the store when the response was made (header.revision).
    pub revision: u64,
    /// The Raft term (header.raft_term).
    pub term: u64,
    pub body: Result<Reply<V>, EtcdError>,
}

/// The result of a successful request.
#[derive(Clone, PartialEq, Debug)]
pub enum Reply<V> {
    Range(RangeReply<V>),
    /// The previous key-value, if requested.
    Put(Option<Arc<KeyValue<V>>>),
    Delete(DeleteReply<V>),
    Txn(TxnReply<V>),
    Compacted,
    /// A lease was granted or renewed.
    Lease {
        id: LeaseId,
        /// Granted time to live. [s]
        ttl: i64,
    },
    LeaseRevoked,
    LeaseTimeToLive(LeaseTimeToLive),
    Leases(Vec<LeaseId>),
    Watch(WatchReply<V>),
    Status(Box<Status>),
    /// The members, after the change if one was requested.
    Members(Vec<MemberInfo>),
    /// The added member, and all members.
    MemberAdded(Box<MemberInfo>, Vec<MemberInfo>),
    LeaderMoved,
    /// The alarms that were listed, activated or disarmed.
    Alarms(Vec<AlarmMember>),
    Defragmented {
        took: Duration,
    },
    HashKv(HashKv),
    Snapshot(Arc<Image<V>>),
}

#[derive(Clone, PartialEq, Debug)]
pub struct RangeReply<V> {
    /// With `keys_only` the values must not be read.
    pub kvs: Vec<Arc<KeyValue<V>>>,
    /// Whether the limit has cut off keys.
    pub more: bool,
    /// Number of keys in the range, regardless of limit and filters.
    pub count: usize,
    /// Whether only keys were requested.
    pub keys_only: bool,
}

#[derive(Clone, PartialEq, Debug)]
pub struct DeleteReply<V> {
    /// Number of deleted keys.
    pub deleted: usize,
    /// The deleted key-values, if requested.
    pub prev_kvs: Vec<Arc<KeyValue<V>>>,
}

#[derive(Clone, PartialEq, Debug)]
pub struct TxnReply<V> {
    /// Whether all comparisons held.
    pub succeeded: bool,
    /// One reply per executed operation.
    pub replies: Vec<Reply<V>>,
}

/// The remaining time of a lease.
#[derive(Clone, PartialEq, Debug)]
pub struct LeaseTimeToLive {
    pub id: LeaseId,
    /// Remaining whole seconds; -1 if the lease does not exist. [s]
    pub ttl: i64,
    /// Granted time to live. [s]
    pub granted_ttl: i64,
    /// The attached keys, if requested.
    pub keys: Vec<Key>,
}

/// A message on a watch.
#[derive(Clone, PartialEq, Debug)]
pub enum WatchReply<V> {
    /// The watch has been created.
    Created,
    /// Changes; all changes of a revision are in one message. If empty, it is a progress notification: there was no
    /// change up to the header's revision.
    Events {
        events: Vec<KeyEvent<V>>,
        /// The trace record that caused each event.
        causes: Vec<RecordId>,
    },
    /// There was no change up to the header's revision, for all watches of this client.
    Progress,
    /// The start revision is compacted; the watch has ended.
    Compacted {
        /// The oldest revision from which a watch can start.
        compact_revision: u64,
    },
    /// The watch has ended as requested.
    Canceled,
}

/// The status of a member.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Status {
    pub member_id: u64,
    /// The leader's id; 0 if the member knows no leader.
    pub leader: u64,
    pub leader_number: Option<u8>,
    /// Whether this member is a learner.
    pub learner: bool,
    /// Index of the last committed entry.
    pub raft_index: u64,
    pub raft_term: u64,
    /// Index of the last applied entry.
    pub raft_applied_index: u64,
    /// Size of the database file. [bytes]
    pub db_size: u64,
    /// Size without free pages. [bytes]
    pub db_size_in_use: u64,
    /// Maximum size of the database file. [bytes]
    pub db_size_quota: u64,
    /// The storage version in the database.
    pub storage_version: &'static str,
    /// `etcdserver: no leader`, then the active alarms.
    pub errors: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HashKv {
    /// CRC-32C over all records that are readable up to the revision.
    pub hash: u32,
    pub revision: u64,
    pub compact_revision: u64,
}
