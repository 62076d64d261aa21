//! House rules for the sources that a program can check: wording and width of comments, names of test files, unused
//! dependencies, length of files.

use std::fs;
use std::path::{Path, PathBuf};

/// Folders that follow the rules.
const COVERED: &[&str] = &[
    "engine/addons",
    "engine/apiserver",
    "engine/certificates",
    "engine/container",
    "engine/container-data",
    "engine/controllers",
    "engine/etcd",
    "engine/go",
    "engine/kernel",
    "engine/kubelet",
    "engine/manifests",
    "engine/objects",
    "engine/protocol",
    "engine/scheduler",
    "engine/src",
    "reports",
    "scenarios/etcdctl",
    "scenarios/import",
    "scenarios/kubectl",
    "scenarios/page",
    "scenarios/shell",
    "scenarios/src/artifacts",
    "scenarios/src/explore",
    "scenarios/src/resilience",
    "scenarios/src/script",
    "scenarios/src/series",
    "scenarios/src/session",
    "scenarios/src/snapshot",
    "scenarios/src/spec",
    "scenarios/src/swarm",
    "scenarios/src/sweep",
    "tests",
];

/// Words that hide what a component does, with plainer ones. Quoted words and code in backticks are exempt.
const BANNED: &[(&str, &str)] = &[
    ("anybody", "the component or client that is meant"),
    ("everybody", "all members, clients, …"),
    ("hears", "receives, gets"),
    ("luck", "random stream, random numbers"),
    ("nobody", "no client, no component, nothing"),
    ("somebody", "the component or client that is meant"),
    ("told", "sent, reported, notified"),
    ("whoever", "the component or client that is meant"),
];

const MAX_WIDTH: usize = 120;
const MAX_LINES: usize = 700;

#[test]
fn sources_follow_the_house_rules() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let mut found = Vec::new();
    for folder in COVERED {
        for path in files(&root.join(folder)) {
            let name = path.strip_prefix(&root).unwrap_or(&path).display().to_string();
            match path.extension().and_then(|extension| extension.to_str()) {
                Some("rs") => check_source(&name, &read(&path), &mut found),
                _ if path.ends_with("Cargo.toml") => check_dependencies(&name, &path, &mut found),
                _ => {}
            }
        }
    }
    assert!(found.is_empty(), "{} findings:\n{}", found.len(), found.join("\n"));
}

fn check_source(name: &str, text: &str, found: &mut Vec<String>) {
    let mut test_only = false;
    for (number, line) in (1..).zip(text.lines()) {
        let code = line.trim_start();
        let comment = comment(line);
        for (word, plain) in BANNED.iter().filter(|(word, _)| contains_word(&comment.to_lowercase(), word)) {
            found.push(format!("{name}:{number}: \"{word}\" in a comment; write: {plain}"));
        }
        let width = line.chars().count();
        if code.starts_with("//") && width > MAX_WIDTH {
            found.push(format!("{name}:{number}: a comment of {width} columns; wrap it at {MAX_WIDTH}"));
        }
        let module = code.strip_prefix("mod ").and_then(|rest| rest.strip_suffix(';'));
        if let Some(module) = module.filter(|module| test_only && !module.contains("test")) {
            found.push(format!("{name}:{number}: tests in {module}.rs; name the file {module}_tests.rs"));
        }
        test_only = code == "#[cfg(test)]" || test_only && code.starts_with("#[");
    }
    let lines = text.lines().count();
    if lines > MAX_LINES {
        found.push(format!("{name}:{lines}: more than {MAX_LINES} lines; split the file by subject"));
    }
}

/// A dependency counts as used if its name is a word in some source of the crate.
fn check_dependencies(name: &str, manifest: &Path, found: &mut Vec<String>) {
    let folder = manifest.parent().unwrap_or(manifest);
    let sources: Vec<String> =
        files(folder).iter().filter(|path| belongs_to(path, folder)).map(|path| read(path)).collect();
    let mut in_dependencies = false;
    for (number, line) in (1..).zip(read(manifest).lines()) {
        if line.starts_with('[') {
            in_dependencies = line.ends_with("dependencies]") && !line.starts_with("[workspace");
        }
        let Some((key, _)) =
            line.split_once(['.', ' ', '=']).filter(|(key, _)| in_dependencies && !key.starts_with('#'))
        else {
            continue;
        };
        let uses = |line: &str| !line.trim_start().starts_with("//") && contains_word(line, &key.replace('-', "_"));
        if !sources.iter().any(|source| source.lines().any(uses)) {
            found.push(format!("{name}:{number}: no source uses the dependency {key}; remove it"));
        }
    }
}

/// Whether `path` is a Rust source of the crate in `folder`, not of a crate in a folder below.
fn belongs_to(path: &Path, folder: &Path) -> bool {
    let crate_of = path.ancestors().skip(1).find(|parent| parent.join("Cargo.toml").exists());
    path.extension().is_some_and(|extension| extension == "rs") && crate_of == Some(folder)
}

/// The comment in a line, without quoted text and code in backticks.
fn comment(line: &str) -> String {
    let outside_text = |at: &usize| line[..*at].matches('"').count().is_multiple_of(2);
    let start = line.match_indices("//").map(|(at, _)| at).find(outside_text);
    let comment = start.map_or("", |at| &line[at..]);
    comment.split(['`', '"']).step_by(2).collect::<Vec<_>>().join(" ")
}

fn contains_word(text: &str, word: &str) -> bool {
    let part = |c: char| c.is_alphanumeric() || c == '_';
    text.match_indices(word).any(|(at, _)| !text[..at].ends_with(part) && !text[at + word.len()..].starts_with(part))
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.expect("a readable folder").path()).collect();
    paths.sort();
    paths.into_iter().flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

#[expect(clippy::disallowed_methods, reason = "the sources are what is tested")]
fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}
