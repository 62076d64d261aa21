//! The time of a workload that belongs to each step.
//!
//! Whether pods get ready just before or just after the next action is chance. So work that is under way at the end of
//! a step, and finishes without help, still belongs to that step. What a later step takes away belongs to that one.
//! What a fault takes away only after further steps belongs to the step of the fault.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use wavetank_reports::account::{Account, Nanos, Pods, Reason, RolloutState, Steps, Workload};

use super::falls::Falls;
use super::{later_losses, obstacles};

/// Which step gets a loss, and which losses get a time.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::snapshot) enum Filing {
    /// The step that has caused it.
    ByCause,
    /// As in the formats 3 and 4: the step in which it shows, or an earlier one whose work is still under way. Pods
    /// that are stuck or in a crash loop have no time, and a pod that hangs counts as a cut link.
    UnderEarlierStep,
}

#[derive(Clone, Debug)]
pub(super) struct Span {
    pub step: usize,
    /// Empty if the work of an earlier step outlasts this one.
    pub period: Range<Nanos>,
    /// The instant from which its times count, so that they leave out the back-off after a repair. `None` if that
    /// cannot be left out.
    pub timed_from: Option<Nanos>,
    /// The pods that had to leave drained or lost nodes, with those of earlier steps that were not replaced by then.
    removed: usize,
    /// The same for those that became unavailable with their node. They are removed too, if that lasts.
    stranded: usize,
    /// If not, it follows [`Filing::UnderEarlierStep`].
    pub is_by_cause: bool,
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

    /// The number of pods that it has lost because of the node that they were on.
    pub fn count_displaced(&self) -> usize {
        self.removed.max(self.stranded)
    }

    /// The pods that the faults of this step have stranded on their nodes within a period.
    pub fn count_stranded(&self, falls: &Falls, period: Range<Nanos>) -> usize {
        let own = falls.range(period).filter(|(_, fall)| fall.is_stranded && fall.step == self.step);
        own.map(|(_, fall)| fall.count).sum()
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

    fn find_start_of_times(&self, workload: &Workload) -> Option<Nanos> {
        let start = self.period.start;
        let available = |at| workload.pods.at(at).map(|pods| pods.available);
        if !self.awaits_retry(workload) {
            Some(start)
        } else if !self.is_by_cause {
            None
        } else if obstacles::is_flapping(workload, self.last()) {
            Some(start)
        } else if is_settled(workload, self.last()) {
            Some(obstacles::find_last_retry(workload, &self.period).unwrap_or(start))
        } else {
            // If no pod has come back, the trouble has lasted for the whole span.
            (available(self.last()) <= available(start - 1)).then_some(start)
        }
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

    /// The same span with another end. It must have counted only the displaced pods of earlier steps so far.
    fn end_at(&self, workload: &Workload, falls: &Falls, end: Nanos) -> Span {
        let period = self.period.start..end;
        let removed = self.removed + displaced(workload, &period);
        let stranded = self.stranded + self.count_stranded(falls, period.clone());
        let span = Span { removed, stranded, period, ..self.clone() };
        Span { timed_from: span.find_start_of_times(workload), ..span }
    }
}

/// The spans in the order of time.
pub(super) fn of(
    workload: &Workload,
    falls: &Falls,
    steps: &[Range<Nanos>],
    account: &Account,
    filing: Filing,
) -> Vec<Span> {
    let end_of_run = steps.last().map_or(0, |step| step.end);
    let is_by_cause = filing == Filing::ByCause;
    let turns = list_turns(steps, falls);
    let mut spans: Vec<Span> = Vec::new();
    for (index, (start, step)) in turns.iter().copied().enumerate() {
        let start = spans.last().map_or(start, |span| span.period.end);
        let period = start..turns.get(index + 1).map_or(end_of_run, |(next, _)| *next).max(start);
        let unfinished = spans.last().filter(|span| !is_settled(workload, span.last()));
        let (removed, stranded) = unfinished.map_or((0, 0), |span| (span.removed, span.stranded));
        let before = spans.iter().rfind(|span| !span.period.is_empty());
        let earlier_pods = before.and_then(|span| span.spared.as_ref()).map(|spared| spared.0.pods.clone());
        let own = Span { step, period, timed_from: None, removed, stranded, is_by_cause, spared: None, earlier_pods };

        let end_at = |workload: &Workload, end: Nanos| own.end_at(workload, falls, end);
        let has_stranded = own.count_stranded(falls, own.period.clone()) > 0;
        let find_end = |workload: &Workload| {
            finish(workload, &own, has_stranded, account).filter(|at| *at < end_of_run).map(|at| at + 1)
        };

        let is_under_way = is_by_cause && !own.period.is_empty() && !is_settled(workload, own.last());
        let losses = if is_under_way { later_losses::find(workload, &own, falls) } else { BTreeMap::new() };
        let Some(first_loss) = losses.keys().next().copied() else {
            spans.push(end_at(workload, find_end(workload).unwrap_or(own.period.end)));
            continue;
        };

        let cut = turns[turns.partition_point(|(start, _)| *start <= first_loss) - 1].0.max(own.period.end);
        let spared = later_losses::leave_out(workload, &losses, &own.period, cut);
        spans.push(match find_end(&spared) {
            Some(end) if end > first_loss => {
                let whole = end_at(&spared, end);
                Span { spared: Some(Box::new((spared, whole))), ..end_at(workload, cut) }
            }
            // A loss after the work has finished changes nothing.
            Some(end) => end_at(workload, find_end(workload).filter(|real| *real <= first_loss).unwrap_or(end)),
            None => end_at(workload, own.period.end),
        });
    }
    spans
}

/// The instants from which the workload's time belongs to a step, each with that step. A step has another turn if one
/// of its faults takes its first pod during a later step.
fn list_turns(steps: &[Range<Nanos>], falls: &Falls) -> Vec<(Nanos, usize)> {
    let mut turns = Vec::from_iter(steps.iter().map(|step| step.start).zip(0..));
    let mut faults = BTreeSet::new();
    for (at, fall) in falls.range(..steps.last().map_or(0, |step| step.end)) {
        let place = turns.partition_point(|(start, _)| start <= at);
        if faults.insert(fall.began) && turns[..place].last().is_some_and(|(_, step)| *step != fall.step) {
            turns.insert(place, (*at, fall.step));
        }
    }
    turns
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
fn finish(workload: &Workload, span: &Span, has_stranded: bool, account: &Account) -> Option<Nanos> {
    let period = &span.period;
    let last = period.clone().next_back().filter(|last| !is_settled(workload, *last))?;
    let attempts = workload.created.iter().chain(workload.refusals.values().flatten());
    let has_begun = attempts.copied().chain(removals(workload)).any(|at| period.contains(&at));
    if !(has_begun || has_stranded) || span.is_stuck_until(workload, period.end) {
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
