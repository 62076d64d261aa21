//! The part of a check that is about its change. A comment and the first screen count and list nothing else.

use std::collections::{BTreeMap, BTreeSet};

use change::manifest::subject;
use simulation::findings::change::to_subject;
use verdict::Subject;
use verdict::coverage::Coverage;

use crate::both_sides::BothSides;
use crate::comparison::Comparison;
use crate::plan::Kind;
use crate::survey::Survey;

#[derive(Clone, Default)]
pub(crate) struct Touched {
    /// The judged workloads that the change adds or edits, or whose pods need an object that it edits.
    pub workloads: BTreeSet<Subject>,
    /// Those of them that were seen to answer all requests while the change was made.
    pub answering: BTreeSet<Subject>,
    /// The warnings that the base does not get.
    pub warnings: BTreeSet<String>,
    /// What is assumed about the files, and not about those of the base.
    pub assumed: Vec<String>,
}

impl Touched {
    /// `survey` has the failures after the change, still with their forks.
    pub fn of(
        (sides, change): (&BothSides, &Comparison),
        survey: &Survey,
        coverage: &Coverage,
        notes_of_base: &BTreeSet<String>,
    ) -> Self {
        let mut workloads = BTreeSet::from_iter(sides.change.links.workloads.iter().map(to_subject));
        let mut serving = BTreeSet::new();
        if let Some(tried) = survey.failures.first() {
            workloads.extend(&tried.forks[0].workloads() & &change.objects);
            serving.extend(verdict::list_served_ports(&tried.forks[0].session()).into_keys());
        }
        // A tool may ignore an edit.
        let base = BTreeMap::from_iter(sides.change.base.iter().map(|old| (subject(old), old)));
        for new in &sides.change.manifests {
            let who = subject(new);
            if base.get(&who) != Some(&new) && !change.objects.contains(&who) {
                workloads.remove(&who);
            }
        }
        for unjudged in &coverage.not_judged {
            workloads.remove(&unjudged.who);
        }

        let making = survey.all().filter(|tried| tried.failure.kind == Kind::Change).flat_map(|tried| &tried.by_seed);
        for who in making.flat_map(|(_, verdict)| verdict.answered.keys()).chain(&change.created) {
            serving.remove(who);
        }

        Touched {
            answering: &workloads & &serving,
            workloads,
            warnings: &collect_warnings(survey) - &collect_warnings(&change.before),
            assumed: sides.assumed.iter().filter(|line| !notes_of_base.contains(*line)).cloned().collect(),
        }
    }
}

pub(crate) fn collect_warnings(survey: &Survey) -> BTreeSet<String> {
    survey.all().flat_map(|tried| tried.verdict.warnings.iter().cloned()).collect()
}
