//! A running kubectl, etcdctl or etcdutl: the part they share.

use std::sync::Arc;

use etcdctl::FileCall;
use wavetank_engine::client::Agent;
use wavetank_engine::event::EtcdValue;
use wavetank_engine::kernel::Instant;
use wavetank_engine::kernel::out::RecordId;
use wavetank_engine::protocol::request::Request;
use wavetank_engine::trace::Origin;
use wavetank_engine::world::{EtcdMail, Mail};
use wavetank_engine::{World, etcd};

use super::dial::Job;
use super::etcdctl::Etcdctl;
use super::kubectl::Kubectl;
use super::programs::ExecRule;
use super::workstation::TerminalId;
use super::{CommandReport, Exit, FailureCause, Nanos, ProcessId, Session, Stream};
use crate::commands::Command;

/// An event for a process.
pub(super) enum Wake {
    /// From the API server.
    Mail(Box<Mail>),
    /// The response to a call of kubectl that names its path.
    Answer(Box<kubectl::Answer>),
    /// From etcd.
    EtcdMail(Box<EtcdMail>),
    /// The timer with this number is due.
    Timer(u64),
}

#[derive(Clone)]
pub(super) struct Running {
    pub(super) program: Program,
    /// The command line of kubectl or etcdctl as the trace has it, or what was typed.
    pub(super) line: Arc<str>,
    /// What the line of kubectl or etcdctl asks for.
    pub(super) command: Option<Arc<Command>>,
    pub(super) agent: Agent,
    /// The trace record that causes its next action: the command, or the last message it received.
    pub(super) record: RecordId,
    started: bool,
    /// Number of the current timer; others are ignored.
    pub(super) wake: u64,
    /// Number of answers it had taken when it last printed.
    seen: Option<usize>,
    stdout: String,
    stderr: String,
    pub(super) exit: Option<Exit>,
    pub(super) ended_at: Option<Nanos>,
}

#[derive(Clone)]
pub(super) enum Program {
    Kubectl(Box<Kubectl>),
    Etcdctl(Box<Etcdctl>),
    /// A command at a terminal of the reader's machine, which runs it.
    Typed(TerminalId),
}

/// What a process waits for.
#[derive(Clone, Default)]
pub(super) struct Pending {
    /// A request to the API server, with its number.
    pub(super) request: Option<(u64, Request)>,
    /// Requests to members of etcd, with their numbers.
    pub(super) etcd: Vec<(u8, u64, etcd::Request<EtcdValue>)>,
    /// An operation on the virtual machine's files.
    pub(super) file: Option<FileCall>,
    /// The kubeconfig files for later commands.
    pub(super) kubeconfigs: Option<Arc<kubectl::Kubeconfigs>>,
    /// A name that kubectl has taken for that of this cluster.
    pub(super) guessed_context: Option<String>,
    /// Files that the program has written.
    pub(super) saved: Option<Arc<[kubectl::SavedFile]>>,
    /// A call that names its path.
    pub(super) raw: Option<Box<kubectl::ApiCall>>,
    /// A local port at which it wants to listen.
    pub(super) bind: Option<u16>,
    pub(super) editor: Option<Box<kubectl::Editor>>,
    /// Work in a container.
    pub(super) job: Option<Job>,
    pub(super) timer: Option<Instant>,
    pub(super) at_once: bool,
}

impl Session {
    /// The refusals, warnings and errors of a kubectl so far; `None` for other processes.
    pub fn command_report(&self, process: ProcessId) -> Option<&CommandReport> {
        self.processes.get(&process)?.report()
    }

    /// Why a kubectl or etcdctl has failed, if it has; `None` for other processes.
    pub fn find_failure_cause(&self, process: ProcessId) -> Option<FailureCause> {
        self.processes.get(&process)?.find_failure_cause()
    }

    /// What a kubectl or etcdctl was asked to do; `None` for other processes.
    pub fn described_command(&self, process: ProcessId) -> Option<Arc<Command>> {
        self.processes.get(&process)?.command.clone()
    }
}

impl Running {
    pub(super) fn new(program: Program, agent: Agent, record: RecordId) -> Self {
        Running {
            program,
            line: Arc::default(),
            command: None,
            agent,
            record,
            started: false,
            wake: 1,
            seen: None,
            stdout: String::new(),
            stderr: String::new(),
            exit: None,
            ended_at: None,
        }
    }

    /// Handles an event; true if the program can continue.
    pub(super) fn take(&mut self, wake: Wake, world: &World, rules: &[ExecRule]) -> bool {
        let now = match &self.program {
            Program::Etcdctl(_) => super::unix(world.now()),
            _ => super::wall(world, world.now()),
        };
        let ready = match (wake, &mut self.program) {
            (Wake::Timer(number), _) if number != self.wake => false,
            (Wake::Timer(_), program) if !self.started => {
                self.started = true;
                match program {
                    Program::Kubectl(kubectl) => kubectl.begin(now, world),
                    Program::Etcdctl(etcdctl) => etcdctl.begin(now),
                    Program::Typed(_) => {}
                }
                true
            }
            (Wake::Timer(_), Program::Kubectl(kubectl)) => kubectl.timer(now, world, rules),
            (Wake::Timer(_), Program::Etcdctl(etcdctl)) => etcdctl.timer(now),
            (Wake::Mail(mail), Program::Kubectl(kubectl)) => {
                if mail.cause != RecordId(0) && Origin::of_cause(mail.cause).is_none() {
                    self.record = mail.cause;
                }
                kubectl.mail(*mail, now)
            }
            (Wake::EtcdMail(mail), Program::Etcdctl(etcdctl)) => {
                if mail.cause != RecordId(0) && Origin::of_cause(mail.cause).is_none() {
                    self.record = mail.cause;
                }
                etcdctl.mail(*mail, world)
            }
            (Wake::Answer(answer), Program::Kubectl(kubectl)) => kubectl.answer(*answer),
            (Wake::Timer(_) | Wake::Mail(_) | Wake::Answer(_) | Wake::EtcdMail(_), _) => false,
        };
        self.wake += u64::from(ready);
        ready
    }

    /// Runs the program with all answers so far; returns the output that is new.
    pub(super) fn run(&mut self) -> Vec<(Stream, String)> {
        let output = match &mut self.program {
            Program::Kubectl(kubectl) => kubectl.run(),
            Program::Etcdctl(etcdctl) => etcdctl.run(),
            Program::Typed(_) => return Vec::new(),
        };
        let mut printed = Vec::new();
        let fresh = |after: usize| after <= output.answered && self.seen.is_none_or(|seen| after > seen);
        for (stream, chunks) in [(Stream::Stdout, &output.stdout), (Stream::Stderr, &output.stderr)] {
            let text: String = {
                let chunks = chunks.iter().filter(|chunk| fresh(chunk.after_answer));
                chunks.map(|chunk| chunk.text.as_str()).collect()
            };
            if text.is_empty() {
                continue;
            }
            match stream {
                Stream::Stdout => self.stdout.push_str(&text),
                Stream::Stderr => self.stderr.push_str(&text),
            }
            printed.push((stream, text));
        }
        self.seen = Some(output.answered);
        if let Some(code) = output.exit {
            self.end(code);
        }
        printed
    }

    /// The requests and timers that the program waits for; `next` is the number of its next request.
    pub(super) fn asked(&mut self, next: &mut u64, world: &World) -> Pending {
        let asked = match &mut self.program {
            Program::Kubectl(kubectl) => kubectl.asked(next, self.agent, world),
            Program::Etcdctl(etcdctl) => etcdctl.asked(next, world),
            Program::Typed(_) => Pending::default(),
        };
        self.wake += u64::from(asked.at_once);
        asked
    }

    /// What is to be sent while the program waits: a retry at the next member, the next deadline.
    pub(super) fn asked_besides(&mut self, world: &World) -> Pending {
        match &mut self.program {
            Program::Kubectl(kubectl) => kubectl.asked_besides(world),
            Program::Etcdctl(etcdctl) => etcdctl.asked_besides(),
            Program::Typed(_) => Pending::default(),
        }
    }

    /// Only kubectl has one.
    pub(super) fn report(&self) -> Option<&CommandReport> {
        match &self.program {
            Program::Kubectl(kubectl) => Some(&kubectl.report),
            Program::Etcdctl(_) | Program::Typed(_) => None,
        }
    }

    pub(super) fn find_failure_cause(&self) -> Option<FailureCause> {
        match &self.program {
            Program::Kubectl(kubectl) => Some(kubectl.report.find_failure_cause()),
            Program::Etcdctl(etcdctl) => Some(etcdctl.failure_cause),
            Program::Typed(_) => None,
        }
    }

    /// Keeps what a typed command has printed.
    pub(super) fn note_output(&mut self, stream: Stream, text: &str) {
        match stream {
            Stream::Stdout => self.stdout.push_str(text),
            Stream::Stderr => self.stderr.push_str(text),
        }
    }

    /// The end of a typed command.
    pub(super) fn finish(&mut self, code: i32, at: Nanos) {
        self.ended_at = Some(at);
        self.end(code);
    }

    /// Ctrl-C.
    pub(super) fn interrupt(&mut self) {
        if let Program::Kubectl(kubectl) = &mut self.program {
            kubectl.report.is_interrupted = true;
        }
        self.end(130);
    }

    fn end(&mut self, code: i32) {
        self.wake += 1;
        let stdout = std::mem::take(&mut self.stdout);
        let stderr = std::mem::take(&mut self.stderr);
        self.exit = Some(Exit { code, stdout, stderr });
        match &mut self.program {
            Program::Kubectl(kubectl) => kubectl.end(),
            Program::Etcdctl(etcdctl) => etcdctl.end(),
            Program::Typed(_) => {}
        }
    }
}
