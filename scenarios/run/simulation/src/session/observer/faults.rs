//! The faults of a run with their kinds and targets.

use std::collections::{BTreeMap, BTreeSet};

use wavetank_engine::faults::{Fault, FaultId};
use wavetank_engine::kernel::sort::SharedSort;
use wavetank_engine::kernel::{Endpoint, Instant};
use wavetank_engine::pod_faults::PodFault;
use wavetank_engine::process::Process;
use wavetank_engine::registry::Scope;
use wavetank_engine::trace::What;
use wavetank_engine::world::faults::Struck;
use wavetank_engine::{Setup, World};
use wavetank_reports::account::{self, FaultKind, KnownFaults, Target};
use wavetank_reports::from_trace::{AccountBuilder, marks_and_faults};
use wavetank_reports::timeline::{Band, Mark};

use super::Observer;
use crate::session::Session;
use crate::session::states::States;

/// The parts of a session that keep what the label of a fault stands for.
pub(in crate::session) struct FaultRegister<'a> {
    pub known: &'a mut KnownFaults,
    pub states: Option<&'a mut States>,
}

impl FaultRegister<'_> {
    /// Call it before the trace gets the fault's label.
    pub fn add(&mut self, fault: account::Fault) {
        if let Some(states) = &mut self.states {
            states.describe_fault(fault.clone());
        }
        self.known.insert(fault);
    }
}

impl Observer {
    pub(super) fn note_struck_workloads(&mut self, world: &World, id: FaultId, fault: &PodFault) {
        for object in world.list_pods_of(&fault.pods) {
            if let Some(pod) = self.find_pod(&object.key()) {
                let workload = self.owner_of(pod).clone();
                self.struck_workloads.entry(id).or_default().insert(workload);
            }
        }
    }
}

impl Session {
    /// The faults so far, the oldest first.
    pub fn faults(&self) -> Vec<account::Fault> {
        let logged = self.world.fault_log().iter().map(|struck| self.logged_fault(struck));
        let mut faults: Vec<account::Fault> = logged.chain(self.unlogged_faults()).collect();
        faults.shared_sort_by_key(|fault| fault.began);
        faults
    }

    /// An entry of the engine's log, as the account has it.
    pub fn logged_fault(&self, struck: &Struck) -> account::Fault {
        let mut fault = self.known_faults.get(&struck.name, self.world.setup()).into_owned();
        fault.began = struck.began.since(self.zero).as_nanos();
        fault.ended = struck.ended.map(|ended| ended.since(self.zero).as_nanos());
        fault.targets = targets_by_kind(&struck.parts, self.world.setup());
        fault.workloads = self.observer.struck_workloads.get(&struck.id).into_iter().flatten().cloned().collect();
        fault.expires_watches = struck.parts.iter().any(|part| matches!(part, Fault::WatchDrop { expired: true, .. }));
        fault
    }

    /// What the labels of faults in the trace stand for.
    pub fn known_faults(&self) -> KnownFaults {
        self.known_faults.clone()
    }

    /// The marks of the script and the bands of its faults, for a chart.
    pub fn marks_and_bands(&self) -> (Vec<Mark>, Vec<Band>) {
        let landmarks = self.world.trace().landmarks();
        marks_and_faults(landmarks, self.world.setup(), self.known_faults(), self.zero..self.world.now())
    }

    /// What was done in a node's shell, such as moving a manifest away, has its times only among the trace's landmarks.
    fn unlogged_faults(&self) -> Vec<account::Fault> {
        let world = &self.world;
        let logged: BTreeSet<(Instant, &str)> =
            world.fault_log().iter().map(|struck| (struck.began, &*struck.name)).collect();
        let records = world.trace().landmarks().iter().filter(|record| match &record.note.what {
            What::FaultBegan { fault } => !logged.contains(&(record.at, &**fault)),
            what => matches!(what, What::FaultEnded { .. }),
        });

        let mut builder = AccountBuilder::new(world.setup(), self.zero, world.now()).with_faults(self.known_faults());
        records.for_each(|record| builder.take(record));
        builder.finish().faults
    }
}

/// A fault without its times. `names` are those by which the script has called its targets.
pub(in crate::session) fn description(label: &str, names: &[&str], parts: &[Fault], setup: &Setup) -> account::Fault {
    let mut fault = account::Fault::default();
    fault.label = label.to_owned();
    fault.names = names.iter().map(|name| (*name).to_owned()).collect();
    fault.targets = targets_by_kind(parts, setup);
    fault
}

pub(in crate::session) fn target_at(endpoint: Endpoint, setup: &Setup) -> Option<Target> {
    Process::at(endpoint).map_or(Some(Target::Outside), |process| Target::of(process, setup))
}

pub(in crate::session) fn targets_by_kind(parts: &[Fault], setup: &Setup) -> BTreeMap<FaultKind, Vec<Target>> {
    let mut all: BTreeMap<FaultKind, Vec<Target>> = BTreeMap::new();
    let mut known = BTreeSet::new();
    for part in parts {
        let new = targets(part, setup).into_iter().filter(|target| known.insert((kind(part), target.clone())));
        all.entry(kind(part)).or_default().extend(new);
    }
    all
}

fn kind(fault: &Fault) -> FaultKind {
    match fault {
        Fault::Down { .. } => FaultKind::Down,
        Fault::NoPower(_) => FaultKind::NoPower,
        Fault::ShutDown(_) => FaultKind::ShutDown,
        Fault::Hangs(_) => FaultKind::Hang,
        Fault::Cut { .. } => FaultKind::Partition,
        Fault::Link { .. } => FaultKind::BadLink,
        Fault::Disk { .. } => FaultKind::SlowDisk,
        Fault::FullDisk(_) => FaultKind::FullDisk,
        Fault::Cpu { .. } => FaultKind::SlowCpu,
        Fault::Clock { .. } => FaultKind::ClockSkew,
        Fault::WatchDelay { .. } => FaultKind::WatchDelay,
        Fault::WatchDrop { .. } => FaultKind::WatchDrop,
        Fault::Registry { .. } => FaultKind::Registry,
        Fault::Pressure { .. } => FaultKind::Pressure,
        Fault::PodNetwork(_) => FaultKind::PodNetwork,
        Fault::Webhook { .. } => FaultKind::Webhook,
        Fault::Pods(_) => FaultKind::Pods,
        Fault::Volume(_) => FaultKind::Volume,
        Fault::Device { .. } => FaultKind::Device,
    }
}

fn targets(fault: &Fault, setup: &Setup) -> Vec<Target> {
    let name = |node: u32| setup.nodes[node as usize].name.to_string();

    match fault {
        Fault::NoPower(node) | Fault::ShutDown(node) | Fault::PodNetwork(node) | Fault::Pressure { node, .. } => {
            vec![Target::Node(name(*node))]
        }
        Fault::Registry { scope: Scope::All, .. } => vec![Target::Registry(None)],
        Fault::Registry { scope: Scope::Host(name) | Scope::Image(name), .. } => {
            vec![Target::Registry(Some(name.to_string()))]
        }
        Fault::Webhook { name, .. } => vec![Target::Webhook(name.to_string())],
        Fault::Pods(fault) => vec![Target::Pods(fault.name.clone())],
        Fault::Device { node, name: device } => vec![Target::Device(format!("{device} of {}", name(*node)))],
        Fault::Volume(fault) => vec![Target::Volume(fault.name.clone())],
        other => other.strikes().into_iter().flatten().filter_map(|endpoint| target_at(endpoint, setup)).collect(),
    }
}
