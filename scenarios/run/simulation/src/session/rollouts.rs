//! Decides how long a cluster is given to settle: ten minutes, and beyond that as long as a rollout makes progress.

use std::collections::BTreeMap;

use objects::promotion::Promotion;
use serde_json::Value;
use wavetank_engine::objects::{Object, json};
use wavetank_reports::account::{RolloutState, Workload};

use super::{Nanos, Session};

const SECOND: Nanos = 1_000_000_000;
/// The least time, and that in which a rollout must take its next step: the default of `progressDeadlineSeconds`.
pub(super) const PATIENCE: Nanos = 600 * SECOND;
/// The most that a workload's own settings make of it.
const MAX_PATIENCE: Nanos = 4 * 3_600 * SECOND;
/// Time between two looks. By the first, a workload's status is that of its new template.
const LOOK: Nanos = 30 * SECOND;

pub struct Settling {
    began: Nanos,
    /// By the index of the workload in the account.
    rollouts: BTreeMap<usize, Progress>,
}

struct Progress {
    /// The most updated pods, and the most available ones with those. Pods that crash and return do not raise it.
    best: (i64, i64),
    at: Nanos,
    patience: Nanos,
}

impl Settling {
    pub fn new(session: &Session) -> Self {
        Settling { began: session.now(), rollouts: BTreeMap::new() }
    }

    /// The time to run until; `None` once the cluster has settled.
    pub fn next_look(&mut self, session: &Session) -> Option<Nanos> {
        let now = session.now();
        let mut end = self.began + PATIENCE;
        if now == self.began {
            return Some(now + LOOK);
        }

        for (index, workload) in session.observer.account.workloads.iter().enumerate() {
            let Some(object) = &session.observer.owners[index].object else { continue };
            end = end.max(find_end_of_stable_pods(workload, object).unwrap_or(0));
            let Some(reached) = under_way(workload) else { continue };

            let first = || Progress { best: reached, at: self.began, patience: patience(object) };
            let progress = self.rollouts.entry(index).or_insert_with(first);
            if reached > progress.best {
                progress.best = reached;
                progress.at = now;
            }
            end = end.max(progress.at + progress.patience);
        }
        (now < end).then(|| end.min(now + LOOK))
    }
}

/// When the pods have gone that an Argo Rollout keeps after it is complete. They would hide what the new ones lack.
fn find_end_of_stable_pods(workload: &Workload, object: &Object) -> Option<Nanos> {
    let promotion = Promotion::read(object.meta().annotation(Promotion::ANNOTATION))?;
    let changes = workload.rollout.changes();
    let template = changes.last()?.1.template_changes;
    let (at, _) =
        changes.iter().find(|(_, it)| it.template_changes == template && it.state == RolloutState::Complete)?;
    (template > 0).then(|| at + (Nanos::from(promotion.delay) * SECOND).min(MAX_PATIENCE) + 2 * LOOK)
}

/// The updated and the available pods of a workload that has got new pods, and is not complete.
fn under_way(workload: &Workload) -> Option<(i64, i64)> {
    let rollout = workload.rollout.last()?;
    let is_open = matches!(rollout.state, RolloutState::Updating | RolloutState::Waiting);
    let has_begun = rollout.template_changes > 0 || !workload.created.is_empty();
    (is_open && has_begun).then_some((rollout.updated, workload.pods.last()?.available))
}

/// The time that a workload's settings allow for replacing one pod.
pub(super) fn patience(workload: &Object) -> Nanos {
    let seconds = |value: &Value| value.as_u64().unwrap_or(0).min(MAX_PATIENCE / SECOND);
    let start = |container: &Value| {
        let probe = &container["startupProbe"];
        let delay =
            seconds(&probe["initialDelaySeconds"]) + seconds(&container["readinessProbe"]["initialDelaySeconds"]);
        delay + seconds(&probe["periodSeconds"]) * seconds(&probe["failureThreshold"])
    };

    let spec = &json::to_json(workload)["spec"];
    let pod = &spec["template"]["spec"];
    let slowest = pod["containers"].as_array().into_iter().flatten().map(start).max().unwrap_or(0);
    let step = seconds(&pod["terminationGracePeriodSeconds"]) + slowest + seconds(&spec["minReadySeconds"]);

    // Twice, for pulls and for the periods of probes.
    let allowed = (2 * step).max(seconds(&spec["progressDeadlineSeconds"]));
    (allowed * SECOND).clamp(PATIENCE, MAX_PATIENCE)
}
