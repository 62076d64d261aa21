//! The types of the built-in kinds, whose readers this crate compiles.

use k8s_openapi::api::admissionregistration::v1 as admissionregistration;
use k8s_openapi::api::apps::v1 as apps;
use k8s_openapi::api::autoscaling::v2 as autoscaling;
use k8s_openapi::api::batch::v1 as batch;
use k8s_openapi::api::certificates::v1 as certificates;
use k8s_openapi::api::coordination::v1 as coordination;
use k8s_openapi::api::core::v1 as core;
use k8s_openapi::api::discovery::v1 as discovery;
use k8s_openapi::api::flowcontrol::v1 as flowcontrol;
use k8s_openapi::api::networking::v1 as networking;
use k8s_openapi::api::node::v1 as node;
use k8s_openapi::api::policy::v1 as policy;
use k8s_openapi::api::rbac::v1 as rbac;
use k8s_openapi::api::resource::v1 as resource;
use k8s_openapi::api::scheduling::v1 as scheduling;
use k8s_openapi::api::storage::v1 as storage;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1 as apiextensions;
use k8s_openapi::kube_aggregator::pkg::apis::apiregistration::v1 as apiregistration;
use serde_json::Value;

use crate::outcome::{DecodeError, Outcome};
use crate::walk::{CanonicalQuantity, decode};

/// A type that can be decoded without generic code in the calling crate.
pub trait Decode: Sized {
    fn decode(value: &Value, quantity: CanonicalQuantity) -> Result<Outcome<Self>, DecodeError>;
}

macro_rules! known {
    ($($type:ty),*) => {
        $(impl Decode for $type {
            #[inline(never)]
            fn decode(value: &Value, quantity: CanonicalQuantity) -> Result<Outcome<Self>, DecodeError> {
                decode(value, quantity)
            }
        })*
    };
}

known!(
    admissionregistration::MutatingAdmissionPolicy,
    admissionregistration::MutatingAdmissionPolicyBinding,
    admissionregistration::MutatingWebhookConfiguration,
    admissionregistration::ValidatingAdmissionPolicy,
    admissionregistration::ValidatingAdmissionPolicyBinding,
    admissionregistration::ValidatingWebhookConfiguration
);
known!(apps::ControllerRevision, apps::DaemonSet, apps::Deployment, apps::ReplicaSet, apps::StatefulSet);
known!(autoscaling::HorizontalPodAutoscaler);
known!(batch::CronJob, batch::Job);
known!(certificates::CertificateSigningRequest);
known!(coordination::Lease);
known!(
    core::ConfigMap,
    core::Endpoints,
    core::Event,
    core::LimitRange,
    core::Namespace,
    core::Node,
    core::PersistentVolume,
    core::PersistentVolumeClaim,
    core::Pod,
    core::PodTemplate,
    core::ReplicationController,
    core::ResourceQuota,
    core::Secret,
    core::Service,
    core::ServiceAccount
);
known!(discovery::EndpointSlice);
known!(flowcontrol::FlowSchema, flowcontrol::PriorityLevelConfiguration);
known!(
    networking::IPAddress,
    networking::Ingress,
    networking::IngressClass,
    networking::NetworkPolicy,
    networking::ServiceCIDR
);
known!(node::RuntimeClass);
known!(policy::PodDisruptionBudget);
known!(rbac::ClusterRole, rbac::ClusterRoleBinding, rbac::Role, rbac::RoleBinding);
known!(resource::DeviceClass, resource::ResourceClaim, resource::ResourceClaimTemplate, resource::ResourceSlice);
known!(scheduling::PriorityClass);
known!(
    storage::CSIDriver,
    storage::CSINode,
    storage::CSIStorageCapacity,
    storage::StorageClass,
    storage::VolumeAttachment,
    storage::VolumeAttributesClass
);
known!(apiextensions::CustomResourceDefinition);
known!(apiregistration::APIService);
