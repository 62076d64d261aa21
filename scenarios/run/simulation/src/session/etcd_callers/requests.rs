//! From etcd's protobuf messages to the engine's requests, by way of the terms that the simulated etcdctl uses.
//!
//! Models: etcd v3.6.13 server/etcdserver/api/v3rpc/{key,watch}.go.

use std::sync::Arc;

use etcd_api::messages::compare::{self, TargetUnion};
use etcd_api::messages::watch_request::RequestUnion;
use etcd_api::messages::{self as proto, alarm_request, range_request, request_op};
use etcd_api::{Request, Status};
use etcdctl::{Compare, CompareTarget, DeleteCall, Keys, PutCall, RangeCall, Relation, SortOrder, SortTarget};
use wavetank_engine::etcd::{self, AlarmKind, AlarmMember, AlarmRequest, LeaseId, WatchRequest};
use wavetank_engine::event::EtcdValue;

use super::terms;

type To = etcd::Request<EtcdValue>;

/// The engine's form of a request.
pub fn translated(request: &Request) -> Result<To, Status> {
    Ok(match request {
        Request::Range(read) => To::Range(range(read)?),
        Request::Put(write) => To::Put(put(write)?),
        Request::DeleteRange(gone) => To::Delete(delete(gone)?),
        Request::Txn(all) => To::Txn(Arc::new(txn(all)?)),
        Request::Compact(compact) if compact.physical => To::CompactPhysical(terms::unsigned(compact.revision)),
        Request::Compact(compact) => To::Compact(terms::unsigned(compact.revision)),
        Request::Watch(watch) => self::watch(watch)?,
        Request::LeaseGrant(grant) => To::LeaseGrant { id: LeaseId(grant.id), ttl: grant.ttl },
        Request::LeaseRevoke(lease) => To::LeaseRevoke(LeaseId(lease.id)),
        Request::LeaseKeepAlive(lease) => To::LeaseKeepAlive(LeaseId(lease.id)),
        Request::LeaseTimeToLive(lease) => To::LeaseTimeToLive { id: LeaseId(lease.id), keys: lease.keys },
        Request::LeaseLeases(_) => To::LeaseList,
        Request::MemberList(list) => To::MemberList { serializable: !list.linearizable },
        Request::MemberAdd(add) => To::MemberAdd { peer_urls: urls(&add.peer_ur_ls)?, learner: add.is_learner },
        Request::MemberRemove(member) => To::MemberRemove(member.id),
        Request::MemberUpdate(member) => To::MemberUpdate { id: member.id, peer_urls: urls(&member.peer_ur_ls)? },
        Request::MemberPromote(member) => To::MemberPromote(member.id),
        Request::Status(_) => To::Status,
        Request::Alarm(request) => To::Alarm(alarm(request)),
        Request::Defragment(_) => To::Defragment,
        // The database has nothing besides the keys that the engine could hash.
        Request::Hash(_) => To::HashKv(0),
        Request::HashKv(hash) => To::HashKv(terms::unsigned(hash.revision)),
        Request::MoveLeader(to) => To::MoveLeader(to.target_id),
    })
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

fn range(read: &proto::RangeRequest) -> Result<etcd::RangeRequest, Status> {
    let call = RangeCall {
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
    };
    terms::range(&call).ok_or_else(not_text)
}

fn put(write: &proto::PutRequest) -> Result<etcd::Put<EtcdValue>, Status> {
    if write.ignore_value && !write.value.is_empty() {
        return Err(Status::invalid_argument("etcdserver: value is provided"));
    }
    let call = PutCall {
        key: write.key.clone(),
        value: (!write.ignore_value).then(|| write.value.clone()),
        lease: write.lease,
        ignore_lease: write.ignore_lease,
        prev_kv: write.prev_kv,
    };
    terms::put(&call).ok_or_else(not_text)
}

fn delete(gone: &proto::DeleteRangeRequest) -> Result<etcd::DeleteRange, Status> {
    let call = DeleteCall { keys: keys(&gone.key, &gone.range_end), prev_kv: gone.prev_kv };
    terms::delete(&call).ok_or_else(not_text)
}

fn txn(all: &proto::TxnRequest) -> Result<etcd::Txn<EtcdValue>, Status> {
    Ok(etcd::Txn {
        compare: all.compare.iter().map(compare).collect::<Result<_, _>>()?,
        success: all.success.iter().map(op).collect::<Result<_, _>>()?,
        failure: all.failure.iter().map(op).collect::<Result<_, _>>()?,
    })
}

fn op(op: &proto::RequestOp) -> Result<etcd::Op<EtcdValue>, Status> {
    Ok(match &op.request {
        Some(request_op::Request::RequestRange(read)) => etcd::Op::Range(range(read)?),
        Some(request_op::Request::RequestPut(write)) => etcd::Op::Put(put(write)?),
        Some(request_op::Request::RequestDeleteRange(gone)) => etcd::Op::Delete(delete(gone)?),
        Some(request_op::Request::RequestTxn(inner)) => etcd::Op::Txn(txn(inner)?),
        // The text is etcd's for an operation that is missing.
        None => return Err(Status::invalid_argument("etcdserver: key not found")),
    })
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

fn watch(watch: &proto::WatchRequest) -> Result<To, Status> {
    let create = match &watch.request_union {
        Some(RequestUnion::CreateRequest(create)) => create,
        // The caller handles the cancellation of a watch.
        Some(RequestUnion::CancelRequest(_) | RequestUnion::ProgressRequest(_)) | None => return Ok(To::WatchProgress),
    };
    if create.start_revision < 0 {
        return Err(Status::out_of_range(etcd::EtcdError::Compacted.to_string()));
    }
    let first = if create.key.is_empty() { &[0][..] } else { &create.key };
    Ok(To::Watch(WatchRequest {
        range: terms::keys(&keys(first, &create.range_end)).ok_or_else(not_text)?,
        start_revision: terms::unsigned(create.start_revision),
        prev_kv: create.prev_kv,
        progress_notify: create.progress_notify,
        require_leader: true,
    }))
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
fn urls(urls: &[String]) -> Result<Arc<str>, Status> {
    let valid = |url: &String| {
        let place = url.strip_prefix("http://").or_else(|| url.strip_prefix("https://"));
        place.and_then(|place| place.rsplit_once(':')).is_some_and(|(_, port)| port.parse::<u16>().is_ok())
    };
    match !urls.is_empty() && urls.iter().all(valid) {
        true => Ok(urls.join(",").into()),
        false => Err(Status::invalid_argument("etcdserver: given member URLs are invalid")),
    }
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
