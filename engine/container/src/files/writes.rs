//! The files that programs have written, for a host that has asked for them.

use super::Files;

/// How a program has written a file.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FileWrite {
    /// Nothing of an earlier content is left, as after `>`.
    Whole,
    /// The program has appended to the file, or changed it in place.
    Edit,
    /// The file or folder has been moved here from this absolute path.
    Move(String),
}

impl Files {
    pub(crate) fn note_write(&mut self, path: &str, write: FileWrite) {
        if self.writes.is_none() {
            return;
        }
        let path = self.join_with_directory(path);
        self.writes.get_or_insert_default().push((path, write));
    }

    /// Symbolic links stay, so that the host recognises the path that a command has named.
    pub(super) fn join_with_directory(&self, path: &str) -> String {
        if path.starts_with('/') { path.to_owned() } else { format!("{}/{path}", self.actor.cwd) }
    }
}
