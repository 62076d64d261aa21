//! Renewals of leases in one step, while nothing is in their way.
//!
//! The heartbeats of nodes are most requests of a quiet cluster. The world carries one out at once if the server and
//! etcd have nothing else to do for it; here are the server's parts: what it writes, and what follows from the write.

use std::sync::Arc;

use super::ApiServer;
use super::cache::{Change, WatcherId};
use super::etcd_client::Own;
use super::in_flight::{ATTEMPTS, REPLY, STORAGE, address};
use kernel::out::RecordId;
use kernel::{Duration, Endpoint, Instant};
use objects::{Key, Kind, Lease, Object, Text};
use protocol::request::{Body, Request, Subresource, Verb, WatchEvent};
use protocol::setup::Setup;
use protocol::trace::What;

/// A renewal that can be carried out at once.
#[derive(Debug)]
pub struct Renewal {
    /// The number of the request to etcd.
    pub id: u64,
    /// The version of the Lease that it replaces.
    pub replaces: u64,
    /// Whether less than half of the Lease's duration has passed.
    is_in_time: bool,
    steps: [Duration; 6],
    /// Its CPU time.
    work: Duration,
}

impl Renewal {
    /// The time from the arrival of the request to the request to etcd.
    #[inline]
    pub fn before_storage(&self) -> Duration {
        self.steps[..STORAGE].iter().fold(Duration::ZERO, |sum, step| sum + *step)
    }
}

/// Whether a request may renew a lease: [`ApiServer::plan_renewal`] knows whether it changes nothing else.
#[inline]
pub fn renews(request: &Request) -> bool {
    (request.kind, request.verb, request.subresource) == (Kind::Lease, Verb::Update, Subresource::None)
        && matches!(request.body, Body::Object(_))
}

impl ApiServer {
    /// The plan of a renewal. `None`: it is late, changes more than the time, or needs more than the usual steps.
    pub fn plan_renewal(&self, request: &Request, setup: &Setup) -> Option<Renewal> {
        let reviewers = [Kind::MUTATING_WEBHOOKS, Kind::VALIDATING_WEBHOOKS, Kind::VALIDATING_POLICY_BINDING];
        if self.member_for_leases().is_none() || reviewers.into_iter().any(|kind| self.cache.len(kind) > 0) {
            return None;
        }
        // A late renewal follows a fault, and its reply may lead to further requests.
        self.plan_skipped_renewal(request, setup).filter(|renewal| renewal.is_in_time)
    }

    /// The same for the last of several renewals that were left out, for which admission has no rule.
    pub fn plan_skipped_renewal(&self, request: &Request, setup: &Setup) -> Option<Renewal> {
        let Body::Object(wanted) = &request.body else { return None };
        let (Object::Lease(before), Object::Lease(wanted)) = (&**self.cache.get(Kind::Lease, &request.key)?, &**wanted)
        else {
            return None;
        };
        let replaces = before.meta.resource_version;
        let id = address(request) | (1 & ATTEMPTS);
        let is_in_time = wanted.renewed.since(before.renewed).times(2)
            < Duration::from_secs(before.duration_seconds.unsigned_abs().into());
        changes_time_only(before, wanted).then(|| Renewal {
            is_in_time,
            id,
            replaces,
            steps: self.steps(request, setup),
            work: if self.unlimited { Duration::ZERO } else { self.work_of(request, &setup.profile.api.work) },
        })
    }

    /// The member of etcd that has this server's watch of Leases; `None` unless the watch and its cache work.
    pub fn member_for_leases(&self) -> Option<u8> {
        self.storage.client.ready_member(Kind::Lease).filter(|_| self.cache.ready(Kind::Lease))
    }

    /// A member of etcd has sent all changes up to `revision` to the watch with this number.
    pub fn watch_progressed(&mut self, id: u64, revision: u64) {
        self.storage.client.progressed(id, revision);
    }

    /// This server's watch of Leases at etcd: the client, and the number of its request.
    pub fn watch_of_leases(&self) -> (Endpoint, u64) {
        let leases = self.storage.client.group(Kind::Lease);
        (Endpoint::ApiServer(self.me), self.storage.client.own(Own::Watch, leases))
    }

    /// The revision up to which it knows all Leases.
    pub fn leases_known(&self) -> u64 {
        self.storage.client.known_revision(Kind::Lease)
    }

    /// The renewed Lease arrives from etcd: updates the cache, and passes the watchers' events to `deliver`.
    pub fn renewal_seen(
        &mut self,
        (key, lease): (&Key, Arc<Object>),
        (at, cause): (Instant, RecordId),
        deliver: &mut dyn FnMut(WatcherId, WatchEvent),
    ) {
        let version = lease.meta().resource_version;
        let (_, watch) = self.watch_of_leases();
        self.storage.client.progressed(watch, version);
        self.cache.apply(Kind::Lease, key, Change { old: None, new: Some(lease), version, at, cause }, deliver);
    }

    /// The renewed Lease is stored, which took `took`: returns the record of the reply, and the time until it leaves.
    pub fn renewed(&mut self, request: &Request, renewal: &Renewal, took: Duration) -> (What, Duration) {
        let mut steps = renewal.steps;
        steps[STORAGE] = took;
        self.working.cores.charge(renewal.work);
        self.metrics.observe(request, 200, steps);
        let verb = request.verb;
        let subresource = request.subresource;
        let reason = Text::Known("");
        (What::Reply { to: request.agent, verb, subresource, code: 200, reason, steps }, steps[REPLY])
    }
}

fn changes_time_only(before: &Lease, wanted: &Lease) -> bool {
    wanted.is_renewal_of(before)
        && wanted.renewed != before.renewed
        && wanted.meta.resource_version == before.meta.resource_version
        && before.meta.deletion.is_none()
        && before.meta.managers.is_none()
}
