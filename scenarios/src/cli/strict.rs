//! `--strict`, and the lines with which commands show what their runs assumed.

use clap::Args;
use diagnostics::Diagnostic;
use script::Run;
use simulation::assumptions::Assumptions;

use super::terminal::write_stderr;
use super::{ASSUMED, FAILED, FINE};

#[derive(Clone, Copy, Debug, Args)]
pub(super) struct Strict {
    /// Exit with code 5 if a run relied on something that is not simulated. `run` and `test` also fail if a step
    /// of the script had no effect
    #[arg(long)]
    pub strict: bool,
}

impl Strict {
    /// The exit code of a command that would end with `code`. Failures and errors come first.
    pub(super) fn exit_code(self, code: u8, has_assumptions: bool) -> u8 {
        if self.strict && has_assumptions && code == FINE { ASSUMED } else { code }
    }

    /// The exit code of `wavetank run`.
    pub(super) fn judge_run(self, run: &Run) -> u8 {
        let code = run.exit_code();
        if self.strict
            && code == FINE
            && let Some(why) = describe_idle_step(run)
        {
            write_stderr(&format!("error: {}", why.diagnostic("--strict is given")));
            return FAILED;
        }
        self.exit_code(code, !run.notices.assumptions.is_empty())
    }
}

/// Why a run has tested less than its script says.
#[derive(Clone, Copy, Debug)]
pub(super) struct IdleStep {
    message: &'static str,
    help: &'static str,
}

impl IdleStep {
    /// `source` says what makes the run strict.
    pub(super) fn diagnostic(self, source: &str) -> Diagnostic {
        Diagnostic::new(format!("{}, and {source}", self.message)).with_hint(self.help)
    }
}

/// A lesson shows the errors of its commands.
pub(super) fn describe_idle_step(run: &Run) -> Option<IdleStep> {
    if !run.outline.no_effect.is_empty() {
        let help = "if that is intended, end the line of the warning with the comment `// may have no effect`";
        Some(IdleStep { message: "a step of the script had no effect", help })
    } else if run.page.is_none() && !run.notices.failed.is_empty() {
        let help = "if the command is meant to fail, check the `code` of its result with `expect`";
        Some(IdleStep { message: "a command failed unchecked", help })
    } else {
        None
    }
}

/// The assumptions, each on a line that begins with `prefix`.
pub(super) fn lines(prefix: &str, assumptions: &Assumptions) -> String {
    assumptions.lines().iter().map(|line| format!("{prefix}{line}\n")).collect()
}
