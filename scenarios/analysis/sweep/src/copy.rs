//! The files that a script needs in another place: in the ConfigMap of a sweep, in the folder of `explore`.
//!
//! They are those that its runs have read, and keep their places relative to the script, also above its folder.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};

use artifacts::relative;
pub use inputs::files::{Copied, Secrets};
use inputs::files::{Inputs, Refusal, UserFiles, common_folder, copies, copies_for_digests};
use script::Script;

/// The files that a script has read, as they may be passed on.
#[derive(Clone, Debug, Default)]
pub struct Copies {
    /// The script's folder, or the one above that has all files and the folder in which the terminal starts.
    pub folder: PathBuf,
    /// By their paths in that folder.
    pub files: BTreeMap<String, Copied>,
    /// Files that cannot be copied.
    pub problems: Vec<CopyError>,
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

impl Copies {
    /// Copies what runs of a script have read.
    pub fn of_inputs(script: &Script, inputs: &Inputs) -> Copies {
        Copies::arrange(script, copies(&UserFiles::real(), inputs, &script.folder))
    }

    /// The same with the private files, which must not be passed on.
    pub fn for_digest(script: &Script, inputs: &Inputs) -> Copies {
        Copies::arrange(script, copies_for_digests(&UserFiles::real(), inputs))
    }

    fn arrange(script: &Script, copied: BTreeMap<PathBuf, Result<Copied, Refusal>>) -> Copies {
        let files = UserFiles::real().of_script(&script.folder, script.is_page());
        let own = files.resolved(&script.folder);
        let start = script::page::start_folder(&files, script);
        let top = common_folder(&start, copied.keys());
        let below = own.strip_prefix(top).unwrap_or(Path::new(""));
        let folder = below.iter().fold(script.folder.clone(), |folder, _| folder.join(".."));

        let mut all = Copies { folder, ..Copies::default() };
        for (path, file) in copied {
            let name = relative(top, &start.join(path));
            match file {
                Ok(file) => drop(all.files.insert(name, file)),
                Err(why) => all.problems.push(CopyError { name, why }),
            }
        }
        all
    }

    /// The path among the copies of a file that is beside the script.
    pub fn beside(&self, script: &Script, name: &str) -> String {
        let files = UserFiles::real();
        relative(&files.resolved(&self.folder), &files.resolved(&script.folder).join(name))
    }

    /// The names of the files whose Secrets are so.
    pub fn with(&self, secrets: Secrets) -> Vec<&str> {
        self.files.iter().filter(|(_, file)| file.secrets == secrets).map(|(name, _)| name.as_str()).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use inputs::files::InputRecord;
    use script::{Options, PAGE_HORIZON, Unwatched};

    use super::*;

    fn run_and_copy(script: &Script) -> Copies {
        let record = InputRecord::default();
        let files = UserFiles::real().recorded_in(&record);
        script::run_with(&files, script, &Options { until: PAGE_HORIZON, ..Options::default() }, Box::new(Unwatched));
        Copies::of_inputs(script, &record.inputs())
    }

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
            ("cluster(#{ from: \"dump\" }); kubectl(\"apply -f own.yaml\");", "dump/a.yaml Removed, own.yaml refused"),
            ("cluster(#{\n from: [\"./own.yaml\", \"dump/\"] });", "dump/a.yaml Removed, own.yaml Removed"),
            ("let f = \"own.yaml\"; cluster(#{ from: f });", "own.yaml Removed"),
            (
                "cluster(#{ from: setting(\"d\", \"dump\") }); kubectl(\"apply -f own.yaml\");",
                "dump/a.yaml Removed, own.yaml refused",
            ),
            ("let d = \"dump\"; cluster(#{ from: d });", "dump/a.yaml Removed"),
            ("cluster(); shell(\"cat stored.yaml cut.json\");", "stored.yaml Removed"),
            ("cluster(); shell(\"ls -lR; echo own.yaml > stored.yaml\"); // dump/a.yaml", ""),
            ("cluster(); shell(\"cp o*.yaml /tmp\");", "own.yaml refused"),
        ] {
            let script = Script { name: "a.rhai".into(), folder: folder.path().into(), text: text.into() };
            let copies = run_and_copy(&script);
            let files = copies.files.iter().map(|(name, file)| format!("{name} {:?}", file.secrets));
            let found: Vec<String> =
                files.chain(copies.problems.iter().map(|it| format!("{} refused", it.name))).collect();
            assert_eq!(found.join(", "), expected, "{text}");
            for file in copies.files.values() {
                assert_eq!(String::from_utf8_lossy(&file.content).contains("tulip"), file.secrets == Secrets::None);
            }
        }
    }
}
