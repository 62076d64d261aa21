//! The lines of `conformance/control-plane/recorded.jsonl`.

use std::collections::BTreeMap;

use serde::Deserialize;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Recording {
    pub name: String,
    /// An expression in Rhai.
    pub fault: String,
    /// The machine that leads each component at the beginning.
    pub leaders: BTreeMap<String, u8>,
    /// When the fault starts and ends, how long the scenario is, and when two ReplicaSets are scaled. [s]
    pub start: u32,
    pub end: u32,
    pub length: u32,
    pub scales: [u32; 2],
    /// A machine whose health the recorder could ask for, and a script cannot.
    pub unreachable: Option<usize>,
    #[serde(default)]
    pub tolerances: BTreeMap<Kind, f64>,
    #[serde(default)]
    pub not_compared: Vec<Kind>,
    /// Why it has those exceptions.
    pub reason: Option<String>,
    runs: Vec<Vec<(Kind, String, f64)>>,
}

/// What is measured: a number of requests, or the second of the scenario in which something first happens.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    Exit,
    ExitAfterProbe,
    Election,
    Takeover,
    UnhealthyFrom,
    UnhealthyUntil,
    AddressRemoved,
    AddressBack,
    PodCreated,
    PodBound,
    FailedRequests,
    /// Those that fail, or take more than a second.
    DisturbedRequests,
    LastDisturbedRequest,
}

/// The values of one run, by their kind and subject. What has not happened has no value.
pub type Measures = BTreeMap<(Kind, String), f64>;

impl Recording {
    pub fn read_all() -> Vec<Recording> {
        let lines = include_str!("../../conformance/control-plane/recorded.jsonl").lines();
        lines.map(|line| serde_json::from_str(line).unwrap()).collect()
    }

    pub fn list_runs(&self) -> Vec<Measures> {
        let by_key = |(kind, subject, value): &(Kind, String, f64)| ((*kind, subject.clone()), *value);
        self.runs.iter().map(|run| run.iter().map(by_key).collect()).collect()
    }

    /// `conformance/README.md` has the reasons. `largest` is the largest real value.
    pub fn find_tolerance(&self, kind: Kind, largest: f64) -> f64 {
        let usual = match kind {
            Kind::Exit | Kind::Election => 3.0,
            Kind::UnhealthyFrom => 4.0,
            Kind::Takeover => 6.0,
            Kind::PodCreated | Kind::PodBound => 7.0,
            Kind::LastDisturbedRequest => 11.0,
            Kind::UnhealthyUntil | Kind::AddressRemoved | Kind::AddressBack => 12.0,
            Kind::ExitAfterProbe => 15.0,
            Kind::FailedRequests | Kind::DisturbedRequests => 6.0 + 0.4 * largest,
        };
        self.tolerances.get(&kind).copied().unwrap_or(usual)
    }
}
