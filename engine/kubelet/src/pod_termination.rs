//! Pods that the kubelet terminates by itself: by eviction, preemption, or the node's shutdown.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/pod_workers.go (killPodNow), pkg/kubelet/status/status_manager.go
//! (mergePodStatus: phase, reason, message and condition are only set once no container runs).

use super::Context;
use super::state::{PodTermination, PodWorker, Stage};
use objects::{Condition, Phase, PodStatus, condition};

impl PodWorker {
    /// Terminates the pod; its object stays.
    pub(super) fn kill_pod(&mut self, termination: PodTermination, ctx: &mut Context<'_, '_>) {
        let grace = termination.grace;
        if self.stage < Stage::Terminating {
            self.termination = Some(Box::new(termination));
        }
        self.request_termination(grace, ctx);
    }
}

impl PodTermination {
    /// Applies the termination to the status of the pod, which has terminated.
    pub(super) fn mark(&self, status: &mut PodStatus, worker: &PodWorker, stored: &[Condition], ctx: &Context<'_, '_>) {
        status.phase = Phase::Failed;
        status.reason = self.reason.into();
        status.message = self.message.clone();
        if !self.disruption.is_empty() {
            let before = condition::find(stored, DISRUPTION);
            let since = before.filter(|before| before.holds()).map_or(ctx.now(), |before| before.transition);
            let mut condition =
                Condition::new(DISRUPTION, true, since).because("TerminationByKubelet", self.disruption.clone());
            condition.observed_generation = worker.pod().meta.generation;
            status.conditions.retain(|condition| &*condition.kind != DISRUPTION);
            status.conditions.push(condition);
        }
    }
}

/// The condition of a pod that is terminated because of a disruption.
const DISRUPTION: &str = "DisruptionTarget";
