//! `--allow-read`: opens other folders to scripts and pages.

use std::path::PathBuf;

use clap::Args;
use host_files::RealDisk;

/// The folders that a script may read besides its own.
#[derive(Debug, Args)]
pub(super) struct AllowRead {
    /// Let links lead into this folder, and let a page below it use its files; may be repeated
    #[arg(long, value_name = "DIR")]
    allow_read: Vec<PathBuf>,
}

impl AllowRead {
    pub(super) fn folders(&self) -> &[PathBuf] {
        &self.allow_read
    }

    /// Opens the folders for all that this process reads from now on. The error is a sentence.
    pub(super) fn apply(&self) -> Result<(), String> {
        let allow =
            |path: &PathBuf| RealDisk::allow(path).map_err(|why| format!("--allow-read {}: {why}", path.display()));
        self.allow_read.iter().try_for_each(allow)
    }
}
