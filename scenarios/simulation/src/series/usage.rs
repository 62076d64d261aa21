//! The panels of what pods use: their memory, and the CPU that a script demands of them.

use wavetank_engine::objects::Key;
use wavetank_reports::series::{Hue, Line, Panel, Point, Unit};

use crate::session::{Nanos, Session};

/// Limit on the lines of a panel; those with the largest values stay.
const LINES: usize = 12;

/// The panels; none for a run without such pods.
pub(super) fn panels(session: &Session, end: Nanos) -> Vec<Panel> {
    let usage = session.sampler().usage();
    let memory = usage.memory().map(|(pod, points)| (pod, points.to_vec()));
    let all = [
        super::panel(
            "cpu_demand",
            "Demand: CPU",
            "of all pods of a workload together",
            Unit::Thousandths,
            lines(usage.demands(end)),
        ),
        super::panel("pod_memory", "Pods: memory", "of those in which it changes", Unit::Bytes, lines(memory)),
    ];
    all.into_iter().filter(|panel| !panel.lines.is_empty()).collect()
}

fn lines<'k>(all: impl Iterator<Item = (&'k Key, Vec<Point>)>) -> Vec<Line> {
    let line = |(key, points): (&Key, Vec<Point>)| Line { subject: key.to_string(), points, ..Line::default() };
    let mut lines: Vec<Line> = all.map(line).collect();
    while lines.len() > LINES {
        let least = (0..lines.len()).min_by_key(|place| lines[*place].values().max()).unwrap_or(0);
        lines.remove(least);
    }
    for (number, line) in (0..).zip(&mut lines) {
        line.hue = Hue::Member(number % 7);
    }
    lines
}
