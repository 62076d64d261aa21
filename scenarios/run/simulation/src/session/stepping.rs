//! Lets time pass in a session: the next of the cluster's events, the programs' timers and the loads' writes.

use wavetank_engine::kernel::{Duration, Instant};

use super::callers::CALLERS;
use super::process::Wake;
use super::{Nanos, Session};
use crate::interrupt::Interrupt;

impl Session {
    /// While this has a signal, the session and its later copies take no step: whatever lets time pass returns early.
    pub fn set_interrupt(&mut self, interrupt: Interrupt) {
        self.watchdog.interrupt = interrupt;
    }

    pub fn is_interrupted(&self) -> bool {
        self.watchdog.interrupt.signal().is_some()
    }

    /// Handles all events up to and including `at`.
    pub fn run_until(&mut self, at: Nanos) {
        self.run_unless(at, false, &|| false);
    }

    /// Handles the events up to and including `at`, but stops after the first instant in which etcd is written to.
    pub fn run_until_change(&mut self, at: Nanos) {
        self.run_unless(at, true, &|| false);
    }

    /// [`Session::run_until`], or with `to_change` [`Session::run_until_change`], for a run that Ctrl-C may end: it
    /// stops before any event, also within an instant, once `interrupted` says so.
    pub fn run_unless(&mut self, at: Nanos, to_change: bool, interrupted: &dyn Fn() -> bool) {
        let version = to_change.then(|| self.object_version());
        while let Some(next) = self.next_at().filter(|next| *next <= at) {
            if interrupted() {
                return;
            }
            if !to_change && (self.run_cluster(at, interrupted) || super::batch::run_alone(self, at, interrupted)) {
                continue;
            }
            if !self.step() {
                return;
            }
            if version.is_some_and(|version| self.object_version() != version) {
                while self.next_at() == Some(next) && !interrupted() && self.step() {}
                return;
            }
        }
        if let Some(alone) = &mut self.batch.alone {
            return alone.advance_to(at);
        }
        let at = self.zero + Duration::from_nanos(at);
        self.sample_until(at);
        self.world.run_until(at);
    }

    /// Handles the next event of the world or of a process; false if there is none, or if the run is interrupted.
    pub fn step(&mut self) -> bool {
        // If the scheduler runs alone, the world's clock stands still, so the watchdog cannot be used. Nor is it
        // needed: each arrival has few events, and each cycle takes time.
        if self.batch.alone.is_some() {
            return !self.is_interrupted() && super::batch::step_alone(self);
        }
        if !self.watchdog.allows_step(&self.world) {
            return false;
        }

        self.keep_trace();
        if let Some((at, writer)) = self.next_write()
            && self.world.next_at().is_none_or(|next| at < next)
            && self.timers.first().is_none_or(|(timer, ..)| at < *timer)
        {
            self.sample_until(at);
            self.world.run_until(at);
            self.write(writer);
            return true;
        }
        let timer = self.timers.first().copied();
        if let Some(at) = self.workstation_at()
            && self.world.next_at().is_none_or(|next| at < next)
            && timer.is_none_or(|(timer, ..)| at <= timer)
        {
            self.sample_until(at);
            self.world.run_until(at);
            self.run_workstation();
            return true;
        }
        match (timer, self.world.next_at()) {
            (Some((at, process, wake)), next) if next.is_none_or(|next| at < next) => {
                self.sample_until(at);
                self.timers.pop_first();
                self.world.run_until(at);
                match process {
                    CALLERS => self.wake_caller(wake),
                    _ => self.wake(process, Wake::Timer(wake)),
                }
                self.serve_http();
                true
            }
            (_, None) => false,
            (_, Some(next)) => {
                self.step_cluster(next);
                self.take_from_cluster();
                true
            }
        }
    }

    /// Handles the cluster's events up to `until`, as long as nothing else is due or follows from them; that is
    /// quicker than by [`Session::step`]. Returns whether there was one.
    pub fn run_cluster(&mut self, until: Nanos, interrupted: &dyn Fn() -> bool) -> bool {
        if self.workstation.is_some() || !self.callers.is_idle() || self.batch.alone.is_some() {
            return false;
        }
        let own = [self.timers.first().map(|(at, ..)| *at), self.next_write().map(|(at, _)| at)];
        let until = own.into_iter().flatten().fold(self.zero + Duration::from_nanos(until), Instant::min);
        let handled = self.world.handled();
        while let Some(next) = self.world.next_at()
            && next <= until
            && !interrupted()
            && self.watchdog.allows_step(&self.world)
        {
            self.keep_trace();
            self.step_cluster(next);
            if self.world.has_output() || !self.observer.meter.ended_jobs().is_empty() {
                self.take_from_cluster();
                break;
            }
        }
        self.world.handled() > handled
    }

    /// Handles the cluster's next event, which is due at this instant.
    #[inline(always)]
    fn step_cluster(&mut self, at: Instant) {
        self.sample_until(at);
        self.world.step();
        self.observe();
        if let Some(recorder) = &mut self.recorder {
            recorder.look(&self.world);
        }
        if let Some(states) = &mut self.states {
            states.look(&self.world);
        }
    }

    fn take_from_cluster(&mut self) {
        super::batch::take_ended_jobs(self);
        while let Some(mail) = self.world.receive() {
            self.deliver(mail);
        }
        if let Some(mut hosts) = self.hosts() {
            hosts.swap_etcd_data();
        }
        self.deliver_from_etcd();
        self.serve_containers();
        self.take_network_replies();
        self.serve_http();
    }

    /// Takes the samples that are due before `at`; nothing happens until then.
    #[inline(always)]
    pub(super) fn sample_until(&mut self, at: Instant) {
        if self.sampler.is_due(at) {
            self.sampler.advance(&self.world, at);
        }
        if let Some(states) = &mut self.states {
            states.advance(&self.world, at);
        }
    }

    /// Time of the next event.
    pub fn next_at(&mut self) -> Option<Nanos> {
        if self.batch.alone.is_some() {
            return self.batch.find_next_instant();
        }
        let timer = self.timers.first().map(|(at, _, _)| *at);
        let write = self.next_write().map(|(at, _)| at);
        let earlier = |one: Option<Instant>, other| one.min(other).or(one).or(other);
        let next = earlier(earlier(timer, write), earlier(self.workstation_at(), self.world.next_at()))?;
        Some(next.since(self.zero).as_nanos())
    }

    fn workstation_at(&self) -> Option<Instant> {
        self.workstation.as_ref()?.next_at(self.world.now())
    }
}
