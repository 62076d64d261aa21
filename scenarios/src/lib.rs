//! The `wavetank` program: runs scripts against a simulated Kubernetes cluster.
//!
//! A scenario is a Rhai script. It starts a cluster, runs kubectl commands, advances virtual time and states
//! expectations. A run produces a transcript, a trace and charts, with the same bytes for the same seed on every
//! machine.
//!
//! Modules in reading order:
//!
//! * [`cli`] – the subcommands: `run`, `explain`, `compare`, `new`, `test`, `swarm`, `reference`.
//! * [`script`] – the Rhai host: the script functions, limits, errors.
//! * [`session`] – the cluster and the commands that run against it; [`spec`] – parses its description.
//! * [`scheduler_file`] – parses scheduler configurations; [`image_file`] – what users' images run; [`files`] – reads
//!   the user's files; `named_files` – finds those that a script names.
//! * [`kubectl`] – verbs and printers; [`etcdctl`] – the same for etcd; [`shell`] – pipes and loops.
//! * `coroutine` – suspends such a program while it waits.
//! * [`transcript`] – the commands and their output, as on a terminal.
//! * [`artifacts`] – writes the files of a run; [`charts`] – draws the charts; [`run_page`] – builds the page.
//! * [`stored`] – opens the folder of a finished run.
//! * [`explaining`] – reads the scheduler's decisions from a trace.
//! * [`saved_cluster`] – starts from a cluster that was saved; [`question`] – turns a question about it into a script;
//!   [`outcome`] – compares two futures of a cluster.
//! * [`measures`] – measures the placement of a workload, for comparisons.
//! * [`resilience`] – reports the effects of a run's faults on its workloads.
//! * [`serve`] – a cluster for real clients, whose time follows the clock.
//! * [`snapshot`] – compares a run with stored results.
//! * [`sweep`] – runs a script with many seeds and settings.
//! * [`swarm`] – random clusters with random faults, and the invariants that must hold in them.

pub mod artifacts;
#[cfg(test)]
mod autoscaler_tests;
pub mod charts;
pub mod cli;
mod coroutine;
pub mod explaining;
pub mod explore;
pub mod files;
pub mod image_file;
pub mod measures;
mod named_files;
pub mod outcome;
pub mod question;
pub mod resilience;
pub mod run_page;
pub mod saved_cluster;
#[cfg(test)]
mod saved_cluster_tests;
pub mod scheduler_file;
pub mod script;
pub mod series;
pub mod serve;
pub mod session;
pub mod snapshot;
pub mod spec;
pub mod stored;
pub mod swarm;
pub mod sweep;
pub mod transcript;

pub use ::{etcdctl, kubectl, shell};
