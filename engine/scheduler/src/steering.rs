//! Takes the chance out of a placement, for experiments that compare two clusters. Kubernetes has nothing like it.
//!
//! The filters and the preferences that a pod states still decide. Steering only chooses among the nodes that are equal
//! by those, where the default spreading, the free room and the order of the nodes would otherwise choose.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::cache::Cache;
use super::cache::node_info::NodeInfo;
use super::cache::pod_info::PodInfo;
use super::framework::{Cycle, Decision, Plugin, Profile};
use objects::labels::{ZONE, ZONE_BETA};
use objects::{Key, Name};

/// Without homes and crowded nodes, the pods of a workload are spread as widely as their rules allow.
#[derive(Clone, Debug, Default)]
pub struct Steering {
    /// By the name of a workload: how many of its pods belong on each node.
    pub homes: BTreeMap<Key, BTreeMap<Name, usize>>,
    /// A pod goes to the first of these nodes that its rules allow.
    pub crowded: Vec<Name>,
    /// Whether all pods wait in the queue.
    pub is_held: bool,
}

/// The lowest rank wins, and the first field counts most.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Rank<'a> {
    stated_score: Reverse<i64>,
    place_among_crowded: usize,
    /// A rollout gets through with a disk for one node only if the new pod happens to land beside the old one.
    has_disk_of_old_pod: bool,
    is_away_from_home: bool,
    siblings_on_node: usize,
    siblings_in_zone: usize,
    total_score: Reverse<i64>,
    name: &'a Name,
}

impl Steering {
    /// Runs a cycle over all nodes, and replaces its choice.
    pub(super) fn decide(&self, pod: &PodInfo, profile: &Profile, cache: &mut Cache) -> Decision {
        let mut decision = Cycle { pod, profile, explain: true }.run_on_all_nodes(cache);
        if decision.chosen.is_some() && decision.feasible.len() > 1 {
            decision.chosen = self.choose_node(pod, &decision, cache);
        }
        decision
    }

    fn choose_node(&self, pod: &PodInfo, decision: &Decision, cache: &mut Cache) -> Option<u32> {
        let siblings = cache.owners.selector(pod).map(|selector| cache.live(pod.namespace(), &selector));
        let count_siblings = |node| siblings.map_or(0, |set| cache.sets.count(set, node) as usize);
        let mut in_zones = BTreeMap::<_, usize>::new();
        for &node in cache.nodes.order() {
            *in_zones.entry(find_zone(cache.nodes.get(node))).or_default() += count_siblings(node);
        }

        let home = self.homes.get(&Key::new(pod.namespace(), name_workload(pod)));
        let mut ranks = Vec::new();
        for (place, &(index, total)) in decision.feasible.iter().enumerate() {
            let node = cache.nodes.get(index);
            let name = node.name();
            let rank = Rank {
                stated_score: Reverse(add_stated_scores(pod, decision, place)),
                place_among_crowded: self.crowded.iter().position(|one| one == name).unwrap_or(usize::MAX),
                has_disk_of_old_pod: has_disk_of_old_pod(node, pod),
                is_away_from_home: home.and_then(|it| it.get(name)).is_none_or(|pods| count_siblings(index) >= *pods),
                siblings_on_node: count_siblings(index),
                siblings_in_zone: in_zones[&find_zone(node)],
                total_score: Reverse(total),
                name,
            };
            ranks.push((rank, index));
        }
        ranks.into_iter().min().map(|(_, index)| index)
    }
}

fn add_stated_scores(pod: &PodInfo, decision: &Decision, place: usize) -> i64 {
    let is_stated = |plugin| match plugin {
        Plugin::TaintToleration | Plugin::NodeAffinity | Plugin::InterPodAffinity | Plugin::Own(_) => true,
        Plugin::PodTopologySpread => !pod.terms().spread.is_empty(),
        _ => false,
    };
    let stated = decision.ratings.iter().filter(|rating| is_stated(rating.plugin));
    stated.map(|rating| rating.normalized[place] * rating.weight).sum()
}

fn has_disk_of_old_pod(node: &NodeInfo, pod: &PodInfo) -> bool {
    let claims = &pod.terms().claims;
    let is_older = |other: &PodInfo| {
        other.namespace() == pod.namespace()
            && other.controller != pod.controller
            && name_workload(other) == name_workload(pod)
    };
    claims.iter().any(|claim| node.pods().iter().any(|other| other.terms().claims.contains(claim) && is_older(other)))
}

/// The name of the pod's controller, without the hash that a Deployment adds to the name of a ReplicaSet.
fn name_workload(pod: &PodInfo) -> &str {
    let Some((_, controller)) = &pod.controller else { return &pod.key.name };
    let hash = pod.labels.get("pod-template-hash");
    hash.and_then(|hash| controller.strip_suffix(&**hash)?.strip_suffix('-')).unwrap_or(controller)
}

fn find_zone(node: &NodeInfo) -> Option<&Name> {
    let labels = &node.terms()?.labels;
    labels.get(ZONE).or_else(|| labels.get(ZONE_BETA))
}
