//! The largest numbers that the API accepts saturate, and the run goes on.

use super::transcript;

const MAX: i64 = i64::MAX;

/// The transcript of statements that follow a manifest; no command may fail.
fn after(manifest: &str, statements: &str) -> String {
    let text = transcript(&format!("cluster(#{{ nodes: 1 }}); apply(`{manifest}`); run_for(\"8s\"); {statements}"));
    assert!(!text.contains("the command failed") && !text.contains('✗'), "{text}");
    text
}

fn workload(kind: &str, annotations: &str, spec: &str) -> String {
    format!(
        "{{apiVersion: apps/v1, kind: {kind}, metadata: {{name: a, annotations: {{{annotations}}}}}, spec: {{{spec} \
         selector: {{matchLabels: {{a: a}}}}, template: {{metadata: {{labels: {{a: a}}}}, \
         spec: {{containers: [{{name: a, image: nginx}}]}}}}}}}}"
    )
}

#[test]
fn a_pod_may_wait_for_ever() {
    let pod = format!(
        "{{apiVersion: v1, kind: Pod, metadata: {{name: a}}, spec: {{terminationGracePeriodSeconds: {MAX}, \
         tolerations: [{{operator: Exists, effect: NoExecute, tolerationSeconds: {MAX}}}], \
         containers: [{{name: a, image: nginx, lifecycle: {{preStop: {{sleep: {{seconds: {MAX}}}}}}}}}]}}}}"
    );
    let statements = r#"kubectl("taint nodes --all a=b:NoExecute"); run_for("10m"); kubectl("get pods");
        kubectl("delete pod a --wait=false"); run_for("10m"); kubectl("get pods");"#;
    let text = after(&pod, statements);
    assert!(text.contains("Running") && text.contains("Terminating"), "{text}");
}

#[test]
fn the_last_revision_is_followed_by_itself() {
    let restart = |kind: &str| format!("kubectl(\"rollout restart {kind}/a\"); kubectl(\"rollout status {kind}/a\");");
    let annotate = format!("kubectl(\"annotate rs --all --overwrite deployment.kubernetes.io/revision={MAX}\");");
    after(&workload("Deployment", "", ""), &(annotate + restart("deployment").as_str()));
    after(&workload("DaemonSet", &format!("deprecated.daemonset.template.generation: \"{MAX}\""), ""), &restart("ds"));
    let name = "${list(\"controllerrevisions\")[0].name}";
    let patch = format!("kubectl(`patch controllerrevision {name} --type=merge -p '{{\"revision\": {MAX}}}'`);");
    after(&workload("StatefulSet", "", ""), &(patch + "kubectl(\"rollout restart sts/a\"); run_for(\"9s\");"));
}

#[test]
fn a_stateful_set_of_two_billion_pods_begins_with_the_first() {
    let text = after(&workload("StatefulSet", "", "replicas: 2147483647,"), "kubectl(\"get pods -o name\");");
    assert!(text.contains("pod/a-0") && text.contains("pod/a-1"), "{text}");
}

#[test]
fn the_largest_nodes_can_be_measured() {
    let node = format!("#{{ cpu: \"{MAX}\", memory: \"{MAX}\" }}");
    let text = transcript(&format!("cluster(#{{ nodes: [{node}, {node}] }}); print(`${{placement().nodes}} nodes`);"));
    assert!(text.contains("2 nodes"), "{text}");
}

#[test]
fn a_token_lasts_at_most_136_years() {
    let text = transcript(r#"cluster(#{ nodes: 1 }); kubectl("create token default --duration=1200000h");"#);
    assert!(text.contains("Invalid value: 4320000000: may not specify a duration larger than 2^32 seconds"), "{text}");
}
