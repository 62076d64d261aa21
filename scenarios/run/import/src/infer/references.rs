//! ConfigMaps, Secrets, ServiceAccounts and classes that pods and templates name.
//!
//! ConfigMaps and Secrets get the keys that are asked for, with the key as value. A pod that waits for an object
//! because it does not exist goes on waiting.
//!
//! Models: kubernetes v1.36.2 pkg/api/v1/pod/util.go (VisitPodConfigmapNames, VisitPodSecretNames),
//! pkg/kubelet/volumemanager.
//! Left out, not visible in a run: Secrets for image pulls and CSI volumes (no simulated component reads them).

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use objects::Kind;
use serde_json::{Map, Value, json};

use super::subject;
use crate::cluster::Cluster;
use crate::secrets::replacement;
use crate::value::{created, is_active, is_ready, list, namespace, text};

/// The ConfigMap that the controller manager writes to every namespace.
const ROOT_CA: &str = "kube-root-ca.crt";

/// A reference in the spec of a pod.
pub(crate) struct Reference<'a> {
    pub(crate) kind: Kind,
    pub(crate) name: &'a str,
    pub(crate) keys: Vec<&'a str>,
    /// `mounts it`
    pub(crate) verb: &'static str,
}

/// An object that is missing.
#[derive(Default)]
pub(crate) struct Want {
    /// The creation of the first object that names it.
    pub(crate) since: String,
    pub(crate) reason: String,
    pub(crate) keys: BTreeSet<String>,
    /// What the first pod tells about its class.
    pub(crate) class: Value,
}

pub(super) fn infer(cluster: &mut Cluster) {
    let missing = not_found(cluster);
    let mut wants: BTreeMap<(Kind, String, String), Want> = BTreeMap::new();
    for (_, object) in cluster.all() {
        let Some(spec) = pod_spec(object) else { continue };
        for Reference { kind, name, keys, verb } in references(spec) {
            let of = if kind.namespaced() { namespace(object) } else { "" };
            let is_missing = cluster.covers(kind, of) && !(is_ready(object) && may_be_partial(cluster, kind, of));
            if cluster.find(kind, of, name).is_some() || is_missing {
                continue;
            }
            if missing.contains(&(of.to_owned(), kind.name().to_lowercase(), name.to_owned())) {
                continue;
            }
            let want = wants.entry((kind, of.to_owned(), name.to_owned())).or_insert_with(|| Want {
                since: created(object).to_owned(),
                reason: subject(object, verb),
                keys: BTreeSet::new(),
                class: json!({}),
            });
            if created(object) < &*want.since {
                created(object).clone_into(&mut want.since);
            }
            want.keys.extend(keys.into_iter().map(str::to_owned));
            if want.class["priority"].is_null() {
                want.class = json!({"priority": spec["priority"], "preemption": spec["preemptionPolicy"],
                    "overhead": spec["overhead"]});
            }
        }
    }
    for ((kind, namespace, name), want) in wants {
        let object = object(kind, &namespace, &name, &want);
        cluster.infer(kind, object, &want.since, want.reason);
    }
}

/// Whether the saved objects of a kind in a namespace may be a selection: people and tools save few Secrets, and a
/// whole list of ConfigMaps has that of the root certificate.
fn may_be_partial(cluster: &Cluster, kind: Kind, namespace: &str) -> bool {
    kind == Kind::Secret || kind == Kind::ConfigMap && cluster.find(kind, namespace, ROOT_CA).is_none()
}

/// The spec of a pod that has not ended, or of a template from which pods will be made.
pub(super) fn pod_spec(object: &Value) -> Option<&Value> {
    let spec = &object["spec"];
    let found = match crate::value::kind(object) {
        "Pod" if is_active(object) => spec,
        "Deployment" | "StatefulSet" | "DaemonSet" | "ReplicationController" => &spec["template"]["spec"],
        "CronJob" => &spec["jobTemplate"]["spec"]["template"]["spec"],
        _ => return None,
    };
    found.is_object().then_some(found)
}

/// Namespace, kind and name of objects that pods wait for: `secret "hub" not found`.
fn not_found(cluster: &Cluster) -> BTreeSet<(String, String, String)> {
    let mut missing = BTreeSet::new();
    for (_, pod) in cluster.of_kind(Kind::Pod).filter(|(_, pod)| !is_ready(pod)) {
        let status = &pod["status"];
        let containers = list(&status["containerStatuses"]).iter().chain(list(&status["initContainerStatuses"]));
        let waiting = containers.map(|one| text(&one["state"]["waiting"]["message"]));
        for message in waiting.chain(list(&status["conditions"]).iter().map(|one| text(&one["message"]))) {
            let Some((start, _)) = message.split_once("\" not found") else { continue };
            let Some((before, name)) = start.rsplit_once('"') else { continue };
            let kind = before.split_whitespace().last().unwrap_or_default();
            missing.insert((namespace(pod).to_owned(), kind.to_lowercase(), name.to_owned()));
        }
    }
    missing
}

pub(crate) fn references(spec: &Value) -> Vec<Reference<'_>> {
    let mut found = Vec::new();
    for container in containers(spec) {
        for from in list(&container["env"]).iter().map(|entry| &entry["valueFrom"]) {
            for (field, kind) in [("configMapKeyRef", Kind::ConfigMap), ("secretKeyRef", Kind::Secret)] {
                found.extend(reference(kind, &from[field], "name", "reads it").map(|mut one| {
                    one.keys.extend(from[field]["key"].as_str());
                    one
                }));
            }
        }
        for from in list(&container["envFrom"]) {
            for (field, kind) in [("configMapRef", Kind::ConfigMap), ("secretRef", Kind::Secret)] {
                found.extend(reference(kind, &from[field], "name", "reads it"));
            }
        }
    }
    for volume in list(&spec["volumes"]) {
        let volume_name = text(&volume["name"]);
        found.extend(mounted(Kind::ConfigMap, &volume["configMap"], "name", volume_name, spec));
        found.extend(mounted(Kind::Secret, &volume["secret"], "secretName", volume_name, spec));
        for source in list(&volume["projected"]["sources"]) {
            found.extend(mounted(Kind::ConfigMap, &source["configMap"], "name", volume_name, spec));
            found.extend(mounted(Kind::Secret, &source["secret"], "name", volume_name, spec));
        }
    }
    found.extend(reference(Kind::ServiceAccount, spec, "serviceAccountName", "uses it"));
    found.extend(reference(Kind::PriorityClass, spec, "priorityClassName", "uses it"));
    found.extend(reference(Kind::RUNTIME_CLASS, spec, "runtimeClassName", "uses it"));
    found.retain(|reference| reference.name != ROOT_CA);
    found
}

fn containers(spec: &Value) -> impl Iterator<Item = &Value> {
    ["initContainers", "containers"].into_iter().flat_map(|field| list(&spec[field]))
}

/// The reference in a field of `source`, unless it is optional.
fn reference<'a>(kind: Kind, source: &'a Value, field: &str, verb: &'static str) -> Option<Reference<'a>> {
    let name = source[field].as_str().filter(|name| !name.is_empty() && source["optional"] != true)?;
    Some(Reference { kind, name, keys: Vec::new(), verb })
}

/// The object behind a volume. Its keys are the files that are selected, or mounted one by one.
fn mounted<'a>(kind: Kind, source: &'a Value, field: &str, volume: &str, spec: &'a Value) -> Option<Reference<'a>> {
    let mut found = reference(kind, source, field, "mounts it")?;
    found.keys.extend(list(&source["items"]).iter().map(|item| text(&item["key"])));
    if found.keys.is_empty() {
        let mounts = containers(spec).flat_map(|container| list(&container["volumeMounts"]));
        let files = mounts.filter(|mount| text(&mount["name"]) == volume).map(|mount| text(&mount["subPath"]));
        found.keys.extend(files.filter(|key| !key.is_empty() && !key.contains('/')));
    }
    Some(found)
}

pub(crate) fn object(kind: Kind, namespace: &str, name: &str, want: &Want) -> Value {
    let mut object = json!({"metadata": {"name": name}});
    if !namespace.is_empty() {
        object["metadata"]["namespace"] = namespace.into();
    }
    let data = |text: &dyn Fn(&str) -> String| -> Map<String, Value> {
        want.keys.iter().map(|key| (key.clone(), text(key).into())).collect()
    };
    match kind {
        Kind::ConfigMap => object["data"] = data(&str::to_owned).into(),
        Kind::Secret => {
            object["data"] = data(&|key| STANDARD.encode(replacement(key, namespace))).into();
            object["type"] = "Opaque".into();
        }
        Kind::PriorityClass => {
            object["value"] = want.class["priority"].as_i64().unwrap_or(0).into();
            let policy = want.class["preemption"].as_str().unwrap_or("PreemptLowerPriority");
            object["preemptionPolicy"] = policy.into();
        }
        Kind::RUNTIME_CLASS => {
            object["handler"] = name.into();
            if want.class["overhead"].is_object() {
                object["overhead"] = json!({"podFixed": want.class["overhead"]});
            }
        }
        _ => {}
    }
    object
}
