//! `wait`: letting virtual time pass until objects are in a state, like `kubectl wait` but without any request.

use std::collections::BTreeSet;

use rhai::Dynamic;
use simulation::duration;
use simulation::number::counted;
use simulation::session::effects::has_just_begun;
use simulation::session::stored::StoredKey;
use simulation::session::{Nanos, Session};
use simulation::target::Selection;
use simulation::transcript::Kind;
use wavetank_reports::history::wanted::{StateError, WantedState, find_unfinished, has_rollouts, is_behind};

use super::commands::wait_for_process;
use super::jobs::{JobsHandle, wait_for_jobs};
use super::objects::{in_namespace, look};
use super::portions::Portion;
use super::targets::{find_pods, find_selected, is_selected, read_selection, read_texts};
use super::timeouts::Timeout;
use super::{Call, Chapter, Function, Handle, Receiver, Returns};
use crate::drive::{Test, pass_until};
use crate::errors::{Fallible, Problem};
use crate::host::borrow;
use crate::object::{Object, shortcuts};
use crate::reading::view::lock;
use crate::work;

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
    signatures: &["wait(target, state)", "wait(target, state, timeout)", "process.wait()", "process.wait(timeout)"],
    summary: "Runs the simulation until a [target](#targets) is in the given state. If that does not happen within the \
        timeout (2 minutes by default), the script stops with an error that describes the actual state, what the \
        object is waiting for, and whether more time or the end of a fault would help. If the target \
        is a kind without a name, such as `\"pods\"`, at least one such object must exist, and all of them must be in \
        the state. With `\"2 of deployment/web\"`, any two of its pods are enough. \
        `wait` reads the stored objects directly and sends no request to the API server.\n\n\
        `process.wait()` waits until a process from [`start`](#start) exits, and returns `#{ code, stdout, stderr \
        }`. `jobs.wait()` waits for the jobs of [`submit_jobs`](#submit_jobs).\n\n\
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
    ..Function::new(Chapter::Waiting, Returns::RecordOrOther, wait)
}];

fn wait(call: &Call<'_>) -> Fallible<Dynamic> {
    if let Some(handle) = call.arg(0)?.clone().try_cast::<Handle>() {
        return wait_for_process(call, handle);
    }
    if let Some(handle) = call.arg(0)?.clone().try_cast::<JobsHandle>() {
        return wait_for_jobs(call, handle);
    }
    let texts = if call.arg(0)?.is_array() { read_texts(call, 0)? } else { vec![call.target_text(0, "target")?] };
    let wanted =
        if call.args.len() > 1 { call.text(1, "state")? } else { return Err(super::wrong_count(call.function).into()) };
    let timeout = if call.args.len() > 2 { call.duration(2)? } else { DEFAULT_TIMEOUT };
    let began = borrow(call.host).session()?.now();
    for text in &texts {
        wait_for_target(call, text, &wanted, began, timeout)?;
    }
    Ok(Dynamic::UNIT)
}

fn wait_for_target(call: &Call<'_>, text: &str, wanted: &str, began: Nanos, timeout: Nanos) -> Fallible<()> {
    let state = read_state(wanted)?;
    let portion = Portion::read(call, text)?;
    let target = match &portion {
        Some(portion) => portion.select_candidates(),
        None => read_selection(text)?,
    };
    check_possible(call, &target, &state)?;
    let deadline = began.saturating_add(timeout);
    let mut progress = Progress::default();
    let met = pass_until(call, deadline, Test::OnRead, &mut || {
        if let Some(portion) = &portion {
            return Ok(portion.is_met(&state, &find_pods(call, &portion.target)?));
        }
        Ok(progress.is_met(call, &target, &state)? && (state != WantedState::RolledOut || !has_old_pod(call, &target)?))
    })?;
    let took = borrow(call.host).now().saturating_sub(began);
    if !met && !borrow(call.host).excuses_timeout(call.place()) {
        let portion = portion.as_ref();
        let timeout = Timeout { text, wanted, target: &target, portion, state: &state, length: timeout };
        return Err(explain_timeout(call, &timeout)?.into());
    }

    let place = call.place();
    let mut host = borrow(call.host);
    // The old pods keep a Deployment available, as soon as its controller has seen the change.
    let is_immediate =
        took == 0 || matches!(&state, WantedState::Condition(name, _) if name.eq_ignore_ascii_case("Available"));
    if took == 0 && state == WantedState::Deleted {
        host.note_empty(&place, target, false);
    } else if is_immediate && state != WantedState::Created && has_just_begun(host.session()?) {
        host.add_early_wait(&place, call.function.name);
    }
    let waited = duration::text(took / 1_000_000 * 1_000_000);
    host.say(Kind::Wait, &format!("… {text} is {wanted} (waited {waited})"))
}

fn explain_timeout(call: &Call<'_>, timeout: &Timeout<'_>) -> Fallible<Problem> {
    let Timeout { text, wanted, target, portion, state, length } = *timeout;
    let found = match portion {
        Some(portion) => find_pods(call, &portion.target)?,
        None => find_selected(call, target)?,
    };
    let mut host = borrow(call.host);
    let is_complete = portion.is_none() && is_met(state, &found);
    let old_pod = if is_complete { find_old_pod(host.session()?, target, &found) } else { None };
    let seen = match old_pod {
        Some(pod) => format!("the old pod {pod} is still terminating"),
        None if portion.is_some() && found.is_empty() => "it has no pods".to_owned(),
        None if portion.is_some() && is_met(state, &found) => format!("it has only {}", counted(found.len(), "pod")),
        None => describe_actual(state, &found, target),
    };
    let advice = timeout.advise(&host, &found);
    let separator = if advice.message.is_empty() { "" } else { "; " };
    let message =
        format!("{text} is not {wanted} after {}: {seen}{separator}{}", duration::text(length), advice.message);
    Ok(Problem { message, hint: advice.hint })
}

/// Refuses a state that no built-in controller ever gives to the kind.
fn check_possible(call: &Call<'_>, target: &Selection, state: &WantedState) -> Fallible<()> {
    let (kind, has_own_controllers) =
        look(call, &target.kind, |_, session, kind| (kind.name(), !session.world().custom_controllers().is_empty()))?;
    let rolls_out = has_rollouts(kind);
    let Some((_, known)) = CONDITIONS.iter().find(|(name, _)| *name == kind).filter(|_| !has_own_controllers) else {
        return match *state == WantedState::RolledOut && !rolls_out {
            true => Err(Problem::new(format!("a {kind} has no rollout"))
                .hint("only Deployments, StatefulSets and DaemonSets have rollouts")
                .into()),
            false => Ok(()),
        };
    };

    let wanted = match state {
        WantedState::Phase(name) | WantedState::Condition(name, _)
            if !known.iter().any(|it| it.eq_ignore_ascii_case(name)) =>
        {
            name
        }
        WantedState::RolledOut if !rolls_out => "rolled out",
        _ => return Ok(()),
    };
    if find_selected(call, target)?.iter().any(|object| holds(state, object)) && *state != WantedState::RolledOut {
        return Ok(());
    }
    let states = known.iter().copied().chain(rolls_out.then_some("rolled out")).chain(["created", "deleted"]);
    let states: Vec<String> = states.map(|state| format!("\"{state}\"")).collect();
    Err(Problem::new(format!("a {kind} is never {wanted}"))
        .hint(format!("wait for one of {}", states.join(", ")))
        .into())
}

fn has_old_pod(call: &Call<'_>, target: &Selection) -> Fallible<bool> {
    // The wait is tested again when what it has read changes.
    in_namespace(call, "pods", &target.namespace)?;
    let workloads = find_selected(call, target)?;
    Ok(find_old_pod(borrow(call.host).session()?, target, &workloads).is_some())
}

/// kubectl does not wait for a terminating pod of a workload, but the next line of a test would meet it.
pub(super) fn find_old_pod(session: &Session, target: &Selection, workloads: &[Object]) -> Option<String> {
    for workload in workloads {
        let name = format!("{}/{} -n {}", target.kind, workload.name(), workload.namespace());
        if let Some(pod) = session.list_target_pods(&name).into_iter().flatten().find(|pod| pod.meta().deleting()) {
            return Some(pod.meta().name.to_string());
        }
    }
    None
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
    fn is_met(&mut self, call: &Call<'_>, target: &Selection, state: &WantedState) -> Fallible<bool> {
        if let Some(name) = target.name.as_ref().filter(|_| target.namespace != "*") {
            let found = look(call, &target.kind, |reading, session, kind| {
                reading.object(session, kind, &target.namespace, name)
            })?;
            return Ok(is_met(state, found.filter(|object| is_selected(target, object)).as_slice()));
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
            if let Some(object) = view.get(key).filter(|object| is_selected(target, object)) {
                let side = if holds(state, object) { &mut self.met } else { &mut self.unmet };
                side.insert(key.clone());
            }
        }
        self.seen = view.version();
        Ok(self.unmet.is_empty() && (*state == WantedState::Deleted) == self.met.is_empty())
    }
}

fn read_state(text: &str) -> Result<WantedState, Problem> {
    WantedState::read(text).map_err(|error| match error {
        StateError::Empty => Problem::new("`wait` needs a state: \"Available\", \"Ready\", \"deleted\" …"),
        StateError::JsonPath => {
            Problem::new("`wait` has no JSONPath conditions; use kubectl(\"wait --for=jsonpath=…\")")
        }
    })
}

pub(super) fn is_met(state: &WantedState, objects: &[Object]) -> bool {
    match state {
        WantedState::Deleted => objects.is_empty(),
        _ => !objects.is_empty() && objects.iter().all(|object| holds(state, object)),
    }
}

/// The commonest states are tested without converting the object to JSON.
pub(super) fn holds(state: &WantedState, object: &Object) -> bool {
    let stored = object.as_stored();
    match state {
        WantedState::Phase(phase) if let Some(found) = stored.and_then(shortcuts::phase) => found == phase,
        WantedState::Condition(name, status)
            if let Some(found) = stored.and_then(|stored| shortcuts::condition(stored, name)) =>
        {
            found.is_some_and(|(found, behind)| found.eq_ignore_ascii_case(status) && !behind)
        }
        WantedState::Created => true,
        WantedState::Deleted => false,
        _ => state.holds(object.json()),
    }
}

/// The actual state, for the error.
fn describe_actual(state: &WantedState, objects: &[Object], target: &Selection) -> String {
    let place =
        if target.namespace == "*" { "any namespace".into() } else { format!("namespace {}", target.namespace) };
    let missing = objects.iter().find(|object| !holds(state, object));
    let Some(object) = missing else {
        return match objects.first() {
            None if target.name.is_none() => format!("there are none in {place}"),
            None => format!("there is no {target} in {place}"),
            Some(object) => format!("{} is still there", object.name()),
        };
    };
    let count = objects.iter().filter(|object| holds(state, object)).count();
    let others = if objects.len() > 1 { format!("{count} of {} are; ", objects.len()) } else { String::new() };
    let name = object.name();
    match state {
        WantedState::Created | WantedState::Deleted => format!("{name} is still there"),
        WantedState::RolledOut => {
            format!("{others}{name} {}", find_unfinished(object.json()).as_deref().unwrap_or("is not rolled out"))
        }
        WantedState::Phase(_) if has_phase(object) => {
            format!("{others}{name} is in phase {}", object.json()["status"]["phase"].as_str().unwrap_or("none"))
        }
        WantedState::Phase(kind) | WantedState::Condition(kind, _) => {
            format!("{others}{name} has {}", described(object, kind))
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
    let behind = if is_behind(object.json(), condition) { ", reported for an older generation" } else { "" };
    format!("{}={}{reason}{behind}", text("type"), text("status"))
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
    fn a_condition_of_an_older_generation_is_not_met() {
        let available = WantedState::read("available").unwrap();
        assert!(is_met(&available, &[deployment("True", 2)]));
        assert!(!is_met(&available, &[deployment("True", 1)]));
        assert!(!is_met(&available, &[deployment("True", 2), deployment("False", 2)]));
        assert!(!is_met(&available, &[]) && is_met(&WantedState::Deleted, &[]));
        assert!(is_met(&WantedState::read("Available=False").unwrap(), &[deployment("False", 2)]));
    }

    #[test]
    fn what_was_seen_is_said() {
        let target = read_selection("deployment/web").unwrap();
        let state = WantedState::read("Available").unwrap();
        assert_eq!(describe_actual(&state, &[], &target), "there is no deployment/web in namespace default");
        assert_eq!(
            describe_actual(&state, &[deployment("False", 2)], &target),
            "web has Available=False (Few: Too few.)"
        );
        let other = WantedState::read("Complete").unwrap();
        assert_eq!(
            describe_actual(&other, &[deployment("True", 2)], &target),
            "web has no condition Complete, only Available"
        );
        assert_eq!(describe_actual(&WantedState::Deleted, &[deployment("True", 2)], &target), "web is still there");
    }
}
