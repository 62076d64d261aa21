//! The pods that Services, disruption budgets and NetworkPolicies select.

use std::collections::BTreeMap;

use objects::custom::selector as read_selector;
use objects::labels::Labels;
use objects::selector::Selector;

use super::{Edge, Gap, Relation, write_port};
use crate::{Field, Graph, Manifest, ObjectId};

/// The API server gives it to every namespace.
const NAME_LABEL: &str = "kubernetes.io/metadata.name";
/// The policy type, the key of its rules, and the key of their peers.
const DIRECTIONS: [(&str, &str, &str, Relation); 2] =
    [("Ingress", "ingress", "from", Relation::AllowsFrom), ("Egress", "egress", "to", Relation::AllowsTo)];

/// A namespace, and a label with its value; `None` for all pods of the namespace.
type LabelKey<'a> = (&'a str, Option<(&'a str, &'a str)>);

#[derive(Default)]
pub(super) struct Pods<'a> {
    all: Vec<(ObjectId<'a>, Labels)>,
    by_label: BTreeMap<LabelKey<'a>, Vec<usize>>,
    namespaces: BTreeMap<&'a str, Labels>,
}

impl<'a> Pods<'a> {
    pub fn index(graph: &Graph<'a>, is_selectable: fn(Manifest<'_>) -> bool) -> Self {
        let mut pods = Pods::default();
        for manifest in graph.manifests().iter().filter(|it| is_selectable(**it)) {
            let Some(template) = manifest.pod_template() else { continue };
            let id = manifest.id();
            let labels = template.get("metadata.labels");
            for label in labels.entries().map(|(key, value)| Some((key, value.text()))).chain([None]) {
                pods.by_label.entry((id.namespace, label)).or_default().push(pods.all.len());
            }
            pods.all.push((id, read_labels(labels)));
            pods.namespaces.entry(id.namespace).or_insert_with(|| read_namespace_labels(graph, id.namespace));
        }
        pods
    }

    pub fn list_edges(&self, user: Manifest<'_>) -> Vec<Edge> {
        let selector = user.get("spec.selector");
        match user.kind() {
            _ if user.is_custom() => Vec::new(),
            "Service" if selector.entries().next().is_some() && user.get("spec.type").text() != "ExternalName" => {
                self.link_selected(user, Relation::Selects, &Selector::from_labels(&read_labels(selector)))
            }
            "PodDisruptionBudget" if selector.is_set() => {
                self.link_selected(user, Relation::Protects, &read_selector(selector.0))
            }
            "NetworkPolicy" => self.link_policy(user),
            _ => Vec::new(),
        }
    }

    fn select(&self, namespace: &str, selector: &Selector) -> Vec<ObjectId<'a>> {
        let exact = selector.exact_labels().map(|(key, value)| Some((&**key, &**value)));
        let lists = exact.chain([None]).map(|label| self.by_label.get(&(namespace, label)));
        let shortest = lists.min_by_key(|list| list.map_or(0, Vec::len)).flatten();
        let candidates = shortest.into_iter().flatten().map(|place| &self.all[*place]);
        candidates.filter(|(_, labels)| selector.matches(labels)).map(|(id, _)| *id).collect()
    }

    fn link_selected(&self, user: Manifest<'_>, relation: Relation, selector: &Selector) -> Vec<Edge> {
        let namespace = user.namespace();
        let link =
            |target: ObjectId<'_>| Edge { detail: selector.to_string(), ..Edge::new(user.id(), relation, target) };
        let selected = self.select(namespace, selector);
        if !selected.is_empty() {
            selected.into_iter().map(link).collect()
        } else if selector.is_empty() {
            vec![link(ObjectId { kind: "", namespace, name: "all pods" })]
        } else {
            vec![Edge { gap: Some(Gap::Pods), ..link(ObjectId { kind: "", namespace, name: "no pod" }) }]
        }
    }

    fn link_policy(&self, policy: Manifest<'_>) -> Vec<Edge> {
        let mut edges =
            self.link_selected(policy, Relation::Isolates, &read_selector(policy.get("spec.podSelector").0));
        let types = Vec::from_iter(policy.get("spec.policyTypes").items().map(Field::text));
        for (name, rules, peers, relation) in DIRECTIONS {
            if !types.is_empty() && !types.contains(&name) {
                continue;
            }
            for rule in policy.get("spec").find_all(rules) {
                let mut own =
                    Vec::from_iter(rule.get(peers).items().flat_map(|it| self.link_peer(policy, relation, it)));
                if own.is_empty() {
                    own.push(Edge::new(policy.id(), relation, ObjectId { kind: "", namespace: "", name: "anywhere" }));
                }
                let ports = Vec::from_iter(rule.get("ports").items().map(describe_port)).join(", ");
                let detail = if ports.is_empty() { "all ports".to_owned() } else { ports };
                edges.extend(own.into_iter().map(|edge| Edge { detail: detail.clone(), ..edge }));
            }
        }
        edges
    }

    /// Never empty. A peer without pods is no fault, since clients come and go, so its selectors stand for it.
    fn link_peer(&self, policy: Manifest<'_>, relation: Relation, peer: Field<'_>) -> Vec<Edge> {
        let link = |target: ObjectId<'_>| Edge::new(policy.id(), relation, target);
        if peer.get("ipBlock").is_set() {
            let blocks = peer.find_all("ipBlock.cidr").into_iter().chain(peer.find_all("ipBlock.except"));
            let name = Vec::from_iter(blocks.map(Field::text)).join(" except ");
            return vec![link(ObjectId { kind: "", namespace: "", name: &name })];
        }

        let pods = read_selector(peer.get("podSelector").0);
        let mut name = if pods.is_empty() { "all pods".to_owned() } else { format!("pods with {pods}") };
        let mut namespace = policy.namespace();
        let mut searched = vec![namespace];
        if peer.get("namespaceSelector").is_set() {
            let wanted = read_selector(peer.get("namespaceSelector").0);
            searched = self.namespaces.iter().filter(|(_, labels)| wanted.matches(labels)).map(|(it, _)| *it).collect();
            namespace = "";
            name = match wanted.exact(NAME_LABEL) {
                _ if wanted.is_empty() => format!("{name} in any namespace"),
                Some(only) if wanted.requirements().len() == 1 => format!("{name} in {only}"),
                _ => format!("{name} in namespaces with {wanted}"),
            };
            // The graph seldom has all pods of a cluster, and those that it has would pass for the whole list.
            if wanted.is_empty() {
                searched.clear();
            }
        }
        let edges = Vec::from_iter(searched.iter().flat_map(|it| self.select(it, &pods)).map(link));
        if edges.is_empty() { vec![link(ObjectId { kind: "", namespace, name: &name })] } else { edges }
    }
}

fn read_labels(map: Field<'_>) -> Labels {
    map.entries().map(|(key, value)| (key.into(), value.text().into())).collect()
}

fn read_namespace_labels(graph: &Graph<'_>, name: &str) -> Labels {
    let manifest = graph.find(ObjectId { kind: "Namespace", namespace: "", name });
    let mut labels = read_labels(manifest.map_or(Field::UNSET, |it| it.get("metadata.labels")));
    labels.insert(NAME_LABEL.into(), name.into());
    labels
}

/// `TCP 80`, `UDP 5000–5010`
fn describe_port(port: Field<'_>) -> String {
    let end = port.get("endPort").integer().map(|end| format!("–{end}")).unwrap_or_default();
    format!("{} {}{end}", port.get("protocol").text_or("TCP"), write_port(port.get("port"))).trim_end().to_owned()
}
