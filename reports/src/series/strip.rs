//! Draws a panel of periods, such as etcd's leaders.

use kernel::sort::SharedSort;

use super::model::{Hue, Period};
use crate::canvas::{Anchor, Area, Text};
use crate::font::{self, Weight};
use crate::timeline::layout::Plan;

/// Font size, relative to the theme's.
const SIZE: f64 = 0.82;
/// Height, relative to the theme's font size.
const HEIGHT: f64 = 1.6;
/// Minimum width of a period, so that very short ones are visible. [px]
const NARROWEST: f64 = 1.5;

/// Height of a strip. [px]
pub(super) fn height(plan: &Plan<'_>) -> f64 {
    plan.size(HEIGHT)
}

/// Draws the periods and, where they fit, their labels.
pub(super) fn draw(plan: &mut Plan<'_>, periods: &[Period], top: f64, bottom: f64) {
    let size = plan.text(SIZE);
    let shown = periods.iter().filter(|period| period.end >= period.start && plan.shows(period.start, period.end));
    let mut shown: Vec<&Period> = shown.collect();
    // Errors are drawn above the rest, however short they were.
    shown.shared_sort_by_key(|period| period.hue == Hue::Error);
    for period in shown {
        let left = plan.x(period.start);
        let area =
            Area::new(left, top, plan.x(period.end).max(left + NARROWEST).min(plan.right.max(left + 0.5)), bottom);
        // The members' colours, light enough for text on them.
        let strength = if period.hue == Hue::Error { 75 } else { 32 };
        let fill = plan.theme.hue(period.hue).at(strength).over(plan.theme.background);
        plan.scene.rectangle(area, fill);
        if period.hue != Hue::Error {
            let edge =
                Area::new(area.left, area.top, area.left + ((area.right - area.left) / 5.0).min(3.0), area.bottom);
            plan.scene.rectangle(edge, plan.theme.hue(period.hue));
        }
        let hint =
            format!("{}\n{} to {}", period.label, plan.instant_text(period.start), plan.instant_text(period.end));
        plan.scene.hint(area, hint);
        let room = area.right - area.left - 12.0;
        let fits = |words: &&String| plan.theme.fonts.text_width(words, size, Weight::Regular) <= room;
        if let Some(words) = [&period.label, &period.short].into_iter().find(fits) {
            let (content, x) = (font::one_line(words), area.left + 8.0);
            let baseline = (top + bottom + font::CAPITAL * size) / 2.0;
            let color = fill.text_on();
            plan.scene.text(Text { content, x, baseline, anchor: Anchor::Start, size, weight: Weight::Regular, color });
        }
    }
}
