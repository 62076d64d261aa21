//! A candidate at rest: while the leader's renewals would all succeed, no candidate sends requests.

use super::LeaderElection;
use crate::client::beats::Beats;
use crate::client::connection::Connection;
use crate::setup::Setup;
use kernel::{Duration, Instant};
use objects::{Key, Lease};

impl LeaderElection {
    /// The Lease that it competes for; `None` without an election.
    pub fn lease_key(&self) -> Option<&Key> {
        self.election.elects.then_some(&self.key)
    }

    /// Whether it leads, its last renewal has succeeded, and the next one is due now.
    pub fn renews_as_usual(&self, now: Instant) -> bool {
        self.leading && self.fresh && self.due == now
    }

    /// Whether it has nothing to do but to renew this stored Lease, or to see that its holder has done so.
    pub fn is_content_with(&self, stored: &Lease, leader: &LeaderElection) -> bool {
        let Some((observed, _)) = &self.observed else { return false };
        let is_current = !self.leading || observed.meta.resource_version == stored.meta.resource_version;

        is_current
            && observed.holder == stored.holder
            && self.election == leader.election
            && self.asked.is_none()
            && !self.resigning
            && self.due < Instant::NEVER
    }

    /// Makes no attempt until [`LeaderElection::wake`].
    pub fn rest(&mut self) -> Beats {
        Beats::due_at(std::mem::replace(&mut self.due, Instant::NEVER))
    }

    /// Counts the attempts up to `now` as made, each of which `takes` this long.
    pub fn skip_attempts(
        &mut self,
        beats: &mut Beats,
        (now, takes): (Instant, Duration),
        connection: &mut Connection,
        setup: &Setup,
    ) {
        let count = beats.pass(now, |_| {
            self.tries += 1;
            takes + if self.leading { self.election.retry } else { self.wait_of_standby(setup) }
        });
        connection.skip(self.agent, count);
    }

    /// Goes on after the skipped attempts. `renewed`: when the leader would have written the stored Lease last.
    pub fn wake(&mut self, beats: Beats, stored: &Lease, renewed: Instant) {
        self.due = beats.next;
        if self.leading {
            self.renewing_since = self.due;
        }

        let (observed, since) = self.observed.as_mut().expect("a candidate at rest has seen the Lease");
        *observed = stored.clone();
        *since = beats.last.unwrap_or(*since);
        // It has yet to see the last renewal, so its next read has to find a change.
        if *since < renewed {
            observed.renewed = stored.renewed.moved(-1);
        }
    }
}
