//! A member's database: writes, commits, compaction and defragmentation.
//!
//! Changes are buffered in memory and committed together, every 100 ms or 10,000 changes. A commit takes two fsyncs and
//! the time to write its pages; applying entries waits for it. Commits are computed lazily ([`Database::settle`]), so
//! an idle database costs nothing.
//!
//! Models: etcd v3.6 server/storage/backend/{backend,batch_tx}.go, server/storage/mvcc/kvstore_compaction.go.

use std::collections::VecDeque;

use super::disk::Disk;
use super::pages::{PAGE, Pages};
use super::settings::EtcdSettings;
use kernel::{Duration, Instant, Seed, hash_bytes};

#[derive(Clone, Debug, Default)]
pub struct Database {
    pages: Pages,
    /// Number of changes since the last commit.
    changes: usize,
    /// Time of the next commit.
    due: Option<Instant>,
    /// End of the last commit.
    busy_until: Instant,
    commits: u64,
    /// Compacted records that are still in the file.
    compacted: VecDeque<Record>,
}

/// Context of an operation: member, time, costs and disk.
#[derive(Clone, Copy)]
pub struct Work<'a> {
    pub member: u8,
    pub now: Instant,
    /// Seed of the run.
    pub seed: Seed,
    pub settings: &'a EtcdSettings,
    /// The disk that holds the database file.
    pub disk: &'a Disk,
}

/// A record in the database.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Record {
    /// Main and sub revision.
    pub place: (u64, u32),
    pub bytes: u32,
}

/// How fast a member removes compacted records.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct CompactionPace {
    /// Records examined per step. – etcd: --compaction-batch-limit.
    pub batch: usize,
    /// etcd: --compaction-sleep-interval.
    pub pause: Duration,
}

impl CompactionPace {
    pub const DEFAULT: Self = CompactionPace { batch: 1_000, pause: COMPACTION_PAUSE };
}

/// Default pause between two steps. – etcd: CompactionSleepInterval.
pub const COMPACTION_PAUSE: Duration = Duration::from_millis(10);

impl Database {
    /// A file with these records.
    pub fn of(records: Vec<Record>) -> Self {
        let mut database = Database::default();
        database.pages.defragment(records.into_iter().map(|record| (record.place, record.bytes)));
        database
    }

    /// Size of the file as of the last commit. [bytes]
    #[inline]
    pub fn size(&self) -> u64 {
        self.pages.size()
    }

    /// Size without free pages. [bytes]
    pub fn in_use(&self) -> u64 {
        self.pages.in_use()
    }

    /// End of the running commit, for which applying entries waits.
    pub fn busy_until(&self) -> Instant {
        self.busy_until
    }

    /// Appends new records. They are committed with the next batch.
    pub fn write(&mut self, records: impl Iterator<Item = Record>, work: Work) {
        for Record { place, bytes } in records {
            self.pages.append(place, bytes);
            self.changes += 1;
        }
        self.changed(work);
    }

    /// Records a change other than a record (a lease, the consistent index).
    pub fn touch(&mut self, work: Work) {
        self.changes += 1;
        self.changed(work);
    }

    /// Performs the commit that was due by now, if any; returns its duration.
    #[inline]
    pub fn settle(&mut self, work: Work) -> Option<Duration> {
        let due = self.due.filter(|due| *due <= work.now)?;
        Some(self.commit(due, work))
    }

    /// Schedules records for removal that a compaction has removed from the store.
    pub fn add_compacted(&mut self, records: Vec<Record>) {
        match self.compacted.is_empty() {
            true => self.compacted = records.into(),
            false => self.compacted.extend(records),
        }
    }

    /// Removes a batch of compacted records and commits. Returns the duration, and whether more batches follow. A full
    /// batch is committed a second time, and only that commit makes its pages free; after a last batch that was not
    /// full, they become free with the next commit.
    pub(crate) fn compact_step(&mut self, batch: usize, work: Work) -> (Duration, bool) {
        let count = self.compacted.len().min(batch);
        if count == 0 {
            self.touch(work);
            return (Duration::ZERO, false);
        }
        self.pages.remove_all(self.compacted.drain(..count).map(|record| (record.place, record.bytes)));
        if self.compacted.is_empty() {
            self.compacted.shrink_to_fit();
        }
        let took = self.commit(work.now, work);
        match count == batch {
            true => (took + self.commit(work.now, work), true),
            false => (took, false),
        }
    }

    /// Commits immediately; returns the duration.
    pub fn force(&mut self, work: Work) -> Duration {
        self.commit(work.now, work)
    }

    /// Replaces the file by one that contains only these records; returns the duration.
    pub fn defragment(&mut self, records: Vec<Record>, work: Work) -> Duration {
        let live: u64 = self.pages.in_use();
        self.compacted.clear();
        (self.changes, self.due) = (0, None);
        self.pages.defragment(records.into_iter().map(|record| (record.place, record.bytes)));
        let costs = &work.settings.costs;
        work.disk.slowed(costs.commit.median(), costs.defrag_per_mib.fraction(live, 1 << 20))
    }

    fn changed(&mut self, work: Work) {
        let interval = work.settings.batch_interval.as_nanos().max(1);
        if self.changes >= work.settings.batch_limit {
            self.due = Some(work.now);
        } else if self.due.is_none() {
            self.due = Some(Instant::from_nanos((work.now.as_nanos() / interval + 1).saturating_mul(interval)));
        }
    }

    fn commit(&mut self, at: Instant, work: Work) -> Duration {
        let written = self.pages.commit();
        let mut rng = work.seed.rng(hash_bytes(b"etcd"), hash_bytes(b"commit"), u64::from(work.member), self.commits);
        self.commits += 1;
        (self.changes, self.due) = (0, None);
        let costs = &work.settings.costs;
        let written = costs.fsync_per_kib.times(u64::from(written) * PAGE / 1_024);
        let took = work.disk.slowed(costs.commit.sample(&mut rng), written);
        self.busy_until = self.busy_until.max(at) + took;
        took
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kernel::Latency;

    fn settings() -> EtcdSettings {
        let mut settings = EtcdSettings::default();
        settings.costs.commit = Latency::constant(4.0);
        settings.costs.fsync_per_kib = Duration::ZERO;
        settings
    }

    fn at<'a>(ms: u64, settings: &'a EtcdSettings, disk: &'a Disk) -> Work<'a> {
        Work { member: 0, now: Instant::START + Duration::from_millis(ms), seed: Seed(1), settings, disk }
    }

    fn record(revision: u64) -> Record {
        Record { place: (revision, 0), bytes: 1_000 }
    }

    #[test]
    fn changes_of_a_tenth_of_a_second_share_a_commit() {
        let settings = settings();
        let disk = Disk::default();
        let mut database = Database::default();
        database.write([record(2)].into_iter(), at(120, &settings, &disk));
        database.write([record(3)].into_iter(), at(190, &settings, &disk));
        assert_eq!(database.settle(at(199, &settings, &disk)), None);
        assert_eq!(database.settle(at(260, &settings, &disk)), Some(Duration::from_millis(4)));
        assert_eq!(database.busy_until(), at(204, &settings, &disk).now);
        assert_eq!(database.settle(at(900, &settings, &disk)), None, "nothing has changed");
    }

    #[test]
    fn ten_thousand_changes_do_not_wait() {
        let settings = settings();
        let disk = Disk::default();
        let mut database = Database::default();
        database.write((2..10_002).map(record), at(110, &settings, &disk));
        assert!(database.settle(at(110, &settings, &disk)).is_some());
    }

    #[test]
    fn a_slow_disk_makes_commits_slow() {
        let settings = settings();
        let mut disk = Disk::default();
        disk.slow_down(10.0);
        let mut database = Database::default();
        database.write([record(2)].into_iter(), at(0, &settings, &disk));
        assert_eq!(database.settle(at(100, &settings, &disk)), Some(Duration::from_millis(40)));
    }

    #[test]
    fn compaction_goes_in_steps() {
        let settings = settings();
        let disk = Disk::default();
        let mut database = Database::default();
        database.write((2..2_502).map(record), at(0, &settings, &disk));
        database.settle(at(100, &settings, &disk));
        let full = database.in_use();
        database.add_compacted((2..2_502).map(record).collect());
        let steps = (0..)
            .take_while(|_| database.compact_step(CompactionPace::DEFAULT.batch, at(200, &settings, &disk)).1)
            .count();
        assert_eq!(steps, 2, "and the third is the last");
        database.settle(at(300, &settings, &disk));
        database.force(at(400, &settings, &disk));
        assert!(database.in_use() < full / 10, "{} of {full}", database.in_use());
    }
}
