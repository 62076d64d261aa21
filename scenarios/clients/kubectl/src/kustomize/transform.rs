//! The changes that a kustomization makes to all objects of its layer.
//!
//! Models: sigs.k8s.io/kustomize v5.8.1 api/internal/builtins/{Namespace,Prefix,Suffix,Label,Annotations,ReplicaCount,
//! ImageTag}Transformer.go, api/internal/konfig/builtinpluginconsts, api/filters/{namespace,imagetag},
//! api/internal/image/image.go.

use api::json::{boolean, list, name, text};
use api::resources::Resource;
use serde_json::{Map, Value};

use super::super::errors::Failure;
use super::Item;

/// Kinds whose names get neither prefix nor suffix.
const UNCHANGED_NAMES: [&str; 3] = ["CustomResourceDefinition", "APIService", "Namespace"];

pub(super) fn namespace(of: &Value, items: &mut [Item]) {
    let wanted = text(of, "/namespace");
    if wanted.is_empty() {
        return;
    }
    for item in items {
        let known = Resource::of_manifest(text(&item.object, "/apiVersion"), item.kind());
        if item.kind() == "Namespace" {
            item.rename(wanted.into());
        } else if known.is_none_or(|resource| resource.namespaced) {
            item.object["metadata"]["namespace"] = wanted.into();
        }
        for subject in item.object.get_mut("subjects").and_then(Value::as_array_mut).into_iter().flatten() {
            if subject["kind"] == "ServiceAccount" && subject["name"] == "default" {
                subject["namespace"] = wanted.into();
            }
        }
    }
}

pub(super) fn names(of: &Value, items: &mut [Item]) {
    let (prefix, suffix) = (text(of, "/namePrefix"), text(of, "/nameSuffix"));
    for item in items.iter_mut().filter(|item| !UNCHANGED_NAMES.contains(&item.kind())) {
        let new = format!("{prefix}{}{suffix}", name(&item.object));
        item.rename(new);
    }
}

/// Merges pairs into the map at a path. Lists on the way stand for all their elements. Without `create`, only where the
/// map exists.
fn merge_at(object: &mut Value, path: &[&str], pairs: &Map<String, Value>, create: bool) {
    match (object, path) {
        (Value::Array(items), path) => items.iter_mut().for_each(|item| merge_at(item, path, pairs, create)),
        (Value::Object(map), [first, rest @ ..]) => {
            if create {
                map.entry(*first).or_insert_with(|| Value::Object(Map::new()));
            }
            if let Some(inner) = map.get_mut(*first) {
                merge_at(inner, rest, pairs, create);
            }
        }
        (Value::Object(map), []) => map.extend(pairs.clone()),
        (object @ Value::Null, _) if create => {
            *object = Value::Object(Map::new());
            merge_at(object, path, pairs, create);
        }
        _ => {}
    }
}

fn at(object: &mut Value, path: &str, pairs: &Map<String, Value>, create: bool) {
    merge_at(object, &path.split('/').collect::<Vec<_>>(), pairs, create);
}

/// The metadata of an object's templates.
fn templates(kind: &str) -> &'static [&'static str] {
    match kind {
        "Deployment" | "ReplicaSet" | "DaemonSet" | "StatefulSet" | "ReplicationController" | "Job" => {
            &["spec/template/metadata"]
        }
        "CronJob" => &["spec/jobTemplate/metadata", "spec/jobTemplate/spec/template/metadata"],
        _ => &[],
    }
}

/// The selectors of a kind, and whether they are created.
fn selectors(kind: &str) -> &'static [(&'static str, bool)] {
    const OF_WORKLOAD: &[(&str, bool)] = &[
        ("spec/selector/matchLabels", true),
        (
            "spec/template/spec/affinity/podAffinity/preferredDuringSchedulingIgnoredDuringExecution/podAffinityTerm/\
             labelSelector/matchLabels",
            false,
        ),
        (
            "spec/template/spec/affinity/podAffinity/requiredDuringSchedulingIgnoredDuringExecution/labelSelector/\
             matchLabels",
            false,
        ),
        (
            "spec/template/spec/affinity/podAntiAffinity/preferredDuringSchedulingIgnoredDuringExecution/\
             podAffinityTerm/labelSelector/matchLabels",
            false,
        ),
        (
            "spec/template/spec/affinity/podAntiAffinity/requiredDuringSchedulingIgnoredDuringExecution/labelSelector/\
             matchLabels",
            false,
        ),
        ("spec/template/spec/topologySpreadConstraints/labelSelector/matchLabels", false),
    ];
    match kind {
        "Service" | "ReplicationController" => &[("spec/selector", true)],
        "Deployment" | "StatefulSet" => OF_WORKLOAD,
        "ReplicaSet" | "DaemonSet" => &[("spec/selector/matchLabels", true)],
        "Job" | "PodDisruptionBudget" => &[("spec/selector/matchLabels", false)],
        "CronJob" => &[("spec/jobTemplate/spec/selector/matchLabels", false)],
        "NetworkPolicy" => &[
            ("spec/podSelector/matchLabels", false),
            ("spec/ingress/from/podSelector/matchLabels", false),
            ("spec/egress/to/podSelector/matchLabels", false),
        ],
        _ => &[],
    }
}

pub(super) fn labels(of: &Value, items: &mut [Item]) {
    for spec in list(of, "/labels") {
        let has = |field: &str| boolean(spec, field) == Some(true);
        let pairs = spec["pairs"].as_object().cloned().unwrap_or_default();
        add_labels(items, &pairs, has("/includeSelectors"), has("/includeTemplates"));
    }
    if let Some(pairs) = of.get("commonLabels").and_then(Value::as_object) {
        add_labels(items, pairs, true, true);
    }
}

fn add_labels(items: &mut [Item], pairs: &Map<String, Value>, in_selectors: bool, in_templates: bool) {
    if pairs.is_empty() {
        return;
    }
    for item in items {
        let kind = item.kind().to_string();
        at(&mut item.object, "metadata/labels", pairs, true);
        if in_selectors || in_templates {
            templates(&kind).iter().for_each(|path| at(&mut item.object, &format!("{path}/labels"), pairs, true));
        }
        if in_selectors {
            selectors(&kind).iter().for_each(|(path, create)| at(&mut item.object, path, pairs, *create));
            if kind == "StatefulSet" && item.object.pointer("/spec/volumeClaimTemplates").is_some() {
                at(&mut item.object, "spec/volumeClaimTemplates/metadata/labels", pairs, true);
            }
        }
    }
}

pub(super) fn annotations(of: &Value, items: &mut [Item]) {
    let Some(pairs) = of.get("commonAnnotations").and_then(Value::as_object) else { return };
    for item in items {
        let kind = item.kind().to_string();
        at(&mut item.object, "metadata/annotations", pairs, true);
        templates(&kind).iter().for_each(|path| at(&mut item.object, &format!("{path}/annotations"), pairs, true));
    }
}

pub(super) fn replicas(of: &Value, items: &mut [Item]) -> Result<(), Failure> {
    const SCALED: [&str; 4] = ["Deployment", "ReplicationController", "ReplicaSet", "StatefulSet"];
    for spec in list(of, "/replicas") {
        let wanted = text(spec, "/name");
        let mut found = false;
        for item in items.iter_mut().filter(|item| SCALED.contains(&item.kind()) && item.is_called(wanted)) {
            item.object["spec"]["replicas"] = spec["count"].clone();
            found = true;
        }
        if !found {
            let text = format!(
                "resource with name {wanted} does not match a config with the following GVK [Deployment.[noVer].[noGrp] \
                 ReplicationController.[noVer].[noGrp] ReplicaSet.[noVer].[noGrp] StatefulSet.[noVer].[noGrp]]"
            );
            return Err(Failure::Message(text));
        }
    }
    Ok(())
}

pub(super) fn images(of: &Value, items: &mut [Item]) {
    for spec in list(of, "/images") {
        for item in items.iter_mut().filter(|item| item.kind() != "CustomResourceDefinition") {
            change_images(&mut item.object, spec);
        }
    }
}

/// Changes the images of all containers in an object, wherever they are.
fn change_images(value: &mut Value, spec: &Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| change_images(item, spec)),
        Value::Object(map) => {
            for (key, inner) in map {
                if matches!(key.as_str(), "containers" | "initContainers") {
                    for container in inner.as_array_mut().into_iter().flatten() {
                        if let Some(new) = changed_image(text(container, "/image"), spec) {
                            container["image"] = new.into();
                        }
                    }
                }
                change_images(inner, spec);
            }
        }
        _ => {}
    }
}

/// The new image, if the entry is about this one.
fn changed_image(image: &str, spec: &Value) -> Option<String> {
    let (rest, digest) = image.split_once('@').map_or((image, ""), |(rest, digest)| (rest, digest));
    let (called, tag) = match rest.rsplit_once(':') {
        Some((called, tag)) if !tag.contains('/') => (called, tag),
        _ => (rest, ""),
    };
    if image.is_empty() || called != text(spec, "/name") {
        return None;
    }
    let called = Some(text(spec, "/newName")).filter(|new| !new.is_empty()).unwrap_or(called);
    let new_tag = spec.get("newTag").map(api::json::scalar).unwrap_or_default();
    let new_digest = text(spec, "/digest");
    let (tag, digest) =
        if new_tag.is_empty() && new_digest.is_empty() { (tag, digest) } else { (new_tag.as_str(), new_digest) };
    let part = |sign: &str, part: &str| if part.is_empty() { String::new() } else { format!("{sign}{part}") };
    Some(format!("{called}{}{}", part(":", tag), part("@", digest)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn images_are_found_by_name_without_tag_and_digest() {
        let spec = json!({"name": "reg:5000/web", "newName": "other/web", "newTag": "2"});
        assert_eq!(changed_image("reg:5000/web:1", &spec).as_deref(), Some("other/web:2"));
        assert_eq!(changed_image("reg:5000/web@sha256:ab", &spec).as_deref(), Some("other/web:2"));
        assert_eq!(changed_image("reg:5000/web2:1", &spec), None);
        let digest = json!({"name": "web", "digest": "sha256:cd"});
        assert_eq!(changed_image("web:1", &digest).as_deref(), Some("web@sha256:cd"));
    }
}
