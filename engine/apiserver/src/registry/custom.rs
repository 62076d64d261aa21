//! Creation and update of custom resources, their definitions, and webhook configurations.
//!
//! Models: kubernetes v1.36.2
//! staging/src/k8s.io/apiextensions-apiserver/pkg/registry/customresource/{strategy,etcd}.go,
//! pkg/registry/admissionregistration.

use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde_json::{Map, Value, json};

use super::custom_decoding::decoded;
use super::{Context, Write, definition, managers, manifest, put_if_changed, status, strategy, update};
use crate::cache::WatchCache;
use crate::user_info::user_info;
use crate::{admission, defaulting};
use manifests::validation::{self, CustomWrite, FieldError};
use objects::custom::{Custom, Defined};
use objects::patch::{self, PatchType};
use objects::{Key, Kind, Object, compact, json as api_json, suffix};
use protocol::request::{Body, Patch, Subresource, Verb};
use protocol::status::Status;

/// The definition of a custom kind; `None` for the kinds of extensions themselves.
pub fn defined(cache: &WatchCache, kind: Kind) -> Option<&Arc<Defined>> {
    kind.definition().filter(|definition| !definition.built_in())?;
    let key = Key { namespace: "".into(), name: kind.qualified().into() };
    cache.get(Kind::CRD, &key)?.as_custom()?.defined().filter(|defined| defined.kind == kind)
}

/// Whether the status of a request's object is a subresource, for kinds that are stored as JSON.
pub(super) fn has_status(context: &Context<'_>) -> bool {
    let request = context.request;
    request.kind.has_status_as_json()
        || defined(context.cache, request.kind).is_some_and(|it| it.has_status(request.requested_version()))
}

/// Computes the object to store.
pub fn create(context: &mut Context<'_>) -> Result<Write, Status> {
    let request = context.request;
    let value = match &request.body {
        Body::Json(value) => value.clone(),
        Body::Object(object) => Arc::new(api_json::to_json(object)),
        Body::Patch(Patch::Apply { manifest, force }) => {
            Arc::new(managers::applied(context, (manifest, *force), None)?)
        }
        _ => return Err(Status::bad_request("the request has no body")),
    };
    let kind = request.kind;
    let (mut meta, mut content) = decoded(context, &value)?;
    let named = manifest::in_namespace(kind, &mut meta, &request.key.namespace)?;
    let shown = if named.is_empty() { meta.generate_name.clone().unwrap_or_default() } else { named };
    admission::admit_namespace(context.cache, kind, &request.key.namespace, &shown)?;
    if meta.name.as_ref().is_none_or(String::is_empty)
        && let Some(prefix) = meta.generate_name.as_ref().filter(|prefix| !prefix.is_empty())
    {
        meta.name = Some(suffix::generate_name(prefix, &mut context.rng));
    }
    meta.uid = Some(manifest::random_uid(context).to_string());
    let name = meta.name.clone().unwrap_or_default();
    if has_status(context) {
        content.remove("status");
    }
    let errors = check(context, &meta, &mut content, None);
    context.mendable(manifest::refuse(kind, &name, &errors), || whole(&meta, &content))?;
    if kind == Kind::CERTIFICATE_REQUEST {
        defaulting::requested_by(&mut content, &user_info(request, context.setup));
    }
    if matches!(kind, Kind::VALIDATING_POLICY | Kind::API_SERVICE) {
        content.insert("status".into(), json!({}));
    }
    if kind == Kind::API_SERVICE && content.get("spec").is_some_and(|spec| spec["service"].is_null()) {
        let local = ["True", "Local", "Local APIServices are always available"];
        content.insert("status".into(), objects::custom::condition(&Value::Null, "Available", local, context.now));
    }
    let mut meta = compact::metadata(&meta);
    (meta.created, meta.resource_version, meta.deletion) = (context.now, 0, None);
    if kind.has_generation_as_json() {
        meta.generation = 1;
    }
    Ok(Write::Put(Box::new(Object::Custom(Custom::new(kind, meta, content)))))
}

/// Applies an update or patch to the present version.
pub fn change(context: &mut Context<'_>, current: &Arc<Object>) -> Result<Write, Status> {
    let request = context.request;
    let Object::Custom(old) = &**current else { return Err(Status::internal("the object has another form")) };
    let (value, patch) = match &request.body {
        Body::Json(value) => (value.clone(), None),
        Body::Object(object) => (Arc::new(api_json::to_json(object)), None),
        Body::Patch(Patch::Json(PatchType::StrategicMerge, _))
            if !old.kind.definition().is_some_and(|d| d.built_in()) =>
        {
            return Err(unsupported());
        }
        Body::Patch(Patch::Json(kind, patch)) => {
            let mut present = super::sent_managers::object_to_patch(current, patch);
            if defined(context.cache, request.kind).is_some() {
                present["apiVersion"] = request.requested_version().into();
            }
            let next = patch::apply(old.kind.plural(), *kind, &present, patch).map_err(super::patch_errors::refused)?;
            (Arc::new(next), Some((*kind, patch)))
        }
        Body::Patch(Patch::Apply { manifest, force }) => {
            (Arc::new(managers::applied(context, (manifest, *force), Some(current))?), None)
        }
        Body::Patch(_) => return update::update(context, current),
        _ => return Err(Status::bad_request("the request has no body")),
    };
    let (mut meta, mut content) = decoded(context, &value).map_err(|status| match patch {
        Some((kind, patch)) if status.code == 400 => {
            let why = status.message.split_once(": ").map_or(&*status.message, |(_, why)| why);
            super::patch_errors::invalid(kind, patch, &value, why)
        }
        _ => status,
    })?;
    let named = manifest::in_namespace(old.kind, &mut meta, &request.key.namespace)?;
    if named != *request.key.name {
        let why = format!("the name of the object ({named}) does not match the name on the URL ({})", request.key.name);
        return Err(Status::bad_request(why));
    }
    let uid = old.meta.uid.to_string();
    if let Some(meant) = meta.uid.as_ref().filter(|meant| !meant.is_empty() && **meant != uid) {
        return Err(Status::other_uid(current, meant));
    }
    let unconditional = meta.resource_version.as_ref().is_none_or(String::is_empty) && request.verb == Verb::Update;
    if unconditional && strategy::needs_version(old.kind) {
        return Err(Status::version_needed(current));
    }
    let old_meta = metadata(current)?;
    manifest::inherit(&mut meta, &old_meta, current)?;
    let parted = has_status(context);
    let status_only = matches!(request.subresource, Subresource::Status | Subresource::Approval);
    if status_only && !parted {
        return Err(Status::no_such_path());
    }
    if status_only {
        let status = content.remove("status");
        content = (*old.content).clone();
        match status {
            Some(status) => drop(content.insert("status".into(), status)),
            None => drop(content.remove("status")),
        }
    } else if parted {
        match old.content.get("status") {
            Some(status) => drop(content.insert("status".into(), status.clone())),
            None => drop(content.remove("status")),
        }
    }
    if status_only {
        status::reset_metadata(old.kind, &mut meta, &old_meta);
    }
    if old.kind == Kind::CERTIFICATE_REQUEST {
        status::of_certificate_request(&mut content, old, request.subresource, context.now);
    }
    let errors = check(context, &meta, &mut content, Some((&old_meta, old)));
    context.mendable(manifest::refuse(old.kind, &old.meta.name, &errors), || whole(&meta, &content))?;
    let mut wanted = compact::metadata(&meta);
    (wanted.created, wanted.deletion, wanted.uid) = (old.meta.created, old.meta.deletion, old.meta.uid);
    (wanted.generation, wanted.resource_version) = (old.meta.generation, old.meta.resource_version);
    wanted.managers = old.meta.managers.clone();
    let same = if content == *old.content { Some(old.content.clone()) } else { None };
    let counts = old.kind.has_generation_as_json() || old.kind == Kind::CSI_DRIVER;
    if counts && !status_only && without_status(&content, parted) != without_status(&old.content, parted) {
        wanted.next_generation();
    }
    let next = match same {
        Some(content) => Custom { meta: wanted, content, ..old.clone() },
        None if status_only => Custom { meta: wanted, content: Arc::new(content), ..old.clone() },
        None => Custom::new(old.kind, wanted, content),
    };
    let next = Object::Custom(next);
    if update::finalized(current, &next) {
        return Ok(Write::Delete(Arc::new(next)));
    }
    Ok(put_if_changed(current, next))
}

/// The JSON of an object, without its apiVersion and kind.
fn whole(meta: &ObjectMeta, content: &Map<String, Value>) -> Value {
    let mut object = Value::Object(content.clone());
    object["metadata"] = json!(ObjectMeta { managed_fields: None, ..meta.clone() });
    object
}

fn without_status(content: &Map<String, Value>, parted: bool) -> Vec<(&String, &Value)> {
    let mut fields: Vec<_> = content.iter().filter(|(field, _)| !(parted && *field == "status")).collect();
    fields.sort_by_key(|(field, _)| *field);
    fields
}

/// The errors of an object that is written.
fn check(
    context: &mut Context<'_>,
    meta: &ObjectMeta,
    content: &mut Map<String, Value>,
    old: Option<(&ObjectMeta, &Custom)>,
) -> Vec<FieldError> {
    let request = context.request;
    let kind = context.request.kind;
    if validation::STORED.contains(&kind) {
        return strategy::check_stored(context, meta, content, old.map(|(meta, old)| (meta, &*old.content)));
    }
    let defined = defined(context.cache, kind);
    let status_only = request.subresource == Subresource::Status;
    let write = CustomWrite {
        old: old.map(|(meta, old)| (meta, &*old.content)),
        namespaced: kind.namespaced(),
        schema: defined.map(|defined| defined.schema_of(request.requested_version())),
        type_meta: [request.requested_version(), kind.name()],
        scale: defined.and_then(|defined| defined.scale_of(request.requested_version())),
        status_only,
        ..CustomWrite::new(meta, content)
    };
    let mut errors = write.validate(&mut context.warnings);
    let name = meta.name.as_deref().unwrap_or_default();
    if kind == Kind::API_SERVICE && !name.is_empty() {
        // Its name has a rule of its own.
        errors.retain(|error| error.field != "metadata.name");
    }
    errors.extend(match kind {
        Kind::API_SERVICE if status_only => validation::api_service_status(content),
        Kind::CRD => definition::check(context, meta, content, old),
        // What is stored has been checked, perhaps by another release.
        _ if status_only || old.is_some_and(|(_, old)| *old.content == *content) => Vec::new(),
        Kind::MUTATING_WEBHOOKS | Kind::VALIDATING_WEBHOOKS => validation::webhooks(content),
        Kind::MUTATING_POLICY | Kind::VALIDATING_POLICY => validation::admission_policy(kind, name, content),
        Kind::MUTATING_POLICY_BINDING | Kind::VALIDATING_POLICY_BINDING => validation::admission_binding(kind, content),
        Kind::API_SERVICE => validation::api_service(name, content),
        _ => Vec::new(),
    });
    errors
}

/// Refuses a number of replicas that the schema of a custom resource does not allow.
pub(super) fn check_scaled(context: &mut Context<'_>, current: &Object, next: &Object) -> Result<(), Status> {
    let (Object::Custom(old), Object::Custom(new)) = (current, next) else { return Ok(()) };
    let meta = metadata(current)?;
    let errors = check(context, &meta, &mut (*new.content).clone(), Some((&meta, old)));
    manifest::refuse(old.kind, &old.meta.name, &errors)
}

/// 415: custom resources do not support strategic merge patches.
fn unsupported() -> Status {
    let message = "the body of the request was in an unknown format - accepted media types include: application/json-patch+json, \
                   application/merge-patch+json, application/apply-patch+yaml";
    Status { code: 415, reason: "UnsupportedMediaType".into(), message: message.into(), details: None }
}

/// The metadata of a stored object, as a client would send it.
fn metadata(object: &Object) -> Result<ObjectMeta, Status> {
    let decoded = validation::embedded::metadata_of(&json!({"metadata": api_json::metadata(object.meta())}));
    Ok(decoded.map_err(|error| Status::bad_request(error.0))?.object.metadata)
}
