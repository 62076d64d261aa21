//! Each dependency is used, and none crosses the layers of ARCHITECTURE.md.

use std::collections::BTreeSet;

use super::{File, assert_none, contains_word, manifests, sources};

/// The package whose dependencies are all that it has.
const FEATURES: &str = "tests/features";

/// The package that compiles the unit tests of others.
const UNIT: &str = "tests/unit";

/// The package outside the workspace, which shares no build with the others.
const FUZZ: &str = "tests/fuzz";

/// Crates with sockets or threads.
const SOCKETS_AND_THREADS: &[&str] = &["https", "hyper", "rayon", "signal-hook", "tonic"];

/// Packages, and what they must not depend on, not even through other packages of ours.
const APART: &[(&str, &[&str])] = &[
    ("engine/addons", &["container"]),
    ("engine/apiserver", &["container"]),
    ("engine/controllers", &["container"]),
    ("engine/manifests", &["protocol"]),
    ("engine/protocol", &["container", "trace-file"]),
    ("engine/scheduler", &["container"]),
    ("reports", &["container", "wavetank-engine"]),
    ("scenarios/run/import", &["kubectl"]),
    ("scenarios/run/inputs", &["simulation", "wavetank-engine"]),
    ("scenarios/run/project", &["simulation"]),
    ("scenarios/run/change", &["verdict", "rhai"]),
    ("scenarios/run/cluster", SOCKETS_AND_THREADS),
    ("scenarios/run/cluster", &["book", "check"]),
    ("scenarios/run/script", SOCKETS_AND_THREADS),
    ("scenarios/serve/https", &["kubectl"]),
    ("scenarios/run/simulation", SOCKETS_AND_THREADS),
    ("scenarios/run/simulation", &["rhai"]),
    ("scenarios/analysis/swarm", &["rhai"]),
];

#[test]
fn every_dependency_is_used() {
    let mut found = Vec::new();
    for manifest in manifests().iter().filter(|manifest| ![FEATURES, UNIT].contains(&manifest.folder())) {
        let own = sources().iter().filter(|source| source.package() == manifest.folder());
        let lines: Vec<&str> =
            own.flat_map(|source| source.text.lines()).filter(|line| !line.trim_start().starts_with("//")).collect();
        let all = dependencies(manifest, "dependencies]");
        if !all.contains(&"features") && manifest.folder() != FUZZ {
            found.push(format!("{}: add the dev-dependency `features`; see {FEATURES}", manifest.name));
        }
        for name in all.into_iter().filter(|name| *name != "features") {
            let word = name.replace('-', "_");
            if !lines.iter().any(|line| contains_word(line, &word)) {
                found.push(format!("{}: no source uses the dependency {name}; remove it", manifest.name));
            }
        }
    }
    assert_none(&found);
}

#[test]
fn cargo_test_tests_every_package_once() {
    let (_, rest) = include_str!("../../../Cargo.toml").split_once("\ndefault-members = [").unwrap();
    let (default_members, _) = rest.split_once(']').unwrap();
    let unit = include_str!("../../unit/Cargo.toml");

    let mut found = Vec::new();
    for manifest in manifests().iter().filter(|manifest| manifest.folder() != FUZZ) {
        let folder = manifest.folder();
        let is_default = default_members.contains(&format!("\"{folder}\""));
        let is_in_unit = unit.contains(&format!("\"../../{folder}/src/lib.rs\""));
        if !is_default && !is_in_unit {
            found.push(format!("{folder}: name it in default-members or in {UNIT}"));
        }
        if is_default && is_in_unit && !manifest.text.contains("\ntest = false\n") {
            found.push(format!("{folder}: {UNIT} runs its unit tests, so its library needs `test = false`"));
        }
        if !is_default && sources().iter().any(|source| source.name.starts_with(&format!("{folder}/tests/"))) {
            found.push(format!("{folder}/tests: cargo test would not run these; move them into src"));
        }
    }
    assert_none(&found);
}

#[test]
fn layers_stay_apart() {
    assert!(
        all_below("scenarios/analysis/sweep").is_superset(&["rhai", "container"].into()),
        "the search finds nothing"
    );
    let mut found = Vec::new();
    for (package, banned) in APART {
        let below = all_below(package);
        let crossed = banned.iter().filter(|name| below.contains(**name));
        found.extend(crossed.map(|name| format!("{package} depends on {name}")));
    }
    assert_none(&found);
}

/// The dependencies of a package, and those of our own packages among them.
fn all_below(folder: &str) -> BTreeSet<&'static str> {
    let mut open = vec![manifests().iter().find(|manifest| manifest.folder() == folder).expect(folder)];
    let mut found = BTreeSet::new();
    while let Some(manifest) = open.pop() {
        for name in dependencies(manifest, "[dependencies]").into_iter().filter(|name| found.insert(*name)) {
            let line = format!("name = \"wavetank-{}\"", name.trim_start_matches("wavetank-"));
            open.extend(manifests().iter().find(|manifest| manifest.text.contains(&line)));
        }
    }
    found
}

/// The keys of the tables whose heading has this ending.
fn dependencies<'a>(manifest: &'a File, heading: &str) -> Vec<&'a str> {
    let mut inside = false;
    let keys = manifest.text.lines().filter_map(|line| {
        if line.starts_with('[') {
            inside = line.ends_with(heading);
            return None;
        }
        line.split_once(['.', ' ', '=']).map(|(key, _)| key).filter(|key| inside && !key.starts_with('#'))
    });
    keys.collect()
}
