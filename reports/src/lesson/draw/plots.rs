//! Draws a plot: stacked areas and lines, with their labels where they have room.

use go::humanize::with_commas;

use super::Plan;
use crate::canvas::{Anchor, Area};
use crate::lesson::Period;
use crate::lesson::model::{Curve, Plot, Steps, Stroke, cropped, value_at};
use crate::series::Unit;
use crate::series::amounts::Amounts;

/// Length of a dash, and of the gap after it. [px]
const DASH: (f64, f64) = (8.0, 5.0);

/// The vertical axis, and its labelled values. A plot of one row has none.
pub(super) fn ticks(plot: &Plot, shown: Period) -> (Amounts, Vec<(u64, String)>) {
    let maximum = plot.largest(shown).max(plot.reach);
    // Durations get a logarithmic axis if they need one; counts end at their largest value.
    let amounts = match plot.unit {
        Unit::Duration => Amounts::fit(plot.curves.iter().flat_map(|curve| curve.values(shown)), plot.unit),
        Unit::Count if plot.values.is_some() => Amounts::up_to(maximum, plot.unit),
        unit => Amounts::tight(maximum, unit),
    };
    let every =
        (amounts.ticks.len() - 1).div_ceil((plot.height / 1.4) as usize + usize::from(plot.height < 1.4)).max(1);
    let values = amounts.ticks.iter().step_by(every).filter(|_| plot.height > 1.0);
    let labels = values.map(|value| (*value, amounts.label(*value))).collect();
    (amounts, labels)
}

/// The place of a plot.
struct Field {
    amounts: Amounts,
    top: f64,
    bottom: f64,
    /// Labels so far.
    taken: Vec<Area>,
    /// Points along all lines, for labels to avoid.
    ink: Vec<(f64, f64)>,
}

impl Field {
    fn y(&self, value: u64) -> f64 {
        self.bottom - (self.bottom - self.top) * self.amounts.part(value)
    }

    fn is_free(&self, area: &Area) -> bool {
        let inside = |(x, y): &(f64, f64)| area.crosses(*x) && area.top < *y && *y < area.bottom;
        !self.taken.iter().any(|taken| taken.overlaps(area)) && !self.ink.iter().any(inside)
    }
}

impl Plan<'_> {
    pub(super) fn plot(&mut self, plot: &Plot, (top, bottom): (f64, f64)) {
        let (amounts, labels) = ticks(plot, self.chart.shown);
        let air = if plot.height > 1.0 { self.size * 0.4 } else { 1.5 };
        let mut field = Field { amounts, top: top + air, bottom: bottom - air, taken: Vec::new(), ink: Vec::new() };
        let (left, right, theme) = (self.axis.left, self.axis.right, self.theme);
        self.scene.line((left, field.bottom), (right, field.bottom), 1.0, theme.line);
        for (value, label) in labels {
            self.scene.line((left, field.y(value)), (right, field.y(value)), 1.0, theme.grid);
            self.write(&label, (left - self.size * 0.4, field.y(value)), Anchor::End, theme.muted);
        }
        // Each layer is drawn down to the floor, the highest first, so that no seam shows between two.
        for (layer, steps) in plot.layers.iter().zip(plot.stacked(self.chart.shown)).rev() {
            let own = cropped(&layer.steps, self.chart.shown);
            let width: f64 = self
                .plateaus(&own)
                .filter(|(.., value)| *value > 0)
                .map(|(left, right, _)| right - left)
                .fold(0.0, f64::max);
            let color = self.color(layer.tone, if width >= 3.0 { layer.meaning } else { "" });
            let corners = self
                .plateaus(&steps)
                .flat_map(|(left, right, value)| [(left, field.y(value)), (right, field.y(value))]);
            let outline =
                [(left, field.bottom)].into_iter().chain(thinned(corners)).chain([(right, field.bottom)]).collect();
            if width > 0.0 {
                self.scene.polygon(outline, color);
            }
        }
        let drawn: Vec<Vec<(f64, f64)>> = plot.curves.iter().map(|curve| self.curve(curve, &field)).collect();
        field.ink = drawn.concat();
        self.notes(plot, &mut field);
        self.values(plot, &mut field);
        for (number, curve) in plot.curves.iter().enumerate().filter(|(_, curve)| !curve.label.is_empty()) {
            let others = [&drawn[..number], &drawn[number + 1..]].concat().concat();
            self.curve_label(curve, [&drawn[number], &others], plot, &mut field);
        }
    }

    /// The left and right end of each value of steps that begin with the chart.
    fn plateaus<'s>(&'s self, steps: &'s Steps) -> impl Iterator<Item = (f64, f64, u64)> + 's {
        let ends = steps.iter().skip(1).map(|next| self.axis.x(next.0)).chain([self.axis.right]);
        steps.iter().zip(ends).map(|((at, value), right)| (self.axis.x(*at), right, *value))
    }

    /// Returns points along the line, a few pixels apart.
    fn curve(&mut self, curve: &Curve, field: &Field) -> Vec<(f64, f64)> {
        let (width, color) = match curve.stroke {
            Stroke::Strong => (3.0, self.theme.ink),
            Stroke::Light => (2.0, self.theme.line),
            Stroke::Dashed => (2.0, self.theme.ink),
        };
        let mut along = Vec::new();
        for part in curve.within(self.chart.shown).split(|point| point.value.is_none()).filter(|part| part.len() > 1) {
            let points = thinned(part.iter().map(|point| (self.axis.x(point.at), field.y(point.value.unwrap_or(0)))));
            for pair in points.windows(2) {
                let ((x, y), (across, down)) = (pair[0], (pair[1].0 - pair[0].0, pair[1].1 - pair[0].1));
                let length = across.abs().max(down.abs()).max(0.01);
                let at = |distance: f64| {
                    (x + across * distance.min(length) / length, y + down * distance.min(length) / length)
                };
                along.extend((0..=(length / 4.0) as usize).map(|number| at(number as f64 * 4.0)));
                for number in (0..=(length / (DASH.0 + DASH.1)) as usize).filter(|_| curve.stroke == Stroke::Dashed) {
                    let distance = number as f64 * (DASH.0 + DASH.1);
                    self.scene.line(at(distance), at(distance + DASH.0), width, color);
                }
            }
            if curve.stroke != Stroke::Dashed {
                self.scene.path(points, width, color);
            }
        }
        along
    }

    /// The box of a label.
    fn area(&self, label: &str, left: f64, middle: f64) -> Area {
        Area::new(left - 3.0, middle - self.size * 0.55, left + self.width(label) + 3.0, middle + self.size * 0.55)
    }

    fn has_room(&self, field: &Field, area: &Area) -> bool {
        let inside = area.left >= self.axis.left && area.right <= self.axis.right;
        inside && area.top >= field.top - self.size * 0.4 && area.bottom <= field.bottom + 1.0 && field.is_free(area)
    }

    fn notes(&mut self, plot: &Plot, field: &mut Field) {
        for note in &plot.notes {
            let (x, y) = (self.axis.x(note.at), field.y(note.value));
            let color = if note.failed { self.theme.fault() } else { self.theme.ink };
            let (width, above) = (self.width(&note.label), y - self.size * 0.7);
            let places = match plot.layers.is_empty() {
                true => [(x + 12.0, y), (x - width - 14.0, y), (x + 12.0, y + self.size * 0.6)],
                false => [(x + 4.0, above), (x - width, above), (self.axis.left + 4.0, above)],
            };
            if plot.layers.is_empty() {
                self.scene.circle((x, y), self.size * 0.3, color);
            }
            if let Some(place) = places.into_iter().find(|(x, y)| self.has_room(field, &self.area(&note.label, *x, *y)))
            {
                field.taken.push(self.area(&note.label, place.0, place.1));
                self.write_clear(&note.label, place, color);
            }
        }
    }

    /// Writes the values of the lowest layer where they last long enough.
    fn values(&mut self, plot: &Plot, field: &mut Field) {
        let (Some(unit), Some(layer)) = (plot.values, plot.layers.first()) else { return };
        let steps = cropped(&layer.steps, self.chart.shown);
        let stacked = plot.stacked(self.chart.shown);
        let plateaus: Vec<(f64, f64, u64)> = self.plateaus(&steps).collect();
        for ((left, right, value), (at, _)) in plateaus.into_iter().zip(&steps) {
            let middle =
                if plot.height > 1.0 { field.bottom - self.size * 0.6 } else { (field.top + field.bottom) / 2.0 };
            let labels = [format!("{}{unit}", with_commas(value)), with_commas(value)];
            let fits = |label: &&String| {
                left + self.width(label) + self.size * 0.9 <= right
                    && field.is_free(&self.area(label, left + 6.0, middle))
            };
            let Some(label) =
                labels.iter().find(fits).filter(|_| value > 0 || *at > self.chart.shown.0 || steps.len() == 1)
            else {
                continue;
            };
            // The text lies on the layer that reaches its middle.
            let behind = plot.layers.iter().zip(&stacked).find(|(_, steps)| field.y(value_at(steps, *at)) < middle);
            let color = behind.map_or(self.theme.ink, |(layer, _)| self.color(layer.tone, "").text_on());
            field.taken.push(self.area(label, left + 6.0, middle));
            self.write(
                label,
                (left + 6.0, middle),
                Anchor::Start,
                if plot.height > 1.0 { color } else { self.theme.ink },
            );
        }
    }

    /// Writes the name of a line where it is near to that line, and far from the others.
    fn curve_label(&mut self, curve: &Curve, [points, others]: [&[(f64, f64)]; 2], plot: &Plot, field: &mut Field) {
        let (width, size) = (self.width(&curve.label), self.size);
        let stacked = plot.stacked(self.chart.shown).pop().unwrap_or_default();
        let filled: Vec<Area> = self
            .plateaus(&stacked)
            .map(|(left, right, value)| Area::new(left, field.y(value), right, field.bottom))
            .collect();
        let distance = |points: &[(f64, f64)], area: &Area| {
            let from = |(x, y): &(f64, f64)| (area.left - x).max(x - area.right).max(area.top - y).max(y - area.bottom);
            points.iter().map(from).fold(f64::MAX, f64::min)
        };
        let mut best: Option<(f64, (f64, f64))> = None;
        for (x, y) in points.iter().step_by((points.len() / 60).max(1)) {
            // Where lines run together, a name could mean either.
            let is_shared = distance(others, &Area::new(*x, *y, *x, *y)) < size * 0.4;
            for place in [
                (x + 6.0, y - size * 0.75),
                (x + 6.0, y + size * 0.8),
                (x - width - 8.0, y - size * 0.75),
                (x + 10.0, *y),
            ] {
                let area = self.area(&curve.label, place.0, place.1);
                let covers = filled.iter().any(|filled| filled.bottom > filled.top && filled.overlaps(&area));
                let cost = f64::from(u8::from(distance(others, &area) < distance(points, &area) + 4.0)) * 2.0
                    + f64::from(u8::from(is_shared)) * 3.0
                    + f64::from(u8::from(covers))
                    + (x - self.axis.left) / self.axis.right / 2.0;
                if best.is_none_or(|best| cost < best.0) && self.has_room(field, &area) {
                    best = Some((cost, place));
                }
            }
        }
        if let Some((_, place)) = best {
            field.taken.push(self.area(&curve.label, place.0, place.1));
            self.write_clear(
                &curve.label,
                place,
                if curve.stroke == Stroke::Light { self.theme.muted } else { self.theme.ink },
            );
        }
    }
}

/// Of the points within one pixel's width, only the first, the highest, the lowest and the last.
fn thinned(points: impl Iterator<Item = (f64, f64)>) -> Vec<(f64, f64)> {
    let points: Vec<(f64, f64)> = points.collect();
    let mut kept: Vec<(f64, f64)> = Vec::new();
    for column in points.chunk_by(|one, other| one.0.floor() == other.0.floor()) {
        let by_height = |one: &usize, other: &usize| column[*one].1.total_cmp(&column[*other].1);
        let extremes = [(0..column.len()).min_by(by_height), (0..column.len()).max_by(by_height)];
        let chosen = (0..column.len())
            .filter(|place| *place == 0 || place + 1 == column.len() || extremes.contains(&Some(*place)));
        for point in chosen.map(|place| column[place]) {
            match &mut kept[..] {
                [.., before, last] if before.1 == point.1 && last.1 == point.1 => *last = point,
                _ => kept.push(point),
            }
        }
    }
    kept
}
