//! The rows of a comparison that describe whole runs: allocated shares, node hours, and the waits of Jobs.

use std::collections::{BTreeMap, BTreeSet};

use kernel::sort::SharedSort;

use super::{Variant, number};
use crate::duration;
use crate::reading::account::allocation::{Allocation, Jobs, Metric, MetricUnit, Waits};
use crate::table::cut;

/// The table has the groups with the most jobs. The JSON file has all.
const MAX_GROUPS: usize = 12;
/// [characters]
const MAX_GROUP_NAME: usize = 30;

/// A row of the table or a panel of the chart, with a value for each variant.
pub(super) struct Row {
    pub title: String,
    pub values: Vec<Option<f64>>,
    pub texts: Vec<String>,
}

impl Row {
    fn new(title: String, unit: MetricUnit, values: Vec<Option<f64>>) -> Self {
        let write = |value: &Option<f64>| match (unit, value) {
            (MetricUnit::Seconds, Some(seconds)) => duration::short((seconds * 1e9).round() as u64),
            (MetricUnit::Percent, _) => number(*value, "%"),
            _ => number(*value, ""),
        };
        Row { title, texts: values.iter().map(write).collect(), values }
    }

    /// Puts `≥` before the waits of a variant with jobs that have not started. Otherwise a cluster in which a job never
    /// starts could seem to have the shortest waits.
    fn mark_lower_bounds(mut self, all: &[Waits]) -> Self {
        for (text, waits) in self.texts.iter_mut().zip(all) {
            if !waits.have_all_started() {
                text.insert_str(0, "≥ ");
            }
        }
        self
    }
}

fn list_allocations(variant: &Variant) -> impl Iterator<Item = &Allocation> {
    variant.runs.iter().map(|(_, measures)| &measures.allocation)
}

fn list_jobs(variant: &Variant) -> impl Iterator<Item = &Jobs> {
    list_allocations(variant).filter_map(|allocation| allocation.jobs.as_ref())
}

/// The waits of all seeds together.
pub(super) fn pool_waits(variant: &Variant) -> Waits {
    let mut pooled = Waits::default();
    for jobs in list_jobs(variant) {
        pooled.add_all(&jobs.waits);
    }
    pooled
}

fn list_all_metrics(allocation: &Allocation) -> Vec<Metric> {
    let mut all = allocation.list_metrics();
    all.extend(allocation.jobs.iter().flat_map(|jobs| jobs.waits.list_metrics()));
    all
}

/// One metric of each key that any run has.
fn list_distinct(variants: &[Variant], list: fn(&Allocation) -> Vec<Metric>) -> Vec<Metric> {
    let mut seen = BTreeSet::new();
    let runs = variants.iter().flat_map(list_allocations).filter(|allocation| !allocation.is_empty());
    runs.flat_map(list).filter(|metric| seen.insert(metric.key.clone())).collect()
}

/// `None` unless all seeds know the metric.
fn compute_mean(variant: &Variant, key: &str) -> Option<f64> {
    let read = |allocation: &Allocation| allocation.list_metrics().into_iter().find(|it| it.key == key)?.value;
    let sum: f64 = list_allocations(variant).map(read).sum::<Option<f64>>()?;
    (!variant.runs.is_empty()).then(|| sum / variant.runs.len() as f64)
}

pub(super) fn list_rows(variants: &[Variant]) -> Vec<Row> {
    let mut rows = Vec::new();
    let pooled = Vec::from_iter(variants.iter().map(pool_waits));
    let waits = Vec::from_iter(pooled.iter().map(Waits::list_metrics));
    for (place, metric) in waits.iter().take(1).flatten().enumerate() {
        let values = waits.iter().map(|all| all[place].value).collect();
        rows.push(Row::new(metric.title.clone(), metric.unit, values).mark_lower_bounds(&pooled));
    }
    rows.retain(|row| row.values.iter().any(Option::is_some));

    for metric in list_distinct(variants, Allocation::list_metrics) {
        let values = Vec::from_iter(variants.iter().map(|variant| compute_mean(variant, &metric.key)));
        // A resource that no pod requests, and trouble that no run has, would only make the table longer.
        let is_basic = ["cpu_allocated", "memory_allocated", "last_job_end"].contains(&metric.key.as_str());
        if is_basic || values.iter().flatten().any(|value| *value > 0.0) {
            rows.push(Row::new(metric.title, metric.unit, values));
        }
    }
    rows
}

fn make_mean_row(kind: &str, waits: &[Waits]) -> Row {
    let means = waits.iter().map(Waits::compute_mean).collect();
    Row::new(format!("mean wait, {kind}"), MetricUnit::Seconds, means).mark_lower_bounds(waits)
}

/// The waits of each variant by a property of the jobs; none if all jobs are alike in it.
fn pool_by<K: Ord>(variants: &[Variant], list: fn(&Jobs) -> Vec<(K, &Waits)>) -> BTreeMap<K, Vec<Waits>> {
    let mut pooled = BTreeMap::new();
    for (place, variant) in variants.iter().enumerate() {
        for (key, waits) in list_jobs(variant).flat_map(list) {
            pooled.entry(key).or_insert_with(|| vec![Waits::default(); variants.len()])[place].add_all(waits);
        }
    }
    if pooled.len() > 1 { pooled } else { BTreeMap::new() }
}

pub(super) fn list_waits_by_size(variants: &[Variant]) -> Vec<Row> {
    let sizes = pool_by(variants, |jobs| jobs.waits_by_size.iter().map(|(size, it)| (size.clone(), it)).collect());
    sizes.iter().map(|(size, waits)| make_mean_row(&size.to_string(), waits)).collect()
}

pub(super) fn list_waits_by_group(variants: &[Variant]) -> Vec<Row> {
    pool_groups(variants).iter().map(|(name, waits)| make_mean_row(name, waits)).collect()
}

/// The title of each of the largest groups, and of all others together, with its waits in each variant.
pub(super) fn pool_groups(variants: &[Variant]) -> Vec<(String, Vec<Waits>)> {
    let groups = pool_by(variants, |jobs| jobs.waits_by_group.iter().map(|(name, it)| (name.clone(), it)).collect());
    let mut groups = Vec::from_iter(groups);
    groups.shared_sort_by_key(|(_, waits)| std::cmp::Reverse(waits.iter().map(Waits::count_jobs).sum::<u64>()));
    let smaller = groups.split_off(MAX_GROUPS.min(groups.len()));
    groups.shared_sort_by_key(|(group, _)| group.clone());
    for (name, _) in &mut groups {
        *name = if name.is_empty() { "no group".to_owned() } else { format!("group {}", cut(name, MAX_GROUP_NAME)) };
    }

    let mut others = vec![Waits::default(); variants.len()];
    for (pooled, waits) in smaller.iter().flat_map(|(_, waits)| waits.iter().enumerate()) {
        others[pooled].add_all(waits);
    }
    if !smaller.is_empty() {
        groups.push((go::humanize::counted(smaller.len(), "other group"), others));
    }
    groups
}

/// The lines below the table.
pub(super) fn write_remarks(variants: &[Variant]) -> String {
    let all = || variants.iter().flat_map(list_allocations);
    let mut remarks = String::new();
    if all().flat_map(|allocation| &allocation.resources).any(|resource| resource.free_while_waiting > 0) {
        remarks += "free while needed: free at a time when a pod that requests the resource had no node\n";
    }
    if variants.iter().flat_map(list_jobs).any(|jobs| jobs.not_started > 0) {
        remarks +=
            "≥: some jobs have not started; the waits, node hours and cost count only up to the end of the run\n";
    }
    if variants.iter().flat_map(list_jobs).any(|jobs| jobs.pods_stopped_early > 0) {
        remarks += "stopped early: preempted, evicted or failed; a job's wait ends at its first start\n";
    }

    let types = BTreeSet::from_iter(all().flat_map(|allocation| &allocation.types_without_price));
    if !types.is_empty() {
        let names = Vec::from_iter(types.iter().map(|name| if name.is_empty() { "default" } else { name.as_str() }));
        remarks += &format!("the cost is unknown, because the cluster's `prices` lack {}\n", names.join(", "));
    }
    let types = BTreeSet::from_iter(all().flat_map(|allocation| &allocation.types_with_default_price));
    if !types.is_empty() {
        let names = Vec::from_iter(types.iter().map(|name| name.as_str()));
        remarks += &format!("the default price is used for {}\n", names.join(", "));
    }
    remarks
}

/// The further columns of the CSV file.
pub(super) fn list_keys(variants: &[Variant]) -> Vec<String> {
    list_distinct(variants, list_all_metrics).iter().map(name_column).collect()
}

fn name_column(metric: &Metric) -> String {
    let ending = match metric.unit {
        MetricUnit::Number => "",
        MetricUnit::Percent => "_percent",
        MetricUnit::Seconds => "_s",
    };
    format!("{}{ending}", metric.key)
}

/// The cells of a run in these columns, with the end of the line.
pub(super) fn write_cells(allocation: &Allocation, columns: &[String]) -> Vec<String> {
    let metrics = list_all_metrics(allocation);
    let mut cells = Vec::new();
    for column in columns {
        let value = metrics.iter().find(|metric| name_column(metric) == *column).and_then(|metric| metric.value);
        cells.push(value.map_or(String::new(), |value| ((value * 1e3).round() / 1e3).to_string()));
    }
    cells
}
