//! Clusters that start from a file of objects, as with `cluster(#{ from: … })`, and kubectl on them.

use std::path::Path;

use inputs::files::UserFiles;
use serde_json::{Value, json};
use simulation::session::{Overrides, Session};
use wavetank_engine::Setup;
use wavetank_engine::kernel::hash_bytes;
use wavetank_engine::objects::Uid;

/// The time at which objects without one were created.
pub const LONG_AGO: &str = "2026-01-01T00:00:00Z";

/// A uid that depends on a text only.
pub fn uid(text: &str) -> String {
    Uid::random(u128::from(hash_bytes(text.as_bytes())) * 0x1_0000_0001_0000_0001).to_string()
}

/// An object with the type, uid and creation time that it would have in a saved cluster.
pub fn object(api_version: &str, kind: &str, mut object: Value) -> Value {
    (object["apiVersion"], object["kind"]) = (api_version.into(), kind.into());
    let meta = &mut object["metadata"];
    if meta["uid"].is_null() {
        meta["uid"] = uid(&format!("{kind} {} {}", meta["namespace"], meta["name"])).into();
    }
    if meta["creationTimestamp"].is_null() {
        meta["creationTimestamp"] = LONG_AGO.into();
    }
    object
}

/// A node that is ready, or one whose kubelet does not answer.
pub fn node(mut node: Value, is_ready: bool) -> Value {
    let status = if is_ready { "True" } else { "Unknown" };
    node["status"]["conditions"] = json!([{"type": "Ready", "status": status, "lastTransitionTime": LONG_AGO}]);
    object("v1", "Node", node)
}

/// Gives a pod the status of one that runs and is ready. If it is being deleted, that takes an hour.
pub fn run(pod: &mut Value) {
    let since = pod["status"]["startTime"].as_str().unwrap_or(LONG_AGO).to_owned();
    let statuses = |containers: &Value, is_init: bool| -> Vec<Value> {
        let status = |container: &Value| {
            let state = match is_init && container["restartPolicy"] != "Always" {
                true => json!({"terminated": {"exitCode": 0, "startedAt": since, "finishedAt": since}}),
                false => json!({"running": {"startedAt": since}}),
            };
            let name = &container["name"];
            let image = &container["image"];
            json!({"name": name, "image": image, "imageID": "", "ready": true, "restartCount": 0, "state": state})
        };
        containers.as_array().into_iter().flatten().map(status).collect()
    };
    let conditions = ["PodScheduled", "Initialized", "ContainersReady", "Ready"]
        .map(|kind| json!({"type": kind, "status": "True", "lastTransitionTime": since}));
    pod["status"] = json!({
        "phase": "Running", "startTime": since, "conditions": conditions,
        "containerStatuses": statuses(&pod["spec"]["containers"], false),
        "initContainerStatuses": statuses(&pod["spec"]["initContainers"], true),
    });
    if !pod["metadata"]["deletionTimestamp"].is_null() {
        pod["metadata"]["deletionGracePeriodSeconds"] = 3_600.into();
        pod["spec"]["terminationGracePeriodSeconds"] = 3_600.into();
        pod["spec"]["containers"][0]["lifecycle"] = json!({"preStop": {"sleep": {"seconds": 3_600}}});
    }
}

/// Saves the objects in a folder, and reads the setup of a cluster from that file.
pub fn setup(folder: &Path, objects: &[Value]) -> Setup {
    let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
    std::fs::write(folder.join("cluster.json"), list.to_string()).expect("a file");
    let overrides = Overrides { folder: folder.to_owned(), ..Overrides::default() };
    simulation::spec::setup(&json!({"from": "cluster.json"}), &overrides.context(&UserFiles::real()))
        .expect("a saved cluster")
}

/// Runs a command of kubectl that has to succeed, with an object as its input.
pub fn kubectl(session: &mut Session, words: &str, input: &Value) {
    let process = session.start_kubectl(words.split(' ').map(str::to_owned).collect(), Some(input.to_string()));
    let exit = loop {
        match session.poll(process) {
            Some(exit) => break exit,
            None => assert!(session.step(), "kubectl {words} does not end"),
        }
    };
    assert_eq!(exit.code, 0, "kubectl {words}: {}\n{input}", exit.stderr);
}

pub fn run_for(session: &mut Session, seconds: u64) {
    session.run_until(session.now() + seconds * 1_000_000_000);
}

/// Every n-th case is compared in a cluster: `usual`, or `WAVETANK_EVERY`.
pub fn every(usual: usize) -> usize {
    #[allow(clippy::disallowed_methods, reason = "the size of a sample is no part of a run")]
    std::env::var("WAVETANK_EVERY").map_or(usual, |every| every.parse().expect("a number"))
}
