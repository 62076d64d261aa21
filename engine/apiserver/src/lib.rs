//! The API server: handles a request in separate steps.
//!
//! Reading order: `request` (the messages), `authentication`, `authorization`, `admission`, `defaulting` and
//! `validation`, `registry` (computes the object to store), `quotas`, `storing`, `storage` and `etcd_client` (write it
//! to etcd), `cache` (watches), `caching` (keeps the cache in sync), `deadline`, `compactor`, `status` (errors);
//! `extending` and `webhooks` (definitions and admission webhooks of users), `flow_control`, `rbac`, `tokens`,
//! `reviews`, `aggregated` (the metrics server's API), `metrics` and `exposition` (`/metrics`). `in_flight` has the
//! state of a request between these steps; `absent` and `versioned_reads` have writes to missing objects and reads of
//! old versions. `work`, `cores` and `fan_out` have what all this costs, `starting` the start of the process,
//! `availability` the state of APIServices.
//!
//! A request arrives; authentication, authorization, admission and validation take their time; then the registry
//! computes the object to store, storage writes it on the condition that it has not changed, and the reply is sent.
//! After a conflict the registry computes the object again from the newer version, unless the request specifies a
//! resource version: then the conflict is the reply.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/server/config.go (DefaultBuildHandlerChain),
//! registry/generic/registry/store.go, storage/etcd3/store.go. Left out: audit.

mod absent;
mod addresses;
pub mod admission;
mod aggregated;
mod authentication;
mod authorization;
mod availability;
mod bookmarks;
pub mod cache;
mod caching;
mod change_notes;
mod class_protection;
mod compactor;
mod connections;
mod cores;
mod custom_versions;
mod dangling;
mod deadline;
pub mod etcd_client;
mod eviction;
mod exposition;
mod extending;
mod fan_out;
mod flow_control;
mod health;
mod in_flight;
pub mod initial;
pub mod injections;
pub mod metrics;
mod own_controllers;
pub mod policies;
mod quotas;
mod rbac;
pub(crate) mod registry;
pub mod renewal;
mod reviews;
pub mod saved;
mod seat;
mod selectable;
mod starting;
mod stock;
mod storage;
mod storing;
pub mod tokens;
mod user_info;
mod versioned_reads;
mod warnings;
mod webhook_state;
pub mod webhooks;
mod work;
mod write;

use std::collections::BTreeMap;
use std::sync::Arc;

pub use self::availability::Remote;
use self::bookmarks::Bookmarks;
use self::cache::WatchCache;
use self::caching::Waiting;
pub use self::change_notes::change_note;
use self::compactor::Compactor;
use self::deadline::Deadlines;
use self::etcd_client::EtcdClient;
use self::extending::Extending;
use self::health::Checking;
use self::in_flight::{ATTEMPTS, Collection, InFlight, Pending, REPLY, STORAGE, address, index};
use self::metrics::Metrics;
use self::quotas::Quotas;
use self::starting::{Early, Starting};
pub use self::storage::key_in_etcd;
use self::storage::{EventLeases, Storage};
pub use self::work::Usage;
use kernel::out::RecordId;
use kernel::{Duration, Endpoint, Instant, Rng};
pub use manifests::{defaulting, expressions, validation};
use objects::{Kind, Object};
pub use protocol::api_server::ApiServerEvent;
use protocol::client::Agent;
use protocol::custom::ScriptMessage;
use protocol::event::{Effects, Event};
use protocol::request::{Answer, Body, Delivery, Reply, Request, Subresource, Verb};
use protocol::setup::Setup;
use protocol::status::Status;
use protocol::trace::{Note, What};
pub use protocol::{request, status};

#[derive(Clone, Debug, Default)]
pub struct ApiServer {
    /// The replica number.
    me: u8,
    injections: Arc<injections::Injections>,
    /// Additional duration of its work. [% of the profile's]
    slower: u64,
    /// Whether it has any number of cores and seats, and any amount of memory.
    unlimited: bool,
    working: work::Working,
    starting: Option<Box<Starting>>,
    /// `None` until a request has been counted.
    gate: Option<Box<flow_control::Gate>>,
    fanning: fan_out::Fanning,
    availability: availability::Availability,
    cache: WatchCache,
    bookmarks: Bookmarks,
    in_flight: BTreeMap<u64, Box<InFlight>>,
    storage: Storage,
    leases: EventLeases,
    quotas: Quotas,
    waiting: Waiting,
    deadlines: Deadlines,
    compactor: Compactor,
    checks: Vec<Checking>,
    probes: u64,
    /// The incarnation of the process.
    life: u32,
    /// Its start, by its wall clock.
    started: Instant,
    metrics: Metrics,
    extending: Extending,
    calls: webhook_state::Calls,
    /// Kinds whose initial objects this process has created.
    initial: Vec<Kind>,
    /// Mistakes in the programs of webhooks, for their author.
    messages: Vec<ScriptMessage>,
    shared: objects::sharing::SharedParts,
    /// Kept between events to save allocations; empty in between.
    heard: Vec<etcd_client::Heard>,
}

/// The key of an object in etcd.
pub fn etcd_key(object: &Object) -> Arc<str> {
    storage::path(object.kind(), &object.key())
}

impl ApiServer {
    /// The API server with this replica number before its start.
    pub fn new(me: u8) -> Self {
        ApiServer { me, ..ApiServer::default() }
    }

    /// Takes the mistakes in webhooks' programs since the last call.
    pub fn take_messages(&mut self) -> Vec<ScriptMessage> {
        std::mem::take(&mut self.messages)
    }

    #[inline]
    pub fn has_messages(&self) -> bool {
        !self.messages.is_empty()
    }

    pub fn handle(&mut self, event: ApiServerEvent, setup: &Setup, out: &mut Effects) {
        match event {
            ApiServerEvent::Start => {
                out.note(Note::new(Agent::ApiServer(self.me), What::Started));
                self.started = out.wall();
                self.begin_start(setup, out);
                self.injections = Arc::new(injections::Injections::of(&setup.objects));
                self.storage.client = EtcdClient::new(self.me, self.life, setup);
                self.fill_caches(out);
                // No request has begun the use of a saved cluster's definitions, nor of what admission reads.
                let read = [Kind::CRD, Kind::RUNTIME_CLASS, Kind::VALIDATING_POLICY, Kind::VALIDATING_POLICY_BINDING];
                for kind in read.into_iter().chain([Kind::FLOW_SCHEMA, Kind::PRIORITY_LEVEL]) {
                    if setup.objects.iter().any(|object| object.kind() == kind) {
                        self.extend(kind, setup, out);
                    }
                }
                self.compactor.plan(self.me, setup, out);
            }
            ApiServerEvent::Request(request) if self.starting.is_some() && request.from != self.at() => {
                self.while_starting(Early::Request(request), setup, out);
            }
            ApiServerEvent::Health { number, path } if self.starting.is_some() => {
                self.while_starting(Early::Health { number, path }, setup, out);
            }
            ApiServerEvent::Request(request) => self.receive(request, setup, out),
            ApiServerEvent::Worked => self.worked(setup, out),
            ApiServerEvent::Discover => self.discovered(setup, out),
            ApiServerEvent::Seats => self.seats_due(setup, out),
            ApiServerEvent::Health { number, path } => self.health(Endpoint::Outside, number, path, out),
            ApiServerEvent::HealthTimeout(id) => self.checked_health(id, false, out),
            ApiServerEvent::Disconnected { client, before } => self.disconnected(client, before, out),
            ApiServerEvent::Checked(id) => self.checked(id, setup, out),
            ApiServerEvent::Etcd { id, response } => {
                let mut heard = std::mem::take(&mut self.heard);
                self.storage.client.hear(id, *response, setup, out, &mut heard);
                self.hear_all(heard, setup, out);
            }
            ApiServerEvent::Aggregated { id, value } => self.aggregated(id, value, out),
            ApiServerEvent::Usage { id, pods } => self.usage_arrived(id, pods, out),
            ApiServerEvent::Deadline => self.deadline(setup, out),
            ApiServerEvent::WatchTimeout(number) => self.end_watch(number, out),
            ApiServerEvent::Reconnect { group, timer } => self.storage.client.reconnect(group, timer, setup, out),
            ApiServerEvent::Silent(member) => {
                let mut heard = Vec::new();
                self.storage.client.silent(member, out, &mut heard);
                self.hear_all(heard, setup, out);
            }
            ApiServerEvent::AskProgress(kind) => self.storage.client.ask_progress(kind, out),
            ApiServerEvent::Refill(kind) => self.storage.list_all(kind, out),
            ApiServerEvent::Reviewed { id, webhook } => self.webhook_answered(id, webhook.into(), setup, out),
            ApiServerEvent::Posted { number, result } => self.posted(number, *result, setup, out),
            ApiServerEvent::Convert(number) => self.send_conversion(number, setup, out),
            ApiServerEvent::Extend(kind) => self.extend(kind, setup, out),
            ApiServerEvent::Compact => {
                self.compactor.tick(&mut self.storage.client, out);
                self.compactor.plan(self.me, setup, out);
            }
        }
    }

    fn at(&self) -> Endpoint {
        Endpoint::ApiServer(self.me)
    }

    fn hear_all(&mut self, mut heard: Vec<etcd_client::Heard>, setup: &Setup, out: &mut Effects) {
        heard.drain(..).for_each(|one| self.heard(one, setup, out));
        self.heard = heard;
    }

    pub fn cache(&self) -> &WatchCache {
        &self.cache
    }

    pub fn metrics(&self) -> &Metrics {
        &self.metrics
    }

    /// Number of watches that clients have opened, over all incarnations.
    pub fn watches_opened(&self, now: Instant) -> u64 {
        self.metrics.watches + self.cache.reopened(now)
    }

    /// Sets the duration of the server's work in percent of the profile's; at most 100: as the profile.
    pub fn set_slowness(&mut self, hundredths: u64) {
        self.slower = hundredths.saturating_sub(100);
    }

    /// The duration of work on this server's CPU.
    fn cpu(&self, time: Duration) -> Duration {
        if self.slower == 0 { time } else { time.fraction(100 + self.slower, 100) }
    }

    /// Schedules the end of all steps before storage for a new request.
    fn receive(&mut self, request: Box<Request>, setup: &Setup, out: &mut Effects) {
        let record = self.arrived(&request, out);
        let steps = self.steps(&request, setup);
        let id = address(&request);
        let (arrived, since, warnings) = (out.now(), out.now(), registry::warnings_of(&request));
        let mut flight = Box::new(InFlight {
            request,
            record,
            arrived,
            since,
            steps,
            asked: 0,
            pending: None,
            warnings,
            collection: None,
            eviction: None,
            addresses: None,
            charge: None,
            charged: false,
            creates: false,
            review: None,
            converted: None,
            waits: false,
            seat: None,
            job: None,
            retry_after: 0,
        });
        let has_place = self.takes_place(id, &mut flight, setup, out);
        if !flight.waits {
            self.begin(id, &mut flight, setup, out);
        }
        self.mind_deadline(&flight, out);
        self.in_flight.insert(id, flight);
        if !has_place {
            self.reject(id, setup, out);
        }
        if setup.api_server.memory.is_some() {
            self.mind_memory(setup, out);
        }
    }

    /// Records the arrival of a request.
    fn arrived(&self, request: &Request, out: &mut Effects) -> RecordId {
        let what = What::Request { from: request.agent, verb: request.verb, subresource: request.subresource };
        out.note(Note::about(Agent::ApiServer(self.me), request.kind, request.key.clone(), what))
    }

    /// The durations of a request's steps, without the time in storage.
    fn steps(&self, request: &Request, setup: &Setup) -> [Duration; 6] {
        let costs = &setup.profile.api;
        let mut rng = self.rng(setup, "request", request);
        let pod = request.kind == Kind::Pod && request.verb == Verb::Create && request.subresource == Subresource::None;
        let mutating = request.verb.mutating();
        let mut steps = [
            costs.authentication.sample(&mut rng),
            costs.authorization.sample(&mut rng),
            if pod {
                costs.pod_admission.sample(&mut rng)
            } else if mutating {
                costs.admission.sample(&mut rng)
            } else {
                Duration::ZERO
            },
            if mutating { costs.validation.sample(&mut rng) } else { Duration::ZERO },
            Duration::ZERO,
            costs.reply.sample(&mut rng),
        ];
        steps.iter_mut().for_each(|step| *step = self.cpu(*step));
        steps
    }

    /// The steps before storage have ended: applies their results, then continues with the registry.
    fn checked(&mut self, id: u64, setup: &Setup, out: &mut Effects) {
        let Some(flight) = self.in_flight.get_mut(&id) else { return };
        if flight.collection.is_some() {
            return self.delete_next(id, setup, out);
        }
        if flight.eviction.is_some() {
            return self.evict(id, out);
        }
        flight.since = out.now();
        let request = &flight.request;
        let reads_many = matches!(request.verb, Verb::List | Verb::Watch);
        if !request.subresource.of(request.kind) {
            return self.reply(id, Err(Status::no_such_path()), out);
        }
        if let Err(status) = authentication::authenticate(request, &self.cache, out.wall())
            .and_then(|user| authorization::authorize(&user, request, &self.cache))
            .and_then(|()| {
                let defined = registry::defined(&self.cache, request.kind);
                selectable::check(request, defined.map(|defined| &**defined))
            })
        {
            return self.reply(id, Err(status), out);
        }
        if saved::tells_of_start(request, setup, out.now())
            && let Body::Object(event) = &request.body
        {
            let event = event.clone();
            return self.reply(id, Ok(Answer::Object(event)), out);
        }
        if request.kind.definition().is_some() {
            if self.review(id, setup, out) || self.unserved(id, setup, out) {
                return;
            }
            self.plan_conversion(id);
        }
        if self.creates_initial(id, setup, out) || self.reviewed_at_once(id, setup, out) {
            return;
        }
        if reads_many && self.works_on_objects(id, setup, out) {
            return;
        }
        let Some(flight) = self.in_flight.get_mut(&id) else { return };
        let request = &flight.request;
        match request.verb {
            Verb::Get | Verb::List if request.kind == Kind::COMPONENT_STATUS => self.component_statuses(id, out),
            _ if request.subresource == Subresource::Metrics => self.hand_on(id, setup, out),
            Verb::Get if request.subresource != Subresource::Scale => {
                flight.pending = Some(Pending::Get);
                self.storage.read(flight.ask(id), flight.request.kind, &flight.request.key, out);
            }
            Verb::List | Verb::DeleteCollection => self.list(id, out),
            Verb::Watch => self.watch(id, setup, out),
            Verb::Create if request.subresource == Subresource::Eviction => self.evict(id, out),
            _ => self.proceed(id, setup, out),
        }
    }

    /// Passes a write to the registry.
    fn proceed(&mut self, id: u64, setup: &Setup, out: &mut Effects) {
        let Some(flight) = self.in_flight.get_mut(&id) else { return };
        if flight.request.verb != Verb::Create || flight.request.subresource == Subresource::Binding {
            return self.change_cached(id, setup, out);
        }
        self.create(id, setup, out);
    }

    /// Passes a creation to the registry.
    fn create(&mut self, id: u64, setup: &Setup, out: &mut Effects) {
        if self.waits_for_admission(id) {
            return;
        }
        let Some(flight) = self.in_flight.get_mut(&id) else { return };
        let mut context = Self::context(&self.cache, &flight.request, setup, out.wall());
        context.injections = Some(&self.injections);
        context.managers = flight.managers_before_mutation();
        let outcome = policies::written(&mut context, None, flight.is_mutated());
        (flight.warnings, flight.creates) = (context.warnings, true);
        self.carry_out(id, None, outcome, false, setup, out);
    }

    /// Starts with the cached version of the object.
    fn change_cached(&mut self, id: u64, setup: &Setup, out: &mut Effects) {
        let Some(InFlight { request, .. }) = self.in_flight.get(&id).map(Box::as_ref) else { return };
        match self.cache.get(request.kind, &request.key).cloned() {
            Some(current) => self.change(id, current, false, setup, out),
            None => self.reread(id, out),
        }
    }

    /// Deletes the next object of a collection; after the last one the reply is sent.
    fn delete_next(&mut self, id: u64, setup: &Setup, out: &mut Effects) {
        let Some(flight) = self.in_flight.get_mut(&id) else { return };
        let Some(collection) = &mut flight.collection else { return };
        if let Some(object) = collection.listed.get(collection.done) {
            flight.request.key = object.key();
            return self.change_cached(id, setup, out);
        }
        let Some(Collection { listed: items, resource_version, .. }) = flight.collection.take().map(|all| *all) else {
            return;
        };
        self.reply(id, Ok(Answer::List { resource_version, items }), out);
    }

    fn context<'a>(
        cache: &'a WatchCache,
        request: &'a Request,
        setup: &'a Setup,
        now: Instant,
    ) -> registry::Context<'a> {
        let second = now.whole_second();
        let rng = setup.rng("kube-apiserver", "names", request.agent.name(), index(request) << 40 | request.sequence);
        let warnings = registry::warnings_of(request);
        registry::Context {
            request,
            cache,
            setup,
            now: second,
            rng,
            warnings,
            managers: None,
            sent: None,
            injections: None,
            refused: None,
        }
    }

    fn rng(&self, setup: &Setup, purpose: &str, request: &Request) -> Rng {
        setup.rng("kube-apiserver", purpose, request.agent.name(), index(request) << 40 | request.sequence)
    }

    /// Ends a request early, and drops its requests to etcd. A write that was sent may still be applied.
    fn give_up(&mut self, id: u64, status: Status, out: &mut Effects) {
        if let Some(flight) = self.in_flight.get_mut(&id) {
            flight.collection = None;
        }
        self.storage.client.forget(id, id | ATTEMPTS);
        self.reply(id, Err(status), out);
    }

    /// Sends the reply; in a deletion of a collection, continues with the next object: it is no error if one is already
    /// gone.
    fn reply(&mut self, id: u64, mut result: Result<Answer, Status>, out: &mut Effects) {
        if let Ok(answer) = &mut result {
            self.read_answer(id, answer);
        }
        if self.calls.converts && result.as_ref().is_ok_and(|answer| self.converts_reply(id, answer, out)) {
            return;
        }
        self.leave_quotas(id, out);
        self.settle_addresses(id, result.is_ok(), out);
        if let Some(InFlight { collection: Some(collection), .. }) = self.in_flight.get_mut(&id).map(Box::as_mut)
            && result.as_ref().map_or_else(Status::is_not_found, |_| true)
        {
            collection.done += 1;
            return out.after(Duration::ZERO, Event::ApiServer(self.me, ApiServerEvent::Checked(id)));
        }
        let Some(mut flight) = self.in_flight.remove(&id) else { return };
        if let Some(seat) = flight.seat.take() {
            self.leave_place(id, *seat, out);
        }
        if let Some(job) = flight.job {
            self.drop_job(job, out);
        }
        flight.steps[STORAGE] = out.now().since(flight.since);
        flight.warnings.extend(flight.review.take().into_iter().flat_map(|review| review.warnings));
        let (request, mut result) = (flight.request, result);
        if let (Subresource::Scale, Ok(Answer::Object(object))) = (request.subresource, &result) {
            result = Ok(registry::shown(&request, &self.cache, object.clone()));
        }
        if let (Some(version), Err(status)) = (request.options.built_in_version(), &mut result) {
            objects::versions::error_from_stored(version, status);
        }
        let (code, reason) = match &result {
            Ok(_) if request.verb == Verb::Create => (201, "".into()),
            Ok(_) => (200, "".into()),
            Err(status) => (status.code, status.reason.clone()),
        };
        self.metrics.observe(&request, code, flight.steps);
        let again = (flight.retry_after > 0 && flow_control::is_retried(&request)).then(|| request.clone());
        let mut key = request.key;
        if let Ok(Answer::Object(object)) = &result {
            key = object.key();
        }
        if request.verb == Verb::DeleteCollection {
            key.name = "".into();
        }
        let what = What::Reply {
            to: request.agent,
            verb: request.verb,
            subresource: request.subresource,
            code,
            reason,
            steps: flight.steps,
        };
        out.because(flight.record);
        out.note(Note::about(Agent::ApiServer(self.me), request.kind, key, what));
        if matches!(request.from, Endpoint::ApiServer(_)) {
            return;
        }
        if let Some(mut again) = again {
            again.options.retries += 1;
            return out.after(Duration::from_secs(flight.retry_after.into()), Event::Retry(again));
        }
        let (warnings, created) = (warnings::limited(flight.warnings), flight.creates && result.is_ok());
        let delivery = Delivery::Reply(Box::new(Reply { number: request.number, result, warnings, created }));
        out.send(request.from, flight.steps[REPLY], Event::delivery(request.from, delivery));
    }
}
