//! How the balancer connects a client to a server.
//!
//! Each attempt goes to the next server that is up. One that is refused is repeated at once; one that gets no answer,
//! after `timeout connect`. When no server is up, or the retries are used up, the balancer closes the client's
//! connection. The client's requests wait meanwhile: none is sent before the handshake with a server.
//!
//! Models: HAProxy 2.6, `retries`, `option redispatch` and `timeout connect` in its manual.

use super::{Balancer, Call, Client, Port, Router, fail_request};
use crate::world::World;
use crate::world::causes::{Recorder, find_obstacle_to_connection};
use apiserver::ApiServerEvent;
use kernel::{Duration, Endpoint};
use protocol::balancer::BalancerEvent;
use protocol::event::{Event, Queued};
use protocol::status::Status;

/// Longest pause before another attempt at a server that has just refused one. – constant; HAProxy: the turn-around
/// timer.
const TURN_AROUND: Duration = Duration::from_secs(1);

/// A connection that has no server yet.
#[derive(Clone, Debug)]
pub(super) struct Dial {
    client: Client,
    pub from: Endpoint,
    /// The server of the last attempt, and what it has met there.
    last: Option<(u8, Port)>,
    attempts: u32,
    calls: Vec<Call>,
}

/// Where a dial has got to.
pub(super) enum Dialed {
    Connected(u8, Vec<Call>),
    /// Its timer is set.
    Waits,
    NoServerIsUp(Dial),
    NoRetryIsLeft(Dial),
}

impl World {
    /// How often the balancer has made a new connection wait, or has had no server for it.
    pub fn count_hindered_connections(&self) -> u64 {
        self.balancer.dial_timers + self.balancer.turned_away
    }
}

/// Sends the calls of a dial that has ended, or fails them.
pub(super) fn finish_dial(world: &mut World, dialed: Dialed) {
    let (dial, reason) = match dialed {
        Dialed::Waits => return,
        Dialed::Connected(server, calls) => {
            for call in calls {
                let (from, delay, queued) = Router::of(world).address(call, server);
                world.transmit(from, Endpoint::ApiServer(server), delay, queued);
            }
            return;
        }
        Dialed::NoServerIsUp(dial) => (dial, world.balancer.last_down),
        Dialed::NoRetryIsLeft(dial) => {
            let refused = dial.last.filter(|(_, port)| *port == Port::Closed);
            let obstacle = refused.and_then(|(server, _)| find_obstacle_to_connection(world, dial.from, server));
            (dial, obstacle)
        }
    };

    for call in dial.calls {
        let event = Event::delivery(call.from, fail_request(call.number(), Status::broken()));
        let incarnation = world.processes.incarnation(call.from);
        let at = call.leaves.max(world.now) + world.latency(Endpoint::Outside, call.from);
        world.push(at, Endpoint::Outside, Queued { event, cause: reason.unwrap_or(call.cause), incarnation });
    }
}

/// The timer of a dial has fired.
pub(super) fn continue_dial(world: &mut World, timer: u64) {
    let Some(mut dial) = world.balancer.dials.remove(&timer) else { return };
    if let Some((server, Port::Silent)) = dial.last {
        let obstacle = find_obstacle_to_connection(world, dial.from, server);
        for call in &mut dial.calls {
            if let ApiServerEvent::Request(request) = &call.event {
                call.cause = Recorder::of(world).record_wait_for_connection(request, call.cause, obstacle);
            }
        }
    }
    let dialed = Router::of(world).attempt(dial);
    finish_dial(world, dialed);
}

impl Router<'_> {
    /// Begins a connection for a call, or adds the call to the one that its client is waiting for.
    pub(super) fn connect(&mut self, call: Call) -> Dialed {
        let client = call.client();
        let mut dials = self.balancer.dials.values_mut();
        if let Some(dial) = dials.find(|dial| dial.client == client && client != Client::Once) {
            dial.calls.push(call);
            return Dialed::Waits;
        }
        self.attempt(Dial { client, from: call.from, last: None, attempts: 0, calls: vec![call] })
    }

    /// Tries servers until one accepts, or there is something to wait for.
    fn attempt(&mut self, mut dial: Dial) -> Dialed {
        let retries = self.setup.flags.balancer.retries;
        let timeout = self.setup.flags.balancer.connect_timeout;
        while dial.attempts <= retries {
            let Some(server) = self.balancer.take_turn(dial.last.map(|(server, _)| server)) else {
                self.balancer.turned_away += 1;
                return Dialed::NoServerIsUp(dial);
            };
            // A client's messages take its own link to the server, so that has to be whole too.
            let is_cut_off = self.is_cut(dial.from, server);
            let port = if is_cut_off { Port::Silent } else { self.find_port(Endpoint::Outside, server) };
            dial.last = Some((server, port));
            dial.attempts += 1;
            for call in &dial.calls {
                self.remember_server(call, server);
            }

            match port {
                Port::Open => {
                    self.open(dial.client, server);
                    for call in &dial.calls {
                        self.draw_goaway(call, server);
                    }
                    return Dialed::Connected(server, dial.calls);
                }
                Port::Silent => return self.wait(dial, timeout),
                Port::Closed if dial.attempts <= retries && self.balancer.count_up() == 1 => {
                    return self.wait(dial, timeout.min(TURN_AROUND));
                }
                Port::Closed => {}
            }
        }
        Dialed::NoRetryIsLeft(dial)
    }

    fn wait(&mut self, dial: Dial, time: Duration) -> Dialed {
        self.balancer.dial_timers += 1;
        let timer = self.balancer.dial_timers;
        self.balancer.dials.insert(timer, dial);
        self.set_timer(self.now + time, Event::Balancer(BalancerEvent::Dial(timer)), self.cause);
        Dialed::Waits
    }
}

impl Balancer {
    /// Drops a request from outside that waits for its connection, so that it is never carried out. Returns it.
    pub fn cancel(&mut self, number: u64) -> Option<Call> {
        let (timer, place) = self.dials.iter().find_map(|(timer, dial)| {
            let place = dial.calls.iter().position(|call| call.number() == number);
            Some((*timer, place.filter(|_| dial.client.endpoint() == Endpoint::Outside)?))
        })?;
        let calls = &mut self.dials.get_mut(&timer)?.calls;
        let call = calls.remove(place);
        if calls.is_empty() {
            self.dials.remove(&timer);
        }
        Some(call)
    }

    /// The next server that is up. It is the one to avoid only if there is no other.
    fn take_turn(&mut self, avoid: Option<u8>) -> Option<u8> {
        let servers = self.checks.len();
        let in_turn = (0..servers).map(|place| ((usize::from(self.next) + place) % servers) as u8);
        let mut up = in_turn.filter(|server| self.is_up(*server));
        let first = up.next()?;
        let server = if Some(first) == avoid { up.next().unwrap_or(first) } else { first };
        self.next = ((usize::from(server) + 1) % servers) as u8;
        Some(server)
    }

    fn count_up(&self) -> usize {
        (0..self.checks.len() as u8).filter(|server| self.is_up(*server)).count()
    }
}
