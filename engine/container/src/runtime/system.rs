//! What a program sees of its container: arguments, time, streams and requests.

use std::sync::Arc;

use crate::budget::memory::Held;
use crate::budget::work::{COPIED, FILE_CALL};
use crate::budget::{Exceeded, MEMORY, weight};
use crate::files::{Device, FileKind, Files, Kind};
use crate::process_info::OpenId;
use crate::streams::Target;
use crate::{
    Container, Disposition, Environment, Errno, Fd, Flavor, HttpReply, HttpRequest, Pid, ProcessInfo, Read, Reply,
    Request, Signal, User,
};
use kernel::{Instant, hash_words};

/// Most bytes that one call reads.
const MAX_READ: usize = 64 << 10;

/// Most bytes that one call reads if the program asks for a number.
const LARGEST_READ: usize = 1 << 20;

/// The system calls of one process.
#[derive(Debug)]
pub struct System<'a> {
    pub(crate) container: &'a mut Container,
    pub(crate) pid: Pid,
}

/// How a file is opened.
#[derive(Clone, Copy, Debug, Default)]
pub struct OpenOptions {
    pub read: bool,
    pub write: bool,
    /// Each write goes to the end.
    pub append: bool,
    pub create: bool,
    /// With `create`: an existing file is an error.
    pub exclusive: bool,
    pub truncate: bool,
}

impl OpenOptions {
    pub const READ: OpenOptions =
        OpenOptions { read: true, write: false, append: false, create: false, exclusive: false, truncate: false };
    pub const WRITE: OpenOptions =
        OpenOptions { read: false, write: true, create: true, truncate: true, ..OpenOptions::READ };
    pub const APPEND: OpenOptions = OpenOptions { append: true, truncate: false, ..OpenOptions::WRITE };
}

impl System<'_> {
    pub fn now(&self) -> Instant {
        self.container.now
    }

    /// The calendar's time. [ns since 1970]
    pub fn clock(&self) -> i64 {
        self.container.clock()
    }

    pub fn pid(&self) -> Pid {
        self.pid
    }

    pub(crate) fn info(&self) -> &ProcessInfo {
        &self.container.files.processes.table[&self.pid]
    }

    pub(crate) fn info_mut(&mut self) -> &mut ProcessInfo {
        self.container.files.processes.table.get_mut(&self.pid).expect("the process runs")
    }

    /// Whether this process is a shell at a terminal, or descends from one.
    pub(crate) fn is_typed(&self) -> bool {
        self.container.processes.get(&self.info().session).is_some_and(|first| first.interactive)
    }

    /// The name under which the program was started, and its arguments.
    pub fn args(&self) -> &[String] {
        &self.info().args
    }

    /// The arguments, to be kept while other calls are made.
    pub fn argv(&self) -> Arc<[String]> {
        self.info().args.clone()
    }

    pub fn env(&self, name: &str) -> Option<&str> {
        self.info().env.get(name)
    }

    pub fn vars(&self) -> &Environment {
        &self.info().env
    }

    pub fn cwd(&self) -> &str {
        &self.info().cwd
    }

    /// # Errors
    /// The path is no directory, or may not be entered.
    pub fn set_cwd(&mut self, path: &str) -> Result<(), Errno> {
        let files = &mut self.container.files;
        if files.stat(path)?.kind != FileKind::Directory {
            return Err(Errno::NotDirectory);
        }
        if !files.permits(path, 1) {
            return Err(Errno::Denied);
        }
        let cwd: Arc<str> = files.canonical(path)?.into();
        files.actor.cwd = cwd.clone();
        self.info_mut().cwd = cwd;
        Ok(())
    }

    pub fn files(&mut self) -> &mut Files {
        self.touch(FILE_CALL);
        &mut self.container.files
    }

    /// Whether it belongs to the container's own program, and that gets no input.
    pub(crate) fn is_unattended(&self) -> bool {
        let session = self.info().session;
        session == self.container.main && self.container.streams.sessions.get(&session).is_some_and(|it| it.closed)
    }

    pub fn user(&self) -> &User {
        &self.info().user
    }

    /// Changes the user, as `su` does; only root may.
    ///
    /// # Errors
    /// The process is not root's.
    pub fn set_user(&mut self, user: User) -> Result<(), Errno> {
        if self.user().uid != 0 {
            return Err(Errno::NotPermitted);
        }
        self.take_user(user);
        Ok(())
    }

    /// As [`System::set_user`], for programs that run as root whichever user starts them.
    pub(crate) fn take_user(&mut self, user: User) {
        let privileges = self.user().privileges;
        self.info_mut().user = Arc::new(User { privileges, ..user });
        self.container.files.actor.user = self.info().user.clone();
    }

    /// Sets the umask and returns the old one.
    pub fn set_umask(&mut self, umask: u32) -> u32 {
        let umask = umask & 0o777;
        self.container.files.actor.umask = umask;
        self.process().map_or(umask, |process| std::mem::replace(&mut process.umask, umask))
    }

    pub fn hostname(&self) -> &str {
        self.info().hostname.as_deref().unwrap_or(&self.container.setup.hostname)
    }

    pub fn flavor(&self) -> Flavor {
        self.container.setup.flavor
    }

    /// A random number, different at each call and the same in each run.
    pub fn random(&mut self) -> u64 {
        self.container.draws += 1;
        hash_words(&[self.container.setup.seed, self.container.draws])
    }

    /// Whether the program has computed enough for now and should return [`crate::Wait::Turn`]; also while its output
    /// waits for a reader, or after a signal has ended the process.
    pub fn pauses(&mut self) -> bool {
        let now = self.container.now;
        self.process().is_none_or(|process| {
            process.ended.is_some()
                || process.exceeded.is_some()
                || !process.unwritten.is_empty()
                || process.processor.paused.is_some_and(|until| until > now)
        })
    }

    pub(crate) fn process(&mut self) -> Option<&mut crate::runtime::process::Process> {
        self.container.processes.get_mut(&self.pid)
    }

    /// Reads at most 64 KiB. What a program has read counts as its memory until it has written as much. A program that
    /// has computed enough for now finds nothing, and so waits for its next turn.
    pub fn read(&mut self, fd: Fd) -> Read {
        self.read_some(fd, MAX_READ, None)
    }

    /// Reads to the end of a line, including the line break, and no further. Parts of a line come as they arrive.
    pub fn read_line(&mut self, fd: Fd) -> Read {
        self.read_some(fd, MAX_READ, Some(b'\n'))
    }

    /// Reads at most `maximum` bytes, and not beyond a byte `until`.
    pub fn read_some(&mut self, fd: Fd, maximum: usize, until: Option<u8>) -> Read {
        let read = self.pass_some(fd, maximum, until);
        if let Read::Data(data) = &read {
            let weight = weight(data);
            self.touch(weight / 4);
            self.container.account(self.pid, |held| held.buffered += weight);
            if self.reserve(Held::default()).is_err() {
                return Read::Empty;
            }
        }
        read
    }

    /// As [`System::read`], for a program that says with [`System::hold`] what it keeps of the data.
    pub(crate) fn pass(&mut self, fd: Fd) -> Read {
        self.pass_some(fd, MAX_READ, None)
    }

    /// The same for [`System::read_some`].
    pub(crate) fn pass_some(&mut self, fd: Fd, maximum: usize, until: Option<u8>) -> Read {
        if self.is_stopped() || self.container.accounts.work.is_long_turn() {
            return Read::Empty;
        }
        let read = self.read_open(fd, maximum.min(if until.is_some() { MAX_READ } else { LARGEST_READ }), until);
        if let Read::Data(data) = &read {
            self.copied(data.len());
        }
        read
    }

    pub(super) fn copied(&mut self, bytes: usize) {
        self.work(u32::try_from(1 + bytes / COPIED).unwrap_or(u32::MAX));
    }

    /// The device that a descriptor leads to.
    pub(crate) fn device(&self, fd: Fd) -> Option<Device> {
        match self.container.streams.target(self.container.opened(self.pid, fd)?)? {
            Target::Device(device) => Some(*device),
            _ => None,
        }
    }

    fn read_open(&mut self, fd: Fd, maximum: usize, until: Option<u8>) -> Read {
        let Some(open) = self.container.opened(self.pid, fd) else { return Read::Failed(Errno::BadDescriptor) };
        match self.container.streams.target(open) {
            Some(Target::File { read: false, .. }) => Read::Failed(Errno::BadDescriptor),
            Some(Target::File { place, offset, .. }) => {
                let node = self.container.files.node(place);
                let data = match node.as_ref().map(|node| &node.kind) {
                    Some(Kind::File(content)) => content.read(*offset, maximum as u64),
                    Some(Kind::Directory(_)) => return Read::Failed(Errno::IsDirectory),
                    _ => Vec::new(),
                };
                self.advance(open, data, until)
            }
            Some(Target::Device(device)) => self.read_device(*device, maximum, until),
            Some(&Target::Input(session)) => self.read_typed(open, session, maximum, until),
            _ => self.container.streams.read(open, maximum, until),
        }
    }

    fn read_typed(&mut self, open: OpenId, session: Pid, maximum: usize, until: Option<u8>) -> Read {
        let read = self.container.streams.read(open, maximum, until);
        if matches!(read, Read::Data(_))
            && let Some(number) = self.container.streams.sessions.get(&session).map(|it| it.input_number)
            && let Some(process) = self.process()
        {
            process.input_number = number;
        }
        read
    }

    fn advance(&mut self, open: OpenId, mut data: Vec<u8>, until: Option<u8>) -> Read {
        if let Some(end) = until.and_then(|until| data.iter().position(|byte| *byte == until)) {
            data.truncate(end + 1);
        }
        if let Some(Target::File { offset, .. }) = self.container.streams.target_mut(open) {
            *offset += data.len() as u64;
        }
        if data.is_empty() { Read::End } else { Read::Data(data) }
    }

    fn read_device(&mut self, device: Device, maximum: usize, until: Option<u8>) -> Read {
        match device {
            Device::Null | Device::Terminal => Read::End,
            Device::Zero | Device::Full => Read::Data(vec![0; maximum]),
            Device::Random => {
                let mut data = Vec::with_capacity(maximum + 8);
                while data.len() < maximum {
                    let bytes = self.random().to_le_bytes();
                    data.extend_from_slice(&bytes);
                    if let Some(at) = until.and_then(|until| bytes.iter().position(|byte| *byte == until)) {
                        data.truncate(data.len() - 7 + at);
                        break;
                    }
                }
                data.truncate(maximum);
                self.touch(data.len() / 4);
                Read::Data(data)
            }
        }
    }

    /// Writes as much as there is space for, and returns how much: with 0, wait for [`crate::Wait::Writable`]. Most
    /// programs use [`System::print`] instead.
    ///
    /// # Errors
    /// The descriptor cannot be written. With [`Errno::BrokenPipe`] the process has got SIGPIPE.
    pub fn write(&mut self, fd: Fd, data: &[u8]) -> Result<usize, Errno> {
        self.copied(data.len());
        let open = self.container.opened(self.pid, fd).filter(|_| !self.is_stopped()).ok_or(Errno::BadDescriptor)?;
        let result = self.container.put_for(self.pid, open, data);
        self.container.report_full_files(self.pid);
        if let Ok(count) = result {
            self.container.account(self.pid, |held| held.buffered = held.buffered.saturating_sub(count));
        }
        if result == Err(Errno::BrokenPipe) {
            self.container.deliver(self.pid, Signal::PIPE, false);
        }
        result
    }

    /// Writes all: what does not fit now is written before the program continues.
    ///
    /// # Errors
    /// As [`System::write`].
    pub fn write_all(&mut self, fd: Fd, data: &[u8]) -> Result<(), Errno> {
        let open = self.container.opened(self.pid, fd).ok_or(Errno::BadDescriptor)?;
        let waits = self.process().is_some_and(|process| !process.unwritten.is_empty());
        let count = if waits { 0 } else { self.write(fd, data)? };
        let rest = &data[count..];
        if rest.is_empty() || self.is_stopped() {
            return Ok(());
        }
        self.container.account(self.pid, |held| held.buffered = held.buffered.saturating_sub(rest.len()));
        self.reserve(Held::buffered(rest.len())).map_err(|_| Errno::TooLarge)?;
        self.container.account(self.pid, |held| held.unwritten += rest.len());
        let Some(process) = self.container.processes.get_mut(&self.pid) else { return Ok(()) };
        match process.unwritten.back_mut() {
            Some((last, waiting)) if *last == open => waiting.push(rest),
            _ => {
                process.unwritten.push_back((open, rest.to_vec().into()));
                self.container.streams.share(open);
            }
        }
        Ok(())
    }

    /// Writes text to standard output. Failures are ignored, as most programs do.
    pub fn print(&mut self, text: impl AsRef<[u8]>) {
        // A text that could not be in memory has been cut short when it was made.
        if text.as_ref().len() > MEMORY {
            return self.exceed(Exceeded::Memory);
        }
        if let Err(error @ Errno::NoSpace) = self.write_all(Fd::STDOUT, text.as_ref())
            && let Some(process) = self.process()
        {
            process.unwritable = Some(error);
        }
    }

    /// For programs that print without end: reports that [`System::print`] has failed, and returns the exit code.
    pub(crate) fn write_failure(&mut self) -> Option<i32> {
        let error = self.process()?.unwritable.take()?;
        let line = format!("{}: write error: {error}\n", self.info().name());
        self.print_error(line);
        Some(1)
    }

    /// Writes text to standard error.
    pub fn print_error(&mut self, text: impl AsRef<[u8]>) {
        self.write_all(Fd::STDERR, text.as_ref()).ok();
    }

    /// Whether a descriptor is a terminal.
    pub fn is_terminal(&self, fd: Fd) -> bool {
        let open = self.container.opened(self.pid, fd);
        match open.and_then(|open| self.container.streams.target(open)) {
            Some(Target::Input(session) | Target::Output { session, .. }) => {
                self.container.streams.sessions.get(session).is_some_and(|session| session.terminal)
            }
            Some(Target::Device(Device::Terminal)) => true,
            _ => false,
        }
    }

    /// Sends a request to the world outside. Its number is for [`crate::Wait::Reply`] and [`System::reply`].
    pub fn ask(&mut self, request: Request) -> u64 {
        self.container.asked += 1;
        if matches!(request, Request::Program { .. }) || self.container.files.has_nodes() {
            self.container.callers.push((self.container.asked, self.pid));
        }
        self.container.requests.push((self.container.asked, request));
        self.container.asked
    }

    /// Takes the reply to a request, once it is there.
    pub fn reply(&mut self, id: u64) -> Option<Reply> {
        let waiting = self.container.replies.get_mut(&id)?;
        let reply = waiting.pop_front();
        if waiting.is_empty() {
            self.container.replies.remove(&id);
        }
        reply
    }

    /// Accepts connections at a port.
    ///
    /// # Errors
    /// The port is in use.
    pub fn listen(&mut self, port: u16) -> Result<(), Errno> {
        match self.container.ports.get(&port) {
            Some(owner) if *owner != self.pid => Err(Errno::AddressInUse),
            _ => {
                self.container.ports.insert(port, self.pid);
                Ok(())
            }
        }
    }

    /// Takes the next HTTP request, with its number for [`System::respond`]; see [`crate::Wait::Incoming`].
    pub fn accept(&mut self) -> Option<(u64, HttpRequest)> {
        let request = self.container.incoming.get_mut(&self.pid)?.pop_front()?;
        self.container.accepted.insert(request.0, self.pid);
        Some(request)
    }

    pub fn respond(&mut self, id: u64, reply: HttpReply) {
        if self.container.accepted.remove(&id).is_some() {
            self.container.responses.push((id, Some(reply)));
        }
    }

    /// Closes the connection of an HTTP request without a reply.
    pub fn reset(&mut self, id: u64) {
        if self.container.accepted.remove(&id).is_some() {
            self.container.responses.push((id, None));
        }
    }

    /// Says what a signal does to this process.
    pub fn handle(&mut self, signal: Signal, disposition: Disposition) {
        if let Some(process) = self.process() {
            process.dispositions.insert(signal, disposition);
        }
    }

    /// What a signal does to this process.
    pub fn handling(&mut self, signal: Signal) -> Disposition {
        self.process().map_or(Disposition::Default, |process| process.disposition(signal))
    }

    /// Takes the next signal that has arrived and is caught.
    pub fn take_signal(&mut self) -> Option<Signal> {
        self.process()?.pending.pop_front()
    }
}
