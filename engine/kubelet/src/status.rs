//! A pod's status: as a sync generates it, and as a report publishes it.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/kubelet_pods.go (generateAPIPodStatus), status/generate.go,
//! status/status_manager.go (mergePodStatus, TerminatePod). The phase is decided in `phase`.

use std::net::Ipv4Addr;
use std::sync::Arc;

use super::state::{CachedStatus, Extras, KILLED, PodWorker, Progress, Run, Stage};
use super::{Context, phase, pod_of, resize, static_pods};
use kernel::Instant;
use objects::text::common;
use objects::{Condition, ContainerState, ContainerStatus, Phase, Pod, PodStatus, Text, condition};
use protocol::kubelet::full_image_name;

/// Reason and message of a pod whose `activeDeadlineSeconds` have passed.
pub(super) const DEADLINE_EXCEEDED: (&str, &str) =
    ("DeadlineExceeded", "Pod was active on the node longer than the specified deadline");

thread_local! {
    static NOT_STARTED_YET: kernel::sharing::OfThread<[ContainerStatus], 256> = Default::default();
}

/// The status of the pod as the kubelet now knows it. Kubernetes: generateAPIPodStatus.
pub(super) fn generate(worker: &PodWorker, node_ip: Ipv4Addr) -> CachedStatus {
    let pod = worker.pod();
    // Versions share the statuses that have not changed.
    let share = |numbers: std::ops::Range<usize>, before: &Arc<[ContainerStatus]>| {
        if numbers.is_empty() && before.is_empty() {
            return before.clone();
        }
        let now = statuses(worker, numbers);
        match &*now {
            _ if now == *before => before.clone(),
            // The same in all pods of a template.
            [first, ..] if now.iter().all(|status| status.container_id.is_none()) => {
                NOT_STARTED_YET.with(|recent| recent.get_or((&first.name, &first.image), &now, || now.clone()))
            }
            _ => now,
        }
    };
    let first_regular = worker.init_containers.len();
    let first_ephemeral = worker.first_ephemeral();
    let ephemeral = first_ephemeral..first_ephemeral + worker.ephemeral.len();
    CachedStatus {
        phase: phase::of(worker),
        init_containers: share(0..first_regular, &worker.status.init_containers),
        containers: share(first_regular..first_ephemeral, &worker.status.containers),
        // The node's address is known before there is a sandbox.
        ip: worker.ip.or((pod.spec.api.host_network == Some(true)).then_some(node_ip)),
        has_sandbox: worker.sandbox,
        restarts_all: worker.restarts_all(),
        extras: Extras::of((!ephemeral.is_empty()).then(|| statuses(worker, ephemeral)), worker.resize.clone()),
        generation: pod.meta.generation,
        progress: if worker.stage == Stage::Terminated { Progress::Terminated } else { Progress::MayRun },
    }
}

/// The last status of a terminated pod, in which containers that were due and never ran count as failed. Kubernetes:
/// TerminatePod.
pub(super) fn finish(worker: &PodWorker, now: Instant) -> CachedStatus {
    let mut status = CachedStatus { progress: Progress::Finished, ..worker.status.clone() };
    let fail_first = |count: usize, statuses: &mut Arc<[ContainerStatus]>| {
        let has_ended = |status: &ContainerStatus| matches!(status.state, ContainerState::Terminated { .. });
        if statuses.iter().take(count).all(has_ended) {
            return;
        }
        for status in Arc::make_mut(statuses).iter_mut().take(count).filter(|status| !has_ended(status)) {
            status.state = ContainerState::Terminated {
                exit_code: KILLED,
                reason: "ContainerStatusUnknown".into(),
                message: "The container could not be located when the pod was terminated".into(),
                started: now,
                finished: now,
                container_id: 0,
            };
        }
    };
    if is_initialized(worker, &status) {
        fail_first(usize::MAX, &mut status.containers);
    }
    // Of the init containers, the first one is always due.
    let last_due = status.init_containers.iter().rposition(has_begun).unwrap_or(0);
    fail_first(last_due + 1, &mut status.init_containers);
    if !status.phase.terminal() {
        status.phase = Phase::Failed;
    }
    status
}

/// The status to write for a cached one; `stored` is the pod in the API server. Kubernetes: mergePodStatus.
pub(super) fn publish(worker: &PodWorker, cached: &CachedStatus, stored: &Pod, ctx: &Context<'_, '_>) -> PodStatus {
    let pod = pod_of(&worker.object);
    if let Some(rejection) = &worker.rejection {
        return PodStatus {
            phase: Phase::Failed,
            reason: rejection.reason.as_str().to_owned().into(),
            message: format!("Pod was rejected: {}", rejection.message).into(),
            start_time: worker.admitted,
            conditions: stored.status.conditions.iter().filter(outlives_rejection).cloned().collect(),
            observed_generation: pod.meta.generation,
            ..PodStatus::default()
        };
    }
    // A terminal phase is final. Mirror pods are excepted: they follow the static pod.
    let over = stored.status.phase.terminal() && !static_pods::is_static(pod);
    let decided = if over { stored.status.phase } else { cached.phase };
    // A terminal phase frees the pod's resources, so it is published only after the termination, as is its reason.
    let has_terminated = cached.progress >= Progress::Terminated;
    let (reason, message) = if worker.is_overdue && has_terminated { DEADLINE_EXCEEDED } else { ("", "") };
    let mut status = PodStatus {
        phase: if decided.terminal() && !has_terminated { stored.status.phase } else { decided },
        conditions: Vec::new(),
        reason: reason.into(),
        message: message.into(),
        host_ip: Some(ctx.node_ip),
        pod_ip: cached.ip,
        start_time: worker.admitted,
        init_containers: cached.init_containers.clone(),
        containers: cached.containers.clone(),
        ephemeral_containers: cached.ephemeral_containers(),
        observed_generation: cached.generation,
        nominated: None,
        sizes: None,
    };
    let own = conditions(worker, cached, decided, stored, ctx.now());
    // Conditions set by other clients stay, before those of the kubelet (mergePodStatus).
    let foreign = stored.status.conditions.iter().filter(|known| condition::find(&own, &known.kind).is_none()).cloned();
    let foreign: Vec<Condition> = foreign.collect();
    status.conditions = if foreign.is_empty() { own } else { [foreign, own].concat() };
    resize::show(cached, &mut status, stored);
    if over && status.reason.is_empty() {
        (status.reason, status.message) = (stored.status.reason.clone(), stored.status.message.clone());
    }
    if let Some(termination) = worker.termination.as_ref().filter(|_| has_terminated) {
        termination.mark(&mut status, worker, &stored.status.conditions, ctx);
    }
    status
}

/// A pod that a new kubelet rejects loses the conditions that the earlier one has reported.
fn outlives_rejection(condition: &&Condition) -> bool {
    !matches!(&*condition.kind, "PodReadyToStartContainers" | "Initialized" | "Ready" | "ContainersReady")
}

fn has_begun(status: &ContainerStatus) -> bool {
    !matches!(status.state, ContainerState::Waiting { .. }) || status.last.is_some()
}

/// The init containers for which the regular ones still have to wait.
fn list_incomplete<'a>(worker: &'a PodWorker, status: &'a CachedStatus) -> impl Iterator<Item = &'a str> {
    let all = worker.init_containers.iter().zip(status.init_containers.iter());
    all.filter(|(container, it)| if container.sidecar { !it.started } else { !it.ready }).map(|(_, it)| &*it.name)
}

fn is_initialized(worker: &PodWorker, status: &CachedStatus) -> bool {
    list_incomplete(worker, status).next().is_none() || status.containers.iter().any(has_begun)
}

/// The kubelet's own conditions. They follow the phase that it has decided, also while that is not published yet.
fn conditions(worker: &PodWorker, status: &CachedStatus, phase: Phase, stored: &Pod, now: Instant) -> Vec<Condition> {
    let sidecars = worker.init_containers.iter().zip(status.init_containers.iter()).filter(|(it, _)| it.sidecar);
    let lasting = sidecars.map(|(_, status)| status).chain(status.containers.iter());
    let not_ready: Vec<&str> = lasting.filter(|status| !status.ready).map(|status| &*status.name).collect();
    let list = |kind: &str, names: &[&str]| -> Text {
        common(&["containers with ", kind, " status: [", &names.join(" "), "]"].concat()).into()
    };
    let terminal = match phase {
        Phase::Succeeded => Some("PodCompleted"),
        Phase::Failed => Some("PodFailed"),
        _ => None,
    };
    let gates = gates(worker, stored);
    let ready = |kind: &'static str| match terminal {
        None if kind == "Ready" && not_ready.is_empty() && !gates.is_empty() => {
            (kind, false, "ReadinessGatesNotReady".into(), gates.as_str().to_owned().into())
        }
        Some(reason) => (kind, false, Text::from(reason), Text::default()),
        None if not_ready.is_empty() => (kind, true, Text::default(), Text::default()),
        None => (kind, false, "ContainersNotReady".into(), list("unready", &not_ready)),
    };
    let init = match terminal {
        Some("PodCompleted") => ("Initialized", true, Text::from("PodCompleted"), Text::default()),
        _ if is_initialized(worker, status) => ("Initialized", true, Text::default(), Text::default()),
        _ => {
            let names: Vec<&str> = list_incomplete(worker, status).collect();
            ("Initialized", false, "ContainersNotInitialized".into(), list("incomplete", &names))
        }
    };
    let wanted = [
        ("PodReadyToStartContainers", status.has_sandbox, Text::default(), Text::default()),
        init,
        ready("Ready"),
        ready("ContainersReady"),
        ("PodScheduled", true, Text::default(), Text::default()),
    ];
    let restarting = worker.may_restart_all().then(|| {
        let (holds, reason, message) = match terminal {
            None if status.restarts_all => {
                (true, "RestartAllContainersStarted", "container exited with restart policy rule")
            }
            reason => (false, reason.unwrap_or_default(), ""),
        };
        ("AllContainersRestarting", holds, reason.into(), message.into())
    });
    wanted
        .into_iter()
        .chain(restarting)
        .map(|(kind, holds, reason, message)| {
            let before = condition::find(&stored.status.conditions, kind);
            let transition =
                before.filter(|before| before.status == holds.into()).map_or(now, |before| before.transition);
            let mut condition = Condition::new(kind, holds, transition).because(reason, message);
            condition.update = before.map_or(transition, |before| before.update);
            condition.observed_generation = status.generation;
            condition
        })
        .collect()
}

/// The message about missing or false conditions among the pod's readiness gates.
fn gates(worker: &PodWorker, stored: &Pod) -> String {
    let gates = pod_of(&worker.object).spec.api.readiness_gates.iter().flatten();
    let wrong = gates.filter_map(|gate| {
        let kind = &gate.condition_type;
        match condition::find(&stored.status.conditions, kind) {
            None => Some(format!("corresponding condition of pod readiness gate {kind:?} does not exist.")),
            Some(condition) if condition.holds() => None,
            Some(condition) => {
                let status = condition.status.as_str();
                Some(format!("the status of pod readiness gate {kind:?} is not \"True\", but {status}"))
            }
        }
    });
    wrong.collect::<Vec<_>>().join(", ")
}

/// The statuses of the containers with these numbers. Kubernetes: convertToAPIContainerStatuses.
pub(super) fn statuses(worker: &PodWorker, numbers: std::ops::Range<usize>) -> Arc<[ContainerStatus]> {
    let status_of = |n: usize| {
        let container = worker.locate(n).1;
        let (state, last) = find_states(worker, n);
        let id = match (&container.run, &container.last) {
            (Run::Running { id, .. } | Run::Ended { id, .. }, _) => Some(*id),
            (Run::Waiting, Some(ContainerState::Terminated { container_id, .. })) => Some(*container_id),
            (Run::Waiting, _) => None,
        };
        let image_of_run = id.map(|_| container.last_image.as_ref().unwrap_or(&container.image));
        let wanted_image = || worker.find_new_image(n).map_or_else(|| container.image.clone(), common);
        let is_init = n < worker.init_containers.len() && !container.sidecar;
        ContainerStatus {
            name: container.name.clone(),
            image: image_of_run.map_or_else(wanted_image, |image| common(&full_image_name(image))),
            image_id: image_of_run.map_or_else(Text::default, |image| common(&image_id(image)).into()),
            container_id: id,
            user: container.user.clone().filter(|_| id.is_some()),
            // Init containers are ready once they have completed.
            ready: container.ready() || is_init && matches!(state, ContainerState::Terminated { exit_code: 0, .. }),
            state,
            last,
            started: matches!(container.run, Run::Running { .. }) && container.program.up,
            restarts: container.restarts,
        }
    };
    numbers.map(status_of).collect()
}

/// The fields `state` and `lastState` of the n-th container. An exit shows until a restart has failed.
fn find_states(worker: &PodWorker, n: usize) -> (ContainerState, Option<ContainerState>) {
    let container = worker.locate(n).1;
    let last = container.last.clone();
    let will_start = match container.run {
        Run::Ended { exit_code, .. } => worker.stage == Stage::Active && worker.restarts_after(n, exit_code),
        _ => !worker.pod().meta.deleting(),
    };
    let failure = container.failure.as_deref().filter(|_| will_start);
    let waiting = failure.map(|it| ContainerState::Waiting { reason: it.reason.clone(), message: it.message.clone() });
    match (&container.run, container.terminated(), waiting) {
        (Run::Running { started, .. }, ..) => (ContainerState::Running { started: *started }, last),
        (_, Some(end), Some(waiting)) => (waiting, Some(end)),
        (_, Some(end), None) => (end, last),
        (_, None, waiting) => match last {
            Some(end) if worker.stage >= Stage::Terminating && !container.was_removed() => (end, None),
            last => {
                let reason = if worker.init_containers.is_empty() { "ContainerCreating" } else { "PodInitializing" };
                (waiting.unwrap_or(ContainerState::Waiting { reason: reason.into(), message: Text::default() }), last)
            }
        },
    }
}

/// A digest that represents the image's content.
fn image_id(image: &str) -> String {
    let full = full_image_name(image);
    let name = full.rsplit_once(':').map_or(image, |(name, _)| name);
    let word = |n: u64| kernel::hash_words(&[kernel::hash_bytes(image.as_bytes()), n]);
    format!("{name}@sha256:{:016x}{:016x}{:016x}{:016x}", word(1), word(2), word(3), word(4))
}
