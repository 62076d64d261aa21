//! The paths of a project file stay below its folder, on every system.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use diagnostics::PathText;
use host_files::{Entry, Links};
use inputs::files::{REPOSITORIES, UserFiles};
use serde_json::Value;

use super::{Cause, ProjectError, ProjectFile};

/// The output folder, in the working directory, unless a project names one.
pub const OUT: &str = "out";
/// Maximum length of a path. [bytes]
const MAX_LENGTH: usize = 1_024;

impl ProjectFile {
    /// The folder in which runs get their folders. Unlike reading, no option lets a symlink lead out of the project.
    pub fn output_folder(&self) -> Result<PathBuf, ProjectError> {
        let Some(name) = self.document.values.get("out").and_then(Value::as_str) else {
            return self.default_folder(OUT);
        };
        let error = |cause| self.error(self.document.line("out"), cause);
        if name == "." {
            return Err(error(Cause::OutIsRoot));
        }

        let refused = self.find_symlink_away(&self.root.path, name);
        refused.map_or(Ok(self.root.path.join(name)), |symlink| Err(error(Cause::Symlink(symlink))))
    }

    /// A folder in the working directory that a command writes unless the user names another. A pull request may have
    /// put a symlink there.
    pub fn default_folder(&self, name: &str) -> Result<PathBuf, ProjectError> {
        let to_error =
            |symlink: PathBuf| ProjectError { file: name.into(), line: None, cause: Cause::Symlink(symlink) };
        self.find_symlink_away(Path::new(""), name).map(to_error).map_or(Ok(name.into()), Err)
    }

    /// A symlink on the way from `top` to an output folder, or within that, which leads out of `top`.
    fn find_symlink_away(&self, top: &Path, name: &str) -> Option<PathBuf> {
        let folder = top.join(name);
        let on_the_way = folder.ancestors().take(name.split('/').count()).map(Path::to_owned);
        let runs = self.entries(&folder);
        // Commands also write into folders of a run, such as the results of a sweep.
        let within_runs = runs.iter().flat_map(|run| self.entries(run)).filter(|path| self.root.files.has_folder(path));

        on_the_way.chain(runs.clone()).chain(within_runs).find(|path| self.leads_away(top, path))
    }

    fn entries(&self, folder: &Path) -> BTreeSet<PathBuf> {
        self.root.files.disk().list(folder).unwrap_or_default().iter().map(|name| folder.join(name)).collect()
    }

    /// Whether a path is a symlink to a place that `out` could not name.
    fn leads_away(&self, top: &Path, path: &Path) -> bool {
        let files = &self.root.files;
        let is_writable = |target: PathBuf| {
            let below = target.strip_prefix(files.resolved(top));
            below.is_ok_and(|below| below_root(&below.to_text()).is_ok_and(|name| name != "."))
        };
        files.disk().entry(path, Links::Keep) == Some(Entry::Other)
            && !files.disk().resolve(path).is_ok_and(is_writable)
    }
}

/// A path of the file with `/` between its parts, and without `..`.
pub(super) fn below_root(written: &str) -> Result<String, Cause> {
    if written.trim().is_empty() || written.len() > MAX_LENGTH || written.contains(|c: char| c.is_control() || c == '"')
    {
        return Err(Cause::NoPath(written.chars().take(MAX_LENGTH).collect()));
    }

    let path = kubectl::clean_path(&written.replace('\\', "/"));
    let has_drive = path.as_bytes().get(1) == Some(&b':');
    if has_drive || matches!(path.split('/').next(), Some("" | ".." | "~")) {
        return Err(Cause::Outside(path));
    }
    if path.split('/').any(is_version_control) {
        return Err(Cause::VersionControl(path));
    }
    Ok(path)
}

/// A file in such a folder can start a program, as a hook. Windows and macOS know the folder by several names.
fn is_version_control(name: &str) -> bool {
    let name = name.split(':').next().unwrap_or(name).trim_end_matches(['.', ' ']).to_lowercase();
    REPOSITORIES.contains(&name.as_str()) || name == "git~1"
}

/// A folder by its path from the working directory, if one of them contains the other.
pub(super) fn from_here(files: &UserFiles, folder: &Path) -> PathBuf {
    let here = files.resolved(Path::new("."));
    let down = folder.strip_prefix(&here).map(Path::to_owned);
    let up = here.strip_prefix(folder).map(|below| below.iter().map(|_| "..").collect());
    down.or(up).unwrap_or_else(|_| folder.to_owned())
}
