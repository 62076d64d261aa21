//! A cluster that real clients talk to: its time follows the wall clock, and their requests arrive as they come.
//!
//! This is the only place where a run depends on a clock. What it depends on is recorded: each request with its virtual
//! arrival, so that the recording, a script, gives the same bytes again.

mod control;
mod crashes;
mod etcd;
mod pace;
mod plans;
mod programs;
mod recording;
mod save;
mod show;
mod streams;
mod warnings;
mod webhooks;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::Duration;

use api::{Answer, ApiVerb};
use https::{Kinds, Message};
pub use script::recorded::{Setting, options};
use script::{Interrupt, Plans, Run};
use simulation::assumptions::Assumptions;
use simulation::session::real_controllers::Supervisor;
use simulation::session::{CallId, Nanos, Session};
use tokio::sync::mpsc::Sender;
use tokio::sync::mpsc::error::TrySendError;
use tokio::sync::oneshot;
use wavetank_engine::objects::Kind;
use wavetank_engine::process::Process;

pub use self::control::ORDERS;
use self::crashes::Crashes;
pub use self::pace::{Pace, Speed};
pub use self::programs::Controllers;
pub use self::programs::Programs;
pub use self::recording::Recording;
use self::warnings::Warnings;
use self::webhooks::Webhooks;

/// Wall time after which a busy simulation looks for requests.
const SLICE: Duration = Duration::from_millis(5);
/// Longest wait for a request: then the end is looked for.
const TICK: Duration = Duration::from_millis(100);
/// Steps between two looks at the clock.
const STEPS: u32 = 64;
/// Virtual time that a request may take while the cluster is paused.
const FOR_REQUEST: Nanos = 1_000_000_000;
/// The same for one whose end is not awaited, such as a watch.
const FOR_STREAM: Nanos = 50_000_000;

/// The running cluster.
pub struct Live {
    session: Session,
    /// What the script has printed and drawn, without its session.
    prepared: Run,
    /// What the script has planned for later.
    plans: Option<Plans>,
    has_failed_plan: bool,
    pace: Pace,
    /// Where the answers of open requests go.
    open: BTreeMap<CallId, Sender<Answer>>,
    recording: Option<Recording>,
    /// The added types, as they were last seen.
    kinds: Arc<Kinds>,
    /// Requests for them that wait for an API server which hangs.
    held: Vec<oneshot::Sender<Arc<Kinds>>>,
    warnings: Warnings,
    crashes: Crashes,
    webhooks: Webhooks,
    /// Ends a long step early.
    pub interrupt: Interrupt,
}

impl Live {
    /// Goes on after the run of a script; `None` if that has made no cluster.
    pub fn new(mut prepared: Run, speed: Speed, recording: Option<Recording>) -> Option<Self> {
        let mut session = prepared.session.take()?;
        session.keep_answers();
        Supervisor::of(&mut session).start_given_controller();
        let pace = Pace::new(speed, session.now());
        Some(Live {
            warnings: Warnings::new(&prepared.notices.assumptions),
            session,
            prepared,
            plans: None,
            has_failed_plan: false,
            pace,
            open: BTreeMap::new(),
            recording,
            kinds: Default::default(),
            held: Vec::new(),
            crashes: Crashes::default(),
            webhooks: Webhooks::default(),
            interrupt: Interrupt::default(),
        })
    }

    /// Lets this much virtual time pass as fast as possible, before it follows the clock.
    pub fn catch_up(&mut self, lag: Nanos) {
        self.pace.moved(self.session.now().saturating_add(lag));
    }

    /// Prints a line for each assumption: now for those of the script, later for the others.
    pub fn print_assumptions(&mut self, print: fn(&str)) {
        self.warnings.all.lines().iter().for_each(|line| print(&format!("wavetank: {line}")));
        self.warnings.print = print;
    }

    /// What the cluster has relied on so far that is not simulated.
    pub fn assumptions(&self) -> &Assumptions {
        &self.warnings.all
    }

    /// Runs until `over` says so, nothing can send requests any more, or the cluster [is stuck](Live::is_stuck).
    pub fn run(&mut self, messages: &Receiver<Message>, mut over: impl FnMut() -> bool) {
        while !over() && !self.is_stuck() {
            let _ = self.contained(Live::take_webhook_answers);
            let behind = self.advance();
            // A crash is shown, and the requests that it has lost are answered next.
            let _ = self.contained(Live::pass_answers);
            self.fail_lost();
            std::mem::take(&mut self.held).into_iter().for_each(|to| self.send_kinds(to));
            let wait = match (behind, self.session.next_at()) {
                (true, _) => Duration::ZERO,
                (false, Some(next)) => self.pace.until(next.min(self.next_plan())).min(TICK),
                (false, None) => TICK,
            };
            match messages.recv_timeout(if behind { wait } else { self.webhooks.wait(wait) }) {
                Ok(message) => self.receive(message),
                Err(RecvTimeoutError::Timeout) => continue,
                Err(RecvTimeoutError::Disconnected) => break,
            }
            while let Ok(message) = messages.try_recv() {
                self.receive(message);
            }
        }
    }

    /// Ends the recording, and returns the session.
    pub fn finish(mut self) -> (Session, Option<Recording>) {
        if let Some(recording) = &mut self.recording {
            recording.end(self.session.now());
        }
        (self.session, self.recording)
    }

    /// Handles the events that are due; returns whether some are left. Those of an instant are handled together.
    fn handle_due(&mut self) -> bool {
        let now = self.session.now();
        // A call takes its time in a paused cluster too: the webhook may wait for a request of its own.
        let paced = if self.pace.is_paused() && self.webhooks.are_called() { Nanos::MAX } else { self.pace.due(now) };
        let due = paced.min(self.crashes.deadline()).min(self.webhooks.due(now));
        let until = due.min(self.next_plan());
        let watch = pace::watch();
        let mut steps = 0;
        while self.session.next_at().is_some_and(|next| next <= until) {
            self.session.step();
            steps += 1;
            if steps % STEPS == 0 && watch() > SLICE || self.session.world().has_webhook_calls() {
                self.run_towards(self.session.now());
                return true;
            }
        }
        self.run_towards(until);
        until < due
    }

    fn take(&mut self, message: Message) {
        match message {
            Message::Call { id, asked, call, answers } => {
                self.advance();
                self.offer_webhooks(id, &call);
                if let Some(recording) = &mut self.recording {
                    recording.asked(self.session.now(), id, &asked);
                }
                self.open.insert(id, answers);
                self.warnings.asked(id, &call);
                let longest = if call.verb == ApiVerb::Watch { FOR_STREAM } else { FOR_REQUEST };
                self.session.call(id, *call, &asked.program);
                self.answer_if_paused(longest, |live| !live.open.contains_key(&id));
            }
            Message::Closed(id) => self.close(id),
            Message::Input { id, stream, data } => self.input(id, stream, data),
            Message::Etcd { id, asked, answers } => self.ask_etcd(id, *asked, answers),
            Message::Show { what, document } => match https::flow::request_in(&what) {
                Some((user, words)) => drop(document.send(Ok(self.session.flow_of(&user, &words).join("\n")))),
                None => self.show(&what, document),
            },
            Message::Control { order, answer } => {
                self.advance();
                let done = self.contained(|live| live.control(&order)).unwrap_or_else(|crash| Err(crash.to_string()));
                // A client that has gone needs no answer.
                let _ = answer.send(done);
            }
            Message::Kinds(to) => self.send_kinds(to),
            Message::Crashed(crash) => drop(self.note_crash(crash)),
        }
    }

    /// A paused cluster lets just the time pass that a request takes, so that one can look at it.
    fn answer_if_paused(&mut self, longest: Nanos, is_answered: impl Fn(&Self) -> bool) {
        if !self.pace.is_paused() {
            return;
        }
        let limit = self.session.now().saturating_add(longest);
        self.pass_answers();
        while let Some(next) = self.session.next_at().filter(|next| *next <= limit && !is_answered(self)) {
            if self.webhooks.are_called() {
                break;
            }
            self.run_towards(next);
            self.pass_answers();
        }
    }

    /// Records how far the run has come.
    fn note_time(&mut self) {
        if let Some(recording) = &mut self.recording {
            recording.end(self.session.now());
        }
    }

    /// Ends a request that still goes on.
    fn close(&mut self, id: CallId) {
        self.crashes.answered(id);
        self.webhooks.answered(id, None);
        if self.open.remove(&id).is_none() {
            return;
        }
        self.warnings.attach(id, None);
        self.advance();
        if let Some(recording) = &mut self.recording {
            recording.closed(self.session.now(), id);
        }
        self.session.hang_up(id);
    }

    fn pass_answers(&mut self) {
        self.session.take_assumptions().into_iter().for_each(|assumption| self.warnings.add(assumption));
        for (id, mut answer) in self.session.take_answers() {
            self.crashes.answered(id);
            self.webhooks.answered(id, answer.as_ref());
            let Some(client) = self.open.get(&id) else { continue };
            self.warnings.attach(id, answer.as_mut());
            match answer.map(|answer| client.try_send(answer)) {
                Some(Ok(())) => {}
                // The last answer, or a client that does not read its events.
                None => drop(self.open.remove(&id)),
                Some(Err(TrySendError::Full(_) | TrySendError::Closed(_))) => self.close(id),
            }
        }
        self.call_webhooks();
        for (name, line) in Supervisor::of(&mut self.session).take_controller_output() {
            (self.warnings.print)(&format!("[{name}] {line}"));
        }
    }

    /// Each request of a client begins with this: it fails while no API server runs, and waits while all hang.
    fn send_kinds(&mut self, to: oneshot::Sender<Arc<Kinds>>) {
        if !self.is_running() || to.is_closed() {
            return;
        }
        if !self.session.world().has_answering_api_server() {
            return self.held.push(to);
        }
        let kinds = self.contained(Live::kinds).unwrap_or_else(|_| self.kinds.clone());
        // A client that has gone needs no answer.
        let _ = to.send(kinds);
    }

    /// Whether an API server runs. After a restart it must know its definitions again, or their kinds would be missing.
    fn is_running(&self) -> bool {
        let world = self.session.world();
        let mut running = (0..).zip(world.apiservers()).filter(|(at, _)| world.is_running(Process::ApiServer(*at)));
        running.any(|(_, server)| self.kinds.definitions.is_empty() || server.cache().known(Kind::CRD))
    }

    /// The types that the cluster has besides the built-in ones.
    fn kinds(&mut self) -> Arc<Kinds> {
        self.kinds = self.session.kinds();
        self.kinds.clone()
    }
}
