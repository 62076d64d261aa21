//! What pods use over time, for charts: the memory that they declare, the CPU that scripts demand of them, and the
//! space on their disks and volumes.

use std::collections::BTreeMap;
use std::sync::Arc;

use wavetank_engine::World;
use wavetank_engine::kernel::{Duration, Instant};
use wavetank_engine::metrics_server::demand::Curve;
use wavetank_engine::objects::{Key, Kind};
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
    /// How full each disk or volume is. [%]
    fullness: BTreeMap<String, Arc<Vec<Point>>>,
    /// The number of the step from which on the pods are looked at again.
    next_look: u64,
    /// Each demand on a workload, from an instant on.
    demands: BTreeMap<(Kind, Key), Arc<Vec<Load>>>,
}

/// The CPU that is demanded of a workload from an instant on.
#[derive(Clone, Debug)]
struct Load {
    from: Nanos,
    /// The age of the curves at that instant.
    age: Duration,
    shared: Curve,
    per_pod: Curve,
    pods: u64,
}

impl Load {
    fn read(world: &World, workload: &(Kind, Key), zero: Instant, from: Nanos) -> Option<Load> {
        let (demand, began, pods) = world.find_demand(workload)?;
        let age = (zero + Duration::from_nanos(from)).since(began);
        Some(Load { from, age, shared: demand.cpu.clone(), per_pod: demand.cpu_per_pod.clone(), pods })
    }

    /// Adds both ends of each straight piece up to `until`. [millicores]
    fn add_points(&self, until: Nanos, points: &mut Vec<Point>) {
        let point = |age: Duration, shared: u64, per_pod: u64| Point {
            at: self.from + (age - self.age).as_nanos(),
            value: Some(shared.saturating_add(per_pod.saturating_mul(self.pods)) / 1_000_000),
        };

        let end = self.age + Duration::from_nanos(until.saturating_sub(self.from));
        let mut from = self.age;
        while from < end && points.len() < 8 * POINTS {
            let to =
                [&self.shared, &self.per_pod].iter().filter_map(|curve| curve.corner(from)).fold(end, Duration::min);
            let shared = self.shared.ends(from, to);
            let per_pod = self.per_pod.ends(from, to);
            points.extend([point(from, shared.0, per_pod.0), point(to, shared.1, per_pod.1)]);
            from = to;
        }
    }
}

impl Usage {
    /// Samples the memory of pods, `at` after the script's `zero`.
    pub(super) fn look(&mut self, world: &World, zero: Instant, at: Nanos) {
        self.count_pods(world, zero, at);
        self.look_at_devices(world, at);

        let record = world.trace().count_steps() + 1;
        if record < self.next_look {
            return;
        }
        let mut pods = world.kubelets().len() as u64;
        let mut declaring = 0;
        for (node, kubelet) in world.kubelets().iter().enumerate() {
            let mut sum = 0_i64;
            let now = zero + Duration::from_nanos(at);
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

    fn look_at_devices(&mut self, world: &World, at: Nanos) {
        // Several pods may have mounted one claim.
        let mut fullest = BTreeMap::new();
        for device in world.list_devices() {
            let percent = (u128::from(device.used) * 100 / u128::from(device.size.max(1))).min(100) as i64;
            let known = fullest.entry(device.name).or_insert(percent);
            *known = percent.max(*known);
        }
        for (name, percent) in fullest {
            follow(&mut self.fullness, name, at, percent);
        }
    }

    /// How full each disk or volume was that has changed, or was at least half full. [%]
    pub fn fullness(&self) -> impl Iterator<Item = (&str, &[Point])> {
        let all = self.fullness.iter().map(|(name, points)| (name.as_str(), points.as_slice()));
        all.filter(|(_, points)| has_changed(points) || points.iter().any(|point| point.value >= Some(50)))
    }

    /// A script or a fault has just changed the demand on a workload.
    pub(super) fn demand(&mut self, world: &World, workload: &(Kind, Key), zero: Instant) {
        if self.demands.len() < FOLLOWED || self.demands.contains_key(workload) {
            let loads = Arc::make_mut(self.demands.entry(workload.clone()).or_default());
            if loads.len() < POINTS {
                loads.extend(Load::read(world, workload, zero, world.now().since(zero).as_nanos()));
            }
        }
    }

    /// A demand on each pod changes with the number of pods.
    fn count_pods(&mut self, world: &World, zero: Instant, at: Nanos) {
        for (workload, loads) in &mut self.demands {
            if let Some(last) = loads.last().filter(|last| !last.per_pod.is_empty())
                && loads.len() < POINTS
                && let Some(load) = Load::read(world, workload, zero, at.max(last.from))
                && load.pods != last.pods
            {
                Arc::make_mut(loads).push(load);
            }
        }
    }

    /// The memory of each pod in which it has changed. [bytes]
    pub fn memory(&self) -> impl Iterator<Item = (&Key, &[Point])> {
        self.memory.iter().map(|(pod, points)| (pod, points.as_slice())).filter(|(_, points)| has_changed(points))
    }

    /// The memory of the pods on each node, by its number. [bytes]
    pub fn memory_of_nodes(&self) -> impl Iterator<Item = (usize, &[Point])> {
        self.of_nodes.iter().map(|(node, points)| (*node, points.as_slice()))
    }

    /// The CPU that was demanded of all pods of each workload together, up to `end`. [millicores]
    pub fn demands(&self, end: Nanos) -> impl Iterator<Item = (&Key, Vec<Point>)> {
        let each = self.demands.iter().map(move |(workload, demands)| {
            let first = demands.first().map_or(0, |first| first.from);
            let mut points = vec![Point { at: 0, value: Some(0) }, Point { at: first, value: Some(0) }];
            let ends = demands.iter().skip(1).map(|next| next.from).chain([end]);
            for (load, until) in demands.iter().zip(ends) {
                load.add_points(until, &mut points);
            }
            (&workload.1, points)
        });
        each.filter(|(_, points)| points.iter().any(|point| point.value > Some(0)))
    }
}

fn has_changed(points: &[Point]) -> bool {
    points.windows(2).any(|pair| pair[0].value != pair[1].value)
}

fn follow<K: Ord>(all: &mut BTreeMap<K, Arc<Vec<Point>>>, key: K, at: Nanos, value: i64) {
    if all.len() < FOLLOWED || all.contains_key(&key) {
        add(Arc::make_mut(all.entry(key).or_default()), Point { at, value: u64::try_from(value).ok() });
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
