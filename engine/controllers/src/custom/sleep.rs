//! If only outcomes count, the periodic reconcile of a program in Rust sleeps while it would change nothing.
//!
//! Models: nothing of Kubernetes, whose programs never skip a period.

use super::{CustomController, Item};
use kernel::{Duration, Instant};
use protocol::event::Effects;
use protocol::scripted::{Caches, Ran};
use protocol::trace::Origin;

impl CustomController {
    /// Until when the task that `ran` would do nothing again; `None` if it did something, or may next time.
    pub(super) fn idle_until(&self, id: u64, ran: &Ran, caches: &Caches) -> Option<Instant> {
        let task = self.tasks.get(&id)?;
        let did_nothing = task.log.is_empty() && ran.logged.is_empty() && ran.memory.as_ref() == Some(&*self.memory);
        let program = self.spec.program.as_ref().filter(|_| did_nothing)?;
        program.0.idle_until(task.item.0, caches, &self.memory, task.started)
    }

    /// Skips the periods of a key that end before `until`.
    pub(super) fn sleep(&mut self, item: &Item, period: Duration, until: Instant, out: &mut Effects) {
        let now = out.now();
        self.asleep = Some((item.clone(), now, period));
        if until != Instant::NEVER {
            self.add_after(item.clone(), now.next_period(period, until.moved(-1)).since(now), out);
        }
    }

    /// The caches or the memory have changed.
    pub(super) fn wake(&mut self, out: &mut Effects) {
        if let Some((item, last, period)) = self.asleep.take() {
            let before = out.cause();
            out.because(Origin::Check.as_cause());
            self.add_after(item, last.next_period(period, out.now()).since(out.now()), out);
            out.because(before);
        }
    }
}
