//! The lanes: a row per component, with its work above and its events below.
//!
//! Groups of many lanes are drawn in a compact style without labels. A lane with too many items for single shapes shows
//! amounts over time instead.

use super::component_bars::{self, Bars};
use super::glyphs::{self, Glyphs};
use super::labels::{LABEL, LabelRow};
use super::layout::{Plan, Room};
use super::model::{Lane, LaneGroup, SpanKind};
use crate::canvas::Area;
use crate::font::{self, Weight};

/// A group with more lanes than this is compact.
const COMPACT: usize = 8;

/// Sizes and limits of a lane; sizes are relative to the theme's font size.
pub(super) struct Style {
    /// Distance between rows of bars.
    pub bar_row: f64,
    /// Limit on the rows of bars.
    pub bar_rows: usize,
    /// Half the height of a glyph.
    pub glyph: f64,
    /// Limit on the rows of glyphs.
    pub glyph_rows: usize,
    /// Whether bars and glyphs have labels.
    pub labels: bool,
    /// Limit on spans, and on ticks, that are drawn as single shapes.
    pub max_single: usize,
    /// Width of a strip's bin. [px]
    pub bin: f64,
}

impl Style {
    fn of(group: usize, lanes: usize, compact: bool) -> Style {
        // The limit is divided among the lanes, so that the file stays small.
        let max_single = (4_000 / lanes.max(1)).clamp(60, 300);
        let bin = if lanes > 24 { 6.0 } else { 3.0 };
        if compact {
            return Style { bar_row: 1.12, bar_rows: 2, glyph: 0.27, glyph_rows: 1, labels: true, max_single, bin };
        }
        match group > COMPACT {
            false => Style { bar_row: 1.12, bar_rows: 6, glyph: 0.27, glyph_rows: 3, labels: true, max_single, bin },
            true => Style { bar_row: 0.66, bar_rows: 3, glyph: 0.23, glyph_rows: 1, labels: false, max_single, bin },
        }
    }
}

/// The lanes and their positions.
pub(super) struct Lanes {
    rows: Vec<Row>,
    headings: Vec<(LaneGroup, f64)>,
}

struct Row {
    /// Index of the lane in the timeline.
    lane: usize,
    style: Style,
    label_row: LabelRow,
    bars: Bars,
    glyphs: Glyphs,
}

/// Stacks the items of every lane and determines its height.
pub(super) fn place(plan: &mut Plan<'_>) -> Lanes {
    let mut placed = Lanes { rows: Vec::new(), headings: Vec::new() };
    let lanes = &plan.timeline.lanes;
    let mut group = None;
    for (index, lane) in lanes.iter().enumerate() {
        if group != Some(lane.group) {
            group = Some(lane.group);
            if !plan.theme.compact {
                placed.headings.push((lane.group, plan.y));
                plan.y += plan.group_height();
            }
        }
        let style =
            Style::of(lanes.iter().filter(|other| other.group == lane.group).count(), lanes.len(), plan.theme.compact);
        let (bars, glyphs) = (component_bars::stack(plan, lane, &style), glyphs::stack(plan, lane, &style));
        let air = if style.labels { 0.5 } else { 0.3 };
        let content = bars.height(plan, &style) + glyphs.height(plan, &style) + plan.size(air);
        let notes = [bars.note(), glyphs.note()].iter().flatten().count() as f64;
        let name = plan.size(if style.labels { 1.7 } else { 1.35 }) + notes * plan.size(1.1);
        let (top, bottom) = (plan.y, plan.y + content.max(name).round());
        let color = if index.is_multiple_of(2) { plan.theme.band } else { plan.theme.background };
        placed.rows.push(Row { lane: index, style, label_row: LabelRow { top, bottom, color }, bars, glyphs });
        plan.y = bottom;
    }
    placed
}

impl Lanes {
    /// Draws what lies below the grid: bands, separators, headings.
    pub fn draw_back(&self, plan: &mut Plan<'_>) {
        for row in self.rows.iter().filter(|row| row.lane.is_multiple_of(2)) {
            plan.scene.rectangle(
                Area::new(plan.margin, row.label_row.top, plan.right, row.label_row.bottom),
                row.label_row.color,
            );
        }
        for (group, top) in &self.headings {
            plan.group_heading(group.title(), *top);
        }
    }

    /// Draws names, bars, glyphs and labels.
    pub fn draw(&self, plan: &mut Plan<'_>) {
        for row in &self.rows {
            row.draw(plan);
        }
    }
}

impl Row {
    fn draw(&self, plan: &mut Plan<'_>) {
        let timeline = plan.timeline;
        let Some(lane) = timeline.lanes.get(self.lane) else { return };
        let LabelRow { top, bottom, .. } = self.label_row;
        self.draw_name(plan, lane);
        let mut room = Room::default();
        for (left, right) in plan.breaks() {
            room.block(Area::new(left, top, right, bottom));
        }
        self.draw_outages(plan, lane);
        let (bars, glyphs) = (self.bars.height(plan, &self.style), self.glyphs.height(plan, &self.style));
        let bars_top = (top + bottom - bars - glyphs) / 2.0;
        let glyphs_top = bars_top + bars;
        self.bars.draw(plan, &self.style, bars_top, &mut room);
        self.glyphs.draw(plan, &self.style, glyphs_top, &mut room);
        if self.style.labels {
            self.bars.label(plan, &self.style, bars_top, &self.label_row, &mut room);
            self.glyphs.label(plan, &self.style, glyphs_top, &self.label_row, &mut room);
        }
    }

    /// The component's name, on two lines if it is too long for one, and below it the description of its strips.
    fn draw_name(&self, plan: &mut Plan<'_>, lane: &Lane) {
        let size = plan.text(if self.style.labels { 1.0 } else { 0.87 });
        let width = plan.left - plan.margin - 22.0;
        let notes: Vec<String> = [self.bars.note(), self.glyphs.note()].into_iter().flatten().collect();
        let LabelRow { top, bottom, .. } = self.label_row;
        let line = plan.size(1.1);
        let fits = |text: &str| plan.theme.fonts.text_width(text, size, Weight::Regular) <= width;
        let roomy = notes.is_empty() && bottom - top >= 2.3 * size;
        let halves = lane.name.split_once(' ').or_else(|| lane.name.rsplit_once('-'));
        let halves = halves.filter(|(first, second)| roomy && fits(first) && fits(second));
        let (content, below) = match halves.filter(|_| !fits(&lane.name)) {
            Some((first, second)) => (first.to_owned(), Some(second)),
            None => (plan.theme.fonts.shorten_middle(&lane.name, width, size, Weight::Regular), None),
        };
        let lines = notes.len() as f64 * line + below.map_or(0.0, |_| 1.15 * size);
        let mut baseline = (top + bottom + font::CAPITAL * size - lines) / 2.0;
        plan.words(&content, plan.margin + 10.0, baseline, size, plan.theme.ink);
        if let Some(below) = below {
            plan.words(below, plan.margin + 10.0, baseline + 1.15 * size, size, plan.theme.ink);
        }
        for note in notes {
            baseline += line;
            let note = plan.theme.fonts.shorten_end(&note, width, plan.text(LABEL), Weight::Regular);
            plan.words(&note, plan.margin + 10.0, baseline, plan.text(LABEL), plan.theme.muted);
        }
        if content != lane.name && below.is_none() {
            plan.scene.hint(Area::new(plan.margin, top, plan.left - 8.0, bottom), lane.name.clone());
        }
    }

    /// An outage tints the whole lane, which explains why nothing happens in it.
    fn draw_outages(&self, plan: &mut Plan<'_>, lane: &Lane) {
        let color = plan.theme.span(SpanKind::Outage).at(16);
        let outages = lane.spans.iter().filter(|span| span.kind == SpanKind::Outage);
        for span in outages {
            if !plan.shows(span.start, span.end) {
                continue;
            }
            let (left, right) = (plan.x(span.start), plan.x(span.end));
            let LabelRow { top, bottom, .. } = self.label_row;
            plan.scene.rectangle(Area::new(left, top + 1.0, right, bottom - 1.0), color);
        }
    }
}
