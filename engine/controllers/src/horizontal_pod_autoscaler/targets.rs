//! Which autoscalers a pod or a workload concerns, and the pods of each autoscaler. Most syncs find them unchanged.
//!
//! Models: kubernetes v1.36.2 pkg/controller/podautoscaler/horizontal.go (hpaSelectors). Upstream lists the pods at
//! each sync.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::api::autoscaling::v2::{CrossVersionObjectReference, HorizontalPodAutoscaler};

use super::replicas::{Ready, Stage};
use crate::caches::{Caches, kind_named};
use kernel::{Instant, Lookup};
use objects::selector::Selector;
use objects::{ConditionStatus, Key, KeyOf, Kind, Labels, Name, Object, ObjectMeta, Phase, Pod, PodSpec, labels};
use protocol::label_index::SelectorIndex;

/// The built-in kinds with a scale.
pub(super) const WORKLOADS: [Kind; 4] =
    [Kind::Deployment, Kind::ReplicaSet, Kind::StatefulSet, Kind::ReplicationController];

/// The targets of all autoscalers. It holds until a target or its selector changes.
#[derive(Clone, Debug)]
pub(super) struct Targets {
    /// By autoscaler, as far as they are known without a request.
    selectors: Lookup<Key, Selector>,
    by_selector: SelectorIndex<Key>,
    /// By the key of the target, whatever its kind.
    by_name: Lookup<Key, Vec<Key>>,
}

/// The pods of an autoscaler. It holds until one of them changes.
#[derive(Debug)]
pub(super) struct Selection {
    /// In key order.
    pub pods: Vec<Member>,
    /// All autoscalers whose targets select one of them.
    pub autoscalers: Vec<String>,
    /// The selector that the target's scale should have, as text and parsed from that.
    pub selector: Option<(String, Selector)>,
}

/// What a sync reads of a pod.
#[derive(Debug)]
pub(super) struct Member {
    pub name: Name,
    pub labels: Arc<Labels>,
    pub spec: Arc<PodSpec>,
    pub stage: Stage,
    pub started: Option<Instant>,
    pub ready: Option<Ready>,
    pub is_running_and_ready: bool,
}

impl Targets {
    /// `custom` are the selectors of custom targets, by autoscaler.
    pub fn of(caches: &Caches, custom: &BTreeMap<Key, Selector>) -> Self {
        let mut selectors = Lookup::<Key, Selector>::default();
        let mut by_name = Lookup::<Key, Vec<Key>>::default();
        for hpa in caches.store(Kind::HorizontalPodAutoscaler).iter() {
            let Some(named) = target(hpa) else { continue };
            let key = Key { namespace: hpa.meta().namespace.clone(), name: named.name.as_str().into() };
            let kind = kind_named(
                named.api_version.as_deref().unwrap_or_default(),
                Kind::respell(&named.kind),
                caches.served(),
            );
            let found = match kind {
                Some(kind) if WORKLOADS.contains(&kind) => caches.store(kind).get(&key).and_then(|it| selector(it)),
                Some(_) => custom.get(&hpa.key()).cloned(),
                None => None,
            };

            selectors.extend(found.map(|selector| (hpa.key(), selector)));
            by_name.entry(key).or_default().push(hpa.key());
        }

        let by_selector = SelectorIndex::of(selectors.iter().map(|(key, it)| (key.clone(), &key.namespace, it)));
        Targets { selectors, by_selector, by_name }
    }

    /// The autoscalers whose targets select a pod.
    pub fn of_pod<'a>(&'a self, pod: &'a ObjectMeta) -> impl Iterator<Item = &'a Key> {
        let candidates = self.by_selector.candidates(&pod.namespace, &pod.labels).into_iter();
        candidates.filter(|key| key.namespace == pod.namespace && self.selectors[*key].matches(&pod.labels))
    }

    /// The autoscalers whose targets have the name of this object.
    pub fn of_workload(&self, workload: &ObjectMeta) -> &[Key] {
        self.by_name.get(&KeyOf::from(workload)).map_or(&[], Vec::as_slice)
    }

    pub fn selection(&self, hpa: &Key, caches: &Caches) -> Selection {
        let selector = self.selectors.get(hpa);
        let pods = selector.map(|selector| caches.pods().selected(&hpa.namespace, selector)).unwrap_or_default();

        let mut unlike: Vec<&ObjectMeta> = pods.iter().map(|pod| pod.meta()).collect();
        unlike.dedup_by(|one, other| Arc::ptr_eq(&one.labels, &other.labels));
        let autoscalers: BTreeSet<&Key> = unlike.into_iter().flat_map(|pod| self.of_pod(pod)).collect();

        let text = selector.map(Selector::to_string);
        let parsed = text.as_ref().and_then(|text| text.parse().ok());
        Selection {
            pods: pods.iter().filter_map(|pod| pod.as_pod()).map(Member::of).collect(),
            autoscalers: autoscalers.into_iter().map(Key::to_string).collect(),
            selector: text.zip(parsed),
        }
    }
}

impl Member {
    pub fn of(pod: &Pod) -> Self {
        let stage = match pod.status.phase {
            _ if pod.meta.deleting() => Stage::Leaving,
            Phase::Failed => Stage::Leaving,
            Phase::Pending => Stage::Pending,
            _ => Stage::Running,
        };
        // Truncated to whole seconds, like timestamps of the API and of measurements.
        let ready = pod.condition("Ready").map(|condition| Ready {
            is_false: condition.status == ConditionStatus::False,
            since: condition.transition.whole_second(),
        });

        Member {
            name: pod.meta.name.clone(),
            labels: pod.meta.labels.clone(),
            spec: pod.spec.clone(),
            stage,
            started: pod.status.start_time.map(Instant::whole_second),
            ready,
            is_running_and_ready: pod.status.phase == Phase::Running && pod.ready(),
        }
    }
}

pub(super) fn target(hpa: &Object) -> Option<&CrossVersionObjectReference> {
    Some(&hpa.as_resource::<HorizontalPodAutoscaler>()?.api.spec.scale_target_ref)
}

/// The selector of one of [`WORKLOADS`].
pub(super) fn selector(workload: &Object) -> Option<Selector> {
    match workload {
        Object::Deployment(it) => Some(it.spec.selector.compiled.clone()),
        Object::ReplicaSet(it) => Some(it.spec.selector.compiled.clone()),
        Object::StatefulSet(it) => Some(it.compiled.selector.clone()),
        Object::ReplicationController(it) => {
            Some(Selector::from_labels(&labels::from_api(it.api.spec.as_ref()?.selector.as_ref())))
        }
        _ => None,
    }
}
