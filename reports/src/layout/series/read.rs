//! Reads the table of a run's time series back into panels, so that they can be drawn without the run.
//!
//! The table has no rows for times without a value, such as those of latencies while there were no requests. They
//! follow from the distance between the samples.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::model::{Hue, Limit, Line, Panel, Period, Point, Unit};
use crate::csv::read_rows;

/// Names and titles of the quantities.
const TITLES: [(&str, &str); 20] = [
    ("etcd_leader", "etcd: leader by term"),
    ("etcd_db_size", "etcd: database"),
    ("etcd_wal_fsync_duration", "etcd: fsync of the log"),
    ("etcd_backend_commit_duration", "etcd: commit of the database"),
    ("etcd_proposals_pending", "etcd: proposals pending"),
    ("apiserver_request_duration", "API server: duration of requests"),
    ("apiserver_requests", "API server: requests"),
    ("apiserver_watches", "API server: watches opened"),
    ("apiserver_cpu", "API server: CPU"),
    ("apiserver_memory", "API server: memory"),
    ("apiserver_waiting", "API server: requests that wait for seats"),
    ("cpu_demand", "Demand: CPU"),
    ("pod_memory", "Pods: memory"),
    ("node_memory", "Nodes: memory"),
    ("volume_usage", "Disks and volumes: used"),
    ("hpa_replicas", "HPA: replicas"),
    ("traffic_requests", "Traffic: requests"),
    ("traffic_latency", "Traffic: latency"),
    ("traffic_in_flight", "Traffic: in flight"),
    ("dns_queries", "DNS: queries"),
];

/// The panels of a file written by [`super::csv()`]. Rows that are not understood are skipped.
pub fn read_csv(text: &str) -> Vec<Panel> {
    let mut panels: Vec<Panel> = Vec::new();
    for fields in read_rows(text).skip(1) {
        let [seconds, quantity, subject, statistic, value, unit] = &fields[..] else { continue };
        let Some(at) = scaled(seconds, 9) else { continue };
        if matches!(quantity.as_str(), "mark" | "fault" | "expectation") {
            continue;
        }
        let place = panels.iter().position(|panel| panel.name == *quantity).unwrap_or_else(|| {
            panels.push(empty(quantity, unit));
            panels.len() - 1
        });
        add(&mut panels[place], at, [subject, statistic, value]);
    }
    panels.iter_mut().for_each(color);
    add_gaps(&mut panels);
    panels
}

/// Quantities that have a value for each change instead of regular samples.
const CHANGES: [&str; 5] = ["hpa_replicas", "cpu_demand", "pod_memory", "node_memory", "volume_usage"];

/// Statistics that are horizontal lines if their row has the time 0. A limit that changes is a line with later samples.
const LIMITS: [&str; 3] = ["quota", "limit", "capacity"];

/// Interrupts the lines where samples are missing.
fn add_gaps(panels: &mut [Panel]) {
    // Quantiles and rates are taken over the same windows, which are longer than the distance of other samples.
    let is_window = |panel: &Panel| matches!(panel.unit, Unit::Duration | Unit::PerSecond);
    let windows = distance(panels.iter().filter(|panel| is_window(panel)));
    for panel in panels.iter_mut().filter(|panel| !CHANGES.contains(&panel.name.as_str())) {
        let usual = if is_window(panel) { windows } else { distance(std::iter::once(&*panel)) };
        for line in &mut panel.lines {
            let points = std::mem::take(&mut line.points);
            for point in points {
                if let Some(last) = line.points.last().copied()
                    && point.at - last.at > usual.saturating_add(usual / 2)
                {
                    line.points.push(Point { at: last.at + usual, value: None });
                }
                line.points.push(point);
            }
        }
    }
}

/// The most frequent distance between neighbouring points. [ns]
fn distance<'p>(panels: impl Iterator<Item = &'p Panel>) -> u64 {
    let mut counts: BTreeMap<u64, usize> = BTreeMap::new();
    for pair in panels.flat_map(|panel| &panel.lines).flat_map(|line| line.points.windows(2)) {
        *counts.entry(pair[1].at.saturating_sub(pair[0].at)).or_default() += 1;
    }
    counts
        .into_iter()
        .max_by_key(|(distance, count)| (*count, Reverse(*distance)))
        .map_or(u64::MAX, |maximum| maximum.0)
}

fn empty(name: &str, unit: &str) -> Panel {
    let title = TITLES.iter().find(|title| title.0 == name).map_or(name, |title| title.1);
    let unit = match unit {
        "bytes" => Unit::Bytes,
        "seconds" => Unit::Duration,
        "per second" => Unit::PerSecond,
        "percent" => Unit::Percent,
        "number" => Unit::Thousandths,
        _ => Unit::Count,
    };
    let periods = (name == "etcd_leader").then(Vec::new);
    Panel { name: name.to_owned(), title: title.to_owned(), unit, periods, ..Panel::default() }
}

fn add(panel: &mut Panel, at: u64, [subject, statistic, value]: [&String; 3]) {
    if let Some(periods) = &mut panel.periods {
        if let Some(last) = periods.last_mut() {
            last.end = at;
        }
        let term: Option<u64> = value.parse().ok();
        let member = subject.strip_prefix("etcd-").and_then(|member| member.parse().ok());
        let (label, hue) = match (member, term) {
            (Some(member), Some(term)) => (format!("{subject}, term {term}"), Hue::Member(member)),
            _ => ("no leader".to_owned(), Hue::Error),
        };
        // The table has no end of the last period.
        let end = u64::MAX;
        let short = subject.clone();
        let subject = subject.clone();
        periods.push(Period { start: at, end, label, short, hue, subject, value: term });
        return;
    }
    let digits = match panel.unit {
        Unit::Duration => 9,
        Unit::PerSecond | Unit::Thousandths => 3,
        Unit::Count | Unit::Bytes | Unit::Percent => 0,
    };
    let Some(value) = scaled(value, digits) else { return };
    if at == 0 && LIMITS.contains(&statistic.as_str()) {
        panel.limits.push(Limit { label: statistic.clone(), value });
        return;
    }
    let same = |line: &&mut Line| line.subject == *subject && line.statistic == *statistic;
    let point = Point { at, value: Some(value) };
    match panel.lines.iter_mut().find(same) {
        Some(line) => line.points.push(point),
        None => {
            let light = matches!(statistic.as_str(), "p99" | "in use" | "proposed" | "limit")
                || statistic == "lost" && !subject.is_empty();
            let subject = subject.clone();
            let statistic = statistic.clone();
            panel.lines.push(Line { subject, statistic, hue: Hue::Plain, light, points: vec![point] });
        }
    }
}

/// Colours as in the chart of the run.
fn color(panel: &mut Panel) {
    let mut subjects: Vec<String> = Vec::new();
    for line in &mut panel.lines {
        if !subjects.contains(&line.subject) {
            subjects.push(line.subject.clone());
        }
        let place = subjects.iter().position(|subject| *subject == line.subject).unwrap_or(0);
        line.hue = match (line.subject.as_str(), line.statistic.as_str()) {
            ("reads", _) => Hue::Read,
            ("writes", _) => Hue::Write,
            ("errors", _) | ("", "lost" | "limit") => Hue::Error,
            ("" | "every member", _) => Hue::Plain,
            (subject, _) => {
                let member = subject.strip_prefix("etcd-").and_then(|member| member.parse().ok());
                Hue::Member(member.unwrap_or(u8::try_from(place % 7).unwrap_or(0)))
            }
        };
    }
}

/// A decimal number with `digits` places as a whole number.
fn scaled(text: &str, digits: usize) -> Option<u64> {
    let (whole, part) = text.split_once('.').unwrap_or((text, ""));
    let part: String = part.chars().chain(std::iter::repeat('0')).take(digits).collect();
    let part: u64 = if part.is_empty() { 0 } else { part.parse().ok()? };
    whole.parse::<u64>().ok()?.checked_mul(10_u64.pow(digits as u32))?.checked_add(part)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::duration::SECOND;

    #[test]
    fn values_are_read_as_they_were_written() {
        let line = |subject: &str, points: &[(u64, u64)]| Line {
            subject: subject.into(),
            statistic: "p99".into(),
            hue: Hue::Member(1),
            light: true,
            points: points.iter().map(|(at, value)| Point { at: *at, value: Some(*value) }).collect(),
        };
        let lines = vec![line("etcd-1", &[(SECOND / 2, 1_250_000), (SECOND, 7)])];
        let panel = Panel {
            name: "etcd_wal_fsync_duration".into(),
            title: "etcd: fsync of the log".into(),
            unit: Unit::Duration,
            lines,
            ..Panel::default()
        };
        let chart = super::super::Chart { panels: vec![panel.clone()], end: 9, ..Default::default() };
        assert_eq!(read_csv(&super::super::csv(&chart)), [panel]);
        assert!(read_csv("what\n1,2\nx,y,z,a,b,c\n").is_empty());
    }

    #[test]
    fn a_line_is_interrupted_where_samples_are_missing() {
        let row = |second: u64, quantity: &str| format!("{second},{quantity},,p99,0.5,seconds\n");
        let writes: String = (0..12).map(|n| row(5 + n * 10, "apiserver_requests")).collect();
        let fsyncs: String = [5, 65, 75, 115].map(|second| row(second, "etcd_wal_fsync_duration")).concat();
        let panels = read_csv(&format!("head\n{writes}{fsyncs}"));
        let values =
            |panel: &Panel| panel.lines[0].points.iter().map(|point| point.value.is_some()).collect::<Vec<_>>();
        assert_eq!(values(&panels[1]), [true, false, true, true, false, true]);
        assert!(values(&panels[0]).into_iter().all(|is_there| is_there));
    }
}
