//! Adds to the record of effects, and concludes it at the end of the script.

use std::collections::BTreeMap;

use simulation::duration;
use simulation::session::Session;
use simulation::session::effects::{self, Judged, Record, Request};
use simulation::target::Selection;

use super::{Host, Plan};
use crate::effects::freshness::{BlindCheck, LastRead, Subject};
use crate::errors::{Fallible, Place, Problem};
use crate::mistakes::{Mistake, Steps, list_intended_lines};
use crate::notices::SHOWN;
use crate::outline::Item;
use crate::reading::calls::find_dropped_tests;
use crate::reading::due_checks::{Excused, find_due_checks};

impl Host {
    /// Records something that is judged at the end of the script.
    pub fn ask(&mut self, place: &Place, request: Request) {
        if let Some(session) = &mut self.session {
            effects::add(session, (place.file.as_str().into(), place.line), request);
        }
    }

    /// Records a target that selects nothing now.
    pub fn note_empty(&mut self, place: &Place, selection: Selection, may_be_absent: bool) {
        if self.effects.is_new_selection(place, &selection) {
            self.ask(place, Request::Selection { selection: Box::new(selection), may_be_absent });
        }
    }

    /// Notes that the script has read a status or a counter of requests.
    pub fn note_state_read(&mut self) {
        if let Some(session) = &mut self.session {
            effects::note_state_read(session);
        }
    }

    /// Notes that the script has got a new value from the cluster.
    pub fn note_read(&mut self) {
        self.note_read_of(None);
    }

    /// The same, with a subject if the value consists of objects.
    pub fn note_read_of(&mut self, subject: Option<Subject>) {
        let read = if self.is_disturbed() { LastRead::AfterDisturbance } else { LastRead::BeforeDisturbance };
        self.effects.freshness.note_read(read, subject, self.standing.testing.is_some());
    }

    /// Whether a fault, a rollout or a removal of pods has begun.
    pub fn is_disturbed(&mut self) -> bool {
        self.session.as_mut().is_some_and(|session| Record::of(session).find_first_disturbance().is_some())
    }

    /// Notes that an expectation has held. It is a mistake to check the state from before a fault or rollout.
    pub fn note_check(&mut self, place: &Place, function: &str) {
        if !self.effects.freshness.has_only_early_reads() {
            self.effects.freshness.note_sighted_check();
        } else if self.is_disturbed() {
            self.effects.freshness.note_blind_check(place);
        }
        if self.session.as_mut().is_some_and(effects::note_check) {
            self.add_early_wait(place, function);
        }
    }

    /// A lesson may well show how things look at first.
    pub fn add_early_wait(&mut self, place: &Place, function: &str) {
        if self.page.is_some() {
            return;
        }
        let problem = Problem::new(format!("`{function}` was satisfied before the fault or rollout could show"));
        let hint = "first let time pass with run_for(…), or wait(…, \"rolled out\") for a rollout";
        self.effects.add(place.clone(), problem.hint(hint));
    }

    /// Adds the mistake of an action that the cluster has refused or blocked, unless a later verdict reports it.
    pub fn add_unless_reported(&mut self, place: Place, problem: Problem) {
        if !self.session.as_ref().is_some_and(Session::is_followed) {
            self.effects.add(place, problem);
        } else if self.unreported.iter().all(|(known, _)| *known != place) {
            self.unreported.push((place, problem));
        }
    }

    /// Called when no verdict can report the refusals so far any more.
    pub fn add_unreported(&mut self) {
        for (place, problem) in std::mem::take(&mut self.unreported) {
            self.effects.add(place, problem);
        }
    }

    /// Corrects the transcript where the cluster has refused what a function has sent.
    pub(super) fn report_refusals(&mut self) -> Fallible<()> {
        let Some(session) = &mut self.session else { return Ok(()) };
        for refusal in std::mem::take(&mut Record::of(session).refusals) {
            self.say_caveat(&refusal)?;
        }
        Ok(())
    }

    /// Judges what was still open, for a script that has run to its end and whose cluster ends with it.
    pub fn conclude_effects(&mut self) {
        // A copy without a cluster has been handed to a verdict.
        for aside in self.asides.iter_mut().filter(|aside| aside.session.is_some()) {
            self.unreported.append(&mut aside.unreported);
        }
        self.add_unreported();
        self.judge_requests();
        self.judge_plans();
        self.judge_traces();
        // After a failure a script may leave early. A lesson shows its results instead.
        if self.page.is_none() && self.checks.failed.is_empty() {
            self.judge_checks();
            self.judge_reads();
        }
        for (place, name) in self.closures.iter().flat_map(|closures| closures.list_uncalled()) {
            let problem = Problem::new(format!("the cluster never called `{name}`"));
            self.effects.add(place, problem.hint("give it an object to work on, and let time pass"));
        }
    }

    /// The steps, with their places as the user knows them.
    pub fn take_steps(&mut self) -> Steps {
        let effects = std::mem::take(&mut self.effects);
        let mut steps = Steps::default();
        for (file, line) in effects.reached.iter() {
            let place = self.in_source(Place { file: file.to_owned(), line, column: 0 });
            steps.reached.add(&place.file, place.line);
        }
        // A recording of `serve` repeats what its clients did, and sets out to prove nothing.
        if self.is_recording {
            return steps;
        }

        let mut intended = BTreeMap::new();
        for mistake in effects.finish() {
            let Place { file, line, .. } = &mistake.place;
            let lines = intended.entry(file.clone()).or_insert_with(|| list_intended_lines(&self.read_source(file)));
            if !lines.contains(line) {
                steps.without_effect.push(Mistake { place: self.in_source(mistake.place), ..mistake });
            }
        }
        steps
    }

    /// A request has taken effect if it did so once, in any copy of the cluster.
    fn judge_requests(&mut self) {
        let copies = self.asides.iter().filter_map(|aside| aside.session.as_ref());
        let mut results = BTreeMap::new();
        for Judged { line, subject, problem } in self.session.iter().chain(copies).flat_map(effects::judge) {
            let is_split = self.effects.split_lines.contains(&(line.0.to_string(), line.1));
            let subject = (!is_split).then_some(subject);
            if problem.is_none() {
                results.insert((line, subject), None);
            } else {
                results.entry((line, subject)).or_insert(problem);
            }
        }
        for (((file, line), _), problem) in results {
            if let Some(problem) = problem {
                self.effects.add(Place { file: file.to_string(), line, column: 0 }, Problem::of(problem));
            }
        }
    }

    fn judge_plans(&mut self) {
        let copies = self.asides.iter().map(|aside| (&aside.session, &aside.schedule));
        let mut skipped = Vec::new();
        for (session, schedule) in [(&self.session, &self.schedule)].into_iter().chain(copies) {
            let Some(end) = session.as_ref().map(|session| duration::text(session.now())) else { continue };
            for ((at, _), plan) in schedule {
                let (Plan::At { given_at, .. } | Plan::During { given_at, .. }) = plan else { continue };
                let what = format!("the action planned for {}", duration::text(*at));
                let why = format!("did not run: the script ended at {end}");
                skipped.push(format!("{what} at {given_at} {why}"));
                let problem = Problem::new(format!("{what} {why}")).hint("let more time pass with run_for(…)");
                self.effects.add(given_at.clone(), problem);
            }
        }
        for text in skipped.iter().take(SHOWN) {
            // This fails if the transcript is full; the mistakes have it as well.
            let _ = self.say_remark("", text);
        }
        self.noticing.notices.skipped = skipped;

        for handle in std::mem::take(&mut self.idle_chaos) {
            let place = self.fault_places[&handle].clone();
            let problem = Problem::new("`chaos` started no fault before the script ended");
            self.effects.add(place, problem.hint("run for longer, or shorten the time between failures"));
        }
    }

    fn judge_traces(&mut self) {
        let Some(recorder) = self.session.as_ref().and_then(|session| session.recorder()) else { return };
        // The cluster runs on for the snapshot, so what the script does last may still fill a trace.
        let acts = |item: &Item| matches!(item, Item::Command(_) | Item::Action { .. });
        let last_action = self.outline.parts.iter().rposition(|part| acts(&part.item) && part.ended == self.now());
        for (part, place) in std::mem::take(&mut self.effects.traces) {
            if let Some(Item::Trace { target, index }) = self.outline.parts.get(part).map(|part| &part.item)
                && recorder.trace(*index).is_empty()
                && last_action < Some(part)
                && !self.effects.has_mistake(&place)
            {
                let problem = Problem::new(format!("the trace of {target} is empty"));
                self.effects.add(place, problem.hint("call `snapshot_trace` before the action that it is to record"));
            }
        }
    }

    fn judge_checks(&mut self) {
        let Some(program) = &self.program else { return };
        let place = |line| Place { file: program.main.to_string(), line, column: 0 };
        let excused = match self.checks.passed {
            _ if !self.asked.is_empty() => Excused::Conditional,
            0 => Excused::None,
            _ => Excused::Alternatives,
        };
        for line in find_due_checks(&program.ast, excused) {
            if !self.effects.checked_lines.contains(&line) {
                let hint = "look for a loop over an empty list, a false condition, or a function that nothing calls";
                self.effects.add(place(line), Problem::new("this expectation never ran").hint(hint));
            }
        }
        for line in find_dropped_tests(&program.ast) {
            let problem = Problem::new("nothing uses the result of this condition");
            self.effects.add(place(line), problem.hint("write expect(condition, \"message\")"));
        }
    }

    fn judge_reads(&mut self) {
        let Some(session) = &mut self.session else { return };
        for BlindCheck { place, subject } in self.effects.freshness.list_blind_checks() {
            let Some((file, line)) = Record::of(session).find_first_disturbance() else { return };
            let subject = subject.map_or_else(|| "the cluster".to_owned(), |subject| subject.describe());
            let text = format!("no check has read {subject} since the fault or rollout of {file}:{line}");
            let hint = "a variable keeps what was read once, so read it again, or move this check above that line";
            self.effects.add(place, Problem::new(text).hint(hint));
        }
    }
}
