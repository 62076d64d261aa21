//! Recognises wavetank's own outputs in a folder that is read as a whole, so that no run depends on an earlier one.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use host_files::{Entry, Links};
use serde::Deserialize;

use super::{Folder, MAX_FILE};

/// The list of `explore`. It has the inputs of the scripts beside it.
const OF_EXPLORE: &str = "wavetank-explore.json";
/// How the files begin that no list has: a snapshot, the results of a sweep.
const BEGINNINGS: [(&str, &str); 2] = [(".snapshot", "wavetank snapshot "), (".jsonl", "{\"sweep\":")];

/// What the writer leaves beside its files.
#[derive(Deserialize)]
struct List {
    files: Vec<Written>,
}

#[derive(Deserialize)]
struct Written {
    name: PathBuf,
    bytes: u64,
}

/// The lists of outputs among these paths of a folder, and their files. One whose size has changed is the user's.
pub fn listed<'a>(folder: &Folder, paths: impl Iterator<Item = &'a Path>) -> BTreeSet<PathBuf> {
    let unrecorded = folder.files.unrecorded().folder(&folder.path);
    let has_size = |path: &Path, size: u64| {
        let entry = folder.files.disk().entry(&folder.path.join(path), Links::Follow);
        matches!(entry, Some(Entry::File { bytes, .. }) if bytes == size)
    };

    let (unfinished, paths): (Vec<&Path>, Vec<&Path>) = paths.partition(|path| is_being_written(path));
    let mut outputs: BTreeSet<PathBuf> = unfinished.into_iter().map(Path::to_owned).collect();
    for path in paths.into_iter().filter(|path| is_list(path)) {
        let content = unrecorded.file(path, MAX_FILE).unwrap_or_default();
        let Ok(list) = serde_json::from_slice::<List>(&content) else { continue };
        outputs.insert(path.to_owned());
        if path.components().filter(|part| part.as_os_str() != ".").eq(Path::new(OF_EXPLORE).components()) {
            continue;
        }

        let files = list.files.into_iter().map(|file| (path.with_file_name(file.name), file.bytes));
        outputs.extend(files.filter(|(path, size)| has_size(path, *size)).map(|(path, _)| path));
    }
    outputs
}

/// While a test runs, the writer may have temporary files for another: `.a.snapshot.Xy12zA`, `.wavetank-123/…`.
fn is_being_written(path: &Path) -> bool {
    let is_process = |text: &str| text.parse::<u32>().is_ok();
    let is_random = |text: &str| text.len() == 6 && text.bytes().all(|byte| byte.is_ascii_alphanumeric());
    let is_updated = |file: &str| [".snapshot", ".md", ".mdx"].iter().any(|ending| file.ends_with(ending));

    path.iter().filter_map(|name| name.to_str()).any(|name| {
        let temporary = name.strip_prefix('.').and_then(|rest| rest.rsplit_once('.'));
        temporary.is_some_and(|(file, ending)| is_updated(file) && is_random(ending))
            || name.strip_prefix(".wavetank-").is_some_and(is_process)
    })
}

fn is_list(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name.trim_start_matches('.').starts_with("wavetank-") && name.ends_with(".json")
}

/// Whether a file is an output by its content: a snapshot, results of a sweep, the report of a test or of a page.
pub fn is_unlisted(name: &str, content: &[u8]) -> bool {
    let head = String::from_utf8_lossy(&content[..content.len().min(256)]);
    let is_page_report = || {
        let entries = serde_json::from_slice::<Vec<serde_json::Value>>(content).unwrap_or_default();
        !entries.is_empty() && entries.iter().all(|it| it["command"].is_string() && it["stdout"].is_string())
    };

    BEGINNINGS.iter().any(|(ending, beginning)| name.ends_with(ending) && head.starts_with(beginning))
        || head.starts_with("<?xml") && head.contains("<testsuites name=\"wavetank")
        || head.starts_with('[') && is_page_report()
}
