//! The time axis: one scale throughout, with a visible break where idle time is cut out.

use super::{MARGIN, Plan};
use crate::canvas::{Anchor, Area};
use crate::duration::{Clock, HOUR, MILLISECOND, MINUTE, SECOND};
use crate::lesson::Period;
use crate::lesson::model::Chart;

/// Width of a break. [px]
const BREAK: f64 = 22.0;
/// Width of the states in which a run ends. [px]
const TAIL: f64 = 18.0;

pub(super) struct Axis {
    /// The periods that are shown, each with the position of its start. [px]
    windows: Vec<(Period, f64)>,
    /// [px/ns]
    scale: f64,
    /// [px]
    pub left: f64,
    pub right: f64,
}

impl Axis {
    pub fn new(chart: &Chart, (left, right): (f64, f64)) -> Axis {
        let ((start, end), idle) = (chart.shown, &chart.idle);
        let tail = if chart.is_last { TAIL } else { 0.0 };
        let starts = [start].into_iter().chain(idle.iter().map(|cut| cut.1));
        let periods: Vec<Period> = starts.zip(idle.iter().map(|cut| cut.0).chain([end])).collect();
        let length: u64 = periods.iter().map(|period| period.1.saturating_sub(period.0)).sum();
        let scale = (right - left - tail - BREAK * idle.len() as f64) / length.max(1) as f64;
        let mut x = left;
        let placed = periods.into_iter().map(|period| {
            let next = x + period.1.saturating_sub(period.0) as f64 * scale + BREAK;
            (period, std::mem::replace(&mut x, next))
        });
        Axis { windows: placed.collect(), scale, left, right }
    }

    /// The position of an instant; one that is not shown is at the nearest edge before it. [px]
    pub fn x(&self, at: u64) -> f64 {
        if self.windows.last().is_some_and(|(period, _)| at >= period.1) {
            return self.right;
        }
        let window = self.windows.iter().rfind(|(period, _)| period.0 <= at);
        window.map_or(self.left, |(period, x)| x + (at.min(period.1).saturating_sub(period.0)) as f64 * self.scale)
    }

    /// Instants and their positions; the scale is linear between them.
    pub fn instants(&self) -> Vec<(u64, f64)> {
        self.windows.iter().flat_map(|((start, end), x)| [(*start, *x), (*end, self.x(end - 1))]).collect()
    }

    /// A round distance of ticks that is at least `room` wide. [ns]
    fn step(&self, room: f64) -> u64 {
        let small = [1, 2, 5, 10, 20, 50, 100, 200, 500].map(|number| number * MILLISECOND);
        let sixtieths = [SECOND, MINUTE].into_iter().flat_map(|unit| [1, 2, 5, 10, 15, 30].map(|number| number * unit));
        let hours = [1, 2, 6, 12, 24, 48, 168, 720, 8_760].map(|number| number * HOUR);
        let mut steps = small.into_iter().chain(sixtieths).chain(hours);
        steps.find(|step| *step as f64 * self.scale >= room).unwrap_or(u64::MAX / 4)
    }
}

impl Plan<'_> {
    /// The positions and labels of the ticks.
    fn ticks(&self) -> Vec<(f64, String)> {
        let origin = self.chart.origin;
        let clock = Clock::until(self.chart.shown.1.saturating_sub(origin));
        let step = self.axis.step(self.size * if clock == Clock::Minutes { 5.5 } else { 4.2 });
        let each = self.axis.windows.iter().flat_map(|((start, end), _)| {
            let first = start.saturating_sub(origin).div_ceil(step);
            (first..=end.saturating_sub(origin) / step).map(move |number| number * step)
        });
        each.map(|since| (self.axis.x(origin + since), clock.label(since, step))).collect()
    }

    pub(super) fn grid(&mut self, top: f64, bottom: f64) {
        for (x, _) in self.ticks() {
            self.scene.line((x, top), (x, bottom), 1.0, self.theme.grid);
        }
        for (_, x) in self.axis.windows.iter().skip(1) {
            self.scene.rectangle(Area::new(x - BREAK * 0.7, top, x - BREAK * 0.3, bottom), self.theme.grid);
        }
    }

    /// Draws the axis below the rows, with its breaks. Returns the top of what follows.
    pub(super) fn time_labels(&mut self, bottom: f64) -> f64 {
        let (theme, middle) = (self.theme, bottom + self.size * 0.95);
        self.scene.line((self.axis.left, bottom), (self.axis.right, bottom), 1.0, theme.line);
        for x in self.axis.windows.iter().skip(1).map(|window| window.1).collect::<Vec<_>>() {
            let (left, right) = (x - BREAK * 0.7, x - BREAK * 0.3);
            self.scene.rectangle(Area::new(left, bottom - 2.0, right, bottom + 2.0), theme.background);
            for x in [left, right] {
                self.scene.line((x + 3.0, bottom - 6.0), (x - 3.0, bottom + 6.0), 2.0, theme.muted);
            }
        }
        let caption = "simulated time";
        let mut free = 0.0;
        if MARGIN + self.width(caption) + self.size < self.axis.left {
            self.write(caption, (MARGIN, middle), Anchor::Start, theme.muted);
            free = MARGIN + self.width(caption);
        }
        for (x, label) in self.ticks() {
            self.scene.line((x, bottom), (x, bottom + 5.0), 1.0, theme.line);
            let half = self.width(&label) / 2.0;
            if x - half > free + 4.0 && x + half < self.scene.width {
                self.write(&label, (x, middle), Anchor::Middle, theme.muted);
                free = x + half;
            }
        }
        bottom + self.size * 1.8
    }
}
