//! Assigns lost requests to the steps that have caused them.
//!
//! kube-proxy follows pods with a delay, so losses may go on for a moment after the next action. Those of
//! a fault may go on, or begin, many steps later.

use std::collections::BTreeMap;

use wavetank_reports::account::{
    Fault, FaultKind, LossCause, LossError, LossReason, Nanos, Service, Traffic, Workload,
};

use super::services::LAG;
use super::spans::Span;
use super::{Filing, Outcome, SECOND, falls, find_step, obstacles, spans};
use crate::snapshot::shares::Share;

/// The losses of one stream in one step.
#[derive(Clone, Debug, Default)]
pub(super) struct Losses {
    pub counts: BTreeMap<(Occasion, LossReason), u64>,
    /// Whether a pod was stopped that had requests.
    pub has_stop: bool,
    /// From the first to the last request of each batch that is not lost by chance.
    periods: Vec<(Nanos, Nanos)>,
}

impl Losses {
    /// How long requests were lost. A lone request stands for `interval`, the usual time between two.
    pub fn measure_time(&self, interval: Nanos) -> Nanos {
        let mut periods = self.periods.clone();
        periods.sort_unstable();

        // Requests arrive at random, so a slow stream has gaps of several intervals within one outage.
        let calm = Traffic::CALM.max(5 * interval);
        let mut time = 0;
        let mut end = None;
        for (from, to) in periods {
            time += match end {
                Some(end) if from < end + calm => to.saturating_sub(end),
                _ => to - from + interval,
            };
            end = end.max(Some(to));
        }
        time
    }

    /// The share of lost requests while requests were lost, so that it does not depend on the length of the step.
    pub fn measure_share(&self, traffic: &Traffic) -> Option<Share> {
        let counted = self.counts.iter().filter(|((occasion, _), _)| *occasion == Occasion::Other);
        let lost: u64 = counted.map(|(_, count)| count).sum();
        let mut periods = self.periods.clone();
        periods.sort_unstable();

        // Rare losses are far apart. Only a gap of many times their mean distance lies between two outages.
        let length = periods.iter().map(|(_, to)| *to).max()? - periods.first()?.0;
        let calm = Traffic::CALM.max(length.checked_div(lost)?.saturating_mul(10));
        periods.dedup_by(|next, outage| {
            let continues = next.0.saturating_sub(outage.1) < calm;
            if continues {
                outage.1 = outage.1.max(next.1);
            }
            continues
        });

        let mut served = 0;
        for (from, to) in periods {
            served += traffic.served_in(from..to)?.at_least;
        }
        Some(Share::new(lost, lost + served))
    }
}

/// From chance to certainty.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Occasion {
    /// The stream began before kube-proxy had caught up with the step before.
    Start,
    /// A pod had just been stopped.
    Stop,
    Other,
}

impl Outcome<'_> {
    /// The losses of each step, for a stream that lasts from the step `first` to `last`.
    pub(super) fn losses(
        &self,
        traffic: &Traffic,
        service: Option<&Service>,
        first: usize,
        last: usize,
    ) -> Vec<Losses> {
        let mut steps = vec![Losses::default(); self.steps.len()];
        let stops = service.map(|service| self.stops(service)).unwrap_or_default();
        for (_, step) in stops.range(self.steps[first].start..self.steps[last].end) {
            steps[first.max(*step)].has_stop = true;
        }

        let end = self.steps.last().map_or(0, |step| step.end);
        for (reason, batches) in &traffic.lost {
            for (from, to, count) in batches.all().iter().take_while(|(from, ..)| *from < end) {
                let step = self.step_at(from.saturating_sub(1)).clamp(first, last);
                let stop = stops.range(to.saturating_sub(LAG)..=*to).next_back().filter(|_| is_of_pod(*reason));
                let is_late = reason.cause == Some(LossCause::NoEndpoints)
                    && service.is_some_and(|service| has_just_recovered(service, self.steps[step].start, *to));

                let (step, occasion) = match stop {
                    Some((_, stopped)) if *stopped < first && !steps[first].has_stop => (first, Occasion::Start),
                    Some((_, stopped)) => ((*stopped).clamp(first, last), Occasion::Stop),
                    None if is_late && step == first => (first, Occasion::Start),
                    None => {
                        let cause =
                            service.and_then(|service| self.find_step_of_loss(traffic, service, *reason, *from));
                        let shown = step - usize::from(is_late);
                        (cause.map_or(shown, |cause| cause.clamp(first, shown)), Occasion::Other)
                    }
                };

                // An earlier step has these losses. Whether they outlast its repair, and for how long, is chance.
                let is_in_back_off = occasion == Occasion::Other
                    && service.is_some_and(|service| self.is_in_back_off(service, *reason, *from));
                if is_in_back_off && step > first {
                    continue;
                }

                let mut reason = *reason;
                reason.cause = self.name_cause(reason.cause);
                *steps[step].counts.entry((occasion, reason)).or_default() += count;
                if occasion == Occasion::Other && !is_in_back_off {
                    steps[step].periods.push((*from, *to));
                }
            }
        }
        steps
    }

    pub(super) fn step_at(&self, at: Nanos) -> usize {
        find_step(&self.steps, at)
    }

    /// The cause as the format of the snapshot has it.
    pub(super) fn name_cause(&self, cause: Option<LossCause>) -> Option<LossCause> {
        let is_link = cause == Some(LossCause::Hang) && self.filing == Filing::UnderEarlierStep;
        if is_link { Some(LossCause::Link) } else { cause }
    }

    /// The step of the fault or of the outage for which a request is lost, if that is known.
    fn find_step_of_loss(&self, traffic: &Traffic, service: &Service, reason: LossReason, at: Nanos) -> Option<usize> {
        let kinds: &[FaultKind] = match reason.cause.filter(|_| self.filing == Filing::ByCause)? {
            LossCause::NoEndpoints | LossCause::NotListening => return self.find_step_of_outage(service, at),
            LossCause::NodeDown => &[FaultKind::NoPower, FaultKind::ShutDown],
            LossCause::Link => &[FaultKind::Partition, FaultKind::BadLink, FaultKind::Pods],
            LossCause::PodNetwork => &[FaultKind::PodNetwork],
            LossCause::Hang => &[FaultKind::Pods],
            LossCause::Dns => &[],
            _ => return None,
        };

        // Such a request is lost at its timeout, so the fault may be over by then.
        let sent = at.saturating_sub(traffic.timeout.unwrap_or(0) + LAG);
        let fits = |fault: &Fault| {
            kinds.iter().any(|kind| fault.targets.contains_key(kind))
                || reason.cause == Some(LossCause::Dns) && falls::takes_pods_away(fault)
        };
        falls::find_fault(self.account, at.saturating_sub(1), sent, fits).map(|began| self.step_at(began))
    }

    /// Whether a request is lost because pods that have been repaired still wait for their next attempt.
    fn is_in_back_off(&self, service: &Service, reason: LossReason, at: Nanos) -> bool {
        let waits = |(workload, span): (&Workload, &Span)| {
            let before = span.period.start.saturating_sub(1);
            let was_down = workload.pods.at(before).is_some_and(|pods| pods.available == 0);
            span.timed_from.is_some_and(|retry| retry > span.period.start && at < retry + LAG)
                && (was_down || obstacles::is_flapping(workload, before))
        };
        let lacks_pod = reason.cause == Some(LossCause::NoEndpoints) || is_of_pod(reason);
        lacks_pod && self.find_spans_at(service, at).into_iter().any(waits)
    }

    /// When available pods of a Service were removed, each time with the step that this belongs to.
    fn stops(&self, service: &Service) -> BTreeMap<Nanos, usize> {
        let mut stops = BTreeMap::new();
        for (workload, spans) in service.workloads.iter().filter_map(|subject| self.workloads.get(subject)) {
            let available = |at| workload.pods.at(at).map(|pods| pods.available);
            let instants = spans::removals(workload).filter(|at| available(*at) < available(at.saturating_sub(1)));
            stops.extend(instants.filter_map(|at| Some((at, spans.iter().find(|it| it.period.contains(&at))?.step))));
        }
        stops
    }
}

/// Whether the pod's program was not there, or has not answered.
pub(super) fn is_of_pod(reason: LossReason) -> bool {
    matches!(reason.cause, None | Some(LossCause::NotListening)) && reason.error != LossError::Overloaded
}

/// Whether a Service got its first endpoint at about the start of a step, and `at` is shortly after that.
fn has_just_recovered(service: &Service, start: Nanos, at: Nanos) -> bool {
    let endpoints = &service.ready_endpoints;
    let mut before = endpoints.during(start.saturating_sub(LAG)..start + 1);
    at < start + LAG && before.any(|(_, ready)| *ready == Some(0)) && endpoints.at(start + SECOND) > Some(&Some(0))
}
