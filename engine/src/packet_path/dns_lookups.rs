//! A lookup as a resolver makes it: the names of its search list one after the other, each as queries for A and AAAA
//! that go to the name server's Service like any datagram. A lost query is sent again after the resolver's timeout.
//!
//! All queries of a lookup meet the cluster as it is when the lookup begins.
//!
//! Models: glibc resolv/res_query.c and res_send.c. Left out: further name servers of a resolver, answers over TCP.

use std::net::Ipv4Addr;

use super::name_servers::Data;
use super::{FirstPacket, Receiver, Routed, Sender, Way};
use crate::World;
use crate::world::names::{DOMAIN, Zone};
use addons::proxy::route::Route;
use container::{NetError, Protocol};
use kernel::{Duration, Rng};
use kubelet::inside::sockets::Port;
use kubelet::name_server::NodeCache;

/// A shorter wait in a name server is not counted: it is within the spread of the links.
const UNNOTICED: Duration = Duration::from_millis(1);

/// Where the queries of a client go.
#[derive(Clone, Debug)]
pub(in crate::world) enum NameService {
    /// To one of these pods, each with its port; without any they are refused.
    Pods(Vec<(u32, Ipv4Addr, u16)>),
    Dropped,
}

/// A lookup.
#[derive(Clone, Debug)]
pub(in crate::world) struct Question {
    /// The full names, in the order in which they are asked for.
    pub names: Vec<String>,
    /// Number of queries for each.
    pub queries: u64,
    pub timeout: Duration,
    pub attempts: usize,
}

/// Why a query has no answer.
enum Silence {
    Lost,
    Refused,
}

impl World {
    /// The pods to which the rules for the name server's Service lead.
    pub(in crate::world) fn name_service_of(&self, routed: &Routed) -> NameService {
        let pod = |address: &Ipv4Addr| Some((self.node_of(*address), *address, routed.target_port(*address)?));
        match &routed.resolved.route {
            Route::To(addresses) => NameService::Pods(addresses.iter().filter_map(pod).collect()),
            Route::Reject => NameService::Pods(Vec::new()),
            Route::Drop => NameService::Dropped,
        }
    }

    /// Asks for names until `find` has an answer for one. Returns that, and the time beyond a healthy exchange. The
    /// resolver repeats no query after its client's `patience`.
    pub(in crate::world) fn ask<T>(
        &self,
        way: &mut Way,
        (sender, node, service): (Sender, u32, &NameService),
        (question, patience): (&Question, Duration),
        rng: &mut Rng,
        find: impl Fn(&Zone<'_>, &str) -> Option<T>,
    ) -> (Duration, Result<T, NetError>) {
        let mut packet = FirstPacket { sender, node: Some(node), protocol: Protocol::Udp };
        let cache = match self.node_cache(way, node).filter(|_| !question.names.is_empty()) {
            None => None,
            Some(NodeCache::Runs { since }) if self.policies_allow_lookup(way, packet) => {
                packet.sender = Sender::Host(self.setup.node_ip(node));
                Some((node, since))
            }
            Some(_) => return (question.timeout.times(question.attempts as u64), Err(NetError::NoServer)),
        };
        let (mut took, mut error) = (Duration::ZERO, NetError::NotFound);
        for name in &question.names {
            let is_local = cache.is_some_and(|it| !name.ends_with(DOMAIN) || way.node_caches.has(it, name, self.now));
            let mut answer = is_local.then_some(Data::Current);
            for _ in 0..if is_local { 0 } else { question.attempts } {
                match self.exchange(way, (packet, node), service, question.queries, rng) {
                    Ok((wait, _)) if wait >= question.timeout => took += question.timeout,
                    Ok((wait, data)) => {
                        took += wait;
                        answer = Some(data);
                    }
                    Err(Silence::Lost) => took += question.timeout,
                    Err(Silence::Refused) => {}
                }
                if answer.is_some() || took >= patience {
                    break;
                }
            }
            let old = match answer {
                None => return (took, Err(NetError::NoServer)),
                // SERVFAIL, after which a resolver goes on with its list.
                Some(Data::Missing) if name.ends_with(DOMAIN) => {
                    error = NetError::NoServer;
                    continue;
                }
                Some(Data::Outside) if name.ends_with(DOMAIN) || name.ends_with(".in-addr.arpa") => continue,
                Some(Data::Old(tables)) => Some(tables),
                Some(Data::Current | Data::Missing | Data::Outside) => None,
            };
            let found = find(&Zone { world: self, old: old.as_deref() }, name);
            if let Some(cache) = cache.filter(|_| !is_local) {
                way.node_caches.keep(cache, name, found.is_some(), self.now);
            }
            if let Some(found) = found {
                return (took, Ok(found));
            }
        }
        (took, Err(error))
    }

    /// Sends queries once. Returns the time until their answer, and what that is made from.
    fn exchange(
        &self,
        way: &mut Way,
        (packet, from): (FirstPacket, u32),
        service: &NameService,
        queries: u64,
        rng: &mut Rng,
    ) -> Result<(Duration, Data), Silence> {
        if !way.api.has_name_servers {
            let passes = self.policies_allow_lookup(way, packet);
            return if passes { Ok((Duration::ZERO, Data::Current)) } else { Err(Silence::Lost) };
        }
        let NameService::Pods(pods) = service else { return Err(Silence::Lost) };
        let &(node, address, port) = pods.get(rng.below(pods.len().max(1) as u64) as usize).ok_or(Silence::Refused)?;
        let kubelet = self.kubelets.get(node as usize).ok_or(Silence::Lost)?;
        let at = Port { protocol: Protocol::Udp, number: port, local: false };
        // The network of a pod stays while its container is down.
        let without_program = || kubelet.pod_addresses().find(|(_, own)| *own == address).map(|(pod, _)| pod);
        let pod = kubelet.pod_at_port(address, at).or_else(without_program).ok_or(Silence::Lost)?;
        let to = Receiver { node, pod, address, port };
        self.deliver(way, packet, to).map_err(|_| Silence::Lost)?;
        let mut delay = Duration::ZERO;
        for trouble in self.troubles(from, node) {
            if rng.unit() < trouble.loss {
                return Err(Silence::Lost);
            }
            delay += trouble.delay;
        }
        if !kubelet.may_accept(pod, at, self.now) {
            return Err(Silence::Refused);
        }
        let (wait, data) = self.query(way, to, queries, Duration::ZERO).ok_or(Silence::Lost)?;
        Ok((if wait < UNNOTICED { delay } else { delay + wait }, data))
    }
}
