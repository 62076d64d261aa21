//! All keys of a store, each with its versions.
//!
//! Keys are grouped by their first bytes, which tell the large kinds of Kubernetes apart. A group is sorted only if a
//! range is read from it: a list of pods costs nothing for the Events, of which there are five times as many.

use std::collections::BTreeMap;
use std::ops::{Bound, RangeInclusive};
use std::sync::{Arc, OnceLock};

use super::index::{KeyIndex, Version};
use super::request::{Key, KeyRange, KeyValue};
use kernel::SortedMap;

#[derive(Clone, Debug)]
pub(super) struct Keys<V> {
    groups: BTreeMap<u128, Group<V>>,
}

#[derive(Clone, Debug)]
struct Group<V> {
    keys: SortedMap<Key, KeyIndex<V>>,
    values: OnceLock<Values<V>>,
}

/// The current values of a group, once they were listed. The way to each through its versions takes two cache misses,
/// and some callers list all pods every second.
#[derive(Clone, Debug)]
struct Values<V> {
    by_key: BTreeMap<Key, V>,
    /// Changes until they are dropped, because they may not be listed again.
    changes_left: usize,
}

/// What the keys of a group have in common. [bytes]
const COMMON: usize = "/registry/pods".len();
/// Changes per key that listed values follow.
const CHANGES: usize = 4;

impl<V> Keys<V> {
    pub(super) fn new() -> Self {
        Keys { groups: BTreeMap::new() }
    }

    pub(super) fn get(&self, key: &str) -> Option<&KeyIndex<V>> {
        self.groups.get(&group(key))?.keys.get(key)
    }

    /// For compaction, which does not change the current value.
    pub(super) fn get_mut(&mut self, key: &str) -> Option<&mut KeyIndex<V>> {
        self.groups.get_mut(&group(key))?.keys.get_mut(key)
    }

    pub(super) fn remove(&mut self, key: &Key) {
        let Some(Group { keys, .. }) = self.groups.get_mut(&group(key)) else { return };
        keys.remove(key);
        if keys.is_empty() {
            self.groups.remove(&group(key));
        }
    }

    /// All keys in order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&Key, &KeyIndex<V>)> {
        self.groups.values().flat_map(|group| group.keys.range::<str, _>(..))
    }

    /// The keys of a range in order.
    pub(super) fn range<'a>(&'a self, range: &KeyRange) -> impl Iterator<Item = (&'a Key, &'a KeyIndex<V>)> {
        let span = Span { start: range.start(), end: end(range) };
        self.groups.range(span.groups()).flat_map(move |(_, group)| group.keys.range::<str, _>(span.bounds()))
    }
}

impl<V: Clone> Keys<V> {
    /// The current values of a range, in the order of their keys.
    pub(super) fn values<'a>(&'a self, range: &KeyRange) -> impl Iterator<Item = &'a V> {
        let span = Span { start: range.start(), end: end(range) };
        let groups = self.groups.range(span.groups());
        groups.flat_map(move |(_, group)| group.values().range::<str, _>(span.bounds())).map(|(_, value)| value)
    }

    /// Adds the version that `next` makes of the key's current key-value, if it makes one.
    pub(super) fn push(&mut self, key: &Key, next: impl FnOnce(Option<&Arc<KeyValue<V>>>) -> Option<Version<V>>) {
        let empty = || Group { keys: SortedMap::default(), values: OnceLock::new() };
        let Group { keys, values } = self.groups.entry(group(key)).or_insert_with(empty);
        let index = keys.get_mut(key);
        let Some(version) = next(index.as_ref().and_then(|index| index.current())) else { return };
        if let Some(listed) = values.get_mut()
            && !listed.follow(key, &version)
        {
            values.take();
        }
        match index {
            Some(index) => index.push(version),
            None => drop(keys.insert(key.clone(), KeyIndex::new(version))),
        }
    }
}

impl<V: Clone> Values<V> {
    /// Returns false if they are to be dropped instead.
    fn follow(&mut self, key: &Key, version: &Version<V>) -> bool {
        let Some(left) = self.changes_left.checked_sub(1) else { return false };
        self.changes_left = left;
        match version {
            Version::Put(kv, _) => self.by_key.insert(key.clone(), kv.value.clone()),
            Version::Tombstone(..) => self.by_key.remove(key),
        };
        true
    }
}

impl<V: Clone> Group<V> {
    fn values(&self) -> &BTreeMap<Key, V> {
        let current = |(key, index): (&Key, &KeyIndex<V>)| Some((key.clone(), index.current()?.value.clone()));
        let listed = || Values {
            by_key: self.keys.unsorted().filter_map(current).collect(),
            changes_left: CHANGES * self.keys.len(),
        };
        &self.values.get_or_init(listed).by_key
    }
}

/// The keys from `start` up to `end`, which is not among them.
struct Span<'a> {
    start: &'a str,
    end: Option<String>,
}

impl Span<'_> {
    fn groups(&self) -> RangeInclusive<u128> {
        group(self.start)..=self.end.as_deref().map_or(u128::MAX, group)
    }

    fn bounds(&self) -> (Bound<&str>, Bound<&str>) {
        (Bound::Included(self.start), self.end.as_deref().map_or(Bound::Unbounded, Bound::Excluded))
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
    use super::*;

    #[test]
    fn a_range_has_the_keys_that_it_contains_in_order() {
        let starts = ["", "/registry/po", "/registry/pod", "/registry/pods", "/registry/pods/"];
        let ends = ["", "\0", "a", "ab", "b", "ä", "\u{d7ff}", "\u{e000}", "\u{10ffff}", "\u{10ffff}a"];
        let mut all: Vec<Key> =
            starts.iter().flat_map(|start| ends.map(|end| format!("{start}{end}").into())).collect();
        let mut keys = Keys::<String>::new();
        all.iter().for_each(|key| keys.push(key, |_| Some(Version::Tombstone(1, 0))));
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
