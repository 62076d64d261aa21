//! A script needs no real files: all that it reads comes from the disk that the program supplies.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::io::{self, Cursor, ErrorKind};
use std::path::{Path, PathBuf};

use host_files::{Disk, Entry, Links, TemporaryFile};
use inputs::files::UserFiles;

use crate::{Options, Script, Unwatched, run_with};

/// Texts by their absolute path.
pub(super) struct Memory(pub BTreeMap<PathBuf, &'static str>);

/// The text of a file that the disk panics over.
pub(super) const BROKEN: &str = "broken";

impl Disk for Memory {
    fn read(&self, path: &Path, maximum: u64) -> io::Result<Vec<u8>> {
        assert!(self.0.get(path) != Some(&BROKEN), "bad sector");
        Ok(self.0.get(path).ok_or(ErrorKind::NotFound)?.bytes().take(maximum as usize).collect())
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<OsString>> {
        let below = self.0.keys().filter_map(|path| path.strip_prefix(folder).ok()?.iter().next());
        let names: BTreeSet<OsString> = below.map(OsString::from).collect();
        if names.is_empty() { Err(ErrorKind::NotFound.into()) } else { Ok(names.into_iter().collect()) }
    }

    fn entry(&self, path: &Path, _links: Links) -> Option<Entry> {
        let file = self.0.get(path).map(|text| Entry::File { bytes: text.len() as u64, executable: false });
        file.or_else(|| self.list(path).ok().map(|_| Entry::Folder))
    }

    fn resolve(&self, path: &Path) -> io::Result<PathBuf> {
        Ok(self.entry(path, Links::Follow).map(|_| path.to_owned()).ok_or(ErrorKind::NotFound)?)
    }

    fn temporary_file(&self) -> io::Result<Box<dyn TemporaryFile>> {
        Ok(Box::new(Cursor::new(Vec::new())))
    }

    fn temporary_folder(&self) -> PathBuf {
        PathBuf::new()
    }
}

const SCRIPT: &str = r#"
import "lib/steps" as steps;
cluster(#{ from: "saved", images: "images.yaml", scheduler: "scheduler.yaml" });
kubectl("apply -f maps");
kubectl("get configmaps -o name");
shell("cat notes.txt; curl -s https://example.com/hello");
print(steps::TEXT);
"#;

fn transcript(script: &str) -> String {
    let files = [
        ("lab.rhai", SCRIPT),
        ("lab.md", "# Lab\n\n```sh\nkubectl apply -f maps/one.yaml\ncat notes.txt\n```\n"),
        ("lib/steps.rhai", "export const TEXT = \"from the module\";"),
        ("saved/map.yaml", "{apiVersion: v1, kind: ConfigMap, metadata: {name: saved}}"),
        ("images.yaml", "shop/api: {ports: [8080]}"),
        ("scheduler.yaml", "{apiVersion: kubescheduler.config.k8s.io/v1, kind: KubeSchedulerConfiguration}"),
        ("maps/one.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: one}\n"),
        ("notes.txt", "from the notes\n"),
        ("_urls/example.com/hello", "from the web\n"),
    ];
    let folder = Path::new("/only-in-memory");
    let files = UserFiles::on(Memory(files.into_iter().map(|(path, text)| (folder.join(path), text)).collect()));
    let script = Script::load(&files, &folder.join(script)).unwrap();
    let run = run_with(&files, &script, &Options::default(), Box::new(Unwatched));
    assert_eq!(run.reports.iter().map(|report| report.render(false)).collect::<String>(), "");
    run.transcript.text().to_owned()
}

#[test]
fn a_script_reads_modules_settings_manifests_and_pages_from_memory() {
    let text = transcript("lab.rhai");
    for part in ["configmap/one created", "configmap/saved", "from the notes", "from the web", "from the module"] {
        assert!(text.contains(part), "{part}: {text}");
    }
}

#[test]
fn a_page_has_the_files_of_its_folder_in_memory() {
    let text = transcript("lab.md");
    assert!(text.contains("configmap/one created") && text.contains("from the notes"), "{text}");
}
