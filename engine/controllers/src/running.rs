//! The runtime of a controller: its work queue, workers, expectations and event recorder.
//!
//! A worker dequeues a key, waits for the simulated computing time before its first request, and stays busy until the
//! reconcile has ended. With each reply the reconcile is run again over all replies so far; new requests are sent and
//! new effects carried out.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/client-go/util/workqueue/{queue,delaying_queue}.go, the worker loops
//! of pkg/controller/*, pkg/controller/util/consistency/consistency.go (a sync fails until the caches show the
//! controller's own last writes).

use std::collections::BTreeMap;

use super::ControllerManagerEvent;
use super::caches::Caches;
use super::contract::{Controller, View, Wake};
use kernel::out::RecordId;
use kernel::{Duration, Instant};
use objects::event::EventType;
use objects::{Key, Kind, Text};
use protocol::client::expectations::Expectations;
use protocol::client::informer::Change;
use protocol::client::recorder::Verdict;
use protocol::client::routine::{Answers, Effect, Interrupt, Routine};
use protocol::client::{Agent, Connection, Recorder, WorkQueue};
use protocol::event::{Effects, Event};
use protocol::request::Reply;
use protocol::setup::Setup;
use protocol::trace::{Note, What};

/// A controller with its runtime state.
#[derive(Clone, Debug)]
pub struct Running<C: Controller> {
    controller: C,
    /// The number of the controller manager it belongs to.
    process: u8,
    /// Whether its caches have been synced once.
    started: bool,
    queue: WorkQueue,
    expectations: Expectations,
    /// Delayed keys, and when they are enqueued. A key has only one entry, the earliest.
    waiting: BTreeMap<Key, Instant>,
    /// Versions of the controller's last writes, by key and kind.
    wrote: BTreeMap<Key, Vec<(Kind, u64)>>,
    /// Busy workers by task number.
    tasks: BTreeMap<u64, Task<C::Inputs>>,
    next_task: u64,
    /// Requests in flight: their task, and the slot for the reply.
    in_flight: BTreeMap<u64, (u64, usize)>,
    /// Number of times each key was dequeued. Part of the key of its random stream.
    turns: BTreeMap<Key, u64>,
    recorder: Recorder,
    /// Whether events were recorded outside of a reconcile. They are sent before the next key is dequeued.
    unsent: bool,
}

/// A busy worker.
#[derive(Clone, Debug)]
struct Task<I> {
    key: Key,
    inputs: I,
    started: Instant,
    turn: u64,
    answers: Answers,
    /// Number of effects that were carried out.
    carried_out: usize,
}

/// What event handlers of a controller need from the process.
pub struct Context<'a, 'b> {
    pub caches: &'a Caches,
    pub connection: &'a mut Connection,
    pub setup: &'a Setup,
    pub out: &'b mut Effects,
}

impl<C: Controller> Running<C> {
    /// A controller that has not started.
    pub fn new(controller: C) -> Self {
        Running {
            controller,
            process: 0,
            started: false,
            queue: C::FIRST_WAIT.map_or(WorkQueue::with_longest_wait(C::LONGEST_WAIT), |first| {
                WorkQueue::by_item(first, C::LONGEST_WAIT)
            }),
            expectations: Expectations::default(),
            waiting: BTreeMap::new(),
            wrote: BTreeMap::new(),
            tasks: BTreeMap::new(),
            next_task: 0,
            in_flight: BTreeMap::new(),
            turns: BTreeMap::new(),
            recorder: Recorder::new(C::SOURCE, ""),
            unsent: false,
        }
    }

    /// Sets the number of the controller manager it belongs to.
    pub fn belong_to(&mut self, process: u8) {
        self.process = process;
    }

    pub fn agent(&self) -> Agent {
        C::AGENT
    }

    /// Number of keys in the work queue.
    pub fn waiting(&self) -> usize {
        self.queue.len()
    }

    /// Handles a change of a cache.
    pub fn concerns(&mut self, kind: Kind, change: &Change, caches: &Caches, out: &mut Effects) {
        if !C::INFORMERS.contains(&kind) {
            return;
        }
        self.wake(change.cause, out, |controller, wake| controller.concerns(kind, change, caches, wake));
    }

    /// Calls an event handler of the controller and carries out its actions.
    fn wake(&mut self, cause: RecordId, out: &mut Effects, react: impl FnOnce(&mut C, &mut Wake<'_>)) {
        let mut wake = Wake {
            now: out.now(),
            wall: out.wall(),
            cause,
            queue: &mut self.queue,
            expectations: &mut self.expectations,
            later: Vec::new(),
            forgotten: Vec::new(),
            events: Vec::new(),
        };
        react(&mut self.controller, &mut wake);
        let Wake { later, forgotten, events, .. } = wake;
        if later.is_empty() && forgotten.is_empty() && events.is_empty() {
            return;
        }
        for key in forgotten {
            self.wrote.remove(&key);
        }
        let before = out.cause();
        out.because(cause);
        self.unsent |= !events.is_empty();
        for (regarding, reason, message) in events {
            self.recorder.record(C::AGENT, regarding, EventType::Normal, reason, message.into(), out);
        }
        for (key, after) in later {
            self.add_after(key, after, out);
        }
        out.because(before);
    }

    /// Calls [`Controller::tick`] and schedules the next call.
    pub fn tick(&mut self, ctx: &mut Context<'_, '_>) {
        let Some(period) = C::PERIOD else { return };
        let cause = ctx.out.cause();
        self.wake(cause, ctx.out, |controller, wake| controller.tick(ctx.caches, wake));
        ctx.out.after(period, Event::ControllerManager(self.process, ControllerManagerEvent::Tick(C::AGENT)));
        self.work(ctx);
    }

    /// Assigns keys to idle workers, once the caches are synced.
    #[inline]
    pub fn work(&mut self, ctx: &mut Context<'_, '_>) {
        // Called for every controller after every change, which concerns few of them.
        if self.unsent || !self.started || !self.queue.is_empty() {
            self.assign_keys(ctx);
        }
    }

    #[inline(never)]
    fn assign_keys(&mut self, ctx: &mut Context<'_, '_>) {
        if std::mem::take(&mut self.unsent) {
            self.send_events(ctx);
        }
        if !self.started && C::INFORMERS.iter().all(|kind| synced(ctx.caches, *kind)) {
            self.started = true;
            if C::PERIOD.is_some() {
                ctx.out.after(
                    Duration::ZERO,
                    Event::ControllerManager(self.process, ControllerManagerEvent::Tick(C::AGENT)),
                );
            }
        }
        if self.started {
            while self.tasks.len() < C::WORKERS {
                let Some((key, cause)) = self.queue.get() else { break };
                self.take(key, cause, ctx);
            }
        }
    }

    /// Enqueues a delayed key, if it is due.
    pub fn requeue(&mut self, key: Key, ctx: &mut Context<'_, '_>) {
        if self.waiting.get(&key).is_some_and(|at| *at <= ctx.out.now()) {
            self.waiting.remove(&key);
            self.queue.add(key, ctx.out.cause());
            self.work(ctx);
        }
    }

    /// Handles a reply. Returns it if it doesn't belong to this controller.
    pub fn reply(&mut self, reply: Reply, ctx: &mut Context<'_, '_>) -> Result<(), Reply> {
        if let Some((id, slot)) = self.in_flight.remove(&reply.number) {
            if let Some(task) = self.tasks.get_mut(&id) {
                task.answers.arrived(slot, ctx.out.now(), reply.result);
                self.advance(id, ctx);
                self.work(ctx);
            }
            return Ok(());
        }
        match self.recorder.reply(reply.number, &reply.result, ctx.out.now()) {
            Verdict::NotMine => return Err(reply),
            Verdict::Done => self.send_events(ctx),
            Verdict::RetryAfter(delay) => {
                ctx.out.after(
                    delay,
                    Event::ControllerManager(self.process, ControllerManagerEvent::RetryEvents(C::AGENT)),
                );
            }
        }
        Ok(())
    }

    /// Whether it expects pods that it will never observe, because they were already being deleted when they arrived.
    pub fn has_missed(&self, key: &Key) -> bool {
        self.expectations.missed(key)
    }

    /// The number of created pods that the cache doesn't show yet, and since when they are expected. `None` if there
    /// are none.
    pub fn expected(&self, key: &Key) -> Option<(usize, Instant)> {
        self.expectations.unseen(key)
    }

    /// Sends the next event, if no other one is in flight.
    pub fn send_events(&mut self, ctx: &mut Context<'_, '_>) {
        let Context { connection, setup, out, .. } = ctx;
        let posted = self.recorder.posted();
        let work = draw(setup, "event", C::AGENT.name(), String::new, posted);
        self.recorder.pump(C::AGENT, connection, work, out);
    }

    fn take(&mut self, key: Key, cause: RecordId, ctx: &mut Context<'_, '_>) {
        let out = &mut *ctx.out;
        out.because(cause);
        let record = |out: &mut Effects| {
            let (kind, subject) = C::subject(&key);
            out.note(Note::about(C::AGENT, kind, subject, What::Reconcile));
        };
        if C::RECORDS_IDLE {
            record(out);
        }
        let now = out.wall();
        if let Some(error) = self.stale(&key, ctx.caches) {
            if !C::RECORDS_IDLE {
                record(ctx.out);
            }
            return self.end(&key, Err(Interrupt::Failed(error)), ctx);
        }
        let view = View { now, monotonic: out.now(), expectations: &self.expectations, setup: ctx.setup };
        let Some(inputs) = self.controller.inputs(&key, ctx.caches, view) else {
            self.expectations.delete(&key);
            self.turns.remove(&key);
            if !C::RECORDS_IDLE {
                self.queue.forget(&key);
                return self.queue.done(&key);
            }
            return self.end(&key, Ok(()), ctx);
        };
        if !C::RECORDS_IDLE {
            record(ctx.out);
        }
        let turn = self.turns.entry(key.clone()).or_default();
        *turn += 1;
        let task = Task { key, inputs, started: now, turn: *turn, answers: Answers::default(), carried_out: 0 };
        let id = self.next_task;
        self.next_task += 1;
        self.tasks.insert(id, task);
        self.advance(id, ctx);
    }

    /// The error if the caches are too old for the key. Kubernetes: ConsistencyStore.EnsureReady.
    fn stale(&mut self, key: &Key, caches: &Caches) -> Option<Text> {
        for (kind, wrote) in self.wrote.get(key).into_iter().flatten() {
            let read = caches.informer(*kind).map_or(u64::MAX, |informer| informer.version());
            if read < *wrote {
                let resource = kind.qualified();
                let versions = || {
                    format!(
                        "read version: {read} is not as new as written version: {wrote} for group resource {resource}"
                    )
                };
                let cached = caches.store(*kind).get(key).map(|object| object.meta().resource_version);
                return Some(C::out_of_date(key, cached).unwrap_or_else(versions).into());
            }
        }
        self.wrote.remove(key);
        None
    }

    /// Runs a reconcile until it ends or has to wait for replies.
    fn advance(&mut self, id: u64, ctx: &mut Context<'_, '_>) {
        let Some(task) = self.tasks.get_mut(&id) else { return };
        let mut routine = Routine::new(task.started, &task.answers, task.carried_out);
        let result = self.controller.reconcile(&task.inputs, &mut routine);
        let effects = routine.new_effects();
        let calls = std::mem::take(&mut routine.calls);
        task.carried_out += effects.len();
        let key = task.key.clone();
        for effect in effects {
            self.carry_out(&key, effect, ctx);
        }
        let Some(task) = self.tasks.get_mut(&id) else { return };
        if let Err(Interrupt::Waiting) = result {
            if calls.is_empty() {
                return;
            }
            let first = task.answers.expect(calls.len());
            let (purpose, counter) = if first == 0 { ("work", 0) } else { ("call", first as u64) };
            let work = draw(ctx.setup, purpose, C::AGENT.name(), || key.to_string(), task.turn << 20 | counter);
            for (slot, call) in calls.into_iter().enumerate() {
                let number = ctx.connection.send(C::AGENT, call, work, ctx.out);
                self.in_flight.insert(number, (id, first + slot));
            }
        } else {
            self.tasks.remove(&id);
            let (outcome, result) = match result {
                Ok(outcome) => {
                    let complaint = C::complaint(&outcome);
                    let result = if complaint.is_empty() { Ok(()) } else { Err(Interrupt::Dropped(complaint)) };
                    (Some(outcome), result)
                }
                Err(interrupt) => (None, Err(interrupt)),
            };
            self.controller.reconciled(&key, outcome, ctx.out.now());
            self.end(&key, result, ctx);
        }
    }

    /// Ends the task of a worker.
    fn end(&mut self, key: &Key, result: Result<(), Interrupt>, ctx: &mut Context<'_, '_>) {
        let out = &mut *ctx.out;
        let error = match result {
            Ok(()) | Err(Interrupt::Waiting) => {
                self.queue.forget(key);
                Text::default()
            }
            Err(Interrupt::Dropped(error)) => {
                self.queue.forget(key);
                error
            }
            Err(Interrupt::Failed(error)) => {
                if C::MAX_RETRIES.is_none_or(|most| self.queue.failures(key) < most) {
                    let delay = self.queue.rate_limit(key, out.now());
                    self.add_after(key.clone(), delay, out);
                } else {
                    self.queue.forget(key);
                }
                error
            }
        };
        let (kind, subject) = C::subject(key);
        out.aside(Note::about(C::AGENT, kind, subject, What::Reconciled { error }));
        self.queue.done(key);
    }

    /// Kubernetes: AddAfter.
    fn add_after(&mut self, key: Key, delay: Duration, out: &mut Effects) {
        if delay == Duration::ZERO {
            return self.queue.add(key, out.cause());
        }
        let at = out.now() + delay;
        if self.waiting.get(&key).is_some_and(|waiting| *waiting <= at) {
            return;
        }
        self.waiting.insert(key.clone(), at);
        let which = C::AGENT;
        out.at(
            at,
            Event::ControllerManager(self.process, ControllerManagerEvent::Requeue { which, key: Box::new(key) }),
        );
    }

    fn carry_out(&mut self, key: &Key, effect: Effect, ctx: &mut Context<'_, '_>) {
        let now = ctx.out.now();
        match effect {
            Effect::Event { regarding, kind, reason, message } => {
                self.recorder.record(C::AGENT, regarding, kind, reason, message.into(), ctx.out);
                self.send_events(ctx);
            }
            Effect::ExpectCreations(n) => self.expectations.expect_creations(key, n, now),
            Effect::CreationsFailed(n) => (0..n).for_each(|_| self.expectations.creation_observed(key)),
            Effect::ExpectDeletions(objects) => self.expectations.expect_deletions(key, objects, now),
            Effect::ExpectBoth(n, objects) => self.expectations.expect_both(key, n, objects, now),
            Effect::DeletionFailed(object) => self.expectations.deletion_observed(key, &object),
            Effect::Wrote(kind, version) => self.wrote(key, kind, version),
            Effect::RequeueAfter(delay) => self.add_after(key.clone(), delay, ctx.out),
            Effect::Note(what) => {
                let (kind, subject) = C::subject(key);
                ctx.out.note(Note::about(C::AGENT, kind, subject, what));
            }
            Effect::RequeueRateLimited => {
                let delay = self.queue.rate_limit(key, now);
                self.add_after(key.clone(), delay, ctx.out);
            }
        }
    }

    /// Kubernetes: ConsistencyStore.WroteAt.
    fn wrote(&mut self, key: &Key, kind: Kind, version: u64) {
        let versions = self.wrote.entry(key.clone()).or_default();
        match versions.iter_mut().find(|(known, _)| *known == kind) {
            Some((_, newest)) => *newest = version.max(*newest),
            None => versions.push((kind, version)),
        }
    }
}

pub(super) fn synced(caches: &Caches, kind: Kind) -> bool {
    caches.informer(kind).is_some_and(|informer| informer.synced())
}

/// Draws the simulated computing time before a request.
pub(super) fn draw(
    setup: &Setup,
    purpose: &str,
    agent: &str,
    object: impl FnOnce() -> String,
    counter: u64,
) -> Duration {
    let latency = if purpose == "work" { &setup.profile.controller_work } else { &setup.profile.controller_call };
    latency.fixed().unwrap_or_else(|| setup.draw(latency, agent, purpose, &object(), counter))
}
