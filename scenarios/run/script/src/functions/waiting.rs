//! `wait`: letting virtual time pass until objects are in a state, like `kubectl wait` but without any request.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/wait/condition.go, for when a condition is met: it has
//! the wanted status, and its observed generation is not behind the object's.
//! And pkg/polymorphichelpers/rollout_status.go, for a finished rollout.
//! Left out, with an error: JSONPath conditions.

use std::collections::BTreeSet;

use rhai::Dynamic;
use serde_json::Value;
use simulation::duration;
use simulation::session::Nanos;
use simulation::session::stored::StoredKey;
use simulation::transcript::Kind;

use super::commands::wait_for_process;
use super::objects::{in_namespace, look};
use super::{Call, Function, Group, Handle, Receiver};
use crate::drive::{Test, pass_until};
use crate::errors::{Fallible, Problem};
use crate::host::borrow;
use crate::object::{Object, shortcuts};
use crate::reading::view::lock;
use crate::{words, work};

/// [ns]
const DEFAULT_TIMEOUT: Nanos = 120_000_000_000;

/// All conditions that the built-in controllers give to these kinds, none of which has a phase.
const CONDITIONS: [(&str, &[&str]); 8] = [
    ("ConfigMap", &[]),
    ("CronJob", &[]),
    ("DaemonSet", &[]),
    ("Deployment", &["Available", "Progressing", "ReplicaFailure"]),
    ("Job", &["Complete", "Failed", "FailureTarget", "SuccessCriteriaMet", "Suspended"]),
    ("ReplicaSet", &["ReplicaFailure"]),
    ("Secret", &[]),
    ("StatefulSet", &[]),
];

pub(super) const FUNCTIONS: &[Function] = &[Function {
    name: "wait",
    group: Group::Waiting,
    signatures: &["wait(target, state)", "wait(target, state, timeout)", "process.wait()", "process.wait(timeout)"],
    summary: "Runs the simulation until a [target](#targets) is in the given state. If that does not happen within the \
        timeout (2 minutes by default), the script stops with an error that describes the actual state. If the target \
        is a kind without a name, such as `\"pods\"`, at least one such object must exist, and all of them must be in \
        the state. `wait` reads the stored objects directly and sends no request to the API server.\n\n\
        `process.wait()` waits until a process from [`start`](#start) exits, and returns `#{ code, stdout, stderr \
        }`.\n\n\
        | to wait for | use a state such as |\n\
        |---|---|\n\
        | a condition | `\"Available\"`, `\"Ready\"`, `\"Complete\"`, `\"Ready=False\"` |\n\
        | a finished rollout | `\"rolled out\"`, which means that `kubectl rollout status` would succeed and the old \
        pods are gone |\n\
        | a phase | `\"Running\"`, `\"Succeeded\"` |\n\
        | the creation or deletion of the object | `\"created\"`, `\"deleted\"` |",
    example: "wait(\"pods -l app=web -n default\", \"Ready\", \"5m\");\n\
        kubectl(\"delete service web\");\n\
        wait(\"service/web\", \"deleted\");",
    receiver: Receiver::Cluster,
    arity: 1..=3,
    run: wait,
}];

/// What is waited for.
#[derive(Debug, PartialEq, Eq)]
struct Target {
    kind: String,
    name: Option<String>,
    namespace: String,
    /// Labels that must have these values.
    labels: Vec<(String, String)>,
}

/// The state it must be in.
#[derive(Debug, PartialEq, Eq)]
enum State {
    Created,
    Deleted,
    RolledOut,
    Phase(String),
    /// A condition's type and the status it must have.
    Condition(String, String),
}

fn wait(call: &Call<'_>) -> Fallible<Dynamic> {
    if let Some(handle) = call.arg(0)?.clone().try_cast::<Handle>() {
        return wait_for_process(call, handle);
    }
    let text = call.text(0, "target")?;
    let wanted =
        if call.args.len() > 1 { call.text(1, "state")? } else { return Err(super::wrong_count(call.function).into()) };
    let timeout = if call.args.len() > 2 { call.duration(2)? } else { DEFAULT_TIMEOUT };
    let target = Target::read(&text)?;
    let state = State::read(&wanted).map_err(Problem::new)?;
    check_possible(call, &target, &state)?;
    let began = borrow(call.host).session()?.now();
    let deadline = began.saturating_add(timeout);
    let mut progress = Progress::default();
    let met = pass_until(call, deadline, Test::OnRead, &mut || {
        Ok(progress.is_met(call, &target, &state)?
            && (state != State::RolledOut || find_old_pod(call, &target)?.is_none()))
    })?;
    let took = borrow(call.host).now().saturating_sub(began);
    if !met {
        let found = target.find(call)?;
        let seen = match find_old_pod(call, &target)?.filter(|_| state == State::RolledOut && state.is_met(&found)) {
            Some(pod) => format!("the old pod {pod} is still terminating"),
            None => state.seen(&found, &target),
        };
        let message = format!("{text} is not {wanted} after {}: {seen}", duration::text(timeout));
        let longer = duration::text(timeout.saturating_mul(2));
        let hint =
            format!("wait longer: wait(\"{text}\", \"{wanted}\", \"{longer}\"), or look with kubectl(\"describe …\")");
        return Err(Problem::new(message).hint(hint).into());
    }
    let waited = duration::text(took / 1_000_000 * 1_000_000);
    borrow(call.host).say(Kind::Wait, &format!("… {text} is {wanted} (waited {waited})"))?;
    Ok(Dynamic::UNIT)
}

/// Refuses a state that no built-in controller ever gives to the kind.
fn check_possible(call: &Call<'_>, target: &Target, state: &State) -> Fallible<()> {
    let (kind, has_own_controllers) =
        look(call, &target.kind, |_, session, kind| (kind.name(), !session.world().custom_controllers().is_empty()))?;
    let rolls_out = matches!(kind, "Deployment" | "StatefulSet" | "DaemonSet");
    let Some((_, known)) = CONDITIONS.iter().find(|(name, _)| *name == kind).filter(|_| !has_own_controllers) else {
        return match *state == State::RolledOut && !rolls_out {
            true => Err(Problem::new(format!("a {kind} has no rollout"))
                .hint("only Deployments, StatefulSets and DaemonSets have rollouts")
                .into()),
            false => Ok(()),
        };
    };

    let wanted = match state {
        State::Phase(name) | State::Condition(name, _) if !known.iter().any(|it| it.eq_ignore_ascii_case(name)) => name,
        State::RolledOut if !rolls_out => "rolled out",
        _ => return Ok(()),
    };
    if target.find(call)?.iter().any(|object| state.holds(object)) && *state != State::RolledOut {
        return Ok(());
    }
    let states = known.iter().copied().chain(rolls_out.then_some("rolled out")).chain(["created", "deleted"]);
    let states: Vec<String> = states.map(|state| format!("\"{state}\"")).collect();
    Err(Problem::new(format!("a {kind} is never {wanted}"))
        .hint(format!("wait for one of {}", states.join(", ")))
        .into())
}

/// kubectl does not wait for a terminating pod of a workload, but the next line of a test would meet it.
fn find_old_pod(call: &Call<'_>, target: &Target) -> Fallible<Option<String>> {
    in_namespace(call, "pods", &target.namespace)?;
    for workload in target.find(call)? {
        let name = format!("{}/{} -n {}", target.kind, workload.name(), workload.namespace());
        let pods = borrow(call.host).session()?.list_target_pods(&name).into_iter().flatten();
        if let Some(pod) = pods.into_iter().find(|pod| pod.meta().deleting()) {
            return Ok(Some(pod.meta().name.to_string()));
        }
    }
    Ok(None)
}

/// What a workload lacks until its rollout has finished.
fn find_unfinished(workload: &Value) -> Option<String> {
    let number = |part: &str, field: &str| workload[part][field].as_i64().unwrap_or(0);
    let held_back = workload["spec"]["updateStrategy"]["rollingUpdate"]["partition"].as_i64().unwrap_or(0);
    let [wanted, updated, available, all] = match workload["kind"].as_str() {
        Some("DaemonSet") => {
            ["desiredNumberScheduled", "updatedNumberScheduled", "numberAvailable", "currentNumberScheduled"]
                .map(|field| number("status", field))
        }
        _ => [
            ("spec", "replicas"),
            ("status", "updatedReplicas"),
            ("status", "availableReplicas"),
            ("status", "replicas"),
        ]
        .map(|(part, field)| number(part, field)),
    };
    if number("status", "observedGeneration") < number("metadata", "generation") {
        return Some("has a change that its controller has not seen yet".to_owned());
    }
    let is_finished = updated >= wanted - held_back && available >= wanted && all <= wanted;
    (!is_finished)
        .then(|| format!("has {all} pods, {updated} of them new and {available} available, and wants {wanted}"))
}

/// Which of the target's objects are in the state; only objects that have changed are tested again.
#[derive(Default)]
struct Progress {
    /// Number of changes of the list that are included.
    seen: u64,
    met: BTreeSet<StoredKey>,
    unmet: BTreeSet<StoredKey>,
}

impl Progress {
    fn is_met(&mut self, call: &Call<'_>, target: &Target, state: &State) -> Fallible<bool> {
        if let Some(name) = target.name.as_ref().filter(|_| target.namespace != "*") {
            let found = look(call, &target.kind, |reading, session, kind| {
                reading.object(session, kind, &target.namespace, name)
            })?;
            return Ok(state.is_met(found.filter(|object| target.wants(object)).as_slice()));
        }
        let view = in_namespace(call, &target.kind, &target.namespace)?;
        let view = lock(&view);
        let changed: Vec<&StoredKey> = match view.changed_since(self.seen) {
            Some(changed) => changed.collect(),
            None => {
                *self = Progress::default();
                view.keys().collect()
            }
        };
        for key in changed {
            work::count(|work| work.members += 1);
            self.met.remove(key);
            self.unmet.remove(key);
            if let Some(object) = view.get(key).filter(|object| target.wants(object)) {
                let side = if state.holds(object) { &mut self.met } else { &mut self.unmet };
                side.insert(key.clone());
            }
        }
        self.seen = view.version();
        Ok(self.unmet.is_empty() && (*state == State::Deleted) == self.met.is_empty())
    }
}

fn text_of(target: &Target) -> String {
    match &target.name {
        Some(name) => format!("{}/{name}", target.kind),
        None => target.kind.clone(),
    }
}

impl Target {
    fn read(text: &str) -> Result<Target, Problem> {
        let wrong = |text: String| Problem::new(text).hint("write \"deployment/web\" or \"pods -l app=web\"");
        let words = words::split(text).map_err(wrong)?;
        let named = simulation::target::Target::of_words(words.iter().map(String::as_str))?;
        let (namespace, object) = (named.namespace().to_owned(), named.object.as_str());
        // Labels alone select pods, as for `health`.
        let (object, selector) = match named.selector.as_deref() {
            None if object.contains('=') => ("pods", Some(object)),
            selector => (if object.is_empty() { "pods" } else { object }, selector),
        };
        if let Some((_, rest)) = object.rsplit_once(' ') {
            return Err(wrong(format!("`wait` takes one target; \"{rest}\" is one too many")));
        }
        let (kind, name) = object.split_once('/').map_or((object, None), |(kind, name)| (kind, Some(name.to_owned())));
        let labels = selector.map(labels).transpose().map_err(wrong)?.unwrap_or_default();
        Ok(Target { kind: kind.to_lowercase(), name, namespace, labels })
    }

    fn find(&self, call: &Call<'_>) -> Fallible<Vec<Object>> {
        let view = in_namespace(call, &self.kind, &self.namespace)?;
        let view = lock(&view);
        Ok(view.objects().filter(|object| self.wants(object)).cloned().collect())
    }

    /// Whether an object of its kind and namespace is meant.
    fn wants(&self, object: &Object) -> bool {
        let labelled = |(key, value): &(String, String)| match object.as_stored() {
            Some(stored) => stored.meta().labels.get(key.as_str()).is_some_and(|label| **label == **value),
            None => object.json()["metadata"]["labels"][key.as_str()] == value.as_str(),
        };
        self.name.as_ref().is_none_or(|name| object.name() == name) && self.labels.iter().all(labelled)
    }
}

fn labels(text: &str) -> Result<Vec<(String, String)>, String> {
    let pair = |part: &str| {
        let (key, value) = part.split_once('=')?;
        let plain = !key.ends_with('!') && !key.is_empty();
        plain.then(|| (key.trim().to_string(), value.trim_start_matches('=').trim().to_string()))
    };
    text.split(',')
        .map(pair)
        .collect::<Option<_>>()
        .ok_or_else(|| format!("`wait` takes labels as key=value, not \"{text}\""))
}

impl State {
    fn read(text: &str) -> Result<State, String> {
        const PHASES: [&str; 8] =
            ["Pending", "Running", "Succeeded", "Failed", "Active", "Terminating", "Bound", "Released"];
        let text = text.trim();
        let text = text.strip_prefix("condition=").unwrap_or(text);
        let (name, status) = text.split_once('=').unwrap_or((text, "True"));
        let phase = PHASES.iter().find(|phase| phase.eq_ignore_ascii_case(name));
        match name.to_lowercase().as_str() {
            "" => Err("`wait` needs a state: \"Available\", \"Ready\", \"deleted\" …".into()),
            "jsonpath" => Err("`wait` has no JSONPath conditions; use kubectl(\"wait --for=jsonpath=…\")".into()),
            "delete" | "deleted" | "gone" => Ok(State::Deleted),
            "rolled out" | "rolled-out" | "rolledout" | "rollout" => Ok(State::RolledOut),
            "create" | "created" | "exists" => Ok(State::Created),
            _ => Ok(match phase {
                Some(phase) if !text.contains('=') => State::Phase(phase.to_string()),
                _ => State::Condition(name.to_string(), status.to_string()),
            }),
        }
    }

    fn is_met(&self, objects: &[Object]) -> bool {
        match self {
            State::Deleted => objects.is_empty(),
            _ => !objects.is_empty() && objects.iter().all(|object| self.holds(object)),
        }
    }

    fn holds(&self, object: &Object) -> bool {
        let stored = object.as_stored();
        match self {
            State::Phase(phase) if let Some(found) = stored.and_then(shortcuts::phase) => found == phase,
            State::Condition(name, status)
                if let Some(found) = stored.and_then(|stored| shortcuts::condition(stored, name)) =>
            {
                found.is_some_and(|(found, behind)| found.eq_ignore_ascii_case(status) && !behind)
            }
            State::Created => true,
            State::RolledOut => find_unfinished(object.json()).is_none(),
            State::Deleted => false,
            // A Job has no phase, but the condition `Failed`.
            State::Phase(name) if !has_phase(object) => State::Condition(name.clone(), "True".into()).holds(object),
            State::Phase(phase) => object.json()["status"]["phase"] == phase.as_str(),
            State::Condition(name, status) => object.condition(name).is_some_and(|condition| {
                let same = condition["status"].as_str().is_some_and(|found| found.eq_ignore_ascii_case(status));
                same && !is_behind(object, condition)
            }),
        }
    }

    /// The actual state, for the error.
    fn seen(&self, objects: &[Object], target: &Target) -> String {
        let place =
            if target.namespace == "*" { "any namespace".into() } else { format!("namespace {}", target.namespace) };
        let missing = objects.iter().find(|object| !self.holds(object));
        let Some(object) = missing else {
            return match objects.first() {
                None if target.name.is_none() => format!("there are none in {place}"),
                None => format!("there is no {} in {place}", text_of(target)),
                Some(object) => format!("{} is still there", object.name()),
            };
        };
        let count = objects.iter().filter(|object| self.holds(object)).count();
        let others = if objects.len() > 1 { format!("{count} of {} are; ", objects.len()) } else { String::new() };
        let name = object.name();
        match self {
            State::Created | State::Deleted => format!("{name} is still there"),
            State::RolledOut => {
                format!("{others}{name} {}", find_unfinished(object.json()).as_deref().unwrap_or("is not rolled out"))
            }
            State::Phase(_) if has_phase(object) => {
                format!("{others}{name} is in phase {}", object.json()["status"]["phase"].as_str().unwrap_or("none"))
            }
            State::Phase(kind) | State::Condition(kind, _) => format!("{others}{name} has {}", described(object, kind)),
        }
    }
}

fn has_phase(object: &Object) -> bool {
    object.json()["status"]["phase"].is_string()
}

/// `Available=False (MinimumReplicasUnavailable: Deployment does not have minimum availability.)`
fn described(object: &Object, kind: &str) -> String {
    let Some(condition) = object.condition(kind) else {
        let all = object.json()["status"]["conditions"].as_array();
        let known: Vec<&str> = all.into_iter().flatten().filter_map(|condition| condition["type"].as_str()).collect();
        return match known.is_empty() {
            true => "no conditions yet".into(),
            false => format!("no condition {kind}, only {}", known.join(", ")),
        };
    };
    let text = |field: &str| condition[field].as_str().unwrap_or_default().to_string();
    let reason = match (text("reason"), text("message")) {
        (reason, message) if reason.is_empty() && message.is_empty() => String::new(),
        (reason, message) if message.is_empty() => format!(" ({reason})"),
        (reason, message) => format!(" ({reason}: {message})"),
    };
    let behind = if is_behind(object, condition) { ", reported for an older generation" } else { "" };
    format!("{}={}{reason}{behind}", text("type"), text("status"))
}

/// Whether a condition was reported for an older generation of the object.
fn is_behind(object: &Object, condition: &Value) -> bool {
    let json = object.json();
    let observed = condition["observedGeneration"].as_i64().or(json["status"]["observedGeneration"].as_i64());
    observed.zip(json["metadata"]["generation"].as_i64()).is_some_and(|(observed, generation)| observed < generation)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn deployment(status: &str, observed: i64) -> Object {
        let condition = json!({"type": "Available", "status": status, "reason": "Few", "message": "Too few."});
        Object::new(
            "deployments",
            json!({"kind": "Deployment", "metadata": {"name": "web", "generation": 2},
            "status": {"observedGeneration": observed, "conditions": [condition]}}),
        )
    }

    #[test]
    fn targets_read_like_kubectl() {
        let target = Target::read("pods -l app=web,tier==db -n shop").unwrap();
        assert_eq!((target.kind.as_str(), target.name, target.namespace.as_str()), ("pods", None, "shop"));
        assert_eq!(target.labels, [("app".into(), "web".into()), ("tier".into(), "db".into())]);
        assert_eq!(Target::read("Deployment/web").unwrap().name.as_deref(), Some("web"));
        assert_eq!(Target::read("pod web --namespace=x").unwrap().name.as_deref(), Some("web"));
        for wrong in ["", "pod/a b", "pods -x", "pods -l", "pods -l a!=b"] {
            assert!(Target::read(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_condition_of_an_older_generation_is_not_met() {
        let available = State::read("available").unwrap();
        assert!(available.is_met(&[deployment("True", 2)]));
        assert!(!available.is_met(&[deployment("True", 1)]));
        assert!(!available.is_met(&[deployment("True", 2), deployment("False", 2)]));
        assert!(!available.is_met(&[]) && State::Deleted.is_met(&[]));
        assert!(State::read("Available=False").unwrap().is_met(&[deployment("False", 2)]));
    }

    #[test]
    fn what_was_seen_is_said() {
        let target = Target::read("deployment/web").unwrap();
        let state = State::read("Available").unwrap();
        assert_eq!(state.seen(&[], &target), "there is no deployment/web in namespace default");
        assert_eq!(state.seen(&[deployment("False", 2)], &target), "web has Available=False (Few: Too few.)");
        let other = State::read("Complete").unwrap();
        assert_eq!(other.seen(&[deployment("True", 2)], &target), "web has no condition Complete, only Available");
        assert_eq!(State::Deleted.seen(&[deployment("True", 2)], &target), "web is still there");
    }
}
