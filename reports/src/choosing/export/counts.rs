//! Pods, nodes and replicas over time, counted from the writes in a trace.

use std::collections::BTreeMap;

use kernel::Instant;
use objects::{ConditionStatus, Key, Kind, Phase};
use protocol::setup::Setup;
use protocol::trace::note::{Change, PodState};
use protocol::trace::{Record, What};

use crate::choosing::from_trace::Reported;
use crate::csv::Csv;
use crate::reading::history::pods as history;

/// Pods by state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Not started yet.
    pub pending: i64,
    pub not_ready: i64,
    pub ready: i64,
}

/// The states of all pods.
#[derive(Clone, Debug, Default)]
pub struct Pods {
    existing: history::Pods<()>,
    total: Counts,
}

impl Counts {
    fn add(&mut self, pod: PodState, number: i64) {
        match pod.phase {
            Phase::Pending => self.pending += number,
            Phase::Running if pod.ready => self.ready += number,
            Phase::Running | Phase::Unknown => self.not_ready += number,
            Phase::Succeeded | Phase::Failed => {}
        }
    }
}

impl Pods {
    /// Handles a write; returns whether the numbers changed.
    pub fn take(&mut self, kind: Kind, key: &Key, change: &Change) -> bool {
        if kind != Kind::Pod {
            return false;
        }

        let earlier = self.total;
        let (before, after) = self.existing.write(key, change);
        before.into_iter().for_each(|pod| self.total.add(pod.stored, -1));
        after.into_iter().for_each(|pod| self.total.add(pod.stored, 1));
        self.total != earlier
    }

    pub fn total(&self) -> Counts {
        self.total
    }
}

/// Rows for `series.csv`: `seconds,quantity,subject,statistic,value,unit`, one for each change.
pub struct Rows {
    reported: Reported,
    zero: Instant,
    pods: Pods,
    shown: Counts,
    /// Nodes by name and whether each is ready.
    nodes: BTreeMap<Key, bool>,
    out: Csv,
}

impl Rows {
    /// Of a run whose script starts at `zero`; the nodes of the cluster are ready then.
    pub fn new(setup: &Setup, zero: Instant) -> Self {
        let nodes = setup.nodes.iter().map(|node| (Key::new("", &node.name), true)).collect();
        let pods = Pods::default();
        let shown = Counts::default();
        let out = Csv::with_crlf();
        let mut rows = Rows { reported: Reported::new(setup), zero, pods, shown, nodes, out };
        rows.row(zero, "nodes", "all", "ready", setup.nodes.len() as i64);
        rows
    }

    /// Handles the next record.
    pub fn take(&mut self, record: &Record) {
        if !self.reported.is_new(record) {
            return;
        }
        match (&record.note.what, &record.note.object) {
            (What::Committed { change, .. }, Some((kind, key))) => {
                if self.pods.take(*kind, key, change) {
                    self.pod_rows(record.at);
                }
                if *kind == Kind::Node {
                    self.node_row(record.at, key, change);
                }
            }
            (What::Scaling(scaling), Some((_, key))) => {
                let name = format!("{}/{}", key.namespace, key.name);
                self.row(record.at, "autoscaler_replicas", &name, "current", scaling.current.into());
                self.row(record.at, "autoscaler_replicas", &name, "wanted", scaling.replicas.into());
            }
            _ => {}
        }
    }

    /// The rows, without a header.
    pub fn finish(self) -> String {
        self.out.finish()
    }

    fn pod_rows(&mut self, at: Instant) {
        let now = self.pods.total();
        let before = self.shown;
        self.shown = now;
        let counts = [
            ("pending", now.pending, before.pending),
            ("not ready", now.not_ready, before.not_ready),
            ("ready", now.ready, before.ready),
        ];
        for (name, count, before) in counts {
            if count != before {
                self.row(at, "pods", "all", name, count);
            }
        }
    }

    fn node_row(&mut self, at: Instant, key: &Key, change: &Change) {
        let ready = match change {
            Change::Node { condition, .. } => Some(*condition == ConditionStatus::True),
            _ => None,
        };
        let before = match ready {
            Some(ready) => self.nodes.insert(key.clone(), ready),
            None => self.nodes.remove(key),
        };
        if before != ready {
            let count = self.nodes.values().filter(|ready| **ready).count() as i64;
            self.row(at, "nodes", "all", "ready", count);
        }
    }

    fn row(&mut self, at: Instant, quantity: &str, subject: &str, statistic: &str, value: i64) {
        let at = at.as_nanos().saturating_sub(self.zero.as_nanos());
        let seconds = at as f64 / 1e9;
        self.out.row([&seconds.to_string(), quantity, subject, statistic, &value.to_string(), ""]);
    }
}
