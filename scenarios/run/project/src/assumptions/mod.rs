//! What a run relied on that is not simulated, in words for users.
//!
//! Components report assumptions where they make them, and `table` has the words for these. Parts of manifests come
//! from [`ignored`]. `lessons` has those about lessons. `limits` makes the manual's page of these tables.

mod lessons;
mod limits;
mod table;
mod table_of_nodes;

use std::collections::{BTreeMap, BTreeSet};

use import::derive::{DropCause, Dropped};
use serde::{Deserialize, Serialize};
use wavetank_engine::assumption::{AssumptionKind, AssumptionReport};

pub use self::lessons::LessonAssumption;
pub use self::limits::markdown;
use crate::ignored::{self, Ignored};

/// [`Assumption::id`] for fields without effect, and for kinds that are only stored.
const FIELD: &str = "field";
const KIND: &str = "kind";
/// Assumptions with the same id that a text shows; of manifests, more. JSON has all.
const SHOWN: usize = 3;
const SHOWN_OF_MANIFESTS: usize = 10;
/// Maximum length of a user's text in a message. [characters]
const MAX_QUOTED: usize = 100;

/// A run relied on something that is not simulated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assumption {
    /// Its name in the manual, such as `unknown-image`.
    pub id: String,
    /// An id counts once for each subject, such as an image.
    pub subject: String,
    /// The first object that it concerned: `pod/web`.
    pub object: String,
    /// What is not simulated, as a clause that names the object.
    pub what: String,
    /// What the run did instead.
    pub assumed: String,
    /// What a user can set or call to change that.
    pub setting: Option<String>,
    /// The part of a manifest that it is about, if any.
    #[serde(skip)]
    pub ignored: Option<Ignored>,
}

impl Assumption {
    /// One line without a full stop.
    pub fn text(&self) -> String {
        let setting = self.setting.as_ref().map(|setting| format!("; to change that: {setting}"));
        format!("{}: {}{}", self.what, self.assumed, setting.unwrap_or_default())
    }

    /// Whether it is about a field or a kind without effect.
    pub fn is_of_manifest(&self) -> bool {
        self.id == FIELD || self.id == KIND
    }

    /// Whether it is noted once at the start, and holds for every later answer.
    pub fn is_lasting(&self) -> bool {
        [
            AssumptionKind::OperatorField,
            AssumptionKind::SavedSetting,
            AssumptionKind::SavedVersion,
            AssumptionKind::SavedTolerations,
        ]
        .into_iter()
        .any(|kind| self.id == table::row(kind).id)
    }

    fn shown(&self) -> usize {
        if self.is_of_manifest() { SHOWN_OF_MANIFESTS } else { SHOWN }
    }
}

impl From<AssumptionReport> for Assumption {
    fn from(report: AssumptionReport) -> Self {
        let row = table::row(report.shortcut);
        let values = [("object", &*report.object), ("subject", &*report.subject), ("detail", &*report.detail)];
        Assumption {
            id: row.id.to_owned(),
            what: filled(row.what, &values),
            assumed: filled(row.assumed, &values),
            setting: row.setting.map(str::to_owned),
            subject: quoted(&report.subject),
            object: quoted(&report.object),
            ignored: None,
        }
    }
}

impl Assumption {
    /// The assumption for an object of the manifests that has no effect in a derived cluster.
    pub fn of_dropped(dropped: Dropped) -> Assumption {
        let Dropped { object, cause, .. } = dropped;
        let assumed = match cause {
            DropCause::Operator => return AssumptionKind::OperatorField.about(object).detail("its operator").into(),
            DropCause::Hook => "the cluster starts as if this hook had succeeded",
            DropCause::Node => "wavetank generates the nodes",
            DropCause::Callback => "the Service that it calls is not in the files",
        };
        Assumption {
            id: KIND.to_owned(),
            subject: object.clone(),
            what: format!("{object} is left out of the derived cluster"),
            object,
            assumed: assumed.to_owned(),
            setting: None,
            ignored: None,
        }
    }

    /// One for the kind of a written object, if it is only stored, and one for each field without effect.
    pub fn of_manifest(written: &Ignored) -> impl Iterator<Item = Assumption> {
        let Ignored { resource, object, fields, missing } = written;
        let whole = (!missing.is_empty()).then_some("");
        whole.into_iter().chain(fields.iter().map(String::as_str)).filter_map(move |field| {
            let row = ignored::row(resource, field)?;
            let (id, what, part) = match field {
                "" => (
                    KIND,
                    format!("{object} is only stored in the simulator"),
                    Ignored { fields: Vec::new(), ..written.clone() },
                ),
                _ => {
                    let part = Ignored { fields: vec![field.to_owned()], missing: String::new(), ..written.clone() };
                    (FIELD, part.text(), part)
                }
            };
            Some(Assumption {
                id: id.to_owned(),
                subject: format!("{} {}", row.of, one_line(field)).trim_end().to_owned(),
                object: object.clone(),
                what: one_line(&what),
                assumed: row.assumed.clone(),
                setting: row.setting.clone(),
                ignored: Some(part),
            })
        })
    }
}

/// A template with values in the place of their names. In one pass, as a user's text may have braces.
fn filled(template: &str, values: &[(&str, &str)]) -> String {
    let mut parts = template.split('{');
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |text, part| {
        let value = |(name, value): &(&str, &str)| Some(quoted(value) + part.strip_prefix(name)?.strip_prefix('}')?);
        text + values.iter().find_map(value).unwrap_or_else(|| format!("{{{part}")).as_str()
    })
}

/// A user's text on one line, cut to its beginning.
fn quoted(text: &str) -> String {
    let line = one_line(text);
    match line.char_indices().nth(MAX_QUOTED) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line,
    }
}

fn one_line(text: &str) -> String {
    let parts: Vec<&str> =
        text.split(char::is_control).map(|part| part.trim_start()).filter(|it| !it.is_empty()).collect();
    parts.join(" ")
}

/// The assumptions of one run or of several, each once, in the order in which they were made.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct Assumptions {
    all: Vec<Assumption>,
    #[serde(skip)]
    subjects: BTreeMap<String, BTreeSet<String>>,
}

/// Whether a text has a line for an assumption that was added.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Added {
    /// It was there already.
    Known,
    Shown,
    /// Enough with its id are shown; it is only counted.
    Counted,
}

impl Assumptions {
    pub fn add(&mut self, assumption: Assumption) -> Added {
        let subjects = self.subjects.entry(assumption.id.clone()).or_default();
        if !subjects.insert(assumption.subject.clone()) {
            return Added::Known;
        }
        let added = if subjects.len() <= assumption.shown() { Added::Shown } else { Added::Counted };
        self.all.push(assumption);
        added
    }

    pub fn all(&self) -> &[Assumption] {
        &self.all
    }

    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Those that a text shows.
    pub fn shown(&self) -> impl Iterator<Item = &Assumption> {
        let mut counts = BTreeMap::<&str, usize>::new();
        self.all
            .iter()
            .filter(move |one| *counts.entry(&one.id).and_modify(|count| *count += 1).or_insert(1) <= one.shown())
    }

    /// A line for each id of which some are only counted.
    pub fn counted(&self) -> impl Iterator<Item = String> {
        let mut seen = BTreeSet::new();
        let firsts = self.all.iter().filter(move |one| seen.insert(&one.id));
        firsts.filter_map(|first| {
            let more = self.subjects.get(&first.id)?.len().checked_sub(first.shown()).filter(|more| *more > 0)?;
            Some(format!("… and {more} more of the type {}; --json lists all", first.id))
        })
    }

    /// The lines that every text about a run has.
    pub fn lines(&self) -> Vec<String> {
        self.shown().map(Assumption::text).chain(self.counted()).collect()
    }
}

impl Extend<Assumption> for Assumptions {
    fn extend<T: IntoIterator<Item = Assumption>>(&mut self, more: T) {
        for one in more {
            self.add(one);
        }
    }
}

impl FromIterator<Assumption> for Assumptions {
    fn from_iter<T: IntoIterator<Item = Assumption>>(all: T) -> Self {
        let mut assumptions = Assumptions::default();
        assumptions.extend(all);
        assumptions
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn program(command: &str) -> Assumption {
        AssumptionKind::GuessedProgram.about("pod/a".to_owned()).subject(command).detail("end with exit code 0").into()
    }

    #[test]
    fn a_command_stays_text_on_one_short_line() {
        let what = program("run {object}\n   \u{1b}[31m{detail}").what;
        assert_eq!(what, "the program `run {object} [31m{detail}` of pod/a is not simulated");
        assert!(program(&"ä".repeat(500)).what.contains(&format!("`{}…`", "ä".repeat(MAX_QUOTED))));
    }

    #[test]
    fn each_is_kept_once_and_many_of_a_type_are_counted() {
        let mut all = Assumptions::default();
        let added = ["a", "b", "a", "c", "d", "e"].map(|command| all.add(program(command)));
        assert_eq!(added, [Added::Shown, Added::Shown, Added::Known, Added::Shown, Added::Counted, Added::Counted]);
        all.add(AssumptionKind::NodeRanges.about("node/a".to_owned()).into());
        let lines = all.lines();
        assert_eq!((all.all().len(), lines.len()), (6, 5));
        assert_eq!(lines[4], "… and 2 more of the type guessed-program; --json lists all");
    }
}
