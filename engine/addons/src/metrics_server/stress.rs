//! A fault that uses CPU or memory in pods, on top of their demand.
//!
//! While it lasts, the demand stays at the level that it had at the fault's start. Afterwards it goes on as if there
//! had been no fault.

use super::demand::{Curve, Demand};
use super::{MetricsServer, Target};
use kernel::{Duration, Instant};
use objects::Uid;
use protocol::setup::Setup;

/// What a stressed workload had before.
#[derive(Clone, Debug)]
pub(super) struct Unstressed {
    /// The demand, its start, and whether a saved cluster has measured it; `None` if it had none of its own.
    own: Option<(Demand, Instant, bool)>,
    /// Shared CPU, CPU of each pod, shared memory, and memory of each pod.
    level: [u64; 4],
}

fn list_curves(demand: &Demand) -> [&Curve; 4] {
    [&demand.cpu, &demand.cpu_per_pod, &demand.memory, &demand.memory_per_pod]
}

impl MetricsServer {
    /// Replaces the stress on the pods of a target. Each amount counts with its first value.
    pub fn set_stress(&mut self, target: &Target, stress: &[Demand], now: Instant, setup: &Setup) {
        let known = self.workloads.get_mut(target).and_then(|workload| workload.unstressed.take());
        let before = match known {
            Some(before) => before,
            None if stress.is_empty() => return,
            None => Box::new(self.find_unstressed(target, now)),
        };

        if stress.is_empty() {
            let is_lifted = before.own.is_none();
            let (demand, began, is_saved) = before.own.unwrap_or((Demand::default(), now, false));
            return self.replace_workload(target.clone(), (demand, began), (now, setup), |workload| {
                (workload.is_saved, workload.is_lifted) = (is_saved, is_lifted);
            });
        }
        let [cpu, cpu_per_pod, memory, memory_per_pod] = std::array::from_fn(|place| {
            let added = stress.iter().map(|demand| list_curves(demand)[place].value(Duration::ZERO));
            Some(added.fold(before.level[place], u64::saturating_add))
                .filter(|sum| *sum > 0)
                .map_or_else(Curve::default, Curve::constant)
        });
        let demand = Demand { cpu, cpu_per_pod, memory, memory_per_pod };
        self.replace_workload(target.clone(), (demand, now), (now, setup), |workload| {
            workload.unstressed = Some(before)
        });
    }

    /// The demand on a stressed target, the time at which the demand began, and the number of running pods that share
    /// it.
    pub fn find_demand(&self, target: &Target) -> Option<(&Demand, Instant, u64)> {
        let workload = self.workloads.get(target)?;
        Some((&workload.demand, workload.began, workload.pods.len() as u64))
    }

    /// The target whose demand applies to a pod.
    pub fn find_target_of(&self, pod: Uid) -> Option<&Target> {
        Some(self.workloads.get_index(self.meters.get(&pod)?.workload?)?.0)
    }

    /// A pod without a demand of its own starts from its share of its controller's.
    fn find_unstressed(&self, target: &Target, now: Instant) -> Unstressed {
        if let Some(workload) = self.workloads.get(target).filter(|workload| !workload.is_lifted) {
            let level = list_curves(&workload.demand).map(|curve| curve.value(now.since(workload.began)));
            return Unstressed { own: Some((workload.demand.clone(), workload.began, workload.is_saved)), level };
        }

        let meter = self.meters.values().find(|meter| meter.owners.contains(target));
        let share = meter.and_then(|meter| {
            let workload = &self.workloads[meter.workload?];
            let age = now.since(workload.began);
            let sharers = meter.ready.then_some(workload.ready);
            Some([0, workload.demand.cpu_wanted(age, sharers), 0, workload.demand.memory_used(age, sharers)])
        });
        Unstressed { own: None, level: share.unwrap_or([0; 4]) }
    }
}
