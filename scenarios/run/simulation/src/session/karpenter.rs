//! Follows Karpenter while it replaces or consolidates nodes: whether it makes progress, and which nodes stay and why.

use std::collections::{BTreeMap, BTreeSet};

use wavetank_engine::autoscaler::karpenter::{self, DO_NOT_DISRUPT, Mark, Memory, Obstacle, Refusal};
use wavetank_engine::kernel::Instant;
use wavetank_engine::objects::{Key, Kind};
use wavetank_reports::account::{Reason, Subject};

use super::draining::{Drains, MAX_GRACE, MINUTE, SECOND, STUCK, is_starting, note_unevicted};
use super::follower::baseline::Unevicted;
use super::observer::obstacles;
use super::{Nanos, Session};
use crate::spec::drain::DrainSpec;

/// The longest wait for a schedule or a time limit to end. Budgets with a schedule repeat weekly at most.
const MAX_WAIT: Nanos = 7 * 24 * 60 * MINUTE;
/// Time between two looks while something happens. It is the period of Karpenter.
const LOOK: Nanos = 10 * SECOND;

/// Nodes that were marked together.
#[derive(Clone, Debug)]
pub struct Disruption {
    mark: Mark,
    nodes: Vec<String>,
    began: Nanos,
    last_progress: Nanos,
    /// Of the last look: the nodes that were being removed, each with the number of its pods.
    removals: Vec<(String, usize)>,
}

/// What Karpenter knows and has done in a session.
pub struct Karpenter<'a> {
    session: &'a Session,
}

impl<'a> Karpenter<'a> {
    pub fn of(session: &'a Session) -> Self {
        Karpenter { session }
    }

    /// `None` if the cluster has no Karpenter.
    pub fn read_memory(&self) -> Option<Memory> {
        let is_it =
            |spec: &wavetank_engine::custom::CustomSpec| *spec.name == *karpenter::NAME && spec.program.is_some();
        let controller = self.session.world.custom_controllers().iter().find(|controller| is_it(controller.spec()))?;
        Some(Memory::read(controller.memory()))
    }

    /// Why Karpenter has no node for the workloads whose pods wait, or keep a node from being replaced.
    pub fn list_node_refusals(&self) -> BTreeMap<Subject, Refusal> {
        let mut all = self.session.judging().refused.clone();
        let Some(mut memory) = self.read_memory() else { return all };
        for obstacle in memory.kept.into_values() {
            if let Obstacle::NoNode { pod, refusal } = obstacle {
                memory.refused.insert(pod, refusal);
            }
        }
        for (pod, refusal) in memory.refused {
            if let Some(owner) = pod.split_once('/').and_then(|pod| self.find_owner(pod)) {
                all.insert(owner.clone(), refusal);
            }
        }
        all
    }

    /// The workload of a pod that exists.
    pub fn find_owner(&self, (namespace, name): (&str, &str)) -> Option<&'a Subject> {
        Some(self.session.observer.owner_of(self.session.observer.find_pod(&Key::new(namespace, name))?))
    }

    /// What Karpenter has waited for the longest, and how long.
    pub fn find_longest_wait(&self) -> Option<(&'a str, Nanos)> {
        self.session.following.waits.iter().map(|(text, time)| (text.as_str(), *time)).max_by_key(|(_, time)| *time)
    }

    fn has_node(&self, name: &str) -> bool {
        self.session.world.object(Kind::Node, &Key::new("", name)).is_some()
    }
}

impl Disruption {
    pub fn begin(session: &mut Session, nodes: &[&str], mark: Mark) -> Self {
        // A node may get more pods before its turn, and none after it.
        nodes.iter().for_each(|node| session.observer.watch_drain(node, usize::MAX));
        let nodes = nodes.iter().map(|node| (*node).to_owned()).collect();
        let now = session.now();
        Disruption { mark, nodes, began: now, last_progress: now, removals: Vec::new() }
    }

    /// Notes what has happened, and returns when to look again; `None` if nothing more will happen.
    pub fn look(&mut self, session: &mut Session) -> Option<Nanos> {
        let memory = Karpenter::of(session).read_memory()?;
        let next = self.find_next_look(session, &memory)?;
        let awaited =
            self.list_awaited(&memory).min_by_key(|obstacle| obstacle.find_end()).filter(|_| !memory.is_busy());
        if let Some(obstacle) = awaited {
            let subject = obstacle
                .find_pod()
                .and_then(|pod| Karpenter::of(session).find_owner(pod))
                .map(|owner| format!("a pod of {owner}"));
            let text = format!("{}, as {obstacle}", subject.as_deref().unwrap_or("a node"));
            *session.following.waits.entry(text).or_default() += next - session.now();
        }
        Some(next)
    }

    /// A consolidation that a schedule forbids now is better reported than waited for.
    fn list_awaited<'a>(&'a self, memory: &'a Memory) -> impl Iterator<Item = &'a Obstacle> {
        let ending = memory.kept.values().filter(|obstacle| obstacle.find_end().is_some());
        ending.filter(|obstacle| self.mark == Mark::Drifted || !matches!(obstacle, Obstacle::Closed { .. }))
    }

    fn find_next_look(&mut self, session: &mut Session, memory: &Memory) -> Option<Nanos> {
        let now = session.now();
        let to_time =
            |session: &Session, at: Instant| now + at.max(session.world.now()).since(session.world.now()).as_nanos();
        let mut removals = Vec::new();
        for (node, removal) in memory.list_removals() {
            removals.push((node.to_owned(), session.observer.pods_on(node).len()));
            if let Some(began) = removal.drain_began {
                let age = session.world.now().since(Instant::from_nanos(began)).as_nanos();
                session.observer.begin_drain(node, now.saturating_sub(age));
            }
        }
        if removals != self.removals {
            (self.removals, self.last_progress) = (removals, now);
        }
        // The replacement of a consolidated node may be consolidated in turn.
        let is_over =
            self.removals.is_empty() && (self.mark == Mark::Drifted || !memory.is_busy() && memory.kept.is_empty());
        if is_over && !self.nodes.iter().any(|node| Karpenter::of(session).has_node(node))
            || now >= self.began + MAX_WAIT
        {
            return None;
        }
        if now < self.last_progress + STUCK {
            return Some(now + LOOK);
        }
        if self.has_moving_pods(session) {
            self.last_progress = now;
            return Some(now + LOOK);
        }

        let deadlines = memory.list_removals().filter_map(|(_, removal)| removal.deadline).map(Instant::from_nanos);
        let ends = self
            .list_awaited(memory)
            .filter_map(Obstacle::find_end)
            .chain(deadlines)
            .filter(|end| *end > session.world.now());
        let next = to_time(session, ends.min()?);
        self.last_progress = next;
        (next < self.began + MAX_WAIT).then_some(next)
    }

    /// Whether a pod is within its grace period on a node that is drained, or one is starting anywhere.
    fn has_moving_pods(&self, session: &Session) -> bool {
        let wall = session.world.setup().wall(session.world.now());
        let drained = BTreeSet::from_iter(self.removals.iter().map(|(node, _)| node.as_str()));
        session.observer.pods().map(|(_, observed)| observed.pod()).any(|pod| {
            let is_stopping = pod.meta.deletion.is_some_and(|it| wall < it.at && it.grace.unsigned_abs() <= MAX_GRACE);
            is_starting(pod, wall) || is_stopping && pod.node.as_deref().is_some_and(|node| drained.contains(node))
        })
    }

    /// Notes why nodes are still there, and returns those that are gone.
    pub fn end(self, session: &mut Session) -> Vec<String> {
        let memory = Karpenter::of(session).read_memory().expect("only Karpenter disrupts");
        // Karpenter forgets its reasons once the marks are taken off.
        session.judging_mut().refused = Karpenter::of(session).list_node_refusals();
        let (left, gone): (Vec<String>, Vec<String>) =
            self.nodes.into_iter().partition(|node| Karpenter::of(session).has_node(node));
        for (node, _) in memory.list_removals() {
            let spec = DrainSpec { protected_by: Some(DO_NOT_DISRUPT.to_owned()), ..DrainSpec::default() };
            Drains::begin(session, &[node], spec).give_up(session, node);
        }
        for node in left.into_iter().filter(|node| memory.find_removal(node).is_none()) {
            let obstacle = memory.kept.get(&node).unwrap_or(&Obstacle::Unsettled);
            let kept = describe_kept(session, node, obstacle);
            // A node that waits for its turn is held up by another, which is reported.
            let is_queued = matches!(obstacle, Obstacle::Queued { .. }) && memory.list_removals().next().is_some();
            if self.mark == Mark::Drifted && !is_queued {
                note_unevicted(session, vec![kept.clone()]);
            }
            session.following.kept_nodes.push(kept);
        }
        gone
    }
}

fn describe_kept(session: &Session, node: String, obstacle: &Obstacle) -> Unevicted {
    let message = Reason::Disrupted { message: obstacle.to_string() };
    let pod = obstacle.find_pod().and_then(|(namespace, name)| session.observer.find_pod(&Key::new(namespace, name)));
    let Some(observed) = pod else {
        return Unevicted { owner: Subject::new("Node", &Key::new("", &node)), node, pod: None, reason: message };
    };
    let is_budget = matches!(obstacle, Obstacle::Budget { .. } | Obstacle::SeveralBudgets { .. });
    let reason = obstacles::budgets_against(&session.world, observed.pod()).filter(|_| is_budget).unwrap_or(message);
    Unevicted { node, pod: Some(observed.pod().meta.key()), owner: session.observer.owner_of(observed).clone(), reason }
}
