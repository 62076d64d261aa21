//! House rules that a program can check, in all folders of the project.

mod circles;
mod counts;
mod dependencies;
mod files;
mod items;
mod left_out;
mod levels;
mod machine;
mod methods;
mod modules;
mod sources;
mod tokens;
mod unused;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// A file of the project.
struct File {
    /// Its path from the project's root, with `/`.
    name: String,
    text: String,
}

impl File {
    /// The folder of the package that it belongs to.
    fn package(&self) -> &'static str {
        let folders = manifests().iter().map(File::folder);
        let around = folders.filter(|folder| self.name.strip_prefix(folder).is_some_and(|rest| rest.starts_with('/')));
        around.max_by_key(|folder| folder.len()).unwrap_or("")
    }

    fn folder(&self) -> &str {
        self.name.rsplit_once('/').map_or("", |(folder, _)| folder)
    }

    /// Its path within its package's `src`; `None` for tests, examples and benchmarks.
    fn module_file(&self) -> Option<&str> {
        let path = self.name.strip_prefix(self.package())?.strip_prefix("/src/")?;
        let is_test =
            |part: &str| matches!(part.trim_end_matches(".rs"), "tests" | "testing") || part.ends_with("_tests.rs");
        (!path.split('/').any(is_test)).then_some(path)
    }

    /// Its lines before the module of tests, with empty ones in place of comments.
    fn code(&self) -> String {
        let tests = self
            .text
            .match_indices("#[cfg(test)]\nmod ")
            .find(|(at, _)| self.text[*at..].lines().nth(1).is_some_and(|line| line.ends_with('{')));
        let lines = self.text[..tests.map_or(self.text.len(), |(at, _)| at)].lines();
        lines.map(|line| if line.trim_start().starts_with("//") { "" } else { line }).collect::<Vec<_>>().join("\n")
    }
}

/// All Rust files.
fn sources() -> &'static [File] {
    static ALL: LazyLock<Vec<File>> = LazyLock::new(|| files_named(|name| name.ends_with(".rs")));
    &ALL
}

/// The manifests of all packages.
fn manifests() -> &'static [File] {
    static ALL: LazyLock<Vec<File>> = LazyLock::new(|| files_named(|name| name.ends_with("/Cargo.toml")));
    &ALL
}

#[expect(clippy::disallowed_methods, reason = "the sources are what is tested")]
fn files_named(is_wanted: fn(&str) -> bool) -> Vec<File> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let file = |path: PathBuf| {
        let name = path.strip_prefix(&root).unwrap().to_string_lossy().replace('\\', "/");
        is_wanted(&name).then(|| File { name, text: fs::read_to_string(&path).unwrap() })
    };
    paths_in(&root).into_iter().filter_map(file).collect()
}

/// The files below a folder, without hidden ones and those of builds and runs.
fn paths_in(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.unwrap().path()).collect();
    paths.retain(|path| {
        let name = path.file_name().unwrap().to_string_lossy();
        !name.starts_with('.')
            && !["target", "out", "node_modules"].contains(&&*name)
            && !path.join("CACHEDIR.TAG").exists()
    });
    paths.sort();
    paths.into_iter().flat_map(|path| if path.is_dir() { paths_in(&path) } else { vec![path] }).collect()
}

fn contains_word(text: &str, word: &str) -> bool {
    let part = |c: char| c.is_alphanumeric() || c == '_';
    text.match_indices(word).any(|(at, _)| !text[..at].ends_with(part) && !text[at + word.len()..].starts_with(part))
}

#[track_caller]
fn assert_none(found: &[String]) {
    assert!(found.is_empty(), "{} findings:\n{}", found.len(), found.join("\n"));
}
