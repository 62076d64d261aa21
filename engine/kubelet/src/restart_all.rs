//! Restarts all containers of a pod in its sandbox, after an exit that matches a rule with `RestartAllContainers`.
//!
//! The others are killed one after the other, without hooks or a grace period. Then all are removed, and the pod begins
//! again with its init containers. There is no back-off, as no exit is left for one to count from.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/kuberuntime/kuberuntime_manager.go (getContainersToReset),
//! pkg/kubelet/container/helpers.go (ShouldAllContainersRestart), pkg/kubelet/kubelet_pods.go
//! (convertToAPIContainerStatuses).

use objects::ContainerState;
use protocol::trace::note::ContainerStep;

use super::Context;
use super::state::{Container, KILLED, PodWorker, REMOVED, Run, Stage};

const ACTION: &str = "RestartAllContainers";
const MESSAGE: &str = "The container is removed because RestartAllContainers in place";

impl PodWorker {
    /// Whether a container has such a rule.
    pub(super) fn may_restart_all(&self) -> bool {
        let spec = &self.pod().spec.api;
        let containers = spec.init_containers.iter().flatten().chain(&spec.containers);
        containers.flat_map(|it| it.restart_policy_rules.iter().flatten()).any(|rule| rule.action == ACTION)
    }

    /// Whether such a rule has matched, and the containers are not removed yet.
    pub(super) fn restarts_all(&self) -> bool {
        let demands = |(n, container): (usize, &Container)| match container.run {
            Run::Ended { exit_code, .. } => {
                !container.program.is_replaced() && self.rule_for(n, exit_code) == Some(ACTION)
            }
            _ => false,
        };
        self.stage == Stage::Active && self.sandbox && self.lasting_containers().enumerate().any(demands)
    }

    /// Removes the containers, which have all ended. The next sync starts the first one again.
    pub(super) fn remove_containers(&mut self, ctx: &mut Context<'_, '_>) {
        let cause = ctx.out.cause();
        // Backwards, so that the record of the first container is the cause of its start.
        for n in (0..self.first_ephemeral()).rev() {
            if self.container_mut(n).remove() {
                ctx.out.because(cause);
                self.note_step(n, ContainerStep::Restarting, ACTION, ctx);
            }
        }
        self.initialized = false;
        self.syncs.active_mut().has_changed_runtime = true;
        self.continue_sync(ctx);
    }
}

impl Container {
    /// Removes its last run, which counts as a restart at once. Returns whether it had one.
    fn remove(&mut self) -> bool {
        if !self.retire_run() {
            return false;
        }
        if let Some(ContainerState::Terminated { exit_code, reason, message, .. }) = &mut self.last {
            (*exit_code, *reason, *message) = (KILLED, REMOVED.into(), MESSAGE.into());
        }
        self.restarts = self.restarts.saturating_add(1);
        (self.is_restarting, self.crashes.waits, self.cause) = (true, false, None);
        self.set_failure(REMOVED, MESSAGE);
        true
    }
}
