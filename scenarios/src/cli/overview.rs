//! The commands under headings, for the help, the manual page and the reference; and what the short help leaves out.

use std::fmt::Write;

use clap::Command;

/// The headings with their commands. Commands that are not named follow under [`OTHER`], so none can be missing.
const GROUPS: [(&str, &[&str]); 5] = [
    ("Check a cluster", &["check", "what-if", "import", "fetch"]),
    ("Run and test", &["new", "run", "shell", "test", "serve", "ctl"]),
    ("Publish", &["chart", "export", "book", "urls"]),
    ("Understand a run", &["why", "diff"]),
    ("Run many variations", &["sweep", "merge", "explore", "swarm"]),
];
const OTHER: &str = "Other";

/// The commands of the first help screen.
const MAIN_COMMANDS: [&str; 12] =
    ["check", "what-if", "new", "run", "shell", "test", "serve", "chart", "book", "why", "diff", "sweep"];
/// The last lines of that screen.
const MORE: &str = "\
`wavetank COMMAND -h` shows the main options of a command, and `wavetank --version` the version.
`wavetank help --all` lists all commands, more examples and the exit codes.";

/// The options that `-h` shows. A command that is not listed has only a few, and shows them all.
const MAIN_OPTIONS: [(&str, &str); 14] = [
    ("check", "only fail-on accept out details json base values"),
    ("what-if", "seeds save-patch output details fail-on json filename"),
    ("fetch", "base update allow-host values"),
    ("new", "template list project tests-for values"),
    ("run", "seed until set out update quiet json"),
    ("shell", "exercise step student seed"),
    ("test", "update review filter seeds report output strict"),
    ("serve", "bare kubeconfig port speed record controller"),
    ("chart", "run kind title from to of size output"),
    ("book", "out title converge live record-programs strict"),
    ("why", "namespace scheduling as json run output"),
    ("sweep", "set scheduler seeds compare jobs out json"),
    ("explore", "runs wall-time set json out controller setup"),
    ("swarm", "seeds seed virtual-time only shrink out"),
];

/// The commands of the program, by heading.
pub(super) fn groups(program: &Command) -> Vec<(&'static str, Vec<&Command>)> {
    let named = |names: &[&str]| names.iter().filter_map(|name| program.find_subcommand(name)).collect();
    let is_other = |command: &&Command| GROUPS.iter().all(|(_, names)| !names.contains(&command.get_name()));
    let others = (OTHER, program.get_subcommands().filter(is_other).collect());
    GROUPS.into_iter().map(|(heading, names)| (heading, named(names))).chain([others]).collect()
}

/// The first line of a command's help.
pub(super) fn about(command: &Command) -> String {
    command.get_about().map(ToString::to_string).unwrap_or_default()
}

/// The name of a command and its positional arguments: `crash <NAME>...`. The command must have been built.
pub(super) fn with_arguments(command: &Command) -> String {
    command.get_positionals().fold(command.get_name().to_owned(), |line, argument| format!("{line} {argument}"))
}

/// The lines of the examples in a command's help, each with its indentation and its description.
pub(super) fn examples(command: &Command) -> Vec<String> {
    let Some(text) = command.get_after_help().map(ToString::to_string) else { return Vec::new() };
    let below_heading = text.lines().skip_while(|line| *line != "Examples:").skip(1);
    below_heading.take_while(|line| !line.is_empty()).map(str::to_owned).collect()
}

/// The help of `wavetank help --all`.
pub(super) fn with_all_commands(program: Command) -> Command {
    with_headings(program, |_| true).mut_subcommands(with_short_help)
}

/// The help of `wavetank`, `wavetank -h` and `wavetank --help`.
pub(super) fn with_main_commands(program: Command) -> Command {
    let notes = format!("{}\n\n{MORE}", first_examples(&program, 6));
    with_headings(program, |name| MAIN_COMMANDS.contains(&name)).after_help(notes).mut_subcommands(with_short_help)
}

/// Replaces the flat list of commands; clap has headings only for options.
fn with_headings(program: Command, is_listed: fn(&str) -> bool) -> Command {
    let heading = program.get_styles().get_header();
    let literal = program.get_styles().get_literal();
    let names = program.get_subcommands().map(Command::get_name).filter(|name| is_listed(name));
    let width = names.map(str::len).fold(0, usize::max);

    let mut template = String::from("{about-with-newline}\n{usage-heading} {usage}");
    for (name, mut commands) in groups(&program) {
        commands.retain(|command| is_listed(command.get_name()));
        if !commands.is_empty() {
            let _ = write!(template, "\n\n{heading}{name}:{heading:#}");
        }
        for command in commands {
            let _ = write!(template, "\n  {literal}{:width$}{literal:#}  {}", command.get_name(), about(command));
        }
    }

    // `-h` and `--help` print the same screen.
    let description = program.get_long_about().cloned().expect("`Cli` has a description of two paragraphs");
    program.about(description).help_template(template + "{after-help}")
}

/// Leaves the other options and the explanations to `--help`.
fn with_short_help(command: Command) -> Command {
    let Some(whole) = command.get_after_help().cloned() else { return command };
    let name = command.get_name();
    let notes = format!("{}\n\n`wavetank {name} --help` shows all options and details.", first_examples(&command, 3));

    let main = MAIN_OPTIONS.iter().find(|(of, _)| *of == name).map(|(_, options)| *options);
    let is_other = |long: &str| main.is_some_and(|main| main.split(' ').all(|option| option != long));
    command.after_help(notes).after_long_help(whole).mut_args(|argument| {
        let is_hidden = argument.get_long().is_some_and(is_other);
        argument.hide_short_help(is_hidden)
    })
}

fn first_examples(command: &Command, count: usize) -> String {
    examples(command).iter().take(count).fold("Examples:".to_owned(), |text, line| format!("{text}\n{line}"))
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::cli::Cli;

    #[test]
    fn the_main_commands_and_options_exist() {
        let program = Cli::command();
        assert!(MAIN_COMMANDS.iter().all(|name| program.find_subcommand(name).is_some()));
        for (name, options) in MAIN_OPTIONS {
            let command = program.find_subcommand(name).unwrap();
            for option in options.split(' ') {
                assert!(command.get_arguments().any(|it| it.get_long() == Some(option)), "{name} --{option}");
            }
        }
    }

    #[test]
    fn every_command_has_one_line_under_one_heading() {
        let program = Cli::command();
        let help = with_all_commands(program.clone()).render_help().to_string();
        for command in program.get_subcommands() {
            let lines: Vec<&str> = help.lines().filter(|line| line.starts_with(&format!("  {command} "))).collect();
            assert!(matches!(lines[..], [line] if line.chars().count() <= 100), "{command}: {lines:?}");
        }
        let (_, others) = groups(&program).pop().unwrap();
        let others: Vec<&str> = others.iter().map(|command| command.get_name()).collect();
        assert_eq!(others, ["bench", "reference", "completions", "manual"], "a new command needs a heading");
    }
}
