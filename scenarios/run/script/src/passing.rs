//! Decides whether a run has passed, for every command that runs scripts.

use crate::errors::Report;
use crate::mistakes::{Mistake, MistakeKind};
use crate::running::Run;

/// What a script is run for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// The user reads the transcript, which shows each failed command.
    Show,
    /// Only the result is read, as in `test`, `sweep` and `explore`.
    Test,
}

/// How a run has ended, from the best to the worst.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Judgement {
    Passed,
    /// No expectation failed, but the script has these mistakes. For several runs, see [`Mistakes`](crate::Mistakes).
    Mistaken(Vec<Mistake>),
    /// An expectation failed.
    Failed,
    /// An error stopped the script.
    Error,
    /// The simulator crashed.
    Crashed,
}

impl Judgement {
    pub fn exit_code(&self) -> u8 {
        match self {
            Judgement::Passed => 0,
            Judgement::Mistaken(_) | Judgement::Failed => 1,
            Judgement::Error => 2,
            Judgement::Crashed => panics::EXIT_CODE,
        }
    }
}

impl Run {
    pub fn judge(&self, purpose: Purpose) -> Judgement {
        if self.reports.iter().any(Report::is_crash) {
            return Judgement::Crashed;
        }
        if !self.reports.is_empty() {
            return Judgement::Error;
        }
        if !self.checks.failed.is_empty() {
            return Judgement::Failed;
        }
        let mistakes = self.list_mistakes(purpose);
        if mistakes.is_empty() { Judgement::Passed } else { Judgement::Mistaken(mistakes) }
    }

    /// The exit code of `wavetank run`.
    pub fn exit_code(&self) -> u8 {
        self.judge(Purpose::Show).exit_code()
    }

    /// Also for a run with an error or a failed expectation, which a mistake often explains.
    pub fn list_mistakes(&self, purpose: Purpose) -> Vec<Mistake> {
        let mut mistakes = Vec::new();
        // A lesson shows the errors of its commands, and its test compares them.
        if purpose == Purpose::Test && self.page.is_none() {
            for command in &self.notices.failed {
                mistakes.push(Mistake {
                    place: command.place.clone(),
                    message: command.describe(),
                    hint: Some("if it is meant to fail, check the `code` or `stderr` of its result".to_owned()),
                    kind: MistakeKind::FailedCommand,
                });
            }
        }
        mistakes.extend(self.steps.without_effect.iter().cloned());
        mistakes
    }
}
