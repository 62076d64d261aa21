//! Reads and decodes all text files of the user: scripts, modules, manifests, configurations.
//!
//! A script can only read files in its own folder and below, so that a downloaded scenario has no access to other
//! files. Byte-order marks, UTF-16 and Windows line ends are converted to UTF-8 with `\n`.

use std::fmt;
use std::io::ErrorKind;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use disk::{Disk, Entry, Links, RealDisk};
use import::text::decode_marked;
pub use import::text::{decode, not_text};
pub use kubectl::MISSING;

/// Limit on the size of a file. [bytes]
const MAX_FILE: u64 = 256 << 20;

/// The files of the user, on the disk that the program has supplied.
#[derive(Clone)]
pub struct UserFiles(Arc<dyn Disk>);

/// The folder of a script: what the script names is within it.
#[derive(Clone, Debug)]
pub struct Folder {
    pub files: UserFiles,
    pub path: PathBuf,
}

impl UserFiles {
    pub fn on(disk: impl Disk + 'static) -> Self {
        UserFiles(Arc::new(disk))
    }

    /// The files of the machine.
    pub fn real() -> Self {
        UserFiles::on(RealDisk)
    }

    pub fn disk(&self) -> &dyn Disk {
        &*self.0
    }

    pub fn folder(&self, path: impl Into<PathBuf>) -> Folder {
        Folder { files: self.clone(), path: path.into() }
    }

    /// Reads a text file named on the command line. The error is a phrase.
    pub fn read(&self, path: &Path) -> Result<String, String> {
        self.read_up_to(path, MAX_FILE)
    }

    /// Reads a text file of at most `limit` bytes. The error is a phrase.
    pub fn read_up_to(&self, path: &Path, limit: u64) -> Result<String, String> {
        decode(self.bytes(path, limit)?)
    }

    /// Reads a file of at most `limit` bytes as it is. The error is a phrase.
    pub fn bytes(&self, path: &Path, limit: u64) -> Result<Vec<u8>, String> {
        let in_words = |error: std::io::Error| match error.kind() {
            ErrorKind::NotFound => MISSING.to_owned(),
            ErrorKind::PermissionDenied => "permission denied".to_owned(),
            _ if self.has_folder(path) => "it is a folder".to_owned(),
            _ => error.to_string(),
        };
        // Devices and pipes do not report a length, so the limit applies to what is read.
        let bytes = self.0.read(path, limit + 1).map_err(in_words)?;
        if bytes.len() as u64 > limit { Err(format!("it has more than {limit} bytes")) } else { Ok(bytes) }
    }

    pub fn has(&self, path: &Path) -> bool {
        self.0.entry(path, Links::Follow).is_some()
    }

    pub fn has_file(&self, path: &Path) -> bool {
        matches!(self.0.entry(path, Links::Follow), Some(Entry::File { .. }))
    }

    pub fn has_folder(&self, path: &Path) -> bool {
        self.0.entry(path, Links::Follow) == Some(Entry::Folder)
    }

    /// The absolute path without links; the path as it is if there is nothing at it.
    pub fn resolved(&self, path: &Path) -> PathBuf {
        self.0.resolve(path).unwrap_or_else(|_| path.to_path_buf())
    }
}

impl fmt::Debug for UserFiles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("UserFiles")
    }
}

impl Folder {
    /// Reads a text file. The error is a phrase.
    pub fn read(&self, path: &str) -> Result<String, String> {
        self.files.read(&path_in(&self.path, path)?)
    }

    /// Reads a manifest. Like kubectl it takes bytes that are not UTF-8 for unknown characters.
    pub fn read_manifest(&self, path: &str) -> Result<String, String> {
        decode_marked(self.bytes(path)?)
    }

    /// Reads a file as it is. The error is a phrase.
    pub fn bytes(&self, path: &str) -> Result<Vec<u8>, String> {
        self.files.bytes(&path_in(&self.path, path)?, MAX_FILE)
    }
}

/// The path of a file or folder within `folder`. The error is a sentence.
pub fn path_in(folder: &Path, path: &str) -> Result<PathBuf, String> {
    let relative = Path::new(path);
    if relative.components().any(|part| !matches!(part, Component::Normal(_) | Component::CurDir)) {
        return Err("only files in the script's own folder can be read".to_owned());
    }
    Ok(folder.join(relative))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_files_of_the_folder_are_read() {
        let folder = UserFiles::real().folder(env!("CARGO_MANIFEST_DIR"));
        assert!(folder.read("./Cargo.toml").unwrap().contains("[package]"));
        assert!(folder.read("../Cargo.toml").unwrap_err().contains("own folder"));
        assert!(folder.read("/etc/hostname").unwrap_err().contains("own folder"));
        assert_eq!(folder.read("none.yaml").unwrap_err(), MISSING);
        assert_eq!(folder.read("src").unwrap_err(), "it is a folder");
        let manifest = folder.path.join("Cargo.toml");
        assert_eq!(folder.files.read_up_to(&manifest, 10).unwrap_err(), "it has more than 10 bytes");
    }
}
