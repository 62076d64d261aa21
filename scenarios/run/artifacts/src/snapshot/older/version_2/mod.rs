//! The second version: commands, and the states that objects went through.
//!
//! * `watcher` – follows the writes of a run; `object_states` – what counts as a state; `histories` – the states of all
//!   objects.
//! * `output`, `mask` – what is kept of a command.
//! * `text` – the file format; `compare`, `sentences` – the differences.

mod compare;
pub(super) mod histories;
pub(super) mod mask;
pub(super) mod object_states;
mod output;
mod sentences;
mod text;
mod watcher;

use script::Run;

use self::histories::{HistoryBuilder, ObjectHistories};
pub(super) use self::text::read;
pub(super) use self::watcher::StateWatcher;
use crate::snapshot::step::Exit;
use crate::snapshot::{Difference, command_line};

/// What this version compares.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Results {
    /// In the order of their start.
    pub(super) commands: Vec<Command>,
    /// `None` for a trace of version 1 that has only digests.
    pub(super) objects: Option<ObjectHistories>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Command {
    /// A here-document follows on further lines.
    line: String,
    /// `None` if the files of version 1 do not have it.
    exit: Option<Exit>,
    output: Vec<String>,
}

impl Command {
    /// A command with the masks of this version, which go by pattern alone.
    pub fn of(line: &str, exit: Option<Exit>, output: &[&str]) -> Command {
        Command { line: mask_line(line), exit, output: output::kept(&command_line::without_job(line), output) }
    }
}

pub(super) fn compare(before: &Results, run: &Run) -> Difference {
    let mut commands = Vec::new();
    for typed in &run.commands {
        let exit = typed.code.map_or(Exit::Running, Exit::Code);
        commands.push(Command::of(&typed.line, Some(exit), &Vec::from_iter(typed.output.lines())));
    }
    let objects = StateWatcher::find_histories(run).map_or_else(ObjectHistories::new, HistoryBuilder::collected);
    compare::results(before, &Results { commands, objects: Some(objects) })
}

fn mask_line(line: &str) -> String {
    Vec::from_iter(command_line::without_job(line).lines().map(|line| mask::typed(line.trim_end()))).join("\n")
}
