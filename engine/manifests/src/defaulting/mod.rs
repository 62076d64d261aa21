//! Defaulting: fills in fields that a client left out.
//!
//! [`apply`] sets the defaults of a kind; [`prepare_for_create`] also sets what creation determines (generation, first
//! status).
//!
//! Models: kubernetes v1.36.2 pkg/apis/*/v1/defaults.go, pkg/registry/*/*/strategy.go (PrepareForCreate).

mod as_json;
mod autoscaling;
mod devices;
mod gates;
mod jobs;
mod network;
mod pod;
mod pod_spec;
mod policy;
mod storage;
mod volumes;
mod workloads;

pub use as_json::{as_json, requested_by};
pub use autoscaling::default_behavior;
pub use network::cluster_ips;
pub use pod::qos_class;

use k8s_openapi::api::core::v1::{Namespace, Node, ObjectReference, Pod, ServiceAccount};
use k8s_openapi::api::policy::v1::PodDisruptionBudgetStatus;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use objects::decode::Decoded;

/// The label with a namespace's name.
const NAME_LABEL: &str = "kubernetes.io/metadata.name";

/// Sets the defaults of a pod.
pub fn pod(pod: &mut Pod) {
    pod::defaults(pod);
}

/// Sets the defaults of a decoded object.
pub fn apply(object: &mut Decoded) {
    match object {
        Decoded::Pod(pod) => pod::defaults(pod),
        Decoded::Deployment(deployment) => workloads::deployment(deployment),
        Decoded::ReplicaSet(set) => workloads::replica_set(set),
        Decoded::Node(node) => self::node(node),
        Decoded::Namespace(namespace) => self::namespace(namespace),
        Decoded::Lease(lease) => {
            lease.spec.get_or_insert_default();
        }
        Decoded::StatefulSet(set) => workloads::stateful_set(set),
        Decoded::DaemonSet(set) => workloads::daemon_set(set),
        Decoded::ReplicationController(controller) => workloads::replication_controller(controller),
        Decoded::PodTemplate(template) => workloads::pod_template(template),
        Decoded::Job(job) => jobs::job(job),
        Decoded::CronJob(job) => jobs::cron_job(job),
        Decoded::Service(service) => network::service(service),
        Decoded::Endpoints(endpoints) => network::endpoints(endpoints),
        Decoded::EndpointSlice(slice) => network::endpoint_slice(slice),
        Decoded::NetworkPolicy(policy) => network::network_policy(policy),
        Decoded::Ingress(ingress) => network::ingress(ingress),
        Decoded::IngressClass(class) => network::ingress_class(class),
        Decoded::PersistentVolume(volume) => storage::volume(volume),
        Decoded::PersistentVolumeClaim(claim) => storage::claim(claim),
        Decoded::StorageClass(class) => storage::class(class),
        Decoded::ResourceQuota(quota) => policy::quota(quota),
        Decoded::LimitRange(range) => policy::limit_range(range),
        Decoded::PriorityClass(class) => policy::priority_class(class),
        Decoded::Secret(secret) => policy::secret(secret),
        Decoded::RoleBinding(binding) => policy::role_binding(binding),
        Decoded::ClusterRoleBinding(binding) => policy::cluster_role_binding(binding),
        Decoded::HorizontalPodAutoscaler(autoscaler) => autoscaling::autoscaler(autoscaler),
        Decoded::PodDisruptionBudget(budget) => {
            budget.spec.get_or_insert_default();
            budget.status.get_or_insert_with(nothing_counted);
        }
        Decoded::ResourceClaim(claim) => devices::claim(&mut claim.spec),
        Decoded::ResourceClaimTemplate(template) => devices::claim(&mut template.spec.spec),
        Decoded::Event(_)
        | Decoded::ConfigMap(_)
        | Decoded::ServiceAccount(_)
        | Decoded::ControllerRevision(_)
        | Decoded::CSIStorageCapacity(_)
        | Decoded::IPAddress(_)
        | Decoded::Role(_)
        | Decoded::ClusterRole(_) => {}
    }
}

/// Prepares an object for its creation: replaces status and generation. The name and the uid must be set.
pub fn prepare_for_create(object: &mut Decoded) {
    gates::drop_disabled(object, None);
    match object {
        Decoded::Pod(pod) => pod::prepare_for_create(pod),
        Decoded::Deployment(deployment) => {
            deployment.metadata.generation = Some(1);
            deployment.status = Some(Default::default());
        }
        Decoded::ReplicaSet(set) => {
            set.metadata.generation = Some(1);
            set.status = Some(Default::default());
        }
        Decoded::Namespace(namespace) => {
            let spec = namespace.spec.get_or_insert_default();
            let finalizers = spec.finalizers.get_or_insert_default();
            if !finalizers.iter().any(|finalizer| finalizer == "kubernetes") {
                finalizers.push("kubernetes".to_owned());
            }
            let status = namespace.status.insert(Default::default());
            status.phase = Some("Active".to_owned());
        }
        Decoded::StatefulSet(set) => {
            set.metadata.generation = Some(1);
            set.status.insert(Default::default()).available_replicas = Some(0);
        }
        Decoded::DaemonSet(set) => {
            set.metadata.generation = Some(1);
            set.status = Some(Default::default());
            workloads::first_template_generation(set);
        }
        Decoded::ReplicationController(controller) => {
            controller.metadata.generation = Some(1);
            controller.status = Some(Default::default());
        }
        Decoded::Job(job) => {
            job.metadata.generation = Some(1);
            job.status = Some(Default::default());
            jobs::generate_selector(job);
        }
        Decoded::CronJob(job) => {
            job.metadata.generation = Some(1);
            job.status = Some(Default::default());
        }
        Decoded::PodDisruptionBudget(budget) => {
            budget.metadata.generation = Some(1);
            budget.status = Some(nothing_counted());
        }
        Decoded::HorizontalPodAutoscaler(autoscaler) => autoscaler.status = Some(Default::default()),
        Decoded::ResourceQuota(quota) => quota.status = Some(Default::default()),
        Decoded::ServiceAccount(account) => only_names(account),
        Decoded::Service(service) => {
            network::cluster_ips(service);
            service.status.insert(Default::default()).load_balancer = Some(Default::default());
        }
        Decoded::Ingress(ingress) => {
            ingress.metadata.generation = Some(1);
            ingress.status.insert(Default::default()).load_balancer = Some(Default::default());
        }
        Decoded::PersistentVolume(volume) => {
            volume.status.insert(Default::default()).phase = Some("Pending".to_owned());
            finalizer(&mut volume.metadata, storage::VOLUME_FINALIZER);
        }
        Decoded::PersistentVolumeClaim(claim) => {
            claim.status.insert(Default::default()).phase = Some("Pending".to_owned());
            finalizer(&mut claim.metadata, storage::CLAIM_FINALIZER);
            storage::data_sources(claim, None);
        }
        Decoded::ResourceClaim(claim) => claim.status = Some(Default::default()),
        Decoded::NetworkPolicy(policy) => policy.metadata.generation = Some(1),
        Decoded::IngressClass(class) => class.metadata.generation = Some(1),
        Decoded::PriorityClass(class) => class.metadata.generation = Some(1),
        Decoded::EndpointSlice(slice) => slice.metadata.generation = Some(1),
        Decoded::PodTemplate(template) => template.metadata.generation = Some(1),
        _ => {}
    }
}

/// Sets defaults that a valid new object gets when it is decoded from storage, because they depend on what its creation
/// set.
pub fn read_back(object: &mut Decoded) {
    if let Decoded::Job(job) = object {
        jobs::labels_of_template(job);
    }
}

/// Prepares an object for its update.
pub fn prepare_for_update(new: &mut Decoded, old: &Decoded) {
    gates::drop_disabled(new, Some(old));
    match (new, old) {
        (Decoded::DaemonSet(new), Decoded::DaemonSet(old)) => workloads::next_template_generation(new, old),
        (Decoded::Service(new), Decoded::Service(old)) => {
            network::synchronised(new, old);
            network::cluster_ips(new);
            network::drop_dependent(new, old);
        }
        (Decoded::ServiceAccount(new), _) => only_names(new),
        (Decoded::PersistentVolumeClaim(new), Decoded::PersistentVolumeClaim(old)) => {
            storage::data_sources(new, old.spec.as_ref());
        }
        _ => {}
    }
}

/// Of its references to Secrets an account keeps only the names.
fn only_names(account: &mut ServiceAccount) {
    for secret in account.secrets.iter_mut().flatten() {
        *secret = ObjectReference { name: secret.name.take(), ..Default::default() };
    }
}

/// A status whose numbers are 0, as Go always writes them.
fn nothing_counted() -> PodDisruptionBudgetStatus {
    PodDisruptionBudgetStatus {
        current_healthy: Some(0),
        desired_healthy: Some(0),
        disruptions_allowed: Some(0),
        expected_pods: Some(0),
        ..Default::default()
    }
}

fn finalizer(metadata: &mut ObjectMeta, name: &str) {
    let finalizers = metadata.finalizers.get_or_insert_default();
    if !finalizers.iter().any(|finalizer| finalizer == name) {
        finalizers.push(name.to_owned());
    }
}

fn namespace(namespace: &mut Namespace) {
    // A generated name is set here as well, and with it the label.
    if let Some(name) = namespace.metadata.name.as_ref().filter(|name| !name.is_empty()) {
        let labels = namespace.metadata.labels.get_or_insert_default();
        labels.insert(NAME_LABEL.to_owned(), name.clone());
    }
    namespace.spec.get_or_insert_default();
    let status = namespace.status.get_or_insert_default();
    status.phase.get_or_insert_with(|| "Active".to_owned());
}

/// Makes a field the first of the list that has succeeded it. If they disagree, the field wins, since an older client
/// has changed it. Upstream: pkg/apis/core/v1/conversion.go.
pub fn first_of(field: &mut Option<String>, list: &mut Option<Vec<String>>) {
    match (&*field, list.as_ref().and_then(|list| list.first())) {
        (Some(one), first) if first != Some(one) => *list = Some(vec![one.clone()]),
        (_, first) => *field = first.cloned(),
    }
}

fn node(node: &mut Node) {
    let spec = node.spec.get_or_insert_default();
    first_of(&mut spec.pod_cidr, &mut spec.pod_cidrs);
    let status = node.status.get_or_insert_default();
    if status.allocatable.is_none() {
        status.allocatable = status.capacity.clone();
    }
    // Structs that Go always writes.
    status.node_info.get_or_insert_default();
    let endpoints = status.daemon_endpoints.get_or_insert_default();
    endpoints.kubelet_endpoint.get_or_insert_default();
}

#[cfg(test)]
mod recorded_tests;
