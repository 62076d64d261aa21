//! Pods: a shared spec and a compact status.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/api/core/v1/types.go (PodSpec, PodStatus), pkg/api/v1/pod/util.go.
//! Left out, in the limits as "IPv6": host IPs other than the first.
//! Left out, in the limits as "a pod without `spec.resources`": its sums in the status.

pub mod sizes;

use std::net::Ipv4Addr;
use std::sync::{Arc, OnceLock};

use k8s_openapi::api::core::v1 as api;
use k8s_openapi::apimachinery::pkg::apis::meta::v1 as meta;

use super::condition::{self, Condition};
use super::labels::Labels;
pub use super::meta::same;
use super::meta::{Name, ObjectMeta};
use super::pod_terms::PodTerms;
use super::text::Text;
use kernel::{Duration, Instant};

/// A pod spec as the API has it, with precomputed values for the hot paths.
#[derive(Clone, Debug)]
pub struct PodSpec {
    /// The user's spec after defaulting (and, for a pod, admission).
    pub api: api::PodSpec,
    /// Requests, tolerations, affinity, …, compiled.
    pub terms: PodTerms,
    /// Whether it is valid for a pod; computed for the first pod that a controller makes with it.
    pub valid: OnceLock<bool>,
}

impl PodSpec {
    pub fn new(mut api: api::PodSpec) -> Arc<Self> {
        // A vector of one has room for four, and each of these takes kilobytes.
        api.containers.shrink_to_fit();
        api.init_containers.iter_mut().for_each(Vec::shrink_to_fit);
        api.volumes.iter_mut().for_each(Vec::shrink_to_fit);
        let terms = PodTerms::of(&api);
        Arc::new(PodSpec { api, terms, valid: OnceLock::new() })
    }
}

impl PodSpec {
    /// Whether admission added a volume with the service account's token.
    pub fn mounts_token(&self) -> bool {
        let named = |name: &str| name.strip_prefix(TOKEN_VOLUME).is_some_and(|end| end == TOKEN_PLACEHOLDER);
        self.api.volumes.iter().flatten().any(|volume| named(&volume.name))
    }
}

impl PartialEq for PodSpec {
    fn eq(&self, other: &Self) -> bool {
        // Most compared pods share their spec.
        std::ptr::eq(self, other) || self.api == other.api
    }
}

/// In shared specs, replaces the random suffix of the token volume's name, which differs per pod. (Random suffixes
/// never contain a zero.)
pub const TOKEN_PLACEHOLDER: &str = "00000";
/// Prefix of the token volume's name.
const TOKEN_VOLUME: &str = "kube-api-access-";

/// The name of the token volume with this suffix.
pub fn token_volume(end: &str) -> String {
    format!("{TOKEN_VOLUME}{end}")
}

/// The pod template of a controller.
#[derive(Clone, Debug)]
pub struct PodTemplate {
    pub labels: Arc<Labels>,
    pub annotations: Arc<Labels>,
    /// Its metadata without labels and annotations; `None` if there is nothing else.
    pub other_meta: Option<Arc<meta::ObjectMeta>>,
    /// The user's spec after defaulting.
    pub spec: Arc<PodSpec>,
    /// The spec after admission, computed once for all pods of the template.
    pub admitted: Arc<PodSpec>,
}

impl PartialEq for PodTemplate {
    fn eq(&self, other: &Self) -> bool {
        self.labels == other.labels
            && self.annotations == other.annotations
            && self.other_meta == other.other_meta
            && same(&self.spec, &other.spec)
    }
}

impl PodTemplate {
    /// The finalizers of pods created from it.
    pub fn finalizers(&self) -> Arc<[Name]> {
        let given = self.other_meta.iter().flat_map(|meta| meta.finalizers.iter().flatten());
        given.map(|name| Name::from(name.as_str())).collect()
    }
}

#[derive(Clone, PartialEq, Debug)]
pub struct Pod {
    pub meta: ObjectMeta,
    /// Shared with all pods of the template.
    pub spec: Arc<PodSpec>,
    /// `spec.nodeName`; `None` before the pod is bound.
    pub node: Option<Name>,
    /// The random suffix of the token volume's name.
    pub token: Option<Name>,
    pub status: PodStatus,
}

/// `status.phase`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Hash)]
#[allow(missing_docs)]
pub enum Phase {
    #[default]
    Pending,
    Running,
    Succeeded,
    Failed,
    Unknown,
}

impl Phase {
    pub fn as_str(self) -> &'static str {
        match self {
            Phase::Pending => "Pending",
            Phase::Running => "Running",
            Phase::Succeeded => "Succeeded",
            Phase::Failed => "Failed",
            Phase::Unknown => "Unknown",
        }
    }

    /// Whether the pod has finished for good: `Succeeded` or `Failed`.
    pub fn terminal(self) -> bool {
        matches!(self, Phase::Succeeded | Phase::Failed)
    }
}

/// The pod's status, reported by the kubelet and the scheduler.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct PodStatus {
    pub phase: Phase,
    /// In the order in which the API shows them.
    pub conditions: Vec<Condition>,
    /// Machine-readable reason for the phase; empty for none.
    pub reason: Text,
    /// Human-readable message for the phase; empty for none.
    pub message: Text,
    pub host_ip: Option<Ipv4Addr>,
    pub pod_ip: Option<Ipv4Addr>,
    /// When the kubelet acknowledged the pod.
    pub start_time: Option<Instant>,
    pub init_containers: Arc<[ContainerStatus]>,
    pub containers: Arc<[ContainerStatus]>,
    /// `None` for pods without any, which are nearly all.
    pub ephemeral_containers: Option<Arc<[ContainerStatus]>>,
    /// `observedGeneration`; 0 for none.
    pub observed_generation: i64,
    /// `nominatedNodeName`.
    pub nominated: Option<Name>,
    /// The resources of the containers, if they are not those of the spec.
    pub sizes: Option<Arc<sizes::Sizes>>,
}

#[derive(Clone, PartialEq, Debug)]
pub struct ContainerStatus {
    pub name: Name,
    /// Image reference as reported by the runtime.
    pub image: Name,
    /// Image digest; empty before the container exists.
    pub image_id: Text,
    /// The container id of the runtime; `None` before the container exists.
    pub container_id: Option<u64>,
    pub state: ContainerState,
    /// `lastState`: the state before the last restart.
    pub last: Option<ContainerState>,
    pub ready: bool,
    /// Whether the startup probe has succeeded.
    pub started: bool,
    pub restarts: i32,
    /// The user of its first process; `None` before the container exists.
    pub user: Option<Arc<api::LinuxContainerUser>>,
}

#[derive(Clone, PartialEq, Debug)]
#[allow(missing_docs)]
pub enum ContainerState {
    Waiting { reason: Text, message: Text },
    Running { started: Instant },
    Terminated { exit_code: i32, reason: Text, message: Text, started: Instant, finished: Instant, container_id: u64 },
}

/// A container that ran this long restarts without back-off.
pub const CRASH_LOOP_FORGOTTEN: Duration = Duration::from_secs(600);

impl Pod {
    /// Finds a condition by its type.
    #[inline]
    pub fn condition(&self, kind: &str) -> Option<&Condition> {
        condition::find(&self.status.conditions, kind)
    }

    /// Whether the `Ready` condition is true.
    #[inline]
    pub fn ready(&self) -> bool {
        // A kubelet reports it third, and each condition that is read may be a cache miss.
        let third = self.status.conditions.get(2).filter(|condition| &*condition.kind == "Ready");
        third.or_else(|| self.condition("Ready")).is_some_and(Condition::holds)
    }

    /// Whether a container of the pod waits in a crash loop. For the first minute of a back-off, its status usually
    /// shows the exit and not `CrashLoopBackOff`. Only the first exit after ten quiet minutes has no back-off.
    pub fn is_in_crash_loop(&self, container: &ContainerStatus) -> bool {
        match (&container.state, &container.last) {
            (ContainerState::Waiting { reason, .. }, _) => &**reason == "CrashLoopBackOff",
            (
                ContainerState::Terminated { exit_code, finished, .. },
                Some(ContainerState::Terminated { finished: before, .. }),
            ) => {
                let restarts = match self.spec.api.restart_policy.as_deref() {
                    Some("Never") => false,
                    Some("OnFailure") => *exit_code != 0,
                    _ => *exit_code != 0 || self.status.containers.iter().any(|it| it.name == container.name),
                };
                restarts && self.active() && finished.since(*before) < CRASH_LOOP_FORGOTTEN
            }
            _ => false,
        }
    }

    /// Whether the pod is neither finished nor being deleted.
    pub fn active(&self) -> bool {
        !self.status.phase.terminal() && !self.meta.deleting()
    }

    /// Whether the pod has been ready for `min_ready` at `now`. Upstream: podutil.IsPodAvailable.
    pub fn available(&self, min_ready: Duration, now: Instant) -> bool {
        self.condition("Ready")
            .is_some_and(|ready| ready.holds() && (min_ready == Duration::ZERO || ready.transition + min_ready <= now))
    }

    /// Sum over all containers.
    pub fn restarts(&self) -> i32 {
        self.status.containers.iter().map(|container| container.restarts).fold(0, i32::saturating_add)
    }

    pub fn priority(&self) -> i32 {
        self.spec.api.priority.unwrap_or(0)
    }
}
