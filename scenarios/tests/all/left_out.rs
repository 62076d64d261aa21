//! A run that relies on something that is left out says so, and one that only comes near it does not.

use crate::folder::Folder;

/// Runs a script with each of two texts in the place of `CHOICE`. Only the first makes the assumption.
#[track_caller]
fn assert_assumed_only_with(id: &str, script: &str, choices: [&str; 2]) {
    let folder = Folder::new(&format!("left-out-{id}"));
    let is_assumed = choices.map(|choice| {
        folder.write("run.rhai", &script.replace("CHOICE", choice));
        let summary = folder.run("run run.rhai --format transcript --json").ends(0).json();
        summary["notices"]["assumptions"].as_array().is_some_and(|all| all.iter().any(|one| one["id"] == id))
    });
    assert_eq!(is_assumed, [true, false]);
}

const CLAIM: &str = r#"
    apply(`{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast}, provisioner: CHOICE}`);
    apply(`{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
        spec: {storageClassName: fast, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}`);
    run_for("20s");
"#;

#[test]
fn a_provisioner_that_the_installer_does_not_bring() {
    let script = format!(r#"cluster(#{{ like: "minikube" }}); {CLAIM}"#);
    assert_assumed_only_with("provisioner", &script, ["ebs.csi.aws.com", "k8s.io/minikube-hostpath"]);
}

#[test]
fn a_wait_for_the_disk_of_an_unknown_driver() {
    let pods = r#"
        for node in ["worker-1", "worker-2"] {
            apply(`{apiVersion: v1, kind: Pod, metadata: {name: ${node}}, spec: {nodeName: ${node},
                volumes: [{name: data, persistentVolumeClaim: {claimName: data}}],
                containers: [{name: app, image: nginx, volumeMounts: [{name: data, mountPath: /data}]}]}}`);
            run_for("10s");
        }
    "#;
    let script = format!("cluster(#{{ nodes: 2 }}); {CLAIM} {pods}");
    assert_assumed_only_with("disk-driver", &script, ["csi.example.com", "ebs.csi.aws.com"]);
}

#[test]
fn a_registry_that_fails_during_a_pull() {
    let script = r#"
        cluster(#{ nodes: 1 });
        registry_slow("100 kB/s");
        kubectl("run web --image=nginx:1.27");
        run_for("5s");
        registry_down("CHOICE"); // may have no effect
        run_for("1s");
    "#;
    assert_assumed_only_with("running-pull", script, ["docker.io", "ghcr.io"]);
}

#[test]
fn a_zone_that_a_node_gets_later() {
    let script = r#"
        cluster(#{ nodes: 2 });
        kubectl("label node worker-1 topology.kubernetes.io/CHOICE=east --overwrite");
        apply(`{apiVersion: v1, kind: Service, metadata: {name: web},
            spec: {selector: {app: web}, ports: [{port: 80}], trafficDistribution: PreferSameZone}}`);
        run_for("2s");
    "#;
    assert_assumed_only_with("late-zone", script, ["zone", "region"]);
}

#[test]
fn a_node_that_is_cut_off_has_no_metrics() {
    let script = r#"
        cluster(#{ nodes: 1, metrics_server: true });
        kubectl("run web --image=nginx:1.27");
        run_for("1m");
        expect(kubectl("top pod web").code == 0, "the pod is measured");
        partition("worker-1", "kube-apiserver");
        run_for("20s");
        expect(kubectl("top pod web").code != 0, "the pod is not measured");
    "#;
    Folder::new("left-out-scrape").script(script).ends(0).says("2 held");
}

#[test]
fn a_tls_secret_needs_pem() {
    let folder = Folder::new("left-out-tls");
    folder.write("text", "no certificate");
    let script = r#"cluster(#{ nodes: 1 }); kubectl("create secret tls web --cert=text --key=text");"#;
    folder.script(script).says("tls: failed to find any PEM data in certificate input");
}
