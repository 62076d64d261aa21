//! A page or script with the files that it needs, without the author's disk.
//!
//! A site is public, so a file is taken only if the page names it or a folder above it, or a file that is taken does.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use host_files::{Entry, MemoryDisk};
use script::console::Source;
use script::page::start_folder;
use script::{Options, PAGE_HORIZON, Script};
use serde::{Deserialize, Serialize};
use simulation::files::UserFiles;

/// Maximum size of all files. [bytes]
const MAX_BYTES: u64 = 16 << 20;
/// Folders that hold what is made from others.
const SKIPPED: [&str; 4] = ["node_modules", "out", "site", "target"];

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bundle {
    name: String,
    text: String,
    /// The name of the folder in which the terminal starts, and the script's folder below it.
    root: String,
    folder: PathBuf,
    files: Vec<File>,
    profile: Option<String>,
    /// As text, since JavaScript has no such numbers.
    seed: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct File {
    path: String,
    /// In base64.
    content: String,
    executable: bool,
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum BundleError {
    #[error("the files that {0} names have more than {limit} MiB, which is the maximum for a live site", limit = MAX_BYTES >> 20)]
    TooLarge(String),
}

impl Bundle {
    /// `files` should be those of the script's run, which hide the Secrets of a saved cluster.
    pub fn of(files: &UserFiles, script: &Script, options: &Options) -> Result<Bundle, BundleError> {
        let start = start_folder(files, script);
        let (folder, own) = (files.folder(&start), files.resolved(&script.folder));
        let own = own.strip_prefix(&start).unwrap_or(Path::new("")).to_owned();
        let is_skipped = |name: &str| name.starts_with('.') || SKIPPED.contains(&name);
        let mut others = folder.below(Path::new(""), &is_skipped);
        others.retain(|(path, _)| !path.rsplit('/').next().is_some_and(is_skipped) && !script::is_page(path));
        let (mut named, mut taken, mut bytes) = (names_in(&script.text), Vec::new(), 0);
        let mut due = Vec::new();
        loop {
            // The files of one round may name those of the next.
            if due.is_empty() {
                due.extend(others.extract_if(.., |(path, _)| is_named(Path::new(path), &own, &named)));
            }
            let Some(next) = due.pop() else { break };
            let (path, Ok(Entry::File { bytes: size, executable })) = next else { continue };
            bytes += size;
            if bytes > MAX_BYTES {
                return Err(BundleError::TooLarge(script.name.clone()));
            }
            let Ok(content) = folder.file(Path::new(&path), MAX_BYTES) else { continue };
            if path.ends_with(".sh") || path.ends_with(".rhai") || path.ends_with("kustomization.yaml") {
                named.extend(names_in(&String::from_utf8_lossy(&content)));
            }
            taken.push(File { path, content: STANDARD.encode(content), executable });
        }
        taken.sort_by(|a, b| a.path.cmp(&b.path));
        Ok(Bundle {
            name: script.name.clone(),
            text: script.text.clone(),
            root: start.file_name().map_or_else(|| "lab".to_owned(), |name| name.to_string_lossy().into_owned()),
            folder: own,
            files: taken,
            profile: options.overrides.profile.clone(),
            seed: options.overrides.seed.map(|seed| seed.to_string()),
        })
    }

    /// Those of its files.
    pub fn paths(&self) -> impl Iterator<Item = &str> {
        self.files.iter().map(|file| file.path.as_str())
    }

    pub fn source(&self) -> Source {
        let (mut disk, root) = (MemoryDisk::default(), Path::new("/").join(&self.root));
        // A page may read all of its repository.
        disk.add(&root.join(".git/HEAD"), Vec::new(), false);
        let folder = root.join(&self.folder);
        disk.add(&folder.join(".wavetank/folder"), Vec::new(), false);
        for File { path, content, executable } in &self.files {
            disk.add(&root.join(path), STANDARD.decode(content).unwrap_or_default(), *executable);
        }
        let mut options = Options { until: PAGE_HORIZON, ..Options::default() };
        options.overrides.profile.clone_from(&self.profile);
        options.overrides.seed = self.seed.as_ref().and_then(|seed| seed.parse().ok());
        let script = Script { name: self.name.clone(), folder, text: self.text.clone() };
        Source { files: UserFiles::on(disk), script, options }
    }
}

/// The last parts of the words that may be paths. A plain word names a folder only where a command takes one.
fn names_in(text: &str) -> BTreeSet<String> {
    const BEFORE_FOLDERS: [&str; 8] = ["-", "-f", "-k", "--filename", "--from-file", "build", "cd", "import"];
    let words: Vec<&str> =
        text.split(|c: char| c.is_whitespace() || "\"'`=,:;()<>|&".contains(c)).filter(|it| !it.is_empty()).collect();
    let is_path = |place: &usize| {
        words[*place].trim_end_matches('.').contains(['.', '/'])
            || *place > 0 && BEFORE_FOLDERS.contains(&words[place - 1])
    };
    let paths = (0..words.len()).filter(is_path).map(|place| words[place].trim_end_matches(['/', '.', '*']));
    paths.filter_map(|path| path.rsplit('/').next()).map(str::to_owned).collect()
}

fn is_named(path: &Path, own: &Path, named: &BTreeSet<String>) -> bool {
    let has =
        |name: Option<&std::ffi::OsStr>| name.and_then(|name| name.to_str()).is_some_and(|name| named.contains(name));
    let is_module = path.extension().is_some_and(|ending| ending == "rhai") && has(path.file_stem());
    is_module || path.ancestors().filter(|part| !own.starts_with(part)).any(|part| has(part.file_name()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_files_that_are_named_leave_the_disk() {
        let folder = tempfile::tempdir().unwrap();
        let page = "The private notes.\n```sh\nkubectl apply -f web.yaml -f base\nbash ./run.sh\ncat .env\n```\n";
        let all = [("a.md", page), ("run.sh", "cat data/x.txt"), (".env", ""), ("web.yaml", "text")];
        let more = ["base/a.yaml", "data/x.txt", "data/y.txt", "private/key.pem", "notes"].map(|path| (path, ""));
        for (path, text) in all.into_iter().chain(more) {
            std::fs::create_dir_all(folder.path().join(path).parent().unwrap()).unwrap();
            std::fs::write(folder.path().join(path), text).unwrap();
        }
        let script = Script::read(&folder.path().join("a.md")).unwrap();
        let bundle = Bundle::of(&UserFiles::real(), &script, &Options::default()).unwrap();
        assert_eq!(bundle.paths().collect::<BTreeSet<_>>(), ["base/a.yaml", "data/x.txt", "run.sh", "web.yaml"].into());
        let Source { files, script, .. } = bundle.source();
        assert_eq!(files.folder(&script.folder).read("web.yaml").as_deref(), Ok("text"));
        assert!(!serde_json::to_string(&bundle).unwrap().contains(folder.path().to_str().unwrap()));
    }
}
