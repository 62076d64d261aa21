//! The pod template of a controller, derived from its pods.
//!
//! Controllers do not compare a template with existing pods, only with that of another object. So it needs to make the
//! same pods, and not to have the same text: what admission, controllers and the network have added is taken away.
//!
//! Models: kubernetes v1.36.2 plugin/pkg/admission/{serviceaccount,defaulttolerationseconds,priority},
//! pkg/controller/daemon/util/daemonset_util.go, pkg/controller/statefulset/stateful_set_utils.go.

use serde_json::{Map, Value, json};

use crate::value::{list, text};

/// The volume with the token of the service account.
const TOKEN_VOLUME: &str = "kube-api-access-";

/// Labels that controllers and admission add to pods.
const ADDED_LABELS: [&str; 7] = [
    "apps.kubernetes.io/pod-index",
    "batch.kubernetes.io/job-completion-index",
    "controller-revision-hash",
    "pod-template-generation",
    "statefulset.kubernetes.io/pod-name",
    "topology.kubernetes.io/region",
    "topology.kubernetes.io/zone",
];

/// Prefixes of annotations that the network and admission add to pods.
const ADDED_ANNOTATIONS: [&str; 7] = [
    "batch.kubernetes.io/",
    "cni.projectcalico.org/",
    "k8s.ovn.org/",
    "k8s.v1.cni.cncf.io/network",
    "kubernetes.io/config.",
    "kubernetes.io/limit-ranger",
    "openshift.io/scc",
];

/// Fields of a pod's spec that are set for this pod alone.
const OWN_FIELDS: [&str; 7] =
    ["ephemeralContainers", "hostname", "nodeName", "preemptionPolicy", "priority", "serviceAccount", "subdomain"];

/// The template of pods with one controller.
pub(super) fn of(pods: &[&Value]) -> Value {
    let mut metadata = json!({"labels": labels(pods)});
    let mut annotations = common(pods, "annotations");
    annotations.retain(|key, _| !ADDED_ANNOTATIONS.iter().any(|added| key.starts_with(added)));
    if !annotations.is_empty() {
        metadata["annotations"] = annotations.into();
    }
    json!({"metadata": metadata, "spec": pods.first().map(|pod| spec(pod)).unwrap_or_default()})
}

/// The labels of a template.
fn labels(pods: &[&Value]) -> Map<String, Value> {
    let mut labels = common(pods, "labels");
    labels.retain(|key, _| !ADDED_LABELS.contains(&&**key));
    labels
}

/// The entries that the metadata of all pods have in common.
fn common(pods: &[&Value], field: &str) -> Map<String, Value> {
    let Some((first, others)) = pods.split_first() else { return Map::new() };
    let mut entries = first["metadata"][field].as_object().cloned().unwrap_or_default();
    entries.retain(|key, value| others.iter().all(|pod| pod["metadata"][field][key] == *value));
    entries
}

fn spec(pod: &Value) -> Value {
    let mut spec = pod["spec"].clone();
    let Some(fields) = spec.as_object_mut() else { return json!({"containers": []}) };
    OWN_FIELDS.iter().for_each(|field| drop(fields.remove(*field)));
    drop_items(&mut spec, "volumes", |volume| text(&volume["name"]).starts_with(TOKEN_VOLUME));
    drop_items(&mut spec, "tolerations", |toleration| {
        let is_trouble = ["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"];
        is_trouble.contains(&text(&toleration["key"])) && toleration["tolerationSeconds"] == 300
    });
    for field in ["initContainers", "containers"] {
        for container in spec.get_mut(field).and_then(Value::as_array_mut).into_iter().flatten() {
            drop_items(container, "volumeMounts", |mount| text(&mount["name"]).starts_with(TOKEN_VOLUME));
        }
    }
    spec
}

/// Removes items of a list, and the list if it gets empty.
fn drop_items(value: &mut Value, field: &str, unwanted: impl Fn(&Value) -> bool) {
    if let Some(Value::Array(items)) = value.get_mut(field) {
        items.retain(|item| !unwanted(item));
    }
    if let Some(fields) = value.as_object_mut()
        && fields.get(field).is_some_and(|items| list(items).is_empty())
    {
        fields.remove(field);
    }
}
