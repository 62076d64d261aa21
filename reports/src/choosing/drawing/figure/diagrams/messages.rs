//! Who tells whom what: the records of a trace as messages.
//!
//! The trace has no record of a watch event. One is drawn where a component starts work whose cause is a write.

use std::collections::{BTreeMap, BTreeSet};

use kernel::sort::SharedSort;
use objects::{Key, Kind};
use protocol::client::Agent;
use protocol::request::{Subresource, Verb};
use protocol::trace::note::{Change, PodStep};
use protocol::trace::{Origin, Record, What};

use super::distinctions::Distinctions;
use super::excerpt::Exchange;
use super::labels::{self, Words};
use super::{Context, contains};
use crate::choosing::drawing::facts::{is_of_provisioner, name_component};
use crate::choosing::drawing::words::plain;
use crate::duration::SECOND;
use crate::layout::diagram::sequence::Form;
use crate::reading::account::Target;
use crate::reading::history::read_revision;

/// In place of the answer to a request, and of that to a DNS query.
pub(super) const NO_REPLY: &str = "no reply";
pub(super) const NO_ANSWER: &str = "no answer";

/// Who sends or receives a message.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Party {
    pub sort: Sort,
    pub name: String,
}

/// In the order in which participants stand by default.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Sort {
    Client,
    ApiServer,
    Webhook,
    Etcd,
    Custom,
    Controller,
    Scheduler,
    Kubelet,
    Proxy,
    Pod,
    Dns,
}

#[derive(Clone, Debug)]
pub(super) struct Message<'a> {
    /// [ns]
    pub at: u64,
    /// `None` for a mark or a fault.
    pub parties: Option<(Party, Party)>,
    pub form: Form,
    pub words: Words,
    pub object: Option<&'a (Kind, Key)>,
    /// The answer, if it has no arrow of its own.
    pub answer: String,
    /// That of what it has stored, unless a webhook has changed it.
    pub revision: Option<u64>,
    pub has_failed: bool,
    /// Whether it is a reply that says no more than "done".
    pub is_receipt: bool,
    /// Whether its instant is only a bound.
    pub is_untimed: bool,
    /// Whether it happens in any cluster and explains little: a status update, a read, a retry.
    pub is_routine: bool,
    /// The record of the request that it belongs to.
    pub request: Option<u64>,
}

impl Party {
    fn new(sort: Sort, name: impl Into<String>) -> Party {
        Party { sort, name: name.into() }
    }

    pub fn api_server() -> Party {
        Party::new(Sort::ApiServer, "API server")
    }
}

impl<'a> Message<'a> {
    fn new(at: u64, parties: Option<(Party, Party)>, form: Form, words: Words) -> Message<'a> {
        let answer = String::new();
        let object = None;
        let revision = None;
        let request = None;
        Message {
            at,
            parties,
            form,
            words,
            object,
            answer,
            revision,
            has_failed: false,
            is_receipt: false,
            is_untimed: false,
            is_routine: false,
            request,
        }
    }
}

struct Reader<'a> {
    context: &'a Context<'a>,
    exchanges: BTreeMap<u64, Exchange<'a>>,
    distinctions: Distinctions<'a>,
    messages: Vec<Message<'a>>,
    /// For each request, its place among the messages.
    requests: BTreeMap<u64, usize>,
    /// For each revision, the request that has stored it.
    writers: BTreeMap<u64, u64>,
    /// The names of the commands that run.
    commands: BTreeMap<Agent, String>,
    /// For each record, the watch event that it follows from.
    triggers: BTreeMap<u64, usize>,
    /// The clients that have a list of a kind, and the watch events that were drawn.
    listed: BTreeSet<(Agent, Kind)>,
    delivered: BTreeMap<(u64, Agent), usize>,
}

/// All messages of the excerpt, in order of time.
pub(super) fn list_messages<'a>(context: &'a Context<'a>) -> Vec<Message<'a>> {
    let exchanges = context.excerpt.list_exchanges();
    let distinctions = Distinctions::new(&exchanges);
    let (requests, writers, commands, triggers, listed, delivered) = Default::default();
    let mut reader = Reader {
        context,
        exchanges,
        distinctions,
        messages: Vec::new(),
        requests,
        writers,
        commands,
        triggers,
        listed,
        delivered,
    };

    context.excerpt.records.iter().for_each(|record| reader.take(record));
    let mut messages = reader.messages;
    messages.extend(list_lookups(context));
    messages.shared_sort_by_key(|message| message.at);
    messages
}

fn list_lookups<'a>(context: &Context<'a>) -> Vec<Message<'a>> {
    let account = &context.facts.account;
    let lookups = account.details.lookups.iter().enumerate().filter(|(_, it)| contains(context.excerpt.period, it.at));
    let each = lookups.flat_map(|(place, lookup)| {
        let record_type = account.lookup_types.get(place).map_or(String::new(), |it| format!(" ({it})"));
        let pod = context.name_object("Pod", &Key::new(&lookup.namespace, &lookup.pod), lookup.at);
        let pod = Party::new(Sort::Pod, pod);
        let server = Party::new(Sort::Dns, "DNS server");
        let answered = lookup.answers.iter().map(|(name, records)| match records {
            Some(records) if records.is_empty() => (name, "no records".to_owned(), false),
            Some(records) => (name, crate::choosing::drawing::words::list(records), false),
            None => (name, "NXDOMAIN".to_owned(), true),
        });
        let all = answered.chain(lookup.unanswered.iter().map(|name| (name, String::new(), true)));
        all.flat_map(move |(name, answer, has_failed)| {
            let asked = Message::new(
                lookup.at,
                Some((pod.clone(), server.clone())),
                Form::Request,
                Words::plain(format!("{name}?{record_type}")),
            );
            if answer.is_empty() {
                return vec![Message { answer: NO_ANSWER.to_owned(), has_failed, ..asked }];
            }
            let reply = Message::new(lookup.at, Some((server.clone(), pod.clone())), Form::Reply, Words::plain(answer));
            vec![asked, Message { has_failed, ..reply }]
        })
    });
    each.collect()
}

impl<'a> Reader<'a> {
    fn name_party(&self, agent: Agent) -> Party {
        let setup = self.context.excerpt.setup;
        let own = || name_component(setup, agent);
        match agent {
            Agent::ApiServer(_) => Party::api_server(),
            Agent::Etcd(_) => Party::new(Sort::Etcd, "etcd"),
            Agent::Kubectl(_) | Agent::Etcdctl(_) | Agent::Load(_) | Agent::Script | Agent::Installer => {
                Party::new(Sort::Client, self.commands.get(&agent).map_or(agent.name(), String::as_str))
            }
            Agent::Custom(_) => Party::new(Sort::Custom, own()),
            Agent::Scheduler(_) => Party::new(Sort::Scheduler, own()),
            Agent::Kubelet(_) | Agent::KubeProxy(_) => {
                let sort = if matches!(agent, Agent::Kubelet(_)) { Sort::Kubelet } else { Sort::Proxy };
                Party::new(sort, trace_file::jsonl::agent_name(setup, agent).replace('/', " "))
            }
            _ => Party::new(Sort::Controller, own()),
        }
    }

    /// Commands that run at the same time are `kubectl`, `kubectl 2` and so on.
    fn name_command(&mut self, agent: Agent, line: &str) {
        let tool = if agent.is_real_program() { line.split(' ').next().unwrap_or(line) } else { agent.name() };
        let mut names = (1..).map(|number| if number == 1 { tool.to_owned() } else { format!("{tool} {number}") });
        let name = names.find(|name| !self.commands.values().any(|taken| taken == name));
        self.commands.extend(name.map(|name| (agent, name)));
    }

    /// A message that is not routine makes the watch event before it worth drawing.
    fn add(&mut self, record: &Record, message: Message<'a>) {
        if let Some(trigger) = self.triggers.get(&record.id.0).filter(|_| !message.is_routine) {
            self.messages[*trigger].is_routine = false;
        }
        self.messages.push(message);
    }

    fn take(&mut self, record: &'a Record) {
        let at = self.context.excerpt.find_instant(record);
        let by = record.note.by;
        match &record.note.what {
            What::Command { line, .. } => self.name_command(by, line),
            What::Exited { .. } => drop(self.commands.remove(&by)),
            What::Started => self.listed.retain(|(client, _)| *client != by),
            _ => {}
        }
        let is_answer = matches!(record.note.what, What::Reply { .. } | What::Webhook(_));
        if !is_answer && !contains(self.context.excerpt.period, at) {
            return;
        }

        self.follow_cause(record, at);
        let across = |text: String| Message::new(at, None, Form::Mark, Words::plain(text));
        match &record.note.what {
            What::Mark { text } => self.messages.push(across(plain(text))),
            What::FaultBegan { fault } => {
                self.messages.push(Message { has_failed: true, ..across(format!("fault: {fault}")) })
            }
            What::FaultEnded { fault } => self.messages.push(across(format!("no longer: {fault}"))),
            What::Request { from, verb, subresource } => self.add_request(record, (*from, *verb, *subresource)),
            What::Reply { .. } => self.add_reply(record),
            What::Webhook(_) => self.add_call(record),
            What::Committed { revision, .. } => self.add_commit(record, *revision),
            _ => self.add_work(record, at),
        }
    }

    /// Draws the watch event that a record follows from, or hands on that of its cause.
    fn follow_cause(&mut self, record: &'a Record, at: u64) {
        if matches!(record.note.what, What::Wait(_)) {
            return;
        }
        let Some(cause) = self.context.excerpt.find_cause_before_waits(record) else { return };
        let (What::Committed { change, .. }, Some(object)) = (&cause.note.what, &cause.note.object) else {
            let trigger = self.triggers.get(&cause.id.0).copied();
            return self.triggers.extend(trigger.map(|trigger| (record.id.0, trigger)));
        };
        let by = if let What::Request { from, .. } = record.note.what { from } else { record.note.by };
        if matches!(by, Agent::ApiServer(_) | Agent::Script | Agent::Traffic(_)) {
            return;
        }

        let kind = match change {
            Change::Deleted => " deleted",
            Change::Created
            | Change::Pod { created: true, .. }
            | Change::Node { created: true, .. }
            | Change::Workload { created: true, .. } => " added",
            _ => " modified",
        };
        let words = Words::about(self.context, ("watch event:", kind), object, at);
        let event = Message::new(at, Some((Party::api_server(), self.name_party(by))), Form::WatchEvent, words);
        let place = *self.delivered.entry((cause.id.0, by)).or_insert(self.messages.len());
        if place == self.messages.len() {
            // The event has come at some time between the write and the reaction to it.
            let is_untimed = at - self.context.excerpt.find_instant(cause) > SECOND / 20;
            self.messages.push(Message { object: Some(object), is_routine: true, is_untimed, ..event });
        }
        self.triggers.insert(record.id.0, place);
    }

    fn add_request(&mut self, record: &'a Record, (from, verb, subresource): (Agent, Verb, Subresource)) {
        let excerpt = self.context.excerpt;
        let exchange = &self.exchanges[&record.id.0];
        let Some(object) = exchange.object().filter(|_| !matches!(from, Agent::ApiServer(_))) else { return };
        let at = excerpt.find_instant(record);
        let sender = if is_of_provisioner(from, verb, object.0) {
            Party::new(Sort::Controller, "provisioner")
        } else {
            self.name_party(from)
        };
        let parties = (sender, Party::api_server());
        let words = self.distinctions.add_to(labels::name_request(self.context, exchange), exchange);
        let mut message = Message::new(at, Some(parties.clone()), Form::Request, words);
        (message.object, message.request) = (Some(object), Some(record.id.0));
        if let Some(revision) = excerpt.revisions.get(&record.id.0) {
            self.writers.insert(*revision, record.id.0);
            message.revision = (!exchange.is_mutated()).then_some(*revision);
        }
        message.is_routine = self.is_routine(exchange, (from, verb, subresource));
        if exchange.reply.is_none() {
            NO_REPLY.clone_into(&mut message.answer);
        }

        let cause = excerpt.find_cause_before_waits(record).map(|cause| &cause.note.what);
        let expiry = self.context.facts.account.faults.iter().rfind(|it| {
            it.expires_watches
                && it.began <= at
                && matches!(cause, Some(What::FaultBegan { fault }) if *fault.label == it.label)
        });
        let has_expired = verb == Verb::Watch && expiry.is_some();
        if has_expired {
            // The client has backed off since, perhaps until after the fault.
            let at = expiry.and_then(|fault| fault.ended).map_or(at, |ended| at.min(ended.saturating_sub(1)));
            let words = Words::plain("410 Expired: the watch ends".to_owned());
            let end = Message::new(at, Some((parties.1, parties.0)), Form::WatchEvent, words);
            self.messages.push(Message { has_failed: true, is_untimed: true, object: Some(object), ..end });
        }
        // An informer asks for the list and the watch with one request.
        let is_first = matches!(verb, Verb::List | Verb::Watch) && self.listed.insert((from, object.0));
        if verb == Verb::Watch && (has_expired || is_first && matches!(cause, Some(What::Started))) {
            message.words = Words::plain(format!("list and {}", message.words.one));
        }
        self.requests.insert(record.id.0, self.messages.len());
        self.add(record, message);
    }

    fn is_routine(&self, exchange: &Exchange<'a>, (from, verb, subresource): (Agent, Verb, Subresource)) -> bool {
        let code = exchange.status().map_or(0, |(code, _)| code);
        let is_telling = self.distinctions.is_contested(exchange) || self.distinctions.shows_access(exchange);
        match from {
            Agent::Custom(_) => false,
            _ if from.is_real_program() => false,
            Agent::Kubectl(_) | Agent::Script => !verb.mutating() && !is_telling,
            Agent::Kubelet(_) if subresource == Subresource::Status => !self.reports_readiness(exchange),
            Agent::DeploymentController
                if verb != Verb::Create && exchange.object().is_some_and(|it| it.0 == Kind::Deployment) =>
            {
                true
            }
            _ if verb == Verb::DeleteCollection => !self.finds_objects(exchange),
            _ => !verb.mutating() || subresource == Subresource::Status || matches!(code, 404 | 409),
        }
    }

    /// Whether the namespace of a request has had objects of its kind. An ending namespace is asked for every kind.
    fn finds_objects(&self, exchange: &Exchange<'a>) -> bool {
        let (Some((kind, key)), Some(history)) = (exchange.object(), &self.context.facts.history) else { return true };
        history.objects().any(|it| it.kind == kind.name() && it.key.namespace == key.namespace)
    }

    /// Whether a kubelet says that a pod has become ready, or no longer is.
    fn reports_readiness(&self, exchange: &Exchange<'a>) -> bool {
        let (Some((_, key)), Some(reply)) = (exchange.object(), exchange.reply) else { return false };
        let sent = self.context.excerpt.find_instant(exchange.request);
        let done = self.context.excerpt.find_instant(reply);
        let is_ready = |pod: &crate::choosing::drawing::facts::Pod, at: u64| {
            pod.before(at) == Some(crate::choosing::drawing::facts::State::Ready)
        };
        self.context.find_pod(key, sent).is_some_and(|(_, pod)| is_ready(pod, sent) != is_ready(pod, done + 1))
    }

    fn add_reply(&mut self, record: &'a Record) {
        let Some(exchange) = self.exchanges.get(&record.cause.0) else { return };
        let asked = self.requests.get(&record.cause.0).map(|place| &self.messages[*place]);
        let (Some(asked), Some((code, reason))) = (asked, exchange.status()) else { return };

        let at = self.context.excerpt.find_instant(record);
        let version = if code < 400 { self.find_returned_version(exchange, [asked.at, at]) } else { None };
        let text = version.map_or(format!("{code} {reason}"), |version| format!("{code}, resourceVersion {version}"));
        let parties = asked.parties.clone().map(|(client, server)| (server, client));
        let reply = Message::new(at, parties, Form::Reply, Words::plain(text.trim_end().to_owned()));
        let is_routine = asked.is_routine;
        self.messages.push(Message {
            has_failed: code >= 400,
            is_receipt: code < 400 && version.is_none(),
            is_routine,
            object: asked.object,
            request: asked.request,
            ..reply
        });
    }

    /// The version in the reply about a contested object. `instants` are those of the request and of the reply.
    fn find_returned_version(&self, exchange: &Exchange<'a>, instants: [u64; 2]) -> Option<u64> {
        if !self.distinctions.is_contested(exchange) {
            return None;
        }
        let (kind, key) = exchange.object()?;
        let versions = self.context.facts.history.as_ref()?.find(kind.name(), key)?;
        let stored = self.context.excerpt.revisions.get(&exchange.request.id.0).copied();
        // If the object was written meanwhile, it is not known which version a read has returned.
        let [first, last] = instants.map(|at| read_revision(&versions.at(at)?));
        stored.or(if first == last { first } else { None })
    }

    fn add_call(&mut self, record: &'a Record) {
        let (What::Webhook(call), Some(exchange)) = (&record.note.what, self.exchanges.get(&record.cause.0)) else {
            return;
        };
        let Some(object) = exchange.object() else { return };
        let at = self.context.excerpt.find_instant(record);
        let webhook =
            Party::new(Sort::Webhook, format!("webhook {}", call.webhook.trim_end_matches(Target::WEBHOOK_DOMAIN)));
        let named = self.context.excerpt.find_instant(exchange.reply.unwrap_or(record));
        let words = Words::about(self.context, ("review", ""), object, named);

        let answer = labels::name_outcome(call).to_owned();
        let has_failed = matches!(answer.as_str(), "denied" | "call fails");
        let asked = Message::new(at, Some((Party::api_server(), webhook)), Form::Request, words);
        self.messages.push(Message {
            answer,
            has_failed,
            object: Some(object),
            request: Some(record.cause.0),
            ..asked
        });
    }

    fn add_commit(&mut self, record: &'a Record, revision: u64) {
        let asked = self.writers.get(&revision).map(|request| &self.messages[self.requests[request]]);
        let (Some(asked), Some(object)) = (asked, &record.note.object) else { return };
        let at = self.context.excerpt.find_instant(record);
        let parties = Some((Party::api_server(), Party::new(Sort::Etcd, "etcd")));
        let stored = Message::new(at, parties, Form::Request, Words::about(self.context, ("store", ""), object, at));
        let answer = format!("revision {revision}");
        let is_routine = asked.is_routine;
        let request = asked.request;
        self.messages.push(Message { answer, is_routine, object: Some(object), request, ..stored });
    }

    /// What a component does by itself.
    fn add_work(&mut self, record: &'a Record, at: u64) {
        let by = record.note.by;
        let object = record.note.object.as_ref();
        let about = |before: &str| object.map(|object| Words::about(self.context, (before, ""), object, at));
        let plainly = |text: &str| Some(Words::plain(text.to_owned()));
        let is_custom = matches!(by, Agent::Custom(_));
        let (words, is_routine, has_failed) = match &record.note.what {
            What::Reconcile if is_custom && self.is_resync(record, at) => (about("resync:"), false, false),
            What::Reconcile => (about("reconcile"), !is_custom, false),
            What::Reconciled { error } if !error.is_empty() => (plainly(&format!("fails: {error}")), !is_custom, true),
            What::Remark { text } if is_custom => return self.add_remark(record, text),
            What::Schedule(attempt) => match &attempt.node {
                Some(node) => {
                    let several = ("choose nodes for".to_owned(), String::new());
                    (about(&format!("choose {node} for")).map(|words| Words { several, ..words }), false, false)
                }
                None => (about("no node fits"), false, true),
            },
            What::Pod { step: PodStep::Pulled, detail } => (plainly(&format!("pull {detail}")), true, false),
            What::Pod { step: PodStep::PullFailed, detail } => (plainly(&format!("cannot pull {detail}")), false, true),
            What::Pod { step: PodStep::ContainerStarted, detail } => {
                (about(&format!("start container {detail} of")), false, false)
            }
            What::Pod { step: PodStep::Terminated, .. } => (about("stop"), false, false),
            What::Scaling(it) if it.replicas != it.current => {
                (plainly(&format!("from {} to {} replicas", it.current, it.replicas)), false, false)
            }
            What::Rules { .. } => (plainly("write the rules of the node"), true, false),
            What::Started => (plainly("starts"), false, false),
            What::Ended { .. } => (plainly("ends"), false, true),
            What::Leading => (plainly("becomes the leader"), false, false),
            _ => return,
        };

        let party = self.name_party(by);
        if let Some(words) = words {
            let work = Message::new(at, Some((party.clone(), party)), Form::Work, words);
            self.add(record, Message { object, is_routine, has_failed, ..work });
        }
    }

    fn is_resync(&self, record: &Record, at: u64) -> bool {
        if let Some(origin) = record.origin {
            return origin == Origin::Housekeeping;
        }
        // In older traces, the cause of a resync is the start of its controller.
        let start = self.context.excerpt.find(record.cause.0).filter(|cause| matches!(cause.note.what, What::Started));
        start.is_some_and(|start| at >= self.context.excerpt.find_instant(start) + SECOND)
    }

    /// What a controller prints belongs to its reconcile, if nothing has come between them.
    fn add_remark(&mut self, record: &'a Record, text: &str) {
        let party = self.name_party(record.note.by);
        let object = record.note.object.as_ref();
        let parties = Some((party.clone(), party));
        match self
            .messages
            .last_mut()
            .filter(|last| last.parties == parties && last.object == object && last.answer.is_empty())
        {
            Some(reconcile) => reconcile.answer = plain(text),
            None => {
                let at = self.context.excerpt.find_instant(record);
                self.add(
                    record,
                    Message { object, ..Message::new(at, parties, Form::Work, Words::plain(plain(text))) },
                );
            }
        }
    }
}
