//! Why no tests are written.

use std::path::PathBuf;

use artifacts::writer::WriteError;
use diagnostics::{Diagnostic, PathText};
use inputs::render::RenderError;
use simulation::project::ProjectError;

#[derive(Debug, thiserror::Error)]
#[error("{}", self.diagnostic())]
pub enum Error {
    Unreadable {
        path: String,
        why: String,
    },
    StandardInput,
    Chart(String),
    Kustomizations {
        folder: String,
        found: Vec<String>,
    },
    #[error(transparent)]
    Render(#[from] RenderError),
    NoManifests(String),
    NoWorkloads,
    /// The keys of `--set` whose values may be private, and for which the chart takes no stand-in.
    PrivateValues(String),
    Duplicate {
        object: String,
        first: String,
        second: String,
    },
    InvalidName {
        kind: String,
        name: String,
    },
    Outside {
        path: PathBuf,
        root: PathBuf,
    },
    IgnoredProject {
        root: PathBuf,
        why: &'static str,
    },
    Exists(PathBuf),
    Unwritable(String),
    #[error(transparent)]
    Project(#[from] ProjectError),
    #[error(transparent)]
    Write(#[from] WriteError),
}

impl Error {
    pub fn diagnostic(&self) -> Diagnostic {
        match self {
            Error::Unreadable { path, why } => Diagnostic::new(format!("cannot read {path}: {why}")),
            Error::StandardInput => Diagnostic::new("tests cannot read standard input")
                .with_hint("save the manifests in a file, and pass that file instead"),
            Error::Chart(file) => Diagnostic::new(format!("{file} belongs to a Helm chart"))
                .with_hint("pass the folder that contains its Chart.yaml, and add --values if the chart needs values"),
            Error::Kustomizations { folder, found } => {
                Diagnostic::new(format!("{folder} has kustomizations in its subfolders"))
                    .with_hint(format!("pass the one that you want to test: {}", found.join(", ")))
            }
            Error::NoManifests(path) => Diagnostic::new(format!("{path} has no Kubernetes manifests")),
            Error::NoWorkloads => Diagnostic::new(
                "the manifests have no Deployment, StatefulSet, DaemonSet, Job, CronJob or Pod, \
                 so there is nothing to test",
            ),
            Error::PrivateValues(keys) => Diagnostic::new(format!(
                "the tests must not have the value of --set {keys}, which may be private, but with another value the \
                 chart fails or has other objects"
            ))
            .with_hint("write a value that others may see into a file, and pass that file with --values"),
            Error::Duplicate { object, first, second } => {
                let message =
                    format!("the manifests have {object} twice, with different content: in {first} and in {second}");
                let example = format!("wavetank new --tests-for {}", command_line::quoted(first));
                Diagnostic::new(message)
                    .with_hint(format!("name only the files that you deploy together, as in: {example}"))
            }
            Error::InvalidName { kind, name } => {
                Diagnostic::new(format!("the manifests have a {kind} with the invalid name or namespace {name:?}"))
                    .with_hint("render templates first")
            }
            Error::Outside { path, root } => {
                let message = format!("{} is outside of the project in {}", path.to_text(), root.to_text());
                Diagnostic::new(message).with_hint(
                    "run this command, or `wavetank new --project`, in a folder that contains both manifests and tests",
                )
            }
            Error::IgnoredProject { root, why } => {
                Diagnostic::new(format!("a wavetank.toml in {} would be ignored, because {why}", root.to_text()))
                    .with_hint("give the project a folder of its own")
            }
            Error::Exists(path) => {
                Diagnostic::new(format!("{} exists already, so nothing was written", path.to_text()))
                    .with_hint("delete the old tests, or choose another folder: wavetank new FOLDER --tests-for PATH")
            }
            Error::Unwritable(why) => Diagnostic::new(why),
            Error::Render(error) => error.diagnostic(),
            Error::Project(error) => error.diagnostic(),
            Error::Write(error) => error.diagnostic(),
        }
    }

    pub(crate) fn unreadable(path: impl ToString, why: impl ToString) -> Self {
        Error::Unreadable { path: path.to_string(), why: why.to_string() }
    }
}
