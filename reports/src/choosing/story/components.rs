//! Finds a component by the name that a fault, or a row of a chart, gives to it.

use std::collections::BTreeMap;

use protocol::client::Agent;
use protocol::process::Process;
use protocol::setup::Setup;
use protocol::trace::fault::{FaultKind, FaultNote, Target};

use super::log::{Act, Log};

const REGISTRY: &str = "registry";

/// One process, all replicas of a program, or something that only faults name, such as a zone.
pub(super) struct Component {
    /// As faults spell it.
    pub name: String,
    processes: BTreeMap<Agent, Process>,
    /// Whether the name is that of a program, and not of one replica.
    pub is_whole: bool,
}

impl Component {
    pub fn find(log: &Log<'_>, name: &str) -> Option<Component> {
        let setup = log.setup;
        let wanted = simplify(name);
        for process in list_processes(setup) {
            let program = simplify(&name_program(process, setup));
            if program == wanted || wanted.strip_suffix('s') == Some(&program) {
                return Some(Component::of_program(process, setup));
            }
            if simplify(&process.name(setup)) == wanted {
                return Some(Component::of_process(process, setup));
            }
        }

        let faults = log.landmarks.iter().filter_map(|place| match &log.entry(*place).act {
            Act::FaultBegan(fault) => Some(&**fault),
            _ => None,
        });
        let mut names = faults.flat_map(list_own_names).chain([REGISTRY.to_owned()]);
        let name = names.find(|name| simplify(name) == wanted)?;
        Some(Component { name, processes: BTreeMap::new(), is_whole: true })
    }

    pub fn of_process(process: Process, setup: &Setup) -> Component {
        Component { name: process.name(setup), processes: [(process.agent(), process)].into(), is_whole: false }
    }

    /// A process together with its replicas.
    pub fn of_program(process: Process, setup: &Setup) -> Component {
        let name = name_program(process, setup);
        let replicas = list_processes(setup).filter(|other| name_program(*other, setup) == name);
        let processes = replicas.map(|replica| (replica.agent(), replica)).collect();
        Component { name, processes, is_whole: true }
    }

    pub fn contains(&self, agent: Agent) -> bool {
        self.processes.contains_key(&agent)
    }

    /// Whether a fault disturbs the component without ending a process, which would have a record of its own.
    pub fn is_disturbed_by(&self, fault: &FaultNote, setup: &Setup) -> bool {
        if self.processes.is_empty() {
            return list_own_names(fault).contains(&self.name);
        }
        let struck = match fault.kind() {
            None | Some(FaultKind::Down) => return false,
            // The other side of a partition may be the whole cluster.
            Some(FaultKind::Partition) if !fault.cut_off.is_empty() => &fault.cut_off,
            Some(kind) => &fault.targets[&kind],
        };
        let mut own = self.processes.values().filter_map(|process| Target::of(*process, setup));
        own.any(|target| struck.contains(&target))
    }
}

pub(super) fn list_processes(setup: &Setup) -> impl Iterator<Item = Process> + use<> {
    let of_nodes = (0..setup.nodes.len() as u32).flat_map(|node| [Process::Kubelet(node), Process::Proxy(node)]);
    (0..setup.etcd_members).map(Process::Etcd).chain(Process::control_plane(setup)).chain(of_nodes)
}

/// The name of a process without its node or the number of its replica.
fn name_program(process: Process, setup: &Setup) -> String {
    if !matches!(process, Process::Scheduler(_) | Process::Custom(_)) {
        return process.agent().name().to_owned();
    }
    let name = process.name(setup);
    match name.rsplit_once('-') {
        Some((program, replica)) if replica.parse::<u8>().is_ok() => program.to_owned(),
        _ => name,
    }
}

/// The targets of a fault that are neither processes nor objects.
fn list_own_names(fault: &FaultNote) -> Vec<String> {
    if fault.kind() == Some(FaultKind::Registry) {
        return vec![REGISTRY.to_owned()];
    }
    fault.names.iter().filter(|name| name.starts_with("zone/") || name.starts_with("webhook/")).cloned().collect()
}

/// The same text for `kube-apiserver-1` and `API server 1`.
fn simplify(name: &str) -> String {
    let name = name.trim().to_lowercase();
    name.trim_start_matches("kube-").trim_start_matches("controller/").replace([' ', '-', '/'], "")
}
