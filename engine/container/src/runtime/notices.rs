//! The notices that programs have reported, each with the input that has led to it.

use container_data::{Notice, NoticeKind};
use kernel::Instant;

use crate::files::Device;
use crate::{Container, Fd, HttpReply, Pid, System, Wait};

/// Most notices that wait for a host, which may never take them.
const MAX_WAITING: usize = 64;

/// The command for which a process works.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Origin {
    /// The program that the host has started.
    pub session: Pid,
    /// The number of the input that the process or its ancestors have read last at the terminal. So a job in the
    /// background keeps the number of the command that has started it.
    pub input: u32,
}

#[derive(Clone, Debug)]
pub struct ReportedNotice {
    pub origin: Origin,
    pub at: Instant,
    pub notice: Notice,
}

impl Container {
    /// The notices since the last call.
    pub fn take_notices(&mut self) -> Vec<ReportedNotice> {
        std::mem::take(&mut self.notices)
    }

    /// Gives a number to all that is typed at a terminal from now on.
    pub fn number_input(&mut self, session: Pid, number: u32) {
        if let Some(session) = self.streams.sessions.get_mut(&session) {
            session.input_number = number;
        }
    }

    /// The command for which a request was made, while a process waits for the reply.
    pub fn find_origin(&self, request: u64) -> Option<Origin> {
        self.origin_of(self.find_waiting(request)?)
    }

    /// Reports a notice of a program that the host runs for a request.
    pub fn report_notice_for(&mut self, request: u64, notice: Notice) {
        if let Some(pid) = self.find_waiting(request) {
            self.report_notice(pid, notice);
        }
    }

    pub(crate) fn report_notice(&mut self, pid: Pid, notice: Notice) {
        let Some(origin) = self.origin_of(pid) else { return };
        self.notices.retain(|known| known.origin != origin || known.notice != notice);
        if self.notices.len() < MAX_WAITING {
            self.notices.push(ReportedNotice { origin, at: self.now, notice });
        }
    }

    /// The process that waits for the reply to a request.
    pub(super) fn find_waiting(&self, request: u64) -> Option<Pid> {
        let awaited = Wait::Reply(request);
        for (pid, process) in &self.processes {
            let waits = match &process.wait {
                Wait::Any(several) => several.contains(&awaited),
                wait => *wait == awaited,
            };
            if waits && process.ended.is_none() {
                return Some(*pid);
            }
        }
        None
    }

    pub(super) fn origin_of(&self, pid: Pid) -> Option<Origin> {
        let session = self.files.processes.table.get(&pid)?.session;
        Some(Origin { session, input: self.processes.get(&pid)?.input_number })
    }
}

impl System<'_> {
    pub(crate) fn report_notice(&mut self, kind: NoticeKind, text: &str) {
        self.container.report_notice(self.pid, Notice::new(kind, text));
    }

    /// Reports that a part of this program is not simulated. Returns the text, which the caller prints.
    pub(crate) fn lack(&mut self, text: impl Into<String>) -> String {
        let text = text.into();
        self.report_notice(NoticeKind::Feature, &text);
        text
    }

    /// As [`System::fail`], because a part of this program is not simulated.
    pub(crate) fn fail_for_lack(&mut self, text: impl Into<String>) -> i32 {
        let text = self.lack(text);
        self.fail(text)
    }

    /// Reports the notice in a reply whose body goes to `file`, or else to standard output. A body that is thrown away
    /// misleads no reader.
    pub(crate) fn pass_notice(&mut self, reply: &HttpReply, file: Option<&str>) {
        let is_thrown_away = match file {
            Some(file) => file == "/dev/null",
            None => matches!(self.device(Fd::STDOUT), Some(Device::Null)),
        };
        if !is_thrown_away && let Some(notice) = reply.read_notice() {
            self.container.report_notice(self.pid, notice);
        }
    }
}

/// Why a program refuses a script or an option.
#[derive(Debug)]
pub(crate) struct Rejection {
    pub message: String,
    /// The part of the message that says what is not simulated.
    pub lack: Option<String>,
}

impl Rejection {
    pub fn for_lack(message: String) -> Self {
        Rejection { lack: Some(message.clone()), message }
    }

    /// Reports the lack, if there is one. Returns the message, which the caller prints.
    pub fn report(self, system: &mut System<'_>) -> String {
        if let Some(lack) = self.lack {
            system.lack(lack);
        }
        self.message
    }
}

impl From<String> for Rejection {
    fn from(message: String) -> Self {
        Rejection { message, lack: None }
    }
}
