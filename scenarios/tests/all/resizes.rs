//! What a client that polls sees of resizes in place, as upstream's test/e2e/node/pod_resize.go and its framework do.

use crate::folder::Folder;

const HELPERS: &str = r#"
fn start(name, cpu, policy) {
    apply(`{apiVersion: v1, kind: Pod, metadata: {name: ${name}}, spec: {terminationGracePeriodSeconds: 1, containers: [
        {name: a, image: "nginx:1.27", resources: {requests: {cpu: ${cpu}}},
         resizePolicy: [{resourceName: cpu, restartPolicy: ${policy}}]}]}}`);
    wait(`pod/${name}`, "Ready");
}
fn resize(name, cpu) {
    let containers = `[{"name": "a", "resources": {"requests": {"cpu": "${cpu}"}}}]`;
    kubectl(`patch pod ${name} --subresource resize -p '{"spec": {"containers": ${containers}}}'`);
}
fn is_resizing(pod) { pod.status.conditions.some(|it| it.type.starts_with("PodResize")) }
"#;

fn passes_with_all_seeds(script: &str) {
    let folder = Folder::outside_of_repositories();
    folder.write("script.rhai", &format!("{HELPERS}{script}"));
    for seed in 1..=6 {
        folder.run(&format!("run script.rhai --format transcript --seed {seed}")).ends(0);
    }
}

#[test]
fn the_first_status_without_a_resize_counts_its_restart() {
    passes_with_all_seeds(
        r#"cluster(#{ nodes: 1 });
        start("box", "100m", "RestartContainer");
        resize("box", "200m");
        let pod = get("pod/box");
        while pod.status.observedGeneration < 2 || is_resizing(pod) || !pod.ready {
            run_for("5ms");
            pod = get("pod/box");
        }
        expect(pod.restarts == 1, "the restart is counted");
        expect(pod.status.containerStatuses[0].resources.requests.cpu == "200m", "the new request shows");"#,
    );
}

#[test]
fn resizes_that_are_deferred_within_a_second_keep_their_order() {
    passes_with_all_seeds(
        r#"cluster(#{ nodes: 1, cpu: "4" });
        let order = ["c", "a", "d", "b"];
        for name in ["a", "b", "c", "d"] { start(name, "100m", "NotRequired"); }
        start("large", "2500m", "NotRequired");
        for name in order { resize(name, "2500m"); }
        let leaving = "large";
        for name in order {
            run_for("2s");
            expect(is_resizing(get(`pod/${name}`)), `${name} waits`);
            kubectl(`delete pod ${leaving}`);
            run_for("2s");
            expect(!is_resizing(get(`pod/${name}`)), `${name} is next`);
            leaving = name;
        }"#,
    );
}
