//! The event queue: a hierarchical timing wheel, each wheel 256 times as fine as the next.
//!
//! Entries due in the next milliseconds are sorted; later ones lie unsorted in buckets. Time never goes back, so an
//! entry only moves to finer wheels, a few times however many are queued. Entries contain their payload and move in
//! runs: at a million entries, cache misses cost more than copying.
//!
//! Order is (instant, lane, source, source's own counter). Shuffling replaces (lane, source) by a seeded hash of them,
//! which keeps the order of one source and mixes the sources: if the outcome changes, it depends on the order of
//! simultaneous events.

use std::cmp::Ordering;
use std::collections::BinaryHeap;

use super::random::hash_words;
use super::time::Instant;

/// Entries are sorted in spans of 2²⁴ ns, 17 ms. The steps of a request fit in one, and so never pass through a wheel.
const SPAN: u64 = 1 << (3 * DIGIT);
/// In a quiet run, a bucket of this wheel (4.3 s) is sorted at once, as most entries would be alone in their span.
/// Quiet means few entries in the bucket and few pushes since the last bucket: new entries of its time go to `late`,
/// which is slow when there are many.
const LONG_WHEEL: usize = 4;
const LONG_SPAN: u64 = 1 << (LONG_WHEEL as u32 * DIGIT);
const FEW_CHUNKS: usize = 8;
const FEW_PUSHES: u64 = 512;
/// A new entry goes straight into the sorted ones if fewer than this many are due before it, as for most messages.
const SOON: usize = 12;

/// A monotone priority queue of `T`.
#[derive(Clone, Debug)]
pub struct Queue<T> {
    /// Entries up to `horizon`, sorted in descending order.
    near: Vec<Entry<T>>,
    /// Entries up to `horizon` that were pushed after it had passed them, and were not due [`SOON`].
    late: BinaryHeap<Entry<T>>,
    /// Separates `near` and `late` (up to here) from `far` (after). It never goes back.
    horizon: Instant,
    far: Buckets<T>,
    /// The instant of the last pop; nothing may be queued before it.
    last: Instant,
    pushed: u64,
    /// The value of `pushed` when a bucket of [`LONG_WHEEL`] was last taken.
    pushed_earlier: u64,
    shuffle: Option<u64>,
}

impl<T> Default for Queue<T> {
    fn default() -> Self {
        Queue::new(None)
    }
}

impl<T> Queue<T> {
    /// `shuffle` is a seed that mixes the order of simultaneous events.
    pub fn new(shuffle: Option<u64>) -> Self {
        Queue {
            near: Vec::new(),
            late: BinaryHeap::new(),
            horizon: end_of_span(Instant::START, SPAN),
            far: Buckets::new(),
            last: Instant::START,
            pushed: 0,
            pushed_earlier: 0,
            shuffle,
        }
    }

    /// Queues `payload` at `at`, which must not lie before the last pop. `lane` orders kinds of sources inside an
    /// instant, `source` the sources of a kind; entries of one source keep their order.
    pub fn push(&mut self, at: Instant, lane: u8, source: u32, payload: T) {
        assert!(at >= self.last, "queued at {at:?}, before {:?}", self.last);
        let order = u64::from(lane) << 32 | u64::from(source);
        let tie = self.shuffle.map_or(order, |seed| hash_words(&[seed, order]));
        let sequence = self.pushed;
        self.pushed += 1;
        // Constructed in place: an entry is large, and this runs for every event.
        if at > self.horizon {
            self.far.room(self.horizon, at).push(Entry { at, tie, sequence, payload });
            return;
        }
        let earlier = self.near.iter().rev().take(SOON).take_while(|entry| (entry.at, entry.tie) <= (at, tie)).count();
        match earlier < SOON {
            true => self.near.insert(self.near.len() - earlier, Entry { at, tie, sequence, payload }),
            false => self.late.push(Entry { at, tie, sequence, payload }),
        }
    }

    /// Removes and returns the next entry with its instant.
    pub fn pop(&mut self) -> Option<(Instant, T)> {
        loop {
            if let Some(entry) = self.take() {
                self.last = entry.at;
                return Some((entry.at, entry.payload));
            }
            if !self.refill() {
                return None;
            }
        }
    }

    /// The instant of the next entry.
    pub fn next_at(&mut self) -> Option<Instant> {
        if let Some(entry) = self.look() {
            return Some(entry.at);
        }
        // Peeking must not move the horizon: everything pushed before the next entry would go to the `late` heap.
        if self.far.earliest.is_none() {
            let next = self.far.in_order().find_map(|bucket| bucket.iter().flatten().map(|entry| entry.at).min());
            self.far.earliest = next;
        }
        self.far.earliest
    }

    #[inline]
    fn late_is_next(&self) -> bool {
        self.late.peek().is_some_and(|late| self.near.last().is_none_or(|near| late > near))
    }

    #[inline]
    fn look(&self) -> Option<&Entry<T>> {
        if self.late_is_next() { self.late.peek() } else { self.near.last() }
    }

    #[inline]
    fn take(&mut self) -> Option<Entry<T>> {
        if self.late_is_next() { self.take_late() } else { self.near.pop() }
    }

    #[inline(never)]
    fn take_late(&mut self) -> Option<Entry<T>> {
        self.late.pop()
    }

    /// Moves the horizon to the next entries, which makes them near or late; false if there are none.
    #[inline(never)]
    fn refill(&mut self) -> bool {
        let Some((bucket, mut chunks)) = self.far.take_first() else { return false };
        let first = chunks.iter().flatten().map(|entry| entry.at).min().unwrap_or(self.horizon);
        let mut sparse = false;
        if bucket >> DIGIT == LONG_WHEEL {
            sparse = chunks.len() <= FEW_CHUNKS && self.pushed - self.pushed_earlier <= FEW_PUSHES;
            self.pushed_earlier = self.pushed;
        }
        self.horizon = end_of_span(first, if sparse { LONG_SPAN } else { SPAN });
        for mut chunk in chunks.drain(..) {
            for entry in chunk.drain(..) {
                if entry.at > self.horizon {
                    self.far.room(self.horizon, entry.at).push(entry);
                } else {
                    self.near.push(entry);
                }
            }
            self.far.spare.push(chunk);
        }
        self.near.sort_unstable();
        self.far.buckets[bucket] = chunks;
        true
    }
}

fn end_of_span(at: Instant, span: u64) -> Instant {
    Instant::from_nanos(at.as_nanos() | (span - 1))
}

#[derive(Clone, Debug)]
struct Entry<T> {
    at: Instant,
    tie: u64,
    sequence: u64,
    payload: T,
}

/// Reversed: `BinaryHeap` pops the greatest entry first.
impl<T> Ord for Entry<T> {
    fn cmp(&self, other: &Self) -> Ordering {
        (other.at, other.tie, other.sequence).cmp(&(self.at, self.tie, self.sequence))
    }
}

impl<T> PartialOrd for Entry<T> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<T> PartialEq for Entry<T> {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl<T> Eq for Entry<T> {}

/// Bits of an instant that one wheel resolves.
const DIGIT: u32 = 8;
const BUCKETS: usize = ((u64::BITS / DIGIT) as usize) << DIGIT;
/// Entries per chunk: enough for sequential reads, few enough that a bucket with one entry wastes little.
const CHUNK: usize = 32;

/// A piece of a bucket. Chunks instead of one growing vector: emptied chunks are reused while still in the cache.
type Chunk<T> = Vec<Entry<T>>;

/// Entries after a horizon, grouped by the highest digit in which their instants differ from it and by that digit's
/// value: a later bucket holds later entries. They stay in place when the horizon moves into the first bucket.
#[derive(Clone, Debug)]
struct Buckets<T> {
    buckets: Vec<Vec<Chunk<T>>>,
    /// One bit per bucket: whether it holds entries.
    occupied: [u64; BUCKETS / 64],
    /// Emptied chunks, for reuse.
    spare: Vec<Chunk<T>>,
    /// The instant of the first entry, if it is known. A session asks for it several times per event.
    earliest: Option<Instant>,
}

impl<T> Buckets<T> {
    fn new() -> Self {
        let buckets = std::iter::repeat_with(Vec::new).take(BUCKETS).collect();
        Buckets { buckets, occupied: [0; BUCKETS / 64], spare: Vec::new(), earliest: None }
    }

    /// A chunk with free space in the bucket of instant `at`.
    fn room(&mut self, horizon: Instant, at: Instant) -> &mut Chunk<T> {
        self.earliest = self.earliest.map(|earliest| earliest.min(at));
        let wheel = (at.as_nanos() ^ horizon.as_nanos()).ilog2() / DIGIT;
        let value = at.as_nanos() >> (wheel * DIGIT) & ((1 << DIGIT) - 1);
        let bucket = (wheel << DIGIT) as usize | value as usize;
        let chunks = &mut self.buckets[bucket];
        if chunks.last().is_none_or(|chunk| chunk.len() >= CHUNK) {
            self.occupied[bucket / 64] |= 1 << (bucket % 64);
            let mut chunk = self.spare.pop().unwrap_or_default();
            chunk.reserve_exact(CHUNK);
            chunks.push(chunk);
        }
        let last = chunks.len() - 1;
        &mut chunks[last]
    }

    /// Takes the content of the first occupied bucket; the caller returns the emptied vector.
    fn take_first(&mut self) -> Option<(usize, Vec<Chunk<T>>)> {
        self.earliest = None;
        let bucket = self.occupied_from(0)?;
        self.occupied[bucket / 64] &= !(1 << (bucket % 64));
        Some((bucket, std::mem::take(&mut self.buckets[bucket])))
    }

    fn in_order(&self) -> impl Iterator<Item = &Vec<Chunk<T>>> {
        let occupied = std::iter::successors(self.occupied_from(0), |bucket| self.occupied_from(bucket + 1));
        occupied.map(|bucket| &self.buckets[bucket])
    }

    fn occupied_from(&self, bucket: usize) -> Option<usize> {
        let mut word = bucket / 64;
        let mut bits = self.occupied.get(word)? & (u64::MAX << (bucket % 64));
        while bits == 0 {
            word += 1;
            bits = *self.occupied.get(word)?;
        }
        Some(word * 64 + bits.trailing_zeros() as usize)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::super::{Duration, Seed};
    use super::*;

    fn at(ns: u64) -> Instant {
        Instant::from_nanos(ns)
    }

    #[test]
    fn ties_come_by_lane_then_source_then_age() {
        let mut queue = Queue::new(None);
        queue.push(at(5), 1, 0, "lane 1");
        queue.push(at(5), 0, 2, "source 2");
        queue.push(at(5), 0, 1, "source 1, first");
        queue.push(at(5), 0, 1, "source 1, second");
        queue.push(at(4), 9, 9, "earlier");
        let order: Vec<_> = std::iter::from_fn(|| queue.pop().map(|(_, payload)| payload)).collect();
        assert_eq!(order, ["earlier", "source 1, first", "source 1, second", "source 2", "lane 1"]);
    }

    #[test]
    fn shuffling_keeps_the_order_of_one_source() {
        let mut seen = BTreeSet::new();
        for seed in 0..20 {
            let mut queue = Queue::new(Some(seed));
            for (source, label) in [(1, "a1"), (1, "a2"), (2, "b1"), (2, "b2")] {
                queue.push(at(5), 0, source, label);
            }
            let order: Vec<_> = std::iter::from_fn(|| queue.pop().map(|(_, payload)| payload)).collect();
            let place = |label| order.iter().position(|seen| *seen == label);
            assert!(place("a1") < place("a2") && place("b1") < place("b2"), "{order:?}");
            seen.insert(order);
        }
        assert_eq!(seen.len(), 2, "both orders of the sources occur");
    }

    #[test]
    fn a_look_ahead_forbids_no_earlier_push() {
        let mut queue = Queue::new(None);
        for instant in [Instant::NEVER, at(10_000_000_000), at(70_000), at(0)] {
            queue.push(instant, 0, 0, ());
            assert_eq!(queue.next_at(), Some(instant));
        }
        let order: Vec<_> = std::iter::from_fn(|| queue.pop().map(|(at, ())| at)).collect();
        assert_eq!(order, [at(0), at(70_000), at(10_000_000_000), Instant::NEVER]);
    }

    #[test]
    #[should_panic(expected = "before t=0.000000005s")]
    fn the_past_is_closed() {
        let mut queue = Queue::new(None);
        queue.push(at(5), 0, 0, ());
        queue.pop();
        queue.push(at(4), 0, 0, ());
    }

    /// Compares with a sorted set. Forks are taken during the run and replace the original.
    #[test]
    fn agrees_with_a_sorted_set_over_random_operations() {
        for (round, shuffle) in [(0, None), (1, Some(9)), (2, None), (3, Some(4))] {
            let mut rng = Seed(3).rng(0, 0, 0, round);
            let mut queue = Queue::new(shuffle);
            let mut now = at(0);
            let mut model: BTreeSet<(Instant, u64, u64)> = BTreeSet::new();
            for sequence in 0..40_000u64 {
                match rng.below(if sequence / 8_000 % 2 == 0 { 8 } else { 16 }) {
                    0..5 => {
                        let reach = [1, 40, 3_000, 200_000, 5_000_000, 10_000_000_000][rng.below(6) as usize];
                        let instant = now + Duration::from_nanos(rng.below(reach));
                        let lane = rng.below(3) as u8;
                        let source = rng.below(4) as u32;
                        let order = u64::from(lane) << 32 | u64::from(source);
                        let tie = shuffle.map_or(order, |seed| hash_words(&[seed, order]));
                        queue.push(instant, lane, source, sequence);
                        model.insert((instant, tie, sequence));
                    }
                    5 | 6 => assert_eq!(queue.next_at(), model.first().map(|entry| entry.0)),
                    7 if rng.below(100) == 0 => queue = queue.clone(),
                    _ => {
                        let expected = model.pop_first();
                        assert_eq!(queue.pop(), expected.map(|(at, _, id)| (at, id)));
                        now = expected.map_or(now, |entry| entry.0);
                    }
                }
            }
        }
    }
}
