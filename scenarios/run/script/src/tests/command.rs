//! Commands as people type them at a terminal: shell syntax, containers that are attached to, local ports.

use crate::closures::tests::well;

#[test]
fn outputs_go_through_pipes_into_files_and_into_other_commands() {
    well(
        r#"cluster(#{ nodes: 3 });
        expect(kubectl("get nodes -o name | wc -l").stdout == "3\n", "a tool reads the output");
        kubectl("cordon $(kubectl get nodes -o name | tail -1)");
        expect(get("node", "worker-3").unschedulable, "the output names the node");
        kubectl("create configmap shop --dry-run=client -o yaml > shop.yaml");
        expect(kubectl("apply -f shop.yaml").stdout == "configmap/shop created\n", "the file has the manifest");"#,
    );
}

#[test]
fn a_patch_that_begins_with_a_brace_must_be_json() {
    well(
        r#"cluster(#{ nodes: 1 });
        kubectl("create deployment web --image=nginx:1.25");
        shell("echo '{spec: {replicas: 3}}' > patch.yaml");
        let why = "invalid character 's' looking for beginning of object key string";
        for patch in ["-p '{spec: {replicas: 3}}'", "--patch-file patch.yaml"] {
            for kind in ["strategic", "merge", "json"] {
                let step = if kind == "strategic" { "" } else { "error decoding patch: " };
                let refused = kubectl(`patch deployment web --type ${kind} ${patch}`);
                expect_eq(refused.stderr, "Error from server (BadRequest): " + step + why + "\n", kind);
            }
        }
        kubectl("patch deployment web -p 'spec: {replicas: 2}'");
        expect_eq(get("deployment/web").replicas, 2, "other YAML is converted");
        kubectl("patch deployment web --type json -p '[{op: replace, path: /spec/replicas, value: 4}]'");
        expect_eq(get("deployment/web").replicas, 4, "so is a list in flow style");"#,
    );
}

#[test]
fn a_pod_for_one_command_shows_its_output_and_goes() {
    well(
        r#"cluster(#{ nodes: 1 });
        let once = kubectl("run once --image=busybox:1.36 -it --rm --restart=Never -- echo done");
        expect(once.stdout == "done\npod \"once\" deleted from default namespace\n", once.stdout);
        expect(get("pod", "once") == (), "the pod is gone");"#,
    );
}

#[test]
fn local_ports_lead_to_a_service_and_to_the_api() {
    well(
        r#"cluster(#{ nodes: 1 });
        kubectl("create deployment web --image=nginx:1.25");
        kubectl("expose deployment web --port=80");
        wait("deployment/web", "Available");
        let forward = start("port-forward service/web 8080:80");
        let proxy = start("proxy");
        run_for("1s");
        expect(forward.output.starts_with("Forwarding from 127.0.0.1:8080 -> 80\n"), forward.output);
        expect(proxy.output == "Starting to serve on 127.0.0.1:8001\n", proxy.output);
        expect(curl("-s http://localhost:8080").stdout.contains("Welcome to nginx!"), "the pod answers");
        expect(curl("-s http://localhost:8001/api/v1/nodes/worker-1").stdout.contains("\"Node\""), "so does the API");
        forward.stop();
        run_for("1s");
        expect(curl("-s http://localhost:8080").code == 7, "the port is closed");"#,
    );
}

#[test]
fn a_metrics_server_measures_pods_and_nodes() {
    well(
        r#"cluster(#{ nodes: 1, metrics_server: true });
        kubectl("create deployment web --image=nginx:1.25");
        demand("deployment/web", "300m");
        run_for("2m");
        expect(kubectl("top pods --no-headers").stdout.contains(" 300m "), "the demand of the pod");
        expect(kubectl("top nodes --no-headers").stdout.starts_with("worker-1 "), "the node");"#,
    );
}
