//! Creates, updates and deletes the pods of a StatefulSet.
//!
//! Models: kubernetes v1.36.2 pkg/controller/statefulset/stateful_set_control.go (updateStatefulSet, processReplica,
//! processCondemned), stateful_pod_control.go (texts of the events).

use k8s_openapi::api::apps::v1::StatefulSetStatus;
use kernel::sort::SharedSort;

use super::history::Revisions;
use super::{Inputs, available, claims, identity, status};
use crate::revisions;
use kernel::Instant;
use objects::event::EventType;
use objects::{Key, Kind, Object, ObjectMeta, Pod};
use protocol::client::connection::Call;
use protocol::client::routine::{Asked, Effect, Interrupt, Outcome, Routine, Step};
use protocol::request::DeleteOptions;

/// Maximum number of concurrent creations.
const BATCH: usize = 500;

/// Whether the sync must not continue.
type Stop = bool;

/// Runs a sync of the pods. Returns the status to write, and the error.
pub(super) fn sync(
    inputs: &Inputs,
    pods: &[&Pod],
    revisions: &Revisions,
    routine: &mut Routine<'_>,
) -> Step<(StatefulSetStatus, Option<Interrupt>)> {
    let now = routine.now();
    let mut reported = status::count(inputs, pods, revisions, now);
    if inputs.set.meta.deleting() {
        return Ok((reported, None));
    }
    let places = Places::of(inputs, pods, now);
    let done = replicas(inputs, &places, revisions, routine)
        .and_then(|stop| if stop { Ok(true) } else { condemned(inputs, &places, routine) });
    let error = match done {
        Ok(true) => None,
        Ok(false) => update(inputs, &places, revisions, &mut reported, routine).map(|()| None).or_else(failed)?,
        Err(error) => failed(error)?,
    };
    Ok((reported, error))
}

/// An error that is returned after the status was written. Waiting for a reply is no error.
fn failed(error: Interrupt) -> Step<Option<Interrupt>> {
    if error == Interrupt::Waiting { Err(error) } else { Ok(Some(error)) }
}

/// Maximum number of missing pods that one sync knows of: `replicas` may be two billion. The next sync has the rest.
const MAX_MISSING: usize = 10_000;

/// The pods by ordinal.
struct Places<'a> {
    /// The desired ordinals, with their pods.
    wanted: Vec<(i64, Option<&'a Pod>)>,
    /// Whether higher ordinals are desired than `wanted` has.
    is_cut: bool,
    /// Superfluous pods, highest ordinal first.
    condemned: Vec<(i64, &'a Pod)>,
    /// The first unavailable pod.
    unavailable: Option<&'a str>,
}

impl<'a> Places<'a> {
    fn of(inputs: &Inputs, pods: &[&'a Pod], now: Instant) -> Self {
        let ordinals = inputs.ordinals();
        let mut wanted: Vec<(i64, Option<&Pod>)> =
            ordinals.clone().take(pods.len() + MAX_MISSING).map(|ordinal| (ordinal, None)).collect();
        let is_cut = wanted.last().is_some_and(|(last, _)| last + 1 < ordinals.end);
        let mut condemned = Vec::new();
        for pod in pods {
            let Some(ordinal) = identity::ordinal(&pod.meta.name) else { continue };
            let place = usize::try_from(ordinal - ordinals.start).ok().and_then(|place| wanted.get_mut(place));
            match place {
                Some(place) => place.1 = Some(pod),
                None if ordinals.contains(&ordinal) => {}
                None => condemned.push((ordinal, *pod)),
            }
        }
        condemned.shared_sort_by_key(|(ordinal, _)| -ordinal);
        let unavailable = |pod: &Pod| pod.meta.deleting() || !available(pod, inputs.min_ready(), now);
        let missing = wanted.iter().any(|(_, pod)| pod.is_none());
        let first = wanted.iter().filter_map(|(_, pod)| *pod).find(|pod| unavailable(pod));
        let first = first.or_else(|| condemned.iter().rev().map(|(_, pod)| *pod).find(|pod| unavailable(pod)));
        // A missing pod comes before all others, and no pod has its name.
        let unavailable = if missing { None } else { first.map(|pod| &*pod.meta.name) };
        Places { wanted, is_cut, condemned, unavailable }
    }
}

/// Creates missing pods, and waits for unavailable ones.
fn replicas(inputs: &Inputs, places: &Places<'_>, revisions: &Revisions, routine: &mut Routine<'_>) -> Step<Stop> {
    if !inputs.one_by_one() {
        return in_batches(inputs, places, revisions, routine).map(|()| false);
    }
    let min_ready = inputs.min_ready();
    for (ordinal, pod) in &places.wanted {
        let Some(pod) = pod else {
            if !claims::stale(inputs, *ordinal) {
                prepare(inputs, *ordinal, routine)?;
                create(inputs, &[*ordinal], revisions, routine)?;
            }
            return Ok(true);
        };
        if pod.status.phase.terminal() {
            if !pod.meta.deleting() {
                delete(inputs, &[pod], routine)?;
            }
            return Ok(true);
        }
        if pod.status.phase == objects::Phase::Pending {
            complete(inputs, pod, *ordinal, routine)?;
        }
        if pod.meta.deleting() || !available(pod, min_ready, routine.now()) {
            return Ok(true);
        }
        repair(inputs, pod, *ordinal, routine)?;
    }
    Ok(false)
}

/// Creates the claims of a missing pod.
fn prepare(inputs: &Inputs, ordinal: i64, routine: &mut Routine<'_>) -> Step<()> {
    let result = claims::create_missing(inputs, ordinal, routine);
    record_failure(inputs, "Create", ordinal, result, routine)
}

/// For a pending pod: creates its missing claims, and sets the owners of the others.
fn complete(inputs: &Inputs, pod: &Pod, ordinal: i64, routine: &mut Routine<'_>) -> Step<()> {
    claims::create_missing(inputs, ordinal, routine)?;
    set_owners(inputs, &pod.meta, ordinal, routine)
}

fn set_owners(inputs: &Inputs, pod: &ObjectMeta, ordinal: i64, routine: &mut Routine<'_>) -> Step<()> {
    let result = claims::set_owners(inputs, pod, ordinal, routine);
    record_failure(inputs, "Update", ordinal, result, routine)
}

/// Records an error about the claims of a pod as a failed creation or update of the pod, and passes it on.
fn record_failure(inputs: &Inputs, verb: &str, ordinal: i64, result: Step<()>, routine: &mut Routine<'_>) -> Step<()> {
    if let Err(Interrupt::Failed(why)) = &result {
        let set = &inputs.set.meta.name;
        let reason = if verb == "Create" { "FailedCreate" } else { "FailedUpdate" };
        routine.event(&inputs.about, EventType::Warning, reason, || {
            format!("{verb} Pod {set}-{ordinal} in StatefulSet {set} failed error: {why}")
        });
    }
    result
}

/// Corrects the identity labels and the volumes of a pod, and the owner references of its claims.
fn repair(inputs: &Inputs, pod: &Pod, ordinal: i64, routine: &mut Routine<'_>) -> Step<()> {
    let has_identity = identity::matches(inputs, pod, ordinal);
    let has_volumes = identity::has_volumes(inputs, pod, ordinal);
    // Skip the check for a pending pod, because its claims have just been completed.
    let has_owners = pod.status.phase == objects::Phase::Pending || claims::match_policy(inputs, &pod.meta, ordinal);
    if has_identity && has_volumes && has_owners {
        return Ok(());
    }

    if !has_volumes {
        let result = claims::create_missing(inputs, ordinal, routine);
        record_failure(inputs, "Update", ordinal, result, routine)?;
    }
    if !has_owners {
        set_owners(inputs, &pod.meta, ordinal, routine)?;
    }

    let outcome = if !has_volumes {
        // The API server refuses this, so the set is stuck until someone deletes the pod.
        routine.call(|| Call::patch(Kind::Pod, pod.meta.key(), identity::volume_patch(inputs, ordinal)))?
    } else if !has_identity {
        routine.call(|| Call::update(Object::Pod(identity::labelled(inputs, pod, ordinal))))?
    } else {
        routine.call(|| Call::update(Object::Pod(pod.clone())))?
    };

    match outcome {
        Ok(answer) => {
            if let Some(written) = answer.object() {
                routine.ask(|| Effect::Wrote(Kind::Pod, written.meta().resource_version));
            }
        }
        // Upstream tries again, and then finds nothing left to do.
        Err(status) if status.is_conflict() && has_identity && has_volumes => {}
        Err(status) if status.is_conflict() => return Err(status.into()),
        Err(status) => return record_failure(inputs, "Update", ordinal, Err(status.into()), routine),
    }
    routine.event(&inputs.about, EventType::Normal, "SuccessfulUpdate", || {
        format!("Update Pod {} in StatefulSet {} successful", pod.meta.name, inputs.set.meta.name)
    });
    Ok(())
}

/// Handles all ordinals concurrently, in batches that double in size, until one has an error.
fn in_batches(inputs: &Inputs, places: &Places<'_>, revisions: &Revisions, routine: &mut Routine<'_>) -> Step<()> {
    let mut rest = &places.wanted[..];
    let mut size = 1;
    while !rest.is_empty() {
        let (first, later) = rest.split_at(size.min(rest.len()));
        batch(inputs, first, revisions, routine)?;
        rest = later;
        size = (2 * size).min(BATCH);
    }
    Ok(())
}

/// Handles some ordinals. An error of one does not hold up the others.
fn batch(
    inputs: &Inputs,
    places: &[(i64, Option<&Pod>)],
    revisions: &Revisions,
    routine: &mut Routine<'_>,
) -> Step<()> {
    let mut errors = Vec::new();
    let mut attempt = |step: Step<()>| -> Step<bool> {
        let Err(error) = step else { return Ok(true) };
        errors.extend(failed(error)?);
        Ok(false)
    };

    let mut missing = Vec::new();
    let mut ended = Vec::new();
    let mut running = Vec::new();
    for &(ordinal, pod) in places {
        match pod {
            None if claims::stale(inputs, ordinal) => {}
            None => missing.extend(attempt(prepare(inputs, ordinal, routine))?.then_some(ordinal)),
            Some(pod) if pod.status.phase.terminal() => ended.extend((!pod.meta.deleting()).then_some(pod)),
            Some(pod) if pod.status.phase == objects::Phase::Pending => {
                attempt(complete(inputs, pod, ordinal, routine).and_then(|()| repair(inputs, pod, ordinal, routine)))?;
            }
            Some(pod) => running.push((ordinal, pod)),
        }
    }

    attempt(create(inputs, &missing, revisions, routine))?;
    attempt(delete(inputs, &ended, routine))?;
    for (ordinal, pod) in running {
        attempt(repair(inputs, pod, ordinal, routine))?;
    }
    errors.into_iter().next().map_or(Ok(()), Err)
}

/// Deletes superfluous pods.
fn condemned(inputs: &Inputs, places: &Places<'_>, routine: &mut Routine<'_>) -> Step<Stop> {
    for (ordinal, pod) in &places.condemned {
        if !claims::match_policy(inputs, &pod.meta, *ordinal) {
            claims::set_owners(inputs, &pod.meta, *ordinal, routine)?;
        }
    }
    if !inputs.one_by_one() {
        let to_delete = places.condemned.iter().map(|(_, pod)| *pod).filter(|pod| !pod.meta.deleting());
        return delete(inputs, &to_delete.collect::<Vec<_>>(), routine).map(|()| false);
    }
    let Some((_, pod)) = places.condemned.first() else { return Ok(false) };
    let first = places.unavailable == Some(&*pod.meta.name);
    if !pod.meta.deleting() && (available(pod, inputs.min_ready(), routine.now()) || first) {
        delete(inputs, &[pod], routine)?;
    }
    Ok(true)
}

/// Replaces pods of old revisions, highest ordinal first, one at a time.
fn update(
    inputs: &Inputs,
    places: &Places<'_>,
    revisions: &Revisions,
    reported: &mut StatefulSetStatus,
    routine: &mut Routine<'_>,
) -> Step<()> {
    let strategy = inputs.spec().update_strategy.as_ref();
    if places.is_cut || strategy.is_some_and(|strategy| strategy.type_.as_deref() == Some("OnDelete")) {
        return Ok(());
    }
    let rolling = strategy.and_then(|strategy| strategy.rolling_update.as_ref());
    let partition = rolling.and_then(|rolling| rolling.partition).unwrap_or(0);
    for (_, pod) in places.wanted.iter().skip(usize::try_from(partition).unwrap_or(0)).rev() {
        let Some(pod) = pod else { return Ok(()) };
        if revisions::of_pod(&pod.meta) != Some(&revisions.update) && !pod.meta.deleting() {
            delete(inputs, &[pod], routine)?;
            let left = reported.current_replicas.unwrap_or(0) - 1;
            reported.current_replicas = status::some(left);
            return Ok(());
        }
        if pod.meta.deleting() || !available(pod, inputs.min_ready(), routine.now()) {
            return Ok(());
        }
    }
    Ok(())
}

/// Whether a pod with this ordinal is still created from the current revision instead of the update revision.
/// Kubernetes: isCurrentRevisionNeeded.
fn from_current(inputs: &Inputs, ordinal: i64) -> bool {
    let Some(strategy) = inputs.spec().update_strategy.as_ref() else { return false };
    if strategy.type_.as_deref() != Some("RollingUpdate") {
        return false;
    }
    let current = inputs.set.api.status.as_ref().and_then(|status| status.current_replicas).unwrap_or(0);
    let below = match &strategy.rolling_update {
        None => current,
        Some(rolling) => rolling.partition.unwrap_or(0),
    };
    ordinal < inputs.ordinals().start + i64::from(below)
}

/// Creates the pods for some ordinals concurrently.
fn create(inputs: &Inputs, ordinals: &[i64], revisions: &Revisions, routine: &mut Routine<'_>) -> Step<()> {
    if ordinals.is_empty() {
        return Ok(());
    }
    let mut call = |n: usize| {
        let ordinal = *ordinals.get(n)?;
        let (template, revision) = match &revisions.template {
            Some(template) if from_current(inputs, ordinal) => (template, &revisions.current),
            _ => (&inputs.pods().template, &revisions.update),
        };
        Some(Call::create(Object::Pod(identity::pod(inputs, template, revision, ordinal))))
    };
    let then = |n: usize, outcome: &Outcome, asked: &mut Asked| {
        let Some(ordinal) = ordinals.get(n) else { return };
        record_outcome(inputs, "Create", &format!("{}-{ordinal}", inputs.set.meta.name), outcome, asked);
    };
    let outcomes = routine.call_all(ordinals.len(), &mut call, &then)?;

    // Set the owners of the claims of each refused pod here. The claims of a created pod get their owners while that
    // pod is pending.
    for (ordinal, outcome) in ordinals.iter().zip(&outcomes) {
        if outcome.as_ref().is_err_and(|status| !status.is_already_exists()) {
            let set = &inputs.set.meta;
            let pod = ObjectMeta::named(&set.namespace, &format!("{}-{ordinal}", set.name));
            set_owners(inputs, &pod, *ordinal, routine)?;
        }
    }

    // Also for a name that is taken: the end of another owner's pod does not enqueue this set.
    outcomes.into_iter().find_map(Result::err).map_or(Ok(()), |status| Err(Interrupt::from(status)))
}

/// Deletes pods concurrently.
fn delete(inputs: &Inputs, pods: &[&Pod], routine: &mut Routine<'_>) -> Step<()> {
    if pods.is_empty() {
        return Ok(());
    }
    let key = |n: usize| -> Option<Key> { pods.get(n).map(|pod| pod.meta.key()) };
    let mut call = |n: usize| Some(Call::delete(Kind::Pod, key(n)?, DeleteOptions::default()));
    let then = |n: usize, outcome: &Outcome, asked: &mut Asked| {
        if let Some(pod) = pods.get(n) {
            record_outcome(inputs, "Delete", &pod.meta.name, outcome, asked);
        }
    };
    let outcomes = routine.call_all(pods.len(), &mut call, &then)?;
    let failed = outcomes.into_iter().filter_map(Result::err).find(|status| !status.is_not_found());
    failed.map_or(Ok(()), |status| Err(Interrupt::from(status)))
}

/// Records the event for a creation or deletion.
fn record_outcome(inputs: &Inputs, verb: &str, pod: &str, outcome: &Outcome, asked: &mut Asked) {
    let set = &inputs.set.meta.name;
    let what = || format!("{verb} Pod {pod} in StatefulSet {set}");
    let event = |kind, reason, message| Effect::Event { regarding: inputs.about.clone(), kind, reason, message };
    match outcome {
        Ok(answer) => {
            if let Some(pod) = answer.object() {
                asked.ask(|| Effect::Wrote(Kind::Pod, pod.meta().resource_version));
            }
            let reason = if verb == "Create" { "SuccessfulCreate" } else { "SuccessfulDelete" };
            asked.ask(|| event(EventType::Normal, reason, format!("{} successful", what())));
        }
        Err(status) if status.is_already_exists() => {}
        Err(status) if status.is_not_found() && verb == "Delete" => {
            asked.ask(|| event(EventType::Normal, "SuccessfulDelete", format!("{} successful", what())));
        }
        Err(status) => {
            let reason = if verb == "Create" { "FailedCreate" } else { "FailedDelete" };
            asked.ask(|| event(EventType::Warning, reason, format!("{} failed error: {}", what(), status.message)));
        }
    }
}
