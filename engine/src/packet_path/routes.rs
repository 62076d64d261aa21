//! What carries a packet from one node to another: their link, and for a pod's address the routes that the network
//! plugin has written on both.
//!
//! Models: nothing of Kubernetes; it stands for the machines' network and for the plugin.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;

use super::Way;
use crate::World;
use addons::traffic::Obstacle;
use kernel::{Duration, Endpoint, Rng, Trouble};
use objects::Kind;
use protocol::distribution::Distribution;
use protocol::process::Process;

impl World {
    /// Takes a packet to an address on a node. `from`: `None` for a machine beside the nodes.
    pub(in crate::world) fn cross(
        &self,
        way: &Way,
        from: Option<u32>,
        to: u32,
        address: Ipv4Addr,
    ) -> Result<(), Obstacle> {
        if from == Some(to) {
            return Ok(());
        }
        if from.is_some_and(|from| self.nodes_are_cut(from, to)) {
            return Err(Obstacle::Link);
        }
        let knows = |a: u32, b: u32| self.kubelets.get(a as usize).is_some_and(|kubelet| kubelet.has_route_to(b));
        let has_routes = |node: u32| !(way.is_disturbed && self.faults.lacks_pod_network(node));
        let is_reflected = self.setup.network.route_reflectors.is_none()
            || way.api.reflectors.iter().any(|node| self.has_power(*node));
        let is_routed = has_routes(to)
            && is_reflected
            && from.is_none_or(|from| has_routes(from) && knows(from, to) && knows(to, from));
        // A node without power has no routes either, but they are not what it lacks.
        let passes = is_routed || address == self.setup.node_ip(to) || !self.has_power(to);
        if passes { Ok(()) } else { Err(Obstacle::PodNetwork) }
    }

    /// Whether the link between two nodes is cut in either direction.
    pub(in crate::world) fn nodes_are_cut(&self, a: u32, b: u32) -> bool {
        self.is_cut_between(Endpoint::Kubelet(a), Endpoint::Kubelet(b))
    }

    pub(in crate::world) fn is_cut_between(&self, a: Endpoint, b: Endpoint) -> bool {
        self.network.is_cut(a, b) || self.network.is_cut(b, a)
    }

    pub(in crate::world) fn has_power(&self, node: u32) -> bool {
        self.is_running(Process::Kubelet(node)) || !self.without_power().contains(&node)
    }

    /// The faults of the link from one node to another, and of that back.
    pub(super) fn troubles(&self, a: u32, b: u32) -> impl Iterator<Item = Trouble> {
        let (a, b) = (Endpoint::Kubelet(a), Endpoint::Kubelet(b));
        self.network.trouble_of(a, b).into_iter().chain(self.network.trouble_of(b, a))
    }

    /// What a slow or lossy link adds to an exchange of TCP between two nodes.
    pub(in crate::world) fn added_time(&self, a: u32, b: u32, rng: impl FnOnce() -> Rng) -> Duration {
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
        let nodes = self.objects(Kind::Node);
        let selected = nodes.iter().map(|node| node.meta()).filter(|meta| selector.matches(&meta.labels));
        let names: BTreeSet<&str> = selected.map(|meta| &*meta.name).collect();
        (0..).zip(&self.setup.nodes).filter(|(_, spec)| names.contains(&*spec.name)).map(|(node, _)| node).collect()
    }

    /// Whether the cluster has come with a network plugin that runs in pods. A single node of minikube has a bridge.
    pub(super) fn needs_plugin(&self) -> bool {
        matches!(self.setup.like, Some(Distribution::Kind | Distribution::Kubeadm))
    }

    /// A node with this number, the last, is new.
    pub(in crate::world) fn network_joins(&mut self, node: u32) {
        if self.needs_plugin()
            && let Some((new, others)) = self.kubelets.split_last_mut()
        {
            new.await_plugin();
            others.iter_mut().for_each(|kubelet| kubelet.miss_routes(node, self.now));
        }
        if !self.setup.objects.is_empty() {
            self.find_free_range(node);
        }
    }

    /// In a saved cluster, the range that follows from a new node's number may be that of another.
    fn find_free_range(&mut self, node: u32) {
        let used: BTreeSet<Ipv4Addr> = (0..node).map(|other| self.setup.pod_network(other)).collect();
        let free = (node..).map(|number| self.setup.pod_network(number)).find(|range| !used.contains(range));
        if free != Some(self.setup.pod_network(node)) {
            Arc::make_mut(&mut self.setup).nodes[node as usize].pod_network = free;
        }
    }

    /// Routes and the table of connections are in memory only.
    pub(in crate::world) fn network_loses_machine(&mut self, node: u32) {
        if self.needs_plugin() {
            self.kubelets[node as usize].miss_routes(0, self.now);
        }
        if let Some(way) = &mut self.way {
            way.conntrack.lose(node);
        }
    }
}
