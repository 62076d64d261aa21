//! The write-ahead log on a member's disk, and its recovery after a crash.
//!
//! It contains only entries whose fsync is complete. The store and the database file are recovered as they were when
//! the process died: every applied entry was on disk before, so the log can replace whatever a crash removes from the
//! database.
//!
//! Models: etcd v3.6 server/storage/wal, server/etcdserver/bootstrap.go.
//! Left out, in the limits as "Reading from disk takes no time": the time to replay.
//! Left out, in the limits as "the log has no segment files": segments.

use std::collections::VecDeque;

use super::raft::{Entry, HardState, Log, Mark, Payload};

#[derive(Clone, Debug)]
pub struct Wal<P> {
    hard: HardState,
    base: Mark,
    entries: VecDeque<Entry<P>>,
}

impl<P: Payload> Wal<P> {
    /// An empty log; everything up to `base` is in the database.
    pub fn new(hard: HardState, base: Mark) -> Self {
        Wal { hard, base, entries: VecDeque::new() }
    }

    /// Term, vote and commit index as saved.
    pub fn hard(&self) -> HardState {
        self.hard
    }

    /// Index of the last saved entry.
    pub fn last_index(&self) -> u64 {
        self.base.index + self.entries.len() as u64
    }

    #[cfg(test)]
    pub fn get(&self, index: u64) -> Option<&Entry<P>> {
        self.entries.get(index.checked_sub(self.base.index + 1)? as usize)
    }

    /// Saves entries, which replace saved ones from the first one's index on.
    pub fn save(&mut self, hard: HardState, entries: Vec<Entry<P>>) {
        self.hard = hard;
        if let Some(first) = entries.first() {
            self.entries.truncate(first.index.saturating_sub(self.base.index + 1) as usize);
        }
        self.entries.extend(entries);
    }

    /// Removes the entries after `index`.
    pub(super) fn drop_after(&mut self, index: u64) {
        self.entries.truncate(index.saturating_sub(self.base.index) as usize);
    }

    /// Replaces the log by a snapshot at `mark`.
    pub fn restart(&mut self, mark: Mark) {
        self.base = mark;
        self.entries.clear();
    }

    /// Removes entries up to `index`.
    pub fn trim(&mut self, index: u64) {
        while self.base.index < index
            && let Some(entry) = self.entries.pop_front()
        {
            self.base = Mark { index: entry.index, term: entry.term };
        }
    }

    /// The log that a starting process reads; everything up to `applied` is in its database.
    pub fn recover(&self, applied: u64) -> Log<P> {
        Log::recovered(self.base, self.entries.clone(), self.hard.commit, applied)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(index: u64, term: u64) -> Entry<u64> {
        Entry { index, term, change: None, data: Some(0) }
    }

    #[test]
    fn entries_replace_the_tail_and_old_ones_are_dropped() {
        let mut wal = Wal::new(HardState::default(), Mark { index: 4, term: 1 });
        wal.save(HardState::default(), vec![entry(5, 1), entry(6, 1), entry(7, 1)]);
        wal.save(HardState { term: 2, vote: None, commit: 5 }, vec![entry(6, 2)]);
        assert_eq!((wal.last_index(), wal.get(6).map(|entry| entry.term)), (6, Some(2)));
        wal.trim(5);
        let log = wal.recover(5);
        assert_eq!((log.base().index, log.last_index(), log.commit(), log.stable()), (5, 6, 5, 6));
    }
}
