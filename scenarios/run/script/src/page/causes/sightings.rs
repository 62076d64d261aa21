//! What a page shows about the pods of the course's own images: their status, their logs and their replies.
//!
//! wavetank does not run such an image, so the outputs that the author has pasted are the evidence of what it does.

use std::collections::BTreeSet;

use page::{Command, expectation};
use serde_json::Value;
use simulation::session::Session;
use simulation::session::workstation::TerminalId;
use wavetank_engine::container::images::Images;
use wavetank_engine::objects::Kind;

use super::observed::{Observation, list, name, text, workload};
use super::{mentions, namespace, words};
use crate::page::{LeftOut, Outcome, PageRun};

/// The lines below a command in which a sentence may say what to expect.
const NEAR: usize = 6;
const CRASHING: [&str; 2] = ["CrashLoopBackOff", "Error"];

/// A container of an image that is not built in, at a command that looks at it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sighting {
    pub image: String,
    /// Whether the project describes the image.
    pub is_described: bool,
    /// The names of the container's environment variables.
    pub variables: BTreeSet<String>,
    /// The ports that the container declares.
    pub ports: BTreeSet<u16>,
    pub seen: Seen,
}

/// What the page shows below the command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Seen {
    Nothing,
    /// Nothing either, although the command asks for a log or a reply that the run cannot give.
    NoAnswer,
    Crash,
    Running,
    Log(String),
    Reply {
        path: String,
        text: String,
    },
}

/// `typed` is the command with the names of this run.
pub(crate) fn find_sightings(
    (session, at): (&Session, TerminalId),
    run: &PageRun,
    command: &Command,
    typed: &str,
    outcome: &Outcome,
) -> Vec<Sighting> {
    let has_word = |all: &[&str]| all.iter().any(|word| mentions(typed, word));
    if !has_word(&["curl", "describe", "get", "logs", "wget"]) {
        return Vec::new();
    }
    let target = run.forward_for(typed).unwrap_or(typed);
    let observation = Observation { session, at, command: target, errors: &outcome.output, assumptions: &[] };
    let mut pods = observation.objects(Kind::Pod, namespace(target).as_deref());
    pods.retain(|pod| pod["metadata"]["deletionTimestamp"].is_null() && find_own_container(pod).is_some());
    if pods.is_empty() {
        return Vec::new();
    }

    let observation = Observation { command: &observation.with_values(), ..observation };
    let shown = command.shown.as_ref().map(|shown| shown.text.as_str());
    let seen: Vec<(&Value, Seen)> = if has_word(&["curl", "wget"]) {
        let is_stand_in = outcome.left_out == Some(LeftOut::NotSimulated(None));
        let reply = shown.filter(|_| is_stand_in).and_then(|shown| read_reply(typed, shown));
        let reply = reply.or(outcome.lacks_part().then_some(Seen::NoAnswer));
        Vec::from_iter(find_server(&observation, &pods).zip(reply))
    } else if has_word(&["logs"]) {
        let otherwise = if outcome.output.trim().is_empty() { Seen::NoAnswer } else { Seen::Nothing };
        let log = shown.map_or(otherwise, |shown| Seen::Log(shown.to_owned()));
        Vec::from_iter(pods.iter().find(|pod| observation.is_about(pod)).zip(Some(log)))
    } else {
        pods.retain(|pod| mentions(&outcome.output, name(pod)));
        let is_alone = pods.iter().all(|pod| workload(pod) == workload(&pods[0]));
        let below = run.page.text.lines().skip(command.end).take(NEAR).take_while(|line| !line.contains("kubectl "));
        let expected = Vec::from_iter(expectation::find(below).into_iter().map(|(_, text)| text)).join("\n");
        pods.iter().map(|pod| (pod, read_status(pod, shown.unwrap_or(&expected), is_alone))).collect()
    };
    seen.into_iter().filter_map(|(pod, seen)| describe_container(session, pod, seen)).collect()
}

/// The only container of a pod that runs the program of an image which is not built in.
fn find_own_container(pod: &Value) -> Option<&Value> {
    let is_own = |container: &&Value| {
        // A description is for a tag, and not for a digest.
        let image = text(&container["image"]);
        container["command"].is_null() && !image.contains('@') && Images::default().outline(image).is_none()
    };
    let mut own = list(&pod["spec"]["containers"]).filter(is_own);
    own.next().filter(|_| own.next().is_none() && pod["metadata"]["namespace"] != "kube-system")
}

fn describe_container(session: &Session, pod: &Value, seen: Seen) -> Option<Sighting> {
    let container = find_own_container(pod)?;
    let image = text(&container["image"]).to_owned();
    // The kubelet also restarts a healthy program whose liveness probe is wrong.
    let seen = if seen == Seen::Crash && container["livenessProbe"].is_object() { Seen::Nothing } else { seen };
    let images = &session.world().setup().kubelet.images;
    Some(Sighting {
        is_described: images.outline(&image).is_some() || images.described_server(&image).is_some(),
        image,
        variables: list(&container["env"]).map(|variable| text(&variable["name"]).to_owned()).collect(),
        ports: list(&container["ports"]).filter_map(|port| port["containerPort"].as_u64()?.try_into().ok()).collect(),
        seen,
    })
}

/// The status in the pod's rows of a table. Other text counts if the command shows no other workload.
fn read_status(pod: &Value, shown: &str, is_alone: bool) -> Seen {
    let is_own = |word: &str| word.strip_prefix(workload(pod)).is_some_and(|it| it.is_empty() || it.starts_with('-'));
    let rows = shown.lines().filter(|line| words(line).take(2).any(is_own));
    let statuses: Vec<&str> = rows.flat_map(str::split_whitespace).collect();

    if CRASHING.iter().any(|status| statuses.contains(status)) {
        Seen::Crash
    } else if statuses.contains(&"Running") {
        Seen::Running
    } else if is_alone && mentions(shown, CRASHING[0]) && !shown.contains("Init:") && !mentions(shown, "OOMKilled") {
        Seen::Crash
    } else {
        Seen::Nothing
    }
}

/// The reply to a plain request, whose body the page shows as it is.
fn read_reply(request: &str, shown: &str) -> Option<Seen> {
    let has_other_form = request.contains('|') || ["HTTP/", "curl: ", "wget: "].iter().any(|it| shown.contains(it));
    let is_address = |word: &&str| word.contains("://") || word.starts_with("localhost");
    let address = request.split_whitespace().find(is_address).filter(|_| !has_other_form)?.trim_matches(['"', '\'']);
    let rest = address.split_once("://").map_or(address, |(_, rest)| rest);
    let path = rest.find('/').map_or("/", |start| &rest[start..]);

    // `kubectl run --rm` adds a line of its own.
    let body = shown.lines().filter(|line| !line.starts_with("pod \"")).flat_map(|line| [line, "\n"]);
    Some(Seen::Reply { path: path.split('?').next()?.to_owned(), text: body.collect() })
}

/// The pod that a request reaches: behind the Service that it names, the one that it names, or the only candidate.
fn find_server<'a>(request: &Observation<'_>, pods: &'a [Value]) -> Option<&'a Value> {
    let services = request.objects(Kind::Service, namespace(request.command).as_deref());
    let is_named = |service: &&Value| words(request.command).any(|it| it.split('.').next() == Some(name(service)));
    let selector = services.iter().find(is_named).and_then(|service| service["spec"]["selector"].as_object());

    let is_selected =
        |pod: &&Value| selector.is_some_and(|it| it.iter().all(|(k, v)| pod["metadata"]["labels"][k] == *v));
    let is_only = pods.iter().all(|pod| workload(pod) == workload(&pods[0]));
    let named = || pods.iter().find(|pod| is_only || request.is_about(pod));
    pods.iter().find(is_selected).or_else(named)
}
