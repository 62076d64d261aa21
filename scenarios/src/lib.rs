//! The `wavetank` program: runs scripts against a simulated Kubernetes cluster.
//!
//! A scenario is a Rhai script or a Markdown page. It starts a cluster, runs kubectl commands, advances virtual time
//! and states expectations. A run produces a transcript, a trace and charts, with the same bytes for the same seed on
//! every machine.
//!
//! This crate has the commands, in [`cli`]. Everything else is re-exported from the crates below it, so that programs
//! need one dependency:
//!
//! * [`session`], [`spec`], [`transcript`] – a cluster, its description, and the commands that run against it.
//! * [`script`] – the Rhai host.
//! * [`kubectl`], [`etcdctl`], [`shell`] – the command lines.
//! * [`measures`], [`resilience`], [`outcome`], [`explaining`], [`series`] – what is measured on a run;
//!   [`assumptions`] – what it relied on.
//! * [`artifacts`], [`charts`], [`run_page`], [`stored`], [`snapshot`] – the files of a run.
//! * [`sweep`], [`explore`], [`swarm`], [`question`] – many runs; [`serve`] – a cluster for real clients.
//! * [`files`], [`scheduler_file`], [`image_file`], [`saved_cluster`] – read the user's files from the machine's disk.

pub mod cli;
mod library;

pub use ::{
    artifacts, command_line as shell, etcdctl, explore, host_files as disk, kubectl, real_time as serve, swarm, sweep,
    what_if as question,
};
pub use ::artifacts::{files, run_page, snapshot, stored};
pub use library::{charts, image_file, saved_cluster, scheduler_file, script, session, spec};
pub use simulation::{assumptions, explaining, measures, outcome, resilience, series, transcript};
