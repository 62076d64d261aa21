//! Decides whether a failed expectation counts in an attempt that has moved a fault.
//!
//! A rule always counts. `expect` describes one moment, often the effect of a fault, so it may fail only because the
//! fault came at another time. It counts if no move can have reached it, or if it states a rule in effect: it comes
//! after the last fault, holds without faults, and still fails when the cluster has had time to recover.

use script::variation::{CheckResult, Disturbance, Pause, Role};
use script::{FailedCheck, Place};
use simulation::session::Nanos;

use super::attempt::{Attempt, Runner};
use super::texts::Texts;
use super::variants::Variant;

/// Longer than a lost node keeps its pods, and than the longest back-off of a container. [ns]
const TIME_TO_RECOVER: Nanos = 600_000_000_000;

/// An attempt with a moved fault, and the script as it is written.
pub(super) struct Comparison<'a> {
    pub runner: &'a Runner,
    pub texts: &'a Texts,
    pub written: &'a Attempt,
    pub variant: &'a Variant,
    pub attempt: &'a Attempt,
}

impl Comparison<'_> {
    /// `place` is that of the expectation in the script as it is written. This may run the script up to four times.
    pub fn counts(&self, failure: &FailedCheck, place: &Place) -> bool {
        if failure.since.is_some() || self.written.failed.iter().any(|known| known.place == *place) {
            return true;
        }
        let is_failure = |result: &&CheckResult| result.place == failure.place && !result.held;
        let Some(failed) = self.attempt.calls.results.iter().rfind(is_failure) else { return false };
        let before = list_before(self.attempt, failed);
        // The same result of the written script. If there is none, a fault has passed its repair or the expectation.
        let is_same = |result: &&CheckResult| result.place == *place && list_before(self.written, result) == before;
        let Some(held) = self.written.calls.results.iter().find(is_same) else { return false };

        if before == History::default() {
            // A closure may have been moved with the expectation in it.
            return !failed.is_scheduled;
        }
        self.follows_last_fault(held) && self.has_same_premises(held) && self.is_lasting_harm(failed, held)
    }

    /// Whether the commands, and the expectations before the last disturbance, went as written. Otherwise the script
    /// no longer tests the situation that it describes.
    fn has_same_premises(&self, held: &CheckResult) -> bool {
        let premises = self.written.calls.results.iter().take_while(|result| result.after < held.after);
        self.attempt.failed_commands == self.written.failed_commands
            && premises.zip(&self.attempt.calls.results).all(|(written, now)| written.held == now.held)
    }

    fn follows_last_fault(&self, result: &CheckResult) -> bool {
        self.written.calls.disturbances[result.after..].iter().all(|later| later.role == Role::Command)
    }

    fn is_lasting_harm(&self, failed: &CheckResult, held: &CheckResult) -> bool {
        let pause = |result: &CheckResult| Some(Pause { after: result.after, length: TIME_TO_RECOVER });
        let outcome = |run: Attempt, result: &CheckResult| run.holds_after(&result.place, result.after);
        let texts = &self.variant.texts;
        if outcome(self.runner.run_paused(texts, pause(failed)), failed) != Some(false) {
            return false;
        }
        // Otherwise it describes a passing state, such as a lost node that still counts as ready.
        if outcome(self.runner.run_paused(self.texts, pause(held)), held) != Some(true) {
            return false;
        }
        // Otherwise it describes what the faults do, which may well depend on their times.
        let is_suspect = |it: &Disturbance| (it.role == Role::Command) == self.variant.moves_only_commands;
        self.runner.run_without(texts, pause(failed), is_suspect).is_some_and(|run| outcome(run, failed) == Some(true))
    }
}

/// What has disturbed the cluster up to a moment, as far as moving a fault must not change it.
#[derive(Debug, Default, PartialEq, Eq)]
struct History {
    /// The functions of the faults and repairs, in order.
    faults: Vec<&'static str>,
    commands: usize,
}

fn list_before(attempt: &Attempt, result: &CheckResult) -> History {
    let mut history = History::default();
    for disturbance in &attempt.calls.disturbances[..result.after] {
        match disturbance.role {
            Role::Command => history.commands += 1,
            // Attempts add this fault themselves.
            _ if disturbance.function == "watch_delay" => {}
            Role::Fault | Role::Repair => history.faults.push(disturbance.function),
        }
    }
    history
}
