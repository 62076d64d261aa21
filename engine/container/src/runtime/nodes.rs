//! A terminal whose processes are on nodes: when the host has to describe these, and the signals for their processes.
//!
//! Few commands look at a node, so the host describes one only when such a command is about to run.

use std::collections::BTreeSet;
use std::sync::Arc;

use kernel::Duration;

use crate::{Container, NodeView, Pid, ProcessInfo, Signal, System, Wait};

/// The tools that show what changes on a node.
const INSPECTORS: [&str; 9] = ["free", "killall", "netstat", "pgrep", "pidof", "pkill", "ps", "ss", "top"];
/// The time that the host gets to collect the logs of containers.
const LOG_DELAY: Duration = Duration::from_millis(1);

#[derive(Clone, Debug, Default)]
pub(crate) struct NodeRequests {
    /// The nodes that were described since the last run.
    pub fresh: BTreeSet<Arc<str>>,
    view: Option<Arc<str>>,
    logs: BTreeSet<Arc<str>>,
    signals: Vec<(Arc<str>, Pid, Signal)>,
}

impl Container {
    /// Describes a node for the next [`Container::run`].
    pub fn set_node_view(&mut self, name: &str, view: NodeView) {
        assert!(view.used_memory <= view.memory, "{name} uses more memory than it has");
        self.files.set_node_view(name, view);
        self.nodes.fresh.insert(name.into());
    }

    /// The node without whose description the programs do not go on.
    pub fn take_wanted_view(&mut self) -> Option<Arc<str>> {
        self.nodes.view.take()
    }

    /// The nodes on which commands are about to read the logs of containers.
    pub fn take_wanted_logs(&mut self) -> BTreeSet<Arc<str>> {
        std::mem::take(&mut self.nodes.logs)
    }

    pub fn take_node_signals(&mut self) -> Vec<(Arc<str>, Pid, Signal)> {
        std::mem::take(&mut self.nodes.signals)
    }

    /// The process of a program of the host that has made a request.
    pub fn process_awaiting(&self, request: u64) -> Option<Pid> {
        self.processes.iter().find(|(_, process)| process.wait == Wait::Reply(request)).map(|(pid, _)| *pid)
    }

    /// Whether a process cannot have its turn before the host has described its node.
    pub(super) fn asks_for_view(&mut self, pid: Pid) -> bool {
        if !self.files.has_nodes() {
            return false;
        }

        let info = &self.files.processes.table[&pid];
        let inspects = INSPECTORS.contains(&info.name()) || info.args.iter().any(|arg| arg.starts_with("/proc"));
        let node = self.files.machine_of(info).filter(|node| inspects && !self.nodes.fresh.contains(*node));
        self.nodes.view = node.cloned();
        self.nodes.view.is_some()
    }
}

impl System<'_> {
    /// The node of a terminal's process; `None` in a pod.
    pub(crate) fn node(&self) -> Option<&NodeView> {
        self.container.files.node_view()
    }

    /// The processes on the machine of this one, by their numbers.
    pub(crate) fn visible_processes(&self) -> Vec<&ProcessInfo> {
        let Some(node) = self.node() else { return self.processes().collect() };
        let files = &self.container.files;

        let is_here = |info: &&ProcessInfo| info.pid != Pid::INIT && files.machine_of(info) == files.current_machine();
        let of_node = node.processes.values().map(|process| &process.info);
        let mut all: Vec<_> = self.processes().filter(is_here).chain(of_node).collect();
        all.sort_unstable_by_key(|info| info.pid);
        all
    }

    /// Leaves a signal for the host; false if the process is none of the node's.
    pub(super) fn signal_on_node(&mut self, pid: Pid, signal: Signal) -> bool {
        let is_of_node = self.node().is_some_and(|node| node.processes.contains_key(&pid));
        let Some(node) = self.container.files.current_machine().filter(|_| is_of_node) else { return false };
        if !signal.ignored_by_default() {
            self.container.nodes.signals.push((node.clone(), pid, signal));
        }
        true
    }

    /// What a shell waits for before it runs commands that name the folders with the logs of containers.
    pub(crate) fn wait_for_logs(&mut self, commands: &str) -> Option<Wait> {
        let node = self.container.files.current_machine()?;
        let names_them = ["log/pods", "log/containers", "cd /var/log"].iter().any(|name| commands.contains(name));
        if !names_them && !self.cwd().starts_with("/var/log") {
            return None;
        }

        self.container.nodes.logs.insert(node.clone());
        Some(Wait::Until(self.now() + LOG_DELAY))
    }
}
