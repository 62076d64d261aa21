//! An outcome as text.

use std::collections::BTreeMap;
use std::fmt::Write;

use wavetank_reports::account::Reason;

use super::Outcome;
use super::range::{Range, Ranges};
use crate::resilience::table;

/// The text for one run.
pub fn of(outcome: &Outcome) -> String {
    ranges(&Ranges::of(std::slice::from_ref(outcome)))
}

/// The text for several runs.
pub fn ranges(all: &Ranges) -> String {
    format!("{}\n{}", summary(all), tables(all))
}

/// The same without its first line. Each table begins with an empty line.
pub fn tables(all: &Ranges) -> String {
    let mut out = String::new();
    if !all.workloads.is_empty() {
        let rows = all.workloads.iter().map(|(name, one)| {
            let available = if name.starts_with("pod/") && !one.from.is_empty() && one.to.is_empty() {
                "gone".to_owned()
            } else if one.available.1 < one.desired.1 {
                format!("{} of {}", one.available.text(|n| format!("{n:.0}")), one.desired.1)
            } else {
                String::new()
            };
            vec![
                name.clone(),
                one.below_desired.duration(),
                one.without_any.duration(),
                one.moved.text(|n| if n == 0.0 { "–".to_owned() } else { format!("{n:.0}") }),
                available,
            ]
        });
        out.push('\n');
        out.push_str(&table(&["WORKLOAD", "TOO FEW PODS", "NO PODS", "MOVED", "AT THE END"], rows.collect()));
    }
    let moves = all.workloads.iter().filter(|(_, one)| !one.from.is_empty() || !one.to.is_empty());
    let domain = domain(all);
    let moves: Vec<Vec<String>> =
        moves.map(|(name, one)| vec![name.clone(), nodes(&one.from, &domain), nodes(&one.to, &domain)]).collect();
    if !moves.is_empty() {
        let heads = ["WORKLOAD", "FROM", if all.runs > 1 { "TO (FIRST SEED)" } else { "TO" }];
        // Writing to a string cannot fail.
        let _ = write!(out, "\n{}", table(&heads, moves));
    }
    if !all.pending.is_empty() {
        let _ = writeln!(out, "\nWithout a node:");
        for (why, (pods, seeds)) in &all.pending {
            let some = if *seeds < all.runs { format!(" (in {seeds} of {} seeds)", all.runs) } else { String::new() };
            let _ = writeln!(out, "  {}{some}: {why}", Reason::names(pods));
        }
    }
    if !all.blocked.is_empty() {
        let _ = writeln!(out, "\nCannot be evicted:");
        for one in &all.blocked {
            let _ = writeln!(out, "  {} on {}: the budget {} allows no disruption", one.pod, one.node, one.budget);
        }
    }
    out
}

fn summary(all: &Ranges) -> String {
    node_counts(all).map_or_else(|| settled(all), |nodes| format!("{} {nodes}", settled(all)))
}

/// A sentence about the time until all workloads had their pods.
pub fn settled(all: &Ranges) -> String {
    match (&all.settled_after, all.unsettled) {
        (Some(range), 0) if range.1 == 0.0 => "No workload lost a pod.".to_owned(),
        (Some(range), 0) => format!("All workloads have their pods again after {}.", range.duration()),
        (Some(range), some) => {
            format!(
                "All workloads have their pods again after {}; in {some} of {} seeds some lack pods.",
                range.duration(),
                all.runs
            )
        }
        (None, _) => "Some workloads lack pods at the end.".to_owned(),
    }
}

/// A sentence about the number of nodes, if it has changed.
pub fn node_counts(all: &Ranges) -> Option<String> {
    let (before, after) = all.nodes;
    (before != after).then(|| format!("Nodes that accept pods: {before} before, {after} after."))
}

/// The end that all node names have in common, from a dot on.
fn domain(all: &Ranges) -> String {
    let mut names = all.workloads.iter().flat_map(|(_, one)| one.from.keys().chain(one.to.keys()));
    let first = names.next().and_then(|name| Some(name.split_once('.')?.1.to_owned()));
    let domain = first.map(|domain| format!(".{domain}")).unwrap_or_default();
    // New nodes have short names.
    if names.all(|name| name.ends_with(&domain) || !name.contains('.')) { domain } else { String::new() }
}

/// `worker-1, worker-2 ×3`
fn nodes(counts: &BTreeMap<String, u64>, domain: &str) -> String {
    let one = |(node, count): (&String, &u64)| {
        let node = node.strip_suffix(domain).unwrap_or(node);
        if *count == 1 { node.to_owned() } else { format!("{node} ×{count}") }
    };
    if counts.is_empty() { "–".to_owned() } else { counts.iter().map(one).collect::<Vec<_>>().join(", ") }
}

impl Range {
    fn text(self, one: impl Fn(f64) -> String) -> String {
        let low = one(self.0);
        let high = one(self.1);
        if low == high { low } else { format!("{low} to {high}") }
    }

    /// Durations, with at most one decimal below a minute.
    pub fn duration(self) -> String {
        self.text(|seconds| match seconds {
            0.0 => "–".to_owned(),
            seconds => {
                let tenths = if seconds < 10.0 { (seconds * 10.0).round().max(1.0) } else { seconds.round() * 10.0 };
                simulation::duration::text(tenths as u64 * 100_000_000)
            }
        })
    }
}
