//! ResourceClaims, their templates, DeviceClasses and ResourceSlices that the files lack. Only a pod that has a node
//! shows that they exist: a waiting pod may wait because they do not.

use std::collections::{BTreeMap, BTreeSet};

use objects::Kind;
use objects::devices::{EXTENDED_CLAIM, FINALIZER, POD_CLAIM};
use serde_json::{Value, json};

use super::subject;
use crate::assumed_devices::{DRIVER, list_classes, make_class, make_slice};
use crate::cluster::{Cluster, controlled_by};
use crate::value::{created, is_active, list, name, namespace, put, text, uid};

/// A pod that uses a claim.
struct Use<'a> {
    pod: &'a Value,
    /// The annotation of a claim that was generated for this pod.
    mark: Option<(&'static str, &'a str)>,
    template: Option<&'a str>,
}

pub(super) fn infer(cluster: &mut Cluster) {
    let pods = cluster.of_kind(Kind::Pod).map(|(_, pod)| pod);
    let placed = pods.filter(|pod| is_active(pod) && pod["spec"]["nodeName"].is_string());
    let users = Vec::from_iter(placed.filter(|pod| !list_uses(pod).is_empty()).cloned());
    let mut claims: BTreeMap<(&str, &str), Vec<Use<'_>>> = BTreeMap::new();
    for pod in &users {
        for (claim, usage) in list_uses(pod) {
            claims.entry((namespace(pod), claim)).or_default().push(usage);
        }
        infer_extended_classes(cluster, pod);
    }

    for ((namespace, name), uses) in claims {
        let pod = uses[0].pod;
        let saved = cluster.get(Kind::ResourceClaim, namespace, name).cloned();
        let claim = saved.unwrap_or_else(|| infer_claim(cluster, name, &uses));
        if let Some(template) = uses[0].template
            && !cluster.covers(Kind::ResourceClaimTemplate, namespace)
            && cluster.find(Kind::ResourceClaimTemplate, namespace, template).is_none()
        {
            let object =
                json!({"metadata": {"name": template, "namespace": namespace}, "spec": {"spec": claim["spec"]}});
            cluster.infer(Kind::ResourceClaimTemplate, object, created(pod), subject(pod, "has a claim from it"));
        }
        for class in list_classes(&claim) {
            infer_class(cluster, make_class(class), pod);
        }
    }
}

/// The pod's uses of claims, each with the name of the claim.
fn list_uses(pod: &Value) -> Vec<(&str, Use<'_>)> {
    let mut uses = Vec::new();
    for entry in list(&pod["spec"]["resourceClaims"]) {
        let status =
            list(&pod["status"]["resourceClaimStatuses"]).iter().find(|status| status["name"] == entry["name"]);
        let template = entry["resourceClaimTemplateName"].as_str();
        let mark = template.map(|_| (POD_CLAIM, text(&entry["name"])));
        if let Some(claim) = status.unwrap_or(entry)["resourceClaimName"].as_str() {
            uses.push((claim, Use { pod, mark, template }));
        }
    }
    if let Some(claim) = pod["status"]["extendedResourceClaimStatus"]["resourceClaimName"].as_str() {
        uses.push((claim, Use { pod, mark: Some((EXTENDED_CLAIM, "true")), template: None }));
    }
    uses
}

/// The claim names no device, since nothing says which it has.
fn infer_claim(cluster: &mut Cluster, claim: &str, uses: &[Use<'_>]) -> Value {
    let pod = uses[0].pod;
    let template = uses[0].template.and_then(|name| cluster.get(Kind::ResourceClaimTemplate, namespace(pod), name));
    let request =
        json!({"name": "device", "exactly": {"deviceClassName": DRIVER, "allocationMode": "ExactCount", "count": 1}});
    let spec = template.map_or_else(|| json!({"devices": {"requests": [request]}}), |it| it["spec"]["spec"].clone());
    let consumers = uses.iter().map(|it| json!({"resource": "pods", "name": name(it.pod), "uid": uid(it.pod)}));
    let mut object = json!({
        "apiVersion": Kind::ResourceClaim.api_version(),
        "kind": Kind::ResourceClaim.name(),
        "metadata": {"name": claim, "namespace": namespace(pod), "finalizers": [FINALIZER]},
        "spec": spec,
        "status": {"allocation": {"devices": {}}, "reservedFor": Vec::from_iter(consumers)},
    });

    let nodes = BTreeSet::from_iter(uses.iter().map(|it| text(&it.pod["spec"]["nodeName"])));
    if nodes.len() == 1 {
        let term = json!({"matchFields": [{"key": "metadata.name", "operator": "In", "values": nodes}]});
        put(&mut object, &["status", "allocation", "nodeSelector"], json!({"nodeSelectorTerms": [term]}));
    }
    if let Some((annotation, value)) = uses[0].mark {
        put(&mut object, &["metadata", "annotations", annotation], value);
        put(&mut object, &["metadata", "ownerReferences"], controlled_by(Kind::Pod, name(pod), uid(pod)));
    }
    cluster.infer(Kind::ResourceClaim, object.clone(), created(pod), subject(pod, "uses it"));
    object
}

/// The classes that have served a pod's extended resources.
fn infer_extended_classes(cluster: &mut Cluster, pod: &Value) {
    if cluster.covers(Kind::DEVICE_CLASS, "") {
        return;
    }
    for mapping in list(&pod["status"]["extendedResourceClaimStatus"]["requestMappings"]) {
        let resource = text(&mapping["resourceName"]);
        let class = match resource.strip_prefix("deviceclass.resource.kubernetes.io/") {
            Some(class) => make_class(class),
            None => {
                let mut class = make_class(&resource.to_lowercase().replace(['/', '_'], "."));
                put(&mut class, &["spec", "extendedResourceName"], resource);
                class
            }
        };
        infer_class(cluster, class, pod);
    }
}

/// Adds a class if it is missing, and devices for it unless the saved slices have them.
fn infer_class(cluster: &mut Cluster, class: Value, pod: &Value) {
    let class_name = name(&class).to_owned();
    let is_missing = cluster.find(Kind::DEVICE_CLASS, "", &class_name).is_none();
    // An alternative that the claim did not get can name a class that the cluster lacks.
    if is_missing && class_name != DRIVER && cluster.covers(Kind::DEVICE_CLASS, "") {
        return;
    }
    if is_missing {
        cluster.infer(Kind::DEVICE_CLASS, class, created(pod), subject(pod, "has a device of this class"));
    }
    let lacks_devices = is_missing || !cluster.covers(Kind::RESOURCE_SLICE, "");
    if lacks_devices && cluster.find(Kind::RESOURCE_SLICE, "", &class_name).is_none() {
        cluster.infer(Kind::RESOURCE_SLICE, make_slice(&class_name), created(pod), subject(pod, "has such a device"));
    }
}
