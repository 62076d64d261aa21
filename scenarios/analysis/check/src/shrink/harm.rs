//! Sorts the findings of a smaller pool by what they mean for its size. [`Side`] decides which of them are new.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use verdict::coverage::Coverage;
use verdict::seeds::{Recurring, Verdicts};
use verdict::{Effect, Finding, Level, Subject, Verdict};
use wavetank_engine::kernel::sort::SharedSort;
use what_if::error::AnswerError;

use super::pool::Pool;
use super::rivals::find_rival;
use crate::plan::Kind;
use crate::races::{Repeats, may_be_race};
use crate::severity::repeats;
use crate::side::{Found, Side};
use crate::survey::competes_for_room;

/// What was done to the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", content = "name", rename_all = "kebab-case")]
pub(super) enum Failure {
    Removal,
    Drain(String),
    Node(String),
    Zone(String),
    Upgrade,
}

/// A finding, and the failure that has caused it.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Harm {
    pub failure: Failure,
    pub finding: Recurring,
    /// Another workload that competes for the same room, and that would be down if it lost the race.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rival: Option<Subject>,
}

/// The harms at one size, by what they mean for it.
#[derive(Default)]
pub(super) struct Harms {
    pub ruling_out: Vec<Harm>,
    pub during_removal: Vec<Harm>,
    pub new_shortages: Vec<Harm>,
    pub as_today: Vec<Harm>,
    pub accepted: Vec<Harm>,
    pub coverage: Coverage,
}

impl Harm {
    fn of(found: Found<'_>) -> Self {
        let asked = &found.tried.asked;
        let failure = match found.tried.failure.kind {
            Kind::Drain => Failure::Drain(asked.nodes[0].clone()),
            Kind::Node => Failure::Node(asked.nodes[0].clone()),
            Kind::Zone => Failure::Zone(asked.zones[0].clone()),
            _ => Failure::Upgrade,
        };
        Harm { failure, finding: found.recurring.clone(), rival: None }
    }

    /// The workload that is harmed. In a race this is the rival, because the finding only shows that room is short.
    pub fn name_subject(&self) -> &Subject {
        self.rival.as_ref().unwrap_or(&self.finding.worst.who)
    }
}

impl Harms {
    /// `idle` is the verdict on the cluster that is left alone.
    pub fn of_removal(verdict: Verdicts, idle: &Verdict) -> Self {
        let mut harms = Harms { coverage: verdict.coverage, ..Harms::default() };
        for recurring in verdict.findings.into_iter().chain(verdict.accepted) {
            let finding = &recurring.worst;
            let mut known = idle.findings.iter().chain(&idle.accepted).filter(|one| one.who == finding.who);
            if known.any(|one| repeats(one, finding) || !finding.is_serious() && one.effect == finding.effect) {
                continue;
            }

            // A node that is not drained stays, and a pod without a node does not run, whatever the team accepts.
            let is_stuck =
                matches!(finding.effect, Effect::NotEvicted { .. }) || finding.until_end && finding.lacks_node();
            let may_have_copy = matches!(finding.effect, Effect::DataLost { may_have_copy: true, .. });
            let is_lasting = finding.until_end && !finding.loses_requests() && !may_have_copy;
            let list = if is_stuck || is_lasting && finding.accepted.is_none() {
                &mut harms.ruling_out
            } else if is_lasting {
                &mut harms.accepted
            } else if (finding.level == Level::Outage || may_have_copy) && finding.accepted.is_none() {
                &mut harms.during_removal
            } else {
                continue;
            };
            list.push(Harm { failure: Failure::Removal, finding: recurring, rival: None });
        }
        harms
    }

    /// Adds what the single failures do to the `smaller` cluster.
    pub fn add_of_failures(&mut self, today: &Side<'_>, smaller: &Side<'_>) -> Result<(), AnswerError> {
        let mut old = Repeats::new(today);
        let mut new = Repeats::new(smaller);
        for found in smaller.list_serious().filter(|found| needs_comparison(found.finding())) {
            let finding = found.finding();
            let who = &finding.who;
            let is_accepted = finding.accepted.is_some();
            let is_outage = finding.level == Level::Outage;
            let is_known = today.shows(who, found, smaller) || today.find_replaced(who, found, smaller).is_some();
            let is_new_shortage = waits_for_node(finding) && !waits_today(found, today);

            // For example, a workload that moves to another node today is worse off if it now has to wait for the lost
            // node.
            let list = if finding.level >= Level::Blocked && !is_known || is_outage && is_new_shortage {
                // Room is what a smaller pool takes away, so a lack of it counts even if only some seeds show it.
                let is_certain = finding.until_end || finding.lacks_node() || competes_for_room(finding);
                if !is_certain && may_be_race(found, today) && new.is_chance(found, &mut old, who)? {
                    continue;
                }
                if is_accepted { &mut self.accepted } else { &mut self.ruling_out }
            } else if is_new_shortage && !is_accepted {
                &mut self.new_shortages
            } else if is_outage && !is_accepted {
                &mut self.as_today
            } else {
                continue;
            };
            list.push(Harm::of(found));
        }
        Ok(())
    }

    /// Rules out a size at which a race decides whether a workload gets room. This holds even if today's pool is short
    /// of room too, because each removed node makes the odds worse.
    pub fn add_races(&mut self, today: &Side<'_>, smaller: &Side<'_>, pool: &Pool) {
        let session = smaller.fork.session();
        let pods = BTreeMap::from_iter(session.followed_pods());
        for found in smaller.list_serious() {
            let is_of_other_pool = !pool.workloads.contains(&found.finding().who) && waits_today(found, today);
            if !is_of_other_pool && let Some(rival) = find_rival(found, smaller, &pods) {
                self.ruling_out.push(Harm { rival: Some(rival), ..Harm::of(found) });
            }
        }
    }

    /// Adds the harms of another seed.
    pub fn add(&mut self, other: Harms) {
        self.ruling_out.extend(other.ruling_out);
        self.during_removal.extend(other.during_removal);
        self.new_shortages.extend(other.new_shortages);
        self.as_today.extend(other.as_today);
        self.accepted.extend(other.accepted);
        self.coverage.add(&other.coverage);
    }
}

/// Whether this finding of a single failure may rule a size out, or the answer may mention it.
pub(super) fn needs_comparison(finding: &Finding) -> bool {
    finding.level >= Level::Blocked || finding.lacks_node() && !finding.has_gap()
}

/// If the last zone is lost, Kubernetes evicts no pod. The workload then waits although no pod lacks a node.
fn waits_for_node(finding: &Finding) -> bool {
    finding.lacks_node() || finding.until_nodes_return
}

fn waits_today(found: Found<'_>, today: &Side<'_>) -> bool {
    let finding = found.finding();
    let known = today.list_comparable(&finding.who, found.experiment(), finding);
    known.iter().map(|one| one.finding()).any(|one| one.level >= finding.level && waits_for_node(one))
}

/// One harm for each workload. An observed harm says more than an assumed one, and so does a more ordinary failure.
pub(super) fn keep_clearest(mut harms: Vec<Harm>) -> Vec<Harm> {
    let rank = |harm: &Harm| match harm.failure {
        Failure::Removal => 0,
        Failure::Drain(_) => 1,
        Failure::Node(_) => 2,
        Failure::Upgrade => 3,
        Failure::Zone(_) => 4,
    };
    let order = |harm: &Harm| (harm.rival.is_some(), rank(harm));
    harms.shared_sort_by(|a, b| order(a).cmp(&order(b)).then(a.finding.worst.by_harm(&b.finding.worst)));

    let mut seen = BTreeSet::new();
    harms.retain(|harm| seen.insert(harm.name_subject().clone()));
    harms
}
