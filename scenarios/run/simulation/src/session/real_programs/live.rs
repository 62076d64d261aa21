//! A program that really runs. The session meets it at short intervals, waits there for the clock, and records what
//! passes between them.

use std::sync::{Arc, Mutex, PoisonError};

use inputs::real_programs::{Action, ApiState, Event, Launch, Misfit, Process, ProgramRun, Recorder, Step, digest};

use super::{Progress, Started};
use crate::session::Session;

/// The interval, which is the resolution of a recording. [ms]
const TICK: u64 = 2;

pub(super) struct Live {
    /// The lock only lets threads share a session.
    process: Mutex<Box<dyn Process>>,
    recorder: Arc<Recorder>,
    number: usize,
    /// At its start.
    api: ApiState,
    /// What it has received since the last tick.
    received: Vec<Action>,
}

impl Live {
    pub fn launch(
        recorder: &Arc<Recorder>,
        Started { command, files, .. }: &Started,
        mut run: ProgramRun,
        api: ApiState,
    ) -> Result<Live, Misfit> {
        let named = files.named(&command.arguments);
        let launch = Launch { command, folder: &files.folder, files: files.copies(), named: &named };
        let process = recorder.launcher.launch(launch).map_err(|error| {
            recorder.fail(command, error);
            Misfit::NotRecorded
        })?;

        run.files = named.iter().map(|path| (files.relative(path), None)).collect();
        let number = recorder.begin(run);
        Ok(Live { process: Mutex::new(process), recorder: recorder.clone(), number, api, received: Vec::new() })
    }

    pub fn input(&mut self, data: Option<&[u8]>) {
        self.received.push(match data {
            Some(data) => Action::Stdin { bytes: data.len(), digest: digest(data) },
            None => Action::EndOfStdin {},
        });
        self.process().input(data.map(<[u8]>::to_vec));
    }

    fn process(&mut self) -> &mut Box<dyn Process> {
        self.process.get_mut().unwrap_or_else(PoisonError::into_inner)
    }

    fn record(&self, change: impl FnOnce(&mut ProgramRun)) {
        self.recorder.update(self.number, change);
    }
}

impl Session {
    pub(super) fn advance_live(&mut self, process: &mut Started, live: &mut Live) -> Result<Progress, Misfit> {
        let ms = process.age(self.world.now());
        for (id, answer) in self.callers.take_for_program(process.key) {
            live.received.extend(process.receive(id, answer.as_ref()));
            live.process().answer(id, answer);
        }

        let mut has_connected = false;
        let events = live.process().poll(ms, &mut || {
            has_connected = true;
            self.world.has_answering_api_server().then(|| self.kinds())
        });
        let events = events.map_err(|error| {
            live.recorder.fail(&process.command, error);
            Misfit::NotRecorded
        })?;

        let received = std::mem::take(&mut live.received);
        live.record(|run| {
            run.length_ms = ms;
            run.steps.extend(received.into_iter().map(|action| Step { ms, action }));
            if has_connected {
                run.api = Some(live.api.clone());
            }
        });

        for event in events {
            let mut action = match event {
                Event::Did(action) => action,
                // `helm install web .` reads the page too, whose text may change freely.
                Event::Read(path) if self.real_programs.page.as_ref() == Some(&path) => continue,
                Event::Read(path) => {
                    let digest = process.files.digest(&path);
                    live.record(|run| drop(run.files.insert(process.files.relative(&path), digest)));
                    continue;
                }
            };
            if let Action::Write { path, .. } | Action::MakeFolder { path } | Action::Remove { path } = &mut action {
                *path = process.files.relative(path);
            }

            live.record(|run| run.steps.push(Step { ms, action: action.clone() }));
            if let Action::Exit(code) = action {
                return Ok(Progress::Exits(code));
            }
            self.perform(process, action)?;
        }
        Ok(Progress::Waits(ms + TICK))
    }
}
