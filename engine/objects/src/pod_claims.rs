//! The PersistentVolumeClaims of a pod: those that it names, and those of its generic ephemeral volumes.
//!
//! The name of an ephemeral volume's claim follows from the names of pod and volume, so it may be taken already. A pod
//! uses such a claim only if it owns it.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/component-helpers/storage/ephemeral/ephemeral.go.

use std::fmt;

use k8s_openapi::api::core::v1 as api;

use super::{Key, Name, ObjectMeta, Pod, Uid};

/// The claim behind a volume of a pod.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PodClaim {
    pub key: Key,
    pub is_ephemeral: bool,
}

/// The claim of an ephemeral volume has another owner than its pod, or none.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NotOwner {
    claim: Key,
    pod: Key,
}

/// The claims of a pod, in the order of its volumes.
pub fn of(pod: &Pod) -> impl Iterator<Item = PodClaim> {
    of_spec(&pod.meta.namespace, &pod.meta.name, &pod.spec.api)
}

/// The claims of the pod with this name and spec.
pub fn of_spec(namespace: &Name, pod: &str, spec: &api::PodSpec) -> impl Iterator<Item = PodClaim> {
    spec.volumes.iter().flatten().filter_map(move |volume| {
        let key = Key { namespace: namespace.clone(), name: find_name(pod, volume)? };
        Some(PodClaim { key, is_ephemeral: volume.ephemeral.is_some() })
    })
}

/// The claim behind one volume of a pod.
pub fn of_volume(pod: &Pod, volume: &api::Volume) -> Option<Key> {
    Some(Key { namespace: pod.meta.namespace.clone(), name: find_name(&pod.meta.name, volume)? })
}

fn find_name(pod: &str, volume: &api::Volume) -> Option<Name> {
    match &volume.persistent_volume_claim {
        Some(source) => Some(source.claim_name.as_str().into()),
        None => volume.ephemeral.is_some().then(|| ephemeral_name(pod, &volume.name)),
    }
}

/// The name of the claim of an ephemeral volume.
pub fn ephemeral_name(pod: &str, volume: &str) -> Name {
    format!("{pod}-{volume}").into()
}

/// Checks that the claim of an ephemeral volume was created for the pod with this name and uid.
pub fn check_owner(claim: &ObjectMeta, pod: &str, uid: Uid) -> Result<(), NotOwner> {
    if claim.controller().is_some_and(|owner| owner.uid == uid) {
        return Ok(());
    }
    Err(NotOwner { claim: claim.key(), pod: Key::new(&claim.namespace, pod) })
}

/// Checks that a pod may use one of its claims.
pub fn check_use(claim: &ObjectMeta, pod: &Pod) -> Result<(), NotOwner> {
    let is_ephemeral = of(pod).any(|own| own.is_ephemeral && own.key.name == claim.name);
    if is_ephemeral { check_owner(claim, &pod.meta.name, pod.meta.uid) } else { Ok(()) }
}

impl fmt::Display for NotOwner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PVC {} was not created for pod {} (pod is not owner)", self.claim, self.pod)
    }
}
