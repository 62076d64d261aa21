//! Runs variants of a script, and counts which expectations break in how many of them.

use rayon::prelude::*;
use script::{FailedCheck, Options, Place, Script};

use super::attempt::{Attempt, Write};
use super::variants::{Source, Variant, written_out};

/// Attempts between two decisions whether to go on. The number does not depend on the threads.
const BATCH: u64 = 32;

/// An expectation that does not hold in every attempt.
#[derive(Clone, Debug)]
pub struct Broken {
    /// What was expected.
    pub expected: String,
    /// Where it stands in the script.
    pub place: Place,
    /// Number of attempts in which it broke.
    pub attempts: u64,
    /// The first of them; if possible, one in which the script ran to its end.
    pub first: u64,
    /// How it broke there.
    pub failure: FailedCheck,
    /// The script of that attempt.
    pub text: String,
    /// Whether that script ran to its end.
    pub complete: bool,
}

/// An error that ended the script early in some attempts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stopped {
    /// What was wrong in the first attempt.
    pub message: String,
    /// Where it stands in the script.
    pub place: Place,
    /// Number of attempts that it ended.
    pub attempts: u64,
    /// The first of them.
    pub first: u64,
}

/// The result of a search.
#[derive(Clone, Debug, Default)]
pub struct Search {
    /// Number of attempts so far; the first is the script as it is written.
    pub attempts: u64,
    /// In the order in which they were found.
    pub broken: Vec<Broken>,
    pub stopped: Vec<Stopped>,
    /// The script of the first attempt in which the simulator crashed.
    pub crashed: Option<String>,
}

/// A script that can be searched.
#[derive(Debug)]
pub struct Prepared {
    pub script: Script,
    pub options: Options,
    writes: Vec<Write>,
}

/// Why a script cannot be explored.
#[derive(Debug, thiserror::Error)]
pub enum PrepareError {
    /// The script has errors, or the simulator has crashed in it.
    #[error("{}", .0.iter().map(|report| report.render(false)).collect::<String>())]
    Script(Vec<script::Report>),
    #[error(
        "the script {0} has no expectation that could break; \
         state one, such as always(|| pods().len() < 5, \"fewer than five pods\")"
    )]
    NoExpectation(String),
    /// The scheduler alone has no latencies, ties or faults to vary, so every attempt would seem to pass.
    #[error("`explore` needs the whole cluster; remove `only: \"scheduler\"` from the script {0}")]
    OnlyScheduler(String),
}

/// Runs a script as it is written. Returns it with the settings and the profile of the options in its text, and options
/// without them, so that an attempt needs no flags to be repeated.
pub fn prepare(script: &Script, options: &Options) -> Result<Prepared, PrepareError> {
    let first = Attempt::run_with_writes(script, options);
    if options.interrupt.signal().is_none() && !first.reports.is_empty() {
        return Err(PrepareError::Script(first.reports));
    }
    if options.interrupt.signal().is_none() && first.results == 0 {
        return Err(PrepareError::NoExpectation(script.name.clone()));
    }
    if first.has_only_scheduler {
        return Err(PrepareError::OnlyScheduler(script.name.clone()));
    }
    let text = written_out(&script.text, &options.settings, options.overrides.profile.as_deref());
    let mut options = options.clone();
    (options.settings, options.overrides.profile) = (Vec::new(), None);
    Ok(Prepared { script: Script { text, ..script.clone() }, options, writes: first.writes })
}

/// Runs `runs` variants of a script, from the one with number 0, which is the script itself. `going_on` decides after
/// each batch whether to continue.
pub fn search(prepared: &Prepared, runs: u64, seed: u64, mut going_on: impl FnMut(&Search) -> bool) -> Search {
    let Prepared { script, options, writes } = prepared;
    let source = Source::with_writes(&script.text, writes.clone());
    let mut search = Search::default();
    while search.attempts < runs {
        let until = search.attempts.saturating_add(BATCH).min(runs);
        let attempts: Vec<(Variant, Attempt)> = (search.attempts..until)
            .into_par_iter()
            .map(|number| {
                let variant = source.variant(number, seed);
                let attempt = Attempt::run(script, &variant.text, options);
                (variant, attempt)
            })
            .collect();
        if options.interrupt.signal().is_some() {
            break;
        }
        attempts.iter().for_each(|(variant, attempt)| search.add(&script.name, &source, variant, attempt));
        if !going_on(&search) {
            break;
        }
    }
    search
}

impl Search {
    fn add(&mut self, script: &str, source: &Source, variant: &Variant, attempt: &Attempt) {
        let number = self.attempts;
        self.attempts += 1;
        let original = |place: &Place| {
            if place.file != script {
                return place.clone();
            }
            let (line, column) = variant.original(source, (place.line, place.column));
            Place { line, column, ..place.clone() }
        };
        let complete = attempt.error.is_none();
        if attempt.crashed {
            self.crashed.get_or_insert_with(|| variant.text.clone());
        }
        for failure in &attempt.failed {
            let place = original(&failure.place);
            // With rules, faults move. Then an `expect` that holds as it is written has only missed its moment.
            let fails_as_written = number == 0 || self.broken.iter().any(|known| known.place == place);
            if failure.since.is_none() && source.has_rules() && !fails_as_written {
                continue;
            }
            let found = Broken {
                expected: failure.expected.clone(),
                place,
                attempts: 1,
                first: number,
                failure: failure.clone(),
                text: variant.text.clone(),
                complete,
            };
            match self.broken.iter_mut().find(|known| known.place == found.place) {
                Some(known) if known.complete || !complete => known.attempts += 1,
                Some(known) => *known = Broken { attempts: known.attempts + 1, ..found },
                None => self.broken.push(found),
            }
        }
        let Some((message, place)) = &attempt.error else { return };
        let place = original(place);
        match self.stopped.iter_mut().find(|known| known.place == place) {
            Some(known) => known.attempts += 1,
            None => self.stopped.push(Stopped { message: message.clone(), place, attempts: 1, first: number }),
        }
    }
}
