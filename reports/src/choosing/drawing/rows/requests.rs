//! The rows of traffic: requests and their latency, in all and by version.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use kernel::sort::SharedSort;

use super::{Choice, Entry, lane_of, plots};
use crate::choosing::drawing::Period;
use crate::choosing::drawing::facts::Shares;
use crate::choosing::drawing::model::{Bar, Curve, Group, Layer, Note, Plot, Row, Steps, Stroke, value_at};
use crate::choosing::drawing::words::requests;
use crate::choosing::from_trace::losses::{self, LossPeriod};
use crate::layout::series::{Line, Point, Unit};
use crate::painting::canvas::RowSubject;
use crate::painting::meanings::Tone;
use crate::reading::account::Traffic;
use crate::reading::account::details::Window;

/// Those with the most losses come first.
fn ranked<'a>(choice: &Choice<'a>) -> Vec<&'a Traffic> {
    let mut streams = choice.facts.streams();
    streams.shared_sort_by_key(|it| Reverse(choice.facts.lost(it, choice.frame.counted).map(|lost| lost.at_most)));
    streams
}

/// A script may name a stream after anything, such as its client.
fn label_stream(stream: &Traffic) -> String {
    match &*stream.service.name {
        "" => format!("requests of {}", stream.name),
        service if service == stream.name => format!("requests to {service}"),
        service => format!("requests to {service} ({})", stream.name),
    }
}

pub(super) fn entries<'a>(choice: &'a Choice<'a>) -> Vec<Entry<'a>> {
    let facts = choice.facts;
    let mut entries = Vec::new();
    for stream in ranked(choice).into_iter().chain(&facts.account.traffic) {
        let name = &stream.name;
        let shares = move || facts.shares(stream).expect("several versions have served it");
        let has_versions = facts.account.details.requests.contains_key(name);

        let entry = Entry::new(format!("requests to {name}"), move || whole(choice, stream)).also("requests");
        let label = label_stream(stream);
        entries.push(if label == entry.name { entry } else { entry.also(label) });
        if has_versions {
            let entry =
                Entry::new(format!("requests to {name} by version"), move || by_version(choice, stream, &shares()));
            entries.push(entry.also("requests by version"));
        }
        if facts.latencies(stream).next().is_some() {
            let plot = move || Plot { height: 3.0, ..plots::quantiles(facts.latencies(stream)) };
            entries.push(plots::entry(format!("latency of {name}"), plot).also("latency"));
        }
        if has_versions {
            let entry =
                plots::entry(format!("median latency of {name} by version"), move || median_latencies(&shares()));
            entries.push(entry.also("latency by version"));
        }
    }
    entries
}

pub(super) fn list_streams(choice: &Choice<'_>) -> Vec<String> {
    let Choice { facts, frame, .. } = choice;
    let mut names = Vec::new();
    for stream in ranked(choice) {
        let is_mixed = facts.shares(stream).is_some_and(|shares| shares.serving(frame.shown).len() > 1);
        let has_failures = stream.hangs_at(frame.shown.1) || !losses::periods(stream, frame.shown).is_empty();
        if has_failures || facts.served(stream, frame.shown).is_some() {
            names.push(format!("requests to {}{}", stream.name, if is_mixed { " by version" } else { "" }));
        }
    }
    names
}

/// The latencies that have risen, or all if they differ between the streams.
pub(super) fn list_latencies(choice: &Choice<'_>) -> Vec<String> {
    let Choice { facts, frame, .. } = choice;
    let streams = ranked(choice);
    let medians = streams.iter().filter_map(|stream| facts.usual_latency(stream, frame.shown));
    let differ = medians.clone().max().zip(medians.min()).is_some_and(|(most, least)| most > least + least / 2);
    let changed = streams.iter().filter(|stream| differ || facts.slowdown(stream, frame.shown).is_some());
    changed.map(|stream| format!("latency of {}", stream.name)).collect()
}

/// The steps of a rate, whose points stand in the middle of their windows. The last window has a length of its own.
fn windows(line: &Line, began: Option<u64>) -> Steps {
    let half = line.points.windows(2).next().map_or(0, |pair| (pair[1].at - pair[0].at) / 2);
    let mut edge = began.or(line.points.first().map(|first| first.at.saturating_sub(half))).unwrap_or(0);

    let mut steps = Vec::new();
    for point in &line.points {
        steps.push((edge, point.value.unwrap_or(0)));
        edge += 2 * point.at.saturating_sub(edge);
    }
    steps.push((edge, 0));
    steps
}

/// The rates of a stream; without samples, its periods with losses.
fn whole(choice: &Choice<'_>, stream: &Traffic) -> Row {
    let Choice { facts, frame, .. } = choice;
    let title = label_stream(stream);

    let layer = |line: &Line| match line.statistic.as_str() {
        "lost" => Layer::new(Tone::Broken, "lost", windows(line, stream.began)),
        _ => Layer::new(Tone::Ready, "served", windows(line, stream.began)),
    };
    let layers: Vec<Layer> = facts.rates(stream).map(layer).collect();
    if !layers.is_empty() {
        return Row::plot(title, Group::Quantities, rates(choice, stream, layers))
            .about(RowSubject::Stream(stream.name.clone()));
    }

    let lost = losses::periods(stream, frame.counted).into_iter().map(|loss| {
        let label = loss.total().map_or("lost".to_owned(), |total| format!("{total} lost"));
        Bar::new((loss.start, loss.end), Tone::Broken, "lost").labelled(label)
    });
    let served = facts.served(stream, frame.counted).map(|period| Bar::thin(period, "served"));
    Row::lane(title, Group::Quantities, lane_of(served.into_iter().chain(lost), []))
        .about(RowSubject::Stream(stream.name.clone()))
}

/// A rate is the mean of a window. This moves the losses of each window into the time in which they happened, so that
/// none is drawn before its cause. The area of each layer stays the same.
fn place_losses(layers: &mut [Layer], periods: &[LossPeriod]) {
    let Some(lost) = layers.iter().find(|layer| layer.tone == Tone::Broken).map(|it| it.steps.clone()) else { return };
    let mut cuts: Vec<(Period, Period, f64)> = Vec::new();
    for pair in lost.windows(2).filter(|pair| pair[0].1 > 0) {
        let from = pair[0].0;
        let to = pair[1].0;
        let later = &periods[periods.partition_point(|loss| loss.end < from)..];
        let inside = &later[..later.partition_point(|loss| loss.start < to)];
        let (Some(first), Some(last)) = (inside.first(), inside.last()) else { continue };

        let share = pair[0].1 as f64 / layers.iter().map(|layer| value_at(&layer.steps, from)).sum::<u64>() as f64;
        let shortest = ((to - from) as f64 * share).ceil() as u64;
        let start = first.start.min(to.saturating_sub(shortest)).max(from);
        cuts.push(((from, to), (start, last.end.max(start + shortest).min(to)), share));
    }

    for layer in layers {
        let mut steps: BTreeMap<u64, u64> = layer.steps.iter().copied().collect();
        for ((from, to), (start, end), share) in cuts.iter().copied().filter(|cut| cut.2 < 1.0) {
            let mean = value_at(&layer.steps, from) as f64;
            let denser = (to - from) as f64 / (end - start) as f64;
            let (outside, inside) = match layer.tone {
                Tone::Broken => (0.0, mean * denser),
                _ => (mean / (1.0 - share), mean / (1.0 - share) * (1.0 - share * denser)),
            };
            let parts = [(from, outside), (start, inside), (end, outside)].into_iter().filter(|part| part.0 < to);
            steps.extend(parts.map(|(at, value)| (at, value.round() as u64)));
        }
        layer.steps = steps.into_iter().collect();
    }
}

/// With a note of what was lost.
fn rates(choice: &Choice<'_>, stream: &Traffic, mut layers: Vec<Layer>) -> Plot {
    let Choice { facts, frame, .. } = choice;
    place_losses(&mut layers, &losses::periods(stream, (0, facts.end)));
    let height = if facts.streams().len() > 3 { 2.0 } else { 3.5 };
    let mut plot = Plot { height, unit: Unit::PerSecond, layers, ..Plot::default() };
    let top = plot.largest(frame.shown);
    plot.reach = top + top / 4;

    let losses = losses::periods(stream, frame.counted);
    let bursts = if losses.len() > 1 { format!(" in {} bursts", losses.len()) } else { String::new() };
    let (at, label) = match losses.iter().min_by_key(|loss| Reverse(loss.total())) {
        Some(largest) => {
            (largest.start, facts.lost(stream, frame.counted).map(|lost| format!("{} lost{bursts}", requests(lost))))
        }
        None if stream.hangs_at(frame.counted.1) => (frame.own.0, Some("some get no answer".to_owned())),
        None => (frame.own.0, facts.served(stream, frame.counted).map(|_| "none lost".to_owned())),
    };
    plot.notes.extend(label.map(|label| Note { at, value: top, label, failed: !losses.is_empty() }));
    plot
}

fn by_version(choice: &Choice<'_>, stream: &Traffic, shares: &Shares<'_>) -> Row {
    let windows = &shares.requests.windows;
    let steps = |count: &dyn Fn(&Window) -> u64| -> Steps {
        let rate =
            |it: &Window| u128::from(count(it)) * 1_000_000_000_000 / u128::from(it.to.saturating_sub(it.from).max(1));
        windows.iter().map(|it| (it.from, rate(it) as u64)).chain(windows.last().map(|last| (last.to, 0))).collect()
    };

    let served = shares.versions.iter().map(|version| Layer {
        category: Some(version.name.clone()),
        ..Layer::new(Tone::Ready, "served", steps(&|window| version.served(window)))
    });
    let lost = Layer::new(Tone::Broken, "lost", steps(&|window| window.lost));
    let mut plot = rates(choice, stream, served.chain([lost]).collect());

    if let [oldest, .., newest] = shares.serving(choice.frame.shown)[..]
        && oldest.workload.map(|it| &it.key) != newest.workload.map(|it| &it.key)
    {
        let value = plot.largest(choice.frame.shown);
        let phases = shares.phases(newest, choice.frame.counted).into_iter().filter(|(_, share)| *share > 0);
        let note = |((at, _), share)| Note { at, value, label: format!("{}: {share} %", newest.name), failed: false };
        plot.notes.extend(phases.map(note));
        plot.height = 5.0;
    }
    Row::plot(label_stream(stream), Group::Quantities, plot).about(RowSubject::Stream(stream.name.clone()))
}

fn median_latencies(shares: &Shares<'_>) -> Plot {
    let curves = shares.versions.iter().map(|version| {
        let value = |window: &Window| window.median_latency.get(version.place).copied().flatten();
        let points = shares.requests.windows.iter().map(|it| Point { at: it.from.midpoint(it.to), value: value(it) });
        Curve { label: version.name.clone(), stroke: Stroke::Category, points: points.collect() }
    });
    Plot { height: 3.0, unit: Unit::Duration, curves: curves.collect(), ..Plot::default() }
}
