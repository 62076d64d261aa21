//! The attempts of a wait whose condition runs commands. Only the last attempt is a result.
//!
//! Only the end of an attempt shows whether it is the last. So its lines and its verdicts on commands wait.

use simulation::session::{Exit, Nanos, ProcessId};
use simulation::transcript::{Kind, Meaning};

use super::Host;
use crate::effects::When;
use crate::effects::results::ResultId;
use crate::errors::{Fallible, Place, Problem};
use crate::notices::failed;
use crate::outline::Attempted;

/// One evaluation of a condition.
pub(crate) struct Attempt {
    /// How many scheduled closures were running when it began. A further closure is no part of the attempt.
    nested: usize,
    /// Indexes in the commands of the run.
    commands: Vec<usize>,
    waiting: Vec<Waiting>,
    /// The length of the waiting lines. [bytes]
    size: usize,
}

struct Waiting {
    /// If not, it has only happened meanwhile, and is reported in any case.
    is_own: bool,
    what: Postponed,
}

pub(super) enum Postponed {
    Line {
        at: Nanos,
        kind: Kind,
        text: String,
    },
    /// Of the line before it.
    Meaning(Meaning),
    /// The line before it, without the values that it quotes.
    WithoutValues(String),
    Verdict {
        process: Option<ProcessId>,
        command: String,
        exit: Exit,
        place: Place,
        result: Option<ResultId>,
    },
}

impl Host {
    pub fn begin_attempt(&mut self) {
        self.attempts.push(Attempt { nested: self.nested, commands: Vec::new(), waiting: Vec::new(), size: 0 });
    }

    /// Returns whether the attempt has run a command.
    pub fn end_attempt(&mut self, is_last: bool) -> Fallible<bool> {
        let attempt = self.attempts.pop().expect("an attempt has begun");
        for command in &attempt.commands {
            if is_last {
                self.outline.attempts.entry(*command).or_insert(Attempted::Last);
                self.add_to_attempt(*command);
            } else {
                self.outline.attempts.insert(*command, Attempted::Earlier);
                self.typed.supersede(*command);
            }
        }
        for Waiting { is_own, what } in attempt.waiting {
            if is_last || !is_own {
                self.report(what, is_own)?;
            }
        }
        Ok(!attempt.commands.is_empty())
    }

    /// Adds a mistake if a condition has held with the empty output of a command that an outage has made fail. Such a
    /// failure is otherwise not reported.
    pub fn check_excused_failures(&mut self) {
        let attempt = self.attempts.last().expect("an attempt has begun");
        let mut failures = Vec::new();
        for waiting in attempt.waiting.iter().filter(|waiting| waiting.is_own) {
            if let Postponed::Verdict { process, command, exit, place, result } = &waiting.what
                && failed::failed(command, exit)
            {
                failures.push((*process, command.clone(), exit.clone(), place.clone(), *result));
            }
        }
        for (process, command, exit, place, result) in failures {
            if self.page.is_none() && self.is_caused_by_fault(process, &exit) {
                let error = failed::message(&exit.stderr);
                let text = format!("the condition held although `{command}` failed: {error}");
                let problem = Problem::new(text).hint("let the condition check the `code` of the result");
                self.effects.add_when(When::Unchecked, result, place, problem);
            }
        }
    }

    /// After a crash, the transcript needs the commands that have led to the crash.
    pub fn abandon_attempts(&mut self) {
        while !self.attempts.is_empty() {
            // A transcript that is full stays as it is.
            let _ = self.end_attempt(true);
        }
    }

    pub(super) fn add_to_attempt(&mut self, command: usize) {
        if let Some(attempt) = self.attempts.last_mut().filter(|attempt| attempt.nested == self.nested) {
            attempt.commands.push(command);
        }
    }

    /// Reports something now, or at the end of the attempt. `is_foreground` is false for the output of a job, a fault
    /// or anything else that does not belong to the running command.
    pub(super) fn report(&mut self, what: Postponed, is_foreground: bool) -> Fallible<()> {
        if let Postponed::Line { text, .. } = &what {
            let waiting: usize = self.attempts.iter().map(|attempt| attempt.size).sum();
            if self.transcript.text().len() + waiting + text.len() > self.options.limits.output {
                return Err(self.too_much_output().fatal());
            }
        }

        let is_command = matches!(what, Postponed::Line { kind: Kind::Command, .. });
        let Some(attempt) = self.attempts.iter_mut().rfind(|attempt| is_command || !attempt.waiting.is_empty()) else {
            return self.report_now(what);
        };
        let is_own = match &what {
            Postponed::Meaning(_) | Postponed::WithoutValues(_) => attempt.waiting.last().is_some_and(|it| it.is_own),
            _ => is_foreground && attempt.nested == self.nested,
        };
        if let Postponed::Line { text, .. } = &what {
            attempt.size += text.len();
        }
        attempt.waiting.push(Waiting { is_own, what });
        Ok(())
    }

    fn report_now(&mut self, what: Postponed) -> Fallible<()> {
        match what {
            Postponed::Line { at, kind, text } => {
                for line in self.transcript.push(at, kind, &text) {
                    self.watcher.line(&line);
                }
            }
            Postponed::Meaning(meaning) => self.transcript.explain_last_entry(meaning),
            Postponed::WithoutValues(text) => self.transcript.set_text_without_values(text),
            Postponed::Verdict { process, command, exit, place, result } => {
                self.judge_exit(process, &command, &exit, place, result)?;
            }
        }
        Ok(())
    }
}
