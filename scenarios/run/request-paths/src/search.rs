//! Finds all paths of a cluster: from its routes, to each port of its Services, and from each workload.

use std::collections::BTreeMap;

use addons::network_policy::{Connection, Direction, End, Policies};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use wavetank_engine::objects::{Kind, Pod};
use wavetank_reports::account::{BrokenLink, Subject};

use crate::cluster::{Cluster, is_exposed};
use crate::follow::{Request, follow, list_admitted};
use crate::path::{Client, Destination, Evidence, Path};
use crate::rights::Rights;
use crate::routes::list_backends;
use crate::settings::{Address, list_settings};

/// Policies see the port of the API server's own machines, which differs between clusters.
const API_PORTS: [u16; 2] = [443, 6443];

/// `stated` gives the addresses that the team says a workload calls.
pub fn find_paths(cluster: &Cluster<'_>, stated: &dyn Fn(&Subject) -> Vec<Address>) -> Vec<Path> {
    let mut paths = find_routes(cluster);
    paths.extend(find_service_ports(cluster));

    let rights = Rights::of(cluster);
    for (who, pod) in cluster.workloads() {
        let caller = Caller { cluster, who, pod };
        let (calls, looks_up) = caller.find_calls(stated(who));
        paths.extend(calls);
        paths.push(caller.find_lookup(looks_up));
        paths.extend(rights.is_bound(pod).then(|| caller.find_api_call()));
    }
    paths
}

fn new_path(from: Client, to: Destination, broken: Vec<BrokenLink>) -> Path {
    Path { from, to, share: 100, broken, admitted: Vec::new() }
}

fn find_routes(cluster: &Cluster<'_>) -> Vec<Path> {
    // The controller of a route is in a namespace that the files may not show, or is a pod here that is exposed.
    let mut controllers = BTreeMap::<&str, Vec<End<'_>>>::new();
    for object in cluster.list(Kind::Service) {
        let service = Subject::new("Service", &object.key());
        if cluster.find_service(&service).is_some_and(is_exposed) {
            let pods = cluster.list_backends(&service).into_iter().map(|(_, pod)| End::of_pod(pod));
            controllers.entry(&object.meta().namespace).or_default().extend(pods);
        }
    }
    let foreign = End { has_any_address: true, is_any_foreign_pod: true, ..End::default() };

    let mut paths = Vec::new();
    for mut backend in list_backends(cluster.objects) {
        let nearby = controllers.get(&*backend.service.namespace).into_iter().flatten().copied();
        let clients = Vec::from_iter([foreign].into_iter().chain(nearby));
        let request = Request { clients: &clients, sender: None, port: Some(&backend.port), uses_ports: true };
        backend.broken.extend(follow(cluster, &backend.service, &request));

        let from = Client::Route { route: backend.route, rule: backend.rule };
        let to = Destination::Service { service: backend.service, port: Some(backend.port) };
        paths.push(Path { share: backend.share, ..new_path(from, to, backend.broken) });
    }
    paths
}

fn find_service_ports(cluster: &Cluster<'_>) -> Vec<Path> {
    let outside = End { has_any_address: true, ..End::default() };
    let any_pod = End { is_any_pod: true, ..outside };

    let mut paths = Vec::new();
    for object in cluster.list(Kind::Service) {
        let service = Subject::new("Service", &object.key());
        let Some(spec) = cluster.find_service(&service).filter(|spec| spec.selector.is_some()) else { continue };
        let mut ports = Vec::from_iter(spec.ports.iter().flatten().map(|port| port.port.to_string()));
        ports.dedup();

        for port in ports {
            let find = |from: Client, client: End<'_>| {
                let request = Request { clients: &[client], sender: None, port: Some(&port), uses_ports: false };
                let to = Destination::Service { service: service.clone(), port: Some(port.clone()) };
                new_path(from, to, follow(cluster, &service, &request))
            };
            paths.push(Path { admitted: list_admitted(cluster, &service, &port), ..find(Client::AnyPod, any_pod) });
            paths.extend(is_exposed(spec).then(|| find(Client::Outside, outside)));
        }
    }
    paths
}

struct Caller<'a> {
    cluster: &'a Cluster<'a>,
    who: &'a Subject,
    pod: &'a Pod,
}

impl Caller<'_> {
    fn describe(&self, setting: &str, evidence: Evidence) -> Client {
        Client::Workload { who: self.who.clone(), setting: setting.to_owned(), evidence }
    }

    /// Its calls of Services, and whether it names any host at all.
    fn find_calls(&self, stated: Vec<Address>) -> (Vec<Path>, bool) {
        let mut named = Vec::from_iter(stated.into_iter().map(|it| (it.host.clone(), Evidence::Stated, it)));
        let settings = list_settings(self.pod, self.cluster);
        for setting in &settings {
            let addresses = setting.list_addresses(&settings);
            // A mistyped address is known by its variable. In a list or a file, only the host tells them apart.
            let is_alone = addresses.len() == 1 && setting.evidence == Evidence::Setting && !setting.name.is_empty();
            for address in addresses {
                let name = if is_alone { setting.name.clone() } else { format!("{} {}", setting.name, address.host) };
                named.push((name, setting.evidence, address));
            }
        }

        let client = End { has_any_address: true, ..End::of_pod(self.pod) };
        let call = |(name, evidence, address): &(String, Evidence, Address)| {
            let service = address.resolve(&self.who.namespace, self.cluster)?;
            // Many programs have their own address in a setting.
            let is_own = || self.cluster.list_backends(&service).iter().any(|(who, _)| *who == self.who);
            if *evidence != Evidence::Stated && is_own() {
                return None;
            }

            let port = address.port.map(|port| port.to_string());
            let request =
                Request { clients: &[client], sender: Some(self.who), port: port.as_deref(), uses_ports: false };
            let broken = follow(self.cluster, &service, &request);
            Some(new_path(self.describe(name, *evidence), Destination::Service { service, port }, broken))
        };
        (named.iter().filter_map(call).collect(), !named.is_empty())
    }

    fn find_lookup(&self, looks_up: bool) -> Path {
        let (namespace, labels, port) = self.cluster.describe_dns_server();
        let server = End { pod: Some((namespace, &labels)), has_any_address: true, ..End::default() };
        let uses_cluster_dns = !matches!(self.pod.spec.api.dns_policy.as_deref(), Some("None" | "Default"));
        let broken = self.check_egress(server, "UDP", port).filter(|_| uses_cluster_dns);

        // A pod that may connect to something has to find it first. One that may not at all is meant to stay quiet.
        let may_connect = || {
            let policies = self.cluster.list_policies(&self.who.namespace);
            let specs = policies.iter().filter_map(|it| it.as_resource::<NetworkPolicy>()?.api.spec.as_ref());
            let mut own = specs.filter(|spec| Direction::Egress.is_restricted_by(spec, &self.pod.meta.labels));
            own.any(|spec| spec.egress.as_ref().is_some_and(|rules| !rules.is_empty()))
        };
        let evidence = if looks_up || may_connect() { Evidence::Setting } else { Evidence::Usual };
        new_path(self.describe("DNS", evidence), Destination::NameServer, Vec::from_iter(broken))
    }

    fn find_api_call(&self) -> Path {
        let server = End { has_any_address: true, ..End::default() };
        let [usual, other] = API_PORTS.map(|port| self.check_egress(server, "TCP", port));
        new_path(self.describe("API", Evidence::Setting), Destination::ApiServer, Vec::from_iter(other.and(usual)))
    }

    fn check_egress(&self, to: End<'_>, protocol: &str, port: u16) -> Option<BrokenLink> {
        let connection = Connection { from: End::of_pod(self.pod), to, protocol, port };
        let policy = Subject::new("NetworkPolicy", &self.cluster.find_blocking_in(&connection, Direction::Egress)?);
        Some(BrokenLink::Policy { policy, workload: self.who.clone(), port, is_egress: true })
    }
}
