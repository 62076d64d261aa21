//! From a failed request to the object behind the failure.

use references::{Manifest, ObjectId, ObjectName};

use super::{Walk, services};
use crate::evidence::{Client, FailedRequest, RequestFailure};
use crate::words::{quote, write_value};
use crate::{Link, Problem, name_object};

/// The failures that have begun, and that no later request has shown to be over.
pub(super) fn list_current<'a>(walk: &'a Walk<'_>) -> impl Iterator<Item = &'a FailedRequest> {
    let at = walk.moment.at;
    let all = walk.moment.evidence.failed_requests.iter();
    all.filter(move |request| request.first <= at && request.until.is_none_or(|until| at < until))
}

/// The last request of a container's program, if that has failed at or after `since`. [ns]
pub(super) fn follow_last_failure(walk: &Walk<'_>, pod: Manifest<'_>, container: &str, since: i64) -> Option<Link> {
    let client = Client::Program { pod: pod.id().to_name(), container: container.to_owned() };
    let own = list_current(walk).filter(|request| request.client == client && request.last as i64 >= since);
    let request = own.max_by_key(|request| request.last)?;

    let subject = format!("the last request of container {container}, to {},", request.address);
    let subject = ObjectId { kind: "", namespace: "", name: &subject };
    let target = request.target.as_ref().map(ObjectName::as_id);
    let (result, next) = match &request.failure {
        RequestFailure::Dropped { .. } => ("was dropped".to_owned(), list_policies(walk, request)),
        RequestFailure::Refused(message) => (format!("was refused: {}", quote(message)), Vec::new()),
        RequestFailure::UnknownName => {
            let missing =
                target.filter(|it| walk.moment.source.find(*it).is_none() && walk.moment.source.is_recorded(*it));
            let next = match missing {
                Some(missing) => Some(walk.state_absence(missing, pod, "a request")),
                None => target.and_then(|target| walk.follow_name(target)),
            };
            ("failed, because DNS has no such name".to_owned(), Vec::from_iter(next))
        }
        RequestFailure::UnknownPort(port) => {
            let service = target.and_then(|target| walk.moment.source.find(target));
            ("failed".to_owned(), Vec::from_iter(service.map(|it| services::state_unknown_port(Manifest(&it), *port))))
        }
        RequestFailure::Other(error) => {
            let is_circle = target.is_some_and(|target| walk.is_on_path(target) && target != pod.id());
            let circle = if is_circle { "; its target is earlier in this chain, so it is a circle" } else { "" };
            (format!("failed: {}{circle}", quote(error)), Vec::from_iter(target.and_then(|it| walk.follow_name(it))))
        }
    };
    let is_refused = matches!(request.failure, RequestFailure::Refused(_));
    let problem = if is_refused { Problem::Refused } else { Problem::FailedRequest };
    Some(Link::new(subject, problem, "failed", result).with_next(next))
}

pub(super) fn name_client(client: &Client, namespace: &str) -> String {
    match client {
        Client::Program { pod, .. } => name_object(pod, namespace),
        Client::Traffic(name) => format!("traffic/{name}"),
    }
}

/// Policies only allow, so each one that isolates the pod has its part in a dropped packet.
pub(super) fn list_policies(walk: &Walk<'_>, request: &FailedRequest) -> Vec<Link> {
    let RequestFailure::Dropped { policies, is_egress, is_lookup } = &request.failure else { return Vec::new() };
    let (path, side) = if *is_egress { ("spec.egress", "client") } else { ("spec.ingress", "server") };
    let packets = if *is_lookup { "the DNS lookup (port 53)" } else { "the request" };

    let mut links = Vec::new();
    for policy in policies.iter().filter_map(|policy| walk.moment.source.find(policy.as_id())) {
        let policy = Manifest(&policy);
        let rules = write_value(policy.get(path));
        let text = format!("isolates the {side}, and does not allow {packets}: {path} is {rules}");
        links.push(Link::new(policy.id(), Problem::Field(path.to_owned()), "drops requests", text));
    }
    links
}
