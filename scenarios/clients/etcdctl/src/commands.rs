//! The command line of both tools: finds the command and applies the global flags.
//!
//! Models: etcd v3.6.13 etcdctl/ctlv3/ctl.go, etcdutl/ctl.go, etcdctl/ctlv3/command/global.go; github.com/spf13/cobra
//! command.go (finding, suggestions).
//! Left out, in the limits as "flags for TLS and users": TLS and users, whose flags are accepted.

use super::Tool;
use super::command_table::{Target, group_of};
use super::failure::{ERROR, Failure};
use super::flags::{Flag, Parsed, Takes, parse};
use super::help;
use super::replay::{Session, Step, Stop};
use super::settings::settings;

/// Runs the command line of the process.
pub(crate) fn dispatch(s: &mut Session) -> Step<()> {
    let argv = s.process().argv.clone();
    execute(s, &argv)
}

/// Runs a command line of the process's tool.
pub(crate) fn execute(s: &mut Session, argv: &[String]) -> Step<()> {
    let tool = s.process().program.tool;
    let (target, argv) = find(tool, argv)?;
    let mut line = match parse(&argv, list_known_flags(tool, target)) {
        Ok(line) => line,
        Err(why) => {
            // etcdctl's usage function writes to standard output, so cobra's text for standard error is empty.
            let usage = help::usage(tool, target);
            if tool == Tool::Etcdctl {
                s.print(&usage);
                return Err(Failure::new(ERROR, format!("{why}\n")).into());
            }
            return Err(Failure::new(ERROR, format!("{why}\n{usage}")).into());
        }
    };
    let run = match target {
        Target::Command(command) if command.name == "help" && !line.on("help") => {
            let (target, _) = find(tool, &line.args)?;
            s.print(&help::usage(tool, target));
            return Ok(());
        }
        Target::Command(command) if !line.on("help") => command.run,
        _ => {
            s.print(&help::usage(tool, target));
            return Ok(());
        }
    };
    let Some(run) = run else {
        let name = if let Target::Command(command) = target { command.name } else { "" };
        return Err(Failure::new(ERROR, format!("{} {name} is not part of this simulation", tool.name())).into());
    };
    if tool == Tool::Etcdctl {
        environment(&mut line, &s.process().program.env).map_err(|why| Failure::new(ERROR, why))?;
    }
    s.settings = settings(&line);
    run(s, &line).map_err(|stop| match stop {
        Stop::Failed(Failure { exit_code, text, with_usage: true }) => {
            Failure { exit_code, text: format!("{text}{}\n", help::usage(tool, target)), with_usage: false }.into()
        }
        other => other,
    })
}

/// The global flags, those of the command's group, and its own.
pub(crate) fn list_known_flags(tool: Tool, target: Target) -> Vec<&'static Flag> {
    let (group_flags, own): (&'static [Flag], &'static [Flag]) = match target {
        Target::Root => (&[], &[]),
        Target::Group(group) => (group.flags, &[]),
        Target::Command(command) => {
            (group_of(tool, command.name).map_or(&[] as &[Flag], |group| group.flags), command.flags)
        }
    };
    tool.globals().iter().chain(group_flags).chain(own).collect()
}

/// pkg/flags: flags that are not on the command line are taken from the environment.
fn environment(line: &mut Parsed, env: &[(String, String)]) -> Result<(), String> {
    for flag in Tool::Etcdctl.globals() {
        let name = format!("ETCDCTL_{}", flag.name.to_ascii_uppercase().replace('-', "_"));
        if let Some((_, value)) = env.iter().rev().find(|(n, value)| *n == name && !value.is_empty()) {
            line.set_default(flag, value).map_err(|why| format!("invalid value for {name}: {why}"))?;
        }
    }
    Ok(())
}

/// Finds the command that `argv` names; returns it with the remaining arguments.
pub(crate) fn find(tool: Tool, argv: &[String]) -> Result<(Target, Vec<String>), Failure> {
    let mut rest = argv.to_vec();
    let Some(at) = next_word(tool, &rest, 0) else { return Ok((Target::Root, rest)) };
    let word = rest.remove(at);
    let mut names: Vec<&str> = tool.groups().iter().map(|g| g.name).collect();
    names.extend(tool.commands().iter().map(|c| c.name).filter(|name| !name.contains(' ')));
    let Some(name) = complete_name(&names, &word) else { return Err(unknown(tool, &names, &word)) };
    if let Some(command) = tool.commands().iter().find(|c| c.name == name) {
        return Ok((Target::Command(command), rest));
    }
    let Some(group) = tool.groups().iter().find(|g| g.name == name) else { return Ok((Target::Root, rest)) };
    let Some(at) = next_word(tool, &rest, at) else { return Ok((Target::Group(group), rest)) };
    let mut members = tool.commands().iter().filter_map(|c| c.name.strip_prefix(name)?.strip_prefix(' '));
    let names: Vec<&str> = members.by_ref().collect();
    let chosen = complete_name(&names, &rest[at]).map(|second| format!("{name} {second}"));
    match tool.commands().iter().find(|c| Some(c.name) == chosen.as_deref()) {
        Some(command) => {
            rest.remove(at);
            Ok((Target::Command(command), rest))
        }
        None => Ok((Target::Group(group), rest)),
    }
}

/// The next word from `from` on that is neither a flag nor a flag's value.
fn next_word(tool: Tool, argv: &[String], from: usize) -> Option<usize> {
    let takes_value = |word: &str| {
        let known = tool.globals().iter().find(|f| match word.strip_prefix("--") {
            Some(name) => f.name == name,
            None => !f.short.is_empty() && word.strip_prefix('-') == Some(f.short),
        });
        known.map_or(word.starts_with("--"), |flag| flag.takes != Takes::Bool)
    };
    let mut at = from;
    while let Some(word) = argv.get(at) {
        if word == "--" {
            return None;
        }
        if !word.starts_with('-') || word == "-" {
            return Some(at);
        }
        let skip = !word.contains('=') && !matches!(word.as_str(), "--help" | "--cluster") && takes_value(word);
        at += if skip { 2 } else { 1 };
    }
    None
}

/// The name `word`, or the only name that begins with it.
fn complete_name<'a>(names: &[&'a str], word: &str) -> Option<&'a str> {
    if let Some(name) = names.iter().find(|name| **name == word) {
        return Some(name);
    }
    let mut candidates = names.iter().filter(|name| name.starts_with(word));
    match (candidates.next(), candidates.next()) {
        (Some(name), None) => Some(name),
        _ => None,
    }
}

fn unknown(tool: Tool, names: &[&str], word: &str) -> Failure {
    let name = tool.name();
    let mut text = format!("unknown command \"{word}\" for \"{name}\"");
    let mut near: Vec<&str> = names
        .iter()
        .copied()
        .filter(|n| strsim::levenshtein(&word.to_lowercase(), n) <= 2 || n.starts_with(&word.to_lowercase()))
        .collect();
    near.sort_unstable();
    if !near.is_empty() {
        text.push_str("\n\nDid you mean this?\n");
        for name in near {
            text.push_str(&format!("\t{name}\n"));
        }
    }
    Failure::new(ERROR, format!("{text}\nRun '{name} --help' for usage."))
}
