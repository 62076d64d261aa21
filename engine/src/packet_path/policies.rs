//! NetworkPolicies: whether they allow a connection, and whether the cluster enforces them.
//!
//! Models: the rules of kubernetes v1.36.2 staging/src/k8s.io/api/networking/v1/types.go. A pod is open in a direction
//! until a policy selects it; then the sum of those policies is allowed. Both ends have to allow a connection.
//! Left out, in the limits as "NetworkPolicies take effect at once": the time that a plugin takes to follow a change,
//! and its effect on open connections, which Kubernetes leaves to the plugin.

use std::net::Ipv4Addr;
use std::sync::Arc;

use k8s_openapi::api::apps::v1::DaemonSet;
use k8s_openapi::api::core::v1::Container;
use k8s_openapi::api::networking::v1::{NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::{Cluster, FirstPacket, Out, PacketPath, Receiver, Sender};
use container::Protocol;
use objects::selector::Selector;
use objects::{Key, Kind, Labels, Object, Uid};
use protocol::assumption::{AssumptionKind, object_name};
use protocol::distribution::Distribution;
use protocol::pod_network::Plugin;

/// The usual pods of a DNS server: their namespace, a label and their port. The first whose namespace exists counts.
const DNS_SERVERS: [(&str, (&str, &str), u16); 2] = [
    ("openshift-dns", ("dns.operator.openshift.io/daemonset-dns", "default"), 5353),
    ("kube-system", ("k8s-app", "kube-dns"), 53),
];
/// The argument with which Amazon's plugin enforces policies.
const ENABLED: &str = "--enable-network-policy=true";

/// An end of a connection. The default is no pod, and its address is not known.
#[derive(Clone, Copy, Default)]
struct End<'a> {
    /// Namespace and labels, if it is a pod with a network of its own.
    pod: Option<(&'a str, &'a Labels)>,
    /// For the names of ports.
    containers: &'a [Container],
    address: Option<Ipv4Addr>,
    /// Whether it is taken to have an address that a rule asks for.
    has_any_address: bool,
    /// Whether it is taken to be a pod that a rule asks for.
    is_any_pod: bool,
}

#[derive(Clone, Copy)]
struct Connection<'a> {
    from: End<'a>,
    to: End<'a>,
    protocol: Protocol,
    port: u16,
}

impl<'a> End<'a> {
    fn of(object: Option<&'a Arc<Object>>, address: Option<Ipv4Addr>) -> Self {
        let Some(pod) = object.and_then(|object| object.as_pod()) else { return End { address, ..End::default() } };
        let own_network = pod.spec.api.host_network != Some(true);
        let identity = own_network.then_some((&*pod.meta.namespace, &*pod.meta.labels));
        End { pod: identity, containers: &pod.spec.api.containers, address, ..End::default() }
    }
}

impl PacketPath {
    /// The setting for the enforcement of policies has changed.
    pub fn forget_verdicts(&mut self) {
        self.api.verdicts.clear();
    }

    /// Whether a packet to a pod passes the policies of both ends.
    pub(super) fn policies_allow(
        &mut self,
        packet: FirstPacket,
        to: Receiver,
        cluster: &Cluster<'_>,
        out: &mut Out,
    ) -> bool {
        if !self.api.has_policies {
            return true;
        }

        let key = (packet.sender, to, packet.protocol);
        if let Some(known) = self.api.verdicts.get(&key) {
            return *known;
        }

        let server = cluster.stored_pod(to.node, to.pod);
        let name = server.as_ref().map(|pod| object_name(Kind::Pod, &pod.key())).unwrap_or_default();
        let end = End::of(server.as_ref(), Some(to.address));
        let allows = cluster.allows(packet, (end, Some(to.node), to.port), &name, out);
        self.api.verdicts.insert(key, allows);
        allows
    }

    /// Whether a packet to the API server passes the policies of its sender.
    pub(super) fn policies_allow_api(&self, packet: FirstPacket, cluster: &Cluster<'_>, out: &mut Out) -> bool {
        if !self.api.has_policies {
            return true;
        }

        let (address, port) = cluster.setup.api_server_address();
        // The policies of a saved cluster name the address and the port of its own.
        let is_saved = !cluster.setup.objects.is_empty();
        let end = End { address: (!is_saved).then_some(address), has_any_address: is_saved, ..End::default() };
        let is_open = |port: &u16| {
            let Sender::Pod(node, pod) = packet.sender else { return true };
            let client = cluster.stored_pod(node, pod);
            let from = End::of(client.as_ref(), None);
            cluster.policy_against(&Connection { from, to: end, protocol: packet.protocol, port: *port }).is_none()
        };
        let port = if is_saved { [6443].into_iter().find(is_open).unwrap_or(443) } else { port };
        cluster.allows(packet, (end, None, port), "the API server", out)
    }

    /// Whether a packet to a port of a node itself passes the policies of its sender.
    pub(super) fn policies_allow_node(
        &self,
        packet: FirstPacket,
        node: u32,
        port: u16,
        cluster: &Cluster<'_>,
        out: &mut Out,
    ) -> bool {
        let end = End::of(None, Some(cluster.setup.node_ip(node)));
        !self.api.has_policies || cluster.allows(packet, (end, None, port), "a node", out)
    }

    /// Whether a lookup that goes to no pod of the DNS server passes the policies of its sender. A rule for the usual
    /// pods allows it, and so does one for addresses.
    pub(super) fn policies_allow_lookup(&self, packet: FirstPacket, cluster: &Cluster<'_>, out: &mut Out) -> bool {
        if !self.api.has_policies {
            return true;
        }

        let (namespace, labels, port) = cluster.usual_dns_server();
        let end = End { pod: Some((namespace, &labels)), has_any_address: true, ..End::default() };
        cluster.allows(packet, (end, None, port), "the name server", out)
    }
}

impl Cluster<'_> {
    /// An unknown client passes the rules for egress. Reports a policy that would stop it, or its lookup, if it were a
    /// pod without labels in this namespace.
    pub(super) fn check_egress(&self, namespace: &str, to: (Receiver, Protocol), looks_up: bool, out: &mut Out) {
        let (to, protocol) = to;
        let none = Labels::default();
        let from = End { pod: Some((namespace, &none)), ..End::default() };
        let server = self.stored_pod(to.node, to.pod);
        let request = Connection { from, to: End::of(server.as_ref(), Some(to.address)), protocol, port: to.port };
        let (namespace, labels, port) = self.usual_dns_server();
        let dns_server = End { pod: Some((namespace, &labels)), has_any_address: true, ..End::default() };
        let lookup = Connection { from, to: dns_server, protocol: Protocol::Udp, port };
        let name = server.as_ref().map(|pod| object_name(Kind::Pod, &pod.key())).unwrap_or_default();
        let of_lookup = || self.against(&lookup, "Egress").filter(|_| looks_up).map(|it| (it, "the name server"));
        let found = self.against(&request, "Egress").map(|policy| (policy, name.as_str())).or_else(of_lookup);
        if let Some((policy, name)) = found.filter(|_| self.enforces_policies()) {
            out.report(AssumptionKind::UnknownClient.about(object_name(Kind::NetworkPolicy, &policy)).detail(name));
        }
    }

    /// `to`: the end with its node and port.
    fn allows(&self, packet: FirstPacket, to: (End<'_>, Option<u32>, u16), name: &str, out: &mut Out) -> bool {
        let (to, node, port) = to;
        let (client, address) = match packet.sender {
            Sender::Pod(node, pod) => {
                (self.stored_pod(node, pod), self.kubelets.get(node as usize).and_then(|it| it.address_of(pod)))
            }
            Sender::Host(address) => (None, Some(address)),
            Sender::Outside | Sender::Unknown => (None, None),
        };
        let from = End::of(client.as_ref(), address);
        // A pod is always open to itself, and to its node in both directions.
        let is_node =
            |node: Option<u32>, end: End<'_>| node.is_some_and(|it| end.address == Some(self.setup.node_ip(it)));
        let own = if let Sender::Pod(node, _) = packet.sender { Some(node) } else { None };
        if address.is_some() && address == to.address || is_node(node, from) || is_node(own, to) {
            return true;
        }

        let connection = Connection { from, to, protocol: packet.protocol, port };
        let Some(policy) = self.policy_against(&connection) else { return true };
        let object = object_name(Kind::NetworkPolicy, &policy);
        let is_any_pod = packet.sender == Sender::Unknown;
        let from = End { has_any_address: address.is_none(), is_any_pod, ..from };
        let may_pass = address.is_none() && self.policy_against(&Connection { from, ..connection }).is_none();
        let enforces = self.enforces_policies();
        if enforces && may_pass {
            out.report(AssumptionKind::UnknownClient.about(object).detail(name));
        } else if !may_pass && self.setup.network.policies.is_none() {
            let client = client.as_ref().map_or("a client".to_owned(), |pod| object_name(Kind::Pod, &pod.key()));
            let detail = format!("{client} to reach {name}");
            if !enforces {
                out.report(AssumptionKind::NetworkPolicy.about(object).detail(detail));
            } else if !self.setup.objects.is_empty() && self.plugin_enforces().is_none() {
                out.report(AssumptionKind::UnknownPlugin.about(object).subject("").detail(detail));
            }
        }

        may_pass || !enforces
    }

    /// Whether NetworkPolicies are enforced: as the settings say, or else by one of the cluster's network plugins.
    pub fn enforces_policies(&self) -> bool {
        let usual = !matches!(self.setup.like, Some(Distribution::Kubeadm | Distribution::Minikube));
        self.setup.network.policies.or_else(|| self.plugin_enforces()).unwrap_or(usual)
    }

    /// `None` if the cluster has no plugin that is known.
    fn plugin_enforces(&self) -> Option<bool> {
        let sets = self.store.objects(Kind::DaemonSet);
        let pods = sets.iter().filter_map(|set| set.as_resource::<DaemonSet>()?.api.spec.as_ref());
        let containers = pods.filter_map(|spec| spec.template.spec.as_ref()).flat_map(|spec| &spec.containers);
        let enforces = |container: &Container| {
            if container.args.iter().flatten().any(|arg| arg == ENABLED) {
                Some(true)
            } else {
                Plugin::of(container.image.as_deref()?).map(|plugin| plugin.enforces_policies)
            }
        };
        containers.filter_map(enforces).max()
    }

    /// The namespace, labels and port of the DNS server's pods.
    fn usual_dns_server(&self) -> (&'static str, Labels, u16) {
        let exists =
            |(namespace, ..): &(&str, _, _)| self.store.object(Kind::Namespace, &Key::new("", namespace)).is_some();
        let (namespace, (key, value), port) = DNS_SERVERS.into_iter().find(exists).unwrap_or(DNS_SERVERS[1]);
        (namespace, [(key.into(), value.into())].into(), port)
    }

    /// A pod of a node with the labels that the API has for it.
    fn stored_pod(&self, node: u32, pod: Uid) -> Option<Arc<Object>> {
        let known = self.pod_on(node, pod)?;
        Some(self.store.object(Kind::Pod, &known.key()).filter(|stored| stored.meta().uid == pod).unwrap_or(known))
    }

    /// A policy that selects an end of the connection, if none of those for that end allows it.
    fn policy_against(&self, connection: &Connection<'_>) -> Option<Key> {
        self.against(connection, "Egress").or_else(|| self.against(connection, "Ingress"))
    }

    fn against(&self, connection: &Connection<'_>, direction: &str) -> Option<Key> {
        let egress = direction == "Egress";
        let (own, other) = if egress { (connection.from, connection.to) } else { (connection.to, connection.from) };
        let (namespace, labels) = own.pod?;
        let allows = |peers: &Option<Vec<NetworkPolicyPeer>>, ports: &Option<Vec<NetworkPolicyPort>>| {
            any_or_empty(peers, |peer| self.is_peer(peer, namespace, other))
                && any_or_empty(ports, |port| is_port(port, connection))
        };
        let mut first = None;
        for object in self.store.objects_in(Kind::NetworkPolicy, namespace) {
            let Some(spec) = object.as_resource::<NetworkPolicy>().and_then(|it| it.api.spec.as_ref()) else {
                continue;
            };
            let applies = spec.policy_types.iter().flatten().any(|it| it == direction);
            if !applies || !selects(spec.pod_selector.as_ref(), labels) {
                continue;
            }
            let allowed = if egress {
                spec.egress.iter().flatten().any(|rule| allows(&rule.to, &rule.ports))
            } else {
                spec.ingress.iter().flatten().any(|rule| allows(&rule.from, &rule.ports))
            };
            if allowed {
                return None;
            }
            first.get_or_insert(object.key());
        }

        first
    }

    /// Whether an end is a peer of a policy in this namespace.
    fn is_peer(&self, peer: &NetworkPolicyPeer, namespace: &str, end: End<'_>) -> bool {
        if let Some(block) = &peer.ip_block {
            let Some(address) = end.address else { return end.has_any_address || block.cidr == "0.0.0.0/0" };
            return contains(&block.cidr, address) && !block.except.iter().flatten().any(|it| contains(it, address));
        }

        let Some((own, labels)) = end.pod else { return end.is_any_pod };
        let in_namespace = match &peer.namespace_selector {
            None => own == namespace,
            selector => {
                let object = self.store.object(Kind::Namespace, &Key::new("", own));
                object.is_some_and(|object| selects(selector.as_ref(), &object.meta().labels))
            }
        };
        in_namespace && selects(peer.pod_selector.as_ref(), labels)
    }
}

/// A missing or empty list allows everything.
fn any_or_empty<T>(list: &Option<Vec<T>>, fits: impl Fn(&T) -> bool) -> bool {
    list.as_deref().is_none_or(|list| list.is_empty() || list.iter().any(fits))
}

fn selects(selector: Option<&LabelSelector>, labels: &Labels) -> bool {
    selector.is_none_or(|selector| Selector::from_label_selector(selector).is_ok_and(|it| it.matches(labels)))
}

fn is_port(rule: &NetworkPolicyPort, connection: &Connection<'_>) -> bool {
    let protocol = connection.protocol;
    let port = i32::from(connection.port);
    let mut named = connection.to.containers.iter().flat_map(|container| container.ports.iter().flatten());
    protocol.is(rule.protocol.as_deref())
        && match &rule.port {
            None => true,
            Some(IntOrString::Int(first)) => (*first..=rule.end_port.unwrap_or(*first)).contains(&port),
            Some(IntOrString::String(name)) => {
                // The ports of a DNS server without pods have their usual names.
                named.any(|it| it.name.as_ref() == Some(name) && it.container_port == port)
                    || connection.to.containers.is_empty() && name == "dns" && protocol == Protocol::Udp
            }
        }
}

fn contains(cidr: &str, address: Ipv4Addr) -> bool {
    let Some((Ok(first), Ok(bits))) = cidr.split_once('/').map(|(a, b)| (a.parse::<Ipv4Addr>(), b.parse::<u32>()))
    else {
        return false;
    };
    (u32::from(first) ^ u32::from(address)).leading_zeros() >= bits
}
