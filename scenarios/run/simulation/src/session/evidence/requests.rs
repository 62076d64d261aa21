//! The failed requests of programs in containers.

use std::collections::BTreeSet;

use diagnosis::evidence::{Client, FailedRequest, RequestFailure};
use wavetank_engine::container::NetError;
use wavetank_engine::kernel::Instant;
use wavetank_engine::objects::Kind;
use wavetank_engine::world::evidence::{self as engine, FailedRequests, Requester};

use super::{clean_text, name_object};
use crate::session::Session;
use crate::session::masking::{HIDDEN, has_secret, hide_secrets, is_whole_word};

pub(super) fn list_of_programs(session: &Session, all: &[FailedRequests]) -> Vec<FailedRequest> {
    let mut requests = Vec::new();
    for failed in all {
        if let Requester::Program { pod, container } = &failed.client {
            let client = Client::Program { pod: name_object(Kind::Pod, pod), container: container.to_string() };
            requests.push(describe_request(failed, client, session.zero));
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

pub(super) fn hide_values(failed: &mut FailedRequest, secrets: &BTreeSet<String>) {
    if let RequestFailure::Refused(message) = &mut failed.failure {
        *message = hide_secrets(message, secrets);
    }

    // A host may be a part of a value, such as a URL. The name of an existing object is no secret.
    let host = failed.address.split(':').next().unwrap_or(&failed.address);
    let exists = failed.target.is_some() && failed.failure != RequestFailure::UnknownName;
    let is_part = !exists && secrets.iter().any(|secret| has_word(secret, host));
    if is_part || has_secret(host, secrets) || secrets.contains(&failed.address) {
        failed.address = HIDDEN.to_owned();
        failed.target = None;
    }
    if matches!(failed.failure, RequestFailure::UnknownPort(port) if is_port_in_secret(port, secrets)) {
        failed.failure = RequestFailure::Other("the Service does not have that port".to_owned());
        failed.address = HIDDEN.to_owned();
    }
    failed.address = clean_text(&failed.address, secrets);
}

fn is_port_in_secret(port: u16, secrets: &BTreeSet<String>) -> bool {
    secrets.iter().any(|secret| has_word(secret, &port.to_string()))
}

fn has_word(text: &str, word: &str) -> bool {
    text.match_indices(word).any(|(at, _)| is_whole_word(text, &(at..at + word.len())))
}
