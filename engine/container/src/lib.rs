//! What runs inside a simulated container: processes, pipes, signals, files, and a shell.
//!
//! No real program is started, no socket opened and no real file touched. A [`Container`] is a value: it can be copied
//! at any time, and the copy continues alike. [`Program`] is what runs in it, [`System`] what a program sees, [`tools`]
//! the programs of busybox and coreutils, and [`Request`] what a program asks of the world outside.

mod buffer;
mod container;
mod escapes;
pub mod files;
mod filter;
pub mod images;
mod neighbours;
mod process;
mod program;
pub mod shell;
mod signal;
mod spawn;
mod streams;
mod system;
mod terminal;
pub mod tools;
mod turns;

pub use container::{Container, Setup, Start};
pub use container_data::{
    Address, Environment, Errno, Fd, Flavor, HttpReply, HttpRequest, NetError, Pid, Privileges, Reply, Request, User,
};
pub use filter::{Filtered, filter};
pub use neighbours::Neighbour;
pub use process::{Disposition, ProcessInfo};
pub use program::{Ended, Once, Program, Prompt, Step, Tool, Wait};
pub use signal::Signal;
pub use spawn::Spawn;
pub use streams::{Output, Read};
pub use system::{OpenOptions, System};
pub use terminal::Reader;

#[cfg(test)]
mod tests;
