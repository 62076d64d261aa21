//! Groups the harmful faults that probably show the same bug. Each fault keeps its own differences.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use inputs::real_controllers::{ControllerFault, Write};
use simulation::session::real_controllers::TrialRecord;

use super::{Baseline, Difference, Ran, Tried, Verdict};

/// Harmful faults that probably show the same bug.
pub struct FaultGroup<'a> {
    /// At least one. The requests and the files are those of the first.
    pub cases: Vec<Case<'a>>,
    /// The files, if they were written.
    pub diagram: Option<PathBuf>,
    pub output: Option<PathBuf>,
}

/// A harmful fault.
#[derive(Clone)]
pub struct Case<'a> {
    pub fault: &'a ControllerFault,
    pub differences: &'a [Difference],
    pub ran: &'a Ran,
    /// The command that repeats it.
    pub command: String,
}

/// Faults belong together if they do the same harms, or if the same write is missing and they share a harm.
pub fn group_findings<'a>(
    baseline: &Baseline,
    tried: &'a [Tried],
    write_command: impl Fn(&ControllerFault) -> String,
) -> Vec<FaultGroup<'a>> {
    let required = list_required_writes(&baseline.records);
    let mut findings: Vec<FaultGroup<'a>> = Vec::new();
    let mut by_harms = BTreeMap::new();
    let mut by_write = BTreeMap::new();
    for Tried { fault, verdict, .. } in tried {
        let Verdict::Finding(differences, ran) = verdict else { continue };
        let harms: BTreeSet<_> = differences.iter().map(Difference::harm).collect();
        let made = count_writes(&ran.record);
        let missing = required.iter().find(|(write, occurrence)| made.get(write) < Some(occurrence));
        let causes: Vec<_> = harms.iter().filter_map(|harm| Some((missing?.0, *harm))).collect();

        let known = by_harms.get(&harms).or_else(|| causes.iter().find_map(|cause| by_write.get(cause)));
        let place = known.copied().unwrap_or(findings.len());
        if place == findings.len() {
            findings.push(FaultGroup { cases: Vec::new(), diagram: None, output: None });
        }
        by_harms.insert(harms, place);
        by_write.extend(causes.into_iter().map(|cause| (cause, place)));

        findings[place].cases.push(Case { fault, differences, ran, command: write_command(fault) });
    }
    findings
}

impl<'a> FaultGroup<'a> {
    /// Each fault with those of its differences that no earlier fault has.
    pub(super) fn list_new_differences(&self) -> Vec<(&'a ControllerFault, Vec<&'a Difference>)> {
        let mut seen = BTreeSet::new();
        let mut all = Vec::new();
        for case in &self.cases {
            all.push((case.fault, case.differences.iter().filter(|it| seen.insert(*it)).collect()));
        }
        all
    }
}

fn count_writes(record: &TrialRecord) -> BTreeMap<&Write, usize> {
    let mut counts = BTreeMap::new();
    for stored in &record.writes {
        *counts.entry(&stored.write).or_default() += 1;
    }
    counts
}

/// The writes that all runs make, in order, each with its occurrence.
fn list_required_writes(records: &[TrialRecord]) -> Vec<(&Write, usize)> {
    let totals: Vec<_> = records.iter().map(count_writes).collect();
    let mut so_far = BTreeMap::<&Write, usize>::new();
    let mut required = Vec::new();
    for write in records[0].writes.iter().map(|stored| &stored.write) {
        let occurrence = so_far.entry(write).or_default();
        *occurrence += 1;
        if totals.iter().all(|total| total.get(write).copied() >= Some(*occurrence)) {
            required.push((write, *occurrence));
        }
    }
    required
}
