//! Draws a lane: bars with their labels inside, and moments with their labels beside them.

use super::Plan;
use crate::canvas::{Anchor, Area};
use crate::lesson::model::{Bar, Lane, Moment};
use crate::lesson::{overlap, words};
use crate::meanings::Tone;

/// A bar that is narrower is widened if it is a failure, and otherwise has no entry in the legend. [px]
const NARROW: f64 = 3.0;
/// Distance between a label and its mark. [px]
const AIR: f64 = 6.0;

/// Horizontal ranges that are taken. [px]
type Taken = Vec<(f64, f64)>;

fn is_free(taken: &Taken, (left, right): (f64, f64)) -> bool {
    !taken.iter().any(|other| other.0 < right && left < other.1)
}

impl Plan<'_> {
    pub(super) fn lane(&mut self, name: &str, lane: &Lane, (top, bottom): (f64, f64)) {
        let lines = if lane.double { 2 } else { 1 };
        let height = (bottom - top) / f64::from(lines);
        let shown = self.chart.shown;
        let bars: Vec<&Bar> =
            lane.bars.iter().filter(|bar| overlap(bar.period, shown) && bar.period.1 > shown.0).collect();
        let taken = self.bars(name, &bars, top + height / 2.0, (height * 0.8).min(self.size * 1.5));
        // A moment goes to the first line on which the label before it has ended.
        let mut tiers: Vec<(f64, Vec<&Moment>)> = (0..lines).map(|_| (f64::MIN, Vec::new())).collect();
        for moment in lane.moments.iter().filter(|moment| overlap(moment.period, shown)) {
            let (left, right) = self.extent(moment);
            let free = tiers.iter().position(|tier| tier.0 <= left);
            let tier = free.unwrap_or(usize::from(tiers.len() > 1 && tiers[1].0 < tiers[0].0));
            let label = moment.labels.first().map_or(0.0, |label| self.width(label)) + 3.0 * AIR;
            tiers[tier].0 = if moment.waits { right.max(left + label) } else { right + label };
            tiers[tier].1.push(moment);
        }
        for (tier, (_, moments)) in tiers.iter().enumerate() {
            self.moments(moments, top + height * (tier as f64 + 0.5), taken.clone());
        }
    }

    /// Returns the ranges of the thick bars.
    fn bars(&mut self, name: &str, bars: &[&Bar], middle: f64, height: f64) -> Taken {
        let mut areas: Vec<Area> = Vec::new();
        for bar in bars {
            let (left, mut right) = (self.axis.x(bar.period.0), self.axis.x(bar.period.1));
            if bar.tone == Tone::Broken {
                right = right.max(left + NARROW);
            }
            let half = if bar.thin { 2.0 } else { height / 2.0 };
            let area = Area::new(left, middle - half, right, middle + half);
            let color = self.color(bar.tone, if right - left >= NARROW { bar.meaning } else { "" });
            self.scene.rectangle(area, color);
            if areas.last().is_some_and(|last| last.right == left)
                && bars[areas.len() - 1].tone == bar.tone
                && !bar.thin
            {
                self.scene.line((left, area.top), (left, area.bottom), 2.0, self.theme.background);
            }
            if !bar.thin {
                let label = bar.labels.first().map_or(bar.meaning, String::as_str);
                self.scene.hint(area, format!("{name}: {label}, {}", words::time(bar.period.1 - bar.period.0)));
            }
            areas.push(area);
        }
        // Later bars lie on top, so their labels come first.
        let mut taken = Taken::new();
        for (bar, area) in bars.iter().zip(&areas).rev().filter(|(bar, _)| !bar.thin) {
            let covered = taken.iter().filter(|other| other.0 <= area.left + AIR && other.1 > area.left);
            let left = covered.map(|other| other.1).fold(area.left, f64::max) + AIR;
            let fits = |label: &&str| {
                left + self.width(label) + 2.0 <= area.right && is_free(&taken, (left, left + self.width(label)))
            };
            if let Some(label) = bar.labels.iter().map(String::as_str).chain([bar.meaning]).find(fits) {
                let color = self.color(bar.tone, "").text_on();
                self.write(label, (left, middle), Anchor::Start, color);
            }
            if area.right - area.left >= 1.0 {
                taken.push((area.left, area.right));
            }
        }
        taken
    }

    /// The range of a moment's mark. [px]
    fn extent(&self, moment: &Moment) -> (f64, f64) {
        let radius = self.size * 0.28;
        (self.axis.x(moment.period.0) - radius, self.axis.x(moment.period.1) + radius)
    }

    fn moments(&mut self, moments: &[&Moment], middle: f64, mut taken: Taken) {
        let (radius, theme) = (self.size * 0.28, self.theme);
        for moment in moments {
            let (left, right) = self.extent(moment);
            let color = if moment.failed { theme.fault() } else { theme.ink };
            if moment.waits {
                let fill = self.color(Tone::Waiting, "waiting");
                self.scene.rectangle(
                    Area::new(left + radius, middle - self.size * 0.62, right - radius, middle + self.size * 0.62),
                    fill,
                );
            } else if right - left > 2.0 * radius + 1.0 {
                self.scene.line((left + radius, middle), (right - radius, middle), radius, color);
                self.scene.circle((right - radius, middle), radius, color);
            }
            self.scene.circle((left + radius, middle), radius, color);
            let area = Area::new(left, middle - 2.0 * radius, right, middle + 2.0 * radius);
            self.scene.hint(area, moment.labels.first().cloned().unwrap_or_default());
            taken.push(if moment.waits { (left, left + 2.0 * radius) } else { (left, right) });
        }
        let failed_first =
            moments.iter().filter(|moment| moment.failed).chain(moments.iter().filter(|moment| !moment.failed));
        for moment in failed_first {
            let (left, right) = self.extent(moment);
            let is_inside = moment.waits
                && moment
                    .labels
                    .iter()
                    .any(|label| left + 2.0 * radius + AIR + self.width(label) < right - radius && label.contains(' '));
            let after = if is_inside { left + 2.0 * radius } else { right } + AIR;
            let fits = |from: f64, width: f64| {
                from >= self.axis.left
                    && from + width <= self.scene.width - AIR
                    && is_free(&taken, (from - 1.0, from + width + AIR - 1.0))
            };
            let to_the_right = moment.labels.iter().map(|label| (label, after));
            // A label before its mark must not be taken for that of the mark before it.
            let to_the_left = moment.labels.iter().map(|label| (label, left - AIR - self.width(label)));
            let to_the_left = to_the_left.filter(|(_, from)| is_free(&taken, (from - 2.0 * self.size, *from)));
            let mut places: Vec<(&String, f64)> = to_the_right.chain(to_the_left).collect();
            places.retain(|(label, from)| {
                fits(*from, self.width(label)) && (!is_inside || from + self.width(label) < right)
            });
            let longest = places.iter().map(|(label, _)| label.len()).max();
            let Some((label, from)) = places.into_iter().find(|(label, _)| Some(label.len()) == longest) else {
                continue;
            };
            match is_inside && from == after {
                true => self.write(label, (from, middle), Anchor::Start, theme.ink),
                false => self.write_clear(label, (from, middle), if moment.failed { theme.fault() } else { theme.ink }),
            }
            taken.push((from, from + self.width(label) + AIR));
        }
    }
}
