//! A pod in the scheduler's cache or queue.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/framework/types.go (PodInfo), pkg/scheduler/util/utils.go (GetPodStartTime,
//! MoreImportantPod).

use std::sync::Arc;

use k8s_openapi::api::core::v1::PodResourceClaim;
use kernel::Instant;
use objects::condition::Condition;
use objects::devices::ClaimName;
use objects::labels::Labels;
use objects::meta::{Key, Name, Uid};
use objects::pod::{Pod, PodSpec};
use objects::pod_claims::{self, PodClaim};
use objects::pod_terms::PodTerms;

/// The fields of a pod that scheduling depends on. Shared and immutable.
#[derive(Clone, PartialEq, Debug)]
pub struct PodInfo {
    pub uid: Uid,
    pub key: Key,
    pub labels: Arc<Labels>,
    /// The spec with its precomputed terms.
    pub spec: Arc<PodSpec>,
    pub deleting: bool,
    /// Whether the scheduler preempts it.
    pub preempted: bool,
    /// When the kubelet acknowledged it.
    pub started: Option<Instant>,
    /// Kind and name of the controller that owns it.
    pub controller: Option<(Name, Name)>,
    /// `status.nominatedNodeName`.
    pub nominated: Option<Name>,
    /// The claims behind its `resourceClaims`; `None` if it has none.
    pub device_claims: Option<Arc<[ClaimName]>>,
}

fn name_device_claims(spec: &PodSpec, name: impl Fn(&PodResourceClaim) -> ClaimName) -> Option<Arc<[ClaimName]>> {
    let entries = spec.api.resource_claims.as_ref().filter(|entries| !entries.is_empty())?;
    Some(entries.iter().map(name).collect())
}

/// The condition of a preempted pod.
pub const DISRUPTION_TARGET: &str = "DisruptionTarget";
/// The reason of [`DISRUPTION_TARGET`].
pub const PREEMPTED: &str = "PreemptionByScheduler";

impl PodInfo {
    pub fn of(pod: &Pod) -> Arc<PodInfo> {
        let target = pod.condition(DISRUPTION_TARGET);
        let owner = pod.meta.controller();
        Arc::new(PodInfo {
            uid: pod.meta.uid,
            key: pod.meta.key(),
            labels: pod.meta.labels.clone(),
            spec: pod.counted_spec(),
            deleting: pod.meta.deleting(),
            preempted: target.is_some_and(|target: &Condition| target.holds() && *target.reason == *PREEMPTED),
            started: pod.status.start_time,
            controller: owner.map(|owner| (owner.kind.clone(), owner.name.clone())),
            nominated: pod.status.nominated.clone().filter(|node| !node.is_empty()),
            device_claims: name_device_claims(&pod.spec, |entry| ClaimName::of(pod, entry)),
        })
    }

    /// A pod with this spec and these labels only, for tests and measurements.
    pub fn plain(namespace: &str, name: &str, uid: u128, labels: Labels, spec: Arc<PodSpec>) -> PodInfo {
        PodInfo {
            uid: Uid(uid),
            key: Key::new(namespace, name),
            labels: Arc::new(labels),
            device_claims: name_device_claims(&spec, ClaimName::of_entry),
            spec,
            deleting: false,
            preempted: false,
            started: None,
            controller: None,
            nominated: None,
        }
    }

    pub fn terms(&self) -> &PodTerms {
        &self.spec.terms
    }

    pub fn namespace(&self) -> &Name {
        &self.key.namespace
    }

    pub(crate) fn has_claims(&self) -> bool {
        !self.terms().claims.is_empty() || self.terms().has_ephemeral_volumes
    }

    /// Its claims, including those of ephemeral volumes.
    pub(crate) fn claims(&self) -> impl Iterator<Item = PodClaim> {
        pod_claims::of_spec(&self.key.namespace, &self.key.name, &self.spec.api)
    }

    pub fn priority(&self) -> i32 {
        self.spec.terms.priority
    }

    /// Start time. Pods that haven't started sort after all others.
    pub fn start(&self) -> Instant {
        self.started.unwrap_or(Instant::NEVER)
    }

    /// Sorts more important pods first: by higher priority, then by earlier start.
    pub fn by_importance(a: &PodInfo, b: &PodInfo) -> std::cmp::Ordering {
        b.priority().cmp(&a.priority()).then(a.start().cmp(&b.start()))
    }

    /// Whether both versions count alike for scheduling; the owner and the nominated node are ignored.
    pub fn counts_like(&self, other: &PodInfo) -> bool {
        self.deleting == other.deleting
            && self.preempted == other.preempted
            && self.started == other.started
            && self.device_claims == other.device_claims
            && objects::pod::same(&self.labels, &other.labels)
            && objects::pod::same(&self.spec, &other.spec)
    }
}
