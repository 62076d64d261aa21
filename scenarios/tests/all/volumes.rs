//! Attach limits, generic ephemeral volumes, and the deletion of claims, in scripts and in saved clusters.

use serde_json::{Value, json};

use crate::folder::{Folder, Outcome};

const DRIVER: &str = "ebs.csi.aws.com";

/// Functions of the scripts below.
const PRELUDE: &str = r#"
fn limited(count) { #{ volume_limits: #{ "ebs.csi.aws.com": count } } }
fn act(line) {
    expect(kubectl(line).code == 0, line);
    run_for("30s");
}
fn shows(line, part) { expect(kubectl(line).stdout.contains(part), `${line} shows ${part}`); } // may have no effect
fn has(number, what) {
    expect(kubectl(`get ${what} -o name`).stdout.split("/").len() == number + 1, `${number} of ${what}`); // may have no effect
}
fn running(number) { has(number, "pods --field-selector=status.phase=Running"); }
"#;

fn object(version: &str, kind: &str, name: &str, spec: Value) -> Value {
    json!({"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec})
}

fn claim_spec() -> Value {
    json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}})
}

fn claim(name: &str) -> Value {
    object("v1", "PersistentVolumeClaim", name, claim_spec())
}

/// The spec of a pod with this claim, or else with an ephemeral volume.
fn pod_spec(claim: Option<&str>) -> Value {
    let template = json!({"metadata": {"labels": {"use": "scratch"}}, "spec": claim_spec()});
    let volume = match claim {
        Some(name) => json!({"name": "data", "persistentVolumeClaim": {"claimName": name}}),
        None => json!({"name": "data", "ephemeral": {"volumeClaimTemplate": template}}),
    };
    let mounts = json!([{"name": "data", "mountPath": "/data"}]);
    json!({"containers": [{"name": "main", "image": "nginx:1.27", "volumeMounts": mounts}], "volumes": [volume]})
}

fn pod(claim: Option<&str>) -> Value {
    object("v1", "Pod", "one", pod_spec(claim))
}

fn workload(kind: &str, replicas: u32, claim: Option<&str>) -> Value {
    let template = json!({"metadata": {"labels": {"app": "web"}}, "spec": pod_spec(claim)});
    let spec = json!({"replicas": replicas, "selector": {"matchLabels": {"app": "web"}}, "template": template});
    object("apps/v1", kind, "web", spec)
}

/// A folder whose `all.json` has a default StorageClass and the objects.
fn folder(name: &str, provisioner: &str, objects: &[Value]) -> Folder {
    let class = json!({
        "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": provisioner,
        "metadata": {"name": "fast", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
        "volumeBindingMode": "WaitForFirstConsumer",
    });
    let items = [&[class], objects].concat();
    let folder = Folder::new(&format!("volumes-{name}"));
    folder.write("all.json", &json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string());
    folder
}

#[track_caller]
fn play(folder: &Folder, cluster: &str, script: &str) -> Outcome {
    folder.script(&format!("{PRELUDE}cluster(#{{ {cluster} }});\nact(\"apply -f all.json\");\n{script}")).ends(0)
}

/// Saves some kinds of a cluster whose two nodes are full of disks, as `dump.json`.
fn saved(name: &str, kinds: &str) -> Folder {
    let folder = folder(name, DRIVER, &[workload("Deployment", 4, None)]);
    let run = play(&folder, "nodes: [limited(2), limited(2)]", &format!("kubectl(`get {kinds} -o json`);"));
    let start = run.stdout.find("{\n").expect("a list");
    let end = run.stdout.rfind("}\n").expect("its end");
    folder.write("dump.json", &run.stdout[start..=end]);
    folder
}

#[test]
fn a_node_takes_no_more_volumes_than_its_limit_nor_does_one_like_it() {
    let script = r#"running(2);
        shows("events", "1 node(s) exceed max volume count");
        crash("kube-scheduler");
        restart("kube-scheduler");
        add_node(#{ like: "worker-1" });
        run_for("1m");
        running(4);
        add_node(#{});
        run_for("30s");
        running(7);"#;
    for provisioner in [DRIVER, "kubernetes.io/aws-ebs"] {
        play(&folder("limit", provisioner, &[workload("Deployment", 7, None)]), "nodes: [limited(2)]", script);
    }
}

#[test]
fn a_shared_volume_counts_once_and_those_of_other_drivers_do_not_count() {
    let sharing = folder("shared", DRIVER, &[claim("data"), workload("Deployment", 3, Some("data"))]);
    play(&sharing, "nodes: [limited(1)]", r#"running(3); has(1, "csinodes");"#);

    let other = folder("other", "disk.csi.azure.com", &[workload("Deployment", 3, None)]);
    play(&other, "nodes: [limited(1)]", "running(3);");
}

#[test]
fn an_applied_limit_holds_until_it_is_raised() {
    let csi_node = |count: u32| {
        let drivers = json!([{"name": DRIVER, "nodeID": "i-1", "allocatable": {"count": count}}]);
        object("storage.k8s.io/v1", "CSINode", "worker-1", json!({"drivers": drivers}))
    };
    let folder = folder("applied", DRIVER, &[csi_node(1), workload("Deployment", 3, None)]);
    folder.write("more.json", &csi_node(2).to_string());

    play(&folder, "nodes: 1", r#"running(1); act("apply -f more.json"); running(2);"#);
}

#[test]
fn a_wrong_limit_is_refused() {
    let folder = Folder::new("volumes-wrong");
    for (limit, message) in [("\"a/b\": 1", "must be named like"), ("a: -1", "must be a number of volumes")] {
        folder.script(&format!("cluster(#{{ nodes: [#{{ volume_limits: #{{ {limit} }} }}] }});")).prints_error(message);
    }
}

#[test]
fn preemption_frees_a_place_for_a_volume() {
    let mut urgent = pod(None);
    urgent["spec"]["priorityClassName"] = "system-cluster-critical".into();
    let folder = folder("preemption", DRIVER, &[workload("Deployment", 2, None)]);
    folder.write("urgent.json", &urgent.to_string());

    let script = r#"act("apply -f urgent.json");
        shows("get pod one", "Running");
        running(2);
        act("delete pod one");
        shows("get deployment web", "2/2");"#;
    play(&folder, "nodes: [limited(2)]", script);
}

#[test]
fn the_cluster_autoscaler_adds_and_keeps_nodes_for_volumes() {
    let script = r#"run_for("20m");
        running(5);
        has(3, "nodes");
        has(0, "events --field-selector=reason=ScaleDown");"#;
    let folder = folder("autoscaler", DRIVER, &[workload("Deployment", 5, None)]);
    play(&folder, "nodes: [limited(2)], autoscaler: #{ min: 1, max: 5 }", script);
}

#[test]
fn an_ephemeral_volume_comes_and_goes_with_its_pod() {
    for cascade in ["background", "foreground"] {
        let script = r#"shows("get pvc -l use=scratch", "one-data   Bound");
            shows("describe pvc one-data", "Used By:       one");
            shows("describe pod one", "EphemeralVolume");
            shows("get pvc one-data -o yaml", "kubernetes.io/pvc-protection");
            has(1, "volumeattachments");
            act("exec one -- touch /data/file");
            act("delete pod one --wait=false --cascade=CASCADE");
            has(0, "pods,pvc,pv,volumeattachments");"#;
        play(&folder("life", DRIVER, &[pod(None)]), "nodes: 1", &script.replace("CASCADE", cascade));
    }
}

#[test]
fn a_pod_that_comes_back_under_its_name_gets_an_empty_volume() {
    let script = r#"act("exec web-0 -- touch /data/file");
        act("delete pod web-0");
        act("exec web-0 -- test ! -e /data/file");
        has(1, "pv");"#;
    play(&folder("again", DRIVER, &[workload("StatefulSet", 1, None)]), "nodes: 1", script);
}

#[test]
fn a_pod_waits_until_a_claim_of_another_owner_is_gone() {
    let script = r#"let why = "PVC default/one-data was not created for pod default/one (pod is not owner)";
        shows("events", `ephemeral volume data: ${why}`);
        shows("get pod one -o json", why);
        act("delete pvc one-data");
        running(1);"#;
    play(&folder("foreign", DRIVER, &[claim("one-data"), pod(None)]), "nodes: 1", script);
}

#[test]
fn the_kubelet_does_not_mount_a_claim_of_another_owner() {
    let mut placed = pod(None);
    placed["spec"]["nodeName"] = "worker-1".into();
    let objects = [claim("one-data"), workload("Deployment", 1, Some("one-data")), placed];

    let script = r#"running(1);
        shows("get events --field-selector=reason=FailedMount", "pod is not owner");
        act("delete deployment web");
        has(0, "volumeattachments");"#;
    play(&folder("kubelet", DRIVER, &objects), "nodes: 1", script);
}

#[test]
fn a_claim_that_a_quota_refuses_is_created_later() {
    let folder = folder("quota", DRIVER, &[workload("Deployment", 1, None)]);
    let script = r#"act("create quota few --hard=persistentvolumeclaims=1");
        act("scale deployment web --replicas=2");
        shows("get events --field-selector=reason=FailedBinding", "exceeded quota: few");
        shows("get pods -o json", "waiting for ephemeral volume controller");
        act("delete quota few");
        running(2);"#;
    play(&folder, "nodes: 1", script);
}

#[test]
fn a_completed_pod_keeps_its_claim_and_a_claim_without_its_volume_is_lost() {
    let mut task = pod(Some("data"));
    task["spec"]["restartPolicy"] = "Never".into();
    task["spec"]["containers"][0]["command"] = json!(["true"]);

    let script = r#"shows("get pod one", "Completed");
        let volume = kubectl("get pvc data -o jsonpath={.spec.volumeName}").stdout;
        act(`delete pv ${volume} --wait=false`);
        act(`patch pv ${volume} -p '{"metadata":{"finalizers":null}}'`);
        shows("get pvc", "Lost");
        act("delete pvc data --wait=false");
        shows("get pvc", "Terminating");
        act("delete pod one");
        has(0, "pvc");"#;
    play(&folder("deletion", DRIVER, &[claim("data"), task]), "nodes: 1", script);
}

#[test]
fn saved_limits_block_a_drain_and_hold_for_new_nodes() {
    let folder = saved("saved", "all,nodes,pvc,pv,sc,csinodes");
    folder.run("what-if --cluster dump.json --seed 1 drain worker-1").says("no room (volumes)");

    let script = r#"cluster(#{ from: "dump.json" });
        add_node(#{ like: "worker-1" });
        act("scale deployment web --replicas=9");
        running(6);"#;
    folder.script(&format!("{PRELUDE}{script}")).ends(0);
}

#[test]
fn limits_that_were_not_saved_are_named() {
    saved("unsaved", "all,nodes,pvc,pv,sc")
        .run("what-if --cluster dump.json --seed 1 drain worker-1")
        .says("no volume attach limits");
}

#[test]
fn ephemeral_volumes_work_in_a_cluster_that_was_saved_without_its_storage() {
    let script = r#"cluster(#{ from: "dump.json" });
        act("delete pods --all");
        running(4);
        has(4, "pvc");
        has(0, "events --field-selector=reason=FailedBinding");"#;
    for kinds in ["all,nodes", "all,nodes,pv", "all,nodes,pvc", "all,nodes,sc"] {
        saved("partial", kinds).script(&format!("{PRELUDE}{script}")).ends(0);
    }
}
