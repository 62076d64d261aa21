//! What keeps a component in a pod from working when its container starts: a wrong flag, a missing file, a wrong port.
//!
//! The files of nodes are outside the world. The session finds the problem, and it counts from the next start on.

use std::collections::BTreeMap;

use super::World;
use super::component_logs::ComponentLogs;
use kubelet::program_override::Override;
use protocol::process::Process;

pub(super) type StartProblems = BTreeMap<Process, StartProblem>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StartProblem {
    pub effect: StartEffect,
    /// The lines of its log. A line that begins with a severity and a source, `E run.go:72] `, gets klog's header.
    pub log: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartEffect {
    /// The program ends at once, with this exit code.
    Exits(i32),
    /// It runs, and has no connection to the rest of the cluster.
    Unconnected,
}

impl World {
    /// Sets what is wrong with a process from its next start on.
    pub fn set_start_problem(&mut self, process: Process, problem: Option<StartProblem>) {
        match problem {
            Some(problem) => self.start_problems.insert(process, problem),
            None => self.start_problems.remove(&process),
        };
    }

    /// Lets a container that has just started meet its problem. Returns whether its process starts.
    pub(super) fn meet_start_problem(&mut self, process: Process) -> bool {
        self.component_probes.unconnected.remove(&process);
        let Some(StartProblem { effect, log }) = self.start_problems.get(&process).cloned() else { return true };
        ComponentLogs::of(self).log_lines(process, &log);
        match effect {
            StartEffect::Exits(code) => self.override_component(process, Override::Exits(code)),
            StartEffect::Unconnected => _ = self.component_probes.unconnected.insert(process),
        }
        false
    }
}
