//! Asks the NetworkPolicies about packets, and decides whether the cluster enforces them.
//!
//! Models: nothing of Kubernetes; it stands for the network plugin. `addons::network_policy` has the rules.
//! Left out, in the limits as "NetworkPolicies take effect at once": the time that a plugin takes to follow a change,
//! and its effect on open connections, which Kubernetes leaves to the plugin.

use std::net::Ipv4Addr;
use std::sync::Arc;

use k8s_openapi::api::apps::v1::DaemonSet;
use k8s_openapi::api::core::v1::Container;
use k8s_openapi::api::networking::v1::NetworkPolicy;

use super::{Cluster, FirstPacket, Out, PacketPath, Receiver, Sender};
use addons::network_policy::{Connection, Direction, End, Policies};
use container::Protocol;
use objects::{Key, Kind, Labels, Object, Uid};
use protocol::assumption::{AssumptionKind, object_name};
use protocol::distribution::Distribution;
use protocol::pod_network::Plugin;

/// The argument with which Amazon's plugin enforces policies.
const ENABLED: &str = "--enable-network-policy=true";

/// A packet that policies have dropped.
#[derive(Clone, Debug)]
pub(super) struct Denial {
    pub packet: FirstPacket,
    to: Destination,
    /// The policies that isolate one end. They are all in the namespace of that end.
    pub policies: Vec<Key>,
    pub is_egress: bool,
    /// The revision of etcd at that time.
    revision: u64,
}

#[derive(Clone, Copy, Debug)]
enum Destination {
    Pod(Receiver),
    ApiServer,
    /// A port of a node itself.
    Node(u32, u16),
    NameServer,
}

fn describe_end(object: Option<&Arc<Object>>, address: Option<Ipv4Addr>) -> End<'_> {
    End { address, ..object.and_then(|object| object.as_pod()).map_or(End::default(), End::of_pod) }
}

impl Policies for Cluster<'_> {
    fn list_policies(&self, namespace: &str) -> Vec<Arc<Object>> {
        self.store.objects_in(Kind::NetworkPolicy, namespace)
    }

    fn find_namespace(&self, name: &str) -> Option<Arc<Object>> {
        self.store.object(Kind::Namespace, &Key::new("", name))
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
            if known.is_some() {
                out.denial.clone_from(known);
            }
            return known.is_none();
        }

        let allows = cluster.allows_to_pod(packet, to, out);
        self.api.verdicts.insert(key, if allows { None } else { out.denial.clone() });
        allows
    }

    /// Whether a packet to the API server passes the policies of its sender.
    pub(super) fn policies_allow_api(&self, packet: FirstPacket, cluster: &Cluster<'_>, out: &mut Out) -> bool {
        if !self.api.has_policies {
            return true;
        }

        // Policies see the endpoint of the Service, not the balancer.
        let address = cluster.setup.address_of_server(0);
        let (_, port) = cluster.setup.api_server_address();
        // The policies of a saved cluster name the address and the port of its own.
        let is_saved = !cluster.setup.objects.is_empty();
        let end = End { address: (!is_saved).then_some(address), has_any_address: is_saved, ..End::default() };
        let is_open = |port: &u16| {
            let Sender::Pod(node, pod) = packet.sender else { return true };
            let client = cluster.stored_pod(node, pod);
            let from = describe_end(client.as_ref(), None);
            cluster
                .find_blocking_policy(&Connection { from, to: end, protocol: packet.protocol.name(), port: *port })
                .is_none()
        };
        let port = if is_saved { [6443].into_iter().find(is_open).unwrap_or(443) } else { port };
        cluster.allows(packet, (end, Destination::ApiServer, port), "the API server", out)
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
        let end = describe_end(None, Some(cluster.setup.node_ip(node)));
        !self.api.has_policies || cluster.allows(packet, (end, Destination::Node(node, port), port), "a node", out)
    }

    /// Whether a lookup that goes to no pod of the DNS server passes the policies of its sender. A rule for the usual
    /// pods allows it, and so does one for addresses.
    pub(super) fn policies_allow_lookup(&self, packet: FirstPacket, cluster: &Cluster<'_>, out: &mut Out) -> bool {
        if !self.api.has_policies {
            return true;
        }

        let (namespace, labels, port) = cluster.describe_dns_server();
        let end = End { pod: Some((namespace, &labels)), has_any_address: true, ..End::default() };
        cluster.allows(packet, (end, Destination::NameServer, port), "the name server", out)
    }

    /// Whether the same policies would drop the packet now.
    pub(super) fn is_still_denied(&self, denial: &Denial, cluster: &Cluster<'_>) -> bool {
        let Denial { packet, to, .. } = *denial;
        let lacks_client = matches!(packet.sender, Sender::Pod(node, pod) if cluster.pod_on(node, pod).is_none());
        let lacks_server = matches!(to, Destination::Pod(to) if cluster.pod_on(to.node, to.pod).is_none());
        if lacks_client || lacks_server {
            // The labels of a deleted pod are unknown. So assume that the packet is still denied only if no policy has
            // changed.
            let policies = cluster.list_policies(&denial.policies[0].namespace);
            return policies.iter().all(|policy| policy.meta().resource_version <= denial.revision)
                && denial.policies.iter().all(|key| cluster.store.object(Kind::NetworkPolicy, key).is_some());
        }

        let out = &mut Out::default();
        match to {
            Destination::Pod(to) => cluster.allows_to_pod(packet, to, out),
            Destination::ApiServer => self.policies_allow_api(packet, cluster, out),
            Destination::Node(node, port) => self.policies_allow_node(packet, node, port, cluster, out),
            Destination::NameServer => self.policies_allow_lookup(packet, cluster, out),
        };
        out.denial.as_ref().is_some_and(|now| now.policies == denial.policies && now.is_egress == denial.is_egress)
    }
}

impl Cluster<'_> {
    pub(super) fn allows_to_pod(&self, packet: FirstPacket, to: Receiver, out: &mut Out) -> bool {
        let server = self.stored_pod(to.node, to.pod);
        let name = server.as_ref().map(|pod| object_name(Kind::Pod, &pod.key())).unwrap_or_default();
        let end = describe_end(server.as_ref(), Some(to.address));
        self.allows(packet, (end, Destination::Pod(to), to.port), &name, out)
    }

    /// An unknown client passes the rules for egress. Reports a policy that would stop it, or its lookup, if it were a
    /// pod without labels in this namespace.
    pub(super) fn check_egress(&self, namespace: &str, to: (Receiver, Protocol), looks_up: bool, out: &mut Out) {
        let (to, protocol) = (to.0, to.1.name());
        let none = Labels::default();
        let from = End { pod: Some((namespace, &none)), ..End::default() };
        let server = self.stored_pod(to.node, to.pod);
        let request = Connection { from, to: describe_end(server.as_ref(), Some(to.address)), protocol, port: to.port };
        let (namespace, labels, port) = self.describe_dns_server();
        let dns_server = End { pod: Some((namespace, &labels)), has_any_address: true, ..End::default() };
        let lookup = Connection { from, to: dns_server, protocol: "UDP", port };
        let name = server.as_ref().map(|pod| object_name(Kind::Pod, &pod.key())).unwrap_or_default();
        let of_lookup =
            || self.find_blocking_in(&lookup, Direction::Egress).filter(|_| looks_up).map(|it| (it, "the name server"));
        let found =
            self.find_blocking_in(&request, Direction::Egress).map(|policy| (policy, name.as_str())).or_else(of_lookup);
        if let Some((policy, name)) = found.filter(|_| self.enforces_policies()) {
            out.report(AssumptionKind::UnknownClient.about(object_name(Kind::NetworkPolicy, &policy)).detail(name));
        }
    }

    /// `to` is the receiving end, with its port. If the packet is dropped, `out` gets the reason.
    fn allows(&self, packet: FirstPacket, to: (End<'_>, Destination, u16), name: &str, out: &mut Out) -> bool {
        let (to, destination, port) = to;
        let node = if let Destination::Pod(receiver) = destination { Some(receiver.node) } else { None };
        let (client, address) = match packet.sender {
            Sender::Pod(node, pod) => {
                (self.stored_pod(node, pod), self.kubelets.get(node as usize).and_then(|it| it.address_of(pod)))
            }
            Sender::Host(address) => (None, Some(address)),
            Sender::Outside | Sender::Unknown => (None, None),
        };
        let from = describe_end(client.as_ref(), address);
        // A pod is always open to itself, and to its node in both directions.
        let is_node =
            |node: Option<u32>, end: End<'_>| node.is_some_and(|it| end.address == Some(self.setup.node_ip(it)));
        let own = if let Sender::Pod(node, _) = packet.sender { Some(node) } else { None };
        if address.is_some() && address == to.address || is_node(node, from) || is_node(own, to) {
            return true;
        }

        let connection = Connection { from, to, protocol: packet.protocol.name(), port };
        let Some((policy, direction)) = self.find_blocking_policy(&connection) else { return true };
        let object = object_name(Kind::NetworkPolicy, &policy);
        let is_any_pod = packet.sender == Sender::Unknown;
        let from = End { has_any_address: address.is_none(), is_any_pod, ..from };
        let may_pass = address.is_none() && self.find_blocking_policy(&Connection { from, ..connection }).is_none();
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

        if may_pass || !enforces {
            return true;
        }
        let is_egress = direction == Direction::Egress;
        let policies = self.list_isolating(if is_egress { from } else { to }, direction);
        let revision = self.store.revision();
        out.denial = Some(Arc::new(Denial { packet, to: destination, policies, is_egress, revision }));
        false
    }

    fn list_isolating(&self, end: End<'_>, direction: Direction) -> Vec<Key> {
        let (namespace, labels) = end.pod.expect("policies isolate only pods");
        let mut isolating = Vec::new();
        for policy in self.list_policies(namespace) {
            let spec = policy.as_resource::<NetworkPolicy>().and_then(|it| it.api.spec.as_ref());
            if spec.is_some_and(|spec| direction.is_restricted_by(spec, labels)) {
                isolating.push(policy.key());
            }
        }
        isolating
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

    /// A pod of a node with the labels that the API has for it.
    pub(super) fn stored_pod(&self, node: u32, pod: Uid) -> Option<Arc<Object>> {
        let known = self.pod_on(node, pod)?;
        Some(self.store.object(Kind::Pod, &known.key()).filter(|stored| stored.meta().uid == pod).unwrap_or(known))
    }
}
