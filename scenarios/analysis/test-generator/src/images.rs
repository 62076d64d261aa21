//! Describes unknown images as the manifests show them.

use std::collections::{BTreeMap, BTreeSet};

use api::json::{name, text};
use serde_json::{Map, Value, json};

use crate::application::{Application, Workload, target, tcp_ports, texts};
use crate::project::Project;
use crate::text::{fill, joined, lines, literal};
use crate::timing;

const TEMPLATE: &str = include_str!("../templates/images.in");
/// The probes and hooks of a container.
const HANDLERS: [&str; 5] =
    ["/startupProbe", "/readinessProbe", "/livenessProbe", "/lifecycle/postStart", "/lifecycle/preStop"];

/// What the containers of one image show.
#[derive(Default)]
struct Evidence<'a> {
    containers: Vec<&'a Value>,
    ports: BTreeSet<u16>,
    paths: BTreeSet<String>,
}

/// The entries of `images`, by names without tags.
pub(crate) fn describe(
    application: &Application<'_>,
    project: &Project,
    notes: &mut Vec<String>,
) -> Map<String, Value> {
    let containers = application.workloads.iter().flat_map(|workload| workload.all_containers());
    let fetched: Vec<Url<'_>> = containers.flat_map(|it| urls(&it["command"]).chain(urls(&it["args"]))).collect();

    let mut images: BTreeMap<&str, Evidence<'_>> = BTreeMap::new();
    for workload in &application.workloads {
        let services: Vec<&Value> = application.services.iter().copied().filter(|it| workload.is_behind(it)).collect();
        let is_for_it =
            |url: &&Url<'_>| services.iter().any(|service| url.host.split('.').next() == Some(name(service)));

        for (place, container) in workload.containers().enumerate() {
            let evidence = images.entry(repository(text(container, "/image"))).or_default();
            evidence.add(workload, container);
            evidence.paths.extend(fetched.iter().filter(is_for_it).map(|url| page(url.path)));
            if place == 0 && needs_description(container, project) {
                evidence.ports.extend(undeclared_ports(workload, &services, notes));
            }
        }
    }

    images.retain(|_, evidence| !evidence.ports.is_empty());
    images.retain(|_, evidence| evidence.containers.iter().any(|container| needs_description(container, project)));
    images.into_iter().map(|(name, evidence)| (name.to_owned(), evidence.entry())).collect()
}

impl<'a> Evidence<'a> {
    fn add(&mut self, workload: &Workload<'_>, container: &'a Value) {
        self.containers.push(container);
        self.ports.extend(declared_ports(container));

        // A probe may ask another container of the pod.
        let of_pod: Vec<u16> = workload.containers().flat_map(declared_ports).collect();
        for asking in workload.containers() {
            for (port, path) in requests(asking) {
                let is_declared_here = declared_ports(container).any(|own| Some(own) == port);
                if is_declared_here || asking == container && port.is_none_or(|port| !of_pod.contains(&port)) {
                    self.ports.extend(port);
                    self.paths.extend(path.map(page));
                }
            }
        }
    }

    fn entry(self) -> Value {
        let starts = format!("{}s", timing::start(&self.containers));
        let mut entry = json!({"partial": true, "ports": self.ports, "starts": starts});
        if !self.paths.is_empty() {
            // Scripts that wait for a server ask for its root, often at an address in a variable.
            entry["pages"] = self.paths.into_iter().chain([page("")]).map(|path| (path, 200)).collect();
        }
        entry
    }
}

/// Whether the manifests show more of a container's image than the project and wavetank know.
fn needs_description(container: &Value, project: &Project) -> bool {
    let image = text(container, "/image");
    let images = &project.images;
    let mut entries = project.cluster.get("images").and_then(Value::as_object).into_iter().flat_map(Map::keys);
    let is_described = entries.any(|name| repository(name) == repository(image))
        || images.outline_of_own(image).is_some()
        || images.described_server(image).is_some();
    if image.is_empty() || is_described {
        return false;
    }

    let Some((known, outline)) = images.find(image).zip(images.outline(image)) else { return true };
    outline.sketched || !outline.complete && declared_ports(container).any(|port| !known.ports.contains(&port))
}

/// An image without its tag and digest.
fn repository(image: &str) -> &str {
    let name = image.split_once('@').map_or(image, |(name, _)| name);
    name.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')).map_or(name, |(name, _)| name)
}

fn declared_ports(container: &Value) -> impl Iterator<Item = u16> {
    tcp_ports(container).filter_map(|port| port_number(&port["containerPort"]))
}

/// The ports to which Services send, and which no container names.
fn undeclared_ports(workload: &Workload<'_>, services: &[&Value], notes: &mut Vec<String>) -> BTreeSet<u16> {
    let probed = workload.containers().flat_map(requests).filter_map(|(port, _)| port);
    let named: Vec<u16> = workload.containers().flat_map(declared_ports).chain(probed).collect();
    let ports = services.iter().flat_map(|service| tcp_ports(&service["spec"]));
    let targets = ports.filter_map(|port| port_number(port.get("targetPort").unwrap_or(&port["port"])));
    let undeclared: BTreeSet<u16> = targets.filter(|port| !named.contains(port)).collect();

    if !named.is_empty() {
        let workload = target(workload.object);
        let note = |port| {
            format!(
                "{workload} is assumed to listen on port {port}, because a Service targets it, but no container \
                 declares that port; is it a typo?"
            )
        };
        notes.extend(undeclared.iter().map(note));
    }
    undeclared
}

/// What the probes and hooks of a container ask of its pod: the port if it is a number, and the path if it is HTTP.
fn requests(container: &Value) -> Vec<(Option<u16>, Option<&str>)> {
    let mut found = Vec::new();
    for handler in HANDLERS.iter().filter_map(|pointer| container.pointer(pointer)) {
        found.extend(handler.get("httpGet").map(|get| (port_number(&get["port"]), Some(text(get, "/path")))));
        found.extend(["tcpSocket", "grpc"].map(|kind| (port_number(&handler[kind]["port"]), None)));

        let local = urls(&handler["exec"]).filter(|url| matches!(url.host, "localhost" | "127.0.0.1" | "0.0.0.0"));
        found.extend(local.map(|url| (url.port, Some(url.path))));
    }
    found
}

fn port_number(port: &Value) -> Option<u16> {
    u16::try_from(port.as_u64()?).ok().filter(|port| *port > 0)
}

/// A path as a key of `pages`, which is a pattern.
fn page(path: &str) -> String {
    let path = path.trim_start_matches('/').split(['?', '#']).next().unwrap_or_default();
    format!("/{}", path.replace('\\', r"\\").replace('*', r"\*").replace('[', r"\["))
}

struct Url<'a> {
    host: &'a str,
    port: Option<u16>,
    path: &'a str,
}

/// The words of a command that can be addresses, such as `http://web/ready` and `localhost:8080`.
fn urls(command: &Value) -> impl Iterator<Item = Url<'_>> {
    let words =
        texts(command).into_iter().flat_map(|text| text.split(|c: char| c.is_whitespace() || "\"';|&()".contains(c)));
    words.filter(|word| word.contains([':', '/'])).map(|word| {
        let address = word.split_once("://").map_or(word, |(_, address)| address);
        let (server, path) = address.split_once('/').unwrap_or((address, ""));
        let (host, port) = server.split_once(':').unwrap_or((server, "80"));
        Url { host, port: port.parse().ok().filter(|port| *port > 0), path }
    })
}

/// The text to append to `wavetank.toml`.
pub(crate) fn toml(images: &Map<String, Value>) -> String {
    if images.is_empty() {
        return String::new();
    }

    let tables = images.iter().map(|(name, entry)| {
        let keys = entry.as_object().into_iter().flatten().map(|(key, value)| format!("{key} = {}", inline(value)));
        format!("\n[images.{}]\n{}", literal(name), lines(keys))
    });
    format!("\n{}", fill(TEMPLATE, &[("images", &lines(tables))]))
}

pub(crate) fn yaml(images: &Map<String, Value>) -> String {
    fill(TEMPLATE, &[("images", &api::yaml_out::yaml(&images.clone().into()))])
}

fn inline(value: &Value) -> String {
    match value {
        Value::String(text) => literal(text),
        Value::Array(items) => format!("[{}]", joined(items.iter().map(inline), ", ")),
        Value::Object(fields) => {
            let fields = fields.iter().map(|(key, value)| format!("{} = {}", literal(key), inline(value)));
            format!("{{ {} }}", joined(fields, ", "))
        }
        number => number.to_string(),
    }
}
