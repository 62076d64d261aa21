//! Keeps deleted claims until no pod uses them, and deleted volumes while they are bound. Restores the
//! finalizer that does so if a client has removed it.
//!
//! Models: kubernetes v1.36.2 pkg/controller/volume/pvcprotection/pvc_protection_controller.go,
//! pvprotection/pv_protection_controller.go.

use std::sync::Arc;

use super::{CLAIM_FINALIZER, VOLUME_FINALIZER, claims_of, phase};
use crate::caches::Caches;
use crate::contract::{Controller, View, Wake};
use objects::{Key, Kind, Object, ObjectMeta, Pod, pod_claims};
use protocol::client::Agent;
use protocol::client::connection::Call;
use protocol::client::informer::Change;
use protocol::client::routine::{Interrupt, Routine, Step};
use protocol::request::{Answer, ListOptions, Patch};

/// The controller that adds and removes the finalizer of claims.
#[derive(Clone, Copy, Debug)]
pub struct PvcProtectionController;

impl Controller for PvcProtectionController {
    const AGENT: Agent = Agent::PvcProtectionController;
    const KIND: Kind = Kind::PersistentVolumeClaim;
    const INFORMERS: &'static [Kind] = &[Kind::PersistentVolumeClaim, Kind::Pod];
    const WORKERS: usize = 1;
    const MAX_RETRIES: Option<u32> = None;
    type Inputs = Arc<Object>;
    type Outcome = ();

    fn concerns(&mut self, kind: Kind, change: &Change, _: &Caches, wake: &mut Wake<'_>) {
        match (kind, &**change.object()) {
            (Kind::PersistentVolumeClaim, object) if needs_sync(object, CLAIM_FINALIZER) => wake.key(object.key()),
            (Kind::Pod, Object::Pod(pod)) if change.new.is_none() || pod.status.phase.terminal() => {
                claims_of(pod).for_each(|key| wake.key(key));
            }
            // After a new list, a pod that was replaced under its name looks like a change.
            (Kind::Pod, Object::Pod(pod)) => {
                let old = change.old.as_ref().and_then(|old| old.as_pod());
                let ended = old.filter(|old| old.meta.uid != pod.meta.uid || has_released_ephemeral(pod));
                ended.into_iter().flat_map(claims_of).for_each(|key| wake.key(key));
            }
            _ => {}
        }
    }

    fn inputs(&mut self, key: &Key, caches: &Caches, _: View<'_>) -> Option<Arc<Object>> {
        let claim = caches.store(Kind::PersistentVolumeClaim).get(key)?;
        if !needs_sync(claim, CLAIM_FINALIZER) {
            return None;
        }
        let waits = claim.meta().deleting() && is_held(claim, caches.pods().in_namespace(&key.namespace));
        (!waits).then(|| claim.clone())
    }

    fn reconcile(&self, claim: &Arc<Object>, routine: &mut Routine<'_>) -> Step<()> {
        if !claim.meta().deleting() {
            return add_finalizer(claim, CLAIM_FINALIZER, routine);
        }

        // The cache may lack a new pod.
        let pods = routine.call(|| Call::list(Kind::Pod, &claim.meta().namespace, ListOptions::default()))??;
        if matches!(&pods, Answer::List { items, .. } if is_held(claim, items.iter())) {
            return Ok(());
        }
        drop_finalizer(claim, CLAIM_FINALIZER, routine)
    }
}

/// Whether an object lacks the finalizer and is not being deleted, or has it and is being deleted.
fn needs_sync(object: &Object, finalizer: &str) -> bool {
    object.meta().deleting() == object.meta().has_finalizer(finalizer)
}

fn is_held<'a>(claim: &Object, mut pods: impl Iterator<Item = &'a Arc<Object>>) -> bool {
    pods.any(|object| object.as_pod().is_some_and(|pod| holds(pod, claim.meta())))
}

/// Whether a pod keeps a deleted claim. A completed pod does; one without a node can no longer start with it.
fn holds(pod: &Pod, claim: &ObjectMeta) -> bool {
    let holds_ephemeral = || !has_released_ephemeral(pod) && pod_claims::check_use(claim, pod).is_ok();
    pod.node.is_some()
        && pod_claims::of(pod).any(|own| own.key.name == claim.name && (!own.is_ephemeral || holds_ephemeral()))
}

/// A pod that is deleted in the foreground waits for the claims that it owns, so they must not wait for the pod once
/// its kubelet is done.
fn has_released_ephemeral(pod: &Pod) -> bool {
    pod.spec.terms.has_ephemeral_volumes && pod.meta.deletion.as_ref().is_some_and(|deletion| deletion.grace == 0)
}

/// The controller that adds and removes the finalizer of volumes.
#[derive(Clone, Copy, Debug)]
pub struct PvProtectionController;

impl Controller for PvProtectionController {
    const AGENT: Agent = Agent::PvProtectionController;
    const KIND: Kind = Kind::PersistentVolume;
    const INFORMERS: &'static [Kind] = &[Kind::PersistentVolume];
    const WORKERS: usize = 1;
    const MAX_RETRIES: Option<u32> = None;
    type Inputs = Arc<Object>;
    type Outcome = ();

    fn concerns(&mut self, _: Kind, change: &Change, _: &Caches, wake: &mut Wake<'_>) {
        if let Some(volume) = change.new.as_ref().filter(|volume| needs_sync(volume, VOLUME_FINALIZER)) {
            wake.key(volume.key());
        }
    }

    fn inputs(&mut self, key: &Key, caches: &Caches, _: View<'_>) -> Option<Arc<Object>> {
        let volume = caches.store(Kind::PersistentVolume).get(key)?;
        let waits = volume.meta().deleting() && phase(volume) == "Bound";
        (needs_sync(volume, VOLUME_FINALIZER) && !waits).then(|| volume.clone())
    }

    fn reconcile(&self, volume: &Arc<Object>, routine: &mut Routine<'_>) -> Step<()> {
        if !volume.meta().deleting() {
            return add_finalizer(volume, VOLUME_FINALIZER, routine);
        }
        drop_finalizer(volume, VOLUME_FINALIZER, routine)
    }
}

fn add_finalizer(object: &Object, finalizer: &str, routine: &mut Routine<'_>) -> Step<()> {
    let mut protected = object.clone();
    protected.meta_mut().finalizers = object.meta().finalizers.iter().cloned().chain([finalizer.into()]).collect();
    routine.call(|| Call::update(protected))??;
    Ok(())
}

fn drop_finalizer(object: &Arc<Object>, finalizer: &str, routine: &mut Routine<'_>) -> Step<()> {
    let patch = Patch::DropFinalizer { uid: object.meta().uid, finalizer: finalizer.into() };
    match routine.call(|| Call::patch(object.kind(), object.key(), patch))? {
        Err(status) if !status.is_not_found() => Err(Interrupt::from(status)),
        _ => Ok(()),
    }
}
