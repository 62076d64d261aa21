//! The status that a sync has generated, and the state of its way to the API server.

use std::net::Ipv4Addr;
use std::sync::Arc;

use kernel::out::RecordId;
use objects::{ContainerStatus, Phase, Pod};

use super::Resize;

/// A pod as its last sync saw it. Kubernetes: the status manager's versionedPodStatus.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct CachedStatus {
    /// The phase that the kubelet has decided. A terminal one is published only after the pod's termination.
    pub(crate) phase: Phase,
    pub(crate) init_containers: Arc<[ContainerStatus]>,
    pub(crate) containers: Arc<[ContainerStatus]>,
    pub(crate) ip: Option<Ipv4Addr>,
    pub(crate) has_sandbox: bool,
    pub(crate) restarts_all: bool,
    pub(crate) extras: Option<Box<Extras>>,
    pub(crate) generation: i64,
    pub(crate) progress: Progress,
}

/// The parts of a status that few pods have. They are boxed, because each pod has a worker with a cached status.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Extras {
    ephemeral_containers: Option<Arc<[ContainerStatus]>>,
    resize: Option<Box<Resize>>,
}

impl Extras {
    pub(crate) fn of(ephemeral: Option<Arc<[ContainerStatus]>>, resize: Option<Box<Resize>>) -> Option<Box<Self>> {
        (ephemeral.is_some() || resize.is_some()).then(|| Box::new(Extras { ephemeral_containers: ephemeral, resize }))
    }
}

/// How far the end of a pod had come when its status was generated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Progress {
    MayRun,
    /// No container runs or will run.
    Terminated,
    /// This is the last status, after which the object may be deleted. Kubernetes: podIsFinished.
    Finished,
}

impl CachedStatus {
    /// The status before the first sync: the one that the API server has.
    pub(crate) fn stored_in(pod: &Pod) -> Self {
        CachedStatus {
            phase: pod.status.phase,
            init_containers: pod.status.init_containers.clone(),
            containers: pod.status.containers.clone(),
            ip: pod.status.pod_ip,
            has_sandbox: false,
            restarts_all: false,
            extras: Extras::of(pod.status.ephemeral_containers.clone(), Resize::unfinished(pod)),
            generation: pod.meta.generation,
            progress: Progress::MayRun,
        }
    }

    pub(crate) fn ephemeral_containers(&self) -> Option<Arc<[ContainerStatus]>> {
        self.extras.as_ref()?.ephemeral_containers.clone()
    }

    pub(crate) fn resize(&self) -> Option<&Resize> {
        self.extras.as_ref()?.resize.as_deref()
    }

    pub(crate) fn set_resize(&mut self, resize: Option<Box<Resize>>) {
        self.extras = Extras::of(self.ephemeral_containers(), resize);
    }
}

/// The state of a pod's reports.
#[derive(Clone, Debug, Default)]
pub(crate) struct Reporting {
    /// Whether this kubelet has begun a report of the pod.
    pub(crate) has_begun: bool,
    /// The status of the report in progress.
    pub(crate) under_way: Option<Box<CachedStatus>>,
    /// Set if the status has changed during the report in progress: the cause of that change.
    pub(crate) again: Option<RecordId>,
    /// Whether the last status is stored.
    pub(crate) final_stored: bool,
    /// Whether the DELETE without grace was sent.
    pub(crate) deleted: bool,
    /// Whether it failed, so that the next report sends it again.
    pub(crate) delete_again: bool,
    /// Whether the pod is ready in the last status sent.
    pub(crate) ready: bool,
    /// The last version of the pod in which the API server had this kubelet's status.
    pub(crate) stored: u64,
}
