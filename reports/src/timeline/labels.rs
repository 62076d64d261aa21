//! Places labels to the right or left of shapes, wherever the row has space.

use super::layout::{Plan, Room};
use crate::canvas::{Anchor, Area, Text};
use crate::font::{self, Weight};
use crate::table::cut;
use crate::theme::Color;

/// Font size of labels, relative to the theme's.
pub(super) const LABEL: f64 = 0.76;

/// A row in which labels can be placed.
#[derive(Clone, Copy, Debug)]
pub(super) struct LabelRow {
    pub top: f64,
    pub bottom: f64,
    /// Background colour, which dims grid and mark lines under the labels.
    pub color: Color,
}

/// Longest label where the whole one does not fit. [characters]
const SHORT: usize = 48;

/// Places a label to the right or left of a shape if the row has space, shortened if need be.
pub(super) fn label_beside(
    plan: &mut Plan<'_>,
    words: &str,
    shape: &Area,
    label_row: &LabelRow,
    room: &mut Room,
) -> bool {
    place(plan, words, shape, label_row, room)
        || words.chars().count() > SHORT && place(plan, &cut(words, SHORT), shape, label_row, room)
}

/// Places a label as it is; preferably without touching the lines of marks.
fn place(plan: &mut Plan<'_>, words: &str, shape: &Area, label_row: &LabelRow, room: &mut Room) -> bool {
    let size = plan.text(LABEL);
    let baseline = (shape.top + shape.bottom + font::CAPITAL * size) / 2.0;
    let text = |(x, anchor)| {
        let (content, color) = (font::one_line(words), plan.theme.ink);
        Text { content, x, baseline, anchor, size, weight: Weight::Regular, color }
    };
    let sides = [(shape.right + 4.0, Anchor::Start), (shape.left - 4.0, Anchor::End)].map(text);
    let inside = |area: &Area| {
        area.left >= plan.left
            && area.right <= plan.right
            && area.top >= label_row.top
            && area.bottom <= label_row.bottom
    };
    let fits = |text: &&Text| inside(&text.area(&plan.theme.fonts)) && room.is_free(&claim(plan, text));
    let clear =
        |text: &&Text| !plan.mark_lines.iter().any(|&x| text.area(&plan.theme.fonts).grown(2.0, 0.0).crosses(x));
    let chosen = sides.iter().filter(fits).find(clear).or(sides.iter().find(fits));
    let Some(text) = chosen.cloned() else { return false };
    room.block(claim(plan, &text));
    plan.scene.rectangle(text.area(&plan.theme.fonts).grown(1.0, 0.0), label_row.color);
    plan.scene.text(text);
    true
}

/// The area that a label occupies, including a margin: without it, the label would seem to belong to the next shape.
fn claim(plan: &Plan<'_>, text: &Text) -> Area {
    let area = text.area(&plan.theme.fonts);
    match text.anchor {
        Anchor::Start => Area::new(area.left - 1.0, area.top, area.right + 6.0, area.bottom),
        _ => Area::new(area.left - 6.0, area.top, area.right + 1.0, area.bottom),
    }
}
