//! How a manifest may be tied to others beside its needs: by names in its texts, by selectors, and by what they share.
//!
//! In doubt there is a tie, because a tie too many costs only time.

use std::collections::BTreeSet;

use crate::{Field, Manifest};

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
pub(crate) struct Texts<'a> {
    /// Whole values. Each may be the name of any object.
    pub values: BTreeSet<&'a str>,
    /// Their words, in lower case. Each may be a Service or a namespace in an address.
    pub words: BTreeSet<String>,
}

/// A selector of pods. It selects no fewer than the real one.
pub(crate) struct Selection<'a> {
    /// Each label with the values that it may have.
    pub labels: Vec<(&'a str, Vec<&'a str>)>,
    pub is_for_any_namespace: bool,
}

/// What objects compete for although neither names the other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Shared<'a> {
    HostPort(i64),
    NodePort(i64),
    /// The PersistentVolumes that no claim names.
    FreeVolumes,
    /// That of a namespace.
    Quota(&'a str),
}

impl<'a> Texts<'a> {
    pub fn of(manifest: Manifest<'a>) -> Self {
        let mut texts = Texts::default();
        for (key, field) in Field(manifest.0).entries() {
            texts.add_field(key, if key == "metadata" { field.get("annotations") } else { field });
        }
        texts
    }

    fn add_field(&mut self, key: &str, field: Field<'a>) {
        if WITHOUT_NAMES.contains(&key) {
            return;
        }
        if let Some(text) = field.0.as_str() {
            self.values.insert(text);
            self.add_words(text);
        }
        for item in field.items() {
            self.add_field(key, item);
        }
        for (key, inner) in field.entries() {
            self.add_field(key, inner);
        }
    }

    pub fn add_words(&mut self, text: &str) {
        // A dashboard in a ConfigMap repeats a few words many thousand times.
        let mut seen = BTreeSet::new();
        for word in text.split(|letter: char| !letter.is_ascii_alphanumeric() && !matches!(letter, '-' | '_')) {
            if word.is_empty() || !seen.insert(word) {
                continue;
            }
            // The kubelet gives each pod variables such as `CART_DB_SERVICE_HOST`. In a script, `${HOST:-db}` is `db`.
            let name = word.split("_SERVICE_").next().unwrap_or(word).trim_matches('-');
            self.words.insert(name.to_ascii_lowercase().replace('_', "-"));
        }
    }
}

/// The selectors of a Service, a budget, a NetworkPolicy or a workload, with those of its affinities and spread rules.
pub(crate) fn list_selections(manifest: Manifest<'_>) -> Vec<Selection<'_>> {
    let mut all = Vec::new();
    add_selections(manifest.get("spec"), &mut all);
    all
}

fn add_selections<'a>(parent: Field<'a>, all: &mut Vec<Selection<'a>>) {
    for item in parent.items() {
        add_selections(item, all);
    }
    for (key, field) in parent.entries() {
        match key {
            // A claim's selector is about volumes. A Service with an empty selector selects nothing.
            "selector" if parent.get("accessModes").is_set() => {}
            "selector" if parent.get("ports").is_set() && field.entries().next().is_none() => {}
            "selector" | "labelSelector" | "podSelector" if field.0.is_object() => {
                let is_for_any_namespace =
                    parent.get("namespaces").is_set() || parent.get("namespaceSelector").is_set();
                all.push(Selection { labels: read_labels(field), is_for_any_namespace });
            }
            _ => add_selections(field, all),
        }
    }
}

fn read_labels(selector: Field<'_>) -> Vec<(&str, Vec<&str>)> {
    let pairs = selector.entries().chain(selector.get("matchLabels").entries());
    let mut labels = Vec::from_iter(pairs.filter_map(|(key, value)| Some((key, vec![value.0.as_str()?]))));
    for rule in selector.get("matchExpressions").items().filter(|rule| rule.get("operator").text() == "In") {
        labels.push((rule.get("key").text(), rule.get("values").items().map(Field::text).collect()));
    }
    labels.retain(|(key, _)| !ADDED_LABELS.iter().any(|added| key.ends_with(added)));
    labels
}

impl Manifest<'_> {
    /// The node ports that a Service asks for by number.
    pub fn list_node_ports(self) -> BTreeSet<i64> {
        let fields = self.get("spec.ports").items().map(|port| port.get("nodePort"));
        let numbers = fields.chain([self.get("spec.healthCheckNodePort")]).filter_map(Field::integer);
        numbers.filter(|number| *number != 0).collect()
    }
}

pub(crate) fn list_shared(manifest: Manifest<'_>) -> Vec<Shared<'_>> {
    let mut all = vec![Shared::Quota(manifest.namespace())];
    let is_on_host = manifest.pod_spec().get("hostNetwork").is_true();
    for port in manifest.list_containers().flat_map(|container| container.get("ports").items()) {
        if let Some(number @ 1..) = port.get(if is_on_host { "containerPort" } else { "hostPort" }).integer() {
            all.push(Shared::HostPort(number));
        }
    }
    if manifest.list_claim_templates().iter().any(|claim| claim.get("spec.volumeName").text().is_empty()) {
        all.push(Shared::FreeVolumes);
    }
    all.extend(manifest.list_node_ports().into_iter().map(Shared::NodePort));
    all
}
