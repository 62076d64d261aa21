//! Reports to the traffic generator: the container that handles a pod's requests, and whether it accepts connections.
//!
//! Models: nothing of Kubernetes; it is what the network would show.

use container::Protocol;
use container::images::{Asks, Question};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::inside::port_state::{NOTICED, PortState};
use super::inside::sockets::Port;
use super::precedents::Precedents;
use super::state::{PodWorker, Run, Service};
use super::{Kubelet, program};
use kernel::{Duration, Instant};
use objects::Uid;
use protocol::assumption::AssumptionReport;
use protocol::event::{Effects, Event};
use protocol::inside::Place;
use protocol::setup::Setup;
use protocol::traffic::{PodServer, TrafficEvent};
use protocol::work::ServedPort;

/// What the requests of `traffic` meet at a port.
#[derive(Clone, Debug)]
pub enum TrafficPort {
    /// With what is assumed for that.
    Open(Option<AssumptionReport>),
    Closed,
    NotListening,
    /// The server answers with this status of 500 or more.
    Fails(u16),
}

impl PodWorker {
    /// The number of the container that handles requests. Unless [`PodWorker::choose_server`] knows better, it is the
    /// first regular one that has a port, otherwise the first.
    pub(super) fn server_container(&self) -> usize {
        self.reported.server.map(usize::from).or_else(|| self.first_regular(true)).unwrap_or(self.init_containers.len())
    }

    fn first_regular(&self, has_port: bool) -> Option<usize> {
        let mut specs = self.pod().spec.api.containers.iter();
        let place = specs.position(|spec| spec.ports.as_ref().is_some_and(|ports| !ports.is_empty()) == has_port)?;
        Some(self.init_containers.len() + place)
    }

    /// The first stream that reaches a pod with several containers decides: by the one that declares its port, or else
    /// by one that declares none.
    pub(super) fn choose_server(&mut self, setup: &Setup) {
        let pod = self.pod();
        if self.reported.server.is_some() || self.init_containers.len() + self.containers.len() < 2 {
            return;
        }
        let reaches = |it: &&ServedPort| it.namespace == pod.meta.namespace && it.pods.matches(&pod.meta.labels);
        let Some(served) = setup.served_ports.iter().find(reaches) else { return };
        let declares = |n: &usize| {
            let mut ports = self.spec_of(*n).into_iter().flat_map(|spec| spec.ports.iter().flatten());
            (*n >= self.init_containers.len() || self.locate(*n).1.sidecar)
                && ports.any(|port| match &served.port {
                    IntOrString::Int(number) => port.container_port == *number,
                    IntOrString::String(name) => port.name.as_ref() == Some(name),
                })
        };
        let chosen = (0..self.first_ephemeral()).find(declares).or_else(|| self.first_regular(false));
        self.reported.server = u16::try_from(chosen.unwrap_or_else(|| self.server_container())).ok();
    }

    /// The state of the pod's server.
    fn service(&self, now: Instant) -> Service {
        let program = self.containers().nth(self.server_container()).filter(|container| {
            !self.reported.gone && !container.program.over && matches!(container.run, Run::Running { .. })
        });
        Service {
            address: self.ip,
            container: program.map(|container| container.program.number),
            listening: program.is_some_and(|container| container.listens(now)),
            ports_version: self.ports_version(now),
        }
    }

    /// Whether a closed container is known to have a port, so that the many pods that work need no simulated programs.
    fn is_known_to_listen(&self, port: Port, setup: &Setup, now: Instant) -> bool {
        let mut closed = self.containers().enumerate().filter(|(_, it)| it.program.inside.is_none() && it.listens(now));
        port.protocol == Protocol::Tcp
            && closed.any(|(n, container)| {
                let after = now.since(container.program.begun).max(NOTICED);
                let question = Question { port: port.number, asks: Asks::Open, after };
                self.spec_of(n).is_some_and(|spec| program::images::succeeds(spec, &setup.kubelet.images, question))
            })
    }

    /// Whether opening the n-th container gives evidence of its ports.
    fn shows_ports(&self, n: usize, precedents: &Precedents, setup: &Setup) -> bool {
        let Some(spec) = self.spec_of(n) else { return false };
        !self.is_trusted(n, setup)
            && !precedents.was_ready(self.pod(), spec)
            && program::shows_ports(spec, self.meta_of(n), &setup.kubelet.images)
    }

    fn traffic_port(&self, port: Port, precedents: &Precedents, setup: &Setup, now: Instant) -> TrafficPort {
        let is_declared = || !self.owners(port.number.into()).is_empty();
        match self.port_state(port, precedents, now) {
            _ if self.reported.gone => TrafficPort::NotListening,
            PortState::Socket(n) | PortState::Described(n) => self.answer_request(n, port, None, precedents, now),
            _ if self.is_known_to_listen(port, setup, now) => TrafficPort::Open(None),
            // Among unknown programs, the one that was chosen for the requests has the port.
            PortState::Assumed(_) if !is_declared() && !self.service(now).listening => TrafficPort::NotListening,
            PortState::Assumed(n) => {
                let assumed = if setup.kubelet.image_programs { self.port_assumption(n, port) } else { None };
                self.answer_request(n, port, assumed, precedents, now)
            }
            PortState::Closed => TrafficPort::Closed,
            PortState::NotListening => TrafficPort::NotListening,
        }
    }

    /// `traffic` asks for `/`. A 404 is no failure, because a description lists only some pages.
    fn answer_request(
        &self,
        n: usize,
        port: Port,
        assumed: Option<AssumptionReport>,
        precedents: &Precedents,
        now: Instant,
    ) -> TrafficPort {
        let of_proxy = self.find_proxy_error(n, port, "/", precedents, now);
        match of_proxy.or_else(|| Some(self.described(n)?.reply_at("/").0)) {
            Some(status @ 500..) => TrafficPort::Fails(status),
            _ => TrafficPort::Open(assumed),
        }
    }

    /// Reports the state if it has changed, or if the answer of any port may have.
    pub(super) fn report_server(&mut self, node: u32, out: &mut Effects) {
        let now = self.service(out.now());
        let Service { address, container, listening, .. } = now;
        if self.reported.last == Some(now) {
            return;
        }
        self.reported.last = Some(now);
        let Some(address) = address else { return };
        let container = container.map(u64::from);
        let server = PodServer { node, address, uid: self.uid, key: self.object.key(), container, listening };
        out.after(Duration::ZERO, Event::Traffic(TrafficEvent::Pod(Box::new(server))));
    }
}

impl Kubelet {
    /// The containers that have to be opened to know what `traffic` meets at a port of a pod.
    pub fn containers_to_open(&self, pod: Uid, port: Port, setup: &Setup, now: Instant) -> Vec<Place> {
        let Some(worker) = self.pods.get(&pod).filter(|_| setup.kubelet.image_programs) else { return Vec::new() };
        let state = worker.port_state(port, &self.precedents, now);
        let is_known = matches!(state, PortState::Socket(_) | PortState::Described(_))
            || worker.is_known_to_listen(port, setup, now);

        let mut closed = self.closed_containers(pod);
        closed.retain(|place| {
            let n = place.container.into();
            let is_needed =
                worker.may_be_proxy(n, setup) || !is_known && worker.shows_ports(n, &self.precedents, setup);
            is_needed && worker.locate(n).1.listens(now)
        });
        closed
    }

    /// What `traffic` meets at a port of a pod, or of any pod that shares the node's address with it.
    pub fn traffic_port(&self, pod: Uid, port: Port, setup: &Setup, now: Instant) -> TrafficPort {
        let Some(worker) = self.pods.get(&pod) else { return TrafficPort::NotListening };
        let check = |worker: &PodWorker| worker.traffic_port(port, &self.precedents, setup, now);
        if worker.pod().spec.api.host_network != Some(true) {
            return check(worker);
        }

        let owner = worker.ip.and_then(|address| self.pods.get(&self.pod_at_port(address, port)?));
        let mut of_all = self.pods.values().filter(|other| other.ip == worker.ip).map(check);
        let found = owner.map(check).or_else(|| of_all.find(|it| matches!(it, TrafficPort::Open(_))));
        found.unwrap_or_else(|| check(worker))
    }

    /// [`Setup::served_ports`] has changed.
    pub fn choose_servers(&mut self, setup: &Setup) {
        self.pods.values_mut().for_each(|worker| worker.choose_server(setup));
    }

    /// Reports the state of all pods on the node.
    pub fn report_servers(&mut self, out: &mut Effects) {
        let node = self.index;
        self.pods.values_mut().for_each(|worker| worker.report_server(node, out));
    }
}
