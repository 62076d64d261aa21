//! Windows in which requests are lost: from the first loss until a while without another. The trace has these windows
//! instead of single requests.

use protocol::traffic::Loss;
use std::net::Ipv4Addr;
use std::sync::Arc;

use super::flow::Flow;
use super::results::LossCause;
use kernel::out::RecordId;
use kernel::{Duration, Instant};
use objects::{Key, Kind};
use protocol::client::Agent;
use protocol::event::Effects;
use protocol::trace::note::{Passing, TrafficStep};
use protocol::trace::{Note, What};

/// A window ends after this long without a loss.
pub(super) const CALM: Duration = Duration::from_secs(2);

/// A window of losses.
#[derive(Clone, Debug)]
pub struct Window {
    /// Time at which the client noticed the first loss.
    pub began: Instant,
    /// Time at which a client noticed the last loss.
    pub last: Instant,
    /// Number of losses, by [`Loss`].
    pub lost: [u64; 4],
    record: RecordId,
    first: LostRequest,
}

/// The way of a request that was lost.
#[derive(Clone, Debug)]
pub struct LostRequest {
    /// The record with which its stream began.
    pub stream: RecordId,
    /// The client's node, or the node whose node port the client has used.
    pub from: u32,
    /// Whether the rules of that node have chosen the pod, and not a load balancer.
    pub follows_rules: bool,
    pub address: Option<Ipv4Addr>,
    /// The node and the key of the pod with that address.
    pub pod: Option<(u32, Key)>,
    pub cause: Option<LossCause>,
}

impl Flow {
    /// The request with which the present window of losses began.
    pub fn first_lost(&self) -> Option<&LostRequest> {
        self.losing.as_ref().map(|window| &window.first)
    }

    /// Records a lost request with its cause. `describe` is only called for the first request of a window.
    pub(super) fn note_loss(
        &mut self,
        number: u32,
        (why, reason): (Loss, RecordId),
        when: Instant,
        describe: &dyn Fn(&Flow) -> LostRequest,
        out: &mut Effects,
    ) {
        if self.losing.is_none() {
            let reason = if reason == RecordId::default() { self.record } else { reason };
            out.because(reason);
            let first = describe(self);
            let at = first.pod.as_ref().map_or_else(|| "".into(), |(_, key)| key.to_string().into());
            let mut note = self.note(number, TrafficStep::Loses, at, Some(why), [0; 4], Duration::ZERO);
            if let What::Traffic(passing) = &mut note.what {
                passing.via = first.follows_rules.then_some(first.from);
            }
            let record = out.note(note);
            self.losing = Some(Window { began: when, last: when, lost: [0; 4], record, first });
        }
        if let Some(window) = &mut self.losing {
            window.last = window.last.max(when);
            if let Some(count) = window.lost.get_mut(why as usize) {
                *count += 1;
            }
        }
    }

    /// Ends the window if there has been no loss for a while, or, with `over`, immediately.
    pub(super) fn close_window(&mut self, number: u32, now: Instant, over: bool, out: &mut Effects) {
        let done = self.losing.take_if(|window| over || now.since(window.last) >= CALM);
        if let Some(window) = done {
            out.because(window.record);
            let lasted = window.last.since(window.began);
            out.note(self.note(number, TrafficStep::Lost, "".into(), None, window.lost, lasted));
        }
    }

    pub(super) fn note(
        &self,
        number: u32,
        step: TrafficStep,
        at: Arc<str>,
        why: Option<Loss>,
        lost: [u64; 4],
        lasted: Duration,
    ) -> Note {
        let passing = Passing { flow: self.spec.name.clone(), step, at, why, lost, lasted, via: None };
        let what = What::Traffic(Box::new(passing));
        Note::about(Agent::Traffic(number + 1), Kind::Service, self.spec.service.clone(), what)
    }
}
