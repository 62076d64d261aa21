//! The files that a script needs in another place: in the ConfigMap of a sweep, in the folder of `explore`.
//!
//! Links are replaced by their targets, and saved clusters lose the values of their Secrets.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::{Path, PathBuf};

use host_files::Entry;
use import::{Dump, DumpError, SecretValues, may_have_objects};
use script::Script;
use simulation::files::{Folder, Refusal, UserFiles};
use simulation::session::workstation::{URLS, saved_as, saved_pages};

use crate::named_files::{Named, add};

/// The files that a script names, as they may be passed on.
#[derive(Clone, Debug, Default)]
pub struct Copies {
    /// The script's folder, or the one above in which the terminal of a page starts.
    pub folder: PathBuf,
    /// By their paths in that folder.
    pub files: BTreeMap<String, Copied>,
    /// Files that cannot be copied.
    pub problems: Vec<CopyError>,
}

/// The copy of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Copied {
    pub content: Vec<u8>,
    pub executable: bool,
    pub secrets: Secrets,
}

/// What has become of the values of Secrets in a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Secrets {
    None,
    /// It is a saved cluster.
    Removed,
    /// It is a manifest, which the script applies with its values.
    Kept,
}

/// A file that cannot be copied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CopyError {
    pub name: String,
    pub why: Refusal,
}

impl fmt::Display for CopyError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "cannot copy {}: {}", self.name, self.why)
    }
}

impl std::error::Error for CopyError {}

/// Limit on a file that is read. [bytes]
const LARGEST: u64 = import::MAX_BYTES;

impl Copies {
    /// The files that a script names, and those that `more` names, such as the values of its settings.
    pub fn of(script: &Script, more: &[&str]) -> Copies {
        let files = UserFiles::real().of_script(&script.folder, script.is_page());
        let (own, start) = (files.resolved(&script.folder), script::page::start_folder(&files, script));
        let below = own.strip_prefix(&start).unwrap_or(Path::new(""));
        let above = below.iter().fold(script.folder.clone(), |folder, _| folder.join(".."));
        let mut copies = Copies { folder: above, ..Copies::default() };
        let text = [&[script.text.as_str()], more].concat().join("\n");
        // Statements of a page read from its own folder, its commands from where the terminal starts.
        let mut places = vec![(files.folder(&start), String::new())];
        places.extend((own != start).then(|| (files.folder(&own), format!("{}/", below.display()))));
        for (folder, prefix) in places {
            let named = Named::in_text(&folder, &text);
            let texts = named.texts.join("\n");
            copies.add_named(&folder, &prefix, named.files, &texts);
            copies.add_saved_pages(&files, &script.folder, &texts);
        }
        copies
    }

    /// The names of the files whose Secrets are so.
    pub fn with(&self, secrets: Secrets) -> Vec<&str> {
        self.files.iter().filter(|(_, file)| file.secrets == secrets).map(|(name, _)| name.as_str()).collect()
    }

    fn add_named(&mut self, folder: &Folder, prefix: &str, mut names: BTreeSet<String>, text: &str) {
        let (sources, is_computed) = sources(text);
        let mut saved = BTreeSet::new();
        for source in &sources {
            add(folder, source, true, &mut saved);
            // In the script's own folder, `add` takes only manifests.
            let all = folder.below(Path::new(source), &|name| name.starts_with('.') || name == "out");
            saved.extend(
                all.into_iter().filter(|(_, it)| it.is_ok()).map(|(name, _)| name.trim_start_matches("./").into()),
            );
        }
        // A path that is computed may be any folder that a text in quotes or a setting names.
        for path in text.split(['"', '\n']).filter(|path| is_computed && !matches!(*path, "" | "." | "./" | "out")) {
            if matches!(folder.locate(Path::new(path)), Ok((_, Entry::Folder))) && !is_applied(text, path) {
                add(folder, path, true, &mut saved);
            }
        }
        names.extend(saved.iter().cloned());
        let (mut values, mut dumps) = (SecretValues::default(), Vec::new());
        for name in names {
            // A log in the folder of a saved cluster is not read, and may have values, too.
            let is_named = text.contains(name.strip_suffix(".rhai").unwrap_or(&name));
            let is_only_saved = saved.contains(&name) && (sources.contains(&name.as_str()) || !is_named);
            if is_only_saved && !sources.contains(&name.as_str()) && (!may_have_objects(&name) || name.contains("/.")) {
                continue;
            }
            let may_be_saved = saved.contains(&name) || is_computed && !is_applied(text, &name);
            match read(folder, &name, may_be_saved, is_only_saved) {
                Ok((_, None)) if is_only_saved => {}
                Ok((file, dump)) => {
                    let name = format!("{prefix}{name}");
                    dump.iter().for_each(|dump| dump.collect(&mut values));
                    dumps.extend(dump.map(|dump| (name.clone(), dump)));
                    self.files.entry(name).or_insert(file);
                }
                Err(why) => self.problems.push(CopyError { name, why }),
            }
        }
        for (name, dump) in dumps {
            let had_values = dump.has_secrets();
            let Some(file) = self.files.remove(&name) else { continue };
            match dump.without(&values) {
                Ok(content) => {
                    let secrets = if had_values { Secrets::Removed } else { Secrets::None };
                    self.files.insert(name, Copied { content: content.unwrap_or(file.content), secrets, ..file });
                }
                Err(why) => self.problems.push(CopyError { name, why: Refusal::Damaged(why) }),
            }
        }
    }

    /// Adds the saved pages of the URLs in a text.
    fn add_saved_pages(&mut self, files: &UserFiles, folder: &Path, text: &str) {
        let urls =
            text.split(|c: char| c.is_whitespace() || "\"'`\\()<>|;".contains(c)).filter(|it| it.contains("://"));
        let places: BTreeSet<PathBuf> = urls.filter_map(saved_as).collect();
        let folders = if places.is_empty() { Vec::new() } else { saved_pages(files, folder) };
        for place in places.into_iter().flat_map(|place| [place.join("index.html"), place]) {
            let content = folders.iter().find_map(|folder| files.folder(folder).file(&place, LARGEST).ok());
            let file = content.map(|content| Copied { content, executable: false, secrets: Secrets::None });
            self.files.extend(file.map(|file| (format!("{URLS}/{}", place.display()), file)));
        }
    }
}

/// A file, and its objects if it is of a saved cluster: by its place in the script, or as a cluster has stored its
/// Secrets. `must_parse` if a run needs its objects.
fn read(folder: &Folder, name: &str, may_be_saved: bool, must_parse: bool) -> Result<(Copied, Option<Dump>), Refusal> {
    let content = folder.file(Path::new(name), LARGEST)?;
    let executable = matches!(folder.locate(Path::new(name)), Ok((_, Entry::File { executable: true, .. })));
    let is_code = name.ends_with(".rhai") || name.ends_with(".sh") || !may_have_objects(name);
    let dump: Result<Option<Dump>, DumpError> =
        if is_code && !must_parse { Ok(None) } else { Dump::read(name, &content).map(Some) };
    let dump = match dump {
        Ok(dump) => dump.filter(Dump::is_read),
        Err(why) if must_parse || looks_saved(&content) => return Err(Refusal::Damaged(why)),
        // A template, or a manifest with an error that the script is about.
        Err(_) => None,
    };
    let secrets = if dump.as_ref().is_some_and(Dump::has_secrets) { Secrets::Kept } else { Secrets::None };
    Ok((Copied { content, executable, secrets }, dump.filter(|dump| may_be_saved || dump.has_stored_secrets())))
}

/// Whether a file that cannot be parsed may have a Secret of a cluster.
fn looks_saved(content: &[u8]) -> bool {
    let text = String::from_utf8_lossy(content);
    text.contains("Secret") && ["uid:", "\"uid\""].iter().any(|field| text.contains(field))
}

/// Whether a text gives a file to kubectl as a manifest.
fn is_applied(text: &str, name: &str) -> bool {
    let is_lead = |before: &str| [" -f", " -k", "--filename", "apply("].iter().any(|lead| before.ends_with(lead));
    let mut paths = Path::new(name).ancestors().filter_map(Path::to_str).filter(|path| !path.is_empty());
    paths.any(|path| {
        text.match_indices(path).any(|(at, _)| is_lead(text[..at].trim_end_matches([' ', '=', '"', '.', '/'])))
    })
}

/// The paths after `from:` in the description of a cluster, and whether one is computed instead.
fn sources(text: &str) -> (Vec<&str>, bool) {
    let (mut paths, mut is_computed) = (Vec::new(), false);
    for (at, key) in text.match_indices("from") {
        let before = text[..at].trim_end_matches('"');
        let Some(value) = text[at + key.len()..].trim_start_matches(['"', ' ']).strip_prefix(':') else { continue };
        let call =
            before.rfind("chart(").filter(|chart| before.rfind("cluster").is_none_or(|cluster| cluster < *chart));
        if before.ends_with(|c: char| c.is_alphanumeric() || c == '_') || before.ends_with("- ") || call.is_some() {
            continue;
        }
        let value = value.trim_start();
        let value = match value.strip_prefix('[') {
            Some(list) => list.split(']').next(),
            None => value.split([',', '}', '\n']).next(),
        };
        let pieces: Vec<&str> = value.unwrap_or_default().trim_end_matches("-->").split(['"', '`']).collect();
        paths.extend(pieces.iter().skip(1).step_by(2).map(|path| path.trim_start_matches("./")));
        let is_between = |piece: &&str| piece.chars().all(|c| c.is_whitespace() || c == ',');
        is_computed |= !pieces.iter().step_by(2).all(is_between) || pieces.iter().any(|piece| piece.contains('$'));
    }
    paths.retain(|path| !path.is_empty());
    (paths, is_computed && text.contains("cluster"))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_saved_cluster_is_recognised_however_the_script_names_it() {
        let folder = tempfile::tempdir().unwrap();
        let secret = |more: &str| {
            format!("apiVersion: v1\nkind: Secret\nmetadata: {{name: a{more}}}\nstringData: {{k: tulip}}\n")
        };
        fs::create_dir(folder.path().join("dump")).unwrap();
        for (name, text) in [
            ("own.yaml", secret("")),
            ("stored.yaml", secret(", uid: u")),
            ("dump/a.yaml", secret("")),
            ("dump/pod.log", "tulip".to_owned()),
            ("dump/notes.txt", "tulip".to_owned()),
            ("cut.json", "{\"apiVersion\": \"v1\", \"kind\": \"Secret\", \"uid\": \"tulip".to_owned()),
        ] {
            fs::write(folder.path().join(name), text).unwrap();
        }
        for (text, expected) in [
            ("cluster(#{ from: \"dump\" }); apply(\"own.yaml\");", "dump/a.yaml Removed, own.yaml Kept"),
            ("cluster(#{\n from: [\"./own.yaml\", \"dump/\"] });", "dump/a.yaml Removed, own.yaml Removed"),
            ("let f = \"own.yaml\"; cluster(#{ from: f });", "own.yaml Removed"),
            (
                "cluster(#{ from: setting(\"d\", \"dump\") }); apply(\"own.yaml\");",
                "dump/a.yaml Removed, own.yaml Kept",
            ),
            ("let d = \"dump\"; cluster(#{ from: d });", "dump/a.yaml Removed"),
            ("cluster(); shell(\"cat stored.yaml cut.json\");", "stored.yaml Removed, cut.json refused"),
        ] {
            let script = Script { name: "a.rhai".into(), folder: folder.path().into(), text: text.into() };
            let copies = Copies::of(&script, &[]);
            let files = copies.files.iter().map(|(name, file)| format!("{name} {:?}", file.secrets));
            let found: Vec<String> =
                files.chain(copies.problems.iter().map(|it| format!("{} refused", it.name))).collect();
            assert_eq!(found.join(", "), expected, "{text}");
            for file in copies.files.values() {
                assert_eq!(String::from_utf8_lossy(&file.content).contains("tulip"), file.secrets == Secrets::Kept);
            }
        }
    }
}
