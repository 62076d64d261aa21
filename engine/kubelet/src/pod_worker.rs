//! The lifecycle of a pod on its node.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/pod_workers.go, kuberuntime/kuberuntime_manager.go (SyncPod order):
//! admission, first status, `volumes` and sandbox, `containers` one after the other (`pulls`, create, start); then
//! `termination`.

use objects::text::common;
use protocol::kubelet::PodEvent;
use std::sync::Arc;

use super::state::{Container, PodWorker, Reporting, Run, Stage};
use super::{Context, phase, pod_of};
use kernel::{Duration, Instant};
use objects::event::EventType;
use objects::pod::same;
use objects::{Kind, Object};
use protocol::event::Event;
use protocol::metrics::{MetricsEvent, PodChange};
use protocol::trace::note::{ContainerStep, PodStep};
use protocol::trace::{Note, What};

impl PodWorker {
    pub(super) fn note(&self, step: PodStep, detail: &str, ctx: &mut Context<'_, '_>) {
        let what = What::Pod { step, detail: common(detail) };
        ctx.out.note(Note::about(ctx.agent(), Kind::Pod, self.object.key(), what));
    }

    pub(super) fn event(
        &self,
        kind: EventType,
        reason: &'static str,
        message: String,
        container: usize,
        ctx: &mut Context<'_, '_>,
    ) {
        let mut regarding = self.object.reference();
        let (list, container) = self.locate(container);
        regarding.field_path = Some(common(&["spec.", list, "{", &container.name, "}"].concat()));
        ctx.recorder.record(ctx.agent(), regarding, kind, reason, common(&message), ctx.out);
    }

    /// The next container to start. Init containers start one after the other; afterwards the regular ones start
    /// independently.
    pub(super) fn next(&self) -> Option<usize> {
        let due = |container: &Container, n: usize| {
            matches!(container.run, Run::Waiting { .. })
                && !container.crashes.waits
                && !self.pulling.lacks(n)
                && !self.unconfigured.contains(&n)
        };
        if self.finishing || !self.initialized && self.restarts_all() {
            return None;
        }
        if let Some(n) = self.next_ephemeral(due) {
            return Some(n);
        }
        if self.initialized {
            let mut all = self.lasting_containers().zip(0..);
            return all.find(|(it, n)| (it.sidecar || *n >= self.init_containers.len()) && due(it, *n)).map(|(_, n)| n);
        }
        if let Some(n) = self.init_containers.iter().position(|container| !container.passed()) {
            return Some(n).filter(|n| due(&self.init_containers[*n], *n));
        }
        let mut numbered = self.containers.iter().zip(self.init_containers.len()..);
        numbered.find(|(container, n)| due(container, *n)).map(|(_, n)| n)
    }

    /// A new kubelet found the containers on the node; their state may not have been reported yet.
    pub(super) fn found_again(&mut self) {
        self.reporting = Reporting::default();
        self.found = true;
        self.forget_own_commands();
        let containers = self.init_containers.iter_mut().chain(&mut self.containers);
        containers.for_each(|container| container.crashes = container.crashes.forgotten());

        // A start that was under way has ended with the earlier kubelet.
        self.current = self.current.filter(|n| self.locate(*n).1.program.hooked);
        self.configured = 0;
        self.unconfigured.clear();
        self.pulling.began = None;
    }

    /// A new kubelet starts the missing containers. It does not know of a postStart hook that still runs.
    fn resume_starts(&mut self, ctx: &mut Context<'_, '_>) {
        match self.current {
            _ if self.stage != Stage::Containers => {}
            Some(n) if self.locate(n).1.program.hooked => self.end_post_start(n, ContainerStep::HookAbandoned, ctx),
            Some(_) => {}
            None => self.start_next(ctx),
        }
    }

    /// The start of the youngest running container, and whether the pod is ready.
    pub(super) fn at_work(&self) -> (Option<Instant>, bool) {
        let started = |container: &Container| match container.run {
            Run::Running { started, .. } => Some(started),
            _ => None,
        };
        let all = self.init_containers.iter().filter(|container| container.sidecar).chain(&self.containers);
        let ready = self.stage == Stage::Containers && self.containers.iter().all(Container::ready);
        (all.filter_map(started).max(), ready)
    }

    /// Reports to the metrics server that the pod's usage changes.
    pub(super) fn report_usage_change(&self, started: Option<Instant>, ready: bool, ctx: &mut Context<'_, '_>) {
        let change = PodChange { node: ctx.index, object: self.object.clone(), started, ready };
        ctx.out.after(Duration::ZERO, Event::MetricsServer(MetricsEvent::Changed(Box::new(change))));
    }

    pub(super) fn seen(&mut self, ctx: &mut Context<'_, '_>) {
        self.note(PodStep::Seen, "", ctx);
        let wait = ctx.draw(&ctx.setup.profile.kubelet.admit, "admit", self.pod(), 0);
        ctx.after(wait, self.uid, PodEvent::Admitted);
    }

    /// Handles a new version of the pod from the watch.
    pub(super) fn updated(&mut self, object: Arc<Object>, ctx: &mut Context<'_, '_>) {
        let before = std::mem::replace(&mut self.object, object);
        // Another client has changed the status, like the node controller for an unreachable node: the status manager's
        // next sync corrects it (needsReconcile).
        if self.is_contradicted() || self.is_overwritten(pod_of(&before)) {
            self.report_later(ctx);
        }
        if std::mem::take(&mut self.found) {
            self.report_soon(ctx);
            self.look_at_restarts(ctx);
            self.begin_pulls_anew(ctx);
            self.restart_probers(ctx);
            self.resume_termination(ctx);
            self.resume_starts(ctx);
            self.await_deadline(ctx);
        } else if !Arc::ptr_eq(&pod_of(&before).meta.annotations, &self.pod().meta.annotations) {
            self.look_at_health(ctx);
        }
        let alive = (Stage::Admitted..Stage::Terminating).contains(&self.stage);
        if alive && !Arc::ptr_eq(&pod_of(&before).spec, &self.pod().spec) {
            self.look_at_images(ctx);
            self.look_at_ephemeral(ctx);
            self.look_at_size(&pod_of(&before).spec);
            if pod_of(&before).spec.api.active_deadline_seconds != self.pod().spec.api.active_deadline_seconds {
                self.await_deadline(ctx);
            }
        }
        if alive && !self.pod().meta.deleting() {
            self.follow_change(&before, ctx);
        }
        if self.pod().spec.api.readiness_gates.is_some()
            && pod_of(&before).status.conditions != self.pod().status.conditions
        {
            self.report_soon(ctx);
        }
        if self.pod().meta.deleting() && self.stage < Stage::Terminating {
            self.terminate(ctx);
        } else if self.stage == Stage::Seen && self.pod().status.phase.terminal() {
            *self = PodWorker::over(self.object.clone());
        } else if alive && self.pod().status.phase.terminal() && !phase::of(self).terminal() {
            // The stored phase is terminal, possibly set by this kubelet before its restart.
            self.stop_all(self.grace_of_spec().max(0) as u64, ctx);
        } else if self.pod().meta.deleting() && self.stage == Stage::Terminating {
            self.shorten_grace(ctx);
        } else if self.pod().meta.deleting() && self.stage == Stage::Terminated && self.reporting.final_stored {
            self.delete(ctx);
        }
    }

    /// A change of the spec, the labels or the annotations leads to a sync.
    fn follow_change(&mut self, earlier: &Arc<Object>, ctx: &mut Context<'_, '_>) {
        let (before, now) = (earlier.meta(), &self.pod().meta);
        let is_new_spec = now.generation != before.generation;
        if is_new_spec || !same(&now.labels, &before.labels) || !same(&now.annotations, &before.annotations) {
            self.keep_for_variables(earlier);
            self.sync_volumes(ctx);
        }
        if is_new_spec {
            // The status names the generation that the kubelet has seen.
            self.report_soon(ctx);
        }
    }

    /// The object was deleted: running containers are killed.
    pub(super) fn gone(&mut self, ctx: &mut Context<'_, '_>) {
        self.give_up_pull(ctx);
        if ctx.setup.metrics_server.is_some() {
            self.report_usage_change(None, false, ctx);
        }
        self.reported.gone();
    }

    pub(super) fn handle(&mut self, event: PodEvent, ctx: &mut Context<'_, '_>) {
        match event {
            PodEvent::Report => self.report_now(ctx),
            PodEvent::Stopped => self.stopped(ctx),
            PodEvent::Ended(n, number) => self.ended(n.into(), number, ctx),
            PodEvent::Probe(n, which) => self.probed(n.into(), which, ctx),
            PodEvent::PreStopped(n, number) => self.pre_stopped(n.into(), number, ctx),
            PodEvent::Turn(n, number) => self.wait_ended(n.into(), number, ctx),
            // The traffic generator gets the change after this event.
            PodEvent::Listening(..) | PodEvent::Wake(..) => {}
            _ if self.stage >= Stage::Terminating => {}
            PodEvent::Admitted => {}
            PodEvent::SandboxReady => self.sandbox_ready(ctx),
            PodEvent::Mount if self.stage == Stage::Volumes => self.mount(ctx),
            PodEvent::Mount => {}
            PodEvent::Pull => self.pull(ctx),
            PodEvent::PullAgain => self.pull_again(ctx),
            PodEvent::Retry => {
                self.unconfigured.clear();
                self.start_next(ctx);
            }
            PodEvent::Created => self.created(ctx),
            PodEvent::Started => self.started(ctx),
            PodEvent::PostStarted(n, number) => self.post_started(n.into(), number, ctx),
            PodEvent::Ready(n, number) => self.became_ready(n.into(), number, ctx),
            PodEvent::Restart(n) => self.sync_restart(n.into(), ctx),
            PodEvent::Resize => self.resize_again(ctx),
            PodEvent::Deadline => self.deadline_passed(ctx),
        }
    }

    /// Admits the pod. The time of the first admission counts, also for later kubelets.
    pub(super) fn admit(&mut self, ctx: &mut Context<'_, '_>) {
        self.stage = Stage::Admitted;
        self.admitted = Some(self.pod().status.start_time.unwrap_or(ctx.now()));
        self.note(PodStep::Admitted, "", ctx);
        self.await_deadline(ctx);
        self.report_now(ctx);
        if super::static_pods::is_static(self.pod()) {
            // A static pod needs no response of the API server.
            self.first_report_done(ctx);
        }
    }

    /// Schedules the end of `activeDeadlineSeconds`, if they are set.
    fn await_deadline(&self, ctx: &mut Context<'_, '_>) {
        let (Some(seconds), Some(since)) = (self.pod().spec.api.active_deadline_seconds, self.admitted) else { return };
        let at = since + Duration::from_secs(seconds.max(0) as u64);
        ctx.after(at.since(ctx.out.wall()), self.uid, PodEvent::Deadline);
    }

    /// The first status is stored: mounts the volumes.
    pub(super) fn first_report_done(&mut self, ctx: &mut Context<'_, '_>) {
        if self.stage != Stage::Admitted {
            return;
        }
        if self.next().is_none() {
            // All its containers had ended before the machine booted.
            self.stage = Stage::Containers;
            return;
        }
        if self.lasting_containers().any(|container| container.last.is_some()) {
            let (agent, regarding) = (ctx.agent(), self.object.reference());
            let message = "Pod sandbox changed, it will be killed and re-created.";
            ctx.recorder.record(agent, regarding, EventType::Normal, "SandboxChanged", message.into(), ctx.out);
            let cause = ctx.out.cause();
            for n in (0..self.first_ephemeral()).filter(|n| self.locate(*n).1.is_restarting) {
                self.note_step(n, ContainerStep::Restarting, "SandboxChanged", ctx);
                ctx.out.because(cause);
            }
        }
        self.stage = Stage::Volumes;
        self.mount(ctx);
    }
}
