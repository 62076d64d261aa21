//! Finds the objects of a label selector, and the selectors of an object, without a look at all others.

use std::collections::BTreeSet;

use kernel::Lookup;
use objects::selector::Selector;
use objects::{Labels, Name};

/// Namespace, key and value. Namespaces of tenants often have the same labels.
type Label = (Name, Name, Name);

/// Ids of objects by their namespace and each of their labels.
#[derive(Clone, Debug)]
pub struct LabelIndex<I>(Lookup<Label, BTreeSet<I>>);

impl<I> Default for LabelIndex<I> {
    fn default() -> Self {
        LabelIndex(Lookup::default())
    }
}

impl<I: Ord + Clone> LabelIndex<I> {
    pub fn insert(&mut self, id: &I, namespace: &Name, labels: &Labels) {
        for (key, value) in labels {
            self.0.entry((namespace.clone(), key.clone(), value.clone())).or_default().insert(id.clone());
        }
    }

    pub fn remove(&mut self, id: &I, namespace: &Name, labels: &Labels) {
        for (key, value) in labels {
            let label = (namespace.clone(), key.clone(), value.clone());
            if self.0.get_mut(&label).is_some_and(|ids| ids.remove(id) && ids.is_empty()) {
                self.0.swap_remove(&label);
            }
        }
    }

    /// Ids in their order, among which are all that the selector matches. `None` if it requires no single value, so
    /// that any object may match.
    pub fn candidates<'a>(
        &'a self,
        namespace: &Name,
        selector: &Selector,
    ) -> Option<impl Iterator<Item = &'a I> + use<'a, I>> {
        let sets =
            selector.exact_labels().map(|(key, value)| self.0.get(&(namespace.clone(), key.clone(), value.clone())));
        sets.min_by_key(|ids| ids.map_or(0, BTreeSet::len)).map(|ids| ids.into_iter().flatten())
    }
}

/// Ids of selectors by one label that each requires.
#[derive(Clone, Debug)]
pub struct SelectorIndex<I> {
    by_label: Lookup<Label, Vec<I>>,
    /// Those that require no single value.
    others: Vec<I>,
}

impl<I: Ord> SelectorIndex<I> {
    pub fn of<'a>(selectors: impl Iterator<Item = (I, &'a Name, &'a Selector)>) -> Self {
        let mut index = SelectorIndex { by_label: Lookup::default(), others: Vec::new() };
        for (id, namespace, selector) in selectors {
            // Many selectors may begin alike, with the name of a release, say.
            let labels = selector.exact_labels().map(|(key, value)| (namespace.clone(), key.clone(), value.clone()));
            match labels.min_by_key(|label| index.by_label.get(label).map_or(0, Vec::len)) {
                Some(label) => index.by_label.entry(label).or_default().push(id),
                None => index.others.push(id),
            }
        }
        index
    }

    /// Ids in their order, among which are those of all selectors that match these labels.
    pub fn candidates(&self, namespace: &Name, labels: &Labels) -> BTreeSet<&I> {
        let lists = labels
            .iter()
            .filter_map(|(key, value)| self.by_label.get(&(namespace.clone(), key.clone(), value.clone())));
        lists.flatten().chain(&self.others).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_find_the_selectors_that_may_match_them() {
        let texts = ["app=web", "app=db", "app=web,tier=1", "tier in (1,2)", "app=web,tier=2"];
        let selectors = texts.map(|text| text.parse::<Selector>().expect("a selector"));
        let namespace = Name::from("a");
        let index = SelectorIndex::of(selectors.iter().enumerate().map(|(id, selector)| (id, &namespace, selector)));
        let labels = Labels::from([("app".into(), "web".into()), ("tier".into(), "1".into())]);
        assert_eq!(Vec::from_iter(index.candidates(&namespace, &labels)), [&0, &2, &3]);
        assert_eq!(Vec::from_iter(index.candidates(&"b".into(), &labels)), [&3]);
    }
}
