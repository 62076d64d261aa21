//! The containers that were ready in a saved cluster: those of the same workload get ready again, and take as long.
//!
//! Their programs are not simulated, whatever the image is called: the image may be another one of that name, and its
//! configuration may not have been saved. Another tag of the image does the same. A container whose image, command,
//! probes, hooks or user have changed otherwise is treated as any other, but keeps its start time.
//!
//! Models: nothing of Kubernetes; it stands for the programs.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::Arc;

use k8s_openapi::api::core::v1 as api;
use kernel::{Duration, Instant};
use objects::pod_workload::Workload;
use objects::{ContainerState, Name, Object, Pod, PodSpec, condition};
use protocol::kubelet::ProbeKind;
use protocol::setup::Setup;

use super::images::any_tag;
use super::program::{self, Program};
use super::state::PodWorker;
use super::{Context, Kubelet};

/// A pod that got ready later than this after its start, and than its startup probe allows, was ready in between. [s]
const LONGEST_START: u64 = 900;
/// The same for a pod that started while the cluster was set up, and may have waited for the rest of it. [s]
const LONGEST_FIRST_START: u64 = 600;
/// The time from the creation of the oldest node in which a cluster is set up.
const SET_UP: Duration = Duration::from_secs(3_600);

/// What the workloads of a saved cluster did.
#[derive(Debug, Default)]
pub struct Precedents(Saved);

#[derive(Debug, Default)]
struct Saved {
    workloads: BTreeMap<Workload, Precedent>,
    addresses: BTreeSet<Ipv4Addr>,
}

#[derive(Debug, Default)]
struct Precedent {
    /// The containers that were ready: the spec of their pod, and their number, with init containers first.
    ready: Vec<(Arc<PodSpec>, usize)>,
    /// For each pod, the time from the start of its last container until all were ready, in ascending order. [s]
    starts: Vec<u64>,
    /// The architectures of the nodes on which containers were ready.
    architectures: BTreeSet<Name>,
}

impl Precedents {
    pub fn of(objects: &[Arc<Object>]) -> Self {
        let mut all: BTreeMap<Workload, Precedent> = BTreeMap::new();
        let founded = objects.iter().filter_map(|object| object.as_node()).map(|node| node.meta.created).min();
        let nodes = objects.iter().filter_map(|object| object.as_node());
        let architectures = BTreeMap::from_iter(nodes.map(|node| (&*node.meta.name, Name::from(node.architecture()))));
        for pod in objects.iter().filter_map(|object| object.as_pod()) {
            let precedent = all.entry(Workload::of(&pod.meta)).or_default();
            precedent.starts.extend(start(pod, founded));
            for (n, container) in containers(&pod.spec.api).enumerate() {
                let mut statuses = pod.status.init_containers.iter().chain(pod.status.containers.iter());
                let is_ready = statuses.any(|status| *status.name == *container.name && status.ready);
                if is_ready && let Some(architecture) = pod.node.as_deref().and_then(|node| architectures.get(node)) {
                    precedent.architectures.insert(architecture.clone());
                }
                if is_ready && !precedent.has(&pod.spec.api, container) {
                    precedent.ready.push((pod.spec.clone(), n));
                }
            }
        }
        all.values_mut().for_each(|precedent| precedent.starts.sort_unstable());

        let of_pods = objects.iter().filter_map(|object| object.as_pod()?.status.pod_ip);
        let of_nodes = objects.iter().filter_map(|object| object.as_node()?.status.internal_ip);
        Precedents(Saved { workloads: all, addresses: of_pods.chain(of_nodes).collect() })
    }

    /// The addresses of the saved pods and nodes.
    pub fn addresses(&self) -> &BTreeSet<Ipv4Addr> {
        &self.0.addresses
    }

    /// Whether the pod's workload is in the saved cluster.
    pub(crate) fn knows(&self, pod: &Pod) -> bool {
        self.of_pod(pod).is_some()
    }

    /// Whether the pod's workload had a container of this name that was ready, and had a property.
    pub(crate) fn ran_with(&self, pod: &Pod, container: &api::Container, has: fn(&api::Container) -> bool) -> bool {
        let ready = self.of_pod(pod).into_iter().flat_map(|precedent| &precedent.ready);
        ready.filter_map(|(spec, n)| containers(&spec.api).nth(*n)).any(|old| old.name == container.name && has(old))
    }

    /// Whether the same container was ready in the pod's workload.
    pub(crate) fn was_ready(&self, pod: &Pod, container: &api::Container) -> bool {
        self.of_pod(pod).is_some_and(|precedent| precedent.has(&pod.spec.api, container))
    }

    /// Whether the pod's workload was ready, but on no node of this architecture.
    pub(crate) fn ran_only_elsewhere(&self, pod: &Pod, architecture: &str) -> bool {
        self.of_pod(pod).is_some_and(|it| !it.architectures.is_empty() && !it.architectures.contains(architecture))
    }

    fn of_pod(&self, pod: &Pod) -> Option<&Precedent> {
        if self.0.workloads.is_empty() { None } else { self.0.workloads.get(&Workload::of(&pod.meta)) }
    }
}

impl Precedent {
    fn has(&self, pod: &api::PodSpec, new: &api::Container) -> bool {
        self.ready.iter().any(|(spec, n)| {
            containers(&spec.api).nth(*n).is_some_and(|old| {
                (&old.name, &old.command, &old.args) == (&new.name, &new.command, &new.args)
                    && old.image.as_deref().map(any_tag) == new.image.as_deref().map(any_tag)
                    && ProbeKind::ALL.into_iter().all(|which| asks_the_same(which.of(old), which.of(new)))
                    && old.lifecycle == new.lifecycle
                    && (!needs_non_root(pod, new) || needs_non_root(&spec.api, old))
            })
        })
    }
}

fn containers(spec: &api::PodSpec) -> impl Iterator<Item = &api::Container> {
    spec.init_containers.iter().flatten().chain(&spec.containers)
}

/// Whether a probe gets the answer that the saved one got. Periods and thresholds may differ.
fn asks_the_same(old: Option<&api::Probe>, new: Option<&api::Probe>) -> bool {
    let Some(new) = new else { return true };
    old.is_some_and(|old| {
        (&old.http_get, &old.tcp_socket, &old.exec, &old.grpc) == (&new.http_get, &new.tcp_socket, &new.exec, &new.grpc)
    })
}

fn needs_non_root(pod: &api::PodSpec, container: &api::Container) -> bool {
    objects::effective::RunAs::of(pod, container).non_root
}

/// Initial delay and period of a probe, and the time after which its last permitted attempt comes at the earliest. [s]
fn timing(probe: &api::Probe) -> (u64, u64, u64) {
    let number = |field: Option<i32>, default: i32| field.unwrap_or(default).max(0) as u64;
    let delay = number(probe.initial_delay_seconds, 0);
    let period = number(probe.period_seconds, 10);
    (delay, period, delay + period * number(probe.failure_threshold, 3).saturating_sub(1))
}

/// The time that the programs of a ready pod needed until they passed their probes. [s]
fn start(pod: &Pod, founded: Option<Instant>) -> Option<u64> {
    let ready = condition::find(&pod.status.conditions, "ContainersReady").filter(|ready| ready.holds())?;
    let starts = pod.status.containers.iter().filter_map(|status| match status.state {
        ContainerState::Running { started } => Some(started),
        _ => None,
    });
    let last = starts.max().filter(|last| *last <= ready.transition)?;
    let took = ready.transition.since(last).as_nanos() / 1_000_000_000;
    let specs = || pod.spec.api.containers.iter();
    let allowed = specs().filter_map(|spec| spec.startup_probe.as_ref()).map(|probe| timing(probe).2).max();
    let is_first = founded.is_some_and(|founded| last < founded + SET_UP);
    let longest = if is_first { LONGEST_FIRST_START } else { LONGEST_START };
    if took > longest.max(allowed.unwrap_or(0)) {
        return None;
    }
    let probes = || specs().flat_map(|spec| spec.startup_probe.iter().chain(&spec.readiness_probe)).map(timing);
    // The first attempt after an initial delay may have succeeded: the program can have been ready long before.
    if probes().any(|(delay, period, _)| delay > 0 && took <= delay + period + 1) {
        return Some(0);
    }
    // It got ready between two attempts, and the kubelet reported that within a second.
    let period = probes().map(|(_, period, _)| period).max()?;
    Some(took.saturating_sub(period / 2 + 1))
}

impl Kubelet {
    /// Whether a pod's workload is in the saved cluster.
    pub fn has_precedent(&self, pod: &Pod) -> bool {
        self.precedents.knows(pod)
    }
}

impl PodWorker {
    /// Whether the n-th container is one that was ready in the saved cluster, or is treated like one.
    pub(crate) fn repeats(&self, n: usize, ctx: &Context<'_, '_>) -> bool {
        self.is_trusted(n, ctx.setup) || self.spec_of(n).is_some_and(|spec| ctx.precedents.was_ready(self.pod(), spec))
    }

    /// Whether the program of the n-th container is assumed to work as its author intends.
    pub(crate) fn is_trusted(&self, n: usize, setup: &Setup) -> bool {
        let images = &setup.kubelet.images;
        let is_undescribed = |image| images.outline_of_own(image).is_none() && images.described_server(image).is_none();
        setup.kubelet.programs_work && is_undescribed(&*self.locate(n).1.image)
    }

    /// What such a program does. Only annotations count, and commands that leave no doubt, such as `sleep 5; exit 1`.
    pub(crate) fn trusted_program(&self, n: usize) -> Program {
        let is_known = |spec: &api::Container| {
            let words = program::words(spec);
            program::annotation_of(self.meta_of(n), program::ANNOTATION, &spec.name).is_some()
                || !words.is_empty() && program::is_certain(&words)
        };
        if self.spec_of(n).is_some_and(is_known) { self.program(n, None) } else { Program::Unknown }
    }

    /// Whether the pod belongs to a Job or CronJob of the saved cluster.
    pub(crate) fn is_saved_task(&self, ctx: &Context<'_, '_>) -> bool {
        let pod = self.pod();
        ctx.precedents.of_pod(pod).is_some() && pod.meta.controller().is_some_and(|owner| &*owner.kind == "Job")
    }

    /// The time from the start of the n-th container for which a probe fails, by the median of the saved pods.
    pub(crate) fn starts_for(&self, n: usize, which: ProbeKind, ctx: &Context<'_, '_>) -> Option<Duration> {
        let starts = &ctx.precedents.of_pod(self.pod()).filter(|_| n >= self.init_containers.len())?.starts;
        let took = *starts.get(starts.len().checked_sub(1)? / 2)?;
        let seconds = match which {
            ProbeKind::Liveness => 0,
            ProbeKind::Readiness => took,
            // The saved container passed it in time; the rest was spent on the readiness probe.
            ProbeKind::Startup => took.min(timing(which.of(self.spec_of(n)?)?).2.saturating_sub(1)),
        };
        (seconds > 0).then(|| Duration::from_secs(seconds))
    }
}
