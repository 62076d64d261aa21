//! Reports what a program has wanted from the network that is not simulated: hosts outside, and unknown servers.

use std::net::Ipv4Addr;

use super::{Cluster, Out};
use objects::{Key, Kind, Object, Uid};
use protocol::assumption::{AssumptionKind, object_name};
use protocol::inside::Place;

/// Last parts of names inside the cluster, besides namespaces.
const OWN_DOMAINS: [&str; 5] = ["local", "cluster", "svc", "pod", "arpa"];

impl Cluster<'_> {
    /// A program has asked for a host, by name or address. `found`: whether that has led to an address.
    pub(super) fn check_host(&self, place: &Place, host: &str, found: bool, out: &mut Out) {
        let Some(client) = self.pod_on(place.node, place.pod).filter(|_| host != "localhost") else { return };
        if !found && self.is_outside(host) {
            out.report(AssumptionKind::OutsideHost.about(name_of(&client)).subject(host));
        }
    }

    /// Whether a name or an address that the cluster does not have may exist outside of it.
    pub(super) fn is_outside(&self, host: &str) -> bool {
        if let Ok(address) = host.parse::<Ipv4Addr>() {
            return !address.is_private() && !address.is_loopback();
        }
        let domain = host.trim_end_matches('.').rsplit_once('.').map(|(_, domain)| domain);
        domain.is_some_and(|domain| !OWN_DOMAINS.contains(&domain) && !self.is_namespace(domain))
    }

    pub(super) fn is_namespace(&self, name: &str) -> bool {
        self.store.object(Kind::Namespace, &Key::new("", name)).is_some()
    }

    /// A program has sent data to a pod of a node, or to the API server, whose answer is not simulated.
    pub(super) fn report_unanswered(&self, place: &Place, server: Option<(u32, Uid)>, out: &mut Out) {
        let server = server.and_then(|(node, pod)| self.pod_on(node, pod));
        let server = server.map_or_else(|| "the API server".to_owned(), |pod| name_of(&pod));
        if let Some(client) = self.pod_on(place.node, place.pod) {
            out.report(AssumptionKind::UnansweredData.about(name_of(&client)).subject(server));
        }
    }
}

fn name_of(pod: &Object) -> String {
    object_name(Kind::Pod, &pod.key())
}
