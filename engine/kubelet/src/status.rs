//! The status that the kubelet reports for a pod.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/kubelet_pods.go (generateAPIPodStatus), status/generate.go,
//! prober/prober_manager.go (UpdatePodStatus). The phase is computed in `phase`.

use objects::text::common;
use protocol::kubelet::full_image_name;
use std::sync::Arc;

use super::state::{Container, PodWorker, Run, Stage};
use super::{Context, phase, pod_of, static_pods};
use objects::{Condition, ContainerState, ContainerStatus, Name, Phase, Pod, PodStatus, Text, condition};

thread_local! {
    static NOT_STARTED_YET: kernel::sharing::OfThread<[ContainerStatus], 256> = Default::default();
}

/// The status of a pod; `stored`: the pod in the API server.
pub(super) fn of(worker: &PodWorker, stored: &Pod, ctx: &Context<'_, '_>) -> PodStatus {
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
    let phase = if over { stored.status.phase } else { phase::of(worker) };
    // Reason and message are set only after the last container has ended.
    let failure = worker.failure.as_deref().filter(|_| worker.stage == Stage::Terminated);
    let told = |text: Option<&str>| text.map_or(Text::default(), |text| text.to_owned().into());
    // Versions share the statuses that have not changed.
    let statuses_of = |containers: &[Container], before: &Arc<[ContainerStatus]>, init| {
        if containers.is_empty() && before.is_empty() {
            return before.clone();
        }
        let now = statuses(containers.iter(), worker, init);
        match &*now {
            _ if now == *before => before.clone(),
            // The same in all pods of a template.
            [first, ..] if now.iter().all(|status| status.container_id.is_none()) => {
                NOT_STARTED_YET.with(|recent| recent.get_or((&first.name, &first.image), &now, || now.clone()))
            }
            _ => now,
        }
    };
    let mut status = PodStatus {
        phase,
        conditions: Vec::new(),
        reason: told(failure.map(|failure| &*failure.reason)),
        message: told(failure.map(|failure| &*failure.message)),
        host_ip: Some(ctx.node_ip),
        // Known before there is a sandbox.
        pod_ip: worker.ip.or((pod.spec.api.host_network == Some(true)).then_some(ctx.node_ip)),
        start_time: worker.admitted,
        init_containers: statuses_of(&worker.init_containers, &stored.status.init_containers, true),
        containers: statuses_of(&worker.containers, &stored.status.containers, false),
        ephemeral_containers: (!worker.ephemeral.is_empty())
            .then(|| statuses(worker.ephemeral.iter().map(|it| &it.container), worker, false)),
        observed_generation: pod.meta.generation,
        nominated: None,
        sizes: None,
    };
    let own = conditions(worker, stored, &status, ctx);
    // Conditions set by other clients stay, before those of the kubelet (mergePodStatus).
    let foreign = stored.status.conditions.iter().filter(|known| condition::find(&own, &known.kind).is_none()).cloned();
    let foreign: Vec<Condition> = foreign.collect();
    status.conditions = if foreign.is_empty() { own } else { [foreign, own].concat() };
    worker.show_resize(&mut status, stored);
    if over && status.reason.is_empty() {
        (status.reason, status.message) = (stored.status.reason.clone(), stored.status.message.clone());
    }
    if let Some(termination) = &worker.termination {
        termination.mark(&mut status, worker, &stored.status.conditions, ctx);
    }
    status
}

/// A pod that a new kubelet rejects loses the conditions that the earlier one has reported.
fn outlives_rejection(condition: &&Condition) -> bool {
    !matches!(&*condition.kind, "PodReadyToStartContainers" | "Initialized" | "Ready" | "ContainersReady")
}

fn conditions(worker: &PodWorker, stored: &Pod, status: &PodStatus, ctx: &Context<'_, '_>) -> Vec<Condition> {
    let unready = |containers: &[Container]| -> Vec<Name> {
        containers.iter().filter(|container| !container.ready()).map(|container| container.name.clone()).collect()
    };
    let sidecars = worker.init_containers.iter().filter(|container| container.sidecar && !container.ready());
    let mut not_ready: Vec<Name> = sidecars.map(|container| container.name.clone()).collect();
    not_ready.extend(unready(&worker.containers));
    let began = |container: &Container| !matches!(container.run, Run::Waiting { .. }) || container.last.is_some();
    let initialized = worker.init_containers.iter().all(Container::passed) || worker.containers.iter().any(began);
    let list = |kind: &str, names: &[Name]| -> Text {
        let names: Vec<&str> = names.iter().map(|name| &**name).collect();
        common(&["containers with ", kind, " status: [", &names.join(" "), "]"].concat()).into()
    };
    let terminal = match status.phase {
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
        _ if initialized => ("Initialized", true, Text::default(), Text::default()),
        _ => {
            let open = worker.init_containers.iter().filter(|container| !container.passed());
            let names: Vec<Name> = open.map(|container| container.name.clone()).collect();
            ("Initialized", false, "ContainersNotInitialized".into(), list("incomplete", &names))
        }
    };
    let sandbox = worker.sandbox && worker.stage != Stage::Terminated;
    let generation = pod_of(&worker.object).meta.generation;
    let wanted = [
        ("PodReadyToStartContainers", sandbox, Text::default(), Text::default()),
        init,
        ready("Ready"),
        ready("ContainersReady"),
        ("PodScheduled", true, Text::default(), Text::default()),
    ];
    let restarting = worker.may_restart_all().then(|| {
        let (holds, reason, message) = match terminal {
            None if worker.restarts_all() => {
                (true, "RestartAllContainersStarted", "container exited with restart policy rule")
            }
            reason => (false, reason.unwrap_or_default(), ""),
        };
        ("AllContainersRestarting", holds, reason.into(), message.into())
    });
    let now = ctx.now();
    wanted
        .into_iter()
        .chain(restarting)
        .map(|(kind, holds, reason, message)| {
            let before = condition::find(&stored.status.conditions, kind);
            let transition =
                before.filter(|before| before.status == holds.into()).map_or(now, |before| before.transition);
            let mut condition = Condition::new(kind, holds, transition).because(reason, message);
            condition.update = before.map_or(transition, |before| before.update);
            condition.observed_generation = generation;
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

pub(super) fn statuses<'a>(
    containers: impl Iterator<Item = &'a Container>,
    worker: &PodWorker,
    init: bool,
) -> Arc<[ContainerStatus]> {
    let waiting = if worker.init_containers.is_empty() { "ContainerCreating" } else { "PodInitializing" };
    containers
        .map(|container| {
            let is_final = worker.stage >= Stage::Terminating || worker.finishing;
            let earlier = earlier_run(container, is_final);
            let is_uncounted = container.is_restarting || earlier.is_some() && container.program.hooked;
            let last = if earlier.is_some() { container.before_last.as_deref() } else { container.last.as_ref() };
            let (state, id) = earlier.unwrap_or_else(|| present_run(container, waiting));
            let image_of_run = id.map(|_| container.last_image.as_ref().unwrap_or(&container.image));
            ContainerStatus {
                name: container.name.clone(),
                image: image_of_run.map_or_else(|| container.image.clone(), |image| common(&full_image_name(image))),
                image_id: image_of_run.map_or_else(Text::default, |image| common(&image_id(image)).into()),
                container_id: id,
                user: container.user.clone().filter(|_| id.is_some()),
                state,
                last: last.cloned(),
                // Init containers are ready once they have completed.
                ready: container.ready()
                    || init && !container.sidecar && matches!(container.run, Run::Ended { exit_code: 0, .. }),
                started: matches!(container.run, Run::Running { .. }) && container.program.up,
                restarts: container.restarts - i32::from(is_uncounted),
            }
        })
        .collect()
}

/// State and id of a container's last run, which the status shows until the next has started or failed to start.
/// `is_final`: no other run will follow.
fn earlier_run(container: &Container, is_final: bool) -> Option<(ContainerState, Option<u64>)> {
    let last = container.last.as_ref().filter(|_| !container.was_removed())?;
    let ContainerState::Terminated { started, container_id, .. } = *last else { return None };
    let state = match &container.run {
        Run::Waiting { .. } if is_final => last.clone(),
        Run::Waiting { reason, .. } if !reason.is_empty() => return None,
        // One sync kills and restarts it, and does not look at its state in between.
        Run::Waiting { .. } if container.program.is_replaced() => ContainerState::Running { started },
        Run::Waiting { .. } => last.clone(),
        Run::Running { .. } if container.program.hooked => last.clone(),
        Run::Running { .. } | Run::Ended { .. } => return None,
    };
    Some((state, Some(container_id)))
}

/// State and id of a container; `waiting` is the reason of one whose start has not failed.
fn present_run(container: &Container, waiting: &'static str) -> (ContainerState, Option<u64>) {
    match &container.run {
        Run::Waiting { reason, message } => {
            let reason = if reason.is_empty() { waiting.into() } else { reason.clone() };
            // Until there is another container, the last one that ended counts.
            let last = match container.last {
                Some(ContainerState::Terminated { container_id, .. }) => Some(container_id),
                _ => None,
            };
            (ContainerState::Waiting { reason, message: message.clone() }, last)
        }
        // The kubelet notices the container once its postStart hook has ended.
        Run::Running { .. } if container.program.hooked => {
            (ContainerState::Waiting { reason: waiting.into(), message: Text::default() }, None)
        }
        Run::Running { started, id, .. } => (ContainerState::Running { started: *started }, Some(*id)),
        Run::Ended { id, .. } => (container.terminated().expect("it has ended"), Some(*id)),
    }
}

/// A digest that represents the image's content.
fn image_id(image: &str) -> String {
    let full = full_image_name(image);
    let name = full.rsplit_once(':').map_or(image, |(name, _)| name);
    let word = |n: u64| kernel::hash_words(&[kernel::hash_bytes(image.as_bytes()), n]);
    format!("{name}@sha256:{:016x}{:016x}{:016x}{:016x}", word(1), word(2), word(3), word(4))
}
