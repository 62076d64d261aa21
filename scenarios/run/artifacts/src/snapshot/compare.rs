//! Compares the steps of two snapshots, and puts the difference first that explains the others.

use std::collections::{BTreeMap, BTreeSet};

use similar::{Algorithm, capture_diff_slices};
use wavetank_reports::account::Reason;

use super::command_line::{self, Effect, Meaning};
use super::report::{Difference, changed_exit, changed_lines, error_of, quoted, shortened};
use super::step::{Command, Entry, Exit, Fact, Severity, Step};
use super::text::NOT_STORED;
use super::{braces, outcome, output};

struct Change {
    rank: Rank,
    sentence: String,
    cause: Option<String>,
    /// Its part of the diff, and the line above that.
    lines: Vec<String>,
    context: String,
}

/// The order within a step: causes before their effects.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Command,
    MissingObject,
    /// With whether the cause may lie elsewhere: a caller fails because its call does.
    Outcome(Severity, bool),
    FailedWait,
    /// These mostly follow from the others, and come after those of all steps.
    Output,
}

pub(super) fn steps(before: &[Step], now: &[Step]) -> Difference {
    let mut changes = Vec::new();
    for (old, new) in paired(&compared_entries(before), &compared_entries(now), |(_, entry)| title(entry)) {
        let step = new.or(old).map_or(0, |(step, _)| *step);
        changes.extend(entries(old.map(|it| it.1), new.map(|it| it.1)).into_iter().map(|change| (step, change)));
    }

    let known = known_objects(before);
    let mut step = 0;
    for (old, new) in paired(before, now, |step| main_action(step).map(title)) {
        changes.extend(outcomes(old, new, &known).into_iter().map(|change| (step, change)));
        step += usize::from(new.is_some());
    }

    changes.sort_by_key(|(step, change)| (change.rank == Rank::Output, *step, change.rank));
    report(changes.into_iter().map(|(_, change)| change).collect())
}

/// The lines with trouble that only `now` has, and that depend on placement.
pub(super) fn list_excused(before: &[Step], now: &[Step]) -> Vec<String> {
    let mut lines = Vec::new();
    for (old, new) in paired(before, now, |step| main_action(step).map(title)) {
        let Some((old, new)) = old.zip(new) else { continue };
        let known =
            BTreeSet::from_iter(old.facts.iter().map(|fact| (&fact.subject, outcome::without_chance(&fact.text))));
        let troubles = new.facts.iter().filter(|fact| fact.displaced > 0 && fact.severity != Severity::Normal);
        lines.extend(
            troubles
                .filter(|fact| !known.contains(&(&fact.subject, outcome::without_chance(&fact.text))))
                .map(Fact::line),
        );
    }
    lines
}

/// Sentences for the first change, and for the first later one with a cause if that has none; a diff of all.
fn report(changes: Vec<Change>) -> Difference {
    let explained = changes.iter().position(|change| change.cause.is_some());
    let mut difference = Difference::default();
    let mut context = String::new();
    for (index, change) in changes.into_iter().enumerate() {
        if index == 0 || Some(index) == explained {
            difference.facts.push(change.sentence);
            difference.facts.extend(change.cause.map(|cause| format!("cause: {}", shortened(&cause))));
        }

        if change.context != context && !change.context.is_empty() {
            difference.lines.push(change.context.clone());
        }
        context = change.context;
        difference.lines.extend(change.lines);
    }
    difference
}

/// Pairs the items with equal keys, and between them those that take each other's place.
pub(super) fn paired<'a, T, K: Ord + std::hash::Hash>(
    before: &'a [T],
    now: &'a [T],
    key: impl Fn(&T) -> K,
) -> Vec<(Option<&'a T>, Option<&'a T>)> {
    let keys = |items: &[T]| Vec::from_iter(items.iter().map(&key));
    let mut pairs = Vec::new();
    // `Myers` may miss equal keys in a long list, and would then pair other items.
    for operation in capture_diff_slices(Algorithm::RawMyers, &keys(before), &keys(now)) {
        let old = before.get(operation.old_range()).unwrap_or_default();
        let new = now.get(operation.new_range()).unwrap_or_default();
        pairs.extend((0..old.len().max(new.len())).map(|index| (old.get(index), new.get(index))));
    }
    pairs
}

/// Commands and values, each with the number of its step.
fn compared_entries(steps: &[Step]) -> Vec<(usize, &Entry)> {
    let all = steps.iter().enumerate().flat_map(|(index, step)| step.entries.iter().map(move |entry| (index, entry)));
    all.filter(|(_, entry)| entry.is_compared()).collect()
}

/// What a step is named after: the action that most likely has caused its outcome.
fn main_action(step: &Step) -> Option<&Entry> {
    let weight = |entry: &Entry| match entry {
        Entry::Command(command) => {
            let meaning = Meaning::of(&command.line);
            match meaning.effect {
                Effect::Reads | Effect::Waits => None,
                Effect::Drains => Some(0),
                Effect::Changes if meaning.verb != "create" => Some(1),
                Effect::Changes | Effect::Cordons => Some(2),
            }
        }
        Entry::Action(text) => Some(if text.starts_with("traffic ") { 3 } else { 1 }),
        Entry::Mark(_) | Entry::Value { .. } => None,
    };
    step.entries.iter().filter(|entry| weight(entry).is_some()).min_by_key(|entry| weight(entry))
}

pub(super) fn title(entry: &Entry) -> String {
    match entry {
        Entry::Command(Command { line: text, .. })
        | Entry::Value { name: text, .. }
        | Entry::Action(text)
        | Entry::Mark(text) => text.clone(),
    }
}

fn heading(entry: &Entry) -> String {
    let sign = match entry {
        Entry::Command(_) => '$',
        Entry::Value { .. } => '@',
        Entry::Action(_) => '!',
        Entry::Mark(_) => '#',
    };
    format!("{sign} {}", title(entry).lines().next().unwrap_or_default())
}

fn entries(before: Option<&Entry>, now: Option<&Entry>) -> Vec<Change> {
    let context = now.map(heading).unwrap_or_default();
    match (before, now) {
        (Some(Entry::Command(old)), Some(Entry::Command(new))) if old.line == new.line => commands(old, new, &context),
        _ if before == now => Vec::new(),
        (Some(Entry::Value { name: old_name, lines: old }), Some(Entry::Value { name, lines })) if old_name == name => {
            let sentence = match (&old[..], &lines[..]) {
                ([old], [new]) => format!("{} is {}, before {}", quoted(name), shortened(new), shortened(old)),
                _ => format!("{} has changed{}", quoted(name), describe_first_change(old, lines)),
            };
            vec![Change { rank: Rank::Output, sentence, cause: None, lines: changed_lines(old, lines), context }]
        }
        _ => vec![other_entry(before, now)],
    }
}

fn describe_first_change(before: &[String], now: &[String]) -> String {
    let find_first = |own: &[String], other: &[String]| {
        let other = BTreeSet::from_iter(other);
        own.iter().find(|line| !other.contains(line)).map(|line| shortened(line.trim()))
    };
    let new = find_first(now, before).map(|line| format!("; new: {line}"));
    new.into_iter().chain(find_first(before, now).map(|line| format!("; gone: {line}"))).collect()
}

fn other_entry(before: Option<&Entry>, now: Option<&Entry>) -> Change {
    let verb = if matches!(now.or(before), Some(Entry::Command(_))) { "typed" } else { "recorded" };
    let old = before.map(title).unwrap_or_default();
    let new = now.map(title).unwrap_or_default();
    let sentence = match (before, now) {
        (None, _) => format!("{} was {verb}, unlike before", quoted(&new)),
        (_, None) => format!("{} was not {verb}, unlike before", quoted(&old)),
        _ if quoted(&old) == quoted(&new) => format!("{} was given another text", quoted(&new)),
        _ => format!("{} was {verb}, before {}", quoted(&new), quoted(&old)),
    };

    let lines = changed_lines(&Vec::from_iter(old.lines()), &Vec::from_iter(new.lines()));
    Change { rank: Rank::Command, sentence, cause: None, lines, context: String::new() }
}

/// Compares two runs of a command. It may confirm more objects than before.
fn commands(before: &Command, now: &Command, context: &str) -> Vec<Change> {
    let name = quoted(&now.line);
    if before.is_output_stored != now.is_output_stored && before.exit == now.exit {
        let (sentence, lines) = if now.is_output_stored {
            (format!("the snapshot does not have the output of {name} yet"), changed_lines(&[NOT_STORED], &[]))
        } else {
            (format!("the output of {name} is no longer stored"), changed_lines(&[], &[NOT_STORED]))
        };
        return vec![Change { rank: Rank::Output, sentence, cause: None, lines, context: context.to_owned() }];
    }

    let (old_objects, old) = split_output(before);
    let (new_objects, new) = split_output(now);
    let missing = Vec::from_iter(old_objects.difference(&new_objects).cloned());
    let mut lines = changed_lines(&braces::fold(&missing), &[]);
    let has_found_first = old == ["No resources found"] && new.is_empty() && !new_objects.is_empty();
    if !has_found_first && !output::differs_by_moment(&old, &new) {
        lines.extend(changed_lines(&old, &new));
    }

    let meaning = Meaning::of(&now.line);
    let is_action = matches!(meaning.effect, Effect::Changes | Effect::Cordons);
    let (rank, sentence) = if let Some(sentence) = changed_exit(&now.line, before.exit, now.exit) {
        lines.extend(changed_lines(&[exit(before)], &[exit(now)]));
        // These fail because of the pods that they use.
        let is_cause = is_action && !matches!(meaning.verb.as_str(), "exec" | "run" | "");
        (if is_cause { Rank::Command } else { Rank::FailedWait }, sentence)
    } else if !missing.is_empty() {
        let missing = Reason::names(missing.iter().map(|line| format!("`{line}`")));
        (if is_action { Rank::MissingObject } else { Rank::Output }, format!("{name} no longer prints {missing}"))
    } else if !lines.is_empty() {
        (Rank::Output, format!("{name} printed something else"))
    } else {
        return Vec::new();
    };

    let cause = error_of(new.iter().copied().filter(|line| now.exit != Exit::Code(0) && !old.contains(line)));
    vec![Change { rank, sentence, cause, lines, context: context.to_owned() }]
}

fn exit(command: &Command) -> String {
    match command.exit {
        Exit::Code(code) => format!("exit {code}"),
        Exit::Running => "still running".to_owned(),
    }
}

/// The confirmations of a command, and its other lines.
fn split_output(command: &Command) -> (BTreeSet<String>, Vec<&str>) {
    let confirms = Meaning::of(&command.line).confirms;
    let (confirmations, rest): (Vec<&str>, Vec<&str>) =
        command.output.iter().map(String::as_str).partition(|line| confirms && output::confirmed(line).is_some());
    (confirmations.into_iter().flat_map(braces::unfold).collect(), rest)
}

/// The objects that a snapshot mentions. The namespace of one that is only confirmed is unknown.
fn known_objects(steps: &[Step]) -> BTreeSet<String> {
    let confirmations = steps.iter().flat_map(Step::commands).flat_map(|command| split_output(command).0);
    let facts = steps.iter().flat_map(|step| &step.facts);
    let described = BTreeSet::from_iter(facts.clone().map(object));
    let others =
        confirmations.filter_map(|line| output::confirmed(&line)).filter(|it| !described.contains(it.as_str()));
    let mut known = BTreeSet::from_iter(others.map(|object| in_any_namespace(&object)));

    // A Service that selects the workload of its own name has no line, and no confirmation if that is not stored.
    let lacks_confirmations =
        steps.iter().flat_map(Step::commands).any(|it| it.output.is_empty() && Meaning::of(&it.line).applies());
    for fact in facts {
        known.insert(fact.subject.clone());
        if lacks_confirmations && command_line::is_workload(&fact.subject) {
            known.extend(fact.subject.split_once('/').map(|(_, name)| format!("service/{name}")));
        }
    }
    known
}

fn in_any_namespace(object: &str) -> String {
    format!("{object} (*)")
}

fn object(fact: &Fact) -> &str {
    fact.subject.split(' ').next().unwrap_or_default()
}

fn outcomes(before: Option<&Step>, now: Option<&Step>, known: &BTreeSet<String>) -> Vec<Change> {
    let is_healthy = |fact: &Fact| matches!(fact.severity, Severity::Normal | Severity::Gap);
    let is_known = |fact: &Fact| known.contains(&fact.subject) || known.contains(&in_any_namespace(object(fact)));
    let is_unrelated = |fact: &Fact| fact.may_be_added && is_healthy(fact) && !is_known(fact);

    let mut subjects: BTreeMap<&str, (Vec<&Fact>, Vec<&Fact>)> = BTreeMap::new();
    for fact in before.into_iter().flat_map(|step| &step.facts) {
        subjects.entry(&fact.subject).or_default().0.push(fact);
    }
    for fact in now.into_iter().flat_map(|step| &step.facts).filter(|fact| !is_unrelated(fact)) {
        subjects.entry(&fact.subject).or_default().1.push(fact);
    }

    let action = now.or(before).and_then(main_action);
    subjects.into_values().filter_map(|(old, new)| of_subject(old, new, action)).collect()
}

fn of_subject(mut before: Vec<&Fact>, mut now: Vec<&Fact>, action: Option<&Entry>) -> Option<Change> {
    let displaced = |facts: &[&Fact]| facts.iter().map(|fact| fact.displaced).max().unwrap_or(0);
    // Whether a stopping pod loses requests does not depend on how many stop.
    let is_traffic = now.iter().any(|fact| fact.subject.starts_with("traffic/"));
    let is_alike = displaced(&before) == displaced(&now) || is_traffic && displaced(&before).min(displaced(&now)) > 0;
    if !is_alike && !now.iter().any(|fact| fact.is_outage) {
        before.retain(|fact| outcome::is_obstacle(fact));
        now.retain(|fact| outcome::is_obstacle(fact));
    }

    let when = action.map_or_else(|| "at the start".to_owned(), |action| format!("after {}", quoted(&title(action))));
    let context = action.map(heading).unwrap_or_default();
    let removed = without(&before, &now);
    let added = without(&now, &before);
    let Some(Fact { subject, .. }) = added.first().or(removed.first()) else {
        return compare_times(&before, &now, &when, context);
    };
    let what = match (removed.first(), added.first()) {
        (Some(old), Some(new)) => format!("{}; before: {}", new.text, old.text),
        (None, Some(new)) => format!("{}, unlike before", new.text),
        (old, None) => format!("no longer \"{}\"", old?.text),
    };

    let explained = added.iter().filter(|fact| fact.cause.is_some()).min_by_key(|fact| fact.severity);
    let has_broken_link = added.iter().any(|fact| fact.severity == Severity::LostRequests && fact.is_outage);
    let lines = |facts: &[&Fact]| Vec::from_iter(facts.iter().map(|fact| fact.line()));
    Some(Change {
        rank: Rank::Outcome(added.iter().map(|fact| fact.severity).min().unwrap_or_default(), !has_broken_link),
        sentence: format!("{subject} {when}: {what}"),
        cause: explained.and_then(|fact| fact.cause.clone()).or_else(|| remark(&before, &now)),
        lines: changed_lines(&lines(&removed), &lines(&added)),
        context,
    })
}

/// Compares the times and shares of a subject's lines, whose texts are the same in both runs.
fn compare_times(before: &[&Fact], now: &[&Fact], when: &str, context: String) -> Option<Change> {
    for (old, new) in paired(before, now, |fact| outcome::without_chance(&fact.text)) {
        let Some((old, new)) = old.zip(new) else { continue };
        let Some((stored, times)) = old.times.zip(new.times) else { continue };
        let Some(change) = times.find_change(&stored, [old.displaced, new.displaced]) else { continue };

        let cause = new.cause_of_time.as_ref().or(new.cause.as_ref());
        return Some(Change {
            rank: Rank::Outcome(Severity::Gap, new.service.is_some()),
            sentence: format!("{} {when}: {}", new.subject, change.describe()),
            cause: if change.is_worse() { cause.cloned() } else { None },
            lines: changed_lines(&[old.line()], &[new.line()]),
            context,
        });
    }
    None
}

fn without<'a>(facts: &[&'a Fact], others: &[&Fact]) -> Vec<&'a Fact> {
    let others = BTreeSet::from_iter(others.iter().map(|other| outcome::without_chance(&other.text)));
    facts.iter().copied().filter(|fact| !others.contains(&outcome::without_chance(&fact.text))).collect()
}

/// The settings behind a change that is no trouble in itself, such as a probe that no longer fails.
fn remark(before: &[&Fact], now: &[&Fact]) -> Option<String> {
    let has = |facts: &[&Fact], words: &str| facts.iter().any(|fact| fact.text.contains(words));
    let remarks = now.iter().flat_map(|fact| &fact.remarks).filter(|(words, _)| has(before, words) != has(now, words));
    let mut remarks = Vec::from_iter(remarks.map(|(_, remark)| remark.as_str()));
    remarks.dedup();
    (!remarks.is_empty() && !before.is_empty()).then(|| remarks.join("; "))
}
