//! The move from client-side to server-side apply, and the managers of fields after it and after `scale`.

use std::process::Command;

use serde_json::{Value, json};

use crate::folder::Folder;
use crate::serve::Cluster;

/// Commands whose answers do not depend on the progress of controllers.
const COMMANDS: &str = r#"apply -f map.json
label configmap settings team=blue
apply --server-side --dry-run=server -f smaller-map.json
apply --server-side -f smaller-map.json
get configmap settings -o jsonpath={.data}{.metadata.labels}{.metadata.annotations}
get configmap settings --show-managed-fields -o jsonpath={.metadata.managedFields[*].manager}
apply -f map.json
patch configmap settings -p {"data":{"colour":"grey"}}
apply --server-side -f smaller-map.json
apply --server-side --force-conflicts --field-manager=pipeline -f smaller-map.json
get configmap settings -o jsonpath={.data}{.metadata.labels}{.metadata.annotations}
apply -f web.json
apply --server-side -f three-webs.json
scale deployment web --replicas=2
apply --server-side -f three-webs.json
scale deployment web --replicas=0
apply --server-side -f three-webs.json
get deployment web -o jsonpath={.spec.replicas}
apply -f set.json
scale replicaset set --replicas=1
label replicaset set team=blue
scale replicaset set --replicas=2
apply --server-side -f three-sets.json
apply -f job.json
patch job import -p {"spec":{"parallelism":0}}
apply --server-side -f job.json"#;

fn write_manifests(folder: &Folder) {
    let write = |file: &str, manifest: Value| folder.write(file, &manifest.to_string());
    let map = |metadata, data| json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data});
    write(
        "map.json",
        map(json!({"name": "settings", "labels": {"old": "yes"}}), json!({"colour": "red", "size": "1"})),
    );
    write("smaller-map.json", map(json!({"name": "settings"}), json!({"colour": "<green>"})));

    let containers = json!([{"name": "main", "image": "nginx:1.27"}]);
    for (kind, name) in [("Deployment", "web"), ("ReplicaSet", "set")] {
        let template = json!({"metadata": {"labels": {"app": name}}, "spec": {"containers": containers}});
        let spec = json!({"selector": {"matchLabels": {"app": name}}, "template": template});
        let mut workload = json!({"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name}, "spec": spec});
        write(&format!("{name}.json"), workload.clone());
        workload["spec"]["replicas"] = 3.into();
        write(&format!("three-{name}s.json"), workload);
    }

    let spec = json!({"template": {"spec": {"restartPolicy": "Never", "containers": containers}}});
    write("job.json", json!({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "import"}, "spec": spec}));
}

/// Leaves out kubectl's advice after a conflict.
fn describe(command: &str, code: i64, output: &str) -> String {
    let output = output.split_once("Please review").map_or(output, |(conflicts, _)| conflicts);
    format!("$ kubectl {command}\n{}\nexit {code}\n\n", output.trim_end())
}

fn run_built_in(folder: &Folder) -> String {
    let mut script = "cluster(#{ nodes: 1 });".to_owned();
    for command in COMMANDS.lines() {
        let quoted: Vec<String> = command.split(' ').map(|word| format!("'{word}'")).collect();
        script += &format!("let it = kubectl({});", json!(quoted.join(" ")));
        script += "print(\"ANSWER \" + to_json([it.code, it.stderr + it.stdout])); run_for(\"5s\");\n";
    }
    folder.write("move.rhai", &script);

    let printed = folder.run("run move.rhai --format transcript").ends(0).stdout;
    let answers = printed.lines().filter_map(|line| line.split_once("ANSWER "));
    let mut transcript = String::new();
    for (command, (_, answer)) in COMMANDS.lines().zip(answers) {
        let (code, output): (i64, String) = serde_json::from_str(answer).unwrap();
        transcript += &describe(command, code, &output);
    }
    transcript
}

#[test]
fn only_what_the_last_manifest_states_is_taken_over() {
    let folder = Folder::new("server-side-apply");
    write_manifests(&folder);
    insta::assert_snapshot!("move", run_built_in(&folder));
}

#[test]
#[ignore = "needs kubectl"]
fn with_real_kubectl_the_move_has_the_same_answers() {
    let folder = Folder::new("real-server-side-apply");
    write_manifests(&folder);
    let cluster = Cluster::start(&["--speed", "20x"]);

    let mut transcript = String::new();
    for command in COMMANDS.lines() {
        let mut kubectl = Command::new("kubectl");
        kubectl.current_dir(&folder.0).env("KUBECONFIG", cluster.kubeconfig()).arg("--cache-dir=cache");
        let output = kubectl.args(command.split(' ')).output().unwrap();
        let text = String::from_utf8([output.stderr, output.stdout].concat()).unwrap();
        transcript += &describe(command, output.status.code().unwrap().into(), &text);
    }
    assert_eq!(transcript, run_built_in(&folder));
}

#[test]
fn a_scale_that_changes_nothing_makes_the_next_patch_a_write() {
    let script = r#"
        cluster(#{ nodes: 1 });
        kubectl("create deployment web --image=nginx:1.27");
        run_for("1m");
        let patch = `patch deployment web -p '{"spec": {"replicas": 1}}'`;
        expect(kubectl(patch).stdout.contains("no change"), "the patch changes nothing"); // may have no effect
        kubectl("scale deployment web --replicas=1"); // may have no effect
        run_for("1m");
        expect(!kubectl(patch).stdout.contains("no change"), "it drops the second entry of the creator");
        expect(kubectl(patch).stdout.contains("no change"), "but only once"); // may have no effect
    "#;
    Folder::new("same-scale").script(script).ends(0);
}

#[test]
fn a_patch_can_remove_a_manager() {
    let script = r#"
        cluster(#{ nodes: 1 });
        kubectl("create configmap a --from-literal=key=one");
        kubectl("label configmap a team=blue");
        let map = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {key: two}}";
        expect_eq(kubectl("apply --server-side -f -", map).code, 1, "the creator manages the key");
        kubectl(`patch configmap a --type=json -p '[{"op": "remove", "path": "/metadata/managedFields/0"}]'`);
        expect_eq(kubectl("apply --server-side -f -", map).code, 0, "nobody does");
    "#;
    Folder::new("removed-manager").script(script).ends(0);
}
