//! Programs whose start takes CPU time: they listen later under a low limit, or on a busy node.
//!
//! A start uses one core at most. The world divides the node's CPU, and asks for a step whenever a start begins or
//! ends, and every half second in between.
//!
//! Models: nothing of Kubernetes; it stands for the programs.

use kernel::{Duration, Instant};
use objects::Uid;
use protocol::event::{Effects, Event};
use protocol::inside::InsideEvent;
use protocol::kubelet::PodEvent;
use protocol::setup::Setup;
use protocol::work::{CORE, PodCpu, allowed};

use super::resources::Amounts;
use super::state::{PodWorker, StartWork};
use super::{Context, Kubelet};

/// How often the CPU is divided anew. Other programs and demands can change the shares at any time.
const STEP: Duration = Duration::from_millis(500);
/// Stands for "never": a program does not listen until it has had the CPU time for its start.
const UNTIL_FURTHER_NOTICE: Duration = Duration::from_secs(100 * 365 * 86_400);

fn request_step(node: u32, at: Instant, out: &mut Effects) {
    out.at(at, Event::Inside(Box::new(InsideEvent::ShareCpu(node))));
}

impl PodWorker {
    /// The program of the n-th container has started. It computes for `work`, and listens `then` later.
    pub(super) fn begin_start_work(&mut self, n: usize, work: Duration, then: Duration, ctx: &mut Context<'_, '_>) {
        let now = ctx.out.now();
        let run = &mut self.container_mut(n).program;
        run.listens = now + UNTIL_FURTHER_NOTICE;
        run.start_work = Some(Box::new(StartWork { left: work, then, since: now, speed: 0, cause: ctx.out.cause() }));
        request_step(ctx.index, now, ctx.out);
    }

    pub(super) fn has_start_work(&self) -> bool {
        self.containers().any(|container| container.is_alive() && container.program.start_work.is_some())
    }

    fn count_start_work(&mut self, kubelet_runs: bool, ctx: &mut Context<'_, '_>) {
        let now = ctx.out.now();
        for n in 0..self.containers().count() {
            let is_alive = self.locate(n).1.is_alive();
            let run = &mut self.container_mut(n).program;
            let Some(work) = run.start_work.as_deref_mut().filter(|_| is_alive) else { continue };
            let done = now.since(work.since).fraction(work.speed, CORE);
            work.since = now;
            work.left = work.left - done.min(work.left);
            let Some(work) = run.start_work.take_if(|work| work.left == Duration::ZERO) else { continue };

            run.listens = now + work.then;
            let number = run.number;
            ctx.out.because(work.cause);
            ctx.after(work.then, self.uid, PodEvent::Listening(n as u16, number));
            if kubelet_runs {
                self.plan_all(n, ctx);
            }
        }
    }

    /// The pod gets `given` of the `wanted` CPU. Returns the time in which its next start ends at that speed.
    fn set_start_speeds(&mut self, given: u64, wanted: u64) -> Duration {
        let mut first_end = STEP;
        for n in 0..self.containers().count() {
            let limit = self.actuated(n).map_or(CORE, |(pod, spec)| allowed(Amounts::of(pod, spec).cpu_limit));
            let is_alive = self.locate(n).1.is_alive();
            let Some(work) = self.container_mut(n).program.start_work.as_deref_mut() else { continue };
            let speed = u128::from(limit.min(CORE)) * u128::from(given.min(wanted)) / u128::from(wanted.max(1));
            work.speed = speed as u64;
            if is_alive && work.speed > 0 {
                let nanos = (u128::from(work.left.as_nanos()) * u128::from(CORE)).div_ceil(speed);
                first_end = first_end.min(Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX)));
            }
        }
        first_end
    }
}

impl Kubelet {
    /// Counts the CPU time that starting programs have got since the last step.
    pub fn count_start_work(&mut self, setup: &Setup, out: &mut Effects) {
        let is_running = self.running;
        let starting = self.pods.values().filter(|worker| worker.has_start_work());
        for uid in Vec::<Uid>::from_iter(starting.map(|worker| worker.uid)) {
            self.with_worker(uid, setup, out, |worker, ctx| worker.count_start_work(is_running, ctx));
        }
    }

    /// Sets the speed of the starts until the next step. `pods` has each pod with its demand, and `shares` has what it
    /// gets. [10^-9 CPU]
    pub fn set_start_speeds(&mut self, pods: &[(PodCpu, u64)], shares: &[u64], out: &mut Effects) {
        let now = out.now();
        let mut next = Instant::NEVER;
        for ((pod, demand), share) in pods.iter().zip(shares) {
            if self.pods.get(&pod.uid).is_some_and(PodWorker::has_start_work)
                && let Some(worker) = self.pods.get_mut(&pod.uid)
            {
                next = next.min(now + worker.set_start_speeds(*share, pod.busy.saturating_add(*demand)));
            }
        }
        if next < Instant::NEVER && (self.next_start_step <= now || next < self.next_start_step) {
            self.next_start_step = next;
            request_step(self.index, next, out);
        }
    }
}
