//! The transcript: the commands and their output, as on a terminal, with virtual time stamps.
//!
//! Each line has the virtual time at which it was printed; a stamp that would repeat the one above is left out. Prose
//! starts at the left margin. Text is only appended, so it can be shown during the run.

use std::collections::BTreeMap;

use crate::duration::Nanos;

/// The type of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A command, or a line of its here-document.
    Command,
    /// Output of a command or of the script.
    Output,
    /// Prose between the commands.
    Note,
    /// A mark on the timeline.
    Mark,
    /// The script begins or ends a fault.
    Fault,
    /// A wait that has ended.
    Wait,
    /// A message of the simulator: a command failed, a field has no effect.
    Simulator,
    /// An expectation that held.
    Passed,
    /// An expectation that failed, or the error that stopped the script.
    Failed,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    pub kind: Kind,
    /// The stamp `[ 12.345s] `, or as many blanks, or nothing for prose.
    pub stamp: String,
    /// The content, without a line break.
    pub text: String,
}

/// The transcript so far.
#[derive(Clone, Debug, Default)]
pub struct Transcript {
    text: String,
    /// The last stamp. [ms]
    shown: Option<u64>,
    after_prose: bool,
    /// Where the entries begin in `text`, and the length of their stamps.
    parts: Vec<Part>,
    /// By the number of the entry.
    meanings: BTreeMap<usize, Meaning>,
    /// For each entry that quotes values of the script, its text without them.
    without_values: BTreeMap<usize, String>,
    /// The line of the page whose step is being carried out; 0 if none is.
    line: usize,
}

#[derive(Clone, Copy, Debug)]
struct Part {
    at: Nanos,
    kind: Kind,
    start: usize,
    indent: usize,
    line: usize,
}

/// A text of the transcript, without stamps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub at: Nanos,
    pub kind: Kind,
    pub text: String,
}

/// What the simulator says in an entry of its own. A command may print the same words, so lessons read this instead.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Meaning {
    /// A command has failed unexpectedly. `is_job`: other commands may have been typed since it began.
    Failure {
        code: i32,
        file: String,
        line: usize,
        is_job: bool,
    },
    /// A way in which the run may differ from a reader's, such as an assumption.
    Caveat(String),
    Remark(String),
    /// A chart was drawn: its path in the folder of the run.
    Chart(String),
}

impl Transcript {
    pub fn new() -> Self {
        Self::default()
    }

    /// The whole text; each line ends with a line break.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// The texts that were appended, in order.
    pub fn entries(&self) -> impl Iterator<Item = Entry> {
        let ends = self.parts.iter().skip(1).map(|part| part.start).chain([self.text.len()]);
        self.parts.iter().zip(ends).map(|(part, end)| {
            let lines = self.text.get(part.start..end).unwrap_or_default().lines();
            let lines: Vec<&str> = lines.map(|line| line.get(part.indent..).unwrap_or_default()).collect();
            Entry { at: part.at, kind: part.kind, text: lines.join("\n") }
        })
    }

    /// Notes that the next texts belong to the command or heading in a line of a page; 0 for none.
    pub fn set_line(&mut self, line: usize) {
        self.line = line;
    }

    /// The [entries](Self::entries), each with the line that was [set](Self::set_line) for it.
    pub fn entries_with_lines(&self) -> impl Iterator<Item = (usize, Entry)> {
        self.parts.iter().map(|part| part.line).zip(self.entries())
    }

    pub fn explain_last_entry(&mut self, meaning: Meaning) {
        let last = self.parts.len().checked_sub(1).expect("an entry comes before its meaning");
        self.meanings.insert(last, meaning);
    }

    /// `number` counts the [entries](Self::entries) from 0.
    pub fn find_meaning(&self, number: usize) -> Option<&Meaning> {
        self.meanings.get(&number)
    }

    /// Notes what stands for the last entry if the values that it quotes may be private.
    pub fn set_text_without_values(&mut self, text: String) {
        let last = self.parts.len().checked_sub(1).expect("an entry comes before its other text");
        self.without_values.insert(last, text);
    }

    pub fn find_text_without_values(&self, number: usize) -> Option<&str> {
        self.without_values.get(&number).map(String::as_str)
    }

    /// Appends `text` and returns its lines with their stamps.
    pub fn push(&mut self, at: Nanos, kind: Kind, text: &str) -> Vec<Line> {
        let mut lines = Vec::new();
        if kind == Kind::Note && !self.text.is_empty() && !self.after_prose {
            lines.push(Line { kind, stamp: String::new(), text: String::new() });
        }
        self.after_prose = kind == Kind::Note;
        for (i, part) in text.split('\n').enumerate() {
            let part = part.trim_end_matches('\r');
            lines.push(match kind {
                Kind::Note if part.is_empty() => Line { kind, stamp: String::new(), text: "#".into() },
                Kind::Note => Line { kind, stamp: String::new(), text: format!("# {part}") },
                _ => Line { kind, stamp: self.stamp(at, i == 0 && kind != Kind::Output), text: part.into() },
            });
        }
        let indent = if kind == Kind::Note { 2 } else { lines.first().map_or(0, |line| line.stamp.len()) };
        self.parts.push(Part { at, kind, start: self.text.len(), indent, line: self.line });
        for line in &lines {
            let length = self.text.len();
            self.text.push_str(&line.stamp);
            self.text.push_str(&line.text);
            let kept = self.text.trim_end_matches(' ').len().max(length);
            self.text.truncate(kept);
            self.text.push('\n');
        }
        lines
    }

    /// The stamp of a line printed now; blanks if it is the same as the last one.
    fn stamp(&mut self, at: Nanos, always: bool) -> String {
        let milliseconds = at / 1_000_000;
        let stamp = format!("[{:>3}.{:03}s] ", milliseconds / 1_000, milliseconds % 1_000);
        match self.shown == Some(milliseconds) && !always {
            true => " ".repeat(stamp.len()),
            false => {
                self.shown = Some(milliseconds);
                stamp
            }
        }
    }
}

impl Line {
    /// The line for a terminal, with colours.
    pub fn coloured(&self) -> String {
        let (before, after) = match self.kind {
            Kind::Command => ("\x1b[1m", "\x1b[0m"),
            Kind::Output => ("", ""),
            Kind::Note => ("\x1b[36m", "\x1b[0m"),
            Kind::Mark => ("\x1b[1;35m", "\x1b[0m"),
            Kind::Fault => ("\x1b[33m", "\x1b[0m"),
            Kind::Wait => ("\x1b[2m", "\x1b[0m"),
            Kind::Simulator => ("\x1b[1;33m", "\x1b[0m"),
            Kind::Passed => ("\x1b[32m", "\x1b[0m"),
            Kind::Failed => ("\x1b[1;31m", "\x1b[0m"),
        };
        match self.stamp.trim().is_empty() {
            true => format!("{}{before}{}{after}", self.stamp, self.text),
            false => format!("\x1b[2m{}\x1b[0m{before}{}{after}", self.stamp, self.text),
        }
    }

    /// The line as in the file.
    pub fn plain(&self) -> String {
        format!("{}{}", self.stamp, self.text).trim_end_matches(' ').to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: u64 = 1_000_000;

    #[test]
    fn a_stamp_is_shown_when_time_has_moved() {
        let mut transcript = Transcript::new();
        transcript.push(0, Kind::Note, "Phase 1\n\nThe API server writes.");
        transcript.push(0, Kind::Command, "$ kubectl get pods");
        transcript.push(41 * MS, Kind::Output, "NAME    READY");
        transcript.push(41 * MS + 999, Kind::Output, "nginx   1/1");
        transcript.push(42 * MS, Kind::Note, "Better.");
        transcript.push(42 * MS, Kind::Mark, "── scale up ──");
        transcript.push(42 * MS, Kind::Passed, "✓ fine");
        transcript.push(1_234_567 * MS, Kind::Failed, "✗ late");
        let expected = "\
# Phase 1
#
# The API server writes.
[  0.000s] $ kubectl get pods
[  0.041s] NAME    READY
           nginx   1/1

# Better.
[  0.042s] ── scale up ──
[  0.042s] ✓ fine
[1234.567s] ✗ late
";
        assert_eq!(transcript.text(), expected);
    }

    #[test]
    fn entries_are_the_texts_as_they_were_given() {
        let texts = [
            (Kind::Command, "$ kubectl apply -f - <<EOF\n  kind: Pod\n\nEOF"),
            (Kind::Output, "NAME\nnginx"),
            (Kind::Note, "One.\n\nTwo."),
            (Kind::Mark, "── é ──"),
        ];
        let mut transcript = Transcript::new();
        texts.iter().for_each(|(kind, text)| drop(transcript.push(5 * MS, *kind, text)));
        let entries: Vec<(Kind, String)> = transcript.entries().map(|entry| (entry.kind, entry.text)).collect();
        assert_eq!(entries.len(), texts.len());
        for ((kind, text), entry) in texts.iter().zip(&entries) {
            assert_eq!((*kind, *text), (entry.0, entry.1.trim_start_matches('\n')));
        }
    }

    #[test]
    fn plain_lines_make_up_the_text() {
        let mut transcript = Transcript::new();
        let mut lines = transcript.push(5 * MS, Kind::Command, "$ kubectl apply -f - <<EOF\nkind: Pod\n\nEOF");
        lines.extend(transcript.push(5 * MS, Kind::Output, "x "));
        let text: String = lines.iter().map(|line| line.plain() + "\n").collect();
        assert_eq!(text, transcript.text());
        assert_eq!(
            text,
            "[  0.005s] $ kubectl apply -f - <<EOF\n           kind: Pod\n\n           EOF\n           x\n"
        );
    }
}
