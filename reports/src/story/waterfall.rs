//! A story as a waterfall: a bar for each step on a common time axis, with its text beside it.
//!
//! A step of a whole rollout has a bar for each of its objects, strong where the end waited for it. These rows are
//! full, so their texts stand at the left.
//!
//! Every text is at least as large as the theme's font size, so that it stays readable on a slide.

use super::text::{heading, instant};
use super::{Step, Story};
use crate::canvas::{self, Anchor, Area, Scene, Text};
use crate::duration::{Clock, short};
use crate::error::ReportError;
use crate::font::{self, CAPITAL, Weight};
use crate::theme::{Color, Theme};

/// Margin of the picture. [px]
const MARGIN: f64 = 24.0;
/// Height of a row, relative to the font size.
const ROW: f64 = 1.75;
/// Narrowest bar. [px]
const NARROWEST: f64 = 4.0;
/// Most intervals of the time axis, and their smallest width, relative to the font size.
const TICKS: (u64, f64) = (6, 4.2);

/// The waterfall as SVG.
pub fn svg(story: &Story, theme: &Theme) -> Result<String, ReportError> {
    canvas::svg(&scene(story, theme))
}

/// The waterfall as PNG, with `scale` pixels for each pixel of the theme's width.
pub fn png(story: &Story, theme: &Theme, scale: f64) -> Result<Vec<u8>, ReportError> {
    canvas::png(&scene(story, theme), scale)
}

/// The laid-out waterfall.
pub fn scene(story: &Story, theme: &Theme) -> Scene {
    titled_scene(story, &heading(story), theme)
}

/// The same with another title.
pub fn titled_scene(story: &Story, title: &str, theme: &Theme) -> Scene {
    let (width, size) = (f64::from(theme.width), theme.font_size);
    let together = story.steps.iter().any(|step| step.parts.len() > 1);
    let heads: Vec<String> = story.steps.iter().map(|step| head(step, together)).collect();
    let widths = heads.iter().map(|head| theme.fonts.text_width(head, size, Weight::Regular));
    let left = MARGIN + widths.fold(0.0, f64::max).min(width * if together { 0.55 } else { 0.3 }) + size;
    let title = font::one_line(title);
    let mut plan = Plan {
        theme,
        scene: Scene::new(width, 0.0, theme.background, &title).with_fonts(&theme.fonts),
        left,
        right: width - MARGIN,
        start: story.steps.first().map_or(story.at, |step| step.at),
        whole: story.took.max(1),
    };
    let mut y = MARGIN;
    for line in [title.as_str(), story.note.as_str()].into_iter().filter(|line| !line.is_empty()) {
        let line = theme.fonts.shorten_end(line, width - 2.0 * MARGIN, size * 1.1, Weight::Bold);
        plan.text(&line, MARGIN, y + size, Anchor::Start, (size * 1.1, Weight::Bold, theme.ink));
        y += size * 1.6;
    }
    let top = y + size * 1.6;
    let bottom = top + story.steps.len() as f64 * size * ROW;
    plan.axis(top, bottom);
    for (row, (step, head)) in story.steps.iter().zip(&heads).enumerate() {
        plan.row(step, head, top + row as f64 * size * ROW, together);
    }
    plan.scene.height = (bottom + MARGIN).ceil();
    plan.scene.described(super::description(story))
}

/// The text at the left of a row.
fn head(step: &Step, together: bool) -> String {
    match together && step.component != "kubectl" {
        true => format!("{} {}", step.component, step.text),
        false if together => step.text.clone(),
        false => step.component.clone(),
    }
}

struct Plan<'a> {
    theme: &'a Theme,
    scene: Scene,
    /// Edges of the time axis. [px]
    left: f64,
    right: f64,
    /// [ns]
    start: i64,
    /// [ns]
    whole: u64,
}

/// Size, weight and colour of a text.
type Look = (f64, Weight, Color);

impl Plan<'_> {
    fn text(&mut self, words: &str, x: f64, baseline: f64, anchor: Anchor, (size, weight, color): Look) {
        let content = font::one_line(words);
        self.scene.text(Text { content, x, baseline, anchor, size, weight, color });
    }

    /// The position of an instant since the first step. [px]
    fn x(&self, since: u64) -> f64 {
        self.left + (self.right - self.left) * (since as f64 / self.whole as f64).min(1.0)
    }

    fn axis(&mut self, top: f64, bottom: f64) {
        let room = (self.right - self.left) / (TICKS.1 * self.theme.font_size);
        let step = interval(self.whole, TICKS.0.min(room as u64).max(1));
        let (clock, size) = (Clock::until(self.whole), self.theme.font_size);
        let mut since = 0;
        while since <= self.whole {
            let x = self.x(since);
            self.scene.line((x, top - size * 0.3), (x, bottom), 1.0, self.theme.grid);
            let label = clock.label(since, step);
            let room = self.theme.fonts.text_width(&label, size, Weight::Regular) / 2.0;
            let x = x.min(self.right - room);
            self.text(&label, x, top - size * 0.6, Anchor::Middle, (size, Weight::Regular, self.theme.muted));
            since += step;
        }
    }

    fn row(&mut self, step: &Step, head: &str, top: f64, together: bool) {
        let (theme, size) = (self.theme, self.theme.font_size);
        let baseline = top + size * (ROW + CAPITAL) / 2.0;
        self.scene.line((MARGIN, top), (self.right, top), 1.0, theme.grid);
        let head = theme.fonts.shorten_end(head, self.left - MARGIN - size * 0.5, size, Weight::Regular);
        let color = if together { theme.ink } else { theme.muted };
        self.text(&head, MARGIN, baseline, Anchor::Start, (size, Weight::Regular, color));
        let whole = self.bar(step.at, step.at + step.took as i64, top);
        if together {
            self.parts(step, top);
        } else {
            self.scene.rectangle(whole, theme.span(step.kind));
            self.label(step, whole, baseline);
        }
        let (at, took) = (instant(step.at), short(step.took));
        self.scene.hint(whole, format!("{} at {at}: {}, {took}", step.component, step.text));
    }

    fn bar(&self, start: i64, end: i64, top: f64) -> Area {
        let since = |at: i64| self.x((at - self.start).max(0) as u64);
        let (left, height) = (since(start).min(self.right - NARROWEST), self.theme.font_size * ROW);
        Area::new(left, top + height * 0.18, since(end).max(left + NARROWEST), top + height * 0.82)
    }

    /// Bars that would overlap are joined.
    fn parts(&mut self, step: &Step, top: f64) {
        let color = self.theme.span(step.kind);
        for (critical, color) in [(false, color.at(45).over(self.theme.background)), (true, color)] {
            let mut parts: Vec<_> = step.parts.iter().filter(|part| part.critical == critical).collect();
            parts.sort();
            let mut joined: Vec<Area> = Vec::new();
            for area in parts.into_iter().map(|part| self.bar(part.start, part.end, top)) {
                match joined.last_mut() {
                    Some(last) if area.left <= last.right + 1.0 => last.right = last.right.max(area.right),
                    _ => joined.push(area),
                }
            }
            joined.into_iter().for_each(|area| self.scene.rectangle(area, color));
        }
    }

    /// The text stands where there is most room: after the bar, before it, or in it.
    fn label(&mut self, step: &Step, bar: Area, baseline: f64) {
        let (theme, size) = (self.theme, self.theme.font_size);
        let gap = size * 0.4;
        let took = format!(" · {}", short(step.took));
        let wanted = theme.fonts.text_width(&format!("{}{took}", step.text), size, Weight::Regular);
        let (before, after, inside) = (bar.left - self.left, self.right - bar.right, bar.right - bar.left);
        let on = theme.span(step.kind).text_on();
        let places = [
            (after - gap, bar.right + gap, Anchor::Start, theme.ink),
            (before - gap, bar.left - gap, Anchor::End, theme.ink),
            (inside - 2.0 * gap, bar.left + gap, Anchor::Start, on),
        ];
        let widest = places.iter().map(|place| place.0).fold(0.0, f64::max);
        let Some((room, x, anchor, color)) = places.into_iter().find(|place| place.0 >= wanted.min(widest)) else {
            return;
        };
        let room = room - theme.fonts.text_width(&took, size, Weight::Regular);
        let text = theme.fonts.shorten_end(&step.text, room, size, Weight::Regular) + &took;
        self.text(&text, x, baseline, anchor, (size, Weight::Regular, color));
    }
}

/// A round distance between ticks: 1, 2 or 5 of a power of ten. [ns]
fn interval(whole: u64, maximum: u64) -> u64 {
    let mut unit = 1;
    loop {
        for factor in [1, 2, 5] {
            if whole / (unit * factor) <= maximum {
                return unit * factor;
            }
        }
        unit *= 10;
    }
}
