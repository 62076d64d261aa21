//! Random draws of a plan. Each purpose has its own random stream, so that removing one step does not change the
//! others.

use wavetank_engine::kernel::Seed;
use wavetank_engine::kernel::random::{Rng, hash_bytes};

/// Separates the streams of a swarm from those of the cluster.
const COMPONENT: u64 = hash_bytes(b"swarm");

/// A random stream.
pub struct Draw(Rng);

impl Draw {
    /// The stream for a purpose; `counter` distinguishes steps of the same kind.
    pub fn at(seed: u64, purpose: &str, counter: u64) -> Self {
        Draw(Seed(seed).rng(COMPONENT, hash_bytes(purpose.as_bytes()), 0, counter))
    }

    /// A whole number from `low` to `high`, inclusive.
    pub fn number(&mut self, low: u64, high: u64) -> u64 {
        low + self.0.below(high.saturating_sub(low) + 1)
    }

    /// True with this probability.
    pub fn chance(&mut self, percent: u64) -> bool {
        self.0.below(100) < percent
    }

    /// One element; the list must not be empty.
    pub fn one<'a, T: ?Sized>(&mut self, of: &[&'a T]) -> &'a T {
        of[self.0.below(of.len() as u64) as usize]
    }

    /// One name; the list must not be empty.
    pub fn name(&mut self, of: &[String]) -> String {
        of[self.0.below(of.len() as u64) as usize].clone()
    }
}
