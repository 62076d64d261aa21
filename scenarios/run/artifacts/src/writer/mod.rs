//! The one writer: all files of all commands are written here, whole or not at all.
//!
//! None replaces a file that the command has read. What else may be replaced depends on who has chosen the name:
//!
//! | name chosen by | use | replaces |
//! |---|---|---|
//! | the user | [`write()`], [`Growing`] | any other file |
//! | the user, for a new file | [`create`] | nothing |
//! | wavetank, in an output folder | [`Output`] | its own unedited files; beside others the new one gets a number |
//! | wavetank, anywhere else | [`Batch`] | its own unedited files; others are an error |
//!
//! Only [`update`] and `remove` change an input, because the user has asked for that. Each file has an [`Audience`];
//! one that grows is for its author.

mod audience;
mod batch;
mod folder;
mod growing;
mod inputs;
mod place;
mod replace;
mod staging;

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use diagnostics::{Diagnostic, PathText};
use host_files::accesses::{self, Access};

pub use self::audience::Audience;
pub use self::batch::Batch;
pub use self::folder::{Output, Written};
pub use self::growing::Growing;
pub use self::inputs::Overwrites;
use self::inputs::Protected;
pub use self::place::{Place, relative};
use self::replace::fill_whole;
pub use self::staging::exit_without_unfinished_files;
use crate::manifest::{Manifest, Source};

/// Why a file is not written.
#[derive(Debug, thiserror::Error)]
#[error("{}", self.diagnostic())]
pub enum WriteError {
    #[error(transparent)]
    Input(#[from] Overwrites),
    Foreign(PathBuf),
    Exists(PathBuf),
    System(PathBuf, io::Error),
    NotRemoved(PathBuf, io::Error),
}

impl WriteError {
    pub fn diagnostic(&self) -> Diagnostic {
        match self {
            WriteError::Input(error) => Diagnostic::new(error),
            WriteError::Foreign(path) => {
                Diagnostic::new(format!("{} was written or changed by something other than wavetank", path.to_text()))
                    .with_hint("move it, or choose another place for the output")
            }
            WriteError::Exists(path) => {
                Diagnostic::new(format!("{} exists already and is left as it is; choose another name", path.to_text()))
            }
            WriteError::System(path, why) => Diagnostic::new(format!("cannot write {}: {why}", path.to_text())),
            WriteError::NotRemoved(path, why) => Diagnostic::new(format!("cannot remove {}: {why}", path.to_text())),
        }
    }

    /// Whether wavetank has panicked while it made the content of the file.
    pub fn is_crash(&self) -> bool {
        matches!(self, WriteError::System(_, why) if staging::crash_in(why).is_some())
    }

    fn at(path: &Path) -> impl Fn(io::Error) -> WriteError {
        move |error| WriteError::System(path.to_owned(), error)
    }
}

/// Who may read a new file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Readers {
    /// Those of the user's other files.
    Usual,
    Owner,
}

/// Refuses a path that the command has read so far. Writing does so too; this tells the user before a long run.
pub fn check(path: &Path) -> Result<(), WriteError> {
    Ok(Protected::of_command().check(path)?)
}

/// Writes a file that the user has named.
pub fn write(path: &Path, content: impl AsRef<[u8]>, audience: &Audience) -> Result<(), WriteError> {
    check(path)?;
    update(path, content, audience)?;
    accesses::report(Access::Write, path);
    Ok(())
}

/// Replaces an input, for `--update`.
pub fn update(path: &Path, content: impl AsRef<[u8]>, audience: &Audience) -> Result<(), WriteError> {
    fill_whole(path, |out| audience.fill(out, |out| out.write_all(content.as_ref()))).map_err(WriteError::at(path))
}

/// Removes an input, such as an obsolete snapshot. One that is gone already is no error.
pub fn remove(path: &Path) -> Result<(), WriteError> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(WriteError::NotRemoved(path.to_owned(), error)),
        _ => Ok(()),
    }
}

/// The files that `source` has written into a folder.
pub fn written_in(folder: &Path, source: &Source) -> Vec<PathBuf> {
    let files = Manifest::read(folder, source.manifest).unwrap_or_default().files;
    files.iter().map(|entry| folder.join(&entry.name)).collect()
}

/// Writes a file where there is none, and creates its folder.
pub fn create(path: &Path, content: impl AsRef<[u8]>, readers: Readers, audience: &Audience) -> Result<(), WriteError> {
    check(path)?;
    path.parent().map_or(Ok(()), fs::create_dir_all).map_err(WriteError::at(path))?;

    let mut options = File::options();
    if readers == Readers::Owner {
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    }

    // The empty file takes the name, and gives its permissions to the whole one.
    match options.write(true).create_new(true).open(path).map(drop) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => Err(WriteError::Exists(path.to_owned())),
        Err(error) => Err(WriteError::System(path.to_owned(), error)),
        Ok(()) => update(path, content, audience).inspect_err(|_| drop(fs::remove_file(path))),
    }
}

/// Whether files can be written into a folder that may not exist yet: a file may be in its place or above it, or the
/// folder above may be read-only. The error is a sentence.
pub fn check_folder(folder: &Path) -> Result<(), String> {
    let above = folder.ancestors().map(|place| if place.as_os_str().is_empty() { Path::new(".") } else { place });
    let Some(place) = above.into_iter().find(|place| place.symlink_metadata().is_ok()) else { return Ok(()) };
    let cannot = |why: &dyn std::fmt::Display| Err(format!("cannot write into {}: {why}", folder.to_text()));
    if !place.exists() {
        return cannot(&format!("{} is a broken symlink", place.to_text()));
    }
    if !place.is_dir() {
        return cannot(&format!("{} is a file, not a folder", place.to_text()));
    }
    let trial = place.join(format!(".wavetank.{}", std::process::id()));
    // In containers that share a folder, processes often have the same number and try at the same time.
    let unless = |expected: ErrorKind, tried: io::Result<()>| match tried {
        Err(error) if error.kind() == expected => Ok(()),
        other => other,
    };
    unless(ErrorKind::AlreadyExists, fs::create_dir(&trial))
        .and_then(|()| unless(ErrorKind::NotFound, fs::remove_dir(&trial)))
        .or_else(|error| cannot(&error))
}
