//! A script's reads of the stored objects, at the cost of what has changed since the last read.
//!
//! The host caches what it has returned: an unchanged object is the same value with the same JSON at every read, and a
//! predicate without side effects is evaluated once for it.
//!
//! * `view` – lists that are kept up to date, and the results of predicates for their members.
//! * `chains`, `effects`, `predicate` – static analysis: where no array is needed, which functions have side effects.
//! * `calls`, `due_checks` – static analysis for the record of effects.
//! * `text` – the parsed files of a script.
//! * `vacuous` – conditions that hold only because a list is empty.
//! * `standstill` – loops that wait without letting virtual time pass.

pub(super) mod calls;
pub(super) mod chains;
pub(super) mod due_checks;
pub(super) mod effects;
mod predicate;
#[cfg(test)]
mod script_tests;
pub(super) mod standstill;
pub(super) mod text;
pub(super) mod vacuous;
pub(super) mod view;
#[cfg(test)]
mod work_tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use simulation::session::Session;
use simulation::session::stored::{Bookmark, Prefix, StoredKey};
use view::{SharedView, lock};
use wavetank_engine::etcd::KeyEvent;
use wavetank_engine::event::EtcdValue;
use wavetank_engine::objects::Kind;

use crate::object::Object;

/// Maximum number of single objects that are cached.
const MAX_OBJECTS: usize = 10_000;

/// The cache of a run.
#[derive(Default)]
pub(super) struct Reading {
    lists: BTreeMap<Prefix, List>,
    objects: BTreeMap<StoredKey, Object>,
    /// What was read since [`Reading::start_reading`].
    read: BTreeSet<Prefix>,
    pub texts: BTreeMap<String, Arc<text::Text>>,
    pub vacuous: vacuous::Vacuous,
    pub standstill: standstill::Standstill,
}

struct List {
    view: SharedView,
    seen: Bookmark,
}

/// What a condition has read, and up to which change.
pub(super) struct Watch {
    read: BTreeSet<Prefix>,
    version: u64,
    seen: Bookmark,
    /// The bookmark before the last call of [`Watch::changed`].
    before: Bookmark,
}

impl Reading {
    /// The objects of a kind in a namespace; `*` is every namespace.
    pub fn list(&mut self, session: &Session, kind: Kind, namespace: &str) -> SharedView {
        let prefix = Prefix::of(kind, namespace);
        self.read.insert(prefix.clone());
        let Some(list) = self.lists.get_mut(&prefix) else {
            let view = SharedView::default();
            read_all(&view, session, &prefix);
            self.lists.insert(prefix, List { view: view.clone(), seen: session.bookmark() });
            return view;
        };
        match session.written_since(&list.seen) {
            Some(events) => {
                let mut view = lock(&list.view);
                for event in events.filter(|event| prefix.covers(&event.key)) {
                    match event.kv.as_ref().and_then(|kv| kv.value.object()) {
                        Some(object) => view.put(&event.key, Object::stored(object.clone())),
                        None => view.remove(&event.key),
                    }
                }
            }
            None => read_all(&list.view, session, &prefix),
        }
        list.seen = session.bookmark();
        list.view.clone()
    }

    /// One object.
    pub fn object(&mut self, session: &Session, kind: Kind, namespace: &str, name: &str) -> Option<Object> {
        if kind.namespaced() && namespace == "*" {
            let view = self.list(session, kind, namespace);
            return lock(&view).objects().find(|object| object.name() == name).cloned();
        }
        let key = Prefix::of(kind, namespace).key(name);
        self.read.insert(Prefix::only(&key));
        let stored = session.stored_at(&key).filter(|object| *object.meta().name == *name)?;
        if let Some(known) = self.objects.get(&key).filter(|known| known.wraps(&stored)) {
            return Some(known.clone());
        }
        if self.objects.len() >= MAX_OBJECTS {
            self.objects.clear();
        }
        let object = Object::stored(stored);
        self.objects.insert(key, object.clone());
        Some(object)
    }

    /// Starts to record what a condition reads.
    pub fn start_reading(&mut self) {
        self.read.clear();
    }

    /// What the condition has read since [`Reading::start_reading`].
    pub fn watch(&mut self, session: &Session) -> Watch {
        let seen = session.bookmark();
        let before = seen.clone();
        Watch { read: std::mem::take(&mut self.read), version: session.object_version(), seen, before }
    }
}

fn read_all(view: &SharedView, session: &Session, prefix: &Prefix) {
    let objects = session.stored(prefix).into_iter().map(|(key, object)| (key, Object::stored(object)));
    lock(view).replace(objects.collect());
}

impl Watch {
    /// Whether something that was read has changed since the last call.
    pub fn changed(&mut self, session: &Session) -> bool {
        if self.version == session.object_version() {
            return false;
        }
        let changed = session
            .written_since(&self.seen)
            .is_none_or(|mut events| events.any(|event| self.read.iter().any(|prefix| prefix.covers(&event.key))));
        self.version = session.object_version();
        self.before = std::mem::replace(&mut self.seen, session.bookmark());
        changed
    }

    /// The last change that made [`Watch::changed`] return true, if it is still in etcd's log.
    pub fn latest<'a>(&self, session: &'a Session) -> Option<&'a KeyEvent<EtcdValue>> {
        let events = session.written_since(&self.before)?;
        events.filter(|event| self.read.iter().any(|prefix| prefix.covers(&event.key))).last()
    }
}
