//! Heartbeats at rest: when a kubelet needs no timers for them, and what it has missed when they go on.

use std::sync::Arc;

use super::differs;
use crate::Kubelet;
use kernel::{Duration, Instant};
use objects::{Node, Object};
use protocol::client::beats::Beats;
use protocol::setup::Setup;

impl Kubelet {
    /// Its Lease, if the last renewal has succeeded in time and the one that is due would do nothing else.
    pub fn lease_renewed_as_usual(&self, setup: &Setup, now: Instant) -> Option<&Arc<Object>> {
        let is_in_time =
            self.node.last_renewal.is_some_and(|last| now.since(last).times(2) < setup.flags.risky_silence());
        self.node.lease.as_ref().filter(|_| is_in_time && self.recorder.is_idle())
    }

    /// Counts the renewals up to `now` as made, each of which `takes` this long.
    pub fn skip_renewals(&mut self, beats: &mut Beats, (now, takes): (Instant, Duration), setup: &Setup) {
        let count = beats.pass(now, |at| {
            self.node.last_renewal = Some(at + takes);
            takes + self.wait_for_renewal(setup)
        });
        self.connection.skip(self.agent(), count);
    }

    /// The last skipped renewal was stored after all.
    pub fn hold_lease(&mut self, lease: Arc<Object>) {
        self.node.lease = Some(lease);
    }

    /// Whether a report would change nothing but the time of the heartbeat, in the stored node and in the kubelet.
    pub fn agrees_with(&self, stored: &Node, setup: &Setup, now: Instant) -> bool {
        self.has_nothing_to_report(setup, now)
            // A stopped runtime changes the status some time later, without an event.
            && self.runtime_down.is_none()
            && self.node.reported.as_ref().is_some_and(|reported| !differs(reported, &stored.status))
            && self.node.labels.as_ref() == Some(&stored.meta.labels)
            && self.node.taints == stored.taints
    }

    /// Counts the checks of the status up to `now` as made, with the reports that were due.
    pub fn skip_status_checks(&mut self, beats: &mut Beats, now: Instant, setup: &Setup) {
        beats.pass(now, |at| {
            if self.report_is_due(setup, at) {
                self.node.reported_at = at;
                self.connection.skip(self.agent(), 1);
            }

            // The checks before the next report do nothing.
            let timing = &setup.profile.kubelet;
            let idle_until = (self.node.reported_at + timing.status_report).moved(-1).clamp(at, now);
            at.next_period(timing.status_check, idle_until).since(at)
        });
    }

    /// The time of the last report of the status, skipped ones included.
    pub fn last_report(&self) -> Instant {
        self.node.reported_at
    }
}
