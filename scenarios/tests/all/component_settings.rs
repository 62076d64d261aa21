//! The flags of components, from each place that can set them.

use serde_json::{Value, json};

use crate::folder::Folder;

const EDITS: &str = r#"
cluster(#{ like: "kubeadm", nodes: 2, outcomes_only: true });
let manifest = "/etc/kubernetes/manifests/kube-controller-manager.yaml";
shell(`sed -i 's/--leader-elect=true/--node-monitor-grace-period=20s/' ${manifest}`);
shell("ssh worker-1 'echo nodeLeaseDurationSeconds: 400 >> /var/lib/kubelet/config.yaml; systemctl restart kubelet'");
run_for("65s");
expect(kubectl("get node worker-1").stdout.contains("NotReady"), "the edited kubelet renews too rarely");
expect(!kubectl("get node worker-2").stdout.contains("NotReady"), "the other kubelet is as before");

shell(`sed -i 's/--node-monitor-grace-period/--leader-elect-renew-deadline/' ${manifest}`);
run_for("30s");
let log = kubectl("logs -n kube-system -l component=kube-controller-manager").stdout;
expect(log.contains("must be longer than"), "refused");
"#;

const LOSS: &str = r#"
cluster(#{ nodes: 2, outcomes_only: setting("short", false), settings: #{
    "kube-controller-manager": #{ "node-monitor-grace-period": "2m" },
} });
kubectl("create deployment web --image=nginx:1.27 --replicas=2");
run_for("5m");
crash("node/worker-1");
run_for(setting("until", "135s"));
expect_eq(pods().len(), 2, "nothing is evicted yet");
run_for("30s");
expect_eq(pods().len(), 3, "the lost pod has a replacement");
"#;

const LIMITS: &str = r#"
cluster(#{ nodes: 1, etcd: #{ fsync: #{ median: "2ms", p99: "9ms" } }, settings: #{
    "kube-apiserver": #{ "service-node-port-range": "80-81" },
    kubelet: #{ maxPods: 2 },
} });
kubectl("create service nodeport a --tcp=80 --node-port=30000");
kubectl("create service nodeport a --tcp=80 --node-port=80");
kubectl("create service nodeport b --tcp=80");
kubectl("create service nodeport c --tcp=80");
kubectl("create deployment web --image=nginx:1.27 --replicas=3");
run_for("20s");
kubectl("get deployments,services");
"#;

const SAVED: &str = r#"
cluster(#{ from: "dump.json", "kubelet.max-pods": 7, "kube-apiserver.default-unreachable-toleration-seconds": 30 });
kubectl("get lease -n kube-system kube-controller-manager -o jsonpath={.spec.leaseDurationSeconds}");
kubectl("get node a -o jsonpath={.status.allocatable.pods}");
etcdctl("member add b --learner --peer-urls=https://b:2380");
"#;

const PROJECT: &str = "[cluster.settings]
kube-apiserver.default-unreachable-toleration-seconds = 30
kube-controller-manager.node-monitor-grace-period = \"1h\"
";

#[test]
fn the_reference_is_up_to_date() {
    assert!(
        include_str!("../../../docs/reference/settings.md") == simulation::settings::markdown(),
        "run tests/update.sh"
    );
}

#[test]
fn an_edited_file_changes_only_its_process() {
    Folder::new("settings-edits").script(EDITS).ends(0);
}

#[test]
fn the_command_line_wins_over_a_script_and_a_script_over_the_project() {
    let folder = Folder::new("settings-places");
    folder.write("wavetank.toml", PROJECT);
    folder.write("loss.rhai", LOSS);
    for flags in ["short=false", "short=true", "until=35s --set kube-controller-manager.node-monitor-grace-period=20s"]
    {
        folder.run(&format!("run loss.rhai --format transcript --set {flags}")).ends(0);
    }
}

#[test]
fn errors_have_a_place_and_a_hint() {
    let folder = Folder::new("settings-errors");
    folder.write("a.rhai", "cluster();");
    let mut errors = String::new();
    for setting in [
        "etcd.election-timout=2s",
        "etcd.election-timeout=200",
        "kube-apiserver.watch-cache=false",
        "kube-controller-manager.concurrent-job-syncs=0",
        "kube-sheduler.kube-api-qps=5",
        "kubelet.allowedUnsafeSysctls=vm.swappiness",
        "kubelet.syncFrequency=5",
        "node-monitor-grace-period=5m",
    ] {
        errors += &folder.run(&format!("run a.rhai --set {setting}")).ends(2).stderr;
    }
    folder.write("chart/Chart.yaml", "{apiVersion: v2, name: shop, version: 1.0.0}");
    errors += &folder.run("check chart --set replicas=2,etcd.election-timeout=2s").ends(2).stderr;
    folder.write("wavetank.toml", &PROJECT.replace("grace-period", "grace"));
    errors += &folder.run("run a.rhai").ends(2).stderr;
    insta::assert_snapshot!("errors", errors);
}

#[test]
fn ranges_and_limits_take_effect() {
    let folder = Folder::new("settings-limits");
    folder.write("a.rhai", LIMITS);
    folder.run("run a.rhai --format transcript --out out").ends(0);
    insta::assert_snapshot!("limits", folder.read("out/transcript.txt"));
}

#[test]
fn the_project_sets_nested_fields_and_limits_the_pods_of_all_nodes() {
    let folder = Folder::new("settings-nested");
    let project = "[cluster.settings.kubelet]\ncrashLoopBackOff.maxContainerRestartPeriod = '1s'\nmaxPods = 15";
    folder.write("wavetank.toml", project);
    let script = r#"cluster(#{ nodes: 1, like: "kubeadm" });
        expect_eq(nodes().map(|node| node.status.capacity.pods), ["15", "15"]);
        kubectl("run broken --image=busybox:1.36 -- false");
        run_for("25s");
        expect(get("pod/broken").restarts > 3, "the back-off is short");"#;
    folder.script(script).ends(0);
}

#[test]
fn nodes_flap_if_the_grace_period_is_the_time_between_heartbeats() {
    let script = r#"cluster(#{ nodes: 3, "kube-controller-manager.node-monitor-grace-period": "10s" });
        expect(run_until(|| nodes().some(|node| !node.ready), "10m"), "a healthy node is marked");"#;
    Folder::new("settings-flap").script(script).ends(0);
}

fn saved_object(kind: &str, name: &str, key: &str, content: Value) -> Value {
    let mut meta = json!({"name": name, "uid": name, "creationTimestamp": "2026-01-01T00:00:00Z"});
    if kind != "Node" {
        meta["namespace"] = "kube-system".into();
    }
    json!({"apiVersion": "v1", "kind": kind, "metadata": meta, key: content})
}

fn static_pod(name: &str, command: Value, env: Value) -> Value {
    let container = json!({"name": "a", "image": "a", "command": command, "env": env});
    saved_object("Pod", name, "spec", json!({"nodeName": "a", "containers": [container]}))
}

#[test]
fn a_saved_flag_is_simulated_or_named() {
    let size = json!({"cpu": "2", "memory": "4Gi", "pods": "58"});
    let status = json!({"nodeInfo": {"kubeletVersion": "v1.30.4"}, "capacity": size, "allocatable": size});
    let line = "exec /bin/kube-controller-manager --leader-elect-lease-duration 1m --v=2 --kube-api-qps=2.5 --controllers=*,-job";
    let variables =
        json!([{"name": "ETCD_MAX_LEARNERS", "value": "0"}, {"name": "ETCD_UNSAFE_NO_FSYNC", "value": "true"}]);
    let proxy = "iptables: {masqueradeAll: true, masqueradeBit: 14, minSyncPeriod: 5s, syncPeriod: 0s}";
    let items = [
        saved_object("Node", "a", "status", status),
        saved_object("ConfigMap", "kube-proxy", "data", json!({"config.conf": proxy})),
        static_pod("kube-controller-manager-a", json!(["sh", "-c", line]), json!([])),
        static_pod("etcd-a", json!(["etcd"]), variables),
    ];

    let folder = Folder::new("settings-saved");
    folder.write("dump.json", &json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string());
    folder.write("a.rhai", SAVED);
    folder.run("run a.rhai --format transcript --out out").ends(0);
    insta::assert_snapshot!("saved", folder.read("out/transcript.txt"));
}
