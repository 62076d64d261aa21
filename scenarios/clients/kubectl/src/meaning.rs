//! Says what a command line is meant to do, without running it.

use std::collections::BTreeMap;

use go::pflag::{self, Line, Takes};
use protocol::command::{Command, Effect};

use super::command_table::COMMANDS;
use super::commands::{arguments, split_command};
use super::flags::{Args, DryRun, Flag, find, first_word};

/// The name under which all unknown flags are read.
const UNKNOWN: &str = "";

/// Describes `argv`, which comes without the program's name. A line that kubectl would refuse is described as far as
/// it can be read, because the lines of lessons have placeholders and flags of other versions.
pub fn describe_command(argv: &[String]) -> Command {
    let mut command = Command { program: "kubectl".to_owned(), ..Command::default() };
    let argv = arguments(argv);
    let Some(at) = first_word(argv, &[]) else { return Command { effect: Effect::Local, ..command } };
    let (names, words) = split_command(argv, at);
    command.verb = names[0].to_owned();
    command.subcommand = names[1..].join(" ");

    let row = COMMANDS.iter().find(|row| row.words == names);
    let flags = row.map_or(&[][..], |row| row.flags);
    let line = read_leniently(words, flags);
    command.flags = list_flags(&line, flags);
    command.has_unknown_flag = line.has(UNKNOWN);
    let args = Args::new(String::new(), line, flags);
    command.namespace = args.global("namespace").map(str::to_owned);
    command.effect = match row {
        _ if command.has("help") || matches!(names[0], "help" | "options") => Effect::Local,
        Some(row) => apply_flags(row.effect, &command, args.dry_run().unwrap_or(DryRun::No)),
        None => Effect::Unknown,
    };
    let follows = ["follow", "watch", "watch-only"].iter().any(|flag| command.has(flag));
    command.is_endless = command.effect == Effect::Forwards || command.effect == Effect::Reads && follows;
    command.operands = args.words;
    command.after_dash = args.after_dash.into_iter().flatten().collect();
    command
}

/// Accepts any value for a flag, and takes an unknown flag for a switch.
fn read_leniently(mut words: Vec<String>, flags: &[&[Flag]]) -> Line {
    let find_flag = |written: pflag::Written<'_>| {
        let flag = find(written, flags).unwrap_or(pflag::Flag { name: UNKNOWN, short: None, takes: Takes::Bool });
        let takes = match flag.takes {
            Takes::Bool => Takes::TextOr("true"),
            Takes::Int(_) | Takes::Uint(_) | Takes::Duration => Takes::Text,
            other => other,
        };
        Some(pflag::Flag { takes, ..flag })
    };
    // What can still be wrong is a last flag without its value, or a word such as `---`.
    loop {
        match Line::parse(&words, &find_flag) {
            Ok(line) => return line,
            Err(_) => drop(words.pop()),
        }
    }
}

fn list_flags(line: &Line, flags: &[&[Flag]]) -> BTreeMap<&'static str, Vec<String>> {
    let mut listed = BTreeMap::new();
    for &(name, _) in &line.given {
        let Some(flag) = find(pflag::Written::Long(name), flags) else { continue };
        let mut values = Vec::from_iter(line.list(name).into_iter().flatten().cloned());
        if flag.takes == Takes::Bool {
            values = vec![values.iter().all(|value| go::strconv::parse_bool(value).unwrap_or(true)).to_string()];
        }
        listed.insert(name, values);
    }
    listed
}

/// The effect of a verb after the flags that keep it from writing or waiting.
fn apply_flags(effect: Effect, command: &Command, dry_run: DryRun) -> Effect {
    if command.has("local") || command.verb == "version" && command.has("client") {
        return Effect::Local;
    }
    let only_shows = effect.writes() && (dry_run != DryRun::No || command.has("list"));
    let looks_once = effect == Effect::Waits && command.flag("watch") == Some("false");
    if only_shows || looks_once { Effect::Reads } else { effect }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn described(line: &str) -> Command {
        describe_command(&Vec::from_iter(line.split(' ').map(str::to_owned)))
    }

    #[test]
    fn a_line_becomes_its_parts() {
        let command = described("--request-timeout 30s create -nshop cm a --from-literal a=b -oyaml -- x -n y");
        assert_eq!((command.name().as_str(), command.namespace.as_deref()), ("create configmap", Some("shop")));
        assert_eq!((command.flag("output"), command.flag("from-literal")), (Some("yaml"), Some("a=b")));
        assert_eq!((command.operands.join(" "), command.after_dash.join(" ")), ("a".into(), "x -n y".into()));
        assert_eq!(described("config set-context --current --namespace=shop").namespace, None);
    }

    #[test]
    fn flags_change_the_effect_of_a_verb() {
        for (line, effect, is_endless) in [
            ("scale deployment web --replicas=2", Effect::Changes, false),
            ("scale deployment web --replicas=2 --dry-run=none", Effect::Changes, false),
            ("scale deployment web --replicas=2 --dry-run=server", Effect::Reads, false),
            ("drain worker-1 --dry-run", Effect::Reads, false),
            ("drain worker-1 -h", Effect::Local, false),
            ("set image -f a.yaml a=b --local", Effect::Local, false),
            ("set env deploy/web --list", Effect::Reads, false),
            ("rollout status deploy/web -w", Effect::Waits, false),
            ("rollout status deploy/web --watch=0", Effect::Reads, false),
            ("get pods -Aw", Effect::Reads, true),
            ("get -f web.yaml", Effect::Reads, false),
            ("logs -f web", Effect::Reads, true),
            ("exec web -- tail -f x", Effect::Enters, false),
            ("proxy", Effect::Forwards, true),
            ("krew install ctx", Effect::Unknown, false),
        ] {
            let command = described(line);
            assert_eq!((command.effect, command.is_endless), (effect, is_endless), "{line}");
        }
    }

    #[test]
    fn a_line_that_kubectl_refuses_is_described_too() {
        let command = described("scale --new deployment web --replicas=<N> -n");
        assert_eq!((command.effect, command.flag("replicas")), (Effect::Changes, Some("<N>")));
        assert_eq!((command.operands.join(" "), command.has_unknown_flag), ("deployment web".into(), true));
    }
}
