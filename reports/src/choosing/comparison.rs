//! Compares the placement of one workload under several configurations, as a table, CSV and a chart.
//!
//! Measured at the end of a run, over the pods that are bound and not finished:
//!
//! * **used nodes**: nodes with at least one pod, of all nodes.
//! * **spread**: pods per node, as their standard deviation over all nodes and as maximum minus minimum; the latter
//!   also over zones, if there are at least two.
//! * **utilisation**: requests divided by allocatable, as the mean over the used nodes. CPU and memory.
//! * **stranded** (fragmentation): the share of the free resources of all nodes that no reference pod could use: on a
//!   node with room for `k` reference pods, everything that is free beyond `k` times its request. The reference pod
//!   requests as much CPU as the pod of the run with the largest CPU request, and likewise for memory.
//! * **pending time**: from the commit of a pod's creation to that of its binding; percentiles by nearest rank over the
//!   bound pods of all seeds together. Pods without a node at the end are counted separately.
//!
//! The allocated shares, the node hours and the waits of Jobs are those of the whole run, from its account.

mod over_time;
mod plots;

use serde::Serialize;

use self::over_time::Row;
use crate::csv::Csv;
use crate::error::ReportError;
use crate::painting::canvas::{self, Anchor, Area, Scene, Text};
use crate::painting::font::{self, Weight};
use crate::painting::theme::Theme;
use crate::reading::account::Totals;
use crate::reading::account::allocation::Allocation;
use crate::table::{Align, Table, cut};

/// Limit on the characters of a variant's name in the table; the other files have the full name.
const NAME: usize = 60;

/// Measurements of one run.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Measures {
    /// Pods that are bound to a node.
    pub pods: u64,
    /// Pods without a node.
    pub pending: u64,
    pub nodes: u64,
    /// Nodes with pods.
    pub used_nodes: u64,
    /// Standard deviation of the number of pods per node.
    pub node_deviation: f64,
    /// Maximum minus minimum of the pods per node.
    pub node_skew: u64,
    /// The same over zones; `None` with fewer than two.
    pub zone_skew: Option<u64>,
    /// Mean CPU utilisation of the used nodes. [%]
    pub cpu_used: f64,
    /// Mean memory utilisation of the used nodes. [%]
    pub memory_used: f64,
    /// Share of the free CPU that no reference pod can use. [%]
    pub cpu_stranded: f64,
    /// Share of the free memory that no reference pod can use. [%]
    pub memory_stranded: f64,
    /// The reference pod's requests: CPU [millicores], memory [bytes].
    pub reference: (i64, i64),
    /// How long each bound pod waited for its node, ascending. [ns]
    #[serde(skip)]
    pub waits: Vec<u64>,
    /// Of the whole run, from its account.
    #[serde(flatten)]
    pub totals: Totals,
    /// Like `totals`, this covers the whole run.
    pub allocation: Allocation,
}

/// One configuration: its runs, by seed.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[allow(missing_docs)]
pub struct Variant {
    pub name: String,
    pub runs: Vec<(u64, Measures)>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[allow(missing_docs)]
pub struct Comparison {
    pub title: String,
    pub variants: Vec<Variant>,
}

/// A row of the table and a panel of the chart.
struct Figure {
    key: &'static str,
    title: &'static str,
    unit: &'static str,
    of: fn(&Variant) -> Option<f64>,
}

const FIGURES: [Figure; 12] = [
    Figure { key: "pods", title: "pods bound", unit: "", of: |v| v.mean(|m| m.pods as f64) },
    Figure { key: "pending", title: "pods pending", unit: "", of: |v| v.mean(|m| m.pending as f64) },
    Figure { key: "used_nodes", title: "used nodes", unit: "", of: |v| v.mean(|m| m.used_nodes as f64) },
    Figure { key: "node_deviation", title: "pods per node, deviation", unit: "", of: |v| v.mean(|m| m.node_deviation) },
    Figure { key: "node_skew", title: "pods per node, skew", unit: "", of: |v| v.mean(|m| m.node_skew as f64) },
    Figure { key: "zone_skew", title: "pods per zone, skew", unit: "", of: |v| v.known_mean(|m| m.zone_skew) },
    Figure { key: "cpu_used", title: "CPU utilisation", unit: "%", of: |v| v.mean(|m| m.cpu_used) },
    Figure { key: "memory_used", title: "memory utilisation", unit: "%", of: |v| v.mean(|m| m.memory_used) },
    Figure { key: "cpu_stranded", title: "CPU stranded", unit: "%", of: |v| v.mean(|m| m.cpu_stranded) },
    Figure { key: "memory_stranded", title: "memory stranded", unit: "%", of: |v| v.mean(|m| m.memory_stranded) },
    Figure { key: "pending_p50", title: "pending time p50", unit: "ms", of: |v| v.wait(50) },
    Figure { key: "pending_p99", title: "pending time p99", unit: "ms", of: |v| v.wait(99) },
];

/// This figure appears only in the table.
const PENDING_P95: Figure = Figure { key: "pending_p95", title: "pending time p95", unit: "ms", of: |v| v.wait(95) };

/// Shown if a run knows them.
const OUTCOMES: [Figure; 4] = [
    Figure {
        key: "downtime",
        title: "time without pods",
        unit: "s",
        of: |v| Some(v.known_mean(|m| m.totals.downtime)? / 1e9),
    },
    Figure { key: "restarts", title: "container restarts", unit: "", of: |v| v.known_mean(|m| m.totals.restarts) },
    Figure { key: "requests_lost", title: "requests lost", unit: "", of: |v| v.known_mean(|m| m.totals.requests_lost) },
    Figure {
        key: "requests_unanswered",
        title: "requests unanswered",
        unit: "",
        of: |v| v.known_mean(|m| m.totals.requests_unanswered),
    },
];

impl Measures {
    /// A percentile of the waits. [ns]
    pub fn wait(&self, percent: u64) -> Option<u64> {
        nearest_rank(&self.waits, percent)
    }
}

fn nearest_rank(ascending: &[u64], percent: u64) -> Option<u64> {
    let rank = (ascending.len() as u64 * percent).div_ceil(100).max(1);
    ascending.get(rank as usize - 1).copied()
}

impl Variant {
    fn mean(&self, of: impl Fn(&Measures) -> f64) -> Option<f64> {
        let sum: f64 = self.runs.iter().map(|(_, measures)| of(measures)).sum();
        (!self.runs.is_empty()).then(|| sum / self.runs.len() as f64)
    }

    /// `None` unless all runs know the figure.
    fn known_mean(&self, of: fn(&Measures) -> Option<u64>) -> Option<f64> {
        let values = self.runs.iter().map(|(_, measures)| of(measures).map(|value| value as f64));
        values.sum::<Option<f64>>().filter(|_| !self.runs.is_empty()).map(|sum| sum / self.runs.len() as f64)
    }

    /// A percentile of the waits of all runs. [ms]
    fn wait(&self, percent: u64) -> Option<f64> {
        let mut waits: Vec<u64> = self.runs.iter().flat_map(|(_, measures)| measures.waits.iter().copied()).collect();
        waits.sort_unstable();
        nearest_rank(&waits, percent).map(|wait| wait as f64 / 1e6)
    }
}

fn number(value: Option<f64>, unit: &str) -> String {
    match value {
        None => "-".to_owned(),
        Some(value) if unit.is_empty() && value.fract() == 0.0 => format!("{value:.0}"),
        Some(value) if unit.is_empty() => format!("{value:.2}"),
        Some(value) => format!("{value:.1} {unit}"),
    }
}

impl Comparison {
    /// The table: a row for each figure, a column for each variant.
    pub fn text(&self) -> String {
        let columns = self.variants.iter().map(|variant| (cut(&variant.name, NAME), Align::Right));
        let mut table = Table::new([(String::new(), Align::Left)].into_iter().chain(columns)).with_rule();
        let mut of_pods = Vec::new();
        let is_over = self.have_jobs_ended();
        for figure in FIGURES.iter().chain(OUTCOMES.iter().filter(|figure| self.knows(figure))) {
            if is_over && FIGURES.iter().any(|of_last_instant| of_last_instant.key == figure.key) {
                continue;
            }
            of_pods.push(self.make_row(figure));
            if figure.key == "pending_p50" {
                of_pods.push(self.make_row(&PENDING_P95));
            }
        }

        let mut over_time = over_time::list_rows(&self.variants);
        over_time.extend(over_time::list_waits_by_size(&self.variants));
        over_time.extend(over_time::list_waits_by_group(&self.variants));
        let mut sections = [("at the end of the run:", of_pods), ("over the whole run:", over_time)];
        if self.has_jobs() {
            sections.reverse();
        }
        for (place, (heading, rows)) in sections.into_iter().enumerate() {
            if place > 0 && !is_over {
                table.row([heading]);
            }
            for row in rows {
                table.row([row.title].into_iter().chain(row.texts));
            }
        }
        let stranded = if is_over { String::new() } else { self.explain_stranded() };
        format!("{table}{stranded}{}", over_time::write_remarks(&self.variants))
    }

    fn explain_stranded(&self) -> String {
        let reference =
            self.variants.iter().flat_map(|variant| &variant.runs).map(|(_, measures)| measures.reference).next();
        let (cpu, memory) = reference.unwrap_or_default();
        let mebibytes = memory.div_euclid(1 << 20);
        format!("stranded: free, but too little of it on a node for a pod of {cpu}m CPU and {mebibytes} MiB\n")
    }

    /// Whether the runs have Jobs, and no pod is left at the end. The measures of the last instant then mean nothing.
    fn have_jobs_ended(&self) -> bool {
        let mut runs = self.variants.iter().flat_map(|variant| &variant.runs);
        self.has_jobs() && runs.all(|(_, run)| run.pods + run.pending == 0)
    }

    fn has_jobs(&self) -> bool {
        self.variants.iter().flat_map(|variant| &variant.runs).any(|(_, run)| run.allocation.jobs.is_some())
    }

    fn make_row(&self, figure: &Figure) -> Row {
        let values = Vec::from_iter(self.variants.iter().map(figure.of));
        let texts = values.iter().map(|value| number(*value, figure.unit)).collect();
        Row { title: figure.title.to_owned(), values, texts }
    }

    /// The rows that the chart shows as bars.
    fn list_panels(&self) -> Vec<Row> {
        let is_over = self.have_jobs_ended();
        let figures = FIGURES.iter().chain(&OUTCOMES).filter(|figure| !is_over && self.knows(figure));
        let of_pods = Vec::from_iter(figures.map(|figure| self.make_row(figure)));
        let over_time = over_time::list_rows(&self.variants);
        let sections = if self.has_jobs() { [over_time, of_pods] } else { [of_pods, over_time] };
        sections.into_iter().flatten().collect()
    }

    fn knows(&self, figure: &Figure) -> bool {
        self.variants.iter().any(|variant| (figure.of)(variant).is_some())
    }

    /// A line for each run, with the percentiles of that run alone.
    pub fn csv(&self) -> String {
        const COLUMNS: &str = "variant seed pods pending nodes used_nodes node_deviation node_skew zone_skew \
            cpu_used_percent memory_used_percent cpu_stranded_percent memory_stranded_percent pending_p50_ns \
            pending_p95_ns pending_p99_ns downtime_ns restarts requests_served requests_lost requests_unanswered";
        let keys = over_time::list_keys(&self.variants);
        let mut out = Csv::with_line_feeds();
        out.row(COLUMNS.split(' ').chain(keys.iter().map(String::as_str)));

        let maybe = |value: Option<u64>| value.map_or(String::new(), |value| value.to_string());
        for variant in &self.variants {
            for (seed, m) in &variant.runs {
                let shares = [m.cpu_used, m.memory_used, m.cpu_stranded, m.memory_stranded];
                let Totals { downtime, restarts, requests_served, requests_lost, requests_unanswered } = m.totals;
                let mut row = vec![variant.name.clone(), seed.to_string()];
                row.extend([m.pods, m.pending, m.nodes, m.used_nodes].map(|number| number.to_string()));
                row.extend([format!("{:.3}", m.node_deviation), m.node_skew.to_string(), maybe(m.zone_skew)]);
                row.extend(shares.map(|share| format!("{share:.3}")));
                row.extend([50, 95, 99].map(|percent| maybe(m.wait(percent))));
                row.extend([downtime, restarts, requests_served, requests_lost, requests_unanswered].map(maybe));
                row.extend(over_time::write_cells(&m.allocation, &keys));
                out.row(row);
            }
        }
        out.finish()
    }

    /// The chart as SVG.
    pub fn svg(&self, theme: &Theme) -> Result<String, ReportError> {
        canvas::svg(&self.scene(theme))
    }

    /// The chart as PNG.
    pub fn png(&self, theme: &Theme, scale: f64) -> Result<Vec<u8>, ReportError> {
        canvas::png(&self.scene(theme), scale)
    }

    /// The laid-out chart: a panel for each figure, a bar for each variant.
    pub fn scene(&self, theme: &Theme) -> Scene {
        let width = f64::from(theme.width.max(480));
        let mut scene = Scene::new(width, 0.0, theme.background, &font::one_line(&self.title)).with_fonts(&theme.fonts);
        let size = theme.font_size;
        let margin = 26.0;
        let text = |scene: &mut Scene, words: &str, x: f64, baseline: f64, part: f64, weight, color| {
            let content = font::one_line(words);
            scene.text(Text { content, x, baseline, anchor: Anchor::Start, size: size * part, weight, color });
        };
        let mut y = margin * 0.8 + size * 1.45;
        let title = theme.fonts.shorten_end(&self.title, width - 2.0 * margin, size * 1.45, Weight::Bold);
        text(&mut scene, &title, margin, y, 1.45, Weight::Bold, theme.ink);
        y += size * 1.2;
        y = plots::draw_plots(&mut scene, &self.variants, theme, Area::new(margin, y, width - margin, y));

        let columns = if width < 900.0 { 2.0 } else { 3.0 };
        let gap = size * 2.2;
        let bar = size * 1.5;
        let panel = (width - 2.0 * margin - gap * (columns - 1.0)) / columns;
        let height = size * 2.1 + bar * self.variants.len() as f64 + size * 1.2;
        let shown = self.list_panels();
        for (place, figure) in shown.iter().enumerate() {
            let left = margin + (panel + gap) * (place as f64 % columns);
            let top = y + height * (place as f64 / columns).floor();
            let title = theme.fonts.shorten_middle(&figure.title, panel, size, Weight::Bold);
            text(&mut scene, &title, left, top + size, 1.0, Weight::Bold, theme.ink);
            let values = &figure.values;
            let maximum = values.iter().flatten().fold(0.0_f64, |maximum, value| maximum.max(*value));
            let names =
                self.variants.iter().map(|variant| theme.fonts.text_width(&variant.name, size * 0.88, Weight::Regular));
            let names = names.fold(0.0, f64::max).min(panel * 0.45);
            let room = panel - names - size * 5.6;
            for (row, (variant, value)) in self.variants.iter().zip(values).enumerate() {
                let row_top = top + size * 1.6 + bar * row as f64;
                let baseline = row_top + bar * 0.66;
                let name = theme.fonts.shorten_middle(&variant.name, names, size * 0.88, Weight::Regular);
                text(&mut scene, &name, left, baseline, 0.88, Weight::Regular, theme.muted);
                let start = left + names + size * 0.6;
                let length = value.filter(|_| maximum > 0.0).map_or(0.0, |value| room.max(0.0) * value / maximum);
                let area = Area::new(start, row_top + bar * 0.14, start + length.max(1.0), row_top + bar * 0.86);
                scene.rectangle(area, theme.category(row));
                text(
                    &mut scene,
                    &figure.texts[row],
                    start + length + size * 0.5,
                    baseline,
                    0.9,
                    Weight::Regular,
                    theme.ink,
                );
            }
        }
        let rows = (shown.len() as f64 / columns).ceil();
        scene.height = (y + height * rows + margin * 0.4).ceil();
        scene
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn variant(name: &str, waits: &[u64]) -> Variant {
        let run = |seed, used_nodes| {
            let waits = waits.to_vec();
            (seed, Measures { pods: 10, nodes: 5, used_nodes, cpu_used: 50.0, waits, ..Measures::default() })
        };
        Variant { name: name.into(), runs: vec![run(1, 3), run(2, 4)] }
    }

    #[test]
    fn figures_are_means_over_seeds_and_percentiles_by_nearest_rank() {
        let comparison =
            Comparison { title: "t".into(), variants: vec![variant("a", &[1_000_000, 3_000_000]), variant("b", &[])] };
        let text = comparison.text();
        let line = |start: &str| text.lines().find(|line| line.starts_with(start)).unwrap_or_default().to_owned();
        let cells = |start: &str| line(start).split_whitespace().skip(3).collect::<Vec<_>>().join(" ");
        assert_eq!(line("used nodes").split_whitespace().skip(2).collect::<Vec<_>>(), ["3.50", "3.50"], "{text}");
        assert_eq!([cells("pending time p50"), cells("pending time p95")], ["1.0 ms -", "3.0 ms -"], "{text}");
        assert_eq!(nearest_rank(&[1, 2, 3, 4], 50), Some(2));
        assert_eq!(nearest_rank(&[1, 2, 3, 4], 99), Some(4));
        assert_eq!(comparison.csv().lines().count(), 5);
        assert!(
            comparison
                .csv()
                .contains("\na,1,10,0,5,3,0.000,0,,50.000,0.000,0.000,0.000,1000000,3000000,3000000,,,,,\n")
        );
    }

    #[test]
    fn nothing_overlaps_in_the_chart() {
        let long = "a-configuration-with-a-very-long-name.yaml";
        let variants = vec![variant("a", &[1_000_000]), variant(long, &[9_000_000_000])];
        for width in [640, 1_600] {
            let scene =
                Comparison { title: "t".into(), variants: variants.clone() }.scene(&Theme::light().with_width(width));
            let boxes = scene.text_boxes();
            for (place, (words, area)) in boxes.iter().enumerate() {
                assert!(area.right <= scene.width && area.bottom <= scene.height, "{words}");
                let hit = boxes[place + 1..].iter().find(|(_, other)| area.overlaps(other));
                assert!(hit.is_none(), "{words} and {hit:?}");
            }
        }
    }
}
