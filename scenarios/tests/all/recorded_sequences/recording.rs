//! The files of `tests/conformance/sequences`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::fs::{self, File};
use std::io::{BufRead, BufReader};

use flate2::read::MultiGzDecoder;
use serde::Deserialize;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/conformance/sequences");

#[derive(Deserialize)]
pub struct Sequence {
    pub seed: u32,
    /// The sequences without one are about workloads. Their recorder had a newer kubectl, and read fewer kinds.
    pub topic: Option<String>,
    pub steps: Vec<Step>,
    pub paces: Vec<Pace>,
    pub runs: [Vec<Changes>; 2],
}

/// The facts that a step has changed. `None` removes a fact.
pub type Changes = BTreeMap<String, Option<Vec<String>>>;

#[derive(Deserialize)]
pub struct Step {
    #[serde(flatten)]
    pub action: Action,
    #[serde(default)]
    pub stdin: String,
    #[serde(default)]
    pub files: BTreeMap<String, String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Action {
    Kubectl(String),
    Stop(String),
    Start(String),
}

#[derive(Deserialize)]
pub struct Pace {
    /// The time until the real cluster had settled.
    pub seconds: u32,
    /// Whether the recorder woke controllers from a back-off, by annotating their objects.
    pub nudged: bool,
}

impl Sequence {
    pub fn has_topic(&self, topic: &str) -> bool {
        self.topic.as_deref() == Some(topic)
    }

    /// The namespace of the context. The names of the sequence's other namespaces begin with it.
    pub fn namespace(&self) -> String {
        if self.topic.is_some() { format!("lab-{}-a", self.seed) } else { "lab".to_string() }
    }
}

impl Step {
    /// The words after `kubectl`, or none if the step stops or starts a component.
    pub fn command(&self) -> &str {
        match &self.action {
            Action::Kubectl(command) => command,
            Action::Stop(_) | Action::Start(_) => "",
        }
    }
}

impl fmt::Display for Step {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        match &self.action {
            Action::Kubectl(command) => write!(out, "kubectl {command} {}", self.stdin.replace('\n', "\\n")),
            Action::Stop(component) => write!(out, "stop {component}"),
            Action::Start(component) => write!(out, "start {component}"),
        }
    }
}

/// The sequences of all files, by seed.
pub fn read_sequences() -> Vec<Sequence> {
    let mut sequences = BTreeMap::new();
    for entry in fs::read_dir(FOLDER).unwrap() {
        let path = entry.unwrap().path();
        if !path.to_string_lossy().ends_with(".jsonl.gz") {
            continue;
        }
        for line in BufReader::new(MultiGzDecoder::new(File::open(path).unwrap())).lines() {
            let sequence: Sequence = serde_json::from_str(&line.unwrap()).unwrap();
            let seed = sequence.seed;
            let lengths = [sequence.paces.len(), sequence.runs[0].len(), sequence.runs[1].len()];
            assert_eq!(lengths, [sequence.steps.len(); 3], "sequence {seed} is incomplete");
            assert!(sequences.insert(seed, sequence).is_none(), "two sequences have the seed {seed}");
        }
    }
    assert!(!sequences.is_empty(), "{FOLDER} has no recordings");
    sequences.into_values().collect()
}

pub fn read_known_differences() -> BTreeSet<u32> {
    let mut seeds = BTreeSet::new();
    for line in BufReader::new(File::open(format!("{FOLDER}/known-differences.txt")).unwrap()).lines() {
        let line = line.unwrap();
        if !line.is_empty() && !line.starts_with('#') {
            let (seed, _reason) = line.split_once(' ').expect("a known difference has a reason");
            seeds.insert(seed.parse().unwrap());
        }
    }
    seeds
}
