//! Hints for a path that does not fit its command: which command takes the file, or which file may have been meant.

use std::path::{Path, PathBuf};

use diagnostics::{Hint, PathText};
use host_files::Entry;
use inputs::files::UserFiles;
use script::Script;
use script::page::is_page;
use simulation::hints::closest;
use what_if::question::VERBS;

use super::error::CommandError;
use super::folder::entries;
use super::shell_words::path_word;

/// How many levels of folders are searched for a hint. Three reach the files of `overlays/prod`.
const DEPTH: usize = 3;

/// As [`Script::load`], for a path of the command line.
pub(super) fn read_script(path: &Path) -> Result<Script, CommandError> {
    let read = Script::load(&UserFiles::real(), path);
    // A folder may hold a lesson beside its manifests.
    if UserFiles::real().unrecorded().has_folder(path) {
        let is_course = || has(path, is_script, DEPTH) || has(path, is_lesson, DEPTH);
        return read.map_err(|mut reason| {
            if !is_course() && has(path, is_manifest, DEPTH) {
                reason.hints = commands_for_manifests(path);
            }
            reason.into()
        });
    }

    // A dump may be compressed, or too large for a script.
    let is_data = read.as_ref().map_or_else(
        |_| has(path, is_manifest, 0),
        |script| !is_runnable(path) && !script.is_page() && begins_as_data(&script.text),
    );
    if is_data {
        let message = format!("{} looks like manifests or a saved cluster, not a script or a lesson", path.to_text());
        return Err(CommandError::user(message).with_hints(commands_for_manifests(path)));
    }
    if !is_runnable(path) && read.as_ref().is_ok_and(|script| is_shell_script(path, &script.text)) {
        let message =
            format!("{} is a shell script, and wavetank runs Rhai scripts and Markdown lessons", path.to_text());
        return Err(CommandError::user(message)
            .with_hint("put the commands into a ```sh block of a file such as steps.md, and run that file")
            .with_hint("or type them in `wavetank shell`"));
    }
    read.map_err(|reason| {
        let hint = reason.hints.is_empty().then(|| hint_for_missing(path)).flatten();
        CommandError::from(reason).with_hints(hint)
    })
}

/// A Rhai script may have any name, so the first line has to name a shell, or a line has to call kubectl as shells do.
fn is_shell_script(path: &Path, text: &str) -> bool {
    let names_shell = text.lines().next().is_some_and(|line| line.starts_with("#!") && line.trim_end().ends_with("sh"));
    let calls_kubectl = text.lines().any(|line| line.starts_with("kubectl ") && !line.starts_with("kubectl ("));
    names_shell && calls_kubectl || path.extension().is_some_and(|it| it == "sh") && (names_shell || calls_kubectl)
}

/// For a path that does not exist: the one beside it that has an ending as well, or a similar name.
pub(super) fn hint_for_missing(path: &Path) -> Option<Hint> {
    let name = path.file_name()?.to_str().filter(|_| is_missing(path))?;
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let beside = entries(&UserFiles::real().unrecorded().folder(folder), Path::new("")).ok()?;
    let names = || beside.iter().filter_map(|(other, _)| other.file_name()?.to_str());

    let has_same_stem = |other: &&str| Path::new(other).file_stem() == path.file_stem();
    let is_input = |other: &&str| is_runnable(Path::new(other)) || is_manifest(Path::new(other));
    let meant = names().filter(has_same_stem).find(is_input).or_else(|| closest(name, names()))?;
    Some(Hint::new(format!("did you mean {}?", path_word(&path.with_file_name(meant)))))
}

/// `-` is standard input.
fn is_missing(path: &Path) -> bool {
    path != Path::new("-") && !path.is_symlink() && path.try_exists().is_ok_and(|exists| !exists)
}

/// An error if a path is missing and a hint can say what was meant. The readers report the other missing paths.
pub(super) fn expect_no_typo(paths: &[PathBuf]) -> Result<(), CommandError> {
    let Some(path) = paths.iter().find(|path| is_missing(path)) else { return Ok(()) };
    let hint = if VERBS.iter().any(|verb| path == Path::new(verb)) {
        let words = Vec::from_iter(paths.iter().map(|path| path_word(path))).join(" ");
        Some(Hint::new(format!("`wavetank what-if {words}` simulates this single change")))
    } else {
        hint_for_missing(path)
    };

    let Some(hint) = hint else { return Ok(()) };
    Err(CommandError::user(format!("{}: no such file or directory", path.to_text())).with_hints([hint]))
}

/// An error if all that should be manifests is scripts and lessons. Among manifests, they are skipped.
pub(super) fn expect_manifests(paths: &[PathBuf]) -> Result<(), CommandError> {
    expect_no_typo(paths)?;
    let are_runnable = paths.iter().all(|path| has(path, is_runnable, 0));
    let Some(path) = paths.first().filter(|_| are_runnable) else { return Ok(()) };

    let what = if is_script(path) { "script" } else { "lesson" };
    let message = format!("{} is a {what}, not manifests or a saved cluster", path.to_text());
    Err(CommandError::user(message).with_hints(hints_for_scripts(path)))
}

/// The commands that take the path, if it has manifests.
pub(super) fn hints_for_manifests(path: &Path) -> Vec<Hint> {
    if has(path, is_manifest, DEPTH) { commands_for_manifests(path) } else { Vec::new() }
}

/// The same for scripts and lessons.
pub(super) fn hints_for_scripts(path: &Path) -> Vec<Hint> {
    let word = path_word(path);
    if has(path, is_runnable, 0) {
        vec![Hint::new(format!("`wavetank run {word}` runs it, and `wavetank test {word}` checks its results"))]
    } else if (has(path, is_script, 1) || has(path, is_lesson, 1)) && !has(path, is_manifest, DEPTH) {
        vec![Hint::new(format!("{word} has scripts or lessons; `wavetank run FILE` runs one"))]
    } else {
        Vec::new()
    }
}

/// For a file of a Helm chart in the place of the chart.
pub(super) fn hint_for_chart_file(path: &Path) -> Option<Hint> {
    let name = path.file_name()?.to_str().filter(|_| has(path, is_yaml, 0))?;
    let values = if name.contains("values") { format!(" --values {}", path_word(path)) } else { String::new() };
    (name == "Chart.yaml" || !values.is_empty())
        .then(|| Hint::new(format!("for a Helm chart, name its folder, as in `wavetank check CHART{values}`")))
}

/// The error for a script, a lesson or manifests in the place of a run. `for_manifests` says what to type for these.
pub(super) fn error_for_run(path: &Path, for_manifests: Vec<Hint>) -> Option<CommandError> {
    let error = |what: &str| CommandError::user(format!("{} {what}, not the result of a run", path.to_text()));
    if has(path, is_runnable, 0) {
        let what = if is_script(path) { "is a script" } else { "is a lesson" };
        let hint = format!("first type `wavetank run {}`, which writes a run to out/", path_word(path));
        return Some(error(what).with_hint(hint));
    }
    // The folder of a run has JSON files too.
    has(path, is_yaml, DEPTH).then(|| error("has manifests").with_hints(for_manifests))
}

fn commands_for_manifests(path: &Path) -> Vec<Hint> {
    let word = path_word(path);
    vec![
        Hint::new(format!("`wavetank check {word}` tests manifests or a saved cluster against failures")),
        Hint::new(format!("`wavetank import {word} -o start.rhai` writes a script that starts from them")),
        Hint::new(format!("`wavetank new --tests-for {word}` writes snapshot tests for manifests")),
    ]
}

/// Whether a text begins as YAML or JSON does, and as no script can.
fn begins_as_data(text: &str) -> bool {
    let mut lines = text.lines().map(|line| line.trim_start_matches(['{', '[', '-', ' ', '\t']));
    let first = lines.find(|line| !line.is_empty() && !line.starts_with('#'));
    let Some((key, value)) = first.and_then(|line| line.split_once(':')) else { return false };
    key.trim_matches('"').chars().all(char::is_alphanumeric) && !value.starts_with(':')
}

/// Whether the path is such a file, or a folder with one at most so many levels down.
fn has(path: &Path, is_wanted: fn(&Path) -> bool, depth: usize) -> bool {
    let files = UserFiles::real().unrecorded();
    if depth == 0 || !files.has_folder(path) {
        return is_wanted(path) && files.has_file(path);
    }

    let is_skipped =
        |path: &Path| path.file_name().is_some_and(|it| it == "out" || it.as_encoded_bytes().starts_with(b"."));
    entries(&files.folder(path), Path::new("")).iter().flatten().any(|(below, entry)| {
        matches!(entry, Ok(Entry::File { .. } | Entry::Folder))
            && !is_skipped(below)
            && has(below, is_wanted, depth - 1)
    })
}

fn is_manifest(path: &Path) -> bool {
    let name = path.to_string_lossy();
    [".yaml", ".yml", ".json"].iter().any(|ending| name.trim_end_matches(".gz").ends_with(ending)) && !is_page(&name)
}

fn is_yaml(path: &Path) -> bool {
    path.extension().is_some_and(|ending| ending == "yaml" || ending == "yml")
}

fn is_script(path: &Path) -> bool {
    path.extension().is_some_and(|ending| ending == "rhai")
}

/// Manifests may have the name of a scenario's `index.json`.
fn is_runnable(path: &Path) -> bool {
    is_script(path) || is_page(&path.to_string_lossy()) && !path.ends_with("index.json")
}

/// Folders of manifests have a README and a changelog too.
fn is_lesson(path: &Path) -> bool {
    is_page(&path.to_string_lossy()) && !path.ends_with("README.md") && !path.ends_with("CHANGELOG.md")
}
