//! Whether the faults of machines have met pods, and whether the cluster had time to notice them.

use diagnostics::Diagnostic;
use wavetank_engine::faults::Fault;
use wavetank_engine::objects::{Key, Kind};
use wavetank_engine::process::Process;
use wavetank_engine::world::faults::Struck;
use wavetank_reports::account::Reason;

use super::coverage::has_running_traffic;
use super::evidence::Evidence;
use crate::duration;
use crate::session::{Nanos, Session};

/// What the account says about the pods of the user's workloads, except for those that every node has.
#[derive(Default)]
pub(super) struct PodFacts {
    last_created: Option<Nanos>,
    has_lost_any: bool,
    /// Whether any of them is available at the end.
    has_any: bool,
}

impl PodFacts {
    pub fn read(session: &Session) -> Self {
        let mut facts = PodFacts::default();
        for workload in &session.observer.account.workloads {
            if workload.subject.is_per_node() || workload.subject.namespace == "kube-system" {
                continue;
            }
            facts.last_created = facts.last_created.max(workload.created.last().copied());
            facts.has_any |= workload.pods.last().is_some_and(|pods| pods.available > 0);
            facts.has_lost_any |= workload.removals.keys().any(|reason| matches!(reason, Reason::NodeLost { .. }));
        }
        facts
    }
}

/// `began` is the time of the script at which the fault began.
pub(super) fn judge(evidence: &Evidence<'_>, struck: &Struck, began: Nanos) -> Option<Diagnostic> {
    if struck.parts.is_empty() {
        return None;
    }
    find_empty_nodes(evidence, struck, began).or_else(|| find_unnoticed(evidence.session, struck, began))
}

/// A script that takes one node after the other needs to meet pods only once. A later pod has to avoid the node.
fn find_empty_nodes(evidence: &Evidence<'_>, struck: &Struck, began: Nanos) -> Option<Diagnostic> {
    let session = evidence.session;
    let is_worker = |part: &Fault| matches!(part, Fault::NoPower(node) if !is_control_plane(session, *node));
    // For a verdict, an empty node is a result.
    if session.is_followed() || !struck.parts.iter().all(is_worker) {
        return None;
    }
    let pods = evidence.read_pods();
    if pods.has_lost_any || !pods.has_any || pods.last_created? >= began {
        return None;
    }
    let problem = Diagnostic::new(format!("the fault `{}` met no pod: they all run on other nodes", struck.name));
    Some(problem.with_hint("take the node of a pod: `node/${pods(\"deployment/NAME\")[0].node}`"))
}

/// Until a node is marked as not ready, its pods look healthy to every expectation. Only requests notice at once.
fn find_unnoticed(session: &Session, struck: &Struck, began: Nanos) -> Option<Diagnostic> {
    let is_checked = session.effects.coverage.last_check.is_some_and(|at| at > began);
    let is_only_fault = session.world.faults().count() == 1;
    if struck.ended.is_some() || !is_checked || !is_only_fault || has_running_traffic(session) {
        return None;
    }
    // What hangs with a whole machine shows no sooner than its kubelet.
    let is_machine = struck.parts.iter().any(|part| part.find_frozen_node().is_some());
    let counts = |part: &&Fault| !is_machine || matches!(part, Fault::Hangs(Process::Kubelet(_)));
    for part in struck.parts.iter().filter(counts) {
        let node = find_silenced_node(part)?;
        let key = Key::new("", &session.world.setup().nodes[node as usize].name);
        if is_control_plane(session, node) || !session.world.object(Kind::Node, &key)?.as_node()?.ready() {
            return None;
        }
    }

    let lasted = duration::text((session.now() - began) / 1_000_000 * 1_000_000);
    let text = format!("the script ended {lasted} after the fault `{}`, before the cluster noticed it", struck.name);
    Some(
        Diagnostic::new(text)
            .with_hint("the node is still Ready, so wait first: wait(\"node/NAME\", \"Ready=Unknown\")"),
    )
}

fn find_silenced_node(part: &Fault) -> Option<u32> {
    match part {
        Fault::NoPower(node)
        | Fault::Hangs(Process::Kubelet(node))
        | Fault::Down { process: Process::Kubelet(node), .. } => Some(*node),
        _ => None,
    }
}

fn is_control_plane(session: &Session, node: u32) -> bool {
    let key = Key::new("", &session.world.setup().nodes[node as usize].name);
    let object = session.world.object(Kind::Node, &key);
    object.is_some_and(|node| node.meta().labels.contains_key("node-role.kubernetes.io/control-plane"))
}
