//! Reads the user's files on the machine's own disk, with the limits and encodings of [`UserFiles`]. Errors are
//! phrases.

use std::path::{Path, PathBuf};

pub use inputs::files::{MAX_FILE, MISSING, decode, not_text};
use inputs::files::{Refusal, UserFiles};

/// Reads a text file named on the command line.
pub fn read(path: &Path) -> Result<String, String> {
    UserFiles::real().read(path)
}

/// Reads a file of at most `limit` bytes as it is.
pub fn bytes(path: &Path, limit: u64) -> Result<Vec<u8>, String> {
    UserFiles::real().bytes(path, limit)
}

/// Reads a text file within `folder`.
pub fn read_in(folder: &Path, path: &str) -> Result<String, String> {
    decode(bytes_in(folder, path)?)
}

/// Reads a file within `folder` as it is.
pub fn bytes_in(folder: &Path, path: &str) -> Result<Vec<u8>, String> {
    // Not as a script would: a transcript or a snapshot that quotes a Secret is no saved cluster.
    let (real, _) = UserFiles::real().folder(folder).locate(Path::new(path)).map_err(|why| why.to_string())?;
    bytes(&real, MAX_FILE)
}

/// The path of a file or folder within `folder`, which need not exist. A link may not lead out of `folder`.
pub fn path_in(folder: &Path, path: &str) -> Result<PathBuf, String> {
    let folder = UserFiles::real().folder(folder);
    match folder.locate(Path::new(path)) {
        Ok(_) | Err(Refusal::Missing) => folder.path_of(path).map_err(|why| why.to_string()),
        Err(why) => Err(why.to_string()),
    }
}
