//! Everything that can happen in a cluster, as one closed enum.
//!
//! A run is a queue of [`Event`]s, ordered by virtual time. The world takes the earliest and passes it to its
//! [receiver](Event::receiver). That component changes its own state and fills an [`Effects`] with messages and timers,
//! which become the next events. In the queue, each is wrapped in a [`Queued`] that remembers its cause.
//!
//! A component has one variant here, which holds an enum of its own events. Read `World::dispatch` in the engine's
//! `world.rs` next: it is the match over this enum.

use crate::api_clients::ApiClientsEvent;
use crate::api_server::ApiServerEvent;
use crate::assumption::AssumptionReport;
use crate::balancer::BalancerEvent;
use crate::controller_manager::ControllerManagerEvent;
use crate::custom::CustomEvent;
use crate::distribution::ContainerStep;
use crate::inside::InsideEvent;
use crate::kubelet::KubeletEvent;
use crate::kubelet::pull::PullRequest;
use crate::machines::MachineOrder;
use crate::metrics::MetricsEvent;
use crate::process::Process;
use crate::proxy::ProxyEvent;
use crate::request::{Delivery, Request};
use crate::scheduler::SchedulerEvent;
use crate::trace::Note;
use crate::traffic::TrafficEvent;
use etcd::{EtcdEvent, Response};
use kernel::out::{Out, RecordId};
use kernel::{Duration, Endpoint};

pub use crate::api_server::EtcdValue;

/// A message that arrives, or a timer that fires.
///
/// Replicas and nodes are numbered from 0: a `u8` selects a replica, a `u32` a node. Large content is boxed, because
/// the queue moves every event several times.
#[derive(Clone, Debug)]
pub enum Event {
    /// To a member of etcd.
    Etcd(u8, EtcdEvent<EtcdValue>),
    /// To a kube-apiserver.
    ApiServer(u8, ApiServerEvent),
    /// To a kube-controller-manager, which runs all built-in controllers.
    ControllerManager(u8, ControllerManagerEvent),
    /// To a kube-scheduler.
    Scheduler(u8, SchedulerEvent),
    /// To the kubelet of a node.
    Kubelet(u32, KubeletEvent),
    /// To a custom controller, such as one written in a script.
    Custom(u8, CustomEvent),
    /// To the metrics server.
    MetricsServer(MetricsEvent),

    /// A node pulls an image. This is never queued: the world asks the registry at once, and queues its reply.
    Registry(Box<PullRequest>),
    /// A node has finished shutting down. The numbers are the node, and the boot during which the shutdown began.
    PowerOff(u32, u32),
    /// To the provider of the machines.
    Machine(MachineOrder),

    /// To the kube-proxy of a node.
    Proxy(u32, ProxyEvent),
    /// To the traffic generator, which sends the requests of users to Services.
    Traffic(TrafficEvent),
    /// To or from containers whose programs are simulated.
    Inside(Box<InsideEvent>),
    /// To the pods that are clients of the API.
    ApiClients(ApiClientsEvent),
    /// A client that got `429 Too Many Requests` has waited long enough, and sends its request again.
    Retry(Box<Request>),

    /// The supervisor restarts a process.
    Restart(Process),
    /// A timer of a restart: checks whether the old process has ended, so that the new process can start.
    StartAgain(Process),
    /// A kubelet reports the state of the container in which a process of the cluster runs.
    Component(Process, ContainerStep),
    /// A process that was stalled for lack of CPU continues.
    CpuFree(Process),
    /// All watches of a client are closed.
    DropWatches(Endpoint),
    /// A client has received nothing from an API server for a while.
    Silence {
        /// The client that waits.
        client: Endpoint,
        /// The number of the silent API server.
        server: u8,
    },
    /// To the load balancer in front of the API servers.
    Balancer(BalancerEvent),

    /// From an API server to a client outside the cluster, such as kubectl, which reads it from its mailbox.
    Outside(Delivery),
    /// From an etcd member to a client outside the cluster, such as etcdctl, with the number of its request.
    Operator(u64, Box<Response<EtcdValue>>),

    /// The run relies on something that is not simulated. This is never queued, so reporting it changes no run.
    Shortcut(Box<AssumptionReport>),
}

/// An event in the queue.
#[derive(Clone, Debug)]
pub struct Queued {
    /// What happens.
    pub event: Event,
    /// The trace record that has led to it.
    pub cause: RecordId,
    /// The incarnation of the receiving process that the event is for, or [`ANY_INCARNATION`]. A restarted process must
    /// not get the timers and replies of its predecessor.
    pub incarnation: u32,
}

/// Marks an event that stays valid when its receiver restarts.
pub const ANY_INCARNATION: u32 = u32::MAX;

/// What a component asks for while it handles an event: messages, timers and trace records.
pub type Effects = Out<Event, Note>;

impl Event {
    /// The endpoint that handles the event. The handler runs with that endpoint's clock and CPU speed, and sends its
    /// messages from that endpoint.
    #[inline]
    pub fn receiver(&self) -> Endpoint {
        match self {
            Event::Etcd(member, _) => Endpoint::Etcd(*member),
            Event::ApiServer(number, _) => Endpoint::ApiServer(*number),
            Event::ControllerManager(number, _) => Endpoint::ControllerManager(*number),
            Event::Scheduler(number, _) => Endpoint::Scheduler(*number),
            Event::Kubelet(node, _) => Endpoint::Kubelet(*node),
            Event::Proxy(node, _) => Endpoint::Proxy(*node),
            Event::Custom(number, _) => Endpoint::Custom(*number),
            Event::Retry(request) => request.from,

            // No process of the cluster handles these events, so no crash or hang can delay them.
            Event::MetricsServer(_)
            | Event::ApiClients(_)
            | Event::Registry(_)
            | Event::PowerOff(..)
            | Event::Machine(_)
            | Event::Traffic(_)
            | Event::Inside(_)
            | Event::Restart(_)
            | Event::StartAgain(_)
            | Event::Component(..)
            | Event::CpuFree(_)
            | Event::DropWatches(_)
            | Event::Silence { .. }
            | Event::Balancer(_)
            | Event::Shortcut(_)
            | Event::Outside(_)
            | Event::Operator(..) => Endpoint::Outside,
        }
    }

    /// Wraps a message of an API server in the event that its client understands.
    pub fn delivery(to: Endpoint, delivery: Delivery) -> Event {
        match to {
            Endpoint::ControllerManager(number) => {
                Event::ControllerManager(number, ControllerManagerEvent::Delivery(delivery))
            }
            Endpoint::Scheduler(number) => Event::Scheduler(number, SchedulerEvent::Delivery(delivery)),
            Endpoint::Kubelet(node) => Event::Kubelet(node, KubeletEvent::Delivery(delivery)),
            Endpoint::Proxy(node) => Event::Proxy(node, ProxyEvent::Delivery(delivery)),
            Endpoint::Custom(number) => Event::Custom(number, CustomEvent::Delivery(delivery)),
            Endpoint::Outside | Endpoint::ApiServer(_) | Endpoint::Etcd(_) => Event::Outside(delivery),
        }
    }

    /// The API server's message in this event, if any. The reverse of [`Event::delivery`].
    pub fn delivered(&self) -> Option<&Delivery> {
        match self {
            Event::ControllerManager(_, ControllerManagerEvent::Delivery(delivery))
            | Event::Scheduler(_, SchedulerEvent::Delivery(delivery))
            | Event::Kubelet(_, KubeletEvent::Delivery(delivery))
            | Event::Proxy(_, ProxyEvent::Delivery(delivery))
            | Event::Custom(_, CustomEvent::Delivery(delivery))
            | Event::Outside(delivery) => Some(delivery),
            _ => None,
        }
    }

    /// Whether this event carries a reply of the API server.
    pub fn is_reply(&self) -> bool {
        self.reply_number().is_some()
    }

    /// If this event carries a reply: the number of the request that it answers.
    pub fn reply_number(&self) -> Option<u64> {
        match self.delivered()? {
            Delivery::Reply(reply) => Some(reply.number),
            _ => None,
        }
    }

    /// If this event carries watch events: the number of their watch.
    pub fn watch_number(&self) -> Option<u64> {
        match self.delivered()? {
            Delivery::Watch { number, .. } => Some(*number),
            _ => None,
        }
    }
}

impl Queued {
    /// An event that stays valid when its receiver restarts.
    pub fn to_any(event: Event, cause: RecordId) -> Self {
        Queued { event, cause, incarnation: ANY_INCARNATION }
    }
}

impl AssumptionReport {
    /// Hands the assumption to the world.
    pub fn report(self, out: &mut Effects) {
        out.after(Duration::ZERO, Event::Shortcut(Box::new(self)));
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_queued_event_fits_a_cache_line() {
        let size = size_of::<super::Queued>();
        assert!(size <= 64, "{size} bytes: box the content of the largest variant");
    }
}
