//! Tests against a simulated Kubernetes cluster: no containers, virtual time, and the same result on every machine.
//!
//! ```no_run
#![doc = include_str!("../tests/all/library_example.rs")]
//! ```
//!
//! Start with [`Cluster`]; [`account`] has the types of what it observes. The package `wavetank-cluster` has the same
//! items without the program, and compiles faster.

/// The program `wavetank`. It is public only for its `main` function and its tests, and may change in any release.
#[allow(rustdoc::invalid_html_tags, reason = "these comments are the text of --help")]
pub mod cli;

pub use wavetank_cluster::*;
