//! The plots of the quantities that findings are about.

use std::cmp::Reverse;

use kernel::sort::SharedSort;

use super::{CAUSE, Choice, NEEDED, Offer};
use crate::account::Traffic;
use crate::from_trace::losses;
use crate::from_trace::nodes::NodeUse;
use crate::lesson::findings::Topic;
use crate::lesson::model::{Bar, Curve, Group, Lane, Layer, Note, Plot, Row, Steps, Stroke, value_at};
use crate::lesson::within;
use crate::lesson::words::{requests, time};
use crate::meanings::Tone;
use crate::series::{Line, Panel, Point, Unit};

pub(super) fn offers(choice: &Choice<'_>) -> Vec<Offer> {
    let mut offers = Vec::new();
    let mut seen: Vec<Topic> = Vec::new();
    for (rank, finding) in choice.stated.iter().enumerate() {
        let rows = match finding.topic {
            topic if seen.contains(&topic) => continue,
            Topic::Traffic => traffic(choice),
            Topic::Autoscaler => demand(choice),
            Topic::Memory => memory(choice),
            Topic::Database => database(choice),
            Topic::Latency => latency(choice),
            Topic::Watches => watches(choice),
            Topic::Placement => nodes(choice),
            _ => continue,
        };
        seen.push(finding.topic);
        let priority = if rank == 0 { NEEDED + 8 } else { CAUSE + 7 };
        offers.extend(rows.into_iter().map(|row| Offer { row, priority, order: rank as u64 }));
    }
    offers
}

fn curve(line: &Line, label: &str, stroke: Stroke) -> Curve {
    Curve { label: label.to_owned(), stroke, points: line.points.clone() }
}

fn row(name: &str, panel: &Panel, height: f64, curves: Vec<Curve>) -> Row {
    Row::plot(name, Group::Quantities, Plot { height, unit: panel.unit, curves, ..Plot::default() })
}

/// The steps of a rate, whose points stand in the middle of their windows.
fn windows(line: &Line) -> Steps {
    let half = line.points.windows(2).next().map_or(0, |pair| (pair[1].at - pair[0].at) / 2);
    let steps = line.points.iter().map(|point| (point.at.saturating_sub(half), point.value.unwrap_or(0)));
    steps.chain(line.points.last().map(|last| (last.at + half, 0))).collect()
}

/// A row for each stream of requests, those with the most losses first.
fn traffic(choice: &Choice<'_>) -> Vec<Row> {
    let mut streams = choice.facts.streams();
    streams
        .shared_sort_by_key(|stream| Reverse(choice.facts.lost(stream, choice.frame.counted).map(|lost| lost.at_most)));

    let height = if streams.len() > 3 { 2.0 } else { 3.5 };
    streams.into_iter().map(|one| stream(choice, one, height)).collect()
}

/// The rates of a stream; without samples, its periods with losses.
fn stream(choice: &Choice<'_>, stream: &Traffic, height: f64) -> Row {
    let Choice { facts, frame, .. } = choice;
    let title = format!("requests to {}", stream.name);
    let losses = losses::periods(stream, frame.counted);
    let served = facts.served(stream, frame.counted);

    let layer = |line: &Line| match line.statistic.as_str() {
        "lost" => Layer { tone: Tone::Broken, meaning: "lost", steps: windows(line) },
        _ => Layer { tone: Tone::Ready, meaning: "served", steps: windows(line) },
    };
    let layers: Vec<Layer> = facts.rates(stream).map(layer).collect();
    if layers.is_empty() {
        let lost = losses.iter().map(|loss| {
            let label = loss.total().map_or("lost".to_owned(), |total| format!("{total} lost"));
            Bar::new((loss.start, loss.end), Tone::Broken, "lost").labelled(label)
        });
        let bars = served.map(|period| Bar::thin(period, "served")).into_iter().chain(lost).collect();
        return Row::lane(title, Group::Quantities, Lane { bars, ..Lane::default() });
    }

    let mut plot = Plot { height, unit: Unit::PerSecond, layers, ..Plot::default() };
    let top = plot.largest(frame.shown);
    plot.reach = top + top / 4;

    let (at, label) = match losses.first() {
        Some(first) => (first.start, facts.lost(stream, frame.counted).map(|lost| format!("{} lost", requests(lost)))),
        None if stream.hangs_at(frame.counted.1) => (frame.own.0, Some("some get no answer".to_owned())),
        None => (frame.own.0, served.map(|_| "none lost".to_owned())),
    };
    plot.notes.extend(label.map(|label| Note { at, value: top, label, failed: !losses.is_empty() }));
    Row::plot(title, Group::Quantities, plot)
}

/// The load that a script puts on workloads. Those with the same load share a line.
fn demand(choice: &Choice<'_>) -> Vec<Row> {
    let Some(panel) = choice.facts.panel("cpu_demand") else { return Vec::new() };
    let mut curves: Vec<Curve> = Vec::new();
    for line in panel.lines.iter().take(4) {
        let stroke = if curves.is_empty() { Stroke::Strong } else { Stroke::Light };
        let new = curve(line, line.subject.rsplit('/').next().unwrap_or_default(), stroke);
        match curves.iter_mut().find(|known| known.points == new.points) {
            Some(known) => known.label += &format!(", {}", new.label),
            None => curves.push(new),
        }
    }
    if let [only] = &mut curves[..] {
        only.label.clear();
    }
    vec![row("load in CPUs", panel, 2.5, curves)]
}

fn memory(choice: &Choice<'_>) -> Vec<Row> {
    let Some(panel) = choice.facts.panel("pod_memory") else { return Vec::new() };
    let places =
        choice.stated.iter().filter(|finding| finding.topic == Topic::Memory).flat_map(|finding| &finding.workloads);
    let Some(workload) = places.map(|place| &choice.facts.workloads[*place]).next() else { return Vec::new() };
    let mut plot = Plot { height: 5.0, unit: panel.unit, ..Plot::default() };
    for pod in &workload.pods {
        let Some(line) = panel.lines.iter().find(|line| line.subject == pod.key.to_string()) else { continue };
        let mut used = curve(line, "", Stroke::Strong);
        // The memory of a new container does not continue that of the old one.
        used.points.extend(pod.incidents.restarts.iter().map(|at| Point { at: *at, value: None }));
        used.points.shared_sort_by_key(|point| point.at);
        plot.curves.push(used);
        let evicted = pod.incidents.rejected.iter().filter(|(_, why)| why == "Evicted").map(|(at, _)| (*at, "evicted"));
        let mut since = 0;
        for (at, label) in pod.incidents.restarts.iter().map(|at| (*at, "killed")).chain(evicted) {
            let before = line.points.iter().filter(|point| since < point.at && point.at <= at);
            let top = before
                .filter_map(|point| Some((point.value?, point.at)))
                .max()
                .filter(|_| within(at, choice.frame.shown));
            plot.notes.extend(top.map(|(value, at)| Note { at, value, label: label.to_owned(), failed: true }));
            since = at;
        }
    }
    vec![Row::plot(format!("memory of a pod of {}", workload.name()), Group::Quantities, plot)]
}

fn database(choice: &Choice<'_>) -> Vec<Row> {
    let Some(panel) = choice.facts.panel("etcd_db_size") else { return Vec::new() };
    let of = |statistic: &str, label, stroke| {
        Some(curve(panel.lines.iter().find(|line| line.statistic == statistic)?, label, stroke))
    };
    let mut curves: Vec<Curve> =
        [of("in use", "in use", Stroke::Light), of("size", "file", Stroke::Strong)].into_iter().flatten().collect();
    let maximum = panel.lines.iter().flat_map(Line::values).max().unwrap_or(0);
    let limits = panel.limits.iter().filter(|limit| limit.value < maximum + maximum / 2);
    curves.extend(
        limits.map(|limit| Curve::of_steps(&limit.label, Stroke::Dashed, &[(0, limit.value)], choice.facts.end)),
    );
    vec![row("etcd's database", panel, 5.0, curves)]
}

fn latency(choice: &Choice<'_>) -> Vec<Row> {
    let Some(panel) = choice.facts.panel("apiserver_request_duration") else { return Vec::new() };
    let writes = panel.lines.iter().filter(|line| line.subject == "writes");
    let curves = writes.rev().map(|line| match line.statistic.as_str() {
        "p50" => curve(line, "median", Stroke::Strong),
        _ => curve(line, "99th percentile", Stroke::Light),
    });
    vec![row("duration of API writes", panel, 4.0, curves.collect())]
}

fn watches(choice: &Choice<'_>) -> Vec<Row> {
    let Some(line) = choice.facts.panel("apiserver_watches").and_then(|panel| panel.lines.first()) else {
        return Vec::new();
    };
    // A point stands at the end of the time that it counts.
    let starts = [0].into_iter().chain(line.points.iter().map(|point| point.at));
    let steps = starts.zip(&line.points).map(|(start, point)| (start, point.value.unwrap_or(0))).collect();
    let length = line.points.windows(2).next().map_or(0, |pair| pair[1].at - pair[0].at);
    let plot = Plot { height: 6.0, layers: vec![Layer { tone: Tone::Amount, meaning: "", steps }], ..Plot::default() };
    vec![Row::plot(format!("watches opened in {}", time(length)), Group::Quantities, plot)]
}

/// The share of each node's CPU that its pods request.
fn nodes(choice: &Choice<'_>) -> Vec<Row> {
    const ROWS: usize = 13;
    let nodes = &choice.facts.nodes;
    let shares = |node: &NodeUse| -> Steps {
        let cpu = node.allocatable.map_or(1, |allocatable| allocatable.cpu.max(1));
        node.loads.iter().map(|load| (load.at, (load.requests.cpu * 100 / cpu).max(0) as u64)).collect()
    };
    let mut all: Vec<(&str, Steps)> = nodes.iter().map(|node| (node.name.as_str(), shares(node))).collect();
    // From the fullest to the emptiest; of many nodes, an even sample.
    let last = |steps: &Steps| value_at(steps, choice.frame.shown.1);
    all.shared_sort_by_key(|(_, steps)| Reverse(last(steps)));
    let rows = all.into_iter().step_by(nodes.len().div_ceil(ROWS).max(1)).map(|(name, steps)| {
        let layers = vec![Layer { tone: Tone::Amount, meaning: "CPU that pods request", steps }];
        Row::plot(
            name,
            Group::Quantities,
            Plot { height: 1.0, unit: Unit::Percent, reach: 100, layers, values: Some(" %"), ..Plot::default() },
        )
    });
    rows.collect()
}
