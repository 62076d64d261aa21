//! The addresses for which nodes compete: the ranges of the cluster, and the subnet that the nodes of a zone share.
//!
//! A node takes from its subnet what its pods need, and spare addresses. What it no longer needs is counted as free
//! when it starts a pod, or when another node finds none.
//!
//! Models: kubernetes v1.36.2 pkg/controller/nodeipam/ipam/range_allocator.go; aws/amazon-vpc-cni-k8s with
//! WARM_IP_TARGET.
//! Left out, in the limits as "released address": network interfaces, and the time for which such an address is not
//! used again.

use std::collections::BTreeMap;

use super::{Cluster, Notice, Out, PacketPath};
use kernel::{Duration, Instant};
use kubelet::KubeletEvent;
use objects::{Key, Kind, Name};
use protocol::kubelet::PodEvent;

/// Least time between two searches for addresses that are no longer needed.
const SEARCH: Duration = Duration::from_secs(1);
/// Time that a new node has to register. After it, one without an object counts as deleted.
const REGISTRATION: Duration = Duration::from_secs(60);

#[derive(Clone, Debug, Default)]
pub(super) struct Addresses {
    /// The nodes that have a range, and since when.
    ranges: BTreeMap<u32, Instant>,
    /// By node: its zone, and the number of addresses that it holds.
    held: Vec<(Name, u32)>,
    /// Their sum, by zone.
    taken: BTreeMap<Name, u32>,
    next_search: Instant,
}

impl Addresses {
    /// Lets a node hold so many addresses of a subnet, as far as there are any. Returns their number.
    fn hold(&mut self, node: u32, wanted: u32, size: u32) -> u32 {
        let (zone, held) = &mut self.held[node as usize];
        let taken = self.taken.entry(zone.clone()).or_default();
        let others = *taken - *held;
        *held = wanted.min(size - others);
        *taken = others + *held;
        *held
    }
}

impl PacketPath {
    /// Tells a kubelet what it needs to know of shared addresses for an event.
    pub fn provide_addresses(&mut self, node: u32, event: &KubeletEvent, cluster: &Cluster<'_>, out: &mut Out) {
        let settings = &cluster.setup.network;
        match (event, settings.node_ranges, settings.subnet_addresses) {
            // The kubelet of a deleted node does not register it again before it restarts.
            (KubeletEvent::StatusCheck, Some(_), _) if !cluster.is_registered(node) => {}
            (KubeletEvent::Start | KubeletEvent::StatusCheck, Some(count), _) => {
                self.refresh(cluster, out);
                let has_range = cluster.take_range(&mut self.addresses, node, count);
                out.tell_kubelet(node, Notice::HasRange(has_range));
            }
            (KubeletEvent::Pod(_, _, PodEvent::SandboxReady), _, Some(size)) => {
                self.refresh(cluster, out);
                let has_address = cluster.take_address(&mut self.addresses, node, size);
                out.tell_kubelet(node, Notice::SubnetIsEmpty(!has_address));
            }
            _ => {}
        }
    }
}

impl Cluster<'_> {
    pub(super) fn is_registered(&self, node: u32) -> bool {
        self.store.object(Kind::Node, &Key::new("", &self.setup.nodes[node as usize].name)).is_some()
    }

    fn take_range(&self, Addresses { ranges, .. }: &mut Addresses, node: u32, count: u32) -> bool {
        if !ranges.contains_key(&node) && ranges.len() >= count as usize {
            ranges.retain(|other, since| self.now < *since + REGISTRATION || self.is_registered(*other));
        }

        if ranges.len() < count as usize {
            ranges.entry(node).or_insert(self.now);
        }

        ranges.contains_key(&node)
    }

    /// Whether a node has an address for one more pod.
    fn take_address(&self, all: &mut Addresses, node: u32, size: u32) -> bool {
        let settings = &self.setup.network;
        let in_use = |node: u32| self.kubelets[node as usize].pod_addresses().count() as u32;
        let wanted = |pods: u32| (pods + settings.spare_addresses).min(settings.pod_addresses);
        for new in all.held.len() as u32..self.kubelets.len() as u32 {
            all.held.push((self.zone_of(new).into(), 0));
            all.hold(new, wanted(in_use(new)), size);
        }

        let pods = in_use(node);
        // A node that is full by itself takes nothing more.
        let has = |all: &mut Addresses| all.hold(node, wanted(pods + 1), size) > pods.min(settings.pod_addresses - 1);
        if !has(all) && all.next_search <= self.now {
            all.next_search = self.now + SEARCH;
            for other in 0..all.held.len() as u32 {
                let is_gone = !self.health.has_power(other) && !self.is_registered(other);
                let needed = if is_gone { 0 } else { wanted(in_use(other)) };
                all.hold(other, needed.min(all.held[other as usize].1), size);
            }
        }

        has(all)
    }
}
