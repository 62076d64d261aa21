//! The outcome as a text that plain equality can compare.
//!
//! `compare` sees two runs, and excuses a line if they have displaced different numbers of pods. One run does not show
//! where another seed puts the pods. So this text leaves out every line that a drained or lost node could have changed.

use std::collections::BTreeSet;
use std::ops::Range;

use wavetank_engine::World;
use wavetank_reports::account::{Account, FaultKind, Nanos, NodeState, Target};

use super::{Outcome, SECOND, is_obstacle, is_race, traffic, write_steps};
use crate::snapshot::step::{Fact, Severity};

/// By then the pods of a lost node have been evicted, if they have the default tolerations.
const EVICTED_AFTER: Nanos = 6 * 60 * SECOND;
const LEFT_OUT: &str = "what depends on the nodes of pods is left out";

/// `steps` are as for [`outcome_text`](super::outcome_text). `drains` are the instants of commands that evict pods.
pub fn write_canonical_outcome(
    account: &Account,
    world: &World,
    steps: &[(Nanos, String)],
    drains: &[Nanos],
) -> String {
    let disruptions = list_disruptions(account, drains);
    let mut starts = Vec::new();
    // A step is divided at its first disruption, so that what happened before is kept.
    let mut parts = Vec::new();
    for (step, (start, _)) in steps.iter().enumerate() {
        let end = steps.get(step + 1).map_or(account.end, |(next, _)| *next);
        let overlapping = disruptions.iter().filter(|period| period.start < end && *start < period.end);
        let first = overlapping.map(|period| period.start.max(*start)).min();
        if first != Some(*start) {
            starts.push(*start);
            parts.push(Part { step, is_disrupted: false });
        }
        if let Some(first) = first {
            starts.push(first);
            parts.push(Part { step, is_disrupted: true });
        }
    }

    let first_disrupted = parts.iter().find(|part| part.is_disrupted).map_or(steps.len(), |part| part.step);
    let all = Outcome::new(account, &starts, account.end, Some(world)).list_facts_without_record();
    let mut kept = vec![Vec::new(); steps.len()];
    for (part, mut facts) in parts.iter().zip(all) {
        facts.retain(|fact| !fact.is_routine);
        facts.retain(|fact| !depends_on_placement(fact, part.is_disrupted, part.step >= first_disrupted));
        let mut seen = BTreeSet::new();
        let facts = facts.iter().map(|fact| Fact::new(&fact.subject, traffic::write_canonically(fact)));
        kept[part.step].extend(facts.filter(|fact| seen.insert(fact.line())));
        if part.is_disrupted {
            kept[part.step].push(Fact::new("placement", LEFT_OUT));
        }
    }
    write_steps(steps, kept)
}

struct Part {
    step: usize,
    is_disrupted: bool,
}

/// The periods in which a node loses its pods, whether or not it has any.
fn list_disruptions(account: &Account, drains: &[Nanos]) -> Vec<Range<Nanos>> {
    use FaultKind::{Down, Hang, NoPower, Partition, ShutDown};

    let mut periods = Vec::from_iter(drains.iter().map(|at| *at..at + 1));
    for fault in &account.faults {
        let mut targets =
            [NoPower, ShutDown, Down, Hang, Partition].iter().filter_map(|it| fault.targets.get(it)).flatten();
        if targets.any(|target| matches!(target, Target::Node(_) | Target::Kubelet(_))) {
            periods.push(fault.began..fault.ended.unwrap_or(Nanos::MAX).min(fault.began + EVICTED_AFTER) + 1);
        }
    }
    for pair in account.nodes.values().flat_map(|node| node.state.changes().windows(2)) {
        if let [(_, NodeState::Ready), (at, _)] = pair {
            periods.push(*at..at + 1);
        }
    }
    periods
}

fn depends_on_placement(fact: &Fact, is_disrupted: bool, follows_disruption: bool) -> bool {
    if is_obstacle(fact) || fact.is_outage {
        return false;
    }
    let is_exposed = match fact.subject.split('/').next() {
        // With another seed, a displaced pod may still be missing in any later step.
        Some("traffic") if fact.severity == Severity::Normal && !is_race(fact) => follows_disruption,
        Some("traffic" | "service") => is_disrupted,
        Some("daemonset") => false,
        _ => is_disrupted && fact.may_be_added,
    };
    is_exposed || fact.displaced > 0
}
