//! The methods that are simulated, with the message that each takes.
//!
//! Models: etcd v3.6.13 api/etcdserverpb/rpc.proto.
//! Left out, with an error: authentication, snapshots, downgrades.

use api::Asked;
use prost::Message;

use super::messages::{
    AlarmRequest, CompactionRequest, DefragmentRequest, DeleteRangeRequest, HashKvRequest, HashRequest,
    LeaseGrantRequest, LeaseKeepAliveRequest, LeaseLeasesRequest, LeaseRevokeRequest, LeaseTimeToLiveRequest,
    MemberAddRequest, MemberListRequest, MemberPromoteRequest, MemberRemoveRequest, MemberUpdateRequest,
    MoveLeaderRequest, PutRequest, RangeRequest, StatusRequest, TxnRequest, WatchRequest,
};
use super::status::Status;

/// How the paths of all requests begin.
pub const PATHS: &str = "/etcdserverpb.";

macro_rules! requests {
    ($($path:literal $name:ident($message:ty),)*) => {
        /// A request to etcd, named after its method.
        #[derive(Clone, Debug, PartialEq)]
        pub enum Request {
            $($name($message),)*
        }

        impl Request {
            /// Reads a message that a client has sent.
            pub fn decode(path: &str, message: &[u8]) -> Result<Self, Status> {
                let decoded = match method(path) {
                    $($path => <$message>::decode(message).map(Request::$name),)*
                    other => return Err(missing(other)),
                };
                decoded.map_err(|error| Status::internal(format!("the message cannot be read: {error}")))
            }

            /// Reads a request of a recording. The error is a sentence.
            pub fn read(asked: &Asked) -> Result<Self, String> {
                let body = if asked.body.is_empty() { "{}" } else { &asked.body };
                let read = match method(asked.path()) {
                    $($path => serde_json::from_str(body).map(Request::$name),)*
                    other => return Err(missing(other).message().to_owned()),
                };
                read.map_err(|error| format!("the body of the request to {} cannot be read: {error}", asked.path()))
            }

            /// The body of the request in a recording.
            pub fn text(&self) -> String {
                let text = match self {
                    $(Request::$name(message) => serde_json::to_string(message),)*
                };
                text.ok().filter(|text| text != "{}").unwrap_or_default()
            }
        }
    };
}

requests! {
    "KV/Range" Range(RangeRequest),
    "KV/Put" Put(PutRequest),
    "KV/DeleteRange" DeleteRange(DeleteRangeRequest),
    "KV/Txn" Txn(TxnRequest),
    "KV/Compact" Compact(CompactionRequest),
    "Watch/Watch" Watch(WatchRequest),
    "Lease/LeaseGrant" LeaseGrant(LeaseGrantRequest),
    "Lease/LeaseRevoke" LeaseRevoke(LeaseRevokeRequest),
    "Lease/LeaseKeepAlive" LeaseKeepAlive(LeaseKeepAliveRequest),
    "Lease/LeaseTimeToLive" LeaseTimeToLive(LeaseTimeToLiveRequest),
    "Lease/LeaseLeases" LeaseLeases(LeaseLeasesRequest),
    "Cluster/MemberList" MemberList(MemberListRequest),
    "Cluster/MemberAdd" MemberAdd(MemberAddRequest),
    "Cluster/MemberRemove" MemberRemove(MemberRemoveRequest),
    "Cluster/MemberUpdate" MemberUpdate(MemberUpdateRequest),
    "Cluster/MemberPromote" MemberPromote(MemberPromoteRequest),
    "Maintenance/Status" Status(StatusRequest),
    "Maintenance/Alarm" Alarm(AlarmRequest),
    "Maintenance/Defragment" Defragment(DefragmentRequest),
    "Maintenance/Hash" Hash(HashRequest),
    "Maintenance/HashKV" HashKv(HashKvRequest),
    "Maintenance/MoveLeader" MoveLeader(MoveLeaderRequest),
}

/// The method of a path, such as `KV/Range`.
pub fn method(path: &str) -> &str {
    path.strip_prefix(PATHS).unwrap_or(path)
}

/// The error for a method that is not simulated.
fn missing(method: &str) -> Status {
    if method == "Auth/Authenticate" {
        // Clients with a user name then go on without.
        return Status::failed_precondition("etcdserver: authentication is not enabled");
    }
    Status::unimplemented(match method {
        "Maintenance/Snapshot" => {
            "the simulated etcd has no database file to send; in a script, `etcdctl(\"snapshot save backup.db\")` takes \
             a snapshot that `etcdutl` restores"
                .to_owned()
        }
        "Maintenance/Downgrade" => "wavetank does not simulate downgrades of etcd".to_owned(),
        auth if auth.starts_with("Auth/") => "wavetank does not simulate etcd's users and roles".to_owned(),
        other => format!("wavetank does not simulate etcd's method {other}"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::messages::range_request::SortOrder;

    fn asked(path: &str, body: &str) -> Asked {
        Asked { method: "POST".into(), target: format!("{PATHS}{path}"), body: body.into(), ..Asked::default() }
    }

    #[test]
    fn a_message_is_readable_json_and_comes_back_the_same() {
        let shown = |path: &str, message: Vec<u8>| {
            let request = Request::decode(&format!("{PATHS}{path}"), &message).unwrap();
            assert_eq!(Request::read(&asked(path, &request.text())), Ok(request.clone()));
            request.text()
        };
        let range = RangeRequest {
            key: b"a".to_vec(),
            range_end: b"\xff".to_vec(),
            sort_order: SortOrder::Descend.into(),
            ..RangeRequest::default()
        };
        assert_eq!(
            shown("KV/Range", range.encode_to_vec()),
            r#"{"key":"a","range_end":{"base64":"/w=="},"sort_order":"DESCEND"}"#
        );
        let add = MemberAddRequest { peer_ur_ls: vec!["http://a:2380".into()], is_learner: false };
        assert_eq!(shown("Cluster/MemberAdd", add.encode_to_vec()), r#"{"peerURLs":["http://a:2380"]}"#);
        assert_eq!(shown("Maintenance/Status", Vec::new()), "");
        let compare = r#""compare":[{"target":"MOD","key":"a","target_union":{"mod_revision":0}}]"#;
        let ops = r#""success":[{"request_put":{"key":"a","value":"1"}}],"failure":[{"request_txn":{}}]"#;
        let body = format!("{{{compare},{ops}}}");
        let Request::Txn(txn) = Request::read(&asked("KV/Txn", &body)).unwrap() else { panic!("a transaction") };
        assert_eq!(shown("KV/Txn", txn.encode_to_vec()), body);
        let body = r#"{"create_request":{"key":"a","filters":["NOPUT"]}}"#;
        let Request::Watch(watch) = Request::read(&asked("Watch/Watch", body)).unwrap() else { panic!("a watch") };
        assert_eq!(shown("Watch/Watch", watch.encode_to_vec()), body);
    }

    #[test]
    fn what_cannot_be_read_is_named() {
        let wrong = |path: &str, body: &str| Request::read(&asked(path, body)).unwrap_err();
        assert!(wrong("KV/Put", r#"{"kye":"a"}"#).contains("unknown field `kye`"));
        assert!(wrong("KV/Range", r#"{"sort_order":"UP"}"#).contains("\"UP\" is none of the choices"));
        assert!(wrong("Auth/AuthEnable", "").contains("users and roles"));
    }
}
