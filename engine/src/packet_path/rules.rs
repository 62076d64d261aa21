//! Where the rules of a node send a new connection to a Service. They are those that its kube-proxy has written. A node
//! without a kube-proxy, and a machine beside the nodes, have rules that are always up to date.
//!
//! Models: kubernetes v1.36.2 pkg/proxy, by `addons::proxy::route`.

use std::net::Ipv4Addr;
use std::sync::Arc;

use k8s_openapi::api::core::v1::Service;
use k8s_openapi::api::discovery::v1::EndpointSlice;

use super::Cluster;
use addons::proxy::route::{self, Door, Place, Resolved, Route};
use container::Protocol;
use objects::{Key, Kind, Object};
use protocol::process::Process;
use protocol::proxy::Tables;

/// The rules for a port of a Service.
#[derive(Clone, Debug)]
pub(super) struct Routed {
    pub resolved: Resolved,
}

impl Routed {
    /// The port of an endpoint.
    pub fn target_port(&self, address: Ipv4Addr) -> Option<u16> {
        self.resolved.target_port(address).map(|port| port.number)
    }
}

impl Cluster<'_> {
    /// The rules that a node builds from these tables for a port of a Service.
    pub(super) fn routed(
        &self,
        node: u32,
        tables: Arc<Tables>,
        (service, protocol, port): (&Key, Protocol, i32),
        outside: bool,
    ) -> Routed {
        let name = tables.services.get(service).and_then(|object| port_name(object, port, protocol)).map(str::to_owned);
        let resolved = match name.as_deref() {
            None => Resolved::UNKNOWN,
            Some(name) => {
                let spec = self.setup.nodes.get(node as usize);
                let place = Place { node: spec.map_or("", |spec| &spec.name), zone: self.zone_of(node) };
                // Only the single port of a Service can be without a name.
                route::resolve(&tables, service, Door { port: Some(name).filter(|it| !it.is_empty()), outside }, place)
            }
        };
        Routed { resolved }
    }

    /// The rules that a connection of a program meets on a node; without `own`, rules that are up to date.
    ///
    /// A connection for which there is no endpoint yet sees the write that a working kube-proxy is about to make. A
    /// script calls a Service within milliseconds of its creation, which is faster than a user types.
    pub(super) fn rules_for(&self, node: u32, own: bool, to: (&Key, Protocol, i32), outside: bool) -> Routed {
        let Some(proxy) = self.proxies.get(&node).filter(|_| own) else {
            return self.routed(node, Arc::new(self.stored_tables(to.0)), to, outside);
        };
        let written = self.written_tables(node);
        let routed = self.routed(node, written.cloned().unwrap_or_default(), to, outside);
        if matches!(routed.resolved.route, Route::To(_)) || !self.proxy_works(node) {
            return routed;
        }

        proxy.known().map_or(routed, |tables| self.routed(node, Arc::new(tables), to, outside))
    }

    /// The zone of a node's machine; empty if it has none.
    pub(super) fn zone_of(&self, node: u32) -> &str {
        let mut labels = self.setup.nodes.get(node as usize).into_iter().flat_map(|spec| spec.labels.iter());
        labels.find(|(key, _)| &**key == ZONE).map_or("", |(_, zone)| zone)
    }

    pub(super) fn written_tables(&self, node: u32) -> Option<&Arc<Tables>> {
        self.traffic?.tables_of(node)
    }

    pub(super) fn proxy_works(&self, node: u32) -> bool {
        self.health.is_running(Process::Proxy(node)) && !self.health.is_hanging(Process::Proxy(node))
    }

    /// A Service and its EndpointSlices, as they are stored.
    pub(super) fn stored_tables(&self, service: &Key) -> Tables {
        let mut tables = Tables::default();
        self.store.object(Kind::Service, service).into_iter().for_each(|object| drop(tables.services.insert(object)));
        self.slices_of(service).into_iter().for_each(|slice| drop(tables.slices.insert(slice)));
        tables
    }

    /// The Service that has a cluster IP in the rules of a node, although it may have been deleted.
    pub(super) fn service_in_rules(&self, node: u32, address: Ipv4Addr) -> Option<Arc<Object>> {
        let text = address.to_string();
        let has = |object: &&Arc<Object>| {
            let spec = object.as_resource::<Service>().and_then(|service| service.api.spec.as_ref());
            spec.is_some_and(|spec| spec.cluster_ip.as_deref() == Some(&text))
        };
        self.written_tables(node)?.services.iter().find(has).cloned()
    }
}

const ZONE: &str = "topology.kubernetes.io/zone";

/// The name of a Service's port, which may be empty.
fn port_name(service: &Object, port: i32, protocol: Protocol) -> Option<&str> {
    let mut ports = service.as_resource::<Service>()?.api.spec.as_ref()?.ports.iter().flatten();
    let port = ports.find(|it| it.port == port && protocol.is(it.protocol.as_deref()))?;
    Some(port.name.as_deref().unwrap_or_default())
}

/// The EndpointSlices of a Service in a node's tables.
pub(super) fn slices<'a>(tables: &'a Tables, service: &'a Key) -> impl Iterator<Item = &'a EndpointSlice> {
    let all = tables.slices.in_namespace(&service.namespace);
    let own = all.filter(|slice| slice.meta().labels.get(objects::labels::SERVICE_NAME) == Some(&service.name));
    own.filter_map(|slice| Some(&*slice.as_resource::<EndpointSlice>()?.api))
}

/// The port of an endpoint for the port of its Service with this name.
pub(super) fn target_port(tables: &Tables, service: &Key, name: &str, address: Ipv4Addr) -> Option<u16> {
    let address = address.to_string();
    slices(tables, service).find_map(|slice| {
        slice.endpoints.iter().flatten().find(|it| it.addresses.first() == Some(&address))?;
        let port = slice.ports.iter().flatten().find(|it| it.name.as_deref().unwrap_or_default() == name)?;
        port.port.and_then(|port| u16::try_from(port).ok())
    })
}
