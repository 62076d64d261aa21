//! The life of a container: its status between runs, back-offs, a new kubelet, and its records in the trace.

use serde_json::{Value, json};

use crate::folder::Folder;

/// Functions of the scripts below.
const PRELUDE: &str = r#"
fn field(path) { kubectl(`get pod app -o jsonpath='{.status.${path}}'`).stdout }
fn shows(path, value) { expect(field(path) == value, `${path} is ${value}`) } // may have no effect
fn new_kubelet() { crash("kubelet/worker-1"); run_for("2s"); restart("kubelet/worker-1"); run_for("20s"); }
cluster(#{ nodes: 1, kubelet: #{ max_container_restart_period: "90s" } });
kubectl("label node worker-1 tier=gold");
expect(kubectl("apply -f pod.json").code == 0, "the pod is valid");
"#;

struct Run {
    transcript: String,
    records: Vec<Value>,
}

impl Run {
    #[track_caller]
    fn of(name: &str, spec: Value, script: &str) -> Run {
        let folder = Folder::new(&format!("life-{name}"));
        let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "app"}, "spec": spec});
        folder.write("pod.json", &pod.to_string());
        folder.write("life.rhai", &format!("{PRELUDE}{script}"));

        let transcript = folder.run("run life.rhai --out out").ends(0).stdout;
        let records = folder.read("out/trace.jsonl").lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        Run { transcript, records }
    }

    /// The changes of the column STATUS.
    fn statuses(&self) -> String {
        let rows = self.transcript.lines().filter_map(|line| line.split_once(" app  "));
        let mut statuses: Vec<&str> = rows.filter_map(|(_, row)| row.split_whitespace().nth(1)).collect();
        statuses.dedup();
        statuses.join(" ")
    }

    fn steps(&self, step: &str) -> Vec<String> {
        self.records.iter().filter(|record| record["step"] == step).map(words).collect()
    }

    /// The records of containers that lead to the first with this step.
    fn chain_to(&self, step: &str) -> String {
        let last = self.records.iter().find(|record| record["step"] == step);
        let chain = std::iter::successors(last, |effect| self.records.iter().find(|it| it["id"] == effect["cause"]));
        let mut steps: Vec<String> = chain.filter(|record| record["what"] == "container").map(words).collect();
        steps.reverse();
        steps.join(", ")
    }
}

fn words(record: &Value) -> String {
    let texts = ["step", "detail"].map(|field| record[field].as_str().map(str::to_owned));
    let code = record["code"].as_i64().map(|code| code.to_string());
    let period = record["period"].as_u64().map(|period| format!("{}s", period / 1_000_000_000));
    texts.into_iter().chain([code, period]).flatten().collect::<Vec<_>>().join(" ")
}

fn shell(name: &str, script: &str) -> Value {
    json!({"name": name, "image": "busybox:1.36", "command": ["sh", "-c", script]})
}

#[test]
fn a_watch_shows_each_exit_before_the_back_off() {
    for (script, reason) in [("exit 255", "Error"), ("true", "Completed"), ("tail /dev/zero", "OOMKilled")] {
        let mut main = shell("main", &format!("sleep 5; {script}"));
        main["resources"] = json!({"limits": {"memory": "8Mi"}});
        let run = Run::of("watch", json!({"containers": [main]}), r#"kubectl_for("40s", "get pod app -w");"#);
        let expected = format!("Running {reason} Running {reason} CrashLoopBackOff Running");
        assert!(run.statuses().contains(&expected), "{}", run.transcript);
    }
}

#[test]
fn back_offs_double_up_to_the_maximum_and_a_pod_that_is_deleted_in_one_has_failed() {
    let script = r#"
        run_for("4m");
        kubectl(`patch pod app -p '{"metadata": {"finalizers": ["example.com/keep"]}}'`);
        kubectl("delete pod app --wait=false");
        run_for("5s");
        shows("phase", "Failed");
        shows("containerStatuses[0].state.terminated.exitCode", "3");"#;
    let run = Run::of("double", json!({"containers": [shell("main", "exit 3")]}), script);
    assert_eq!(run.steps("back-off"), [10, 20, 40, 80, 90].map(|seconds| format!("back-off {seconds}s")));
    assert_eq!(run.chain_to("back-off"), "exited Error 3, restarting, exited Error 3, back-off 10s");
}

#[test]
fn another_image_or_size_begins_the_back_off_anew() {
    let mut crashing = shell("crashing", "exit 1");
    crashing["resources"] = json!({"requests": {"cpu": "100m"}});
    let regular = json!({"containers": [crashing]});
    let init = json!({"initContainers": [crashing], "containers": [shell("main", "sleep 1d")]});
    let image = "set image pod/app crashing=busybox:1.37";
    let size = json!({"spec": {"containers": [{"name": "crashing", "resources": {"requests": {"cpu": "200m"}}}]}});
    let resize = format!("patch pod app --subresource resize -p '{size}'");

    for (spec, change) in [(&regular, image), (&init, image), (&regular, resize.as_str())] {
        let run = Run::of("anew", spec.clone(), &format!(r#"run_for("2m"); kubectl(`{change}`); run_for("8s");"#));
        assert_eq!(run.steps("back-off")[3..], ["back-off 80s", "back-off 10s"], "{change}");
    }
}

#[test]
fn causes_lead_from_a_probe_over_hook_and_signals_to_the_restart() {
    for (seconds, hook) in
        [(3, "hook-succeeded preStop, signalled SIGTERM 7s"), (60, "hook-abandoned preStop, signalled SIGTERM 2s")]
    {
        let mut main = shell("main", "sleep 1d");
        main["livenessProbe"] = json!({"exec": {"command": ["false"]}, "periodSeconds": 2});
        main["lifecycle"] = json!({"preStop": {"exec": {"command": ["sleep", seconds.to_string()]}}});
        let spec = json!({"containers": [main], "terminationGracePeriodSeconds": 10});
        let run = Run::of("causes", spec, r#"kubectl_for("30s", "get pod app -w");"#);

        let expected = format!(
            "probe-failed Liveness, stopping Container main failed liveness probe, will be restarted 10s, \
             hook-started preStop, {hook}, signalled SIGKILL, exited Error 137, restarting"
        );
        assert_eq!(run.chain_to("restarting"), expected);
        assert!(run.statuses().ends_with("ContainerCreating Running"), "{}", run.transcript);
    }
}

#[test]
fn a_start_that_fails_shows_why() {
    let missing = json!({"name": "main", "image": "busybox:1.36", "command": ["/bin/bash"]});
    let hooked =
        json!({"name": "main", "image": "nginx:1.27", "lifecycle": {"postStart": {"exec": {"command": ["false"]}}}});
    for (main, reason) in [(missing, "RunContainerError"), (hooked, "PostStartHookError")] {
        let run = Run::of("start", json!({"containers": [main]}), r#"kubectl_for("20s", "get pod app -w");"#);
        assert!(run.statuses().contains(&format!("{reason} CrashLoopBackOff")), "{}", run.transcript);
    }
}

#[test]
fn a_rule_restarts_all_containers_also_if_the_kubelet_ends_meanwhile() {
    let mut watcher = shell("watcher", "test -f /state/seen && sleep 1d; touch /state/seen; sleep 5; exit 75");
    watcher["volumeMounts"] = json!([{"name": "state", "mountPath": "/state"}]);
    watcher["restartPolicy"] = "Never".into();
    watcher["restartPolicyRules"] =
        json!([{"action": "RestartAllContainers", "exitCodes": {"operator": "In", "values": [75]}}]);
    let mut worker = shell("worker", "sleep 1d");
    worker["lifecycle"] = json!({"preStop": {"sleep": {"seconds": 20}}});
    let spec = json!({
        "restartPolicy": "Never", "volumes": [{"name": "state", "emptyDir": {}}],
        "initContainers": [shell("prepare", "sleep 1")], "containers": [watcher, worker],
    });

    for meanwhile in [r#"run_for("10s")"#, "new_kubelet()"] {
        let script = format!(
            r#"expect(kubectl("wait pod/app --for=condition=AllContainersRestarting").code == 0, "the restart shows");
            let address = field("podIP");
            {meanwhile};
            shows("podIP", address);
            shows("containerStatuses[*].restartCount", "1 1");
            shows("containerStatuses[*].ready", "true true");
            shows("initContainerStatuses[0].lastState.terminated.reason", "RestartingAllContainers");"#
        );
        let run = Run::of("all", spec.clone(), &script);
        assert_eq!(run.steps("restarting"), ["restarting RestartAllContainers"; 3]);
        assert!(run.steps("hook-started").is_empty());
    }
}

#[test]
fn a_new_kubelet_stops_a_pod_only_if_it_no_longer_fits() {
    let script = r#"
        wait("pod/app", "Ready");
        new_kubelet();
        kubectl("label node worker-1 tier-");
        run_for("20s");
        shows("phase", "Running");
        new_kubelet();
        shows("reason", "NodeAffinity");
        expect(!pods()[0].ready, "it is not ready");"#;
    let run =
        Run::of("admit", json!({"containers": [shell("main", "sleep 1d")], "nodeSelector": {"tier": "gold"}}), script);
    assert_eq!(run.steps("exited"), ["exited Error 137"]);
}

#[test]
fn a_new_kubelet_keeps_the_containers_of_a_pod_that_is_half_started() {
    let mut first = shell("first", "sleep 1d");
    first["lifecycle"] = json!({"postStart": {"sleep": {"seconds": 30}}});
    let script = r#"run_for("10s"); new_kubelet(); shows("containerStatuses[*].ready", "true true");"#;
    let run = Run::of("half", json!({"containers": [first, shell("second", "sleep 1d")]}), script);
    assert_eq!(run.steps("container-started"), ["container-started first", "container-started second"]);
    assert_eq!(run.steps("hook-abandoned"), ["hook-abandoned postStart"]);
}

#[test]
fn a_pod_that_is_admitted_by_a_later_label_is_evicted_for_its_memory() {
    let script = r#"
        let selector = `{"spec": {"nodeSelector": {"tier": "gold"}}}`;
        kubectl(`run big --image=nginx:1.27 --annotations=wavetank.dev/memory=8150Mi --overrides='${selector}'`);
        run_for("1m");"#;
    let run = Run::of("evict", json!({"containers": [shell("main", "sleep 1d")]}), script);
    assert!(run.records.iter().any(|record| record["reason"] == "Evicted" && record["object"] == "Pod/default/big"));
}

#[test]
fn a_lease_is_deleted_with_its_node_and_returns_with_it() {
    let script = r#"
        fn owner() { kubectl("get lease -n kube-node-lease -o jsonpath='{..ownerReferences[0].uid}'").stdout }
        crash("kube-controller-manager");
        kubectl("delete node worker-1");
        restart("kube-controller-manager");
        run_for("1m");
        expect(kubectl("get lease -n kube-node-lease worker-1").code == 1, "the lease is gone");
        new_kubelet();
        expect(owner() == kubectl("get node worker-1 -o jsonpath='{.metadata.uid}'").stdout, "the new node owns it");"#;
    let run = Run::of("lease", json!({"containers": [shell("main", "sleep 1d")]}), script);
    let writes = run.records.iter().filter(|record| record["object"] == "Lease/kube-node-lease/worker-1");
    assert_eq!(writes.filter(|record| record["change"] == "created").count(), 1);
}

#[test]
fn a_probe_that_is_redirected_to_another_host_succeeds_with_a_warning() {
    let probe = json!({"httpGet": {"port": 8080, "path": "/redirect?loc=http%3A%2F%2Fexample.com%2F"}});
    let image = "registry.k8s.io/e2e-test-images/agnhost:2.53";
    let main = json!({"name": "main", "image": image, "args": ["liveness"], "readinessProbe": probe});
    let run = Run::of("redirect", json!({"containers": [main]}), r#"wait("pod/app", "Ready");"#);
    assert_eq!(run.steps("probe-succeeded"), ["probe-succeeded Readiness"]);
    assert!(run.records.iter().any(|record| record["reason"] == "ProbeWarning"));
}

#[test]
fn the_status_keeps_the_old_image_until_the_new_one_runs() {
    let script = r#"
        run_for("20s");
        kubectl("set image pod/app main=nginx:does-not-exist");
        run_for("20s");
        shows("containerStatuses[0].image", "docker.io/library/nginx:1.27");
        kubectl("set image pod/app main=nginx:1.26");
        run_for("20s");
        shows("containerStatuses[0].image", "docker.io/library/nginx:1.26");"#;
    Run::of("image", json!({"containers": [{"name": "main", "image": "nginx:1.27"}]}), script);
}

#[test]
fn a_failed_hook_and_the_restart_by_a_new_kubelet_have_causes() {
    let main =
        json!({"name": "main", "image": "nginx:1.27", "lifecycle": {"postStart": {"exec": {"command": ["false"]}}}});
    let run = Run::of("hook-causes", json!({"containers": [main]}), r#"run_for("2m"); new_kubelet();"#);

    assert_eq!(run.chain_to("hook-failed"), "hook-started postStart, hook-failed postStart");
    assert_eq!(run.records.iter().find(|it| it["what"] == "container" && it["cause"] == 0), None);
}
