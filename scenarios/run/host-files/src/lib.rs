//! The interface through which a simulation and its script reach files.
//!
//! The program supplies a [`Disk`]: the command line gives [`RealDisk`], a program without a file system gives a
//! [`MemoryDisk`]. Which paths a script may name is decided above this interface.

pub mod accesses;
mod git;
mod memory;
pub mod own_command;
pub mod program;
mod real;
pub mod revision;
pub mod signals;
mod tracking;

use std::ffi::OsString;
use std::io::{self, Read, Seek, Write};
use std::path::{Path, PathBuf};

pub use memory::MemoryDisk;
pub use real::RealDisk;
pub use tracking::GitStatus;

/// Files to read, and room for a trace that is too long for memory.
pub trait Disk: Send + Sync {
    /// The content of a file, cut off after `maximum` bytes.
    fn read(&self, path: &Path, maximum: u64) -> io::Result<Vec<u8>>;

    /// At most `length` bytes of a file, from the byte `start` on.
    fn read_part(&self, path: &Path, start: u64, length: u64) -> io::Result<Vec<u8>> {
        let mut bytes = self.read(path, start.saturating_add(length))?;
        Ok(bytes.split_off(usize::try_from(start).unwrap_or(usize::MAX).min(bytes.len())))
    }

    /// The names in a folder, in any order.
    fn list(&self, folder: &Path) -> io::Result<Vec<OsString>>;

    /// What is at a path; `None` if there is nothing.
    fn entry(&self, path: &Path, links: Links) -> Option<Entry>;

    /// The absolute path, without links, of a file or folder that exists.
    fn resolve(&self, path: &Path) -> io::Result<PathBuf>;

    /// An empty file that disappears when it is dropped.
    fn temporary_file(&self) -> io::Result<Box<dyn TemporaryFile>>;

    /// Where temporary files are, for error messages.
    fn temporary_folder(&self) -> PathBuf;

    /// What is piped into the program, cut off after `maximum` bytes; `None` for a terminal, where reading would wait.
    fn standard_input(&self, maximum: u64) -> io::Result<Option<Vec<u8>>> {
        let _ = maximum;
        Ok(Some(Vec::new()))
    }

    /// The user's home folder, without links.
    fn home(&self) -> Option<PathBuf> {
        None
    }

    /// Whether any user of the machine can put files into a folder, as into `/tmp`. Its path has no symlinks.
    fn is_shared(&self, folder: &Path) -> bool {
        let _ = folder;
        false
    }

    /// Folders and files that the user has opened to all scripts, without links.
    fn allowed(&self) -> Vec<PathBuf> {
        Vec::new()
    }

    /// What git says about each of these files or folders, whose paths are absolute and have no symlinks.
    fn classify(&self, paths: &[PathBuf]) -> Vec<GitStatus> {
        vec![GitStatus::Tracked; paths.len()]
    }

    /// What a real program prints, if the user has allowed it.
    fn run(&self, call: &program::Call<'_>) -> Result<Vec<u8>, program::ProgramError> {
        Err(program::ProgramError::NotAllowed(call.program))
    }
}

/// Whether a symbolic link stands for its target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Links {
    Follow,
    Keep,
}

/// What is at a path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Entry {
    File {
        bytes: u64,
        executable: bool,
    },
    Folder,
    /// A link that is not followed, a device or a pipe.
    Other,
}

/// A file that is written and read again within one run.
pub trait TemporaryFile: Read + Write + Seek + Send {}

impl<T: Read + Write + Seek + Send> TemporaryFile for T {}
