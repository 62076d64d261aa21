//! Carries the packets of TCP connections and of exchanges of UDP datagrams between programs in pods.
//!
//! A flow finds its pod as a request of HTTP does, through [`PacketPath::reach`], and stays with it. All its packets
//! take the same time, so they keep their order.
//!
//! Models: Linux' connection tracking.
//! Left out, in the limits as "loses no single packets": lost packets, keep-alive, the end of idle flows of UDP.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use super::connections::Peer;
use super::{Cluster, Out, PacketPath};
use container::{NetError, Packet, Protocol, Reply};
use kernel::{Duration, Instant};
use kubelet::inside::sockets::{Admission, Port};
use objects::Uid;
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

impl PacketPath {
    /// A program opens a socket. `trip`: the time to the host and back.
    pub(super) fn open_flow(
        &mut self,
        from: Socket,
        to: (Protocol, &str, u16),
        trip: Duration,
        cluster: &Cluster<'_>,
        out: &mut Out,
    ) {
        let (place, id) = from;
        let (protocol, host, port) = to;
        let found = match protocol {
            Protocol::Tcp => {
                self.reach(&place, id, to, cluster, out).map(|it| (it.address, Some(it.peer), it.lookup, it.link))
            }
            Protocol::Udp => self
                .look_up(&place, id, host, cluster, out)
                .map(|(address, took)| (address, None, took, Duration::ZERO)),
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

        self.flows.0.insert(
            from,
            Flow { protocol, delay, destination: Some((address, port)), far, busy_until: Instant::START },
        );
    }

    /// The first packet of a flow arrives at a pod. Returns the port and the client's address as the pod sees them;
    /// `None` if the flow no longer waits for a server. The kubelet's decision goes to [`PacketPath::accept_flow`].
    pub fn incoming_flow(&self, from: Socket, number: u16, cluster: &Cluster<'_>) -> Option<(Port, String)> {
        let flow = self.flows.0.get(&from).filter(|flow| matches!(flow.far, Far::Opening(_)))?;
        let (address, _) = flow.destination?;
        let port = Port { protocol: flow.protocol, number, local: address.is_loopback() };

        let (place, id) = from;
        let own = cluster.kubelets.get(place.node as usize).and_then(|kubelet| kubelet.address_of(place.pod));
        let source = SOURCE_PORTS.0 + kernel::hash_words(&[place.pod.0 as u64, id]) % SOURCE_PORTS.1;
        let client = format!("{}:{source}", own.filter(|_| !port.local).unwrap_or(Ipv4Addr::LOCALHOST));
        Some((port, client))
    }

    /// The kubelet of a pod has decided on an incoming flow.
    pub fn accept_flow(
        &mut self,
        from: Socket,
        (node, pod): (u32, Uid),
        admission: Admission,
        cluster: &Cluster<'_>,
        out: &mut Out,
    ) {
        let Some(Flow { protocol, delay, destination: Some((address, _)), far: Far::Opening(waiting), .. }) =
            self.flows.0.get(&from).cloned()
        else {
            unreachable!("the flow of {from:?} has not come in");
        };

        let far = match admission {
            Admission::Socket(place, id) => {
                self.flows.0.insert(
                    (place, id),
                    Flow { protocol, delay, destination: None, far: Far::Socket(from), busy_until: Instant::START },
                );
                Far::Socket((place, id))
            }
            Admission::NotSimulated => Far::Unknown(Some((node, pod))),
            Admission::Refused => Far::Gone,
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
            self.carry(from, packet, cluster, out);
        }
    }

    fn connect_flow(&mut self, socket: Socket, far: Far) {
        if let Some(flow) = self.flows.0.get_mut(&socket) {
            flow.far = far;
        }
    }

    /// A socket sends a packet.
    pub(super) fn carry(&mut self, from: Socket, packet: Packet, cluster: &Cluster<'_>, out: &mut Out) {
        let now = cluster.now;
        let Some(flow) = self.flows.0.get_mut(&from) else { return };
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
            return self.end_flow(from, &flow, packet, cluster, out);
        }

        match (&flow.far, &packet) {
            (Far::Socket(far), _) if !flow.is_udp_client() || cluster.is_alive(&far.0) => {
                answer(*far, Reply::Packet(packet), flow.delay, out);
            }
            (Far::Unknown(server), Packet::Data(_) | Packet::Finish) => {
                if packet != Packet::Finish {
                    cluster.report_unanswered(&from.0, *server, out);
                }
                if flow.protocol == Protocol::Tcp {
                    self.connect_flow(from, Far::Gone);
                    answer(from, Reply::Packet(Packet::Close), flow.delay.times(2), out);
                }
            }
            (_, Packet::Data(_)) if flow.is_udp_client() => self.route_datagram(from, &flow, packet, cluster, out),
            (_, Packet::Data(_)) => answer(from, Reply::Packet(Packet::Reset), flow.delay.times(2), out),
            _ => {}
        }
    }

    /// A client of UDP sends a datagram for which no server is known.
    fn route_datagram(&mut self, from: Socket, flow: &Flow, packet: Packet, cluster: &Cluster<'_>, out: &mut Out) {
        let Some((address, port)) = flow.destination else { return };
        match self.reach(&from.0, from.1, (Protocol::Udp, &address.to_string(), port), cluster, out) {
            Ok(reached) => {
                self.connect_flow(from, approach(from, &reached.peer, flow.delay, out));
                self.carry(from, packet, cluster, out);
            }
            Err((_, NetError::Refused)) => answer(from, Reply::Packet(Packet::Reset), flow.delay.times(2), out),
            Err(_) => {}
        }
    }

    /// A socket has been closed with this packet.
    fn end_flow(&mut self, from: Socket, flow: &Flow, last: Packet, cluster: &Cluster<'_>, out: &mut Out) {
        self.flows.0.remove(&from);
        let Far::Socket(far) = flow.far else { return };
        if last == Packet::NotSimulated {
            cluster.report_unanswered(&far.0, Some((from.0.node, from.0.pod)), out);
        }

        self.connect_flow(far, Far::Gone);
        // A client of UDP does not learn that its server has gone.
        if flow.protocol == Protocol::Tcp || flow.is_udp_client() {
            let last = if last == Packet::Reset { last } else { Packet::Close };
            answer(far, Reply::Packet(last), flow.delay, out);
        }
    }
}

impl Cluster<'_> {
    fn is_alive(&self, place: &Place) -> bool {
        self.kubelets.get(place.node as usize).is_some_and(|kubelet| kubelet.pod_at(place).is_some())
    }
}

/// The address of a host that is the client's own network.
pub(super) fn loopback(host: &str) -> Option<Ipv4Addr> {
    let address = if host == "localhost" { Ipv4Addr::LOCALHOST } else { host.parse().ok()? };
    address.is_loopback().then_some(address)
}

/// Sends the first packet of a flow.
fn approach((from, socket): Socket, peer: &Peer, delay: Duration, out: &mut Out) -> Far {
    let Peer::Pod { node, pod, port } = *peer else { return Far::Unknown(None) };
    out.after(delay, InsideEvent::Connect { node, pod, port, from, socket });
    Far::Opening(Vec::new())
}

fn answer((place, id): Socket, reply: Reply, after: Duration, out: &mut Out) {
    out.after(after, InsideEvent::Answer(Caller::Program(place, id), reply));
}
