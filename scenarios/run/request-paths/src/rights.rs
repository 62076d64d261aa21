//! What RBAC allows the pods of a workload, by the bindings that name their ServiceAccount.

use std::collections::{BTreeMap, BTreeSet};

use api::json::{list, strings, text};
use serde_json::Value;
use wavetank_engine::objects::{Key, Kind, Pod, json};

use crate::cluster::Cluster;

/// One verb on one resource. Any part but the namespace may be `*`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Right {
    pub resource: String,
    pub verb: String,
    group: String,
    /// Empty for the whole cluster.
    namespace: String,
}

pub struct Rights<'a> {
    cluster: &'a Cluster<'a>,
    /// The bindings that name each ServiceAccount.
    bindings: BTreeMap<Key, Vec<Value>>,
}

impl Right {
    pub fn includes(&self, other: &Right) -> bool {
        let fits = |own: &str, other: &str| own == "*" || own == other;
        (self.namespace.is_empty() || self.namespace == other.namespace)
            && fits(&self.group, &other.group)
            && fits(&self.resource, &other.resource)
            && fits(&self.verb, &other.verb)
    }
}

impl<'a> Rights<'a> {
    pub fn of(cluster: &'a Cluster<'a>) -> Self {
        let mut bindings = BTreeMap::<_, Vec<_>>::new();
        for object in [Kind::RoleBinding, Kind::ClusterRoleBinding].into_iter().flat_map(|kind| cluster.list(kind)) {
            let binding = json::to_json(object);
            for subject in list(&binding, "/subjects").iter().filter(|it| it["kind"] == "ServiceAccount") {
                let namespace = subject["namespace"].as_str().unwrap_or(&object.meta().namespace);
                bindings.entry(Key::new(namespace, text(subject, "/name"))).or_default().push(binding.clone());
            }
        }
        Rights { cluster, bindings }
    }

    /// Whether a pod has a token and a role, and so is taken to call the API server.
    pub fn is_bound(&self, pod: &Pod) -> bool {
        !self.list_bindings(pod).is_empty()
    }

    pub fn list(&self, pod: &Pod) -> BTreeSet<Right> {
        let mut rights = BTreeSet::new();
        for binding in self.list_bindings(pod) {
            let (namespace, name) = (text(binding, "/metadata/namespace"), text(binding, "/roleRef/name"));
            let role = match text(binding, "/roleRef/kind") {
                "Role" => self.cluster.find(Kind::Role, namespace, name),
                _ => self.cluster.find(Kind::ClusterRole, "", name),
            };
            let Some(role) = role.map(|role| json::to_json(role)) else { continue };

            for rule in list(&role, "/rules") {
                let [groups, resources, verbs] = ["/apiGroups", "/resources", "/verbs"].map(|it| strings(rule, it));
                for (group, resource) in groups.iter().flat_map(|group| resources.iter().map(move |it| (*group, *it))) {
                    rights.extend(verbs.iter().map(|verb| Right {
                        resource: resource.to_owned(),
                        verb: (*verb).to_owned(),
                        group: group.to_owned(),
                        namespace: namespace.to_owned(),
                    }));
                }
            }
        }
        rights
    }

    fn list_bindings(&self, pod: &Pod) -> &[Value] {
        let spec = &pod.spec.api;
        let account = Key::new(&pod.meta.namespace, spec.service_account_name.as_deref().unwrap_or("default"));
        let has_token = spec.automount_service_account_token != Some(false);
        self.bindings.get(&account).filter(|_| has_token).map_or(&[], Vec::as_slice)
    }
}
