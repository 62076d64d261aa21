//! Replays a scenario: creates a cluster from its configuration and runs the steps at their times.

use std::collections::VecDeque;

use serde_json::{Map, Value, json};
use simulation::session::{Overrides, ProcessId, Session, Stream};
use wavetank_engine::container::Filtered;
use wavetank_engine::container::line::{Call, Line};
use wavetank_engine::kernel::Duration;

use super::control;
use super::format::{Scenario, Step};

/// The result of a command.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Finished {
    pub code: i32,
    pub stdout: String,
    pub stderr: String,
}

/// The result of a step.
#[derive(Clone, Debug, Default)]
pub struct Played {
    /// `None` if it was still running at the end, or could not be executed.
    pub finished: Option<Finished>,
    /// The output until the end of the run.
    pub printed: Finished,
    /// The unsupported part, if any.
    pub unsupported: Option<String>,
}

/// A scenario that has been replayed.
pub struct Run {
    /// The session at the end.
    pub session: Session,
    /// Start of the scenario. [ns since the session's time zero]
    pub start: u64,
    /// etcd's revision at the start.
    pub first_revision: u64,
    /// The keys of all objects at the start.
    pub first_keys: Vec<String>,
    /// In the order of the scenario.
    pub steps: Vec<Played>,
    /// In the order of the scenario.
    pub snapshots: Vec<Played>,
    /// kubectl processes of observing users, whose requests are not counted.
    pub onlookers: Vec<ProcessId>,
    /// Unsupported parts of the configuration.
    pub unsupported: Vec<String>,
}

const SECOND: f64 = 1e9;
/// From the session's time zero, 10 s after all nodes are ready, to the start of the scenario. In the recordings, the
/// kubelets, which read their nodes every 10 s, did so 5.4 to 6.7 s after the start. [ns]
const START: u64 = 3_200_000_000;

/// Replays a scenario up to the end of its recording. The error says why the cluster could not be created.
pub fn play(scenario: &Scenario, seed: u64) -> Result<Run, String> {
    let (spec, unsupported) = cluster(scenario, seed);
    let mut session = Session::create(&spec, &Overrides::default()).map_err(|error| error.to_string())?;
    // In the recordings the control plane's processes are not restarted, unless `cpctl supervise` is running.
    let processes: Vec<_> = session.world().process_list().collect();
    processes.into_iter().for_each(|process| session.world_mut().supervise(process, false));
    session.run_until(START);
    let first_revision = session.world().revision();
    let first_keys = session.world().keys().iter().map(|key| key.to_string()).collect();
    let mut player = Player {
        session,
        jobs: Vec::new(),
        printed: std::collections::BTreeMap::new(),
        free_at: Some(START),
        onlookers: Vec::new(),
    };
    player.play(scenario);
    let (steps, snapshots) = player.results(scenario);
    let Player { session, onlookers, .. } = player;
    Ok(Run { session, start: START, first_revision, first_keys, steps, snapshots, onlookers, unsupported })
}

/// A started step or snapshot.
struct Job {
    snapshot: bool,
    background: bool,
    line: Line,
    /// The programs that its line has called; the first one is running.
    calls: VecDeque<Call>,
    /// Whether it is a command of the recorder, whose requests are not counted.
    own: bool,
    began: u64,
    waits: Waits,
    outcome: Played,
}

enum Waits {
    Process(ProcessId),
    Until(u64),
    /// Until a process that has received SIGTERM has stopped.
    Stopped(String),
    Nothing,
}

struct Player {
    session: Session,
    jobs: Vec<Job>,
    printed: std::collections::BTreeMap<ProcessId, Finished>,
    /// When the next step may start; `None` while one is running.
    free_at: Option<u64>,
    onlookers: Vec<ProcessId>,
}

impl Player {
    fn play(&mut self, scenario: &Scenario) {
        let end = instant(scenario.duration);
        let mut steps = scenario.steps.iter().peekable();
        let mut snapshots = scenario.snapshots.iter().peekable();
        loop {
            let step_at = steps.peek().and_then(|step| Some(instant(step.planned).max(self.free_at?)));
            let snapshot_at = snapshots.peek().map(|step| instant(step.planned));
            let wakes =
                self.jobs.iter().filter_map(|job| if let Waits::Until(at) = job.waits { Some(at) } else { None });
            let due = [step_at, snapshot_at].into_iter().flatten().chain(wakes).min();
            let target = due.map_or(end, |at| at.min(end));
            if self.run_until(target) {
                continue;
            }
            if target >= end {
                return;
            }
            self.wake(target);
            if step_at.is_some_and(|at| at <= target)
                && let Some(step) = steps.next()
            {
                self.start(step, false);
            }
            while snapshots.peek().is_some_and(|step| instant(step.planned) <= target) {
                if let Some(step) = snapshots.next() {
                    self.start(step, true);
                }
            }
        }
    }

    /// Runs the session until `target`. Returns true early if a process that a job waits for has ended.
    fn run_until(&mut self, target: u64) -> bool {
        while self.session.next_at().is_some_and(|next| next <= target) {
            self.session.step();
            self.collect();
            for index in 0..self.jobs.len() {
                if let Waits::Stopped(process) = &self.jobs[index].waits
                    && !control::runs(&self.session, process)
                {
                    self.go_on(index, Finished::default());
                    return true;
                }
                if let Waits::Process(process) = self.jobs[index].waits
                    && let Some(exit) = self.session.poll(process)
                {
                    self.printed.remove(&process);
                    self.go_on(index, Finished { code: exit.code, stdout: exit.stdout, stderr: exit.stderr });
                    return true;
                }
            }
        }
        self.session.run_until(target);
        false
    }

    fn collect(&mut self) {
        for output in self.session.take_output() {
            let printed = self.printed.entry(output.process).or_default();
            match output.stream {
                Stream::Stdout => printed.stdout.push_str(&output.text),
                Stream::Stderr => printed.stderr.push_str(&output.text),
            }
        }
    }

    fn wake(&mut self, now: u64) {
        for index in 0..self.jobs.len() {
            if matches!(self.jobs[index].waits, Waits::Until(at) if at <= now) {
                self.go_on(index, Finished::default());
            }
        }
    }

    fn start(&mut self, step: &Step, snapshot: bool) {
        let argv = ["bash".to_owned(), "-c".to_owned(), format!("{}{}", control::FUNCTIONS, step.command)];
        let line = Line::start(argv.to_vec(), [], step.stdin.as_deref().unwrap_or_default(), &[]).expect("a shell");
        if !snapshot && !step.background {
            self.free_at = None;
        }
        self.jobs.push(Job {
            snapshot,
            background: step.background,
            line,
            calls: VecDeque::new(),
            own: step.command.starts_with("cpctl"),
            began: self.session.now(),
            waits: Waits::Nothing,
            outcome: Played::default(),
        });
        self.advance(self.jobs.len() - 1);
    }

    /// What a job waits for has ended.
    fn go_on(&mut self, index: usize, Finished { code, stdout, stderr }: Finished) {
        let job = &mut self.jobs[index];
        if let Some(call) = job.calls.pop_front() {
            job.line.answer(call.id, Filtered { stdout, stderr, code });
        }
        self.advance(index);
    }

    fn advance(&mut self, index: usize) {
        let job = &mut self.jobs[index];
        job.waits = Waits::Nothing;
        job.calls.extend(job.line.run(Duration::from_nanos(self.session.now() - job.began)));
        if let Some(Filtered { stdout, stderr, code }) = job.line.result() {
            job.outcome.printed = Finished { code, stdout, stderr };
            job.outcome.finished = Some(job.outcome.printed.clone());
            return self.ended(index);
        }
        let Some(call) = job.calls.front() else {
            job.waits = job.line.wake_at().map_or(Waits::Nothing, |at| Waits::Until(job.began + at.as_nanos()));
            return;
        };
        let error_text = match call.words.iter().map(String::as_str).collect::<Vec<_>>()[..] {
            ["kubectl", ..] => {
                let stdin = (!call.stdin.is_empty()).then(|| String::from_utf8_lossy(&call.stdin).into_owned());
                let process = self.session.start_kubectl(call.words[1..].to_vec(), stdin);
                if job.snapshot || job.own {
                    self.onlookers.push(process);
                }
                return job.waits = Waits::Process(process);
            }
            ["control", act, process] => {
                let act = control::Act::named(act).expect("an action that the recorder's functions name");
                match control::act(&mut self.session, act, process, job.began) {
                    // The line continues when the process has stopped.
                    Ok(None) => return job.waits = Waits::Stopped(process.to_owned()),
                    Ok(Some(finished)) => return self.go_on(index, finished),
                    Err(error_text) => error_text,
                }
            }
            _ => call.words.join(" ").trim_start_matches("unsupported ").to_owned(),
        };
        job.outcome.unsupported = Some(error_text);
        self.ended(index);
    }

    fn ended(&mut self, index: usize) {
        if self.jobs.get(index).is_some_and(|job| !job.snapshot && !job.background) {
            self.free_at = Some(self.session.now());
        }
    }

    fn results(&mut self, scenario: &Scenario) -> (Vec<Played>, Vec<Played>) {
        self.collect();
        let mut steps = Vec::new();
        let mut snapshots = Vec::new();
        for job in &mut self.jobs {
            if let Waits::Process(process) = job.waits
                && let Some(printed) = self.printed.remove(&process)
            {
                job.outcome.printed = printed;
            }
            let list = if job.snapshot { &mut snapshots } else { &mut steps };
            list.push(std::mem::take(&mut job.outcome));
        }
        // Steps that were never started.
        steps.resize_with(scenario.steps.len(), Played::default);
        snapshots.resize_with(scenario.snapshots.len(), Played::default);
        (steps, snapshots)
    }
}

/// Converts a time of the scenario to one of the session. [ns]
fn instant(seconds: f64) -> u64 {
    START + nanos(seconds)
}

fn nanos(seconds: f64) -> u64 {
    (seconds * SECOND).round().max(0.0) as u64
}

/// Recorded settings in milliseconds, and the corresponding keys of `kubelet`. Others are not supported.
const TIMING: [(&str, &str); 14] = [
    ("nodeReadyMs", "node_ready"),
    ("leaseRenewMs", "lease_renew"),
    ("statusCheckMs", "status_check"),
    ("statusReportMs", "status_report"),
    ("admitMs", "admit"),
    ("sandboxMs", "sandbox"),
    ("pullMs", "pull"),
    ("createMs", "create"),
    ("startMs", "start"),
    ("statusLagMs", "status_lag"),
    ("readinessMs", "readiness"),
    ("terminationMs", "termination"),
    ("jobMs", "job"),
    ("initMs", "init"),
];

/// The labels that a kubelet sets itself.
const OWN_LABELS: [&str; 5] = [
    "beta.kubernetes.io/arch",
    "beta.kubernetes.io/os",
    "kubernetes.io/arch",
    "kubernetes.io/hostname",
    "kubernetes.io/os",
];

/// The recorded cluster as an argument of `cluster(#{ … })`, and the unsupported parts of its configuration.
fn cluster(scenario: &Scenario, seed: u64) -> (Value, Vec<String>) {
    let mut unsupported = Vec::new();
    let config = &scenario.config;
    let nodes: Vec<Value> =
        entries(&config["nodes"]).map(|(name, node)| self::node(name, node, &config["kubelet"])).collect();
    // The recordings have stand-ins for kubelets, which have no relist and no sandbox to stop.
    let mut kubelet = Map::from_iter(["relist", "sandbox_stop"].map(|key| (key.to_owned(), "0s".into())));
    for (key, value) in entries(&config["kubelet"]["timing"]) {
        let Some(ms) = value.as_f64() else { continue };
        match TIMING.iter().find(|(recorded, _)| recorded == key) {
            // A negative time disables the feature.
            Some((_, our_key)) if ms >= 0.0 => {
                kubelet.insert((*our_key).to_owned(), format!("{}us", (ms * 1_000.0).round() as u64).into());
            }
            Some(_) => {}
            None => unsupported.push(format!("config.kubelet.timing.{key}")),
        }
    }
    // Behaviour of the recorder's kubelets that is not in the recorded configuration: they pull images in parallel, a
    // failed pull takes 0.8 s, and they retry 12.5 s after the back-off. The last two values come from the only
    // recording with a missing image, so that recording does not confirm them. Their nodes reserve nothing, and their
    // containers end as the pod's restart policy suggests, whatever the image.
    kubelet.insert("eviction_hard".into(), json!({}));
    kubelet.insert("image_programs".into(), false.into());
    kubelet.insert("serialize_pulls".into(), false.into());
    kubelet.insert("pull_failure".into(), "800ms".into());
    kubelet.insert("resync".into(), "12500ms".into());
    (json!({"nodes": nodes, "etcd": 1, "profile": "laptop", "seed": seed, "kubelet": kubelet}), unsupported)
}

fn node(name: &str, node: &Value, kubelet: &Value) -> Value {
    let mut spec = Map::new();
    spec.insert("name".into(), name.into());
    let mut resources = Map::new();
    for (resource, quantity) in entries(&node["allocatable"]) {
        match resource.as_str() {
            "cpu" | "memory" | "pods" | "ephemeral-storage" => spec.insert(resource.clone(), quantity.clone()),
            _ => resources.insert(resource.clone(), quantity.clone()),
        };
    }
    if !spec.contains_key("ephemeral-storage")
        && let Some(quantity) = kubelet["defaults"]["ephemeralStorage"].as_str()
    {
        spec.insert("ephemeral-storage".into(), quantity.into());
    }
    if !resources.is_empty() {
        spec.insert("resources".into(), resources.into());
    }
    let mut labels = node["labels"].as_object().cloned().unwrap_or_default();
    labels.retain(|key, _| !OWN_LABELS.contains(&key.as_str()));
    if !labels.is_empty() {
        spec.insert("labels".into(), labels.into());
    }
    let taints: Vec<Value> = list(&node["taints"]).filter_map(taint).collect();
    if !taints.is_empty() {
        spec.insert("taints".into(), taints.into());
    }
    let own = list(&kubelet["nodes"]).find(|entry| entry["name"] == name).unwrap_or(&Value::Null);
    let images: Vec<Value> = list(&kubelet["images"]).chain(list(&own["images"])).filter_map(image).collect();
    if !images.is_empty() {
        spec.insert("images".into(), images.into());
    }
    Value::Object(spec)
}

/// `key=value:Effect` from a text or an object; `None` for taints that controllers set.
fn taint(taint: &Value) -> Option<Value> {
    let text = match taint {
        Value::String(text) => text.clone(),
        _ => {
            let part = |key: &str| taint[key].as_str().unwrap_or_default();
            let value = if part("value").is_empty() { String::new() } else { format!("={}", part("value")) };
            format!("{}{value}:{}", part("key"), part("effect"))
        }
    };
    (!text.starts_with("node.kubernetes.io/")).then(|| text.into())
}

fn image(image: &Value) -> Option<Value> {
    if image.is_string() {
        return Some(image.clone());
    }
    let name = image["name"].as_str().or_else(|| image["names"][0].as_str())?;
    let size = ["size", "sizeBytes"].iter().find_map(|key| image[*key].as_u64());
    Some(match size {
        Some(size) => json!({"name": name, "size": size}),
        None => name.into(),
    })
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn entries(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_configuration_becomes_a_description() {
        let config = json!({
            "nodes": {"a": {
                "allocatable": {"cpu": "1", "memory": "8Gi", "pods": "110", "x.com/gpu": "2"},
                "labels": {"kubernetes.io/os": "linux", "disk": "ssd"},
                "taints": ["gpu=yes:NoSchedule", "node.kubernetes.io/unschedulable:NoSchedule"],
            }},
            "kubelet": {
                "nodes": [{"name": "a", "images": ["nginx:1.25"]}], "defaults": {"ephemeralStorage": "100Gi"},
                "timing": {"pullMs": 2000, "readinessMs": -1, "moonMs": 3},
            },
        });
        let (spec, unsupported) = cluster(&Scenario { config, ..Scenario::default() }, 1);
        assert_eq!(
            spec["nodes"],
            json!([{
                "name": "a", "cpu": "1", "memory": "8Gi", "pods": "110", "ephemeral-storage": "100Gi",
                "resources": {"x.com/gpu": "2"}, "labels": {"disk": "ssd"}, "taints": ["gpu=yes:NoSchedule"],
                "images": ["nginx:1.25"],
            }])
        );
        assert_eq!(spec["kubelet"]["pull"], "2000000us");
        assert!(spec["kubelet"].get("readiness").is_none());
        assert_eq!(unsupported, ["config.kubelet.timing.moonMs"]);
    }
}
