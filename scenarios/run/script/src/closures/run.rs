//! A reconcile in progress: it is replayed over its log, and stops at the first request without an answer.

use std::sync::Arc;

use rhai::{Dynamic, EvalAltResult, Position};
use simulation::coroutine::Port;
use simulation::number::with_commas;
use wavetank_engine::client::connection::Call;
use wavetank_engine::client::routine::Outcome;
use wavetank_engine::kernel::Instant;
use wavetank_engine::objects::status::Status;
use wavetank_engine::objects::{Key, Kind, Object, Text};
use wavetank_engine::scripted::{Again, Caches, End, Logged, Ran, Reconcile, Said};

use super::values::Kinds;
use crate::errors::{Fallible, Problem};

/// Requests of one reconcile.
const MAX_REQUESTS: usize = 1_000;

/// The state behind `api`, `cache` and the other functions. It is empty for plugins and webhooks.
pub(crate) struct Run {
    /// False for plugins and webhooks.
    reconciles: bool,
    pub key: Key,
    pub kind: Kind,
    caches: Caches,
    custom_kinds: Arc<[Kind]>,
    log: Vec<Logged>,
    cursor: usize,
    new: Vec<Logged>,
    /// How many requests it has made.
    requests: usize,
    /// The request at which it stops.
    call: Option<Call>,
    stopped: bool,
    /// For a coroutine: how it waits for an answer.
    port: Option<Port<Ran, Resumed>>,
    pub now: Instant,
    /// The results of `now()`.
    pub given_times: Vec<String>,
    pub again: Again,
}

/// The answer with which a suspended reconcile continues.
pub(crate) struct Resumed {
    pub caches: Caches,
    pub answer: Logged,
}

/// An error of the API server, as a script catches it.
#[derive(Clone, Debug)]
pub(crate) struct ApiError(pub Status);

impl Default for Run {
    fn default() -> Self {
        Run {
            reconciles: false,
            key: Key::new("", ""),
            kind: Kind::Pod,
            caches: Arc::default(),
            custom_kinds: Arc::default(),
            log: Vec::new(),
            requests: 0,
            cursor: 0,
            new: Vec::new(),
            call: None,
            stopped: false,
            port: None,
            now: Instant::START,
            given_times: Vec::new(),
            again: Again::No,
        }
    }
}

impl Run {
    /// The run of a reconcile.
    pub fn of(reconcile: &Reconcile<'_>, custom_kinds: Arc<[Kind]>) -> Self {
        Run {
            reconciles: true,
            key: reconcile.key.clone(),
            kind: reconcile.kind,
            caches: reconcile.caches.clone(),
            custom_kinds,
            log: reconcile.log.to_vec(),
            requests: reconcile.log.iter().filter(|step| matches!(step, Logged::Answer(_))).count(),
            now: reconcile.started,
            ..Run::default()
        }
    }

    /// The same run in a coroutine.
    pub fn waiting(self, port: Port<Ran, Resumed>) -> Self {
        Run { port: Some(port), ..self }
    }

    /// For a coroutine: the steps up to the request at which it waits. It has no caches until it is resumed.
    pub fn pause(&mut self) -> Option<(Port<Ran, Resumed>, Ran)> {
        let port = self.port.clone()?;
        let call = self.call.take_if(|_| self.stopped)?;
        self.caches = Caches::default();
        self.log.extend(self.new.iter().cloned());
        let logged = std::mem::take(&mut self.new);
        Some((port, Ran { logged, end: End::Waits(Box::new(call)), memory: None }))
    }

    /// Continues at that request with its answer.
    pub fn resume(&mut self, resumed: Resumed) {
        self.caches = resumed.caches;
        self.log.push(resumed.answer);
        self.cursor -= 1;
        self.stopped = false;
    }

    /// An empty run with the same key.
    pub fn emptied(&self) -> Self {
        Run { key: self.key.clone(), kind: self.kind, ..Run::default() }
    }

    /// New steps, the pending request, and whether the key is reconciled again.
    pub fn finish(self) -> (Vec<Logged>, Option<Call>, Again) {
        (self.new, self.call.filter(|_| self.stopped), self.again)
    }

    /// The next step of the log, if there is one; an error if the run has stopped or is not a reconcile.
    fn step(&mut self) -> Fallible<Option<Logged>> {
        if !self.reconciles {
            let problem = Problem::new("this function cannot read or write anything in the cluster");
            return Err(problem.hint("it can only use its arguments").into());
        }
        if self.stopped {
            return Err(stop());
        }
        let step = self.log.get(self.cursor).cloned();
        self.cursor += 1;
        Ok(step)
    }

    pub fn kinds(&self) -> Kinds {
        Kinds { cached: self.caches.iter().map(|(kind, _)| *kind).collect(), defined: self.custom_kinds.clone() }
    }

    /// Reads the cache, or repeats what an earlier run has read.
    pub fn read(
        &mut self,
        kind: Kind,
        look: impl FnOnce(&wavetank_engine::client::Store) -> Vec<Arc<Object>>,
    ) -> Fallible<Arc<[Arc<Object>]>> {
        if let Some(Logged::Read(objects)) = self.step()? {
            return Ok(objects);
        }
        let Some((_, store)) = self.caches.iter().find(|(known, _)| *known == kind) else {
            self.cursor -= 1;
            let known: Vec<&str> = self.caches.iter().map(|(kind, _)| kind.plural()).collect();
            let plural = kind.plural();
            return Err(Problem::new(format!(
                "this controller has no cache of {plural}, only of {}",
                known.join(", ")
            ))
            .hint(format!(
                "add the kind to the controller with reads: [\"{plural}\"], or ask the API server with api.get(…)"
            ))
            .into());
        };
        let objects: Arc<[Arc<Object>]> = look(store).into();
        self.new.push(Logged::Read(objects.clone()));
        Ok(objects)
    }

    /// Sends a request and waits for the answer.
    pub fn ask(&mut self, call: impl FnOnce() -> Fallible<Call>) -> Fallible<Outcome> {
        match self.step()? {
            Some(Logged::Answer(Some((at, outcome)))) => {
                self.now = self.now.max(at);
                return Ok(outcome);
            }
            Some(_) => {}
            None if self.requests >= MAX_REQUESTS => {
                self.cursor -= 1;
                let text = format!("one reconcile has made {} requests", with_commas(MAX_REQUESTS as u64));
                return Err(Problem::new(text)
                    .hint(
                        "check for a loop that never ends, or do the rest of the work later: return \
                         requeue_after(\"1s\")",
                    )
                    .fatal());
            }
            None => {
                self.call = Some(call().inspect_err(|_| self.cursor -= 1)?);
                self.requests += 1;
            }
        }
        self.stopped = true;
        Err(stop())
    }

    /// Creates an Event, once.
    pub fn event(&mut self, event: impl FnOnce() -> Fallible<Said>) -> Fallible<()> {
        if self.step()?.is_none() {
            let event = event().inspect_err(|_| self.cursor -= 1)?;
            self.new.push(Logged::Event(Box::new(event)));
        }
        Ok(())
    }

    /// Prints a line, once.
    pub fn print(&mut self, line: &str) -> Fallible<()> {
        if self.step()?.is_none() {
            self.new.push(Logged::Line(Text::from(line.to_owned())));
        }
        Ok(())
    }
}

/// The error that ends a run at a pending request; a script's `try` cannot catch it.
fn stop() -> Box<EvalAltResult> {
    EvalAltResult::ErrorTerminated(Dynamic::UNIT, Position::NONE).into()
}

impl From<Status> for ApiError {
    fn from(status: Status) -> Self {
        ApiError(status)
    }
}

impl From<ApiError> for Box<EvalAltResult> {
    fn from(error: ApiError) -> Self {
        EvalAltResult::ErrorRuntime(Dynamic::from(error), Position::NONE).into()
    }
}
