//! Plays a sequence in the program, on a cluster like the recorder's.

use std::collections::BTreeMap;
use std::process::Command;

use serde::Deserialize;
use serde_json::{Value, json};

use super::recording::{Action, Pace, Sequence, Step};
use super::text::pattern;
use crate::folder::Folder;

/// What the cluster shows after a step.
pub struct Seen {
    pub answer: Option<Answer>,
    /// Each has its row of `get -o wide` in the field `row`.
    pub objects: Vec<Value>,
}

#[derive(Deserialize)]
pub struct Answer {
    pub code: i32,
    pub stdout: String,
    pub stderr: String,
}

pub struct Run {
    /// Shorter than the sequence if the script has failed.
    pub steps: Vec<Seen>,
    pub stderr: String,
}

/// A line that play.rhai prints.
#[derive(Deserialize)]
struct Printed {
    answer: Option<Answer>,
    lists: Vec<String>,
    tables: Vec<String>,
}

#[derive(Deserialize)]
struct List {
    items: Vec<Value>,
}

const CORE: &str = "pods,services,endpoints,configmaps,persistentvolumeclaims,resourcequotas,limitranges";
const WORKLOADS: &str = "deployments,replicasets,statefulsets,daemonsets,controllerrevisions,jobs,cronjobs,\
    poddisruptionbudgets,endpointslices";
const OTHERS: &str = "roles,rolebindings,horizontalpodautoscalers,ingresses,networkpolicies,namespaces";

pub fn play(sequence: &Sequence, seed: u32) -> Run {
    let namespace = sequence.namespace();
    let folder = Folder::new(&format!("sequence-{}", sequence.seed));
    for (name, content) in sequence.steps.iter().flat_map(|step| &step.files) {
        folder.write(name, &content.replace("<lab>", &namespace));
    }
    let plan = Value::from(plan_sequence(sequence).to_string().replace("<lab>", &namespace));
    folder.write("sequence.rhai", &format!("let plan = parse_json({plan});\n{}", include_str!("play.rhai")));

    let program = std::env::var_os("WAVETANK_PROGRAM").unwrap_or_else(|| env!("CARGO_BIN_EXE_wavetank").into());
    let words = ["run", "sequence.rhai", "--format=transcript", "--until=3h", &format!("--seed={seed}")];
    let output = Command::new(program).args(words).env_remove("KUBECONFIG").current_dir(&folder.0).output().unwrap();

    let mut steps = Vec::new();
    for line in pattern!(r"SEEN \{.*").find_iter(str::from_utf8(&output.stdout).unwrap()) {
        let printed: Printed = serde_json::from_str(line.as_str().trim_start_matches("SEEN ")).unwrap();
        steps.push(Seen { objects: read_objects(&printed, sequence), answer: printed.answer });
    }
    Run { steps, stderr: String::from_utf8(output.stderr).unwrap() }
}

fn plan_sequence(sequence: &Sequence) -> Value {
    let steps = sequence.steps.iter().zip(&sequence.paces).map(|(step, pace)| plan_step(sequence, step, pace));
    let mut plan = json!({
        "cluster": describe_cluster(),
        "storage_class": json!({
            "apiVersion": "storage.k8s.io/v1",
            "kind": "StorageClass",
            "metadata": {"name": "standard", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
            "provisioner": "disk.csi.example.com",
            "volumeBindingMode": "WaitForFirstConsumer",
        }).to_string(),
        "namespace": "<lab>",
        "steps": Vec::from_iter(steps),
        "last_with_placeholders": sequence.steps.iter().rposition(|it| !find_placeholders(it).is_empty()).unwrap_or(0),
    });

    let Some(topic) = &sequence.topic else {
        plan["create_namespace"] = json!({"command": "create namespace <lab>", "stdin": ""});
        plan["nudge"] = json!("annotate replicaset,statefulset,daemonset,job --all");
        plan["lists"] = json!([format!("get {CORE},events,{WORKLOADS} -o json")]);
        plan["tables"] = json!([format!("get {CORE},{WORKLOADS} -o wide")]);
        return plan;
    };

    let common = format!("{CORE},secrets,serviceaccounts,{WORKLOADS},{OTHERS}");
    let mut kinds = match topic.as_str() {
        "nodes" => vec![format!("{common},nodes")],
        "roles" => vec![format!("{common},clusterroles,clusterrolebindings")],
        "custom" => vec![format!("{common},customresourcedefinitions"), "crontabs.stable.example.com".to_string()],
        _ => vec![common],
    };
    let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "<lab>"}});
    plan["create_namespace"] = json!({"command": "create -f -", "stdin": namespace.to_string()});
    plan["nudge"] = json!("annotate replicaset,statefulset,daemonset,job -A --all");
    plan["tables"] = kinds.iter().map(|it| format!("get {it} -A -o wide --show-kind")).collect();
    kinds.push("events".to_string());
    plan["lists"] = kinds.iter().map(|it| format!("get {it} -A -o json --show-managed-fields")).collect();
    plan
}

fn plan_step(sequence: &Sequence, step: &Step, pace: &Pace) -> Value {
    let shortest = match sequence.topic.as_deref() {
        // A kubelet tries a missing volume again after up to two minutes. The recorder's stand-in did so at once.
        Some("config") => 140,
        Some(_) => 35,
        None => 30,
    };
    let mut seconds = (pace.seconds + 10).max(shortest);
    let mut plan = match &step.action {
        Action::Kubectl(line) => json!({"kubectl": line, "stdin": step.stdin, "placeholders": find_placeholders(step)}),
        Action::Stop(component) => json!({"stop": component}),
        Action::Start(component) => {
            // The component must first win its election.
            seconds += 30;
            json!({"start": component})
        }
    };
    plan["wait"] = json!(format!("{seconds}s"));
    plan["nudges"] = json!(if pace.nudged { 2 } else { 0 });
    plan
}

fn find_placeholders(step: &Step) -> Vec<Value> {
    let text = step.to_string();
    let found = pattern!(r"<(pod|rs|uid) (\S+?)>").captures_iter(&text);
    found.map(|it| json!({"text": &it[0], "sort": &it[1], "target": &it[2]})).collect()
}

fn describe_cluster() -> Value {
    let nodes = [(1, "zone-a", "ssd"), (2, "zone-b", "ssd"), (3, "zone-c", "hdd")].map(|(number, zone, disk)| {
        let labels = json!({"topology.kubernetes.io/zone": zone, "disk": disk});
        json!({"name": format!("worker-{number}"), "cpu": "1000", "memory": "4000Gi", "pods": 5000, "labels": labels})
    });
    let server = |page: Value| json!({"ports": [8080], "pages": {"/ready": page}, "stop": "exit 143", "pull": "works"});
    let task = |end: &str| json!({"ends": end, "stop": "exit 143", "pull": "works"});
    json!({
        "nodes": nodes,
        "images": {
            "example.com/main": server(json!("ok")),
            "example.com/main:unready": server(json!(503)),
            "example.com/main:absent": {"pull": "fails"},
            "example.com/task:absent": {"pull": "fails"},
            "example.com/task:ok": task("2s exit 0"),
            "example.com/task:exit1": task("2s exit 1"),
            "example.com/task:exit42": task("2s exit 42"),
            "example.com/task:long": task("100h exit 0"),
        },
        "kubelet": {"pull": "100ms"},
        "storage": {"drivers": {"disk.csi.example.com": "zone"}},
    })
}

fn read_objects(printed: &Printed, sequence: &Sequence) -> Vec<Value> {
    let mut rows = BTreeMap::new();
    for table in printed.tables.iter().flat_map(|text| text.split("\n\n")) {
        for mut row in read_rows(table) {
            // Only the sequences with a topic list all namespaces.
            let namespace = row.remove("NAMESPACE").filter(|it| !it.is_empty()).unwrap_or(sequence.namespace());
            let (resource, name) = row["NAME"].split_once('/').unwrap();
            let key = format!("{namespace}/{}/{name}", resource.split('.').next().unwrap());
            row.insert("NAME", name.to_string());
            rows.insert(key, row);
        }
    }

    let mut objects = Vec::new();
    let own = sequence.namespace();
    for list in printed.lists.iter().filter(|it| !it.is_empty()) {
        for mut object in serde_json::from_str::<List>(list).unwrap().items {
            if !belongs_to(&object, sequence) {
                continue;
            }
            let namespace = object["metadata"]["namespace"].as_str().unwrap_or(&own);
            let kind = object["kind"].as_str().unwrap().to_lowercase();
            let key = format!("{namespace}/{kind}/{}", object["metadata"]["name"].as_str().unwrap());
            object["row"] = rows.get(&key).map_or(json!({}), |row| json!(row));
            objects.push(object);
        }
    }
    objects
}

/// The cells of each row, by the headings of their columns.
fn read_rows(table: &str) -> Vec<BTreeMap<&str, String>> {
    let Some((head, lines)) = table.split_once('\n') else { return Vec::new() };
    let columns: Vec<_> = pattern!(r"\S+( \S+)*").find_iter(head).collect();
    let mut rows = Vec::new();
    for line in lines.lines() {
        let mut row = BTreeMap::new();
        let mut rest = line;
        for (index, column) in columns.iter().enumerate() {
            let width = columns.get(index + 1).map_or(usize::MAX, |next| next.start() - column.start());
            let end = rest.char_indices().nth(width).map_or(rest.len(), |(place, _)| place);
            row.insert(column.as_str(), rest[..end].trim().to_string());
            rest = &rest[end..];
        }
        rows.push(row);
    }
    rows
}

/// The recorder played many sequences on one control plane, and kept for each only the objects that were its own.
fn belongs_to(object: &Value, sequence: &Sequence) -> bool {
    if object["kind"] == "Node" || object["involvedObject"]["kind"] == "Node" {
        return sequence.topic.is_none() || sequence.has_topic("nodes");
    }
    if object["kind"] == "CustomResourceDefinition" {
        return sequence.has_topic("custom");
    }
    let metadata = &object["metadata"];
    metadata["namespace"].as_str().or(metadata["name"].as_str()).unwrap().starts_with(&sequence.namespace())
}
