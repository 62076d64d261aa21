//! The pods that later steps take from a workload while the work of one step is still under way.
//!
//! Whether a later fault meets the workload at all may depend on placement. So the earlier step is described as if the
//! workload had kept these pods.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use wavetank_reports::account::{Nanos, Pods, Reason, RolloutState, Steps, Workload};

use super::falls::{Falls, count_falls};
use super::spans::{self, Span};
use super::workloads::is_rolling;

/// Pods that are lost in one instant.
pub(super) struct Loss {
    count: i64,
    /// Whether they are back before those of the earlier step, which stay on a lost node for minutes.
    is_brief: bool,
}

/// The losses after a span that other steps have caused, by their instants.
pub(super) fn find(workload: &Workload, span: &Span, of_faults: &Falls) -> BTreeMap<Nanos, Loss> {
    let period = &span.period;
    let falls = count_falls(workload).split_off(&period.end);
    let on_lost_nodes = spans::count_on_lost_nodes(workload, period.end..Nanos::MAX);
    let has_lost_node = !spans::count_on_lost_nodes(workload, period.clone()).is_empty()
        || span.count_stranded(of_faults, period.clone()) > 0;
    let removals = list_removals(workload, period);

    let mut losses = BTreeMap::new();
    for at in falls.keys().chain(on_lost_nodes.keys()).copied() {
        if !workload.pods.at(at).is_some_and(|pods| pods.desired.is_none() || pods.is_short()) {
            continue;
        }
        // Without a removal or a fault, it is a new pod that restarts once or twice.
        let of_other_step = of_faults.get(&at).filter(|fall| fall.step != span.step);
        if let Some(count) = on_lost_nodes.get(&at) {
            losses.insert(at, Loss { count: *count, is_brief: false });
        } else if removals.get(&at).map_or(of_other_step.is_some(), |is_own| !is_own) {
            let is_brief = has_lost_node && !of_other_step.is_some_and(|fall| fall.is_stranded);
            losses.insert(at, Loss { count: falls[&at], is_brief });
        }
    }
    losses
}

/// The instants at which pods were removed, each with whether that continues the work of the period.
fn list_removals(workload: &Workload, period: &Range<Nanos>) -> BTreeMap<Nanos, bool> {
    let last = period.end - 1;
    let mut instants = BTreeMap::new();
    for (reason, removals) in workload.removals.iter().filter(|(reason, _)| reason.is_trigger()) {
        let is_own = match reason {
            Reason::Deleted => spans::template_changes(workload, last) > 0 && is_rolling(workload, last),
            // Such a reason names the node of a drain, or the workload that preempts.
            _ => removals.iter().any(|removal| period.contains(&removal.at)),
        };
        instants.extend(removals.iter().map(|removal| (removal.at, is_own)));
    }
    instants
}

/// The workload without these losses, and without the other troubles from `cut` on, which belong to later steps.
pub(super) fn leave_out(
    workload: &Workload,
    losses: &BTreeMap<Nanos, Loss>,
    period: &Range<Nanos>,
    cut: Nanos,
) -> Workload {
    let mut spared = workload.clone();
    spared.pods = add_lost_pods(&workload.pods, losses, cut);
    for (reason, removals) in &mut spared.removals {
        // A later drain also evicts pods that are still starting, which is no loss.
        let is_later_drain = matches!(reason, Reason::Evicted { .. }) && removals.iter().all(|it| it.at >= cut);
        removals.retain(|removal| !is_later_drain && !losses.contains_key(&removal.at));
    }
    for instants in spared.restarts.values_mut() {
        instants.retain(|at| *at < cut);
    }
    for instants in spared.failed_evictions.values_mut() {
        instants.retain(|at| *at <= cut);
    }
    for waits in spared.waits.values_mut() {
        waits.retain(|wait| wait.from < cut);
        for wait in waits.iter_mut().filter(|wait| wait.to.is_none_or(|to| to > cut)) {
            wait.to = Some(cut + 1);
        }
    }

    // The controller also waits for the pods that were added. Only for a new template does its word count, because
    // nothing else shows that such a pod would have got ready.
    if !is_rolling(workload, period.end - 1) {
        spared.rollout = Steps::default();
        for (at, mut rollout) in workload.rollout.changes().iter().copied() {
            if at >= period.start && rollout.state == RolloutState::Waiting {
                rollout.state = RolloutState::Complete;
            }
            spared.rollout.append(at, rollout);
        }
    }
    spared
}

/// Pods come back in the order in which they were lost, except those that are lost only briefly.
fn add_lost_pods(real: &Steps<Pods>, losses: &BTreeMap<Nanos, Loss>, cut: Nanos) -> Steps<Pods> {
    let mut steps = Steps::default();
    for (at, pods) in real.changes_in(0..cut) {
        steps.append(*at, *pods);
    }

    let changes = real.changes_in(cut..Nanos::MAX).iter().map(|(at, _)| at);
    let instants: BTreeSet<Nanos> = changes.chain(losses.keys()).copied().collect();
    let mut before = steps.last().map_or(0, |pods: &Pods| pods.available);
    let mut lasting: i64 = 0;
    let mut brief: i64 = 0;
    for at in instants {
        let pods = real.at(at).expect("a workload that changes or loses pods exists");
        brief -= (pods.available - before).clamp(0, brief);
        before = pods.available;
        match losses.get(&at) {
            Some(loss) if loss.is_brief => brief += loss.count,
            Some(loss) => lasting += loss.count,
            None => {}
        }

        let missing = pods.desired.map_or(i64::MAX, |desired| (desired - pods.available).max(0));
        steps.set(at, Pods::new(pods.desired, pods.available + missing.min(lasting + brief)));
    }
    steps
}
