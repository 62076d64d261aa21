//! Converts JSON to objects: decoding, defaulting, mutating admission, validation, then the compact form.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/endpoints/handlers/{create,update,patch,namer}.go,
//! registry/generic/registry/store.go (Update), registry/rest/{create,update}.go (BeforeCreate, BeforeUpdate).

use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde_json::Value;

use super::Context;
use crate::cache::WatchCache;
use crate::{admission, defaulting, validation};
use manifests::validation::FieldError;
use objects::decode::{self, Decoded};
use objects::definition::{Definition, Names};
use objects::patch::{self, PatchType};
use objects::{Kind, Object, Uid, compact, json, suffix};
use protocol::request::{FieldValidation, Subresource};
use protocol::status::Status;

use super::{managers, patch_errors, remainder, sent_managers, service, status, strategy, strict};

/// The new object from the body of a creation.
pub fn created(context: &mut Context<'_>, value: &Value) -> Result<Object, Status> {
    let kind = context.request.kind;
    let key = &context.request.key;
    let mut decoded = decoded(context, value)?;
    let meta = decoded.metadata_mut();
    let named = in_namespace(kind, meta, &key.namespace)?;
    let shown = if named.is_empty() { meta.generate_name.clone().unwrap_or_default() } else { named };
    admission::admit_namespace(context.cache, kind, &key.namespace, &shown)?;
    managers::note_sent(context, None, &decoded);
    if let Decoded::Pod(pod) = &mut decoded {
        manifests::admission::add_tolerations(
            pod.spec.get_or_insert_default(),
            context.setup.flags.api_server.tolerations,
        );
        admission::admit_pod(context.cache, &key.namespace, &shown, pod, !context.setup.bare)?;
    }
    if let Decoded::PersistentVolumeClaim(claim) = &mut decoded {
        admission::priority::default_storage(context.cache, claim);
    }
    if let Decoded::Ingress(ingress) = &mut decoded {
        admission::priority::default_ingress(context.cache, ingress);
    }
    let meta = decoded.metadata_mut();
    if meta.name.as_ref().is_none_or(String::is_empty)
        && let Some(prefix) = meta.generate_name.as_ref().filter(|prefix| !prefix.is_empty())
    {
        meta.name = Some(suffix::generate_name(prefix, &mut context.rng));
    }
    meta.uid = Some(random_uid(context).to_string());
    let name = decoded.metadata().name.clone().unwrap_or_default();
    defaulting::prepare_for_create(&mut decoded);
    if let Decoded::Job(job) = &mut decoded
        && job.metadata.labels.as_ref().is_some_and(|labels| !labels.is_empty())
        && value["metadata"]["labels"].as_object().is_none_or(|labels| labels.is_empty())
    {
        // Upstream's default shares one map between the Job and its template, so both get the generated labels.
        job.metadata.labels = None;
        defaulting::read_back(&mut decoded);
    }
    let mut errors = strategy::admin_access(context, &decoded);
    errors.extend(validation::create(&decoded, context.request.options.built_in_version()));
    context.mendable(refuse(kind, &name, &errors), || decoded.to_json())?;
    defaulting::read_back(&mut decoded);
    context.warnings.extend(validation::warnings(&decoded));
    remainder::created(context.cache, decoded)
}

/// The uid of a new object.
pub fn random_uid(context: &mut Context<'_>) -> Uid {
    Uid::random(u128::from(context.rng.bits()) << 64 | u128::from(context.rng.bits()))
}

/// The updated object from the body of an update.
pub fn updated(context: &mut Context<'_>, value: &Value, current: &Arc<Object>) -> Result<Object, Status> {
    let mut new = decoded(context, value)?;
    let kind = context.request.kind;
    let key = &context.request.key;
    let meta = new.metadata_mut();
    let named = in_namespace(kind, meta, &key.namespace)?;
    check_name(&named, &key.name)?;
    let uid = current.meta().uid.to_string();
    if let Some(meant) = meta.uid.as_ref().filter(|meant| !meant.is_empty() && **meant != uid) {
        return Err(Status::other_uid(current, meant));
    }
    replaced(context, new, current)
}

/// Refuses an object that has another name than the path.
pub fn check_name(named: &str, name: &str) -> Result<(), Status> {
    match named {
        "" => Err(format!("the name of the object ({name} based on URL) was undeterminable: name must be provided")),
        _ if named != name => {
            Err(format!("the name of the object ({named}) does not match the name on the URL ({name})"))
        }
        _ => Ok(()),
    }
    .map_err(Status::bad_request)
}

/// The object after a patch.
pub fn patched(
    context: &mut Context<'_>,
    patch_type: PatchType,
    patch: &Value,
    current: &Arc<Object>,
) -> Result<Object, Status> {
    let kind = context.request.kind;
    let present = sent_managers::object_to_patch(current, patch);
    let next = patch::apply(kind.plural(), patch_type, &present, patch).map_err(patch_errors::refused)?;
    let mut outcome =
        decode::decode(kind, &next).map_err(|error| patch_errors::unfit(patch_type, patch, &next, &error.0))?;
    outcome.problems = strict::problems(context.request, outcome.problems);
    if !outcome.problems.is_empty() {
        match context.request.options.field_validation {
            FieldValidation::Strict => {
                let why = decode::strict_error(&outcome.problems);
                return Err(patch_errors::invalid(patch_type, patch, &next, &why));
            }
            FieldValidation::Warn => context.warnings.extend(outcome.problems),
            FieldValidation::Ignore => {}
        }
    }
    of_patch(context, outcome.object, current)
}

/// The object after an apply, from the merged manifest.
pub fn merged(context: &mut Context<'_>, next: &Value, current: &Arc<Object>) -> Result<Object, Status> {
    let kind = context.request.kind;
    let outcome = decode::decode(kind, next).map_err(|error| Status::internal(error.0))?;
    of_patch(context, outcome.object, current)
}

fn of_patch(context: &mut Context<'_>, mut new: Decoded, current: &Arc<Object>) -> Result<Object, Status> {
    let kind = context.request.kind;
    let key = &context.request.key;
    defaulting::apply(&mut new);
    strict::drop_duplicate_owners(context, new.metadata_mut());
    in_namespace(kind, new.metadata_mut(), &key.namespace)?;
    let meta = new.metadata();
    let named = meta.name.as_deref().unwrap_or_default();
    if named != &*key.name {
        let why = format!("the name of the object ({named}) does not match the name on the URL ({})", key.name);
        return Err(Status::bad_request(why));
    }
    replaced(context, new, current)
}

/// The version to store, validated against the present one.
fn replaced(context: &mut Context<'_>, mut new: Decoded, current: &Arc<Object>) -> Result<Object, Status> {
    let kind = context.request.kind;
    let old = stored(kind, &json::to_json(current))?;
    inherit(new.metadata_mut(), old.metadata(), current)?;
    managers::note_sent(context, Some(&old), &new);
    status::prepare(&mut new, &old, context.request.subresource, context.now);
    let ephemeral = context.request.subresource == Subresource::EphemeralContainers;
    let resize = context.request.subresource == Subresource::Resize;
    if let (Decoded::Pod(new), Decoded::Pod(old)) = (&mut new, &old) {
        match ephemeral {
            _ if resize => super::resize::prepare(context.cache, new, old),
            true => manifests::admission::only_ephemeral_containers(new, old),
            false => manifests::admission::admit_pod_update(new, old),
        }
    }
    if let (Decoded::Service(new), Decoded::Service(old)) = (&mut new, &old) {
        service::keep_allocated(new, old);
    }
    defaulting::prepare_for_update(&mut new, &old);
    let errors = match (&new, &old) {
        (Decoded::Pod(new), Decoded::Pod(old)) if ephemeral => validation::update_ephemeral_containers(new, old),
        (Decoded::Pod(new), Decoded::Pod(old)) if resize => validation::resize(new, old),
        _ if context.request.subresource == Subresource::Status => validation::update_status(&new, &old),
        _ => validation::update(&new, &old, context.request.options.built_in_version()),
    };
    context.mendable(refuse(kind, &current.meta().name, &errors), || new.to_json())?;
    if context.request.subresource == Subresource::None {
        if let (Decoded::PersistentVolumeClaim(new), Decoded::PersistentVolumeClaim(old)) = (&new, &old) {
            admission::admit_expansion(context.cache, new, old)?;
        }
        context.warnings.extend(validation::update_warnings(&new, &old));
    }
    remainder::updated(context.cache, new, &old, current)
}

/// Sets the namespace of the request; returns the name. Upstream: EnsureObjectNamespaceMatchesRequestNamespace.
pub(super) fn in_namespace(kind: Kind, meta: &mut ObjectMeta, namespace: &str) -> Result<String, Status> {
    if !kind.namespaced() {
        meta.namespace = None;
    } else {
        match meta.namespace.as_deref().unwrap_or_default() {
            "" => meta.namespace = Some(namespace.to_owned()),
            given if given == namespace => {}
            _ => {
                return Err(Status::bad_request(
                    "the namespace of the provided object does not match the namespace sent on the request",
                ));
            }
        }
    }
    Ok(meta.name.clone().unwrap_or_default())
}

/// Copies what a client may leave out or cannot change, and checks the version.
pub(super) fn inherit(new: &mut ObjectMeta, old: &ObjectMeta, current: &Object) -> Result<(), Status> {
    let absent = |text: &Option<String>| text.as_ref().is_none_or(String::is_empty);
    let version = new.resource_version.clone().unwrap_or_default();
    let version = match version.as_str() {
        "" => 0,
        text => go::strconv::parse_uint(text, 10, 64).map_err(Status::internal)?,
    };
    if version == 0 && current.kind().definition().is_none() && strategy::needs_version(current.kind()) {
        return Err(Status::version_needed(current));
    }
    if version != 0 && version != current.meta().resource_version {
        return Err(Status::modified(current.kind(), &current.meta().name));
    }
    new.resource_version = old.resource_version.clone();
    new.generation = old.generation;
    if absent(&new.namespace) {
        new.namespace = old.namespace.clone();
    }
    if absent(&new.uid) {
        new.uid = old.uid.clone();
    }
    new.creation_timestamp = old.creation_timestamp.clone();
    // Only a deletion sets these. Upstream checks them twice.
    let mut errors = validation::Errors::default();
    for _ in 0..2 {
        let path = validation::Path::root("metadata");
        let detail = "field is immutable";
        if let (Some(time), None) = (&new.deletion_timestamp, &old.deletion_timestamp) {
            let time = serde_json::to_value(time).unwrap_or_default();
            errors.invalid(&path.child("deletionTimestamp"), time.as_str().unwrap_or_default(), detail);
        }
        if let (Some(grace), None) = (new.deletion_grace_period_seconds, &old.deletion_timestamp) {
            errors.invalid(&path.child("deletionGracePeriodSeconds"), grace, detail);
        }
    }
    refuse(current.kind(), &current.meta().name, &errors.into_vec())?;
    new.deletion_timestamp = old.deletion_timestamp.clone();
    new.deletion_grace_period_seconds = old.deletion_grace_period_seconds;
    new.self_link = None;
    Ok(())
}

/// Decodes a body and applies defaults; unknown fields are treated as the request demands.
fn decoded(context: &mut Context<'_>, value: &Value) -> Result<Decoded, Status> {
    let kind = context.request.kind;
    let refused = |why: &str| Status::bad_request(decode::cannot_be_handled(kind.name(), kind.api_version(), why));
    match value["kind"].as_str() {
        Some(given) if given != kind.name() => {
            let version = value["apiVersion"].as_str().unwrap_or_default();
            let why = format!(
                "no kind \"{given}\" is registered for version \"{version}\" in scheme \"pkg/api/legacyscheme/scheme.go:30\""
            );
            let said = decode::cannot_be_handled(kind.name(), kind.api_version(), &why);
            return Err(Status::bad_request(said.replacen(kind.name(), given, 1)));
        }
        _ => {}
    }
    let mut outcome = decode::decode(kind, value).map_err(|error| refused(&error.0))?;
    outcome.problems = strict::problems(context.request, outcome.problems);
    if !outcome.problems.is_empty() {
        match context.request.options.field_validation {
            FieldValidation::Strict => return Err(refused(&decode::strict_error(&outcome.problems))),
            FieldValidation::Warn => context.warnings.extend(outcome.problems),
            FieldValidation::Ignore => {}
        }
    }
    let mut object = outcome.object;
    strict::drop_duplicate_owners(context, object.metadata_mut());
    defaulting::apply(&mut object);
    Ok(object)
}

/// Decodes a stored object.
fn stored(kind: Kind, value: &Value) -> Result<Decoded, Status> {
    let mut object = decode::decode(kind, value).map_err(|error| Status::internal(error.0))?.object;
    defaulting::apply(&mut object);
    Ok(object)
}

pub fn refuse(kind: Kind, name: &str, errors: &[FieldError]) -> Result<(), Status> {
    if errors.is_empty() { Ok(()) } else { Err(Status::from_json(&validation::invalid_status(kind, name, errors))) }
}

/// The kind of an object that an event is about. One that the server does not have is taken as it is named.
fn kind_of(cache: &WatchCache, api_version: &str, name: &str) -> Kind {
    let defined = cache.all(Kind::CRD).filter_map(|object| object.as_custom()?.defined()).map(|defined| defined.kind);
    let mut all = Kind::ALL.into_iter().chain(Kind::EXTENSIONS).chain(defined);
    all.find(|kind| kind.name() == name && (api_version.is_empty() || kind.api_version() == api_version))
        .unwrap_or_else(|| {
            let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
            Definition::kind(Names { group, version, kind: name, ..Names::default() }, &[], &[])
        })
}

/// The stored form of an object; kinds that an Event refers to are looked up in `cache`.
pub fn compacted(cache: &WatchCache, decoded: Decoded) -> Result<Object, Status> {
    let admit = &manifests::admission::admitted;
    Ok(match decoded {
        Decoded::Pod(pod) => Object::Pod(compact::pod(*pod)),
        Decoded::Node(node) => Object::Node(compact::node(*node)),
        Decoded::Namespace(namespace) => Object::Namespace(compact::namespace(*namespace)),
        Decoded::ConfigMap(map) => Object::ConfigMap(compact::config_map(*map)),
        Decoded::ServiceAccount(account) => Object::ServiceAccount(compact::service_account(*account)),
        Decoded::Deployment(deployment) => Object::Deployment(compact::deployment(*deployment, admit)),
        Decoded::ReplicaSet(set) => Object::ReplicaSet(compact::replica_set(*set, admit)),
        Decoded::Lease(lease) => Object::Lease(compact::lease(*lease)),
        Decoded::Event(event) => Object::Event(compact::event(*event, &|version, kind| kind_of(cache, version, kind))),
        other => {
            let kind = other.kind();
            other.into_resource(admit).map_err(|_| Status::internal(format!("no form for {}", kind.name())))?
        }
    })
}
