//! Finds pods whose usage is not known, and reports demands that have fewer effects than in a real cluster.

use std::collections::BTreeMap;

use super::meter::{Meter, Target, limit};
use super::{MetricsServer, Workload};
use objects::quantity::Quantity;
use objects::selector::Selector;
use objects::{Key, Kind, Object, Pod, Uid};
use protocol::assumption::{AssumptionKind, object_name};
use protocol::event::Effects;
use protocol::kubelet::ProbeKind;
use protocol::setup::Setup;
use protocol::work::MILLI;

/// Whether a pod has a probe that its program has to answer.
fn is_probed(pod: &Object) -> bool {
    let containers = pod.as_pod().into_iter().flat_map(|pod| &pod.spec.api.containers);
    let mut probes =
        containers.flat_map(|spec| [ProbeKind::Liveness, ProbeKind::Readiness].map(|which| which.of(spec)));
    probes.any(|probe| probe.is_some_and(|probe| probe.tcp_socket.is_none()))
}

impl MetricsServer {
    /// Whether a demand applies to a pod.
    pub fn has_demand(&self, pod: Uid) -> bool {
        self.meters.get(&pod).is_some_and(|meter| meter.workload.is_some())
    }

    /// A measured pod without a demand or other known use, of those that are wanted. An empty namespace stands for all.
    pub fn without_demand(
        &self,
        which: (&str, Option<&Selector>),
        is_wanted: impl Fn(&Pod) -> bool,
    ) -> Option<&Object> {
        let meters = self.measured(which).into_iter().map(|(_, _, meter)| meter);
        let mut pods = meters.filter(|meter| !meter.is_known || meter.is_assumed).map(|meter| &*meter.object);
        pods.find(|pod| pod.as_pod().is_some_and(&is_wanted) && !self.has_demand(pod.meta().uid))
    }

    /// Whether the CPU of a pod contains an assumption for its requests.
    pub fn is_assumed(&self, pod: Uid) -> bool {
        self.meters.get(&pod).is_some_and(|meter| meter.is_assumed)
    }

    /// Whether the latest scrape has found memory in a pod.
    pub fn has_memory(&self, pod: &Pod) -> bool {
        self.points.get(&Key::new(&pod.meta.namespace, &pod.meta.name)).is_some_and(|points| points.last.memory > 0)
    }

    /// Those of the meters at these places that have a demand, with its target and workload.
    fn with_demands<'a>(&'a self, places: &'a [usize]) -> impl Iterator<Item = (&'a Meter, &'a Target, &'a Workload)> {
        places.iter().filter_map(|place| {
            let meter = &self.meters[*place];
            let (target, workload) = self.workloads.get_index(meter.workload?)?;
            Some((meter, target, workload))
        })
    }

    /// Reports demands above the limit of pods that have probes, but no requests behind which these could wait.
    pub(super) fn report_throttled_probes(&self, places: &[usize], out: &mut Effects) {
        // Each workload is reported once, for its pod with the lowest uid.
        let mut throttled = BTreeMap::<&Target, (Uid, u64, u64)>::new();
        let limited = self.with_demands(places).filter(|(meter, ..)| meter.cap < u64::MAX && !meter.has_served);
        for (meter, target, workload) in limited {
            let sharers = meter.ready.then_some(workload.ready);
            let wanted = workload.demand.cpu_wanted(out.now().since(workload.began), sharers);
            if wanted > meter.cap && is_probed(&meter.object) {
                let found = (meter.object.meta().uid, wanted, meter.cap);
                throttled.entry(target).and_modify(|known| *known = found.min(*known)).or_insert(found);
            }
        }

        for ((kind, key), (_, wanted, cap)) in throttled {
            let detail = format!("a pod with probes wants {}m of {}m", wanted / MILLI, cap / MILLI);
            AssumptionKind::CpuShortage.about(object_name(*kind, key)).detail(detail).report(out);
        }
    }

    /// Reports memory of a saved cluster that exceeds a limit or a node. `places` has all meters of its nodes.
    pub(super) fn report_excess(&self, places: &[usize], setup: &Setup, out: &mut Effects) {
        let mut nodes = BTreeMap::<u32, u64>::new();
        let mut too_large = BTreeMap::<&Target, (Uid, u64, u64)>::new();
        for (meter, target, workload) in self.with_demands(places).filter(|(.., workload)| workload.is_saved) {
            let sharers = meter.ready.then_some(workload.ready);
            let memory = workload.demand.memory_used(out.now().since(workload.began), sharers);
            let limit = (memory > 0).then(|| limit(&meter.object, "memory", Quantity::value)).flatten();
            if let Some(limit) = limit.filter(|limit| memory > *limit) {
                let found = (meter.object.meta().uid, memory >> 20, limit >> 20);
                too_large.entry(target).and_modify(|known| *known = found.max(*known)).or_insert(found);
            }
            let sum = nodes.entry(meter.node).or_default();
            *sum = sum.saturating_add(memory);
        }

        for ((kind, key), (_, wanted, limit)) in too_large {
            let detail = format!("{wanted}Mi against {limit}Mi");
            AssumptionKind::MemoryLimit.about(object_name(*kind, key)).detail(detail).report(out);
        }
        for (node, memory) in nodes {
            let Some(node) = setup.nodes.get(node as usize) else { continue };
            let bytes = setup.allocatable(node).memory.max(0) as u64;
            if memory > bytes {
                let name = Key::new("", &node.name);
                let detail = format!("{}Mi against {}Mi", memory >> 20, bytes >> 20);
                AssumptionKind::NodeCapacity.about(object_name(Kind::Node, &name)).detail(detail).report(out);
            }
        }
    }
}
