//! The recorded decisions again, in a whole cluster: the objects are read from a saved cluster, `kubectl create` sends
//! the pod through admission, and the scheduler knows only what its informers deliver.
//!
//! The cluster has no controller manager, because the recorded objects are not at rest: ReplicaSets lack their pods,
//! budgets have any status, and pods do not tolerate the taints of their nodes.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use simulation::explaining::of_run;
use simulation::session::Session;
use wavetank_reports::explanation::Explanation;
use wavetank_tests::saved::{self, object};

use super::{SHOWN, expected, list, records};

/// Every n-th record is compared; more of those that depend on several kinds of objects.
const EVERY: usize = 8;

fn objects(record: &Value, pod: &Value) -> Vec<Value> {
    let all = |field: &str| list(&record[field]).cloned();
    let mut objects: Vec<Value> = all("nodes").map(|node| saved::node(node, true)).collect();
    objects.extend(all("namespaces").map(|namespace| object("v1", "Namespace", namespace)));
    let account = json!({"metadata": {"name": "default", "namespace": pod["metadata"]["namespace"]}});
    objects.push(object("v1", "ServiceAccount", account));
    for mut existing in all("pods").chain(all("nominated_pods")) {
        // Reading the file would add their owners, which the record may lack on purpose.
        existing["metadata"]["ownerReferences"] = json!([]);
        match existing["status"]["phase"].as_str() {
            Some("Running") => saved::run(&mut existing),
            Some("Pending") if existing["spec"]["nodeName"].is_null() => {
                // It has to go on waiting for its node.
                existing["spec"]["nodeSelector"] = json!({"no-node": "has-this"});
                existing["spec"]["preemptionPolicy"] = "Never".into();
            }
            _ => {}
        }
        objects.push(object("v1", "Pod", existing));
    }
    objects.extend(all("services").map(|mut service| {
        service["spec"]["clusterIP"] = "None".into();
        object("v1", "Service", service)
    }));
    for (field, kind) in [("replicasets", "ReplicaSet"), ("statefulsets", "StatefulSet")] {
        objects.extend(all(field).map(|mut set| {
            let spec = json!({"containers": [{"name": "main", "image": "nginx"}]});
            set["spec"]["template"] =
                json!({"metadata": {"labels": set["spec"]["selector"]["matchLabels"]}, "spec": spec});
            object("apps/v1", kind, set)
        }));
    }
    objects.extend(all("pdbs").map(|mut budget| {
        for count in ["currentHealthy", "desiredHealthy", "expectedPods"] {
            budget["status"][count] = 1.into();
        }
        object("policy/v1", "PodDisruptionBudget", budget)
    }));
    let spec = &pod["spec"];
    if let Some(name) = spec.get("runtimeClassName") {
        let class = json!({"metadata": {"name": name}, "handler": "runc", "overhead": {"podFixed": spec["overhead"]}});
        objects.push(object("node.k8s.io/v1", "RuntimeClass", class));
    }
    let value = spec["priority"].as_i64().unwrap_or(0);
    let class = json!({"metadata": {"name": "recorded"}, "value": value, "preemptionPolicy": spec["preemptionPolicy"]});
    objects.push(object("scheduling.k8s.io/v1", "PriorityClass", class));
    objects
}

/// The pod as a user writes it: admission adds its priority and overhead.
fn manifest(pod: &Value) -> Value {
    let mut pod = pod.clone();
    (pod["apiVersion"], pod["kind"]) = ("v1".into(), "Pod".into());
    let spec = pod["spec"].as_object_mut().expect("a spec");
    spec.retain(|field, _| !["priority", "preemptionPolicy", "overhead"].contains(&field.as_str()));
    spec.insert("priorityClassName".to_owned(), "recorded".into());
    for owner in pod["metadata"].get_mut("ownerReferences").and_then(Value::as_array_mut).into_iter().flatten() {
        owner["uid"] = saved::uid(&owner["uid"].to_string()).into();
    }
    pod
}

/// The scheduler's first attempt at the record's pod.
fn attempt(record: &Value) -> Explanation {
    let pod = record.get("pod_user").unwrap_or(&record["pod"]);
    let folder = tempfile::tempdir().expect("a folder");
    let mut setup = saved::setup(folder.path(), &objects(record, pod));
    setup.controller_managers = 0;
    let mut session = Session::begin(setup, folder.path().to_owned()).expect("a cluster");
    saved::kubectl(&mut session, "create -f -", &manifest(pod));
    saved::run_for(&mut session, 1);
    let name = |field: &str| pod["metadata"][field].as_str().expect("a name");
    let attempts = of_run(&session, name("namespace"), name("name")).expect("a trace");
    attempts.into_iter().next().unwrap_or_else(|| panic!("{}: no attempt", record["id"]))
}

/// The distances of totals from the highest. The scheduler does not watch Services for a pod that they could not
/// spread, so the same points for spreading may be missing on every node.
fn behind(totals: &Value) -> Value {
    let totals =
        || totals.as_object().into_iter().flatten().map(|(node, total)| (node, total.as_i64().expect("a total")));
    let highest = totals().map(|(_, total)| total).max().unwrap_or(0);
    totals().map(|(node, total)| (node.clone(), json!(highest - total))).collect()
}

/// The parts of an attempt that differ from the recorded result.
fn differences(attempt: &Explanation, result: &Value) -> Vec<String> {
    let feasible: BTreeSet<&str> = attempt.scores.iter().map(|score| &*score.node).collect();
    let scored = attempt.scores.iter().filter(|_| feasible.len() > 1);
    let totals: Value = scored.map(|score| (score.node.clone(), json!(score.total))).collect();
    let mut parts = vec![
        ("feasible", json!(feasible), expected(result, "feasible")),
        ("points behind the best", behind(&totals), behind(&expected(result, "total"))),
    ];
    let one_of = |node: &Option<String>, allowed: &Value| match list(allowed).any(|it| it.as_str() == node.as_deref()) {
        true => allowed.clone(),
        false => json!(node.as_slice()),
    };
    parts.push(("best", one_of(&attempt.node, &result["best"]), result["best"].clone()));
    let preemption = &result["preemption"];
    if !preemption.is_null() {
        let allowed = &preemption["nominated_any_of"];
        parts.push(("message", json!(attempt.message), result["fit_error_message"].clone()));
        parts.push(("nominated", one_of(&attempt.nominated, allowed), allowed.clone()));
        let victims =
            attempt.nominated.as_ref().map_or(json!([]), |node| preemption["candidates"][node]["victims"].clone());
        parts.push(("victims", json!(attempt.victims), victims));
    }
    parts.retain(|(_, got, wanted)| got != wanted);
    parts.iter().map(|(part, got, wanted)| format!("{part}\n  expected {wanted}\n  got      {got}")).collect()
}

fn compare(families: &[&str], every: usize) {
    let mut missed = 0;
    for family in families {
        let records = records(&format!("scheduler/{family}"));
        let sample: Vec<&Value> = records.iter().step_by(saved::every(every)).collect();
        let wrong = sample.iter().map(|record| (&record["id"], differences(&attempt(record), &record["result"])));
        let wrong: Vec<_> = wrong.filter(|(_, differences)| !differences.is_empty()).collect();
        println!("\nscheduler/{family} in a cluster matched {} of {}", sample.len() - wrong.len(), sample.len());
        wrong.iter().take(SHOWN).for_each(|(id, differences)| println!("{id} {}", differences.join("\n")));
        missed += wrong.len();
    }
    assert_eq!(missed, 0, "differences");
}

#[test]
#[ignore = "slow"]
fn what_nodes_offer_reaches_the_scheduler() {
    compare(&["resources", "taints", "images", "affinity", "ports"], EVERY);
}

#[test]
#[ignore = "slow"]
fn other_pods_and_their_owners_reach_the_scheduler() {
    compare(&["podaffinity", "spread", "mixed"], EVERY / 2);
}

#[test]
fn priorities_and_budgets_reach_the_scheduler() {
    compare(&["preemption"], 1);
}
