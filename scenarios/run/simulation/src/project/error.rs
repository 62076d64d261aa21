//! What can be wrong with a project file.

use std::fmt;
use std::path::PathBuf;

use diagnostics::{Diagnostic, Place};

use super::keys::VERSION;

/// An error in a project file, with its place.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ProjectError {
    pub file: PathBuf,
    /// From 1; `None` if it is about the whole file.
    pub line: Option<usize>,
    pub cause: Cause,
}

/// It prints as a message, and perhaps a hint in a second line.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Cause {
    #[error("cannot read the project file: {0}")]
    Unreadable(String),
    #[error("invalid TOML: {0}")]
    Syntax(String),
    #[error("invalid TOML: {0}\nput a string that has backslashes in single quotes, or write a path with `/`")]
    Backslash(String),
    #[error("this wavetank reads `version = {VERSION}`, not {0}\na higher number needs a newer wavetank")]
    Version(String),
    #[error("unknown key `{key}`\n{hint}")]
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
    #[error(
        "the path {0:?} is absolute, or leads outside of the project's folder\n\
         write a path below the folder of this file; only the command line can name other places"
    )]
    Outside(String),
    #[error("the path {0:?} is in the folder of a version control system")]
    VersionControl(String),
    #[error("`out` cannot be the project's folder itself\nname a folder below it, such as \"out\"")]
    OutIsRoot,
    #[error(
        "{0:?} is a symlink that leads outside of the folders that the project may write\n\
         remove it, or name the output folder with --out"
    )]
    Symlink(PathBuf),
    #[error(
        "{0} more exceptions would make the file too large\naccept many objects at once, as with object = \"shop:*\""
    )]
    TooManyExceptions(usize),
    #[error("exceptions cannot be added to `accept = […]`\nwrite each as a table [[accept]]")]
    InlineExceptions,
    /// As the reader of `cluster(…)` words it.
    #[error("{0}")]
    Value(String),
}

impl Cause {
    /// Its text, without characters by which a file could steer the terminal.
    pub fn printable(&self) -> String {
        self.to_string().trim_end().replace(|c: char| c.is_control() && c != '\n', "\u{fffd}")
    }
}

impl ProjectError {
    pub fn diagnostic(&self) -> Diagnostic {
        let place = self.line.map_or_else(|| Place::file(&self.file), |line| Place::line(&self.file, line));
        // The readers of `cluster(…)` label their hints.
        let text = self.cause.printable().replace("\nhelp: ", "\n");
        match text.split_once('\n') {
            Some((message, hint)) => Diagnostic::new(message).at(place).with_hint(hint),
            None => Diagnostic::new(text).at(place),
        }
    }
}

impl fmt::Display for ProjectError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.diagnostic().fmt(f)
    }
}

impl std::error::Error for ProjectError {}
