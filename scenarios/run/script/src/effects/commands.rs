//! Commands that have not done their job, although they do not count as failed.

use simulation::commands::{Command, Effect};
use simulation::session::{CommandReport, Exit, FailureCause};
use simulation::target::Selection;

use crate::errors::Problem;
use crate::notices::failed;

/// A run of kubectl that has ended.
pub(crate) struct Ended<'a> {
    /// As the script has it.
    pub line: &'a str,
    pub command: &'a Command,
    pub exit: &'a Exit,
    pub report: &'a CommandReport,
}

impl Ended<'_> {
    pub fn has_failed(&self) -> bool {
        failed::is_error(self.exit) && !failed::answers(self.command, self.exit)
    }

    /// Whether it has a flag with which it may well change or find nothing.
    pub fn is_tolerant(&self) -> bool {
        let is_dry_run = self.command.has("dry-run") && !self.command.effect.writes();
        let flags = ["all-namespaces", "field-selector", "ignore-not-found", "list", "local", "overwrite"];
        is_dry_run || flags.iter().any(|flag| self.command.has(flag))
    }

    pub fn has_selector(&self) -> bool {
        self.command.has("selector")
    }

    pub fn is_meant_to_change(&self) -> bool {
        self.command.effect == Effect::Changes && !self.is_tolerant()
    }

    pub fn is_drain(&self) -> bool {
        self.command.effect == Effect::Drains
    }

    pub fn has_waited_in_vain(&self) -> bool {
        let waits = matches!(self.command.effect, Effect::Waits | Effect::Drains);
        waits && self.has_failed() && self.report.has_accepted_request
    }

    /// The old pods keep these conditions true, so they do not tell when a rollout has finished.
    pub fn waits_for_readiness(&self) -> bool {
        let is_readiness = |state: &String| {
            let state = state.to_lowercase();
            state.starts_with("condition=available") || state.starts_with("condition=ready")
        };
        self.command.effect == Effect::Waits && self.command.flags.get("for").into_iter().flatten().any(is_readiness)
    }

    /// Whether kubectl itself has objected to the command line. `auth can-i` says "no" for an unknown resource, too.
    pub fn is_mistyped(&self) -> bool {
        let report = self.report;
        let has_sent_nothing = !report.has_accepted_request
            && !report.lacks_kind()
            && report.find_failure_cause() == FailureCause::Command;
        self.has_failed() && report.refusals.is_empty() && (has_sent_nothing || self.command.verb == "auth")
    }

    /// Whether its manifests come from files, which may serve other installations too.
    pub fn reads_files(&self) -> bool {
        self.command.has("kustomize") || self.command.flag("filename").is_some_and(|file| file != "-")
    }

    /// The ServiceAccount of `--as`.
    pub fn find_impersonated(&self) -> Option<Selection> {
        let account = self.command.flag("as")?.strip_prefix("system:serviceaccount:")?;
        let (namespace, name) = account.split_once(':')?;
        Some(Selection { name: Some(name.to_owned()), ..Selection::all("serviceaccount", namespace) })
    }

    pub fn describe_failure(&self) -> Problem {
        let problem = Problem::new(format!("`{}` failed: {}", self.line, failed::message(&self.exit.stderr)));
        problem.hint("if it is meant to fail, check the `code` of its result")
    }

    pub fn describe_wrong_failure(&self) -> Problem {
        let error = failed::message(&self.exit.stderr);
        let problem = Problem::new(format!("`{}` failed, but not because the cluster refused it: {error}", self.line));
        problem.hint("if you expect this error, check the `stderr` of its result")
    }

    pub fn describe_no_change(&self) -> Problem {
        let problem = Problem::new(format!("`{}` changed nothing", self.line));
        problem.hint("it selects no object, or the objects are in that state already")
    }
}
