//! A container of a pod, across its restarts.

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::api::core::v1 as api;
use objects::text::common;

use super::{ContainerRun, Log, Probes, UNKNOWN_EXIT, exit_reason};
use kernel::{Duration, Instant};
use objects::ephemeral::as_container;
use objects::{ContainerState, Name, ObjectMeta, Pod, Text, pod_terms};

/// The reason in the status of a container that is removed because all of its pod restart.
pub(crate) const REMOVED: &str = "RestartingAllContainers";

#[derive(Clone, Debug)]
pub(crate) struct Container {
    pub(crate) name: Name,
    pub(crate) image: Name,
    /// The image of its last run, while it waits for the next. The status shows this one until then.
    pub(crate) last_image: Option<Name>,
    pub(crate) run: Run,
    /// Number of restarts.
    pub(crate) restarts: i32,
    /// Whether the last of them has not led to a new container yet. The status counts only those that have.
    pub(crate) is_restarting: bool,
    /// The last state before the present one.
    pub(crate) last: Option<ContainerState>,
    /// The one before that, which is `lastState` while the status still shows `last` as the state.
    pub(crate) before_last: Option<Box<ContainerState>>,
    /// Whether it is a restartable init container.
    pub(crate) sidecar: bool,
    pub(crate) crashes: Crashes,
    pub(crate) program: ContainerRun,
    pub(crate) probes: Option<Box<Probes>>,
    /// The user of its last start.
    pub(crate) user: Option<Arc<api::LinuxContainerUser>>,
    /// The output of its previous run.
    pub(crate) earlier: Option<Box<Log>>,
}

/// The state of a container.
#[derive(Clone, Debug)]
pub(crate) enum Run {
    Waiting { reason: Text, message: Text },
    Running { started: Instant, id: u64, ready: bool },
    Ended { exit_code: i32, oom: bool, started: Instant, finished: Instant, id: u64 },
}

impl Container {
    pub(crate) fn of(spec: &api::Container) -> Self {
        let run = Run::Waiting { reason: Text::default(), message: Text::default() };
        let (name, image) = (common(&spec.name), common(spec.image.as_deref().unwrap_or("")));
        let sidecar = pod_terms::requests::is_sidecar(spec);
        Container {
            name,
            image,
            last_image: None,
            run,
            restarts: 0,
            is_restarting: false,
            last: None,
            before_last: None,
            sidecar,
            crashes: Crashes::default(),
            program: ContainerRun::default(),
            probes: Probes::of(spec),
            user: None,
            earlier: None,
        }
    }

    /// Whether the next init container can start.
    pub(crate) fn passed(&self) -> bool {
        match self.run {
            Run::Ended { exit_code, .. } => exit_code == 0 && !self.sidecar,
            Run::Running { .. } => self.sidecar && self.program.up,
            Run::Waiting { .. } => false,
        }
    }

    /// Its state in the API, if it has ended.
    pub(crate) fn terminated(&self) -> Option<ContainerState> {
        let Run::Ended { exit_code, oom, started, finished, id } = self.run else { return None };
        let message = self.program.message.clone();
        // A program may also choose this code itself.
        let is_unobserved = exit_code == UNKNOWN_EXIT && self.program.ending.is_none();
        let reason = if is_unobserved { "Unknown" } else { exit_reason(exit_code, oom, &message) }.into();
        Some(ContainerState::Terminated { exit_code, reason, message, started, finished, container_id: id })
    }

    /// Lets it wait for its restart, if it has ended; returns whether it had.
    pub(crate) fn await_restart(&mut self) -> bool {
        let Some(end) = self.terminated() else { return false };
        let (reason, message) = match &end {
            _ if self.program.hook_failed => ("PostStartHookError", "PostStartHook failed".into()),
            ContainerState::Terminated { reason, message, .. } if &**reason == "StartError" => {
                ("RunContainerError", message.clone())
            }
            _ => ("", Text::default()),
        };
        self.before_last = self.last.replace(end).map(Box::new);
        self.run = Run::Waiting { reason: reason.into(), message };
        true
    }

    /// The code of its last exit, unless it runs.
    pub(crate) fn exit_code(&self) -> Option<i32> {
        match (&self.run, &self.last) {
            (Run::Ended { exit_code, .. }, _)
            | (Run::Waiting { .. }, Some(ContainerState::Terminated { exit_code, .. })) => Some(*exit_code),
            _ => None,
        }
    }

    /// Whether its last restart was one of all containers.
    pub(crate) fn was_removed(&self) -> bool {
        matches!(&self.last, Some(ContainerState::Terminated { reason, .. }) if &**reason == REMOVED)
    }

    pub(crate) fn ready(&self) -> bool {
        matches!(self.run, Run::Running { ready: true, .. })
    }
}

#[derive(Clone, Debug)]
pub(crate) struct EphemeralContainer {
    pub(crate) container: Container,
    pub(crate) spec: api::Container,
    /// The container whose processes it shares; may be empty.
    pub(crate) target: Name,
    /// The pod's metadata with those annotations for programs that name this container.
    pub(crate) meta: ObjectMeta,
}

impl EphemeralContainer {
    fn of(pod: &Pod, spec: &api::EphemeralContainer) -> Self {
        let target = spec.target_container_name.as_deref().unwrap_or_default().into();
        let spec = as_container(spec);
        let own = format!(".{}", spec.name);
        let annotations = pod.meta.annotations.iter().filter(|(key, _)| key.ends_with(&own));
        let annotations: BTreeMap<Name, Name> = annotations.map(|(key, value)| (key.clone(), value.clone())).collect();
        let meta = ObjectMeta { annotations: Arc::new(annotations.into_iter().collect()), ..pod.meta.clone() };
        EphemeralContainer { container: Container::of(&spec), spec, target, meta }
    }

    /// All of a pod.
    pub(crate) fn all(pod: &Pod) -> Vec<Self> {
        let specs = pod.spec.api.ephemeral_containers.iter().flatten();
        specs.map(|spec| EphemeralContainer::of(pod, spec)).collect()
    }
}

/// The restart back-off of a container.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Crashes {
    /// The next wait; zero if it has not ended lately.
    pub(crate) wait: Duration,
    /// Time of the last increase.
    pub(crate) grew: Instant,
    /// Whether the container is in back-off.
    pub(crate) waits: bool,
    /// When the kubelet looks again whether the back-off is over. Earlier timers do not count.
    pub(crate) next_look: Instant,
}

impl Crashes {
    /// The back-off for another image or other resources, or with a new kubelet, which only has it in memory.
    pub(crate) fn forgotten(self) -> Self {
        Crashes { waits: self.waits, ..Crashes::default() }
    }
}
