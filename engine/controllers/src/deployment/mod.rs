//! The Deployment controller: manages one ReplicaSet per template and scales them during a rollout.
//!
//! Reading order: this file (which changes concern a Deployment, the inputs of a sync, its steps), `sync` (finding and
//! creating the new ReplicaSet, scaling, clean-up), `rolling`, `recreate` and `promoting` (the strategies), `status`,
//! and the pure functions: `arithmetic`, `progress`, `revision`.
//!
//! A sync makes the same requests as upstream, including conflicts with its own writes: creating a ReplicaSet updates
//! the Deployment's status, so the last write of the sync, based on the older version, fails, and the key is retried.
//!
//! Models: kubernetes v1.36.2 pkg/controller/deployment/{deployment_controller,sync,rolling,recreate,progress}.go.
//! Left out, with the assumption `field`: the deprecated rollback annotation (kubectl performs rollbacks itself).

pub mod arithmetic;
pub mod progress;
mod promoting;
mod recreate;
pub mod revision;
mod rolling;
mod status;
pub(super) mod sync;

use std::sync::Arc;

use self::sync::{Syncing, fresh_set, same_template};
use super::caches::Caches;
use super::contract::{Controller, View, Wake};
use super::ownership::{self, Claim};
use kernel::Instant;
use kernel::sort::SharedSort;
use objects::event::EventType;
use objects::workload::Strategy;
use objects::{Deployment, Key, Kind, Name, Object, Pod, ReplicaSet, Uid};
use protocol::client::Agent;
use protocol::client::informer::Change;
use protocol::client::routine::{Routine, Step};

#[derive(Clone, Copy, Debug)]
pub struct DeploymentController;

/// The inputs of a sync.
#[derive(Clone, Debug)]
pub struct Inputs {
    deployment: Arc<Deployment>,
    /// Its ReplicaSets, and those to adopt or release, oldest first.
    sets: Vec<(Arc<Object>, Claim)>,
    /// The ReplicaSet to create, if none has the current template.
    fresh: Option<Arc<Fresh>>,
    /// For the strategy Recreate: uids of ReplicaSets with pods that have not terminated.
    with_pods: Vec<Uid>,
    /// The ReplicaSets with the current template. Those of a saved cluster take long to compare.
    current: Vec<Uid>,
}

/// A ReplicaSet to create.
#[derive(Clone, Debug)]
struct Fresh {
    /// The new ReplicaSet, with 0 replicas.
    set: ReplicaSet,
    /// An existing ReplicaSet with the same name, whatever its owner.
    namesake: Option<ReplicaSet>,
}

impl Controller for DeploymentController {
    const AGENT: Agent = Agent::DeploymentController;
    const KIND: Kind = Kind::Deployment;
    const INFORMERS: &'static [Kind] = &[Kind::Deployment, Kind::ReplicaSet, Kind::Pod];
    const WORKERS: usize = 5;
    const MAX_RETRIES: Option<u32> = Some(15);
    type Inputs = Inputs;
    type Outcome = ();

    fn concerns(&mut self, _kind: Kind, change: &Change, caches: &Caches, wake: &mut Wake<'_>) {
        match &**change.object() {
            Object::Deployment(deployment) => wake.key(deployment.meta.key()),
            Object::ReplicaSet(set) => {
                let old = change.old.as_ref().and_then(|old| old.as_replica_set());
                replica_set_changed(old, set, change.new.is_some(), caches, wake);
            }
            Object::Pod(pod) if change.new.is_none() => pod_deleted(pod, caches, wake),
            _ => {}
        }
    }

    fn inputs(&mut self, key: &Key, caches: &Caches, _view: View<'_>) -> Option<Inputs> {
        let deployment = caches.deployment(key)?;
        let meta = &deployment.meta;
        let mut sets: Vec<(Arc<Object>, Claim)> = caches
            .replica_sets()
            .controlled_by(meta.uid)
            .chain(caches.replica_sets().controlled_by(Uid::default()))
            .map(|set| {
                let matches = |labels: &_| deployment.spec.selector.compiled.matches(labels);
                (set.clone(), ownership::claim(meta, set.meta(), matches))
            })
            .filter(|(_, claim)| *claim != Claim::None)
            .collect();
        sets.shared_sort_by_key(|(set, _)| (whole_seconds(set.meta().created), set.meta().name.clone()));
        let kept =
            sets.iter().filter(|(_, claim)| *claim != Claim::Release).filter_map(|(set, _)| set.as_replica_set());
        let current: Vec<Uid> = kept.filter(|set| same_template(deployment, set)).map(|set| set.meta.uid).collect();
        let fresh = current.is_empty().then(|| {
            let set = fresh_set(deployment);
            let namesake = caches.replica_set(&set.meta.key()).cloned();
            Arc::new(Fresh { set, namesake })
        });
        let with_pods = match deployment.spec.strategy {
            Strategy::Recreate => sets_with_pods(&sets, caches),
            Strategy::RollingUpdate { .. } => Vec::new(),
        };
        Some(Inputs { deployment: Arc::new(deployment.clone()), sets, fresh, with_pods, current })
    }

    /// While pods are missing long after a rollout, upstream checks ten times a second for a deadline that no longer
    /// applies.
    fn rechecks_in_vain(inputs: &Inputs) -> bool {
        let deployment = &inputs.deployment;
        let progressing = deployment.condition(status::PROGRESSING);
        let has_ended = progressing.is_some_and(|it| &*it.reason == progress::NEW_REPLICA_SET_AVAILABLE);

        has_ended && inputs.fresh.is_none() && deployment.status.replicas == deployment.status.updated
    }

    fn reconcile(&self, inputs: &Inputs, routine: &mut Routine<'_>) -> Step<()> {
        let deployment = &inputs.deployment;
        if deployment.spec.selector.compiled.is_empty() && selects_everything(deployment) {
            return selecting_all(deployment, routine);
        }
        let claims = inputs.sets.iter().map(|(set, claim)| (set, *claim));
        let owned = ownership::carry_out(Kind::Deployment, &deployment.meta, claims, routine)?;
        let mut sync = Syncing::new(inputs, &owned);
        if deployment.meta.deleting() {
            return sync.status_only(routine);
        }
        sync.check_paused(routine)?;
        if !deployment.spec.paused
            && let Some(promotion) = sync.read_promotion()
        {
            return sync.promote(&promotion, routine);
        }
        if deployment.spec.paused || sync.is_scaling_event(routine)? {
            return sync.scale_only(routine);
        }
        match deployment.spec.strategy {
            Strategy::Recreate => sync.recreate(routine),
            Strategy::RollingUpdate { .. } => sync.roll(routine),
        }
    }
}

/// Kubernetes: addReplicaSet, updateReplicaSet, deleteReplicaSet.
fn replica_set_changed(old: Option<&ReplicaSet>, set: &ReplicaSet, there: bool, caches: &Caches, wake: &mut Wake<'_>) {
    let owner_of = |set: &ReplicaSet| {
        let owner = set.meta.controller()?;
        caches.owning_deployment(&set.meta.namespace, owner).map(|deployment| deployment.meta.key())
    };
    if there
        && let Some(old) = old
        && old.meta.controller() != set.meta.controller()
        && let Some(key) = owner_of(old)
    {
        wake.key(key);
    }
    if set.meta.controller().is_some() {
        if let Some(key) = owner_of(set) {
            wake.key(key);
        }
        return;
    }
    let news = old.is_none_or(|old| old.meta.labels != set.meta.labels || old.meta.controller().is_some());
    if there && news && !set.meta.deleting() {
        for object in caches.deployments().in_namespace(&set.meta.namespace) {
            let Some(deployment) = object.as_deployment() else { continue };
            if deployment.spec.selector.compiled.matches(&set.meta.labels) {
                wake.key(deployment.meta.key());
            }
        }
    }
}

/// Under Recreate, the deletion of the last old pod continues the rollout. Kubernetes: deletePod.
fn pod_deleted(pod: &Pod, caches: &Caches, wake: &mut Wake<'_>) {
    let namespace: &Name = &pod.meta.namespace;
    let deployment = pod
        .meta
        .controller()
        .and_then(|owner| caches.owning_replica_set(namespace, owner))
        .and_then(|set| caches.owning_deployment(namespace, set.meta.controller()?));
    let Some(deployment) = deployment.filter(|deployment| deployment.spec.strategy == Strategy::Recreate) else {
        return;
    };
    let mut sets = caches.replica_sets().controlled_by(deployment.meta.uid);
    if sets.all(|set| caches.pods().controlled_by(set.meta().uid).next().is_none()) {
        wake.key(deployment.meta.key());
    }
}

/// ReplicaSets with pods that have not terminated.
fn sets_with_pods(sets: &[(Arc<Object>, Claim)], caches: &Caches) -> Vec<Uid> {
    let runs = |object: &Arc<Object>| object.as_pod().is_some_and(|pod| !pod.status.phase.terminal());
    let uids = sets.iter().map(|(set, _)| set.meta().uid);
    uids.filter(|uid| caches.pods().controlled_by(*uid).any(runs)).collect()
}

fn selects_everything(deployment: &Deployment) -> bool {
    let selector = &deployment.spec.selector.api;
    selector.match_labels.as_ref().is_none_or(|labels| labels.is_empty())
        && selector.match_expressions.as_ref().is_none_or(|expressions| expressions.is_empty())
}

/// Records a warning for a Deployment that selects all pods. It is not reconciled.
fn selecting_all(deployment: &Arc<Deployment>, routine: &mut Routine<'_>) -> Step<()> {
    let about = Object::Deployment((**deployment).clone()).reference();
    routine.event(&about, EventType::Warning, "SelectingAll", || {
        "This deployment is selecting all pods. A non-empty selector is required.".to_owned()
    });
    if deployment.status.observed_generation < deployment.meta.generation {
        let mut seen = (**deployment).clone();
        seen.status.observed_generation = seen.meta.generation;
        // Upstream ignores the outcome.
        let _ = routine.call(|| protocol::client::connection::Call::update_status(Object::Deployment(seen)))?;
    }
    Ok(())
}

/// Truncates to whole seconds, the precision of the API's timestamps.
pub(crate) fn whole_seconds(at: Instant) -> Instant {
    at.whole_second()
}
