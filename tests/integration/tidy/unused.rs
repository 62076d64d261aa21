//! Each `pub` item is reached from a program or from the Rust API. The compiler cannot see this across packages.
//!
//! Items are known only by their names, so one that shares its name with a used item is missed.

use std::collections::{BTreeMap, BTreeSet};

use super::items::{Item, Name, items};
use super::{File, assert_none, sources};

/// Users call the `pub` items of these folders: see docs/guides/rust-tests.md.
const API: [&str; 2] = ["scenarios/run/cluster/src/", "reports/src/reading/account/"];

/// What only the tests of another package use, because the program has no short way to it.
const FOR_TESTS: [&str; 3] = [
    // The recordings of etcd are replayed without a cluster's terminal, on the files of etcdctl's own machine.
    "Session::machine_mut",
    "Session::copy_file",
    // It halves the time of the check of 200 seeds.
    "run_without_outcomes_only",
];

#[test]
fn every_pub_item_is_used() {
    let product = sources().iter().filter(|file| !file.name.starts_with("tests/") && file.module_file().is_some());
    let found = unused(product).into_iter().filter(|(_, name)| !FOR_TESTS.contains(&name.as_str()));
    let advice = "is not used outside of tests; delete it, or move it to the tests";
    assert_none(&found.map(|(file, name)| format!("{file}: `{name}` {advice}")).collect::<Vec<_>>());
}

/// The file and the name of each `pub` item to which no chain of mentions leads.
fn unused<'a>(files: impl Iterator<Item = &'a File>) -> Vec<(&'a str, String)> {
    let mut all: Vec<(&File, Item<'_>)> = Vec::new();
    for file in files {
        all.extend(items(&file.text).into_iter().map(|item| (file, item)));
    }

    let is_api = |file: &File, item: &Item<'_>| item.is_pub && API.iter().any(|path| file.name.starts_with(path));
    let mut search = Search::default();
    for (file, item) in &all {
        search.add(item, is_api(file, item));
    }
    search.run();

    let mut found = Vec::new();
    for ((file, item), state) in all.iter().zip(&search.states) {
        if let Some(Name::Free(name) | Name::Member(name)) = item.name.filter(|_| item.is_pub && !state.is_reached) {
            let name = item.owner.map_or_else(|| name.to_owned(), |owner| format!("{owner}::{name}"));
            found.push((file.name.as_str(), name));
        }
    }
    found
}

/// Follows mentions. An item is reached when its name is mentioned, and that of its type if it is in an `impl`.
#[derive(Default)]
struct Search<'a> {
    states: Vec<State<'a>>,
    /// The positions of the items whose name has not been mentioned yet.
    unnamed: BTreeMap<Name<'a>, Vec<usize>>,
    /// The positions of the items in each type's `impl`s.
    members: BTreeMap<&'a str, Vec<usize>>,
    aliases: BTreeSet<Name<'a>>,
}

struct State<'a> {
    item: &'a Item<'a>,
    is_named: bool,
    is_reached: bool,
}

impl<'a> Search<'a> {
    fn add(&mut self, item: &'a Item<'a>, is_api: bool) {
        let position = self.states.len();
        let name = item.name.filter(|_| !is_api);
        self.states.push(State { item, is_named: name.is_none(), is_reached: false });

        if let Some(name) = name {
            self.unnamed.entry(name).or_default().push(position);
        }
        if let Some(owner) = item.owner {
            self.members.entry(owner).or_default().push(position);
            if let Some(Name::Member(name)) = name {
                self.unnamed.entry(Name::Path(owner, name)).or_default().push(position);
            }
        }
        if item.is_alias {
            self.aliases.extend(name);
        }
    }

    fn run(&mut self) {
        let mut candidates: Vec<usize> = (0..self.states.len()).collect();
        while let Some(position) = candidates.pop() {
            let state = &mut self.states[position];
            let lacks_type = state.item.owner.is_some_and(|owner| self.unnamed.contains_key(&Name::Free(owner)));
            if state.is_reached || !state.is_named || lacks_type {
                continue;
            }
            state.is_reached = true;
            for &name in &state.item.mentions {
                self.mention(name, &mut candidates);
            }
        }
    }

    fn mention(&mut self, name: Name<'a>, candidates: &mut Vec<usize>) {
        let name = match name {
            Name::Path(owner, member) if self.aliases.contains(&Name::Free(owner)) => Name::Member(member),
            other => other,
        };
        let Some(named) = self.unnamed.remove(&name) else { return };
        for position in named {
            self.states[position].is_named = true;
            candidates.push(position);
        }
        if let Name::Free(owner) = name {
            candidates.extend(self.members.get(owner).into_iter().flatten());
        }
    }
}

#[test]
fn only_a_chain_from_the_program_is_a_use() {
    let text = r#"
        pub use other::{exported, original as renamed};
        fn main() { let size = Used::new().field; renamed(Other); println!("{IN_FORMAT} in_string") } // in_comment()
        pub struct Used { #[serde(default = "by_serde")] field: u8 }
        impl Used { pub fn new() {} pub fn size(&self) {} pub fn field(&self) {} }
        impl Drop for Used { fn drop(&mut self) { by_trait() } }
        pub struct Other;
        impl Other { pub fn new() {} }
        pub struct Dead;
        impl Dead { pub fn new() -> Dead { by_dead() } }
        impl<T> From<T> for Dead { fn from(_: T) -> Dead { by_dead() } }
        pub const IN_FORMAT: Used = Used { field: 1 };
        pub fn original() {} pub fn by_serde() {} pub fn by_trait() {}
        pub fn exported() {} pub fn in_string() {} pub fn in_comment() {} pub fn by_dead() {} pub fn by_test() {}
        #[cfg(test)]
        pub fn helper() {}
        #[cfg(test)]
        mod tests { fn main() { by_test() } }
    "#;
    let file = File { name: "src/main.rs".into(), text: text.into() };
    let names: Vec<String> = unused([&file].into_iter()).into_iter().map(|(_, name)| name).collect();
    let expected = "Used::size Used::field Other::new Dead Dead::new exported in_string in_comment by_dead by_test";
    assert_eq!(names.join(" "), expected);
}
