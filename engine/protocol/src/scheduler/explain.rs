//! Explanation of one scheduling attempt, as plain data.

use objects::Text;
use objects::meta::Name;

/// Why a pod is in the active queue.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Woken {
    /// It was new.
    Added,
    /// Its scheduling gates were removed.
    Ungated,
    /// An event that may make the pod schedulable for a plugin that rejected it.
    Event {
        /// `NodeAdd`, `AssignedPodDelete`, …
        event: Text,
        /// The plugin that rejected it.
        plugin: Text,
    },
    /// The last attempt failed with an error, and the back-off is over.
    Error,
    /// It was unschedulable for five minutes.
    TimedOut,
    /// Its preemption failed.
    Forced,
    /// It was still backing off, but the active queue was empty. The reason is that of the back-off.
    Early(Box<Woken>),
}

/// One scheduling attempt. Its size is bounded: in clusters of up to [`WHOLE`] nodes all nodes are listed, in larger
/// ones [`SHOWN`] of each sort, with the total number.
#[derive(Clone, PartialEq, Debug)]
pub struct Explanation {
    pub profile: Name,
    /// Number of the attempt, from 1.
    pub attempt: u32,
    pub woken: Woken,
    /// Number of nodes in the cluster; not all need have been evaluated.
    pub nodes: u32,
    /// Number of feasible nodes.
    pub fitting: u32,
    /// The plugins that scored the nodes, with their weights. Empty if there was no choice.
    pub plugins: Vec<(Text, i64)>,
    /// The feasible nodes: the chosen one, then the others by descending total.
    pub scores: Vec<NodeScore>,
    /// The infeasible nodes by filter and reasons, in the order of the plugins.
    pub rejected: Vec<Rejected>,
    /// The plugin that rejected the pod before any node was evaluated, and the reason.
    pub refused: Option<(Text, Text)>,
    /// The nominated node: it becomes feasible once the victims have ended.
    pub nominated: Option<Name>,
    /// The victims on that node, `namespace/name`, highest priority first.
    pub victims: Vec<Name>,
    /// The nodes where preemption helps, the chosen one first.
    pub candidates: Vec<DryRun>,
    /// The nodes where preemption does not help, by reasons.
    pub in_vain: Vec<InVainNodes>,
}

/// The score of a feasible node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeScore {
    pub node: Name,
    /// The sum of the weighted scores.
    pub total: i64,
    /// The score of each plugin, in the order of [`Explanation::plugins`].
    pub raw: Vec<i64>,
    /// The scores normalized to 0..=100.
    pub normalized: Vec<i64>,
}

/// Nodes rejected by one filter for the same reasons.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Rejected {
    pub plugin: Text,
    pub reasons: Vec<String>,
    /// Whether preemption cannot help (`UnschedulableAndUnresolvable`).
    pub unresolvable: bool,
    pub count: u32,
    /// The first of them, in the order of evaluation.
    pub nodes: Vec<Name>,
}

/// The result of a simulated preemption on one node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DryRun {
    pub node: Name,
    /// Number of victims.
    pub victims: u32,
    /// Number of victims whose disruption budget would be violated.
    pub violations: u32,
    /// The highest priority among the victims.
    pub highest: i32,
}

/// Nodes where preemption does not help, for the same reasons.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct InVainNodes {
    pub reasons: Vec<String>,
    pub count: u32,
    /// The first of them.
    pub nodes: Vec<Name>,
}

/// Up to this cluster size an explanation lists every node.
pub const WHOLE: usize = 100;

/// Number of nodes listed per sort in larger clusters.
pub const SHOWN: usize = 20;

impl Woken {
    /// The end of the phrase for [`Woken::Early`].
    pub const EARLY: &str = ", before the end of its back-off";

    /// A short phrase for output.
    pub fn text(&self) -> String {
        match self {
            Woken::Added => "new pod".to_owned(),
            Woken::Ungated => "scheduling gates removed".to_owned(),
            Woken::Event { event, plugin } if plugin.is_empty() => event.to_string(),
            Woken::Event { event, plugin } => format!("{event} (hint of {plugin})"),
            Woken::Error => "retry after an error".to_owned(),
            Woken::TimedOut => "five minutes without a change".to_owned(),
            Woken::Forced => "preemption failed".to_owned(),
            Woken::Early(before) => format!("{}{}", before.text(), Woken::EARLY),
        }
    }
}
