//! Runs the scheduler without the rest of the cluster.
//!
//! It is the same [`Scheduler`], and it gets the same events. This file has the loop, `server` answers its requests in
//! place of the API server, and `jobs` stands for the Job controller and the kubelets: a pod that is bound runs for its
//! duration. The nodes, classes and slices are those of the world, which stands still.

mod jobs;
mod server;

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::api::resource::v1::ResourceClaimSpec;
use protocol::event::{Effects, Event};
use scheduler::config::SchedulerConfiguration;
use scheduler::{Scheduler, SchedulerEvent};
use wavetank_engine::World;
use wavetank_engine::apiserver::ApiServerEvent;
use wavetank_engine::custom::ScriptMessage;
use wavetank_engine::kernel::maps::Lookup;
use wavetank_engine::kernel::out::{Action, RecordId};
use wavetank_engine::kernel::{Duration, Instant, Queue};
use wavetank_engine::objects::{Key, Kind, Object, Uid};
use wavetank_engine::protocol::request::Request;
use wavetank_engine::trace::Note;

use self::jobs::RunningJob;
use super::take_ended_jobs;
use crate::allocation::Meter;
use crate::duration::Nanos;
use crate::session::Session;

#[derive(Clone)]
pub(in crate::session) struct SchedulerAlone {
    scheduler: Scheduler,
    /// The configuration that the scheduler got last. A script's plugin changes the world's configuration, which then
    /// differs from this copy.
    configuration: Arc<SchedulerConfiguration>,
    zero: Instant,
    now: Instant,
    queue: Queue<Due>,
    /// The memory of `Effects`, kept between events.
    buffer: Vec<Action<Event, Note>>,
    pub handled: u64,
    /// A hash of the time, pod and node of every binding, because the world's trace has none of them.
    pub fingerprint: u64,
    /// The resource version of the last write.
    pub version: u64,
    /// The number of the scheduler's watch of each kind.
    watches: BTreeMap<Kind, u64>,
    pods: Lookup<Key, Arc<Object>>,
    claims: Lookup<Key, Arc<Object>>,
    /// The claims of each pod that has any.
    claims_of_pods: Lookup<Uid, Vec<Key>>,
    templates: Lookup<Key, ResourceClaimSpec>,
    jobs: Lookup<Key, RunningJob>,
}

#[derive(Clone)]
enum Due {
    Scheduler(SchedulerEvent),
    Request(Box<Request>),
    /// A pod has run for its duration.
    Success(Key),
    /// The grace period of a preempted pod is over.
    Kill(Key),
    /// A Job's back-off is over.
    Replacement(Key),
}

/// Handles the scheduler's events up to `until`, or until a file has something to do. Returns whether there was one.
///
/// A long queue has hundreds of events between two arrivals, and need not ask the files after each.
pub(in crate::session) fn run_alone(session: &mut Session, until: Nanos, interrupted: &dyn Fn() -> bool) -> bool {
    let until = session.batch.find_next_step().map_or(until, |(at, _)| at.min(until));
    let Some(alone) = &mut session.batch.alone else { return false };
    let meter = &mut session.observer.meter;
    let handled = alone.handled;
    while alone.find_next_event().is_some_and(|at| at <= until)
        && meter.ended_jobs().is_empty()
        && !interrupted()
        && session.watchdog.interrupt.signal().is_none()
    {
        alone.handle_next_event(&session.world, meter);
    }

    let has_handled = alone.handled > handled;
    take_ended_jobs(session);
    has_handled
}

impl SchedulerAlone {
    pub fn new(world: &World, zero: Instant) -> Self {
        let mut spec = world.setup().schedulers[0].clone();
        let configuration = spec.configuration.clone();
        Arc::make_mut(&mut spec.configuration).election.elects = false;
        let mut scheduler = Scheduler::new(0, &spec, world.setup());
        if !world.setup().flags.every_search {
            scheduler.disable_trace();
        }
        scheduler.set_has_device_classes(!world.objects(Kind::DEVICE_CLASS).is_empty());

        let mut alone = SchedulerAlone {
            scheduler,
            configuration,
            zero,
            now: zero,
            queue: Queue::new(None),
            buffer: Vec::new(),
            handled: 0,
            fingerprint: world.trace().fingerprint(),
            version: world.revision(),
            watches: BTreeMap::new(),
            pods: Lookup::default(),
            claims: Lookup::default(),
            claims_of_pods: Lookup::default(),
            templates: Lookup::default(),
            jobs: Lookup::default(),
        };
        // Start the scheduler before it gets any other configuration, because the start reads whether there is an
        // election.
        alone.pass_to_scheduler(SchedulerEvent::Start, world);
        alone
    }

    /// [ns since the script's start]
    pub fn now(&self) -> Nanos {
        self.now.since(self.zero).as_nanos()
    }

    /// No event may be due before `at`.
    pub fn advance_to(&mut self, at: Nanos) {
        self.now = self.now.max(self.zero + Duration::from_nanos(at));
    }

    pub fn find_next_event(&mut self) -> Option<Nanos> {
        Some(self.queue.next_at()?.since(self.zero).as_nanos())
    }

    /// Returns false if there is none.
    pub fn handle_next_event(&mut self, world: &World, meter: &mut Meter) -> bool {
        let Some((at, due)) = self.queue.pop() else { return false };
        assert!(at >= self.now, "time went back from {:?} to {at:?}", self.now);
        self.now = at;
        self.handled += 1;
        match due {
            Due::Scheduler(event) => self.pass_to_scheduler(event, world),
            Due::Request(request) => self.answer_request(*request, world, meter),
            Due::Success(pod) => self.end_pod(&pod, true, meter),
            Due::Kill(pod) => self.end_pod(&pod, false, meter),
            Due::Replacement(job) => self.replace_pods(&job, meter),
        }
        true
    }

    pub fn take_script_messages(&mut self) -> Vec<ScriptMessage> {
        self.scheduler.take_messages()
    }

    pub fn list_pods(&self) -> Vec<Arc<Object>> {
        self.pods.values().cloned().collect()
    }

    fn plan(&mut self, after: Duration, due: Due) {
        self.queue.push(self.now + after, 0, 0, due);
    }

    fn pass_to_scheduler(&mut self, event: SchedulerEvent, world: &World) {
        let configuration = &world.setup().schedulers[0].configuration;
        if !Arc::ptr_eq(configuration, &self.configuration) {
            self.configuration = configuration.clone();
            self.scheduler.reconfigure(configuration.clone());
        }

        let mut out = Effects::new(self.now, RecordId(0), 0, std::mem::take(&mut self.buffer));
        self.scheduler.handle(event, world.setup(), &mut out);
        let mut actions = out.into_actions();
        for action in actions.drain(..) {
            match action {
                Action::Note { .. } => {}
                // The delay is that of the scheduler's own rate limit.
                Action::Send { delay, event: Event::ApiServer(_, ApiServerEvent::Request(request)), .. } => {
                    self.plan(delay, Due::Request(request));
                }
                Action::Timer { at, event: Event::Scheduler(_, event), .. } => {
                    self.plan(at.since(self.now), Due::Scheduler(event));
                }
                other => unreachable!("the scheduler only sends requests and sets timers, not {other:?}"),
            }
        }
        self.buffer = actions;
    }
}
