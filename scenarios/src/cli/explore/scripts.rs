//! Writes the scripts of failing attempts, with the files that they read, so that they can be repeated.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use artifacts::writer::Audience;
use artifacts::{Output, Place, Source, relative};
use explore::report::{AttemptFiles, FailureReport, MAX_INCIDENTS};
use explore::{Search, Texts};
use inputs::files::{InputRecord, PROJECT_FILE, Refusal, UserFiles};
use private_text::Mask;
use script::Script;
use sweep::copy::{Copies, Secrets};

use crate::cli::error::CommandResult;
use crate::cli::{FINE, terminal, write_stderr};

/// The files written.
const EXPLORE: Source =
    Source { manifest: "wavetank-explore.json", files: &["found.rhai", "smallest.rhai", "crashed.rhai"] };

/// What a script shows.
#[derive(Clone, Copy)]
enum Subject {
    /// The first attempt of the finding with this index.
    Found(usize),
    Smallest(usize),
    /// The attempt with this number, which had an error or a failed command.
    Attempt(u64),
    Crash,
}

impl Subject {
    /// The name of its file, without the extension.
    fn stem(self) -> String {
        match self {
            Subject::Found(0) => "found".to_owned(),
            Subject::Found(index) => format!("found-{}", index + 1),
            Subject::Smallest(0) => "smallest".to_owned(),
            Subject::Smallest(index) => format!("smallest-{}", index + 1),
            Subject::Attempt(number) => format!("attempt-{number}"),
            Subject::Crash => "crashed".to_owned(),
        }
    }
}

/// Writes the scripts, and puts their paths into `findings` and `attempts`. Returns the exit code.
pub(super) fn write(
    search: &Search,
    findings: &mut [FailureReport],
    attempts: &mut AttemptFiles,
    script: &Script,
    place: &Place,
    mask: &Mask,
) -> CommandResult {
    let scripts = list_scripts(search, findings);
    if scripts.is_empty() {
        return Ok(FINE);
    }
    let copies = Copies::of_inputs(script, &InputRecord::command_inputs());
    let needs_project = needs_own_project(script, &copies, &place.choose(&EXPLORE));
    let mut output = Output::open(place, EXPLORE, Audience::Others(mask.clone()))?;

    // A module keeps its name, so a script with changed modules needs a folder of its own.
    let mut folders: BTreeMap<String, &Texts> = BTreeMap::new();
    let mut own = BTreeSet::from_iter(EXPLORE.files.iter().map(|name| copies.beside(script, name)));
    for (subject, texts) in &scripts {
        let folder = if texts.modules.is_empty() { String::new() } else { format!("{}/", subject.stem()) };
        let name = copies.beside(script, &format!("{}.rhai", subject.stem()));
        output.add(&format!("{folder}{name}"), |out| out.write_all(texts.script.as_bytes()));
        own.insert(name);
        folders.insert(folder, texts);
    }
    for (folder, texts) in &folders {
        let modules = texts.modules.iter().map(|(name, text)| (name_module(script, &copies, name), text.as_bytes()));
        let modules = BTreeMap::from_iter(modules);
        for (name, file) in copies.files.iter().filter(|(name, _)| !own.contains(*name)) {
            let content = modules.get(name).copied().unwrap_or(&file.content[..]);
            let path = format!("{folder}{name}");
            output.add_unmasked(&path, |out| out.write_all(content));
            if file.executable {
                output.make_executable(&path);
            }
        }
        if needs_project {
            output.add(&format!("{folder}{PROJECT_FILE}"), |out| {
                out.write_all(b"# The scripts below may read this folder, and have no other settings.\n")
            });
        }
    }
    for problem in &copies.problems {
        match problem.why {
            Refusal::Ignored => write_stderr(&format!("note: {problem}")),
            _ => output.lacks(&problem.name, &problem.why),
        }
    }
    for name in copies.with(Secrets::Removed) {
        write_stderr(&format!("note: the copy of {name} has no values of Secrets"));
    }

    let written = output.finish();
    let files: &[PathBuf] = if written.problems.is_empty() { &written.files } else { &[] };
    for ((subject, _), file) in scripts.iter().zip(files) {
        match *subject {
            Subject::Found(index) => findings[index].found_file = Some(file.clone()),
            Subject::Smallest(index) => findings[index].smallest_file = Some(file.clone()),
            Subject::Attempt(number) => drop(attempts.insert(number, file.clone())),
            Subject::Crash => {}
        }
    }
    Ok(terminal::report(&written))
}

fn list_scripts(search: &Search, findings: &[FailureReport]) -> Vec<(Subject, Texts)> {
    let mut scripts = Vec::new();
    for (index, finding) in findings.iter().enumerate() {
        scripts.push((Subject::Found(index), finding.broken.texts.clone()));
        scripts.extend(finding.smallest.as_ref().map(|smallest| (Subject::Smallest(index), smallest.texts.clone())));
    }
    let incidents = search.stopped.iter().take(MAX_INCIDENTS).chain(search.failed_commands.iter().take(MAX_INCIDENTS));
    for (number, texts) in BTreeMap::from_iter(incidents.map(|incident| (incident.first, &incident.texts))) {
        scripts.push((Subject::Attempt(number), texts.clone()));
    }
    scripts.extend(search.crashed.clone().map(|texts| (Subject::Crash, texts)));
    scripts
}

/// The path among the copies of a module, whose name may lead above the script's folder.
fn name_module(script: &Script, copies: &Copies, name: &str) -> String {
    let files = UserFiles::real();
    let mut path = files.resolved(&script.folder);
    for part in name.split('/') {
        match part {
            ".." => _ = path.pop(),
            "" | "." => {}
            _ => path.push(part),
        }
    }
    relative(&files.resolved(&copies.folder), &path)
}

/// Whether the copies of a script without a project would get the settings of a foreign one in `folder`, or could not
/// reach their files above the script.
fn needs_own_project(script: &Script, copies: &Copies, folder: &Path) -> bool {
    let files = UserFiles::real();
    files.project_root(&script.folder).is_none()
        && (files.project_root(folder).is_some() || copies.folder != script.folder)
}
