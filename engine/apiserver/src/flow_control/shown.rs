//! What clients see of priority and fairness: the seats in `/metrics`, and the schema and level of a request.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/util/flowcontrol/metrics/metrics.go,
//! server/filters/priority-and-fairness.go (setResponseHeaders).

use std::sync::Arc;

use super::Gate;
use super::configuration::{Configuration, Target};
use super::level::Level;
use crate::ApiServer;
use crate::exposition::Text;
use kernel::Instant;
use objects::{Kind, Uid};
use protocol::client::Agent;
use protocol::setup::Setup;
use protocol::user::User;

/// The end of its name, its description, and its value.
type Gauge = (&'static str, &'static str, fn(&Level) -> u64);

const GAUGES: [Gauge; 6] = [
    ("nominal_limit_seats", "Seats of a priority level by its shares.", |level| level.seats.nominal),
    ("lower_limit_seats", "Seats that it never lends.", |level| level.seats.minimum),
    ("upper_limit_seats", "Seats with all that it may borrow.", |level| level.seats.maximum),
    ("current_limit_seats", "Seats that it has now.", |level| level.seats.current),
    ("current_executing_seats", "Seats that are taken.", Level::taken),
    ("current_inqueue_requests", "Requests that wait for seats.", Level::waiting),
];

impl ApiServer {
    fn flow_configuration(&self) -> Arc<Configuration> {
        self.gate.as_ref().map_or_else(|| Configuration::of(&self.cache), |gate| gate.configuration.clone())
    }

    pub(crate) fn expose_seats(&self, text: &mut Text, setup: &Setup, now: Instant) {
        // A copy is brought up to date, so that reading the metrics changes nothing.
        let seats = setup.api_server.seats(self.nodes(setup));
        let mut gate =
            self.gate.as_deref().cloned().unwrap_or_else(|| Gate::new(self.flow_configuration(), seats, now));
        gate.pass(now);
        gate.resize(seats, now);

        for (name, help, value) in GAUGES {
            let name = format!("apiserver_flowcontrol_{name}");
            text.metric(&name, "gauge", help);
            for level in gate.levels.iter().filter(|level| gate.configuration.levels.contains_key(&level.name)) {
                text.sample(&name, &[("priority_level", &level.name)], value(level));
            }
        }
    }

    /// The uids of the FlowSchema and of the priority level of a request. `words`: its verb and path, or its verb,
    /// group, resource, subresource and namespace.
    pub fn flow_of(&self, user: Option<&User>, words: &[&str], setup: &Setup) -> Option<[Uid; 2]> {
        let target = match *words {
            [_, path] => Target::Path(path),
            [_, group, resource, subresource, namespace] => Target::Objects { group, resource, subresource, namespace },
            _ => return None,
        };

        let configuration = self.flow_configuration();
        let schema = Self::with_sender(user, Agent::Kubectl(0), setup, |sender| {
            configuration.schema_of(sender, words[0], target)
        })?;
        Some([
            self.uid_of(Kind::FLOW_SCHEMA, &schema.name, setup)?,
            self.uid_of(Kind::PRIORITY_LEVEL, &schema.level, setup)?,
        ])
    }
}
