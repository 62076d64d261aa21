//! The local files that kubectl reads and writes.

use std::sync::Arc;

/// The error text for a file that does not exist.
pub const MISSING: &str = "no such file or directory";

/// Access to the files named on the command line.
pub trait Files {
    /// The text of `path`, or the operating system's error, such as `no such file or directory`.
    fn read(&self, path: &str) -> Result<String, String>;

    /// As `read`, but with byte-order mark and line ends unchanged, as needed for ConfigMaps and Secrets.
    fn read_unchanged(&self, path: &str) -> Result<String, String> {
        self.read(path)
    }

    /// The content of a file that need not be text.
    fn bytes(&self, path: &str) -> Result<Vec<u8>, String> {
        self.read_unchanged(path).map(String::into_bytes)
    }

    /// The text at a URL; `None` if there is no network.
    fn fetch(&self, url: &str) -> Option<Result<String, String>> {
        let _ = url;
        None
    }

    /// The names of the files in the folder `path`, sorted; `None` if it is not a folder.
    fn list(&self, path: &str) -> Option<Vec<String>> {
        let _ = path;
        None
    }

    /// The names of the folders in the folder `path`, sorted.
    fn folders(&self, path: &str) -> Vec<String> {
        let _ = path;
        Vec::new()
    }

    /// Whether `path` is a symbolic link.
    fn is_link(&self, path: &str) -> bool {
        let _ = path;
        false
    }

    /// Announces that the kustomization in the folder `path` is built, and will read the files below it.
    fn enter_layer(&self, path: &str) {
        let _ = path;
    }
}

/// A file or folder that kubectl has written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SavedFile {
    /// As Go's path.Clean returns it.
    pub path: String,
    /// `None` for a folder.
    pub content: Option<Arc<[u8]>>,
}
