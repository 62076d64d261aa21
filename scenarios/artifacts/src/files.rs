//! Reads the user's files on the machine's own disk, with the limits and encodings of [`UserFiles`]. Errors are
//! phrases.

use std::path::Path;

use simulation::files::UserFiles;
pub use simulation::files::{MISSING, decode, not_text, path_in};

/// Reads a text file named on the command line.
pub fn read(path: &Path) -> Result<String, String> {
    UserFiles::real().read(path)
}

/// Reads a text file of at most `limit` bytes.
pub fn read_up_to(path: &Path, limit: u64) -> Result<String, String> {
    UserFiles::real().read_up_to(path, limit)
}

/// Reads a file of at most `limit` bytes as it is.
pub fn bytes(path: &Path, limit: u64) -> Result<Vec<u8>, String> {
    UserFiles::real().bytes(path, limit)
}

/// Reads a text file within `folder`.
pub fn read_in(folder: &Path, path: &str) -> Result<String, String> {
    UserFiles::real().folder(folder).read(path)
}

/// Reads a manifest within `folder`.
pub fn read_manifest_in(folder: &Path, path: &str) -> Result<String, String> {
    UserFiles::real().folder(folder).read_manifest(path)
}

/// Reads a file within `folder` as it is.
pub fn bytes_in(folder: &Path, path: &str) -> Result<Vec<u8>, String> {
    UserFiles::real().folder(folder).bytes(path)
}
