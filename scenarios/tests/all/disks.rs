//! Which nodes reach a new volume, and the nodes that manifests get.

use serde_json::{Value, json};

use crate::folder::Folder;

fn make_class(driver: &str, parameters: Value, mode: &str) -> Value {
    json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "disks"},
        "provisioner": driver, "parameters": parameters, "volumeBindingMode": mode})
}

fn make_workload(kind: &str, replicas: u64, pod: Value) -> Value {
    json!({"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "db"}, "spec": {
        "replicas": replicas, "selector": {"matchLabels": {"app": "db"}},
        "template": {"metadata": {"labels": {"app": "db"}}, "spec": pod}}})
}

fn make_claim() -> Value {
    json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": {
        "storageClassName": "disks", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}})
}

fn make_pod() -> Value {
    json!({"containers": [{"name": "db", "image": "nginx:1.27", "volumeMounts": [{"name": "data", "mountPath": "/data"}]}]})
}

fn make_set(replicas: u64) -> Value {
    let mut set = make_workload("StatefulSet", replicas, make_pod());
    set["spec"]["volumeClaimTemplates"] = json!([make_claim()]);
    set
}

fn write(folder: &Folder, name: &str, objects: &[Value]) {
    folder.write(name, &json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string());
}

/// The places of the volumes of three pods, on three nodes in three zones.
fn list_places(class: Value, project: &str) -> Vec<String> {
    let folder = Folder::outside_of_repositories();
    folder.write("wavetank.toml", project);
    write(&folder, "all.json", &[class, make_set(3)]);
    let steps = r#"cluster(#{ from: "all.json", derive: true, pools: [#{ name: "n", count: 3 }] });
        kubectl("get pv -o jsonpath='{range .items[*]}place {.spec.nodeAffinity..values};{end}'");"#;
    let output = folder.script(steps).ends(0).stdout;
    let places = output.lines().rfind(|line| line.contains("place ")).unwrap().split("place ").skip(1);
    let mut places = Vec::from_iter(places.map(|place| place.replace(['[', ']', '"', ';'], "").trim().to_owned()));
    places.sort();
    places
}

#[test]
fn each_driver_ties_its_volumes_as_the_real_one_does() {
    let late =
        |driver: &str, parameters: Value| list_places(make_class(driver, parameters, "WaitForFirstConsumer"), "");
    assert_eq!(late("ebs.csi.aws.com", json!({})), ["a", "b", "c"]);
    assert_eq!(late("pd.csi.storage.gke.io", json!({"replication-type": "regional-pd"})), ["a,b", "b,c", "c,a"]);
    assert_eq!(late("disk.csi.azure.com", json!({"skuName": "Premium_ZRS"})), ["", "", ""]);
    assert_eq!(late("efs.csi.aws.com", json!({})), ["", "", ""]);
    assert_eq!(late("topolvm.io", json!({})), ["n-1", "n-2", "n-3"]);
    assert_eq!(late("csi.example.com", json!({})), ["", "", ""]);

    let own = "[cluster.storage.drivers]\n\"csi.example.com\" = \"zone\"\n";
    assert_eq!(list_places(make_class("csi.example.com", json!({}), "Immediate"), own), ["a", "b", "c"]);
}

#[test]
fn derived_nodes_let_a_pod_with_a_zonal_disk_move_and_given_ones_may_not() {
    let folder = Folder::outside_of_repositories();
    write(&folder, "all.json", &[make_class("ebs.csi.aws.com", json!({}), "WaitForFirstConsumer"), make_set(1)]);
    let derived = folder.run("check all.json --only drain --no-remedies").says("6 nodes");
    assert!(
        !derived.stdout.contains("volume-ties-pod") && !derived.stdout.contains("follow its pod"),
        "{}",
        derived.stdout
    );
    folder.run("check all.json --only drain --no-remedies --nodes 3").says("volume-ties-pod");

    write(&folder, "all.json", &[make_set(1)]);
    folder.run("check all.json --only drain --no-remedies").says("a volume of storageclass/disks can follow its pod");
}

#[test]
fn no_remedy_spreads_pods_that_share_a_disk() {
    let folder = Folder::outside_of_repositories();
    let mut pod = make_pod();
    pod["volumes"] = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]);
    let class = make_class("topolvm.io", json!({}), "WaitForFirstConsumer");
    write(&folder, "all.json", &[class, make_claim(), make_workload("Deployment", 2, pod)]);
    let answer = folder.run("check all.json --only node --details").says("deployment/db has no available pod");
    assert!(!answer.stdout.contains("topologySpreadConstraints"), "{}", answer.stdout);
}

#[test]
fn an_answer_on_derived_nodes_says_how_many_and_how_much_room_it_needs() {
    let term = json!({"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "db"}}});
    let make = |image: &str| {
        let container = json!({"name": "db", "image": image, "resources": {"requests": {"cpu": 6, "memory": "512Mi"}}});
        let apart = json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}});
        [make_workload("Deployment", 2, json!({"containers": [container], "affinity": apart}))]
    };
    let folder = Folder::outside_of_repositories();
    write(&folder, "old.json", &make("nginx:1.27"));
    write(&folder, "new.json", &make("nginx:1.28"));

    let ask = |more: &str| folder.run(&format!("what-if --cluster old.json --seed 1 apply -f new.json {more}"));
    ask("")
        .says("the rollout of deployment/db needs 3 nodes")
        .says("the rollout of deployment/db needs room for one more pod of 6 CPUs and 0.5 GiB");
    assert!(!ask("--nodes 2").says("Blocked: ").stdout.contains("needs room"));
}
