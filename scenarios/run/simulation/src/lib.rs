//! A simulated cluster with the commands that run against it, and what is measured on it.
//!
//! It knows no script language, opens no socket and starts no thread. It reaches files only through
//! [`inputs::files::UserFiles`], on a disk that the program supplies. The package `project` reads the description of
//! the cluster; its modules, such as [`spec`], are re-exported here.
//!
//! Modules in reading order:
//!
//! * [`session`] – the cluster, and kubectl, etcdctl and the reader's terminal; [`coroutine`] – suspends such a
//!   program while it waits; [`transcript`] – the commands and their output.
//! * [`commands`] – what a command line is meant to do.
//! * [`budget`] – how much simulated programs may compute, hold and print; [`interrupt`] – ends a run early.
//! * [`history`] – follows the writes of objects, for snapshots.
//! * [`measures`] – the placement of a workload; `allocation` – the use of a cluster over time; [`explaining`] – the
//!   scheduler's decisions.

mod allocation;
pub mod commands;
pub mod coroutine;
pub mod explaining;
pub mod history;
pub mod interrupt;
pub mod measures;
pub mod session;
pub mod transcript;

use ::project::command_report;
pub use ::project::{
    assumptions, clouds, findings, hints, ignored, kinds, number, policy, profile_file, project, saved_cluster,
    scheduler_file, settings, spec, target, web,
};
pub use import::operators;
pub use inputs::duration;
pub use wavetank_engine::container::budget;
