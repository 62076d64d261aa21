//! What the AppProject of an Application does not permit. Without its manifest, everything is permitted.
//!
//! Models: argo-cd pkg/apis/application/v1alpha1/app_project_types.go; controller/sync.go (`validateSyncPermissions`).
//! Left out, in the limits as "AppProject": the clusters of destinations, entries that begin with `!`, sync windows.

use std::collections::{BTreeMap, BTreeSet};

use references::{Field, Manifest};
use serde_json::Value;

use super::argo::{Star, glob};
use super::delivery::Following;
use super::error::Refusal;
use super::rendered::Object;

pub(super) fn check_project(following: &mut Following<'_>, sources: &[Value], objects: &[Object]) {
    let application = following.object;
    let name = Manifest(&application.value).get("spec.project").text();
    let is_it = |it: &&Object| it.kind() == "AppProject" && Manifest(&it.value).name() == name;
    let projects = following.known.into_iter().flatten().filter(is_it);

    // Several clusters may have a project of this name each.
    let mut forbidden = None;
    for project in projects {
        forbidden = find_forbidden(Manifest(&project.value).get("spec"), application, sources, objects);
        if forbidden.is_none() || project.has_unknown_values() || application.has_unknown_values() {
            return;
        }
    }
    if let Some(what) = forbidden {
        following.refuse(Refusal::NotPermitted, format!("the AppProject {name} does not permit {what}"));
    }
}

fn find_forbidden(project: Field<'_>, application: &Object, sources: &[Value], objects: &[Object]) -> Option<String> {
    // `IsSourcePermitted`
    for url in sources.iter().map(|source| Field(source).get("repoURL").text()) {
        let permits = |pattern: Field<'_>| fits(&normalize_url(pattern.text()), &normalize_url(url));
        if !project.get("sourceRepos").items().any(permits) {
            return Some(format!("the repository {url}"));
        }
    }

    // `isDestinationMatched`
    let usual = Manifest(&application.value).get("spec.destination.namespace").text();
    let mut namespaces = BTreeSet::from([usual]);
    let mut kinds = BTreeMap::new();
    for manifest in objects.iter().map(|object| Manifest(&object.value)) {
        // The scope of a custom kind is not known.
        let Some(kind) = manifest.built_in_kind() else { continue };
        kinds.insert((manifest.group(), manifest.kind()), kind.namespaced());
        if kind.namespaced() {
            namespaces.insert(manifest.get("metadata.namespace").text());
        }
    }
    for namespace in namespaces.into_iter().filter(|namespace| !namespace.is_empty()) {
        if !project.get("destinations").items().any(|it| fits(it.get("namespace").text(), namespace)) {
            return Some(format!("the namespace {namespace}"));
        }
    }

    let ((_, kind), _) =
        kinds.into_iter().find(|(name, is_namespaced)| !permits_kind(project, *name, *is_namespaced))?;
    Some(format!("the kind {kind}"))
}

/// `IsGroupKindNamePermitted`
fn permits_kind(project: Field<'_>, (group, kind): (&str, &str), is_namespaced: bool) -> bool {
    let scope = if is_namespaced { "namespace" } else { "cluster" };
    let allowed = project.get(&format!("{scope}ResourceWhitelist"));
    let denied = project.get(&format!("{scope}ResourceBlacklist"));
    let covers = |entry: Field<'_>| fits(entry.get("group").text(), group) && fits(entry.get("kind").text(), kind);

    let is_allowed = is_namespaced && !allowed.is_set() || allowed.items().any(covers);
    is_allowed && !denied.items().any(|entry| covers(entry) && !entry.get("name").is_set())
}

/// A pattern that wavetank does not evaluate permits everything.
fn fits(pattern: &str, text: &str) -> bool {
    pattern == text
        || pattern == "*"
        || pattern.starts_with('!')
        || glob(pattern, Star::AnyText).map_or(true, |it| it.is_match(text))
}

/// Argo CD takes the usual spellings of an address for the same repository.
fn normalize_url(url: &str) -> String {
    let url = url.trim().to_lowercase();
    url.trim_start_matches("ssh://").trim_end_matches('/').trim_end_matches(".git").replace(':', "/")
}
