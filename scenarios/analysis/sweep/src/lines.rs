//! Quantities of a run over virtual time, sampled on a fixed grid, so that runs can be laid over each other.
//!
//! The distance between two instants of the grid is a round length that follows from the length of the run. Each is a
//! multiple of the shorter ones, so a finer line can be thinned out to the grid of a longer run and is then the same as
//! if it had been sampled on it. A line has at most [`MAX_POINTS`] instants, however long its run.

use std::collections::BTreeMap;

use script::Measured;
use serde::{Deserialize, Serialize};
use simulation::session::{Nanos, Session};
use wavetank_reports::account::{Account, Batches};

const MS: Nanos = 1_000_000;
const S: Nanos = 1_000 * MS;
/// Distances between instants; each is a multiple of the one before.
const STEPS: [Nanos; 14] = [
    10 * MS,
    50 * MS,
    100 * MS,
    500 * MS,
    S,
    5 * S,
    10 * S,
    30 * S,
    60 * S,
    300 * S,
    600 * S,
    1_800 * S,
    3_600 * S,
    86_400 * S,
];
/// Limit on the instants of a line, except in runs of more than a year.
pub const MAX_POINTS: u64 = 600;
/// Namespace of the cluster's own pods.
const SYSTEM: &str = "kube-system";
/// Name of the line of ready pods.
pub const READY: &str = "ready pods";
/// Name of the line of lost requests.
pub const LOST: &str = "requests lost";

/// A quantity over the time of a run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Line {
    pub name: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub unit: String,
    /// Pairs of the number of an instant and the value from there on, separated by blanks. Before the first there is
    /// none. Text keeps numbers exact.
    pub changes: String,
}

/// The distance between two instants of the grid for a run of this length. [ns]
pub fn step(end: Nanos) -> Nanos {
    STEPS.into_iter().find(|step| end / step < MAX_POINTS).unwrap_or(STEPS[STEPS.len() - 1])
}

impl Line {
    /// Samples the changes of a quantity, in order of time, up to the end of a run.
    fn sampled(name: &str, unit: &str, changes: impl Iterator<Item = (Nanos, f64)>, end: Nanos) -> Line {
        let step = step(end);
        let mut kept: Vec<(u64, f64)> = Vec::new();
        for (at, value) in changes {
            // An instant shows the value that is valid then; the last one shows the end of the run.
            let instant = at.min(end).div_ceil(step);
            match kept.last_mut().filter(|last| last.0 == instant) {
                Some(last) => last.1 = value,
                None => kept.push((instant, value)),
            }
        }
        kept.dedup_by(|later, earlier| later.1 == earlier.1);
        let changes: Vec<String> = kept.iter().map(|(instant, value)| format!("{instant} {value}")).collect();
        Line { name: name.to_owned(), unit: unit.to_owned(), changes: changes.join(" ") }
    }

    /// The changes: number of the instant, value from there on. What is no number ends them.
    pub fn changes(&self) -> impl Iterator<Item = (u64, f64)> {
        let mut words = self.changes.split(' ');
        std::iter::from_fn(move || Some((words.next()?.parse().ok()?, words.next()?.parse().ok()?)))
    }
}

/// The lines of a run: ready pods, lost requests, and what the script has measured several times.
pub fn of(session: Option<&Session>, measured: &[Measured], end: Nanos) -> Vec<Line> {
    let mut lines: Vec<Line> = Vec::new();
    if let Some(account) = session.map(Session::account) {
        lines.push(Line::sampled(READY, "", ready(&account).into_iter(), end));
        let lost = lost(&account);
        if !lost.is_empty() {
            lines.push(Line::sampled(LOST, "", lost.into_iter(), end));
        }
    }
    let mut stated: BTreeMap<&str, Vec<&Measured>> = BTreeMap::new();
    measured.iter().for_each(|one| stated.entry(&one.name).or_default().push(one));
    for (name, values) in stated.iter().filter(|(_, values)| values.len() > 1) {
        // A quantity of the script replaces one of the same name.
        lines.retain(|line| line.name != **name);
        let changes = values.iter().map(|one| (one.at, one.value.number()));
        lines.push(Line::sampled(name, &values[0].unit, changes, end));
    }
    lines
}

/// Changes of the number of available pods, without those of the cluster itself.
fn ready(account: &Account) -> Vec<(Nanos, f64)> {
    let mut changes = BTreeMap::from([(0, 0)]);
    for workload in account.workloads.iter().filter(|workload| workload.subject.namespace != SYSTEM) {
        let mut before = 0;
        for (at, pods) in workload.pods.changes() {
            *changes.entry(*at).or_default() += pods.available - before;
            before = pods.available;
        }
    }
    running_sum(changes)
}

/// How many requests were lost since the start; empty if none were sent.
fn lost(account: &Account) -> Vec<(Nanos, f64)> {
    let mut changes: BTreeMap<Nanos, i64> =
        account.traffic.iter().filter_map(|traffic| Some((traffic.began?, 0))).collect();
    for (_, last, count) in account.traffic.iter().flat_map(|traffic| traffic.lost.values()).flat_map(Batches::all) {
        *changes.entry(*last).or_default() += count.cast_signed();
    }
    running_sum(changes)
}

fn running_sum(changes: BTreeMap<Nanos, i64>) -> Vec<(Nanos, f64)> {
    let sums = changes.into_iter().scan(0, |sum, (at, change)| {
        *sum += change;
        Some((at, *sum as f64))
    });
    sums.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_grid_is_part_of_the_finer_ones() {
        assert!(STEPS.windows(2).all(|pair| pair[1].is_multiple_of(pair[0])));
        for end in [0, 1, S, 5 * S, 6 * S, 60 * S, 3_600 * S, 365 * 86_400 * S] {
            assert!(end / step(end) < MAX_POINTS, "{end}");
        }
    }

    #[test]
    fn an_instant_shows_what_is_valid_then() {
        let changes = [(0, 0.0), (11 * MS, 1.0), (15 * MS, 2.0), (20 * MS, 3.0), (21 * MS, 3.0), (39 * MS, 0.5)];
        let line = Line::sampled("x", "", changes.into_iter(), 39 * MS);
        assert_eq!(line.changes, "0 0 2 3 4 0.5");
        assert_eq!(line.changes().collect::<Vec<_>>(), [(0, 0.0), (2, 3.0), (4, 0.5)]);
        assert_eq!(Line::sampled("x", "", std::iter::empty(), S).changes().count(), 0);
    }
}
