//! `Out`: what a handler requests.
//!
//! A handler gets `&mut` its own state, the constant setup, and an `Out`. It adds messages, timers and trace notes
//! there, and the event loop applies them afterwards. A component can therefore be tested without a simulation: pass it
//! an event and inspect its `Out`.

use super::network::Endpoint;
use super::time::{Duration, Instant};

/// The id of a trace record; 0 means no cause (the start of the run).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Hash)]
pub struct RecordId(pub u64);

/// One request of a handler.
#[derive(Clone, Debug)]
pub enum Action<E, N> {
    /// Send `event` over the link to `to`; it leaves after `delay` (work, throttling), then takes the link's latency.
    Send {
        to: Endpoint,
        /// Delay before sending.
        delay: Duration,
        event: E,
        cause: RecordId,
    },
    /// Deliver `event` to the component itself at `at`.
    Timer { at: Instant, event: E, cause: RecordId },
    /// The component ends its own process.
    Exit { cause: RecordId },
    /// Write a trace record, whose id has already been assigned.
    Note { cause: RecordId, note: N },
}

/// Collects the requests of a handler. `E` is the event type, `N` the type of trace notes.
#[derive(Debug)]
pub struct Out<E, N> {
    now: Instant,
    cause: RecordId,
    next_record: u64,
    /// Offset of the component's wall clock. [ns]
    skew: i64,
    /// Slowdown of the component's CPU. [hundredths]
    slower: u64,
    actions: Vec<Action<E, N>>,
}

impl<E, N> Out<E, N> {
    /// An empty `Out` for an event that happens at `now` because of `cause`; `next_record` is the id the next note
    /// gets.
    #[inline]
    pub fn new(now: Instant, cause: RecordId, next_record: u64, mut buffer: Vec<Action<E, N>>) -> Self {
        if !buffer.is_empty() {
            buffer.clear();
        }
        Out { now, cause, next_record, skew: 0, slower: 0, actions: buffer }
    }

    /// Sets the wall clock's offset in nanoseconds and the CPU's slowdown in hundredths.
    #[inline]
    pub fn on_machine(self, skew: i64, slower: u64) -> Self {
        Out { skew, slower, ..self }
    }

    /// The current instant.
    pub fn now(&self) -> Instant {
        self.now
    }

    /// The component's wall clock: used for timestamps in objects and for comparisons with them. Timers and waits
    /// follow [`Out::now`], as a process' monotonic clock does.
    pub fn wall(&self) -> Instant {
        self.now.moved(self.skew)
    }

    /// The duration of work that takes `time` on a healthy CPU.
    pub fn cpu(&self, time: Duration) -> Duration {
        if self.slower == 0 { time } else { time.fraction(100 + self.slower, 100) }
    }

    /// The cause of all further requests: the last note, or the event's own cause.
    pub fn cause(&self) -> RecordId {
        self.cause
    }

    /// Sets the cause of further requests (a batch serves several requests).
    pub fn because(&mut self, cause: RecordId) {
        self.cause = cause;
    }

    /// Writes a trace record and makes it the cause of further requests.
    #[inline]
    pub fn note(&mut self, note: N) -> RecordId {
        let id = self.aside(note);
        self.cause = id;
        id
    }

    /// Writes a trace record without making it a cause.
    #[inline]
    pub fn aside(&mut self, note: N) -> RecordId {
        let id = RecordId(self.next_record);
        self.next_record += 1;
        self.actions.push(Action::Note { cause: self.cause, note });
        id
    }

    /// Sends `event` to `to`, leaving after `delay`.
    #[inline]
    pub fn send(&mut self, to: Endpoint, delay: Duration, event: E) {
        self.actions.push(Action::Send { to, delay, event, cause: self.cause });
    }

    /// Delivers `event` to the component itself after `delay`.
    #[inline]
    pub fn after(&mut self, delay: Duration, event: E) {
        self.at(self.now + delay, event);
    }

    /// Delivers `event` to the component itself at `at`.
    #[inline]
    pub fn at(&mut self, at: Instant, event: E) {
        self.actions.push(Action::Timer { at: at.max(self.now), event, cause: self.cause });
    }

    /// Ends the component's own process after all other requests were applied.
    pub fn exit(&mut self) {
        self.actions.push(Action::Exit { cause: self.cause });
    }

    /// The requests, in order.
    pub fn into_actions(self) -> Vec<Action<E, N>> {
        self.actions
    }
}
