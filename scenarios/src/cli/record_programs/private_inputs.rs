//! Finds the text of ignored files and settings in a new recording, which its author is going to commit.

use std::collections::BTreeMap;

use diagnostics::PathText;
use host_files::GitStatus;
use inputs::files::{MAX_FILE, UserFiles};
use inputs::real_programs::{Action, ENDING, ProgramRun, Recording, digest, file_digest};
use private_text::{Mask, Origins};
use script::{Options, Script};
use serde_json::json;

use super::run_all_variants;
use crate::cli::error::CommandError;

const HINT: &str = "record the lesson with values that others may see; if a file that git ignores has only such \
                    values, name it with --allow-read FILE";

pub(super) fn check(recording: &Recording, script: &Script, options: &Options) -> Result<(), CommandError> {
    let files = UserFiles::real().unrecorded();
    let own = files.resolved(&script.folder);
    // A real program gets a copy of each file, so only a replay shows which files the lesson uses.
    let stored = BTreeMap::from([(own.join(format!("{}{ENDING}", script.name)), recording.text())]);
    let (replayed, record) = files.with_texts(stored).with_own_record();
    // The run that the user sees reports the errors of a replay.
    drop(run_all_variants(&replayed, script, options));
    let inputs = record.inputs();

    // A program may compress or hash what it reads, as helm does with its values, so no search would find that.
    for (path, status) in files.classify_inputs(&inputs, &own) {
        let content = files.bytes(&inputs[path].real, MAX_FILE).unwrap_or_default();
        if status.may_be_ignored()
            && !content.is_empty()
            && let Some(run) = recording.runs.iter().find(|run| has_read(run, &content))
        {
            let name = path.strip_prefix(&own).unwrap_or(path).to_text();
            let why =
                if status == GitStatus::Ignored { "git ignores" } else { "git may ignore, but cannot be asked about" };
            return Err(refuse(run, &format!("reads {name}, which {why}")));
        }
    }

    // The Secrets that a program makes up itself belong into its recording, so those of the cluster are not added.
    let mut origins = Origins::new();
    origins.add_published(&script.text);
    options.settings.iter().for_each(|(_, value)| origins.add_setting(value));
    files.describe_origins(&inputs, &own, &mut origins);
    let mask = origins.make_mask();
    for run in &recording.runs {
        if let Some(place) = find_place(run, &mask) {
            return Err(refuse(run, &format!("has text of an ignored file or of --set in {place}")));
        }
    }
    Ok(())
}

fn has_read(run: &ProgramRun, content: &[u8]) -> bool {
    let of_file = file_digest(content);
    let as_input = Action::Stdin { bytes: content.len(), digest: digest(content) };
    run.files.values().flatten().any(|it| *it == of_file) || run.steps.iter().any(|step| step.action == as_input)
}

fn find_place(run: &ProgramRun, mask: &Mask) -> Option<String> {
    let is_private = |text: &str| mask.hide_in_file(text) != text;
    if let Some(place) = run.command.arguments.iter().position(|argument| is_private(argument)) {
        return Some(format!("its argument {}", place + 1));
    }
    if let Some((name, _)) = run.command.variables.iter().find(|(_, value)| is_private(value)) {
        return Some(format!("its variable ${name}"));
    }
    run.steps.iter().any(|step| is_private(&json!(step).to_string())).then(|| "its requests or output".to_owned())
}

fn refuse(run: &ProgramRun, fact: &str) -> CommandError {
    let program = &run.command.program;
    CommandError::user(format!("nothing was recorded, because {program} {fact}")).with_hint(HINT)
}
