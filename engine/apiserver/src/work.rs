//! What requests take of the server's cores and memory, and the end of a server that has too little memory.
//!
//! Models: nothing of Kubernetes; the costs are the profile's, and `tests/calibration` compares them with a real
//! server.
//! Left out, in the limits as "Past changes in the watch cache take no memory": that memory, Go's garbage collector,
//! compression, the cost of admission webhooks and policies.

use std::collections::BTreeMap;

use super::cores::{Cores, Job, JobId};
use super::in_flight::InFlight;
use super::stock::Stock;
use super::{ApiServer, ApiServerEvent};
use etcd::{Reply, Response};
use kernel::{Duration, Endpoint, Instant, Payload};
use objects::Kind;
use protocol::assumption::AssumptionKind;
use protocol::capacity::ApiWork;
use protocol::event::{Effects, EtcdValue, Event};
use protocol::request::{Body, ListOptions, Request, Subresource, Verb};
use protocol::setup::Setup;

/// Reading and sending objects takes time of its own from this length on. Less is part of the profile's latencies.
const LONG: Duration = Duration::from_millis(5);
/// A request that has waited so long for cores or seats shows that the server is too small.
const OVERLOADED: Duration = Duration::from_secs(1);
/// Time for which the objects that a group of clients selects are not counted again.
const COUNTED: Duration = Duration::from_secs(1);
/// Size of a ConfigMap or Secret without its data. [bytes]
const WITHOUT_DATA: u64 = 300;

/// What follows when a job is done.
#[derive(Clone, Debug)]
pub(super) enum Task {
    /// The process serves.
    Start,
    /// The steps before storage.
    Request(u64),
    /// A list or watch reads the cache.
    Read(u64),
    /// The cache of a kind gets these objects.
    Fill(Kind, Box<Response<EtcdValue>>),
    /// The first waiting events of a kind are sent.
    FanOut(Kind),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Working {
    pub cores: Cores<Task>,
    /// When [`ApiServerEvent::Worked`] comes next.
    timer: Option<Instant>,
    /// What groups of clients select, with the time of the count.
    counted: BTreeMap<u8, (Instant, Selection)>,
    /// Whether the overload has been reported.
    reported: bool,
    /// Whether the process ends after this event.
    killed: bool,
}

/// The objects that a list compares with its selectors, and those that it returns.
#[derive(Clone, Copy, Debug, Default)]
struct Selection {
    compared: u64,
    returned: Stock,
}

/// What an API server uses and has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// CPU time of all its processes so far.
    pub cpu: Duration,
    /// [millicores]
    pub cores: u64,
    /// [bytes]
    pub memory: u64,
    /// [bytes]
    pub memory_limit: u64,
    /// Number of requests that wait for seats.
    pub waiting: u64,
}

/// The bytes of objects that cost as fields do, and those that are only copied.
#[inline]
fn fields_and_data(kind: Kind, stock: Stock) -> (u64, u64) {
    let has_data = matches!(kind, Kind::ConfigMap | Kind::Secret);
    let fields = if has_data { stock.bytes.min(stock.objects * WITHOUT_DATA) } else { stock.bytes };
    (fields, stock.bytes - fields)
}

/// The bytes of fields that cost as much as these objects.
#[inline]
fn weight(kind: Kind, stock: Stock, costs: &ApiWork) -> u64 {
    match fields_and_data(kind, stock) {
        (fields, 0) => fields,
        (fields, data) => fields + data / costs.data_per_byte.max(1),
    }
}

/// The memory of these objects when they are decoded. [bytes]
fn memory_of(kind: Kind, stock: Stock, costs: &ApiWork) -> u64 {
    let (fields, data) = fields_and_data(kind, stock);
    // Go's heap grows to twice what is in use.
    fields * costs.cached + data * 2
}

#[inline]
fn for_bytes(per_kib: Duration, bytes: u64) -> Duration {
    Duration::from_nanos(per_kib.as_nanos().saturating_mul(bytes) / 1_024)
}

/// The options of a list, or of a watch that begins with the present objects.
pub(super) fn reads_all(request: &Request) -> Option<&ListOptions> {
    let Body::List(options) = &request.body else { return None };
    let from_version = options.resource_version.is_some_and(|version| version > 0) || options.from_now;
    let reads = request.verb == Verb::List || request.verb == Verb::Watch && (options.initial_events || !from_version);
    (reads && request.subresource == Subresource::None).then_some(options)
}

impl ApiServer {
    /// Sets whether its cores, memory and seats are limited, as they are at first.
    pub fn set_limited(&mut self, limited: bool) {
        self.unlimited = !limited;
    }

    /// Whether a request would neither wait for a seat nor for a core.
    #[inline]
    pub fn has_room(&self, now: Instant) -> bool {
        self.unlimited
            || self.slower == 0
                && self.working.cores.have_room(now)
                && self.starting.is_none()
                && self.gate.as_ref().is_none_or(|gate| gate.has_room())
                && !self.fanning.is_late(Kind::Lease)
    }

    pub fn usage(&self, setup: &Setup, now: Instant) -> Usage {
        let nodes = self.nodes(setup);
        let (memory, memory_limit) = self.memory(setup);
        Usage {
            cpu: self.metrics.earlier_cpu + self.working.cores.spent(now),
            cores: setup.api_server.cpu(nodes),
            memory,
            memory_limit,
            waiting: self.gate.as_ref().map_or(0, |gate| gate.waiting()),
        }
    }

    /// The number of nodes for which a server of the default size is made. Node objects may be without machines.
    #[inline]
    pub(super) fn nodes(&self, setup: &Setup) -> usize {
        setup.nodes.len().max(self.cache.len(Kind::Node))
    }

    /// What it uses, and its limit. [bytes]
    fn memory(&self, setup: &Setup) -> (u64, u64) {
        let costs = &setup.profile.api.work;
        let mut stored = 0;
        let mut connections = self.in_flight.len() as u64 + self.fanning.unread_watchers();
        for (kind, stock, watchers) in self.cache.stocks() {
            stored += memory_of(kind, stock, costs);
            connections += watchers;
        }
        let used = costs.empty + stored + connections * costs.connection + self.working.cores.memory();
        (used, setup.api_server.memory(self.nodes(setup), stored))
    }

    /// Ends the process if it needs more memory than it has.
    pub(super) fn mind_memory(&mut self, setup: &Setup, out: &mut Effects) {
        let (used, limit) = self.memory(setup);
        if used > limit && !self.unlimited && !std::mem::replace(&mut self.working.killed, true) {
            self.metrics.out_of_memory += 1;
            if setup.api_server.memory.is_none() {
                self.report_size(format!("{} GiB of memory", limit >> 30), out);
            }
            out.exit();
        }
    }

    /// A request has waited so long for seats or cores.
    pub(super) fn note_wait(&mut self, wait: Duration, setup: &Setup, out: &mut Effects) {
        if wait >= OVERLOADED && self.slower == 0 && setup.api_server.cpu.is_none() {
            let nodes = self.nodes(setup);
            let cores = setup.api_server.cpu(nodes) / 1_000;
            let seats = setup.api_server.seats(nodes);
            self.report_size(format!("{cores} cores and {seats} seats"), out);
        }
    }

    fn report_size(&mut self, size: String, out: &mut Effects) {
        if !std::mem::replace(&mut self.working.reported, true) {
            AssumptionKind::ApiServerSize.about("kube-apiserver".to_owned()).detail(size).report(out);
        }
    }

    #[inline]
    fn advance_cores(&mut self, setup: &Setup, now: Instant) {
        let size = setup.api_server.cpu(self.nodes(setup));
        self.working.cores.advance(now, size);
    }

    /// Does short work at once, if there is room for it.
    #[inline]
    pub(super) fn absorbs(&mut self, work: Duration, setup: &Setup, now: Instant) -> bool {
        self.advance_cores(setup, now);
        self.unlimited || self.working.cores.absorb(self.cpu(work))
    }

    pub(super) fn start_job(&mut self, work: Duration, job: Job<Task>, setup: &Setup, out: &mut Effects) -> JobId {
        self.advance_cores(setup, out.now());
        let id = self.working.cores.start(self.cpu(work), job);
        self.metrics.strained |= self.working.cores.are_short();
        self.plan_work(out);
        self.mind_memory(setup, out);
        id
    }

    /// Drops the work for a request that has ended.
    pub(super) fn drop_job(&mut self, job: JobId, out: &mut Effects) {
        self.working.cores.pass(out.now());
        self.working.cores.remove(job);
        self.plan_work(out);
    }

    /// As [`ApiServer::set_slowness`], and the rest of a start has the new speed too. Other jobs are short.
    pub fn change_slowness(&mut self, hundredths: u64, now: Instant) {
        let before = 100 + self.slower;
        self.set_slowness(hundredths);
        if let Some(starting) = &mut self.starting {
            self.working.cores.pass(now);
            starting.job = self.working.cores.rescale(starting.job, (100 + self.slower, before));
        }
    }

    /// The size or the speed has changed. Returns whether jobs may end earlier; then it needs the event `Worked` now.
    pub fn must_plan_again(&mut self, now: Instant) -> bool {
        self.working.timer = self.working.timer.map(|_| now);
        self.working.timer.is_some()
    }

    fn plan_work(&mut self, out: &mut Effects) {
        let next = self.working.cores.next_end();
        if let Some(at) = next.filter(|at| self.working.timer.is_none_or(|set| *at < set)) {
            self.working.timer = Some(at);
            out.at(at, Event::ApiServer(self.me, ApiServerEvent::Worked));
        }
    }

    /// Goes on with the tasks whose work is done.
    pub(super) fn worked(&mut self, setup: &Setup, out: &mut Effects) {
        if self.working.timer.take_if(|set| *set <= out.now()).is_none() {
            return;
        }
        self.advance_cores(setup, out.now());
        while let Some(task) = self.working.cores.take_done() {
            match task {
                Task::Start => self.end_start(setup, out),
                Task::Request(id) => {
                    let Some(flight) = self.in_flight.get_mut(&id) else { continue };
                    flight.job = None;
                    let wait = out.now().since(flight.arrived);
                    flight.check_after(wait, (self.me, id), out);
                    self.note_wait(wait, setup, out);
                }
                Task::Read(id) => {
                    let Some(flight) = self.in_flight.get_mut(&id) else { continue };
                    flight.job = None;
                    out.because(flight.record);
                    if flight.request.verb == Verb::Watch {
                        self.watch(id, setup, out);
                    } else {
                        self.list(id, out);
                    }
                }
                Task::Fill(kind, response) => self.filled(kind, *response, setup, out),
                Task::FanOut(kind) => self.fanned_out(kind, setup, out),
            }
        }
        self.plan_work(out);
    }

    /// The CPU time of a request, without that for the objects of a list.
    #[inline]
    pub(super) fn work_of(&self, request: &Request, costs: &ApiWork) -> Duration {
        if !request.verb.mutating() {
            return costs.read;
        }
        // The object is read from the request and from etcd, and sent to etcd and back.
        let per_kib = costs.json.times(2) + costs.protobuf + costs.decoding;
        let fixed = if request.verb == Verb::Patch { costs.patch } else { costs.write };
        fixed + for_bytes(per_kib, weight(request.kind, self.cache.stock(request.kind).mean(), costs))
    }

    /// Begins the work for a request that has its seats.
    #[inline]
    pub(super) fn begin(&mut self, id: u64, flight: &mut InFlight, setup: &Setup, out: &mut Effects) {
        let work = self.work_of(&flight.request, &setup.profile.api.work);
        if self.absorbs(work, setup, out.now()) {
            flight.check_after(out.now().since(flight.arrived), (self.me, id), out);
        } else {
            flight.job = Some(self.start_job(work, Job { threads: 1, memory: 0, task: Task::Request(id) }, setup, out));
        }
    }

    /// Whether a list or watch has to wait for the work on its objects. That comes first, so that no change overtakes
    /// the first events of a watch.
    pub(super) fn works_on_objects(&mut self, id: u64, setup: &Setup, out: &mut Effects) -> bool {
        let Some(InFlight { request, .. }) = self.in_flight.get(&id).map(Box::as_ref).filter(|_| !self.unlimited)
        else {
            return false;
        };
        let kind = request.kind;
        let costs = &setup.profile.api.work;
        let Some(options) = reads_all(request).filter(|_| self.cache.len(kind) > 0) else { return false };
        if request.verb == Verb::Watch && !self.cache.ready(kind) {
            return false;
        }
        let group = options.unread.filter(|_| options.fields.is_none()).map(|unread| unread.group);
        let known = group.and_then(|group| self.working.counted.get(&group));
        let counted = known.filter(|(at, _)| out.now().since(*at) < COUNTED).copied();
        let counted = counted.unwrap_or_else(|| (out.now(), self.selection(kind, &request.key.namespace, options)));
        self.working.counted.extend(group.map(|group| (group, counted)));
        let Selection { compared, returned } = counted.1;

        let of_user = matches!(request.from, Endpoint::Outside | Endpoint::Custom(_));
        let is_custom = kind.definition().is_some_and(|definition| !definition.built_in());
        let protobuf = !is_custom && options.unread.map_or(!of_user, |unread| unread.protobuf);
        let encoding = if protobuf { costs.protobuf } else { costs.json };
        let per_kib = if options.exact { encoding + costs.decoding } else { encoding };
        let bytes = weight(kind, returned, costs);
        let (events, memory) = match request.verb {
            // A watch sends its objects one by one, as events.
            Verb::Watch => (returned.objects, 0),
            _ if options.exact => (0, memory_of(kind, returned, costs)),
            // The objects are shallow copies of those in the cache, and are encoded one by one.
            _ => (0, bytes * costs.listed),
        };
        let work = costs.selection.times(compared) + for_bytes(per_kib, bytes) + costs.event.times(events);
        if work < LONG && self.absorbs(work, setup, out.now()) {
            return false;
        }
        let job = self.start_job(work, Job { threads: 1, memory, task: Task::Read(id) }, setup, out);
        self.in_flight.entry(id).and_modify(|flight| flight.job = Some(job));
        true
    }

    /// The memory that the selected objects would take in a client, if that is more than `limit`. [bytes]
    pub fn find_memory_above(
        &self,
        limit: u64,
        (kind, namespace): (Kind, &objects::Name),
        options: &ListOptions,
        setup: &Setup,
    ) -> Option<u64> {
        let costs = &setup.profile.api.work;
        // If all objects of the kind fit, so does any selection of them. This saves the selection for nearly all
        // clients.
        if memory_of(kind, self.cache.stock(kind), costs) <= limit {
            return None;
        }
        let bytes = memory_of(kind, self.selection(kind, namespace, options).returned, costs);
        (bytes > limit).then_some(bytes)
    }

    fn selection(&self, kind: Kind, namespace: &objects::Name, options: &ListOptions) -> Selection {
        let selects = options.labels.is_some() || options.fields.is_some();
        let mut all = Selection { compared: 0, returned: self.cache.stock(kind) };
        if selects || !namespace.is_empty() {
            let found = self.cache.list(kind, namespace, options);
            all.returned = Stock::of(found.iter().map(|object| object.size()));
        }
        let mut indexed = ["metadata.name", "spec.nodeName"].into_iter();
        if selects && !indexed.any(|field| options.fields.as_ref().is_some_and(|all| all.exact(field).is_some())) {
            let within = || self.cache.in_namespace(kind, namespace).count();
            all.compared = if namespace.is_empty() { self.cache.len(kind) } else { within() } as u64;
        }
        let limit = options.limit();
        let objects = all.returned.objects;
        if (1..objects).contains(&limit) {
            all = Selection { compared: all.compared * limit / objects, returned: all.returned.first(limit) };
        }
        all
    }

    /// etcd has sent all objects of a kind: they are decoded, and then fill the cache.
    pub(super) fn decode(&mut self, kind: Kind, response: Response<EtcdValue>, setup: &Setup, out: &mut Effects) {
        let costs = &setup.profile.api.work;
        let stock = match &response.body {
            Ok(Reply::Range(range)) if !self.unlimited => {
                Stock::of(range.kvs.iter().filter_map(|kv| Some(kv.value.object()?.size())))
            }
            _ => Stock::default(),
        };
        let work = for_bytes(costs.decoding, weight(kind, stock, costs));
        if work < LONG {
            return self.filled(kind, response, setup, out);
        }
        self.start_job(work, Job { threads: 1, memory: 0, task: Task::Fill(kind, Box::new(response)) }, setup, out);
    }

    /// The CPU time to send a change of a kind to one watcher. All get the same bytes, which are encoded once.
    #[inline]
    pub(super) fn work_of_event(&self, kind: Kind, costs: &ApiWork) -> Duration {
        costs.event + for_bytes(costs.protobuf, self.cache.stock(kind).mean().bytes / costs.data_per_byte.max(1))
    }
}
