//! HTTP requests to the API server from inside the simulation: those of programs in pods and on the reader's machine,
//! and `kubectl --raw`. They pass the same endpoints as the requests of real clients.
//!
//! These clients get a response as a whole. One that goes on ends at its `timeoutSeconds`, or else after a second.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::asked::status;
use api::endpoints::respond::Wanted;
use api::endpoints::{self, Endpoints, Heading, Kinds, Response, Route, paths, proxy, routes};
use api::{Answer, ApiCall, ApiVerb, Asked, Discovered, http_text, identity};
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::Value;
use wavetank_engine::World;
use wavetank_engine::client::Agent;
use wavetank_engine::container::{HttpReply, HttpRequest, NetError, Reply};
use wavetank_engine::inside::Caller;
use wavetank_engine::kernel::{Duration, Endpoint};
use wavetank_engine::objects::{Kind, json};
use wavetank_engine::world::ApiRequest;

use super::super::process::Wake;
use super::super::{ProcessId, Session, translate, wall};
use super::{CALLERS, CallId, kubelet};

/// Numbers of these requests begin here, above those that real clients get.
pub(super) const FIRST: CallId = 1 << 63;
/// Time after which a response ends that would go on for ever.
const STREAM: Duration = Duration::from_secs(1);
/// Longest `timeoutSeconds`. [s]
const MAX_TIMEOUT: u64 = 365 * 86_400;

#[derive(Clone, Default)]
pub(super) struct Http {
    endpoints: Endpoints,
    /// The added types, with the versions of the objects that they were made from.
    kinds: (Vec<u64>, Arc<Kinds>),
    open: BTreeMap<CallId, Open>,
    made: u64,
    /// Answers that have not been handled yet; `None` is the end of a request.
    pub(super) arrived: Vec<(CallId, Option<Answer>)>,
}

/// Who gets the response.
#[derive(Clone, Copy, Debug)]
pub(in crate::session) enum HttpClient {
    Kubectl(ProcessId),
    /// A request of a program on the reader's machine, and whether it passes `kubectl proxy`.
    Machine {
        id: u64,
        proxied: bool,
    },
    /// A request that came over the network of the cluster, to this address.
    Network(Caller, std::net::Ipv4Addr),
}

/// Who sends a request, and where.
#[derive(Clone)]
pub(in crate::session) struct HttpSender {
    client: HttpClient,
    /// The user for whom kubectl sends it; otherwise its own credentials count.
    user: Option<String>,
    /// The API server whose own address it has named.
    server: Option<u8>,
    /// Whether a server has just answered it.
    has_heard: bool,
}

impl HttpSender {
    pub fn new(client: HttpClient, user: Option<String>, server: Option<u8>) -> Self {
        HttpSender { client, user, server, has_heard: false }
    }

    /// Whether it would surely get an answer, so that a response that is known at once needs no request.
    fn is_answered(&self, world: &World) -> bool {
        let is_hindered = || world.unhealthy_links().iter().any(|(from, to)| [from, to].contains(&&Endpoint::Outside));
        let names_one_of_several = self.server.is_some() && world.setup().api_servers > 1;
        self.has_heard || !names_one_of_several && world.has_answering_api_server() && !is_hindered()
    }
}

#[derive(Clone)]
struct Open {
    client: HttpClient,
    asked: Asked,
    heading: Heading,
    awaited: Awaited,
    /// The response as far as it is known; the request's timer sends it.
    reply: Option<HttpReply>,
    warnings: Vec<String>,
}

#[derive(Clone)]
enum Awaited {
    Nothing,
    Path,
    Program,
    Objects(Box<Wanted>),
    /// Any answer of the server, after which this request begins anew.
    Server(Box<HttpRequest>, HttpSender),
}

impl Session {
    /// The types that the cluster has besides the built-in ones.
    pub fn kinds(&mut self) -> Arc<Kinds> {
        let found = self.world.discovery();
        let definitions = if found.is_empty() { Vec::new() } else { self.world.objects(Kind::CRD) };
        let services = self.world.objects(Kind::API_SERVICE);
        let metrics = self.world.serves_metrics();
        let versions = definitions.iter().chain(&services).map(|object| object.meta().resource_version);
        let state: Vec<u64> = versions.chain([found.len() as u64, metrics.into()]).collect();
        let (host, port) = self.world.setup().api_server_address();
        let known = &mut self.callers.http.get_or_insert_default().kinds;
        if known.0 != state {
            let definitions = definitions.iter().map(|definition| json::to_json(definition)).collect();
            let printers = found.iter().flat_map(|defined| Discovered::of(defined)).collect();
            let services = services.iter().map(|service| json::to_json(service));
            let services = services.filter(|service| service["spec"]["service"].is_object()).collect();
            let address = format!("{host}:{port}");
            *known = (state, Arc::new(Kinds { definitions, printers, metrics, services, address }));
        }
        known.1.clone()
    }

    /// Sends a call of kubectl that names its path.
    pub(in crate::session) fn ask_raw(&mut self, process: ProcessId, call: &ApiCall) {
        let body = call.body.as_ref().and_then(Value::as_str).unwrap_or_default();
        let format = if body.trim_start().starts_with('{') { "application/json" } else { "application/yaml" };
        let mut headers = vec![("User-Agent".to_owned(), "kubectl/v1.36.2".to_owned())];
        headers.extend((!body.is_empty()).then(|| ("Content-Type".to_owned(), format.to_owned())));
        let method = call.verb.method().to_owned();
        let path = call.raw.clone().unwrap_or_default();
        let request = HttpRequest { method, tls: true, path, headers, body: body.into(), ..HttpRequest::default() };
        let user = Some(call.user.clone().unwrap_or_default());
        let server = translate::find_server(call, self.world.setup());
        self.ask_http(HttpSender::new(HttpClient::Kubectl(process), user, server), &request);
    }

    /// Ends the request of a kubectl that has exited, so that it is not carried out later.
    pub(in crate::session) fn give_up_raw(&mut self, process: ProcessId) {
        let Some(http) = self.callers.http.as_deref_mut() else { return };
        let own = http.open.extract_if(.., |_, open| matches!(open.client, HttpClient::Kubectl(it) if it == process));
        for id in Vec::from_iter(own.map(|(id, _)| id)) {
            self.hang_up(id);
        }
    }

    pub(in crate::session) fn ask_http(&mut self, sender: HttpSender, request: &HttpRequest) {
        let client = sender.client;
        let server = sender.server.map(|server| self.world.setup().address_of_server(server).to_string());
        let text = |name: &str| header(request, name).unwrap_or_default().to_owned();
        let asked = Asked {
            method: request.method.clone(),
            target: request.path.clone(),
            content_type: text("content-type"),
            program: text("user-agent"),
            user: sender.user.clone().unwrap_or_else(|| credentials(request)),
            body: String::from_utf8_lossy(&request.body).into_owned(),
        };
        let heading = Heading { accept: text("accept"), if_none_match: text("if-none-match") };
        let mut open = Open { client, asked, heading, awaited: Awaited::Nothing, reply: None, warnings: Vec::new() };
        let kinds = self.kinds();
        let http = self.callers.http.get_or_insert_default();
        http.made += 1;
        let id = FIRST + http.made;
        let call = open.route(request, kinds).map_err(|response| open.reply = Some(reply(response)));
        let call = call.map(|call| ApiCall { server: server.clone(), ..call });
        let program = open.asked.program.clone();
        http.open.insert(id, open);
        let is_sent = call.is_ok();
        match (call, client) {
            (Err(()), _) => {}
            (Ok(call), HttpClient::Kubectl(process)) => {
                let running = self.processes.get(&process);
                let (agent, record) =
                    running.map_or((Agent::Kubectl(0), Default::default()), |it| (it.agent, it.record));
                self.call_for(id, call, agent, record);
            }
            (Ok(call), _) => self.call(id, call, &program),
        }
        let Some(http) = self.callers.http.as_deref_mut() else { return };
        if is_sent && http.arrived.last().is_none_or(|(last, _)| *last != id) {
            return;
        }
        if sender.is_answered(&self.world) {
            // A response that is known at once is sent from the loop of events, too.
            self.timers.insert((self.world.now(), CALLERS, id));
        } else if let Some(open) = http.open.get_mut(&id) {
            // A server that is down, hangs or is cut off does not even refuse a request.
            (open.reply, open.awaited) = (None, Awaited::Server(Box::new(request.clone()), sender));
            http.arrived.retain(|(other, _)| *other != id);
            let probe = Asked { method: "GET".to_owned(), target: "/version".to_owned(), ..Asked::default() };
            self.call(id, ApiCall { server, ..probe.path_call() }, &program);
        }
    }

    /// Sends the requests that have reached the API server or a kubelet, and passes on the answers that have arrived.
    #[inline]
    pub(in crate::session) fn serve_http(&mut self) {
        for ApiRequest { from, request, address } in self.world.take_api_requests() {
            match distrust(&request).filter(|_| matches!(from, Caller::Program(..))) {
                Some(error) => self.world.answer_request(from, Reply::Failed(error)),
                None if request.port == kubelet::PORT => self.ask_kubelet(from, address, &request),
                None => {
                    let server = self.world.setup().server_at(address);
                    self.ask_http(HttpSender::new(HttpClient::Network(from, address), None, server), &request);
                }
            }
        }
        while let Some(http) = self.callers.http.as_mut().filter(|http| !http.arrived.is_empty()) {
            for (id, answer) in std::mem::take(&mut http.arrived) {
                self.take_answer(id, answer);
            }
        }
    }

    fn ask_kubelet(&mut self, from: Caller, address: std::net::Ipv4Addr, request: &HttpRequest) {
        let setup = self.world.setup();
        let node = (0..setup.nodes.len() as u32).find(|node| setup.node_ip(*node) == address);
        let node = node.expect("only the address of a node leads to a kubelet");

        let mut reply = kubelet::reply(&self.world, node, request, &credentials(request));
        reply.address = address.to_string();
        if request.method == "HEAD" {
            reply.body.clear();
        }
        self.world.answer_request(from, Reply::Http(reply));
    }

    /// Handles the timer of a request.
    pub(super) fn wake_http(&mut self, id: CallId) {
        if self.callers.http.as_ref().and_then(|http| http.open.get(&id)).is_some_and(|open| open.reply.is_some()) {
            self.hang_up(id);
            self.respond(id, None);
        }
    }

    fn take_answer(&mut self, id: CallId, answer: Option<Answer>) {
        let Some(Http { endpoints, kinds, open, .. }) = self.callers.http.as_deref_mut() else { return };
        let Some(open) = open.get_mut(&id) else { return };
        let Some(answer) = answer else { return self.respond(id, None) };
        let asked = &open.asked;
        let heading = &open.heading;
        let awaited = &mut open.awaited;
        if let Answer::Ok { warnings, .. } = &answer {
            open.warnings.clone_from(warnings);
        }
        let response = match (awaited, answer) {
            (_, lost @ (Answer::ConnectionRefused { .. } | Answer::Broken { .. } | Answer::Timeout { .. })) => {
                return self.respond(id, Some(lost));
            }
            (Awaited::Server(..), _) => return,
            (Awaited::Path, answer) => endpoints.path_response(asked, heading, &kinds.1, answer).map(reply),
            (Awaited::Program, Answer::Ok { body, .. }) => Some(program_reply(&body)),
            (Awaited::Objects(wanted), answer) if goes_on(&wanted.call, &answer) => {
                let is_over = matches!(&answer, Answer::Ok { body, .. } if body["over"] == true);
                let (content_type, piece) = match answer {
                    Answer::Ok { body, .. } if body["text"].is_string() => {
                        ("text/plain", body["text"].as_str().unwrap_or_default().into())
                    }
                    answer => (wanted.type_of_events(), wanted.event(answer).unwrap_or_default()),
                };
                if let Some(reply) = &mut open.reply {
                    return reply.body.extend(piece);
                }
                let seconds = asked.parameters().get("timeoutSeconds").and_then(|text| text.parse::<u64>().ok());
                let given = seconds.filter(|seconds| *seconds > 0).map(|it| Duration::from_secs(it.min(MAX_TIMEOUT)));
                if given.is_none() && !is_over {
                    let from = if let HttpClient::Network(from, _) = open.client { Some(from) } else { None };
                    self.world.report_ended_stream(from, &asked.target);
                }
                self.timers.insert((self.world.now() + given.unwrap_or(STREAM), CALLERS, id));
                Some(reply(Response::new(200, content_type, piece)))
            }
            (Awaited::Objects(wanted), answer) => endpoints::response(wanted, answer).map(reply),
            (_, Answer::Err { status, .. }) => Some(reply(heading.refusal(asked, &status))),
            _ => None,
        };
        open.reply = response;
    }

    /// Ends a request with its response, or with the way in which the connection was lost.
    fn respond(&mut self, id: CallId, lost: Option<Answer>) {
        let Some(open) = self.callers.http.as_mut().and_then(|http| http.open.remove(&id)) else { return };
        if let (Awaited::Server(request, sender), None) = (&open.awaited, &lost) {
            return self.ask_http(HttpSender { has_heard: true, ..sender.clone() }, request);
        }
        let at = wall(&self.world, self.world.now());
        let reply = open.reply.ok_or(lost.unwrap_or(Answer::Broken { at }));
        let to_program = |reply: Result<HttpReply, Answer>, address: String| match reply {
            Ok(reply) if open.asked.method == "HEAD" => Reply::Http(HttpReply { address, body: Vec::new(), ..reply }),
            Ok(reply) if reply.status == 501 => Reply::Http(HttpReply { address, ..reply }.mark_not_simulated()),
            Ok(reply) => Reply::Http(HttpReply { address, ..reply }),
            Err(Answer::ConnectionRefused { .. }) => Reply::Failed(NetError::Refused),
            Err(_) => Reply::Failed(NetError::Reset),
        };
        match open.client {
            HttpClient::Kubectl(process) => {
                let answer = match reply {
                    Ok(reply) if reply.status >= 400 => {
                        Answer::Err { at, status: paths::status_of(reply.status, &reply.body) }
                    }
                    Ok(reply) => {
                        Answer::Ok { at, body: String::from_utf8_lossy(&reply.body).into(), warnings: open.warnings }
                    }
                    Err(lost) => lost,
                };
                self.wake(process, Wake::Answer(Box::new(answer)));
            }
            HttpClient::Machine { id, proxied } => {
                // `kubectl proxy` is still there, and passes its error on.
                let error = "dial tcp 127.0.0.1:6443: connect: connection refused\n";
                let of_proxy = || self::reply(Response::new(500, "text/plain; charset=utf-8", error));
                let reply = reply.or_else(|lost| if proxied { Ok(of_proxy()) } else { Err(lost) });
                self.reply_to_machine(id, to_program(reply, "127.0.0.1".to_owned()));
            }
            HttpClient::Network(from, address) => {
                self.world.answer_request(from, to_program(reply, address.to_string()))
            }
        }
    }
}

impl Open {
    /// The call that the request stands for; the error is the response to one that needs none.
    fn route(&mut self, request: &HttpRequest, kinds: Arc<Kinds>) -> Result<ApiCall, Response> {
        let Open { asked, heading, awaited, client, .. } = self;
        if !request.tls && !matches!(client, HttpClient::Machine { proxied: true, .. }) {
            let text = "Client sent an HTTP request to an HTTPS server.\n";
            return Err(Response::new(400, "text/plain; charset=utf-8", text));
        }
        let headers = request.headers.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        asked.user = identity::acting(asked.user.clone(), headers).map_err(|status| heading.refusal(asked, &status))?;
        if asked.proxied().is_some() {
            // kubectl would follow the redirection.
            if let Some(response) = proxy::redirect(asked).filter(|_| !matches!(client, HttpClient::Kubectl(_))) {
                return Err(response);
            }
            let mut headers = request.headers.clone();
            headers.retain(|(name, _)| !name.starts_with(':') && !proxy::is_credential(name));
            (asked.content_type, asked.body) =
                http_text::write(&asked.method, &asked.proxied_target(), &headers, &request.body);
            *awaited = Awaited::Program;
        } else if request.body.len() > routes::MAX_BODY {
            return Err(heading.refusal(asked, &routes::too_large()));
        }
        let call = asked.call().map_err(|status| heading.refusal(asked, &status))?.unwrap_or_else(|| asked.path_call());
        if call.raw.is_some() {
            *awaited = Awaited::Path;
        }
        if !matches!(awaited, Awaited::Nothing) {
            return Ok(call);
        }
        if matches!(call.subresource.as_deref(), Some("exec" | "attach" | "portforward")) {
            return Err(heading.refusal(asked, &status(400, "BadRequest", "Upgrade request required")));
        }
        match endpoints::route(asked, call, heading, kinds) {
            Route::Done(response) => Err(response),
            Route::Call(wanted) => {
                let call = wanted.call.clone();
                *awaited = Awaited::Objects(wanted);
                Ok(call)
            }
        }
    }
}

/// Whether an answer is a piece of a watch or of a log.
fn goes_on(call: &ApiCall, answer: &Answer) -> bool {
    (call.verb == ApiVerb::Watch || call.subresource.as_deref() == Some("log")) && !matches!(answer, Answer::Err { .. })
}

fn header<'a>(request: &'a HttpRequest, name: &str) -> Option<&'a str> {
    request.headers.iter().find(|(it, _)| it.eq_ignore_ascii_case(name)).map(|(_, value)| value.as_str())
}

/// The user of a request by its certificate, if the cluster has signed that, or else by its token.
fn credentials(request: &HttpRequest) -> String {
    let given = header(request, ":cert").and_then(certificates::Certificate::from_pem);
    if let Some(own) = given.filter(|it| it.is_signed_by(&certificates::Authority::of_cluster(0).certificate)) {
        let name = own.subject().values("CN").concat();
        let groups = own.subject().values("O");
        return identity::Named { name, groups, ..Default::default() }.by("");
    }
    let token = header(request, "authorization").and_then(identity::bearer);
    token.map_or_else(|| identity::ANONYMOUS.to_owned(), identity::of_token)
}

/// The error of curl or wget in a container that has not been given the cluster's authority.
fn distrust(request: &HttpRequest) -> Option<NetError> {
    let checks = header(request, "user-agent").is_some_and(|name| name.starts_with("curl") || name.starts_with("Wget"));
    let has_authority = header(request, ":cacert").is_some_and(|text| text.contains("BEGIN CERTIFICATE"));
    // A kubelet signs its certificate itself.
    let knows = has_authority && request.port != kubelet::PORT;
    let refuses = request.tls && checks && !knows && header(request, ":insecure").is_none();
    refuses.then(|| NetError::Certificate("unable to get local issuer certificate".to_owned()))
}

fn reply(response: Response) -> HttpReply {
    let mut headers = vec![("Content-Type".to_owned(), response.content_type.to_owned())];
    headers.retain(|(_, value)| !value.is_empty());
    headers.extend(response.headers.into_iter().map(|(name, value)| (http_text::title(name), value)));
    HttpReply { status: response.code, headers, body: response.body, address: String::new() }
}

/// What a program behind the subresource `proxy` has answered.
fn program_reply(answer: &Value) -> HttpReply {
    HttpReply {
        status: answer["status"].as_u64().and_then(|code| u16::try_from(code).ok()).unwrap_or(502),
        headers: serde_json::from_value(answer["headers"].clone()).unwrap_or_default(),
        body: BASE64_STANDARD.decode(answer["body"].as_str().unwrap_or_default()).unwrap_or_default(),
        address: String::new(),
    }
}
