//! What the network needs even while no packet is sent: the agents of its plugin, and memory for the DNS server.
//!
//! They are looked at when a container starts, and twice a minute along with some kubelet's check of its status, so
//! that they need no events of their own.
//!
//! Models: nothing of Kubernetes.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::apps::v1::DaemonSet;
use k8s_openapi::api::core::v1::PodSpec;

use super::dns_servers::idle_memory;
use super::{Cluster, Notice, Out, PacketPath, dns_service};
use kernel::{Duration, Instant};
use kubelet::KubeletEvent;
use objects::{Key, Kind, Name, Object, Uid};
use protocol::assumption::{AssumptionKind, object_name};
use protocol::kubelet::PodEvent;
use protocol::pod_network::Plugin;
use protocol::process::Process;

const INTERVAL: Duration = Duration::from_secs(30);
/// A shorter time without an agent is that of a join, a boot or a rollout.
const AGENT_GRACE_PERIOD: Duration = Duration::from_secs(60);
const DNS_PORT: u16 = 53;

#[derive(Clone, Debug, Default)]
pub(super) struct Checks {
    next: Instant,
    /// The numbers of nodes and of the plugins' DaemonSets, and the last version of these; `None` if the cluster has
    /// never had a known plugin. All nodes are looked at only for a while after that has `changed`.
    seen: Option<(usize, usize, u64)>,
    changed: Instant,
    /// The nodes without an agent, and since when.
    lacking: BTreeMap<u32, Instant>,
    /// Of a saved cluster: whether each of its nodes had an agent.
    saved: Option<std::sync::Arc<BTreeMap<Name, bool>>>,
    /// The number of pods and Services, and the revision at which they were counted.
    objects: Option<(u64, u64)>,
    /// Whether the setting for route reflectors has ever selected a node.
    has_had_reflectors: bool,
}

/// The pod in which an event starts a container, or finds that one has run for a while.
#[inline]
pub(crate) fn started_in(event: &KubeletEvent) -> Option<Uid> {
    match event {
        KubeletEvent::Pod(pod, _, PodEvent::Started | PodEvent::Listening(..)) => Some((*pod).into()),
        _ => None,
    }
}

fn has_agent(spec: &PodSpec) -> bool {
    spec.host_network == Some(true)
        && spec.containers.iter().any(|it| it.image.as_deref().and_then(Plugin::of).is_some())
}

fn is_plugin(object: &Object) -> bool {
    let spec = object.as_resource::<DaemonSet>().and_then(|set| set.api.spec.as_ref()?.template.spec.as_ref());
    spec.is_some_and(has_agent)
}

impl PacketPath {
    #[inline]
    pub fn is_check_due(&self, now: Instant) -> bool {
        self.checks.next <= now
    }

    /// The periodic check. [`PacketPath::check_idle_memory`] follows for each of [`Cluster::dns_pods`].
    pub fn check_plugin(&mut self, cluster: &Cluster<'_>, out: &mut Out) {
        self.checks.next = cluster.now + INTERVAL;
        self.checks.has_had_reflectors |= !cluster.reflectors().is_empty();
        self.check_agents(cluster, out);
    }

    pub fn container_has_started(&mut self, node: u32, pod: Uid, cluster: &Cluster<'_>, out: &mut Out) {
        if cluster.needs_plugin() {
            out.tell_kubelet(node, Notice::AgentMayRun(pod));
        }

        self.check_idle_memory(node, pod, cluster, out);
    }

    /// A packet may be sent while the setting selects these route reflectors.
    pub(super) fn check_reflectors(&mut self, reflectors: &[u32], cluster: &Cluster<'_>, out: &mut Out) {
        let Some(selector) = &cluster.setup.network.route_reflectors else { return };
        let at_first = || cluster.setup.nodes.iter().any(|spec| selector.matches(&kubelet::own_labels(spec)));
        let has_had = self.checks.has_had_reflectors || !reflectors.is_empty() || at_first();
        self.checks.has_had_reflectors = has_had;
        if !has_had {
            out.report(AssumptionKind::NoReflector.about(String::new()));
        }
    }

    /// Ends CoreDNS in a pod if the cluster's pods and Services alone take it beyond its memory limit.
    pub fn check_idle_memory(&mut self, node: u32, pod: Uid, cluster: &Cluster<'_>, out: &mut Out) {
        let Some(limit) = cluster.kubelets[node as usize].limit_of_core_dns(pod, DNS_PORT) else { return };
        // Each new object takes a revision, so they need not be counted often.
        let revision = cluster.store.revision();
        let maximum = self.checks.objects.and_then(|(count, then)| Some(count + revision.checked_sub(then)?));
        if maximum.is_some_and(|maximum| idle_memory(maximum) <= limit) {
            return;
        }

        let count = cluster.pods_and_services();
        self.checks.objects = Some((count, revision));
        if idle_memory(count) > limit && !cluster.has_done_with_less(limit) {
            out.tell_kubelet(node, Notice::DnsOutOfMemory { pod, port: DNS_PORT });
        }
    }

    /// Reports a node that lacks the agent of a plugin which the cluster has or had, unless the result is simulated.
    fn check_agents(&mut self, cluster: &Cluster<'_>, out: &mut Out) {
        let mut sets = cluster.store.objects(Kind::DaemonSet);
        sets.retain(|set| is_plugin(set));
        if self.checks.saved.is_none() && !cluster.setup.objects.is_empty() {
            self.checks.saved = Some(cluster.saved_agents().into());
        }

        let saved = self.checks.saved.clone().unwrap_or_default();
        let had_agents = saved.values().any(|had| *had);
        if !had_agents {
            // Providers keep DaemonSets for plugins that are switched off.
            sets.retain(|set| {
                !cluster.setup.objects.iter().any(|it| it.kind() == Kind::DaemonSet && it.key() == set.key())
            });
        }

        if sets.is_empty() && !had_agents && self.checks.seen.is_none() {
            return;
        }

        let version = sets.iter().map(|set| set.meta().resource_version).max().unwrap_or_default();
        let state = Some((cluster.kubelets.len(), sets.len(), version));
        let before = std::mem::take(&mut self.checks.lacking);
        if std::mem::replace(&mut self.checks.seen, state) != state {
            self.checks.changed = cluster.now;
        }

        // The pods of a deleted DaemonSet end later, which then changes nothing else.
        let nodes: BTreeSet<u32> = if self.checks.changed + AGENT_GRACE_PERIOD.times(2) < cluster.now {
            before.keys().copied().collect()
        } else {
            (0..cluster.kubelets.len() as u32).collect()
        };
        for node in nodes {
            let kubelet = &cluster.kubelets[node as usize];
            let name = &cluster.setup.nodes[node as usize].name;
            if had_agents && saved.get(name) == Some(&false)
                || kubelet.knows_plugin()
                || kubelet.runs_agent(cluster.now)
            {
                continue;
            }
            let is_up = cluster.health.is_running(Process::Kubelet(node)) && cluster.is_registered(node);
            let since = before.get(&node).copied().filter(|_| is_up).unwrap_or(cluster.now);
            self.checks.lacking.insert(node, since);
            if since + AGENT_GRACE_PERIOD <= cluster.now {
                let node = object_name(Kind::Node, &Key::new("", name));
                out.report(AssumptionKind::PluginAgent.about(node).subject(""));
            }
        }
    }
}

impl Cluster<'_> {
    /// The ready pods of the cluster's DNS, each with its node.
    pub fn dns_pods(&self) -> Vec<(u32, Uid)> {
        if !self.has_dns_servers() {
            return Vec::new();
        }

        let pod_with = |address| {
            let node = self.node_of(address);
            let (pod, _) = self.kubelets.get(node as usize)?.pod_addresses().find(|(_, own)| *own == address)?;
            Some((node, pod))
        };
        self.endpoints(&dns_service(), None).into_iter().filter_map(pod_with).collect()
    }

    /// Whether the saved cluster shows that CoreDNS needs less than is estimated, and no more than this limit.
    fn has_done_with_less(&self, limit: i64) -> bool {
        let saved = &self.setup.objects;
        let count = saved.iter().filter(|it| matches!(it.kind(), Kind::Pod | Kind::Service)).count() as u64;
        let specs = saved.iter().filter_map(|it| Some(&it.as_pod()?.spec.api));
        let containers = specs.flat_map(|spec| spec.containers.iter().map(move |container| (spec, container)));
        let servers = containers.filter(|(_, it)| it.image.as_deref().is_some_and(protocol::pod_network::is_core_dns));
        let mut limits = servers.filter_map(|(spec, it)| Some(objects::effective::limit(spec, it, "memory")?.value()));
        limits.any(|saved| saved <= limit && saved < idle_memory(count))
    }

    /// Whether each node of a saved cluster had a pod with an agent.
    fn saved_agents(&self) -> BTreeMap<Name, bool> {
        let mut nodes = BTreeMap::new();
        for object in self.setup.objects.iter() {
            if object.kind() == Kind::Node {
                nodes.entry(object.meta().name.clone()).or_insert(false);
            } else if let Some((node, pod)) = object.as_pod().and_then(|pod| Some((pod.node.clone()?, pod))) {
                *nodes.entry(node).or_insert(false) |= has_agent(&pod.spec.api);
            }
        }

        nodes
    }
}
