//! The files, the variables and the cluster, through which one typed command passes data to later ones.

use std::collections::{BTreeMap, BTreeSet};

use container::{FileWrite, JournalEntry};
use kubectl::clean_path;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DataFlow {
    /// The stores that the command has read, unless it had replaced their content first.
    pub inputs: BTreeSet<Store>,
    /// The stores that the command has written for later commands.
    pub outputs: BTreeMap<Store, Stored>,
    /// The stores whose content the command has replaced, even if only within a subshell.
    replaced: BTreeSet<Store>,
}

/// A file, a variable or the cluster. All containers count as one, because they may share a volume.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Store {
    side: Side,
    /// An absolute path, or the name of a variable.
    name: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Side {
    Cluster,
    /// The reader's machine, or a node.
    Machine,
    Container,
}

/// What a command has put into a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stored {
    /// A value that the command had before it started any program or read anything.
    Constant,
    Computed,
    /// An addition to the earlier content.
    Appended,
}

impl Store {
    /// The cluster as a whole. A command reads it with each request of kubectl, and with HTTP to an address in it.
    pub const CLUSTER: Store = Store { side: Side::Cluster, name: String::new() };

    /// `$?` on the reader's machine and in a container.
    pub fn list_exit_codes() -> [Store; 2] {
        [Side::Machine, Side::Container].map(|side| Store { side, name: "?".to_owned() })
    }
}

impl DataFlow {
    /// Adds what the same command has done later.
    pub(super) fn add(&mut self, later: DataFlow) {
        for store in later.inputs {
            self.note_input(store);
        }
        for (store, stored) in later.outputs {
            self.note_output(store, stored);
        }
        self.replaced.extend(later.replaced);
    }

    pub(super) fn note_entry(&mut self, side: Side, entry: &JournalEntry) {
        let file = |path: &str| Store { side, name: clean_path(path) };
        let variable = |name: &str| Store { side, name: name.to_owned() };
        match entry {
            JournalEntry::Read { path } => self.note_input(file(path)),
            JournalEntry::Wrote { path, write: FileWrite::Edit } => self.note_output(file(path), Stored::Appended),
            JournalEntry::Wrote { path, write: FileWrite::Move(from) } => {
                self.note_input(file(from));
                self.note_output(file(path), Stored::Computed);
            }
            JournalEntry::Wrote { path, .. } | JournalEntry::Emptied { path } => {
                self.note_output(file(path), Stored::Computed);
            }
            JournalEntry::Expanded { name } => self.note_input(variable(name)),
            JournalEntry::Assigned { name, lasts: false, .. } => {
                self.replaced.insert(variable(name));
            }
            JournalEntry::Assigned { name, is_computed, .. } => {
                self.note_output(variable(name), if *is_computed { Stored::Computed } else { Stored::Constant });
            }
            _ => {}
        }
    }

    pub(super) fn note_input(&mut self, store: Store) {
        if !self.replaced.contains(&store) {
            self.inputs.insert(store);
        }
    }

    fn note_output(&mut self, store: Store, stored: Stored) {
        if stored == Stored::Appended {
            self.outputs.entry(store).or_insert(stored);
            return;
        }
        self.replaced.insert(store.clone());
        self.outputs.insert(store, stored);
    }
}
