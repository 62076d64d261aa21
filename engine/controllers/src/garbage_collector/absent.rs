//! A cache of owners that are known to be absent, which saves lookups by their other dependents.
//!
//! Models: kubernetes v1.36.2 pkg/controller/garbagecollector/uid_cache.go (ReferenceCache). Differs: a lookup doesn't
//! renew an entry.

use std::collections::{BTreeSet, VecDeque};

use super::Item;

/// Maximum number of entries; Kubernetes: NewReferenceCache(500).
const MAX_ENTRIES: usize = 500;

/// The owners that were last found to be absent.
#[derive(Clone, Debug, Default)]
pub struct AbsentOwners {
    known: BTreeSet<Item>,
    order: VecDeque<Item>,
}

impl AbsentOwners {
    /// Adds an absent owner. Evicts the oldest entry if there are too many.
    pub fn add(&mut self, owner: Item) {
        if !self.known.insert(owner.clone()) {
            return;
        }
        self.order.push_back(owner);
        if self.order.len() > MAX_ENTRIES
            && let Some(oldest) = self.order.pop_front()
        {
            self.known.remove(&oldest);
        }
        assert_eq!(self.known.len(), self.order.len(), "each absent owner has one place in the order of eviction");
    }

    /// Whether an owner is known to be absent.
    pub fn has(&self, owner: &Item) -> bool {
        self.known.contains(owner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use objects::{Key, Kind, Uid};

    #[test]
    fn the_oldest_are_forgotten() {
        let owner = |uid| Item { uid: Uid(uid), kind: Kind::Deployment, key: Key::new("a", "web") };
        let mut absent = AbsentOwners::default();
        (0..501).for_each(|uid| absent.add(owner(uid)));
        absent.add(owner(1));
        assert_eq!([0, 1, 500].map(|uid| absent.has(&owner(uid))), [false, true, true]);
        absent.add(owner(501));
        assert_eq!((absent.has(&owner(1)), absent.has(&owner(2)), absent.known.len()), (false, true, 500));
    }
}
