//! The content of a time series chart, as plain values: panels of lines, marks, shaded bands.
//!
//! Instants are simulated nanoseconds since the start of the chart. Values are whole numbers in the smallest unit of
//! their panel, so that a chart is the same on every machine.

pub use crate::layout::chart::values::{Band, Mark, Point, Unit};
pub use crate::painting::meanings::Hue;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Chart {
    pub title: String,
    /// Seed, profile and version, to reproduce the chart.
    pub subtitle: String,
    /// First instant shown. [ns]
    pub start: u64,
    /// Last instant shown; must be after `start`. [ns]
    pub end: u64,
    /// From top to bottom.
    pub panels: Vec<Panel>,
    /// The script's marks.
    pub marks: Vec<Mark>,
    /// Periods with faults.
    pub bands: Vec<Band>,
}

/// One quantity.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Panel {
    /// Name in tables: `etcd_wal_fsync`.
    pub name: String,
    pub title: String,
    /// Additional information beside the heading, such as the window of quantiles.
    pub detail: String,
    /// The unit of all values.
    pub unit: Unit,
    pub lines: Vec<Line>,
    /// Shaded behind the lines, such as where most runs lie.
    pub ranges: Vec<Range>,
    /// Limits such as quotas.
    pub limits: Vec<Limit>,
    /// A value that the vertical axis includes in any case.
    pub reach: Option<u64>,
    /// Periods to show instead of lines.
    pub periods: Option<Vec<Period>>,
    /// Rows of shaded amounts to show instead of lines.
    pub heat: Vec<HeatRow>,
    /// The `statistic` of a line of steps that is drawn as an area, below what it lacks of the wanted line.
    pub filled: Option<String>,
}

/// The space between a low and a high line.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Range {
    pub hue: Hue,
    /// In order of time: the instant [ns], the low and the high value.
    pub points: Vec<(u64, u64, u64)>,
}

/// The amounts of one thing over time, as shades.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HeatRow {
    pub name: String,
    /// In order of time. Their unit is that of the panel.
    pub cells: Vec<HeatCell>,
    /// Periods in which it was down. [ns]
    pub down: Vec<(u64, u64)>,
}

/// A period with a constant amount.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HeatCell {
    /// [ns]
    pub start: u64,
    /// [ns]
    pub end: u64,
    pub value: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Line {
    /// `etcd-0`, `reads`; empty if there is only one.
    pub subject: String,
    /// `p99`, `in use`; empty if there is only one.
    pub statistic: String,
    pub hue: Hue,
    /// Drawn lighter and thinner, for rare values and partial sums.
    pub light: bool,
    /// In order of time.
    pub points: Vec<Point>,
}

/// A horizontal line at a limit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Limit {
    pub label: String,
    pub value: u64,
}

/// A period with a constant state, such as one leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Period {
    /// [ns]
    pub start: u64,
    /// [ns]
    pub end: u64,
    /// Description; [`Self::short`] is shown where it does not fit.
    pub label: String,
    pub short: String,
    pub hue: Hue,
    /// The subject in tables.
    pub subject: String,
    /// A number for tables, such as the leader's term.
    pub value: Option<u64>,
}

impl Line {
    /// The label at the end of the line.
    pub fn label(&self) -> String {
        match (self.subject.as_str(), self.statistic.as_str()) {
            ("", label) | (label, "") => label.to_owned(),
            (subject, statistic) => format!("{subject} {statistic}"),
        }
    }

    /// All values without gaps.
    pub fn values(&self) -> impl Iterator<Item = u64> + Clone {
        self.points.iter().filter_map(|point| point.value)
    }
}
