//! Event handlers for ResourceClaims, DeviceClasses and ResourceSlices, whose informers start when a pod needs them.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/eventhandlers.go.

use objects::devices::DeviceClaim;
use objects::{Kind, Object};
use protocol::client::informer::Change;
use protocol::event::Effects;

use super::Scheduler;
use super::cache::pod_info::PodInfo;
use super::hints::ClusterEvent;

/// What decides whether devices are watched.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct DeviceNeeds {
    /// Whether the cluster may have DeviceClasses.
    has_classes: bool,
    /// Whether a pod has waited with `resourceClaims`, or with an extended resource.
    has_claims: bool,
    has_extended_resources: bool,
    is_watching: bool,
}

impl DeviceNeeds {
    #[inline]
    pub fn note_waiting(&mut self, pod: &PodInfo) {
        self.has_claims |= pod.device_claims.is_some();
        self.has_extended_resources |= !pod.terms().requests.effective.scalars.is_empty();
    }
}

impl Scheduler {
    /// Says whether the cluster may have DeviceClasses, which may serve extended resources.
    #[inline]
    pub fn set_has_device_classes(&mut self, has_classes: bool) {
        self.device_needs.has_classes = has_classes;
    }

    #[inline]
    pub(super) fn watch_devices(&mut self, out: &mut Effects) {
        let needs = self.device_needs;
        if needs.is_watching || !(needs.has_claims || needs.has_classes && needs.has_extended_resources) {
            return;
        }
        self.device_needs.is_watching = true;
        let agent = self.agent();
        for kind in [Kind::DEVICE_CLASS, Kind::RESOURCE_SLICE, Kind::ResourceClaim] {
            if let Some(informer) = self.informers.add(kind) {
                informer.start(agent, &mut self.connection, out);
            }
        }
    }

    pub(super) fn handle_device_claim(&mut self, change: &Change, out: &mut Effects) {
        let key = change.object().key();
        let new: Option<&DeviceClaim> = change.new.as_deref().and_then(Object::as_resource);
        let frees = self.cache.devices_mut().set_claim(&key, new);

        let Some(new) = new else { return };
        let old: Option<&DeviceClaim> = change.old.as_deref().and_then(Object::as_resource);
        let old = old.filter(|old| old.meta.uid == new.meta.uid);
        if frees || old.is_none_or(|old| old.api.status != new.api.status) {
            self.handle_event(&ClusterEvent::DeviceClaimChanged { key, added: old.is_none(), frees }, None, out);
        }
    }

    pub(super) fn handle_device_class(&mut self, change: &Change, out: &mut Effects) {
        self.cache.devices_mut().set_class(&change.object().meta().name, change.new.as_deref());
        if change.new.is_some() {
            self.handle_event(&ClusterEvent::DeviceClassChanged { added: change.old.is_none() }, None, out);
        }
    }

    pub(super) fn handle_slice(&mut self, change: &Change, out: &mut Effects) {
        self.cache.devices_mut().set_slice(&change.object().meta().name, change.new.as_deref());
        if change.new.is_some() {
            self.handle_event(&ClusterEvent::SliceChanged { added: change.old.is_none() }, None, out);
        }
    }
}
