//! Requests of etcd's clients to a served cluster, and the recording of them. The way over the network is tested in
//! `server/tests/all/etcd.rs`; `tests/clients/etcdctl.sh` has the real etcdctl.

#![expect(clippy::disallowed_methods, reason = "the test reads the recording, and its client runs beside the cluster")]

use std::sync::mpsc::{Sender, channel};

use https::etcd::messages::{
    CompactionResponse, LeaseGrantResponse, LeaseKeepAliveResponse, LeaseTimeToLiveResponse, MemberListResponse,
    PutResponse, RangeResponse, StatusResponse, TxnResponse, WatchResponse, event, response_op,
};
use https::etcd::{Answer, Code, PATHS, Protobuf, Status};
use https::{Asked, Message};
use real_time::{Live, Recording, Setting};
use script::{Options, Script, Unwatched};
use serde_json::{Value, json};
use tokio::sync::mpsc::{self, Receiver};

const SCRIPT: &str = "cluster(#{ nodes: 1, etcd: 3 });\n";

struct Client {
    simulation: Sender<Message>,
    asked: u64,
}

impl Client {
    fn ask(&mut self, method: &str, body: &Value) -> (u64, Receiver<Answer>) {
        self.asked += 1;
        let asked = Asked {
            method: "POST".into(),
            target: format!("{PATHS}{method}"),
            program: "test/1".into(),
            body: body.to_string(),
            ..Asked::default()
        };
        let (answers, receiver) = mpsc::channel(100);
        self.simulation.send(Message::Etcd { id: self.asked, asked: Box::new(asked), answers }).unwrap();
        (self.asked, receiver)
    }

    fn get<T: Protobuf + Default>(&mut self, method: &str, body: &Value) -> Result<T, Status> {
        match self.ask(method, body).1.blocking_recv().expect("an answer") {
            Answer::Response(response) => Ok(T::decode(&*response).unwrap()),
            Answer::Failed(status) => Err(status),
            other => panic!("{other:?}"),
        }
    }

    fn watch(&mut self, create: &Value) -> Watch {
        let (id, answers) = self.ask("Watch/Watch", &json!({ "create_request": create }));
        let mut watch = Watch { id, answers };
        assert!(watch.next().created);
        watch
    }
}

struct Watch {
    id: u64,
    answers: Receiver<Answer>,
}

impl Watch {
    fn next(&mut self) -> WatchResponse {
        match self.answers.blocking_recv().expect("a response") {
            Answer::Watch(id, response) if id == self.id => *response,
            other => panic!("{other:?}"),
        }
    }

    /// The next changes, such as `PUT a=1`.
    fn changes(&mut self) -> Vec<String> {
        let shown = |event: event::EventType, key: &[u8], value: &[u8]| {
            format!("{} {}={}", event.as_str_name(), String::from_utf8_lossy(key), String::from_utf8_lossy(value))
        };
        let events = self.next().events.into_iter();
        events
            .map(|event| (event.r#type(), event.kv.unwrap()))
            .map(|(kind, kv)| shown(kind, &kv.key, &kv.value))
            .collect()
    }
}

/// Serves a cluster to a client; returns the recording and the fingerprint.
fn served(client: impl FnOnce(&mut Client) + Send) -> (String, u64) {
    let script = script(SCRIPT);
    let run = script::run(&script, &Options::default(), Box::new(Unwatched));
    let file = tempfile::NamedTempFile::new().unwrap();
    let recording = Recording::new(Box::new(file.reopen().unwrap()), &Setting::default(), &script);
    let mut live = Live::new(run, "10x".parse().unwrap(), Some(recording)).unwrap();
    let (simulation, messages) = channel();
    std::thread::scope(|scope| {
        // The cluster ends when its client has gone.
        scope.spawn(|| client(&mut Client { simulation, asked: 0 }));
        live.run(&messages, || false);
    });
    let fingerprint = live.finish().0.statistics().fingerprint;
    (std::fs::read_to_string(file.path()).unwrap(), fingerprint)
}

fn script(text: &str) -> Script {
    Script { name: "etcd.rhai".into(), folder: ".".into(), text: text.into() }
}

#[test]
fn a_recorded_session_with_etcd_repeats_itself() {
    let (recording, fingerprint) = served(|client| {
        keys(client);
        leases(client);
        watches(client);
        members(client);
    });
    assert!(recording.contains(r#"target: "/etcdserverpb.KV/Put", program: "test/1", body: "{\"key\":\"color\""#));
    let again = script::run(&script(&recording), &Options::default(), Box::new(Unwatched));
    assert!(again.reports.is_empty(), "{:?}", again.reports);
    assert_eq!(again.session.unwrap().statistics().fingerprint, fingerprint);
}

fn keys(client: &mut Client) {
    client.get::<PutResponse>("KV/Put", &json!({"key": "color", "value": "blue"})).unwrap();
    let put = json!({"key": "color", "value": "red", "prev_kv": true});
    let put: PutResponse = client.get("KV/Put", &put).unwrap();
    assert_eq!(put.prev_kv.unwrap().value, b"blue");
    let header = put.header.unwrap();
    assert!(header.member_id != 0 && header.cluster_id != 0 && header.raft_term > 0);

    // A transaction in a transaction: other clients than etcdctl use them.
    let inner = json!({
        "compare": [{"target": "LEASE", "key": "color", "target_union": {"lease": 0}}],
        "success": [{"request_put": {"key": "color", "value": "green"}}, {"request_range": {"key": "color"}}],
    });
    let txn = json!({
        "compare": [{"target": "VALUE", "key": "color", "target_union": {"value": "red"}}],
        "success": [{"request_txn": inner}, {"request_delete_range": {"key": "none"}}],
    });
    let txn: TxnResponse = client.get("KV/Txn", &txn).unwrap();
    assert!(txn.succeeded && txn.responses.len() == 2);
    let Some(response_op::Response::ResponseTxn(inner)) = &txn.responses[0].response else { panic!("{txn:?}") };
    let Some(response_op::Response::ResponseRange(range)) = &inner.responses[1].response else { panic!("{txn:?}") };
    assert_eq!(range.kvs[0].value, b"green");

    let nodes = json!({"key": "/registry/minions/", "range_end": "/registry/minions0", "count_only": true});
    assert_eq!(client.get::<RangeResponse>("KV/Range", &nodes).unwrap().count, 1);
    let refused = |status: Status| (status.code(), status.message().to_owned());
    let future = json!({"key": "color", "revision": 1_000_000});
    assert_eq!(
        client.get::<RangeResponse>("KV/Range", &future).map_err(refused),
        Err((Code::OutOfRange, "etcdserver: mvcc: required revision is a future revision".into()))
    );
    let nothing = client.get::<RangeResponse>("KV/Range", &json!({})).map_err(refused);
    assert_eq!(nothing, Err((Code::InvalidArgument, "etcdserver: key is not provided".into())));
}

fn leases(client: &mut Client) {
    let lease: LeaseGrantResponse = client.get("Lease/LeaseGrant", &json!({"ID": 77, "TTL": 100})).unwrap();
    assert_eq!((lease.id, lease.ttl), (77, 100));
    client.get::<PutResponse>("KV/Put", &json!({"key": "session", "value": "1", "lease": 77})).unwrap();
    let mut watch = client.watch(&json!({"key": "session", "filters": ["NOPUT"]}));
    client.get::<PutResponse>("KV/Put", &json!({"key": "session", "value": "2", "lease": 77})).unwrap();
    let keys = json!({"ID": 77, "keys": true});
    let left: LeaseTimeToLiveResponse = client.get("Lease/LeaseTimeToLive", &keys).unwrap();
    assert_eq!((left.granted_ttl, left.keys), (100, vec![b"session".to_vec()]));
    let alive: LeaseKeepAliveResponse = client.get("Lease/LeaseKeepAlive", &json!({"ID": 77})).unwrap();
    assert_eq!((alive.id, alive.ttl), (77, 100));
    client.get::<CompactionResponse>("Lease/LeaseRevoke", &json!({"ID": 77})).unwrap();
    assert_eq!(watch.changes(), ["DELETE session="]);
    let alive: LeaseKeepAliveResponse = client.get("Lease/LeaseKeepAlive", &json!({"ID": 77})).unwrap();
    assert_eq!(alive.ttl, 0, "as etcd answers for a lease that is gone");
}

fn watches(client: &mut Client) {
    let put = json!({"key": "a/1", "value": "x"});
    let first: PutResponse = client.get("KV/Put", &put).unwrap();
    let revision = first.header.unwrap().revision;
    let mut past = client.watch(&json!({"key": "a/", "range_end": "a0", "start_revision": revision, "prev_kv": true}));
    assert_eq!(past.changes(), ["PUT a/1=x"]);
    let mut other = client.watch(&json!({"key": "b"}));
    client.get::<PutResponse>("KV/Put", &json!({"key": "a/2", "value": "y"})).unwrap();
    assert_eq!(past.changes(), ["PUT a/2=y"]);

    let (_, mut progress) = client.ask("Watch/Watch", &json!({"progress_request": {}}));
    let Some(Answer::Watch(_, response)) = progress.blocking_recv() else { panic!("progress") };
    assert!(response.events.is_empty() && response.header.unwrap().revision > revision);

    client.ask("Watch/Watch", &json!({"cancel_request": {"watch_id": other.id}}));
    assert!(other.next().canceled);
    assert!(other.answers.blocking_recv().is_none());

    client.get::<CompactionResponse>("KV/Compact", &json!({"revision": revision + 1})).unwrap();
    let mut late = client.watch(&json!({"key": "a/1", "start_revision": revision}));
    let end = late.next();
    assert_eq!((end.canceled, end.compact_revision), (true, revision + 1));
}

fn members(client: &mut Client) {
    let list: MemberListResponse = client.get("Cluster/MemberList", &json!({"linearizable": true})).unwrap();
    assert_eq!(list.members.len(), 3);
    let status: StatusResponse = client.get("Maintenance/Status", &json!({})).unwrap();
    assert_eq!((status.header.unwrap().member_id, &*status.version), (status.leader, "3.6.13"));
    let other = list.members.iter().find(|member| member.id != status.leader).unwrap();
    client.get::<CompactionResponse>("Maintenance/MoveLeader", &json!({"targetID": other.id})).unwrap();
    let status: StatusResponse = client.get("Maintenance/Status", &json!({})).unwrap();
    assert_eq!(status.leader, other.id, "the port leads to the new leader");
    let wrong = json!({"peerURLs": ["nowhere"]});
    let wrong = client.get::<MemberListResponse>("Cluster/MemberAdd", &wrong).unwrap_err();
    assert_eq!(wrong.message(), "etcdserver: given member URLs are invalid");
}

#[test]
fn a_command_gets_the_variables_of_etcdctl() {
    let folder = tempfile::tempdir().unwrap();
    let script = "cd \"$(dirname \"$KUBECONFIG\")\"; ls -l | grep etcd.key | cut -c1-10; ls; \
        grep -c 'BEGIN CERT' \"$ETCDCTL_CACERT\"; grep -c 'BEGIN PRIV' \"$ETCDCTL_KEY\"; \
        echo \"$ETCDCTL_ENDPOINTS\" | cut -d: -f1,2";
    let mut program = std::process::Command::new(env!("CARGO_BIN_EXE_wavetank"));
    program.args(["serve", "--kubeconfig"]).arg(folder.path().join("my.config")).args(["--", "sh", "-c", script]);
    let output = String::from_utf8(program.output().unwrap().stdout).unwrap();
    let files = "my.config\nmy.etcd.crt\nmy.etcd.key\n";
    assert_eq!(output.split_once(files), Some(("-rw-------\n", "2\n1\nhttps://127.0.0.1\n")), "{output}");
    assert!(folder.path().read_dir().unwrap().next().is_none(), "the files are removed at the end");
}
