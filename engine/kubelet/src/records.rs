//! The Events of containers, and the trace records of a pod's steps and of its containers' hooks, probes, signals,
//! exits and restarts. Each record is the cause of what follows it.
//!
//! Models: nothing of Kubernetes.

use kernel::Duration;
use kernel::out::RecordId;
use objects::event::EventType;
use objects::text::common;
use objects::{Key, Kind, Text};
use protocol::event::{Effects, Event};
use protocol::kubelet::{KubeletEvent, PodEvent};
use protocol::trace::note::{ContainerNote, ContainerStep, PodStep};
use protocol::trace::{Awaited, Note, TraceLevel, What};

use super::state::{Ending, KILLED, MIN_GRACE, PodWorker, StopStep, exit_reason};
use super::{Context, Kubelet};

pub(super) const POST_START: &str = "postStart";
pub(super) const PRE_STOP: &str = "preStop";

/// The records of the last changes to the machine, which the kubelet notices only in its periodic checks.
#[derive(Clone, Copy, Debug, Default)]
pub struct MachineCauses {
    pub pressure: Option<RecordId>,
    pub runtime: Option<RecordId>,
}

impl Kubelet {
    pub fn machine_causes(&mut self) -> &mut MachineCauses {
        &mut self.machine_causes
    }

    /// Sets the timer for the next attempt of a request about the node that has failed.
    pub(super) fn retry_after(&self, wait: Duration, event: KubeletEvent, out: &mut Effects) {
        out.note(Note::wait(self.agent(), (Kind::Node, Key::new("", &self.name)), Awaited::Retry, wait));
        out.after(wait, Event::Kubelet(self.index, event));
    }
}

impl PodWorker {
    /// Records a wait, and sets the timer for its end.
    pub(super) fn wait(&self, awaited: Awaited, length: Duration, event: PodEvent, ctx: &mut Context<'_, '_>) {
        let before = ctx.out.cause();
        if length > Duration::ZERO && ctx.setup.trace == TraceLevel::Full {
            ctx.out.note(Note::wait(ctx.agent(), (Kind::Pod, self.object.key()), awaited, length));
        }
        ctx.after(length, self.uid, event);
        ctx.out.because(before);
    }

    /// Records a warning about the pod as a whole.
    pub(super) fn warn(&self, reason: &'static str, message: String, ctx: &mut Context<'_, '_>) {
        let regarding = self.object.reference();
        ctx.recorder.record(ctx.agent(), regarding, EventType::Warning, reason, message.into(), ctx.out);
    }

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

    pub(super) fn note_step(&self, n: usize, step: ContainerStep, detail: &'static str, ctx: &mut Context<'_, '_>) {
        self.write(ContainerNote::new(self.locate(n).1.name.clone(), step, detail.into()), ctx);
    }

    /// A step with which a grace period or a back-off begins.
    pub(super) fn note_period(
        &self,
        n: usize,
        step: ContainerStep,
        detail: Text,
        period: Duration,
        ctx: &mut Context<'_, '_>,
    ) {
        let mut note = ContainerNote::new(self.locate(n).1.name.clone(), step, detail);
        note.period = Some(period);
        self.write(note, ctx);
    }

    /// The end of the n-th container, and of a hook that still runs in it.
    pub(super) fn note_exit(&self, n: usize, ending: Ending, ctx: &mut Context<'_, '_>) {
        let container = self.locate(n).1;
        let program = &container.program;
        let is_overdue = program.signalled.is_some_and(|at| ending.at >= at + Duration::from_secs(MIN_GRACE));
        if is_overdue && ending.code == KILLED && !ending.oom {
            self.note_step(n, ContainerStep::Signalled, "SIGKILL", ctx);
        }

        let reason = exit_reason(ending.code, ending.oom, &program.message);
        let mut note = ContainerNote::new(container.name.clone(), ContainerStep::Exited, reason.into());
        note.code = Some(ending.code);
        self.write(note, ctx);

        let exit = ctx.out.cause();
        if program.hooked {
            self.note_step(n, ContainerStep::HookAbandoned, POST_START, ctx);
        }
        self.note_abandoned_pre_stop(n, ctx);
        ctx.out.because(exit);
    }

    /// The end of the wait for the n-th container's preStop hook, if that still runs.
    pub(super) fn note_abandoned_pre_stop(&self, n: usize, ctx: &mut Context<'_, '_>) {
        if self.locate(n).1.program.stop.is_some_and(|stop| stop.step == StopStep::Hook) {
            self.note_step(n, ContainerStep::HookAbandoned, PRE_STOP, ctx);
        }
    }

    fn write(&self, note: ContainerNote, ctx: &mut Context<'_, '_>) {
        ctx.out.note(Note::about(ctx.agent(), Kind::Pod, self.object.key(), What::Container(Box::new(note))));
    }
}

/// The step that ends a hook with a result.
pub(super) fn hook_result(ok: bool) -> ContainerStep {
    if ok { ContainerStep::HookSucceeded } else { ContainerStep::HookFailed }
}
