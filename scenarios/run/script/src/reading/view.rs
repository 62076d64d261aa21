//! An ordered set of objects that is kept up to date, with the results of predicates for its members.
//!
//! Changes of members are logged, so that derived data is updated at the cost of the changes.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Arc, Mutex};

use simulation::session::stored::StoredKey;

use super::predicate::Predicate;
use crate::evidence::Evidence;
use crate::object::Object;
use crate::work;

/// A view shared by listings, verdicts and the host.
pub(crate) type SharedView = Arc<Mutex<View>>;

/// Maximum number of predicates cached for a view.
const MAX_PREDICATES: usize = 64;
/// Least length of the log; larger views log as many changes as they have members.
const MIN_LOG: usize = 1_000;

/// Objects in the order of their keys in etcd.
#[derive(Debug, Default)]
pub(crate) struct View {
    objects: BTreeMap<StoredKey, Object>,
    /// Keys of objects that were added, changed or removed, oldest first.
    log: VecDeque<StoredKey>,
    /// Changes that were dropped from the front of the log.
    dropped: u64,
    /// Results of predicates, least recently used first.
    verdicts: Vec<(Predicate, Arc<Mutex<Verdicts>>)>,
}

/// The results of a predicate for the members of a view.
#[derive(Debug, Default)]
pub(crate) struct Verdicts {
    /// The version of the view that is included.
    seen: u64,
    /// Members that have not been tested since they changed.
    open: BTreeSet<StoredKey>,
    refused: BTreeSet<StoredKey>,
    accepted: SharedView,
    /// Why the predicate has had its result for each member.
    pub evidence: BTreeMap<StoredKey, Arc<Evidence>>,
}

impl View {
    pub fn len(&self) -> usize {
        self.objects.len()
    }

    pub fn objects(&self) -> impl Iterator<Item = &Object> {
        self.objects.values()
    }

    pub fn keys(&self) -> impl Iterator<Item = &StoredKey> {
        self.objects.keys()
    }

    /// The key of the first member.
    pub fn first(&self) -> Option<&StoredKey> {
        self.objects.first_key_value().map(|(key, _)| key)
    }

    pub fn get(&self, key: &str) -> Option<&Object> {
        self.objects.get(key)
    }

    pub fn put(&mut self, key: &StoredKey, object: Object) {
        self.objects.insert(key.clone(), object);
        self.note(key);
    }

    pub fn remove(&mut self, key: &StoredKey) {
        if self.objects.remove(key).is_some() {
            self.note(key);
        }
    }

    /// Replaces all members. Those that are still the same object are not logged.
    pub fn replace(&mut self, objects: Vec<(StoredKey, Object)>) {
        let mut old = std::mem::take(&mut self.objects);
        for (key, object) in objects {
            match old.remove(&key).filter(|old| old.is_same(&object)) {
                Some(old) => drop(self.objects.insert(key, old)),
                None => self.put(&key, object),
            }
        }
        old.into_keys().for_each(|key| self.note(&key));
    }

    /// The number of changes so far.
    pub fn version(&self) -> u64 {
        self.dropped + self.log.len() as u64
    }

    /// The keys that changed after a version; `None` if the log does not go back that far.
    pub fn changed_since(&self, version: u64) -> Option<impl Iterator<Item = &StoredKey>> {
        let known = usize::try_from(version.checked_sub(self.dropped)?).ok()?;
        Some(self.log.range(known.min(self.log.len())..))
    }

    fn note(&mut self, key: &StoredKey) {
        work::count(|work| work.members += 1);
        self.log.push_back(key.clone());
        let maximum = self.objects.len().max(MIN_LOG);
        if self.log.len() > 2 * maximum {
            self.log.drain(..maximum);
            self.dropped += maximum as u64;
        }
    }

    /// The results of a predicate so far.
    pub fn verdicts(&mut self, predicate: Predicate) -> Arc<Mutex<Verdicts>> {
        let known = self.verdicts.iter().position(|(known, _)| *known == predicate);
        let entry = known.map_or_else(|| (predicate, Arc::default()), |place| self.verdicts.remove(place));
        let verdicts = entry.1.clone();
        if self.verdicts.len() >= MAX_PREDICATES {
            self.verdicts.remove(0);
        }
        self.verdicts.push(entry);
        verdicts
    }
}

impl Verdicts {
    /// Discards the results for all members that have changed.
    pub fn follow(&mut self, view: &View) {
        match view.changed_since(self.seen) {
            Some(keys) => keys.for_each(|key| self.reopen(key, view)),
            None => {
                let gone: Vec<StoredKey> = lock(&self.accepted).objects.keys().cloned().collect();
                self.refused.clear();
                self.evidence.clear();
                self.open.clear();
                gone.iter().chain(view.objects.keys()).for_each(|key| self.reopen(key, view));
            }
        }
        self.seen = view.version();
    }

    fn reopen(&mut self, key: &StoredKey, view: &View) {
        work::count(|work| work.members += 1);
        self.refused.remove(key);
        self.evidence.remove(key);
        lock(&self.accepted).remove(key);
        match view.objects.contains_key(key) {
            true => drop(self.open.insert(key.clone())),
            false => drop(self.open.remove(key)),
        }
    }

    /// The first member without a result.
    pub fn open(&self) -> Option<&StoredKey> {
        self.open.first()
    }

    /// The first member for which the predicate is false.
    pub fn refused(&self) -> Option<&StoredKey> {
        self.refused.first()
    }

    /// The members for which the predicate is true.
    pub fn accepted(&self) -> &SharedView {
        &self.accepted
    }

    pub fn decide(&mut self, key: &StoredKey, object: Object, accepted: bool) {
        if !self.open.remove(key) {
            return;
        }
        match accepted {
            true => lock(&self.accepted).put(key, object),
            false => drop(self.refused.insert(key.clone())),
        }
    }
}

/// Locks a value, which must not stay locked while script code runs.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    crate::imports::lock(mutex)
}

#[cfg(test)]
mod tests {
    use rhai::FnPtr;
    use serde_json::json;

    use super::*;

    fn key(name: &str) -> StoredKey {
        format!("/registry/pods/default/{name}").into()
    }

    fn pod(name: &str) -> Object {
        Object::new("pods", json!({ "kind": "Pod", "metadata": { "name": name } }))
    }

    fn asked(view: &mut View) -> Vec<StoredKey> {
        let predicate = Predicate::of(&FnPtr::new("f").unwrap(), "x.rhai").unwrap();
        let verdicts = view.verdicts(predicate);
        let mut verdicts = lock(&verdicts);
        verdicts.follow(view);
        let mut asked = Vec::new();
        while let Some(key) = verdicts.open().cloned() {
            let object = view.get(&key).unwrap().clone();
            verdicts.decide(&key, object, true);
            asked.push(key);
        }
        assert!(lock(verdicts.accepted()).keys().eq(view.keys()));
        asked
    }

    #[test]
    fn a_predicate_is_asked_again_only_about_what_changed() {
        let mut view = View::default();
        for name in ["b", "a", "c"] {
            view.put(&key(name), pod(name));
        }
        assert_eq!(asked(&mut view), [key("a"), key("b"), key("c")]);
        view.put(&key("b"), pod("b"));
        view.remove(&key("c"));
        assert_eq!(asked(&mut view), [key("b")]);
        let same = view.get(&key("a")).unwrap().clone();
        view.replace(vec![(key("a"), same), (key("d"), pod("d"))]);
        assert_eq!(asked(&mut view), [key("d")]);
    }

    #[test]
    fn a_predicate_that_missed_part_of_the_log_is_asked_about_everything() {
        let mut view = View::default();
        view.put(&key("a"), pod("a"));
        view.put(&key("gone"), pod("gone"));
        assert_eq!(asked(&mut view).len(), 2);
        view.remove(&key("gone"));
        (0..3 * MIN_LOG).for_each(|_| view.put(&key("b"), pod("b")));
        assert!(view.log.len() <= 2 * MIN_LOG && view.changed_since(2).is_none());
        assert_eq!(asked(&mut view), [key("a"), key("b")]);
    }
}
