//! Finds the workloads that race for the last room after a failure.
//!
//! Chance decides where pods run and which of them comes last, and a few seeds show only some of the outcomes.

use std::collections::BTreeMap;

use verdict::{Finding, Level, Reason, Subject};
use wavetank_engine::objects::Pod;
use wavetank_reports::account::NodeRefusal;

use crate::side::{Found, Side};
use crate::survey::competes_for_room;

/// Another workload that is down after a failure of this kind until it gets room, and so could wait in place of the
/// workload of `found`. `pods` has one pod of each workload.
pub(super) fn find_rival(found: Found<'_>, side: &Side<'_>, pods: &BTreeMap<&Subject, &Pod>) -> Option<Subject> {
    let finding = found.finding();
    let lacking = list_lacking(finding);
    if lacking.is_empty() {
        return None;
    }
    let waiting = pods.get(&finding.who)?;

    for other in side.survey.findings(found.tried.failure.kind) {
        let Some(pod) = pods.get(&other.who) else { continue };
        let always_wins = pod.spec.terms.preempts && pod.priority() > waiting.priority();
        let competes = !always_wins && lacking.iter().any(|resource| needs_resource(pod, resource));
        if other.who != finding.who && competes && is_down_until_placed(other) {
            return Some(other.who.clone());
        }
    }
    None
}

/// The resources for which a pod waits. None if a node has room, and only a rule or a volume keeps the pod from it.
fn list_lacking(finding: &Finding) -> Vec<String> {
    let mut lacking = Vec::new();
    for reason in &finding.reasons {
        let Reason::NoRoom { message, .. } = reason else { continue };
        // The scheduler looks at resources before it looks at volumes and at other pods.
        for refusal in NodeRefusal::all_in(message) {
            match refusal {
                NodeRefusal::Insufficient(resource) => lacking.push(resource),
                NodeRefusal::PodAntiAffinity | NodeRefusal::UnreachableVolume => return Vec::new(),
                NodeRefusal::Other(text) if text.contains("topology spread") => return Vec::new(),
                _ => {}
            }
        }
    }
    lacking
}

fn needs_resource(pod: &Pod, resource: &str) -> bool {
    let requests = &pod.spec.terms.requests.effective;
    match resource {
        "cpu" => requests.cpu > 0,
        "memory" => requests.memory > 0,
        "ephemeral-storage" => requests.ephemeral > 0,
        "pods" => true,
        "volumes" => !pod.spec.terms.claims.is_empty(),
        _ => requests.scalar(resource) > 0,
    }
}

/// A workload that stays down with any amount of room has nothing to lose.
fn is_down_until_placed(finding: &Finding) -> bool {
    let lacks_pods = finding.level == Level::Outage && !finding.has_gap() && !finding.loses_data();
    let recovers = !finding.until_end && !finding.until_nodes_return;
    lacks_pods && finding.accepted.is_none() && (recovers || competes_for_room(finding))
}
