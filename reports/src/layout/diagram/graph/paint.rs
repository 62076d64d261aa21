//! Draws the frames, arrows and cards of one moment.

use super::Graph;
use super::layout::{INSET, Layout, wrap_text};
use super::levels::{Bundle, Levels};
use crate::layout::diagram::page::{PADDING, Page, Paint, Sample};
use crate::painting::canvas::{Anchor, Area};
use crate::painting::font::Weight;
use crate::painting::theme::Color;

/// The smallest distance between two rows, and the straight end of an arrow. [px]
const DROP: f64 = 17.0;
const HEAD: f64 = 12.0;
/// The length of the pieces of a curve, and of its dashes. [px]
const PIECE: f64 = 6.0;

type Point = (f64, f64);

pub(super) struct Panel<'a> {
    pub graph: &'a Graph,
    pub levels: &'a Levels,
    pub layout: &'a Layout,
    pub moment: usize,
}

impl Panel<'_> {
    /// `spare` is added to the distance between rows. Returns the bottom. [px]
    pub fn draw(&self, page: &mut Page<'_>, (left, top): Point, spare: f64) -> f64 {
        let frames = Vec::from_iter(self.levels.lanes.iter().zip(&self.layout.lanes).filter(|it| !it.0.0.is_empty()));
        let heading = page.line + PADDING;
        let mut rows = Vec::new();
        let mut y = top;
        for (row, height) in self.layout.heights.iter().enumerate() {
            if frames.iter().any(|((_, own), _)| *own.start() == row) {
                y += heading;
            }
            rows.push((y, y + height));
            y += height + DROP + spare;
            if frames.iter().any(|((_, own), _)| *own.end() == row) {
                y += INSET;
            }
        }

        let mut areas = Vec::new();
        for (place, item) in self.levels.items.iter().enumerate() {
            let x = left + self.layout.middles[place];
            areas.push(Area::new(x, rows[item.row].0, x, rows[item.row].1).grown(self.layout.widths[place] / 2.0, 0.0));
        }
        for (card, area) in areas.iter().enumerate().take(self.graph.cards.len()) {
            self.draw_card(page, card, *area);
        }
        for bundle in self.levels.bundles.iter().filter(|bundle| bundle.style.is_present[self.moment]) {
            self.draw_bundle(page, bundle, &areas);
        }
        for ((name, own), edges) in frames {
            let top = rows[*own.start()].0 - heading;
            draw_frame(page, name, Area::new(left + edges.0, top, left + edges.1, rows[*own.end()].1 + INSET));
        }
        y - DROP - spare
    }

    fn draw_card(&self, page: &mut Page<'_>, place: usize, area: Area) {
        let theme = page.theme;
        let card = &self.graph.cards[place];
        let look = &card.looks[self.moment];
        let mut incoming = self.graph.arrows.iter().filter(|it| it.to == place && it.style.is_present[self.moment]);
        let is_missed = incoming.any(|arrow| arrow.style.is_broken);
        if card.is_stressed {
            page.stress(area.grown(PADDING, PADDING));
        }
        match &look.paint {
            // The card spells its state out, so the legend does not.
            Some(paint) => page.fill(area, &Paint { meaning: String::new(), ..paint.clone() }),
            None => {
                page.scene.class(&["absent"]);
                page.outline(area, 1.5, if is_missed { theme.fault() } else { theme.line }, true);
            }
        }

        let name = wrap_text(page, &card.name, self.layout.widths[place], Weight::Bold);
        let state = wrap_text(page, &look.state, self.layout.widths[place], Weight::Regular);
        let color = if look.paint.is_some() || is_missed { theme.ink } else { theme.muted };
        let x = area.left.midpoint(area.right);
        let top = area.top.midpoint(area.bottom) - page.line * (name.len() + state.len()) as f64 / 2.0;
        page.scene.class(&["bar-label"]);
        let y = page.write(&name, (x, top), Anchor::Middle, (Weight::Bold, color));
        page.write(&state, (x, y), Anchor::Middle, (Weight::Regular, color));
    }

    fn draw_bundle(&self, page: &mut Page<'_>, bundle: &Bundle, areas: &[Area]) {
        let style = &bundle.style;
        let cards = self.graph.cards.len();
        let color = if style.is_broken { page.theme.fault() } else { page.theme.muted };
        let is_new = self.moment > 0 && !style.is_present[self.moment - 1];
        if is_new && !self.graph.has_legend {
            page.stress(areas[bundle.label]);
        }

        page.scene.class(&["arrow"]);
        for &(upper, lower) in &bundle.lines {
            let mut from = (self.find_port(upper, lower, areas), areas[upper].bottom);
            let mut to = (self.find_port(lower, upper, areas), areas[lower].top);
            if style.points_up && upper < cards {
                from.1 += HEAD;
                page.scene.arrow(from, (from.0, from.1 - HEAD + 0.5), false, color);
            } else if !style.points_up && lower < cards {
                to.1 -= HEAD;
                page.scene.arrow(to, (to.0, to.1 + HEAD - 0.5), false, color);
            } else if lower >= cards && lower != bundle.label {
                draw_curve(page, to, (to.0, areas[lower].bottom), style.is_broken, color);
            }
            draw_curve(page, from, to, style.is_broken, color);
        }

        if self.graph.has_legend {
            page.explain(Sample::Arrow { is_dashed: false }, &style.label);
        } else {
            let lines = wrap_text(page, &style.label, self.layout.widths[bundle.label], Weight::Regular);
            let ink = if style.is_broken { color } else { page.theme.ink };
            page.scene.class(&["note-label"]);
            page.write_centered(&lines, areas[bundle.label], (Weight::Regular, ink));
        }
    }

    /// Where a line meets an item: somewhat towards its other end, so that different lines stay apart.
    fn find_port(&self, item: usize, other: usize, areas: &[Area]) -> f64 {
        let [own, far] = [item, other].map(|it| areas[it].left.midpoint(areas[it].right));
        if item >= self.graph.cards.len() {
            return own;
        }
        let reach = self.layout.widths[item] * 0.35;
        let distance = far - own;
        if distance.abs() <= reach / 2.0 { far } else { own + reach * distance / (distance.abs() + reach / 2.0) }
    }
}

fn draw_frame(page: &mut Page<'_>, heading: &str, area: Area) {
    page.scene.class(&["zone"]);
    page.outline(area, 1.5, page.theme.line, false);
    let lines = page.wrap(heading, area.right - area.left - INSET, Weight::Regular, 1);
    // An arrow may enter the frame here, and passes behind the heading.
    let left = area.left + PADDING;
    let top = area.top + 3.0;
    let width: f64 = lines.iter().map(|line| page.measure(line, Weight::Regular)).sum();
    page.scene.class(&["background"]);
    page.scene.rectangle(Area::new(left, top, left + width, top + page.line), page.theme.background);
    page.scene.class(&["heading"]);
    page.write(&lines, (left, top), Anchor::Start, (Weight::Regular, page.theme.muted));
}

/// A cubic curve that leaves and arrives vertically.
fn draw_curve(page: &mut Page<'_>, from: Point, to: Point, is_dashed: bool, color: Color) {
    let across = to.0 - from.0;
    let down = to.1 - from.1;
    let pieces = ((across.abs().max(down.abs()) / PIECE) as u32).min(if is_dashed { 200 } else { 24 }) | 1;
    let mut points = Vec::new();
    for piece in 0..=pieces {
        let t = f64::from(piece) / f64::from(pieces);
        points.push((from.0 + across * t * t * (3.0 - 2.0 * t), from.1 + down * t * (1.5 - 1.5 * t + t * t)));
    }
    if !is_dashed {
        return page.scene.path(points, 2.0, color);
    }
    for [from, to] in points.as_chunks().0 {
        page.scene.line(*from, *to, 2.0, color);
    }
}
