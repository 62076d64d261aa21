//! The nodes in the scheduler's cache, by index, and the order in which a cycle visits them.
//!
//! The order takes one node of each zone in turn: zones by first appearance, the nodes of a zone by age. It is rebuilt
//! only after a node was added, removed or moved to another zone.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/backend/cache/node_tree.go,
//! staging/src/k8s.io/component-helpers/node/topology (GetZoneKey). Differs: the number of nodes that have an image is
//! always current; upstream's dates from the node's last change.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::node_info::{NodeInfo, NodeTerms};
use super::pod_info::PodInfo;
use kernel::Lookup;
use objects::labels::{self, Labels};
use objects::meta::{Name, Uid};

#[derive(Clone, Debug, Default)]
pub struct Nodes {
    slots: Vec<NodeInfo>,
    /// Number of changes of each slot. Apart from the slots, so that unchanged ones need not be read.
    generations: Vec<u64>,
    /// The sum of `generations`.
    changes: u64,
    free: Vec<u32>,
    by_name: Lookup<Name, u32>,
    /// Zones in order of first appearance, with their nodes by age.
    zones: Vec<(ZoneKey, Vec<u32>)>,
    order: Vec<u32>,
    stale: bool,
    images: BTreeMap<Name, ImageState>,
}

/// An image that is present on some node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ImageState {
    /// Size as reported by the first node that had it. [bytes]
    pub size: i64,
    /// Number of nodes that have it.
    pub nodes: u32,
    /// A bit for each node, by its index.
    on: Vec<u64>,
}

impl ImageState {
    /// Whether the node with this index has it.
    pub fn is_on(&self, node: u32) -> bool {
        self.on.get(node as usize / 64).is_some_and(|word| word >> (node % 64) & 1 == 1)
    }

    fn set_on(&mut self, node: u32, there: bool) {
        let word = node as usize / 64;
        let bit = node % 64;
        self.on.resize(self.on.len().max(word + 1), 0);
        self.on[word] = self.on[word] & !(1 << bit) | u64::from(there) << bit;
    }
}

/// Region and zone.
type ZoneKey = (Name, Name);

impl Nodes {
    /// The node with an index. The index stays the same while the node exists.
    ///
    /// # Panics
    /// If this cache didn't assign the index.
    pub fn get(&self, index: u32) -> &NodeInfo {
        &self.slots[index as usize]
    }

    /// The index of a node, if it exists.
    pub fn index(&self, name: &str) -> Option<u32> {
        self.by_name.get(name).copied().filter(|index| self.get(*index).terms().is_some())
    }

    /// Number of existing nodes.
    pub fn len(&self) -> usize {
        self.zones.iter().map(|(_, nodes)| nodes.len()).sum()
    }

    pub fn is_empty(&self) -> bool {
        self.zones.is_empty()
    }

    /// Rebuilds the order if nodes have changed. Call before [`Nodes::order`].
    pub fn arrange(&mut self) {
        if std::mem::take(&mut self.stale) {
            let longest = self.zones.iter().map(|(_, nodes)| nodes.len()).max().unwrap_or(0);
            let zones = &self.zones;
            self.order.clear();
            self.order.extend((0..longest).flat_map(|row| zones.iter().filter_map(move |(_, nodes)| nodes.get(row))));
        }
    }

    /// The nodes in the order in which cycles visit them, as of the last [`Nodes::arrange`].
    pub fn order(&self) -> &[u32] {
        &self.order
    }

    /// Adds or updates a node.
    pub fn set_node(&mut self, name: &Name, terms: NodeTerms) -> u32 {
        let index = self.slot(name);
        let zone = zone_key(&terms.labels);
        for (image, size) in &*terms.images {
            self.images.entry(image.clone()).or_insert(ImageState { size: *size, nodes: 0, on: Vec::new() }).nodes += 1;
        }
        let images = terms.images.clone();
        let old = self.change(index).set_terms(Some(terms));
        let old_zone = old.map(|old| {
            self.forget_images(&old, index);
            zone_key(&old.labels)
        });
        for (image, _) in &*images {
            self.images.get_mut(image).expect("new images are counted before old ones are dropped").set_on(index, true);
        }
        if old_zone.as_ref() != Some(&zone) {
            if let Some(old_zone) = old_zone {
                self.leave_zone(&old_zone, index);
            }
            match self.zones.iter_mut().find(|(key, _)| *key == zone) {
                Some((_, nodes)) => nodes.push(index),
                None => self.zones.push((zone, vec![index])),
            }
            self.stale = true;
        }
        index
    }

    /// Removes a node. Its pods stay in the cache until they are removed themselves.
    pub fn remove_node(&mut self, name: &str) {
        let Some(index) = self.index(name) else { return };
        let old = self.change(index).set_terms(None).expect("a node that exists has terms");
        self.forget_images(&old, index);
        self.leave_zone(&zone_key(&old.labels), index);
        self.stale = true;
        self.release(index);
    }

    /// Adds a pod to a node. The node need not exist yet.
    pub fn add_pod(&mut self, node: &Name, pod: Arc<PodInfo>) {
        let index = self.slot(node);
        self.change(index).add_pod(pod);
    }

    /// Removes a pod and returns it.
    pub fn remove_pod(&mut self, node: &str, pod: Uid) -> Option<Arc<PodInfo>> {
        let index = self.any_index(node)?;
        let pod = self.change(index).remove_pod(pod);
        self.release(index);
        pod
    }

    pub(super) fn replace_pod(&mut self, node: u32, pod: Arc<PodInfo>) -> Option<Arc<PodInfo>> {
        let node = self.change(node);
        let old = node.remove_pod(pod.uid);
        node.add_pod(pod);
        old
    }

    /// The index of a node that exists or that has pods in the cache.
    pub(super) fn any_index(&self, name: &str) -> Option<u32> {
        self.by_name.get(name).copied()
    }

    pub(super) fn slots(&self) -> &[NodeInfo] {
        &self.slots
    }

    /// Size and number of nodes of an image, by a name with a tag.
    pub fn image(&self, name: &str) -> Option<&ImageState> {
        self.images.get(name)
    }

    /// The index of a node. Assigns one if there is none.
    pub(super) fn slot(&mut self, name: &Name) -> u32 {
        if let Some(index) = self.by_name.get(name) {
            return *index;
        }

        let index = match self.free.pop() {
            Some(index) => {
                let old = std::mem::replace(self.change(index), NodeInfo::unknown(name.clone()));
                assert!(old.terms().is_none() && old.pods().is_empty(), "{name} takes the slot of {}", old.name());
                index
            }
            None => {
                self.generations.push(0);
                self.slots.push(NodeInfo::unknown(name.clone()));
                (self.slots.len() - 1) as u32
            }
        };
        self.by_name.insert(name.clone(), index);
        index
    }

    /// Rises with each change of a node, its pods or its devices.
    pub(super) fn generation(&self, index: u32) -> u64 {
        self.generations[index as usize]
    }

    /// Rises with each change of any node.
    pub(crate) fn count_changes(&self) -> u64 {
        self.changes
    }

    pub(super) fn change(&mut self, index: u32) -> &mut NodeInfo {
        self.changes += 1;
        self.generations[index as usize] += 1;
        &mut self.slots[index as usize]
    }

    /// Frees the slot if it has neither a node nor pods.
    fn release(&mut self, index: u32) {
        let info = &self.slots[index as usize];
        if info.terms().is_none() && info.pods().is_empty() {
            let released = self.by_name.swap_remove(&**info.name());
            assert_eq!(released, Some(index), "{} gives back its own slot", info.name());
            self.free.push(index);
        }
    }

    fn leave_zone(&mut self, zone: &ZoneKey, index: u32) {
        let Some((_, nodes)) = self.zones.iter_mut().find(|(key, _)| key == zone) else {
            panic!("node {index} leaves the unknown zone {zone:?}");
        };
        let before = nodes.len();
        nodes.retain(|node| *node != index);
        assert_eq!(before - nodes.len(), 1, "node {index} is once in the zone {zone:?}");

        self.zones.retain(|(_, nodes)| !nodes.is_empty());
    }

    fn forget_images(&mut self, old: &NodeTerms, node: u32) {
        for (image, _) in &*old.images {
            let state = self.images.get_mut(image).unwrap_or_else(|| panic!("{image} of node {node} is not counted"));
            state.nodes -= 1;
            state.set_on(node, false);
            if state.nodes == 0 {
                self.images.remove(image);
            }
        }
    }
}

fn zone_key(node: &Labels) -> ZoneKey {
    let first = |keys: [&str; 2]| keys.iter().find_map(|key| node.get(*key)).cloned().unwrap_or_else(|| "".into());
    (first([labels::REGION_BETA, labels::REGION]), first([labels::ZONE_BETA, labels::ZONE]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use objects::PodSpec;
    use objects::pod_terms::Resources;

    fn terms(zone: &str, images: &[(&str, i64)]) -> NodeTerms {
        NodeTerms {
            labels: Arc::new([(Name::from(labels::ZONE), Name::from(zone))].into()),
            taints: Arc::new([]),
            unschedulable: false,
            allocatable: Resources::default(),
            pods: 110,
            images: images.iter().map(|(name, size)| (Name::from(*name), *size)).collect(),
        }
    }

    fn order(nodes: &mut Nodes) -> String {
        nodes.arrange();
        nodes.order().iter().map(|index| nodes.get(*index).name().to_string()).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn nodes_are_visited_zone_by_zone_in_turn() {
        let mut nodes = Nodes::default();
        for (name, zone) in [("a1", "a"), ("a2", "a"), ("b1", "b"), ("a3", "a"), ("c1", "c"), ("b2", "b")] {
            nodes.set_node(&name.into(), terms(zone, &[]));
        }
        assert_eq!(order(&mut nodes), "a1 b1 c1 a2 b2 a3");
        nodes.set_node(&"a1".into(), terms("c", &[]));
        assert_eq!(order(&mut nodes), "a2 b1 c1 a3 b2 a1", "a node that moves to a zone is its youngest");
        nodes.remove_node("c1");
        nodes.remove_node("a1");
        assert_eq!(order(&mut nodes), "a2 b1 a3 b2");
        assert_eq!(nodes.len(), 4);
    }

    #[test]
    fn a_node_may_come_after_its_pods_and_go_before_them() {
        let pod = Arc::new(PodInfo::plain("ns", "p", 1, Labels::new(), PodSpec::new(Default::default())));
        let mut nodes = Nodes::default();
        nodes.add_pod(&"n".into(), pod);
        assert_eq!((nodes.index("n"), nodes.len(), order(&mut nodes)), (None, 0, String::new()));
        let index = nodes.set_node(&"n".into(), terms("", &[]));
        assert_eq!((nodes.index("n"), nodes.get(index).pods().len()), (Some(index), 1));
        nodes.remove_node("n");
        assert!(nodes.remove_pod("n", Uid(1)).is_some());
        assert_eq!(nodes.set_node(&"m".into(), terms("", &[])), index, "the slot is free again");
        assert!(nodes.get(index).pods().is_empty());
    }

    #[test]
    fn images_are_counted_over_nodes() {
        let mut nodes = Nodes::default();
        nodes.set_node(&"a".into(), terms("", &[("i:1", 10)]));
        nodes.set_node(&"b".into(), terms("", &[("i:1", 12), ("j:1", 5)]));
        assert_eq!(nodes.image("i:1"), Some(&ImageState { size: 10, nodes: 2, on: vec![0b11] }));
        nodes.set_node(&"b".into(), terms("", &[("i:1", 12)]));
        nodes.remove_node("a");
        assert_eq!(
            (nodes.image("i:1"), nodes.image("j:1")),
            (Some(&ImageState { size: 10, nodes: 1, on: vec![0b10] }), None)
        );
    }
}
