//! Manifests of Nodes. Applied as they are, they would be nodes without a machine, which never run a pod.

use std::collections::BTreeMap;

use objects::labels::HOSTNAME;
use serde_json::{Map, Value, json};

use super::manifest::is_custom;
use crate::value::{kind, list, map, name, text};

pub(super) fn take_nodes(manifests: &mut Vec<Value>) -> Vec<Value> {
    manifests.extract_if(.., |it| kind(it) == "Node" && !is_custom(it)).collect()
}

/// The node as an entry of `nodes` in the description of a cluster. `None` for a manifest without a size, which only
/// puts labels or taints on a real node.
pub(super) fn describe_node(manifest: &Value) -> Option<Value> {
    let status = &manifest["status"];
    let amounts = BTreeMap::from_iter(map(&status["capacity"]).chain(map(&status["allocatable"])));
    amounts.keys().find(|resource| **resource == "cpu")?;

    let labels =
        map(&manifest["metadata"]["labels"]).filter(|(key, value)| *key != HOSTNAME || **value != name(manifest));
    let to_text = |taint: &Value| {
        let sign = if text(&taint["value"]).is_empty() { "" } else { "=" };
        format!("{}{sign}{}:{}", text(&taint["key"]), text(&taint["value"]), text(&taint["effect"]))
    };
    let taints =
        list(&manifest["spec"]["taints"]).iter().filter(|it| !text(&it["key"]).starts_with("node.kubernetes.io/"));
    let mut node = json!({
        "name": name(manifest),
        "labels": Map::from_iter(labels.map(|(key, value)| (key.clone(), value.clone()))),
        "taints": Vec::from_iter(taints.map(to_text)),
    });
    for (resource, amount) in amounts {
        if ["cpu", "memory", "pods", "ephemeral-storage"].contains(&resource.as_str()) {
            node[resource] = amount.clone();
        } else if resource.contains('/') {
            node["resources"][resource] = amount.clone();
        }
    }
    Some(node)
}
