//! The requests with which `kubectl apply --server-side` takes over an object from client-side apply.
//!
//! They follow the first apply. One gives the last-applied annotation a manager of its own, the next moves the fields
//! of client-side apply to the applying manager, and the last applies again, which removes what the manifest lacks.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/apply/apply.go (migrateToSSAIfNecessary),
//! staging/src/k8s.io/client-go/util/csaupgrade/upgrade.go.

use std::collections::BTreeSet;

use api::json::{list, text};
use serde_json::{Value, json};

use super::applied::LAST_APPLIED;
use super::errors::Failure;
use super::info::Info;
use super::replay::{Session, Step, attempt};
use super::{ApiCall, ApiVerb, PatchType};
use objects::managed_fields::{Entry, Operation};

/// Tries to move the managers while the object changes – constant; Kubernetes: maxPatchRetry, 5.
const MAX_TRIES: usize = 5;

/// Migrates the `object` that the request `apply` has returned, and returns its last version. A failure only warns.
pub(crate) fn migrate<'a>(
    session: &mut Session<'a, '_>,
    info: &Info,
    apply: &ApiCall,
    mut object: &'a Value,
) -> Step<&'a Value> {
    if object["metadata"]["annotations"][LAST_APPLIED].is_null() {
        return Ok(object);
    }

    if let Err(failure) = attempt(keep_annotation(session, info, apply, &mut object))? {
        warn(session, &format!("failed to migrate {LAST_APPLIED} for Server-Side Apply"), &failure);
        return Ok(object);
    }

    match attempt(move_managers(session, info, apply, &mut object))? {
        Ok(false) => {}
        Ok(true) => match attempt(session.call(apply.clone()))? {
            Ok(pruned) => object = pruned,
            Err(failure) => {
                warn(
                    session,
                    "failed to re-apply configuration after performing Server-Side Apply migration",
                    &failure,
                );
            }
        },
        Err(failure) => warn(session, "server rejected managed fields migration to Server-Side Apply", &failure),
    }
    Ok(object)
}

fn warn(session: &mut Session, what: &str, failure: &Failure) {
    let why = failure.text();
    session.warn(&format!("{what}. This is non-fatal and will be retried next time you apply. Error: {why}"));
}

/// Applies the annotation alone, so that it outlasts the move. The server updates it only for the manager `kubectl`.
fn keep_annotation<'a>(
    session: &mut Session<'a, '_>,
    info: &Info,
    apply: &ApiCall,
    object: &mut &'a Value,
) -> Step<()> {
    if apply.field_manager.as_deref() != Some("kubectl") || !annotation_managers(object, Operation::Apply).is_empty() {
        return Ok(());
    }

    let mut metadata = json!({
        "name": info.name,
        "annotations": {LAST_APPLIED: object["metadata"]["annotations"][LAST_APPLIED]},
    });
    if let Some(namespace) = object["metadata"].get("namespace") {
        metadata["namespace"] = namespace.clone();
    }
    *object = session.call(ApiCall {
        verb: ApiVerb::Patch(PatchType::Apply { force: false }),
        body: Some(json!({"apiVersion": object["apiVersion"], "kind": object["kind"], "metadata": metadata})),
        field_manager: Some("kubectl-last-applied".into()),
        ..apply.clone()
    })?;
    Ok(())
}

/// Gives the fields of those who have updated the annotation to the applying manager. Returns whether there were any.
fn move_managers<'a>(
    session: &mut Session<'a, '_>,
    info: &Info,
    apply: &ApiCall,
    object: &mut &'a Value,
) -> Step<bool> {
    let client_side = annotation_managers(object, Operation::Update);
    let server_side = apply.field_manager.as_deref().expect("an apply has a manager");

    let mut tries = 0;
    loop {
        let before = entries(object);
        let mut after = before.clone();
        for name in &client_side {
            merge_manager(&mut after, name, server_side);
        }
        if after == before {
            return Ok(false);
        }

        let managers: Value = after.iter().map(Entry::to_json).collect();
        // Use `replace` instead of `test` for the version, so that a changed object gives a conflict and not an invalid
        // request.
        let patch = json!([
            {"op": "replace", "path": "/metadata/managedFields", "value": managers},
            {"op": "replace", "path": "/metadata/resourceVersion", "value": text(object, "/metadata/resourceVersion")},
        ]);
        let call = ApiCall { verb: ApiVerb::Patch(PatchType::Json), body: Some(patch), ..apply.clone() };
        match attempt(session.call(call))? {
            Ok(moved) => {
                *object = moved;
                return Ok(true);
            }
            Err(failure) if !failure.is_conflict() => return Err(failure.into()),
            Err(_) => *object = session.get_info(&info.resource, info.namespace.as_deref(), &info.name)?,
        }

        // Upstream loses the last conflict when it reads the object again, so it gives up without a warning.
        tries += 1;
        if tries == MAX_TRIES {
            return Ok(false);
        }
    }
}

/// Replaces the updates of `client_side` by an apply of `server_side`. Fields of another version are dropped.
fn merge_manager(entries: &mut Vec<Entry>, client_side: &str, server_side: &str) {
    let is_of = |entry: &Entry, name: &str, operation| {
        entry.manager == name && entry.operation == operation && entry.subresource.is_empty()
    };
    let is_old = |entry: &Entry| is_of(entry, client_side, Operation::Update);
    let applied = entries.iter().position(|entry| is_of(entry, server_side, Operation::Apply));
    let Some(place) = applied.or_else(|| entries.iter().position(is_old)) else { return };

    let mut merged = entries[place].clone();
    merged.manager = server_side.to_owned();
    merged.operation = Operation::Apply;
    if let Some(old) = entries.iter().find(|entry| is_old(entry) && entry.api_version == merged.api_version) {
        merged.add_fields_of(old);
    }
    entries[place] = merged;
    entries.retain(|entry| !is_old(entry));
}

fn annotation_managers(object: &Value, operation: Operation) -> BTreeSet<String> {
    let mut entries = entries(object);
    entries.retain(|entry| entry.operation == operation && entry.has_annotation(LAST_APPLIED));
    entries.into_iter().map(|entry| entry.manager).collect()
}

fn entries(object: &Value) -> Vec<Entry> {
    Entry::parse_all(list(object, "/metadata/managedFields")).expect("the server writes valid managers")
}
