//! Functions of the library that read from the machine's own disk; those of `simulation` take any.

use std::path::{Path, PathBuf};

use inputs::files::UserFiles;
use serde_json::Value;
use simulation::session::Overrides;
use wavetank_engine::Setup;
use wavetank_engine::container::images::Images;
use wavetank_engine::scheduler::config::SchedulerConfiguration;

/// The value of `images` in `cluster(#{ … })`; a file that it names is in `folder`.
pub fn images_from_script(value: &Value, folder: &Path) -> Result<Images, String> {
    simulation::spec::images::from_script(value, &UserFiles::real().folder(folder)).map_err(|error| error.to_string())
}

/// Reads a saved cluster. The error is a sentence.
pub fn read_saved_cluster(paths: &[PathBuf]) -> Result<import::Saved, String> {
    simulation::saved_cluster::read_named(&UserFiles::real(), paths)
}

/// The value of `key` in `cluster(#{ … })`; a file that it names is in `folder`.
pub fn scheduler_from_script(key: &str, value: &Value, folder: &Path) -> Result<SchedulerConfiguration, String> {
    simulation::scheduler_file::from_script(key, value, &UserFiles::real().folder(folder))
        .map_err(|error| error.to_string())
}

/// Reads a file named on the command line.
pub fn scheduler_from_file(path: &Path) -> Result<SchedulerConfiguration, String> {
    simulation::scheduler_file::from_file(&UserFiles::real(), path)
}

/// The folder in which the commands of a page are typed: the one from the page's own up to `top` below which most of
/// the `named` paths are.
pub fn start_folder(page: &Path, top: &Path, named: &[String]) -> PathBuf {
    simulation::session::workstation::project::start_folder(&UserFiles::real(), page, top, named)
}

/// The setup that `spec` describes.
pub fn setup(spec: &Value, overrides: &Overrides) -> Result<Setup, String> {
    simulation::spec::setup(spec, &overrides.context(&UserFiles::real())).map_err(|error| error.to_string())
}

/// The setup that `spec` describes, and the manifests that are applied before the script begins.
pub fn cluster(spec: &Value, overrides: &Overrides) -> Result<(Setup, Vec<Value>), String> {
    simulation::spec::cluster(spec, &overrides.context(&UserFiles::real()))
        .map(|(setup, manifests, _)| (setup, manifests))
        .map_err(|error| error.to_string())
}
