//! What one manifest says about others: the names in its texts, the pods that it selects, and what it may share.

use std::collections::BTreeSet;

use import::derive::template;
use serde_json::Value;
use wavetank_engine::pod_network::Plugin;

/// Fields whose texts never name an object.
const WITHOUT_NAMES: [&str; 6] = ["apiVersion", "kind", "image", "labels", "matchLabels", "selector"];
/// The ends of the labels that controllers add to those of a template.
const ADDED_LABELS: [&str; 7] = [
    "pod-name",
    "pod-index",
    "pod-template-hash",
    "revision-hash",
    "template-generation",
    "job-name",
    "controller-uid",
];

/// The texts of a manifest.
#[derive(Default)]
pub(super) struct Texts<'a> {
    /// Whole values. Each may be the name of any object.
    pub values: BTreeSet<&'a str>,
    /// Their words, in lower case. Each may be a Service or a namespace in an address.
    pub words: BTreeSet<String>,
}

/// A selector of pods. It selects no fewer than the real one.
pub(super) struct Selection<'a> {
    /// Each label with the values that it may have.
    pub labels: Vec<(&'a str, Vec<&'a str>)>,
    pub is_for_any_namespace: bool,
}

/// What objects compete for although neither names the other.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Shared {
    HostPorts,
    NodePort(u64),
    /// With its namespace.
    Claim(String, String),
    /// The PersistentVolumes that no claim names.
    FreeVolumes,
    /// That of a namespace.
    Quota(String),
}

impl<'a> Texts<'a> {
    pub fn of(manifest: &'a Value) -> Self {
        let mut texts = Texts::default();
        for (field, value) in list_fields(manifest) {
            match (field, manifest["kind"].as_str()) {
                // These belong to the Service of their name, or of a label.
                ("metadata", Some("Endpoints")) => texts.add(&value["name"]),
                ("metadata", Some("EndpointSlice")) => texts.add(&value["labels"]),
                ("metadata", _) => texts.add(&value["annotations"]),
                _ => texts.add_field(field, value),
            }
        }
        texts
    }

    fn add_field(&mut self, field: &str, value: &'a Value) {
        if !WITHOUT_NAMES.contains(&field) {
            self.add(value);
        }
    }

    fn add(&mut self, value: &'a Value) {
        match value {
            Value::String(text) => {
                self.values.insert(text);
                self.add_words(text);
            }
            Value::Array(items) => items.iter().for_each(|item| self.add(item)),
            _ => list_fields(value).for_each(|(field, value)| self.add_field(field, value)),
        }
    }

    pub fn add_words(&mut self, text: &str) {
        for word in text.split(|letter: char| !letter.is_ascii_alphanumeric() && !"-_".contains(letter)) {
            // The kubelet gives each pod variables such as `CART_DB_SERVICE_HOST`. In a script, `${HOST:-db}` is `db`.
            let name = word.split("_SERVICE_").next().unwrap_or(word).trim_matches('-');
            self.words.insert(name.to_ascii_lowercase().replace('_', "-"));
        }
    }
}

/// The selectors of a Service, a budget, a NetworkPolicy or a workload, with those of its affinities and spread rules.
pub(super) fn list_selections(manifest: &Value) -> Vec<Selection<'_>> {
    let mut all = Vec::new();
    add_selections(&manifest["spec"], &mut all);
    all
}

fn add_selections<'a>(value: &'a Value, all: &mut Vec<Selection<'a>>) {
    list_items(value).iter().for_each(|item| add_selections(item, all));
    for (field, inner) in list_fields(value) {
        // A claim's selector is about volumes. A Service with an empty selector selects nothing.
        let selects_no_pod =
            || value["accessModes"].is_array() || value["ports"].is_array() && list_fields(inner).next().is_none();
        match field {
            "selector" if selects_no_pod() => {}
            "selector" | "labelSelector" | "podSelector" if inner.is_object() => {
                let is_for_any_namespace = !value["namespaces"].is_null() || !value["namespaceSelector"].is_null();
                all.push(Selection { labels: read_labels(inner), is_for_any_namespace });
            }
            _ => add_selections(inner, all),
        }
    }
}

fn read_labels(selector: &Value) -> Vec<(&str, Vec<&str>)> {
    let pairs = list_fields(selector).chain(list_fields(&selector["matchLabels"]));
    let exact = pairs.filter_map(|(key, value)| Some((key, vec![value.as_str()?])));
    let listed = list_items(&selector["matchExpressions"]).iter().filter(|rule| rule["operator"] == "In");
    let listed = listed.filter_map(|rule| {
        Some((rule["key"].as_str()?, list_items(&rule["values"]).iter().filter_map(Value::as_str).collect()))
    });
    exact.chain(listed).filter(|(key, _)| !ADDED_LABELS.iter().any(|added| key.ends_with(added))).collect()
}

pub(super) fn list_shared(manifest: &Value, namespace: &str) -> Vec<Shared> {
    let pod = template(manifest).map_or(&Value::Null, |it| &it["spec"]);
    let containers = list_items(&pod["containers"]).iter().chain(list_items(&pod["initContainers"]));
    let mut ports = containers.flat_map(|container| list_items(&container["ports"]));
    let has_host_port = ports.any(|port| port["hostPort"].as_u64() > Some(0) || pod["hostNetwork"] == true);

    let volumes = list_items(&pod["volumes"]);
    let mounted = volumes.iter().filter_map(|volume| volume["persistentVolumeClaim"]["claimName"].as_str());
    let is_claim = manifest["kind"] == "PersistentVolumeClaim";
    let claims = mounted.chain(manifest["metadata"]["name"].as_str().filter(|_| is_claim));
    let may_take_volume = is_claim && manifest["spec"]["volumeName"].is_null()
        || manifest["spec"]["volumeClaimTemplates"].is_array()
        || volumes.iter().any(|volume| volume["ephemeral"].is_object());

    let node_ports = list_items(&manifest["spec"]["ports"]).iter().filter_map(|port| port["nodePort"].as_u64());
    let mut all = vec![Shared::Quota(namespace.to_owned())];
    all.extend(has_host_port.then_some(Shared::HostPorts));
    all.extend(may_take_volume.then_some(Shared::FreeVolumes));
    all.extend(claims.map(|claim| Shared::Claim(namespace.to_owned(), claim.to_owned())));
    all.extend(node_ports.map(Shared::NodePort));
    all
}

/// Whether all pods depend on it: it is the cluster's DNS, or a part of its network.
pub(super) fn is_part_of_network(manifest: &Value) -> bool {
    let Some(name) = manifest["metadata"]["name"].as_str() else { return false };
    let is_of_system = manifest["metadata"]["namespace"] == "kube-system";
    let containers = list_items(&manifest["spec"]["template"]["spec"]["containers"]);
    let mut images = containers.iter().filter_map(|container| container["image"].as_str());

    is_of_system && ["coredns", "kube-dns", "node-local-dns", "kube-proxy"].iter().any(|part| name.contains(part))
        || manifest["kind"] == "DaemonSet" && images.any(|image| Plugin::of(image).is_some())
}

pub(super) fn list_fields(value: &Value) -> impl Iterator<Item = (&str, &Value)> {
    value.as_object().into_iter().flatten().map(|(field, value)| (field.as_str(), value))
}

pub(super) fn list_items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
