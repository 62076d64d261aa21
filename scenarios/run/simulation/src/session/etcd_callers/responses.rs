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
use etcdctl::{OpReply, Reply};
use wavetank_engine::etcd::{self, EtcdError, WatchReply};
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
pub fn response(request: &Request, reply: &etcd::Reply<EtcdValue>, header: ResponseHeader) -> Vec<u8> {
    let of_cluster = Some(ResponseHeader { revision: 0, ..header });
    let header = Some(header);

    // etcdctl's terms have no nested transactions.
    if let etcd::Reply::Txn(reply) = reply {
        return txn(reply, header).encode_to_vec();
    }

    match (terms::plain_reply(reply), request) {
        (Reply::Range(reply), _) => range(reply, header).encode_to_vec(),
        (Reply::Put(before), _) => put(before, header).encode_to_vec(),
        (Reply::DeleteRange(reply), _) => delete(reply, header).encode_to_vec(),
        (Reply::LeaseGrant { id, ttl }, Request::LeaseKeepAlive(_)) => {
            LeaseKeepAliveResponse { header, id, ttl }.encode_to_vec()
        }
        (Reply::LeaseGrant { id, ttl }, _) => {
            LeaseGrantResponse { header, id, ttl, error: String::new() }.encode_to_vec()
        }
        (Reply::LeaseTimeToLive { ttl, granted_ttl, keys }, Request::LeaseTimeToLive(lease)) => {
            LeaseTimeToLiveResponse { header, id: lease.id, ttl, granted_ttl, keys }.encode_to_vec()
        }
        (Reply::Leases(ids), _) => {
            let leases = ids.into_iter().map(|id| LeaseStatus { id }).collect();
            LeaseLeasesResponse { header, leases }.encode_to_vec()
        }
        (Reply::Status(reply), _) => status(reply, header).encode_to_vec(),
        (Reply::Members(members), _) => {
            let members = members.into_iter().map(member).collect();
            MemberListResponse { header: of_cluster, members }.encode_to_vec()
        }
        (Reply::MemberAdded { member: added, members }, _) => {
            let members = members.into_iter().map(member).collect();
            MemberAddResponse { header: of_cluster, member: Some(member(added)), members }.encode_to_vec()
        }
        (Reply::Alarms(alarms), _) => {
            AlarmResponse { header, alarms: alarms.iter().map(alarm).collect() }.encode_to_vec()
        }
        (Reply::HashKv(hash), Request::Hash(_)) => HashResponse { header, hash: hash.hash }.encode_to_vec(),
        (Reply::HashKv(etcdctl::HashKv { hash, hash_revision, compact_revision }), _) => {
            HashKvResponse { header, hash, compact_revision, hash_revision }.encode_to_vec()
        }
        // All responses that have only a header are encoded alike.
        (Reply::Done | Reply::Snapshot { .. } | Reply::Watching, _) => CompactionResponse { header }.encode_to_vec(),
        (reply @ (Reply::Txn { .. } | Reply::LeaseKeepAlive { .. } | Reply::LeaseTimeToLive { .. }), _) => {
            unreachable!("{reply:?} does not answer {request:?}")
        }
    }
}

/// A response of a watch; `None` if all its events are filtered out.
pub fn watch_response(
    request: &Request,
    reply: &etcd::Reply<EtcdValue>,
    header: ResponseHeader,
) -> Option<WatchResponse> {
    let mut response = WatchResponse { header: Some(header), ..WatchResponse::default() };
    match reply {
        etcd::Reply::Watch(WatchReply::Created) => response.created = true,
        etcd::Reply::Watch(WatchReply::Events { events, .. }) => {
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
        etcd::Reply::Watch(WatchReply::Compacted { compact_revision }) => {
            (response.canceled, response.compact_revision) = (true, terms::signed(*compact_revision));
        }
        etcd::Reply::Watch(WatchReply::Canceled) => response.canceled = true,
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

fn range(reply: etcdctl::RangeReply, header: Option<ResponseHeader>) -> RangeResponse {
    let etcdctl::RangeReply { kvs, more, count } = reply;
    RangeResponse { header, kvs: kvs.into_iter().map(key_value).collect(), more, count }
}

fn put(before: Option<etcdctl::KeyValue>, header: Option<ResponseHeader>) -> PutResponse {
    PutResponse { header, prev_kv: before.map(key_value) }
}

fn delete(reply: etcdctl::DeleteReply, header: Option<ResponseHeader>) -> DeleteRangeResponse {
    let etcdctl::DeleteReply { deleted, prev_kvs } = reply;
    DeleteRangeResponse { header, deleted, prev_kvs: prev_kvs.into_iter().map(key_value).collect() }
}

fn txn(reply: &etcd::TxnReply<EtcdValue>, header: Option<ResponseHeader>) -> TxnResponse {
    // The headers inside have only the revision.
    let inner = header.map(|header| ResponseHeader { revision: header.revision, ..ResponseHeader::default() });
    let responses = reply.replies.iter().map(|reply| ResponseOp { response: op(reply, inner) }).collect();
    TxnResponse { header, succeeded: reply.succeeded, responses }
}

fn op(reply: &etcd::Reply<EtcdValue>, header: Option<ResponseHeader>) -> Option<response_op::Response> {
    if let etcd::Reply::Txn(reply) = reply {
        return Some(response_op::Response::ResponseTxn(txn(reply, header)));
    }
    Some(match terms::op_reply(reply)? {
        OpReply::Range(reply) => response_op::Response::ResponseRange(range(reply, header)),
        OpReply::Put(before) => response_op::Response::ResponsePut(put(before, header)),
        OpReply::Delete(reply) => response_op::Response::ResponseDeleteRange(delete(reply, header)),
    })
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

fn member(member: etcdctl::Member) -> Member {
    let etcdctl::Member { id, name, peer_urls, client_urls, is_learner } = member;
    Member { id, name, peer_ur_ls: peer_urls, client_ur_ls: client_urls, is_learner }
}

fn alarm(alarm: &etcdctl::Alarm) -> AlarmMember {
    let kind = match alarm.alarm {
        etcdctl::AlarmType::NoSpace => AlarmType::Nospace,
        etcdctl::AlarmType::Corrupt => AlarmType::Corrupt,
    };
    AlarmMember { member_id: alarm.member, alarm: kind.into() }
}
