//! Reads the present and past content of etcd, independent of any cache.

use std::sync::Arc;

use super::World;
use crate::store::Store;
use objects::{Key, Kind, Object};

/// A version of an object.
#[derive(Clone, Debug)]
pub struct HistoryEntry {
    /// The revision of the write.
    pub revision: u64,
    pub key: Key,
    /// `None`: a deletion.
    pub object: Option<Arc<Object>>,
}

impl World {
    #[inline]
    pub(super) fn store(&self) -> Store<'_> {
        Store::of(&self.etcd)
    }

    /// All stored objects of a kind, in key order.
    pub fn objects(&self, kind: Kind) -> Vec<Arc<Object>> {
        self.store().objects(kind)
    }

    /// A stored object.
    pub fn object(&self, kind: Kind, key: &Key) -> Option<Arc<Object>> {
        self.store().object(kind, key)
    }

    pub fn keys(&self) -> Vec<Arc<str>> {
        let Some(member) = self.store().latest() else { return Vec::new() };
        let range = etcd::RangeRequest::new(etcd::KeyRange::Prefix("/".into()));
        member
            .store()
            .range(&range)
            .map(|reply| reply.kvs.iter().map(|kv| kv.key.clone()).collect())
            .unwrap_or_default()
    }

    /// Every version of the objects of a kind written after `revision`, in the order of the writes.
    pub fn history(&self, kind: Kind, revision: u64) -> Vec<HistoryEntry> {
        let Some(member) = self.store().latest() else { return Vec::new() };
        let prefix = kind.key_prefix();
        let changes = member.store().events_from(revision + 1).filter(|event| event.key.starts_with(&prefix));
        changes
            .map(|event| {
                let name = &event.key[prefix.len()..];
                let (namespace, name) = name.split_once('/').unwrap_or(("", name));
                HistoryEntry {
                    revision: event.revision,
                    key: Key::new(namespace, name),
                    object: event.kv.as_ref().and_then(|kv| kv.value.object().cloned()),
                }
            })
            .collect()
    }

    /// Everything written after `revision` of the kinds with these key prefixes ([`Kind::key_prefix`]), in the order of
    /// the writes; `None`: a deletion.
    pub fn changes(&self, revision: u64, prefixes: &[(Kind, String)]) -> Vec<(Kind, Key, Option<Arc<Object>>)> {
        let Some(member) = self.store().latest() else { return Vec::new() };
        let events = member.store().events_from(revision + 1);
        let read = events.filter_map(|event| {
            let (kind, name) =
                prefixes.iter().find_map(|(kind, prefix)| Some((*kind, event.key.strip_prefix(prefix.as_str())?)))?;
            let object = event.kv.as_ref().and_then(|kv| kv.value.object().cloned());
            let (namespace, name) = name.split_once('/').unwrap_or(("", name));
            let key =
                object.as_deref().map(Object::key).filter(|key| (&*key.namespace, &*key.name) == (namespace, name));
            Some((kind, key.unwrap_or_else(|| Key::new(namespace, name)), object))
        });
        read.collect()
    }

    /// Passes each key that was written after `revision` to `take`, with its object; `None`: a deletion.
    pub fn each_change(&self, revision: u64, take: &mut dyn FnMut(&str, Option<&Arc<Object>>)) {
        let Some(member) = self.store().latest() else { return };
        for event in member.store().events_from(revision + 1) {
            take(&event.key, event.kv.as_ref().and_then(|kv| kv.value.object()));
        }
    }

    /// Passes all stored objects to `take`, each with its key and its size in etcd. [bytes]
    pub fn each_stored(&self, take: &mut dyn FnMut(&str, &Arc<Object>, usize)) {
        let range = etcd::RangeRequest::new(etcd::KeyRange::Prefix("/".into()));
        let reply = self.store().latest().and_then(|member| member.store().range(&range).ok());
        for kv in reply.iter().flat_map(|reply| reply.kvs.iter()) {
            kv.value.object().into_iter().for_each(|object| take(&kv.key, object, etcd::Value::size(&kv.value)));
        }
    }

    /// [`World::each_change`] with the size of each object in etcd. [bytes]
    pub fn each_sized_change(&self, revision: u64, mut take: impl FnMut(&str, Option<(&Arc<Object>, usize)>)) {
        let Some(member) = self.store().latest() else { return };
        for event in member.store().events_from(revision + 1) {
            let sized = event.kv.as_ref().and_then(|kv| Some((kv.value.object()?, etcd::Value::size(&kv.value))));
            take(&event.key, sized);
        }
    }

    /// etcd's revision; it changes with every write.
    pub fn revision(&self) -> u64 {
        self.store().revision()
    }
}
