//! A pod that a controller makes from a template is the same as one that is typed: with the template's content, and
//! what the controller adds to it.

use std::collections::BTreeMap;

use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

use crate::tests::cluster::Cluster;
use objects::{Key, Kind, json as api_json};
use protocol::request::{Body, Verb};
use protocol::setup::Setup;

/// Fields of a pod template and the values they may have.
const FIELDS: &[(&str, &[&str])] = &[
    ("/metadata/annotations", &[r#"{"example.com/a": "b"}"#]),
    ("/metadata/finalizers", &[r#"["example.com/wait"]"#]),
    ("/spec/containers/0/image", &[r#""nginx:1.25""#, r#""registry.k8s.io/pause:latest""#]),
    ("/spec/containers/0/imagePullPolicy", &[r#""Never""#]),
    ("/spec/containers/0/args", &[r#"["-g", "daemon off;"]"#]),
    (
        "/spec/containers/0/resources",
        &[
            r#"{"limits": {"cpu": "500m"}}"#,
            r#"{"requests": {"cpu": "2"}}"#,
            r#"{"requests": {"memory": "1Gi"}, "limits": {"memory": "2048Mi"}}"#,
        ],
    ),
    (
        "/spec/containers/0/ports",
        &[r#"[{"containerPort": 80}]"#, r#"[{"containerPort": 80, "name": "web", "protocol": "UDP"}]"#],
    ),
    (
        "/spec/containers/0/env",
        &[r#"[{"name": "A", "value": "1"}, {"name": "N", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}]"#],
    ),
    ("/spec/containers/0/envFrom", &[r#"[{"configMapRef": {"name": "m", "optional": true}}]"#]),
    ("/spec/containers/0/volumeMounts", &[r#"[{"name": "data", "mountPath": "/data"}]"#]),
    (
        "/spec/containers/0/livenessProbe",
        &[r#"{"httpGet": {"port": 80}}"#, r#"{"exec": {"command": ["true"]}, "periodSeconds": 3}"#],
    ),
    ("/spec/containers/0/readinessProbe", &[r#"{"tcpSocket": {"port": 80}}"#, r#"{"grpc": {"port": 80}}"#]),
    ("/spec/containers/0/lifecycle", &[r#"{"preStop": {"exec": {"command": ["true"]}}}"#]),
    ("/spec/containers/0/securityContext", &[r#"{"privileged": true}"#, r#"{"runAsUser": 1000}"#]),
    (
        "/spec/initContainers",
        &[r#"[{"name": "i", "image": "busybox"}]"#, r#"[{"name": "i", "image": "nginx", "restartPolicy": "Always"}]"#],
    ),
    (
        "/spec/volumes/1",
        &[
            r#"{"name": "more", "configMap": {"name": "m"}}"#,
            r#"{"name": "more", "projected": {"sources": [{"downwardAPI": {"items": [
                {"path": "l", "fieldRef": {"fieldPath": "metadata.labels"}}]}}]}}"#,
            r#"{"name": "more", "hostPath": {"path": "/tmp"}}"#,
        ],
    ),
    (
        "/spec/affinity",
        &[
            r#"{"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [
                {"matchExpressions": [{"key": "kubernetes.io/os", "operator": "In", "values": ["linux"]}]}]}}}"#,
            r#"{"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 1, "podAffinityTerm": {
                "topologyKey": "kubernetes.io/hostname", "labelSelector": {}, "matchLabelKeys": ["app"]}}]}}"#,
        ],
    ),
    (
        "/spec/topologySpreadConstraints",
        &[r#"[{"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway",
            "labelSelector": {"matchLabels": {"app": "web"}}}]"#],
    ),
    ("/spec/tolerations", &[r#"[{"operator": "Exists"}]"#, r#"[{"key": "a", "operator": "Exists"}]"#]),
    ("/spec/nodeSelector", &[r#"{"kubernetes.io/os": "linux"}"#]),
    ("/spec/nodeName", &[r#""worker-1""#]),
    ("/spec/serviceAccountName", &[r#""quiet""#]),
    ("/spec/serviceAccount", &[r#""quiet""#]),
    ("/spec/automountServiceAccountToken", &["true", "false"]),
    ("/spec/imagePullSecrets", &[r#"[{"name": "own"}]"#]),
    ("/spec/priorityClassName", &[r#""gold""#, r#""system-cluster-critical""#, r#""unknown""#]),
    ("/spec/runtimeClassName", &[r#""box""#]),
    ("/spec/hostNetwork", &["true"]),
    ("/spec/hostPID", &["true"]),
    ("/spec/dnsPolicy", &[r#""Default""#]),
    ("/spec/terminationGracePeriodSeconds", &["5"]),
    ("/spec/schedulerName", &[r#""other""#]),
    ("/spec/securityContext", &[r#"{"runAsNonRoot": true, "fsGroup": 7}"#]),
    ("/spec/enableServiceLinks", &["false"]),
    ("/spec/shareProcessNamespace", &["true"]),
    ("/spec/schedulingGates", &[r#"[{"name": "example.com/gate"}]"#]),
];

fn template() -> impl Strategy<Value = Value> {
    proptest::collection::vec(proptest::option::weighted(0.2, any::<Index>()), FIELDS.len()).prop_map(|chosen| {
        let mut template = json!({
            "metadata": {"labels": {"app": "web"}},
            "spec": {"containers": [{"name": "a", "image": "nginx"}], "volumes": [{"name": "data", "emptyDir": {}}]},
        });
        for ((pointer, values), chosen) in FIELDS.iter().zip(chosen) {
            let Some(chosen) = chosen else { continue };
            let text: &&str = chosen.get(values);
            let value = serde_json::from_str(text).expect("JSON");
            let (parent, name) = pointer.rsplit_once('/').expect("a pointer");
            match template.pointer_mut(parent).expect("a parent") {
                Value::Array(items) => items.push(value),
                parent => parent[name] = value,
            }
        }
        template
    })
}

/// A cluster with a node and what admission looks up.
fn cluster(with_range: bool) -> Cluster {
    let mut cluster = Cluster::of(Setup::new(7, 1, 1, protocol::profiles::laptop()));
    let quiet = json!({"automountServiceAccountToken": false, "imagePullSecrets": [{"name": "hub"}]});
    let class = json!({"value": 7, "preemptionPolicy": "Never"});
    let runtime = json!({"handler": "box", "overhead": {"podFixed": {"memory": "64Mi"}},
        "scheduling": {"nodeSelector": {"kubernetes.io/arch": "amd64"}}});
    let limits = json!([{"type": "Container", "default": {"cpu": "1"}, "defaultRequest": {"cpu": "10m"}}]);
    let range = json!({"spec": {"limits": limits}});
    let range = with_range.then_some((Kind::LimitRange, "default", "range", range));
    let all = [
        (Kind::ServiceAccount, "default", "quiet", quiet),
        (Kind::PriorityClass, "", "gold", class),
        (Kind::RUNTIME_CLASS, "", "box", runtime),
    ];
    for (kind, namespace, name, mut object) in all.into_iter().chain(range) {
        object["metadata"] = json!({"name": name});
        cluster.create(kind, namespace, object);
    }
    cluster
}

/// The controllers with this template by the name of their objects, and the pod that each should make.
fn controllers(template: &Value) -> Vec<(Kind, &'static str, Value, Value)> {
    let selector = json!({"matchLabels": {"app": "web"}});
    let mut once = template.clone();
    once["spec"]["restartPolicy"] = json!("Never");
    let plain = || json!({"replicas": 1, "selector": selector, "template": template});
    let replicated = json!({"replicas": 1, "selector": {"app": "web"}, "template": template});
    let claim = json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    let mut set = plain();
    set["serviceName"] = json!("inner");
    set["volumeClaimTemplates"] = json!([{"metadata": {"name": "store"}, "spec": claim}]);
    let daemon = json!({"selector": selector, "template": template});
    let job = json!({"template": once});
    let indexed = json!({"template": once, "completionMode": "Indexed", "completions": 1});
    vec![
        (Kind::Deployment, "deployment", plain(), template.clone()),
        (Kind::ReplicaSet, "set", plain(), template.clone()),
        (Kind::ReplicationController, "controller", replicated, template.clone()),
        (Kind::StatefulSet, "stateful", set, of_stateful_set(template)),
        (Kind::DaemonSet, "daemon", daemon, of_daemon_set(template)),
        (Kind::Job, "job", job.clone(), once.clone()),
        (Kind::Job, "indexed", indexed, of_indexed_job(&once)),
        (Kind::CronJob, "cron", json!({"schedule": "* * * * *", "jobTemplate": {"spec": job}}), once),
    ]
}

fn of_stateful_set(template: &Value) -> Value {
    let mut pod = template.clone();
    let claim = json!({"name": "store", "persistentVolumeClaim": {"claimName": "store-stateful-0"}});
    pod["spec"]["volumes"].as_array_mut().expect("volumes").insert(0, claim);
    (pod["spec"]["hostname"], pod["spec"]["subdomain"]) = (json!("stateful-0"), json!("inner"));
    pod
}

fn of_daemon_set(template: &Value) -> Value {
    let mut pod = template.clone();
    let taints = [
        ("not-ready", "NoExecute"),
        ("unreachable", "NoExecute"),
        ("disk-pressure", "NoSchedule"),
        ("memory-pressure", "NoSchedule"),
        ("pid-pressure", "NoSchedule"),
        ("unschedulable", "NoSchedule"),
    ];
    let on_host = (template["spec"]["hostNetwork"] == true).then_some(("network-unavailable", "NoSchedule"));
    let tolerations = taints.into_iter().chain(on_host).map(
        |(taint, effect)| json!({"key": format!("node.kubernetes.io/{taint}"), "operator": "Exists", "effect": effect}),
    );
    let given = template["spec"]["tolerations"].as_array().cloned().unwrap_or_default();
    pod["spec"]["tolerations"] = given.into_iter().chain(tolerations).collect();
    let named = json!([{"key": "metadata.name", "operator": "In", "values": ["worker-1"]}]);
    pod["spec"]["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"] =
        json!({"nodeSelectorTerms": [{"matchFields": named}]});
    pod
}

fn of_indexed_job(template: &Value) -> Value {
    let mut pod = template.clone();
    let path = "metadata.labels['batch.kubernetes.io/job-completion-index']";
    let variable = json!({"name": "JOB_COMPLETION_INDEX", "valueFrom": {"fieldRef": {"fieldPath": path}}});
    for containers in ["containers", "initContainers"] {
        for container in pod["spec"].get_mut(containers).and_then(Value::as_array_mut).into_iter().flatten() {
            let mut all = container["env"].as_array().cloned().unwrap_or_default();
            all.push(variable.clone());
            container["env"] = all.into();
        }
    }
    pod["spec"]["hostname"] = json!("indexed-0");
    pod
}

/// Labels and annotations that controllers add to their pods.
const ADDED: &[&str] = &[
    "pod-template-hash",
    "controller-revision-hash",
    "pod-template-generation",
    "statefulset.kubernetes.io/pod-name",
    "apps.kubernetes.io/pod-index",
    "controller-uid",
    "job-name",
    "batch.kubernetes.io/controller-uid",
    "batch.kubernetes.io/job-name",
    "batch.kubernetes.io/job-completion-index",
    "batch.kubernetes.io/cronjob-scheduled-timestamp",
];

/// The parts of a pod that come from its template, without what is random or comes later.
fn shown(mut pod: Value, bound: bool) -> Value {
    let rename = |item: &mut Value| {
        if item["name"].as_str().is_some_and(|name| name.starts_with("kube-api-access-")) {
            item["name"] = json!("token");
        }
    };
    let items = |parent: &mut Value, list: &str, work: &dyn Fn(&mut Value)| {
        parent.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten().for_each(work);
    };
    let spec = &mut pod["spec"];
    items(spec, "volumes", &rename);
    for containers in ["containers", "initContainers"] {
        items(spec, containers, &|container| items(container, "volumeMounts", &rename));
    }
    if !bound && let Some(spec) = spec.as_object_mut() {
        spec.remove("nodeName");
    }
    let of = |field: &str| -> BTreeMap<String, Value> {
        let all = pod["metadata"][field].as_object().into_iter().flatten();
        all.filter(|(name, _)| !ADDED.contains(&name.as_str()))
            .map(|(name, value)| (name.clone(), value.clone()))
            .collect()
    };
    let finalizers = pod["metadata"]["finalizers"].as_array().into_iter().flatten();
    let finalizers: Vec<&Value> = finalizers.filter(|name| **name != "batch.kubernetes.io/job-tracking").collect();
    json!({
        "labels": of("labels"), "annotations": of("annotations"), "finalizers": finalizers,
        "spec": pod["spec"], "qosClass": pod["status"]["qosClass"],
    })
}

/// The pod that was made for an object, directly or through another controller.
fn made_for(cluster: &Cluster, name: &str) -> Option<Value> {
    let pods = cluster.world.objects(Kind::Pod);
    let mut pods = pods.iter().map(|pod| api_json::to_json(pod));
    pods.find(|pod| {
        let owner = pod["metadata"]["ownerReferences"][0]["name"].as_str().unwrap_or_default();
        owner.split('-').next() == Some(name)
    })
}

fn typed(cluster: &Cluster, name: &str, mut pod: Value) -> Result<Value, String> {
    let mut fork = cluster.clone();
    pod["metadata"]["name"] = json!(name);
    let answer = fork.ask(Verb::Create, Kind::Pod, Key::new("default", name), Body::Json(pod.into()));
    let answer = answer.map_err(|status| status.message.to_string())?;
    Ok(api_json::to_json(answer.object().expect("a pod")))
}

#[test]
fn a_pod_whose_names_are_too_long_is_refused() {
    let mut cluster = cluster(false);
    let template =
        json!({"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "a", "image": "nginx"}]}});
    let spec = json!({"selector": {"matchLabels": {"app": "web"}}, "template": template});
    cluster.create(Kind::StatefulSet, "default", json!({"metadata": {"name": "a".repeat(62)}, "spec": spec}));
    cluster.run(5_000);
    assert_eq!(cluster.count(Kind::Pod), 0);
    let events = cluster.world.objects(Kind::Event);
    let failed = events.iter().map(|event| api_json::to_json(event)).find(|event| event["reason"] == "FailedCreate");
    let message = failed.map(|event| event["message"].as_str().unwrap_or_default().to_owned()).unwrap_or_default();
    assert!(message.contains("spec.hostname: Invalid value") && message.contains("no more than 63"), "{message}");
}

#[test]
fn a_template_s_node_limits_and_ports_apply_to_its_pods() {
    let mut cluster = cluster(false);
    cluster.patch(Kind::Node, Key::new("", "worker-1"), json!({"spec": {"unschedulable": true}}));
    let container = json!({"name": "a", "image": "nginx", "ports": [{"containerPort": 80}],
        "resources": {"limits": {"cpu": "500m"}}});
    let spec = json!({"nodeName": "worker-1", "hostNetwork": true, "containers": [container]});
    let template = json!({"metadata": {"labels": {"app": "web"}}, "spec": spec});
    let spec = json!({"selector": {"matchLabels": {"app": "web"}}, "template": template});
    cluster.create(Kind::Deployment, "default", json!({"metadata": {"name": "web"}, "spec": spec}));
    cluster.run(8_000);
    let pod = made_for(&cluster, "web").expect("a pod");
    let container = &pod["spec"]["containers"][0];
    assert_eq!(pod["status"]["phase"], "Running", "the scheduler would not use a cordoned node");
    assert_eq!(
        (&container["resources"]["requests"]["cpu"], &container["ports"][0]["hostPort"]),
        (&json!("500m"), &json!(80))
    );
}

/// The fields in which two objects differ.
fn differences(path: &str, made: &Value, typed: &Value, found: &mut Vec<String>) {
    match (made, typed) {
        (Value::Object(made), Value::Object(typed)) => {
            let mut names: Vec<&String> = made.keys().chain(typed.keys()).collect();
            names.sort();
            names.dedup();
            let of = |object: &serde_json::Map<String, Value>, name| object.get(name).cloned().unwrap_or_default();
            for name in names {
                differences(&format!("{path}.{name}"), &of(made, name), &of(typed, name), found);
            }
        }
        (Value::Array(made), Value::Array(typed)) if made.len() == typed.len() => {
            let pairs = made.iter().zip(typed).enumerate();
            pairs.for_each(|(n, (made, typed))| differences(&format!("{path}[{n}]"), made, typed, found));
        }
        _ if made == typed => {}
        _ => found.push(format!("{path}: {made}, typed {typed}")),
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn pods_of_controllers_are_those_that_are_typed(template in template(), with_range: bool) {
        let mut cluster = cluster(with_range);
        let bound = template["spec"]["nodeName"].is_string();
        let all: Vec<_> = controllers(&template)
            .into_iter()
            .map(|(kind, name, spec, pod)| (kind, name, spec, typed(&cluster, name, pod)))
            .collect();
        for (kind, name, spec, typed) in &all {
            let object = json!({"metadata": {"name": name}, "spec": spec});
            let created = cluster.ask(Verb::Create, *kind, Key::new("default", name), Body::Json(object.into()));
            prop_assert!(created.is_ok() || typed.is_err(), "{name}: {created:?}");
        }
        // A pod that its node refuses is soon replaced, so each is taken when it first appears.
        let mut first: BTreeMap<&str, Value> = BTreeMap::new();
        for _ in 0..62 {
            cluster.run(1_000);
            for (_, name, ..) in &all {
                if !first.contains_key(name) && let Some(pod) = made_for(&cluster, name) {
                    first.insert(name, pod);
                }
            }
        }
        let mut found = Vec::new();
        for (_, name, _, typed) in all {
            let made = first.remove(name).map_or(Value::Null, |pod| shown(pod, bound));
            let typed = typed.map_or(Value::Null, |pod| shown(pod, bound));
            differences(name, &made, &typed, &mut found);
        }
        prop_assert!(found.is_empty(), "{:#?}", found);
    }
}
