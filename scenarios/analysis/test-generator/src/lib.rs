//! `wavetank new --tests-for`: writes snapshot tests for the manifests of an application.
//!
//! The tests apply the manifests by their paths, so they test later edits. They find workloads, Services and Secrets
//! when they run, and make the same trials as `check`. What the manifests show today of the programs and the cluster is
//! written down beside them: a later edit that contradicts it changes the outcome.
//!
//! Earlier versions generated tests with fixed lists of those objects. Users have committed such tests, so they must
//! continue to work.
//!
//! * `sources` reads the manifests, and `application` finds the workloads and Services in them.
//! * `private_values` keeps passwords out of the tests.
//! * `images`, `nodes`, `stand_ins`, `timing` and `usage` infer what the manifests expect.
//! * `scripts` fills the templates, `project` adds to `wavetank.toml`, and `trial` tries the result.

mod application;
mod error;
mod images;
mod nodes;
mod private_values;
mod project;
mod scripts;
mod sources;
mod stand_ins;
mod text;
mod timing;
mod trial;
mod usage;

use std::path::{Path, PathBuf};

use artifacts::writer::{self, Audience, Readers};
use inputs::files::UserFiles;
use inputs::render;

use crate::application::Application;
pub use crate::error::Error;
use crate::project::Project;
use crate::scripts::Suite;
use crate::sources::Sources;

/// What [`generate`] has done.
#[derive(Debug)]
pub struct Generated {
    pub written: Vec<PathBuf>,
    /// What was assumed or left out.
    pub notes: Vec<String>,
    /// Why the application does not come up in the first test; empty if it does.
    pub problems: Vec<String>,
}

/// Writes tests for files, folders, kustomizations and charts into `folder`, and runs the first.
///
/// # Errors
/// The manifests cannot be tested, or a file is in the way. Nothing is written then.
pub fn generate(manifests: &[PathBuf], folder: &Path, options: &render::Options) -> Result<Generated, Error> {
    let project = Project::around(&UserFiles::real(), folder)?;
    let sources = Sources::read(&project, manifests, options)?;
    let application = Application::of(&sources)?;

    let mut notes = sources.notes.clone();
    if application.service_ports().is_empty() {
        notes.push(
            "the manifests have no Service to send requests to, so the tests cannot detect lost requests".to_owned(),
        );
    }
    let images = images::describe(&application, &project, &project.describe_origins().make_mask(), &mut notes);
    let stand_ins = stand_ins::for_cluster(&application, &project, &mut notes);
    let suite = Suite { application: &application, project: &project, sources: &sources, images: &images, stand_ins };
    let files: Vec<(PathBuf, String)> =
        suite.files().into_iter().map(|(name, text)| (folder.join(name), text)).collect();

    if let Some((path, _)) = files.iter().find(|(path, _)| path.symlink_metadata().is_ok()) {
        return Err(Error::Exists(path.clone()));
    }
    writer::check_folder(&folder.join("lib")).map_err(Error::Unwritable)?;

    let mut created = Vec::new();
    let write_all = || {
        for (path, text) in files {
            writer::create(&path, text, Readers::Usual, &Audience::PUBLIC)?;
            created.push(path);
        }
        project.write(&images::toml(&images))
    };
    // A file that stays would be in the way of the next try.
    let of_project = write_all().inspect_err(|_| created.iter().for_each(|path| drop(writer::remove(path))))?;
    let written = of_project.into_iter().chain(created).collect();
    Ok(Generated { written, notes, problems: trial::problems(&folder.join(scripts::START))? })
}
