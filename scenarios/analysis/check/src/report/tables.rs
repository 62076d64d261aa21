//! The tables of a report.

use std::collections::{BTreeMap, BTreeSet};

use verdict::outcome::range::Range;
use verdict::text::what;
use verdict::{Finding, Subject};
use wavetank_reports::Align;

use super::blocks::Block;
use super::words;
use crate::check::Check;
use crate::entries::Entry;
use crate::plan::Kind;
use crate::survey::Tried;

/// The failures, with the numbers of the workloads that they hit.
pub(super) fn failures(all: &[Tried], maximum: usize) -> Block {
    let numbers = ["Outage", "Blocked", "Degraded"].map(|name| (name, Align::Right));
    let columns = [("Failure", Align::Left)].into_iter().chain(numbers).chain([("Worst", Align::Left)]).collect();
    let row = |tried: &Tried| {
        let counts = tried.counts().map(|count| if count == 0 { "–".to_owned() } else { count.to_string() });
        let otherwise = if tried.verdict.accepted.is_empty() { tried.verdict.word() } else { "accepted" };
        let worst = tried.verdict.findings.first().map_or(otherwise.to_owned(), what);
        [tried.failure.question.clone()].into_iter().chain(counts).chain([worst]).collect()
    };
    Block::Table { columns, rows: all.iter().take(maximum).map(row).collect() }
}

pub(super) fn findings(all: &[&Entry], maximum: usize) -> Block {
    let names = ["Verdict", "Finding", "At the worst", "In", "Where"];
    let width = names.len() - usize::from(all.iter().all(|entry| entry.place.is_none()));
    let row = |entry: &&Entry| {
        let place = entry.place.as_ref().map(|place| format!("`{place}`")).unwrap_or_default();
        let name = format!("`{}`", entry.name);
        [entry.word().to_owned(), name, entry.text.clone(), words::nouns(&entry.kinds), place][..width].to_vec()
    };
    let columns = names[..width].iter().map(|name| (*name, Align::Left)).collect();
    Block::Table { columns, rows: all.iter().take(maximum).map(row).collect() }
}

/// Each workload with its worst finding in each kind of failure.
pub(super) fn workloads(check: &Check) -> Block {
    let mut worst = BTreeMap::<(&Subject, Kind), &Finding>::new();
    for tried in check.survey.all() {
        for finding in tried.findings().map(|one| &one.worst) {
            let known = worst.entry((&finding.who, tried.failure.kind)).or_insert(finding);
            let counts = |one: &Finding| one.accepted.is_none() && one.is_serious();
            if counts(known).cmp(&counts(finding)).then(finding.by_harm(known)).is_lt() {
                *known = finding;
            }
        }
    }

    let unjudged = BTreeSet::from_iter(check.coverage.not_judged.iter().map(|one| &one.who));
    let cell = |who: &Subject, kind: Kind| match worst.get(&(who, kind)) {
        Some(finding) => verdict(finding),
        None if unjudged.contains(who) => "not judged".to_owned(),
        // The later trials look for one weak point each, and only workloads are hit by failures.
        None if kind > Kind::Rollout || !check.workloads.contains(who) => "–".to_owned(),
        None if kind == Kind::Rollout && !check.rolled_out.contains(who) => "not tried".to_owned(),
        None if check.survey.unanswered.iter().any(|one| one.kind == kind) => "not judged".to_owned(),
        None if matches!(kind, Kind::Node | Kind::Drain) && check.survey.plan.only_on_alike.contains(who) => {
            "not tried".to_owned()
        }
        None => "safe".to_owned(),
    };

    let is_tried = |kind: &Kind| check.survey.all().any(|tried| tried.failure.kind == *kind);
    let is_shown = |kind: &Kind| is_tried(kind) && (*kind <= Kind::Rollout || worst.keys().any(|(_, own)| own == kind));
    let kinds = Vec::from_iter(words::every_kind().filter(is_shown));
    let row = |who: &Subject| [who.to_string()].into_iter().chain(kinds.iter().map(|kind| cell(who, *kind))).collect();
    let mut seen = BTreeSet::new();
    let all = check.findings.iter().map(|entry| &entry.who).chain(&check.workloads).filter(|who| seen.insert(*who));
    let names = ["Workload"].into_iter().chain(kinds.iter().copied().map(heading));
    Block::Table { columns: names.map(|name| (name, Align::Left)).collect(), rows: all.map(row).collect() }
}

fn heading(kind: Kind) -> &'static str {
    match kind {
        Kind::Change => "The change",
        Kind::Rollout => "Rollout",
        Kind::MassDrain => "Mass drain",
        Kind::Crowding => "Crowding",
        Kind::References => "References",
        Kind::Zone => "Lost zone",
        Kind::Node => "Lost node",
        Kind::Drain => "Drain",
        Kind::Upgrade => "Upgrade",
    }
}

/// `outage, 5m2s`
fn verdict(finding: &Finding) -> String {
    let word = if finding.accepted.is_some() { "accepted" } else { finding.level.name() };
    if finding.seconds == 0.0 {
        word.to_owned()
    } else if finding.until_end {
        format!("{word}, lasts")
    } else {
        format!("{word}, {}", Range(finding.seconds, finding.seconds).duration())
    }
}
