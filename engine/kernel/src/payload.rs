//! `Payload`: the interface of values that a store keeps without reading them.

use std::cmp::Ordering;

/// A stored value that is never serialised; it only knows the size and order of its bytes.
pub trait Payload: Clone {
    /// Size on disk. [bytes]
    fn size(&self) -> usize;
    /// Compares the serialised bytes.
    fn order(&self, other: &Self) -> Ordering;
    /// The revision at which it was stored, as readers see it.
    fn revision(&self) -> u64;
    fn set_revision(&mut self, revision: u64);
    /// A number with which [`Payload::earlier`] rebuilds this version from the newer one, except for its revision.
    fn difference(&self, _newer: &Self) -> Option<u64> {
        None
    }
    fn earlier(&self, _difference: u64) -> Self {
        self.clone()
    }
}
