//! Runs a script and notes which of its expectations fail.

use std::collections::BTreeSet;
use std::sync::Arc;

use inputs::files::UserFiles;
use private_text::Mask;
use script::experiment::{Experiment, Site};
use script::variation::{CallRecord, Disturbance, Pause, Variation};
use script::{FailedCheck, Judgement, Options, Place, Purpose, Run, Script, Steps, Unwatched};
use simulation::session::{Nanos, Session};
use trace_file::jsonl;
use trace_file::packed::Wanted;
use wavetank_engine::objects::Kind;
use wavetank_engine::protocol::request::Verb;
use wavetank_engine::trace::What;

use super::texts::Texts;

/// Writes after the first ones are not looked at.
const MAX_WRITES: usize = 10_000;

/// What an attempt has shown.
#[derive(Clone, Debug)]
pub(super) struct Attempt {
    /// How it has ended, as a test.
    pub judgement: Judgement,
    /// Expectations that failed, each once, in the order of their failures.
    pub failed: Vec<FailedCheck>,
    /// How many results of expectations there were.
    pub results: u64,
    /// The errors that ended the script early, or the panic of the simulator.
    pub reports: Vec<script::Report>,
    /// End of virtual time. [ns]
    pub end: u64,
    /// The seed of the cluster, if the script has made one.
    pub seed: Option<u64>,
    pub calls: CallRecord,
    pub steps: Steps,
    /// The numbers of the commands that failed. The commands that a wait repeats are not counted.
    pub failed_commands: Vec<usize>,
    /// Whether the cluster has `only: "scheduler"`.
    pub has_only_scheduler: bool,
    pub mask: Mask,
}

/// A request that changes an object arrives at the API server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Write {
    /// Virtual time. [ns]
    pub at: Nanos,
    /// The client's name, as faults take it.
    pub client: String,
}

/// The writes of a run, without renewals of leases and events; at most `MAX_WRITES` of them.
fn writes(session: &Session) -> Vec<Write> {
    let mut found = Vec::new();
    let setup = session.world().setup();
    let read = session.each_record(Wanted::All, |record| {
        let What::Request { from, verb, .. } = &record.note.what else { return };
        let minor = matches!(record.note.object, Some((Kind::Lease | Kind::Event, _)));
        if !matches!(verb, Verb::Get | Verb::List | Verb::Watch) && !minor && found.len() < MAX_WRITES {
            let at = record.at.since(session.zero()).as_nanos();
            found.push(Write { at, client: jsonl::agent_name(setup, *from) });
        }
    });
    // Without them the search has less to go by.
    read.map_or(Vec::new(), |()| found)
}

/// Runs other texts in place of a script's own.
#[derive(Clone, Debug)]
pub(super) struct Runner {
    pub script: Script,
    pub options: Options,
}

impl Runner {
    pub fn run(&self, texts: &Texts) -> Attempt {
        self.run_paused(texts, None)
    }

    pub fn run_paused(&self, texts: &Texts, pause: Option<Pause>) -> Attempt {
        let (script, options) = self.vary(texts, pause);
        Attempt::of(script::run(&script, &options, Box::new(Unwatched)))
    }

    /// Also returns when which client has changed an object.
    pub fn run_with_writes(&self, texts: &Texts) -> (Attempt, Vec<Write>) {
        let (script, options) = self.vary(texts, None);
        let run = script::run(&script, &options, Box::new(Unwatched));
        let writes = run.session.as_ref().filter(|_| run.crash().is_none()).map_or_else(Vec::new, writes);
        (Attempt::of(run), writes)
    }

    /// Runs the texts without some of their disturbances, as `why` does. `None` if they have no such disturbance.
    pub fn run_without(
        &self,
        texts: &Texts,
        pause: Option<Pause>,
        is_left_out: impl Fn(&Disturbance) -> bool,
    ) -> Option<Attempt> {
        let (script, options) = self.vary(texts, pause);
        let files = UserFiles::real();
        let whole = Experiment { max_events: u64::MAX, ..Experiment::default() };
        let (run, record, _) = script::run_experiment(&files, &script, &options, whole.clone());

        let places =
            run.outline.calls.disturbances.iter().filter(|it| is_left_out(it)).filter_map(|it| it.place.clone());
        let sites: BTreeSet<Site> = places.map(|place| (place.file, place.line, place.column)).collect();
        let left_out = BTreeSet::from_iter(
            record.calls.iter().map(|call| &call.id).filter(|id| sites.contains(&id.site)).cloned(),
        );
        if left_out.is_empty() {
            return None;
        }
        let experiment = Experiment { left_out, control: Some(Arc::new(record)), ..whole };
        Some(Attempt::of(script::run_experiment(&files, &script, &options, experiment).0))
    }

    fn vary(&self, texts: &Texts, pause: Option<Pause>) -> (Script, Options) {
        let variation = Some(Variation { modules: texts.modules.clone(), pause });
        (Script { text: texts.script.clone(), ..self.script.clone() }, Options { variation, ..self.options.clone() })
    }
}

impl Attempt {
    fn of(run: Run) -> Attempt {
        let judgement = run.judge(Purpose::Test);
        let mask = run.mask().clone();
        let results = run.checks.passed + run.checks.failed.len() as u64;
        let mut failed: Vec<FailedCheck> = Vec::new();
        // After a panic, neither the cluster nor what was found in it can be trusted.
        let is_sound = judgement != Judgement::Crashed;
        for check in run.checks.failed.into_iter().filter(|_| is_sound) {
            if !failed.iter().any(|known| known.place == check.place) {
                failed.push(check);
            }
        }

        let commands = run.commands.iter().enumerate().filter(|(index, _)| !run.outline.attempts.contains_key(index));
        let codes = commands.map(|(_, command)| command.code.unwrap_or(0));
        let failed_commands = codes.enumerate().filter(|(_, code)| *code != 0).map(|(number, _)| number).collect();
        let session = run.session.as_ref().filter(|_| is_sound);
        Attempt {
            judgement,
            failed,
            results,
            reports: run.reports,
            end: session.map_or(0, Session::now),
            seed: session.map(|session| session.world().setup().seed.0),
            calls: run.outline.calls,
            steps: run.steps,
            failed_commands,
            has_only_scheduler: session.is_some_and(|session| session.world().setup().only_scheduler),
            mask,
        }
    }

    /// Whether the script ran to its end.
    pub fn is_complete(&self) -> bool {
        self.reports.is_empty()
    }

    /// Whether the expectation at a place held each time after so many disturbances. `None` if it was not checked then.
    pub fn holds_after(&self, place: &Place, disturbances: usize) -> Option<bool> {
        let results = self.calls.results.iter().filter(|result| result.place == *place && result.after >= disturbances);
        results.map(|result| result.held).reduce(|all, held| all && held)
    }

    /// The faults that the script has not repaired, each with its target.
    pub fn list_unrepaired(&self) -> BTreeSet<(&'static str, Option<String>)> {
        let faults = self.calls.disturbances.iter().filter(|fault| fault.needs_repair);
        faults.map(|fault| (fault.function, fault.target.clone())).collect()
    }
}
