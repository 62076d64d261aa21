//! What adds nodes for waiting pods: the cluster autoscaler, also as a stand-in for Karpenter and Fargate.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use simulation::clouds;
use verdict::text::names;

use crate::nodes::{Node, Nodes};

/// Number of nodes that the stand-in may add.
const STAND_IN_ADDS: usize = 1_000;

/// What adds nodes for waiting pods.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Autoscaler {
    /// The cluster autoscaler in place of Karpenter and Fargate, if the cluster has nodes of them; else nothing.
    #[default]
    AsSaved,
    Off,
    Groups(Vec<Group>),
}

/// Nodes whose number the cluster autoscaler changes; without `pool`, all workers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group {
    pub pool: Option<String>,
    pub min: u64,
    pub max: u64,
}

/// The value of `autoscaler` in the map for `cluster`, and what is assumed about those that it stands in for.
pub(crate) fn autoscaler(
    wanted: &Autoscaler,
    of_project: Option<&Value>,
    nodes: &Nodes,
) -> (Option<Value>, Option<String>) {
    let provisioners = provisioners(nodes);
    let approximated = "is approximated by the cluster autoscaler: it adds nodes like the saved ones after 1m, \
                        chooses no other sizes, and knows no limits of its pools";

    let (mut spec, assumed) = match (wanted, of_project) {
        (Autoscaler::Groups(groups), _) => {
            let groups: Vec<Value> = groups.iter().zip(1..).map(|(group, number)| group.spec(number, nodes)).collect();
            (Some(json!({"groups": groups})), approximated.to_owned())
        }
        (Autoscaler::AsSaved, Some(spec)) if *spec == true => (Some(json!({})), approximated.to_owned()),
        (Autoscaler::AsSaved, Some(spec)) if *spec != false => (Some(spec.clone()), approximated.to_owned()),
        (Autoscaler::AsSaved, None) if provisioners.is_some() => {
            (Some(stand_in(nodes)), format!("{approximated}; it removes none. `--autoscaler off` leaves it out"))
        }
        _ => (of_project.map(|_| false.into()), "adds no nodes".to_owned()),
    };

    // Unlike the cluster autoscaler, they do not halt when many nodes are not ready.
    if let Some(Value::Object(keys)) = spec.as_mut().filter(|_| provisioners.is_some()) {
        keys.entry("max_total_unready_percentage").or_insert(100.into());
    }
    (spec, provisioners.map(|who| format!("{who} {assumed}")))
}

/// Who starts nodes of this cluster on demand, as the subject of a sentence.
fn provisioners(nodes: &Nodes) -> Option<String> {
    let pools = nodes.0.iter().filter_map(|node| clouds::karpenter_pool(&node.labels));
    let pools = names(pools.map(|(_, pool)| pool).collect::<BTreeSet<_>>());
    let has_fargate = nodes.0.iter().any(|node| clouds::fargate(&node.labels).is_some());

    if pools.is_empty() {
        return has_fargate.then(|| "Fargate".to_owned());
    }
    Some(format!("Karpenter (pools {pools}){}", if has_fargate { ", like Fargate," } else { "" }))
}

/// A group for each pool and zone, as the nodes of a group must be alike.
fn stand_in(nodes: &Nodes) -> Value {
    let mut parts = BTreeMap::<String, &Node>::new();
    for node in &nodes.0 {
        let Some(pool) = clouds::karpenter_pool(&node.labels).or(clouds::fargate(&node.labels)) else { continue };
        let labels = [pool].into_iter().chain(clouds::zone(&node.labels));
        let selector: Vec<String> = labels.map(|(label, value)| format!("{label}={value}")).collect();
        parts.insert(selector.join(","), node);
    }

    let max = nodes.0.len() + STAND_IN_ADDS;
    let group = |((selector, node), number): ((String, &Node), usize)| {
        let mut group = json!({"name": format!("karpenter-{number}"), "pool": selector, "min": 0, "max": max});
        if clouds::fargate(&node.labels).is_some() {
            // Its machine has the size of its only pod, up to this.
            // Source: docs.aws.amazon.com/eks/latest/userguide/fargate-pod-configuration.html
            group["node"] = json!({"cpu": "16", "memory": "120Gi", "pods": 1});
            group["name"] = format!("fargate-{number}").into();
        }
        group
    };
    let groups: Vec<Value> = parts.into_iter().zip(1..).map(group).collect();
    json!({"groups": groups, "max_nodes_total": max, "scale_down_enabled": false})
}

impl Group {
    fn spec(&self, number: usize, nodes: &Nodes) -> Value {
        let mut group = json!({"min": self.min, "max": self.max});
        if let Some(pool) = &self.pool {
            let mut of_clouds = nodes.0.iter().filter_map(|node| clouds::pool(&node.labels));
            let of_cloud = of_clouds.find(|(_, name)| ***name == *pool.strip_prefix("pool/").unwrap_or(pool));
            group["pool"] = of_cloud.map_or(pool.clone(), |(label, name)| format!("{label}={name}")).into();
            group["name"] = format!("group-{number}").into();
        }
        group
    }
}
