//! A stable hash over all records.

use std::hash::Hasher;

use kernel::random::mix;

/// A 64-bit hash that is equal on all platforms: all numbers are hashed as 64-bit little-endian words.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Fingerprint(u64);

impl Fingerprint {
    #[inline]
    fn word(&mut self, word: u64) {
        self.0 = mix(self.0.rotate_left(5) ^ word).wrapping_add(0x9e37_79b9_7f4a_7c15);
    }
}

impl Hasher for Fingerprint {
    fn finish(&self) -> u64 {
        self.0
    }

    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        self.word(bytes.len() as u64);
        let (words, rest) = bytes.as_chunks();
        words.iter().for_each(|word| self.word(u64::from_le_bytes(*word)));
        match bytes.last_chunk() {
            _ if rest.is_empty() => {}
            Some(last) => self.word(u64::from_le_bytes(*last) >> (64 - 8 * rest.len())),
            None => self.word(rest.iter().rfold(0, |word, byte| word << 8 | u64::from(*byte))),
        }
    }

    #[inline]
    fn write_u8(&mut self, value: u8) {
        self.word(value.into());
    }

    #[inline]
    fn write_u16(&mut self, value: u16) {
        self.word(value.into());
    }

    #[inline]
    fn write_u32(&mut self, value: u32) {
        self.word(value.into());
    }

    #[inline]
    fn write_u64(&mut self, value: u64) {
        self.word(value);
    }

    #[inline]
    fn write_usize(&mut self, value: usize) {
        self.word(value as u64);
    }

    #[inline]
    fn write_isize(&mut self, value: isize) {
        self.word(value as u64);
    }

    #[inline]
    fn write_i32(&mut self, value: i32) {
        self.word(value as u64);
    }

    #[inline]
    fn write_i64(&mut self, value: i64) {
        self.word(value as u64);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::hash::Hash;

    #[test]
    fn the_hash_is_pinned_and_distinguishes_neighbours() {
        let of = |value: &dyn Fn(&mut Fingerprint)| {
            let mut hash = Fingerprint::default();
            value(&mut hash);
            hash.finish()
        };
        assert_ne!(of(&|h| ("ab", "c").hash(h)), of(&|h| ("a", "bc").hash(h)));
        assert_ne!(of(&|h| (1u32, 2u32).hash(h)), of(&|h| (2u32, 1u32).hash(h)));
        assert_eq!(
            of(&|h| h.write(b"kube-system")),
            of(&|h| (11u64, 0x7379_732d_6562_756b_u64, 0x6d_6574_u64).hash(h))
        );
        assert_eq!(of(&|h| ("nginx", 7u64).hash(h)), 2_450_314_197_662_510_420);
    }
}
