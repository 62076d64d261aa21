//! The way of a packet to a pod, for `traffic`, programs in containers, lookups and the calls of webhooks alike.
//!
//! In the order in which a packet meets them: `lookups` (its name; `node_caches` and `name_servers` answer),
//! `balancers` (the node, if it comes from outside), `rules` (the endpoint), in [`World::deliver`] `conntrack`,
//! `routes` (links and the pod network) and `policies`, and `queues` in the pod. `streams` sends the requests of
//! `traffic` this way; the module `network` beside this one does so for the others. A kubelet's probes do not leave
//! their node, which no policy closes. `addresses` has those for which nodes compete, and `checks` what goes on
//! without packets.

mod addresses;
#[path = "load_balancers.rs"]
mod balancers;
mod checks;
mod conntrack;
#[path = "dns_lookups.rs"]
mod lookups;
#[path = "dns_servers.rs"]
mod name_servers;
#[path = "dns_caches.rs"]
mod node_caches;
mod policies;
mod queues;
mod routes;
mod rules;
mod streams;

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::Arc;

pub(super) use self::checks::{Checks, started_in};
pub(super) use self::lookups::{NameService, Question};
pub(super) use self::rules::Routed;
pub use self::streams::{Clients, Lookups};
use super::World;
use addons::traffic::Obstacle;
use container::Protocol;
use objects::{Key, Kind, Object, Uid};
use protocol::shortcut::Taken;

/// Who sends a packet, as policies see it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Sender {
    /// A pod on its node.
    Pod(u32, Uid),
    /// A machine with this address: a node, or the control plane's.
    Host(Ipv4Addr),
    /// No pod; its address is not known.
    Outside,
    /// Nothing is known of it.
    Unknown,
}

/// The first packet of a connection, or a datagram.
#[derive(Clone, Copy, Debug)]
pub(super) struct FirstPacket {
    pub sender: Sender,
    /// The node on which it is; `None` while it is on a machine beside them.
    pub node: Option<u32>,
    pub protocol: Protocol,
}

/// What accepts a packet.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Receiver {
    pub node: u32,
    pub pod: Uid,
    pub address: Ipv4Addr,
    pub port: u16,
}

/// The state of the way. It exists once a packet has been sent, or a fault concerns it.
#[derive(Clone, Debug, Default)]
pub(super) struct Way {
    api: FromApi,
    /// Whether a node has ever lost its pod network.
    pub is_disturbed: bool,
    addresses: addresses::Addresses,
    conntrack: conntrack::Conntrack,
    node_caches: node_caches::NodeCaches,
    /// Whether a saved cluster has the Service of the name server but not its pods; `None` until that is needed.
    lacks_saved_name_servers: Option<bool>,
    name_servers: name_servers::NameServers,
    streams: BTreeMap<u32, Box<streams::Stream>>,
    /// Whether a stream waits for its first request.
    has_new_streams: bool,
    /// Whether the requests of a stream need more than their nodes' rules, even while all is well.
    has_demanding_streams: bool,
    /// Shortcuts that have not been reported yet.
    taken: Vec<Taken>,
}

/// What follows from the stored objects, at one revision.
#[derive(Clone, Debug, Default)]
struct FromApi {
    revision: u64,
    has_policies: bool,
    /// Whether pods answer lookups. Without them the cluster has a name server that always does.
    has_name_servers: bool,
    has_node_caches: bool,
    /// The nodes that are route reflectors.
    reflectors: Vec<u32>,
    /// Whether policies let a sender reach a receiver.
    verdicts: BTreeMap<(Sender, Receiver, Protocol), bool>,
    /// The receivers for which the policies of a stream's unknown clients have been looked at.
    unknown_clients: BTreeSet<(u32, Receiver)>,
    /// The port of each stream's endpoints.
    ports: BTreeMap<(u32, Ipv4Addr), u16>,
}

/// The Service of the cluster's name servers.
pub(super) fn name_service() -> Key {
    Key::new("kube-system", "kube-dns")
}

impl World {
    /// Calls `work` with the state of the way, which is up to date.
    pub(super) fn on_way<T>(&mut self, work: impl FnOnce(&mut World, &mut Way) -> T) -> T {
        let mut way = self.way.take().unwrap_or_default();
        if way.api.revision != self.revision() {
            let is_lacking = *way.lacks_saved_name_servers.get_or_insert_with(|| self.lacks_saved_name_servers());
            let has_name_servers = !is_lacking && self.has_name_servers();
            way.api = FromApi {
                revision: self.revision(),
                has_policies: self.has_objects(Kind::NetworkPolicy),
                has_name_servers,
                has_node_caches: has_name_servers && self.has_node_caches(),
                reflectors: self.reflectors(),
                ..FromApi::default()
            };
            self.check_reflectors(&way.api.reflectors);
            // Programs do not announce their connections, and can fill a small table.
            way.conntrack.is_counting |= self.setup.network.conntrack_max.is_some();
        }
        let result = work(self, &mut way);
        way.taken.drain(..).for_each(|taken| self.report_shortcut(taken));
        self.way = Some(way);
        result
    }

    fn has_name_servers(&self) -> bool {
        self.setup.like.is_some() || self.object(Kind::Service, &name_service()).is_some()
    }

    /// So it is with a cloud's own name server, or with the dump of a few namespaces.
    fn lacks_saved_name_servers(&self) -> bool {
        let saved = |kind: Kind| self.setup.objects.iter().filter(move |object| object.kind() == kind);
        let answers = |pod: &Arc<Object>| pod.meta().labels.get("k8s-app").is_some_and(|app| &**app == "kube-dns");
        saved(Kind::Service).any(|service| service.key() == name_service()) && !saved(Kind::Pod).any(answers)
    }

    /// Takes a packet from its node to a pod.
    ///
    /// # Errors
    /// What drops it.
    pub(super) fn deliver(&self, way: &mut Way, packet: FirstPacket, to: Receiver) -> Result<(), Obstacle> {
        self.track(way, packet.node, packet.protocol)?;
        self.cross(way, packet.node, to.node, to.address)?;
        self.track(way, Some(to.node).filter(|node| packet.node != Some(*node)), packet.protocol)?;
        if self.policies_allow(way, packet, to) { Ok(()) } else { Err(Obstacle::Policy) }
    }
}
