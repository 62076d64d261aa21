//! The timeline of a run: the work of every component, and the states of every pod.
//!
//! From top to bottom: title, the script's marks as flags, the time axis, a lane per component grouped by part of the
//! cluster, a bar per pod grouped by node or owner, the legend. The height depends on the content.
//!
//! Nothing may overlap: a label that does not fit is shortened or left out, and the SVG still shows it on hover.
//!
//! * [`model`] – the content, as plain values.
//! * `axis` – maps instants to positions; cuts out idle periods.
//! * `condense` – merges lanes if there are too many.
//! * `layout` – the parts from top to bottom; `marks`, `scale`, `lanes` (with `component_bars`, `glyphs`, `labels`),
//!   `pod_bars`, `legend`, `bands` – one part each.
//! * `strip` – amounts over time, for rows with too many items for single shapes.

pub(crate) mod axis;
pub(crate) mod bands;
mod component_bars;
mod condense;
mod describe;
mod glyphs;
mod labels;
mod lanes;
pub(crate) mod layout;
mod legend;
pub(crate) mod marks;
pub mod model;
mod pod_bars;
pub(crate) mod scale;
mod strip;

pub(crate) use describe::{fault, list};
pub use model::{
    Band, Lane, LaneGroup, Mark, PodBar, PodGroups, PodState, Segment, Span, SpanKind, Tick, TickKind, Timeline,
};
pub(crate) use pod_bars::version;

use crate::canvas::{self, Scene};
use crate::error::ReportError;
use crate::theme::Theme;

/// The timeline as SVG.
pub fn svg(timeline: &Timeline, theme: &Theme) -> Result<String, ReportError> {
    canvas::svg(&scene(timeline, theme)?)
}

/// The timeline as PNG, with `scale` pixels for each pixel of the theme's width.
pub fn png(timeline: &Timeline, theme: &Theme, scale: f64) -> Result<Vec<u8>, ReportError> {
    canvas::png(&scene(timeline, theme)?, scale)
}

/// The laid-out timeline.
pub fn scene(timeline: &Timeline, theme: &Theme) -> Result<Scene, ReportError> {
    if timeline.end <= timeline.start {
        let (title, start, end) = (timeline.title.clone(), timeline.start, timeline.end);
        return Err(ReportError::EmptyRange { title, start, end });
    }
    Ok(layout::lay_out(&condense::condensed(timeline), theme).described(describe::describe(timeline)))
}
