//! The `wavetank` program: runs scripts against a simulated Kubernetes cluster.
//!
//! A scenario is a Rhai script or a Markdown page. It starts a cluster, runs kubectl commands, advances virtual time
//! and states expectations. A run produces a transcript, a trace and charts, with the same bytes for the same seed on
//! every machine.
//!
//! As a library:
//!
//! * [`session`], [`spec`], [`transcript`] – a cluster, its description, and the commands that run against it.
//! * [`script`] – runs a script or a page.
//! * [`measures`], [`resilience`], [`outcome`], [`series`] – what is measured on a run; [`assumptions`] – what it
//!   relied on.
//! * [`artifacts`], [`charts`], [`stored`], [`snapshot`] – the files of a run.
//! * [`scheduler_file`], [`image_file`], [`saved_cluster`] – read the user's files from the machine's disk.

#[doc(hidden)]
pub mod cli;
mod exports;
mod with_real_disk;

#[doc(hidden)]
pub use self::exports::artifacts::{files, run_page};
pub use self::exports::artifacts::{snapshot, stored};
pub use self::exports::*;
