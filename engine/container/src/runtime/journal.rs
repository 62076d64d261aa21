//! What typed commands have done with files and unset variables. A host reads this instead of the commands' text.

use std::collections::{BTreeMap, BTreeSet};

use super::notices::Origin;
use crate::files::FileWrite;
use crate::{Container, Pid, System};

/// Most entries that wait for the host. A loop could add them without end.
const MAX_WAITING: usize = 4_096;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum JournalEntry {
    /// The path is absolute, and may contain `.` and `..`.
    Wrote { path: String, write: FileWrite },
    /// A shell has expanded an unset variable, and has used the value that the host had offered.
    Filled { name: String, value: String },
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Journal {
    entries: Vec<(Origin, JournalEntry)>,
    /// Values for unset variables, by the number of the first input for which they hold.
    offers: BTreeMap<u32, BTreeMap<String, String>>,
    /// The variables that a shell has assigned or unset. Where such a variable has no value, that is on purpose.
    assigned: BTreeSet<String>,
}

impl Container {
    #[doc(hidden)]
    pub fn keep_journal(&mut self) {
        self.journal.get_or_insert_default();
        self.files.writes.get_or_insert_default();
    }

    /// The entries since the last call.
    #[doc(hidden)]
    pub fn take_journal(&mut self) -> Vec<(Origin, JournalEntry)> {
        self.journal.as_mut().map_or_else(Vec::new, |journal| std::mem::take(&mut journal.entries))
    }

    /// Offers values for unset variables to the input with this number, and to later inputs until the next offer.
    #[doc(hidden)]
    pub fn offer_values(&mut self, input: u32, values: BTreeMap<String, String>) {
        if let Some(journal) = &mut self.journal
            && journal.offers.values().next_back() != Some(&values)
        {
            journal.offers.insert(input, values);
        }
    }

    /// Whether a shell has assigned or unset a variable since the journal began.
    #[doc(hidden)]
    pub fn has_assigned(&self, name: &str) -> bool {
        self.journal.as_ref().is_some_and(|journal| journal.assigned.contains(name))
    }

    /// Enters the files that a process has written in its turn.
    pub(super) fn enter_writes(&mut self, pid: Pid) {
        let Some(writes) = &mut self.files.writes else { return };
        for (path, write) in std::mem::take(writes) {
            self.add_entry(pid, JournalEntry::Wrote { path, write });
        }
    }

    fn add_entry(&mut self, pid: Pid, entry: JournalEntry) {
        if let Some(origin) = self.origin_of(pid)
            && let Some(journal) = &mut self.journal
            && journal.entries.len() < MAX_WAITING
        {
            journal.entries.push((origin, entry));
        }
    }
}

impl System<'_> {
    pub(crate) fn note_assignment(&mut self, name: &str) {
        if let Some(journal) = &mut self.container.journal
            && journal.assigned.len() < MAX_WAITING
        {
            journal.assigned.insert(name.to_owned());
        }
    }

    /// Reports that the shell expands an unset variable. Returns the value that the host has offered for it.
    pub(crate) fn fill_variable(&mut self, name: &str) -> Option<String> {
        let journal = self.container.journal.as_ref().filter(|journal| !journal.assigned.contains(name))?;
        let input = self.container.origin_of(self.pid)?.input;
        let (_, offer) = journal.offers.range(..=input).next_back()?;
        let value = offer.get(name)?.clone();
        self.container.add_entry(self.pid, JournalEntry::Filled { name: name.to_owned(), value: value.clone() });
        Some(value)
    }
}
