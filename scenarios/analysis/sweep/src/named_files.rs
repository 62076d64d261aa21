//! The files that a script or a page names: modules, manifests, and the folders that its commands read.
//!
//! They are found in the text, without a run. A name with `*` or `${…}` stands for all that fit; names that a script
//! composes in other ways are missing.

use std::collections::BTreeSet;
use std::path::Path;

use host_files::Entry;
use simulation::files::{Folder, Refusal, UserFiles};

/// What stands before the name of a file or a folder. Other words may be names of folders by chance.
const LEADS: [&str; 11] = [
    " -f",
    " -k",
    "--filename",
    "--kustomize",
    "--from-file",
    "apply(",
    "from:",
    "import ",
    "cp ",
    "cd ",
    "kustomize ",
];
/// What ends a name that has blanks in it.
const ENDS: [char; 5] = ['"', '\'', '`', '\\', '\n'];
/// Maximum number of files that are taken from folders.
const MAX_FILES: usize = 10_000;
/// Names of a kustomization, whose paths begin in its own folder.
const KUSTOMIZATIONS: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

/// Their paths within `folder`, the one of the script.
pub fn named_files(folder: &Path, text: &str) -> BTreeSet<String> {
    Named::in_text(&UserFiles::real().folder(folder), text).files
}

/// What a text names, and what the modules, shell scripts and kustomizations among that name.
#[derive(Default)]
pub(crate) struct Named {
    pub files: BTreeSet<String>,
    /// The text and those of the modules and shell scripts.
    pub texts: Vec<String>,
}

impl Named {
    pub fn in_text(folder: &Folder, text: &str) -> Named {
        let mut all = Named::default();
        let mut open = vec![(None, text.to_owned())];
        while let Some((kustomization, text)) = open.pop() {
            let mut named = BTreeSet::new();
            match kustomization {
                Some(name) => add_of_kustomization(folder, name, &text, &mut named),
                None => {
                    add_of_script(folder, &text, &mut named);
                    all.texts.push(text);
                }
            }
            for name in named.into_iter().filter(|name| all.files.insert(name.clone())) {
                let is_kustomization = KUSTOMIZATIONS.contains(&name.rsplit('/').next().unwrap_or(&name));
                if is_kustomization || name.ends_with(".rhai") || name.ends_with(".sh") {
                    open.extend(folder.read(&name).map(|text| (is_kustomization.then_some(name), text)));
                }
            }
        }
        all
    }
}

fn add_of_script(folder: &Folder, text: &str, found: &mut BTreeSet<String>) {
    for word in words(text) {
        add(folder, word, word.ends_with('/'), found);
    }
    for path in paths(text) {
        add(folder, path, true, found);
        add(folder, &format!("{path}.rhai"), false, found);
    }
    for pattern in patterns(text) {
        add_matching(folder, "", &pattern, found);
    }
}

fn add_of_kustomization(folder: &Folder, name: String, text: &str, found: &mut BTreeSet<String>) {
    for word in text.split(|letter: char| letter.is_whitespace() || "\"'=,[]".contains(letter)) {
        let mut parts: Vec<&str> = name.split('/').collect();
        parts.pop();
        let is_inside = word.split('/').filter(|part| !matches!(*part, "" | ".")).all(|part| match part {
            ".." => parts.pop().is_some(),
            part => {
                parts.push(part);
                true
            }
        });
        if is_inside && !word.is_empty() {
            add(folder, &parts.join("/"), true, found);
        }
    }
}

fn is_in_name(letter: char) -> bool {
    letter.is_alphanumeric() || "_-./+@".contains(letter)
}

/// The words and the quoted texts that could be names of files.
fn words(text: &str) -> BTreeSet<&str> {
    let is_name =
        |word: &&str| (2..256).contains(&word.len()) && !word.starts_with(['/', '-']) && !word.starts_with("..");
    let words = text.split(|letter: char| !is_in_name(letter)).chain(text.split(ENDS));
    words.map(|word| word.trim_start_matches("./")).filter(is_name).collect()
}

/// What follows one of the [`LEADS`], up to the next blank and up to the next quote.
fn paths(text: &str) -> BTreeSet<&str> {
    let rests = LEADS.iter().flat_map(|lead| text.split(lead).skip(1));
    let rests = rests.filter_map(|rest| rest.trim_start_matches([' ', '=', '"', '\'', '`', '\\']).split(ENDS).next());
    rests.flat_map(|rest| [rest, rest.split(' ').next().unwrap_or_default()]).filter(|path| !path.is_empty()).collect()
}

/// The words with `*` or a variable, which becomes a `*`, that have a folder or an ending.
fn patterns(text: &str) -> BTreeSet<String> {
    let mut pieces = text.split('$');
    let mut starred = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let after_braces = piece.strip_prefix('{').and_then(|inner| Some(inner.split_once('}')?.1));
        starred.push('*');
        starred.push_str(
            after_braces.unwrap_or_else(|| piece.trim_start_matches(|c: char| c.is_alphanumeric() || c == '_')),
        );
    }
    let words =
        starred.split(|letter: char| !is_in_name(letter) && letter != '*').map(|it| it.trim_start_matches("./"));
    let is_pattern =
        |word: &&str| word.contains('*') && word.contains(['.', '/']) && word.contains(char::is_alphanumeric);
    words.filter(is_pattern).map(str::to_owned).collect()
}

/// Adds the files below `within`, which is empty or ends with `/`, that fit a pattern.
fn add_matching(folder: &Folder, within: &str, pattern: &str, found: &mut BTreeSet<String>) {
    let (first, rest) = pattern.split_once('/').map_or((pattern, None), |(first, rest)| (first, Some(rest)));
    for name in names_in(folder, within).into_iter().filter(|name| fits(first, name)) {
        match rest {
            None | Some("") => add(folder, &format!("{within}{name}"), rest.is_some(), found),
            Some(rest) => add_matching(folder, &format!("{within}{name}/"), rest, found),
        }
    }
}

fn fits(pattern: &str, name: &str) -> bool {
    let Some((start, others)) = pattern.split_once('*') else { return pattern == name };
    let (middle, end) = others.rsplit_once('*').unwrap_or(("", others));
    let between = name.strip_prefix(start).and_then(|rest| rest.strip_suffix(end));
    between.and_then(|rest| middle.split('*').try_fold(rest, |rest, part| Some(rest.split_once(part)?.1))).is_some()
}

/// The names in a folder that are neither hidden nor wavetank's own; none for the output of a run, which changes with
/// each one.
fn names_in(folder: &Folder, path: &str) -> Vec<String> {
    let listed = folder.list(Path::new(path)).unwrap_or_default().into_iter();
    let names = listed.filter(|it| it.entry != Err(Refusal::Circle)).filter_map(|it| it.name.into_string().ok());
    let names: Vec<String> = names.filter(|name| !name.starts_with('.')).collect();
    let is_output = names.iter().any(|name| name.starts_with("wavetank-") && name.ends_with(".json"));
    let is_taken = |name: &String| (!is_output || matches!(path, "" | ".")) && !name.starts_with("wavetank-");
    names.into_iter().filter(is_taken).collect()
}

/// Adds a file, or if `is_path` the files of a folder.
pub(crate) fn add(folder: &Folder, name: &str, is_path: bool, found: &mut BTreeSet<String>) {
    let name = name.trim_start_matches("./").trim_end_matches('/');
    match folder.locate(Path::new(name)) {
        Ok((_, Entry::File { .. })) => return found.extend([name.to_owned()]),
        Ok(_) if is_path => {}
        _ => return,
    }
    for entry in names_in(folder, name) {
        let is_manifest = [".yaml", ".yml", ".json"].iter().any(|ending| entry.ends_with(ending));
        match name {
            _ if found.len() >= MAX_FILES => return,
            // The script's own folder has its output, too.
            "" | "." if is_manifest => add(folder, &entry, false, found),
            "" | "." => {}
            _ => add(folder, &format!("{name}/{entry}"), true, found),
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
        let empty =
            ["all/deep/b.yaml", "all/c.yaml", "my web.yaml", "out/a.txt", "run/wavetank-run.json", "CPU (web).csv"];
        let texts = [
            ("lib/a.rhai", "apply(\"all/c.yaml\")"),
            ("on/kustomization.yaml", "resources: [../all/deep]"),
            (".env", ""),
        ];
        for (name, text) in empty.map(|name| (name, "")).into_iter().chain(texts) {
            fs::create_dir_all(folder.path().join(name).parent().unwrap()).unwrap();
            fs::write(folder.path().join(name), text).unwrap();
        }
        for (text, names) in [
            ("import \"lib/a\" as a; kubectl(\"get pods . ./ .. /etc\");", "all/c.yaml, lib/a.rhai"),
            ("kubectl(\"apply -R -f all --wait\");", "all/c.yaml, all/deep/b.yaml"),
            ("apply(\"./all/deep\");", "all/deep/b.yaml"),
            ("$ kubectl create configmap a --from-file=all/deep/", "all/deep/b.yaml"),
            ("kubectl(\"apply -f \\\"my web.yaml\\\"\");", "my web.yaml"),
            ("demand(\"pod/a\", #{ cpu: #{ file: \"CPU (web).csv\" } });", "CPU (web).csv"),
            ("kubectl(\"apply -f .\");", "my web.yaml"),
            ("for n in 0..3 { apply(`all/c${n}.yaml`) }", "all/c.yaml"),
            ("shell(\"for f in */deep/*; do cat $f; done; . .env\");", ".env, all/deep/b.yaml"),
            ("kubectl(\"apply -k on\");", "all/deep/b.yaml, on/kustomization.yaml"),
            ("note(\"out\"); note(\"timed out\"); kubectl(\"apply -f run -f ../all\");", ""),
        ] {
            assert_eq!(Vec::from_iter(named_files(folder.path(), text)).join(", "), names, "{text}");
        }
    }
}
