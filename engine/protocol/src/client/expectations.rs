//! Expectations: creations and deletions that a controller has requested and not yet observed in its cache.
//!
//! Models: kubernetes v1.36.2 pkg/controller/controller_utils.go (ControllerExpectations,
//! UIDTrackingControllerExpectations).

use std::collections::{BTreeMap, BTreeSet};

use kernel::{Duration, Instant};
use objects::Key;

/// An expectation expires after this time.
const TIMEOUT: Duration = Duration::from_secs(5 * 60);

/// Expectations of a controller, by the key it reconciles.
#[derive(Clone, Debug, Default)]
pub struct Expectations {
    by_key: BTreeMap<Key, Expected>,
}

#[derive(Clone, Debug)]
struct Expected {
    creations: i64,
    deletions: BTreeSet<Key>,
    since: Instant,
    /// Number of objects that were first observed with a deletion timestamp. They do not count as observed creations.
    missed: i64,
}

impl Expectations {
    /// Whether all expectations are fulfilled or expired.
    pub fn satisfied(&self, key: &Key, now: Instant) -> bool {
        self.by_key.get(key).is_none_or(|expected| {
            (expected.creations <= 0 && expected.deletions.is_empty()) || now.since(expected.since) > TIMEOUT
        })
    }

    /// Number of expected creations, expired or not, whose objects have not been observed in any state, and since when.
    /// `None` if none is expected.
    pub fn unseen(&self, key: &Key) -> Option<(usize, Instant)> {
        let expected = self.by_key.get(key).filter(|expected| expected.creations > 0)?;
        Some((usize::try_from(expected.creations - expected.missed).unwrap_or(0), expected.since))
    }

    /// An object is observed for the first time and is already being deleted.
    pub fn observed_terminating(&mut self, key: &Key) {
        if let Some(expected) = self.by_key.get_mut(key) {
            expected.missed += 1;
        }
    }

    /// Expects `n` creations, and nothing else.
    pub fn expect_creations(&mut self, key: &Key, n: usize, now: Instant) {
        self.expect_both(key, n, [], now);
    }

    /// Expects the deletion of `objects`, and nothing else.
    pub fn expect_deletions(&mut self, key: &Key, objects: impl IntoIterator<Item = Key>, now: Instant) {
        self.expect_both(key, 0, objects, now);
    }

    /// Expects `creations` and the deletion of `objects`.
    pub fn expect_both(&mut self, key: &Key, creations: usize, objects: impl IntoIterator<Item = Key>, now: Instant) {
        let deletions = objects.into_iter().collect();
        let expected = Expected { creations: creations as i64, deletions, since: now, missed: 0 };
        self.by_key.insert(key.clone(), expected);
    }

    /// A creation was observed, or will never be.
    pub fn creation_observed(&mut self, key: &Key) {
        if let Some(expected) = self.by_key.get_mut(key) {
            expected.creations -= 1;
        }
    }

    /// The deletion of an object was observed (its end or its deletion timestamp), or will never be.
    pub fn deletion_observed(&mut self, key: &Key, object: &Key) {
        if let Some(expected) = self.by_key.get_mut(key) {
            expected.deletions.remove(object);
        }
    }

    pub fn delete(&mut self, key: &Key) {
        self.by_key.remove(key);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_expectation_ends_by_observation_or_by_time() {
        let mut expectations = Expectations::default();
        let key = Key::new("a", "rs");
        assert!(expectations.satisfied(&key, Instant::START));
        expectations.expect_creations(&key, 2, Instant::START);
        expectations.creation_observed(&key);
        assert!(!expectations.satisfied(&key, Instant::START));
        assert!(expectations.satisfied(&key, Instant::START + Duration::from_secs(301)));
        expectations.creation_observed(&key);
        assert!(expectations.satisfied(&key, Instant::START));
        let pod = Key::new("a", "p");
        expectations.expect_deletions(&key, [pod.clone()], Instant::START);
        expectations.deletion_observed(&key, &Key::new("a", "other"));
        assert!(!expectations.satisfied(&key, Instant::START));
        expectations.deletion_observed(&key, &pod);
        assert!(expectations.satisfied(&key, Instant::START));
    }
}
