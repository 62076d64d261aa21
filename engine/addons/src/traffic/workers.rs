//! Streams without a rate of their own, as load generators send them: each of some workers sends its next request when
//! it has the result of its last one.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::net::Ipv4Addr;

use kernel::{Duration, Instant, Spread};
use protocol::event::{Effects, Event};

use super::requests::{Origin, Request};
use super::server::Ticket;
use super::{Context, STREAM, Tally, Traffic, TrafficEvent};

#[derive(Clone, Debug, PartialEq)]
pub struct WorkerSpec {
    /// Equal for the same command in the same place.
    pub key: u64,
    pub count: u32,
    /// Of all workers together.
    pub requests: u64,
    /// The time from the first request after which none is sent.
    pub lasts: Option<Duration>,
    /// The minimum time between two requests of a worker; not zero.
    pub interval: Duration,
    /// The pod that gets all requests, as behind a forwarded port.
    pub only_pod: Option<Ipv4Addr>,
}

#[derive(Clone, Debug)]
pub(super) struct Workers {
    pub spec: WorkerSpec,
    /// When each worker without a request may send its next one.
    free: BinaryHeap<Reverse<Instant>>,
    /// They stop then, unless they are renewed.
    lease: Instant,
    first_request: Option<Instant>,
    last_result: Instant,
    /// What the stream had counted before them.
    before: (Tally, Spread),
    /// Whether their results have been read, so that others can take over the stream.
    is_reported: bool,
}

/// What has become of the requests of some workers.
#[derive(Clone, Debug)]
pub struct WorkerResults {
    pub served: u64,
    /// By [`Loss`](super::Loss).
    pub lost: [u64; 4],
    /// Once they are done: the time from their first request to their last result, and their latencies.
    pub end: Option<(Duration, Spread)>,
}

/// A command that is repeated within this time continues its stream, so that a loop does not fill the run with streams.
const REPEATED_WITHIN: Duration = Duration::from_secs(60);

impl Workers {
    /// A worker has the result of the request that it has sent.
    pub fn release(&mut self, sent: Instant, at: Instant) {
        self.free.push(Reverse(at.max(sent + self.spec.interval)));
        self.last_result = self.last_result.max(at);
    }
}

impl Traffic {
    /// Lets workers send the requests of a stream that has just been added, or that others have left.
    pub fn set_workers(&mut self, flow: u32, spec: WorkerSpec, now: Instant) {
        assert!(spec.interval > Duration::ZERO, "refused requests would follow each other within one instant");
        let flow = &mut self.flows[flow as usize];
        flow.stopped = false;
        flow.connections.fill(None);
        // A pause between two commands is no gap in the service.
        flow.last_served = flow.begun.map(|_| now);

        flow.workers = Some(Box::new(Workers {
            free: vec![Reverse(now); spec.count as usize].into(),
            spec,
            lease: now,
            first_request: None,
            last_result: now,
            before: (flow.tally, flow.latency.clone()),
            is_reported: false,
        }));
    }

    /// The stream that such workers have just left.
    pub fn left_by_workers(&self, spec: &WorkerSpec, now: Instant) -> Option<u32> {
        let has_left = |it: &Workers| it.is_reported && it.spec == *spec && now <= it.last_result + REPEATED_WITHIN;
        self.flows.iter().position(|flow| flow.workers.as_deref().is_some_and(has_left)).map(|place| place as u32)
    }

    /// Lets the workers of a stream go on until an instant; `None` if it has none.
    pub fn renew_workers(&mut self, flow: u32, until: Instant) -> Option<WorkerResults> {
        let flow = self.flows.get_mut(flow as usize)?;
        let workers = flow.workers.as_mut()?;
        workers.lease = until;
        workers.is_reported = flow.stopped && flow.tally.in_flight() == 0;

        let (tally, latency) = &workers.before;
        let took = || workers.first_request.map_or(Duration::ZERO, |first| workers.last_result.since(first));
        Some(WorkerResults {
            served: flow.tally.served - tally.served,
            lost: std::array::from_fn(|why| flow.tally.lost[why] - tally.lost[why]),
            end: workers.is_reported.then(|| (took(), flow.latency.since(latency))),
        })
    }

    /// Sends a request for each worker that is free.
    pub(super) fn send_for_workers(&mut self, number: u32, ctx: &Context<'_>, out: &mut Effects) {
        let now = out.now();
        loop {
            let flow = &mut self.flows[number as usize];
            let workers = flow.workers.as_mut().expect("the stream has workers");
            let lasted = now.since(*workers.first_request.get_or_insert(now));
            let is_late = now > workers.lease || workers.spec.lasts.is_some_and(|lasts| lasted >= lasts);
            flow.stopped |= is_late || flow.tally.sent - workers.before.0.sent >= workers.spec.requests;
            if flow.stopped || workers.free.peek().is_none_or(|Reverse(at)| *at > now) {
                return;
            }

            workers.free.pop();
            flow.next += 1;
            let mut rng = ctx.setup.seed.rng(STREAM, flow.rng, 0, flow.next);
            // A pod that is being deleted is no longer among the senders, but its program still runs.
            let (which, node) = flow.draw_node(&mut rng).unwrap_or((0, flow.spec.nodes[0]));

            flow.tally.sent += 1;
            flow.history.at(now).sent += 1;
            let origin = Origin { flow: number, node, which, number: flow.next };
            let ticket = self.enter(Request::new(origin, now));
            self.send(ticket, &mut rng, ctx, out);
        }
    }

    /// Wakes the worker of a request, if it has one, after the result that it gets at `at`.
    pub(super) fn wake_worker(&self, ticket: Ticket, at: Instant, out: &mut Effects) {
        let request = &self.requests[ticket.0 as usize];
        if let Some(workers) = &self.flows[request.origin.flow as usize].workers {
            let next = at.max(request.first + workers.spec.interval).max(out.now());
            out.at(next, Event::Traffic(TrafficEvent::Next(request.origin.flow)));
        }
    }
}
