//! The files that a script or a page names: modules, manifests, and the folders that its commands read.
//!
//! They are found in the text, without a run, so names that a script composes are missing.

use std::collections::BTreeSet;
use std::path::Path;

use artifacts::files::{path_in, read_in};

/// What stands before the name of a file or a folder. Other words may be names of folders by chance.
const LEADS: [&str; 8] = [" -f", " -k", "--filename", "--kustomize", "--from-file", "apply(", "from:", "import "];
/// What ends a name that has blanks in it.
const ENDS: [char; 5] = ['"', '\'', '`', '\\', '\n'];
/// Maximum number of files that are taken from folders.
const MAX_FILES: usize = 10_000;

/// Their paths within `folder`, the one of the script.
pub fn named_files(folder: &Path, text: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let mut open = vec![text.to_owned()];
    while let Some(text) = open.pop() {
        let mut named = BTreeSet::new();
        for word in words(&text) {
            add(folder, word, word.ends_with('/'), &mut named);
        }
        for path in paths(&text) {
            add(folder, path, true, &mut named);
            add(folder, &format!("{path}.rhai"), false, &mut named);
        }
        for name in named {
            let names_others = name.ends_with(".rhai") || name.ends_with("kustomization.yaml");
            if found.insert(name.clone()) && names_others {
                open.extend(read_in(folder, &name));
            }
        }
    }
    found
}

/// The words and the quoted texts that could be names of files.
fn words(text: &str) -> BTreeSet<&str> {
    let words = text.split(|letter: char| !letter.is_alphanumeric() && !"_-./+@".contains(letter));
    let is_name = |word: &&str| (2..256).contains(&word.len()) && !word.starts_with(['/', '.', '-']);
    words.chain(text.split(ENDS)).map(|word| word.trim_start_matches("./")).filter(is_name).collect()
}

/// What follows one of the [`LEADS`], up to the next blank and up to the next quote.
fn paths(text: &str) -> BTreeSet<&str> {
    let rests = LEADS.iter().flat_map(|lead| text.split(lead).skip(1));
    let rests = rests.filter_map(|rest| rest.trim_start_matches([' ', '=', '"', '\'', '`', '\\']).split(ENDS).next());
    rests.flat_map(|rest| [rest, rest.split(' ').next().unwrap_or_default()]).filter(|path| !path.is_empty()).collect()
}

/// Adds a file, or if `is_path` the files of a folder.
fn add(folder: &Path, name: &str, is_path: bool, found: &mut BTreeSet<String>) {
    let name = name.trim_start_matches("./").trim_end_matches('/');
    let Ok(place) = path_in(folder, name) else { return };
    if place.is_file() {
        found.insert(name.to_owned());
    }
    let entries = is_path.then(|| std::fs::read_dir(&place)).into_iter().flatten().flatten().flatten();
    let entries: BTreeSet<String> = entries.filter_map(|entry| entry.file_name().into_string().ok()).collect();
    // The output of a run changes with each one.
    if entries.iter().any(|entry| entry.starts_with("wavetank-") && entry.ends_with(".json")) {
        return;
    }
    for entry in entries.iter().filter(|entry| !entry.starts_with('.')) {
        let is_manifest = [".yaml", ".yml", ".json"].iter().any(|ending| entry.ends_with(ending));
        match name {
            _ if found.len() >= MAX_FILES => return,
            // The script's own folder has its output, too.
            "" | "." if is_manifest => add(folder, entry, false, found),
            "" | "." => {}
            _ => add(folder, &format!("{name}/{entry}"), !place.join(entry).is_symlink(), found),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn modules_manifests_and_folders_are_found() {
        let folder = tempfile::tempdir().unwrap();
        let empty = ["all/deep/b.yaml", "all/c.yaml", "my web.yaml", "out/a.txt", "run/wavetank-run.json"];
        for (name, text) in empty.map(|name| (name, "")).into_iter().chain([("lib/a.rhai", "apply(\"all/c.yaml\")")]) {
            fs::create_dir_all(folder.path().join(name).parent().unwrap()).unwrap();
            fs::write(folder.path().join(name), text).unwrap();
        }
        for (text, names) in [
            ("import \"lib/a\" as a; kubectl(\"get pods . ./ .. /etc\");", "all/c.yaml, lib/a.rhai"),
            ("kubectl(\"apply -R -f all --wait\");", "all/c.yaml, all/deep/b.yaml"),
            ("apply(\"./all/deep\");", "all/deep/b.yaml"),
            ("$ kubectl create configmap a --from-file=all/deep/", "all/deep/b.yaml"),
            ("kubectl(\"apply -f \\\"my web.yaml\\\"\");", "my web.yaml"),
            ("kubectl(\"apply -f .\");", "my web.yaml"),
            ("note(\"out\"); note(\"timed out\"); kubectl(\"apply -f run -f ../all\");", ""),
        ] {
            assert_eq!(Vec::from_iter(named_files(folder.path(), text)).join(", "), names, "{text}");
        }
    }
}
