//! What lies between a client and a pod besides the rules of its node: names, policies, links, tables of connections.
//! The cluster knows these, and answers for each try of a request.

use std::net::Ipv4Addr;
use std::sync::Arc;

use super::calls::Caller;
use super::flow::Flow;
use super::requests::Origin;
use super::results::LossCause;
use super::{Context, FlowSpec, Loss, Traffic};
use kernel::out::RecordId;
use kernel::{Duration, Rng};
use objects::Uid;
use protocol::proxy::Tables;

/// What stops a packet on its way to a pod.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Obstacle {
    /// The lookup of a name has failed, or has taken too long.
    Dns,
    /// The load balancer has no nodes.
    Balancer,
    /// A node's table of connections is full.
    Conntrack,
    /// A link is cut, or too slow.
    Link,
    /// A node has no routes to the pods of another.
    PodNetwork,
    Policy,
    /// The pod at either end hangs.
    Hang,
}

impl Obstacle {
    pub const ALL: [Obstacle; 7] = [
        Obstacle::Dns,
        Obstacle::Balancer,
        Obstacle::Conntrack,
        Obstacle::Link,
        Obstacle::PodNetwork,
        Obstacle::Policy,
        Obstacle::Hang,
    ];

    /// The spelling in scripts.
    pub fn as_str(self) -> &'static str {
        match self {
            Obstacle::Dns => "dns",
            Obstacle::Balancer => "balancer",
            Obstacle::Conntrack => "conntrack",
            Obstacle::Link => "link",
            Obstacle::PodNetwork => "pod_network",
            Obstacle::Policy => "policy",
            Obstacle::Hang => "hang",
        }
    }
}

/// One try of a request.
pub struct Attempt<'a> {
    pub flow: u32,
    pub spec: &'a FlowSpec,
    /// The node of the client, or whose node port it uses, and its rules.
    pub node: u32,
    pub tables: Option<&'a Arc<Tables>>,
    /// The pod that sends it, if it is a call.
    pub caller: Option<Uid>,
    /// Number of the request within its stream, and of its earlier tries.
    pub number: (u64, u8),
    /// The pod to which the rules lead, with its node and address.
    pub to: Option<(u32, Uid, Ipv4Addr)>,
    /// Whether it opens a connection.
    pub is_new: bool,
}

/// What an attempt takes beyond its stream's latency.
#[derive(Clone, Copy, Debug, Default)]
pub struct Delays {
    /// Before it leaves.
    pub lookup: Duration,
    /// In each direction.
    pub link: Duration,
}

/// An attempt that reaches no pod.
#[derive(Clone, Copy, Debug)]
pub struct Stopped {
    pub by: Obstacle,
    /// Time after which the client gets an error; `None`: it waits until its timeout.
    pub after: Option<Duration>,
    /// The HTTP status, if the pod itself answers with an error because of a fault.
    pub status: Option<u16>,
}

impl From<Obstacle> for Stopped {
    fn from(by: Obstacle) -> Self {
        Stopped { by, after: None, status: None }
    }
}

/// The way from clients to pods.
pub trait Path {
    /// # Errors
    /// What has stopped the attempt.
    fn take(&self, attempt: &Attempt<'_>) -> Result<Delays, Stopped>;
}

impl Flow {
    /// The node of the next request: its index among the stream's nodes, and its number.
    pub(super) fn draw_node(&self, rng: &mut Rng) -> Option<(u32, u32)> {
        let nodes = self.senders.as_ref().unwrap_or(&self.spec.nodes);
        let which = rng.below(nodes.len().max(1) as u64) as u32;
        let node = nodes.get(which as usize).copied()?;
        Some((if self.senders.is_some() { node } else { which }, node))
    }
}

impl Traffic {
    /// The objects from which the rules of a node were built; `None` if it has no rules.
    pub fn tables_of(&self, node: u32) -> Option<&Arc<Tables>> {
        self.nodes.get(&node)?.tables.as_ref()
    }

    /// Replaces the nodes of a stream that was started with all of them. A node may be there several times.
    pub fn send_from(&mut self, flow: u32, nodes: Arc<[u32]>) {
        let Some(flow) = self.flows.get_mut(flow as usize) else { return };
        let kept = nodes.iter().max().map_or(0, |last| (*last as usize + 1) * flow.spec.keep_alive as usize);
        flow.connections.resize(kept.max(flow.connections.len()), None);
        flow.senders = Some(nodes);
    }

    /// Sends a try on its way to an address. The error has the time until the client learns of its loss.
    pub(super) fn travel(
        &mut self,
        (origin, tries, caller): (Origin, u8, Option<Caller>),
        (to, is_new): (Option<Ipv4Addr>, bool),
        ctx: &Context<'_>,
    ) -> Result<Delays, (Duration, (Loss, RecordId), LossCause)> {
        let (Some(path), Some(flow)) = (ctx.path, self.flows.get(origin.flow as usize)) else {
            return Ok(Delays::default());
        };
        let to = to.and_then(|address| self.servers.get(&address).map(|server| (server.node, server.uid, address)));
        let Origin { node, number, .. } = origin;
        let tables = self.tables_of(node);
        let caller = caller.and_then(|(address, _)| self.servers.get(&address)).map(|server| server.uid);
        let attempt =
            Attempt { flow: origin.flow, spec: &flow.spec, node, tables, caller, number: (number, tries), to, is_new };
        let timeout = flow.spec.timeout;
        let Stopped { by, after, status } = match path.take(&attempt) {
            Ok(delays) if delays.lookup + delays.link.times(2) < timeout => return Ok(delays),
            Ok(delays) => if delays.lookup > delays.link { Obstacle::Dns } else { Obstacle::Link }.into(),
            Err(stopped) => stopped,
        };
        if let Some(flow) = self.flows.get_mut(origin.flow as usize).filter(|_| status.is_none()) {
            flow.stopped_by[by as usize] += 1;
        }
        let is_of_fault = matches!(by, Obstacle::Dns | Obstacle::Link | Obstacle::PodNetwork | Obstacle::Hang);
        let cause = if is_of_fault { ctx.fault } else { RecordId::default() };
        let by = status.map_or(LossCause::Path(by), LossCause::ServerError);
        let early = after.filter(|after| *after < timeout);
        Err(early.map_or((timeout, (Loss::TimedOut, cause), by), |after| (after, (Loss::Refused, cause), by)))
    }
}
