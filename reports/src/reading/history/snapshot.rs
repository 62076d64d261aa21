//! All objects of a run at one instant, and the edges between them.

use std::collections::{BTreeMap, BTreeSet};

use references::{Edge, Gap, Graph, Manifest, ObjectId, ObjectName, Relation};
use serde_json::Value;

use super::{History, Versions};

/// Longer chains of owners are cut, also so that a circle of them ends.
const MAX_OWNERS: usize = 6;

pub(crate) struct Snapshot<'a> {
    history: &'a History,
    /// [ns]
    pub at: u64,
    pub objects: BTreeMap<ObjectName, Value>,
    /// Also those that do not exist at this instant.
    pub versions: BTreeMap<ObjectName, &'a Versions>,
    pub edges: BTreeSet<Edge>,
    owners: BTreeMap<ObjectName, ObjectName>,
}

pub(crate) fn is_pod(manifest: Manifest<'_>) -> bool {
    manifest.kind() == "Pod"
}

impl Versions {
    pub fn to_name(&self) -> ObjectName {
        ObjectName {
            kind: self.kind.clone(),
            namespace: self.key.namespace.to_string(),
            name: self.key.name.to_string(),
        }
    }
}

impl<'a> Snapshot<'a> {
    pub fn take(history: &'a History, at: u64) -> Snapshot<'a> {
        let versions = BTreeMap::from_iter(history.objects().map(|it| (it.to_name(), it)));
        let objects = BTreeMap::from_iter(versions.iter().filter_map(|(id, it)| Some((id.clone(), it.at(at)?))));
        let edges = Graph::of(objects.values().map(Manifest)).list_edges(is_pod);

        let mut snapshot = Snapshot { history, at, objects, versions, edges: BTreeSet::new(), owners: BTreeMap::new() };
        for edge in edges {
            snapshot.add_edge(edge);
        }
        snapshot.edges.extend(snapshot.list_storage_edges());
        snapshot
    }

    /// The edges that exist only in a running cluster: from a pod to the claim of its ephemeral volume, and from a
    /// volume without a claim to its class. For a bound volume, the claim already has an edge to that class.
    fn list_storage_edges(&self) -> Vec<Edge> {
        let classes = self.edges.iter().map(|edge| &edge.to).chain(self.objects.keys());
        let classes = BTreeSet::from_iter(classes.filter(|it| it.kind == "StorageClass").map(|it| it.name.as_str()));

        let mut edges = Vec::new();
        for (id, object) in &self.objects {
            let object = Manifest(object);
            if id.kind == "Pod" {
                for volume in object.get("spec.volumes").items().filter(|it| it.get("ephemeral").is_set()) {
                    let name = format!("{}-{}", id.name, volume.get("name").text());
                    let claim = ObjectId { kind: "PersistentVolumeClaim", namespace: &id.namespace, name: &name };
                    edges.push(Edge::new(id.as_id(), Relation::Mounts, claim));
                }
            } else if id.kind == "PersistentVolume" && object.get("status.phase").text() != "Bound" {
                let name = object.get("spec.storageClassName").text();
                let class = ObjectId { kind: "StorageClass", namespace: "", name };
                edges.extend(classes.contains(name).then(|| Edge::new(id.as_id(), Relation::Uses, class)));
            }
        }
        edges
    }

    /// An edge is broken only if the history would have its target.
    fn add_edge(&mut self, mut edge: Edge) {
        // A manifest does not show that its custom kind has no namespace.
        for end in [&mut edge.from, &mut edge.to] {
            let global = ObjectName { namespace: String::new(), ..end.clone() };
            if !self.versions.contains_key(end) && self.versions.contains_key(&global) {
                *end = global;
            }
        }
        if edge.gap == Some(Gap::Pods) && !self.is_recorded(&ObjectName { kind: "Pod".to_owned(), ..edge.to.clone() }) {
            return;
        }
        // A claim and a volume may agree on the name of a class that does not exist. An IngressClass comes with its
        // controller, which is not simulated.
        let is_bound = self.objects.get(&edge.from).is_some_and(|it| it["status"]["phase"] == "Bound");
        if edge.gap.is_some() && (edge.to.kind == "StorageClass" && is_bound || edge.to.kind == "IngressClass") {
            return;
        }
        if !self.is_recorded(&edge.to) {
            edge.gap = None;
        }
        if edge.relation == Relation::Owns {
            self.owners.insert(edge.to.clone(), edge.from.clone());
        }
        self.edges.insert(edge);
    }

    /// Whether a Pending pod or claim cannot go on: no node takes the pod, or something that either needs is missing.
    pub fn is_blocked(&self, id: &ObjectName) -> bool {
        let Some(object) = self.objects.get(id).map(Manifest) else { return false };
        if object.get("status.phase").text() != "Pending" {
            return false;
        }

        // A pod's other references, such as its PriorityClass, do not keep it from starting.
        let is_needed = |edge: &Edge| id.kind != "Pod" || matches!(edge.relation, Relation::Mounts | Relation::Reads);
        let least = Edge::new(id.as_id(), Relation::Routes, ObjectId { kind: "", namespace: "", name: "" });
        let mut own = self.edges.range(least..).take_while(|edge| edge.from == *id);
        let reasons = object.get("status").find_all("conditions.reason");
        reasons.iter().any(|reason| reason.text() == "Unschedulable")
            || own.any(|edge| edge.gap.is_some() && is_needed(edge))
    }

    pub fn is_past_limit(&self, kind: &str) -> bool {
        self.history.end_of(kind) <= self.at
    }

    /// Whether the history tells if the object exists.
    pub fn is_recorded(&self, object: &ObjectName) -> bool {
        let is_written = self.versions.contains_key(object) && !self.is_past_limit(&object.kind);
        is_written || self.history.is_recorded(object.as_id(), self.at)
    }

    /// The object, and then the workloads that own it: a pod, its ReplicaSet, its Deployment.
    pub fn list_makers<'s>(&'s self, object: &'s ObjectName) -> Vec<&'s ObjectName> {
        let find_maker =
            |it: &&ObjectName| self.owners.get(*it).filter(|owner| self.has_pods(it) && self.has_pods(owner));
        std::iter::successors(Some(object), find_maker).take(MAX_OWNERS).collect()
    }

    /// The last of those.
    pub fn find_workload<'s>(&'s self, object: &'s ObjectName) -> &'s ObjectName {
        self.list_makers(object).pop().unwrap_or(object)
    }

    fn has_pods(&self, object: &ObjectName) -> bool {
        self.objects.get(object).is_some_and(|it| Manifest(it).pod_template().is_some())
    }

    /// A simulated cluster stores these when a client first asks for bindings, so they look like the run's own.
    fn is_default_binding(&self, binding: &ObjectName) -> bool {
        let has_label =
            self.objects.get(binding).is_some_and(|it| Manifest(it).label("kubernetes.io/bootstrapping").is_set());
        has_label || binding.name.starts_with("system:") || binding.name.starts_with("kubeadm:")
    }

    /// The edges without those that repeat others, or that every pod has. Owners only join workloads to their pods.
    pub fn list_references(&self) -> Vec<&Edge> {
        let pods = self.objects.keys().filter(|object| object.kind == "Pod");
        let with_pods = BTreeSet::from_iter(pods.flat_map(|pod| self.list_makers(pod)));
        let bound = BTreeSet::from_iter(self.edges.iter().filter(|it| it.relation == Relation::Binds).map(|it| &it.to));
        let of_pods = self.edges.iter().filter(|edge| edge.from.kind == "Pod");
        let of_pods = BTreeSet::from_iter(of_pods.map(|edge| (self.find_workload(&edge.from), &edge.to, &edge.gap)));

        let is_wanted = |edge: &&Edge| match edge.relation {
            Relation::Binds | Relation::Grants => !self.is_default_binding(&edge.from),
            Relation::Owns => with_pods.contains(&edge.from) && with_pods.contains(&edge.to),
            Relation::RunsAs if edge.to.name == "default" && !bound.contains(&edge.to) => false,
            _ if !self.has_pods(&edge.from) && edge.from.kind != "Pod" => true,
            // Skip a template's edge to its StorageClass, because the claim that was made from the template has the
            // same edge.
            _ if edge.to.kind == "StorageClass" => false,
            _ if edge.from.kind == "Pod" => true,
            _ if *self.find_workload(&edge.from) != edge.from => false,
            _ => !of_pods.contains(&(&edge.from, &edge.to, &edge.gap)),
        };
        self.edges.iter().filter(is_wanted).collect()
    }
}
