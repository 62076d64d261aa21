//! What pods use over time, for charts: the memory that they declare, and the CPU that scripts demand of them.

use std::collections::BTreeMap;
use std::sync::Arc;

use wavetank_engine::World;
use wavetank_engine::kernel::{Duration, Instant};
use wavetank_engine::metrics_server::demand::Curve;
use wavetank_engine::objects::Key;
use wavetank_reports::series::Point;

use super::Nanos;

/// Limits on the pods and workloads that are followed, and on the points of each.
const FOLLOWED: usize = 200;
const POINTS: usize = 1_200;
/// While no pod declares its memory, the pods are looked at again after this many trace records for each of them. So a
/// run that has no such pod pays a constant share, however large its cluster is.
const RECORDS: u64 = 4;

#[derive(Clone, Debug, Default)]
pub struct Usage {
    /// [bytes]
    memory: BTreeMap<Key, Arc<Vec<Point>>>,
    /// The sum over the pods of each node. [bytes]
    of_nodes: BTreeMap<usize, Arc<Vec<Point>>>,
    /// The id of the trace record from which on the pods are looked at again.
    next_look: u64,
    /// Each demand on a workload, from an instant on.
    demands: BTreeMap<Key, Arc<Vec<(Nanos, Curve)>>>,
}

impl Usage {
    /// Samples the memory of pods, `at` after the script's `zero`.
    pub(super) fn look(&mut self, world: &World, zero: Instant, at: Nanos) {
        let record = world.trace().next_id().0;
        if record < self.next_look {
            return;
        }
        let (mut pods, mut declaring) = (world.kubelets().len() as u64, 0);
        for (node, kubelet) in world.kubelets().iter().enumerate() {
            let (mut sum, now) = (0_i64, zero + Duration::from_nanos(at));
            let without = kubelet.pods_without_memory();
            pods += without.unwrap_or(0) as u64;
            for (pod, bytes) in without.is_none().then(|| kubelet.memory_by_pod(now)).into_iter().flatten() {
                pods += 1;
                let Some(bytes) = bytes else { continue };
                (declaring, sum) = (declaring + 1, sum.saturating_add(bytes));
                follow(&mut self.memory, pod.key(), at, bytes);
            }
            if sum > 0 || self.of_nodes.contains_key(&node) {
                follow(&mut self.of_nodes, node, at, sum);
            }
        }
        // Many pods are sampled less often, too.
        self.next_look = if declaring > 0 && pods <= FOLLOWED as u64 { 0 } else { record + RECORDS * pods };
    }

    pub(super) fn demand(&mut self, workload: Key, at: Nanos, cpu: &Curve) {
        if self.demands.len() < FOLLOWED || self.demands.contains_key(&workload) {
            let demands = Arc::make_mut(self.demands.entry(workload).or_default());
            demands.extend((demands.len() < POINTS).then(|| (at, cpu.clone())));
        }
    }

    /// The memory of each pod in which it has changed. [bytes]
    pub fn memory(&self) -> impl Iterator<Item = (&Key, &[Point])> {
        let changes = |points: &[Point]| points.windows(2).any(|pair| pair[0].value != pair[1].value);
        self.memory.iter().map(|(pod, points)| (pod, points.as_slice())).filter(move |(_, points)| changes(points))
    }

    /// The memory of the pods on each node, by its number. [bytes]
    pub fn memory_of_nodes(&self) -> impl Iterator<Item = (usize, &[Point])> {
        self.of_nodes.iter().map(|(node, points)| (*node, points.as_slice()))
    }

    /// The CPU that was demanded of all pods of each workload together, up to `end`. [millicores]
    pub fn demands(&self, end: Nanos) -> impl Iterator<Item = (&Key, Vec<Point>)> {
        let each = self.demands.iter().map(move |(workload, demands)| {
            let first = demands.first().map_or(0, |first| first.0);
            let mut points = vec![Point { at: 0, value: Some(0) }, Point { at: first, value: Some(0) }];
            let ends = demands.iter().skip(1).map(|next| next.0).chain([end]);
            for ((began, curve), ended) in demands.iter().zip(ends) {
                let (mut from, length) = (Duration::ZERO, Duration::from_nanos(ended.saturating_sub(*began)));
                while from < length && points.len() < 8 * POINTS {
                    let to = curve.corner(from).map_or(length, |corner| corner.min(length));
                    let (first, last) = curve.ends(from, to);
                    let point =
                        |at: Duration, value: u64| Point { at: began + at.as_nanos(), value: Some(value / 1_000_000) };
                    points.extend([point(from, first), point(to, last)]);
                    from = to;
                }
            }
            (workload, points)
        });
        each.filter(|(_, points)| points.iter().any(|point| point.value > Some(0)))
    }
}

fn follow<K: Ord>(all: &mut BTreeMap<K, Arc<Vec<Point>>>, key: K, at: Nanos, bytes: i64) {
    if all.len() < FOLLOWED || all.contains_key(&key) {
        add(Arc::make_mut(all.entry(key).or_default()), Point { at, value: u64::try_from(bytes).ok() });
    }
}

/// Adds a point. A constant value needs only its first and last one; of too many, the higher of each pair stays.
fn add(points: &mut Vec<Point>, point: Point) {
    match &mut points[..] {
        [.., before, last] if before.value == point.value && last.value == point.value => *last = point,
        _ => points.push(point),
    }
    if points.len() > POINTS {
        *points = points.chunks(2).filter_map(|pair| pair.iter().max_by_key(|point| point.value).copied()).collect();
    }
}
