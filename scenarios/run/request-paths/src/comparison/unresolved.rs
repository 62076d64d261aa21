//! Finds the edits whose effect is unknown, because their requests end at something that neither revision shows.
//!
//! Such an edit gets the same answer before and after, so it is no regression. But nothing has tested it either.

use std::collections::BTreeSet;
use std::fmt::{self, Display, Formatter};
use std::sync::Arc;

use k8s_openapi::api::core::v1::ServicePort;
use references::Manifest;
use references::routes::GATEWAY_API;
use wavetank_engine::objects::{Key, Kind, Object, json};
use wavetank_reports::account::{BrokenLink, Subject};

use super::{Comparer, group_paths};
use crate::answer::Doubt;
use crate::cluster::is_alias;
use crate::follow::{may_listen_anywhere, resolve_port};
use crate::path::{Client, Path};

/// A route or a Service that sends requests to another place than before.
pub struct UnresolvedEdit {
    pub who: Subject,
    /// `to service/wiki port 443`
    pub requests: String,
    pub unknown: Unknown,
}

/// Why the files do not show whether requests arrive.
pub enum Unknown {
    Missing(BrokenLink),
    Doubt(Doubt),
    OtherKind,
    Ports { workload: Subject },
}

pub(super) fn add_unresolved_edits(comparer: &mut Comparer<'_>) {
    let mut edits = list_edited_backends(comparer);
    for (key, new) in comparer.after.cluster.objects {
        let Some(old) = comparer.before.cluster.objects.get(key) else { continue };
        if Arc::ptr_eq(old, new) {
            continue;
        }
        let who = Subject::new(new.kind().name(), &new.key());
        if new.kind() == Kind::Service {
            edits.extend(list_edited_ports(comparer, &who));
        } else if new.kind().group() == GATEWAY_API {
            edits.extend(list_edited_other_backends(&who, old, new));
        }
    }
    comparer.found.unresolved = edits;
}

/// The rules that name another Service or port, unless that is a regression.
fn list_edited_backends(comparer: &Comparer<'_>) -> Vec<UnresolvedEdit> {
    let old_rules = group_paths(comparer.before.paths, |path| Some(&path.from));
    let reported = BTreeSet::from_iter(comparer.found.regressions.iter().map(|one| (&one.path.from, &one.path.to)));

    let mut edits = Vec::new();
    for path in comparer.after.paths {
        let Client::Route { route, .. } = &path.from else { continue };
        let Some(old_paths) = old_rules.get(&path.from) else { continue };
        if old_paths.iter().any(|old| old.to == path.to) || reported.contains(&(&path.from, &path.to)) {
            continue;
        }
        if let Some(unknown) = find_unknown_end(path) {
            edits.push(UnresolvedEdit { who: route.clone(), requests: path.to_string(), unknown });
        }
    }
    edits
}

/// What is unknown from the Service on. The steps before it do not depend on a rule's backend.
fn find_unknown_end(path: &Path) -> Option<Unknown> {
    let is_missing = |link: &&BrokenLink| matches!(link, BrokenLink::NoService { .. } | BrokenLink::NoPods { .. });
    if let Some(link) = path.broken.iter().find(is_missing) {
        return Some(Unknown::Missing(link.clone()));
    }
    let is_at_end = |doubt: &&Doubt| matches!(doubt, Doubt::ExternalName { .. } | Doubt::Policy { .. });
    path.doubts.iter().find(is_at_end).cloned().map(Unknown::Doubt)
}

/// The ports of a Service that lead to another port of its pods.
fn list_edited_ports(comparer: &Comparer<'_>, service: &Subject) -> Vec<UnresolvedEdit> {
    let cluster = comparer.after.cluster;
    let Some(old) = comparer.before.cluster.find_service(service) else { return Vec::new() };
    let Some(new) = cluster.find_service(service) else { return Vec::new() };
    // Skip a Service that has lost its pods, or whose new selector finds none. Both are findings already.
    let has_lost_pods = cluster.list_backends(service).is_empty()
        && (old.selector != new.selector || !comparer.before.cluster.list_backends(service).is_empty());
    if new.selector.is_none() || is_alias(new) || has_lost_pods {
        return Vec::new();
    }

    let mut edits = Vec::new();
    for port in new.ports.iter().flatten() {
        let is_earlier = |old: &&ServicePort| old.port == port.port && old.protocol == port.protocol;
        let Some(earlier) = old.ports.iter().flatten().find(is_earlier) else { continue };
        if earlier.target_port != port.target_port
            && let Some(unknown) = find_unknown_target(comparer, service, earlier, port)
        {
            let requests = format!("to {service} port {}", port.port);
            edits.push(UnresolvedEdit { who: service.clone(), requests, unknown });
        }
    }
    edits
}

fn find_unknown_target(
    comparer: &Comparer<'_>,
    service: &Subject,
    earlier: &ServicePort,
    port: &ServicePort,
) -> Option<Unknown> {
    let cluster = comparer.after.cluster;
    let backends = cluster.list_backends(service);
    if backends.is_empty() {
        return Some(Unknown::Missing(BrokenLink::NoPods { service: service.clone() }));
    }
    for (who, pod) in backends {
        if let Some(number) = resolve_port(pod, port)
            && resolve_port(pod, earlier) != Some(number)
            && may_listen_anywhere(cluster, pod, number)
        {
            return Some(Unknown::Ports { workload: who.clone() });
        }
    }
    None
}

/// A route that gets its first backend of another kind has a regression already.
fn list_edited_other_backends(route: &Subject, old: &Object, new: &Object) -> Vec<UnresolvedEdit> {
    let old_backends = name_other_backends(old);
    if old_backends.is_empty() {
        return Vec::new();
    }
    let describe = |backend: &String| UnresolvedEdit {
        who: route.clone(),
        requests: format!("to {backend}"),
        unknown: Unknown::OtherKind,
    };
    name_other_backends(new).difference(&old_backends).map(describe).collect()
}

/// The backends that are no Services: `serviceimport/web (shop) port 80`.
fn name_other_backends(route: &Object) -> BTreeSet<String> {
    let manifest = json::to_json(route);
    let mut names = BTreeSet::new();
    for backend in Manifest(&manifest).get("spec").find_all("rules.backendRefs") {
        let kind = backend.get("kind").text_or("Service");
        if kind == "Service" && backend.get("group").text().is_empty() {
            continue;
        }
        let namespace = backend.get("namespace").text_or(&route.meta().namespace);
        let target = Subject::new(kind, &Key::new(namespace, backend.get("name").text()));
        names.insert(match backend.get("port").integer() {
            Some(port) => format!("{target} port {port}"),
            None => target.to_string(),
        });
    }
    names
}

impl Display for Unknown {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Unknown::Missing(link) => write!(f, "in these files, {link}"),
            Unknown::Doubt(doubt) => write!(f, "{doubt}"),
            Unknown::OtherKind => f.write_str("only backends that are Services are followed"),
            Unknown::Ports { workload } => write!(f, "{workload} does not show at which ports it listens"),
        }
    }
}
