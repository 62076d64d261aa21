//! A member's disk as seen by the write-ahead log: one write with its fsync at a time.
//!
//! Writes that are requested during an fsync share the next one; this batching lets etcd commit more often than its
//! disk can sync. A database commit at the same time slows the fsync down, because both share the device.
//!
//! A full disk has a delayed effect: the current segment of the log was preallocated, and the database uses its free
//! pages. When the next segment is created, or the database file must grow, the write fails with ENOSPC and the process
//! exits ("failed to save Raft hard state and entries", "failed to commit tx": both fatal). It exits again after each
//! start until space is available.
//!
//! Models: etcd v3.6 server/storage/wal/wal.go (`Save`, `sync`, `cut`), server/etcdserver/raft.go (`start`),
//! server/storage/backend/batch_tx.go (`commit`).
//! Left out, in the limits as "Reading from disk takes no time": reads from disk.
//! Left out, in the limits as "the log has no segment files": their names.

use super::settings::EtcdCosts;
use kernel::{Duration, Instant, Seed, hash_bytes};

/// Size of a preallocated segment of the log. – constant; etcd: SegmentSizeBytes, 64 MB.
const SEGMENT: u64 = 64 * 1_000 * 1_000;

#[derive(Clone, Debug)]
pub struct Disk {
    /// Start of the running fsync.
    busy_since: Option<Instant>,
    /// Number of fsyncs started.
    syncs: u64,
    /// Fsync duration relative to the settings. [factor]
    slowness: f64,
    /// Write duration per byte relative to the settings. [factor]
    narrowness: f64,
    /// No space left.
    full: bool,
    /// A write failed for lack of space.
    failed: bool,
    /// The database in memory is larger than its file, which cannot grow.
    owed: bool,
    /// Bytes of log written so far, to find out when the next segment starts.
    logged: u64,
}

impl Default for Disk {
    fn default() -> Self {
        Disk {
            busy_since: None,
            syncs: 0,
            slowness: 1.0,
            narrowness: 1.0,
            full: false,
            failed: false,
            owed: false,
            logged: 0,
        }
    }
}

impl Disk {
    /// Whether an fsync is running.
    pub fn is_busy(&self) -> bool {
        self.busy_since.is_some()
    }

    /// Whether no fault affects it.
    #[inline]
    pub fn is_healthy(&self) -> bool {
        (self.slowness, self.narrowness) == (1.0, 1.0) && !(self.full || self.failed)
    }

    /// The duration of a write of `bytes` with its fsync that delays no other; `commit` as for [`start`](Self::start).
    pub fn beside(
        &mut self,
        bytes: usize,
        member: u8,
        (now, commit): (Instant, Instant),
        seed: Seed,
        costs: &EtcdCosts,
    ) -> Duration {
        self.logged += bytes as u64;
        self.duration(bytes, member, (now, commit), seed, costs)
    }

    /// Starts a write of `bytes` with its fsync; returns the duration. Until `commit` the database commits on the same
    /// device, which adds half of that time.
    pub fn start(
        &mut self,
        bytes: usize,
        member: u8,
        (now, commit): (Instant, Instant),
        seed: Seed,
        costs: &EtcdCosts,
    ) -> Duration {
        debug_assert!(!self.is_busy(), "one fsync at a time");
        self.busy_since = Some(now);
        // If the segment cannot be created, it is tried again after the next start.
        let logged = self.logged + bytes as u64;
        if self.full && logged / SEGMENT > self.logged / SEGMENT {
            self.failed = true;
        } else {
            self.logged = logged;
        }
        self.duration(bytes, member, (now, commit), seed, costs)
    }

    /// The duration of the next write with its fsync.
    fn duration(
        &mut self,
        bytes: usize,
        member: u8,
        (now, commit): (Instant, Instant),
        seed: Seed,
        costs: &EtcdCosts,
    ) -> Duration {
        let mut rng = seed.rng(hash_bytes(b"etcd"), hash_bytes(b"fsync"), u64::from(member), self.syncs);
        self.syncs += 1;
        let written = costs.fsync_per_kib.fraction(bytes as u64, 1_024);
        self.slowed(costs.fsync.sample(&mut rng), written) + commit.since(now).fraction(1, 2)
    }

    /// Completes the fsync; returns how long it took.
    pub fn finish(&mut self, now: Instant) -> Duration {
        self.busy_since.take().map_or(Duration::ZERO, |since| now.since(since))
    }

    /// Drops the running write when the process dies.
    pub fn abandon(&mut self) {
        self.busy_since = None;
    }

    /// Multiplies the duration of fsyncs by `factor`; 1 is healthy.
    pub fn slow_down(&mut self, factor: f64) {
        self.slowness = factor.max(0.0);
    }

    /// Multiplies the duration of writing bytes by `factor`; 1 is healthy.
    pub fn narrow(&mut self, factor: f64) {
        self.narrowness = factor.max(0.0);
    }

    /// Sets whether the disk is full.
    pub fn fill(&mut self, full: bool) {
        self.full = full;
        self.failed &= full;
        self.owed &= full;
    }

    /// Records a database commit; `grows`: the file needs more pages than it has.
    pub fn commit(&mut self, grows: bool) {
        self.owed |= self.full && grows;
        self.failed |= self.owed;
    }

    /// Whether a write has failed for lack of space; resets the flag.
    pub fn take_failure(&mut self) -> bool {
        std::mem::take(&mut self.failed)
    }

    /// The duration of an operation that takes `sync` for fsyncs and `written` for bytes on a healthy disk.
    pub fn slowed(&self, sync: Duration, written: Duration) -> Duration {
        if (self.slowness, self.narrowness) == (1.0, 1.0) {
            return sync + written;
        }
        let ms = sync.as_millis_f64() * self.slowness + written.as_millis_f64() * self.narrowness;
        Duration::from_millis_f64(ms)
    }

    /// Number of fsyncs started so far.
    #[cfg(test)]
    pub fn syncs(&self) -> u64 {
        self.syncs
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kernel::Latency;

    const AT_ONCE: (Instant, Instant) = (Instant::START, Instant::START);

    #[test]
    fn an_fsync_takes_its_draw_plus_its_bytes_times_the_disk_s_slowness() {
        let costs = EtcdCosts {
            fsync: Latency::constant(2.0),
            fsync_per_kib: Duration::from_micros(100),
            ..EtcdCosts::default()
        };
        let mut disk = Disk::default();
        let took = disk.start(2_048, 0, AT_ONCE, Seed(1), &costs);
        assert_eq!(took, Duration::from_micros(2_200));
        assert!(disk.is_busy());
        assert_eq!(disk.finish(Instant::START + took), took);
        disk.slow_down(10.0);
        assert_eq!(disk.start(0, 0, AT_ONCE, Seed(1), &costs), Duration::from_millis(20));
        disk.abandon();
        assert!(!disk.is_busy());
    }

    #[test]
    fn a_commit_of_the_database_is_in_the_way() {
        let costs = EtcdCosts { fsync: Latency::constant(2.0), ..EtcdCosts::default() };
        let until = Instant::START + Duration::from_millis(6);
        let took = Disk::default().start(0, 0, (Instant::START, until), Seed(1), &costs);
        assert_eq!(took, Duration::from_millis(5));
    }
}
