//! A page or script with the files that it needs, without the author's disk.
//!
//! A site is public, so it gets only the files that the run has read, and no hidden or ignored ones.

use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use diagnostics::PathText;
use host_files::MemoryDisk;
use inputs::files::{Inputs, Refusal, UserFiles, common_folder, copies};
use script::console::Source;
use script::page::start_folder;
use script::{Options, PAGE_HORIZON, Script};
use serde::{Deserialize, Serialize};
use simulation::session::workstation::project;

/// Maximum size of all files. [bytes]
const MAX_BYTES: usize = 16 << 20;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bundle {
    name: String,
    text: String,
    /// The name of the folder with all files, and the script's folder below it.
    root: String,
    folder: PathBuf,
    files: Vec<File>,
    profile: Option<String>,
    /// As text, since JavaScript has no such numbers.
    seed: Option<String>,
    /// The paths of the files that were left out because they may be private.
    #[serde(skip)]
    pub ignored: Vec<String>,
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
    #[error("the files that {0} reads are larger than {limit} MiB, which is the maximum for a live \
             site", limit = MAX_BYTES >> 20)]
    TooLarge(String),
    #[error("cannot publish {0}: {1}")]
    Unreadable(String, Refusal),
}

impl Bundle {
    /// `inputs` are those of the script's run.
    pub fn of(files: &UserFiles, inputs: &Inputs, script: &Script, options: &Options) -> Result<Bundle, BundleError> {
        let copied = copies(files, inputs, &script.folder);
        if copied.values().flatten().map(|file| file.content.len()).sum::<usize>() > MAX_BYTES {
            return Err(BundleError::TooLarge(script.name.clone()));
        }

        let start = start_folder(files, script);
        let top = common_folder(&start, copied.keys());
        let below = |path: &Path| start.join(path).strip_prefix(top).unwrap_or(Path::new("")).to_owned();
        let own = below(&files.resolved(&script.folder));
        let is_hidden = |path: &Path| {
            let mut names = path.ancestors().filter(|part| !own.starts_with(part)).filter_map(Path::file_name);
            names.any(|name| name.as_encoded_bytes().starts_with(b"."))
        };

        let mut taken = Vec::new();
        let mut ignored = Vec::new();
        for (path, file) in copied.into_iter().filter(|(path, _)| !is_hidden(&below(path))) {
            let path = below(&path).to_text();
            match file {
                Ok(file) => {
                    taken.push(File { path, content: STANDARD.encode(file.content), executable: file.executable });
                }
                Err(Refusal::Ignored) => ignored.push(path),
                Err(why) => return Err(BundleError::Unreadable(path, why)),
            }
        }

        taken.sort_by(|a, b| a.path.cmp(&b.path));
        Ok(Bundle {
            name: script.name.clone(),
            text: script.text.clone(),
            root: project::NAME.to_owned(),
            folder: own,
            files: taken,
            profile: options.overrides.profile.clone(),
            seed: options.overrides.seed.map(|seed| seed.to_string()),
            ignored,
        })
    }

    /// Those of its files.
    pub fn paths(&self) -> impl Iterator<Item = &str> {
        self.files.iter().map(|file| file.path.as_str())
    }

    pub fn source(&self) -> Source {
        let mut disk = MemoryDisk::default();
        let root = Path::new("/").join(&self.root);
        // A page may read all of its repository.
        disk.add(&root.join(".git/HEAD"), Vec::new(), false);
        let folder = root.join(&self.folder);
        disk.add(&folder.join(".wavetank/folder"), Vec::new(), false);
        for File { path, content, executable, .. } in &self.files {
            disk.add(&root.join(path), STANDARD.decode(content).unwrap_or_default(), *executable);
        }
        let mut options = Options { until: PAGE_HORIZON, ..Options::default() };
        options.overrides.profile.clone_from(&self.profile);
        options.overrides.seed = self.seed.as_ref().and_then(|seed| seed.parse().ok());
        let script = Script { name: self.name.clone(), folder, text: self.text.clone() };
        Source { files: UserFiles::on(disk).lacking_hidden_files(), script, options }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use inputs::files::InputRecord;

    use super::*;

    #[test]
    fn only_files_that_are_read_leave_the_disk() {
        let folder = tempfile::tempdir().unwrap();
        let page = "See data/y.txt.\n```sh\nls -lR\ncat web.yaml base/*\nbash ./run.sh\ncat .env\n```\n";
        let all = [("a.md", page), ("run.sh", "cat data/x.txt"), (".env", ""), ("web.yaml", "text")];
        let more = ["base/a.yaml", "data/x.txt", "data/y.txt", "private/key.pem", "notes"].map(|path| (path, ""));
        for (path, text) in all.into_iter().chain(more) {
            std::fs::create_dir_all(folder.path().join(path).parent().unwrap()).unwrap();
            std::fs::write(folder.path().join(path), text).unwrap();
        }
        let script = Script::read(&folder.path().join("a.md")).unwrap();
        let record = InputRecord::default();
        let files = UserFiles::real().recorded_in(&record);
        script::run_with(&files, &script, &Options::default(), Box::new(script::Unwatched));
        let bundle = Bundle::of(&files, &record.inputs(), &script, &Options::default()).unwrap();
        assert_eq!(bundle.paths().collect::<BTreeSet<_>>(), ["base/a.yaml", "data/x.txt", "run.sh", "web.yaml"].into());
        let Source { files, script, .. } = bundle.source();
        assert_eq!(files.folder(&script.folder).read("web.yaml").as_deref(), Ok("text"));
        assert!(!serde_json::to_string(&bundle).unwrap().contains(folder.path().to_str().unwrap()));
    }
}
