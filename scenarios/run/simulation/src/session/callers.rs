//! Requests of programs outside the simulator, each on its own: what a real kubectl or a client library sends.
//!
//! A request has one answer, or several if it goes on: a watch, the log of a container that is followed, a command.
//!
//! * `commands` – commands in containers, with input and output as they come.
//! * `forward` – requests to programs in pods: `port-forward`, `proxy`.
//! * `http` – requests of programs inside the simulation, which take the same way.
//! * `kubelet` – requests to the port of a kubelet.
//! * `shown` – the objects of events.

mod commands;
mod forward;
mod http;
mod kubelet;
mod shown;

use std::collections::{BTreeMap, BTreeSet};

use kubectl::{Answer, ApiCall, ApiVerb, LogStream};
use serde_json::{Value, json};
use wavetank_engine::client::Agent;
use wavetank_engine::container::Packet;
use wavetank_engine::kernel::Duration;
use wavetank_engine::kernel::out::RecordId;
use wavetank_engine::objects::status::Status;
use wavetank_engine::objects::{Kind, json as api_json};
use wavetank_engine::protocol::request::{Answer as EngineAnswer, Delivery, WatchKind};
use wavetank_engine::protocol::user::User;
use wavetank_engine::trace::Note;
use wavetank_engine::world::Mail;

use self::commands::Running;
pub(super) use self::http::{HttpClient, HttpSender};
use self::shown::Shown;
use super::dial::{self, Dial, Job};
use super::real_controllers::Supervisor;
use super::{ProcessId, Session, real_controllers, real_programs, translate, wall};

/// Owner of the timers of these requests; processes count from 1.
pub(super) const CALLERS: ProcessId = ProcessId(0);

/// The number that the caller has given to a request.
pub type CallId = u64;

#[derive(Clone, Default)]
pub(super) struct Callers {
    /// By the number of the request to the API server.
    open: BTreeMap<u64, Caller>,
    /// Those of them that wait for a program in a pod.
    forwarded: BTreeSet<u64>,
    answers: Vec<(CallId, Sent)>,
    /// Output of commands among the answers. [bytes]
    printed: usize,
    shown: Shown,
    /// Whether the answers are kept.
    heard: bool,
    made: u64,
    http: Option<Box<http::Http>>,
    /// The answers for the real programs of a page.
    for_programs: Vec<(CallId, Option<Answer>)>,
}

impl Callers {
    /// Takes the answers for a real program, with its own numbers for the requests.
    pub(super) fn take_for_program(&mut self, key: CallId) -> Vec<(u32, Option<Answer>)> {
        let own = self.for_programs.extract_if(.., |(id, _)| real_programs::owner(*id) == key);
        own.map(|(id, answer)| ((id - key) as u32, answer)).collect()
    }

    /// Whether the cluster is served, so that its time follows the clock already.
    pub(super) fn is_served(&self) -> bool {
        self.heard
    }

    /// Whether no request is open.
    pub(super) fn is_unused(&self) -> bool {
        self.open.is_empty()
    }

    /// Whether no answer waits to be handled.
    pub(super) fn is_idle(&self) -> bool {
        self.http.as_ref().is_none_or(|http| http.arrived.is_empty())
    }
}

#[derive(Clone)]
enum Sent {
    Answer(Box<Answer>),
    /// Output of a command.
    Printed {
        errors: bool,
        data: Vec<u8>,
    },
    /// There are no more answers.
    End,
}

impl Callers {
    fn tell(&mut self, id: CallId, answer: Option<Answer>) {
        if let Some(http) = self.http.as_mut().filter(|_| id >= http::FIRST) {
            http.arrived.push((id, answer));
        } else if real_programs::NUMBERS.contains(&id) {
            self.for_programs.push((id, answer));
        } else if self.heard {
            self.answers.push((id, answer.map_or(Sent::End, |answer| Sent::Answer(Box::new(answer)))));
        }
    }
}

#[derive(Clone)]
struct Caller {
    id: CallId,
    call: Box<ApiCall>,
    kind: Option<Kind>,
    /// For a watch: whether the client knows that it is open.
    opened: bool,
    /// For a log: the request to the kubelet.
    dial: Option<Box<Dial>>,
    /// The log that is followed.
    log: Option<LogStream>,
    /// The command that keeps running.
    command: Option<Box<Running>>,
    /// Input that came before the command had started.
    early: Vec<Option<Vec<u8>>>,
    /// For a forwarded TCP connection: the node of its pod.
    tunnel: Option<u32>,
}

impl Caller {
    /// The time after which the server is to give up the request.
    fn timeout(&self) -> Option<Duration> {
        self.call.timeout.filter(|_| !self.call.is_long_running()).map(Duration::from_nanos)
    }
}

impl Session {
    /// Keeps the answers from now on, for [`Session::take_answers`].
    pub fn keep_answers(&mut self) {
        self.callers.heard = true;
    }

    /// Sends a request now. Its answers are kept after [`Session::keep_answers`].
    pub fn call(&mut self, id: CallId, call: ApiCall, program: &str) {
        let agent = Agent::Kubectl(0);
        let writes = !matches!(call.verb, ApiVerb::Get | ApiVerb::List | ApiVerb::Watch);
        let record = match writes {
            true => {
                self.world.note(RecordId(0), Note::new(agent, crate::commands::read_record(&described(&call, program))))
            }
            false => RecordId(0),
        };
        self.call_for(id, call, agent, record);
    }

    /// The same for an agent of the trace, because of a record.
    pub(super) fn call_for(&mut self, id: CallId, call: ApiCall, agent: Agent, record: RecordId) {
        let kinds: Vec<Kind> = Kind::EXTENSIONS.into_iter().chain(self.custom_kinds()).collect();
        self.observer.see_call(&call);
        self.callers.made += 1;
        let number = self.next_request;
        let call = Box::new(call);
        let mut caller = Caller {
            id,
            call,
            kind: None,
            opened: false,
            dial: None,
            log: None,
            command: None,
            early: Vec::new(),
            tunnel: None,
        };
        if let Some(path) = &caller.call.raw {
            let verb = caller.call.verb.method().to_lowercase();
            let plain = path.split('?').next().unwrap_or(path);
            let user = caller.call.user.as_deref().map(User::parse);
            if let Some(status) = user.and_then(|user| self.world.refusal_of_path(&user, &verb, plain)) {
                let at = wall(&self.world, self.world.now());
                self.callers.tell(id, Some(Answer::Err { at, status: status.to_json() }));
                return self.callers.tell(id, None);
            }
            self.next_request += 1;
            let server = translate::find_server(&caller.call, self.world.setup());
            self.world.ask_health(number, path, server, record);
            self.callers.open.insert(number, caller);
            return;
        }
        match translate::request(&caller.call, &kinds, number, agent, self.callers.made, self.world.setup()) {
            Ok(request) => {
                self.next_request += 1;
                caller.kind = Some(request.kind);
                if let Some(timeout) = caller.timeout() {
                    self.timers.insert((self.world.now() + timeout, CALLERS, number));
                }
                self.callers.open.insert(number, caller);
                self.world.send(request, record, Duration::ZERO);
            }
            Err(status) => {
                let at = wall(&self.world, self.world.now());
                let body = translate::none_of(&caller.call, &kinds);
                let answer = body.map(|body| Answer::Ok { at, body, warnings: Vec::new() });
                self.callers.tell(id, Some(answer.unwrap_or(Answer::Err { at, status })));
                self.callers.tell(id, None);
            }
        }
    }

    /// Takes the answers that have arrived; `None` is the end of a request.
    pub fn take_answers(&mut self) -> Vec<(CallId, Option<Answer>)> {
        self.callers.printed = 0;
        let at = wall(&self.world, self.world.now());
        let answer = |sent| match sent {
            Sent::Answer(answer) => Some(*answer),
            Sent::Printed { errors, data } => Some(commands::output(at, errors, &data)),
            Sent::End => None,
        };
        std::mem::take(&mut self.callers.answers).into_iter().map(|(id, sent)| (id, answer(sent))).collect()
    }

    /// Ends a request that keeps running.
    pub fn hang_up(&mut self, id: CallId) {
        let Some(number) = self.callers.open.iter().find(|(_, caller)| caller.id == id).map(|(number, _)| *number)
        else {
            return self.hang_up_etcd(id);
        };
        let caller = self.callers.open.remove(&number);
        if caller.as_ref().is_some_and(|caller| caller.tunnel.is_some()) {
            return self.world.send_in_tunnel(number, Packet::Close);
        }
        match caller.and_then(|caller| caller.command) {
            Some(command) => self.leave_command(*command),
            None => self.world.unwatch(number),
        }
    }

    /// Handles a message from the API server, if it is for such a request.
    pub(super) fn answer_caller(&mut self, number: u64, mail: &Mail) -> bool {
        let at = wall(&self.world, self.world.now());
        let Some(caller) = self.callers.open.get_mut(&number) else { return false };
        let id = caller.id;
        let mut over = true;
        let mut ignored = None;
        match &mail.delivery {
            Delivery::Reply(reply) => {
                let answer = match &reply.result {
                    Ok(EngineAnswer::Object(object)) if caller.call.subresource.as_deref() == Some("proxy") => {
                        let object = object.clone();
                        self.proxy(number, &object);
                        return true;
                    }
                    Ok(EngineAnswer::Object(pod))
                        if matches!(
                            caller.call.subresource.as_deref(),
                            Some("log" | "exec" | "attach" | "portforward")
                        ) =>
                    {
                        match with_container(&caller.call, &api_json::to_json(pod), at) {
                            Ok(call) => {
                                let streamed = call.body.as_ref().is_some_and(|options| options["streamed"] == true);
                                caller.dial = Some(Box::new(match streamed {
                                    true => Dial::streamed(pod.clone(), &call, commands::number(number)),
                                    false => Dial::new(pod.clone(), &call, false),
                                }));
                                *caller.call = call;
                                self.work_for_caller(number);
                                return true;
                            }
                            Err(status) => Answer::Err { at, status },
                        }
                    }
                    Ok(answer) => {
                        over = !matches!(answer, EngineAnswer::Watching);
                        ignored = translate::ignored(&caller.call);
                        let mut body = translate::body(answer, caller.kind, &caller.call);
                        if reply.created && caller.call.verb != ApiVerb::Create && body.is_object() {
                            body[api::CREATED] = true.into();
                        }
                        Answer::Ok { at, body, warnings: reply.warnings.clone() }
                    }
                    Err(status) if *status == Status::refused() => Answer::ConnectionRefused { at },
                    Err(status) if status.is_network() => Answer::Broken { at },
                    Err(status) => {
                        let mut status = translate::refusal(status, &caller.call);
                        if !reply.warnings.is_empty() {
                            status[api::WARNINGS] = reply.warnings.clone().into();
                        }
                        Answer::Err { at, status }
                    }
                };
                self.effects.note_answer(number, &answer);
                if !std::mem::replace(&mut caller.opened, true) {
                    self.callers.tell(id, Some(answer));
                }
            }
            Delivery::Watch { events, .. } => {
                over = false;
                // The first events may overtake the reply, which comes first in a response.
                let opens = !std::mem::replace(&mut caller.opened, true);
                let version = caller.kind.and_then(|kind| translate::other_version(&caller.call, kind));
                let bookmarks = caller.call.bookmarks;
                if opens {
                    self.callers.tell(id, Some(Answer::Ok { at, body: json!({}), warnings: Vec::new() }));
                }
                for event in events.iter().filter(|event| bookmarks || event.kind != WatchKind::Bookmark) {
                    let object = match &event.object {
                        Some(object) => self.callers.shown.object(object, version.as_deref()),
                        None if event.kind == WatchKind::Bookmark => translate::bookmark(event.resource_version).into(),
                        None => json!({"metadata": {"resourceVersion": event.resource_version.to_string()}}).into(),
                    };
                    let kind = event.kind.as_str().to_owned();
                    self.callers.tell(id, Some(Answer::Event { at, kind, object }));
                }
            }
            Delivery::WatchEnded { status, .. } => {
                if let Some(status) = status {
                    let event = Answer::Event { at, kind: "ERROR".into(), object: status.to_json().into() };
                    self.callers.tell(id, Some(event));
                }
            }
        }
        if over {
            self.callers.tell(id, None);
            self.callers.open.remove(&number);
        }
        self.note_ignored(ignored);
        true
    }

    /// Handles a timer of a request: the kubelet's answer, or new lines of a log.
    pub(super) fn wake_caller(&mut self, number: u64) {
        if number >= http::FIRST {
            return self.wake_http(number);
        }
        if number == real_controllers::TIMER {
            return Supervisor::of(self).wake_real_controllers();
        }
        if real_programs::NUMBERS.contains(&number) {
            return self.wake_real_program(number);
        }
        let at = wall(&self.world, self.world.now());
        let Some(caller) = self.callers.open.get_mut(&number) else { return };
        let id = caller.id;
        if let Some(node) = caller.tunnel {
            return self.look_after_tunnel(number, node);
        }
        if caller.timeout().is_some() {
            return self.world.time_out(number);
        }
        if caller.command.is_some() {
            return self.look_after_command(number);
        }
        let answer = match (&mut caller.dial, &mut caller.log) {
            (Some(dial), _) => dial.poll(&self.exec_rules, &self.world),
            (None, Some(stream)) => dial::new_output(std::slice::from_ref(stream), &self.world).map(|news| {
                stream.from = news["at"].as_i64().unwrap_or(stream.from);
                Ok(news["streams"][0].clone())
            }),
            (None, None) => return,
        };
        let Some(answer) = answer else { return self.work_for_caller(number) };
        let answer = match (answer, caller.call.subresource.as_deref()) {
            (Ok(place), Some("portforward")) => return self.forward(number, &place),
            (Ok(body), _) if body["refused"].is_string() && commands::is_streamed(&caller.call) => {
                Err(dial::status("InternalError", body["refused"].as_str().unwrap_or_default(), 500))
            }
            (answer, _) => answer,
        };
        let follows = caller.call.body.as_ref().is_some_and(|options| options["follow"] == true);
        let goes_on = follows && matches!(&answer, Ok(body) if body["over"] == false);
        if let (Some(dial), Ok(body), true) = (caller.dial.take(), &answer, goes_on) {
            caller.log = Some(dial.log_stream(body["at"].as_i64().unwrap_or(at)));
        }
        let answer = match answer {
            Ok(mut body) => {
                body["over"] = (!goes_on).into();
                Answer::Ok { at, body, warnings: Vec::new() }
            }
            Err(status) => Answer::Err { at, status },
        };
        if goes_on {
            self.callers.tell(id, Some(answer));
            return self.work_for_caller(number);
        }
        self.end_call(number, answer);
    }

    /// Sends the last answer of a request.
    fn end_call(&mut self, number: u64, answer: Answer) {
        let Some(caller) = self.callers.open.remove(&number) else { return };
        self.callers.tell(caller.id, Some(answer));
        self.callers.tell(caller.id, None);
    }

    /// Handles what has arrived from programs in pods.
    pub(super) fn answer_from_pods(&mut self) {
        for (command, part) in self.world.take_sent() {
            self.pass_part(command, part);
        }
        if !self.callers.forwarded.is_empty() {
            self.take_forwarded();
        }
    }

    /// Does what a request to a kubelet needs, and sets the timer at which it is looked after again.
    fn work_for_caller(&mut self, number: u64) {
        let now = self.world.now();
        let Some(caller) = self.callers.open.get_mut(&number) else { return };
        let job = caller.dial.as_mut().and_then(|dial| dial.job(now));
        let timer = match &mut caller.dial {
            Some(dial) => dial.timer(number, &self.world).unwrap_or(now + dial::FOLLOW),
            None => now + dial::FOLLOW,
        };
        let streamed = commands::is_streamed(&caller.call);
        self.timers.insert((timer, CALLERS, number));
        match job {
            Some(Job::Run(command)) if streamed => self.start_command(number, command),
            Some(Job::Run(command)) => self.world.run_command(command),
            Some(Job::Open(node, pod)) => self.world.open_pod(node, pod),
            None => {}
        }
    }
}

/// The request for a log with its container, and the time from which lines are wanted.
fn with_container(call: &ApiCall, pod: &Value, now: i64) -> Result<ApiCall, Value> {
    let mut call = call.clone();
    if call.subresource.as_deref() == Some("portforward") {
        return Ok(call);
    }
    let options = call.body.get_or_insert_with(|| json!({}));
    if options["container"].as_str().is_none_or(str::is_empty) {
        let containers = pod["spec"]["containers"].as_array().into_iter().flatten();
        let names: Vec<&str> = containers.filter_map(|container| container["name"].as_str()).collect();
        let only = if call.subresource.as_deref() == Some("log") { &names[..] } else { names.get(..1).unwrap_or(&[]) };
        let [name] = only else {
            let pod = pod["metadata"]["name"].as_str().unwrap_or_default();
            let names = names.join(" ");
            let message = format!("a container name must be specified for pod {pod}, choose one of: [{names}]");
            return Err(Status::bad_request(message).to_json());
        };
        options["container"] = (*name).into();
    }
    let all = ["initContainers", "containers", "ephemeralContainers"].map(|list| pod["spec"][list].as_array());
    if !all.into_iter().flatten().flatten().any(|container| container["name"] == options["container"]) {
        let [name, pod] = [&options["container"], &pod["metadata"]["name"]].map(|it| it.as_str().unwrap_or_default());
        return Err(Status::bad_request(format!("container {name} is not valid for pod {pod}")).to_json());
    }
    if call.subresource.as_deref() == Some("attach") {
        commands::of_container(options, pod);
    }
    let since =
        options["sinceSeconds"].as_i64().map(|seconds| now.saturating_sub(seconds.saturating_mul(1_000_000_000)));
    let since =
        since.or_else(|| wavetank_engine::objects::calendar::parse_rfc3339_nanos(options["since"].as_str()?).ok());
    options["sinceTime"] = since.map_or(Value::Null, Value::from);
    Ok(call)
}

/// `kubectl: create pods web`
fn described(call: &ApiCall, program: &str) -> String {
    let program = program.split('/').next().filter(|program| !program.is_empty()).unwrap_or("a client");
    let name = call.name.as_deref().or_else(|| call.body.as_ref()?["metadata"]["name"].as_str()).unwrap_or_default();
    let part = call.subresource.as_deref().map_or(String::new(), |part| format!("/{part}"));
    format!("{program}: {} {}{part} {name}", call.verb.as_str(), call.resource).trim_end().to_owned()
}
