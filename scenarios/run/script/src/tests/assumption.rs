//! Each assumption is reported by a script that relies on it, and not by the nearest script that does not.

use serde_json::{Value, json};

use super::{plain, report};
use crate::Run;

fn finished(cluster: &str, text: &str) -> Run {
    let run = plain(&format!("cluster(#{{ {cluster} }});\n{text}"));
    assert_eq!(report(&run), "", "{}", run.transcript.text());
    run
}

/// Checks the id and the object of each assumption, separated by commas.
#[track_caller]
fn assumes(cluster: &str, text: &str, expected: &str) {
    let run = finished(cluster, text);
    let all: Vec<String> =
        run.notices.assumptions.all().iter().map(|one| format!("{} {}", one.id, one.object)).collect();
    assert_eq!(all.join(", "), expected, "{}", run.transcript.text());
}

fn apply(object: &Value) -> String {
    format!("apply(`{object}`);\n")
}

/// The statements that start the pod `a` with this container.
fn pod(mut container: Value, annotations: &Value) -> String {
    container["name"] = "c".into();
    let metadata = json!({"name": "a", "labels": {"app": "a"}, "annotations": annotations});
    let spec = json!({"restartPolicy": "OnFailure", "containers": [container]});
    apply(&json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})) + "run_for(\"15s\");\n"
}

const ONE_NODE: &str = "nodes: 1";
/// A server on worker-1, and a client on worker-2.
const WEB: &str = r#"
kubectl(`run web --image=nginx:1.27 --port=80 --expose --overrides='{"spec":{"nodeName":"worker-1"}}'`);
kubectl(`run client --image=busybox:1.36 --overrides='{"spec":{"nodeName":"worker-2"}}' -- sleep 3600`);
run_for("15s");
"#;
const FETCH: &str = "kubectl(\"exec client -- wget -qO /dev/null -T 2 http://web\");\n";

#[test]
fn images_and_programs() {
    let script = |text: &str| json!(["sh", "-c", text]);
    let probe = |command: &str| json!({"exec": {"command": [command]}});
    let limited = |size: &str| {
        let command = json!(["mongod", "--cache", size]);
        json!({"image": "mongo", "command": command, "ports": [{"containerPort": 1}], "resources": {"limits": {"memory": "100Mi"}}})
    };
    for (container, expected) in [
        (json!({"image": "nginx:1.27-alpine"}), ""),
        (json!({"image": "nginx:1.27-alpin"}), "unknown-tag pod/a"),
        (json!({"image": "ngnix"}), "unknown-image pod/a"),
        (json!({"image": "shop:1", "args": ["serve"]}), "unknown-image pod/a"),
        (json!({"image": "python:3.12", "command": ["python", "-c", "raise SystemExit(4)"]}), "guessed-program pod/a"),
        (json!({"image": "python:3.12", "command": ["python", "-m", "http.server"]}), ""),
        (
            json!({"image": "debian", "command": script("while true; do /app/mirror; sleep 5; done")}),
            "guessed-program pod/a",
        ),
        (json!({"image": "debian", "command": script("while true; do date; sleep 5; done")}), ""),
        (json!({"image": "nginx", "readinessProbe": probe("/app/check")}), "guessed-check pod/a"),
        (json!({"image": "nginx", "readinessProbe": probe("true")}), ""),
        (json!({"image": "caddy", "livenessProbe": {"httpGet": {"port": 80}}}), "guessed-check pod/a"),
        (json!({"image": "redis:7", "securityContext": {"readOnlyRootFilesystem": true}}), "read-only-root pod/a"),
        (json!({"image": "nginx", "securityContext": {"readOnlyRootFilesystem": true}}), ""),
        (limited("200M"), "program-memory pod/a"),
        (limited("50M"), ""),
        (json!({"image": "busybox", "command": ["tail", "/dev/zero"]}), "budget pod/a"),
        (json!({"image": "busybox", "command": ["tail", "/dev/zero"], "resources": {"limits": {"memory": "8Mi"}}}), ""),
        (
            json!({"image": "vish/stress", "args": ["-cpus", "1"], "resources": {"limits": {"memory": "1Gi"}}}),
            "program-memory pod/a",
        ),
        (json!({"image": "vish/stress", "args": ["-cpus", "1"]}), ""),
        (json!({"image": "node:22", "args": ["app.js"]}), "guessed-program pod/a"),
    ] {
        assumes(ONE_NODE, &pod(container, &json!({})), expected);
    }
}

#[test]
fn a_command_in_a_language_that_is_not_run() {
    let python = pod(json!({"image": "python:3.12", "command": ["sleep", "1d"]}), &json!({}));
    assumes(ONE_NODE, &format!("{python}kubectl(\"exec a -- python --version\");"), "");
    assumes(ONE_NODE, &format!("{python}kubectl(\"exec a -- python -c pass\");"), "missing-program pod/a");
}

#[test]
fn what_a_user_has_described_is_not_assumed() {
    let own = || json!({"image": "shop:1"});
    assumes(ONE_NODE, &pod(own(), &json!({"wavetank.dev/run": "forever"})), "");
    assumes("nodes: 1, image_sizes: #{ shop: \"5M\" }", &pod(own(), &json!({})), "");
    assumes("nodes: 1, images: #{ shop: #{ like: \"nginx\" } }", &pod(own(), &json!({})), "");
    assumes(ONE_NODE, &("registry_lacks(\"shop:1\");".to_owned() + pod(own(), &json!({})).as_str()), "");
}

#[test]
fn many_pods_of_an_image_make_one_line_that_has_all_parts() {
    let run = finished(
        ONE_NODE,
        "kubectl(\"run a --image=shop:1\");\nrun_for(\"9s\");\nkubectl(\"create deployment b --image=shop:1 --replicas=4\");\nrun_for(\"9s\");",
    );
    let line = "the image shop:1 of pod/a is not known: it is assumed to exist, and its program to run until it is stopped; \
                to change that: `images` of `cluster`, the annotation `wavetank.dev/run`, or `registry_lacks`";
    assert_eq!(run.notices.lines(), [("assumed", line.to_owned())]);
    assert_eq!(run.transcript.text().matches(&format!("wavetank: {line}\n")).count(), 1);
}

#[test]
fn the_programs_of_an_installer_are_quiet_when_they_start_again() {
    let text =
        "add_node(\"more\");\nrun_for(\"90s\");\nkubectl(\"delete pods -A --all --wait=false\");\nrun_for(\"2m\");";
    assumes("like: \"kind\", nodes: 1, metrics_server: true", text, "");
    assumes("like: \"kubeadm\", nodes: 1", text, "");
}

#[test]
fn a_policy_that_is_not_enforced_is_named_only_if_it_would_stop_a_packet() {
    let from =
        |peer: Value, port: Value| json!({"podSelector": {}, "ingress": [{"from": [peer], "ports": [{"port": port}]}]});
    let client = || json!({"podSelector": {"matchLabels": {"run": "client"}}});
    let egress = |rules: Value| json!({"podSelector": {}, "policyTypes": ["Egress"], "egress": rules});
    let to_pods = || json!({"to": [{"podSelector": {}}]});
    for (spec, stops) in [
        (json!({"podSelector": {}}), true),
        (json!({"podSelector": {"matchLabels": {"run": "other"}}}), false),
        (from(client(), json!(80)), false),
        (from(client(), json!(81)), true),
        (
            from(json!({"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "default"}}}), json!(80)),
            false,
        ),
        (from(json!({"namespaceSelector": {"matchLabels": {"team": "a"}}}), json!(80)), true),
        (from(json!({"ipBlock": {"cidr": "10.0.0.0/8"}}), json!(80)), false),
        (from(json!({"ipBlock": {"cidr": "10.0.0.0/8", "except": ["10.244.0.0/16"]}}), json!(80)), true),
        (egress(json!([to_pods()])), true),
        (egress(json!([to_pods(), {"ports": [{"port": 53, "protocol": "UDP"}]}])), false),
    ] {
        let policy = json!({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "p"}, "spec": spec});
        let text = format!("{WEB}{}{FETCH}", apply(&policy));
        assumes("like: \"kubeadm\", nodes: 2", &text, if stops { "network-policy networkpolicy/p" } else { "" });
        let enforced = finished("nodes: 2", &text);
        assert_eq!(enforced.transcript.text().contains("wget: "), stops, "{}", enforced.transcript.text());
    }
}

#[test]
fn the_network_of_programs() {
    let watch = "get --raw /api/v1/nodes?watch=1";
    for (text, expected) in [
        (FETCH.to_owned(), ""),
        ("kubectl(\"exec client -- wget -T 2 http://example.org\");".to_owned(), "outside-host pod/client"),
        ("kubectl(\"exec client -- nslookup wbe.default\");".to_owned(), ""),
        (format!("kubectl(`{watch}`);"), "api-from-pod a command"),
        ("shell(\"tail /dev/zero\");".to_owned(), "budget the terminal"),
        ("shell(\"terraform apply\");".to_owned(), "missing-program the terminal"),
    ] {
        assumes("nodes: 2, kube_proxy: true", &format!("{WEB}{text}"), expected);
    }
}

#[test]
fn an_unknown_client_is_among_those_that_a_policy_allows() {
    let spec = json!({"podSelector": {}, "ingress": [{"from": [{"podSelector": {"matchLabels": {"run": "client"}}}]}]});
    let policy =
        json!({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "p"}, "spec": spec});
    for (from, expected) in [("worker-2", "unknown-client networkpolicy/p"), ("pod/client", "")] {
        let users = format!("let users = traffic(\"service/web\", #{{ from: \"{from}\" }}); run_for(\"3s\");");
        assumes(
            "nodes: 2",
            &format!("{WEB}{}{users} expect(users.lost == 0, \"all pass\");", apply(&policy)),
            expected,
        );
    }
}

#[test]
fn demand_and_usage() {
    let web = "kubectl(\"create deployment web --image=nginx\"); kubectl(\"expose deployment web --port=80\");";
    let limit = "kubectl(\"set resources deployment web --limits=cpu=200m,memory=100Mi\"); run_for(\"20s\");";
    let scaled =
        "kubectl(\"autoscale deployment web --max=3\"); run_for(\"9s\"); traffic(\"service/web\", #{ rps: 2 });";
    let known = scaled.replace("rps: 2", "rps: 2, cpu: \"1ms\"");
    let client = "kubectl(\"run client --image=busybox -- sh -c 'wget -q -O- web; sleep 99'\");";
    let probed = r#"kubectl("patch deployment web -p 'spec: {template: {spec: {containers: [{name: nginx, livenessProbe: {httpGet: {port: 80}}}]}}}'");"#;
    let demand = |amount: &str| format!("demand(\"deployment/web\", #{{ {amount} }}); run_for(\"1m\");");
    for (text, expected) in [
        (format!("{limit}{}", demand("cpu: \"300m\"")), ""),
        (format!("{limit}{} kubectl(\"top pods\");", demand("cpu: \"200m\", memory: \"90Mi\"")), ""),
        (
            format!("{limit}traffic(\"service/web\", #{{ rps: 2, service_time: \"30ms\" }}); run_for(\"3s\");"),
            "request-limit deployment/web",
        ),
        (format!("{limit}traffic(\"service/web\", #{{ rps: 2, service_time: \"10ms\" }}); run_for(\"3s\");"), ""),
        (format!("{limit}traffic(\"service/web\", #{{ rps: 2, cpu: \"30ms\" }}); run_for(\"3s\");"), ""),
        (format!("{scaled} run_for(\"5s\");"), "request-load horizontalpodautoscaler/web"),
        (format!("{scaled}{}", demand("cpu: \"10m\"")), ""),
        (format!("{known} run_for(\"5s\");"), ""),
        (format!("{known}{client} run_for(\"15s\");"), "request-load horizontalpodautoscaler/web"),
        (format!("{probed}{limit}{}", demand("cpu: \"300m\"")), "cpu-shortage deployment/web"),
        (format!("run_for(\"9s\");{}", demand("cpu: \"5\"")), "cpu-shortage node/worker-1"),
    ] {
        assumes("nodes: 1, metrics_server: true", &format!("{web}{text}"), expected);
    }
    let top = "kubectl(\"run a --image=nginx\"); run_for(\"1m\"); kubectl(\"top nodes\");";
    assumes("nodes: 1, metrics_server: true", top, "usage pod/a");
    let busy = r#"kubectl("create deployment b --image=busybox -- sh -c 'while true; do ls /; sleep 1; done'");
        kubectl("autoscale deployment b --max=3"); run_for("90s");"#;
    let run = finished("nodes: 1, metrics_server: true", busy);
    assert!(matches!(run.notices.assumptions.all(), [one] if one.id == "usage"), "{}", run.transcript.text());
}

#[test]
fn traffic() {
    let probed = |timeout: u32| {
        let probe = json!({"httpGet": {"port": 80}, "timeoutSeconds": timeout});
        pod(json!({"image": "nginx", "readinessProbe": probe}), &json!({}))
    };
    let flow = |kind: &str, options: &str| {
        format!(
            "kubectl(\"expose pod a --port=80 --type={kind}\"); run_for(\"5s\"); traffic(\"service/a\", #{{ {options} }}); run_for(\"9s\");"
        )
    };
    let crowd = "rps: 20, service_time: \"100ms\", concurrency: 1, queue: 30, timeout: \"20s\"";
    for (timeout, text, expected) in
        [(1, flow("ClusterIP", crowd), ""), (1, flow("LoadBalancer", "from: \"outside\""), "")]
    {
        assumes("nodes: 1, load_balancers: true", &(probed(timeout) + text.as_str()), expected);
    }
}

#[test]
fn the_control_plane() {
    let lists = |count: u32| {
        format!(
            "for i in 1..={count} {{ request(#{{ id: i, method: \"GET\", target: \"/api/v1/pods\" }}); }} run_for(\"1s\");"
        )
    };
    assumes(ONE_NODE, &lists(60), "");
    let storm = "load(#{ rate: 3000, size: \"1Ki\", objects: 2000, at_once: 2000 }); run_for(\"3s\");";
    assumes(ONE_NODE, storm, "api-server-size kube-apiserver");
    assumes("nodes: 1, api_server: #{ cpu: 4 }", storm, "");
    assumes(ONE_NODE, "clock_skew(\"kube-apiserver\", \"+8800h\");", "certificates kube-apiserver");
    assumes(ONE_NODE, "clock_skew(\"kube-apiserver\", \"+1h\");", "");
    for (skew, expected) in [
        ("-30s", ""),
        ("+8800h", ""),
        ("-1h", "certificates kube-apiserver"),
        ("+90000h", "certificates kube-apiserver"),
    ] {
        assumes("like: \"kubeadm\", nodes: 1", &format!("clock_skew(\"kube-apiserver\", \"{skew}\");"), expected);
    }
    assumes(ONE_NODE, "clock_skew(\"kube-apiserver\", \"-1h\");", "");
    assumes(ONE_NODE, "clock_skew(\"kube-apiserver\", \"-9000h\");", "certificates kube-apiserver");
    for (load, expected) in [
        ("rate: 5000", "load-rate load#1"),
        ("rate: 5000, at_once: 50, objects: 5", "load-rate load#1"),
        ("rate: 5000, at_once: 10", ""),
        ("rate: 200", ""),
    ] {
        assumes(ONE_NODE, &format!("load(#{{ {load} }}); run_for(\"2500ms\");"), expected);
    }
    let hook = json!({
        "name": "check.example.com", "clientConfig": {"service": {"name": "web", "namespace": "default", "port": 80}}, "sideEffects": "None",
        "admissionReviewVersions": ["v1"],
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["secrets"]}],
    });
    let kind = "ValidatingWebhookConfiguration";
    let hooks = json!({"apiVersion": "admissionregistration.k8s.io/v1", "kind": kind, "metadata": {"name": "h"}, "webhooks": [hook]});
    let text = format!("{WEB}{}run_for(\"2s\"); kubectl(\"create secret generic s\");", apply(&hooks));
    assumes("nodes: 2", &text, "webhook check.example.com");
}

#[test]
fn many_nodes() {
    assumes("like: \"kubeadm\", nodes: 256, trace: \"fingerprint\"", "run_for(\"1s\");", "node-ranges node/worker-256");
}

#[test]
fn a_copy_of_the_cluster_repeats_nothing() {
    let start = "kubectl(\"run a --image=shop:1\"); run_for(\"9s\");";
    assumes(ONE_NODE, &format!("let other = fork(); {start} other.run(|| {{ {start} }});"), "unknown-image pod/a");
}

#[test]
fn declared_memory_kills_a_simulated_program_and_restarts_count_new_containers() {
    let container = json!({"image": "busybox", "command": ["sh", "-c", "while true; do ls /; sleep 1; done"], "imagePullPolicy": "Always",
        "resources": {"limits": {"memory": "50Mi"}}});
    let text = pod(container, &json!({"wavetank.dev/memory": "10Mi, 20s: 90Mi"}))
        + r#"registry_down(); run_for("1m");
        expect(get("pod", "a").status.containerStatuses[0].lastState.terminated.reason == "OOMKilled", "killed");
        expect(get("pod", "a").restarts == 0, "no new container without its image");
        registry_up();
        expect_within("6m", || get("pod", "a").restarts == 1, "now there is one");"#;
    let run = finished(ONE_NODE, &text);
    assert_eq!((run.checks.passed, run.exit_code()), (3, 0), "{}", run.transcript.text());
}
