//! Usage texts. etcdctl has a template of its own; etcdutl uses cobra's.
//!
//! Models: etcd v3.6.13 pkg/cobrautl/help.go; github.com/spf13/cobra command.go (defaultUsageFunc);
//! github.com/spf13/pflag flag.go (FlagUsages).

use super::Tool;
use super::command_table::{Target, group_of};
use super::descriptions::{SNAPSHOT_EXAMPLES, description};
use super::flags::{Flag, HELP, Takes};
use super::version::{API_VERSION, VERSION};

/// Width of a tab, [columns] – constant; etcd: tabwriter's tabwidth, 8.
const TAB: usize = 8;
/// Minimum width of a command's name in etcdutl's lists – constant; cobra: minNamePadding, 11.
const NAME_WIDTH: usize = 11;

/// What a usage text is about.
struct About {
    /// The command with its group.
    title: &'static str,
    /// As the command line begins.
    path: String,
    arguments: &'static str,
    short: &'static str,
    own: Vec<&'static Flag>,
    inherited: Vec<&'static Flag>,
}

impl About {
    fn of(tool: Tool, target: Target) -> About {
        let name = tool.name();
        let globals = tool.globals().iter();
        match target {
            Target::Root => About {
                title: name,
                path: name.into(),
                arguments: "",
                short: root_short(tool),
                own: globals.collect(),
                inherited: Vec::new(),
            },
            Target::Group(group) => About {
                title: group.name,
                path: format!("{name} {}", group.name),
                arguments: group.arguments,
                short: group.short,
                own: group.flags.iter().collect(),
                inherited: globals.collect(),
            },
            Target::Command(command) => {
                let of_group = group_of(tool, command.name).map_or(&[] as &[Flag], |group| group.flags);
                About {
                    title: command.name,
                    path: format!("{name} {}", command.name),
                    arguments: command.arguments,
                    short: command.short,
                    own: command.flags.iter().collect(),
                    inherited: globals.chain(of_group).collect(),
                }
            }
        }
    }

    /// The line that shows how to call it.
    fn line(&self) -> String {
        // cobra: DisableFlagsInUseLine
        let flags = if self.title == "completion" { "" } else { "[flags]" };
        let parts = [self.path.as_str(), self.arguments, flags];
        parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ")
    }

    /// The usage of its flag `--help`.
    fn help(&self) -> String {
        format!("help for {}", self.title.rsplit(' ').next().unwrap_or(self.title))
    }
}

/// The text that `--help` prints.
pub(crate) fn usage(tool: Tool, target: Target) -> String {
    let about = About::of(tool, target);
    match tool {
        Tool::Etcdctl => etcdctl(target, &about),
        Tool::Etcdutl => etcdutl(target, &about),
    }
}

fn etcdctl(target: Target, about: &About) -> String {
    let mut out = format!("NAME:\n  {} - {}\n\nUSAGE:\n  {}\n\n", about.title, about.short, about.line());
    if matches!(target, Target::Root) {
        out.push_str(&format!("VERSION:\n  {VERSION}\n\n"));
    }
    let is_command = matches!(target, Target::Command(_));
    if !is_command {
        out.push_str(&format!("API VERSION:\n  {API_VERSION}\n\n"));
    }
    if about.title.starts_with("snapshot") {
        out.push_str(&format!("Examples:\n{}\n", indented(SNAPSHOT_EXAMPLES)));
    }
    if !is_command {
        let rows = subcommands(Tool::Etcdctl, target).into_iter();
        let rows: Vec<(String, String)> = rows.map(|(name, short)| (format!("  {name}"), short.into())).collect();
        out.push_str(&format!("COMMANDS:\n{}\n", columns(&rows)));
    }
    let long = if is_command { description(about.title) } else { "" };
    if !long.is_empty() {
        out.push_str(&format!("DESCRIPTION:\n{}\n", indented(long)));
    }
    out.push_str(&format!("OPTIONS:\n{}\n", flag_lines(&about.own, Some(about.help()))));
    if !about.inherited.is_empty() {
        out.push_str(&format!("GLOBAL OPTIONS:\n{}\n", flag_lines(&about.inherited, None)));
    }
    out
}

fn indented(text: &str) -> String {
    text.split('\n').map(|line| format!("  {line}\n")).collect()
}

fn etcdutl(target: Target, about: &About) -> String {
    let commands = subcommands(Tool::Etcdutl, target);
    let line = if commands.is_empty() { about.line() } else { format!("{} [command]", about.path) };
    let mut out = format!("Usage:\n  {line}\n");
    if !commands.is_empty() {
        out.push_str("\nAvailable Commands:\n");
        for (name, short) in &commands {
            out.push_str(&format!("  {name:NAME_WIDTH$} {short}\n"));
        }
    }
    out.push_str(&format!("\nFlags:\n{}", plain_flags(&about.own, Some(about.help()))));
    if !about.inherited.is_empty() {
        out.push_str(&format!("\nGlobal Flags:\n{}", plain_flags(&about.inherited, None)));
    }
    if !commands.is_empty() {
        let path = &about.path;
        out.push_str(&format!("\nUse \"{path} [command] --help\" for more information about a command.\n"));
    }
    out
}

fn root_short(tool: Tool) -> &'static str {
    match tool {
        Tool::Etcdctl => "A simple command line client for etcd3.",
        Tool::Etcdutl => "An administrative command line tool for etcd3.",
    }
}

/// Names and short texts. etcdctl's root lists all commands, etcdutl's those of the next level.
fn subcommands(tool: Tool, target: Target) -> Vec<(&'static str, &'static str)> {
    let commands = tool.commands().iter();
    let groups = tool.groups().iter().filter(|_| tool == Tool::Etcdutl);
    let mut shown: Vec<(&str, &str)> = commands
        .filter_map(|command| match target {
            Target::Root if tool == Tool::Etcdutl && command.name.contains(' ') => None,
            Target::Root => Some((command.name, command.short)),
            Target::Group(group) => Some((command.name.strip_prefix(group.name)?.strip_prefix(' ')?, command.short)),
            Target::Command(_) => None,
        })
        .collect();
    if matches!(target, Target::Root) {
        shown.extend(groups.map(|group| (group.name, group.short)));
        shown.sort_unstable();
    }
    shown
}

/// The flags in the order of their names, with their usage.
fn sorted(flags: &[&'static Flag], help: Option<String>) -> Vec<(&'static Flag, String)> {
    let mut all: Vec<(&Flag, String)> = flags.iter().map(|flag| (*flag, flag.usage.to_string())).collect();
    all.extend(help.map(|text| (&HELP, text)));
    all.sort_by_key(|(flag, _)| flag.name);
    all
}

fn short_name(flag: &Flag) -> String {
    if flag.short.is_empty() { "    ".into() } else { format!("-{}, ", flag.short) }
}

/// Flags as etcdctl shows them.
fn flag_lines(flags: &[&'static Flag], help: Option<String>) -> String {
    let row = |(flag, usage): (&Flag, String)| {
        let value = match flag.takes {
            Takes::Bool => format!("[={}]", flag.default),
            Takes::Text => format!("=\"{}\"", flag.default),
            _ => format!("={}", flag.default),
        };
        (format!("  {}--{}{value}", short_name(flag), flag.name), usage)
    };
    columns(&sorted(flags, help).into_iter().map(row).collect::<Vec<_>>())
}

/// Flags as pflag shows them.
fn plain_flags(flags: &[&'static Flag], help: Option<String>) -> String {
    let row = |(flag, usage): (&Flag, String)| {
        let (kind, default) = match flag.takes {
            Takes::Bool => ("", String::new()),
            Takes::Text => (" string", format!("\"{}\"", flag.default)),
            Takes::Uint(_) => (" uint", flag.default.to_owned()),
            _ => (" int", flag.default.to_owned()),
        };
        let zero = ["", "\"\"", "0"].contains(&&*default);
        let default = if zero { String::new() } else { format!(" (default {default})") };
        (format!("  {}--{}{kind}", short_name(flag), flag.name), usage + &default)
    };
    let rows: Vec<(String, String)> = sorted(flags, help).into_iter().map(row).collect();
    let widest = rows.iter().map(|(left, _)| left.len()).max().unwrap_or(0);
    rows.iter().map(|(left, right)| format!("{left:widest$}   {right}\n")).collect()
}

/// Two columns, separated by tabs.
fn columns(rows: &[(String, String)]) -> String {
    let widest = rows.iter().map(|(left, _)| left.len() + 1).max().unwrap_or(0).next_multiple_of(TAB);
    rows.iter()
        .map(|(left, right)| {
            let tabs = (widest - left.len()).div_ceil(TAB);
            format!("{left}{}{right}\n", "\t".repeat(tabs))
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use crate::testing::fake_etcd::FakeEtcd;
    use crate::testing::terminal::Terminal;

    #[test]
    fn each_tool_has_its_own_form_of_help() {
        let mut shell = Terminal::new(FakeEtcd::single());
        let expected = r#"Usage:
  etcdutl snapshot [command]

Available Commands:
  restore     Restores an etcd member snapshot to an etcd directory
  status      Gets backend snapshot status of a given file

Flags:
  -h, --help   help for snapshot

Global Flags:
  -w, --write-out string   set the output format (fields, json, protobuf, simple, table) (default "simple")

Use "etcdutl snapshot [command] --help" for more information about a command.
"#;
        assert_eq!(shell.line("etcdutl snapshot --help").stdout, expected);
        let help = shell.line("etcdctl member promote --help").stdout;
        let start = "NAME:\n  member promote - Promotes a non-voting member in the cluster\n\nUSAGE:\n  etcdctl member promote \
                     <memberID> [flags]\n\nDESCRIPTION:\n  Promotes a non-voting learner member to a voting one in the \
                     cluster.\n\nOPTIONS:\n  -h, --help[=false]\thelp for promote\n\nGLOBAL OPTIONS:\n";
        assert!(help.starts_with(start), "{help}");
    }
}
