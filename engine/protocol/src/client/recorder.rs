//! The event recorder: aggregates, counts and throttles Events, and sends them.
//!
//! Two generations. The older (`core/v1`, controllers and kubelets) remembers the events of each object: a repeated
//! event becomes a patch of the count; ten different messages with one reason within ten minutes become one aggregated
//! event; beyond a burst of 25 events about one object, events are dropped. One request is sent at a time; the rest is
//! queued. The newer (`events.k8s.io`, the scheduler) sends at once and counts repeated events in a series.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/client-go/tools/record/{event,events_cache}.go and
//! tools/events/event_broadcaster.go.
//! Left out, in the limits as "the refresh of a series of Events": that refresh, every 30 minutes; upstream's three
//! caches, for which one of 4096 objects stands.

mod memory;

use std::collections::VecDeque;
use std::sync::Arc;

use self::memory::Memory;
use super::connection::{Call, Connection};
use super::routine::Outcome;
use crate::agent::Agent;
use crate::event::Effects;
use crate::request::Patch;
use crate::trace::{Note, What};
use kernel::out::RecordId;
use kernel::{Duration, Instant, Lookup, Open, hash_words};
use objects::event::EventType;
use objects::json;
use objects::text::common;
use objects::{EventObject, Key, Kind, Name, Object, ObjectMeta, ObjectReference, Text, Uid};

/// Length of the queue; Kubernetes: maxQueuedEvents.
const MAX_QUEUED: usize = 1000;
/// Kubernetes: maxTriesPerEvent and defaultSleepDuration.
const MAX_TRIES: u32 = 12;
const SLEEP: Duration = Duration::from_secs(10);
/// A series without an event for this long ends; Kubernetes: finishTime.
const SERIES_QUIET: Duration = Duration::from_secs(6 * 60);
/// Longest name of an object. [bytes]
const MAX_NAME: usize = 253;

/// An event recorder with its broadcaster.
#[derive(Clone, Debug)]
pub struct Recorder {
    component: Text,
    host: Name,
    /// Events of the `events.k8s.io` generation.
    newer: bool,
    /// Timestamp in the name of the last event. [ns since 1970]
    last_stamp: u64,
    queue: VecDeque<QueuedEvent>,
    /// A request that failed, and the time of its next attempt.
    retry: Option<(Instant, Sending)>,
    in_flight: Open<Sending>,
    posted: u64,
    /// Forks share both until they record an event.
    memory: Arc<Memory>,
    series: Arc<Series>,
}

/// The result of [`Recorder::reply`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Verdict {
    /// The reply is for another part of the process.
    NotMine,
    /// The next event can be sent: call [`Recorder::pump`].
    Done,
    /// The API server was not reachable: call [`Recorder::pump`] after this time.
    RetryAfter(Duration),
}

/// Finds a series of events again without its key, until ended series are next dropped.
#[derive(Clone, Copy, Debug)]
pub struct SeriesMark {
    sweep: Instant,
    place: usize,
}

/// A queued event with its trace record.
#[derive(Clone, Debug)]
struct QueuedEvent {
    event: Box<EventObject>,
    stamp: u64,
    reason: Text,
    cause: RecordId,
}

#[derive(Clone, Debug)]
struct Sending {
    /// Shared with its request.
    event: Arc<Object>,
    /// Whether the event exists already and its count is patched.
    patch: bool,
    tries: u32,
    cause: RecordId,
}

impl Recorder {
    /// A recorder of the older generation; `host` is the node, empty for the control plane.
    pub fn new(component: impl Into<Text>, host: &str) -> Self {
        Recorder {
            component: component.into(),
            host: host.into(),
            newer: false,
            last_stamp: 0,
            queue: VecDeque::new(),
            retry: None,
            in_flight: Open::default(),
            posted: 0,
            memory: Arc::default(),
            series: Arc::default(),
        }
    }

    /// A recorder of the newer generation on `host`.
    pub fn newer(component: &'static str, host: &str) -> Self {
        Recorder { newer: true, ..Recorder::new(component, &format!("{component}-{host}")) }
    }

    /// Sets the component and the host of the events that follow: upstream's scheduler has one recorder per profile.
    pub fn set_source(&mut self, component: &Name, machine: &str) {
        if *self.component != **component {
            self.component = Text::Shared(component.clone());
            self.host = format!("{component}-{machine}").into();
        }
    }

    /// Records an event about an object.
    pub fn record(
        &mut self,
        agent: Agent,
        regarding: ObjectReference,
        kind: EventType,
        reason: impl Into<Text>,
        message: Name,
        out: &mut Effects,
    ) {
        self.record_action(agent, regarding, kind, reason, "", message, out);
    }

    /// Records an event with an action, as the newer generation requires.
    pub fn record_action(
        &mut self,
        agent: Agent,
        regarding: ObjectReference,
        kind: EventType,
        reason: impl Into<Text>,
        action: &'static str,
        message: Name,
        out: &mut Effects,
    ) {
        let key = Key { namespace: regarding.namespace.clone(), name: regarding.name.clone() };
        let reason = reason.into();
        let what = What::Event { kind, reason: reason.clone(), message: message.clone() };
        let cause = out.aside(Note::about(agent, regarding.kind, key, what));
        if self.queue.len() >= MAX_QUEUED {
            return;
        }
        let now = out.now();
        let stamp = self.stamp(now);
        let namespace = if regarding.namespace.is_empty() { common("default") } else { regarding.namespace.clone() };
        let event = EventObject {
            meta: ObjectMeta::of(Key { namespace, name: event_name(&regarding.name, stamp) }),
            regarding,
            kind,
            reason: reason.clone(),
            message,
            component: self.component.clone(),
            host: if self.newer { common("") } else { self.host.clone() },
            first: (!self.newer).then_some(out.wall()),
            last: (!self.newer).then_some(out.wall()),
            count: i32::from(!self.newer),
            event_time: self.newer.then_some(out.wall()),
            action: (!action.is_empty()).then(|| Box::new(action.into())),
            instance: self.host.clone(),
        };
        self.queue.push_back(QueuedEvent { event: Box::new(event), stamp, reason, cause });
    }

    /// The series of the warnings with this reason and action about one version of an object.
    pub fn find_series(&self, regarding: &ObjectReference, reason: Text, action: Text) -> Option<SeriesMark> {
        let key = SeriesKey::new(regarding, EventType::Warning, reason, Some(Box::new(action)));
        Some(SeriesMark { sweep: self.series.sweep, place: self.series.events.get_index_of(&key)? })
    }

    /// Counts one more event of a series, without a trace record. Returns false if counting is not enough, and the
    /// caller has to record the event.
    pub fn continue_series(&mut self, mark: SeriesMark, now: Instant) -> bool {
        let is_valid = mark.sweep == self.series.sweep && now.since(mark.sweep) < SERIES_QUIET;
        if !is_valid || !self.is_idle() || self.series.events[mark.place].count < 2 {
            return false;
        }
        self.stamp(now);
        Arc::make_mut(&mut self.series).events[mark.place].count_event(now);
        true
    }

    /// Sends queued events after `work`; the older generation sends one at a time.
    #[inline]
    pub fn pump(&mut self, agent: Agent, connection: &mut Connection, work: Duration, out: &mut Effects) {
        if !self.is_idle() {
            self.send_queued(agent, connection, work, out);
        }
    }

    /// Whether there is nothing to send.
    #[inline]
    pub fn is_idle(&self) -> bool {
        self.queue.is_empty() && self.retry.is_none()
    }

    fn send_queued(&mut self, agent: Agent, connection: &mut Connection, work: Duration, out: &mut Effects) {
        let before = out.cause();
        while self.newer || self.in_flight.is_empty() {
            let Some(sending) = self.next(out.now()) else { break };
            let call = match &*sending.event {
                Object::Event(event) if sending.patch => {
                    let count = event.count;
                    let last = event.last.unwrap_or(out.wall());
                    let message = event.message.clone();
                    Call::patch(Kind::Event, event.meta.key(), Patch::EventCount { count, last, message })
                }
                _ => Call::create_shared(sending.event.clone()),
            };
            out.because(sending.cause);
            let number = connection.send(agent, call, work, out);
            self.posted += 1;
            self.in_flight.insert(number, sending);
        }
        out.because(before);
    }

    /// Handles a reply. A request is only repeated if the API server was not reachable (status code 0).
    pub fn reply(&mut self, number: u64, outcome: &Outcome, now: Instant) -> Verdict {
        let Some(mut sending) = self.in_flight.remove(number) else { return Verdict::NotMine };
        match outcome {
            Err(status) if sending.patch && status.is_not_found() => {
                sending.patch = false;
                self.retry = Some((now, sending));
            }
            Err(status) if status.code == 0 && sending.tries + 1 < MAX_TRIES => {
                sending.tries += 1;
                let delay = if sending.tries == 1 {
                    SLEEP.fraction(hash_words(&[now.as_nanos(), number]) % 1000, 1000)
                } else {
                    SLEEP
                };
                self.retry = Some((now + delay, sending));
                return Verdict::RetryAfter(delay);
            }
            _ => {}
        }
        Verdict::Done
    }

    /// Number of requests sent.
    pub fn posted(&self) -> u64 {
        self.posted
    }

    fn next(&mut self, now: Instant) -> Option<Sending> {
        match &self.retry {
            Some((at, _)) if *at > now => return None,
            Some(_) => return self.retry.take().map(|(_, sending)| sending),
            None => {}
        }
        loop {
            let queued = self.queue.pop_front()?;
            let cause = queued.cause;
            let correlated = if self.newer {
                Arc::make_mut(&mut self.series).correlate(queued, now)
            } else {
                Arc::make_mut(&mut self.memory).correlate(queued, now)
            };
            if let Some((event, patch)) = correlated {
                return Some(Sending { event: Arc::new(Object::Event(*event)), patch, tries: 0, cause });
            }
        }
    }

    /// Unix time for an event's name; unique even among events of one instant.
    fn stamp(&mut self, now: Instant) -> u64 {
        self.last_stamp = unix(now).max(self.last_stamp + 1);
        self.last_stamp
    }
}

fn unix(at: Instant) -> u64 {
    json::unix(at) as u64
}

/// Kubernetes: GenerateEventName.
fn event_name(object: &str, stamp: u64) -> Name {
    let digits = (stamp | 1).ilog2() / 4 + 1;
    if object.len() + 1 + digits as usize > MAX_NAME {
        return Uid::random(u128::from(stamp) << 32).to_string().into();
    }
    // By hand, because every pod has five.
    let mut name = String::with_capacity(object.len() + 17);
    name.extend([object, "."]);
    name.extend((0..digits).rev().filter_map(|digit| char::from_digit((stamp >> (4 * digit)) as u32 & 15, 16)));
    name.into()
}

/// The key by which events are throttled: the object.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct About {
    kind: Kind,
    namespace: Name,
    name: Name,
    uid: Uid,
    event: EventType,
}

impl About {
    fn of(regarding: &ObjectReference, event: EventType) -> Self {
        let ObjectReference { kind, namespace, name, uid, .. } = regarding;
        About { kind: *kind, namespace: namespace.clone(), name: name.clone(), uid: *uid, event }
    }
}

/// The newer generation's series. Kubernetes: eventCache.
#[derive(Clone, Debug, Default)]
struct Series {
    events: Lookup<SeriesKey, Repeated>,
    sweep: Instant,
}

/// Fields that make two events isomorphic; the message is not one of them.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct SeriesKey {
    about: About,
    resource_version: u64,
    field_path: Option<Name>,
    reason: Text,
    action: Option<Box<Text>>,
}

impl SeriesKey {
    fn new(regarding: &ObjectReference, kind: EventType, reason: Text, action: Option<Box<Text>>) -> Self {
        let about = About::of(regarding, kind);
        let field_path = regarding.field_path.clone();
        SeriesKey { about, resource_version: regarding.resource_version, field_path, reason, action }
    }
}

#[derive(Clone, Debug)]
struct Repeated {
    name: Name,
    message: Name,
    count: i32,
    last: Instant,
}

impl Repeated {
    fn count_event(&mut self, now: Instant) {
        self.count = if self.count == 0 { 2 } else { self.count.saturating_add(1) };
        self.last = now;
    }
}

impl Series {
    fn correlate(&mut self, queued: QueuedEvent, now: Instant) -> Option<(Box<EventObject>, bool)> {
        let QueuedEvent { mut event, reason, .. } = queued;
        if now.since(self.sweep) >= SERIES_QUIET {
            self.sweep = now;
            self.events.retain(|_, repeated| now.since(repeated.last) < SERIES_QUIET);
        }
        let key = SeriesKey::new(&event.regarding, event.kind, reason, event.action.clone());
        if let Some(repeated) = self.events.get_mut(&key) {
            repeated.count_event(now);
            event.meta.name = repeated.name.clone();
            event.message = repeated.message.clone();
            event.count = repeated.count;
            event.last = Some(now);
            // Only the start of a series is sent; later events are counted.
            return (repeated.count == 2).then_some((event, true));
        }
        let repeated = Repeated { name: event.meta.name.clone(), message: event.message.clone(), count: 0, last: now };
        self.events.insert(key, repeated);
        Some((event, false))
    }
}

#[cfg(test)]
mod tests;
