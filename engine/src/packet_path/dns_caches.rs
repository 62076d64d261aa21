//! NodeLocal DNSCache: its pod takes the queries of its node. It asks the cluster's DNS server for the names of the
//! cluster that it does not have, and the node's own for all others.
//!
//! Models: kubernetes v1.36.2 cluster/addons/dns/nodelocaldns/nodelocaldns.yaml.
//! Left out, in the limits as "NodeLocal DNSCache has no limit": its CPU and memory; stale answers.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::DaemonSet;

use super::{Cluster, PacketPath};
use kernel::{Duration, Instant};
use kubelet::name_server::NodeCache;
use objects::Kind;
use protocol::pod_network::is_node_cache;

/// The times for which it keeps an answer, and that a name does not exist; the most names that it keeps of each.
const SUCCESS: Duration = Duration::from_secs(30);
const DENIAL: Duration = Duration::from_secs(5);
const CAPACITY: usize = 9_984;

/// By node: the start of the container, and until when it has each name.
#[derive(Clone, Debug, Default)]
pub(super) struct DnsCaches(BTreeMap<u32, (Instant, BTreeMap<String, Instant>)>);

impl DnsCaches {
    /// Whether the cache of a node, which runs since `began`, has a name.
    pub fn has(&self, (node, began): (u32, Instant), name: &str, now: Instant) -> bool {
        let names = self.0.get(&node).filter(|(own, _)| *own == began);
        names.and_then(|(_, names)| names.get(name)).is_some_and(|until| now < *until)
    }

    pub fn keep(&mut self, (node, began): (u32, Instant), name: &str, exists: bool, now: Instant) {
        let (own, names) = self.0.entry(node).or_default();
        if std::mem::replace(own, began) != began || names.len() >= 2 * CAPACITY {
            names.clear();
        }

        names.insert(name.to_owned(), now + if exists { SUCCESS } else { DENIAL });
    }
}

impl PacketPath {
    /// The cache that takes the queries of a node.
    pub(super) fn node_cache(&self, node: u32, cluster: &Cluster<'_>) -> Option<NodeCache> {
        cluster.kubelets.get(node as usize).filter(|_| self.api.has_dns_caches)?.node_cache()
    }
}

impl Cluster<'_> {
    pub(super) fn has_dns_caches(&self) -> bool {
        let sets = self.store.objects_in(Kind::DaemonSet, "kube-system");
        let pods = sets.iter().filter_map(|set| set.as_resource::<DaemonSet>()?.api.spec.as_ref());
        let mut containers = pods.filter_map(|spec| spec.template.spec.as_ref()).flat_map(|spec| &spec.containers);
        containers.any(|container| container.image.as_deref().is_some_and(is_node_cache))
    }
}
