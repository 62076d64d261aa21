//! Each Rust file is part of a crate. The compiler says nothing about a file that no `mod` names.

use std::collections::BTreeMap;

use super::{File, assert_none, manifests, sources};

#[test]
fn every_file_is_compiled() {
    let unreached = unreached(sources(), is_crate_root);
    let found = unreached.iter().map(|name| format!("{name}: no `mod` names this file; declare it or delete it"));
    assert_none(&Vec::from_iter(found));
}

#[test]
fn a_forgotten_file_is_found_with_its_modules() {
    let files = [
        ("src/lib.rs", "#[path = \"../shared.rs\"]\nmod other;\npub(crate) mod a;\n// mod b;"),
        ("shared.rs", ""),
        ("src/a.rs", "mod b; // A comment."),
        ("src/a/b/mod.rs", ""),
        ("src/b.rs", "mod c;"),
        ("src/b/c.rs", ""),
    ];
    let files = files.map(|(name, text)| File { name: name.into(), text: text.into() });
    assert_eq!(unreached(&files, |file| file.name == "src/lib.rs"), ["src/b.rs", "src/b/c.rs"]);
}

/// The names of the files to which no chain of `mod` leads from the root of a crate.
fn unreached(files: &[File], is_root: fn(&File) -> bool) -> Vec<&str> {
    let (mut open, others): (Vec<&File>, Vec<&File>) = files.iter().partition(|file| is_root(file));
    let mut unreached: BTreeMap<&str, &File> = others.into_iter().map(|file| (file.name.as_str(), file)).collect();

    while let Some(file) = open.pop() {
        let modules = module_paths(file, is_root(file));
        open.extend(modules.iter().filter_map(|path| unreached.remove(path.as_str())));
    }
    unreached.into_keys().collect()
}

/// Whether the manifest of its package names a file, or Cargo finds it by its path.
fn is_crate_root(file: &File) -> bool {
    let package = file.package();
    let Some(manifest) = manifests().iter().find(|manifest| manifest.folder() == package) else { return false };
    let path = &file.name[package.len() + 1..];

    let is_discovered = match path.split('/').collect::<Vec<_>>()[..] {
        ["build.rs"] | ["src", "lib.rs" | "main.rs"] | ["src", "bin", _] => true,
        [folder, _] | [folder, _, "main.rs"] if matches!(folder, "benches" | "examples" | "tests") => {
            !manifest.text.contains(&format!("auto{folder} = false"))
        }
        _ => false,
    };
    is_discovered || manifest.text.contains(&format!("path = \"{path}\""))
}

/// The paths at which the compiler looks for the modules that a file declares.
fn module_paths(file: &File, is_root: bool) -> Vec<String> {
    let owns_its_folder = is_root || file.name.ends_with("/mod.rs");
    let folder = if owns_its_folder { file.folder() } else { file.name.trim_end_matches(".rs") };

    let mut paths = Vec::new();
    let mut path_attribute = None;
    for line in file.text.lines() {
        if let Some(rest) = line.strip_prefix("#[path = \"") {
            path_attribute = rest.strip_suffix("\"]");
        } else if let Some(module) = declared_module(line) {
            match path_attribute.take() {
                Some(path) => paths.push(joined(file.folder(), path)),
                None => paths.extend([format!("{folder}/{module}.rs"), format!("{folder}/{module}/mod.rs")]),
            }
        }
    }
    paths
}

/// The name in a line such as `pub mod name;`.
fn declared_module(line: &str) -> Option<&str> {
    let (visibility, rest) = line.split_once("mod ")?;
    let (name, _) = rest.split_once(';')?;
    (visibility.is_empty() || visibility.starts_with("pub")).then(|| name.trim_start_matches("r#"))
}

fn joined(folder: &str, relative: &str) -> String {
    let mut parts: Vec<&str> = folder.split('/').collect();
    for part in relative.split('/') {
        if part == ".." {
            parts.pop();
        } else {
            parts.push(part);
        }
    }
    parts.join("/")
}
