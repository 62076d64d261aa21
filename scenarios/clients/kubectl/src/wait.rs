//! `kubectl wait`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/wait/{wait,condition,json,delete,create}.go.

use std::cell::Cell;

use api::json::{integer, list, scalar, text};
use api::jsonpath::Template;
use serde_json::Value;

use super::builder::{self, infos};
use super::errors::Failure;
use super::flags::{Args, Flag, Takes};
use super::info::Info;
use super::replay::{Session, Step, attempt};
use super::wait_deleted::{DeletedObject, wait_deleted, watch_until};

pub(crate) const FLAGS: &[Flag] = &[
    ("for", ' ', Takes::Array),
    ("timeout", ' ', Takes::Duration),
    ("selector", 'l', Takes::Text),
    ("field-selector", ' ', Takes::Text),
    ("all", ' ', Takes::Bool),
    ("all-namespaces", 'A', Takes::Bool),
    ("output", 'o', Takes::Text),
    ("local", ' ', Takes::Bool),
];

/// Used without --timeout – constant; Kubernetes: NewWaitFlags, 30 s. [ns]
const TIMEOUT: i64 = 30_000_000_000;
/// Used for a negative --timeout – constant; one week. [ns]
const WEEK: i64 = 168 * 3600 * 1_000_000_000;

/// The condition to wait for, `--for`.
enum Goal {
    Create,
    Delete,
    Condition { kind: String, status: String },
    Field { path: Template, value: Option<String> },
}

pub(crate) fn wait(session: &mut Session, args: &Args) -> Step<()> {
    let goals = args.list("for").iter().map(|wanted| goal(wanted)).collect::<Result<Vec<Goal>, Failure>>()?;
    if goals.is_empty() {
        return Err(Failure::message("unrecognized condition: []").into());
    }
    let timeout = match args.duration("timeout").unwrap_or(TIMEOUT) {
        negative if negative < 0 => WEEK,
        timeout => timeout,
    };
    let deadline = session.now().saturating_add(timeout);
    // An object must exist before it can meet other conditions.
    if goals.iter().any(|goal| matches!(goal, Goal::Create)) {
        wait_created(session, args, deadline)?;
    }
    let deletion = goals.iter().any(|goal| matches!(goal, Goal::Delete));
    let (found, mut failures) =
        if deletion { infos_if_present(session, args)? } else { infos(session, args, &args.words)? };
    if found.is_empty() && failures.is_empty() && !deletion {
        return Err(Failure::message("no matching resources found").into());
    }
    for info in found {
        for goal in &goals {
            let outcome = match goal {
                Goal::Create => Ok(()),
                goal if timeout == 0 => attempt(check_once(session, &info, goal))?,
                Goal::Delete => {
                    let uid = text(&info.object, "/metadata/uid").to_string();
                    let left = deadline.saturating_sub(session.now());
                    attempt(wait_deleted(session, &[DeletedObject { info: info.clone(), uid }], left))?
                }
                goal => attempt(wait_for_goal(session, &info, goal, deadline))?,
            };
            match outcome {
                Ok(()) => session.print_line(&format!("{} condition met", info.full_name())),
                Err(failure) => {
                    failures.push(failure);
                    break;
                }
            }
        }
    }
    Ok(Failure::collect(failures)?)
}

fn goal(wanted: &str) -> Result<Goal, Failure> {
    if wanted.eq_ignore_ascii_case("delete") {
        return Ok(Goal::Delete);
    }
    if wanted.eq_ignore_ascii_case("create") {
        return Ok(Goal::Create);
    }
    if let Some(condition) = wanted.strip_prefix("condition=") {
        let (kind, status) = condition.split_once('=').unwrap_or((condition, "true"));
        return Ok(Goal::Condition { kind: kind.into(), status: status.into() });
    }
    let Some(expression) = wanted.strip_prefix("jsonpath=") else {
        return Err(Failure::message(format!("unrecognized condition: \"{wanted}\"")));
    };
    let (path, value) = match split_at_single_equals(expression).as_slice() {
        [path] => (path.clone(), None),
        [path, value] => (path.clone(), Some(value.trim_matches(|c| c == '"' || c == '\'').to_string())),
        _ => {
            let text = "jsonpath wait format must be --for=jsonpath='{.status.readyReplicas}'=3 or \
                        --for=jsonpath='{.status.readyReplicas}'";
            return Err(Failure::message(text));
        }
    };
    if value.as_deref() == Some("") {
        let text =
            "jsonpath wait has to have a value after equal sign, like --for=jsonpath='{.status.readyReplicas}'=3";
        return Err(Failure::message(text));
    }
    let template =
        Template::relaxed(&path).map_err(|why| Failure::message(format!("error parsing jsonpath {path}, {why}")))?;
    Ok(Goal::Field { path: template, value })
}

/// Splits at `=`, but not at `==`, which filters contain.
fn split_at_single_equals(text: &str) -> Vec<String> {
    const DOUBLE: &str = "\u{0}";
    text.replace("==", DOUBLE).split('=').map(|part| part.replace(DOUBLE, "==")).collect()
}

/// Checks every half second whether the objects exist.
fn wait_created(session: &mut Session, args: &Args, deadline: i64) -> Step<()> {
    const INTERVAL: i64 = 500_000_000;
    loop {
        let started = session.now();
        let (found, failures) = builder::infos(session, args, &args.words)?;
        if let Some(failure) = failures.iter().find(|failure| !failure.is_not_found()) {
            return Err(failure.clone().into());
        }
        if failures.is_empty() && !found.is_empty() {
            return Ok(());
        }
        let next = started.saturating_add(INTERVAL);
        if next >= deadline {
            session.sleep(u64::try_from(deadline.saturating_sub(session.now())).unwrap_or(0))?;
            return Err(Failure::TimedOut("timed out waiting for the condition".to_owned()).into());
        }
        session.sleep(u64::try_from(next.saturating_sub(session.now())).unwrap_or(0))?;
    }
}

/// When waiting for a deletion, a missing object is not an error.
fn infos_if_present(session: &mut Session, args: &Args) -> Step<(Vec<Info>, Vec<Failure>)> {
    let (found, failures) = builder::infos(session, args, &args.words)?;
    Ok((found, failures.into_iter().filter(|failure| !failure.is_not_found()).collect()))
}

/// With `--timeout=0`, kubectl reads the object once and opens no watch.
fn check_once(session: &mut Session, info: &Info, goal: &Goal) -> Step<()> {
    let is_deletion = matches!(goal, Goal::Delete);
    let holds = match attempt(session.get(&info.resource, info.namespace.as_deref(), &info.name))? {
        Ok(object) if is_deletion => text(object, "/metadata/uid") != text(&info.object, "/metadata/uid"),
        Ok(object) => is_met(object, goal)?,
        Err(failure) if is_deletion && failure.is_not_found() => true,
        Err(failure) => return Err(failure.into()),
    };
    if holds {
        return Ok(());
    }
    Err(Failure::message(format!("condition not met for {}/{}", info.resource.plural, info.name)).into())
}

fn wait_for_goal(session: &mut Session, info: &Info, goal: &Goal, deadline: i64) -> Step<()> {
    let failure = Cell::new(None);
    let ends = |kind: &str, object: &Value| {
        let met = if matches!(kind, "ADDED" | "MODIFIED") { is_met(object, goal) } else { Ok(false) };
        failure.set(met.clone().err());
        met != Ok(false)
    };
    watch_until(session, info, deadline, || ends)?;
    failure.take().map_or(Ok(()), |failure| Err(failure.into()))
}

fn is_met(object: &Value, goal: &Goal) -> Result<bool, Failure> {
    match goal {
        Goal::Create | Goal::Delete => Ok(false),
        Goal::Condition { kind, status } => {
            let found = list(object, "/status/conditions").iter().find(|c| text(c, "/type").eq_ignore_ascii_case(kind));
            let Some(found) = found else { return Ok(false) };
            // A condition for an older generation does not count.
            let generation = integer(object, "/metadata/generation").unwrap_or(0);
            let seen = integer(found, "/observedGeneration").or(integer(object, "/status/observedGeneration"));
            Ok(seen.is_none_or(|seen| seen >= generation) && text(found, "/status").eq_ignore_ascii_case(status))
        }
        Goal::Field { path, value } => {
            match (path.values(object).map_err(|why| Failure::message(why.to_string()))?.as_slice(), value) {
                ([], _) => Ok(false),
                ([_], None) => Ok(true),
                ([Value::Array(_) | Value::Object(_)], _) => {
                    Err(Failure::message("jsonpath leads to a nested object or list which is not supported"))
                }
                ([one], Some(wanted)) => Ok(scalar(one).trim() == wanted.trim()),
                _ => Err(Failure::message("given jsonpath expression matches more than one value")),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::testing::fake_server::FakeServer;

    #[test]
    fn all_conditions_must_be_met_in_turn() {
        let mut server = FakeServer::default();
        let condition = |kind: &str| json!({"type": kind, "status": "True"});
        let pod =
            json!({"metadata": {"name": "a"}, "status": {"phase": "Running", "conditions": [condition("Ready")]}});
        server.objects.insert("pods/default/a".into(), pod);
        let both =
            server.kubectl("wait pod/a --for=create --for=condition=Ready --for=jsonpath={.status.phase}=Running");
        assert_eq!(both.stdout, "pod/a condition met\n".repeat(3));
        let second = server.kubectl("wait pod/a --for=condition=Ready --for=condition=Other --timeout=1s");
        assert_eq!(second.stderr, "error: timed out waiting for the condition on pods/a\n");
        assert_eq!(second.stdout, "pod/a condition met\n");
        let nested = server.kubectl("wait pod/a --for=jsonpath={.status}=Running").stderr;
        assert_eq!(nested, "error: jsonpath leads to a nested object or list which is not supported\n");
    }

    #[test]
    fn filters_may_contain_equals_signs() {
        let parts = split_at_single_equals("{.a[?(@.b==\"c\")].d}=3");
        assert_eq!(parts, ["{.a[?(@.b==\"c\")].d}", "3"]);
    }
}
