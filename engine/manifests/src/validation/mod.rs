//! Validation: returns every rule that an object violates, in the API server's wording and order.
//!
//! The entry points are [`create`] and [`update`]; [`invalid_status`] turns their errors into a 422. Each file below
//! has the rules of one part. Where Kubernetes iterates over a map in random order, the order here is that of the keys.
//!
//! Models: kubernetes v1.36.2 pkg/apis/*/validation/validation.go,
//! staging/src/k8s.io/apimachinery/pkg/util/validation/field, staging/src/k8s.io/apiserver/pkg/registry/rest/update.go.
//! Left out, not visible in a run: rules for fields behind feature gates that are off (defaulting drops these fields).

mod addresses;
mod affinity;
mod api_service;
mod applied;
mod at;
mod autoscaling;
mod certificate_request;
mod container;
mod csi;
mod custom_resource;
mod definitions;
mod device_slices;
mod devices;
pub mod embedded;
mod endpoints;
mod env;
mod events;
mod field;
mod flow_control;
mod handler;
mod internal;
mod job_policies;
mod job_status;
mod jobs;
mod labels;
mod metadata;
mod networking;
mod node;
mod other_warnings;
mod others;
mod pod;
mod pod_resize;
mod pod_spec;
mod pod_update;
mod policies;
mod policy;
pub mod policy_types;
mod print;
mod quota;
mod rbac;
#[cfg(test)]
mod recorded_tests;
mod request_policies;
mod resources;
mod rules;
mod scheduling;
pub mod schema;
mod secret;
mod security;
mod service;
mod sets;
mod status;
mod storage;
mod stored;
mod untyped;
mod vendor_volumes;
mod volumes;
mod warnings;
mod webhooks;
mod windows;
mod workloads;

pub use crate::names;
pub use api_service::{api_service, api_service_status};
pub use applied::applied_custom;
pub use custom_resource::CustomWrite;
pub use definitions::{approval, definition, definition_status, definition_update, definition_warnings};
pub use field::{ErrorType, Errors, FieldError, Path};
pub use flow_control::mandatory_spec;
pub use jobs::job_status;
pub use metadata::{ANNOTATION_BYTES, written_owners};
pub use pod::made as made_pod;
pub use pod_resize::resize;
pub use policies::{admission_binding, admission_policy};
pub use stored::{Part, STORED, Stored, stored_create, stored_update, stored_warnings};
pub use warnings::{deprecation, update_warnings, warnings};
pub use webhooks::{converted_metadata, webhooks};

use k8s_openapi::api::core::v1::Pod;
use serde_json::{Map, Value, json};

use objects::decode::Decoded;
use objects::kind::Kind;
use objects::versions::EVENTS;

/// The errors of a new object. The object must have been defaulted and admitted, with namespace and name filled in.
///
/// `version`: that of the request, if it is not the one that the server stores.
pub fn create(object: &Decoded, version: Option<&str>) -> Vec<FieldError> {
    let mut errors = before_allocation(object);
    if !errors.is_empty() {
        return errors.into_vec();
    }
    match object {
        Decoded::Pod(pod) => pod::create(pod, &mut errors),
        Decoded::Node(node) => node::create(node, &mut errors),
        Decoded::Namespace(namespace) => others::namespace(namespace, &mut errors),
        Decoded::Event(event) => events::event(event, None, version == Some(EVENTS), &mut errors),
        Decoded::ConfigMap(map) => others::config_map(map, &mut errors),
        Decoded::ServiceAccount(account) => others::service_account(account, &mut errors),
        Decoded::Deployment(deployment) => workloads::deployment(deployment, &mut errors),
        Decoded::ReplicaSet(set) => workloads::replica_set(set, &mut errors),
        Decoded::Lease(lease) => others::lease(lease, &mut errors),
        Decoded::StatefulSet(set) => sets::stateful_set(set, &mut errors),
        Decoded::DaemonSet(set) => sets::daemon_set(set, &mut errors),
        Decoded::ReplicationController(controller) => {
            metadata::create(&controller.metadata, true, names::object_name, &mut errors);
            sets::replication_controller(controller, &mut errors);
        }
        Decoded::Job(job) => jobs::job(job, &mut errors),
        Decoded::CronJob(job) => jobs::cron_job(job, &mut errors),
        Decoded::Service(service) => service::create(service, &mut errors),
        Decoded::Endpoints(endpoints) => {
            metadata::create(&endpoints.metadata, true, names::object_name, &mut errors);
            endpoints::endpoints(endpoints, &mut errors);
        }
        Decoded::EndpointSlice(slice) => endpoints::slice(slice, &mut errors),
        Decoded::Secret(secret) => secret::create(secret, &mut errors),
        Decoded::PersistentVolume(volume) => storage::volume(volume, &mut errors),
        Decoded::PersistentVolumeClaim(claim) => storage::claim(claim, &mut errors),
        Decoded::StorageClass(class) => storage::class(class, &mut errors),
        Decoded::ResourceQuota(quota) => quota::quota(quota, &mut errors),
        Decoded::LimitRange(range) => quota::limit_range(range, &mut errors),
        Decoded::PriorityClass(class) => policy::priority_class(class, &mut errors),
        Decoded::PodDisruptionBudget(budget) => policy::budget(budget, &mut errors),
        Decoded::HorizontalPodAutoscaler(autoscaler) => autoscaling::create(autoscaler, &mut errors),
        Decoded::Ingress(ingress) => networking::ingress(ingress, &mut errors),
        Decoded::IngressClass(class) => networking::class(class, &mut errors),
        Decoded::NetworkPolicy(policy) => networking::policy(policy, &mut errors),
        Decoded::Role(role) => rbac::role(role, &mut errors),
        Decoded::RoleBinding(binding) => rbac::role_binding(binding, &mut errors),
        Decoded::ClusterRole(role) => rbac::cluster_role(role, &mut errors),
        Decoded::ClusterRoleBinding(binding) => rbac::cluster_role_binding(binding, &mut errors),
        Decoded::PodTemplate(template) => {
            metadata::create(&template.metadata, true, names::object_name, &mut errors);
            others::pod_template(template, &mut errors);
        }
        Decoded::ControllerRevision(revision) => others::revision(revision, None, &mut errors),
        Decoded::CSIStorageCapacity(capacity) => csi::capacity(capacity, &mut errors),
        Decoded::IPAddress(address) => addresses::address(address, None, &mut errors),
        Decoded::ResourceClaim(_) | Decoded::ResourceClaimTemplate(_) => devices::claim(object, None, &mut errors),
    }
    match object {
        Decoded::Namespace(namespace) => others::pod_security_labels(namespace, &mut errors),
        // The rules of the other kinds include these.
        Decoded::Event(_) | Decoded::PodDisruptionBudget(_) => metadata::last(object.metadata(), true, &mut errors),
        _ => {}
    }
    errors.into_vec()
}

fn before_allocation(object: &Decoded) -> Errors {
    let mut errors = Errors::default();
    if let Decoded::Service(service) = object {
        service::before_allocation(service, &mut errors);
    }
    errors
}

/// The errors of an update from `old` to `new`, both of the same kind. The server must have copied what a client cannot
/// change (uid if absent, creation and deletion times, and the resourceVersion if absent).
///
/// `version`: that of the request, if it is not the one that the server stores.
pub fn update(new: &Decoded, old: &Decoded, version: Option<&str>) -> Vec<FieldError> {
    let mut errors = before_allocation(new);
    if !errors.is_empty() {
        return errors.into_vec();
    }
    metadata::first(new.metadata(), old.metadata(), new.kind().namespaced(), &mut errors);
    match (new, old) {
        (Decoded::Pod(new), Decoded::Pod(old)) => pod_update::update(new, old, &mut errors),
        (Decoded::Node(new), Decoded::Node(old)) => node::update(new, old, &mut errors),
        (Decoded::ConfigMap(new), Decoded::ConfigMap(old)) => others::config_map_update(new, old, &mut errors),
        (Decoded::Deployment(new), Decoded::Deployment(old)) => workloads::deployment_update(new, old, &mut errors),
        (Decoded::ReplicaSet(new), Decoded::ReplicaSet(old)) => workloads::replica_set_update(new, old, &mut errors),
        (Decoded::Lease(new), Decoded::Lease(old)) => others::lease_update(new, old, &mut errors),
        (Decoded::Namespace(new), Decoded::Namespace(old)) => {
            others::namespace(new, &mut errors);
            metadata::update(&new.metadata, &old.metadata, &mut errors);
            others::pod_security_labels(new, &mut errors);
        }
        (Decoded::ServiceAccount(new), Decoded::ServiceAccount(old)) => {
            metadata::update(&new.metadata, &old.metadata, &mut errors);
            others::service_account(new, &mut errors);
        }
        (Decoded::Event(new), Decoded::Event(old)) => {
            events::event(new, Some(old), version == Some(EVENTS), &mut errors)
        }
        _ => update_resource(new, old, &mut errors),
    }
    errors.into_vec()
}

/// The errors of an update of the subresource `status`, which ignores the spec of `new`.
pub fn update_status(new: &Decoded, old: &Decoded) -> Vec<FieldError> {
    let mut errors = Errors::default();
    let kind = new.kind();
    metadata::first(new.metadata(), old.metadata(), kind.namespaced(), &mut errors);
    if !matches!(kind, Kind::CronJob | Kind::PodDisruptionBudget) {
        metadata::update(new.metadata(), old.metadata(), &mut errors);
    }
    match new {
        Decoded::Node(node) => node::status(node, &mut errors),
        _ => status::update(kind, &at::At::root(&new.to_json()), &at::At::root(&old.to_json()), &mut errors),
    }
    errors.into_vec()
}

/// The errors of an update of the subresource `ephemeralcontainers`.
pub fn update_ephemeral_containers(new: &Pod, old: &Pod) -> Vec<FieldError> {
    let mut errors = Errors::default();
    if pod_update::is_mirror(old) {
        errors.forbidden(&Path::root(""), "static pods do not support ephemeral containers");
        return errors.into_vec();
    }
    metadata::generic_update(&new.metadata, &old.metadata, &mut errors);
    pod_update::ephemeral_containers(new, old, &mut errors);
    errors.into_vec()
}

/// Updates of the kinds that are stored as their API type.
fn update_resource(new: &Decoded, old: &Decoded, errors: &mut Errors) {
    match (new, old) {
        (Decoded::StatefulSet(new), Decoded::StatefulSet(old)) => sets::stateful_set_update(new, old, errors),
        (Decoded::DaemonSet(new), Decoded::DaemonSet(old)) => sets::daemon_set_update(new, old, errors),
        (Decoded::ReplicationController(new), Decoded::ReplicationController(old)) => {
            metadata::update(&new.metadata, &old.metadata, errors);
            sets::replication_controller(new, errors);
        }
        (Decoded::Job(new), Decoded::Job(old)) => jobs::job_update(new, old, errors),
        (Decoded::CronJob(new), Decoded::CronJob(old)) => jobs::cron_job_update(new, old, errors),
        (Decoded::Service(new), Decoded::Service(old)) => service::update(new, old, errors),
        (Decoded::Endpoints(new), Decoded::Endpoints(old)) => {
            metadata::update(&new.metadata, &old.metadata, errors);
            endpoints::endpoints(new, errors);
        }
        (Decoded::EndpointSlice(new), Decoded::EndpointSlice(old)) => endpoints::slice_update(new, old, errors),
        (Decoded::Secret(new), Decoded::Secret(old)) => secret::update(new, old, errors),
        (Decoded::PersistentVolume(new), Decoded::PersistentVolume(old)) => storage::volume_update(new, old, errors),
        (Decoded::PersistentVolumeClaim(new), Decoded::PersistentVolumeClaim(old)) => {
            storage::claim_update(new, old, errors);
        }
        (Decoded::StorageClass(new), Decoded::StorageClass(old)) => storage::class_update(new, old, errors),
        (Decoded::ResourceQuota(new), Decoded::ResourceQuota(old)) => quota::quota_update(new, old, errors),
        (Decoded::LimitRange(new), Decoded::LimitRange(_)) => quota::limit_range(new, errors),
        (Decoded::PriorityClass(new), Decoded::PriorityClass(old)) => policy::priority_class_update(new, old, errors),
        (Decoded::PodDisruptionBudget(new), Decoded::PodDisruptionBudget(_)) => policy::budget(new, errors),
        (Decoded::HorizontalPodAutoscaler(new), Decoded::HorizontalPodAutoscaler(old)) => {
            autoscaling::update(new, old, errors);
        }
        (Decoded::Ingress(new), Decoded::Ingress(old)) => networking::ingress_update(new, old, errors),
        (Decoded::IngressClass(new), Decoded::IngressClass(old)) => networking::class_update(new, old, errors),
        (Decoded::NetworkPolicy(new), Decoded::NetworkPolicy(old)) => networking::policy_update(new, old, errors),
        (Decoded::Role(new), Decoded::Role(old)) => rbac::role_update(new, old, errors),
        (Decoded::RoleBinding(new), Decoded::RoleBinding(old)) => rbac::role_binding_update(new, old, errors),
        (Decoded::ClusterRole(new), Decoded::ClusterRole(old)) => rbac::cluster_role_update(new, old, errors),
        (Decoded::ClusterRoleBinding(new), Decoded::ClusterRoleBinding(old)) => {
            rbac::cluster_role_binding_update(new, old, errors);
        }
        (Decoded::PodTemplate(new), Decoded::PodTemplate(old)) => {
            metadata::update(&new.metadata, &old.metadata, errors);
            others::pod_template(new, errors);
        }
        (Decoded::ControllerRevision(new), Decoded::ControllerRevision(old)) => {
            others::revision(new, Some(old), errors)
        }
        (Decoded::CSIStorageCapacity(new), Decoded::CSIStorageCapacity(old)) => csi::capacity_update(new, old, errors),
        (Decoded::IPAddress(new), Decoded::IPAddress(old)) => addresses::address(new, Some(old), errors),
        (Decoded::ResourceClaim(_) | Decoded::ResourceClaimTemplate(_), _) => devices::claim(new, Some(old), errors),
        _ => metadata::update(new.metadata(), old.metadata(), errors),
    }
}

/// The response to an invalid object: a metav1.Status with code 422.
pub fn invalid_status(kind: Kind, name: &str, errors: &[FieldError]) -> Value {
    invalid_status_of(kind.name(), kind.group(), name, errors)
}

/// The same for a kind given by name, such as `PatchOptions` of `meta.k8s.io`.
pub fn invalid_status_of(kind: &str, group: &str, name: &str, errors: &[FieldError]) -> Value {
    let qualified = if group.is_empty() { kind.to_owned() } else { format!("{kind}.{group}") };
    let message = format!("{qualified} {} is invalid: {}", print::quote(name), message(errors));
    let causes: Vec<Value> = errors
        .iter()
        .map(|error| json!({"reason": error.kind.reason(), "message": error.body(), "field": error.field}))
        .collect();
    let mut details = Map::new();
    let mut set = |key: &str, value: &str| {
        if !value.is_empty() {
            details.insert(key.to_owned(), value.into());
        }
    };
    set("name", name);
    set("group", group);
    set("kind", kind);
    details.insert("causes".to_owned(), causes.into());
    json!({
        "kind": "Status",
        "apiVersion": "v1",
        "metadata": {},
        "status": "Failure",
        "message": message,
        "reason": "Invalid",
        "details": details,
        "code": 422
    })
}

/// A single error as it is, several in brackets without duplicates.
fn message(errors: &[FieldError]) -> String {
    let mut texts: Vec<String> = Vec::new();
    for error in errors {
        let text = error.to_string();
        if !texts.contains(&text) {
            texts.push(text);
        }
    }
    match texts.as_slice() {
        [only] => only.clone(),
        _ => format!("[{}]", texts.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_status_names_each_cause_but_says_it_once() {
        let error = FieldError {
            kind: ErrorType::Invalid,
            field: "spec.replicas".to_owned(),
            value: "-1".to_owned(),
            detail: "must be greater than or equal to 0".to_owned(),
        };
        let status = invalid_status(Kind::Deployment, "web", &[error.clone(), error]);
        assert_eq!(
            status["message"],
            "Deployment.apps \"web\" is invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0"
        );
        assert_eq!(status["details"]["causes"].as_array().map(Vec::len), Some(2));
        assert_eq!(status["details"]["group"], "apps");
        let nameless = invalid_status(Kind::Pod, "", &[]);
        assert_eq!(nameless["details"].get("name"), None);
    }
}
