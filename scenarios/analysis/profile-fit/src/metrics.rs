//! Reads files of metrics, and adds up the series of each measure.

use std::collections::BTreeMap;
use std::path::Path;

use diagnostics::{Diagnostic, PathText, Place};

use crate::exposition::{Sample, split_name};
use crate::histogram::Histogram;
use crate::measures::{Measure, SOURCES, Source};

/// No component has nearly so many buckets, so long bounds [s] or so large counts.
const MAX_BUCKETS: usize = 200;
const MAX_BOUND: f64 = 86_400.0;
const MAX_VALUE: f64 = 1e15;
/// The bound `+Inf`.
const UNBOUNDED: u64 = u64::MAX;

/// What the files have shown so far.
#[derive(Debug, Default)]
pub struct Metrics {
    totals: BTreeMap<Measure, Totals>,
    /// The number of nodes that the scheduler knows; 0 if it is unknown.
    pub(crate) nodes: u64,
    /// Files that have metrics, but none of the measures.
    pub(crate) unused: Vec<String>,
}

#[derive(Debug, Default)]
struct Totals {
    /// Cumulative counts by their upper bound. [ns]
    buckets: BTreeMap<u64, Total>,
    seconds: Total,
}

#[derive(Clone, Copy, Debug, Default)]
struct Total {
    value: f64,
    series: u64,
}

#[derive(Debug, thiserror::Error)]
enum Defect {
    #[error("the file is empty")]
    Empty,
    #[error("this is not a metric in the text format of Prometheus")]
    NoMetric,
    #[error("the file is cut off in its last line")]
    CutInLine,
    #[error("the file is cut off in the middle of a metric")]
    CutInMetric,
    #[error("the file is cut off or filtered: a series of {0} lacks its `+Inf` bucket or its `_sum`")]
    Incomplete(&'static str),
    #[error("the numbers of {0} are not those of a histogram of durations")]
    Numbers(&'static str),
}

impl Metrics {
    /// Adds the text of a file, which may have the metrics of several processes.
    pub fn add_file(&mut self, path: &Path, text: &str) -> Result<(), Diagnostic> {
        let mut is_first = true;
        let mut is_used = false;
        for (number, line) in (1..).zip(text.split_inclusive('\n')) {
            let locate = |defect| describe(defect, Place::line_in_words(path, number));
            let content = line.trim();
            if content.is_empty() || content.starts_with('#') {
                continue;
            }
            if std::mem::take(&mut is_first) && !is_metric(content) {
                return Err(locate(Defect::NoMetric));
            }
            // Editors and `$(…)` drop the last line break, so its absence does not prove that the file is cut. But a
            // complete histogram never ends with a line that is used here, so such a last line does.
            let may_be_cut = !line.ends_with('\n');
            if may_be_cut && !is_metric(content) {
                return Err(locate(Defect::CutInLine));
            }
            let is_of_measure = self.add_line(content).map_err(locate)?;
            if may_be_cut && is_of_measure {
                return Err(locate(Defect::CutInLine));
            }
            is_used |= is_of_measure;
        }

        if !is_used {
            self.unused.push(path.to_text());
        }
        self.check_end(text).map_err(|defect| describe(defect, Place::file(path)))
    }

    pub(crate) fn histogram(&self, measure: Measure) -> Option<Histogram> {
        let totals = self.totals.get(&measure)?;
        let cumulative = totals.list_common_buckets();
        let ((_, count), bounded) = cumulative.split_last()?;
        let bounded = bounded.iter().map(|(nanos, below)| (*nanos as f64 / 1e6, *below));
        Some(Histogram::of_cumulative(bounded, *count, totals.seconds.value * 1e3))
    }

    /// Returns whether the line belongs to a measure. Most lines do not, so only their names are read.
    fn add_line(&mut self, line: &str) -> Result<bool, Defect> {
        let (name, rest) = split_name(line);
        if name == "scheduler_cache_size" || name == "scheduler_scheduler_cache_size" {
            let sample = Sample::parse(rest).ok_or(Defect::NoMetric)?;
            if sample.label("type") == "nodes" {
                self.nodes = self.nodes.max(sample.value as u64);
            }
        }

        let Some(metric) = name.strip_suffix("_bucket").or(name.strip_suffix("_sum")) else { return Ok(false) };
        if !SOURCES.iter().any(|source| source.metric == metric) {
            return Ok(false);
        }
        let sample = Sample::parse(rest).ok_or(Defect::NoMetric)?;
        let is_its_source = |source: &&Source| source.metric == metric && (source.selects)(&sample);
        let Some(source) = SOURCES.iter().find(is_its_source) else { return Ok(false) };

        if !(0.0..MAX_VALUE).contains(&sample.value) {
            return Err(Defect::Numbers(source.metric));
        }
        let totals = self.totals.entry(source.measure).or_default();
        let total = if name.ends_with("_sum") {
            &mut totals.seconds
        } else {
            totals.buckets.entry(read_bound(&sample).ok_or(Defect::Numbers(source.metric))?).or_default()
        };
        total.value += sample.value;
        total.series += 1;
        Ok(true)
    }

    fn check_end(&self, text: &str) -> Result<(), Defect> {
        let last = text.trim_end().lines().next_back().ok_or(Defect::Empty)?;
        for source in SOURCES {
            if let Some(totals) = self.totals.get(&source.measure) {
                totals.check(source.metric)?;
            }
        }
        let is_open =
            last.starts_with("# HELP") || last.starts_with("# TYPE") || split_name(last).0.ends_with("_bucket");
        if is_open { Err(Defect::CutInMetric) } else { Ok(()) }
    }
}

impl Totals {
    /// Versions of a component differ in their bounds. Only the counts at bounds that all series have can be added.
    fn list_common_buckets(&self) -> Vec<(u64, f64)> {
        let common = self.buckets.iter().filter(|(_, total)| total.series == self.seconds.series);
        common.map(|(bound, total)| (*bound, total.value)).collect()
    }

    fn check(&self, metric: &'static str) -> Result<(), Defect> {
        let common = self.list_common_buckets();
        if common.last().is_none_or(|(bound, _)| *bound != UNBOUNDED)
            || self.buckets.values().any(|total| total.series > self.seconds.series)
        {
            return Err(Defect::Incomplete(metric));
        }
        if !(2..=MAX_BUCKETS).contains(&common.len()) || !common.is_sorted_by_key(|(_, below)| *below) {
            return Err(Defect::Numbers(metric));
        }
        Ok(())
    }
}

fn is_metric(line: &str) -> bool {
    let (name, rest) = split_name(line);
    // A colon at the end is that of a key in YAML.
    !name.ends_with(':')
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_' || c == ':')
        && Sample::parse(rest).is_some()
}

fn read_bound(sample: &Sample<'_>) -> Option<u64> {
    match sample.label("le").parse().ok()? {
        f64::INFINITY => Some(UNBOUNDED),
        seconds => (1e-6..=MAX_BOUND).contains(&seconds).then_some((seconds * 1e9).round() as u64),
    }
}

fn describe(defect: Defect, place: Place) -> Diagnostic {
    let hint = "save the whole output of a command that has succeeded, such as `kubectl get --raw /metrics`";
    Diagnostic::new(defect).at(place).with_hint(hint)
}
