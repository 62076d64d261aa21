//! Says what a command line is meant to do, without running it.

use protocol::command::{Command, Effect};

use super::Tool;
use super::command_table::Target;
use super::commands::{find, list_known_flags};
use super::flags::parse;

/// Describes `argv`, which comes without the program's name. Of a line with a wrong flag, only the command is known.
pub fn describe_command(tool: Tool, argv: &[String]) -> Command {
    let mut command = Command { program: tool.name().to_owned(), ..Command::default() };
    let Ok((target, rest)) = find(tool, argv) else { return command };
    let Target::Command(row) = target else { return Command { effect: Effect::Local, ..command } };
    let (verb, subcommand) = row.name.split_once(' ').unwrap_or((row.name, ""));
    command.verb = verb.to_owned();
    command.subcommand = subcommand.to_owned();
    command.effect = row.effect;
    command.is_endless = row.is_endless;

    let known = list_known_flags(tool, target);
    let Ok(line) = parse(&rest, known.clone()) else { return Command { has_unknown_flag: true, ..command } };
    if line.on("help") {
        return Command { effect: Effect::Local, is_endless: false, ..command };
    }
    for flag in known.iter().filter(|flag| line.is_set(flag.name)) {
        command.flags.insert(flag.name, line.list(flag.name));
    }
    let has_program = row.name == "lock" && line.args.len() > 1;
    command.is_endless &= !has_program && !line.on("once");
    command.operands = line.args;
    command.after_dash = command.operands.split_off(line.dash.unwrap_or(command.operands.len()));
    command
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_is_found_among_flags() {
        for (line, name, effect, is_endless) in [
            ("--command-timeout 1s member -w table list", "member list", Effect::Reads, false),
            ("compact 5", "compaction", Effect::Changes, false),
            ("put a b --help", "put", Effect::Local, false),
            ("watch /a --prefix", "watch", Effect::Reads, true),
            ("lease keep-alive 1 --once", "lease keep-alive", Effect::Changes, false),
            ("lock a", "lock", Effect::Changes, true),
            ("lock a -- date", "lock", Effect::Changes, false),
            ("fetch a", "", Effect::Unknown, false),
        ] {
            let command = describe_command(Tool::Etcdctl, &Vec::from_iter(line.split(' ').map(str::to_owned)));
            assert_eq!((command.name().as_str(), command.effect, command.is_endless), (name, effect, is_endless));
        }
    }
}
