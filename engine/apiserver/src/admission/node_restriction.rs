//! NodeRestriction: a client that acts as a node changes only that node and its pods, and cannot attract other pods by
//! labels or taints. The plugin is off in a bare cluster, as in envtest.
//!
//! Models: kubernetes v1.36.2 plugin/pkg/admission/noderestriction/admission.go,
//! staging/src/k8s.io/kubelet/pkg/apis/well_known_labels.go.

use std::collections::BTreeSet;

use certificates::Signer;
use serde_json::Value;

use crate::cache::WatchCache;
use crate::rbac::node::{self, CLAIMS, LEASES, MIRROR, OTHER_LEASES, items, other_name, text};
use crate::rbac::{is_allowed, question};
use crate::write::{Context, Write};
use objects::{Key, Kind, Object, json};
use protocol::request::{Body, Request, Subresource, Verb};
use protocol::setup::Setup;
use protocol::status::Status;
use protocol::user::User;

/// Labels of Kubernetes that a node may set, besides those of `kubelet.kubernetes.io` and `node.kubernetes.io`.
const OWN_LABELS: [&str; 10] = [
    "beta.kubernetes.io/arch",
    "beta.kubernetes.io/instance-type",
    "beta.kubernetes.io/os",
    "failure-domain.beta.kubernetes.io/region",
    "failure-domain.beta.kubernetes.io/zone",
    "kubernetes.io/arch",
    "kubernetes.io/hostname",
    "kubernetes.io/os",
    "topology.kubernetes.io/region",
    "topology.kubernetes.io/zone",
];

type Admitted = Result<(), Status>;

/// A request of a node.
struct Restriction<'a> {
    request: &'a Request,
    cache: &'a WatchCache,
    user: &'a User,
    node: &'a str,
    /// The name of its object.
    name: &'a str,
}

/// Checks the requests whose body is not stored: evictions and tokens.
pub(crate) fn admit_request(request: &Request, cache: &WatchCache, setup: &Setup) -> Admitted {
    let Some(restriction) = Restriction::of(request, cache, setup) else { return Ok(()) };
    match (request.subresource, &request.body) {
        (Subresource::Eviction, _) => {
            let pod = restriction.cached(Kind::Pod, &request.key.name)?;
            let why = format!("node {} can only evict pods with spec.nodeName set to itself", restriction.node);
            restriction.demand(restriction.is_own(&pod), &why)
        }
        (Subresource::Token, Body::Json(body)) => restriction.admit_token(&body["spec"]),
        _ => Ok(()),
    }
}

/// Checks what the registry has computed. `current` is missing for a creation.
pub(crate) fn admit_write(context: &Context<'_>, current: Option<&Object>, write: &Write) -> Admitted {
    let Some(restriction) = Restriction::of(context.request, context.cache, context.setup) else { return Ok(()) };
    let Some(next) = write.object().or(current) else { return Ok(()) };

    let old = current.map_or(Value::Null, json::to_json);
    Restriction { name: &next.meta().name, ..restriction }.admit(&old, &json::to_json(next))
}

impl<'a> Restriction<'a> {
    fn of(request: &'a Request, cache: &'a WatchCache, setup: &Setup) -> Option<Self> {
        let user = request.options.user.as_deref().filter(|_| !setup.bare)?;
        let node = node::name_of(&user.name, &user.groups)?;
        Some(Restriction { request, cache, user, node, name: &request.key.name })
    }

    /// `old` is null for a creation.
    fn admit(&self, old: &Value, new: &Value) -> Admitted {
        match self.request.kind {
            Kind::Node => self.admit_node(old, new),
            Kind::Pod => self.admit_pod(old, new),
            Kind::PersistentVolumeClaim => self.admit_claim(old, new),
            Kind::Lease => {
                self.demand(&*self.request.key.namespace == LEASES, OTHER_LEASES)?;
                self.demand(self.name == self.node, &other_name("node lease"))
            }
            Kind::CSI_NODE => self.demand(self.name == self.node, &other_name("CSINode")),
            Kind::RESOURCE_SLICE if old.is_null() || self.deletes() => {
                let verb = if old.is_null() { "create" } else { "delete" };
                let why = format!("can only {verb} ResourceSlice with the same NodeName as the requesting node");
                self.demand(self.is_own(new), &why)
            }
            Kind::CERTIFICATE_REQUEST if old.is_null() => self.admit_certificate_request(&new["spec"]),
            _ => Ok(()),
        }
    }

    fn admit_node(&self, old: &Value, new: &Value) -> Admitted {
        self.demand_of_node(self.name == self.node, &format!("is not allowed to modify node {:?}", self.name))?;

        let labels = reserved_changes(&old["metadata"]["labels"], &new["metadata"]["labels"]);
        if old.is_null() {
            let why = format!("is not allowed to set the following labels: {labels}");
            return self.demand_of_node(labels.is_empty(), &why);
        }

        for (part, field) in [("spec", "taints"), ("metadata", "ownerReferences")] {
            self.demand_of_node(old[part][field] == new[part][field], &format!("is not allowed to modify {field}"))?;
        }
        self.demand(labels.is_empty(), &format!("is not allowed to modify labels: {labels}"))
    }

    fn admit_pod(&self, old: &Value, new: &Value) -> Admitted {
        let node = self.node;
        match self.request.subresource {
            Subresource::None if old.is_null() => self.admit_mirror_pod(new),
            Subresource::None if self.deletes() => {
                self.demand_of_node(self.is_own(old), "can only delete pods with spec.nodeName set to itself")
            }
            Subresource::None => self.refuse(&format!(
                "unexpected operation \"UPDATE\", node {node:?} can only create and delete mirror pods"
            )),
            Subresource::Status => self.admit_pod_status(old, new),
            Subresource::Eviction => Ok(()),
            other => {
                let other = other.as_str();
                self.refuse(&format!("unexpected pod subresource {other:?}, only 'status' and 'eviction' are allowed"))
            }
        }
    }

    fn admit_pod_status(&self, old: &Value, new: &Value) -> Admitted {
        self.demand_of_node(self.is_own(old), "can only update pod status for pods with spec.nodeName set to itself")?;
        for (part, field, what) in [
            ("metadata", "labels", "labels through pod status"),
            ("status", "resourceClaimStatuses", "resource claim statues"),
            ("status", "extendedResourceClaimStatus", "extended resource claim status"),
        ] {
            self.demand_of_node(old[part][field] == new[part][field], &format!("cannot update {what}"))?;
        }
        Ok(())
    }

    fn admit_mirror_pod(&self, pod: &Value) -> Admitted {
        let node = self.node;
        let why = format!("pod does not have {MIRROR:?} annotation, node {node:?} can only create mirror pods");
        self.demand(pod["metadata"]["annotations"][MIRROR].is_string(), &why)?;

        let owners = &pod["metadata"]["ownerReferences"];
        let owner = &owners[0];
        for (holds, what) in [
            (self.is_own(pod), "spec.nodeName"),
            (owners[1].is_null(), "a single owner reference"),
            (owner["apiVersion"] == "v1" && owner["kind"] == "Node" && owner["name"] == node, "an owner reference"),
            (owner["controller"] == true, "a controller owner reference"),
        ] {
            self.demand_of_node(holds, &format!("can only create pods with {what} set to itself"))?;
        }
        let blocks = owner["blockOwnerDeletion"] == true;
        self.demand_of_node(!blocks, "must not set blockOwnerDeletion on an owner reference")?;

        let stored = self.cached(Kind::Node, node)?;
        let uid = text(&stored["metadata"]["uid"]);
        let given = text(&owner["uid"]);
        self.demand(given == uid, &format!("node {node} UID mismatch: expected {given} got {uid}"))?;

        let driver =
            items(&pod["spec"]["volumes"]).find_map(|it| it.get("csi")).map(|_| "csidrivers (via CSI volumes)");
        match node::references(pod).first().map(|(resource, _)| *resource).or(driver) {
            Some(resource) => self.refuse(&format!("node {node:?} can not create pods that reference {resource}")),
            None => Ok(()),
        }
    }

    /// A node reports only how far it has come with a resize.
    fn admit_claim(&self, old: &Value, new: &Value) -> Admitted {
        self.demand(self.request.subresource == Subresource::Status, "may only update PVC status")?;

        let rest = |claim: &Value| {
            let mut claim = claim.clone();
            for field in ["capacity", "conditions", "allocatedResources", "allocatedResourceStatuses"] {
                claim["status"][field] = Value::Null;
            }
            claim["metadata"]["managedFields"] = Value::Null;
            claim["metadata"]["resourceVersion"] = Value::Null;
            claim
        };
        let why = "is not allowed to update fields other than status.quantity and status.conditions";
        self.demand_of_node(rest(old) == rest(new), why)
    }

    fn admit_certificate_request(&self, spec: &Value) -> Admitted {
        if !matches!(Signer::named(text(&spec["signerName"])), Some(Signer::KubeletClient | Signer::KubeletServing)) {
            return Ok(());
        }

        let asked = certificates::Request::from_base64(text(&spec["request"]));
        let is_own = asked.is_some_and(|asked| asked.subject().common_name() == self.user.name);
        self.demand(is_own, &format!("can only create a node CSR with CN={}", self.user.name))
    }

    fn admit_token(&self, spec: &Value) -> Admitted {
        let bound = &spec["boundObjectRef"];
        let is_pod = bound["apiVersion"] == "v1" && bound["kind"] == "Pod" && !text(&bound["name"]).is_empty();
        self.demand(is_pod, "node requested token not bound to a pod")?;
        // The registry compares the uid.
        self.demand(!text(&bound["uid"]).is_empty(), "node requested token with a pod binding without a uid")?;

        let pod = self.cached(Kind::Pod, text(&bound["name"]))?;
        self.demand(self.is_own(&pod), "node requested token bound to a pod scheduled on a different node")?;

        self.demand(spec["audiences"][1].is_null(), "node may only request 0 or 1 audiences")?;
        let audience = text(&spec["audiences"][0]);
        let why = format!(
            "audience {audience:?} not found in pod spec volume, {} is not authorized to request tokens for this \
             audience",
            self.user.name
        );
        self.demand(self.needs_audience(&pod, audience) || self.is_granted_audience(audience), &why)
    }

    /// Whether a volume of the pod, or its CSI driver, asks for such a token.
    fn needs_audience(&self, pod: &Value, audience: &str) -> bool {
        let volumes = || items(&pod["spec"]["volumes"]);
        let is_meant = |token: &Value| text(&token["audience"]) == audience;
        let sources = volumes().flat_map(|volume| items(&volume["projected"]["sources"]));
        if sources.filter_map(|source| source.get("serviceAccountToken")).any(is_meant) {
            return true;
        }

        let spec_of = |kind, name: &str| Some(self.cached(kind, name).ok()?["spec"].take());
        let claims = node::references(pod).into_iter().filter(|(resource, _)| *resource == CLAIMS);
        claims
            .filter_map(|(_, name)| spec_of(Kind::PersistentVolumeClaim, &name))
            .filter_map(|claim| spec_of(Kind::PersistentVolume, text(&claim["volumeName"])))
            .chain(volumes().cloned())
            .filter_map(|volume| spec_of(Kind::CSI_DRIVER, text(&volume["csi"]["driver"])))
            .any(|driver| items(&driver["tokenRequests"]).any(is_meant))
    }

    fn is_granted_audience(&self, audience: &str) -> bool {
        let mut asked = question(self.user, "request-serviceaccounts-token-audience", self.cache);
        asked.resource = audience.to_owned();
        asked.namespace = self.request.key.namespace.to_string();
        asked.name = self.name.to_owned();
        is_allowed(&asked)
    }

    /// An object of the request's namespace, or of the cluster.
    fn cached(&self, kind: Kind, name: &str) -> Result<Value, Status> {
        let namespace = if kind.namespaced() { &*self.request.key.namespace } else { "" };
        let object = self.cache.get(kind, &Key::new(namespace, name)).ok_or_else(|| Status::not_found(kind, name))?;
        Ok(json::to_json(object))
    }

    fn deletes(&self) -> bool {
        matches!(self.request.verb, Verb::Delete | Verb::DeleteCollection)
    }

    fn is_own(&self, object: &Value) -> bool {
        object["spec"]["nodeName"] == self.node
    }

    fn demand_of_node(&self, holds: bool, why: &str) -> Admitted {
        self.demand(holds, &format!("node {:?} {why}", self.node))
    }

    fn demand(&self, holds: bool, why: &str) -> Admitted {
        if holds { Ok(()) } else { self.refuse(why) }
    }

    fn refuse(&self, why: &str) -> Admitted {
        Err(Status::forbidden(self.request.kind, self.name, why))
    }
}

/// The labels that differ and that a node may not set, as a list for a message.
fn reserved_changes(old: &Value, new: &Value) -> String {
    let keys = [old, new].into_iter().filter_map(Value::as_object).flat_map(|labels| labels.keys().map(String::as_str));
    let changed: BTreeSet<&str> = keys.filter(|key| old[key] != new[key] && is_reserved(key)).collect();
    Vec::from_iter(changed).join(", ")
}

fn is_reserved(label: &str) -> bool {
    let Some((prefix, _)) = label.split_once('/') else { return false };
    let is_in = |domain: &str| prefix.strip_suffix(domain).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'));
    let is_own = OWN_LABELS.contains(&label) || is_in("kubelet.kubernetes.io") || is_in("node.kubernetes.io");
    (is_in("kubernetes.io") || is_in("k8s.io")) && !is_own
}
