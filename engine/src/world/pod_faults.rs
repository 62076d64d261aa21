//! Begins and ends the faults of applications, and keeps the containers of their pods down.

use std::sync::Arc;

use super::World;
use crate::faults::{Fault, FaultId};
use crate::pod_faults::{PodEffect, PodFault, PodSet};
use kernel::out::RecordId;
use kubelet::program_override::Override;
use objects::{Key, Kind, Object};

/// The exit code after SIGKILL.
const KILLED: i32 = 137;

impl World {
    /// The stored pods of a set, in the order of their keys.
    pub fn list_pods_of(&self, pods: &PodSet) -> Vec<Arc<Object>> {
        let mut all = match pods {
            PodSet::Uid(_) | PodSet::OnNode(_) => self.objects(Kind::Pod),
            PodSet::Named(namespace, _)
            | PodSet::Labelled(namespace, _)
            | PodSet::OwnedBy(_, Key { namespace, .. }) => self.store().objects_in(Kind::Pod, namespace),
        };
        all.retain(|pod| pods.has(pod.meta(), self.store()));
        all
    }

    /// Whether a fault of an application has struck a pod, or for one of the network, a request.
    pub fn has_met_pods(&self, fault: FaultId) -> bool {
        self.packets.path().pod_faults.met.contains(&fault)
    }

    pub(super) fn settle_pod_fault(&mut self, fault: &Arc<PodFault>, begins: bool) {
        let parts = self.faults_in_force().flat_map(|(id, _, parts)| parts.iter().map(move |part| (id, part)));
        let active =
            parts.filter_map(|(id, part)| if let Fault::Pods(it) = part { Some((id, it.clone())) } else { None });
        self.packets.path_mut().pod_faults.active = active.collect();
        if fault.effect != PodEffect::Down {
            return;
        }

        for pod in self.list_pods_of(&fault.pods) {
            let name = pod.as_pod().and_then(|pod| pod.node.as_ref());
            let Some(node) = self.setup.nodes.iter().position(|spec| Some(&spec.name) == name) else { continue };
            // A container in back-off would outlast the fault by up to five minutes.
            if !self.keep_pod_down(node as u32, &pod, self.cause) && !begins {
                self.tell_pod(node as u32, pod.meta().uid, Override::Restarts, self.cause);
            }
        }
    }

    /// A container has started on a node.
    #[cold]
    pub(super) fn check_started_container(&mut self, node: u32, key: &Key, cause: RecordId) {
        if let Some(pod) = self.store().object(Kind::Pod, key) {
            self.keep_pod_down(node, &pod, cause);
        }
    }

    /// Kills the containers of a pod if a fault keeps it down; returns whether one does.
    fn keep_pod_down(&mut self, node: u32, pod: &Object, cause: RecordId) -> bool {
        let active = &self.packets.path().pod_faults.active;
        let down =
            active.iter().filter(|(_, it)| it.effect == PodEffect::Down && it.pods.has(pod.meta(), self.store()));
        let down: Vec<FaultId> = down.map(|(id, _)| *id).collect();
        if !down.is_empty() {
            self.packets.path_mut().pod_faults.met.extend(&down);
            let cause = self.faults.record_of(down[0]).unwrap_or(cause);
            self.tell_pod(node, pod.meta().uid, Override::Exits(KILLED), cause);
        }
        !down.is_empty()
    }
}
