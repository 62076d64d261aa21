//! Windows in which requests are lost: from the first loss until a while without another. The trace has these windows
//! instead of single requests.

use protocol::traffic::Loss;
use std::sync::Arc;

use super::flow::Flow;
use kernel::out::RecordId;
use kernel::{Duration, Instant};
use objects::Kind;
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
}

impl Flow {
    /// Records a lost request with its endpoint and cause; `at` is empty if it reached none.
    pub(super) fn note_loss(
        &mut self,
        number: u32,
        (why, reason): (Loss, RecordId),
        when: Instant,
        at: &dyn Fn() -> Arc<str>,
        out: &mut Effects,
    ) {
        if self.losing.is_none() {
            let reason = if reason == RecordId::default() { self.record } else { reason };
            out.because(reason);
            let record = out.note(self.note(number, TrafficStep::Loses, at(), Some(why), [0; 4], Duration::ZERO));
            self.losing = Some(Window { began: when, last: when, lost: [0; 4], record });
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
