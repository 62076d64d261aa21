//! The data of simulated containers, for crates that pass it on and run no container. The crate `container` has the
//! processes, the shell and the tools; nothing here runs a program.
//!
//! - [`files`]: trees of files. [`Errno`]: why a call fails.
//! - [`images`]: the table of what images contain and run.
//! - [`Request`], [`Reply`]: what a program asks of the world outside its container.
//! - [`Notice`]: what a program says for wavetank.
//! - [`User`], [`Environment`], [`Privileges`]: what a process starts with.
//! - [`pattern`]: patterns of the shell, which wavetank uses for all wildcards.

mod errno;
pub mod files;
mod flavor;
pub mod images;
pub mod load;
mod notice;
pub mod pattern;
mod privileges;
mod process;
mod request;
pub mod tls;

pub use errno::Errno;
pub use flavor::Flavor;
pub use notice::{Notice, NoticeKind};
pub use privileges::Privileges;
pub use process::{Environment, Fd, Pid, User};
pub use request::{Address, HttpReply, HttpRequest, NetError, Packet, Protocol, Reply, Request};
