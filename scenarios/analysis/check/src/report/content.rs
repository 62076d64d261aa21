//! What a report says, and in which order: in a terminal, in a comment, and on a page.

use std::collections::BTreeSet;

use simulation::number::counted;
use verdict::NoteKind;
use verdict::text::{names, what};

use super::blocks::{Block, Item};
use super::{items, tables, words};
use crate::check::Check;
use crate::entries::{Entry, Status};
use crate::notes::NoteEntry;
use crate::review::Review;

const ADDED: &str = "Weak points of added workloads, which pass the gate";
const EXISTING: &str = "Not due to this change";
const FAILURES: &str = "Failures by harm, with the workloads that they hit";
/// Maximum number of findings that a comment shows at once, and of entries in one of its folds.
const OPEN_ROWS: usize = 6;
const FOLDED_ROWS: usize = 30;
const ALL: usize = usize::MAX;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Length {
    /// The worst of each list.
    Screen,
    Whole,
}

impl Length {
    /// The number of entries of a list of which a screen has `short`.
    fn maximum(self, short: usize) -> usize {
        if self == Length::Screen { short } else { ALL }
    }
}

pub(super) fn terminal(review: &Review, check: &Check, length: Length) -> Vec<Block> {
    let mut blocks = opening(review, check);
    if let Some(change) = &check.change {
        blocks.extend(section("Worse", finding_items(check, Status::Open, length.maximum(5))));
        blocks.extend(section(ADDED, finding_items(check, Status::Added, length.maximum(2))));
        blocks.extend(section("Better", listed(change.better.iter().map(items::improvement), length.maximum(5))));
    } else {
        let causes = check.causes.iter().map(|cause| items::cause(cause, check, length.maximum(2)));
        blocks.extend(section("Causes", listed(causes, length.maximum(6))));
    }
    blocks.extend(gaps(review, check, length.maximum(5)));

    if length == Length::Whole {
        blocks.extend(section(EXISTING, finding_items(check, Status::Existing, ALL)));
        blocks.extend(section("Accepted", list(accepted(check), ALL)));
    }
    if check.change.is_none() || length == Length::Whole {
        blocks.extend(section(FAILURES, failures(check, length.maximum(5))));
    }
    blocks.extend(section("Assumed", list(assumed(check), length.maximum(FOLDED_ROWS))));
    blocks
}

/// The worst environment is shown, and the others are folded.
pub(super) fn comment(review: &Review) -> Vec<Block> {
    let mut blocks = comment_on(review, &review.worst);
    let others = &review.other_environments;
    let headlines = others.iter().map(|check| words::headline(review, check)).collect();
    blocks.extend(section("Other environments", list(headlines, 3)));

    let details = others.iter().flat_map(|check| comment_on(review, check)).map(|block| match block {
        Block::Headline(text) => Block::Text(text),
        other => other,
    });
    blocks.extend(fold("Their reports", others.len(), details.collect()));
    blocks
}

fn comment_on(review: &Review, check: &Check) -> Vec<Block> {
    let table = |title: &str, status: Status| {
        let entries = Vec::from_iter(check.judged(status));
        fold(title, entries.len(), finding_table(&entries, FOLDED_ROWS))
    };
    let lines = |title: &str, lines: Vec<String>| fold(title, lines.len(), list(lines, FOLDED_ROWS));

    let mut blocks = opening(review, check);
    blocks.splice(1..1, finding_table(&Vec::from_iter(check.judged(Status::Open)), OPEN_ROWS));
    blocks.extend(gaps(review, check, 3));
    blocks.extend(table(ADDED, Status::Added));

    let wanted = check.judged(Status::Open).chain(check.judged(Status::Added));
    let remedies = Vec::from_iter(wanted.filter_map(items::remedy));
    blocks.extend(fold("Remedies", remedies.len(), listed(remedies.into_iter(), FOLDED_ROWS)));
    blocks.extend(match &check.change {
        Some(it) => fold("Better", it.better.len(), listed(it.better.iter().map(items::improvement), FOLDED_ROWS)),
        None => fold(FAILURES, check.survey.failures.len(), failures(check, FOLDED_ROWS)),
    });
    blocks.extend(table(EXISTING, Status::Existing));
    blocks.extend(lines("Accepted", accepted(check)));
    blocks.extend(lines("Assumed", assumed(check)));
    blocks
}

/// `timeline` and `ranking` are SVGs.
pub(super) fn page(review: &Review, check: &Check, timeline: Option<String>, ranking: String) -> Vec<Block> {
    let lines = |title: &str, lines: Vec<String>| fold(title, lines.len(), list(lines, ALL));
    let open = finding_items(check, Status::Open, ALL);
    let (worse, findings) = if check.change.is_some() { (open, Vec::new()) } else { (Vec::new(), open) };

    let mut blocks = opening(review, check);
    blocks.extend(section("Worse", worse));
    blocks.extend(section(ADDED, finding_items(check, Status::Added, ALL)));
    blocks
        .extend(section("Better", listed(check.change.iter().flat_map(|it| &it.better).map(items::improvement), ALL)));
    blocks.extend(gaps(review, check, ALL));
    blocks.extend(section("Workloads, with the worst of each kind of failure", vec![tables::workloads(check)]));
    blocks.extend(section("The worst finding over time", timeline.into_iter().map(Block::Chart).collect()));
    blocks.extend(section("Findings", findings));

    let mut ranked = failures(check, ALL);
    if !ranked.is_empty() {
        ranked.insert(0, Block::Chart(ranking));
    }
    blocks.extend(fold(FAILURES, check.survey.failures.len(), ranked));
    blocks.extend(fold(EXISTING, check.judged(Status::Existing).count(), finding_items(check, Status::Existing, ALL)));
    blocks.extend(lines("Accepted", accepted(check)));
    blocks.extend(lines("Assumed", assumed(check)));
    blocks
}

fn opening(review: &Review, check: &Check) -> Vec<Block> {
    let mut blocks = vec![Block::Headline(words::headline(review, check)), Block::Text(words::tried(review, check))];
    blocks.extend(list(words::overview(check), ALL));
    blocks
}

/// What a reviewer must see even if the gate passes.
fn gaps(review: &Review, check: &Check, maximum: usize) -> Vec<Block> {
    let unanswered = check.survey.unanswered.iter().map(|one| format!("{}: {}", one.question, one.error));
    let unjudged = check.findings.iter().filter(|entry| entry.level.is_none() && entry.accepted.is_none());
    let unjudged = unjudged.map(|entry| [vec![placed(entry)], entry.advice.clone()].concat().join("; "));
    let excused = check.change.iter().flat_map(|change| &change.accepted).map(|one| {
        format!(
            "{}: {}: {}",
            one.question,
            what(&one.finding),
            one.finding.worst.accepted.as_deref().unwrap_or_default()
        )
    });

    // These are about all environments, and are shown with the first.
    let once = |lines: Vec<String>| if std::ptr::eq(check, &review.worst) { lines } else { Vec::new() };
    let unused = review.unused_exceptions.iter().map(ToString::to_string);

    let notes = |kind| check.notes.iter().filter(|it| it.note.kind == kind).map(NoteEntry::describe).collect();

    let sections = [
        ("Without an answer", unanswered.collect()),
        ("Not judged", unjudged.collect()),
        ("Protections that this change removes or weakens", notes(NoteKind::Protection)),
        ("Not simulated", notes(NoteKind::NotSimulated)),
        ("Exceptions that this change adds", once(review.added_exceptions.clone())),
        ("Harm of this change that is accepted", excused.collect()),
        ("Exceptions that match nothing in these failures", once(unused.collect())),
        ("Warnings", short_of_pods(check).into_iter().chain(check.warnings.iter().cloned()).collect()),
    ];
    // No part of a change that is not judged may be left to "and 3 more".
    let of_change = check.coverage.not_judged.iter().filter(|one| one.is_changed).count().min(FOLDED_ROWS);
    sections.into_iter().flat_map(|(heading, lines)| section(heading, list(lines, maximum.max(of_change)))).collect()
}

fn short_of_pods(check: &Check) -> Option<String> {
    let is_listed = |entry: &&Entry| entry.level.is_none() || check.change.is_some() && entry.status == Status::Open;
    let listed = BTreeSet::from_iter(check.findings.iter().filter(is_listed).map(|entry| &entry.who));
    let verdict = &check.survey.failures.first()?.verdict;
    let short = names(verdict.short_before.iter().filter(|who| !listed.contains(who)));
    let why = verdict.short_reasons.iter().find(|(who, _)| !listed.contains(who));
    let why = why.map(|(who, reason)| format!("; {who}: {}", reason.brief())).unwrap_or_default();
    (!short.is_empty()).then(|| format!("{short} lacked pods already{why}"))
}

fn accepted(check: &Check) -> Vec<String> {
    let line = |entry: &Entry| Some(format!("{} [{}]: {}", placed(entry), entry.name, entry.accepted.as_ref()?));
    check.findings.iter().filter_map(line).collect()
}

fn assumed(check: &Check) -> Vec<String> {
    let moved = names(BTreeSet::from_iter(check.change.iter().flat_map(|it| &it.by_chance).map(|one| &one.who)));
    let moved = (!moved.is_empty())
        .then(|| format!("new findings of {moved} do not count: the change weakens no rule that places their pods"));
    let own = check.assumed.iter().filter(|line| Some(*line) != check.derived.as_ref()).cloned();
    moved.into_iter().chain(own).chain(check.assumptions.lines()).collect()
}

fn placed(entry: &Entry) -> String {
    entry.place.as_ref().map_or_else(|| entry.text.clone(), |place| format!("{place}: {}", entry.text))
}

/// Nothing if no workload ran: every row would say "safe".
fn failures(check: &Check, maximum: usize) -> Vec<Block> {
    let all = &check.survey.failures;
    let blocks = [tables::failures(all, maximum)].into_iter().chain(rest(all.len(), maximum));
    blocks.filter(|_| check.coverage.judged > 0).collect()
}

fn finding_table(entries: &[&Entry], maximum: usize) -> Vec<Block> {
    let table = (!entries.is_empty()).then(|| tables::findings(entries, maximum));
    table.into_iter().chain(rest(entries.len(), maximum)).collect()
}

fn finding_items(check: &Check, status: Status, maximum: usize) -> Vec<Block> {
    listed(check.judged(status).map(|entry| items::finding(entry, check)), maximum)
}

fn listed(items: impl Iterator<Item = Item>, maximum: usize) -> Vec<Block> {
    let items = Vec::from_iter(items);
    let more = rest(items.len(), maximum);
    items.into_iter().take(maximum).map(Block::Item).chain(more).collect()
}

fn list(mut lines: Vec<String>, maximum: usize) -> Vec<Block> {
    if lines.len() > maximum {
        let more = lines.drain(maximum..).count();
        lines.push(format!("and {}, in check.txt and check.html", counted(more, "more line")));
    }
    if lines.is_empty() { Vec::new() } else { vec![Block::List(lines)] }
}

fn rest(all: usize, shown: usize) -> Option<Block> {
    (all > shown).then(|| Block::Text(format!("--details and check.html list {} more.", all - shown)))
}

/// Nothing if there is no content.
fn section(heading: &'static str, content: Vec<Block>) -> impl Iterator<Item = Block> {
    (!content.is_empty()).then_some(Block::Heading(heading)).into_iter().chain(content)
}

fn fold(title: &str, count: usize, content: Vec<Block>) -> Option<Block> {
    (!content.is_empty()).then(|| Block::Fold(format!("{title} ({count})"), content))
}
