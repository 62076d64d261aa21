//! `--strict`, and the lines with which commands show what their runs assumed.

use clap::Args;
use simulation::assumptions::Assumptions;

use super::{ASSUMED, FINE};

#[derive(Clone, Copy, Debug, Args)]
pub(super) struct Strict {
    /// Exit with code 5 if a run relied on something that is not simulated
    #[arg(long)]
    pub strict: bool,
}

impl Strict {
    /// The exit code of a command that would end with `code`. Failures and errors come first.
    pub(super) fn exit_code(self, code: u8, has_assumptions: bool) -> u8 {
        if self.strict && has_assumptions && code == FINE { ASSUMED } else { code }
    }
}

/// The assumptions, each on a line that begins with `prefix`.
pub(super) fn lines(prefix: &str, assumptions: &Assumptions) -> String {
    assumptions.lines().iter().map(|line| format!("{prefix}{line}\n")).collect()
}
