//! Questions about a saved cluster: `drain worker-2`, `scale deployment/web 3x`. Each becomes a script.
//!
//! Modules in reading order:
//!
//! * [`question`] – reads a question and gives its statements; [`nodes`] – the nodes that its words mean.
//! * `text` – statements as a whole script; `judging` – those for its verdict; `paths` – its folder.
//! * [`cluster`] – starts the cluster; `fork` – runs statements in copies; [`answer`] – the answer over all seeds.
//! * `provisioning` – what adds nodes there; `derivation` – the cluster for manifests.
//! * `learned_ports` – the ports of images, as the base of a change shows them.
//! * [`patch`] – changes that are made before a question; [`remedy`] – searches for those that help.
//! * [`error`] – the errors of this crate.

pub mod answer;
#[cfg(test)]
mod autoscaler_tests;
#[cfg(test)]
mod chart_tests;
#[cfg(test)]
mod cloud_tests;
pub mod cluster;
mod derivation;
pub mod error;
mod fork;
mod judging;
mod learned_ports;
mod node_changes;
pub mod nodes;
pub mod patch;
mod paths;
mod provisioning;
pub mod question;
pub mod remedy;
#[cfg(test)]
mod remedy_tests;
#[cfg(test)]
mod saved_cluster_tests;
pub mod screen;
mod text;
#[cfg(test)]
mod upgrade_tests;
#[cfg(test)]
mod verdict_tests;

pub use judging::{also_at_minimum, not_judged};
pub use paths::{common_folder, names_from};
pub use question::{Asked, EXAMPLES, Question};
pub use text::{SETTLE, list};
