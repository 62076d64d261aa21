//! Runs variants of a script, and counts which expectations break in how many of them.

use std::collections::BTreeSet;

use private_text::Mask;
use rayon::prelude::*;
use script::{FailedCheck, Judgement, Mistake, MistakeKind, Mistakes, Options, Place, Script};

use super::attempt::{Attempt, Runner};
use super::blame::Comparison;
use super::texts::Texts;
use super::variants::{Source, Variant};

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
    pub texts: Texts,
    /// Whether that script ran to its end.
    pub complete: bool,
}

/// Something that has gone wrong at one place of the script, in one attempt or several.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Incident {
    /// What was wrong in the first attempt.
    pub message: String,
    /// Where it stands in the script.
    pub place: Place,
    /// Number of attempts in which it happened.
    pub attempts: u64,
    /// The first of them.
    pub first: u64,
    /// The script of that attempt.
    pub texts: Texts,
    /// The seed of its cluster.
    pub seed: Option<u64>,
}

/// The result of a search. Its lists are in the order in which their entries were found.
#[derive(Debug, Default)]
pub struct Search {
    /// Number of attempts so far; the first is the script as it is written.
    pub attempts: u64,
    pub broken: Vec<Broken>,
    /// The errors that ended attempts in which nothing was moved.
    pub stopped: Vec<Incident>,
    /// The commands that failed in such attempts, and whose results the script does not check.
    pub failed_commands: Vec<Incident>,
    /// The failed expectations that may be due only to a moved fault. They do not count.
    pub set_aside: Vec<Incident>,
    /// The same for errors.
    pub errors_set_aside: Vec<Incident>,
    /// The script of the first attempt in which the simulator crashed.
    pub crashed: Option<Texts>,
    /// Number of the script's faults, including the commands that change or delete what exists.
    pub faults: usize,
    /// Number of attempts in which a fault or a repair was moved.
    pub attempts_with_moves: u64,
    moved: BTreeSet<usize>,
    without_effect: Mistakes,
}

/// A script that can be searched.
#[derive(Debug)]
pub struct Prepared {
    pub(super) runner: Runner,
    source: Source,
    /// The run of the script as it is written.
    written: Attempt,
}

impl Prepared {
    pub fn mask(&self) -> &Mask {
        &self.written.mask
    }

    /// The settings that are not in the text of the attempts.
    pub fn private_settings(&self) -> &[(String, String)] {
        &self.runner.options.settings
    }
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
/// without them, so that an attempt needs no flags to be repeated. A private setting stays in the options.
pub fn prepare(script: &Script, options: &Options) -> Result<Prepared, PrepareError> {
    let mut runner = Runner { script: script.clone(), options: options.clone() };
    let given = Texts { script: script.text.clone(), ..Texts::default() };
    let (mut written, mut writes) = runner.run_with_writes(&given);
    if options.interrupt.signal().is_none() && !written.is_complete() {
        return Err(PrepareError::Script(written.reports));
    }
    // The mistakes of a script say more, such as which expectation never ran.
    if options.interrupt.signal().is_none() && written.results == 0 && written.judgement == Judgement::Passed {
        return Err(PrepareError::NoExpectation(script.name.clone()));
    }
    if written.has_only_scheduler {
        return Err(PrepareError::OnlyScheduler(script.name.clone()));
    }

    let source = Source::new(&script.name, &given, &written.calls, Vec::new());
    let is_private =
        |name: &String| options.settings.iter().any(|(own, value)| own == name && written.mask.hide(value) != *value);
    let (private, public): (Vec<_>, Vec<_>) = options.settings.iter().cloned().partition(|(name, _)| is_private(name));
    let texts = source.written_out(&public, options.overrides.profile.as_deref());
    (runner.options.settings, runner.options.overrides.profile) = (private, None);
    if texts != given {
        // The calls have other places now.
        (written, writes) = runner.run_with_writes(&texts);
    }
    let source = Source::new(&script.name, &texts, &written.calls, writes);
    Ok(Prepared { runner, source, written })
}

/// Runs `runs` variants of a script, from the one with number 0, which is the script itself. `going_on` decides after
/// each batch whether to continue.
pub fn search(prepared: &Prepared, runs: u64, seed: u64, mut going_on: impl FnMut(&Search) -> bool) -> Search {
    let mut search = Search { faults: prepared.source.fault_count, ..Search::default() };
    while search.attempts < runs {
        let until = search.attempts.saturating_add(BATCH).min(runs);
        let tried: Vec<Tried> =
            (search.attempts..until).into_par_iter().map(|number| prepared.try_variant(number, seed)).collect();
        if prepared.runner.options.interrupt.signal().is_some() {
            break;
        }
        tried.iter().for_each(|tried| search.add(&prepared.source, tried));
        if !going_on(&search) {
            break;
        }
    }
    search
}

/// A variant with its run.
struct Tried {
    number: u64,
    variant: Variant,
    attempt: Attempt,
    /// For each expectation that has failed, whether the failure counts.
    counts: Vec<bool>,
}

impl Prepared {
    fn try_variant(&self, number: u64, seed: u64) -> Tried {
        let Prepared { runner, source, written } = self;
        let variant = source.variant(number, seed);
        let attempt = if number == 0 { written.clone() } else { runner.run(&variant.texts) };
        let comparison = Comparison { runner, texts: &source.texts, written, variant: &variant, attempt: &attempt };
        let judge = |failure: &FailedCheck| {
            !variant.has_moves || comparison.counts(failure, &variant.original(source, &failure.place))
        };
        let counts = attempt.failed.iter().map(judge).collect();
        Tried { number, variant, attempt, counts }
    }
}

impl Search {
    /// Whether nothing that counts has gone wrong.
    pub fn has_passed(&self) -> bool {
        let has_failed = !self.broken.is_empty() || !self.stopped.is_empty() || !self.failed_commands.is_empty();
        self.attempts > 0 && !has_failed && self.crashed.is_none() && self.list_steps_without_effect().is_empty()
    }

    /// The steps that had no effect in any attempt in which nothing was moved.
    pub fn list_steps_without_effect(&self) -> Vec<Mistake> {
        self.without_effect.list()
    }

    /// Number of the faults that at least one attempt has moved.
    pub fn count_moved_faults(&self) -> usize {
        self.moved.len()
    }

    pub fn count_set_aside(&self) -> u64 {
        self.set_aside.iter().chain(&self.errors_set_aside).map(|incident| incident.attempts).sum()
    }

    fn add(&mut self, source: &Source, tried: &Tried) {
        let Tried { variant, attempt, counts, .. } = tried;
        self.attempts += 1;
        self.attempts_with_moves += u64::from(variant.has_moves);
        self.moved.extend(&variant.moved_faults);

        for (failure, counts) in attempt.failed.iter().zip(counts) {
            if *counts {
                self.add_broken(source, tried, failure);
            } else {
                tried.note(source, &mut self.set_aside, &failure.expected, &failure.place);
            }
        }
        if attempt.judgement == Judgement::Crashed {
            self.crashed.get_or_insert_with(|| variant.texts.clone());
        }
        match attempt.reports.first() {
            Some(error) => {
                // An error in what the attempt has added is not the script's.
                let is_excused = variant.has_moves || variant.has_added(source, &error.place);
                let counts = !is_excused || attempt.judgement == Judgement::Crashed;
                let list = if counts { &mut self.stopped } else { &mut self.errors_set_aside };
                tried.note(source, list, &error.message, &error.place);
            }
            None if !variant.has_moves => self.add_mistakes(source, tried),
            None => {}
        }
    }

    fn add_broken(&mut self, source: &Source, tried: &Tried, failure: &FailedCheck) {
        let found = Broken {
            expected: failure.expected.clone(),
            place: tried.variant.original(source, &failure.place),
            attempts: 1,
            first: tried.number,
            failure: failure.clone(),
            texts: tried.variant.texts.clone(),
            complete: tried.attempt.is_complete(),
        };
        match self.broken.iter_mut().find(|known| known.place == found.place) {
            Some(known) if known.complete || !found.complete => known.attempts += 1,
            Some(known) => *known = Broken { attempts: known.attempts + 1, ..found },
            None => self.broken.push(found),
        }
    }

    fn add_mistakes(&mut self, source: &Source, tried: &Tried) {
        // Steps are known by their lines, and an added delay shares its line with a step of the script.
        if !tried.variant.has_delay {
            self.without_effect.add_run(&tried.attempt.steps);
        }
        let Judgement::Mistaken(mistakes) = &tried.attempt.judgement else { return };
        let mut noted = Vec::new();
        for mistake in mistakes.iter().filter(|mistake| mistake.kind != MistakeKind::NoEffect) {
            if noted.contains(&&mistake.place) {
                continue;
            }
            noted.push(&mistake.place);
            let hint = mistake.hint.as_ref().map_or_else(String::new, |hint| format!("; {hint}"));
            tried.note(source, &mut self.failed_commands, &format!("{}{hint}", mistake.message), &mistake.place);
        }
    }
}

impl Tried {
    /// Counts in a list what has happened at a place of this variant.
    fn note(&self, source: &Source, list: &mut Vec<Incident>, message: &str, place: &Place) {
        let place = self.variant.original(source, place);
        match list.iter_mut().find(|known| known.place == place) {
            Some(known) => known.attempts += 1,
            None => list.push(Incident {
                message: message.to_owned(),
                place,
                attempts: 1,
                first: self.number,
                texts: self.variant.texts.clone(),
                seed: self.attempt.seed,
            }),
        }
    }
}
