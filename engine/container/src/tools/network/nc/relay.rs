//! Copies standard input to a connection, and the connection to standard output.

use super::settings::{Kind, Settings};
use crate::buffer::Buffer;
use crate::{Fd, Protocol, Read, System, Wait};
use kernel::Instant;

/// Most input that goes into one datagram. [bytes]
const PIECE: usize = 16 << 10;

#[derive(Clone, Debug)]
pub(super) struct Relay {
    pub fd: Fd,
    unsent: Buffer,
    reads_input: bool,
    /// Whether the other end may send more.
    pub receives: bool,
    /// Whether the client of UDP has gone, which a real listener does not learn.
    deserted: bool,
    /// When something has happened last.
    active: Instant,
    packets: u64,
}

impl Relay {
    pub fn new(fd: Fd, settings: &Settings, now: Instant) -> Relay {
        let reads_input = settings.reads_input;
        Relay { fd, unsent: Buffer::default(), reads_input, receives: true, deserted: false, active: now, packets: 0 }
    }

    /// Returns what it waits for; `None` at its end.
    pub fn advance(&mut self, system: &mut System<'_>, settings: &Settings) -> Option<Wait> {
        while self.receive(system, settings) | self.send(system, settings) {
            self.active = system.now();
            if settings.packets.is_some_and(|maximum| self.packets >= maximum) {
                return None;
            }
            if system.pauses() {
                return Some(Wait::Turn);
            }
        }
        let over = match settings.kind {
            Kind::Telnet => !self.receives || !self.reads_input,
            Kind::OpenBsd if settings.listens => !self.receives,
            _ => !self.receives && !self.reads_input,
        };
        // Busybox waits twice.
        let times = if settings.kind == Kind::Busybox { 2 } else { 1 };
        let until = settings.timeout.map(|timeout| self.active + timeout.times(times));
        if over && self.unsent.is_empty() || until.is_some_and(|until| until <= system.now()) {
            return None;
        }
        let receives = (self.receives && !self.deserted).then_some(Wait::Readable(self.fd));
        let sends = match self.unsent.is_empty() {
            true => self.reads_input.then_some(Wait::Readable(Fd::STDIN)),
            false => Some(Wait::Writable(self.fd)),
        };
        Some(Wait::Any(receives.into_iter().chain(sends).chain(until.map(Wait::Until)).collect()))
    }

    /// Whether something has happened.
    fn receive(&mut self, system: &mut System<'_>, settings: &Settings) -> bool {
        if !self.receives || self.deserted {
            return false;
        }
        match system.pass(self.fd) {
            Read::Data(data) => {
                self.packets += 1;
                system.print(data);
            }
            Read::Empty => return false,
            Read::End if settings.protocol == Protocol::Udp && !settings.keeps => self.deserted = true,
            Read::End | Read::Failed(_) => self.receives = false,
        }
        true
    }

    /// Whether something has happened.
    fn send(&mut self, system: &mut System<'_>, settings: &Settings) -> bool {
        if self.unsent.is_empty() {
            if !self.reads_input {
                return false;
            }
            match system.pass_some(Fd::STDIN, PIECE, None) {
                Read::Data(data) if settings.returns => {
                    self.unsent = data.split(|byte| *byte == b'\n').collect::<Vec<_>>().join(&b"\r\n"[..]).into();
                }
                Read::Data(data) => self.unsent = data.into(),
                Read::Empty => return false,
                Read::End | Read::Failed(_) => {
                    self.reads_input = false;
                    if settings.shuts_down {
                        system.shut_down(self.fd);
                    }
                    return true;
                }
            }
        }
        match system.send(self.fd, self.unsent.rest()) {
            Ok(0) => return false,
            Ok(count) => self.unsent.skip(count),
            Err(_) => (self.unsent, self.reads_input, self.receives) = (Buffer::default(), false, false),
        }
        true
    }
}
