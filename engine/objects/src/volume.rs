//! PersistentVolumes and their claims: annotations and binding rules shared by scheduler, controllers and provisioner.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/component-helpers/storage/volume/{helpers,pv_helpers}.go,
//! staging/src/k8s.io/client-go/tools/reference/ref.go.

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::api::core::v1::{ObjectReference, PersistentVolume, PersistentVolumeClaim};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity as ApiQuantity;

use super::quantity::Quantity;
use super::{Key, ObjectMeta, Resource};

/// On a claim: binding to its volume is complete.
pub const BIND_COMPLETED: &str = "pv.kubernetes.io/bind-completed";
/// On a claim or volume: the controller chose the binding, not the user.
pub const BOUND_BY_CONTROLLER: &str = "pv.kubernetes.io/bound-by-controller";
/// On a volume: the provisioner that created it.
pub const PROVISIONED_BY: &str = "pv.kubernetes.io/provisioned-by";
/// On a claim: the provisioner that is to create its volume.
pub const PROVISIONER: &str = "volume.kubernetes.io/storage-provisioner";
/// On a claim: the node for which its volume is to be provisioned.
pub const SELECTED_NODE: &str = "volume.kubernetes.io/selected-node";
/// On the default class, used by claims that do not name one.
const DEFAULT_CLASS: &str = "storageclass.kubernetes.io/is-default-class";
/// The deprecated annotation that names a class.
const CLASS_BETA: &str = "volume.beta.kubernetes.io/storage-class";
/// The provisioner of a class whose volumes are created by hand.
pub const NOBODY: &str = "kubernetes.io/no-provisioner";
/// `volumeBindingMode` of a class whose claims are bound when a pod uses them.
pub const WAIT_FOR_FIRST_CONSUMER: &str = "WaitForFirstConsumer";

pub type Claim = Resource<PersistentVolumeClaim>;
pub type Volume = Resource<PersistentVolume>;

/// The CSI driver of the volumes that the simulator makes for a provisioner. The name of one that is no CSI driver may
/// have a slash, which the API server would refuse.
pub fn driver_of(provisioner: &str) -> String {
    provisioner.replace('/', ".").replace('_', "-")
}

/// The amount of storage in a list of resources; 0 if it is missing. [bytes]
pub fn storage(list: Option<&BTreeMap<String, ApiQuantity>>) -> i64 {
    list.and_then(|list| list.get("storage")).and_then(|text| Quantity::parse(&text.0).ok()).map_or(0, Quantity::value)
}

/// The requested storage of a claim. [bytes]
pub fn requested(claim: &PersistentVolumeClaim) -> i64 {
    storage(claim.spec.as_ref().and_then(|spec| spec.resources.as_ref()?.requests.as_ref()))
}

/// The size of the file system behind a claim: its capacity, which follows an expansion, or else its request. [bytes]
pub fn find_size(claim: &Claim) -> Option<u64> {
    let capacity = storage(claim.api.status.as_ref().and_then(|status| status.capacity.as_ref()));
    let size = if capacity > 0 { capacity } else { requested(&claim.api) };
    (size > 0).then_some(size.unsigned_abs())
}

/// The storage class of a claim or volume; empty if none.
pub fn class<'a>(meta: &'a ObjectMeta, field: Option<&'a str>) -> &'a str {
    meta.annotation(CLASS_BETA).or(field).unwrap_or_default()
}

/// `volumeMode`, with its default.
pub fn mode(field: Option<&String>) -> &str {
    field.map_or("Filesystem", String::as_str)
}

/// The default storage class: if there are several, the newest one, then the first by name.
pub fn default_class<'a>(classes: impl Iterator<Item = &'a ObjectMeta>) -> Option<&'a ObjectMeta> {
    classes
        .filter(|class| class.annotation(DEFAULT_CLASS) == Some("true"))
        .max_by(|a, b| a.created.cmp(&b.created).then(b.name.cmp(&a.name)))
}

/// Whether a volume matches a claim in size, class, mode and access modes.
pub fn satisfies(volume: &Volume, claim: &Claim) -> bool {
    let (Some(offers), Some(wants)) = (&volume.api.spec, &claim.api.spec) else { return false };
    let modes = offers.access_modes.as_deref().unwrap_or_default();
    class(&volume.meta, offers.storage_class_name.as_deref()) == class(&claim.meta, wants.storage_class_name.as_deref())
        && mode(offers.volume_mode.as_ref()) == mode(wants.volume_mode.as_ref())
        && wants.access_modes.iter().flatten().all(|wanted| modes.contains(wanted))
        && storage(offers.capacity.as_ref()) >= requested(&claim.api)
}

/// Whether the binding of a claim is complete.
pub fn fully_bound(claim: &Claim) -> bool {
    let named =
        claim.api.spec.as_ref().and_then(|spec| spec.volume_name.as_deref()).is_some_and(|name| !name.is_empty());
    named && claim.meta.annotation(BIND_COMPLETED).is_some()
}

/// The claim in a volume's `claimRef`.
pub fn claimed_by(volume: &Volume) -> Option<Key> {
    let reference = volume.api.spec.as_ref()?.claim_ref.as_ref()?;
    Some(Key::new(reference.namespace.as_deref()?, reference.name.as_deref()?))
}

/// The UID in a volume's `claimRef`; `None` while the volume is only reserved.
pub fn claim_uid(volume: &Volume) -> Option<&str> {
    volume.api.spec.as_ref()?.claim_ref.as_ref()?.uid.as_deref().filter(|uid| !uid.is_empty())
}

/// The volume bound to `claim`, as upstream's GetBindVolumeToClaim returns it.
pub fn bound_to(volume: &Volume, claim: &Claim) -> Volume {
    let meant = claimed_by(volume).is_some();
    let mut bound = volume.clone();
    let api = Arc::make_mut(&mut bound.api);
    api.spec.get_or_insert_default().claim_ref = Some(reference(claim));
    if !meant {
        bound.meta.annotate(BOUND_BY_CONTROLLER, "yes");
    }
    bound
}

/// The `claimRef` of a volume for this claim.
pub fn reference(claim: &Claim) -> ObjectReference {
    ObjectReference {
        api_version: Some("v1".to_owned()),
        kind: Some("PersistentVolumeClaim".to_owned()),
        name: Some(claim.meta.name.to_string()),
        namespace: Some(claim.meta.namespace.to_string()),
        uid: Some(claim.meta.uid.to_string()),
        resource_version: Some(claim.meta.resource_version.to_string()),
        field_path: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_a_volume_without_a_claim_ref_is_marked() {
        let volume = |spec: serde_json::Value| -> Volume {
            let api = serde_json::from_value(json!({"metadata": {"name": "v"}, "spec": spec})).expect("a volume");
            Resource::new(api, &|_| {})
        };
        let claim = json!({"metadata": {"name": "c", "namespace": "ns"}, "spec": {"resources": {"requests": {"storage": "1Gi"}}}});
        let claim: Claim = Resource::new(serde_json::from_value(claim).expect("a claim"), &|_| {});
        assert_eq!((requested(&claim.api), fully_bound(&claim)), (1 << 30, false));
        let free = bound_to(&volume(json!({})), &claim);
        assert_eq!(
            (claimed_by(&free), free.meta.annotation(BOUND_BY_CONTROLLER)),
            (Some(claim.meta.key()), Some("yes"))
        );
        let meant = volume(json!({"claimRef": {"namespace": "ns", "name": "c"}}));
        assert_eq!(claim_uid(&meant), None);
        let bound = bound_to(&meant, &claim);
        assert!(claim_uid(&bound).is_some() && bound.meta.annotation(BOUND_BY_CONTROLLER).is_none());
    }
}
