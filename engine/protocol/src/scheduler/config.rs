//! Configuration of a scheduler: profiles, plugin arguments, back-off.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/apis/config/types.go, types_pluginargs.go and apis/config/v1/defaults.go
//! (defaults).

use std::sync::Arc;

use super::profile::{Plugin, Profile};
use crate::election::Election;
use kernel::Duration;
use objects::labels;
use objects::meta::Name;
use objects::pod_terms::{PreferredNodes, RequiredNodes, SpreadConstraint};
use objects::selector::Selector;

pub mod document;

/// The configuration of a scheduler process.
#[derive(Clone, Debug)]
pub struct SchedulerConfiguration {
    /// One profile per scheduler name; at least one.
    pub profiles: Vec<Profile>,
    /// Initial back-off, which doubles. – Kubernetes: podInitialBackoffSeconds, 1.
    pub initial_backoff: Duration,
    /// Maximum back-off; zero: no back-off. – Kubernetes: podMaxBackoffSeconds, 10.
    pub max_backoff: Duration,
    /// Client QPS. – Kubernetes: clientConnection.qps, 50.
    pub qps: u32,
    /// Client burst. – Kubernetes: clientConnection.burst, 100.
    pub burst: u32,
    pub election: Election,
}

/// The plugin arguments of a profile.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Args {
    pub node_affinity: NodeAffinityArgs,
    pub fit: FitArgs,
    /// Arguments of NodeResourcesBalancedAllocation: the resources that count.
    pub balanced: Balanced,
    pub spread: SpreadArgs,
    pub pod_affinity: PodAffinityArgs,
    pub preemption: PreemptionArgs,
    pub volume_binding: VolumeBindingArgs,
}

/// Arguments of VolumeBinding.
#[derive(Clone, PartialEq, Debug)]
pub struct VolumeBindingArgs {
    /// Time for which a pod with a node waits until its claims are bound. – Kubernetes: bindTimeoutSeconds, 600.
    pub bind_timeout: Duration,
}

impl Default for VolumeBindingArgs {
    fn default() -> Self {
        VolumeBindingArgs { bind_timeout: Duration::from_secs(600) }
    }
}

/// Arguments of NodeAffinity: added to the node affinity of every pod of the profile.
#[derive(Clone, PartialEq, Debug)]
pub struct NodeAffinityArgs {
    pub required: Option<RequiredNodes>,
    pub preferred: Arc<[PreferredNodes]>,
}

/// Arguments of NodeResourcesFit.
#[derive(Clone, PartialEq, Debug)]
pub struct FitArgs {
    pub strategy: Strategy,
    /// Resources that are scored, with their weights.
    pub resources: Vec<ResourceWeight>,
    /// Extended resources that the filter ignores.
    pub ignored: Vec<Name>,
    /// Groups of extended resources that the filter ignores: the part of the name before the slash.
    pub ignored_groups: Vec<Name>,
}

/// Scoring strategy of NodeResourcesFit.
#[derive(Clone, PartialEq, Debug)]
pub enum Strategy {
    /// Prefers nodes with few requested resources.
    LeastAllocated,
    /// Prefers nodes with many requested resources.
    MostAllocated,
    /// Linear between points of utilisation [%] and score [0..=100], ascending in utilisation.
    RequestedToCapacityRatio(Arc<[(i64, i64)]>),
}

/// A resource and its weight in a score.
#[derive(Clone, PartialEq, Debug)]
pub struct ResourceWeight {
    pub resource: Resource,
    /// 1..=100.
    pub weight: i64,
}

/// A resource that can be scored.
#[derive(Clone, PartialEq, Debug)]
#[allow(missing_docs)]
pub enum Resource {
    Cpu,
    Memory,
    Ephemeral,
    Scalar(Name),
}

/// Arguments of NodeResourcesBalancedAllocation.
#[derive(Clone, PartialEq, Debug)]
pub struct Balanced(pub Vec<ResourceWeight>);

/// Arguments of PodTopologySpread.
#[derive(Clone, PartialEq, Debug)]
pub struct SpreadArgs {
    /// Constraints for pods without their own; the selectors come from the pod's Services and controller.
    pub defaults: Arc<[SpreadConstraint]>,
    /// Whether these are the built-in defaults, which also count nodes that lack a topology label.
    pub system: bool,
}

/// Arguments of InterPodAffinity.
#[derive(Clone, PartialEq, Debug)]
pub struct PodAffinityArgs {
    /// Weight of a required term of an existing pod. – Kubernetes: hardPodAffinityWeight, 1.
    pub hard_weight: i64,
    /// Whether preferred terms of existing pods are ignored for pods without preferred terms. – Kubernetes: false.
    pub ignore_preferred_of_existing: bool,
}

/// Arguments of DefaultPreemption.
#[derive(Clone, PartialEq, Debug)]
pub struct PreemptionArgs {
    /// Minimum share of the possible nodes for which preemption is simulated … – Kubernetes:
    /// minCandidateNodesPercentage, 10. [%]
    pub min_percentage: u64,
    /// … and their minimum number. – Kubernetes: minCandidateNodesAbsolute, 100.
    pub min_absolute: u64,
}

impl Default for SchedulerConfiguration {
    fn default() -> Self {
        SchedulerConfiguration {
            profiles: vec![Profile::default()],
            initial_backoff: Duration::from_secs(1),
            max_backoff: Duration::from_secs(10),
            qps: 50,
            burst: 100,
            election: Election::of("kube-scheduler"),
        }
    }
}

impl SchedulerConfiguration {
    /// The profile for pods with this `schedulerName`, and its index; `None` if they belong to another scheduler.
    pub fn profile(&self, name: &str) -> Option<(usize, &Profile)> {
        self.profiles.iter().enumerate().find(|(_, profile)| *profile.name == *name)
    }
}

impl Default for NodeAffinityArgs {
    fn default() -> Self {
        NodeAffinityArgs { required: None, preferred: Arc::new([]) }
    }
}

impl Default for FitArgs {
    fn default() -> Self {
        FitArgs {
            strategy: Strategy::LeastAllocated,
            resources: cpu_and_memory(),
            ignored: Vec::new(),
            ignored_groups: Vec::new(),
        }
    }
}

impl FitArgs {
    /// Whether the filter ignores this extended resource.
    pub fn ignores(&self, name: &str) -> bool {
        let group = || name.split_once('/').map_or("", |(group, _)| group);
        self.ignored.iter().any(|ignored| **ignored == *name)
            || !self.ignored_groups.is_empty() && self.ignored_groups.iter().any(|ignored| **ignored == *group())
    }
}

impl Default for Balanced {
    fn default() -> Self {
        Balanced(cpu_and_memory())
    }
}

impl Default for SpreadArgs {
    fn default() -> Self {
        let constraint = |key: &str, max_skew| SpreadConstraint {
            max_skew,
            topology_key: key.into(),
            hard: false,
            selector: Selector::nothing(),
            min_domains: 1,
            honor_affinity: true,
            honor_taints: false,
            label_keys: Box::new([]),
        };
        SpreadArgs { defaults: [constraint(labels::HOSTNAME, 3), constraint(labels::ZONE, 5)].into(), system: true }
    }
}

impl Default for PodAffinityArgs {
    fn default() -> Self {
        PodAffinityArgs { hard_weight: 1, ignore_preferred_of_existing: false }
    }
}

impl Default for PreemptionArgs {
    fn default() -> Self {
        PreemptionArgs { min_percentage: 10, min_absolute: 100 }
    }
}

impl PreemptionArgs {
    /// Number of candidates to look for among `nodes` possible ones.
    pub fn wanted(&self, nodes: u64) -> u64 {
        (nodes * self.min_percentage / 100).max(self.min_absolute).min(nodes)
    }
}

impl Resource {
    pub fn named(name: &str) -> Self {
        match name {
            "cpu" => Resource::Cpu,
            "memory" => Resource::Memory,
            "ephemeral-storage" => Resource::Ephemeral,
            other => Resource::Scalar(other.into()),
        }
    }
}

fn cpu_and_memory() -> Vec<ResourceWeight> {
    [Resource::Cpu, Resource::Memory].map(|resource| ResourceWeight { resource, weight: 1 }).into()
}

/// The plugins of the default profile in their order, with their weights; 0: the plugin does not score.
pub const DEFAULT_PLUGINS: [(Plugin, i64); 20] = [
    (Plugin::SchedulingGates, 0),
    (Plugin::PrioritySort, 0),
    (Plugin::NodeUnschedulable, 0),
    (Plugin::NodeName, 0),
    (Plugin::TaintToleration, 3),
    (Plugin::NodeAffinity, 2),
    (Plugin::NodePorts, 0),
    (Plugin::NodeResourcesFit, 1),
    (Plugin::VolumeRestrictions, 0),
    (Plugin::NodeVolumeLimits, 0),
    (Plugin::VolumeBinding, 0),
    (Plugin::VolumeZone, 0),
    (Plugin::PodTopologySpread, 2),
    (Plugin::InterPodAffinity, 2),
    (Plugin::DynamicResources, 2),
    (Plugin::DefaultPreemption, 0),
    (Plugin::NodeResourcesBalancedAllocation, 1),
    (Plugin::ImageLocality, 1),
    (Plugin::DefaultBinder, 0),
    (Plugin::NodeDeclaredFeatures, 0),
];
