//! Settings of the network between pods, and what is known about network plugins.

use kernel::Duration;
use objects::selector::Selector;

/// The addresses that pods can have in a node's /24: all but the network's, the bridge's and the broadcast address.
pub const MAX_POD_ADDRESSES: u32 = 253;

#[derive(Clone, Debug)]
pub struct NetworkSettings {
    /// Whether NetworkPolicies are enforced; `None`: as the cluster's network plugin does.
    pub policies: Option<bool>,
    /// Number of addresses that each node has for pods: 1 to [`MAX_POD_ADDRESSES`].
    pub pod_addresses: u32,
    /// Number of addresses for pods that the nodes of a zone share; `None`: each node has its own.
    pub subnet_addresses: Option<u32>,
    /// Number of these that a node holds beyond those of its pods.
    pub spare_addresses: u32,
    /// Number of nodes that can have a range of addresses; `None`: all.
    pub node_ranges: Option<u32>,
    /// The nodes from which all others learn the routes to pods; `None`: they need none.
    pub route_reflectors: Option<Selector>,
    /// Size of each node's table of connections; `None`: by its cores, as kube-proxy sets it.
    pub conntrack_max: Option<u64>,
    /// Interval of the health checks of load balancers, in whole seconds. – GKE, for a Service with policy Local: 3 s.
    pub health_check_interval: Duration,
    /// Failed checks in a row after which a load balancer leaves a node out. – GKE, likewise: 2.
    pub health_check_failures: u32,
}

impl Default for NetworkSettings {
    fn default() -> Self {
        NetworkSettings {
            policies: None,
            pod_addresses: MAX_POD_ADDRESSES,
            subnet_addresses: None,
            spare_addresses: 0,
            node_ranges: None,
            route_reflectors: None,
            conntrack_max: None,
            health_check_interval: Duration::from_secs(3),
            health_check_failures: 2,
        }
    }
}

impl NetworkSettings {
    /// Whether nodes compete for addresses.
    #[inline]
    pub fn shares_addresses(&self) -> bool {
        self.subnet_addresses.is_some() || self.node_ranges.is_some()
    }
}

/// Whether an image is that of NodeLocal DNSCache.
pub fn is_node_cache(image: &str) -> bool {
    product(image).contains("k8s-dns-node-cache")
}

/// Whether an image is a build of CoreDNS, such as `rancher/mirrored-coredns-coredns`.
pub fn is_core_dns(image: &str) -> bool {
    product(image).split(['-', '_']).any(|word| word == "coredns")
}

/// The name of an image without registry, publisher and tag, whose words say nothing of its program.
fn product(image: &str) -> &str {
    let last = image.rsplit('/').next().unwrap_or(image);
    last.split([':', '@']).next().unwrap_or(last)
}

/// A network plugin.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Plugin {
    pub enforces_policies: bool,
    pub needs_agent: NeedsAgent,
}

/// When a node that has a plugin's configuration needs its agent to start a pod; with the error without it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NeedsAgent {
    Unknown,
    Never,
    /// It must have run since the boot.
    AfterBoot(&'static str),
    ForEachPod(&'static str),
}

const AMAZON: NeedsAgent = NeedsAgent::ForEachPod(
    "plugin type=\"aws-cni\" name=\"aws-cni\" failed (add): add cmd: Error received from AddNetwork gRPC call: rpc \
     error: code = Unavailable desc = connection error: desc = \"transport: Error while dialing: dial tcp \
     127.0.0.1:50051: connect: connection refused\"",
);
const CILIUM: NeedsAgent = NeedsAgent::ForEachPod(
    "plugin type=\"cilium-cni\" failed (add): unable to connect to Cilium agent: failed to create cilium agent client \
     after 30.000000 seconds timeout: Get \"http://localhost/v1/config\": dial unix /var/run/cilium/cilium.sock: \
     connect: no such file or directory",
);
const FLANNEL: NeedsAgent = NeedsAgent::AfterBoot(
    "plugin type=\"flannel\" failed (add): loadFlannelSubnetEnv failed: open /run/flannel/subnet.env: no such file or \
     directory",
);

/// The agents of plugins by the end of their image's name, whether they enforce NetworkPolicies by default, and when
/// they are needed.
const AGENTS: [(&str, bool, NeedsAgent); 14] = [
    ("/amazon-k8s-cni", false, AMAZON),
    ("/antrea-agent-ubuntu", true, NeedsAgent::Unknown),
    ("/azure-npm", true, NeedsAgent::Unknown),
    ("/calico-node", true, NeedsAgent::Unknown),
    ("/calico/node", true, NeedsAgent::Unknown),
    ("/cilium", true, CILIUM),
    ("/flannel", false, FLANNEL),
    ("/hardened-calico", true, NeedsAgent::Unknown),
    ("/kindnetd", true, NeedsAgent::Never),
    ("/kube-ovn", true, NeedsAgent::Unknown),
    ("/kube-router", true, NeedsAgent::Unknown),
    ("/mirrored-calico-node", true, NeedsAgent::Unknown),
    ("/mirrored-cilium-cilium", true, CILIUM),
    ("/weave-kube", true, NeedsAgent::Unknown),
];

impl Plugin {
    /// The plugin whose agent an image contains.
    pub fn of(image: &str) -> Option<Plugin> {
        let name = image.split('@').next().unwrap_or(image);
        let name = name.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')).map_or(name, |(name, _)| name);
        let (_, enforces_policies, needs_agent) =
            AGENTS.into_iter().find(|(end, ..)| name.ends_with(end) || name == &end[1..])?;
        Some(Plugin { enforces_policies, needs_agent })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plugins_are_known_by_their_images() {
        let enforces = |image| Plugin::of(image).map(|plugin| plugin.enforces_policies);
        assert_eq!(enforces("ghcr.io/flannel-io/flannel:v0.28.9"), Some(false));
        assert_eq!(enforces("calico/node"), Some(true));
        assert_eq!(enforces("mirror:5000/cilium/cilium:v1.18@sha256:0a"), Some(true));
        assert_eq!((enforces("node:22"), enforces("quay.io/cilium/cilium-envoy:v1")), (None, None));
    }
}
