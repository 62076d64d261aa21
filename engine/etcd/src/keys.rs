//! All keys of a store, each with its versions.
//!
//! Keys are grouped by their first bytes, which tell the large kinds of Kubernetes apart. A group is sorted only if a
//! range is read from it: a list of pods costs nothing for the Events, of which there are five times as many.

use std::collections::BTreeMap;
use std::ops::Bound;

use super::index::KeyIndex;
use super::request::{Key, KeyRange};
use kernel::SortedMap;

#[derive(Clone, Debug)]
pub(super) struct Keys<V> {
    groups: BTreeMap<u128, SortedMap<Key, KeyIndex<V>>>,
}

/// What the keys of a group have in common. [bytes]
const COMMON: usize = "/registry/pods".len();

impl<V> Keys<V> {
    pub(super) fn new() -> Self {
        Keys { groups: BTreeMap::new() }
    }

    pub(super) fn get(&self, key: &str) -> Option<&KeyIndex<V>> {
        self.groups.get(&group(key))?.get(key)
    }

    pub(super) fn get_mut(&mut self, key: &str) -> Option<&mut KeyIndex<V>> {
        self.groups.get_mut(&group(key))?.get_mut(key)
    }

    pub(super) fn insert(&mut self, key: Key, index: KeyIndex<V>) {
        self.groups.entry(group(&key)).or_default().insert(key, index);
    }

    pub(super) fn remove(&mut self, key: &Key) {
        let Some(keys) = self.groups.get_mut(&group(key)) else { return };
        keys.remove(key);
        if keys.is_empty() {
            self.groups.remove(&group(key));
        }
    }

    /// All keys in order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&Key, &KeyIndex<V>)> {
        self.groups.values().flat_map(|keys| keys.range::<str, _>(..))
    }

    /// The keys of a range in order.
    pub(super) fn range<'a>(&'a self, range: &KeyRange) -> impl Iterator<Item = (&'a Key, &'a KeyIndex<V>)> {
        let (start, end) = (range.start(), end(range));
        let groups = self.groups.range(group(start)..=end.as_deref().map_or(u128::MAX, group));
        groups.flat_map(move |(_, keys)| {
            keys.range::<str, _>((Bound::Included(start), end.as_deref().map_or(Bound::Unbounded, Bound::Excluded)))
        })
    }
}

/// The number of a key's group. A later key never has a smaller one.
#[inline]
fn group(key: &str) -> u128 {
    let mut bytes = [0; 16];
    match key.as_bytes().first_chunk::<COMMON>() {
        Some(first) => bytes[..COMMON].copy_from_slice(first),
        None => bytes[..key.len()].copy_from_slice(key.as_bytes()),
    }
    u128::from_be_bytes(bytes)
}

/// The first key behind a range, if there is one; never before its start.
fn end(range: &KeyRange) -> Option<String> {
    match range {
        KeyRange::Key(key) => Some(format!("{key}\0")),
        KeyRange::Prefix(prefix) => {
            let mut end = prefix.trim_end_matches(char::MAX).to_owned();
            let next = (end.pop()?..=char::MAX).nth(1)?;
            end.push(next);
            Some(end)
        }
        KeyRange::Span { from, to } => Some(from.max(to).to_string()),
        KeyRange::From(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::super::index::Version;
    use super::*;

    #[test]
    fn a_range_has_the_keys_that_it_contains_in_order() {
        let starts = ["", "/registry/po", "/registry/pod", "/registry/pods", "/registry/pods/"];
        let ends = ["", "\0", "a", "ab", "b", "ä", "\u{d7ff}", "\u{e000}", "\u{10ffff}", "\u{10ffff}a"];
        let mut all: Vec<Key> =
            starts.iter().flat_map(|start| ends.map(|end| format!("{start}{end}").into())).collect();
        let mut keys = Keys::<String>::new();
        all.iter().for_each(|key| keys.insert(key.clone(), KeyIndex::new(Version::Tombstone(1, 0))));
        all.sort();
        for from in &all {
            let spans = all.iter().map(|to| KeyRange::Span { from: from.clone(), to: to.clone() });
            for range in spans.chain([KeyRange::Key, KeyRange::Prefix, KeyRange::From].map(|of| of(from.clone()))) {
                let expected = all.iter().filter(|key| range.contains(key));
                assert!(keys.range(&range).map(|(key, _)| key).eq(expected), "{range:?}");
            }
        }
    }
}
