//! The subresource `scale` of workloads and custom resources.
//!
//! Models: kubernetes v1.36.2 pkg/registry/apps/deployment/storage/storage.go (ScaleREST), staging/src/k8s.io/
//! apiextensions-apiserver/pkg/registry/customresource/etcd.go.

use std::sync::Arc;

use serde_json::{Value, json};

use super::{Context, Write, custom, managers, manifest, patch_errors};
use crate::cache::WatchCache;
use manifests::validation::{self, ErrorType, FieldError};
use objects::custom::{Custom, ScalePaths};
use objects::managed_fields::Operation;
use objects::{Object, decode, json as api_json, patch};
use protocol::request::{Answer, Body, FieldValidation, Patch, Request, Verb};
use protocol::status::Status;

/// Reads or changes the scale.
pub fn scale(context: &mut Context<'_>, current: &Arc<Object>) -> Result<Write, Status> {
    let request = context.request;
    let present = to_json(request, context.cache, current).ok_or_else(Status::no_such_path)?;
    let wanted = match (&request.body, request.verb) {
        (_, Verb::Get) => return Ok(Write::Answer(Answer::Json(Arc::new(present)))),
        (Body::Json(value), _) => (**value).clone(),
        (Body::Patch(Patch::Json(kind, value)), _) => {
            patch::apply("scale", *kind, &present, value).map_err(patch_errors::refused)?
        }
        (Body::Patch(Patch::Apply { manifest, .. }), _) => {
            managers::check_manager(request)?;
            (**manifest).clone()
        }
        _ => return Err(Status::bad_request("the request has no body")),
    };
    check_identity(request, &wanted["metadata"], current)?;
    check_fields(context, &wanted)?;
    let given = &wanted["spec"]["replicas"];
    let mut replicas = replicas(given).map_err(|why| match &request.body {
        Body::Patch(Patch::Json(kind, patch)) => patch_errors::unfit(*kind, patch, &wanted, &why),
        _ => Status::bad_request(decode::cannot_be_handled("Scale", "autoscaling/v1", &why)),
    })?;
    let path = paths(request, context.cache).map_or(".spec.replicas", |paths| &paths.spec);
    let steps: Vec<&str> = path.split('.').filter(|step| !step.is_empty()).collect();
    let live = self::replicas(&present["spec"]["replicas"]).unwrap_or(0);
    let mut same_managers = true;
    if let Body::Patch(Patch::Apply { force, .. }) = &request.body {
        let before = current.meta().managers.clone().unwrap_or_default();
        let writer = managers::writer(context, Operation::Apply);
        let applied = (!given.is_null()).then_some(replicas);
        let (number, after) =
            before.apply_scale(&steps, (live, applied), writer, *force).map_err(managers::conflict)?;
        (replicas, same_managers) = (number, after == *before);
        context.managers = Some(Arc::new(after));
    }
    let scale = || {
        let mut scale = present.clone();
        scale["spec"]["replicas"] = replicas.into();
        scale
    };
    context.mendable(check_replicas(current, path, replicas), scale)?;
    if let (None, Some(before)) = (&context.managers, &current.meta().managers) {
        let after = before.scaled(&steps, live, replicas, managers::writer(context, Operation::Update));
        same_managers = after == **before;
        context.managers = Some(if same_managers { before.clone() } else { Arc::new(after) });
    }
    if replicas == live {
        let unchanged = Write::Answer(Answer::Json(Arc::new(present)));
        return Ok(if same_managers { unchanged } else { Write::Put(Box::new((**current).clone())) });
    }
    let mut next = with_replicas(current, &steps, replicas);
    let checked = custom::check_scaled(context, current, &next);
    context.mendable(checked, scale)?;
    next.meta_mut().next_generation();
    Ok(Write::Put(Box::new(next)))
}

/// Treats fields that a Scale does not have as the request demands.
fn check_fields(context: &mut Context<'_>, wanted: &Value) -> Result<(), Status> {
    let known: [(&str, &Value, &[&str]); 3] = [
        ("", wanted, &["apiVersion", "kind", "metadata", "spec", "status"]),
        ("spec.", &wanted["spec"], &["replicas"]),
        ("status.", &wanted["status"], &["replicas", "selector"]),
    ];
    let mut problems = Vec::new();
    for (path, part, known) in known {
        let unknown = part.as_object().into_iter().flatten().filter(|(field, _)| !known.contains(&field.as_str()));
        problems.extend(unknown.map(|(field, _)| format!("unknown field \"{path}{field}\"")));
    }
    let request = context.request;
    match request.options.field_validation {
        FieldValidation::Strict if !problems.is_empty() => {
            let why = decode::strict_error(&problems);
            return Err(match &request.body {
                Body::Patch(Patch::Json(kind, patch)) => patch_errors::invalid(*kind, patch, wanted, &why),
                _ => Status::bad_request(decode::cannot_be_handled("Scale", "autoscaling/v1", &why)),
            });
        }
        FieldValidation::Warn => context.warnings.extend(problems),
        _ => {}
    }
    Ok(())
}

/// Compares namespace, name, version and uid of a Scale with those of its object.
fn check_identity(request: &Request, given: &Value, current: &Object) -> Result<(), Status> {
    let meta = current.meta();
    let text = |field: &str| given[field].as_str().unwrap_or_default();
    let name = text("name");
    let version = text("resourceVersion");
    let uid = text("uid");
    if current.kind().namespaced() && !["", &*meta.namespace].contains(&text("namespace")) {
        let why = "the namespace of the provided object does not match the namespace sent on the request";
        return Err(Status::bad_request(why));
    }
    let optional = name.is_empty() && matches!(request.body, Body::Patch(Patch::Apply { .. }));
    if name != &*request.key.name && !optional {
        let why = format!("the name of the object ({name}) does not match the name on the URL ({})", request.key.name);
        return Err(Status::bad_request(why));
    }
    if !uid.is_empty() && uid != meta.uid.to_string() {
        return Err(Status::other_uid(current, uid));
    }
    if !version.is_empty() && version != meta.resource_version.to_string() {
        return Err(Status::modified(request.kind, &request.key.name));
    }
    Ok(())
}

/// Refuses a negative number: for a custom resource as an error of the object, at `path`.
fn check_replicas(current: &Object, path: &str, replicas: i32) -> Result<(), Status> {
    if replicas >= 0 {
        return Ok(());
    }
    let name = &current.meta().name;
    let value = replicas.to_string();
    let error = |field: &str, detail: &str| {
        [FieldError { kind: ErrorType::Invalid, field: field.to_owned(), value, detail: detail.to_owned() }]
    };
    if let Object::Custom(custom) = current {
        return manifest::refuse(custom.kind, name, &error(path, "should be a non-negative integer"));
    }
    let errors = error("spec.replicas", "must be greater than or equal to 0");
    Err(Status::from_json(&validation::invalid_status_of("Scale", "autoscaling", name, &errors)))
}

/// `steps` lead to the replicas of a custom resource.
fn with_replicas(current: &Object, steps: &[&str], replicas: i32) -> Object {
    let mut next = current.clone();
    match &mut next {
        Object::Deployment(deployment) => deployment.spec.replicas = replicas,
        Object::ReplicaSet(set) => set.spec.replicas = replicas,
        // Nothing that is compiled for it depends on the number.
        Object::StatefulSet(set) => Arc::make_mut(&mut set.api).spec.get_or_insert_default().replicas = Some(replicas),
        Object::ReplicationController(controller) => {
            *controller = controller.with_spec(&manifests::admission::admitted, |api| {
                api.spec.get_or_insert_default().replicas = Some(replicas);
            });
        }
        Object::Custom(custom) => {
            let Some((first, rest)) = steps.split_first() else { return next };
            let mut place = Arc::make_mut(&mut custom.content).entry(*first).or_insert(Value::Null);
            for step in rest {
                if !place.is_object() {
                    *place = json!({});
                }
                place = &mut place[*step];
            }
            *place = replicas.into();
        }
        _ => {}
    }
    next
}

/// The requested number of replicas; the error is that of Go's decoder.
fn replicas(value: &Value) -> Result<i32, String> {
    let found = match value {
        Value::Null => return Ok(0),
        Value::Number(number) => match number.as_i64().and_then(|number| i32::try_from(number).ok()) {
            Some(replicas) => return Ok(replicas),
            None => format!("number {number}"),
        },
        Value::Bool(_) => "bool".to_owned(),
        Value::String(_) => "string".to_owned(),
        Value::Array(_) => "array".to_owned(),
        Value::Object(_) => "object".to_owned(),
    };
    Err(format!("json: cannot unmarshal {found} into Go struct field ScaleSpec.spec.replicas of type int32"))
}

/// Where a custom resource has the fields of its scale, in the version of a request.
fn paths<'a>(request: &Request, cache: &'a WatchCache) -> Option<&'a ScalePaths> {
    custom::defined(cache, request.kind)?.scale_of(request.requested_version())
}

/// The wanted and the present replicas of a custom resource, and its selector.
fn of_custom(object: &Custom, paths: &ScalePaths) -> (i32, i32, String) {
    let at = |path: &str| object.field_at(path.trim_start_matches('.')).unwrap_or(&Value::Null);
    let selector = at(&paths.selector).as_str().unwrap_or_default().to_owned();
    (replicas(at(&paths.spec)).unwrap_or(0), replicas(at(&paths.status)).unwrap_or(0), selector)
}

/// `autoscaling/v1 Scale` of an object; `None` if its kind has no scale.
pub fn to_json(request: &Request, cache: &WatchCache, object: &Object) -> Option<Value> {
    let (wanted, present, selector) = match object {
        Object::Deployment(object) => {
            (object.spec.replicas, object.status.replicas, object.spec.selector.compiled.to_string())
        }
        Object::ReplicaSet(object) => {
            (object.spec.replicas, object.status.replicas, object.spec.selector.compiled.to_string())
        }
        Object::StatefulSet(object) => {
            let wanted = object.api.spec.as_ref().and_then(|spec| spec.replicas).unwrap_or(1);
            let present = object.api.status.as_ref().map_or(0, |status| status.replicas);
            (wanted, present, object.compiled.selector.to_string())
        }
        Object::ReplicationController(object) => {
            let present = object.api.status.as_ref().map_or(0, |status| status.replicas);
            (object.compiled.replicas, present, object.compiled.selector.compiled.to_string())
        }
        Object::Custom(custom) => of_custom(custom, paths(request, cache)?),
        _ => return None,
    };
    let meta = object.meta();
    let mut scale = json!({
        "apiVersion": "autoscaling/v1", "kind": "Scale",
        "metadata": {
            "name": *meta.name, "uid": meta.uid.to_string(),
            "resourceVersion": meta.resource_version.to_string(), "creationTimestamp": api_json::time(meta.created),
        },
        "spec": if wanted == 0 { json!({}) } else { json!({ "replicas": wanted }) },
        "status": {"replicas": present},
    });
    if !meta.namespace.is_empty() {
        scale["metadata"]["namespace"] = (*meta.namespace).into();
    }
    if !selector.is_empty() {
        scale["status"]["selector"] = selector.into();
    }
    Some(scale)
}
