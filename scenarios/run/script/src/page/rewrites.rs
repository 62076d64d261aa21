//! Files that a command changes between a block and the apply below it.
//!
//! Above `sed -i`, a page may show the old lines or the new ones. Neither is an edit that the reader makes by hand.

use std::collections::BTreeMap;

use simulation::session::Session;
use simulation::session::workstation::TerminalId;

use super::paths::UsedFile;

#[derive(Clone)]
pub(super) struct Rewrite {
    /// The line of the command.
    pub line: usize,
    pub old_content: String,
}

/// By the absolute paths of the files.
#[derive(Clone, Default)]
pub(super) struct Rewrites {
    /// Those that the latest command may have made.
    possible: BTreeMap<String, Rewrite>,
    made: BTreeMap<String, Vec<Rewrite>>,
}

impl Rewrites {
    /// Remembers files as they are before the command in a line.
    pub fn watch_files(&mut self, session: &Session, at: TerminalId, paths: Vec<String>, line: usize) {
        for path in paths {
            if let Some(old_content) = session.read_file(at, &path) {
                self.possible.insert(path, Rewrite { line, old_content });
            }
        }
    }

    pub fn note_changes(&mut self, session: &Session, at: TerminalId) {
        for (path, rewrite) in std::mem::take(&mut self.possible) {
            if session.read_file(at, &path).is_some_and(|content| content != rewrite.old_content) {
                self.made.entry(path).or_default().push(rewrite);
            }
        }
    }

    pub fn find_first_below(&self, file: &UsedFile, line: usize) -> Option<&Rewrite> {
        self.made.get(&file.absolute)?.iter().find(|rewrite| rewrite.line > line)
    }
}
