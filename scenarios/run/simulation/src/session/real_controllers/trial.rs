//! A run of a workload against a real controller, with at most one fault.
//!
//! A kubectl command starts only when the controller is quiet and the cluster is calm, so that the end does not depend
//! on the speed of the machine. A command that writes is a step.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::Ordering;

use inputs::real_controllers::{ControllerFault, StepFault, Trial, Write};
use wavetank_engine::World;
use wavetank_engine::kernel::{Duration, Instant};
use wavetank_engine::objects::{Kind, Object, json};
use wavetank_engine::process::Process;
use wavetank_engine::protocol::request::{Request, Verb};

use super::requests::RIVAL_ANNOTATION;
use super::{FinalObject, RealController, SECOND, SKIP, Setback, Step, Supervisor, TrialRecord};
use crate::session::process::Program;
use crate::session::{Nanos, ProcessId};

/// The virtual time without a change after which the cluster is calm: before a command, and at the end, where the grace
/// period of a pod has to pass.
const CALM: Nanos = 5 * SECOND;
const FINAL_CALM: Nanos = 35 * SECOND;
/// A cluster with a crashing pod never gets calm, so that is awaited only for this long after a command.
const MAX_UNREST: Nanos = 120 * SECOND;
/// How long the fault of a step lasts after its last write. `kubectl delete` may wait for the controller.
const STEP_FAULT: Nanos = SECOND;
/// The longest time for which a controller works with a stale cache, and that of a step.
const MAX_STALE: Nanos = 3 * SECOND;
const MAX_STEP: Nanos = 600 * SECOND;
/// Before later steps the objects are not kept, so that a long workload does not fill the memory.
const MAX_COMPARED_STEPS: usize = 20;
/// Time between two looks at the threads of a controller.
const LOOK: Nanos = SECOND / 50;
/// After this silence, a controller is taken to sleep.
const ASLEEP: Nanos = SECOND / 2;

pub(super) struct RunningTrial {
    trial: Trial,
    setback: Option<Setback>,
    /// The commands that wait, each with its timer and its start-up time.
    waiting: VecDeque<(ProcessId, u64, Duration)>,
    /// The commands that have started, and when.
    released: Vec<(ProcessId, Nanos)>,
    steps: Vec<RunningStep>,
    /// When the fault that lasts for a step ends, at the latest.
    fault_end: Option<Nanos>,
    /// The real time that a patient trial still waits, and whether it has done so after its fault.
    patience: Nanos,
    has_waited: bool,
    /// The real time since the controller was last quiet, and since the last look at its threads.
    unrest: Nanos,
    unseen: Nanos,
    is_settled: bool,
    calm: Nanos,
    /// The last change of an object, and the start of the last command.
    changed: Instant,
    commanded: Instant,
    revision: u64,
    /// For each key of etcd, the UID of its latest object and the number of creations.
    creations: BTreeMap<String, (String, usize)>,
}

struct RunningStep {
    process: ProcessId,
    began: Nanos,
    /// The number of its latest write, and the revision after that.
    request: u64,
    revision: u64,
}

fn read_uid(object: &Object) -> String {
    format!("{:?}", object.meta().uid)
}

impl RunningTrial {
    pub fn new(trial: Trial, world: &World) -> Self {
        let mut creations = BTreeMap::new();
        world.each_stored(&mut |key, object, _| {
            creations.insert(key.to_owned(), (read_uid(object), 0));
        });
        RunningTrial {
            trial,
            setback: None,
            waiting: VecDeque::new(),
            released: Vec::new(),
            steps: Vec::new(),
            fault_end: None,
            patience: 0,
            has_waited: false,
            unrest: 0,
            unseen: 0,
            is_settled: false,
            calm: CALM,
            changed: world.now(),
            commanded: world.now(),
            revision: world.revision(),
            creations,
        }
    }

    pub fn arm(&self, controller: &mut RealController) {
        match &self.trial.fault {
            Some(ControllerFault::AtWrite(write, fault)) => controller.armed.push((write.clone(), *fault, None)),
            Some(ControllerFault::AtRead(read)) => controller.record.reads.armed = Some(read.clone()),
            Some(ControllerFault::AtStep(..)) | None => {}
        }
    }

    pub fn give_up(&mut self, setback: Setback) {
        self.setback.get_or_insert(setback);
    }

    /// Whether time has to follow the clock, because a controller may be at work.
    pub fn needs_clock(&self, all: &[RealController]) -> bool {
        let mut running = all.iter().filter(|it| it.life.as_ref().is_some_and(|life| !life.is_suspended));
        running.any(|it| self.patience > 0 || !it.quiet.is_reached(self.trial.times, it.count_watches()))
    }

    /// Whether nothing happens except that real time passes.
    pub fn is_waiting(&self, all: &[RealController]) -> bool {
        self.needs_clock(all) && all.iter().all(RealController::is_asleep)
    }

    fn disturb(&mut self, now: Instant) {
        (self.changed, self.commanded, self.is_settled) = (now, now, false);
    }

    fn list_objects(&self, world: &World) -> Vec<FinalObject> {
        let mut objects = Vec::new();
        let added = world.discovery();
        world.each_stored(&mut |key, object, _| {
            let kind = object.kind();
            if !Write::is_routine(kind.plural()) {
                let creations = self.creations.get(key).map_or(0, |(_, count)| *count);
                let mut content = json::to_json(object);
                if let Some(annotations) = content["metadata"]["annotations"].as_object_mut() {
                    annotations.remove(RIVAL_ANNOTATION);
                }
                let is_custom = added.iter().any(|added| added.kind == kind);
                objects.push(FinalObject { resource: kind.plural(), is_custom, creations, content });
            }
        });
        objects
    }

    fn follow_changes(&mut self, world: &World, all: &mut [RealController]) {
        world.each_change(std::mem::replace(&mut self.revision, world.revision()), &mut |key, object| {
            if object.is_some_and(|object| matches!(object.kind(), Kind::Lease | Kind::Node)) {
                return;
            }
            self.changed = world.now();
            let Some(object) = object else { return };
            for controller in all.iter_mut().filter(|it| it.record.reads.polls(object.kind().plural())) {
                controller.quiet.see_news();
            }
            let uid = read_uid(object);
            let known = self.creations.entry(key.to_owned()).or_default();
            if known.0 != uid {
                *known = (uid, known.1 + 1);
            }
        });
    }
}

impl RealController {
    fn is_asleep(&self) -> bool {
        let is_silent = self.quiet.has_asked && self.quiet.silence >= ASLEEP;
        self.life.as_ref().is_none_or(|life| is_silent && !life.open.values().any(|open| open.is_awaited()))
    }

    /// Whether a restart or late events will give it more work.
    fn has_work_ahead(&self) -> bool {
        let lags = self.hold.is_none() && self.life.as_ref().is_some_and(|life| !life.lags.is_empty());
        lags || self.restarts.due.is_some()
    }

    fn count_watches(&self) -> usize {
        self.life.iter().flat_map(|life| life.open.values()).filter(|open| open.is_watch).count()
    }
}

impl Supervisor<'_> {
    /// Whether this is a trial in which the controller or the cluster is still at work.
    pub fn is_trial_unsettled(&self) -> bool {
        let trial = self.session.real_controllers.state.as_ref().and_then(|state| state.trial.as_ref());
        trial.is_some_and(|trial| !trial.is_settled && trial.setback.is_none())
    }

    /// After the workload: lets the controller recover, carries out a fault that comes last, and kills the controller.
    /// `None` if no real controller has been started.
    pub fn finish_trial(&mut self) -> Option<TrialRecord> {
        self.start_given_controller();
        self.settle_trial(|_, _, _| {});
        self.settle_trial(Self::end_trial_fault);
        self.settle_trial(|supervisor, trial, controller| {
            let Some(ControllerFault::AtStep(step, StepFault::Stale)) = trial.trial.fault else { return };
            let Some(revision) = trial.steps.get(step - 1).map(|step| step.revision) else { return };
            supervisor.begin_hold(controller, Some(revision));
            let description = format!("the controller restarts, and its first lists show the state after step {step}");
            controller.record.begin_fault(supervisor.session.now(), &description);
            trial.fault_end = Some(supervisor.session.now() + MAX_STALE);
        });
        self.settle_trial(|_, trial, controller| {
            trial.calm = FINAL_CALM;
            trial.patience = if trial.trial.is_patient { trial.trial.times.retry } else { 0 };
            if trial.has_waited {
                // If nothing has happened since the wait after the fault, that wait counts.
                trial.patience = trial.patience.saturating_sub(controller.quiet.silence);
            }
        });

        let mut state = self.session.real_controllers.state.take()?;
        let trial = state.trial.take()?;
        let first =
            state.all.first_mut().map(|it| TrialRecord { process: it.name.clone(), ..std::mem::take(&mut it.record) });
        let mut record = first.or_else(|| trial.setback.is_some().then(TrialRecord::default))?;
        record.steps = trial.steps.iter().map(|step| self.describe_command(step.process, step.began)).collect();
        let reads = trial.released.iter().filter(|(process, _)| trial.steps.iter().all(|it| it.process != *process));
        let reads = reads.map(|(process, began)| self.describe_command(*process, *began));
        record.failed_reads = reads.filter(|read| read.error.is_some()).collect();
        record.objects = trial.list_objects(&self.session.world);
        Some(TrialRecord { setback: trial.setback, ..record })
    }

    fn describe_command(&self, process: ProcessId, began: Nanos) -> Step {
        let running = &self.session.processes[&process];
        let error = match &running.exit {
            Some(exit) if exit.code == 0 => None,
            Some(exit) if !exit.stderr.trim().is_empty() => Some(exit.stderr.trim().to_owned()),
            _ => Some("it does not end".to_owned()),
        };
        Step { line: running.line.to_string(), began, error }
    }

    /// Does something to the first controller, and lets time pass until all is settled.
    fn settle_trial(&mut self, first: impl FnOnce(&mut Self, &mut RunningTrial, &mut RealController)) {
        self.with_trial(|supervisor, trial, controller| {
            first(supervisor, trial, controller);
            trial.disturb(supervisor.session.world.now());
        });
        while self.is_trial_unsettled() && !self.session.is_interrupted() {
            self.session.run_until(self.session.now() + SKIP);
        }
    }

    fn with_trial(&mut self, work: impl FnOnce(&mut Self, &mut RunningTrial, &mut RealController)) {
        self.with_real_controllers(|supervisor, state| {
            let trial = state.trial.as_mut().filter(|trial| trial.setback.is_none());
            if let Some((trial, controller)) = trial.zip(state.all.first_mut()) {
                work(supervisor, trial, controller);
            }
        });
    }

    /// Keeps a kubectl command from starting; false if this is no trial.
    pub(in crate::session) fn hold_command(&mut self, process: ProcessId, timer: u64, wait: Duration) -> bool {
        let is_kubectl = matches!(self.session.processes[&process].program, Program::Kubectl(_));
        let is_installer = process.0 <= self.session.installers;
        if !is_kubectl || is_installer || self.session.files().controllers().is_none_or(|permit| permit.trial.is_none())
        {
            return false;
        }

        self.start_given_controller();
        let trial = self.session.real_controllers.state.as_mut().and_then(|state| state.trial.as_mut());
        trial.map(|trial| trial.waiting.push_back((process, timer, wait))).is_some()
    }

    /// The first write of a command begins a step, and the fault that is aimed at it.
    pub(in crate::session) fn see_request_of_command(&mut self, process: ProcessId, request: &Request) {
        if matches!(request.verb, Verb::Get | Verb::List | Verb::Watch) || Write::is_routine(request.kind.plural()) {
            return;
        }
        self.with_trial(|supervisor, trial, controller| {
            let now = supervisor.session.now();
            controller.record.resources.insert(request.kind.plural().to_owned());
            trial.disturb(supervisor.session.world.now());
            if trial.steps.iter().all(|step| step.process != process) {
                trial.steps.push(RunningStep {
                    process,
                    began: now,
                    request: 0,
                    revision: supervisor.session.world.revision(),
                });
                if trial.steps.len() <= MAX_COMPARED_STEPS && !controller.record.has_active_fault() {
                    controller
                        .record
                        .before_steps
                        .insert(trial.steps.len(), trial.list_objects(&supervisor.session.world));
                }
                controller.record.reads.step = trial.steps.len();
                supervisor.begin_step_fault(trial, controller);
            }
            trial.steps.iter_mut().filter(|step| step.process == process).for_each(|it| it.request = request.number);
            if controller.record.has_active_fault() {
                trial.fault_end = Some(now + STEP_FAULT);
            }
        });
    }

    pub(in crate::session) fn see_reply_to_command(&mut self, number: u64) {
        let Some(state) = &mut self.session.real_controllers.state else { return };
        let Some(trial) = &mut state.trial else { return };
        let Some(step) = trial.steps.iter_mut().rfind(|step| step.request == number) else { return };
        step.revision = self.session.world.revision();

        // A controller that polls gets no event, and needs time to notice the step.
        trial.unrest = 0;
        // On a busy machine a controller can look quiet before it has finished. No fault is to be blamed for that.
        if trial.trial.is_patient && trial.trial.fault.is_some() {
            trial.patience = trial.trial.times.retry;
        }
        for controller in &mut state.all {
            controller.quiet.see_news();
        }
    }

    fn begin_step_fault(&mut self, trial: &RunningTrial, controller: &mut RealController) {
        let description = match trial.trial.fault {
            Some(ControllerFault::AtStep(step, StepFault::Down)) if step == trial.steps.len() => {
                self.end_life(controller);
                self.session.world.kill(Process::Custom(controller.number));
                "the controller is killed"
            }
            Some(ControllerFault::AtStep(step, StepFault::Expire)) if step == trial.steps.len() => {
                self.begin_hold(controller, None);
                "the watches are held"
            }
            _ => return,
        };
        controller.record.begin_fault(self.session.now(), description);
    }

    fn end_trial_fault(&mut self, trial: &mut RunningTrial, controller: &mut RealController) {
        trial.fault_end = None;
        controller.record.end_fault(self.session.now());
        if let Some(hold) = &controller.hold {
            self.session.end_faults(&[hold.fault]);
        }
        // This fails if the controller runs.
        let _ = self.session.restart(&controller.name);
        trial.disturb(self.session.world.now());
    }

    /// `interval` is the real time since the last call.
    pub(super) fn advance_trial(
        &mut self,
        trial: &mut RunningTrial,
        all: &mut [RealController],
        (is_starting, interval): (bool, Nanos),
    ) {
        trial.follow_changes(&self.session.world, all);
        self.follow_silence(trial, all, interval);
        if trial.setback.is_some() {
            for controller in all.iter_mut() {
                controller.restarts.due = None;
                self.session.world.kill(Process::Custom(controller.number));
            }
        } else if let Some(controller) = all.first_mut() {
            self.follow_fault(trial, controller);
        }
        let overdue =
            trial.steps.iter().filter(|step| self.session.now() > step.began + MAX_STEP).map(|step| step.process);
        overdue.collect::<Vec<_>>().into_iter().for_each(|process| self.session.kill(process));

        let now = self.session.world.now();
        let is_calm =
            now.since(trial.changed).as_nanos() >= trial.calm || now.since(trial.commanded).as_nanos() >= MAX_UNREST;
        let expects_more = is_starting || trial.fault_end.is_some() || all.iter().any(RealController::has_work_ahead);
        trial.trial.is_waiting.store(trial.is_waiting(all), Ordering::Relaxed);
        trial.is_settled = is_calm && !expects_more && !trial.needs_clock(all);
        if (trial.is_settled || trial.setback.is_some())
            && let Some((process, timer, wait)) = trial.waiting.pop_front()
        {
            self.session.timers.insert((now + wait, process, timer));
            trial.released.push((process, self.session.now()));
            trial.disturb(now);
        }
    }

    fn follow_silence(&mut self, trial: &mut RunningTrial, all: &mut [RealController], interval: Nanos) {
        let times = trial.trial.times;
        let limit = times.settle.max(times.quiet.max(times.retry) * 2);
        trial.unseen += interval;
        if trial.unseen < LOOK {
            return;
        }

        let passed = std::mem::take(&mut trial.unseen);
        let mut are_quiet = true;
        let mut are_idle = true;
        for controller in all.iter_mut() {
            let watches = controller.count_watches();
            let Some(life) = controller.life.as_mut().filter(|life| !life.is_suspended) else { continue };
            // A controller that is cut off waits for the script to heal the network.
            let link = (Process::Custom(controller.number).endpoint(), Process::ApiServer(0).endpoint());
            let awaits = life.open.values().any(|open| open.is_awaited());
            if (!awaits || self.session.world.unhealthy_links().contains(&link)) && !life.process().is_busy() {
                controller.quiet.silence += passed;
            } else {
                are_idle = false;
            }

            let is_quiet = controller.quiet.is_reached(times, watches);
            if is_quiet {
                controller.quiet.accept(watches);
                controller.restarts.see_recovery();
            } else if trial.unrest >= limit {
                let setback = if controller.quiet.has_asked { Setback::Unsettled } else { Setback::Silent };
                trial.give_up(setback(limit));
            }
            are_quiet &= is_quiet;
        }
        // A controller that loads slowly on a busy machine gets as much time to retry as any other.
        trial.patience = trial.patience.saturating_sub(if are_idle { passed } else { 0 });
        trial.unrest = if are_quiet { 0 } else { trial.unrest + passed };
    }

    fn follow_fault(&mut self, trial: &mut RunningTrial, controller: &mut RealController) {
        let now = self.session.now();
        if matches!(trial.trial.fault, Some(ControllerFault::AtStep(_, StepFault::Stale))) && trial.fault_end.is_some()
        {
            let watches = controller.count_watches();
            if controller.restarts.due.is_some() {
                // The next process gets current lists. Otherwise the fault would never end.
                trial.fault_end = Some(now);
            } else if watches == 0 && !controller.quiet.is_reached(trial.trial.times, watches) {
                // The time in which the controller loads does not count.
                trial.fault_end = Some(now + MAX_STALE);
            } else if controller.quiet.is_reached(trial.trial.times, watches) {
                trial.fault_end = Some(now);
            }
        }
        if trial.fault_end.is_some_and(|end| end <= now) {
            self.end_trial_fault(trial, controller);
        }

        let is_over = controller.record.fault_period.is_some() && !controller.record.has_active_fault();
        if is_over
            && !controller.has_work_ahead()
            && trial.trial.is_patient
            && !std::mem::replace(&mut trial.has_waited, true)
        {
            trial.patience = trial.trial.times.retry;
        }
    }
}
