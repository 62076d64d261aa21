//! The HorizontalPodAutoscaler controller: scales a target according to measured metrics.
//!
//! Reading order: this file (enqueuing, the inputs of a sync), `sync` (target, metrics, size, status), `metrics`
//! (evaluation of one metric), `custom` (the same for Pods, Object and External metrics), `replicas` (from measurements
//! to a number of replicas), `normalize` (stabilisation, scaling policies, bounds), `status` (conditions).
//!
//! A key is delayed by 15 s whenever it is enqueued, and enqueued again after each sync. A new or changed autoscaler is
//! therefore handled up to 15 s later, and errors need no back-off.
//!
//! Models: kubernetes v1.36.2 pkg/controller/podautoscaler/{horizontal,rate_limiters}.go.
//! Left out, with an error: scaling to zero, whose feature gate is off.

mod custom;
mod metrics;
pub mod normalize;
pub mod replicas;
mod status;
mod sync;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::autoscaling::v2::{CrossVersionObjectReference, HorizontalPodAutoscaler};
use k8s_openapi::api::core::v1::ReplicationController;

use self::normalize::History;
use self::sync::Sync;
use super::caches::{Caches, kind_named};
use super::contract::{Controller, View, Wake};
use super::scale::Target;
use kernel::{Duration, Instant};
use objects::selector::Selector;
use objects::{Key, Kind, Name, Object, ObjectReference, Resource, Text, labels};
use protocol::assumption::AssumptionReport;
use protocol::client::Agent;
use protocol::client::informer::Change;
use protocol::client::routine::{Effect, Interrupt, Routine, Step};
use protocol::custom_metrics::{CustomMetrics, Query};
use protocol::label_index::SelectorIndex;

/// Delay of a key; Kubernetes: --horizontal-pod-autoscaler-sync-period, 15 s.
const PERIOD: Duration = Duration::from_secs(15);

#[derive(Clone, Debug, Default)]
pub struct HorizontalPodAutoscalerController {
    histories: BTreeMap<Key, History>,
    pub(crate) custom_metrics: CustomMetrics,
    /// The autoscalers by the selectors of their targets, and the number of changes of workloads that this includes.
    targets: Option<(u64, SelectorIndex<Key>)>,
    /// The selectors of custom targets, which only their scale shows, by autoscaler and as of its last sync.
    custom_selectors: BTreeMap<Key, Selector>,
}

/// The inputs of a sync.
#[derive(Clone, Debug)]
pub struct Inputs {
    hpa: Resource<HorizontalPodAutoscaler>,
    about: ObjectReference,
    target: Target,
    /// The pods that the target's selector matches; for a custom target, all of the namespace.
    pods: Vec<Arc<Object>>,
    /// All autoscalers whose targets select these pods, including this one.
    autoscalers: Vec<String>,
    /// For each metric of the spec that comes from an adapter: the query, and its answer.
    custom: Vec<Option<(Query, Option<i64>)>>,
    /// The groups and versions of APIServices that are not available.
    unavailable: Arc<[objects::Name]>,
    history: History,
}

/// The result of a sync.
#[derive(Debug)]
pub struct Outcome {
    history: History,
    /// The error to report; empty if there is none.
    error: Text,
    custom_selector: Option<Selector>,
    assumptions: Vec<AssumptionReport>,
}

impl Controller for HorizontalPodAutoscalerController {
    const AGENT: Agent = Agent::HorizontalPodAutoscaler;
    const KIND: Kind = Kind::HorizontalPodAutoscaler;
    // Pods are read when a key is dequeued, 15 s after its autoscaler was seen, so their changes enqueue nothing.
    const INFORMERS: &'static [Kind] = &[Kind::HorizontalPodAutoscaler];
    const WORKERS: usize = 5;
    const MAX_RETRIES: Option<u32> = None;
    type Inputs = Inputs;
    type Outcome = Outcome;

    fn concerns(&mut self, _: Kind, change: &Change, _: &Caches, wake: &mut Wake<'_>) {
        if change.old.as_deref().and_then(target) != change.new.as_deref().and_then(target) {
            self.targets = None;
            self.custom_selectors.remove(&change.object().key());
        }
        if change.new.is_some() {
            wake.later(change.object().key(), PERIOD);
        }
    }

    fn inputs(&mut self, key: &Key, caches: &Caches, view: View<'_>) -> Option<Inputs> {
        let Some(object) = caches.store(Kind::HorizontalPodAutoscaler).get(key) else {
            self.histories.remove(key);
            return None;
        };
        let hpa = object.as_resource::<HorizontalPodAutoscaler>()?;
        let about = object.reference();

        let named = &hpa.api.spec.scale_target_ref;
        let api_version = named.api_version.as_deref().unwrap_or_default();
        let target = Target::find(api_version, &named.kind, Key::new(&key.namespace, &named.name), caches, view.setup);

        let selector = selector(object, &self.custom_selectors, caches);
        let pods = selector.map(|selector| caches.pods().selected(&key.namespace, &selector)).unwrap_or_default();
        let mut pods: Vec<Arc<Object>> = pods.into_iter().cloned().collect();
        let autoscalers = self.autoscalers(&key.namespace, &pods, caches);
        if matches!(&target, Target::Served(workload) if workload.is_custom()) {
            pods = caches.pods().in_namespace(&key.namespace).cloned().collect();
        }

        let history = self.histories.get(key).cloned().unwrap_or_default();
        let read = |metric| {
            let query = Query::of(&key.namespace, &hpa.api.spec.scale_target_ref, metric)?;
            let value = self.custom_metrics.read(&query, view.monotonic);
            Some((query, value))
        };
        let custom = hpa.api.spec.metrics.iter().flatten().map(read).collect();
        Some(Inputs {
            hpa: hpa.clone(),
            about,
            target,
            pods,
            autoscalers,
            custom,
            unavailable: caches.unavailable.clone(),
            history,
        })
    }

    fn reconcile(&self, inputs: &Inputs, routine: &mut Routine<'_>) -> Step<Outcome> {
        let mut sync = Sync::new(inputs);
        let error = match sync.run(routine) {
            Ok(error) => error.into(),
            Err(Interrupt::Waiting) => return Err(Interrupt::Waiting),
            Err(Interrupt::Failed(error) | Interrupt::Dropped(error)) => error,
        };
        routine.ask(|| Effect::RequeueAfter(PERIOD));
        let Sync { history, custom_selector, assumptions, .. } = sync;
        Ok(Outcome { history, error, custom_selector, assumptions })
    }

    fn complaint(outcome: &Outcome) -> Text {
        outcome.error.clone()
    }

    fn shortcuts(outcome: &Outcome) -> &[AssumptionReport] {
        &outcome.assumptions
    }

    fn reconciled(&mut self, key: &Key, outcome: Option<Outcome>, _: Instant) {
        let Some(outcome) = outcome else { return };
        self.histories.insert(key.clone(), outcome.history);

        if let Some(selector) = outcome.custom_selector.filter(|new| self.custom_selectors.get(key) != Some(new)) {
            self.custom_selectors.insert(key.clone(), selector);
            self.targets = None;
        }
    }
}

/// The selector of the pods of an autoscaler's target, as far as it is known without a request.
fn selector(hpa: &Object, custom: &BTreeMap<Key, Selector>, caches: &Caches) -> Option<Selector> {
    let target = target(hpa)?;
    let key = Key { namespace: hpa.meta().namespace.clone(), name: target.name.as_str().into() };
    match kind_named(target.api_version.as_deref().unwrap_or_default(), &target.kind, caches.served())? {
        Kind::Deployment => Some(caches.deployment(&key)?.spec.selector.compiled.clone()),
        Kind::ReplicaSet => Some(caches.replica_set(&key)?.spec.selector.compiled.clone()),
        Kind::StatefulSet => Some(caches.resource::<StatefulSet>(&key)?.compiled.selector.clone()),
        Kind::ReplicationController => {
            let spec = caches.resource::<ReplicationController>(&key)?.api.spec.as_ref()?;
            Some(Selector::from_labels(&labels::from_api(spec.selector.as_ref())))
        }
        _ => custom.get(&hpa.key()).cloned(),
    }
}

fn target(hpa: &Object) -> Option<&CrossVersionObjectReference> {
    Some(&hpa.as_resource::<HorizontalPodAutoscaler>()?.api.spec.scale_target_ref)
}

impl HorizontalPodAutoscalerController {
    /// The autoscalers whose targets select one of the pods.
    fn autoscalers(&mut self, namespace: &Name, pods: &[Arc<Object>], caches: &Caches) -> Vec<String> {
        let all = caches.store(Kind::HorizontalPodAutoscaler);
        let selector_of = |hpa: &Object| selector(hpa, &self.custom_selectors, caches);
        let kinds = [Kind::Deployment, Kind::ReplicaSet, Kind::StatefulSet, Kind::ReplicationController];
        let changes = kinds.into_iter().map(|kind| caches.store(kind).spec_changes()).sum::<u64>() + all.spec_changes();
        self.targets.take_if(|(included, _)| *included != changes);
        let (_, targets) = self.targets.get_or_insert_with(|| {
            let selectors: Vec<_> = all.iter().filter_map(|hpa| Some((hpa.key(), selector_of(hpa)?))).collect();
            (
                changes,
                SelectorIndex::of(selectors.iter().map(|(key, selector)| (key.clone(), &key.namespace, selector))),
            )
        });
        let mut labels: Vec<_> = pods.iter().map(|pod| &pod.meta().labels).collect();
        labels.dedup_by(|one, other| Arc::ptr_eq(one, other));
        let selects_pods = |key: &&Key| {
            let selector = all.get(key).filter(|_| key.namespace == *namespace).and_then(|hpa| selector_of(hpa));
            selector.is_some_and(|selector| labels.iter().any(|labels| selector.matches(labels)))
        };
        let candidates: BTreeSet<&Key> =
            labels.iter().flat_map(|labels| targets.candidates(namespace, labels)).collect();
        candidates.into_iter().filter(selects_pods).map(Key::to_string).collect()
    }
}
