//! `agnhost grpc-health-checking`: a gRPC health service whose status HTTP requests change.
//!
//! Models: kubernetes test/images/agnhost/grpc-health-checking/grpc-health-checking.go.

use super::agnhost::flag;
use super::grpc;
use super::server::{Answer, Server, Start, date, go_log, path, plain};
use crate::tools::date::stamp;
use crate::{HttpReply, HttpRequest, Signal, System};
use kernel::{Duration, Instant};

/// Time from the start until it listens.
const LISTENS: Duration = Duration::from_millis(20);

#[derive(Clone, Debug)]
pub(super) struct HealthChecking {
    started: Instant,
    /// The name of the service that it knows.
    service: String,
    /// Time after which it is not healthy any more.
    until: Option<Duration>,
    /// The status that a request has set.
    serving: Option<bool>,
}

impl Server for HealthChecking {
    fn start(system: &mut System<'_>) -> Result<(Self, Start), i32> {
        let args = system.argv();
        let number = |name: &str| flag(&args, name).and_then(|value| value.parse::<i64>().ok());
        let port = |name: &str, standard| number(name).and_then(|it| u16::try_from(it).ok()).unwrap_or(standard);
        let (port, http) = (port("port", 5000), port("http-port", 8080));
        go_log(system, &format!("Http server starting to listen on :{http}"));
        go_log(system, &format!("gRPC server starting to listen on :{port}"));
        let until = number("delay-unhealthy-sec").and_then(|it| u64::try_from(it).ok()).map(Duration::from_secs);
        let service = flag(&args, "service").unwrap_or_default();
        let server = HealthChecking { started: system.now(), service, until, serving: None };
        Ok((server, Start { ports: vec![port, http], after: LISTENS, ..Start::default() }))
    }

    fn reply(&mut self, system: &mut System<'_>, request: &HttpRequest) -> Answer {
        let serving = match path(request) {
            "/make-serving" => true,
            "/make-not-serving" => false,
            _ => return Answer::Reply(plain(404, "404 page not found\n")),
        };
        go_log(system, if serving { "Mark as healthy" } else { "Mark as unhealthy" });
        self.serving = Some(serving);
        let mut reply = plain(200, format!("{:.9}s", system.now().since(self.started).as_secs_f64()));
        reply.headers.push(date(system));
        Answer::Reply(reply)
    }

    fn health(&mut self, system: &mut System<'_>, service: &str) -> Option<HttpReply> {
        let age = system.now().since(self.started);
        let started = (system.clock() - age.as_nanos() as i64).div_euclid(1_000_000_000);
        let started = stamp(started, "%Y-%m-%d %H:%M:%S +0000 UTC");
        go_log(system, &format!("Serving the Check request for health check, started at {started}"));
        if service != self.service {
            return Some(grpc::unknown_service());
        }
        let late = self.until.is_some_and(|until| age >= until);
        let serving = self.serving != Some(false) && !late;
        Some(grpc::status(if serving { "SERVING" } else { "NOT_SERVING" }))
    }

    fn signal(&mut self, _: &mut System<'_>, _: Signal) -> Option<i32> {
        Some(2)
    }
}
