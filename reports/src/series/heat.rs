//! Draws a panel of rows whose shades are amounts, such as what pods request of each node. The amounts are also written
//! into the cells, so that the picture can be read without colours.

use super::amounts::Amounts;
use super::layout::{AIR, SIZE};
use super::model::{HeatCell, HeatRow, Panel, Unit};
use crate::canvas::{Anchor, Area, Text};
use crate::font::{self, Weight};
use crate::theme::{Color, Theme};
use crate::timeline::layout::Plan;

/// Height of a row, relative to the size of its text.
const ROW: f64 = 1.5;
/// Widest name of a row, relative to the picture's width.
const NAMES: f64 = 0.22;

/// Height of all rows. [px]
pub(super) fn height(plan: &Plan<'_>, rows: &[HeatRow]) -> f64 {
    rows.len() as f64 * plan.text(SIZE) * ROW
}

/// Width of the names beside the rows. [px]
pub(super) fn names_width(rows: &[HeatRow], theme: &Theme) -> f64 {
    let widths = rows.iter().map(|row| theme.fonts.text_width(&row.name, theme.text(SIZE), Weight::Regular));
    widths.fold(0.0, f64::max).min(NAMES * f64::from(theme.width)) + AIR
}

/// The shades of a panel.
struct Shades {
    amounts: Amounts,
    /// The amount with the darkest shade.
    maximum: u64,
}

impl Shades {
    fn of(panel: &Panel) -> Shades {
        let values = panel.heat.iter().flat_map(|row| &row.cells).map(|cell| cell.value);
        let maximum = match panel.unit {
            Unit::Percent => 100,
            _ => values.clone().max().unwrap_or(0).max(1),
        };
        Shades { amounts: Amounts::fit(values, panel.unit), maximum }
    }

    fn fill(&self, theme: &Theme, value: u64) -> Color {
        match value {
            0 => theme.band,
            value => theme.heat((value * 100 / self.maximum).min(100) as u8),
        }
    }
}

/// Draws names and cells; `draw_numbers` follows when the lines of marks are drawn.
pub(super) fn draw(plan: &mut Plan<'_>, panel: &Panel, top: f64) {
    let (shades, size) = (Shades::of(panel), plan.text(SIZE));
    for (place, row) in panel.heat.iter().enumerate() {
        let top = top + place as f64 * size * ROW;
        let baseline = top + size * (ROW + font::CAPITAL) / 2.0;
        let name = plan.theme.fonts.shorten_middle(&row.name, plan.left - AIR - plan.margin, size, Weight::Regular);
        let (x, color) = (plan.left - AIR, plan.theme.ink);
        let (anchor, weight) = (Anchor::End, Weight::Regular);
        plan.scene.text(Text { content: name, x, baseline, anchor, size, weight, color });
        for (cell, area) in cells(plan, row, top) {
            plan.scene.rectangle(area, shades.fill(plan.theme, cell.value));
            let (from, to) = (plan.instant_text(cell.start), plan.instant_text(cell.end));
            plan.scene.hint(area, format!("{}: {}\n{from} to {to}", row.name, shades.amounts.label(cell.value)));
        }
        let bottom = top + size * ROW;
        let (start, end) = (plan.timeline.start, plan.timeline.end);
        for (from, to) in row.down.iter().filter(|down| down.0 <= end && down.1 >= start) {
            let (left, right) = (plan.x(*from), plan.x(*to).max(plan.x(*from) + 2.0));
            plan.scene.rectangle(Area::new(left, bottom - 5.0, right, bottom - 1.0), plan.theme.fault());
        }
    }
}

/// Writes the amounts into the cells that have room. Lines of marks pass behind them.
pub(super) fn draw_numbers(plan: &mut Plan<'_>, panel: &Panel, top: f64) {
    let (shades, size) = (Shades::of(panel), plan.text(SIZE));
    for (place, row) in panel.heat.iter().enumerate() {
        let top = top + place as f64 * size * ROW;
        let baseline = top + size * (ROW + font::CAPITAL) / 2.0;
        for (cell, area) in cells(plan, row, top) {
            let (content, fill) = (shades.amounts.label(cell.value), shades.fill(plan.theme, cell.value));
            let x = (area.left + area.right) / 2.0;
            let color = if cell.value == 0 { plan.theme.muted } else { fill.text_on() };
            let text = Text { content, x, baseline, anchor: Anchor::Middle, size, weight: Weight::Regular, color };
            let own = text.area(&plan.theme.fonts);
            if own.right - own.left + 6.0 > area.right - area.left {
                continue;
            }
            if plan.mark_lines.iter().any(|&x| own.grown(2.0, 0.0).crosses(x)) {
                let behind = Area::new(own.left - 2.0, area.top, own.right + 2.0, area.bottom);
                plan.scene.rectangle(behind, fill);
            }
            plan.scene.text(text);
        }
    }
}

/// The visible cells of a row with their areas.
fn cells(plan: &Plan<'_>, row: &HeatRow, top: f64) -> Vec<(HeatCell, Area)> {
    let (start, end) = (plan.timeline.start, plan.timeline.end);
    let bottom = top + plan.text(SIZE) * ROW;
    let shown = row.cells.iter().filter(|cell| cell.start <= end && cell.end >= start);
    let placed = shown.map(|cell| {
        let (left, right) = (plan.x(cell.start), plan.x(cell.end));
        (*cell, Area::new(left, top + 1.0, right.max(left + 0.5), bottom - 1.0))
    });
    placed.collect()
}
