//! `why` and the waterfall name what a pod waited for.

use serde_json::{Value, json};

use crate::folder::Folder;

/// What `why` prints at the end of a script.
fn why(name: &str, script: &str) -> String {
    let output = Folder::new(&format!("causes-{name}")).script(script).ends(0).stdout;
    output.split_once("COMPONENT").expect("a story").1.to_owned()
}

fn why_pod(name: &str, spec: &Value, then: &str, state: &str) -> String {
    let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "app"}, "spec": spec});
    why(name, &format!(r#"cluster(#{{ nodes: 1 }}); apply(`{pod}`); run_for("2m"); {then} why("pod/app", "{state}");"#))
}

#[track_caller]
fn assert_in_order(story: &str, steps: &[&str]) {
    let mut lines = story.lines();
    for step in steps {
        assert!(lines.any(|line| line.contains(step)), "{step}: {story}");
    }
}

#[test]
fn each_init_container_has_its_own_step_however_many_there_are() {
    let init = |n| json!({"name": format!("init-{n}"), "image": "busybox:1.36", "command": ["sleep", "2"]});
    let spec = json!({
        "initContainers": (1..=16).map(init).collect::<Vec<_>>(),
        "containers": [{"name": "main", "image": "nginx:1.27"}],
    });

    let story = why_pod("init", &spec, "", "Ready");

    for n in 1..=16 {
        assert!(story.contains(&format!("runs container init-{n} until it exits")), "{n}: {story}");
    }
    assert!(!story.contains("times"), "{story}");
}

#[test]
fn restarts_are_put_down_to_the_probe_and_not_to_the_pulls_between_them() {
    let probe = json!({"periodSeconds": 3, "httpGet": {"path": "/missing", "port": 80}});
    let spec = json!({"containers": [{"name": "web", "image": "nginx", "livenessProbe": probe}]});

    let story = why_pod("probe", &spec, "", "NotReady");

    let folded = story.lines().find(|line| line.contains(" times")).expect(&story);
    assert!(folded.contains("until its liveness probe fails") && folded.contains("of back-off"), "{story}");
}

#[test]
fn a_deletion_waits_for_the_hook_and_the_grace_period() {
    let lifecycle = json!({"preStop": {"sleep": {"seconds": 5}}});
    let container = json!({"name": "job", "image": "busybox:1.36", "command": ["sleep", "1d"], "lifecycle": lifecycle});

    let story = why_pod("stop", &json!({"containers": [container]}), r#"kubectl("delete pod app");"#, "Deleted");

    assert_in_order(&story, &["runs the preStop hook", "grace period of container job, then sends SIGKILL"]);
}

#[test]
fn the_lead_time_of_autoscaling_begins_with_the_load() {
    let script = r#"
        cluster(#{ nodes: 1, metrics_server: true, autoscaler: #{ max: 2, boot: "1m" } });
        kubectl("create deployment web --image=nginx:1.27 --replicas=0");
        kubectl("set resources deployment web --requests=cpu=3");
        kubectl("scale deployment web --replicas=1");
        kubectl("autoscale deployment web --min=1 --max=2 --cpu=50%");
        demand("deployment/web", "1");
        run_for("6m");
        mark("the sale begins");
        demand("deployment/web", "3");
        run_for("3m");
        why("deployment/web");
    "#;

    let story = why("lead-time", script);

    let steps = ["new demand", "check of the metrics", "finds no node", "orders a node", "has booted", "pulls"];
    assert_in_order(&story, &steps);
    let (chain, _) = story.split_once("what happened").unwrap();
    assert!(!chain.contains("Lease") && !chain.contains("kubectl"), "{story}");
}

#[test]
fn a_wait_for_a_missing_object_names_it() {
    let spec = json!({
        "containers": [{"name": "web", "image": "nginx:1.27", "envFrom": [{"configMapRef": {"name": "late"}}]}],
        "volumes": [{"name": "unused", "secret": {"secretName": "missing"}}],
    });

    let story = why_pod("missing", &spec, r#"kubectl("create configmap late"); run_for("30s");"#, "Ready");

    assert!(story.contains(r#"Pod app again: configmap "late" not found"#), "{story}");
}
