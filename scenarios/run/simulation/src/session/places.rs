//! Resolves the names that scripts use for processes and nodes: `etcd-0`, `kube-apiserver`, `kubelet/worker-2`,
//! `node/worker-2`, `outside`, and groups of them: `etcd`, `zone/a`, `all nodes`.

use std::collections::BTreeSet;

use diagnostics::Diagnostic;
use wavetank_engine::kernel::Endpoint;
use wavetank_engine::objects::labels::ZONE as ZONE_LABEL;
use wavetank_engine::process::Process;
use wavetank_engine::setup::{NodeSpec, Setup};

use super::Session;
use crate::hints;

/// Prefix of a node's kube-proxy.
const PROXY: &str = "kube-proxy/";
/// Prefix of a node's kubelet.
pub(super) const KUBELET: &str = "kubelet/";
/// Prefix of a whole node.
pub(super) const NODE: &str = "node/";
/// Prefix of a zone: all nodes with this label `topology.kubernetes.io/zone`, or else the one before v1.17.
pub(super) const ZONE: &str = "zone/";
const ALL_NODES: &str = "all nodes";
pub(super) const ETCD: &str = "etcd";
/// The clients outside the cluster, with the balancer in front of the API servers.
const OUTSIDE: &str = "outside";

impl Session {
    /// The network endpoint of a name: an etcd member, a process of the control plane, a node, or `outside`.
    pub fn endpoint(&self, name: &str) -> Result<Endpoint, Diagnostic> {
        self.one(name).ok_or_else(|| self.unknown(name))
    }

    /// The network endpoints of a name or group; at least one.
    pub fn endpoints(&self, name: &str) -> Result<Vec<Endpoint>, Diagnostic> {
        if let Some(endpoint) = self.one(name) {
            return Ok(vec![endpoint]);
        }
        let setup = self.world().setup();
        let group: Vec<Endpoint> = if name == ETCD {
            (0..self.world().etcd().len() as u8).map(Endpoint::Etcd).collect()
        } else if name == ALL_NODES {
            (0..setup.nodes.len() as u32).map(Endpoint::Kubelet).collect()
        } else if let Some(zone) = name.strip_prefix(ZONE) {
            nodes_of_zone(setup, zone).map(Endpoint::Kubelet).collect()
        } else {
            let of_program = |process: &Process| {
                let own = process.name(setup);
                own.strip_prefix(name).is_some_and(|rest| rest.strip_prefix('-').is_some_and(is_number))
            };
            Process::control_plane(setup).filter(of_program).map(Process::endpoint).collect()
        };
        if group.is_empty() { Err(self.unknown(name)) } else { Ok(group) }
    }

    /// The name of the process of a group that leads now.
    pub fn leader(&self, group: &str) -> Result<String, Diagnostic> {
        let world = self.world();
        let processes = self.processes_of(group)?;
        if processes.iter().any(|one| matches!(one, Process::ApiServer(_) | Process::Kubelet(_) | Process::Proxy(_))) {
            let others = "only etcd, kube-scheduler, kube-controller-manager and controller/NAME elect a leader";
            return Err(Diagnostic::new(format!("`{group}` elects no leader")).with_plain_hint(others));
        }

        // A leader of etcd that is cut off does not know yet of the one with a higher term.
        let term = |process: Process| match process {
            Process::Etcd(member) => {
                let raft = world.etcd()[usize::from(member)].raft();
                raft.is_leader().then(|| raft.term())
            }
            Process::ControllerManager(number) => {
                world.controller_managers()[usize::from(number)].leading().then_some(0)
            }
            Process::Scheduler(number) => world.schedulers()[usize::from(number)].leading().then_some(0),
            Process::Custom(number) => world.custom_controllers()[usize::from(number)].leading().then_some(0),
            _ => None,
        };
        let awake = processes.into_iter().filter(|process| world.is_running(*process) && !world.is_hanging(*process));
        let leader = awake.filter_map(|process| Some((term(process)?, process.name(world.setup())))).max();
        let none = || {
            Diagnostic::new(format!("`{group}` has no leader now"))
                .with_plain_hint("wait for the election to finish: run_for(\"20s\")")
        };
        leader.map(|(_, name)| name).ok_or_else(none)
    }

    /// The processes of a name or group. Those of a machine or a zone are the kubelets.
    pub(super) fn processes_of(&self, name: &str) -> Result<Vec<Process>, Diagnostic> {
        expect_process(self, name)?;
        let found = self.endpoints(name)?;
        let processes: Vec<Process> = found.into_iter().filter_map(Process::at).collect();
        if processes.is_empty() { Err(format!("`{name}` is not a process").into()) } else { Ok(processes) }
    }

    /// The nodes of a name that means whole nodes (`node/worker-1`, `zone/a`); `None` for other names.
    pub(super) fn machines(&self, name: &str) -> Option<Result<Vec<u32>, Diagnostic>> {
        let node = name.strip_prefix(NODE);
        if node.is_none() && !name.starts_with(ZONE) {
            return None;
        }
        let found = self.endpoints(node.unwrap_or(name));
        Some(found.and_then(|places| {
            let node = |place| if let Endpoint::Kubelet(node) = place { Some(node) } else { None };
            let nodes: Vec<u32> = places.into_iter().filter_map(node).collect();
            if nodes.is_empty() {
                Err(format!("`{}` is not a node", name.trim_start_matches(NODE)).into())
            } else {
                Ok(nodes)
            }
        }))
    }

    /// The zones of the cluster, sorted, without duplicates.
    pub fn zones(&self) -> Vec<String> {
        let mut zones: Vec<String> =
            self.world().setup().nodes.iter().filter_map(NodeSpec::zone).map(str::to_owned).collect();
        zones.sort_unstable();
        zones.dedup();
        zones
    }

    /// The number of an etcd member, by its own name or as `etcd-N`.
    pub(super) fn etcd_number(&self, name: &str) -> Option<u8> {
        if let Some(member) = self.etcd_named(name) {
            return Some(member);
        }
        let number: u8 = name.strip_prefix("etcd-")?.parse().ok()?;
        (usize::from(number) < self.world().etcd().len()).then_some(number)
    }

    pub(super) fn one(&self, name: &str) -> Option<Endpoint> {
        let setup = self.world().setup();
        if let Some(process) = Process::control_plane(setup).find(|process| process.name(setup) == name) {
            return Some(process.endpoint());
        }
        // The members of a cluster with system pods are named like their nodes.
        let node = setup.like.is_some() && setup.nodes.iter().any(|node| &*node.name == name);
        if let Some(member) = self.etcd_number(name).filter(|_| !node) {
            return Some(Endpoint::Etcd(member));
        }
        if let Some(node) = name.strip_prefix(PROXY) {
            let place = setup.nodes.iter().position(|spec| &*spec.name == node)? as u32;
            return self.world().proxies().any(|node| node == place).then_some(Endpoint::Proxy(place));
        }
        let bare = name.strip_prefix(KUBELET).or_else(|| name.strip_prefix(NODE)).unwrap_or(name);
        let node = setup.nodes.iter().position(|node| &*node.name == bare).map(|node| Endpoint::Kubelet(node as u32));
        // A node or a pod of that name goes first.
        node.or_else(|| (name == OUTSIDE && !self.looks_like_pods(name)).then_some(Endpoint::Outside))
    }

    fn unknown(&self, name: &str) -> Diagnostic {
        let setup = self.world().setup();
        let members = (0..self.world().etcd().len()).map(|member| format!("etcd-{member}"));
        let mut known: Vec<String> =
            members.chain(Process::control_plane(setup).map(|process| process.name(setup))).collect();
        let zones: Vec<String> = self.zones().iter().map(|zone| format!("{ZONE}{zone}")).collect();
        let groups = zones.iter().map(String::as_str).chain([ALL_NODES, OUTSIDE]);
        let single = known.iter().map(String::as_str).chain(setup.nodes.iter().map(|node| &*node.name));
        let bare = name.strip_prefix(NODE).or_else(|| name.strip_prefix(KUBELET)).unwrap_or(name);
        let hint = hints::did_you_mean(bare, single.chain(groups));
        known.extend([format!("{KUBELET}NODE"), format!("{NODE}NODE"), format!("`{ETCD}`"), format!("`{ALL_NODES}`")]);
        known.push(format!("`{OUTSIDE}`"));
        known.extend(zones.iter().map(|zone| format!("`{zone}`")));
        if self.looks_like_pods(name) {
            let functions = "the functions that take pods are crash, terminate, hang, partition, slow_link, \
                             packet_loss, fail_requests and demand";
            return Diagnostic::new(format!("`{name}` names pods, which this function does not take"))
                .with_plain_hint(functions);
        }
        let hint = hint
            .unwrap_or_else(|| "for a fault of an application, name its pods, such as \"deployment/web\"".to_owned());
        let mut error =
            Diagnostic::new(format!("there is no `{name}`; there are {}", known.join(", "))).with_plain_hint(hint);
        if let Some(node) = name.strip_prefix(PROXY)
            && setup.nodes.iter().any(|spec| &*spec.name == node)
        {
            error = Diagnostic::new(format!("no kube-proxy runs on `{node}`")).with_plain_hint(
                "start one on every node with cluster(#{ kube_proxy: true }), or send traffic from that node",
            );
        }
        if name.starts_with(ZONE) && zones.is_empty() {
            error = Diagnostic::new("no node has a zone")
                .with_plain_hint(format!("add the label to the nodes: labels: #{{ \"{ZONE_LABEL}\": \"a\" }}"));
        }
        error
    }
}

/// One end of a network fault.
pub(super) struct Side {
    pub ends: Vec<Endpoint>,
    /// Whether its name means whole machines.
    pub is_of_machines: bool,
}

/// What a name means in a network fault. There, a plain node name and `all nodes` are whole machines too.
pub(super) fn find_side(session: &Session, name: &str) -> Result<Side, Diagnostic> {
    let ends = session.endpoints(name)?;
    let node = |end: &Endpoint| if let Endpoint::Kubelet(node) = end { Some(*node) } else { None };
    let nodes = Vec::from_iter(ends.iter().filter_map(node));
    if nodes.is_empty() || name.starts_with(KUBELET) {
        return Ok(Side { ends, is_of_machines: false });
    }
    let ends = list_processes_on(session, &nodes).into_iter().map(Process::endpoint).collect();
    Ok(Side { ends, is_of_machines: true })
}

/// The processes that a fault of a name strikes. Those of a machine or a zone are all that run there.
pub(super) fn find_struck_processes(session: &Session, name: &str) -> Result<Vec<Process>, Diagnostic> {
    match session.machines(name) {
        Some(nodes) => Ok(list_processes_on(session, &nodes?)),
        None => session.processes_of(name),
    }
}

/// The kubelets of some machines, then their kube-proxies, then their control plane.
fn list_processes_on(session: &Session, nodes: &[u32]) -> Vec<Process> {
    let world = session.world();
    let nodes = BTreeSet::from_iter(nodes.iter().copied());
    let is_there = |process: &Process| world.setup().machine_of(*process).is_some_and(|node| nodes.contains(&node));
    let is_agent = |process: &Process| matches!(process, Process::Kubelet(_) | Process::Proxy(_));
    let (mut all, control_plane): (Vec<Process>, Vec<Process>) =
        world.process_list().filter(is_there).partition(is_agent);
    all.extend(control_plane);
    all
}

/// Refuses a plain node name where both the machine and its kubelet could be meant.
pub(super) fn expect_machine_or_process(session: &Session, name: &str) -> Result<(), Diagnostic> {
    if !is_plain_node(session, name) {
        return Ok(());
    }
    let forms = format!("write \"{NODE}{name}\" for the whole machine, or \"{KUBELET}{name}\" for only its kubelet");
    Err(Diagnostic::new(format!("`{name}` could be the machine or its kubelet")).with_plain_hint(forms))
}

/// Refuses a plain node name where only its kubelet would be affected, because it reads like the whole machine.
fn expect_process(session: &Session, name: &str) -> Result<(), Diagnostic> {
    if !is_plain_node(session, name) {
        return Ok(());
    }
    Err(Diagnostic::new(format!("`{name}` is a node, not a process"))
        .with_plain_hint(format!("write \"{KUBELET}{name}\" for its kubelet")))
}

/// Whether this is the name of a node without `node/` or `kubelet/` before it.
pub(super) fn is_plain_node(session: &Session, name: &str) -> bool {
    matches!(session.one(name), Some(Endpoint::Kubelet(_))) && !name.contains('/')
}

/// The nodes of a zone, by their labels at set-up.
fn nodes_of_zone<'a>(setup: &'a Setup, zone: &'a str) -> impl Iterator<Item = u32> + 'a {
    (0..).zip(&setup.nodes).filter(move |(_, node)| node.zone() == Some(zone)).map(|(number, _)| number)
}

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}
