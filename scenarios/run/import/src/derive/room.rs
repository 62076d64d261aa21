//! Whether nodes that a user has described are so large that workloads never compete for room.
//!
//! The measure is that of derived nodes. Each workload takes an equal share of the nodes that it may use, during a
//! rollout and without the zone that has most of them. Beside these shares, each node has room for its largest pod.

use std::collections::BTreeMap;

use objects::drivers::Reaches;
use objects::labels::{HOSTNAME, ZONE};
use objects::quantity::Quantity;
use serde_json::Value;

use super::demand::{Amounts, Demand, list_sides};
use super::nodes::of_kubelet;
use crate::value::{list, map, name, text};

/// The kubelet's reserve and the pods of the system get a tenth of a node.
const USABLE_PERCENT: i128 = 90;
const ONE_POD: i128 = 1_000;

/// What the workloads ask of one node.
#[derive(Clone, Default)]
struct Load {
    shares: Amounts,
    largest_pod: Amounts,
}

/// `nodes` are Node objects. The answer holds for `manifests`, before and after `change` is applied.
pub fn has_room_to_spare(nodes: &[&Value], manifests: &[Value], change: &[&Value], drivers: &Reaches) -> bool {
    list_sides(manifests, change, drivers).iter().all(|demands| {
        let mut loads = vec![Load::default(); nodes.len()];
        demands.iter().filter(|demand| demand.pods > 0).for_each(|demand| add_demand(demand, nodes, &mut loads));
        nodes.iter().zip(&loads).all(|(node, load)| load.fits(node))
    })
}

fn add_demand(demand: &Demand<'_>, nodes: &[&Value], loads: &mut [Load]) {
    let mut by_zone = BTreeMap::<&str, i128>::new();
    let mut own_loads = Vec::new();
    for (node, load) in nodes.iter().zip(loads).filter(|(node, _)| has_labels(node, demand)) {
        // A tainted node gets a share in case the pods tolerate it, and relieves no other node in case they do not.
        let is_open = list(&node["spec"]["taints"]).iter().all(|taint| is_own_taint(taint, demand));
        *by_zone.entry(text(&node["metadata"]["labels"][ZONE])).or_default() += i128::from(is_open);
        own_loads.push(load);
    }
    let lost = if by_zone.len() > 1 { by_zone.values().copied().max().unwrap_or(0) } else { 1 };
    let remaining = if demand.is_tied { 1 } else { (by_zone.values().sum::<i128>() - lost).max(1) };

    let requests = demand.requests.iter().map(|(resource, each)| (resource.as_str(), *each));
    for (resource, each) in requests.chain([("pods", ONE_POD)]) {
        let share = if demand.is_daemon { each } else { each * i128::from(demand.count_surging_pods()) / remaining };
        for load in &mut own_loads {
            *load.shares.entry(resource.to_owned()).or_default() += share;
            let largest = load.largest_pod.entry(resource.to_owned()).or_default();
            *largest = each.max(*largest);
        }
    }
}

fn has_labels(node: &Value, demand: &Demand<'_>) -> bool {
    let label = |key: &str| node["metadata"]["labels"][key].as_str().or(of_kubelet(key));
    let allows = |wanted: &[String], own: Option<&str>| wanted.is_empty() || wanted.iter().any(|it| Some(&**it) == own);
    demand.rules.iter().all(|rule| rule.allows(label(&rule.key)))
        && allows(&demand.zones, label(ZONE))
        && allows(&demand.hosts, label(HOSTNAME).or(Some(name(node))))
}

fn is_own_taint(taint: &Value, demand: &Demand<'_>) -> bool {
    demand.taints.iter().any(|own| own.split(['=', ':']).next() == taint["key"].as_str())
}

impl Load {
    fn fits(&self, node: &Value) -> bool {
        let capacity = map(&node["status"]["capacity"]).map(|(resource, amount)| (resource, text(amount)));
        let capacity = BTreeMap::from_iter(capacity.map(|(resource, amount)| (resource, Quantity::parse(amount))));
        // A node without a device gets no pod that asks for one.
        self.shares.iter().all(|(resource, shares)| match capacity.get(resource) {
            Some(Ok(all)) => 100 * (shares + self.largest_pod[resource]) <= USABLE_PERCENT * i128::from(all.milli()),
            _ => true,
        })
    }
}

#[cfg(test)]
mod tests {
    use objects::drivers::Reach;
    use serde_json::json;

    use super::*;

    #[test]
    fn a_driver_of_the_project_can_tie_all_pods_to_one_node() {
        let node = json!({"status": {"capacity": {"cpu": "4"}}});
        let class = json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "own"},
            "provisioner": "example.com/own"});
        let set = json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": {
            "replicas": 3, "volumeClaimTemplates": [{"spec": {"storageClassName": "own"}}],
            "template": {"spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}]}}}});
        let manifests = [class, set];

        assert!(has_room_to_spare(&[&node; 5], &manifests, &[], &Reaches::new()));
        let drivers = Reaches::from([("example.com/own".into(), Reach::Zone)]);
        assert!(!has_room_to_spare(&[&node; 5], &manifests, &[], &drivers));
    }
}
