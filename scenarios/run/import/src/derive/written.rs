//! The edited objects that the cluster does not get as they are written, so that their edits can be accounted for.

use std::collections::BTreeMap;

use references::Manifest;
use serde_json::Value;

use super::expansion::{Custom, Expansion};
use super::manifest::{is_part_of, qualified};
use crate::value::put;

/// Each edited object before and after a change; a missing one is `null`. `present` has the cluster's custom resources.
pub(super) fn list_edited(present: &Expansion, old: &Expansion, new: &Expansion) -> Vec<[Value; 2]> {
    let mut built_in = BTreeMap::new();
    let mut custom = BTreeMap::new();
    for (side, expansion) in [old, new].into_iter().enumerate() {
        // Only the cluster's copy of a Secret shows which of its hidden values change.
        for object in expansion.built_in.iter().filter(|it| Manifest(it).kind() != "Secret") {
            built_in.entry(qualified(object)).or_insert([&Value::Null; 2])[side] = object;
        }
        for one in &expansion.custom {
            custom.entry(identify(one)).or_insert([None; 2])[side] = Some(one);
        }
    }
    for one in &present.custom {
        if let Some([old @ None, _]) = custom.get_mut(&identify(one)) {
            *old = Some(one);
        }
    }

    let edited = built_in.into_values().filter(|[old, new]| old != new).map(|sides| sides.map(Value::clone));
    edited.chain(custom.into_values().filter_map(describe_custom)).collect()
}

/// Leaves out the built-in objects that `sides`, the manifests for the cluster, have unaltered.
pub(super) fn keep_altered(edited: &mut Vec<[Value; 2]>, sides: [&[Value]; 2]) {
    let sides = sides.map(|side| BTreeMap::from_iter(side.iter().map(|it| (qualified(it), it))));
    edited.retain(|versions| {
        let mut existing = versions.iter().zip(&sides).filter(|(object, _)| !object.is_null());
        existing.any(|(object, side)| Manifest(object).is_custom() || side.get(&qualified(object)) != Some(&object))
    });
}

fn identify(custom: &Custom) -> (&str, String) {
    (Manifest(&custom.object).group(), qualified(&custom.object))
}

/// `None` if the object stays as it is, or is not judged.
fn describe_custom(sides: [Option<&Custom>; 2]) -> Option<[Value; 2]> {
    let [old, new] = sides.map(|side| side.map_or(&Value::Null, |custom| &custom.object));
    let latest = sides[1].or(sides[0])?;
    let made = latest.made.as_ref().ok()?;
    if old == new {
        return None;
    }

    let is_saved = Manifest(old).get("metadata.uid").is_set() && !new.is_null();
    let old = if is_saved { infer_manifest(Manifest(old), Manifest(new)) } else { old.clone() };
    if made.iter().all(|it| Manifest(it).kind() == "Secret") {
        return Some([old, new.clone()]);
    }
    // The description of its operator accounts for the object and its spec.
    Some([&old, new].map(|side| keep_metadata(if side.is_null() { &latest.object } else { side })))
}

/// A saved object also has defaults and the fields of controllers, which a new manifest does not remove.
fn infer_manifest(saved: Manifest<'_>, new: Manifest<'_>) -> Value {
    let mut old = new.0.clone();
    for place in ["spec", "metadata.annotations", "metadata.labels"] {
        for (key, field) in new.get(place).entries() {
            let stored = &saved.get(place).0[key];
            if !is_part_of(field.0, stored) {
                put(&mut old, &Vec::from_iter(place.split('.').chain([key])), stored.clone());
            }
        }
    }
    old
}

fn keep_metadata(object: &Value) -> Value {
    ["apiVersion", "kind", "metadata"].into_iter().map(|key| (key, Manifest(object).get(key).0.clone())).collect()
}
