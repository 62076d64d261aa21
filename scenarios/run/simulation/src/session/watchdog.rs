//! Keeps the loops that advance a session from hanging. Each asks [`Watchdog::allows_step`] before a step.
//!
//! A step does bounded work, and every wait has a limit in virtual time. That leaves two ways to hang: a loop that
//! does not look for signals, and steps that follow each other without end at one instant.

use wavetank_engine::World;
use wavetank_engine::kernel::Instant;

use crate::interrupt::Interrupt;
use crate::number::with_commas;

/// Number of steps that one instant may have in any cluster.
const STEPS_PER_INSTANT: u64 = 1_000_000;
/// What each node adds to it: all pods of a cluster may have an event at the same instant.
const STEPS_PER_NODE: u64 = 1_000;

#[derive(Clone)]
pub(super) struct Watchdog {
    pub interrupt: Interrupt,
    /// Steps until virtual time is looked at again, so that most steps only count down.
    steps_left: u64,
    /// Virtual time at the last look.
    last_seen: Option<Instant>,
}

impl Watchdog {
    pub fn new(interrupt: Interrupt) -> Self {
        Watchdog { interrupt, steps_left: 0, last_seen: None }
    }

    /// Counts a step; false if the run is interrupted.
    ///
    /// # Panics
    ///
    /// If virtual time has stood still for a whole budget of steps, and at each further step of that instant.
    #[inline(always)]
    pub fn allows_step(&mut self, world: &World) -> bool {
        if self.interrupt.signal().is_some() {
            return false;
        }

        if self.steps_left == 0 {
            self.renew_budget(world);
        }
        self.steps_left -= 1;
        true
    }

    #[cold]
    fn renew_budget(&mut self, world: &World) {
        let budget = STEPS_PER_INSTANT + STEPS_PER_NODE * world.setup().nodes.len() as u64;
        let now = Some(world.now());
        assert!(self.last_seen != now, "virtual time has stood still for {} events", with_commas(budget));

        self.last_seen = now;
        self.steps_left = budget;
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::Ordering;

    use serde_json::json;

    use super::*;
    use crate::session::workstation::{Desk, TerminalId};
    use crate::session::{Nanos, Overrides, Session};
    use inputs::files::UserFiles;

    const MINUTE: Nanos = 60_000_000_000;

    fn session() -> Session {
        Session::create(&json!({"nodes": 1}), &Overrides::default()).unwrap()
    }

    fn signalled() -> Interrupt {
        let interrupt = Interrupt::default();
        interrupt.cell().store(15, Ordering::Relaxed);
        interrupt
    }

    #[test]
    fn a_signal_stops_the_start_of_a_cluster() {
        let spec = json!({"like": "kind"});
        let started = Session::create_with(&UserFiles::real(), &spec, &Overrides::default(), &signalled());

        assert_eq!(started.err().unwrap().message, "the start of the cluster was interrupted");
    }

    #[test]
    fn after_a_signal_neither_a_copy_nor_its_terminal_takes_a_step() {
        let mut session = session();
        session.open_workstation(Desk::default);
        session.set_interrupt(signalled());

        let mut copy = session.clone();
        let command = copy.type_command(TerminalId(0), "true");
        copy.run_until(MINUTE);
        copy.run_until_change(MINUTE);

        assert!(!copy.step());
        assert_eq!((copy.now(), copy.world.handled(), copy.poll(command)), (0, session.world.handled(), None));
    }

    #[test]
    fn the_budget_is_renewed_if_time_has_passed() {
        let mut session = session();
        session.watchdog.steps_left = 0;

        session.run_until(MINUTE);

        assert_eq!(session.now(), MINUTE);
    }

    #[test]
    #[should_panic(expected = "virtual time has stood still for 1,001,000 events")]
    fn an_instant_without_end_is_a_crash() {
        let mut session = session();
        for _ in 0..3 * STEPS_PER_INSTANT {
            session.watchdog.allows_step(&session.world);
        }
    }
}
