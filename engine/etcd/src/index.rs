//! The versions of one key.
//!
//! etcd has a tree of keys with the revisions of each, grouped into generations, and reads the values from the backend
//! by revision. Here a version contains its key-value, shared with the log of changes, and a generation ends at a
//! tombstone.
//!
//! Models: etcd v3.6 server/storage/mvcc/key_index.go.
//! Left out, not visible in a run: the backend's lookup (it finds what a version contains here).

use std::sync::Arc;

use super::request::{KeyValue, Value};

/// A version of a key.
#[derive(Clone, Debug)]
pub enum Version<V> {
    /// A value, with its sub revision.
    Put(Arc<KeyValue<V>>, u32),
    /// A deletion, with its main and sub revision.
    Tombstone(u64, u32),
}

/// The versions of a key that have not been compacted.
#[derive(Clone, Debug)]
pub struct KeyIndex<V> {
    latest: Version<V>,
    /// Older versions in ascending order. Few keys have any, as the archive takes them.
    #[expect(clippy::box_collection, reason = "a third of the size in each of many keys")]
    older: Option<Box<Vec<Version<V>>>>,
}

impl<V> Version<V> {
    /// Its main revision.
    pub fn revision(&self) -> u64 {
        match self {
            Version::Put(kv, _) => kv.mod_revision,
            Version::Tombstone(revision, _) => *revision,
        }
    }

    /// Its main and sub revision: the key of its record in the database.
    pub fn place(&self) -> (u64, u32) {
        let (Version::Put(_, sub) | Version::Tombstone(_, sub)) = self;
        (self.revision(), *sub)
    }

    pub(super) fn live(&self) -> Option<&Arc<KeyValue<V>>> {
        match self {
            Version::Put(kv, _) => Some(kv),
            Version::Tombstone(..) => None,
        }
    }
}

impl<V: Value> Version<V> {
    /// Size of its record in the database, a `KeyValue` message. [bytes]
    pub fn record_size(&self, key: &str) -> u32 {
        record_size(key, self.live().map(|kv| &**kv))
    }
}

/// Size of the record of a key-value, or of a tombstone. [bytes]
pub(super) fn record_size<V: Value>(key: &str, kv: Option<&KeyValue<V>>) -> u32 {
    let text = |length: usize| 1 + varint(length as u64) + length;
    let number = |n: u64| if n == 0 { 0 } else { 1 + varint(n) };
    let rest = kv.map_or(0, |kv| {
        let value = kv.value.size();
        number(kv.create_revision)
            + number(kv.mod_revision)
            + number(kv.version)
            + number(kv.lease.0 as u64)
            + if value > 0 { text(value) } else { 0 }
    });
    (text(key.len()) + rest) as u32
}

/// Length of a number in a protobuf message. [bytes]
#[inline]
fn varint(n: u64) -> usize {
    // One for each 7 bits, without a division.
    (((n | 1).ilog2() * 9 + 73) / 64) as usize
}

impl<V> KeyIndex<V> {
    pub fn new(first: Version<V>) -> Self {
        KeyIndex { latest: first, older: None }
    }

    /// The current value, if the key exists.
    pub fn current(&self) -> Option<&Arc<KeyValue<V>>> {
        self.latest.live()
    }

    /// The value at main revision `at`, if the key existed.
    pub fn at(&self, at: u64) -> Option<&Arc<KeyValue<V>>> {
        if self.latest.revision() <= at {
            return self.latest.live();
        }
        let older = self.older.as_ref()?;
        older[..older.partition_point(|version| version.revision() <= at)].last()?.live()
    }

    /// All versions, oldest first.
    pub fn all(&self) -> impl Iterator<Item = &Version<V>> {
        self.older.iter().flat_map(|older| older.iter()).chain([&self.latest])
    }

    /// Adds a version, which must be the newest.
    pub fn push(&mut self, version: Version<V>) {
        debug_assert!(version.revision() >= self.latest.revision());
        self.older.get_or_insert_default().push(std::mem::replace(&mut self.latest, version));
    }

    /// Frees the room for older versions, if there are none.
    pub(super) fn shrink(&mut self) {
        self.older.take_if(|older| older.is_empty());
    }

    /// Compacts at revision `at`: removes all versions before the newest one up to `at`, and that one too if it is a
    /// tombstone from before `at`. Calls `forgotten` for each. Returns true if no version is left.
    pub(super) fn forget(&mut self, at: u64, mut forgotten: impl FnMut(&Version<V>)) -> bool {
        let dead = |version: &Version<V>| matches!(version, Version::Tombstone(revision, _) if *revision < at);
        let latest_is_settled = self.latest.revision() <= at;
        if let Some(older) = &mut self.older {
            let mut keep_from = match latest_is_settled {
                true => older.len(),
                false => older.partition_point(|v| v.revision() <= at).saturating_sub(1),
            };
            if older.get(keep_from).is_some_and(dead) {
                keep_from += 1;
            }
            older.drain(..keep_from).for_each(|version| forgotten(&version));
        }
        let gone = latest_is_settled && dead(&self.latest);
        if gone {
            forgotten(&self.latest);
        }
        gone
    }
}

#[cfg(test)]
mod tests {
    use super::super::request::Key;
    use super::*;

    fn put(revision: u64) -> Version<String> {
        let key = Key::from("k");
        let value = revision.to_string();
        Version::Put(
            Arc::new(KeyValue {
                key,
                create_revision: 1,
                mod_revision: revision,
                version: 1,
                lease: super::super::LeaseId::NONE,
                value,
            }),
            0,
        )
    }

    /// The example in the upstream file: put 1, put 2, delete 3, put 4, delete 5.
    fn example() -> KeyIndex<String> {
        let mut index = KeyIndex::new(put(1));
        for version in [put(2), Version::Tombstone(3, 0), put(4), Version::Tombstone(5, 0)] {
            index.push(version);
        }
        index
    }

    #[test]
    fn a_number_takes_a_byte_for_each_seven_bits() {
        (0..64).for_each(|bit| assert_eq!(varint(1 << bit), bit / 7 + 1));
    }

    #[test]
    fn a_read_finds_the_newest_version_not_after_its_revision() {
        let seen: Vec<_> = (0..7).map(|at| example().at(at).map_or(0, |kv| kv.mod_revision)).collect();
        assert_eq!(seen, [0, 1, 2, 0, 4, 0, 0]);
    }

    #[test]
    fn compaction_keeps_what_is_readable_at_its_revision_and_a_tombstone_of_that_very_revision() {
        let left = |at| {
            let mut index = example();
            let gone = index.forget(at, |_| ());
            (gone, index.all().map(Version::revision).collect::<Vec<_>>())
        };
        assert_eq!(left(2), (false, vec![2, 3, 4, 5]));
        assert_eq!(left(3), (false, vec![3, 4, 5]));
        assert_eq!(left(4), (false, vec![4, 5]));
        assert_eq!(left(5), (false, vec![5]));
        assert!(left(6).0);
    }
}
