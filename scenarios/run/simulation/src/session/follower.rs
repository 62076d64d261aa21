//! Follows the availability of workloads during faults: how many pods each should have, and how many are available.
//!
//! It starts with the first fault, or when a copy of the cluster is made. Between events it reads the changes written
//! since the last look, as a watch would; it changes nothing in the run and costs nothing before it starts. A pod
//! counts as available while it is Ready, is not being deleted, and its node has power: a node without power serves no
//! requests, even before the cluster has noticed. A node that is only partitioned serves until its pods are marked
//! unready.
//!
//! Left out: minReadySeconds.

pub(crate) mod causes;
pub(crate) mod reason;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use wavetank_engine::World;
use wavetank_engine::kernel::Instant;
use wavetank_engine::objects::{Key, Kind, Name, Object, condition, json};

use super::Nanos;
use causes::Causes;

/// What was observed of a run's workloads.
#[derive(Clone, Debug, Default)]
pub struct Follower {
    /// Start of the observation; `None` before the first fault. [ns since zero]
    pub since: Option<Nanos>,
    /// Last revision that was read.
    revision: u64,
    /// Number of fault changes seen. When it grows, nodes may have gained or lost power.
    faults: usize,
    powerless: BTreeSet<Name>,
    prefixes: Arc<[(Kind, String)]>,
    pods: BTreeMap<Key, PodSeen>,
    /// The pods of each node.
    on_node: BTreeMap<Name, BTreeSet<Key>>,
    /// The Deployment that each ReplicaSet belongs to.
    sets: BTreeMap<Key, Option<(Kind, Key)>>,
    nodes: BTreeMap<Key, bool>,
    leases: BTreeMap<Key, Name>,
    /// The observed workloads.
    pub workloads: BTreeMap<(Kind, Key), Followed>,
    /// Signs of a failure, in order of time.
    pub signals: Vec<Signal>,
    causes: Option<Box<Causes>>,
}

/// What was observed of a workload.
#[derive(Clone, Debug, Default)]
pub struct Followed {
    desired: i64,
    available: i64,
    /// Changes of its state: since when [ns since zero], desired pods, available pods.
    pub steps: Vec<(Nanos, i64, i64)>,
    pub created: u64,
    /// Pods deleted by a disruption: a taint, an eviction, a preemption, a lost node.
    pub evicted: u64,
    /// Container restarts.
    pub restarts: u64,
    /// Number of pods that were missing at the start of the observation.
    pub missing: i64,
}

/// A sign that something has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Signal {
    /// [ns since zero]
    pub at: Nanos,
    pub about: About,
    /// Description for the reader.
    pub text: String,
}

/// The subject of a signal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum About {
    Node(Name),
    /// A lease of leader election that has a new holder.
    Leader(Name),
}

#[derive(Clone, Debug)]
struct PodSeen {
    workload: Option<(Kind, Key)>,
    node: Option<Name>,
    ready: bool,
    deleting: bool,
    evicted: bool,
    restarts: i32,
    /// Whether its node has lost power since the pod's last change.
    lost: bool,
}

impl PodSeen {
    fn counts(&self) -> i64 {
        i64::from(self.ready && !self.deleting && !self.lost)
    }
}

/// The observed kinds. ReplicaSets come before Pods, so that owners are known.
const KINDS: [Kind; 8] = [
    Kind::Deployment,
    Kind::ReplicaSet,
    Kind::StatefulSet,
    Kind::DaemonSet,
    Kind::Job,
    Kind::Node,
    Kind::Pod,
    Kind::Lease,
];
/// Namespace of the leases of leader election.
const LEADERS: &str = "kube-system";

impl Follower {
    /// Reads what has changed since the last look; `at` is now.
    pub fn look(&mut self, world: &World, zero: Instant) {
        if self.since.is_none() && world.fault_log().is_empty() {
            return;
        }
        let at = world.now().since(zero).as_nanos();
        if self.since.is_none() {
            self.begin(world, at);
        }
        let revision = world.revision();
        if revision > self.revision {
            let prefixes = self.prefixes.clone();
            for (kind, key, object) in world.changes(self.revision, &prefixes) {
                match self.causes.take() {
                    None => self.changed(kind, key, object, at, true),
                    Some(mut causes) => {
                        match (kind, object.as_deref()) {
                            (Kind::Event, Some(Object::Event(event))) => causes.event(self, world, event, at),
                            (Kind::Event, _) => {}
                            _ => self.changed(kind, key.clone(), object.clone(), at, true),
                        }
                        if kind == Kind::Pod {
                            causes.pod(self, world, key, object.as_ref(), at);
                        }
                        self.causes = Some(causes);
                    }
                }
            }
            self.revision = revision;
        }
        let count = world.fault_changes();
        if count != self.faults {
            self.faults = count;
            self.power(world, at);
            if let Some(mut causes) = self.causes.take() {
                causes.power(self, world, at);
                self.causes = Some(causes);
            }
        }
    }

    /// From now on, also notes why workloads lack pods. The observation must have begun.
    pub(super) fn note_causes(&mut self, world: &World, zero: Instant) {
        if self.causes.is_none() {
            self.look(world, zero);
            self.causes = Some(Box::new(Causes::begin(self, world, world.now().since(zero).as_nanos())));
            self.prefixes = self.prefixes.iter().cloned().chain([(Kind::Event, Kind::Event.key_prefix())]).collect();
        }
    }

    pub(crate) fn causes(&self) -> Option<&Causes> {
        self.causes.as_deref()
    }

    /// Takes what a command that has failed wrote to standard error.
    pub(super) fn command_failed(&mut self, world: &World, stderr: &str) {
        if let Some(causes) = &mut self.causes {
            causes.command_failed(&self.on_node, world, stderr);
        }
    }

    /// Starts the observation anew.
    pub fn begin_now(&mut self, world: &World, zero: Instant) {
        *self = Follower::default();
        self.begin(world, world.now().since(zero).as_nanos());
    }

    fn begin(&mut self, world: &World, at: Nanos) {
        self.since = Some(at);
        self.prefixes = KINDS.iter().map(|kind| (*kind, kind.key_prefix())).collect();
        self.revision = world.revision();
        for kind in KINDS {
            for object in world.objects(kind) {
                // Recorded one nanosecond earlier, so that the immediate effect of the fault appears as a change.
                self.changed(kind, object.meta().key(), Some(object.clone()), at.saturating_sub(1), false);
            }
        }
        for followed in self.workloads.values_mut() {
            followed.missing = (followed.desired - followed.available).max(0);
        }
    }

    /// Handles a written object, or with `None` a removed one. `is_new` is false for what already existed at the start.
    fn changed(&mut self, kind: Kind, key: Key, object: Option<Arc<Object>>, at: Nanos, is_new: bool) {
        match kind {
            Kind::Pod => self.pod(key, object.as_deref(), at, is_new),
            Kind::Node => {
                let ready = object.as_deref().and_then(Object::as_node).map(|node| node.ready());
                let before = ready.and_then(|ready| self.nodes.insert(key.clone(), ready));
                if before == Some(true) && ready == Some(false) {
                    self.signal(at, About::Node(key.name.clone()), format!("node {} NotReady", key.name));
                }
            }
            Kind::Lease => {
                let Some(Object::Lease(lease)) = object.as_deref() else { return };
                if &*key.namespace != LEADERS || lease.holder.is_empty() {
                    return;
                }
                let before = self.leases.insert(key.clone(), lease.holder.clone());
                if is_new && before.is_some_and(|before| before != lease.holder) {
                    self.signal(at, About::Leader(key.name.clone()), format!("new leader of {}", key.name));
                }
            }
            Kind::ReplicaSet => {
                let owner = object.as_deref().map(|object| owner(object, Kind::Deployment));
                match owner {
                    Some(Some(deployment)) => drop(self.sets.insert(key, Some(deployment))),
                    Some(None) => {
                        self.sets.insert(key.clone(), None);
                        self.wanted(kind, key, object.as_deref(), at);
                    }
                    None => {
                        let bare = self.sets.remove(&key).is_some_and(|owner| owner.is_none());
                        if bare {
                            self.wanted(kind, key, None, at);
                        }
                    }
                }
            }
            // Jobs of a CronJob are not workloads of their own.
            Kind::Job if object.as_deref().is_some_and(|object| object.meta().controller().is_some()) => {}
            _ => self.wanted(kind, key, object.as_deref(), at),
        }
    }

    /// Records the desired number of pods.
    fn wanted(&mut self, kind: Kind, key: Key, object: Option<&Object>, at: Nanos) {
        let id = (kind, key);
        if object.is_none() && !self.workloads.contains_key(&id) {
            return;
        }
        let followed = self.workloads.entry(id).or_default();
        followed.desired = object.map_or(0, desired);
        followed.step(at);
    }

    fn pod(&mut self, key: Key, object: Option<&Object>, at: Nanos, is_new: bool) {
        let before = self.pods.remove(&key);
        let now = object.and_then(Object::as_pod).map(|pod| {
            let node = pod.node.clone();
            let powerless = node.as_ref().is_some_and(|node| self.powerless.contains(node));
            let lost = before.as_ref().is_some_and(|before| before.lost) && powerless;
            let evicted = condition::find(&pod.status.conditions, "DisruptionTarget").is_some();
            let workload = match &before {
                Some(before) => before.workload.clone(),
                None => self.workload_of(object),
            };
            let (ready, deleting, restarts) = (pod.ready(), pod.meta.deleting(), pod.restarts());
            PodSeen {
                workload,
                node,
                ready,
                deleting,
                evicted: evicted && (deleting || pod.status.phase.terminal()),
                restarts,
                lost,
            }
        });
        let workload = before.as_ref().or(now.as_ref()).and_then(|pod| pod.workload.clone());
        let node = before.as_ref().and_then(|pod| pod.node.clone());
        let next = now.as_ref().and_then(|pod| pod.node.as_ref());
        if node.as_ref() != next {
            if let Some(pods) = node.as_ref().and_then(|node| self.on_node.get_mut(node)) {
                pods.remove(&key);
            }
            if let Some(next) = next {
                self.on_node.entry(next.clone()).or_default().insert(key.clone());
            }
        }
        let (was, is) = (before.as_ref().map_or(0, PodSeen::counts), now.as_ref().map_or(0, PodSeen::counts));
        let unready = before.as_ref().is_some_and(|pod| pod.ready && !pod.deleting)
            && now.as_ref().is_some_and(|pod| !pod.ready && !pod.deleting);
        if let (true, Some(node)) = (unready, node) {
            self.signal(at, About::Node(node), format!("pod {} unready", key.name));
        }
        if let Some(followed) = workload.and_then(|workload| self.workloads.get_mut(&workload)) {
            if let (Some(now), true) = (&now, is_new) {
                let evicted_before = before.as_ref().is_some_and(|before| before.evicted);
                followed.created += u64::from(before.is_none());
                followed.evicted += u64::from(now.evicted && !evicted_before);
                let restarts = before.as_ref().map_or(0, |before| before.restarts);
                followed.restarts += u64::try_from(now.restarts - restarts).unwrap_or(0);
            }
            followed.available += is - was;
            followed.step(at);
        }
        if let Some(now) = now {
            self.pods.insert(key, now);
        }
    }

    /// The workload that a pod belongs to.
    fn workload_of(&self, pod: Option<&Object>) -> Option<(Kind, Key)> {
        let pod = pod?;
        if let Some(set) = owner(pod, Kind::ReplicaSet) {
            return match self.sets.get(&set.1) {
                Some(Some(deployment)) => Some(deployment.clone()),
                _ => Some(set),
            };
        }
        [Kind::StatefulSet, Kind::DaemonSet, Kind::Job].into_iter().find_map(|kind| owner(pod, kind))
    }

    /// Records which nodes have gained or lost power.
    fn power(&mut self, world: &World, at: Nanos) {
        let nodes = &world.setup().nodes;
        let powerless = world.powerless().filter_map(|node| nodes.get(node as usize).map(|node| node.name.clone()));
        let powerless: BTreeSet<Name> = powerless.collect();
        if powerless == self.powerless {
            return;
        }
        for key in powerless.difference(&self.powerless).filter_map(|node| self.on_node.get(node)).flatten() {
            let Some(pod) = self.pods.get_mut(key).filter(|pod| !pod.lost) else { continue };
            let was = pod.counts();
            pod.lost = true;
            if let Some(followed) = pod.workload.as_ref().and_then(|workload| self.workloads.get_mut(workload)) {
                followed.available -= was;
                followed.step(at);
            }
        }
        self.powerless = powerless;
    }

    fn signal(&mut self, at: Nanos, about: About, text: String) {
        if self.signals.len() < MAX_SIGNALS {
            self.signals.push(Signal { at, about, text });
        }
    }
}

/// Limit on stored signals: a chaos run of several days has many.
const MAX_SIGNALS: usize = 200_000;

impl Followed {
    fn step(&mut self, at: Nanos) {
        let now = (at, self.desired, self.available);
        match self.steps.last_mut() {
            Some(last) if last.0 == at => *last = now,
            Some(last) if (last.1, last.2) == (now.1, now.2) => {}
            _ => self.steps.push(now),
        }
    }
}

/// The controller of an object, if it is of this kind.
fn owner(object: &Object, kind: Kind) -> Option<(Kind, Key)> {
    let meta = object.meta();
    let owner = meta.controller().filter(|owner| &*owner.kind == kind.name())?;
    Some((kind, Key { namespace: meta.namespace.clone(), name: owner.name.clone() }))
}

/// The desired number of pods.
fn desired(object: &Object) -> i64 {
    match object {
        Object::Deployment(deployment) => deployment.spec.replicas.into(),
        Object::ReplicaSet(set) => set.spec.replicas.into(),
        _ => {
            let value = json::to_json(object);
            let number = |path: &str| value.pointer(path).and_then(serde_json::Value::as_i64);
            match object.kind() {
                Kind::StatefulSet => number("/spec/replicas").unwrap_or(1),
                Kind::DaemonSet => number("/status/desiredNumberScheduled").unwrap_or(0),
                _ => {
                    let conditions = value.pointer("/status/conditions").and_then(|list| list.as_array());
                    let over = |one: &serde_json::Value| {
                        (one["type"] == "Complete" || one["type"] == "Failed") && one["status"] == "True"
                    };
                    if conditions.is_some_and(|list| list.iter().any(over)) {
                        return 0;
                    }
                    let parallelism = number("/spec/parallelism").unwrap_or(1);
                    let left = number("/spec/completions")
                        .map_or(parallelism, |completions| completions - number("/status/succeeded").unwrap_or(0));
                    parallelism.min(left).max(0)
                }
            }
        }
    }
}
