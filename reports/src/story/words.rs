//! Steps in the words that an engineer uses.

use go::humanize::counted;
use objects::Kind;
use protocol::client::Agent;
use protocol::request::{Subresource, Verb};
use protocol::trace::note::{Change, ContainerNote, ContainerStep};
use references::Field;
use serde_json::Value;

use super::limits::Limit;
use super::log::{Act, Entry, Log, Object, Place};
use super::states::{State, reached};
use super::steps::{Action, Span, WAIT};
use crate::account::Target;
use crate::duration::{SECOND, short};
use crate::history::wanted::find_condition;

/// An object as in `Pod web-0`, with its namespace if that is another one than `namespace`.
pub(super) fn object(object: &Object, namespace: &str) -> String {
    let (kind, space, name) = (object.kind.name(), &*object.key.namespace, &*object.key.name);
    match name {
        "" => plural(kind),
        _ if space.is_empty() || namespace.is_empty() || space == namespace => format!("{kind} {name}"),
        _ => format!("{kind} {space}/{name}"),
    }
}

/// `Pods`, `Ingresses`, `NetworkPolicies`.
pub(super) fn plural(kind: &str) -> String {
    match kind.as_bytes() {
        [.., b's'] => format!("{kind}es"),
        [rest @ .., b'y'] if !rest.ends_with(b"a") => format!("{}ies", &kind[..kind.len() - 1]),
        _ => format!("{kind}s"),
    }
}

/// The sentence for a step, without its component. `subject` is the object, or how many objects of which kind.
pub(super) fn sentence(log: &Log<'_>, span: &Span, subject: &str) -> String {
    if let Some(obstacle) = obstacle(log, span) {
        let what = span.action.container().map_or_else(|| subject.to_owned(), |name| format!("container {name}"));
        return format!("cannot start {what} at first: {obstacle}");
    }

    let of = |thing: &str, name: &str| match name {
        "" => format!("{thing} of {subject}"),
        _ => format!("{thing} {name} of {subject}"),
    };
    match &span.action {
        Action::Command(line) => line.lines().next().unwrap_or_default().to_owned(),
        Action::Fault(fault) => fault.to_string(),
        Action::FaultEnds(fault) => format!("no longer: {fault}"),
        Action::Mark(text) => text.to_string(),
        Action::OrdersNode => "orders a node at its next scan".to_owned(),
        Action::Boots => "waits until the new machine has booted".to_owned(),
        Action::WaitsForMetrics => "waits until the metrics show the load".to_owned(),
        Action::Stabilizes => "waits for its stabilization window to pass".to_owned(),
        Action::ProcessEnds => "the process ends".to_owned(),
        Action::ProcessStarts => "the process starts".to_owned(),
        Action::Leads => "becomes the leader".to_owned(),
        Action::Waits if ends_at_deadline(log, span) => {
            format!("waits until the progress deadline of {subject} passes")
        }
        Action::Waits if let Some(why) = find_eviction(log, span) => {
            format!("runs {subject} until it evicts it: {why}")
        }
        Action::Waits if ends_with_available_pod(log, span) => format!("waits for the minReadySeconds of {subject}"),
        Action::Waits => waits(span.by, subject),
        Action::WaitsToBind if has_claim(log, span) => format!("waits for the volumes of {subject} before it binds"),
        Action::WaitsToBind => format!("waits before it binds {subject}"),
        Action::WaitsFor(limit) => format!("waits for {}", name_limit(*limit)),
        Action::WaitsBehind(limit) => format!("waits for {}, with {subject} in its queue", name_limit(*limit)),
        Action::WaitsToLead => "waits until it is the leader".to_owned(),
        Action::IsDown => "is down".to_owned(),
        Action::Reconciles => format!("checks {subject}"),
        Action::Sends { .. } if is_signing(log, span) => {
            format!("answers {subject} in place of the controller manager's signer")
        }
        Action::Sends { verb, subresource, before } => {
            let others = if *before == 1 { "write" } else { "writes" };
            let before = if *before > 0 { format!(", after {before} other {others}") } else { String::new() };
            format!("{} {subject}{before}", verb_of(*verb, *subresource))
        }
        Action::Stores(change) => stores(log, span, change, subject) + &name_webhooks(log, span),
        Action::Chooses { node: Some(node), fitting, nodes } if *nodes > 0 => {
            format!("chooses {node} for {subject} ({fitting} of {nodes} nodes fit)")
        }
        Action::Chooses { node: Some(node), .. } => format!("chooses {node} for {subject}"),
        Action::Chooses { node: None, .. } => format!("finds no node for {subject}"),
        Action::Scales { from, to, measured } if measured.is_empty() => format!("scales from {from} to {to}"),
        Action::Scales { from, to, measured } => format!("scales from {from} to {to}: {measured}"),
        Action::Prepares => of("prepares sandbox and network", ""),
        Action::Pulls { image, is_queued: false } => format!("pulls image {image}"),
        Action::Pulls { image, is_queued: true } => format!("pulls image {image}, after another pod's pull"),
        Action::WaitsToPull { image } => format!("backs off before it pulls image {image} again"),
        // Without a cause, the chain begins at the failure itself.
        Action::Until(note) if note.step == ContainerStep::ProbeFailed && span.start == span.end => {
            format!("finds that container {} fails its {} probe", note.container, note.detail.to_lowercase())
        }
        Action::Until(note) => until(note, &format!("container {}", note.container)),
        Action::ShutsDown { container } => format!("waits until container {container} has shut down"),
        Action::FailsToPull { image } => format!("fails to pull image {image}"),
        Action::Starts { container } => format!("starts container {container}"),
        Action::BecomesReady { container } => format!("waits until container {container} is ready"),
        Action::Runs { container } => format!("runs container {container} until it exits"),
        Action::FinishesSync => format!("finishes its sync of {subject}, such as a pull or a hook"),
        Action::Stops => of("stops the containers", ""),
        Action::StopsSandbox => format!("notices the exit, and stops the sandbox of {subject}"),
        Action::Other(what) => (*what).replace('-', " "),
    }
}

/// The object of a step as it was at an instant; `None` if the run has not kept it. [ns]
fn find_version(log: &Log<'_>, span: &Span, at: i64) -> Option<Value> {
    log.versions_of(&log.objects()[span.object? as usize])?.at(at.max(0) as u64)
}

/// The simulated API server signs certificates itself, which a reader must not take for Kubernetes' design.
fn is_signing(log: &Log<'_>, span: &Span) -> bool {
    let kind = span.object.map(|object| log.objects()[object as usize].kind);
    matches!(span.by, Agent::ApiServer(_)) && kind == Some(Kind::CERTIFICATE_REQUEST)
}

fn has_claim(log: &Log<'_>, span: &Span) -> bool {
    let Some(pod) = find_version(log, span, span.end) else { return false };
    let mut volumes = pod["spec"]["volumes"].as_array().into_iter().flatten();
    volumes.any(|volume| volume["persistentVolumeClaim"].is_object() || volume["ephemeral"].is_object())
}

/// Whether a Deployment exceeds its progress deadline at the end of a wait, and not before.
fn ends_at_deadline(log: &Log<'_>, span: &Span) -> bool {
    let is_exceeded = |at| {
        let version = find_version(log, span, at).unwrap_or(Value::Null);
        find_condition(&version, "Progressing").is_some_and(|it| it["reason"] == "ProgressDeadlineExceeded")
    };
    span.by == Agent::DeploymentController && !is_exceeded(span.start) && is_exceeded(span.end + WAIT)
}

/// The first sentence of the reason for which a kubelet evicts a pod at the end of a wait.
fn find_eviction<'l>(log: &'l Log<'_>, span: &Span) -> Option<&'l str> {
    let pod = Some(&log.objects()[span.object? as usize]).filter(|pod| pod.is_evicted_at(span.end))?;
    pod.eviction.as_ref()?.1.split(". ").next()
}

/// Whether a workload's status has a ready pod that is not available during a wait, and counts that pod afterwards.
/// Only `minReadySeconds` make a difference between the two numbers.
fn ends_with_available_pod(log: &Log<'_>, span: &Span) -> bool {
    let Some(before) = find_version(log, span, span.end) else { return false };
    let Some(after) = find_version(log, span, span.end + WAIT) else { return false };
    let (ready, available) = match span.by {
        Agent::DaemonSetController => ("status.numberReady", "status.numberAvailable"),
        Agent::DeploymentController => return false,
        _ => ("status.readyReplicas", "status.availableReplicas"),
    };
    let read_number = |workload: &Value, field: &str| Field(workload).get(field).0.as_i64().unwrap_or(0);
    let were_available = read_number(&before, available);

    // A controller that hangs looks later than its timer says. That of DaemonSets adds a second to the timer.
    let timer = (read_number(&before, "spec.minReadySeconds") + 1) * SECOND as i64;
    read_number(&before, ready) > were_available
        && read_number(&after, available) > were_available
        && span.end - span.start <= timer + WAIT
}

/// Whether the request of a write is for the object itself, and not for its status or another part.
fn writes_whole_object(log: &Log<'_>, span: &Span) -> bool {
    let request = log.entry(span.records.0).cause.map(|request| &log.entry(request as Place).act);
    matches!(request, Some(Act::Request { subresource: Subresource::None, .. }))
}

fn name_limit(limit: Limit) -> String {
    match limit {
        Limit::Rate(qps) => format!("its rate limit of {} a second", counted(qps as usize, "request")),
        Limit::Seats => "a seat in the API server".to_owned(),
    }
}

/// What follows the record of a request that was held back.
pub(super) fn describe_waits(log: &Log<'_>, request: Place) -> String {
    let mut text = String::new();
    if let Some((_, wait)) = log.throttled.get(&request) {
        text += &format!(" (rate limit {})", short(wait.unsigned_abs()));
    }
    if let Some(wait) = log.queued.get(&request) {
        text += &format!(" (seat after {})", short(wait.unsigned_abs()));
    }
    text
}

/// Why a step that is usually short has waited.
fn obstacle<'l>(log: &'l Log<'_>, span: &Span) -> Option<&'l str> {
    let pod = span.object.filter(|_| matches!(span.action, Action::Prepares | Action::Starts { .. }))?;
    let warnings = &log.objects()[pod as usize].obstacles;
    let (_, message) = warnings.iter().rfind(|(at, _)| (span.start..span.end - WAIT).contains(at))?;
    Some(message.trim_start_matches("Error: "))
}

/// What a kubelet does up to a step in the life of a container.
fn until(note: &ContainerNote, container: &str) -> String {
    let detail = &*note.detail;
    match note.step {
        ContainerStep::HookSucceeded => format!("runs the {detail} hook of {container}"),
        ContainerStep::HookFailed => format!("runs the {detail} hook of {container}, which fails"),
        ContainerStep::HookAbandoned => format!("runs the {detail} hook of {container}, and gives it up"),
        ContainerStep::ProbeSucceeded => format!("waits until {container} passes its {} probe", detail.to_lowercase()),
        ContainerStep::ProbeFailed => format!("runs {container} until its {} probe fails", detail.to_lowercase()),
        ContainerStep::Signalled => format!("waits out the grace period of {container}, then sends {detail}"),
        ContainerStep::Restarting => format!("backs off before it restarts {container}"),
        _ => match note.code {
            _ if detail == "OOMKilled" => format!("runs {container} until it is OOMKilled"),
            None | Some(0) => format!("runs {container} until it exits"),
            Some(code) => format!("runs {container} until it exits with code {code}"),
        },
    }
}

/// What a component waits for before it acts by its clock.
fn waits(by: Agent, subject: &str) -> String {
    match by {
        Agent::TaintEvictionController => format!("waits as long as {subject} tolerates the taint"),
        Agent::NodeController => format!("waits in vain for a report about {subject}"),
        Agent::HorizontalPodAutoscaler => "waits for its next check".to_owned(),
        Agent::CronJobController => "waits for the schedule".to_owned(),
        Agent::Kubelet(_) => format!("does not act on {subject} yet"),
        _ => format!("keeps {subject} in its queue"),
    }
}

fn verb_of(verb: Verb, subresource: Subresource) -> &'static str {
    match (verb, subresource) {
        (_, Subresource::Status) => "reports the status of",
        (_, Subresource::Binding) => "binds",
        (_, Subresource::Eviction) => "evicts",
        (Verb::Update | Verb::Patch, Subresource::Scale) => "scales",
        (Verb::Create, Subresource::None) => "creates",
        (Verb::Delete | Verb::DeleteCollection, _) => "deletes",
        (Verb::Update | Verb::Patch, _) => "updates",
        (Verb::Create, _) => "posts to",
        _ => "reads",
    }
}

fn stores(log: &Log<'_>, span: &Span, change: &Change, subject: &str) -> String {
    let commit = span.records.1;
    match change {
        Change::Created | Change::Workload { created: true, .. } => format!("stores {subject}"),
        Change::Modified | Change::Workload { .. } => format!("stores the change of {subject}"),
        Change::Deleted => format!("removes {subject}"),
        Change::Pod { node, .. } => {
            let states = states_at(log, span, commit);
            let states: Vec<String> = states.iter().map(|state| shown(*state, node)).collect();
            match states.is_empty() {
                true if matches!(change, Change::Pod { created: true, .. }) => format!("stores {subject}"),
                true if writes_whole_object(log, span) => format!("stores the change of {subject}"),
                true => format!("stores the status of {subject}"),
                false => format!("stores {subject}: {}", states.join(", ")),
            }
        }
        Change::Node { .. } => {
            let states: Vec<&str> = states_at(log, span, commit).into_iter().map(State::as_str).collect();
            match states.is_empty() {
                true => format!("stores the change of {subject}"),
                false => format!("stores {subject}: {}", states.join(", ")),
            }
        }
    }
}

/// `, after the webhook add-team`; empty if the request of a write went to none.
fn name_webhooks(log: &Log<'_>, span: &Span) -> String {
    let request = log.entry(span.records.0).cause.and_then(|request| log.webhooks.get(&(request as usize)));
    let names = request.into_iter().flatten().map(|name| name.trim_end_matches(Target::WEBHOOK_DOMAIN));
    match &names.collect::<Vec<_>>()[..] {
        [] => String::new(),
        [only] => format!(", after the webhook {only}"),
        [first, second] => format!(", after the webhooks {first} and {second}"),
        all => format!(", after {} webhook calls", all.len()),
    }
}

fn shown(state: State, node: &str) -> String {
    match state {
        State::Scheduled => format!("bound to {node}"),
        state => state.as_str().to_owned(),
    }
}

/// The states that an object reached with a write, without those that another one implies.
fn states_at(log: &Log<'_>, span: &Span, commit: usize) -> Vec<State> {
    let Some(object) = span.object.map(|number| &log.objects()[number as usize]) else { return Vec::new() };
    let commit = log.first_report(commit);
    let mut states: Vec<State> = reached(log, object)
        .into_iter()
        .filter(|reached| reached.place == commit)
        .map(|reached| reached.state)
        .collect();
    let ready = states.contains(&State::Ready);
    states.retain(|state| *state != State::Created && !(ready && *state == State::Running));
    states
}

/// A record by itself, as in the trace.
pub(super) fn record(log: &Log<'_>, entry: &Entry) -> String {
    let object = log.object(entry).map(|object| {
        let (kind, key) = (object.kind.name(), &object.key);
        let name = if key.name.is_empty() { "…" } else { &*key.name };
        if key.namespace.is_empty() { format!(" {kind} {name}") } else { format!(" {kind} {}/{name}", key.namespace) }
    });
    let detail = |what: &str, detail: &str| format!("{what} {detail}").trim_end().to_owned();
    let what = match &entry.act {
        Act::Command(line) => return line.lines().next().unwrap_or_default().to_owned(),
        Act::FaultBegan(fault) => return format!("fault began: {fault}"),
        Act::FaultEnded(fault) => return format!("fault ended: {fault}"),
        Act::Request { from, verb, subresource } => {
            let part = if *subresource == Subresource::None { "" } else { "/" };
            format!("request from {}: {}{part}{}", log.name(*from), verb.as_str(), subresource.as_str())
        }
        Act::Reply { verb, code } => format!("reply {code}: {}", verb.as_str()),
        Act::Etcd(what) | Act::Other(what) => (*what).to_owned(),
        Act::Committed(
            Change::Created
            | Change::Workload { created: true, .. }
            | Change::Pod { created: true, .. }
            | Change::Node { created: true, .. },
        ) => "committed: created".to_owned(),
        Act::Committed(Change::Deleted) => "committed: deleted".to_owned(),
        Act::Committed(_) => "committed: modified".to_owned(),
        Act::Reconcile => "reconcile".to_owned(),
        Act::Schedule(choice) => match &choice.node {
            Some(node) => format!("schedule on {node}:"),
            None => format!("schedule: {}:", choice.message),
        },
        Act::Pod { step, detail: of } => detail(step.as_str(), of),
        Act::Container(note) => detail(&format!("{} {}", note.step.as_str(), note.container), &note.detail),
        Act::Mark(text) => return format!("mark: {text}"),
        Act::Scaling(scaling) => format!("scaling {} → {}", scaling.current, scaling.replicas),
        Act::Started => "started".to_owned(),
        Act::Ended => "ended".to_owned(),
        Act::Leading => "leading".to_owned(),
    };
    what + &object.unwrap_or_default()
}

/// Whether a kind has pods of its own, or objects that have.
pub(super) fn has_pods(kind: Kind) -> bool {
    matches!(
        kind,
        Kind::Deployment | Kind::ReplicaSet | Kind::StatefulSet | Kind::DaemonSet | Kind::ReplicationController
    )
}

/// The sentence for the same step of several objects.
pub(super) fn together(log: &Log<'_>, span: &Span, subject: &str, count: usize) -> String {
    if count < 2 || obstacle(log, span).is_some() {
        return sentence(log, span, subject);
    }
    match &span.action {
        Action::Chooses { node: Some(_), .. } => format!("chooses nodes for {subject}"),
        Action::Sends { verb, subresource, .. } => format!("{} {subject}", verb_of(*verb, *subresource)),
        Action::Until(note) => until(note, &format!("container {} of {subject}", note.container)),
        Action::ShutsDown { container } => format!("waits until container {container} of {subject} has shut down"),
        Action::Pulls { image, .. } => format!("pulls image {image} for {subject}"),
        Action::FailsToPull { image } => format!("fails to pull image {image} for {subject}"),
        Action::Starts { container } => format!("starts container {container} of {subject}"),
        Action::BecomesReady { container } => format!("waits until container {container} of {subject} is ready"),
        Action::Runs { container } => format!("runs container {container} of {subject} until it exits"),
        _ => sentence(log, span, subject),
    }
}
