//! The chart of a lesson as plain values: rows above one time axis. Instants are nanoseconds since the script's start.

use super::Period;
use crate::meanings::Tone;
use crate::series::{Point, Unit};
use crate::timeline::Mark;

#[derive(Clone, Debug, Default)]
pub(super) struct Chart {
    pub title: String,
    /// A second finding.
    pub subtitle: String,
    /// How to reproduce the run.
    pub source: String,
    pub shown: Period,
    /// The instant that the axis calls zero.
    pub origin: u64,
    /// Whether the run ends with the chart, so that its last states need some room.
    pub is_last: bool,
    /// Periods that are cut out of the axis, in order.
    pub idle: Vec<Period>,
    pub marks: Vec<Mark>,
    /// Where the finding begins. The nearer a mark is to it, the sooner it gets room.
    pub focus: u64,
    /// The period whose length the title states.
    pub measure: Option<Period>,
    pub rows: Vec<Row>,
}

#[derive(Clone, Debug)]
pub(super) struct Row {
    pub name: String,
    /// A second name, if there is room: the node of a pod.
    pub aside: String,
    /// Rows of different groups have a line between them.
    pub group: Group,
    pub body: Body,
}

/// From top to bottom, as a change passes through the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Group {
    Clients,
    Components,
    Nodes,
    Quantities,
    Objects,
    Pods,
}

#[derive(Clone, Debug)]
pub(super) enum Body {
    Lane(Lane),
    Plot(Plot),
}

/// States and moments of one thing.
#[derive(Clone, Debug, Default)]
pub(super) struct Lane {
    pub bars: Vec<Bar>,
    /// In order of time.
    pub moments: Vec<Moment>,
    /// Whether the moments have two lines.
    pub double: bool,
}

/// A period in one state.
#[derive(Clone, Debug)]
pub(super) struct Bar {
    pub period: Period,
    pub tone: Tone,
    /// Its word in the legend, and its label if no longer one fits.
    pub meaning: &'static str,
    /// From long to short; the first that fits is written.
    pub labels: Vec<String>,
    /// Drawn as a line: nothing is the matter.
    pub thin: bool,
}

impl Bar {
    pub fn new(period: Period, tone: Tone, meaning: &'static str) -> Bar {
        Bar { period, tone, meaning, labels: Vec::new(), thin: false }
    }

    pub fn thin(period: Period, meaning: &'static str) -> Bar {
        Bar { thin: true, ..Bar::new(period, Tone::Ready, meaning) }
    }

    pub fn labelled(mut self, label: impl Into<String>) -> Bar {
        self.labels.push(label.into());
        self
    }
}

/// Something that was done, at once or over a period.
#[derive(Clone, Debug)]
pub(super) struct Moment {
    pub period: Period,
    /// From long to short.
    pub labels: Vec<String>,
    pub failed: bool,
    /// Whether the period was spent waiting.
    pub waits: bool,
}

impl Moment {
    pub fn new(period: Period, labels: Vec<String>) -> Moment {
        Moment { period, labels, failed: false, waits: false }
    }
}

/// Values over time.
#[derive(Clone, Debug, Default)]
pub(super) struct Plot {
    /// [rows]
    pub height: f64,
    pub unit: Unit,
    /// A value that the vertical axis includes, so that plots can be compared.
    pub reach: u64,
    /// Stacked from the bottom.
    pub layers: Vec<Layer>,
    /// What follows the values that are written into the lowest layer; `None`: no values are written.
    pub values: Option<&'static str>,
    pub curves: Vec<Curve>,
    pub notes: Vec<Note>,
}

impl Plot {
    /// The upper edge of each layer in a period.
    pub fn stacked(&self, shown: Period) -> Vec<Steps> {
        let mut edges: Vec<Steps> = Vec::new();
        for layer in &self.layers {
            let (own, below) = (cropped(&layer.steps, shown), edges.last().map_or(&[][..], Vec::as_slice));
            let mut instants: Vec<u64> = own.iter().chain(below).map(|step| step.0).collect();
            instants.sort_unstable();
            instants.dedup();
            let edge = instants.into_iter().map(|at| (at, value_at(&own, at) + value_at(below, at))).collect();
            edges.push(edge);
        }
        edges
    }

    pub fn largest(&self, shown: Period) -> u64 {
        let stacked = self.stacked(shown).pop().unwrap_or_default().into_iter().map(|step| step.1);
        stacked.chain(self.curves.iter().flat_map(|curve| curve.values(shown))).max().unwrap_or(0)
    }
}

/// The steps of a period; the first is at its start.
pub(super) fn cropped(steps: &[(u64, u64)], (start, end): Period) -> Steps {
    let inside = steps.iter().copied().filter(|step| start < step.0 && step.0 < end);
    [(start, value_at(steps, start))].into_iter().chain(inside).collect()
}

/// Each value holds until the next one. [ns], value
pub(super) type Steps = Vec<(u64, u64)>;

/// The value of steps at an instant; zero before the first.
pub(super) fn value_at(steps: &[(u64, u64)], at: u64) -> u64 {
    steps[..steps.partition_point(|step| step.0 <= at)].last().map_or(0, |step| step.1)
}

#[derive(Clone, Debug)]
pub(super) struct Layer {
    pub tone: Tone,
    pub meaning: &'static str,
    pub steps: Steps,
}

#[derive(Clone, Debug)]
pub(super) struct Curve {
    pub label: String,
    pub stroke: Stroke,
    /// Joined by straight lines; `None` is a gap.
    pub points: Vec<Point>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stroke {
    Strong,
    Light,
    /// A goal or a limit.
    Dashed,
}

impl Curve {
    /// Its part in a period, up to the edges.
    pub fn within(&self, shown: Period) -> Vec<Point> {
        crate::series::cropped(&self.points, shown)
    }

    pub fn values(&self, shown: Period) -> impl Iterator<Item = u64> + Clone + use<> {
        self.within(shown).into_iter().filter_map(|point| point.value)
    }

    /// The curve of steps, up to `end`.
    pub fn of_steps(label: &str, stroke: Stroke, steps: &[(u64, u64)], end: u64) -> Curve {
        let ends = steps.iter().skip(1).map(|step| step.0).chain([end]);
        let corners = steps
            .iter()
            .zip(ends)
            .flat_map(|((at, value), end)| [*at, end.max(*at)].map(|at| Point { at, value: Some(*value) }));
        Curve { label: label.to_owned(), stroke, points: corners.collect() }
    }
}

/// A labelled point of a plot.
#[derive(Clone, Debug)]
pub(super) struct Note {
    pub at: u64,
    pub value: u64,
    pub label: String,
    pub failed: bool,
}

impl Row {
    pub fn lane(name: impl Into<String>, group: Group, lane: Lane) -> Row {
        Row { name: name.into(), aside: String::new(), group, body: Body::Lane(lane) }
    }

    pub fn plot(name: impl Into<String>, group: Group, plot: Plot) -> Row {
        Row { name: name.into(), aside: String::new(), group, body: Body::Plot(plot) }
    }

    /// [rows]
    pub fn height(&self) -> f64 {
        match &self.body {
            Body::Lane(lane) if lane.double => 2.0,
            Body::Lane(_) => 1.0,
            Body::Plot(plot) => plot.height,
        }
    }
}
