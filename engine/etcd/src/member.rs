//! One etcd process: the state of a member, and the path of a write.
//!
//! Request → CPU → proposed (at the leader, or forwarded to it) → written to the log and synced, also by followers →
//! committed → applied by every member to its own store → watch events, then the reply, from the member that received
//! the request.
//!
//! Other parts of a member: `apply` (committed entries), `propose` (writes and their time-outs), `serve` (reads,
//! watches, leases), `upkeep` (compaction, defragmentation, alarms, status), `reconfigure` (members), `lifecycle`
//! (start and end).
//!
//! Models: etcd v3.6 server/etcdserver/server.go (`applyAll`), raft.go (the Ready loop).

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use super::auto_compaction::AutoCompactor;
use super::database::{Database, Work};
use super::disk::Disk;
use super::error::EtcdError;
use super::event::{Client, Effects, EtcdEvent, EtcdNote, PeerMessage, ProcessEvent};
use super::image::Image;
use super::lease::Lessor;
use super::metrics::Metrics;
use super::raft::node::Saved;
use super::raft::{Body, Entry, Mark, Moment, Raft, Ready, Snapshot};
use super::reads::Reads;
use super::reply::{Reply, Response};
use super::request::{Command, Request, Value};
use super::rpc::Rpc;
use super::settings::EtcdSettings;
use super::store::Store;
use super::wal::Wal;
use super::watch::Watchers;
use kernel::out::RecordId;
use kernel::{Duration, Instant, Open, Seed};

pub type MemberLog<V> = Raft<Arc<Command<V>>, Arc<Image<V>>>;

/// The state of one member: its disk, and its process while it runs.
#[derive(Clone, Debug)]
pub struct Member<V> {
    pub(super) me: u8,
    /// Name and client URLs.
    pub(super) name: (Arc<str>, Arc<str>),
    pub(super) running: bool,
    /// Whether its data has been made a cluster of one.
    pub(super) was_forced: bool,
    /// Deadline for the leadership transfer before the process stops.
    pub(super) stopping: Option<Instant>,
    /// Incarnation of the process; rises when a process ends.
    pub(super) incarnation: u32,
    /// Set while the database does not contain its storage version: term and time at which that state began.
    pub(super) unversioned: Option<(u64, Instant)>,
    pub(super) store: Store<V>,
    pub(super) database: Database,
    pub(super) applied: u64,
    /// Number of writes that are not in the log, and whether the log would lack one for another member.
    pub(super) beside_log: (u64, bool),
    pub(super) wal: Wal<Arc<Command<V>>>,
    pub(super) raft: MemberLog<V>,
    pub(super) disk: Disk,
    /// Content of the running fsync.
    pub(super) persisting: Option<Persisting<V>>,
    /// A tick was due while the process waited for its disk.
    pub(super) tick_missed: bool,
    /// Committed entries that are not being applied yet.
    pub(super) committed: VecDeque<Entry<Arc<Command<V>>>>,
    /// Entries being applied, and the number of that batch.
    pub(super) applying: Vec<Entry<Arc<Command<V>>>>,
    pub(super) batch: u32,
    /// The running defragmentation: client, start, size before. [bytes]
    pub(super) defragmenting: Option<(Client, Instant, u64)>,
    /// Reads that wait for the defragmentation.
    pub(super) delayed_reads: Vec<Read<V>>,
    /// Replies that wait until a compaction has removed its records from the database.
    pub(super) compacting: Vec<(Client, Response<V>)>,
    /// Number of proposals so far, from which the next id is made.
    pub(super) named: u64,
    /// This member's proposals that are not applied yet, by id.
    pub(super) pending: Open<Pending>,
    /// Proposals that wait for a leader.
    pub(super) blocked: VecDeque<Arc<Command<V>>>,
    /// Lease requests that wait for a leader.
    pub(super) lease_requests: VecDeque<(Instant, Client, Box<Request<V>>)>,
    /// Trace records of the leader's entries that are not applied yet, by index.
    pub(super) causes: Open<RecordId>,
    pub(super) reads: Reads<Read<V>>,
    pub(super) watchers: Watchers<Client>,
    pub(super) lessor: Lessor,
    pub(super) leases_named: i64,
    pub(super) timers: Timers,
    /// The current leader, and the time of its last change.
    pub(super) leader: Option<u8>,
    pub(super) leader_since: Instant,
    /// The leadership transfer a client waits for: client, new leader, start.
    pub(super) transfer: Option<(Client, u8, Instant)>,
    /// Per member: the last message, and the start of the uninterrupted connection.
    pub(super) contacts: BTreeMap<u8, (Instant, Instant)>,
    /// Members whose processes have ended.
    pub(super) disconnected: BTreeSet<u8>,
    pub(super) auto: AutoCompactor,
    pub(super) metrics: Metrics,
    pub(super) compaction_pace: crate::database::CompactionPace,
}

impl<V> Member<V> {
    /// Sets the flags that are not among the `EtcdSettings`.
    #[inline]
    pub fn set_flags(&mut self, compaction_pace: crate::database::CompactionPace, max_learners: Option<usize>) {
        self.compaction_pace = compaction_pace;
        self.store.members.max_learners = max_learners;
    }
}

#[derive(Clone, Debug)]
pub(super) struct Persisting<V> {
    saved: Saved,
    entries: Vec<Entry<Arc<Command<V>>>>,
    answers: Vec<(u8, PeerMessage<V>)>,
    snapshot: Option<Arc<Snapshot<Arc<Image<V>>>>>,
}

#[derive(Clone, Debug)]
pub(super) struct Read<V> {
    pub(super) client: Client,
    pub(super) cause: RecordId,
    pub(super) request: Box<Request<V>>,
}

/// Pending timers. They are set only if there is something to do.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Timers {
    pub(super) tick: Option<Instant>,
    pub(super) lease: Option<Instant>,
    pub(super) watch_sync: bool,
    pub(super) progress: bool,
    pub(super) compact: bool,
    pub(super) auto: bool,
}

/// Constants of the run.
#[derive(Clone, Copy)]
pub(super) struct Setup<'a> {
    pub(super) seed: Seed,
    pub(super) settings: &'a EtcdSettings,
}

/// A proposal that is not applied yet.
#[derive(Clone, Copy, Debug)]
pub(super) struct Pending {
    /// The waiting client; `None` if the member itself made the proposal.
    pub(super) client: Option<Client>,
    pub(super) cause: RecordId,
    /// Time of the request.
    pub(super) since: Instant,
    /// Whether it was passed to Raft, which needs a leader.
    pub(super) proposed: bool,
    /// The error to return instead of the result.
    pub(super) refuse: Option<EtcdError>,
    /// The member publishes its name and client URLs. Re-proposed until applied.
    pub(super) publish: bool,
    /// The client waits until a compaction has removed its records from the database.
    pub(super) physical: bool,
}

/// Silence after which a connection counts as lost. – constant; etcd: ConnReadTimeout, 5 s.
pub(super) const CONNECTION_TIMEOUT: Duration = Duration::from_secs(5);

impl<'a> Setup<'a> {
    pub(super) fn moment<V>(&self, out: &impl Effects<V>) -> Moment<'a> {
        Moment { now: out.now(), seed: self.seed, pace: &self.settings.pace, calm: out.calm() }
    }
}

impl<V: Value> Member<V> {
    pub fn handle(&mut self, event: EtcdEvent<V>, seed: Seed, settings: &EtcdSettings, out: &mut impl Effects<V>) {
        let setup = Setup { seed, settings };
        match event {
            EtcdEvent::Started => self.start(setup, out),
            EtcdEvent::Disturbed => {
                if self.raft.clock().resting() {
                    // The silence was due to suspended heartbeats, not to a lost connection.
                    for other in self.raft.config().others(self.me) {
                        self.contacts.entry(other).or_insert((out.now(), Instant::START)).0 = out.now();
                    }
                }
                self.raft.disturb(setup.moment(out));
            }
            EtcdEvent::Request { from, id, .. } if !self.running => {
                let response = self.response(Err(EtcdError::ConnectionRefused));
                return out.reply(from, id, response);
            }
            // The process ended while it decoded the request or prepared the reply, so the client's connection broke.
            EtcdEvent::Decoded { incarnation, client, .. } | EtcdEvent::Answered { incarnation, client, .. }
                if incarnation != self.incarnation =>
            {
                if client.via == self.me {
                    let response = self.response(Err(EtcdError::ConnectionLost));
                    out.reply(client.endpoint, client.id, response);
                }
                return;
            }
            _ if !self.running => return,
            EtcdEvent::ClientGone(endpoint) => return self.client_gone(endpoint),
            EtcdEvent::Killed => return self.end(EtcdError::ConnectionLost, setup, out),
            EtcdEvent::Stopped => self.stop(setup, out),
            EtcdEvent::Request { from, id, request } => {
                let client = Client { endpoint: from, id, via: self.me, rpc: Rpc::of(&request) };
                let wait = settings.costs.request.sample(&mut client.rng(seed, b"request"));
                out.after(wait, EtcdEvent::Decoded { incarnation: self.incarnation, client, request });
                return;
            }
            EtcdEvent::Decoded { incarnation, client, request } if incarnation == self.incarnation => {
                self.begin(client, request, setup, out);
            }
            EtcdEvent::Answered { incarnation, client, response } if incarnation == self.incarnation => {
                return self.reply(client, *response, out);
            }
            EtcdEvent::Process { incarnation, event } if incarnation == self.incarnation => {
                self.process_event(event, setup, out)
            }
            EtcdEvent::Decoded { .. } | EtcdEvent::Answered { .. } | EtcdEvent::Process { .. } => return,
            EtcdEvent::Forwarded { client, request } => self.lease_for(client, &request, out),
            EtcdEvent::Returned { client, response } => return self.reply(client, *response, out),
            EtcdEvent::Peer { from, message } => self.peer(from, message, setup, out),
            EtcdEvent::Connection { from, open: false } => drop(self.disconnected.insert(from)),
            EtcdEvent::Connection { from, open: true } => {
                self.disconnected.remove(&from);
                self.contacts.insert(from, (out.now(), out.now()));
            }
        }
        if self.running {
            self.pump(setup, out);
        }
        if self.running && self.disk.take_failure() {
            out.exit();
        }
    }

    pub fn number(&self) -> u8 {
        self.me
    }

    pub fn name(&self) -> &Arc<str> {
        &self.name.0
    }

    /// Comma-separated.
    pub fn client_urls(&self) -> &str {
        &self.name.1
    }

    pub fn running(&self) -> bool {
        self.running
    }

    pub fn store(&self) -> &Store<V> {
        &self.store
    }

    pub fn raft(&self) -> &MemberLog<V> {
        &self.raft
    }

    #[cfg(test)]
    pub fn wal(&self) -> &Wal<Arc<Command<V>>> {
        &self.wal
    }

    /// The database file as of its last commit.
    pub fn database(&self) -> &Database {
        &self.database
    }

    /// Index of the last applied entry.
    pub fn applied_index(&self) -> u64 {
        self.applied
    }

    /// For injecting faults.
    pub fn disk_mut(&mut self) -> &mut Disk {
        &mut self.disk
    }

    /// Number of proposals of this member that are not applied yet.
    pub fn proposals_pending(&self) -> u64 {
        self.pending.len() as u64
    }

    pub fn metrics(&self) -> &Metrics {
        &self.metrics
    }

    fn process_event(&mut self, event: ProcessEvent, setup: Setup, out: &mut impl Effects<V>) {
        match event {
            ProcessEvent::Synced => self.synced(setup, out),
            ProcessEvent::Applied(batch) if batch == self.batch => self.apply(setup, out),
            ProcessEvent::Applied(_) => {}
            ProcessEvent::Tick => self.tick(setup, out),
            ProcessEvent::LeaseTick => self.lease_tick(setup, out),
            ProcessEvent::WatchSync => self.watch_sync(out),
            ProcessEvent::ProgressTick => self.progress_tick(setup, out),
            ProcessEvent::Compact => self.compact_step(setup, out),
            ProcessEvent::Defragmented => self.defragmented(setup, out),
            ProcessEvent::AutoCompact => self.auto_compact(setup, out),
        }
    }

    fn peer(&mut self, from: u8, message: PeerMessage<V>, setup: Setup, out: &mut impl Effects<V>) {
        let now = out.now();
        let (last, since) = self.contacts.get(&from).copied().unwrap_or((now, now));
        // A member does not send anything while heartbeats are suspended, without being disconnected.
        let gap = !self.raft.clock().resting() && now.since(last) > CONNECTION_TIMEOUT;
        let since = if gap { now } else { since };
        self.contacts.insert(from, (now, since));
        self.disconnected.remove(&from);
        if let Body::Propose { change, data } = message.body {
            if let Some(command) = &data {
                out.because(command.cause);
            }
            if let Ok(Some(index)) = self.raft.propose(change, data) {
                self.causes.insert(index, out.note(EtcdNote::Proposed { index }));
            }
            return;
        }
        let before = self.raft.role();
        self.raft.step(from, message, setup.moment(out));
        self.note_campaign(before, out);
    }

    pub(super) fn note_campaign(&self, before: super::raft::Role, out: &mut impl Effects<V>) {
        use super::raft::Role;
        let after = self.raft.role();
        let asks = matches!(after, Role::PreCandidate | Role::Candidate);
        if after != before && asks {
            let term = self.raft.term() + u64::from(after == Role::PreCandidate);
            out.note(EtcdNote::Campaigned { term });
        }
    }

    /// Handles Raft's output until it waits for the disk or for another member.
    fn pump(&mut self, setup: Setup, out: &mut impl Effects<V>) {
        loop {
            while !self.disk.is_busy() {
                if let Some(context) = self.reads.begin(out.now(), setup.settings.read_retry) {
                    self.raft.read_index(context);
                }
                if !self.raft.has_ready() {
                    break;
                }
                let ready = self.raft.ready();
                self.carry_out(ready, setup, out);
            }
            // A new leader releases waiting requests, which may have to be sent.
            if !self.notice_leader(setup, out) {
                break;
            }
        }
        if !self.running {
            return;
        }
        self.start_applying(setup, out);
        self.arm(setup, out);
    }

    #[inline(never)]
    fn carry_out(&mut self, ready: Ready<Arc<Command<V>>, Arc<Image<V>>>, setup: Setup, out: &mut impl Effects<V>) {
        let saved = ready.saved();
        for (context, index) in ready.reads {
            self.reads.confirm(context, index);
        }
        self.release_reads(setup, out);
        for entry in &ready.committed {
            if let Some(cause) = self.causes.get_mut(entry.index) {
                out.because(*cause);
                *cause = out.note(EtcdNote::Committed { index: entry.index });
            }
        }
        match self.committed.is_empty() {
            true => self.committed = ready.committed.into(),
            false => self.committed.extend(ready.committed),
        }
        for to in ready.snapshots {
            self.send_snapshot(to, setup, out);
        }
        self.send_all(ready.messages, out);
        if !ready.sync {
            self.wal.save(ready.hard, Vec::new());
            self.send_all(ready.answers, out);
            return self.raft.advance(saved, setup.moment(out));
        }
        if let Some(cause) = ready.entries.first().and_then(|first| self.cause_of(first)) {
            out.because(cause);
        }
        let bytes = ready.entries.iter().map(Entry::size).sum();
        self.metrics.wal_bytes += bytes as u64;
        let mut took = self.start_fsync(bytes, setup, out);
        if let Some(snapshot) = &ready.snapshot {
            took += setup.settings.costs.snapshot_per_mib.fraction(snapshot.state.database.size(), 1 << 20);
        }
        let entries = ready.entries;
        let answers = ready.answers;
        let snapshot = ready.snapshot;
        self.persisting = Some(Persisting { saved, entries, answers, snapshot });
        out.after(took, EtcdEvent::Process { incarnation: self.incarnation, event: ProcessEvent::Synced });
    }

    /// What has led to an entry: on its leader the latest record about it, elsewhere the client's request.
    pub(super) fn cause_of(&self, entry: &Entry<Arc<Command<V>>>) -> Option<RecordId> {
        self.causes.get(entry.index).copied().or_else(|| entry.data.as_ref().map(|command| command.cause))
    }

    fn start_fsync(&mut self, bytes: usize, setup: Setup, out: &mut impl Effects<V>) -> Duration {
        self.settle(setup, out);
        let times = (out.now(), self.database.busy_until());
        let took = self.disk.start(bytes, self.me, times, setup.seed, &setup.settings.costs);
        // A leader sends no heartbeats while it waits this long for its disk.
        if self.raft.is_leader() && took >= setup.settings.pace.election_timeout().fraction(1, 2) {
            out.disturb();
        }
        took
    }

    fn synced(&mut self, setup: Setup, out: &mut impl Effects<V>) {
        let took = self.disk.finish(out.now());
        self.metrics.wal_fsync.observe(took);
        let Some(done) = self.persisting.take() else { return };
        let index = done.entries.last().map_or(self.wal.last_index(), |entry| entry.index);
        out.note(EtcdNote::Persisted { index, entries: done.entries.len() as u32, took });
        if let Some(snapshot) = done.snapshot {
            self.wal.restart(snapshot.mark);
            self.install(&snapshot, out);
        }
        self.wal.save(done.saved.hard, done.entries);
        self.send_all(done.answers, out);
        let moment = setup.moment(out);
        self.raft.advance(done.saved, moment);
        let tick = setup.settings.pace.tick;
        if took > tick {
            self.raft.missed(took, moment);
            if self.raft.is_leader() && took > tick.times(2) {
                self.metrics.heartbeat_send_failures += self.raft.config().others(self.me).count() as u64;
            }
        }
        if std::mem::take(&mut self.tick_missed) {
            let before = self.raft.role();
            self.raft.tick(moment);
            self.note_campaign(before, out);
        }
    }

    #[inline]
    pub(super) fn send_all(&mut self, messages: Vec<(u8, PeerMessage<V>)>, out: &mut impl Effects<V>) {
        if !messages.is_empty() {
            self.send_each(messages, out);
        }
    }

    fn send_each(&mut self, messages: Vec<(u8, PeerMessage<V>)>, out: &mut impl Effects<V>) {
        for (to, message) in messages {
            let id = self.store.members().id(to);
            if self.unreachable(to, out.now()) {
                *self.metrics.peer_sent_failures.entry(id).or_default() += 1;
            }
            *self.metrics.peer_sent.entry(id).or_default() += message.size() as u64;
            out.send(to, EtcdEvent::Peer { from: self.me, message });
        }
    }

    /// Whether a message to this member fails: its process has ended, or the leader has received nothing for too long.
    fn unreachable(&self, peer: u8, now: Instant) -> bool {
        let silent = |(last, _): &(Instant, Instant)| now.since(*last) > CONNECTION_TIMEOUT;
        self.disconnected.contains(&peer)
            || self.raft.is_leader() && !self.raft.clock().resting() && self.contacts.get(&peer).is_some_and(silent)
    }

    /// Performs the database commit that was due by now.
    pub(super) fn settle(&mut self, setup: Setup, out: &impl Effects<V>) {
        let work =
            Work { member: self.me, now: out.now(), seed: setup.seed, settings: setup.settings, disk: &self.disk };
        let before = self.database.size();
        if let Some(took) = self.database.settle(work) {
            self.metrics.backend_commit.observe(took);
            self.disk.commit(self.database.size() > before);
        }
    }

    /// A response with the current revision and term.
    pub(super) fn response(&self, body: Result<Reply<V>, EtcdError>) -> Response<V> {
        Response { revision: self.store.revision(), term: self.raft.term(), body }
    }

    /// Ends a call: as [`Self::answer`], and counts it at the member to which the client is connected.
    pub(super) fn reply(&mut self, client: Client, response: Response<V>, out: &mut impl Effects<V>) {
        if client.via == self.me {
            self.metrics.calls.count(client.rpc, response.body.as_ref().err().copied());
        }
        self.answer(client, response, out);
    }

    /// Sends a response to a client, through the member to which it is connected.
    pub(super) fn answer(&self, client: Client, response: Response<V>, out: &mut impl Effects<V>) {
        if client.via == self.me {
            out.reply(client.endpoint, client.id, response);
        } else {
            out.send(client.via, EtcdEvent::Returned { client, response: Box::new(response) });
        }
    }

    fn send_snapshot(&mut self, to: u8, setup: Setup, out: &mut impl Effects<V>) {
        let Some(term) = self.raft.log().term(self.applied) else { return };
        self.settle(setup, out);
        let image = self.image();
        let mark = Mark { index: self.applied, term };
        let snapshot = Snapshot { mark, config: self.raft.config().clone(), state: Arc::new(image) };
        out.note(EtcdNote::SnapshotSent { to, index: self.applied });
        self.raft.send_snapshot(to, Arc::new(snapshot), setup.moment(out));
    }

    fn install(&mut self, snapshot: &Snapshot<Arc<Image<V>>>, out: &mut impl Effects<V>) {
        self.store = snapshot.state.store.clone();
        self.database = snapshot.state.database.clone();
        self.applied = snapshot.mark.index;
        self.beside_log = (snapshot.state.beside_log, false);
        self.committed.clear();
        self.applying.clear();
        self.batch = self.batch.wrapping_add(1);
        self.watchers.restart();
        out.note(EtcdNote::SnapshotInstalled { index: self.applied });
        self.set_watch_sync(out);
    }
}
