//! Clusters that were saved by the simulated kubectl, and questions about them whose answers can be counted.

use std::path::Path;

use inputs::files::UserFiles;
use script::{Options, Run, Script, Unwatched, run};
use verdict::outcome::Outcome;

use crate::nodes::Nodes;
use crate::{Asked, text};

/// Three workers with 4 CPUs in two zones. `web` has 6 pods of one CPU, spread evenly; `db` has two and a budget that
/// needs both.
const MADE: &str = r#"
let zone = |name| #{ "topology.kubernetes.io/zone": name };
cluster(#{ nodes: [
    #{ name: "n1", cpu: "4", labels: zone.call("a") },
    #{ name: "n2", cpu: "4", labels: zone.call("b") },
    #{ name: "n3", cpu: "4", labels: zone.call("b") },
] });
let deployment = |name, replicas, cpu| `{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "${name}"},
    "spec": {"replicas": ${replicas}, "selector": {"matchLabels": {"app": "${name}"}}, "template": {
    "metadata": {"labels": {"app": "${name}"}}, "spec": {"containers": [{"name": "main", "image": "example.com/${name}",
    "command": ["/bin/serve"], "resources": {"requests": {"cpu": "${cpu}"}}}]}}}}`;
kubectl("apply -f -", deployment.call("web", 6, "1"));
kubectl("apply -f -", deployment.call("db", 2, "100m"));
run_for("30s");
kubectl("create pdb db --selector=app=db --min-available=2");
run_for("5s");
"#;

/// Besides it the pods of the control plane and of DaemonSets, of which no revisions are saved.
const LIKE_KIND: &str = r#"
cluster(#{ like: "kind" });
kubectl("apply -f -", `{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": {"replicas": 2,
    "serviceName": "db", "selector": {"matchLabels": {"app": "db"}}, "template": {"metadata": {"labels": {"app": "db"}},
    "spec": {"containers": [{"name": "main", "image": "redis:7"}]}}}}`);
run_for("30s");
"#;

pub(crate) fn run_in(folder: &Path, text: &str) -> Run {
    let script = Script { name: "test.rhai".into(), folder: folder.to_owned(), text: text.to_owned() };
    let run = run(&script, &Options::default(), Box::new(Unwatched));
    let reports: String = run.reports.iter().map(|report| report.render(false)).collect();
    assert!(reports.is_empty() && run.checks.failed.is_empty(), "{reports}{:?}", run.checks);
    run
}

/// Saves the cluster of [`MADE`] in a new folder as `saved.json`.
fn saved() -> tempfile::TempDir {
    saved_by(MADE, "all,nodes,pdb,controllerrevisions")
}

pub(crate) fn saved_by(script: &str, kinds: &str) -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    let run = run_in(folder.path(), &format!("{script}kubectl(\"get {kinds} -A -o json\");"));
    let output = &run.commands.last().expect("a command").output;
    std::fs::write(folder.path().join("saved.json"), output).expect("a file");
    folder
}

fn ask(folder: &Path, words: &str) -> Outcome {
    answer(folder, words).outcome.expect("an outcome")
}

/// The run that answers a question about `saved.json`.
pub(crate) fn answer(folder: &Path, words: &str) -> Run {
    let saved = simulation::saved_cluster::read_named(&UserFiles::real(), &[folder.join("saved.json")])
        .expect("a saved cluster");
    let words: Vec<String> = words.split_whitespace().map(str::to_owned).collect();
    let question =
        Asked::read(&words, &saved, &Nodes::of(&saved)).unwrap_or_else(|problem| panic!("{problem}")).question;
    let files: Vec<String> = question.files.iter().map(|file| file.display().to_string()).collect();
    let steps = text::files(&files) + question.steps.as_str();
    run_in(folder, &text::script(&question.text, &serde_json::json!({"from": "saved.json"}), "", &steps, None))
}

fn of<'a>(outcome: &'a Outcome, workload: &str) -> &'a verdict::outcome::WorkloadOutcome {
    let found = outcome.workloads.iter().find(|one| one.workload == workload);
    found.unwrap_or_else(|| panic!("{workload} is not in {outcome:#?}"))
}

#[test]
fn a_saved_cluster_comes_back_whole_and_stays_at_rest() {
    let folder = saved();
    let list = "kubectl(\"get pods -A -o custom-columns=N:.metadata.name,U:.metadata.uid,IP:.status.podIP,\
        NODE:.spec.nodeName,S:.status.startTime,R:.status.containerStatuses[0].restartCount\")";
    let text = format!(
        "cluster(#{{ from: \"saved.json\" }});\nlet before = {list}.stdout;\nlet all = kubectl(\"get all -A -o json\").stdout;\n\
         run_for(\"59m\");\nexpect({list}.stdout == before, \"no pod changed\");\n\
         expect(kubectl(\"get all -A -o json\").stdout == all, \"no object changed\");\n\
         expect(!kubectl(\"get events -A\").stdout.contains(\"pod/\"), \"no event about a pod\");\nprint(before);"
    );
    let run = run_in(folder.path(), &text);
    let saved = UserFiles::real().read(&folder.path().join("saved.json")).expect("a file");
    let saved: serde_json::Value = serde_json::from_str(&saved).expect("JSON");
    let items = saved["items"].as_array().expect("a list");
    let pods: Vec<_> = items.iter().filter(|object| object["kind"] == "Pod").collect();
    assert_eq!(pods.len(), 8);
    for pod in pods {
        for value in [&pod["metadata"]["uid"], &pod["status"]["podIP"], &pod["spec"]["nodeName"]] {
            assert!(run.transcript.text().contains(value.as_str().expect("text")), "{value} of {}", pod["metadata"]);
        }
    }
}

#[test]
fn controllers_roll_nothing_out_although_revisions_are_missing() {
    let folder = saved_by(LIKE_KIND, "all,nodes");
    let text = "cluster(#{ from: \"saved.json\" });\nlet before = kubectl(\"get pods -A -o json\").stdout;\n\
        run_for(\"30m\");\nexpect(kubectl(\"get pods -A -o json\").stdout == before, \"no pod changed\");\n\
        expect(pods(\"kube-system\").len() == 8 && pods(\"kube-system\").all(|pod| pod.ready), \"all are there\");";
    run_in(folder.path(), text);
}

#[test]
fn answers_are_what_one_counts() {
    let folder = saved();
    let folder = folder.path();
    // Two of its six pods are on each node; the others have room for one more each, besides a db pod of 100m.
    let drained = ask(folder, "drain n1");
    assert_eq!((of(&drained, "deployment/web").from["n1"], drained.nodes.before, drained.nodes.after), (2, 3, 2));
    assert_eq!(of(&drained, "deployment/web").to.values().sum::<u64>(), 2);
    // Zone b has two of three nodes, so that four of six pods are away.
    let lost = ask(folder, "lose zone/b for 10m");
    let web = of(&lost, "deployment/web");
    assert!(web.below_desired >= 40.0 && web.desired == 6, "{web:?}");
    // 3 × 4 CPUs have room for 11 pods of one CPU beside the two of 100m, on whichever nodes those are: 3 + 3 + 4, or
    // 3 + 4 + 4.
    let scaled = ask(folder, "scale deployment/web 3x");
    let web = of(&scaled, "deployment/web");
    assert!((web.desired, scaled.settled_after) == (18, None) && (10..=11).contains(&web.available), "{web:?}");
    assert_eq!(scaled.pending.len() as i64, 18 - web.available);
    assert!(scaled.pending[0].why.contains("Insufficient cpu"), "{:?}", scaled.pending[0]);
    // The budget needs both db pods, so that one node cannot be drained.
    let node = nodes_of_db(folder).remove(0);
    let blocked = ask(folder, &format!("drain {node}"));
    assert_eq!(blocked.blocked[0].budget, "default/db");
    assert_eq!(blocked.blocked[0].node, node);
    // Nodes that nothing needs take no pods.
    let added = ask(folder, "add 2 like n1");
    assert_eq!((added.workloads.len(), added.nodes.after, added.settled_after), (0, 5, Some(0.0)));
    let pod = r#"{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "big"}, "spec": {"containers": [{"name": "a",
        "image": "a", "resources": {"requests": {"cpu": "3"}}}]}}"#;
    std::fs::write(folder.join("big.json"), pod).expect("a file");
    let fit = ask(folder, "fit big.json");
    assert_eq!(fit.pending.iter().map(|pod| &*pod.pod).collect::<Vec<_>>(), ["default/big"]);
}

#[test]
fn nodes_and_manifests_change_what_one_counts() {
    let folder = saved();
    let folder = folder.path();
    // The pods of one node move, and the node is back at the end; after `remove` it is gone.
    let node = ["n1", "n2", "n3"].map(str::to_owned).into_iter().find(|node| !nodes_of_db(folder).contains(node));
    let node = node.expect("two pods are on two nodes at most");
    let upgraded = ask(folder, &format!("upgrade {node}"));
    let moved = |outcome: &Outcome| of(outcome, "deployment/web").from.clone();
    assert_eq!((moved(&upgraded), upgraded.nodes.after), ([(node.clone(), 2)].into(), 3));
    let removed = ask(folder, &format!("remove {node}"));
    assert_eq!((moved(&removed), removed.nodes.after), ([(node, 2)].into(), 2));
    // 9 pods of one CPU fit on 3 × 4 CPUs beside two of 100m.
    let deployment = r#"{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": {"replicas": 9,
        "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}}, "spec":
        {"containers": [{"name": "main", "image": "example.com/web", "command": ["/bin/serve"], "resources": {"requests":
        {"cpu": "1"}}}]}}}}"#;
    std::fs::write(folder.join("web.json"), deployment).expect("a file");
    let applied = ask(folder, "apply -f web.json");
    let web = of(&applied, "deployment/web");
    assert_eq!((web.desired, web.available, applied.pending.len()), (9, 9, 0));
}

/// The nodes with pods of `db`.
fn nodes_of_db(folder: &Path) -> Vec<String> {
    let saved = simulation::saved_cluster::read_named(&UserFiles::real(), &[folder.join("saved.json")])
        .expect("a saved cluster");
    let is_db = |object: &&serde_json::Value| object["kind"] == "Pod" && object["metadata"]["labels"]["app"] == "db";
    let pods = saved.objects.iter().filter(is_db);
    pods.map(|pod| pod["spec"]["nodeName"].as_str().expect("a node").to_owned()).collect()
}

#[test]
fn pods_can_be_placed_anew() {
    let folder = saved();
    let text = "cluster(#{ from: \"saved.json\", placement: \"new\" });\nrun_for(\"1m\");\n\
        expect(pods().len() == 8 && pods().all(|pod| pod.ready), \"all are placed and ready\");";
    run_in(folder.path(), text);
}

#[test]
fn a_copy_has_its_own_future() {
    let folder = tempfile::tempdir().expect("a folder");
    let text = r#"
        cluster(#{ nodes: 2 });
        kubectl("create deployment web --image=nginx:1.25 --replicas=2");
        run_for("20s");
        let other = fork();
        other.run(|| { kubectl("scale deployment/web --replicas=5"); run_for("20s"); });
        expect(pods().len() == 2, "the cluster has its pods");
        expect(other.run(|| pods().len()) == 5, "the copy has more");
        run_for("20s");
        let found = differences(other);
        expect(found.settled_after == 0.0 && found.text.contains("deployment/web"), found.text);
    "#;
    run_in(folder.path(), text);
}

#[test]
fn a_question_that_cannot_be_read_is_refused_with_the_cause() {
    let folder = saved();
    let saved = simulation::saved_cluster::read_named(&UserFiles::real(), &[folder.path().join("saved.json")])
        .expect("a saved cluster");
    let refused = |words: &str| {
        let words: Vec<String> = words.split_whitespace().map(str::to_owned).collect();
        Asked::read(&words, &saved, &Nodes::of(&saved)).expect_err(&words.join(" ")).to_string()
    };
    assert!(refused("drain n9").contains("n1, n2, n3"));
    assert!(refused("scale deployment/wbe 3x").contains("no deployment wbe"));
    assert!(refused("scale deployment/web 3y").contains("`3y`"));
    assert!(refused("lose n1 for ever").contains("ever"));
    assert!(refused("lose n1 for 9000h").contains("the maximum is 720h"));
    assert!(refused("explode").contains("drain POOL"));
}

#[test]
fn manifests_are_applied_before_the_script_begins() {
    let folder = tempfile::tempdir().expect("a folder");
    let manifests = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web, namespace: shop}\nspec:\n  replicas: 3\n  \
        selector: {matchLabels: {app: web}}\n  template:\n    metadata: {labels: {app: web}}\n    spec:\n      containers: \
        [{name: a, image: nginx}]\n---\napiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n";
    std::fs::create_dir(folder.path().join("k8s")).expect("a folder");
    std::fs::write(folder.path().join("k8s/web.yaml"), manifests).expect("a file");
    let text = "cluster(#{ from: \"k8s\", nodes: 2 });\nexpect(nodes().len() == 2, \"two nodes\");\n\
        expect(pods(\"shop\").len() == 3 && pods(\"shop\").all(|pod| pod.ready), \"all pods run\");";
    run_in(folder.path(), text);
    std::fs::write(folder.path().join("k8s/wrong.yaml"), "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\n")
        .expect("a file");
    let script =
        Script { name: "t".into(), folder: folder.path().to_owned(), text: "cluster(#{ from: \"k8s\" });".into() };
    let refused = run(&script, &Options::default(), Box::new(Unwatched)).reports;
    assert!(refused[0].render(false).contains("spec.containers: Required value"), "{}", refused[0].render(false));
}

#[test]
fn a_pod_with_a_runtime_class_is_created_again() {
    let script = r#"cluster(#{ nodes: 1 });
        apply(`{"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "metadata": {"name": "kata"}, "handler": "kata",
            "overhead": {"podFixed": {"cpu": "250m"}}}`);
        kubectl("create deployment web --image=nginx");
        kubectl(`patch deployment web -p '{"spec": {"template": {"spec": {"runtimeClassName": "kata"}}}}'`);
        run_for("1m");"#;
    for kinds in ["all,nodes,runtimeclasses", "all,nodes"] {
        let text = r#"cluster(#{ from: "saved.json" }); kubectl("delete pods --all"); run_for("1m");
            expect(pods().len() == 1 && pods()[0].spec.overhead.cpu == "250m", "admitted with its class");"#;
        run_in(saved_by(script, kinds).path(), text);
    }
}

/// Three pods share 750m, so that each uses half of its request, which the autoscaler wants.
const SCALED: &str = r#"
cluster(#{ nodes: 2, metrics_server: true });
kubectl("create deployment web --image=nginx --replicas=3");
kubectl("set resources deployment/web --requests=cpu=500m");
demand("deployment/web", "750m");
run_for("2m");
kubectl("autoscale deployment/web --cpu=50% --min=1 --max=10");
run_for("10m");
"#;

#[test]
fn autoscalers_go_on_measuring_the_load_that_they_had() {
    let folder = saved_by(SCALED, "all,nodes,hpa");
    let text = "cluster(#{ from: \"saved.json\" });\nrun_for(\"20m\");\nexpect(pods().len() == 3, \"nothing is scaled\");\n\
        kubectl(\"scale deployment/web --replicas=6\");\nrun_for(\"1m\");\nexpect(pods().len() == 6, \"by hand\");\n\
        run_for(\"10m\");\nexpect(pods().len() == 3, \"the load needs three\");";
    run_in(folder.path(), text);
}

#[test]
fn autoscalers_go_on_reading_their_custom_and_external_metrics() {
    let metrics = [
        r#""type": "External", "external": {"#,
        r#""type": "Pods", "pods": {"#,
        r#""type": "Object", "object": {"describedObject": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}, "#,
    ];
    for metric in metrics {
        let script = format!(
            r#"cluster(#{{ nodes: 2 }});
            kubectl("create deployment web --image=nginx --replicas=3");
            external_metric("work", 10); custom_metric("deployment/web", "work", 10);
            apply(`{{"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": {{"name": "web"}},
                "spec": {{"scaleTargetRef": {{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}},
                "maxReplicas": 9, "metrics": [{{{metric}"metric": {{"name": "work"}},
                "target": {{"type": "AverageValue", "averageValue": "3334m"}}}}}}]}}}}`);
            run_for("1m");"#
        );
        let folder = saved_by(&script, "all,nodes");
        let text = r#"cluster(#{ from: "saved.json" }); run_for("10m"); expect(pods().len() == 3, "at rest");
            kubectl("scale deployment/web --replicas=6"); run_for("10m"); expect(pods().len() == 3, "undone");
            external_metric("work", 20); custom_metric("deployment/web", "work", 20);
            run_for("1m"); expect(pods().len() == 6, "the script's value counts");"#;
        assert!(!run_in(folder.path(), text).transcript.text().contains("has no value"), "{metric}");
    }
}

#[test]
fn a_script_can_start_a_saved_autoscaler_without_metrics() {
    let folder = saved_by(SCALED, "all,nodes,hpa");
    let text = "cluster(#{ from: \"saved.json\", metrics_server: false });\nkubectl(\"scale deployment/web --replicas=6\");\n\
        run_for(\"11m\");\nexpect(pods().len() == 6, \"nothing measures the load\");";
    run_in(folder.path(), text);
}
