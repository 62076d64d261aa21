use serde_json::{Value, json};

use crate::testing::fake_server::{FakeServer, Printed};

/// A server with a pod and a node.
fn server() -> FakeServer {
    let mut server = FakeServer::default();
    let pod = json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": "web", "namespace": "default", "labels": {"app": "web"}, "uid": "u"},
        "spec": {"nodeName": "worker-1", "securityContext": {}, "containers": [
            {"name": "app", "image": "app:1", "args": ["serve"], "readinessProbe": {}}, {"name": "log", "image": "log:1"}]},
        "status": {"phase": "Running"},
    });
    server.objects.insert("pods/default/web".into(), pod);
    let node = json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "worker-1"}});
    server.objects.insert("nodes//worker-1".into(), node);
    server
}

fn pod<'a>(server: &'a FakeServer, name: &str) -> &'a Value {
    &server.objects[&format!("pods/default/{name}")]
}

fn error(line: &str) -> String {
    let Printed { stderr, exit_code, .. } = server().kubectl(line);
    assert_eq!(exit_code, 1, "{line}");
    stderr.trim_end().to_owned()
}

#[test]
fn a_container_is_added_to_a_running_pod() {
    let mut server = server();
    let printed = server.kubectl("debug web --image=busybox:1.36 --target=app --env=B=2,A=1 -- sleep 60");
    let container = pod(&server, "web")["spec"]["ephemeralContainers"][0].clone();
    let name = container["name"].as_str().expect("a name").to_owned();
    assert!(name.starts_with("debugger-") && name.len() == 14, "{name}");
    assert_eq!(
        printed.stdout,
        format!(
            "Targeting container \"app\". If you don't see processes from this container it may be because the container \
             runtime doesn't support this feature.\nDefaulting debug container name to {name}.\n"
        )
    );
    let expected = json!({
        "name": name, "image": "busybox:1.36", "command": ["sleep", "60"], "targetContainerName": "app", "resources": {},
        "terminationMessagePolicy": "File", "securityContext": {"capabilities": {"add": ["SYS_PTRACE"]}},
        "env": [{"name": "A", "value": "1"}, {"name": "B", "value": "2"}],
    });
    assert_eq!(container, expected);
    assert_eq!(server.calls, ["get pods", "patch pods/ephemeralcontainers"]);
    let printed = server.kubectl("debug web --image=busybox -c second -q");
    assert_eq!((printed.stdout.as_str(), printed.exit_code), ("", 0));
    assert_eq!(pod(&server, "web")["spec"]["ephemeralContainers"][1]["name"], "second");
}

#[test]
fn a_copy_has_what_the_flags_say() {
    let mut server = server();
    let printed = server.kubectl("debug web --copy-to=copy --container=app --set-image=*=tools:2 -- sh -c true");
    assert_eq!((printed.stdout.as_str(), printed.exit_code), ("", 0));
    let copy = pod(&server, "copy");
    let containers = json!([
        {"name": "app", "image": "tools:2", "command": ["sh", "-c", "true"],
            "securityContext": {"capabilities": {"add": ["SYS_PTRACE"]}}},
        {"name": "log", "image": "tools:2"}]);
    assert_eq!((&copy["spec"]["containers"], &copy["spec"]["shareProcessNamespace"]), (&containers, &json!(true)));
    assert_eq!((&copy["metadata"]["labels"], &copy["spec"]["nodeName"]), (&Value::Null, &Value::Null));
    let line = "debug web --copy-to=other --image=busybox --replace --same-node --keep-labels --share-processes=false";
    let printed = server.kubectl(line);
    assert!(printed.stdout.starts_with("Defaulting debug container name to debugger-"), "{printed:?}");
    let copy = pod(&server, "other");
    assert_eq!((&copy["spec"]["nodeName"], &copy["metadata"]["labels"]["app"]), (&json!("worker-1"), &json!("web")));
    assert_eq!(copy["spec"]["shareProcessNamespace"], false);
    assert!(!server.objects.contains_key("pods/default/web"), "it is replaced");
}

#[test]
fn a_pod_on_a_node_sees_the_node() {
    let mut server = server();
    let printed = server.kubectl("debug node/worker-1 --image=busybox");
    let (key, made) = server.objects.iter().find(|(key, _)| key.contains("node-debugger")).expect("a pod");
    let name = key.trim_start_matches("pods/default/");
    let expected = format!("Creating debugging pod {name} with container debugger on node worker-1.\n");
    assert_eq!((printed.stdout, name.len()), (expected, "node-debugger-worker-1-xxxxx".len()));
    let expected = json!({
        "containers": [{"name": "debugger", "image": "busybox", "resources": {}, "terminationMessagePolicy": "File",
            "volumeMounts": [{"mountPath": "/host", "name": "host-root"}]}],
        "nodeName": "worker-1", "restartPolicy": "Never", "tolerations": [{"operator": "Exists"}],
        "volumes": [{"name": "host-root", "hostPath": {"path": "/"}}],
        "hostNetwork": true, "hostPID": true, "hostIPC": true,
    });
    assert_eq!(made["spec"], expected);
}

#[test]
fn profiles_decide_what_the_container_may_do() {
    let context = |profile: &str| {
        let mut server = server();
        let printed = server.kubectl(&format!("debug web --image=busybox -c d --profile={profile}"));
        assert_eq!(printed.exit_code, 0, "{printed:?}");
        pod(&server, "web")["spec"]["ephemeralContainers"][0]["securityContext"].clone()
    };
    assert_eq!((context("baseline"), context("legacy")), (Value::Null, Value::Null));
    assert_eq!(context("sysadmin"), json!({"privileged": true}));
    assert_eq!(context("netadmin"), json!({"capabilities": {"add": ["NET_ADMIN", "NET_RAW"]}}));
    assert_eq!(context("restricted")["runAsNonRoot"], true);
    assert_eq!(error("debug web --image=busybox --profile=other"), "error: unknown profile: other");
}

#[test]
fn a_custom_profile_adds_fields() {
    let mut server = server();
    server.files.insert("more.yaml".into(), "env:\n- name: A\n  value: x\nsecurityContext:\n  runAsUser: 0\n".into());
    server.kubectl("debug web --image=busybox -c d --custom=more.yaml");
    let container = &pod(&server, "web")["spec"]["ephemeralContainers"][0];
    assert_eq!((&container["env"][0]["value"], &container["securityContext"]["runAsUser"]), (&json!("x"), &json!(0)));
    assert_eq!(container["securityContext"]["capabilities"]["add"], json!(["SYS_PTRACE"]));
    server.files.insert("wrong.json".into(), "{\"image\": \"x\"}".into());
    let printed = server.kubectl("debug web --image=busybox --custom=wrong.json");
    let why = "error: name, command, image, lifecycle and volume devices are not modifiable via custom profile\n";
    assert_eq!(printed.stderr, why);
}

#[test]
fn flags_that_do_not_fit_are_refused() {
    for (line, why) in [
        ("debug web", "error: you must specify --image when not using --copy-to."),
        ("debug --image=busybox", "error: NAME or filename is required for debug"),
        ("debug web --image=busybox --replace", "error: --replace may only be used with --copy-to."),
        ("debug web --copy-to=x", "error: you must specify --image, --set-image or command arguments."),
        ("debug web --image=Busybox", "error: invalid image name \"Busybox\": invalid reference format"),
        ("debug web --image=busybox -t", "error: -i/--stdin is required for containers with -t/--tty=true"),
        ("debug none --image=busybox", "Error from server (NotFound): pods \"none\" not found"),
    ] {
        assert_eq!(error(line), why);
    }
    let mut server = server();
    server.objects.insert("deployments/default/d".into(), json!({"metadata": {"name": "d"}}));
    let printed = server.kubectl("debug deploy/d --image=busybox");
    assert_eq!(printed.stderr, "error: \"apps/v1, Kind=Deployment\" not supported by debug\n");
}
