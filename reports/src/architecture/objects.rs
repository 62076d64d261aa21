//! Follows pods, nodes and workloads through the trace, to say what each write has changed.

use std::collections::BTreeMap;

use objects::{Key, Kind, Name, Phase};
use protocol::trace::note::{self, Change, PodStep};

use super::cluster::{Home, Node, Pod, Update};
use super::journal::Journal;
use super::step::Effect;
use crate::from_trace::pods::state_of;
use crate::meanings::PodState;

#[derive(Clone, Debug, Default)]
pub(super) struct Objects {
    pods: BTreeMap<Key, Followed>,
    created: u32,
    nodes: BTreeMap<u32, Node>,
    replicas: BTreeMap<(Kind, Key), i32>,
}

#[derive(Clone, Debug)]
struct Followed {
    /// As the API server has it.
    known: note::PodState,
    shown: Pod,
    /// The last thing that its kubelet has done.
    work: Option<PodStep>,
    /// The record of the last step that has brought it further.
    last: u64,
}

impl Followed {
    fn state(&self) -> PodState {
        let stored = state_of(self.known, self.work == Some(PodStep::PullStarted), self.work.is_some());
        // The kubelet knows these before the API server does.
        match (stored, self.work) {
            (PodState::ContainerCreating, Some(PodStep::ContainerStarted)) => PodState::RunningNotReady,
            (PodState::ContainerCreating, Some(PodStep::PullFailed)) => PodState::BackOff,
            (PodState::Ready, Some(PodStep::ContainerExited)) => PodState::RunningNotReady,
            _ => stored,
        }
    }
}

impl Objects {
    /// Adds a pod that existed before the first record.
    pub fn start_with(&mut self, key: &Key, node: &str, known: note::PodState, journal: &mut Journal) {
        self.created += 1;
        let shown = Pod { number: self.created, home: home(node, journal), state: state_of(known, false, false) };
        self.pods.insert(key.clone(), Followed { known, shown, work: None, last: 0 });
        journal.learn(&Update::Pod(key.clone(), Some(shown)));
    }

    /// What a write has changed, and what that changes in the picture.
    pub fn written(
        &mut self,
        object: &(Kind, Key),
        change: &Change,
        journal: &mut Journal,
    ) -> (Effect, Option<Update>) {
        let (kind, key) = object;
        match change {
            Change::Created => (Effect::Created, None),
            Change::Modified => (Effect::Changed, None),
            Change::Deleted => (Effect::Deleted, self.deleted(*kind, key, journal)),
            Change::Workload { created, replicas } => match self.replicas.insert(object.clone(), *replicas) {
                _ if *created => (Effect::Created, None),
                Some(before) if before != *replicas => (Effect::Replicas(*replicas), None),
                _ => (Effect::Changed, None),
            },
            Change::Node { created, condition, schedulable } => {
                let node = Node::stored(*condition, *schedulable);
                self.node(key, *created, node, journal)
            }
            Change::Pod { created, state, node, .. } => self.pod(key, *created, *state, node, journal),
        }
    }

    fn deleted(&mut self, kind: Kind, key: &Key, journal: &Journal) -> Option<Update> {
        match kind {
            Kind::Pod => self.pods.remove(key).map(|_| Update::Pod(key.clone(), None)),
            Kind::Node => {
                let number = journal.roster.node(&key.name)?;
                self.nodes.insert(number, Node::ABSENT);
                Some(Update::Node(number, Node::ABSENT))
            }
            _ => self.replicas.remove(&(kind, key.clone())).and(None),
        }
    }

    fn node(&mut self, key: &Key, is_new: bool, now: Node, journal: &mut Journal) -> (Effect, Option<Update>) {
        let Some(number) = journal.roster.node(&key.name) else {
            return (if is_new { Effect::Created } else { Effect::Changed }, None);
        };
        let before = self.nodes.insert(number, now);
        if is_new && before.is_none() {
            journal.learn(&Update::Node(number, Node::ABSENT));
        }
        let before = before.unwrap_or(journal.start.node(number));
        let effect = match () {
            () if is_new => Effect::Created,
            () if now.is_ready != before.is_ready => Effect::NodeReady(now.is_ready),
            () if now.is_cordoned != before.is_cordoned => Effect::Cordoned(now.is_cordoned),
            () => return (Effect::Changed, None),
        };
        (effect, Some(Update::Node(number, now)))
    }

    fn pod(
        &mut self,
        key: &Key,
        is_new: bool,
        known: note::PodState,
        node: &Name,
        journal: &mut Journal,
    ) -> (Effect, Option<Update>) {
        if !is_new && !self.pods.contains_key(key) {
            // It existed before the first record, in a state of which the trace says nothing.
            journal.lacks_pods = true;
        }
        let home = home(node, journal);
        let Some(pod) = self.pods.get_mut(key).filter(|_| !is_new) else {
            self.created += 1;
            let shown = Pod { number: self.created, home, state: state_of(known, false, false) };
            self.pods.insert(key.clone(), Followed { known, shown, work: None, last: 0 });
            let effect = if is_new { Effect::Created } else { Effect::Pod(shown.state) };
            return (effect, Some(Update::Pod(key.clone(), Some(shown))));
        };
        let before = std::mem::replace(&mut pod.known, known);
        if before == known {
            return (Effect::Changed, None);
        }
        if known.phase != Phase::Pending || known.failing {
            pod.work = None;
        }
        let stored = state_of(known, false, pod.work.is_some());
        let effect = match () {
            () if known.bound && !before.bound => Effect::Bound(node.clone()),
            () if known.deleting && before.deleting => return (Effect::Changed, None),
            () => Effect::Pod(stored),
        };
        pod.shown = Pod { home, state: pod.state(), ..pod.shown };
        (effect, Some(Update::Pod(key.clone(), Some(pod.shown))))
    }

    /// What the work of a kubelet changes in the picture.
    pub fn worked(&mut self, key: &Key, step: PodStep) -> Option<Update> {
        let pod = self.pods.get_mut(key).filter(|_| step != PodStep::Seen)?;
        pod.work = Some(step);
        let before = pod.shown.state;
        pod.shown.state = pod.state();
        (pod.shown.state != before).then(|| Update::Pod(key.clone(), Some(pod.shown)))
    }

    /// The record of the last step that has brought a pod further; 0: none.
    pub fn last_step(&self, key: &Key) -> u64 {
        self.pods.get(key).map_or(0, |pod| pod.last)
    }

    pub fn note_step(&mut self, key: &Key, record: u64) {
        if let Some(pod) = self.pods.get_mut(key) {
            pod.last = pod.last.max(record);
        }
    }
}

fn home(node: &str, journal: &Journal) -> Home {
    if node.is_empty() { Home::NoNode } else { journal.roster.node(node).map_or(Home::Elsewhere, Home::Node) }
}
