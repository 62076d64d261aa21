//! How much of a node its pods request.
//!
//! Models: autoscaler cluster-autoscaler-1.36.1 cluster-autoscaler/simulator/utilization/info.go,
//! simulator/dynamicresources/utils/utilization.go.

use std::collections::{BTreeMap, BTreeSet};

use kernel::Instant;
use objects::devices::{self, DeviceId};
use objects::pod_terms::Resources;
use objects::{Key, Kind, Name, Node, Pod};

use super::caches::Caches;
use super::drain::terminates_long;

const GPU: &str = "nvidia.com/gpu";
/// Kubernetes: `--scale-down-gpu-utilization-threshold`.
const GPU_THRESHOLD: f64 = 0.5;

/// The parts of a node's resources that its pods request.
#[derive(Clone, Debug)]
pub(crate) enum Utilization {
    Plain {
        cpu: f64,
        memory: f64,
    },
    /// On a node with GPUs nothing else counts.
    Gpu(f64),
    /// On a node with ResourceSlices only devices count: the allocated share of the fullest pool, and that pool's
    /// driver.
    Devices(f64, Name),
}

impl Utilization {
    /// Whether the node may be removed. `threshold` is that for CPU and memory.
    pub(crate) fn is_low(&self, threshold: f64) -> bool {
        match *self {
            Utilization::Plain { cpu, memory } => cpu.max(memory) <= threshold,
            Utilization::Gpu(part) => part <= GPU_THRESHOLD,
            Utilization::Devices(part, _) => part <= threshold,
        }
    }
}

impl std::fmt::Display for Utilization {
    /// As Go prints upstream's structure, which has one more field for other devices.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match *self {
            Utilization::Plain { cpu, memory } => {
                let name = if cpu > memory { "cpu" } else { "memory" };
                write!(f, "{{{cpu} {memory} 0 0 {name} {}}}", cpu.max(memory))
            }
            Utilization::Gpu(part) => write!(f, "{{0 0 {part} 0 {GPU} {part}}}"),
            Utilization::Devices(part, ref driver) => write!(f, "{{0 0 0 {part} {driver} {part}}}"),
        }
    }
}

/// Pods that should have ended long ago, such as those of a dead node, do not count.
pub(crate) fn utilization(node: &Node, caches: Caches<'_>, wall: Instant) -> Utilization {
    let all = Resources::of(node.status.allocatable.iter().map(|(name, quantity)| (&**name, &**quantity)));
    let pods = caches.pods_on(&node.meta.name).filter_map(|object| object.as_pod());
    let pods: Vec<_> = pods.filter(|pod| !terminates_long(pod, wall)).collect();
    let part = |of: fn(&Resources) -> i64| {
        let asked = pods.iter().map(|pod| of(&pod.spec.terms.requests.effective)).fold(0, i64::saturating_add);
        if of(&all) > 0 { asked as f64 / of(&all) as f64 } else { f64::INFINITY }
    };

    if gpus(&all) > 0 {
        return Utilization::Gpu(part(gpus));
    }
    let plain = || Utilization::Plain { cpu: part(|it| it.cpu), memory: part(|it| it.memory) };
    measure_devices(node, &pods, caches).unwrap_or_else(plain)
}

fn measure_devices(node: &Node, pods: &[&Pod], caches: Caches<'_>) -> Option<Utilization> {
    let mut pools = BTreeMap::<_, Vec<DeviceId>>::new();
    for slice in caches.list_slices_of(&node.meta.name).filter_map(|slice| devices::read_slice(slice)) {
        let own = slice.devices.iter().flatten().map(|device| DeviceId::new(&slice, device));
        pools.entry((slice.driver.clone(), slice.pool.name.clone())).or_default().extend(own);
    }
    pools.retain(|_, all| !all.is_empty());
    if pools.is_empty() {
        return None;
    }

    let mut allocated = BTreeSet::new();
    for pod in pods {
        for name in devices::list_claim_names(pod) {
            let claim = caches.find(Kind::ResourceClaim, &Key::new(&pod.meta.namespace, &name));
            let allocation = claim.and_then(|claim| devices::find_allocation(claim.as_resource()?));
            let results = allocation.into_iter().flat_map(devices::list_results);
            allocated.extend(results.filter(|result| result.admin_access != Some(true)).map(DeviceId::of_result));
        }
    }
    let measure = |all: &[DeviceId]| all.iter().filter(|id| allocated.contains(id)).count() as f64 / all.len() as f64;
    let parts = pools.values().map(|all| (measure(all), all[0].driver.clone()));
    parts.max_by(|one, other| one.0.total_cmp(&other.0)).map(|(part, driver)| Utilization::Devices(part, driver))
}

fn gpus(resources: &Resources) -> i64 {
    resources.scalars.iter().find(|(name, _)| &**name == GPU).map_or(0, |(_, count)| *count)
}
