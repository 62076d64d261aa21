//! Finds the pages and scripts of a site.

use std::path::{Path, PathBuf};

use host_files::Entry;
use script::page::{Form, is_page, is_scenario};
use simulation::files::{Folder, UserFiles};

use super::super::folder::entries;
use super::super::write_stderr;

/// A page or script, and the name of its chapter if that is not its own.
pub(super) struct Found {
    pub path: PathBuf,
    pub name: Option<String>,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum NotFound {
    #[error("there is no file or folder {}", .0.display())]
    Missing(PathBuf),
    #[error("{} is neither a page (*.md) nor a script (*.rhai)", .0.display())]
    OtherFile(PathBuf),
    #[error("there is no page (*.md) or script (*.rhai) in {}", .0.display())]
    Empty(PathBuf),
    #[error("{0}")]
    Unreadable(String),
}

/// Files that stand for their folders.
const INDEXES: [&str; 3] = ["readme", "index", "_index"];

/// The named files in their order, and those of the named folders.
pub(super) fn find(paths: &[PathBuf]) -> Result<Vec<Found>, NotFound> {
    let mut found = Vec::new();
    for path in paths {
        let before = found.len();
        if path.is_dir() {
            walk(&UserFiles::real().of_script(path, true).folder(path), Path::new(""), &mut found)?;
        } else if !path.exists() {
            return Err(NotFound::Missing(path.clone()));
        } else if is_source(path) {
            let folder = path.canonicalize().ok().and_then(|path| Some(path.parent()?.file_name()?.to_owned()));
            let name = folder.filter(|_| is_index(path)).map(|folder| folder.to_string_lossy().into_owned());
            found.push(Found { path: path.clone(), name });
        } else {
            return Err(NotFound::OtherFile(path.clone()));
        }
        if found.len() == before {
            return Err(NotFound::Empty(path.clone()));
        }
    }
    Ok(found)
}

fn is_script(path: &Path) -> bool {
    path.extension().is_some_and(|ending| ending == "rhai")
}

pub(in crate::cli) fn is_source(path: &Path) -> bool {
    is_script(path) || is_page(&path.file_name().unwrap_or_default().to_string_lossy())
}

fn is_index(path: &Path) -> bool {
    path.file_stem().is_some_and(|stem| INDEXES.iter().any(|index| stem.eq_ignore_ascii_case(index)))
}

/// Adds the pages of a folder, then its scripts. If it has none but an index, its folders are the chapters.
fn walk(named: &Folder, below: &Path, found: &mut Vec<Found>) -> Result<(), NotFound> {
    let (mut paths, mut folders) = (Vec::new(), Vec::new());
    for (path, entry) in entries(named, below).map_err(NotFound::Unreadable)? {
        let name = path.file_name().unwrap_or_default();
        match entry {
            Ok(Entry::Folder) if !name.as_encoded_bytes().starts_with(b".") => folders.push(below.join(name)),
            _ if !is_source(&path) => {}
            Ok(Entry::File { .. }) => paths.push(path),
            Ok(_) => {}
            Err(why) => write_stderr(&format!("warning: {} is left out: {why}", path.display())),
        }
    }
    // The steps of a scenario are one chapter, and any other `index.json` is none.
    let scenario = is_scenario(&UserFiles::real(), &named.path.join(below));
    paths.retain(|path| is_script(path) || scenario == (Form::of(&path.to_string_lossy()) == Some(Form::Scenario)));
    paths.sort_by_key(|path| (is_script(path), !below.as_os_str().is_empty() && !is_index(path), path.clone()));
    let has_own = scenario || paths.iter().any(|path| !is_index(path));
    for path in paths {
        let own = path.file_stem().filter(|_| !is_index(&path));
        let parts: Vec<_> = below.iter().chain(own).map(|part| part.to_string_lossy()).collect();
        found.push(Found { name: (!below.as_os_str().is_empty()).then(|| parts.join("-")), path });
    }
    let is_written = |folder: &PathBuf| WRITTEN.iter().any(|manifest| named.path.join(folder).join(manifest).exists());
    for folder in folders.iter().filter(|folder| !has_own && !is_written(folder) && !folder.ends_with("node_modules")) {
        walk(named, folder, found)?;
    }
    Ok(())
}

/// Files by which the folders of sites and runs are known.
const WRITTEN: [&str; 2] = [super::BOOK.manifest, "wavetank-run.json"];
