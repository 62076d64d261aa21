//! Who is meant to call which Service, by NetworkPolicies and by the addresses in the pods' settings.
//!
//! This only chooses the connections to try. Whether one is allowed is decided by the run.

use std::collections::{BTreeMap, BTreeSet};

use api::json::{list, name, number, pairs, text};
use serde_json::{Value, json};
use wavetank_engine::objects::selector::Selector;

use crate::application::{Application, Workload, namespace, target, texts};
use crate::text::joined;

const NAME_LABEL: &str = "kubernetes.io/metadata.name";
/// Maximum number of the application's own callers that are tried for a port.
const MAX_CALLERS: usize = 8;

#[derive(Default)]
pub(crate) struct Connections {
    pub all: BTreeSet<Connection>,
    /// Deployments that stand for clients outside of the application, by their targets.
    pub stand_ins: BTreeMap<String, Value>,
    /// Their namespaces, by name.
    pub namespaces: BTreeMap<String, Value>,
    /// Internal Services that the application's other workloads could call, while none is known to.
    without_callers: BTreeSet<String>,
}

/// The arguments of `traffic`.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Connection {
    pub service: String,
    pub port: i64,
    pub client: String,
    pub name: String,
}

impl Connections {
    pub fn of(application: &Application<'_>) -> Connections {
        let running = application.rolling().filter(|workload| workload.replicas > 0);
        let clients: Vec<_> = running.map(|workload| (workload, hosts(application, workload))).collect();

        let mut connections = Connections::default();
        for (service, port) in application.service_ports() {
            let peers = ingress_peers(application, service);
            let others = clients.iter().filter(|(workload, _)| !workload.is_behind(service));
            let (callers, strangers): (Vec<_>, Vec<_>) = others.partition(|(workload, hosts)| {
                hosts.contains(name(service)) || peers.iter().any(|peer| is_peer(application, peer, service, workload))
            });

            let tried = callers.iter().take(MAX_CALLERS).chain(strangers.first());
            let mut from: Vec<String> = tried.map(|(workload, _)| target(workload.object)).collect();
            from.extend(peers.iter().filter_map(|peer| connections.stand_in(application, peer)));
            if matches!(text(service, "/spec/type"), "NodePort" | "LoadBalancer") && !is_local(service) {
                from.push("outside".to_owned());
            }

            let is_internal = matches!(text(service, "/spec/type"), "" | "ClusterIP");
            if is_internal && callers.is_empty() && peers.is_empty() && !strangers.is_empty() {
                connections.without_callers.insert(target(service));
            }

            for client in from {
                let caller = client.split(['/', ' ']).nth(1).unwrap_or(&client);
                let name = format!("{caller}-to-{}", application.name_of_port(service, port));
                connections.all.insert(Connection {
                    service: target(service),
                    port: number(port, "/port"),
                    client,
                    name,
                });
            }
        }
        connections
    }

    /// Says for which Services the network test may try the wrong client.
    pub fn note(&self) -> Option<String> {
        (!self.without_callers.is_empty()).then(|| {
            let services = joined(self.without_callers.iter().cloned(), ", ");
            format!("the manifests do not show which workloads call {services}; if any do, add them to 2-network.rhai")
        })
    }

    /// Adds a Deployment for a peer in a namespace that is not the application's, and returns its target.
    fn stand_in(&mut self, application: &Application<'_>, peer: &Value) -> Option<String> {
        let selector = &peer["namespaceSelector"];
        let wanted = pairs(selector, "/matchLabels");
        let is_own = |workload: &Workload<'_>| matches(selector, &namespace_labels(application, workload));
        if wanted.is_empty() || application.workloads.iter().any(is_own) {
            return None;
        }

        let space = selector["matchLabels"][NAME_LABEL].as_str().map_or_else(|| named_after(selector), str::to_owned);
        let space_object = json!({"apiVersion": "v1", "kind": "Namespace",
            "metadata": {"name": space, "labels": selector["matchLabels"]}});
        self.namespaces.insert(space.clone(), space_object);

        let name = named_after(&peer["podSelector"]);
        let mut labels = BTreeMap::from_iter(pairs(peer, "/podSelector/matchLabels"));
        labels.insert("stand-in", &name);
        let pod = json!({"metadata": {"labels": labels},
            "spec": {"containers": [{"name": "client", "image": "registry.k8s.io/pause"}]}});
        let deployment = json!({"apiVersion": "apps/v1", "kind": "Deployment",
            "metadata": {"name": name, "namespace": space},
            "spec": {"selector": {"matchLabels": {"stand-in": name}}, "template": pod}});

        let client = target(&deployment);
        self.stand_ins.insert(client.clone(), deployment);
        Some(client)
    }
}

/// Whether there are Ingresses, and `traffic` can be sent to all their backends.
pub(crate) fn can_follow_ingresses(application: &Application<'_>) -> bool {
    let ports = application.service_ports();
    let is_served = |ingress: &Value, backend: &Value| {
        ports.iter().any(|(service, port)| {
            let has_port =
                backend["port"].get("name").map_or(backend["port"]["number"] == port["port"], |it| *it == port["name"]);
            namespace(service) == namespace(ingress) && backend["name"] == name(service) && has_port
        })
    };

    application.of_kind("Ingress").next().is_some()
        && application.of_kind("Ingress").all(|ingress| {
            let mut paths = list(ingress, "/spec/rules").iter().flat_map(|rule| list(rule, "/http/paths"));
            paths.all(|path| is_served(ingress, &path["backend"]["service"]))
        })
}

/// From outside, such a Service answers only on the nodes that happen to have its pods.
fn is_local(service: &Value) -> bool {
    text(service, "/spec/externalTrafficPolicy") == "Local"
}

/// The words in a workload's variables, arguments and ConfigMaps that may name a Service.
fn hosts<'a>(application: &Application<'a>, workload: &Workload<'a>) -> BTreeSet<&'a str> {
    let mentioned = texts(&workload.pod["spec"]);
    let is_used = |map: &&Value| namespace(map) == namespace(workload.object) && mentioned.contains(&name(map));
    let mut settings: Vec<&Value> = application.of_kind("ConfigMap").filter(is_used).map(|map| &map["data"]).collect();
    for container in workload.all_containers() {
        settings.extend([&container["command"], &container["args"]]);
        settings.extend(list(container, "/env").iter().map(|variable| &variable["value"]));
    }

    let texts = settings.into_iter().flat_map(texts);
    texts.flat_map(|text| text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-')).collect()
}

/// The entries of `from` in the policies for the pods of a Service.
fn ingress_peers<'a>(application: &Application<'a>, service: &Value) -> Vec<&'a Value> {
    let backends: Vec<_> = application.workloads.iter().filter(|workload| workload.is_behind(service)).collect();
    let policies = application.of_kind("NetworkPolicy").filter(|policy| {
        namespace(policy) == namespace(service)
            && backends.iter().any(|it| matches(&policy["spec"]["podSelector"], &it.pod["metadata"]["labels"]))
    });
    policies.flat_map(|policy| list(policy, "/spec/ingress")).flat_map(|rule| list(rule, "/from")).collect()
}

fn is_peer(application: &Application<'_>, peer: &Value, service: &Value, workload: &Workload<'_>) -> bool {
    let has_namespace = match peer.get("namespaceSelector") {
        Some(selector) => matches(selector, &namespace_labels(application, workload)),
        None => peer["ipBlock"].is_null() && namespace(workload.object) == namespace(service),
    };
    has_namespace && matches(&peer["podSelector"], &workload.pod["metadata"]["labels"])
}

fn namespace_labels(application: &Application<'_>, workload: &Workload<'_>) -> Value {
    let space = namespace(workload.object);
    let declared = application.of_kind("Namespace").filter(|object| name(object) == space);
    declared.flat_map(|object| pairs(object, "/metadata/labels")).chain([(NAME_LABEL, space)]).collect()
}

/// A missing selector matches all labels.
fn matches(selector: &Value, labels: &Value) -> bool {
    let labels = pairs(labels, "").into_iter().map(|(key, value)| (key.into(), value.into())).collect();
    let selector = serde_json::from_value(selector.clone()).unwrap_or_default();
    Selector::from_label_selector(&selector).is_ok_and(|selector| selector.matches(&labels))
}

/// A valid name with the values that a selector asks for: `client-prometheus`.
fn named_after(selector: &Value) -> String {
    let values = pairs(selector, "/matchLabels").into_iter().map(|(_, value)| value);
    let name = Vec::from_iter(["client"].into_iter().chain(values)).join("-").to_ascii_lowercase();
    let mut name = name.replace(|c: char| !c.is_ascii_alphanumeric(), "-");
    name.truncate(63);
    name.trim_end_matches('-').to_owned()
}
