//! Ephemeral containers: those that `kubectl debug` adds to a running pod.
//!
//! They are started beside the others, in whatever state these are, and never restarted. They have no probes, and no
//! part in the pod's phase or readiness. With the last regular container they are stopped, too.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/kuberuntime/{kuberuntime_manager,kuberuntime_container}.go
//! (computePodActions, getTargetID); the error of a target that does not run is containerd's
//! (internal/cri/server/helpers.go, validateTargetContainer).

use super::state::{EphemeralContainer, PodWorker, Run};
use objects::json::container_id;

impl PodWorker {
    /// Takes over the ephemeral containers that were added to the pod's spec.
    pub(super) fn add_ephemeral_containers(&mut self) {
        if self.pod().spec.api.ephemeral_containers.as_ref().is_none_or(|all| all.len() == self.ephemeral.len()) {
            return;
        }
        let is_new = |it: &EphemeralContainer| self.ephemeral.iter().all(|old| old.spec.name != it.spec.name);
        let more: Vec<_> = EphemeralContainer::all(self.pod()).into_iter().filter(is_new).collect();
        self.ephemeral.extend(more);
    }

    /// Why the n-th container cannot join the processes of its target: reason and message.
    pub(super) fn lacks_target(&self, n: usize) -> Option<(&'static str, String)> {
        let name = &self.ephemeral(n)?.target;
        if name.is_empty() {
            return None;
        }
        let target = self.containers().find(|container| container.name == *name);
        let id = |id: u64| container_id(id).trim_start_matches("containerd://").to_owned();
        let ended = match target.map(|target| &target.run) {
            Some(Run::Running { .. }) => return None,
            Some(Run::Ended { id, .. }) => Some(*id),
            _ => target.and_then(|target| match target.last {
                Some(objects::ContainerState::Terminated { container_id, .. }) => Some(container_id),
                _ => None,
            }),
        };
        let Some(ended) = ended else {
            return Some(("CreateContainerConfigError", format!("unable to find target container {name}")));
        };
        // The runtime chooses a new id for each attempt.
        let own = id(kernel::hash_words(&[self.uid.0 as u64, n as u64, self.tries.into()]));
        let why = format!("container \"{}\" is not running - in state CONTAINER_EXITED", id(ended));
        let message = format!("failed to generate container \"{own}\" spec: invalid target container: {why}");
        Some(("CreateContainerError", message))
    }
}
