//! Claims that grow: the resizer, the kubelet's last step, restarts of both, and saved clusters.

use serde_json::{Value, json};

use crate::folder::{Folder, Outcome};

const DISK: &str = "ebs.csi.aws.com";

/// Functions of the scripts below, about the claim `data-db-0`.
const PRELUDE: &str = r#"
fn act(line) { expect(kubectl(line).code == 0, line); } // may have no effect
fn request(size) { kubectl(`patch pvc data-db-0 -p '{"spec":{"resources":{"requests":{"storage":"${size}"}}}}'`) }
fn grow(size) { expect(request(size).code == 0, `the claim may request ${size}`); }
fn shows(line, part) { expect(kubectl(line).stdout.contains(part), `${line} shows ${part}`); } // may have no effect
fn field(what, path) { kubectl(`get ${what} -o 'jsonpath={${path}}'`).stdout }
fn has_state(volume, claim, step, conditions) {
    let found = [field("pv", ".items[0].spec.capacity.storage")];
    for path in ["capacity.storage", "allocatedResourceStatuses.storage", "conditions[*].type"] {
        found.push(field("pvc data-db-0", `.status.${path}`));
    }
    expect(found == [volume, claim, step, conditions], `the state is as expected: ${found}`);
}
fn waits_for_node(volume, claim) { has_state(volume, claim, "NodeResizePending", "Resizing FileSystemResizePending"); }
fn has_size(size) { has_state(size, size, "", ""); }
fn scale(replicas) {
    act(`scale statefulset db --replicas=${replicas}`);
    run_for("20s");
}
"#;

/// A folder whose `all.json` has a class that allows expansion, and a StatefulSet with a claim of 2Gi.
fn folder(provisioner: &str, mode: &str) -> Folder {
    let class = json!({
        "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "fast"},
        "provisioner": provisioner, "allowVolumeExpansion": true, "volumeBindingMode": "WaitForFirstConsumer",
    });
    let claim =
        json!({"storageClassName": "fast", "accessModes": [mode], "resources": {"requests": {"storage": "2Gi"}}});
    let container = json!({"name": "db", "image": "nginx:1.27", "volumeMounts": [{"name": "data", "mountPath": "/d"}]});
    let labels: Value = json!({"app": "db"});
    let set = json!({
        "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"},
        "spec": {
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim}],
        },
    });
    let folder = Folder::outside_of_repositories();
    folder.write("all.json", &json!({"apiVersion": "v1", "kind": "List", "items": [class, set]}).to_string());
    folder
}

/// Plays a script when the pod `db-0` has been running for a few seconds, so that its next periodic sync is far away.
#[track_caller]
fn play(folder: &Folder, script: &str) -> Outcome {
    let start = r#"cluster(#{ nodes: 1 }); act("apply -f all.json"); run_for("20s"); has_size("2Gi");"#;
    folder.script(&format!("{PRELUDE}{start}\n{script}")).ends(0)
}

#[track_caller]
fn play_with_disk(script: &str) -> Outcome {
    play(&folder(DISK, "ReadWriteOnce"), script)
}

#[test]
fn the_claim_of_a_running_pod_grows_in_three_steps() {
    play_with_disk(
        r#"grow("5Gi");
        run_for("500ms");
        has_state("2Gi", "2Gi", "ControllerResizeInProgress", "Resizing");
        run_for("5s");
        waits_for_node("5Gi", "2Gi");
        run_for("90s");
        has_size("5Gi");
        shows("get pvc data-db-0 -o yaml", "allocatedResources:\n    storage: 5Gi");
        for reason in ["ExternalExpanding", "Resizing", "FileSystemResizeRequired", "FileSystemResizeSuccessful"] {
            shows("describe pvc data-db-0", ` ${reason} `);
        }
        shows("describe pod db-0", "MountVolume.NodeExpandVolume succeeded for volume");
        expect(get("pod", "db-0").status.containerStatuses[0].restartCount == 0, "the pod has run all along");"#,
    );
}

#[test]
fn a_change_of_the_pod_brings_the_last_step_forward() {
    play_with_disk(r#"grow("5Gi"); run_for("5s"); act("annotate pod db-0 a=b"); run_for("5s"); has_size("5Gi");"#);
}

#[test]
fn an_unused_claim_waits_for_a_pod_and_a_further_request_for_the_first() {
    play_with_disk(
        r#"scale(0);
        grow("5Gi");
        run_for("10m");
        grow("8Gi");
        run_for("1m");
        waits_for_node("5Gi", "2Gi");
        scale(1);
        waits_for_node("8Gi", "5Gi");
        run_for("90s");
        has_size("8Gi");"#,
    );
}

#[test]
fn an_expansion_survives_restarts() {
    play_with_disk(
        r#"grow("3Gi");
        run_for("500ms");
        crash("kube-controller-manager");
        restart("kube-controller-manager");
        run_for("3m");
        has_size("3Gi");

        crash("kubelet/worker-1");
        grow("4Gi");
        run_for("2m");
        waits_for_node("4Gi", "3Gi");
        restart("kubelet/worker-1");
        run_for("20s");
        has_size("4Gi");

        grow("5Gi");
        run_for("2m");
        has_size("5Gi");"#,
    );
}

#[test]
fn a_shared_file_system_grows_without_a_kubelet() {
    let script = r#"scale(0);
        for size in ["5Gi", "6Gi"] { grow(size); run_for("5s"); has_size(size); }
        shows("describe pvc data-db-0", "VolumeResizeSuccessful");
        shows("describe pvc data-db-0", "node-expansion-not-required: true");"#;
    play(&folder("file.csi.azure.com", "ReadWriteMany"), script);
}

#[test]
fn a_volume_without_a_resizer_keeps_its_size() {
    let script = r#"grow("5Gi");
        run_for("10m");
        has_size("2Gi");
        shows("describe pvc data-db-0", "waiting for an external controller to expand this PVC");"#;
    for provisioner in ["rancher.io/local-path", "efs.csi.aws.com"] {
        play(&folder(provisioner, "ReadWriteOnce"), script);
    }
}

#[test]
fn the_class_and_the_quota_limit_a_request() {
    play_with_disk(
        r#"act("create quota disks --hard=requests.storage=6Gi");
        run_for("5s");
        expect(request("7Gi").stderr.contains("exceeded quota"), "the quota refuses");
        expect(request("1Gi").stderr.contains("less than status.capacity"), "a claim cannot shrink");
        grow("6Gi");
        run_for("2m");
        has_size("6Gi");
        shows("get quota", "6Gi/6Gi");
        act("delete quota disks");
        act(`patch sc fast -p '{"allowVolumeExpansion":false}'`);
        expect(request("7Gi").stderr.contains("must support resize"), "the class refuses");"#,
    );
}

#[test]
fn a_saved_cluster_finishes_its_expansion_and_begins_another() {
    let folder = folder(DISK, "ReadWriteOnce");
    let run = play(&folder, r#"grow("5Gi"); run_for("5s"); kubectl("get all,nodes,pvc,pv,sc -o json");"#);
    let start = run.stdout.find("{\n").expect("a list");
    let end = run.stdout.rfind("}\n").expect("its end");
    assert!(run.stdout[start..].contains("NodeResizePending"));
    folder.write("dump.json", &run.stdout[start..=end]);

    let script = r#"cluster(#{ from: "dump.json" });
        run_for("2m");
        has_size("5Gi");
        grow("6Gi");
        run_for("2m");
        has_size("6Gi");"#;
    folder.script(&format!("{PRELUDE}{script}")).ends(0);
}
