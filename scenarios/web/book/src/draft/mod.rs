//! The draft of a course's project file: tables that the author can append to `wavetank.toml`.
//!
//! A table that changes only when a command runs, or that describes an image from evidence, is written out. A table
//! that would hide a failure, or needs a value that only the author knows, is a comment.
//!
//! * `proposals` – the rules that may fix a lesson; `images` – descriptions of the course's own images.
//! * `converge` – tries the proposals one by one, and keeps those that help; `decisions` – what is left.

mod converge;
mod decisions;
mod dockerfile;
mod images;
mod proposals;

use std::path::Path;

use artifacts::lesson::Lesson;

pub use self::converge::{Runner, converge};
pub use self::decisions::{Decision, Remedies, list_decisions};
use self::images::Evidence;
use crate::attempt::Attempt;
use crate::earlier::leaves;
use crate::findings::short;

/// The name of the draft among the files of a site.
pub const FILE: &str = "wavetank.draft.toml";

/// The lessons and scripts of a site, and what the author's project file says about them.
pub struct Course {
    pub members: Vec<Member>,
    /// Whether the project file has `[course]`.
    pub has_table: bool,
}

pub struct Member {
    /// From the project's folder; absolute for a file outside of it.
    pub path: String,
    /// Whether rules can apply to it: it is a lesson of the project and has commands.
    pub is_lesson: bool,
    /// The lesson that it continues by a rule of the author.
    pub predecessor: Option<String>,
}

#[derive(Clone, Default)]
pub struct Draft {
    /// In the order in which they were added, which is that in which their set-ups run.
    entries: Vec<Entry>,
}

/// A table without its lessons.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Table {
    /// The keys of a rule.
    Rule(String),
    /// A rule with the path of the lesson that is continued.
    Continues(String),
    Image {
        name: String,
        keys: String,
    },
}

#[derive(Clone)]
struct Entry {
    table: Table,
    is_comment: bool,
    /// The first problem that it answers, with its place.
    reason: String,
    /// Places in [`Course::members`].
    lessons: Vec<usize>,
}

impl Course {
    /// The last lesson before a place, unless the author lets that lesson continue this one.
    fn find_previous(&self, place: usize) -> Option<usize> {
        let previous = self.members[..place].iter().rposition(|member| member.is_lesson)?;
        (self.members[previous].predecessor.as_ref() != Some(&self.members[place].path)).then_some(previous)
    }
}

impl Draft {
    /// The draft after a single run of each lesson. None of its tables has been tried.
    pub fn guess(course: &Course, attempts: &[Attempt]) -> Draft {
        let mut draft = Draft::default();
        let mut evidence = Evidence::default();
        for (place, attempt) in attempts.iter().enumerate().filter(|(place, _)| course.members[*place].is_lesson) {
            for proposal in proposals::list_remedies(&attempt.lesson) {
                draft.add(proposal.table, proposal.reason, place);
            }
            if let Some((first, reason)) = find_source(&attempt.lesson, &attempts[..place]) {
                draft.link_lessons(course, first, place, &reason);
            }
            evidence.add(attempt, place);
        }
        for (proposal, lessons) in evidence.describe_images() {
            draft.add(proposal.table, proposal.reason, lessons[0]);
        }
        draft
    }

    /// Turns each table that the project file cannot take into a comment, such as one for an image that it has already.
    pub fn comment_out_invalid(&mut self, course: &Course, can_append: impl Fn(&str) -> bool) {
        for entry in &mut self.entries {
            let alone = Draft { entries: vec![entry.clone()] }.write_text(course);
            entry.is_comment |= alone.is_some_and(|text| !can_append(&text));
        }
    }

    /// Adds the rules that only the author can choose, as comments.
    pub fn add_choices(&mut self, place: usize, decisions: &[Decision]) {
        for Decision { place: at, problem, choice, .. } in decisions {
            let Some(choice) = choice else { continue };
            let is_described =
                |entry: &Entry| matches!(choice, Table::Image { .. }) && entry.table.competes_with(choice);
            if !self.entries.iter().any(is_described) {
                self.insert(choice.clone(), true, format!("{at}: {problem}"), place);
            }
        }
    }

    /// What to append to the project file; `None` if the draft has no table.
    pub fn write_text(&self, course: &Course) -> Option<String> {
        if self.entries.is_empty() {
            return None;
        }
        let list_paths = |places: &[usize]| list(places.iter().map(|place| &course.members[*place].path));

        let mut text =
            "\n# Drafted by `wavetank book`. Tables that are commented out are yours to decide.\n".to_owned();
        if !course.has_table {
            let inside = course.members.iter().map(|member| &member.path).filter(|path| Path::new(path).is_relative());
            text += &format!("[course]\nchapters = {}\n", list(inside));
        }
        let (comments, tables): (Vec<_>, Vec<_>) = self.entries.iter().partition(|entry| entry.is_comment);
        for Entry { table, is_comment, reason, lessons } in tables.into_iter().chain(comments) {
            let rule = |keys: &str| format!("[[course.rules]]\npages = {}\n{keys}", list_paths(lessons));
            let table = match table {
                Table::Rule(keys) => rule(keys),
                Table::Continues(path) => rule(&format!("continues = {}", quote(path))),
                Table::Image { name, keys } => format!("[images.{}]\n{keys}", quote(name)),
            };
            let prefix = if *is_comment { "# " } else { "" };
            text += &format!("\n# {}\n", reason.replace(char::is_control, " "));
            text.extend(table.lines().flat_map(|line| [prefix, line, "\n"]));
        }
        Some(text)
    }

    /// Lets each lesson after `first`, up to `last`, continue the previous one.
    fn link_lessons(&mut self, course: &Course, first: usize, last: usize, reason: &str) {
        let is_free = |place: &usize| course.members[*place].is_lesson && course.members[*place].predecessor.is_none();
        for place in (first + 1..=last).filter(is_free) {
            let Some(previous) = course.find_previous(place) else { continue };
            self.add(Table::Continues(course.members[previous].path.clone()), reason.to_owned(), place);
        }
    }

    fn add(&mut self, table: Table, reason: String, lesson: usize) {
        self.insert(table, false, reason, lesson);
    }

    fn insert(&mut self, table: Table, is_comment: bool, reason: String, lesson: usize) {
        // An image has one description, and a lesson continues one other.
        for entry in self.entries.iter_mut().filter(|entry| entry.table != table && entry.table.competes_with(&table)) {
            entry.lessons.retain(|other| *other != lesson && matches!(table, Table::Continues(_)));
        }
        self.entries.retain(|entry| !entry.lessons.is_empty());

        match self.entries.iter_mut().find(|entry| entry.table == table && entry.is_comment == is_comment) {
            Some(entry) if entry.lessons.contains(&lesson) => {}
            Some(entry) => entry.lessons.push(lesson),
            None => self.entries.push(Entry { table, is_comment, reason, lessons: vec![lesson] }),
        }
    }
}

impl Table {
    fn competes_with(&self, other: &Table) -> bool {
        match (self, other) {
            (Table::Image { name, .. }, Table::Image { name: other, .. }) => name == other,
            (Table::Continues(_), Table::Continues(_)) => true,
            _ => false,
        }
    }
}

/// The first of the earlier lessons that leaves an object which a lesson misses, and the problem with its place.
fn find_source(lesson: &Lesson, earlier: &[Attempt]) -> Option<(usize, String)> {
    let unexpected = lesson.commands().filter(|command| !command.details.has_failed_as_told);
    let sources = unexpected.filter_map(|command| {
        let cause = command.cause.as_ref()?;
        let source =
            earlier.iter().rposition(|it| cause.remedy.as_ref().is_some_and(|need| leaves(&it.lesson, need)))?;
        Some((source, format!("{}: {}", command.place, short(&cause.text))))
    });
    sources.min_by_key(|(source, _)| *source)
}

fn list(texts: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    match &Vec::from_iter(texts.into_iter().map(|text| quote(text.as_ref())))[..] {
        [one] => one.clone(),
        all => all.iter().fold("[\n".to_owned(), |list, text| format!("{list}  {text},\n")) + "]",
    }
}

/// A basic string of TOML, which is always one line and so can be commented out.
fn quote(text: &str) -> String {
    let escaped = text.chars().map(|c| match c {
        '"' | '\\' => format!("\\{c}"),
        '\n' => "\\n".to_owned(),
        _ if c.is_control() => format!("\\u{:04x}", u32::from(c)),
        _ => c.to_string(),
    });
    format!("\"{}\"", escaped.collect::<String>())
}
