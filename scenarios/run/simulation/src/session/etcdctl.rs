//! A running etcdctl or etcdutl: its requests to etcd members, and their replies.
//!
//! An etcd client connects to all its endpoints and uses the first connection that is up; which one that is, is random.
//! A member that refuses the connection or cannot be reached is skipped.

use std::collections::{BTreeMap, VecDeque};

use etcdctl::{
    self, Answer, Call, Code, EtcdCall, FileError, FileReply, Outcome, Process, Reply, Request, Response, RpcError,
};
use wavetank_engine::World;
use wavetank_engine::etcd::{self, EtcdError, WatchReply};
use wavetank_engine::event::EtcdValue;
use wavetank_engine::kernel::{Duration, Endpoint, Instant};
use wavetank_engine::world::EtcdMail;

use super::FailureCause;
use super::etcd_terms as terms;
use super::machine::Received;
use super::process::Pending;
use super::suspended::{Output, Suspended};

#[derive(Clone)]
pub(super) struct Etcdctl {
    program: Suspended<etcdctl::Etcdctl>,
    /// Requests of the current call.
    in_flight: Vec<PendingRequest>,
    /// Open watches, in the order in which they were opened: member and request number.
    pub(super) streams: Vec<(u8, u64)>,
    unread: BTreeMap<u64, VecDeque<WatchMessage>>,
    /// Snapshots that were received but not yet stored in files.
    pub(super) received: Vec<Received>,
    /// Result of a file operation that still takes time.
    file: Option<Result<FileReply, FileError>>,
    requests: u64,
    outbox: Pending,
    /// What its requests have met so far. Has a meaning only if it fails.
    pub(super) failure_cause: FailureCause,
}

#[derive(Clone)]
struct PendingRequest {
    request: Request,
    number: u64,
    /// The member that the request was sent to.
    member: u8,
    /// Members to try if this one refuses.
    others: VecDeque<u8>,
    outcome: Option<Outcome>,
}

impl PendingRequest {
    fn find_failure_cause(&self) -> FailureCause {
        let Some(outcome) = &self.outcome else { return FailureCause::Command };
        match &outcome.result {
            Err(RpcError::Status {
                code: Code::DeadlineExceeded | Code::ResourceExhausted | Code::Unavailable,
                ..
            }) => FailureCause::ControlPlane,
            // `endpoint health` fails if a member has raised an alarm.
            Ok(Response { reply: Reply::Alarms(alarms), .. }) if !alarms.is_empty() => FailureCause::ControlPlane,
            Ok(_) | Err(RpcError::Status { .. }) => FailureCause::Command,
            // No member has this endpoint.
            Err(_) if self.number == NO_REQUEST => FailureCause::OtherServer,
            Err(RpcError::Refused | RpcError::Lost | RpcError::Deadline) => FailureCause::ControlPlane,
        }
    }
}

/// A watch response that the program has not read yet.
#[derive(Clone)]
enum WatchMessage {
    Response(Box<etcdctl::WatchResponse>),
    Broken,
}

/// Time until a client knows that nothing listens at an endpoint. – estimate
const REFUSAL: Duration = Duration::from_micros(200);

impl Etcdctl {
    pub(super) fn new(process: Process) -> Self {
        Etcdctl {
            program: Suspended::new(process),
            in_flight: Vec::new(),
            streams: Vec::new(),
            unread: BTreeMap::new(),
            received: Vec::new(),
            file: None,
            requests: 0,
            outbox: Pending::default(),
            failure_cause: FailureCause::Command,
        }
    }

    /// Whether it is `lock`, or `elect` with a proposal.
    pub(super) fn competes_for_lock(&self) -> bool {
        let argv = &self.program.process.argv;
        // Of the commands that keep running, `watch` can have a key with such a name.
        let command = argv.iter().find(|word| matches!(word.as_str(), "lock" | "elect" | "watch"));
        command.is_some_and(|command| command != "watch") && !argv.iter().any(|word| word == "-l" || word == "--listen")
    }

    pub(super) fn begin(&mut self, now: i64) {
        self.program.process.started = now;
    }

    pub(super) fn run(&mut self) -> Output {
        self.program.run(etcdctl::execute)
    }

    /// Handles a timer; true if the program can continue.
    pub(super) fn timer(&mut self, now: i64) -> bool {
        match &self.program.waiting {
            Some(Call::Sleep { .. } | Call::WatchNext { .. }) => self.answer(Answer::Slept { at: now }),
            Some(Call::File(_)) => match self.file.take() {
                Some(result) => self.answer(Answer::File { at: now, result }),
                None => false,
            },
            Some(Call::Request(_) | Call::Parallel(_)) => {
                for pending in self.in_flight.iter_mut().filter(|pending| pending.outcome.is_none()) {
                    let due = pending.request.deadline.is_some_and(|deadline| deadline <= now);
                    let unreachable = pending.number == NO_REQUEST && pending.others.is_empty();
                    if due || unreachable {
                        let error = if due { RpcError::Deadline } else { RpcError::Refused };
                        pending.outcome = Some(Outcome { at: now, result: Err(error) });
                    }
                }
                self.landed(now)
            }
            _ => false,
        }
    }

    /// Handles a message from a member; true if the program can continue.
    pub(super) fn mail(&mut self, mail: EtcdMail, world: &World) -> bool {
        let now = super::unix(world.now());
        let EtcdMail { number, response, .. } = mail;
        if let Some((member, _)) = self.streams.iter().find(|(_, stream)| *stream == number).copied() {
            let unread = match watched(response, member, world) {
                Some(unread) => unread,
                None => return false,
            };
            self.unread.entry(number).or_default().push_back(unread);
            return self.next_event(now);
        }
        let Some(pending) = self.in_flight.iter_mut().find(|f| f.number == number && f.outcome.is_none()) else {
            return false;
        };
        let member = pending.member;
        if response.body == Err(EtcdError::ConnectionRefused)
            && let Some(other) = pending.others.pop_front()
        {
            // The request number is kept: the member that refused sends nothing more.
            pending.member = other;
            if let Some(request) = terms::request(&pending.request.call) {
                self.outbox.etcd.push((other, number, request));
            }
            return false;
        }
        let header = terms::header(&pending.request.call, &response, member, world);
        let result = match response.body {
            Err(error) => terms::error(&pending.request.call, error, header),
            Ok(reply) => {
                if let (EtcdCall::Snapshot { path }, etcd::Reply::Snapshot(image)) = (&pending.request.call, &reply) {
                    self.received.push(Received { path: path.clone(), image: image.clone() });
                }
                if matches!(pending.request.call, EtcdCall::Watch(_)) {
                    self.streams.push((member, number));
                }
                Ok(Response { header, reply: terms::reply(&pending.request.call, &reply) })
            }
        };
        pending.outcome = Some(Outcome { at: now, result });
        self.landed(now)
    }

    /// Answers the call once all its requests have an outcome.
    fn landed(&mut self, now: i64) -> bool {
        if self.in_flight.is_empty() || self.in_flight.iter().any(|pending| pending.outcome.is_none()) {
            self.outbox.timer = self.next_deadline(now);
            return false;
        }
        let causes = self.in_flight.iter().map(PendingRequest::find_failure_cause);
        self.failure_cause = causes.fold(self.failure_cause, FailureCause::max);

        let mut outcomes: Vec<Outcome> = self.in_flight.drain(..).filter_map(|pending| pending.outcome).collect();
        match &self.program.waiting {
            Some(Call::Parallel(_)) => self.answer(Answer::Outcomes(outcomes)),
            Some(Call::Request(_)) => match outcomes.pop() {
                Some(outcome) => self.answer(Answer::Outcome(outcome)),
                None => false,
            },
            _ => false,
        }
    }

    /// When the next request times out, unless that is now. Deadlines are Unix times; the result is a simulated
    /// instant.
    fn next_deadline(&self, now: i64) -> Option<Instant> {
        let open = self.in_flight.iter().filter(|pending| pending.outcome.is_none());
        let deadline = open.filter_map(|pending| pending.request.deadline).filter(|at| *at > now).min()?;
        Some(super::instant(deadline))
    }

    /// Answers a pending `WatchNext`, if a response has arrived.
    fn next_event(&mut self, now: i64) -> bool {
        let Some(Call::WatchNext { stream, .. }) = self.program.waiting else { return false };
        let Some((_, number)) = self.streams.get(stream).copied() else {
            return self.answer(Answer::WatchBroken { at: now });
        };
        match self.unread.get_mut(&number).and_then(VecDeque::pop_front) {
            Some(WatchMessage::Response(response)) => self.answer(Answer::Watched { at: now, response: *response }),
            Some(WatchMessage::Broken) => self.answer(Answer::WatchBroken { at: now }),
            None => false,
        }
    }

    fn answer(&mut self, answer: Answer) -> bool {
        self.program.answer(answer);
        self.in_flight.clear();
        true
    }

    /// The requests, timers and file operations that the program now waits for.
    pub(super) fn asked(&mut self, next: &mut u64, world: &World) -> Pending {
        let now = world.now();
        let mut asked = Pending::default();
        match self.program.waiting.clone() {
            None => {}
            Some(Call::Sleep { ns }) => asked.timer = Some(now + Duration::from_nanos(ns)),
            Some(Call::WatchNext { deadline, .. }) => {
                asked.at_once = self.next_event(super::unix(now));
                asked.timer = deadline.filter(|_| !asked.at_once).map(|at| super::instant(at.max(super::unix(now))));
            }
            Some(Call::File(call)) => asked.file = Some(call),
            Some(Call::Request(request)) => self.send(vec![request], next, world, &mut asked),
            Some(Call::Parallel(requests)) => self.send(requests, next, world, &mut asked),
        }
        asked
    }

    fn send(&mut self, requests: Vec<Request>, next: &mut u64, world: &World, asked: &mut Pending) {
        let now = world.now();
        for request in requests {
            self.requests += 1;
            let mut members = reachable(&request.endpoints, world, *next);
            let mut pending =
                PendingRequest { request, number: NO_REQUEST, member: 0, others: VecDeque::new(), outcome: None };
            match (members.pop_front(), terms::request(&pending.request.call)) {
                (Some(member), Some(request)) => {
                    (pending.number, pending.member, pending.others) = (*next, member, members);
                    *next += 1;
                    asked.etcd.push((member, pending.number, request));
                }
                // No such key can exist: the simulator stores only UTF-8 keys.
                (_, None) => {
                    pending.outcome = Some(Outcome { at: super::unix(now), result: Err(terms::not_simulated()) });
                }
                (None, _) => asked.timer = Some(now + REFUSAL),
            }
            self.in_flight.push(pending);
        }
        if self.in_flight.iter().all(|pending| pending.outcome.is_some()) {
            asked.at_once = self.landed(super::unix(now));
        } else if asked.timer.is_none() {
            asked.timer = self.next_deadline(super::unix(now));
        }
    }

    /// What is to be sent while the program waits: see [`super::process::Running::asked_besides`].
    pub(super) fn asked_besides(&mut self) -> Pending {
        std::mem::take(&mut self.outbox)
    }

    /// Keeps the result of a file operation until its time has passed.
    pub(super) fn file_done(&mut self, result: Result<FileReply, FileError>) {
        self.file = Some(result);
    }

    pub(super) fn end(&mut self) {
        self.program.end();
        self.in_flight.clear();
        self.unread.clear();
        self.outbox = Pending::default();
    }
}

/// Request number whose replies are dropped.
const NO_REQUEST: u64 = 0;

/// The reachable members at these endpoints, in the order in which they are tried. Which connection is up first is
/// random, with `number` as part of the key.
fn reachable(endpoints: &[String], world: &World, number: u64) -> VecDeque<u8> {
    let at: Vec<u8> = endpoints.iter().filter_map(|endpoint| super::machine::listener(endpoint, world)).collect();
    let whole = |member: &u8| {
        let here = Endpoint::Outside;
        let there = Endpoint::Etcd(*member);
        !world.link_is_cut(here, there) && !world.link_is_cut(there, here)
    };
    let mut open: VecDeque<u8> = at.iter().copied().filter(whole).collect();
    if open.is_empty() {
        return at.into_iter().take(1).collect();
    }
    let mut rng = world.setup().rng("etcdctl", "connection", "", number);
    let first = rng.below(open.len() as u64);
    open.rotate_left(first as usize);
    open
}

/// What the program receives for a message of a watch, if anything.
fn watched(response: etcd::Response<EtcdValue>, member: u8, world: &World) -> Option<WatchMessage> {
    let header = terms::plain_header(&response, member, world);
    let mut message = etcdctl::WatchResponse { header, ..etcdctl::WatchResponse::default() };
    match response.body {
        Ok(etcd::Reply::Watch(WatchReply::Events { events, .. })) => {
            message.events = events.iter().map(terms::watch_event).collect();
        }
        Ok(etcd::Reply::Watch(WatchReply::Progress)) => {}
        Ok(etcd::Reply::Watch(WatchReply::Compacted { compact_revision })) => {
            (message.canceled, message.compact_revision) = (true, terms::signed(compact_revision));
        }
        Err(EtcdError::ConnectionLost | EtcdError::ConnectionRefused | EtcdError::Stopped) => {
            return Some(WatchMessage::Broken);
        }
        Err(error) => (message.canceled, message.cancel_reason) = (true, error.to_string()),
        Ok(_) => return None,
    }
    Some(WatchMessage::Response(Box::new(message)))
}

/// The reply to a request that opened a watch.
pub(super) fn opened() -> Reply {
    Reply::Watching
}
