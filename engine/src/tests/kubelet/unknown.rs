//! Tests of scripts in images that are not known, and of containers that are opened late.

use serde_json::{Value, json};

use super::inside::{create, exec, shell, state};
use super::shown;
use crate::tests::cluster::Cluster;
use objects::{Key, Kind};
use protocol::assumption::AssumptionKind;
use protocol::profiles;
use protocol::request::Propagation;
use protocol::setup::Setup;

const UNKNOWN: &str = "example.com/app:1";

/// The exit code of a container, and whether it is reported as an assumption.
fn end_of(container: Value, mut spec: Value) -> (Value, bool) {
    let mut cluster = Cluster::new();
    spec["restartPolicy"] = "Never".into();
    create(&mut cluster, "box", container, spec);
    cluster.run(40_000);
    let is_assumed = cluster.world.take_assumptions().iter().any(|it| it.shortcut == AssumptionKind::GuessedProgram);
    (state(&cluster, "box")["state"]["terminated"]["exitCode"].clone(), is_assumed)
}

#[test]
fn a_script_fails_unless_it_has_missed_what_the_real_image_may_have() {
    for (image, script, code, is_assumed) in [
        (UNKNOWN, "curl -fsS http://nowhere/api/x -o /var/tmp/x", 6, false),
        (UNKNOWN, "echo /etc/app.conf is wrong; date; exit 1", 1, false),
        (UNKNOWN, "touch /ready; cat /tmp/none", 1, false),
        (UNKNOWN, "tar xf plugins.tgz -C /tmp", 0, true),
        (UNKNOWN, "/bin/cp /usr/local/bin/app /tmp", 0, true),
        (UNKNOWN, "command -v jq || exit 1", 0, true),
        (UNKNOWN, "cat $APP_HOME/VERSION", 0, true),
        (UNKNOWN, "chown -R app:app /tmp", 0, true),
        (UNKNOWN, "./migrate; exit 3", 3, true),
        (UNKNOWN, "helper & sleep 20; exit 3", 3, true),
        (UNKNOWN, "if ./is-broken; then exit 3; fi", 0, true),
        ("bitnami/redis:7", "cp /opt/bitnami/redis.conf /tmp", 0, true),
        ("busybox:1.36", "cp /opt/plugin /tmp", 1, false),
        ("busybox:1.36", "echo never > /sys/kernel/mm/transparent_hugepage/enabled", 0, true),
    ] {
        let container = json!({"image": image, "command": shell(script)});
        assert_eq!(end_of(container, json!({})), (json!(code), is_assumed), "{script}");
    }
}

#[test]
fn a_script_does_not_find_an_interpreter_that_its_image_lacks() {
    for (image, script, code, is_assumed) in [
        ("nginx:1.27", "python3 -m http.server", 127, false),
        ("nginx:1.27", "pip install flask && /usr/local/bin/python3.12 app.py", 127, false),
        ("busybox:1.36", "echo starting; exec java -jar app.jar", 127, false),
        ("python:3.12", "node server.js", 127, false),
        ("node:22-slim", "python3 build.py", 127, false),
        ("redis:7", "sleep 1; ruby seed.rb", 127, false),
        ("nginx:1.27", "python3 check.py || exit 4", 4, false),
        ("python:3.12-alpine", "python3 app.py", 0, true),
        ("node:22", "python3 build.py", 0, true),
        ("rockylinux:9", "python3 app.py", 0, true),
        ("alpine", "apk add python3 && python3 app.py", 0, true),
        ("alpine", "export PATH=/tools:$PATH; python3 app.py", 0, true),
        ("alpine", "/opt/venv/bin/python app.py", 0, true),
        ("example.com/team/python:3", "node server.js", 0, true),
        (UNKNOWN, "python3 app.py", 0, true),
    ] {
        let container = json!({"image": image, "command": shell(script)});
        assert_eq!(end_of(container, json!({})), (json!(code), is_assumed), "{image}: {script}");
    }
}

#[test]
fn a_container_does_not_start_with_an_interpreter_that_its_image_lacks() {
    let end = |image: &str, command: &[&str]| end_of(json!({"image": image, "command": command}), json!({})).0;
    assert_eq!(end("nginx:1.27", &["python3", "app.py"]), 128);
    assert_eq!(end("python:3.12", &["npm", "start"]), 128);
    for (image, code) in [("redis:7-alpine", 128), ("curlimages/curl", 128), ("redis:7", 0), ("postgres:17-alpine", 0)]
    {
        assert_eq!(end(image, &["/bin/bash", "-c", "true"]), code, "{image}");
    }
    assert_eq!(end("nginx:1.27-alpine-perl", &["perl", "app.pl"]), 0);

    // The entry point of nginx is a script, which starts its arguments.
    assert_eq!(end_of(json!({"image": "nginx:1.27", "args": ["python3", "app.py"]}), json!({})).0, 127);

    let mounts = json!([{"name": "tools", "mountPath": "/usr/local"}]);
    let container = json!({"image": "nginx:1.27", "command": ["python3", "app.py"], "volumeMounts": mounts});
    assert_eq!(end_of(container, json!({"volumes": [{"name": "tools", "emptyDir": {}}]})), (json!(0), true));
}

#[test]
fn what_follows_an_unknown_program_takes_its_time() {
    let container = json!({"image": UNKNOWN, "command": shell("./job; sleep 3600")});
    assert_eq!(end_of(container, json!({})), (Value::Null, true));
}

#[test]
fn a_first_argument_may_be_meant_for_the_entry_point() {
    assert_eq!(end_of(json!({"image": UNKNOWN, "args": ["install", "--crds"]}), json!({})).0, 0);
    assert_eq!(end_of(json!({"image": UNKNOWN, "args": ["curl", "http://nowhere"]}), json!({})).0, 6);
}

#[test]
fn a_probe_follows_the_files_of_the_script_and_not_those_of_the_image() {
    let mut cluster = Cluster::new();
    for (name, path) in [("made", "/ready"), ("shipped", "/app/VERSION")] {
        let probe = json!({"exec": {"command": ["cat", path]}, "periodSeconds": 1});
        let script = shell("sleep 30; touch /ready; sleep 3600");
        create(&mut cluster, name, json!({"image": UNKNOWN, "command": script, "readinessProbe": probe}), json!({}));
    }
    cluster.run(20_000);
    assert_eq!(["made", "shipped"].map(|name| state(&cluster, name)["ready"].clone()), [false, true]);
    let checks = cluster.world.take_assumptions().into_iter().filter(|it| it.shortcut == AssumptionKind::GuessedCheck);
    assert_eq!(checks.map(|it| it.subject).collect::<Vec<_>>(), ["cat /app/VERSION"]);
    cluster.run(30_000);
    assert_eq!(state(&cluster, "made")["ready"], true);
}

#[test]
fn without_programs_a_probe_still_follows_the_file_of_its_script() {
    let mut setup = Setup::new(1, 1, 1, profiles::laptop());
    setup.kubelet.image_programs = false;
    let mut cluster = Cluster::of(setup);
    let probe = json!({"exec": {"command": ["cat", "/tmp/healthy"]}, "periodSeconds": 1});
    let script = shell("touch /tmp/healthy; sleep 30; rm -f /tmp/healthy; sleep 600");
    let quick = json!({"terminationGracePeriodSeconds": 1});
    create(&mut cluster, "box", json!({"command": script, "livenessProbe": probe}), quick);
    cluster.run(25_000);
    assert_eq!(state(&cluster, "box")["restartCount"], 0);
    cluster.run(30_000);
    assert_eq!(state(&cluster, "box")["restartCount"], 1);
}

#[test]
fn a_kubelet_may_allow_unsafe_sysctls() {
    let mut setup = Setup::new(1, 1, 1, profiles::laptop());
    setup.kubelet.allowed_unsafe_sysctls = vec!["net.core.*".to_owned()];
    let mut cluster = Cluster::of(setup);
    for (name, sysctl) in [("allowed", "net.core.somaxconn"), ("other", "kernel.msgmax")] {
        let spec = json!({"securityContext": {"sysctls": [{"name": sysctl, "value": "1"}]}});
        create(&mut cluster, name, json!({"command": ["sleep", "3600"]}), spec);
    }
    cluster.run(12_000);
    assert_eq!(
        ["allowed", "other"].map(|name| shown(&cluster, name)["status"]["phase"].clone()),
        ["Running", "Failed"]
    );
}

#[test]
fn a_container_has_the_same_files_and_variables_whenever_it_is_opened() {
    let mut cluster = Cluster::new();
    let key = |name| Key::new("default", name);
    cluster.create(Kind::ConfigMap, "default", json!({"metadata": {"name": "c"}, "data": {"k": "1"}}));
    cluster.create(Kind::Service, "default", json!({"metadata": {"name": "old"}, "spec": {"ports": [{"port": 81}]}}));
    let container = json!({
        "command": ["sleep", "9999"], "volumeMounts": [{"name": "c", "mountPath": "/c"}],
        "env": [{"name": "L", "valueFrom": {"fieldRef": {"fieldPath": "metadata.labels['later']"}}}],
    });
    let volumes = json!({"volumes": [{"name": "c", "configMap": {"name": "c"}}]});
    let pods = ["early", "late"].map(|name| create(&mut cluster, name, container.clone(), volumes.clone()));
    cluster.run(10_000);
    let script = "echo $(cat /c/k) $OLD_SERVICE_PORT [$L]";
    assert_eq!(exec(&mut cluster, pods[0], script), "1 81 []\n");
    cluster.patch(Kind::ConfigMap, key("c"), json!({"data": {"k": "2"}}));
    cluster.delete(Kind::Service, key("old"), Propagation::Background);
    for name in ["early", "late"] {
        cluster.patch(Kind::Pod, key(name), json!({"metadata": {"labels": {"later": "yes"}}}));
    }
    cluster.run(30_000);
    cluster.patch(Kind::ConfigMap, key("c"), json!({"data": {"k": "3"}}));
    assert_eq!(pods.map(|pod| exec(&mut cluster, pod, script)), ["2 81 []\n"; 2]);
}

#[test]
fn a_container_takes_as_long_to_stop_whether_it_is_run_or_predicted() {
    let steps_until_gone = |container: Value| {
        let mut cluster = Cluster::new();
        create(&mut cluster, "box", container, json!({}));
        cluster.run(10_000);
        cluster.delete(Kind::Pod, Key::new("default", "box"), Propagation::Background);
        (0..500).position(|_| {
            cluster.run(10);
            cluster.count(Kind::Pod) == 0
        })
    };
    let run = steps_until_gone(json!({"command": shell("trap 'exit 0' TERM; sleep 600 & wait")}));
    assert_eq!(run, steps_until_gone(json!({"image": UNKNOWN})));
    assert!(run > Some(0), "{run:?}");
}
