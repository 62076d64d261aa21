//! The faults of a run with their kinds and targets.

use std::collections::BTreeSet;

use wavetank_engine::faults::Fault;
use wavetank_engine::kernel::Instant;
use wavetank_engine::kernel::sort::SharedSort;
use wavetank_engine::process::Process;
use wavetank_engine::registry::Scope;
use wavetank_engine::trace::What;
use wavetank_engine::world::faults::Struck;
use wavetank_engine::{Setup, World};
use wavetank_reports::account::{self, FaultKind, Target};
use wavetank_reports::from_trace::AccountBuilder;

pub(super) fn of(world: &World, zero: Instant) -> Vec<account::Fault> {
    let logged = world.fault_log().iter().map(|struck| fault(struck, world.setup(), zero));
    let mut faults: Vec<account::Fault> = logged.chain(unlogged(world, zero)).collect();
    faults.shared_sort_by_key(|fault| fault.began);
    faults
}

/// What was done in a node's shell, such as moving a manifest away, has only a label among the trace's landmarks.
fn unlogged(world: &World, zero: Instant) -> Vec<account::Fault> {
    let logged: BTreeSet<(Instant, &str)> =
        world.fault_log().iter().map(|struck| (struck.began, &*struck.name)).collect();
    let records = world.trace().landmarks().iter().filter(|record| match &record.note.what {
        What::FaultBegan { fault } => !logged.contains(&(record.at, &**fault)),
        what => matches!(what, What::FaultEnded { .. }),
    });

    let mut builder = AccountBuilder::new(world.setup(), zero, world.now());
    records.for_each(|record| builder.take(record));
    builder.finish().faults
}

fn fault(struck: &Struck, setup: &Setup, zero: Instant) -> account::Fault {
    let mut fault = account::Fault::default();
    fault.label = struck.name.to_string();
    fault.began = struck.began.since(zero).as_nanos();
    fault.ended = struck.ended.map(|ended| ended.since(zero).as_nanos());

    let mut known = BTreeSet::new();
    for part in &struck.parts {
        let new = targets(part, setup).into_iter().filter(|target| known.insert((kind(part), target.clone())));
        fault.targets.entry(kind(part)).or_default().extend(new);
    }
    fault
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
    }
}

fn targets(fault: &Fault, setup: &Setup) -> Vec<Target> {
    let name = |node: u32| setup.nodes[node as usize].name.to_string();
    let process = |endpoint| Process::at(endpoint).map_or(Some(Target::Outside), |process| Target::of(process, setup));

    match fault {
        Fault::NoPower(node) | Fault::ShutDown(node) | Fault::PodNetwork(node) | Fault::Pressure { node, .. } => {
            vec![Target::Node(name(*node))]
        }
        Fault::Registry { scope: Scope::All, .. } => vec![Target::Registry(None)],
        Fault::Registry { scope: Scope::Host(name) | Scope::Image(name), .. } => {
            vec![Target::Registry(Some(name.to_string()))]
        }
        Fault::Webhook { name, .. } => vec![Target::Webhook(name.to_string())],
        other => other.strikes().into_iter().flatten().filter_map(process).collect(),
    }
}
