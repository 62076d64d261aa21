//! `wavetank serve` and real clients: kube-rs here, which talks as client-go does. `tests/clients/run.sh` has kubectl,
//! helm and the Python client.

#![expect(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "the test waits for a real program and reads its files"
)]

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use futures_util::TryStreamExt;
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace, Node, Pod, ServiceAccount};
use kube::api::{Api, DeleteParams, ListParams, LogParams, Patch, PatchParams, PostParams};
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::runtime::wait::{await_condition, conditions};
use kube::runtime::{WatchStreamExt, watcher};
use serde_json::json;

/// A running `wavetank serve`; it ends with this value.
pub struct Cluster {
    child: Child,
    folder: tempfile::TempDir,
}

impl Drop for Cluster {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn program() -> Command {
    Command::new(env!("CARGO_BIN_EXE_wavetank"))
}

impl Cluster {
    pub fn start(arguments: &[&str]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut command = program();
        command.current_dir(&folder).arg("serve").args(arguments).stdout(Stdio::null());
        let cluster = Cluster { child: command.spawn().unwrap(), folder };
        let began = std::time::SystemTime::now();
        while !cluster.kubeconfig().exists() {
            assert!(began.elapsed().unwrap() < Duration::from_secs(60), "the cluster has not started");
            std::thread::sleep(Duration::from_millis(20));
        }
        cluster
    }

    pub fn kubeconfig(&self) -> PathBuf {
        self.folder.path().join("wavetank.kubeconfig")
    }

    pub async fn client(&self) -> kube::Client {
        let kubeconfig = Kubeconfig::read_from(self.kubeconfig()).unwrap();
        let mut config = kube::Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await.unwrap();
        // A test wants to see each answer, also a 504.
        config.default_retry = false;
        kube::Client::try_from(config).unwrap()
    }

    pub fn ctl(&self, order: &str) -> (bool, String) {
        let output = program().current_dir(&self.folder).arg("ctl").args(order.split(' ')).output().unwrap();
        (
            output.status.success(),
            String::from_utf8(output.stdout).unwrap() + String::from_utf8(output.stderr).unwrap().as_str(),
        )
    }
}

fn deployment(replicas: i32) -> Deployment {
    let value = json!({
        "metadata": {"name": "web"},
        "spec": {"replicas": replicas, "selector": {"matchLabels": {"app": "web"}}, "template": {
            "metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "web", "image": "nginx:1.25"}]}}},
    });
    serde_json::from_value(value).unwrap()
}

#[tokio::test]
async fn a_client_library_works_as_with_a_real_cluster() {
    let cluster = Cluster::start(&["--speed", "20x"]);
    let client = cluster.client().await;
    assert_eq!(client.apiserver_version().await.unwrap().git_version, "v1.36.2");
    let nodes: Api<Node> = Api::all(client.clone());
    assert_eq!(nodes.list(&ListParams::default()).await.unwrap().items.len(), 4);

    let deployments: Api<Deployment> = Api::default_namespaced(client.clone());
    deployments.create(&PostParams::default(), &deployment(3)).await.unwrap();
    let available = conditions::is_deployment_completed();
    tokio::time::timeout(Duration::from_secs(60), await_condition(deployments.clone(), "web", available))
        .await
        .expect("the pods start in time")
        .unwrap();

    // Pages, selectors, metadata only.
    let pods: Api<Pod> = Api::default_namespaced(client.clone());
    let page = pods.list(&ListParams::default().labels("app=web").limit(2)).await.unwrap();
    let token = page.metadata.continue_.clone().expect("there is a third");
    let rest = pods.list(&ListParams::default().labels("app=web").limit(2).continue_token(&token)).await.unwrap();
    assert_eq!((page.items.len(), rest.items.len()), (2, 1));
    let names = pods.list_metadata(&ListParams::default()).await.unwrap();
    assert_eq!(names.items.len(), 3);
    let name = page.items[0].metadata.name.clone().unwrap();
    assert!(pods.logs(&name, &LogParams::default()).await.unwrap().contains("nginx"));

    // A watch that begins with what is there.
    let stream = watcher(pods.clone(), watcher::Config::default().streaming_lists()).applied_objects();
    let seen: Vec<Pod> = tokio::time::timeout(Duration::from_secs(20), async {
        let mut stream = std::pin::pin!(stream);
        let mut seen = Vec::new();
        while seen.len() < 3 {
            seen.extend(stream.try_next().await.unwrap());
        }
        seen
    })
    .await
    .expect("three pods are told");
    assert!(seen.iter().all(|pod| pod.metadata.name.as_deref().is_some_and(|name| name.starts_with("web-"))));

    // Writes of each kind, and errors as a server tells them.
    let maps: Api<ConfigMap> = Api::default_namespaced(client.clone());
    let applied = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"x": "1"}});
    maps.patch("a", &PatchParams::apply("me"), &Patch::Apply(&applied)).await.unwrap();
    let merged = maps.patch("a", &PatchParams::default(), &Patch::Merge(json!({"data": {"y": "2"}}))).await.unwrap();
    assert_eq!(merged.data.unwrap().into_keys().collect::<Vec<_>>(), ["x", "y"]);
    let dry = PostParams { dry_run: true, ..PostParams::default() };
    let other: ConfigMap = serde_json::from_value(json!({"metadata": {"name": "b"}})).unwrap();
    maps.create(&dry, &other).await.unwrap();
    assert!(maps.get_opt("b").await.unwrap().is_none());
    let exists = maps.create(&PostParams::default(), &serde_json::from_value(applied).unwrap()).await.unwrap_err();
    assert!(matches!(&exists, kube::Error::Api(status) if status.is_already_exists()), "{exists}");
    assert!(maps.delete("a", &DeleteParams::default()).await.unwrap().is_right(), "a Status: it is gone");
}

#[tokio::test]
async fn a_client_can_be_the_scheduler() {
    let cluster = Cluster::start(&["--speed", "10x"]);
    let pods: Api<Pod> = Api::default_namespaced(cluster.client().await);
    let post = PostParams::default();
    for (name, gates) in [("a", json!([])), ("gated", json!([{"name": "later"}]))] {
        let containers = json!([{"name": "web", "image": "nginx:1.25"}]);
        let spec = json!({"schedulerName": "mine", "schedulingGates": gates, "containers": containers});
        let pod = serde_json::from_value(json!({"metadata": {"name": name}, "spec": spec})).unwrap();
        pods.create(&post, &pod).await.unwrap();
    }
    let bind = async |name: &str| {
        let binding = json!({"metadata": {"name": name}, "target": {"kind": "Node", "name": "worker-2"}});
        pods.create_subresource::<_, serde_json::Value>("binding", name, &post, &binding).await
    };
    assert_eq!(bind("a").await.unwrap()["status"], "Success");
    assert!(bind("a").await.unwrap_err().to_string().contains("already assigned to node"));
    assert!(bind("gated").await.unwrap_err().to_string().contains("schedulingGates"));
    assert!(cluster.ctl("step 30s").0);
    let pod = pods.get("a").await.unwrap();
    assert_eq!(pod.spec.unwrap().node_name.unwrap(), "worker-2");
    assert_eq!(pod.status.unwrap().phase.unwrap(), "Running");
}

#[tokio::test]
async fn deletions_mind_their_preconditions_and_finalizers_can_be_removed() {
    let cluster = Cluster::start(&["--speed", "10x"]);
    let client = cluster.client().await;
    let post = PostParams::default();
    let accounts: Api<ServiceAccount> = Api::default_namespaced(client.clone());
    accounts.create(&post, &serde_json::from_value(json!({"metadata": {"name": "a"}})).unwrap()).await.unwrap();
    let other = kube::api::Preconditions { uid: Some("no uid".into()), resource_version: None };
    let refused = accounts.delete("a", &DeleteParams::default().preconditions(other)).await.unwrap_err();
    assert!(matches!(&refused, kube::Error::Api(status) if status.code == 409), "{refused}");
    assert!(accounts.delete("a", &DeleteParams::default()).await.unwrap().is_left(), "the object, not a Status");

    let namespaces: Api<Namespace> = Api::all(client);
    let stuck = json!({"metadata": {"name": "stuck"}, "spec": {"finalizers": ["example.com/never"]}});
    namespaces.create(&post, &serde_json::from_value(stuck).unwrap()).await.unwrap();
    namespaces.delete("stuck", &DeleteParams::default()).await.unwrap();
    assert!(cluster.ctl("step 1m").0);
    let stuck = Namespace { spec: Some(Default::default()), ..namespaces.get("stuck").await.unwrap() };
    namespaces.replace_subresource("finalize", "stuck", &post, &stuck).await.unwrap();
    assert!(cluster.ctl("step 1m").0);
    assert!(namespaces.get_opt("stuck").await.unwrap().is_none());
}

#[tokio::test]
async fn a_paused_cluster_answers_and_waits() {
    let cluster = Cluster::start(&["--record", "session.rhai", "--speed", "100x"]);
    assert!(cluster.ctl("pause").0);
    let deployments: Api<Deployment> = Api::default_namespaced(cluster.client().await);
    deployments.create(&PostParams::default(), &deployment(1)).await.unwrap();
    let available = async || deployments.get("web").await.unwrap().status.unwrap().available_replicas;
    tokio::time::sleep(Duration::from_millis(300)).await;
    assert_eq!(available().await, None);
    assert!(cluster.ctl("step 30s").0);
    assert_eq!(available().await, Some(1));
    let live = cluster.ctl("fingerprint").1;
    let again = cluster.folder.path().join("again.rhai");
    std::fs::copy(cluster.folder.path().join("session.rhai.part"), &again).unwrap();
    assert_eq!(fingerprint(&again), live.trim());
}

#[tokio::test]
async fn an_assumption_is_a_warning_for_one_client() {
    let cluster = Cluster::start(&["--speed", "100x"]);
    let client = cluster.client().await;
    let warnings = async |request| -> String {
        let response = client.send(request).await.unwrap();
        response.headers().get_all("warning").iter().map(|text| text.to_str().unwrap()).collect()
    };
    let pods = kube::core::Request::new("/api/v1/namespaces/default/pods");
    let pod =
        json!({"metadata": {"name": "a"}, "spec": {"hostIPC": true, "containers": [{"name": "a", "image": "shop:1"}]}});
    let created = warnings(pods.create(&PostParams::default(), pod.to_string().into()).unwrap().map(Into::into)).await;
    assert!(created.starts_with("299 - \"wavetank: hostIPC of pod/a has no effect"), "{created}");
    assert!(cluster.ctl("step 30s").0);
    let list = async || warnings(pods.list(&ListParams::default()).unwrap().map(Into::into)).await;
    assert!(list().await.contains("wavetank: the image shop:1 of pod/a is not known"));
    assert_eq!(list().await, "");
}

#[test]
fn assumptions_are_lines_in_the_terminal_and_can_be_an_exit_code() {
    let folder = crate::folder::Folder::new("serve-strict");
    folder.write("a.rhai", "cluster(); kubectl(\"run a --image=shop:1\"); run_for(\"9s\");");
    folder
        .run("serve a.rhai --strict -- true")
        .ends(5)
        .prints_error("wavetank: the image shop:1 of pod/a is not known");
}

#[tokio::test]
async fn a_second_cluster_leaves_the_credentials_of_the_first() {
    let cluster = Cluster::start(&[]);
    let second = ["serve", "--kubeconfig", "wavetank.kubeconfig", "--", "true"];
    let output = program().current_dir(&cluster.folder).args(second).output().unwrap();
    let text = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.code() == Some(2) && text.contains("a cluster that is running"), "{text}");
    Api::<Node>::all(cluster.client().await).get("worker-1").await.unwrap();
}

/// Only Linux has all of 127.0.0.0/8 without further setup.
#[cfg(target_os = "linux")]
#[tokio::test]
async fn the_address_can_be_chosen() {
    let cluster = Cluster::start(&["--address", "127.0.0.2"]);
    assert!(std::fs::read_to_string(cluster.kubeconfig()).unwrap().contains("https://127.0.0.2:"));
    Api::<Node>::all(cluster.client().await).get("worker-1").await.unwrap();
}

#[tokio::test]
async fn a_wrong_token_is_refused_on_open_paths_too() {
    let cluster = Cluster::start(&["--bare"]);
    let mut kubeconfig = Kubeconfig::read_from(cluster.kubeconfig()).unwrap();
    for user in &mut kubeconfig.auth_infos {
        user.auth_info.as_mut().unwrap().token = Some("wrong".into());
    }
    let config = kube::Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await.unwrap();
    let refused = kube::Client::try_from(config).unwrap().apiserver_version().await.unwrap_err();
    assert!(matches!(&refused, kube::Error::Api(status) if status.code == 401), "{refused}");
}

#[tokio::test]
async fn a_client_certificate_stands_for_the_token() {
    let cluster = Cluster::start(&["--bare", "--client-certificate"]);
    for (token, keeps_certificate, is_admitted) in
        [(None, true, true), (Some("wrong"), true, false), (None, false, false)]
    {
        let kubeconfig = Kubeconfig::read_from(cluster.kubeconfig()).unwrap();
        let mut config = kube::Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await.unwrap();
        config.auth_info.token = token.map(Into::into);
        if !keeps_certificate {
            (config.auth_info.client_certificate_data, config.auth_info.client_key_data) = (None, None);
        }
        let client = kube::Client::try_from(config).unwrap();
        match Api::<Pod>::default_namespaced(client).list(&ListParams::default()).await {
            Ok(_) => assert!(is_admitted),
            Err(error) => assert!(!is_admitted && matches!(&error, kube::Error::Api(it) if it.code == 401), "{error}"),
        }
    }
}

#[tokio::test]
async fn nothing_is_told_without_the_token() {
    let cluster = Cluster::start(&[]);
    let mut kubeconfig = Kubeconfig::read_from(cluster.kubeconfig()).unwrap();
    for user in &mut kubeconfig.auth_infos {
        user.auth_info.as_mut().unwrap().token = None;
    }
    let config = kube::Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await.unwrap();
    let client = kube::Client::try_from(config).unwrap();
    client.apiserver_version().await.expect("the version is open");
    let refused = Api::<Pod>::default_namespaced(client).list(&ListParams::default()).await.unwrap_err();
    assert!(matches!(&refused, kube::Error::Api(status) if status.code == 401), "{refused}");
    #[cfg(unix)]
    {
        use std::os::unix::fs::PermissionsExt;
        let mode = cluster.kubeconfig().metadata().unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600, "only its owner reads the token");
    }
}

#[tokio::test]
async fn a_recorded_session_repeats_itself() {
    let cluster = Cluster::start(&["--record", "session.rhai", "--speed", "10x"]);
    let deployments: Api<Deployment> = Api::default_namespaced(cluster.client().await);
    deployments.create(&PostParams::default(), &deployment(2)).await.unwrap();
    assert!(cluster.ctl("step 20s").0);
    let (done, told) = cluster.ctl("crash node/worker-1");
    assert!(done, "{told}");
    assert!(cluster.ctl("step 2m").0);
    let (done, told) = cluster.ctl("explode");
    assert!(!done && told.contains("unrecognized subcommand 'explode'"), "{told}");
    let live = cluster.ctl("fingerprint");
    assert!(live.0, "{}", live.1);
    let part = cluster.folder.path().join("session.rhai.part");
    let recording = std::fs::read_to_string(&part).unwrap();
    let again = cluster.folder.path().join("again.rhai");
    std::fs::write(&again, recording).unwrap();
    let fingerprints: Vec<String> = (0..2).map(|_| fingerprint(&again)).collect();
    assert_eq!(fingerprints, [live.1.trim(), live.1.trim()]);
}

#[tokio::test]
async fn a_session_and_its_replay_have_the_same_planned_faults() {
    let folder = tempfile::tempdir().unwrap();
    let script = folder.path().join("planned.rhai");
    let text = r#"cluster(#{ nodes: 2 }); during("0s", "9s", || crash("node/worker-1")); at("5s", || run_for("1m"));"#;
    std::fs::write(&script, text).unwrap();

    let cluster = Cluster::start(&[script.to_str().unwrap(), "--record", "session.rhai"]);
    let deployments: Api<Deployment> = Api::default_namespaced(cluster.client().await);
    assert!(cluster.ctl("step 20s").0);
    deployments.create(&PostParams::default(), &deployment(2)).await.unwrap();
    let live = cluster.ctl("fingerprint").1;

    let again = folder.path().join("again.rhai");
    std::fs::copy(cluster.folder.path().join("session.rhai.part"), &again).unwrap();
    assert_eq!(fingerprint(&again), live.trim());
}

#[tokio::test]
async fn a_page_goes_on_as_a_session() {
    let folder = tempfile::tempdir().unwrap();
    let page = folder.path().join("lesson.md");
    let text = "# Watch\n\n```bash\nkubectl create deployment old --image=nginx\nkubectl get pods -w\n```\n";
    std::fs::write(&page, text).unwrap();
    let cluster = Cluster::start(&[page.to_str().unwrap(), "--record", "session.md", "--speed", "10x"]);
    let deployments: Api<Deployment> = Api::default_namespaced(cluster.client().await);
    assert!(deployments.get_opt("old").await.unwrap().is_some());
    deployments.create(&PostParams::default(), &deployment(2)).await.unwrap();
    assert!(cluster.ctl("mark over --> here").0 && cluster.ctl("step 20s").0);
    let live = cluster.ctl("fingerprint").1;
    let again = folder.path().join("again.md");
    std::fs::copy(cluster.folder.path().join("session.md.part"), &again).unwrap();
    assert_eq!(fingerprint(&again), live.trim());
}

#[tokio::test]
async fn a_script_begins_where_a_cluster_was_saved() {
    let cluster = Cluster::start(&["--speed", "10x"]);
    let deployments: Api<Deployment> = Api::default_namespaced(cluster.client().await);
    deployments.create(&PostParams::default(), &deployment(2)).await.unwrap();
    assert!(cluster.ctl("step 20s").0 && cluster.ctl("save cluster.json").0);
    let (done, told) = cluster.ctl("save cluster.json");
    assert!(!done && told.contains("exists"), "{told}");
    let script = cluster.folder.path().join("later.rhai");
    let text = "cluster(#{ from: \"cluster.json\" });\nexpect(pods().len() == 2, \"both are there\");\n";
    std::fs::write(&script, text).unwrap();
    let output = program().current_dir(&cluster.folder).args(["run", "later.rhai"]).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success() && text.contains("1 held"), "{text}");
}

/// The fingerprint of a run.
fn fingerprint(script: &Path) -> String {
    let mut run = program();
    run.arg("run").arg(script).args(["-q", "--format", "trace", "--out"]).arg(script.with_extension("out"));
    let output = run.output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success(), "{text}{}", String::from_utf8_lossy(&output.stderr));
    let line = text.lines().find_map(|line| line.strip_prefix("fingerprint")).expect("a summary");
    line.trim().to_owned()
}

#[test]
fn a_command_has_a_cluster_of_its_own() {
    let run = |command: &[&str]| program().args(["serve", "--"]).args(command).output().unwrap();
    let output = run(&["sh", "-c", "grep -c current-context \"$KUBECONFIG\"; exit 7"]);
    assert_eq!((output.status.code(), &*output.stdout), (Some(7), &b"1\n"[..]));
    let output = run(&["no-such-program"]);
    let text = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.code() == Some(2) && text.contains("cannot run no-such-program"), "{text}");
}

#[cfg(unix)]
#[test]
fn a_command_that_is_cancelled_does_not_succeed() {
    let script = "trap 'echo cleaned; exit 0' TERM; kill -TERM $PPID; for n in $(seq 300); do sleep 0.1; done";
    let output = program().args(["serve", "--", "sh", "-c", script]).output().unwrap();
    assert_eq!((output.status.code(), &*output.stdout), (Some(143), &b"cleaned\n"[..]));
}

#[test]
fn a_kubeconfig_of_somebody_else_is_kept() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("config");
    std::fs::write(&file, "apiVersion: v1\nkind: Config\n").unwrap();
    let output = program().args(["serve", "--kubeconfig"]).arg(&file).args(["--", "true"]).output().unwrap();
    let text = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.code() == Some(2) && text.contains("choose another file"), "{text}");
    assert!(std::fs::read_to_string(&file).unwrap().starts_with("apiVersion"));
}
