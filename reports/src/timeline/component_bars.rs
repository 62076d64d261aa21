//! The upper part of a lane: the component's work as bars, stacked where it overlaps in time, or as a strip if there is
//! too much.
//!
//! Bars have a minimum width, so that short work stays visible. They are stacked by their drawn width, so that no bar
//! hides behind a widened neighbour. If all rows are occupied, a span is merged into the bar it would cover.

use kernel::sort::SharedSort;

use super::labels::{LABEL, LabelRow, label_beside};
use super::lanes::Style;
use super::layout::{Plan, Room, widest_clear};
use super::model::{Lane, Span, SpanKind};
use super::strip::{Series, Strip};
use crate::canvas::Area;
use crate::duration;
use crate::font::{self, Weight};

/// Minimum width of a bar. [px]
const THIN: f64 = 3.0;
/// Minimum width of a shortened label. [px]
const SHORTEST: f64 = 44.0;
/// Height of a strip, relative to the theme's font size.
const STRIP: f64 = 2.3;
/// Width of the areas with hover texts on a strip. [px]
const CELL: f64 = 26.0;

pub(super) enum Bars {
    Single {
        bars: Vec<Bar>,
        rows: usize,
    },
    /// The number of concurrent spans over time.
    Strip(Strip),
}

/// One span, or several merged ones.
pub(super) struct Bar {
    left: f64,
    right: f64,
    row: usize,
    start: u64,
    end: u64,
    kind: SpanKind,
    label: String,
    count: usize,
    /// Length of the longest merged span, whose kind determines the colour. [ns]
    longest: u64,
}

/// Stacks the spans of a lane.
pub(super) fn stack(plan: &Plan<'_>, lane: &Lane, style: &Style) -> Bars {
    let mut spans: Vec<&Span> = lane.spans.iter().filter(|span| plan.shows(span.start, span.end)).collect();
    if spans.len() > style.max_single {
        let mut strip = Strip::new((plan.left, plan.right), style.bin, SpanKind::ALL.len());
        for span in spans.iter().filter(|span| span.kind != SpanKind::Outage) {
            let mean = span.end.saturating_sub(span.start) / span.count.max(1) as u64;
            let (left, right) = (plan.x(span.start), plan.x(span.start.saturating_add(mean)));
            (0..span.count).for_each(|_| strip.add_span(order(span.kind), left, right));
        }
        return Bars::Strip(strip);
    }
    spans.shared_sort_by_key(|span| (span.start, std::cmp::Reverse(span.end)));
    let mut bars: Vec<Bar> = Vec::with_capacity(spans.len());
    // The last bar of each row. Spans are sorted by start, so only this one can overlap with the next.
    let mut last: Vec<usize> = Vec::new();
    for span in spans {
        let left = plan.x(span.start).min(plan.right - THIN);
        let right = plan.x(span.end).max(left + THIN);
        let free = last.iter().position(|&bar| bars[bar].right <= left + 0.01);
        let row = match free {
            Some(row) => row,
            None if last.len() < style.bar_rows => last.len(),
            None => {
                let nearest = last.iter().copied().min_by(|&a, &b| bars[a].right.total_cmp(&bars[b].right));
                if let Some(nearest) = nearest {
                    bars[nearest].merge(span, right);
                }
                continue;
            }
        };
        match last.get_mut(row) {
            Some(slot) => *slot = bars.len(),
            None => last.push(bars.len()),
        }
        bars.push(Bar::new(span, (left, right), row));
    }
    Bars::Single { bars, rows: last.len() }
}

fn order(kind: SpanKind) -> usize {
    SpanKind::ALL.iter().position(|&other| other == kind).unwrap_or(0)
}

impl Bar {
    fn new(span: &Span, (left, right): (f64, f64), row: usize) -> Bar {
        let longest = span.end.saturating_sub(span.start);
        let (start, end, kind, label) = (span.start, span.end, span.kind, font::one_line(&span.label));
        Bar { left, right, row, start, end, kind, label, count: 1, longest }
    }

    fn merge(&mut self, span: &Span, right: f64) {
        let length = span.end.saturating_sub(span.start);
        if length > self.longest {
            (self.kind, self.longest) = (span.kind, length);
        }
        if self.label != span.label {
            self.label.clear();
        }
        self.right = self.right.max(right);
        self.end = self.end.max(span.end);
        self.count += 1;
    }

    fn words(&self) -> String {
        match self.count {
            1 => self.label.clone(),
            count if self.label.is_empty() => format!("{} ×{count}", self.kind.title()),
            count => format!("{} ×{count}", self.label),
        }
    }

    fn hint(&self, plan: &Plan<'_>) -> String {
        let (start, end) = (plan.instant_text(self.start), plan.instant_text(self.end));
        let length = duration::short(self.end.saturating_sub(self.start));
        let what = match self.count {
            1 => format!("{} {}", self.kind.title(), self.label),
            _ => self.words(),
        };
        format!("{}\n{start} – {end} ({length})", what.trim_end())
    }
}

impl Bars {
    /// [px]
    pub fn height(&self, plan: &Plan<'_>, style: &Style) -> f64 {
        match self {
            Bars::Single { rows, .. } => *rows as f64 * plan.size(style.bar_row),
            Bars::Strip(_) => plan.size(STRIP) + 4.0,
        }
    }

    /// Describes the maximum of a strip.
    pub fn note(&self) -> Option<String> {
        let Bars::Strip(strip) = self else { return None };
        let peak = strip.peak();
        Some(match peak {
            _ if peak < 0.995 => format!("up to {}% busy", (peak * 100.0).round().max(1.0) as u64),
            _ if peak < 9.95 => format!("up to {} at once", duration::decimal((peak * 10.0).round() as u64, 10, 1)),
            _ => format!("up to {} at once", peak.round() as u64),
        })
    }

    /// Draws the bars below `top` and marks their areas as occupied.
    pub fn draw(&self, plan: &mut Plan<'_>, style: &Style, top: f64, room: &mut Room) {
        match self {
            Bars::Single { bars, .. } => {
                for bar in bars {
                    let area = bar_area(plan, style, bar, top);
                    room.block(area.grown(1.0, 0.0));
                    draw_bar(plan, area, bar);
                }
            }
            Bars::Strip(strip) => draw_strip(plan, strip, top),
        }
    }

    /// Draws labels inside or beside the bars.
    pub fn label(&self, plan: &mut Plan<'_>, style: &Style, top: f64, label_row: &LabelRow, room: &mut Room) {
        let Bars::Single { bars, .. } = self else { return };
        let breaks = plan.breaks();
        let mut order: Vec<(&Bar, String)> = bars.iter().map(|bar| (bar, bar.words())).collect();
        // On a slide, a label that only counts has no use.
        let plain = |bar: &Bar| plan.theme.compact && bar.label.is_empty();
        order.retain(|(bar, words)| !words.is_empty() && !plain(bar));
        order.shared_sort_by(|(a, _), (b, _)| (b.right - b.left).total_cmp(&(a.right - a.left)));
        // Labels that fit into their bars come first, so that those beside bars only use the remaining space.
        let mut outside = Vec::new();
        for (bar, words) in order {
            let area = bar_area(plan, style, bar, top);
            if !label_inside(plan, bar.kind, &words, &area, &breaks, false) {
                outside.push((bar.kind, words, area));
            }
        }
        for (kind, words, area) in outside {
            if !label_beside(plan, &words, &area, label_row, room) {
                label_inside(plan, kind, &words, &area, &breaks, true);
            }
        }
    }
}

fn bar_area(plan: &Plan<'_>, style: &Style, bar: &Bar, top: f64) -> Area {
    let row = plan.size(style.bar_row);
    let air = row * 0.07;
    let top = top + bar.row as f64 * row;
    Area::new(bar.left, top + air, bar.right, top + row - air)
}

fn label_inside(
    plan: &mut Plan<'_>,
    kind: SpanKind,
    words: &str,
    area: &Area,
    breaks: &[(f64, f64)],
    cut: bool,
) -> bool {
    let size = plan.text(LABEL);
    let (left, right) = widest_clear(area.left, area.right, breaks);
    let width = right - left - 8.0;
    if width <= 0.0 || (cut && width < SHORTEST) {
        return false;
    }
    let content = match cut {
        true => plan.theme.fonts.shorten_end(words, width, size, Weight::Regular),
        false => words.to_string(),
    };
    let readable = content.chars().count() * 2 > words.chars().count();
    if !readable || plan.theme.fonts.text_width(&content, size, Weight::Regular) > width {
        return false;
    }
    let color = plan.theme.span(kind).text_on();
    let baseline = (area.top + area.bottom + font::CAPITAL * size) / 2.0;
    plan.words(&content, left + 4.0, baseline, size, color);
    true
}

fn draw_bar(plan: &mut Plan<'_>, area: Area, bar: &Bar) {
    // A thin gap separates neighbours of the same colour.
    let hair = if area.right - area.left > 2.0 * THIN { 1.0 } else { 0.5 };
    let visible = Area::new(area.left, area.top, area.right - hair, area.bottom);
    plan.scene.rectangle(visible, plan.theme.span(bar.kind));
    let hint = bar.hint(plan);
    plan.scene.hint(area, hint);
}

fn draw_strip(plan: &mut Plan<'_>, strip: &Strip, top: f64) {
    let series = SpanKind::ALL.map(|kind| Series { color: plan.theme.span(kind), minimum: 1.0 });
    let bottom = top + plan.size(STRIP);
    strip.draw(&mut plan.scene, (top, bottom), strip.peak(), &series);
    for cell in strip.cells(CELL) {
        let average = |sum: f64| duration::decimal((sum * 10.0 / cell.bins as f64).round() as u64, 10, 1);
        let shown = SpanKind::ALL.iter().zip(&cell.sums).filter(|(_, sum)| **sum > 0.0);
        let lines: Vec<String> = shown.map(|(kind, &sum)| format!("{} {}", average(sum), kind.title())).collect();
        let area = Area::new(cell.left, top, cell.right, bottom);
        plan.scene.hint(area, format!("at once: {}", lines.join(", ")));
    }
}
