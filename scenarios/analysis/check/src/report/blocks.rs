//! The parts of a report, and how they look in a terminal and in Markdown.

use wavetank_reports::export::markdown::{plain, prose};
use wavetank_reports::{Align, Table};

/// Width of the column with the level of an item.
const INDENT: usize = 10;

pub(super) enum Block {
    /// The verdict; it comes first.
    Headline(String),
    Heading(&'static str),
    Text(String),
    /// The place of the chart, where there is one.
    Chart,
    Table {
        columns: Vec<(&'static str, Align)>,
        rows: Vec<Vec<String>>,
    },
    Item(Item),
    List(Vec<String>),
}

/// A cause or a difference.
pub(super) struct Item {
    /// The name of a verdict, or another short word.
    pub level: &'static str,
    pub title: String,
    pub lines: Vec<String>,
    /// Lines for a shell.
    pub commands: Vec<String>,
}

/// Messages of the cluster may have line breaks and escape sequences.
fn line(text: &str) -> String {
    text.replace(char::is_control, " ")
}

pub(super) fn text(blocks: &[Block]) -> String {
    let indented = |lines: &[String], width: usize| -> String {
        lines.iter().map(|text| format!("{:width$}{}\n", "", line(text))).collect()
    };
    let one = |block: &Block| match block {
        Block::Headline(text) => format!("{}\n", line(text)),
        Block::Heading(text) => format!("\n{text}:\n"),
        Block::Text(text) => format!("\n{}\n", line(text)),
        Block::Chart => String::new(),
        Block::Table { columns, rows } => {
            let mut table = Table::new(columns.iter().map(|(name, align)| (name.to_uppercase(), *align)));
            for row in rows {
                table.row(row.iter().map(|cell| line(cell)));
            }
            table.to_string()
        }
        Block::Item(Item { level, title, lines, commands }) => {
            format!("{level:INDENT$}{}\n{}{}", line(title), indented(lines, INDENT + 2), indented(commands, INDENT + 4))
        }
        Block::List(lines) => indented(lines, 2),
    };
    blocks.iter().map(one).collect()
}

pub(super) fn markdown(blocks: &[Block]) -> String {
    let words = |text: &str| plain(&line(text));
    let cells = |cells: Vec<String>| format!("| {} |\n", cells.join(" | "));
    let one = |block: &Block| match block {
        Block::Headline(text) => format!("**{}**\n", words(text)),
        Block::Heading(text) => format!("\n### {text}\n"),
        Block::Text(text) => format!("\n{}\n", words(text)),
        Block::Chart => String::new(),
        Block::Table { columns, rows } => {
            let rule = columns.iter().map(|(_, align)| if *align == Align::Right { "--:" } else { "---" }.to_owned());
            let head = [columns.iter().map(|(name, _)| (*name).to_owned()).collect(), rule.collect()];
            let rows = rows.iter().map(|row| row.iter().map(|cell| words(cell)).collect());
            format!("\n{}", head.into_iter().chain(rows).map(cells).collect::<String>())
        }
        Block::Item(Item { level, title, lines, commands }) => {
            let lines: String = lines.iter().map(|text| format!("- {}\n", words(text))).collect();
            // A line of a command begins with `kubectl` or `#`, and so cannot end the block.
            let commands: String = commands.iter().map(|command| format!("{}\n", line(command))).collect();
            let code = if commands.is_empty() { commands } else { format!("\n```sh\n{commands}```\n") };
            format!("\n**{level}:** {}\n\n{lines}{code}", words(title))
        }
        Block::List(lines) => {
            format!("\n{}", lines.iter().map(|it| format!("- {}\n", prose(&line(it)))).collect::<String>())
        }
    };
    blocks.iter().map(one).collect()
}
