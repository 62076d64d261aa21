//! What a change makes worse or better.
//!
//! A rollout moves pods to other nodes, so failures are not compared one by one. For each workload and each kind of
//! failure, its worst serious finding before the change is compared with that after it.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use simulation::outcome::verdict::seeds::{Recurring, Verdicts};
use simulation::outcome::verdict::{Finding, Level, Subject};
use wavetank_engine::kernel::sort::SharedSort;

use crate::causes::cause;
use crate::plan::Kind;
use crate::survey::Survey;

#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Comparison {
    /// The verdict on making the change, without the workloads that it deletes.
    pub verdict: Verdicts,
    /// Workloads that it deletes.
    pub deleted: Vec<Subject>,
    /// The most harmful first.
    pub worse: Vec<Difference>,
    pub better: Vec<Difference>,
    /// The failures without the change.
    #[serde(skip)]
    pub before: Survey,
}

/// A workload that fares differently in some kinds of failures.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Difference {
    pub who: Subject,
    /// Whether the change creates it.
    pub is_new: bool,
    #[serde(skip)]
    pub is_worse: bool,
    pub kinds: Vec<Kind>,
    /// `None`: no serious finding.
    pub before: Option<Level>,
    pub after: Option<Level>,
    /// Of the worse of the two: its cause, its question and its finding.
    pub cause: String,
    pub question: String,
    pub finding: Recurring,
}

/// Times are not compared, as they differ by chance. But an outage that does not end is worse than one that does.
fn harm(finding: &Finding) -> (Level, bool) {
    (finding.level, finding.level == Level::Outage && finding.until_end)
}

/// The worst finding that `counts`, of each workload in each kind of failure, with its question.
fn worst(survey: &Survey, counts: fn(&Finding) -> bool) -> BTreeMap<(&Subject, Kind), (&str, &Recurring)> {
    let mut all = BTreeMap::new();
    for tried in &survey.failures {
        for one in tried.verdict.findings.iter().filter(|one| counts(&one.worst)) {
            let known = all.entry((&one.worst.who, tried.failure.kind)).or_insert((&*tried.failure.question, one));
            if one.worst.by_harm(&known.1.worst).is_lt() {
                *known = (&tried.failure.question, one);
            }
        }
    }
    all
}

impl Comparison {
    /// `verdict` is that on the change itself, `existing` are the workloads before it, and `deleted` those that it
    /// removes.
    pub fn of(
        before: Survey,
        after: &Survey,
        verdict: Verdicts,
        existing: &BTreeSet<Subject>,
        deleted: Vec<Subject>,
    ) -> Self {
        let [old, new] = [&before, after].map(|survey| worst(survey, Finding::is_serious));
        let [old_blocks, new_blocks] = [&before, after].map(|survey| worst(survey, |it| it.level == Level::Blocked));
        let is_gone: BTreeSet<&Subject> = deleted.iter().collect();
        let mut all: Vec<Difference> = Vec::new();
        for key in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
            let (who, kind) = *key;
            let [was, is] = [&old, &new].map(|side| side.get(key).map(|(_, one)| harm(&one.worst)));
            // A drain that hangs is no relief from a short outage.
            let block = new_blocks.get(key).filter(|_| is <= was && !old_blocks.contains_key(key));
            let shown = block.or(if is > was { new.get(key) } else { old.get(key).filter(|_| is < was) });
            let Some((question, finding)) = shown.filter(|_| !is_gone.contains(who)) else { continue };
            let one = Difference {
                who: who.clone(),
                is_new: !who.namespace.is_empty() && !existing.contains(who),
                is_worse: is > was || block.is_some(),
                kinds: vec![kind],
                before: was.map(|(level, _)| level),
                after: block.map(|_| Level::Blocked).or(is.map(|(level, _)| level)),
                cause: cause(&finding.worst, kind),
                question: (*question).to_owned(),
                finding: (*finding).clone(),
            };
            let essence = |it: &Difference| (it.is_worse, it.before, it.after, it.cause.clone());
            let mut own = all.iter_mut().rev().take_while(|known| known.who == *who);
            match own.find(|known| essence(known) == essence(&one)) {
                Some(known) => {
                    known.kinds.push(kind);
                    if one.finding.worst.by_harm(&known.finding.worst).is_lt() {
                        (known.question, known.finding) = (one.question, one.finding);
                    }
                }
                None => all.push(one),
            }
        }
        all.shared_sort_by(|a, b| a.finding.worst.by_harm(&b.finding.worst));
        let (worse, better) = all.into_iter().partition(|one| one.is_worse);
        Comparison { verdict, deleted, worse, better, before }
    }

    /// The worst verdict that is due to the change. A rollout that takes pods away for a while is none.
    pub fn level(&self) -> Level {
        let own = self.verdict.findings.iter().map(|one| &one.worst).filter(|finding| finding.is_serious());
        own.map(|finding| finding.level).chain(self.worse.iter().filter_map(|one| one.after)).max().unwrap_or_default()
    }
}
