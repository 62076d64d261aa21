//! Runs the hooks of one phase of a release, one after the other, and stops at the first that fails.

use inputs::render::Release;
use serde_json::Value;
use simulation::findings::Effect;
use simulation::findings::change::Objection;
use simulation::session::{Nanos, Session};
use wavetank_reports::account::{Reason, Subject};

use crate::hooks::{Hook, find_timeout};
use crate::manifest::{find_stored, subject};
use crate::requests::{Driver, create_object, delete_object, write_object};

/// Time between two looks at the cluster.
const SECOND: Nanos = 1_000_000_000;

/// What the hooks of a phase have shown.
#[derive(Default)]
pub(crate) struct PhaseResult<'a> {
    /// The hook that has stopped the phase, and why.
    pub failure: Option<(&'a Value, Objection)>,
    /// Hooks with a field that the API server has dropped.
    pub unknown_fields: Vec<(&'a Value, String)>,
}

pub(crate) fn run_hooks<'a, D: Driver>(
    driver: &mut D,
    hooks: &[Hook<'a>],
    release: &Release,
) -> Result<PhaseResult<'a>, D::Error> {
    let mut result = PhaseResult::default();
    for hook in hooks {
        if let Some((effect, reasons)) = run_hook(driver, hook, release, &mut result)? {
            result.failure = Some((hook.manifest, Objection { who: subject(hook.manifest), effect, reasons }));
            return Ok(result);
        }
    }

    for hook in hooks.iter().rev().filter(|hook| hook.is_deleted_on_success()) {
        delete_object(driver, hook.manifest)?;
    }
    Ok(result)
}

/// Returns how the hook has failed, if it has.
fn run_hook<'a, D: Driver>(
    driver: &mut D,
    hook: &Hook<'a>,
    release: &Release,
    result: &mut PhaseResult<'a>,
) -> Result<Option<(Effect, Vec<Reason>)>, D::Error> {
    let manifest = hook.manifest;
    let timeout = find_timeout(release);
    let failed = |timeout| Effect::HookFailed { phase: hook.phase.to_owned(), timeout };

    let exists = driver.with_session(|session| find_stored(session, manifest).is_some())?;
    let reply = if exists && hook.is_definition() {
        write_object(driver, None, manifest, release)?
    } else {
        if exists && hook.replaces_earlier() {
            delete_object(driver, manifest)?;
            if !wait_until(driver, timeout, |session| find_stored(session, manifest).is_none())? {
                return Ok(Some((failed(Some(timeout)), Vec::new())));
            }
        }
        create_object(driver, manifest)?
    };
    result.unknown_fields.extend(reply.unknown_fields.into_iter().map(|field| (manifest, field)));
    if reply.refusal.is_some() || !hook.runs_pods() {
        return Ok(reply.refusal.map(|refusal| (refusal, Vec::new())));
    }

    let began = driver.with_session(|session| session.now())?;
    let has_ended = wait_until(driver, timeout, |session| find_end(session, manifest).is_some())?;
    let (end, obstacles) = driver
        .with_session(|session| (find_end(session, manifest), list_obstacles(session, &subject(manifest), began)))?;
    let reasons = match end {
        Some(End::Succeeded) => return Ok(None),
        Some(End::Failed(reason)) => vec![reason],
        None => obstacles,
    };

    // Left in the cluster, its pods would show up in every later failure.
    delete_object(driver, manifest)?;
    Ok(Some((failed((!has_ended).then_some(timeout)), reasons)))
}

/// Lets time pass until a condition holds, for at most `seconds`. Returns whether it holds.
pub(crate) fn wait_until<D: Driver>(
    driver: &mut D,
    seconds: u64,
    holds: impl Fn(&Session) -> bool,
) -> Result<bool, D::Error> {
    for _ in 0..seconds {
        if driver.with_session(|session| holds(session))? {
            return Ok(true);
        }
        driver.wait(SECOND)?;
    }
    driver.with_session(|session| holds(session))
}

enum End {
    Succeeded,
    Failed(Reason),
}

/// How a Job or a pod has ended; `None` while it runs.
fn find_end(session: &Session, manifest: &Value) -> Option<End> {
    // Only `ttlSecondsAfterFinished` removes a Job, and it may be 0.
    let Some(stored) = find_stored(session, manifest) else {
        let has_completed = session.account_of(&subject(manifest)).is_some_and(|it| !it.completed.is_empty());
        return Some(if has_completed { End::Succeeded } else { End::Failed(to_reason(&Value::Null)) });
    };

    let status = &stored["status"];
    let conditions = || status["conditions"].as_array().into_iter().flatten().filter(|it| it["status"] == "True");
    if status["phase"] == "Succeeded" || conditions().any(|condition| condition["type"] == "Complete") {
        return Some(End::Succeeded);
    }
    let of_pod = Some(&status["containerStatuses"][0]["state"]["terminated"]).filter(|_| status["phase"] == "Failed");
    conditions().find(|condition| condition["type"] == "Failed").or(of_pod).map(|end| End::Failed(to_reason(end)))
}

fn to_reason(end: &Value) -> Reason {
    let text = |field: &str, otherwise: &str| end[field].as_str().unwrap_or(otherwise).to_owned();
    Reason::NotReady { reason: text("reason", "Failed"), message: text("message", "its program has failed") }
}

/// What keeps the pods of a hook from being created or from running.
fn list_obstacles(session: &Session, who: &Subject, since: Nanos) -> Vec<Reason> {
    let Some(account) = session.account_of(who) else { return Vec::new() };
    let waits = account.waits.iter().filter(|(_, waits)| waits.iter().any(|wait| wait.to.is_none()));
    let refusals = account.refusals.iter().filter(|(_, instants)| instants.iter().any(|at| *at >= since));
    waits.map(|(reason, _)| reason).chain(refusals.map(|(reason, _)| reason)).take(1).cloned().collect()
}
