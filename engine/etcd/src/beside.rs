//! A write beside the log, which all members take in one step.
//!
//! While all members have applied the same entries, a write that each of them applies at once has the same place in all
//! their histories. It then needs no proposal, messages and batch: store, database and metrics change at once. It takes
//! as long as if the members had nothing else to do, and does not delay other requests. The notes for the trace are
//! missing. A member that joins later starts with a snapshot.

use super::event::{Client, Effects, EtcdEvent, EtcdNote};
use super::member::{Member, Setup};
use super::members::AlarmKind;
use super::raft::progress::Sending;
use super::reply::Response;
use super::request::{Key, KeyEvent, Proposal, Put, SharedWrite, Txn, Value};
use super::rpc::Rpc;
use super::settings::EtcdSettings;
use kernel::out::RecordId;
use kernel::{Duration, Endpoint, Instant, Seed, hash_bytes};

/// Free space below the quota that any write fits in. [bytes]
const ROOM: u64 = 1 << 20;

/// Age of the oldest proposal from which on requests queue up: many times what an fsync takes.
const QUEUE: Duration = Duration::from_millis(100);

/// A message of Raft without its entries. [bytes]
const MESSAGE: u64 = 40;

/// The result of a write.
#[derive(Debug)]
pub struct Written<V> {
    /// When the responses leave.
    pub at: Instant,
    /// Whether a watch that the caller serves itself gets the change.
    pub watched: bool,
    /// The change, for each other watch that gets it: the client, and the id of its request.
    pub others: Vec<(Client, KeyEvent<V>)>,
}

impl<V: Value> Member<V> {
    /// Whether a write may go beside the log: there is no other member, no fault, and no queue.
    pub fn takes_writes_beside(&self, settings: &EtcdSettings, now: Instant) -> bool {
        self.raft.is_leader() && self.is_alone() && self.is_unhindered(settings, now)
    }

    /// The leader, if a write may go beside the logs of all `members`. Several must have had no fault for a while, and
    /// have applied the same entries, which the leader knows.
    pub fn leader_for_writes_beside(members: &[Self], settings: &EtcdSettings, now: Instant) -> Option<u8> {
        if let [member] = members {
            return member.takes_writes_beside(settings, now).then_some(0);
        }
        let leader = members.iter().find(|member| member.raft.is_leader())?;
        let state = |it: &Self| (it.applied, it.store.revision(), it.raft.term(), it.store.members().cluster_id());
        let follows = |member: &Self| {
            let peer = leader.raft.progress(member.me);
            member.raft.leader() == Some(leader.me)
                && state(member) == state(leader)
                && peer
                    .is_some_and(|peer| peer.matched >= leader.applied && matches!(peer.state, Sending::Replicate(_)))
        };
        let agrees = |member: &Self| {
            member.raft.clock().resting()
                && member.is_unhindered(settings, now)
                && (member.me == leader.me || follows(member))
        };
        let config = leader.raft.config();
        let is_complete = config.learners.is_empty() && config.voters.len() == members.len();
        (is_complete && members.iter().all(agrees)).then_some(leader.me)
    }

    /// Whether it runs, and has no fault and no queue.
    pub fn is_unhindered(&self, settings: &EtcdSettings, now: Instant) -> bool {
        self.running
            && self.pending.first().is_none_or(|oldest| now.since(oldest.since) < QUEUE)
            && self.database.size() + ROOM < settings.quota_bytes
            && self.stopping.is_none()
            && self.disk.is_healthy()
            && self.defragmenting.is_none()
            && !self.store.members().alarmed(AlarmKind::NoSpace)
    }

    pub(super) fn is_alone(&self) -> bool {
        self.raft.config().others(self.me).next().is_none()
    }

    pub(super) fn drop_applied_entries(&mut self) {
        self.raft.trim(0);
        self.wal.trim(self.raft.log().base().index);
    }

    /// The stored key that equals `key`, and the revision of its last change.
    pub fn stored(&self, key: &str) -> Option<(&Key, u64)> {
        self.store.get(key).map(|kv| (&kv.key, kv.mod_revision))
    }

    /// The revision of the last event that a client's watch got; `None` if it has none, or it lacks events.
    pub fn last_event(&self, (endpoint, id): (Endpoint, u64)) -> Option<u64> {
        self.watchers.last_event(Client { endpoint, id, via: self.me, rpc: Rpc::Watch })
    }

    /// Counts the request for a write as a transaction of this client; returns the time to decode it.
    pub fn receive_beside(
        &mut self,
        (endpoint, id): (Endpoint, u64),
        (seed, settings): (Seed, &EtcdSettings),
    ) -> Duration {
        let client = Client { endpoint, id, via: self.me, rpc: Rpc::Txn };
        self.named += 1;
        self.metrics.calls.count(client.rpc, None);
        settings.costs.request.sample(&mut client.rng(seed, b"request"))
    }

    /// Counts a write that reaches the disk at `at`, and Raft's messages for it; returns the duration of its fsync.
    pub fn sync_beside(
        &mut self,
        put: &Put<V>,
        at: Instant,
        (seed, settings): (Seed, &EtcdSettings),
        out: &mut impl Effects<V>,
    ) -> Duration {
        let now = out.now();
        self.settle(Setup { seed, settings }, &Later { now: at, out });
        let bytes = Txn::size_of_conditional(put);
        let took = self.disk.beside(bytes, self.me, (at, self.database.busy_until()), seed, &settings.costs);
        self.metrics.wal_bytes += bytes as u64;
        self.metrics.wal_fsync.observe(took);
        self.beside_log = (self.beside_log.0 + 1, self.is_alone());
        if self.is_alone() {
            return took;
        }
        // No present member needs them, and one that joins must not start from a log that lacks this write.
        if self.raft.log().base().index < self.applied {
            self.drop_applied_entries();
        }
        let leads = self.raft.is_leader();
        for peer in self.raft.config().others(self.me).filter(|peer| leads || self.raft.leader() == Some(*peer)) {
            let sent = if leads { 2 * MESSAGE + bytes as u64 } else { MESSAGE };
            *self.metrics.peer_sent.entry(self.store.members().id(peer)).or_default() += sent;
        }
        if !leads {
            self.raft.hear_leader(now);
        }
        took
    }

    /// Changes the value of an existing key by a write that counts as committed at `at`. No event is made for the
    /// watches that `is_served` accepts: it gets each client, with the id of its request.
    pub fn apply_beside(
        &mut self,
        (put, shared): (Put<V>, &SharedWrite<V>),
        at: Instant,
        mut is_served: impl FnMut((Endpoint, u64)) -> bool,
        (seed, settings): (Seed, &EtcdSettings),
        out: &mut impl Effects<V>,
    ) -> Written<V> {
        let setup = Setup { seed, settings };
        let mut at = Later { now: at, out };
        self.settle(setup, &at);
        let apply = &settings.costs.apply;
        let place = self.raft.log().last_index() + self.beside_log.0;
        let draw = || apply.sample(&mut seed.rng(hash_bytes(b"etcd"), hash_bytes(b"apply"), u64::from(self.me), place));
        let wait = self.database.busy_until().since(at.now)
            + *shared.applying.get_or_init(|| apply.fixed().unwrap_or_else(draw));
        self.metrics.apply.observe(wait);
        at.now = at.now + wait;
        let before = self.store.revision();
        // It fits, and has no lease: it succeeds.
        let _previous = self.store.put_sharing(&put, Some(shared));
        self.after_change(before, &Proposal::Put(put), setup, &mut at);
        self.metrics.puts += 1;
        self.metrics.txns += 1;
        self.arm(setup, &mut at);
        let mut written = Written { at: at.now, watched: false, others: Vec::new() };
        let Some(event) = self.store.last_event() else { return written };
        self.watchers.notify_of_last(event, |client, prev_kv| {
            self.metrics.events += 1;
            match is_served((client.endpoint, client.id)) {
                true => written.watched = true,
                false => written.others.push((client, self.store.visible(event, prev_kv))),
            }
        });
        written.others.sort_by_key(|(client, _)| *client);
        written
    }
}

/// Effects at a later instant than that of the event.
struct Later<'a, O> {
    now: Instant,
    out: &'a mut O,
}

impl<V, O: Effects<V>> Effects<V> for Later<'_, O> {
    fn now(&self) -> Instant {
        self.now
    }

    fn cause(&self) -> RecordId {
        self.out.cause()
    }

    fn because(&mut self, cause: RecordId) {
        self.out.because(cause);
    }

    fn note(&mut self, note: EtcdNote) -> RecordId {
        self.out.note(note)
    }

    fn send(&mut self, member: u8, event: EtcdEvent<V>) {
        self.out.send(member, event);
    }

    fn after(&mut self, wait: Duration, event: EtcdEvent<V>) {
        let until = self.now.since(self.out.now());
        self.out.after(until + wait, event);
    }

    fn reply(&mut self, to: Endpoint, id: u64, response: Response<V>) {
        self.out.reply(to, id, response);
    }

    fn calm(&self) -> bool {
        self.out.calm()
    }

    fn disturb(&mut self) {
        self.out.disturb();
    }
}
