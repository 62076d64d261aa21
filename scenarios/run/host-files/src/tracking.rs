//! Which files git tracks, and which it ignores.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use diagnostics::PathText;

use crate::git::list;
use crate::program::ProgramError;

/// Maximum number of paths in one call of git. A command line on Windows has at most 32,767 characters.
const MAX_PATHS: usize = 100;

/// Each run of a sweep asks about the same files.
static KNOWN: Mutex<BTreeMap<PathBuf, GitStatus>> = Mutex::new(BTreeMap::new());

/// What git says about a file. A folder is tracked or untracked if one of its files is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GitStatus {
    /// Even if it also matches a rule of `.gitignore`.
    Tracked,
    /// It is in a repository, but neither tracked nor ignored.
    Untracked,
    Ignored,
    NoRepository,
    /// A `.gitignore` may apply to it, but git is missing, or refuses the repository of another user.
    Unknown(ProgramError),
}

impl GitStatus {
    pub fn may_be_ignored(&self) -> bool {
        matches!(self, GitStatus::Ignored | GitStatus::Unknown(_))
    }
}

pub(crate) fn classify(paths: &[PathBuf]) -> Vec<GitStatus> {
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    let mut by_repository: BTreeMap<&Path, Vec<&Path>> = BTreeMap::new();
    for path in paths {
        if known.contains_key(path) {
            continue;
        }
        // A repository does not answer for the files of its submodules, so ask the nearest one.
        match path.ancestors().find(|above| above.join(".git").exists()) {
            Some(root) if root != path && path.symlink_metadata().is_ok() => {
                by_repository.entry(root).or_default().push(path);
            }
            Some(_) => drop(known.insert(path.clone(), GitStatus::Untracked)),
            None => drop(known.insert(path.clone(), GitStatus::NoRepository)),
        }
    }

    for (root, paths) in by_repository {
        for some in paths.chunks(MAX_PATHS) {
            let rows = list_not_ignored(root, some);
            for path in some {
                known.insert(path.to_path_buf(), find_status(root, path, &rows));
            }
        }
    }
    paths.iter().map(|path| known[path].clone()).collect()
}

/// A row is a letter, a blank and a path. The letter of an untracked file is `?`.
fn list_not_ignored(root: &Path, paths: &[&Path]) -> Result<Vec<String>, ProgramError> {
    let names = Vec::from_iter(paths.iter().map(|path| path.strip_prefix(root).unwrap_or(path).to_text()));
    let mut arguments =
        vec!["--literal-pathspecs", "ls-files", "-z", "-t", "--cached", "--others", "--exclude-standard", "--"];
    arguments.extend(names.iter().map(String::as_str));
    list(root, &arguments)
}

fn find_status(root: &Path, path: &Path, rows: &Result<Vec<String>, ProgramError>) -> GitStatus {
    let rows = match rows {
        Ok(rows) => rows,
        Err(error) => {
            let mut folders = path.ancestors().take_while(|above| above.starts_with(root));
            let has_rules = folders.any(|folder| folder.join(".gitignore").exists());
            return if has_rules { GitStatus::Unknown(error.clone()) } else { GitStatus::NoRepository };
        }
    };

    let mut status = GitStatus::Ignored;
    for (letter, name) in rows.iter().filter_map(|row| row.split_once(' ')) {
        if !root.join(name).starts_with(path) {
            continue;
        }
        if letter != "?" {
            return GitStatus::Tracked;
        }
        status = GitStatus::Untracked;
    }
    status
}
