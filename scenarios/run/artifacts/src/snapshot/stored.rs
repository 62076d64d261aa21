//! The snapshot beside a script. A file of an earlier format is handed to `older`.

use std::path::{Path, PathBuf};

use diagnostics::PathText;
use script::{Options, Run};

use super::older::{self, OlderSnapshot};
use super::rewording::{self, ByValue};
use super::text::{self, HEAD, ReadError, VERSION};
use super::{Difference, Snapshot, added, compare, report};
use crate::files;
use crate::writer::{self, Audience};

#[derive(Clone, Debug)]
pub struct Stored(Content);

#[derive(Clone, Debug)]
enum Content {
    Current { snapshot: Snapshot, text: String },
    Older(OlderSnapshot),
}

impl Stored {
    /// Reads the snapshot of a script; `None` if there is none.
    pub fn read(script: &Path) -> Result<Option<Stored>, String> {
        let path = file(script);
        let content = match read(&path)? {
            Some(text) => Some(parse(text).map_err(|problem| format!("{}: {problem}", path.to_text()))?),
            None => OlderSnapshot::find_without_header(script).map(Content::Older),
        };
        Ok(content.map(Stored))
    }

    /// Makes a run record what it needs to be compared with this snapshot.
    pub fn prepare(&self, options: &mut Options) {
        if let Content::Older(older) = &self.0 {
            older.prepare(options);
        }
    }

    /// `None` if nothing differs that matters. `now` is the snapshot of `run`, which had the prepared `options`.
    pub fn compare(&self, now: &Snapshot, run: &Run, options: &Options) -> Option<Difference> {
        let mut difference = match &self.0 {
            Content::Current { snapshot, .. } => {
                let steps =
                    added::leave_out(&snapshot.steps, &rewording::reword(&snapshot.steps, &now.steps, &ByValue));
                Difference { made: report::made(&snapshot.made, &now.made), ..compare::steps(&snapshot.steps, &steps) }
            }
            Content::Older(older) => older.compare(now, run, options),
        };
        // A password would look like a further change beside the stored `(hidden)`.
        for text in difference.facts.iter_mut().chain(&mut difference.lines) {
            *text = run.mask().hide_in_file(text).into_owned();
        }
        (!difference.facts.is_empty()).then_some(difference)
    }

    /// For a run that passes: its lines with trouble that this snapshot lacks, and that another placement excuses.
    pub fn list_excused(&self, now: &Snapshot, run: &Run, options: &Options) -> Vec<String> {
        match &self.0 {
            Content::Current { snapshot, .. } => compare::list_excused(&snapshot.steps, &now.steps),
            Content::Older(older) => older.list_excused(run, options),
        }
    }

    /// Whether writing `now` would leave the file as it is.
    pub fn is_same_as(&self, now: &Snapshot) -> bool {
        matches!(&self.0, Content::Current { text, .. } if *text == now.text())
    }

    pub fn has_older_format(&self) -> bool {
        matches!(self.0, Content::Older(_))
    }
}

impl Snapshot {
    /// Writes this snapshot beside the script, in the place of the stored one.
    pub fn write(&self, script: &Path) -> Result<(), String> {
        let path = file(script);
        let before = read(&path)?;
        if before.as_ref().is_some_and(|text| !text.starts_with(HEAD)) {
            return Err(format!("{} is no snapshot of wavetank; it stays as it is", path.to_text()));
        }

        // git may have checked it out with the line ends of Windows.
        let old = files::bytes(&path, u64::from(u32::MAX)).unwrap_or_default();
        let is_windows = old.split(|byte| *byte == b'\n').next().is_some_and(|line| line.ends_with(b"\r"));
        let text = if is_windows { self.text().replace('\n', "\r\n") } else { self.text() };
        // Each text was masked before the lines were sorted and counted.
        writer::update(&path, text, &Audience::PUBLIC).map_err(|error| error.to_string())?;

        if before.is_none() { older::remove_files_without_header(script) } else { Ok(()) }
    }
}

/// The path of a script's snapshot.
pub fn file(script: &Path) -> PathBuf {
    script.with_extension("snapshot")
}

/// The script that a snapshot belongs to; `None` if `path` is not a snapshot.
pub fn script_of(path: &Path) -> Option<PathBuf> {
    let name = path.file_name()?.to_str()?;
    match name.strip_suffix(".snapshot") {
        Some(stem) => read(path).ok()??.starts_with(HEAD).then(|| path.with_file_name(format!("{stem}.rhai"))),
        None => older::script_of(path),
    }
}

/// Whether a file for which [`script_of`] has returned `script` cannot be something else that the user has saved.
pub fn is_certainly_snapshot(path: &Path, script: &Path) -> bool {
    path == file(script) || older::has_both_files(script)
}

fn parse(text: String) -> Result<Content, ReadError> {
    let first_line = text.lines().next().ok_or(ReadError::NoSnapshot)?;
    match first_line.trim_end().strip_prefix(HEAD).ok_or(ReadError::NoSnapshot)? {
        VERSION => Ok(Content::Current { snapshot: text::read(&text)?, text }),
        version => Ok(Content::Older(OlderSnapshot::parse(version, &text)?)),
    }
}

/// Reads a text file in any common encoding; `None` if it does not exist. The error is shown to the user.
pub(super) fn read(path: &Path) -> Result<Option<String>, String> {
    let folder = path.parent().unwrap_or(Path::new(""));
    let name = path.file_name().unwrap_or_default();
    match path.symlink_metadata().is_ok() {
        true => files::read_in(folder, &name.to_string_lossy())
            .map(Some)
            .map_err(|problem| format!("cannot read {}: {problem}", path.to_text())),
        false => Ok(None),
    }
}
