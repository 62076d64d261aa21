//! Compares outputs of the real kubectl in a real cluster with those of the simulated one.
//!
//! Each initial state is created once; each case runs in its own fork. `cargo test --test all kubectl_answers --
//! --nocapture` prints how many agree.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde_json::json;
use simulation::session::{Overrides, Session};
use wavetank_engine::protocol::scheduler::config::SchedulerConfiguration;
use wavetank_engine::protocol::scheduler::profile::Ties;
use wavetank_tests::kubectl_answers::{self as answers, Case, Printed, Terminal};

const CASES: &str = include_str!("../conformance/kubectl/recorded.jsonl");
const FULL: &str = include_str!("../conformance/kubectl/kubectl_state_full.yaml");
const SMALL: &str = include_str!("../conformance/kubectl/kubectl_state_small.yaml");
const SECOND: u64 = 1_000_000_000;
/// Longer than any recorded command. [ns]
const TIMEOUT: u64 = 120 * SECOND;

/// Known differences with their reasons; the test fails if there are others.
const DIFFER: &str = include_str!("../conformance/kubectl/known-differences.txt");

/// A fork of an initial state, and the folder that kubectl reads from.
struct Host {
    session: Session,
    folder: PathBuf,
}

/// Annotations for the recorder's simulated kubelets, and the corresponding ones of wavetank.
const ANNOTATIONS: [(&str, &str); 3] = [
    ("fakenodes/termination-ms: \"3600000\"", "wavetank.dev/stop: \"3600000ms\""),
    ("fakenodes/termination-ms: 3600000", "wavetank.dev/stop: 3600000ms"),
    ("fakenodes/ready", "wavetank.dev/ready"),
];

fn as_here(text: &str) -> String {
    ANNOTATIONS.iter().fold(text.to_owned(), |text, (there, here)| text.replace(there, here))
}

fn as_recorded(text: &str) -> String {
    ANNOTATIONS.iter().fold(text.to_owned(), |text, (there, here)| text.replace(here, there))
}

impl Terminal for Host {
    fn kubectl(&mut self, argv: &[String], files: &BTreeMap<String, String>) -> Printed {
        for (name, text) in files {
            let text = as_here(text);
            let path = self.folder.join(name);
            std::fs::create_dir_all(path.parent().expect("a folder")).expect("a folder for the case's files");
            std::fs::write(path, text).expect("a file of the case");
        }
        let process = self.session.start_kubectl(argv.to_vec(), None);
        let give_up = self.session.now() + TIMEOUT;
        let exit = loop {
            if let Some(exit) = self.session.poll(process) {
                break exit;
            }
            if self.session.now() > give_up || !self.session.step() {
                self.session.kill(process);
            }
        };
        Printed { stdout: as_recorded(&exit.stdout), stderr: exit.stderr, exit_code: exit.code }
    }

    fn pass(&mut self, ns: u64) {
        self.session.run_until(self.session.now() + ns);
    }
}

/// The nodes of the recorded pods, by name prefix. The choice among equal nodes is random, but `describe node` and
/// `drain` depend on it, so the initial state must have the same placement as the recording.
const PLACES: [(&str, &[&str]); 19] = [
    ("agent-", &["worker-1", "worker-2", "worker-3"]),
    ("api-", &["worker-1", "worker-2"]),
    ("crasher", &["worker-3"]),
    ("critical", &["worker-3"]),
    ("db-0", &["worker-3"]),
    ("db-1", &["worker-1"]),
    ("demo", &["worker-2"]),
    ("duo", &["worker-2"]),
    ("failed", &["worker-3"]),
    ("init-fails", &["worker-2"]),
    ("leaving", &["worker-3"]),
    ("no-config", &["worker-2"]),
    ("no-volume", &["worker-3"]),
    ("not-ready", &["worker-1"]),
    ("pi-", &["worker-1"]),
    ("pulling", &["worker-1"]),
    ("stuck", &["worker-1"]),
    ("waiting-init", &["worker-1"]),
    ("web-", &["worker-1", "worker-2", "worker-3"]),
];

/// Limit on the attempts to get the recorded placement, and the time between two of them. The time is close to what the
/// recorder's kubectl needed for each object. [ns]
const ATTEMPTS: u64 = 3_000;
const ATTEMPT_INTERVAL: u64 = SECOND / 10;

/// The recorded cluster after applying a manifest.
fn state(name: &str, manifest: &str) -> Host {
    let folder =
        PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(format!("kubectl-answers-{name}-{}", std::process::id()));
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).expect("a folder for manifests");
    let spec = json!({"nodes": [
        {"name": "worker-1", "labels": {"disktype": "ssd", "topology.kubernetes.io/zone": "zone-a"}},
        {"name": "worker-2", "labels": {"disktype": "hdd", "topology.kubernetes.io/zone": "zone-b"}},
        {"name": "worker-3", "labels": {"topology.kubernetes.io/zone": "zone-b"}},
    ], "kubelet": {
        "eviction_hard": {}, "image_programs": false, "pull": "500ms", "serialize_pulls": false, "sandbox": "300ms", "create": "50ms", "start": "50ms",
        "sandbox_stop": "0s", "relist": "0s"
    }});
    // A recorded command refers to a folder whose content was not recorded.
    std::fs::create_dir_all(folder.join("dir")).expect("an empty folder");
    let mut scheduler = SchedulerConfiguration::default();
    scheduler.profiles.iter_mut().for_each(|profile| profile.ties = Ties::Drawn);
    let overrides = Overrides { folder: folder.clone(), scheduler: Some(scheduler), ..Overrides::default() };
    let session = Session::create(&spec, &overrides);
    let mut host = Host { session: session.expect("a cluster"), folder };
    host = applied(host, manifest);
    host.pass(8 * SECOND);
    if manifest == FULL {
        for pod in ["stuck", "leaving"] {
            host.kubectl(&words(&format!("delete pod {pod} --wait=false")), &BTreeMap::new());
        }
    }
    host.pass(60 * SECOND);
    if manifest == FULL {
        await_back_offs(&mut host);
    }
    host
}

/// The recorder's stand-ins for kubelets show a back-off at once. A real kubelet shows it with the pod's next sync,
/// which a changed label requests.
fn await_back_offs(host: &mut Host) {
    for _ in 0..20 {
        let pods = host.kubectl(&words("get pods --no-headers"), &BTreeMap::new()).stdout;
        let shows_error = |row: &&str| row.contains("ErrImagePull") || row.contains("Error") && row.contains(" ago)");
        let Some(pod) = pods.lines().find(shows_error).and_then(|row| row.split(' ').next()) else { return };
        for change in ["sync=now", "sync-"] {
            host.kubectl(&words(&format!("label pod {pod} {change}")), &BTreeMap::new());
        }
    }
    panic!("a pod does not show its back-off");
}

/// The cluster a few seconds after `kubectl apply`, with the recorded placement: if a pod is placed on another node,
/// the session is reset to a slightly earlier state and tries again.
fn applied(host: Host, manifest: &str) -> Host {
    let objects = manifest.split("\n---\n").count();
    for (n, object) in manifest.split("\n---\n").enumerate() {
        std::fs::write(host.folder.join(format!("{n}.yaml")), as_here(object)).expect("a manifest");
    }
    let wanted: Vec<_> = PLACES.iter().filter(|(pod, _)| manifest == FULL || *pod == "agent-").collect();
    let fork = |host: &Host| Host { session: host.session.clone(), folder: host.folder.clone() };
    let mut past = vec![host];
    let mut wrong = 0;
    for seed in 1..=ATTEMPTS {
        let mut next = fork(past.last().expect("a present"));
        next.session.world_mut().reseed(seed);
        let n = past.len() - 1;
        if n < objects {
            next.session.start_kubectl(words(&format!("apply -f {n}.yaml")), None);
        }
        next.pass(ATTEMPT_INTERVAL);
        let pods = next.session.objects("pods").expect("pods");
        let absent = wanted.iter().map(|(pod, nodes)| missing(&pods, pod, nodes)).sum::<Option<usize>>();
        if absent == Some(0) && n >= objects {
            return next;
        }
        if absent.is_some() {
            past.push(next);
            wrong = 0;
            continue;
        }
        wrong += 1;
        if wrong % 30 == 0 && past.len() > 1 {
            past.pop();
        }
    }
    println!("no luck: some pods are elsewhere than in the recording");
    past.pop().expect("a present")
}

/// The number of pods with this name prefix that have no node yet; `None` if one is on another node than recorded.
fn missing(pods: &[serde_json::Value], beginning: &str, nodes: &[&str]) -> Option<usize> {
    let mut left = nodes.to_vec();
    for pod in pods.iter().filter(|pod| pod["metadata"]["name"].as_str().is_some_and(|n| n.starts_with(beginning))) {
        if let Some(node) = pod["spec"]["nodeName"].as_str() {
            left.remove(left.iter().position(|wanted| *wanted == node)?);
        }
    }
    Some(left.len())
}

fn words(line: &str) -> Vec<String> {
    line.split_whitespace().map(str::to_owned).collect()
}

#[test]
fn kubectl_prints_what_the_real_one_printed() {
    let cases = answers::cases(CASES).expect("cases");
    let full = state("full", FULL);
    let small = state("small", SMALL);
    let known: BTreeMap<&str, &str> =
        DIFFER.lines().filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once(' ')).collect();
    let mut families: BTreeMap<&str, (usize, usize)> = BTreeMap::new();
    let mut emptied = None;
    let mut wrong = Vec::new();
    let mut accepted = Vec::new();
    let mut better = Vec::new();
    for case in &cases {
        let family = case.id.rsplit_once('-').map_or(case.id.as_str(), |(family, _)| family);
        let counts = families.entry(family).or_default();
        counts.1 += 1;
        let state = match (case.state.as_str(), family, &emptied) {
            ("small", ..) => &small,
            (_, "node", Some(emptied)) => emptied,
            _ => &full,
        };
        let outcome = check(case, state);
        // The recorder used one cluster for all cases: after a NoExecute taint, worker-3 had hardly any pods left.
        if family == "node" && case.setup.iter().any(|line| line.contains("taint") && line.contains(":NoExecute")) {
            let mut host = Host { session: full.session.clone(), folder: full.folder.clone() };
            let mut case = case.clone();
            case.setup.push("sleep 30".to_owned());
            answers::check(&mut host, &case).unwrap_or_default();
            emptied = Some(host);
        }
        match (outcome, known.get(case.id.as_str())) {
            (Ok(()), reason) => {
                counts.0 += 1;
                better.extend(reason.map(|_| case.id.as_str()));
            }
            (Err(why), Some(_)) => accepted.push(why),
            (Err(why), None) => wrong.push(why),
        }
    }
    for state in [&full, &small] {
        let _ = std::fs::remove_dir_all(&state.folder);
    }
    for (family, (held, all)) in &families {
        println!("answers/kubectl/{family} matched {held} of {all}");
    }
    let held: usize = families.values().map(|(held, _)| held).sum();
    println!("answers/kubectl matched {held} of {}; known to differ: {}", cases.len(), accepted.len());
    if !better.is_empty() {
        println!("no longer differ: {}", better.join(" "));
    }
    if std::env::var_os("WAVETANK_SHOW_DIFFERENCES").is_some() {
        println!("{}", accepted.join("\n\n"));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}

fn check(case: &Case, state: &Host) -> Result<(), String> {
    let mut host = Host { session: state.session.clone(), folder: state.folder.clone() };
    answers::check(&mut host, case)
}
