//! The load balancer of a Service: the nodes to which it sends, by its list of targets and its health checks.
//!
//! With `externalTrafficPolicy: Cluster` a node is healthy while its kube-proxy answers; with `Local` only if its rules
//! also have a ready pod on the node. If none is healthy, all get requests, as at Google and AWS.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/cloud-provider/controllers/service/controller.go
//! (stableNodeSetPredicates), pkg/proxy/healthcheck/{proxy_health,service_health}.go.
//! Left out, with the assumption `field`: load balancers that send to pods, as AWS's annotation asks for them.
//! Left out, in the limits as "list of targets changes at once": the time that a cloud takes for that.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use k8s_openapi::api::core::v1::Service;

use super::rules::slices;
use super::{Cluster, nodes_are_cut};
use kernel::Instant;
use objects::{Key, Kind, Node, Object};
use protocol::distribution::Distribution;
use protocol::proxy::Tables;

const EXCLUDED: &str = "node.kubernetes.io/exclude-from-external-load-balancers";
const TO_BE_DELETED: &str = "ToBeDeletedByClusterAutoscaler";

#[derive(Clone, Debug, Default)]
pub(super) struct LoadBalancer {
    /// Its targets, with the number of failed checks in a row.
    targets: BTreeMap<u32, u32>,
    pub next_check: Instant,
}

impl LoadBalancer {
    pub fn has_targets(&self) -> bool {
        !self.targets.is_empty()
    }
}

impl Cluster<'_> {
    /// Whether a Service has a load balancer, and if so whether its policy is `Local`.
    pub(super) fn load_balancer_is_local(&self, service: &Key) -> Option<bool> {
        let object = self.store.object(Kind::Service, service)?;
        let spec = object.as_resource::<Service>()?.api.spec.as_ref()?;
        (spec.type_.as_deref() == Some("LoadBalancer"))
            .then(|| spec.external_traffic_policy.as_deref() == Some("Local"))
    }

    /// Whether an address is that of a Service's load balancer, and none of its targets leads to a pod.
    pub(super) fn load_balancer_drops(&self, service: &Object, address: Ipv4Addr) -> bool {
        let balancer = service.as_resource::<Service>().and_then(|it| it.api.status.as_ref()?.load_balancer.as_ref());
        let mut ingress = balancer.into_iter().flat_map(|balancer| balancer.ingress.iter().flatten());
        let key = service.key();
        let is_its = ingress.any(|it| it.ip == Some(address.to_string()));
        let Some(is_local) = self.load_balancer_is_local(&key).filter(|_| is_its) else { return false };
        let tables = self.stored_tables(&key);
        let with_pods = ready_on(&tables, &key);
        let serves = |node: u32| !is_local || with_pods.contains(&*self.setup.nodes[node as usize].name);
        !self.targets().into_iter().any(|node| self.health.has_power(node) && serves(node))
    }

    fn targets(&self) -> Vec<u32> {
        // `minikube tunnel` is a route to the node, whatever its labels are.
        let is_tunnel = self.setup.like == Some(Distribution::Minikube);
        let nodes = self.store.objects(Kind::Node);
        let listed = nodes.iter().filter_map(|object| object.as_node()).filter(|node| is_tunnel || is_target(node));
        let listed: BTreeSet<&str> = listed.map(|node| &*node.meta.name).collect();
        (0..).zip(&self.setup.nodes).filter(|(_, spec)| listed.contains(&*spec.name)).map(|(node, _)| node).collect()
    }

    /// Checks all targets. Returns the nodes that get requests.
    pub(super) fn check_targets(&self, balancer: &mut LoadBalancer, service: &Key, is_local: bool) -> Vec<u32> {
        let settings = &self.setup.network;
        let before = std::mem::take(&mut balancer.targets);
        // Most nodes have the same rules.
        let mut with_pods: BTreeMap<(u64, u64), BTreeSet<&str>> = BTreeMap::new();
        for node in self.targets() {
            let spec = &self.setup.nodes[node as usize];
            let tables = self.written_tables(node).filter(|_| self.proxy_works(node) && !self.is_isolated(node));
            let is_healthy = tables.is_some_and(|tables| {
                !is_local
                    || with_pods
                        .entry(tables.version)
                        .or_insert_with(|| ready_on(tables, service))
                        .contains(&*spec.name)
            });
            // A new target gets no requests before it has passed a check.
            let failed = before.get(&node).map_or(settings.health_check_failures, |count| count.saturating_add(1));
            balancer.targets.insert(node, if is_healthy { 0 } else { failed });
        }

        balancer.next_check = self.now + settings.health_check_interval;
        let healthy = balancer.targets.iter().filter(|(_, failed)| **failed < settings.health_check_failures);
        let healthy: Vec<u32> = healthy.map(|(node, _)| *node).collect();
        if healthy.is_empty() { balancer.targets.keys().copied().collect() } else { healthy }
    }

    /// Whether a node is cut off from all others and from the control plane, and so from the load balancer too.
    fn is_isolated(&self, node: u32) -> bool {
        let mut others = (0..self.kubelets.len() as u32).filter(|other| *other != node).peekable();
        others.peek().is_some() && others.all(|other| nodes_are_cut(self.links, node, other)) && !self.reaches_api(node)
    }
}

fn is_target(node: &Node) -> bool {
    // A value that is no boolean excludes the node as well.
    let is_false = |value: &str| ["0", "f", "F", "false", "FALSE", "False"].contains(&value);
    !node.meta.deleting()
        && node.meta.labels.get(EXCLUDED).is_none_or(|value| is_false(value))
        && !node.taints.iter().any(|taint| &*taint.key == TO_BE_DELETED)
}

/// The nodes with a ready endpoint of a Service.
fn ready_on<'a>(tables: &'a Tables, service: &'a Key) -> BTreeSet<&'a str> {
    let endpoints = slices(tables, service).flat_map(|slice| slice.endpoints.iter().flatten());
    let ready = endpoints.filter(|it| it.conditions.as_ref().and_then(|conditions| conditions.ready) != Some(false));
    ready.filter_map(|endpoint| endpoint.node_name.as_deref()).collect()
}
