//! The simulator's own remarks on a run: failed commands, assumptions, actions that did not run.
//!
//! Each is a line in the transcript (of the kind `Simulator`) where it happens, and an entry in [`Notices`] for the
//! summary.
//!
//! * [`failed`] – commands.
//! * [`ignored`] – kinds and fields.

pub mod failed;

use simulation::assumptions::Assumptions;
pub use simulation::ignored::{self, Ignored};

pub use self::failed::FailedCommand;

/// The folder, among the files of a run, of those that commands have written.
pub const SAVED: &str = "files";

/// Maximum number of lines of a kind in a summary.
pub(crate) const SHOWN: usize = 10;

/// The notices in a run's summary.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct Notices {
    /// Commands that failed, except for failures that the script checks or has caused.
    pub failed: Vec<FailedCommand>,
    /// What the run relied on that is not simulated.
    pub assumptions: Assumptions,
    /// Those of the assumptions that are about kinds and fields of applied objects.
    pub ignored: Vec<Ignored>,
    /// Actions that were planned for after the script's end.
    pub skipped: Vec<String>,
    /// Missing namespaces in which commands have listed objects, each once.
    pub missing_namespaces: Vec<String>,
}

impl Notices {
    /// Adds a failed command, or counts its repetition.
    pub(super) fn add_failed(&mut self, new: FailedCommand) {
        let is_same = |known: &&mut FailedCommand| {
            known.place == new.place && known.code == new.code && known.message == new.message
        };
        match self.failed.iter_mut().find(is_same) {
            Some(known) => known.times += 1,
            None => self.failed.push(new),
        }
    }

    /// Adds a kind or a field. The fields of an object make one entry.
    pub(super) fn add_ignored(&mut self, part: Ignored) {
        let has_fields = |last: &&mut Ignored| last.object == part.object && last.missing.is_empty();
        match self.ignored.last_mut().filter(has_fields).filter(|_| part.missing.is_empty()) {
            Some(last) => last.fields.extend(part.fields),
            None => self.ignored.push(part),
        }
    }

    /// The notices as lines for people, with a heading for the first line of each kind and none for the rest.
    pub fn lines(&self) -> Vec<(&'static str, String)> {
        let failed = self.failed.iter().map(|it| format!("{}:{}: {}", it.place.file, it.place.line, it.describe()));
        let assumed = |of_manifest: bool| {
            let all = self.assumptions.all().iter().filter(|one| one.is_of_manifest() == of_manifest);
            all.cloned().collect::<Assumptions>().lines()
        };
        let mut lines = Vec::new();
        for (heading, texts) in [
            ("failed", first_of(failed.collect())),
            ("no effect", assumed(true)),
            ("assumed", assumed(false)),
            ("no namespace", first_of(self.missing_namespaces.clone())),
        ] {
            lines.extend(
                texts.into_iter().enumerate().map(|(place, text)| (if place == 0 { heading } else { "" }, text)),
            );
        }
        lines
    }
}

/// The first lines, and the number of the others.
fn first_of(mut lines: Vec<String>) -> Vec<String> {
    let rest = lines.len().saturating_sub(SHOWN);
    lines.truncate(SHOWN);
    lines.extend((rest > 0).then(|| format!("… and {rest} more")));
    lines
}

/// The notices so far, and what they depend on.
#[derive(Default)]
pub(super) struct Noticing {
    pub notices: Notices,
    /// The command lines whose recordings do not fit.
    pub stale: Vec<String>,
}
