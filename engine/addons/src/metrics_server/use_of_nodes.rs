//! What pods use besides their demand, and what is left of all that on a node with too few cores.

use std::collections::BTreeMap;

use super::meter::Work;
use super::{MetricsServer, SYSTEM};
use crate::cpu::sharing::{Claim, divide};
use kernel::Instant;
use objects::{Key, Kind, Uid};
use protocol::assumption::{AssumptionKind, object_name};
use protocol::event::Effects;
use protocol::setup::Setup;
use protocol::work::{MILLI, PodCpu};

impl MetricsServer {
    /// Whether any demand has been set.
    pub fn has_demands(&self) -> bool {
        !self.workloads.is_empty()
    }

    /// The CPU that a demand wants of a pod now; `None` without a demand for CPU. [10^-9 CPU]
    pub fn cpu_demand(&self, pod: Uid, now: Instant) -> Option<u64> {
        let workload = self.workloads.get(&self.workload_of(pod)?)?;
        let demand = &workload.demand;
        let sharers = self.meters.get(&pod)?.ready.then_some(workload.ready);
        let names_cpu = !demand.cpu.is_empty() || !demand.cpu_per_pod.is_empty();
        names_cpu.then(|| demand.cpu_wanted(now.since(workload.began), sharers))
    }

    /// Sets the CPU that the requests of a pod use from now on: as far as it is known, and assumed. [10^-9 CPU]
    pub fn set_serving(&mut self, pod: Uid, (cpu, assumed): (u64, u64), now: Instant, setup: &Setup) {
        let workload = self.workload_of(pod).and_then(|target| self.workloads.get(&target));
        let work = workload.map(|it| Work { demand: &it.demand, began: it.began, sharers: it.ready });
        if let Some(meter) = self.meters.get_mut(&pod) {
            meter.settle(work, now, setup);
            (meter.serving, meter.has_served) = (cpu.saturating_add(assumed), true);
            meter.is_assumed |= assumed > 0;
            meter.is_known |= cpu > 0;
        }
    }

    /// Takes over a pod's limit, and what its programs use. Its counters must have been advanced to this instant.
    pub fn set_cpu(&mut self, cpu: &PodCpu) {
        if let Some(meter) = self.meters.get_mut(&cpu.uid) {
            (meter.cap, meter.busy, meter.busiest) = (cpu.limit, cpu.busy, cpu.busiest);
            meter.is_known |= cpu.busy > 0;
        }
    }

    /// The pods for which [`MetricsServer::set_cpu`] may have news, with their nodes: those that use CPU, and those for
    /// which `may_compute` holds.
    pub fn users_of_cpu(&self, may_compute: impl Fn(u32, Uid) -> bool) -> Vec<(u32, Uid)> {
        let all = self.meters.iter().filter(|(uid, meter)| meter.has_used_cpu() || may_compute(meter.node, **uid));
        all.map(|(uid, meter)| (meter.node, *uid)).collect()
    }

    /// The pods whose demand for memory has changed since the last call: node, pod and bytes. What a saved cluster has
    /// measured is left out: it is no sign of what fewer pods would use.
    pub fn take_memory_demands(&mut self, now: Instant) -> Vec<(u32, Uid, u64)> {
        let mut changed = Vec::new();
        for workload in self.workloads.values().filter(|workload| !workload.is_saved) {
            for uid in &workload.pods {
                let Some(meter) = self.meters.get_mut(uid) else { continue };
                let sharers = meter.ready.then_some(workload.ready);
                let bytes = workload.demand.memory_used(now.since(workload.began), sharers);
                if std::mem::replace(&mut meter.held, bytes) != bytes {
                    changed.push((meter.node, *uid, bytes));
                }
            }
        }
        changed
    }

    /// The CPU of the pods on each node that uses any, as clients read it. [10^-9 CPU]
    pub fn cpu_by_node(&self) -> BTreeMap<u32, u64> {
        let mut used = BTreeMap::<u32, u64>::new();
        for points in self.points.values().filter(|points| points.cpu > 0) {
            if let Some(meter) = self.meters.get(&points.uid) {
                let sum = used.entry(meter.node).or_default();
                *sum = sum.saturating_add(points.cpu);
            }
        }
        used
    }

    /// Divides the cores of each node among its pods, if these have wanted more in the windows of the latest scrape.
    pub(super) fn share_cores(&mut self, setup: &Setup, out: &mut Effects) {
        let mut short = BTreeMap::<u32, (u64, Vec<Key>, Vec<Claim>)>::new();
        for (node, wanted) in self.cpu_by_node() {
            let Some(spec) = setup.nodes.get(node as usize) else { continue };
            let cores = setup.cores(node).saturating_sub(SYSTEM.0);
            if wanted > cores {
                let taken = AssumptionKind::CpuShortage.about(object_name(Kind::Node, &Key::new("", &spec.name)));
                taken.detail(format!("its pods want all its {}m", setup.cores(node) / MILLI)).report(out);
                short.insert(node, (cores, Vec::new(), Vec::new()));
            }
        }
        if short.is_empty() {
            return;
        }
        for (key, points, meter) in self.measured(("", None)) {
            let (Some((_, keys, claims)), Some(pod)) = (short.get_mut(&meter.node), meter.object.as_pod()) else {
                continue;
            };
            let terms = &pod.spec.terms;
            keys.push(key.clone());
            claims.push(Claim { qos: terms.qos, request: terms.requests.effective.cpu, wants: points.cpu });
        }
        for (cores, keys, claims) in short.into_values() {
            for (key, given) in keys.iter().zip(divide(cores, &claims)) {
                self.points.entry(key.clone()).and_modify(|points| points.cpu = given);
            }
        }
    }
}
