//! The remedies for requests that go to a pod which does not listen: a readiness probe, and a preStop hook.

use serde_json::{Value, json};
use verdict::{Finding, Reason};
use wavetank_reports::account::Gap;

use super::facts::{Facts, items};
use super::rules::unless_managed;
use super::workload::Proposal;
use crate::patch::{Action, Change, Target};

/// A hook waits so much longer than requests keep arriving. [s]
const MARGIN: u64 = 3;
/// The time that a program gets to finish its requests after the hook: most of the default grace period. [s]
const SHUTDOWN: u64 = 25;

/// One change for all gaps of a workload, because each change of its template is a rollout.
pub(super) fn propose(findings: &[Finding], facts: &Facts) -> Vec<Proposal> {
    let gaps = findings.iter().flat_map(|finding| &finding.reasons).filter_map(|reason| match reason {
        Reason::NotListening { gap } => Some(gap),
        _ => None,
    });
    let Some((who, workload)) = findings.first().and_then(|first| Some((&first.who, facts.object(&first.who)?))) else {
        return Vec::new();
    };

    let (mut changes, mut proposals) = (Vec::new(), Vec::new());
    for gap in gaps {
        match close_gap(gap, &workload["spec"]["template"]["spec"]) {
            Some((pod, note)) => {
                let object = Target { api_version: "apps/v1".to_owned(), who: who.clone() };
                let action = Action::Edit { object, fields: json!({"spec": {"template": {"spec": pod}}}) };
                changes.push(Change { action, notes: vec![note] });
            }
            None if matches!(gap, Gap::AtStart { .. }) => proposals.push(Proposal::advise("add a readiness probe")),
            None => proposals.push(Proposal::advise("let a preStop hook wait until no more requests arrive")),
        }
    }
    proposals.extend((!changes.is_empty()).then(|| unless_managed(Proposal::Try(changes), facts)));
    proposals
}

/// The fields to merge into the spec of the pod, and what they do. `None` if the manifest does not show enough.
fn close_gap(gap: &Gap, pod: &Value) -> Option<(Value, String)> {
    let find = |name: &str| items(&pod["containers"]).find(|container| container["name"] == name);
    match gap {
        Gap::AtStart { container, .. } => {
            let ports = items(&find(container)?["ports"]).filter(|port| port["protocol"] == "TCP");
            let port = ports.map(|port| &port["containerPort"]).next()?;
            let probe = json!({"name": container, "readinessProbe": {"tcpSocket": {"port": port}, "periodSeconds": 5}});
            Some((json!({"containers": [probe]}), format!("a readiness probe at port {port}")))
        }
        Gap::AtStop { container, lag, .. } => {
            let hook = &find(container)?["lifecycle"]["preStop"];
            let seconds = lag.div_ceil(1_000_000_000) + MARGIN;
            let waits = json!({"name": container, "lifecycle": {"preStop": {"sleep": {"seconds": seconds}}}});
            let mut fields = json!({"containers": [waits]});
            if pod["terminationGracePeriodSeconds"].as_u64().is_some_and(|grace| grace < seconds + MARGIN) {
                fields["terminationGracePeriodSeconds"] = (seconds + SHUTDOWN).into();
            }
            // A command of the team's own is not replaced.
            (hook.is_null() || hook["sleep"].is_object())
                .then(|| (fields, format!("a preStop hook that waits {seconds}s")))
        }
        _ => None,
    }
}
