//! Lays out the chart from top to bottom: heading, marks, names of faults, time axis, panels.
//!
//! Everything except the panels is shared with the timeline, so that the two charts of a run can be placed side by
//! side.

use super::model::{Chart, Panel};
use super::panel::Body;
use super::{heat, strip};
use crate::canvas::{Anchor, Scene, Text};
use crate::font::Weight;
use crate::theme::{Theme, TimeAxis};
use crate::timeline::axis::Axis;
use crate::timeline::bands::Bands;
use crate::timeline::layout::{MARGIN, NARROWEST, Plan};
use crate::timeline::marks::Flags;
use crate::timeline::{Timeline, scale};

/// Font size of axes and line names, relative to the theme's.
pub(super) const SIZE: f64 = 0.8;
/// Space between a tick's label and the axis. [px]
pub(super) const AIR: f64 = 8.0;
/// Space for the connector between a line and its name. [px]
pub(super) const STUB: f64 = 14.0;
/// Maximum width of the line names, relative to the picture's width.
const NAMES: f64 = 0.2;
/// Limit on the hover texts of an SVG. [bytes]
const HINTS: usize = 60_000;

/// A panel and its position.
struct Placed<'a> {
    panel: &'a Panel,
    /// `None` for a strip.
    body: Option<Body<'a>>,
    /// Top of the plot area, below the panel's heading. [px]
    top: f64,
    bottom: f64,
}

/// Lays out the chart.
pub(super) fn lay_out(chart: &Chart, theme: &Theme) -> Scene {
    let theme = theme.clone().with_time_axis(TimeAxis::Linear);
    let frame = Timeline {
        title: chart.title.clone(),
        subtitle: chart.subtitle.clone(),
        start: chart.start,
        end: chart.end,
        marks: chart.marks.clone(),
        bands: chart.bands.clone(),
        ..Timeline::default()
    };
    let bodies: Vec<Option<Body>> = chart.panels.iter().map(|panel| Body::of(panel, &theme)).collect();
    let width = f64::from(theme.width.max(NARROWEST));
    let rows = chart.panels.iter().map(|panel| heat::names_width(&panel.heat, &theme)).fold(0.0, f64::max);
    let sides = sides(&bodies, rows, &theme, width);
    let axis = Axis::fit(&[chart.start, chart.end], (chart.start, chart.end), sides, TimeAxis::Linear);
    let mut plan = Plan::framed(&frame, &theme, sides, axis);
    plan.heading();
    let flags = Flags::place(&mut plan);
    plan.y += flags.height(&plan);
    let flags_bottom = plan.y;
    let bands = Bands::place(&plan);
    plan.y += bands.height(&plan);
    let axis_top = plan.y;
    plan.y += scale::height(&plan);
    let body_top = plan.y;
    let placed = place(&mut plan, &chart.panels, bodies);
    let body_bottom = plan.y;
    bands.draw_back(&mut plan, body_top, body_bottom);
    plan.scene.line((plan.left, body_top), (plan.right, body_top), 1.5, theme.line);
    if placed.is_empty() {
        plan.nothing((body_top + body_bottom) / 2.0);
    }
    let grid = scale::grid_lines(&plan);
    for part in &placed {
        for &x in &grid {
            plan.scene.line((x, part.top), (x, part.bottom), 1.0, theme.grid);
        }
    }
    for part in &placed {
        if part.panel.heat.is_empty() {
            flags.draw_lines(&mut plan, part.top, part.bottom);
            part.draw(&mut plan);
        } else {
            // The lines of marks would be hidden behind the cells.
            part.draw(&mut plan);
            flags.draw_lines(&mut plan, part.top, part.bottom);
            heat::draw_numbers(&mut plan, part.panel, part.top);
        }
    }
    scale::draw_labels(&mut plan, axis_top, body_bottom);
    flags.draw(&mut plan, flags_bottom);
    bands.draw(&mut plan, axis_top);
    plan.y += plan.size(0.6);
    flags.draw_key(&mut plan);
    plan.scene.limit_hints(HINTS);
    plan.scene.height = (plan.y + MARGIN * 0.7).ceil();
    plan.scene
}

/// Left and right end of the time axis: between the labels of the vertical axes and the line names. [px]
fn sides(bodies: &[Option<Body>], rows: f64, theme: &Theme, width: f64) -> (f64, f64) {
    let size = theme.text(SIZE);
    let caption = theme.fonts.text_width("simulated time", theme.text(0.84), Weight::Regular) + size * 2.3;
    let ticks = bodies.iter().flatten().flat_map(Body::tick_labels);
    let ticks = ticks.map(|label| theme.fonts.text_width(&label, size, Weight::Regular) + AIR).fold(rows, f64::max);
    let names = bodies.iter().flatten().flat_map(Body::names);
    let names = names.map(|name| theme.fonts.text_width(&name, size, Weight::Regular) + STUB).fold(0.0, f64::max);
    let left = MARGIN + caption.max(ticks + 4.0);
    (left.round(), (width - MARGIN - names.clamp(20.0, NAMES * width)).round())
}

/// Distributes the height among the panels.
fn place<'a>(plan: &mut Plan<'_>, panels: &'a [Panel], bodies: Vec<Option<Body<'a>>>) -> Vec<Placed<'a>> {
    let heading = plan.size(1.9).round();
    let mut placed = Vec::new();
    for (panel, body) in panels.iter().zip(bodies) {
        let top = plan.y + heading;
        let height = match &body {
            Some(body) => body.height(plan),
            None if panel.heat.is_empty() => strip::height(plan),
            None => heat::height(plan, &panel.heat),
        };
        let bottom = top + height.round();
        placed.push(Placed { panel, body, top, bottom });
        plan.y = bottom + plan.size(0.5).round();
    }
    if placed.is_empty() {
        plan.y += plan.size(5.0);
    }
    placed
}

impl Placed<'_> {
    fn draw(&self, plan: &mut Plan<'_>) {
        self.draw_heading(plan);
        match (&self.body, &self.panel.periods) {
            (Some(body), _) => body.draw(plan, self.top, self.bottom),
            (None, _) if !self.panel.heat.is_empty() => heat::draw(plan, self.panel, self.top),
            (None, periods) => strip::draw(plan, periods.as_deref().unwrap_or_default(), self.top, self.bottom),
        }
    }

    fn draw_heading(&self, plan: &mut Plan<'_>) {
        let (size, small) = (plan.text(0.92), plan.text(SIZE));
        let baseline = self.top - size * 0.5;
        let room = plan.right - plan.left;
        let content = plan.theme.fonts.shorten_end(&self.panel.title, room, size, Weight::Bold);
        let x = plan.left + plan.theme.fonts.text_width(&content, size, Weight::Bold) + size * 0.8;
        let color = plan.theme.ink;
        let text = Text { content, x: plan.left, baseline, anchor: Anchor::Start, size, weight: Weight::Bold, color };
        plan.scene.text(text);
        // What does not fit loses whole parts, the last one first.
        let fits = |detail: &str| plan.theme.fonts.text_width(detail, small, Weight::Regular) <= plan.right - x;
        let mut detail = self.panel.detail.as_str();
        while let Some((start, _)) = detail.rsplit_once("; ").filter(|_| !fits(detail)) {
            detail = start;
        }
        let detail = plan.theme.fonts.shorten_end(detail, plan.right - x, small, Weight::Regular);
        plan.words(&detail, x, baseline, small, plan.theme.muted);
    }
}
