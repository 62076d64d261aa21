//! The fields that a command has changed, from the versions of the objects that it has written.

use std::collections::BTreeSet;

use indexmap::IndexSet;
use serde_json::Value;

use super::{Command, Facts, Write};
use crate::reading::history::field::list_fields;

impl Facts {
    /// Empty for a creation or a deletion, and if the run has not kept the versions.
    pub fn list_changed_fields(&self, command: &Command, write: &Write) -> Vec<String> {
        let Some([old, new]) = self.find_versions(command, write) else { return Vec::new() };
        let old = BTreeSet::from_iter(list_fields(&old));
        let new = BTreeSet::from_iter(list_fields(&new));
        let mut paths: IndexSet<String> = old.symmetric_difference(&new).map(|(path, _)| path.clone()).collect();
        paths.retain(|path| !path.starts_with("status.") && path != "metadata.generation");
        Vec::from_iter(paths)
    }

    /// The object before and after a write.
    fn find_versions(&self, command: &Command, write: &Write) -> Option<[Value; 2]> {
        if write.creates || write.deletes {
            return None;
        }
        let versions = self.history.as_ref()?.find(write.kind.name(), &write.key)?;
        let stored = versions.instants().take_while(|at| *at <= write.at).last().filter(|at| *at > command.start)?;
        Some([versions.at(stored - 1)?, versions.at(stored)?])
    }
}
