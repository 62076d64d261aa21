//! Names and parts of manifests.

use objects::Kind;
use references::{Manifest, ObjectId};
use serde_json::Value;

use crate::value::list;

/// Kind, namespace and name. An object without a namespace is in `default`, unless its kind is known to have none.
pub(super) type Id<'a> = (&'a str, &'a str, &'a str);

pub(super) fn id(object: &Value) -> Id<'_> {
    let ObjectId { kind, namespace, name } = Manifest(object).id();
    (kind, namespace, name)
}

/// `shop:secret/db`
pub(super) fn qualified(object: &Value) -> String {
    match id(object) {
        (kind, "" | "default", name) => format!("{}/{name}", kind.to_lowercase()),
        (kind, namespace, name) => format!("{namespace}:{}/{name}", kind.to_lowercase()),
    }
}

pub(super) fn kind_of(object: &Value) -> Option<Kind> {
    Manifest(object).built_in_kind()
}

pub(super) fn is_cluster_wide(object: &Value) -> bool {
    kind_of(object).is_some_and(|kind| !kind.namespaced())
}

pub(super) fn is_custom(object: &Value) -> bool {
    Manifest(object).is_custom()
}

/// The JSON pointer to the metadata and spec of the pods that an object makes.
pub(super) fn template_pointer(object: &Value) -> Option<&'static str> {
    Manifest(object).pod_template_pointer()
}

/// The metadata and spec of the pods that an object makes.
pub fn template(object: &Value) -> Option<&Value> {
    Manifest(object).pod_template().map(|template| template.0)
}

/// The first few names, and the number of the others.
pub fn listed(names: impl IntoIterator<Item = String>) -> Option<String> {
    const NAMED: usize = 4;

    let names: Vec<String> = names.into_iter().collect();
    match names.len() {
        0 => None,
        1..=NAMED => Some(names.join(", ")),
        count => Some(format!("{} and {} more", names[..NAMED].join(", "), count - NAMED)),
    }
}

/// Whether a stored value has all that a manifest says. It has defaults besides.
pub(super) fn is_part_of(written: &Value, stored: &Value) -> bool {
    match written {
        Value::Object(fields) => fields.iter().all(|(field, value)| is_part_of(value, &stored[field])),
        Value::Array(items) => {
            items.len() == list(stored).len() && items.iter().zip(list(stored)).all(|(a, b)| is_part_of(a, b))
        }
        _ => written == stored,
    }
}
