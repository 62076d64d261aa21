//! Why a command of a page did not run, or did not run as it does for a reader.

use std::fmt::{self, Display, Formatter};

use super::PRINTED_ABOVE;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LeftOut {
    /// The page says so, with this reason, which may be empty.
    ByAuthor(String),
    /// The line is no command, but an output of the command above.
    PrintedAbove,
    /// The command has a shortcode of a site generator.
    Shortcode,
    /// Nothing is known that fits this placeholder.
    NoValue(String),
    /// The command is for a container, in which no shell is open.
    NoShell,
    /// It needs this program, or else a feature, that is not simulated.
    NotSimulated(Option<String>),
    /// It looks for something in the cluster, which a call of this program would have changed for a reader.
    BehindGap(String),
    /// The recording of this command line does not fit the run.
    StaleRecording(String),
    /// It needs a file that the disk has, but that may not be read.
    RefusedFile { path: String, why: String },
}

impl LeftOut {
    pub(crate) fn program(name: &str) -> Self {
        LeftOut::NotSimulated(Some(name.to_owned()))
    }
}

impl Display for LeftOut {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            LeftOut::ByAuthor(reason) if reason.is_empty() => f.write_str("the lesson says so"),
            LeftOut::ByAuthor(reason) => f.write_str(reason),
            LeftOut::PrintedAbove => f.write_str(PRINTED_ABOVE),
            LeftOut::Shortcode => f.write_str("the site has no value for a shortcode in it"),
            LeftOut::NoValue(placeholder) => {
                write!(f, "nothing in the output so far gives a value for `{placeholder}`")
            }
            LeftOut::NoShell => f.write_str("no shell in a container is open"),
            LeftOut::NotSimulated(Some(program)) => write!(f, "`{program}` is not simulated"),
            LeftOut::NotSimulated(None) => f.write_str("a part of the command is not simulated"),
            LeftOut::BehindGap(program) => write!(f, "it may need a call of `{program}` that is not simulated"),
            LeftOut::StaleRecording(line) => write!(f, "`{line}` has to be recorded again"),
            LeftOut::RefusedFile { path, why } => write!(f, "cannot read {path}: {why}"),
        }
    }
}
