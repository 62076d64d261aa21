//! How much of a node its pods request.
//!
//! Models: autoscaler cluster-autoscaler-1.36.1 cluster-autoscaler/simulator/utilization/info.go.

use kernel::Instant;
use objects::Node;
use objects::pod_terms::Resources;

use super::caches::Caches;
use super::drain::terminates_long;

const GPU: &str = "nvidia.com/gpu";
/// Kubernetes: `--scale-down-gpu-utilization-threshold`.
const GPU_THRESHOLD: f64 = 0.5;

/// The parts of a node's resources that its pods request.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Utilization {
    Plain {
        cpu: f64,
        memory: f64,
    },
    /// On a node with GPUs nothing else counts.
    Gpu(f64),
}

impl Utilization {
    /// Whether the node may be removed. `threshold` is that for CPU and memory.
    pub(crate) fn is_low(self, threshold: f64) -> bool {
        match self {
            Utilization::Plain { cpu, memory } => cpu.max(memory) <= threshold,
            Utilization::Gpu(part) => part <= GPU_THRESHOLD,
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
    Utilization::Plain { cpu: part(|it| it.cpu), memory: part(|it| it.memory) }
}

fn gpus(resources: &Resources) -> i64 {
    resources.scalars.iter().find(|(name, _)| &**name == GPU).map_or(0, |(_, count)| *count)
}
