//! The Node authorizer: a node reads only itself, its pods, and the objects that they use. It never denies, so roles
//! can allow more. What a node writes is narrowed in admission, by NodeRestriction.
//!
//! Upstream keeps a graph up to date. Here the objects are collected for each request of a client that acts as a node,
//! so that other runs pay nothing; simulated kubelets do not come this way.
//!
//! Models: kubernetes v1.36.2 plugin/pkg/auth/authorizer/node/{node_authorizer,graph}.go.

use std::collections::BTreeSet;

use k8s_openapi::api::rbac::v1::ClusterRole;
use serde_json::Value;

use super::{Decision, allows};
use crate::cache::WatchCache;
use crate::initial;
use manifests::expressions::Authorizer;
use objects::resource::Cast;
use objects::{Key, Kind, json};

/// The field by which a node must select the pods that it lists.
pub(crate) const NAME_FIELD: &str = "spec.nodeName";
pub(crate) const MIRROR: &str = "kubernetes.io/config.mirror";
pub(crate) const LEASES: &str = "kube-node-lease";
pub(crate) const OTHER_LEASES: &str = "can only access leases in the \"kube-node-lease\" system namespace";
pub(crate) const CLAIMS: &str = "persistentvolumeclaims";

/// The node that a user is.
pub(crate) fn name_of<'a>(user: &'a str, groups: &[String]) -> Option<&'a str> {
    user.strip_prefix("system:node:").filter(|_| groups.iter().any(|group| group == "system:nodes"))
}

/// What one node has to do with.
pub(super) struct NodeAccess {
    name: String,
    /// Whether the request's field selector names this node.
    selects_itself: bool,
    /// By resource. They need not exist.
    related: BTreeSet<(String, Key)>,
}

impl NodeAccess {
    pub(super) fn of(name: &str, selected_node: Option<&str>, cache: &WatchCache) -> Self {
        let selects_itself = selected_node == Some(name);
        let mut access = NodeAccess { name: name.to_owned(), selects_itself, related: BTreeSet::new() };

        for pod in cache.all(Kind::Pod).filter(|it| it.as_pod().is_some_and(|pod| pod.node.as_deref() == Some(name))) {
            let meta = pod.meta();
            access.add("pods", &meta.namespace, &meta.name);
            // A node writes its mirror pods itself, and could name any Secret in them.
            if !meta.annotations.contains_key(MIRROR) {
                for (resource, name) in references(&json::to_json(pod)) {
                    access.add(resource, &meta.namespace, &name);
                }
            }
        }

        cache.all(Kind::PersistentVolume).for_each(|volume| access.add_volume(&json::to_json(volume)));
        for object in cache.all(Kind::VOLUME_ATTACHMENT).chain(cache.all(Kind::RESOURCE_SLICE)) {
            if object.as_custom().is_some_and(|it| it.field("spec")["nodeName"] == name) {
                access.add(object.kind().plural(), "", &object.meta().name);
            }
        }
        access
    }

    fn add(&mut self, resource: &str, namespace: &str, name: &str) {
        self.related.insert((resource.to_owned(), Key::new(namespace, name)));
    }

    fn has(&self, resource: &str, namespace: &str, name: &str) -> bool {
        self.related.contains(&(resource.to_owned(), Key::new(namespace, name)))
    }

    /// Adds a volume that is bound to one of the claims, with the Secrets that a kubelet needs to mount it.
    fn add_volume(&mut self, volume: &Value) {
        let claim = &volume["spec"]["claimRef"];
        let namespace = text(&claim["namespace"]);
        if !self.has(CLAIMS, namespace, text(&claim["name"])) {
            return;
        }

        self.add("persistentvolumes", "", text(&volume["metadata"]["name"]));
        for source in volume["spec"].as_object().into_iter().flat_map(|spec| spec.values()) {
            let fields = ["secretRef", "nodePublishSecretRef", "nodeStageSecretRef", "nodeExpandSecretRef"];
            let secrets = fields.into_iter().map(|field| (&source[field]["namespace"], &source[field]["name"]));
            for (own_namespace, name) in secrets.chain([(&source["secretNamespace"], &source["secretName"])]) {
                if let Some(name) = name.as_str() {
                    self.add("secrets", own_namespace.as_str().unwrap_or(namespace), name);
                }
            }
        }
    }

    pub(super) fn decide(&self, asked: &Authorizer) -> Decision {
        if self.name.is_empty() {
            return refused(format!("unknown node for user {:?}", asked.user));
        }

        match (&*asked.group, &*asked.resource) {
            ("", "nodes") => self.decide_node(asked),
            ("", "pods") => self.decide_pod(asked),
            ("", "secrets" | "configmaps") => self.decide_reading(asked),
            ("", "serviceaccounts") => self.decide_account(asked),
            ("", CLAIMS) if asked.subresource == "status" => match &*asked.verb {
                "update" | "patch" => self.if_related(asked),
                _ => refused("can only get/update/patch this type"),
            },
            ("", CLAIMS | "persistentvolumes")
            | ("resource.k8s.io", "resourceclaims")
            | ("storage.k8s.io", "volumeattachments") => match (&*asked.verb, &*asked.subresource) {
                ("get", "") => self.if_related(asked),
                ("get", _) => refused("cannot get subresource"),
                _ => refused("can only get individual resources of this type"),
            },
            ("coordination.k8s.io", "leases") => self.decide_namesake(asked, "node lease"),
            ("storage.k8s.io", "csinodes") => self.decide_namesake(asked, "CSINode"),
            ("resource.k8s.io", "resourceslices") => self.decide_slice(asked),
            _ => (all_nodes_may(asked), String::new()),
        }
    }

    fn decide_node(&self, asked: &Authorizer) -> Decision {
        match (&*asked.verb, &*asked.subresource) {
            ("create", "") | ("update" | "patch", "" | "status") => ALLOWED,
            ("get" | "list" | "watch", "") if asked.name == self.name => ALLOWED,
            ("get" | "list" | "watch", "") => {
                let others = if asked.name.is_empty() { "all nodes".to_owned() } else { format!("'{}'", asked.name) };
                refused(format!("node '{}' cannot read {others}, only its own Node object", self.name))
            }
            _ => refused(""),
        }
    }

    fn decide_pod(&self, asked: &Authorizer) -> Decision {
        match (&*asked.verb, &*asked.subresource) {
            ("create", "" | "eviction") | ("delete", "") | ("update" | "patch", "status") => ALLOWED,
            ("list" | "watch", "") if self.selects_itself => ALLOWED,
            ("list" | "watch", "") if asked.name.is_empty() => {
                refused("can only list/watch pods with spec.nodeName field selector")
            }
            ("get" | "list" | "watch", "") => self.if_related(asked),
            _ => refused(""),
        }
    }

    fn decide_reading(&self, asked: &Authorizer) -> Decision {
        if !matches!(&*asked.verb, "get" | "list" | "watch") {
            refused("can only read resources of this type")
        } else if !asked.subresource.is_empty() {
            refused("cannot read subresource")
        } else if asked.namespace.is_empty() {
            refused("can only read namespaced object of this type")
        } else {
            self.if_related(asked)
        }
    }

    fn decide_account(&self, asked: &Authorizer) -> Decision {
        match (&*asked.verb, &*asked.subresource) {
            ("get", "") => self.decide_reading(asked),
            ("create", "token") if !asked.name.is_empty() => self.if_related(asked),
            _ => refused("can only create tokens for individual service accounts"),
        }
    }

    /// For the objects that are named as their node. The name of a new one is known only in admission.
    fn decide_namesake(&self, asked: &Authorizer, what: &str) -> Decision {
        if !matches!(&*asked.verb, "get" | "create" | "update" | "patch" | "delete") {
            refused(format!("can only get, create, update, patch, or delete a {what}"))
        } else if asked.resource == "leases" && asked.namespace != LEASES {
            refused(OTHER_LEASES)
        } else if asked.verb != "create" && asked.name != self.name {
            refused(other_name(what))
        } else {
            ALLOWED
        }
    }

    fn decide_slice(&self, asked: &Authorizer) -> Decision {
        match (&*asked.verb, &*asked.subresource) {
            ("create", "") => ALLOWED,
            ("get" | "update" | "patch" | "delete", "") => self.if_related(asked),
            ("list" | "watch" | "deletecollection", "") if self.selects_itself => ALLOWED,
            _ => refused("can only list/watch/deletecollection resourceslices with nodeName field selector"),
        }
    }

    fn if_related(&self, asked: &Authorizer) -> Decision {
        if asked.name.is_empty() {
            refused("No Object name found")
        } else if self.has(&asked.resource, &asked.namespace, &asked.name) {
            ALLOWED
        } else {
            refused(format!("no relationship found between node '{}' and this object", self.name))
        }
    }
}

const ALLOWED: Decision = (true, String::new());

fn refused(reason: impl Into<String>) -> Decision {
    (false, reason.into())
}

pub(crate) fn other_name(what: &str) -> String {
    format!("can only access {what} with the same name as the requesting node")
}

/// The rules are built into the authorizer: a change of the stored role `system:node` has no effect.
fn all_nodes_may(asked: &Authorizer) -> bool {
    let mut roles = initial::defaults().filter_map(|object| ClusterRole::cast(object));
    let role = roles.find(|role| &*role.meta.name == "system:node").expect("it is one of the default roles");
    role.api.rules.iter().flatten().any(|rule| allows(rule, asked))
}

/// The objects that a pod names, as resource and name.
pub(crate) fn references(pod: &Value) -> Vec<(&'static str, String)> {
    let spec = &pod["spec"];
    let mut named = vec![("serviceaccounts", &spec["serviceAccountName"])];
    named.extend(items(&spec["imagePullSecrets"]).map(|secret| ("secrets", &secret["name"])));
    collect_references(spec, &mut named);

    let status = &pod["status"];
    let devices = items(&spec["resourceClaims"]).chain(items(&status["resourceClaimStatuses"]));
    let devices = devices.chain([&status["extendedResourceClaimStatus"]]);
    named.extend(devices.map(|claim| ("resourceclaims", &claim["resourceClaimName"])));

    let ephemeral = items(&spec["volumes"]).filter(|volume| volume["ephemeral"].is_object());
    let claims = ephemeral.map(|it| (CLAIMS, format!("{}-{}", text(&pod["metadata"]["name"]), text(&it["name"]))));
    let named = named.into_iter().map(|(resource, name)| (resource, text(name).to_owned()));
    named.filter(|(_, name)| !name.is_empty()).chain(claims).collect()
}

/// All kinds of containers and volumes use the same few fields, at different depths.
fn collect_references<'a>(value: &'a Value, found: &mut Vec<(&'static str, &'a Value)>) {
    items(value).for_each(|item| collect_references(item, found));
    for (field, inner) in value.as_object().into_iter().flatten() {
        match field.as_str() {
            "secret" | "secretRef" | "secretKeyRef" | "nodePublishSecretRef" | "azureFile" => {
                found.push(("secrets", inner.get("secretName").unwrap_or(&inner["name"])));
            }
            "configMap" | "configMapRef" | "configMapKeyRef" => found.push(("configmaps", &inner["name"])),
            "persistentVolumeClaim" => found.push((CLAIMS, &inner["claimName"])),
            _ => collect_references(inner, found),
        }
    }
}

pub(crate) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
