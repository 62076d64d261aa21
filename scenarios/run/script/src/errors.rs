//! Errors in a script, reported with the line, a caret and a hint.
//!
//! Host functions raise a [`Problem`]; `diagnosis` converts Rhai's own errors to one.

use std::collections::BTreeMap;
use std::fmt;

use diagnostics::Diagnostic;
use rhai::{Dynamic, EvalAltResult, Position};
use simulation::target::TargetError;

/// A function's result inside the host.
pub(super) type Fallible<T> = Result<T, Box<EvalAltResult>>;

/// An error of a host function. In a script's `catch (e)` it prints as its message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// What is wrong, without a full stop.
    pub message: String,
    /// What to do about it.
    pub hint: Option<String>,
}

impl Problem {
    /// A problem without a hint.
    pub fn new(message: impl Into<String>) -> Self {
        Problem { message: message.into(), hint: None }
    }

    /// Adds a hint.
    pub fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hint = Some(hint.into());
        self
    }

    /// The same error for a script, whose report has one line for all hints.
    pub(super) fn of(diagnostic: Diagnostic) -> Self {
        let hints = Vec::from_iter(diagnostic.hints.iter().map(|hint| hint.text.as_str()));
        let hint = crate::words::one_line(&hints.join("\n"));
        Problem { message: diagnostic.without_hints(), hint: Some(hint).filter(|hint| !hint.is_empty()) }
    }

    /// As an error that a script's `try` cannot catch, for limits.
    pub(super) fn fatal(self) -> Box<EvalAltResult> {
        EvalAltResult::ErrorTerminated(Dynamic::from(self), Position::NONE).into()
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl From<Problem> for Box<EvalAltResult> {
    fn from(problem: Problem) -> Self {
        EvalAltResult::ErrorRuntime(Dynamic::from(problem), Position::NONE).into()
    }
}

impl From<TargetError> for Problem {
    fn from(error: TargetError) -> Self {
        Problem::of(error.diagnostic())
    }
}

/// A place in a script.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Place {
    /// The file, relative to the script's folder.
    pub file: String,
    /// Line, from 1; 0 if unknown.
    pub line: usize,
    /// Column in characters, from 1; 0 if unknown.
    pub column: usize,
}

impl Place {
    /// The place of a position that Rhai reports.
    pub(super) fn new(file: &str, position: Position) -> Self {
        let column = position.position().unwrap_or(0);
        Place { file: file.to_string(), line: position.line().unwrap_or(0), column }
    }

    /// The place in the user's files, if it is in the page `main` and that is made from several.
    pub(super) fn in_source(self, main: &str, origins: &page::Origins) -> Self {
        match origins.place(self.line).filter(|_| self.file == main) {
            Some((file, line)) => Place { file: file.to_owned(), line, ..self },
            None => self,
        }
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.line, self.column) {
            (0, _) => write!(f, "{}", self.file),
            (line, 0) => write!(f, "{}:{line}", self.file),
            (line, column) => write!(f, "{}:{line}:{column}", self.file),
        }
    }
}

/// Texts of the script and what it imports, by file name.
pub type Sources = BTreeMap<String, String>;

/// An error, ready to be shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// What is wrong.
    pub message: String,
    /// Where.
    pub place: Place,
    /// The line of the script, if it is known.
    pub line: Option<String>,
    /// The calls that led there, innermost first.
    pub trail: Vec<String>,
    /// What to do.
    pub hint: Option<String>,
    /// The panic that has ended the run; `None` for an error in the script.
    pub crash: Option<panics::Crash>,
}

impl Report {
    /// A report about a place in one of the sources.
    pub(super) fn at(problem: Problem, mut place: Place, sources: &Sources) -> Self {
        let text = sources.get(&place.file);
        // An error at the end of the file is shown behind its last line with text.
        if let Some((last, line)) =
            text.and_then(|text| text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty()).last())
            && place.line > last + 1
        {
            (place.line, place.column) = (last + 1, line.trim_end().chars().count() + 1);
        }
        let line =
            text.and_then(|text| text.lines().nth(place.line.checked_sub(1)?)).map(|line| line.replace('\t', " "));
        // Rhai points at the dot before a field.
        let dot = line.as_ref().and_then(|line| line.chars().nth(place.column.checked_sub(1)?));
        place.column += usize::from(dot == Some('.'));
        Report { message: problem.message, place, line, trail: Vec::new(), hint: problem.hint, crash: None }
    }

    /// Whether it is about a crash of the simulator, and not about an error in the script.
    pub fn is_crash(&self) -> bool {
        self.crash.is_some()
    }

    /// The report as text, ended by a line break; with colours for a terminal.
    pub fn render(&self, coloured: bool) -> String {
        let paint = |code: &str, text: &str| match coloured {
            true => format!("\x1b[{code}m{text}\x1b[0m"),
            false => text.to_string(),
        };
        let mut out = format!("{} {}\n", paint("1;31", "error:"), paint("1", &self.message));
        let margin = self.place.line.to_string().len();
        let rule = |sign: &str| format!("{:margin$} {}", "", paint("34", sign));
        out += &format!("{} {}\n", rule("╭─"), self.place);
        if let Some(line) = &self.line {
            let (line, column) = window(line, self.place.column);
            out += &format!("{} {} {line}\n", paint("34", &self.place.line.to_string()), paint("34", "│"));
            if column > 0 {
                let carets = "^".repeat(word_at(&line, column));
                out += &format!("{} {:indent$}{}\n", rule("│"), "", paint("1;31", &carets), indent = column - 1);
            }
        }
        for step in &self.trail {
            out += &format!("{} {step}\n", rule("├─"));
        }
        match &self.hint {
            Some(hint) => out += &format!("{} {} {hint}\n", rule("╰─"), paint("1;36", "help:")),
            None => out += &format!("{}\n", rule("╰─")),
        }
        out
    }
}

/// The part of a long line around the column.
fn window(line: &str, column: usize) -> (String, usize) {
    const WIDTH: usize = 110;
    let length = line.chars().count();
    if length <= WIDTH {
        return (line.trim_end().to_string(), column);
    }
    let start = column.saturating_sub(WIDTH / 2).min(length - WIDTH);
    let part: String = line.chars().skip(start).take(WIDTH).collect();
    match start {
        0 => (part + "…", column),
        _ => (format!("…{part}…"), column - start + 1),
    }
}

/// The length of the word at `column`.
fn word_at(line: &str, column: usize) -> usize {
    let rest: Vec<char> = line.chars().skip(column - 1).collect();
    match rest.first() {
        Some('"' | '`') => 1 + rest.iter().skip(1).position(|c| Some(c) == rest.first()).map_or(0, |end| end + 1),
        _ => rest.iter().take_while(|c| c.is_alphanumeric() || **c == '_').count().max(1),
    }
}

/// Rhai's name of a type in plain words.
pub(super) fn readable_type(name: &str) -> String {
    let name = name.trim().trim_start_matches("&mut ");
    match name {
        "i64" => "integer",
        "f64" => "float",
        "()" => "nothing",
        "Fn" | "FnPtr" => "closure",
        name if name.contains("String") || name.contains("string") => "string",
        name if name.contains("Array") => "array",
        name if name.contains("Map") => "map",
        name => name.rsplit("::").next().unwrap_or(name),
    }
    .to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report(line: &str, column: usize) -> Report {
        let sources = Sources::from([("x.rhai".to_string(), format!("\n{line}\n"))]);
        let place = Place { file: "x.rhai".into(), line: 2, column };
        Report::at(Problem::new("it is wrong").hint("do it right"), place, &sources)
    }

    #[test]
    fn a_report_shows_the_line_the_word_and_the_way_out() {
        let mut report = report("let x = wrong_word(1);", 9);
        report.trail.push("in `f`, called at x.rhai:7:1".into());
        let expected = "\
error: it is wrong
  ╭─ x.rhai:2:9
2 │ let x = wrong_word(1);
  │         ^^^^^^^^^^
  ├─ in `f`, called at x.rhai:7:1
  ╰─ help: do it right
";
        assert_eq!(report.render(false), expected);
        assert!(report.render(true).contains("\x1b[1;31m"));
    }

    #[test]
    fn a_long_line_is_cut_around_the_word() {
        let line = format!("{}here {}", "x".repeat(300) + " ", "y".repeat(300));
        let text = report(&line, 302).render(false);
        let lines: Vec<&str> = text.lines().collect();
        let caret = lines[3].chars().position(|c| c == '^').unwrap();
        assert_eq!(lines[2].chars().skip(caret).take(4).collect::<String>(), "here");
        assert!(lines[2].chars().count() < 120);
    }

    #[test]
    fn a_missing_line_does_no_harm() {
        let place = Place { file: "gone.rhai".into(), line: 9, column: 3 };
        let report = Report::at(Problem::new("x"), place, &Sources::new());
        assert_eq!(report.render(false), "error: x\n  ╭─ gone.rhai:9:3\n  ╰─\n");
    }
}
