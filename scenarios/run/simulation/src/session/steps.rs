//! Selects the steps that the page of a run shows from the trace, and puts them into words.
//!
//! Requests, reconciles and the work of etcd lie between them. Each step's cause is the nearest earlier step in its
//! chain of causes, so that one can walk from a running container back to the command.

use std::collections::{BTreeMap, VecDeque};

use trace_file::jsonl::agent_name;
use wavetank_engine::World;
use wavetank_engine::client::Agent;
use wavetank_engine::etcd::EtcdNote;
use wavetank_engine::kernel::out::RecordId;
use wavetank_engine::objects::event::EventType;
use wavetank_engine::objects::{ConditionStatus, Key, Kind};
use wavetank_engine::protocol::balancer::Backend;
use wavetank_engine::trace::note::{Change, PodState, PodStep, TrafficStep};
use wavetank_engine::trace::{Record, What};
use wavetank_reports::history::pods::Pods;
use wavetank_reports::player::history::{History, Micros, Step, StepId, Weight};

use super::states::Tables;

/// Limit on the records whose steps are remembered. Steps that are caused by older ones have no cause.
const REMEMBERED: usize = 4_000_000;

#[derive(Clone, Debug)]
pub(super) struct Steps {
    /// Id of the first remembered record.
    first: u64,
    origins: VecDeque<Origin>,
    names: BTreeMap<Agent, String>,
    pods: Pods<()>,
    nodes: BTreeMap<Key, (ConditionStatus, bool)>,
    /// The wanted replicas of workloads.
    replicas: BTreeMap<(Kind, Key), i32>,
    /// The last write of each kind that was reported: the API server that reported it first, and its revision.
    reported: BTreeMap<Kind, (Agent, u64)>,
}

/// What a record goes back to.
#[derive(Clone, Copy, Debug, Default)]
struct Origin {
    /// The nearest step.
    step: Option<StepId>,
    /// The component that made the last request.
    by: Option<Agent>,
}

/// A step in words.
struct Description {
    weight: Weight,
    text: String,
}

fn described(weight: Weight, text: impl Into<String>) -> Option<Description> {
    Some(Description { weight, text: text.into() })
}

impl Steps {
    pub fn new(world: &World) -> Self {
        Steps {
            first: world.trace().next_id().0,
            origins: VecDeque::new(),
            names: BTreeMap::new(),
            pods: Pods::default(),
            nodes: BTreeMap::new(),
            replicas: BTreeMap::new(),
            reported: BTreeMap::new(),
        }
    }

    /// Id of the next record that is to be handled.
    pub fn next(&self) -> RecordId {
        RecordId(self.first + self.origins.len() as u64)
    }

    /// Handles the next record.
    pub fn take(&mut self, record: &Record, at: Micros, world: &World, tables: &mut Tables, history: &mut History) {
        let note = &record.note;
        let mut origin = record.cause.0.checked_sub(self.first).and_then(|place| self.origins.get(place as usize));
        let mut origin = origin.take().copied().unwrap_or_default();
        if let What::Request { from, .. } = &note.what {
            origin.by = Some(*from);
        }
        if let Some(described) = self.say(record) {
            let agent = match (&note.what, origin.by) {
                (What::Committed { .. }, Some(by)) => by,
                _ => note.by,
            };
            let name = self.names.entry(agent).or_insert_with(|| match agent {
                Agent::Kubectl(_) | Agent::Etcdctl(_) => agent.name().to_owned(),
                _ => agent_name(world.setup(), agent),
            });
            let by = history.text(name);
            let object = note.object.as_ref().filter(|(_, key)| !key.name.is_empty());
            let object = object.map(|(kind, key)| {
                let table = tables.rows(*kind, world, history).table;
                history.object(table, &key.namespace, &key.name)
            });
            let text = history.text(&described.text);
            let step = Step { at, weight: described.weight, by, object, text, cause: origin.step };
            origin.step = history.step(step).or(origin.step);
            if history.has_too_many_steps() {
                let moved = history.drop_lightest();
                let now = |step: StepId| moved.get(step.number()).copied().flatten();
                self.origins.iter_mut().for_each(|origin| origin.step = origin.step.and_then(now));
                origin.step = origin.step.and_then(now);
            }
        }
        self.origins.push_back(origin);
        if self.origins.len() > REMEMBERED {
            self.origins.pop_front();
            self.first += 1;
        }
    }

    /// A record in words; `None` if it is not shown.
    fn say(&mut self, record: &Record) -> Option<Description> {
        let note = &record.note;
        match &note.what {
            What::Command { line, .. } => described(Weight::Script, format!("$ {line}")),
            What::Exited { code: 0 } => None,
            What::Exited { code } => described(Weight::Notable, format!("exited with code {code}")),
            What::Mark { text } => described(Weight::Script, format!("mark: {text}")),
            What::FaultBegan { fault } => described(Weight::Script, format!("fault begins: {fault}")),
            What::FaultEnded { fault } => described(Weight::Script, format!("fault ends: {fault}")),
            What::Committed { revision, change } => {
                let (kind, key) = note.object.as_ref()?;
                if self.is_first_report(note.by, *kind, *revision) { self.change(*kind, key, change) } else { None }
            }
            What::Event { kind, reason, message } => {
                // The scheduler's and the kubelets' own steps say the same.
                let is_pod = note.object.as_ref().is_some_and(|object| object.0 == Kind::Pod);
                let repeats = match note.by {
                    Agent::Scheduler(_) => true,
                    Agent::Kubelet(_) => is_pod && *kind == EventType::Normal,
                    _ => false,
                };
                let weight = if *kind == EventType::Normal { Weight::Detail } else { Weight::Notable };
                if repeats { None } else { described(weight, format!("{reason}: {message}")) }
            }
            What::Schedule(decision) => match &decision.node {
                Some(node) => described(Weight::Detail, format!("chose {node}")),
                None => described(Weight::Notable, format!("found no node: {}", decision.message)),
            },
            What::Pod { step, detail } => pod_step(*step, detail),
            What::Leading => described(Weight::Notable, "became the leader"),
            What::Started => described(Weight::Notable, "started"),
            What::PortClosed => described(Weight::Notable, "closed its port"),
            What::Ended { how } => described(Weight::Notable, format!("ended: {}", how.as_str())),
            What::Balanced { state } => described(Weight::Notable, describe_backend(*state)),
            What::Scaling(scaling) if scaling.current != scaling.replicas => {
                described(Weight::Change, format!("scales from {} to {}", scaling.current, scaling.replicas))
            }
            What::Traffic(passing) => match passing.step {
                TrafficStep::Begins => described(Weight::Notable, format!("requests of {} begin", passing.flow)),
                TrafficStep::Loses => described(Weight::Notable, format!("requests of {} are lost", passing.flow)),
                TrafficStep::Lost => {
                    let count: u64 = passing.lost.iter().sum();
                    described(
                        Weight::Notable,
                        format!("no more losses; {count} requests of {} were lost", passing.flow),
                    )
                }
            },
            What::Webhook(call) => described(Weight::Detail, format!("webhook {}: {}", call.webhook, call.outcome)),
            What::Etcd(step) => etcd_step(note.by, *step),
            _ => None,
        }
    }

    /// Whether no other API server has reported this write. Each reports all writes, those of a kind in order. If one
    /// goes back to an earlier revision, the store was restored from a snapshot.
    fn is_first_report(&mut self, by: Agent, kind: Kind, revision: u64) -> bool {
        let is_first = match self.reported.get(&kind) {
            Some((first, last)) => revision > *last || (revision < *last && *first == by),
            None => true,
        };
        if is_first {
            self.reported.insert(kind, (by, revision));
        }
        is_first
    }

    /// A write to the store; `None` if nothing visible has changed.
    fn change(&mut self, kind: Kind, key: &Key, change: &Change) -> Option<Description> {
        if matches!(kind, Kind::Lease | Kind::Event) {
            return None;
        }
        match change {
            Change::Created => described(Weight::Change, "created"),
            Change::Modified => described(Weight::Change, "updated"),
            Change::Deleted => {
                match kind {
                    Kind::Pod => {
                        self.pods.write(key, change);
                    }
                    Kind::Node => {
                        self.nodes.remove(key);
                    }
                    _ => {
                        self.replicas.remove(&(kind, key.clone()));
                    }
                }
                described(Weight::Change, "deleted")
            }
            Change::Workload { created, replicas } => {
                let before = self.replicas.insert((kind, key.clone()), *replicas);
                match before.is_some_and(|before| before != *replicas) {
                    true => described(Weight::Change, format!("scaled to {replicas}")),
                    false => described(Weight::Change, if *created { "created" } else { "updated" }),
                }
            }
            Change::Node { created, condition, schedulable } => {
                let before = self.nodes.insert(key.clone(), (*condition, *schedulable));
                let (was_ready, was_open) = before.unwrap_or((ConditionStatus::True, true));
                match (was_ready == *condition, was_open == *schedulable) {
                    _ if *created => described(Weight::Change, "created"),
                    (false, _) if *condition == ConditionStatus::True => described(Weight::Notable, "is ready"),
                    (false, _) => described(Weight::Notable, "is not ready"),
                    (_, false) => {
                        described(Weight::Notable, if *schedulable { "is uncordoned" } else { "is cordoned" })
                    }
                    _ => None,
                }
            }
            Change::Pod { created, state, node, .. } => {
                let before = self.pods.write(key, change).0.map(|before| before.stored);
                match before {
                    _ if *created => described(Weight::Change, "created"),
                    Some(before) => pod_change(before, *state, node),
                    None => described(Weight::Change, "updated"),
                }
            }
        }
    }
}

fn pod_change(before: PodState, now: PodState, node: &str) -> Option<Description> {
    let ended = now.phase.terminal();
    match () {
        () if now.bound && !before.bound => described(Weight::Change, format!("bound to {node}")),
        () if now.deleting && !before.deleting => described(Weight::Change, "is to be deleted"),
        () if now.phase != before.phase && ended => described(Weight::Notable, now.phase.as_str()),
        () if now.failing && !before.failing => described(Weight::Notable, "a container fails"),
        () if now.ready && !before.ready => described(Weight::Change, "is ready"),
        () if before.ready && !now.ready => described(Weight::Notable, "is not ready any more"),
        () if now.phase != before.phase => described(Weight::Change, now.phase.as_str()),
        () => None,
    }
}

fn pod_step(step: PodStep, detail: &str) -> Option<Description> {
    let (weight, words) = match step {
        PodStep::Seen => (Weight::Detail, "received"),
        PodStep::Admitted => (Weight::Detail, "admitted"),
        PodStep::SandboxReady => (Weight::Detail, "sandbox is ready"),
        PodStep::PullStarted => (Weight::Detail, "pulls"),
        PodStep::Pulled => (Weight::Detail, "has pulled"),
        PodStep::PullFailed => (Weight::Notable, "cannot pull"),
        PodStep::ContainerCreated => (Weight::Detail, "created container"),
        PodStep::ContainerStarted => (Weight::Detail, "started container"),
        PodStep::ContainerReady => (Weight::Detail, "ready: container"),
        PodStep::ContainerExited => (Weight::Notable, "has ended: container"),
        PodStep::Killing => (Weight::Detail, "stops container"),
        PodStep::Terminated => (Weight::Detail, "stopped"),
    };
    described(weight, format!("{words} {detail}").trim_end())
}

fn describe_backend(state: Backend) -> &'static str {
    match state {
        Backend::Up => "is up for the balancer",
        Backend::Failing => "fails a check of the balancer",
        Backend::Down => "is down for the balancer",
    }
}

fn etcd_step(by: Agent, step: EtcdNote) -> Option<Description> {
    match step {
        EtcdNote::Campaigned { term } => described(Weight::Notable, format!("campaigns for term {term}")),
        EtcdNote::Leader { member, term } if by == Agent::Etcd(member) => {
            described(Weight::Notable, format!("leads in term {term}"))
        }
        EtcdNote::LeaderLost { .. } => described(Weight::Notable, "has lost its leader"),
        EtcdNote::Started => described(Weight::Notable, "started"),
        EtcdNote::Stopped => described(Weight::Notable, "ended"),
        EtcdNote::SnapshotInstalled { .. } => described(Weight::Detail, "has installed a snapshot"),
        EtcdNote::Compacted { revision } => described(Weight::Detail, format!("compacted up to revision {revision}")),
        EtcdNote::Defragmented { .. } => described(Weight::Detail, "defragmented its database"),
        EtcdNote::NoSpace => described(Weight::Notable, "has no space left"),
        _ => None,
    }
}
