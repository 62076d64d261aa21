//! The nodes that `shrink` may remove, and the order in which it removes them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use simulation::clouds;
use simulation::session::Session;
use simulation::session::observer::obstacles::budgets_against;
use verdict::text::{host, names};
use verdict::{Subject, keeps_data_in_empty_dir};
use wavetank_engine::kernel::sort::SharedSort;
use wavetank_engine::objects::quantity::Quantity;
use wavetank_engine::objects::{Key, Kind};
use what_if::cluster::{Cluster, Fork};
use what_if::error::QuestionError;
use what_if::nodes::Node;

use super::VERB;

/// The question as it was read.
pub struct Selection {
    pub(super) words: String,
    nodes: Vec<Node>,
}

impl Selection {
    /// `places` are the words after `shrink`.
    pub fn read(places: &[String], cluster: &Cluster) -> Result<Self, QuestionError> {
        if let Some(option) = places.iter().find(|word| word.starts_with('-')) {
            return Err(QuestionError::OtherOption { option: option.clone(), verb: VERB.to_owned() });
        }
        let places = if places.is_empty() { vec!["workers"] } else { places.iter().map(String::as_str).collect() };
        let words = places.join(" ");
        let nodes = cluster.nodes.select(&places)?;

        let refuse = |expected: String| Err(QuestionError::Value { what: format!("{VERB} {words}"), expected });
        let planes = nodes.iter().filter(|node| clouds::is_control_plane(&node.labels));
        let planes = names(planes.map(|node| host(&node.name)));
        if !planes.is_empty() {
            return refuse(format!("the control plane runs on {planes}; select only other nodes"));
        }
        if nodes.iter().all(|node| node.has_failed) {
            return refuse("none of these nodes is ready".to_owned());
        }
        Ok(Selection { words, nodes: nodes.into_iter().cloned().collect() })
    }
}

pub(super) struct Pool {
    /// The nodes in the order of their removal. Each size therefore has all nodes of the smaller sizes.
    pub nodes: Vec<Node>,
    /// The selected nodes that are not ready. A drain would wait for their pods in vain.
    pub left_out: Vec<String>,
    /// The workloads that have a pod on these nodes, with any seed.
    pub workloads: BTreeSet<Subject>,
}

/// What speaks against removing a node, summed over all seeds. The first field weighs most.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Burden {
    /// Pods that a budget holds, that nothing would create again, or whose data would be lost.
    held_pods: usize,
    accepts_pods: bool,
    /// Fewer nodes are enough if the large ones stay. [millicores]
    cpu: i64,
    pods_with_claims: usize,
    pods: usize,
}

impl Pool {
    pub fn of(selection: &Selection, forks: &[Fork]) -> Self {
        let mut burdens = BTreeMap::new();
        let mut left_out = Vec::new();
        for node in &selection.nodes {
            if is_ready(&forks[0].session(), &node.name) {
                let cpu = Quantity::parse(&node.cpu).map_or(0, Quantity::milli);
                burdens.insert(&*node.name, Burden { accepts_pods: !node.is_cordoned, cpu, ..Burden::default() });
            } else {
                left_out.push(node.name.clone());
            }
        }
        let mut workloads = BTreeSet::new();
        for fork in forks {
            add_pods(&fork.session(), &mut burdens, &mut workloads);
        }

        // Of equal nodes the last one goes first, as it is usually the newest.
        let mut nodes = Vec::new();
        for node in selection.nodes.iter().rev() {
            nodes.extend(burdens.get(&*node.name).map(|burden| (*burden, node)));
        }
        Pool { nodes: order_by_zones(nodes), left_out, workloads }
    }

    pub fn size(&self) -> usize {
        self.nodes.len()
    }

    /// The nodes that go so that `size` are left.
    pub fn list_removed(&self, size: usize) -> &[Node] {
        &self.nodes[..self.size() - size]
    }

    /// The nodes that are left at this size. A zone that loses all of them has 0.
    pub fn count_by_zone(&self, size: usize) -> BTreeMap<String, usize> {
        let mut counts = BTreeMap::new();
        for (place, node) in self.nodes.iter().rev().enumerate() {
            if let Some(zone) = node.zone() {
                *counts.entry(zone.to_owned()).or_default() += usize::from(place < size);
            }
        }
        counts
    }
}

fn is_ready(session: &Session, name: &str) -> bool {
    let object = session.world().object(Kind::Node, &Key::new("", name));
    object.is_some_and(|object| object.as_node().is_some_and(|node| node.ready()))
}

fn add_pods(session: &Session, burdens: &mut BTreeMap<&str, Burden>, workloads: &mut BTreeSet<Subject>) {
    for (who, pod) in session.followed_pods() {
        if !pod.active() || who.is_per_node() {
            continue;
        }
        let Some(burden) = pod.node.as_deref().and_then(|node| burdens.get_mut(node)) else { continue };
        let is_lost_in_drain = who.kind == "Pod" || keeps_data_in_empty_dir(&pod.spec.api);
        burden.held_pods += usize::from(is_lost_in_drain || budgets_against(session.world(), pod).is_some());
        burden.pods_with_claims += usize::from(!pod.spec.terms.claims.is_empty());
        burden.pods += 1;
        workloads.insert(who.clone());
    }
}

/// Each node comes from a zone that has the most nodes left. Cordoned nodes give no room, so they go before all others.
fn order_by_zones(mut nodes: Vec<(Burden, &Node)>) -> Vec<Node> {
    let mut left = BTreeMap::<Option<&str>, usize>::new();
    for (_, node) in &nodes {
        *left.entry(node.zone()).or_default() += 1;
    }

    nodes.shared_sort_by_key(|(burden, _)| *burden);
    let mut turns = Vec::new();
    for (burden, node) in nodes {
        let in_zone = left.get_mut(&node.zone()).expect("every zone was counted");
        let is_needed = burden.accepts_pods || burden.held_pods > 0;
        turns.push(((is_needed, Reverse(*in_zone)), node));
        *in_zone -= 1;
    }
    turns.shared_sort_by_key(|(turn, _)| *turn);
    turns.into_iter().map(|(_, node)| node.clone()).collect()
}
