//! Removes the finalizer from pods whose Job was deleted or has finished, as they won't be counted any more.
//!
//! Models: kubernetes v1.36.2 pkg/controller/job/job_controller.go (syncOrphanPod, enqueueOrphanPod).

use std::sync::Arc;

use k8s_openapi::api::batch::v1::Job;

use super::TRACKING;
use crate::caches::Caches;
use crate::contract::{Controller, View, Wake};
use objects::{Key, Kind, Object, Pod};
use protocol::client::Agent;
use protocol::client::connection::Call;
use protocol::client::informer::Change;
use protocol::client::routine::{Interrupt, Routine, Step};
use protocol::request::Patch;

/// The worker of the Job controller for these pods.
#[derive(Clone, Copy, Debug)]
pub struct JobOrphans;

/// Whether a pod has the finalizer, and no sync of a Job will remove it.
fn orphan(pod: &Pod, caches: &Caches) -> bool {
    if !pod.meta.has_finalizer(TRACKING) {
        return false;
    }

    let Some(owner) = pod.meta.controller() else { return true };
    let is_over = |job| pod.meta.deleting() && super::finished(job) && !super::managed_elsewhere(job);
    &*owner.kind == "Job" && caches.owning::<Job>(&pod.meta.namespace, owner).is_none_or(is_over)
}

impl Controller for JobOrphans {
    const AGENT: Agent = Agent::JobController;
    const KIND: Kind = Kind::Pod;
    const INFORMERS: &'static [Kind] = &[Kind::Job, Kind::Pod];
    const WORKERS: usize = 1;
    const MAX_RETRIES: Option<u32> = None;
    type Inputs = Arc<Object>;
    type Outcome = ();

    fn concerns(&mut self, _: Kind, change: &Change, caches: &Caches, wake: &mut Wake<'_>) {
        match &**change.object() {
            Object::Pod(pod) if change.new.is_some() && orphan(pod, caches) => wake.key(pod.meta.key()),
            Object::Job(job) if change.new.is_none() => {
                for object in caches.pods().controlled_by(job.meta.uid) {
                    if object.meta().has_finalizer(TRACKING) {
                        wake.key(object.key());
                    }
                }
            }
            _ => {}
        }
    }

    fn inputs(&mut self, key: &Key, caches: &Caches, _: View<'_>) -> Option<Arc<Object>> {
        caches.pods().get(key).filter(|object| object.as_pod().is_some_and(|pod| orphan(pod, caches))).cloned()
    }

    fn reconcile(&self, pod: &Arc<Object>, routine: &mut Routine<'_>) -> Step<()> {
        let patch = Patch::DropFinalizer { uid: pod.meta().uid, finalizer: TRACKING.into() };
        match routine.call(|| Call::patch(Kind::Pod, pod.key(), patch))? {
            Err(status) if !status.is_not_found() => Err(Interrupt::from(status)),
            _ => Ok(()),
        }
    }
}
