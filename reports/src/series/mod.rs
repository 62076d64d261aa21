//! The chart of time series: sizes, latencies, rates, etcd's leader.
//!
//! All panels share one time axis, and each has its own vertical axis. Lines are labelled at their ends. Faults are
//! shaded bands across all panels, the script's marks are dashed lines.
//!
//! * [`model`] – the content, as plain values.
//! * `amounts` – the vertical axis.
//! * `layout` – the parts from top to bottom; `panel` – lines; `labels` – their names; `strip` – periods, such as the
//!   terms of a leader; `heat` – amounts as shades.
//! * `csv` – the values as a table.

pub(crate) mod amounts;
mod csv;
mod describe;
mod heat;
mod labels;
mod layout;
pub mod model;
mod panel;
mod read;
mod strip;

pub use csv::{csv, expectation_rows};
pub(crate) use model::cropped;
pub use model::{Band, Chart, HeatCell, HeatRow, Hue, Limit, Line, Mark, Panel, Period, Point, Range, Unit};
pub use read::{read_csv, read_expectations};

use crate::canvas::{self, Scene};
use crate::error::ReportError;
use crate::theme::Theme;

/// The chart as SVG.
pub fn svg(chart: &Chart, theme: &Theme) -> Result<String, ReportError> {
    canvas::svg(&scene(chart, theme)?)
}

/// The chart as PNG, with `scale` pixels for each pixel of the theme's width.
pub fn png(chart: &Chart, theme: &Theme, scale: f64) -> Result<Vec<u8>, ReportError> {
    canvas::png(&scene(chart, theme)?, scale)
}

/// The laid-out chart.
pub fn scene(chart: &Chart, theme: &Theme) -> Result<Scene, ReportError> {
    if chart.end <= chart.start {
        let (title, start, end) = (chart.title.clone(), chart.start, chart.end);
        return Err(ReportError::EmptyRange { title, start, end });
    }
    Ok(layout::lay_out(chart, theme).described(describe::describe(chart)))
}
