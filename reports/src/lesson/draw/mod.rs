//! Lays out the chart of a lesson: heading, marks, rows, time axis, legend.
//!
//! No text overlaps another. A label that does not fit gives way to a shorter one, or to its hover text.

mod axis;
mod lanes;
mod plots;

use std::collections::BTreeMap;

use kernel::sort::SharedSort;

use self::axis::Axis;
use super::model::{Body, Chart, Row};
use super::{overlap, words};
use crate::canvas::{Anchor, Area, Scene, Text};
use crate::font::{self, Weight};
use crate::meanings::Tone;
use crate::theme::{Color, Theme};
use crate::timeline::{Mark, list};

/// [px]
const MARGIN: f64 = 26.0;
/// Smallest and largest height of a row, relative to the font size.
const ROW: (f64, f64) = (1.36, 2.1);
/// Limit on the entries of the legend.
const LEGEND: usize = 8;
/// Limit on the marks that are drawn.
const MARKS: usize = 10;
/// Limit on the hover texts of an SVG. [bytes]
const HINTS: usize = 20_000;

/// [px]
pub(super) fn smallest_row(theme: &Theme) -> f64 {
    theme.font_size * ROW.0
}

/// A layout in progress.
struct Plan<'a> {
    chart: &'a Chart,
    theme: &'a Theme,
    scene: Scene,
    axis: Axis,
    /// Size of most texts. [px]
    size: f64,
    /// The words for each colour that was used.
    meanings: BTreeMap<Tone, Vec<&'static str>>,
    /// Colours that are drawn as a related one, to keep the legend short.
    joined: Vec<(Tone, Tone)>,
}

/// The chart, at most `height` high if its rows fit. With `names_above`, rows have the whole width.
pub(super) fn scene(chart: &Chart, theme: &Theme, height: f64, names_above: bool) -> Scene {
    let rows: f64 = chart.rows.iter().map(Row::height).sum();
    let tight = lay_out(chart, theme, smallest_row(theme), names_above);
    let largest = theme.font_size * if names_above { ROW.0 } else { ROW.1 };
    let unit = (smallest_row(theme) + (height - tight.height - 1.0) / rows.max(1.0)).min(largest);
    if unit > smallest_row(theme) { lay_out(chart, theme, unit, names_above) } else { tight }
}

/// `unit` is the height of a row. [px]
fn lay_out(chart: &Chart, theme: &Theme, unit: f64, names_above: bool) -> Scene {
    let (width, size) = (f64::from(theme.width), theme.text(0.94));
    let scene =
        Scene::new(width, 0.0, theme.background, &chart.title).with_fonts(&theme.fonts).described(describe(chart));
    let axis = Axis::new(chart, (MARGIN + gutter(chart, theme, size, names_above), width - MARGIN));
    let mut plan = Plan { chart, theme, scene, axis, size, meanings: BTreeMap::new(), joined: joined(chart) };
    let y = plan.heading();
    let (flags, top) = plan.flags(y);
    let name_line = if names_above { size * 1.3 } else { 0.0 };
    let mut places: Vec<(f64, f64)> = Vec::new();
    let mut y = top;
    for (number, row) in chart.rows.iter().enumerate() {
        let is_new = number > 0
            && (chart.rows[number - 1].group != row.group || matches!(row.body, Body::Plot(_)) && row.height() > 1.0);
        y += name_line + if is_new { size * 0.4 } else { 0.0 };
        places.push((y, y + unit * row.height()));
        y += unit * row.height();
    }
    let bottom = y.max(top + size * 2.0) + size * 0.2;
    let measured = bottom + if chart.measure.is_some() { size * 1.3 } else { 0.0 };
    plan.grid(top, measured);
    for (x, from) in flags {
        plan.scene.dashed_down(x, from, bottom, 1.5, theme.line);
    }
    for (number, (row, (top, bottom))) in chart.rows.iter().zip(places).enumerate() {
        if number > 0 && chart.rows[number - 1].group != row.group {
            let y = top - name_line - size * 0.2;
            plan.scene.line((MARGIN, y), (width - MARGIN, y), 1.0, theme.grid);
        }
        plan.name(row, (top, bottom), names_above);
        match &row.body {
            Body::Lane(lane) => plan.lane(&row.name, lane, (top, bottom)),
            Body::Plot(plot) => plan.plot(plot, (top, bottom)),
        }
    }
    plan.measure(bottom, measured);
    let y = plan.time_labels(measured);
    let y = plan.legend(y);
    plan.scene.instants = plan.axis.instants();
    plan.scene.limit_hints(HINTS);
    plan.scene.height = (y + MARGIN * 0.6).ceil();
    plan.scene
}

/// The width of the names, and of the labels of vertical axes. [px]
fn gutter(chart: &Chart, theme: &Theme, size: f64, names_above: bool) -> f64 {
    let measure = |text: &str| theme.fonts.text_width(text, size, Weight::Regular);
    let ticks = |row: &Row| match &row.body {
        Body::Plot(plot) => {
            plots::ticks(plot, chart.shown).1.iter().map(|(_, label)| measure(label) + size).fold(0.0, f64::max)
        }
        Body::Lane(_) => 0.0,
    };
    let width = f64::from(theme.width);
    let is_wide = width > size * 45.0;
    let whole = |row: &Row| match &row.body {
        _ if names_above => ticks(row),
        Body::Plot(_) => measure(&row.name).min(size * 6.5) + ticks(row) + size * 0.6,
        Body::Lane(_) if row.aside.is_empty() || !is_wide => measure(&row.name) + size * 0.7,
        Body::Lane(_) => measure(&row.name) + measure(&row.aside) + size * 1.4,
    };
    chart.rows.iter().map(whole).fold(size * 0.6, f64::max).min(width * if is_wide { 0.28 } else { 0.3 }).round()
}

/// The colours that are replaced by a related one if the legend would be too long.
fn joined(chart: &Chart) -> Vec<(Tone, Tone)> {
    let mut tones: Vec<Tone> = Vec::new();
    for row in &chart.rows {
        match &row.body {
            Body::Lane(lane) => {
                tones.extend(lane.bars.iter().filter(|bar| overlap(bar.period, chart.shown)).map(|bar| bar.tone));
                tones.extend(lane.moments.iter().filter(|moment| moment.waits).map(|_| Tone::Waiting));
            }
            Body::Plot(plot) => tones.extend(plot.layers.iter().map(|layer| layer.tone)),
        }
    }
    tones.sort_unstable();
    tones.dedup();
    let pairs = [(Tone::Pulling, Tone::Creating), (Tone::BackOff, Tone::NotReady)];
    pairs.into_iter().take(tones.len().saturating_sub(LEGEND)).collect()
}

/// The alternative text. It begins with the finding.
fn describe(chart: &Chart) -> String {
    let sentences = [&chart.title, &chart.subtitle].into_iter().filter(|text| !text.is_empty());
    let sentences: String = sentences.map(|text| format!("{}. ", font::one_line(text))).collect();
    let since = |at: u64| words::time(at.saturating_sub(chart.origin));
    let marks = list("Marks", chart.marks.iter().map(|mark| format!("{} at {}", mark.label, since(mark.at))));
    let rows = list("Rows", chart.rows.iter().map(|row| font::one_line(&row.name)));
    format!("{sentences}Simulated time from {} to {}.{marks}{rows}", since(chart.shown.0), since(chart.shown.1))
}

impl Plan<'_> {
    /// [px]
    fn width(&self, text: &str) -> f64 {
        self.theme.fonts.text_width(text, self.size, Weight::Regular)
    }

    /// Writes a text whose capitals are centred on `middle`.
    fn write(&mut self, text: &str, (x, middle): (f64, f64), anchor: Anchor, color: Color) {
        let (content, size, weight) = (font::one_line(text), self.size, Weight::Regular);
        self.scene.text(Text {
            content,
            x,
            baseline: middle + font::CAPITAL * size / 2.0,
            anchor,
            size,
            weight,
            color,
        });
    }

    /// The same from `left` on, with the background of the chart behind it, so that no line crosses it.
    fn write_clear(&mut self, text: &str, (left, middle): (f64, f64), color: Color) {
        let area =
            Area::new(left - 2.0, middle - self.size * 0.55, left + self.width(text) + 2.0, middle + self.size * 0.6);
        self.scene.rectangle(area, self.theme.background);
        self.write(text, (left, middle), Anchor::Start, color);
    }

    /// The colour of a tone, which gets its entry in the legend.
    fn color(&mut self, tone: Tone, meaning: &'static str) -> Color {
        let tone = self.joined.iter().find(|pair| pair.0 == tone).map_or(tone, |pair| pair.1);
        if !meaning.is_empty() {
            let words = self.meanings.entry(tone).or_default();
            words.extend(Some(meaning).filter(|meaning| !words.contains(meaning)));
        }
        self.theme.tone(tone)
    }

    /// The lines of a text: at most `maximum`, of which the last is shortened.
    fn wrapped(&self, text: &str, room: f64, (size, weight): (f64, Weight), maximum: usize) -> Vec<String> {
        self.theme.fonts.wrap(words::units(&text.chars().take(400).collect::<String>()), room, (size, weight), maximum)
    }

    /// Returns the top of what follows.
    fn heading(&mut self) -> f64 {
        let (chart, theme) = (self.chart, self.theme);
        let room = self.scene.width - 2.0 * MARGIN;
        let is_wide = room > self.size * 45.0;
        let one_line = [1.6, 1.45, 1.3]
            .into_iter()
            .find(|part| theme.fonts.text_width(&chart.title, theme.text(*part), Weight::Bold) <= room);
        let title = theme.text(one_line.unwrap_or(if is_wide { 1.4 } else { 1.2 }));
        let mut y = MARGIN * 0.7;
        let parts = [
            (&chart.title, title, Weight::Bold, theme.ink),
            (&chart.subtitle, theme.text(1.0), Weight::Regular, theme.muted),
        ];
        for (text, size, weight, color) in parts {
            for content in self.wrapped(text, room, (size, weight), if is_wide { 2 } else { 4 }) {
                self.scene.text(Text {
                    content,
                    x: MARGIN,
                    baseline: y + size * 0.95,
                    anchor: Anchor::Start,
                    size,
                    weight,
                    color,
                });
                y += size * 1.25;
            }
        }
        y + self.size * 0.6
    }

    /// Draws the marks that fit on two lines. Returns where the line of each begins, and the top of what follows.
    fn flags(&mut self, top: f64) -> (Vec<(f64, f64)>, f64) {
        let (size, height, theme) = (self.size, self.size * 1.4, self.theme);
        let mut marks: Vec<&Mark> = self.chart.marks.iter().collect();
        marks.shared_sort_by_key(|mark| mark.at.abs_diff(self.chart.focus));
        marks.truncate(MARKS);
        let poles: Vec<f64> = marks.iter().map(|mark| self.axis.x(mark.at)).collect();
        let (mut placed, mut lines): (Vec<Area>, Vec<(f64, f64)>) = (Vec::new(), Vec::new());
        for (number, (mark, x)) in marks.iter().zip(poles.iter().copied()).enumerate() {
            let labels = [22.0, 13.0, 8.0]
                .map(|letters| theme.fonts.shorten_end(&mark.label, size * letters, size, Weight::Regular));
            let places = labels
                .iter()
                .flat_map(|label| [(0.0, false), (0.0, true), (1.0, false), (1.0, true)].map(|place| (label, place)));
            let areas = places.map(|(label, (tier, flips))| {
                let (width, y) = (self.width(label) + 10.0, top + tier * (height + 3.0));
                let left = if flips { x - width } else { x };
                (label, Area::new(left, y, left + width, y + height))
            });
            let free: Vec<(&String, Area)> = areas
                .filter(|(_, area)| {
                    let inside = area.left >= 2.0 && area.right <= self.scene.width - 2.0;
                    inside && !placed.iter().any(|other| other.overlaps(&area.grown(4.0, 0.0)))
                })
                .collect();
            // A place that leaves the other marks theirs comes first.
            let is_polite = |area: &Area| !poles[number + 1..].iter().any(|pole| area.grown(4.0, 0.0).crosses(*pole));
            let polite = free.iter().find(|(label, area)| {
                Some(label) == free.first().map(|first| &first.0) && area.top == top && is_polite(area)
            });
            let Some((label, area)) = polite.or(free.first()).copied() else { continue };
            self.scene.rectangle(area, theme.mark.at(13).over(theme.background));
            self.scene.line((x, area.top), (x, area.bottom), 2.5, theme.mark);
            self.write(label, (area.left + 5.0, area.top + height / 2.0), Anchor::Start, theme.ink);
            if *label != mark.label {
                self.scene.needed_hint(area, mark.label.clone());
            }
            placed.push(area);
            lines.push((x, area.bottom));
        }
        let bottom = placed.iter().map(|area| area.bottom).fold(top, f64::max);
        for (x, from) in &mut lines {
            if placed.iter().any(|area| area.top > *from && area.crosses(*x)) {
                *from = bottom;
            }
        }
        (lines, if placed.is_empty() { top } else { bottom + size * 0.35 })
    }

    fn name(&mut self, row: &Row, (top, bottom): (f64, f64), above: bool) {
        let (size, theme) = (self.size, self.theme);
        let right = if above { self.scene.width - MARGIN } else { self.axis.left - size * 0.6 };
        let middle = if above { top - size * 0.55 } else { (top + bottom) / 2.0 };
        if let (Body::Plot(plot), false, true) = (&row.body, above, row.height() > 1.0) {
            let ticks = plots::ticks(plot, self.chart.shown)
                .1
                .iter()
                .map(|(_, label)| self.width(label) + size * 0.3)
                .fold(0.0, f64::max);
            let lines = self.wrapped(
                &row.name,
                right - MARGIN - ticks,
                (size, Weight::Regular),
                ((bottom - top) / size / 1.2) as usize,
            );
            for (number, line) in lines.iter().enumerate() {
                let y = middle + (number as f64 - (lines.len() - 1) as f64 / 2.0) * size * 1.2;
                self.write(line, (MARGIN, y), Anchor::Start, theme.ink);
            }
            return;
        }
        let name = theme.fonts.shorten_middle(&row.name, right - MARGIN + 1.0, size, Weight::Regular);
        if above {
            self.write_clear(&name, (MARGIN, middle), theme.muted);
        } else {
            self.write(&name, (MARGIN, middle), Anchor::Start, theme.ink);
        }
        let fits = |row: &Row| {
            row.aside.is_empty() || self.width(&row.name) + self.width(&row.aside) + size * 0.5 <= right - MARGIN
        };
        if !row.aside.is_empty() && self.chart.rows.iter().filter(|other| other.group == row.group).all(fits) {
            self.write_clear(&row.aside, (right - self.width(&row.aside), middle), theme.muted);
        }
    }

    /// An arrow over the period whose length the title states.
    fn measure(&mut self, top: f64, bottom: f64) {
        let Some((start, end)) = self.chart.measure else { return };
        let (left, right, middle, ink) = (self.axis.x(start), self.axis.x(end), (top + bottom) / 2.0, self.theme.ink);
        self.scene.line((left, middle), (right, middle), 2.0, ink);
        for x in [left, right] {
            self.scene.line((x, middle - self.size * 0.4), (x, middle + self.size * 0.4), 2.0, ink);
        }
        let label = words::time(end - start);
        let width = self.width(&label);
        let x = match () {
            () if width + self.size * 1.5 < right - left => (left + right - width) / 2.0,
            () if right + width + 8.0 < self.axis.right => right + 8.0,
            () => left - width - 8.0,
        };
        self.write_clear(&label, (x, middle), ink);
    }

    /// The colours that were used, and the source. Returns the bottom.
    fn legend(&mut self, top: f64) -> f64 {
        let (size, theme) = (self.size, self.theme);
        let (mut x, mut y) = (MARGIN, top);
        for (tone, meanings) in std::mem::take(&mut self.meanings) {
            let is_implied = |word: &str| meanings.iter().any(|other| *other != word && word.ends_with(other));
            let label =
                meanings.iter().copied().filter(|word| !is_implied(word)).take(3).collect::<Vec<_>>().join(", ");
            let width = size * 1.35 + self.width(&label);
            if x == MARGIN || x + width > self.scene.width - MARGIN {
                (x, y) = (MARGIN, y + size * 1.35);
            }
            let middle = y - size * 0.5;
            self.scene.rectangle(Area::new(x, middle - size * 0.38, x + size, middle + size * 0.38), theme.tone(tone));
            self.write(&label, (x + size * 1.35, middle), Anchor::Start, theme.muted);
            x += width + size * 1.1;
        }
        let source =
            theme.fonts.shorten_end(&self.chart.source, self.scene.width - 2.0 * MARGIN, size, Weight::Regular);
        if !source.is_empty() {
            y += size * 1.35;
            self.write(&source, (MARGIN, y - size * 0.5), Anchor::Start, theme.muted);
        }
        y
    }
}
