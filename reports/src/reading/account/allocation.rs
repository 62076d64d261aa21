//! How much of the cluster pods have held over a whole run, what its nodes cost, and how long its Jobs have waited.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::Nanos;

/// A share of 100 %, and a whole unit of a price.
pub const WHOLE: u64 = 1_000_000;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Allocation {
    /// CPU, memory, and then the other resources and the classes of devices that the nodes have had.
    pub resources: Vec<ResourceShare>,
    /// The sum of the times for which the nodes have existed.
    pub node_seconds: u64,
    /// The price of that time. `None` unless every node has a price. [millionths]
    pub cost: Option<u64>,
    /// The instance types without a price, if others have one. A node without a type has an empty name.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub types_without_price: Vec<String>,
    /// The instance types that have got the default price, although other types have their own.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub types_with_default_price: Vec<String>,
    /// `None` if no Job was created.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub jobs: Option<Jobs>,
}

/// Shares of what the nodes have offered during the run. [millionths]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ResourceShare {
    /// `cpu`, `nvidia.com/gpu`, or the name of a DeviceClass.
    pub name: String,
    pub allocated: u64,
    /// What was free while a pod or a suspended Job that requests the resource had no node.
    pub free_while_waiting: u64,
    /// The allocated share over time. Only a run with Jobs has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub curve: Option<Curve>,
}

/// The means of equal periods from the start of the run. The last period may be shorter.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Curve {
    pub period: Nanos,
    pub means: Vec<u64>,
}

/// The Jobs that were created during the run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Jobs {
    pub created: u64,
    /// Those that never had a node for all their pods.
    pub not_started: u64,
    /// Those that have not ended, and those of a file that have not arrived.
    pub unfinished: u64,
    /// Those that have failed, or were deleted before their end.
    pub failed: u64,
    /// The pods of Jobs that were preempted, evicted or deleted, or have failed, after they had got a node.
    pub pods_stopped_early: u64,
    /// `None` while a Job is unfinished.
    pub last_end: Option<Nanos>,
    /// The number of Jobs that wait. [millionths]
    pub queue: Curve,
    pub waits: Waits,
    pub waits_by_size: Vec<(JobSize, Waits)>,
    pub waits_by_group: BTreeMap<String, Waits>,
}

/// What all pods of a Job request together, in classes that double.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct JobSize {
    /// Its first extended resource or class of devices. `None` counts CPUs.
    pub resource: Option<String>,
    /// 0 or a power of two.
    pub at_most: u64,
}

/// The times from the arrival of Jobs until all their pods had a node. A Job that still waits counts with its time so
/// far.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Waits {
    /// The number of Jobs by their wait, which is rounded down to three digits so that the map stays small. [ms]
    #[serde(with = "super::pairs")]
    pub counts: BTreeMap<u64, u64>,
    /// The part of `counts` that belongs to Jobs which have not started.
    #[serde(with = "super::pairs")]
    pub not_started: BTreeMap<u64, u64>,
    /// Of the exact waits. [ms]
    pub sum: u64,
    pub longest: u64,
}

/// One number of a run, under the names that tables and files give it.
#[derive(Clone, Debug, PartialEq)]
pub struct Metric {
    pub key: String,
    pub title: String,
    pub unit: MetricUnit,
    pub value: Option<f64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MetricUnit {
    Number,
    Percent,
    Seconds,
}

impl fmt::Display for JobSize {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let resource = self.resource.as_deref().unwrap_or(if self.at_most == 1 { "CPU" } else { "CPUs" });
        match self.at_most {
            0 => write!(out, "no CPU request"),
            1 => write!(out, "up to 1 {resource}"),
            2 => write!(out, "2 {resource}"),
            most => write!(out, "{} to {most} {resource}", most / 2 + 1),
        }
    }
}

impl Waits {
    pub fn add(&mut self, wait: Nanos, has_started: bool) {
        let millis = wait / 1_000_000;
        let unit = 10_u64.pow(millis.checked_ilog10().unwrap_or(0).saturating_sub(2));
        let rounded = millis / unit * unit;
        *self.counts.entry(rounded).or_default() += 1;
        if !has_started {
            *self.not_started.entry(rounded).or_default() += 1;
        }
        self.sum = self.sum.saturating_add(millis);
        self.longest = self.longest.max(millis);
    }

    pub fn add_all(&mut self, other: &Waits) {
        for (millis, count) in &other.counts {
            *self.counts.entry(*millis).or_default() += count;
        }
        for (millis, count) in &other.not_started {
            *self.not_started.entry(*millis).or_default() += count;
        }
        self.sum = self.sum.saturating_add(other.sum);
        self.longest = self.longest.max(other.longest);
    }

    /// Whether all Jobs have started. If not, the waits are only lower bounds.
    pub fn have_all_started(&self) -> bool {
        self.not_started.is_empty()
    }

    /// [s]
    pub fn find_longest(&self) -> Option<f64> {
        (!self.counts.is_empty()).then(|| self.longest as f64 / 1e3)
    }

    pub fn count_jobs(&self) -> u64 {
        self.counts.values().sum()
    }

    /// [s]
    pub fn compute_mean(&self) -> Option<f64> {
        (!self.counts.is_empty()).then(|| self.sum as f64 / 1e3 / self.count_jobs() as f64)
    }

    /// By nearest rank. [s]
    pub fn find_percentile(&self, percent: u64) -> Option<f64> {
        let rank = (self.count_jobs() * percent).div_ceil(100).max(1);
        let mut seen = 0;
        for (millis, count) in &self.counts {
            seen += count;
            if seen >= rank {
                return Some(*millis as f64 / 1e3);
            }
        }
        None
    }

    pub fn list_metrics(&self) -> [Metric; 4] {
        let metric = |key: &str, title: &str, value| Metric::new(key, title, MetricUnit::Seconds, value);
        [
            metric("job_wait_mean", "job wait, mean", self.compute_mean()),
            metric("job_wait_p50", "job wait p50", self.find_percentile(50)),
            metric("job_wait_p95", "job wait p95", self.find_percentile(95)),
            metric("job_wait_max", "job wait, longest", self.find_longest()),
        ]
    }
}

impl Metric {
    fn new(key: &str, title: &str, unit: MetricUnit, value: Option<f64>) -> Self {
        Metric { key: key.to_owned(), title: title.to_owned(), unit, value }
    }
}

impl ResourceShare {
    pub fn title(&self) -> &str {
        if self.name == "cpu" { "CPU" } else { &self.name }
    }
}

pub fn to_percent(share: u64) -> f64 {
    share as f64 * 100.0 / WHOLE as f64
}

impl Allocation {
    pub fn is_empty(&self) -> bool {
        *self == Allocation::default()
    }

    pub fn count_node_hours(&self) -> f64 {
        self.node_seconds as f64 / 3_600.0
    }

    pub fn to_cost(&self) -> Option<f64> {
        self.cost.map(|cost| cost as f64 / WHOLE as f64)
    }

    /// All single numbers but those of [`Waits::list_metrics`].
    pub fn list_metrics(&self) -> Vec<Metric> {
        let mut all = Vec::new();
        if let Some(jobs) = &self.jobs {
            let count = |key, title, count: u64| Metric::new(key, title, MetricUnit::Number, Some(count as f64));
            let last_end = jobs.last_end.map(|end| end as f64 / 1e9);
            all.push(count("jobs", "jobs", jobs.created));
            all.push(count("jobs_not_started", "jobs not started", jobs.not_started));
            all.push(count("jobs_unfinished", "jobs unfinished", jobs.unfinished));
            all.push(count("jobs_failed", "jobs failed", jobs.failed));
            all.push(count("job_pods_stopped_early", "job pods stopped early", jobs.pods_stopped_early));
            all.push(Metric::new("last_job_end", "last job ends after", MetricUnit::Seconds, last_end));
        }

        for resource in &self.resources {
            for (key, title, share) in [
                ("allocated", "allocated, mean", resource.allocated),
                ("free_while_waiting", "free while needed", resource.free_while_waiting),
            ] {
                let key = format!("{}_{key}", resource.name);
                let title = format!("{} {title}", resource.title());
                all.push(Metric { key, title, unit: MetricUnit::Percent, value: Some(to_percent(share)) });
            }
        }

        all.push(Metric::new("node_hours", "node hours", MetricUnit::Number, Some(self.count_node_hours())));
        all.push(Metric::new("cost", "cost of the nodes", MetricUnit::Number, self.to_cost()));
        all
    }
}
