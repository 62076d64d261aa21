//! The second version: commands, and the states that objects went through. Its files, and those of the first version,
//! are compared by these rules until they are updated.

pub(super) mod compare;
mod output;
mod sentences;
pub(super) mod text;

use simulation::history::mask;

use super::{Command, Exit, command_line};

impl Command {
    /// A command with the masks of this version, which go by pattern alone.
    pub(super) fn of(line: &str, exit: Exit, output: &[&str]) -> Command {
        let line = command_line::without_job(line);
        let typed: Vec<String> = line.lines().map(|line| mask::typed(line.trim_end())).collect();
        Command { line: typed.join("\n"), exit, output: output::kept(&line, output) }
    }
}
