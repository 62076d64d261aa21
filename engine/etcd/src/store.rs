//! The revisioned key-value store.
//!
//! Every change gets a revision (main, sub): main counts write transactions, sub the changes inside one. A tree of keys
//! contains each key's versions; a log contains the changes in order, so that a watch from a revision reads a slice.
//! Both share the key-values and have only the last changes; `archive` has the others since the compact revision.
//!
//! Models: etcd v3.6 server/storage/mvcc/kvstore.go, kvstore_txn.go, index.go, kvstore_compaction.go. `database`
//! models the records on disk.

use std::collections::VecDeque;
use std::sync::Arc;

use super::archive::Archive;
pub use super::database::Record;
use super::error::EtcdError;
use super::index::{Version, record_size};
use super::keys::Keys;
use super::lease::{LeaseId, Leases};
use super::members::Members;
use super::request::{DeleteRange, Key, KeyEvent, KeyRange, KeyValue, Put, SharedWrite, Value};

/// Changes that stay in the log, for those who follow the store; as many go to the archive at a time. They are few
/// enough to be in the processor's cache until then.
const RECENT: usize = 128;

/// The store. It applies committed changes in order, and serves reads.
#[derive(Clone, Debug)]
pub struct Store<V> {
    pub(super) keys: Keys<V>,
    /// Changes from `compact_revision` on that are not in the log.
    pub(super) archive: Archive<V>,
    /// The last changes, in order.
    log: VecDeque<KeyEvent<V>>,
    /// Main revision of the last change; 1 if there was none.
    revision: u64,
    /// The oldest readable revision; 0 if never compacted (etcd: -1).
    compact_revision: u64,
    pub(super) leases: Leases,
    pub(super) members: Members,
    size: Size,
    /// Compacted records that are to be removed from the database.
    compacted: Vec<Record>,
}

/// The size of the store.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Size {
    /// Number of existing keys.
    pub keys: u64,
    /// Size of existing keys and their values. [bytes]
    pub live_bytes: u64,
    /// Size of keys and values of all versions that are not compacted, including the keys of tombstones. [bytes]
    pub total_bytes: u64,
}

/// A running write transaction: its revision, and the number of its changes.
#[derive(Debug)]
pub(super) struct Write<'a, V> {
    main: u64,
    changes: u32,
    shared: Option<&'a SharedWrite<V>>,
}

impl<V> Default for Store<V> {
    fn default() -> Self {
        Store {
            keys: Keys::new(),
            archive: Archive::default(),
            log: VecDeque::new(),
            revision: 1,
            compact_revision: 0,
            leases: Leases::default(),
            members: Members::default(),
            size: Size::default(),
            compacted: Vec::new(),
        }
    }
}

impl<V: Value> Store<V> {
    /// Writes a key; returns the previous key-value, if requested.
    pub fn put(&mut self, put: &Put<V>) -> Result<Option<Arc<KeyValue<V>>>, EtcdError> {
        self.put_sharing(put, None)
    }

    pub(super) fn put_sharing(
        &mut self,
        put: &Put<V>,
        shared: Option<&SharedWrite<V>>,
    ) -> Result<Option<Arc<KeyValue<V>>>, EtcdError> {
        self.check_put(put)?;
        let mut write = self.begin(shared);
        let before = self.put_in(&mut write, put);
        self.end(write);
        Ok(before)
    }

    /// Removes history; `revision` is then the oldest readable one.
    pub fn compact(&mut self, revision: u64) -> Result<(), EtcdError> {
        if revision <= self.compact_revision {
            return Err(EtcdError::Compacted);
        }
        if revision > self.revision {
            return Err(EtcdError::FutureRevision);
        }
        self.compact_revision = revision;
        self.archive_until(revision, None);
        let (size, records) = self.archive.compact(revision);
        self.size.total_bytes -= size;
        self.compacted.extend(records);
        Ok(())
    }

    #[inline(never)]
    fn archive_until(&mut self, revision: u64, shared: Option<&SharedWrite<V>>) {
        let end = self.log.partition_point(|event| event.revision <= revision);
        self.archive.add(self.log.drain(..end), &mut self.keys, shared.map(|shared| &shared.archived));
    }

    /// Revokes a lease: deletes its keys in one revision, in alphabetical order.
    pub fn revoke(&mut self, id: LeaseId) -> Result<(), EtcdError> {
        let lease = self.leases.remove(id).ok_or(EtcdError::LeaseNotFound)?;
        let mut write = self.begin(None);
        for key in lease.keys().cloned() {
            self.delete_in(&mut write, &DeleteRange { range: KeyRange::Key(key), prev_kv: false });
        }
        self.end(write);
        Ok(())
    }

    /// The current key-value.
    pub fn get(&self, key: &str) -> Option<&Arc<KeyValue<V>>> {
        self.keys.get(key)?.current()
    }

    /// The current key-values of a range, in the order of their keys.
    pub fn current<'a>(&'a self, range: &KeyRange) -> impl Iterator<Item = &'a Arc<KeyValue<V>>> {
        self.keys.range(range).filter_map(|(_, index)| index.current())
    }

    /// The values of [`Store::current`], for a caller that lists the same range often.
    pub fn values<'a>(&'a self, range: &KeyRange) -> impl Iterator<Item = &'a V> {
        self.keys.values(range)
    }

    /// The key-value at main revision `at`, compacted or not.
    pub fn get_at(&self, key: &str, at: u64) -> Option<&Arc<KeyValue<V>>> {
        if at < self.archive.last()
            && let Some(then) = self.archive.before_change(key, at, &self.keys)
        {
            return then;
        }
        self.keys.get(key)?.at(at)
    }

    /// Main revision of the last change.
    pub fn revision(&self) -> u64 {
        self.revision
    }

    /// The oldest readable revision; 0 if never compacted.
    pub fn compact_revision(&self) -> u64 {
        self.compact_revision
    }

    /// The changes from revision `from` on, in order, without compacted ones.
    pub fn events_from(&self, from: u64) -> impl Iterator<Item = &KeyEvent<V>> {
        let mut archived = (from <= self.archive.last()).then(|| self.archive.events_from(from, &self.keys));
        let mut recent = self.recent_from(from);
        std::iter::from_fn(move || archived.as_mut().and_then(Iterator::next).or_else(|| recent.next()))
    }

    #[inline]
    fn recent_from(&self, from: u64) -> impl Iterator<Item = &KeyEvent<V>> {
        // Most callers ask for the last few.
        let recent = self.log.iter().rev().take(8).position(|event| event.revision < from);
        let first =
            recent.map_or_else(|| self.log.partition_point(|event| event.revision < from), |n| self.log.len() - n);
        self.log.range(first..)
    }

    pub fn leases(&self) -> &Leases {
        &self.leases
    }

    pub fn members(&self) -> &Members {
        &self.members
    }

    /// Sets the initial members.
    pub(super) fn set_members(&mut self, members: Members) {
        self.members = members;
    }

    /// Returns the records removed by compactions since the last call.
    pub fn take_compacted(&mut self) -> Vec<Record> {
        std::mem::take(&mut self.compacted)
    }

    /// The last change, unless it is compacted.
    pub(super) fn last_event(&self) -> Option<&KeyEvent<V>> {
        self.log.back()
    }

    /// The same for the last write, which is never archived.
    pub(super) fn last_records(&self) -> impl Iterator<Item = Record> {
        self.recent_from(self.revision).map(record_of)
    }

    /// All database records, ordered by revision.
    pub fn records(&self) -> Vec<Record> {
        let record = |(key, it): (&Key, Version<V>)| Record { place: it.place(), bytes: it.record_size(key) };
        self.versions().into_iter().map(record).collect()
    }

    /// All versions that are not compacted, ordered by revision.
    pub(super) fn versions(&self) -> Vec<(&Key, Version<V>)> {
        let recent = self.keys.iter().flat_map(|(key, index)| index.all().map(move |version| (key, version.clone())));
        let mut versions: Vec<_> = self.archive.versions(&self.keys).chain(recent).collect();
        versions.sort_by_cached_key(|(_, version)| version.place());
        versions
    }

    /// Called after restoring a snapshot into a new cluster: increases the revision by `by`; `mark_compacted` makes the
    /// history unreadable. – etcdutl snapshot restore --bump-revision --mark-compacted.
    pub fn bump(&mut self, by: u64, mark_compacted: bool) {
        self.revision += by;
        if mark_compacted && by > 0 {
            self.compact_revision = self.revision;
        }
    }

    pub fn size(&self) -> Size {
        self.size
    }

    /// `event` as a watch may see it: without the previous key-value if that is compacted.
    pub fn visible(&self, event: &KeyEvent<V>, prev_kv: bool) -> KeyEvent<V> {
        let mut event = event.clone();
        if !prev_kv || event.revision <= self.compact_revision {
            event.prev_kv = None;
        }
        event
    }

    pub(super) fn begin<'a>(&mut self, shared: Option<&'a SharedWrite<V>>) -> Write<'a, V> {
        if self.log.len() >= 2 * RECENT {
            self.archive_until(self.log[self.log.len() - RECENT].revision - 1, shared);
        }
        Write { main: self.revision + 1, changes: 0, shared }
    }

    pub(super) fn end(&mut self, write: Write<'_, V>) {
        if write.changes > 0 {
            self.revision = write.main;
        }
    }

    pub(super) fn check_put(&self, put: &Put<V>) -> Result<(), EtcdError> {
        if (put.value.is_none() || put.ignore_lease) && self.get(&put.key).is_none() {
            return Err(EtcdError::KeyNotFound);
        }
        if put.lease != LeaseId::NONE && self.leases.get(put.lease).is_none() {
            return Err(EtcdError::LeaseNotFound);
        }
        Ok(())
    }

    /// Writes without validation; `check_put` must have passed.
    pub(super) fn put_in(&mut self, write: &mut Write<'_, V>, put: &Put<V>) -> Option<Arc<KeyValue<V>>> {
        let mut reply = None;
        self.keys.push(&put.key, |before| {
            let key = before.map_or(&put.key, |kv| &kv.key);
            let value = put.value.as_ref().or(before.map(|kv| &kv.value))?;
            let old_lease = before.map_or(LeaseId::NONE, |kv| kv.lease);
            let lease = if put.ignore_lease { old_lease } else { put.lease };
            if lease != old_lease {
                self.leases.detach(old_lease, key);
                self.leases.attach(lease, key);
            }
            let (create_revision, version) = before.map_or((write.main, 1), |kv| (kv.create_revision, kv.version + 1));
            let new = || {
                let mut value = value.clone();
                value.committed(write.main);
                Arc::new(KeyValue {
                    key: key.clone(),
                    create_revision,
                    mod_revision: write.main,
                    version,
                    lease,
                    value,
                })
            };
            // In a fork, the same entry may have found another store.
            let fits = |kv: &&Arc<KeyValue<V>>| {
                (kv.create_revision, kv.mod_revision, kv.version, kv.lease)
                    == (create_revision, write.main, version, lease)
            };
            let kv = write.shared.map(|shared| shared.value.get_or_init(new)).filter(fits).map_or_else(new, Arc::clone);
            let version = Version::Put(kv.clone(), write.changes);
            self.size.add(key, Some(&kv), before);
            reply = before.filter(|_| put.prev_kv).cloned();
            let key = key.clone();
            let revision = write.main;
            let sub_revision = write.changes;
            self.log.push_back(KeyEvent { key, revision, sub_revision, kv: Some(kv), prev_kv: before.cloned() });
            write.changes += 1;
            Some(version)
        });
        reply
    }

    /// Records a deletion in the versions, the log and the sizes.
    pub(super) fn record_deletion(&mut self, write: &mut Write<'_, V>, before: Arc<KeyValue<V>>) {
        let key = before.key.clone();
        let version = Version::Tombstone(write.main, write.changes);
        self.size.add(&key, None, Some(&before));
        self.keys.push(&key, |_| Some(version));
        let revision = write.main;
        let sub_revision = write.changes;
        self.log.push_back(KeyEvent { key, revision, sub_revision, kv: None, prev_kv: Some(before) });
        write.changes += 1;
    }
}

fn record_of<V: Value>(event: &KeyEvent<V>) -> Record {
    Record { place: (event.revision, event.sub_revision), bytes: record_size(&event.key, event.kv.as_deref()) }
}

impl Size {
    /// Counts a new version of a key, whose value was `before` and is `now`.
    fn add<V: Value>(&mut self, key: &Key, now: Option<&Arc<KeyValue<V>>>, before: Option<&Arc<KeyValue<V>>>) {
        let bytes = |kv: &Arc<KeyValue<V>>| (key.len() + kv.value.size()) as u64;
        let live = now.map(bytes);
        self.total_bytes += live.unwrap_or(key.len() as u64);
        self.live_bytes += live.unwrap_or(0);
        self.live_bytes -= before.map_or(0, bytes);
        self.keys += u64::from(now.is_some());
        self.keys -= u64::from(before.is_some());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    impl Value for String {
        fn size(&self) -> usize {
            self.len()
        }
        fn order(&self, other: &Self) -> std::cmp::Ordering {
            self.cmp(other)
        }
        fn hash_bytes(&self, hash: &mut dyn FnMut(&[u8])) {
            hash(self.as_bytes());
        }
    }

    fn delete(key: &str) -> DeleteRange {
        DeleteRange { range: KeyRange::Key(key.into()), prev_kv: false }
    }

    #[test]
    fn versions_restart_with_a_new_life_and_create_revision() {
        let mut store = Store::default();
        for value in ["1", "2"] {
            store.put(&Put::new("a", value.to_string())).unwrap();
        }
        assert_eq!(store.delete_range(&delete("a")).deleted, 1);
        store.put(&Put::new("a", "3".to_string())).unwrap();
        let kv = store.get("a").unwrap();
        assert_eq!((kv.create_revision, kv.mod_revision, kv.version), (5, 5, 1));
        let kv = store.get_at("a", 3).unwrap();
        assert_eq!((kv.create_revision, kv.mod_revision, kv.version, kv.value.as_str()), (2, 3, 2, "2"));
    }

    #[test]
    fn listed_values_follow_writes_deletes_and_compaction() {
        let mut store = Store::default();
        let mut rng = kernel::Seed(1).rng(0, 0, 0, 0);
        let prefixes = ["/registry/pods/a/", "/registry/pods/b/", "/registry/leases/", "x"];
        for step in 0..3_000 {
            let key = format!("{}{}", prefixes[rng.below(4) as usize], rng.below(6));
            match rng.below(10) {
                0 => drop(store.compact(store.revision())),
                1..4 => drop(store.delete_range(&delete(&key))),
                _ => drop(store.put(&Put::new(key.as_str(), step.to_string()))),
            }
            // Often enough to be followed, and seldom enough to be dropped in between.
            if step % 500 < 250 {
                let range = KeyRange::Prefix(key[..rng.below(key.len() as u64) as usize].into());
                assert!(store.values(&range).eq(store.current(&range).map(|kv| &kv.value)), "{step}: {range:?}");
            }
        }
    }

    #[test]
    fn deleting_nothing_does_not_move_the_revision() {
        let mut store = Store::<String>::default();
        assert_eq!(store.delete_range(&delete("a")).deleted, 0);
        assert_eq!(store.revision(), 1);
    }

    #[test]
    fn sizes_follow_writes_deletes_and_compaction() {
        let mut store = Store::default();
        store.put(&Put::new("ab", "12345".to_string())).unwrap();
        store.put(&Put::new("ab", "1".to_string())).unwrap();
        assert_eq!(store.size(), Size { keys: 1, live_bytes: 3, total_bytes: 10 });
        store.compact(3).unwrap();
        assert_eq!(store.size(), Size { keys: 1, live_bytes: 3, total_bytes: 3 });
        store.delete_range(&delete("ab"));
        store.put(&Put::new("b", String::new())).unwrap();
        store.compact(5).unwrap();
        assert_eq!(store.size(), Size { keys: 1, live_bytes: 1, total_bytes: 1 });
        assert_eq!(store.keys.iter().count(), 1);
    }

    #[test]
    fn compaction_refuses_the_past_and_the_future() {
        let mut store = Store::default();
        store.put(&Put::new("a", "1".to_string())).unwrap();
        assert_eq!(store.compact(3), Err(EtcdError::FutureRevision));
        assert_eq!(store.compact(2), Ok(()));
        assert_eq!(store.compact(2), Err(EtcdError::Compacted));
    }

    /// The event at the compact revision can still be watched, earlier ones cannot.
    #[test]
    fn a_watch_may_begin_at_the_compact_revision() {
        let mut store = Store::default();
        for value in ["1", "2", "3"] {
            store.put(&Put::new("a", value.to_string())).unwrap();
        }
        store.compact(3).unwrap();
        let events: Vec<_> = store.events_from(3).map(|event| store.visible(event, true)).collect();
        assert_eq!(events.iter().map(|event| event.revision).collect::<Vec<_>>(), [3, 4]);
        assert!(events[0].prev_kv.is_none() && events[1].prev_kv.is_some());
    }
}
