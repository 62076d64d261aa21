//! The legend: explains the signs that occur in the chart.

use std::collections::BTreeSet;

use super::glyphs;
use super::layout::Plan;
use super::model::{PodState, SpanKind, TickKind};
use crate::canvas::{Anchor, Area, Text};
use crate::font::{self, Weight};
use crate::theme::Color;

/// Font size, relative to the theme's.
const SIZE: f64 = 0.84;

enum Item {
    Heading(&'static str),
    Swatch(Color, bool, &'static str),
    Glyph(TickKind, &'static str),
    Break(String),
    Note(String),
}

/// Draws the legend in lines below everything else.
pub(super) fn draw(plan: &mut Plan<'_>) {
    plan.y += plan.size(0.9);
    let mut used = false;
    for line in [activities(plan), pods(plan), notes(plan)] {
        // Short parts share a line; the pods' states start a new one.
        used |= !line.is_empty();
        flow(plan, &line);
    }
    if !used {
        plan.y -= plan.size(0.9);
    }
}

fn activities(plan: &Plan<'_>) -> Vec<Item> {
    let lanes = &plan.timeline.lanes;
    let spans = SpanKind::ALL.into_iter().filter(|kind| {
        lanes.iter().any(|lane| lane.spans.iter().any(|span| span.kind == *kind && plan.shows(span.start, span.end)))
    });
    let mut items: Vec<Item> = spans.map(|kind| Item::Swatch(plan.theme.span(kind), true, kind.title())).collect();
    if !items.is_empty() {
        items.insert(0, Item::Heading("Work"));
    }
    let ticks = TickKind::ALL.into_iter().filter(|kind| {
        lanes.iter().any(|lane| lane.ticks.iter().any(|tick| tick.kind == *kind && plan.shows(tick.at, tick.at)))
    });
    let mut glyphs: Vec<Item> = ticks.map(|kind| Item::Glyph(kind, kind.title())).collect();
    if !glyphs.is_empty() {
        glyphs.insert(0, Item::Heading("Moments"));
    }
    items.extend(glyphs);
    items
}

fn pods(plan: &Plan<'_>) -> Vec<Item> {
    let segments =
        plan.timeline.pods.iter().flat_map(|pod| &pod.segments).filter(|part| plan.shows(part.start, part.end));
    let states: BTreeSet<(PodState, &str)> =
        segments.map(|part| (part.state, plan.timeline.state_title(part))).collect();
    let swatch = |state: PodState| {
        let mut titles = states.iter().filter(|one| one.0 == state).map(|one| one.1);
        let first = titles.next()?;
        let title = if titles.next().is_some() { "failed, node down" } else { first };
        Some(Item::Swatch(plan.theme.pod(state), state.is_running(), title))
    };
    let mut items: Vec<Item> = PodState::ALL.into_iter().filter_map(swatch).collect();
    if !items.is_empty() {
        items.insert(0, Item::Heading("Pods"));
    }
    items
}

fn notes(plan: &Plan<'_>) -> Vec<Item> {
    let mut items = Vec::new();
    if plan.axis.breaks().next().is_some() {
        let scale = match plan.axis.is_uniform() {
            true => "one scale throughout",
            false => "each window between breaks has its own scale",
        };
        let whole = Item::Break(format!("idle time cut out; {scale}"));
        if whole.width(plan) <= plan.right - plan.margin {
            items.push(whole);
        } else {
            items.extend([Item::Break("idle time cut out".to_owned()), Item::Note(scale.to_owned())]);
        }
    }
    items
}

/// Distributes items over lines.
fn flow(plan: &mut Plan<'_>, items: &[Item]) {
    if items.is_empty() {
        return;
    }
    let line = plan.size(1.55);
    let mut x = plan.margin;
    for (index, item) in items.iter().enumerate() {
        let heading = matches!(item, Item::Heading(_));
        if heading && x > plan.margin {
            x += plan.size(1.0);
        }
        // A heading stays on the same line as its items, if they fit on one.
        let group = items[index + 1..].iter().take_while(|item| !matches!(item, Item::Heading(_)));
        let group = item.width(plan) + group.map(|item| plan.size(1.2) + item.width(plan)).sum::<f64>();
        let needed = if heading && plan.margin + group <= plan.right { group } else { item.width(plan) };
        if x > plan.margin && x + needed > plan.right {
            x = plan.margin;
            plan.y += line;
        }
        item.draw(plan, x);
        x += item.width(plan) + plan.size(1.2);
    }
    plan.y += line;
}

impl Item {
    fn words(&self) -> &str {
        match self {
            Item::Heading(words) | Item::Swatch(_, _, words) | Item::Glyph(_, words) => words,
            Item::Break(words) | Item::Note(words) => words,
        }
    }

    fn weight(&self) -> Weight {
        if matches!(self, Item::Heading(_)) { Weight::Bold } else { Weight::Regular }
    }

    fn sign_width(&self, plan: &Plan<'_>) -> f64 {
        match self {
            Item::Heading(_) | Item::Note(_) => 0.0,
            Item::Swatch(..) => plan.size(1.5),
            Item::Glyph(..) => plan.size(0.95),
            Item::Break(_) => plan.size(1.2),
        }
    }

    fn width(&self, plan: &Plan<'_>) -> f64 {
        self.sign_width(plan) + plan.theme.fonts.text_width(self.words(), plan.text(SIZE), self.weight())
    }

    fn draw(&self, plan: &mut Plan<'_>, x: f64) {
        let size = plan.text(SIZE);
        let (middle, theme) = (plan.y + size * 0.6, plan.theme);
        match self {
            Item::Swatch(color, tall, _) => {
                let half = size * if *tall { 0.5 } else { 0.36 };
                plan.scene.rectangle(Area::new(x, middle - half, x + size * 1.4, middle + half), *color);
            }
            Item::Glyph(kind, _) => {
                glyphs::draw_glyph(&mut plan.scene, theme, *kind, (x + size * 0.35, middle), size * 0.36);
            }
            Item::Break(_) => {
                for start in [x, x + 6.0] {
                    let points = [(0.0, -0.6), (4.0, -0.2), (0.0, 0.2), (4.0, 0.6)];
                    let points = points.map(|(dx, dy)| (start + dx, middle + dy * size));
                    for pair in points.windows(2) {
                        plan.scene.line(pair[0], pair[1], 1.0, theme.line);
                    }
                }
            }
            Item::Heading(_) | Item::Note(_) => {}
        }
        let content = self.words().to_string();
        let (x, baseline) = (x + self.sign_width(plan), middle + font::CAPITAL * size / 2.0);
        let color = if matches!(self, Item::Heading(_)) { theme.ink } else { theme.muted };
        plan.scene.text(Text { content, x, baseline, anchor: Anchor::Start, size, weight: self.weight(), color });
    }
}
