//! The cluster at one instant, and the match that passes each event to its component.
//!
//! The world is a value: cloning it forks the run, including timers, queues and random streams. Components get `&mut`
//! their own state, the constant setup and an `Out`; the actions in it are applied here and nowhere else.

mod active_faults;
mod affinity;
mod api_access;
mod api_clients;
mod api_services;
mod balancer;
mod certificates;
mod component_logs;
mod components;
mod containers;
mod cpu_shortage;
mod custom;
mod etcd_link;
mod extensions;
pub mod faults;
mod flows;
mod hanging;
mod ingress;
mod inside;
mod machines;
mod metrics;
mod names;
mod network;
mod operators;
mod processes;
mod renewals;
mod saved;
mod shortcuts;
mod stored;
mod traffic;
mod watches;
mod way;
mod webhooks;
mod work;

pub use self::api_clients::{ApiClientsFigures, TooManyClients};
pub use self::certificates::CERTIFICATE_LIFETIME;
pub use self::operators::{EtcdMail, InvalidPlace};
pub use self::stored::HistoryEntry;
pub use self::way::{Clients, Lookups};

use std::collections::VecDeque;
use std::sync::Arc;

pub use self::api_access::ApiRequest;
use self::etcd_link::EtcdEffects;
use addons::metrics_server::MetricsServer;
use addons::traffic::Traffic;
use apiserver::{ApiServer, ApiServerEvent};
use controllers::custom::{CustomController, CustomEvent, ScriptMessage};
use controllers::{ControllerManager, ControllerManagerEvent};
use etcd::{EtcdEvent, Member};
use kernel::out::{Action, Out, RecordId};
use kernel::{Duration, Endpoint, Instant, Network, Queue, Seed};
use kubelet::{Kubelet, KubeletEvent};
use protocol::event::{Effects, EtcdValue, Event, Queued};
use protocol::image_registry::Registries;
use protocol::process::{Ending, Process, Processes};
use protocol::request::{Delivery, Request};
use protocol::scripted::Scripts;
use protocol::setup::{NodeSpec, Setup};
use protocol::trace::{Note, Record, Trace};
use scheduler::{Scheduler, SchedulerEvent};

#[derive(Clone)]
pub struct World {
    setup: Arc<Setup>,
    now: Instant,
    queue: Queue<Queued>,
    network: Network,
    trace: Trace,
    etcd: Vec<Member<EtcdValue>>,
    apiservers: Vec<ApiServer>,
    controller_managers: Vec<ControllerManager>,
    schedulers: Vec<Scheduler>,
    kubelets: Vec<Kubelet>,
    custom: Vec<CustomController>,
    metrics_server: Option<Box<MetricsServer>>,
    proxies: traffic::Proxies,
    traffic: Option<Box<Traffic>>,
    way: Option<Box<way::Way>>,
    network_checks: way::Checks,
    outside: Option<Box<inside::Outside>>,
    processes: Processes,
    hanging: hanging::Hanging,
    starved: cpu_shortage::CpuShortages,
    balancer: balancer::Balancer,
    extensions: extensions::Extensions,
    api_clients: Vec<api_clients::Group>,
    certificates: certificates::Certificates,
    mailbox: VecDeque<Mail>,
    /// Messages of script functions.
    messages: Vec<ScriptMessage>,
    operators: VecDeque<EtcdMail>,
    /// Messages over links that are cut: they are resent when the link is restored, as TCP does.
    held: Vec<(Endpoint, Endpoint, Queued)>,
    /// The last arrival of a message sent during a fault of a link or a watch: later messages may queue up behind it.
    backlog_until: Instant,
    faults: faults::Faults,
    shortcuts: shortcuts::Shortcuts,
    pub(crate) registries: Registries,
    handled: u64,
    /// Number of watches that kubelets have opened on other objects than pods.
    kubelet_watches: u64,
    /// Kept between events to save allocations; empty in between.
    buffer: Vec<Action<Event, Note>>,
}

/// A message to a client outside the cluster.
#[derive(Clone, Debug)]
pub struct Mail {
    /// Time of its arrival.
    pub at: Instant,
    pub delivery: Delivery,
    /// The record that caused it.
    pub cause: RecordId,
}

impl World {
    /// A cluster at instant zero, with an empty etcd; its processes are starting.
    pub fn new(setup: Arc<Setup>) -> Self {
        let member = |me| {
            let mut member = Member::new(me, &setup.formation, setup.seed, &setup.profile.etcd);
            saved::fill(&mut member, &setup);
            member
        };
        let mut world = World {
            now: Instant::START,
            queue: Queue::new(setup.shuffle_ties),
            network: Network::default(),
            network_checks: way::Checks::default(),
            trace: Trace::new(setup.trace),
            etcd: (0..setup.etcd_members).map(member).collect(),
            apiservers: (0..setup.api_servers).map(ApiServer::new).collect(),
            controller_managers: (0..setup.controller_managers).map(ControllerManager::new).collect(),
            schedulers: (0..)
                .zip(&setup.schedulers)
                .map(|(number, spec)| Scheduler::new(number, spec, &setup))
                .collect(),
            kubelets: (0..setup.nodes.len()).map(|node| Kubelet::new(node as u32, &setup)).collect(),
            custom: (0..).zip(&setup.custom).map(|(number, process)| CustomController::new(number, process)).collect(),
            metrics_server: setup.metrics_server.map(|every| Box::new(MetricsServer::new(every))),
            proxies: traffic::Proxies::default(),
            traffic: None,
            way: None,
            outside: None,
            processes: Processes::default(),
            hanging: hanging::Hanging::new(),
            starved: cpu_shortage::CpuShortages::new(),
            balancer: balancer::Balancer::default(),
            extensions: extensions::Extensions::default(),
            api_clients: Vec::new(),
            certificates: certificates::Certificates::new(&setup),
            mailbox: VecDeque::new(),
            messages: Vec::new(),
            operators: VecDeque::new(),
            held: Vec::new(),
            backlog_until: Instant::START,
            faults: faults::Faults::default(),
            shortcuts: shortcuts::Shortcuts::default(),
            registries: Registries::default(),
            handled: 0,
            kubelet_watches: 0,
            buffer: Vec::new(),
            setup,
        };
        world.adopt_pods();
        world.switch_on();
        world
    }

    /// Schedules the start of all processes; each waits by itself for the ones it needs.
    fn switch_on(&mut self) {
        self.write_static_pods();
        let all: Vec<Process> = if self.setup.supervised { self.process_list().collect() } else { Vec::new() };
        all.into_iter().for_each(|process| self.supervise(process, true));
        if self.setup.only_etcd {
            return;
        }
        let mut starts: Vec<(u64, Event)> =
            (0..self.setup.api_servers).map(|server| (0, Event::ApiServer(server, ApiServerEvent::Start))).collect();
        starts.push((crate::bootstrap::AFTER_MS, Event::Outside(Delivery::WatchEnded { number: 0, status: None })));
        // Their containers start them; in a bare cluster nothing does.
        let in_pods: Vec<Process> = Process::control_plane(&self.setup)
            .filter(|process| {
                !matches!(process, Process::ApiServer(_)) && (self.setup.bare || self.runs_in_pod(*process))
            })
            .collect();
        in_pods.into_iter().for_each(|process| self.processes.end(process));
        for manager in (0..self.setup.controller_managers).filter(|_| !self.setup.bare) {
            starts.push((1_000, Event::ControllerManager(manager, ControllerManagerEvent::Start)));
        }
        for scheduler in (0..self.schedulers.len() as u8).filter(|_| !self.setup.bare) {
            starts.push((1_000, Event::Scheduler(scheduler, SchedulerEvent::Start)));
        }
        for controller in 0..self.custom.len() as u8 {
            starts.push((1_000, Event::Custom(controller, CustomEvent::Start)));
        }
        for node in (0..self.kubelets.len() as u32).filter(|node| self.is_running(Process::Kubelet(*node))) {
            // Nodes join one after the other, within a second.
            let delay = 1_000 + u64::from(node) * 1_000 / self.kubelets.len() as u64;
            let joins = self.setup.like.is_some() && node >= self.setup.control_planes();
            let delay = delay + if joins { crate::bootstrap::WORKERS_AFTER_MS } else { 0 };
            starts.push((delay, Event::Kubelet(node, KubeletEvent::Start)));
        }
        self.start_metrics_server();
        self.switch_proxies_on();
        for (ms, event) in starts {
            self.push(
                Instant::START + Duration::from_millis(ms),
                Endpoint::Outside,
                Queued::to_any(event, RecordId(0)),
            );
        }
    }

    /// Adds a node, whose kubelet starts now. Returns its number, or `None` if the name is taken.
    pub fn add_node(&mut self, spec: NodeSpec) -> Option<u32> {
        self.join_node(spec, RecordId(0))
    }

    fn join_node(&mut self, spec: NodeSpec, cause: RecordId) -> Option<u32> {
        if self.setup.nodes.iter().any(|known| known.name == spec.name) {
            return None;
        }
        let number = self.kubelets.len() as u32;
        Arc::make_mut(&mut self.setup).nodes.push(spec);
        let mut kubelet = Kubelet::new(number, &self.setup);
        if let Some(first) = self.kubelets.first() {
            kubelet.copy_standing_overrides(first);
            kubelet.follow(first.precedents());
        }
        self.kubelets.push(kubelet);
        self.network_joins(number);
        self.now_at(Event::Kubelet(number, KubeletEvent::Start), cause);
        self.proxy_joins(number);
        Some(number)
    }

    /// Replaces the seed of all random streams, to explore other outcomes on a clone.
    pub fn reseed(&mut self, seed: u64) {
        Arc::make_mut(&mut self.setup).seed = Seed(seed);
    }

    /// The constants of this run, except for [`World::add_node`], [`World::set_scripts`] and [`World::reseed`].
    pub fn setup(&self) -> &Arc<Setup> {
        &self.setup
    }

    /// Replaces the functions written in scripts.
    pub fn set_scripts(&mut self, scripts: Arc<dyn Scripts>) {
        Arc::make_mut(&mut self.setup).scripts = scripts;
    }

    pub fn now(&self) -> Instant {
        self.now
    }

    /// Number of events handled.
    pub fn handled(&self) -> u64 {
        self.handled
    }

    pub fn trace(&self) -> &Trace {
        &self.trace
    }

    /// Removes the records so far, for example those before a script begins; the fingerprint and the ids continue.
    pub fn forget_trace(&mut self) {
        self.trace.forget();
    }

    /// Removes the oldest `count` records from the trace and returns them.
    pub fn drain_trace(&mut self, count: usize) -> impl Iterator<Item = Record> + '_ {
        self.trace.drain(count)
    }

    #[inline]
    pub fn next_at(&mut self) -> Option<Instant> {
        self.queue.next_at()
    }

    /// Handles the next event; false if there is none.
    pub fn step(&mut self) -> bool {
        let Some((at, queued)) = self.queue.pop() else { return false };
        assert!(at >= self.now, "time went back from {:?} to {at:?}", self.now);
        self.now = at;
        self.handle(queued);
        true
    }

    /// Handles all events up to and including `until`.
    pub fn run_until(&mut self, until: Instant) {
        while self.queue.next_at().is_some_and(|at| at <= until) {
            self.step();
        }
        self.now = self.now.max(until);
    }

    /// The etcd members by number.
    pub fn etcd(&self) -> &[Member<EtcdValue>] {
        &self.etcd
    }

    pub fn apiservers(&self) -> &[ApiServer] {
        &self.apiservers
    }

    /// Number of watches that clients have opened on the API servers.
    pub fn watches_opened(&self) -> u64 {
        self.kubelet_watches + self.apiservers.iter().map(|server| server.watches_opened(self.now)).sum::<u64>()
    }

    /// Sets the speed of an API server's CPU: the duration of its work in percent of the profile's.
    pub fn slow_api_server(&mut self, number: u8, hundredths: u64) {
        if let Some(server) = self.apiservers.get_mut(usize::from(number)) {
            server.change_slowness(hundredths, self.now);
            self.plan_api_work(number);
        }
    }

    pub fn controller_managers(&self) -> &[ControllerManager] {
        &self.controller_managers
    }

    pub fn schedulers(&self) -> &[Scheduler] {
        &self.schedulers
    }

    /// Whether the link from one endpoint to another is cut.
    pub fn link_is_cut(&self, from: Endpoint, to: Endpoint) -> bool {
        self.network.is_cut(from, to)
    }

    /// Adds a record for a client outside the cluster.
    pub fn note(&mut self, cause: RecordId, note: Note) -> RecordId {
        self.trace.record(self.now, cause, note)
    }

    /// Sends a request of a client outside the cluster.
    pub fn send(&mut self, request: Request, cause: RecordId, delay: Duration) {
        self.check_request(&request);
        let event = Event::ApiServer(0, ApiServerEvent::Request(Box::new(request)));
        let (to, event) = self.route(Endpoint::Outside, Endpoint::ApiServer(0), event);
        self.transmit(Endpoint::Outside, to, delay, Queued::to_any(event, cause));
    }

    /// Sends a health check (`/readyz`, `/livez`) from outside the cluster.
    pub fn ask_health(&mut self, number: u64, path: &str, cause: RecordId) {
        let event = Event::ApiServer(0, ApiServerEvent::Health { number, path: path.into() });
        let (to, event) = self.route(Endpoint::Outside, Endpoint::ApiServer(0), event);
        self.transmit(Endpoint::Outside, to, Duration::ZERO, Queued::to_any(event, cause));
    }

    /// Closes a watch of a client outside the cluster.
    pub fn unwatch(&mut self, number: u64) {
        self.apiservers.iter_mut().for_each(|server| server.unwatch(Endpoint::Outside, number, self.now));
    }

    /// Takes the next message to a client outside the cluster.
    pub fn receive(&mut self) -> Option<Mail> {
        self.mailbox.pop_front()
    }

    fn handle(&mut self, Queued { event, cause, incarnation }: Queued) {
        self.handled += 1;
        let undisturbed = self.processes.none_has_ended() && self.hanging.is_empty() && self.starved.is_empty();
        let event = if undisturbed && !matches!(event, Event::ApiServer(_, ApiServerEvent::Silent(_))) {
            Some(event)
        } else {
            self.arrives(event, incarnation, cause)
                .and_then(|event| self.hold_up(event, cause, incarnation))
                .and_then(|event| self.starve(event, cause, incarnation))
        };
        if let Some(event) = event
            && !self.calm_heartbeat(&event, cause)
        {
            self.carry_out(event, cause);
        }
    }

    /// Handles an event that was delayed because its process lacked CPU.
    fn handle_now(&mut self, Queued { event, cause, incarnation }: Queued) {
        let event = self.arrives(event, incarnation, cause).and_then(|event| self.hold_up(event, cause, incarnation));
        let Some(event) = event else { return };
        self.carry_out(event, cause);
    }

    /// Passes an event to its component.
    fn carry_out(&mut self, event: Event, cause: RecordId) {
        let receiver = event.receiver();
        let buffer = std::mem::take(&mut self.buffer);
        let mut out: Effects = Out::new(self.now, cause, self.trace.next_id().0, buffer)
            .on_machine(self.clock_of(receiver), self.slowness_of(receiver));
        if let Event::Kubelet(node, event) = &event
            && self.setup.network.shares_addresses()
        {
            self.provide_addresses(*node, event, &mut out);
        }
        let setup = &*self.setup;
        let starts = matches!(
            event,
            Event::ApiServer(_, ApiServerEvent::Start) | Event::ControllerManager(_, ControllerManagerEvent::Start)
        )
        .then(|| event.clone());
        match event {
            // The header of the message identifies another cluster: the member ignores it.
            Event::Etcd(member, EtcdEvent::Peer { from, .. }) if self.in_different_clusters(member, from) => {}
            Event::Etcd(member, event) => {
                let calm = self.network.between_etcd_whole()
                    && self.etcd.iter().all(Member::running)
                    && !self.some_member_hangs();
                let members = self.etcd.len() as u8;
                let mut effects = EtcdEffects { member, members, calm, out: &mut out };
                if let Some(state) = self.etcd.get_mut(member as usize) {
                    state.handle(event, setup.seed, &setup.profile.etcd, &mut effects);
                }
            }
            Event::ApiServer(number, ApiServerEvent::Request(request))
                if !self.certificates_hold(number) && self.refuses_certificate(number, &request, &mut out) => {}
            Event::ApiServer(number, ApiServerEvent::Discover) => self.check_discovery(number, &mut out),
            Event::ApiServer(number, event) => {
                if let Some(server) = self.apiservers.get_mut(usize::from(number)) {
                    server.handle(event, setup, &mut out);
                    self.messages.extend(server.take_messages());
                }
            }
            Event::ControllerManager(number, event) => {
                if let Some(manager) = self.controller_managers.get_mut(usize::from(number)) {
                    manager.handle(event, setup, &mut out);
                }
            }
            Event::Scheduler(number, event) => {
                if let Some(scheduler) = self.schedulers.get_mut(usize::from(number)) {
                    scheduler.handle(event, setup, &mut out);
                    self.messages.extend(scheduler.take_messages());
                }
            }
            Event::Kubelet(node, event) => {
                if let Some(kubelet) = self.kubelets.get_mut(node as usize) {
                    let started = way::started_in(&event);
                    kubelet.handle(event, setup, &mut out);
                    self.kubelet_watches += kubelet.take_opened_watches();
                    if let Some(pod) = started {
                        self.container_has_started(node, pod, &mut out);
                    }
                }
            }
            Event::Custom(number, event) => {
                if let Some(controller) = self.custom.get_mut(usize::from(number)) {
                    controller.handle(event, setup, &mut out);
                    self.messages.extend(controller.take_messages());
                }
            }
            Event::MetricsServer(event) => self.metrics_event(event, &mut out),
            Event::Registry(_) | Event::Shortcut(_) => {}
            Event::PowerOff(node, boot) => {
                self.buffer = out.into_actions();
                return self.shut_down_done(node, boot);
            }
            Event::Machine(order) => {
                self.buffer = out.into_actions();
                return self.ordered(order, cause);
            }
            Event::Proxy(node, event) => self.proxy_event(node, event, &mut out),
            Event::Traffic(event) => self.traffic_event(event, &mut out),
            Event::Inside(event) => self.inside_event(*event, &mut out),
            Event::ApiClients(event) => self.api_clients_event(event, &mut out),
            Event::Retry(request) => self.retry(request, &mut out),
            Event::Restart(process) => {
                self.buffer = out.into_actions();
                let may = match process {
                    Process::Etcd(_) => true,
                    Process::Proxy(_) => !self.faults.keep_down(process),
                    _ => self.processes.wants_restart(process),
                };
                if may {
                    self.start_because(process, cause);
                }
                return;
            }
            Event::Component(process, step) => {
                self.buffer = out.into_actions();
                return self.component_event(process, step, cause);
            }
            Event::CpuFree(process) => {
                self.buffer = out.into_actions();
                return self.cpu_free(process);
            }
            Event::DropWatches(client) => {
                self.buffer = out.into_actions();
                return self.drop_watches(client, cause);
            }
            Event::Silence { client, server } => {
                self.buffer = out.into_actions();
                return self.silence(client, server);
            }
            Event::Outside(Delivery::WatchEnded { number: 0, .. }) => crate::bootstrap::install(setup, &mut out),
            Event::Outside(delivery) => match api_clients::number_of(&delivery) {
                Some(number) => self.client_hears(number, delivery, &mut out),
                None => self.mailbox.push_back(Mail { at: self.now, delivery, cause }),
            },
            Event::Operator(number, response) => {
                self.operators.push_back(EtcdMail { at: self.now, number, response: *response, cause });
            }
        }
        self.apply(receiver, out);
        if let Endpoint::ApiServer(server) = receiver {
            self.publish_extensions(server);
        }
        if let Some(started) = starts {
            self.announce_extensions(&started);
        }
    }

    /// Whether two etcd members belong to different clusters, as after restoring a snapshot.
    fn in_different_clusters(&self, a: u8, b: u8) -> bool {
        let cluster = |member: u8| self.etcd.get(usize::from(member)).map_or(0, |m| m.store().members().cluster_id());
        let (a, b) = (cluster(a), cluster(b));
        a != b && a != 0 && b != 0
    }

    /// Applies the actions that a component returned; the only place that does.
    fn apply(&mut self, from: Endpoint, out: Effects) {
        let mut actions = out.into_actions();
        let (mut ended, mut renewal) = (None, None);
        for action in actions.drain(..) {
            match action {
                Action::Note { cause, note } => self.record(cause, note),
                Action::Send { delay, event: Event::ApiServer(_, ApiServerEvent::Request(request)), cause, .. }
                    if renewal.is_none() && self.is_short(&request, delay) =>
                {
                    renewal = Some((request, cause));
                }
                Action::Send { event: Event::ApiServer(server, ApiServerEvent::Etcd { id, ref response }), .. }
                    if self.progressed(from, server, id, response) => {}
                Action::Send { to, delay, event, cause }
                    if self.apiservers.len() == 1 && self.faults.watches.is_healthy() =>
                {
                    let incarnation = self.processes.incarnation(to);
                    self.transmit(from, to, delay, Queued { event, cause, incarnation });
                }
                Action::Send { to, delay, event, cause } => {
                    let (to, event) = self.route(from, to, event);
                    let incarnation = self.processes.incarnation(to);
                    if let Some((delay, event)) = self.disturb_watch(from, to, delay, event, cause) {
                        self.transmit(from, to, delay, Queued { event, cause, incarnation });
                    }
                }
                Action::Timer { at, event: Event::Registry(request), cause } => {
                    let incarnation = self.processes.incarnation(from);
                    let (takes, event) = self.registries.serve(&request, at);
                    self.push(at + takes, from, Queued { event, cause, incarnation });
                }
                Action::Timer { event: Event::Shortcut(taken), .. } => self.report_shortcut(*taken),
                Action::Timer { at, event: event @ Event::Retry(_), cause } => self.plan_retry(at, event, cause),
                // A provider carries out an order also after its client has crashed.
                Action::Timer { at, event: event @ Event::Machine(_), cause } => {
                    self.push(at, from, Queued::to_any(event, cause));
                }
                Action::Timer { at, event, cause } => {
                    let incarnation = self.processes.incarnation(from);
                    self.push(at, from, Queued { event, cause, incarnation });
                }
                Action::Exit { cause } => ended = Some(cause),
            }
        }
        self.buffer = actions;
        if let Some((request, cause)) = renewal {
            self.renew(from, *request, cause);
        }
        if let (Some(cause), Some(process)) = (ended, Process::at(from)) {
            let terminated = self.processes.is_stopping(process);
            let how = match process {
                _ if terminated => Ending::Terminated,
                Process::Etcd(_) => Ending::DiskFull,
                Process::ApiServer(_) => Ending::OutOfMemory,
                _ => Ending::LeaseLost,
            };
            self.end(process, how, cause);
        }
    }

    /// Writes a record, and what a component logs at the same time.
    fn record(&mut self, cause: RecordId, note: Note) {
        if self.setup.like.is_some() {
            self.log_note(&note);
        }
        self.trace.record(self.now, cause, note);
    }

    /// The latency of the next message on a link.
    fn latency(&mut self, from: Endpoint, to: Endpoint) -> Duration {
        let latency = self.setup.link(from, to);
        let trouble = self.network.trouble_of(from, to);
        match (latency.fixed(), trouble) {
            (Some(latency), None) => latency,
            (_, trouble) => {
                let link = from.address() << 32 | to.address();
                let mut rng = self.setup.seed.rng(LINK_STREAM, 0, link, self.network.sent(from, to));
                latency.sample(&mut rng) + trouble.map_or(Duration::ZERO, |trouble| trouble.delay(&mut rng))
            }
        }
    }

    fn transmit(&mut self, from: Endpoint, to: Endpoint, delay: Duration, queued: Queued) {
        let leaves = self.now + delay;
        let latency = self.latency(from, to);
        // Messages of one stream arrive in order (etcd's messages, a watch's events). A request to the API server and
        // its reply are a stream of their own: one that is delayed, by its client's rate limit or by work, delays no
        // other.
        let request = matches!(to, Endpoint::ApiServer(_)) && !matches!(from, Endpoint::Etcd(_));
        let arrival = if request || queued.event.is_reply() {
            (!self.network.is_cut(from, to)).then(|| leaves + latency)
        } else {
            let arrival = self.network.arrival(from, to, leaves, latency);
            if let Some(at) = arrival.filter(|_| !self.network.is_healthy() || !self.faults.watches.is_healthy()) {
                self.backlog_until = self.backlog_until.max(at);
            }
            arrival
        };
        match arrival {
            Some(at) => self.push(at, from, queued),
            // Raft resends by itself, so lost messages between etcd members are not kept.
            None if matches!((from, to), (Endpoint::Etcd(_), Endpoint::Etcd(_))) => {}
            None => self.held.push((from, to, queued)),
        }
    }

    fn push(&mut self, at: Instant, source: Endpoint, queued: Queued) {
        let address = source.address();
        self.queue.push(at, (address >> 24) as u8, address as u32 & 0xff_ffff, queued);
    }
}

/// Key of the links' random streams.
const LINK_STREAM: u64 = kernel::hash_bytes(b"link");

#[cfg(test)]
mod balancer_tests;
#[cfg(test)]
mod extension_tests;
#[cfg(test)]
mod fault_tests;
#[cfg(test)]
mod hang_tests;
#[cfg(test)]
mod outage_tests;
#[cfg(test)]
mod renewal_tests;
#[cfg(test)]
mod replica_tests;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod webhook_tests;
