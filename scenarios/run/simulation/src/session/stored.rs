//! Reads stored objects, at a cost that depends on the changes since the last read.
//!
//! etcd keeps a log of its changes since the last compaction. A reader remembers the last change it has read and
//! continues from there. If that change is no longer in the log, because it was compacted or the members were restored
//! from a snapshot, the reader starts over.

use std::sync::Arc;

use wavetank_engine::World;
use wavetank_engine::etcd::{KeyEvent, KeyRange, Member};
use wavetank_engine::event::EtcdValue;
use wavetank_engine::objects::{Kind, Object};

use super::Session;
use crate::kinds::kind_of;

pub type StoredKey = Arc<str>;

/// The last change that a reader has read.
#[derive(Clone, Debug)]
pub struct Bookmark(Option<KeyEvent<EtcdValue>>);

/// Common prefix of the keys of some objects.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Prefix(Arc<str>);

impl Prefix {
    /// Objects of a kind in a namespace; `*` means all namespaces. Cluster-scoped objects match every namespace.
    pub fn of(kind: Kind, namespace: &str) -> Prefix {
        let mut prefix = kind.key_prefix();
        if kind.namespaced() && namespace != "*" {
            prefix.push_str(namespace);
            prefix.push('/');
        }
        Prefix(prefix.into())
    }

    /// A single key.
    pub fn only(key: &StoredKey) -> Prefix {
        Prefix(key.clone())
    }

    /// The key of an object below this prefix.
    pub fn key(&self, name: &str) -> StoredKey {
        format!("{}{name}", self.0).into()
    }

    /// Whether a key has this prefix.
    pub fn covers(&self, key: &str) -> bool {
        key.starts_with(&*self.0)
    }
}

impl Session {
    /// The kind that `resource` names. The error is shown to the user.
    pub fn kind(&self, resource: &str) -> Result<Kind, String> {
        kind_of(resource, &self.custom_kinds()).map_err(|error| error.to_string())
    }

    /// Objects with this prefix, in the order of their keys.
    pub fn stored(&self, prefix: &Prefix) -> Vec<(StoredKey, Arc<Object>)> {
        let Some(member) = self.latest() else { return Vec::new() };
        let range = wavetank_engine::etcd::RangeRequest::new(KeyRange::Prefix(prefix.0.clone()));
        let found = member.store().range(&range).map(|reply| reply.kvs).unwrap_or_default();
        found.iter().filter_map(|kv| Some((kv.key.clone(), kv.value.object()?.clone()))).collect()
    }

    pub fn stored_at(&self, key: &str) -> Option<Arc<Object>> {
        self.latest()?.store().get(key)?.value.object().cloned()
    }

    /// The current end of the log.
    pub fn bookmark(&self) -> Bookmark {
        bookmark(&self.world)
    }

    /// Changes since a bookmark, in order; `None` if the log does not hold them all.
    pub fn written_since(&self, bookmark: &Bookmark) -> Option<impl Iterator<Item = &KeyEvent<EtcdValue>>> {
        written_since(&self.world, bookmark)
    }

    fn latest(&self) -> Option<&Member<EtcdValue>> {
        latest(&self.world)
    }
}

/// The current end of the log.
pub(super) fn bookmark(world: &World) -> Bookmark {
    let store = latest(world).map(Member::store);
    let last = store.and_then(|store| store.events_from(store.revision()).last());
    Bookmark(last.map(|event| KeyEvent { prev_kv: None, ..event.clone() }))
}

/// Changes since a bookmark, in order; `None` if the log does not hold them all.
pub(super) fn written_since<'a>(
    world: &'a World,
    bookmark: &Bookmark,
) -> Option<impl Iterator<Item = &'a KeyEvent<EtcdValue>> + use<'a>> {
    let seen = bookmark.0.as_ref()?;
    let mut events = latest(world)?.store().events_from(seen.revision);
    events.by_ref().find(|event| event.sub_revision == seen.sub_revision).filter(|event| same(event, seen))?;
    Some(events)
}

/// The member that has applied the most entries; all of them are committed.
pub(super) fn latest(world: &World) -> Option<&Member<EtcdValue>> {
    world.etcd().iter().rev().max_by_key(|member| member.applied_index())
}

fn same(a: &KeyEvent<EtcdValue>, b: &KeyEvent<EtcdValue>) -> bool {
    let values = match (&a.kv, &b.kv) {
        (Some(a), Some(b)) => Arc::ptr_eq(a, b) || a == b,
        (a, b) => a.is_none() && b.is_none(),
    };
    (a.revision, &a.key) == (b.revision, &b.key) && values
}
