//! The objects that mutating webhooks get and return: without what the server sets itself.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/registry/rest/create.go (BeforeCreate comes after
//! mutating admission).

use std::sync::Arc;

use serde_json::Value;

use crate::registry::without_token;
use objects::{Kind, json as api_json};
use protocol::request::{Body, Request, Verb};

/// The object that webhooks have changed, without the fields that the server sets, as if a client had sent it.
pub(super) fn resubmitted(request: &Request, object: Value) -> Value {
    let mut object = unmade(request, object);
    if request.verb == Verb::Create && request.kind == Kind::Pod {
        without_token(&mut object);
    }
    object
}

/// Removes identity, times and versions from an object.
fn unmade(request: &Request, mut object: Value) -> Value {
    if let Some(metadata) = object["metadata"].as_object_mut() {
        ["uid", "creationTimestamp", "generation"].into_iter().for_each(|field| drop(metadata.remove(field)));
        let versioned = match &request.body {
            Body::Json(value) => value["metadata"]["resourceVersion"].is_string(),
            Body::Object(object) => object.meta().resource_version != 0,
            _ => false,
        };
        if request.verb == Verb::Create || !versioned {
            metadata.remove("resourceVersion");
        }
    }
    object
}

/// Fields of a new object that the registry sets after mutation (PrepareForCreate, allocators), by kind.
const FILLED_IN: &[(Kind, &[&str])] = &[
    (
        Kind::Service,
        &[
            "/spec/clusterIP",
            "/spec/clusterIPs",
            "/spec/ipFamilies",
            "/spec/ipFamilyPolicy",
            "/spec/healthCheckNodePort",
        ],
    ),
    (Kind::Namespace, &["/spec/finalizers"]),
    (
        Kind::Job,
        &[
            "/spec/selector",
            "/metadata/labels/controller-uid",
            "/metadata/labels/job-name",
            "/metadata/labels/batch.kubernetes.io~1controller-uid",
            "/metadata/labels/batch.kubernetes.io~1job-name",
            "/spec/template/metadata/labels/controller-uid",
            "/spec/template/metadata/labels/job-name",
            "/spec/template/metadata/labels/batch.kubernetes.io~1controller-uid",
            "/spec/template/metadata/labels/batch.kubernetes.io~1job-name",
        ],
    ),
];

/// A new object as mutating webhooks get it: with defaults and the changes of admission, without the fields that the
/// registry sets.
pub(super) fn as_sent(request: &Request, object: Value) -> Value {
    let mut object = unmade(request, object);
    let sent = match &request.body {
        Body::Json(value) => value.clone(),
        Body::Object(object) => Arc::new(api_json::to_json(object)),
        _ => return object,
    };
    let unnamed = sent["metadata"]["name"].as_str().unwrap_or_default().is_empty();
    if let Some(metadata) = object["metadata"].as_object_mut().filter(|_| unnamed) {
        metadata.remove("name");
    }
    let mut only_if_sent = |pointer: &str| {
        let Some((parent, field)) = pointer.rsplit_once('/') else { return };
        if sent.pointer(pointer).is_none_or(Value::is_null)
            && let Some(parent) = object.pointer_mut(parent).and_then(Value::as_object_mut)
        {
            parent.remove(&field.replace("~1", "/"));
        }
    };
    only_if_sent("/status");
    let filled_in = FILLED_IN.iter().filter(|(kind, _)| *kind == request.kind).flat_map(|(_, pointers)| *pointers);
    filled_in.for_each(|pointer| only_if_sent(pointer));
    if request.kind == Kind::Service {
        let ports = sent["spec"]["ports"].as_array().map_or(0, Vec::len);
        (0..ports).for_each(|port| only_if_sent(&format!("/spec/ports/{port}/nodePort")));
    }
    object
}
