//! Linearizable reads: waits until a quorum confirms the read index.
//!
//! One round at a time: reads that arrive during a round share the next one. A confirmed round waits until the entries
//! up to the read index are applied. A round that is not confirmed within half a second is repeated, and fails after
//! the request time-out.
//!
//! Models: etcd v3.6 server/etcdserver/v3_server.go (`linearizableReadLoop`, `requestCurrentIndex`).

use kernel::{Duration, Instant};

/// Pending reads of type `R`.
#[derive(Clone, Debug)]
pub struct Reads<R> {
    /// Reads for the next round.
    waiting: Vec<R>,
    /// Reads of the current round.
    round: Vec<R>,
    /// Id of the current round; replies to earlier rounds are ignored.
    context: u64,
    /// Start of the round, and time of the next retry.
    began: Instant,
    retry: Instant,
    /// The read index of a confirmed round, which must be applied first.
    needed: Option<u64>,
}

/// The result of checking a round for time-outs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Overdue {
    /// Nothing is due.
    No,
    /// Repeat the request with this id.
    Again(u64),
    /// The round has timed out.
    Failed,
}

impl<R> Reads<R> {
    /// `member` makes the ids of rounds unique among members.
    pub fn new(member: u8) -> Self {
        Reads {
            waiting: Vec::new(),
            round: Vec::new(),
            context: u64::from(member) << 56,
            began: Instant::START,
            retry: Instant::NEVER,
            needed: None,
        }
    }

    /// Adds a read to the next round.
    pub fn push(&mut self, read: R) {
        self.waiting.push(read);
    }

    /// Starts a round if reads are waiting and none is running; returns its id.
    pub fn begin(&mut self, now: Instant, retry: Duration) -> Option<u64> {
        if self.waiting.is_empty() || !self.round.is_empty() {
            return None;
        }
        std::mem::swap(&mut self.waiting, &mut self.round);
        self.context += 1;
        (self.began, self.retry) = (now, now + retry);
        Some(self.context)
    }

    /// Records that the quorum has confirmed the round `context` with read index `index`.
    pub fn confirm(&mut self, context: u64, index: u64) {
        if context == self.context && !self.round.is_empty() && self.needed.is_none() {
            (self.needed, self.retry) = (Some(index), Instant::NEVER);
        }
    }

    pub(super) fn is_confirmed(&self) -> bool {
        self.needed.is_some()
    }

    /// The reads that may be served now that everything up to `applied` is applied.
    pub fn release(&mut self, applied: u64) -> Vec<R> {
        if self.needed.is_none_or(|needed| needed > applied) {
            return Vec::new();
        }
        self.fail()
    }

    /// When [`Self::overdue`] must be called next.
    pub fn deadline(&self) -> Option<Instant> {
        (self.retry < Instant::NEVER).then_some(self.retry)
    }

    /// Checks whether the current round is to be repeated or has failed.
    pub fn overdue(&mut self, now: Instant, retry: Duration, timeout: Duration) -> Overdue {
        if now < self.retry {
            return Overdue::No;
        }
        if now >= self.began + timeout {
            return Overdue::Failed;
        }
        self.retry = (now + retry).min(self.began + timeout);
        Overdue::Again(self.context)
    }

    /// Whether a round waits for confirmation by the quorum.
    pub fn unconfirmed(&self) -> bool {
        !self.round.is_empty() && self.needed.is_none()
    }

    /// Ends the round and returns its reads.
    pub fn fail(&mut self) -> Vec<R> {
        (self.needed, self.retry) = (None, Instant::NEVER);
        std::mem::take(&mut self.round)
    }

    /// Removes and returns all reads.
    pub fn clear(&mut self) -> Vec<R> {
        let mut all = self.fail();
        all.append(&mut self.waiting);
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RETRY: Duration = Duration::from_millis(500);
    const TIMEOUT: Duration = Duration::from_millis(1_200);

    fn at(ms: u64) -> Instant {
        Instant::START + Duration::from_millis(ms)
    }

    #[test]
    fn reads_that_arrive_during_a_round_share_the_next() {
        let mut reads = Reads::new(0);
        reads.push('a');
        assert_eq!(reads.begin(at(0), RETRY), Some(1));
        reads.push('b');
        reads.push('c');
        assert_eq!(reads.begin(at(0), RETRY), None);
        reads.confirm(1, 5);
        assert_eq!(reads.release(4), [], "not yet applied");
        assert_eq!(reads.release(5), ['a']);
        assert_eq!(reads.begin(at(0), RETRY), Some(2));
        reads.confirm(1, 5);
        assert_eq!(reads.release(9), [], "an answer to an earlier round");
        reads.confirm(2, 6);
        assert_eq!(reads.release(9), ['b', 'c']);
    }

    #[test]
    fn a_round_asks_again_and_fails_in_the_end() {
        let mut reads = Reads::new(3);
        reads.push('a');
        let context = reads.begin(at(100), RETRY).unwrap();
        assert_eq!(context, (3 << 56) + 1);
        assert_eq!(reads.overdue(at(599), RETRY, TIMEOUT), Overdue::No);
        assert_eq!(reads.overdue(at(600), RETRY, TIMEOUT), Overdue::Again(context));
        assert_eq!(reads.overdue(at(1_100), RETRY, TIMEOUT), Overdue::Again(context));
        assert_eq!(reads.deadline(), Some(at(1_300)));
        assert_eq!(reads.overdue(at(1_300), RETRY, TIMEOUT), Overdue::Failed);
        assert_eq!((reads.fail(), reads.deadline()), (vec!['a'], None));
    }
}
