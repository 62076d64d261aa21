//! Follows the drains of nodes: whether they make progress, and which pods stay and why.

use std::collections::{BTreeMap, BTreeSet};

use wavetank_engine::kernel::{Duration, Instant};
use wavetank_engine::objects::{Key, Kind, ObjectMeta, Pod, Uid};
use wavetank_reports::account::{Reason, Removal, Subject};

use super::follower::baseline::{Baseline, Unevicted};
use super::observer::ObservedPod;
use super::{Nanos, Session};
use crate::duration;
use crate::spec::drain::DrainSpec;

pub(super) const SECOND: Nanos = 1_000_000_000;
pub(super) const MINUTE: Nanos = 60 * SECOND;
/// A drain without progress for so long is stuck. It is the default of a Deployment's `progressDeadlineSeconds`.
pub(super) const STUCK: Nanos = 10 * MINUTE;
/// Maximum time for which a stuck drain waits for its timeout. Days of retries would change nothing.
const MAX_IDLE: Nanos = 60 * MINUTE;
/// Maximum time for a drain without a timeout.
const MAX_TIME: Nanos = 24 * 60 * MINUTE;
/// So much of a grace period counts as progress. kubectl asks for the pod in each of its seconds. [s]
pub(super) const MAX_GRACE: u64 = 7_200;
/// A pod that is older and not ready is not just starting.
const MAX_START: Duration = Duration::from_secs(3_600);

/// Drains that have begun at the same time. They share their progress, as they may wait for the same budget.
#[derive(Clone, Debug)]
pub struct Drains {
    spec: DrainSpec,
    began: Nanos,
    /// The pods that have to go. A StatefulSet's pod may be back under its name, but has another uid then.
    pods: BTreeMap<Key, Uid>,
    /// Those of them that were still there at the last look.
    remaining: usize,
    last_progress: Option<Nanos>,
    /// The number of pods that earlier drains have given up on.
    earlier: usize,
}

/// A drain that has left no pod behind.
pub struct FinishedDrain<'a> {
    pub node: &'a str,
    pub began: Nanos,
    pub ended: Nanos,
    /// The workload of the last pod to leave; `None` if the node was empty.
    pub last: Option<&'a Subject>,
}

impl Session {
    /// The last drain of each node.
    pub fn list_finished_drains(&self) -> impl Iterator<Item = FinishedDrain<'_>> {
        let failed = self.following.unevicted.iter().chain(&self.following.kept_nodes);
        let failed = BTreeSet::from_iter(failed.map(|one| one.node.as_str()));
        self.observer.drains.iter().filter(move |(node, _)| !failed.contains(node.as_str())).map(|(node, drain)| {
            let ended = drain.last.map(|(_, at)| at).max(drain.began).unwrap_or(drain.watched_since);
            let last = drain.last.map(|(workload, _)| &self.observer.account.workloads[workload].subject);
            FinishedDrain { node, began: drain.began.unwrap_or(ended), ended, last }
        })
    }

    pub fn list_kept_nodes(&self) -> &[Unevicted] {
        &self.following.kept_nodes
    }
}

impl Drains {
    pub fn begin(session: &mut Session, nodes: &[&str], spec: DrainSpec) -> Self {
        let mut pods = BTreeMap::new();
        for node in nodes {
            let earlier = pods.len();
            for key in session.observer.pods_on(node) {
                let observed = session.observer.pod(&key);
                let is_chosen = spec.only_label.is_none_or(|label| observed.pod().meta.labels.contains_key(label));
                if is_chosen && !session.observer.owner_of(observed).is_per_node() {
                    pods.insert(key, observed.pod().meta.uid);
                }
            }
            session.observer.watch_drain(node, pods.len() - earlier);
            session.observer.begin_drain(node, session.now());
        }

        let earlier = session.following.unevicted.len();
        Drains { spec, began: session.now(), remaining: pods.len(), pods, last_progress: None, earlier }
    }

    /// When to give up, unless there is progress before.
    pub fn deadline(&self) -> Nanos {
        let patience = if self.spec.timeout.is_some() { MAX_IDLE } else { STUCK };
        let stuck = self.last_progress.unwrap_or(self.began) + patience;
        stuck.min(self.began.saturating_add(self.spec.timeout.unwrap_or(MAX_TIME)))
    }

    /// Notes progress: a pod has gone, is within its grace period, or waits for one of its workload that is starting.
    pub fn look(&mut self, session: &Session) {
        let now = session.world.setup().wall(session.world.now());
        let remaining = Vec::from_iter(self.left(session));
        let waiting = BTreeSet::from_iter(remaining.iter().map(|observed| observed.workload));

        let is_stopping = |pod: &Pod| {
            let Some(deletion) = &pod.meta.deletion else { return false };
            let unwaited = deletion.grace.unsigned_abs().saturating_sub(MAX_GRACE);
            now < deletion.at && deletion.at.since(now).as_nanos() / SECOND >= unwaited
        };
        let is_starting = |pod: &Pod| is_starting(pod, now) && self.pods.get(&pod.meta.key()) != Some(&pod.meta.uid);
        let siblings = || session.observer.pods_of(|workload| waiting.contains(&workload));
        let has_progress = remaining.len() < self.remaining
            || remaining.iter().any(|observed| is_stopping(observed.pod()))
            || !waiting.is_empty() && siblings().any(|(_, observed)| is_starting(observed.pod()));

        self.remaining = remaining.len();
        if has_progress {
            self.last_progress = Some(session.now());
        }
    }

    /// The running pods of a node that refuse to be evicted.
    pub fn protected_pods(&self, session: &Session, node: &str) -> Vec<Key> {
        if self.spec.protected_by.is_none() {
            return Vec::new();
        }
        let pods = self.left_on(session, node).map(|(_, observed)| observed.pod());
        pods.filter(|pod| self.is_protected(pod)).map(|pod| pod.meta.key()).collect()
    }

    /// Whether the annotation keeps a node from being drained at all; if so, notes who has it.
    pub fn skips(&self, session: &mut Session, node: &str) -> bool {
        let key = Key::new("", node);
        if session.world.object(Kind::Node, &key).is_some_and(|object| self.has_annotation(object.meta())) {
            let owner = Subject::new("Node", &key);
            let kept = Unevicted { node: node.to_owned(), pod: None, owner, reason: self.protection() };
            note_unevicted(session, vec![kept]);
            return true;
        }

        let protected = self.protected_pods(session, node);
        if protected.is_empty() || self.spec.force {
            return false;
        }
        let mut staying = self.staying(session, node);
        staying.retain(|one| one.pod.as_ref().is_some_and(|pod| protected.contains(pod)));
        note_unevicted(session, staying);
        true
    }

    /// Notes the pods on which the drain of a node has failed.
    pub fn give_up(&self, session: &mut Session, node: &str) {
        let mut staying = self.staying(session, node);
        if staying.is_empty() {
            let owner = Subject::new("Node", &Key::new("", node));
            staying.push(Unevicted { node: node.to_owned(), pod: None, owner, reason: self.out_of_time() });
        }
        note_unevicted(session, staying);
    }

    /// Notes why the remaining pods of a node are about to be deleted.
    pub fn force(&self, session: &mut Session, node: &str) {
        let after = self.spec.timeout.map(|time| format!(" after {}", duration::text(time))).unwrap_or_default();
        let mut removal = Removal::default();
        removal.at = session.now();
        removal.node = Some(node.to_owned());

        for one in self.staying(session, node) {
            let pod = one.pod.expect("only pods stay");
            let reason = Reason::Disrupted { message: format!("deleted by force{after}, as {}", one.reason.brief()) };
            let workload = session.observer.pod(&pod).workload;
            session.observer.account.workloads[workload].removals.entry(reason).or_default().push(removal.clone());
        }
    }

    /// Forgets that kubectl has failed on a node whose pods were deleted after all.
    pub fn forget_failure(&self, session: &mut Session, node: &str) {
        let all = &mut session.following.unevicted;
        let own = all.split_off(self.earlier.min(all.len()));
        all.extend(own.into_iter().filter(|one| one.node != node));
    }

    /// The pods that have to go, and are still there.
    fn left<'a>(&'a self, session: &'a Session) -> impl Iterator<Item = &'a ObservedPod> {
        self.pods.iter().filter_map(|(key, uid)| session.observer.find_pod(key).filter(|it| it.pod().meta.uid == *uid))
    }

    fn left_on<'a>(
        &'a self,
        session: &'a Session,
        node: &'a str,
    ) -> impl Iterator<Item = (&'a Subject, &'a ObservedPod)> {
        let here = self.left(session).filter(move |observed| observed.pod().node.as_deref() == Some(node));
        here.map(|observed| (session.observer.owner_of(observed), observed))
    }

    fn staying(&self, session: &Session, node: &str) -> Vec<Unevicted> {
        let unfollowed = Baseline::default();
        let baseline = session.following.baseline.as_deref().unwrap_or(&unfollowed);

        let reason = |observed: &ObservedPod| {
            if self.is_protected(observed.pod()) {
                return self.protection();
            }
            match baseline.why_it_stays(&session.world, observed, node) {
                Some(Reason::Budget { .. }) if self.was_moving(session, observed) => self.out_of_time(),
                reason => reason.unwrap_or_else(|| self.out_of_time()),
            }
        };
        let unevicted = |(owner, observed): (&Subject, &ObservedPod)| Unevicted {
            node: node.to_owned(),
            pod: Some(observed.pod().meta.key()),
            owner: owner.clone(),
            reason: reason(observed),
        };
        self.left_on(session, node).map(unevicted).collect()
    }

    /// Whether a pod's budget only made it wait for its turn: others of its workload were moved until the end.
    fn was_moving(&self, session: &Session, observed: &ObservedPod) -> bool {
        let since = session.now().saturating_sub(STUCK).max(self.began);
        let removals = &session.observer.account.workloads[observed.workload].removals;
        let evictions = removals.iter().filter(|(reason, _)| matches!(reason, Reason::Evicted { .. }));
        let mut siblings = session.observer.pods_of(|workload| workload == observed.workload);

        evictions.flat_map(|(_, all)| all).any(|removal| removal.at >= since)
            && siblings.all(|(_, other)| other.pod().node.is_some())
    }

    fn is_protected(&self, pod: &Pod) -> bool {
        pod.active() && self.has_annotation(&pod.meta)
    }

    fn has_annotation(&self, meta: &ObjectMeta) -> bool {
        self.spec.protected_by.as_deref().is_some_and(|name| meta.annotation(name) == Some("true"))
    }

    fn protection(&self) -> Reason {
        let name = self.spec.protected_by.as_deref().expect("only an annotation protects");
        Reason::Disrupted { message: format!("it has the annotation {name}") }
    }

    fn out_of_time(&self) -> Reason {
        let message = match self.spec.timeout {
            Some(timeout) => format!("the drain takes longer than its {}", duration::text(timeout)),
            None => "the drain does not finish".to_owned(),
        };
        Reason::Disrupted { message }
    }
}

/// Whether a pod has a node, and is on its way to being ready.
pub(super) fn is_starting(pod: &Pod, wall: Instant) -> bool {
    let is_new = pod.restarts() == 0 && wall < pod.meta.created + MAX_START;
    is_new && pod.active() && pod.node.is_some() && !pod.ready()
}

pub(super) fn note_unevicted(session: &mut Session, staying: Vec<Unevicted>) {
    let now = session.now();
    for (pod, reason) in staying.iter().filter_map(|one| Some((one.pod.as_ref()?, one.reason.clone()))) {
        let workload = session.observer.pod(pod).workload;
        session.observer.account.workloads[workload].failed_evictions.entry(reason).or_default().push(now);
    }
    if session.following.baseline.is_some() {
        session.following.unevicted.extend(staying);
    }
}
