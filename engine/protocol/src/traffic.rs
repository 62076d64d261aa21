//! Events of the traffic generator: reports of kubelets and kube-proxies, and reasons for lost requests.

use std::net::Ipv4Addr;
use std::sync::Arc;

use crate::proxy::Tables;
use crate::work::WorkEvent;
use kernel::out::RecordId;
use objects::{Key, Uid};

/// An event of the traffic generator.
#[derive(Clone, Debug)]
pub enum TrafficEvent {
    /// The next request of a flow is due.
    Next(u32),
    /// A request arrives at its pod, unless it has been given up meanwhile.
    Arrive(u32, u32),
    /// A request is retried.
    Again(u32, u32),
    /// A kubelet reports the state of a pod.
    Pod(Box<PodServer>),
    /// A kube-proxy has synced the rules of its node.
    Rules {
        node: u32,
        /// The objects from which the rules were built.
        tables: Arc<Tables>,
        /// The trace record of the sync.
        record: RecordId,
    },
    Second,
    /// Of the servers in pods.
    Work(WorkEvent),
    /// An entrance of a Service adds or removes a target, or a fault has changed which targets answer.
    Targets,
}

/// The state of a pod's server, as its kubelet reports it.
#[derive(Clone, Debug)]
pub struct PodServer {
    pub node: u32,
    pub address: Ipv4Addr,
    pub uid: Uid,
    pub key: Key,
    /// The container that handles requests, if it runs.
    pub container: Option<u64>,
    /// Whether it accepts new connections.
    pub listening: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub enum Loss {
    /// Connection refused: no program listened, or the Service had no endpoints.
    Refused,
    /// Timeout: a node without power, a link that is cut, rules that drop packets, or an overloaded pod.
    TimedOut,
    /// Connection reset by peer: the container ended before it had responded.
    Reset,
    /// The pod's queue was full.
    Overloaded,
}

impl Loss {
    pub const ALL: [Loss; 4] = [Loss::Refused, Loss::TimedOut, Loss::Reset, Loss::Overloaded];

    /// The spelling in scripts and the trace.
    pub fn as_str(self) -> &'static str {
        match self {
            Loss::Refused => "refused",
            Loss::TimedOut => "timeout",
            Loss::Reset => "reset",
            Loss::Overloaded => "overloaded",
        }
    }
}
