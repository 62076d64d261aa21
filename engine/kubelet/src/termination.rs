//! Stops containers: a single one, or all of a pod that is deleted, has exceeded its deadline, or has completed.
//!
//! A container's preStop hook counts against its grace period; then comes SIGTERM, and after the rest of the grace
//! period, at least two seconds, SIGKILL. Sidecars are stopped after the regular containers, in reverse order.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/pod_workers.go, kubelet.go (SyncTerminatingPod),
//! kuberuntime/{kuberuntime_container, kuberuntime_termination_order}.go, active_deadline.go.
//! Left out, not visible in a run: a runtime that fails to stop a container (ExceededGracePeriod; no fault makes it
//! fail).

use super::Context;
use super::inside::own_commands::Own;
use super::records::{PRE_STOP, hook_result};
use super::state::{Container, Ending, KILLED, MIN_GRACE, PodWorker, Rejection, Run, Stage, Stop, StopStep};
use kernel::Duration;
use objects::Text;
use objects::event::EventType;
use protocol::kubelet::PodEvent;
use protocol::trace::note::{ContainerStep, PodStep};

/// Time to terminate a pod without running containers: from the recordings' simulated kubelets, not from upstream.
const NOTHING_TO_STOP: Duration = Duration::from_millis(30);

impl PodWorker {
    /// `terminationGracePeriodSeconds`. [s]
    pub(super) fn grace_of_spec(&self) -> i64 {
        self.pod().spec.api.termination_grace_period_seconds.unwrap_or(30)
    }

    /// The pod is being deleted: stops its containers.
    pub(super) fn terminate(&mut self, ctx: &mut Context<'_, '_>) {
        let grace = self.pod().meta.deletion.map_or(30, |deletion| deletion.grace.max(0)) as u64;
        self.stop_all(grace, ctx);
    }

    /// Stops all containers within `grace` seconds.
    pub(super) fn stop_all(&mut self, grace: u64, ctx: &mut Context<'_, '_>) {
        self.stage = Stage::Terminating;
        self.give_up_pull(ctx);
        self.note(PodStep::Killing, "", ctx);
        let running = self.running();
        for n in &running {
            self.kill(*n, None, grace, false, ctx);
        }
        if self.admitted.is_some() {
            self.report_now(ctx);
        }
        if running.is_empty() {
            ctx.after(NOTHING_TO_STOP, self.uid, PodEvent::Stopped);
        }
    }

    /// The grace period was shortened: applies it to the running containers.
    pub(super) fn shorten_grace(&mut self, ctx: &mut Context<'_, '_>) {
        let Some(grace) = self.pod().meta.deletion.map(|deletion| deletion.grace.max(0) as u64) else { return };
        for n in self.running() {
            let Some(stop) = self.container_mut(n).program.stop.as_mut().filter(|stop| stop.grace > grace) else {
                continue;
            };
            (stop.grace, stop.since) = (grace, ctx.out.now());
            if stop.step == StopStep::Signalled {
                let (at, code) = (ctx.out.now() + Duration::from_secs(grace.max(MIN_GRACE)), KILLED);
                self.ends_by(n, Ending { at, code, oom: false }, ctx);
            } else {
                self.note_abandoned_pre_stop(n, ctx);
                self.after_hook(n, ctx);
            }
        }
    }

    /// A new kubelet continues the termination: hooks run again, and sidecars wait again.
    pub(super) fn resume_termination(&mut self, ctx: &mut Context<'_, '_>) {
        for n in self.running() {
            let stop = self.locate(n).1.program.stop;
            if let Some(stop) = stop.filter(|stop| stop.step != StopStep::Signalled) {
                self.begin_stop(n, stop.left(ctx.out.now()), stop.again, ctx);
            }
        }
        if self.stage == Stage::Terminating && self.running().is_empty() {
            ctx.after(NOTHING_TO_STOP, self.uid, PodEvent::Stopped);
        }
    }

    fn running(&self) -> Vec<usize> {
        let running =
            self.containers().enumerate().filter(|(_, container)| matches!(container.run, Run::Running { .. }));
        running.map(|(n, _)| n).collect()
    }

    /// Stops the n-th container, with a reason unless the whole pod ends; `again`: the kubelet will restart it.
    pub(super) fn kill(
        &mut self,
        n: usize,
        message: Option<String>,
        grace: u64,
        again: bool,
        ctx: &mut Context<'_, '_>,
    ) {
        let cause = ctx.out.cause();
        let reason = message.clone().map_or_else(Text::default, Text::from);
        self.note_period(n, ContainerStep::Stopping, reason, Duration::from_secs(grace), ctx);

        let message = message.unwrap_or_else(|| format!("Stopping container {}", self.locate(n).1.name));
        self.event(EventType::Normal, "Killing", message, n, ctx);
        self.begin_stop(n, grace, again, ctx);

        // The stop of one container is not the cause of the next.
        ctx.out.because(cause);
    }

    fn begin_stop(&mut self, n: usize, grace: u64, again: bool, ctx: &mut Context<'_, '_>) {
        let now = ctx.out.now();
        let hook = self.pre_stop(n, now).filter(|_| grace > 0);
        let before = self.locate(n).1.program.stop;
        if before.is_some_and(|stop| stop.step == StopStep::Signalled) {
            // It is being stopped already; the shorter grace period counts.
            let (at, code) = (now + Duration::from_secs(grace.max(MIN_GRACE)), KILLED);
            return self.ends_by(n, Ending { at, code, oom: false }, ctx);
        }
        self.note_abandoned_pre_stop(n, ctx);
        let program = &mut self.container_mut(n).program;
        program.stop = Some(Stop { since: now, grace, again, step: StopStep::Hook });
        let number = program.number;
        let Some(hook) = hook else { return self.after_hook(n, ctx) };
        self.note_step(n, ContainerStep::HookStarted, PRE_STOP, ctx);
        let executes = self.executes(n, Own::PreStop) || self.requests(n, Own::PreStop, ctx);
        let takes = if executes { Duration::from_secs(grace) } else { hook.takes.min(Duration::from_secs(grace)) };
        ctx.after(takes, self.uid, PodEvent::PreStopped(n as u16, number));
        if executes {
            self.execute(n, Own::PreStop, ctx);
            self.send_request(n, Own::PreStop, ctx);
        }
    }

    /// The n-th container's preStop hook has ended or timed out.
    pub(super) fn pre_stopped(&mut self, n: usize, number: u32, ctx: &mut Context<'_, '_>) {
        let program = &self.locate(n).1.program;
        let Some(stop) =
            program.stop.filter(|stop| program.number == number && !program.over && stop.step == StopStep::Hook)
        else {
            return;
        };
        let ok = match self.take_own_result(n, Own::PreStop) {
            Some(result) => Some(result.code == 0 && result.refused.is_none()),
            None if self.executes(n, Own::PreStop) || self.requests(n, Own::PreStop, ctx) => None,
            None => {
                let hook = self.pre_stop(n, stop.since);
                hook.filter(|hook| hook.takes <= Duration::from_secs(stop.grace)).map(|hook| hook.ok)
            }
        };
        self.end_pre_stop(n, ok.map_or(ContainerStep::HookAbandoned, hook_result), ctx);
    }

    pub(super) fn end_pre_stop(&mut self, n: usize, result: ContainerStep, ctx: &mut Context<'_, '_>) {
        if self.locate(n).1.program.stop.is_none_or(|stop| stop.step != StopStep::Hook) {
            return;
        }
        self.note_step(n, result, PRE_STOP, ctx);
        if result == ContainerStep::HookFailed {
            self.event(EventType::Warning, "FailedPreStopHook", "PreStopHook failed".to_owned(), n, ctx);
        }
        self.after_hook(n, ctx);
    }

    fn after_hook(&mut self, n: usize, ctx: &mut Context<'_, '_>) {
        let now = ctx.out.now();
        let waits = self.serves_others(n);
        let program = &mut self.container_mut(n).program;
        let Some(stop) = program.stop.as_mut() else { return };
        let left = stop.left(now);
        if waits && left > 0 {
            stop.step = StopStep::Turn;
            let number = program.number;
            return ctx.after(Duration::from_secs(left), self.uid, PodEvent::Turn(n as u16, number));
        }
        stop.step = StopStep::Signalled;
        self.signal(n, Duration::from_secs(left.max(MIN_GRACE)), ctx);
    }

    /// The n-th container's wait for others is over.
    pub(super) fn wait_ended(&mut self, n: usize, number: u32, ctx: &mut Context<'_, '_>) {
        let program = &mut self.container_mut(n).program;
        if program.number != number || program.over {
            return;
        }
        if let Some(stop) = program.stop.as_mut().filter(|stop| stop.step == StopStep::Turn) {
            let left = stop.left(ctx.out.now());
            stop.step = StopStep::Signalled;
            self.signal(n, Duration::from_secs(left.max(MIN_GRACE)), ctx);
        }
    }

    /// A container has ended: stops sidecars that waited for it.
    pub(super) fn next_turns(&mut self, ctx: &mut Context<'_, '_>) {
        for n in 0..self.init_containers.len() {
            let waits = self.locate(n).1.program.stop.is_some_and(|stop| stop.step == StopStep::Turn);
            if waits && !self.locate(n).1.program.over && !self.serves_others(n) {
                self.wait_ended(n, self.locate(n).1.program.number, ctx);
            }
        }
    }

    /// Whether the n-th container is only stopped after others: a sidecar of a terminating pod.
    fn serves_others(&self, n: usize) -> bool {
        let runs = |container: &Container| matches!(container.run, Run::Running { .. });
        let ends = self.stage >= Stage::Terminating || self.finishing;
        ends && self.locate(n).1.sidecar && self.lasting_containers().skip(n + 1).any(runs)
    }

    /// Whether the n-th container ends together with the others of its pod.
    pub(super) fn ends_as_a_whole(&self, n: usize) -> bool {
        self.stage >= Stage::Terminating && n >= self.init_containers.len()
    }

    /// The regular containers have completed, or an init container has failed for good: stops the sidecars.
    pub(super) fn finish(&mut self, ctx: &mut Context<'_, '_>) {
        if std::mem::replace(&mut self.finishing, true) {
            return;
        }
        let grace = self.grace_of_spec().max(0) as u64;
        for n in self.running() {
            self.kill(n, None, grace, false, ctx);
        }
    }

    pub(super) fn deadline_passed(&mut self, ctx: &mut Context<'_, '_>) {
        let over = self.stage == Stage::Containers && self.finished(self.containers.iter()) && !self.restarts_all();
        if self.stage >= Stage::Terminating || over {
            return;
        }
        let message = "Pod was active on the node longer than the specified deadline".to_owned();
        let (agent, regarding) = (ctx.agent(), self.object.reference());
        let text = message.as_str().into();
        ctx.recorder.record(agent, regarding, EventType::Normal, "DeadlineExceeded", text, ctx.out);
        self.failure = Some(Box::new(Rejection { reason: "DeadlineExceeded".to_owned(), message }));
        self.stop_all(self.grace_of_spec().max(0) as u64, ctx);
    }

    /// All containers of the pod have ended.
    pub(super) fn stopped(&mut self, ctx: &mut Context<'_, '_>) {
        if self.stage >= Stage::Terminated || !self.running().is_empty() {
            return;
        }
        self.stage = Stage::Terminated;
        self.note(PodStep::Terminated, "", ctx);
        self.report_now(ctx);
    }
}
