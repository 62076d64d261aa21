//! Errors in the words of the command line, with what to type instead in their second line.
//!
//! clap puts its suggestions further down, and knows only similar spellings. Its other errors are printed as they are.

use std::ffi::OsString;
use std::path::Path;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, Command};
use diagnostics::Hint;
use simulation::hints::closest;
use what_if::question::VERBS;

use super::error::CommandError;
use super::mix_ups::{error_for_run, hints_for_manifests, hints_for_scripts};
use super::overview::examples;
use super::shell_words::word;

/// Commands of other tools, with what to type in wavetank.
const FOREIGN_COMMANDS: [(&str, &str); 6] = [
    (
        "kubectl get apply create describe delete logs rollout exec scale",
        "`wavetank shell` opens a terminal with kubectl on a simulated cluster",
    ),
    ("init generate", "`wavetank new NAME` writes a script, and `wavetank new --tests-for DIR` writes tests"),
    ("lint validate scan analyze", "`wavetank check PATH` tests manifests or a saved cluster against failures"),
    ("build publish", "`wavetank book PATH` builds a site from lessons"),
    ("start up", "`wavetank shell` starts a simulated cluster; to use your own kubectl, run `wavetank serve`"),
    ("version -v", "`wavetank --version` prints the version"),
];
/// The options with which kubectl chooses a real cluster.
const CONNECTIONS: [&str; 4] = ["--context", "--kube-context", "--kubeconfig", "--server"];

/// The error for an unknown command, an unknown argument or a missing one. `words` begin with the program's name.
pub(super) fn to_error(answer: &clap::Error, program: &Command, words: &[OsString]) -> Option<CommandError> {
    let command = words.get(1).and_then(|name| program.find_subcommand(name));
    let (message, mut hints) = match answer.kind() {
        ErrorKind::InvalidSubcommand => {
            let typed = answer.get(ContextKind::InvalidSubcommand)?.to_string();
            let hints = command.map_or_else(|| hints_for_command(&typed, program), |it| hints_below(&typed, it));
            (format!("unrecognized subcommand '{typed}'"), hints)
        }
        ErrorKind::UnknownArgument => {
            let typed = answer.get(ContextKind::InvalidArg)?.to_string();
            if command.is_some_and(takes_only_run)
                && let Some(error) = error_for_run(typed.as_ref(), hints_for_manifests(typed.as_ref()))
            {
                return Some(error);
            }
            let hint = command.map_or_else(|| Some(hint_before_command(&typed)), |it| hint_for_argument(&typed, it));
            (format!("unexpected argument '{typed}' found"), Vec::from_iter(hint))
        }
        ErrorKind::MissingRequiredArgument => {
            let ContextValue::Strings(missing) = answer.get(ContextKind::InvalidArg)? else { return None };
            let message = format!("the following required arguments were not provided: {}", missing.join(", "));
            (message, hints_for_missing(missing, command?, words))
        }
        _ => return None,
    };

    hints.push(Hint::new(match command {
        Some(command) => format!("`wavetank {command} --help` describes all arguments"),
        None => "`wavetank help --all` lists all commands".to_owned(),
    }));
    Some(CommandError::user(message).with_hints(hints))
}

fn hints_for_command(typed: &str, program: &Command) -> Vec<Hint> {
    let mut hints = Vec::from_iter(hint_for_foreign_command(typed));
    if VERBS.contains(&typed) {
        hints.push(Hint::new(format!("`wavetank what-if cluster.yaml {typed} …` simulates this on a saved cluster")));
    }
    if hints.is_empty() {
        let similar = find_similar(typed, program.get_subcommands().map(Command::get_name).collect());
        hints.extend(similar.map(|name| Hint::new(format!("did you mean `wavetank {name}`?"))));
    }

    let of_scripts = hints_for_scripts(Path::new(typed));
    hints.extend(if of_scripts.is_empty() { hints_for_manifests(Path::new(typed)) } else { of_scripts });
    hints
}

/// For an unknown subcommand of a command, as in `wavetank ctl crsh`.
fn hints_below(typed: &str, command: &Command) -> Vec<Hint> {
    let similar = find_similar(typed, command.get_subcommands().map(Command::get_name).collect());
    Vec::from_iter(similar.map(|name| Hint::new(format!("did you mean `wavetank {command} {name}`?"))))
}

/// Whether the command reads a finished run and has no positional argument, so a stray word is probably that run.
fn takes_only_run(command: &Command) -> bool {
    command.get_positionals().next().is_none() && command.get_arguments().any(|it| it.get_long() == Some("run"))
}

fn hint_for_foreign_command(typed: &str) -> Option<Hint> {
    let known = FOREIGN_COMMANDS.iter().find(|(words, _)| words.split(' ').any(|word| word == typed));
    known.map(|(_, hint)| Hint::new(*hint))
}

fn hint_before_command(typed: &str) -> Hint {
    hint_for_foreign_command(typed).unwrap_or_else(|| match closest(typed, ["--help", "--version"]) {
        Some(option) => Hint::new(format!("did you mean `{option}`?")),
        None => Hint::new(format!("options go after the command: `wavetank COMMAND {typed} …`")),
    })
}

fn hint_for_argument(typed: &str, command: &Command) -> Option<Hint> {
    let shown = command.get_arguments().filter(|argument| !argument.is_hide_set());
    let options: Vec<&str> = shown.filter_map(Arg::get_long).collect();

    let text = if CONNECTIONS.contains(&typed) {
        "wavetank does not read a live cluster; `wavetank import --help` shows how to save yours in a file".to_owned()
    } else if ["-o", "--output", "--format"].contains(&typed) && options.contains(&"json") {
        let folder = if options.contains(&"out") { ", and `--out DIR` names the output folder" } else { "" };
        format!("`--json` prints JSON{folder}")
    } else if typed.contains('=') && options.contains(&"set") {
        "put `--set` before each NAME=VALUE".to_owned()
    } else if let Some(option) = typed.strip_prefix("--").and_then(|name| find_similar(name, options)) {
        format!("did you mean `--{option}`?")
    } else if typed.starts_with("--") {
        return None;
    } else if takes_only_run(command) && !typed.starts_with('-') {
        format!("to name a run, write `--run {}`", word(typed))
    } else {
        return hint_with_example(command, &[]);
    };
    Some(Hint::new(text))
}

/// `missing` are arguments as clap prints them: `<SCRIPT>`, `--as <FORMAT>`.
fn hints_for_missing(missing: &[String], command: &Command, words: &[OsString]) -> Vec<Hint> {
    let options = missing.iter().filter_map(|argument| argument.split(' ').next()).filter(|it| it.starts_with("--"));
    let subcommand = words.get(2).and_then(|name| command.find_subcommand(name)).map(Command::get_name);
    Vec::from_iter(hint_with_example(command, &Vec::from_iter(options.chain(subcommand))))
}

/// The first example of the command's help that has all these words.
fn hint_with_example(command: &Command, words: &[&str]) -> Option<Hint> {
    let examples = examples(command);
    let mut lines = examples.iter().filter_map(|line| line.trim_start().split("  ").next());
    let example = lines.find(|line| words.iter().all(|word| line.split(' ').any(|own| own == *word)))?;
    Some(Hint::new(format!("for example: `{example}`")))
}

/// The name of which `typed` is a misspelling, or else a shorter or a longer form.
fn find_similar<'a>(typed: &str, names: Vec<&'a str>) -> Option<&'a str> {
    closest(typed, names.iter().copied())
        .or_else(|| names.into_iter().find(|name| name.starts_with(typed) || name.len() > 2 && typed.starts_with(name)))
}
