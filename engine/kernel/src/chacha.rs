//! ChaCha with 8 rounds, a block at a time.
//!
//! Nearly every stream is new and gives one number. The crate rand_chacha computes four blocks for it, which took 10 %
//! of the instructions of a run. The output is the same; a test compares them.

use std::convert::Infallible;

use rand_core::TryRng;
use wide::u32x4;

/// "expand 32-byte k"
const CONSTANTS: Row = [0x6170_7865, 0x3320_646e, 0x7962_2d32, 0x6b20_6574];
const ROUNDS: usize = 8;
const WORDS: usize = 16;

type Row = [u32; 4];

/// A stream of random words.
pub struct ChaCha8 {
    key: [Row; 2],
    /// Separates streams with the same key.
    stream: u64,
    /// Number of the next block.
    block: u64,
    words: [u32; WORDS],
    /// The next word; [`WORDS`] if the next block is not computed yet.
    next: usize,
}

impl ChaCha8 {
    #[inline]
    pub fn new(key: [u64; 4], stream: u64) -> Self {
        let row = |low: u64, high: u64| [low as u32, (low >> 32) as u32, high as u32, (high >> 32) as u32];
        let key = [row(key[0], key[1]), row(key[2], key[3])];
        ChaCha8 { key, stream, block: 0, words: [0; WORDS], next: WORDS }
    }

    #[inline]
    fn word(&mut self) -> u32 {
        if self.next == WORDS {
            self.refill();
        }
        let word = self.words[self.next];
        self.next += 1;
        word
    }

    #[inline(never)]
    fn refill(&mut self) {
        let counters = [self.block as u32, (self.block >> 32) as u32, self.stream as u32, (self.stream >> 32) as u32];
        let start = [CONSTANTS, self.key[0], self.key[1], counters].map(u32x4::from_array);
        let mut rows = start;
        for _ in 0..ROUNDS / 2 {
            quarter_rounds(&mut rows);
            turn(&mut rows, [1, 2, 3]);
            quarter_rounds(&mut rows);
            turn(&mut rows, [3, 2, 1]);
        }
        for (words, (row, start)) in self.words.chunks_exact_mut(4).zip(rows.iter().zip(&start)) {
            words.copy_from_slice(&(*row + *start).to_array());
        }
        (self.block, self.next) = (self.block.wrapping_add(1), 0);
    }
}

/// A round of all four columns at once. The compiler does not use vector instructions for plain arrays here.
#[inline(always)]
fn quarter_rounds([a, b, c, d]: &mut [u32x4; 4]) {
    for [first, second] in [[16, 12], [8, 7]] {
        *a += *b;
        *d = mixed(*d, *a, first);
        *c += *d;
        *b = mixed(*b, *c, second);
    }
}

/// Rotates the last three rows, so that diagonals become columns.
#[inline(always)]
fn turn(rows: &mut [u32x4; 4], by: [usize; 3]) {
    for (row, by) in rows[1..].iter_mut().zip(by) {
        let words = row.to_array();
        *row = u32x4::from_array(std::array::from_fn(|n| words[(n + by) % 4]));
    }
}

#[inline(always)]
fn mixed(a: u32x4, b: u32x4, by: u32) -> u32x4 {
    let both = a ^ b;
    both << by | both >> (32 - by)
}

impl TryRng for ChaCha8 {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        Ok(self.word())
    }

    #[inline]
    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        if self.next == WORDS {
            self.refill();
        }
        if self.next < WORDS - 1 {
            let (low, high) = (self.words[self.next], self.words[self.next + 1]);
            self.next += 2;
            return Ok(u64::from(low) | u64::from(high) << 32);
        }
        let low = self.word();
        Ok(u64::from(low) | u64::from(self.word()) << 32)
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        for bytes in bytes.chunks_mut(4) {
            bytes.copy_from_slice(&self.word().to_le_bytes()[..bytes.len()]);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use rand_chacha::ChaCha8Rng;
    use rand_core::{Rng as _, SeedableRng};

    use super::*;

    #[test]
    fn the_words_are_those_of_the_reference() {
        for (key, stream) in [([0; 4], 0), ([1, 2, 3, u64::MAX], 7), ([0x0123_4567_89ab_cdef; 4], u64::MAX)] {
            let bytes: Vec<u8> = key.iter().flat_map(|word: &u64| word.to_le_bytes()).collect();
            let mut reference = ChaCha8Rng::from_seed(bytes.try_into().expect("32 bytes"));
            reference.set_stream(stream);
            let mut own = ChaCha8::new(key, stream);
            for n in 0..200 {
                assert_eq!(own.next_u64(), reference.next_u64(), "{key:?} {stream} {n}");
            }
        }
    }
}
