//! The subresource `binding` of pods.
//!
//! Models: kubernetes v1.36.2 pkg/registry/core/pod/storage/storage.go (BindingREST).

use std::sync::Arc;

use objects::text::common;
use serde_json::Value;

use super::{Context, Write, set_condition};
use objects::{Condition, Key, Kind, Labels, Name, Object, Pod};
use protocol::request::Body;
use protocol::status::Status;

/// Assigns a pod to a node.
pub fn bind(context: &Context<'_>, current: &Arc<Object>) -> Result<Write, Status> {
    let (node, given): (Name, _) = match &context.request.body {
        Body::Binding { node } => (node.clone(), None),
        Body::Json(binding) => {
            check_preconditions(&binding["metadata"], current)?;
            (binding["target"]["name"].as_str().unwrap_or_default().into(), Some(&binding["metadata"]))
        }
        _ => return Err(Status::bad_request("the request has no body")),
    };
    let Object::Pod(pod) = &**current else {
        return Err(Status::bad_request("only pods are bound"));
    };
    if pod.meta.deleting() {
        let why = format!("pod {} is being deleted, cannot be assigned to a host", pod.meta.name);
        return Err(Status::conflict(Kind::Pod, &pod.meta.name, &why));
    }
    if let Some(already) = &pod.node {
        let why = format!("pod {} is already assigned to node \"{already}\"", pod.meta.name);
        return Err(Status::conflict(Kind::Pod, &pod.meta.name, &why));
    }
    if !pod.spec.terms.gates.is_empty() {
        let why = format!("pod {} has non-empty .spec.schedulingGates", pod.meta.name);
        return Err(Status::conflict(Kind::Pod, &pod.meta.name, &why));
    }
    let mut next: Pod = pod.clone();
    next.node = Some(node);
    next.status.nominated = None;
    if let Some(given) = given {
        copy(&given["annotations"], &mut next.meta.annotations);
        copy(&given["labels"], &mut next.meta.labels);
    }
    topology(context, &mut next);
    set_condition(&mut next.status.conditions, Condition::new("PodScheduled", true, context.now));
    Ok(Write::Put(Box::new(Object::Pod(next))))
}

/// Copies the zone and region labels of the node to the pod. Upstream: PodTopologyLabels.
fn topology(context: &Context<'_>, pod: &mut Pod) {
    let Some(node) = &pod.node else { return };
    let Some(node) = context.cache.get(Kind::Node, &Key { namespace: common(""), name: node.clone() }) else { return };
    for label in manifests::admission::TOPOLOGY_LABELS {
        if let Some(value) = node.meta().labels.get(label) {
            Arc::make_mut(&mut pod.meta.labels).insert(common(label), value.clone());
        }
    }
}

/// Checks the uid and the resource version in the metadata of a Binding.
fn check_preconditions(given: &Value, current: &Object) -> Result<(), Status> {
    let meta = current.meta();
    let other = |field: &str, own: String| given[field].as_str().filter(|meant| !meant.is_empty() && *meant != own);
    if let Some(meant) = other("uid", meta.uid.to_string()) {
        return Err(Status::other_uid(current, meant));
    }
    let Some(meant) = other("resourceVersion", meta.resource_version.to_string()) else { return Ok(()) };
    let why = format!(
        "StorageError: invalid object, Code: 4, Key: {}{}, ResourceVersion: 0, AdditionalErrorMsg: Precondition \
         failed: ResourceVersion in precondition: {meant}, ResourceVersion in object meta: {}",
        Kind::Pod.key_prefix(),
        meta.key(),
        meta.resource_version
    );
    Err(Status::conflict(Kind::Pod, &meta.name, &why))
}

fn copy(from: &Value, to: &mut Arc<Labels>) {
    for (key, value) in from.as_object().into_iter().flatten() {
        Arc::make_mut(to).insert(key.as_str().into(), value.as_str().unwrap_or_default().into());
    }
}
