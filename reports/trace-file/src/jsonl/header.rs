//! The first line of a trace: version, seed, and the names and sizes of the cluster's machines and processes.
//!
//! They are enough to build the part of [`Setup`] that charts and lines need. Traces of versions without them are
//! searched for the names once, see [`Header::learn`].

use std::collections::BTreeSet;

use serde::Deserialize;

use super::SCHEMA_VERSION;
use super::json::Json;
use super::reader::TraceError;
use kernel::Instant;
use objects::{Kind, calendar, json};
use protocol::custom::{CustomProcess, CustomSpec};
use protocol::distribution::Distribution;
use protocol::process::Process;
use protocol::profiles;
use protocol::setup::{MAX_REPLICAS, NodeSpec, SchedulerSpec, Setup};

/// The label with a node's zone.
const ZONE: &str = "topology.kubernetes.io/zone";

/// How the names of API servers, controller managers and custom controllers begin. All others are schedulers.
const SERVER: &str = "kube-apiserver";
const MANAGER: &str = "kube-controller-manager";
const CUSTOM: &str = "controller/";

/// The first line of a trace.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct Header {
    /// Version of wavetank.
    pub version: String,
    pub seed: u64,
    /// The seed by which events of the same instant are shuffled, if they are.
    pub shuffle_ties: Option<u64>,
    /// Name of the latency profile.
    pub profile: String,
    /// Calendar time of the script's start, RFC 3339.
    pub epoch: String,
    /// [`Setup::calendar`]: not zero for clusters that were saved elsewhere. [ns]
    pub calendar: i64,
    /// The installer, such as `kind`, if the control plane runs on the first nodes.
    pub like: Option<String>,
    pub etcd_members: u8,
    pub nodes: usize,
    /// End of the run, from the script's start. [ns]
    pub end: Option<u64>,
    /// Id of the last record.
    pub last: Option<u64>,
    /// Names of the nodes, in the order of the lanes.
    pub node_names: Vec<String>,
    /// Zone of each node; empty if no node has one.
    pub zones: Vec<String>,
    /// Allocatable CPU of each node. [millicores]
    pub allocatable_cpu: Vec<i64>,
    /// Allocatable memory of each node. [bytes]
    pub allocatable_memory: Vec<i64>,
    /// The pods that exist when the script starts, as in clusters with system pods.
    pub pods: Vec<PresentPod>,
    /// Names of the API servers, controller managers, schedulers and custom controllers.
    pub processes: Vec<String>,
}

/// A pod that exists when the script starts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct PresentPod {
    /// `NAMESPACE/NAME`
    pub pod: String,
    pub node: String,
    /// Requested CPU. [millicores]
    pub cpu: i64,
    /// Requested memory. [bytes]
    pub memory: i64,
}

impl Header {
    /// The header of a run whose script starts at `zero`.
    pub fn of(setup: &Setup, zero: Instant) -> Self {
        let zone =
            |node: &NodeSpec| node.labels.iter().find(|label| &*label.0 == ZONE).map(|label| label.1.to_string());
        let zones: Vec<String> = setup.nodes.iter().map(|node| zone(node).unwrap_or_default()).collect();
        Header {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            seed: setup.seed.0,
            shuffle_ties: setup.shuffle_ties,
            profile: setup.profile.name.to_owned(),
            epoch: rfc3339(setup.wall(zero)),
            calendar: setup.calendar,
            like: setup.like.map(|like| like.name().to_owned()),
            etcd_members: setup.etcd_members,
            nodes: setup.nodes.len(),
            end: None,
            last: None,
            node_names: setup.nodes.iter().map(|node| node.name.to_string()).collect(),
            zones: if zones.iter().all(String::is_empty) { Vec::new() } else { zones },
            allocatable_cpu: setup.nodes.iter().map(|node| setup.allocatable(node).cpu).collect(),
            allocatable_memory: setup.nodes.iter().map(|node| setup.allocatable(node).memory).collect(),
            pods: Vec::new(),
            processes: Process::control_plane(setup).map(|process| process.name(setup)).collect(),
        }
    }

    /// Reads the first line of a trace.
    ///
    /// # Errors
    /// The line is not a header, or of another version of the schema.
    pub fn parse(line: &str) -> Result<Self, TraceError> {
        #[derive(Deserialize)]
        struct Version {
            wavetank_trace: u32,
        }
        match serde_json::from_str::<Version>(line) {
            Ok(Version { wavetank_trace: SCHEMA_VERSION }) => {
                serde_json::from_str(line).map_err(|error| TraceError::Header(error.to_string()))
            }
            Ok(Version { wavetank_trace }) => Err(TraceError::Version(wavetank_trace)),
            Err(_) => Err(TraceError::NoTrace),
        }
    }

    /// The start of the script; the world's start if the calendar time cannot be read.
    pub fn zero(&self) -> Instant {
        let unix = calendar::parse_rfc3339_nanos(&self.epoch).unwrap_or_default();
        json::instant(unix).moved(self.calendar.saturating_neg()).max(Instant::START)
    }

    /// Whether it has the names of nodes and processes. Older traces have not.
    pub fn has_names(&self) -> bool {
        !self.processes.is_empty()
    }

    /// Adds the names that occur in a record, for traces without them.
    pub fn learn(&mut self, line: &str, found: &mut Found) {
        let by = after(line, "\"by\":\"");
        for agent in [by, after(line, "\"from\":\"")] {
            if let Some(node) = agent.strip_prefix("kubelet/").or_else(|| agent.strip_prefix("kube-proxy/")) {
                found.nodes.insert(node.to_owned());
            }
        }
        // Other records about nodes may name a zone.
        if line.contains("\"what\":\"committed\"") {
            for object in ["Node//", "Lease/kube-node-lease/"] {
                found.nodes.insert(after(line, &format!("\"object\":\"{object}")).to_owned());
            }
        }
        let scheduler = line.contains("\"what\":\"schedule\"");
        if scheduler || [SERVER, MANAGER, CUSTOM].iter().any(|start| by.starts_with(start)) {
            found.processes.insert(by.to_owned());
        }
        if let Some(t) = after_number(line, "\"t\":") {
            self.end = self.end.max(Some(t));
        }
    }

    /// Takes over the names found by [`Header::learn`].
    pub fn complete(&mut self, found: Found) {
        let mut nodes: Vec<String> = found.nodes.into_iter().filter(|name| !name.is_empty()).collect();
        // worker-10 comes after worker-9.
        nodes.sort_by(|a, b| (a.len(), a).cmp(&(b.len(), b)));
        self.node_names = nodes;
        let has = |start: &str| found.processes.iter().any(|name| name.starts_with(start));
        let server = has(SERVER);
        let manager = has(MANAGER);
        let scheduler =
            found.processes.iter().any(|name| [SERVER, MANAGER, CUSTOM].iter().all(|p| !name.starts_with(p)));
        let usual = [(SERVER, server), (MANAGER, manager), ("kube-scheduler", scheduler)];
        self.processes = usual.into_iter().filter(|usual| !usual.1).map(|usual| usual.0.to_owned()).collect();
        self.processes.extend(found.processes);
    }

    /// The part of the run's setup that lines and charts need: names, number of members, profile and seed.
    pub fn setup(&self) -> Setup {
        let mut profile = profiles::by_name(&self.profile).unwrap_or_else(profiles::laptop);
        profile.name = profiles::intern_name(&self.profile);
        let mut setup = Setup::new(self.seed, 0, self.etcd_members, profile);
        (setup.shuffle_ties, setup.calendar) = (self.shuffle_ties, self.calendar);
        setup.like = self.like.as_deref().and_then(Distribution::by_name);
        setup.nodes =
            self.node_names.iter().map(|name| NodeSpec { name: (**name).into(), ..NodeSpec::plain(0) }).collect();
        for (node, zone) in setup.nodes.iter_mut().zip(&self.zones).filter(|(_, zone)| !zone.is_empty()) {
            node.labels.push((ZONE.into(), (**zone).into()));
        }
        if !self.allocatable_cpu.is_empty() {
            // The reserve is subtracted already.
            setup.kubelet.thresholds.clear();
        }
        let amounts = self.allocatable_cpu.iter().zip(&self.allocatable_memory);
        for (node, (cpu, memory)) in setup.nodes.iter_mut().zip(amounts) {
            (node.cpu, node.memory) = (format!("{cpu}m").into(), memory.to_string().into());
        }
        let count = |prefix: &str| self.processes.iter().filter(|name| name.starts_with(prefix)).count();
        let replicas = |prefix| (count(prefix) as u8).clamp(1, MAX_REPLICAS);
        setup.api_servers = replicas(SERVER);
        setup.controller_managers = replicas(MANAGER);
        let others = self.processes.iter().filter(|name| !name.starts_with(SERVER) && !name.starts_with(MANAGER));
        let (custom, schedulers): (Vec<&String>, Vec<&String>) = others.partition(|name| name.starts_with(CUSTOM));
        if !schedulers.is_empty() {
            setup.schedulers = schedulers.iter().map(|name| describe_scheduler(name)).collect();
        }
        let custom = custom.iter().filter_map(|name| name.strip_prefix(CUSTOM));
        setup.custom = custom
            .map(|name| CustomProcess { spec: CustomSpec::of(name, Kind::Pod).into(), replica: CustomProcess::ONLY })
            .collect();
        setup
    }
}

/// The name of a replica ends with its number.
fn describe_scheduler(name: &str) -> SchedulerSpec {
    let replica = name.rsplit_once('-').and_then(|(_, number)| number.parse().ok()).unwrap_or(0);
    SchedulerSpec { process: name.into(), replica, ..SchedulerSpec::default() }
}

/// Names of nodes and processes in a trace whose header lacks them.
#[derive(Clone, Debug, Default)]
pub struct Found {
    nodes: BTreeSet<String>,
    processes: BTreeSet<String>,
}

/// The text between a key with its opening quote, and the closing quote.
fn after<'a>(line: &'a str, key: &str) -> &'a str {
    line.split_once(key).and_then(|(_, rest)| rest.split_once('"')).map_or("", |(text, _)| text)
}

fn after_number(line: &str, key: &str) -> Option<u64> {
    line.split_once(key)?.1.split(',').next()?.parse().ok()
}

/// Formats the first line.
pub fn header(header: &Header) -> String {
    let mut json = Json::open();
    json.value("wavetank_trace", SCHEMA_VERSION);
    json.text("version", &header.version);
    json.value("seed", header.seed);
    if let Some(seed) = header.shuffle_ties {
        json.value("shuffle_ties", seed);
    }
    json.text("profile", &header.profile);
    json.text("epoch", &header.epoch);
    if header.calendar != 0 {
        json.value("calendar", header.calendar);
    }
    if let Some(like) = &header.like {
        json.text("like", like);
    }
    json.value("etcd_members", header.etcd_members);
    json.value("nodes", header.nodes);
    for (key, value) in [("end", header.end), ("last", header.last)] {
        if let Some(value) = value {
            json.value(key, value);
        }
    }
    let texts = |json: &mut Json, key, names: &[String]| {
        if !names.is_empty() {
            json.texts(key, names);
        }
    };
    texts(&mut json, "node_names", &header.node_names);
    texts(&mut json, "zones", &header.zones);
    let amounts = [("allocatable_cpu", &header.allocatable_cpu), ("allocatable_memory", &header.allocatable_memory)];
    for (key, amounts) in amounts.into_iter().filter(|(_, amounts)| !amounts.is_empty()) {
        json.numbers(key, amounts);
    }
    if !header.pods.is_empty() {
        json.array("pods", &header.pods, |pod, json| {
            json.text("pod", &pod.pod);
            json.text("node", &pod.node);
            json.value("cpu", pod.cpu);
            json.value("memory", pod.memory);
        });
    }
    texts(&mut json, "processes", &header.processes);
    json.close()
}

/// Calendar time, with as many digits as needed.
fn rfc3339(at: Instant) -> String {
    let unix = json::unix(at);
    let seconds = calendar::rfc3339(unix.div_euclid(1_000_000_000));
    match unix.rem_euclid(1_000_000_000) {
        0 => seconds,
        nanos => format!("{}.{nanos:09}Z", seconds.trim_end_matches('Z')),
    }
}
