//! The ports of pods, and the connections that programs open to them.
//!
//! Models: the CNI plugin portmap, for `hostPort` and `hostIP`.

use std::net::Ipv4Addr;

use container::{Protocol, Reply};
use k8s_openapi::api::core::v1 as api;
use objects::Uid;
use protocol::event::{Effects, Event};
use protocol::inside::{InsideEvent, Place};
use protocol::setup::Setup;

use super::port_state::{PortState, declares};
use crate::state::PodWorker;
use crate::{Context, Kubelet};
use kernel::{Duration, Instant};

/// A port of a pod, as a client comes to it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Port {
    pub protocol: Protocol,
    pub number: u16,
    /// Whether it comes by the loopback address.
    pub local: bool,
}

impl Port {
    pub(crate) fn tcp(number: u16) -> Port {
        Port { protocol: Protocol::Tcp, number, local: false }
    }
}

/// What becomes of a connection.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Admission {
    /// It has a socket with this number in a container.
    Socket(Place, u64),
    /// A program that is not simulated has the port.
    NotSimulated,
    Refused,
}

impl Kubelet {
    /// Whether a pod may accept what is sent to a port. Closed containers are opened when it arrives, and then decide.
    pub fn may_accept(&self, pod: Uid, port: Port, now: Instant) -> bool {
        self.pods.get(&pod).is_some_and(|worker| {
            let may_open = || worker.containers().any(|it| it.program.inside.is_none() && it.listens(now));
            worker.port_state(port, &self.precedents, now).is_open() || port.protocol == Protocol::Tcp && may_open()
        })
    }

    /// The pod with an address of this node's range that runs; with the node's own address, the one that has the port.
    pub fn pod_with_address(&self, address: Ipv4Addr, port: u16) -> Option<Uid> {
        self.pod_at_port(address, Port::tcp(port))
    }

    /// The pod with an address. Of those with the node's own, the one that listens at the port or else declares it.
    pub fn pod_at_port(&self, address: Ipv4Addr, port: Port) -> Option<Uid> {
        let all = || self.pods.values().filter(|worker| worker.ip == Some(address) && worker.is_alive());
        let own_network = |worker: &&PodWorker| worker.pod().spec.api.host_network != Some(true);
        let found = all().find(|worker| own_network(worker) || worker.listener(port).is_some());
        found.or_else(|| all().find(|worker| worker.declares(port))).map(|worker| worker.uid)
    }

    /// The pod to which a `hostPort` at an address of the node leads, and its own port.
    pub fn pod_at_host_port(&self, address: Ipv4Addr, port: Port) -> Option<(Uid, u16)> {
        let fits = |it: &&api::ContainerPort| {
            let own = it.host_ip.as_deref().and_then(|text| text.parse::<Ipv4Addr>().ok());
            it.host_port == Some(port.number.into()) && own.is_none_or(|own| own.is_unspecified() || own == address)
        };
        let mapped = |worker: &&PodWorker| worker.is_alive() && worker.pod().spec.api.host_network != Some(true);
        self.pods.values().filter(mapped).find_map(|worker| {
            let own = worker.declared(port.protocol).find(fits)?.container_port;
            Some((worker.uid, u16::try_from(own).ok()?))
        })
    }

    /// Tells a program the open ports of its pod, whose containers are open.
    pub fn answer_ports(&mut self, place: &Place, id: u64, setup: &Setup, out: &mut Effects) {
        let mut ports = Vec::new();
        self.with_worker(place.pod, setup, out, |worker, ctx| ports = worker.list_ports(ctx));
        self.answer_program(place, id, Reply::Ports(ports), setup, out);
    }

    /// Brings a connection to a pod whose containers are open. `client`: its address and port.
    pub fn admit_connection(
        &mut self,
        pod: Uid,
        port: Port,
        client: String,
        setup: &Setup,
        out: &mut Effects,
    ) -> Admission {
        let mut admission = Admission::Refused;
        self.with_worker(pod, setup, out, |worker, ctx| {
            let state = worker.connect(port, ctx);
            let PortState::Socket(n) = state else {
                if state.is_open() {
                    admission = Admission::NotSimulated;
                }
                return;
            };
            let Some(place) = worker.place(n, ctx.index) else { return };
            worker.inside_mut(n).into_iter().for_each(|inside| inside.is_only_observed = false);
            if let Some(id) = worker.inside_mut(n).and_then(|it| it.container.admit(port.protocol, port.number, client))
            {
                admission = Admission::Socket(place, id);
                worker.take_turn(n, ctx);
            }
        });
        admission
    }
}

impl PodWorker {
    /// The container with a simulated program that has a port.
    fn listener(&self, Port { protocol, number, local }: Port) -> Option<usize> {
        self.containers().position(|container| {
            container.program.inside.as_deref().is_some_and(|inside| inside.container.accepts(protocol, number, local))
        })
    }

    fn declared(&self, protocol: Protocol) -> impl Iterator<Item = &api::ContainerPort> {
        let ports = self.pod().spec.api.containers.iter().flat_map(|spec| spec.ports.iter().flatten());
        ports.filter(move |port| protocol.is(port.protocol.as_deref()))
    }

    fn declares(&self, port: Port) -> bool {
        self.pod().spec.api.containers.iter().any(|spec| declares(spec, port))
    }

    /// Closes the connections of the n-th container, whose run with this number has ended.
    pub(crate) fn disconnect(&mut self, n: usize, run: u32, ctx: &mut Context<'_, '_>) {
        let place = Place { node: ctx.index, pod: self.uid, container: n as u16, run };
        for (id, request) in self.inside_mut(n).map(|inside| inside.container.disconnect()).unwrap_or_default() {
            ctx.out.after(Duration::ZERO, Event::Inside(Box::new(InsideEvent::Ask(place, id, request))));
        }
    }
}
