//! Markup within a line of AsciiDoc.

use std::sync::LazyLock;

use regex::Regex;

/// Patterns with their replacements, in the order in which they are applied.
type Rules = LazyLock<Vec<(Regex, &'static str)>>;

fn rules(all: &[(&str, &'static str)]) -> Vec<(Regex, &'static str)> {
    all.iter().filter_map(|(pattern, new)| Some((Regex::new(pattern).ok()?, *new))).collect()
}

static PROSE: Rules = LazyLock::new(|| {
    rules(&[
        (r"image::?([^\s\[]+)\[([^\],]*)[^\]]*\]", "*$2*"),
        (r"(?:link:)?(https?://[^\s\[]+)\[\^?\]", "<$1>"),
        (r"(?:link:)?(https?://[^\s\[]+)\[([^\]]*?)(?:\^|,\s*window=[^\]]*)?\]", "[$2]($1)"),
        (r"(?:xref|link):([^\s\[]+)\[\]", "$1"),
        (r"(?:xref|link):[^\s\[]+\[([^\]]*)\]", "$1"),
        (r"<<(?:[^,<>]+,\s*)?([^<>]+)>>", "$1"),
        (r"(?:kbd|btn):\[([^\]]*)\]", "`$1`"),
        (r"footnote:\w*\[([^\]]*)\]", " ($1)"),
        (r"pass:\w*\[([^\]]*)\]", "$1"),
        (r"\[\[[\w:.-]+\]\]", ""),
        (r"(^|[\s(])\*([^\s*](?:[^*]*[^\s*])?)\*($|[\s.,:;!?)])", "$1**$2**$3"),
        (r"(^|[\s(])(?:\[[.\w-]+\])?#([^\s#](?:[^#]*[^\s#])?)#($|[\s.,:;!?)])", "$1**$2**$3"),
        (r" \+$", "  "),
    ])
});

/// What `subs=+quotes` lets an author mark in code.
static QUOTES: Rules = LazyLock::new(|| {
    rules(&[
        (r"##([^#]+)##", "$1"),
        (r"\*\*([^*]+)\*\*", "$1"),
        (r"\B#([^\s#](?:[^#]*[^\s#])?)#\B", "$1"),
        (r"\B\*(\w(?:[^*]*[^\s*])?)\*\B", "$1"),
    ])
});

static MACROS: Rules = LazyLock::new(|| rules(&[(r"pass:\w*\[([^\]]*)\]", "$1"), (r"\+\+\+(.*?)\+\+\+", "$1")]));

static CALLOUTS: Rules = LazyLock::new(|| rules(&[(r"(?:\s*(?:#|//) ?|\s+)(?:<(?:\d+|\.)> ?)+$", "")]));

fn applied(rules: &Rules, text: &str) -> String {
    rules.iter().fold(text.to_owned(), |text, (pattern, new)| pattern.replace_all(&text, *new).into_owned())
}

/// A line of prose as Markdown.
pub(super) fn prose(line: &str) -> String {
    let parts = line.split('`').enumerate().map(|(number, part)| match number % 2 {
        0 => part.to_owned(),
        _ => part.strip_prefix('+').and_then(|code| code.strip_suffix('+')).unwrap_or(part).to_owned(),
    });
    let line = parts.collect::<Vec<_>>().join("`");
    let is_plain = !line.contains(['[', '<', '*', '#', '+']);
    if is_plain { line } else { applied(&PROSE, &line).replace("<!--", "&lt;!--") }
}

/// A line of code as a reader copies it, by the substitutions of its block.
pub(super) fn code(line: &str, substitutions: &str) -> String {
    let line = if line.ends_with('>') { applied(&CALLOUTS, line) } else { line.to_owned() };
    let line = if has(substitutions, "quotes") { applied(&QUOTES, &line) } else { line };
    if has(substitutions, "macros") { applied(&MACROS, &line) } else { line }
}

pub(super) fn has(substitutions: &str, name: &str) -> bool {
    substitutions.split(',').any(|one| [name, "normal"].contains(&one.trim_matches([' ', '+'])))
}
