//! The registry: computes the object to store from a request, with the strategies of the kinds.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/registry/generic/registry/store.go,
//! registry/rest/{create,update,delete}.go and the kinds' strategies under pkg/registry.

mod binding;
mod create;
mod custom;
mod custom_decoding;
mod definition;
mod delete;
mod known;
mod last_applied;
mod managers;
mod manifest;
mod patch_errors;
mod remainder;
mod resize;
pub(crate) mod scale;
mod sent_managers;
mod service;
mod status;
mod strategy;
mod strict;
mod token;
mod update;

use std::sync::Arc;

pub(super) use custom::defined;
pub(super) use definition::{CLEANUP, DELETION_PENDING};

use super::admission::{certificate_requests, node_restriction};
use super::cache::WatchCache;
use super::rbac::escalation;
pub(super) use super::write::{Context, Write};
use objects::{Object, json};
use protocol::request::{Answer, Request, Subresource, Verb};
use protocol::status::Status;

pub(super) use self::delete::{check_preconditions, delete_with};
pub(super) use self::managers::{refused, schema_error, without_token};
pub(super) use self::manifest::{check_name, compacted};
pub(super) use self::remainder::CompactStatus;
pub(super) use self::service::{address_object, addresses};
pub(super) use self::strategy::{protection, warnings_of};
pub(super) use self::update::set_condition;

/// Handles a creation.
pub fn create(context: &mut Context<'_>) -> Result<Write, Status> {
    let mut write = match context.request.subresource {
        Subresource::Token => return token::create(context),
        _ if context.request.kind.definition().is_some() => custom::create(context)?,
        _ => create::create(context)?,
    };
    check_user(context, None, &write)?;
    managers::record(context, None, &mut write);
    if let (Some(finalizer), Write::Put(object)) = (strategy::protection(context.request.kind), &mut write)
        && !object.meta().has_finalizer(finalizer)
    {
        object.meta_mut().finalizers = object.meta().finalizers.iter().cloned().chain([finalizer.into()]).collect();
    }
    Ok(write)
}

/// Handles a request that changes an object, given its present version.
pub fn change(context: &mut Context<'_>, current: &Arc<Object>) -> Result<Write, Status> {
    let mut write = changed(context, current)?;
    remainder::settle(context.request, &mut write);
    check_user(context, Some(&**current), &write)?;
    managers::record(context, Some(current), &mut write);
    Ok(write)
}

/// Refuses a write that its user may make by the verb, but not with this content.
fn check_user(context: &mut Context<'_>, current: Option<&Object>, write: &Write) -> Result<(), Status> {
    node_restriction::admit_write(context, current, write)?;
    certificate_requests::admit_write(context, current, write)?;

    let checked = escalation::check(context, current, write);
    if let Write::Put(next) = write { context.mendable(checked, || json::to_json(next)) } else { checked }
}

fn changed(context: &mut Context<'_>, current: &Arc<Object>) -> Result<Write, Status> {
    let request = context.request;
    match (request.verb, request.subresource) {
        (Verb::Delete | Verb::DeleteCollection, _) => delete::delete(context, current),
        (Verb::Create, Subresource::Binding) => binding::bind(context, current),
        (Verb::Get | Verb::Update | Verb::Patch, Subresource::Scale) => scale::scale(context, current),
        (Verb::Update | Verb::Patch, _) if request.kind.definition().is_some() => custom::change(context, current),
        (Verb::Update | Verb::Patch, _) => update::update(context, current),
        _ => Err(Status::method_not_allowed(request.verb.as_str(), request.kind)),
    }
}

/// The object in the reply to a write: the subresource if the request was for one.
pub fn shown(request: &Request, cache: &WatchCache, object: Arc<Object>) -> Answer {
    let scale = if request.subresource == Subresource::Scale { scale::to_json(request, cache, &object) } else { None };
    scale.map_or(Answer::Object(object), |scale| Answer::Json(Arc::new(scale)))
}

/// Skips the write if the object is unchanged.
fn put_if_changed(current: &Arc<Object>, next: Object) -> Write {
    if **current == next { Write::Answer(Answer::Object(current.clone())) } else { Write::Put(Box::new(next)) }
}

/// 500. Upstream: NewInternalError.
pub(crate) fn internal(why: String) -> Status {
    let message = format!("Internal error occurred: {why}");
    let details = serde_json::json!({"causes": [{"message": why}]});
    Status { code: 500, reason: "InternalError".into(), message: message.into(), details: Some(Arc::new(details)) }
}
