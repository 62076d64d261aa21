//! The result of a test, which all reports are made from.

use std::path::{Path, PathBuf};
use std::time::Duration;

use private_text::Mask;
use script::notices::FailedCommand;
use script::{Notices, Steps};
use simulation::assumptions::Assumptions;

use super::failure::Failure;
use crate::cli::FINE;

#[derive(Debug)]
pub(super) struct Outcome {
    pub path: PathBuf,
    /// Wall time of all its runs.
    pub took: Duration,
    pub result: Result<Verdict, Failure>,
    pub assumptions: Assumptions,
    /// Those whose failure the script does not check.
    pub failed_commands: Vec<FailedCommand>,
    pub steps: Steps,
    /// `None` if it ran once, with its usual seed.
    pub seeds: Option<Seeds>,
    /// Where the files of the failed run are.
    pub run_folder: Option<PathBuf>,
    /// The private text of its runs.
    pub mask: Mask,
}

/// How a test passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Passed,
    /// Passed, compared with a snapshot of an older version.
    PassedOld,
    Updated,
}

/// The seeds of a test by their result, in ascending order.
#[derive(Debug, Default)]
pub(super) struct Seeds {
    pub passed: Vec<u64>,
    pub failed: Vec<u64>,
}

impl Outcome {
    pub fn new(path: &Path, result: Result<Verdict, Failure>) -> Outcome {
        Outcome {
            path: path.to_owned(),
            took: Duration::ZERO,
            result,
            assumptions: Assumptions::default(),
            failed_commands: Vec::new(),
            steps: Steps::default(),
            seeds: None,
            run_folder: None,
            mask: Mask::NONE,
        }
    }

    /// Call this after the terminal has got the whole result, and before a report gets it.
    pub fn hide_private_text(&mut self) {
        if let Err(failure) = &mut self.result {
            failure.hide_private_text(&self.mask);
        }
        for failed in &mut self.failed_commands {
            failed.command = self.mask.hide(&failed.command);
            failed.message = self.mask.hide(&failed.message);
        }
    }

    pub fn failure(&self) -> Option<&Failure> {
        self.result.as_ref().err()
    }

    pub fn is_flaky(&self) -> bool {
        self.seeds.as_ref().is_some_and(|seeds| !seeds.passed.is_empty() && !seeds.failed.is_empty())
    }

    /// The failed commands of a lesson as `wavetank run` words them; of many, the first ones and then the number of the
    /// others. Those of a script are in its failure.
    pub fn failed_command_lines(&self) -> Vec<String> {
        if !script::is_page(&self.path.to_string_lossy()) {
            return Vec::new();
        }
        let is_kept = matches!(self.result, Ok(Verdict::Updated));
        let heading = if is_kept { "kept a failed command" } else { "failed command" };
        let notices = Notices { failed: self.failed_commands.clone(), ..Notices::default() };
        notices.lines().iter().map(|(_, line)| format!("{heading}: {line}\n")).collect()
    }
}

pub(super) fn exit_code(outcomes: &[Outcome]) -> u8 {
    let worst = outcomes.iter().filter_map(Outcome::failure).map(|failure| failure.kind).max();
    worst.map_or(FINE, |kind| kind.exit_code())
}

#[cfg(test)]
mod tests {
    use super::super::failure::Kind;
    use super::*;

    #[test]
    fn the_most_serious_failure_gives_the_exit_code() {
        let kinds = [Kind::Assumed, Kind::Failed, Kind::Error, Kind::Crashed];
        let outcomes = kinds.map(|kind| Outcome::new(Path::new("a.rhai"), Err(Failure::new(kind, ""))));
        assert_eq!([0, 1, 2, 3, 4].map(|count| exit_code(&outcomes[..count])), [0, 5, 1, 2, 3]);
    }
}
