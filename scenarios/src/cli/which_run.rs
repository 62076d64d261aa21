//! `--run`: which finished run a command reads.

use std::path::{Path, PathBuf};

use artifacts::stored::{Stored, out, runs};
use clap::Args;

use super::error::CommandError;
use super::write_stderr;

/// The run of a command that reads one.
#[derive(Debug, Args)]
pub(super) struct WhichRun {
    /// The run: its folder, or its name in out/ [default: the latest in out/]
    #[arg(long, value_name = "RUN")]
    run: Option<PathBuf>,
}

impl WhichRun {
    /// Opens the run. `older` is the run in the command's older spelling.
    pub(super) fn open(&self, older: Option<&Path>) -> Result<Stored, CommandError> {
        if let Some(named) = self.run.as_deref().or(older) {
            return Ok(Stored::find(Some(named))?);
        }
        let runs = runs();
        if let [_, .., latest] = runs.as_slice() {
            let (latest, count) = (latest.display(), runs.len());
            let out = out()?.display().to_string();
            write_stderr(&format!("note: reading {latest}, the latest of {count} runs in {out}/; --run names another"));
        }
        Ok(Stored::find(runs.last().map(PathBuf::as_path))?)
    }
}
