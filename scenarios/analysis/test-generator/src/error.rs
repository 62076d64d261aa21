//! Why no tests are written.

use std::path::PathBuf;

use artifacts::writer::WriteError;
use inputs::render::RenderError;
use simulation::project::ProjectError;

#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    #[error("cannot read {path}: {why}")]
    Unreadable { path: String, why: String },
    #[error("tests cannot read standard input\nhelp: save the manifests in a file, and name that")]
    StandardInput,
    #[error("{0} belongs to a Helm chart\nhelp: name the folder of its Chart.yaml, with --values if it needs any")]
    Chart(String),
    #[error("{folder} has kustomizations in its subfolders\nhelp: name the one to test: {}", .found.join(", "))]
    Kustomizations { folder: String, found: Vec<String> },
    #[error(transparent)]
    Render(#[from] RenderError),
    #[error("{0} has no Kubernetes manifests")]
    NoManifests(String),
    #[error(
        "the manifests have no Deployment, StatefulSet, DaemonSet, Job, CronJob or Pod, so there is nothing to test"
    )]
    NoWorkloads,
    #[error(
        "the manifests have {object} twice, with different content: in {first} and in {second}\n\
         help: name only the files that you deploy together, as in: wavetank new --tests-for {}",
        command_line::quoted(.first)
    )]
    Duplicate { object: String, first: String, second: String },
    #[error("the manifests have a {kind} with the invalid name or namespace {name:?}\nhelp: render templates first")]
    InvalidName { kind: String, name: String },
    #[error(
        "{} is outside of the project in {}\n\
         help: run this command, or `wavetank new --project`, in a folder that contains both manifests and tests",
        .path.display(), .root.display()
    )]
    Outside { path: PathBuf, root: PathBuf },
    #[error(
        "a wavetank.toml in {} would be ignored, because {why}\nhelp: give the project a folder of its own",
        .root.display()
    )]
    IgnoredProject { root: PathBuf, why: &'static str },
    #[error(
        "{} exists already, so nothing was written\n\
         help: delete the old tests, or choose another folder: wavetank new FOLDER --tests-for PATH",
        .0.display()
    )]
    Exists(PathBuf),
    #[error("{0}")]
    Unwritable(String),
    #[error(transparent)]
    Project(#[from] ProjectError),
    #[error(transparent)]
    Write(#[from] WriteError),
}

impl Error {
    pub(crate) fn unreadable(path: impl ToString, why: impl ToString) -> Self {
        Error::Unreadable { path: path.to_string(), why: why.to_string() }
    }
}
