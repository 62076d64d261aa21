//! Results of plugins that are kept between cycles.
//!
//! The filters and scores for resources and taints depend only on the node, and on the pod's requests and tolerations.
//! The filter for devices also depends on the node's devices, and on what the pod's claims ask for. Between two pods of
//! a template one node changes, of the hundreds that a cycle visits. Upstream evaluates them all again; the results are
//! the same.

use std::sync::Arc;

use super::nodes::Nodes;
use crate::config::{Balanced, FitArgs};
use crate::devices::needs::Need;
use crate::profile::{Plugin, Profile};
use crate::reasons::Reason;
use crate::verdict::Rejection;
use objects::PodSpec;

/// Results for the pods that were scheduled last, the latest first.
#[derive(Clone, Debug, Default)]
pub struct KeptResults(Vec<Results>);

/// Number of different pods whose results are kept.
const KEPT: usize = 32;

/// The results for pods with the same requests, tolerations and need of devices, under the same configuration.
#[derive(Clone, Debug)]
pub struct Results {
    spec: Arc<PodSpec>,
    /// What the pods ask of devices. If this is empty, no results for devices are kept.
    pub(crate) need: Need,
    profile: (Vec<Plugin>, FitArgs, Balanced),
    /// By node index.
    nodes: Vec<NodeResults>,
}

/// What is known about a node since its last change.
#[derive(Clone, Copy, Debug, Default)]
pub struct NodeResults {
    generation: u64,
    /// Whether the node has passed the [local](super::super::plugins::Filter::is_local) filters, and the filter for
    /// devices.
    pub passed: bool,
    /// The first of these filters that has rejected the node.
    pub(crate) rejection: Option<Rejection>,
    /// The result of the search for devices alone, for pods that have further filters.
    pub(crate) devices: Option<Result<(), Reason>>,
    /// Of TaintToleration, NodeResourcesFit and NodeResourcesBalancedAllocation.
    pub scores: [Option<u8>; 3],
}

impl KeptResults {
    pub fn of(&mut self, spec: &Arc<PodSpec>, profile: &Profile) -> &mut Results {
        self.find(spec, Need::default(), profile)
    }

    pub(crate) fn find(&mut self, spec: &Arc<PodSpec>, need: Need, profile: &Profile) -> &mut Results {
        let filters = &profile.filters;
        let fit = &profile.args.fit;
        let balanced = &profile.args.balanced;
        let same = |Results { spec: other, need: other_need, profile, .. }: &Results| {
            (&other.terms.requests, &other.terms.tolerations) == (&spec.terms.requests, &spec.terms.tolerations)
                && *other_need == need
                && (&profile.0, &profile.1, &profile.2) == (filters, fit, balanced)
        };
        match self.0.iter().position(same) {
            Some(place) => self.0[..=place].rotate_right(1),
            None => {
                let profile = (filters.clone(), fit.clone(), balanced.clone());
                self.0.truncate(KEPT - 1);
                self.0.insert(0, Results { spec: spec.clone(), need, profile, nodes: Vec::new() });
            }
        }
        &mut self.0[0]
    }
}

impl Results {
    #[cold]
    #[inline(never)]
    fn add_nodes(&mut self, nodes: &Nodes) {
        self.nodes.resize(nodes.slots().len(), NodeResults::default());
    }

    #[inline(always)]
    pub fn of(&mut self, nodes: &Nodes, index: u32) -> &mut NodeResults {
        if self.nodes.len() <= index as usize {
            self.add_nodes(nodes);
        }
        let known = &mut self.nodes[index as usize];
        let generation = nodes.generation(index);
        if known.generation != generation {
            *known = NodeResults { generation, ..NodeResults::default() };
        }
        known
    }

    /// The scores of a node that [`Results::of`] has checked in this cycle.
    #[inline]
    pub(crate) fn scores(&mut self, index: u32) -> &mut [Option<u8>; 3] {
        &mut self.nodes[index as usize].scores
    }
}

#[cfg(test)]
mod tests {
    use super::super::Cache;
    use super::super::node_info::NodeTerms;
    use super::super::pod_info::PodInfo;
    use super::*;
    use crate::framework::Cycle;
    use kernel::{Rng, Seed};
    use objects::pod_terms::{Resources, Taint};
    use objects::{Name, Uid};
    use serde_json::json;

    fn terms(rng: &mut Rng) -> NodeTerms {
        let effect = ["NoSchedule", "PreferNoSchedule"].get(rng.below(4) as usize);
        NodeTerms {
            labels: Arc::default(),
            taints: effect.and_then(|effect| Taint::new("gpu".into(), "".into(), effect)).into_iter().collect(),
            unschedulable: rng.below(8) == 0,
            allocatable: Resources::of([("cpu", ["2", "4"][rng.below(2) as usize]), ("memory", "4Gi")]),
            pods: 110,
            images: Arc::new([]),
        }
    }

    fn pod(uid: u128, rng: &mut Rng) -> Arc<PodInfo> {
        let requests = json!({"cpu": format!("{}m", 300 + 400 * rng.below(2))});
        let ports = (rng.below(4) == 0).then(|| json!([{"containerPort": 80, "hostPort": 80}]));
        let tolerations = (rng.below(2) == 0).then(|| json!([{"operator": "Exists"}]));
        let container = json!({"name": "c", "ports": ports, "resources": {"requests": requests}});
        let spec = serde_json::from_value(json!({"containers": [container], "tolerations": tolerations}));
        Arc::new(PodInfo::plain("ns", "p", uid, Default::default(), PodSpec::new(spec.expect("a pod spec"))))
    }

    #[test]
    fn cycles_decide_the_same_without_kept_results() {
        let mut cache = Cache::default();
        let mut rng = Seed(1).rng(0, 0, 0, 0);
        let profiles = [Profile::default(), Profile { filters: Vec::new(), ..Profile::default() }];
        let mut placed: Vec<(Name, Uid)> = Vec::new();
        for uid in 1..2_000 {
            let node: Name = format!("n{}", rng.below(8)).into();
            match rng.below(12) {
                0 | 1 => drop(cache.set_node(&node, terms(&mut rng))),
                2 => cache.remove_node(&node),
                3 => cache.nominate(&node, pod(0, &mut rng)),
                _ => cache.withdraw(Uid(0)),
            }
            if placed.len() > 20 {
                let (node, uid) = placed.swap_remove(rng.below(20) as usize);
                cache.remove_pod(&node, uid);
            }
            let pod = pod(uid, &mut rng);
            let cycle = Cycle { pod: &pod, profile: &profiles[usize::from(rng.below(5) == 0)], explain: true };
            let mut fresh = Cache { kept: KeptResults::default(), ..cache.clone() };
            let decision = cycle.run(&mut cache, &mut 0, &mut |_| 0);
            assert_eq!(decision, cycle.run(&mut fresh, &mut 0, &mut |_| 0), "pod {uid}");
            if let Some(node) = decision.chosen.map(|node| cache.nodes().get(node).name().clone()) {
                cache.add_pod(&node, pod);
                placed.push((node, Uid(uid)));
            }
        }
        assert!(placed.len() >= 20);
    }
}
