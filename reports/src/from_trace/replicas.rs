//! The pods of each workload over time: how many it should have, how many exist, how many are ready.
//!
//! A workload has no values before its first write. Traces of older versions do not have the wanted number.

use std::collections::BTreeMap;

use kernel::Instant;
use objects::{Key, Kind};
use protocol::trace::note::Change;
use protocol::trace::{Record, What};

use super::drawing::Window;
use super::workloads::Workloads;
use crate::series::Hue;

/// The pods of a workload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Workload {
    /// `deployment/web`; with the namespace if that is not `default`.
    pub name: String,
    /// Its number in the run, which decides its colour; `None` if it had no new pod.
    pub number: Option<usize>,
    /// Changes, in order of time.
    pub steps: Vec<Step>,
}

/// The colour of the workload that an autoscaler scales. `kubectl autoscale` gives both one name: `web`, or `shop/web`
/// in the namespace `shop`.
pub fn hue_of_scaled(workloads: &[Workload], autoscaler: &str) -> Option<Hue> {
    let scaled = match autoscaler.split_once('/') {
        Some((namespace, name)) => format!("{name} ({namespace})"),
        None => autoscaler.to_owned(),
    };
    let is_scaled = |workload: &&Workload| workload.name.split_once('/').is_some_and(|(_, name)| name == scaled);
    workloads.iter().find(is_scaled)?.number.map(Hue::workload)
}

/// The numbers of pods from an instant on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Step {
    /// Since the script's start. [ns]
    pub at: u64,
    /// `spec.replicas`
    pub wanted: Option<u32>,
    pub current: u32,
    pub ready: u32,
}

/// Counts the pods of all workloads from a run's records.
pub struct Replicas {
    window: Window,
    workloads: Workloads,
    /// By the place of the workload.
    counted: Vec<Counted>,
    /// Workload and readiness of each existing pod.
    pods: BTreeMap<Key, (Option<usize>, bool)>,
}

#[derive(Default)]
struct Counted {
    now: Step,
    steps: Vec<Step>,
}

impl Replicas {
    pub fn new(zero: Instant, end: Instant) -> Self {
        let window = Window { zero, end };
        Replicas { window, workloads: Workloads::default(), counted: Vec::new(), pods: BTreeMap::new() }
    }

    /// Handles the next record.
    pub fn take(&mut self, record: &Record) {
        let (What::Committed { change, .. }, Some((kind, key))) = (&record.note.what, &record.note.object) else {
            return;
        };
        let Some(at) = self.window.at(record.at) else { return };
        match kind {
            Kind::Pod => self.pod(key, change, at),
            kind => self.workload(*kind, key, change, at),
        }
    }

    fn workload(&mut self, kind: Kind, key: &Key, change: &Change, at: u64) {
        let Some(place) = self.workloads.written(kind, key) else { return };
        if place == self.counted.len() {
            self.counted.push(Counted::default());
        }
        let counted = &mut self.counted[place];
        let wanted = match change {
            Change::Workload { replicas, .. } => u32::try_from(*replicas).ok(),
            Change::Deleted => Some(0),
            _ => counted.now.wanted,
        };
        counted.change(at, |now| now.wanted = wanted);
    }

    fn pod(&mut self, key: &Key, change: &Change, at: u64) {
        if matches!(change, Change::Pod { created: true, .. }) {
            self.workloads.pod_created(key);
        }
        let before = self.pods.get(key).copied();
        let ready = match change {
            Change::Pod { state, .. } => state.ready && !state.deleting,
            _ => false,
        };
        let place = match before {
            Some((place, _)) => place,
            None => self.workloads.of_pod(key),
        };
        let gone = matches!(change, Change::Deleted);
        match gone {
            true => drop(self.pods.remove(key)),
            false => drop(self.pods.insert(key.clone(), (place, ready))),
        }
        let was_ready = before.is_some_and(|(_, ready)| ready);
        let Some(counted) = place.and_then(|place| self.counted.get_mut(place)) else { return };
        if before.is_none() && gone {
            return;
        }
        counted.change(at, |now| {
            now.current = now.current + u32::from(before.is_none()) - u32::from(gone);
            now.ready = now.ready + u32::from(ready) - u32::from(was_ready);
        });
    }

    /// The workloads that had pods or should have had some, in order of creation.
    pub fn finish(self) -> Vec<Workload> {
        let workloads = self.workloads;
        let each = self.counted.into_iter().enumerate().filter(|(_, counted)| counted.was_used());
        let each = each.filter_map(|(place, counted)| {
            let name = name(workloads.get(place)?);
            Some(Workload { name, number: workloads.number(place), steps: counted.steps })
        });
        each.collect()
    }
}

fn name((kind, key): &(Kind, Key)) -> String {
    let name = format!("{}/{}", kind.name().to_lowercase(), key.name);
    if &*key.namespace == "default" { name } else { format!("{name} ({})", key.namespace) }
}

impl Counted {
    fn change(&mut self, at: u64, change: impl FnOnce(&mut Step)) {
        change(&mut self.now);
        self.now.at = at;
        match self.steps.last_mut() {
            Some(last) if last.at == at => *last = self.now,
            Some(last) if Step { at, ..*last } == self.now => {}
            _ => self.steps.push(self.now),
        }
    }

    fn was_used(&self) -> bool {
        self.steps.iter().any(|step| step.current > 0 || step.wanted.is_some_and(|wanted| wanted > 0))
    }
}
