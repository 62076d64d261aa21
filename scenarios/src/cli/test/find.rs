//! Finds the scripts and lessons for `wavetank test`, and snapshots without a script.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use artifacts::{RUN, snapshot, writer};
use diagnostics::PathText;
use host_files::Entry;
use inputs::files::{Folder, Refusal, UserFiles};
use script::page::{Form, is_page, is_scenario};

use super::super::book::course::project_of;
use super::super::book::sources::{chapters_in, is_foreign, is_site};
use super::super::error::CommandError;
use super::super::folder::entries;
use super::super::mix_ups::{hint_for_missing, hints_for_manifests};
use super::super::write_stderr;
use super::lessons;

/// Files found below the paths.
#[derive(Debug, Default)]
pub(super) struct Found {
    /// The scripts and lessons, sorted within each folder.
    pub scripts: Vec<PathBuf>,
    /// Snapshots without a script.
    pub orphans: Vec<PathBuf>,
    /// Scripts that may not be read.
    pub refused: Vec<(PathBuf, Refusal)>,
    /// The files of earlier runs, whose commands may have saved scripts and pages.
    outputs: BTreeSet<PathBuf>,
}

/// Finds scripts.
pub(super) fn find(paths: &[PathBuf]) -> Result<Found, CommandError> {
    let mut found = Found::default();
    for path in paths {
        match path.is_dir() {
            true => {
                let before = found.scripts.len();
                walk(&UserFiles::real().folder(path), Path::new(""), &mut found)?;
                let chapters = chapters(path)?;
                let tests = lessons::select(found.scripts.split_off(before), &chapters);
                found.scripts.extend(tests);
                let known = BTreeSet::from_iter(found.scripts.iter().map(|path| path.canonicalize().ok()));
                found.scripts.extend(chapters.into_iter().filter(|path| !known.contains(&path.canonicalize().ok())));
            }
            false if path.is_file() && (is_script(path) || is_page(&path.to_string_lossy())) => {
                found.scripts.push(path.clone());
            }
            false if path.is_file() => {
                let message = format!(
                    "{} is not a script or a lesson: the name must end in .rhai, .md, .mdx or .adoc",
                    path.to_text()
                );
                return Err(CommandError::user(message).with_hints(hints_for_manifests(path)));
            }
            false => {
                let message = format!("there is no file or folder {}", path.to_text());
                return Err(CommandError::user(message).with_hints(hint_for_missing(path)));
            }
        }
    }
    if found.scripts.is_empty() && found.refused.is_empty() {
        // The hint about snapshot tests comes first.
        let hints = paths.iter().take(1).flat_map(|path| hints_for_manifests(path).into_iter().rev());
        let paths: Vec<String> = paths.iter().map(|path| path.to_text()).collect();
        let message = format!("there is no script (*.rhai) or lesson (*.md) in {}", paths.join(", "));
        return Err(CommandError::user(message).with_hints(hints));
    }
    Ok(found)
}

/// The chapters of a course in a folder. Its project's file says that they are meant for wavetank.
pub(super) fn chapters(folder: &Path) -> Result<Vec<PathBuf>, CommandError> {
    // Each test reports a project's file that cannot be read.
    if project_of(folder).is_err() {
        return Ok(Vec::new());
    }
    Ok(chapters_in(folder)?.into_iter().map(|chapter| chapter.path).collect())
}

fn is_script(path: &Path) -> bool {
    path.extension().is_some_and(|ending| ending == "rhai")
}

/// A script that is a broken symlink still exists: its target may only be missing in this checkout.
fn is_orphan(path: &Path) -> bool {
    snapshot::script_of(path).is_some_and(|script| !script.is_file() && !script.is_symlink())
}

/// Adds every script, and every file that may be a lesson.
fn walk(named: &Folder, below: &Path, found: &mut Found) -> Result<(), CommandError> {
    let folder = named.path.join(below);
    let mut entries = entries(named, below)?;
    if entries.iter().any(|(path, entry)| path.ends_with(RUN.manifest) && matches!(entry, Ok(Entry::File { .. }))) {
        found.outputs.extend(writer::written_in(&folder, &RUN));
    }
    entries.retain(|(path, _)| !found.outputs.contains(path));

    for (path, entry) in entries {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let is_searched =
            path.is_dir() && name != "lib" && !name.starts_with('.') && !is_foreign(&path) && !is_site(&path);
        match entry {
            Err(why) if is_script(&path) => found.refused.push((path, why)),
            Err(why) if is_searched || is_page(&name) => {
                write_stderr(&format!("warning: {} is left out: {why}", path.to_text()));
            }
            Err(_) => {}
            Ok(Entry::Folder) if is_searched => walk(named, &below.join(path.file_name().unwrap_or_default()), found)?,
            Ok(Entry::Folder) => {}
            // Other programs write an `index.json` as well.
            Ok(_) if Form::of(&name) == Some(Form::Scenario) && !is_scenario(&UserFiles::real(), &folder) => {}
            Ok(_) if is_script(&path) || is_page(&name) => found.scripts.push(path),
            Ok(_) if is_orphan(&path) => found.orphans.push(path),
            Ok(_) => {}
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scripts_are_found_sorted_and_orphans_reported() {
        let temporary = tempfile::tempdir().unwrap();
        let folder = temporary.path().to_owned();
        let write = |name: &str, text: &str| std::fs::write(folder.join(name), text).unwrap();
        std::fs::create_dir_all(folder.join("deep/lib")).unwrap();
        let files = ["b.rhai", "a.rhai", "deep/c.rhai", "deep/lib/steps.rhai", "a.trace", "gone.transcript.txt"];
        files.iter().for_each(|name| write(name, ""));
        write("lost.snapshot", "wavetank snapshot 2\n");
        write("mine.snapshot", "a picture of the sea");
        write("mine.trace", "execve(\"/bin/ls\")");
        write("a.md", "# Notes\n");
        write("lab.md", "<!-- wavetank: seed: 7 -->\n");
        let found = find(std::slice::from_ref(&folder)).unwrap();
        let names = |paths: &[PathBuf]| -> Vec<String> {
            paths
                .iter()
                .map(|path| path.strip_prefix(&folder).unwrap().display().to_string().replace('\\', "/"))
                .collect()
        };
        assert_eq!(names(&found.scripts), ["a.rhai", "b.rhai", "deep/c.rhai", "lab.md"]);
        assert_eq!(names(&found.orphans), ["gone.transcript.txt", "lost.snapshot"]);
        assert!(find(&[folder.join("nowhere")]).unwrap_err().to_string().contains("no file or folder"));
        assert!(find(&[folder.join("a.trace")]).unwrap_err().to_string().contains("is not a script"));
    }
}
