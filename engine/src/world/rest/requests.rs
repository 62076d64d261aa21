//! Requests in a run for outcomes only: some wake what they touch, and routine Events go no further than the server.

use std::sync::Arc;

use super::Part;
use crate::world::World;
use apiserver::{ApiServerEvent, unread};
use kernel::Endpoint;
use kernel::out::RecordId;
use objects::Kind;
use protocol::assumption::AssumptionKind;
use protocol::client::Agent;
use protocol::event::Event;
use protocol::request::{Delivery, Reply, Request, Verb};

/// The API groups whose objects decide whether other requests get through.
const GATEKEEPERS: [&str; 2] = ["admissionregistration.k8s.io", "flowcontrol.apiserver.k8s.io"];

impl World {
    /// Looks at an event before its API server does. Returns whether nothing is left to do for that.
    pub(in crate::world) fn intercept(&mut self, server: u8, event: &ApiServerEvent, cause: RecordId) -> bool {
        if matches!(event, ApiServerEvent::Compact) {
            self.check_control_plane();
            self.wake_progress();
        }

        let ApiServerEvent::Request(request) = event else { return false };
        self.check_control_plane();
        match request.kind {
            Kind::Event => return self.event_requested(server, request, cause),
            _ if matches!(request.from, Endpoint::Kubelet(_) | Endpoint::ApiServer(_)) => {}
            Kind::Lease | Kind::COMPONENT_STATUS => self.lease_requested(request),
            Kind::Node => self.node_requested(request),
            kind if request.verb.mutating() && GATEKEEPERS.contains(&kind.group()) => self.disturb(Part::ControlPlane),
            _ => {}
        }
        false
    }

    /// A user is about to read the stored objects of a kind.
    pub fn before_reading(&mut self, kind: Kind) {
        if kind == Kind::Event {
            self.rest.are_events_read = true;
            if self.rest.are_events_missing {
                self.report_missing("Events");
            }
        } else if kind == Kind::Lease {
            self.disturb(Part::ControlPlane);
            if self.rest.are_leases_old {
                self.report_missing("Leases");
            }
        }
    }

    /// A client works on etcd itself, and sees its revisions and its size: nothing rests from now on.
    pub(in crate::world) fn end_rest(&mut self) {
        if self.setup.outcomes_only && !std::mem::replace(&mut self.rest.is_over, true) {
            self.disturb(Part::ControlPlane);
            self.report_missing("the contents of etcd");
        }
    }

    fn event_requested(&mut self, server: u8, request: &Request, cause: RecordId) -> bool {
        if !request.verb.mutating() && self.is_of_user(request.from) {
            self.before_reading(Kind::Event);
        }
        if self.rest.are_events_read || !unread::is_routine_event(request) || !self.is_undisturbed(Part::ControlPlane) {
            return false;
        }

        // The client has sent it all the same, since it shares a rate limit with the requests that matter.
        self.rest.are_events_missing = true;
        let result = Ok(unread::acknowledgement());
        let reply = Reply { number: request.number, result, warnings: Vec::new(), created: false };
        let event = Event::delivery(request.from, Delivery::Reply(Box::new(reply)));
        self.pass(Endpoint::ApiServer(server), cause, |world, out| {
            out.send(request.from, world.rest.round_trip, event)
        });
        true
    }

    fn lease_requested(&mut self, request: &Request) {
        let is_named = !request.key.name.is_empty();
        let is_of_candidate = matches!(request.agent, Agent::ControllerManager(_) | Agent::Scheduler(_))
            || matches!(request.from, Endpoint::Custom(_));

        if is_named && &*request.key.namespace == "kube-node-lease" {
            if let Some(node) = self.node_named(&request.key.name) {
                self.disturb(Part::Client(Endpoint::Kubelet(node)));
            }
        } else if is_named && is_of_candidate {
            return self.wake_election(&request.key);
        } else if request.verb.mutating() || self.is_of_user(request.from) {
            self.disturb(Part::ControlPlane);
        }

        if self.rest.are_leases_old && self.is_of_user(request.from) {
            self.report_missing("Leases");
        }
    }

    fn node_requested(&mut self, request: &Request) {
        if request.verb == Verb::DeleteCollection || request.verb == Verb::Watch && self.is_of_user(request.from) {
            self.disturb(Part::ControlPlane);
        } else if request.verb.mutating()
            && let Some(node) = self.node_named(&request.key.name)
        {
            // The node monitor forgets a deleted node, and with it that its Lease rests.
            let is_deleted = request.verb == Verb::Delete;
            self.disturb(if is_deleted { Part::Client(Endpoint::Kubelet(node)) } else { Part::Node(node) });
        }
    }

    fn node_named(&mut self, name: &str) -> Option<u32> {
        let numbers = &mut self.rest.node_numbers;
        for (number, node) in self.setup.nodes.iter().enumerate().skip(numbers.len()) {
            Arc::make_mut(numbers).insert(node.name.clone(), number as u32);
        }
        numbers.get(name).copied()
    }

    fn report_missing(&mut self, what: &str) {
        self.report_assumption(AssumptionKind::OutcomesOnly.about(what.to_owned()));
    }
}
