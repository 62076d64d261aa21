//! The files that a path or a pattern on the command line stands for.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/cli-runtime/pkg/resource/{builder,visitor}.go (`expandIfFilePattern`,
//! `ExpandPathsToFileVisitors`); Go path/filepath (`Glob`, `Match`).

use container_data::pattern::fits;

use super::Files;
use super::errors::Failure;

/// Endings of the manifests in a folder.
const ENDINGS: [&str; 3] = [".json", ".yaml", ".yml"];

/// The manifests that `path` names: a file, those of a folder, or those that match a pattern.
pub(crate) fn manifests(files: &dyn Files, path: &str, recursive: bool) -> Result<Vec<String>, Failure> {
    let mut found = Vec::new();
    for path in expanded(files, path)? {
        match files.list(&path) {
            Some(_) => walk(files, path.trim_end_matches('/'), recursive, &mut found),
            None => found.push(path),
        }
    }
    match found.is_empty() {
        true => {
            let text = format!("error reading [{path}]: recognized file extensions are [{}]", ENDINGS.join(" "));
            Err(Failure::Message(text))
        }
        false => Ok(found),
    }
}

/// Collects a folder's manifests in the order of the names; folders below take their place in it.
fn walk(files: &dyn Files, folder: &str, recursive: bool, found: &mut Vec<String>) {
    let names = files.list(folder).unwrap_or_default();
    let mut entries: Vec<(String, bool)> = names.into_iter().map(|name| (name, false)).collect();
    if recursive {
        entries.extend(files.folders(folder).into_iter().map(|name| (name, true)));
    }
    entries.sort();
    for (name, is_folder) in entries {
        let path = format!("{folder}/{name}");
        // Go's `filepath.Walk` does not follow a link to a folder.
        let is_folder = is_folder && !files.is_link(&path);
        if is_folder && files.list(&path).is_some() {
            walk(files, &path, recursive, found);
        } else if is_folder {
            // Reading it gives the reason for which it cannot be listed.
            found.push(path);
        } else if ENDINGS.iter().any(|ending| name.ends_with(ending)) {
            found.push(path);
        }
    }
}

/// The path itself, or what matches it if there is no such file and it is a pattern.
fn expanded(files: &dyn Files, path: &str) -> Result<Vec<String>, Failure> {
    let exists = || files.list(path).is_some() || files.read(path) != Err(super::MISSING.to_string());
    if !path.contains(['*', '?', '[']) || exists() {
        return Ok(vec![path.into()]);
    }
    let (root, relative) = if path.starts_with('/') { ("/", path.trim_start_matches('/')) } else { ("", path) };
    let mut found = vec![root.to_string()];
    let parts: Vec<&str> = relative.split('/').collect();
    for (i, part) in parts.iter().enumerate() {
        let last = i + 1 == parts.len();
        let mut next = Vec::new();
        for folder in &found {
            let place = if folder.is_empty() { "." } else { folder };
            let mut names = files.folders(place);
            names.extend(if last { files.list(place).unwrap_or_default() } else { Vec::new() });
            names.extend([".", ".."].map(str::to_string).into_iter().filter(|name| name == part));
            names.sort();
            let separator = if folder.is_empty() || folder.ends_with('/') { "" } else { "/" };
            next.extend(names.iter().filter(|name| fits(part, name)).map(|name| format!("{folder}{separator}{name}")));
        }
        found = next;
    }
    match found.is_empty() {
        true => Err(Failure::message(format!("the path \"{path}\" does not exist"))),
        false => Ok(found),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::fake_server::TestFiles;

    fn found(path: &str, recursive: bool) -> Result<Vec<String>, String> {
        let names = ["app/b.yaml", "app/a.json", "app/notes.txt", "app/below/c.yml", "app/zone/d.yaml", "top.yaml"];
        let files = TestFiles(names.iter().map(|name| (name.to_string(), String::new())).collect());
        manifests(&files, path, recursive).map_err(|failure| failure.text())
    }

    #[test]
    fn folders_are_read_in_the_order_of_their_entries() {
        assert_eq!(found("app", false).expect("files"), ["app/a.json", "app/b.yaml"]);
        let all = ["app/a.json", "app/b.yaml", "app/below/c.yml", "app/zone/d.yaml"];
        assert_eq!(found("app/", true).expect("files"), all);
        assert_eq!(found("top.yaml", false).expect("files"), ["top.yaml"]);
    }

    #[test]
    fn patterns_are_expanded() {
        assert_eq!(found("app/*.yaml", false).expect("files"), ["app/b.yaml"]);
        assert_eq!(found("*/*/[a-c].y?l", false).expect("files"), ["app/below/c.yml"]);
        assert_eq!(found("*.md", false), Err("the path \"*.md\" does not exist".into()));
    }
}
