//! etcdctl and etcdutl, the command-line tools of etcd.
//!
//! As with kubectl, a process is a straight-line program: [`::replay::run`] executes it from the start with the answers
//! recorded so far, and stops at the first call that has none; [`::replay::converse`] continues with each answer as it
//! arrives.
//!
//! A process is therefore plain data and can be forked together with the simulated cluster. It waits for [`Call`]s:
//! requests to etcd members in etcd's own terms (keys and values are bytes), sleeps, and operations on files
//! (snapshots, data directories), which the host stores. This crate knows no component of the engine.
//!
//! Models: etcd v3.6.13 etcdctl/ctlv3, etcdutl, pkg/cobrautl, client/v3 (retries).
//! Left out, with an error: `-w protobuf`, interactive watches, the commands check datascale, make-mirror and
//! completion, and those that enable authentication or start a downgrade.
//! Left out, in the limits as "etcdctl prints no": log lines.
//! Left out, in the limits as "flags for TLS and users": TLS and users, whose flags are accepted.

mod answers;
mod calls;
mod check;
mod client;
mod command_table;
mod commands;
mod descriptions;
mod endpoint;
mod failure;
mod fixed_responses;
mod flags;
mod help;
mod kv;
mod lease;
mod lock;
mod maintenance;
mod meaning;
mod member;
mod print;
mod replay;
mod request_size;
mod settings;
mod txn;
mod util_commands;
mod version;
mod watch;

#[cfg(test)]
mod testing;
#[cfg(test)]
mod verbs_tests;

pub use answers::*;
pub use calls::*;
pub use check::Load;
pub use lease::KeepAlive;
pub use lock::Lease;
pub use meaning::describe_command;
use replay::Session;
pub use watch::WatchState;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tool {
    /// The client of the members' API.
    #[default]
    Etcdctl,
    /// The tool for files of a member.
    Etcdutl,
}

impl Tool {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Tool::Etcdctl => "etcdctl",
            Tool::Etcdutl => "etcdutl",
        }
    }
}

/// What a process depends on besides its arguments, input and answers.
#[derive(Clone, Debug, Default)]
pub struct Etcdctl {
    pub tool: Tool,
    /// Environment variables; only `ETCDCTL_<FLAG>` are read.
    pub env: Vec<(String, String)>,
}

impl ::replay::Program for Etcdctl {
    type Call = Call;
    type Answer = Answer;
    type Loop = Loop;
    type Error = ();
    const NO_CALL: Call = Call::Sleep { ns: 0 };

    fn at(answer: &Answer) -> i64 {
        answer.at()
    }
}

pub type Process = ::replay::Process<Etcdctl>;
pub type Progress = ::replay::Progress<Call>;
pub type Run = ::replay::Run<Etcdctl>;

/// A process of `tool` that starts at `started`. [ns since the Unix epoch]
pub fn process(tool: Tool, argv: Vec<String>, stdin: Option<String>, started: i64) -> Process {
    Process { program: Etcdctl { tool, env: Vec::new() }, ..Process::new(argv, stdin, started) }
}

/// Loops that run until the process is killed.
#[derive(Clone, Debug)]
pub enum Loop {
    /// `etcdctl watch`
    Watch(WatchState),
    /// `etcdctl lease keep-alive`
    KeepAlive(KeepAlive),
    /// `etcdctl lock` and `etcdctl elect` while they hold their key
    Lease(Lease),
    /// `etcdctl check perf`
    Load(Load),
}

/// Runs the process with the recorded answers, up to its first unanswered call or its end. `watch` and `lease
/// keep-alive` end only when the host stops running them.
#[cfg(test)]
fn run(process: &Process) -> Run {
    ::replay::run(process, execute)
}

/// The tool itself, for [`::replay::run`] and [`::replay::converse`]. Exit codes: 0 success, 1 general error, 2
/// connection or panic, 3 input, 4 unsupported value, 5 interrupted, 128 arguments.
pub fn execute(replay: ::replay::Replay<'_, Etcdctl>) -> Run {
    let mut session = Session::new(replay, commands::execute);
    let progress = match commands::dispatch(&mut session) {
        Ok(()) => Progress::Done { exit_code: 0 },
        Err(replay::Stop::Waiting(call)) => Progress::Waiting(*call),
        Err(replay::Stop::Failed(failure)) => {
            session.error(&failure.text);
            Progress::Done { exit_code: failure.exit_code }
        }
    };
    session.finish(progress)
}
