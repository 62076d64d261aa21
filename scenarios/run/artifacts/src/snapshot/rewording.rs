//! Writes the steps of a run in the words of a stored snapshot, wherever those match.
//!
//! The comparison then needs only equality, also for rows that are sorted and counted.

use std::collections::BTreeSet;

use super::compare::{paired, title};
use super::masks::hide;
use super::patterns::Patterns;
use super::step::{Command, Entry, Original, Step};
use super::{braces, columns, output};

/// How the masks of a stored snapshot match the values of a run.
pub(super) trait Matching {
    /// The stored line that matches a marked line; else that line as a new snapshot would store it.
    fn reword(&self, patterns: &Patterns<'_>, marked: &str) -> String;

    /// The last line that the stored snapshot must have of a long output. `own` is that output in a new snapshot.
    fn find_digest(&self, original: &Original, own: &[String]) -> Option<String>;
}

/// Each `…` stands for one value.
pub(super) struct ByValue;

impl Matching for ByValue {
    fn reword(&self, patterns: &Patterns<'_>, marked: &str) -> String {
        patterns.reword(marked)
    }

    fn find_digest(&self, _: &Original, own: &[String]) -> Option<String> {
        own.last().cloned()
    }
}

/// The index of a step, and that of an entry in it.
type Place = (usize, usize);

/// The steps of the run in the form in which they are compared.
pub(super) fn reword(before: &[Step], now: &[Step], matching: &dyn Matching) -> Vec<Step> {
    let mut steps = now.to_vec();
    reword_titles(before, &mut steps, matching);
    reword_facts(before, &mut steps, matching);

    for ((stored_step, stored_index), (step, index)) in pair_entries(before, &steps) {
        let Step { entries, originals, .. } = &mut steps[step];
        let original = &originals[&index];
        match (&before[stored_step].entries[stored_index], &mut entries[index]) {
            (Entry::Command(stored), Entry::Command(command)) if command.is_output_stored => {
                let reduce = |lines| output::reduce(&original.meaning, lines);
                command.output = reword_lines(&stored.output, original, matching, &reduce);
            }
            (Entry::Value { lines: stored, .. }, Entry::Value { lines, .. }) => {
                *lines = reword_lines(stored, original, matching, &output::limited);
            }
            _ => {}
        }
    }
    steps
}

fn reword_titles(before: &[Step], now: &mut [Step], matching: &dyn Matching) {
    let titles = Vec::from_iter(before.iter().flat_map(|step| &step.entries).map(title));
    let patterns = Patterns::new(titles.iter().map(String::as_str));
    for step in now {
        for (index, original) in &step.originals {
            let (Entry::Command(Command { line: text, .. })
            | Entry::Value { name: text, .. }
            | Entry::Action(text)
            | Entry::Mark(text)) = &mut step.entries[*index];
            let own = std::mem::replace(text, matching.reword(&patterns, &original.title));
            if let Some(workload) = step.looked_up.get(&own).cloned() {
                step.looked_up.insert(text.clone(), workload);
            }
        }
    }
}

fn reword_facts(before: &[Step], now: &mut [Step], matching: &dyn Matching) {
    let stored = before.iter().flat_map(|step| &step.facts);
    let subjects = Patterns::new(stored.clone().map(|fact| fact.subject.as_str()));
    let texts = Patterns::new(stored.map(|fact| fact.text.as_str()));
    for fact in now.iter_mut().flat_map(|step| &mut step.facts) {
        fact.subject = matching.reword(&subjects, &fact.marked_subject);
        fact.text = matching.reword(&texts, &fact.marked_text);
    }
}

/// The places of the stored commands and values, each with the place of the same one in the run.
pub(super) fn pair_entries(before: &[Step], now: &[Step]) -> Vec<(Place, Place)> {
    let list = |steps: &[Step]| {
        let mut entries = Vec::new();
        for (number, step) in steps.iter().enumerate() {
            let compared = step.entries.iter().enumerate().filter(|(_, entry)| entry.is_compared());
            entries.extend(compared.map(|(index, entry)| (title(entry), (number, index))));
        }
        entries
    };

    let mut pairs = Vec::new();
    for (old, new) in paired(&list(before), &list(now), |(title, _)| title.clone()) {
        if let Some(((old_title, stored_place), (new_title, place))) = old.zip(new)
            && old_title == new_title
        {
            pairs.push((*stored_place, *place));
        }
    }
    pairs
}

/// `reduce` turns lines into their stored form.
fn reword_lines(
    stored: &[String],
    original: &Original,
    matching: &dyn Matching,
    reduce: &dyn Fn(Vec<String>) -> Vec<String>,
) -> Vec<String> {
    let hidden = Vec::from_iter(original.lines.iter().map(|line| hide(line)));
    let own = reduce(hidden.clone());
    if own == stored {
        return own;
    }

    // The lines of a digest cannot be matched as patterns, so it is computed without the stored lines.
    let digest = matching.find_digest(original, &own);
    let reword_with = |patterns: &[String]| {
        let patterns = Patterns::new(patterns.iter().map(String::as_str));
        let mut lines = reduce(original.lines.iter().map(|line| matching.reword(&patterns, line)).collect());
        if let Some((last, digest)) = lines.last_mut().zip(digest.as_ref())
            && output::is_digest(last)
        {
            *last = patterns.reword(digest);
        }
        lines
    };
    let mut patterns = Vec::new();
    for line in stored {
        patterns.push(line.clone());
        patterns.extend(braces::unfold(columns::remove_count(line)));
    }
    let lines = reword_with(&patterns);
    if lines == stored {
        return lines;
    }

    // A changed line is to appear in the diff with its value, and not as the pattern of some other line.
    let hidden = BTreeSet::from_iter(&hidden);
    let mut unmatched = patterns.clone();
    unmatched.retain(|pattern| !hidden.contains(pattern));
    let plainer = reword_with(&unmatched);
    if BTreeSet::from_iter(&plainer).len() > BTreeSet::from_iter(&lines).len() { plainer } else { lines }
}
