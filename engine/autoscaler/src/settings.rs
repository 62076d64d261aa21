//! Settings of the autoscaler, named after the flags of the real program.
//!
//! Models: autoscaler cluster-autoscaler-1.36.1 cluster-autoscaler/config/{const.go,flags/flags.go}.

use std::sync::Arc;

use kernel::{Duration, Instant};
use objects::labels::Labels;
use objects::selector::Selector;
use objects::{Name, Node};
use protocol::setup::{NodeSpec, Setup};

#[derive(Clone, PartialEq, Debug)]
pub struct Settings {
    pub groups: Vec<Group>,
    /// Each chooses among the options that the ones before it left.
    pub expanders: Vec<Expander>,
    pub scan_interval: Duration,
    /// Maximum number of nodes in the cluster; 0: no limit.
    pub max_nodes_total: usize,
    /// Time for a new machine to join the cluster, after which its group is left alone for a while.
    pub max_node_provision_time: Duration,
    /// With a higher percentage of unready nodes, nothing is done.
    pub max_total_unready_percentage: usize,
    pub scale_down_enabled: bool,
    pub scale_down_delay_after_add: Duration,
    pub scale_down_unneeded_time: Duration,
    pub scale_down_unready_time: Duration,
    /// A node may be removed if its pods request at most this part of it. [1/1000]
    pub scale_down_utilization_threshold: u32,
    pub skip_nodes_with_system_pods: bool,
    pub skip_nodes_with_local_storage: bool,
    /// The seed of its random choices.
    pub seed: u64,
    /// What the calendar says at the start of the simulation; see `Setup::calendar`. [ns]
    pub calendar: i64,
}

/// Chooses the group that grows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Expander {
    Random,
    /// The group that helps the most pods.
    MostPods,
    /// The group whose new nodes have the least CPU and memory left.
    LeastWaste,
    /// The group that needs the fewest new nodes.
    LeastNodes,
    /// The group with the highest [`Group::priority`].
    Priority,
}

/// Machines of one kind, whose number the autoscaler changes.
#[derive(Clone, PartialEq, Debug)]
pub struct Group {
    pub name: Name,
    /// The nodes that the group has from the start.
    pub members: Members,
    pub min: usize,
    pub max: usize,
    pub priority: i32,
    /// Time from the order of a machine to the start of its kubelet.
    pub boot: Duration,
    /// A new machine, without its name.
    pub machine: NodeSpec,
    /// The node of such a machine.
    pub node: Arc<Node>,
}

#[derive(Clone, PartialEq, Debug)]
pub enum Members {
    Labelled(Selector),
    /// The beginning of the nodes' names.
    Named(Name),
}

/// The label of machines that the autoscaler has added. Clouds have one as well, such as `eks.amazonaws.com/nodegroup`.
pub(crate) const GROUP: &str = "wavetank.dev/node-group";

impl Settings {
    pub fn new(groups: Vec<Group>, setup: &Setup) -> Self {
        Settings {
            groups,
            expanders: vec![Expander::LeastWaste],
            scan_interval: Duration::from_secs(10),
            max_nodes_total: 0,
            max_node_provision_time: Duration::from_secs(900),
            max_total_unready_percentage: 45,
            scale_down_enabled: true,
            scale_down_delay_after_add: Duration::from_secs(600),
            scale_down_unneeded_time: Duration::from_secs(600),
            scale_down_unready_time: Duration::from_secs(1_200),
            scale_down_utilization_threshold: 500,
            skip_nodes_with_system_pods: true,
            skip_nodes_with_local_storage: true,
            seed: setup.seed.0,
            calendar: setup.calendar,
        }
    }

    /// The calendar's time, which objects have.
    pub(crate) fn wall(&self, now: Instant) -> Instant {
        now.moved(self.calendar)
    }

    /// The position of the group that a node belongs to.
    pub(crate) fn group_of(&self, node: &Node) -> Option<usize> {
        let labels: &Labels = &node.meta.labels;
        if let Some(name) = labels.get(GROUP) {
            return self.groups.iter().position(|group| group.name == *name);
        }
        self.groups.iter().position(|group| match &group.members {
            Members::Labelled(selector) => selector.matches(labels),
            Members::Named(beginning) => node.meta.name.starts_with(&**beginning),
        })
    }
}

impl Expander {
    /// The spelling of `--expander`.
    pub fn named(name: &str) -> Option<Self> {
        Some(match name {
            "random" => Expander::Random,
            "most-pods" => Expander::MostPods,
            "least-waste" => Expander::LeastWaste,
            "least-nodes" => Expander::LeastNodes,
            "priority" => Expander::Priority,
            _ => return None,
        })
    }
}
