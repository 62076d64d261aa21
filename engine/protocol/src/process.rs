//! The processes of the cluster: which of them run, how they end, and when they are restarted.
//!
//! A process that ends loses what the real one would lose: its caches, queues, timers and connections. Requests that it
//! has sent may still be carried out. Each restart is a new *incarnation*: events for an earlier one are dropped, and
//! request numbers are never reused, so late replies are dropped as well.
//!
//! A supervisor stands for the kubelet of the control plane's node, which restarts static pods: immediately the first
//! time, then after 10, 20, 40 s … 5 min; ten minutes without an end reset the back-off.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/kuberuntime/kuberuntime_manager.go (doBackOff).
//! Left out, in the limits as "the time that a process takes to start": that time.

use std::collections::BTreeSet;

use crate::agent::Agent;
use crate::backoff::Backoff;
use crate::setup::Setup;
use kernel::{Duration, Endpoint, Instant, Lookup};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub enum Process {
    /// A member of etcd: `etcd-0`.
    Etcd(u8),
    /// `kube-apiserver`; with several replicas `kube-apiserver-0` …
    ApiServer(u8),
    /// `kube-controller-manager`; with several replicas `kube-controller-manager-0` …
    ControllerManager(u8),
    /// `kube-scheduler`, or the name in [`Setup::schedulers`].
    Scheduler(u8),
    /// The kubelet of the n-th node: `kubelet/worker-1`. Containers keep running without it.
    Kubelet(u32),
    /// The kube-proxy of the n-th node: `kube-proxy/worker-1`. The node's rules stay in place without it.
    Proxy(u32),
    /// A custom controller: `controller/auto-delete`.
    Custom(u8),
}

impl Process {
    /// The name used in scripts and output.
    pub fn name(self, setup: &Setup) -> String {
        match self {
            Process::Etcd(member) => format!("etcd-{member}"),
            Process::Kubelet(node) => on_node("kubelet", node, setup),
            Process::Proxy(node) => on_node("kube-proxy", node, setup),
            Process::ApiServer(number) => numbered("kube-apiserver", number, setup.api_servers),
            Process::ControllerManager(number) => {
                numbered("kube-controller-manager", number, setup.controller_managers)
            }
            Process::Scheduler(number) => match setup.schedulers.get(usize::from(number)) {
                Some(spec) => spec.process.to_string(),
                None => format!("kube-scheduler#{number}"),
            },
            Process::Custom(number) => match setup.custom.get(usize::from(number)) {
                Some(process) => process.name(),
                None => format!("controller#{number}"),
            },
        }
    }

    /// The process called `name` in scripts and output; `None` if this cluster has none.
    pub fn named(name: &str, setup: &Setup) -> Option<Process> {
        if let Some(process) = Process::control_plane(setup).find(|process| process.name(setup) == name) {
            return Some(process);
        }
        let place = |node: &str| {
            let place = setup.nodes.iter().position(|spec| &*spec.name == node)?;
            u32::try_from(place).ok()
        };
        if let Some(node) = name.strip_prefix("kubelet/") {
            return place(node).map(Process::Kubelet);
        }
        if let Some(node) = name.strip_prefix("kube-proxy/") {
            return place(node).map(Process::Proxy);
        }
        name.strip_prefix("etcd-")?.parse().ok().map(Process::Etcd)
    }

    /// The API servers, controller managers, schedulers and custom controllers of a cluster.
    pub fn control_plane(setup: &Setup) -> impl Iterator<Item = Process> + use<> {
        let servers = setup.api_servers;
        let managers = setup.controller_managers;
        let schedulers = setup.schedulers.len();
        let servers = (0..servers).map(Process::ApiServer);
        servers
            .chain((0..managers).map(Process::ControllerManager))
            .chain((0..schedulers as u8).map(Process::Scheduler))
            .chain((0..setup.custom.len() as u8).map(Process::Custom))
    }

    /// Its address in the simulated network.
    pub fn endpoint(self) -> Endpoint {
        match self {
            Process::Etcd(member) => Endpoint::Etcd(member),
            Process::ApiServer(number) => Endpoint::ApiServer(number),
            Process::ControllerManager(number) => Endpoint::ControllerManager(number),
            Process::Scheduler(number) => Endpoint::Scheduler(number),
            Process::Kubelet(node) => Endpoint::Kubelet(node),
            Process::Proxy(node) => Endpoint::Proxy(node),
            Process::Custom(number) => Endpoint::Custom(number),
        }
    }

    /// The process at an address; `None` for a shell, which is not part of the cluster.
    #[inline]
    pub fn at(endpoint: Endpoint) -> Option<Process> {
        Some(match endpoint {
            Endpoint::Outside => return None,
            Endpoint::Etcd(member) => Process::Etcd(member),
            Endpoint::ApiServer(number) => Process::ApiServer(number),
            Endpoint::ControllerManager(number) => Process::ControllerManager(number),
            Endpoint::Scheduler(number) => Process::Scheduler(number),
            Endpoint::Kubelet(node) => Process::Kubelet(node),
            Endpoint::Proxy(node) => Process::Proxy(node),
            Endpoint::Custom(number) => Process::Custom(number),
        })
    }

    /// Its identity in the trace.
    pub fn agent(self) -> Agent {
        match self {
            Process::Etcd(member) => Agent::Etcd(member),
            Process::ApiServer(number) => Agent::ApiServer(number),
            Process::ControllerManager(number) => Agent::ControllerManager(number),
            Process::Scheduler(number) => Agent::Scheduler(number),
            Process::Kubelet(node) => Agent::Kubelet(node),
            Process::Proxy(node) => Agent::KubeProxy(node),
            Process::Custom(number) => Agent::Custom(number),
        }
    }
}

/// The name of a process that runs once per node.
fn on_node(program: &str, node: u32, setup: &Setup) -> String {
    match setup.nodes.get(node as usize) {
        Some(spec) => format!("{program}/{}", spec.name),
        None => format!("{program}#{node}"),
    }
}

/// The name of a replica; without a number if there is only one.
fn numbered(name: &str, number: u8, of: u8) -> String {
    if of > 1 { format!("{name}-{number}") } else { name.to_owned() }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Ending {
    /// SIGKILL, a crash or a power failure: immediately.
    Killed,
    /// SIGTERM: a graceful shutdown.
    Terminated,
    /// It exited because it could not renew its leader lease in time.
    LeaseLost,
    /// An etcd member exited because its disk is full.
    DiskFull,
    /// An API server was killed because it needed more memory than it has.
    OutOfMemory,
}

impl Ending {
    /// The spelling in the trace.
    pub fn as_str(self) -> &'static str {
        match self {
            Ending::Killed => "killed",
            Ending::Terminated => "terminated",
            Ending::LeaseLost => "lease-lost",
            Ending::DiskFull => "disk-full",
            Ending::OutOfMemory => "out-of-memory",
        }
    }

    /// The exit code, if it is known.
    pub fn code(self) -> Option<i32> {
        match self {
            Ending::Killed | Ending::OutOfMemory => Some(137),
            Ending::Terminated => None,
            Ending::LeaseLost | Ending::DiskFull => Some(1),
        }
    }
}

/// The state of all processes but the etcd members, which keep their own.
#[derive(Clone, Debug)]
pub struct Processes {
    /// Processes that have ended at least once; all others are in their first incarnation.
    incarnations: Lookup<Process, Incarnation>,
    /// Processes that are restarted when they end.
    supervised: BTreeSet<Process>,
    /// Processes that are shutting down after SIGTERM.
    stopping: BTreeSet<Process>,
    backoff: Backoff<Process>,
}

#[derive(Clone, Copy, Debug)]
struct Incarnation {
    number: u32,
    running: bool,
}

impl Default for Processes {
    fn default() -> Self {
        Processes {
            incarnations: Lookup::default(),
            supervised: BTreeSet::new(),
            stopping: BTreeSet::new(),
            backoff: Backoff::crash_loop(None),
        }
    }
}

impl Processes {
    /// Whether a process runs; not valid for etcd members.
    #[inline]
    pub fn running(&self, process: Process) -> bool {
        self.incarnations.get(&process).is_none_or(|incarnation| incarnation.running)
    }

    /// Whether all processes are in their first incarnation.
    #[inline]
    pub fn none_has_ended(&self) -> bool {
        self.incarnations.is_empty()
    }

    /// The incarnation of the process at an address: events for another one are dropped.
    #[inline]
    pub fn incarnation(&self, endpoint: Endpoint) -> u32 {
        if self.incarnations.is_empty() { 0 } else { self.find_incarnation(endpoint) }
    }

    #[inline(never)]
    fn find_incarnation(&self, endpoint: Endpoint) -> u32 {
        Process::at(endpoint)
            .and_then(|process| self.incarnations.get(&process))
            .map_or(0, |incarnation| incarnation.number)
    }

    pub fn end(&mut self, process: Process) {
        self.stopping.remove(&process);
        if !matches!(process, Process::Etcd(_)) {
            let number = self.incarnation(process.endpoint()) + 1;
            self.incarnations.insert(process, Incarnation { number, running: false });
        }
    }

    /// A process gets SIGTERM and will end by itself.
    pub fn stop(&mut self, process: Process) {
        self.stopping.insert(process);
    }

    /// Whether a process is shutting down after SIGTERM.
    pub fn is_stopping(&self, process: Process) -> bool {
        self.stopping.contains(&process)
    }

    pub fn start(&mut self, process: Process) {
        if let Some(incarnation) = self.incarnations.get_mut(&process) {
            incarnation.running = true;
        }
    }

    /// Sets whether a process is restarted when it ends.
    pub fn supervise(&mut self, process: Process, on: bool) {
        if on {
            self.supervised.insert(process);
        } else {
            self.supervised.remove(&process);
        }
    }

    /// The back-off before the supervisor restarts a process that ends now; `None` if it is not supervised. Counts as a
    /// step of the back-off.
    pub fn restart_after(&mut self, process: Process, now: Instant) -> Option<Duration> {
        if !self.supervised.contains(&process) {
            return None;
        }
        let wait = self.backoff.before_restart(process, now, now);
        if let Some(wait) = wait {
            // The kubelet takes another step when the wait is over.
            self.backoff.step(process, now, now + wait);
        }
        Some(wait.unwrap_or(Duration::ZERO))
    }

    /// Whether a scheduled restart is still due.
    pub fn wants_restart(&self, process: Process) -> bool {
        self.supervised.contains(&process)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::profiles;

    #[test]
    fn names_lead_back_to_their_processes() {
        let setup = Setup::new(1, 2, 3, profiles::laptop());
        let all = [
            Process::Etcd(2),
            Process::ApiServer(0),
            Process::ControllerManager(0),
            Process::Scheduler(0),
            Process::Kubelet(1),
            Process::Proxy(0),
        ];
        for process in all {
            assert_eq!(Process::named(&process.name(&setup), &setup), Some(process));
            assert_eq!(Process::at(process.endpoint()), Some(process));
        }
        assert_eq!(Process::named("kubelet/nowhere", &setup), None);
    }

    #[test]
    fn a_supervisor_waits_longer_each_time_and_forgives() {
        let mut processes = Processes::default();
        let process = Process::Scheduler(0);
        assert_eq!(processes.restart_after(process, Instant::START), None);
        processes.supervise(process, true);
        let mut now = Instant::START + Duration::from_secs(20);
        let mut waits = Vec::new();
        for _ in 0..8 {
            processes.end(process);
            let wait = processes.restart_after(process, now).unwrap_or(Duration::ZERO);
            waits.push(wait.as_nanos() / 1_000_000_000);
            processes.start(process);
            now = now + wait + Duration::from_secs(1);
        }
        assert_eq!(waits, [0, 10, 20, 40, 80, 160, 300, 300]);
        assert_eq!(processes.restart_after(process, now + Duration::from_secs(1_000)), Some(Duration::ZERO));
    }
}
