//! The heartbeats of nodes at rest: the renewals of their Leases, and the checks and reports of their status.
//!
//! The status rests only while the Lease does, and wakes alone with every event of its kubelet.

use std::sync::Arc;

use super::{Part, lease_of};
use crate::world::World;
use controllers::ControllerManager;
use kernel::Endpoint;
use kernel::out::RecordId;
use kubelet::KubeletEvent;
use objects::{Key, Kind, Object};
use protocol::client::beats::Beats;
use protocol::event::Event;
use protocol::process::Process;

#[derive(Clone, Debug)]
pub(super) struct RestingNode {
    /// As it is stored.
    lease: Arc<Object>,
    renewals: Beats,
    /// The cause of the first skipped renewal.
    cause: RecordId,
    /// The controller manager that counts on them.
    manager: u8,
    /// The checks of the status with their cause, if they rest too.
    checks: Option<(Beats, RecordId)>,
}

impl World {
    pub(super) fn rest_lease(&mut self, node: u32, cause: RecordId) -> bool {
        assert!(!self.rest.nodes.contains_key(&node), "the Lease of node {node} has a second timer");
        if !self.may_rest(Endpoint::Kubelet(node)) {
            return false;
        }

        let Some(lease) = self.kubelets[node as usize].lease_renewed_as_usual(&self.setup, self.now).cloned() else {
            return false;
        };
        let Some(manager) = self.controller_managers.iter().position(ControllerManager::leading) else { return false };
        if !self.controller_managers[manager].count_on_heartbeats(lease_of(&lease)) {
            return false;
        }

        let renewals = Beats::due_at(self.now);
        self.rest.nodes.insert(node, RestingNode { lease, renewals, cause, manager: manager as u8, checks: None });
        true
    }

    pub(super) fn rest_status(&mut self, node: u32, cause: RecordId) -> bool {
        if self.packets.path().is_check_due(self.now) {
            self.rest.checks_network = Some(node);
            self.check_control_plane();
        }

        let is_needed = self.rest.checks_network.is_none_or(|checker| checker == node);
        if is_needed || !self.rest.nodes.contains_key(&node) || !self.is_undisturbed(Part::Node(node)) {
            return false;
        }

        let stored = self.object(Kind::Node, &Key::new("", &self.setup.nodes[node as usize].name));
        let Some(stored) = stored.as_deref().and_then(Object::as_node) else { return false };
        if !self.kubelets[node as usize].agrees_with(stored, &self.setup, self.now) {
            return false;
        }

        let resting = self.rest.nodes.get_mut(&node).expect("its Lease rests");
        let earlier = resting.checks.replace((Beats::due_at(self.now), cause));
        assert!(earlier.is_none(), "the status of node {node} has a second timer");
        true
    }

    /// A kubelet is about to do something, which may change its node's status. This writes no record.
    #[inline]
    pub(in crate::world) fn wake_status(&mut self, node: u32) {
        if let Some((mut checks, cause)) = self.rest.nodes.get_mut(&node).and_then(|resting| resting.checks.take()) {
            self.kubelets[node as usize].skip_status_checks(&mut checks, self.now, &self.setup);
            self.set_timer(checks.next, Event::Kubelet(node, KubeletEvent::StatusCheck), cause);
        }
    }

    pub(super) fn wake_nodes(&mut self) {
        for node in self.resting_nodes() {
            self.wake_lease(node);
        }
    }

    pub(super) fn wake_node(&mut self, node: u32) {
        self.wake_lease(node);

        // Whichever node comes next takes over the checks of the network.
        if self.rest.checks_network.take_if(|checker| *checker == node).is_some() {
            for other in self.resting_nodes() {
                self.wake_status(other);
            }
        }
    }

    pub(super) fn count_skipped_renewals(&mut self) {
        let times = (self.now, self.rest.round_trip);
        for (node, resting) in &mut self.rest.nodes {
            self.kubelets[*node as usize].skip_renewals(&mut resting.renewals, times, &self.setup);
        }
    }

    fn wake_lease(&mut self, node: u32) {
        self.wake_status(node);
        let Some(RestingNode { lease, mut renewals, cause, manager, .. }) = self.rest.nodes.remove(&node) else {
            return;
        };

        let kubelet = &mut self.kubelets[node as usize];
        kubelet.skip_renewals(&mut renewals, (self.now, self.rest.round_trip), &self.setup);
        let renewed = renewals.last.expect("it has skipped the renewal at which it came to rest");
        let heard = renewed.max(kubelet.last_report()) + self.rest.round_trip;
        self.set_timer(renewals.next, Event::Kubelet(node, KubeletEvent::RenewLease), cause);

        if let Some(stored) = self.store_skipped_renewal(Process::Kubelet(node), &lease, renewed) {
            self.kubelets[node as usize].hold_lease(stored);
        }

        let renewed = self.setup.wall(renewed);
        self.pass(Endpoint::ControllerManager(manager), self.cause, |world, out| {
            world.controller_managers[usize::from(manager)].watch_heartbeats(&lease.meta().name, renewed, heard, out);
        });
    }

    fn resting_nodes(&self) -> Vec<u32> {
        self.rest.nodes.keys().copied().collect()
    }
}
