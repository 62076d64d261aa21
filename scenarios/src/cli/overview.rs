//! The commands under headings, for `--help`, the manual page and the reference.

use std::fmt::Write;

use clap::Command;

/// The headings with their commands. Commands that are not named follow under [`OTHER`], so none can be missing.
const GROUPS: [(&str, &[&str]); 5] = [
    ("Check a cluster", &["check", "what-if", "import", "fetch"]),
    ("Run and test", &["new", "run", "shell", "test", "serve", "ctl"]),
    ("Publish", &["chart", "export", "book", "urls"]),
    ("Understand a run", &["why", "explain", "diff"]),
    ("Run many variations", &["sweep", "merge", "compare", "explore", "swarm"]),
];
const OTHER: &str = "Other";

/// All commands of the program, by heading.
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
    let arguments = command.get_positionals().filter(|argument| !argument.is_hide_set());
    arguments.fold(command.get_name().to_owned(), |line, argument| format!("{line} {argument}"))
}

/// Replaces the flat list of commands in `--help`; clap has headings only for options.
pub(super) fn with_headings(program: Command) -> Command {
    let (heading, literal) = (program.get_styles().get_header(), program.get_styles().get_literal());
    let width = program.get_subcommands().map(|command| command.get_name().len()).max().unwrap_or_default();
    let mut template = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    for (name, commands) in groups(&program) {
        let _ = writeln!(template, "\n{heading}{name}:{heading:#}");
        for command in commands {
            let _ = writeln!(template, "  {literal}{:width$}{literal:#}  {}", command.get_name(), about(command));
        }
    }
    let _ = write!(template, "\n{heading}Options:{heading:#}\n{{options}}{{after-help}}");
    program.help_template(template)
}
