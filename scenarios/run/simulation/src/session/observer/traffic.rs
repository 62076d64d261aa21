//! A stream of requests as the account has it.

use addons::traffic::results;
use wavetank_engine::kernel::Instant;
use wavetank_engine::traffic::{Flow, Obstacle};
use wavetank_reports::account::{Batches, LossCause, LossReason, Subject, Traffic, Unanswered};

pub(crate) fn of(flow: &Flow, zero: Instant) -> Traffic {
    let nanos = |at: Instant| at.since(zero).as_nanos();
    let batches = |batches: &results::Batches| -> Batches {
        batches.all.iter().map(|batch| (nanos(batch.first), nanos(batch.last), batch.count)).collect()
    };

    let mut traffic = Traffic::default();
    traffic.name = flow.spec.name.to_string();
    traffic.service = Subject::new("Service", &flow.spec.service);
    traffic.began = flow.begun.map(nanos);
    traffic.sent = Some(flow.tally.sent);
    traffic.served = Some(batches(&flow.results.served));
    for ((loss, why), lost) in &flow.results.lost {
        traffic.lost.insert(LossReason::new(*loss, why.map(name_cause)), batches(lost));
    }

    traffic.timeout = Some(flow.spec.timeout.as_nanos());
    traffic.unanswered = flow.results.unanswered.map(|counted| {
        let mut unanswered = Unanswered::default();
        unanswered.count = counted.count;
        unanswered.since = nanos(counted.since);
        unanswered.cause = counted.cause.map(name_cause);
        unanswered
    });
    traffic
}

pub fn name_cause(cause: results::LossCause) -> LossCause {
    match cause {
        results::LossCause::Path(Obstacle::Dns) => LossCause::Dns,
        results::LossCause::Path(Obstacle::Balancer) => LossCause::Balancer,
        results::LossCause::Path(Obstacle::Conntrack) => LossCause::Conntrack,
        results::LossCause::Path(Obstacle::Link) => LossCause::Link,
        results::LossCause::Path(Obstacle::PodNetwork) => LossCause::PodNetwork,
        results::LossCause::Path(Obstacle::Policy) => LossCause::Policy,
        results::LossCause::Path(Obstacle::Hang) => LossCause::Hang,
        results::LossCause::NoEndpoints => LossCause::NoEndpoints,
        results::LossCause::NodeDown => LossCause::NodeDown,
        results::LossCause::NotListening => LossCause::NotListening,
        results::LossCause::ServerError(status) => LossCause::ServerError(status),
        results::LossCause::ClosedPort(port) => LossCause::ClosedPort(port),
    }
}
