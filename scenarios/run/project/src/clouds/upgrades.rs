//! How each cloud upgrades a pool of nodes by default: one row for each, with its source.

use wavetank_engine::autoscaler::karpenter::{DO_NOT_DISRUPT, POOL_LABELS};
use wavetank_engine::objects::Labels;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Upgrade {
    /// The word for `--cloud`.
    pub name: &'static str,
    /// The name in answers; empty if it is no cloud.
    pub title: &'static str,
    /// Labels that name the pool of its nodes.
    pub labels: &'static [&'static str],
    /// Nodes at a time that get a replacement: a number, or a part of the pool.
    pub surge: &'static str,
    /// Whether the cloud's own `maxUnavailable` counts nodes that get a replacement first.
    pub replaces_unavailable: bool,
    /// Replacements in each zone that join at the start. If there are any, all old nodes are cordoned then.
    pub ahead: usize,
    /// Whether spot nodes are drained only once their replacements have joined.
    pub waits_for_spot: bool,
    pub order: Order,
    /// Maximum time for a drain; `None`: as long as it makes progress.
    pub drain_timeout: Option<&'static str>,
    pub on_timeout: OnTimeout,
    /// Time between a drain and the end of the machine.
    pub pause: &'static str,
    /// The annotation with which a pod or a node refuses the upgrade.
    pub protected_by: Option<&'static str>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// As in the question, or else in the files.
    Listed,
    Random,
    /// One zone after the other, and otherwise at random.
    ByZone,
}

/// What follows a drain that does not finish.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnTimeout {
    /// The node stays, and the upgrade goes on.
    Skip,
    /// The upgrade of the pool fails.
    Stop,
    /// The remaining pods are deleted.
    Force,
}

/// Machines that are rebooted one by one, as with kubeadm.
pub const IN_PLACE: Upgrade = Upgrade {
    name: "none",
    title: "",
    labels: &[],
    surge: "0",
    replaces_unavailable: false,
    ahead: 0,
    waits_for_spot: true,
    order: Order::Listed,
    drain_timeout: None,
    on_timeout: OnTimeout::Skip,
    pause: "0s",
    protected_by: None,
};

/// For an upgrade that Karpenter does not do itself, because it is left out or the question has options.
/// Source: karpenter.sh/docs/concepts/disruption, on drift.
pub const KARPENTER: Upgrade = Upgrade {
    name: "karpenter",
    title: "Karpenter",
    labels: &POOL_LABELS,
    surge: "10%",
    replaces_unavailable: true,
    order: Order::Random,
    protected_by: Some(DO_NOT_DISRUPT),
    ..IN_PLACE
};

/// The first row with a label of the node counts: Karpenter's nodes may also have those of their cloud.
pub const UPGRADES: [Upgrade; 6] = [
    KARPENTER,
    // Source: docs.aws.amazon.com/eks/latest/userguide/managed-node-update-behavior.html
    Upgrade {
        name: "eks",
        title: "EKS",
        labels: &["eks.amazonaws.com/nodegroup"],
        surge: "1",
        replaces_unavailable: true,
        ahead: 2,
        order: Order::Random,
        drain_timeout: Some("15m"),
        on_timeout: OnTimeout::Stop,
        pause: "1m",
        ..IN_PLACE
    },
    // Source: cloud.google.com/kubernetes-engine/docs/concepts/node-pool-upgrade-strategies, on surge upgrades.
    Upgrade {
        name: "gke",
        title: "GKE",
        labels: &["cloud.google.com/gke-nodepool"],
        surge: "1",
        waits_for_spot: false,
        order: Order::ByZone,
        drain_timeout: Some("1h"),
        on_timeout: OnTimeout::Force,
        ..IN_PLACE
    },
    // Source: learn.microsoft.com/javascript/api/@azure/arm-containerservice/agentpoolupgradesettings
    Upgrade {
        name: "aks",
        title: "AKS",
        labels: &["kubernetes.azure.com/agentpool", "agentpool"],
        surge: "10%",
        drain_timeout: Some("30m"),
        on_timeout: OnTimeout::Stop,
        ..IN_PLACE
    },
    // An assumption for machines in a cloud that the team replaces itself.
    Upgrade {
        name: "other",
        labels: &["alpha.eksctl.io/nodegroup-name", "kops.k8s.io/instancegroup"],
        surge: "1",
        ..IN_PLACE
    },
    IN_PLACE,
];

impl Upgrade {
    /// The row for a node with these labels.
    pub fn of(labels: &Labels) -> Self {
        let fits = |row: &Upgrade| row.labels.iter().any(|label| labels.contains_key(*label));
        UPGRADES.into_iter().find(fits).unwrap_or(IN_PLACE)
    }
}
