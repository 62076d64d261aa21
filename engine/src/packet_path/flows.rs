//! Carries the packets of TCP connections and of exchanges of UDP datagrams between programs in pods.
//!
//! A flow finds its pod as a request of HTTP does, through [`World::reach`], and stays with it. All its packets take
//! the same time, so they keep their order.
//!
//! Models: Linux' connection tracking. Left out: lost packets, keep-alive, the end of idle flows of UDP.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use super::World;
use super::network::Peer;
use container::{NetError, Packet, Protocol, Reply};
use kernel::{Duration, Instant};
use kubelet::inside::sockets::{Admission, Port};
use objects::Uid;
use protocol::event::{Effects, Event};
use protocol::inside::{Caller, InsideEvent, Place};

/// The ports from which clients connect. – Linux: ip_local_port_range.
const SOURCE_PORTS: (u64, u64) = (32_768, 28_232);

/// What a connection carries per second after its burst, so that an endless stream costs little. [bytes]
const RATE: u64 = 128 << 10;
/// The burst of 32 MiB, as the time that it would take.
const BURST: Duration = Duration::from_secs(256);

/// A socket, by its container and its number there.
type Socket = (Place, u64);

/// What each socket is connected to.
#[derive(Clone, Debug, Default)]
pub(super) struct Flows(BTreeMap<Socket, Flow>);

#[derive(Clone, Debug)]
struct Flow {
    protocol: Protocol,
    /// Time that a packet takes.
    delay: Duration,
    /// Where a client has connected to; `None` for the end of a server.
    destination: Option<(Ipv4Addr, u16)>,
    far: Far,
    /// When all that this end has read would have arrived at the [`RATE`].
    busy_until: Instant,
}

/// The other end.
#[derive(Clone, Debug)]
enum Far {
    /// It has gone. The next datagram of a client looks for one again.
    Gone,
    /// It is being reached, and gets these packets then.
    Opening(Vec<Packet>),
    Socket(Socket),
    /// A program that is not simulated: in this pod of a node, or the API server.
    Unknown(Option<(u32, Uid)>),
}

impl Flow {
    fn is_udp_client(&self) -> bool {
        self.protocol == Protocol::Udp && self.destination.is_some()
    }
}

impl World {
    fn flows(&mut self) -> &mut BTreeMap<Socket, Flow> {
        &mut self.outside.get_or_insert_default().flows.0
    }

    /// A program opens a socket. `trip`: the time to the host and back.
    pub(super) fn open_flow(&mut self, from: Socket, to: (Protocol, &str, u16), trip: Duration, out: &mut Effects) {
        let ((place, id), (protocol, host, port)) = (from, to);
        let found = match protocol {
            Protocol::Tcp => self.reach(&place, id, to).map(|it| (it.address, Some(it.peer), it.lookup, it.link)),
            Protocol::Udp => {
                self.look_up(&place, id, host).map(|(address, took)| (address, None, took, Duration::ZERO))
            }
        };
        let (address, peer, lookup, link) = match found {
            Ok(found) => found,
            Err((wait, error)) => return answer(from, Reply::Failed(error), trip + wait, out),
        };
        let delay = (trip + link).fraction(1, 2);
        let address = loopback(host).unwrap_or(address);
        let far = peer.map_or(Far::Gone, |peer| approach(from, &peer, lookup + delay, out));
        if !matches!(far, Far::Opening(_)) {
            answer(from, Reply::Connected { address: address.to_string() }, lookup + trip, out);
        }
        self.flows().insert(
            from,
            Flow { protocol, delay, destination: Some((address, port)), far, busy_until: Instant::START },
        );
    }

    /// The first packet of a flow arrives at a pod.
    pub(super) fn accept_flow(&mut self, from: Socket, (node, pod, number): (u32, Uid, u16), out: &mut Effects) {
        let Some(Flow { protocol, delay, destination: Some((address, _)), far: Far::Opening(waiting), .. }) =
            self.flows().get(&from).cloned()
        else {
            return;
        };
        let port = Port { protocol, number, local: address.is_loopback() };
        let own = self.kubelets.get(from.0.node as usize).and_then(|kubelet| kubelet.address_of(from.0.pod));
        let source = SOURCE_PORTS.0 + kernel::hash_words(&[from.0.pod.0 as u64, from.1]) % SOURCE_PORTS.1;
        let client = format!("{}:{source}", own.filter(|_| !port.local).unwrap_or(Ipv4Addr::LOCALHOST));
        self.open_containers(node, pod, out);
        let kubelet = self.kubelets.get_mut(node as usize);
        let far = match kubelet.map(|kubelet| kubelet.admit_connection(pod, port, client, &self.setup, out)) {
            Some(Admission::Socket(place, id)) => {
                self.flows().insert(
                    (place, id),
                    Flow { protocol, delay, destination: None, far: Far::Socket(from), busy_until: Instant::START },
                );
                Far::Socket((place, id))
            }
            Some(Admission::NotSimulated) => Far::Unknown(Some((node, pod))),
            Some(Admission::Refused) | None => Far::Gone,
        };
        let refused = matches!(far, Far::Gone);
        match (protocol, refused) {
            (Protocol::Tcp, false) => answer(from, Reply::Connected { address: address.to_string() }, delay, out),
            (Protocol::Tcp, true) => answer(from, Reply::Failed(NetError::Refused), delay, out),
            (Protocol::Udp, true) => answer(from, Reply::Packet(Packet::Reset), delay, out),
            (Protocol::Udp, false) => {}
        }
        self.connect_flow(from, far);
        for packet in waiting.into_iter().filter(|packet| !refused || *packet == Packet::Close) {
            self.carry(from, packet, out);
        }
    }

    fn connect_flow(&mut self, socket: Socket, far: Far) {
        if let Some(flow) = self.flows().get_mut(&socket) {
            flow.far = far;
        }
    }

    /// A socket sends a packet.
    pub(super) fn carry(&mut self, from: Socket, packet: Packet, out: &mut Effects) {
        let now = self.now;
        let Some(flow) = self.flows().get_mut(&from) else { return };
        if let Far::Opening(waiting) = &mut flow.far {
            return waiting.push(packet);
        }
        if let (Packet::Read(count), Far::Socket(far)) = (&packet, &flow.far) {
            flow.busy_until = flow.busy_until.max(now) + Duration::from_secs(1).fraction(*count as u64, RATE);
            let held = flow.busy_until.max(now + BURST).since(now + BURST);
            return answer(*far, Reply::Packet(packet), flow.delay + held, out);
        }
        let flow = flow.clone();
        if matches!(packet, Packet::Close | Packet::Reset | Packet::NotSimulated) {
            return self.end_flow(from, &flow, packet, out);
        }
        match (&flow.far, &packet) {
            (Far::Socket(far), _) if !flow.is_udp_client() || self.is_alive(&far.0) => {
                answer(*far, Reply::Packet(packet), flow.delay, out);
            }
            (Far::Unknown(server), Packet::Data(_) | Packet::Finish) => {
                if packet != Packet::Finish {
                    self.report_unanswered(&from.0, *server);
                }
                if flow.protocol == Protocol::Tcp {
                    self.connect_flow(from, Far::Gone);
                    answer(from, Reply::Packet(Packet::Close), flow.delay.times(2), out);
                }
            }
            (_, Packet::Data(_)) if flow.is_udp_client() => self.route_datagram(from, &flow, packet, out),
            (_, Packet::Data(_)) => answer(from, Reply::Packet(Packet::Reset), flow.delay.times(2), out),
            _ => {}
        }
    }

    fn is_alive(&self, place: &Place) -> bool {
        self.kubelets.get(place.node as usize).is_some_and(|kubelet| kubelet.pod_at(place).is_some())
    }

    /// A client of UDP sends a datagram for which no server is known.
    fn route_datagram(&mut self, from: Socket, flow: &Flow, packet: Packet, out: &mut Effects) {
        let Some((address, port)) = flow.destination else { return };
        match self.reach(&from.0, from.1, (Protocol::Udp, &address.to_string(), port)) {
            Ok(reached) => {
                self.connect_flow(from, approach(from, &reached.peer, flow.delay, out));
                self.carry(from, packet, out);
            }
            Err((_, NetError::Refused)) => answer(from, Reply::Packet(Packet::Reset), flow.delay.times(2), out),
            Err(_) => {}
        }
    }

    /// A socket has been closed with this packet.
    fn end_flow(&mut self, from: Socket, flow: &Flow, last: Packet, out: &mut Effects) {
        self.flows().remove(&from);
        let Far::Socket(far) = flow.far else { return };
        if last == Packet::NotSimulated {
            self.report_unanswered(&far.0, Some((from.0.node, from.0.pod)));
        }
        self.connect_flow(far, Far::Gone);
        // A client of UDP does not learn that its server has gone.
        if flow.protocol == Protocol::Tcp || flow.is_udp_client() {
            let last = if last == Packet::Reset { last } else { Packet::Close };
            answer(far, Reply::Packet(last), flow.delay, out);
        }
    }
}

/// The address of a host that is the client's own network.
pub(super) fn loopback(host: &str) -> Option<Ipv4Addr> {
    let address = if host == "localhost" { Ipv4Addr::LOCALHOST } else { host.parse().ok()? };
    address.is_loopback().then_some(address)
}

/// Sends the first packet of a flow.
fn approach((from, socket): Socket, peer: &Peer, delay: Duration, out: &mut Effects) -> Far {
    let Peer::Pod { node, pod, port } = *peer else { return Far::Unknown(None) };
    out.after(delay, Event::Inside(Box::new(InsideEvent::Connect { node, pod, port, from, socket })));
    Far::Opening(Vec::new())
}

fn answer((place, id): Socket, reply: Reply, after: Duration, out: &mut Effects) {
    out.after(after, Event::Inside(Box::new(InsideEvent::Answer(Caller::Program(place, id), reply))));
}
