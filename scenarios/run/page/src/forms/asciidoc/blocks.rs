//! The blocks of AsciiDoc: headings, lists, code, tabs, admonitions and tables.

use super::super::{At, TooLarge, fence_for};
use super::{Document, entries, inline};

const ADMONITIONS: [&str; 5] = ["Caution", "Important", "Note", "Tip", "Warning"];
/// Most blocks within each other.
const DEEPEST: usize = 32;

#[derive(Default)]
pub(super) struct Blocks {
    /// What the lines in brackets say about the next block.
    next: Option<Attributes>,
    /// Delimiters of the open blocks, and whether each is a set of tabs.
    open: Vec<(String, bool)>,
    code: Option<Code>,
    /// The delimiter of an open comment, or of a block that is passed to HTML.
    comment: Option<String>,
    table: Option<Table>,
    /// The name of the open tab, and that of the tab with the latest commands.
    tabs: (String, String),
    in_paragraph: bool,
}

#[derive(Default)]
struct Attributes {
    /// Style, roles and options, in lower case.
    words: Vec<String>,
    language: String,
    substitutions: String,
    columns: usize,
}

struct Code {
    /// The line that ends it. A paragraph ends with an empty one.
    delimiter: String,
    attributes: Attributes,
    /// Text, file and line, from the opening delimiter on.
    lines: Vec<(String, String, usize)>,
    /// Comments for files that could not be included.
    missing: Vec<String>,
}

#[derive(Default)]
struct Table {
    /// 0 until the first row is read.
    columns: usize,
    cells: Vec<String>,
    has_heading: bool,
}

impl Attributes {
    fn read(&mut self, list: &str) {
        for (place, (name, value)) in entries(list).into_iter().enumerate() {
            match (name, place) {
                ("", 0) | ("role", _) => self.words.extend(value.split(['.', '#', '%', ' ']).map(str::to_lowercase)),
                ("", 1) | ("language", _) => self.language = value.to_lowercase(),
                ("subs", _) => value.clone_into(&mut self.substitutions),
                ("cols", _) => {
                    let repeated =
                        |column: &str| column.split('*').next()?.parse().ok().filter(|_| column.contains('*'));
                    let each = || {
                        value.split([',', ';']).map(|column| repeated(column).unwrap_or(1_u8)).map(usize::from).sum()
                    };
                    self.columns = value.parse::<u8>().map_or_else(|_| each(), usize::from);
                }
                _ => {}
            }
        }
    }

    fn has(&self, words: &[&str]) -> bool {
        self.words.iter().any(|word| words.contains(&word.as_str()))
    }
}

impl Blocks {
    pub fn is_in_comment(&self) -> bool {
        self.comment.is_some()
    }
}

impl Document<'_> {
    pub(super) fn block_line(&mut self, text: &str, at: At<'_>) -> Result<(), TooLarge> {
        if self.blocks.comment.is_some() {
            self.blocks.comment.take_if(|delimiter| delimiter == text);
            return Ok(());
        }
        if self.blocks.code.is_some() {
            return self.code_line(text, at);
        }
        if is_delimiter(text, &['/', '+']) {
            (self.blocks.comment, self.blocks.next) = (Some(text.to_owned()), None);
        } else if let Some(comment) = text.strip_prefix("//").map(str::trim) {
            if comment.starts_with("wavetank:") {
                self.written.push(&format!("<!-- {comment} -->"), at);
            }
        } else if let Some((name, value)) = attribute(text) {
            let value = self.with_attributes(value, at)?;
            match name.contains('!') {
                true => self.attributes.remove(&name.replace('!', "").to_lowercase()),
                false => self.attributes.insert(name.to_lowercase(), value),
            };
        } else if let Some(list) =
            text.strip_prefix('[').and_then(|text| text.strip_suffix(']')).filter(|_| !text.contains("] "))
        {
            let list = self.with_attributes(list, at)?;
            self.blocks.next.get_or_insert_default().read(&list);
        } else if !self.begins_code(text, at)? && !self.delimits(text, at) {
            let text = self.with_attributes(text, at)?;
            self.prose_line(&text, at);
        }
        Ok(())
    }

    /// Notes a file that could not be included.
    pub(super) fn lacks(&mut self, comment: &str, at: At<'_>) {
        match &mut self.blocks.code {
            Some(code) => code.missing.push(comment.to_owned()),
            None => self.written.push(comment, at),
        }
    }

    /// Writes what is still open.
    pub(super) fn end(&mut self, at: At<'_>) {
        self.end_code(at);
        self.write_rows(true, at);
    }

    fn begins_code(&mut self, text: &str, at: At<'_>) -> Result<bool, TooLarge> {
        let is_styled = self.blocks.next.as_ref().is_some_and(|next| next.has(&["source", "listing", "literal"]));
        let is_indented = text.starts_with([' ', '\t']) && !self.blocks.in_paragraph && self.blocks.table.is_none();
        let delimiter = match text {
            _ if is_delimiter(text, &['-', '.']) || is_styled && text == "--" => text,
            _ if text.starts_with("```") => "```",
            _ if text.is_empty() || title(text).is_some() => return Ok(false),
            _ if is_styled || is_indented && item(text).is_none() => "",
            _ => return Ok(false),
        };
        self.write_rows(true, at);
        let mut attributes = self.blocks.next.take().unwrap_or_default();
        if delimiter == "```" {
            attributes.language = text.trim_start_matches('`').trim().to_lowercase();
        }
        let lines = vec![(String::new(), at.file.to_owned(), at.line)];
        self.blocks.code = Some(Code { delimiter: delimiter.to_owned(), attributes, lines, missing: Vec::new() });
        if delimiter.is_empty() {
            self.code_line(text, at)?;
        }
        Ok(true)
    }

    fn code_line(&mut self, text: &str, at: At<'_>) -> Result<(), TooLarge> {
        let Some(code) = &self.blocks.code else { return Ok(()) };
        let ends_paragraph = code.delimiter.is_empty()
            && code.lines.len() > 1
            && (text == "+" || text == "--" || is_delimiter(text, &['=']));
        if text == code.delimiter || ends_paragraph {
            self.end_code(at);
            return if ends_paragraph { self.block_line(text, at) } else { Ok(()) };
        }
        let substitutions = code.attributes.substitutions.clone();
        let text = inline::code(text, &substitutions);
        let text = if inline::has(&substitutions, "attributes") { self.with_attributes(&text, at)? } else { text };
        self.blocks.code.iter_mut().for_each(|code| code.lines.push((text.clone(), at.file.to_owned(), at.line)));
        Ok(())
    }

    fn end_code(&mut self, at: At<'_>) {
        let Some(Code { attributes, mut lines, missing, .. }) = self.blocks.code.take() else { return };
        let (tab, typed_in) = &mut self.blocks.tabs;
        let is_data =
            ["json", "yaml", "yml"].iter().any(|data| attributes.language == *data || attributes.has(&[data]));
        let is_output = attributes.has(&["console-output", "output"]);
        let is_input = !is_data && attributes.has(&["console-input", "execute"]);
        let language = match attributes.language.as_str() {
            // What another terminal shows is not the output of the latest command.
            _ if is_output && tab != typed_in && tab.to_lowercase().contains("terminal") => "console-output",
            _ if is_output => "output",
            "" if is_data => "yaml",
            "" if is_input || attributes.has(&["bash", "sh", "shell"]) => "bash",
            "" if attributes.has(&["source"]) => self.attributes.get("source-language").map_or("", String::as_str),
            language => language,
        };
        if !is_output {
            typed_in.clone_from(tab);
        }
        let fence = fence_for(lines.iter().map(|(text, ..)| text.as_str()));
        lines[0].0 = format!("\n{fence}{}", language.replace('`', ""));
        for (text, file, line) in &lines {
            self.written.push(text, At { file, line: *line, ..at });
        }
        let action = if is_input && crate::session::is_script(language) { "{{exec}}" } else { "" };
        self.written.push(&format!("{fence}{action}"), at);
        missing.iter().for_each(|comment| self.written.push(comment, at));
        self.blocks.in_paragraph = false;
    }

    /// Opens or closes a block of other blocks, or a table; false if the line does neither.
    fn delimits(&mut self, text: &str, at: At<'_>) -> bool {
        if text.strip_prefix('|').is_some_and(|rest| rest.len() >= 3 && rest.bytes().all(|byte| byte == b'=')) {
            self.write_rows(true, at);
            let columns = self.blocks.next.take().map_or(0, |next| next.columns);
            self.blocks.table = self.blocks.table.is_none().then(|| Table { columns, ..Table::default() });
            self.written.push("", at);
            return true;
        }
        if text != "--" && !is_delimiter(text, &['=', '*', '_']) {
            return false;
        }
        let next = self.blocks.next.take();
        let same = self.blocks.open.iter().rposition(|(delimiter, _)| delimiter == text).filter(|_| next.is_none());
        self.written.push("", at);
        self.blocks.in_paragraph = false;
        if let Some(same) = same {
            for _ in self.blocks.open.drain(same..).filter(|(_, is_tabs)| *is_tabs) {
                self.blocks.tabs.0.clear();
                self.written.push("{{< /tabs >}}\n", at);
            }
        } else if self.blocks.open.len() < DEEPEST {
            let next = next.unwrap_or_default();
            self.blocks.open.push((text.to_owned(), next.has(&["tabs"])));
            let start = if next.has(&["tabs"]) { Some("{{< tabs >}}".to_owned()) } else { admonition(&next) };
            start.into_iter().for_each(|start| self.written.push(&(start + "\n"), at));
        }
        true
    }

    fn prose_line(&mut self, text: &str, at: At<'_>) {
        if let Some(table) = &mut self.blocks.table {
            let mut cells = text.split('|').map(|cell| inline::prose(cell.trim()));
            // What stands before the first bar describes a cell, or continues one.
            let before = cells.next().filter(|before| !before.is_empty() && (!text.contains('|') || before.len() > 4));
            table.cells.last_mut().into_iter().zip(before).for_each(|(cell, more)| cell.extend([" ", &more]));
            table.cells.extend(cells);
            if table.columns == 0 {
                table.columns = table.cells.len();
            }
            return self.write_rows(false, at);
        }
        let is_title = title(text).is_some();
        let next = self.blocks.next.take_if(|_| !text.is_empty() && !is_title);
        let level = text.len() - text.trim_start_matches('=').len();
        let term = text.strip_suffix("::").map(|term| (term, "")).or_else(|| text.split_once(":: "));
        let labelled = |label: &&str| {
            Some(format!(
                "**{label}:** {}",
                text.strip_prefix(&label.to_uppercase())?.strip_prefix(": ").map(inline::prose)?
            ))
        };
        let line =
            if let Some((name, _)) = term.filter(|_| self.blocks.open.last().is_some_and(|(_, is_tabs)| *is_tabs)) {
                name.clone_into(&mut self.blocks.tabs.0);
                format!("\n{{{{< tab name=\"{}\" >}}}}\n", name.replace(['"', '>'], ""))
            } else if level > 0 && text[level..].starts_with(' ') {
                format!("{} {}", "#".repeat(level.min(6)), inline::prose(text[level..].trim()))
            } else if let Some((marker, rest)) = item(text) {
                format!("{marker} {}", inline::prose(rest))
            } else if let Some(title) = title(text) {
                format!("**{}**\n", inline::prose(title))
            } else if let Some((term, rest)) = term.filter(|(term, _)| !term.contains('`')) {
                format!("\n**{}** {}", inline::prose(term.trim_end_matches(':')), inline::prose(rest))
            } else {
                match text {
                    "+" | "<<<" | "toc::[]" => String::new(),
                    "'''" => "\n---".to_owned(),
                    _ => ADMONITIONS.iter().find_map(labelled).unwrap_or_else(|| inline::prose(text.trim_start())),
                }
            };
        self.blocks.in_paragraph = !line.is_empty() && !line.ends_with('\n');
        let label = next.as_ref().and_then(admonition).map_or_else(String::new, |label| label + " ");
        self.written.push(&(label + line.as_str()), at);
    }

    /// Writes the rows of the open table that are complete, or all.
    fn write_rows(&mut self, all: bool, at: At<'_>) {
        let Some(table) = self.blocks.table.as_mut().filter(|table| table.columns > 0) else { return };
        // The last cell may go on in the next line.
        let complete =
            if all { table.cells.len() } else { table.cells.len().saturating_sub(1) / table.columns * table.columns };
        for row in table.cells.drain(..complete).collect::<Vec<_>>().chunks(table.columns) {
            self.written.push(&format!("| {} |", row.join(" | ")), at);
            if !std::mem::replace(&mut table.has_heading, true) {
                self.written.push(&format!("|{}", "---|".repeat(row.len())), at);
            }
        }
        table.has_heading &= !all;
    }
}

/// Whether a line has one of these signs four times or more, and nothing else.
fn is_delimiter(text: &str, signs: &[char]) -> bool {
    text.len() >= 4 && signs.iter().any(|sign| text.chars().all(|c| c == *sign))
}

/// Name and value of `:name: value`.
fn attribute(text: &str) -> Option<(&str, &str)> {
    let (name, value) = text.strip_prefix(':')?.split_once(':')?;
    let is_name = !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || matches!(c, '-' | '_' | '!'));
    is_name.then(|| (name, value.trim()))
}

/// The title of a block: `.Title`.
fn title(text: &str) -> Option<&str> {
    text.strip_prefix('.').filter(|title| !title.is_empty() && !title.starts_with(['.', ' ', '/']))
}

/// The marker of Markdown for an item of a list or the note of a callout, and its text.
fn item(text: &str) -> Option<(&'static str, &str)> {
    let (marker, rest) = text.trim_start().split_once(' ')?;
    let is_all = |sign: char| marker.chars().all(|c| c == sign);
    let callout = marker.strip_prefix('<').and_then(|marker| marker.strip_suffix('>'));
    let number = callout.or_else(|| marker.strip_suffix('.'));
    let marker = match marker {
        "*" | "-" => "-",
        _ if marker == "." || callout == Some(".") || number.is_some_and(|number| number.parse::<u16>().is_ok()) => {
            "1."
        }
        _ if is_all('*') => "   -",
        _ if is_all('.') => "   1.",
        _ => return None,
    };
    Some((marker, rest.trim_start()))
}

fn admonition(attributes: &Attributes) -> Option<String> {
    ADMONITIONS.iter().find(|label| attributes.has(&[&label.to_lowercase()])).map(|label| format!("**{label}**"))
}
