//! Decides the phase of a pod.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/kubelet_pods.go (getPhase, generateAPIPodStatus).

use super::state::{Container, PodWorker, Run, Stage};
use super::static_pods;
use objects::Phase;

pub(super) fn of(worker: &PodWorker) -> Phase {
    // A terminal phase is final, also one that another client has stored.
    let stored = worker.pod().status.phase;
    match worker.status.phase {
        cached if cached.terminal() => cached,
        _ if stored.terminal() && !static_pods::is_static(worker.pod()) => stored,
        _ if worker.is_overdue => Phase::Failed,
        _ => of_containers(worker),
    }
}

fn of_containers(worker: &PodWorker) -> Phase {
    let is_running = |container: &Container| matches!(container.run, Run::Running { .. });
    let has_failed = |container: &Container| container.exit_code().is_some_and(|code| code != 0);
    let restarts_all = worker.restarts_all();
    let has_ended_for_good = |(n, container): (usize, &Container)| match container.run {
        Run::Ended { exit_code, .. } => !restarts_all && !worker.restarts_after(n, exit_code),
        _ => false,
    };
    let mut init_containers = worker.init_containers.iter().enumerate();
    if !worker.initialized && init_containers.any(|(n, it)| has_failed(it) && has_ended_for_good((n, it))) {
        return Phase::Failed;
    }

    let never_started = |container: &Container| container.last.is_none() && matches!(container.run, Run::Waiting);
    let initializes_again = |it: &Container| !it.sidecar && it.was_removed() && is_running(it);
    if worker.containers.iter().any(never_started) || worker.init_containers.iter().any(initializes_again) {
        return Phase::Pending;
    }
    let mut regular = worker.lasting_containers().enumerate().skip(worker.init_containers.len());
    let has_ended = worker.stage == Stage::Terminated
        || !worker.containers.is_empty()
            && regular.all(has_ended_for_good)
            && !worker.lasting_containers().any(is_running);
    match (has_ended, worker.containers.iter().any(has_failed)) {
        (false, _) => Phase::Running,
        (true, true) => Phase::Failed,
        (true, false) => Phase::Succeeded,
    }
}
