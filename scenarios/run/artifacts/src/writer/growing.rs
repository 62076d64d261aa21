//! A file that is written for as long as a command runs, such as a recording.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use super::replace::copy_access;
use super::staging::unused;
use super::{WriteError, check};

/// A file that the user has named. Until it is complete it is `NAME.part`, which a crash leaves behind.
pub struct Growing {
    pub path: PathBuf,
    part: PathBuf,
}

impl Growing {
    pub fn create(path: &Path) -> Result<(Growing, File), WriteError> {
        check(path)?;
        let part = unused(path, "part");
        let file = create_instead(&part, path).map_err(WriteError::at(&part))?;
        Ok((Growing { path: path.to_owned(), part }, file))
    }

    pub fn finish(&self) -> Result<(), WriteError> {
        fs::rename(&self.part, &self.path).map_err(WriteError::at(&self.path))
    }
}

/// Creates an empty file at `path` with the permissions and, if possible, the owner of `old`, which it is to replace.
fn create_instead(path: &Path, old: &Path) -> io::Result<File> {
    let old = fs::metadata(old).ok().filter(fs::Metadata::is_file);
    let mut options = File::options();
    #[cfg(unix)]
    if old.is_some() {
        // Others must not open it before it has its permissions.
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    }
    let file = options.write(true).create_new(true).open(path)?;
    if let Some(old) = old {
        copy_access(&old, &file);
    }
    Ok(file)
}
