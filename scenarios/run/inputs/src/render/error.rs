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
    /// `command` fetches it.
    NotOnDisk {
        what: String,
        command: Option<String>,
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

    /// Both in one, so that one command fetches all that is missing.
    pub(super) fn and(self, other: RenderError) -> RenderError {
        use RenderError::NotOnDisk;
        match (self, other) {
            (NotOnDisk { what, command: Some(first) }, NotOnDisk { command: Some(second), .. }) => {
                // Any later `&&` may be within quotes.
                let step = match second.split_once(" && ") {
                    Some((start, rest)) if !start.contains('\'') && first.starts_with(start) => rest,
                    _ => second.as_str(),
                };
                NotOnDisk {
                    what,
                    command: Some(if first.contains(step) { first } else { format!("{first} && {step}") }),
                }
            }
            (first, _) => first,
        }
    }

    /// Whether it is about this machine and not about the files, so that no report should go on without them.
    pub(super) fn is_fatal(&self) -> bool {
        matches!(self, RenderError::Program(error) if !matches!(error, ProgramError::NotAllowed(_) | ProgramError::Failed(..)))
    }
}

/// A word of a command that the user is to run.
pub(super) fn quote(word: &str) -> String {
    go::shellescape::quote_unless(word, |c| c.is_ascii_alphanumeric() || "-_./:@+".contains(c))
}
