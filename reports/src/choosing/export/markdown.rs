//! A run as a Markdown page that mdBook and Jekyll show alike.
//!
//! Jekyll replaces `{{ … }}` and `{% … %}` wherever they stand, and mdBook `{{#…}}`. Commands with Go templates contain
//! them, so such blocks are written as HTML with character references, which both pass through.

use std::fmt::Write;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use super::transcript::{Kind, Piece};
use crate::markup;

/// A picture beside the page.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Picture {
    /// Path relative to the page, with `/` between the parts.
    pub path: String,
    /// Alternative text.
    pub text: String,
}

/// The page: prose, commands with their output, marks as headings, charts of the script in their places, and the
/// pictures at the end. `describes` returns the alternative text of a script's chart, by its path.
pub fn markdown(
    pieces: &[Piece],
    title: &str,
    pictures: &[Picture],
    describes: &dyn Fn(&str) -> Option<String>,
) -> String {
    let mut out = format!("# {}\n", prose(title));
    let mut console = String::new();
    for piece in pieces {
        if matches!(piece.kind, Kind::Command | Kind::Output) {
            terminal(piece, &mut console);
            continue;
        }
        block(&mut out, &std::mem::take(&mut console));
        if piece.kind == Kind::Chart {
            let text = describes(&piece.text).unwrap_or_else(|| named(&piece.text));
            let _ = write!(out, "\n{}\n", image(&Picture { path: piece.text.clone(), text }));
        } else {
            out += &of_words(piece);
        }
    }
    block(&mut out, &console);
    if !pictures.is_empty() {
        out += "\n## What happened when\n";
    }
    for picture in pictures {
        let _ = write!(out, "\n{}\n", image(picture));
    }
    out
}

/// A piece that is neither a command, an output nor a chart, behind an empty line.
pub fn of_words(piece: &Piece) -> String {
    let text = prose(&piece.text);
    match piece.kind {
        Kind::Mark => format!("\n## {text}\n"),
        Kind::Fault => format!("\n> **Fault:** {text}\n"),
        Kind::Remark => format!("\n*{text}*\n"),
        Kind::Passed => format!("\n✓ {text}\n"),
        Kind::Failed => format!("\n**✗ {text}**\n"),
        _ => format!("\n{text}\n"),
    }
}

/// A section that lists what a run assumed; empty without any.
pub fn assumed(lines: &[String]) -> String {
    let items: String = lines.iter().map(|line| format!("- {}\n", prose(line))).collect();
    if items.is_empty() { items } else { format!("\n\n## What the simulator assumed\n\n{items}") }
}

/// The alternative text of a chart, from the name of its file.
pub fn named(path: &str) -> String {
    let name = path.rsplit('/').next().unwrap_or(path);
    format!("Chart: {}", name.rsplit_once('.').map_or(name, |(stem, _)| stem))
}

/// A picture as Markdown.
pub fn image(picture: &Picture) -> String {
    let text = picture.text.split_whitespace().collect::<Vec<_>>().join(" ");
    format!("![{}]({})", prose(&text), address(&picture.path))
}

/// A path as part of an address, in a page, a site or slides.
pub fn address(path: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'/');
    utf8_percent_encode(path, ESCAPED).to_string()
}

/// Adds a command and its output as on a terminal.
fn terminal(piece: &Piece, console: &mut String) {
    if piece.kind == Kind::Command {
        let _ = writeln!(console, "$ {}", piece.text);
    }
    for printed in &piece.output {
        let _ = writeln!(console, "{}", printed.text);
    }
}

/// Whether a site generator would replace parts of the text.
fn has_template(text: &str) -> bool {
    text.contains("{{") || text.contains("{%") || text.contains("{#")
}

fn block(out: &mut String, console: &str) {
    if console.is_empty() {
        return;
    }
    let console = console.trim_end_matches('\n');
    if has_template(console) {
        let _ = write!(out, "\n<pre><code class=\"language-console\">{}\n</code></pre>\n", html(console));
        return;
    }
    let fence = fence(console);
    let _ = write!(out, "\n{fence}console\n{console}\n{fence}\n");
}

/// Commands with their output as a block of a page.
pub fn console(text: &str) -> String {
    let mut out = String::new();
    block(&mut out, text);
    out.trim_start().to_owned()
}

/// A fence that no line of the text ends.
pub fn fence(text: &str) -> String {
    "`".repeat(3.max(longest_run(text) + 1))
}

/// The length of the longest run of backticks.
fn longest_run(text: &str) -> usize {
    text.split(|letter| letter != '`').map(str::len).max().unwrap_or(0)
}

/// The text for HTML, without anything that a site generator replaces.
fn html(text: &str) -> String {
    markup::escaped(text).replace('{', "&#123;").replace('}', "&#125;")
}

/// Text as Markdown. Code in backticks stays, everything else that could be syntax is escaped.
pub fn prose(text: &str) -> String {
    // Code ends with its paragraph at the latest.
    text.split("\n\n").map(paragraph).collect::<Vec<_>>().join("\n\n")
}

fn paragraph(text: &str) -> String {
    let parts: Vec<&str> = text.split('`').collect();
    let paired = parts.len() % 2 == 1;
    let mut out = String::new();
    for (place, part) in parts.iter().enumerate() {
        match paired && place % 2 == 1 {
            true if has_template(part) => out += &format!("<code>{}</code>", html(part)),
            true => out += &format!("`{part}`"),
            false => out += &plain(part),
        }
        if !paired && place + 1 < parts.len() {
            out += "\\`";
        }
    }
    out
}

/// Text as Markdown in which nothing is syntax; also for the cells of a table.
pub fn plain(text: &str) -> String {
    let mut out = String::new();
    let mut starts = true;
    for letter in text.chars() {
        match letter {
            '<' | '&' => markup::push(&mut out, letter),
            '{' => out += "&#123;",
            '}' => out += "&#125;",
            '\\' | '*' | '_' | '[' | ']' | '|' | '~' | '`' => out.extend(['\\', letter]),
            '#' | '>' | '-' | '+' | '=' if starts => out.extend(['\\', letter]),
            _ => out.push(letter),
        }
        starts = letter == '\n' || starts && letter == ' ';
    }
    out
}

#[cfg(test)]
mod tests {
    use super::super::transcript::pieces;
    use super::*;

    #[test]
    fn a_lone_backtick_changes_its_own_paragraph_only() {
        assert_eq!(prose("a ` b\n\n<i> ` and\n\n`c_d`"), "a \\` b\n\n&lt;i> \\` and\n\n`c_d`");
    }

    #[test]
    fn a_page_has_commands_with_outputs_and_pictures() {
        let text = "# Look at `a_b` and <b>*c*.\n[  0.000s] $ kubectl get pods\n[  0.079s] NAME\n[  0.100s] ── later ──\n\
                    [  0.100s] $ kubectl get pods -o go-template='{{.items}}'\n[  0.200s] <x>\n";
        let pictures = [Picture { path: "lab/timeline.svg".into(), text: "Timeline".into() }];
        let expected = "\
# lab

Look at `a_b` and &lt;b>\\*c\\*.

```console
$ kubectl get pods
NAME
```

## later

<pre><code class=\"language-console\">$ kubectl get pods -o go-template='&#123;&#123;.items&#125;&#125;'
&lt;x&gt;
</code></pre>

## What happened when

![Timeline](lab/timeline.svg)
";
        assert_eq!(markdown(&pieces(text), "lab", &pictures, &|_| None), expected);
        let chart = markdown(&pieces("[  1.000s] chart files/a b.svg\n"), "lab", &[], &|_| None);
        assert_eq!(chart, "# lab\n\n![Chart: a b](files/a%20b.svg)\n");
    }
}
