//! Merges an applied manifest into an object, and removes what its manager no longer applies.
//!
//! Models: sigs.k8s.io/structured-merge-diff/v6 typed/{merge,remove}.go, merge/update.go (prune).

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};

use super::fields::{Fields, Step};
use super::types::{Field, Merge, Type, empty};

/// Merges a manifest into an object, without looking at its managers.
pub fn merge(live: &Value, applied: &Value, of: Type<'_>) -> Value {
    merged(live, applied, &of.root())
}

fn merged(live: &Value, applied: &Value, field: &Field<'_>) -> Value {
    match (live, applied) {
        _ if field.whole(live, applied) => applied.clone(),
        (live, Value::Object(applied)) => {
            let mut next = live.as_object().cloned().unwrap_or_default();
            for (key, value) in applied {
                let live = next.get(key).unwrap_or(&Value::Null);
                let value = merged(live, value, &field.of.field(key));
                next.insert(key.clone(), value);
            }
            Value::Object(next)
        }
        (live, Value::Array(applied)) => {
            let live = live.as_array().map_or(&[][..], Vec::as_slice);
            Value::Array(elements(live, applied, field))
        }
        (live, _) => live.clone(),
    }
}

/// Merges lists element by element, in the order of the applied one. Elements that only the live object has stay where
/// they are.
fn elements(live: &[Value], applied: &[Value], field: &Field<'_>) -> Vec<Value> {
    let steps = |list: &[Value]| -> Vec<Option<Step>> { list.iter().map(|item| field.step(item)).collect() };
    let live_steps = steps(live);
    let steps = steps(applied);
    // The first of several elements with the same step counts.
    let places: BTreeMap<_, usize> = live_steps.iter().enumerate().rev().map(|(at, step)| (step, at)).collect();
    let own: BTreeSet<_> = steps.iter().collect();
    // For each applied element the next one that the live list has, too.
    let mut common = None;
    let mut commons: Vec<_> = steps
        .iter()
        .rev()
        .map(|step| {
            if places.contains_key(step) {
                common = Some(step);
            }
            common
        })
        .collect();
    commons.reverse();
    let mut next = Vec::with_capacity(live.len().max(applied.len()));
    let mut at = 0;
    for ((item, step), next_common) in applied.iter().zip(&steps).zip(commons) {
        while let Some(here) = live_steps.get(at).filter(|here| Some(*here) != next_common) {
            if !own.contains(here) {
                next.push(live[at].clone());
            }
            at += 1;
        }
        let found = places.get(step);
        next.push(found.map_or_else(|| item.clone(), |found| merged(&live[*found], item, &field.element())));
        if next_common == Some(step) {
            at += 1;
        }
    }
    let rest = (at..live.len()).filter(|at| !own.contains(&live_steps[*at]));
    next.extend(rest.map(|at| live[at].clone()));
    next
}

/// Removes the fields in `last` that are not applied any more; `kept` are those that still have a manager.
pub(super) fn prune(value: &mut Value, last: &Fields, kept: &Fields, of: Type<'_>) {
    pruned(value, last, kept, &of.root());
}

fn pruned(value: &mut Value, last: &Fields, kept: &Fields, field: &Field<'_>) {
    let none = Fields::default();
    match value {
        Value::Object(map) if !matches!(field.merge, Merge::Whole) => {
            let old = std::mem::take(map);
            *map = old
                .into_iter()
                .filter_map(|(key, mut value)| {
                    let step = format!("f:{key}");
                    let Some(last) = last.below(&step) else { return Some((key, value)) };
                    let kept = kept.below(&step).unwrap_or(&none);
                    if last.is_member() && kept.is_empty() {
                        return None;
                    }
                    let was_empty = empty(&value);
                    pruned(&mut value, last, kept, &field.of.field(&key));
                    // A field that held only what was removed goes as well.
                    (was_empty || !empty(&value) || !kept.is_empty()).then_some((key, value))
                })
                .collect::<Map<_, _>>();
        }
        Value::Array(items) => items.retain_mut(|item| {
            let Some(step) = field.step(item) else { return true };
            let Some(last) = last.below(&step) else { return true };
            let kept = kept.below(&step).unwrap_or(&none);
            // Remove the element even if another manager still owns some of its fields.
            if last.is_member() && !kept.is_member() {
                return false;
            }
            pruned(item, last, kept, &field.element());
            true
        }),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn elements_keep_their_order_around_the_applied_ones() {
        let list = |names: &str| -> Value {
            let items: Vec<Value> = names.split(' ').map(|name| json!({"name": name})).collect();
            json!({"spec": {"containers": items}})
        };
        let order = |live, applied| {
            let next = merge(&list(live), &list(applied), Type::BuiltIn("Pod"));
            let names = next["spec"]["containers"].as_array().into_iter().flatten();
            names.filter_map(|item| item["name"].as_str()).collect::<Vec<_>>().join(" ")
        };
        assert_eq!(order("a b c", "b"), "a b c");
        assert_eq!(order("a b", "c a"), "c a b");
        assert_eq!(order("a x b", "b a"), "x b a");
        assert_eq!(order("x a", "c a"), "x c a");
        assert_eq!(order("a", "a new"), "a new");
    }
}
