//! An API server with limited cores, memory and seats; APIServices that fail; certificates that expire.

use super::{error_of, plain, transcript};

/// A DaemonSet whose pods may read everything, beside 400 other pods.
const AGENTS: &str = r#"
    kubectl("create deployment web --image=nginx:1.25 --replicas=400");
    kubectl("create clusterrolebinding agent --clusterrole=view --serviceaccount=default:default");
    apply(`{ apiVersion: apps/v1, kind: DaemonSet, metadata: { name: agent }, spec: {
        selector: { matchLabels: { app: agent } },
        template: { metadata: { labels: { app: agent } }, spec: { containers: [{ name: a, image: "nginx:1.25" }] } } } }`);
    run_for("1m");
    fn recent() { metrics("apiserver", "20s") }
"#;

fn holds(text: &str) -> String {
    let text = transcript(text);
    assert!(text.contains('✓') && !text.contains('✗'), "{text}");
    text
}

fn with_agents(cluster: &str, text: &str) -> String {
    holds(&format!("cluster(#{{ {cluster} }}); {AGENTS} {text}"))
}

#[test]
fn lists_cost_by_what_they_return() {
    with_agents(
        "nodes: 10",
        r#"fn cores(asked) {
            let clients = api_clients("daemonset/agent", asked + #{ list: "pods", every: "1s" });
            run_for("25s"); clients.end();
            expect(clients.failed == 0 && clients.answered > 200, "all are answered");
            recent().cpu
        }
        let json = cores(#{});
        expect(json > 0.2 && json < 0.3, `ten lists of 22 ms a second: ${json}`);
        expect(cores(#{ protobuf: true }) < 0.7 * json, "protobuf is cheaper");
        expect(cores(#{ own_node: true }) < 0.25 * json, "a node has a tenth of the pods");
        expect(cores(#{ namespace: "kube-system" }) < 0.1 * json, "and this namespace none");"#,
    );
}

#[test]
fn the_offender_gets_429_while_leases_are_renewed() {
    let text = with_agents(
        "nodes: 10, api_server: #{ cpu: \"500m\" }",
        r#"let clients = api_clients("deployment/web", #{ list: "pods", every: "1s" });
        run_for("2m");
        expect(recent().cpu > 0.49 && recent().cpu < 0.51, "the core is busy");
        expect(recent().rejected > 0 && recent().waiting > 200 && clients.retried > 0, "lists wait and are rejected");
        expect(nodes().all(|node| node.ready) && kubectl("get nodes").code == 0, "the others are served");
        kubectl("delete deployment web"); run_for("3m");
        expect(clients.running == 0 && recent().waiting == 0 && recent().cpu < 0.1, "the clients end with their pods");"#,
    );
    assert!(!text.contains("wavetank:"), "{text}");
}

#[test]
fn components_are_limited_by_stored_schemas_and_retry() {
    holds(
        r#"cluster();
        apply(`
          apiVersion: flowcontrol.apiserver.k8s.io/v1
          kind: PriorityLevelConfiguration
          metadata: { name: narrow }
          spec: { type: Limited, limited: { nominalConcurrencyShares: 0, borrowingLimitPercent: 0, limitResponse: { type: Reject } } }
          ---
          apiVersion: flowcontrol.apiserver.k8s.io/v1
          kind: FlowSchema
          metadata: { name: narrow }
          spec:
            matchingPrecedence: 200
            priorityLevelConfiguration: { name: narrow }
            rules:
            - subjects: [{ kind: ServiceAccount, serviceAccount: { name: replicaset-controller, namespace: kube-system } }]
              resourceRules: [{ verbs: [create], apiGroups: [""], resources: [pods], namespaces: ["*"] }]
        `);
        kubectl("create deployment web --image=nginx:1.25 --replicas=7");
        run_for("20s");
        expect(recent().rejected > 0 && pods().len() == 7, "the pods come one by one");
        expect(!kubectl("get events").stdout.contains("FailedCreate"), "the controller sees no error");
        kubectl("delete flowschema narrow"); kubectl("scale deployment web --replicas=30"); run_for("19s");
        expect(metrics("apiserver", "18s").rejected == 0 && pods().len() == 30, "without the schema at once");
        fn recent() { metrics("apiserver", "20s") }"#,
    );
}

#[test]
fn watchers_make_writes_dear_and_read_everything_again_after_a_restart() {
    with_agents(
        "nodes: 10, api_server: #{ start: \"3s\" }",
        r#"fn churn() { kubectl("rollout restart daemonset/agent"); run_for("20s"); let cpu = recent().cpu; run_for("30s"); cpu }
        let alone = churn();
        let clients = api_clients("deployment/web", #{ watch: "pods" });
        run_for("30s");
        expect(clients.watching == 400 && clients.answered == 400, "each has its cache");
        expect(churn() > 1.5 * alone, "each change is sent 400 times");
        crash("kube-apiserver"); restart("kube-apiserver"); run_for("1s");
        expect(kubectl("get nodes").code != 0 && clients.watching == 0, "the server is starting");
        run_for("1m");
        expect(clients.watching == 400 && clients.errors["too old resource version"] == 400, "all list again");"#,
    );
}

#[test]
fn late_events_reach_the_controllers_in_order() {
    with_agents(
        "nodes: 10",
        r#"api_clients("deployment/web", #{ watch: "pods" }); run_for("30s");
        api_server(#{ cpu: "200m" });
        kubectl("create deployment more --image=nginx:1.25 --replicas=30"); run_for("4s");
        crash("kube-apiserver"); restart("kube-apiserver");
        api_server(#{ cpu: 4 }); run_for("2m");
        expect(get("deployment", "more").status.readyReplicas == 30 && pods().len() == 440, "nothing is lost");"#,
    );
}

#[test]
fn a_server_with_too_little_memory_is_killed() {
    with_agents(
        "like: \"kind\", nodes: 4, api_server: #{ memory: \"320Mi\" }",
        r#"expect(recent().out_of_memory == 0, "the objects fit");
        let clients = api_clients("deployment/web", #{ list: "pods", every: "1s" });
        run_for("15s"); clients.end();
        expect(recent().out_of_memory > 0, "the lists do not");
        run_for("2m");
        expect(kubectl("get pods -n kube-system -l component=kube-apiserver -o yaml").stdout.contains("OOMKilled"), "why");
        fn was_killed(label) { kubectl(`get pods -n kube-system -l ${label} -o yaml`).stdout.contains("OOMKilled") }
        expect(was_killed("k8s-app=kube-dns") && !was_killed("component=etcd"), "so is what is not critical there");"#,
    );
}

#[test]
fn clients_wait_for_the_start_of_a_server_which_takes_cpu_time() {
    holds(
        r#"cluster();
        fn first_answer(command) {
            crash("kube-apiserver"); restart("kube-apiserver");
            let began = seconds();
            expect(kubectl(command).code == 0, "it is answered");
            seconds() - began
        }
        let time = first_answer("get nodes");
        expect(time > 1.8 && time < 2.0, `after the start: ${time}`);
        api_server(#{ cpu: "500m" });
        expect(first_answer("get --raw /version") > 3.6, "half a core takes twice as long");
        crash("kube-apiserver"); restart("kube-apiserver");
        expect(kubectl("get --raw /livez").stderr.contains("[-]poststarthook"), "a check that has waited fails");
        expect(kubectl("get --raw /livez").code == 0, "the next one passes");
        crash("kube-apiserver"); restart("kube-apiserver");
        let writes = load(#{ at_once: 1 }); run_for("1s");
        crash("kube-apiserver"); run_for("50ms");
        expect(writes.written == 0 && writes.failed > 0, "a crash breaks the connections that wait");"#,
    );
}

#[test]
fn the_writes_of_a_service_account_wait_for_seats_and_are_sent_again() {
    holds(
        r#"cluster(#{ api_server: #{ cpu: "200m" } });
        kubectl("create clusterrolebinding operator --clusterrole=edit --serviceaccount=default:operator");
        let writes = load(#{ user: "system:serviceaccount:default:operator", rate: 500, size: "1Ki", objects: 900, at_once: 900 });
        run_for("20s");
        let server = metrics("apiserver", "20s");
        expect(server.waiting >= 300 && server.rejected > 0, "its queues are full");
        expect(writes.written > 500 && writes.failed == 0, "it sees no 429");"#,
    );
}

#[test]
fn the_clients_of_a_lost_server_move_to_the_others() {
    with_agents(
        "nodes: 10, api_servers: 3, settings: #{ haproxy: #{ retries: 2 } }",
        r#"let clients = api_clients("deployment/web", #{ watch: "pods" }); run_for("30s");
        let before = recent().memory;
        crash("kube-apiserver-0"); crash("kube-apiserver-1"); run_for("1m");
        expect(clients.watching == 400 && clients.failed == 0, "the watches go on");
        expect(recent().memory > before + 260 * 120 * 1024, "on the last server");"#,
    );
}

#[test]
fn clients_without_a_role_say_so() {
    let text = holds(
        r#"cluster(); kubectl("create deployment web --image=nginx:1.25");
        let clients = api_clients("deployment/web", #{ watch: "nodes" }); run_for("1m");
        expect(clients.failed > 2 && clients.failed < 9 && clients.watching == 0, "it backs off");"#,
    );
    assert_eq!(text.matches("[deployment/web] nodes is forbidden").count(), 1, "{text}");
}

#[test]
fn a_kubelet_with_few_requests_a_second_reports_late() {
    for (kubelet, condition) in [("api_qps: 1, api_burst: 2", "< 20"), ("", "== 40")] {
        holds(&format!(
            r#"cluster(#{{ nodes: 1, kubelet: #{{ {kubelet} }} }});
            kubectl("create deployment web --image=nginx:1.25 --replicas=40"); run_for("60s");
            expect(pods().filter(|pod| pod.ready).len() {condition}, "ready pods");"#
        ));
    }
}

#[test]
fn leases_do_not_wait_behind_the_other_requests_of_their_process() {
    holds(
        r#"cluster(#{ nodes: 1, kubelet: #{ api_qps: 1, api_burst: 1 } });
        kubectl("create deployment web --image=nginx:1.25 --replicas=100");
        for i in 0..6 { run_for("20s"); expect(nodes()[0].ready, "the node stays ready"); }"#,
    );
}

#[test]
fn kubelets_whose_leases_are_refused_retry_five_times_in_an_interval() {
    holds(
        r#"cluster(#{ nodes: 10, etcd: #{ quota: "1Mi" } });
        let writes = load(#{ size: "100Ki" }); run_for("10s"); writes.end(); run_for("1m");
        let errors = metrics("apiserver", "30s").errors;
        expect(errors > 100 && errors < 300, `ten kubelets in three intervals, and the control plane: ${errors}`);"#,
    );
}

#[test]
fn wrong_settings_are_named() {
    for (call, part) in [
        ("api_server(#{ cpu: 0 })", "from \"10m\" to 1000 cores"),
        ("api_server(#{ seats: 0 })", "from 1 to"),
        ("api_server(#{ memroy: \"1Gi\" })", "memory"),
        ("api_clients(\"deployment/none\", #{ watch: \"pods\" })", "there is no deployment `none`"),
        ("api_clients(\"deployment/web\", #{})", "either `watch` or `list`"),
        ("api_clients(\"deployment/web\", #{ list: \"pods\", every: \"1ms\" })", "at least 200ms"),
        ("api_clients(\"deployment/web\", #{ watch: \"nodes\", own_node: true })", "selects pods"),
        ("certificates_expire(\"9000h\")", "at most one year"),
    ] {
        let text = error_of(&format!("cluster(); kubectl(\"create deployment web --image=nginx:1.25\"); {call};"));
        assert!(text.contains(part), "{call}: {text}");
    }
}

#[test]
fn an_api_service_follows_its_service_and_holds_up_namespaces() {
    holds(
        r#"cluster(); kubectl("create ns team");
        fn shows(state) { run_for("10s"); expect(kubectl("get apiservice v1.example.com").stdout.contains(state), state); }
        apply(`{ apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: { name: v1.example.com }, spec: {
            group: example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1, service: { name: a, namespace: default } } }`);
        shows("False (ServiceNotFound)");
        kubectl("create service clusterip a --tcp=80"); shows("False (ServicePortError)");
        kubectl("delete service a"); kubectl("create service clusterip a --tcp=443:80"); shows("False (MissingEndpoints)");
        crash("kube-controller-manager"); restart("kube-controller-manager");
        kubectl("delete ns team --wait=false"); run_for("1m");
        expect(kubectl("get ns team -o yaml").stdout.contains("DiscoveryFailed"), "the namespace stays");
        kubectl("create deployment a --image=nginx:1.25"); shows("True");
        expect_within("2m", || get("namespace", "team") == (), "it goes");"#,
    );
}

#[test]
fn a_metrics_server_without_pods_holds_up_namespaces_until_its_api_is_deleted() {
    holds(
        r#"cluster(#{ like: "kind", metrics_server: true }); kubectl("create ns team");
        kubectl("scale deployment metrics-server -n kube-system --replicas=0"); run_for("10s");
        kubectl("delete ns team --wait=false"); run_for("1m");
        expect(kubectl("get ns team -o yaml").stdout.contains("metrics.k8s.io/v1beta1: stale"), "the namespace stays");
        expect(kubectl("delete apiservice v1beta1.metrics.k8s.io").code == 0, "the APIService is there");
        expect(!kubectl("get apiservices").stdout.contains("metrics"), "and stays away");
        expect_within("2m", || get("namespace", "team") == (), "the namespace goes");"#,
    );
}

#[test]
fn a_policy_that_hides_the_metrics_server_fails_its_discovery_check() {
    holds(
        r#"cluster(#{ like: "kind", nodes: 2, metrics_server: true }); run_for("1m");
        apply(`{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: closed, namespace: kube-system },
            spec: { podSelector: { matchLabels: { k8s-app: metrics-server } }, policyTypes: [Ingress] } }`);
        run_for("40s");
        expect(kubectl("top nodes").code != 0, "there are no metrics");
        expect(kubectl("get apiservices").stdout.contains("False (FailedDiscoveryCheck)"), "why");
        kubectl("delete networkpolicy closed -n kube-system"); run_for("6s");
        expect(kubectl("top nodes").code == 0 && !kubectl("get apiservices").stdout.contains("False"), "it is back");"#,
    );
}

#[test]
fn an_autoscaler_gets_no_metric_from_an_adapter_that_is_down() {
    holds(
        r#"cluster(); kubectl("create deployment web --image=nginx:1.25");
        apply(`{ apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: { name: v1beta1.external.metrics.k8s.io }, spec: {
            group: external.metrics.k8s.io, version: v1beta1, groupPriorityMinimum: 1, versionPriority: 1,
            service: { name: adapter, namespace: default } } }`);
        external_metric("queue", 30);
        apply(`{ apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: { name: web }, spec: {
            scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }, maxReplicas: 5,
            metrics: [{ type: External, external: { metric: { name: queue }, target: { type: AverageValue, averageValue: "10" } } }] } }`);
        run_for("1m");
        expect(pods().len() == 1 && kubectl("describe hpa web").stdout.contains("currently unable to handle"), "it waits");
        kubectl("delete apiservice v1beta1.external.metrics.k8s.io");
        expect_within("1m", || pods().len() == 3, "it scales");"#,
    );
}

#[test]
fn expired_certificates_lock_the_control_plane_out_until_they_are_renewed_and_read() {
    let run = plain(
        r#"cluster(#{ like: "kubeadm" }); kubectl("create deployment web --image=nginx:1.25");
        certificates_expire("1m"); run_for("3m");
        expect(kubectl("get nodes").stderr.contains("Unable to connect to the server: tls: failed to verify"), "kubectl");
        expect(shell("kubeadm certs check-expiration").stdout.contains("<invalid>"), "kubeadm shows it");
        shell("kubeadm certs renew all");
        expect(kubectl("scale deployment web --replicas=2").code == 0, "kubectl works again"); run_for("1m");
        expect(pods().len() == 1 && nodes().all(|node| node.ready), "the controllers have the old certificate");
        for process in ["kube-controller-manager", "kube-scheduler"] { crash(process); restart(process); }
        expect_within("2m", || pods().filter(|pod| pod.ready).len() == 2, "after a restart the new one");"#,
    );
    assert_eq!((run.exit_code(), run.checks.passed), (0, 5), "{}", run.transcript.text());
}

/// Two pods that may read everything.
const READERS: &str = r#"cluster(#{ nodes: 2 }); kubectl("create deployment web --image=nginx:1.25 --replicas=2");
    kubectl("create clusterrolebinding web --clusterrole=view --serviceaccount=default:default"); run_for("15s");"#;

#[test]
fn clients_obey_an_egress_policy() {
    let text = r#"
        apply(`{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: none },
            spec: { podSelector: {}, policyTypes: [Egress] } }`);
        let clients = api_clients("deployment/web", #{ list: "pods", every: "1s" }); run_for("40s");
        expect(clients.answered == 0 && clients.errors["dial tcp: i/o timeout"] == 2, `${clients.errors}`);
        kubectl("delete networkpolicy none");
        expect_within("20s", || clients.answered > 2, "they get through again");"#;
    holds(&format!("{READERS} {text}"));
}

#[test]
fn watches_of_a_node_that_is_cut_off_end_after_45_seconds() {
    let text = r#"
        let clients = api_clients("deployment/web", #{ watch: "pods" }); run_for("5s");
        let fault = partition("worker-1", "kube-apiserver"); run_for("30s"); fault.end(); run_for("30s");
        expect(clients.watching == 2 && clients.failed == 0, "a short cut goes unnoticed");
        fault = partition("worker-1", "kube-apiserver"); run_for("50s");
        expect(clients.watching == 1 && clients.errors["http2: client connection lost"] == 1, "a long one does not");
        fault.end();
        expect_within("20s", || clients.watching == 2, "the watch goes on");
        expect(clients.failed == 1, `${clients.errors}`);"#;
    holds(&format!("{READERS} {text}"));
}

#[test]
fn errors_that_differ_only_by_their_time_are_one() {
    let text = r#"
        let clients = api_clients("deployment/web", #{ list: "pods", every: "1s" }); let writes = load(#{ rate: 1 });
        certificates_expire("1s"); run_for("5s"); crash("kube-apiserver"); restart("kube-apiserver"); run_for("30s");
        for errors in [clients.errors, writes.errors] {
            expect(errors.keys().filter(|text| text.contains("x509")).len() == 1, `${errors}`);
        }"#;
    holds(&format!("{READERS} {text}"));
}

#[test]
fn the_namespace_of_clients_has_to_exist() {
    let error =
        error_of(&format!(r#"{READERS} api_clients("deployment/web", #{{ list: "pods", namespace: "defualt" }});"#));
    assert!(error.contains("there is no namespace `defualt`") && error.contains("default"), "{error}");
}

#[test]
fn api_resources_fails_after_its_table_while_discovery_does() {
    holds(
        r#"cluster(#{ like: "kind", metrics_server: true });
        expect(kubectl("api-resources").code == 0, "all groups answer");
        kubectl("scale deployment metrics-server -n kube-system --replicas=0"); run_for("1m");
        for command in ["api-resources", "api-resources -o name"] {
            let result = kubectl(command);
            expect(result.code == 1 && result.stdout.contains("configmaps"), "it prints, and fails");
            expect(result.stderr == "error: unable to retrieve the complete list of server APIs: metrics.k8s.io/v1beta1: "
                + "stale GroupVersion discovery: metrics.k8s.io/v1beta1\n", result.stderr);
        }
        expect(kubectl("api-versions").code == 0, "this one does not fail");"#,
    );
}

#[test]
fn a_namespace_stays_while_the_conversion_of_its_objects_fails() {
    holds(
        r#"cluster(); kubectl("create deployment convert --image=nginx:1.25");
        kubectl("expose deployment convert --port=443 --target-port=80");
        let version = "served: true, schema: { openAPIV3Schema: { type: object } }";
        apply(`{ apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: { name: waves.example.com },
            spec: { group: example.com, scope: Namespaced, names: { plural: waves, kind: Wave },
            versions: [{ name: v1, storage: true, ${version} }, { name: v2, storage: false, ${version} }],
            conversion: { strategy: Webhook, webhook: { conversionReviewVersions: [v1],
                clientConfig: { service: { name: convert, namespace: default } } } } } }`);
        run_for("15s");
        for name in ["works", "held", "empty"] { kubectl(`create namespace ${name}`); }
        for name in ["works", "held"] { apply(`{ apiVersion: example.com/v1, kind: Wave, metadata: { name: a, namespace: ${name} } }`); }
        kubectl("delete namespace works --wait=false");
        expect_within("30s", || get("namespace", "works") == (), "a program that is not simulated converts");
        let fault = partition("all nodes", "kube-apiserver");
        expect(kubectl("get waves -n held").stderr.contains("conversion webhook"), "unless it cannot be reached");
        fault.end();
        kubectl("scale deployment convert --replicas=0"); run_for("1m");
        kubectl("delete namespace held empty --wait=false"); run_for("1m");
        expect(get("namespace", "empty") == (), "nothing to convert");
        expect(kubectl("get namespace held -o yaml").stdout.contains("ContentDeletionFailed"), "it stays");
        expect(kubectl("get waves.v1.example.com a -n held").code == 0, "with its object");
        kubectl("scale deployment convert --replicas=1");
        expect_within("2m", || get("namespace", "held") == (), "it goes with the webhook back");"#,
    );
}

#[test]
fn the_autoscaler_replaces_a_dead_node_that_was_full() {
    holds(
        r#"cluster(#{ nodes: 2, trace: "fingerprint", autoscaler: #{ min: 1, max: 3 } });
        kubectl("create deployment web --image=nginx:1.25 --replicas=4");
        kubectl("set resources deployment/web --requests=cpu=1500m"); run_for("1m");
        crash("node/worker-1"); run_for("20m");
        expect(nodes().len() == 3, "a new node has its pods"); run_for("20m");
        expect(get("node", "worker-1") == () && pods().len() == 4, "the dead one is gone");"#,
    );
}

#[test]
fn two_servers_agree_about_the_level_of_a_schema() {
    holds(
        r#"cluster(#{ nodes: 1, api_servers: 2 });
        kubectl("get flowschemas");
        kubectl("delete prioritylevelconfiguration workload-low");
        run_for("2s");
        let before = metrics("etcd")["etcd-0"].revision;
        run_for("5s");
        expect(metrics("etcd")["etcd-0"].revision < before + 20, "they do not overwrite each other's condition");"#,
    );
}

#[test]
fn a_start_goes_on_with_the_new_size_and_speed() {
    holds(
        r#"cluster(#{ nodes: 1, api_server: #{ cpu: "10m" } });
        let slow = slow_cpu("kube-apiserver", 200);
        crash("kube-apiserver");
        restart("kube-apiserver");
        run_for("5s");
        slow.end();
        api_server(#{ cpu: 4 });
        run_for("10s");
        expect(metrics("apiserver", "10s").reads.count > 0, "it serves within seconds");"#,
    );
}
