//! Identities and access at `wavetank serve`: impersonation, tokens, certificates, access reviews; metrics, lists.
//! `tests/clients/access.sh` has the same with kubectl.

#![expect(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "the test waits for a real program and reads its files"
)]

use std::process::{Child, Command, Stdio};
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use k8s_openapi::api::authentication::v1::{SelfSubjectReview, TokenRequest, TokenReview};
use k8s_openapi::api::authorization::v1::{SelfSubjectAccessReview, SubjectAccessReview};
use k8s_openapi::api::certificates::v1::CertificateSigningRequest;
use k8s_openapi::api::core::v1::{ConfigMap, Pod, ServiceAccount};
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use kube::api::{Api, ListParams, Patch, PostParams, Request};
use kube::config::{KubeConfigOptions, Kubeconfig};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

/// A running `wavetank serve`; it ends with this value.
struct Cluster {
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
    /// A cluster that this script makes.
    fn start(script: &str, arguments: &[&str]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("cluster.rhai"), script).unwrap();
        let mut command = program();
        command.current_dir(&folder).args(["serve", "cluster.rhai"]).args(arguments).stdout(Stdio::null());
        let cluster = Cluster { child: command.spawn().unwrap(), folder };
        let began = std::time::SystemTime::now();
        while !cluster.folder.path().join("wavetank.kubeconfig").exists() {
            assert!(began.elapsed().unwrap() < Duration::from_secs(60), "the cluster has not started");
            std::thread::sleep(Duration::from_millis(20));
        }
        cluster
    }

    async fn client(&self, change: impl FnOnce(&mut kube::Config)) -> kube::Client {
        let kubeconfig = Kubeconfig::read_from(self.folder.path().join("wavetank.kubeconfig")).unwrap();
        let options = KubeConfigOptions::default();
        let mut config = kube::Config::from_custom_kubeconfig(kubeconfig, &options).await.unwrap();
        change(&mut config);
        kube::Client::try_from(config).unwrap()
    }

    async fn admin(&self) -> kube::Client {
        self.client(|_| {}).await
    }

    fn ctl(&self, order: &str) -> String {
        let output = program().current_dir(&self.folder).arg("ctl").args(order.split(' ')).output().unwrap();
        assert!(output.status.success(), "{order}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }
}

fn object<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}

async fn raw(client: &kube::Client, path: &str) -> Result<String, kube::Error> {
    let request = Request::new(path).list(&ListParams::default()).unwrap();
    client.request_text(request).await
}

fn code(error: &kube::Error) -> u16 {
    if let kube::Error::Api(status) = error { status.code } else { panic!("no status: {error}") }
}

/// Lets the ServiceAccount `ci` read pods in the namespace `default`.
async fn permit(client: &kube::Client) {
    let create = PostParams::default();
    let account = object(json!({"metadata": {"name": "ci"}}));
    Api::<ServiceAccount>::default_namespaced(client.clone()).create(&create, &account).await.unwrap();
    let role = object(json!({"metadata": {"name": "reader"},
        "rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get", "list"]}]}));
    Api::<Role>::default_namespaced(client.clone()).create(&create, &role).await.unwrap();
    let binding = object(json!({"metadata": {"name": "ci"},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "reader"},
        "subjects": [{"kind": "ServiceAccount", "name": "ci", "namespace": "default"}]}));
    Api::<RoleBinding>::default_namespaced(client.clone()).create(&create, &binding).await.unwrap();
}

#[tokio::test]
async fn a_token_is_worth_what_its_service_account_may_do() {
    let cluster = Cluster::start("cluster(#{ nodes: 1 });", &["--record", "session.rhai"]);
    let admin = cluster.admin().await;
    permit(&admin).await;
    let accounts: Api<ServiceAccount> = Api::default_namespaced(admin.clone());
    let wanted: TokenRequest = object(json!({"spec": {"audiences": [], "expirationSeconds": 3600}}));
    let issued = accounts.create_token_request("ci", &PostParams::default(), &wanted).await.unwrap();
    let token = issued.status.unwrap().token.unwrap();
    let account = cluster.client(|config| config.auth_info.token = Some(token.clone().into())).await;

    Api::<Pod>::default_namespaced(account.clone()).list(&ListParams::default()).await.unwrap();
    let maps = Api::<ConfigMap>::default_namespaced(account.clone()).list(&ListParams::default()).await.unwrap_err();
    assert!(
        code(&maps) == 403
            && maps.to_string().contains("User \"system:serviceaccount:default:ci\" cannot list resource"),
        "{maps}"
    );
    assert_eq!(code(&raw(&account, "/metrics").await.unwrap_err()), 403);
    let forged = cluster.client(|config| config.auth_info.token = Some(format!("{token}x").into())).await;
    let refused = Api::<Pod>::default_namespaced(forged).list(&ListParams::default()).await.unwrap_err();
    assert_eq!(code(&refused), 401);

    // A review of the token names the account.
    let review: TokenReview = object(json!({"metadata": {}, "spec": {"token": token}}));
    let review = Api::<TokenReview>::all(admin.clone()).create(&PostParams::default(), &review).await.unwrap();
    assert_eq!(review.spec.token, token);
    let status = review.status.unwrap();
    assert_eq!(status.user.unwrap().username.as_deref(), Some("system:serviceaccount:default:ci"));

    // Without its account the token is worth nothing.
    accounts.delete("ci", &Default::default()).await.unwrap();
    let gone = Api::<Pod>::default_namespaced(account).list(&ListParams::default()).await.unwrap_err();
    assert_eq!(code(&gone), 401);

    let recording = replayed(&cluster);
    assert!(!recording.contains(&token) && recording.contains("user: "), "the recording has users, not tokens");
}

/// The recording so far, after a run of it has given the same fingerprint.
fn replayed(cluster: &Cluster) -> String {
    let live = cluster.ctl("fingerprint");
    let recording = std::fs::read_to_string(cluster.folder.path().join("session.rhai.part")).unwrap();
    let again = cluster.folder.path().join("again.rhai");
    std::fs::write(&again, &recording).unwrap();
    let mut run = program();
    run.arg("run").arg(&again).args(["-q", "--format", "trace", "--out"]).arg(again.with_extension("out"));
    let output = String::from_utf8(run.output().unwrap().stdout).unwrap();
    let line = output.lines().find_map(|line| line.strip_prefix("fingerprint")).expect("a summary");
    assert_eq!(line.trim(), live);
    recording
}

/// Has the cluster sign a certificate for `ada` of the group `class`, for ten minutes.
async fn certified(cluster: &Cluster, key: &rcgen::KeyPair) -> CertificateSigningRequest {
    let mut wanted = rcgen::CertificateParams::default();
    wanted.distinguished_name.push(rcgen::DnType::CommonName, "ada");
    wanted.distinguished_name.push(rcgen::DnType::OrganizationName, "class");
    let request = BASE64_STANDARD.encode(wanted.serialize_request(key).unwrap().pem().unwrap());
    let spec = json!({"signerName": "kubernetes.io/kube-apiserver-client", "usages": ["client auth"],
        "expirationSeconds": 600, "request": request});

    let requests = Api::<CertificateSigningRequest>::all(cluster.admin().await);
    requests.create(&PostParams::default(), &object(json!({"metadata": {"name": "ada"}, "spec": spec}))).await.unwrap();
    let approval = json!({"status": {"conditions": [{"type": "Approved", "status": "True"}]}});
    requests.patch_approval("ada", &Default::default(), &Patch::Merge(approval)).await.unwrap();
    cluster.ctl("step 1s");
    requests.get("ada").await.unwrap()
}

/// The user of the certificate in a request's status, or the code of the refusal.
async fn logged_in(cluster: &Cluster, request: &Value, key: &rcgen::KeyPair) -> Result<Value, u16> {
    let client = cluster.client(|config| {
        config.auth_info.token = None;
        config.auth_info.client_certificate_data = Some(request["status"]["certificate"].as_str().unwrap().into());
        config.auth_info.client_key_data = Some(BASE64_STANDARD.encode(key.serialize_pem()).into());
    });
    let review = Api::<SelfSubjectReview>::all(client.await).create(&PostParams::default(), &Default::default()).await;
    review.map(|review| json!(review)["status"]["userInfo"].take()).map_err(|error| code(&error))
}

#[tokio::test]
async fn a_signed_certificate_logs_in_until_it_expires() {
    let cluster = Cluster::start("cluster(#{ nodes: 1 });", &["--record", "session.rhai"]);
    let key = rcgen::KeyPair::generate().unwrap();
    let request = json!(certified(&cluster, &key).await);

    let user = logged_in(&cluster, &request, &key).await.unwrap();
    assert_eq!(user["username"], "ada");
    assert_eq!(user["groups"], json!(["class", "system:authenticated"]));

    let requests = Api::<CertificateSigningRequest>::all(cluster.admin().await);
    let written_back = requests.patch_status("ada", &Default::default(), &Patch::Merge(&request)).await.unwrap();
    assert_eq!(json!(written_back)["status"], request["status"]);

    cluster.ctl("step 11m");
    assert_eq!(logged_in(&cluster, &request, &key).await, Err(401));
    assert!(!replayed(&cluster).contains(request["status"]["certificate"].as_str().unwrap()));
}

#[tokio::test]
async fn only_a_certificate_that_this_start_has_handed_out_logs_in() {
    let [cluster, other] = [(); 2].map(|()| Cluster::start("cluster(#{ nodes: 1 });", &[]));
    let key = rcgen::KeyPair::generate().unwrap();
    let own = json!(certified(&cluster, &key).await);
    let foreign = json!(certified(&other, &key).await);

    // The simulation's version follows from the seed.
    cluster.ctl("save all.json");
    let saved: Value = serde_json::from_slice(&std::fs::read(cluster.folder.path().join("all.json")).unwrap()).unwrap();
    let inside = saved["items"].as_array().unwrap().iter().find(|it| it["kind"] == own["kind"]).unwrap();

    assert!(logged_in(&cluster, &own, &key).await.is_ok());
    assert_eq!(logged_in(&cluster, &foreign, &key).await, Err(401));
    assert_eq!(logged_in(&cluster, inside, &key).await, Err(401));
}

#[tokio::test]
async fn an_impersonated_user_has_its_own_roles() {
    let cluster = Cluster::start("cluster(#{ nodes: 1 });", &[]);
    let admin = cluster.admin().await;
    permit(&admin).await;
    let jane = cluster.client(|config| config.auth_info.impersonate = Some("jane".into())).await;
    let refused = Api::<Pod>::default_namespaced(jane.clone()).list(&ListParams::default()).await.unwrap_err();
    assert!(
        refused.to_string().contains("pods is forbidden: User \"jane\" cannot list resource \"pods\""),
        "{refused}"
    );
    let review = |namespace: &str| {
        json!({"metadata": {}, "spec": {
            "resourceAttributes": {"verb": "list", "resource": "pods", "namespace": namespace},
        }})
    };
    let own: SelfSubjectAccessReview = object(review("default"));
    let own = Api::all(jane).create(&PostParams::default(), &own).await.unwrap();
    assert!(!own.status.unwrap().allowed);
    for (namespace, allowed) in [("default", true), ("kube-system", false)] {
        let mut review = review(namespace);
        review["spec"]["user"] = "system:serviceaccount:default:ci".into();
        let review: SubjectAccessReview = object(review);
        let review = Api::all(admin.clone()).create(&PostParams::default(), &review).await.unwrap();
        assert_eq!(review.status.unwrap().allowed, allowed, "{namespace}");
    }
    let change = |config: &mut kube::Config| {
        config.auth_info.impersonate = Some("jane".into());
        config.auth_info.impersonate_groups = Some(vec!["system:masters".into()]);
    };
    let master = cluster.client(change).await;
    Api::<Pod>::all(master).list(&ListParams::default()).await.unwrap();
}

#[tokio::test]
async fn the_server_counts_and_the_metrics_server_measures() {
    let cluster = Cluster::start("cluster(#{ nodes: 1, metrics_server: true });", &["--speed", "20x"]);
    let client = cluster.admin().await;
    let pod: Pod =
        object(json!({"metadata": {"name": "web"}, "spec": {"containers": [{"name": "a", "image": "nginx"}]}}));
    Api::default_namespaced(client.clone()).create(&PostParams::default(), &pod).await.unwrap();
    cluster.ctl("step 2m");
    let list: Value = serde_json::from_str(&raw(&client, "/apis/metrics.k8s.io/v1beta1/pods").await.unwrap()).unwrap();
    assert_eq!((&list["kind"], &list["items"][0]["metadata"]["name"]), (&json!("PodMetricsList"), &json!("web")));
    let path = "/apis/metrics.k8s.io/v1beta1/namespaces/default/pods/web";
    let one: Value = serde_json::from_str(&raw(&client, path).await.unwrap()).unwrap();
    assert_eq!((&one["kind"], &one["containers"][0]["name"]), (&json!("PodMetrics"), &json!("a")));

    let text = raw(&client, "/metrics").await.unwrap();
    let posts =
        "group=\"\",resource=\"pods\",scope=\"resource\",subresource=\"\",verb=\"POST\",version=\"v1\",code=\"201\"} 1";
    assert!(text.contains(posts), "{text}");
    assert!(text.contains("apiserver_storage_objects{resource=\"nodes\"} 1"), "{text}");
}

#[tokio::test]
async fn a_response_names_its_priority_level_and_the_metrics_its_seats() {
    let cluster = Cluster::start("cluster(#{ nodes: 1 });", &[]);
    let client = cluster.client(|config| config.auth_info.impersonate = Some("ann".to_owned())).await;
    let admin = cluster.admin().await;

    for (path, level) in [("/api/v1/pods", "global-default"), ("/readyz", "exempt")] {
        let request = Request::new(path).list(&ListParams::default()).unwrap();
        let response = client.send(request.map(Into::into)).await.unwrap();
        let uid = response.headers()["x-kubernetes-pf-prioritylevel-uid"].to_str().unwrap();

        let path = format!("/apis/flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations/{level}");
        assert!(raw(&admin, &path).await.unwrap().contains(uid), "{level}");
    }

    let text = raw(&admin, "/metrics").await.unwrap();
    assert!(text.contains("apiserver_flowcontrol_nominal_limit_seats{priority_level=\"catch-all\"} 13"), "{text}");
}

#[tokio::test]
async fn all_events_of_a_watch_are_tables_and_only_the_first_has_columns() {
    let cluster = Cluster::start("cluster(#{ nodes: 2 });", &[]);
    let query = "watch=1&sendInitialEvents=1&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=1&timeoutSeconds=3";
    let mut request = Request::new("/").list(&ListParams::default()).unwrap();
    *request.uri_mut() = format!("/api/v1/nodes?{query}").parse().unwrap();
    request.headers_mut().insert("accept", "application/json;as=Table;v=v1beta1;g=meta.k8s.io".parse().unwrap());

    let text = cluster.admin().await.request_text(request).await.unwrap();
    assert!(text.contains("k8s.io/initial-events-end"), "{text}");
    for (place, line) in text.lines().enumerate() {
        let table = &serde_json::from_str::<Value>(line).unwrap()["object"];
        assert_eq!(table["rows"][0]["object"]["apiVersion"], "meta.k8s.io/v1beta1", "{line}");
        assert_eq!(table["columnDefinitions"].is_array(), place == 0, "{line}");
    }
}

#[tokio::test]
async fn lists_keep_the_rules_of_the_api() {
    let cluster = Cluster::start("cluster(#{ nodes: 3 });", &[]);
    let client = cluster.admin().await;
    let refused = raw(&client, "/api/v1/nodes?resourceVersionMatch=Exact&x=").await.unwrap_err();
    assert_eq!(code(&refused), 422);
    let document: Value = serde_json::from_str(&raw(&client, "/openapi/v2").await.unwrap()).unwrap();
    assert_eq!(document["swagger"], "2.0");
    let statuses = raw(&client, "/api/v1/componentstatuses").await.unwrap();
    assert!(statuses.contains("\"etcd-0\""), "{statuses}");
}
