//! Clients outside the cluster, such as kubectl: their requests to the API server, and the mailbox for its replies.

use super::assumptions::Checks;
use super::balancer::{Call, fail_request};
use super::causes::commands::{find_obstacle_to_attempt, remember_attempt};
use super::{World, api_clients};
use apiserver::ApiServerEvent;
use kernel::out::RecordId;
use kernel::{Duration, Endpoint, Instant};
use protocol::client::Agent;
use protocol::event::{Effects, Event, Queued};
use protocol::request::{Delivery, Request};
use protocol::status::Status;
use protocol::trace::{Note, What};

/// A message to a client outside the cluster.
#[derive(Clone, Debug)]
pub struct Mail {
    /// Time of its arrival.
    pub at: Instant,
    /// A reply, or news of a watch.
    pub delivery: Delivery,
    /// The record that caused it.
    pub cause: RecordId,
}

impl World {
    /// Sends a request of a client outside the cluster.
    pub fn send(&mut self, request: Request, cause: RecordId, delay: Duration) {
        Checks::of(self).check_request(&request);
        let from = self.hosted.open(&request);
        if matches!(request.agent, Agent::Kubectl(_)) {
            remember_attempt(self, request.number, cause);
        }
        let event = Event::ApiServer(0, ApiServerEvent::Request(Box::new(request)));
        self.route(from, Endpoint::ApiServer(0), delay, Queued::to_any(event, self.or_present(cause)));
    }

    /// Sends a health check (`/readyz`, `/livez`) from outside the cluster: to a server's own address, or else to the
    /// cluster's.
    pub fn ask_health(&mut self, number: u64, path: &str, server: Option<u8>, cause: RecordId) {
        let from = Endpoint::Outside;
        let event = ApiServerEvent::Health { number, path: path.into() };
        remember_attempt(self, number, cause);
        let cause = self.or_present(cause);
        if self.apiservers.len() > 1 {
            return self.place_call(Call { from, named: server, leaves: self.now, event, cause });
        }
        self.transmit(from, Endpoint::ApiServer(0), Duration::ZERO, Queued::to_any(Event::ApiServer(0, event), cause));
    }

    /// Ends a request from outside the cluster whose `?timeout=` has passed, at whichever server has it.
    pub fn time_out(&mut self, number: u64) {
        if let Some(Call { from, cause, .. }) = self.balancer.cancel(number) {
            let status = Status::timeout("request did not complete within requested timeout");
            let event = Event::delivery(from, fail_request(number, status));
            return self.push(self.now, Endpoint::Outside, Queued::to_any(event, cause));
        }
        for server in 0..self.apiservers.len() as u8 {
            let event = Event::ApiServer(server, ApiServerEvent::WatchTimeout(number));
            let to = Endpoint::ApiServer(server);
            self.transmit(Endpoint::Outside, to, Duration::ZERO, Queued::to_any(event, self.cause));
        }
    }

    /// Closes a watch of a client outside the cluster, or gives up a request that still waits for its connection.
    pub fn unwatch(&mut self, number: u64) {
        self.balancer.cancel(number);
        self.hosted.close(number);
        self.apiservers.iter_mut().for_each(|server| server.unwatch(Endpoint::Outside, number, self.now));
    }

    /// Takes the next message to a client outside the cluster.
    pub fn receive(&mut self) -> Option<Mail> {
        self.mailbox.pop_front()
    }

    /// Whether anything waits to be taken: by clients outside the cluster, or by the host of the run.
    pub fn has_output(&self) -> bool {
        !(self.mailbox.is_empty() && self.operators.is_empty() && self.messages.is_empty())
            || self.assumptions.has_new()
            || self.outside.as_ref().is_some_and(|outside| outside.has_output())
    }

    /// Adds a record for a client outside the cluster.
    pub fn note(&mut self, cause: RecordId, note: Note) -> RecordId {
        let has_failed = matches!(note.what, What::Exited { code } if code != 0);
        let record = self.trace.record(self.now, self.or_present(cause), note);
        if has_failed && let Some(obstacle) = find_obstacle_to_attempt(self, cause) {
            self.trace.put_last_behind(obstacle);
        }
        record
    }

    /// A message of an API server arrives outside. Pods that are clients of the API share this endpoint.
    pub(super) fn deliver_outside(&mut self, delivery: Delivery, out: &mut Effects) {
        match api_clients::number_of(&delivery) {
            Some(number) => self.client_hears(number, delivery, out),
            None => self.mailbox.push_back(Mail { at: self.now, delivery, cause: out.cause() }),
        }
    }
}
