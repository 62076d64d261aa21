//! The part of a container that an operating system would be.
//!
//! These modules are one thing: a [`container`] has [`process`]es, each runs a [`program`] in its [`turns`], and a
//! program calls the [`system`], which changes the container or [`spawn`]s another process. `accounts` applies the
//! budget to all of that.

mod accounts;
mod assumptions;
pub(crate) mod container;
mod job_control;
pub(crate) mod journal;
pub(crate) mod neighbours;
pub(crate) mod network;
pub(crate) mod nodes;
pub(crate) mod notices;
pub(crate) mod process;
pub(crate) mod program;
pub(crate) mod spawn;
pub(crate) mod system;
pub(crate) mod terminal;
mod turns;
pub(crate) mod unlisted;
