//! A Raft member: its state, inputs and outputs.
//!
//! Models: raft v3.6 raft.go (`Step`), rawnode.go (`Ready`, `Advance`). As in etcd, the caller finishes one [`Ready`]
//! (including its fsync) before it asks for the next; what arrives in between shares the next one.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use super::pace::{Clock, Moment};
use super::progress::Progress;
use super::{Body, Change, Config, Entry, HardState, Log, Mark, Message, Payload, Snapshot};

/// The role of a member.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Role {
    /// Receives entries from a leader, or waits for one.
    Follower,
    /// Requests pre-votes.
    PreCandidate,
    /// Requests votes.
    Candidate,
    /// Appends entries and sends them to the others.
    Leader,
}

/// The state of one member.
#[derive(Clone, Debug)]
pub struct Raft<P, S> {
    pub(super) me: u8,
    pub(super) term: u64,
    pub(super) vote: Option<u8>,
    pub(super) role: Role,
    pub(super) leader: Option<u8>,
    pub(super) config: Config,
    pub(super) log: Log<P>,
    pub(super) clock: Clock,
    /// Last entry applied by the state machine.
    pub(super) applied: u64,
    /// The leader's view of the other members.
    pub(super) progress: BTreeMap<u8, Progress>,
    /// Votes received so far.
    pub(super) votes: BTreeMap<u8, bool>,
    /// The leader's read index requests that wait for the quorum, oldest first.
    pub(super) reads: VecDeque<ReadWaiting>,
    /// Read index requests received before the leader committed an entry of its term: member and context.
    pub(super) early_reads: Vec<(u8, u64)>,
    /// The target of a leadership transfer, and its start.
    pub(super) transfer: Option<(u8, kernel::Instant)>,
    /// Index of the leader's last membership change.
    pub(super) pending_change: u64,
    /// Messages to send at once; all messages of a leader.
    pub(super) messages: Vec<(u8, Message<P, S>)>,
    /// Messages to send once the state they report is on disk.
    pub(super) answers: Vec<(u8, Message<P, S>)>,
    /// One acknowledgement for all entries that arrived since the last [`Ready`].
    pub(super) acknowledge: Option<(u8, u64)>,
    pub(super) confirmed: Vec<(u64, u64)>,
    pub(super) snapshots: Vec<u8>,
    pub(super) restore: Option<Arc<Snapshot<S>>>,
    /// The state in the last [`Ready`].
    saved: HardState,
}

/// A read index request that waits for replies from a quorum.
#[derive(Clone, Debug)]
pub(super) struct ReadWaiting {
    pub(super) context: u64,
    pub(super) from: u8,
    pub(super) index: u64,
    pub(super) answered: Vec<u8>,
}

/// The work for the caller.
#[derive(Clone, Debug)]
pub struct Ready<P, S> {
    /// To be sent at once.
    pub messages: Vec<(u8, Message<P, S>)>,
    /// To be sent once everything below is on disk.
    pub answers: Vec<(u8, Message<P, S>)>,
    /// To be saved.
    pub hard: HardState,
    /// Whether saving needs an fsync; not needed if only the commit index has changed.
    pub sync: bool,
    /// To be saved, in order; they replace saved entries from the first one's index on.
    pub entries: Vec<Entry<P>>,
    /// A snapshot that replaces the log and the state machine.
    pub snapshot: Option<Arc<Snapshot<S>>>,
    /// To be applied, in order.
    pub committed: Vec<Entry<P>>,
    /// Confirmed reads: the context, and the index that must be applied first.
    pub reads: Vec<(u64, u64)>,
    /// Members that need a snapshot: see [`Raft::send_snapshot`].
    pub snapshots: Vec<u8>,
}

/// The state that a [`Ready`] has saved.
#[derive(Clone, Copy, Debug)]
pub struct Saved {
    pub hard: HardState,
    /// The last entry.
    pub last: Mark,
}

impl<P, S> Ready<P, S> {
    /// The argument for [`Raft::advance`].
    pub fn saved(&self) -> Saved {
        let entry = self.entries.last().map(|entry| Mark { index: entry.index, term: entry.term });
        let last = entry.or(self.snapshot.as_ref().map(|snapshot| snapshot.mark)).unwrap_or_default();
        Saved { hard: self.hard, last }
    }
}

impl<P: Payload, S: Clone> Raft<P, S> {
    /// A member that starts with the state on disk, without a leader. `log` starts after the state machine's last
    /// applied entry.
    pub fn new(me: u8, hard: HardState, log: Log<P>, config: Config, clock: Clock, at: Moment) -> Self {
        let mut raft = Raft {
            me,
            term: hard.term,
            vote: hard.vote,
            role: Role::Follower,
            leader: None,
            config,
            applied: log.delivered(),
            saved: HardState { commit: log.commit(), ..hard },
            log,
            clock,
            progress: BTreeMap::new(),
            votes: BTreeMap::new(),
            reads: VecDeque::new(),
            early_reads: Vec::new(),
            transfer: None,
            pending_change: 0,
            messages: Vec::new(),
            answers: Vec::new(),
            acknowledge: None,
            confirmed: Vec::new(),
            snapshots: Vec::new(),
            restore: None,
        };
        raft.clock.reset(me, at);
        raft
    }

    /// A member of a running cluster with leader `leader`, equal logs and suspended heartbeats.
    pub fn formed(me: u8, leader: u8, base: Mark, config: Config, at: Moment) -> Self {
        let hard = HardState { term: base.term, vote: Some(leader), commit: base.index };
        let mut raft = Raft::new(me, hard, Log::new(base), config, Clock::new(at.now, 0), at);
        raft.leader = Some(leader);
        if me == leader {
            raft.take_the_lead(at);
            raft.progress.values_mut().for_each(|peer| {
                peer.acknowledged(base.index);
                (peer.active, peer.commit_sent) = (true, base.index);
            });
        }
        raft.clock.rest(at);
        raft
    }

    pub fn term(&self) -> u64 {
        self.term
    }

    /// The current leader, if this member knows it.
    pub fn leader(&self) -> Option<u8> {
        self.leader
    }

    pub fn role(&self) -> Role {
        self.role
    }

    pub fn is_leader(&self) -> bool {
        self.role == Role::Leader
    }

    pub fn log(&self) -> &Log<P> {
        &self.log
    }

    /// The members as of the last applied change.
    pub fn config(&self) -> &Config {
        &self.config
    }

    pub fn clock(&self) -> &Clock {
        &self.clock
    }

    /// The leader's view of another member.
    pub fn progress(&self, member: u8) -> Option<&Progress> {
        self.progress.get(&member)
    }

    /// Handles a message from another member.
    pub fn step(&mut self, from: u8, message: Message<P, S>, at: Moment) {
        let Message { term, body } = message;
        match body {
            Body::Propose { change, data } => {
                // A proposal that cannot be appended or forwarded is dropped.
                let _ = self.propose(change, data);
                return;
            }
            Body::ReadIndex(context) => return self.read_for(from, context),
            _ => {}
        }
        if term > self.term && !self.handle_higher_term(from, term, &body, at) {
            return;
        }
        if term < self.term {
            return self.answer_stale_term(from, &body);
        }
        match body {
            Body::Vote(ballot) => self.answer_ballot(from, term, *ballot, at),
            Body::VoteReply { pre, granted } => self.count(from, pre, granted, at),
            Body::Append(append) => {
                self.follow(from, at);
                self.take_entries(from, *append);
            }
            Body::Heartbeat { commit, context, rest } => {
                self.follow(from, at);
                self.log.commit_to(commit);
                if rest {
                    self.clock.rest(at);
                }
                self.send(from, Body::HeartbeatReply { context });
            }
            Body::Snapshot(snapshot) => {
                self.follow(from, at);
                self.take_snapshot(from, snapshot);
            }
            Body::AppendReply { index, refused } => self.handle_append_reply(from, index, refused),
            Body::HeartbeatReply { context } => self.handle_heartbeat_reply(from, context, at),
            Body::ReadIndexReply { context, index } => self.confirmed.push((context, index)),
            Body::TimeoutNow => {
                if self.promotable() {
                    self.campaign(true, at);
                }
            }
            Body::Propose { .. } | Body::ReadIndex(_) => {}
        }
    }

    /// Whether [`Self::ready`] would return any work.
    pub fn has_ready(&self) -> bool {
        let hard = self.hard();
        hard != self.saved
            || self.log.unpersisted()
            || self.log.deliverable()
            || !(self.messages.is_empty() && self.answers.is_empty() && self.snapshots.is_empty())
            || self.acknowledge.is_some()
            || self.restore.is_some()
            || !self.confirmed.is_empty()
            || self.has_to_send()
    }

    /// Returns the work to do. Call [`Self::advance`] when it is done.
    pub fn ready(&mut self) -> Ready<P, S> {
        self.send_to_all();
        if let Some((to, index)) = self.acknowledge.take() {
            let message = Message { term: self.term, body: Body::AppendReply { index, refused: None } };
            self.answers.push((to, message));
        }
        let hard = self.hard();
        let snapshot = self.restore.take();
        let entries = self.log.persist();
        let term_or_vote = (hard.term, hard.vote) != (self.saved.term, self.saved.vote);
        let sync = term_or_vote || !entries.is_empty() || snapshot.is_some();
        self.saved = hard;
        let mut messages = std::mem::take(&mut self.messages);
        let mut answers = std::mem::take(&mut self.answers);
        if !self.is_leader() {
            messages.append(&mut answers);
            std::mem::swap(&mut messages, &mut answers);
        }
        Ready {
            messages,
            answers,
            hard,
            sync,
            entries,
            snapshot,
            committed: self.log.deliver(),
            reads: std::mem::take(&mut self.confirmed),
            snapshots: std::mem::take(&mut self.snapshots),
        }
    }

    /// Called when the last [`Ready`] is done and its state is on disk.
    pub fn advance(&mut self, saved: Saved, at: Moment) {
        if saved.last.index > 0 {
            self.log.persisted(saved.last);
        }
        if self.role == Role::Candidate && saved.hard.term == self.term && saved.hard.vote == Some(self.me) {
            self.count(self.me, false, true, at);
        }
        if self.is_leader() {
            self.update_commit();
        }
    }

    /// Called when the state machine has applied everything up to `index`.
    pub fn applied(&mut self, index: u64) {
        self.applied = self.applied.max(index);
    }

    /// Called when a membership change has been applied.
    pub fn apply_change(&mut self, change: Change, at: Moment) {
        self.config.apply(change);
        // Heartbeats are needed after a leader was removed or a member was added.
        self.disturb(at);
        if !self.is_leader() {
            return;
        }
        if !self.config.voters.contains(&self.me) {
            return self.become_follower(self.term, None, at);
        }
        self.adopt_config();
        self.update_commit();
    }

    /// Removes applied entries except the last `keep`.
    pub fn trim(&mut self, keep: u64) {
        self.log.trim(self.applied.saturating_sub(keep));
    }

    fn hard(&self) -> HardState {
        HardState { term: self.term, vote: self.vote, commit: self.log.commit() }
    }

    /// Whether it may start an election: it is a voter, and no snapshot is being installed.
    pub(super) fn promotable(&self) -> bool {
        self.restore.is_none() && self.config.voters.contains(&self.me)
    }

    pub(super) fn send(&mut self, to: u8, body: Body<P, S>) {
        let message = Message { term: self.term, body };
        self.messages.push((to, message));
    }

    /// Handles a higher term; false if the message is to be ignored.
    fn handle_higher_term(&mut self, from: u8, term: u64, body: &Body<P, S>, at: Moment) -> bool {
        if let Body::Vote(ballot) = body
            && !ballot.transfer
            && self.leader.is_some()
            && (self.is_leader() || self.clock.in_lease(at))
        {
            return false;
        }
        match body {
            Body::Vote(ballot) if ballot.pre => {}
            Body::VoteReply { pre: true, granted: true } => {}
            Body::Append(_) | Body::Heartbeat { .. } | Body::Snapshot(_) => self.become_follower(term, Some(from), at),
            _ => self.become_follower(term, None, at),
        }
        true
    }

    /// Replies to a message of a lower term, so that the sender learns of the current one.
    fn answer_stale_term(&mut self, from: u8, body: &Body<P, S>) {
        match body {
            Body::Append(_) | Body::Heartbeat { .. } | Body::Snapshot(_) => {
                self.send(from, Body::AppendReply { index: 0, refused: None });
            }
            Body::Vote(ballot) if ballot.pre => self.send(from, Body::VoteReply { pre: true, granted: false }),
            _ => {}
        }
    }
}
