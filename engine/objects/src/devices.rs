//! What the scheduler, the controllers and the kubelet all read of ResourceClaims, ResourceSlices and DeviceClasses.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/dynamic-resource-allocation/resourceclaim.

use k8s_openapi::api::core::v1::PodResourceClaim;
use k8s_openapi::api::resource::v1 as api;
use serde::Deserialize;
use serde_json::Value;

use crate::{Name, Object, Pod, Resource, Uid};

/// Keeps an allocated claim until its devices are released.
pub const FINALIZER: &str = "resource.kubernetes.io/delete-protection";
/// The annotation of a generated claim with the name that its pod gives it.
pub const POD_CLAIM: &str = "resource.kubernetes.io/pod-claim-name";
/// The annotation of the claim that the scheduler creates for a pod's extended resources.
pub const EXTENDED_CLAIM: &str = "resource.kubernetes.io/extended-resource-claim";
/// The annotation of a slice that stands for unknown devices of this class. They meet every selector and constraint.
pub const ASSUMED_CLASS: &str = "derived.wavetank.dev/device-class";
/// The fields of a pod's status that name its claims.
pub const STATUS_FIELDS: [&str; 2] = ["resourceClaimStatuses", "extendedResourceClaimStatus"];
/// Kubernetes: ResourceClaimReservedForMaxSize.
const MAX_CONSUMERS: usize = 256;

pub type DeviceClaim = Resource<api::ResourceClaim>;

/// The claim behind an entry of a pod's `resourceClaims`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClaimName {
    Given(Name),
    /// It was made from a template, and must belong to the pod.
    Generated(Name),
    NotCreated,
    NotNeeded,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DeviceId {
    pub driver: Name,
    pub pool: Name,
    pub device: Name,
}

impl DeviceId {
    pub fn new(slice: &api::ResourceSliceSpec, device: &api::Device) -> Self {
        DeviceId { driver: (*slice.driver).into(), pool: (*slice.pool.name).into(), device: (*device.name).into() }
    }

    pub fn of_result(result: &api::DeviceRequestAllocationResult) -> Self {
        DeviceId { driver: (*result.driver).into(), pool: (*result.pool).into(), device: (*result.device).into() }
    }
}

impl ClaimName {
    /// Like `of`, for a pod that has no status yet.
    pub fn of_entry(entry: &PodResourceClaim) -> Self {
        entry.resource_claim_name.as_deref().map_or(ClaimName::NotCreated, |name| ClaimName::Given(name.into()))
    }

    pub fn of(pod: &Pod, entry: &PodResourceClaim) -> Self {
        let statuses = read_status(pod, STATUS_FIELDS[0]).and_then(Value::as_array);
        let status = statuses.into_iter().flatten().find(|status| status["name"] == entry.name);
        match (ClaimName::of_entry(entry), status) {
            (ClaimName::NotCreated, Some(status)) => {
                read_claim_name(status).map_or(ClaimName::NotNeeded, ClaimName::Generated)
            }
            (name, _) => name,
        }
    }

    pub fn get(&self) -> Option<&Name> {
        match self {
            ClaimName::Given(name) | ClaimName::Generated(name) => Some(name),
            ClaimName::NotCreated | ClaimName::NotNeeded => None,
        }
    }
}

/// Few pods have these fields, so the compact form of a status has no place for them.
fn read_status<'a>(pod: &'a Pod, field: &str) -> Option<&'a Value> {
    pod.meta.status_remainder()?.find_added(field)
}

fn read_claim_name(status: &Value) -> Option<Name> {
    status["resourceClaimName"].as_str().map(Name::from)
}

pub fn list_entries(pod: &Pod) -> &[PodResourceClaim] {
    pod.spec.api.resource_claims.as_deref().unwrap_or(&[])
}

/// The claims that a pod has by now, also that for its extended resources.
pub fn list_claim_names(pod: &Pod) -> Vec<Name> {
    let named = list_entries(pod).iter().filter_map(|entry| ClaimName::of(pod, entry).get().cloned());
    named.chain(read_status(pod, STATUS_FIELDS[1]).and_then(read_claim_name)).collect()
}

/// Whether a pod will not use its claims any more.
pub fn is_done(pod: &Pod) -> bool {
    pod.status.phase.terminal() || pod.meta.deleting() && pod.node.is_none()
}

pub fn list_requests(claim: &DeviceClaim) -> &[api::DeviceRequest] {
    claim.api.spec.devices.as_ref().and_then(|devices| devices.requests.as_deref()).unwrap_or(&[])
}

pub fn find_allocation(claim: &DeviceClaim) -> Option<&api::AllocationResult> {
    claim.api.status.as_ref()?.allocation.as_ref()
}

pub fn list_results(allocation: &api::AllocationResult) -> &[api::DeviceRequestAllocationResult] {
    allocation.devices.as_ref().and_then(|devices| devices.results.as_deref()).unwrap_or(&[])
}

pub fn list_consumers(claim: &DeviceClaim) -> &[api::ResourceClaimConsumerReference] {
    claim.api.status.as_ref().and_then(|status| status.reserved_for.as_deref()).unwrap_or(&[])
}

pub fn is_reserved_for(claim: &DeviceClaim, pod: Uid) -> bool {
    list_consumers(claim).iter().any(|consumer| Uid::parse(&consumer.uid) == Some(pod))
}

pub fn can_be_reserved(claim: &DeviceClaim) -> bool {
    list_consumers(claim).len() < MAX_CONSUMERS
}

pub fn belongs_to(claim: &DeviceClaim, pod: Uid) -> bool {
    claim.meta.controller().is_some_and(|owner| owner.uid == pod)
}

/// The claim with a further pod among its consumers, and with `allocation` if that is given.
pub fn reserve(claim: &DeviceClaim, allocation: Option<api::AllocationResult>, name: &str, uid: Uid) -> DeviceClaim {
    let consumer = api::ResourceClaimConsumerReference {
        api_group: None,
        resource: "pods".to_owned(),
        name: name.to_owned(),
        uid: uid.to_string(),
    };
    claim.with_status(|claim| {
        let status = claim.status.get_or_insert_default();
        status.allocation = allocation.or(status.allocation.take());
        status.reserved_for.get_or_insert_default().push(consumer);
    })
}

/// The claim with only these consumers.
pub fn keep_consumers(claim: &DeviceClaim, consumers: Vec<api::ResourceClaimConsumerReference>) -> DeviceClaim {
    claim.with_status(|claim| {
        claim.status.get_or_insert_default().reserved_for = Some(consumers).filter(|all| !all.is_empty());
    })
}

/// The claim without consumers and devices.
pub fn deallocate(claim: &DeviceClaim) -> DeviceClaim {
    claim.with_status(|claim| claim.status = Some(api::ResourceClaimStatus::default()))
}

pub fn tolerates(toleration: &api::DeviceToleration, taint: &api::DeviceTaint) -> bool {
    let allows = |wanted: &Option<String>, given: &str| wanted.as_deref().is_none_or(|it| it.is_empty() || it == given);
    let has_value = toleration.operator.as_deref() == Some("Exists")
        || toleration.value.as_deref().unwrap_or("") == taint.value.as_deref().unwrap_or("");
    allows(&toleration.effect, &taint.effect) && allows(&toleration.key, &taint.key) && has_value
}

pub fn read_slice(slice: &Object) -> Option<api::ResourceSliceSpec> {
    Deserialize::deserialize(slice.as_custom()?.field("spec")).ok()
}

/// The node that alone has the devices of a slice.
pub fn find_node_of_slice(slice: &Object) -> Option<&str> {
    slice.as_custom()?.field("spec")["nodeName"].as_str()
}

pub fn read_class(class: &Object) -> Option<api::DeviceClassSpec> {
    match class.as_custom()?.field("spec") {
        Value::Null => Some(api::DeviceClassSpec::default()),
        spec => Deserialize::deserialize(spec).ok(),
    }
}
