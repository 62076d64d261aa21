//! The failed requests of programs in containers.

use diagnosis::evidence::{Client, FailedRequest, RequestFailure};
use private_text::HIDDEN;
use wavetank_engine::container::NetError;
use wavetank_engine::kernel::Instant;
use wavetank_engine::objects::Kind;
use wavetank_engine::world::evidence::{self as engine, FailedRequests, Requester};

use super::{clean_line, name_object};
use crate::session::Session;

pub(super) fn list_of_programs(session: &Session, all: &[FailedRequests]) -> Vec<FailedRequest> {
    let mut requests = Vec::new();
    for failed in all {
        if let Requester::Program { pod, container } = &failed.client {
            let client = Client::Program { pod: name_object(Kind::Pod, pod), container: container.to_string() };
            let mut request = describe_request(failed, client, session.zero);
            request.address = clean_line(&request.address, &session.mask);
            // The name of an existing object is public, but one that is only guessed from the address is not.
            if request.failure == RequestFailure::UnknownName && request.address.contains(HIDDEN) {
                request.target = None;
            }
            requests.push(request);
        }
    }
    requests
}

pub(super) fn describe_request(failed: &FailedRequests, client: Client, zero: Instant) -> FailedRequest {
    FailedRequest {
        first: failed.first.since(zero).as_nanos(),
        last: failed.last.since(zero).as_nanos(),
        until: failed.until.map(|until| until.since(zero).as_nanos()),
        client,
        address: failed.address.clone(),
        target: failed.target.as_ref().map(|(kind, key)| name_object(*kind, key)),
        failure: describe_failure(&failed.failure),
    }
}

fn describe_failure(failure: &engine::RequestFailure) -> RequestFailure {
    match failure {
        engine::RequestFailure::UnknownName => RequestFailure::UnknownName,
        engine::RequestFailure::UnknownPort(port) => RequestFailure::UnknownPort(*port),
        engine::RequestFailure::Dropped { policies, is_egress, is_lookup } => RequestFailure::Dropped {
            policies: policies.iter().map(|policy| name_object(Kind::NetworkPolicy, policy)).collect(),
            is_egress: *is_egress,
            is_lookup: *is_lookup,
        },
        engine::RequestFailure::Refused(message) => RequestFailure::Refused(message.clone()),
        engine::RequestFailure::Status(status) => RequestFailure::Other(format!("status {status}")),
        engine::RequestFailure::Network(error) => RequestFailure::Other(describe_error(error).to_owned()),
        engine::RequestFailure::OutsideHost => {
            RequestFailure::Other("no such host in the cluster, and other hosts are not simulated".to_owned())
        }
    }
}

fn describe_error(error: &NetError) -> &'static str {
    match error {
        NetError::NotFound => "no such host",
        NetError::NoServer => "no answer from DNS",
        NetError::Refused => "connection refused",
        NetError::TimedOut => "connection timed out",
        NetError::Unreachable => "no route to host",
        NetError::Reset => "connection reset",
        NetError::Certificate(_) => "certificate not accepted",
        NetError::NotTls => "the server does not speak TLS",
    }
}
