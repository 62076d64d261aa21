//! Startup, liveness and readiness probes: their schedule, and the consequences of their results.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/prober/{prober,worker,prober_manager}.go: tickers that start with the pod and
//! not with the container, a readiness probe immediately after the container's start, liveness and readiness only after
//! startup.
//! Left out, with an error: metrics of probes.

mod answers;
mod network;

pub use protocol::kubelet::ProbeKind;
use protocol::kubelet::{Outcome, PodEvent};

pub(crate) use self::answers::{limit, port};
pub(crate) use self::network::{port_of, redirect_of, request_of};
use super::inside::own_commands::{self, Own};
use super::state::{PodWorker, Prober, Probes, Run, Stage};
use super::{Context, second};
use kernel::{Duration, Instant};
use objects::event::EventType;
use protocol::trace::note::{ContainerStep, PodStep};

/// What an Event says of a probe that could not be carried out.
const ERRORED: &str = "errored and resulted in unknown state";

impl PodWorker {
    fn probes(&mut self, n: usize) -> Option<&mut Probes> {
        self.container_mut(n).probes.as_deref_mut()
    }

    fn count(&self) -> usize {
        self.init_containers.len() + self.containers.len()
    }

    /// Starts the pod's probe workers, some time before its containers.
    pub(super) fn start_probers(&mut self, now: Instant) {
        for n in 0..self.count() {
            self.probes(n).into_iter().flat_map(Probes::each).for_each(|prober| prober.tick_from(now));
        }
    }

    /// Starts the probe workers of a new kubelet, each at a random time within its period.
    pub(super) fn restart_probers(&mut self, ctx: &mut Context<'_, '_>) {
        let now = ctx.out.now();
        for n in 0..self.count() {
            if self.locate(n).1.probes.is_none() {
                continue;
            }
            let address = self.turn(n) << 2;
            let mut rng = ctx.setup.rng("kubelet", "probe-phase", &self.pod().meta.name, address);
            for prober in self.probes(n).into_iter().flat_map(Probes::each) {
                let share = rng.below(1_000_000);
                prober.forget(|period| period.fraction(share, 1_000_000), now);
            }
            self.plan_all(n, ctx);
        }
    }

    pub(super) fn begin_probes(&mut self, n: usize, ctx: &mut Context<'_, '_>) {
        if self.locate(n).1.probes.is_none() {
            return;
        }
        let object = self.object.clone();
        let pod = super::pod_of(&object);
        let starts = ProbeKind::ALL.map(|which| Some((which, self.starts_for(n, which, ctx)?)));
        let mut specs = pod.spec.api.init_containers.iter().flatten().chain(&pod.spec.api.containers);
        let (Some(spec), Some(probes)) = (specs.nth(n), self.probes(n)) else { return };
        probes.each().for_each(Prober::anew);
        if probes.health.begin(&pod.meta, spec) {
            let standing = ctx.standing.iter().filter(|word| word.is_for(&pod.meta));
            standing.for_each(|word| probes.health.set_override(word.which, word.since, word.schedule.clone(), false));
        }
        starts.into_iter().flatten().for_each(|(which, time)| probes.health.fail_at_first(which, time));
        self.plan(n, ProbeKind::Startup, ctx.out.now(), false, ctx);
    }

    /// The n-th container has started: begins liveness and readiness probes, the latter immediately.
    pub(super) fn probe_work(&mut self, n: usize, ctx: &mut Context<'_, '_>) {
        let now = ctx.out.now();
        self.plan(n, ProbeKind::Liveness, now, false, ctx);
        let Some(readiness) = self.probes(n).and_then(|probes| probes.get(ProbeKind::Readiness)) else { return };
        readiness.tick_from(now);
        match self.look(n, ProbeKind::Readiness, now, false, ctx) {
            Some(due) if due == now => self.probed(n, ProbeKind::Readiness, ctx),
            Some(due) => ctx.after(due.since(now), self.uid, PodEvent::Probe(n as u16, ProbeKind::Readiness)),
            None => {}
        }
    }

    /// The results of the n-th container's probes have changed: schedules its probes again.
    pub(super) fn plan_all(&mut self, n: usize, ctx: &mut Context<'_, '_>) {
        let now = ctx.out.now();
        for which in ProbeKind::ALL {
            // A running probe ends with the result at its start.
            let under_way = |prober: &mut Prober| prober.pending.is_some_and(|(tick, _)| tick <= now);
            if self.probes(n).and_then(|probes| probes.get(which)).is_some_and(under_way) {
                continue;
            }
            self.plan(n, which, now, false, ctx);
        }
    }

    /// The pod's annotations have changed.
    pub(super) fn look_at_health(&mut self, ctx: &mut Context<'_, '_>) {
        let object = self.object.clone();
        for n in 0..self.count() {
            if self.probes(n).is_some_and(|probes| probes.health.look(&super::pod_of(&object).meta)) {
                self.plan_all(n, ctx);
            }
        }
    }

    /// Schedules the next probe at `from` or later, and the event with its result.
    fn plan(&mut self, n: usize, which: ProbeKind, from: Instant, exact: bool, ctx: &mut Context<'_, '_>) {
        if let Some(due) = self.look(n, which, from, exact, ctx) {
            ctx.after(due.since(ctx.out.now()), self.uid, PodEvent::Probe(n as u16, which));
        }
    }

    /// Computes the next probe; returns the time of its result.
    fn look(
        &mut self,
        n: usize,
        which: ProbeKind,
        from: Instant,
        exact: bool,
        ctx: &Context<'_, '_>,
    ) -> Option<Instant> {
        let container = self.locate(n).1;
        let (probe, probes) = (which.of(self.spec_of(n)?)?, container.probes.as_deref()?);
        let prober = probes.of.get(which as usize)?.as_ref()?;
        let stopping = self.stage >= Stage::Terminating && which != ProbeKind::Readiness;
        let program = &container.program;
        let running = matches!(container.run, Run::Running { .. }) && !program.over && !program.hooked;
        let idle = !running || stopping || prober.held || program.up == (which == ProbeKind::Startup);
        let verdict = |at: Instant| {
            let (outcome, until) = probes.health.at(which, probe.exec.is_none(), program, at);
            (answers::judge(probe, &outcome), until)
        };
        let is_run = |at: Instant| self.is_run(n, which, at);
        let outlook = |at: Instant| {
            let (verdict, until) = verdict(at);
            // What a program says is not known before.
            (verdict.ok && !is_run(at), until)
        };
        let tick = if idle { None } else { prober.next(from, exact, second(program.begun), outlook) };
        let takes = |tick: Instant| if is_run(tick) { Duration::ZERO } else { verdict(tick).0.takes };
        let pending = tick.map(|tick| (tick, (tick + takes(tick)).max(ctx.out.now())));
        self.probes(n)?.get(which)?.pending = pending;
        pending.map(|(_, due)| due)
    }

    /// Whether simulated programs decide the result of a probe, and neither a prediction nor the pod's author.
    fn is_run(&self, n: usize, which: ProbeKind, at: Instant) -> bool {
        let container = self.locate(n).1;
        let Some(probes) = container.probes.as_deref() else { return false };
        if self.asks(n, which) {
            return probes.health.set(which, &container.program, at).0.is_none();
        }
        self.executes(n, Own::Probe(which)) && probes.health.defined(which, false, &container.program, at).0.is_none()
    }

    /// Whether the command or the request of a probe has no result yet.
    fn is_under_way(&mut self, n: usize, which: ProbeKind) -> bool {
        let waits = self.probes(n).and_then(|probes| probes.get(which)).is_some_and(|prober| prober.waits);
        waits || self.is_executing(n, Own::Probe(which))
    }

    /// The time of the first check of a container that has just started.
    fn first_check(&self, n: usize, which: ProbeKind) -> Instant {
        let container = self.locate(n).1;
        let prober = container.probes.as_deref().and_then(|probes| probes.of.get(which as usize)?.as_ref());
        let begun = container.program.begun;
        prober.map_or(begun, |prober| prober.first(begun, second(begun), which == ProbeKind::Readiness))
    }

    /// Handles the result of a probe.
    pub(super) fn probed(&mut self, n: usize, which: ProbeKind, ctx: &mut Context<'_, '_>) {
        let now = ctx.out.now();
        let container = self.locate(n).1;
        let Some(spec) = self.spec_of(n) else { return };
        let (Some(probe), Some(probes)) = (which.of(spec), container.probes.as_deref()) else { return };
        let Some(prober) = probes.of.get(which as usize).and_then(Option::as_ref) else { return };
        let Some((tick, due)) = prober.pending else { return };
        if !matches!(container.run, Run::Running { .. }) || container.program.over {
            return;
        }
        if let Some(error) = answers::port_error(probe, spec).filter(|_| due <= now) {
            // The result is dropped: the container gets neither ready nor killed.
            let next = prober.after(tick, now);
            self.event(EventType::Warning, "Unhealthy", format!("{} probe {ERRORED}: {error}", which.name()), n, ctx);
            return self.plan(n, which, next, true, ctx);
        }
        let (limit, asks) = (answers::limit(probe), probe.exec.is_none());
        let outcome = if self.is_run(n, which, tick) || self.is_under_way(n, which) {
            match self.run_probe(n, which, (tick, due), limit, ctx) {
                Some(outcome) => outcome,
                None => return,
            }
        } else if due <= now {
            let container = self.locate(n).1;
            let Some(probes) = container.probes.as_deref() else { return };
            probes.health.at(which, asks, &container.program, tick).0
        } else {
            return;
        };
        let Some(probe) = self.spec_of(n).and_then(|spec| which.of(spec)) else { return };
        let ok = answers::judge(probe, &outcome).ok;
        if !ok {
            self.record_unhealthy(n, which, &outcome, ctx);
        }
        let Some(prober) = self.probes(n).and_then(|probes| probes.get(which)) else { return };
        let changed = prober.count(ok);
        let kills = changed && !ok && which != ProbeKind::Readiness;
        prober.pending = None;
        let next = prober.after(tick, now);
        if kills {
            prober.hold();
        } else if which != ProbeKind::Startup || !ok {
            self.plan(n, which, next, true, ctx);
        }
        if changed {
            self.result_changed(n, which, ok, ctx);
        }
    }

    fn result_changed(&mut self, n: usize, which: ProbeKind, ok: bool, ctx: &mut Context<'_, '_>) {
        let step = if ok { ContainerStep::ProbeSucceeded } else { ContainerStep::ProbeFailed };
        self.note_step(n, step, which.name(), ctx);
        match which {
            ProbeKind::Readiness => self.readiness_changed(n, ok, ctx),
            ProbeKind::Startup if ok => self.startup_succeeded(n, ctx),
            ProbeKind::Liveness if ok => {}
            ProbeKind::Startup | ProbeKind::Liveness => self.unhealthy(n, which, ctx),
        }
    }

    /// Runs the command of a probe in the container, or asks its server. `None` while it has no result.
    fn run_probe(
        &mut self,
        n: usize,
        which: ProbeKind,
        (tick, due): (Instant, Instant),
        limit: Duration,
        ctx: &mut Context<'_, '_>,
    ) -> Option<Outcome> {
        let (now, own) = (ctx.out.now(), Own::Probe(which));
        if let Some(result) = self.take_own_result(n, own) {
            return Some(own_commands::outcome(&result));
        }
        if self.is_under_way(n, which) {
            let prober = self.probes(n)?.get(which)?;
            if let Some(answer) = prober.answer.take() {
                prober.waits = false;
                return Some(answer);
            }
            return (due <= now).then(|| {
                let outcome = self.unanswered(n, which);
                self.abort(n, own);
                self.forget_question(n, which);
                outcome
            });
        }
        if due > now {
            return None;
        }
        if self.locate(n).1.program.opening {
            ctx.after(Duration::ZERO, self.uid, PodEvent::Probe(n as u16, which));
            return None;
        }
        if self.asks(n, which) {
            if let Some(answer) = self.ask(n, which, ctx) {
                return Some(answer);
            }
            if !self.is_under_way(n, which) {
                return None;
            }
        } else {
            self.execute(n, own, ctx);
        }
        self.probes(n)?.get(which)?.pending = Some((tick, now + limit));
        ctx.after(limit, self.uid, PodEvent::Probe(n as u16, which));
        None
    }

    fn record_unhealthy(&self, n: usize, which: ProbeKind, outcome: &Outcome, ctx: &mut Context<'_, '_>) {
        let Some((spec, probe)) = self.spec_of(n).and_then(|spec| Some((spec, which.of(spec)?))) else { return };
        let ip = self.ip.map_or(String::new(), |ip| ip.to_string());
        let why = answers::text(probe, outcome, &ip, spec);
        let errored = probe.exec.is_some() && why.starts_with(own_commands::ERROR);
        let how = if errored { ERRORED } else { "failed" };
        self.event(EventType::Warning, "Unhealthy", format!("{} probe {how}: {why}", which.name()), n, ctx);
    }

    /// The result of the readiness probe has changed.
    fn readiness_changed(&mut self, n: usize, ok: bool, ctx: &mut Context<'_, '_>) {
        let container = self.container_mut(n);
        let Run::Running { ready, .. } = &mut container.run else { return };
        let before = std::mem::replace(ready, ok);
        if before == ok {
            return;
        }
        let name = container.name.clone();
        if ok {
            self.note(PodStep::ContainerReady, &name, ctx);
        }
        self.report_soon(ctx);
    }

    /// A startup or liveness probe has failed: kills the container, which is restarted if the restart policy allows it.
    fn unhealthy(&mut self, n: usize, which: ProbeKind, ctx: &mut Context<'_, '_>) {
        let init = n < self.init_containers.len();
        let own = self.spec_of(n).and_then(|spec| spec.restart_policy.as_deref());
        // Rules by exit code do not apply yet, as the container still runs.
        let again = init || own.unwrap_or(self.policy()) != "Never";
        let (kind, name) = (if init { "Init container" } else { "Container" }, &self.locate(n).1.name);
        let probe = if which == ProbeKind::Startup { "startup" } else { "liveness" };
        let then = if again && !init { ", will be restarted" } else { "" };
        let message = format!("{kind} {name} failed {probe} probe{then}");
        let own = self.spec_of(n).and_then(|spec| which.of(spec)?.termination_grace_period_seconds);
        let grace = own.unwrap_or_else(|| self.grace_of_spec()).max(0) as u64;
        self.kill(n, Some(message), grace, again, ctx);
    }
}
