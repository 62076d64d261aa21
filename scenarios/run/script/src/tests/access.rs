//! One API for kubectl and for programs in pods: paths, tokens, roles.

use crate::closures::tests::well;

/// A pod `client` of the default account. `ask(options, path)` is its curl with the mounted token.
const CLIENT: &str = r#"cluster(#{ nodes: 1 });
    kubectl("run client --image=curlimages/curl --command -- sleep 9d");
    kubectl("wait --for=condition=Ready pod/client --timeout=60s");
    let files = "/var/run/secrets/kubernetes.io/serviceaccount";
    let ask = |options, path| {
        let bearer = `-H "Authorization: Bearer $(cat ${files}/token)"`;
        let curl = `curl -s --cacert ${files}/ca.crt ${bearer} ${options} "https://$KUBERNETES_SERVICE_HOST${path}"`;
        kubectl(`exec client -- sh -c '${curl}'`).stdout
    };"#;

fn with_client(text: &str) {
    well(&format!("{CLIENT}{text}"));
}

#[test]
fn a_pod_may_do_what_the_roles_of_its_account_grant() {
    with_client(
        r#"let maps = "/api/v1/namespaces/default/configmaps";
        expect(ask.call("", maps).contains(`User \"system:serviceaccount:default:default\" cannot list`), "no role");
        kubectl("create role writer --verb=create,list,watch --resource=configmaps");
        kubectl("create rolebinding writer --role=writer --serviceaccount=default:default");
        let made = ask.call(`-H "Content-Type: application/yaml" -d "metadata: {name: a}" -w "%{http_code}"`, maps);
        expect(made.starts_with("{\n  \"kind\": \"ConfigMap\"") && made.ends_with("201"), made);
        expect(ask.call("", maps + "?limit=1").contains("remainingItemCount"), "a page");
        expect(ask.call(`-H "Accept: application/json;as=Table;v=v1;g=meta.k8s.io"`, maps).contains("cells"), "a table");
        expect(ask.call("", maps + "?watch=1&timeoutSeconds=2").split("ADDED").len() == 3, "a watch");
        expect(ask.call("", "/apis/apps/v1/").contains("deployments/scale"), "discovery");
        expect(ask.call(`-H "Impersonate-User: ada"`, maps).contains("cannot impersonate"), "no impersonation");
        let anonymous = kubectl("exec client -- curl -sk https://kubernetes.default.svc/apis").stdout;
        expect(anonymous.contains(`User \"system:anonymous\" cannot get path`), anonymous);
        expect(kubectl("exec client -- curl -s https://kubernetes.default.svc/version").code == 60, "not trusted");"#,
    );
}

#[test]
fn the_mounted_token_ends_with_its_pod() {
    with_client(
        r#"let token = kubectl(`exec client -- cat ${files}/token`).stdout;
        let who = kubectl(`auth whoami --token=${token}`).stdout;
        expect(who.contains("pod-name") && who.contains("[client]") && who.contains("[worker-1]"), who);
        let changed = token.sub_string(0, token.len() - 9) + "AAAAAAAAA";
        expect(kubectl(`get --raw /apis --token=${changed}`).stderr.contains("Unauthorized"), "a wrong signature");
        kubectl("delete pod client --now");
        expect(kubectl(`auth whoami --token=${token}`).stderr.contains("Unauthorized"), "the pod is gone");"#,
    );
}

#[test]
fn a_token_holds_for_its_audience_and_its_time() {
    well(
        r#"cluster(#{ nodes: 1 });
        let token = kubectl("create token default --audience=vault --duration=10m").stdout;
        token.trim();
        let review = |audiences| kubectl("create -o jsonpath={.status} -f -", `
            {apiVersion: authentication.k8s.io/v1, kind: TokenReview, spec: {token: ${token}, audiences: ${audiences}}}
        `).stdout;
        expect(review.call("[other, vault]").contains(`"audiences":["vault"],"authenticated":true`), "its audience");
        expect(review.call("[]").contains("is invalid for the target audiences"), "not for the API server");
        run_for("12m");
        expect(review.call("[vault]").contains("service account token has expired"), "its time");"#,
    );
}

#[test]
fn programs_of_agnhost_use_tokens_that_are_replaced() {
    well(
        r#"cluster(#{ nodes: 1 });
        let pod = |name, args, path, audience| apply(`
            apiVersion: v1
            kind: Pod
            metadata: { name: ${name} }
            spec:
              restartPolicy: Never
              containers:
              - { name: c, image: "agnhost:2.59", args: ${args}, volumeMounts: [{ name: t, mountPath: ${path} }] }
              volumes:
              - name: t
                projected: { sources: [serviceAccountToken: { path: token, expirationSeconds: 600, ${audience} }] }
        `);
        let check = "test-service-account-issuer-discovery, --token-path=/t/token, --audience";
        pod.call("right", `[${check}, vault]`, "/t", "audience: vault");
        pod.call("wrong", `[${check}, other]`, "/t", "audience: vault");
        pod.call("client", "[inclusterclient]", "/var/run/secrets/kubernetes.io/serviceaccount", "");
        run_for("15m");
        expect(get("pod", "right").status.phase == "Succeeded", kubectl("logs right").stdout);
        expect(get("pod", "wrong").status.phase == "Failed", kubectl("logs wrong").stdout);
        let log = kubectl("logs client").stdout;
        let hashes = log.split("\n").filter(|line| line.contains("authz_header")).map(|line| line.split("=")[1]);
        hashes.dedup();
        expect(hashes.len() == 2 && !log.contains("failed"), log);"#,
    );
}

#[test]
fn kubectl_in_a_pod_is_its_account() {
    well(
        r#"cluster(#{ nodes: 1 });
        kubectl("run with --image=bitnami/kubectl --command -- sleep 1d");
        let none = `'--overrides={"spec":{"automountServiceAccountToken":false}}'`;
        kubectl(`run without --image=bitnami/kubectl ${none} --command -- sleep 1d`);
        run_for("30s");
        let refused = kubectl("exec with -- kubectl get pods").stderr;
        expect(refused.contains(`User "system:serviceaccount:default:default" cannot list`), refused);
        kubectl("create rolebinding view --clusterrole=view --serviceaccount=default:default");
        expect(kubectl("exec with -- kubectl get pods").stdout.contains("without"), "with a role");
        expect(kubectl("exec without -- kubectl get pods").stderr.contains("localhost:8080"), "without a token");"#,
    );
}

#[test]
fn a_user_grants_only_what_it_holds() {
    well(
        r#"cluster(#{ nodes: 1 });
        let grant = |name, rule| {
            kubectl(`create clusterrole ${name} ${rule}`);
            kubectl(`create clusterrolebinding ${name} --clusterrole=${name} --user=ada`);
        };
        grant.call("maker", "--verb=create --resource=roles,rolebindings,clusterroles");
        expect(kubectl("create role a --verb=create --resource=roles --as=ada").code == 0, "what is held");
        let more = "create role b --verb=get,list --resource=pods --as=ada";
        let lacking = `not currently held:${"\n"}{APIGroups:[""], Resources:["pods"], Verbs:["get" "list"]}`;
        expect(kubectl(more).stderr.contains(lacking), "a role");
        let bind = "create rolebinding c --clusterrole=view --user=bob --as=ada";
        expect(kubectl(bind).stderr.contains("not currently held"), "a binding");
        let aggregate = "create clusterrole d --aggregation-rule=a=b --as=ada";
        expect(kubectl(aggregate).stderr.contains("must have cluster-admin privileges"), "an aggregation");
        grant.call("binder", "--verb=bind --resource=clusterroles --resource-name=view");
        grant.call("escalator", "--verb=escalate --resource=roles");
        expect(kubectl(bind).code == 0 && kubectl(more).code == 0, "with bind and escalate");
        grant.call("patcher", "--verb=get,patch --resource=configmaps");
        let map = "{apiVersion: v1, kind: ConfigMap, metadata: {name: e}}";
        expect(kubectl("apply --server-side -f - --as=ada", map).stderr.contains("cannot create"), "an apply");
        let node = "auth can-i get nodes/worker-1 --as=system:node:worker-1 --as-group=system:nodes";
        expect(kubectl(node).stdout == "yes\n", "the server decides");"#,
    );
}

#[test]
fn raw_paths_are_those_of_the_server() {
    well(
        r#"cluster(#{ nodes: 1 });
        kubectl("run web --image=nginx --port=80 --expose");
        run_for("30s");
        for pair in [
            ["/", "/readyz/etcd"], ["/version/", "gitVersion"], ["/livez/ping", "ok"], ["/openapi/v3", "apis/apps/v1"],
            ["/openid/v1/jwks", "RS256"], ["/api/v1/namespaces?limit=1", "\"continue\""],
            ["/api/v1/namespaces/default/services/web:80/proxy", "Welcome to nginx"],
            ["/api/v1/namespaces/default/pods/web/log", "GET / "], ["/api/v1/nodes/worker-1/proxy/pods", "\"web\""],
        ] {
            expect(kubectl(`get --raw ${pair[0]}`).stdout.contains(pair[1]), pair[0]);
        }
        kubectl("create role reader --verb=get --resource=pods/proxy");
        kubectl("create rolebinding reader --role=reader --user=ada");
        let page = "--as=ada --raw /api/v1/namespaces/default/pods/web/proxy/";
        expect(kubectl(`get ${page}`).code == 0, "a GET is allowed");
        expect(kubectl(`delete ${page}`).stderr.contains(`cannot delete resource "pods/proxy"`), "a DELETE is not");"#,
    );
}

#[test]
fn the_generator_of_a_certificate_keeps_its_secret() {
    well(
        r#"cluster(#{ nodes: 1 });
        kubectl("create rolebinding edit --clusterrole=edit --serviceaccount=default:default");
        for name in ["first", "second"] {
            let image = "ingress-nginx/kube-webhook-certgen:v1.6.0";
            kubectl(`run ${name} --image=${image} --restart=Never -- create --secret-name tls --cert-name=tls.crt`);
            run_for("30s");
            expect(get("pod", name).status.phase == "Succeeded", name);
        }
        expect("tls.crt" in get("secret", "tls").data && kubectl("logs second").stdout.contains("exists"), "once");"#,
    );
}

#[test]
fn a_server_that_is_down_or_hangs_refuses_nothing() {
    well(
        r#"cluster(#{ nodes: 1 });
        let paths = ["/apis/nope/v1/x", "/api/v1/pods?limit=x", "/api/v1/pods?labelSelector=!!"];
        hang("kube-apiserver");
        at("5s", || resume("kube-apiserver"));
        expect(kubectl(`get --raw ${paths[0]}`).stderr.contains("NotFound") && seconds() >= 5.0, "it has waited");
        crash("kube-apiserver");
        for path in paths { expect(kubectl(`get --raw '${path}'`).stderr.contains("was refused"), path); }"#,
    );
}

#[test]
fn discovery_names_the_advertised_address() {
    well(r#"cluster(#{ nodes: 1 }); expect(kubectl("get --raw /api").stdout.contains("172.18.0.1:6443"), "address");"#);
}

#[test]
fn the_group_of_the_administrator_has_its_rights_from_a_binding() {
    let may = r#"kubectl("get nodes --as=ada --as-group=kubeadm:cluster-admins").code == 0"#;
    well(&format!(r#"cluster(#{{ nodes: 1 }}); expect({may}, "in any cluster");"#));
    well(&format!(
        r#"cluster(#{{ like: "kubeadm", nodes: 1 }}); expect({may}, "bound");
        kubectl("delete clusterrolebinding kubeadm:cluster-admins"); expect(!({may}), "no longer");"#
    ));
}

#[test]
fn kubectl_in_a_pod_has_no_contexts() {
    well(
        r#"cluster(#{ nodes: 1 });
        kubectl("run k --image=bitnami/kubectl --command -- sleep 9d");
        kubectl("wait --for=condition=Ready pod/k --timeout=120s");
        for flag in ["context", "user", "cluster"] {
            let result = kubectl(`exec k -- kubectl auth whoami --${flag}=nope`);
            expect(result.code == 1 && result.stderr.contains("nope"), flag);
        }"#,
    );
}

#[test]
fn a_recording_goes_on_after_a_request_that_is_refused() {
    let text = well(
        r#"cluster(#{ nodes: 1 });
        let target = "/api/v1/namespaces/default/configmaps";
        let body = `{"metadata": {"name": "a"}}`;
        request(#{ id: 1, method: "POST", target: target, type: "application/merge-patch+json", body: body });
        request(#{ id: 2, method: "POST", target: target, body: body });
        run_for("1s");
        expect(get("configmap/a") != (), "the next request is sent");"#,
    );
    assert!(text.contains("wavetank: request 1 is refused: "), "{text}");
}
