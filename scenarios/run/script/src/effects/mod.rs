//! The warnings about what a script has asked for in vain, so that no test passes without testing.
//!
//! What shows only later is in the [record of the session](simulation::session::effects) until the script ends.
//! `commands` judges kubectl's commands, and `freshness` the age of what a check has read.
//!
//! The modules `due_checks` and `vacuous` of `reading` find expectations that never run, or that hold only for an empty
//! list. `scenarios/tests/all/effects/pairs.txt` has examples of these mistakes, each with a correct twin that must get
//! no warning.

pub(crate) mod commands;
pub(crate) mod freshness;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use simulation::target::Selection;

use self::freshness::Freshness;
use crate::errors::{Place, Problem};

/// In a comment on a line, or alone on the line before it, this turns off the line's warnings.
const INTENDED: &str = "// may have no effect";

/// Limit on the warnings of one line, and on its empty targets: each is compared with all objects of its kind.
const MAX_PER_LINE: usize = 5;

/// Something that a script has asked for in vain. `run` and `test` warn of it, and `--strict` fails on it.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct NoEffect {
    /// Where the script asks for it. The line is 0 if it concerns the whole script.
    pub place: Place,
    /// What has had no effect, and why.
    pub message: String,
    /// What to do about it.
    pub hint: Option<String>,
}

impl NoEffect {
    pub fn new(place: Place, problem: Problem) -> Self {
        NoEffect { place, message: problem.message, hint: problem.hint }
    }
}

impl fmt::Display for NoEffect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.place.line {
            0 => write!(f, "{}: {}", self.place.file, self.message)?,
            line => write!(f, "{}:{line}: {}", self.place.file, self.message)?,
        }
        match &self.hint {
            Some(hint) => write!(f, "; {hint}"),
            None => Ok(()),
        }
    }
}

/// A call of `trial` that has not returned yet.
#[derive(Clone, Copy)]
pub(crate) struct RunningTrial {
    /// Whether its commands come from a closure of the script, and not from wavetank.
    pub is_own: bool,
    /// How many scheduled closures were running when it began. The commands of a further closure are not the trial's.
    pub nested: usize,
}

/// The record of one run, with all copies of its cluster.
#[derive(Default)]
pub(crate) struct Effects {
    /// By file and line.
    warnings: BTreeMap<(String, usize), Vec<NoEffect>>,
    /// The same for steps that need to take effect only once, and the lines on which one has.
    doubts: BTreeMap<(String, usize), NoEffect>,
    successes: BTreeSet<(String, usize)>,
    pub trial: Option<RunningTrial>,
    /// The lines with a target that `-A` has split, by file and line. One of its parts taking effect is enough.
    pub split_lines: BTreeSet<(String, usize)>,
    /// The targets that were empty, by file and line.
    selections: BTreeMap<(String, usize), Vec<Selection>>,
    /// The lines whose expectations have run.
    pub checked_lines: BTreeSet<usize>,
    pub freshness: Freshness,
    /// The calls of `snapshot_trace`, by their index in the outline.
    pub traces: Vec<(usize, Place)>,
}

impl Effects {
    /// Records a mistake that nothing later in the run can make good. A repetition on the same line is dropped.
    pub fn warn(&mut self, place: Place, problem: Problem) {
        let known = self.warnings.entry((place.file.clone(), place.line)).or_default();
        if known.len() < MAX_PER_LINE && known.iter().all(|other| other.message != problem.message) {
            known.push(NoEffect::new(place, problem));
        }
    }

    /// Records a mistake, unless the line takes effect at another time, as in a loop.
    pub fn warn_unless_successful(&mut self, place: Place, problem: Problem) {
        self.doubts.entry((place.file.clone(), place.line)).or_insert_with(|| NoEffect::new(place, problem));
    }

    pub fn note_success(&mut self, place: &Place) {
        self.successes.insert((place.file.clone(), place.line));
    }

    pub fn has_warning(&self, place: &Place) -> bool {
        self.warnings.contains_key(&(place.file.clone(), place.line))
    }

    /// True the first time that a line has this empty target.
    pub fn is_new_selection(&mut self, place: &Place, selection: &Selection) -> bool {
        let known = self.selections.entry((place.file.clone(), place.line)).or_default();
        let is_new = known.len() < MAX_PER_LINE && !known.contains(selection);
        if is_new {
            known.push(selection.clone());
        }
        is_new
    }

    /// What has had no effect, in the order of the lines.
    pub fn finish(mut self) -> Vec<NoEffect> {
        for (line, doubt) in self.doubts {
            if !self.successes.contains(&line) {
                self.warnings.entry(line).or_default().push(doubt);
            }
        }
        self.warnings.into_values().flatten().collect()
    }
}

/// The numbers of the lines of a script that may have no effect.
pub(crate) fn list_intended_lines(text: &str) -> BTreeSet<usize> {
    let mut lines = BTreeSet::new();
    for (index, line) in text.lines().enumerate() {
        if let Some((code, _)) = line.split_once(INTENDED) {
            lines.insert(if code.trim().is_empty() { index + 2 } else { index + 1 });
        }
    }
    lines
}
