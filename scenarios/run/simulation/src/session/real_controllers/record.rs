//! What a trial has shown.

use std::collections::{BTreeMap, BTreeSet};

use inputs::real_controllers::Write;
use serde_json::Value;

use super::reads::Reads;
use crate::duration::{Nanos, text};

/// Later lines of the log are dropped, so that a controller in a loop cannot fill the memory.
const MAX_LOG: usize = 20_000;

#[derive(Clone, Debug, Default)]
pub struct TrialRecord {
    /// The name of the controller's process.
    pub process: String,
    pub setback: Option<Setback>,
    /// The commands of the workload that write.
    pub steps: Vec<Step>,
    /// The other commands, if they have failed. One of them may have been meant as a step.
    pub failed_reads: Vec<Step>,
    pub writes: Vec<StoredWrite>,
    /// The writes that the API server has refused, each with the length of `writes` at that time.
    pub refused_writes: BTreeSet<(usize, Write)>,
    /// The resources that the controller or the workload has written; `deployments/status` for a subresource.
    pub resources: BTreeSet<String>,
    /// Whether the controller has asked for a list of any version.
    pub accepts_old_lists: bool,
    pub reads: Reads,
    /// How often the controller has exited by itself.
    pub exits: usize,
    /// The requests that were refused with 403.
    pub forbidden: BTreeSet<String>,
    /// The write that came after the longest silence, with the length of that silence.
    pub late_write: Option<(Write, Nanos)>,
    /// When the fault began and ended.
    pub fault_period: Option<(Nanos, Nanos)>,
    /// The faults, and the controller's requests with their results.
    pub log: Vec<(Nanos, String)>,
    /// The end of what the controller has printed.
    pub output: String,
    pub objects: Vec<FinalObject>,
    /// The objects before each step, by its number, unless a fault lasted at that time.
    pub before_steps: BTreeMap<usize, Vec<FinalObject>>,
}

/// Why a controller could not go on.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Setback {
    #[error("{0}")]
    NotStarted(String),
    #[error("cannot apply {file}: {error}")]
    Setup { file: String, error: String },
    #[error("the controller has exited with code {0}")]
    Exited(i32),
    #[error("the controller has exited with code {0}, and exits again after each restart")]
    CrashLoop(i32),
    #[error("the controller has sent no request within {}", text(*.0))]
    Silent(Nanos),
    #[error("the controller has not become idle within {}", text(*.0))]
    Unsettled(Nanos),
}

#[derive(Clone, Debug)]
pub struct Step {
    pub line: String,
    pub began: Nanos,
    /// What the command has said, if it has failed or has not ended.
    pub error: Option<String>,
}

#[derive(Clone, Debug)]
pub struct StoredWrite {
    pub write: Write,
    pub at: Nanos,
    /// Whether it names the `resourceVersion` that it expects. Other writes cannot meet a conflict.
    pub is_conditional: bool,
}

#[derive(Clone, Debug)]
pub struct FinalObject {
    pub resource: &'static str,
    pub is_custom: bool,
    /// How often an object of this name was created during the trial.
    pub creations: usize,
    pub content: Value,
}

impl TrialRecord {
    pub(super) fn log(&mut self, at: Nanos, line: String) {
        if self.log.len() < MAX_LOG {
            self.log.push((at, line));
        }
    }

    pub(super) fn add_output(&mut self, text: &str, limit: usize) {
        self.output += text;
        if self.output.len() > 2 * limit {
            // The rest of a cut password would not be recognised, so whole lines go.
            let cut = self.output.floor_char_boundary(self.output.len() - limit);
            let rest_of_line = self.output[cut..].find('\n').map_or(0, |end| end + 1);
            self.output.drain(..cut + rest_of_line);
        }
    }

    pub(super) fn begin_fault(&mut self, at: Nanos, description: &str) {
        self.fault_period = Some((at, Nanos::MAX));
        self.log(at, format!("fault: {description}"));
    }

    pub(super) fn end_fault(&mut self, at: Nanos) {
        self.fault_period.iter_mut().for_each(|(_, end)| *end = at.min(*end));
    }

    pub(super) fn has_active_fault(&self) -> bool {
        self.fault_period.is_some_and(|(_, end)| end == Nanos::MAX)
    }
}
