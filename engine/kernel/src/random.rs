//! Random streams: each purpose has its own, derived from the seed.
//!
//! A draw is a function of (seed, component, purpose, object, counter), not of how many draws came before it. Adding a
//! node or a fault therefore does not change the random numbers of the others, and two runs of a what-if differ only in
//! what was changed. The generator is ChaCha with 8 rounds, whose output is specified; distributions come from
//! `latency.rs`.

use rand_core::Rng as _;

use super::chacha::ChaCha8;
use super::time::Duration;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Seed(pub u64);

impl Seed {
    /// The random stream of one key. `component` and `purpose` are stable hashes of names (see [`hash_bytes`]),
    /// `object` a stable hash of the object concerned, `counter` separates draws of the same kind.
    #[inline]
    pub fn rng(self, component: u64, purpose: u64, object: u64, counter: u64) -> Rng {
        let generator = ChaCha8::new([self.0, component, purpose, object], counter);
        Rng { generator }
    }
}

/// A random stream; short-lived.
pub struct Rng {
    generator: ChaCha8,
}

impl Rng {
    /// A uniform 64-bit number.
    #[inline]
    pub fn bits(&mut self) -> u64 {
        self.generator.next_u64()
    }

    /// A uniform number below `n`; `n` must not be zero. (Multiply-shift; the bias is below 2^-32 for the sizes used
    /// here.)
    #[inline]
    pub fn below(&mut self, n: u64) -> u64 {
        assert!(n > 0, "a draw below zero");
        ((u128::from(self.bits()) * u128::from(n)) >> 64) as u64
    }

    /// A uniform float in [0, 1).
    #[inline]
    pub fn unit(&mut self) -> f64 {
        (self.bits() >> 11) as f64 * (1.0 / (1u64 << 53) as f64)
    }

    /// An exponentially distributed time with this mean, at least a nanosecond.
    pub fn exponential(&mut self, mean: Duration) -> Duration {
        let nanos = -(mean.as_nanos() as f64) * libm::log(1.0 - self.unit());
        Duration::from_nanos((nanos as u64).max(1))
    }

    /// The underlying generator, for distributions.
    pub fn generator(&mut self) -> &mut ChaCha8 {
        &mut self.generator
    }
}

/// A stable 64-bit hash of bytes (FNV-1a), the same on every platform and in every version.
#[inline]
pub const fn hash_bytes(bytes: &[u8]) -> u64 {
    let mut hash = 0xcbf2_9ce4_8422_2325u64;
    let mut i = 0;
    while i < bytes.len() {
        hash = (hash ^ bytes[i] as u64).wrapping_mul(0x0000_0100_0000_01b3);
        i += 1;
    }
    hash
}

/// Mixes words into a stable 64-bit hash.
#[inline]
pub const fn hash_words(words: &[u64]) -> u64 {
    let mut hash = 0x9e37_79b9_7f4a_7c15u64;
    let mut i = 0;
    while i < words.len() {
        hash = mix(hash ^ words[i]);
        i += 1;
    }
    hash
}

/// A bijective mixer (the finaliser of SplitMix64).
#[inline]
pub const fn mix(mut x: u64) -> u64 {
    x = (x ^ (x >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    x = (x ^ (x >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    x ^ (x >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_draw_depends_on_its_address_only() {
        let seed = Seed(7);
        let first = seed.rng(1, 2, 3, 4).bits();
        seed.rng(9, 9, 9, 9).bits();
        assert_eq!(seed.rng(1, 2, 3, 4).bits(), first);
        assert_ne!(seed.rng(1, 2, 3, 5).bits(), first);
        assert_ne!(Seed(8).rng(1, 2, 3, 4).bits(), first);
    }

    #[test]
    fn the_stream_is_pinned() {
        assert_eq!(Seed(42).rng(1, 2, 3, 4).bits(), PINNED);
    }

    /// A different value changes the meaning of every seed: raise the trace's version with it.
    const PINNED: u64 = 14955996647251286107;
}
