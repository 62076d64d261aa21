//! Reads the state of pods on a node from outside: listening ports, memory, logs, commands.
//!
//! Models: nothing of Kubernetes, except for the parts that the kubelet's server provides
//! (pkg/kubelet/server/server.go).

use super::Kubelet;
use super::state::Run;
use super::{exec, logs, static_pods};
use container::ProcessInfo;
use kernel::Instant;
use objects::{Object, Uid};
use protocol::kubelet::Signal;
use protocol::setup::Setup;

impl Kubelet {
    /// The address of a pod.
    pub fn address_of(&self, uid: Uid) -> Option<std::net::Ipv4Addr> {
        self.pods.get(&uid)?.ip
    }

    /// When the first regular container of a pod has started, if it runs.
    pub fn pod_runs_since(&self, uid: Uid) -> Option<Instant> {
        let container = self.pods.get(&uid)?.containers.first().filter(|container| !container.program.over)?;
        if let Run::Running { started, .. } = container.run { Some(started) } else { None }
    }

    /// Whether every regular container of a pod accepts connections at `now`.
    pub fn pod_listens(&self, uid: Uid, now: Instant) -> bool {
        self.pods.get(&uid).is_some_and(|worker| worker.listening(now))
    }

    /// The output of a container up to `now`, or with `previous` that of its previous run. [time, line]
    ///
    /// # Errors
    /// Why there is no output, in the kubelet's wording.
    pub fn logs(&self, pod: Uid, container: &str, previous: bool, now: Instant) -> Result<Vec<logs::Line>, String> {
        self.logs_when(pod, container, previous, now, &|_| true)
    }

    /// As [`Kubelet::logs`], with only the lines whose time is `wanted`.
    ///
    /// # Errors
    /// Why there is no output, in the kubelet's wording.
    pub fn logs_when(
        &self,
        pod: Uid,
        container: &str,
        previous: bool,
        now: Instant,
        wanted: &dyn Fn(Instant) -> bool,
    ) -> Result<Vec<logs::Line>, String> {
        self.pods
            .get(&self.translate(pod))
            .map_or_else(|| Ok(Vec::new()), |worker| worker.logs(container, previous, now, (wanted, usize::MAX)))
    }

    /// As [`Kubelet::logs`], with only the last `tail` lines.
    ///
    /// # Errors
    /// Why there is no output, in the kubelet's wording.
    pub fn end_of_logs(
        &self,
        pod: Uid,
        container: &str,
        previous: bool,
        now: Instant,
        tail: usize,
    ) -> Result<Vec<logs::Line>, String> {
        let worker = self.pods.get(&self.translate(pod));
        worker.map_or_else(|| Ok(Vec::new()), |worker| worker.logs(container, previous, now, (&|_| true, tail)))
    }

    /// Whether a container runs and may print more.
    pub fn container_runs(&self, pod: Uid, container: &str) -> bool {
        self.pods.get(&self.translate(pod)).is_some_and(|worker| worker.container_runs(container))
    }

    /// When the present run of a container, or its last one, began.
    pub fn container_began(&self, pod: Uid, container: &str) -> Option<Instant> {
        let worker = self.pods.get(&self.translate(pod))?;
        worker.containers().find(|it| &*it.name == container).map(|it| it.program.begun)
    }

    /// Simulates a command in a container.
    ///
    /// # Errors
    /// The container does not run, or no output is defined for the command.
    pub fn exec(
        &self,
        pod: Uid,
        container: &str,
        command: &[String],
        _now: Instant,
    ) -> Result<exec::Executed, exec::NotExecuted> {
        self.pods.get(&self.translate(pod)).ok_or(exec::NotExecuted::NoContainer)?.exec(container, command)
    }

    /// The result that an annotation defines for a command in a container.
    ///
    /// # Errors
    /// The container does not run, or there is no such annotation.
    pub fn defined_result(
        &self,
        pod: Uid,
        container: &str,
        command: &[String],
    ) -> Result<exec::Executed, exec::NotExecuted> {
        self.pods.get(&pod).ok_or(exec::NotExecuted::NoContainer)?.defined_result(container, command)
    }

    /// The uid under which the kubelet knows a pod of the API server: for a mirror pod that of the static pod.
    pub fn uid_of(&self, pod: &Object) -> Uid {
        let uid = pod.meta().uid;
        if self.pods.contains_key(&uid) {
            return uid;
        }
        let own =
            self.pods.values().find(|worker| static_pods::is_static(worker.pod()) && worker.object.key() == pod.key());
        own.map_or(uid, |worker| worker.uid)
    }

    /// The memory usage of a pod's running containers that no demand has set; `None` if the pod declares none. [bytes]
    pub fn pod_memory_without_demand(&self, uid: Uid, now: Instant) -> Option<i64> {
        let worker = self.pods.get(&uid)?;
        let all = worker.memory_at(now)?;
        let running = worker.containers().filter(|container| worker.container_runs(&container.name));
        Some(running.fold(all, |rest, container| rest.saturating_sub(container.program.demanded)).max(0))
    }

    /// The memory of the node, and what the eviction manager finds to be left of it. [bytes]
    pub fn node_memory(&self, setup: &Setup, now: Instant) -> (i64, i64) {
        let total = self.capacity(Signal::Memory, setup);
        (total, self.left(Signal::Memory, setup, now).unwrap_or(total))
    }

    /// The simulated processes in a container, besides its first one.
    pub fn further_processes(&self, pod: Uid, container: &str) -> Vec<&ProcessInfo> {
        let found = self.pods.get(&pod).and_then(|worker| worker.containers().find(|it| &*it.name == container));
        let Some(inside) = found.and_then(|it| it.program.inside.as_deref()) else { return Vec::new() };
        inside.container.processes().filter(|info| info.pid != inside.container.main()).collect()
    }

    /// The memory usage of every pod.
    pub fn memory_by_pod(&self, now: Instant) -> impl Iterator<Item = (&Object, Option<i64>)> {
        self.pods.values().map(move |worker| (&*worker.object, worker.memory_at(now)))
    }

    /// The number of its pods, if none of them can have a value in [`Kubelet::memory_by_pod`].
    pub fn pods_without_memory(&self) -> Option<usize> {
        (self.pods.totals().with_usage == 0).then(|| self.pods.len())
    }

    /// The memory usage of the n-th container of a pod, init containers first. [bytes]
    pub fn container_memory(&self, uid: Uid, n: usize, now: Instant) -> Option<i64> {
        self.pods.get(&uid)?.container_memory_at(n, now)
    }
}
