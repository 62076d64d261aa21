//! Remembers which ports of a pod are open. The pod's kubelet checks a port once, and again after each of its reports.

use std::net::Ipv4Addr;

use objects::Uid;
use protocol::traffic::{PodServer, TrafficEvent};

use super::Traffic;
use super::results::LossCause;
use super::server::{Server, Ticket};
use crate::proxy::route::TargetPort;

/// A port of a pod, with the request that has arrived there.
#[derive(Clone, Copy, Debug)]
pub struct PodPort {
    pub node: u32,
    pub pod: Uid,
    pub port: TargetPort,
    address: Ipv4Addr,
    ticket: Ticket,
}

/// The check of a port, which begins and ends within one event.
#[derive(Clone, Copy, Debug, Default)]
pub(super) enum PortCheck {
    /// There are no kubelets to ask: a pod that listens has every port.
    #[default]
    Off,
    Idle,
    Asked(PodPort),
    Answered(Option<LossCause>),
}

/// What becomes of a request at its port.
pub(super) enum Arrival {
    Accepted,
    Refused(LossCause),
    /// It arrives again when the port has been checked.
    Unchecked,
}

impl PortCheck {
    pub(super) fn arrival(
        &mut self,
        server: &Server,
        address: Ipv4Addr,
        port: Option<TargetPort>,
        ticket: Ticket,
    ) -> Arrival {
        let refusal = match (&*self, port) {
            (PortCheck::Off, _) | (_, None) => (!server.listening).then_some(LossCause::NotListening),
            (&PortCheck::Answered(refusal), _) => {
                *self = PortCheck::Idle;
                refusal
            }
            (_, Some(port)) => {
                let Some((_, refusal)) = server.ports.iter().find(|(checked, _)| *checked == port) else {
                    *self = PortCheck::Asked(PodPort { node: server.node, pod: server.uid, port, address, ticket });
                    return Arrival::Unchecked;
                };
                *refusal
            }
        };
        refusal.map_or(Arrival::Accepted, Arrival::Refused)
    }
}

impl Traffic {
    /// From now on the caller answers [`Traffic::port_to_check`] after each event.
    pub fn check_ports(&mut self) {
        self.port_check = PortCheck::Idle;
    }

    /// The port at which a request has just arrived, if its state is not known.
    pub fn port_to_check(&self) -> Option<PodPort> {
        if let PortCheck::Asked(port) = self.port_check { Some(port) } else { None }
    }

    /// Takes the result of a check: why the port refuses requests, if it does. Returns the event to handle at once.
    pub fn port_checked(&mut self, checked: PodPort, refusal: Option<LossCause>) -> TrafficEvent {
        self.port_check = PortCheck::Answered(refusal);

        if let Some(server) = self.servers.get_mut(&checked.address) {
            server.ports.push((checked.port, refusal));
        }
        TrafficEvent::Arrive(checked.ticket.0, checked.ticket.1)
    }

    /// Forgets the ports of a pod that has changed. Returns whether the report has no other news.
    pub(super) fn forget_ports(&mut self, report: &PodServer) -> bool {
        let Some(server) = self.servers.get_mut(&report.address) else { return false };
        server.ports.clear();
        (server.uid, server.container, server.listening) == (report.uid, report.container, report.listening)
    }
}
