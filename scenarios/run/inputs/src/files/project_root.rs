//! Finds the project that a folder belongs to.

use std::path::{Path, PathBuf};

use diagnostics::PathText;
use host_files::Links;

use super::UserFiles;

/// The file that makes its folder a project.
pub const PROJECT_FILE: &str = "wavetank.toml";

impl UserFiles {
    /// The nearest folder with a project file, from `folder` upwards, without symlinks.
    pub fn project_root(&self, folder: &Path) -> Option<PathBuf> {
        self.nearest_project(folder).filter(|root| self.why_no_project(root, folder).is_none())
    }

    /// A warning if the nearest project file does not count.
    pub fn ignored_project(&self, folder: &Path) -> Option<String> {
        let root = self.nearest_project(folder)?;
        let why = self.why_no_project(&root, folder)?;
        let file = root.join(PROJECT_FILE);
        Some(format!("{} is ignored, because {why}; give the project a folder of its own", file.to_text()))
    }

    fn nearest_project(&self, folder: &Path) -> Option<PathBuf> {
        let has_file = |above: &&Path| self.disk.entry(&above.join(PROJECT_FILE), Links::Keep).is_some();
        self.resolved(folder).ancestors().filter(|above| above.has_root()).find(has_file).map(Path::to_owned)
    }

    /// Why a project file in `root` does not count for `folder`, if it does not.
    pub fn why_no_project(&self, root: &Path, folder: &Path) -> Option<&'static str> {
        if self.disk.is_shared(root) {
            return Some("any user can put files there");
        }
        // A script that is beside the file may read that folder anyway.
        let has_home = root.parent().is_none() || self.disk.home().is_some_and(|home| home.starts_with(root));
        (has_home && root != self.resolved(folder)).then_some("every script below it could read your home folder")
    }
}
