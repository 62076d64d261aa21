//! The record of what a script has asked of a cluster, and the judgement at its end of what took effect.
//!
//! A copy of the cluster has a copy of the record. Where a run has no evidence, as without a trace, nothing is
//! reported.
//!
//! * `faults`, `links`, `machines` – faults and requests of users.
//! * `selections` – targets that have selected nothing.
//! * `coverage` – checks that come too early or too late; `evidence` – what the trace and the account tell.

mod coverage;
mod evidence;
mod faults;
mod links;
mod machines;
mod selections;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::Answer;
use diagnostics::Diagnostic;
use wavetank_engine::faults::FaultId;
use wavetank_engine::objects::Name;
use wavetank_engine::protocol::custom_metrics::Series;
use wavetank_engine::registry::Scope;

use self::coverage::Coverage;
pub use self::coverage::{has_just_begun, note_check, note_state_read, note_waited};
use self::evidence::Evidence;
pub use self::faults::{has_active_fault, may_have_broken_control_plane};
pub(super) use self::links::{note_mended_links, watch_links};
pub use self::selections::suggest_target;
use super::{Nanos, Session, custom_metrics};
use crate::target::Selection;

/// A file of the script, and a line in it.
pub type Line = (Arc<str>, usize);

/// Something whose effect shows only later.
#[derive(Clone, Debug)]
pub enum Request {
    Fault(FaultId),
    /// The number of a call of `health`, and whether one of its pods had such a probe then.
    Probes {
        number: usize,
        has_probe: bool,
    },
    /// The number of a request that deletes a pod.
    Deletion(u64),
    /// The number of a flow, and whether a fault was active at its start.
    Traffic {
        number: usize,
        began_in_fault: bool,
    },
    Load(usize),
    /// A metric that no autoscaler read when it was set.
    Metric(Box<Series>),
    Webhook(Name),
    /// The host of a registry that asks for a login.
    Login(Name),
    /// A function that does nothing unless time passes.
    Action(&'static str),
    /// A target that selected nothing. With `may_be_absent`, that may be what the script checks.
    Selection {
        selection: Box<Selection>,
        may_be_absent: bool,
    },
    /// A function that was meant to watch what follows, and whose condition held when it was stated.
    HeldAtOnce(&'static str),
    /// `always` or `never`.
    Guard(&'static str),
    /// A command has started a rollout.
    Rollout,
    /// A command was meant to delete or evict pods.
    Removal {
        has_met_pod: bool,
    },
}

#[derive(Clone, Debug)]
struct Entry {
    line: Line,
    at: Nanos,
    request: Request,
}

#[derive(Clone, Debug, Default)]
pub struct Record {
    entries: Vec<Entry>,
    /// The line whose function is acting. Without one, the session records nothing by itself.
    pub line: Option<Line>,
    /// The flows whose results the script has read.
    pub read_flows: BTreeSet<usize>,
    /// The deletions that the API server has not confirmed: the pod, and the reason if it was refused.
    unconfirmed: BTreeMap<u64, (Name, Option<String>)>,
    /// Sentences about refused deletions that the transcript does not have yet.
    pub refusals: Vec<String>,
    coverage: Coverage,
    watched_links: links::Watched,
}

/// The result of an entry.
pub struct Judged {
    pub line: Line,
    /// Tells the requests of one line apart, in a loop or a function.
    pub subject: String,
    /// `None` if it took effect.
    pub problem: Option<Diagnostic>,
}

impl Record {
    pub fn of(session: &mut Session) -> &mut Record {
        &mut session.effects
    }

    /// The line of the first fault, rollout or removal of pods.
    pub fn find_first_disturbance(&self) -> Option<&Line> {
        self.coverage.first_disturbance.as_ref()
    }

    /// The entries name the faults and flows of one cluster, and mean nothing in the next.
    pub(super) fn forget_entries(&mut self) {
        self.entries.clear();
        self.watched_links.clear();
        self.coverage = Coverage::default();
    }

    pub(super) fn note_answer(&mut self, number: u64, answer: &Answer) {
        let Some((pod, _)) = self.unconfirmed.remove(&number) else { return };
        let why = match answer {
            Answer::Ok { .. } => return,
            Answer::Err { status, .. } if status["code"] == 404 => return,
            Answer::Err { status, .. } => status["message"].as_str().unwrap_or("the API server refused"),
            _ => "the API server could not be reached",
        };
        self.refusals.push(describe_refusal(&pod, why));
        self.unconfirmed.insert(number, (pod, Some(why.to_owned())));
    }
}

/// Records what a line asks for.
pub fn add(session: &mut Session, line: Line, request: Request) {
    let now = session.now();
    if is_disturbance(session, &request) {
        coverage::note_disturbance(session, &line, &request);
    }
    if matches!(request, Request::Traffic { .. } | Request::Guard(_) | Request::Load(_)) {
        coverage::note_watcher(session, &request);
    }
    if is_fault(&request) {
        // Traffic that starts in the same instant has never seen a healthy cluster.
        for entry in session.effects.entries.iter_mut().rev().take_while(|it| it.at == now && !is_fault(&it.request)) {
            if let Request::Traffic { began_in_fault, .. } = &mut entry.request {
                *began_in_fault = true;
            }
        }
    }
    session.effects.entries.push(Entry { line, at: now, request });
}

/// Records what the acting line asks for.
pub(super) fn note(session: &mut Session, request: Request) {
    if let Some(line) = session.effects.line.clone() {
        add(session, line, request);
    }
}

/// Records that the session's next request deletes a pod.
pub(super) fn note_deletion(session: &mut Session, pod: Name) {
    session.effects.unconfirmed.insert(session.next_request, (pod, None));
    note(session, Request::Deletion(session.next_request));
}

/// Judges each entry as if the script ended now.
pub fn judge(session: &Session) -> Vec<Judged> {
    let evidence = Evidence::new(session);
    let entries = &session.effects.entries;
    let last_fault = entries.iter().rposition(|entry| is_fault(&entry.request));
    let last_disturbance = entries.iter().rposition(|entry| is_disturbance(session, &entry.request));
    let has_removed_pod = entries.iter().any(|entry| matches!(entry.request, Request::Removal { has_met_pod: true }));
    let mut judged = Vec::new();
    for (index, entry) in entries.iter().enumerate() {
        let others = Others {
            fault_follows: last_fault > Some(index),
            disturbance_follows: last_disturbance > Some(index),
            has_removed_pod,
        };
        let subject = name_subject(session, &entry.request);
        judged.push(Judged { line: entry.line.clone(), subject, problem: find_problem(&evidence, entry, others) });
    }
    judged
}

/// What the other entries mean for an entry.
#[derive(Clone, Copy)]
struct Others {
    fault_follows: bool,
    disturbance_follows: bool,
    has_removed_pod: bool,
}

fn is_fault(request: &Request) -> bool {
    matches!(
        request,
        Request::Fault(_)
            | Request::Probes { .. }
            | Request::Deletion(_)
            | Request::Action("kill_container" | "remove_static_pod")
    )
}

fn is_disturbance(session: &Session, request: &Request) -> bool {
    match request {
        Request::Fault(id) => faults::find_struck(session, *id).is_some(),
        Request::Rollout => true,
        Request::Removal { has_met_pod } => *has_met_pod,
        _ => is_fault(request),
    }
}

fn name_subject(session: &Session, request: &Request) -> String {
    match request {
        Request::Fault(id) => faults::find_struck(session, *id).map_or("", |struck| &struck.name).to_owned(),
        Request::Probes { .. } => "probes".to_owned(),
        Request::Deletion(number) => format!("deletion {number}"),
        Request::Traffic { number, .. } => format!("traffic {number}"),
        Request::Load(number) => format!("load {number}"),
        Request::Metric(series) => series.metric.clone(),
        Request::Webhook(name) | Request::Login(name) => name.to_string(),
        Request::Action(function) | Request::HeldAtOnce(function) | Request::Guard(function) => (*function).to_owned(),
        Request::Rollout | Request::Removal { .. } => "command".to_owned(),
        Request::Selection { selection, .. } => format!("{selection} -n {}", selection.namespace),
    }
}

fn find_problem(evidence: &Evidence<'_>, entry: &Entry, others: Others) -> Option<Diagnostic> {
    let session = evidence.session;
    let is_at_end = entry.at == session.now();
    match &entry.request {
        Request::Fault(id) => faults::judge_fault(evidence, *id, entry.at),
        Request::Probes { .. } if is_at_end => Some(describe_early_end("`health`")),
        Request::Probes { number, has_probe } => faults::judge_probes(session, *number, *has_probe, entry.at),
        Request::Deletion(_) if is_at_end => Some(describe_early_end("`terminate`")),
        Request::Deletion(number) => {
            let (pod, why) = session.effects.unconfirmed.get(number)?;
            Some(Diagnostic::new(describe_refusal(pod, why.as_deref().unwrap_or("the API server has not answered"))))
        }
        Request::Traffic { number, began_in_fault } => {
            faults::judge_traffic(session, *number, *began_in_fault, others.fault_follows)
        }
        Request::Load(number) => faults::judge_load(session, *number),
        Request::Metric(series) => custom_metrics::explain_unread(session, series),
        Request::Webhook(name) if evidence.lacks_call(name, session.zero, session.world.now()) => {
            let problem = Diagnostic::new(format!("the webhook {name} was never called"));
            Some(problem.with_hint("it sees only later requests that match its `rules`"))
        }
        Request::Login(host) if evidence.lacks_pull(&Scope::Host(host.clone()), session.zero, session.world.now()) => {
            let problem = Diagnostic::new(format!("no node pulled an image from the private registry {host}"));
            Some(problem.with_hint("compare the name with the images of the pods"))
        }
        Request::Action(function) if is_at_end => Some(describe_early_end(&format!("`{function}`"))),
        Request::Action("demand") if session.world.fault_log().is_empty() => evidence.find_blind_autoscaler(),
        Request::Selection { selection, may_be_absent } => selections::judge(evidence, selection, *may_be_absent),
        Request::HeldAtOnce(function) if others.disturbance_follows => {
            let problem =
                Diagnostic::new(format!("`{function}` was satisfied at once, before any later fault or rollout"));
            Some(problem.with_hint("state it after the fault shows, or use `always` for what must stay true"))
        }
        Request::Guard(function) if !is_at_end => coverage::judge_watcher(session, &format!("`{function}`")),
        // For a verdict, an empty node is a result.
        Request::Removal { .. } if !others.has_removed_pod && !session.is_followed() => {
            let problem = Diagnostic::new("the drain evicted no pod");
            Some(problem.with_hint("look where the pods run with kubectl(\"get pods -A -o wide\")"))
        }
        _ => None,
    }
}

fn describe_refusal(pod: &str, why: &str) -> String {
    format!("`terminate` could not delete the pod {pod}: {why}")
}

fn describe_early_end(what: &str) -> Diagnostic {
    Diagnostic::new(format!("{what} had no time to take effect before the script ended"))
        .with_hint("let time pass after it: run_for(\"1m\")")
}
