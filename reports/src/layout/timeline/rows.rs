//! Turns a lane of a timeline into a row of the chart that is drawn.
//!
//! What is too close to be separated becomes one bar or moment, whose label counts it. So the size of a picture does
//! not grow with the run.

use std::collections::BTreeMap;

use go::humanize::with_commas;
use indexmap::IndexMap;
use kernel::sort::SharedSort;

use super::model::{self, LaneGroup, Span, SpanKind, Tick, TickKind};
use crate::layout::chart::model::{Bar, Group, Lane, Moment, Row};
use crate::layout::chart::{Period, overlap};
use crate::painting::meanings::Tone;

/// So many bars, and so many moments, can be separated along the axis.
const BARS: u64 = 300;
const MOMENTS: u64 = 90;
/// The same for moments with one label, which would have no room for it.
const REPEATS: u64 = 18;
/// Limit on the lines of a lane for work that overlaps.
const LINES: usize = 3;
/// Limit on the different labels that are named for one bar or moment.
const NAMED: usize = 4;

/// Everything that a component did.
pub(crate) fn lane_row(lane: &model::Lane, shown: Period) -> Row {
    let length = shown.1 - shown.0;
    let bars = bars(&lane.spans, shown, length / BARS);
    let line = bars.iter().map(|bar| bar.line + 1).max().unwrap_or(0);

    let mut ticks: Vec<&Tick> = lane.ticks.iter().filter(|tick| overlap((tick.at, tick.at), shown)).collect();
    ticks.shared_sort_by_key(|tick| tick.at);
    let reach = |one: &Tick, next: &Tick| length / if one.label == next.label { REPEATS } else { MOMENTS };
    let bursts = ticks.chunk_by(|one, next| next.at - one.at <= reach(one, next));
    let moments = bursts.map(|burst| Moment { line, ..moment(burst) }).collect();

    let group = match lane.group {
        LaneGroup::Client => Group::Clients,
        LaneGroup::ControlPlane | LaneGroup::Controller => Group::Components,
        LaneGroup::Node => Group::Nodes,
    };
    Row::lane(&lane.name, group, Lane { bars, moments, double: false })
}

fn moment(burst: &[&Tick]) -> Moment {
    let (failures, others): (Vec<&Tick>, Vec<&Tick>) =
        burst.iter().partition(|tick| matches!(tick.kind, TickKind::Conflict | TickKind::Error));
    let named = failures.iter().chain(&others).map(|tick| (tick.label.as_str(), tick.kind.title(), tick.count));
    Moment { failed: !failures.is_empty(), ..Moment::new((burst[0].at, burst[burst.len() - 1].at), labels(named)) }
}

/// Spans of one kind that share a bar.
struct Joined<'a> {
    period: Period,
    line: usize,
    spans: Vec<&'a Span>,
}

/// `grain` is the time below which nothing can be separated. [ns]
fn bars(spans: &[Span], shown: Period, grain: u64) -> Vec<Bar> {
    let is_shown = |span: &&Span| span.start <= span.end && overlap((span.start, span.end), shown);
    let mut spans: Vec<&Span> = spans.iter().filter(is_shown).collect();
    spans.shared_sort_by_key(|span| span.start);

    let is_short = |span: &Span| span.end - span.start <= grain;
    let mut joined: Vec<Joined<'_>> = Vec::new();
    let mut latest: BTreeMap<(SpanKind, bool), usize> = BTreeMap::new();
    let mut ends = [0; LINES];
    for span in spans {
        let free = ends.iter().position(|end| *end <= span.start);
        let key = (span.kind, is_short(span));
        let near = latest.get(&key).copied().filter(|it| span.start.saturating_sub(joined[*it].period.1) <= grain);
        let place = near.filter(|_| is_short(span) || free.is_none()).unwrap_or_else(|| {
            joined.push(Joined { period: (span.start, span.end), line: free.unwrap_or(LINES - 1), spans: Vec::new() });
            joined.len() - 1
        });

        let bar = &mut joined[place];
        bar.period.1 = bar.period.1.max(span.end);
        bar.spans.push(span);
        // A short command keeps some room after it, for its label.
        let room = if span.kind == SpanKind::Command && is_short(span) { grain * 8 } else { 0 };
        ends[bar.line] = ends[bar.line].max(bar.period.1.saturating_add(room));
        latest.insert(key, place);
    }

    let bars = joined.iter().map(|bar| {
        let kind = bar.spans[0].kind;
        let labels = labels(bar.spans.iter().map(|span| (span.label.as_str(), kind.title(), span.count)));
        Bar { labels, line: bar.line as u8, ..Bar::new(bar.period, Tone::Work(kind), kind.title()) }
    });
    bars.collect()
}

/// From long to short, for items with a label, the name of their kind, and a count.
fn labels<'a>(items: impl Iterator<Item = (&'a str, &'a str, usize)>) -> Vec<String> {
    let mut counts: IndexMap<&str, usize> = IndexMap::new();
    let mut kinds: IndexMap<&str, usize> = IndexMap::new();
    for (label, kind, count) in items {
        *kinds.entry(kind).or_default() += count;
        *counts.entry(if label.is_empty() { kind } else { label }).or_default() += count;
    }

    let naming = |counts: &IndexMap<&str, usize>, most: usize| {
        let named = counts.iter().take(most).map(|(label, count)| match count {
            1 => (*label).to_owned(),
            _ => format!("{label} ×{}", with_commas(*count as u64)),
        });
        let rest: usize = counts.values().skip(most).sum();
        named.chain((rest > 0).then(|| format!("+{}", with_commas(rest as u64)))).collect::<Vec<_>>().join(", ")
    };
    let mut labels = vec![naming(&counts, NAMED), naming(&counts, 1)];
    let sum: usize = counts.values().sum();
    if sum > 1 {
        labels.extend([naming(&kinds, 1), format!("×{}", with_commas(sum as u64))]);
    }
    labels.dedup();
    labels
}
