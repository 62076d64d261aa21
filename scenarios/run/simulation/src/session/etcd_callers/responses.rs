//! From the engine's replies to etcd's protobuf messages, by way of the terms that the simulated etcdctl uses.
//!
//! Models: etcd v3.6.13 server/etcdserver/api/v3rpc/{key,watch,maintenance,util}.go.

use etcd_api::messages::watch_create_request::FilterType;
use etcd_api::messages::watch_request::RequestUnion;
use etcd_api::messages::{
    AlarmMember, AlarmResponse, AlarmType, CompactionResponse, DeleteRangeResponse, DowngradeInfo, Event,
    HashKvResponse, HashResponse, KeyValue, LeaseGrantResponse, LeaseKeepAliveResponse, LeaseLeasesResponse,
    LeaseStatus, LeaseTimeToLiveResponse, Member, MemberAddResponse, MemberListResponse, PutResponse, RangeResponse,
    ResponseHeader, ResponseOp, StatusResponse, TxnResponse, WatchRequest, WatchResponse, event, response_op,
};
use etcd_api::{Answer, Code, Protobuf as _, Request, Status};
use wavetank_engine::etcd::{self, EtcdError, Reply, WatchReply};
use wavetank_engine::event::EtcdValue;

use super::terms;

pub fn header(header: etcdctl::Header) -> ResponseHeader {
    let etcdctl::Header { cluster_id, member_id, revision, raft_term } = header;
    ResponseHeader { cluster_id, member_id, revision, raft_term }
}

/// The answer if a request has failed.
pub fn failure(request: &Request, error: EtcdError, header: ResponseHeader) -> Answer {
    if let (Request::LeaseKeepAlive(lease), EtcdError::LeaseNotFound) = (request, error) {
        let response = LeaseKeepAliveResponse { header: Some(header), id: lease.id, ttl: 0 };
        return Answer::Response(response.encode_to_vec());
    }
    if error == EtcdError::ConnectionRefused {
        return Answer::Refused;
    }
    let code = match error.code() {
        etcd::Code::InvalidArgument => Code::InvalidArgument,
        etcd::Code::NotFound => Code::NotFound,
        etcd::Code::FailedPrecondition => Code::FailedPrecondition,
        etcd::Code::OutOfRange => Code::OutOfRange,
        etcd::Code::ResourceExhausted => Code::ResourceExhausted,
        etcd::Code::Unavailable => Code::Unavailable,
        etcd::Code::DeadlineExceeded => Code::DeadlineExceeded,
        etcd::Code::Unknown => Code::Unknown,
    };
    Answer::Failed(Status::new(code, error.to_string()))
}

/// The encoded response to a request that is no watch.
pub fn response(request: &Request, reply: &Reply<EtcdValue>, header: ResponseHeader) -> Vec<u8> {
    let of_cluster = || Some(ResponseHeader { revision: 0, ..header });
    let header = Some(header);
    match reply {
        Reply::Range(reply) => range(reply, header).encode_to_vec(),
        Reply::Put(before) => put(before.as_deref(), header).encode_to_vec(),
        Reply::Delete(reply) => delete(reply, header).encode_to_vec(),
        Reply::Txn(reply) => txn(reply, header).encode_to_vec(),
        Reply::Lease { id, ttl } if matches!(request, Request::LeaseKeepAlive(_)) => {
            LeaseKeepAliveResponse { header, id: id.0, ttl: *ttl }.encode_to_vec()
        }
        Reply::Lease { id, ttl } => {
            LeaseGrantResponse { header, id: id.0, ttl: *ttl, error: String::new() }.encode_to_vec()
        }
        Reply::LeaseTimeToLive(lease) => LeaseTimeToLiveResponse {
            header,
            id: lease.id.0,
            ttl: lease.ttl,
            granted_ttl: lease.granted_ttl,
            keys: lease.keys.iter().map(|key| key.as_bytes().to_vec()).collect(),
        }
        .encode_to_vec(),
        Reply::Leases(leases) => {
            let leases = leases.iter().map(|id| LeaseStatus { id: id.0 }).collect();
            LeaseLeasesResponse { header, leases }.encode_to_vec()
        }
        Reply::Status(reply) => status(terms::status(reply), header).encode_to_vec(),
        Reply::Members(members) => {
            let members = members.iter().map(member).collect();
            MemberListResponse { header: of_cluster(), members }.encode_to_vec()
        }
        Reply::MemberAdded(added, members) => {
            let members = members.iter().map(member).collect();
            MemberAddResponse { header: of_cluster(), member: Some(member(added)), members }.encode_to_vec()
        }
        Reply::Alarms(alarms) => AlarmResponse { header, alarms: alarms.iter().map(alarm).collect() }.encode_to_vec(),
        Reply::HashKv(hash) if matches!(request, Request::Hash(_)) => {
            HashResponse { header, hash: hash.hash }.encode_to_vec()
        }
        Reply::HashKv(hash) => {
            let etcdctl::HashKv { hash, hash_revision, compact_revision } = terms::hash_kv(*hash);
            HashKvResponse { header, hash, compact_revision, hash_revision }.encode_to_vec()
        }
        Reply::Compacted
        | Reply::LeaseRevoked
        | Reply::LeaderMoved
        | Reply::Defragmented { .. }
        | Reply::Snapshot(_)
        | Reply::Watch(_) => CompactionResponse { header }.encode_to_vec(),
    }
}

/// A response of a watch; `None` if all its events are filtered out.
pub fn watch_response(request: &Request, reply: &Reply<EtcdValue>, header: ResponseHeader) -> Option<WatchResponse> {
    let mut response = WatchResponse { header: Some(header), ..WatchResponse::default() };
    match reply {
        Reply::Watch(WatchReply::Created) => response.created = true,
        Reply::Watch(WatchReply::Events { events, .. }) => {
            let Request::Watch(WatchRequest { request_union: Some(RequestUnion::CreateRequest(create)) }) = request
            else {
                return None;
            };
            let unwanted = |event: &Event| {
                create.filters().any(|filter| match filter {
                    FilterType::Noput => event.r#type() == event::EventType::Put,
                    FilterType::Nodelete => event.r#type() == event::EventType::Delete,
                })
            };
            response.events = events.iter().map(self::event).filter(|event| !unwanted(event)).collect();
            // Without any events it is a notification of progress.
            if response.events.is_empty() && !events.is_empty() {
                return None;
            }
        }
        Reply::Watch(WatchReply::Compacted { compact_revision }) => {
            (response.canceled, response.compact_revision) = (true, terms::signed(*compact_revision));
        }
        Reply::Watch(WatchReply::Canceled) => response.canceled = true,
        _ => {}
    }
    Some(response)
}

fn event(event: &etcd::KeyEvent<EtcdValue>) -> Event {
    let etcdctl::WatchEvent { delete, kv, prev_kv } = terms::watch_event(event);
    let kind = if delete { event::EventType::Delete } else { event::EventType::Put };
    Event { r#type: kind.into(), kv: Some(key_value(kv)), prev_kv: prev_kv.map(key_value) }
}

fn key_value(kv: etcdctl::KeyValue) -> KeyValue {
    let etcdctl::KeyValue { key, create_revision, mod_revision, version, value, lease } = kv;
    KeyValue { key, create_revision, mod_revision, version, value, lease }
}

fn range(reply: &etcd::RangeReply<EtcdValue>, header: Option<ResponseHeader>) -> RangeResponse {
    let etcdctl::RangeReply { kvs, more, count } = terms::range_reply(reply);
    RangeResponse { header, kvs: kvs.into_iter().map(key_value).collect(), more, count }
}

fn put(before: Option<&etcd::KeyValue<EtcdValue>>, header: Option<ResponseHeader>) -> PutResponse {
    PutResponse { header, prev_kv: before.map(|kv| key_value(terms::key_value(kv))) }
}

fn delete(reply: &etcd::DeleteReply<EtcdValue>, header: Option<ResponseHeader>) -> DeleteRangeResponse {
    let etcdctl::DeleteReply { deleted, prev_kvs } = terms::delete_reply(reply);
    DeleteRangeResponse { header, deleted, prev_kvs: prev_kvs.into_iter().map(key_value).collect() }
}

fn txn(reply: &etcd::TxnReply<EtcdValue>, header: Option<ResponseHeader>) -> TxnResponse {
    // The headers inside have only the revision.
    let inner = header.map(|header| ResponseHeader { revision: header.revision, ..ResponseHeader::default() });
    let op = |reply: &Reply<EtcdValue>| match reply {
        Reply::Range(reply) => Some(response_op::Response::ResponseRange(range(reply, inner))),
        Reply::Put(before) => Some(response_op::Response::ResponsePut(put(before.as_deref(), inner))),
        Reply::Delete(reply) => Some(response_op::Response::ResponseDeleteRange(delete(reply, inner))),
        Reply::Txn(reply) => Some(response_op::Response::ResponseTxn(txn(reply, inner))),
        _ => None,
    };
    let responses = reply.replies.iter().map(|reply| ResponseOp { response: op(reply) }).collect();
    TxnResponse { header, succeeded: reply.succeeded, responses }
}

fn status(status: etcdctl::Status, header: Option<ResponseHeader>) -> StatusResponse {
    StatusResponse {
        header,
        version: status.version,
        db_size: status.db_size,
        leader: status.leader,
        raft_index: status.raft_index,
        raft_term: status.raft_term,
        raft_applied_index: status.raft_applied_index,
        errors: status.errors,
        db_size_in_use: status.db_size_in_use,
        is_learner: status.is_learner,
        storage_version: status.storage_version,
        db_size_quota: status.db_size_quota,
        downgrade_info: Some(DowngradeInfo::default()),
    }
}

fn member(member: &etcd::MemberInfo) -> Member {
    let etcdctl::Member { id, name, peer_urls, client_urls, is_learner } = terms::member(member);
    Member { id, name, peer_ur_ls: peer_urls, client_ur_ls: client_urls, is_learner }
}

fn alarm(alarm: &etcd::AlarmMember) -> AlarmMember {
    let kind = match alarm.kind {
        etcd::AlarmKind::NoSpace => AlarmType::Nospace,
        etcd::AlarmKind::Corrupt => AlarmType::Corrupt,
    };
    AlarmMember { member_id: alarm.member_id, alarm: kind.into() }
}
