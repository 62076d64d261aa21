//! A report as one HTML file, without scripts or other files.

use wavetank_reports::Align;
use wavetank_reports::markup::escaped;

use super::blocks::{Block, Item};

const STYLE: &str = include_str!("page.css");

pub(super) fn html(blocks: &[Block], chart: &str) -> String {
    let list = |lines: &[String]| {
        format!("<ul>{}</ul>\n", lines.iter().map(|line| format!("<li>{}</li>", escaped(line))).collect::<String>())
    };
    let one = |block: &Block| match block {
        Block::Headline(text) => {
            let (verdict, rest) = text.split_at(text.find(". ").map_or(text.len(), |end| end + 1));
            format!("<h1>{}</h1>\n<p>{}</p>\n", escaped(verdict), escaped(rest))
        }
        Block::Heading(text) => format!("<h2>{text}</h2>\n"),
        Block::Text(text) => format!("<p>{}</p>\n", escaped(text)),
        Block::Chart => format!("<figure>{chart}</figure>\n"),
        Block::Table { columns, rows } => {
            let cell = |tag: &str, text: &str, align: Align| {
                let class = if align == Align::Right { " class=\"number\"" } else { "" };
                format!("<{tag}{class}>{}</{tag}>", escaped(text))
            };
            let head: String = columns.iter().map(|(name, align)| cell("th", name, *align)).collect();
            let row = |row: &Vec<String>| {
                let cells = row.iter().zip(columns).map(|(text, (_, align))| cell("td", text, *align));
                format!("<tr>{}</tr>\n", cells.collect::<String>())
            };
            let rows: String = rows.iter().map(row).collect();
            format!("<div class=\"wide\"><table>\n<tr>{head}</tr>\n{rows}</table></div>\n")
        }
        Block::Item(Item { level, title, lines, commands }) => {
            let commands: Vec<String> = commands.iter().map(|line| escaped(line)).collect();
            let code =
                if commands.is_empty() { String::new() } else { format!("<pre>{}</pre>\n", commands.join("\n")) };
            format!("<h3><span class=\"{level}\">{level}</span> {}</h3>\n{}{code}", escaped(title), list(lines))
        }
        Block::List(lines) => list(lines),
    };
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <title>wavetank check</title>\n<style>\n{STYLE}</style>\n<main>\n{}</main>\n</html>\n",
        blocks.iter().map(one).collect::<String>()
    )
}
