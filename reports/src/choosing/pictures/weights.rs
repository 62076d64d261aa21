//! How much a row says. If not all rows fit into a picture, the heaviest get the room.

use std::collections::BTreeSet;

use crate::layout::series::{Line, Panel};
use crate::layout::timeline::{Lane, LaneGroup, SpanKind, TickKind};

/// How much a lane says. Different things count, not many of the same kind; commands and failures count most.
pub(super) fn interest(lane: &Lane, (start, end): (u64, u64)) -> usize {
    let spans = lane.spans.iter().filter(|span| span.start <= end && span.end >= start);
    let ticks = lane.ticks.iter().filter(|tick| (start..=end).contains(&tick.at));
    let failures = ticks.clone().filter(|tick| matches!(tick.kind, TickKind::Error | TickKind::Conflict)).count();
    let outages = spans.clone().filter(|span| span.kind == SpanKind::Outage).count();
    let labels: BTreeSet<&str> =
        spans.map(|span| span.label.as_str()).chain(ticks.map(|tick| tick.label.as_str())).collect();
    let client = if lane.group == LaneGroup::Client { 1_000 } else { 0 };
    // A process that started again was hit by a fault.
    let leader = if lane.name == "etcd leader" || labels.contains("started") { 500 } else { 0 };
    if labels.is_empty() { 0 } else { client + leader + 100 * outages + 5 * failures + labels.len() }
}

/// How much the values of a panel change. [percent]
pub(super) fn change(panel: &Panel) -> u64 {
    if !panel.heat.is_empty() || panel.periods.as_ref().is_some_and(|periods| periods.len() > 1) {
        return u64::MAX;
    }
    let of = |line: &Line| {
        let minimum = line.values().min().unwrap_or(0);
        let maximum = line.values().max().unwrap_or(0);
        (maximum - minimum) as u128 * 100 / u128::from(maximum.max(1))
    };
    panel.lines.iter().map(of).max().unwrap_or(0) as u64
}
