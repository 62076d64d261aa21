//! Runs the user's own command in a temporary copy of a repository, and finds out which files it has read.

#![expect(clippy::disallowed_types, reason = "the times of real files show whether they were read")]

use std::collections::BTreeSet;
use std::fs::{self, File, FileTimes};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use diagnostics::PathText;
use tempfile::TempDir;

use crate::git::run_git;
use crate::program::{Program, ProgramError};
use crate::signals::Deferral;
use crate::{Disk, Entry, Links, RealDisk};

/// Maximum size of a copy, in which each file counts as a block at least. [bytes]
const MAX_BYTES: u64 = 2 << 30;
const BLOCK: u64 = 4 << 10;

/// A temporary folder. Both sides of a change run in it, so that a path in the output is no difference.
pub struct Workspace {
    folder: TempDir,
    /// It is dropped after the folder.
    _deferral: Deferral,
}

pub struct Call<'a> {
    /// A line for the shell.
    pub line: &'a str,
    pub disk: &'a dyn Disk,
    /// The folder that is copied, without links.
    pub root: &'a Path,
    /// The working directory of the command, within `root`.
    pub folder: &'a Path,
    pub limit: Duration,
}

pub struct Output {
    pub printed: Vec<u8>,
    /// By their original paths. `None` if the file system does not note when a file is read.
    pub read: Option<BTreeSet<PathBuf>>,
}

impl Workspace {
    pub fn create() -> Result<Workspace, ProgramError> {
        Ok(Workspace { _deferral: Deferral::begin(), folder: tempfile::tempdir().map_err(to_error)? })
    }

    pub fn run(&self, call: &Call<'_>) -> Result<Output, ProgramError> {
        let copy = self.folder.path().join(call.root.file_name().unwrap_or("copy".as_ref()));
        let place = |original: &Path| copy.join(original.strip_prefix(call.root).expect("it is below the root"));
        let entries = list_entries(call.disk, call.root).map_err(to_error)?;
        if copy.exists() {
            fs::remove_dir_all(&copy).map_err(to_error)?;
        }
        fs::create_dir_all(place(call.folder)).map_err(to_error)?;
        for (path, entry) in &entries {
            let named = |error| ProgramError::System(Program::Shell, format!("{}: {error}", path.to_text()));
            copy_entry(call, path, *entry, &place).map_err(named)?;
        }
        // Scripts often ask git for the root of their repository. On a machine without git, this step may fail.
        let _ = run_git(&copy, &["init", "--quiet"], &[]);

        let mut command = Program::Shell.prepare_command()?;
        command.arg(call.line).current_dir(place(call.folder));
        let printed = Program::Shell.output(&mut command, &[], call.limit)?;

        let read = entries.into_iter().map(|(path, _)| path).filter(|path| was_read(&place(path)));
        Ok(Output { printed, read: self.notes_reading().then(|| read.collect()) })
    }

    fn notes_reading(&self) -> bool {
        let sample = self.folder.path().join(".sample");
        write_unread(&sample, b"sample", false).and_then(|()| RealDisk.read(&sample, BLOCK)).is_ok()
            && was_read(&sample)
    }
}

fn to_error(error: io::Error) -> ProgramError {
    ProgramError::System(Program::Shell, error.to_string())
}

/// All that is below a folder, without the history of repositories. A folder comes before its content.
fn list_entries(disk: &dyn Disk, root: &Path) -> io::Result<Vec<(PathBuf, Entry)>> {
    let mut entries = Vec::new();
    let mut open = vec![root.to_owned()];
    let mut size = 0;
    while let Some(folder) = open.pop() {
        for path in disk.list(&folder)?.into_iter().filter(|name| name != ".git").map(|name| folder.join(name)) {
            let Some(entry) = disk.entry(&path, Links::Keep) else { continue };
            size += if let Entry::File { bytes, .. } = entry { bytes.max(BLOCK) } else { BLOCK };
            if size > MAX_BYTES {
                let limit = MAX_BYTES >> 30;
                let why = format!(
                    "the command runs in a copy of the repository, but {} is larger than {limit} GiB; use a fresh \
                     clone",
                    root.to_text()
                );
                return Err(io::Error::other(why));
            }
            open.extend((entry == Entry::Folder).then(|| path.clone()));
            entries.push((path, entry));
        }
    }
    Ok(entries)
}

fn copy_entry(call: &Call<'_>, path: &Path, entry: Entry, place: &dyn Fn(&Path) -> PathBuf) -> io::Result<()> {
    match entry {
        Entry::Folder => fs::create_dir_all(place(path)),
        Entry::File { executable, .. } => write_unread(&place(path), &call.disk.read(path, MAX_BYTES)?, executable),
        // No link may lead back into the working tree. Pipes and links to nothing are left out.
        #[cfg(unix)]
        Entry::Other => {
            let Some(target) = call.disk.resolve(path).ok().filter(|target| target != path) else { return Ok(()) };
            let target = if target.starts_with(call.root) { place(&target) } else { target };
            std::os::unix::fs::symlink(target, place(path))
        }
        #[cfg(not(unix))]
        Entry::Other => Ok(()),
    }
}

#[cfg_attr(not(unix), expect(unused_variables, reason = "Windows has no such permission"))]
fn write_unread(path: &Path, content: &[u8], is_executable: bool) -> io::Result<()> {
    let mut options = File::options();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, if is_executable { 0o755 } else { 0o644 });
    let mut file = options.write(true).create(true).open(path)?;
    file.write_all(content)?;
    file.set_times(FileTimes::new().set_accessed(SystemTime::UNIX_EPOCH))
}

/// The usual setting `relatime` notes a read if the last one was before the last write.
fn was_read(path: &Path) -> bool {
    path.metadata().and_then(|about| about.accessed()).is_ok_and(|time| time > SystemTime::UNIX_EPOCH)
}
