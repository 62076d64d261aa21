//! From etcd's protobuf messages to the engine's requests, by way of the terms that the simulated etcdctl uses.
//!
//! Only what those terms cannot say goes to the engine directly: nested transactions, comparisons of leases, a lease
//! with a chosen ID, a request for progress, and raising an alarm.
//!
//! Models: etcd v3.6.13 server/etcdserver/api/v3rpc/{key,watch}.go.

use std::sync::Arc;

use etcd_api::messages::compare::{self, TargetUnion};
use etcd_api::messages::watch_request::RequestUnion;
use etcd_api::messages::{self as proto, alarm_request, range_request, request_op};
use etcd_api::{Request, Status};
use etcdctl::{
    Compare, CompareTarget, DeleteCall, EtcdCall, Keys, OpCall, PutCall, RangeCall, Relation, SortOrder, SortTarget,
    WatchCall,
};
use wavetank_engine::etcd::{self, AlarmKind, AlarmMember, AlarmRequest, LeaseId};
use wavetank_engine::event::EtcdValue;

use super::terms;

type To = etcd::Request<EtcdValue>;

/// The engine's form of a request.
pub fn translated(request: &Request) -> Result<To, Status> {
    let call = match request {
        Request::Txn(all) => return Ok(To::Txn(Arc::new(txn(all)?))),
        Request::LeaseGrant(grant) => return Ok(To::LeaseGrant { id: LeaseId(grant.id), ttl: grant.ttl }),
        Request::Alarm(request) => return Ok(To::Alarm(alarm(request))),
        Request::Watch(request) => match &request.request_union {
            Some(RequestUnion::CreateRequest(create)) => EtcdCall::Watch(watch(create)?),
            // The caller handles the cancellation of a watch.
            Some(RequestUnion::CancelRequest(_) | RequestUnion::ProgressRequest(_)) | None => {
                return Ok(To::WatchProgress);
            }
        },
        Request::Range(read) => EtcdCall::Range(range(read)),
        Request::Put(write) => EtcdCall::Put(put(write)?),
        Request::DeleteRange(gone) => EtcdCall::DeleteRange(delete(gone)),
        Request::Compact(compact) => EtcdCall::Compact { revision: compact.revision, physical: compact.physical },
        Request::LeaseRevoke(lease) => EtcdCall::LeaseRevoke { id: lease.id },
        Request::LeaseKeepAlive(lease) => EtcdCall::LeaseKeepAlive { id: lease.id },
        Request::LeaseTimeToLive(lease) => EtcdCall::LeaseTimeToLive { id: lease.id, keys: lease.keys },
        Request::LeaseLeases(_) => EtcdCall::Leases,
        Request::MemberList(list) => EtcdCall::MemberList { linearizable: list.linearizable },
        Request::MemberAdd(add) => EtcdCall::MemberAdd { peer_urls: urls(&add.peer_ur_ls)?, learner: add.is_learner },
        Request::MemberRemove(member) => EtcdCall::MemberRemove { id: member.id },
        Request::MemberUpdate(member) => EtcdCall::MemberUpdate { id: member.id, peer_urls: urls(&member.peer_ur_ls)? },
        Request::MemberPromote(member) => EtcdCall::MemberPromote { id: member.id },
        Request::Status(_) => EtcdCall::Status,
        Request::Defragment(_) => EtcdCall::Defragment,
        // The database has nothing besides the keys that the engine could hash.
        Request::Hash(_) => EtcdCall::HashKv { revision: 0 },
        Request::HashKv(hash) => EtcdCall::HashKv { revision: hash.revision },
        Request::MoveLeader(to) => EtcdCall::MoveLeader { target: to.target_id },
    };
    terms::request(&call).ok_or_else(not_text)
}

/// A range in the form `[key, range_end)`, in which a zero byte means the end of all keys.
fn keys(key: &[u8], end: &[u8]) -> Keys {
    let from = || key.to_vec();
    match end {
        [] => Keys::One(from()),
        [0] if key == [0] => Keys::Prefix(Vec::new()),
        [0] if !key.is_empty() => Keys::From(from()),
        _ if !key.is_empty() && after_prefix(key) == end => Keys::Prefix(from()),
        _ => Keys::Span { from: from(), to: end.to_vec() },
    }
}

/// The first key after all with this prefix.
fn after_prefix(prefix: &[u8]) -> Vec<u8> {
    let kept = prefix.iter().rposition(|byte| *byte < 0xff).map_or(0, |last| last + 1);
    let mut end = prefix[..kept].to_vec();
    end.last_mut().into_iter().for_each(|last| *last += 1);
    end
}

fn not_text() -> Status {
    Status::unimplemented(terms::NOT_TEXT)
}

fn range(read: &proto::RangeRequest) -> RangeCall {
    RangeCall {
        keys: keys(&read.key, &read.range_end),
        revision: read.revision,
        limit: read.limit,
        sort: match read.sort_target() {
            range_request::SortTarget::Key => SortTarget::Key,
            range_request::SortTarget::Version => SortTarget::Version,
            range_request::SortTarget::Create => SortTarget::Create,
            range_request::SortTarget::Mod => SortTarget::Mod,
            range_request::SortTarget::Value => SortTarget::Value,
        },
        order: match read.sort_order() {
            range_request::SortOrder::None => SortOrder::None,
            range_request::SortOrder::Ascend => SortOrder::Ascend,
            range_request::SortOrder::Descend => SortOrder::Descend,
        },
        serializable: read.serializable,
        keys_only: read.keys_only,
        count_only: read.count_only,
        min_mod_revision: read.min_mod_revision,
        max_mod_revision: read.max_mod_revision,
        min_create_revision: read.min_create_revision,
        max_create_revision: read.max_create_revision,
    }
}

fn put(write: &proto::PutRequest) -> Result<PutCall, Status> {
    if write.ignore_value && !write.value.is_empty() {
        return Err(Status::invalid_argument("etcdserver: value is provided"));
    }
    Ok(PutCall {
        key: write.key.clone(),
        value: (!write.ignore_value).then(|| write.value.clone()),
        lease: write.lease,
        ignore_lease: write.ignore_lease,
        prev_kv: write.prev_kv,
    })
}

fn delete(gone: &proto::DeleteRangeRequest) -> DeleteCall {
    DeleteCall { keys: keys(&gone.key, &gone.range_end), prev_kv: gone.prev_kv }
}

fn txn(all: &proto::TxnRequest) -> Result<etcd::Txn<EtcdValue>, Status> {
    Ok(etcd::Txn {
        compare: all.compare.iter().map(compare).collect::<Result<_, _>>()?,
        success: all.success.iter().map(op).collect::<Result<_, _>>()?,
        failure: all.failure.iter().map(op).collect::<Result<_, _>>()?,
    })
}

fn op(op: &proto::RequestOp) -> Result<etcd::Op<EtcdValue>, Status> {
    let call = match &op.request {
        Some(request_op::Request::RequestRange(read)) => OpCall::Range(range(read)),
        Some(request_op::Request::RequestPut(write)) => OpCall::Put(put(write)?),
        Some(request_op::Request::RequestDeleteRange(gone)) => OpCall::Delete(delete(gone)),
        Some(request_op::Request::RequestTxn(inner)) => return Ok(etcd::Op::Txn(txn(inner)?)),
        // The text is etcd's for an operation that is missing.
        None => return Err(Status::invalid_argument("etcdserver: key not found")),
    };
    terms::op(&call).ok_or_else(not_text)
}

fn compare(given: &proto::Compare) -> Result<etcd::Compare<EtcdValue>, Status> {
    if !given.range_end.is_empty() {
        return Err(Status::unimplemented("wavetank does not simulate comparisons of a whole range"));
    }
    let number = match given.target_union {
        Some(
            TargetUnion::Version(number)
            | TargetUnion::CreateRevision(number)
            | TargetUnion::ModRevision(number)
            | TargetUnion::Lease(number),
        ) => number,
        Some(TargetUnion::Value(_)) | None => 0,
    };
    let value = || if let Some(TargetUnion::Value(value)) = &given.target_union { value.clone() } else { Vec::new() };
    let compared = Compare {
        key: given.key.clone(),
        relation: match given.result() {
            compare::CompareResult::Equal => Relation::Equal,
            compare::CompareResult::Greater => Relation::Greater,
            compare::CompareResult::Less => Relation::Less,
            compare::CompareResult::NotEqual => Relation::NotEqual,
        },
        target: match given.target() {
            compare::CompareTarget::Version | compare::CompareTarget::Lease => CompareTarget::Version(number),
            compare::CompareTarget::Create => CompareTarget::Create(number),
            compare::CompareTarget::Mod => CompareTarget::Mod(number),
            compare::CompareTarget::Value => CompareTarget::Value(value()),
        },
    };
    let mut compared = terms::compare(&compared).ok_or_else(not_text)?;
    // etcdctl cannot compare leases.
    if given.target() == compare::CompareTarget::Lease {
        compared.target = etcd::CompareTarget::Lease(LeaseId(number));
    }
    Ok(compared)
}

fn watch(create: &proto::WatchCreateRequest) -> Result<WatchCall, Status> {
    if create.start_revision < 0 {
        return Err(Status::out_of_range(etcd::EtcdError::Compacted.to_string()));
    }
    let first = if create.key.is_empty() { &[0][..] } else { &create.key };
    Ok(WatchCall {
        keys: keys(first, &create.range_end),
        start_revision: create.start_revision,
        prev_kv: create.prev_kv,
        progress_notify: create.progress_notify,
    })
}

fn alarm(request: &proto::AlarmRequest) -> AlarmRequest {
    let kind = match request.alarm() {
        proto::AlarmType::Nospace => AlarmKind::NoSpace,
        proto::AlarmType::Corrupt => AlarmKind::Corrupt,
        proto::AlarmType::None => return AlarmRequest::Get,
    };
    let member = AlarmMember { member_id: request.member_id, kind };
    match request.action() {
        alarm_request::AlarmAction::Get => AlarmRequest::Get,
        alarm_request::AlarmAction::Activate => AlarmRequest::Activate(member),
        alarm_request::AlarmAction::Deactivate => AlarmRequest::Deactivate(member),
    }
}

/// Peer URLs, which need a scheme and a port.
fn urls(urls: &[String]) -> Result<Vec<String>, Status> {
    let valid = |url: &String| {
        let place = url.strip_prefix("http://").or_else(|| url.strip_prefix("https://"));
        place.and_then(|place| place.rsplit_once(':')).is_some_and(|(_, port)| port.parse::<u16>().is_ok())
    };
    if urls.is_empty() || !urls.iter().all(valid) {
        return Err(Status::invalid_argument("etcdserver: given member URLs are invalid"));
    }
    Ok(urls.to_vec())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_have_the_form_that_clients_send() {
        let text = |text: &str| text.as_bytes().to_vec();
        assert_eq!(keys(b"a", b""), Keys::One(text("a")));
        assert_eq!(keys(b"a/", b"a0"), Keys::Prefix(text("a/")));
        assert_eq!(keys(b"a\xff", b"b"), Keys::Prefix(b"a\xff".to_vec()));
        assert_eq!(keys(b"\0", b"\0"), Keys::Prefix(Vec::new()));
        assert_eq!(keys(b"b", b"\0"), Keys::From(text("b")));
        assert_eq!(keys(b"a", b"c"), Keys::Span { from: text("a"), to: text("c") });
        assert_eq!(keys(b"", b"\0"), Keys::Span { from: text(""), to: text("\0") }, "refused: no key is given");
    }
}
