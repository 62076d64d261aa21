//! Passes the requests of a real controller to the cluster and the answers back, unless a fault is aimed at them.

use api::asked::status;
use api::{Answer, ApiCall, ApiVerb};
use inputs::real_controllers::{Read, Write, WriteFault, WriteName};
use inputs::real_programs::Request;
use serde_json::json;
use wavetank_engine::client::Agent;
use wavetank_engine::faults::{Fault, FaultId};
use wavetank_engine::kernel::out::RecordId;
use wavetank_engine::kernel::{Duration, Endpoint};
use wavetank_engine::process::Process;

use super::reads::Outcome;
use super::{ControllerError, RealController, SECOND, Setback, StoredWrite, Supervisor};
use crate::session::endings::Part;
use crate::session::{CallId, Nanos, wall};

/// Marks the number of the other client's write that causes a conflict.
const RIVAL: u32 = 1 << 31;
/// The annotation that this client changes.
pub(super) const RIVAL_ANNOTATION: &str = "wavetank.dev/conflict";
/// How long watches lag behind a write. A trial skips this time once the controller is quiet.
const LAG: Nanos = 3 * SECOND;

/// A request that has not ended.
pub(super) struct Open {
    /// `get secrets/login`
    label: String,
    resource: String,
    write: Option<Write>,
    is_conditional: bool,
    pub is_watch: bool,
    pub is_routine: bool,
    is_answered: bool,
    /// The request itself, while it waits for the other client's write.
    held: Option<ApiCall>,
}

/// The events of a controller's watches are kept from it for as long as a fault lasts.
pub(super) struct Hold {
    pub fault: FaultId,
    /// The revision that its lists show meanwhile. Without one, the watches expire at the end, and the events are lost.
    revision: Option<u64>,
    events: Vec<(u32, Option<Answer>)>,
}

/// The events of one resource arrive late, while those of the others are on time.
#[derive(Default)]
pub(super) struct Lag {
    until: Nanos,
    events: Vec<(u32, Option<Answer>)>,
}

impl Hold {
    pub fn forget_events(&mut self) {
        self.events.clear();
    }
}

impl Supervisor<'_> {
    /// Aims a fault at a later write. Its occurrence counts from the first start of the controller.
    pub fn fail_write(&mut self, name: &str, write: WriteName, fault: WriteFault) -> Result<String, ControllerError> {
        self.with_real_controller(name, |supervisor, controller| {
            let line = format!("{name}: {write} {}", fault.describe());
            let number = supervisor.session.start_part(Part::Write, &line);
            controller.armed.push((write, fault, Some(number)));
            Ok(format!("when it comes, {line}"))
        })
    }

    /// Cancels a fault of [`Supervisor::fail_write`], or starts the controller that the fault has left down.
    pub(in crate::session) fn end_write_fault(&mut self, number: u64) -> Option<String> {
        self.with_real_controllers(|supervisor, state| {
            state.all.iter_mut().find_map(|controller| supervisor.end_write_fault_of(controller, number))
        })?
    }

    fn end_write_fault_of(&mut self, controller: &mut RealController, number: u64) -> Option<String> {
        if let Some(place) = controller.armed.iter().position(|(.., armed)| *armed == Some(number)) {
            let (write, fault, _) = controller.armed.remove(place);
            return Some(format!("cancelled: {}: {write} {}", controller.name, fault.describe()));
        }
        controller.long_crash.take_if(|latest| *latest == number)?;
        // The script may have restarted the controller since, and stopped it with another fault.
        let process = Process::Custom(controller.number);
        if self.session.world.faults_in_force().any(|(.., parts)| parts.iter().any(|part| part.keeps_down(process))) {
            return None;
        }
        self.session.restart(&controller.name).ok()
    }

    /// Holds the events of a controller's watches until the fault ends; the watches then expire.
    pub fn hold_watches(&mut self, name: &str) -> Result<String, ControllerError> {
        self.with_real_controller(name, |supervisor, controller| Ok(supervisor.begin_hold(controller, None)))
    }

    /// Restarts a controller, which sees the cluster at an older revision until the fault ends.
    pub fn restart_stale(&mut self, name: &str, revision: u64) -> Result<String, ControllerError> {
        if revision == 0 || revision > self.session.world.revision() {
            return Err(ControllerError::Refused(format!("the cluster has never had the revision {revision}")));
        }
        self.with_real_controller(name, |supervisor, controller| Ok(supervisor.begin_hold(controller, Some(revision))))
    }

    pub(super) fn begin_hold(&mut self, controller: &mut RealController, revision: Option<u64>) -> String {
        let name = controller.name.clone();
        let process = Process::Custom(controller.number);
        let label = match revision {
            Some(revision) => {
                self.end_life(controller);
                self.session.world.kill(process);
                self.session.world.start(process);
                format!("{name} restarts with a cache of revision {revision}")
            }
            None => format!("watches of {name} are held"),
        };
        // The part does nothing. It makes the fault one that `end`, `during` and `heal` can end.
        let part = Fault::WatchDelay { client: Endpoint::Custom(controller.number), by: Duration::ZERO };
        let fault = self.session.begin_fault_of(&[&name], &label, vec![part]);
        let events = controller.hold.take().map_or_else(Vec::new, |earlier| earlier.events);
        controller.hold = Some(Hold { fault, revision, events });
        label
    }

    pub(super) fn take_request(&mut self, controller: &mut RealController, mut request: Request) {
        if let Some(account) = controller.controller.account.as_ref().filter(|_| request.user.is_empty()) {
            request.user = format!("system:serviceaccount:{}:{}", account.namespace, account.name);
        }
        let Some(life) = &mut controller.life else { return };
        let id = request.id;
        let key = life.key;
        let Some(mut call) = request.call() else { return life.process().answer(id, None) };

        let mut open = Open::new(&call);
        // A fault may keep the request from being sent.
        self.session.observer.see_call(&call);
        controller.see_request(&open, &call, &request);
        if call.verb == ApiVerb::List && call.resource_version.as_deref() == Some("0") {
            controller.record.accepts_old_lists = true;
            if let Some(revision) = controller.hold.as_ref().and_then(|hold| hold.revision) {
                (call.resource_version, call.exact_version) = (Some(revision.to_string()), true);
            }
        }

        let is_possible = |fault| match fault {
            WriteFault::Error | WriteFault::Lag => true,
            WriteFault::Conflict => open.is_conditional,
            _ => false,
        };
        let mut fault = open.write.as_ref().and_then(|write| self.strike(controller, write, is_possible));
        if let Some(description) =
            Read::of_call(&call).and_then(|read| controller.strike_read(read, self.session.now()))
        {
            self.session.mark(&description);
            fault = Some(WriteFault::Error);
        }
        let rival =
            (fault == Some(WriteFault::Conflict)).then(|| make_rival(&request, &call, self.session.now())).flatten();
        let life = controller.life.as_mut().expect("a refusal does not end the controller");
        // The lag begins before the write is stored, because its event may overtake the reply.
        if fault == Some(WriteFault::Lag) {
            fault = None;
            life.lags.entry(call.resource.clone()).or_default().until = self.session.now() + LAG;
        }
        if let Some(rival) = rival {
            open.held = Some(call);
            self.session.call_for(key + CallId::from(id | RIVAL), rival, Agent::Script, RecordId(0));
        } else if fault.is_none() {
            self.session.call_for(key + CallId::from(id), call, Agent::Custom(controller.number), RecordId(0));
        } else {
            let status = status(500, "InternalError", "Internal error occurred: a fault that wavetank has injected");
            life.process()
                .answer(id, Some(Answer::Err { at: wall(&self.session.world, self.session.world.now()), status }));
            life.process().answer(id, None);
            return controller.record.log(self.session.now(), format!("{}  → 500", open.label));
        }
        life.open.insert(id, open);
    }

    /// Takes the fault that is aimed at a write, if it is one of those that can happen now.
    fn strike(
        &mut self,
        controller: &mut RealController,
        write: &Write,
        is_possible: impl Fn(WriteFault) -> bool,
    ) -> Option<WriteFault> {
        let stored = &controller.record.writes;
        let place = controller.armed.iter().position(|(name, fault, _)| {
            let earlier = || stored.iter().filter(|stored| name.write.includes(&stored.write)).count();
            is_possible(*fault) && name.write.includes(write) && earlier() + 1 == name.occurrence
        })?;

        let (_, fault, number) = controller.armed.remove(place);
        let description = format!("{write} {}", fault.describe());
        self.session.mark(&description);
        controller.record.begin_fault(self.session.now(), &description);
        if fault == WriteFault::LongCrash {
            controller.long_crash = number;
        } else {
            controller.record.end_fault(self.session.now());
        }
        controller.quiet.awaits_retry |= fault != WriteFault::Lag;
        Some(fault)
    }

    pub(super) fn pass_answers_to(&mut self, controller: &mut RealController) -> Result<(), Setback> {
        let Some(key) = controller.life.as_ref().map(|life| life.key) else { return Ok(()) };
        let held = self.end_hold(controller);
        let mut answers = controller.end_lags(self.session.now());
        answers.extend(held);
        answers.extend(self.session.callers.take_for_program(key));

        for (id, mut answer) in answers {
            let Some(life) = &mut controller.life else { break };
            let Some(open) = life.open.get_mut(&(id & !RIVAL)) else { continue };
            if id & RIVAL != 0 {
                if let Some(call) = open.held.take() {
                    self.session.call_for(
                        key + CallId::from(id & !RIVAL),
                        call,
                        Agent::Custom(controller.number),
                        RecordId(0),
                    );
                }
                continue;
            }
            if let Some(hold) = controller.hold.as_mut().filter(|_| open.is_watch && open.is_answered) {
                hold.events.push((id, answer));
                continue;
            }
            if open.is_watch
                && open.is_answered
                && let Some(lag) = life.lags.get_mut(&open.resource)
            {
                lag.events.push((id, answer));
                continue;
            }

            let is_first = !std::mem::replace(&mut open.is_answered, true);
            let is_news = matches!(&answer, Some(Answer::Event { kind, .. }) if kind != "BOOKMARK");
            if !open.is_routine && (is_news || open.write.is_some()) {
                controller.quiet.see_news();
            }
            if let Some(first) = answer.as_mut().filter(|_| is_first && !open.is_routine) {
                let label = open.label.clone();
                let write = open.write.clone().zip(Some(open.is_conditional));
                self.see_result(controller, (label, write), first)?;
            }

            let Some(life) = &mut controller.life else { break };
            if answer.is_none() {
                life.open.remove(&id);
            }
            life.process().answer(id, answer);
        }
        Ok(())
    }

    /// Logs the result of a request, and carries out the fault that waits until its write is stored.
    fn see_result(
        &mut self,
        controller: &mut RealController,
        (label, write): (String, Option<(Write, bool)>),
        answer: &mut Answer,
    ) -> Result<(), Setback> {
        let now = self.session.now();
        let record = &mut controller.record;
        let result = match answer {
            Answer::Ok { .. } | Answer::Event { .. } => String::new(),
            Answer::Err { status, .. } => {
                record.forbidden.extend((status["code"] == 403).then(|| label.clone()));
                format!("  → {} {}", status["code"], status["reason"].as_str().unwrap_or(""))
            }
            _ => "  → no connection".to_owned(),
        };
        record.log(now, format!("{label}{result}"));
        let Some((write, is_conditional)) = write else { return Ok(()) };
        if !result.is_empty() {
            record.refused_writes.insert((record.writes.len(), write));
            return Ok(());
        }

        record.resources.insert(write.resource.clone());
        record.resources.extend(write.subresource.iter().map(|part| format!("{}/{part}", write.resource)));
        let fault = self.strike(controller, &write, |fault| {
            matches!(fault, WriteFault::Crash | WriteFault::LongCrash | WriteFault::LostReply)
        });
        controller.record.writes.push(StoredWrite { write, at: now, is_conditional });
        match fault {
            Some(WriteFault::LostReply) => {
                let status = status(504, "Timeout", "Timeout: request did not complete within the allotted timeout");
                *answer = Answer::Err { at: wall(&self.session.world, self.session.world.now()), status };
            }
            Some(crash) => {
                self.end_life(controller);
                self.session.world.kill(Process::Custom(controller.number));
                if crash == WriteFault::Crash {
                    self.session.restart(&controller.name).map_err(|error| Setback::NotStarted(error.to_string()))?;
                }
            }
            None => {}
        }
        Ok(())
    }

    /// If the fault of a hold is over, returns what the watches get.
    fn end_hold(&mut self, controller: &mut RealController) -> Vec<(u32, Option<Answer>)> {
        let ended = controller.hold.take_if(|hold| self.session.world.fault_name(hold.fault).is_none());
        let (Some(hold), Some(life)) = (ended, &controller.life) else { return Vec::new() };
        if hold.revision.is_some() {
            return hold.events;
        }

        let at = wall(&self.session.world, self.session.world.now());
        let watches = life.open.iter().filter(|(_, open)| open.is_watch && open.is_answered);
        let ends = watches.flat_map(|(id, _)| {
            self.session.hang_up(life.key + CallId::from(*id));
            let object = status(410, "Expired", "too old resource version").into();
            [(*id, Some(Answer::Event { at, kind: "ERROR".to_owned(), object })), (*id, None)]
        });
        let ends = ends.collect();
        self.session.mark("the watches end with 410 Expired");
        controller.record.log(self.session.now(), "the watches end with 410 Expired".to_owned());
        ends
    }
}

impl Open {
    fn new(call: &ApiCall) -> Open {
        let write = Write::of_call(call);
        let label = write.as_ref().map(Write::to_string).unwrap_or_else(|| {
            let parts = [call.raw.as_ref().or(Some(&call.resource)), call.name.as_ref(), call.subresource.as_ref()];
            let parts: Vec<&str> = parts.into_iter().flatten().map(String::as_str).collect();
            format!("{} {}", call.verb.as_str(), parts.join("/"))
        });
        let version = |part: &str| call.body.as_ref()?[part]["resourceVersion"].as_str().filter(|it| !it.is_empty());
        Open {
            label,
            resource: call.resource.clone(),
            write,
            is_conditional: call.verb != ApiVerb::Create && version("metadata").or(version("preconditions")).is_some(),
            is_watch: call.verb == ApiVerb::Watch,
            is_routine: Write::is_routine(&call.resource),
            is_answered: false,
            held: None,
        }
    }

    /// Whether the controller waits for its first answer.
    pub fn is_awaited(&self) -> bool {
        !self.is_answered && !self.is_routine
    }
}

impl RealController {
    /// Counts a read. If it is to be refused, returns the description of that fault.
    fn strike_read(&mut self, read: Read, now: Nanos) -> Option<String> {
        match self.record.reads.see(read.clone()) {
            Outcome::Usual => None,
            Outcome::Retried => {
                self.quiet.awaits_retry = false;
                self.quiet.see_news();
                None
            }
            Outcome::Refused => {
                let description = format!("{read} {}", WriteFault::Error.describe());
                self.record.begin_fault(now, &description);
                self.record.end_fault(now);
                self.quiet.awaits_retry = true;
                self.quiet.see_news();
                Some(description)
            }
        }
    }

    /// Returns the events whose lag is over. During a hold they stay, so that they keep their order.
    fn end_lags(&mut self, now: Nanos) -> Vec<(u32, Option<Answer>)> {
        let mut events = Vec::new();
        if self.hold.is_none()
            && let Some(life) = &mut self.life
        {
            for (resource, lag) in life.lags.iter_mut().filter(|(_, lag)| lag.until <= now) {
                self.record.log(now, format!("the watches of {resource} catch up"));
                events.append(&mut lag.events);
            }
            life.lags.retain(|_, lag| lag.until > now);
        }
        events
    }

    fn see_request(&mut self, open: &Open, call: &ApiCall, request: &Request) {
        if let Some(write) = &open.write {
            let is_latest = self.record.late_write.as_ref().is_none_or(|(_, silence)| *silence < self.quiet.silence);
            if is_latest {
                self.record.late_write = Some((write.clone(), self.quiet.silence));
            }
            if let Some(body) = &call.body {
                self.quiet.see_written(body);
            }
            self.quiet.awaits_retry = false;
            self.quiet.see_news();
        } else if call.resource == "leases" && request.writes() {
            self.quiet.see_lease_written();
        } else if !open.is_routine {
            self.quiet.see_read(&open.label);
        }
    }
}

/// The write of another client to the same object. Unlike an invented 409, it also causes the watch event on which many
/// controllers rightly rely after a conflict.
fn make_rival(request: &Request, call: &ApiCall, now: u64) -> Option<ApiCall> {
    let path = request.target.split('?').next()?;
    let path = if call.subresource.is_some() { path.rsplit_once('/')?.0 } else { path };
    let rival = Request {
        method: "PATCH".to_owned(),
        target: path.to_owned(),
        content_type: "application/merge-patch+json".to_owned(),
        body: json!({"metadata": {"annotations": {RIVAL_ANNOTATION: now.to_string()}}}).to_string(),
        ..Request::default()
    };
    rival.call()
}
