//! A command-line program as a value: its arguments and the answers to its calls so far.
//!
//! kubectl and etcdctl are written as straight-line code. [`run`] executes such a program from its start with the
//! recorded answers and stops at the first call that has none, so a [`Process`] can be cloned with the simulated
//! cluster. [`converse`] continues with each answer as it arrives; a host that keeps the program's stack does not
//! execute it from its start for each.

use std::fmt::Debug;
use std::sync::Arc;

use typed_arena::Arena;

/// The types of one program. The implementing type holds what a process depends on besides arguments and input.
pub trait Program: Clone + Debug + Default + Send + 'static {
    /// Something the program waits for.
    type Call: Clone + Debug + PartialEq + Send + 'static;
    /// The answer to a call.
    type Answer: Clone + Debug + Send + Sync + 'static;
    /// The state of a loop that needs none of the earlier answers.
    type Loop: Clone + Debug + Send + 'static;
    /// Why the program has failed, for a host that would otherwise have to read its standard error.
    type Error: Clone + Debug + Send + Sync + 'static;

    /// A call that needs no answer: a program that the host has given up stops at it.
    const NO_CALL: Self::Call;

    /// The time at which the program receives an answer. [ns since the Unix epoch]
    fn at(answer: &Self::Answer) -> i64;
}

/// A process: all state that determines how it continues.
#[derive(Clone, Debug)]
pub struct Process<P: Program> {
    pub program: P,
    /// The arguments without the program's name: `["get", "pods"]`.
    pub argv: Vec<String>,
    pub stdin: Option<String>,
    /// Start time. [ns since the Unix epoch]
    pub started: i64,
    /// The answers to its calls so far, in the order of the calls; those before `resume` are left out.
    pub answers: Vec<Arc<P::Answer>>,
    /// State of a long loop at the point where older answers were dropped, see [`Process::forget`].
    pub resume: Option<Resume<P::Loop>>,
}

impl<P: Program> Process<P> {
    /// A process that starts at `started`.
    pub fn new(argv: Vec<String>, stdin: Option<String>, started: i64) -> Self {
        Process { program: P::default(), argv, stdin, started, answers: Vec::new(), resume: None }
    }

    /// Drops the answers that `run` no longer needs, so that a watch of n events takes n steps, not n².
    pub fn forget(&mut self, run: &Run<P>) {
        if let Some(resume) = &run.resume {
            self.answers.clear();
            self.resume = Some(resume.clone());
        }
    }

    /// Number of answers since the process started.
    pub fn answered(&self) -> usize {
        self.resume.as_ref().map_or(0, |resume| resume.answers) + self.answers.len()
    }
}

/// State of a process in a loop that needs none of its earlier answers.
#[derive(Clone, Debug)]
pub struct Resume<L> {
    /// Answers taken before this point.
    answers: usize,
    /// Watches opened before this point.
    watches: usize,
    /// The program's clock at this point. [ns since the Unix epoch]
    now: i64,
    inside: L,
}

/// Whether a process waits or has ended.
#[derive(Clone, Debug, PartialEq)]
pub enum Progress<C> {
    /// Waits for the answer to this call.
    Waiting(C),
    Done {
        exit_code: i32,
    },
}

/// A piece of output.
#[derive(Clone, Debug, PartialEq)]
pub struct Chunk {
    /// With line ends. Invalid UTF-8 is replaced by U+FFFD.
    pub text: String,
    /// Number of answers the process had received since its start when it wrote this. A host that runs a process again
    /// after each answer finds the new output in the chunks whose number equals [`Process::answered`].
    pub after_answer: usize,
}

/// A word of the output that depends on the moment or on chance, and not on what the user has written.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Reading {
    pub kind: ReadingKind,
    pub word: String,
    /// The previous word in the line, which distinguishes this word from an equal word elsewhere. Empty at the start of
    /// a line.
    pub before: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReadingKind {
    /// A word of a table's cell that has ages.
    AgeInTable,
    /// A word of an age in the text of `kubectl describe`.
    AgeInText,
    /// Measured CPU or memory.
    Usage,
    /// A local address with a port that the user has left open.
    LocalPort,
    /// The uid of an object that a dry run has made, and that is therefore not stored.
    Uid,
    /// The part of a name that kubectl has made up: a random suffix, or a hash.
    Random,
    /// A resource version that a template has printed, perhaps without its key.
    Version,
}

/// The result of [`run`].
#[derive(Clone, Debug)]
pub struct Run<P: Program> {
    pub progress: Progress<P::Call>,
    /// Standard output, since the start or since `resume`.
    pub stdout: Vec<Chunk>,
    /// Standard error, since the start or since `resume`.
    pub stderr: Vec<Chunk>,
    /// If present, the answers so far may be dropped, see [`Process::forget`].
    pub resume: Option<Resume<P::Loop>>,
    /// Watches that the process has closed, by their number among those it has opened, from 0.
    pub closed: Vec<usize>,
    /// What a program that is done has reported as errors.
    pub errors: Vec<P::Error>,
    /// A replay reports the same readings again.
    pub readings: Vec<Reading>,
}

/// Runs `program` from its start (or its resume point) with the recorded answers, up to its first unanswered call or
/// its end.
pub fn run<P: Program>(process: &Process<P>, program: impl FnOnce(Replay<'_, P>) -> Run<P>) -> Run<P> {
    program(Replay::new(process, None))
}

/// Runs `program` to its end. `ask` receives what [`run`] would have returned so far, without the output it has
/// received before, and returns the next answer, or `None` to end the program there.
pub fn converse<P: Program>(
    process: &Process<P>,
    ask: &mut dyn FnMut(Run<P>) -> Option<Arc<P::Answer>>,
    program: impl FnOnce(Replay<'_, P>) -> Run<P>,
) -> Run<P> {
    let received = Arena::new();
    program(Replay::new(process, Some(Host { ask, received: &received })))
}

/// Where answers come from when the recorded ones are used up.
struct Host<'a, P: Program> {
    ask: &'a mut dyn FnMut(Run<P>) -> Option<Arc<P::Answer>>,
    received: &'a Arena<Arc<P::Answer>>,
}

/// Why a program stops.
#[derive(Debug)]
pub enum Stop<C, F> {
    /// A call has no answer yet.
    Waiting(Box<C>),
    /// The program fails.
    Failed(F),
}

impl<C, F> From<F> for Stop<C, F> {
    fn from(failure: F) -> Self {
        Stop::Failed(failure)
    }
}

/// One execution of a program over its answers.
pub struct Replay<'a, P: Program> {
    process: &'a Process<P>,
    now: i64,
    taken: usize,
    /// Watches opened since the program's start.
    pub watches: usize,
    stdout: Vec<Chunk>,
    stderr: Vec<Chunk>,
    resume: Option<Resume<P::Loop>>,
    /// Watches closed since the host last received a [`Run`].
    pub closed: Vec<usize>,
    pub readings: Vec<Reading>,
    host: Option<Host<'a, P>>,
}

impl<'a, P: Program> Replay<'a, P> {
    fn new(process: &'a Process<P>, host: Option<Host<'a, P>>) -> Self {
        let resume = process.resume.as_ref();
        Replay {
            process,
            now: resume.map_or(process.started, |resume| resume.now),
            taken: 0,
            watches: resume.map_or(0, |resume| resume.watches),
            stdout: Vec::new(),
            stderr: Vec::new(),
            resume: None,
            closed: Vec::new(),
            readings: Vec::new(),
            host,
        }
    }

    pub fn process(&self) -> &'a Process<P> {
        self.process
    }

    /// The program's clock: the time of the last answer. [ns since the Unix epoch]
    pub fn now(&self) -> i64 {
        self.now
    }

    /// Takes the next answer; `call` is what it answers.
    pub fn take<F>(&mut self, call: impl FnOnce() -> P::Call) -> Result<&'a P::Answer, Stop<P::Call, F>> {
        let answer = match self.process.answers.get(self.taken) {
            Some(answer) => answer,
            None if self.host.is_none() => return Err(Stop::Waiting(Box::new(call()))),
            None => {
                let run = self.unreported(Progress::Waiting(call()));
                let answer = self.host.as_mut().and_then(|host| Some(&*host.received.alloc((host.ask)(run)?)));
                let Some(answer) = answer else { return Err(Stop::Waiting(Box::new(P::NO_CALL))) };
                answer
            }
        };
        self.taken += 1;
        self.now = self.now.max(P::at(answer));
        Ok(answer)
    }

    /// The loop the process was in when its answers were dropped.
    pub fn resumed(&self) -> Option<&'a P::Loop> {
        self.process.resume.as_ref().map(|resume| &resume.inside)
    }

    /// Declares that from here on only `inside` matters, which is as large as `size` answers. It is built only after at
    /// least as many answers, so that building it takes no more time than they did.
    pub fn checkpoint(&mut self, size: usize, inside: impl FnOnce() -> P::Loop) {
        // Only the last checkpoint is used, so only that one is built.
        if self.taken >= self.process.answers.len().max(size) {
            let answers = self.answered();
            let watches = self.watches;
            let now = self.now;
            self.resume = Some(Resume { answers, watches, now, inside: inside() });
        }
    }

    /// Writes to standard output.
    pub fn print(&mut self, text: &str) {
        let answered = self.answered();
        push(&mut self.stdout, text, answered);
    }

    /// Writes to standard error.
    pub fn error(&mut self, text: &str) {
        let answered = self.answered();
        push(&mut self.stderr, text, answered);
    }

    /// Ends the execution.
    pub fn finish(mut self, progress: Progress<P::Call>) -> Run<P> {
        self.unreported(progress)
    }

    fn answered(&self) -> usize {
        self.process.resume.as_ref().map_or(0, |resume| resume.answers) + self.taken
    }

    /// What the host has not received yet.
    fn unreported(&mut self, progress: Progress<P::Call>) -> Run<P> {
        Run {
            readings: std::mem::take(&mut self.readings),
            progress,
            stdout: std::mem::take(&mut self.stdout),
            stderr: std::mem::take(&mut self.stderr),
            resume: self.resume.take(),
            closed: std::mem::take(&mut self.closed),
            errors: Vec::new(),
        }
    }
}

fn push(chunks: &mut Vec<Chunk>, text: &str, after_answer: usize) {
    match chunks.last_mut() {
        _ if text.is_empty() => {}
        Some(last) if last.after_answer == after_answer => last.text.push_str(text),
        _ => chunks.push(Chunk { text: text.into(), after_answer }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Adds the numbers it is answered until their sum is 10.
    #[derive(Clone, Debug, Default)]
    struct Adding;

    impl Program for Adding {
        type Call = &'static str;
        type Answer = i64;
        type Loop = i64;
        type Error = ();
        const NO_CALL: &'static str = "nothing";

        fn at(answer: &i64) -> i64 {
            *answer
        }
    }

    fn adding(mut replay: Replay<'_, Adding>) -> Run<Adding> {
        let mut sum = replay.resumed().copied().unwrap_or(0);
        while sum < 10 {
            replay.checkpoint(0, || sum);
            replay.print(&format!("{sum} "));
            match replay.take::<()>(|| "more") {
                Ok(answer) => sum += answer,
                Err(Stop::Waiting(call)) => return replay.finish(Progress::Waiting(*call)),
                Err(Stop::Failed(())) => return replay.finish(Progress::Done { exit_code: 1 }),
            }
        }
        replay.finish(Progress::Done { exit_code: 0 })
    }

    fn text(run: &Run<Adding>) -> String {
        run.stdout.iter().map(|chunk| chunk.text.as_str()).collect()
    }

    #[test]
    fn a_program_stops_at_its_first_unanswered_call() {
        let mut process = Process::new(Vec::new(), None, 0);
        process.answers = vec![Arc::new(3), Arc::new(4)];
        let waiting = run(&process, adding);
        assert_eq!((&waiting.progress, text(&waiting).as_str()), (&Progress::Waiting("more"), "0 3 7 "));
        process.forget(&waiting);
        assert_eq!((process.answers.len(), process.answered()), (0, 2));
        process.answers.push(Arc::new(3));
        assert_eq!(run(&process, adding).progress, Progress::Done { exit_code: 0 });
    }

    #[test]
    fn a_conversation_reports_each_output_once() {
        let process = Process::new(Vec::new(), None, 0);
        let mut heard = Vec::new();
        let end = converse(
            &process,
            &mut |run| {
                heard.push(text(&run));
                (heard.len() < 3).then(|| Arc::new(1))
            },
            adding,
        );
        assert_eq!((end.progress, heard.join("|")), (Progress::Waiting("nothing"), "0 |1 |2 ".into()));
    }
}
