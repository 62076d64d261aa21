//! Checks of the files that options name for output: none is a file that the command reads.

use std::path::{Path, PathBuf};

use artifacts::stored::Stored;
use artifacts::{Overwrites, files, keep_inputs};
use script::Script;
use simulation::files::UserFiles;
use sweep::copy::named_files;

/// Checks that `output` is neither a script nor a file that it names. A text may mention its own report, so a named
/// file may be replaced if `is_earlier` recognises its content.
pub(super) fn keep_script(output: &Path, script: &Path, is_earlier: fn(&str) -> bool) -> Result<(), Overwrites> {
    keep_inputs(output, [script, &artifacts::snapshot::file(script)])?;
    if output.is_file() && files::read(output).is_ok_and(|text| is_earlier(&text)) || !script.is_file() {
        return Ok(());
    }
    let Ok(script) = Script::read(script) else { return Ok(()) };
    let folders = [script::page::start_folder(&UserFiles::real(), &script), script.folder.clone()];
    let named =
        |folder: &PathBuf| Vec::from_iter(named_files(folder, &script.text).iter().map(|name| folder.join(name)));
    keep_inputs(output, folders.iter().flat_map(named))
}

/// Checks that `output` is neither a source of a stored run, nor its script or a file that this names.
pub(super) fn keep_run(output: &Path, run: &Stored) -> Result<(), Overwrites> {
    keep_inputs(output, run.sources())?;
    // A page shows the pictures that are made of its run.
    let is_picture = output.extension().is_some_and(|ending| ending == "svg" || ending == "png");
    match run.script() {
        Some(script) if is_picture => keep_inputs(output, [script]),
        Some(script) => keep_script(output, &script, |_| false),
        None => Ok(()),
    }
}

/// The path of a file that a command writes into a folder under a name of its own choice. A link there is followed only
/// within the folder. The error is a sentence.
pub(super) fn within(folder: &Path, name: &str) -> Result<PathBuf, String> {
    files::path_in(folder, name).map_err(|why| format!("cannot write {}: {why}", folder.join(name).display()))
}
