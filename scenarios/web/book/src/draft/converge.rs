//! Extends a draft until nothing more can be fixed.
//!
//! The lessons are taken in their order. Each proposal is tried in a run, and stays only if the lessons that it affects
//! have fewer problems with it. So a wrong proposal costs time, but does not get into the draft.

use std::collections::BTreeSet;

use super::images::Evidence;
use super::proposals::{Proposal, list_prerequisites, list_remedies};
use super::{Course, Draft, Table, find_source};
use crate::attempt::Attempt;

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
    /// For a chain. A lesson that announces a failure for lack of an object is not meant to inherit that object.
    IfBetterAndAsTold,
    /// For the description of an image, which gives readers an output where the lesson shows none.
    UnlessWorse,
}

struct Search<'a> {
    course: &'a Course,
    runner: &'a mut dyn Runner,
    draft: Draft,
    /// The run of each lesson so far, with the draft.
    attempts: Vec<Attempt>,
    evidence: Evidence,
}

/// After an interruption, this is the draft for the lessons that were reached.
pub fn converge(course: &Course, runner: &mut dyn Runner) -> Draft {
    let draft = Draft::default();
    let evidence = Evidence::default();
    let mut search = Search { course, runner, draft, attempts: Vec::new(), evidence };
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
        if member.predecessor.is_none() {
            self.try_continuing(place)?;
        }

        let mut tried = BTreeSet::new();
        while tried.len() < MAX_TRIALS {
            self.evidence.add(&self.attempts[place], place);
            let mut untried = self.list_proposals(place).into_iter().filter(|it| !tried.contains(&it.0.table));
            let Some((proposal, lessons, keep)) = untried.next() else { break };
            tried.insert(proposal.table.clone());
            self.try_proposal(proposal, &lessons, keep)?;
        }
        Some(())
    }

    /// A lesson starts afresh unless it has fewer problems after another one: the lesson that leaves what it misses, or
    /// else the previous one. If it needs the objects of several, all lessons from the first of them are chained.
    fn try_continuing(&mut self, place: usize) -> Option<()> {
        let Some(previous) = self.course.find_previous(place) else { return Some(()) };
        let source = find_source(&self.attempts[place].lesson, &self.attempts[..place]);
        let needs = format!("{}: it needs what the previous lesson leaves", self.course.members[place].path);
        let (first, reason) = source.unwrap_or((previous, needs));

        for earlier in BTreeSet::from([first, previous]) {
            if self.attempts[place].list_problems().next().is_some() {
                let table = Table::Continues(self.course.members[earlier].path.clone());
                self.try_proposal(Proposal { table, reason: reason.clone() }, &[place], Keep::IfBetterAndAsTold)?;
            }
        }
        if first < previous && self.attempts[place].list_problems().next().is_some() {
            let mut draft = self.draft.clone();
            draft.link_lessons(self.course, first, place, &reason);
            let lessons = Vec::from_iter((first + 1..=place).filter(|place| self.course.members[*place].is_lesson));
            let trials = self.run_lessons(&draft, &lessons)?;
            self.keep_if(Keep::IfBetterAndAsTold, &draft, &lessons, &trials);
        }
        Some(())
    }

    fn run_lessons(&mut self, draft: &Draft, lessons: &[usize]) -> Option<Vec<Attempt>> {
        let text = draft.write_text(self.course).expect("the draft has a table");
        lessons.iter().map(|place| self.runner.run_lesson(*place, &text)).collect()
    }

    /// Takes a draft with its runs of some lessons, if these are good enough. Returns whether they are.
    fn keep_if(&mut self, keep: Keep, draft: &Draft, lessons: &[usize], trials: &[Attempt]) -> bool {
        let before: usize = lessons.iter().map(|place| self.attempts[*place].count_problems()).sum();
        let after: usize = trials.iter().map(Attempt::count_problems).sum();
        let loses_failure =
            lessons.iter().zip(trials).any(|(place, trial)| trial.loses_failure_of(&self.attempts[*place]));
        let stays = match keep {
            Keep::IfBetter => after < before,
            Keep::IfBetterAndAsTold => after < before && !loses_failure,
            Keep::UnlessWorse => after <= before,
        };
        if stays {
            self.draft = draft.clone();
            for (place, trial) in lessons.iter().zip(trials) {
                self.attempts[*place] = trial.clone();
            }
        }
        stays
    }

    /// Each with the lessons that it affects, the one at `place` last.
    fn list_proposals(&self, place: usize) -> Vec<(Proposal, Vec<usize>, Keep)> {
        let attempt = &self.attempts[place];
        let member = &self.course.members[place];
        let for_lesson = |proposal| (proposal, vec![place], Keep::IfBetter);
        let rules = list_remedies(&attempt.lesson).into_iter().map(for_lesson);

        let is_new = |proposal: &Proposal| self.draft.entries.iter().all(|entry| entry.table != proposal.table);
        let images = self.evidence.describe_images().into_iter();
        let images = images.filter(|(it, lessons)| lessons.contains(&place) && is_new(it));
        let images = images.map(|(proposal, lessons)| (proposal, lessons, Keep::UnlessWorse));

        rules.chain(images).chain(list_prerequisites(attempt, &member.path).into_iter().map(for_lesson)).collect()
    }

    /// Returns whether the proposal has stayed.
    fn try_proposal(&mut self, proposal: Proposal, lessons: &[usize], keep: Keep) -> Option<bool> {
        let place = *lessons.last().expect("a proposal is for a lesson");
        let mut known = BTreeSet::from_iter(list_remedies(&self.attempts[place].lesson).into_iter().map(|it| it.table));
        let looks_further = matches!(proposal.table, Table::Rule(_));

        let mut draft = self.draft.clone();
        let mut proposals = vec![proposal];
        for _ in 0..DEPTH {
            proposals.drain(..).for_each(|proposal| draft.add(proposal.table, proposal.reason, place));
            let trials = self.run_lessons(&draft, lessons)?;
            if self.keep_if(keep, &draft, lessons, &trials) {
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
