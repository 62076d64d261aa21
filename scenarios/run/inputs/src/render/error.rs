//! Why something is not rendered.

use std::path::{Path, PathBuf};

use host_files::program::ProgramError;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RenderError {
    #[error("{}: {why}", .path.display())]
    Unreadable { path: PathBuf, why: String },
    #[error("{}, line {line}: {why}", .path.display())]
    Syntax { path: PathBuf, line: usize, why: String },
    #[error("{0}\nhelp: if the real kustomize can build it, add --allow-run kustomize")]
    Refused(String),
    #[error("{0}")]
    Unsupported(String),
    /// `command` fetches it.
    #[error("{what} is not on disk")]
    NotOnDisk { what: String, command: Option<String> },
    #[error(transparent)]
    Program(#[from] ProgramError),
}

impl RenderError {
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

impl From<RenderError> for String {
    fn from(error: RenderError) -> Self {
        error.to_string()
    }
}
