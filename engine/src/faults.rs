//! The faults that can be injected.
//!
//! A [`Fault`] is a value; [`crate::World::begin_fault`] starts several under one name and returns a handle, and
//! [`crate::World::end_fault`] ends them. Several faults of one target can be active at the same time: a link has all
//! its cuts and losses; of settings with a single value (speed of a disk or CPU, offset of a clock) the latest fault
//! counts; a process that is down starts when no fault keeps it down any longer.
//!
//! docs/internals/processes.md lists the files that a new fault needs.

use std::collections::{BTreeMap, BTreeSet};

use apiserver::webhooks::WebhookTrouble;
use kernel::{Duration, Endpoint, Trouble};
use kubelet::{Amount, Signal};
use objects::Name;
use protocol::image_registry as registry;
use protocol::process::Process;
use protocol::setup::Setup;
use protocol::trace::fault::{FaultKind, FaultNote, Target};

#[derive(Clone, Debug, PartialEq)]
pub enum Fault {
    /// A process is down: killed or terminated, and not restarted before the fault ends.
    Down {
        process: Process,
        /// Whether it ends by SIGTERM instead of SIGKILL.
        gently: bool,
    },
    /// A node has no power; it boots when the fault ends.
    NoPower(u32),
    /// A node shuts down gracefully; it boots when the fault ends.
    ShutDown(u32),
    /// A process hangs (SIGSTOP).
    Hangs(Process),
    /// A link is cut, one way.
    Cut { from: Endpoint, to: Endpoint },
    /// A link loses or delays messages, one way.
    Link { from: Endpoint, to: Endpoint, trouble: Trouble },
    /// The disk of an etcd member is slow.
    Disk {
        member: u8,
        /// Factor on the duration of an fsync.
        slower: f64,
        /// Factor on the time per byte written.
        narrower: f64,
    },
    /// The disk of an etcd member is full.
    FullDisk(u8),
    /// A process gets less CPU.
    Cpu {
        process: Process,
        /// Duration of its work. [% of the profile's]
        hundredths: u64,
    },
    /// The clock on the machine of a process is wrong.
    Clock {
        process: Process,
        /// Offset; positive: the clock is ahead. [ns]
        by: i64,
    },
    /// Watch events reach a client late.
    WatchDelay { client: Endpoint, by: Duration },
    /// The watches of a client break repeatedly.
    WatchDrop {
        client: Endpoint,
        when: DropWhen,
        /// Whether they end with 410 `Expired`, after which the client lists again; otherwise the connection breaks.
        expired: bool,
    },
    /// Image pulls fail or are slow.
    Registry { scope: registry::Scope, trouble: registry::Trouble },
    /// A node is short of resources.
    Pressure {
        node: u32,
        /// The available amounts.
        left: BTreeMap<Signal, Amount>,
    },
    /// No packet passes between the pods of a node and other nodes; its kubelet and its own address stay reachable.
    PodNetwork(u32),
    /// The program behind an admission webhook fails or is slow.
    Webhook {
        /// The webhook's full name.
        name: Name,
        trouble: WebhookTrouble,
    },
    /// A fault of an application's pods.
    Pods(std::sync::Arc<crate::pod_faults::PodFault>),
    /// Volumes grow, or their server does not answer.
    Volume(std::sync::Arc<crate::volume_faults::VolumeFault>),
    /// A device of a node fails, so that its driver taints it.
    Device { node: u32, name: Name },
}

/// When watches break.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum DropWhen {
    /// All watches of the client, at this interval.
    Every(Duration),
    /// Each delivery breaks its watch with this probability. [0..1]
    Share(f64),
}

impl Fault {
    /// Whether it prevents a process from running.
    pub fn keeps_down(&self, process: Process) -> bool {
        match *self {
            Fault::Down { process: down, .. } => down == process,
            Fault::NoPower(node) | Fault::ShutDown(node) => {
                process == Process::Kubelet(node) || process == Process::Proxy(node)
            }
            _ => false,
        }
    }

    /// Whether [`crate::World::heal`] leaves it: a process that is down or hangs.
    pub fn is_of_a_process(&self) -> bool {
        matches!(self, Fault::Down { .. } | Fault::NoPower(_) | Fault::ShutDown(_) | Fault::Hangs(_))
            || matches!(self, Fault::Pods(fault) if fault.effect == crate::pod_faults::PodEffect::Down)
            || self.find_frozen_node().is_some()
    }

    /// The node whose pods hang, because its whole machine does.
    pub fn find_frozen_node(&self) -> Option<&Name> {
        let Fault::Pods(fault) = self else { return None };
        if let crate::pod_faults::PodSet::OnNode(node) = &fault.pods { Some(node) } else { None }
    }

    /// The endpoints whose behaviour it changes.
    pub fn strikes(&self) -> [Option<Endpoint>; 2] {
        match *self {
            Fault::Down { process, .. } | Fault::Hangs(process) => [Some(process.endpoint()), None],
            Fault::Cpu { process, .. } | Fault::Clock { process, .. } => [Some(process.endpoint()), None],
            Fault::NoPower(node) | Fault::ShutDown(node) | Fault::Pressure { node, .. } => {
                [Some(Endpoint::Kubelet(node)), None]
            }
            Fault::Cut { from, to } | Fault::Link { from, to, .. } => [Some(from), Some(to)],
            Fault::Disk { member, .. } | Fault::FullDisk(member) => [Some(Endpoint::Etcd(member)), None],
            Fault::WatchDelay { client, .. } | Fault::WatchDrop { client, .. } => [Some(client), None],
            Fault::PodNetwork(_) | Fault::Pods(_) | Fault::Volume(_) | Fault::Device { .. } => [None, None],
            Fault::Registry { .. } | Fault::Webhook { .. } => [None, None],
        }
    }
}

/// The handle of an active fault, or of several with one name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub struct FaultId(pub u64);

/// Adds to the note of a fault what its parts do, and to which targets.
pub(crate) fn describe_parts(note: &mut FaultNote, parts: &[Fault], setup: &Setup) {
    let mut known = BTreeSet::new();
    for part in parts {
        let new = targets(part, setup).into_iter().filter(|target| known.insert((kind(part), target.clone())));
        note.targets.entry(kind(part)).or_default().extend(new);
        note.expires_watches |= matches!(part, Fault::WatchDrop { expired: true, .. });
    }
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
        Fault::Registry { scope: registry::Scope::All, .. } => vec![Target::Registry(None)],
        Fault::Registry { scope: registry::Scope::Host(name) | registry::Scope::Image(name), .. } => {
            vec![Target::Registry(Some(name.to_string()))]
        }
        Fault::Webhook { name, .. } => vec![Target::Webhook(name.to_string())],
        Fault::Pods(fault) => vec![Target::Pods(fault.name.clone())],
        Fault::Device { node, name: device } => vec![Target::Device(format!("{device} of {}", name(*node)))],
        Fault::Volume(fault) => vec![Target::Volume(fault.name.clone())],
        other => other.strikes().into_iter().flatten().filter_map(|endpoint| Target::at(endpoint, setup)).collect(),
    }
}
