//! Repeats a failure when the timing, and not the change, may have decided a finding.
//!
//! Both sides have the same placement. But a new pod may answer just before or just after the old one stops, and when
//! the room is short, the pod that comes last finds none. The repeats have fixed seeds, whichever seed the user gives.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use verdict::{Finding, Subject};
use what_if::error::AnswerError;

use crate::plan::Kind;
use crate::severity::repeats;
use crate::side::{Found, Side};
use crate::survey::{Tried, competes_for_room};

/// Probes and restarts make times differ by up to this much. [s]
const JITTER: f64 = 30.0;
/// A finding is certain if its side shows it in so many repeats in a row, and the other side in none.
const FEW: u64 = 3;
/// Otherwise the other side gets so many chances to show it.
const MANY: u64 = 12;
/// Users count their seeds from 1.
const FIRST_SEED: u64 = 1_000_001;

/// The repeats on one side of a change.
pub(crate) struct Repeats<'a> {
    pub side: &'a Side<'a>,
    /// By question and turn.
    findings: BTreeMap<(String, u64), Vec<Finding>>,
}

impl<'a> Repeats<'a> {
    pub fn new(side: &'a Side<'a>) -> Self {
        Repeats { side, findings: BTreeMap::new() }
    }

    /// Whether the `other` side, where the workload is called `who`, shows a finding of this side with another seed.
    pub fn is_chance(&mut self, found: Found<'_>, other: &mut Repeats<'_>, who: &Subject) -> Result<bool, AnswerError> {
        let finding = found.finding();
        let count_waiting = |all: &[Finding]| all.iter().filter(|one| competes_for_room(one)).count();
        let is_for_room = competes_for_room(finding);
        let mut is_constant = true;
        let mut fewest_waiting = usize::MAX;
        let mut most_waiting_on_other = 0;
        for turn in 0..MANY {
            let of_other = other.repeat(found.tried, turn)?;
            most_waiting_on_other = count_waiting(of_other).max(most_waiting_on_other);
            if !is_for_room && of_other.iter().any(|one| one.who == *who && repeats(one, finding)) {
                return Ok(true);
            }
            is_constant &= !of_other.iter().any(|one| one.who == *who && repeats(one, finding));

            if turn < FEW || is_for_room {
                let own = self.repeat(found.tried, turn)?;
                is_constant &= own.iter().any(|one| one.who == finding.who && repeats(one, finding));
                fewest_waiting = count_waiting(own).min(fewest_waiting);
            }
            if is_constant && turn + 1 == FEW {
                return Ok(false);
            }
            // Another workload waits each time. That is worse only if always more workloads wait.
            if is_for_room && !is_constant && fewest_waiting.max(1) <= most_waiting_on_other {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn repeat(&mut self, tried: &Tried, turn: u64) -> Result<&[Finding], AnswerError> {
        match self.findings.entry((tried.failure.question.clone(), turn)) {
            Entry::Occupied(known) => Ok(known.into_mut()),
            Entry::Vacant(place) => match self.side.fork.with_seed(FIRST_SEED + turn).ask(&tried.asked) {
                Ok((ran, _)) => Ok(place.insert([ran.verdict.findings, ran.verdict.accepted].concat())),
                // The question may name a node that the change deletes.
                Err(AnswerError::Script(_) | AnswerError::Command { .. }) => Ok(place.insert(Vec::new())),
                Err(error) => Err(error),
            },
        }
    }
}

/// Whether the `other` side may lack a finding only because of its timing, or because it has skipped that node.
pub(crate) fn may_be_race(found: Found<'_>, other: &Side<'_>) -> bool {
    let finding = found.finding();
    let failure = &found.tried.failure;
    if finding.has_gap() || found.tried.is_crowded || failure.kind == Kind::References {
        return false;
    }
    // In an upgrade, the order in which pods move decides where they are hit next.
    let is_brief = !finding.until_end && (finding.seconds < JITTER || failure.kind == Kind::Upgrade);
    is_brief || competes_for_room(finding) || other.survey.all().all(|tried| tried.failure != *failure)
}
