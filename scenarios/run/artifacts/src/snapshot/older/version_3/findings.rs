//! Keeps the findings of the trial `rollout` comparable.

use crate::snapshot::rewording::pair_entries;
use crate::snapshot::step::{Entry, Step};

const NO_FINDINGS: &str = "none";
const STOPS: &str = " [stops-too-early]";
const LAG: &str = ", and requests keep arriving for ";
/// The ends of findings that rest on a guess of how long a program needs until it listens.
const ESTIMATES: [&str; 2] =
    ["(assumed by default) [ready-too-early]", "(as its other probes suggest) [ready-too-early]"];

/// The stored steps, as they are compared with those of a new run.
pub(super) fn update(before: &[Step], now: &[Step]) -> Vec<Step> {
    let mut steps = before.to_vec();
    for ((stored_step, stored_index), (step, index)) in pair_entries(before, now) {
        if let Entry::Value { lines: stored, .. } = &mut steps[stored_step].entries[stored_index]
            && let Entry::Value { lines, .. } = &now[step].entries[index]
            && stored != lines
        {
            *stored = update_lines(stored, lines);
        }
    }
    steps
}

fn update_lines(stored: &[String], now: &[String]) -> Vec<String> {
    let mut lines = Vec::new();
    for line in stored {
        // The start of a known server, such as nginx, is simulated and no longer guessed.
        let is_estimate = ESTIMATES.iter().any(|end| line.ends_with(end));
        if !is_estimate || now.contains(line) {
            lines.push(drop_routing_lag(line));
        }
    }
    if lines.is_empty() && !stored.is_empty() {
        lines.push(NO_FINDINGS.to_owned());
    }
    lines
}

fn drop_routing_lag(line: &str) -> String {
    match line.strip_suffix(STOPS).and_then(|rest| rest.rsplit_once(LAG)) {
        Some((finding, _)) => format!("{finding}{STOPS}"),
        None => line.to_owned(),
    }
}
