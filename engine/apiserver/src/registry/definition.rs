//! What is special about writes of CustomResourceDefinitions: their stored versions, and their finalizer.
//!
//! Models: kubernetes v1.36.2
//! staging/src/k8s.io/apiextensions-apiserver/pkg/registry/customresourcedefinition/{strategy,etcd}.go.
//! Left out, in the limits as "`observedGeneration` in the status": that field, also in the conditions.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde_json::{Map, Value, json};

use super::Context;
use kernel::Instant;
use manifests::validation::{self, FieldError};
use objects::custom::{self, Custom};
use objects::{Deletion, Object};
use protocol::request::Subresource;

/// The finalizer by which a definition exists until its objects are deleted.
pub const CLEANUP: &str = "customresourcecleanup.apiextensions.k8s.io";

/// Completes the status of a definition that is written, and returns its errors.
pub(super) fn check(
    context: &mut Context<'_>,
    meta: &ObjectMeta,
    content: &mut Map<String, Value>,
    old: Option<(&ObjectMeta, &Custom)>,
) -> Vec<FieldError> {
    if context.request.subresource == Subresource::Status {
        return validation::definition_status(content);
    }
    record_storage_version(content);
    let before = old.map(|(_, old)| &*old.content);
    let mut errors = match before {
        Some(before) => validation::definition_update(content, before),
        None => validation::definition(meta.name.as_deref().unwrap_or_default(), content),
    };
    // A definition that never had an approval may stay without one.
    if old.is_none_or(|(meta, old)| validation::approval(meta, &old.content).is_empty()) {
        errors.extend(validation::approval(meta, content));
    }
    if errors.is_empty() {
        context.warnings.extend(validation::definition_warnings(content, before));
    }
    errors
}

fn record_storage_version(content: &mut Map<String, Value>) {
    let versions = content.get("spec").and_then(|spec| spec["versions"].as_array());
    let storage = versions.into_iter().flatten().find(|version| version["storage"] == true);
    let storage = storage.map(|version| version["name"].clone());
    let status = content
        .entry("status")
        .or_insert_with(|| json!({"acceptedNames": {"kind": "", "plural": ""}, "conditions": null}));
    let mut stored = status["storedVersions"].as_array().cloned().unwrap_or_default();
    stored.extend(storage.filter(|name| !stored.contains(name)));
    status["storedVersions"] = stored.into();
}

/// The reason of the condition `Terminating` until the deletion of a definition's objects begins.
pub const DELETION_PENDING: &str = "InstanceDeletionPending";

/// The first deletion of a definition only marks it.
pub(super) fn marked(current: &Custom, now: Instant) -> Object {
    let why = "CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon";
    let status = custom::condition(current.field("status"), "Terminating", ["True", DELETION_PENDING, why], now);
    let mut next = current.with_field("status", Some(status));
    next.meta.deletion = Some(Deletion { at: now, grace: 0 });
    if !next.meta.has_finalizer(CLEANUP) {
        next.meta.finalizers = next.meta.finalizers.iter().cloned().chain([CLEANUP.into()]).collect();
    }
    Object::Custom(next)
}
