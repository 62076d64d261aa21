//! The load balancer in front of several API servers.
//!
//! A client has one connection (HTTP/2), which stays on its server until it breaks. A crash breaks only the connections
//! to that server, and clients do not return when it is back. New connections go to the servers in turn. The balancer
//! tries another server if one refuses, and skips servers whose health check fails: it notices a server that hangs, or
//! that is back, with a delay.
//!
//! With `--goaway-chance`, a server asks the client of some requests to open a new connection. Watches stay on the old
//! one.
//!
//! A client closes a connection after 45 s without data; requests on it fail and may be retried.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apimachinery/pkg/util/net/http.go (readIdleTimeoutSeconds 30,
//! pingTimeoutSeconds 15), staging/src/k8s.io/apiserver/pkg/server/filters/goaway.go;
//! the HAProxy configuration in kubeadm's documentation of high availability (`inter 10s
//! downinter 5s rise 2 fall 2`, `roundrobin`).
//! Left out, in the limits as "a client has one connection": further connections, the balancer's own time and failures;
//! with a single API server, which has no balancer, the 45 s.

use std::collections::{BTreeMap, BTreeSet};

use super::World;
use apiserver::ApiServerEvent;
use kernel::out::RecordId;
use kernel::{Duration, Endpoint, Instant};
use protocol::client::Agent;
use protocol::event::{Event, Queued};
use protocol::process::Process;
use protocol::request::{Delivery, Reply, Verb};
use protocol::status::Status;

/// Time without data after which a client closes a connection.
pub(super) const SILENCE: Duration = Duration::from_secs(45);
/// Time until a server that stopped responding is skipped: `fall 2`, `inter 10s`.
const FALL: Duration = Duration::from_secs(20);
/// Time until a server that is back gets new connections: `rise 2`, `downinter 5s`.
const RISE: Duration = Duration::from_secs(10);

/// The owner of a connection.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Client {
    Process(Endpoint),
    /// A client outside the cluster: each command opens a new connection.
    Outside(Agent),
}

impl Client {
    fn endpoint(self) -> Endpoint {
        match self {
            Client::Process(endpoint) => endpoint,
            Client::Outside(_) => Endpoint::Outside,
        }
    }
}

/// The connections, and the results of the health checks.
#[derive(Clone, Debug, Default)]
pub(super) struct Balancer {
    connections: BTreeMap<Client, u8>,
    /// The connections that have got GOAWAY, and may still have watches.
    lingering: BTreeSet<(Client, u8)>,
    /// Number of requests that may have got GOAWAY.
    draws: u64,
    /// The server for the next connection.
    next: u8,
    /// Times since which servers are back, or fail their checks.
    back: BTreeMap<u8, Instant>,
    silent: BTreeMap<u8, Instant>,
}

impl Balancer {
    #[inline]
    pub fn server_of(&self, client: Endpoint, servers: usize) -> Option<u8> {
        if servers == 1 {
            return Some(0);
        }
        self.connections.get(&Client::Process(client)).copied()
    }

    /// A server ended, with all connections to it.
    pub fn crashed(&mut self, server: u8) {
        self.connections.retain(|_, with| *with != server);
        self.lingering.retain(|(_, with)| *with != server);
        self.silent.remove(&server);
    }

    /// A server fails its checks until it ends.
    pub fn fail_checks(&mut self, server: u8, now: Instant) {
        self.silent.entry(server).or_insert(now);
    }

    pub fn started(&mut self, server: u8, now: Instant) {
        self.back.insert(server, now);
    }

    /// A server starts to hang (`since`), or continues.
    pub fn hangs(&mut self, server: u8, since: Option<Instant>) {
        match since {
            Some(since) => self.silent.insert(server, since),
            None => self.silent.remove(&server),
        };
    }

    /// The process of a client ended.
    pub fn gone(&mut self, client: Endpoint) {
        self.connections.remove(&Client::Process(client));
        self.lingering.retain(|(other, _)| *other != Client::Process(client));
    }

    /// Whether the health check considers a server healthy.
    fn healthy(&self, server: u8, now: Instant) -> bool {
        let for_longer = |since: Option<&Instant>, time| since.is_some_and(|since| now.since(*since) >= time);
        !for_longer(self.silent.get(&server), FALL)
            && self.back.get(&server).is_none_or(|since| now.since(*since) >= RISE)
    }
}

impl World {
    /// Number of clients connected to each API server; with a single server they are not counted.
    #[cfg(test)]
    pub fn connections(&self) -> Vec<usize> {
        let with = |server: u8| self.balancer.connections.values().filter(|with| **with == server).count();
        (0..self.apiservers.len() as u8).map(with).collect()
    }

    /// The API server to which a request goes.
    pub(super) fn route(&mut self, from: Endpoint, to: Endpoint, event: Event) -> (Endpoint, Event) {
        if self.apiservers.len() < 2 {
            return (to, event);
        }
        let Event::ApiServer(_, event) = event else { return (to, event) };
        let client = match &event {
            ApiServerEvent::Request(request) if from == Endpoint::Outside => Client::Outside(request.agent),
            ApiServerEvent::Request(_) => Client::Process(from),
            ApiServerEvent::Health { .. } => Client::Outside(Agent::Script),
            _ => return (to, Event::ApiServer(number(to), event)),
        };
        let server = match self.balancer.connections.get(&client) {
            Some(server) => *server,
            None => self.connect(client),
        };
        if matches!(&event, ApiServerEvent::Request(request) if request.verb != Verb::Watch)
            && self.draw_goaway(client, server)
        {
            self.balancer.connections.remove(&client);
            self.balancer.lingering.insert((client, server));
        }
        (Endpoint::ApiServer(server), Event::ApiServer(server, event))
    }

    /// Whether a server answers a request with GOAWAY.
    fn draw_goaway(&mut self, client: Client, server: u8) -> bool {
        let process = Process::ApiServer(server);
        let chance = self.own_setups.of(process, &self.setup).flags.api_server.goaway_chance;
        if chance <= 0.0 || self.is_hanging(process) || self.network.is_cut(client.endpoint(), process.endpoint()) {
            return false;
        }
        self.balancer.draws += 1;
        self.setup.rng("kube-apiserver", "goaway", "", self.balancer.draws).unit() < chance
    }

    /// The API server to which a process is connected.
    pub(super) fn server_of(&self, client: Endpoint) -> Option<u8> {
        self.balancer.server_of(client, self.apiservers.len())
    }

    fn connect(&mut self, client: Client) -> u8 {
        let servers = self.apiservers.len() as u8;
        let in_turn = (0..servers).map(|place| (self.balancer.next + place) % servers);
        let runs = |server: &u8| {
            let server = Endpoint::ApiServer(*server);
            let client = client.endpoint();
            self.processes.running(Process::ApiServer(number(server)))
                && !self.network.is_cut(client, server)
                && !self.network.is_cut(server, client)
        };
        let good = |server: &u8| runs(server) && self.balancer.healthy(*server, self.now);
        let found = in_turn.clone().find(good).or_else(|| in_turn.clone().find(runs));
        let server = found.unwrap_or(self.balancer.next);
        self.balancer.next = (server + 1) % servers;
        if found.is_some() {
            self.balancer.connections.insert(client, server);
        }
        if self.is_hanging(Process::ApiServer(server)) {
            self.expect_silence(client.endpoint(), server);
        }
        server
    }

    /// A client stops receiving data from a server: schedules the timeout of the connection.
    pub(super) fn expect_silence(&mut self, client: Endpoint, server: u8) {
        if self.apiservers.len() > 1 {
            let event = Event::Silence { client, server };
            self.push(self.now + SILENCE, Endpoint::Outside, Queued::to_any(event, self.cause));
        }
    }

    /// A server hangs: schedules the timeout of all connections to it.
    pub(super) fn all_expect_silence(&mut self, server: u8) {
        self.balancer.hangs(server, Some(self.now));
        let all = self.balancer.connections.iter().map(|(client, with)| (*client, *with));
        let with = all.chain(self.balancer.lingering.iter().copied()).filter(|(_, with)| *with == server);
        let mut clients: Vec<Endpoint> = with.map(|(client, _)| client.endpoint()).collect();
        clients.dedup();
        clients.into_iter().for_each(|client| self.expect_silence(client, server));
    }

    /// Closes a connection if it is still without data.
    pub(super) fn silence(&mut self, client: Endpoint, server: u8) {
        let place = Endpoint::ApiServer(server);
        let hangs = self.is_hanging(Process::ApiServer(server));
        let dead = hangs || self.network.is_cut(client, place) || self.network.is_cut(place, client);
        let count = |balancer: &Balancer| balancer.connections.len() + balancer.lingering.len();
        let before = count(&self.balancer);
        if dead {
            self.balancer.connections.retain(|other, with| other.endpoint() != client || *with != server);
            self.balancer.lingering.retain(|(other, with)| other.endpoint() != client || *with != server);
        }
        if count(&self.balancer) == before {
            return;
        }
        let Some(state) = self.apiservers.get(usize::from(server)) else { return };
        let mut lost =
            state.on_the_way(client, Instant::from_nanos(self.now.as_nanos().saturating_sub(SILENCE.as_nanos())));
        let held = std::mem::take(&mut self.held);
        for (from, to, queued) in held {
            if (from, to) != (client, place) && (from, to) != (place, client) {
                self.held.push((from, to, queued));
            } else {
                lost.extend(broken(&queued.event, client));
            }
        }
        lost.extend(self.held_up(Process::ApiServer(server)).filter_map(|event| broken(event, client)));
        let incarnation = self.processes.incarnation(client);
        let mut over = BTreeSet::new();
        for delivery in lost {
            // Each watch ends once, however many of its messages were in transit.
            if let Delivery::WatchEnded { number, .. } = delivery
                && !over.insert(number)
            {
                continue;
            }
            let event = Event::delivery(client, delivery);
            self.push(self.now, place, Queued { event, cause: self.cause, incarnation });
        }
        let before = self.next_request(client);
        let event = Event::ApiServer(server, ApiServerEvent::Disconnected { client, before });
        self.transmit(client, place, Duration::ZERO, Queued::to_any(event, self.cause));
    }

    /// Redirects a request to another server if its own is down.
    pub(super) fn redispatch(&mut self, event: Event, cause: RecordId) -> Option<Event> {
        let several = self.apiservers.len() > 1;
        let mut servers = 0..self.apiservers.len() as u8;
        let from = match &event {
            Event::ApiServer(_, ApiServerEvent::Request(request)) => request.from,
            Event::ApiServer(_, ApiServerEvent::Health { .. }) => Endpoint::Outside,
            _ => return Some(event),
        };
        if !several || !servers.any(|server| self.processes.running(Process::ApiServer(server))) {
            return Some(event);
        }
        let to = event.receiver();
        let (to, event) = self.route(from, to, event);
        if !Process::at(to).is_some_and(|process| self.processes.running(process)) {
            return Some(event);
        }
        let incarnation = self.processes.incarnation(to);
        self.transmit(from, to, Duration::ZERO, Queued { event, cause, incarnation });
        None
    }
}

/// What a client receives for a message that was in transit on its broken connection.
fn broken(event: &Event, client: Endpoint) -> Option<Delivery> {
    let number = match event {
        Event::ApiServer(_, ApiServerEvent::Request(request)) if request.from == client => request.number,
        Event::ApiServer(_, ApiServerEvent::Health { number, .. }) if client == Endpoint::Outside => *number,
        event => match event.delivered()? {
            Delivery::Reply(reply) => reply.number,
            // The server may have closed the watch already, with the notification in transit.
            Delivery::Watch { number, .. } | Delivery::WatchEnded { number, .. } => {
                return Some(Delivery::WatchEnded { number: *number, status: None });
            }
        },
    };
    let reply = Reply { number, result: Err(Status::lost()), warnings: Vec::new(), created: false };
    Some(Delivery::Reply(Box::new(reply)))
}

fn number(server: Endpoint) -> u8 {
    if let Endpoint::ApiServer(number) = server { number } else { 0 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whatever_of_a_watch_was_on_a_broken_connection_the_watch_has_ended() {
        let client = Endpoint::Kubelet(3);
        let ended = |delivery: Delivery| match broken(&Event::delivery(client, delivery), client) {
            Some(Delivery::WatchEnded { number, status: None }) => Some(number),
            _ => None,
        };
        assert_eq!(ended(Delivery::WatchEnded { number: 7, status: Some(Box::new(Status::lost())) }), Some(7));
        assert_eq!(ended(Delivery::Watch { number: 8, events: Vec::new() }), Some(8));
        let reply = Reply { number: 9, result: Err(Status::lost()), warnings: Vec::new(), created: false };
        let heard = broken(&Event::delivery(client, Delivery::Reply(Box::new(reply))), client);
        assert!(matches!(heard, Some(Delivery::Reply(reply)) if reply.number == 9 && reply.result.is_err()));
    }
}
