//! The time of a workload that belongs to each step.
//!
//! Whether pods get ready just before or just after the next action is chance. So work that is under way at the end of
//! a step, and finishes without help, still belongs to that step.

use std::ops::Range;

use wavetank_reports::account::{Account, Nanos, RolloutState, Workload};

use super::obstacles;

#[derive(Clone, Debug)]
pub(super) struct Span {
    /// Empty if the work of an earlier step outlasts this one.
    pub period: Range<Nanos>,
    /// The pods on drained or lost nodes, with those of earlier steps that were not replaced by then.
    pub displaced: usize,
}

impl Span {
    pub fn last(&self) -> Nanos {
        self.period.end.saturating_sub(1)
    }
}

pub(super) fn of(workload: &Workload, steps: &[Range<Nanos>], account: &Account) -> Vec<Span> {
    let end_of_run = steps.last().map_or(0, |step| step.end);
    let mut spans: Vec<Span> = Vec::new();
    for step in steps {
        let start = spans.last().map_or(step.start, |span| span.period.end);
        let finished = finish(workload, start..step.end, account).filter(|at| *at < end_of_run);
        let period = start..finished.map_or(step.end.max(start), |at| at + 1);

        let earlier = spans.last().filter(|span| !is_settled(workload, span.last())).map_or(0, |span| span.displaced);
        spans.push(Span { displaced: earlier + displaced(workload, &period), period });
    }
    spans
}

/// Whether it has the pods that it should have, or has done its work.
pub(super) fn is_settled(workload: &Workload, at: Nanos) -> bool {
    let Some(pods) = workload.pods.at(at) else { return true };
    let is_job = workload.subject.kind == "Job";
    let state = workload.rollout.at(at).map(|rollout| rollout.state);
    match pods.desired {
        Some(desired) if is_job => desired == 0,
        Some(desired) => {
            pods.available == desired && matches!(state, None | Some(RolloutState::Complete | RolloutState::Deleted))
        }
        None => {
            let ends = workload.completed.iter().copied().chain(removals(workload));
            pods.available > 0 && !is_job || latest(ends, at) > latest(workload.created.iter().copied(), at)
        }
    }
}

pub(super) fn removals(workload: &Workload) -> impl Iterator<Item = Nanos> {
    workload.removals.values().flatten().map(|removal| removal.at)
}

/// The last of some instants that is not after `until`.
pub(super) fn latest(instants: impl Iterator<Item = Nanos>, until: Nanos) -> Option<Nanos> {
    instants.filter(|at| *at <= until).max()
}

pub(super) fn template_changes(workload: &Workload, at: Nanos) -> u32 {
    workload.rollout.at(at).map_or(0, |rollout| rollout.template_changes)
}

/// The number of pods that had to go because of the node that they were on.
pub(super) fn displaced(workload: &Workload, period: &Range<Nanos>) -> usize {
    let removals = workload.removals.iter().filter(|(reason, _)| reason.is_caused_by_node()).flat_map(|(_, all)| all);
    removals.filter(|removal| period.contains(&removal.at)).count()
}

/// When the work finishes that is under way at the end of a period; `None` if there is none, or if it needs help.
fn finish(workload: &Workload, period: Range<Nanos>, account: &Account) -> Option<Nanos> {
    let last = period.clone().next_back().filter(|last| !is_settled(workload, *last))?;
    let attempts = workload.created.iter().chain(workload.refusals.values().flatten());
    let has_begun = attempts.copied().chain(removals(workload)).any(|at| period.contains(&at));
    if !has_begun || obstacles::is_stuck(workload, last) {
        return None;
    }

    let pods = workload.pods.changes_in(period.end..Nanos::MAX).iter().map(|(at, _)| *at);
    let rollout = workload.rollout.changes_in(period.end..Nanos::MAX).iter().map(|(at, _)| *at);
    let instants = pods.chain(rollout).chain(workload.completed.iter().copied());
    let settled = instants.filter(|at| *at > last && is_settled(workload, *at)).min()?;

    let desired = |at| workload.pods.at(at).and_then(|pods| pods.desired).filter(|_| workload.subject.kind != "Job");
    let goal = |at| (desired(at), template_changes(workload, at));
    let mut repairs = account.faults.iter().filter(|fault| fault.began <= last).filter_map(|fault| fault.ended);
    (goal(last) == goal(settled) && !repairs.any(|at| last < at && at <= settled)).then_some(settled)
}
