//! Session affinity of the connections that programs open.
//!
//! Models: kubernetes v1.36.2 pkg/proxy/iptables/proxier.go (the `recent` match in writeServiceToEndpointRules).

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use container::Protocol;
use kernel::{Duration, Instant};
use objects::Uid;

/// A client of a Service's port, as the rules of one node see it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Session {
    pub node: u32,
    pub service: Uid,
    pub protocol: Protocol,
    pub port: i32,
    pub client: Ipv4Addr,
}

/// The endpoint of each session, and its last use.
#[derive(Clone, Debug, Default)]
pub(super) struct Affinity(BTreeMap<Session, (Ipv4Addr, Instant)>);

impl Affinity {
    /// The endpoint of a session's last connection, if that is recent and among the `endpoints`; otherwise `drawn`.
    pub fn choose(
        &mut self,
        session: Session,
        endpoints: &[Ipv4Addr],
        drawn: Ipv4Addr,
        timeout: Duration,
        now: Instant,
    ) -> Ipv4Addr {
        let last = self.0.get(&session).filter(|(last, used)| now.since(*used) <= timeout && endpoints.contains(last));
        let chosen = last.map_or(drawn, |(last, _)| *last);
        self.0.insert(session, (chosen, now));
        chosen
    }
}
