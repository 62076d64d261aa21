//! Which fault has made a pod unavailable, or a node not ready.
//!
//! That may show long after the fault has begun, and after further steps. A fault counts only if it is in force, has
//! the pod or its node as a target, and is of a kind that has this effect.

use std::collections::BTreeMap;
use std::ops::Range;

use wavetank_reports::account::{
    Account, Disturbance, DisturbanceKind, Fault, FaultKind, Nanos, NodeState, Reason, Target, Workload,
};

use super::services::LAG;
use super::{find_step, obstacles, spans};

/// Pods that a fault has made unavailable in one instant.
#[derive(Clone, Copy)]
pub(super) struct Fall {
    pub count: usize,
    /// When the fault has begun, and in which step.
    pub began: Nanos,
    pub step: usize,
    /// Whether their node is no longer ready. They then stay on it until they are evicted.
    pub is_stranded: bool,
}

pub(super) type Falls = BTreeMap<Nanos, Fall>;

/// Finds the faults behind the losses of a run.
pub(super) struct FallFinder<'a> {
    account: &'a Account,
    steps: &'a [Range<Nanos>],
    /// The nodes on which a pod has stopped being ready, by that instant.
    nodes: BTreeMap<Nanos, Vec<&'a str>>,
}

impl<'a> FallFinder<'a> {
    pub fn new(account: &'a Account, steps: &'a [Range<Nanos>]) -> Self {
        let mut nodes: BTreeMap<Nanos, Vec<&str>> = BTreeMap::new();
        for (name, node) in &account.nodes {
            for (at, _) in &node.unready_pods {
                nodes.entry(*at).or_default().push(name);
            }
        }
        FallFinder { account, steps, nodes }
    }

    /// Without the pods on a node that loses power: the account has these as removals in the fault's own instant.
    pub fn list_falls(&self, workload: &Workload) -> Falls {
        let mut falls = Falls::new();
        for (at, count) in count_falls(workload) {
            let nodes = self.nodes.get(&at).map_or(&[][..], Vec::as_slice);
            let silenced = nodes.iter().find_map(|node| find_silencing(self.account, node, at));
            let cause = silenced
                .or_else(|| self.find_eviction(workload, nodes, at))
                .or_else(|| find_disturbance(workload, at).filter(|_| !nodes.is_empty()));
            if let Some(began) = cause {
                let step = find_step(self.steps, began);
                falls.insert(at, Fall { count: count as usize, began, step, is_stranded: silenced.is_some() });
            }
        }
        falls
    }

    /// The start of the fault for which a kubelet ends a pod. The pod may stop being ready before it has ended.
    fn find_eviction(&self, workload: &Workload, unready_on: &[&str], at: Nanos) -> Option<Nanos> {
        let disruptions = workload.removals.iter().filter(|(reason, _)| matches!(reason, Reason::Disrupted { .. }));
        disruptions.flat_map(|(_, all)| all).find_map(|removal| {
            let node = removal.node.as_deref()?;
            let is_same_pod = removal.at == at || removal.at > at && unready_on.contains(&node);
            let evicts = |fault: &Fault| {
                [FaultKind::Pressure, FaultKind::ShutDown].into_iter().any(|kind| strikes_node(fault, kind, node))
            };
            find_fault(self.account, at, removal.at, evicts).filter(|_| is_same_pod)
        })
    }
}

/// By how much the number of available pods falls, by the instant. The pods of a Job also go when they are done.
pub(super) fn count_falls(workload: &Workload) -> BTreeMap<Nanos, i64> {
    let pairs = workload.pods.changes().windows(2).filter(|_| workload.subject.kind != "Job");
    pairs.map(|pair| (pair[1].0, pair[0].1.available - pair[1].1.available)).filter(|(_, fall)| *fall > 0).collect()
}

/// The start of the fault because of which a node is not ready at an instant.
pub(super) fn find_silencing(account: &Account, node: &str, at: Nanos) -> Option<Nanos> {
    use FaultKind::{Down, Hang, NoPower, ShutDown};

    let (since, state) = account.nodes.get(node)?.state.changes_in(0..at + 1).last()?;
    if *state != NodeState::NotReady {
        return None;
    }
    let silences = |fault: &Fault| {
        cuts_from_server(fault, &Target::Kubelet(node.to_owned()))
            || [NoPower, ShutDown, Down, Hang].into_iter().any(|kind| strikes_node(fault, kind, node))
    };
    // The kubelet of a control plane node uses its own server, and any other needs the balancer to reconnect.
    let own = (0..).zip(&account.server_nodes).find(|(_, name)| *name == node).map(|(number, _)| number);
    let takes_server = |fault: &Fault| match own {
        Some(number) => stops_server(account, fault, number),
        None => cuts_from_server(fault, &Target::Outside),
    };
    find_fault(account, *since, *since, silences).or_else(|| find_fault(account, *since, *since, takes_server))
}

/// Whether a fault of links has a client at one end, and an API server at the other.
fn cuts_from_server(fault: &Fault, client: &Target) -> bool {
    // Only a partition knows its sides.
    let is_opposite =
        |it: &Target| fault.cut_off.is_empty() || fault.cut_off.contains(it) != fault.cut_off.contains(client);
    [FaultKind::Partition, FaultKind::BadLink].into_iter().any(|kind| {
        let ends = list_targets(fault, kind);
        ends.contains(client) && ends.iter().any(|it| matches!(it, Target::ApiServer(_)) && is_opposite(it))
    })
}

/// Whether a fault keeps an API server from serving, or the member of etcd on its machine.
fn stops_server(account: &Account, fault: &Fault, number: u8) -> bool {
    use FaultKind::{BadLink, Down, FullDisk, Hang, Partition};

    let has = |kind, target: Target| list_targets(fault, kind).contains(&target);
    let find_successor =
        |member: &u8| account.replaced_members.iter().find(|(old, _)| old == member).map(|(_, new)| *new);
    let stops =
        |member| [Down, Hang, FullDisk, Partition, BadLink].into_iter().any(|kind| has(kind, Target::Etcd(member)));
    [Down, Hang].into_iter().any(|kind| has(kind, Target::ApiServer(number)))
        || std::iter::successors(Some(number), find_successor).any(stops)
}

/// Whether a fault puts the pods of a node out of reach, and so perhaps a DNS server.
pub(super) fn takes_pods_away(fault: &Fault) -> bool {
    use FaultKind::{BadLink, Hang, NoPower, Partition, PodNetwork, Pods, ShutDown};

    let has = |kind| fault.targets.contains_key(&kind);
    let count_nodes = |kind| list_targets(fault, kind).iter().filter(|it| matches!(it, Target::Kubelet(_))).count();
    let is_frozen = has(Hang) && has(Pods);
    is_frozen
        || has(NoPower)
        || has(ShutDown)
        || has(PodNetwork)
        || count_nodes(Partition) > 1
        || count_nodes(BadLink) > 1
}

/// The start of the latest such fault that has begun by one instant, and has not ended before another.
pub(super) fn find_fault(
    account: &Account,
    begun: Nanos,
    lasting: Nanos,
    fits: impl Fn(&Fault) -> bool,
) -> Option<Nanos> {
    let is_in_force = |fault: &Fault| fault.began <= begun && fault.ended.is_none_or(|end| lasting <= end);
    account.faults.iter().rfind(|fault| is_in_force(fault) && fits(fault)).map(|fault| fault.began)
}

fn list_targets(fault: &Fault, kind: FaultKind) -> &[Target] {
    fault.targets.get(&kind).map_or(&[], Vec::as_slice)
}

/// Whether it strikes the machine or its kubelet.
fn strikes_node(fault: &Fault, kind: FaultKind, node: &str) -> bool {
    list_targets(fault, kind).iter().any(|it| matches!(it, Target::Node(name) | Target::Kubelet(name) if name == node))
}

/// The start of what the script has done to the programs of a pod that stops being ready.
fn find_disturbance(workload: &Workload, at: Nanos) -> Option<Nanos> {
    let explains = |disturbance: &&Disturbance| {
        // The kubelet takes a moment to report it. After a rollout, the new template may be the cause.
        let is_in_force = disturbance.began <= at && disturbance.ended.is_none_or(|end| at <= end + LAG);
        is_in_force
            && spans::template_changes(workload, disturbance.began) == spans::template_changes(workload, at)
            && (disturbance.kind != DisturbanceKind::Memory || obstacles::runs_out_of_memory(workload, at))
    };
    workload.disturbances.iter().rfind(explains).map(|disturbance| disturbance.began)
}
