//! Names and parts of manifests.

use objects::Kind;
use serde_json::Value;

use crate::value::{group, kind, name, namespace, text};
use crate::{built_in, is_custom_group};

/// Kind, namespace and name. An object without a namespace is in `default`, unless its kind is known to have none.
pub(super) type Id<'a> = (&'a str, &'a str, &'a str);

pub(super) fn id(object: &Value) -> Id<'_> {
    let namespace = match namespace(object) {
        _ if is_cluster_wide(object) => "",
        "" => "default",
        named => named,
    };
    (kind(object), namespace, name(object))
}

/// `shop:secret/db`
pub(super) fn qualified(object: &Value) -> String {
    match id(object) {
        (kind, "" | "default", name) => format!("{}/{name}", kind.to_lowercase()),
        (kind, namespace, name) => format!("{namespace}:{}/{name}", kind.to_lowercase()),
    }
}

pub(super) fn kind_of(object: &Value) -> Option<Kind> {
    built_in(text(&object["apiVersion"]), kind(object))
}

pub(super) fn is_cluster_wide(object: &Value) -> bool {
    kind_of(object).is_some_and(|kind| !kind.namespaced())
}

pub(super) fn is_custom(object: &Value) -> bool {
    is_custom_group(group(text(&object["apiVersion"])))
}

/// The JSON pointer to the metadata and spec of the pods that an object makes.
pub(super) fn template_pointer(object: &Value) -> Option<&'static str> {
    match kind_of(object)?.name() {
        "Pod" => Some(""),
        "Deployment" | "StatefulSet" | "DaemonSet" | "ReplicaSet" | "ReplicationController" | "Job" => {
            Some("/spec/template")
        }
        "CronJob" => Some("/spec/jobTemplate/spec/template"),
        _ => None,
    }
}

/// The metadata and spec of the pods that an object makes.
pub fn template(object: &Value) -> Option<&Value> {
    object.pointer(template_pointer(object)?)
}

/// The first few names, and the number of the others.
pub(super) fn listed(names: impl IntoIterator<Item = String>) -> Option<String> {
    const NAMED: usize = 4;

    let names: Vec<String> = names.into_iter().collect();
    match names.len() {
        0 => None,
        1..=NAMED => Some(names.join(", ")),
        count => Some(format!("{} and {} more", names[..NAMED].join(", "), count - NAMED)),
    }
}
