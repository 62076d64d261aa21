//! Lays out the chart from top to bottom; shared sizes, positions and occupied areas.

use super::axis::Axis;
use super::model::{Segment, SpanKind, Timeline};
use super::{bands, lanes, legend, marks, pod_bars, scale};
use crate::canvas::{Anchor, Area, Scene, Text};
use crate::duration::{Clock, MICROSECOND};
use crate::font::{self, Weight};
use crate::theme::{Color, Theme};

/// Minimum width of the picture. [px]
pub(crate) const NARROWEST: u32 = 480;
/// Margin of the picture. [px]
pub(crate) const MARGIN: f64 = 26.0;
/// Minimum and maximum width of the names, relative to the picture's width.
const GUTTER: (f64, f64) = (0.07, 0.16);
/// The maximum for compact pictures, and for those that are narrow as well: they have large letters.
const WIDE_GUTTER: (f64, f64) = (0.2, 0.24);
/// Width of the texts above the axis that always have room, relative to the font size.
const WORDS: f64 = 17.0;
/// Largest width of these texts, relative to the picture's width. A flag needs as much on one side of its pole.
const HALF: f64 = 0.44;
/// Limit on the hover texts of an SVG. [bytes]
const HINTS: usize = 90_000;
/// Half the width of the strip that separates the lanes at a break. [px]
const HALF_BREAK: f64 = 7.0;

/// A layout in progress.
pub(crate) struct Plan<'a> {
    pub timeline: &'a Timeline,
    pub theme: &'a Theme,
    pub scene: Scene,
    pub axis: Axis,
    pub clock: Clock,
    /// Left edge of the names. [px]
    pub margin: f64,
    /// Left and right end of the time axis. [px]
    pub left: f64,
    pub right: f64,
    /// Top of the next part. [px]
    pub y: f64,
    /// Positions of the vertical lines of marks. [px]
    pub mark_lines: Vec<f64>,
}

/// Lays out the chart.
pub(crate) fn lay_out(timeline: &Timeline, theme: &Theme) -> Scene {
    let mut plan = Plan::new(timeline, theme);
    plan.heading();
    let flags = marks::Flags::place(&mut plan);
    plan.y += flags.height(&plan);
    let flags_bottom = plan.y;
    let bands = bands::Bands::place(&plan);
    plan.y += bands.height(&plan);
    let axis_top = plan.y;
    plan.y += scale::height(&plan);
    let body_top = plan.y;
    // From back to front: bands and grid, items, breaks, flags and names.
    let lanes = lanes::place(&mut plan);
    let pods = pod_bars::place(&mut plan);
    let is_empty = timeline.lanes.is_empty() && timeline.pods.is_empty();
    if is_empty {
        plan.y += plan.size(5.0);
    }
    let body_bottom = plan.y;
    lanes.draw_back(&mut plan);
    bands.draw_back(&mut plan, body_top, body_bottom);
    scale::draw_grid(&mut plan, body_top, body_bottom);
    if is_empty {
        plan.nothing((body_top + body_bottom) / 2.0);
    }
    flags.draw_lines(&mut plan, flags_bottom, body_bottom);
    lanes.draw(&mut plan);
    pods.draw(&mut plan);
    scale::draw_breaks(&mut plan, body_top, body_bottom);
    scale::draw_labels(&mut plan, axis_top, body_bottom);
    flags.draw(&mut plan, flags_bottom);
    bands.draw(&mut plan, axis_top);
    legend::draw(&mut plan);
    flags.draw_key(&mut plan);
    plan.scene.limit_hints(HINTS);
    plan.scene.height = (plan.y + MARGIN * 0.7).ceil();
    plan.scene
}

impl<'a> Plan<'a> {
    fn new(timeline: &'a Timeline, theme: &'a Theme) -> Plan<'a> {
        let width = f64::from(theme.width.max(NARROWEST));
        let names =
            timeline.lanes.iter().map(|lane| theme.fonts.text_width(&lane.name, theme.text(1.0), Weight::Regular));
        let widest = names.fold(pod_bars::names_width(timeline, theme), f64::max) + 24.0;
        let maximum = match theme.compact {
            true if width < theme.text(1.0) * 40.0 => WIDE_GUTTER.1,
            true => WIDE_GUTTER.0,
            false => GUTTER.1,
        };
        let left = (MARGIN + widest.clamp(GUTTER.0 * width, maximum * width)).round();
        let right = width - MARGIN;
        let instants = instants(timeline);
        let (range, kept) = ((timeline.start, timeline.end), waits(timeline));
        let axis = Axis::fit_around(&instants, &kept, range, (left, right), theme.time_axis);
        Plan::framed(timeline, theme, (left, right), axis)
    }

    /// A layout with given ends of names and time axis.
    pub fn framed(timeline: &'a Timeline, theme: &'a Theme, (left, right): (f64, f64), axis: Axis) -> Plan<'a> {
        let width = f64::from(theme.width.max(NARROWEST));
        let mut scene = Scene::new(width, 0.0, theme.background, &timeline.title).with_fonts(&theme.fonts);
        scene.instants =
            axis.pieces().iter().flat_map(|part| [(part.start, part.left), (part.end, part.right)]).collect();
        let clock = Clock::until(timeline.end);
        let (margin, y, mark_lines) = (MARGIN, MARGIN * 0.8, Vec::new());
        Plan { timeline, theme, scene, axis, clock, margin, left, right, y, mark_lines }
    }

    /// A size relative to the theme's font size. [px]
    pub fn size(&self, part: f64) -> f64 {
        self.theme.font_size * part
    }

    /// The size of a text. [px]
    pub fn text(&self, part: f64) -> f64 {
        self.theme.text(part)
    }

    /// The largest width of a text above the axis: a share of the picture, but room for some words. [px]
    pub fn widest(&self, share: f64) -> f64 {
        let words = (WORDS * self.theme.font_size).min(HALF * self.scene.width);
        (share * self.scene.width).max(words)
    }

    /// The position of an instant, limited to the axis. [px]
    pub fn x(&self, instant: u64) -> f64 {
        self.axis.x(instant.clamp(self.timeline.start, self.timeline.end))
    }

    /// Whether a period overlaps with the visible time.
    pub fn shows(&self, start: u64, end: u64) -> bool {
        start <= self.timeline.end && end >= self.timeline.start
    }

    pub fn heading(&mut self) {
        let room = self.right - self.margin;
        for (words, part, weight, color) in [
            (&self.timeline.title, 1.6, Weight::Bold, self.theme.ink),
            (&self.timeline.subtitle, 0.95, Weight::Regular, self.theme.muted),
        ] {
            if words.is_empty() {
                continue;
            }
            let fonts = &self.theme.fonts;
            // On a slide, a title may be a sentence.
            let is_long = self.theme.compact && fonts.text_width(words, self.text(part), weight) > room;
            let size = self.text(if is_long { part * 0.72 } else { part });
            let lines = match is_long {
                true => fonts.wrap(words.split_whitespace().map(str::to_owned), room, (size, weight), 3),
                false => vec![fonts.shorten_end(words, room, size, weight)],
            };
            for content in lines {
                let baseline = self.y + size;
                self.scene.text(Text { content, x: self.margin, baseline, anchor: Anchor::Start, size, weight, color });
                self.y += size * 1.35;
            }
        }
        self.y += self.size(0.5);
    }

    /// Writes that there is nothing to show, so that an empty chart does not look like an error.
    pub fn nothing(&mut self, middle: f64) {
        let size = self.text(1.0);
        let (x, baseline) = ((self.left + self.right) / 2.0, middle + font::CAPITAL * size / 2.0);
        let (content, color) = ("nothing to show".to_string(), self.theme.muted);
        let text = Text { content, x, baseline, anchor: Anchor::Middle, size, weight: Weight::Regular, color };
        self.scene.rectangle(text.area(&self.theme.fonts).grown(8.0, 2.0), self.theme.background);
        self.scene.text(text);
    }

    /// Adds a text of regular weight that starts at `x`.
    pub fn words(&mut self, content: &str, x: f64, baseline: f64, size: f64, color: Color) {
        let content = content.to_string();
        let weight = Weight::Regular;
        self.scene.text(Text { content, x, baseline, anchor: Anchor::Start, size, weight, color });
    }

    /// A heading above a group of rows, with a line across the picture. Its height is [`Plan::group_height`].
    pub fn group_heading(&mut self, title: &str, top: f64) {
        let size = self.text(0.8);
        self.scene.line((self.margin, top + 0.5), (self.right, top + 0.5), 1.0, self.theme.line);
        // The row is empty, so a long title may reach into the time axis.
        let content = self.theme.fonts.shorten_end(title, (self.right - self.margin) / 2.0, size, Weight::Bold);
        let (x, baseline, color) = (self.margin, top + self.group_height() * 0.72, self.theme.muted);
        let text = Text { content, x, baseline, anchor: Anchor::Start, size, weight: Weight::Bold, color };
        let area = text.area(&self.theme.fonts);
        if area.right > self.left {
            self.scene.rectangle(area.grown(2.0, 0.0), self.theme.background);
        }
        self.scene.text(text);
    }

    /// [px]
    pub fn group_height(&self) -> f64 {
        self.size(1.4).round()
    }

    /// The horizontal ranges of breaks, where no label may be placed.
    pub fn breaks(&self) -> Vec<(f64, f64)> {
        self.axis
            .breaks()
            .map(|cut| (cut.left + cut.right) / 2.0)
            .map(|middle| (middle - HALF_BREAK, middle + HALF_BREAK))
            .collect()
    }

    /// An instant for a hover text, rounded to microseconds.
    pub fn instant_text(&self, instant: u64) -> String {
        go::time::format_duration(instant / MICROSECOND * MICROSECOND)
    }
}

/// The periods in which a pod was not ready yet, a component was down or waited for its lease, or a fault lasted, in
/// order of time and apart. They are not cut out: the reader waits as the user did.
fn waits(timeline: &Timeline) -> Vec<(u64, u64)> {
    let waits = |segment: &&Segment| segment.start < segment.end && segment.state.is_on_its_way();
    let segments = timeline.pods.iter().flat_map(|pod| &pod.segments).filter(waits);
    let outages = timeline.lanes.iter().flat_map(|lane| &lane.spans).filter(|span| span.kind == SpanKind::Outage);
    let outages = outages.filter(|span| span.start < span.end).map(|span| (span.start, span.end));
    let faults = timeline.bands.iter().filter(|band| band.start < band.end).map(|band| (band.start, band.end));
    let segments = segments.map(|segment| (segment.start, segment.end));
    let leases = timeline.lanes.iter().flat_map(|lane| lane.ticks.windows(2));
    let leases = leases
        .filter(|pair| pair[0].label == "started" && pair[1].label == "leads")
        .map(|pair| (pair[0].at, pair[1].at));
    let mut all: Vec<(u64, u64)> = segments.chain(outages).chain(faults).chain(leases).collect();
    all.sort_unstable();
    let mut apart: Vec<(u64, u64)> = Vec::new();
    for (start, end) in all {
        match apart.last_mut() {
            Some(last) if start <= last.1 => last.1 = end.max(last.1),
            _ => apart.push((start, end)),
        }
    }
    apart
}

/// All instants that the axis should keep distinguishable.
fn instants(timeline: &Timeline) -> Vec<u64> {
    let spans = timeline.lanes.iter().flat_map(|lane| lane.spans.iter().flat_map(|span| [span.start, span.end]));
    let ticks = timeline.lanes.iter().flat_map(|lane| lane.ticks.iter().map(|tick| tick.at));
    let pods = timeline.pods.iter().flat_map(|pod| pod.segments.iter().flat_map(|part| [part.start, part.end]));
    let marks = timeline.marks.iter().map(|mark| mark.at);
    let bands = timeline.bands.iter().flat_map(|band| [band.start, band.end]);
    spans.chain(ticks).chain(pods).chain(marks).chain(bands).collect()
}

/// Occupied areas.
#[derive(Clone, Debug, Default)]
pub(crate) struct Room {
    taken: Vec<Area>,
}

impl Room {
    /// Marks an area as occupied, even if it is already.
    pub fn block(&mut self, area: Area) {
        self.taken.push(area);
    }

    /// Marks an area as occupied if it is free; returns whether it was.
    pub fn take(&mut self, area: Area) -> bool {
        let free = self.is_free(&area);
        if free {
            self.taken.push(area);
        }
        free
    }

    pub fn is_free(&self, area: &Area) -> bool {
        !self.taken.iter().any(|taken| taken.overlaps(area))
    }
}

/// The widest part of `from..to` without a break.
pub(super) fn widest_clear(from: f64, to: f64, breaks: &[(f64, f64)]) -> (f64, f64) {
    let mut best = (from, from);
    let mut at = from;
    let ends = breaks.iter().copied().filter(|cut| cut.1 > from && cut.0 < to).chain(std::iter::once((to, to)));
    for (stop, resume) in ends {
        if stop - at > best.1 - best.0 {
            best = (at, stop);
        }
        at = at.max(resume);
    }
    best
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::timeline::axis::PieceKind;
    use crate::timeline::{Band, Mark};

    #[test]
    fn labels_go_to_the_widest_part_between_breaks() {
        assert_eq!(widest_clear(0.0, 100.0, &[]), (0.0, 100.0));
        assert_eq!(widest_clear(0.0, 100.0, &[(10.0, 20.0), (60.0, 70.0)]), (20.0, 60.0));
        assert_eq!(widest_clear(15.0, 30.0, &[(10.0, 20.0)]), (20.0, 30.0));
    }

    #[test]
    fn idle_time_is_cut_out_but_not_a_fault() {
        const S: u64 = 1_000_000_000;
        let marks = [0, 1, 2, 98, 99, 100].map(|at| Mark { at: at * S, label: String::new() });
        let mut timeline = Timeline { end: 100 * S, marks: marks.to_vec(), ..Timeline::default() };
        let theme = Theme::light();
        let shown = |timeline: &Timeline| {
            let plan = Plan::new(timeline, &theme);
            plan.axis
                .pieces()
                .iter()
                .filter(|piece| piece.kind != PieceKind::Break)
                .map(|piece| piece.end - piece.start)
                .sum()
        };
        let without: u64 = shown(&timeline);
        assert!(without < 20 * S, "{without}");
        timeline.bands = vec![Band { start: 2 * S, end: 98 * S, label: "kube-apiserver down".to_owned() }];
        assert!(shown(&timeline) > 96 * S);
    }
}
