//! Tells the attach/detach controller which disks it must not take from the node.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/volumemanager/volume_manager.go (GetVolumesInUse),
//! pkg/kubelet/nodestatus/setters.go (VolumesInUse).
//! Left out, in the limits as "reports a change of `volumesInUse` at once": the wait for the next status of a node that
//! is not shutting down.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::state::{PodWorker, Stage};
use super::{Kubelet, Outcome};
use objects::attachment::Disk;
use objects::volume::claimed_by;
use objects::{Name, Object, Uid, pod_claims};
use protocol::event::Effects;
use protocol::request::Answer;
use protocol::setup::Setup;

/// The disks of the pods of one node.
#[derive(Clone, Debug, Default)]
pub struct VolumesInUse {
    by_pod: BTreeMap<Uid, BTreeSet<String>>,
    /// Whether they have changed since the last status of the node.
    pub(super) has_changed: bool,
}

impl VolumesInUse {
    /// Those of each node of a saved cluster. Its nodes may lack the field, or name volumes that were not saved.
    pub fn of_saved_nodes(objects: &[Arc<Object>]) -> BTreeMap<Name, VolumesInUse> {
        let mut by_claim = BTreeMap::new();
        for object in objects {
            if let Object::PersistentVolume(volume) = &**object {
                by_claim.extend(claimed_by(volume).zip(Disk::of(&volume.api)));
            }
        }

        let mut by_node = BTreeMap::<Name, VolumesInUse>::new();
        for pod in objects.iter().filter_map(|object| object.as_pod()) {
            let Some(node) = &pod.node else { continue };
            if pod.status.phase.terminal() || pod.status.start_time.is_none() {
                continue;
            }
            for disk in pod_claims::of(pod).filter_map(|claim| by_claim.get(&claim.key)) {
                by_node.entry(node.clone()).or_default().add_disk(pod.meta.uid, disk);
            }
        }
        by_node
    }

    pub fn list_names(&self) -> BTreeSet<&str> {
        self.by_pod.values().flatten().map(String::as_str).collect()
    }

    fn add_disk(&mut self, pod: Uid, disk: &Disk<'_>) {
        self.has_changed |= self.by_pod.entry(pod).or_default().insert(disk.unique_name());
    }

    /// The kubelet has read an object behind a volume of this pod.
    pub(super) fn notice_volume(&mut self, pod: Uid, result: &Outcome) {
        if let Some(Object::PersistentVolume(volume)) = result.as_ref().ok().and_then(Answer::object).map(|it| &**it)
            && let Some(disk) = Disk::of(&volume.api)
        {
            self.add_disk(pod, &disk);
        }
    }

    #[inline]
    pub(super) fn is_idle(&self) -> bool {
        self.by_pod.is_empty() && !self.has_changed
    }
}

impl Kubelet {
    /// Takes over the mounts of a saved node.
    pub fn adopt_volumes(&mut self, volumes: VolumesInUse) {
        self.volumes_in_use = volumes;
    }

    /// Unmounts the disks of the pods that have ended, and reports any change.
    pub(super) fn update_volumes_in_use(&mut self, setup: &Setup, out: &mut Effects) {
        let volumes = &mut self.volumes_in_use;
        let before = volumes.by_pod.len();
        let has_mounts = |worker: &PodWorker| worker.stage < Stage::Terminated || worker.is_changing_owner();
        volumes.by_pod.retain(|uid, _| self.pods.get(uid).is_some_and(has_mounts));
        volumes.has_changed |= volumes.by_pod.len() < before;

        // In a shutdown it matters whether the periodic status still goes out before the power-off.
        if volumes.has_changed && self.running && self.shutting_down.is_none() && self.node.may_report_now() {
            self.report_node(setup, out);
        }
    }
}
