//! The free pages of a database file.
//!
//! Models: bbolt v1.4 internal/freelist/hashmap.go.

use std::collections::BTreeSet;

/// Consecutive pages.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Run {
    pub(super) start: u32,
    pub(super) pages: u32,
}

/// Free pages, as runs. Every commit frees and takes several.
#[derive(Clone, Debug, Default)]
pub(super) struct FreeList {
    /// By page: the length of the free run that starts or ends there, otherwise 0.
    edges: Vec<u32>,
    /// The starts of runs of 1, 2, … pages.
    short: [PageSet; SHORT],
    /// Length and start of the other runs.
    long: BTreeSet<(u32, u32)>,
    pages: u32,
}

const SHORT: usize = 16;

impl FreeList {
    /// Number of free pages.
    pub(super) fn pages(&self) -> u32 {
        self.pages
    }

    /// Frees pages, and joins them with free neighbours.
    pub(super) fn put(&mut self, Run { start, pages }: Run) {
        let end = start + pages;
        if self.edges.len() <= end as usize {
            self.edges.resize(end as usize + 1, 0);
        }
        let before = start.checked_sub(1).map_or(0, |page| self.edges[page as usize]);
        let behind = self.edges[end as usize];
        self.mark(start - before, before, false);
        self.mark(end, behind, false);
        self.mark(start - before, before + pages + behind, true);
        self.pages += pages;
    }

    /// Takes pages from the first of the shortest runs that are long enough.
    pub(super) fn take(&mut self, pages: u32) -> Option<Run> {
        let mut short = self.short.iter().zip(1..).skip(pages as usize - 1);
        let short = short.find_map(|(starts, length)| Some((length, starts.first()?)));
        let (length, start) = short.or_else(|| self.long.range((pages, 0)..).next().copied())?;
        self.mark(start, length, false);
        self.mark(start + pages, length - pages, true);
        self.pages -= pages;
        Some(Run { start, pages })
    }

    /// Adds or removes a run, unless it is empty.
    #[inline]
    fn mark(&mut self, start: u32, length: u32, free: bool) {
        let Some(last) = length.checked_sub(1) else { return };
        for edge in [start, start + last] {
            self.edges[edge as usize] = if free { length } else { 0 };
        }
        match (self.short.get_mut(last as usize), free) {
            (Some(starts), _) => starts.set(start, free),
            (None, true) => drop(self.long.insert((length, start))),
            (None, false) => drop(self.long.remove(&(length, start))),
        }
    }
}

/// A bit for each page; on each further level, a bit for each word below that is not zero.
#[derive(Clone, Debug, Default)]
struct PageSet([Vec<u64>; 3]);

impl PageSet {
    fn set(&mut self, page: u32, mut member: bool) {
        let mut place = page as usize;
        for words in &mut self.0 {
            let bit = place % 64;
            place /= 64;
            if words.len() <= place {
                words.resize(place + 1, 0);
            }
            let before = words[place];
            words[place] = before & !(1 << bit) | u64::from(member) << bit;
            member = words[place] != 0;
            if member == (before != 0) {
                return;
            }
        }
    }

    fn first(&self) -> Option<u32> {
        let top = self.0[2].iter().position(|word| *word != 0)?;
        Some(self.0.iter().rfold(top, |place, words| place * 64 + words[place].trailing_zeros() as usize) as u32)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kernel::Seed;

    #[test]
    fn pages_come_from_the_first_of_the_shortest_runs_that_fit() {
        // Across a word of each level.
        const FIRST: u32 = 64 * 64 * 64 - 300;
        let mut rng = Seed(1).rng(0, 0, 0, 0);
        let (mut list, mut free) = (FreeList::default(), [false; 600]);
        let mut taken: Vec<Run> = (0..200).map(|n| Run { start: FIRST + 3 * n, pages: 3 }).collect();
        for _ in 0..3_000 {
            let frees = !taken.is_empty() && rng.below(2) == 0;
            let run = if frees {
                let run = taken.swap_remove(rng.below(taken.len() as u64) as usize);
                list.put(run);
                run
            } else {
                let (pages, mut end) = (1 + rng.below(20) as u32, FIRST);
                let runs = free.chunk_by(|a, b| a == b).filter_map(|run| {
                    let length = run.len() as u32;
                    end += length;
                    (run[0] && length >= pages).then_some((length, end - length))
                });
                let expected = runs.min().map(|(_, start)| Run { start, pages });
                assert_eq!(list.take(pages), expected);
                let Some(run) = expected else { continue };
                taken.push(run);
                run
            };
            free[(run.start - FIRST) as usize..][..run.pages as usize].fill(frees);
            assert_eq!(list.pages() as usize, free.iter().filter(|free| **free).count());
        }
    }
}
