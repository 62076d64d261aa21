//! The PersistentVolumeClaims of a StatefulSet's pods: creation, and owners according to the retention policy.
//!
//! Models: kubernetes v1.36.2 pkg/controller/statefulset/{stateful_pod_control,stateful_set_utils}.go
//! (getPersistentVolumeClaims, createMissingPersistentVolumeClaims, isClaimOwnerUpToDate, hasUnexpectedController,
//! updateClaimOwnerRefForSetAndPod, PodClaimIsStale).

use std::sync::Arc;

use k8s_openapi::Metadata;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use serde_json::json;

use super::{Inputs, identity};
use crate::caches::Caches;
use crate::ownership::adoption;
use objects::event::EventType;
use objects::{Key, Kind, Name, ObjectMeta, OwnerReference};
use protocol::client::connection::Call;
use protocol::client::routine::{Effect, Interrupt, Routine, Step};
use protocol::request::{Adoption, Body, Patch, Verb};
use protocol::status::Status;

pub(super) fn templates(inputs: &Inputs) -> &[PersistentVolumeClaim] {
    inputs.spec().volume_claim_templates.as_deref().unwrap_or_default()
}

/// A template's name, which is also that of the volume.
pub(super) fn template_name(template: &PersistentVolumeClaim) -> &str {
    template.metadata.name.as_deref().unwrap_or_default()
}

/// `TEMPLATE-SET-ORDINAL`.
pub(super) fn name(inputs: &Inputs, template: &PersistentVolumeClaim, ordinal: i64) -> String {
    format!("{}-{}-{ordinal}", template_name(template), inputs.set.meta.name)
}

/// Reads the claims that the sync may need from the cache.
pub(super) fn find(inputs: &mut Inputs, caches: &Caches) {
    if templates(inputs).is_empty() {
        return;
    }
    let of_pods = inputs.pods.iter().filter_map(|(pod, _)| identity::ordinal(&pod.meta().name));
    let mut found = Vec::new();
    for ordinal in inputs.ordinals().chain(of_pods) {
        for template in templates(inputs) {
            let name: Name = name(inputs, template, ordinal).into();
            let key = Key { namespace: inputs.set.meta.namespace.clone(), name: name.clone() };
            if let Some(claim) = caches.store(Kind::PersistentVolumeClaim).get(&key) {
                found.push((name, claim.clone()));
            }
        }
    }
    inputs.claims.extend(found);
}

/// Creates the missing claims of a pod, one after the other.
pub(super) fn create_missing(inputs: &Inputs, ordinal: i64, routine: &mut Routine<'_>) -> Step<()> {
    let set = &inputs.set.meta;
    let mut failed = None;
    for template in templates(inputs) {
        let name = name(inputs, template, ordinal);
        match inputs.claims.get(&*name) {
            Some(claim) if claim.meta().deleting() => {
                failed = failed.or(Some(Interrupt::Failed(format!("pvc {name} is being deleted").into())));
            }
            Some(_) => {}
            None => {
                let pod = format!("{}-{ordinal}", set.name);
                match routine.call(|| creation(inputs, template, &name))? {
                    Ok(answer) => {
                        if let Some(version) = answer.object().map(|claim| claim.meta().resource_version) {
                            routine.ask(|| Effect::Wrote(Kind::PersistentVolumeClaim, version));
                        }
                        routine.event(&inputs.about, EventType::Normal, "SuccessfulCreate", || {
                            format!("Create Claim {name} Pod {pod} in StatefulSet {} success", set.name)
                        });
                    }
                    Err(status) if status.is_already_exists() => failed = failed.or(Some(not_created(&name, status))),
                    Err(status) => {
                        routine.event(&inputs.about, EventType::Warning, "FailedCreate", || {
                            let why = &status.message;
                            let set = &set.name;
                            format!("Create Claim {name} for Pod {pod} in StatefulSet {set} failed error: {why}")
                        });
                        failed = failed.or(Some(not_created(&name, status)));
                    }
                }
            }
        }
    }
    failed.map_or(Ok(()), Err)
}

fn not_created(claim: &str, mut status: Status) -> Interrupt {
    status.message = format!("failed to create PVC {claim}: {}", status.message).into();
    status.into()
}

fn creation(inputs: &Inputs, template: &PersistentVolumeClaim, name: &str) -> Call {
    let mut claim = template.clone();
    claim.status = None;
    let namespace = inputs.set.meta.namespace.clone();
    let meta = claim.metadata_mut();
    meta.name = Some(name.to_owned());
    meta.namespace = Some(namespace.to_string());
    let selected = inputs.spec().selector.match_labels.clone().unwrap_or_default();
    meta.labels.get_or_insert_default().extend(selected);
    let mut value = serde_json::to_value(&claim).unwrap_or_default();
    if let Some(map) = value.as_object_mut() {
        map.insert("apiVersion".to_owned(), json!("v1"));
        map.insert("kind".to_owned(), json!("PersistentVolumeClaim"));
    }
    let key = Key { namespace, name: name.into() };
    Call {
        verb: Verb::Create,
        kind: Kind::PersistentVolumeClaim,
        subresource: Default::default(),
        key,
        body: Body::Json(Arc::new(value)),
    }
}

/// The cached claims of an ordinal.
fn existing(inputs: &Inputs, ordinal: i64) -> impl Iterator<Item = &ObjectMeta> {
    let cached = move |template| inputs.claims.get(&*name(inputs, template, ordinal));
    templates(inputs).iter().filter_map(cached).map(|claim| claim.meta())
}

/// Whether a claim of a missing pod still belongs to the earlier pod with that name.
pub(super) fn stale(inputs: &Inputs, ordinal: i64) -> bool {
    let (_, with_pod) = policy(inputs);
    let is_pod = |owner| names(owner, Kind::Pod, &format!("{}-{ordinal}", inputs.set.meta.name));
    with_pod && existing(inputs, ordinal).any(|claim| claim.owners.iter().any(is_pod))
}

/// Whether a reference has this kind and name, whatever its uid.
fn names(owner: &OwnerReference, kind: Kind, name: &str) -> bool {
    &*owner.kind == kind.name() && &*owner.api_version == kind.api_version() && &*owner.name == name
}

/// Whether claims are deleted with the StatefulSet, and when scaling down.
fn policy(inputs: &Inputs) -> (bool, bool) {
    let policy = inputs.spec().persistent_volume_claim_retention_policy.as_ref();
    let deletes = |what: Option<&String>| what.is_some_and(|what| what == "Delete");
    (
        deletes(policy.and_then(|policy| policy.when_deleted.as_ref())),
        deletes(policy.and_then(|policy| policy.when_scaled.as_ref())),
    )
}

/// Whether the claims of a pod have the owner references that the retention policy asks for.
pub(super) fn match_policy(inputs: &Inputs, pod: &ObjectMeta, ordinal: i64) -> bool {
    existing(inputs, ordinal).all(|claim| change_of_owners(inputs, pod, ordinal, claim).is_none())
}

/// Sets the owner references of a pod's claims according to the retention policy.
pub(super) fn set_owners(inputs: &Inputs, pod: &ObjectMeta, ordinal: i64, routine: &mut Routine<'_>) -> Step<()> {
    let deletes = policy(inputs) != (false, false);
    for claim in existing(inputs, ordinal) {
        if deletes && (has_other_controller(inputs, pod, claim) || has_namesake(inputs, pod, claim)) {
            // The spelling is upstream's.
            routine.event(&inputs.about, EventType::Warning, "ConflictingController", || {
                format!(
                    "PersistentVolumeClaim {} has a conflicting OwnerReference that acts as a manging controller, the \
                     retention policy is ignored for this claim",
                    claim.name
                )
            });
        }

        let Some(patch) = change_of_owners(inputs, pod, ordinal, claim) else { continue };
        let outcome = routine.call(|| Call::patch(Kind::PersistentVolumeClaim, claim.key(), patch))?;
        let answer = outcome.map_err(|status| not_updated(&claim.name, status))?;
        if let Some(version) = answer.object().map(|claim| claim.meta().resource_version) {
            routine.ask(|| Effect::Wrote(Kind::PersistentVolumeClaim, version));
        }
    }
    Ok(())
}

fn not_updated(claim: &str, mut status: Status) -> Interrupt {
    status.message = format!("could not update claim {claim} for delete policy ownerRefs: {}", status.message).into();
    status.into()
}

/// Whether an earlier set or pod with the same name owns a claim, which is then left to the garbage collector.
fn has_namesake(inputs: &Inputs, pod: &ObjectMeta, claim: &ObjectMeta) -> bool {
    let of = |kind, meta: &ObjectMeta| claim.owners.iter().any(|it| it.uid != meta.uid && names(it, kind, &meta.name));
    of(Kind::StatefulSet, &inputs.set.meta) || of(Kind::Pod, pod)
}

fn has_other_controller(inputs: &Inputs, pod: &ObjectMeta, claim: &ObjectMeta) -> bool {
    claim.owners.iter().any(|owner| owner.controller && ![inputs.set.meta.uid, pod.uid].contains(&owner.uid))
}

/// The patch that leaves the set, the pod or neither as an owner of a claim. `None` if that is so already.
fn change_of_owners(inputs: &Inputs, pod: &ObjectMeta, ordinal: i64, claim: &ObjectMeta) -> Option<Patch> {
    if has_namesake(inputs, pod, claim) {
        return None;
    }

    let set = &inputs.set.meta;
    let (with_set, with_pod) = policy(inputs);
    let with_pod = with_pod && !inputs.ordinals().contains(&ordinal);
    let owns = |uid| claim.owners.iter().any(|owner| owner.uid == uid);

    if !(with_set || with_pod) || has_other_controller(inputs, pod, claim) {
        let ours = [set.uid, pod.uid];
        return ours.into_iter().any(owns).then(|| Patch::DropOwners { uid: claim.uid, owners: Arc::new(ours) });
    }

    let wanted = if with_pod {
        Adoption { replaces: Some(set.uid), ..adoption(Kind::Pod, pod) }
    } else {
        Adoption { replaces: Some(pod.uid), ..adoption(Kind::StatefulSet, set) }
    };
    let controls = claim.controller().is_some_and(|owner| owner.uid == wanted.controller.uid);
    (!controls || wanted.replaces.is_some_and(owns))
        .then(|| Patch::Adopt { uid: claim.uid, adoption: Box::new(wanted) })
}
