//! What a run for outcomes only asks before it leaves out a write: whether a client would read it.

use std::sync::Arc;

use super::ApiServer;
use kernel::Endpoint;
use objects::custom::Rule;
use objects::{Kind, Object};
use protocol::request::{Answer, Body, Patch, Request};

/// How the Events begin that accompany every start and end of a pod. The account needs none of them. They are known by
/// their message, since the patch that counts a repetition has no reason.
const ROUTINE_MESSAGES: [&str; 11] = [
    "Container created",
    "Container started",
    "Stopping container ",
    "Successfully assigned ",
    "Created pod: ",
    "Deleted pod: ",
    "Pulling image ",
    "Successfully pulled image ",
    "Scaled up replica set ",
    "Scaled down replica set ",
    "Container image ",
];

/// Whether a built-in component records a routine Event with this request.
pub fn is_routine_event(request: &Request) -> bool {
    let message = match &request.body {
        Body::Object(object) => match &**object {
            Object::Event(event) => &event.message,
            _ => return false,
        },
        Body::Patch(Patch::EventCount { message, .. }) => message,
        _ => return false,
    };
    let message = message.strip_prefix("(combined from similar events): ").unwrap_or(message);

    matches!(request.from, Endpoint::Kubelet(_) | Endpoint::ControllerManager(_) | Endpoint::Scheduler(_))
        && ROUTINE_MESSAGES.iter().any(|start| message.starts_with(start))
        // The warning ErrImageNeverPull begins like the Event for an image that is present.
        && !message.ends_with("pull policy of Never")
}

/// The answer for an Event that is not stored. A recorder looks only at whether it has succeeded.
pub fn acknowledgement() -> Answer {
    Answer::Json(Arc::default())
}

impl ApiServer {
    /// Whether a webhook or an admission policy has a rule for such writes, regardless of its selectors.
    pub fn has_admission_rule(&self, operation: &str, kind: Kind, subresource: &str) -> bool {
        let matches = |rule: &Rule| rule.matches(operation, kind, kind.api_version(), subresource);
        let all =
            |kinds: [Kind; 2]| kinds.into_iter().flat_map(|it| self.cache.all(it)).filter_map(|it| it.as_custom());

        let mut of_webhooks = all([Kind::MUTATING_WEBHOOKS, Kind::VALIDATING_WEBHOOKS])
            .flat_map(|configuration| configuration.webhooks())
            .flat_map(|webhook| webhook.rules.iter());
        let mut of_policies = all([Kind::MUTATING_POLICY, Kind::VALIDATING_POLICY])
            .filter_map(|policy| policy.field("spec")["matchConstraints"]["resourceRules"].as_array())
            .flatten();

        of_webhooks.any(matches) || of_policies.any(|rule| matches(&Rule::of(rule)))
    }

    /// The clients that watch a kind.
    pub fn clients_watching(&self, kind: Kind) -> impl Iterator<Item = Endpoint> {
        self.cache.clients_watching(kind)
    }

    /// Whether its connections to etcd for Leases and Nodes work, and it is not shutting down.
    pub fn stores_heartbeats(&self) -> bool {
        !self.is_shutting_down()
            && self.member_for_leases().is_some()
            && self.storage.client.ready_member(Kind::Node).is_some()
    }
}
