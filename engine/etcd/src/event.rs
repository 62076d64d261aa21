//! The interface of a member: its events, the effects it requests, and the notes for the trace.

use std::sync::Arc;

use super::image::Image;
use super::lease::LeaseId;
use super::raft::Message;
use super::reply::Response;
use super::request::{Command, Request};
use super::rpc::Rpc;
use kernel::out::RecordId;
use kernel::{Duration, Endpoint, Instant, Rng, Seed, hash_bytes};

pub type PeerMessage<V> = Message<Arc<Command<V>>, Arc<Image<V>>>;

/// An event at a member.
#[derive(Clone, Debug)]
pub enum EtcdEvent<V> {
    /// A client's request arrives.
    Request {
        from: Endpoint,
        /// The client's id of the request, repeated in the reply; unique among a client's watches.
        id: u64,
        request: Box<Request<V>>,
    },
    /// The process has decoded a request.
    Decoded {
        /// Incarnation of the process.
        incarnation: u32,
        client: Client,
        request: Box<Request<V>>,
    },
    /// A follower forwards a lease request, which only the leader can answer.
    Forwarded { client: Client, request: Box<Request<V>> },
    /// The leader's reply to a forwarded request.
    Returned { client: Client, response: Box<Response<V>> },
    /// A Raft message from another member arrives.
    Peer {
        /// Sender.
        from: u8,
        message: PeerMessage<V>,
    },
    /// A reply is ready to be sent.
    Answered {
        /// Incarnation of the process.
        incarnation: u32,
        client: Client,
        response: Box<Response<V>>,
    },
    /// A timer or an I/O operation of the process has completed.
    Process {
        /// Incarnation of the process. Events for an earlier incarnation are dropped.
        incarnation: u32,
        event: ProcessEvent,
    },
    /// A client has closed its connections to this member.
    ClientGone(Endpoint),
    /// The connections of another member's process were opened (it started) or closed (it ended).
    Connection {
        /// The other member.
        from: u8,
        open: bool,
    },
    /// A fault has begun or ended at a member or on a link between members.
    Disturbed,
    /// The process starts.
    Started,
    /// SIGTERM: a leader transfers leadership before it exits.
    Stopped,
    /// The process dies at once: SIGKILL, or a power failure.
    Killed,
}

/// A timer or an I/O operation of a process.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ProcessEvent {
    /// The running fsync is done.
    Synced,
    /// The batch with this number has been applied.
    Applied(u32),
    /// A heartbeat, an election or a request time-out may be due.
    Tick,
    /// Check for expired leases.
    LeaseTick,
    /// Send history to unsynced watches.
    WatchSync,
    /// Send progress notifications to idle watches.
    ProgressTick,
    /// The next step of a compaction.
    Compact,
    /// The database file has been rewritten.
    Defragmented,
    /// Check whether auto-compaction is due.
    AutoCompact,
}

/// The origin of a request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Client {
    pub endpoint: Endpoint,
    /// The client's id of the request.
    pub id: u64,
    /// The member to which the client is connected.
    pub via: u8,
    /// The method it calls.
    pub rpc: Rpc,
}

/// A member's note for the trace.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum EtcdNote {
    /// The leader has appended a change to its log.
    Proposed { index: u64 },
    /// The log is on disk up to `index`.
    Persisted {
        index: u64,
        /// Number of entries in the fsync.
        entries: u32,
        /// Duration of the fsync.
        took: Duration,
    },
    /// The leader has learned that a majority has the entry on disk.
    Committed { index: u64 },
    /// The store has applied an entry, or refused it. Written only if a client or a watch of this member gets a
    /// response.
    Applied {
        /// Index of the entry.
        index: u64,
        /// Revision of the store afterwards.
        revision: u64,
    },
    /// A lease has expired; its revocation follows.
    LeaseExpired { lease: LeaseId },
    /// The member starts a pre-vote or an election.
    Campaigned {
        /// The term for which it campaigns.
        term: u64,
    },
    /// The member has learned of a leader.
    Leader {
        /// The leader.
        member: u8,
        term: u64,
    },
    /// The member knows no leader any more.
    LeaderLost { term: u64 },
    /// The process has started.
    Started,
    /// The process has ended.
    Stopped,
    /// A snapshot is sent to a member that is behind.
    SnapshotSent {
        /// Receiver.
        to: u8,
        /// Last entry in the snapshot.
        index: u64,
    },
    /// A snapshot has replaced this member's state.
    SnapshotInstalled {
        /// Last entry in the snapshot.
        index: u64,
    },
    /// History before a revision has been compacted.
    Compacted { revision: u64 },
    /// The database file was rewritten; the member replied to no request meanwhile.
    Defragmented {
        /// Size before. [KiB]
        before_kib: u32,
        /// Size after. [KiB]
        after_kib: u32,
        took: Duration,
    },
    /// The database has reached its quota.
    NoSpace,
}

/// The effects that a member can request.
pub trait Effects<V> {
    /// The current instant.
    fn now(&self) -> Instant;
    /// The cause of further effects.
    fn cause(&self) -> RecordId;
    /// Sets the cause of further effects.
    fn because(&mut self, cause: RecordId);
    /// Writes a trace record and makes it the cause of further effects.
    fn note(&mut self, note: EtcdNote) -> RecordId;
    /// Sends `event` over the link to another member.
    fn send(&mut self, member: u8, event: EtcdEvent<V>);
    /// Delivers `event` to this member after `wait`.
    fn after(&mut self, wait: Duration, event: EtcdEvent<V>);
    /// Sends a response over the link to a client; a watch sends many with the id of its request.
    fn reply(&mut self, to: Endpoint, id: u64, response: Response<V>);
    /// Whether there is no fault at the members and the links between them. Heartbeats may then be suspended, because
    /// all would arrive. Before this becomes false, [`EtcdEvent::Disturbed`] must be delivered to every member.
    fn calm(&self) -> bool;
    /// Ends the member's own process.
    fn exit(&mut self) {}
    /// Delivers [`EtcdEvent::Disturbed`] to every member at once, including this one: this member is about to stop
    /// responding.
    fn disturb(&mut self);
}

impl Client {
    /// A random stream for one purpose of this request; it depends only on the client and the request.
    #[inline]
    pub(super) fn rng(&self, seed: Seed, purpose: &[u8]) -> Rng {
        seed.rng(hash_bytes(b"etcd"), hash_bytes(purpose), self.endpoint.address(), self.id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Queues hold hundreds of thousands of events, so large content is boxed.
    #[test]
    fn an_event_is_small() {
        assert!(size_of::<EtcdEvent<u64>>() <= 48, "{}", size_of::<EtcdEvent<u64>>());
    }
}
