//! A page as plain CommonMark.

use super::tag::FOLDING;
use super::{Action, Cleaned, Syntax, Tag, front_matter, tags};
use crate::lines::Lines;
use crate::origins;

/// Tags that begin a box with a title.
#[rustfmt::skip]
const BOXES: &[&str] = &[
    "accordion", "admonition", "alert", "aside", "callout", "caution", "danger", "expand", "hint", "important", "info",
    "note", "notice", "step", "tip", "warning",
];

/// The page for readers, as plain CommonMark with the same number of lines, each in its place.
///
/// Actions such as `{{exec}}`, imports of MDX, shortcodes and elements are removed or replaced by their text. Names of
/// tabs and titles of admonitions become bold. Front matter, HTML comments and `<details>` stay.
///
/// Lines of [`Page`](crate::Page), of this text and of the `text` of a script are the same. That text may be made from
/// other files, such as the steps of a scenario. For the user's file and line, ask [`Origins::of`](crate::Origins::of)
/// the text for [`place`](crate::Origins::place): without an answer, it is the same line of the script's own file.
pub fn plain_markdown(text: &str) -> String {
    let cleaned = Cleaned::new(text);
    let lines = Lines::new(&cleaned.text);
    let front = front_matter(&lines);
    let mut plain = String::with_capacity(text.len());
    let mut in_import = false;
    for number in 1..=lines.count() {
        let line = lines.get(number);
        let is_kept = number <= front || cleaned.note(number).is_code;
        let is_import = !is_kept && (in_import && !line.is_empty() || is_import(line));
        in_import = is_import && !line.contains(['\'', '"']);
        let end = &lines.text[lines.start(number) + line.len()..lines.end(number)];
        let line = match line {
            _ if is_kept => line.to_owned(),
            _ if is_import || origins::is_entry(line) => String::new(),
            // Browsers fold these themselves, and courses hide their solutions in them.
            _ if tags(line).iter().any(is_folding) => without_actions(line),
            _ => admonition(line).unwrap_or_else(|| without_actions(&without_tags(line))),
        };
        plain.push_str(&line);
        plain.push_str(if line.is_empty() && end.is_empty() { "\n" } else { end });
    }
    plain
}

fn is_folding(tag: &Tag<'_>) -> bool {
    tag.syntax == Syntax::Element && FOLDING.contains(&tag.name.as_str())
}

/// `import Tabs from '@theme/Tabs';`, or its first line.
fn is_import(line: &str) -> bool {
    let Some(rest) = line.strip_prefix("import ") else { return false };
    rest.trim_end() == "{" || rest.starts_with(['\'', '"']) || rest.contains(" from '") || rest.contains(" from \"")
}

/// The title of `:::note Title`, `!!! note "Title"`, `=== "Tab"` or `> [!NOTE]`; nothing for the end of one.
fn admonition(line: &str) -> Option<String> {
    let text = line.trim_start_matches([' ', '\t', '>']);
    let prefix = &line[..line.len() - text.len()];
    let text = text.trim_end();
    let rest = match text {
        _ if text.starts_with(":::") => text.trim_start_matches([':', ' ']),
        _ if ["!!! ", "??? ", "???+ ", "=== \"", "===+ \""].iter().any(|mark| text.starts_with(mark)) => {
            text.split_once(' ')?.1
        }
        _ => text.strip_prefix("[!")?.strip_suffix(']').filter(|kind| kind.chars().all(char::is_alphabetic))?,
    };
    let (kind, title) = rest.split_at(rest.find(|c: char| !c.is_alphanumeric()).unwrap_or(rest.len()));
    let title = title.trim_matches([' ', '"', '[', ']']);
    let title = if title.is_empty() || title.starts_with('{') { capitalized(kind) } else { title.to_owned() };
    Some(format!("{prefix}{}", bold(&title)).trim_end().to_owned())
}

/// A line with the texts of its tags in their places.
pub(crate) fn without_tags(line: &str) -> String {
    let found = tags(line);
    let is_markup = line.trim_start().starts_with('<') || line.contains("</") || line.contains("/>");
    // Within a sentence, `<Namespace>` is a placeholder.
    let found: Vec<&Tag<'_>> = found.iter().filter(|tag| is_markup || tag.syntax != Syntax::Element).collect();
    if found.is_empty() {
        return line.to_owned();
    }
    let indentation = &line[..line.len() - line.trim_start().len()];
    let mut text = String::new();
    let mut from = 0;
    for tag in found {
        text.push_str(&line[from..tag.range.start]);
        from = tag.range.end;
        if !tag.closes {
            let shown = text_of(tag);
            let is_joined = shown.ends_with("**") && line[from..].starts_with(|c: char| !c.is_whitespace());
            text.extend([shown.as_str(), if is_joined { " " } else { "" }]);
        }
    }
    text.push_str(&line[from..]);
    format!("{indentation}{}", text.trim()).trim_end().to_owned()
}

fn text_of(tag: &Tag<'_>) -> String {
    let first = tag.positional().next();
    match tag.name.as_str() {
        "tab" | "tabitem" | "tabs.tab" | "details" => bold(tag.title().filter(|it| *it != "open").unwrap_or_default()),
        name if BOXES.contains(&name) => {
            let title = tag.title().unwrap_or(if name == "alert" { "note" } else { name });
            bold(&if title.contains(char::is_uppercase) { title.to_owned() } else { capitalized(title) })
        }
        "figure" | "img" | "image" => match tag.named(&["src", "link"]) {
            Some(source) => format!("![{}]({source})", tag.named(&["alt", "caption", "title"]).unwrap_or_default()),
            None => String::new(),
        },
        "code" | "codenew" | "code_sample" | "include" | "readfile" => {
            tag.named(&["file"]).or(first).map(|file| format!("`{file}`")).unwrap_or_default()
        }
        "heading" | "link" | "param" | "ref" | "relref" => first.unwrap_or_default().to_owned(),
        _ => tag.named(&["text", "term_id"]).unwrap_or_default().to_owned(),
    }
}

fn without_actions(line: &str) -> String {
    let mut parts = line.split_inclusive('`');
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |text, part| text + &part[Action::at(part).map_or(0, |(_, length)| length)..])
}

fn bold(text: &str) -> String {
    if text.trim().is_empty() { String::new() } else { format!("**{}**", text.trim()) }
}

fn capitalized(word: &str) -> String {
    let mut letters = word.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters.flat_map(char::to_lowercase)).collect()
}
