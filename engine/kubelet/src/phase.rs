//! Computes the phase of a pod.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/kubelet_pods.go (getPhase).

use super::state::{Container, PodWorker, Run, Stage};
use objects::Phase;

pub(super) fn of(worker: &PodWorker) -> Phase {
    let failed = |containers: &[Container]| {
        containers.iter().any(|container| container.exit_code().is_some_and(|code| code != 0))
    };
    let never_started = |container: &Container| {
        // While the postStart hook runs, the kubelet still considers the container as waiting.
        container.last.is_none() && (matches!(container.run, Run::Waiting { .. }) || container.program.hooked)
    };
    if worker.stage == Stage::Terminated {
        let lost = worker.failure.is_some() || worker.containers.iter().any(never_started);
        return if lost || failed(&worker.containers) { Phase::Failed } else { Phase::Succeeded };
    }
    let init = worker.init_containers.len();
    let restarts_all = worker.restarts_all();
    let for_good = |n: usize, container: &Container| match container.run {
        Run::Ended { exit_code, .. } => !restarts_all && !worker.restarts_after(n, exit_code),
        _ => false,
    };
    let broken = |(n, container): (usize, &Container)| {
        let failed = matches!(container.run, Run::Ended { exit_code, .. } if exit_code != 0);
        !container.sidecar && failed && for_good(n, container)
    };
    let runs = || worker.lasting_containers().any(|container| matches!(container.run, Run::Running { .. }));
    if !worker.initialized && worker.init_containers.iter().enumerate().any(broken) {
        return if runs() { Phase::Pending } else { Phase::Failed };
    }
    let initializes_again = |it: &Container| !it.sidecar && it.was_removed() && matches!(it.run, Run::Running { .. });
    if worker.containers.iter().any(never_started) || worker.init_containers.iter().any(initializes_again) {
        return Phase::Pending;
    }
    let ended = worker.lasting_containers().enumerate().skip(init).all(|(n, container)| for_good(n, container));
    match (runs() || !ended || worker.containers.is_empty(), failed(&worker.containers)) {
        (true, _) => Phase::Running,
        (false, true) => Phase::Failed,
        (false, false) => Phase::Succeeded,
    }
}
