//! What a period of a run has that a picture can be about.

use super::facts::{State, Workload};
use super::{ChartData, Period, within};

/// A workload of the user whose pods have changed in a period.
#[derive(Clone, Debug)]
pub struct ChangedWorkload {
    /// `deployment/web`.
    pub object: String,
    /// Only if another namespace has a workload of this kind and name.
    pub namespace: Option<String>,
    /// Whether a pod of it has become ready in the period.
    pub has_new_ready_pod: bool,
}

impl ChartData {
    /// The first `most` workloads whose pods have changed in a period. [ns]
    pub fn list_changed_workloads(&self, period: Period, most: usize) -> Vec<ChangedWorkload> {
        let own = self.facts.own_workloads().map(|(_, workload)| workload);
        let changed = own.filter(|workload| workload.changes(period).next().is_some());
        changed.take(most).map(|workload| self.describe_changed(workload, period)).collect()
    }

    /// Whether a pod of the user exists at an instant. [ns]
    pub fn has_pods_at(&self, at: u64) -> bool {
        self.facts.own_workloads().flat_map(|(_, workload)| &workload.pods).any(|pod| within(at, pod.life()))
    }

    /// Whether a command has begun in a period. [ns]
    pub fn has_commands(&self, period: Period) -> bool {
        !self.facts.commands_in(period).is_empty()
    }

    /// Whether a period has a change, for which a section gets a timeline. [ns]
    pub fn has_change(&self, (from, to): Period) -> bool {
        self.section(from, to).is_some()
    }

    fn describe_changed(&self, workload: &Workload, period: Period) -> ChangedWorkload {
        let Workload { kind, key, .. } = workload;
        let is_namesake = |other: &Workload| other.kind == *kind && other.key.name == key.name && other.key != *key;
        let mut states = workload.pods.iter().flat_map(|pod| &pod.states);
        ChangedWorkload {
            object: format!("{}/{}", kind.name().to_lowercase(), key.name),
            namespace: self.facts.workloads.iter().any(is_namesake).then(|| key.namespace.to_string()),
            has_new_ready_pod: states.any(|(own, state)| *state == State::Ready && own.0 > 0 && within(own.0, period)),
        }
    }
}
