//! The ports and paths that manifests show of the programs in their images.

use std::collections::{BTreeMap, BTreeSet};

use references::{Field, Manifest};

pub const PROBES: [&str; 3] = ["startupProbe", "readinessProbe", "livenessProbe"];
const HOOKS: [&str; 2] = ["lifecycle.postStart", "lifecycle.preStop"];

/// What the containers of one image show.
#[derive(Default)]
pub struct Server<'a> {
    pub containers: Vec<Field<'a>>,
    /// All that are declared, probed, or the target of a Service.
    pub ports: BTreeSet<u16>,
    /// Those that are declared, or the target of a Service.
    pub offered_ports: BTreeSet<u16>,
    pub port_names: BTreeSet<&'a str>,
    /// The targets of Services that a workload does not name, although it names other ports.
    pub doubtful_ports: Vec<(Manifest<'a>, u16)>,
    /// As keys of `pages` in the description of an image.
    pub paths: BTreeSet<String>,
}

struct Url<'a> {
    host: &'a str,
    port: Option<u16>,
    path: &'a str,
}

/// Services by their namespace and by one label of their selector, with its value.
type Services<'a> = BTreeMap<[&'a str; 3], Vec<Manifest<'a>>>;

/// The servers by the names of their images, without tags.
pub fn learn_servers<'a>(manifests: &[Manifest<'a>]) -> BTreeMap<&'a str, Server<'a>> {
    let services = index_services(manifests);
    let fetched = list_fetched_paths(manifests);

    let mut servers = BTreeMap::<_, Server<'_>>::new();
    for &workload in manifests {
        let services = find_services(workload, &services);
        for (place, container) in list_lasting(workload).enumerate() {
            let server = servers.entry(split_image(container.get("image").text()).0).or_default();
            server.add_container(workload, container);
            server.paths.extend(services.iter().filter_map(|it| fetched.get(it.name())).flatten().cloned());
            if place == 0 {
                server.add_targets(workload, &services);
            }
        }
    }
    servers
}

impl<'a> Server<'a> {
    fn add_container(&mut self, workload: Manifest<'a>, container: Field<'a>) {
        self.containers.push(container);
        self.ports.extend(list_declared_ports(container));
        self.offered_ports.extend(list_declared_ports(container));
        self.port_names.extend(container.find_all("ports.name").into_iter().map(Field::text));

        // A probe may ask another container of the pod.
        let of_pod = Vec::from_iter(list_lasting(workload).flat_map(list_declared_ports));
        for asking in list_lasting(workload) {
            for (port, path) in list_requests(asking) {
                let is_declared_here = list_declared_ports(container).any(|own| Some(own) == port);
                if is_declared_here || asking.0 == container.0 && port.is_none_or(|port| !of_pod.contains(&port)) {
                    self.ports.extend(port);
                    self.paths.extend(path.map(to_page));
                }
            }
        }
    }

    /// The first container of a pod gets the targets that no container names.
    fn add_targets(&mut self, workload: Manifest<'a>, services: &[Manifest<'a>]) {
        let probed = list_lasting(workload).flat_map(list_requests).filter_map(|(port, _)| port);
        let named = Vec::from_iter(list_lasting(workload).flat_map(list_declared_ports).chain(probed));
        let mut targets = BTreeSet::new();
        for port in services.iter().flat_map(|service| list_tcp_ports(service.get("spec"))) {
            let target = port.get("targetPort");
            targets.extend(read_port(if target.is_set() { target } else { port.get("port") }));
        }

        for port in targets {
            if !named.contains(&port) {
                self.ports.insert(port);
                if !named.is_empty() {
                    self.doubtful_ports.push((workload, port));
                }
            }
            if self.ports.contains(&port) {
                self.offered_ports.insert(port);
            }
        }
    }
}

fn index_services<'a>(manifests: &[Manifest<'a>]) -> Services<'a> {
    let mut services = Services::new();
    for &service in manifests.iter().filter(|it| it.kind() == "Service" && !it.is_custom()) {
        // The rarest label keeps the lists short if all Services share another one.
        let labels = service.get("spec.selector").entries().map(|(key, it)| [service.namespace(), key, it.text()]);
        if let Some(label) = labels.min_by_key(|label| services.get(label).map_or(0, Vec::len)) {
            services.entry(label).or_default().push(service);
        }
    }
    services
}

fn find_services<'a>(workload: Manifest<'a>, services: &Services<'a>) -> Vec<Manifest<'a>> {
    let labels = workload.pod_template().unwrap_or(Field::UNSET).get("metadata.labels");
    let candidates = labels.entries().filter_map(|(key, it)| services.get(&[workload.namespace(), key, it.text()]));
    let selects = |it: &Manifest<'_>| it.get("spec.selector").entries().all(|(key, value)| labels.0[key] == *value.0);
    candidates.flatten().copied().filter(selects).collect()
}

/// The paths in the commands of all containers, by the first label of their host.
fn list_fetched_paths<'a>(manifests: &[Manifest<'a>]) -> BTreeMap<&'a str, BTreeSet<String>> {
    let mut paths = BTreeMap::<_, BTreeSet<_>>::new();
    for container in manifests.iter().flat_map(|manifest| manifest.list_containers()) {
        for url in list_urls(container.get("command")).chain(list_urls(container.get("args"))) {
            let service = url.host.split_once('.').map_or(url.host, |(first, _)| first);
            paths.entry(service).or_default().insert(to_page(url.path));
        }
    }
    paths
}

/// The containers that keep running: also sidecars, but no other init containers.
pub fn list_lasting(workload: Manifest<'_>) -> impl Iterator<Item = Field<'_>> {
    let spec = workload.pod_spec();
    let sidecars = spec.get("initContainers").items().filter(|it| it.get("restartPolicy").text() == "Always");
    spec.get("containers").items().chain(sidecars)
}

/// The name and the tag of an image, without its digest. The tag may be empty.
pub fn split_image(image: &str) -> (&str, &str) {
    let name = image.split_once('@').map_or(image, |(name, _)| name);
    name.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')).unwrap_or((name, ""))
}

pub fn list_declared_ports(container: Field<'_>) -> impl Iterator<Item = u16> {
    list_tcp_ports(container).filter_map(|port| read_port(port.get("containerPort")))
}

fn list_tcp_ports(owner: Field<'_>) -> impl Iterator<Item = Field<'_>> {
    owner.get("ports").items().filter(|port| port.get("protocol").text_or("TCP") == "TCP")
}

/// What the probes and hooks of a container ask of its pod: the port if it is a number, and the path if it is HTTP.
fn list_requests(container: Field<'_>) -> Vec<(Option<u16>, Option<&str>)> {
    let mut found = Vec::new();
    for handler in PROBES.iter().chain(&HOOKS).map(|keys| container.get(keys)) {
        if handler.get("httpGet").is_set() {
            found.push((read_port(handler.get("httpGet.port")), Some(handler.get("httpGet.path").text())));
        }
        found.extend(["tcpSocket.port", "grpc.port"].map(|keys| (read_port(handler.get(keys)), None)));

        let urls = list_urls(handler.get("exec.command"));
        let local = urls.filter(|url| matches!(url.host, "localhost" | "127.0.0.1" | "0.0.0.0"));
        found.extend(local.map(|url| (url.port, Some(url.path))));
    }
    found
}

pub fn read_port(port: Field<'_>) -> Option<u16> {
    u16::try_from(port.integer()?).ok().filter(|port| *port > 0)
}

/// A path as a key of `pages`, which is a pattern.
pub fn to_page(path: &str) -> String {
    let path = path.split_once(['?', '#']).map_or(path, |(path, _)| path).trim_start_matches('/');
    format!("/{}", path.replace('\\', r"\\").replace('*', r"\*").replace('[', r"\["))
}

/// The words of a command that can be addresses, such as `http://web/ready` and `localhost:8080`.
fn list_urls(command: Field<'_>) -> impl Iterator<Item = Url<'_>> {
    let words = command.items().flat_map(|it| it.text().split(|c: char| c.is_whitespace() || "\"';|&()".contains(c)));
    words.filter(|word| word.contains([':', '/'])).map(|word| {
        let address = word.split_once("://").map_or(word, |(_, address)| address);
        let (server, path) = address.split_once('/').unwrap_or((address, ""));
        let (host, port) = server.split_once(':').unwrap_or((server, "80"));
        Url { host, port: port.parse().ok().filter(|port| *port > 0), path }
    })
}
