//! Why a command has failed without a reply in the trace: it was refused, gave up, or asked for a server's health.
//!
//! The exit of such a command has the same cause as its last request. That cause leads to the server.

use std::collections::BTreeMap;

use super::{Causes, Explainer, keep_record};
use crate::world::World;
use kernel::out::RecordId;

/// Limit on the requests that are remembered.
const REMEMBERED: usize = 4_096;

/// The latest requests of commands, by their numbers.
pub(super) type Attempts = BTreeMap<u64, Attempt>;

#[derive(Clone, Copy, Debug)]
pub(super) struct Attempt {
    cause: RecordId,
    /// The last server that was tried; `None` as long as the balancer has found none that is up.
    server: Option<u8>,
}

impl Causes {
    /// A request from outside the cluster goes to this server, or waits for a connection to it.
    pub fn remember_server(&mut self, number: u64, server: u8) {
        if let Some(attempt) = self.attempts.get_mut(&number) {
            attempt.server = Some(server);
        }
    }
}

pub(in crate::world) fn remember_attempt(world: &mut World, number: u64, cause: RecordId) {
    if !world.causes.are_wanted || keep_record(cause).is_none() {
        return;
    }
    let attempts = &mut world.causes.attempts;
    if attempts.len() == REMEMBERED {
        attempts.pop_first();
    }
    attempts.insert(number, Attempt { cause, server: (world.apiservers.len() == 1).then_some(0) });
}

/// What has kept the request with this cause from its answer.
pub(in crate::world) fn find_obstacle_to_attempt(world: &World, cause: RecordId) -> Option<RecordId> {
    let attempt = world.causes.attempts.values().rfind(|attempt| attempt.cause == cause)?;
    let Some(server) = attempt.server else { return world.balancer.last_down };
    let explainer = Explainer::of(world);
    explainer.find_obstacle_to_port(server).or_else(|| explainer.find_obstacle_to_storage(server))
}
