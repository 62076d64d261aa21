//! The file system of the machine.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs::{self, File, Metadata};
use std::io::{self, IsTerminal, Read};
use std::path::{Path, PathBuf};
use std::sync::{PoisonError, RwLock};

use crate::accesses::{self, Access};
use crate::program::{self, Call, Program, ProgramError};
use crate::{Disk, Entry, GitStatus, Links, TemporaryFile, tracking};

/// The file system of the machine.
#[derive(Clone, Copy, Debug, Default)]
pub struct RealDisk;

/// Like the working directory, this belongs to the process: it holds for each run, on each thread.
static ALLOWED: RwLock<Vec<PathBuf>> = RwLock::new(Vec::new());
static PROGRAMS: RwLock<BTreeSet<Program>> = RwLock::new(BTreeSet::new());

impl RealDisk {
    /// Lets this process start a program.
    pub fn allow_program(program: Program) {
        PROGRAMS.write().unwrap_or_else(PoisonError::into_inner).insert(program);
    }

    /// Opens a folder or a file to all scripts of this process.
    ///
    /// # Errors
    /// There is nothing at the path.
    pub fn allow(path: &Path) -> io::Result<()> {
        let path = path.canonicalize()?;
        let mut allowed = ALLOWED.write().unwrap_or_else(PoisonError::into_inner);
        if !allowed.contains(&path) {
            allowed.push(path);
        }
        Ok(())
    }
}

impl Disk for RealDisk {
    fn read(&self, path: &Path, maximum: u64) -> io::Result<Vec<u8>> {
        accesses::report(Access::Read, path);
        let file = File::open(path)?;
        let length = file.metadata().map_or(0, |about| about.len().min(maximum));

        // A buffer that grows takes several times the memory of a large file.
        let mut bytes = Vec::new();
        bytes.try_reserve_exact(usize::try_from(length).unwrap_or(usize::MAX))?;
        file.take(maximum).read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    fn read_part(&self, path: &Path, start: u64, length: u64) -> io::Result<Vec<u8>> {
        accesses::report(Access::Read, path);
        let mut file = File::open(path)?;
        io::Seek::seek(&mut file, io::SeekFrom::Start(start))?;
        let mut bytes = Vec::new();
        file.take(length).read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<OsString>> {
        accesses::report(Access::Listing, folder);
        Ok(fs::read_dir(folder)?.filter_map(Result::ok).map(|entry| entry.file_name()).collect())
    }

    fn entry(&self, path: &Path, links: Links) -> Option<Entry> {
        accesses::report(Access::Lookup, path);
        let about = match links {
            Links::Follow => path.metadata().ok()?,
            Links::Keep => path.symlink_metadata().ok()?,
        };
        Some(if about.is_file() {
            Entry::File { bytes: about.len(), executable: is_executable(&about) }
        } else if about.is_dir() {
            Entry::Folder
        } else {
            Entry::Other
        })
    }

    fn resolve(&self, path: &Path) -> io::Result<PathBuf> {
        accesses::report(Access::Lookup, path);
        path.canonicalize()
    }

    /// The file has no name, so the system removes it with its last handle, even after a crash.
    fn temporary_file(&self) -> io::Result<Box<dyn TemporaryFile>> {
        Ok(Box::new(tempfile::tempfile()?))
    }

    fn temporary_folder(&self) -> PathBuf {
        std::env::temp_dir()
    }

    fn standard_input(&self, maximum: u64) -> io::Result<Option<Vec<u8>>> {
        if io::stdin().is_terminal() {
            return Ok(None);
        }
        let mut bytes = Vec::new();
        io::stdin().take(maximum).read_to_end(&mut bytes)?;
        Ok(Some(bytes))
    }

    fn home(&self) -> Option<PathBuf> {
        std::env::home_dir()?.canonicalize().ok()
    }

    #[cfg(unix)]
    fn is_shared(&self, folder: &Path) -> bool {
        use std::os::unix::fs::PermissionsExt;
        // Mounted drives and volumes are often writable for all, but lack the sticky bit.
        const STICKY_AND_WRITABLE: u32 = 0o1002;
        folder.metadata().is_ok_and(|about| about.permissions().mode() & STICKY_AND_WRITABLE == STICKY_AND_WRITABLE)
    }

    #[cfg(not(unix))]
    fn is_shared(&self, folder: &Path) -> bool {
        self.temporary_folder().canonicalize().is_ok_and(|temporary| temporary == folder)
    }

    fn allowed(&self) -> Vec<PathBuf> {
        ALLOWED.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn classify(&self, paths: &[PathBuf]) -> Vec<GitStatus> {
        tracking::classify(paths)
    }

    fn run(&self, call: &Call<'_>) -> Result<Vec<u8>, ProgramError> {
        let is_allowed =
            call.is_named || PROGRAMS.read().unwrap_or_else(PoisonError::into_inner).contains(&call.program);
        if is_allowed { program::run(call) } else { Err(ProgramError::NotAllowed(call.program)) }
    }
}

#[cfg(unix)]
fn is_executable(about: &Metadata) -> bool {
    use std::os::unix::fs::PermissionsExt;
    about.permissions().mode() & 0o100 != 0
}

#[cfg(not(unix))]
fn is_executable(_about: &Metadata) -> bool {
    false
}
