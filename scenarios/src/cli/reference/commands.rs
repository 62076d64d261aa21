//! The reference of the command line as Markdown, from the same definitions as `--help`.

use std::fmt::Write;

use clap::{Arg, Command, CommandFactory};
use textwrap::WordSplitter;

use crate::cli::Cli;
use crate::cli::overview::{about, groups, with_arguments};

/// Width of paragraphs. [characters]
const WIDTH: usize = 120;
/// In the meaning of an argument, before each of its possible values.
const LINE_BREAK: &str = "\n";

/// The whole page.
pub(super) fn markdown() -> String {
    let mut program = Cli::command().disable_help_subcommand(true);
    program.build();
    let groups = groups(&program);
    let mut page = format!("{}\n## Commands\n\n| group | commands |\n|---|---|\n", include_str!("introduction.md.in"));
    for (heading, commands) in &groups {
        let links: Vec<String> = commands.iter().map(|command| format!("[`{command}`](#{command})")).collect();
        let _ = writeln!(page, "| {heading} | {} |", links.join(", "));
    }
    page += &notes(&program);
    for command in groups.iter().flat_map(|(_, commands)| commands) {
        page += &section(command);
    }
    page
}

fn section(command: &Command) -> String {
    let usage = command.clone().render_usage().to_string();
    let usage = usage.trim_start_matches("Usage: ");
    let mut out = format!("\n### {command}\n\n{}.\n\n```text\n{usage}\n```\n", escaped(&about(command)));
    let is_shown = |argument: &&Arg| !argument.is_hide_set() && argument.get_id() != "help";
    let mut arguments: Vec<&Arg> = command.get_arguments().filter(is_shown).collect();
    arguments.sort_by_key(|argument| !argument.is_positional());
    out += &table("command", command.get_subcommands().map(|command| (with_arguments(command), about(command))));
    out += &table("argument", arguments.into_iter().map(|argument| (spelling(argument), meaning(argument))));
    out + notes(command).as_str()
}

/// Names with their meanings; empty without rows.
fn table(heading: &str, rows: impl Iterator<Item = (String, String)>) -> String {
    let cell = |text: &str| text.replace('|', "\\|");
    let rows: String =
        rows.map(|(name, text)| format!("| `{}` | {} |\n", cell(&name), cell(&escaped(&text)))).collect();
    if rows.is_empty() { rows } else { format!("\n| {heading} | meaning |\n|---|---|\n{rows}") }
}

/// `-o, --output <FILE>`
fn spelling(argument: &Arg) -> String {
    argument.get_short().map_or_else(|| argument.to_string(), |short| format!("-{short}, {argument}"))
}

/// The help of an argument, with its possible values and its default.
fn meaning(argument: &Arg) -> String {
    let mut text = argument.get_help().map(ToString::to_string).unwrap_or_default();
    if !argument.get_action().takes_values() {
        return text;
    }
    let values = if argument.is_hide_possible_values_set() { Vec::new() } else { argument.get_possible_values() };
    for value in values {
        let help = value.get_help().map(|help| format!(": {help}")).unwrap_or_default();
        let _ = write!(text, "{LINE_BREAK}`{}`{help}", value.get_name());
    }
    let defaults: Vec<_> = argument.get_default_values().iter().map(|value| value.to_string_lossy()).collect();
    if !defaults.is_empty() && !argument.is_hide_default_value_set() {
        let gap = if text.contains(LINE_BREAK) { LINE_BREAK } else { " " };
        let _ = write!(text, "{gap}[default: {}]", defaults.join(","));
    }
    text
}

/// The text below the options in `--help`: indented lines become a code block, and all others paragraphs.
fn notes(command: &Command) -> String {
    let text = command.get_after_help().map(ToString::to_string).unwrap_or_default();
    let lines: Vec<&str> = text.lines().collect();
    let mut out = String::new();
    for block in lines.chunk_by(|one, next| one.starts_with(' ') && next.starts_with(' ')) {
        match block {
            [""] => {}
            [line] if !line.starts_with(' ') => out += &format!("\n{}\n", wrapped(&escaped(line))),
            code => {
                let code: Vec<&str> = code.iter().map(|line| line.strip_prefix("  ").unwrap_or(line)).collect();
                out += &format!("\n```text\n{}\n```\n", code.join("\n"));
            }
        }
    }
    out
}

/// Plain text as Markdown. What is in backticks stays as it is.
fn escaped(text: &str) -> String {
    let plain = |part: &str| part.replace('<', "&lt;").replace('*', "\\*").replace(LINE_BREAK, "<br>");
    let parts = text.split('`').enumerate().map(|(place, part)| if place % 2 == 0 { plain(part) } else { part.into() });
    parts.collect::<Vec<_>>().join("`")
}

fn wrapped(text: &str) -> String {
    textwrap::fill(text, textwrap::Options::new(WIDTH).break_words(false).word_splitter(WordSplitter::NoHyphenation))
}
