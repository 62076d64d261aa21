//! Follows a request from a Service, through its port and the NetworkPolicies, to a container.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/endpointslice/utils.go (findPort: a pod without the named port gets no
//! requests).

use std::collections::BTreeSet;

use addons::network_policy::{Connection, Direction, End, Policies, allows_port};
use k8s_openapi::api::core::v1::{Container, ServicePort, ServiceSpec};
use k8s_openapi::api::networking::v1::{NetworkPolicy, NetworkPolicyPeer};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use wavetank_engine::container::images::Images;
use wavetank_engine::objects::Pod;
use wavetank_engine::objects::selector::Selector;
use wavetank_reports::account::{BrokenLink, Subject};

use crate::answer::{Answer, Doubt};
use crate::cluster::{Cluster, is_alias, is_headless};
use crate::policies::{Party, ask_policies};
use crate::settings::list_settings;

/// Where admission mounts the token of a ServiceAccount.
const TOKENS: &str = "/var/run/secrets/";

pub(crate) struct Request<'a> {
    pub client: Party<'a>,
    /// The workload of the client, if it is one.
    pub sender: Option<&'a Subject>,
    pub port: Option<&'a str>,
    /// Whether it goes by the ports even of a headless Service, as an ingress controller does.
    pub uses_ports: bool,
}

/// A workload behind a Service, and the port at which its pods get the requests.
struct Target<'a> {
    who: &'a Subject,
    pod: &'a Pod,
    port: u16,
}

/// The answers of the steps that the request gets to.
pub(crate) fn follow(cluster: &Cluster<'_>, service: &Subject, request: &Request<'_>) -> Vec<Answer> {
    let Some(spec) = cluster.find_service(service) else {
        return vec![Answer::No(BrokenLink::NoService { service: service.clone() })];
    };
    if is_alias(spec) {
        return follow_alias(cluster, service, spec, request);
    }

    // The name of a headless Service leads to the addresses of its pods, at whatever port the client asks for.
    let is_direct = is_headless(spec) && !request.uses_ports;
    let has_known_port = matches!(request.client, Party::Pod(_) | Party::Controller(_));
    let direct = request.port.and_then(|port| port.parse().ok()).filter(|_| is_direct && has_known_port);
    let direct = direct.map(|port| ServicePort { port, ..ServicePort::default() });
    let mut ports = direct.as_ref().map_or_else(|| select_ports(spec, request.port), |port| vec![port]);
    // Routes carry HTTP.
    ports.retain(|port| !request.uses_ports || find_other_protocol(port).is_none());
    if let Some(port) = request.port.filter(|_| ports.is_empty()) {
        let ports = spec.ports.iter().flatten().map(describe_port).collect();
        return vec![Answer::No(BrokenLink::NoPort { service: service.clone(), port: port.to_owned(), ports })];
    }

    let backends = cluster.list_backends(service);
    if backends.is_empty() {
        // Without a selector, someone else writes the endpoints.
        return Vec::from_iter(
            spec.selector.as_ref().map(|_| Answer::No(BrokenLink::NoPods { service: service.clone() })),
        );
    }

    let follow_port = |port: &ServicePort| {
        let targets = list_targets(&backends, port);
        let of_port = match &port.target_port {
            _ if is_direct => None,
            Some(IntOrString::String(name)) => targets.is_empty().then(|| BrokenLink::NoNamedPort {
                service: service.clone(),
                name: name.clone(),
                workload: backends[0].0.clone(),
            }),
            _ => find_closed_port(cluster, service, &targets),
        };
        let of_policy = targets.iter().map(|target| check_policies(cluster, request, target, port)).min();
        Vec::from_iter(of_policy.into_iter().chain(of_port.map(Answer::No)))
    };
    let count_obstacles = |steps: &Vec<Answer>| {
        let broken = steps.iter().filter(|answer| matches!(answer, Answer::No(_))).count();
        (broken, steps.iter().any(|answer| matches!(answer, Answer::Unknown(_))))
    };
    ports.into_iter().map(follow_port).min_by_key(count_obstacles).into_iter().flatten().collect()
}

/// An ExternalName Service is only a record in DNS, so a pod keeps its port. A controller reads the Service's ports.
fn follow_alias(cluster: &Cluster<'_>, alias: &Subject, spec: &ServiceSpec, request: &Request<'_>) -> Vec<Answer> {
    let service = cluster.resolve_aliases(alias);
    if cluster.find_aliased(&service).is_some() {
        return vec![Answer::No(BrokenLink::NameLoop { service })];
    }
    if cluster.find_service(&service).is_some_and(is_alias) {
        return vec![Answer::Unknown(Doubt::ExternalName { service })];
    }

    let port = match select_ports(spec, request.port).first() {
        Some(own) if request.uses_ports => match own.target_port {
            Some(IntOrString::Int(number)) => Some(number.to_string()),
            _ => Some(own.port.to_string()),
        },
        _ => request.port.map(str::to_owned),
    };
    follow(cluster, &service, &Request { port: port.as_deref(), uses_ports: false, ..*request })
}

fn select_ports<'a>(service: &'a ServiceSpec, wanted: Option<&str>) -> Vec<&'a ServicePort> {
    let is_wanted =
        |port: &&ServicePort| wanted.is_none_or(|it| port.name.as_deref() == Some(it) || it.parse() == Ok(port.port));
    service.ports.iter().flatten().filter(is_wanted).collect()
}

fn describe_port(port: &ServicePort) -> String {
    let number = find_other_protocol(port).map_or_else(|| port.port.to_string(), |it| format!("{}/{it}", port.port));
    port.name.iter().fold(number, |number, name| format!("{number} ({name})"))
}

/// `None` for TCP.
pub(crate) fn find_other_protocol(port: &ServicePort) -> Option<&str> {
    port.protocol.as_deref().filter(|protocol| *protocol != "TCP")
}

fn list_targets<'a>(backends: &[(&'a Subject, &'a Pod)], port: &ServicePort) -> Vec<Target<'a>> {
    backends.iter().filter_map(|(who, pod)| Some(Target { who, pod, port: resolve_port(pod, port)? })).collect()
}

/// The port of a pod to which the port of a Service leads.
pub(crate) fn resolve_port(pod: &Pod, port: &ServicePort) -> Option<u16> {
    let own = IntOrString::Int(port.port);
    list_servers(pod).find_map(|container| resolve_in(container, port.target_port.as_ref().unwrap_or(&own)))
}

fn resolve_in(container: &Container, port: &IntOrString) -> Option<u16> {
    let number = match port {
        IntOrString::Int(number) => *number,
        IntOrString::String(name) => {
            container.ports.iter().flatten().find(|port| port.name.as_ref() == Some(name))?.container_port
        }
    };
    u16::try_from(number).ok()
}

/// The containers that keep running, the regular ones first.
pub(crate) fn list_servers(pod: &Pod) -> impl Iterator<Item = &Container> + Clone {
    let inits = pod.spec.api.init_containers.iter().flatten();
    pod.spec.api.containers.iter().chain(inits.filter(|it| it.restart_policy.as_deref() == Some("Always")))
}

pub(crate) fn list_declared_ports(container: &Container) -> impl Iterator<Item = u16> {
    container.ports.iter().flatten().filter_map(|port| u16::try_from(port.container_port).ok())
}

fn list_probed_ports(container: &Container) -> impl Iterator<Item = u16> {
    let probes = [&container.startup_probe, &container.readiness_probe, &container.liveness_probe];
    probes.into_iter().flatten().filter_map(|probe| {
        let named = probe.http_get.as_ref().map(|get| &get.port).or(probe.tcp_socket.as_ref().map(|tcp| &tcp.port));
        named.map_or_else(|| u16::try_from(probe.grpc.as_ref()?.port).ok(), |port| resolve_in(container, port))
    })
}

/// The ports at which a pod is known to listen. The team's description of an image wins over the manifest.
fn list_shown_ports(cluster: &Cluster<'_>, pod: &Pod) -> BTreeSet<u16> {
    let images = &cluster.world.setup().kubelet.images;
    let mut ports = BTreeSet::new();
    for container in list_servers(pod) {
        let image = container.image.as_deref().unwrap_or("");
        match images.described_server(image).filter(|server| !server.ports.is_empty()) {
            Some(server) => ports.extend(&server.ports),
            None if container.ports.is_some() => ports.extend(list_declared_ports(container)),
            None => ports.extend(images.find(image).into_iter().flat_map(|known| known.ports)),
        }
        ports.extend(list_probed_ports(container));
    }
    ports
}

/// A pod need not declare its ports. So a port counts as closed only if the pod shows others or its peers show this
/// one, and none of its settings has the number.
fn find_closed_port(cluster: &Cluster<'_>, service: &Subject, targets: &[Target<'_>]) -> Option<BrokenLink> {
    let shown = Vec::from_iter(targets.iter().map(|target| list_shown_ports(cluster, target.pod)));
    let is_closed = |(target, ports): &(&Target<'_>, &BTreeSet<u16>)| {
        !ports.contains(&target.port)
            && (!ports.is_empty() || shown.iter().any(|other| other.contains(&target.port)))
            && !has_port_in_settings(cluster, target.pod, target.port)
    };
    let (target, ports) = targets.iter().zip(&shown).find(is_closed)?;
    let service = service.clone();
    let workload = target.who.clone();
    Some(BrokenLink::ClosedPort { service, port: target.port, workload, ports: ports.iter().copied().collect() })
}

/// The port of a pod to which the port of a Service leads, if the pod shows only other ports.
pub fn find_unshown_port(cluster: &Cluster<'_>, pod: &Pod, port: &ServicePort) -> Option<u16> {
    let port = resolve_port(pod, port)?;
    let shown = list_shown_ports(cluster, pod);
    (!shown.is_empty() && !shown.contains(&port) && !has_port_in_settings(cluster, pod, port)).then_some(port)
}

/// Whether all programs of a pod are known, and none listens at the port to which the port of a Service leads.
pub fn is_known_to_refuse(images: &Images, pod: &Pod, port: &ServicePort) -> bool {
    let Some(target) = resolve_port(pod, port) else { return false };
    let refuses = |container| is_known_to_lack(images, container, target);
    // A pod on the host's network shares its ports with other programs.
    find_other_protocol(port).is_none() && pod.spec.api.host_network != Some(true) && list_servers(pod).all(refuses)
}

/// Whether a container certainly does not listen on a port. All ports are known for a described image, and for an
/// official image that nothing configures. But an official image is trusted to have the ports that its manifest
/// declares or probes.
fn is_known_to_lack(images: &Images, container: &Container, port: u16) -> bool {
    let Some(image) = container.image.as_deref() else { return false };
    let lacks_port = |ports: &[u16]| !ports.is_empty() && !ports.contains(&port);
    if let Some(server) = images.described_server(image) {
        return lacks_port(&server.ports);
    }

    let is_official = !image.trim_start_matches("docker.io/").trim_start_matches("library/").contains('/');
    let is_configured = container.command.is_some()
        || container.args.is_some()
        || container.env.is_some()
        || container.env_from.is_some()
        || container.lifecycle.as_ref().is_some_and(|hooks| hooks.post_start.is_some())
        || container.volume_mounts.iter().flatten().any(|mount| !mount.mount_path.starts_with(TOKENS));
    is_official
        && !is_configured
        && list_declared_ports(container).chain(list_probed_ports(container)).all(|shown| shown != port)
        && images.outline(image).is_some_and(|outline| !outline.sketched)
        && images.find(image).is_some_and(|known| lacks_port(&known.ports))
}

/// Whether nothing shows where a pod listens, so that a port is neither known to be open nor to be closed.
pub(crate) fn may_listen_anywhere(cluster: &Cluster<'_>, pod: &Pod, port: u16) -> bool {
    list_shown_ports(cluster, pod).is_empty() && !has_port_in_settings(cluster, pod, port)
}

fn has_port_in_settings(cluster: &Cluster<'_>, pod: &Pod, port: u16) -> bool {
    list_settings(pod, cluster).iter().any(|setting| setting.has_port(port))
}

fn connect<'a>(from: End<'a>, target: &Target<'a>, port: &'a ServicePort) -> Connection<'a> {
    let to = End::of_pod(target.pod);
    Connection { from, to, protocol: port.protocol.as_deref().unwrap_or("TCP"), port: target.port }
}

fn check_policies(cluster: &Cluster<'_>, request: &Request<'_>, target: &Target<'_>, port: &ServicePort) -> Answer {
    let from = if let Party::Pod(end) = request.client { end } else { End::default() };
    let connection = connect(from, target, port);
    let egress = match request.sender {
        Some(sender) => ask_policies(cluster, sender, &connection, Direction::Egress, Party::Pod(connection.to)),
        None => Answer::Yes,
    };
    if matches!(egress, Answer::No(_)) {
        return egress;
    }
    egress.min(ask_policies(cluster, target.who, &connection, Direction::Ingress, request.client))
}

/// The clients that NetworkPolicies admit at a port of a Service, in words.
pub(crate) fn list_admitted(cluster: &Cluster<'_>, service: &Subject, port: &str) -> Vec<String> {
    let policies = cluster.list_policies(&service.namespace);
    let specs = Vec::from_iter(policies.iter().filter_map(|it| it.as_resource::<NetworkPolicy>()?.api.spec.as_ref()));
    let ports = cluster.find_service(service).into_iter().flat_map(|spec| select_ports(spec, Some(port)));

    let mut admitted = BTreeSet::new();
    for port in ports.filter(|_| !specs.is_empty()) {
        for target in list_targets(&cluster.list_backends(service), port) {
            let own = specs.iter().filter(|spec| Direction::Ingress.is_restricted_by(spec, &target.pod.meta.labels));
            let rules = own.flat_map(|spec| spec.ingress.iter().flatten());
            for rule in rules.filter(|rule| allows_port(&rule.ports, &connect(End::default(), &target, port))) {
                match rule.from.as_deref() {
                    None | Some([]) => admitted.extend(["every client".to_owned()]),
                    Some(peers) => admitted.extend(peers.iter().map(describe_peer)),
                }
            }
        }
    }
    admitted.into_iter().collect()
}

fn describe_peer(peer: &NetworkPolicyPeer) -> String {
    let describe = |selector: Option<_>, noun: &str| match Selector::from_api(selector) {
        Ok(labels) if selector.is_some() && !labels.is_empty() => format!("{noun} with {labels}"),
        _ => format!("all {noun}"),
    };
    let pods = describe(peer.pod_selector.as_ref(), "pods");
    match (&peer.ip_block, &peer.namespace_selector) {
        (Some(block), _) => block.cidr.clone(),
        (_, Some(namespaces)) => format!("{pods} in {}", describe(Some(namespaces), "namespaces")),
        _ => format!("{pods} in its namespace"),
    }
}
