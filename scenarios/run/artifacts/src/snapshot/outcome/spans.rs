//! The time of a workload that belongs to each step.
//!
//! Whether pods get ready just before or just after the next action is chance. So work that is under way at the end of
//! a step, and finishes without help, still belongs to that step. What a later step takes away belongs to that one.

use std::collections::BTreeMap;
use std::ops::Range;

use wavetank_reports::account::{Account, Nanos, Pods, Reason, RolloutState, Steps, Workload};

use super::{later_losses, obstacles};

/// Which step gets a loss that happens while the work of an earlier step is under way.
pub(in crate::snapshot) enum Filing {
    /// The step that has caused it. With the instants of the script's faults.
    ByCause(Vec<Nanos>),
    /// The earlier step, as in the formats 3 and 4.
    UnderEarlierStep,
}

#[derive(Clone, Debug)]
pub(super) struct Span {
    /// Empty if the work of an earlier step outlasts this one.
    pub period: Range<Nanos>,
    /// The pods on drained or lost nodes, with those of earlier steps that were not replaced by then.
    pub displaced: usize,
    /// If not, it follows [`Filing::UnderEarlierStep`].
    is_by_cause: bool,
    /// If a later step takes pods before the work of this one has finished: the workload without that loss, and the
    /// span in which the work then finishes.
    spared: Option<Box<(Workload, Span)>>,
    /// The pods of the `spared` workload of the step before. That step has the time in which they are missing.
    earlier_pods: Option<Steps<Pods>>,
}

impl Span {
    pub fn last(&self) -> Nanos {
        self.period.end.saturating_sub(1)
    }

    /// The workload and the span from which the lines of this step are made.
    pub fn without_later_losses<'a>(&'a self, workload: &'a Workload) -> (&'a Workload, &'a Span) {
        self.spared.as_deref().map_or((workload, self), |(workload, span)| (workload, span))
    }

    /// Whether pods are stuck up to an instant. A script that has waited for them goes on in the instant in which their
    /// wait ends, and then they are not.
    pub fn is_stuck_until(&self, workload: &Workload, end: Nanos) -> bool {
        let is_stuck = |at| obstacles::is_stuck(workload, at);
        end.checked_sub(1).is_some_and(is_stuck) && (!self.is_by_cause || is_stuck(end))
    }

    /// When lost nodes have taken pods, and how many, up to the end of this span. The number of available pods need not
    /// fall then: a pod may be starting, or may get ready in the same instant. Stuck pods would be missing anyway.
    pub fn list_node_losses(&self, workload: &Workload) -> BTreeMap<Nanos, i64> {
        let mut losses = count_on_lost_nodes(workload, 0..self.period.end);
        losses.retain(|at, _| {
            let is_stuck = self.is_stuck_until(workload, *at) || obstacles::is_flapping(workload, at.saturating_sub(1));
            self.is_by_cause && !is_stuck
        });
        losses
    }

    /// Whether pods are still stuck from an earlier step, and no rollout replaces them. After a repair, they wait for
    /// the end of a back-off that doubles, so chance decides whether that takes seconds or minutes.
    pub fn awaits_retry(&self, workload: &Workload) -> bool {
        let Some(before) = self.period.start.checked_sub(1) else { return false };
        // The pods of a lost node are missing for longer than any back-off.
        let has_lost_node = self.is_by_cause && !count_on_lost_nodes(workload, self.period.clone()).is_empty();
        let is_stuck = !is_settled(workload, before) && self.is_stuck_until(workload, self.period.start);
        (is_stuck && !has_lost_node || obstacles::is_flapping(workload, before)) && !self.has_rollout(workload)
    }

    /// How much of a period with only `available` pods is not counted for the step before.
    pub fn measure_own_time(&self, period: Range<Nanos>, available: i64) -> Nanos {
        match &self.earlier_pods {
            Some(earlier) => earlier.time_with(period, |pods| pods.available > available).unwrap_or(0),
            None => period.end.saturating_sub(period.start),
        }
    }

    pub fn has_rollout(&self, workload: &Workload) -> bool {
        template_changes(workload, self.last()) > template_changes(workload, self.period.start.saturating_sub(1))
    }

    /// The same span with another end. `displaced` must have only the pods of earlier steps so far.
    fn end_at(&self, workload: &Workload, end: Nanos) -> Span {
        let period = self.period.start..end;
        Span { displaced: self.displaced + displaced(workload, &period), period, ..self.clone() }
    }
}

pub(super) fn of(workload: &Workload, steps: &[Range<Nanos>], account: &Account, filing: &Filing) -> Vec<Span> {
    let end_of_run = steps.last().map_or(0, |step| step.end);
    let mut spans: Vec<Span> = Vec::new();
    for step in steps {
        let start = spans.last().map_or(step.start, |span| span.period.end);
        let earlier = spans.last().filter(|span| !is_settled(workload, span.last())).map_or(0, |span| span.displaced);
        let is_by_cause = matches!(filing, Filing::ByCause(_));
        let before = spans.iter().rfind(|span| !span.period.is_empty());
        let earlier_pods = before.and_then(|span| span.spared.as_ref()).map(|spared| spared.0.pods.clone());
        let period = start..step.end.max(start);
        let own = Span { period, displaced: earlier, is_by_cause, spared: None, earlier_pods };
        let find_end =
            |workload: &Workload| finish(workload, &own, account).filter(|at| *at < end_of_run).map(|at| at + 1);

        let losses = match filing {
            Filing::ByCause(faults) if !own.period.is_empty() && !is_settled(workload, own.last()) => {
                later_losses::find(workload, &own.period, faults)
            }
            _ => BTreeMap::new(),
        };
        let Some(first_loss) = losses.keys().next().copied() else {
            spans.push(own.end_at(workload, find_end(workload).unwrap_or(own.period.end)));
            continue;
        };

        let cut = steps[steps.partition_point(|step| step.start <= first_loss) - 1].start;
        let spared = later_losses::leave_out(workload, &losses, &own.period, cut);
        spans.push(match find_end(&spared) {
            Some(end) if end > first_loss => {
                let whole = own.end_at(&spared, end);
                Span { spared: Some(Box::new((spared, whole))), ..own.end_at(workload, cut) }
            }
            // A loss after the work has finished changes nothing.
            Some(end) => own.end_at(workload, find_end(workload).filter(|real| *real <= first_loss).unwrap_or(end)),
            None => own.end_at(workload, own.period.end),
        });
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

/// The instants within a period at which nodes with its pods have lost power, each with the number of these pods.
pub(super) fn count_on_lost_nodes(workload: &Workload, period: Range<Nanos>) -> BTreeMap<Nanos, i64> {
    let lost = workload.removals.iter().filter(|(reason, _)| matches!(reason, Reason::NodeLost { .. }));
    let mut counts = BTreeMap::new();
    for removal in lost.flat_map(|(_, all)| all).filter(|removal| period.contains(&removal.at)) {
        *counts.entry(removal.at).or_default() += 1;
    }
    counts
}

/// When the work finishes that is under way at the end of a span; `None` if there is none, or if it needs help.
fn finish(workload: &Workload, span: &Span, account: &Account) -> Option<Nanos> {
    let period = &span.period;
    let last = period.clone().next_back().filter(|last| !is_settled(workload, *last))?;
    let attempts = workload.created.iter().chain(workload.refusals.values().flatten());
    let has_begun = attempts.copied().chain(removals(workload)).any(|at| period.contains(&at));
    if !has_begun || span.is_stuck_until(workload, period.end) {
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
