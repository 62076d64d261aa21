//! The cluster at one instant, and the match that passes each event to its component.
//!
//! The world is a value: cloning it forks the run, including timers, queues and random streams. Components get `&mut`
//! their own state, the constant setup and an `Out`; `actions` applies what they request in it.

mod actions;
mod active_faults;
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
mod hanging;
mod inside;
mod machines;
mod metrics;
mod operators;
mod packets;
mod processes;
mod renewals;
mod saved;
mod shortcuts;
mod start_problems;
mod stored;
mod traffic;
mod watches;
mod webhooks;
mod work;

pub use self::api_clients::{ApiClientsFigures, TooManyClients};
pub use self::certificates::CERTIFICATE_LIFETIME;
pub use self::operators::{EtcdMail, InvalidPlace};
pub use self::start_problems::{StartEffect, StartProblem};
pub use self::stored::HistoryEntry;
pub use crate::packet_path::{Clients, Lookups};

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
use kernel::out::{Action, RecordId};
use kernel::{Duration, Endpoint, Instant, Network, Queue, Seed};
use kubelet::{Kubelet, KubeletEvent};
use protocol::event::{EtcdValue, Event, Queued};
use protocol::image_registry::Registries;
use protocol::process::{Process, Processes};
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
    packets: packets::Packets,
    outside: Option<Box<inside::Outside>>,
    processes: Processes,
    hanging: hanging::Hanging,
    starved: cpu_shortage::CpuShortages,
    balancer: balancer::Balancer,
    extensions: extensions::Extensions,
    api_clients: Vec<api_clients::Group>,
    certificates: certificates::Certificates,
    start_problems: start_problems::StartProblems,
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
            packets: packets::Packets::new(),
            outside: None,
            processes: Processes::default(),
            hanging: hanging::Hanging::new(),
            starved: cpu_shortage::CpuShortages::new(),
            balancer: balancer::Balancer::default(),
            extensions: extensions::Extensions::default(),
            api_clients: Vec::new(),
            certificates: certificates::Certificates::new(&setup),
            start_problems: start_problems::StartProblems::new(),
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
        self.ask_packet_path(|_, cluster, out| cluster.node_joins(number, out));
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

    /// Whether anything waits to be taken: by clients outside the cluster, or by the host of the run.
    pub fn has_output(&self) -> bool {
        !(self.mailbox.is_empty() && self.operators.is_empty() && self.messages.is_empty())
            || self.shortcuts.has_new()
            || self.outside.as_ref().is_some_and(|outside| outside.has_output())
    }

    fn handle(&mut self, Queued { event, cause, incarnation }: Queued) {
        self.handled += 1;
        let undisturbed = self.processes.none_has_ended() && self.hanging.is_empty() && self.starved.is_empty();
        if !undisturbed || matches!(event, Event::ApiServer(_, ApiServerEvent::Silent(_))) {
            return self.handle_disturbed(Queued { event, cause, incarnation });
        }
        if !self.calm_heartbeat(&event, cause) {
            self.carry_out(event, cause);
        }
    }

    #[inline(never)]
    fn handle_disturbed(&mut self, Queued { event, cause, incarnation }: Queued) {
        let event = self.arrives(event, incarnation, cause).and_then(|event| self.hold_up(event, cause, incarnation));
        if let Some(event) = event.and_then(|event| self.starve(event, cause, incarnation))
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

    /// Passes an event to its component. Those with most events have functions of their own, which keeps their way
    /// short.
    #[inline(always)]
    fn carry_out(&mut self, event: Event, cause: RecordId) {
        match event {
            Event::Etcd(member, event) => self.pass_to_etcd(member, event, cause),
            Event::ApiServer(number, event) => self.pass_to_api_server(number, event, cause),
            Event::ControllerManager(number, event) => self.pass_to_manager(number, event, cause),
            Event::Scheduler(number, event) => self.pass_to_scheduler(number, event, cause),
            Event::Kubelet(node, event) => self.pass_to_kubelet(node, event, cause),
            other => self.pass_to_other(other, cause),
        }
    }

    #[inline(never)]
    fn pass_to_etcd(&mut self, member: u8, event: EtcdEvent<EtcdValue>, cause: RecordId) {
        // The header of the message identifies another cluster: the member ignores it.
        if matches!(event, EtcdEvent::Peer { from, .. } if self.in_different_clusters(member, from)) {
            return;
        }
        let mut out = self.out_of(Endpoint::Etcd(member), self.now, cause);
        let calm =
            self.network.between_etcd_whole() && self.etcd.iter().all(Member::running) && !self.some_member_hangs();
        let mut effects = EtcdEffects { member, members: self.etcd.len() as u8, calm, out: &mut out };
        if let Some(state) = self.etcd.get_mut(member as usize) {
            state.handle(event, self.setup.seed, &self.setup.profile.etcd, &mut effects);
        }
        self.apply(Endpoint::Etcd(member), out);
    }

    #[inline(never)]
    fn pass_to_api_server(&mut self, number: u8, event: ApiServerEvent, cause: RecordId) {
        let mut out = self.out_of(Endpoint::ApiServer(number), self.now, cause);
        let starts = matches!(event, ApiServerEvent::Start);
        match event {
            ApiServerEvent::Request(request)
                if !self.certificates_hold(number) && self.refuses_certificate(number, &request, &mut out) => {}
            ApiServerEvent::Discover => self.check_discovery(number, &mut out),
            event => {
                if let Some(server) = self.apiservers.get_mut(usize::from(number)) {
                    server.handle(event, &self.setup, &mut out);
                    if server.has_messages() {
                        self.messages.extend(server.take_messages());
                    }
                }
            }
        }
        self.apply(Endpoint::ApiServer(number), out);
        if self.apiservers.get(usize::from(number)).is_some_and(ApiServer::has_new_extensions) {
            self.publish_extensions(number);
        }
        if starts {
            self.announce_extensions(&Event::ApiServer(number, ApiServerEvent::Start));
        }
    }

    #[inline(never)]
    fn pass_to_manager(&mut self, number: u8, event: ControllerManagerEvent, cause: RecordId) {
        let mut out = self.out_of(Endpoint::ControllerManager(number), self.now, cause);
        let starts = matches!(event, ControllerManagerEvent::Start);
        if let Some(manager) = self.controller_managers.get_mut(usize::from(number)) {
            manager.handle(event, &self.setup, &mut out);
        }
        self.apply(Endpoint::ControllerManager(number), out);
        if starts {
            self.announce_extensions(&Event::ControllerManager(number, ControllerManagerEvent::Start));
        }
    }

    #[inline(never)]
    fn pass_to_scheduler(&mut self, number: u8, event: SchedulerEvent, cause: RecordId) {
        let mut out = self.out_of(Endpoint::Scheduler(number), self.now, cause);
        if let Some(scheduler) = self.schedulers.get_mut(usize::from(number)) {
            scheduler.handle(event, &self.setup, &mut out);
            self.messages.extend(scheduler.take_messages());
        }
        self.apply(Endpoint::Scheduler(number), out);
    }

    #[inline(never)]
    fn pass_to_kubelet(&mut self, node: u32, event: KubeletEvent, cause: RecordId) {
        let mut out = self.out_of(Endpoint::Kubelet(node), self.now, cause);
        if self.setup.network.shares_addresses() && (node as usize) < self.kubelets.len() {
            self.with_packet_path(&mut out, |path, cluster, out| path.provide_addresses(node, &event, cluster, out));
        }
        if let Some(kubelet) = self.kubelets.get_mut(node as usize) {
            let started = crate::packet_path::started_in(&event);
            kubelet.handle(event, &self.setup, &mut out);
            self.kubelet_watches += kubelet.take_opened_watches();
            if let Some(pod) = started {
                self.with_packet_path(&mut out, |path, cluster, out| {
                    path.container_has_started(node, pod, cluster, out)
                });
            }
        }
        self.apply(Endpoint::Kubelet(node), out);
    }

    #[inline(never)]
    fn pass_to_other(&mut self, event: Event, cause: RecordId) {
        let receiver = event.receiver();
        let mut out = self.out_of(receiver, self.now, cause);
        let setup = &*self.setup;
        match event {
            Event::Etcd(..)
            | Event::ApiServer(..)
            | Event::ControllerManager(..)
            | Event::Scheduler(..)
            | Event::Kubelet(..) => {
                unreachable!("carry_out passes it on")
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
    }

    /// Whether two etcd members belong to different clusters, as after restoring a snapshot.
    fn in_different_clusters(&self, a: u8, b: u8) -> bool {
        let cluster = |member: u8| self.etcd.get(usize::from(member)).map_or(0, |m| m.store().members().cluster_id());
        let (a, b) = (cluster(a), cluster(b));
        a != b && a != 0 && b != 0
    }
}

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
