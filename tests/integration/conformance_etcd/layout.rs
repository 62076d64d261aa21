//! Compares the layout of the API server's keys in etcd with that of a real one.

use etcdctl::Tool;
use serde_json::Value;
use simulation::session::{Overrides, Session};
use wavetank_engine::objects::Kind;

use super::{Score, text};

/// Records with which API servers find each other. They are stored as Endpoints, but not served by the API.
const OWN_RECORDS: [&str; 2] = ["/registry/masterleases/", "/registry/peerserverleases/"];

/// Checks, for each type that the simulator serves, the prefix of its keys and the frame of its values.
pub fn play(case: &Value) -> Score {
    let mut score = Score::default();
    let mut cluster = Session::create(&Value::Null, &Overrides::default()).expect("a cluster");
    let mut unserved = 0;
    for recorded in case["types"].as_array().into_iter().flatten() {
        let named = &recorded["stored_apiVersion_kind"];
        if OWN_RECORDS.contains(&text(recorded, "prefix")) {
            unserved += 1;
            continue;
        }
        let version = named[0].as_str().unwrap_or_default();
        let name = named[1].as_str().unwrap_or_default();
        let Some(kind) =
            Kind::ALL.iter().find(|kind| kind.name() == name && group(kind.api_version()) == group(version))
        else {
            unserved += 1;
            continue;
        };
        score.unit(|| format!("{version} {name}"), kept(*kind, recorded, &mut cluster));
    }
    println!("  ({unserved} recorded types are not simulated)");
    score
}

fn group(version: &str) -> &str {
    version.rsplit_once('/').map_or("", |(group, _)| group)
}

fn kept(kind: Kind, recorded: &Value, cluster: &mut Session) -> Result<(), String> {
    let simulated = kind.key_prefix();
    let theirs = text(recorded, "prefix");
    if simulated != theirs {
        return Err(format!("want {theirs}, got {simulated}"));
    }
    let example = text(recorded, "example_key").trim_start_matches(theirs);
    if example.contains('/') != kind.namespaced() {
        return Err(format!("want keys like {example}"));
    }
    let get = ["get", theirs, "--prefix", "--limit=1"].map(str::to_owned).to_vec();
    let process = cluster.start_etcdctl(Tool::Etcdctl, get, None, Vec::new());
    let exit = loop {
        match cluster.poll(process) {
            Some(exit) => break exit,
            None => drop(cluster.step()),
        }
    };
    // Kinds without an object in a new cluster cannot be checked.
    let framed = exit.stdout.lines().nth(1).is_none_or(|value| value.starts_with("k8s\0"));
    let protobuf = text(recorded, "value_encoding").starts_with("protobuf");
    if framed == protobuf { Ok(()) } else { Err(format!("framed as protobuf: want {protobuf}, got {framed}")) }
}
