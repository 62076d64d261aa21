//! What a handler of the packet path asks for.
//!
//! The path is no process at the end of a link, so most of its requests are no messages: they take effect at once, in
//! their order, when the handler has returned.

use std::net::Ipv4Addr;
use std::ops::Range;
use std::sync::Arc;

use super::policies::Denial;
use container::{HttpRequest, Request};
use kernel::Duration;
use objects::Uid;
use protocol::assumption::AssumptionReport;
use protocol::inside::{Caller, InsideEvent, Place};

/// Collects the requests of a handler.
#[derive(Clone, Debug, Default)]
pub(crate) struct Out {
    actions: Vec<Action>,
    /// Why policies have dropped the last dropped packet. A step that reads this field clears it before sending
    /// packets.
    pub(super) denial: Option<Arc<Denial>>,
}

/// One request of a handler.
#[derive(Clone, Debug)]
pub(crate) enum Action {
    /// Deliver a request, a packet or a reply after its time in the network.
    Deliver { after: Duration, event: Box<InsideEvent> },
    /// Let the host of the run answer a program that calls a client such as kubectl.
    RunClient { place: Place, id: u64, request: Request },
    /// Pass on an HTTP request that has reached the API server or a kubelet at this address.
    CallApi { from: Caller, request: HttpRequest, address: Ipv4Addr },

    /// Inform the kubelet of a node.
    Kubelet(u32, Notice),
    /// Let a new node wait for the network plugin, and the others for their routes to it.
    AwaitRoutes(u32),
    /// Give a new node another range for its pods than follows from its number.
    AssignRange { node: u32, range: Option<Ipv4Addr> },

    /// Give each of these nodes a kube-proxy, unless it has one.
    EnsureProxies(Range<u32>),
    /// Replace the nodes from which a stream of `traffic` is sent. Those without a kube-proxy get one.
    SendFrom { flow: u32, nodes: Arc<[u32]> },
    /// Tell the metrics server what the queries to a DNS server use. [10^-9 CPU]
    UseCpu { pod: Uid, cpu: u64 },

    /// Report what the run has only assumed.
    Report(AssumptionReport),
    /// A pod has accepted a connection: report it if the unknown CPU time of that matters.
    Reached { node: u32, pod: Uid },
}

/// What a kubelet learns from the network.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Notice {
    /// Whether the cluster has a range of pod addresses for its node.
    HasRange(bool),
    /// Whether the subnet lacks an address for its next pod.
    SubnetIsEmpty(bool),
    /// A container of this pod runs. If it is the agent of a network plugin, that takes over.
    AgentMayRun(Uid),
    /// Its node has no routes to any other.
    RoutesLost,
    /// The DNS server at a port of a pod has gone beyond its memory limit.
    DnsOutOfMemory { pod: Uid, port: u16 },
}

impl Out {
    /// Takes the requests, in order. The memory stays for the next handler.
    pub fn drain(&mut self) -> impl Iterator<Item = Action> {
        self.actions.drain(..)
    }

    pub(super) fn push(&mut self, action: Action) {
        self.actions.push(action);
    }

    pub(super) fn after(&mut self, after: Duration, event: InsideEvent) {
        self.push(Action::Deliver { after, event: Box::new(event) });
    }

    pub(super) fn tell_kubelet(&mut self, node: u32, notice: Notice) {
        self.push(Action::Kubelet(node, notice));
    }

    pub(super) fn report(&mut self, report: AssumptionReport) {
        self.push(Action::Report(report));
    }
}
