//! Extends a draft until nothing more can be mended.
//!
//! The lessons are taken in their order. Each proposal is tried in a run, and stays only if the lessons that it affects
//! have fewer problems with it. So a wrong proposal costs time, but does not get into the draft.

use std::collections::BTreeSet;

use super::images::Evidence;
use super::proposals::{Proposal, list_prerequisites, list_remedies};
use super::{Course, Draft, Table, find_source};
use crate::attempt::Attempt;
use crate::earlier::list_leftovers;

/// Maximum number of proposals that are tried for one lesson.
const MAX_TRIALS: usize = 24;
/// Maximum number of runs for one proposal. Each further run adds the rules that the previous run has asked for.
const DEPTH: usize = 2;

/// Runs the lessons of a course.
pub trait Runner {
    /// Runs the lesson at a place, with `draft` appended to the project file. `None` if the user has interrupted.
    fn run_lesson(&mut self, place: usize, draft: &str) -> Option<Attempt>;
}

/// When a proposal stays.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Keep {
    IfBetter,
    /// For what is true of a reader's run anyway.
    UnlessWorse,
}

struct Search<'a> {
    course: &'a Course,
    runner: &'a mut dyn Runner,
    draft: Draft,
    /// The run of each lesson so far, with the draft.
    attempts: Vec<Attempt>,
    evidence: Evidence,
    /// The objects that the latest lesson leaves to the next.
    leftovers: Vec<String>,
}

/// After an interruption, this is the draft for the lessons that were reached.
pub fn converge(course: &Course, runner: &mut dyn Runner) -> Draft {
    let (draft, evidence) = (Draft::default(), Evidence::default());
    let mut search = Search { course, runner, draft, attempts: Vec::new(), evidence, leftovers: Vec::new() };
    let _ = (0..course.members.len()).try_for_each(|place| search.mend_lesson(place));
    search.draft
}

impl Search<'_> {
    fn mend_lesson(&mut self, place: usize) -> Option<()> {
        let member = &self.course.members[place];
        if !member.is_lesson {
            self.attempts.push(Attempt::default());
            return Some(());
        }
        let first = self.runner.run_lesson(place, self.draft.write_text(self.course).as_deref().unwrap_or(""))?;
        self.attempts.push(first);
        let continues = member.predecessor.is_some() || self.try_continuing(place)?;

        let mut tried = BTreeSet::new();
        while tried.len() < MAX_TRIALS {
            self.evidence.add(&self.attempts[place], place);
            let mut untried = self.list_proposals(place).into_iter().filter(|it| !tried.contains(&it.0.table));
            let Some((proposal, lessons, keep)) = untried.next() else { break };
            tried.insert(proposal.table.clone());
            self.try_proposal(proposal, &lessons, keep)?;
        }

        let inherited = if continues { std::mem::take(&mut self.leftovers) } else { Vec::new() };
        self.leftovers = list_leftovers(&self.attempts[place].lesson, inherited);
        Some(())
    }

    /// A lesson continues the previous one, as for a reader. It starts afresh if that makes no difference because the
    /// previous lesson has cleaned up, or if it runs better so. Returns whether it continues.
    fn try_continuing(&mut self, place: usize) -> Option<bool> {
        let Some(previous) = self.course.find_previous(place) else { return Some(false) };
        let keep = if self.leftovers.is_empty() { Keep::IfBetter } else { Keep::UnlessWorse };
        if keep == Keep::IfBetter && self.attempts[place].list_problems().next().is_none() {
            return Some(false);
        }
        let table = Table::Continues(self.course.members[previous].path.clone());
        let reason = format!("{}: a reader comes from the previous lesson", self.course.members[place].path);
        self.try_proposal(Proposal { table, reason }, &[place], keep)
    }

    /// Each with the lessons that it affects, the one at `place` last.
    fn list_proposals(&self, place: usize) -> Vec<(Proposal, Vec<usize>, Keep)> {
        let (attempt, member) = (&self.attempts[place], &self.course.members[place]);
        let source = find_source(&attempt.lesson, &self.attempts[..place]).filter(|_| member.predecessor.is_none());
        let source = source.map(|(source, reason)| Proposal {
            table: Table::Continues(self.course.members[source].path.clone()),
            reason,
        });
        let for_lesson = |proposal| (proposal, vec![place], Keep::IfBetter);
        let rules = source.into_iter().chain(list_remedies(&attempt.lesson)).map(for_lesson);

        let is_new = |proposal: &Proposal| self.draft.entries.iter().all(|entry| entry.table != proposal.table);
        let images = self.evidence.describe_images().into_iter();
        let images = images.filter(|(it, lessons)| lessons.contains(&place) && is_new(it));
        let images = images.map(|(proposal, lessons)| (proposal, lessons, Keep::UnlessWorse));

        rules.chain(images).chain(list_prerequisites(attempt, &member.path).into_iter().map(for_lesson)).collect()
    }

    /// Returns whether the proposal has stayed.
    fn try_proposal(&mut self, proposal: Proposal, lessons: &[usize], keep: Keep) -> Option<bool> {
        let place = *lessons.last().expect("a proposal is for a lesson");
        let before: usize = lessons.iter().map(|place| self.attempts[*place].count_problems()).sum();
        let mut known = BTreeSet::from_iter(list_remedies(&self.attempts[place].lesson).into_iter().map(|it| it.table));
        let looks_further = matches!(proposal.table, Table::Rule(_));

        let (mut draft, mut proposals) = (self.draft.clone(), vec![proposal]);
        for _ in 0..DEPTH {
            proposals.drain(..).for_each(|proposal| draft.add(proposal.table, proposal.reason, place));
            let text = draft.write_text(self.course).expect("the draft has a table");
            let trials: Vec<_> = lessons.iter().map(|it| self.runner.run_lesson(*it, &text)).collect::<Option<_>>()?;

            let after: usize = trials.iter().map(Attempt::count_problems).sum();
            if after < before || after == before && keep == Keep::UnlessWorse {
                self.draft = draft;
                lessons.iter().zip(trials).for_each(|(place, trial)| self.attempts[*place] = trial);
                return Some(true);
            }

            // If two sections delete a namespace too early, moving the first one only shows the second.
            proposals = list_remedies(&trials[trials.len() - 1].lesson);
            proposals.retain(|proposal| looks_further && known.insert(proposal.table.clone()));
            if proposals.is_empty() {
                break;
            }
        }
        Some(false)
    }
}
