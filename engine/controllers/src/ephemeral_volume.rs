//! The ephemeral volume controller: creates a claim for each generic ephemeral volume of a pod.
//!
//! The pod owns the claim, so the garbage collector deletes it after the pod. A claim of the same name with another
//! owner is left alone, and the pod waits until it is gone.
//!
//! Models: kubernetes v1.36.2 pkg/controller/volume/ephemeral/controller.go.

use std::fmt::Display;
use std::sync::Arc;

use k8s_openapi::api::core::v1::{PersistentVolumeClaim, PersistentVolumeClaimTemplate, Volume};
use serde_json::json;

use super::caches::Caches;
use super::contract::{Controller, View, Wake};
use objects::event::EventType;
use objects::pod_claims::{self, NotOwner};
use objects::{Key, Kind, Object, ObjectMeta, ObjectReference, Pod};
use protocol::client::Agent;
use protocol::client::connection::Call;
use protocol::client::informer::Change;
use protocol::client::routine::{Interrupt, Routine, Step};
use protocol::request::{Body, Subresource, Verb};

#[derive(Clone, Copy, Debug)]
pub struct EphemeralVolumeController;

#[derive(Clone, Debug)]
pub struct Inputs {
    pod: ObjectReference,
    /// The volumes without a claim of their own: the name, and the request that creates it.
    missing: Vec<(String, Result<Call, NotOwner>)>,
}

impl Controller for EphemeralVolumeController {
    const AGENT: Agent = Agent::EphemeralVolumeController;
    const KIND: Kind = Kind::Pod;
    const INFORMERS: &'static [Kind] = &[Kind::Pod, Kind::PersistentVolumeClaim];
    const WORKERS: usize = 5;
    const MAX_RETRIES: Option<u32> = None;
    const SOURCE: &'static str = "ephemeral_volume";
    type Inputs = Inputs;
    type Outcome = ();

    fn concerns(&mut self, _: Kind, change: &Change, caches: &Caches, wake: &mut Wake<'_>) {
        // The volumes of a pod never change. After a new list, a pod that was replaced looks like a change.
        let is_new = |pod: &Pod| change.old.as_ref().is_none_or(|old| old.meta().uid != pod.meta.uid);
        match &**change.object() {
            Object::Pod(pod) if needs_claims(pod) && is_new(pod) => wake.key(pod.meta.key()),
            Object::PersistentVolumeClaim(claim) if change.new.is_none() => {
                possible_users(&claim.meta, caches).for_each(|pod| wake.key(pod.meta.key()));
            }
            _ => {}
        }
    }

    fn inputs(&mut self, key: &Key, caches: &Caches, _: View<'_>) -> Option<Inputs> {
        let object = caches.pods().get(key)?;
        let pod = object.as_pod().filter(|pod| needs_claims(pod))?;

        let if_missing = |volume: &Volume| {
            let template = volume.ephemeral.as_ref()?.volume_claim_template.as_ref()?;
            let key = Key::new(&key.namespace, &pod_claims::ephemeral_name(&key.name, &volume.name));
            let call = match caches.resource::<PersistentVolumeClaim>(&key) {
                Some(found) => Err(pod_claims::check_use(&found.meta, pod).err()?),
                None => Ok(creation(key, template, pod)),
            };
            Some((volume.name.clone(), call))
        };
        let missing: Vec<_> = pod.spec.api.volumes.iter().flatten().filter_map(if_missing).collect();
        (!missing.is_empty()).then(|| Inputs { pod: object.reference(), missing })
    }

    fn reconcile(&self, inputs: &Inputs, routine: &mut Routine<'_>) -> Step<()> {
        for (volume, call) in &inputs.missing {
            let call = call.as_ref().map_err(|why| failure(&inputs.pod, volume, why, routine))?;
            if let Err(status) = routine.call(|| call.clone())? {
                let why = format!("create PVC {}: {}", call.key.name, status.message);
                return Err(failure(&inputs.pod, volume, &why, routine));
            }
        }
        Ok(())
    }
}

fn needs_claims(pod: &Pod) -> bool {
    pod.spec.terms.has_ephemeral_volumes && !pod.meta.deleting()
}

/// The pods with ephemeral volumes after which the claim could be named.
fn possible_users<'a>(claim: &ObjectMeta, caches: &'a Caches) -> impl Iterator<Item = &'a Pod> {
    let keys = claim.name.match_indices('-').map(|(end, _)| Key::new(&claim.namespace, &claim.name[..end]));
    keys.filter_map(|key| caches.pods().get(&key)?.as_pod()).filter(|pod| needs_claims(pod))
}

/// The claim goes as a manifest, so that it gets its defaults, the default class and its finalizer.
fn creation(key: Key, template: &PersistentVolumeClaimTemplate, pod: &Pod) -> Call {
    let given = template.metadata.clone().unwrap_or_default();
    let owner = json!({
        "apiVersion": "v1", "kind": "Pod", "name": &*pod.meta.name, "uid": pod.meta.uid.to_string(),
        "controller": true, "blockOwnerDeletion": true,
    });
    let metadata = json!({
        "name": &*key.name, "namespace": &*key.namespace, "ownerReferences": [owner],
        "labels": given.labels, "annotations": given.annotations,
    });

    let kind = Kind::PersistentVolumeClaim;
    let claim = json!({"apiVersion": "v1", "kind": kind.name(), "metadata": metadata, "spec": template.spec});
    Call { verb: Verb::Create, kind, subresource: Subresource::None, key, body: Body::Json(Arc::new(claim)) }
}

/// Records the event of a failed sync, and returns its error.
fn failure(pod: &ObjectReference, volume: &str, why: &dyn Display, routine: &mut Routine<'_>) -> Interrupt {
    let text = format!("ephemeral volume {volume}: {why}");
    routine.event(pod, EventType::Warning, "FailedBinding", || text.clone());
    Interrupt::Failed(format!("pod {}/{}, {text}", pod.namespace, pod.name).into())
}
