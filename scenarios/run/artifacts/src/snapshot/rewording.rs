//! Writes the steps of a run in the words of a stored snapshot, wherever those match.
//!
//! The comparison then needs only equality, also for rows that are sorted and counted.

use std::collections::BTreeSet;

use super::compare::{paired, title};
use super::output::{self, NO_OUTPUT};
use super::patterns::Patterns;
use super::step::{Entry, Original, Step};
use super::{Command, braces, columns};

/// The steps of the run in the form in which they are compared. They have an output only where the stored step has one.
pub(super) fn reword(before: &[Step], now: &[Step]) -> Vec<Step> {
    let is_old = before.iter().any(|step| step.is_of_version_3);
    let mut steps = now.to_vec();
    reword_titles(before, &mut steps, is_old);
    reword_facts(before, &mut steps, is_old);

    for (stored, (step, index)) in pair_entries(before, &steps) {
        let Step { entries, originals, .. } = &mut steps[step];
        let original = &originals[&index];
        match (stored, &mut entries[index]) {
            (Entry::Command(stored), Entry::Command(command)) if !original.is_read || has_output(stored, is_old) => {
                let line = command.line.clone();
                let reduce = |lines| output::reduce(&line, lines);
                command.output = reword_lines(&stored.output, original, is_old, &reduce);
                if command.output.is_empty() && stored.output == [NO_OUTPUT] {
                    command.output.clone_from(&stored.output);
                }
            }
            (Entry::Value { lines: stored, .. }, Entry::Value { lines, .. }) => {
                *lines = reword_lines(stored, original, is_old, &output::limited);
            }
            _ => {}
        }
    }
    steps
}

/// Adds the outputs that the script reads, where the stored steps have them.
pub(super) fn keep_outputs(before: &[Step], now: &mut [Step]) {
    let is_old = before.iter().any(|step| step.is_of_version_3);
    let mut steps = now.to_vec();
    reword_titles(before, &mut steps, is_old);
    for (stored, (step, index)) in pair_entries(before, &steps) {
        if matches!(stored, Entry::Command(stored) if has_output(stored, is_old)) {
            keep_output(&mut now[step], index);
        }
    }
}

/// Like `keep_outputs`, for versions 1 and 2, whose commands have other masks. `before` and `commands` are in that
/// form.
pub(super) fn keep_outputs_of_commands(before: &[Command], commands: &[Command], now: &mut [Step]) {
    let stored = BTreeSet::from_iter(before.iter().map(|command| &command.line));
    for step in now {
        let is_stored = |original: &Original| original.command.is_some_and(|it| stored.contains(&commands[it].line));
        for index in Vec::from_iter(step.originals.keys().copied().filter(|index| is_stored(&step.originals[index]))) {
            keep_output(step, index);
        }
    }
}

fn keep_output(step: &mut Step, index: usize) {
    let original = &step.originals[&index];
    if original.is_read
        && let Entry::Command(command) = &mut step.entries[index]
    {
        command.output = output::reduce(&command.line, original.hide_lines());
        if command.output.is_empty() {
            command.output.push(NO_OUTPUT.to_owned());
        }
    }
}

/// Version 3 has stored every output.
fn has_output(stored: &Command, is_old: bool) -> bool {
    is_old || !stored.output.is_empty()
}

fn reword_titles(before: &[Step], now: &mut [Step], is_old: bool) {
    let titles = Vec::from_iter(before.iter().flat_map(|step| &step.entries).map(title));
    let patterns = Patterns::new(titles.iter().map(String::as_str), is_old);
    for step in now {
        for (index, original) in &step.originals {
            let (Entry::Command(Command { line: text, .. })
            | Entry::Value { name: text, .. }
            | Entry::Action(text)
            | Entry::Mark(text)) = &mut step.entries[*index];
            let own = std::mem::replace(text, patterns.reword(&original.title));
            if let Some(workload) = step.looked_up.get(&own).cloned() {
                step.looked_up.insert(text.clone(), workload);
            }
        }
    }
}

fn reword_facts(before: &[Step], now: &mut [Step], is_old: bool) {
    let stored = before.iter().flat_map(|step| &step.facts);
    let subjects = Patterns::new(stored.clone().map(|fact| fact.subject.as_str()), is_old);
    let texts = Patterns::new(stored.map(|fact| fact.text.as_str()), is_old);
    for fact in now.iter_mut().flat_map(|step| &mut step.facts) {
        fact.subject = subjects.reword(&fact.marked_subject);
        fact.text = texts.reword(&fact.marked_text);
    }
}

/// The stored commands and values, each with the step and the index of the same one in the run.
fn pair_entries<'a>(before: &'a [Step], now: &[Step]) -> Vec<(&'a Entry, (usize, usize))> {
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
        if let Some(((old_title, (step, index)), (new_title, place))) = old.zip(new)
            && old_title == new_title
        {
            pairs.push((&before[*step].entries[*index], *place));
        }
    }
    pairs
}

/// `reduce` turns lines into their stored form.
fn reword_lines(
    stored: &[String],
    original: &Original,
    is_old: bool,
    reduce: &dyn Fn(Vec<String>) -> Vec<String>,
) -> Vec<String> {
    let hidden = original.hide_lines();
    let own = reduce(hidden.clone());
    if own == stored {
        return own;
    }

    // A digest cannot be matched as a pattern, so use the digest that was computed with the masks of the stored
    // version.
    let digest = if is_old { original.old_digest.as_ref() } else { own.last() };
    let reword_with = |patterns: &[String]| {
        let patterns = Patterns::new(patterns.iter().map(String::as_str), is_old);
        let mut lines = reduce(original.lines.iter().map(|line| patterns.reword(line)).collect());
        if let Some((last, digest)) = lines.last_mut().zip(digest)
            && output::is_digest(last)
        {
            last.clone_from(digest);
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
