//! The layout of the database file, as bbolt's: pages, a B+ tree ordered by revision, and free pages.
//!
//! Records are appended in order of their revisions: the last leaf grows until it is split at 90 % of a page. Every
//! commit writes the changed leaves, the branches above them and the root to free pages or to the end of the file;
//! their old pages become free with the next commit. Pages never move: removing records leaves holes, and only
//! [`Pages::defragment`] makes the file smaller.
//!
//! Leaves are stored individually, each with the number and size of its records; branches are only counted.
//!
//! Models: bbolt v1.4 node.go (`splitTwo`, `splitIndex`, `rebalance`); etcd v3.6
//! server/storage/backend/{backend,batch_tx}.go.
//! Left out, in the limits as "Leases and members take one page": the small buckets beside `key`.

use std::collections::BTreeMap;
use std::ops::Bound;

use super::free_list::{FreeList, Run};

/// Size of a page. [bytes]
pub const PAGE: u64 = 4_096;
/// A page's header. [bytes]
const HEADER: u32 = 16;
/// Overhead of a record in a leaf: the page element (16) and the revision that is its key (17). [bytes]
const ELEMENT: u32 = 16 + 17;
/// A page is filled to 90 %. [bytes]
const FILL: u32 = 3_686;
/// Minimum number of records in a leaf that is split off.
const MIN_KEYS: usize = 2;
/// Number of references in a branch page, 90 % full.
const FANOUT: u64 = 111;

/// The key of a record: its main and sub revision.
pub type Place = (u64, u32);

/// The database file of a member.
#[derive(Clone, Debug)]
pub struct Pages {
    leaves: BTreeMap<Place, Leaf>,
    /// The number of leaves at which their map is built anew.
    rebuild_at: usize,
    /// The records of the last leaf, including uncommitted ones.
    tail: Vec<(Place, u32)>,
    /// The pages of the last leaf.
    tail_run: Option<Run>,
    /// Leaves from which records were removed since the last commit.
    touched: Vec<Place>,
    tail_touched: bool,
    branches: Vec<Run>,
    /// The page with the buckets, which every commit writes.
    root: Run,
    free: FreeList,
    /// Pages that become free with the next commit.
    pending: Vec<Run>,
    /// Number of pages in the file.
    high: u32,
}

/// A complete leaf.
#[derive(Clone, Copy, Debug)]
struct Leaf {
    run: Run,
    records: u32,
    bytes: u32,
    /// Whether it is among [`Pages::touched`].
    touched: bool,
}

impl Default for Pages {
    fn default() -> Self {
        // A new file of etcd: two meta pages, the root, the previous root, and a free page.
        let page = |start| Run { start, pages: 1 };
        let mut free = FreeList::default();
        free.put(page(4));
        Pages {
            leaves: BTreeMap::new(),
            rebuild_at: 1_000,
            tail: Vec::new(),
            tail_run: None,
            touched: Vec::new(),
            tail_touched: false,
            branches: Vec::new(),
            root: page(2),
            free,
            pending: vec![page(3)],
            high: 5,
        }
    }
}

impl Pages {
    /// Size of the file. [bytes]
    pub fn size(&self) -> u64 {
        u64::from(self.high) * PAGE
    }

    /// Size without free pages. [bytes]
    pub fn in_use(&self) -> u64 {
        u64::from(self.high - self.free.pages()) * PAGE
    }

    /// Appends a record, which must be the newest; `bytes` is the size of its value.
    pub fn append(&mut self, place: Place, bytes: u32) {
        self.tail.push((place, bytes + ELEMENT));
        self.tail_touched = true;
    }

    /// Removes records; one search serves those that follow each other in a leaf.
    pub(super) fn remove_all(&mut self, records: impl Iterator<Item = (Place, u32)>) {
        let mut records = records.peekable();
        while let Some((place, bytes)) = records.next() {
            let tail = self.tail.first().map(|(first, _)| *first);
            if tail.is_some_and(|first| first <= place) {
                self.tail.retain(|(other, _)| *other != place);
                self.tail_touched = true;
                continue;
            }
            let after = self.leaves.range((Bound::Excluded(place), Bound::Unbounded)).next().map(|(first, _)| *first);
            let end = after.or(tail).unwrap_or((u64::MAX, 0));
            let Some((first, leaf)) = self.leaves.range_mut(..=place).next_back() else { continue };
            let mut next = Some(bytes);
            while let Some(bytes) = next {
                leaf.records = leaf.records.saturating_sub(1);
                leaf.bytes = leaf.bytes.saturating_sub(bytes + ELEMENT);
                next = records.next_if(|(place, _)| (*first..end).contains(place)).map(|(_, bytes)| bytes);
            }
            if !std::mem::replace(&mut leaf.touched, true) {
                self.touched.push(*first);
            }
        }
    }

    /// Writes the changes; returns the number of pages written.
    pub fn commit(&mut self) -> u32 {
        for run in self.pending.drain(..) {
            self.free.put(run);
        }
        let dirty = self.tail_touched || !self.touched.is_empty();
        let mut written = self.write_touched() + self.write_tail();
        if dirty {
            written += self.write_branches();
        }
        self.pending.push(self.root);
        self.root = self.allocate(1);
        written + 1
    }

    /// Copies the records, ordered by their keys, into a new file; returns its number of pages.
    pub fn defragment(&mut self, records: impl Iterator<Item = (Place, u32)>) -> u32 {
        let mut fresh = Pages::default();
        for (place, bytes) in records {
            fresh.append(place, bytes);
            if fresh.tail.len() >= 4_096 {
                fresh.split_tail();
            }
        }
        fresh.commit();
        // Free pages are computed when the new file is opened.
        std::mem::take(&mut fresh.pending).into_iter().for_each(|run| fresh.free.put(run));
        *self = fresh;
        self.high
    }

    fn write_tail(&mut self) -> u32 {
        if !self.tail_touched {
            return 0;
        }
        self.tail_touched = false;
        self.pending.extend(self.tail_run.take());
        let mut written = self.split_tail();
        if !self.tail.is_empty() {
            let bytes: u32 = self.tail.iter().map(|(_, bytes)| bytes).sum();
            let run = self.allocate(pages(bytes));
            written += run.pages;
            self.tail_run = Some(run);
        }
        written
    }

    /// Splits leaves off the tail while it exceeds a page and has enough records for two leaves.
    fn split_tail(&mut self) -> u32 {
        let mut written = 0;
        let mut done = 0;
        let mut rest: u32 = self.tail.iter().map(|(_, bytes)| bytes).sum();
        while self.tail.len() - done > 2 * MIN_KEYS && HEADER + rest >= PAGE as u32 {
            let (count, bytes) = split(&self.tail[done..]);
            let run = self.allocate(pages(bytes));
            written += run.pages;
            self.leaves.insert(self.tail[done].0, Leaf { run, records: count as u32, bytes, touched: false });
            done += count;
            rest -= bytes;
        }
        self.tail.drain(..done);
        // A tree that grows at its end has half-empty nodes; one that is built at once has full ones.
        if self.leaves.len() > self.rebuild_at {
            self.leaves = std::mem::take(&mut self.leaves).into_iter().collect();
            self.rebuild_at = self.leaves.len() * 5 / 4;
        }
        written
    }

    /// Writes the leaves that lost records; nearly empty ones are merged with their neighbour.
    fn write_touched(&mut self) -> u32 {
        let mut written = 0;
        let mut touched = std::mem::take(&mut self.touched);
        touched.sort_unstable();
        for first in touched {
            let Some(leaf) = self.leaves.get(&first).copied() else { continue };
            self.pending.push(leaf.run);
            if leaf.records == 0 {
                self.leaves.remove(&first);
                continue;
            }
            let lonely = leaf.records <= 1 || HEADER + leaf.bytes <= PAGE as u32 / 4;
            let neighbour = self.leaves.range(..first).next_back().map(|(place, leaf)| (*place, *leaf));
            let (place, records, bytes) = match neighbour {
                Some((place, other)) if lonely => {
                    self.pending.push(other.run);
                    self.leaves.remove(&first);
                    (place, other.records + leaf.records, other.bytes + leaf.bytes)
                }
                _ => (first, leaf.records, leaf.bytes),
            };
            let run = self.allocate(pages(bytes));
            written += run.pages;
            self.leaves.insert(place, Leaf { run, records, bytes, touched: false });
        }
        written
    }

    /// Writes the branches above the last leaf, and new ones if the existing ones are full.
    fn write_branches(&mut self) -> u32 {
        let mut needed = 0;
        let mut depth = 0;
        let mut level = self.leaves.len() as u64 + u64::from(!self.tail.is_empty());
        while level > 1 {
            level = level.div_ceil(FANOUT);
            needed += level as usize;
            depth += 1;
        }
        while self.branches.len() > needed {
            self.pending.extend(self.branches.pop());
        }
        let rewritten = depth.min(self.branches.len());
        let keep = self.branches.len() - rewritten;
        self.pending.extend(self.branches.drain(keep..));
        let mut written = 0;
        while self.branches.len() < needed {
            let run = self.allocate(1);
            self.branches.push(run);
            written += 1;
        }
        written
    }

    fn allocate(&mut self, pages: u32) -> Run {
        self.free.take(pages).unwrap_or_else(|| {
            let run = Run { start: self.high, pages };
            self.high += pages;
            run
        })
    }
}

/// How many of the records go into the first leaf, and their size.
fn split(records: &[(Place, u32)]) -> (usize, u32) {
    let mut size = HEADER;
    let mut count = 0;
    for (i, (_, bytes)) in records[..records.len() - MIN_KEYS].iter().enumerate() {
        count = i;
        if i >= MIN_KEYS && size + bytes > FILL {
            break;
        }
        size += bytes;
    }
    let count = count.max(1);
    (count, records[..count].iter().map(|(_, bytes)| bytes).sum())
}

/// Number of pages for records of this size.
fn pages(bytes: u32) -> u32 {
    (HEADER + bytes).div_ceil(PAGE as u32)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Writes `puts` records with keys of 20 bytes, `batch` per commit.
    fn fill(pages: &mut Pages, from: u64, puts: u64, value: u32, batch: u64) {
        for n in 0..puts {
            pages.append((from + n, 0), value + if value < 128 { 32 } else { 33 });
            if n % batch == batch - 1 {
                pages.commit();
            }
        }
        pages.commit();
    }

    fn close(measured: u64, recorded: u64, percent: u64) {
        let off = measured.abs_diff(recorded);
        assert!(off * 100 <= recorded * percent, "{measured} instead of {recorded}");
    }

    /// Recorded from etcd 3.6.13: size after a number of puts with values of one size, and growth per put.
    #[test]
    fn a_file_grows_as_recorded() {
        for (value, puts, recorded) in [
            (100, 10_000, 1_912_832),
            (256, 1_000, 401_408),
            (500, 5_600, 3_858_432),
            (1_024, 20_000, 27_693_056),
            (10_240, 2_000, 25_092_096),
            (20_000, 500, 10_407_936),
            (102_400, 300, 35_254_272),
        ] {
            let mut pages = Pages::default();
            fill(
                &mut pages,
                2,
                puts,
                value,
                match value {
                    0..10_000 => 200,
                    10_000..100_000 => 50,
                    _ => 10,
                },
            );
            println!("{value}: {} of {recorded}, in use {}", pages.size(), pages.in_use());
            close(pages.size(), recorded, 6);
        }
    }

    #[test]
    fn compaction_frees_inside_the_file_and_defragmentation_shrinks_it() {
        let mut pages = Pages::default();
        fill(&mut pages, 2, 6_000, 1_024, 100);
        let full = pages.size();
        for revision in 2..5_002 {
            pages.remove_all([((revision, 0), 1_057)].into_iter());
            if revision % 1_000 == 0 {
                pages.commit();
            }
        }
        pages.commit();
        pages.commit();
        assert!(pages.size() < full + full / 50);
        close(pages.in_use(), 1_409_024, 5);
        fill(&mut pages, 6_002, 200, 1_024, 100);
        assert!(pages.size() < full + full / 50, "freed pages are used again");
        pages.defragment((5_002..6_202).map(|revision| ((revision, 0), 1_057)));
        close(pages.size(), 1_679_360, 5);
        close(pages.in_use(), 1_671_168, 5);
    }

    #[test]
    fn an_empty_file_has_five_pages() {
        let pages = Pages::default();
        assert_eq!((pages.size(), pages.in_use()), (20_480, 16_384));
    }

    #[test]
    fn neighbouring_runs_become_one() {
        let mut free = FreeList::default();
        for start in [4, 8, 6] {
            free.put(Run { start, pages: 2 });
        }
        assert_eq!(free.take(6), Some(Run { start: 4, pages: 6 }));
        assert_eq!(free.take(1), None);
    }
}
