//! Reads the objects that etcd holds now, past all API servers and caches.

use std::sync::Arc;

use etcd::Member;
use objects::{Key, Kind, Object};
use protocol::event::EtcdValue;

/// Objects that are read together: few enough to stay in the processor's first cache.
const BATCH: usize = 64;

/// A read-only view of what the members of etcd have committed.
#[derive(Clone, Copy)]
pub(crate) struct Store<'a> {
    members: &'a [Member<EtcdValue>],
}

impl<'a> Store<'a> {
    pub fn of(members: &'a [Member<EtcdValue>]) -> Self {
        Store { members }
    }

    /// All stored objects of a kind, in key order.
    pub fn objects(self, kind: Kind) -> Vec<Arc<Object>> {
        self.objects_below(kind.key_prefix())
    }

    /// A stored object.
    pub fn object(self, kind: Kind, key: &Key) -> Option<Arc<Object>> {
        self.latest()?.store().get(&apiserver::key_in_etcd(kind, key))?.value.object().cloned()
    }

    /// An object as stored in etcd.
    pub fn stored(self, kind: Kind, key: &Key) -> Option<Arc<Object>> {
        let path = format!("{}{}/{}", kind.key_prefix(), key.namespace, key.name);
        let range = etcd::RangeRequest::new(etcd::KeyRange::Key(path.into()));
        let reply = self.latest()?.store().range(&range).ok()?;
        reply.kvs.first()?.value.object().cloned()
    }

    /// The stored objects of a kind in a namespace.
    pub fn objects_in(self, kind: Kind, namespace: &str) -> Vec<Arc<Object>> {
        self.objects_below(format!("{}{namespace}/", kind.key_prefix()))
    }

    /// Whether an object of a kind is stored.
    pub fn has_objects(self, kind: Kind) -> bool {
        let range = etcd::KeyRange::Prefix(kind.key_prefix().into());
        self.latest().is_some_and(|member| member.store().values(&range).next().is_some())
    }

    /// etcd's revision; it changes with every write.
    pub fn revision(self) -> u64 {
        self.latest().map_or(0, |member| member.store().revision())
    }

    /// The member with the highest revision: everything in its store is committed.
    pub fn latest(self) -> Option<&'a Member<EtcdValue>> {
        self.members.iter().rev().max_by_key(|member| member.applied_index())
    }

    fn objects_below(self, prefix: String) -> Vec<Arc<Object>> {
        let Some(member) = self.latest() else { return Vec::new() };
        let range = etcd::KeyRange::Prefix(prefix.into());
        let mut stored = member.store().values(&range).filter_map(|value| value.object()).peekable();

        let mut all = Vec::new();
        let mut batch = Vec::with_capacity(BATCH);
        while stored.peek().is_some() {
            batch.extend(stored.by_ref().take(BATCH));
            // Counting a reference waits for memory, one object at a time. Plain reads fetch many at once.
            std::hint::black_box(batch.iter().map(|object| Arc::strong_count(object)).sum::<usize>());
            all.extend(batch.drain(..).cloned());
        }
        all
    }
}
