//! A file that is written for as long as a command runs, such as a recording.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use wavetank_reports::create_instead;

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
