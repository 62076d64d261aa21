//! The chart of time series: sizes, latencies, rates, etcd's leader.
//!
//! * [`model`] – the content, as plain values.
//! * `rows` – panels as rows of a chart, which draws them; `describe` – the alternative text.
//! * `csv` – the values as a table; `read` – back from it.

mod csv;
mod describe;
pub mod model;
mod read;
pub(crate) mod rows;

pub use csv::{csv, expectation_rows};
pub use model::{Band, Chart, HeatCell, HeatRow, Hue, Limit, Line, Mark, Panel, Period, Point, Range, Unit};
pub use read::read_csv;

use crate::error::ReportError;
pub(crate) use crate::layout::chart::amounts;
use crate::layout::chart::draw;
pub(crate) use crate::layout::chart::values::cropped;
use crate::painting::canvas::{self, Scene};
use crate::painting::theme::Theme;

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
        let title = chart.title.clone();
        let start = chart.start;
        let end = chart.end;
        return Err(ReportError::EmptyRange { title, start, end });
    }
    Ok(draw::scene(&rows::chart(chart), theme, f64::INFINITY, false).described(describe::describe(chart)))
}
