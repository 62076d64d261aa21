//! Tests on which nodes pods would fit, for programs that plan ahead, such as the cluster autoscaler.
//!
//! Models: the filters that autoscaler v1.36.1 cluster-autoscaler/simulator/clustersnapshot/predicate/plugin_runner.go
//! runs.

use std::sync::Arc;

use super::cache::Cache;
use super::cache::pod_info::PodInfo;
use super::diagnosis::narrowed_text;
use super::framework::{Profile, passes};
use super::plugins::{self, Candidate, Halt};
use objects::Name;

/// A hypothetical cluster.
#[derive(Clone, Debug, Default)]
pub struct Fitting {
    pub cache: Cache,
    profile: Profile,
    /// The position in the order of nodes at which the next search begins.
    next: usize,
}

impl Fitting {
    /// Why a pod does not fit on a node; empty if it does.
    pub fn obstacles(&mut self, pod: &PodInfo, node: &str) -> Vec<String> {
        let prepared = plugins::prepare(pod, &self.profile, &mut self.cache);
        let mut ready = match plugins::pre_filter(pod, &self.profile, &self.cache, &prepared) {
            Ok(ready) => ready,
            Err(Halt::Refused(_, reason)) => return vec![reason.to_string()],
            Err(Halt::Failed(failure)) => return vec![failure.text.to_string()],
        };
        if let Some((plugin, names)) = ready.only
            && !names.iter().any(|name| **name == *node)
        {
            return vec![narrowed_text(plugin.name())];
        }
        let nodes = self.cache.nodes();
        let candidate = nodes.index(node).and_then(|index| Candidate::of(nodes, index));
        let Some(candidate) = candidate else { return vec![format!("node {node:?} not found")] };
        match passes(&mut ready.filters, candidate, pod, &self.cache) {
            Ok(()) => Vec::new(),
            Err(rejection) => rejection.reasons.texts(pod.terms(), &ready.own_reasons),
        }
    }

    /// Places a pod on the first node that takes it, among those that `wanted` accepts. Searches begin where the last
    /// one ended.
    pub fn place(&mut self, pod: &Arc<PodInfo>, wanted: &dyn Fn(&str) -> bool) -> Option<Name> {
        let (place, name) = self.search(pod, wanted, self.next)?;
        self.next = place + 1;
        self.cache.add_pod(&name, pod.clone());
        Some(name)
    }

    /// The first of all nodes that would take a pod, among those that `wanted` accepts.
    #[doc(hidden)]
    pub fn find_first(&mut self, pod: &PodInfo, wanted: &dyn Fn(&str) -> bool) -> Option<Name> {
        self.search(pod, wanted, 0).map(|(_, name)| name)
    }

    /// Returns the position of the node, and its name.
    fn search(&mut self, pod: &PodInfo, wanted: &dyn Fn(&str) -> bool, start: usize) -> Option<(usize, Name)> {
        let prepared = plugins::prepare(pod, &self.profile, &mut self.cache);
        let mut ready = plugins::pre_filter(pod, &self.profile, &self.cache, &prepared).ok()?;
        let nodes = self.cache.nodes();
        let count = nodes.order().len();
        let only = ready.only.map(|(_, names)| names);
        for place in (0..count).map(|step| (start + step) % count) {
            let Some(candidate) = Candidate::of(nodes, nodes.order()[place]) else { continue };
            let name = candidate.node.name();
            let fits = wanted(name)
                && only.is_none_or(|names| names.contains(name))
                && passes(&mut ready.filters, candidate, pod, &self.cache).is_ok();
            if fits {
                return Some((place, name.clone()));
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::super::cache::node_info::NodeTerms;
    use super::*;
    use objects::PodSpec;
    use objects::pod_terms::Resources;
    use serde_json::json;

    #[test]
    fn pods_are_placed_until_the_nodes_are_full() {
        let mut fitting = Fitting::default();
        for name in ["a", "b"] {
            let terms = NodeTerms {
                labels: Arc::default(),
                taints: Arc::new([]),
                unschedulable: false,
                allocatable: Resources::of([("cpu", "2"), ("memory", "4Gi")]),
                pods: 110,
                images: Arc::new([]),
            };
            fitting.cache.set_node(&name.into(), terms);
        }
        let spec = json!({"containers": [{"name": "c", "resources": {"requests": {"cpu": "1500m"}}}]});
        let spec = PodSpec::new(serde_json::from_value(spec).expect("a pod spec"));
        let pod = |uid| Arc::new(PodInfo::plain("ns", &format!("p{uid}"), uid, Default::default(), spec.clone()));
        assert_eq!(fitting.place(&pod(1), &|_| true).as_deref(), Some("a"));
        assert_eq!(fitting.place(&pod(2), &|name| name == "a"), None);
        assert_eq!(fitting.place(&pod(2), &|_| true).as_deref(), Some("b"));
        assert_eq!(fitting.place(&pod(3), &|_| true), None);
        assert_eq!(fitting.obstacles(&pod(3), "a"), ["Insufficient cpu"]);
        fitting.cache.remove_pod("a", objects::Uid(1));
        assert!(fitting.obstacles(&pod(3), "a").is_empty());
    }
}
