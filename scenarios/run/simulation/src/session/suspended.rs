//! A kubectl or etcdctl process between two answers: its state, and the program's stack as a cache.

use std::sync::Arc;

use replay::{Chunk, Process, Program, Progress, Replay, Run};

use crate::coroutine::Coroutine;

#[derive(Clone)]
pub(super) struct Suspended<P: Program> {
    pub(super) process: Process<P>,
    /// The suspended program, unless it has to be replayed from its answers.
    stack: Coroutine<Run<P>, Arc<P::Answer>>,
    /// The call it waits for.
    pub(super) waiting: Option<P::Call>,
    /// What it has reported at its end.
    pub(super) errors: Vec<P::Error>,
    /// The readings that the session has not taken yet.
    pub(super) readings: Vec<kubectl::Reading>,
}

/// Output of a program up to its next call.
pub(super) struct Output {
    pub(super) stdout: Vec<Chunk>,
    pub(super) stderr: Vec<Chunk>,
    /// Answers taken so far.
    pub(super) answered: usize,
    /// Watches that it has closed, by their number.
    pub(super) closed: Vec<usize>,
    pub(super) exit: Option<i32>,
}

/// A loop that discards its answers is replayed from its start if it has at most this many: cheaper than keeping its
/// stack.
const SHORT: usize = 4;

impl<P: Program> Suspended<P> {
    pub(super) fn new(process: Process<P>) -> Self {
        Suspended { process, stack: Coroutine::default(), waiting: None, errors: Vec::new(), readings: Vec::new() }
    }

    /// Runs the program up to its next call or its end.
    pub(super) fn run(&mut self, program: impl Fn(Replay<'_, P>) -> Run<P> + Send + Sync + 'static) -> Output {
        let run = self.resume(program);
        if run.resume.is_some() {
            self.stack.give_up();
        }
        let answered = self.process.answered();
        self.process.forget(&run);
        self.errors = run.errors;
        self.readings.extend(run.readings);
        let exit = match run.progress {
            Progress::Done { exit_code } => Some(exit_code),
            Progress::Waiting(call) => {
                self.waiting = Some(call);
                None
            }
        };
        Output { stdout: run.stdout, stderr: run.stderr, answered, closed: run.closed, exit }
    }

    /// Continues the program, or replays it from its answers.
    fn resume(&mut self, program: impl Fn(Replay<'_, P>) -> Run<P> + Send + Sync + 'static) -> Run<P> {
        let answered = self.process.answers.last().and_then(|answer| self.stack.answer(answer.clone()));
        if let Some(run) = answered {
            return run;
        }
        if self.process.resume.is_some() && self.process.answers.len() <= SHORT {
            return replay::run(&self.process, program);
        }
        let process = self.process.clone();
        let program = Arc::new(program);
        let again = program.clone();
        let started = self
            .stack
            .start(move |port| replay::converse(&process, &mut |run| port.ask(run), |replay| program(replay)));
        started.unwrap_or_else(|| replay::run(&self.process, |replay| again(replay)))
    }

    /// Records the answer to the call it waits for.
    pub(super) fn answer(&mut self, answer: P::Answer) {
        self.waiting = None;
        self.process.answers.push(Arc::new(answer));
    }

    /// Frees what only a running process needs.
    pub(super) fn end(&mut self) {
        self.waiting = None;
        self.stack.give_up();
        self.process.answers = Vec::new();
    }
}
