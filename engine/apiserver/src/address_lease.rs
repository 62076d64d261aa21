//! How each of several servers keeps its address in the Service `kubernetes`.
//!
//! Every 10 s a server writes its address to a key with a lease of 15 s, reads the keys of all servers, and makes them
//! the endpoints of the Service. So the others remove a server that is lost. After SIGTERM a server removes itself.
//! The world skips the rounds while nothing is wrong.
//!
//! Models: kubernetes v1.36.2 pkg/controlplane/reconcilers/lease.go, controller/kubernetesservice/controller.go.
//! Left out, in the limits as "leases of API servers": the leases of a single server; the keys' values, which are
//! Endpoints upstream.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::etcd_client::Own;
use super::initial::{list_all_addresses, own_endpoints};
use super::{ApiServer, ApiServerEvent};
use etcd::{DeleteRange, EtcdError, KeyRange, LeaseId, Put, RangeRequest, Reply, Request, Response};
use kernel::{Duration, Instant};
use objects::{Kind, Object};
use protocol::event::{Effects, EtcdValue, Event};
use protocol::request::{Body, Subresource, Verb};
use protocol::setup::Setup;
use protocol::trace::Origin;

const PREFIX: &str = "/registry/masterleases/";
/// From the start of one round to that of the next; Kubernetes: DefaultEndpointReconcilerInterval.
pub(super) const INTERVAL: Duration = Duration::from_secs(10);
/// Kubernetes: DefaultEndpointReconcilerTTL. [s]
const TTL: u64 = 15;
/// The interval in which a new process looks whether it is ready; Kubernetes: Controller.Run.
const POLL: Duration = Duration::from_millis(100);
/// The kinds of the objects that list the addresses.
const KINDS: [Kind; 2] = [Kind::Endpoints, Kind::EndpointSlice];

#[derive(Clone, Debug, Default)]
pub(super) struct AddressLease {
    step: Step,
    /// When the next round begins. At rest: when the first skipped one would have begun.
    due: Instant,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Step {
    /// The server has no lease, or has given it up.
    #[default]
    Off,
    /// A new process waits until it is ready.
    Starts,
    /// It deletes its key: that of an earlier process, or its own after SIGTERM.
    Deletes,
    Grants(LeaseId),
    Writes(LeaseId),
    /// It reads all keys, after it has written its own with this lease, or has deleted it.
    Lists(Option<LeaseId>),
    /// It waits for the next round. That may be skipped if the last one has left this lease.
    Waits(Option<LeaseId>),
    /// The rounds are skipped, and the lease does not expire.
    Rests(LeaseId),
}

/// The state that the skipped rounds would have left.
#[derive(Clone, Copy, Debug)]
pub struct WokenLease {
    pub id: LeaseId,
    pub expiry: Instant,
    pub next_round: Instant,
}

impl ApiServer {
    /// Skips the round that is due and all later ones, if they would change nothing but the lease. Returns that lease.
    pub fn rest_address(&mut self, now: Instant, setup: &Setup) -> Option<LeaseId> {
        let Step::Waits(Some(lease)) = self.address.step else { return None };
        if now != self.address.due || !self.caches_endpoints() || !self.lists(&list_all_addresses(setup), setup) {
            return None;
        }
        self.address.step = Step::Rests(lease);
        Some(lease)
    }

    /// Ends that rest, if there is one. The caller sets the timer of the next round, which is not skipped.
    pub fn wake_address(&mut self, now: Instant) -> Option<WokenLease> {
        let Step::Rests(id) = self.address.step else { return None };
        let next_round = self.address.due.next_period(INTERVAL, now);
        self.address = AddressLease { step: Step::Waits(None), due: next_round };
        Some(WokenLease { id, expiry: next_round + (Duration::from_secs(TTL) - INTERVAL), next_round })
    }

    pub fn has_resting_address(&self) -> bool {
        matches!(self.address.step, Step::Rests(_))
    }

    pub(super) fn begin_advertising(&mut self, setup: &Setup, out: &mut Effects) {
        if self.life > 0 {
            self.address.step = Step::Starts;
            return self.plan_round(out.now() + POLL, out);
        }
        self.grant_address(setup, out);
        // Real servers have started at different times.
        self.address.due = out.now() + INTERVAL.fraction(u64::from(self.me) + 1, setup.api_servers.into());
    }

    /// The timer of a round has fired.
    pub(super) fn advertise(&mut self, setup: &Setup, out: &mut Effects) {
        match self.address.step {
            _ if out.now() < self.address.due => {}
            Step::Starts if self.refuse_probe(out.now()).is_none() && self.caches_endpoints() => {
                self.delete_address(setup, out);
            }
            Step::Starts => self.plan_round(out.now() + POLL, out),
            Step::Waits(_) => self.grant_address(setup, out),
            _ => {}
        }
    }

    /// The endpoints of the Service have changed. A timer that fires at rest ends the rest.
    pub(super) fn follow_endpoints(&self, setup: &Setup, out: &mut Effects) {
        if self.has_resting_address() && !self.lists(&list_all_addresses(setup), setup) {
            out.after(Duration::ZERO, Event::ApiServer(self.me, ApiServerEvent::Advertise));
        }
    }

    /// Removes the address after SIGTERM. A round that runs does that when it ends.
    pub(super) fn withdraw_address(&mut self, setup: &Setup, out: &mut Effects) {
        match self.address.step {
            Step::Starts => self.address.step = Step::Off,
            Step::Waits(_) => self.delete_address(setup, out),
            Step::Rests(lease) => unreachable!("SIGTERM has not woken the lease {lease:?} of server {}", self.me),
            Step::Off | Step::Deletes | Step::Grants(_) | Step::Writes(_) | Step::Lists(_) => {}
        }
    }

    pub(super) fn has_withdrawn_address(&self) -> bool {
        let mut requests = self.in_flight.values().map(|flight| &flight.request);
        self.address.step == Step::Off && !requests.any(|it| it.from == self.at() && KINDS.contains(&it.kind))
    }

    /// Handles etcd's response to the present step. After an error, the next round tries again.
    pub(super) fn continue_round(&mut self, response: Response<EtcdValue>, setup: &Setup, out: &mut Effects) {
        match (self.address.step, response.body) {
            // The lease exists if the request was repeated.
            (Step::Grants(lease), Ok(Reply::Lease { .. }) | Err(EtcdError::LeaseExists)) => {
                let value = EtcdValue::text(&setup.address_of_server(self.me).to_string());
                let put = Put { lease, ..Put::new(self.address_key(setup), value) };
                self.take_step(Step::Writes(lease), Request::Put(put), out);
            }
            // The installer creates the endpoints of a new cluster.
            (Step::Writes(lease), Ok(Reply::Put(_)))
                if self.life == 0 && self.address.due <= Instant::START + INTERVAL =>
            {
                self.end_round(Some(lease), setup, out);
            }
            (Step::Writes(lease), Ok(Reply::Put(_))) => self.list_addresses(Some(lease), out),
            (Step::Deletes, Ok(Reply::Delete(reply))) if reply.deleted > 0 => self.list_addresses(None, out),
            (Step::Lists(lease), Ok(Reply::Range(range))) => {
                let addresses = range.kvs.iter().filter_map(|kv| kv.key.strip_prefix(PREFIX));
                self.write_endpoints(&addresses.map(str::to_owned).collect(), setup, out);
                self.end_round(lease, setup, out);
            }
            _ => self.end_round(None, setup, out),
        }
    }

    fn grant_address(&mut self, setup: &Setup, out: &mut Effects) {
        self.address.due = out.now() + INTERVAL;
        let place = self.storage.client.place(out.now().as_nanos());
        let id = LeaseId((setup.rng("kube-apiserver", "lease", "address", place).bits() >> 1) as i64 | 1);
        self.take_step(Step::Grants(id), Request::LeaseGrant { id, ttl: TTL as i64 }, out);
    }

    fn delete_address(&mut self, setup: &Setup, out: &mut Effects) {
        let delete = DeleteRange { range: KeyRange::Key(self.address_key(setup)), prev_kv: false };
        self.take_step(Step::Deletes, Request::Delete(delete), out);
    }

    fn list_addresses(&mut self, lease: Option<LeaseId>, out: &mut Effects) {
        let range = RangeRequest::new(KeyRange::Prefix(PREFIX.into()));
        self.take_step(Step::Lists(lease), Request::Range(range), out);
    }

    fn take_step(&mut self, step: Step, request: Request<EtcdValue>, out: &mut Effects) {
        self.address.step = step;
        let client = &mut self.storage.client;
        let group = client.group(Kind::Endpoints);
        client.ask(client.own(Own::Address, group), group, request, out);
    }

    fn end_round(&mut self, lease: Option<LeaseId>, setup: &Setup, out: &mut Effects) {
        let was_deletion = matches!(self.address.step, Step::Deletes | Step::Lists(None));
        match (self.is_shutting_down(), was_deletion) {
            (true, true) => self.address.step = Step::Off,
            (true, false) => self.delete_address(setup, out),
            (false, _) => {
                self.address.step = Step::Waits(lease);
                let at = if was_deletion { out.now() + POLL } else { self.address.due.max(out.now()) };
                self.plan_round(at, out);
            }
        }
    }

    fn plan_round(&mut self, at: Instant, out: &mut Effects) {
        self.address.due = at;
        let cause = out.cause();
        out.because(Origin::Housekeeping.as_cause());
        out.at(at, Event::ApiServer(self.me, ApiServerEvent::Advertise));
        out.because(cause);
    }

    fn address_key(&self, setup: &Setup) -> Arc<str> {
        format!("{PREFIX}{}", setup.address_of_server(self.me)).into()
    }

    /// Writes those objects that list other addresses. Only the last server to shut down writes an empty list.
    fn write_endpoints(&mut self, addresses: &BTreeSet<String>, setup: &Setup, out: &mut Effects) {
        if addresses.is_empty() && !self.is_shutting_down() {
            return;
        }
        for mut wanted in own_endpoints(setup, addresses) {
            let (kind, key) = (wanted.kind(), wanted.key());
            let verb = match self.cache.get(kind, &key) {
                Some(stored) if has_same_endpoints(stored, &wanted) => continue,
                Some(stored) => {
                    *wanted.meta_mut() = stored.meta().clone();
                    Verb::Update
                }
                None => Verb::Create,
            };
            // Without a timer, so that a shutdown finds the request in flight.
            let request = self.own_request(verb, kind, Subresource::None, key, Body::Object(Arc::new(wanted)));
            let cause = out.cause();
            self.receive(request, setup, out);
            out.because(cause);
        }
    }

    fn caches_endpoints(&self) -> bool {
        KINDS.into_iter().all(|kind| self.cache.ready(kind))
    }

    /// Whether the Service has exactly these addresses.
    fn lists(&self, addresses: &BTreeSet<String>, setup: &Setup) -> bool {
        own_endpoints(setup, addresses).iter().all(|wanted| {
            self.cache.get(wanted.kind(), &wanted.key()).is_some_and(|stored| has_same_endpoints(stored, wanted))
        })
    }
}

fn has_same_endpoints(one: &Object, other: &Object) -> bool {
    match (one, other) {
        (Object::Endpoints(one), Object::Endpoints(other)) => one.api.subsets == other.api.subsets,
        (Object::EndpointSlice(one), Object::EndpointSlice(other)) => {
            one.api.endpoints == other.api.endpoints && one.api.ports == other.api.ports
        }
        _ => false,
    }
}
