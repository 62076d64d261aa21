//! The network that programs in containers use: connections to Services, pods, nodes and the API server. It finds
//! what has an address and a port; what a packet meets on the way there is in `way`.
//!
//! Models: kubernetes v1.36.2 pkg/proxy. Left out: hosts outside the cluster, which do not exist.

use std::net::Ipv4Addr;
use std::sync::Arc;

use k8s_openapi::api::core::v1::Service;
use k8s_openapi::api::networking::v1::IPAddress;

use super::affinity::Session;
use super::flows::loopback;
use super::ingress::{is_controller, is_looping};
use super::way::{FirstPacket, Receiver, Sender};
use super::{Queued, World};
use addons::proxy::route::Route;
use container::{HttpRequest, NetError, Protocol, Reply, Request};
use kernel::out::RecordId;
use kernel::{Duration, Endpoint};
use kubelet::Kubelet;
use kubelet::inside::sockets::Port;
use objects::{Key, Kind, Object, Uid};
use protocol::event::{Effects, Event};
use protocol::inside::{Caller, InsideEvent, Place};
use protocol::process::Process;
use protocol::setup::node_of_address;

/// Time after which a connection to an address without a host fails.
const NO_HOST: Duration = Duration::from_secs(3);
/// Time after which a connection fails whose packets are dropped. – Linux: tcp_syn_retries 6.
const DROPPED: Duration = Duration::from_secs(127);
/// Time after which kubectl gives up a connection. – client-go: transport/cache.go.
pub(super) const DIAL_TIMEOUT: Duration = Duration::from_secs(30);

/// What accepts a connection.
pub(super) enum Peer {
    Pod { node: u32, pod: Uid, port: u16 },
    ApiServer,
}

/// A connection that a program has opened.
pub(super) struct Reached {
    pub address: Ipv4Addr,
    pub peer: Peer,
    /// Time of the lookup beyond a healthy one.
    pub lookup: Duration,
    /// What a slow or lossy link adds to each exchange.
    pub link: Duration,
}

/// A connection that is being opened.
#[derive(Clone, Copy)]
struct Opening {
    sender: Sender,
    /// The node on which it is, and whose rules it passes; `None` on a machine beside the nodes.
    node: Option<u32>,
    /// Number of the request.
    id: u64,
    /// The client's address; `None` for an ingress controller, which chooses among the endpoints by itself.
    client: Option<Ipv4Addr>,
    protocol: Protocol,
}

impl Opening {
    fn packet(self) -> FirstPacket {
        FirstPacket { sender: self.sender, node: self.node, protocol: self.protocol }
    }

    /// A port that it reaches by another address than the loopback address.
    fn port(self, number: u16) -> Port {
        Port { protocol: self.protocol, number, local: false }
    }
}

/// Why a connection fails, and after what time.
pub(super) type Failure = (Duration, NetError);
const REFUSED: Failure = (Duration::ZERO, NetError::Refused);
const LOST: Failure = (DROPPED, NetError::TimedOut);

impl World {
    /// Handles a program's request.
    pub(super) fn program_asks(&mut self, place: &Place, id: u64, request: Request, out: &mut Effects) {
        if let Request::Program { argv, .. } = &request
            && let Some(reply) = self.closed_to_kubectl(place, argv)
        {
            let event = InsideEvent::Answer(Caller::Program(*place, id), reply);
            return out.after(DIAL_TIMEOUT, Event::Inside(Box::new(event)));
        }
        if matches!(request, Request::Program { .. } | Request::Input { .. }) {
            return self.outside.get_or_insert_default().clients.push((*place, id, request));
        }
        if let Request::Send(packet) = request {
            return self.carry((*place, id), packet, out);
        }
        let trip = self.between_nodes(place, id);
        let (wait, reply) = match request {
            Request::Resolve { name, record, server } => {
                let (took, answer) = self.resolve((place, id), &name, &record, server.as_deref());
                self.check_host(place, &name, answer.as_ref().err() != Some(&NetError::NotFound));
                let resolved = |(server, records)| Reply::Resolved { server: format!("{server}:53"), records };
                (trip + took, answer.map_or_else(Reply::Failed, resolved))
            }
            Request::Connect { host, port } => match self.reach(place, id, (Protocol::Tcp, &host, port)) {
                Ok(Reached { address, lookup, link, .. }) => {
                    (trip + lookup + link, Reply::Connected { address: address.to_string() })
                }
                Err((wait, error)) => (trip + wait, Reply::Failed(error)),
            },
            Request::Http(request) => match self.reach(place, id, (Protocol::Tcp, host_of(&request), request.port)) {
                Ok(Reached { peer: Peer::Pod { node, pod, port }, lookup, link, .. }) => {
                    let (from, request) = (Caller::Program(*place, id), self.with_sender(place, request));
                    let (wait, event) = self.arrival((node, pod, port), request, from);
                    return out.after(trip + lookup + link + wait, Event::Inside(Box::new(event)));
                }
                Ok(Reached { address, peer: Peer::ApiServer, .. }) => {
                    return self.pass_to_api(Caller::Program(*place, id), request, address);
                }
                Err((wait, error)) => (trip + wait, Reply::Failed(error)),
            },
            Request::Ingress(request) if is_looping(&request) => (trip, Reply::Failed(NetError::Refused)),
            Request::Ingress(request) => match self.behind_ingress(&request) {
                Some(forward) => return self.program_asks(place, id, Request::Http(forward), out),
                None => (trip, Reply::Failed(NetError::NotFound)),
            },
            Request::Open { protocol, host, port } => {
                return self.open_flow((*place, id), (protocol, &host, port), trip, out);
            }
            Request::Program { .. } | Request::Input { .. } | Request::Send(_) => return,
        };
        out.after(wait, Event::Inside(Box::new(InsideEvent::Answer(Caller::Program(*place, id), reply))));
    }

    /// The end of a program, if it is kubectl and a policy keeps its pod from the API server.
    fn closed_to_kubectl(&mut self, place: &Place, argv: &[String]) -> Option<Reply> {
        const OFFLINE: [&str; 6] = ["--client", "--help", "-h", "completion", "config", "kustomize"];
        let (name, args) = argv.split_first()?;
        let connects = !args.is_empty() && !args.iter().any(|arg| OFFLINE.contains(&arg.as_str()));
        let (sender, node) = (Sender::Pod(place.node, place.pod), Some(place.node));
        let packet = FirstPacket { sender, node, protocol: Protocol::Tcp };
        if name.rsplit('/').next() != Some("kubectl") || !connects || self.may_reach_api(packet) {
            return None;
        }
        let address = self.setup.services.api_server();
        let stderr = format!("Unable to connect to the server: dial tcp {address}:443: i/o timeout\n").into_bytes();
        Some(Reply::Program { stdout: Vec::new(), stderr, code: 1 })
    }

    /// Sends a request from a machine beside the cluster, which reaches nodes, pods and Services as a node does. The
    /// reply is in [`World::take_reply`].
    pub fn request_address(&mut self, address: Ipv4Addr, request: Request, number: u64) {
        let (port, http) = match request {
            Request::Http(request) => (request.port, Some(request)),
            Request::Connect { port, .. } => (port, None),
            _ => return,
        };
        let from = Caller::Outside(number);
        let client = Some(self.setup.node_ip(0));
        let opening = Opening { sender: Sender::Outside, node: None, id: number, client, protocol: Protocol::Tcp };
        let peer = self.at_address(opening, address, port);
        let (wait, event) = match (peer, http) {
            (Ok(Peer::Pod { node, pod, port }), Some(mut request)) => {
                request.headers.push((":client".to_owned(), self.setup.node_ip(0).to_string()));
                self.arrival((node, pod, port), request, from)
            }
            (Ok(Peer::ApiServer), Some(request)) => return self.pass_to_api(from, request, address),
            (Ok(_), None) => {
                (Duration::ZERO, InsideEvent::Answer(from, Reply::Connected { address: address.to_string() }))
            }
            (Err((wait, error)), _) => (wait, InsideEvent::Answer(from, Reply::Failed(error))),
        };
        let queued = Queued::to_any(Event::Inside(Box::new(event)), RecordId(0));
        self.push(self.now + wait, Endpoint::Outside, queued);
    }

    /// The request with the address of its sender, which servers log.
    fn with_sender(&self, place: &Place, mut request: HttpRequest) -> HttpRequest {
        let address = self.kubelets.get(place.node as usize).and_then(|kubelet| kubelet.address_of(place.pod));
        request.headers.extend(address.map(|address| (":client".to_owned(), address.to_string())));
        request
    }

    /// Connects a program to a port of a host. Requests of HTTP, connections and datagrams all go this way.
    pub(super) fn reach(&mut self, place: &Place, id: u64, to: (Protocol, &str, u16)) -> Result<Reached, Failure> {
        let (protocol, host, port) = to;
        let (address, lookup) = self.look_up(place, id, host)?;
        let found = self.peer(place, id, address, Port { protocol, number: port, local: address.is_loopback() });
        if host.parse::<Ipv4Addr>().is_ok() || matches!(found, Err((_, NetError::Unreachable))) {
            self.check_host(place, host, !matches!(found, Err((_, NetError::Unreachable))));
        }
        let (address, peer) = found.map_err(|(wait, error)| (lookup + wait, error))?;
        let rng = || self.setup.rng("container", "link", &place.pod.to_string(), id);
        let link = match peer {
            Peer::Pod { node, .. } => self.added_time(place.node, node, rng),
            Peer::ApiServer => Duration::ZERO,
        };
        Ok(Reached { address, peer, lookup, link })
    }

    /// The address of a host that a program names, and the time of its lookup beyond a healthy one.
    pub(super) fn look_up(&mut self, place: &Place, id: u64, host: &str) -> Result<(Ipv4Addr, Duration), Failure> {
        if let Some(address) = loopback(host).or(host.parse().ok()) {
            return Ok((address, Duration::ZERO));
        }
        // An ingress controller has the Services from the API.
        let known = self.is_ingress_controller(place).then(|| self.resolve_outside(host, "A")).flatten();
        let (took, records) = match known {
            Some(records) => (Duration::ZERO, Ok(records)),
            None => {
                let (took, answer) = self.resolve((place, id), host, "A", None);
                (took, answer.map(|(_, records)| records))
            }
        };
        let address = records.as_ref().ok().and_then(|records| records.first()?.data.parse().ok());
        self.check_host(place, host, address.is_some() || records == Err(NetError::NoServer));
        address.map(|address| (address, took)).ok_or((took, NetError::NotFound))
    }

    fn is_ingress_controller(&self, place: &Place) -> bool {
        self.pod_on(place.node, place.pod).is_some_and(|pod| is_controller(&pod))
    }

    /// Finds what accepts a connection to an address. For the loopback address it returns the client's own.
    fn peer(&mut self, place: &Place, id: u64, address: Ipv4Addr, port: Port) -> Result<(Ipv4Addr, Peer), Failure> {
        let own = self.kubelets.get(place.node as usize).and_then(|kubelet| kubelet.address_of(place.pod));
        let client = own.filter(|_| !self.is_ingress_controller(place));
        let sender = Sender::Pod(place.node, place.pod);
        let from = Opening { sender, node: Some(place.node), id, client, protocol: port.protocol };
        if !port.local {
            return self.at_address(from, address, port.number).map(|peer| (address, peer));
        }
        let own = own.ok_or((Duration::ZERO, NetError::NotFound))?;
        let peer = match self.accepted(place.node, place.pod, port) {
            // Pods with the node's address share its ports.
            Err(_) if own == self.setup.node_ip(place.node) => self.on_node(from, place.node, address, port.number),
            peer => peer,
        };
        peer.map(|peer| (own, peer))
    }

    /// What accepts a connection that an API server opens to an address.
    pub(super) fn opened_by_api(&mut self, server: u8, id: u64, address: Ipv4Addr, port: u16) -> Result<Peer, Failure> {
        let node = Some(u32::from(server)).filter(|node| *node < self.setup.control_planes());
        let own = node.map_or(self.setup.api_server_address().0, |node| self.setup.node_ip(node));
        // That of a saved cluster has an address of its own, or comes through a tunnel that ends in a pod.
        let sender = if self.setup.objects.is_empty() { Sender::Host(own) } else { Sender::Unknown };
        self.at_address(Opening { sender, node, id, client: Some(own), protocol: Protocol::Tcp }, address, port)
    }

    /// What accepts a connection to an address.
    fn at_address(&mut self, from: Opening, address: Ipv4Addr, port: u16) -> Result<Peer, Failure> {
        if address == self.setup.services.api_server() {
            return if (from.protocol, port) == (Protocol::Tcp, 443) { self.api_peer(from) } else { Err(REFUSED) };
        }
        if let Some(number) = self.node_with_address(address) {
            return self.on_node(from, number, address, port);
        }
        if let Some(service) = self.service_with_address(address).or_else(|| self.service_in_rules(from.node?, address))
        {
            if from.sender == Sender::Outside && self.balancer_drops(&service, address) {
                return Err(LOST);
            }
            return self.of_service(from, &service, i32::from(port), false);
        }
        self.at_pod(from, self.node_of_pod(address), address, port)
    }

    /// The pod of a node that has an address.
    fn at_pod(&mut self, from: Opening, node: u32, address: Ipv4Addr, port: u16) -> Result<Peer, Failure> {
        let pod = self.kubelets.get(node as usize).and_then(|kubelet| kubelet.pod_at_port(address, from.port(port)));
        self.of_pod(from, node, pod.ok_or((NO_HOST, NetError::Unreachable))?, from.port(port))
    }

    pub(super) fn may_reach_api(&mut self, packet: FirstPacket) -> bool {
        self.on_way(|world, way| world.policies_allow_api(way, packet))
    }

    /// An API server that accepts connections. One that hangs accepts none.
    fn api_peer(&mut self, from: Opening) -> Result<Peer, Failure> {
        if !self.may_reach_api(from.packet()) {
            return Err(LOST);
        }
        let running = || (0..self.apiservers.len() as u8).map(Process::ApiServer).filter(|it| self.is_running(*it));
        let answers = running().any(|server| !self.is_hanging(server));
        match answers && from.node.is_none_or(|node| self.reaches_api(node)) {
            true => Ok(Peer::ApiServer),
            false if running().next().is_some() => Err(LOST),
            false => Err(REFUSED),
        }
    }

    /// The node with an address, its own or that of a pod.
    pub(super) fn node_of(&self, address: Ipv4Addr) -> u32 {
        self.node_with_address(address).unwrap_or_else(|| self.node_of_pod(address))
    }

    /// The node with a pod's address. In a saved cluster any node can have any address.
    pub(super) fn node_of_pod(&self, address: Ipv4Addr) -> u32 {
        let has = |kubelet: &Kubelet| kubelet.has_pod_with_address(address);
        let found = if self.setup.objects.is_empty() { None } else { self.kubelets.iter().position(has) };
        found.map_or_else(|| node_of_address(address), |node| node as u32)
    }

    fn node_with_address(&self, address: Ipv4Addr) -> Option<u32> {
        (0..self.kubelets.len() as u32).find(|number| self.setup.node_ip(*number) == address)
    }

    /// The Service with a cluster IP, or else with an external address.
    pub(super) fn service_with_address(&self, address: Ipv4Addr) -> Option<Arc<Object>> {
        let text = address.to_string();
        if let Some(assigned) = self.stored(Kind::IPAddress, &Key::new("", &text)) {
            let parent = assigned.as_resource::<IPAddress>()?.api.spec.parent_ref.clone();
            return self.stored(Kind::Service, &Key::new(parent.namespace.as_deref()?, &parent.name));
        }
        let has = |object: &Arc<Object>| {
            let Some(service) = object.as_resource::<Service>() else { return false };
            let balancer = service.api.status.as_ref().and_then(|status| status.load_balancer.as_ref());
            let mut ingress = balancer.iter().flat_map(|balancer| balancer.ingress.iter().flatten());
            let Some(spec) = &service.api.spec else { return false };
            spec.cluster_ip.as_deref() == Some(&text)
                || spec.external_ips.iter().flatten().any(|it| *it == text)
                || ingress.any(|it| it.ip.as_deref() == Some(&text))
        };
        self.objects(Kind::Service).into_iter().find(has)
    }

    /// The EndpointSlices of a Service.
    pub(super) fn slices_of(&self, service: &Key) -> Vec<Arc<Object>> {
        let mut slices = self.objects_in(Kind::EndpointSlice, &service.namespace);
        slices.retain(|slice| slice.meta().labels.get(objects::labels::SERVICE_NAME) == Some(&service.name));
        slices
    }

    /// Takes a connection to a pod.
    fn of_pod(&mut self, from: Opening, node: u32, pod: Uid, port: Port) -> Result<Peer, Failure> {
        let address = self.kubelets.get(node as usize).and_then(|kubelet| kubelet.address_of(pod)).ok_or(REFUSED)?;
        let to = Receiver { node, pod, address, port: port.number };
        self.on_way(|world, way| world.deliver(way, from.packet(), to)).map_err(|_| LOST)?;
        self.accepted(node, pod, port)
    }

    /// A connection has arrived at a pod.
    fn accepted(&mut self, node: u32, pod: Uid, port: Port) -> Result<Peer, Failure> {
        if !self.kubelets.get(node as usize).is_some_and(|kubelet| kubelet.may_accept(pod, port, self.now)) {
            return Err(REFUSED);
        }
        self.check_reached(node, pod);
        Ok(Peer::Pod { node, pod, port: port.number })
    }

    /// A port of a node, at its own or its loopback address: that of the API server, of a Service, of a pod with a
    /// `hostPort`, or of one in the node's network.
    fn on_node(&mut self, from: Opening, node: u32, address: Ipv4Addr, port: u16) -> Result<Peer, Failure> {
        let protocol = from.protocol;
        let has_api = protocol == Protocol::Tcp && node < self.setup.control_planes();
        if has_api && self.setup.like.is_some_and(|like| like.api_port() == port) {
            return self.api_peer(from);
        }
        if !self.has_power(node) {
            return Err((NO_HOST, NetError::Unreachable));
        }
        self.on_way(|world, way| world.cross(way, from.node, node, world.setup.node_ip(node))).map_err(|_| LOST)?;
        let from = Opening { node: Some(node), ..from };
        let uses = |object: &Arc<Object>| {
            let mut ports = object.as_resource::<Service>()?.api.spec.as_ref()?.ports.iter().flatten();
            ports.find(|it| it.node_port == Some(port.into()) && protocol.is(it.protocol.as_deref())).map(|it| it.port)
        };
        if let Some((service, port)) = self.objects(Kind::Service).iter().find_map(|it| Some((it.clone(), uses(it)?))) {
            return self.of_service(from, &service, port, true);
        }
        let kubelet = self.kubelets.get(node as usize).ok_or((NO_HOST, NetError::Unreachable))?;
        if let Some((pod, port)) = kubelet.pod_at_host_port(address, from.port(port)) {
            return self.of_pod(from, node, pod, from.port(port));
        }
        let port = Port { local: address.is_loopback(), ..from.port(port) };
        let pod = kubelet.pod_at_port(self.setup.node_ip(node), port).ok_or(REFUSED)?;
        self.of_pod(from, node, pod, port)
    }

    /// An endpoint of a Service, chosen at random unless session affinity keeps the client with its last one.
    fn of_service(&mut self, from: Opening, service: &Arc<Object>, port: i32, outside: bool) -> Result<Peer, Failure> {
        let Opening { id, client, protocol, .. } = from;
        // A machine beside the nodes is taken to be where the first of them is.
        let (key, node) = (service.key(), from.node.unwrap_or(0));
        let routed = self.rules_for(node, from.node.is_some() && client.is_some(), (&key, protocol, port), outside);
        let addresses = match &routed.resolved.route {
            Route::To(addresses) => addresses,
            Route::Reject => return Err(REFUSED),
            Route::Drop => return Err(LOST),
        };
        let mut rng = self.setup.rng("kube-proxy", "endpoint", &key.name, id << 16 | u64::from(node));
        let mut address = addresses[rng.below(addresses.len() as u64) as usize];
        if let Some((timeout, client)) = routed.resolved.affinity.zip(client) {
            let session = Session { node, service: service.meta().uid, protocol, port, client };
            let affinity = &mut self.outside.get_or_insert_default().affinity;
            address = affinity.choose(session, addresses, address, timeout, self.now);
        }
        let target = routed.target_port(address).ok_or(REFUSED)?;
        self.at_pod(from, self.node_of(address), address, target)
    }
}

/// The host of a request; or its address, if the program has that from a lookup, `/etc/hosts` or an option.
fn host_of(request: &HttpRequest) -> &str {
    let is_name = loopback(&request.host).is_none() && request.host.parse::<Ipv4Addr>().is_err();
    let given = request.headers.iter().find(|(name, _)| is_name && name == ":address");
    given.map_or(&request.host, |(_, address)| address)
}
