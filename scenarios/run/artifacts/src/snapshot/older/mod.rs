//! Snapshots of earlier formats, and the rules by which they are compared until `--update` rewrites them.
//!
//! They hold other things than a current snapshot, so they cannot be converted without a run. Instead the run is put
//! into their form. Nothing here runs for a test with a current snapshot.
//!
//! * `version_4` – lacks some warnings of kubectl.
//! * `version_3` – also lacks times, has every output, and masks whatever looks generated.
//! * `version_2` – has no steps, but the states that all objects went through.
//! * `version_1` – a transcript and a trace, which are reduced to the content of version 2.

mod version_1;
mod version_2;
mod version_3;
mod version_4;

use std::path::Path;

use script::{Options, Run};

pub(super) use self::version_1::{has_both_files, remove as remove_files_without_header, script_of};
use self::version_2::StateWatcher;
use super::rewording::{self, ByValue};
use super::step::Step;
use super::text::{self, ReadError};
use super::{Difference, Made, Snapshot, report};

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
            "4" => text::read(text).map(Self::Version4),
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

    /// Empty for the versions without steps.
    pub fn steps(&self) -> &[Step] {
        match self {
            Self::Version1(_) | Self::Version2(..) => &[],
            Self::Version3(snapshot) | Self::Version4(snapshot) => &snapshot.steps,
        }
    }

    pub fn keep_outputs_in(&self, now: &mut [Step], run: &Run, options: &Options) {
        match self {
            Self::Version1(files) => version_2::keep_outputs(&files.reduce(run).1, now, run),
            Self::Version2(_, before) => version_2::keep_outputs(before, now, run),
            Self::Version3(before) => version_3::keep_outputs(&before.steps, now, run, options),
            Self::Version4(before) => rewording::keep_outputs(&before.steps, now, &ByValue),
        }
    }
}
