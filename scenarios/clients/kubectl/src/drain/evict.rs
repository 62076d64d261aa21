//! Evicts pods and waits until they are gone.
//!
//! The real kubectl starts a goroutine for each pod. Here one loop does their work at the times at which they would do
//! it, so the output is in the order of the times. A refused eviction is retried after 5 s; whether a pod is gone is
//! checked every second.
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/drain/drain.go (`evictPods`, `deletePods`,
//! `waitForDelete`).

use std::sync::Arc;

use api::json::{is_deleting, list, text};
use api::resources::Resource;
use serde_json::{Value, json};

use super::super::flags::DryRun;
use super::super::replay::{Session, Step, attempt};
use super::super::{ApiCall, ApiVerb, EvictionOrder, Loop, errors::Failure};
use super::filters::is_skipped;
use super::{Drain, DrainError, Options, PodDelete};

/// Time between a refused eviction and the next attempt – constant; Kubernetes: EvictErrorRetryDelay, 5 s. [ns]
const RETRY_INTERVAL: i64 = 5_000_000_000;
/// Time between two checks whether a pod is gone – constant; Kubernetes: waitForDelete interval, 1 s. [ns]
const CHECK_INTERVAL: i64 = 1_000_000_000;

/// The next step for a pod.
#[derive(Clone, Copy, Debug)]
enum NextStep {
    Evict { again: bool },
    Check,
}

/// When, index of the pod, what. [ns since the Unix epoch]
type Planned = (i64, usize, NextStep);

/// The pods of one node that are being evicted or deleted.
#[derive(Clone, Debug)]
pub(super) struct Wait {
    pods: Arc<[PodDelete]>,
    steps: Vec<Planned>,
    errors: Vec<DrainError>,
    /// [ns since the Unix epoch]
    deadline: Option<i64>,
}

/// Announces the evictions, or deletes the pods.
pub(super) fn begin(session: &mut Session, pods: Vec<PodDelete>, options: &Options) -> Step<Wait> {
    let mut steps = Vec::new();
    let mut errors = Vec::new();
    if options.disable_eviction {
        match delete_all(session, &pods, options)? {
            // Upstream waits even after a dry run on the server.
            Ok(()) => steps.extend((0..pods.len()).map(|pod| (session.now(), pod, NextStep::Check))),
            Err(error) => errors.push(error),
        }
    } else if !pods.is_empty() {
        let last = pods.len().saturating_sub(1);
        let order = match session.eviction_order {
            EvictionOrder::Fixed => std::iter::once(last).chain(0..last).collect(),
            EvictionOrder::Random => session.permutation(pods.len()),
        };
        steps.extend(order.into_iter().map(|pod| (session.now(), pod, NextStep::Evict { again: false })));
        for (_, pod, _) in &steps {
            if let Some(pod) = pods.get(*pod) {
                print_evicting(session, pod, options);
            }
        }
    }
    let deadline = (options.timeout > 0).then(|| session.now().saturating_add(options.timeout));
    Ok(Wait { pods: pods.into(), steps, errors, deadline })
}

/// Carries out the steps until every pod is gone or has failed; returns the errors.
pub(super) fn finish(session: &mut Session, state: &mut Drain, options: &Options) -> Step<Vec<DrainError>> {
    loop {
        let size = state.wait.as_ref().map_or(0, |wait| wait.pods.len());
        session.checkpoint(size, || Loop::Drain(Box::new(state.clone())));
        let Some(wait) = &mut state.wait else { return Ok(Vec::new()) };
        let Some((at, index, next)) = take_earliest(&mut wait.steps) else {
            return Ok(std::mem::take(&mut wait.errors));
        };
        let Some(pod) = wait.pods.get(index).cloned() else { continue };
        let deadline = wait.deadline;
        match next {
            NextStep::Evict { again } => {
                sleep_until(session, at)?;
                if again {
                    print_evicting(session, &pod, options);
                }
                match try_to_evict(session, &pod, deadline, options)? {
                    Ok(Some((at, next))) => wait.steps.push((at, index, next)),
                    Ok(None) => {}
                    Err(why) => wait.errors.push(pod.error(why)),
                }
            }
            NextStep::Check => match check_gone(session, &pod, at, deadline, options)? {
                Some(Ok(())) => wait.steps.push((at.saturating_add(CHECK_INTERVAL), index, NextStep::Check)),
                Some(Err(why)) if options.disable_eviction => return Ok(vec![pod.error(why)]),
                Some(Err(why)) => wait.errors.push(pod.error(format!(
                    "error when waiting for pod \"{}\" in namespace \"{}\" to terminate: {why}",
                    pod.name, pod.namespace
                ))),
                None => {}
            },
        }
    }
}

/// Attempts an eviction; returns the next step and its time.
fn try_to_evict(
    session: &mut Session,
    pod: &PodDelete,
    deadline: Option<i64>,
    options: &Options,
) -> Step<Result<Option<(i64, NextStep)>, String>> {
    let evicting = format!("error when evicting pods/\"{}\" -n \"{}\"", pod.name, pod.namespace);
    if deadline.is_some_and(|deadline| session.now() >= deadline) {
        return Ok(Err(format!("{evicting}: global timeout reached: {}", go::time::format_duration(options.timeout))));
    }
    let refused = match attempt(post(session, pod, options))? {
        Ok(()) if options.dry_run == DryRun::Server => return Ok(Ok(None)),
        Ok(()) => return Ok(Ok(Some((session.now(), NextStep::Check)))),
        Err(failure) if failure.is_not_found() => return Ok(Ok(None)),
        Err(failure) => failure,
    };
    if refused.reason() == "TooManyRequests" {
        session.error_line(&format!("{evicting} (will retry after 5s): {}", refused.text()));
    } else if in_terminating_namespace(&refused) {
        if get_same_pod(session, pod)?.is_some_and(is_deleting) {
            return Ok(Ok(Some((session.now(), NextStep::Check))));
        }
        session.error_line(&format!(
            "error when evicting pod \"{}\" from terminating namespace \"{}\" (will retry after 5s): {}",
            pod.name,
            pod.namespace,
            refused.text()
        ));
    } else {
        return Ok(Err(format!("{evicting}: {}", refused.text())));
    }
    Ok(Ok(Some((session.now().saturating_add(RETRY_INTERVAL), NextStep::Evict { again: true }))))
}

/// The earliest step; among equal times, the one added first.
fn take_earliest(steps: &mut Vec<Planned>) -> Option<Planned> {
    let earliest = steps.iter().map(|(at, ..)| *at).min()?;
    let index = steps.iter().position(|(at, ..)| *at == earliest)?;
    Some(steps.remove(index))
}

fn print_evicting(session: &mut Session, pod: &PodDelete, options: &Options) {
    session.print_line(&format!("evicting pod {}/{}{}", pod.namespace, pod.name, options.dry_run.suffix()));
}

fn post(session: &mut Session, pod: &PodDelete, options: &Options) -> Step<()> {
    let mut delete = json!({});
    if options.grace_period >= 0 {
        delete["gracePeriodSeconds"] = options.grace_period.into();
    }
    if options.dry_run == DryRun::Server {
        delete["dryRun"] = json!(["All"]);
    }
    let body = json!({"apiVersion": "policy/v1", "kind": "Eviction", "deleteOptions": delete,
        "metadata": {"name": pod.name, "namespace": pod.namespace}});
    session.call(ApiCall {
        name: Some(pod.name.clone()),
        subresource: Some("eviction".into()),
        body: Some(body),
        dry_run: options.dry_run == DryRun::Server,
        ..Resource::PODS.call(ApiVerb::Create, Some(&pod.namespace))
    })?;
    Ok(())
}

fn in_terminating_namespace(failure: &Failure) -> bool {
    let Failure::Status(status) = failure else { return false };
    failure.reason() == "Forbidden"
        && list(status, "/details/causes").iter().any(|cause| text(cause, "/reason") == "NamespaceTerminating")
}

/// The pod with only its metadata, unless it is gone or has been replaced by another of the same name.
fn get_same_pod<'a>(session: &mut Session<'a, '_>, pod: &PodDelete) -> Step<Option<&'a Value>> {
    match attempt(session.get_metadata(&Resource::PODS, Some(&pod.namespace), &pod.name))? {
        Ok(live) if text(live, "/metadata/uid") == pod.uid => Ok(Some(live)),
        Ok(_) => Ok(None),
        Err(failure) if failure.is_not_found() => Ok(None),
        Err(failure) => Err(failure.into()),
    }
}

/// Checks at `at` whether the pod is gone. `None`: it is, or it is skipped; an error: the check failed or the deadline
/// has passed.
fn check_gone(
    session: &mut Session,
    pod: &PodDelete,
    at: i64,
    deadline: Option<i64>,
    options: &Options,
) -> Step<Option<Result<(), String>>> {
    let done = if options.disable_eviction { "deleted" } else { "evicted" };
    if let Some(deadline) = deadline.filter(|deadline| at > *deadline) {
        sleep_until(session, deadline)?;
        return Ok(Some(Err("context deadline exceeded".into())));
    }
    sleep_until(session, at)?;
    match attempt(get_same_pod(session, pod))? {
        Ok(None) => {
            session.print_line(&format!("pod/{} {done}{}", pod.name, options.dry_run.suffix()));
            Ok(None)
        }
        Ok(Some(live)) if is_skipped(session.now(), live, options) => {
            session.print_line(&format!(
                "pod \"{}\" has DeletionTimestamp older than {} seconds, skipping",
                pod.name, options.skip_wait
            ));
            Ok(None)
        }
        Ok(Some(_)) => Ok(Some(Ok(()))),
        Err(failure) => Ok(Some(Err(failure.text()))),
    }
}

fn sleep_until(session: &mut Session, at: i64) -> Step<()> {
    match u64::try_from(at.saturating_sub(session.now())) {
        Ok(ns) if ns > 0 => session.sleep(ns),
        _ => Ok(()),
    }
}

/// Deletes the pods without eviction, so PodDisruptionBudgets do not apply.
fn delete_all(session: &mut Session, pods: &[PodDelete], options: &Options) -> Step<Result<(), DrainError>> {
    for pod in pods {
        let mut body = json!({"apiVersion": "v1", "kind": "DeleteOptions"});
        if options.grace_period >= 0 {
            body["gracePeriodSeconds"] = options.grace_period.into();
        }
        let call = ApiCall {
            name: Some(pod.name.clone()),
            body: Some(body),
            dry_run: options.dry_run == DryRun::Server,
            ..Resource::PODS.call(ApiVerb::Delete, Some(&pod.namespace))
        };
        match attempt(session.call(call))? {
            Err(failure) if !failure.is_not_found() => return Ok(Err(pod.error(failure.text()))),
            _ => {}
        }
    }
    Ok(Ok(()))
}
