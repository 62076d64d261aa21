//! Keeps the commands in `--help` on one line, so that they can be pasted.
//!
//! clap wraps at any space, and cannot exempt a part of a text. So the spaces of commands are no-break spaces while it
//! wraps, and ordinary ones again when the help is printed. A command is what is in backticks, or the first column of
//! an indented line.

use std::io::{self, Write};

use clap::builder::StyledStr;
use clap::error::ErrorKind;
use clap::{Arg, Command};

const NO_BREAK_SPACE: &str = "\u{a0}";
/// Begins an example, and separates it from its description.
const GAP: &str = "  ";

/// Protects the commands in all texts of the help, which only [`print()`] may then print.
pub(super) fn with_whole_commands(mut command: Command) -> Command {
    if let Some(text) = command.get_about().map(protected) {
        command = command.about(text);
    }
    if let Some(text) = command.get_long_about().map(protected) {
        command = command.long_about(text);
    }
    if let Some(text) = command.get_after_help().map(protected) {
        command = command.after_help(text);
    }
    if let Some(text) = command.get_after_long_help().map(protected) {
        command = command.after_long_help(text);
    }
    command.mut_args(protected_argument).mut_subcommands(with_whole_commands)
}

/// Prints what clap answers instead of a command: the help, the version or an error.
pub(super) fn print(answer: &clap::Error) -> io::Result<()> {
    let help = || restored(&answer.render().ansi().to_string());
    match answer.kind() {
        ErrorKind::DisplayHelp => anstream::stdout().write_all(help().as_bytes()),
        ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => anstream::stderr().write_all(help().as_bytes()),
        _ => answer.print(),
    }
}

fn protected_argument(mut argument: Arg) -> Arg {
    if let Some(text) = argument.get_help().map(protected) {
        argument = argument.help(text);
    }
    if let Some(text) = argument.get_long_help().map(protected) {
        argument = argument.long_help(text);
    }
    argument
}

fn protected(text: &StyledStr) -> String {
    text.to_string().split_inclusive('\n').map(protected_line).collect()
}

fn protected_line(line: &str) -> String {
    let joined = |command: &str| command.replace(' ', NO_BREAK_SPACE);
    let parts =
        line.split('`').enumerate().map(|(place, part)| if place % 2 == 1 { joined(part) } else { part.into() });
    let line = parts.collect::<Vec<_>>().join("`");

    let Some(example) = line.strip_prefix(GAP) else { return line };
    let (command, description) = example.split_at(example.find(GAP).unwrap_or(example.len()));
    format!("{GAP}{}{description}", joined(command))
}

fn restored(help: &str) -> String {
    help.replace(NO_BREAK_SPACE, " ")
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;
    use regex::Regex;

    use super::*;
    use crate::cli::{Cli, overview};

    /// The short and the long help of a command and of all below it. A width of 0 wraps nothing.
    fn helps(command: &Command, width: usize) -> String {
        let mut sized = command.clone().term_width(width);
        let own = format!("{}{}", sized.render_help(), sized.render_long_help());
        command.get_subcommands().fold(own, |all, below| all + helps(below, width).as_str())
    }

    #[test]
    fn no_command_in_any_help_is_wrapped_at_any_width() {
        let program = overview::with_all_commands(Cli::command());
        let unwrapped = helps(&program, 0);
        let pattern = Regex::new(r"(?m)`[^`\n]+`|(^ +|: )(wavetank|kubectl|helm|python3)( \S+)+").unwrap();
        let expected: Vec<&str> = pattern.find_iter(&unwrapped).map(|found| found.as_str().trim()).collect();
        assert!(expected.iter().any(|command| command.ends_with("> cluster.yaml")));

        let program = with_whole_commands(program);
        assert_eq!(restored(&helps(&program, 0)), unwrapped);

        // At a width of 1, clap wraps wherever it can.
        for width in [1, 20, 40, 60, 80, 100] {
            let help = restored(&helps(&program, width));
            let mut rest = help.as_str();
            for command in &expected {
                rest = rest.split_once(command).unwrap_or_else(|| panic!("wrapped at {width}: {command}")).1;
            }
        }
    }
}
