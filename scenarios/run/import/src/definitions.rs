//! Stand-ins for CustomResourceDefinitions that the files use and lack.

use std::collections::BTreeSet;

use references::Manifest;
use references::routes::{AWS_BALANCERS, GATEWAY_API};
use serde_json::{Value, json};

/// Verdicts follow requests through these kinds, so the cluster must store them. It leaves other custom resources out.
const ROUTING_KINDS: [CustomKind<'static>; 7] = [
    CustomKind { group: GATEWAY_API, kind: "GRPCRoute", plural: "grpcroutes", scope: "Namespaced" },
    CustomKind { group: GATEWAY_API, kind: "Gateway", plural: "gateways", scope: "Namespaced" },
    CustomKind { group: GATEWAY_API, kind: "GatewayClass", plural: "gatewayclasses", scope: "Cluster" },
    CustomKind { group: GATEWAY_API, kind: "HTTPRoute", plural: "httproutes", scope: "Namespaced" },
    CustomKind { group: GATEWAY_API, kind: "ReferenceGrant", plural: "referencegrants", scope: "Namespaced" },
    CustomKind { group: AWS_BALANCERS, kind: "IngressClassParams", plural: "ingressclassparams", scope: "Cluster" },
    CustomKind { group: AWS_BALANCERS, kind: "TargetGroupBinding", plural: "targetgroupbindings", scope: "Namespaced" },
];

/// The names of a custom kind.
pub struct CustomKind<'a> {
    pub group: &'a str,
    pub kind: &'a str,
    pub plural: &'a str,
    pub scope: &'a str,
}

impl CustomKind<'_> {
    /// A definition that accepts any content. The first version is the one that is stored.
    pub fn define<'v>(&self, versions: impl IntoIterator<Item = &'v str>) -> Value {
        let CustomKind { group, kind, plural, scope } = *self;
        let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
        let version = |(place, name)| json!({"name": name, "served": true, "storage": place == 0, "schema": schema});
        let versions = Vec::from_iter(versions.into_iter().enumerate().map(version));

        let mut metadata = json!({"name": format!("{plural}.{group}")});
        if group.ends_with(".k8s.io") || group.ends_with(".kubernetes.io") {
            metadata["annotations"] = json!({"api-approved.kubernetes.io": "unapproved, a stand-in"});
        }
        json!({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": metadata,
            "spec": {"group": group, "scope": scope, "names": {"kind": kind, "plural": plural}, "versions": versions}})
    }
}

/// Whether a cluster stores the object even without its real definition.
pub fn is_routing(object: &Value) -> bool {
    find_routing_kind(Manifest(object)).is_some()
}

/// The definitions that the routing objects among these need, and that the objects do not have.
pub(crate) fn define_routing<'a>(objects: impl Iterator<Item = &'a Value>) -> Vec<Value> {
    let mut needed = BTreeSet::new();
    let mut defined = BTreeSet::new();
    for object in objects.map(Manifest) {
        if let Some(routing) = find_routing_kind(object) {
            needed.insert((routing.group, routing.kind));
        } else if object.kind() == "CustomResourceDefinition" {
            defined.insert((object.get("spec.group").text(), object.get("spec.names.kind").text()));
        }
    }

    let mut definitions = Vec::new();
    for routing in &ROUTING_KINDS {
        let name = (routing.group, routing.kind);
        if needed.contains(&name) && !defined.contains(&name) {
            definitions.push(routing.define(list_versions(routing.group).iter().copied()));
        }
    }
    definitions
}

fn find_routing_kind(object: Manifest<'_>) -> Option<&'static CustomKind<'static>> {
    let (group, version) = object.api_version().split_once('/')?;
    let routing = ROUTING_KINDS.iter().find(|routing| routing.group == group && routing.kind == object.kind())?;
    list_versions(group).contains(&version).then_some(routing)
}

fn list_versions(group: &str) -> &'static [&'static str] {
    if group == GATEWAY_API { &["v1", "v1beta1", "v1alpha2"] } else { &["v1beta1", "v1alpha1"] }
}
