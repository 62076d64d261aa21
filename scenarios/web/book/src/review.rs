//! What the author of a lesson should look at before publishing it: as lines for a terminal, and as a page.

use std::fmt::Write;

use artifacts::lesson::{Command, Ending, Expected, Lesson, Verdict};
use wavetank_reports::markup::escaped;

use crate::prose::sentence;
use crate::terminal;

/// Maximum number of findings of a lesson in a terminal.
const LISTED: usize = 20;
/// The same for commands that were not typed.
const UNTYPED: usize = 5;
/// Maximum length of a user's text in a line. [characters]
const QUOTED: usize = 110;

/// Something about a command.
#[derive(Clone, Copy, Debug)]
pub struct Finding<'a> {
    command: &'a Command,
    /// `None` if it is about how the command ended.
    expected: Option<&'a Expected>,
}

/// In the order of the lesson.
pub fn findings(lesson: &Lesson) -> impl Iterator<Item = Finding<'_>> {
    lesson.commands().flat_map(|command| {
        let ended = matches!(command.ending, Ending::Failed(_) | Ending::LeftOut(_)).then_some(None);
        ended.into_iter().chain(command.expected.iter().map(Some)).map(move |expected| Finding { command, expected })
    })
}

impl Finding<'_> {
    /// Whether the lesson would mislead its readers.
    pub fn is_problem(&self) -> bool {
        match self.expected {
            Some(expected) => matches!(expected.verdict, Verdict::Differs | Verdict::Doubtful),
            None => matches!(self.command.ending, Ending::Failed(_)),
        }
    }

    fn label(&self) -> &'static str {
        match (self.expected.map(|expected| expected.verdict), &self.command.ending) {
            (Some(Verdict::Differs), _) => "differs",
            (Some(Verdict::Doubtful), _) => "may differ",
            (Some(Verdict::Outdated), _) => "outdated",
            (Some(Verdict::Unchecked), _) => "not checked",
            (None, Ending::Failed(_)) => "failed",
            (None, _) => "left out",
        }
    }

    fn place<'a>(&'a self, lesson: &'a Lesson) -> &'a str {
        let place = self.expected.map_or(&self.command.place, |expected| &expected.place);
        if place.is_empty() { &lesson.name } else { place }
    }

    fn text(&self) -> String {
        let command = short(&self.command.text);
        match (self.expected, &self.command.ending) {
            (Some(expected), _) if expected.is_output => format!("output of {command}: {}", expected.why),
            (Some(expected), _) => format!("\"{}\": {}", short(&expected.text), expected.why),
            (None, Ending::Failed(code)) => {
                let lines = || self.command.output.lines();
                let error =
                    lines().find(|line| line.to_lowercase().starts_with("error")).or_else(|| lines().next_back());
                let error = error.map(|line| format!(": {}", short(line))).unwrap_or_default();
                format!("{command}: exit code {code}{error}")
            }
            (None, Ending::LeftOut(why)) => format!("{command}: {why}"),
            (None, _) => command,
        }
    }
}

/// A line below the name of a lesson.
pub fn line(label: &str, text: &str) -> String {
    format!("  {label:<12}{text}\n")
}

/// The findings and assumptions as lines.
pub fn text(lesson: &Lesson) -> String {
    let is_unchecked = |finding: &Finding<'_>| finding.expected.is_some_and(|it| it.verdict == Verdict::Unchecked);
    let (unchecked, mut listed): (Vec<_>, Vec<_>) = findings(lesson).partition(is_unchecked);
    let more = listed.len().saturating_sub(LISTED);
    if more > 0 {
        listed.sort_by_key(|finding| !finding.is_problem());
    }
    let found =
        |finding: &Finding<'_>| line(finding.label(), &format!("{}: {}", finding.place(lesson), finding.text()));
    let mut text: String = listed.iter().take(LISTED).map(found).collect();
    text.extend((more > 0).then(|| line("", &format!("… and {more} more"))));
    if let Some(first) = unchecked.first() {
        let (count, place) = (unchecked.len(), first.place(lesson));
        text += &line(first.label(), &format!("expectations in words: {count}, the first at {place}"));
    }
    text.extend(lesson.untyped.iter().take(UNTYPED).map(|untyped| line("not typed", untyped)));
    let more = lesson.untyped.len().saturating_sub(UNTYPED);
    text.extend((more > 0).then(|| line("", &format!("… and {more} more"))));
    text.extend(lesson.assumed.iter().map(|assumed| line("assumed", assumed)));
    text
}

/// The findings of a lesson as HTML; `page` is the address of its page.
pub(crate) fn html(lesson: &Lesson, page: &str) -> String {
    let mut out = String::new();
    for finding in findings(lesson) {
        let (label, place, line) = (sentence(finding.label()), escaped(finding.place(lesson)), finding.command.line);
        let label = label.trim_end_matches('.');
        let _ = writeln!(out, "<h3>{label}: <a href=\"{page}#line-{line}\">{place}</a></h3>");
        out += &match finding.expected {
            Some(expected) => terminal::side_by_side(finding.command, expected),
            None => {
                let command = Command { line: 0, is_output_below: false, ..finding.command.clone() };
                format!("<div class=\"terminal\">{}</div>\n", terminal::step(&command))
            }
        };
    }
    let untyped: String = lesson.untyped.iter().map(|text| format!("<li>{}</li>\n", escaped(text))).collect();
    out.extend((!untyped.is_empty()).then(|| format!("<h3>Not typed</h3>\n<ul>\n{untyped}</ul>\n")));
    out
}

/// The beginning of a text, on one line.
fn short(text: &str) -> String {
    let line = text.split_whitespace().filter(|word| *word != "\\").collect::<Vec<_>>().join(" ");
    let line = line.replace(char::is_control, ".");
    match line.char_indices().nth(QUOTED) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line,
    }
}
