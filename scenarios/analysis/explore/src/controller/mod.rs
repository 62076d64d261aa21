//! Tries each fault on a real controller, and compares the end with that of runs without a fault.
//!
//! * `baseline` – the runs without a fault; `faults` – the faults that follow from them.
//! * `admission` – how many runs work at once.
//! * `objects` – final objects in a form that can be compared; `differences` – the comparison.
//! * `renewals` – what each step replaces; `findings` – the harmful faults, grouped.
//! * [`report`] – the result as text and JSON.

mod admission;
mod baseline;
mod differences;
mod faults;
mod findings;
mod objects;
mod renewals;
pub mod report;

use inputs::files::UserFiles;
use inputs::real_controllers::{ControllerFault, Permit, Times, Trial};
use private_text::{Mask, Origins};
use rayon::prelude::*;
use regex::Regex;
use script::page::LeftOut;
use script::{FailedCheck, Options, Report, Script, Unwatched};
use simulation::session::real_controllers::{Setback, Supervisor, TrialRecord};
use simulation::session::{Nanos, Session};

pub use self::admission::Admission;
pub use self::baseline::{Baseline, BaselineError, NotCompared};
pub use self::differences::Difference;
pub use self::findings::{Case, FaultGroup, group_findings};

/// What is explored, and how.
pub struct Subject<'a> {
    pub workload: &'a Script,
    pub options: &'a Options,
    pub permit: &'a Permit,
    pub times: Times,
    pub admission: Admission,
    /// The seed of the first run without a fault, and of all runs with one.
    pub seed: u64,
    /// Objects, and fields of objects, that are not compared: `configmaps/default/log`, `… status.attempts`.
    pub ignored: &'a [Regex],
    /// The present date, by which a controller judges timestamps.
    pub read_date: fn() -> String,
}

/// One run of the workload.
pub struct Ran {
    pub record: TrialRecord,
    failed: Vec<FailedCheck>,
    /// The error that has stopped the script, and when.
    errors: Vec<Report>,
    end: Nanos,
    /// The first command that has failed against the workload's own expectation, or that could not run.
    broken_command: Option<String>,
    /// The commands of a page that did not run.
    left_out: Vec<String>,
    /// `None` if the script has made no cluster.
    pub session: Option<Session>,
    has_controller: bool,
    mask: Mask,
}

pub enum Verdict {
    Harmless,
    /// The end has differed, but not when the run was repeated and the controller had more time.
    Recovered,
    Finding(Vec<Difference>, Box<Ran>),
    /// The request of the fault comes only in some runs.
    NotReached,
    /// The workload needs what the fault prevents.
    Impossible(Difference),
    Setback(Setback, Box<TrialRecord>),
    Crashed(Box<Report>),
    Interrupted,
}

pub struct Tried {
    pub fault: ControllerFault,
    pub verdict: Verdict,
    /// The private text of its last run, such as that run's random passwords.
    pub mask: Mask,
}

impl Subject<'_> {
    /// `None` after Ctrl-C.
    fn run(&self, fault: Option<&ControllerFault>, seed: u64, is_patient: bool) -> Option<Ran> {
        self.admission.admit(|is_waiting| {
            if self.is_interrupted() {
                return None;
            }
            let ran = self.run_trial(Trial { fault: fault.cloned(), times: self.times, is_patient, is_waiting }, seed);
            (!self.is_interrupted()).then_some(ran)
        })
    }

    fn run_trial(&self, trial: Trial, seed: u64) -> Ran {
        let files = UserFiles::real().with_controllers(Permit { trial: Some(trial), ..self.permit.clone() });
        let mut options = self.options.clone();
        (options.overrides.seed, options.overrides.date) = (Some(seed), Some((self.read_date)()));

        let mut run = script::run_with(&files, self.workload, &options, Box::new(Unwatched));
        let end = run.session.as_ref().map_or(0, Session::now);
        let has_crashed = run.crash().is_some();
        let record = run.session.as_mut().filter(|_| !has_crashed).and_then(|session| {
            session.set_interrupt(options.interrupt.clone());
            Supervisor::of(session).finish_trial()
        });

        // The controller may have written further Secrets since the end of the script.
        let mut origins = Origins::new();
        origins.add_published(&self.workload.text);
        run.session.iter().filter(|_| !has_crashed).for_each(|session| session.describe_origins(&mut origins));
        let mask = Mask::union([run.mask(), &origins.make_mask()]);
        run.session.iter_mut().for_each(|session| session.set_mask(mask.clone()));

        // No mask would find a value that the script has computed from a password.
        for check in run.checks.failed.iter_mut().filter(|_| !mask.is_empty()) {
            check.message.clone_from(&check.expected);
        }

        let outcomes = run.page.iter().flat_map(|page| page.outcomes.values());
        let failed =
            run.notices.failed.iter().map(|it| format!("`{}` fails: {} ({})", it.command, it.message, it.place));
        let unrun =
            outcomes.clone().filter(|it| !matches!(it.left_out, Some(LeftOut::ByAuthor(_) | LeftOut::PrintedAbove)));
        let unrun = unrun.filter_map(|it| Some(format!("`{}` does not run: {}", it.command, it.skipped.as_ref()?)));
        let (has_controller, record) = match record {
            Some(record) => (true, record),
            None => (false, TrialRecord::default()),
        };
        Ran {
            broken_command: unrun.chain(failed).next(),
            has_controller,
            record,
            failed: run.checks.failed,
            errors: run.reports,
            end,
            left_out: outcomes.filter(|it| it.skipped.is_some()).map(|it| it.command.clone()).collect(),
            session: run.session,
            mask,
        }
    }

    fn is_interrupted(&self) -> bool {
        self.options.interrupt.signal().is_some()
    }

    /// Tries the faults in parallel, and passes each result to `show` as it comes.
    pub fn try_faults(
        &self,
        baseline: &Baseline,
        faults: Vec<ControllerFault>,
        show: impl Fn(&Tried) + Sync,
    ) -> Vec<Tried> {
        let tried = faults.into_par_iter().with_max_len(1).map(|fault| {
            let first = self.judge(baseline, fault, false);
            if !matches!(first.verdict, Verdict::Finding(..)) {
                return first;
            }
            let mut repeated = self.judge(baseline, first.fault, true);
            if matches!(repeated.verdict, Verdict::Harmless | Verdict::NotReached) {
                repeated.verdict = Verdict::Recovered;
            }
            repeated
        });
        tried.inspect(|tried| show(tried)).collect()
    }

    fn judge(&self, baseline: &Baseline, fault: ControllerFault, is_patient: bool) -> Tried {
        let Some(ran) = self.run(Some(&fault), self.seed, is_patient) else {
            return Tried { fault, verdict: Verdict::Interrupted, mask: Mask::NONE };
        };
        let mask = Mask::union([&baseline.mask, &ran.mask]);
        // Runs are compared with the real values first.
        let mut verdict = self.compare(baseline, ran);
        match &mut verdict {
            Verdict::Finding(differences, ran) => {
                differences.iter_mut().for_each(|difference| difference.hide(&mask));
                ran.record.output = mask.hide(&ran.record.output);
            }
            Verdict::Impossible(failure) => failure.hide(&mask),
            _ => {}
        }
        Tried { fault, verdict, mask }
    }

    fn compare(&self, baseline: &Baseline, ran: Ran) -> Verdict {
        if let Some(crash) = ran.errors.iter().find(|report| report.is_crash()) {
            return Verdict::Crashed(Box::new(crash.clone()));
        }
        if let Some(setback) = &ran.record.setback {
            return Verdict::Setback(setback.clone(), Box::new(ran.record));
        }
        let Some((began, ended)) = ran.record.fault_period else { return Verdict::NotReached };

        // What fails while the controller is down or deaf says nothing about the controller.
        let mut differences = Vec::new();
        let mut excused = None;
        for (at, failure) in baseline.list_failures(&ran) {
            match failure {
                Difference::Expectation { .. } if (began..=ended).contains(&at) => excused = Some(failure),
                _ if (began..=ended).contains(&at) => return Verdict::Impossible(failure),
                _ => differences.push(failure),
            }
        }
        differences.extend(baseline.compare_objects(&ran.record, self.ignored));
        match (differences.is_empty(), excused) {
            (true, None) => Verdict::Harmless,
            (true, Some(failure)) => Verdict::Impossible(failure),
            (false, _) => Verdict::Finding(differences, Box::new(ran)),
        }
    }
}
