//! How figures vary between runs: a panel for each figure, and a row for each configuration with the range in which
//! most runs lie, their median, and the extremes.

use crate::layout::chart::draw::{MARGIN, draw_heading};
use crate::painting::canvas::{Anchor, Area, Scene, Text};
use crate::painting::font::{self, Weight};
use crate::painting::theme::{Color, Theme};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Chart {
    pub title: String,
    pub subtitle: String,
    pub panels: Vec<Panel>,
}

/// A figure.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Panel {
    pub title: String,
    /// What the parts of a row mean, if it is not the same in all panels.
    pub detail: String,
    /// Behind the numbers of the axis.
    pub unit: String,
    pub rows: Vec<Row>,
}

/// A configuration. All values are finite and in ascending order.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Row {
    pub name: String,
    /// Ends of the thin line.
    pub ends: (f64, f64),
    /// Ends of the thick line.
    pub range: (f64, f64),
    pub middle: f64,
    /// The middle in words.
    pub label: String,
}

/// Size of axes and rows, relative to the theme's font size.
const SIZE: f64 = 0.88;
/// Height of a row, relative to the theme's font size.
const ROW: f64 = 1.6;
/// Widest names, relative to the picture's width.
const NAMES: f64 = 0.3;
/// Limit on the steps of an axis.
const STEPS: f64 = 6.0;

/// The laid-out chart.
pub fn scene(chart: &Chart, theme: &Theme) -> Scene {
    let width = f64::from(theme.width.max(480));
    let scene = Scene::new(width, 0.0, theme.background, &font::one_line(&chart.title)).with_fonts(&theme.fonts);
    let rows = || chart.panels.iter().flat_map(|panel| &panel.rows);
    let widest = |of: fn(&Row) -> &str, maximum: f64| {
        let widths = rows().map(|row| theme.fonts.text_width(of(row), theme.text(SIZE), Weight::Regular));
        widths.fold(0.0, f64::max).min(maximum * width)
    };
    let left = MARGIN + widest(|row| &row.name, NAMES) + theme.font_size;
    let right = width - MARGIN - widest(|row| &row.label, NAMES / 2.0) - theme.font_size;
    let mut scene = scene.described(describe(chart));
    let y = draw_heading(&mut scene, theme, &font::one_line(&chart.title), &font::one_line(&chart.subtitle));
    scene.class(&[]);
    let mut plan = Plan { theme, scene, left, right, y: y - theme.font_size };

    for panel in &chart.panels {
        // Panels of one unit share their scale.
        let alike = chart
            .panels
            .iter()
            .filter(|other| std::ptr::eq(*other, panel) || !panel.unit.is_empty() && other.unit == panel.unit);
        plan.panel(panel, &Vec::from_iter(alike.flat_map(|other| other.rows.clone())));
    }
    plan.scene.height = (plan.y + MARGIN * 0.7).ceil();
    plan.scene
}

/// A layout in progress.
struct Plan<'a> {
    theme: &'a Theme,
    scene: Scene,
    /// Ends of the axes. [px]
    left: f64,
    right: f64,
    /// Top of the next part. [px]
    y: f64,
}

/// A linear axis between two multiples of its step.
struct Axis {
    low: f64,
    high: f64,
    step: f64,
    decimals: usize,
}

impl Axis {
    fn fit(rows: &[Row]) -> Axis {
        let ends = |all: (f64, f64), row: &Row| (all.0.min(row.ends.0), all.1.max(row.ends.1));
        let (low, high) = rows.iter().fold((f64::MAX, f64::MIN), ends);
        // Lengths can be compared if the axis begins at zero; small differences of large values would then vanish.
        let low = if low > 0.0 && (low < high * 0.6 || low == high) { 0.0 } else { low };
        let high = if high > low { high } else { low + 1.0 };
        let span = high - low;
        let mut power = 1.0;
        let mut decimals = 0;
        while power > span / STEPS && decimals < 12 {
            power /= 10.0;
            decimals += 1;
        }
        while power * 10.0 <= span / STEPS {
            power *= 10.0;
        }
        let steps = [1.0, 2.0, 5.0, 10.0].map(|digit| digit * power);
        let step = steps.into_iter().find(|step| span / step <= STEPS).unwrap_or(power * 10.0);
        let low = (low / step).floor() * step;
        let count = ((high - low) / step).ceil().max(1.0);
        Axis { low, high: low + count * step, step, decimals }
    }

    fn ticks(&self) -> impl Iterator<Item = f64> {
        let count = ((self.high - self.low) / self.step).round() as u64;
        (0..=count).map(|number| self.low + number as f64 * self.step)
    }

    fn label(&self, value: f64, unit: &str) -> String {
        // Rounding may leave a minus before a zero.
        let text = format!("{:.*}", self.decimals, value + 0.0);
        let text = if text.contains('.') { text.trim_end_matches('0').trim_end_matches('.') } else { &text };
        let text = if text == "-0" { "0" } else { text };
        if unit.is_empty() { text.to_owned() } else { format!("{text} {unit}") }
    }
}

impl Plan<'_> {
    fn words(&mut self, content: String, at: (f64, f64), anchor: Anchor, size: f64, weight: Weight, color: Color) {
        self.scene.text(Text { content, x: at.0, baseline: at.1, anchor, size, weight, color });
    }

    fn panel(&mut self, panel: &Panel, scale: &[Row]) {
        let theme = self.theme;
        let size = theme.text(1.0);
        let small = theme.text(SIZE);
        self.y += size * 1.2;
        let baseline = self.y + size;
        let room = self.scene.width - 2.0 * MARGIN;
        let title = theme.fonts.shorten_end(&font::one_line(&panel.title), room, size, Weight::Bold);
        let end = MARGIN + theme.fonts.text_width(&title, size, Weight::Bold) + size * 0.8;
        self.words(title, (MARGIN, baseline), Anchor::Start, size, Weight::Bold, theme.ink);
        let detail = theme.fonts.shorten_end(&panel.detail, self.scene.width - MARGIN - end, small, Weight::Regular);
        self.words(detail, (end, baseline), Anchor::Start, small, Weight::Regular, theme.muted);
        let top = baseline + size * 0.7;
        let height = theme.font_size.max(small) * ROW;
        let bottom = top + height * panel.rows.len() as f64;
        let axis = Axis::fit(scale);
        let left = self.left;
        let right = self.right;
        let x = |value: f64| left + (value - axis.low) / (axis.high - axis.low) * (right - left);
        let mut free = f64::MIN;
        for tick in axis.ticks() {
            self.scene.line((x(tick), top), (x(tick), bottom), 1.0, theme.grid);
            let text = axis.label(tick, &panel.unit);
            let half = theme.fonts.text_width(&text, small, Weight::Regular) / 2.0;
            if x(tick) - half > free && x(tick) + half < self.scene.width {
                let at = (x(tick), bottom + small * 1.2);
                self.words(text, at, Anchor::Middle, small, Weight::Regular, theme.muted);
                free = x(tick) + half + small * 0.5;
            }
        }
        for (place, row) in (0_u32..).zip(&panel.rows) {
            let middle = top + height * (f64::from(place) + 0.5);
            self.row(row, middle, height, &x);
        }
        self.y = bottom + small * 1.5;
    }

    fn row(&mut self, row: &Row, middle: f64, height: f64, x: &impl Fn(f64) -> f64) {
        let theme = self.theme;
        let small = self.theme.text(SIZE);
        let color = theme.hue(crate::layout::series::Hue::Plain);
        let baseline = middle + font::CAPITAL * small / 2.0;
        let name =
            theme.fonts.shorten_middle(&font::one_line(&row.name), NAMES * self.scene.width, small, Weight::Regular);
        let end = self.left - theme.font_size * 0.6;
        self.words(name, (end, baseline), Anchor::End, small, Weight::Regular, theme.ink);
        self.scene.line((x(row.ends.0), middle), (x(row.ends.1), middle), 1.5, color);
        let half = height * 0.26;
        let from = x(row.range.0);
        let to = x(row.range.1).max(x(row.range.0) + 1.0);
        self.scene.rectangle(Area::new(from, middle - half, to, middle + half), color.at(45).over(theme.background));
        let at = x(row.middle);
        self.scene.rectangle(Area::new(at - 1.5, middle - half * 1.4, at + 1.5, middle + half * 1.4), theme.ink);
        let start = self.right + theme.font_size * 0.6;
        self.words(row.label.clone(), (start, baseline), Anchor::Start, small, Weight::Regular, theme.ink);
        let area = Area::new(self.left, middle - height / 2.0, self.right, middle + height / 2.0);
        self.scene.hint(area, format!("{}\n{}", row.name, row.label));
    }
}

/// The alternative text: the middle of each row.
fn describe(chart: &Chart) -> String {
    let panels = chart.panels.iter().map(|panel| {
        let rows = panel.rows.iter().map(|row| format!("{} {}", font::one_line(&row.name), row.label));
        format!("{}: {}.", font::one_line(&panel.title), rows.collect::<Vec<_>>().join(", "))
    });
    panels.collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(name: &str, values: [f64; 5]) -> Row {
        let [low, from, middle, to, high] = values;
        let label = format!("{middle}");
        Row { name: name.into(), ends: (low, high), range: (from, to), middle, label }
    }

    fn labels(values: [f64; 5]) -> Vec<String> {
        let axis = Axis::fit(&[row("a", values)]);
        axis.ticks().map(|tick| axis.label(tick, "")).collect()
    }

    #[test]
    fn axes_have_round_ticks_and_begin_at_zero_if_that_shows_the_differences() {
        assert_eq!(labels([3.0, 3.2, 3.4, 5.0, 9.0]), ["0", "2", "4", "6", "8", "10"]);
        assert_eq!(labels([99.2, 99.3, 99.4, 99.5, 99.6]), ["99.2", "99.3", "99.4", "99.5", "99.6"]);
        assert_eq!(labels([0.0; 5]), ["0", "0.2", "0.4", "0.6", "0.8", "1"]);
        assert_eq!(labels([3.0; 5]), ["0", "0.5", "1", "1.5", "2", "2.5", "3"]);
        assert_eq!(labels([-0.5, 0.0, 0.1, 0.2, 0.5]), ["-0.6", "-0.4", "-0.2", "0", "0.2", "0.4", "0.6"]);
        assert_eq!(labels([5e6, 5e6, 5e6, 5e6, 2e7]), ["0", "5000000", "10000000", "15000000", "20000000"]);
    }

    #[test]
    fn nothing_overlaps_in_the_chart() {
        let long = "profile=production replicas=100 a-setting-with-a-very-long-name=a-value-with-a-very-long-name";
        let rows = vec![row("a", [1.0, 2.0, 3.0, 4.0, 5.0]), row(long, [1.0, 1.0, 1.0, 1.0, 123_456.789])];
        let panel = Panel { title: "downtime".into(), detail: "a detail".into(), unit: "s".into(), rows };
        let chart = Chart { title: "t".into(), subtitle: "s".into(), panels: vec![panel.clone(), panel] };
        for width in [480, 1_600] {
            let scene = scene(&chart, &Theme::light().with_width(width));
            let boxes = scene.text_boxes();
            for (place, (words, area)) in boxes.iter().enumerate() {
                assert!(area.left >= 0.0 && area.right <= scene.width && area.bottom <= scene.height, "{words}");
                let hit = boxes[place + 1..].iter().find(|(_, other)| area.overlaps(other));
                assert!(hit.is_none(), "{words} and {hit:?}");
            }
        }
    }
}
