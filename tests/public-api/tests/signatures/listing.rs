//! The signatures that users can reach, one a line, as `public-api` prints them.
//!
//! Items are named by a path that users write, so a move within the workspace changes no line.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use rustdoc_types::{Attribute, Crate, Id, Item, ItemEnum, Module};

use crate::merge::{merged, replace_ids};

pub struct Listing {
    pub lines: BTreeSet<String>,
    /// The lines of items that are reached without passing a `#[doc(hidden)]` function or field.
    visible: BTreeSet<String>,
}

impl Listing {
    /// Lists what the crates `roots` export. Of an item's several paths, one that `released` has names it.
    pub fn of(folder: &Path, roots: &[&str], released: &BTreeSet<String>) -> Self {
        let mut all = merged(folder);
        let exported = exported_paths(&all, roots);
        let reachable = reachable_from(&all, exported.keys(), |_| true);
        let visible = reachable_from(&all, exported.keys(), |item| !is_hidden(item));

        let mut lines: Vec<(Id, String)> = Vec::new();
        let mut names = BTreeMap::new();
        for (id, paths) in &exported {
            if matches!(all.index.get(id), Some(Item { inner: ItemEnum::Module(_), .. })) {
                lines.extend(paths.iter().map(|path| (*id, format!("pub mod {path}"))));
                continue;
            }
            let is_new = |path: &str| !released.contains(&format!("pub use {path} as {path}"));
            let name = paths.iter().min_by_key(|path| (is_new(path), path.len())).unwrap();
            lines.extend(paths.iter().map(|path| (*id, format!("pub use {name} as {path}"))));
            names.insert(*id, name.clone());
        }

        // Users can call methods on a value that they are given, also if they cannot name its type.
        for item in reachable.iter().filter_map(|id| all.index.get(id)).filter(|item| is_type(item)) {
            names.entry(item.id).or_insert_with(|| format!("unnamed::{}", first_name(item)));
        }

        flatten(&mut all, &names);
        lines.extend(signatures(&all));
        Listing {
            visible: lines.iter().filter(|(id, _)| visible.contains(id)).map(|(_, line)| line.clone()).collect(),
            lines: lines.into_iter().map(|(_, line)| line).collect(),
        }
    }

    /// The released lines that no longer hold.
    pub fn broken_of<'a>(&'a self, released: &'a BTreeSet<String>) -> impl Iterator<Item = &'a String> {
        released.difference(&self.lines).filter(|line| !self.has_with_fewer_bounds(line))
    }

    /// An `impl` that asks less of its parameters still serves all its users.
    fn has_with_fewer_bounds(&self, line: &str) -> bool {
        let Some((head, old)) = line.split_once(" where ").filter(|_| line.starts_with("impl")) else { return false };
        let mut clauses = self.lines.iter().filter_map(|line| line.strip_prefix(head)?.strip_prefix(" where "));
        clauses.any(|new| bounds(new).is_subset(&bounds(old)))
    }

    /// The new promises.
    pub fn added_to<'a>(&'a self, released: &'a BTreeSet<String>) -> impl Iterator<Item = &'a String> {
        self.visible.difference(released)
    }
}

/// The pairs of type and trait in `A: X + Y, B: Z`.
fn bounds(clause: &str) -> BTreeSet<(&str, &str)> {
    let predicates = clause.split(", ").map(|predicate| predicate.split_once(": ").unwrap_or(("", predicate)));
    predicates.flat_map(|(subject, traits)| traits.split(" + ").map(move |name| (subject, name))).collect()
}

/// All paths of each item that has one.
fn exported_paths(all: &Crate, roots: &[&str]) -> BTreeMap<Id, BTreeSet<String>> {
    let root = |name: &str| *all.paths.iter().find(|(_, summary)| summary.path == [name]).expect(name).0;
    let mut open: Vec<(Id, String)> = roots.iter().map(|name| (root(name), name.to_string())).collect();

    let mut paths: BTreeMap<Id, BTreeSet<String>> = BTreeMap::new();
    while let Some((id, path)) = open.pop() {
        open.extend(members(all, id).into_iter().map(|((name, _), member)| (member, format!("{path}::{name}"))));
        paths.entry(id).or_default().insert(path);
    }
    paths
}

/// What a module exports, by name and by whether it is a function, which may share its name with a module.
fn members(all: &Crate, module: Id) -> BTreeMap<(String, bool), Id> {
    let mut from_globs = BTreeMap::new();
    let Some(Item { inner: ItemEnum::Module(module), .. }) = all.index.get(&module) else { return from_globs };

    let mut named = Vec::new();
    for item in module.items.iter().filter_map(|id| all.index.get(id)) {
        match &item.inner {
            ItemEnum::Use(used) if used.is_glob => from_globs.extend(members(all, used.id.unwrap())),
            ItemEnum::Use(used) => named.push((used.name.clone(), used.id.unwrap())),
            _ => named.extend(item.name.clone().map(|name| (name, item.id))),
        }
    }

    // Of equal keys the last one stays: a name shadows a glob.
    let is_function = |id| matches!(all.index.get(&id), Some(Item { inner: ItemEnum::Function(_), .. }));
    from_globs.extend(named.into_iter().map(|(name, id)| ((name, is_function(id)), id)));
    from_globs
}

/// These items, their fields and methods, the types that those mention, and so on.
fn reachable_from<'a>(all: &Crate, start: impl Iterator<Item = &'a Id>, passes: fn(&Item) -> bool) -> BTreeSet<Id> {
    let mut open: Vec<Id> = start.copied().collect();
    let mut found = BTreeSet::new();
    while let Some(id) = open.pop() {
        let item = all.index.get(&id);
        if !item.is_none_or(passes) || !found.insert(id) {
            continue;
        }
        if let Some(item) = item.filter(|item| !matches!(item.inner, ItemEnum::Module(_))) {
            replace_ids(&mut serde_json::to_value(&item.inner).unwrap(), &mut |id| {
                open.push(id);
                id
            });
        }
    }
    found
}

fn is_hidden(item: &Item) -> bool {
    item.attrs.iter().any(|attribute| matches!(attribute, Attribute::Other(text) if text == "#[doc(hidden)]"))
}

/// A type that users cannot name may be renamed, if `#[doc(alias = "…")]` keeps its released name.
fn first_name(item: &Item) -> &str {
    let alias = item.attrs.iter().find_map(|attribute| match attribute {
        Attribute::Other(text) if text.starts_with("#[doc(alias") => text.split('"').nth(1),
        _ => None,
    });
    alias.or(item.name.as_deref()).expect("a type has a name")
}

fn is_type(item: &Item) -> bool {
    matches!(item.inner, ItemEnum::Struct(_) | ItemEnum::Enum(_) | ItemEnum::Trait(_) | ItemEnum::TypeAlias(_))
}

/// Makes the named items the only content of the crate's root.
fn flatten(all: &mut Crate, names: &BTreeMap<Id, String>) {
    for (id, name) in names {
        all.index.entry(*id).and_modify(|item| item.name = Some(name.clone()));
    }

    // The standard library moves its types between private modules.
    let is_standard = |path: &[String]| path.len() > 3 && ["alloc", "core", "std"].contains(&path[0].as_str());
    all.paths.values_mut().filter(|summary| is_standard(&summary.path)).for_each(|summary| {
        summary.path.drain(2..summary.path.len() - 1);
        // The types of `std::io` are defined in `core` and `alloc` too, but users name them in `std`.
        if summary.path[1] == "io" {
            summary.path[0] = "std".to_owned();
        }
    });

    let root = all.index.values_mut().find(|item| matches!(item.inner, ItemEnum::Module(_))).unwrap();
    root.name = Some("crate".to_owned());
    root.inner =
        ItemEnum::Module(Module { is_crate: true, items: names.keys().copied().collect(), is_stripped: false });
    all.root = root.id;
}

fn signatures(all: &Crate) -> Vec<(Id, String)> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, serde_json::to_vec(all).unwrap()).unwrap();
    let api = public_api::Builder::from_rustdoc_json(file.path()).sorted(false).build().unwrap();

    // A trait fixes the signatures of the methods that implement it.
    let implements_trait = |item: &public_api::PublicItem| {
        let parent = item.parent_id().map(|id| &all.index[&id].inner);
        matches!(parent, Some(ItemEnum::Impl(block)) if block.trait_.is_some())
            && matches!(all.index[&item.id()].inner, ItemEnum::Function(_))
    };
    let items = api.items().filter(|item| item.id() != all.root && !implements_trait(item));
    items.map(|item| (item.id(), item.to_string().replace("crate::", ""))).collect()
}
