//! A write beside the log, of a member that is alone.
//!
//! No other member needs the log's order, so such a write takes one step instead of a proposal, an fsync and a batch:
//! store, database and metrics change at once. It takes as long as if the member had nothing else to do, and does not
//! delay other requests. The notes for the trace are missing. A member that joins later starts with a snapshot.

use super::event::{Client, Effects, EtcdEvent, EtcdNote};
use super::member::{Member, Setup};
use super::members::AlarmKind;
use super::reply::Response;
use super::request::{Key, KeyEvent, Proposal, Put, Txn, Value};
use super::rpc::Rpc;
use super::settings::EtcdSettings;
use kernel::out::RecordId;
use kernel::{Duration, Endpoint, Instant, Seed, hash_bytes};

/// Free space below the quota that any write fits in. [bytes]
const ROOM: u64 = 1 << 20;

/// Age of the oldest proposal from which on requests queue up: many times what an fsync takes.
const QUEUE: Duration = Duration::from_millis(100);

/// The result of a write.
#[derive(Debug)]
pub struct Written<V> {
    /// When the responses leave.
    pub at: Instant,
    /// Whether the writer's own watch gets the change.
    pub watched: bool,
    /// The change, for each other watch that gets it: the client, and the id of its request.
    pub others: Vec<(Client, KeyEvent<V>)>,
}

impl<V: Value> Member<V> {
    /// Whether a write may go beside the log: there is no other member, no fault, and no queue.
    pub fn takes_writes_beside(&self, settings: &EtcdSettings, now: Instant) -> bool {
        self.running
            && self.pending.first_key_value().is_none_or(|(_, oldest)| now.since(oldest.since) < QUEUE)
            && self.database.size() + ROOM < settings.quota_bytes
            && self.stopping.is_none()
            && self.raft.is_leader()
            && self.raft.config().others(self.me).next().is_none()
            && self.disk.is_healthy()
            && self.defragmenting.is_none()
            && !self.store.members().alarmed(AlarmKind::NoSpace)
    }

    /// The stored key that equals `key`, and the revision of its last change.
    pub fn stored(&self, key: &str) -> Option<(&Key, u64)> {
        self.store.get(key).map(|kv| (&kv.key, kv.mod_revision))
    }

    /// The revision of the last event that a client's watch got; `None` if it has none, or it lacks events.
    pub fn last_event(&self, (endpoint, id): (Endpoint, u64)) -> Option<u64> {
        self.watchers.last_event(Client { endpoint, id, via: self.me, rpc: Rpc::Watch })
    }

    /// Changes the value of an existing key by a request that arrives at `arrival`, if the member
    /// [takes it](Self::takes_writes_beside). It counts as a transaction that compares the key's revision first.
    /// `watch` is the id of the writer's own watch, for which no event is made.
    pub fn write_beside(
        &mut self,
        (endpoint, id): (Endpoint, u64),
        watch: u64,
        (key, value): (Key, V),
        arrival: Instant,
        (seed, settings): (Seed, &EtcdSettings),
        out: &mut impl Effects<V>,
    ) -> Written<V> {
        let setup = Setup { seed, settings };
        let client = Client { endpoint, id, via: self.me, rpc: Rpc::Txn };
        let mut at = Later { now: arrival + settings.costs.request.sample(&mut client.rng(seed, b"request")), out };
        self.settle(setup, &at);
        let put = Put::new(key, value);
        let bytes = Txn::size_of_conditional(&put);
        let took = self.disk.beside(bytes, self.me, (at.now, self.database.busy_until()), seed, &settings.costs);
        at.now = at.now + took;
        self.named += 1;
        self.beside_log = (self.beside_log.0 + 1, true);
        self.metrics.wal_bytes += bytes as u64;
        self.metrics.wal_fsync.observe(took);
        self.settle(setup, &at);
        let (apply, place) = (&settings.costs.apply, self.raft.log().last_index() + self.beside_log.0);
        let wait = self.database.busy_until().since(at.now)
            + apply.fixed().unwrap_or_else(|| {
                apply.sample(&mut seed.rng(hash_bytes(b"etcd"), hash_bytes(b"apply"), u64::from(self.me), place))
            });
        self.metrics.apply.observe(wait);
        at.now = at.now + wait;
        let before = self.store.revision();
        // It fits, and has no lease: it succeeds.
        let _previous = self.store.put(&put);
        self.after_change(before, &Proposal::Put(put), setup, &mut at);
        self.metrics.puts += 1;
        self.metrics.txns += 1;
        self.metrics.calls.count(client.rpc, None);
        self.arm(setup, &mut at);
        let mut written = Written { at: at.now, watched: false, others: Vec::new() };
        let Some(event) = self.store.last_event() else { return written };
        self.watchers.notify_of_last(event, |client, prev_kv| {
            self.metrics.events += 1;
            match (client.endpoint, client.id) == (endpoint, watch) {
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
