//! How requests reach one of several API servers: directly, or through the load balancer in front of them.
//!
//! A client has one connection (HTTP/2), which stays on its server until it breaks. A crash breaks only the connections
//! to that server, and clients do not return when it is back. The controller manager, the scheduler and the kubelet of
//! a control plane node connect to the server on their own machine, and so does a client that names a node's address.
//! All others pass the balancer, which is with the clients outside. It learns of servers only by its `checks`, and by
//! `dialing` them. A connection without data ends in `silence`.
//!
//! With `--goaway-chance`, a server asks the client of some requests to open a new connection. A server that has closed
//! its port asks all. Watches stay on the old connection.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/server/filters/goaway.go; HAProxy 2.6 with `mode tcp`,
//! `balance roundrobin` and `option redispatch`.
//! Left out, in the limits as "a client has one connection": further connections, the balancer's own time and failures;
//! with a single API server, which has no balancer, the 45 s.

mod checks;
mod dialing;
mod silence;

pub(super) use self::silence::SILENCE;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use self::checks::Checks;
use self::dialing::Dial;
use self::silence::Unheard;
use super::World;
use super::actions::enqueue;
use super::causes::Causes;
use super::faults::Faults;
use super::hanging::Hanging;
use super::own_setups::OwnSetups;
use crate::packet_path::is_cut_between;
use apiserver::{ApiServer, ApiServerEvent};
use kernel::out::RecordId;
use kernel::{Duration, Endpoint, Instant, Network, Queue};
use protocol::balancer::BalancerEvent;
use protocol::client::Agent;
use protocol::event::{Event, Queued};
use protocol::process::{Process, Processes};
use protocol::request::{Delivery, Reply, Verb};
use protocol::setup::Setup;
use protocol::status::Status;

/// The connections of all clients, and what the balancer knows.
#[derive(Clone, Debug, Default)]
pub(super) struct Balancer {
    connections: BTreeMap<Client, u8>,
    /// The connections that get no more requests, and may still have open ones, or watches.
    lingering: BTreeSet<(Client, u8)>,
    /// What clients learn when their connections to a server that has ended are closed.
    unheard: Vec<Unheard>,
    /// Number of requests that may have got GOAWAY.
    draws: u64,
    /// The server whose turn it is.
    next: u8,
    /// The connections that wait for a server, by the number of their timer.
    dials: BTreeMap<u64, Dial>,
    /// Number of those timers so far.
    dial_timers: u64,
    /// Number of connections that were closed because no server was up.
    turned_away: u64,
    /// By server. Empty with a single server, which has no balancer.
    checks: Vec<Checks>,
    /// The record with which a server was last marked down.
    pub last_down: Option<RecordId>,
}

/// The owner of a connection.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Client {
    Process(Endpoint),
    /// A client outside the cluster: each command opens a new connection.
    Outside(Agent),
    /// The clients outside that open a connection for a single request.
    Once,
}

/// A request or a health check of a client, on its way to a server.
#[derive(Clone, Debug)]
pub(super) struct Call {
    /// The endpoint whose links it takes.
    pub from: Endpoint,
    /// The server whose own address the client has named.
    pub named: Option<u8>,
    /// Until then the client's rate limit holds it back.
    pub leaves: Instant,
    pub event: ApiServerEvent,
    pub cause: RecordId,
}

/// What a new connection to a server meets.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Port {
    /// It is accepted. The operating system does that also for a process that hangs.
    Open,
    /// It is refused.
    Closed,
    /// Its packets are lost.
    Silent,
}

/// Opens and closes connections, and runs the balancer's timers.
pub(super) struct Router<'a> {
    now: Instant,
    cause: RecordId,
    setup: &'a Arc<Setup>,
    own_setups: &'a mut OwnSetups,
    balancer: &'a mut Balancer,
    causes: &'a mut Causes,
    queue: &'a mut Queue<Queued>,
    network: &'a Network,
    apiservers: &'a [ApiServer],
    processes: &'a Processes,
    hanging: &'a Hanging,
    faults: &'a Faults,
}

impl World {
    /// Transmits a message. A request to one of several API servers takes the connection of its client.
    pub(super) fn route(&mut self, from: Endpoint, to: Endpoint, delay: Duration, queued: Queued) {
        match queued.event {
            Event::ApiServer(_, ApiServerEvent::Request(request)) if self.apiservers.len() > 1 => {
                let named = request.options.server;
                let event = ApiServerEvent::Request(request);
                self.place_call(Call { from, named, leaves: self.now + delay, event, cause: queued.cause });
            }
            _ => self.transmit(from, to, delay, queued),
        }
    }

    /// Sends a call to one of several servers, now or when its client has a connection.
    pub(super) fn place_call(&mut self, call: Call) {
        let mut router = Router::of(self);
        if let Some(server) = router.find_connection(&call) {
            router.remember_server(&call, server);
            let (from, delay, queued) = router.address(call, server);
            self.transmit(from, Endpoint::ApiServer(server), delay, queued);
        } else {
            let dialed = router.connect(call);
            dialing::finish_dial(self, dialed);
        }
    }

    /// The API server to which a process is connected.
    pub(super) fn server_of(&self, client: Endpoint) -> Option<u8> {
        self.balancer.server_of(client, &self.setup)
    }

    /// Whether a server runs, and what it sends reaches a client.
    pub(super) fn is_answered_by(&self, client: Endpoint, server: u8) -> bool {
        let process = Process::ApiServer(server);
        self.is_running(process) && !self.is_hanging(process) && !self.network.is_cut(process.endpoint(), client)
    }
}

pub(super) fn handle(world: &mut World, event: BalancerEvent) {
    match event {
        BalancerEvent::Check(server) => checks::begin(world, server),
        BalancerEvent::Checked { server, number, has_passed } => checks::end(world, server, number, has_passed),
        BalancerEvent::Dial(timer) => dialing::continue_dial(world, timer),
    }
}

impl Balancer {
    pub fn new(setup: &Setup) -> Self {
        let checked = if setup.api_servers > 1 { usize::from(setup.api_servers) } else { 0 };
        Balancer { checks: vec![Checks::NEW; checked], ..Balancer::default() }
    }

    #[inline]
    pub fn server_of(&self, client: Endpoint, setup: &Setup) -> Option<u8> {
        if setup.api_servers == 1 {
            return Some(0);
        }
        setup.local_server(client).or_else(|| self.connections.get(&Client::Process(client)).copied())
    }

    /// The process of a client ended.
    pub fn gone(&mut self, client: Endpoint) {
        self.connections.remove(&Client::Process(client));
        self.lingering.retain(|(other, _)| *other != Client::Process(client));
        self.unheard.retain(|unheard| unheard.client != client);
        self.dials.retain(|_, dial| dial.from != client);
    }

    fn go_away(&mut self, client: Client, server: u8) {
        self.connections.remove(&client);
        self.lingering.insert((client, server));
    }

    /// Number of clients that are connected to a server.
    #[cfg(test)]
    pub fn count_connections(&self, server: u8) -> usize {
        self.connections.values().filter(|with| **with == server).count()
    }
}

impl<'a> Router<'a> {
    #[inline]
    pub fn of(world: &'a mut World) -> Self {
        Router {
            now: world.now,
            cause: world.cause,
            setup: &world.setup,
            own_setups: &mut world.own_setups,
            balancer: &mut world.balancer,
            causes: &mut world.causes,
            queue: &mut world.queue,
            network: &world.network,
            apiservers: &world.apiservers,
            processes: &world.processes,
            hanging: &world.hanging,
            faults: &world.faults,
        }
    }

    /// The server of a call; `None` if the balancer has to choose one.
    fn find_connection(&mut self, call: &Call) -> Option<u8> {
        if let Some(server) = call.find_direct_server(self.setup) {
            let client = if call.named.is_some() { Client::Once } else { call.client() };
            if !self.balancer.connections.contains_key(&client) && self.find_port(call.from, server) != Port::Closed {
                self.open(client, server);
            }
            return Some(server);
        }

        let client = call.client();
        let server = *self.balancer.connections.get(&client)?;
        if !self.listens(server) && !self.is_off(server) {
            self.balancer.go_away(client, server);
            return None;
        }
        self.draw_goaway(call, server);
        Some(server)
    }

    fn open(&mut self, client: Client, server: u8) {
        if client == Client::Once {
            self.balancer.lingering.insert((client, server));
        } else {
            self.balancer.connections.insert(client, server);
        }
        if self.is_silent(client.endpoint(), server) {
            self.expect_silence(client.endpoint(), server);
        }
    }

    /// Lets a server answer a request with GOAWAY.
    fn draw_goaway(&mut self, call: &Call, server: u8) {
        let process = Process::ApiServer(server);
        let chance = self.own_setups.of(process, self.setup).flags.api_server.goaway_chance;
        let is_short = matches!(&call.event, ApiServerEvent::Request(request) if request.verb != Verb::Watch);
        if chance <= 0.0 || !is_short || self.is_silent(call.from, server) {
            return;
        }
        self.balancer.draws += 1;
        if self.setup.rng("kube-apiserver", "goaway", "", self.balancer.draws).unit() < chance {
            self.balancer.go_away(call.client(), server);
        }
    }

    fn remember_server(&mut self, call: &Call, server: u8) {
        if let Some((Endpoint::Outside, number)) = read_sender(&call.event) {
            self.causes.remember_server(number, server);
        }
    }

    /// A call as a message to a server: its sender, its delay, and its event.
    fn address(&self, call: Call, server: u8) -> (Endpoint, Duration, Queued) {
        let incarnation = self.processes.incarnation(Endpoint::ApiServer(server));
        let queued = Queued { event: Event::ApiServer(server, call.event), cause: call.cause, incarnation };
        (call.from, call.leaves.since(self.now), queued)
    }

    fn find_port(&self, from: Endpoint, server: u8) -> Port {
        if self.is_off(server) || self.is_cut(from, server) {
            Port::Silent
        } else if self.listens(server) {
            Port::Open
        } else {
            Port::Closed
        }
    }

    /// Whether a client gets no data on an open connection.
    fn is_silent(&self, client: Endpoint, server: u8) -> bool {
        let process = Process::ApiServer(server);
        !self.processes.running(process) || self.hanging.contains_key(&process) || self.is_cut(client, server)
    }

    fn listens(&self, server: u8) -> bool {
        self.processes.running(Process::ApiServer(server)) && self.apiservers[usize::from(server)].listens(self.now)
    }

    /// Whether the machine of one of several servers has no power.
    pub fn is_off(&self, server: u8) -> bool {
        let is_off = |node| !self.processes.running(Process::Kubelet(node)) && self.faults.keep_off(node);
        self.apiservers.len() > 1 && self.setup.machine_of(Process::ApiServer(server)).is_some_and(is_off)
    }

    fn is_cut(&self, client: Endpoint, server: u8) -> bool {
        is_cut_between(self.network, client, Endpoint::ApiServer(server))
    }

    fn set_timer(&mut self, at: Instant, event: Event, cause: RecordId) {
        enqueue(self.queue, at, Endpoint::Outside, Queued::to_any(event, cause));
    }
}

impl Client {
    fn endpoint(self) -> Endpoint {
        match self {
            Client::Process(endpoint) => endpoint,
            Client::Outside(_) | Client::Once => Endpoint::Outside,
        }
    }
}

impl Call {
    fn client(&self) -> Client {
        match &self.event {
            ApiServerEvent::Request(request) if request.from == Endpoint::Outside => Client::Outside(request.agent),
            ApiServerEvent::Request(request) => Client::Process(request.from),
            _ => Client::Once,
        }
    }

    fn number(&self) -> u64 {
        read_sender(&self.event).map_or(0, |(_, number)| number)
    }

    /// The server to which it goes without the balancer.
    fn find_direct_server(&self, setup: &Setup) -> Option<u8> {
        self.named.or_else(|| setup.local_server(self.from))
    }
}

/// The client of a request or a health check, and its number there.
fn read_sender(event: &ApiServerEvent) -> Option<(Endpoint, u64)> {
    match event {
        ApiServerEvent::Request(request) => Some((request.from, request.number)),
        ApiServerEvent::Health { number, .. } => Some((Endpoint::Outside, *number)),
        _ => None,
    }
}

/// The error that a client gets instead of a server's reply.
pub(super) fn fail_request(number: u64, status: Status) -> Delivery {
    Delivery::Reply(Box::new(Reply { number, result: Err(status), warnings: Vec::new(), created: false }))
}
