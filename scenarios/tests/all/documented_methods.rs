//! The check of names before a run accepts every function that the reference mentions.

use std::collections::BTreeSet;

use crate::folder::Folder;

#[test]
fn no_documented_method_counts_as_misspelt() {
    let folder = Folder::new("documented-methods");
    let reference = folder.run("reference").ends(0).stdout;
    let mut methods = BTreeSet::new();
    for code in reference.split('`') {
        let Some((path, _)) = code.split_once('(') else { continue };
        let name = path.split_once('.').map_or(path, |(_, name)| name);
        if !name.is_empty() && path.chars().all(|letter| letter.is_ascii_lowercase() || "_.".contains(letter)) {
            methods.insert(name);
        }
    }
    assert!(["requested", "update_status", "took"].iter().all(|name| methods.contains(name)), "{methods:?}");

    // The language refuses these two as methods.
    methods.retain(|name| !["print", "debug"].contains(name));
    let calls = String::from_iter(methods.iter().map(|name| format!("value.{name}();\n")));
    folder.script(&format!("fn never_called(value) {{\n{calls}}} print(\"accepted\");")).says("accepted");
}
