//! What a program is: a value that continues whenever what it waits for has happened.

use std::fmt::Debug;

use crate::{Fd, Pid, Signal, System};
use kernel::Instant;

/// A running program.
///
/// Its whole state is in the value, so that a copy made at any time continues alike. It is called for the first time at
/// its start, and then whenever what it waits for has happened, or a signal that it catches has arrived. It therefore
/// looks again at what it waits for, and waits once more if that has not happened yet.
pub trait Program: Debug + Send + Sync {
    /// Runs until the program ends or has to wait. Long computations return [`Wait::Turn`] now and then.
    fn resume(&mut self, system: &mut System<'_>) -> Step;

    /// A copy in the same state; usually `Box::new(self.clone())`.
    fn duplicate(&self) -> Box<dyn Program>;

    /// For a shell that waits for a command: how it asks for one.
    fn prompt(&self) -> Option<Prompt> {
        None
    }

    /// For a shell: one for another terminal, with the same variables, functions and options.
    fn for_another_terminal(&self) -> Option<Box<dyn Program>> {
        None
    }

    /// For a server: whether it has got a stop signal, and only finishes its work.
    fn is_shutting_down(&self) -> bool {
        false
    }

    /// For a server: whether one of its ports speaks TLS. `None` if that is not simulated.
    fn speaks_tls(&self, _port: u16) -> Option<bool> {
        None
    }

    /// For a proxy: the ports of its own pod of which one has to be open for it to answer a request.
    fn find_backends(&self, _port: u16, _path: &str) -> Vec<u16> {
        Vec::new()
    }
}

/// How a shell at a terminal asks for a command.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Prompt {
    /// The text that it has printed for it.
    pub text: String,
    /// Exit code of the command before.
    pub status: i32,
}

/// How a turn of a program ends.
#[derive(Clone, PartialEq, Debug)]
pub enum Step {
    /// The program ends with this exit code.
    Exit(i32),
    Wait(Wait),
}

/// What a process waits for.
#[derive(Clone, PartialEq, Debug)]
pub enum Wait {
    /// Nothing: it continues after the others.
    Turn,
    /// The descriptor has data or is at its end.
    Readable(Fd),
    /// The descriptor has space, or is broken.
    Writable(Fd),
    Until(Instant),
    /// The child has ended, or there is no such child.
    Child(Pid),
    /// Some child has ended, or there are no children.
    AnyChild,
    /// The reply to a request has arrived.
    Reply(u64),
    /// A request of HTTP or a connection has arrived at a port on which the process listens.
    Incoming,
    /// Only a signal ends it.
    Signal,
    /// The first of several.
    Any(Vec<Wait>),
}

/// How a process has ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Ended {
    Exit(i32),
    Killed(Signal),
}

impl Ended {
    /// The code that shells and Kubernetes report: 128 + n for a signal.
    pub const fn code(self) -> i32 {
        match self {
            Ended::Exit(code) => code,
            Ended::Killed(signal) => 128 + signal.0 as i32,
        }
    }
}

/// A program by its name: creates the value that runs when it is started. Arguments are in [`System::args`].
pub type Tool = fn() -> Box<dyn Program>;
