//! The settings that a script or page has from its project.

use diagnostics::PathText;
use inputs::files::UserFiles;
use simulation::project::{ProjectError, ProjectFile};

use crate::errors::{Place, Problem, Report, Sources};
use crate::recorded;
use crate::script::Script;

/// The project of a script. A recording keeps the settings with which it was made: its requests fit no other cluster.
pub fn of(files: &UserFiles, script: &Script) -> Result<ProjectFile, ProjectError> {
    let Some(recorded) = recorded::options(&script.text) else { return ProjectFile::find(files, &script.folder) };
    let project = ProjectFile::with_cluster(files, &script.folder, recorded.project);
    project.record();
    Ok(project)
}

/// Keys and their values as the inside of a script's map.
pub fn map_entries(keys: &[(&str, impl AsRef<str>)]) -> String {
    keys.iter().map(|(key, value)| format!("{key}: {}", value.as_ref())).collect::<Vec<_>>().join(", ")
}

/// Whether a key of a map needs no quotes in a script.
pub fn is_plain_key(name: &str) -> bool {
    name.chars().all(|letter| letter.is_ascii_alphabetic() || letter == '_') && rhai::is_valid_function_name(name)
}

pub(crate) fn report(error: &ProjectError) -> Report {
    let place = Place { file: error.file.to_text(), line: error.line.unwrap_or(0), column: 0 };
    Report::at(Problem::of(error.cause.diagnostic()), place, &Sources::new())
}
