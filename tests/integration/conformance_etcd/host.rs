//! The recorder's machine: an etcd cluster in virtual time, and a shell.

use std::borrow::Cow;

use command_line::{Invocation, Machine, Output, Shell};
use etcdctl::Tool;
use simulation::session::{ProcessId, Session, Stream};
use wavetank_engine::etcd::{AutoCompaction, EtcdEvent, Formation};
use wavetank_engine::kernel::Duration;
use wavetank_engine::profiles;
use wavetank_engine::setup::Setup;

pub struct Host {
    pub session: Session,
    jobs: Vec<Job>,
}

/// How a member's process is stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    /// SIGTERM: a leader transfers its leadership first.
    Terminate,
    Kill,
}

/// A program in the background.
struct Job {
    process: ProcessId,
    file: String,
    merged: bool,
    /// When `timeout` stops it. [ns]
    limit: Option<u64>,
    text: String,
}

const SECOND: u64 = 1_000_000_000;
/// Time to start a program on the recording machine. [ns] – fitted to a loop of 200 recorded pipes
const PROGRAM: u64 = 3_000_000;
/// Additional time per byte of arguments. [ns] – fitted to a loop of puts with 100 kB of them
const PER_BYTE: u64 = 250;
/// Longer than any recorded command, so a command that takes longer hangs. [ns]
const TIMEOUT: u64 = 600 * SECOND;

/// The setup of a case: its members and flags.
pub fn setup(members: u8, first_leader: u8, args: &[&str], seed: u64) -> Setup {
    let mut setup = Setup::new(seed, 0, members, profiles::by_name("laptop").expect("a profile"));
    setup.formation = Formation { first_leader, ..Formation::local(members) };
    setup.only_etcd = true;
    let settings = &mut setup.profile.etcd;
    let value = |flag: &str| args.iter().find_map(|arg| arg.strip_prefix(flag)?.strip_prefix('='));
    if let Some(bytes) = value("--quota-backend-bytes").and_then(|text| text.parse::<i64>().ok()) {
        settings.quota_bytes = if bytes == 0 { 2 << 30 } else { u64::try_from(bytes).unwrap_or(u64::MAX) };
    }
    if let Some(retention) = value("--auto-compaction-retention") {
        settings.auto_compaction = match value("--auto-compaction-mode") {
            Some("revision") => AutoCompaction::Revision(retention.parse().expect("revisions")),
            // Without a unit these are hours.
            _ => AutoCompaction::Periodic(match go::time::parse_duration(retention) {
                Ok(ns) => Duration::from_nanos(ns.unsigned_abs()),
                Err(_) => Duration::from_secs(3_600 * retention.parse::<u64>().expect("hours")),
            }),
        };
    }
    if let Some(interval) = value("--heartbeat-interval").and_then(|text| text.parse().ok()) {
        settings.pace.tick = Duration::from_millis(interval);
    }
    if let Some(timeout) = value("--election-timeout").and_then(|text| text.parse::<u64>().ok()) {
        settings.pace.election = timeout * 1_000_000 / settings.pace.tick.as_nanos();
    }
    if let Some(bytes) = value("--max-request-bytes").and_then(|text| text.parse().ok()) {
        settings.max_request_bytes = bytes;
    }
    if let Some(count) = value("--max-txn-ops").and_then(|text| text.parse().ok()) {
        settings.max_txn_ops = count;
    }
    setup
}

impl Host {
    pub fn new(setup: Setup) -> Self {
        let session = Session::begin(setup, ".".into()).expect("a cluster");
        Host { session, jobs: Vec::new() }
    }

    /// Runs a command line; returns the output and the duration. [s]
    pub fn line(&mut self, shell: &mut Shell, line: &str) -> (Output, f64) {
        let began = self.session.now();
        let output = shell.run(line, self);
        (output, (self.session.now() - began) as f64 / SECOND as f64)
    }

    pub fn stop_etcd(&mut self, member: u8, signal: Signal) {
        let event = match signal {
            Signal::Terminate => EtcdEvent::Stopped,
            Signal::Kill => EtcdEvent::Killed,
        };
        self.session.world_mut().etcd_event(member, event);
    }

    /// Advances virtual time. [ns]
    pub fn pass(&mut self, ns: u64) {
        let until = self.session.now().saturating_add(ns);
        loop {
            let next = self.jobs.iter().filter_map(|job| job.limit).filter(|at| *at <= until).min();
            self.session.run_until(next.unwrap_or(until).max(self.session.now()));
            self.collect();
            if next.is_none() {
                return;
            }
        }
    }

    /// Distributes new output among the jobs, and stops jobs whose time limit has passed.
    fn collect(&mut self) -> Vec<(ProcessId, Stream, String)> {
        let mut rest = Vec::new();
        for chunk in self.session.take_output() {
            match self.jobs.iter_mut().find(|job| job.process == chunk.process) {
                Some(job) if job.merged || chunk.stream == Stream::Stdout => job.text.push_str(&chunk.text),
                Some(_) => {}
                None => rest.push((chunk.process, chunk.stream, chunk.text)),
            }
        }
        let now = self.session.now();
        for job in &mut self.jobs {
            if job.limit.is_some_and(|limit| limit <= now) {
                self.session.kill(job.process);
                job.limit = None;
            }
        }
        rest
    }

    /// The one form that the recordings use: `curl -s -w " %{http_code}" URL`.
    fn curl(&mut self, words: &[String]) -> Option<Output> {
        let (address, path) = words.last()?.strip_prefix("http://")?.split_once('/')?;
        let reply = self.session.ask_etcd(self.session.etcd_listener(address)?, path)?;
        let stdout = format!("{} {}", String::from_utf8_lossy(&reply.body), reply.status);
        Some(Output { stdout, ..Output::default() })
    }

    fn launch(&mut self, program: &Invocation) -> Option<ProcessId> {
        let (name, argv) = program.words.split_first()?;
        let tool = match name.as_str() {
            "etcdctl" => Tool::Etcdctl,
            "etcdutl" => Tool::Etcdutl,
            _ => return None,
        };
        Some(self.session.start_etcdctl(tool, argv.to_vec(), program.stdin.clone(), program.env.clone()))
    }
}

impl Machine for Host {
    fn run(&mut self, program: &Invocation) -> Option<Output> {
        if program.words.iter().map(String::as_str).eq(["etcd", "--version"]) {
            return Some(Output { stdout: "etcd Version: 3.6.13\n".into(), ..Output::default() });
        }
        if program.words.first().is_some_and(|name| name == "curl") {
            return self.curl(&program.words);
        }
        let bytes: usize = program.words.iter().map(String::len).sum();
        self.pass(PROGRAM + bytes as u64 * PER_BYTE);
        let began = self.session.now();
        let process = self.launch(program)?;
        let end = began.saturating_add(program.limit.unwrap_or(TIMEOUT));
        let mut stdout = String::new();
        let mut stderr = String::new();
        loop {
            let exit = self.session.poll(process);
            let over = exit.is_none() && self.session.now() >= end;
            if over {
                self.session.kill(process);
            }
            for (of, stream, text) in self.collect() {
                match stream {
                    _ if of != process => {}
                    Stream::Stdout => stdout.push_str(&text),
                    Stream::Stderr => stderr.push_str(&text),
                }
            }
            if over {
                return Some(Output { stdout, stderr, code: 124 });
            }
            if let Some(exit) = exit {
                return Some(Output { stdout, stderr, code: exit.code });
            }
            match self.session.next_at().filter(|at| *at <= end) {
                Some(_) => drop(self.session.step()),
                None => self.pass(end - self.session.now()),
            }
        }
    }

    fn start(&mut self, program: &Invocation, file: &str, merged: bool) -> bool {
        let limit = program.limit.map(|limit| self.session.now() + limit);
        let Some(process) = self.launch(program) else { return false };
        self.jobs.push(Job { process, file: file.to_owned(), merged, limit, text: String::new() });
        true
    }

    fn tool(&mut self) {
        self.pass(PROGRAM);
    }

    fn sleep(&mut self, ns: u64) {
        self.pass(ns);
    }

    /// The recorder's shell waits while a background program holds its standard error open.
    fn wait(&mut self) {
        let holding = self.jobs.iter().filter(|job| !job.merged).filter_map(|job| Some((job.process, job.limit?)));
        for (process, limit) in Vec::from_iter(holding) {
            while self.session.now() < limit && self.session.poll(process).is_none() {
                self.pass((SECOND / 100).min(limit - self.session.now()));
            }
        }
    }

    fn read(&mut self, path: &str) -> Option<String> {
        self.collect();
        if let Some(job) = self.jobs.iter().rev().find(|job| job.file == path) {
            return Some(job.text.clone());
        }
        self.session.machine().read(path).map(Cow::into_owned)
    }

    fn write(&mut self, path: &str, text: &str) {
        self.jobs.retain(|job| job.file != path);
        self.session.machine_mut().write(path, text);
    }

    fn copy(&mut self, from: &str, to: &str) -> bool {
        self.session.copy_file(from, to)
    }

    fn remove(&mut self, path: &str) -> bool {
        self.session.machine_mut().remove(path)
    }
}
