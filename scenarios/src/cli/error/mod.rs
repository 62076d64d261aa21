//! The one error of all commands, the one place that prints it, and its exit code.
//!
//! ```text
//! return Err(CommandError::user("no lesson is named").with_hint("name a PATH"));
//! ```
//!
//! `?` converts the errors of other packages; `conversions` lists them.

mod conversions;
#[cfg(test)]
mod tests;

use std::fmt;

use diagnostics::{Diagnostic, Hint, Place};
use script::Report;

use super::{CRASHED, ERROR, signals, write_stderr};

/// The exit code of a command that has come to its end, such as 1 for a failed expectation; or what has stopped it.
pub(super) type CommandResult = Result<u8, CommandError>;

/// Why a command, or a part of its work, has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct CommandError {
    kind: ErrorKind,
    diagnostic: Box<Diagnostic>,
    /// Replaces the usual lines. The errors of a script are printed with their line and a caret.
    own_lines: Option<String>,
}

/// Decides the exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ErrorKind {
    /// The user can fix the cause: the command line, an input, or a place that cannot be written.
    User,
    /// The simulator has panicked, which is a bug in wavetank.
    Crash,
    /// Ctrl-C or SIGTERM has arrived.
    Interrupted { signal: usize },
}

impl ErrorKind {
    pub fn crash_if(is_crash: bool) -> Self {
        if is_crash { ErrorKind::Crash } else { ErrorKind::User }
    }

    pub fn exit_code(self) -> u8 {
        match self {
            ErrorKind::User => ERROR,
            ErrorKind::Crash => CRASHED,
            ErrorKind::Interrupted { signal } => signals::exit_code(signal),
        }
    }
}

impl CommandError {
    pub fn new(kind: ErrorKind, diagnostic: Diagnostic) -> Self {
        CommandError { kind, diagnostic: Box::new(diagnostic), own_lines: None }
    }

    pub fn user(message: impl fmt::Display) -> Self {
        CommandError::new(ErrorKind::User, Diagnostic::new(message))
    }

    /// The errors that have stopped a script; there is at least one. The first gives place, message and hint.
    pub fn of_script(reports: &[Report], is_coloured: bool) -> Self {
        let Report { message, place, hint, .. } = reports.first().expect("a script stops because of an error");
        let place = if place.line == 0 { Place::file(&place.file) } else { Place::line(&place.file, place.line) };
        let diagnostic = Diagnostic::new(message).at(place).with_hints(hint.iter().map(Hint::new));

        let kind = ErrorKind::crash_if(reports.iter().any(Report::is_crash));
        let lines = reports.iter().map(|report| report.render(is_coloured)).collect();
        CommandError { own_lines: Some(lines), ..CommandError::new(kind, diagnostic) }
    }

    /// The same below a line that says what the errors have prevented.
    pub fn of_script_with_heading(heading: &str, reports: &[Report]) -> Self {
        let error = CommandError::of_script(reports, false);
        CommandError { own_lines: Some(format!("error: {heading}:\n{}", error.lines())), ..error }
    }

    pub fn at(self, place: Place) -> Self {
        self.map(|diagnostic| diagnostic.at(place))
    }

    pub fn with_hint(self, text: impl Into<String>) -> Self {
        self.with_hints([Hint::new(text)])
    }

    pub fn with_hints(self, hints: impl IntoIterator<Item = Hint>) -> Self {
        self.map(|diagnostic| diagnostic.with_hints(hints))
    }

    /// Puts the work that has failed in front of the message.
    pub fn with_context(self, context: impl fmt::Display) -> Self {
        self.map(|diagnostic| diagnostic.with_context(context))
    }

    pub fn with_kind(self, kind: ErrorKind) -> Self {
        CommandError { kind, ..self }
    }

    /// Leaves out the word `error:`.
    pub fn without_label(self) -> Self {
        CommandError { own_lines: self.own_lines.or_else(|| Some(self.diagnostic.to_string())), ..self }
    }

    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    /// Prints the error to standard error, and returns its exit code.
    pub fn report(&self) -> u8 {
        write_stderr(&self.lines());
        self.kind.exit_code()
    }

    fn lines(&self) -> String {
        self.own_lines.clone().unwrap_or_else(|| format!("error: {self}"))
    }

    fn map(self, change: impl FnOnce(Diagnostic) -> Diagnostic) -> Self {
        assert!(self.own_lines.is_none(), "the change would not be printed");
        CommandError::new(self.kind, change(*self.diagnostic))
    }
}

/// Place, message and hints, for the reports of tests.
impl fmt::Display for CommandError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.diagnostic.fmt(f)
    }
}
