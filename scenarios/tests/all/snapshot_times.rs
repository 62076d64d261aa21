//! How long an outage has lasted is part of a snapshot, and is compared with a wide tolerance.

use crate::folder::Folder;

const ROLLOUT: &str = r#"
cluster(#{ nodes: 3 });
kubectl("apply -f app.yaml");
wait("deployment/web", "rolled out", "10m");
run_for("5s");
traffic("service/web", #{ rps: RATE });
run_for("5s");
kubectl("set image deployment/web main=nginx:1.28");
run_for("10m");
"#;
const AT_NODE: &str = r#"
cluster(#{ nodes: 3 });
kubectl("apply -f app.yaml");
wait("deployment/web", "rolled out", "10m");
run_for("5s");
let node = pods("app=web")[0].node;
ACTION;
run_for("10m");
"#;

/// One pod that is ready after `delay` seconds.
fn write_application(delay: u32, more: &str) -> String {
    format!(
        "apiVersion: apps/v1
kind: Deployment
metadata: {{name: web}}
spec:
  selector: {{matchLabels: {{app: web}}}}
  strategy: {{type: Recreate}}
  template:
    metadata: {{labels: {{app: web}}}}
    spec:
      containers:
      - {{name: main, image: 'nginx:1.27', readinessProbe: {{tcpSocket: {{port: 80}}, initialDelaySeconds: {delay}}}}}
      {more}
---
{{apiVersion: v1, kind: Service, metadata: {{name: web}}, spec: {{selector: {{app: web}}, ports: [{{port: 80}}]}}}}
"
    )
}

/// Returns the folder, and the outcome in the last step of its snapshot.
fn record_snapshot(script: &str, manifest: &str) -> (Folder, String) {
    let folder = Folder::outside_of_repositories();
    folder.write("t.rhai", script);
    folder.write("app.yaml", manifest);
    folder.run("test t.rhai --update").ends(0);
    folder.run("test t.rhai --seeds 2..5").ends(0);

    let snapshot = folder.read("t.snapshot");
    let last = snapshot.rsplit("\n\n").next().unwrap();
    let outcome = Vec::from_iter(last.lines().filter(|line| line.starts_with("=>"))).join("\n");
    (folder, outcome)
}

/// The sentences of the failure.
fn explain_edit(folder: &Folder, manifest: &str) -> String {
    folder.write("app.yaml", manifest);
    let report = folder.run("test t.rhai").ends(1).stdout;
    Vec::from_iter(report.lines().skip(1).map(str::trim).take_while(|line| !line.is_empty())).join("\n")
}

#[test]
fn a_much_longer_or_shorter_outage_fails_with_both_times() {
    let (folder, outcome) = record_snapshot(&ROLLOUT.replace("RATE", "5"), &write_application(60, ""));
    folder.write("app.yaml", &write_application(85, ""));
    folder.run("test t.rhai").ends(0);

    let [longer, shorter] = [240, 5].map(|delay| explain_edit(&folder, &write_application(delay, "")));
    insta::assert_snapshot!([outcome, longer, shorter].join("\n\n"));
}

#[test]
fn the_time_of_a_slow_stream_is_that_of_its_outage() {
    let (_, outcome) = record_snapshot(&ROLLOUT.replace("RATE", "0.25"), &write_application(350, ""));
    assert!(outcome.ends_with("lost for ≈6m"), "{outcome}");
}

#[test]
fn a_drained_or_lost_node_has_a_time_also_without_traffic() {
    let tolerations = "tolerations: [{key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, \
        tolerationSeconds: 5}]";
    let mut answers = Vec::new();
    for (action, edited) in [
        ("kubectl(`drain ${node}`)", write_application(90, tolerations)),
        ("crash(`node/${node}`)", write_application(20, "")),
    ] {
        let (folder, outcome) =
            record_snapshot(&AT_NODE.replace("ACTION", action), &write_application(20, tolerations));
        answers.extend([outcome, explain_edit(&folder, &edited)]);
    }
    insta::assert_snapshot!(answers.join("\n\n"));
}

#[test]
fn a_snapshot_of_the_third_format_has_no_times_to_compare() {
    let folder = Folder::outside_of_repositories();
    folder.write("t.rhai", &AT_NODE.replace("ACTION", r#"kubectl("rollout restart deployment/web")"#));
    folder.write("app.yaml", &write_application(240, ""));
    let stored = "\
wavetank snapshot 3
seed 1, profile laptop

$ kubectl apply -f app.yaml
  deployment.apps/web created
  service/web created
=> deployment/web: 1 of 1 available

$ kubectl rollout restart deployment/web
  deployment.apps/web restarted
=> deployment/web: rollout complete, 1 of 1 available, fewest 0
";
    folder.write("t.snapshot", stored);
    folder.run("test t.rhai --strict").ends(0).says("older format");

    folder.write("t.snapshot", &stored.replace("snapshot 3", "snapshot 5"));
    folder.run("test t.rhai").ends(1).says("no pod is available for ≈4m").says("before: for less than 5s");
}

#[test]
fn the_cause_of_a_restart_quotes_the_container_that_restarts() {
    let script = r#"cluster(); kubectl("apply -f app.yaml"); run_for("2m");"#;
    let add_helpers = |command: &str| {
        let healthy = "- {name: idle, image: 'alpine:3.20', command: [sleep, '4711']}";
        write_application(1, &format!("{healthy}\n      - {{name: side, image: 'alpine:3.20', command: {command}}}"))
    };
    let (folder, _) = record_snapshot(script, &add_helpers("[sleep, '9999']"));
    let answer = explain_edit(&folder, &add_helpers("['false']"));
    assert!(answer.ends_with("the container side exits with code 1 and restarts; command is [false]"), "{answer}");
}

#[test]
fn the_end_of_a_back_off_gets_no_time() {
    let action = r#"
        kubectl("create quota none --hard=pods=0");
        traffic("service/web", #{ rps: 5 });
        kubectl("delete pods --all");
        run_for("2m");
        kubectl("delete quota none")"#;
    let (folder, outcome) = record_snapshot(&AT_NODE.replace("ACTION", action), &write_application(1, ""));
    assert!(folder.read("t.snapshot").contains("0 of 1 available, fewest 0, down for ≈2m\n"));
    assert!(outcome.contains("1 of 1 available") && !outcome.contains('≈'), "{outcome}");
}
