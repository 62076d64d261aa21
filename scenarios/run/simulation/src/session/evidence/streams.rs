//! The lost requests of `traffic`. Its results say when and why, and the engine knows the policies behind a drop.

use addons::traffic::results::{Batch, LossCause, Results};
use diagnosis::evidence::{Client, FailedRequest, RequestFailure};
use wavetank_engine::kernel::{Duration, Instant};
use wavetank_engine::objects::Kind;
use wavetank_engine::traffic::{Flow, Obstacle};
use wavetank_engine::world::evidence::{FailedRequests, Requester};

use super::name_object;
use super::requests::describe_request;
use crate::session::{Nanos, Session};

/// Some requests may succeed while others fail. So only a result this long after the last loss ends a failure.
const CALM: Duration = Duration::from_secs(2);

pub(super) fn list_of_streams(session: &Session, all: &[FailedRequests]) -> Vec<FailedRequest> {
    let flows = session.flows();
    let mut requests = Vec::new();
    for (number, flow) in (0..).zip(&flows) {
        let dropped = Vec::from_iter(all.iter().filter(|failed| failed.client == Requester::Stream(number)));
        for failed in &dropped {
            requests.push(describe_drop(failed, flow, session.zero));
        }

        for ((_, cause), batches) in &flow.results.lost {
            let Some(words) = cause.and_then(describe_cause) else { continue };
            for (first, last) in join_batches(&batches.all, &flow.results) {
                // A lookup that a policy drops is lost only at the client's timeout.
                let overlaps = |it: &&FailedRequests| it.first <= last && first <= it.last + flow.spec.timeout + CALM;
                if *cause != Some(LossCause::Path(Obstacle::Dns)) || !dropped.iter().any(overlaps) {
                    requests.push(describe_losses(flow, (first, last), words.clone(), session.zero));
                }
            }
        }
    }
    requests
}

fn describe_drop(failed: &FailedRequests, flow: &Flow, zero: Instant) -> FailedRequest {
    let mut request = describe_request(failed, Client::Traffic(flow.spec.name.to_string()), zero);
    request.address = write_address(flow);
    // The engine knows whether the policies have changed, and the results know when.
    if let Some(until) = failed.until {
        let served = find_result_after(&flow.results.served.all, failed.last);
        request.until = Some(count_from(zero, served.map_or(until, |served| served.min(until))));
    }
    request
}

fn describe_losses(flow: &Flow, (first, last): (Instant, Instant), words: String, zero: Instant) -> FailedRequest {
    FailedRequest {
        first: count_from(zero, first),
        last: count_from(zero, last),
        until: find_next_result(&flow.results, last + CALM).map(|until| count_from(zero, until)),
        client: Client::Traffic(flow.spec.name.to_string()),
        address: write_address(flow),
        target: Some(name_object(Kind::Service, &flow.spec.service)),
        failure: RequestFailure::Other(words),
    }
}

/// The first and the last loss of each period in which no calm time has had a successful request.
fn join_batches(batches: &[Batch], results: &Results) -> Vec<(Instant, Instant)> {
    let mut periods: Vec<(Instant, Instant)> = Vec::new();
    let goes_on = |last: Instant, batch: &Batch| {
        find_result_after(&results.served.all, last + CALM).is_none_or(|served| served >= batch.first)
    };
    for batch in batches {
        match periods.last_mut() {
            Some((_, last)) if goes_on(*last, batch) => *last = batch.last.max(*last),
            _ => periods.push((batch.first, batch.last)),
        }
    }
    periods
}

fn find_next_result(results: &Results, after: Instant) -> Option<Instant> {
    results.lost.values().chain([&results.served]).filter_map(|batches| find_result_after(&batches.all, after)).min()
}

fn find_result_after(batches: &[Batch], after: Instant) -> Option<Instant> {
    batches.get(batches.partition_point(|batch| batch.last < after)).map(|batch| batch.first.max(after))
}

/// `None` for a policy, because the engine lists these requests with the policies' names.
fn describe_cause(cause: LossCause) -> Option<String> {
    let words = match cause {
        LossCause::Path(Obstacle::Policy) => return None,
        LossCause::ServerError(status) => return Some(format!("status {status}")),
        LossCause::Path(Obstacle::Dns) => "the DNS lookup failed",
        LossCause::Path(Obstacle::Balancer) => "the load balancer has no healthy node",
        LossCause::Path(Obstacle::Conntrack) => "the conntrack table is full",
        LossCause::Path(Obstacle::Link) => "the network dropped the packets",
        LossCause::Path(Obstacle::PodNetwork) => "a node has no pod network",
        LossCause::Path(Obstacle::Hang) => "the pod hangs",
        LossCause::NoEndpoints => "no endpoints",
        LossCause::NodeDown => "the pod's node is down",
        LossCause::NotListening | LossCause::ClosedPort(_) => "connection refused",
    };
    Some(words.to_owned())
}

fn write_address(flow: &Flow) -> String {
    let name = &flow.spec.service.name;
    flow.spec.port.as_ref().map_or_else(|| name.to_string(), |port| format!("{name}:{port}"))
}

fn count_from(zero: Instant, at: Instant) -> Nanos {
    at.since(zero).as_nanos()
}
