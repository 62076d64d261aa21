//! The third version has the lines of the fourth, but without times. It has the output of every command, and masks
//! whatever looks generated. Its earlier files also have every attempt of a wait.
//!
//! * `digest` – the last line of a long output.
//! * `findings` – lines of the trial `rollout` that no run gives any more.

mod digest;
mod findings;

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::ops::Range;

use script::outline::Attempted;
use script::{Options, Run};

use self::digest::OldMasks;
use super::version_4;
use crate::snapshot::masks::{hide, unmark};
use crate::snapshot::output::MAX_LINES;
use crate::snapshot::patterns::Patterns;
use crate::snapshot::rewording::{self, Matching};
use crate::snapshot::step::{Original, Step};
use crate::snapshot::text::{self, ReadError};
use crate::snapshot::{Difference, Snapshot, added, command_line, compare};

pub(super) fn read(text: &str) -> Result<Snapshot, ReadError> {
    let mut snapshot = text::read(text)?;
    // In later versions, a line without a time says that its trouble was short.
    for fact in snapshot.steps.iter_mut().flat_map(|step| &mut step.facts) {
        fact.times = None;
    }
    Ok(snapshot)
}

pub(super) fn compare(before: &[Step], run: &Run, options: &Options) -> Difference {
    let matching = ByShape::new(run, options);
    let with_last_attempts = compare_form(before, &matching, &run.outline.attempts);
    if with_last_attempts.facts.is_empty() || run.outline.attempts.is_empty() {
        return with_last_attempts;
    }

    // A file does not say whether it has every attempt, so take the form that is closer to it.
    let with_all_attempts = compare_form(before, &matching, &BTreeMap::new());
    std::cmp::min_by_key(with_last_attempts, with_all_attempts, |it| (it.facts.len(), it.lines.len()))
}

fn compare_form(before: &[Step], matching: &ByShape<'_>, attempts: &BTreeMap<usize, Attempted>) -> Difference {
    let now = version_4::make_steps(matching.run, matching.options, attempts);
    let now = added::leave_out(before, &rewording::reword(before, &now, matching));
    compare::steps(&findings::update(before, &now), &now)
}

/// Matches masks that were set by the shape of a text, without knowing what the run has generated.
struct ByShape<'a> {
    run: &'a Run,
    options: &'a Options,
    masks: OnceCell<OldMasks>,
}

impl<'a> ByShape<'a> {
    fn new(run: &'a Run, options: &'a Options) -> Self {
        ByShape { run, options, masks: OnceCell::new() }
    }

    /// They are made only for a long output, because they read all files of the run again.
    fn masks(&self) -> &OldMasks {
        self.masks.get_or_init(|| OldMasks::of(self.run, self.options))
    }
}

impl Matching for ByShape<'_> {
    fn reword(&self, patterns: &Patterns<'_>, marked: &str) -> String {
        let hidden = hide(marked);
        // Of some values only a part is masked, such as the time of day in the output of `date`.
        let may_be_partly_masked = hidden == "…";
        if patterns.contains(&hidden) && !may_be_partly_masked {
            return hidden;
        }
        patterns.find(marked, reach_over_word_and_value).unwrap_or(hidden)
    }

    fn find_digest(&self, original: &Original, _: &[String]) -> Option<String> {
        let Some(index) = original.command else {
            original.lines.get(MAX_LINES)?;
            return self.masks().digest_value(original.lines.iter().map(|line| unmark(line).0));
        };

        let typed = &self.run.commands[index];
        typed.output.lines().nth(MAX_LINES)?;
        let line = command_line::without_job(&typed.line);
        let line = command_line::without_manifest(&line);
        self.masks().digest_output(line, &version_4::drop_warnings(line, &typed.output))
    }
}

/// One `…` may cover a written word together with a generated value.
fn reach_over_word_and_value(word: &Range<usize>, generated: &Range<usize>) -> usize {
    if generated.start <= word.end { generated.end.max(word.end) } else { word.end }
}
