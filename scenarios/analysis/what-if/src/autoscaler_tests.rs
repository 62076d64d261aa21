//! The cluster autoscaler in whole clusters, with counts that can be checked by hand.

use crate::saved_cluster_tests::run_in;

/// Runs a script that checks itself.
fn holds(text: &str) {
    let folder = tempfile::tempdir().expect("a folder");
    run_in(folder.path(), text);
}

/// A manifest of a deployment, as a function of name, replicas, CPU and more fields of the pod's spec.
const DEPLOYMENT: &str = r#"
let deployment = |name, replicas, cpu, more| `{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "${name}"},
    "spec": {"replicas": ${replicas}, "selector": {"matchLabels": {"app": "${name}"}}, "template": {
    "metadata": {"labels": {"app": "${name}"}}, "spec": {${more} "containers": [{"name": "main", "image": "nginx:1.25",
    "resources": {"requests": {"cpu": "${cpu}"}}}]}}}}`;
let names = || list("nodes").map(|node| node.name);
"#;

#[test]
fn a_group_grows_for_waiting_pods_and_shrinks_when_they_are_gone() {
    holds(&format!(
        "{DEPLOYMENT}{}",
        r#"
        cluster(#{ nodes: 2, autoscaler: #{ min: 1, max: 5 } });
        // Two pods of 1500m fit on a node of 4 CPUs, so that 8 need 4 nodes.
        kubectl("apply -f -", deployment.call("web", 8, "1500m", ""));
        run_for("3m");
        expect(names.call().len() == 4 && pods().all(|pod| pod.ready), "two nodes more");
        expect(kubectl("get events").stdout.contains("pod triggered scale-up: [{workers 2->4 (max: 5)}]"), "pods know why");
        kubectl("scale deployment/web --replicas=13");
        run_for("3m");
        expect(names.call().len() == 5 && pods().filter(|pod| pod.ready).len() == 10, "no more than five nodes");
        expect(kubectl("get events").stdout.contains("pod didn't trigger scale-up: 1 max node group size reached"), "refused");
        kubectl("scale deployment/web --replicas=1");
        run_for("9m");
        expect(names.call().len() == 5, "nothing is removed in the first ten minutes");
        run_for("15m");
        expect(names.call().len() == 1 && pods().len() == 1 && pods().all(|pod| pod.ready), "one node is left");
    "#
    ));
}

#[test]
fn a_node_stays_if_its_pods_cannot_be_evicted() {
    holds(&format!(
        "{DEPLOYMENT}{}",
        r#"
        cluster(#{ nodes: 2, autoscaler: #{ scale_down_unneeded_time: "1m" } });
        kubectl("apply -f -", deployment.call("web", 2, "500m", ""));
        run_for("20s");
        // Each budget allows an eviction, but the API server refuses to evict pods with two of them.
        kubectl("create pdb one --selector=app=web --min-available=1");
        kubectl("create pdb two --selector=app=web --min-available=1");
        run_for("16m");
        expect(names.call().len() == 2 && pods().all(|pod| pod.ready), "nothing is removed");
        let events = kubectl("get events").stdout;
        expect(events.contains("failed to delete pod for ScaleDown"), events);
    "#
    ));
}

#[test]
fn a_node_is_drained_if_its_pods_fit_elsewhere_and_nothing_keeps_them() {
    holds(&format!(
        "{DEPLOYMENT}{}",
        r#"
        cluster(#{ nodes: 3, autoscaler: #{ scale_down_unneeded_time: "1m" } });
        kubectl("apply -f -", deployment.call("web", 3, "500m", ""));
        run_for("20s");
        kubectl("create pdb web --selector=app=web --min-available=3");
        run_for("10m");
        expect(names.call().len() == 3, "the budget keeps all nodes");
        kubectl("delete pdb web");
        run_for("20m");
        expect(names.call().len() == 1 && pods().all(|pod| pod.ready), "all pods fit on one node");
        let events = kubectl("get events -A").stdout;
        expect(events.contains("deleting pod for node scale down") && events.contains("removed with drain"), events);
        // One or two pods of 500m on 4 CPUs.
        expect(events.contains("utilization: {0.125 0 0 0 cpu 0.125}"), events);
    "#
    ));
    holds(&format!(
        "{DEPLOYMENT}{}",
        r#"
        cluster(#{ nodes: 3, autoscaler: #{ scale_down_unneeded_time: "1m" } });
        let disk = `"volumes": [{"name": "data", "emptyDir": {}}],`;
        kubectl("apply -f -", deployment.call("web", 3, "500m", disk));
        run_for("20m");
        expect(names.call().len() == 3, "pods with local data keep their nodes");
    "#
    ));
}

#[test]
fn a_removal_that_a_crash_cut_short_is_undone_and_made_again() {
    holds(
        r#"
        cluster(#{ nodes: 3, autoscaler: #{ scale_down_unneeded_time: "1m" } });
        let cordoned = || nodes().filter(|node| node.unschedulable).len();
        expect_within("5m", || nodes().filter(|node| node.unschedulable).len() == 2, "two empty nodes are being removed");
        crash("controller/cluster-autoscaler");
        run_for("1m");
        restart("controller/cluster-autoscaler");
        run_for("40s");
        expect(nodes().len() == 3 && cordoned.call() == 0, "they take pods again");
        run_for("5m");
        expect(nodes().len() == 1, "and are removed later");
    "#,
    );
}

#[test]
fn the_expander_chooses_the_group() {
    let script = |expander: &str, grown: &str| {
        let text = r#"
        cluster(#{ nodes: 1, autoscaler: #{ expander: "EXPANDER", groups: [
            #{ name: "large", min: 0, priority: 1, pool: "large", node: #{ cpu: "16", memory: "64Gi" } },
            #{ name: "small", min: 0, priority: 2, pool: "small", node: #{ cpu: "2", memory: "4Gi" } },
        ] } });
        kubectl("apply -f -", deployment.call("web", 5, "1500m", ""));
        run_for("3m");
        expect(names.call().filter(|name| name.starts_with("GROWN")).len() > 0, names.call().to_string());
        expect(pods().all(|pod| pod.ready), "all run");
        "#;
        holds(&format!("{DEPLOYMENT}{}", text.replace("EXPANDER", expander).replace("GROWN", grown)));
    };
    // Three of the five pods wait: 4.5 of 16 CPUs on one large node, or 4.5 of 6 on three small ones.
    script("least-waste", "small");
    script("least-nodes", "large");
    script("priority", "small");
}
