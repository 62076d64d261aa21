//! Rechecks at rest, if only outcomes count: keys whose reconciles do nothing but enqueue them again.
//!
//! They use up the rate limit of their queue, and so delay the retries of all other keys. It is charged for them before
//! the next key is reconciled.

use std::collections::{BTreeSet, VecDeque};

use super::Runtime;
use kernel::Instant;
use objects::Key;
use protocol::event::Effects;
use protocol::trace::Origin;

#[derive(Clone, Debug, Default)]
pub(in crate::running) struct Rechecks {
    /// Whether the process has no fault.
    pub may_rest: bool,
    /// The keys whose next reconcile would be such a recheck.
    pub idle: BTreeSet<Key>,
    /// Those without a timer, in the order in which they are due.
    resting: VecDeque<(Instant, Key)>,
}

impl Runtime {
    /// Lets a key rest that is due now, if it may. Returns whether it does.
    pub(super) fn rest_recheck(&mut self, key: &Key, now: Instant) -> bool {
        // A busy worker may fail, and then needs the rate limit.
        let rests = self.rechecks.may_rest && self.tasks.is_empty() && self.rechecks.idle.contains(key);
        if rests {
            self.skip_rechecks_before(now);
            self.skip_recheck(key.clone(), now);
        }
        rests
    }

    /// Gives the resting keys their timers again.
    pub(in crate::running) fn wake_rechecks(&mut self, out: &mut Effects) {
        self.skip_rechecks_before(out.now());
        while let Some((at, key)) = self.rechecks.resting.pop_front() {
            self.add_at(key, at, Origin::Check.as_cause(), out);
        }
    }

    fn skip_rechecks_before(&mut self, now: Instant) {
        while self.rechecks.resting.front().is_some_and(|(at, _)| *at < now) {
            let (at, key) = self.rechecks.resting.pop_front().expect("one is due");
            self.skip_recheck(key, at);
        }
    }

    fn skip_recheck(&mut self, key: Key, at: Instant) {
        let next = at + self.queue.rate_limit(&key, at);
        self.queue.forget(&key);
        self.turns[&key] += 1;

        let resting = &mut self.rechecks.resting;
        resting.insert(resting.partition_point(|(due, _)| *due <= next), (next, key));
    }
}
