//! Leases: keys that are deleted together when the lease expires.
//!
//! [`Leases`] is replicated state: which leases exist and which keys are attached to them. [`Lessor`] is the leader's
//! table of expiry times. They are separate because the replicated store has no clock.
//!
//! Models: etcd v3.6 server/lease/lessor.go.
//! Left out, with the assumption `node-setting`: checkpoints, which are off by default.

use std::collections::{BTreeMap, BTreeSet};

use super::error::EtcdError;
use super::request::Key;
pub use super::request::LeaseId;
use kernel::{Duration, Instant, Lookup};

#[derive(Clone, Debug)]
pub struct Lease {
    /// Granted time to live. [s]
    pub ttl: i64,
    /// The keys that are deleted with the lease, and some that have left it. A list, because nearly all Events stay.
    keys: Vec<Key>,
    /// Those of them that have left.
    detached: Lookup<Key, ()>,
}

#[derive(Clone, Debug, Default)]
pub struct Leases {
    leases: BTreeMap<LeaseId, Lease>,
}

/// Maximum TTL. [s] – constant; etcd: MaxLeaseTTL.
const MAX_TTL: i64 = 9_000_000_000;

impl Lease {
    /// The attached keys in order.
    pub fn keys(&self) -> impl Iterator<Item = &Key> {
        let mut keys: Vec<&Key> = self.keys.iter().filter(|key| !self.detached.contains_key(*key)).collect();
        keys.sort_unstable();
        keys.into_iter()
    }
}

impl Leases {
    pub fn get(&self, id: LeaseId) -> Option<&Lease> {
        self.leases.get(&id)
    }

    /// All leases, ordered by id.
    pub fn iter(&self) -> impl Iterator<Item = (LeaseId, &Lease)> {
        self.leases.iter().map(|(id, lease)| (*id, lease))
    }

    pub(super) fn grant(&mut self, id: LeaseId, ttl: i64) -> Result<(), EtcdError> {
        if id == LeaseId::NONE {
            return Err(EtcdError::LeaseNotFound);
        }
        if ttl > MAX_TTL {
            return Err(EtcdError::LeaseTtlTooLarge);
        }
        if self.leases.contains_key(&id) {
            return Err(EtcdError::LeaseExists);
        }
        self.leases.insert(id, Lease { ttl, keys: Vec::new(), detached: Lookup::default() });
        Ok(())
    }

    pub(super) fn remove(&mut self, id: LeaseId) -> Option<Lease> {
        self.leases.remove(&id)
    }

    /// The key must not be attached to it yet.
    #[inline]
    pub(super) fn attach(&mut self, id: LeaseId, key: &Key) {
        if id != LeaseId::NONE
            && let Some(lease) = self.leases.get_mut(&id)
            && lease.detached.swap_remove(key).is_none()
        {
            lease.keys.push(key.clone());
        }
    }

    #[inline]
    pub(super) fn detach(&mut self, id: LeaseId, key: &Key) {
        if id != LeaseId::NONE
            && let Some(lease) = self.leases.get_mut(&id)
        {
            lease.detached.insert(key.clone(), ());
            if lease.detached.len() > lease.keys.len() / 2 {
                let detached = std::mem::take(&mut lease.detached);
                lease.keys.retain(|key| !detached.contains_key(key));
            }
        }
    }
}

/// The leader's table of expiry times.
#[derive(Clone, Debug, Default)]
pub struct Lessor {
    expiries: BTreeMap<LeaseId, Instant>,
    /// The leases ordered by expiry, without those being revoked.
    due: BTreeSet<(Instant, LeaseId)>,
    /// The leases that do not expire, because the simulation skips their renewals. Every member knows them.
    resting: BTreeSet<LeaseId>,
}

impl Lessor {
    /// Interval of the check for expired leases. – constant; etcd: the loop of runLoop, 500 ms.
    pub const TICK: Duration = Duration::from_millis(500);
    /// Maximum number of leases revoked per check. – constant; etcd: leaseRevokeRate / 2, 500.
    const REVOKED_PER_TICK: usize = 500;

    /// Sets the expiry of a lease to `ttl` seconds from `now`.
    pub fn renew(&mut self, id: LeaseId, ttl: i64, now: Instant) {
        self.forget(id);
        let expiry = now + Duration::from_secs(ttl.max(0) as u64);
        self.expiries.insert(id, expiry);
        self.due.insert((expiry, id));
    }

    /// Removes a lease.
    pub fn forget(&mut self, id: LeaseId) {
        self.resting.remove(&id);
        if let Some(expiry) = self.expiries.remove(&id) {
            self.due.remove(&(expiry, id));
        }
    }

    /// Keeps a lease from expiring until [`Self::wake`].
    pub fn rest(&mut self, id: LeaseId) {
        self.resting.insert(id);
        if let Some(expiry) = self.expiries.get(&id) {
            self.due.remove(&(*expiry, id));
        }
    }

    /// Lets a resting lease expire again: at `expiry`, unless an election has given it longer.
    pub fn wake(&mut self, id: LeaseId, expiry: Instant) {
        if self.resting.remove(&id)
            && let Some(known) = self.expiries.get_mut(&id)
        {
            *known = expiry.max(*known);
            self.due.insert((*known, id));
        }
    }

    /// Starts expiry on a new leader: every lease gets its full TTL plus `extra`, because the time already used is
    /// unknown.
    pub fn promote(&mut self, leases: &Leases, extra: Duration, now: Instant) {
        self.demote();
        for (id, lease) in leases.iter() {
            let expiry = now + Duration::from_secs(lease.ttl.max(0) as u64) + extra;
            self.expiries.insert(id, expiry);
            if !self.resting.contains(&id) {
                self.due.insert((expiry, id));
            }
        }
    }

    /// Stops expiry when this member is not the leader any more.
    pub fn demote(&mut self) {
        self.expiries.clear();
        self.due.clear();
    }

    /// The remaining time of a lease; `None` if it has expired or does not exist.
    pub fn remaining(&self, id: LeaseId, now: Instant) -> Option<Duration> {
        self.expiries.get(&id).map(|expiry| expiry.since(now)).filter(|left| *left > Duration::ZERO)
    }

    /// The expired leases that are to be revoked now; each is returned once.
    pub fn expired(&mut self, now: Instant) -> Vec<LeaseId> {
        let over: Vec<_> =
            self.due.iter().take_while(|(expiry, _)| *expiry <= now).take(Self::REVOKED_PER_TICK).copied().collect();
        over.iter().for_each(|entry| {
            self.due.remove(entry);
        });
        over.into_iter().map(|(_, id)| id).collect()
    }

    /// The next check that can find an expired lease; checks are at multiples of [`Self::TICK`].
    pub fn next_tick(&self, now: Instant) -> Option<Instant> {
        let (expiry, _) = self.due.first()?;
        let tick = Self::TICK.as_nanos();
        let due = expiry.as_nanos().div_ceil(tick).max(now.as_nanos() / tick + 1);
        Some(Instant::from_nanos(due.saturating_mul(tick)))
    }
}

#[cfg(test)]
mod tests {
    use super::super::request::{DeleteRange, KeyRange, Proposal, Put};
    use super::super::store::Store;
    use super::*;

    #[test]
    fn a_put_moves_the_key_to_its_lease_and_a_revocation_deletes_in_one_revision() {
        let mut store = Store::<String>::default();
        let id = LeaseId(7);
        store.apply(&Proposal::LeaseGrant { id, ttl: 10 }).unwrap();
        for key in ["c", "a", "b", "b"] {
            store.put(&Put { lease: id, ..Put::new(key, String::new()) }).unwrap();
        }
        store.put(&Put::new("c", String::new())).unwrap();
        let before = store.revision();
        store.apply(&Proposal::LeaseRevoke(id)).unwrap();
        let gone: Vec<_> = store.events_from(before + 1).map(|event| (&*event.key, event.sub_revision)).collect();
        assert_eq!(gone, [("a", 0), ("b", 1)], "c has left the lease");
        assert_eq!(store.apply(&Proposal::LeaseRevoke(id)).err(), Some(EtcdError::LeaseNotFound));
    }

    #[test]
    fn a_lease_has_the_keys_whose_values_name_it() {
        let mut store = Store::<String>::default();
        let mut rng = kernel::Seed(1).rng(0, 0, 0, 0);
        (1..3).for_each(|id| drop(store.apply(&Proposal::LeaseGrant { id: LeaseId(id), ttl: 10 })));
        for step in 0..1_000 {
            let key = Key::from(rng.below(12).to_string());
            match rng.below(4) as i64 {
                3 => drop(store.delete_range(&DeleteRange { range: KeyRange::Key(key), prev_kv: false })),
                id => drop(store.put(&Put { lease: LeaseId(id), ..Put::new(key, String::new()) })),
            }
            for (id, lease) in store.leases().iter() {
                let all = KeyRange::Prefix("".into());
                assert!(lease.keys().eq(store.current(&all).filter(|kv| kv.lease == id).map(|kv| &kv.key)), "{step}");
            }
        }
    }

    #[test]
    fn revoking_an_empty_lease_does_not_move_the_revision() {
        let mut store = Store::<String>::default();
        store.apply(&Proposal::LeaseGrant { id: LeaseId(1), ttl: 10 }).unwrap();
        store.apply(&Proposal::LeaseRevoke(LeaseId(1))).unwrap();
        assert_eq!(store.revision(), 1);
    }

    #[test]
    fn a_renewed_lease_expires_later_and_each_is_named_once() {
        let at = |s| Instant::START + Duration::from_secs(s);
        let mut lessor = Lessor::default();
        lessor.renew(LeaseId(1), 2, at(0));
        lessor.renew(LeaseId(2), 3, at(0));
        lessor.renew(LeaseId(1), 2, at(2));
        assert_eq!(lessor.next_tick(at(0)), Some(at(3)));
        assert_eq!(lessor.expired(at(3)), [LeaseId(2)]);
        assert_eq!(lessor.expired(at(3)), []);
        assert_eq!(lessor.remaining(LeaseId(1), at(3)), Some(Duration::from_secs(1)));
        assert_eq!(lessor.remaining(LeaseId(2), at(3)), None);
        lessor.renew(LeaseId(1), 2, Instant::from_nanos(3_100_000_000));
        assert_eq!(lessor.next_tick(at(3)), Some(Instant::from_nanos(5_500_000_000)), "looks come every half second");
    }

    #[test]
    fn a_resting_lease_outlasts_an_election_and_expires_after_it_is_woken() {
        let at = |s| Instant::START + Duration::from_secs(s);
        let id = LeaseId(1);
        let mut leases = Leases::default();
        leases.grant(id, 15).unwrap();
        let mut lessor = Lessor::default();
        lessor.renew(id, 15, at(0));
        lessor.rest(id);
        assert_eq!(lessor.next_tick(at(0)), None);
        lessor.promote(&leases, Duration::ZERO, at(50));
        assert_eq!(lessor.expired(at(100)), []);
        lessor.wake(id, at(105));
        assert_eq!((lessor.expired(at(104)), lessor.expired(at(105))), (vec![], vec![id]));
    }

    #[test]
    fn a_flood_of_expiries_is_revoked_at_a_bounded_rate() {
        let mut lessor = Lessor::default();
        (1..=700).for_each(|id| lessor.renew(LeaseId(id), 2, Instant::START));
        let late = Instant::from_nanos(9_000_000_000);
        assert_eq!((lessor.expired(late).len(), lessor.expired(late).len()), (500, 200));
    }
}
