//! The account keeps what explains a trouble and appears in no object: lines of output, failed requests, closed ports.

use serde_json::Value;

use crate::folder::Folder;

const WEB: &str = r#"
    kubectl("create deployment web --image=nginx:1.27");
    kubectl("expose deployment web --port=80");
    wait("deployment/web", "Available");
"#;

/// Runs a script, and returns one line for each entry of the evidence in `account.json`.
fn list_evidence(name: &str, script: &str) -> String {
    let folder = Folder::new(&format!("evidence-{name}"));
    folder.write("a.rhai", script);
    folder.run("run a.rhai --out run").ends(0);
    let file: Value = serde_json::from_str(&folder.read("run/account.json")).expect("the account is JSON");

    let mut text = String::new();
    for (list, entries) in file["account"]["evidence"].as_object().into_iter().flatten() {
        for entry in entries.as_array().expect("a list") {
            text += &format!("{list}: {}\n", describe_value(entry));
        }
    }
    text
}

fn describe_value(value: &Value) -> String {
    match value {
        Value::Object(object) if object.contains_key("namespace") => {
            ["kind", "namespace", "name"].map(|field| object[field].as_str().expect("a name")).join("/")
        }
        Value::Object(object) => {
            let fields = object.iter().map(|(field, value)| match (field.as_str(), value.as_u64()) {
                ("at" | "first" | "last" | "until", Some(nanos)) => format!("{field} {}s", nanos / 1_000_000_000),
                _ => format!("{field} {}", describe_value(value)),
            });
            format!("({})", Vec::from_iter(fields).join(", "))
        }
        Value::Array(items) => format!("[{}]", Vec::from_iter(items.iter().map(describe_value)).join(", ")),
        _ => value.to_string(),
    }
}

/// A statement that starts a pod with this shell script.
fn start_pod(name: &str, script: &str) -> String {
    format!("kubectl(`run {name} --image=busybox:1.36 -- sh -c '{script}'`);\n")
}

#[test]
fn a_healthy_cluster_has_no_evidence() {
    let client = start_pod("client", "nslookup web; while wget -qO- web; do sleep 5; done");
    let script = format!(r#"cluster(#{{ nodes: 2 }}); {WEB} {client} traffic("service/web"); run_for("30s");"#);
    assert_eq!(list_evidence("healthy", &script), "");
}

#[test]
fn failed_containers_and_commands_leave_their_last_lines() {
    let script = r#"
        cluster(#{ nodes: 1 });
        apply(`
            apiVersion: batch/v1
            kind: Job
            metadata: { name: deleted }
            spec:
              backoffLimit: 1
              template:
                spec:
                  restartPolicy: OnFailure
                  containers: [{ name: main, image: busybox, command: [sh, -c, "echo begin; echo no bucket; echo; exit 3"] }]
            ---
            apiVersion: v1
            kind: Pod
            metadata: { name: waits }
            spec:
              initContainers:
              - { name: succeeds, image: busybox, command: [echo, fine] }
              - { name: lasts, image: busybox, command: [sh, -c, "echo waiting for the lock; sleep 1000"] }
              containers: [{ name: main, image: nginx }]
            ---
            apiVersion: v1
            kind: Pod
            metadata: { name: commands }
            spec:
              containers:
              - name: probed
                image: busybox
                command: [sleep, "1000"]
                readinessProbe: { exec: { command: [cat, /tmp/ready] } }
              - name: hooked
                image: busybox
                command: [sleep, "1000"]
                lifecycle: { postStart: { exec: { command: [ls, /etc/app] } } }
        `);
        kubectl(`run coloured --image=busybox -- sh -c 'printf "\033[31mred\033[0m\a alert\n"; exit 1'`);
        kubectl(`run long --image=busybox -- sh -c 'seq 200 | tr "\n" " "; exit 1'`);
        run_for("3m");
        expect(kubectl("get pods -l job-name=deleted -o name").stdout == "", "the Job has deleted its pod");
    "#;
    insta::assert_snapshot!(list_evidence("lines", script));
}

#[test]
fn failed_requests_name_what_has_refused_them() {
    let clients = [
        start_pod("typo", "wget -q wbe; nslookup db; sleep 1000"),
        start_pod("port", "nc -z -w1 web 81; sleep 1000"),
        start_pod("page", "wget -q web/missing; sleep 1000"),
        start_pod("outside", "wget -q example.com; sleep 1000"),
        start_pod("early", "until wget -q -T2 -O/dev/null late; do sleep 5; done; sleep 1000"),
    ];
    let rest = r#"
        kubectl(`run reader --image=bitnami/kubectl --command -- sh -c 'kubectl get secrets; sleep 1000'`);
        run_for("20s");
        kubectl("expose deployment web --name=late --port=80");
        run_for("20s");
    "#;
    let script = format!("cluster(#{{ nodes: 2 }}); {WEB} {} {rest}", clients.concat());
    insta::assert_snapshot!(list_evidence("requests", &script));
}

#[test]
fn dropped_requests_name_the_policies_until_these_are_repaired() {
    let script = r#"
        fn isolate(name, app, direction) {
            apply(`
                apiVersion: networking.k8s.io/v1
                kind: NetworkPolicy
                metadata: { name: ${name} }
                spec: { podSelector: { matchLabels: { ${app} } }, policyTypes: [${direction}] }
            `);
        }
        isolate("closed", "app: web", "Ingress");
        isolate("also-closed", "app: web", "Ingress");
        isolate("no-way-out", "run: locked", "Egress");
        isolate("for-now", "run: freed", "Egress");
        for name in ["locked", "freed", "open"] {
            kubectl(`run ${name} --image=busybox -- sh -c 'wget -q -T2 web; sleep 1000'`);
        }
        run_for("10s");
        traffic("service/web", #{ rps: 2, from: "pod/open" });
        run_for("20s");
        kubectl("delete networkpolicy for-now");
        run_for("10s");
    "#;
    insta::assert_snapshot!(list_evidence("policies", &format!("cluster(#{{ nodes: 2 }}); {WEB} {script}")));
}

#[test]
fn a_wrong_target_port_is_found_without_a_request() {
    let script = r#"
        kubectl("expose deployment web --name=wrong --port=80 --target-port=8081");
        kubectl("create deployment unknown --image=shop/api:1");
        kubectl("expose deployment unknown --port=80 --target-port=8081");
        run_for("20s");
    "#;
    insta::assert_snapshot!(list_evidence("ports", &format!("cluster(#{{ nodes: 2 }}); {WEB} {script}")));
}

#[test]
fn a_failed_pull_names_the_fault_and_a_full_etcd_its_largest_kind() {
    let script = r#"
        cluster(#{ nodes: 1, etcd: #{ quota: "4Mi" } });
        kubectl("run typo --image=nginx:does-not-exist");
        run_for("5s");
        during("40s", || registry_down());
        kubectl("run cache --image=redis:7");
        run_for("35s");
        let text = "";
        text.pad(200000, "x");
        for number in 0..40 {
            kubectl(`create configmap big-${number} --from-literal=text=${text}`);
        }
        run_for("5s");
    "#;
    insta::assert_snapshot!(list_evidence("faults", script));
}
