//! Faults as light shaded bands across the chart, with their names above the axis.
//!
//! Below its name a bar shows the duration of a fault. Names that would overlap are placed in separate rows. If a name
//! does not fit, the band is still shaded, and the name is counted in the legend. A fault that was over at once is a
//! line.

use kernel::sort::SharedSort;

use super::layout::{Plan, Room};
use crate::canvas::{Anchor, Area, Text};
use crate::font::{self, Weight};

/// Font size, relative to the theme's.
const SIZE: f64 = 0.8;
/// Limit on the rows of names.
const ROWS: usize = 5;
/// Maximum width of a name, relative to the picture's width; see [`Plan::widest`].
const WIDEST: f64 = 0.3;
/// Opacity of a band. [percent]
const SHADE: u8 = 9;
/// A narrower band would not be visible: the fault is drawn as a line. [px]
const NARROWEST: f64 = 4.0;
/// Width and opacity of such a line. [px], [percent]
const LINE: (f64, u8) = (2.0, 60);
/// Smallest width of the bar below a name. [px]
const BAR: f64 = 8.0;

/// The bands and their positions.
pub(crate) struct Bands {
    bands: Vec<Placed>,
    rows: usize,
}

struct Placed {
    left: f64,
    right: f64,
    words: String,
    /// Row and left edge of the name; `None` if it does not fit.
    at: Option<(usize, f64)>,
    hint: String,
}

impl Placed {
    fn is_short(&self) -> bool {
        self.right - self.left < NARROWEST
    }
}

impl Bands {
    /// Selects a row for every name.
    pub fn place(plan: &Plan<'_>) -> Bands {
        let size = plan.text(SIZE);
        let shown =
            plan.timeline.bands.iter().filter(|band| band.start <= band.end && plan.shows(band.start, band.end));
        let mut bands: Vec<Placed> = shown
            .map(|band| {
                let left = plan.x(band.start);
                let (from, to) = (plan.instant_text(band.start), plan.instant_text(band.end));
                let time = if band.start == band.end { from } else { format!("{from} to {to}") };
                Placed {
                    left,
                    right: plan.x(band.end).max(left),
                    words: plan.theme.fonts.shorten_end(&band.label, plan.widest(WIDEST), size, Weight::Regular),
                    at: None,
                    hint: format!("{}\n{time}", font::one_line(&band.label)),
                }
            })
            .collect();
        bands.shared_sort_by(|a, b| a.left.total_cmp(&b.left).then(b.right.total_cmp(&a.right)));
        let mut room = Room::default();
        let mut rows = 0;
        for band in &mut bands {
            let width = plan.theme.fonts.text_width(&band.words, size, Weight::Regular);
            let start = band.left.min(plan.right - width).max(plan.margin);
            let claim = |row: usize| {
                let top = row as f64;
                Area::new(band.left.min(start) - 3.0, top, band.right.max(start + width) + 3.0, top + 1.0)
            };
            let row = (0..ROWS).find(|row| room.take(claim(*row)));
            band.at = row.map(|row| (row, start));
            rows = row.map_or(rows, |row| rows.max(row + 1));
        }
        Bands { bands, rows }
    }

    fn row_height(plan: &Plan<'_>) -> f64 {
        (plan.text(SIZE) * 1.6).round()
    }

    /// Height of the rows of names. [px]
    pub fn height(&self, plan: &Plan<'_>) -> f64 {
        self.rows as f64 * Bands::row_height(plan)
    }

    /// Shades the bands behind the lanes.
    pub fn draw_back(&self, plan: &mut Plan<'_>, top: f64, bottom: f64) {
        // Where several faults overlap, the shade stays light.
        let mut shaded = f64::NEG_INFINITY;
        let (short, long): (Vec<&Placed>, Vec<&Placed>) = self.bands.iter().partition(|band| band.is_short());
        for band in long {
            let left = band.left.max(shaded);
            if left < band.right {
                plan.scene.rectangle(Area::new(left, top, band.right, bottom), plan.theme.fault().at(SHADE));
                shaded = band.right;
            }
        }
        let (width, opacity) = LINE;
        let mut drawn = f64::NEG_INFINITY;
        for band in short.into_iter().filter(|band| band.left < plan.right) {
            // Faults at the same time share a line.
            if band.left - drawn >= width {
                let area = Area::new(band.left, top, band.left + width, bottom);
                plan.scene.rectangle(area, plan.theme.fault().at(opacity));
                drawn = band.left;
            }
        }
    }

    /// Draws the names; the lowest row ends at `bottom`.
    pub fn draw(&self, plan: &mut Plan<'_>, bottom: f64) {
        let (height, size) = (Bands::row_height(plan), plan.text(SIZE));
        for band in &self.bands {
            let Some((row, x)) = band.at else { continue };
            let foot = bottom - row as f64 * height;
            let right = band.right.max(band.left + BAR).min(plan.right.max(band.right));
            plan.scene.rectangle(Area::new(band.left, foot - 3.0, right, foot - 0.5), plan.theme.fault());
            let color = plan.theme.fault().at(55).over(plan.theme.ink);
            let end = x + plan.theme.fonts.text_width(&band.words, size, Weight::Regular);
            let baseline = foot - 3.0 - size * 0.3;
            let content = band.words.clone();
            let text = Text { content, x, baseline, anchor: Anchor::Start, size, weight: Weight::Regular, color };
            if plan.mark_lines.iter().any(|&x| text.area(&plan.theme.fonts).grown(1.0, 0.0).crosses(x)) {
                plan.scene.rectangle(text.area(&plan.theme.fonts).grown(1.0, 0.0), plan.theme.background);
            }
            plan.scene.text(text);
            plan.scene.hint(Area::new(band.left, foot - height, band.right.max(end), foot), band.hint.clone());
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::Theme;
    use crate::timeline::{Band, Timeline, scene};

    #[test]
    fn a_fault_that_was_over_at_once_is_a_line() {
        let theme = Theme::light();
        let bands = [50, 51, 60].map(|end| Band { start: 50, end, label: "scheduler down".to_owned() });
        let shades = bands.map(|band| {
            let timeline = Timeline { end: 100, bands: vec![band], ..Timeline::default() };
            let svg = crate::canvas::svg(&scene(&timeline, &theme).unwrap()).unwrap();
            (svg.matches("opacity=\"0.6\"").count(), svg.matches("opacity=\"0.09\"").count())
        });
        assert_eq!(shades, [(1, 0), (0, 1), (0, 1)]);
    }
}
