//! Real programs as processes of a session. Whether a step comes from the program or from its recording, the same code
//! carries it out at the same virtual time.
//!
//! * `start` – launches a program, or finds its recorded run.
//! * `live` – a program that is being recorded.

mod live;
mod start;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use inputs::files::{Refusal, decode};
use inputs::real_programs::{
    Action, Answers, Command, ENDING, FormatError, MAX_RECORDING, Misfit, Next, Recording, Replay,
};
use wavetank_engine::assumption::AssumptionKind;
use wavetank_engine::client::Agent;
use wavetank_engine::container::Reply;
use wavetank_engine::container::files::Node;
use wavetank_engine::kernel::out::RecordId;
use wavetank_engine::kernel::{Duration, Instant};
use wavetank_engine::trace::{Note, What};

use self::live::Live;
use super::callers::CALLERS;
use super::workstation::ProgramFiles;
use super::{CallId, ProcessId, Session};

/// The numbers of the programs' requests and timers. Each program has 2³² of them, and the first is its key.
pub(super) const NUMBERS: std::ops::Range<CallId> = 1 << 62..1 << 63;
const MILLISECOND: u64 = 1_000_000;
/// Exit codes: of a program that cannot run, and after Ctrl-C.
const CANNOT_RUN: i32 = 127;
const INTERRUPTED: i32 = 130;

#[derive(Clone, Default)]
pub(super) struct RealPrograms {
    /// The path of the page on the reader's machine; `None` until its recording was looked for.
    page: Option<String>,
    names: BTreeSet<String>,
    recording: Arc<Recording>,
    /// The recorded runs that were replayed.
    used: BTreeSet<usize>,
    running: BTreeMap<CallId, Running>,
    started: u32,
    /// The programs that have written to the cluster.
    writers: BTreeSet<CallId>,
    stale: Vec<StaleRecording>,
}

/// A command whose recording does not fit.
#[derive(Clone, Debug)]
pub struct StaleRecording {
    pub typed: Option<ProcessId>,
    pub command: Command,
    pub reason: String,
}

#[derive(Clone)]
struct Running {
    process: Started,
    source: Source,
}

#[derive(Clone)]
struct Started {
    key: CallId,
    /// The request of the reader's machine that waits for this program.
    request: u64,
    typed: Option<ProcessId>,
    command: Command,
    files: ProgramFiles,
    agent: Agent,
    record: RecordId,
    at: Instant,
    answers: Answers,
    uses_cluster: bool,
}

enum Source {
    Live(Box<Live>),
    Replay(Box<Replay>),
    /// In a fork. A real process cannot be copied, and a replay has to do what the recorded run did.
    Forked,
}

impl Clone for Source {
    fn clone(&self) -> Self {
        Source::Forked
    }
}

enum Progress {
    /// Until this time since its start. [ms]
    Waits(u64),
    Exits(i32),
}

/// The key of the program that has made a request.
pub(super) fn owner(id: CallId) -> CallId {
    id >> 32 << 32
}

impl Session {
    /// Gives the reader's machine the programs of a page's recording, and those that are being recorded.
    pub fn load_recording(&mut self, page: &str) -> Result<(), FormatError> {
        if self.real_programs.page.is_some() {
            return Ok(());
        }

        let recorder = self.files().recorder().cloned();
        let recording = match &recorder {
            Some(recorder) => recorder.kept.clone(),
            None => match self.folder.file(Path::new(&format!("{page}{ENDING}")), MAX_RECORDING) {
                Ok(bytes) => Recording::parse(&decode(bytes).map_err(FormatError::Unreadable)?)?,
                Err(Refusal::Missing) => Recording::default(),
                Err(why) => return Err(FormatError::Unreadable(why.to_string())),
            },
        };

        let mut names: BTreeSet<String> = recording.programs().into_iter().map(str::to_owned).collect();
        names.extend(recorder.iter().flat_map(|recorder| recorder.programs.iter().cloned()));
        for name in &names {
            self.expect_hosts().machine().leave_to_host(name);
        }

        let on_disk = self.files().resolved(&self.folder.path).join(page);
        let page = Some(self.expect_hosts().path_on_machine(&on_disk));
        let recording = recording.into();
        let started = self.real_programs.started;
        self.real_programs = RealPrograms { page, names, recording, started, ..RealPrograms::default() };
        Ok(())
    }

    pub fn take_stale_recordings(&mut self) -> Vec<StaleRecording> {
        std::mem::take(&mut self.real_programs.stale)
    }

    /// A real program of a typed command that still runs, and whether it has sent requests.
    pub fn real_program_of(&self, typed: ProcessId) -> Option<(&Command, bool)> {
        let running = self.real_programs.running.values().find(|running| running.process.typed == Some(typed))?;
        Some((&running.process.command, running.process.uses_cluster))
    }

    /// Whether a typed command replays a program, and has come to the end of what was recorded.
    pub fn is_replayed_to_end(&self, typed: ProcessId) -> bool {
        self.real_programs.running.values().any(|Running { process, source }| {
            let age = process.age(self.world.now());
            process.typed == Some(typed) && matches!(source, Source::Replay(replay) if replay.is_over(age))
        })
    }

    /// At the end of a run: checks the replays that are still under way in the background.
    pub fn check_running_replays(&mut self) {
        for Running { process, source } in self.real_programs.running.values() {
            if let Source::Replay(replay) = source
                && let Err(misfit) = replay.stop(process.age(self.world.now()))
            {
                self.real_programs.stale.push(process.stale(&misfit));
            }
        }
    }

    pub(super) fn is_real_program(&self, name: &str) -> bool {
        self.real_programs.names.contains(name)
    }

    /// Passes on standard input, if the request is that of a real program.
    pub(super) fn feed_real_program(&mut self, request: u64, data: Option<&[u8]>) {
        let running = self.real_programs.running.values_mut().find(|running| running.process.request == request);
        match running.map(|running| &mut running.source) {
            Some(Source::Live(live)) => live.input(data),
            Some(Source::Replay(replay)) => replay.input(data.map(<[u8]>::to_vec)),
            Some(Source::Forked) | None => {}
        }
    }

    /// Ends the programs whose process on the reader's machine was killed.
    pub(super) fn stop_abandoned_programs(&mut self) {
        let all: Vec<_> = self.real_programs.running.iter().map(|(key, it)| (*key, it.process.request)).collect();
        for (key, request) in all {
            if self.expect_hosts().machine().awaits_reply(request).is_some() {
                continue;
            }

            let Running { process, source } = self.real_programs.running.remove(&key).expect("it was just listed");
            if let Source::Replay(replay) = source
                && let Err(misfit) = replay.stop(process.age(self.world.now()))
            {
                self.report_misfit(&process, &misfit);
            }
            self.end_program(&process, INTERRUPTED);
        }
    }

    /// Handles the timer of a program.
    pub(super) fn wake_real_program(&mut self, key: CallId) {
        let Some(Running { mut process, mut source }) = self.real_programs.running.remove(&key) else { return };
        let progress = match &mut source {
            Source::Live(live) => self.advance_live(&mut process, live),
            Source::Replay(replay) => self.advance_replay(&mut process, replay),
            Source::Forked => {
                let assumption = AssumptionKind::ProgramFeature.about("a copy of the cluster".to_owned());
                let subject = format!("the running `{}`", process.command.line());
                self.world.report_assumption(assumption.subject(subject).detail("do nothing more"));
                return self.end_program(&process, INTERRUPTED);
            }
        };

        match progress {
            Ok(Progress::Waits(until)) => {
                self.timers.insert((process.at + Duration::from_millis(until), CALLERS, key));
                self.real_programs.running.insert(key, Running { process, source });
            }
            Ok(Progress::Exits(code)) => self.exit_program(&process, code, String::new()),
            Err(misfit) => self.refuse_program(&process, &misfit),
        }
    }

    fn advance_replay(&mut self, process: &mut Started, replay: &mut Replay) -> Result<Progress, Misfit> {
        let now = process.age(self.world.now());
        for (id, answer) in self.callers.take_for_program(process.key) {
            if let Some(action) = process.receive(id, answer.as_ref()) {
                replay.receive(now, action);
            }
        }

        loop {
            match replay.next(now)? {
                Next::Wait(until) => return Ok(Progress::Waits(until)),
                Next::Do(Action::Exit(code)) => return Ok(Progress::Exits(code)),
                Next::Do(action) => self.perform(process, action)?,
            }
        }
    }

    fn perform(&mut self, process: &mut Started, action: Action) -> Result<(), Misfit> {
        let call_id = |id: u32| process.key + CallId::from(id);
        match action {
            Action::Request(request) => {
                let call = request.call().ok_or_else(|| Misfit::Unanswered(request.target.clone()))?;
                if request.writes() {
                    self.real_programs.writers.insert(process.key);
                }
                process.uses_cluster = true;
                process.answers.expect(request.id, &call);
                self.call_for(call_id(request.id), call, process.agent, process.record);
            }
            Action::Send { id, data } => self.input(call_id(id), data.map(|data| data.0)),
            Action::HangUp { id } => {
                process.answers.close(id);
                self.hang_up(call_id(id));
            }
            Action::Stdout(data) => {
                self.reply_to_machine(process.request, Reply::Printed { stdout: data.0, stderr: Vec::new() });
            }
            Action::Stderr(data) => {
                self.reply_to_machine(process.request, Reply::Printed { stdout: Vec::new(), stderr: data.0 });
            }
            Action::Write { path, content, executable } => {
                let file = Node::file(content.0, if executable { 0o755 } else { 0o644 });
                self.expect_hosts().change_file(&process.files, &path, Some(file));
            }
            Action::MakeFolder { path } => {
                self.expect_hosts().change_file(&process.files, &path, Some(Node::directory()));
            }
            Action::Remove { path } => self.expect_hosts().change_file(&process.files, &path, None),
            other => panic!("{other:?} is nothing that a running program does"),
        }
        Ok(())
    }

    fn refuse_program(&mut self, process: &Started, misfit: &Misfit) {
        self.report_misfit(process, misfit);
        let message = format!("{}: cannot be replayed: {misfit}\n", process.command.program);
        self.exit_program(process, CANNOT_RUN, message);
    }

    fn report_misfit(&mut self, process: &Started, misfit: &Misfit) {
        self.expect_hosts().note_unreplayed(process.typed, &process.command);
        self.real_programs.stale.push(process.stale(misfit));
    }

    fn exit_program(&mut self, process: &Started, code: i32, stderr: String) {
        self.end_program(process, code);
        let exit = Reply::Program { stdout: Vec::new(), stderr: stderr.into_bytes(), code };
        self.reply_to_machine(process.request, exit);
    }

    fn end_program(&mut self, process: &Started, code: i32) {
        process.answers.open().for_each(|id| self.hang_up(process.key + CallId::from(id)));
        self.callers.take_for_program(process.key);
        self.world.note(process.record, Note::new(process.agent, What::Exited { code }));
    }
}

impl Started {
    /// [ms]
    fn age(&self, now: Instant) -> u64 {
        now.since(self.at).as_nanos() / MILLISECOND
    }

    /// The step for an answer; no answer is the end of the request.
    fn receive(&mut self, id: u32, answer: Option<&api::Answer>) -> Option<Action> {
        if answer.is_none() {
            self.answers.close(id);
        }
        self.answers.action(id, answer?)
    }

    fn stale(&self, misfit: &Misfit) -> StaleRecording {
        StaleRecording { typed: self.typed, command: self.command.clone(), reason: misfit.to_string() }
    }
}
