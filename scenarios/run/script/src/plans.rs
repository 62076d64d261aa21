//! What a script has planned for the time after its end: closures of `at` and `during`, `chaos`, the ends of faults.
//!
//! A served cluster outlives its script. It lends its session to the script's host whenever a plan is due, so the plan
//! runs through the same code as in the replay of the recording.

use std::collections::BTreeMap;
use std::mem;
use std::sync::{Arc, Mutex};

use rhai::{AST, Dynamic, Engine, EvalAltResult, GlobalRuntimeState, NativeCallContext, Position};
use simulation::assumptions::Assumption;
use simulation::session::{Nanos, Session};
use simulation::transcript::Transcript;

use crate::call::{Call, Function};
use crate::closures::Program;
use crate::diagnosis::explain;
use crate::drive;
use crate::errors::Report;
use crate::functions::terminal;
use crate::host::{Plan, Shared, borrow};
use crate::imports::lock;
use crate::interrupt::Interrupt;
use crate::options::{PAGE_HORIZON, Unwatched};

/// The function by which [`Globals`] are saved.
const SAVE_GLOBALS: &str = "__save_globals";
/// A script's closures can only be run within the call of some function.
static FUNCTION: Function = terminal::step_function("serve", 0..=0, |_| Ok(Dynamic::UNIT));

/// The remaining plans of a script that has ended.
pub struct Plans {
    engine: Engine,
    host: Shared,
    program: Program,
    globals: GlobalRuntimeState,
    schedule: BTreeMap<(Nanos, u64), Plan>,
    /// Takes the place of the caller's session while the host has that.
    stand_in: Option<Session>,
}

/// What plans have produced.
pub struct Acted {
    pub transcript: Transcript,
    pub assumptions: Vec<Assumption>,
    /// The error at which a closure has stopped. Other plans remain.
    pub error: Option<Report>,
}

/// The functions, imports and constants of a script. Rhai drops them at its end, and a plan such as `Fn("heal")`,
/// unlike a closure, does not keep them.
#[derive(Clone, Default)]
pub(super) struct Globals(Arc<Mutex<Option<GlobalRuntimeState>>>);

impl Globals {
    /// The script with calls that save them here: at its end, and at its start in case that it returns early.
    pub fn saved_by(&self, script: &AST, engine: &mut Engine) -> AST {
        let saved = self.clone();
        engine.register_raw_fn(SAVE_GLOBALS, [], move |context, _| {
            *lock(&saved.0) = Some(context.global_runtime_state().clone());
            Ok(())
        });

        let mut call = engine.compile(format!("{SAVE_GLOBALS}();")).expect("a call without arguments is valid Rhai");
        call.set_source(script.source().unwrap_or_default());
        call.merge(script).merge(&call)
    }
}

impl Plans {
    /// Takes them out of the host; `None` if there are none.
    pub(super) fn take(engine: Engine, shared: &Shared, globals: &Globals) -> Option<Plans> {
        let mut host = borrow(shared);
        if host.schedule.is_empty() {
            return None;
        }

        let program = host.program.clone()?;
        let globals = lock(&globals.0).take()?;
        let schedule = mem::take(&mut host.schedule);
        let stand_in = host.session.clone();
        host.watcher = Box::new(Unwatched);

        Some(Plans { engine, host: shared.clone(), program, globals, schedule, stand_in })
    }

    /// When the next one is due. After a signal no code of the script runs, so none is.
    pub fn next_at(&self) -> Option<Nanos> {
        let ((at, _), _) = self.schedule.first_key_value()?;
        self.program.interrupt.signal().is_none().then_some(*at)
    }

    /// Carries out those that are due. Virtual time passes if a closure waits.
    pub fn run_due(&mut self, session: &mut Session) -> Acted {
        self.borrow_session(session);
        let result = panics::contain(|| {
            self.catch_up();

            let context = NativeCallContext::new_with_all_fields(
                &self.engine,
                FUNCTION.name,
                None,
                &self.globals,
                Position::NONE,
            );
            let main = &self.program.main;
            drive::run_due(&Call {
                context: &context,
                host: &self.host,
                function: &FUNCTION,
                main,
                args: Vec::new(),
                stores_output: true,
            })
        });
        self.return_session(session);

        let error = result.unwrap_or_else(|crash| crash.resume()).err().and_then(|error| self.report(&error));
        let mut host = borrow(&self.host);
        let assumptions = mem::take(&mut host.noticing.notices).assumptions.all().to_vec();
        Acted { transcript: mem::take(&mut host.transcript), assumptions, error }
    }

    fn borrow_session(&mut self, session: &mut Session) {
        let mut host = borrow(&self.host);
        session.set_interrupt(self.program.interrupt.clone());
        // A cluster may be served for any time, but a closure must not wait for ever.
        host.options.until = session.now().saturating_add(PAGE_HORIZON);

        host.schedule = mem::take(&mut self.schedule);
        host.session = self.stand_in.take().map(|stand_in| mem::replace(session, stand_in));
    }

    fn return_session(&mut self, session: &mut Session) {
        let mut host = borrow(&self.host);
        self.schedule = mem::take(&mut host.schedule);
        self.stand_in = host.session.take().map(|own| mem::replace(session, own));

        session.set_interrupt(Interrupt::default());
    }

    /// Takes what the script's processes and controllers have printed since the last plan. Closures may read it, but
    /// it is not their output, nor are the errors theirs.
    fn catch_up(&self) {
        let mut host = borrow(&self.host);
        let _ = host.collect();
        host.closure_error = None;
        host.transcript = Transcript::new();
    }

    fn report(&self, error: &EvalAltResult) -> Option<Report> {
        let Program { main, texts, names, interrupt, .. } = &self.program;
        if matches!(error, EvalAltResult::Exit(..)) || interrupt.signal().is_some() {
            return None;
        }

        let of_closure = borrow(&self.host).closure_error.take();
        Some(of_closure.unwrap_or_else(|| explain(error, main, &lock(texts), names)))
    }
}
