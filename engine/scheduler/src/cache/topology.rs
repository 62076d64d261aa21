//! Topology domains: the value of a topology label on each node, as a small number.
//!
//! A key is registered when a pod first uses it, and kept up to date from then on. A cycle that sums pods by domain
//! thus indexes a vector instead of looking up label values for every node.

use std::collections::BTreeMap;

use super::node_info::NodeInfo;
use objects::labels::Labels;
use objects::meta::Name;

/// The domain of a node that doesn't exist or lacks the label.
pub const NO_DOMAIN: u32 = u32::MAX;

/// A topology key with the domain of each node.
#[derive(Clone, Debug)]
pub struct Topology {
    key: Name,
    ids: BTreeMap<Name, u32>,
    /// Number of nodes by domain.
    sizes: Vec<u32>,
    free: Vec<u32>,
    /// Domain by node index.
    of_node: Vec<u32>,
}

/// The topology keys that pods have used.
#[derive(Clone, Debug, Default)]
pub struct Topologies {
    list: Vec<Topology>,
}

impl Topology {
    /// The label's key.
    pub fn key(&self) -> &Name {
        &self.key
    }

    /// The domain of a node, or [`NO_DOMAIN`].
    pub fn domain(&self, node: u32) -> u32 {
        self.of_node.get(node as usize).copied().unwrap_or(NO_DOMAIN)
    }

    /// The domain of each node, by its index; later nodes are in none.
    pub(crate) fn of_nodes(&self) -> &[u32] {
        &self.of_node
    }

    /// Upper bound of the domains' numbers.
    pub fn domains(&self) -> usize {
        self.sizes.len()
    }

    fn set(&mut self, node: u32, value: Option<&Name>) {
        if self.of_node.len() <= node as usize {
            self.of_node.resize(node as usize + 1, NO_DOMAIN);
        }
        let old = self.of_node[node as usize];
        let new = value.map_or(NO_DOMAIN, |value| self.id(value));
        if new == old {
            return;
        }
        self.of_node[node as usize] = new;
        if let Some(size) = self.sizes.get_mut(new as usize) {
            *size += 1;
        }
        if let Some(size) = self.sizes.get_mut(old as usize) {
            *size -= 1;
            if *size == 0 {
                self.ids.retain(|_, id| *id != old);
                self.free.push(old);
            }
        }
    }

    fn id(&mut self, value: &Name) -> u32 {
        if let Some(id) = self.ids.get(value) {
            return *id;
        }
        let id = self.free.pop().unwrap_or_else(|| {
            self.sizes.push(0);
            (self.sizes.len() - 1) as u32
        });
        assert_eq!(self.sizes[id as usize], 0, "the new domain {}={value} has no nodes yet", self.key);
        self.ids.insert(value.clone(), id);
        id
    }
}

impl Topologies {
    /// Registers a key, unless it is registered already. `nodes` are all nodes by index.
    pub fn register(&mut self, key: &Name, nodes: &[NodeInfo]) {
        if self.get(key).is_some() {
            return;
        }
        let mut topology = Topology {
            key: key.clone(),
            ids: BTreeMap::new(),
            sizes: Vec::new(),
            free: Vec::new(),
            of_node: Vec::new(),
        };
        for (index, node) in nodes.iter().enumerate() {
            topology.set(index as u32, node.terms().and_then(|terms| terms.labels.get(key)));
        }
        self.list.push(topology);
    }

    /// The data of a registered key.
    pub fn get(&self, key: &str) -> Option<&Topology> {
        self.list.iter().find(|topology| *topology.key == *key)
    }

    /// Updates a node that was added or changed (with its labels) or removed (`None`).
    pub fn node_changed(&mut self, node: u32, labels: Option<&Labels>) {
        for topology in &mut self.list {
            let value = labels.and_then(|labels| labels.get(&topology.key));
            topology.set(node, value);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_domain_lives_as_long_as_it_has_nodes() {
        let mut topologies = Topologies::default();
        topologies.register(&"zone".into(), &[]);
        let labels = |zone: &str| Labels::from([("zone".into(), zone.into())]);
        let domains = |topologies: &Topologies| {
            let zone = topologies.get("zone").expect("registered");
            ([0, 1, 2].map(|node| zone.domain(node)), zone.domains())
        };
        topologies.node_changed(0, Some(&labels("a")));
        topologies.node_changed(2, Some(&labels("b")));
        topologies.node_changed(1, Some(&labels("a")));
        assert_eq!(domains(&topologies), ([0, 0, 1], 2));
        topologies.node_changed(2, Some(&labels("c")));
        topologies.node_changed(0, None);
        assert_eq!(domains(&topologies), ([NO_DOMAIN, 0, 2], 3));
        topologies.node_changed(0, Some(&labels("d")));
        assert_eq!(domains(&topologies), ([1, 0, 2], 3), "the number of the vanished domain is used again");
    }
}
