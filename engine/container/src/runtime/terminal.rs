//! What the host sees of a terminal: whether a shell asks for a command there, and another terminal like it.

use std::collections::BTreeMap;

use crate::runtime::process::Process;
use crate::streams::{Session, Target};
use crate::{Container, Pid, ProcessInfo, Prompt, Wait};

/// What reads a terminal.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Reader {
    /// A shell that asks for a command.
    Shell(Prompt),
    /// Another program, or a shell whose command is not complete.
    Program(Pid),
}

impl Container {
    /// What waits for input at the terminal of a program that the host has started; `None` while none does, or what was
    /// typed has not been read.
    pub fn reader(&self, session: Pid) -> Option<Reader> {
        let own = self.files.processes.table.values().filter(|info| info.session == session);
        let mut reading = own.filter(|info| self.processes.get(&info.pid).is_some_and(|it| self.reads(info.pid, it)));
        reading.next_back().map(|info| {
            let program = self.processes.get(&info.pid).and_then(|process| process.program.as_ref());
            program.and_then(|program| program.prompt()).map_or(Reader::Program(info.pid), Reader::Shell)
        })
    }

    /// Whether a process belongs to a job that no shell waits for.
    pub fn is_in_background(&self, pid: Pid) -> bool {
        let table = &self.files.processes.table;
        let mut ancestors = std::iter::successors(table.get(&pid), |info| table.get(&info.parent));
        ancestors.any(|info| {
            let is_awaited = self.processes.get(&info.parent).is_some_and(|parent| match &parent.wait {
                Wait::Any(several) => several.contains(&Wait::Child(info.pid)),
                wait => *wait == Wait::Child(info.pid),
            });
            self.processes.get(&info.pid).is_some_and(|it| it.adopted || it.is_detached || it.is_job && !is_awaited)
        })
    }

    /// Whether a process waits for the input of its terminal.
    fn reads(&self, pid: Pid, process: &Process) -> bool {
        let waits = |wait: &Wait| {
            let Wait::Readable(fd) = wait else { return false };
            let open = self.opened(pid, *fd);
            open.is_some_and(|open| {
                matches!(self.streams.target(open), Some(Target::Input(_))) && !self.streams.readable(open)
            })
        };
        let open = process.ended.is_none() && process.exiting.is_none() && process.unwritten.is_empty();
        open && !process.stopped
            && match &process.wait {
                Wait::Any(several) => several.iter().any(waits),
                wait => waits(wait),
            }
    }

    /// The terminal or command, as [`Container::start`] has named it, where a program waits for the reply to a request.
    pub fn awaits_reply(&self, id: u64) -> Option<Pid> {
        Some(self.files.processes.table.get(&self.find_waiting(id)?)?.session)
    }

    /// Whether the program that has made a request reads a pipe or a file of its own. One that was read before
    /// may be that of a `while read` loop, which must not lose its lines.
    pub fn has_own_input(&self, request: u64) -> bool {
        let input = self.caller(request).and_then(|caller| self.opened(caller.pid, crate::Fd::STDIN));
        input.is_some_and(|input| self.streams.is_unread(input))
    }

    /// Opens another terminal whose shell knows what the one of `pid` knows: variables, functions, directory. `None` if
    /// that is no shell.
    pub fn another_terminal(&mut self, pid: Pid) -> Option<Pid> {
        let process = self.processes.get(&pid)?;
        let program = process.program.as_ref()?.for_another_terminal()?;
        let umask = process.umask;
        let dispositions = process.dispositions.clone();
        let old = self.streams.sessions.get(&pid)?;
        let terminal = old.terminal;
        let echo = old.echo;
        let apart = old.apart;
        let info = self.files.processes.table.get(&pid)?.clone();
        let new = Pid(self.next_pid);
        self.next_pid += 1;
        let info = ProcessInfo { pid: new, session: new, started: self.now, descriptors: BTreeMap::new(), ..info };
        self.files.processes.table.insert(new, info);
        self.processes.insert(new, Process { dispositions, ..Process::new(program, umask) });
        self.connect(new, Session { terminal, echo, apart, ..Session::default() });
        Some(new)
    }
}
