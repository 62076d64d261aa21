//! Merges rustdoc's files into one crate, because `public-api` does not follow a re-export into another crate.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use rustdoc_types::{Crate, FORMAT_VERSION, Id, Item, ItemEnum};
use serde_json::Value;

/// Traits that come and go with the compiler, and that stable code cannot name.
const UNSTABLE_TRAITS: [&str; 4] = ["Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin"];

/// The items of all JSON files in a folder, with ids that are unique among them.
pub fn merged(folder: &Path) -> Crate {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let files = entries.filter(|path| path.extension().is_some_and(|extension| extension == "json"));

    let mut ids = BTreeMap::new();
    let crates = files.map(|file| renumbered(read(&file), &mut ids));
    let merged = crates.reduce(|mut all, next| {
        all.index.extend(next.index);
        all.paths.extend(next.paths);
        all
    });
    merged.expect("rustdoc has written JSON files")
}

fn read(file: &Path) -> Crate {
    serde_json::from_slice(&fs::read(file).unwrap()).unwrap_or_else(|error| {
        panic!("{}: {error}. Does this Rust write format {FORMAT_VERSION}? See Cargo.toml.", file.display())
    })
}

/// Gives an item the same id in every crate that mentions it. `ids` has those that were given so far.
fn renumbered(mut one: Crate, ids: &mut BTreeMap<String, Id>) -> Crate {
    let paths = std::mem::take(&mut one.paths);
    let crate_name = &paths[&one.root].path[0];
    let mut new_id = |old: Id| {
        let summary = paths.get(&old);
        let key = match summary {
            Some(summary) => format!("{:?} {}", summary.kind, summary.path.join("::")),
            None => format!("{crate_name} {}", old.0),
        };
        let next = Id(ids.len().try_into().unwrap());
        let id = *ids.entry(key).or_insert(next);
        one.paths.extend(summary.map(|summary| (id, summary.clone())));
        id
    };

    let items = one.index.into_values().filter(is_compared).map(|mut item| {
        let mut inner = serde_json::to_value(&item.inner).unwrap();
        replace_ids(&mut inner, &mut new_id);
        item.inner = serde_json::from_value(inner).unwrap();
        item.id = new_id(item.id);
        (item.id, item)
    });
    one.index = items.collect();
    one
}

fn is_compared(item: &Item) -> bool {
    let ItemEnum::Impl(block) = &item.inner else { return item.crate_id == 0 };
    let is_unstable = block.trait_.as_ref().is_some_and(|name| UNSTABLE_TRAITS.contains(&name.path.as_str()));
    block.blanket_impl.is_none() && !block.is_negative && !is_unstable
}

/// Inside an item every number is an id: rustdoc writes lengths and discriminants as text.
pub fn replace_ids(value: &mut Value, new_id: &mut dyn FnMut(Id) -> Id) {
    match value {
        Value::Number(number) => *value = new_id(Id(number.as_u64().unwrap().try_into().unwrap())).0.into(),
        Value::Array(list) => list.iter_mut().for_each(|value| replace_ids(value, new_id)),
        Value::Object(map) => map.values_mut().for_each(|value| replace_ids(value, new_id)),
        _ => {}
    }
}
