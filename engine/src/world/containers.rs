//! Reading and changing the state of containers from outside: scripts play the programs in them.

use std::sync::Arc;

use super::World;
use kubelet::program_override::{ProgramOverride, StandingOverride};
use kubelet::{Kubelet, KubeletEvent};
use objects::Uid;
use protocol::event::Event;

impl World {
    /// The kubelets by node number.
    pub fn kubelets(&self) -> &[Kubelet] {
        &self.kubelets
    }

    /// Changes the programs of a pod on the n-th node immediately.
    pub fn override_program(&mut self, node: u32, change: ProgramOverride) {
        self.now_at(Event::Kubelet(node, KubeletEvent::Override(Box::new(change))), self.cause);
    }

    /// Sets probe results for pods that start later, on any node.
    pub fn override_standing(&mut self, standing: StandingOverride) {
        let standing = Arc::new(standing);
        self.kubelets.iter_mut().for_each(|kubelet| kubelet.add_standing_override(&standing, self.cause));
    }

    /// Whether every regular container of a pod on the n-th node accepts connections.
    pub fn pod_listens(&self, node: u32, pod: Uid) -> bool {
        self.view().pod_listens(node, pod)
    }
}
