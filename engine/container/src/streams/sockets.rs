//! The ends of TCP connections and of exchanges of UDP datagrams.
//!
//! A socket has the number of the request that has opened it, or the one with which it was accepted. It sends
//! [`Request::Send`] and gets [`Reply::Packet`] under that number. A server of UDP has a socket for each client.
//!
//! Models: Linux' socket(7), tcp(7), udp(7), with buffers of fixed sizes.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::Read;
use crate::buffer::Buffer;
use crate::http::{self, Unread};
use crate::{Errno, HttpReply, HttpRequest, NetError, Packet, Pid, Protocol, Reply, Request};

/// Data that may be under way or unread. Beyond it TCP's sender waits, and datagrams are lost. [bytes]
const WINDOW: usize = 256 << 10;
/// What a datagram takes of that beside its data. [bytes]
const DATAGRAM_COST: usize = 768;
/// Longest datagram. [bytes]
const LONGEST_DATAGRAM: usize = 65_507;

#[derive(Clone, Debug, Default)]
pub(crate) struct Sockets {
    all: BTreeMap<u64, Socket>,
    /// What they have sent, for the host.
    pub sent: Vec<(u64, Request)>,
    /// What they have answered to clients of HTTP.
    pub replies: Vec<(u64, Option<HttpReply>)>,
    /// Those that have not been accepted, by the process that listens, with the port and the client's address.
    pub backlog: BTreeMap<Pid, VecDeque<(u64, u16, String)>>,
    /// The processes that take datagrams, by their ports.
    pub datagram_ports: BTreeMap<u16, Pid>,
    /// Ports that are open only at the loopback address.
    pub loopback: BTreeSet<(Protocol, u16)>,
}

#[derive(Clone, Debug, Default)]
struct Socket {
    protocol: Protocol,
    /// The address to which it is connected; `None` while it is being opened.
    connected: Option<Result<String, NetError>>,
    received: VecDeque<Buffer>,
    /// What that takes of the window.
    queued: usize,
    /// Number of bytes that have been read since the other end has learnt of it.
    taken: usize,
    /// Number of bytes that the other end has not read.
    unread: usize,
    /// Whether the other end sends no more, and whether this one does not.
    ended: bool,
    finished: bool,
    /// Whether the other end has reset the connection or refused a datagram.
    reset: bool,
    /// If the other end is a client that waits for a reply of HTTP.
    exchange: Option<Exchange>,
}

#[derive(Clone, Debug, Default)]
struct Exchange {
    written: Vec<u8>,
    to_head: bool,
    answered: bool,
}

impl Sockets {
    pub fn open(&mut self, id: u64, protocol: Protocol, host: &str, port: u16) {
        self.all.insert(id, Socket { protocol, ..Socket::default() });
        self.sent.push((id, Request::Open { protocol, host: host.to_owned(), port }));
    }

    /// Adds the end of a connection that a client has opened.
    pub fn admit(&mut self, id: u64, protocol: Protocol) {
        self.all.insert(id, Socket { protocol, connected: Some(Ok(String::new())), ..Socket::default() });
    }

    /// Adds one from which a request is read, and to which its reply is written.
    pub fn admit_request(&mut self, id: u64, request: &HttpRequest) {
        self.admit(id, Protocol::Tcp);
        self.receive(id, Reply::Packet(Packet::Data(http::request_bytes(request))));
        if let Some(socket) = self.all.get_mut(&id) {
            socket.exchange = Some(Exchange { to_head: request.method == "HEAD", ..Exchange::default() });
        }
    }

    pub fn has(&self, id: u64) -> bool {
        self.all.contains_key(&id)
    }

    pub fn protocol(&self, id: u64) -> Option<Protocol> {
        self.all.get(&id).map(|socket| socket.protocol)
    }

    pub fn connected(&self, id: u64) -> Option<Result<String, NetError>> {
        self.all.get(&id)?.connected.clone()
    }

    pub fn receive(&mut self, id: u64, reply: Reply) {
        let Some(socket) = self.all.get_mut(&id) else { return };
        match reply {
            Reply::Connected { address } => socket.connected = Some(Ok(address)),
            Reply::Failed(error) => (socket.connected, socket.reset) = (Some(Err(error)), true),
            Reply::Packet(Packet::Data(_)) if socket.protocol == Protocol::Udp && socket.queued > WINDOW => {}
            Reply::Packet(Packet::Data(data)) if !data.is_empty() => {
                socket.queued += data.len() + DATAGRAM_COST;
                socket.received.push_back(data.into());
            }
            Reply::Packet(Packet::Read(count)) => socket.unread = socket.unread.saturating_sub(count),
            // A writer that waits goes on, and so learns that there is no reader.
            Reply::Packet(Packet::Close) => (socket.ended, socket.unread) = (true, 0),
            Reply::Packet(Packet::Finish) => socket.ended = true,
            Reply::Packet(Packet::Reset) => socket.reset = true,
            _ => {}
        }
    }

    pub fn readable(&self, id: u64) -> bool {
        self.all.get(&id).is_none_or(|socket| !socket.received.is_empty() || socket.ended || socket.reset)
    }

    pub fn writable(&self, id: u64) -> bool {
        self.all.get(&id).is_none_or(|it| it.reset || it.connected.is_some() && it.unread < WINDOW)
    }

    /// Reads what was sent in one piece, or a part of it.
    pub fn read(&mut self, id: u64, maximum: usize, until: Option<u8>) -> Read {
        let Some(socket) = self.all.get_mut(&id) else { return Read::End };
        let is_stream = socket.protocol == Protocol::Tcp;
        let Some(first) = socket.received.front_mut() else {
            return match () {
                () if socket.ended => Read::End,
                () if is_stream && socket.reset => Read::Failed(Errno::Reset),
                () if std::mem::take(&mut socket.reset) => Read::Failed(Errno::Refused),
                () => Read::Empty,
            };
        };
        let data = first.take(maximum, until);
        socket.queued -= data.len();
        if first.is_empty() || !is_stream {
            socket.queued -= first.len() + DATAGRAM_COST;
            socket.received.pop_front();
        }
        socket.taken += data.len();
        if is_stream && socket.exchange.is_none() && socket.taken >= WINDOW / 2 {
            self.sent.push((id, Request::Send(Packet::Read(std::mem::take(&mut socket.taken)))));
        }
        Read::Data(data)
    }

    /// Returns how much has been written; 0 if there is no space.
    pub fn write(&mut self, id: u64, data: &[u8]) -> Result<usize, Errno> {
        let socket = self.all.get_mut(&id).filter(|socket| !socket.finished).ok_or(Errno::BrokenPipe)?;
        if let Some(exchange) = &mut socket.exchange {
            if exchange.answered {
                return Err(Errno::BrokenPipe);
            }
            exchange.written.extend_from_slice(data);
            self.answer(id);
            return Ok(data.len());
        }
        let count = match socket.protocol {
            Protocol::Tcp if socket.reset => return Err(Errno::BrokenPipe),
            Protocol::Udp if std::mem::take(&mut socket.reset) => return Err(Errno::Refused),
            _ if socket.connected.is_none() => 0,
            Protocol::Udp if data.len() > LONGEST_DATAGRAM => return Err(Errno::TooLarge),
            Protocol::Udp => data.len(),
            Protocol::Tcp => {
                let count = data.len().min(WINDOW.saturating_sub(socket.unread));
                socket.unread += count;
                count
            }
        };
        match (self.sent.last_mut(), socket.protocol) {
            _ if count == 0 => {}
            (Some((last, Request::Send(Packet::Data(before)))), Protocol::Tcp) if *last == id => {
                before.extend_from_slice(&data[..count]);
            }
            _ => self.sent.push((id, Request::Send(Packet::Data(data[..count].to_vec())))),
        }
        Ok(count)
    }

    /// Hands over the reply that has been written, if it is whole or no more follows. The client then hangs up.
    fn answer(&mut self, id: u64) {
        let Some(socket) = self.all.get_mut(&id) else { return };
        let Some(exchange) = socket.exchange.as_mut().filter(|exchange| !exchange.answered) else { return };
        let over = socket.finished || exchange.written.len() > http::LONGEST;
        let reply = http::reply(&exchange.written, socket.finished, exchange.to_head);
        if over || reply != Err(Unread::Incomplete) {
            (socket.ended, exchange.answered, exchange.written) = (true, true, Vec::new());
            self.replies.push((id, reply.ok()));
        }
    }

    /// This end sends no more.
    pub fn finish(&mut self, id: u64) {
        let Some(socket) = self.all.get_mut(&id).filter(|socket| !socket.finished) else { return };
        socket.finished = true;
        match (socket.exchange.is_some(), socket.protocol) {
            (true, _) => self.answer(id),
            (false, Protocol::Tcp) => self.sent.push((id, Request::Send(Packet::Finish))),
            (false, Protocol::Udp) => {}
        }
    }

    /// Removes a socket; `last` is the packet that says so.
    pub fn close(&mut self, id: u64, last: Packet) {
        match self.all.get(&id).map(|socket| socket.exchange.is_some()) {
            Some(true) => self.finish(id),
            Some(false) => self.sent.push((id, Request::Send(last))),
            None => {}
        }
        self.all.remove(&id);
    }

    pub fn close_all(&mut self) {
        while let Some(id) = self.all.keys().next().copied() {
            self.close(id, Packet::Close);
        }
    }

    /// A process takes no more datagrams of new clients, and resets the connections that it has not accepted.
    pub fn stop_listening(&mut self, pid: Pid) {
        self.datagram_ports.retain(|_, owner| *owner != pid);
        for (id, ..) in self.backlog.remove(&pid).unwrap_or_default() {
            self.close(id, Packet::Reset);
        }
    }
}
