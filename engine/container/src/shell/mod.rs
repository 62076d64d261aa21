//! The shell of containers: busybox's `ash`, `dash` and `bash`, as far as they share a language.
//!
//! A script becomes a tree that all shells share. What a shell is doing is a stack of `Frame`s over that tree, so
//! that it can stop anywhere: for a child, for input, or because a copy of the container is made.
//!
//! Left out, with an error: coprocesses, `select`, extended patterns.
//! Models: POSIX.1-2017, Shell & Utilities, chapter 2; messages as of busybox 1.35, dash 0.5.12 and bash 5.2.

mod arithmetic;
mod braces;
mod budget;
mod build;
mod builtins;
mod compound;
mod control;
mod depth;
mod expand;
mod failure;
mod forecast;
mod history;
mod jobs;
mod parameters;
mod parse;
mod prompt;
mod redirect;
mod scan;
mod simple;
mod sockets;
mod source;
mod state;
mod survey;
mod syntax;
mod test;
#[cfg(test)]
mod tests;
mod variables;
mod words;

use crate::budget::SHELL_DEPTH;
use crate::{Program, Prompt, Signal, Step, System, Tool, Wait};
use container_data::pattern;

use control::Frame;
use state::State;

pub use forecast::{Certainty, Forecast};
pub use survey::{Call, Survey, base, is_shell};

/// Which shell it is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Dialect {
    Ash,
    Dash,
    Bash,
}

/// A running shell.
#[derive(Clone, Debug)]
pub struct Shell {
    frames: Vec<Frame>,
    state: State,
}

/// Whether a name is that of a command of bash, a shell, or a program that a person's computer has.
pub fn has_command(name: &str) -> bool {
    builtins::find(name, Dialect::Bash).is_some()
        || find(name, name).is_some()
        || crate::tools::is_general(name)
        || crate::tools::OF_HOST.contains(&name)
}

/// The shell of an executable; busybox is one if it is called so. `sh` is that of the container: busybox's, or Debian's
/// `dash`.
pub(crate) fn find(executable: &str, called: &str) -> Option<Tool> {
    let called = called.trim_start_matches('-').rsplit('/').next().unwrap_or("");
    Some(match if executable == "busybox" { called } else { executable } {
        "ash" => || Box::new(Shell::new(Some(Dialect::Ash))),
        "bash" => || Box::new(Shell::new(Some(Dialect::Bash))),
        "dash" => || Box::new(Shell::new(Some(Dialect::Dash))),
        "sh" => || Box::new(Shell::new(None)),
        _ => return None,
    })
}

impl Shell {
    /// `None`: the dialect that `sh` has in the container.
    pub fn new(dialect: Option<Dialect>) -> Self {
        Shell { frames: vec![Frame::Begin(dialect)], state: State::default() }
    }
}

impl Program for Shell {
    fn resume(&mut self, system: &mut System<'_>) -> Step {
        self.state.arrived.extend(std::iter::from_fn(|| system.take_signal()));
        if self.state.interactive && self.state.arrived.contains(&Signal::TSTP) {
            self.state.arrived.retain(|signal| *signal != Signal::TSTP);
            self.suspend(system);
        }
        // Ctrl-C ends the line, unless a program has it and may go on.
        if self.state.is_interrupted() && !matches!(self.frames.last(), Some(Frame::Await(_) | Frame::Source(_))) {
            self.abort(130, system);
        }
        loop {
            self.account(system);
            if system.pauses() {
                return Step::Wait(Wait::Turn);
            }
            system.work(1);
            if self.frames.len() > SHELL_DEPTH {
                // A real shell has a limited stack.
                system.print_error("Segmentation fault\n");
                if self.state.interactive {
                    self.abort(139, system);
                    continue;
                }
                return Step::Exit(139);
            }
            let Some(frame) = self.frames.pop() else {
                match self.state.next_trap(system).or_else(|| self.state.traps.remove(&Signal(0))) {
                    Some(action) => self.run_trap(&action, system),
                    None => return Step::Exit(self.state.status),
                }
                continue;
            };
            if let Some(wait) = self.step(frame, system) {
                return Step::Wait(wait);
            }
        }
    }

    fn duplicate(&self) -> Box<dyn Program> {
        Box::new(self.clone())
    }

    fn prompt(&self) -> Option<Prompt> {
        let Some(Frame::Source(source)) = self.frames.last() else { return None };
        let asks = self.state.interactive && source.asks_for_command();
        asks.then(|| Prompt { text: self.state.asked.clone(), status: self.state.status })
    }

    fn for_another_terminal(&self) -> Option<Box<dyn Program>> {
        let asked = self.state.asked.clone();
        let state = State { interactive: self.state.interactive, status: 0, asked, ..self.state.subshell() };
        Some(Box::new(Shell { frames: vec![Frame::Source(source::Source::input())], state }))
    }
}
