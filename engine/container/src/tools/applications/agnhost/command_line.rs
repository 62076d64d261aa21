//! The command line of agnhost: its commands, their flags, and the errors of both.
//!
//! Models: github.com/spf13/cobra command.go, args.go; kubernetes v1.36.2 staging/src/k8s.io/component-base/cli/run.go.
//! Left out, in the limits as "help texts and logs": the descriptions in the help.

use go::pflag::{Flag, Line, Takes, Written};
use go::strconv::quote;

use crate::System;

/// All commands of the real program.
const COMMANDS: &str = "\
    audit-proxy connect crd-conversion-webhook dns-server-list dns-suffix entrypoint-tester etc-hosts \
    external-metrics fake-gitserver fake-registry-server grpc-health-checking guestbook inclusterclient liveness \
    logs-generator mounttest mtlsclient mtlsserver net netexec nettest no-snat-test no-snat-test-proxy nonewprivs \
    pause podcertificatesigner port-forward-tester porter resource-consumer-controller serve-hostname stress \
    tcp-reset test-service-account-issuer-discovery test-webserver webhook";

/// The flags that every command has.
const GLOBAL: [Flag; 4] = [
    Flag { name: "help", short: Some('h'), takes: Takes::Bool },
    flag("log-flush-frequency", Takes::Duration),
    Flag { name: "v", short: Some('v'), takes: Takes::Int(32) },
    flag("vmodule", Takes::Text),
];

/// The version whose commands are simulated.
const VERSION: &str = "2.63.0";

pub(super) const INT: Takes = Takes::Int(64);

pub(super) const fn flag(name: &'static str, takes: Takes) -> Flag {
    Flag { name, short: None, takes }
}

/// The first argument that is neither a flag nor its value.
pub(super) fn command(args: &[String]) -> Option<&str> {
    let mut rest = args.iter().skip(1);
    while let Some(arg) = rest.next() {
        let alone = matches!(arg.as_str(), "-h" | "--help" | "--version");
        match arg.as_str() {
            "--" => return None,
            _ if alone || arg.starts_with('-') && arg.contains('=') => {}
            _ if arg.starts_with("--") || arg.starts_with('-') && arg.len() == 2 => drop(rest.next()),
            _ if arg.is_empty() || arg.starts_with('-') => {}
            name => return Some(name),
        }
    }
    None
}

pub(super) fn exists(command: &str) -> bool {
    COMMANDS.split_whitespace().any(|name| name == command)
}

/// What the program does without one of its commands. Returns the exit code.
pub(super) fn without_command(system: &mut System<'_>) -> i32 {
    let args = system.argv();
    if let Some(unknown) = command(&args).filter(|name| *name != "help") {
        system.print_error(format!("Error: unknown command {} for \"app\"\n", quote(unknown)));
        return 1;
    }
    if args.iter().any(|arg| arg == "--version") {
        system.print(format!("app version {VERSION}\n"));
        return 0;
    }
    let names: String = COMMANDS.split_whitespace().map(|name| format!("  {name}\n")).collect();
    system.print(format!("Usage:\n  app [command]\n\nAvailable Commands:\n{names}"));
    0
}

/// The flags and arguments of a command.
#[derive(Clone, Debug)]
pub(super) struct Given(Line);

impl Given {
    /// Reads the command line of a command that has these flags and this number of arguments.
    ///
    /// # Errors
    /// The exit code, after a message or the help.
    pub fn read(system: &mut System<'_>, flags: &[Flag], arguments: usize) -> Result<Given, i32> {
        let args = system.argv();
        let name = command(&args).unwrap_or_default();
        let mut words = args.get(1..).unwrap_or_default().to_vec();
        if let Some(at) = words.iter().position(|word| word == name) {
            words.remove(at);
        }
        Given::of(system, name, &words, flags, arguments)
    }

    /// The same for these words.
    ///
    /// # Errors
    /// As [`Given::read`].
    pub fn of(
        system: &mut System<'_>,
        name: &str,
        words: &[String],
        flags: &[Flag],
        arguments: usize,
    ) -> Result<Given, i32> {
        let find = |written: Written<'_>| {
            flags.iter().chain(&GLOBAL).copied().find(|flag| match written {
                Written::Long(long) => long.replace('_', "-") == flag.name,
                Written::Short(letter) => flag.short == Some(letter),
            })
        };
        let given = match Line::parse(words, &find) {
            Ok(line) => Given(line),
            Err(why) => {
                system.print_error(format!("{}\nError: {why}\n", usage(name, flags)));
                return Err(1);
            }
        };
        if given.is("help", false) {
            system.print(usage(name, flags));
            return Err(0);
        }
        let count = given.arguments().len();
        if count != arguments {
            let maximum = if arguments == 0 { "at most " } else { "" };
            system.print_error(format!("Error: accepts {maximum}{arguments} arg(s), received {count}\n"));
            return Err(1);
        }
        Ok(given)
    }

    pub fn arguments(&self) -> &[String] {
        &self.0.args
    }

    pub fn text<'a>(&'a self, name: &str, default: &'a str) -> &'a str {
        self.0.text(name).unwrap_or(default)
    }

    pub fn number(&self, name: &str, default: i64) -> i64 {
        self.0.text(name).and_then(|text| text.parse().ok()).unwrap_or(default)
    }

    pub fn is(&self, name: &str, default: bool) -> bool {
        self.0.text(name).map_or(default, |text| text == "true")
    }
}

fn usage(name: &str, flags: &[Flag]) -> String {
    let line = |flag: &Flag| {
        let short = flag.short.map_or("    ".to_owned(), |letter| format!("-{letter}, "));
        let kind = match flag.takes {
            Takes::Bool => "",
            Takes::Int(_) | Takes::Uint(_) => " int",
            Takes::Duration => " duration",
            _ => " string",
        };
        format!("  {short}--{}{kind}\n", flag.name)
    };
    let own: String = flags.iter().chain(&GLOBAL[..1]).map(line).collect();
    let global: String = GLOBAL[1..].iter().map(line).collect();
    format!("Usage:\n  app {name} [flags]\n\nFlags:\n{own}\nGlobal Flags:\n{global}")
}
