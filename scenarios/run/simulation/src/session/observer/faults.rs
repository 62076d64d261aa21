//! The faults of a run with their kinds and targets.

use std::collections::BTreeSet;

use wavetank_engine::World;
use wavetank_engine::faults::FaultId;
use wavetank_engine::kernel::Instant;
use wavetank_engine::kernel::sort::SharedSort;
use wavetank_engine::pod_faults::{PodFault, PodSet};
use wavetank_engine::trace::What;
use wavetank_engine::world::faults::Struck;
use wavetank_reports::account::{self, Disturbance, DisturbanceKind};
use wavetank_reports::from_trace::{AccountBuilder, marks_and_faults};
use wavetank_reports::timeline::{Band, Mark};

use super::Observer;
use crate::session::Session;

impl Observer {
    pub(super) fn note_struck_workloads(&mut self, world: &World, id: FaultId, fault: &PodFault) {
        for object in world.list_pods_of(&fault.pods) {
            if let Some(pod) = self.find_pod(&object.key()) {
                let workload = self.owner_of(pod).clone();
                self.struck_workloads.entry(id).or_default().insert(workload);
            }
        }
    }
}

impl Session {
    /// Notes for the workloads of these pods that a disturbance begins now. It replaces an earlier one of its kind.
    pub(in crate::session) fn note_disturbance(&mut self, pods: &PodSet, kind: DisturbanceKind) {
        self.end_disturbance(pods, kind);
        let disturbance = Disturbance::new(kind, self.now());
        for workload in self.list_workloads_of(pods) {
            self.observer.account.workloads[workload].disturbances.push(disturbance);
        }
    }

    pub(in crate::session) fn end_disturbance(&mut self, pods: &PodSet, kind: DisturbanceKind) {
        let now = self.now();
        for workload in self.list_workloads_of(pods) {
            let all = &mut self.observer.account.workloads[workload].disturbances;
            if let Some(last) = all.iter_mut().rfind(|disturbance| disturbance.kind == kind) {
                last.ended.get_or_insert(now);
            }
        }
    }

    fn list_workloads_of(&self, pods: &PodSet) -> BTreeSet<usize> {
        let objects = self.world.list_pods_of(pods);
        objects.iter().filter_map(|object| self.observer.find_pod(&object.key())).map(|pod| pod.workload).collect()
    }

    /// The faults so far, the oldest first.
    pub fn faults(&self) -> Vec<account::Fault> {
        let logged = self.world.fault_log().iter().map(|struck| self.logged_fault(struck));
        let mut faults: Vec<account::Fault> = logged.chain(self.unlogged_faults()).collect();
        faults.shared_sort_by_key(|fault| fault.began);
        faults
    }

    /// An entry of the engine's log, as the account has it.
    fn logged_fault(&self, struck: &Struck) -> account::Fault {
        let mut fault = account::Fault::from(&*struck.note);
        fault.began = struck.began.since(self.zero).as_nanos();
        fault.ended = struck.ended.map(|ended| ended.since(self.zero).as_nanos());
        fault.workloads = self.observer.struck_workloads.get(&struck.id).into_iter().flatten().cloned().collect();
        fault
    }

    /// The marks of the script and the bands of its faults, for a chart.
    pub fn marks_and_bands(&self) -> (Vec<Mark>, Vec<Band>) {
        let landmarks = self.world.trace().landmarks();
        marks_and_faults(landmarks, self.world.setup(), self.zero..self.world.now())
    }

    /// What was done in a node's shell, such as moving a manifest away, has its times only among the trace's landmarks.
    fn unlogged_faults(&self) -> Vec<account::Fault> {
        let world = &self.world;
        let logged: BTreeSet<(Instant, &str)> =
            world.fault_log().iter().map(|struck| (struck.began, &*struck.name)).collect();
        let records = world.trace().landmarks().iter().filter(|record| match &record.note.what {
            What::FaultBegan { fault } => !logged.contains(&(record.at, &*fault.label)),
            what => matches!(what, What::FaultEnded { .. }),
        });

        let mut builder = AccountBuilder::new(world.setup(), self.zero, world.now());
        records.for_each(|record| builder.take(record));
        builder.finish().faults
    }
}
