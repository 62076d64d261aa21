//! Server-side apply, and the record of which client wrote which field.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/endpoints/handlers/{patch,create,update}.go
//! (applyPatcher, managerOrUserAgent), staging/src/k8s.io/apimachinery/pkg/apis/meta/v1/validation.
//! Left out, in the limits as "an object without managers": skipnonapplied.go, except for a Scale.

use std::sync::Arc;

use serde_json::{Value, json};

use super::sent_managers::{self, Sent};
use super::{Context, Write, custom, known, last_applied, status, strategy};
use crate::write::Refused;
use manifests::validation::applied_custom;
use objects::custom::Schema;
use objects::decode::Decoded;
use objects::managed_fields::{Conflicts, Managers, Operation, Type, Writer};
use objects::{Kind, Object, decode, json as api_json};
use protocol::client::Agent;
use protocol::request::{Answer, Request, Subresource, Verb};
use protocol::status::Status;

/// The longest name of a manager. [bytes]
const LONGEST_NAME: usize = 128;

/// The process that makes an agent's requests, as `managedFields` names it.
fn process(agent: Agent) -> &'static str {
    match agent {
        Agent::Script
        | Agent::Kubectl(_)
        | Agent::Scheduler(_)
        | Agent::Kubelet(_)
        | Agent::KubeProxy(_)
        | Agent::Installer
        | Agent::ApiServer(_)
        | Agent::MetricsServer
        | Agent::Custom(_)
        | Agent::Load(_)
        | Agent::Etcd(_)
        | Agent::Etcdctl(_)
        | Agent::Traffic(_) => agent.name(),
        // The controllers share a process.
        _ => Agent::ControllerManager(0).name(),
    }
}

pub(super) fn writer(context: &Context<'_>, operation: Operation) -> Writer {
    let request = context.request;
    let name = request.options.manager.clone().unwrap_or_else(|| objects::text::common(process(request.agent)));
    let of_custom = custom::defined(context.cache, request.kind).and_then(|it| it.version(request.requested_version()));
    let other = of_custom.map(|version| version.api_version).or_else(|| request.options.built_in_version());
    let api_version = other.unwrap_or(request.kind.api_version());
    Writer { name, operation, subresource: request.subresource.as_str(), api_version }
}

/// Merges an applied manifest into the present object; null for a new one. The managers are kept for [`record`].
pub(super) fn applied(
    context: &mut Context<'_>,
    (manifest, force): (&Value, bool),
    current: Option<&Object>,
) -> Result<Value, Status> {
    let request = context.request;
    let schema = custom::defined(context.cache, request.kind).map(|it| it.schema_of(request.requested_version()));
    check(request, schema, manifest)?;
    let managed = &*status::managed_part(context, manifest, current.is_none());
    let live = current.map_or(Value::Null, api_json::to_json);
    let managers = current.and_then(|current| current.meta().managers.clone()).unwrap_or_default();
    let of = Type::of(request.kind, schema);
    let writer = writer(context, Operation::Apply);
    let apply = |force| managers.apply(&live, managed, of, writer.clone(), force, context.now);
    let is_kubectl = &*writer.name == last_applied::KUBECTL;

    let mut merged = apply(force);
    // kubectl may take over the fields that are still as its client-side apply has stated them.
    if let Err(conflicts) = &merged
        && is_kubectl
        && let Some(last) = last_applied::read(&live, writer.api_version)
        && schema_error(request.kind, schema, &last).is_none()
    {
        merged = conflicts.clone().not_stated_in(&last, &live, of).map_or_else(|| apply(true), Err);
    }
    let mut merged = merged.map_err(conflict)?;
    if is_kubectl {
        last_applied::update(&mut merged.object, manifest, writer.api_version);
    }

    if let (None, Some(metadata)) = (current, merged.object["metadata"].as_object_mut()) {
        metadata.remove("resourceVersion");
    }
    super::strict::check_applied(context)?;
    if request.subresource == Subresource::None {
        merged.managers = merged.managers.releasing(&writer, strategy::unmanaged(request.kind));
    }
    context.managers = Some(Arc::new(merged.managers));
    Ok(merged.object)
}

pub(super) fn conflict(conflicts: Conflicts) -> Status {
    let details = Some(Arc::new(conflicts.details()));
    Status { code: 409, reason: "Conflict".into(), message: conflicts.message().into(), details }
}

/// Refuses an apply without a valid name of its manager.
pub(super) fn check_manager(request: &Request) -> Result<(), Status> {
    let manager = request.options.manager.as_deref().unwrap_or_default();
    let option = |reason: &str, why: &str| Status {
        code: 422,
        reason: "Invalid".into(),
        message: format!("PatchOptions.meta.k8s.io \"\" is invalid: fieldManager: {why}").into(),
        details: Some(Arc::new(json!({
            "group": "meta.k8s.io", "kind": "PatchOptions",
            "causes": [{"reason": reason, "message": why, "field": "fieldManager"}],
        }))),
    };
    if manager.is_empty() {
        return Err(option("FieldValueRequired", "Required value: is required for apply patch"));
    }
    if manager.len() > LONGEST_NAME {
        return Err(option("FieldValueTooLong", "Too long: may not be more than 128 bytes"));
    }
    Ok(())
}

/// Refuses manifests that cannot be applied.
fn check(request: &Request, schema: Option<&Schema>, manifest: &Value) -> Result<(), Status> {
    check_manager(request)?;
    let text = |field: &str| manifest[field].as_str().unwrap_or_default();
    let slash = if text("apiVersion").contains('/') { "" } else { "/" };
    let of = format!("{slash}{}, Kind={}", text("apiVersion"), text("kind"));
    if text("kind") != request.kind.name() {
        return Err(Status::bad_request(format!("invalid object type: {of}")));
    }
    let named = manifest["metadata"]["name"].as_str().unwrap_or_default();
    if !named.is_empty() && named != &*request.key.name {
        let why = format!("the name of the object ({named}) does not match the name on the URL ({})", request.key.name);
        return Err(Status::bad_request(why));
    }
    if !manifest["metadata"]["managedFields"].is_null() {
        return Err(Status::bad_request("metadata.managedFields must be nil"));
    }
    let metadata = |field: &str| manifest["metadata"][field].as_str().unwrap_or_default();
    let Some(why) = schema_error(request.kind, schema, manifest) else { return Ok(()) };
    let object = format!("{}/{}; {of}", metadata("namespace"), metadata("name"));
    Err(Status::internal(format!("failed to create typed patch object ({object}): {why}")))
}

/// Why a manifest does not fit the schema of its kind; `schema` is that of a custom resource.
pub(crate) fn schema_error(kind: Kind, schema: Option<&Schema>, manifest: &Value) -> Option<String> {
    let mut errors = schema.map_or_else(|| undeclared(kind, manifest), |schema| applied_custom(schema, manifest));
    errors.extend(objects::managed_fields::duplicates(manifest, Type::of(kind, schema)));
    match errors.as_slice() {
        [] => None,
        [one] => Some(one.clone()),
        all => Some(format!("errors:\n  {}", all.join("\n  "))),
    }
}

/// The fields that a built-in kind does not have.
fn undeclared(kind: Kind, manifest: &Value) -> Vec<String> {
    if kind.definition().is_some() {
        return Vec::new();
    }
    let problems = decode::decode(kind, manifest).map(|outcome| outcome.problems).unwrap_or_default();
    let field = |problem: &String| Some(problem.strip_prefix("unknown field \"")?.trim_end_matches('"').to_owned());
    problems.iter().filter_map(field).map(|path| format!(".{path}: field not declared in schema")).collect()
}

/// Keeps what a client has sent for [`record`]; `old` is the present version.
pub(super) fn note_sent(context: &mut Context<'_>, old: Option<&Decoded>, new: &Decoded) {
    let request = context.request;
    if request.options.manager.is_some() && context.managers.is_none() && request.subresource == Subresource::None {
        let mut sent = new.to_json();
        if request.kind == Kind::DaemonSet {
            // Upstream's conversion always writes this annotation.
            let generation = &mut sent["metadata"]["annotations"]["deprecated.daemonset.template.generation"];
            *generation = generation.as_str().unwrap_or("0").into();
        }
        context.sent = Some(Box::new([old.map_or(Value::Null, Decoded::to_json), sent]));
    }
}

/// Records the managers of an object that is written. Objects that no user has written are not tracked.
pub(super) fn record(context: &mut Context<'_>, current: Option<&Arc<Object>>, write: &mut Write) {
    let request = context.request;
    if let Some(managers) = context.managers.take() {
        // An apply may change nothing but the managers.
        if let Write::Answer(Answer::Object(same)) = write
            && !same.meta().managers.as_ref().is_some_and(|old| old.same_fields(&managers))
        {
            *write = Write::Put(Box::new((**same).clone()));
        }
        if let Write::Put(next) = write {
            next.meta_mut().managers = Some(managers);
        }
        return;
    }
    let old = current.and_then(|current| current.meta().managers.as_ref());
    let writes = matches!(request.verb, Verb::Create | Verb::Update | Verb::Patch);
    if !writes || old.is_none() && request.options.manager.is_none() || request.subresource == Subresource::Binding {
        return;
    }
    let sent = current.map_or(Sent::Nothing, |current| sent_managers::read(context, current));
    // A write may change nothing but the managers.
    if let Write::Answer(Answer::Object(same)) = write {
        let managers = match &sent {
            Sent::Nothing => old.map(|old| old.decoded()),
            Sent::Reset => None,
            Sent::Replacement(managers) => Some(managers.clone()),
        };
        let is_same = match (old, &managers) {
            (Some(old), Some(managers)) => old.same_fields(managers),
            (old, managers) => old.is_none() && managers.is_none(),
        };
        if !is_same {
            let mut next = (**same).clone();
            next.meta_mut().managers = managers.map(Arc::new);
            *write = Write::Put(Box::new(next));
        }
        return;
    }
    let Write::Put(next) = write else { return };
    let old = match sent {
        Sent::Nothing => old.cloned().unwrap_or_default(),
        Sent::Reset => {
            next.meta_mut().managers = None;
            return;
        }
        Sent::Replacement(managers) => Arc::new(managers),
    };
    let writer = writer(context, Operation::Update);
    let same_meta = current.is_some_and(|current| {
        let old = current.meta();
        let new = next.meta();
        (&old.labels, &old.annotations) == (&new.labels, &new.annotations)
    });
    // Components write a whole status, but the server's controllers for definitions only their part of it.
    let of_component = request.options.manager.is_none() && request.kind != Kind::CRD;
    let status = request.subresource == Subresource::Status && of_component;
    let mut managers = if status && same_meta {
        (*old).clone()
    } else {
        updated(context, &old, current, || api_json::to_json(next), &writer)
    };
    if status {
        managers = managers.with_status(writer, context.now);
    }
    next.meta_mut().managers = Some(if *old == managers { old } else { Arc::new(managers) });
}

/// The object that a check has refused, with the managers that [`record`] would have given it.
pub(crate) fn refused(context: &mut Context<'_>, current: Option<&Arc<Object>>) -> Option<Box<Refused>> {
    let request = context.request;
    let object = context.refused.take()?;
    let old = current.and_then(|current| current.meta().managers.clone());
    let managers = context.managers.take().or_else(|| {
        // A scale is not the object whose fields are managed; the second pass records it.
        let is_tracked =
            request.subresource != Subresource::Scale && (old.is_some() || request.options.manager.is_some());
        let old = match current.map(|current| sent_managers::read(context, current)) {
            Some(Sent::Replacement(managers)) => Arc::new(managers),
            _ => old.unwrap_or_default(),
        };
        let writer = writer(context, Operation::Update);
        is_tracked.then(|| Arc::new(updated(context, &old, current, || object.clone(), &writer)))
    });
    Some(Box::new(Refused { object, managers }))
}

fn updated(
    context: &mut Context<'_>,
    old: &Managers,
    current: Option<&Arc<Object>>,
    next: impl FnOnce() -> Value,
    writer: &Writer,
) -> Managers {
    let stored = || [current.map_or(Value::Null, |current| api_json::to_json(current)), next()];
    let [mut before, mut after] = context.sent.take().map_or_else(stored, |sent| *sent);
    let kind = context.request.kind;
    if current.is_none() {
        // Upstream compares a new object with an empty one of its type.
        before = known::empty(kind);
    }
    let plain_field = custom::defined(context.cache, kind).is_some() && !custom::has_status(context);
    let unmanaged = if current.is_none() && !plain_field { &["status"][..] } else { &[] };
    let of_kind = if context.request.subresource == Subresource::None { strategy::unmanaged(kind) } else { &[] };
    for object in [&mut before, &mut after] {
        if let Some(fields) = object.as_object_mut() {
            fields.retain(|field, _| !unmanaged.iter().chain(of_kind).any(|name| name == field));
        }
    }
    let defined = custom::defined(context.cache, context.request.kind);
    let of =
        Type::of(context.request.kind, defined.map(|defined| defined.schema_of(context.request.requested_version())));
    old.updated(&before, &after, of, writer.clone(), context.now)
}

/// Removes the token volume of a pod: admission adds another one, and mounts it in new containers.
pub(crate) fn without_token(pod: &mut Value) {
    let ours = |item: &Value| item["name"].as_str().is_some_and(|name| name.starts_with("kube-api-access-"));
    let strip = |list: &mut Value| {
        if let Some(items) = list.as_array_mut() {
            items.retain(|item| !ours(item));
        }
    };
    if pod["spec"]["volumes"].is_array() {
        strip(&mut pod["spec"]["volumes"]);
    }
    for containers in ["containers", "initContainers"] {
        for container in pod["spec"].get_mut(containers).and_then(Value::as_array_mut).into_iter().flatten() {
            if container["volumeMounts"].is_array() {
                strip(&mut container["volumeMounts"]);
            }
        }
    }
}
