//! Snapshots of earlier formats, and the rules by which they are compared until `--update` rewrites them.
//!
//! They hold other things than a current snapshot, so they cannot be converted without a run. Instead the run is put
//! into their form. Nothing here runs for a test with a current snapshot.
//!
//! * `version_4` – lacks some outputs, some warnings of kubectl and shares, and files some losses a step too early.
//! * `version_3` – also lacks times, has every output, and masks whatever looks generated.
//! * `version_2` – has no steps, but the states that all objects went through.
//! * `version_1` – a transcript and a trace, which are reduced to the content of version 2.
//! * `command_line` – what all of them took a command to do.

mod command_line;
mod version_1;
mod version_2;
mod version_3;
mod version_4;

use std::path::Path;

use script::{Options, Run};

pub(super) use self::version_1::{has_both_files, remove as remove_files_without_header, script_of};
use self::version_2::StateWatcher;
use super::text::ReadError;
use super::{Difference, Made, Snapshot, compare, report};

#[derive(Clone, Debug)]
pub(super) enum OlderSnapshot {
    Version1(version_1::Files),
    Version2(Made, version_2::Results),
    Version3(Snapshot),
    Version4(Snapshot),
}

impl OlderSnapshot {
    /// Parses a text whose first line has this version.
    pub fn parse(version: &str, text: &str) -> Result<Self, ReadError> {
        match version {
            "2" => version_2::read(text).map(|(made, results)| Self::Version2(made, results)),
            "3" => version_3::read(text).map(Self::Version3),
            "4" => version_4::read(text).map(Self::Version4),
            _ => Err(ReadError::UnknownVersion(version.to_owned())),
        }
    }

    /// The snapshot of a script that has no file `NAME.snapshot`.
    pub fn find_without_header(script: &Path) -> Option<Self> {
        version_1::Files::read(script).map(Self::Version1)
    }

    pub fn prepare(&self, options: &mut Options) {
        if matches!(self, Self::Version1(_) | Self::Version2(..)) {
            options.overrides.start_watcher = Some(StateWatcher::start);
        }
    }

    pub fn compare(&self, now: &Snapshot, run: &Run, options: &Options) -> Difference {
        let (made, difference) = match self {
            Self::Version1(files) => {
                let (made, before) = files.reduce(run);
                // The files do not say which settings were given.
                (Made { settings: now.made.settings.clone(), ..made }, version_2::compare(&before, run))
            }
            Self::Version2(made, before) => (made.clone(), version_2::compare(before, run)),
            Self::Version3(before) => (before.made.clone(), version_3::compare(&before.steps, run, options)),
            Self::Version4(before) => (before.made.clone(), version_4::compare(&before.steps, run, options)),
        };
        Difference { made: report::made(&made, &now.made), ..difference }
    }

    /// As [`compare::list_excused`]. Empty for the versions without steps.
    pub fn list_excused(&self, run: &Run, options: &Options) -> Vec<String> {
        let (Self::Version3(before) | Self::Version4(before)) = self else { return Vec::new() };
        compare::list_excused(&before.steps, &version_4::make_steps(run, options, &run.outline.attempts))
    }
}
