//! Services, and the requests that were sent to them.

use std::collections::BTreeMap;
use std::fmt::{self, Display, Formatter};
use std::iter::Sum;
use std::ops::Range;

use go::humanize::with_commas;
use protocol::traffic::Loss;
use serde::{Deserialize, Serialize};

use super::{Nanos, Steps, Subject, pairs};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Service {
    pub subject: Subject,
    /// Ready endpoints that have a port; `None` once it is deleted, and for the type ExternalName.
    pub ready_endpoints: Steps<Option<u64>>,
    /// Ready endpoints without a port: their pods have none with the name of a `targetPort`.
    pub endpoints_without_port: Steps<u64>,
    /// `app=web,tier=front`; empty if it has none.
    pub selector: Steps<String>,
    /// The workloads whose pods it has selected at some time, ready or not.
    pub workloads: Vec<Subject>,
}

/// One stream of requests. A request counts when its client knows the result, so a period has those after its start,
/// up to and including its end.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Traffic {
    pub name: String,
    pub service: Subject,
    /// The first request; `None` if there was none yet.
    pub began: Option<Nanos>,
    /// With those that have no result yet.
    pub sent: Option<u64>,
    pub served: Option<Batches>,
    #[serde(with = "pairs")]
    pub lost: BTreeMap<LossReason, Batches>,
    /// From this instant on requests were lost that `lost` lacks. Only in a partial account.
    pub uncounted_since: Option<Nanos>,
    /// How long a client waits for an answer.
    pub timeout: Option<Nanos>,
    pub unanswered: Option<Unanswered>,
}

/// Requests that get no answer, and whose clients still wait at the end of the run. They are not yet lost.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Unanswered {
    pub count: u64,
    /// When the oldest was sent.
    pub since: Nanos,
    pub cause: Option<LossCause>,
}

/// Requests in order of time: the instants of the first and of the last of a batch, and their number.
///
/// No batch spans the start of a command, a mark or a fault; in the first 1,000 seconds none spans a whole second.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Batches(Vec<(Nanos, Nanos, u64)>);

/// A number of requests. The bounds differ if a period ends within a batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Count {
    pub at_least: u64,
    pub at_most: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LossReason {
    pub error: LossError,
    /// `None` if no more is known than the error.
    pub cause: Option<LossCause>,
}

/// What the client saw.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum LossError {
    Refused,
    Timeout,
    Reset,
    Overloaded,
    /// A reply with a status of 500 or more.
    Status,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum LossCause {
    NoEndpoints,
    ClosedPort(u16),
    NotListening,
    NodeDown,
    Policy,
    Dns,
    Balancer,
    Conntrack,
    Link,
    PodNetwork,
    ServerError(u16),
    Hang,
}

impl Traffic {
    /// Losses that are at least so far apart belong to different periods.
    pub const CALM: Nanos = 2_000_000_000;

    pub fn served_in(&self, period: Range<Nanos>) -> Option<Count> {
        self.served.as_ref().map(|served| served.count(period))
    }

    pub fn lost_in(&self, period: Range<Nanos>) -> Option<Count> {
        let is_counted = self.uncounted_since.is_none_or(|since| period.end < since);
        let count = if self.served.is_some() { Batches::count } else { Batches::count_from_trace };
        is_counted.then(|| self.lost.values().map(|lost| count(lost, period.clone())).sum())
    }

    /// Whether clients wait at an instant for answers that will not come.
    pub fn hangs_at(&self, at: Nanos) -> bool {
        let soon = at..at.saturating_add(self.timeout.unwrap_or(0));
        let mut timeouts = self.lost.iter().filter(|(reason, _)| reason.error == LossError::Timeout);
        self.unanswered.is_some_and(|all| all.since <= at)
            || timeouts.any(|(_, lost)| lost.count(soon.clone()).at_least > 0)
    }

    /// The periods of losses, each from its first lost request to its last. Two seconds without a loss end one.
    pub fn loss_periods(&self) -> Vec<(Nanos, Nanos)> {
        let counted = self.lost.values().flat_map(Batches::all);
        let mut periods: Vec<(Nanos, Nanos)> = counted.map(|(first, last, _)| (*first, *last)).collect();
        periods.sort_unstable();

        periods.dedup_by(|next, period| {
            let continues = next.0.saturating_sub(period.1) < Self::CALM;
            if continues {
                period.1 = period.1.max(next.1);
            }
            continues
        });
        periods
    }
}

impl Batches {
    pub fn all(&self) -> &[(Nanos, Nanos, u64)] {
        &self.0
    }

    /// The requests after the start of a period, up to and including its end.
    pub fn count(&self, period: Range<Nanos>) -> Count {
        let counts = self.touched(period.clone()).map(|(first, last, count)| {
            let ends_outside = u64::from(*first <= period.start) + u64::from(*last > period.end);
            let at_least = if ends_outside == 0 { *count } else { 2 - ends_outside };
            Count { at_least, at_most: count.saturating_sub(ends_outside).max(at_least) }
        });
        counts.sum()
    }

    /// In a trace, all reasons share the ends of a period of losses, so a batch need not have requests at its ends.
    fn count_from_trace(&self, period: Range<Nanos>) -> Count {
        let counts = self.touched(period.clone()).map(|(first, last, count)| {
            let is_inside = period.start < *first && *last <= period.end;
            Count { at_least: if is_inside { *count } else { 0 }, at_most: *count }
        });
        counts.sum()
    }

    fn touched(&self, period: Range<Nanos>) -> impl Iterator<Item = &(Nanos, Nanos, u64)> {
        let later = &self.0[self.0.partition_point(|(_, last, _)| *last <= period.start)..];
        later.iter().take_while(move |(first, ..)| *first <= period.end && !period.is_empty())
    }

    pub(crate) fn push(&mut self, batch: (Nanos, Nanos, u64)) {
        self.0.push(batch);
    }
}

impl FromIterator<(Nanos, Nanos, u64)> for Batches {
    fn from_iter<I: IntoIterator<Item = (Nanos, Nanos, u64)>>(batches: I) -> Self {
        Batches(batches.into_iter().collect())
    }
}

impl Count {
    pub fn exact(self) -> Option<u64> {
        (self.at_least == self.at_most).then_some(self.at_least)
    }
}

/// `1,200`, or `1,190 to 1,210`.
impl Display for Count {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self.exact() {
            Some(number) => f.write_str(&with_commas(number)),
            None => write!(f, "{} to {}", with_commas(self.at_least), with_commas(self.at_most)),
        }
    }
}

impl Sum for Count {
    fn sum<I: Iterator<Item = Count>>(counts: I) -> Count {
        counts.fold(Count::default(), |sum, next| Count {
            at_least: sum.at_least.saturating_add(next.at_least),
            at_most: sum.at_most.saturating_add(next.at_most),
        })
    }
}

impl LossReason {
    pub fn new(loss: Loss, cause: Option<LossCause>) -> Self {
        let error = match loss {
            _ if matches!(cause, Some(LossCause::ServerError(_))) => LossError::Status,
            Loss::Refused => LossError::Refused,
            Loss::TimedOut => LossError::Timeout,
            Loss::Reset => LossError::Reset,
            Loss::Overloaded => LossError::Overloaded,
        };
        LossReason { error, cause }
    }
}

impl LossError {
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            LossError::Refused => "refused",
            LossError::Timeout => "timeout",
            LossError::Reset => "reset",
            LossError::Overloaded => "overloaded",
            LossError::Status => "error status",
        }
    }
}

impl Display for LossError {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl Display for LossCause {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            LossCause::NoEndpoints => "the Service has no ready endpoint",
            LossCause::ClosedPort(port) => return write!(f, "nothing listens at port {port}"),
            LossCause::ServerError(status) => return write!(f, "the program answers with status {status}"),
            LossCause::NotListening => "the pod's program has stopped or not yet started",
            LossCause::NodeDown => "a node has no power",
            LossCause::Policy => "a NetworkPolicy drops them",
            LossCause::Dns => "the DNS lookup fails",
            LossCause::Balancer => "the load balancer has no nodes",
            LossCause::Conntrack => "a node's conntrack table is full",
            LossCause::Link => "a link is cut or too slow",
            LossCause::PodNetwork => "a node has no route to the pod",
            LossCause::Hang => "a pod hangs",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bounds_of_any_period_hold_the_true_number() {
        let requests = [2, 3, 5, 6, 9, 12, 14];
        let batches: Batches = [(2, 6, 4), (9, 9, 1), (12, 14, 2)].into_iter().collect();
        for (from, to) in (0..16).flat_map(|from| (from..16).map(move |to| (from, to))) {
            let real = requests.iter().filter(|at| from < **at && **at <= to).count() as u64;
            let count = batches.count(from..to);

            assert!((count.at_least..=count.at_most).contains(&real), "{from}..{to}: {count:?}");
            assert!(count.exact().is_some() || (2..6).contains(&from) || (2..6).contains(&to), "{from}..{to}");
        }
    }
}
