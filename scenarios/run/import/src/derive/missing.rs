//! The objects that manifests expect to find in their cluster. Each one that is made up here is marked as assumed.

use std::collections::{BTreeMap, BTreeSet};

use objects::Kind;
use references::{ASSUMED, GUESSED_KEYS, Graph, Manifest};
use serde_json::Value;

use super::manifest::{Id, id, is_custom};
use super::storage::{invent_claims, invent_storage};
use crate::assumed_devices::{is_real_slice, list_classes, make_class, make_slice};
use crate::definitions::is_routing;
use crate::infer::manifests::{OWN_NAMESPACES, ordered_secret};
use crate::invented::{Wants, collect_wants, invent_object, name_object};
use crate::operators::MADE_BY;
use crate::value::{kind, list, map, put};

/// What `manifests` refer to, and neither they nor `around` have.
pub(super) fn missing(manifests: &[Value], around: &[&Value]) -> Vec<Value> {
    let all: Vec<&Value> = manifests.iter().chain(around.iter().copied()).collect();
    let mut present: BTreeSet<Id<'_>> = all.iter().map(|it| id(it)).collect();
    present.extend(OWN_NAMESPACES.map(|name| ("Namespace", "", name)));

    let graph = Graph::of(manifests.iter().map(Manifest));
    let unmet = graph.links().iter().filter(|link| graph.find_lack(&link.need).is_some());
    let namespaces: BTreeSet<&str> = manifests.iter().map(|it| id(it).1).filter(|it| !it.is_empty()).collect();
    let mut wanted: Vec<Value> = namespaces.into_iter().map(|name| name_object(Kind::Namespace, "", name)).collect();
    wanted.extend(invent_all(collect_wants(unmet)));
    wanted.extend(invent_claims(manifests));
    wanted.retain(|it| !present.contains(&id(it)));

    let storage = invent_storage(&Vec::from_iter(manifests.iter().chain(&wanted)), &all);
    wanted.extend(storage.into_iter().filter(|it| !present.contains(&id(it))));
    wanted.extend(invent_devices(manifests, &all).into_iter().filter(|it| !present.contains(&id(it))));
    for object in &mut wanted {
        mark_as_assumed(object);
    }
    wanted
}

/// Makes up a class and a slice for each requested class, since drivers publish these and manifests lack them. If the
/// files show any real devices, none are made up.
fn invent_devices(manifests: &[Value], all: &[&Value]) -> Vec<Value> {
    let classes = BTreeSet::from_iter(manifests.iter().flat_map(list_classes));
    if all.iter().any(|object| is_real_slice(object)) {
        return Vec::new();
    }
    classes.into_iter().flat_map(|class| [make_class(class), make_slice(class)]).collect()
}

pub(super) fn mark_as_assumed(object: &mut Value) {
    put(object, &["metadata", "annotations", ASSUMED], "true");
}

fn invent_all(wants: Wants<'_>) -> Vec<Value> {
    wants.into_iter().map(|((kind, namespace, name), want)| invent_object(kind, namespace, name, &want)).collect()
}

pub(super) fn has_data(manifest: &Value) -> bool {
    map(&manifest["data"]).chain(map(&manifest["stringData"])).next().is_some()
}

/// Gives Secrets without data the keys that pods read: an operator or a hook fills them.
pub(super) fn fill_empty_secrets(manifests: &mut [Value]) {
    let wanted = invent_all(collect_wants(Graph::of(manifests.iter().map(Manifest)).links()));
    let wanted: BTreeMap<Id<'_>, &Value> = wanted.iter().map(|it| (id(it), &it["data"])).collect();
    for secret in manifests.iter_mut().filter(|it| kind(it) == "Secret" && !has_data(it)) {
        if let Some(data) = wanted.get(&id(secret)).map(|data| (*data).clone()) {
            secret["data"] = data;
            put(secret, &["metadata", "annotations", GUESSED_KEYS], "true");
        }
    }
}

/// Whether something among `others` may create a missing Secret or ConfigMap: a role allows it, or a custom resource
/// names it.
pub(super) fn has_maker((of, namespace, name): Id<'_>, others: &[&Value]) -> bool {
    let resource = format!("{}s", of.to_lowercase());
    let has = |words: &Value, word: &str| list(words).iter().any(|it| it == word);
    let allows = |rule: &Value| has(&rule["resources"], &resource) && has(&rule["verbs"], "create");

    others.iter().any(|other| match id(other) {
        ("Role", there, _) if there != namespace => false,
        ("Role" | "ClusterRole", ..) => list(&other["rules"]).iter().any(allows),
        _ if of == "Secret" => ordered_secret(other) == Some((namespace, name)),
        _ => is_custom(other) && may_make_config_map(Manifest(other), name, others),
    })
}

/// Operators often name a ConfigMap after its custom resource. But a route makes none, and neither does a resource that
/// is described as making only Secrets.
fn may_make_config_map(resource: Manifest<'_>, name: &str, others: &[&Value]) -> bool {
    // An ExternalSecret can ask for another kind than Secret.
    let target = resource.get("spec.target");
    if target.get("manifest.kind").text() == "ConfigMap" {
        return target.get("name").text_or(resource.name()) == name;
    }
    if resource.name() != name || is_routing(resource.0) {
        return false;
    }

    let maker = format!("{}/{name}", resource.kind());
    let made = others.iter().map(|other| Manifest(other)).filter(|other| other.annotation(MADE_BY).text() == maker);
    let kinds = BTreeSet::from_iter(made.map(Manifest::kind));
    kinds != BTreeSet::from(["Secret"])
}
