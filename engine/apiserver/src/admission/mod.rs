//! Admission of new objects: checks that depend on the cluster's state, and fields that it adds.
//!
//! Models: kubernetes v1.36.2 NamespaceLifecycle, LimitRanger, ServiceAccount, TaintNodesByCondition,
//! DefaultTolerationSeconds, Priority, DefaultStorageClass, StorageObjectInUseProtection, ResourceQuota
//! (pkg/kubeapiserver/options/plugins.go). Webhooks are in `webhooks.rs`.

pub(crate) mod certificate_requests;
pub mod limit_ranger;
pub(crate) mod node_restriction;
pub mod pod_security;
pub mod priority;
pub(crate) mod tolerations;

use std::sync::Arc;

use k8s_openapi::api::core::v1 as api;
use k8s_openapi::api::node::v1::RuntimeClass;
use k8s_openapi::apimachinery::pkg::apis::meta::v1 as meta;
use objects::text::common;
use serde_json::Value;

use super::cache::WatchCache;
use super::defaulting;
use manifests::admission::Cluster;
use objects::node::Taint;
use objects::pod::TOKEN_PLACEHOLDER;
use objects::{Key, Kind, Name, Node, Object, Pod, PodSpec, ServiceAccount, labels, volume};
use protocol::request::ListOptions;
use protocol::status::Status;

/// The kinds that admission must know before it can decide on a creation. Upstream each plugin waits for its informers
/// (WaitForReady).
pub fn informed_by(kind: Kind) -> &'static [Kind] {
    match kind {
        Kind::Pod => &[Kind::Namespace, Kind::ServiceAccount, Kind::LimitRange, Kind::PriorityClass],
        kind if kind.namespaced() => &[Kind::Namespace],
        _ => &[],
    }
}

/// Checks of a creation that depend on the cluster's state.
pub fn admit_create(cache: &WatchCache, object: &Object) -> Result<(), Status> {
    let kind = object.kind();
    let meta = object.meta();
    admit_namespace(cache, kind, &meta.namespace, name_or_prefix(object))
}

/// Changes a pod as admission does, whether it was typed or made from a template. `accounts`: whether the plugin
/// ServiceAccount is enabled.
pub(crate) fn admit_pod(
    cache: &WatchCache,
    namespace: &Name,
    name: &str,
    pod: &mut api::Pod,
    accounts: bool,
) -> Result<(), Status> {
    let account = pod.spec.as_ref().and_then(|spec| spec.service_account_name.as_deref()).unwrap_or("");
    // A mirror pod has no service account.
    let mirror = pod.metadata.annotations.as_ref().is_some_and(|all| all.contains_key("kubernetes.io/config.mirror"));
    let account = if mirror || !accounts { None } else { Some(admit_account(cache, namespace, account, name)?) };
    set_limits(&cache.list(Kind::LimitRange, namespace, &ListOptions::default()), pod);
    let cluster = Cluster {
        classes: &|name| priority::find(cache, name),
        account: account.and_then(|account| account.options.as_deref()),
        runtimes: &|name| runtime_class(cache, name),
    };
    match accounts {
        true => manifests::admission::admit_pod_to(pod, TOKEN_PLACEHOLDER, &cluster),
        false => manifests::admission::admit_without_account(pod.spec.get_or_insert_default(), &cluster),
    }
    .map_err(|why| Status::forbidden(Kind::Pod, name, &why))?;
    if let Some(node) = pod.spec.as_ref().and_then(|spec| spec.node_name.as_deref()) {
        let node = cache.get(Kind::Node, &Key { namespace: common(""), name: node.into() });
        let labels = node.map(|node| &node.meta().labels);
        manifests::admission::topology_labels(pod, |label| labels?.get(label).map(|value| &**value));
    }
    Ok(())
}

fn runtime_class(cache: &WatchCache, name: &str) -> Option<RuntimeClass> {
    let class = cache.get(Kind::RUNTIME_CLASS, &Key::new("", name))?.as_custom()?;
    serde_json::from_value(Value::Object((*class.content).clone())).ok()
}

/// Admits a pod that a controller sends in compact form. Its template was admitted when it was stored, as far as that
/// depends on nothing else ([`manifests::admission::admitted`]); only if something in the cluster matters, the pod goes
/// the way of a typed one.
pub fn admit_made(cache: &WatchCache, pod: &mut Pod) -> Result<(), Status> {
    let name = if pod.meta.name.is_empty() { pod.meta.generate_name.as_deref().unwrap_or("") } else { &pod.meta.name };
    let spec = &pod.spec.api;
    let account = spec.service_account_name.as_deref().unwrap_or("");
    let account = admit_account(cache, &pod.meta.namespace, account, name)?;
    let unclassed = spec.priority_class_name.is_none();
    let settled = spec.priority.is_some()
        && !(unclassed && priority::has_default(cache))
        && account.options.is_none()
        && spec.runtime_class_name.is_none()
        && spec.node_name.is_none()
        && cache.list(Kind::LimitRange, &pod.meta.namespace, &ListOptions::default()).is_empty();
    if settled {
        return Ok(());
    }
    let mut spec = spec.clone();
    manifests::admission::without_token(&mut spec);
    if unclassed {
        (spec.priority, spec.preemption_policy) = (None, None);
    }
    let annotations = labels::to_api(&pod.meta.annotations);
    let metadata = meta::ObjectMeta { annotations, ..meta::ObjectMeta::default() };
    let mut made = api::Pod { metadata, spec: Some(spec), status: None };
    defaulting::pod(&mut made);
    admit_pod(cache, &pod.meta.namespace, name, &mut made, true)?;
    let mut spec = made.spec.unwrap_or_default();
    pod.node = spec.node_name.take().map(|node| node.as_str().into()).or(pod.node.take());
    for (own, added) in
        [(&mut pod.meta.annotations, made.metadata.annotations), (&mut pod.meta.labels, made.metadata.labels)]
    {
        for (key, value) in added.into_iter().flatten() {
            Arc::make_mut(own).insert(key.as_str().into(), value.as_str().into());
        }
    }
    pod.spec = PodSpec::new(spec);
    Ok(())
}

/// Applies the limit ranges of the namespace to a pod.
pub fn set_limits(ranges: &[Arc<Object>], pod: &mut api::Pod) {
    for range in ranges {
        if let Object::LimitRange(range) = &**range {
            limit_ranger::set_defaults(pod, &range.api);
        }
    }
}

/// The last checks of a creation, once it is known to be valid: the bounds and the security level of the namespace.
pub fn admit_valid(cache: &WatchCache, object: &Object, warnings: &mut Vec<String>) -> Result<(), Status> {
    pod_security::check(cache, object, warnings)?;
    if matches!(object, Object::Pod(_) | Object::PersistentVolumeClaim(_)) {
        for range in cache.list(Kind::LimitRange, &object.meta().namespace, &ListOptions::default()) {
            let Object::LimitRange(range) = &*range else { continue };
            let broken = match object {
                Object::Pod(pod) => limit_ranger::check_pod(&pod.spec.api, &range.api),
                Object::PersistentVolumeClaim(claim) => limit_ranger::check_claim(&claim.api, &range.api),
                _ => Vec::new(),
            };
            if !broken.is_empty() {
                let why = limit_ranger::together(&broken);
                return Err(Status::forbidden(object.kind(), name_or_prefix(object), &why));
            }
        }
    }
    if let Object::PriorityClass(class) = object
        && class.api.global_default == Some(true)
    {
        priority::only_one_default(cache, &class.meta.name)?;
    }
    Ok(())
}

/// A claim may grow only if its class allows it. Upstream: the plugin PersistentVolumeClaimResize.
pub(crate) fn admit_expansion(
    cache: &WatchCache,
    new: &api::PersistentVolumeClaim,
    old: &api::PersistentVolumeClaim,
) -> Result<(), Status> {
    if volume::requested(new) <= volume::requested(old) {
        return Ok(());
    }
    let annotated = new.metadata.annotations.as_ref().and_then(|all| all.get(priority::OLD_STORAGE));
    let name = annotated.or_else(|| new.spec.as_ref()?.storage_class_name.as_ref());
    match name.and_then(|name| cache.get(Kind::StorageClass, &Key::new("", name))).map(|class| &**class) {
        Some(Object::StorageClass(class)) if class.api.allow_volume_expansion == Some(true) => Ok(()),
        _ => {
            let why = "only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc \
                       must support resize";
            Err(Status::forbidden(Kind::PersistentVolumeClaim, new.metadata.name.as_deref().unwrap_or_default(), why))
        }
    }
}

/// The namespace must exist and not be terminating.
pub fn admit_namespace(cache: &WatchCache, kind: Kind, namespace: &Name, name: &str) -> Result<(), Status> {
    if !kind.namespaced() {
        return Ok(());
    }
    let key = Key { namespace: common(""), name: namespace.clone() };
    match cache.get(Kind::Namespace, &key).map(|found| &**found) {
        None => Err(Status::not_found(Kind::Namespace, namespace)),
        Some(Object::Namespace(found)) if found.terminating || found.meta.deleting() => {
            let why = format!("unable to create new content in namespace {namespace} because it is being terminated");
            Err(Status::forbidden(kind, name, &why).because_terminating(namespace))
        }
        Some(_) => Ok(()),
    }
}

/// A pod's service account must exist; the empty name means `default`.
fn admit_account<'c>(
    cache: &'c WatchCache,
    namespace: &Name,
    account: &str,
    name: &str,
) -> Result<&'c ServiceAccount, Status> {
    let account = if account.is_empty() { "default" } else { account };
    let found = cache.get(Kind::ServiceAccount, &Key { namespace: namespace.clone(), name: account.into() });
    if let Some(Object::ServiceAccount(found)) = found.map(|object| &**object) {
        return Ok(found);
    }
    let why = format!("error looking up service account {namespace}/{account}: serviceaccount \"{account}\" not found");
    Err(Status::forbidden(Kind::Pod, name, &why))
}

fn name_or_prefix(object: &Object) -> &str {
    let meta = object.meta();
    if meta.name.is_empty() { meta.generate_name.as_deref().unwrap_or("") } else { &meta.name }
}

/// Adds the taint `not-ready` to a new node.
pub fn taint_new_node(node: &mut Node) {
    let not_ready = Taint {
        key: "node.kubernetes.io/not-ready".into(),
        value: "".into(),
        effect: "NoSchedule".into(),
        added: None,
    };
    if !node.taints.iter().any(|taint| taint.key == not_ready.key && taint.effect == not_ready.effect) {
        let mut taints = node.taints.to_vec();
        taints.push(not_ready);
        node.taints = Arc::from(taints);
    }
}
