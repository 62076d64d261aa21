//! What a site has from `[course]` in its project's file.

use std::path::{Path, PathBuf};

use artifacts::lesson::{Lesson, Part};
use inputs::files::UserFiles;
use script::page::unmatched_rules;
use simulation::project::{ProjectError, ProjectFile};

use super::super::error::CommandError;
use super::super::write_stderr;

/// The project of a file or folder.
pub(in crate::cli) fn project_of(path: &Path) -> Result<ProjectFile, ProjectError> {
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    ProjectFile::find(&UserFiles::real(), if path.is_dir() { path } else { parent })
}

/// Warns of the rules that match nothing in the projects of some pages. Their runs report a file that cannot be read.
pub(in crate::cli) fn warn_of_unmatched_rules<'a>(pages: impl IntoIterator<Item = &'a PathBuf>) {
    let files = UserFiles::real();
    let pages = pages.into_iter().filter(|path| path.extension().is_none_or(|ending| ending != "rhai"));
    let roots = pages.filter_map(|path| files.project_root(files.resolved(path).parent()?));
    for root in std::collections::BTreeSet::from_iter(roots) {
        for warning in project_of(&root).iter().flat_map(unmatched_rules) {
            write_stderr(&format!("warning: {warning}"));
        }
    }
}

/// Gives the sections of a script the pictures that rules name. Those of a page have them from its run.
pub(in crate::cli) fn apply_picture_rules(lesson: &mut Lesson, path: &Path) -> Result<(), CommandError> {
    if path.extension().is_none_or(|ending| ending != "rhai") {
        return Ok(());
    }
    let mut marks = Vec::new();
    for part in &lesson.parts {
        if let Part::Section { title, .. } = part {
            marks.push(title.as_str());
        }
    }
    let script = script::Script::load(&UserFiles::real(), path)?;
    lesson.pictures = script::page::list_script_pictures(&project_of(path)?, &script, &marks);
    Ok(())
}
