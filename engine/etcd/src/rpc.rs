//! The methods of etcd's gRPC services, and how many calls of each have ended with which code.
//!
//! Models: etcd v3.6 api/etcdserverpb/rpc.proto; server/etcdserver/api/v3rpc/grpc.go (go-grpc-middleware's
//! `grpc_server_handled_total`).
//! Left out, in the limits as "metrics of the Go runtime": rows of codes that have not occurred, streams that end
//! without an error, the other `grpc_server_*` metrics.

use std::collections::BTreeMap;

use super::error::{Code, EtcdError};
use super::request::Request;

/// A method.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[allow(missing_docs, reason = "etcd's own names")]
pub enum Rpc {
    Alarm,
    Compact,
    Defragment,
    DeleteRange,
    HashKV,
    LeaseGrant,
    LeaseKeepAlive,
    LeaseLeases,
    LeaseRevoke,
    LeaseTimeToLive,
    MemberAdd,
    MemberList,
    MemberPromote,
    MemberRemove,
    MemberUpdate,
    MoveLeader,
    Put,
    Range,
    Snapshot,
    Status,
    Txn,
    Watch,
}

const ALL: [Rpc; 22] = [
    Rpc::Alarm,
    Rpc::Compact,
    Rpc::Defragment,
    Rpc::DeleteRange,
    Rpc::HashKV,
    Rpc::LeaseGrant,
    Rpc::LeaseKeepAlive,
    Rpc::LeaseLeases,
    Rpc::LeaseRevoke,
    Rpc::LeaseTimeToLive,
    Rpc::MemberAdd,
    Rpc::MemberList,
    Rpc::MemberPromote,
    Rpc::MemberRemove,
    Rpc::MemberUpdate,
    Rpc::MoveLeader,
    Rpc::Put,
    Rpc::Range,
    Rpc::Snapshot,
    Rpc::Status,
    Rpc::Txn,
    Rpc::Watch,
];

impl Rpc {
    /// The method that a request calls.
    pub fn of<V>(request: &Request<V>) -> Rpc {
        match request {
            Request::Range(_) => Rpc::Range,
            Request::Put(_) => Rpc::Put,
            Request::Delete(_) => Rpc::DeleteRange,
            Request::Txn(_) => Rpc::Txn,
            Request::Compact(_) | Request::CompactPhysical(_) => Rpc::Compact,
            Request::LeaseGrant { .. } => Rpc::LeaseGrant,
            Request::LeaseRevoke(_) => Rpc::LeaseRevoke,
            Request::LeaseKeepAlive(_) => Rpc::LeaseKeepAlive,
            Request::LeaseTimeToLive { .. } => Rpc::LeaseTimeToLive,
            Request::LeaseList => Rpc::LeaseLeases,
            Request::Watch(_) | Request::WatchCancel(_) | Request::WatchProgress => Rpc::Watch,
            Request::Status => Rpc::Status,
            Request::MemberList { .. } => Rpc::MemberList,
            Request::MemberAdd { .. } => Rpc::MemberAdd,
            Request::MemberRemove(_) => Rpc::MemberRemove,
            Request::MemberPromote(_) => Rpc::MemberPromote,
            Request::MemberUpdate { .. } => Rpc::MemberUpdate,
            Request::MoveLeader(_) => Rpc::MoveLeader,
            Request::Alarm(_) => Rpc::Alarm,
            Request::Defragment => Rpc::Defragment,
            Request::HashKv(_) => Rpc::HashKV,
            Request::Snapshot => Rpc::Snapshot,
        }
    }

    pub(super) fn service(self) -> &'static str {
        match self {
            Rpc::Range | Rpc::Put | Rpc::DeleteRange | Rpc::Txn | Rpc::Compact => "KV",
            Rpc::Watch => "Watch",
            Rpc::LeaseGrant | Rpc::LeaseRevoke | Rpc::LeaseKeepAlive | Rpc::LeaseTimeToLive | Rpc::LeaseLeases => {
                "Lease"
            }
            Rpc::MemberAdd | Rpc::MemberList | Rpc::MemberPromote | Rpc::MemberRemove | Rpc::MemberUpdate => "Cluster",
            Rpc::Alarm | Rpc::Defragment | Rpc::HashKV | Rpc::MoveLeader | Rpc::Snapshot | Rpc::Status => "Maintenance",
        }
    }

    pub(super) fn kind(self) -> &'static str {
        match self {
            Rpc::Watch | Rpc::LeaseKeepAlive => "bidi_stream",
            Rpc::Snapshot => "server_stream",
            _ => "unary",
        }
    }
}

/// Ended calls by method and code; no code is success.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Calls(BTreeMap<(Rpc, Option<Code>), u64>);

impl Calls {
    /// Counts a response. That of a stream ends the call only if it is an error.
    pub(super) fn count(&mut self, rpc: Rpc, error: Option<EtcdError>) {
        if error.is_some() || rpc.kind() == "unary" {
            *self.0.entry((rpc, error.map(EtcdError::code))).or_default() += 1;
        }
    }

    /// The number of calls of a method that ended without an error, or with this code.
    pub fn ended(&self, rpc: Rpc, code: Option<Code>) -> u64 {
        self.0.get(&(rpc, code)).copied().unwrap_or(0)
    }

    /// Code, method and number of calls, sorted. Every method has a row for `OK`.
    pub(super) fn rows(&self) -> Vec<(String, Rpc, u64)> {
        let succeeded = ALL.iter().map(|rpc| (*rpc, None));
        let failed = self.0.keys().filter(|(_, code)| code.is_some()).copied();
        let mut rows: Vec<(String, Rpc, u64)> = succeeded
            .chain(failed)
            .map(|(rpc, code)| {
                let label = code.map_or("OK".to_owned(), |code| format!("{code:?}"));
                (label, rpc, self.ended(rpc, code))
            })
            .collect();
        rows.sort();
        rows
    }
}
