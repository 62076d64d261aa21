//! The workloads that a change deletes. That is taken as intended, unless the manifests still have their Service.

use std::collections::BTreeSet;

use serde_json::Value;
use simulation::policy::pattern;
use verdict::{Effect, Finding, FindingName, Level, Reason, Subject, Verdict};
use wavetank_engine::kernel::sort::SharedSort;
use wavetank_engine::objects::selector::Selector;
use wavetank_engine::objects::{Kind, Labels, labels};
use what_if::cluster::Fork;
use what_if::delivery::Delivery;
use what_if::question::manifests::subject;

/// A finding for each Service of the manifests that loses its last pods with a deleted workload.
pub(crate) fn abandoned_services(
    delivery: &Delivery,
    deleted: &BTreeSet<Subject>,
    old: &Fork,
    new: &Fork,
) -> Vec<Finding> {
    let removed = Vec::from_iter(delivery.base.iter().filter(|it| deleted.contains(&subject(it))));
    let abandoned = |service: &Value| {
        let who = subject(service);
        let wanted = Some(labels_of(&service["spec"]["selector"])).filter(|it| !it.is_empty())?;
        let selector = Selector::from_labels(&wanted);
        let selects = |workload: &&Value| {
            let own = labels_of(&workload["spec"]["template"]["metadata"]["labels"]);
            subject(workload).namespace == who.namespace && selector.matches(&own)
        };
        let has_pods = |fork: &Fork| {
            let pods = fork.session().world().objects(Kind::Pod);
            let mut staying = pods.iter().map(|pod| pod.meta()).filter(|pod| !pod.deleting());
            staying.any(|pod| *pod.namespace == *who.namespace && selector.matches(&pod.labels))
        };
        if !removed.iter().any(selects) || !has_pods(old) || has_pods(new) {
            return None;
        }

        let mut finding =
            Finding::lasting(&who, Effect::Down, vec![Reason::Selector { selector: selector.to_string() }]);
        finding.name = FindingName::ServiceSelectsNothing;
        Some(finding)
    };
    delivery.manifests.iter().filter(|it| it["kind"] == "Service").filter_map(abandoned).collect()
}

/// Replaces the findings that only say that a workload was deleted by those about its Services. One whose pods were
/// preempted is gone too, but not as intended.
pub(crate) fn judge(verdict: &mut Verdict, deleted: &BTreeSet<Subject>, abandoned: &[Finding]) {
    let is_intended = |why: &Reason| matches!(why, Reason::Deleted | Reason::ScaledToZero);
    let stays = |finding: &Finding| {
        let is_deleted = deleted.contains(&finding.who) && finding.reasons.iter().any(is_intended);
        !is_deleted && abandoned.iter().all(|service| service.who != finding.who)
    };
    verdict.findings.retain(stays);
    verdict.accepted.retain(stays);

    for mut finding in abandoned.iter().cloned() {
        let name = pattern::name(&finding.who);
        let mut exceptions = verdict.exceptions.iter_mut();
        if let Some(exception) = exceptions.find(|it| it.covers(&finding) && pattern::matches(&it.object, &name)) {
            exception.is_used = true;
            finding.accepted = Some(exception.reason.clone());
            verdict.accepted.push(finding);
        } else {
            verdict.findings.push(finding);
        }
    }
    verdict.findings.shared_sort_by(|a, b| a.by_harm(b));
    verdict.level = verdict.findings.first().map_or(Level::Safe, |worst| worst.level);
}

fn labels_of(map: &Value) -> Labels {
    labels::from_api(serde_json::from_value(map.clone()).ok().as_ref())
}
