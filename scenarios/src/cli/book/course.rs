//! What a site has from `[course]` in its project's file, and the draft of further rules.

use std::path::{Path, PathBuf};

use ::book::draft;
use ::book::site::Site;
use inputs::files::{PROJECT_FILE, UserFiles, common_folder};
use script::page::unmatched_rules;
use simulation::project::{ProjectError, ProjectFile};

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

/// The draft, and the file to which it belongs: the project's, or a new one above all chapters.
pub(super) fn draft(site: &Site, project: &ProjectFile) -> Option<(String, PathBuf)> {
    let files = UserFiles::real();
    let here = files.resolved(Path::new("."));
    let sources: Vec<PathBuf> = site.chapters.iter().map(|chapter| files.resolved(&chapter.source)).collect();
    let common = common_folder(sources.first()?.parent()?, &sources);
    let new_root = if common.starts_with(&here) {
        files.repository(common).filter(|it| it.starts_with(&here)).unwrap_or(&here)
    } else {
        common
    };
    let root = files.project_root(&project.course_folder().path.join(".")).unwrap_or_else(|| new_root.to_owned());

    let pages = sources.iter().zip(&site.chapters).filter_map(|(source, chapter)| {
        Some((source.strip_prefix(&root).ok()?.to_string_lossy().replace('\\', "/"), &chapter.lesson))
    });
    let text = draft::text(&Vec::from_iter(pages), project.has_course())?;
    Some((text, root.strip_prefix(&here).unwrap_or(&root).join(PROJECT_FILE)))
}
