//! A lesson: the text of a page or script, with the results of its commands in their places. Sites, slides and exported
//! pages are made of it.
//!
//! The run of a page stores it as `lesson.json`. That of a script is read from its transcript.
//!
//! * `of_page`, `of_transcript` – the two sources; `expected` – what a page expects of a command, beside what happened;
//!   `exercises` – their markup; `spans` – the times of sections that ran out of order.
//! * `stored_transcript` – the `transcript.txt` of a run folder.

mod exercises;
mod expected;
mod of_page;
mod of_transcript;
mod spans;
mod stored_transcript;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::PathBuf;

use diagnostics::{Diagnostic, PathText};
use script::Run;
use script::page::UnplacedExcerpt;
use script::page::causes::Cause;
use serde::{Deserialize, Serialize};
use simulation::session::workstation::CommandFacts;
use simulation::transcript::Meaning;
use wavetank_reports::Fonts;

use crate::format::LESSON;
use crate::own_figures::OwnFigures;
use crate::stored::Stored;

/// Version of `lesson.json`.
const VERSION: u32 = 1;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lesson {
    /// The name of the page or script.
    pub name: String,
    pub parts: Vec<Part>,
    /// What the run assumed, a line each, with the places and advice that its author needs.
    pub assumed: Vec<String>,
    /// The commands in a page's blocks that were not typed, each with its place and the reason.
    pub untyped: Vec<String>,
    /// The error that has stopped the run.
    pub error: Option<String>,
    /// Length of the run. [ns]
    pub end: u64,
    /// The other blocks that the run has not used, each with its place and the reason.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unused: Vec<String>,
    /// If a course has changed the order of the run: one for what precedes the first heading, and one for each section.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub spans: Vec<Span>,
    /// If a course chooses pictures: the kind for what precedes the first heading, and for each section.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pictures: Vec<Option<String>>,
}

/// When and where a section has run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Span {
    /// Empty if it has not. [ns]
    pub time: Range<u64>,
    /// The number of its copy of the cluster.
    pub fork: Option<usize>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Part {
    /// Whole lines of Markdown. A list or quote may go on in the next part.
    Text(String),
    /// A section begins; its heading is in the text that follows.
    Section {
        title: String,
        level: u8,
        /// `None` if the run did not reach it. [ns]
        at: Option<u64>,
    },
    Terminal(Terminal),
    /// A chart that the author has asked for.
    Chart {
        /// Its path in the folder of the run.
        path: String,
        /// Alternative text.
        text: String,
        /// What stands before it in a list or quote.
        prefix: String,
    },
}

/// A block of commands.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Terminal {
    /// What stands before its first line in a list or quote, and before the others.
    pub prefixes: [String; 2],
    pub entries: Vec<Entry>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Entry {
    /// Lines of the block that are not typed.
    Comment(String),
    Command(Command),
    /// What a script prints itself, or the output of the last command where the page's prose announces it.
    Output(String),
    /// An output as the page has it, where the run has none or another.
    Shown(String),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Command {
    /// Line of the page or script; 0 if it is not known.
    pub line: usize,
    /// The same as its author finds it, `pods.md:12`; empty if it is not known.
    pub place: String,
    /// With the names of this run.
    pub text: String,
    /// When it was typed. [ns]
    pub at: Option<u64>,
    /// Both streams, as a terminal shows them.
    pub output: String,
    /// Whether an [`Entry::Output`] further down has the output.
    pub is_output_below: bool,
    pub ending: Ending,
    /// What the run assumed for it.
    pub assumed: Vec<String>,
    /// Other remarks of the simulator.
    pub remarks: Vec<String>,
    pub expected: Vec<Expected>,
    /// Why it failed or was left out; a stored lesson does not have it.
    #[serde(skip)]
    pub cause: Option<Box<Cause>>,
    /// A stored lesson does not have these either.
    #[serde(skip)]
    pub details: Box<Details>,
}

/// What only a site needs to know about a command.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Details {
    /// The command as the page has it.
    pub written: String,
    /// What the course runs instead.
    pub substitute: Option<page::Substitute>,
    /// Whether the run cannot give its output: that of a build, or the log or reply of an unknown image.
    pub lacks_output: bool,
    /// Whether it has failed, and the lesson shows or announces that.
    pub has_failed_as_told: bool,
    /// Whether it should have ended by itself, and the lesson has gone on without it.
    pub is_unfinished: bool,
    /// The output as the screens that `watch` has drawn.
    pub screens: Vec<String>,
    pub facts: CommandFacts,
    /// Edits above it that were not made, each with the place of its excerpt.
    pub unplaced_excerpts: Vec<(String, UnplacedExcerpt)>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Ending {
    #[default]
    Done,
    /// It went on beside later commands, as a watch does.
    KeptRunning,
    /// With this exit code, which the author did not expect.
    Failed(i32),
    /// With this exit code, which is a result, or which the author shows or expects.
    ExitCode(i32),
    /// Why it did not run, or not as it would for a reader.
    LeftOut(String),
}

/// Something that the page expects of a command, and that the run has not confirmed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Expected {
    /// Its file and line.
    pub place: String,
    pub text: String,
    /// Whether it is an output, and not words about the result.
    pub is_output: bool,
    pub verdict: Verdict,
    /// The reason for the verdict, as a clause; perhaps empty.
    pub why: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    Differs,
    /// It relies on a command that has failed.
    Doubtful,
    /// The output differs for a harmless reason, such as an older version.
    Outdated,
    /// Words that only the author can compare with the run.
    Unchecked,
}

/// Why a stored run gives no lesson.
#[derive(Debug, thiserror::Error)]
#[error("{}", self.diagnostic())]
pub enum LessonError {
    NoTranscript(PathBuf),
    Damaged(PathBuf, serde_json::Error),
    Newer(PathBuf),
}

impl LessonError {
    pub fn diagnostic(&self) -> Diagnostic {
        match self {
            LessonError::NoTranscript(folder) => Diagnostic::new(format!("{} has no transcript.txt", folder.to_text()))
                .with_hint("`wavetank run SCRIPT` writes one, unless --format leaves it out"),
            LessonError::Damaged(file, why) => {
                Diagnostic::new(format!("{} is damaged: {why}", file.to_text())).with_hint("run the lesson again")
            }
            LessonError::Newer(file) => {
                Diagnostic::new(format!("{} was written by a newer version of wavetank", file.to_text()))
            }
        }
    }
}

#[derive(Serialize, Deserialize)]
struct File<L> {
    wavetank_lesson: u32,
    #[serde(flatten)]
    lesson: L,
}

/// The fields of a file that are not read.
#[derive(Deserialize)]
struct Unread {}

impl Lesson {
    /// The lesson of a page or script that has just run; `file` is the name of its file.
    pub fn of(run: &Run, name: &str, file: &str) -> Lesson {
        Lesson::of_page(run, name, file).unwrap_or_else(|| {
            let chart = |path: &str| run.charts.iter().rev().find(|chart| path.ends_with(&format!("/{}", chart.file)));
            let items = of_transcript::list_items(&run.transcript);
            let parts = of_transcript::parts(items, name, &|path| Some(chart(path)?.text.clone()));
            Lesson::with_parts(run, name, parts)
        })
    }

    /// `None` if the run is that of a script.
    pub fn of_page(run: &Run, name: &str, file: &str) -> Option<Lesson> {
        let page = run.page.as_ref()?;
        let lesson = Lesson::with_parts(run, name, of_page::parts(run, page, file));
        let untyped = of_page::untyped(&page.page, file);
        Some(Lesson {
            untyped,
            unused: of_page::unused(&page.page, file),
            spans: spans::of(run, &page.page),
            pictures: spans::list_pictures(&page.page),
            ..lesson
        })
    }

    /// Gives each command of a page the cause of its failure, and the other fields that only a site needs.
    pub fn add_causes(&mut self, run: &script::PageRun) {
        let mut causes = run.causes();
        for (number, command) in self.commands_mut().enumerate() {
            command.cause = causes.remove(&number).map(Box::new);
            let Some(outcome) = run.outcomes.get(&number) else { continue };
            command.details.written.clone_from(&outcome.command);
            command.details.substitute = run.page.plan.substitutes.get(&outcome.line).cloned();
            command.details.screens = outcome.screens.iter().map(|screen| of_page::as_on_screen(screen)).collect();
        }
    }

    pub fn commands_mut(&mut self) -> impl Iterator<Item = &mut Command> {
        let terminals =
            self.parts.iter_mut().filter_map(|it| if let Part::Terminal(it) = it { Some(it) } else { None });
        let entries = terminals.flat_map(|terminal| &mut terminal.entries);
        entries.filter_map(|it| if let Entry::Command(it) = it { Some(it) } else { None })
    }

    fn with_parts(run: &Run, name: &str, parts: Vec<Part>) -> Lesson {
        Lesson {
            name: name.to_owned(),
            parts,
            assumed: run.notices.assumptions.lines().iter().map(|line| run.mask().hide(line)).collect(),
            untyped: Vec::new(),
            unused: Vec::new(),
            spans: Vec::new(),
            pictures: Vec::new(),
            error: run.reports.first().map(|report| run.mask().hide(&report.message)),
            end: run.session.as_ref().map_or(0, |session| session.now()),
        }
    }

    /// A page without commands.
    pub fn of_text(text: &str, name: &str) -> Lesson {
        Lesson { name: name.to_owned(), parts: vec![Part::Text(of_page::for_readers(text))], ..Lesson::default() }
    }

    /// A page that was not run, with the commands that its text mentions.
    pub fn of_prose(text: &str, name: &str, file: &str) -> Lesson {
        let untyped = page::Page::parse(text).map(|page| of_page::untyped(&page, file)).unwrap_or_default();
        Lesson { untyped, ..Lesson::of_text(text, name) }
    }

    /// The lesson that the run of a page has stored; `None` for a script, and for a page that an older version has run.
    pub fn stored_page(run: &Stored) -> Result<Option<Lesson>, LessonError> {
        let Some(text) = run.file(LESSON) else { return Ok(None) };
        let path = run.folder().join(LESSON);
        let damaged = |error| LessonError::Damaged(path.clone(), error);
        if serde_json::from_str::<File<Unread>>(&text).map_err(damaged)?.wavetank_lesson > VERSION {
            return Err(LessonError::Newer(path));
        }
        Ok(Some(serde_json::from_str::<File<Lesson>>(&text).map_err(damaged)?.lesson))
    }

    /// The lesson of any stored run.
    pub fn stored(run: &Stored) -> Result<Lesson, LessonError> {
        if let Some(lesson) = Lesson::stored_page(run)? {
            return Ok(lesson);
        }
        let text = run.file("transcript.txt").ok_or_else(|| LessonError::NoTranscript(run.folder().to_owned()))?;
        let (items, assumed) = stored_transcript::read(&text);
        let figures =
            OwnFigures::read(run, &Fonts::default()).map_err(|error| LessonError::Damaged(error.0, error.1))?;
        let parts = of_transcript::parts(items, &run.name(), &|path| figures.describe(run, path));
        let lesson = Lesson { name: run.name(), parts, end: run.header().end.unwrap_or_default(), ..Lesson::default() };
        Ok(Lesson { assumed, ..lesson })
    }

    pub(crate) fn json(&self) -> serde_json::Result<Vec<u8>> {
        serde_json::to_vec_pretty(&File { wavetank_lesson: VERSION, lesson: self })
    }

    /// What the run assumed, each once, as readers need it.
    pub fn assumed_for_readers(&self) -> Vec<&str> {
        let mut seen = BTreeSet::new();
        self.assumed.iter().map(|line| without_advice(line)).filter(|line| seen.insert(*line)).collect()
    }

    pub fn commands(&self) -> impl Iterator<Item = &Command> {
        self.parts.iter().flat_map(Part::commands)
    }
}

impl Part {
    pub fn commands(&self) -> impl Iterator<Item = &Command> {
        let entries = match self {
            Part::Terminal(terminal) => &terminal.entries[..],
            _ => &[],
        };
        entries.iter().filter_map(|entry| if let Entry::Command(command) = entry { Some(command) } else { None })
    }
}

/// An assumption without the place at its start and the advice at its end, which are for the author.
fn without_advice(line: &str) -> &str {
    let line = ["; to change that: ", "; --json lists all"]
        .iter()
        .fold(line, |line, advice| line.split(advice).next().unwrap_or(line));
    let is_place = |start: &str| {
        start.rsplit_once(':').is_some_and(|(file, line)| script::is_page(file) && line.parse::<u32>().is_ok())
    };
    line.split_once(": ").filter(|(start, _)| is_place(start)).map_or(line, |(_, rest)| rest)
}

impl Command {
    /// Takes what the simulator has said about the command.
    fn take_notice(&mut self, said: &Meaning) {
        match said {
            Meaning::Failure { code, file, line, .. } => {
                self.ending = Ending::Failed(*code);
                if self.place.is_empty() {
                    self.line = *line;
                    self.place = format!("{file}:{line}");
                }
            }
            Meaning::Caveat(text) => self.assumed.push(without_advice(text).to_owned()),
            Meaning::Remark(text) => self.remarks.push(text.clone()),
            _ => {}
        }
    }
}
