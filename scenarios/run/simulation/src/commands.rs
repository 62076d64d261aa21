//! Hands a command line to the parser of its program, which says what it is meant to do.

use etcdctl::Tool;
pub use protocol::command::{Command, Effect};
use wavetank_engine::container::shell::Survey;

/// Stands for a word that the shell has yet to expand, such as `$POD`.
pub const UNEXPANDED: &str = "$";

/// Describes a program and its arguments.
pub fn describe(program: &str, arguments: &[String]) -> Command {
    match program.rsplit('/').next().unwrap_or(program) {
        "kubectl" | "k" => kubectl::describe_command(arguments),
        "etcdctl" => etcdctl::describe_command(Tool::Etcdctl, arguments),
        "etcdutl" => etcdctl::describe_command(Tool::Etcdutl, arguments),
        other => Command::unknown(other, arguments),
    }
}

/// Describes the line of a trace record: one program, whose words are joined by blanks, without quotes.
pub fn describe_recorded(line: &str) -> Command {
    let words = Vec::from_iter(line.split_whitespace().map(str::to_owned));
    words.split_first().map_or_else(Command::default, |(program, arguments)| describe(program, arguments))
}

/// Describes each program that a line of the shell may run, also in pipes, loops and substitutions. Commands that are
/// built into the shell, such as `echo`, are left out.
pub fn describe_all(line: &str) -> Vec<Command> {
    let mut commands = Vec::new();
    for call in &Survey::of(&["bash", "-c", line]).calls {
        let arguments = Vec::from_iter(call.args.iter().map(|word| word.as_deref().unwrap_or(UNEXPANDED).to_owned()));
        commands.push(describe(&call.program, &arguments));
    }
    commands
}
