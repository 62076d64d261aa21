//! The metrics server: usage of pods, computed from two samples of their counters.
//!
//! Reading order: `demand` (the load on pods), `meter` (what their containers use, and when the kubelet samples it),
//! this file (scrapes, and responses to requests for `pods.metrics.k8s.io`), `answer` (the format of that API),
//! `use_of_nodes` (requests, programs, a node's cores), `excess` (what is only reported), `idle` (only shown).
//! `readings` and `sleep` save work while nothing changes. `stress` adds a fault to a demand.
//!
//! Every `resolution` it scrapes the kubelets' latest samples. The usage of a pod is that between its last two
//! different samples: an average over 10 to 30 s, 0 to 35 s old when a client reads it. A pod has no usage until there
//! are two samples, or one that was taken at least 10 s after its start and before one resolution has passed. It runs
//! only if [`Setup::metrics_server`] is set.
//!
//! It is a process without a node; where it has a pod, it answers only while that is ready. It reaches the nodes that
//! an API server reaches.
//!
//! Left out, in the limits as "A scrape takes no time": its duration.
//! Left out, with the assumption `field`: the use of each container; a pod's CPU is attributed to its busiest
//! container, its memory to the first.
//! Models: metrics-server v0.8 pkg/storage/pod.go (Store, GetMetrics), with `--metric-resolution=15s` as its manifest
//! has it.

mod answer;
pub mod demand;
mod excess;
mod idle;
mod meter;
mod readings;
mod sleep;
mod stress;
mod use_of_nodes;

pub use protocol::metrics::{MetricsEvent, PodChange, PodUsage};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use self::demand::Demand;
pub use self::idle::idle_use;
use self::meter::{Meter, Sample, Work};
pub use self::meter::{Target, limit};
use self::readings::Readings;
use self::sleep::Node;
use kernel::{Duration, Endpoint, Instant, Lookup};
use objects::selector::Selector;
use objects::{Key, KeyOf, Name, Object, Uid};
use protocol::api_server::ApiServerEvent;
use protocol::client::Agent;
use protocol::event::{Effects, Event};
use protocol::label_index::LabelIndex;
use protocol::setup::Setup;
use protocol::trace::{Note, What};

/// Default interval of scrapes; metrics-server's manifest: --metric-resolution=15s.
pub const RESOLUTION: Duration = Duration::from_secs(15);
/// A single sample gives a usage if it was taken at least this long after the container's start; metrics-server:
/// freshContainerMinMetricsResolution.
const FRESH: Duration = Duration::from_secs(10);

/// What kubelet, container runtime and kernel use on every node: CPU [10^-9 CPU] and memory [bytes]. – estimate
pub const SYSTEM: (u64, u64) = (40_000_000, 350 << 20);

/// The state of the metrics server.
#[derive(Clone, Debug)]
pub struct MetricsServer {
    resolution: Duration,
    /// None is ever removed, so each keeps its place.
    workloads: Lookup<Target, Workload>,
    meters: Lookup<Uid, Meter>,
    /// By number, up to the last that has had a pod.
    nodes: Vec<Node>,
    /// The pods of the meters.
    by_label: LabelIndex<Uid>,
    /// The last two scraped samples of each pod.
    points: Lookup<Key, Points>,
    /// The times of the last scrape and of the one before.
    scrapes: [Option<Instant>; 2],
    /// Pods whose points the next scrape removes, unless it renews them.
    unseen: Vec<(Key, Uid)>,
    readings: Readings,
    timer: sleep::Timer,
    /// Pods whose usage has changed, for sleeping autoscalers.
    changed_pods: Vec<Arc<Object>>,
}

#[derive(Clone, Debug)]
struct Workload {
    demand: Demand,
    began: Instant,
    pods: BTreeSet<Uid>,
    /// Number of ready pods.
    ready: u64,
    /// Whether the demand is what a saved cluster has measured.
    is_saved: bool,
    /// While a fault adds to its demand.
    unstressed: Option<Box<stress::Unstressed>>,
    /// Whether only a fault that is over has given it a demand. That of an owner then goes first.
    is_lifted: bool,
    /// As [`Work::constant`].
    constant: Option<(u64, u64)>,
    /// When all its pods were last settled together.
    settled: Option<Instant>,
}

impl Workload {
    fn work(&self) -> Work<'_> {
        Work { demand: &self.demand, began: self.began, sharers: self.ready, constant: self.constant }
    }
}

#[derive(Clone, Debug)]
struct Points {
    uid: Uid,
    last: Sample,
    previous: Option<Sample>,
    /// The usage between the two. [10^-9 CPU]
    cpu: u64,
    scraped: Instant,
}

impl MetricsServer {
    pub fn new(resolution: Duration) -> Self {
        MetricsServer {
            resolution,
            workloads: Lookup::default(),
            meters: Lookup::default(),
            nodes: Vec::new(),
            by_label: LabelIndex::default(),
            points: Lookup::default(),
            scrapes: [None; 2],
            unseen: Vec::new(),
            readings: Readings::default(),
            timer: sleep::Timer::Running,
            changed_pods: Vec::new(),
        }
    }

    /// The time of the first scrape: random within the first interval.
    pub fn first_scrape(&self, setup: &Setup) -> Instant {
        let mut rng = setup.rng("metrics-server", "phase", "", 0);
        Instant::START + Duration::from_nanos(rng.below(self.resolution.as_nanos().max(1)))
    }

    /// Replaces the demand on the pods of `target`.
    pub fn set_demand(&mut self, target: Target, demand: Demand, now: Instant, setup: &Setup) {
        self.replace_workload(target, (demand, now), (now, setup), |_| {});
    }

    fn replace_workload(
        &mut self,
        target: Target,
        (demand, began): (Demand, Instant),
        (now, setup): (Instant, &Setup),
        adjust: impl FnOnce(&mut Workload),
    ) {
        let concerned: Vec<Uid> =
            self.meters.iter().filter(|(_, meter)| meter.owners.contains(&target)).map(|(uid, _)| *uid).collect();
        for uid in &concerned {
            self.settle_with_others(*uid, now, setup);
            self.leave(*uid);
        }
        let first = (demand.cpu.value(Duration::ZERO), demand.cpu_per_pod.value(Duration::ZERO));
        let constant = demand.is_constant_from(Duration::ZERO).then_some(first);
        let mut workload = Workload {
            demand,
            began,
            unstressed: None,
            is_lifted: false,
            pods: BTreeSet::new(),
            ready: 0,
            is_saved: false,
            constant,
            settled: None,
        };
        adjust(&mut workload);
        self.workloads.insert(target, workload);
        for uid in concerned {
            self.join(uid);
        }
    }

    /// Marks the demand on the pods of `target` as what a saved cluster has measured.
    pub fn mark_as_saved(&mut self, target: &Target) {
        if let Some(workload) = self.workloads.get_mut(target) {
            workload.is_saved = true;
        }
    }

    /// A node lost power: its containers have stopped.
    pub fn lost(&mut self, node: u32, now: Instant, setup: &Setup) {
        for uid in self.nodes.get(node as usize).map(|node| node.pods.clone()).unwrap_or_default() {
            self.remove(uid, now, setup);
        }
    }

    /// Containers of a pod started or ended, or its readiness changed. `owners`: the pod, its controller, and the
    /// controller's controller.
    pub fn changed(&mut self, change: PodChange, owners: Vec<Target>, now: Instant, setup: &Setup) {
        let PodChange { node, object, started, ready } = change;
        let uid = object.meta().uid;
        let before = self.remove(uid, now, setup);
        let Some(started) = started else { return };

        self.by_label.insert(&uid, &object.meta().namespace, &object.meta().labels);
        let mut meter = match before.filter(|meter| meter.same_start(started)) {
            Some(meter) => meter,
            None => Meter::new(object.clone(), node, owners, started, now),
        };
        meter.object = object;
        meter.ready = ready;
        meter.announced = None;

        // Settles the pods that have shared the demand without this one so far.
        if let Some(workload) = self.closest_workload(&meter) {
            self.settle_sharers(workload, now, setup);
        }
        self.nodes.resize_with(self.nodes.len().max(meter.node as usize + 1), Node::default);
        self.touch(meter.node, now, setup);
        self.nodes[meter.node as usize].add(uid);
        self.meters.insert(uid, meter);
        self.readings.clear();
        self.join(uid);
    }

    /// Takes a meter out, with its counters advanced.
    fn remove(&mut self, uid: Uid, now: Instant, setup: &Setup) -> Option<Meter> {
        self.settle_with_others(uid, now, setup);
        self.leave(uid);
        let meter = self.meters.swap_remove(&uid)?;

        let meta = meter.object.meta();
        self.by_label.remove(&uid, &meta.namespace, &meta.labels);
        self.nodes[meter.node as usize].pods.retain(|pod| *pod != uid);
        self.unseen.push((meta.key(), uid));
        self.readings.clear();
        if setup.outcomes_only {
            self.changed_pods.push(meter.object.clone());
        }
        Some(meter)
    }

    fn closest_workload(&self, meter: &Meter) -> Option<usize> {
        let mut places = meter.owners.iter().filter_map(|owner| self.workloads.get_index_of(owner));
        places.clone().find(|place| !self.workloads[*place].is_lifted).or_else(|| places.next())
    }

    fn join(&mut self, uid: Uid) {
        let Some(place) = self.closest_workload(&self.meters[&uid]) else { return };
        let meter = &mut self.meters[&uid];
        meter.workload = Some(place);

        let workload = &mut self.workloads[place];
        workload.pods.insert(uid);
        workload.ready += u64::from(meter.ready);
        workload.settled = None;
    }

    fn leave(&mut self, uid: Uid) {
        let Some(meter) = self.meters.get_mut(&uid) else { return };
        if let Some(place) = meter.workload.take() {
            let workload = &mut self.workloads[place];
            workload.pods.remove(&uid);
            workload.ready -= u64::from(meter.ready);
        }
    }

    /// Advances the counters of a pod, and of the pods that share its demand.
    fn settle_with_others(&mut self, uid: Uid, now: Instant, setup: &Setup) {
        let Some(place) = self.meters.get_index_of(&uid) else { return };
        self.settle(place, now, setup);
        if let Some(workload) = self.meters[place].workload {
            self.settle_sharers(workload, now, setup);
        }
    }

    /// The pods of a workload are about to get other shares.
    fn settle_sharers(&mut self, workload: usize, now: Instant, setup: &Setup) {
        let workload = &mut self.workloads[workload];
        let is_independent = workload.constant.is_some() && !workload.demand.is_shared();
        if is_independent || workload.settled.replace(now) == Some(now) {
            return;
        }

        let places: Vec<usize> = workload.pods.iter().filter_map(|uid| self.meters.get_index_of(uid)).collect();
        places.into_iter().for_each(|place| self.settle(place, now, setup));
    }

    /// Advances the counters of the meter at this place, before what it uses changes.
    fn settle(&mut self, place: usize, now: Instant, setup: &Setup) {
        self.touch(self.meters[place].node, now, setup);
        let meter = &mut self.meters[place];
        meter.settle(meter.workload.map(|workload| self.workloads[workload].work()), now, setup);
    }

    /// Scrapes the latest samples of all pods on nodes whose kubelet responds.
    pub fn scrape(&mut self, answers: impl Fn(u32) -> bool, setup: &Setup, out: &mut Effects) {
        let now = out.now();
        let answers: Vec<bool> = (0..self.nodes.len() as u32).map(answers).collect();
        for (node, _) in (0..).zip(&answers).filter(|(_, answers)| !**answers) {
            self.wake(node, setup);
        }
        self.scrapes = [Some(now), self.scrapes[0]];

        let awake = self.awake_meters();
        for place in &awake {
            self.scrape_pod(*place, &answers, now, setup);
        }
        for (key, uid) in self.unseen.drain(..) {
            if self.points.get(&key).is_some_and(|points| points.uid == uid && points.scraped != now) {
                self.points.swap_remove(&key);
            }
        }

        self.report_excess(&awake, setup, out);
        self.report_throttled_probes(&awake, out);
        self.share_cores(&awake, setup, out);
        let pods = self.points.len() as u32;
        out.aside(Note::new(Agent::MetricsServer, What::Scraped { pods }));
        if awake.is_empty() && setup.outcomes_only {
            self.timer = sleep::Timer::Stopped;
        } else {
            out.after(self.resolution, Event::MetricsServer(MetricsEvent::Scrape));
        }
    }

    fn scrape_pod(&mut self, place: usize, answers: &[bool], now: Instant, setup: &Setup) {
        let (&uid, meter) = self.meters.get_index_mut(place).expect("the place of a meter");
        meter.settle(meter.workload.map(|workload| self.workloads[workload].work()), now, setup);
        if meter.has_used_cpu() && !meter.knows_programs {
            self.nodes[meter.node as usize].programs = None;
        }
        let Some(sample) = meter.sample.filter(|_| answers[meter.node as usize]) else {
            return self.unseen.push((meter.object.key(), uid));
        };

        let points_of = |uid, last, before: Option<&Points>| {
            let previous = previous(last, before, self.resolution);
            let cpu = previous.map_or(0, |previous| answer::cpu(previous, last));
            Points { uid, last, previous, cpu, scraped: now }
        };
        if self.points.get_index(meter.points).is_none_or(|(_, points)| points.uid != uid) {
            meter.points = self.points.get_index_of(&KeyOf::from(meter.object.meta())).unwrap_or(self.points.len());
        }
        match self.points.get_index_mut(meter.points) {
            None => drop(self.points.insert(meter.object.key(), points_of(uid, sample, None))),
            // Two pods of one name run after a forced deletion, and overwrite each other's samples.
            Some((_, known)) if known.scraped == now && known.uid > uid => {
                *known = points_of(known.uid, known.last, None);
            }
            Some((_, known)) => {
                *known = points_of(uid, sample, Some(&*known).filter(|it| it.uid == uid && it.scraped != now));
            }
        }
    }

    /// The place of the points of the meter at this place, if it has any.
    fn points_of(&self, place: usize) -> Option<usize> {
        let (uid, meter) = self.meters.get_index(place)?;
        let is_own = |place: &usize| self.points.get_index(*place).is_some_and(|(_, points)| points.uid == *uid);
        let by_key = || self.points.get_index_of(&KeyOf::from(meter.object.meta())).filter(is_own);
        Some(meter.points).filter(is_own).or_else(by_key)
    }

    /// Completes the latest scrape of one of [`MetricsServer::awake_nodes`] by the memory that pods use besides their
    /// demand, which kubelets know. [bytes]
    pub fn add_memory(&mut self, node: u32, used: impl Fn(Uid) -> Option<u64>) {
        for uid in &self.nodes[node as usize].pods {
            if let Some(more) = used(*uid)
                && let Some(points) = self.meters.get_index_of(uid).and_then(|place| self.points_of(place))
            {
                let last = &mut self.points[points].last;
                last.memory = last.memory.saturating_add(more);
            }
        }
    }

    /// The places of the meters of a namespace (empty: of all) and with these labels, in key order.
    fn selected(&self, (namespace, labels): (&str, Option<&Selector>)) -> Vec<usize> {
        let indexed = labels.filter(|_| !namespace.is_empty());
        let mut places: Vec<usize> = match indexed.and_then(|it| self.by_label.candidates(&namespace.into(), it)) {
            Some(uids) => uids.filter_map(|uid| self.meters.get_index_of(uid)).collect(),
            None => (0..self.meters.len()).collect(),
        };

        let meta = |place: &usize| self.meters[*place].object.meta();
        places.retain(|place| {
            (namespace.is_empty() || *meta(place).namespace == *namespace)
                && labels.is_none_or(|labels| labels.matches(&meta(place).labels))
        });
        places.sort_by_cached_key(|place| (&*meta(place).namespace, &*meta(place).name));
        places
    }

    /// Those of them that were scraped.
    fn measured(&self, which: (&str, Option<&Selector>)) -> Vec<(&Key, &Points, &Meter)> {
        let measured = |place| {
            let (key, points) = self.points.get_index(self.points_of(place)?)?;
            Some((key, points, &self.meters[place]))
        };
        self.selected(which).into_iter().filter_map(measured).collect()
    }

    /// Responds to a request that an API server forwarded.
    pub fn answer(&self, server: u8, id: u64, which: &(Name, Option<Selector>), setup: &Setup, out: &mut Effects) {
        let mut items = Vec::new();
        for (key, points, meter) in self.measured((&which.0, which.1.as_ref())) {
            let Some(previous) = points.previous else { continue };
            items.push(answer::pod(
                key,
                &meter.object,
                (previous, points.last),
                &self.shown_use(points, meter, setup),
                (setup.wall(points.last.at), out.wall()),
            ));
        }
        let value = Some(Arc::new(answer::list("PodMetricsList", items)));
        let event = Event::ApiServer(server, ApiServerEvent::Aggregated { id, value });
        out.send(Endpoint::ApiServer(server), Duration::ZERO, event);
    }

    /// Answers a request for the usage of nodes, which is that of their pods and of the system. There is none before
    /// the second scrape.
    pub fn answer_nodes<'a>(
        &self,
        server: u8,
        id: u64,
        nodes: impl Iterator<Item = (u32, &'a Name)>,
        setup: &Setup,
        out: &mut Effects,
    ) {
        let mut used = BTreeMap::<u32, (u64, u64)>::new();
        let mut idle = BTreeMap::<u32, (u64, u64)>::new();
        for points in self.points.values() {
            let (Some(meter), Some(_)) = (self.meters.get(&points.uid), points.previous) else { continue };
            let (cpu, memory) = used.entry(meter.node).or_default();
            *cpu += points.cpu;
            *memory += points.last.memory;

            let shown = self.shown_use(points, meter, setup);
            let (cpu, memory) = idle.entry(meter.node).or_default();
            *cpu += shown.iter().map(|it| it.0).sum::<u64>().saturating_sub(points.cpu);
            *memory += shown.iter().map(|it| it.1).sum::<u64>().saturating_sub(points.last.memory);
        }
        let mut items = Vec::new();
        if let [Some(last), Some(before)] = self.scrapes {
            items.extend(nodes.map(|(node, name)| {
                let (cpu, memory) = used.get(&node).copied().unwrap_or_default();
                let used = (cpu + SYSTEM.0, memory + SYSTEM.1);
                let used = idle::with_idle_pods(used, idle.get(&node).copied().unwrap_or_default(), node, setup);
                answer::node(name, used, (setup.wall(before), setup.wall(last)), out.wall())
            }));
        }
        let value = Some(Arc::new(answer::list("NodeMetricsList", items)));
        let event = Event::ApiServer(server, ApiServerEvent::Aggregated { id, value });
        out.send(Endpoint::ApiServer(server), Duration::ZERO, event);
    }
}

/// The earlier sample from which a rate can be computed. metrics-server: podStorage.Store.
fn previous(sample: Sample, known: Option<&Points>, resolution: Duration) -> Option<Sample> {
    let age = sample.at.since(sample.started);
    if age > Duration::ZERO && age < resolution && age >= FRESH {
        return Some(Sample { at: sample.started, used: 0, ..sample });
    }
    let known = known.filter(|known| sample.started < known.last.at || sample.started == known.last.started)?;
    if sample.at > known.last.at { Some(known.last) } else { known.previous.filter(|older| older.at < sample.at) }
}

#[cfg(test)]
mod tests;
