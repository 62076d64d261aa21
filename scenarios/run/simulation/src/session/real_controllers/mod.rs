//! Real controllers as processes of the cluster.
//!
//! The engine has a process `controller/NAME` for each, which faults reach as they reach any other. At short intervals
//! the session makes the real program follow that process, and passes requests and answers between the two.
//!
//! * `requests` – the requests of a controller, and their faults; `reads` – the count of its reads.
//! * `restarts` – the back-off of a controller that exits.
//! * `quiet` – whether a controller has finished its work.
//! * `trial` – a run of `explore`; `record` – its result.

mod quiet;
mod reads;
mod record;
mod requests;
mod restarts;
mod trial;

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, PoisonError};

use diagnostics::Diagnostic;
use inputs::real_controllers::{Controller, Permit, Process as RealProcess, WriteFault, WriteName};
use inputs::real_programs::Action;
use wavetank_engine::assumption::AssumptionKind;
use wavetank_engine::custom::CustomSpec;
use wavetank_engine::kernel::Duration;
use wavetank_engine::objects::Kind;
use wavetank_engine::process::Process;

use self::quiet::Quiet;
pub use self::record::{FinalObject, Setback, Step, StoredWrite, TrialRecord};
use self::requests::{Hold, Lag, Open};
use self::restarts::Restarts;
use self::trial::RunningTrial;
use super::callers::CALLERS;
use super::{CallId, Nanos, ProcessId, Session, real_programs};

/// The number of the timer. No program has it as its key.
pub(super) const TIMER: CallId = real_programs::NUMBERS.start;
const SECOND: Nanos = 1_000_000_000;
/// The intervals while time follows the clock, and while it does not or a trial only waits.
const TICK: Nanos = SECOND / 200;
const SKIP: Nanos = SECOND / 20;
/// A larger difference between the cluster's clock and the real one is reported.
const MAX_CLOCK_DIFFERENCE: Nanos = 60 * SECOND;
/// Limit on what is kept of a controller's output. [bytes]
const MAX_OUTPUT: usize = 1 << 20;

/// A fork has none, because a real process cannot be copied.
#[derive(Default)]
pub(super) struct RealControllers {
    state: Option<Box<State>>,
    is_prepared: bool,
}

impl Clone for RealControllers {
    fn clone(&self) -> Self {
        RealControllers { state: None, is_prepared: self.is_prepared }
    }
}

struct State {
    permit: Arc<Permit>,
    all: Vec<RealController>,
    /// The controller of the command line, until it has started.
    given: Option<Given>,
    trial: Option<RunningTrial>,
    /// The names of the controllers, with the lines that have not been shown yet.
    lines: Vec<(String, String)>,
}

struct Given {
    controller: Controller,
    setup: VecDeque<(String, String)>,
    /// The command that applies the first of `setup`.
    command: Option<ProcessId>,
    /// A CustomResourceDefinition needs a moment until it is served.
    not_before: Nanos,
}

struct RealController {
    controller: Controller,
    /// `controller/NAME`
    name: String,
    number: u8,
    life: Option<Life>,
    /// The faults that wait for their writes. Those of a script have a number, by which the script can end them.
    armed: Vec<(WriteName, WriteFault, Option<u64>)>,
    /// The number of the latest long crash that has happened.
    long_crash: Option<u64>,
    hold: Option<Hold>,
    quiet: Quiet,
    restarts: Restarts,
    /// Whether one of its processes has sent a request.
    has_worked: bool,
    /// The beginning of a line of its output.
    partial: String,
    record: TrialRecord,
}

/// One process of a controller.
struct Life {
    key: CallId,
    /// That of the engine's process when this one started.
    endings: u32,
    /// The lock only lets threads share a session.
    process: Mutex<Box<dyn RealProcess>>,
    open: BTreeMap<u32, Open>,
    is_suspended: bool,
    /// By resource.
    lags: BTreeMap<String, Lag>,
}

#[derive(Debug, thiserror::Error)]
#[error("{}", self.diagnostic())]
pub enum ControllerError {
    NotAllowed(String),
    NoCommand,
    NotStarted(String, std::io::Error),
    Unknown(String),
    InFork,
    /// The cluster has refused it.
    Refused(String),
}

impl ControllerError {
    pub fn diagnostic(&self) -> Diagnostic {
        match self {
            ControllerError::NotAllowed(program) => {
                Diagnostic::new(format!("the script may not start the program `{program}`")).with_plain_hint(format!(
                    "only `run`, `serve` and `explore` start real controllers; if you trust the script, use one of \
                     them with --allow-controller {program}"
                ))
            }
            ControllerError::NoCommand => Diagnostic::new("the command of the controller is empty"),
            ControllerError::NotStarted(program, why) => Diagnostic::new(format!("cannot run `{program}`: {why}")),
            ControllerError::Unknown(name) => Diagnostic::new(format!("`{name}` is not a real controller"))
                .with_plain_hint("start one with real_controller(name, command)"),
            ControllerError::InFork => Diagnostic::new(
                "a real controller cannot be started in a copy of a cluster that already has real controllers",
            ),
            ControllerError::Refused(why) => Diagnostic::new(why),
        }
    }
}

impl Life {
    fn process(&mut self) -> &mut Box<dyn RealProcess> {
        self.process.get_mut().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Session {
    /// Whether the cluster has a real controller, which a copy of it would lack.
    pub fn has_real_controllers(&self) -> bool {
        self.real_controllers.state.as_ref().is_some_and(|state| !state.all.is_empty())
    }
}

/// Starts the real controllers of a session, passes their requests on, and carries out their faults.
pub struct Supervisor<'a> {
    session: &'a mut Session,
}

impl<'a> Supervisor<'a> {
    pub fn of(session: &'a mut Session) -> Self {
        Supervisor { session }
    }

    /// Starts the controller of a script; returns the name of its process.
    pub fn start_real_controller(&mut self, controller: Controller) -> Result<String, ControllerError> {
        let program = controller.words.first().ok_or(ControllerError::NoCommand)?;
        if !self.session.files().controllers().is_some_and(|permit| permit.programs.contains(program)) {
            return Err(ControllerError::NotAllowed(program.clone()));
        }
        self.prepare_real_controllers();
        self.with_real_controllers(|supervisor, state| supervisor.add_real_controller(state, controller))
            .unwrap_or(Err(ControllerError::InFork))
    }

    /// Applies the manifests of the command line and starts its controller, once, as time passes.
    pub fn start_given_controller(&mut self) {
        self.prepare_real_controllers();
        let Some(state) = &mut self.session.real_controllers.state else { return };
        if let Some(controller) = Arc::make_mut(&mut state.permit).given.take() {
            let setup = state.permit.setup.iter().cloned().collect();
            state.given = Some(Given { controller, setup, command: None, not_before: 0 });
        }
    }

    /// Kills all real controllers.
    pub fn stop_real_controllers(&mut self) {
        self.session.real_controllers.state = None;
    }

    /// Takes the lines that real controllers have printed, each with the name of its process.
    pub fn take_controller_output(&mut self) -> Vec<(String, String)> {
        self.session.real_controllers.state.as_mut().map_or_else(Vec::new, |state| std::mem::take(&mut state.lines))
    }

    fn prepare_real_controllers(&mut self) {
        let Some(permit) =
            self.session.files().controllers().filter(|_| !self.session.real_controllers.is_prepared).cloned()
        else {
            return;
        };
        self.session.real_controllers.is_prepared = true;
        let trial = permit.trial.clone().map(|trial| RunningTrial::new(trial, &self.session.world));
        self.session.real_controllers.state =
            Some(State { permit, all: Vec::new(), given: None, trial, lines: Vec::new() }.into());
        self.session.timers.insert((self.session.world.now(), CALLERS, TIMER));
    }

    /// Meanwhile the session has no real controllers, so a trial does not see the commands that start in `work`.
    fn with_real_controllers<T>(&mut self, work: impl FnOnce(&mut Self, &mut State) -> T) -> Option<T> {
        let mut state = self.session.real_controllers.state.take()?;
        let result = work(self, &mut state);
        self.session.real_controllers.state = Some(state);
        Some(result)
    }

    fn with_real_controller<T>(
        &mut self,
        name: &str,
        work: impl FnOnce(&mut Self, &mut RealController) -> Result<T, ControllerError>,
    ) -> Result<T, ControllerError> {
        let found = self.with_real_controllers(|supervisor, state| {
            state.all.iter_mut().find(|it| it.name == name).map(|controller| work(supervisor, controller))
        });
        found.flatten().unwrap_or_else(|| Err(ControllerError::Unknown(name.to_owned())))
    }

    fn add_real_controller(&mut self, state: &mut State, controller: Controller) -> Result<String, ControllerError> {
        crate::spec::controllers::process_name("controller", &controller.name).map_err(ControllerError::Refused)?;
        let number = self.session.world.custom_controllers().len() as u8;
        let spec = CustomSpec { watches: Vec::new(), ..CustomSpec::of(&controller.name, Kind::Pod) };
        self.session.world.add_controller(spec, 1).map_err(ControllerError::Refused)?;
        self.session.world.supervise(Process::Custom(number), false);

        let name = format!("controller/{}", controller.name);
        let mut added = RealController {
            controller,
            name,
            number,
            life: None,
            hold: None,
            armed: Vec::new(),
            long_crash: None,
            quiet: Quiet::default(),
            partial: String::new(),
            record: TrialRecord::default(),
            restarts: Restarts::default(),
            has_worked: false,
        };
        if let Some(trial) = state.trial.as_ref().filter(|_| state.all.is_empty()) {
            trial.arm(&mut added);
        }
        self.follow_process(&state.permit, &mut added)?;
        let name = added.name.clone();
        state.all.push(added);
        Ok(name)
    }

    pub(super) fn wake_real_controllers(&mut self) {
        self.with_real_controllers(|supervisor, state| {
            if let Err(setback) = supervisor.advance_given(state) {
                state.given = None;
                state.report(0, setback);
            }

            let is_paced = state.trial.as_ref().is_none_or(|trial| trial.needs_clock(&state.all));
            let interval = if is_paced && !supervisor.session.callers.is_served() { state.choose_tick() } else { 0 };
            for place in 0..state.all.len() {
                if let Err(setback) = supervisor.advance_controller(state, place, interval) {
                    supervisor.end_life(&mut state.all[place]);
                    supervisor.session.world.kill(Process::Custom(state.all[place].number));
                    state.report(place, setback);
                }
            }

            let mut is_paced = true;
            if let Some(trial) = &mut state.trial {
                supervisor.advance_trial(trial, &mut state.all, (state.given.is_some(), interval));
                is_paced = trial.needs_clock(&state.all);
            }
            let next = supervisor.session.world.now()
                + Duration::from_nanos(if is_paced { state.choose_tick() } else { SKIP });
            supervisor.session.timers.insert((next, CALLERS, TIMER));
        });
    }

    fn advance_given(&mut self, state: &mut State) -> Result<(), Setback> {
        let Some(given) = &mut state.given else { return Ok(()) };
        if let Some(command) = given.command {
            self.session.output.retain(|output| output.process != command);
            let Some(exit) = self.session.poll(command) else { return Ok(()) };
            let (file, _) = given.setup.pop_front().expect("the command has applied a manifest");
            if exit.code != 0 {
                return Err(Setback::Setup { file, error: exit.stderr.trim().to_owned() });
            }
            (given.command, given.not_before) = (None, self.session.now() + SECOND);
        }
        if self.session.now() < given.not_before {
            return Ok(());
        }

        if let Some((_, manifest)) = given.setup.front() {
            // A large CustomResourceDefinition does not fit into the annotation of a plain `apply`.
            let words = ["apply", "--server-side", "-f", "-"].map(str::to_owned);
            given.command = Some(self.session.start_kubectl(words.into(), Some(manifest.clone())));
            return Ok(());
        }
        let controller = given.controller.clone();
        state.given = None;
        self.add_real_controller(state, controller).map(drop).map_err(|error| Setback::NotStarted(error.to_string()))
    }

    /// Kills, starts, stops or continues the program, as has happened to the engine's process.
    fn follow_process(&mut self, permit: &Permit, controller: &mut RealController) -> Result<(), ControllerError> {
        let process = Process::Custom(controller.number);
        let endings = self.session.world.count_endings(process);
        if controller.life.as_ref().is_some_and(|life| life.endings != endings) {
            self.end_life(controller);
        }

        if controller.life.is_none() && self.session.world.is_running(process) {
            let started = permit.launcher.launch(&controller.controller);
            let started =
                started.map_err(|why| ControllerError::NotStarted(controller.controller.words[0].clone(), why))?;
            controller.life = Some(Life {
                key: self.session.take_program_key(),
                endings,
                process: Mutex::new(started),
                open: BTreeMap::new(),
                is_suspended: false,
                lags: BTreeMap::new(),
            });
            controller.quiet.see_start();
            controller.restarts.see_start(self.session.now());
            controller.record.log(self.session.now(), "the controller starts".to_owned());
        }

        if controller.life.is_some() {
            self.compare_clocks(permit, &controller.name);
        }

        let hangs = self.session.world.is_hanging(process);
        if let Some(life) = controller.life.as_mut().filter(|life| life.is_suspended != hangs) {
            life.is_suspended = hangs;
            life.process().suspend(hangs);
        }
        Ok(())
    }

    /// The report has no figure, because that would differ from run to run.
    fn compare_clocks(&mut self, permit: &Permit, name: &str) {
        let world = &mut self.session.world;
        let ahead = super::wall(world, world.now()).saturating_sub((permit.read_clock)());
        if ahead.unsigned_abs() > MAX_CLOCK_DIFFERENCE {
            let direction = if ahead > 0 { "ahead of" } else { "behind" };
            world.report_assumption(AssumptionKind::ControllerClock.about(name.to_owned()).detail(direction));
        }
    }

    fn end_life(&mut self, controller: &mut RealController) {
        let Some(life) = controller.life.take() else { return };
        life.open.keys().for_each(|id| self.session.hang_up(life.key + CallId::from(*id)));
        self.session.callers.take_for_program(life.key);
        controller.hold.iter_mut().for_each(Hold::forget_events);
    }

    fn advance_controller(&mut self, state: &mut State, place: usize, interval: Nanos) -> Result<(), Setback> {
        let controller = &mut state.all[place];
        if controller.restarts.due.take_if(|due| *due <= self.session.now()).is_some() {
            self.session.world.start(Process::Custom(controller.number));
        }
        self.follow_process(&state.permit, controller).map_err(|error| Setback::NotStarted(error.to_string()))?;
        self.pass_answers_to(controller)?;
        let Some(life) = &mut controller.life else { return Ok(()) };

        // The server itself answers a request for a resource that does not exist.
        let actions = life.process().poll(interval, &mut || {
            controller.quiet.has_asked = true;
            controller.has_worked = true;
            self.session.world.has_answering_api_server().then(|| self.session.kinds())
        });
        let key = life.key;
        for action in actions {
            match action {
                Action::Request(request) => self.take_request(controller, request),
                Action::Send { id, data } => self.session.input(key + CallId::from(id), data.map(|data| data.0)),
                Action::HangUp { id } => {
                    controller.life.iter_mut().for_each(|life| drop(life.open.remove(&id)));
                    self.session.hang_up(key + CallId::from(id));
                }
                Action::Stdout(data) | Action::Stderr(data) => {
                    let text = String::from_utf8_lossy(&data.0);
                    if state.trial.is_some() {
                        controller.record.add_output(&text, MAX_OUTPUT);
                    } else {
                        controller.take_lines(&text, &mut state.lines);
                    }
                }
                // A program that has never reached the cluster is a wrong command, which no restart fixes.
                Action::Exit(code) if !controller.has_worked => return Err(Setback::Exited(code)),
                Action::Exit(code) => {
                    self.end_life(controller);
                    self.session.world.kill(Process::Custom(controller.number));
                    return state.plan_restart(place, code, self.session.now());
                }
                other => panic!("{other:?} is nothing that a controller does"),
            }
        }
        Ok(())
    }
}

impl State {
    fn choose_tick(&self) -> Nanos {
        if self.trial.as_ref().is_some_and(|trial| trial.is_waiting(&self.all)) { SKIP } else { TICK }
    }

    fn plan_restart(&mut self, place: usize, code: i32, now: Nanos) -> Result<(), Setback> {
        let controller = &mut self.all[place];
        let delay = controller.restarts.see_exit(now);
        let exit = Setback::Exited(code);
        controller.record.exits += 1;
        controller.record.log(now, exit.to_string());
        if self.trial.is_none() {
            let when = if delay == 0 { "now".to_owned() } else { format!("in {}", crate::duration::text(delay)) };
            self.lines.push((controller.name.clone(), format!("{exit}, and starts again {when}")));
        } else if controller.restarts.is_crash_loop() {
            return Err(Setback::CrashLoop(code));
        }
        Ok(())
    }

    /// A trial ends with a setback; any other run shows it and goes on.
    fn report(&mut self, place: usize, setback: Setback) {
        match &mut self.trial {
            Some(trial) => trial.give_up(setback),
            None => {
                let name = self.all.get(place).map_or("wavetank", |controller| &controller.name);
                self.lines.push((name.to_owned(), setback.to_string()));
            }
        }
    }
}

impl RealController {
    fn take_lines(&mut self, text: &str, lines: &mut Vec<(String, String)>) {
        self.partial += text;
        let whole = self.partial.rfind('\n').map_or(0, |last| last + 1);
        let end = if self.partial.len() > MAX_OUTPUT { self.partial.len() } else { whole };
        let taken: String = self.partial.drain(..end).collect();
        lines.extend(taken.lines().map(|line| (self.name.clone(), line.to_owned())));
    }
}
