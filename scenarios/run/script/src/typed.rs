//! The commands of a run with their output and exit codes, without the rest of the transcript.

use std::collections::{BTreeMap, BTreeSet};

use simulation::session::{CommandReport, ProcessId, Session};

/// A command with its result.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Typed {
    /// The line as the transcript shows it, without its `$ `. A here-document follows on further lines.
    pub line: String,
    /// What it printed, both streams, as the transcript shows it.
    pub output: String,
    /// Its exit code; if it was piped through tools, that of the last one. `None` if it was still running when the
    /// script ended.
    pub code: Option<i32>,
    /// Of kubectl: what the API server has refused and warned of, and its own errors.
    pub report: CommandReport,
}

/// The commands of a run, in the order in which they were typed.
#[derive(Default)]
pub(super) struct CommandLog {
    typed: Vec<Typed>,
    places: BTreeMap<ProcessId, usize>,
    /// The commands that a later attempt of their wait has replaced.
    superseded: BTreeSet<usize>,
}

impl CommandLog {
    /// Adds a command, and returns its index. Without a process, [`CommandLog::finished`] must follow.
    pub fn begin(&mut self, shown: &str, process: Option<ProcessId>) -> usize {
        if let Some(process) = process {
            self.places.insert(process, self.typed.len());
        }
        let line = shown.strip_prefix("$ ").unwrap_or(shown).to_owned();
        self.typed.push(Typed { line, ..Typed::default() });
        self.typed.len() - 1
    }

    pub fn supersede(&mut self, index: usize) {
        self.superseded.insert(index);
    }

    pub fn count(&self) -> usize {
        self.typed.len()
    }

    pub fn index_of(&self, process: ProcessId) -> Option<usize> {
        self.places.get(&process).copied()
    }

    /// Adds output of a process: whole lines, or its last one.
    pub fn printed(&mut self, process: ProcessId, text: &str) {
        let place = self.places.get(&process).copied();
        if let Some(typed) = place.and_then(|place| self.typed.get_mut(place)) {
            typed.output.push_str(text);
        }
    }

    /// Sets the result of a command that was piped through tools, or that has no process: the last one.
    pub fn finished(&mut self, process: Option<ProcessId>, code: i32, output: String) {
        let place = process.map_or(self.typed.len().checked_sub(1), |process| self.places.get(&process).copied());
        if let Some(typed) = place.and_then(|place| self.typed.get_mut(place)) {
            typed.code = Some(code);
            typed.output = output;
        }
    }

    /// The commands from the index `first` on that have failed.
    pub fn list_failed(&mut self, first: usize, session: &mut Session) -> impl Iterator<Item = &Typed> {
        for (process, place) in self.places.iter().filter(|(_, place)| **place >= first) {
            if let Some(exit) = session.poll(*process) {
                self.typed[*place].code.get_or_insert(exit.code);
            }
        }
        let results = (first..self.typed.len()).filter(|index| !self.superseded.contains(index));
        results.map(|index| &self.typed[index]).filter(|typed| typed.code.is_some_and(|code| code != 0))
    }

    /// Takes the exit codes of the commands from the index `first` on, and forgets their processes: another copy of
    /// the cluster uses the same numbers.
    pub fn close_from(&mut self, first: usize, session: &mut Session) {
        for (process, place) in self.places.extract_if(.., |_, place| *place >= first) {
            if let Some(exit) = session.poll(process) {
                self.typed[place].code.get_or_insert(exit.code);
            }
            if let Some(report) = session.command_report(process) {
                self.typed[place].report.clone_from(report);
            }
        }
    }

    /// The commands, at the end of the run.
    pub fn finish(mut self, session: Option<&mut Session>) -> Vec<Typed> {
        if let Some(session) = session {
            self.close_from(0, session);
        }
        self.typed
    }
}
