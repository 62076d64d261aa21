//! A stream of requests to a Service, with its results.

pub use protocol::traffic::Loss;
use std::sync::Arc;

use super::history::History;
use super::losses::Window;
use super::pace::Pace;
use super::results::Results;
use crate::proxy::route::{Resolved, TargetPort};
use kernel::out::RecordId;
use kernel::{Duration, Instant, Latency, Spread, hash_bytes};
use objects::{Key, Name};

/// Configuration of a stream of requests.
#[derive(Clone, Debug, PartialEq)]
pub struct FlowSpec {
    pub name: Arc<str>,
    pub service: Key,
    /// Name or number of the Service's port; `None`: the first.
    pub port: Option<Name>,
    /// The nodes on which the clients run, or whose node ports they use. Each request takes a random one.
    pub nodes: Arc<[u32]>,
    /// Whether the clients are outside the cluster.
    pub outside: bool,
    /// Average interval of requests; the shortest, if their rate follows a curve.
    pub every: Duration,
    /// Distribution of the requests over time.
    pub arrivals: Arrivals,
    /// Latency between client and pod, one way.
    pub link: Latency,
    /// Time that a pod takes to process a request, without waiting.
    pub service_time: Latency,
    /// Number of requests that a pod processes concurrently.
    pub concurrency: u32,
    /// Length of a pod's queue; further requests are rejected.
    pub queue: u32,
    /// Timeout of the client.
    pub timeout: Duration,
    /// Number of immediate retries.
    pub retries: u8,
    /// Number of connections that the clients of each node keep open and use in turn; zero: a new connection for every
    /// request.
    pub keep_alive: u32,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Arrivals {
    /// Random and independent of each other.
    Poisson,
    /// At constant intervals.
    Even,
}

/// Counters of requests.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Tally {
    pub sent: u64,
    /// Successful requests.
    pub served: u64,
    /// Lost requests, by [`Loss`].
    pub lost: [u64; 4],
    /// Number of retries.
    pub retried: u64,
}

impl Tally {
    /// The sum of all lost requests.
    pub fn lost(&self) -> u64 {
        self.lost.iter().sum()
    }

    /// Requests without a result so far.
    pub fn in_flight(&self) -> u64 {
        self.sent.saturating_sub(self.served + self.lost())
    }
}

/// The longest time without a response: up to the next one, or to the latest lost request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Gap {
    /// Time of the response before it, or else of the first request.
    pub from: Instant,
    pub lasted: Duration,
}

/// A running stream.
#[derive(Clone, Debug)]
pub struct Flow {
    pub spec: Arc<FlowSpec>,
    /// The results so far.
    pub tally: Tally,
    /// Latency of successful requests, from the first try to the response.
    pub latency: Spread,
    /// The results over time.
    pub history: History,
    pub results: Results,
    pub gap: Option<Gap>,
    /// Time of the first request; it is sent once the nodes have rules.
    pub begun: Option<Instant>,
    pub stopped: bool,
    /// What its requests cost their pods.
    pub costs: super::Costs,
    /// Set if its requests are the calls of pods, and have no rate of their own.
    pub call: Option<super::Call>,
    /// Tries that have reached no pod, by [`Obstacle`](super::Obstacle).
    pub stopped_by: [u64; 7],
    /// The nodes of the clients now, if they change.
    pub(super) senders: Option<Arc<[u32]>>,
    /// The trace record of its start.
    pub(super) record: RecordId,
    /// Key of its random stream.
    pub(super) rng: u64,
    pub(super) next: u64,
    pub(super) last_served: Option<Instant>,
    pub(super) losing: Option<Window>,
    /// The server of each kept connection, by node and index.
    pub(super) connections: Vec<Option<(super::server::Peer, Option<TargetPort>)>>,
    /// Rules that are the same on all nodes, with the version of their tables.
    pub(super) shared: Option<((u64, u64), Arc<Resolved>)>,
    /// The targets of the entrance through which its requests come. They replace the rules of the clients' nodes.
    pub(super) entrance: Option<Arc<Resolved>>,
    /// Time at which the stream was requested.
    pub(super) asked: Instant,
    pub(super) pace: Option<Pace>,
    pub(super) workers: Option<Box<super::workers::Workers>>,
}

impl Flow {
    pub(super) fn new(spec: FlowSpec, record: RecordId, now: Instant) -> Self {
        Flow {
            rng: hash_bytes(spec.name.as_bytes()),
            connections: vec![None; spec.nodes.len() * spec.keep_alive as usize],
            spec: Arc::new(spec),
            tally: Tally::default(),
            latency: Spread::default(),
            history: History::new(now),
            results: Results::default(),
            gap: None,
            begun: None,
            stopped: false,
            costs: super::Costs::default(),
            call: None,
            stopped_by: [0; 7],
            senders: None,
            record,
            next: 0,
            last_served: None,
            losing: None,
            shared: None,
            entrance: None,
            asked: now,
            pace: None,
            workers: None,
        }
    }

    /// The average interval of requests at a time; `None` while their rate is zero.
    pub fn every(&self, now: Instant) -> Option<Duration> {
        self.pace.as_ref().map_or(Some(self.spec.every), |pace| pace.every(now.since(self.asked)))
    }

    /// Counts a successful request.
    pub(super) fn served(&mut self, at: Instant, took: Duration) {
        self.tally.served += 1;
        self.latency.observe(took);
        let bucket = self.history.at(at);
        bucket.served += 1;
        bucket.latency.observe(took);
        if self.last_served.is_some() || self.gap.is_some() {
            self.extend_gap(at);
        }
        self.last_served = Some(at);
    }

    /// There has been no further response until `at`.
    fn extend_gap(&mut self, at: Instant) {
        let Some(from) = self.last_served.or(self.begun) else { return };
        let lasted = at.since(from);
        if self.gap.is_none_or(|gap| gap.lasted < lasted) {
            self.gap = Some(Gap { from, lasted });
        }
    }

    /// Counts a lost request.
    pub(super) fn lost(&mut self, at: Instant, why: Loss) {
        if let Some(count) = self.tally.lost.get_mut(why as usize) {
            *count += 1;
        }
        self.history.at(at).lost += 1;
        self.extend_gap(at);
    }
}
