//! What pods use besides their demand, and what is left of all that on a node with too few cores.

use std::collections::BTreeMap;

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
        let meter = self.meters.get(&pod)?;
        let workload = &self.workloads[meter.workload?];
        let demand = &workload.demand;
        let sharers = meter.ready.then_some(workload.ready);
        let names_cpu = !demand.cpu.is_empty() || !demand.cpu_per_pod.is_empty();
        names_cpu.then(|| demand.cpu_wanted(now.since(workload.began), sharers))
    }

    /// Sets the CPU that the requests of a pod use from now on: as far as it is known, and assumed. [10^-9 CPU]
    pub fn set_serving(&mut self, pod: Uid, (cpu, assumed): (u64, u64), now: Instant, setup: &Setup) {
        if let Some(place) = self.meters.get_index_of(&pod) {
            self.settle(place, now, setup);
            let meter = &mut self.meters[place];
            (meter.serving, meter.has_served) = (cpu.saturating_add(assumed), true);
            meter.is_assumed |= assumed > 0;
            meter.is_known |= cpu > 0;
        }
    }

    /// Takes over a pod's limit, and what its programs use. Its counters must have been advanced to this instant.
    pub fn set_cpu(&mut self, cpu: &PodCpu) {
        if let Some(meter) = self.meters.get_mut(&cpu.uid) {
            if (meter.cap, meter.busy) != (cpu.limit, cpu.busy) {
                let node = &mut self.nodes[meter.node as usize];
                node.changed = node.changed.max(self.scrapes[0]);
            }
            meter.knows_programs = true;
            (meter.cap, meter.busy, meter.busiest) = (cpu.limit, cpu.busy, cpu.busiest);
            meter.is_known |= cpu.busy > 0;
        }
    }

    /// Whether the meters of a node know what programs use, while its kubelet's pods have this version.
    pub fn knows_programs(&self, node: u32, version: u64) -> bool {
        self.nodes[node as usize].programs == Some(version)
    }

    /// Calls [`MetricsServer::set_cpu`] for the pods of a node. `cpu` learns whether a pod has used any. `version` is
    /// that of the kubelet's pods, if the answers hold until it rises.
    pub fn learn_programs(&mut self, node: u32, version: Option<u64>, cpu: impl Fn(Uid, bool) -> Option<PodCpu>) {
        let node = &mut self.nodes[node as usize];
        node.programs = version;

        let all: Vec<PodCpu> = node.pods.iter().filter_map(|uid| cpu(*uid, self.meters[uid].has_used_cpu())).collect();
        all.iter().for_each(|cpu| self.set_cpu(cpu));
    }

    /// The pods whose demand for memory has changed since the last call: node, pod and bytes. What a saved cluster has
    /// measured is left out: it is no sign of what fewer pods would use.
    pub fn take_memory_demands(&mut self, now: Instant) -> Vec<(u32, Uid, u64)> {
        let mut changed = Vec::new();
        for place in self.awake_meters() {
            let meter = &mut self.meters[place];
            let Some((target, workload)) = meter.workload.and_then(|it| self.workloads.get_index(it)) else { continue };
            let demand = &workload.demand;
            if workload.is_saved || meter.held == 0 && demand.memory.is_empty() && demand.memory_per_pod.is_empty() {
                continue;
            }

            let bytes = demand.memory_used(now.since(workload.began), meter.ready.then_some(workload.ready));
            if std::mem::replace(&mut meter.held, bytes) != bytes {
                changed.push((target, meter.object.meta().uid, meter.node, bytes));
            }
        }

        changed.sort_unstable();
        changed.into_iter().map(|(_, uid, node, bytes)| (node, uid, bytes)).collect()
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
    /// `places` has all meters of its nodes.
    pub(super) fn share_cores(&mut self, places: &[usize], setup: &Setup, out: &mut Effects) {
        let mut wanted = vec![0_u64; self.nodes.len()];
        for place in places {
            let sum = &mut wanted[self.meters[*place].node as usize];
            *sum = sum.saturating_add(self.points_of(*place).map_or(0, |points| self.points[points].cpu));
        }

        for ((node, spec), wanted) in (0..).zip(&setup.nodes).zip(wanted).filter(|(_, wanted)| *wanted > 0) {
            let cores = setup.cores(node).saturating_sub(SYSTEM.0);
            if wanted > cores {
                let taken = AssumptionKind::CpuShortage.about(object_name(Kind::Node, &Key::new("", &spec.name)));
                taken.detail(format!("its pods want all its {}m", setup.cores(node) / MILLI)).report(out);
                self.divide_cores(node, cores);
            }
        }
    }

    fn divide_cores(&mut self, node: u32, cores: u64) {
        let claim = |place: usize| {
            let pod = self.meters[place].object.as_pod()?;
            let points = self.points_of(place)?;
            let terms = &pod.spec.terms;
            let claim = Claim { qos: terms.qos, request: terms.requests.effective.cpu, wants: self.points[points].cpu };
            Some((pod.meta.key(), (points, claim)))
        };
        let by_key: BTreeMap<Key, (usize, Claim)> = self.meters_on(node).into_iter().filter_map(claim).collect();

        let (points, claims): (Vec<usize>, Vec<Claim>) = by_key.into_values().unzip();
        for (points, given) in points.into_iter().zip(divide(cores, &claims)) {
            self.points[points].cpu = given;
        }
    }
}
