//! Controllers that the host of a run has outside the simulation, such as real programs.
//!
//! Such a controller is a custom controller that watches nothing and has no program. The host sends its requests, and
//! the API server treats them as those of any outside client. Only the way differs: they use the links of the
//! controller's process, so its faults apply to them.

use std::collections::BTreeMap;

use super::{Mail, World};
use controllers::custom::CustomEvent;
use kernel::Endpoint;
use kernel::out::RecordId;
use protocol::client::Agent;
use protocol::event::Event;
use protocol::process::Process;
use protocol::request::{Answer, Delivery, Request};

/// For each open request of a hosted controller, the number of its process.
#[derive(Clone, Debug, Default)]
pub(super) struct HostedRequests(BTreeMap<u64, u8>);

impl HostedRequests {
    /// Returns the endpoint from which a request of an outside client leaves.
    pub fn open(&mut self, request: &Request) -> Endpoint {
        let Agent::Custom(process) = request.agent else { return Endpoint::Outside };
        self.0.insert(request.number, process);
        Endpoint::Custom(process)
    }

    pub fn close(&mut self, number: u64) {
        self.0.remove(&number);
    }

    /// The endpoint at which the answers to a request arrive.
    pub fn find_receiver(&self, client: Endpoint, number: u64) -> Endpoint {
        let process = self.0.get(&number).filter(|_| client == Endpoint::Outside);
        process.map_or(client, |process| Endpoint::Custom(*process))
    }

    pub fn has(&self, delivery: &Delivery) -> bool {
        self.0.contains_key(&read_number(delivery))
    }
}

fn read_number(delivery: &Delivery) -> u64 {
    match delivery {
        Delivery::Reply(reply) => reply.number,
        Delivery::Watch { number, .. } | Delivery::WatchEnded { number, .. } => *number,
    }
}

impl World {
    /// How often a process has ended. A hosted controller is started anew when this changes.
    pub fn count_endings(&self, process: Process) -> u32 {
        self.processes.incarnation(process.endpoint())
    }

    /// Addresses a message for an outside client to the process of its controller.
    pub(super) fn address_to_hosted(&self, delivery: Delivery) -> (Endpoint, Event) {
        let to = self.hosted.find_receiver(Endpoint::Outside, read_number(&delivery));
        (to, Event::delivery(to, delivery))
    }

    /// Puts a message for a hosted controller into the mailbox; returns any other event.
    pub(super) fn pass_to_host(&mut self, process: u8, event: CustomEvent, cause: RecordId) -> Option<CustomEvent> {
        let is_hosted = || {
            self.custom
                .get(usize::from(process))
                .is_some_and(|it| it.spec().watches.is_empty() && it.spec().program.is_none())
        };
        match event {
            CustomEvent::Delivery(delivery) if is_hosted() => {
                let goes_on = match &delivery {
                    Delivery::Reply(reply) => matches!(reply.result, Ok(Answer::Watching)),
                    Delivery::Watch { .. } => true,
                    Delivery::WatchEnded { .. } => false,
                };
                if !goes_on {
                    self.hosted.close(read_number(&delivery));
                }
                self.mailbox.push_back(Mail { at: self.now, delivery, cause });
                None
            }
            other => Some(other),
        }
    }
}
