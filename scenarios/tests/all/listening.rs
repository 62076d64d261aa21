//! A port is open while a process listens: what hooks, probes, shells and proxies do to the requests for one pod.

use serde_json::{Value, json};

use crate::folder::Folder;

const IMAGES: &str = r##"
[images."own/app"]
base = "busybox"
entrypoint = ["/app"]
ports = [80]
starts = "4s"
stop = "4s"
files = { "/leave.sh" = "#!/bin/sh\nsleep 4\n" }

[images."own/bare"]
ports = [80]

[images."own/deaf"]
ports = [80]
stop = "never"
"##;

/// Samples the pod 2 s and 8 s after its start, and 2 s and 6 s after its deletion.
const SCRIPT: &str = r#"
fn sample() {
    let users = traffic("service/web", #{ rps: 50, arrivals: "even" }); // may have no effect
    run_for("200ms");
    users.end();
    if users.lost == 0 { "ok" } else { "fails" }
}
fn read(path) { kubectl(`get pod web -o jsonpath={.status.${path}}`).stdout }
run_for("10s");
kubectl("apply -f pod.json");
while read("phase") == "Pending" { run_for("100ms"); }
let seen = "";
for wait in ["2s", "6s"] {
    run_for(wait);
    let is_ready = !read("containerStatuses[*].ready").contains("false");
    seen += sample() + if is_ready { " " } else { "(unready) " };
}
kubectl("delete pod web --wait=false");
seen += "|";
for wait in ["2s", "4s"] {
    run_for(wait);
    seen += " " + sample();
}
print(`SEEN ${seen}`);
"#;

const PROXY: &str = "server { listen 80; location / { proxy_pass http://localhost:9000; } }";

/// A pod, and the configuration that it can mount for nginx.
struct Case {
    name: String,
    spec: Value,
    annotations: Value,
    configuration: String,
}

impl Case {
    fn new(name: &str, image: &str, mut container: Value) -> Case {
        container["name"] = "main".into();
        container["image"] = image.into();
        container["ports"] = json!([{"containerPort": 80}]);
        let volumes = json!([{"name": "nginx", "configMap": {"name": "nginx"}}]);
        let spec = json!({"containers": [container], "volumes": volumes});
        Case { name: format!("{image}, {name}"), spec, annotations: json!({}), configuration: String::new() }
    }

    fn with_hook(image: &str, script: &str) -> Case {
        Case::new(script, image, json!({"lifecycle": {"preStop": {"exec": {"command": ["sh", "-c", script]}}}}))
    }

    fn with_probe(image: &str, script: &str) -> Case {
        let probe = json!({"exec": {"command": ["sh", "-c", script]}, "periodSeconds": 1});
        let mut case = Case::new(script, image, json!({"readinessProbe": probe}));
        case.annotations = json!({"wavetank.dev/listens-after": "4s"});
        case
    }

    fn with_script(image: &str, script: &str) -> Case {
        Case::new(script, image, json!({"command": ["sh", "-c", script]}))
    }

    /// nginx outlives a backend that needs 4 s to start.
    fn with_proxy(name: &str, configuration: &str) -> Case {
        let mounts = json!([{"name": "nginx", "mountPath": "/etc/nginx/conf.d"}]);
        let container = json!({"volumeMounts": mounts, "lifecycle": {"preStop": {"sleep": {"seconds": 4}}}});
        let mut case = Case::new(name, "nginx", container);
        case.spec["containers"].as_array_mut().unwrap().push(json!({"name": "backend", "image": "other/app"}));
        case.annotations = json!({"wavetank.dev/listens-after.backend": "4s"});
        case.configuration = configuration.to_owned();
        case
    }

    fn write_files(&self, folder: &Folder) {
        let metadata = json!({"name": "web", "labels": {"app": "web"}, "annotations": self.annotations});
        let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": self.spec});
        let spec = json!({"selector": {"app": "web"}, "ports": [{"port": 80}], "publishNotReadyAddresses": true});
        let service = json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": spec});
        let data = json!({"default.conf": self.configuration});
        let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "nginx"}, "data": data});
        folder
            .write("pod.json", &json!({"apiVersion": "v1", "kind": "List", "items": [map, service, pod]}).to_string());
        folder.write("wavetank.toml", IMAGES);
    }
}

fn observe_pod(folder: &Folder, programs_work: bool) -> String {
    let cluster =
        format!("cluster(#{{ nodes: 1, kube_proxy: true, kubelet: #{{ programs_work: {programs_work} }} }});");
    let printed = folder.script(&format!("{cluster}{SCRIPT}")).ends(0).stdout;
    printed.lines().find_map(|line| line.split_once("SEEN ")).unwrap().1.to_owned()
}

/// A line for each case, and a second one if the result differs where programs are assumed to work.
fn observe_cases(name: &str, cases: &[Case]) -> String {
    let folder = Folder::new(&format!("listening-{name}"));
    let mut table = String::new();
    for case in cases {
        case.write_files(&folder);
        let simulated = observe_pod(&folder, false);
        let trusted = observe_pod(&folder, true);
        table += &format!("{}: {simulated}\n", case.name);
        if trusted != simulated {
            table += &format!("  trusted: {trusted}\n");
        }
    }
    table
}

#[test]
fn a_hook_keeps_the_port_open_until_it_stops_the_server_or_ends() {
    let cases = [
        Case::with_hook("nginx", "nginx -s quit; sleep 9"),
        Case::with_hook("nginx", "sleep 4; nginx -s stop; sleep 9"),
        Case::with_hook("nginx", "kill 1; sleep 9"),
        Case::with_hook("nginx", "sleep ${DELAY:-4}"),
        Case::with_hook("nginx", "cat /etc/missing && sleep 4"),
        Case::with_hook("traefik/whoami", "sleep 9"),
        Case::with_hook("own/app", "kill 1; sleep 9"),
        Case::with_hook("own/app", "/leave.sh"),
        Case::with_hook("own/bare", "sleep 9"),
        Case::with_hook("other/app", "unregister; sleep 4"),
    ];
    insta::assert_snapshot!(observe_cases("hooks", &cases), @r"
    nginx, nginx -s quit; sleep 9: ok ok | fails fails
    nginx, sleep 4; nginx -s stop; sleep 9: ok ok | ok fails
    nginx, kill 1; sleep 9: ok ok | fails fails
    nginx, sleep ${DELAY:-4}: ok ok | ok fails
    nginx, cat /etc/missing && sleep 4: ok ok | fails fails
      trusted: ok ok | ok fails
    traefik/whoami, sleep 9: ok ok | fails fails
    own/app, kill 1; sleep 9: fails ok | fails fails
    own/app, /leave.sh: fails ok | ok fails
    own/bare, sleep 9: ok ok | fails fails
    other/app, unregister; sleep 4: ok ok | ok fails
    ");
}

#[test]
fn a_probe_waits_for_the_port_only_if_it_may_look_at_it() {
    let cases = [
        Case::with_probe("own/app", "pgrep app"),
        Case::with_probe("own/app", "nc -z localhost 80"),
        Case::with_probe("own/app", "wget -qO- localhost"),
        Case::with_probe("nginx", "test -f /run/nginx.pid"),
        Case::with_probe("nginx", "cat /tmp/ready"),
        Case::with_probe("nginx", "curl -f localhost"),
        Case::with_probe("other/app", "true"),
        Case::with_probe("other/app", "test -e /proc/1"),
        Case::with_probe("other/app", "pgrep app"),
        Case::with_probe("other/app", "cat /tmp/ready"),
        Case::with_probe("other/app", "healthcheck"),
    ];
    insta::assert_snapshot!(observe_cases("probes", &cases), @r"
    own/app, pgrep app: fails ok | fails fails
    own/app, nc -z localhost 80: fails(unready) ok | fails fails
    own/app, wget -qO- localhost: fails(unready) ok | fails fails
    nginx, test -f /run/nginx.pid: fails ok | fails fails
    nginx, cat /tmp/ready: fails(unready) ok(unready) | fails fails
    nginx, curl -f localhost: fails(unready) ok | fails fails
    other/app, true: fails ok | fails fails
    other/app, test -e /proc/1: fails ok | fails fails
    other/app, pgrep app: fails ok | fails fails
    other/app, cat /tmp/ready: fails(unready) ok | fails fails
    other/app, healthcheck: fails(unready) ok | fails fails
    ");
}

#[test]
fn a_server_serves_until_a_signal_reaches_it() {
    let cases = [
        Case::with_script("own/app", "/app"),
        Case::with_script("own/app", "exec /app"),
        Case::with_script("own/app", "/app; exit 1"),
        Case::with_script("own/app", "/app & wait"),
        Case::with_script("own/app", "trap 'kill $!; wait' TERM; /app & wait"),
        Case::with_script("own/app", "trap 'sleep 4; kill $!; wait' TERM; /app & wait"),
        Case::with_script("nginx", "nginx -g 'daemon off;'; exit 1"),
        Case::with_script("other/app", "serve | tee /tmp/log"),
        Case::with_script("other/app", "prepare && serve"),
        Case::new("no handler", "own/deaf", json!({})),
    ];
    insta::assert_snapshot!(observe_cases("signals", &cases), @r"
    own/app, /app: fails ok | fails fails
    own/app, exec /app: fails ok | fails fails
    own/app, /app; exit 1: fails ok | ok ok
    own/app, /app & wait: fails ok | ok ok
    own/app, trap 'kill $!; wait' TERM; /app & wait: fails ok | fails fails
    own/app, trap 'sleep 4; kill $!; wait' TERM; /app & wait: fails ok | ok fails
    nginx, nginx -g 'daemon off;'; exit 1: ok ok | ok ok
    other/app, serve | tee /tmp/log: ok ok | ok ok
    other/app, prepare && serve: ok ok | fails fails
    own/deaf, no handler: ok ok | ok ok
    ");
}

#[test]
fn a_proxy_fails_while_its_backend_does_not_listen() {
    let mut probed = Case::with_proxy("probed", PROXY);
    probed.spec["containers"][0]["readinessProbe"] =
        json!({"httpGet": {"port": 80}, "periodSeconds": 1, "failureThreshold": 1});

    let mut sidecar = Case::with_proxy("backend as sidecar", PROXY);
    let mut backend = sidecar.spec["containers"].as_array_mut().unwrap().remove(1);
    backend["restartPolicy"] = "Always".into();
    sidecar.spec["initContainers"] = json!([backend]);
    sidecar.annotations = json!({});

    let upstream = "upstream app { server 127.0.0.1:9000; } server { location / { proxy_pass http://app; } }";
    let cases = [
        Case::with_proxy("plain", PROXY),
        probed,
        sidecar,
        Case::with_proxy("upstream", upstream),
        Case::with_proxy("other path", &PROXY.replace("location /", "location /api")),
        Case::with_proxy(
            "unknown host",
            &format!("upstream far {{ server far.elsewhere.svc.cluster.local; }} {PROXY}"),
        ),
        Case::with_proxy("unknown file", &format!("include extra.conf; {PROXY}")),
    ];
    insta::assert_snapshot!(observe_cases("proxies", &cases), @r"
    nginx, plain: fails ok | fails fails
    nginx, probed: fails(unready) ok | fails fails
    nginx, backend as sidecar: ok ok | ok fails
    nginx, upstream: fails ok | fails fails
    nginx, other path: ok ok | ok fails
    nginx, unknown host: fails(unready) fails(unready) | fails fails
      trusted: fails ok | fails fails
    nginx, unknown file: fails(unready) fails(unready) | fails fails
      trusted: ok ok | ok fails
    ");
}

#[test]
fn a_kept_connection_stays_with_a_proxy_that_fails() {
    let folder = Folder::new("listening-kept");
    Case::with_proxy("plain", PROXY).write_files(&folder);
    let script = r#"
        cluster(#{ nodes: 1 });
        kubectl("apply -f pod.json");
        run_for("30s");
        let users = traffic("service/web", #{ rps: 10, arrivals: "even", keep_alive: 1 });
        kubectl("run spare --image=nginx --labels=app=spare");
        run_for("10s");
        kubectl("set selector service web app=spare");
        run_for("5s");
        kubectl("delete pod web");
        expect(users.lost in 38..43, `requests fail for the 4 s of the hook (${users.lost} lost)`);
    "#;
    folder.script(script).ends(0).says("with status 502");
}

#[test]
fn a_command_in_a_trusted_proxy_sees_its_updated_volume() {
    let folder = Folder::new("listening-volume");
    Case::with_proxy("plain", PROXY).write_files(&folder);
    let script = r#"
        cluster(#{ from: "pod.json", derive: true });
        run_for("30s");
        for text in ["first", "second"] {
            kubectl(`patch configmap nginx -p '{"data": {"note": "${text}"}}'`);
            run_for("2m");
            expect(kubectl("exec web -c main -- cat /etc/nginx/conf.d/note").stdout.contains(text), "it is updated");
        }
    "#;
    folder.script(script).ends(0);
}
