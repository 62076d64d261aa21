//! What the labels of a node say about its cloud: its pool, its zone, and whether its machine can be taken away.

use wavetank_engine::objects::labels::{ZONE, ZONE_BETA};
use wavetank_engine::objects::{Labels, Name};

/// Labels of the nodes that Karpenter has started, in its present and its first API.
const KARPENTER: [&str; 2] = ["karpenter.sh/nodepool", "karpenter.sh/provisioner-name"];

/// Other labels with the pool of a node: of EKS, eksctl, GKE, AKS and kOps.
const POOLS: [&str; 6] = [
    "eks.amazonaws.com/nodegroup",
    "alpha.eksctl.io/nodegroup-name",
    "cloud.google.com/gke-nodepool",
    "kubernetes.azure.com/agentpool",
    "agentpool",
    "kops.k8s.io/instancegroup",
];

/// Labels of the nodes of a control plane.
const ROLES: [&str; 3] =
    ["node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master", "node-role.kubernetes.io/controlplane"];

/// The label with the type of a node's machine.
pub const INSTANCE_TYPE: &str = "node.kubernetes.io/instance-type";

/// How a cloud takes a spot machine away.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Spot {
    /// The label of such nodes, with its value.
    label: (&'static str, &'static str),
    /// Time from the notice until the machine is off.
    pub notice: &'static str,
    /// Whether the node is drained. If not, its kubelet ends the pods, and no budget protects them.
    pub is_drained: bool,
}

/// The first row that fits counts: Karpenter also runs on Azure.
const SPOT: [Spot; 5] = [
    Spot { label: ("kubernetes.azure.com/scalesetpriority", "spot"), notice: "30s", is_drained: true },
    Spot { label: ("cloud.google.com/gke-spot", "true"), notice: "30s", is_drained: false },
    Spot { label: ("cloud.google.com/gke-preemptible", "true"), notice: "30s", is_drained: false },
    Spot { label: ("eks.amazonaws.com/capacityType", "SPOT"), notice: "2m", is_drained: true },
    Spot { label: ("karpenter.sh/capacity-type", "spot"), notice: "2m", is_drained: true },
];

fn first<'a>(keys: &[&'static str], labels: &'a Labels) -> Option<(&'static str, &'a Name)> {
    keys.iter().find_map(|key| Some((*key, labels.get(*key)?)))
}

/// The label that names the pool of a node, and the pool.
pub fn pool(labels: &Labels) -> Option<(&'static str, &Name)> {
    karpenter_pool(labels).or_else(|| first(&POOLS, labels))
}

/// The same if Karpenter has started the node.
pub fn karpenter_pool(labels: &Labels) -> Option<(&'static str, &Name)> {
    first(&KARPENTER, labels)
}

/// The label that names the zone of a node, and the zone.
pub fn zone(labels: &Labels) -> Option<(&'static str, &Name)> {
    first(&[ZONE, ZONE_BETA], labels)
}

/// `None` for a node that is not labelled as a spot machine.
pub fn spot(labels: &Labels) -> Option<Spot> {
    SPOT.into_iter().find(|spot| labels.get(spot.label.0).is_some_and(|value| &**value == spot.label.1))
}

pub fn is_control_plane(labels: &Labels) -> bool {
    first(&ROLES, labels).is_some()
}
