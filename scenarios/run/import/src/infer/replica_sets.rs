//! ReplicaSets and Deployments that the files lack.
//!
//! A Deployment rolls out anew unless one of its ReplicaSets has its template, apart from the label with the hash, and
//! writes to ReplicaSets whose annotations differ from its own, its size or its revision.
//!
//! Models: kubernetes v1.36.2 pkg/controller/deployment/util/deployment_util.go (EqualIgnoreHash,
//! SetNewReplicaSetAnnotations, SetReplicasAnnotations, ResolveFenceposts), pkg/controller/deployment/sync.go.

use std::collections::{BTreeMap, BTreeSet};

use kernel::sort::SharedSort;
use objects::Kind;
use serde_json::{Value, json};

use super::owners::Owner;
use super::template;
use crate::cluster::{Cluster, controlled_by, new_uid};
use crate::value::{annotation, created, is_active, is_ready, label, list, map, name, put, uid};

const HASH: &str = "pod-template-hash";
const REVISION: &str = "deployment.kubernetes.io/revision";
const DESIRED: &str = "deployment.kubernetes.io/desired-replicas";
const MAX: &str = "deployment.kubernetes.io/max-replicas";
/// Annotations that a Deployment does not share with its ReplicaSets.
const NOT_COPIED: [&str; 3] = ["kubectl.kubernetes.io/last-applied-configuration", REVISION, "deprecated.deployment"];

/// Name of the Deployment and hash, as the name of a ReplicaSet consists of both.
fn origin(owner: &Owner, cluster: &Cluster) -> Option<(String, String)> {
    let hash = label(cluster.at(*owner.dependents.first()?), HASH).to_owned();
    let deployment = owner.name.strip_suffix(&*hash)?.strip_suffix('-')?.to_owned();
    (!hash.is_empty()).then_some((deployment, hash))
}

/// The uids of the missing ReplicaSets with the current template of their Deployment, if that was saved: the newest one
/// whose pods match the template, or the newest one.
pub(super) fn current(missing: &[Owner], cluster: &Cluster) -> BTreeSet<String> {
    // By namespace and Deployment: whether its pods match, when the newest was created, its uid.
    let mut best: BTreeMap<(&str, String), (bool, &str, &str)> = BTreeMap::new();
    for owner in missing.iter().filter(|owner| owner.kind == Some(Kind::ReplicaSet)) {
        let Some((deployment, _)) = origin(owner, cluster) else { continue };
        let Some(saved) = cluster.get(Kind::Deployment, &owner.namespace, &deployment) else { continue };
        let pods = owner.objects(cluster);
        let matches = pods.iter().all(|pod| has_template(pod, &saved["spec"]["template"]));
        let newest = pods.iter().map(|pod| created(pod)).max().unwrap_or_default();
        let rank = (matches, newest, &*owner.uid);
        let known = best.entry((&owner.namespace, deployment)).or_insert(rank);
        *known = rank.max(*known);
    }
    best.into_values().map(|(_, _, uid)| uid.to_owned()).collect()
}

/// Whether a pod could be made from a template: same images, and its labels and annotations.
fn has_template(pod: &Value, template: &Value) -> bool {
    let images = |spec: &Value| -> Vec<Value> {
        list(&spec["containers"]).iter().map(|container| container["image"].clone()).collect()
    };
    let has_all =
        |field: &str| map(&template["metadata"][field]).all(|(key, value)| pod["metadata"][field][key] == *value);
    images(&pod["spec"]) == images(&template["spec"]) && has_all("labels") && has_all("annotations")
}

/// A ReplicaSet with the pods that name it.
pub(super) fn replica_set(owner: &Owner, is_current: bool, cluster: &Cluster) -> Value {
    let pods = owner.objects(cluster);
    let mut template = template::of(&pods);
    let mut metadata = owner.metadata();
    let mut selector = json!({"matchLabels": template["metadata"]["labels"]});
    let mut min_ready_seconds = Value::from(0);
    if let Some((deployment, hash)) = origin(owner, cluster) {
        let saved = cluster.get(Kind::Deployment, &owner.namespace, &deployment);
        let of =
            saved.map_or_else(|| new_uid(Kind::Deployment, &owner.namespace, &deployment), |one| uid(one).to_owned());
        metadata["ownerReferences"] = controlled_by(Kind::Deployment, &deployment, &of);
        if let Some(saved) = saved {
            metadata["annotations"] = annotations(saved, is_current);
            selector = saved["spec"]["selector"].clone();
            put(&mut selector, &["matchLabels", HASH], &*hash);
            min_ready_seconds = saved["spec"]["minReadySeconds"].clone();
            if is_current {
                template = saved["spec"]["template"].clone();
                put(&mut template, &["metadata", "labels", HASH], &*hash);
            }
        }
    }
    metadata["labels"] = template["metadata"]["labels"].clone();
    let (active, ready) = count(&pods);
    let mut set = json!({
        "metadata": metadata,
        "spec": {"replicas": active, "selector": selector, "template": template},
        "status": {"replicas": active, "fullyLabeledReplicas": active, "readyReplicas": ready,
            "availableReplicas": ready, "observedGeneration": 1},
    });
    if min_ready_seconds.is_number() {
        set["spec"]["minReadySeconds"] = min_ready_seconds;
    }
    set
}

/// Numbers of pods that count, and that are ready.
pub(super) fn count(pods: &[&Value]) -> (usize, usize) {
    let active = || pods.iter().filter(|pod| is_active(pod));
    (active().count(), active().filter(|pod| is_ready(pod)).count())
}

/// What the Deployment controller writes to a ReplicaSet.
fn annotations(deployment: &Value, is_current: bool) -> Value {
    let mut annotations = json!({});
    for (key, value) in map(&deployment["metadata"]["annotations"]) {
        if !NOT_COPIED.iter().any(|start| key.starts_with(start)) {
            annotations[key] = value.clone();
        }
    }
    let replicas = deployment["spec"]["replicas"].as_i64().unwrap_or(1);
    let revision = annotation(deployment, REVISION).parse::<i64>().unwrap_or(1) - i64::from(!is_current);
    annotations[REVISION] = revision.to_string().into();
    annotations[DESIRED] = replicas.to_string().into();
    annotations[MAX] = (replicas + surge(&deployment["spec"]["strategy"], replicas)).to_string().into();
    annotations
}

/// Pods above `replicas` in a rolling update. Percentages are rounded up.
fn surge(strategy: &Value, replicas: i64) -> i64 {
    if strategy["type"] == "Recreate" {
        return 0;
    }
    let percent = match &strategy["rollingUpdate"]["maxSurge"] {
        Value::Number(pods) => return pods.as_i64().unwrap_or(0),
        Value::String(text) => text.trim_end_matches('%').parse::<i64>().unwrap_or(0),
        _ => 25,
    };
    replicas.saturating_mul(percent).saturating_add(99) / 100
}

/// A Deployment with the ReplicaSets that name it. Those that were inferred get its annotations.
pub(super) fn deployment(owner: &Owner, cluster: &mut Cluster) -> Value {
    let revision = |set: &Value| annotation(set, REVISION).parse::<i64>().unwrap_or(0);
    let mut sets = owner.dependents.clone();
    sets.shared_sort_by_key(|at| (revision(cluster.at(*at)), created(cluster.at(*at)).to_owned(), *at));
    let size = |at: &usize| cluster.at(*at)["spec"]["replicas"].as_i64().unwrap_or(0);
    let current = sets.iter().rev().find(|at| size(at) > 0).or(sets.last()).copied().unwrap_or_default();
    let all: i64 = sets.iter().map(size).sum();
    let mut deployment = describe(owner, cluster.at(current), all);
    let replicas = deployment["spec"]["replicas"].as_i64().unwrap_or(all);
    let mut latest = 0;
    for at in sets {
        let set = cluster.at_mut(at);
        latest = revision(set).max(latest + 1);
        if annotation(set, REVISION).is_empty() {
            let maximum = replicas + surge(&Value::Null, replicas);
            for (key, number) in [(REVISION, latest), (DESIRED, replicas), (MAX, maximum)] {
                put(set, &["metadata", "annotations", key], number.to_string());
            }
        }
        if at == current {
            put(&mut deployment, &["metadata", "annotations", REVISION], latest.to_string());
        }
    }
    deployment
}

/// The Deployment whose current ReplicaSet is `set`; all of its sets have `all` pods.
fn describe(owner: &Owner, set: &Value, all: i64) -> Value {
    let number = |key: &str| annotation(set, key).parse::<i64>().ok();
    let replicas = number(DESIRED).unwrap_or(all);
    let mut strategy = json!({"type": "RollingUpdate", "rollingUpdate": {"maxSurge": "25%", "maxUnavailable": "25%"}});
    if let Some(maximum) = number(MAX).filter(|maximum| *maximum != replicas + surge(&strategy, replicas)) {
        strategy["rollingUpdate"]["maxSurge"] = (maximum - replicas).max(0).into();
    }
    let without_hash = |value: &Value, path: &str| {
        let mut value = value.clone();
        if let Some(Value::Object(labels)) = value.pointer_mut(path) {
            labels.remove(HASH);
        }
        value
    };
    let mut metadata = owner.metadata();
    let template = without_hash(&set["spec"]["template"], "/metadata/labels");
    metadata["labels"] = template["metadata"]["labels"].clone();
    json!({
        "metadata": metadata,
        "spec": {
            "replicas": replicas, "strategy": strategy, "template": template,
            "selector": without_hash(&set["spec"]["selector"], "/matchLabels"),
            "minReadySeconds": set["spec"]["minReadySeconds"].as_i64().unwrap_or(0),
            "revisionHistoryLimit": 10, "progressDeadlineSeconds": 600,
        },
        "status": status(set, replicas, all),
    })
}

/// The status of a Deployment as its controller reports it. Up to a quarter of the pods may be unavailable.
fn status(set: &Value, replicas: i64, all: i64) -> Value {
    let ready = set["status"]["readyReplicas"].as_i64().unwrap_or(0);
    let condition = |kind: &str, status: &str, reason: &str, message: &str| {
        json!({"type": kind, "status": status, "reason": reason, "message": message,
            "lastTransitionTime": created(set), "lastUpdateTime": created(set)})
    };
    let available = match ready >= replicas - replicas / 4 {
        true => ("True", "MinimumReplicasAvailable", "Deployment has minimum availability."),
        false => ("False", "MinimumReplicasUnavailable", "Deployment does not have minimum availability."),
    };
    let (reason, end) = match ready == replicas && all == replicas {
        true => ("NewReplicaSetAvailable", "has successfully progressed"),
        false => ("ReplicaSetUpdated", "is progressing"),
    };
    let progress = format!("ReplicaSet \"{}\" {end}.", name(set));
    json!({
        "replicas": all, "updatedReplicas": set["spec"]["replicas"], "readyReplicas": ready,
        "availableReplicas": ready, "unavailableReplicas": (all - ready).max(0), "observedGeneration": 1,
        "conditions": [
            condition("Available", available.0, available.1, available.2),
            condition("Progressing", "True", reason, &progress),
        ],
    })
}
