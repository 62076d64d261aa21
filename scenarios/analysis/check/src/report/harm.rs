//! A finding as users would notice it: which requests fail, in which failure, and for how long.

use std::collections::BTreeMap;

use verdict::outcome::range::Range;
use verdict::text::what;
use verdict::{Effect, Exposure, Finding, Level, Subject};

use super::blocks::{Cell, Shade};
use crate::entries::Entry;
use crate::plan::Kind;
use crate::survey::Survey;

/// The worst finding of each object in each kind of failure. One that counts is worse than any that is accepted.
pub(super) struct Worst<'a>(BTreeMap<(&'a Subject, Kind), &'a Finding>);

impl<'a> Worst<'a> {
    pub fn of(survey: &'a Survey) -> Self {
        let mut worst = BTreeMap::new();
        for tried in survey.all() {
            for finding in tried.findings().map(|one| &one.worst) {
                let known: &mut &Finding = worst.entry((&finding.who, tried.failure.kind)).or_insert(finding);
                let counts = |one: &Finding| one.accepted.is_none() && one.is_serious();
                if counts(known).cmp(&counts(finding)).then(finding.by_harm(known)).is_lt() {
                    *known = finding;
                }
            }
        }
        Worst(worst)
    }

    /// `None` if the object only lacks pods while they are replaced.
    pub fn find(&self, who: &Subject, kind: Kind) -> Option<&'a Finding> {
        self.0.get(&(who, kind)).copied().filter(|finding| finding.is_serious())
    }

    pub fn to_cell(&self, who: &Subject, kind: Kind) -> Cell {
        self.find(who, kind).map_or_else(|| Cell::shaded("fine", Shade::Fine), to_cell)
    }
}

/// `down 5m2s`, `errors 2s`, `blocked`
fn to_cell(finding: &Finding) -> Cell {
    let word = match finding.effect {
        _ if finding.accepted.is_some() => return Cell::shaded("accepted", Shade::Fine),
        Effect::Down | Effect::Unreachable { .. } => "down",
        Effect::LosesRequests { .. } => "errors",
        Effect::Fewer { .. } | Effect::Missing { .. } => return Cell::shaded("too few pods", Shade::Blocked),
        _ => return Cell::shaded(finding.level.name(), Shade::Blocked),
    };
    let shade = match finding.seconds {
        _ if finding.until_end => return Cell::shaded(&format!("{word} for good"), Shade::Longer),
        ..10.0 => Shade::UnderTenSeconds,
        ..60.0 => Shade::UnderOneMinute,
        ..300.0 => Shade::UnderFiveMinutes,
        _ => Shade::Longer,
    };
    Cell::shaded(&format!("{word} {}", describe_duration(finding)), shade)
}

fn describe_duration(finding: &Finding) -> String {
    Range(finding.seconds, finding.seconds).duration()
}

/// What clients know an object by: its hosts, or else its Services, or else its own name.
pub(super) fn name_address(entry: &Entry) -> String {
    let audience = &entry.audience;
    match audience.exposure {
        Exposure::Public if !audience.entrances.is_empty() => name_entrances(entry),
        Exposure::Controller | Exposure::Background => entry.who.to_string(),
        // A StatefulSet often has a headless Service too, with a longer name.
        _ => audience.services.iter().min_by_key(|service| service.name.len()).unwrap_or(&entry.who).to_string(),
    }
}

/// The shortest is usually the one that users type: `example.com and 2 more`.
fn name_entrances(entry: &Entry) -> String {
    let all = &entry.audience.entrances;
    let shortest = all.iter().min_by_key(|name| name.len()).expect("the caller has seen an entrance");
    if all.len() == 1 { shortest.clone() } else { format!("{shortest} and {} more", all.len() - 1) }
}

/// `behind shop.example.com`, for what is not public itself.
pub(super) fn name_callers(entry: &Entry) -> Option<String> {
    let audience = &entry.audience;
    let is_called = audience.exposure == Exposure::CalledByPublic && !audience.entrances.is_empty();
    is_called.then(|| format!("behind {}", name_entrances(entry)))
}

/// `requests to shop.example.com fail for 5m2s when a zone is lost`; `None` if the finding is not about requests.
pub(super) fn describe_lost_requests(entry: &Entry) -> Option<String> {
    let (finding, kind) = entry.worst.as_ref()?;
    let has_clients = !entry.audience.entrances.is_empty() || !entry.audience.services.is_empty();
    let share = match finding.effect {
        _ if !has_clients || entry.audience.exposure > Exposure::Internal => return None,
        Effect::Down => "requests",
        Effect::LosesRequests { .. } => "some requests",
        _ => return None,
    };
    let callers = name_callers(entry).map(|callers| format!(", {callers},")).unwrap_or_default();
    let time = match finding.until_end {
        true => "and do not recover".to_owned(),
        false => format!("for {}", describe_duration(finding)),
    };
    Some(format!("{share} to {}{callers} fail {time} {}", name_address(entry), name_occasion(*kind)))
}

/// The same for any finding.
pub(super) fn describe_harm(entry: &Entry, survey: &Survey) -> String {
    let of_pods = || {
        let ((finding, kind), (rank, _)) = entry.worst.as_ref().zip(entry.run)?;
        let own = survey.at(rank).findings().find(|one| one.worst == *finding)?;
        let is_constant = finding.level == Level::Degraded && *kind == Kind::References;
        Some(if is_constant { what(own) } else { format!("{} {}", what(own), name_occasion(*kind)) })
    };
    describe_lost_requests(entry).or_else(of_pods).unwrap_or_else(|| entry.text.clone())
}

fn name_occasion(kind: Kind) -> &'static str {
    match kind {
        Kind::Zone => "when a zone is lost",
        Kind::Node => "when a node is lost",
        Kind::Drain => "when a node is drained",
        Kind::Upgrade => "when the nodes are upgraded",
        Kind::Change => "when the change is made",
        Kind::Rollout => "in each rollout",
        Kind::MassDrain => "when all nodes drain at once",
        Kind::Crowding => "if all its pods land on one node, and that node is lost",
        Kind::References => "with the manifests as they are",
    }
}
