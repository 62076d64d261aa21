//! Remembers the failed requests of programs, and the requests of `traffic` that policies have dropped.
//!
//! A client often gives up before the network reports a failure, so the failure is noted when the request is sent.
//! Nothing here changes a run.
//!
//! Models: nothing of Kubernetes.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::Arc;

use k8s_openapi::api::core::v1::Service;

use super::dns_records::DOMAIN;
use super::policies::Denial;
use super::{Cluster, Out, PacketPath, Sender};
use addons::traffic::{Attempt, Obstacle};
use container::{Address, HttpReply, NetError, Protocol, Reply};
use kernel::Instant;
use kubelet::inside::sockets::Port;
use objects::{Key, Kind, Name, Uid};
use protocol::inside::Place;

/// Limit on the pairs of a client and an address, on the requests under way, and on the remembered lookups.
const MAX_ENTRIES: usize = 1_000;
/// Limit on the failures of one client at one address. The oldest go first.
const MAX_OF_ADDRESS: usize = 4;

/// Requests in a row from one client to one address, which have all failed in the same way.
#[derive(Clone, Debug)]
pub struct FailedRequests {
    pub first: Instant,
    pub last: Instant,
    /// When a later request had another result. A successful request of a stream does not set this.
    pub until: Option<Instant>,
    pub client: Requester,
    /// The address as the client has named it, which may be the value of a Secret. Empty for a stream.
    pub address: String,
    pub target: Option<(Kind, Key)>,
    pub failure: RequestFailure,
    denial: Option<Arc<Denial>>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Requester {
    Program {
        pod: Key,
        container: Name,
    },
    /// A stream of `traffic`, by its number.
    Stream(u32),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestFailure {
    UnknownName,
    /// The cluster does not have the host, and other hosts are not simulated.
    OutsideHost,
    /// The Service does not have this port.
    UnknownPort(u16),
    Dropped {
        policies: Vec<Key>,
        is_egress: bool,
        is_lookup: bool,
    },
    /// The API server has refused the request with this message.
    Refused(String),
    /// An HTTP status of 400 or more.
    Status(u16),
    Network(NetError),
}

/// A failure, with the packet behind it if policies have dropped one.
pub(super) struct Cause(RequestFailure, Option<Arc<Denial>>);

impl From<RequestFailure> for Cause {
    fn from(failure: RequestFailure) -> Cause {
        Cause(failure, None)
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Failures {
    by_address: BTreeMap<(Requester, String), Vec<FailedRequests>>,
    /// The connections whose server has yet to answer, each with its address as the client has named it.
    under_way: BTreeMap<(Place, u64), (String, Ipv4Addr)>,
    /// The last name that each container has found. Most tools then connect to its address.
    names: BTreeMap<Place, (String, Ipv4Addr)>,
}

impl PacketPath {
    /// A request that policies have dropped ends now at the latest, unless they would still drop it.
    pub fn list_failed_requests(&self, cluster: &Cluster<'_>) -> Vec<FailedRequests> {
        let mut all = Vec::from_iter(self.failures.by_address.values().flatten().cloned());
        for failed in all.iter_mut().filter(|failed| failed.until.is_none()) {
            if failed.denial.as_ref().is_some_and(|denial| !self.is_still_denied(denial, cluster)) {
                failed.until = Some(cluster.now);
            }
        }
        all
    }

    /// Whether [`PacketPath::note_reply`] needs the reply to a program's request.
    pub fn awaits_reply(&self, place: &Place, id: u64) -> bool {
        self.failures.under_way.contains_key(&(*place, id))
    }

    pub fn note_reply(&mut self, place: &Place, id: u64, reply: &Reply, cluster: &Cluster<'_>) {
        let Some((named, address)) = self.failures.under_way.remove(&(*place, id)) else { return };
        let failure = match reply {
            Reply::Failed(error) => Some(RequestFailure::Network(error.clone())),
            // A reply with a notice reports a feature that is not simulated, and says nothing about the cluster.
            Reply::Http(reply) if reply.read_notice().is_some() => return,
            Reply::Http(reply) if reply.status < 400 => None,
            Reply::Http(reply) if address == cluster.setup.services.api_server() => read_refusal(reply),
            Reply::Http(reply) => Some(RequestFailure::Status(reply.status)),
            _ => None,
        };
        let failure = failure.map(|failure| (failure.into(), cluster.find_target(address)));
        self.failures.note_result(place, named, failure, cluster);
    }

    /// kubectl has ended in a container, with success or with this refusal of the API server.
    pub fn note_kubectl(&mut self, place: &Place, refusal: Option<String>, cluster: &Cluster<'_>) {
        self.failures.note_api_call(place, refusal.map(|message| RequestFailure::Refused(message).into()), cluster);
    }
}

impl Failures {
    pub fn note_lookup(
        &mut self,
        place: &Place,
        name: &str,
        answer: Result<&[Address], &NetError>,
        cluster: &Cluster<'_>,
        out: &Out,
    ) {
        let host = name.trim_end_matches('.');
        let failure = match answer {
            Ok(records) => {
                if let Some(address) = records.first().and_then(|record| record.data.parse().ok()) {
                    insert_limited(&mut self.names, *place, (host.to_owned(), address));
                }
                None
            }
            Err(NetError::NotFound) => match cluster.find_named_service(place, name) {
                Some(service) => Some((RequestFailure::UnknownName.into(), Some((Kind::Service, service)))),
                // `nslookup` asks for each name of its search list in full, and most of those never exist.
                None if name.ends_with('.') => None,
                None if cluster.is_outside(host) => Some((RequestFailure::OutsideHost.into(), None)),
                None => Some((RequestFailure::UnknownName.into(), None)),
            },
            Err(error) => Some(match find_denial(place, true, out) {
                Some(denial) => (denial, cluster.find_named_service(place, name).map(|key| (Kind::Service, key))),
                None => (RequestFailure::Network(error.clone()).into(), None),
            }),
        };
        self.note_result(place, host.to_owned(), failure, cluster);
    }

    /// A program has sent its first packet to an address, where it has met this error or a server.
    pub fn note_connection(
        &mut self,
        (place, id): (&Place, u64),
        (address, port): (Ipv4Addr, Port),
        error: Option<&NetError>,
        cluster: &Cluster<'_>,
        out: &Out,
    ) {
        // `ping` is simulated as a connection to port 0, which is always refused. That is not a failed request.
        if port.number == 0 {
            return;
        }
        let named = match self.names.get(place) {
            Some((name, found)) if *found == address => format!("{name}:{}", port.number),
            _ => format!("{address}:{}", port.number),
        };

        let Some(error) = error else {
            if port.protocol == Protocol::Udp {
                return self.note_result(place, named, None, cluster);
            }
            return insert_limited(&mut self.under_way, (*place, id), (named, address));
        };
        let failure = if cluster.lacks_service_port(address, port.number) {
            RequestFailure::UnknownPort(port.number)
        } else if *error == NetError::Unreachable && cluster.is_outside(&address.to_string()) {
            RequestFailure::OutsideHost
        } else {
            RequestFailure::Network(error.clone())
        };
        let cause = find_denial(place, false, out).unwrap_or(failure.into());
        self.note_result(place, named, Some((cause, cluster.find_target(address))), cluster);
    }

    pub fn note_api_call(&mut self, place: &Place, cause: Option<Cause>, cluster: &Cluster<'_>) {
        let address = format!("{}:443", cluster.setup.services.api_server());
        self.note_result(place, address, cause.map(|cause| (cause, None)), cluster);
    }

    /// The traffic generator counts all results of a stream itself, but does not know the policies.
    pub fn note_stopped_request(&mut self, attempt: &Attempt<'_>, by: Obstacle, cluster: &Cluster<'_>, out: &Out) {
        let Some(denial) = &out.denial else { return };
        let is_lookup = by == Obstacle::Dns;
        // The dropped packet may be the DNS server's own request to the API server, and not the client's lookup.
        let is_of_name_server = || cluster.dns_pods().iter().any(|(node, pod)| is_sent_by(denial, *node, *pod));
        if by == Obstacle::Policy || is_lookup && !is_of_name_server() {
            let target = Some((Kind::Service, attempt.spec.service.clone()));
            let key = (Requester::Stream(attempt.flow), String::new());
            self.add_failure(key, describe_denial(denial, is_lookup), target, cluster.now);
        }
    }

    fn note_result(
        &mut self,
        place: &Place,
        address: String,
        failure: Option<(Cause, Option<(Kind, Key)>)>,
        cluster: &Cluster<'_>,
    ) {
        if failure.is_none() && self.by_address.is_empty() {
            return;
        }
        let Some(client) = cluster.name_client(place) else { return };
        let key = (client, address);
        if let Some((cause, target)) = failure {
            self.add_failure(key, cause, target, cluster.now);
        } else if let Some(last) = self.by_address.get_mut(&key).and_then(|all| all.last_mut()) {
            last.until.get_or_insert(cluster.now);
        }
    }

    fn add_failure(&mut self, key: (Requester, String), cause: Cause, target: Option<(Kind, Key)>, now: Instant) {
        let Cause(failure, denial) = cause;
        if self.by_address.len() == MAX_ENTRIES && !self.by_address.contains_key(&key) {
            let oldest = self.by_address.iter().min_by_key(|(_, all)| all.last().map(|failed| failed.last));
            let oldest = oldest.map(|(key, _)| key.clone()).expect("the map is full");
            self.by_address.remove(&oldest);
        }

        let all = self.by_address.entry(key.clone()).or_default();
        if let Some(last) = all.last_mut().filter(|last| last.until.is_none()) {
            if last.failure == failure && last.target == target {
                last.last = now;
                last.denial = denial;
                return;
            }
            last.until = Some(now);
        }
        if all.len() == MAX_OF_ADDRESS {
            all.remove(0);
        }
        let (client, address) = key;
        all.push(FailedRequests { first: now, last: now, until: None, client, address, target, failure, denial });
    }
}

/// The policies that have just dropped a packet of this container's pod.
pub(super) fn find_denial(place: &Place, is_lookup: bool, out: &Out) -> Option<Cause> {
    let denial = out.denial.as_ref().filter(|denial| is_sent_by(denial, place.node, place.pod))?;
    Some(describe_denial(denial, is_lookup))
}

fn is_sent_by(denial: &Denial, node: u32, pod: Uid) -> bool {
    denial.packet.sender == Sender::Pod(node, pod)
}

fn describe_denial(denial: &Arc<Denial>, is_lookup: bool) -> Cause {
    let policies = denial.policies.clone();
    Cause(RequestFailure::Dropped { policies, is_egress: denial.is_egress, is_lookup }, Some(denial.clone()))
}

/// `None` for NotFound, because programs often ask whether an object exists.
fn read_refusal(reply: &HttpReply) -> Option<RequestFailure> {
    if reply.status == 404 {
        return None;
    }
    let status: Option<serde_json::Value> = serde_json::from_slice(&reply.body).ok();
    let message = status.as_ref().and_then(|status| status.get("message")?.as_str());
    Some(message.map_or(RequestFailure::Status(reply.status), |message| RequestFailure::Refused(message.to_owned())))
}

fn insert_limited<K: Ord, V>(map: &mut BTreeMap<K, V>, key: K, value: V) {
    if map.len() == MAX_ENTRIES {
        map.pop_first();
    }
    map.insert(key, value);
}

impl Cluster<'_> {
    fn name_client(&self, place: &Place) -> Option<Requester> {
        let object = self.pod_on(place.node, place.pod)?;
        let spec = &object.as_pod()?.spec.api;
        let lasting = spec.init_containers.iter().flatten().chain(&spec.containers).map(|container| &container.name);
        let mut names = lasting.chain(spec.ephemeral_containers.iter().flatten().map(|container| &container.name));
        Some(Requester::Program { pod: object.key(), container: names.nth(place.container.into())?.as_str().into() })
    }

    /// The Service or the pod with an address. The API server is neither, and a node's address is not a pod's own.
    fn find_target(&self, address: Ipv4Addr) -> Option<(Kind, Key)> {
        if address == self.setup.services.api_server() || address.is_loopback() {
            return None;
        }
        if let Some(service) = self.service_with_address(address) {
            return Some((Kind::Service, service.key()));
        }
        let node = self.node_of(address);
        let (pod, _) = self.kubelets.get(node as usize)?.pod_addresses().find(|(_, own)| *own == address)?;
        let pod = self.pod_on(node, pod)?;
        (address != self.setup.node_ip(node)).then(|| (Kind::Pod, pod.key()))
    }

    fn lacks_service_port(&self, address: Ipv4Addr, port: u16) -> bool {
        let service = self.service_with_address(address);
        let spec = service.as_ref().and_then(|service| service.as_resource::<Service>()?.api.spec.as_ref());
        spec.is_some_and(|spec| spec.ports.iter().flatten().all(|own| own.port != i32::from(port)))
    }

    /// The Service that a name such as `db`, `db.shop` or `db.shop.svc` stands for in a container.
    fn find_named_service(&self, place: &Place, name: &str) -> Option<Key> {
        if !name.contains('.') {
            return Some(Key::new(&self.pod_on(place.node, place.pod)?.meta().namespace, name));
        }
        let in_full = name.trim_end_matches('.').strip_suffix(&format!(".svc.{DOMAIN}"));
        let (service, namespace) = in_full.or(name.strip_suffix(".svc")).unwrap_or(name).split_once('.')?;
        self.is_namespace(namespace).then(|| Key::new(namespace, service))
    }
}
