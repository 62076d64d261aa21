//! A changed custom resource whose pods are in a saved cluster: its stand-in must take them over, not run beside them.

use references::{Field, Manifest};
use serde_json::{Value, json};

use super::expansion::{Custom, Expansion, point_autoscalers_at_stand_ins};
use super::manifest::{id, is_custom, template};
use super::{Inert, Options};
use crate::Saved;
use crate::cluster::{controlled_by, new_uid};
use crate::operators::STAND_IN_IMAGE;
use crate::value::{created, kind, list, map, name, namespace, put, text};

/// Fields of a workload's spec that cannot change.
const IMMUTABLE: [&str; 4] = ["selector", "serviceName", "podManagementPolicy", "volumeClaimTemplates"];

/// Makes the stand-ins of a resource updates of the saved workloads. Pods without such a workload make it inert.
pub(super) fn fit_to_saved(custom: &mut Custom, saved: &[Value]) {
    let Ok(made) = &mut custom.made else { return };
    for autoscaler in made.iter_mut().filter(|it| kind(it) == "HorizontalPodAutoscaler") {
        keep_external_metrics(autoscaler, saved);
    }

    let mut has_own_pods = false;
    for workload in made.iter_mut().filter(|it| template(it).is_some()) {
        match saved.iter().find(|it| name(it) == name(workload) && id(it) == id(workload)) {
            Some(existing) if existing["spec"]["replicas"] != 0 => make_update(workload, existing),
            _ => has_own_pods |= saved.iter().any(|it| runs_for(it, &custom.object, workload)),
        }
    }

    if has_own_pods {
        let why = "only its operator could update its saved pods";
        custom.made = Err(Inert::new(&custom.object, why, "check the manifests without a dump, with --base").into());
    }
}

/// The saved autoscaler shows what the real operator has made of the triggers that no description reads.
fn keep_external_metrics(autoscaler: &mut Value, saved: &[Value]) {
    let Some(existing) = saved.iter().find(|it| name(it) == name(autoscaler) && id(it) == id(autoscaler)) else {
        return;
    };
    let is_external = |metric: &Field<'_>| metric.get("type").text() == "External";
    let mut metrics = Vec::from_iter(Manifest(existing).get("spec.metrics").items().filter(is_external));
    if !metrics.is_empty() {
        metrics.extend(Manifest(autoscaler).get("spec.metrics").items().filter(|it| !is_external(it)));
        let metrics = Value::from_iter(metrics.into_iter().map(|it| it.0.clone()));
        put(autoscaler, &["spec", "metrics"], metrics);
    }
}

fn owners(object: &Value) -> &[Value] {
    list(&object["metadata"]["ownerReferences"])
}

/// Whether a saved pod or workload belongs to a custom resource, or to one that is named like its stand-in.
fn runs_for(saved: &Value, resource: &Value, stand_in: &Value) -> bool {
    let is_it = |owner: &Value| {
        owner["name"] == name(stand_in) || owner["name"] == name(resource) && kind(owner) == kind(resource)
    };
    owners(saved).iter().any(|owner| is_it(owner) && is_custom(owner))
        && namespace(saved) == id(resource).1
        && template(saved).is_some()
}

fn make_update(workload: &mut Value, existing: &Value) {
    if let Some(spec) = workload["spec"].as_object_mut() {
        spec.retain(|field, _| !IMMUTABLE.contains(&&**field));
        let fixed = map(&existing["spec"]).filter(|(field, _)| IMMUTABLE.contains(&&***field));
        spec.extend(fixed.map(|(field, value)| (field.clone(), value.clone())));
    }
    for (key, value) in map(&existing["spec"]["selector"]["matchLabels"]) {
        put(workload, &["spec", "template", "metadata", "labels", key], value.clone());
    }

    let saved = list(&existing["spec"]["template"]["spec"]["containers"]);
    if let Some(own) = workload.pointer_mut("/spec/template/spec/containers/0")
        && own["image"] == STAND_IN_IMAGE
        && let Some(real) = saved.iter().find(|it| it["name"] == own["name"]).or(saved.first())
    {
        own["name"] = real["name"].clone();
        own["image"] = real["image"].clone();
    }
}

/// The saved cluster in which Deployments have taken over the ReplicaSets of the custom resources among `manifests`;
/// `None` if there are none. A resource in the middle of a rollout keeps its own.
pub fn with_stand_ins<'a>(
    saved: &Saved,
    manifests: impl Iterator<Item = &'a Value>,
    options: &Options,
) -> Option<Saved> {
    let mut changed: Option<Saved> = None;
    for custom in &Expansion::of(manifests, &Vec::from_iter(&saved.objects), options).custom {
        for stand_in in custom.workloads().filter(|it| kind(it) == "Deployment") {
            let objects = &changed.as_ref().unwrap_or(saved).objects;
            let is_active = |it: &&Value| it["spec"]["replicas"] != 0 && runs_for(it, &custom.object, stand_in);
            let active: Vec<Value> = objects.iter().filter(is_active).cloned().collect();
            if let [set] = active.as_slice()
                && kind(set) == "ReplicaSet"
                && !objects.iter().any(|it| name(it) == name(stand_in) && id(it) == id(stand_in))
            {
                take_over(&mut changed.get_or_insert_with(|| saved.clone()).objects, set, stand_in);
            }
        }
    }
    changed
}

fn take_over(objects: &mut Vec<Value>, set: &Value, stand_in: &Value) {
    let uid = new_uid(objects::Kind::Deployment, namespace(set), name(stand_in));
    let made_by = crate::operators::MADE_BY;
    let metadata = json!({"name": name(stand_in), "namespace": namespace(set), "uid": uid, "generation": 1,
        "creationTimestamp": created(set), "annotations": {made_by: stand_in["metadata"]["annotations"][made_by]}});
    let spec = json!({"replicas": set["spec"]["replicas"], "template": set["spec"]["template"],
        "selector": stand_in["spec"]["selector"]});

    // By this label, new pods are known to be of the same workload as the saved ones.
    let hash = name(set).rsplit('-').next().unwrap_or_default();
    let of_set = text(&set["metadata"]["uid"]);
    for object in objects.iter_mut() {
        if object["metadata"]["uid"] == of_set {
            object["metadata"]["ownerReferences"] = controlled_by(objects::Kind::Deployment, name(stand_in), &uid);
            object["metadata"]["labels"] = set["spec"]["template"]["metadata"]["labels"].clone();
            put(object, &["spec", "template", "metadata", "labels", "pod-template-hash"], hash);
        } else if owners(object).iter().any(|owner| owner["uid"] == of_set) {
            put(object, &["metadata", "labels", "pod-template-hash"], hash);
        }
    }
    objects.push(json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec}));
    point_autoscalers_at_stand_ins(objects, &[]);
}
