//! What can be wrong with a project file.

use std::fmt;
use std::path::PathBuf;

use diagnostics::{Diagnostic, Hint, Place};

use super::keys::VERSION;

/// An error in a project file, with its place.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProjectError {
    pub file: PathBuf,
    /// From 1; `None` if it is about the whole file.
    pub line: Option<usize>,
    pub cause: Cause,
}

/// It prints without its hint.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Cause {
    #[error("cannot read the project file: {0}")]
    Unreadable(String),
    #[error("invalid TOML: {0}")]
    Syntax(String),
    #[error("invalid TOML: {0}")]
    Backslash(String),
    #[error("this wavetank reads `version = {VERSION}`, not {0}")]
    Version(String),
    #[error("unknown key `{key}`")]
    UnknownKey { key: String, hint: String },
    #[error("`{0}` is set twice: at the top and in [cluster]")]
    Twice(String),
    #[error("`{key}` must be {expected}")]
    Type { key: String, expected: &'static str },
    #[error("values are nested more than {0} deep")]
    TooDeep(usize),
    #[error("a dotted key has more than {0} parts")]
    LongKey(usize),
    #[error("{0:?} is not a path")]
    NoPath(String),
    #[error("the path {0:?} is absolute, or leads outside of the project's folder")]
    Outside(String),
    #[error("the path {0:?} is in the folder of a version control system")]
    VersionControl(String),
    #[error("`out` cannot be the project's folder itself")]
    OutIsRoot,
    #[error("{0:?} is a symlink that leads outside of the folders that the project may write")]
    Symlink(PathBuf),
    #[error("{0} more exceptions would make the file too large")]
    TooManyExceptions(usize),
    #[error("exceptions cannot be added to `accept = […]`")]
    InlineExceptions,
    /// As the reader of `cluster(…)` words it.
    #[error("{}", .0.without_hints())]
    Value(Box<Diagnostic>),
}

impl Cause {
    pub(super) fn of_value(why: Diagnostic) -> Self {
        Cause::Value(Box::new(why))
    }

    pub fn diagnostic(&self) -> Diagnostic {
        let hint = self.hint().map(|hint| make_printable(&hint)).filter(|hint| !hint.is_empty());
        Diagnostic::new(make_printable(&self.to_string())).with_hints(hint.map(Hint::new))
    }

    fn hint(&self) -> Option<String> {
        let hint = match self {
            Cause::Backslash(_) => {
                "put a string that has backslashes in single quotes, or write a path with `/`".to_owned()
            }
            Cause::Version(_) => "a higher number needs a newer wavetank".to_owned(),
            Cause::UnknownKey { hint, .. } => hint.to_owned(),
            Cause::Outside(_) => {
                "write a path below the folder of this file; only the command line can name other places".to_owned()
            }
            Cause::OutIsRoot => "name a folder below it, such as \"out\"".to_owned(),
            Cause::Symlink(_) => "remove it, or name the output folder with --out".to_owned(),
            Cause::TooManyExceptions(_) => "accept many objects at once, as with object = \"shop:*\"".to_owned(),
            Cause::InlineExceptions => "write each as a table [[accept]]".to_owned(),
            Cause::Value(why) => Vec::from_iter(why.hints.iter().map(|hint| hint.text.as_str())).join("\n"),
            _ => return None,
        };
        Some(hint)
    }
}

/// Replaces the characters by which a file could steer the terminal.
fn make_printable(text: &str) -> String {
    text.trim_end().replace(|c: char| c.is_control() && c != '\n', "\u{fffd}")
}

impl ProjectError {
    pub fn diagnostic(&self) -> Diagnostic {
        let place = self.line.map_or_else(|| Place::file(&self.file), |line| Place::line(&self.file, line));
        self.cause.diagnostic().at(place)
    }
}

impl fmt::Display for ProjectError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.diagnostic().fmt(f)
    }
}

impl std::error::Error for ProjectError {}
