//! Samples of a run over time, as a monitoring system would take them: sizes, latencies, etcd's leaders.
//!
//! The sampler reads counters and gauges of the world and changes nothing, so a run is the same with and without it. It
//! starts with a sample every 50 ms of virtual time. When there are too many, neighbours are merged and the interval
//! grows, so that a run of any length keeps between 200 and 1,200 samples. Merging loses no observation: counts are
//! added, of pending proposals the maximum is kept, of sizes the last value.
//!
//! Leaders are always looked at every 50 ms and kept as periods, because an election is short.

use std::sync::Arc;

use diagnosis::evidence::LargestKind;
use wavetank_engine::etcd::AlarmKind;
use wavetank_engine::kernel::{Duration, Instant, Spread};
use wavetank_engine::trace::TraceLevel;
use wavetank_engine::{Process, World};
use wavetank_reports::account::Steps;

use super::Nanos;
use super::usage::Usage;

#[derive(Clone, Debug)]
pub struct Sampler {
    /// Index into [`INTERVALS`].
    interval: usize,
    /// Time of the next look, and end of the current sample. [ns since zero]
    next_look: Nanos,
    next_sample: Nanos,
    zero: Instant,
    samples: Vec<Arc<Sample>>,
    /// Counters at the end of the last sample.
    counted: Counted,
    /// Maximum of pending proposals since then, by member.
    pending: Vec<u64>,
    leaderships: Vec<Leadership>,
    /// Whether etcd's alarm `NOSPACE` is on; empty if it never was.
    pub(super) etcd_is_full: Steps<bool>,
    /// What has filled etcd, for each time that the alarm has come on.
    pub(super) largest_kinds: Vec<LargestKind>,
    /// The sum of DNS queries at the start, and at the end of each sample in which it has grown.
    dns_queries: Vec<(Nanos, u64)>,
    pub(super) usage: Usage,
}

/// Observations of one interval.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sample {
    /// End of the interval. [ns since zero]
    pub end: Nanos,
    /// The members of etcd; later samples may have more.
    pub members: Vec<MemberSample>,
    /// Latencies of read requests to the API server.
    pub reads: Spread,
    /// Latencies of other requests to the API server.
    pub writes: Spread,
    /// Opened watches.
    pub watches: u64,
    /// Requests that failed on the server's side: 429, or 500 and above.
    pub errors: u64,
    pub servers: ServerSample,
    /// A sample for each API server, without `members`. Empty if there is only one server.
    pub replicas: Vec<Sample>,
}

/// What the API servers use and have.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ServerSample {
    /// CPU time of all. [ns]
    pub cpu: Nanos,
    /// Of all, at the end. [millicores]
    pub cores: u64,
    /// Maximum of the fullest one. [bytes]
    pub memory: u64,
    /// Of each, at the end. [bytes]
    pub memory_limit: u64,
    /// Maximum number of requests that wait for seats.
    pub waiting: u64,
    /// Requests that got 429 for lack of seats.
    pub rejected: u64,
    /// Processes that were killed for lack of memory.
    pub killed: u64,
}

impl ServerSample {
    /// The mean use of CPU, if the sample has this length. [millicores]
    pub fn millicores(&self, length: Nanos) -> u64 {
        (u128::from(self.cpu) * 1_000 / u128::from(length.max(1))) as u64
    }
}

/// Observations of one etcd member.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MemberSample {
    /// Whether it was running at the end.
    pub running: bool,
    /// Size of its database file at the end. [bytes]
    pub size: u64,
    /// Used part of the database file at the end. [bytes]
    pub in_use: u64,
    /// Maximum of pending proposals.
    pub pending: u64,
    /// Durations of the fsyncs of its WAL.
    pub fsyncs: Spread,
    /// Durations of the commits of its database.
    pub commits: Spread,
}

/// A period with one leader, or without any.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leadership {
    /// [ns since zero]
    pub from: Nanos,
    /// The leading member; `None` without a leader.
    pub leader: Option<u8>,
    /// The leader's term; without a leader, the last one.
    pub term: u64,
}

/// Values of the counters at an instant.
#[derive(Clone, Debug, Default)]
struct Counted {
    members: Vec<(Spread, Spread)>,
    reads: Spread,
    writes: Spread,
    watches: u64,
    errors: u64,
    servers: ServerSample,
    replicas: Vec<Counted>,
}

const MS: Nanos = 1_000_000;
const S: Nanos = 1_000 * MS;
/// Possible intervals; each is a multiple of the one before.
const INTERVALS: [Nanos; 13] =
    [50 * MS, 100 * MS, 500 * MS, S, 5 * S, 10 * S, 30 * S, 60 * S, 300 * S, 600 * S, 1_800 * S, 3_600 * S, 86_400 * S];
/// The first interval of a run that asks for outcomes only, and keeps no trace for charts.
const COARSE: Nanos = 60 * S;
/// Limit on stored samples. It is divisible by the number of samples that are merged into one of the next interval.
const SAMPLES: usize = 1_200;
/// Limit on stored periods; beyond it, those shorter than a sample are dropped.
const LEADERSHIPS: usize = 2_000;

/// Adds the state of etcd's alarm `NOSPACE`, as the member with the most entries knows it. Returns whether the alarm
/// has come on.
pub(super) fn note_alarm(steps: &mut Steps<bool>, world: &World, at: Nanos) -> bool {
    let latest = world.etcd().iter().max_by_key(|member| (member.running(), member.applied_index()));
    let is_on = latest.is_some_and(|member| member.store().members().alarmed(AlarmKind::NoSpace));
    let was_on = steps.last().is_some_and(|was_on| *was_on);
    if is_on || was_on {
        steps.set(at, is_on);
    }
    is_on && !was_on
}

pub(super) fn find_largest_kind(world: &World, at: Nanos) -> Option<LargestKind> {
    let (kind, share) = wavetank_engine::world::evidence::find_largest_kind(world)?;
    Some(LargestKind { at, kind, share })
}

impl Sampler {
    pub fn new(world: &World, zero: Instant) -> Self {
        let is_unread = world.setup().outcomes_only && world.setup().trace != TraceLevel::Full;
        let interval = if is_unread { INTERVALS.partition_point(|interval| *interval < COARSE) } else { 0 };
        let mut sampler = Sampler {
            interval,
            next_look: 0,
            next_sample: INTERVALS[interval],
            zero,
            samples: Vec::new(),
            counted: Counted::of(world),
            pending: Vec::new(),
            leaderships: Vec::new(),
            etcd_is_full: Steps::default(),
            largest_kinds: Vec::new(),
            dns_queries: vec![(0, world.dns_queries())],
            usage: Usage::default(),
        };
        sampler.look(world);
        sampler
    }

    /// Whether a look is due before `at`.
    pub fn is_due(&self, at: Instant) -> bool {
        at.since(self.zero).as_nanos() > self.next_look
    }

    /// Takes all looks that are due before `at`; nothing happens until then.
    pub fn advance(&mut self, world: &World, at: Instant) {
        let at = at.since(self.zero).as_nanos();
        while self.next_look < at {
            self.look(world);
            if self.next_look == self.next_sample {
                self.close(world, self.next_sample);
                if self.next_sample.is_multiple_of(500 * MS) {
                    self.usage.look(world, self.zero, self.next_sample);
                }
                self.next_sample += self.interval();
            }
            // Nothing changes before `at`, so the only thing to record is the end of the sample.
            let next = at.next_multiple_of(INTERVALS[0]).min(self.next_sample);
            self.next_look = next.max(self.next_look + INTERVALS[0]);
        }
    }

    /// All samples and periods, including the unfinished ones.
    pub fn finished(&self, world: &World) -> (Vec<Arc<Sample>>, Vec<Leadership>) {
        let mut now = self.clone();
        let end = world.now().since(self.zero).as_nanos();
        now.next_look = end;
        now.look(world);
        if now.samples.last().map_or(0, |sample| sample.end) < end {
            now.close(world, end);
        }
        (now.samples, now.leaderships)
    }

    /// The samples of the last `window`, merged into one.
    pub fn recent(&self, world: &World, window: Nanos) -> Sample {
        let end = world.now().since(self.zero).as_nanos();
        let (samples, _) = self.finished(world);
        let mut all = Sample::default();
        for sample in samples.iter().filter(|sample| sample.end > end.saturating_sub(window)) {
            all.join(sample);
        }
        all
    }

    /// The time that [`Sampler::recent`] covers: it begins with a sample.
    pub fn covered(&self, world: &World, window: Nanos) -> Nanos {
        let end = world.now().since(self.zero).as_nanos();
        end - end.saturating_sub(window) / self.interval() * self.interval()
    }

    /// The sum of DNS queries at the end of a sample.
    pub fn count_dns_queries(&self, world: &World, end: Nanos) -> u64 {
        if end >= world.now().since(self.zero).as_nanos() {
            return world.dns_queries();
        }
        self.dns_queries[self.dns_queries.partition_point(|(at, _)| *at <= end) - 1].1
    }

    /// What pods have used.
    pub fn usage(&self) -> &Usage {
        &self.usage
    }

    /// Length of a sample. [ns]
    pub fn interval(&self) -> Nanos {
        INTERVALS[self.interval]
    }

    /// Reads the values that change quickly.
    fn look(&mut self, world: &World) {
        let members = world.etcd();
        self.pending.resize(members.len(), 0);
        for (maximum, member) in self.pending.iter_mut().zip(members) {
            *maximum = (*maximum).max(member.proposals_pending());
        }
        if note_alarm(&mut self.etcd_is_full, world, self.next_look) {
            self.largest_kinds.extend(find_largest_kind(world, self.next_look));
        }
        // A partitioned leader does not know yet that there is one with a higher term.
        let leading = members.iter().filter(|member| member.running() && member.raft().is_leader());
        let leader = leading.max_by_key(|member| member.raft().term());
        let (leader, term) = match leader {
            Some(member) => (Some(member.number()), member.raft().term()),
            None => (None, self.leaderships.last().map_or(0, |leadership| leadership.term)),
        };
        if self.leaderships.last().is_none_or(|last| (last.leader, last.term) != (leader, term)) {
            self.leaderships.push(Leadership { from: self.next_look, leader, term });
            self.bound_spells();
        }
    }

    fn close(&mut self, world: &World, end: Nanos) {
        let now = Counted::at(world, self.zero + Duration::from_nanos(end));
        let nothing = (Spread::default(), Spread::default());
        let members = world.etcd().iter().enumerate().map(|(place, member)| {
            let then = self.counted.members.get(place).unwrap_or(&nothing);
            let counted = now.members.get(place).unwrap_or(&nothing);
            MemberSample {
                running: member.running(),
                size: member.database().size(),
                in_use: member.database().in_use(),
                pending: self.pending.get(place).copied().unwrap_or(0),
                fsyncs: counted.0.since(&then.0),
                commits: counted.1.since(&then.1),
            }
        });
        let sample = Sample { members: members.collect(), ..now.subtract(&self.counted, end) };
        self.samples.push(Arc::new(sample));
        if self.dns_queries.last().is_some_and(|(_, sum)| *sum < world.dns_queries()) {
            self.dns_queries.push((end, world.dns_queries()));
        }
        self.counted = now;
        self.pending.fill(0);
        if self.samples.len() >= SAMPLES && self.interval + 1 < INTERVALS.len() {
            self.join();
        }
    }

    /// Switches to the next longer interval.
    fn join(&mut self) {
        self.interval += 1;
        let interval = self.interval();
        let mut joined: Vec<Arc<Sample>> = Vec::with_capacity(SAMPLES);
        for sample in self.samples.drain(..) {
            match joined.last_mut().filter(|last| last.end.div_ceil(interval) == sample.end.div_ceil(interval)) {
                Some(last) => Arc::make_mut(last).join(&sample),
                None => joined.push(sample),
            }
        }
        self.samples = joined;

        let sums = self.dns_queries.chunk_by(|one, next| one.0.div_ceil(interval) == next.0.div_ceil(interval));
        self.dns_queries = sums.map(|same| same[same.len() - 1]).collect();
    }

    fn bound_spells(&mut self) {
        if self.leaderships.len() < LEADERSHIPS {
            return;
        }
        let interval = self.interval();
        let ends: Vec<Nanos> =
            self.leaderships.iter().skip(1).map(|leadership| leadership.from).chain([Nanos::MAX]).collect();
        let mut ends = ends.into_iter();
        self.leaderships.retain(|leadership| ends.next().is_none_or(|end| end - leadership.from >= interval));
        self.leaderships.dedup_by_key(|leadership| (leadership.leader, leadership.term));
    }
}

impl Sample {
    /// Merges the following sample into this one.
    pub fn join(&mut self, later: &Sample) {
        self.end = later.end;
        self.reads.merge(&later.reads);
        self.writes.merge(&later.writes);
        self.watches += later.watches;
        self.errors += later.errors;
        let own = self.servers;
        let next = later.servers;
        self.servers = ServerSample {
            cpu: own.cpu + next.cpu,
            memory: own.memory.max(next.memory),
            waiting: own.waiting.max(next.waiting),
            rejected: own.rejected + next.rejected,
            killed: own.killed + next.killed,
            ..next
        };
        self.replicas.resize_with(later.replicas.len(), Sample::default);
        for (replica, later) in self.replicas.iter_mut().zip(&later.replicas) {
            replica.join(later);
        }
        self.members.resize_with(later.members.len(), MemberSample::default);
        for (member, later) in self.members.iter_mut().zip(&later.members) {
            member.fsyncs.merge(&later.fsyncs);
            member.commits.merge(&later.commits);
            member.pending = member.pending.max(later.pending);
            (member.running, member.size, member.in_use) = (later.running, later.size, later.in_use);
        }
    }
}

impl Counted {
    fn of(world: &World) -> Self {
        Counted::at(world, world.now())
    }

    /// Nothing happens from the world's time until `now`.
    fn at(world: &World, now: Instant) -> Self {
        let members = world.etcd().iter().map(|member| {
            let metrics = member.metrics();
            (metrics.wal_fsync.spread().clone(), metrics.backend_commit.spread().clone())
        });
        let mut counted = Counted { members: members.collect(), watches: world.watches_opened(), ..Counted::default() };
        for number in 0..world.apiservers().len() as u8 {
            counted.add_server(world, number, now);
            if world.apiservers().len() > 1 {
                let watches = world.apiservers()[usize::from(number)].watches_opened(world.now());
                let mut replica = Counted { watches, ..Counted::default() };
                replica.add_server(world, number, now);
                counted.replicas.push(replica);
            }
        }
        counted
    }

    fn add_server(&mut self, world: &World, number: u8, now: Instant) {
        let server = &world.apiservers()[usize::from(number)];
        self.reads.merge(&server.metrics().reads);
        self.writes.merge(&server.metrics().writes);
        self.errors += server.metrics().errors;

        let usage = server.usage(world.setup(), now);
        let all = &mut self.servers;
        all.cpu += usage.cpu.as_nanos();
        all.cores += usage.cores;
        if world.is_running(Process::ApiServer(number)) {
            all.memory = all.memory.max(usage.memory);
        }
        all.memory_limit = usage.memory_limit;
        all.waiting += usage.waiting;
        all.rejected += server.metrics().rejected;
        all.killed += server.metrics().out_of_memory;
    }

    /// What the API servers have done since `before`.
    fn subtract(&self, before: &Counted, end: Nanos) -> Sample {
        let was_killed = self.servers.killed > before.servers.killed;
        Sample {
            end,
            members: Vec::new(),
            reads: self.reads.since(&before.reads),
            writes: self.writes.since(&before.writes),
            watches: self.watches.saturating_sub(before.watches),
            errors: self.errors.checked_sub(before.errors).unwrap_or(self.errors),
            servers: ServerSample {
                cpu: self.servers.cpu.saturating_sub(before.servers.cpu),
                rejected: self.servers.rejected - before.servers.rejected,
                killed: self.servers.killed - before.servers.killed,
                // The peak was the limit, however short it was.
                memory: if was_killed { self.servers.memory_limit } else { self.servers.memory },
                ..self.servers
            },
            replicas: self.replicas.iter().zip(&before.replicas).map(|(now, then)| now.subtract(then, end)).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use wavetank_engine::etcd::EtcdEvent;
    use wavetank_engine::{Setup, profiles};

    use super::*;

    const ZERO: Instant = Instant::from_nanos(14 * S);

    fn world() -> World {
        let mut world = World::new(Setup::new(5, 1, 3, profiles::laptop()).shared());
        world.run_until(ZERO);
        world
    }

    /// Runs the world and its sampler, as a session does.
    fn run(world: &mut World, sampler: &mut Sampler, seconds: u64) {
        let until = world.now() + Duration::from_secs(seconds);
        while let Some(at) = world.next_at().filter(|at| *at <= until) {
            sampler.advance(world, at);
            world.step();
        }
        sampler.advance(world, until);
        world.run_until(until);
    }

    #[test]
    fn samples_are_gapless_and_lose_no_observation_when_joined() {
        let mut world = world();
        let mut sampler = Sampler::new(&world, ZERO);
        let before = Counted::of(&world);
        run(&mut world, &mut sampler, 700);
        let (samples, _) = sampler.finished(&world);
        assert_eq!(sampler.interval(), S);
        let ends: Vec<Nanos> = samples.iter().map(|sample| sample.end).collect();
        assert_eq!(ends, (1..=700).map(|second| second * S).collect::<Vec<_>>());
        let mut fsyncs = Spread::default();
        samples.iter().for_each(|sample| fsyncs.merge(&sample.members[1].fsyncs));
        assert_eq!(fsyncs, Counted::of(&world).members[1].0.since(&before.members[1].0));
        assert!(fsyncs.count() > 100);
        let reads: u64 = samples.iter().map(|sample| sample.reads.count()).sum();
        assert_eq!(reads, world.apiservers()[0].metrics().reads.count() - before.reads.count());
    }

    #[test]
    fn a_fork_sees_its_own_and_looking_changes_nothing() {
        let mut world = world();
        let mut sampler = Sampler::new(&world, ZERO);
        run(&mut world, &mut sampler, 3);
        let mut fork = world.clone();
        let mut eyes = sampler.clone();
        fork.etcd_event(0, EtcdEvent::Killed);
        run(&mut fork, &mut eyes, 5);
        run(&mut world, &mut sampler, 5);
        let mut unseen = self::world();
        unseen.run_until(ZERO + Duration::from_secs(8));
        assert_eq!(world.trace().fingerprint(), unseen.trace().fingerprint());
        assert!(sampler.finished(&world).0.iter().all(|sample| sample.members[0].running));
        assert!(!eyes.finished(&fork).0.last().unwrap().members[0].running);
    }

    #[test]
    fn a_change_of_leader_is_a_spell_without_one_and_a_new_term() {
        let mut world = world();
        let mut sampler = Sampler::new(&world, ZERO);
        run(&mut world, &mut sampler, 2);
        let leader = sampler.finished(&world).1[0].leader.unwrap();
        world.etcd_event(leader, EtcdEvent::Killed);
        run(&mut world, &mut sampler, 10);
        let (_, leaderships) = sampler.finished(&world);
        assert_eq!(leaderships.len(), 3, "{leaderships:?}");
        assert_eq!((leaderships[0].from, leaderships[1].leader), (0, None));
        assert!(leaderships[1].from.abs_diff(2 * S) <= 50 * MS, "{leaderships:?}");
        assert!(leaderships[2].term > leaderships[0].term && leaderships[2].leader != Some(leader));
    }

    #[test]
    fn an_empty_day_costs_few_samples() {
        let mut sampler = Sampler::new(&world(), ZERO);
        let world = world();
        sampler.advance(&world, ZERO + Duration::from_secs(3 * 86_400));
        assert!((200..=SAMPLES).contains(&sampler.samples.len()), "{}", sampler.samples.len());
        assert!(INTERVALS.windows(2).all(|pair| (SAMPLES as u64).is_multiple_of(pair[1] / pair[0])));
    }

    #[test]
    fn one_instant_and_no_time_are_no_special_cases() {
        let world = world();
        let sampler = Sampler::new(&world, ZERO);
        let (samples, leaderships) = sampler.finished(&world);
        assert_eq!((samples.len(), leaderships.len()), (0, 1));
    }
}
