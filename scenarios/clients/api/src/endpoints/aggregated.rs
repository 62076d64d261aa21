//! Aggregated discovery: all groups with their resources in one document, made from the lists of each version.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/endpoints/discovery/aggregated, pkg/endpoints/
//! installer.go (`ConvertGroupVersionIntoToDiscovery`).

use serde_json::{Value, json};

use super::{DOCUMENTS, Kinds};
use crate::json::{list as items, text};

pub const MEDIA_TYPE: &str = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";

/// Whether a client prefers this document to the older lists.
pub fn is_wanted(accept: &str) -> bool {
    let decides = |range: &str| {
        let parts: Vec<&str> = range.split(';').map(str::trim).collect();
        let is_this = MEDIA_TYPE.split(';').all(|part| parts.contains(&part));
        let is_plain = !parts.iter().any(|part| part.starts_with("as="));
        (is_this || is_plain).then_some(is_this)
    };
    accept.split(',').find_map(decides).unwrap_or(false)
}

/// The document of `/api` if `core`, otherwise that of `/apis`.
pub fn list(core: bool, kinds: &Kinds) -> Value {
    let groups = if core { vec![json!({"versions": [{"version": "v1"}]})] } else { DOCUMENTS.groups(kinds) };
    let group = |group: &Value| {
        let name = text(group, "/name");
        let versions = items(group, "/versions").iter().map(|one| version(name, text(one, "/version"), kinds));
        let metadata = if core { json!({}) } else { json!({"name": name}) };
        json!({"metadata": metadata, "versions": versions.collect::<Vec<_>>()})
    };
    let groups: Vec<Value> = groups.iter().map(group).collect();
    json!({"kind": "APIGroupDiscoveryList", "apiVersion": "apidiscovery.k8s.io/v2", "metadata": {}, "items": groups})
}

fn version(group: &str, version: &str, kinds: &Kinds) -> Value {
    let Some(listed) = DOCUMENTS.resources(group, version, kinds) else {
        return json!({"version": version, "freshness": "Stale"});
    };
    // Only custom resources name their own group and version.
    let is_custom = kinds.definitions.iter().any(|definition| definition["spec"]["group"] == group);
    let own = if is_custom { [group, version] } else { [""; 2] };
    let kind = |entry: &Value| {
        let [group, version] =
            if entry["version"].is_string() { [text(entry, "/group"), text(entry, "/version")] } else { own };
        json!({"group": group, "version": version, "kind": entry["kind"]})
    };
    let mut resources: Vec<Value> = Vec::new();
    for entry in items(&listed, "/resources") {
        let Some((parent, part)) = text(entry, "/name").split_once('/') else {
            let scope = if entry["namespaced"] == true { "Namespaced" } else { "Cluster" };
            let mut resource = json!({
                "resource": entry["name"], "responseKind": kind(entry), "scope": scope,
                "singularResource": entry["singularName"], "verbs": entry["verbs"],
            });
            for field in ["shortNames", "categories"].into_iter().filter(|field| entry[*field].is_array()) {
                resource[field] = entry[field].clone();
            }
            resources.push(resource);
            continue;
        };
        let parent = resources.iter_mut().rev().find(|resource| resource["resource"] == parent);
        let parts = parent.and_then(Value::as_object_mut).map(|it| it.entry("subresources").or_insert(json!([])));
        if let Some(Value::Array(parts)) = parts {
            parts.push(json!({"subresource": part, "responseKind": kind(entry), "verbs": entry["verbs"]}));
        }
    }
    json!({"version": version, "resources": resources, "freshness": "Current"})
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_subresource_is_part_of_its_resource() {
        let all = list(false, &Kinds::default());
        let apps = items(&all, "/items").iter().find(|group| group["metadata"]["name"] == "apps").unwrap();
        let found = items(apps, "/versions/0/resources").iter().find(|one| one["resource"] == "deployments").unwrap();
        let scale = json!({"group": "autoscaling", "version": "v1", "kind": "Scale"});
        assert_eq!((&found["scope"], &found["subresources"][0]["responseKind"]), (&json!("Namespaced"), &scale));
    }

    #[test]
    fn a_service_that_is_not_available_is_stale() {
        let service = json!({"spec": {"group": "shop.io", "version": "v1", "service": {"name": "a"}},
            "status": {"conditions": [{"type": "Available", "status": "False"}]}});
        let all = list(false, &Kinds { services: vec![service], ..Kinds::default() });
        assert_eq!(items(&all, "/items").last().unwrap()["versions"], json!([{"version": "v1", "freshness": "Stale"}]));
    }

    #[test]
    fn the_first_known_form_counts() {
        assert!(is_wanted(&format!("{MEDIA_TYPE};profile=nopeer,application/json")));
        assert!(!is_wanted(&format!("application/json,{MEDIA_TYPE}")) && !is_wanted(""));
        assert!(!is_wanted(&format!("{},application/json", MEDIA_TYPE.replace("v=v2", "v=v2beta1"))));
    }
}
