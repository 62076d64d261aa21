//! An informer's cache: objects by key, by the uids of their owners, by labels, and pods by their node.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/client-go/tools/cache/thread_safe_store.go,
//! pkg/controller/controller_utils.go (PodControllerIndex), pkg/controller/garbagecollector/graph.go (the dependents of
//! a node), pkg/controller/nodelifecycle (the index by `spec.nodeName`).

use std::hash::Hash;
use std::sync::{Arc, OnceLock};

use crate::label_index::{LabelIndex, SelectorIndex};
use kernel::SortedMap;
use objects::pod::same;
use objects::selector::Selector;
use objects::{Key, KeyOf, Name, Object, ObjectMeta, Uid};

/// A cache of objects of one kind.
#[derive(Clone, Debug, Default)]
pub struct Store {
    /// Shared between clones until one of them changes: clients that watch the same kind often have equal caches.
    objects: Arc<SortedMap<Key, Arc<Object>>>,
    /// Objects by controller; those without a controller have the nil uid.
    by_controller: Index<Uid>,
    /// Objects by owners other than the controller, which few objects have.
    by_other_owner: Index<Uid>,
    /// Pods by the node they are bound to.
    by_node: Index<Name>,
    indexed: bool,
    /// Built when objects are first selected.
    by_label: OnceLock<Box<LabelIndex<Key>>>,
    /// Budgets by their selectors; built when it is needed after a change of a spec.
    by_selector: OnceLock<Box<SelectorIndex<Key>>>,
}

/// Keys of objects by what they have in common.
type Index<K> = SortedMap<K, SortedMap<Key, ()>>;

impl Store {
    /// An empty store with the indexes for [`Store::controlled_by`], [`Store::owned_by`] and [`Store::on_node`].
    pub fn indexed() -> Self {
        Store { indexed: true, ..Store::default() }
    }

    pub fn get(&self, key: &Key) -> Option<&Arc<Object>> {
        self.objects.get(key)
    }

    pub fn iter(&self) -> impl Iterator<Item = &Arc<Object>> {
        self.objects.values()
    }

    /// The objects of a namespace in key order.
    pub fn in_namespace<'a>(&'a self, namespace: &'a Name) -> impl Iterator<Item = &'a Arc<Object>> {
        let first = Key { namespace: namespace.clone(), name: "".into() };
        self.objects.range(first..).take_while(move |(key, _)| key.namespace == *namespace).map(|(_, object)| object)
    }

    /// The objects of a namespace that a selector matches, in key order.
    pub fn selected(&self, namespace: &Name, selector: &Selector) -> Vec<&Arc<Object>> {
        let index = self.by_label.get_or_init(|| {
            let mut index = Box::<LabelIndex<Key>>::default();
            self.objects.unsorted().for_each(|(key, object)| index.insert(key, &key.namespace, &object.meta().labels));
            index
        });
        let matches = |object: &&Arc<Object>| selector.matches(&object.meta().labels);
        if let Some(keys) = index.candidates(namespace, selector) {
            return keys.filter_map(|key| self.objects.get(key)).filter(matches).collect();
        }
        let all = self.objects.range(Key { namespace: namespace.clone(), name: "".into() }..);
        all.take_while(|(key, _)| key.namespace == *namespace).map(|(_, object)| object).filter(matches).collect()
    }

    /// The PodDisruptionBudgets that select a pod, in key order.
    pub fn budgets_of(&self, pod: &ObjectMeta) -> Vec<&Key> {
        let index = self.by_selector.get_or_init(|| {
            let all = self
                .objects
                .unsorted()
                .filter_map(|(key, budget)| Some((key.clone(), &key.namespace, selector(budget)?)));
            Box::new(SelectorIndex::of(all))
        });
        let selects = |key: &Key| Some(selector(self.objects.get(key)?)?.matches(&pod.labels));
        index
            .candidates(&pod.namespace, &pod.labels)
            .into_iter()
            .filter(|key| key.namespace == pod.namespace && selects(key) == Some(true))
            .collect()
    }

    /// The objects whose controller has this uid, in key order; nil: those without a controller.
    pub fn controlled_by(&self, uid: Uid) -> impl Iterator<Item = &Arc<Object>> {
        self.by_controller.get(&uid).into_iter().flat_map(SortedMap::keys).filter_map(|key| self.objects.get(key))
    }

    /// The objects that have an owner with this uid.
    pub fn owned_by(&self, uid: Uid) -> impl Iterator<Item = &Arc<Object>> {
        let nobody = uid == Uid::default();
        let keys =
            self.by_controller.get(&uid).into_iter().chain(self.by_other_owner.get(&uid)).flat_map(SortedMap::keys);
        keys.filter_map(|key| self.objects.get(key)).take_while(move |_| !nobody)
    }

    /// The pods bound to a node, in key order.
    pub fn on_node(&self, node: &str) -> impl Iterator<Item = &Arc<Object>> {
        self.by_node.get(node).into_iter().flat_map(SortedMap::keys).filter_map(|key| self.objects.get(key))
    }

    /// The names of the nodes to which pods are bound, in order; the nodes need not exist.
    pub fn nodes_of_pods(&self) -> impl Iterator<Item = &Name> {
        self.by_node.keys()
    }

    pub fn len(&self) -> usize {
        self.objects.len()
    }

    pub fn is_empty(&self) -> bool {
        self.objects.is_empty()
    }

    /// Adds or replaces an object; returns the previous one.
    pub fn insert(&mut self, object: Arc<Object>) -> Option<Arc<Object>> {
        let objects = Arc::make_mut(&mut self.objects);
        let new = object.meta();
        let known = objects.get_mut(&KeyOf::from(new));
        let old = known.as_deref().map(|known| known.meta());
        if old.is_none_or(|old| (old.uid, old.generation) != (new.uid, new.generation)) {
            self.by_selector = OnceLock::new();
        }
        if let Some(index) = self.by_label.get_mut()
            && old.is_none_or(|old| !same(&old.labels, &new.labels))
        {
            let key = new.key();
            old.iter().for_each(|old| index.remove(&key, &key.namespace, &old.labels));
            index.insert(&key, &key.namespace, &new.labels);
        }
        let old = match known {
            Some(known) if !self.indexed || same_indexes(known, &object) => {
                return Some(std::mem::replace(known, object));
            }
            Some(known) => Some(std::mem::replace(known, object.clone())),
            None if !self.indexed => return objects.insert(object.key(), object),
            None => objects.insert(object.key(), object.clone()),
        };
        let key = object.key();
        match &old {
            Some(old) if Arc::ptr_eq(&old.meta().owners, &object.meta().owners) => {}
            Some(old) => {
                self.unindex(old, &key);
                self.index(&object, &key);
            }
            None => self.index(&object, &key),
        }
        let before = old.as_deref().and_then(node);
        if before != node(&object) {
            self.leave_node(before, &key);
            if let Some(node) = node(&object) {
                self.by_node.or_default(node.clone()).insert(key, ());
            }
        }
        old
    }

    pub fn remove(&mut self, key: &Key) -> Option<Arc<Object>> {
        self.objects.get(key)?;
        let old = Arc::make_mut(&mut self.objects).remove(key)?;
        self.by_selector = OnceLock::new();
        if let Some(index) = self.by_label.get_mut() {
            index.remove(key, &key.namespace, &old.meta().labels);
        }
        if self.indexed {
            self.unindex(&old, key);
            self.leave_node(node(&old), key);
        }
        Some(old)
    }

    fn leave_node(&mut self, node: Option<&Name>, key: &Key) {
        if let Some(node) = node {
            drop_key(&mut self.by_node, node, key);
        }
    }

    fn index(&mut self, object: &Object, key: &Key) {
        self.by_controller.or_default(controller(object)).insert(key.clone(), ());
        for owner in others(object) {
            self.by_other_owner.or_default(owner).insert(key.clone(), ());
        }
    }

    fn unindex(&mut self, object: &Object, key: &Key) {
        drop_key(&mut self.by_controller, &controller(object), key);
        for owner in others(object) {
            drop_key(&mut self.by_other_owner, &owner, key);
        }
    }
}

fn drop_key<K: Ord + Hash + Clone>(index: &mut Index<K>, common: &K, key: &Key) {
    if let Some(keys) = index.get_mut(common) {
        keys.remove(key);
        if keys.is_empty() {
            index.remove(common);
        }
    }
}

/// Owners other than the controller.
fn others(object: &Object) -> impl Iterator<Item = Uid> {
    let controller = controller(object);
    object.meta().owners.iter().map(|owner| owner.uid).filter(move |uid| *uid != controller)
}

fn selector(budget: &Object) -> Option<&Selector> {
    if let Object::PodDisruptionBudget(budget) = budget { Some(&budget.compiled.0) } else { None }
}

fn node(object: &Object) -> Option<&Name> {
    object.as_pod()?.node.as_ref()
}

/// Whether two versions of an object stand at the same places of the indexes.
fn same_indexes(one: &Object, other: &Object) -> bool {
    Arc::ptr_eq(&one.meta().owners, &other.meta().owners) && node(one) == node(other)
}

fn controller(object: &Object) -> Uid {
    object.meta().controller().map(|owner| owner.uid).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use objects::{ConfigMap, ObjectMeta, OwnerReference, compact};

    fn map(name: &str, owners: &[(u128, bool)]) -> Arc<Object> {
        let owner = |(uid, controller): &(u128, bool)| OwnerReference {
            api_version: "v1".into(),
            kind: "ConfigMap".into(),
            name: "o".into(),
            uid: Uid(*uid),
            controller: *controller,
            block_owner_deletion: false,
        };
        let meta = ObjectMeta { owners: owners.iter().map(owner).collect(), ..ObjectMeta::named("a", name) };
        let data = Arc::default();
        let binary = Arc::default();
        Arc::new(Object::ConfigMap(ConfigMap { meta, data, binary, immutable: false }))
    }

    #[test]
    fn owners_are_found_whether_or_not_they_are_controllers() {
        let mut store = Store::indexed();
        let names = |store: &Store, uid| -> String {
            store.owned_by(Uid(uid)).map(|object| object.meta().name.to_string()).collect()
        };
        store.insert(map("x", &[(1, true), (2, false)]));
        store.insert(map("y", &[(2, false)]));
        store.insert(map("z", &[]));
        assert_eq!([0, 1, 2].map(|uid| names(&store, uid)), ["", "x", "xy"]);
        assert_eq!(store.controlled_by(Uid(0)).count(), 2);
        store.insert(map("x", &[(2, true)]));
        assert_eq!([1, 2].map(|uid| names(&store, uid)), ["", "xy"]);
        store.remove(&Key::new("a", "y"));
        store.remove(&Key::new("a", "x"));
        assert_eq!((names(&store, 2).as_str(), store.by_controller.len(), store.by_other_owner.len()), ("", 1, 0));
    }

    #[test]
    fn a_selector_finds_what_a_search_of_all_objects_does() {
        let selectors = ["app=1", "app=1,tier=0", "app in (0,2)", "tier=1,app!=0", "app=7", ""];
        let selectors = selectors.map(|text| text.parse::<Selector>().expect("a selector"));
        let mut store = Store::indexed();
        let mut rng = kernel::Seed(1).rng(0, 0, 0, 0);
        for step in 0..1_000 {
            let mut object = Object::clone(&map(&rng.below(12).to_string(), &[]));
            let meta = object.meta_mut();
            meta.namespace = ["a", "b"][rng.below(2) as usize].into();
            let labels = [("app", rng.below(3)), ("tier", rng.below(2))];
            meta.labels = Arc::new(labels.map(|(key, value)| (key.into(), value.to_string().into())).into());
            if rng.below(4) == 0 {
                store.remove(&object.key())
            } else {
                store.insert(Arc::new(object))
            };
            // The index is built from a store that has objects already.
            for selector in selectors.iter().filter(|_| step > 20) {
                let namespace = Name::from("a");
                let all = store.in_namespace(&namespace).filter(|object| selector.matches(&object.meta().labels));
                assert_eq!(store.selected(&namespace, selector), Vec::from_iter(all), "{step}: {selector}");
            }
        }
    }

    #[test]
    fn pods_are_found_by_their_node() {
        let mut store = Store::indexed();
        let mut insert = |name: &str, node: Option<&str>| {
            let mut pod =
                compact::pod(serde_json::from_value(serde_json::json!({"metadata": {"name": name}})).expect("a pod"));
            pod.node = node.map(Name::from);
            store.insert(Arc::new(Object::Pod(pod)));
            let names = |node| store.on_node(node).map(|pod| pod.meta().name.to_string()).collect::<String>();
            (names("n"), names("m"))
        };
        insert("a", Some("n"));
        assert_eq!(insert("b", None), ("a".into(), "".into()));
        assert_eq!(insert("b", Some("n")), ("ab".into(), "".into()));
        assert_eq!(insert("a", Some("m")), ("b".into(), "a".into()));
        store.remove(&Key::new("", "b"));
        assert_eq!(store.nodes_of_pods().map(|node| node.to_string()).collect::<String>(), "m");
    }
}
