//! How long pods were missing after a loss, also one of an earlier step. A start and a scale-up are no losses.

use std::collections::BTreeSet;

use wavetank_reports::account::{Nanos, Pods, RolloutState, Workload};

use super::spans::{self, Span};
use crate::snapshot::times::{Times, Trouble};

#[derive(Clone, Copy, Default)]
pub(super) struct Shortage {
    /// The time with too few available pods, and the part of it without any.
    pub short: Nanos,
    down: Nanos,
}

impl Shortage {
    pub fn round(self) -> Times {
        let mut times = Times::default();
        times.set(Trouble::Short, self.short);
        times.set(Trouble::Down, self.down);
        times
    }
}

/// `None` if it is not known how many pods there should be, or if chance decides the time.
pub(super) fn measure_shortage(workload: &Workload, span: &Span, is_looping: bool) -> Option<Shortage> {
    let from = span.timed_from.filter(|_| span.is_by_cause || !is_looping)?;
    if workload.subject.kind == "Pod" && span.is_by_cause {
        return Some(measure_single_pod(workload, span, from));
    }

    let changes = workload.pods.changes_in(0..span.period.end);
    let is_deleted = workload.rollout.at(span.last()).is_some_and(|rollout| rollout.state == RolloutState::Deleted);
    if workload.subject.kind == "Job" || is_deleted || changes.last()?.1.desired.is_none() {
        return None;
    }
    let earlier = &changes[..changes.partition_point(|(at, _)| *at <= span.period.start)];
    let since = earlier.iter().rfind(|(_, pods)| !pods.is_short()).map_or(0, |(at, _)| *at);

    let mut unseen_losses = BTreeSet::from_iter(span.list_node_losses(workload).into_keys());
    // Whether a pod is ready for a moment before its first crash is chance.
    unseen_losses.extend(workload.restarts.values().flatten().filter(|_| is_looping));

    let mut before: Option<&Pods> = None;
    let mut has_lost = false;
    let mut shortage = Shortage::default();
    for (period, pods) in workload.pods.during(since..span.period.end) {
        let lost_since = if !pods.is_short() {
            None
        } else if has_lost || before.is_some_and(|before| pods.available < before.available) {
            Some(period.start)
        } else {
            unseen_losses.range(period.clone()).next().copied()
        };
        has_lost = lost_since.is_some();
        before = Some(pods);
        if let Some(lost_since) = lost_since {
            let time = span.measure_own_time(lost_since.max(from)..period.end, pods.available);
            shortage.short += time;
            shortage.down += if pods.available == 0 { time } else { 0 };
        }
    }
    Some(shortage)
}

/// A pod without an owner is missed from when it has been available, until it is removed or has done its work.
fn measure_single_pod(workload: &Workload, span: &Span, from: Nanos) -> Shortage {
    let mut was_available = false;
    let mut down = 0;
    for (period, pods) in workload.pods.during(0..span.period.end) {
        if was_available && pods.available == 0 {
            let ends = workload.completed.iter().copied().chain(spans::removals(workload));
            let end = ends.filter(|at| period.contains(at)).min().unwrap_or(period.end);
            down += span.measure_own_time(period.start.max(from)..end, 0);
        }
        was_available = pods.available > 0;
    }
    Shortage { short: down, down }
}
