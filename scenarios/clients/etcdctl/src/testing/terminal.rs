//! A terminal for tests: the shell, on a machine with etcdctl, etcdutl and a stand-in for etcd.

use std::collections::BTreeMap;

use command_line::{Invocation, Machine, Output, Shell};

use super::fake_etcd::{FakeEtcd, SECOND};
use super::fake_store::FakeWatch;
use crate::{Answer, Call, EtcdCall};
use crate::{Process, Progress, Run, Tool, process, run};

pub(crate) struct Terminal {
    pub etcd: FakeEtcd,
    pub shell: Shell,
    files: BTreeMap<String, String>,
    background: Vec<Job>,
}

struct Job {
    process: Process,
    watches: Vec<FakeWatch>,
    /// The time at which `timeout` kills it. [ns since the Unix epoch]
    deadline: i64,
    file: String,
}

impl Terminal {
    pub fn new(etcd: FakeEtcd) -> Self {
        Terminal { etcd, shell: Shell::default(), files: BTreeMap::new(), background: Vec::new() }
    }

    pub fn line(&mut self, line: &str) -> Output {
        let mut shell = std::mem::take(&mut self.shell);
        let output = shell.run(line, self);
        self.shell = shell;
        output
    }

    /// The process of a program that this machine has, and the time at which it is killed.
    fn process(&self, program: &Invocation) -> Option<(Process, i64)> {
        let (name, args) = program.words.split_first()?;
        let tool = match name.as_str() {
            "etcdctl" => Tool::Etcdctl,
            "etcdutl" => Tool::Etcdutl,
            _ => return None,
        };
        let deadline = program.limit.map_or(i64::MAX, |limit| self.etcd.now + limit as i64);
        Some((process(tool, args.to_vec(), program.stdin.clone(), self.etcd.now), deadline))
    }

    /// Runs the background processes as far as they get.
    fn run_background(&mut self) {
        for mut job in std::mem::take(&mut self.background) {
            let done = self.run_process(&mut job.process, &mut job.watches, job.deadline, false);
            self.files.insert(job.file.clone(), text(&done.stdout));
            self.background.push(job);
        }
    }

    /// Runs a process until it ends, is killed, or, in the background, has nothing to do.
    fn run_process(
        &mut self,
        process: &mut Process,
        watches: &mut Vec<FakeWatch>,
        deadline: i64,
        foreground: bool,
    ) -> Run {
        loop {
            let done = run(process);
            let Progress::Waiting(call) = &done.progress else { return done };
            let now = self.etcd.now;
            let answer = match call {
                Call::Request(request) => {
                    let outcome = self.etcd.answer(request, now);
                    if let (EtcdCall::Watch(call), Ok(_)) = (&request.call, &outcome.result) {
                        watches.push(self.etcd.store.watch(call));
                    }
                    Answer::Outcome(outcome)
                }
                Call::Parallel(requests) => {
                    Answer::Outcomes(requests.iter().map(|request| self.etcd.answer(request, now)).collect())
                }
                Call::WatchNext { stream, deadline: until } => match self.etcd.watched(&mut watches[*stream]) {
                    Some(response) => Answer::Watched { at: now, response },
                    None if until.is_some() => {
                        // Leases may end meanwhile.
                        let next = (now + SECOND / 10).min(until.unwrap_or(now));
                        if Some(next) < *until {
                            self.etcd.advance(next);
                            if next < deadline {
                                continue;
                            }
                            return done;
                        }
                        Answer::Slept { at: next }
                    }
                    None if foreground => {
                        self.etcd.advance(deadline);
                        return done;
                    }
                    None => return done,
                },
                Call::Sleep { ns } => Answer::Slept { at: now + i64::try_from(*ns).expect("short") },
                Call::File(call) => Answer::File { at: now, result: self.etcd.file(call) },
            };
            if answer.at() > deadline {
                self.etcd.advance(deadline);
                return done;
            }
            self.etcd.advance(answer.at());
            process.answers.push(answer.into());
        }
    }
}

fn text(chunks: &[::replay::Chunk]) -> String {
    chunks.iter().map(|chunk| chunk.text.as_str()).collect()
}

impl Machine for Terminal {
    fn run(&mut self, program: &Invocation) -> Option<Output> {
        let (mut process, deadline) = self.process(program)?;
        let done = self.run_process(&mut process, &mut Vec::new(), deadline, true);
        let code = match done.progress {
            Progress::Done { exit_code } => exit_code,
            Progress::Waiting(_) => 124,
        };
        Some(Output { stdout: text(&done.stdout), stderr: text(&done.stderr), code })
    }

    fn start(&mut self, program: &Invocation, file: &str, _merged: bool) -> bool {
        let Some((process, deadline)) = self.process(program) else { return false };
        self.background.push(Job { process, watches: Vec::new(), deadline, file: file.to_owned() });
        self.run_background();
        true
    }

    fn sleep(&mut self, ns: u64) {
        self.etcd.advance(self.etcd.now + ns as i64);
    }

    fn wait(&mut self) {}

    fn read(&mut self, path: &str) -> Option<String> {
        if self.background.iter().any(|job| job.file == path) {
            self.run_background();
        }
        self.files.get(path).cloned()
    }

    fn write(&mut self, path: &str, text: &str) {
        self.files.insert(path.to_owned(), text.to_owned());
    }

    /// The only file that the tests copy is the database.
    fn copy(&mut self, _from: &str, to: &str) -> bool {
        self.etcd.snapshots.insert(to.to_owned(), (self.etcd.store.clone(), false));
        true
    }

    fn remove(&mut self, path: &str) -> bool {
        self.files.remove(path).is_some()
    }
}
