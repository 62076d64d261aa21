//! The part of the account that resilience reports and verdicts are about: from the first fault on, or from the moment
//! at which the cluster was copied.

pub mod baseline;
pub mod causes;

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use wavetank_engine::World;
use wavetank_engine::kernel::sort::SharedSort;
use wavetank_engine::objects::{Key, Kind, Name};
use wavetank_reports::account::{Account, NodeState, Pods, Workload};

use self::baseline::{Baseline, Unevicted};
use super::Nanos;
use super::judging::Judging;
use super::observer::Observer;

/// The workloads of the account since the first fault or copy.
#[derive(Clone, Debug, Default)]
pub struct Follower {
    /// Start of the observation; `None` before the first fault. [ns since zero]
    pub since: Option<Nanos>,
    /// Those whose desired pods are known.
    pub workloads: BTreeMap<(Kind, Key), Followed>,
    /// Signs of a failure, in order of time.
    pub signals: Vec<Signal>,
}

/// What was observed of a workload.
#[derive(Clone, Debug, Default)]
pub struct Followed {
    /// Changes of its state: since when [ns since zero], desired pods, available pods.
    pub steps: Vec<(Nanos, i64, i64)>,
    pub created: u64,
    /// Pods deleted by a disruption: a taint, an eviction, a preemption, a lost node.
    pub evicted: u64,
    /// Container restarts.
    pub restarts: u64,
    /// Number of pods that were missing at the start of the observation.
    pub missing: i64,
    /// Whether pods were desired at some time.
    has_desired_pods: bool,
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

/// Where that part of the account begins.
#[derive(Clone, Debug, Default)]
pub(crate) struct Following {
    since: Option<Nanos>,
    /// The pods of each workload that existed then. The account cannot tell them from a fault's immediate effect.
    initial: Arc<[Option<Pods>]>,
    /// From the first copy on.
    pub baseline: Option<Arc<Baseline>>,
    /// Pods that a drain has given up on since then.
    pub unevicted: Vec<Unevicted>,
    /// Nodes that Karpenter was asked to give up since then, and has kept.
    pub kept_nodes: Vec<Unevicted>,
    /// How long Karpenter has waited since then for each obstacle that ends by itself.
    pub waits: BTreeMap<String, Nanos>,
    pub judging: Judging,
    cache: OnceLock<Arc<Follower>>,
}

impl Following {
    pub fn look(&mut self, observer: &mut Observer, world: &World) {
        self.cache.take();
        observer.read_writes(world);
        if self.since.is_none() && !world.fault_log().is_empty() {
            self.begin(observer);
        }
        observer.read_faults(world);
    }

    /// Forgets everything before the observer's last reading.
    pub fn begin(&mut self, observer: &Observer) {
        let initial = observer.owners.values().map(|owner| owner.object.as_ref().map(|_| owner.pods));
        let judging = std::mem::take(&mut self.judging).for_next_verdict();
        *self = Following { since: Some(observer.now()), initial: initial.collect(), judging, ..Following::default() };
    }

    /// Notes what a verdict compares with, unless that was done before.
    pub fn take_baseline(&mut self, observer: &mut Observer, world: &World) {
        self.look(observer, world);
        if self.since.is_none() {
            self.begin(observer);
        }
        if self.baseline.is_none() {
            self.baseline = Some(Arc::new(Baseline::of(observer, world)));
        }
    }

    pub fn follower(&self, observer: &Observer) -> &Follower {
        self.cache.get_or_init(|| {
            let Some(since) = self.since else { return Arc::default() };

            let mut workloads = BTreeMap::new();
            for (index, workload) in observer.account.workloads.iter().enumerate() {
                let Some(kind) = observer.owners[index].kind else { continue };
                let initial = self.initial.get(index).copied().flatten();
                let followed = Followed::of(workload, since, initial);
                if initial.is_some() || observer.owners[index].object.is_some() || followed.has_desired_pods {
                    workloads.insert((kind, workload.subject.key()), followed);
                }
            }
            Arc::new(Follower { since: Some(since), workloads, signals: signals(&observer.account, since) })
        })
    }
}

impl Followed {
    fn of(workload: &Workload, since: Nanos, initial: Option<Pods>) -> Self {
        let count = |instants: &[Nanos]| (instants.len() - instants.partition_point(|at| *at < since)) as u64;
        let mut followed = Followed {
            steps: Vec::new(),
            has_desired_pods: false,
            created: count(&workload.created),
            evicted: count(&workload.disrupted),
            restarts: workload.restarts_in(since..Nanos::MAX) as u64,
            missing: initial.and_then(|pods| Some(pods.desired? - pods.available)).map_or(0, |missing| missing.max(0)),
        };

        // One nanosecond earlier, so that the immediate effect of the fault appears as a change.
        let first = initial.map(|pods| (since.saturating_sub(1), pods));
        let later = workload.pods.during(since..Nanos::MAX).map(|(period, pods)| (period.start, *pods));
        for (at, pods) in first.into_iter().chain(later) {
            if let Some(desired) = pods.desired {
                followed.step(at, desired, pods.available);
            }
        }
        followed
    }

    fn step(&mut self, at: Nanos, desired: i64, available: i64) {
        self.has_desired_pods |= desired > 0;
        match self.steps.last_mut() {
            Some(last) if last.0 == at => *last = (at, desired, available),
            Some(last) if (last.1, last.2) == (desired, available) => {}
            _ => self.steps.push((at, desired, available)),
        }
    }
}

fn signals(account: &Account, since: Nanos) -> Vec<Signal> {
    let mut signals = Vec::new();
    for (name, node) in &account.nodes {
        let signal = |at, text| Signal { at, about: About::Node(name.as_str().into()), text };
        let pairs = node.state.changes().windows(2);
        let failures = pairs.filter(|pair| pair[0].1 == NodeState::Ready && pair[1].1 == NodeState::NotReady);
        signals.extend(failures.map(|pair| signal(pair[1].0, format!("node {name} NotReady"))));
        signals.extend(node.unready_pods.iter().map(|(at, pod)| signal(*at, format!("pod {pod} unready"))));
    }

    for (lease, leader) in &account.leaders {
        let signal =
            |at| Signal { at, about: About::Leader(lease.as_str().into()), text: format!("new leader of {lease}") };
        let holders: Vec<_> = leader.changes().iter().filter(|(_, holder)| holder.is_some()).collect();
        signals.extend(holders.windows(2).filter(|pair| pair[0].1 != pair[1].1).map(|pair| signal(pair[1].0)));
    }

    signals.retain(|signal| signal.at >= since);
    signals.shared_sort_by_key(|signal| signal.at);
    signals
}
