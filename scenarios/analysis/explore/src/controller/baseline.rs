//! The runs without a fault. They show which faults there are, and what varies by itself.

use std::collections::{BTreeMap, BTreeSet};

use inputs::real_controllers::ControllerFault;
use private_text::Mask;
use rayon::prelude::*;
use regex::Regex;
use script::{FailedCheck, Report};
use simulation::session::Nanos;
use simulation::session::real_controllers::{Setback, Step, TrialRecord};

use super::differences::{Difference, Usual};
use super::objects::{self, Names};
use super::renewals::Renewals;
use super::{Ran, Subject};

/// One more run waits longer at the end, to show whether the others have ended too early.
const QUICK_RUNS: u64 = 3;
/// Limit on the writes of a run, each of which gets up to six faults.
const MAX_WRITES: usize = 1_000;

pub struct Baseline {
    /// The patient run is the last.
    pub(super) records: Vec<TrialRecord>,
    names: Names,
    renewals: Renewals,
    pub not_compared: Vec<NotCompared>,
    pub(super) usual: Usual,
    pub(super) left_out: Vec<String>,
    pub mask: Mask,
}

/// A step whose result is not compared, or only in part.
pub struct NotCompared {
    pub step: usize,
    pub reason: String,
}

/// Why no fault can be judged. The records are those of the run that shows it.
pub enum BaselineError {
    Interrupted,
    Script(Vec<Report>),
    NoController,
    /// A sentence about a command of the workload that has failed or did not run.
    Command(String),
    Setback(Setback, Box<TrialRecord>),
    Expectation(Box<FailedCheck>, Box<TrialRecord>),
    NoWrite(Box<TrialRecord>),
    TooManyWrites {
        found: usize,
        limit: usize,
    },
    /// The runs end with different objects.
    Differs(String, Box<TrialRecord>),
    /// The run that has waited longer ends differently.
    EndsLater(Difference, Box<TrialRecord>),
}

impl Ran {
    fn check(self) -> Result<Ran, BaselineError> {
        let Ran { record, .. } = &self;
        if let Some(setback) = record.setback.clone() {
            Err(BaselineError::Setback(setback, self.record.into()))
        } else if !self.errors.is_empty() {
            Err(BaselineError::Script(self.errors))
        } else if !self.has_controller {
            Err(BaselineError::NoController)
        } else if let Some(command) = self.broken_command {
            Err(BaselineError::Command(command))
        } else if let Some(failed) = self.failed.first().cloned() {
            Err(BaselineError::Expectation(failed.into(), self.record.into()))
        } else if record.writes.len() > MAX_WRITES {
            Err(BaselineError::TooManyWrites { found: record.writes.len(), limit: MAX_WRITES })
        } else {
            Ok(Ran { session: None, ..self })
        }
    }
}

impl Baseline {
    pub const RUNS: u64 = QUICK_RUNS + 1;

    /// Runs the workload without a fault. The first run is alone, so that a wrong command fails once.
    pub fn measure(subject: &Subject<'_>, show_progress: impl Fn() + Sync) -> Result<Baseline, BaselineError> {
        let run = |number: u64| {
            let ran = subject.run(None, subject.seed.wrapping_add(number), number == QUICK_RUNS);
            let ran = ran.ok_or(BaselineError::Interrupted)?;
            show_progress();
            ran.check()
        };
        let first = run(0)?;
        let others: Vec<Ran> =
            (1..Baseline::RUNS as usize).into_par_iter().map(|it| run(it as u64)).collect::<Result<_, _>>()?;
        let mask = Mask::union(others.iter().chain([&first]).map(|ran| &ran.mask));
        let records: Vec<TrialRecord> =
            [first.record].into_iter().chain(others.into_iter().map(|it| it.record)).collect();
        let (patient, quick) = records.split_last().expect("there are runs");
        if patient.writes.is_empty() {
            return Err(BaselineError::NoWrite(patient.clone().into()));
        }

        let names = Names::learn(&records);
        let learn = |records: &[TrialRecord]| {
            let all: Vec<_> =
                records.iter().map(|record| objects::describe(&record.objects, &names, subject.ignored)).collect();
            let usual = Usual::learn(&all);
            usual.unstable.first().cloned().map_or(Ok(usual), Err)
        };
        let differs = |object| BaselineError::Differs(object, patient.clone().into());
        let late =
            learn(quick).map_err(differs)?.compare(&objects::describe(&patient.objects, &names, subject.ignored));
        let has_slept = patient.late_write.as_ref().is_some_and(|(_, silence)| *silence >= subject.times.quiet);
        if let Some(difference) = late.into_iter().next().filter(|_| has_slept) {
            return Err(BaselineError::EndsLater(difference, patient.clone().into()));
        }
        let renewals = Renewals::learn(&records, &names, subject.ignored);
        let not_compared = list_not_compared(&records, &names, subject.ignored);
        Ok(Baseline {
            renewals,
            not_compared,
            usual: learn(&records).map_err(differs)?,
            records,
            names,
            left_out: first.left_out,
            mask,
        })
    }

    pub(super) fn first(&self) -> &TrialRecord {
        &self.records[0]
    }

    pub(super) fn steps(&self) -> &[Step] {
        &self.first().steps
    }

    /// Each fault that can happen.
    pub fn list_faults(&self) -> Vec<ControllerFault> {
        super::faults::list_faults(&self.records[..QUICK_RUNS as usize])
    }

    /// What has failed in the workload, and did not without a fault; each with its time.
    pub(super) fn list_failures(&self, ran: &Ran) -> Vec<(Nanos, Difference)> {
        let mut failures = Vec::new();
        for (place, step) in ran.record.steps.iter().enumerate() {
            let is_usual = self.steps().iter().any(|usual| usual.line == step.line && usual.error.is_some());
            if let Some(error) = step.error.clone().filter(|_| !is_usual) {
                failures.push((step.began, Difference::Step { number: place + 1, line: step.line.clone(), error }));
            }
        }

        for read in &ran.record.failed_reads {
            let place = self.steps().iter().position(|usual| usual.line == read.line && usual.error.is_none());
            let step = |(place, error)| Difference::Step { number: place + 1, line: read.line.clone(), error };
            failures.extend(place.zip(read.error.clone()).map(|failed: (usize, String)| (read.began, step(failed))));
        }

        let checks: BTreeMap<String, &FailedCheck> =
            ran.failed.iter().rev().map(|it| (it.place.to_string(), it)).collect();
        for (place, check) in checks {
            failures.push((check.at, Difference::Expectation { place, message: check.message.clone() }));
        }
        let stop =
            |report: &Report| Difference::Script { place: report.place.to_string(), message: report.message.clone() };
        failures.extend(ran.errors.first().map(|report| (ran.end, stop(report))));
        failures
    }

    /// Compares the ends, and the moments before the steps: a later step may hide what has gone wrong.
    pub(super) fn compare_objects(&self, record: &TrialRecord, ignored: &[Regex]) -> Vec<Difference> {
        // Objects of a resource that only the faulty run has written count as well.
        let names = self.names.with_resources_of(record);
        let ends: Vec<_> = self.records.iter().map(|it| objects::describe(&it.objects, &names, ignored)).collect();
        let mut all = Usual::learn(&ends).compare(&objects::describe(&record.objects, &names, ignored));

        let struck = record.fault_period.map_or(0, |(began, _)| began);
        let struck_step = record.steps.partition_point(|step| step.began <= struck);
        // Before the first step, the controller may rightly wait for its first event.
        for (step, found) in record.before_steps.range(struck_step.max(1) + 1..) {
            let Some(usual) = learn_before(*step, &self.records, &names, ignored) else { continue };
            let differences = usual.compare(&objects::describe(found, &names, ignored));
            all.extend(differences.into_iter().map(|it| Difference::Before(*step, Box::new(it))));
        }
        all.extend(self.renewals.compare(record, struck_step, ignored));

        let mut seen = BTreeSet::new();
        let mut differences: Vec<_> = all.iter().filter(|it| seen.insert(it.harm())).cloned().collect();
        // A status is the symptom of what else differs.
        differences.sort_by_key(Difference::is_of_status);
        differences
    }
}

/// `None` if a run has not kept its objects before this step.
fn learn_before(step: usize, records: &[TrialRecord], names: &Names, ignored: &[Regex]) -> Option<Usual> {
    let describe = |record: &TrialRecord| Some(objects::describe(record.before_steps.get(&step)?, names, ignored));
    Some(Usual::learn(&records.iter().map(describe).collect::<Option<Vec<_>>>()?))
}

/// The result of the last step is the end, which is always compared.
fn list_not_compared(records: &[TrialRecord], names: &Names, ignored: &[Regex]) -> Vec<NotCompared> {
    let mut all = Vec::new();
    for step in 1..records[0].steps.len() {
        let reason = match learn_before(step + 1, records, names, ignored) {
            Some(usual) if usual.unstable.is_empty() => continue,
            Some(usual) => format!("only some runs without a fault have {}", Vec::from_iter(usual.unstable).join(", ")),
            None if records.iter().any(|record| record.steps.len() <= step) => {
                "the runs without a fault have different numbers of steps".to_owned()
            }
            None => "the workload has too many steps; split it".to_owned(),
        };
        all.push(NotCompared { step, reason });
    }
    all
}
