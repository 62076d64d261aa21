//! Equal nodes, each of which has the labels that the pods ask for, and room for all of them.

use std::collections::{BTreeMap, BTreeSet};

use api::json::{amounts, list, pairs, present, text};
use serde_json::Value;
use wavetank_engine::objects::quantity::Quantity;

use crate::application::{Application, Workload, requested};
use crate::text::{joined, literal};

const ZONE: &str = "topology.kubernetes.io/zone";
const HOSTNAME: &str = "kubernetes.io/hostname";
const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
const MAX_NODES: i64 = 50;

/// The items of `nodes` in `cluster(…)`.
pub(crate) fn describe(application: &Application<'_>) -> Vec<String> {
    // One node more than such pods, for a surge and a drain.
    let apart = application.workloads.iter().filter(|workload| needs_own_nodes(workload));
    let count = apart.map(|workload| workload.replicas + 1).fold(3, i64::max).min(MAX_NODES);
    let size = size(application);

    let node = |number: i64| {
        let zone = format!("zone-{number}");
        let mut labels = BTreeMap::from([(ZONE, zone.as_str())]);
        labels.extend(application.workloads.iter().flat_map(|workload| wanted_labels(workload.pod)));
        labels.remove(HOSTNAME);

        let labels = labels.iter().map(|(key, value)| format!("{}: {}", literal(key), literal(value)));
        format!("#{{ {size}, labels: #{{ {} }} }}", joined(labels, ", "))
    };
    (1..=count).map(node).collect()
}

/// Twice what all pods request, so that a small edit does not meet a full node.
fn size(application: &Application<'_>) -> String {
    let workloads = &application.workloads;
    let room = |resource: &str| {
        let each =
            workloads.iter().map(|it| requested(it.pod, it.all_containers(), resource).saturating_mul(2 * it.replicas));
        each.fold(Quantity::default(), Quantity::saturating_add).value()
    };
    let mut size = format!("cpu: {}, memory: \"{}Gi\"", room("cpu").max(4), ((room("memory") >> 30) + 1).max(8));

    if workloads.iter().map(|workload| workload.replicas).sum::<i64>() > 50 {
        size.push_str(", pods: 250");
    }

    let limits = workloads.iter().flat_map(|it| it.all_containers()).flat_map(|it| amounts(it, "/resources/limits"));
    let devices: BTreeSet<String> = limits.map(|(name, _)| name).filter(|name| name.contains('/')).collect();
    if !devices.is_empty() {
        let devices = devices.iter().map(|name| format!("{}: {}", literal(name), room(name)));
        size.push_str(&format!(", resources: #{{ {} }}", joined(devices, ", ")));
    }
    size
}

fn needs_own_nodes(workload: &Workload<'_>) -> bool {
    let spec = &workload.pod["spec"];
    let mut ports = workload.containers().flat_map(|container| list(container, "/ports"));
    spec["affinity"]["podAntiAffinity"][REQUIRED].is_array()
        || ports.any(|port| present(port, "/hostPort") || spec["hostNetwork"] == true)
}

fn wanted_labels(pod: &Value) -> Vec<(&str, &str)> {
    let rules = list(&pod["spec"]["affinity"]["nodeAffinity"][REQUIRED], "/nodeSelectorTerms/0/matchExpressions");
    let rules = rules.iter().filter(|rule| matches!(text(rule, "/operator"), "In" | "Exists"));
    rules.map(|rule| (text(rule, "/key"), text(rule, "/values/0"))).chain(pairs(pod, "/spec/nodeSelector")).collect()
}
