//! `Recent`: lets equal values share their memory.

use std::hash::{BuildHasher, Hash};
use std::sync::Arc;

use foldhash::fast::FixedState;

/// Values that were seen lately. Each has one of `SLOTS` places, and replaces the one that was there.
#[derive(Debug)]
pub struct Recent<T: ?Sized, const SLOTS: usize> {
    /// Empty until the first value.
    slots: Vec<Option<Arc<T>>>,
}

impl<T: ?Sized, const SLOTS: usize> Default for Recent<T, SLOTS> {
    fn default() -> Self {
        Recent { slots: Vec::new() }
    }
}

impl<T: ?Sized, const SLOTS: usize> Clone for Recent<T, SLOTS> {
    fn clone(&self) -> Self {
        Recent { slots: self.slots.clone() }
    }
}

impl<T: ?Sized + PartialEq, const SLOTS: usize> Recent<T, SLOTS> {
    /// The known value that equals `value`, or else the one that `make` returns. Equal values must have the same
    /// `mark`, and others seldom.
    #[inline]
    pub fn get_or(&mut self, mark: impl Hash, value: &T, make: impl FnOnce() -> Arc<T>) -> Arc<T> {
        if self.slots.is_empty() {
            self.slots.resize(SLOTS, None);
        }
        let slot = &mut self.slots[(FixedState::default().hash_one(mark) % SLOTS as u64) as usize];
        match slot {
            Some(known) if **known == *value => known.clone(),
            _ => slot.insert(make()).clone(),
        }
    }

    /// Replaces a value by a known one that equals it.
    pub fn share(&mut self, mark: impl Hash, value: &mut Arc<T>) {
        *value = self.get_or(mark, value, || value.clone());
    }
}

/// [`Recent`] values for a `thread_local`: all components and runs on a thread share them, and threads do not contend.
#[expect(clippy::disallowed_types, reason = "only the use of memory depends on what it has")]
pub struct OfThread<T: ?Sized, const SLOTS: usize>(std::cell::RefCell<Recent<T, SLOTS>>);

impl<T: ?Sized, const SLOTS: usize> Default for OfThread<T, SLOTS> {
    fn default() -> Self {
        OfThread(Default::default())
    }
}

impl<T: ?Sized + PartialEq, const SLOTS: usize> OfThread<T, SLOTS> {
    /// See [`Recent::get_or`].
    #[inline]
    pub fn get_or(&self, mark: impl Hash, value: &T, make: impl FnOnce() -> Arc<T>) -> Arc<T> {
        self.0.borrow_mut().get_or(mark, value, make)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_values_share_their_memory_and_others_stay_as_they_are() {
        let mut recent = Recent::<str, 1>::default();
        let [mut first, mut second, mut other] = ["a", "a", "b"].map(Arc::<str>::from);
        [&mut first, &mut second, &mut other].into_iter().for_each(|text| recent.share((), text));
        assert!(Arc::ptr_eq(&first, &second));
        assert_eq!((&*second, &*other), ("a", "b"));
    }
}
