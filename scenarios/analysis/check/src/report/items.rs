//! A finding, a cause or an improvement as an item of a report.

use std::collections::{BTreeMap, BTreeSet};

use verdict::Level;
use verdict::text::{brief, names, what};

use super::blocks::Item;
use super::words;
use crate::causes::Cause;
use crate::check::Check;
use crate::comparison::Difference;
use crate::entries::{Entry, Status};

pub(super) fn finding(entry: &Entry, check: &Check) -> Item {
    let mut differences = check.change.iter().flat_map(|change| change.worse.iter().chain(&change.added));
    let difference = differences.find(|one| one.who == entry.who && one.finding.worst.name.as_str() == entry.name);
    let was = difference.map(|one| format!(", {}", was(one))).unwrap_or_default();
    let place = entry.place.as_ref().map(|place| format!("{place}: ")).unwrap_or_default();
    let question = entry.run.map(|(rank, _)| format!("{}: ", check.survey.at(rank).failure.question));

    let mut lines = vec![
        format!("{place}{} [{}]", entry.meaning, entry.name),
        format!("{}{}", question.unwrap_or_default(), entry.text),
    ];
    lines.extend(entry.advice.iter().map(|advice| format!("advice, not tried: {advice}")));
    let title = format!("{}{was}: {}", entry.who, words::nouns(&entry.kinds));
    Item { level: entry.word(), title, lines, fixes: entry.remedy.clone() }
}

/// Only what can be done about a finding; `None` if nothing is known.
pub(super) fn remedy(entry: &Entry) -> Option<Item> {
    let lines = Vec::from_iter(entry.advice.iter().map(|advice| format!("advice, not tried: {advice}")));
    let has_any = !lines.is_empty() || !entry.remedy.is_empty();
    has_any.then(|| Item { level: entry.name, title: entry.who.to_string(), lines, fixes: entry.remedy.clone() })
}

pub(super) fn improvement(one: &Difference) -> Item {
    Item {
        level: level_name(one.after),
        title: format!("{}, {}: {}", one.who, was(one), words::nouns(&one.kinds)),
        lines: vec![format!("before, {}; {}: {}", one.cause, one.question, what(&one.finding))],
        fixes: Vec::new(),
    }
}

/// A cause, with the places and remedies of up to `maximum` of its workloads.
pub(super) fn cause(cause: &Cause, check: &Check, maximum: usize) -> Item {
    let (question, worst) = &cause.worst;
    // What ends an outage is not its cause.
    let why = worst.worst.deciding_reason().filter(|_| worst.worst.until_end || cause.level < Level::Outage);
    let why = why.map(|reason| format!(": {}", brief(reason))).unwrap_or_default();
    let failures = words::kinds(cause.hits.keys().map(|rank| check.survey.at(*rank)));
    let mut lines =
        vec![format!("in {failures} [{}]", cause.name.as_str()), format!("worst: {question}: {}{why}", what(worst))];

    let workloads = BTreeSet::from_iter(&cause.workloads);
    let is_own = |entry: &&Entry| entry.name == cause.name.as_str() && workloads.contains(&entry.who);
    let entries = || check.judged(Status::Open).filter(is_own);
    let title = format!("{}: {}", cause.cause, names(&cause.workloads));
    lines.extend(entries().take(maximum).filter_map(|entry| match &entry.place {
        Some(place) => Some(format!("{place}: {}", entry.who)),
        None => (!title.contains(&entry.who.to_string())).then(|| format!("also {}", entry.who)),
    }));
    lines.extend(about_remedies(cause, maximum));

    let mut seen = BTreeSet::new();
    let fixes = entries().filter(|entry| !entry.remedy.is_empty()).take(maximum).flat_map(|entry| &entry.remedy);
    let fixes = fixes.filter(|fix| seen.insert(&fix.description)).cloned().collect();
    Item { level: cause.level.name(), title, lines, fixes }
}

fn about_remedies(cause: &Cause, maximum: usize) -> Vec<String> {
    let found = || cause.remedies.iter().map(|tried| &tried.found);
    let mut lines = Vec::new();

    let only_freed = found().filter(|found| found.best().is_none()).flat_map(|found| &found.worked);
    let only_freed = names(only_freed.flat_map(|remedy| &remedy.helps));
    if !only_freed.is_empty() {
        lines.push(format!("maxUnavailable: 1 lets the drain finish, but does no good to {only_freed}"));
    }
    let unhelped = names(found().flat_map(|found| found.unhelped()));
    if !unhelped.is_empty() {
        lines.push(format!("no usual remedy helps {unhelped}"));
    }

    let mut advised = BTreeMap::<&str, BTreeSet<_>>::new();
    for advice in found().flat_map(|found| &found.advice) {
        advised.entry(&advice.text).or_default().extend(&advice.who);
    }
    lines.extend(advised.iter().take(maximum).map(|(text, who)| format!("advice, not tried: {}: {text}", names(who))));

    let best = || cause.remedies.iter().filter_map(|tried| Some((&tried.question, tried.found.best()?)));
    let helped: BTreeSet<_> = best().flat_map(|(_, remedy)| &remedy.helps).collect();
    if helped.is_empty() {
        return lines;
    }
    let mut parts = vec!["remedy".to_owned()];
    if helped.len() < cause.workloads.len() {
        parts.push(format!(" for {} of the {}", helped.len(), cause.workloads.len()));
    }
    parts.push(format!(", tried with {}", names(best().map(|(question, _)| question))));
    if cause.remedies.iter().any(|tried| tried.with_other_remedies) {
        parts.push(", together with those of other causes".to_owned());
    }
    let left = best().flat_map(|(_, remedy)| &remedy.verdict.findings);
    let left = left.filter(|one| one.worst.is_serious() && helped.contains(&one.worst.who));
    parts.extend(left.min_by(|a, b| a.worst.by_harm(&b.worst)).map(|one| format!("; then {}", what(one))));
    if helped.len() > maximum {
        parts.push(format!("; remedy.yaml has {} more", helped.len() - maximum));
    }
    lines.push(format!("{}:", parts.concat()));
    lines
}

fn was(one: &Difference) -> String {
    if one.is_new { "new".to_owned() } else { format!("was {}", level_name(one.before)) }
}

/// Any workload lacks pods while they are replaced.
fn level_name(level: Option<Level>) -> &'static str {
    level.map_or("fine", Level::name)
}
