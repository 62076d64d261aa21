//! Why something is not rendered.

use std::path::{Path, PathBuf};

use diagnostics::{Diagnostic, Place};
use host_files::program::ProgramError;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.diagnostic())]
#[non_exhaustive]
pub enum RenderError {
    Unreadable {
        path: PathBuf,
        why: String,
    },
    Syntax {
        path: PathBuf,
        line: usize,
        why: String,
    },
    Refused(String),
    Unsupported(String),
    NotOnDisk {
        what: String,
        /// Whether `wavetank fetch` can download it.
        is_remote: bool,
    },
    #[error(transparent)]
    Program(#[from] ProgramError),
}

impl RenderError {
    pub fn diagnostic(&self) -> Diagnostic {
        match self {
            RenderError::Unreadable { path, why } => Diagnostic::new(why).at(Place::file(path)),
            RenderError::Syntax { path, line, why } => Diagnostic::new(why).at(Place::line_in_words(path, *line)),
            RenderError::Refused(why) => {
                Diagnostic::new(why).with_hint("if the real kustomize can build it, add --allow-run kustomize")
            }
            RenderError::Unsupported(why) => Diagnostic::new(why),
            RenderError::NotOnDisk { what, .. } => Diagnostic::new(format!("{what} is not on disk")),
            RenderError::Program(error) => error.diagnostic(),
        }
    }

    pub(super) fn unreadable(path: &Path, why: impl ToString) -> Self {
        RenderError::Unreadable { path: path.to_owned(), why: why.to_string() }
    }

    /// Whether it is about this machine and not about the files, so that no report should go on without them.
    pub(super) fn is_fatal(&self) -> bool {
        matches!(self, RenderError::Program(error) if !matches!(error, ProgramError::NotAllowed(_) | ProgramError::Failed(..)))
    }
}
