//! `--live`: the simulator for browsers, and what each chapter gives it to run.

use std::path::{Path, PathBuf};

use ::book::live::{BUILT, FOLDER};
use browser::Bundle;
use diagnostics::PathText;
use inputs::files::{Inputs, MAX_FILE, MISSING, Refusal};
use script::console::Source;
use script::{Options, Run, Script, Unwatched};

use super::super::error::CommandError;
use super::super::{print, write_stderr};

/// Where the files are, seen from the program's folder: in the archive, and in a checkout.
const PLACES: [&str; 2] = ["../share/wavetank/browser", "../browser/files"];

/// Their names in the site, and their contents.
pub(super) fn built_files(named: Option<&Path>) -> Result<Vec<(String, Vec<u8>)>, CommandError> {
    let program = std::env::current_exe().and_then(|path| path.canonicalize()).unwrap_or_default();
    let usual = PLACES.map(|place| program.with_file_name(place));
    let folder = named.or(usual.iter().map(PathBuf::as_path).find(|folder| folder.is_dir())).unwrap_or(&usual[0]);
    let read = |name: &&str| match artifacts::files::bytes(&folder.join(name), MAX_FILE) {
        Ok(content) => Ok((format!("{FOLDER}/{name}"), content)),
        Err(error) if error == MISSING => Err(missing_simulator(&folder.join(name))),
        Err(error) => Err(CommandError::user(format!("cannot read {}: {error}", folder.join(name).to_text()))),
    };
    BUILT.iter().map(read).collect()
}

fn missing_simulator(file: &Path) -> CommandError {
    let message = format!("--live needs the simulator for browsers, and there is no {}", file.to_text());
    CommandError::user(message).with_hint(
        "the wheel and the archive of wavetank include it; `cargo install` does not. \
         In a checkout, scenarios/web/browser/build.sh builds it; \
         then give the folder that it prints to --browser-files",
    )
}

/// What the browser runs, as JSON; `None` without a cluster. Says which files that publishes, and whether they suffice.
pub(super) fn bundle(
    script: &Script,
    options: &Options,
    run: &Run,
    inputs: &Inputs,
) -> Result<Option<String>, CommandError> {
    let Some(session) = &run.session else { return Ok(None) };
    let bundle = Bundle::of(session.files(), inputs, script, options)?;
    bundle.paths().for_each(|path| print(&format!("published     {path}, which {} reads\n", script.name)));
    for path in &bundle.ignored {
        write_stderr(&format!("warning: the site lacks {path}: {}", Refusal::Ignored));
    }

    let Source { files, script, options } = bundle.source();
    let again = script::run_with(&files, &script, &options, Box::new(Unwatched));
    if again.session.is_none_or(|again| again.statistics() != session.statistics()) {
        write_stderr(&format!(
            "warning: {} runs differently in the browser, which has only the published files, and no other option \
             than --seed and --profile",
            script.name
        ));
    }
    Ok(Some(serde_json::to_string(&bundle)?))
}
