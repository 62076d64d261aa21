//! The network that programs in containers use: connections to Services, pods, nodes and the API server.
//!
//! Models: kubernetes v1.36.2 pkg/proxy. Left out: hosts outside the cluster, which do not exist; the
//! API behind `kubernetes.default` except for its version and health.

use std::net::Ipv4Addr;
use std::sync::Arc;

use k8s_openapi::api::core::v1::Service;
use k8s_openapi::api::discovery::v1::EndpointSlice;
use k8s_openapi::api::networking::v1::IPAddress;

use super::affinity::Session;
use super::ingress::is_controller;
use super::{Queued, World};
use addons::proxy::route::{self, Door, Route};
use container::{HttpReply, HttpRequest, NetError, Reply, Request};
use kernel::out::RecordId;
use kernel::{Duration, Endpoint};
use kubelet::Kubelet;
use objects::{Key, Kind, Object, Uid};
use protocol::event::{Effects, Event};
use protocol::inside::{Caller, InsideEvent, Place};
use protocol::process::Process;
use protocol::proxy::Tables;
use protocol::setup::node_of_address;
use serde_json::Value;

/// Time after which a connection to an address without a host fails.
const NO_HOST: Duration = Duration::from_secs(3);
/// Time after which a connection fails whose packets are dropped. – Linux: tcp_syn_retries 6.
const DROPPED: Duration = Duration::from_secs(127);
/// Time after which a question to a name server that does not answer fails; glibc and musl: 5 s.
const NO_SERVER: Duration = Duration::from_secs(5);

/// What accepts a connection.
pub(super) enum Peer {
    Pod { node: u32, pod: Uid, port: u16 },
    ApiServer,
}

/// A connection that is being opened.
#[derive(Clone, Copy)]
struct Opening {
    /// The node whose rules it passes.
    node: u32,
    /// Number of the request.
    id: u64,
    /// The client's address; `None` if session affinity does not apply to it.
    client: Option<Ipv4Addr>,
}

/// Why a connection fails, and after what time.
type Failure = (Duration, NetError);
const REFUSED: Failure = (Duration::ZERO, NetError::Refused);

impl World {
    /// Handles a program's request.
    pub(super) fn program_asks(&mut self, place: &Place, id: u64, request: Request, out: &mut Effects) {
        if matches!(request, Request::Program { .. } | Request::Input { .. }) {
            return self.outside.get_or_insert_default().clients.push((*place, id, request));
        }
        let trip = self.between_nodes(place, id);
        let (wait, reply) = match request {
            Request::Resolve { name, record, server } => {
                let answer = self.resolve(place, &name, &record, server.as_deref());
                self.check_host(place, &name, answer.is_ok());
                match answer {
                    Ok((server, records)) => (trip, Reply::Resolved { server: format!("{server}:53"), records }),
                    Err(NetError::NoServer) => (NO_SERVER, Reply::Failed(NetError::NoServer)),
                    Err(error) => (trip, Reply::Failed(error)),
                }
            }
            Request::Connect { host, port } => match self.reach(place, id, &host, port) {
                Ok((address, _)) => (trip, Reply::Connected { address: address.to_string() }),
                Err((wait, error)) => (trip + wait, Reply::Failed(error)),
            },
            Request::Http(request) => match self.reach(place, id, &request.host, request.port) {
                Ok((_, Peer::Pod { node, pod, port })) => {
                    let from = Caller::Program(*place, id);
                    let event =
                        InsideEvent::Arrive { node, pod, port, request: self.with_sender(place, request), from };
                    return out.after(trip, Event::Inside(Box::new(event)));
                }
                Ok((address, Peer::ApiServer)) => {
                    let reply = api_server(&request, address);
                    if reply.status == 403 && has_token(&request) {
                        self.report_api_call(place, &request.path);
                    }
                    (trip, Reply::Http(reply))
                }
                Err((wait, error)) => (trip + wait, Reply::Failed(error)),
            },
            Request::Ingress(request) => match self.behind_ingress(&request) {
                Some(forward) => return self.program_asks(place, id, Request::Http(forward), out),
                None => (trip, Reply::Failed(NetError::NotFound)),
            },
            Request::Program { .. } | Request::Input { .. } => return,
        };
        out.after(wait, Event::Inside(Box::new(InsideEvent::Answer(Caller::Program(*place, id), reply))));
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
        let peer = self.host(0, number, address, port);
        if let Ok(Peer::Pod { node, pod, port }) = peer {
            self.check_stranger(node, pod, Some(port));
        }
        let (wait, event) = match (peer, http) {
            (Ok(Peer::Pod { node, pod, port }), Some(mut request)) => {
                request.headers.push((":client".to_owned(), self.setup.node_ip(0).to_string()));
                (Duration::ZERO, InsideEvent::Arrive { node, pod, port, request, from })
            }
            (Ok(Peer::ApiServer), Some(request)) => {
                (Duration::ZERO, InsideEvent::Answer(from, Reply::Http(api_server(&request, address))))
            }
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

    /// Connects a program to a host, and reports the shortcuts that this takes.
    fn reach(&mut self, place: &Place, id: u64, host: &str, port: u16) -> Result<(Ipv4Addr, Peer), Failure> {
        if self.drops_lookup(place, host) {
            return Err((NO_SERVER, NetError::NotFound));
        }
        let found = self.peer(place, id, host, port);
        self.check_host(place, host, !matches!(found, Err((_, NetError::NotFound | NetError::Unreachable))));
        if let Ok((address, peer)) = &found {
            if self.drops_connection(place, peer) {
                return Err((DROPPED, NetError::TimedOut));
            }
            self.check_connection(place, *address, peer);
        }
        found
    }

    /// Finds what accepts a connection to a host.
    fn peer(&mut self, place: &Place, id: u64, host: &str, port: u16) -> Result<(Ipv4Addr, Peer), Failure> {
        let own = self.kubelets.get(place.node as usize).and_then(|kubelet| kubelet.address_of(place.pod));
        let here = host == "localhost" || host.parse::<Ipv4Addr>().is_ok_and(|address| address.is_loopback());
        // Several pods may have the node's address.
        if let (true, Some(own), Ok(peer)) = (here, own, self.of_pod(place.node, place.pod, port)) {
            return Ok((own, peer));
        }
        let address = match host.parse::<Ipv4Addr>() {
            Ok(address) if address.is_loopback() => own,
            Ok(address) => Some(address),
            Err(_) if host == "localhost" => own,
            Err(_) => match self.resolve(place, host, "A", None) {
                Ok((_, records)) => records.first().and_then(|record| record.data.parse().ok()),
                Err(NetError::NoServer) => return Err((NO_SERVER, NetError::NotFound)),
                Err(error) => return Err((Duration::ZERO, error)),
            },
        };
        let address = address.ok_or((Duration::ZERO, NetError::NotFound))?;
        // An ingress controller chooses among the endpoints by itself.
        let pod = self.kubelets.get(place.node as usize).and_then(|kubelet| kubelet.pod_at(place));
        let client = own.filter(|_| !pod.is_some_and(|pod| is_controller(&pod)));
        self.at_address(Opening { node: place.node, id, client }, address, port).map(|peer| (address, peer))
    }

    /// What accepts a connection that a node opens to an address.
    fn host(&mut self, node: u32, id: u64, address: Ipv4Addr, port: u16) -> Result<Peer, Failure> {
        self.at_address(Opening { node, id, client: Some(self.setup.node_ip(node)) }, address, port)
    }

    /// What accepts a connection to an address, by the rules of a node.
    fn at_address(&mut self, from: Opening, address: Ipv4Addr, port: u16) -> Result<Peer, Failure> {
        if address == self.setup.services.api_server() {
            return if port == 443 { self.api_peer() } else { Err(REFUSED) };
        }
        if let Some(number) = self.node_with_address(address) {
            let like = self.setup.like.filter(|like| like.api_port() == port && number < self.setup.control_planes());
            let arrived = Opening { node: number, ..from };
            return if like.is_some() { self.api_peer() } else { self.on_node(arrived, address, port) };
        }
        if let Some(service) = self.service_with_address(address) {
            return self.of_service(from, &service, i32::from(port), false);
        }
        let owner = self.node_of_pod(address);
        let pod = self.kubelets.get(owner as usize).and_then(|kubelet| kubelet.pod_with_address(address, port));
        self.of_pod(owner, pod.ok_or((NO_HOST, NetError::Unreachable))?, port)
    }

    /// An API server that accepts connections. One that hangs accepts none.
    fn api_peer(&self) -> Result<Peer, Failure> {
        let servers = || (0..self.apiservers.len() as u8).map(Process::ApiServer);
        match servers().any(|server| self.is_running(server) && !self.is_hanging(server)) {
            true => Ok(Peer::ApiServer),
            false if servers().any(|server| self.is_running(server)) => Err((DROPPED, NetError::TimedOut)),
            false => Err(REFUSED),
        }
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

    fn of_pod(&self, node: u32, pod: Uid, port: u16) -> Result<Peer, Failure> {
        let accepts = self.kubelets.get(node as usize).is_some_and(|kubelet| {
            // A closed container is opened when the request arrives.
            !kubelet.closed_containers(pod).is_empty() && kubelet.pod_listens_on(pod, port.into(), self.now)
                || kubelet.accepts(pod, port, self.now)
        });
        if accepts { Ok(Peer::Pod { node, pod, port }) } else { Err(REFUSED) }
    }

    /// A port of a node: that of a Service, of a pod with a `hostPort`, or of one in the node's network.
    fn on_node(&mut self, from: Opening, address: Ipv4Addr, port: u16) -> Result<Peer, Failure> {
        let node = from.node;
        let uses = |object: &Arc<Object>| {
            let spec = object.as_resource::<Service>()?.api.spec.as_ref()?;
            spec.ports.iter().flatten().find(|it| it.node_port == Some(port.into())).map(|it| it.port)
        };
        if let Some((service, port)) = self.objects(Kind::Service).iter().find_map(|it| Some((it.clone(), uses(it)?))) {
            return self.of_service(from, &service, port, true);
        }
        let kubelet = self.kubelets.get(node as usize).ok_or((NO_HOST, NetError::Unreachable))?;
        if let Some((pod, port)) = kubelet.pod_with_host_port(port) {
            return self.of_pod(node, pod, port);
        }
        self.of_pod(node, kubelet.pod_with_address(address, port).ok_or(REFUSED)?, port)
    }

    /// An endpoint of a Service, chosen at random unless session affinity keeps the client with its last one.
    fn of_service(&mut self, from: Opening, service: &Arc<Object>, port: i32, outside: bool) -> Result<Peer, Failure> {
        let Opening { node, id, client } = from;
        let mut tables = Tables::default();
        tables.services.insert(service.clone());
        let key = service.key();
        let own = self.slices_of(&key);
        own.iter().for_each(|slice| drop(tables.slices.insert(slice.clone())));
        let spec = self.setup.nodes.get(node as usize);
        let zone = spec.and_then(|spec| spec.labels.iter().find(|(key, _)| &**key == "topology.kubernetes.io/zone"));
        let place =
            route::Place { node: spec.map_or("", |spec| &spec.name), zone: zone.map_or("", |(_, zone)| &**zone) };
        let resolved = route::resolve(&tables, &key, Door { port: Some(&port.to_string()), outside }, place);
        let addresses = match resolved.route {
            Route::To(addresses) => addresses,
            Route::Reject => return Err(REFUSED),
            Route::Drop => return Err((DROPPED, NetError::TimedOut)),
        };
        let mut rng = self.setup.rng("kube-proxy", "endpoint", &key.name, id << 16 | u64::from(node));
        let mut address = addresses[rng.below(addresses.len() as u64) as usize];
        if let Some((timeout, client)) = resolved.affinity.zip(client) {
            let session = Session { node, service: service.meta().uid, port, client };
            let affinity = &mut self.outside.get_or_insert_default().affinity;
            address = affinity.choose(session, &addresses, address, timeout, self.now);
        }
        let target = target_port(service, port, &own, address).ok_or(REFUSED)?;
        let owner = self.node_with_address(address).unwrap_or_else(|| self.node_of_pod(address));
        let pod = self.kubelets.get(owner as usize).and_then(|kubelet| kubelet.pod_with_address(address, target));
        self.of_pod(owner, pod.ok_or((NO_HOST, NetError::Unreachable))?, target)
    }
}

/// The port of an endpoint for a port of its Service.
fn target_port(service: &Object, port: i32, slices: &[Arc<Object>], address: Ipv4Addr) -> Option<u16> {
    let spec = service.as_resource::<Service>()?.api.spec.as_ref()?;
    let port = spec.ports.iter().flatten().find(|it| it.port == port)?;
    let (name, address) = (port.name.as_deref().unwrap_or_default(), address.to_string());
    slices.iter().filter_map(|slice| slice.as_resource::<EndpointSlice>()).find_map(|slice| {
        slice.api.endpoints.iter().flatten().find(|it| it.addresses.first() == Some(&address))?;
        let mut ports = slice.api.ports.iter().flatten();
        let port = ports.find(|it| it.name.as_deref().unwrap_or_default() == name)?;
        port.port.and_then(|port| u16::try_from(port).ok())
    })
}

fn has_token(request: &HttpRequest) -> bool {
    request.headers.iter().any(|(name, _)| name.eq_ignore_ascii_case("authorization"))
}

/// The API server as programs in pods see it.
fn api_server(request: &HttpRequest, address: Ipv4Addr) -> HttpReply {
    let path = request.path.split('?').next().unwrap_or_default();
    let (status, body) = match path {
        "/livez" | "/readyz" | "/healthz" => (200, "ok".to_owned()),
        "/version" => {
            let version =
                serde_json::json!({"major": "1", "minor": "36", "gitVersion": "v1.36.2", "platform": "linux/amd64"});
            (200, serde_json::to_string_pretty(&version).unwrap_or_default() + "\n")
        }
        _ => {
            let user = if has_token(request) { "system:serviceaccount:default:default" } else { "system:anonymous" };
            let status: Value = serde_json::json!({
                "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure", "reason": "Forbidden",
                "message": format!("forbidden: User {user:?} cannot get path {path:?}"), "details": {}, "code": 403,
            });
            (403, serde_json::to_string_pretty(&status).unwrap_or_default())
        }
    };
    let headers = vec![("Content-Type".to_owned(), "application/json".to_owned())];
    HttpReply { status, headers, body: body.into_bytes(), address: address.to_string() }
}
