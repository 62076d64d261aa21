//! The kernel's OOM killer for a node without free memory: kills the container with the highest score, even within its
//! limit. The same happens when the pods together reach the limit that the node's reserves leave them.
//!
//! The eviction manager checks every 10 s; faster growth is left to the kernel. Each check predicts whether the memory
//! will be exhausted within the next ten seconds.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/qos/policy.go (GetContainerOOMScoreAdjust),
//! pkg/kubelet/oom/oom_watcher_linux.go; the score is Linux' mm/oom_kill.c (oom_badness): the share of the memory in
//! thousandths, plus the adjustment. A container is one process.
//! Left out, with the assumption `node-memory`: a node that stops answering for lack of memory.

use k8s_openapi::api::core::v1 as api;

use super::eviction::EVERY;
use super::ranking::request_of;
use super::state::{Ending, KILLED, PodWorker};
use super::{Kubelet, KubeletEvent, shutdown};
use kernel::{Duration, Instant, hash_bytes};
use objects::effective::{Amounts, Side, is_sidecar};
use objects::event::EventType;
use objects::pod::sizes::resizable;
use objects::pod_terms::QosClass;
use objects::{Key, Kind, Uid};
use protocol::assumption::{AssumptionKind, object_name};
use protocol::event::{Effects, Event};
use protocol::kubelet::Signal;
use protocol::setup::Setup;

/// Adjustments; Kubernetes: guaranteedOOMScoreAdj and besteffortOOMScoreAdj.
const GUARANTEED: i64 = -997;
const BEST_EFFORT: i64 = 1_000;
/// Priority of node-critical pods; Kubernetes: SystemCriticalPriority plus 1,000.
const NODE_CRITICAL: i32 = shutdown::CRITICAL + 1_000;

impl Kubelet {
    /// The pods that the kernel kills before a node-critical one that uses up the node's memory.
    pub fn pods_killed_first(&self) -> impl Iterator<Item = Uid> {
        self.pods.values().filter(|worker| !worker.is_protected()).map(|worker| worker.uid)
    }

    /// Whether the node itself is out of memory. Memory that grows in one step may pass both the node's capacity and
    /// the pods' common limit, and then the lower of the two counts.
    fn is_node_out_of_memory(&self, setup: &Setup, at: Instant) -> bool {
        let Some(left) = self.left(Signal::Memory, setup, at) else { return false };
        left <= 0 && self.find_memory_left_for_pods(setup, at).is_none_or(|for_pods| left < for_pods)
    }

    /// A `demand` raises memory in steps that no check can predict, and the pods' common limit holds at once.
    pub(super) fn enforce_limit_of_pods(&mut self, setup: &Setup, out: &mut Effects) {
        if self.find_memory_left_for_pods(setup, out.now()).is_some_and(|left| left <= 0) {
            out.after(Duration::ZERO, Event::Kubelet(self.index, KubeletEvent::OutOfMemory));
        }
    }

    fn is_out_of_memory(&self, setup: &Setup, at: Instant) -> bool {
        self.is_node_out_of_memory(setup, at) || self.find_memory_left_for_pods(setup, at).is_some_and(|left| left <= 0)
    }

    /// Schedules the OOM killer if the memory will be exhausted before the next check.
    pub(super) fn foresee_oom(&mut self, setup: &Setup, out: &mut Effects) {
        let gone = |at: u64| self.is_out_of_memory(setup, Instant::from_nanos(at));
        let mut low = out.now().as_nanos();
        let mut high = (out.now() + EVERY).as_nanos();
        if self.evictions.oom_due || !gone(high) {
            return;
        }
        while !gone(low) && high - low > 1_000_000 {
            let middle = low + (high - low) / 2;
            if gone(middle) { high = middle } else { low = middle }
        }
        let at = if gone(low) { low } else { high };
        self.evictions.oom_due = true;
        out.at(Instant::from_nanos(at), Event::Kubelet(self.index, KubeletEvent::OutOfMemory));
    }

    /// The memory is exhausted, unless something has changed meanwhile.
    pub(super) fn out_of_memory(&mut self, setup: &Setup, out: &mut Effects) {
        self.evictions.oom_due = false;
        let now = out.now();
        if !self.is_out_of_memory(setup, now) {
            return self.foresee_oom(setup, out);
        }
        let capacity = self.capacity(Signal::Memory, setup).max(1);
        let scores = self.pods.values().flat_map(|worker| worker.oom_scores(capacity, now));
        let Some((_, uid, n)) = scores.max() else { return };
        let Some(name) = self.pods.get(&uid).map(|worker| worker.locate(n).1.name.clone()) else { return };
        self.blame_pressure(Signal::Memory.pressure(), out);
        // The kubelet reports no kill that the limit of a cgroup has caused.
        if self.is_node_out_of_memory(setup, now) {
            let pid = 2_000 + (hash_bytes(name.as_bytes()) ^ uid.0 as u64) % 60_000;
            let message = format!("System OOM encountered, victim process: {name}, pid: {pid}");
            self.record_node_event(EventType::Warning, "SystemOOM", message, out);
            AssumptionKind::NodeMemory.about(object_name(Kind::Node, &Key::new("", &self.name))).report(out);
        }
        self.with_worker(uid, setup, out, |worker, ctx| {
            worker.ends_by(n, Ending { at: now, code: KILLED, oom: true }, ctx);
        });
    }
}

impl PodWorker {
    /// The kernel's scores of the pod's running containers.
    fn oom_scores(&self, capacity: i64, now: Instant) -> Vec<((i64, i64), Uid, usize)> {
        let score = |(n, container): (usize, &api::Container)| {
            let used = self.memory_of(n, container, now);
            let adjusted =
                self.oom_adjustment(container, capacity) + (i128::from(used) * 1_000 / i128::from(capacity)) as i64;
            ((adjusted, used), self.uid, n)
        };
        self.running_specs().map(score).collect()
    }

    /// Whether its containers have the lowest adjustment.
    fn is_protected(&self) -> bool {
        let terms = &self.pod().spec.terms;
        terms.priority >= NODE_CRITICAL || terms.qos == QosClass::Guaranteed
    }

    /// `oom_score_adj` on a node with `capacity` bytes.
    pub(crate) fn oom_adjustment(&self, container: &api::Container, capacity: i64) -> i64 {
        match self.pod().spec.terms.qos {
            _ if self.is_protected() => GUARANTEED,
            QosClass::Guaranteed => GUARANTEED,
            QosClass::BestEffort => BEST_EFFORT,
            QosClass::Burstable => {
                let share =
                    i128::from(protected_memory(&self.pod().spec.api, container)) * 1_000 / i128::from(capacity);
                (1_000 - share as i64).clamp(BEST_EFFORT + GUARANTEED, BEST_EFFORT - 1)
            }
        }
    }
}

/// A container's request, plus an equal share of what its pod requests beyond its containers. [bytes]
fn protected_memory(spec: &api::PodSpec, container: &api::Container) -> i64 {
    let mut own = request_of(container, "memory");
    if is_sidecar(container) {
        // It should outlive the containers that it serves.
        own = own.max(spec.containers.iter().map(|other| request_of(other, "memory")).min().unwrap_or(0));
    }

    let memory = |amounts: Amounts<'_>| amounts.get("memory").map_or(0, |amount| amount.value());
    let spare = memory(Side::Requests.without_overhead(spec)) - memory(Side::Requests.of_containers(spec));
    own.saturating_add(spare / resizable(spec).count().max(1) as i64)
}
