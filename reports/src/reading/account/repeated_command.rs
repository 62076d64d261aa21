//! What a command has printed each time that it ran.

use serde::{Deserialize, Serialize};

use super::Nanos;

/// A command line that has run more than once.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RepeatedCommand {
    pub line: String,
    /// When each run ended.
    pub runs: Vec<Nanos>,
    /// The first output, and each that differs from the one before it.
    pub outputs: Vec<(Nanos, CommandOutput)>,
    /// The first run that was not kept, because of a limit.
    pub missing_from: Option<Nanos>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CommandOutput {
    /// The start of the standard output, or of the error of a command that has failed, on one line.
    pub text: String,
    pub has_failed: bool,
}
