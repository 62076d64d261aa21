//! Restarts all containers of a pod in its sandbox, after an exit that matches a rule with `RestartAllContainers`.
//!
//! The others are killed one after the other, without hooks or a grace period. Then all are removed, and the pod begins
//! again with its init containers. There is no back-off, as no exit is left for one to count from.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/kuberuntime/kuberuntime_manager.go (getContainersToReset),
//! pkg/kubelet/container/helpers.go (ShouldAllContainersRestart), pkg/kubelet/kubelet_pods.go
//! (convertToAPIContainerStatuses).

use kernel::Duration;
use objects::ContainerState;
use protocol::kubelet::PodEvent;
use protocol::trace::note::ContainerStep;

use super::Context;
use super::state::{Container, KILLED, PodWorker, REMOVED, Run, Stage};

const ACTION: &str = "RestartAllContainers";
const MESSAGE: &str = "The container is removed because RestartAllContainers in place";
/// Time from the last exit until the kubelet sees that all containers are removed; Kubernetes: genericPlegRelistPeriod.
const REMOVAL: Duration = Duration::from_secs(1);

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
        self.stage == Stage::Containers && !self.finishing && self.lasting_containers().enumerate().any(demands)
    }

    /// No container is being started: if all have to restart, kills the next, or schedules their removal.
    pub(super) fn continue_restart_of_all(&mut self, ctx: &mut Context<'_, '_>) {
        if !self.restarts_all() {
            return;
        }
        match self.next_to_kill() {
            Some(n) if self.locate(n).1.program.stop.is_some() => {}
            Some(n) => self.kill(n, Some("killing".to_owned()), 0, false, ctx),
            None => ctx.after(REMOVAL, self.uid, PodEvent::Restart(0)),
        }
    }

    /// Removes the containers and starts the first again, unless one still runs or starts.
    pub(super) fn finish_restart_of_all(&mut self, ctx: &mut Context<'_, '_>) {
        if self.current.is_some() || self.next_to_kill().is_some() {
            return;
        }

        let cause = ctx.out.cause();
        // Backwards, so that the record of the first container is the cause of its start.
        for n in (0..self.first_ephemeral()).rev() {
            if self.container_mut(n).remove() {
                self.take_image(n);
                ctx.out.because(cause);
                self.note_step(n, ContainerStep::Restarting, ACTION, ctx);
            }
        }

        self.initialized = false;
        self.report_now(ctx);
        self.start_next(ctx);
    }

    /// Regular containers come before init containers.
    fn next_to_kill(&self) -> Option<usize> {
        let init = self.init_containers.len();
        (init..self.first_ephemeral()).chain(0..init).find(|n| matches!(self.locate(*n).1.run, Run::Running { .. }))
    }
}

impl Container {
    /// Removes its last run, which counts as a restart at once; false if it is about to start anyway.
    fn remove(&mut self) -> bool {
        if !self.await_restart() && !std::mem::take(&mut self.crashes.waits) {
            return false;
        }

        if let Some(ContainerState::Terminated { exit_code, reason, message, .. }) = &mut self.last {
            *exit_code = KILLED;
            *reason = REMOVED.into();
            *message = MESSAGE.into();
        }
        self.restarts = self.restarts.saturating_add(1);
        self.run = Run::Waiting { reason: REMOVED.into(), message: MESSAGE.into() };
        true
    }
}
