//! Hatches areas with plain lines, which every format can draw, cut and make transparent.

use super::{Area, Scene};
use crate::painting::theme::{Fill, Hatch};

/// The horizontal distance between two lines. [px]
const STEP: f64 = 9.0;
/// [px]
const WIDTH: f64 = 1.5;

impl Scene {
    /// Adds the lines of a fill. They continue in a neighbouring area, since their places depend on no edge.
    pub(crate) fn hatch(&mut self, area: Area, fill: Fill) {
        let slopes: &[f64] = match fill.hatch {
            Hatch::None => return,
            Hatch::Rising => &[-1.0],
            Hatch::Falling => &[1.0],
            Hatch::Crossed => &[-1.0, 1.0],
        };
        let color = fill.choose_line_color();
        let class = self.class.clone();
        self.class(&["hatch"]);

        // The ends of the lines stay inside.
        let area = area.grown(-WIDTH / 4.0, -WIDTH / 4.0);
        for slope in slopes {
            // A line has the points with x = offset + slope * y.
            let low = (slope * area.top).min(slope * area.bottom);
            let high = low + (area.bottom - area.top);
            for number in ((area.left - high) / STEP).ceil() as i64..=((area.right - low) / STEP).floor() as i64 {
                let offset = number as f64 * STEP;
                let left = area.left.max(offset + low);
                let right = area.right.min(offset + high);
                if right - left >= 1.0 {
                    self.line((left, slope * (left - offset)), (right, slope * (right - offset)), WIDTH, color);
                }
            }
        }
        self.class = class;
    }
}
