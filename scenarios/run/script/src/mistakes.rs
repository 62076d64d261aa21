//! Mistakes of a script that no error and no failed expectation shows, such as a fault that struck nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::errors::{Place, Problem};

/// In a comment on a line, or alone on the line before it, this says that the line has no mistake.
const INTENDED: &str = "// may have no effect";

/// The advice that follows a list of mistakes.
const HOW_TO_MARK: &str = "if that is intended, end the line with the comment `// may have no effect`";

/// Something that a script has asked for in vain, so that it proves less than it says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mistake {
    /// The line is 0 if the mistake concerns the whole script.
    pub place: Place,
    pub message: String,
    /// How to correct it.
    pub hint: Option<String>,
    #[serde(skip)]
    pub kind: MistakeKind,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum MistakeKind {
    /// A fault, command or expectation has done nothing. In another run of the script, it may take effect.
    #[default]
    NoEffect,
    /// A command has failed, and the script has not looked at its result.
    FailedCommand,
}

impl Mistake {
    pub fn new(place: Place, problem: Problem) -> Self {
        Mistake { place, message: problem.message, hint: problem.hint, kind: MistakeKind::NoEffect }
    }
}

impl fmt::Display for Mistake {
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

/// Lines of a script and its modules, by file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lines(BTreeMap<String, BTreeSet<usize>>);

impl Lines {
    pub fn add(&mut self, file: &str, line: usize) {
        if let Some(lines) = self.0.get_mut(file) {
            lines.insert(line);
        } else {
            self.0.insert(file.to_owned(), BTreeSet::from([line]));
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&str, usize)> {
        self.0.iter().flat_map(|(file, lines)| lines.iter().map(move |line| (file.as_str(), *line)))
    }

    fn contains(&self, place: &Place) -> bool {
        self.0.get(&place.file).is_some_and(|lines| lines.contains(&place.line))
    }
}

/// The steps that one run has taken.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Steps {
    /// The lines that have called a function of wavetank.
    pub reached: Lines,
    /// In the order of the lines.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub without_effect: Vec<Mistake>,
}

/// The steps without effect of several runs of one script, such as those of a sweep. A crash of a node may meet no pod
/// with one seed and three with the next, so a step counts only if it has no effect in any run.
#[derive(Debug, Default)]
pub struct Mistakes {
    effective: Lines,
    /// One for each file and line.
    found: BTreeMap<(String, usize), Mistake>,
}

impl Mistakes {
    /// Adds a run that has reached its end. The order of the runs does not change the result.
    pub fn add_run(&mut self, steps: &Steps) {
        for (file, line) in steps.reached.iter() {
            if !steps.without_effect.iter().any(|mistake| mistake.place.line == line && mistake.place.file == file) {
                self.effective.add(file, line);
            }
        }
        for mistake in &steps.without_effect {
            let line = (mistake.place.file.clone(), mistake.place.line);
            let known = self.found.entry(line).or_insert_with(|| mistake.clone());
            if (&mistake.message, &mistake.hint) < (&known.message, &known.hint) {
                known.clone_from(mistake);
            }
        }
    }

    /// In the order of the lines.
    pub fn list(&self) -> Vec<Mistake> {
        self.found.values().filter(|mistake| !self.effective.contains(&mistake.place)).cloned().collect()
    }
}

/// A line for each mistake, which begins with `prefix`, and then the way to mark a step as intended.
pub fn describe_mistakes(prefix: &str, mistakes: &[Mistake]) -> String {
    let mut text = String::from_iter(mistakes.iter().map(|mistake| format!("{prefix}{mistake}\n")));
    if mistakes.iter().any(|mistake| mistake.place.line > 0) {
        text.push_str(&format!("help: {HOW_TO_MARK}\n"));
    }
    text
}

/// The numbers of the lines that a script marks as intended.
pub(crate) fn list_intended_lines(text: &str) -> BTreeSet<usize> {
    let mut lines = BTreeSet::new();
    for (index, line) in text.lines().enumerate() {
        if let Some((code, _)) = line.split_once(INTENDED) {
            lines.insert(if code.trim().is_empty() { index + 2 } else { index + 1 });
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn make_steps(reached: &[usize], without_effect: &[(usize, &str)]) -> Steps {
        let mut steps = Steps::default();
        reached.iter().for_each(|line| steps.reached.add("a.rhai", *line));
        for (line, message) in without_effect {
            let place = Place { file: "a.rhai".into(), line: *line, column: 0 };
            steps.without_effect.push(Mistake::new(place, Problem::new(*message)));
        }
        steps
    }

    #[test]
    fn only_a_run_that_reaches_a_step_can_show_its_effect() {
        let runs = [
            make_steps(&[1, 2, 3], &[(1, "met no pod"), (2, "only this run gets here"), (3, "worker-2 is empty")]),
            make_steps(&[1, 3], &[(3, "worker-1 is empty")]),
        ];
        for order in [[0, 1], [1, 0]] {
            let mut mistakes = Mistakes::default();
            order.iter().for_each(|run| mistakes.add_run(&runs[*run]));
            let texts = Vec::from_iter(mistakes.list().iter().map(ToString::to_string));
            assert_eq!(texts, ["a.rhai:2: only this run gets here", "a.rhai:3: worker-1 is empty"]);
        }
    }
}
