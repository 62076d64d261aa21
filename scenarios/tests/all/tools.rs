//! Tools in containers see their pod's ports, and say what they do not simulate.

use serde_json::{Value, json};

use crate::folder::{Folder, Outcome};

/// Starts the pod `p`, and runs a script in which `inside` gives a line to the shell of its first container.
fn run(name: &str, spec: &Value, script: &str) -> Outcome {
    let prelude = r#"
        fn inside(line) { kubectl(`exec p -c shell -- sh -c '${line}'`).stdout }
        cluster(#{ nodes: 1, images: #{ "shop/api": #{ partial: true, ports: [9000] } } });
        kubectl("apply -f pod.json");
        wait("pod/p", "Ready");
    "#;
    let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"}, "spec": spec});

    let folder = Folder::new(name);
    folder.write("pod.json", &pod.to_string());
    folder.script(&format!("{prelude}{script}")).ends(0)
}

fn shell(image: &str) -> Value {
    json!({"name": "shell", "image": image, "command": ["sleep", "1d"]})
}

#[test]
fn netstat_lists_the_ports_of_all_containers_also_for_a_probe() {
    let mut shell = shell("busybox:1.36");
    shell["readinessProbe"] = json!({"exec": {"command": ["sh", "-c", "netstat -ltn | grep :80"]}});
    let spec = json!({"containers": [
        shell,
        {"name": "web", "image": "nginx:1.27", "ports": [{"containerPort": 81}]},
        {"name": "local", "image": "busybox:1.36", "command": ["nc", "-lk", "-s", "127.0.0.1", "-p", "70"]},
        {"name": "described", "image": "shop/api"},
        {"name": "declared", "image": "shop/unknown", "ports": [{"containerPort": 53, "protocol": "UDP"}]},
    ]});
    let script = r#"
        let ports = inside("netstat -lnp");
        for port in ["0.0.0.0:80 ", "127.0.0.1:70 ", ":9000 ", ":53 "] { expect(ports.contains(port), port); }
        expect(!ports.contains(":81 "), "a declaration opens no port of nginx");
        expect(!ports.contains("nginx"), "the process is not visible");
    "#;
    run("tools-netstat", &spec, script);
}

#[test]
fn ss_names_a_process_that_is_shared() {
    let containers = json!([shell("shop/tools"), {"name": "web", "image": "nginx:1.27"}]);
    let spec = json!({"shareProcessNamespace": true, "containers": containers});
    run("tools-ss", &spec, r#"expect(inside("ss -Hltnp | head -1").contains("nginx"), "it is named");"#);
}

#[test]
fn what_a_program_ignores_is_an_assumption() {
    let spec = json!({"containers": [{"name": "shell", "image": "nginx:1.27"}]});
    let script = r#"
        inside("touch a; rm -i a");
        inside(`echo "auth_basic staff;" > /etc/nginx/conf.d/a.conf; nginx -s reload; sleep 1; curl -s localhost`);
    "#;
    run("tools-ignored", &spec, script)
        .says("`-i` of rm in pod/p is not simulated: it is assumed to have no effect")
        .says("`auth_basic` of nginx in pod/p is not simulated");
}

#[test]
fn options_have_their_effect_or_are_refused() {
    let script = r#"
        for row in [
            ["timeout --preserve-status 1 sleep 5; echo $?", "143"],
            ["echo abc | tr -t abc x", "xbc"],
            ["install -D /etc/hostname /tmp/a/b/name; ls /tmp/a/b", "name"],
            ["ip addr show eth0 | grep -c inet", "1"],
            ["curl --retry 9 --retry-connrefused --retry-max-time 2 localhost 2>&1 | grep -c Will", "2"],
            ["yq -p xml . 2>&1; true", "does not simulate"],
            ["find . -execdir true 2>&1; true", "does not simulate"],
        ] {
            expect(inside(row[0]).contains(row[1]), row[0]);
        }
    "#;
    run("tools-options", &json!({"containers": [shell("shop/tools")]}), script);
}
