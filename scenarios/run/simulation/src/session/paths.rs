//! The paths of requests in a running cluster, and the Service to which `traffic` goes for a route.

use std::collections::BTreeSet;

use diagnostics::Diagnostic;
use request_paths::{Cluster, Destination, Path, find_paths, list_objects};
use wavetank_reports::account::{Reason, Subject};

use super::Session;
use crate::policy::pattern;
use crate::target::Target;

/// The words for the kinds of routes in a target.
const ROUTES: [(&str, &[&str]); 3] = [
    ("Ingress", &["ingress", "ingresses", "ing"]),
    ("HTTPRoute", &["httproute", "httproutes"]),
    ("GRPCRoute", &["grpcroute", "grpcroutes"]),
];

/// Why requests cannot be sent to a route.
#[derive(Debug, thiserror::Error)]
#[error("{}", self.diagnostic())]
pub(super) enum RouteError {
    Missing(Subject),
    Ambiguous(Subject, String),
}

impl RouteError {
    pub fn diagnostic(&self) -> Diagnostic {
        match self {
            RouteError::Missing(route) => Diagnostic::new(format!("there is no {route} that names a Service")),
            RouteError::Ambiguous(route, backends) => {
                Diagnostic::new(format!("{route} has several backends: {backends}"))
                    .with_plain_hint("list them with `paths()`, and send traffic to each one separately")
            }
        }
    }
}

impl Session {
    pub fn list_paths(&self) -> Vec<Path> {
        let objects = list_objects(&self.world);
        let cluster = Cluster::new(&self.world, &objects, self.followed_pods().filter(|(_, pod)| pod.active()));
        find_paths(&cluster, &|who| self.judging().policy.list_calls(&[pattern::name(who)]))
    }

    /// The Service and the port behind a target such as `ingress/front`; `None` if the target is no route.
    pub(super) fn find_backend(&self, target: &str) -> Result<Option<(Subject, Option<String>)>, RouteError> {
        let Some(route) = read_route(target) else { return Ok(None) };
        let paths = self.list_paths().into_iter().filter(|path| path.sender() == Some(&route));
        let backends = BTreeSet::from_iter(paths.filter_map(|path| match path.to {
            Destination::Service { service, port } => Some((service, port)),
            Destination::NameServer | Destination::ApiServer | Destination::Other => None,
        }));
        match backends.len() {
            0 => Err(RouteError::Missing(route)),
            1 => Ok(backends.into_iter().next()),
            _ => Err(RouteError::Ambiguous(route, Reason::names(backends.iter().map(|(service, _)| service)))),
        }
    }
}

pub(super) fn read_route(target: &str) -> Option<Subject> {
    let named = Target::parse(target).and_then(Target::single).ok()?;
    let (word, name) = named.kind_and_name()?;
    let (kind, _) = ROUTES.iter().find(|(_, words)| words.contains(&&*word.to_lowercase()))?;
    Some(Subject { kind: (*kind).to_owned(), namespace: named.namespace().to_owned(), name: name.to_owned() })
}
