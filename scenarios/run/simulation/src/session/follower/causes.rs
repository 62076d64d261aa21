//! Notes why pods go and why they do not come back, while it happens: at the end the cluster no longer says so.
//!
//! It starts with the first copy of the cluster. Runs without one do not have it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use wavetank_engine::World;
use wavetank_engine::addons::stand_in::operators::pods_of_nodes;
use wavetank_engine::kernel::{Duration, Instant};
use wavetank_engine::objects::event::EventObject;
use wavetank_engine::objects::pod::{ContainerState, Phase};
use wavetank_engine::objects::{Key, Kind, Name, Object, Pod, json};

use super::reason::{self, Reason, Subject};
use super::{Followed, Follower, Nanos};

/// What was observed since the cluster was first copied.
#[derive(Clone, Debug, Default)]
pub(crate) struct Causes {
    /// [ns since zero]
    pub since: Nanos,
    /// Desired and available pods at the start.
    pub initial: BTreeMap<Subject, (i64, i64)>,
    /// Pods with a node at the start, also those that are not ready.
    pub placed: BTreeMap<Subject, i64>,
    /// Deployments and Services at the start.
    pub originals: BTreeMap<(Kind, Key), Arc<Object>>,
    /// Pods that the follower does not count, by their owners. As many are desired as there were at the start.
    pub others: BTreeMap<Subject, Followed>,
    pub pods: BTreeMap<Key, PodNotes>,
    pub notes: BTreeMap<Subject, Notes>,
    /// Pods that a drain has given up on.
    pub unevicted: Vec<Unevicted>,
    pub control_plane: ControlPlane,
    /// Nodes that were without power at some time.
    pub lost_nodes: BTreeSet<Name>,
    /// Workloads with a pod that crashed again and again at the start, or was on a node that had failed. Such a pod is
    /// not available in `initial`.
    pub crashing: BTreeSet<Subject>,
    /// What kept a pod of each workload from being ready at the start, if its status said so.
    pub first_obstacles: BTreeMap<Subject, Reason>,
    /// Custom resources of which an operator has one for each node, with a pod on that node.
    pub of_nodes: BTreeSet<Subject>,
    /// Nodes that were not ready at the start. Their pods go with or without a change.
    failed_before: BTreeSet<Name>,
    /// The owners of the pods that have waited for a node and are not yet available, by the pod's uid.
    waiting: BTreeMap<String, Subject>,
}

/// What has happened to the pods of a workload.
#[derive(Clone, Debug, Default)]
pub(crate) struct Notes {
    /// What took pods away, and what ties them to a lost node.
    pub losses: BTreeSet<Reason>,
    /// What has kept pods from being ready and is over, with the sum of its times. [ns]
    pub delays: BTreeMap<Reason, Nanos>,
    /// Why a pod could last not be created.
    pub refusal: Option<Reason>,
    /// When an autoscaler set the number of pods, and to which.
    pub rescales: Vec<(Nanos, i64, Reason)>,
}

#[derive(Clone, Debug)]
pub(crate) struct PodNotes {
    pub owner: Subject,
    pub object: Arc<Object>,
    /// `None` for a pod that was there at the start. [ns since zero]
    pub created: Option<Nanos>,
    /// Why it is not ready.
    pub obstacles: Vec<Reason>,
    /// Since when they hold. [ns since zero]
    since: Nanos,
    /// The last warning of its kubelet, for when the status says nothing.
    warning: Option<Reason>,
    /// 1 if it is available.
    counts: i64,
    /// Whether its node has no power.
    lost: bool,
}

/// A pod that was still on its node when the drain failed.
#[derive(Clone, Debug)]
pub(crate) struct Unevicted {
    pub node: String,
    /// `None` if no pod is the cause; the owner is then the node.
    pub pod: Option<Key>,
    pub owner: Subject,
    pub reason: Reason,
}

/// The nodes of the control plane, counted like the pods of a workload.
#[derive(Clone, Debug, Default)]
pub(crate) struct ControlPlane {
    nodes: BTreeSet<Name>,
    /// Number of nodes without which it stops.
    pub needed: i64,
    pub followed: Followed,
}

/// Events that say why a pod on a node is not ready.
const WARNINGS: [&str; 4] = ["FailedMount", "FailedAttachVolume", "FailedCreatePodSandBox", "Unhealthy"];
/// A container that has restarted so often, after a run shorter than this, will crash again.
const CRASH_LOOP: (i32, Duration) = (2, Duration::from_secs(600));
/// It has recovered once it runs this much longer than it did the last time.
const RECOVERY: Duration = Duration::from_secs(10);

impl Causes {
    pub(super) fn begin(follower: &Follower, world: &World, at: Nanos) -> Self {
        let mut causes = Causes { since: at, ..Causes::default() };
        let unready = follower.nodes.iter().filter(|(_, is_ready)| !**is_ready);
        causes.failed_before = unready.map(|(node, _)| node.name.clone()).collect();
        let mut between_crashes: BTreeMap<Subject, i64> = BTreeMap::new();
        for object in world.objects(Kind::Pod) {
            let Some(pod) = object.as_pod() else { continue };
            let Some((notes, is_followed)) = PodNotes::of(follower, &object, None) else { continue };
            if !is_followed && pod.active() && notes.owner.kind != "Job" {
                let followed = causes.others.entry(notes.owner.clone()).or_default();
                followed.desired += 1;
                followed.available += notes.counts;
                followed.missing = followed.desired - followed.available;
                followed.step(at);
            }
            let obstacles = if pod.active() && !pod.ready() { reason::obstacles(world, pod) } else { Vec::new() };
            causes.first_obstacles.extend(obstacles.into_iter().next().map(|why| (notes.owner.clone(), why)));
            if crashes(pod, world) {
                let message = "its containers exit again and again".to_owned();
                let why = Reason::NotReady { reason: "CrashLoopBackOff".to_owned(), message };
                causes.first_obstacles.entry(notes.owner.clone()).or_insert(why);
                *between_crashes.entry(notes.owner.clone()).or_default() += notes.counts;
            } else if notes.counts > 0 && is_on(pod, &causes.failed_before) {
                // Its status is stale: it goes with or without a change.
                *between_crashes.entry(notes.owner.clone()).or_default() += notes.counts;
            }
            if pod.node.is_none() {
                causes.waiting.insert(pod.meta.uid.to_string(), notes.owner.clone());
            }
            let has_place = notes.is_placed() && !is_on(pod, &causes.failed_before);
            *causes.placed.entry(notes.owner.clone()).or_default() += i64::from(has_place);
            causes.pods.insert(pod.meta.key(), notes);
        }
        let all = causes.workloads(follower);
        causes.initial = all.map(|(subject, followed)| (subject, (followed.desired, followed.available))).collect();
        for (owner, pods) in between_crashes {
            causes.initial.entry(owner.clone()).and_modify(|(_, available)| *available -= pods);
            causes.crashing.insert(owner);
        }
        let objects = [world.objects(Kind::Node), world.objects(Kind::Pod)].concat();
        let owners = pods_of_nodes(&objects).into_iter().map(|(pod, _)| Subject::owning(pod));
        causes.of_nodes = owners.filter(|owner| causes.others.contains_key(owner) && !owner.is_per_node()).collect();
        for kind in [Kind::Deployment, Kind::Service] {
            let objects = world.objects(kind).into_iter();
            causes.originals.extend(objects.map(|object| ((kind, object.meta().key()), object)));
        }
        causes.control_plane = ControlPlane::of(world, &causes.pods);
        causes.power(follower, world, at);
        causes
    }

    /// The follower's workloads and the others.
    pub(crate) fn workloads<'a>(&'a self, follower: &'a Follower) -> impl Iterator<Item = (Subject, &'a Followed)> {
        let own = follower.workloads.iter().map(|((kind, key), followed)| (Subject::new(kind.name(), key), followed));
        own.chain(self.others.iter().map(|(subject, followed)| (subject.clone(), followed)))
    }

    /// Handles a pod that was written or removed, after the follower has.
    pub(super) fn pod(&mut self, follower: &Follower, world: &World, key: Key, new: Option<&Arc<Object>>, at: Nanos) {
        let before = self.pods.remove(&key);
        let mut now = new.and_then(|object| PodNotes::of(follower, object, Some(at))).map(|(notes, _)| notes);
        if let Some(before) = &before {
            self.end_obstacles(before, at);
            if let Some(now) = &mut now {
                (now.owner, now.created) = (before.owner.clone(), before.created);
                now.warning = before.warning.clone().filter(|_| now.counts == 0);
            }
        }
        let Some(last) = now.as_ref().or(before.as_ref()) else { return };
        let Some(pod) = last.object.as_pod() else { return };
        if now.is_some() && pod.node.is_none() {
            self.waiting.insert(pod.meta.uid.to_string(), last.owner.clone());
        } else if !self.waiting.is_empty() && (now.is_none() || last.counts > 0) {
            self.waiting.remove(&pod.meta.uid.to_string());
        }
        let was_active = before.as_ref().and_then(|before| before.object.as_pod()).is_some_and(Pod::active);
        let leaves = was_active && (now.is_none() || !pod.active());
        let loss = if leaves && !last.lost { loss(pod, now.is_none()) } else { None };
        if let Some(followed) = self.others.get_mut(&last.owner) {
            let counts = |notes: &Option<PodNotes>| notes.as_ref().map_or(0, |notes| notes.counts);
            followed.available += counts(&now) - counts(&before);
            // A pod that has done its work is not missing.
            followed.desired -= i64::from(leaves && loss.is_none() && pod.status.phase == Phase::Succeeded);
            followed.step(at);
        }
        let was_due = |loss: &Reason| matches!(loss, Reason::Disrupted { .. }) && is_on(pod, &self.failed_before);
        if let Some(loss) = loss.filter(|loss| last.created.is_some() || !was_due(loss)) {
            self.notes.entry(last.owner.clone()).or_default().losses.insert(loss);
        }
        if let Some(mut now) = now {
            now.find_obstacles(world, at);
            self.pods.insert(key, now);
        }
    }

    fn end_obstacles(&mut self, pod: &PodNotes, at: Nanos) {
        for obstacle in &pod.obstacles {
            let notes = self.notes.entry(pod.owner.clone()).or_default();
            *notes.delays.entry(obstacle.clone()).or_default() += at - pod.since;
        }
    }

    /// Handles an event that was written.
    pub(super) fn event(&mut self, follower: &Follower, world: &World, event: &EventObject, at: Nanos) {
        let key = Key { namespace: event.regarding.namespace.clone(), name: event.regarding.name.clone() };
        let message = event.message.trim_start_matches("(combined from similar events): ");
        match &*event.reason {
            "FailedCreate" => {
                let owner = follower.sets.get(&key).filter(|_| event.regarding.kind == Kind::ReplicaSet);
                let (kind, key) = owner.cloned().flatten().unwrap_or((event.regarding.kind, key));
                let refusal = Reason::not_created(&key.namespace, message);
                self.notes.entry(Subject::new(kind.name(), &key)).or_default().refusal = Some(refusal);
            }
            "SuccessfulRescale" => {
                let Some(autoscaler) = world.object(event.regarding.kind, &key) else { return };
                let target = &json::to_json(&autoscaler)["spec"]["scaleTargetRef"];
                let size = message.strip_prefix("New size: ").and_then(|rest| rest.split(';').next()?.parse().ok());
                if let (Some(kind), Some(name), Some(size)) = (target["kind"].as_str(), target["name"].as_str(), size) {
                    let reason = Reason::Autoscaler { autoscaler: reason::place(&key), message: message.to_owned() };
                    let notes = self.notes.entry(Subject::new(kind, &Key::new(&key.namespace, name))).or_default();
                    notes.rescales.push((at, size, reason));
                }
            }
            "Preempted" => {
                let uid = message.strip_prefix("Preempted by pod ").and_then(|rest| rest.split(' ').next());
                if let (Some(by), Some(victim)) = (uid.and_then(|uid| self.waiting.get(uid)), self.pods.get(&key)) {
                    let preempted = Reason::Preempted { by: [by.clone()].into() };
                    self.notes.entry(victim.owner.clone()).or_default().losses.insert(preempted);
                }
            }
            warning if WARNINGS.contains(&warning) && event.regarding.kind == Kind::Pod => {
                let Some(mut pod) = self.pods.remove(&key) else { return };
                self.end_obstacles(&pod, at);
                pod.warning = Some(Reason::NotReady { reason: warning.to_owned(), message: message.to_owned() });
                pod.find_obstacles(world, at);
                self.pods.insert(key, pod);
            }
            _ => {}
        }
    }

    /// Handles nodes that have lost or gained power, after the follower has.
    pub(super) fn power(&mut self, follower: &Follower, world: &World, at: Nanos) {
        for key in follower.powerless.iter().filter_map(|node| follower.on_node.get(node)).flatten() {
            let Some(notes) = self.pods.get_mut(key) else { continue };
            if notes.lost || !follower.pods.get(key).is_some_and(|seen| seen.lost) {
                continue;
            }
            notes.lost = true;
            let counted = std::mem::take(&mut notes.counts);
            if let Some(followed) = self.others.get_mut(&notes.owner) {
                followed.available -= counted;
                followed.step(at);
            }
            if let Some(pod) = notes.object.as_pod().filter(|pod| pod.active()) {
                let losses = &mut self.notes.entry(notes.owner.clone()).or_default().losses;
                losses.insert(Reason::NodeLost { nodes: pod.node.iter().map(ToString::to_string).collect() });
                losses.extend(reason::toleration(pod).into_iter().chain(reason::volume(world, pod)));
            }
        }
        self.lost_nodes.extend(follower.powerless.iter().cloned());
        let plane = &mut self.control_plane;
        let lost: BTreeSet<String> = plane.nodes.intersection(&follower.powerless).map(ToString::to_string).collect();
        plane.followed.available = plane.followed.desired - lost.len() as i64;
        plane.followed.step(at);
        if !lost.is_empty() {
            self.notes.entry(Subject::control_plane()).or_default().losses.insert(Reason::NodeLost { nodes: lost });
        }
    }

    /// Handles what a command that has failed wrote to standard error. Only drains matter.
    pub(super) fn command_failed(&mut self, on_node: &BTreeMap<Name, BTreeSet<Key>>, world: &World, stderr: &str) {
        let failures = stderr.lines().filter_map(|line| line.strip_prefix("error: unable to drain node \""));
        for (node, error) in failures.filter_map(|rest| rest.split_once("\" due to error: ")) {
            let failed = || Reason::DrainFailed { message: error.trim_end_matches(", continuing command...").into() };
            let known = self.unevicted.len();
            let pods =
                on_node.get(&Name::from(node)).into_iter().flatten().filter_map(|key| self.pods.get_key_value(key));
            for (key, notes) in pods.filter(|(_, notes)| !notes.owner.is_per_node()) {
                let Some(pod) = notes.object.as_pod() else { continue };
                let reason = match pod.meta.deleting() {
                    true if notes.lost || is_on(pod, &self.failed_before) => {
                        Reason::NodeLost { nodes: [node.to_owned()].into() }
                    }
                    true => {
                        let grace_seconds = pod.spec.api.termination_grace_period_seconds.unwrap_or_default();
                        Reason::Terminating { grace_seconds }
                    }
                    false => reason::budgets_against(world, pod).unwrap_or_else(failed),
                };
                let (node, owner) = (node.to_owned(), notes.owner.clone());
                self.unevicted.push(Unevicted { node, pod: Some(key.clone()), owner, reason });
            }
            if self.unevicted.len() == known {
                let owner = Subject::new("Node", &Key::new("", node));
                self.unevicted.push(Unevicted { node: node.to_owned(), pod: None, owner, reason: failed() });
            }
        }
    }
}

fn is_on(pod: &Pod, nodes: &BTreeSet<Name>) -> bool {
    pod.node.as_ref().is_some_and(|node| nodes.contains(node))
}

/// Whether a pod is in a crash loop, although it may be ready for the moment. A container that ran when the cluster was
/// saved goes on running, whatever it did before.
fn crashes(pod: &Pod, world: &World) -> bool {
    let (begun, now) = (world.setup().wall(Instant::START), world.setup().wall(world.now()));
    let mut restarted = pod.status.containers.iter().filter(|container| container.restarts >= CRASH_LOOP.0);
    pod.active()
        && restarted.any(|container| match (&container.state, &container.last) {
            _ if !container.ready => true,
            (
                ContainerState::Running { started },
                Some(ContainerState::Terminated { started: before, finished, .. }),
            ) => {
                let has_recovered = now > *started + finished.since(*before) + RECOVERY;
                *started > begun && !has_recovered && *finished < *before + CRASH_LOOP.1
            }
            _ => false,
        })
}

/// Why a pod that was active is no longer; `None` if it has done its work.
fn loss(pod: &Pod, is_removed: bool) -> Option<Reason> {
    let disruption = pod.condition("DisruptionTarget").filter(|condition| condition.holds());
    match disruption.map(|condition| (&*condition.reason, condition.message.to_string())) {
        Some(("EvictionByEvictionAPI", _)) => {
            Some(Reason::Evicted { nodes: pod.node.iter().map(ToString::to_string).collect() })
        }
        Some(("PreemptionByScheduler", _)) => Some(Reason::Preempted { by: BTreeSet::new() }),
        Some((_, message)) => Some(Reason::Disrupted { message }),
        None => (is_removed || pod.meta.deleting()).then_some(Reason::Deleted),
    }
}

impl PodNotes {
    /// The notes without obstacles, and whether the follower counts the pod.
    fn of(follower: &Follower, object: &Arc<Object>, created: Option<Nanos>) -> Option<(Self, bool)> {
        let pod = object.as_pod()?;
        let seen = follower.pods.get(&pod.meta.key())?;
        let workload = seen.workload.as_ref().filter(|workload| follower.workloads.contains_key(workload));
        let notes = PodNotes {
            owner: workload.map_or_else(|| Subject::owning(pod), |(kind, key)| Subject::new(kind.name(), key)),
            object: object.clone(),
            created,
            obstacles: Vec::new(),
            since: 0,
            warning: None,
            counts: seen.counts(),
            lost: seen.lost,
        };
        Some((notes, workload.is_some()))
    }

    pub(crate) fn is_placed(&self) -> bool {
        self.object.as_pod().is_some_and(|pod| pod.active() && pod.node.is_some())
    }

    fn find_obstacles(&mut self, world: &World, at: Nanos) {
        let waits = |pod: &&Pod| !pod.ready() && !pod.meta.deleting() && pod.status.phase != Phase::Succeeded;
        self.since = at;
        self.obstacles.clear();
        if let Some(pod) = self.object.as_pod().filter(waits).filter(|_| !self.lost) {
            self.obstacles = reason::obstacles(world, pod);
            if self.obstacles.is_empty() {
                self.obstacles.extend(self.warning.clone());
            }
        }
    }
}

impl ControlPlane {
    fn of(world: &World, pods: &BTreeMap<Key, PodNotes>) -> Self {
        let hosts = |name: &str| -> BTreeSet<Name> {
            let all = pods.values().filter(|pod| pod.owner.kind == reason::STATIC_POD && pod.owner.name == name);
            all.filter_map(|pod| pod.object.as_pod()?.node.clone()).collect()
        };
        let mut nodes = hosts("kube-apiserver");
        // Unless the pods show that etcd is elsewhere, it is on these nodes, and needs most of them.
        let has_etcd = nodes.is_empty() || !hosts("etcd").is_empty();
        let labelled = |node: &Arc<Object>| crate::clouds::is_control_plane(&node.meta().labels);
        nodes.extend(world.objects(Kind::Node).into_iter().filter(labelled).map(|node| node.meta().name.clone()));
        let desired = nodes.len() as i64;
        let needed = if has_etcd { desired / 2 + 1 } else { 1 };
        ControlPlane { nodes, needed, followed: Followed { desired, ..Followed::default() } }
    }
}
