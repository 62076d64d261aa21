//! The CPU of pods: their limits and weights, and what programs such as `stress` use.
//!
//! Models: nothing of Kubernetes; it stands for the programs, and for what the kernel knows of the cgroups.

use container::images::Hog;
use k8s_openapi::api::core::v1 as api;
use kernel::Instant;
use objects::{Key, Kind, Uid};
use protocol::assumption::{AssumptionKind, object_name};
use protocol::event::Effects;
use protocol::setup::Setup;
use protocol::work::{CORE, MILLI, PodCpu, allowed};

use super::Kubelet;
use super::resources::Amounts;
use super::state::{Container, PodWorker, Run};

impl Container {
    pub(super) fn is_alive(&self) -> bool {
        matches!(self.run, Run::Running { .. }) && !self.program.over
    }

    /// What its programs would use of a node with so many cores. [10^-9 CPU]
    fn busy(&self, cores: u64, now: Instant) -> u64 {
        let starts = if self.program.start_work.is_some() { CORE } else { 0 };
        (starts + self.busy_without_start(cores, now)).min(cores)
    }

    fn busy_without_start(&self, cores: u64, now: Instant) -> u64 {
        let of = |milli: u32| (u64::from(milli) * MILLI).min(cores);
        let Some(inside) = self.program.inside.as_deref() else { return of(self.program.computes) };
        // A program that is not run stays beyond its time.
        let runs = |started: Instant, hog: &Hog| hog.lasts.is_none_or(|lasts| now < started + lasts);
        let is_run = inside.decides && !inside.is_stuck;
        let hogs = inside.container.hogs().filter(|(process, hog)| is_run || runs(process.started, hog));
        let hogs: u64 = hogs.map(|(_, hog)| of(hog.cpu)).sum();
        (hogs.max(of(self.program.computes)) + inside.container.computing() as u64 * CORE).min(cores)
    }
}

impl PodWorker {
    fn may_compute(&self) -> bool {
        let mut runs = self.containers().map(|container| &container.program);
        runs.any(|run| run.computes > 0 || run.inside.is_some() || run.start_work.is_some())
    }

    /// `None` if no container runs.
    fn cpu(&self, cores: u64, now: Instant) -> Option<PodCpu> {
        self.containers().find(|container| container.is_alive())?;
        let terms = &self.allocated().terms;
        let mut cpu = PodCpu {
            uid: self.uid,
            qos: terms.qos,
            request: terms.requests.effective.cpu,
            limit: 0,
            busy: 0,
            server_limit: u64::MAX,
            server_busy: 0,
            busiest: self.reported.server.map_or(0, |n| usize::from(n).saturating_sub(self.init_containers.len())),
        };
        let regular = self.init_containers.len()..self.first_ephemeral();
        let server = self.server_container();
        let mut of_pod = u64::MAX;
        let mut maximum = 0;
        for (n, container) in self.containers().enumerate() {
            let Some((pod, spec)) = self.actuated(n) else { continue };
            let limit = allowed(Amounts::of(pod, spec).cpu_limit);
            let busy = if container.is_alive() { container.busy(cores, now) } else { 0 };
            cpu.busy += busy.min(limit);
            if regular.contains(&n) && busy.min(limit) > maximum {
                (maximum, cpu.busiest) = (busy.min(limit), n - regular.start);
            }
            if regular.contains(&n) || busy > 0 || n == server {
                cpu.limit = cpu.limit.saturating_add(limit);
            }
            if n == server {
                (cpu.server_limit, cpu.server_busy) = (limit, busy);
                of_pod = allowed(Amounts::of(pod, &api::Container::default()).cpu_limit);
            }
        }
        Some(PodCpu { limit: cpu.limit.min(of_pod), busy: cpu.busy.min(of_pod), ..cpu })
    }
}

impl Kubelet {
    /// Whether programs of a pod may use CPU. Quicker than [`Kubelet::pod_cpu`].
    pub fn may_compute(&self, pod: Uid) -> bool {
        self.pods.get(&pod).is_some_and(PodWorker::may_compute)
    }

    /// The same of any pod.
    pub fn may_be_busy(&self) -> bool {
        self.pods.values().any(PodWorker::may_compute)
    }

    /// Rises whenever a pod or its programs may have changed.
    pub fn pods_version(&self) -> u64 {
        self.pods.version
    }

    /// Whether the CPU and memory of all programs stay the same until [`Kubelet::pods_version`] rises.
    pub fn has_constant_usage(&self, now: Instant) -> bool {
        let containers = self.pods.values().flat_map(|worker| worker.containers());
        let mut hogs = containers.filter_map(|it| it.program.inside.as_deref()).flat_map(|it| it.container.hogs());
        hogs.all(|(process, hog)| hog.lasts.is_none_or(|lasts| process.started + lasts <= now))
            && self.pods.values().all(|worker| worker.has_constant_memory(now) && !worker.has_start_work())
    }

    /// Reports programs that together want all the node's CPU.
    pub(super) fn report_busy_programs(&self, setup: &Setup, out: &mut Effects) {
        let Some(node) = setup.nodes.get(self.index as usize) else { return };
        let cores = setup.cores(self.index);
        let now = out.now();
        let computes = |it: &Container| it.program.computes > 0 || !it.program.hogs.is_empty();
        let busy = self.pods.values().filter(|worker| worker.containers().any(computes));
        if busy.filter_map(|worker| worker.cpu(cores, now)).map(|cpu| cpu.busy).sum::<u64>() >= cores.max(1) {
            let taken = AssumptionKind::CpuShortage.about(object_name(Kind::Node, &Key::new("", &node.name)));
            taken.detail(format!("its pods want all its {}m", cores / MILLI)).report(out);
        }
    }

    /// The CPU of a running pod on a node with so many cores. [10^-9 CPU]
    pub fn pod_cpu(&self, pod: Uid, cores: u64, now: Instant) -> Option<PodCpu> {
        self.pods.get(&pod)?.cpu(cores, now)
    }

    /// The same of every running pod.
    pub fn cpu_by_pod(&self, cores: u64, now: Instant) -> impl Iterator<Item = PodCpu> {
        self.pods.values().filter_map(move |worker| worker.cpu(cores, now))
    }
}
