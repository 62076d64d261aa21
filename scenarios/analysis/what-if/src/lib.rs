//! Questions about a saved cluster: `drain worker-2`, `scale deployment/web 3x`. Each becomes a script.
//!
//! Modules in reading order:
//!
//! * [`question`] – reads a question and gives its statements; [`nodes`] – the nodes that its words mean.
//! * `text` – statements as a whole script; `paths` – the folder of that script.
//! * [`cluster`] – runs statements in copies of the cluster; [`answer`] – the answer over all seeds, and its words.
//! * [`patch`] – changes that are made before a question; [`remedy`] – searches for those that help.
//! * [`error`] – the errors of this crate.

pub mod answer;
#[cfg(test)]
mod autoscaler_tests;
#[cfg(test)]
mod cloud_tests;
pub mod cluster;
pub mod error;
pub mod nodes;
pub mod patch;
mod paths;
pub mod question;
pub mod remedy;
#[cfg(test)]
mod remedy_tests;
#[cfg(test)]
mod saved_cluster_tests;
mod text;
#[cfg(test)]
mod verdict_tests;

pub use paths::{common_folder, names_from};
pub use question::{Asked, EXAMPLES, Question, read};
pub use text::{SETTLE, list};

use serde_json::Value;

/// The script that answers a question about a cluster; `files` are those of the question.
pub fn script(question: &Question, cluster: &Value, files: &[String]) -> String {
    text::script(&question.text, cluster, "", &(text::files(files) + question.steps.as_str()), None)
}
