//! What others see of a process: the entry in the table behind `ps` and `/proc`.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::{Environment, Fd, Pid, User};
use kernel::Instant;

/// What `ps` and `/proc` show of a process.
#[derive(Clone, Debug)]
pub struct ProcessInfo {
    pub pid: Pid,
    /// 0 for process 1 and commands that come from outside.
    pub parent: Pid,
    /// The first process of its terminal or command.
    pub session: Pid,
    pub args: Arc<[String]>,
    pub env: Environment,
    pub user: Arc<User>,
    pub cwd: Arc<str>,
    pub executable: Arc<str>,
    pub started: Instant,
    /// That of another machine, on which the process runs by way of `ssh`.
    pub hostname: Option<Arc<str>>,
    /// `R`, `S`, `T` or `Z`, as in `ps`.
    pub state: char,
    /// How the commands that have led to this process were typed, the nearest one last. Empty without a terminal.
    pub typed_words: Vec<TypedWord>,
    /// Whether the shell that has started it provides for its failure, as `if` and `||` do.
    pub is_failure_handled: bool,
    pub(crate) descriptors: BTreeMap<Fd, Descriptor>,
}

/// An argument that a shell has made from a variable or from the output of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TypedWord {
    /// `--token=$TOKEN`
    pub typed: Arc<str>,
    pub expanded: String,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Descriptor {
    pub open: OpenId,
    /// Whether child processes do not get it.
    pub private: bool,
}

/// The number of something that is open.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct OpenId(pub u64);

impl ProcessInfo {
    /// The name of the program, at most 15 bytes long as in Linux.
    pub fn name(&self) -> &str {
        let name = self.args.first().map_or("", |arg| arg.rsplit('/').next().unwrap_or(arg));
        name.char_indices().nth(15).map_or(name, |(end, _)| &name[..end])
    }

    /// `/proc/PID/status`.
    pub(crate) fn status(&self) -> String {
        let uid = self.user.uid;
        let gid = self.user.gid;
        let state = match self.state {
            'R' => "R (running)",
            'T' => "T (stopped)",
            'Z' => "Z (zombie)",
            _ => "S (sleeping)",
        };
        let groups: String = self.user.groups.iter().map(|group| format!("{group} ")).collect();
        format!(
            "Name:\t{}\nState:\t{state}\nPid:\t{}\nPPid:\t{}\nUid:\t{uid}\t{uid}\t{uid}\t{uid}\n\
             Gid:\t{gid}\t{gid}\t{gid}\t{gid}\nGroups:\t{groups}\n{}",
            self.name(),
            self.pid.0,
            self.parent.0,
            self.user.privileges.status(uid == 0),
        )
    }
}
