//! Runs a script and notes which of its expectations fail.

use script::{FailedCheck, Options, Place, Script, Unwatched, run};
use simulation::session::{Nanos, Session};
use trace_file::jsonl;
use trace_file::packed::Wanted;
use wavetank_engine::objects::Kind;
use wavetank_engine::protocol::request::Verb;
use wavetank_engine::trace::What;

/// Writes after the first ones are not looked at.
const MAX_WRITES: usize = 10_000;

/// What an attempt has shown.
#[derive(Clone, Debug, Default)]
pub(super) struct Attempt {
    /// Expectations that failed, each once, in the order of their failures.
    pub failed: Vec<FailedCheck>,
    /// How many results of expectations there were.
    pub results: u64,
    /// The error that ended the script early, and where.
    pub error: Option<(String, Place)>,
    /// Whether the error is a panic of the simulator.
    pub crashed: bool,
    /// All errors.
    pub reports: Vec<script::Report>,
    /// End of virtual time. [ns]
    pub end: u64,
    /// When which client has changed an object.
    pub writes: Vec<Write>,
    /// Whether the cluster has `only: "scheduler"`.
    pub has_only_scheduler: bool,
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

impl Attempt {
    /// Runs a text in place of the script's own.
    pub fn run(script: &Script, text: &str, options: &Options) -> Attempt {
        Attempt::observed(script, text, options, |_| Vec::new())
    }

    /// The same, with the writes of the run.
    pub fn run_with_writes(script: &Script, options: &Options) -> Attempt {
        Attempt::observed(script, &script.text, options, writes)
    }

    fn observed(script: &Script, text: &str, options: &Options, writes: fn(&Session) -> Vec<Write>) -> Attempt {
        let script = Script { text: text.to_owned(), ..script.clone() };
        let run = run(&script, options, Box::new(Unwatched));
        if let Some(crash) = run.crash() {
            let error = Some((crash.message.clone(), crash.place.clone()));
            return Attempt { reports: vec![crash.clone()], error, crashed: true, ..Attempt::default() };
        }
        let results = run.checks.passed + run.checks.failed.len() as u64;
        let mut failed: Vec<FailedCheck> = Vec::new();
        for check in run.checks.failed {
            if !failed.iter().any(|known| known.place == check.place) {
                failed.push(check);
            }
        }
        Attempt {
            failed,
            results,
            crashed: false,
            error: run.reports.first().map(|report| (report.message.clone(), report.place.clone())),
            reports: run.reports,
            end: run.session.as_ref().map_or(0, |session| session.now()),
            writes: run.session.as_ref().map(writes).unwrap_or_default(),
            has_only_scheduler: run.session.as_ref().is_some_and(|session| session.world().setup().only_scheduler),
        }
    }
}
