//! The simulator's own remarks on a run: failed commands, parts of manifests without effect, actions that did not run.
//!
//! Each is a line in the transcript (of the kind `Simulator`) where it happens, and an entry in [`Notices`] for the
//! summary.
//!
//! * [`failed`] – commands.
//! * `checked_results` – commands whose failure the script handles.
//! * [`ignored`] – kinds and fields.

pub(crate) mod checked_results;
pub mod failed;

use std::collections::{BTreeMap, BTreeSet};

pub use simulation::ignored::{self, Ignored};

use self::checked_results::CheckedResults;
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
    /// Kinds and fields of applied objects that have no effect, each once.
    pub ignored: Vec<Ignored>,
    /// Actions that were planned for after the script's end.
    pub skipped: Vec<String>,
    /// Missing namespaces in which commands have listed objects, each once.
    pub missing_namespaces: Vec<String>,
}

impl Notices {
    /// The notices as lines for people, with a heading for the first line of each kind and none for the rest.
    pub fn lines(&self) -> Vec<(&'static str, String)> {
        let failed = self.failed.iter().map(|command| {
            let FailedCommand { command, code, message, place, times, .. } = command;
            let often = if *times > 1 { format!(", {times} times") } else { String::new() };
            let message = if message.is_empty() { String::new() } else { format!(": {message}") };
            format!("{}:{}: {command}: exit code {code}{often}{message}", place.file, place.line)
        });
        let ignored = self.ignored.iter().map(Ignored::text);
        let mut lines = Vec::new();
        for (heading, texts) in [
            ("failed", failed.collect::<Vec<_>>()),
            ("no effect", ignored.collect()),
            ("skipped", self.skipped.clone()),
            ("no namespace", self.missing_namespaces.clone()),
        ] {
            let rest = texts.len().saturating_sub(SHOWN);
            let more = (rest > 0).then(|| format!("… and {rest} more"));
            let shown = texts.into_iter().take(SHOWN).chain(more).enumerate();
            lines.extend(shown.map(|(place, text)| (if place == 0 { heading } else { "" }, text)));
        }
        lines
    }
}

/// The notices so far, and what they depend on.
#[derive(Default)]
pub(super) struct Noticing {
    pub notices: Notices,
    /// Resources and fields that have been reported as having no effect.
    pub reported: BTreeSet<(String, String)>,
    /// The commands whose results the script checks, by file.
    pub checked: BTreeMap<String, CheckedResults>,
}
