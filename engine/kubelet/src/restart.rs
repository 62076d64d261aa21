//! Restarts containers that have ended, with back-off.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/kuberuntime/kuberuntime_manager.go (doBackOff, computePodActions), kubelet.go
//! (limits), pod_workers.go (completeWork), pkg/kubelet/container/helpers.go (ShouldContainerBeRestarted),
//! staging/src/k8s.io/client-go/util/flowcontrol/backoff.go.
//! Left out, in the limits as "`CrashLoopBackOff` shows one second": that the status shows a back-off only with the
//! pod's next sync.

use container::images::Images;
use k8s_openapi::api::core::v1 as api;
use protocol::backoff::{CRASH_LOOP, CRASH_LOOP_FORGOTTEN};
use protocol::kubelet::PodEvent;
use protocol::trace::note::ContainerStep;

use super::Context;
use super::program::Program;
use super::state::{Crashes, PodWorker, Run, Stage};
use kernel::{Duration, Instant};
use objects::event::EventType;
use objects::{ContainerState, Name, Text};

/// Time from the beginning of a back-off until the status shows it, and no longer the exit.
const BACKOFF_SEEN: Duration = Duration::from_secs(1);
/// Interval of syncs of a pod in back-off; up to 50 % longer.
const LOOK: Duration = Duration::from_secs(60);

impl PodWorker {
    /// `spec.restartPolicy`.
    pub(super) fn policy(&self) -> &str {
        self.pod().spec.api.restart_policy.as_deref().unwrap_or("Always")
    }

    pub(super) fn program(&self, n: usize, images: Option<&Images>) -> Program {
        self.spec_of(n).map_or(Program::Unknown, |container| Program::of(container, self.meta_of(n), images))
    }

    /// Part of the key of a container's random streams: its index and number of starts.
    pub(super) fn turn(&self, n: usize) -> u64 {
        n as u64 | (self.locate(n).1.restarts.max(0) as u64) << 16
    }

    /// Whether a container is restarted after this exit code: by its own rules and policy, or the pod's.
    pub(super) fn restarts_after(&self, n: usize, exit_code: i32) -> bool {
        if self.ephemeral(n).is_some() {
            return false;
        }
        if self.finishing || self.locate(n).1.sidecar {
            return !self.finishing;
        }
        if self.rule_for(n, exit_code).is_some() {
            return true;
        }
        match self.spec_of(n).and_then(|spec| spec.restart_policy.as_deref()).unwrap_or(self.policy()) {
            // An init container that succeeded is never restarted.
            "Always" => n >= self.init_containers.len() || exit_code != 0,
            "OnFailure" => exit_code != 0,
            _ => false,
        }
    }

    /// The action of the n-th container's first restart rule that matches an exit code.
    pub(super) fn rule_for(&self, n: usize, exit_code: i32) -> Option<&str> {
        let rules = self.spec_of(n)?.restart_policy_rules.as_ref()?;
        rules.iter().find(|rule| rule_matches(rule, exit_code)).map(|rule| rule.action.as_str())
    }

    /// The pod's images may have changed. A running container is killed and started with the new image whatever its
    /// restart policy; one that waits uses the new one at once.
    pub(super) fn look_at_images(&mut self, ctx: &mut Context<'_, '_>) {
        for n in 0..self.first_ephemeral() {
            let container = self.locate(n).1;
            if self.spec_of(n).and_then(|spec| spec.image.as_deref()).is_none_or(|image| *image == *container.image) {
                continue;
            }

            // An init container that runs may complete.
            let lasts = container.sidecar || n >= self.init_containers.len();
            match container.run {
                Run::Running { .. } if lasts && container.program.stop.is_none() => {
                    let message = if container.sidecar {
                        format!("Init container {} definition changed", container.name)
                    } else {
                        format!("Container {} definition changed, will be restarted", container.name)
                    };
                    self.kill(n, Some(message), self.grace_of_spec().max(0) as u64, true, ctx);
                }
                Run::Running { .. } | Run::Ended { .. } => {}
                Run::Waiting { .. } => {
                    self.take_image(n);
                    self.begin_pulls_anew(ctx);
                }
            }
            self.reset_backoff(n, ctx);
        }
    }

    /// The next run of the n-th container has the image of the present spec.
    pub(super) fn take_image(&mut self, n: usize) {
        if let Some(image) = self.spec_of(n).and_then(|spec| spec.image.as_deref()).map(Name::from) {
            let container = self.container_mut(n);
            let before = std::mem::replace(&mut container.image, image);
            container.last_image.get_or_insert(before);
        }
    }

    /// The n-th container has another image or other resources, to which its back-off belongs. Kubernetes:
    /// GetBackoffKey.
    pub(super) fn reset_backoff(&mut self, n: usize, ctx: &mut Context<'_, '_>) {
        let crashes = &mut self.container_mut(n).crashes;
        *crashes = crashes.forgotten();
        if crashes.waits {
            ctx.after(Duration::ZERO, self.uid, PodEvent::Restart(n as u16));
        }
    }

    /// Schedules the restarts that are due after the start of a new kubelet.
    pub(super) fn look_at_restarts(&mut self, ctx: &mut Context<'_, '_>) {
        for n in 0..self.init_containers.len() + self.containers.len() {
            let container = self.locate(n).1;
            let due = match container.run {
                _ if self.stage >= Stage::Terminating => false,
                Run::Ended { exit_code, .. } => self.restarts_after(n, exit_code),
                _ => container.crashes.waits,
            };
            if due {
                ctx.after(Duration::ZERO, self.uid, PodEvent::Restart(n as u16));
            }
        }
    }

    /// A sync of the pod looks at the n-th container, which may wait for its restart.
    pub(super) fn sync_restart(&mut self, n: usize, ctx: &mut Context<'_, '_>) {
        if self.restarts_all() {
            return self.finish_restart_of_all(ctx);
        }

        let container = self.locate(n).1;
        match container.run {
            Run::Ended { exit_code, .. } if self.restarts_after(n, exit_code) => self.restart(n, ctx),
            _ if !container.crashes.waits || self.finishing => {}
            _ if ctx.out.now() < container.crashes.next_look => {
                self.show_backoff(n);
                self.report_now(ctx);
            }
            _ => {
                let finished = end_of(container.last.as_ref()).unwrap_or(ctx.out.wall());
                self.restart_as_of(n, finished, ctx);
            }
        }
    }

    /// Restarts a container that has ended, unless it is in back-off.
    pub(super) fn restart(&mut self, n: usize, ctx: &mut Context<'_, '_>) {
        let container = self.container_mut(n);
        container.await_restart();
        let finished = end_of(container.last.as_ref()).expect("only a container that has ended is restarted");

        // A later report might find the next run, and the exit would never show.
        self.report_now(ctx);
        self.restart_as_of(n, finished, ctx);
        if self.locate(n).1.crashes.waits {
            ctx.after(BACKOFF_SEEN, self.uid, PodEvent::Restart(n as u16));
        }
    }

    /// Restarts a container that the kubelet has killed in order to restart it. The sync that killed it also starts it,
    /// and only knows of the end before that one.
    pub(super) fn restart_killed(&mut self, n: usize, ctx: &mut Context<'_, '_>) {
        let container = self.container_mut(n);
        container.await_restart();
        // If it has never ended before, there is no wait, and the back-off does not grow.
        let Some(finished) = end_of(container.before_last.as_deref()) else { return self.start_again(n, ctx) };

        self.restart_as_of(n, finished, ctx);
        if self.locate(n).1.crashes.waits {
            self.show_backoff(n);
        }
    }

    /// Restarts the n-th container if its back-off, which counts from `finished`, is over.
    fn restart_as_of(&mut self, n: usize, finished: Instant, ctx: &mut Context<'_, '_>) {
        let now = ctx.out.wall();
        let crashes = &mut self.container_mut(n).crashes;
        if finished.since(crashes.grew) > CRASH_LOOP_FORGOTTEN {
            crashes.wait = Duration::ZERO;
        }

        let left = (finished + crashes.wait).since(now);
        if crashes.wait > Duration::ZERO && left > Duration::ZERO {
            return self.back_off(n, left, ctx);
        }

        let wait = crashes.wait.times(2).max(CRASH_LOOP.0).min(ctx.setup.kubelet.max_container_restart_period);
        *crashes = Crashes { wait, grew: now, ..Crashes::default() };
        self.start_again(n, ctx);
    }

    /// The n-th container has to wait for the time that is `left`.
    fn back_off(&mut self, n: usize, left: Duration, ctx: &mut Context<'_, '_>) {
        let container = self.locate(n).1;
        if !container.crashes.waits {
            self.note_period(n, ContainerStep::BackOff, Text::default(), container.crashes.wait, ctx);
        }
        let message = format!("Back-off restarting failed container {} in pod {}", container.name, self.log_name());
        self.event(EventType::Warning, "BackOff", message, n, ctx);
        self.report_soon(ctx);

        self.reports += 1;
        let jitter = ctx.setup.rng("kubelet", "restart", &self.pod().meta.name, self.reports).below(1_000_000);
        let look = left.min(LOOK);
        let look = look + look.fraction(jitter, 2_000_000);
        let crashes = &mut self.container_mut(n).crashes;
        crashes.waits = true;
        crashes.next_look = ctx.out.now() + look;
        ctx.after(look, self.uid, PodEvent::Restart(n as u16));
    }

    fn show_backoff(&mut self, n: usize) {
        let pod = self.log_name();
        let container = self.container_mut(n);
        let wait = go::time::format_duration(container.crashes.wait.as_nanos());
        let message = format!("back-off {wait} restarting failed container={} pod={pod}", container.name);
        container.run = Run::Waiting { reason: "CrashLoopBackOff".into(), message: message.into() };
    }

    /// `web_default(UID)`
    fn log_name(&self) -> String {
        let meta = &self.pod().meta;
        format!("{}_{}({})", meta.name, meta.namespace, self.uid)
    }

    /// Restarts the n-th container now if it is in back-off.
    pub(super) fn end_backoff(&mut self, n: usize, ctx: &mut Context<'_, '_>) {
        let crashes = &mut self.container_mut(n).crashes;
        if std::mem::take(crashes).waits {
            self.start_again(n, ctx);
        }
    }

    /// The reason of its wait stays in the status until it runs.
    fn start_again(&mut self, n: usize, ctx: &mut Context<'_, '_>) {
        self.note_step(n, ContainerStep::Restarting, "", ctx);
        self.take_image(n);
        let container = self.container_mut(n);
        container.restarts = container.restarts.saturating_add(1);
        container.is_restarting = true;
        if self.current.is_none() {
            self.start_next(ctx);
        }
    }
}

/// Whether a container's restart rule matches an exit code.
fn rule_matches(rule: &api::ContainerRestartRule, exit_code: i32) -> bool {
    let Some(codes) = &rule.exit_codes else { return false };
    let listed = codes.values.iter().flatten().any(|code| *code == exit_code);
    match codes.operator.as_str() {
        "In" => listed,
        "NotIn" => !listed,
        _ => false,
    }
}

fn end_of(state: Option<&ContainerState>) -> Option<Instant> {
    match state? {
        ContainerState::Terminated { finished, .. } => Some(*finished),
        _ => None,
    }
}
