//! What carries a packet from one node to another: their link, and for a pod's address the routes that the network
//! plugin has written on both.
//!
//! Models: nothing of Kubernetes; it stands for the machines' network and for the plugin.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use super::{Action, Cluster, Notice, Out, PacketPath};
use addons::traffic::Obstacle;
use kernel::{Duration, Endpoint, Network, Rng, Trouble};
use objects::Kind;
use protocol::distribution::Distribution;

impl PacketPath {
    /// Takes a packet to an address on a node. `from`: `None` for a machine beside the nodes.
    pub(super) fn cross(
        &self,
        from: Option<u32>,
        to: u32,
        address: Ipv4Addr,
        cluster: &Cluster<'_>,
    ) -> Result<(), Obstacle> {
        if from == Some(to) {
            return Ok(());
        }

        if from.is_some_and(|from| nodes_are_cut(cluster.links, from, to)) {
            return Err(Obstacle::Link);
        }

        let knows = |a: u32, b: u32| cluster.kubelets.get(a as usize).is_some_and(|kubelet| kubelet.has_route_to(b));
        let has_routes = |node: u32| !(self.is_disturbed && cluster.health.lacks_pod_network(node));
        let is_reflected = cluster.setup.network.route_reflectors.is_none()
            || self.api.reflectors.iter().any(|node| cluster.health.has_power(*node));
        let is_routed = has_routes(to)
            && is_reflected
            && from.is_none_or(|from| has_routes(from) && knows(from, to) && knows(to, from));
        // A node without power has no routes either, but they are not what it lacks.
        let passes = is_routed || address == cluster.setup.node_ip(to) || !cluster.health.has_power(to);
        if passes { Ok(()) } else { Err(Obstacle::PodNetwork) }
    }

    /// A fault takes the pod network from a node.
    pub fn pod_network_fails(&mut self) {
        self.is_disturbed = true;
    }

    /// A node has lost its power. Routes and the table of connections are in memory only.
    pub fn machine_lost(&mut self, node: u32, cluster: &Cluster<'_>, out: &mut Out) {
        if cluster.needs_plugin() {
            out.tell_kubelet(node, Notice::RoutesLost);
        }

        self.conntrack.lose(node);
    }
}

impl Cluster<'_> {
    /// The faults of the link from one node to another, and of that back.
    pub(super) fn troubles(&self, a: u32, b: u32) -> impl Iterator<Item = Trouble> {
        let a = Endpoint::Kubelet(a);
        let b = Endpoint::Kubelet(b);
        self.links.trouble_of(a, b).into_iter().chain(self.links.trouble_of(b, a))
    }

    /// What a slow or lossy link adds to an exchange of TCP between two nodes.
    pub(super) fn added_time(&self, a: u32, b: u32, rng: impl FnOnce() -> Rng) -> Duration {
        let mut troubles = self.troubles(a, b).peekable();
        if troubles.peek().is_none() {
            return Duration::ZERO;
        }

        let mut rng = rng();
        troubles.fold(Duration::ZERO, |sum, trouble| sum + trouble.delay(&mut rng))
    }

    /// The nodes that the setting for route reflectors selects.
    pub(super) fn reflectors(&self) -> Vec<u32> {
        let Some(selector) = &self.setup.network.route_reflectors else { return Vec::new() };
        let nodes = self.store.objects(Kind::Node);
        let selected = nodes.iter().map(|node| node.meta()).filter(|meta| selector.matches(&meta.labels));
        let names: BTreeSet<&str> = selected.map(|meta| &*meta.name).collect();
        (0..).zip(&self.setup.nodes).filter(|(_, spec)| names.contains(&*spec.name)).map(|(node, _)| node).collect()
    }

    /// Whether the cluster has come with a network plugin that runs in pods. A single node of minikube has a bridge.
    pub(super) fn needs_plugin(&self) -> bool {
        matches!(self.setup.like, Some(Distribution::Kind | Distribution::Kubeadm))
    }

    /// A node with this number, the last, is new.
    pub fn node_joins(&self, node: u32, out: &mut Out) {
        if self.needs_plugin() {
            out.push(Action::AwaitRoutes(node));
        }

        if !self.setup.objects.is_empty() {
            self.find_free_range(node, out);
        }
    }

    /// Finds a free pod range for a new node. In a saved cluster, the range that follows from the node's number may
    /// belong to another node, or contain addresses of saved pods.
    fn find_free_range(&self, node: u32, out: &mut Out) {
        let used: BTreeSet<Ipv4Addr> = (0..node).map(|other| self.setup.pod_network(other)).collect();
        let saved = self.kubelets[node as usize].precedents();
        let is_free = |range: &Ipv4Addr| {
            let last = Ipv4Addr::from(u32::from(*range) | 0xff);
            !used.contains(range) && saved.addresses().range(*range..=last).next().is_none()
        };
        let free = (node..).map(|number| self.setup.pod_network(number)).find(is_free);
        if free != Some(self.setup.pod_network(node)) {
            out.push(Action::AssignRange { node, range: free });
        }
    }
}

/// Whether the link between two nodes is cut in either direction.
pub(crate) fn nodes_are_cut(links: &Network, a: u32, b: u32) -> bool {
    is_cut_between(links, Endpoint::Kubelet(a), Endpoint::Kubelet(b))
}

/// Whether a link is cut in either direction.
pub(crate) fn is_cut_between(links: &Network, a: Endpoint, b: Endpoint) -> bool {
    links.is_cut(a, b) || links.is_cut(b, a)
}
