//! The one error of [`Cluster`](super::Cluster).

use std::time::Duration;

/// Why a method of a [`Cluster`](super::Cluster) has failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The builder's settings or `wavetank.toml` are wrong, or the cluster does not come up.
    #[error("the cluster cannot start: {reason}")]
    Start { reason: String },
    /// A command line, or the name of a kind, node, process or Service, cannot be used.
    #[error("`{argument}`: {reason}")]
    Argument { argument: String, reason: String },
    /// kubectl has ended with an error.
    #[error("`kubectl {command}` failed with exit code {code}: {}", stderr.trim_end())]
    Command { command: String, code: i32, stdout: String, stderr: String },
    /// kubectl was stopped after so much virtual time.
    #[error("`kubectl {command}` did not end within {after:?} of virtual time")]
    Timeout { command: String, after: Duration },
    #[error("there is no {target}")]
    NotFound { target: String },
    /// An object does not fit the type that was asked for.
    #[error("{target} does not fit the type: {source}")]
    Type { target: String, source: serde_json::Error },
    /// The condition of a wait was still false after so much virtual time.
    #[error("the condition did not hold within {after:?} of virtual time")]
    Condition { after: Duration },
}

impl Error {
    pub(super) fn of_argument<E: ToString>(argument: &str) -> impl Fn(E) -> Error {
        move |reason| Error::Argument {
            argument: argument.to_owned(),
            reason: reason.to_string().trim_end().to_owned(),
        }
    }
}
