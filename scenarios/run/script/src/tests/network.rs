//! The way of a packet: rules, policies, links, names, the network plugin, addresses, balancers, connection tracking.

use std::path::Path;

use inputs::files::UserFiles;

use super::disk::Memory;
use super::{error_of, plain, report};
use crate::{Options, Script, Unwatched};

/// A server on worker-1, a client on worker-2, and functions to use them.
const WEB: &str = r#"
kubectl(`run web --image=nginx:1.27 --port=80 --expose --overrides='{"spec":{"nodeName":"worker-1"}}'`);
kubectl(`run client --image=busybox:1.36 --overrides='{"spec":{"nodeName":"worker-2"}}' -- sleep 3600`);
run_for("15s");
let address = get("service", "web").spec.clusterIP;
fn fetches(host) { kubectl(`exec client -- wget -qO /dev/null -T 2 http://${host}`).code == 0 }
fn policy(name, spec) {
    apply("apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {name: " + name + "}\nspec: " + spec);
    run_for("1s");
}
fn webhook_at(service) {
    apply(`
        apiVersion: admissionregistration.k8s.io/v1
        kind: ValidatingWebhookConfiguration
        metadata: {name: gate}
        webhooks:
        - name: gate.example.com
          clientConfig: {service: {namespace: default, name: ${service}, port: 80}}
          rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps, nodes, pods]}]
          timeoutSeconds: 2
          sideEffects: None
          admissionReviewVersions: [v1]
    `);
    run_for("1s");
}
fn dns_on(node) {
    kubectl(`-n kube-system patch deployment coredns -p '{"spec":{"template":{"spec":{"nodeName":"${node}"}}}}'`);
    run_for("1m");
}
fn sample(options) {
    let users = traffic("service/web", options);
    run_for("5s");
    users.end();
    run_for("2s");
    traffic_report(users)
}
"#;

#[track_caller]
pub(super) fn holds(cluster: &str, text: &str) {
    let run = plain(&format!("cluster(#{{ {cluster} }});{WEB}{text}"));
    assert_eq!((report(&run).as_str(), run.checks.failed.len()), ("", 0), "{}", run.transcript.text());
    assert_eq!(run.checks.passed as usize, text.matches("expect").count());
}

/// As [`holds`]; returns what the run has assumed, except of images.
#[track_caller]
pub(super) fn assumes(cluster: &str, text: &str) -> Vec<String> {
    let run = plain(&format!("cluster(#{{ {cluster} }});{WEB}{text}"));
    assert_eq!((report(&run).as_str(), run.exit_code()), ("", 0), "{}", run.transcript.text());
    let all = run.notices.assumptions.all().iter().map(|one| one.id.to_string());
    all.filter(|id| id != "unknown-image").collect()
}

#[test]
fn programs_and_traffic_follow_the_rules_of_their_node() {
    let text = r#"
        hang("kube-proxy/worker-2");
        kubectl("expose pod web --name=new");
        run_for("5s");
        expect(fetches("web") && !fetches("new"), "the node knows only the old Service");
        kubectl("delete service web");
        expect(fetches(address), "and keeps it after its deletion");
        resume("kube-proxy/worker-2");
        run_for("3s");
        expect(!fetches(address) && fetches("new"), "until its kube-proxy goes on");
    "#;
    holds("nodes: 2, kube_proxy: true", text);
}

#[test]
fn a_policy_tells_clients_apart() {
    let text = r#"
        policy("p", "{podSelector: {matchLabels: {run: web}}, ingress: [{from: [{podSelector: {matchLabels: {a: b}}}]}]}");
        let seen = sample(#{ from: "pod/client" });
        expect(!fetches("web") && seen.served == 0 && seen.stopped_by.policy == seen.sent, "others are dropped");
        kubectl("label pod client a=b");
        seen = sample(#{ from: "a=b" });
        expect(fetches("web") && seen.served > 0 && seen.lost == 0, "a client with the label passes");
        policy("q", "{podSelector: {matchLabels: {run: client}}, policyTypes: [Egress], egress: [{ports: [{port: 80}]}]}");
        expect(fetches(address) && !fetches("web"), "lookups are egress");
        expect(sample(#{ from: "pod/client" }).stopped_by.dns > 0, "also those of traffic");
    "#;
    holds("nodes: 2", text);
}

#[test]
fn open_connections_outlast_a_policy() {
    let text = r#"
        let kept = traffic("service/web", #{ rps: 50, keep_alive: 1, from: "worker-2" });
        run_for("3s");
        policy("p", "{podSelector: {}}");
        expect(sample(#{}).served == 0 && kept.lost == 0, "only new connections are dropped");
    "#;
    holds("nodes: 2", text);
}

#[test]
fn links_and_the_pod_network_are_on_the_way() {
    let text = r#"
        let fault = partition(["node/worker-1"], ["node/worker-2"]);
        expect(!fetches(address) && sample(#{ from: "worker-2" }).stopped_by.link > 0, "a cut link");
        fault.end();
        fault = slow_link("worker-1", "worker-2", "200ms");
        expect(fetches(address) && sample(#{ from: "worker-2" }).p50 > 0.2, "a slow link");
        fault.end();
        fault = pod_network_down("worker-1");
        run_for("1m");
        expect(!fetches(address) && sample(#{ from: "worker-2" }).stopped_by.pod_network > 0, "no routes");
        expect(sample(#{ from: "worker-1" }).lost == 0 && get("node/worker-1").ready, "the node itself is well");
        fault.end();
        expect(fetches(address), "the routes are back");
    "#;
    holds("nodes: 2", text);
}

#[test]
fn lookups_need_a_name_server_once_the_cache_is_over() {
    let text = r#"
        dns_on("worker-3");
        let cached = traffic("service/web", #{ from: "pod/client" });
        let without = traffic("service/web", #{ from: "pod/client", dns: false });
        run_for("2s");
        crash("node/worker-3");
        expect(fetches(address) && !fetches("web"), "only names fail");
        expect(cached.lost == 0, "the cache still has the name");
        run_for("30s");
        expect(cached.lost > 0 && without.lost == 0, "now it has not");
    "#;
    holds("like: \"kubeadm\", nodes: 3", text);
}

#[test]
fn a_rollout_of_the_name_server_loses_no_lookup() {
    let text = r#"
        let users = traffic("service/web", #{ rps: 100, dns: #{ cache: "0s" } });
        kubectl("-n kube-system rollout restart deployment coredns");
        run_for("1m");
        expect(users.served > 5000 && users.lost == 0, "it answers for five more seconds");
    "#;
    holds("like: \"kubeadm\", nodes: 3", text);
}

#[test]
fn without_the_api_a_name_server_has_old_data_or_none() {
    let text = r#"
        dns_on("worker-3");
        cut("kubelet/worker-3", "kube-apiserver");
        kubectl("expose pod web --name=new");
        run_for("3s");
        expect(fetches("web") && !fetches("new"), "it knows only the old name");
        kill_container("k8s-app=kube-dns -n kube-system");
        run_for("10s");
        expect(fetches(address) && !fetches("web"), "after a restart it knows none");
        heal();
        run_for("1m");
        expect(fetches("new"), "with the API it knows all");
    "#;
    holds("like: \"kubeadm\", nodes: 3", text);
}

#[test]
fn search_domains_multiply_the_load_on_the_name_server() {
    let text = r#"
        kubectl("-n kube-system set resources deployment coredns --limits=cpu=100m,memory=60Mi --requests=memory=60Mi");
        run_for("1m");
        let killed = || pods("kube-system").some(|p| p.name.starts_with("coredns") && p.restarts > 0);
        let load = |name| #{ rps: 800, service_time: "1ms", dns: #{ cache: "0s", name: name } };
        expect(sample(load.call("api.example.com.")).lost == 0 && !killed.call(), "two queries a request are few");
        expect(sample(load.call("api.example.com")).stopped_by.dns > 0, "eight are too many");
        expect_within("10s", killed, "the waiting queries fill its memory");
    "#;
    holds("like: \"kubeadm\", nodes: 3", text);
}

#[test]
fn a_new_node_waits_for_the_network_plugin() {
    let text = r#"
        let only = |label| kubectl(`-n kube-system patch ds kindnet -p '{"spec":{"template":{"spec":{"nodeSelector":${label}}}}}'`);
        only.call(`{"net":"yes"}`);
        run_for("1m");
        add_node("new");
        kubectl(`run late --image=nginx:1.27 --port=80 --expose --overrides='{"spec":{"nodeName":"new"}}'`);
        run_for("1m");
        expect(kubectl("describe node new").stdout.contains("cni plugin not initialized"), "the node says why");
        expect(kubectl("describe pod late").stdout.contains("NetworkNotReady") && fetches("web"), "old nodes go on");
        kubectl("label node new net=yes");
        expect_within("1m", || get("node/new").ready && get("pod/late").ready, "the plugin has come");
        expect(!fetches("late"), "a node without it learns no new routes");
        only.call("null");
        run_for("1m");
        expect(fetches("late"), "until it runs there again");
    "#;
    holds("like: \"kind\", nodes: [#{ name: \"worker-1\" }, #{ name: \"worker-2\" }]", text);
}

#[test]
fn a_pod_waits_for_a_free_address() {
    let text = r#"
        kubectl(`run late --image=nginx:1.27 --overrides='{"spec":{"nodeName":"worker-1"}}'`);
        run_for("1m");
        expect(kubectl("describe pod late").stdout.contains("no IP addresses available"), "there is none");
        let taken = get("pod/web").ip;
        kubectl("delete pod web");
        expect_within("30s", || get("pod/late").ready && get("pod/late").ip == taken, "it gets the one that is free");
    "#;
    holds("nodes: 2, network: #{ pod_addresses: 1 }", text);
}

#[test]
fn a_load_balancer_checks_health() {
    let text = r#"
        kubectl(`patch service web -p '{"spec":{"type":"LoadBalancer","externalTrafficPolicy":"Local"}}'`);
        expect(sample(#{ from: "outside" }).lost == 0, "only the node with the pod gets requests");
        expect(sample(#{ from: "outside", via: "worker-3" }).served == 0, "node ports have no checks");
        kubectl(`patch service web -p '{"spec":{"externalTrafficPolicy":"Cluster"}}'`);
        let users = traffic("service/web", #{ from: "outside", rps: 30 });
        run_for("5s");
        crash("node/worker-3");
        run_for("9s");
        let lost = users.lost;
        run_for("9s");
        expect(lost > 0 && users.lost == lost, "a dead node is left out after two checks");
        kubectl("label nodes --all node.kubernetes.io/exclude-from-external-load-balancers=true");
        run_for("9s");
        expect(traffic_report(users).stopped_by.balancer > 0, "no node is a target");
        let curl = "curl -s -m 2 -o /dev/null " + get("service/web").status.loadBalancer.ingress[0].ip;
        expect(shell(curl).code == 28, "nor for the terminal");
        kubectl("label node worker-2 node.kubernetes.io/exclude-from-external-load-balancers-");
        expect(shell(curl).code == 0, "one is enough");
    "#;
    holds("nodes: 3, load_balancers: true", text);
}

#[test]
fn a_full_table_drops_new_connections() {
    let text = r#"
        expect(sample(#{ rps: 200, from: "worker-2", keep_alive: true }).lost == 0, "open connections need few entries");
        let seen = sample(#{ rps: 200, from: "worker-2" });
        expect(seen.served in 480..=500 && seen.stopped_by.conntrack == seen.lost, "each other request needs one");
        expect(!fetches(address), "programs share the table");
        run_for("2m");
        expect(fetches(address), "closed connections are forgotten");
    "#;
    holds("nodes: 2, network: #{ conntrack_max: 500 }", text);
}

#[test]
fn calls_come_from_their_pods() {
    let text = r#"
        kubectl("run db --image=nginx:1.27 --port=80 --expose");
        run_for("15s");
        calls("service/web", "service/db");
        policy("p", "{podSelector: {matchLabels: {run: db}}, ingress: [{from: [{podSelector: {matchLabels: {a: b}}}]}]}");
        expect(sample(#{}).served == 0, "the policy drops the calls");
        kubectl("label pod web a=b");
        expect(sample(#{}).lost == 0, "until their pod has the label");
    "#;
    holds("nodes: 2", text);
}

#[test]
fn programs_and_webhooks_wait_in_the_queue_of_their_pod() {
    let text = r#"
        webhook_at("web");
        let users = traffic("service/web", #{ rps: 20, service_time: "100ms", concurrency: 1, timeout: "1m", queue: 80 });
        run_for("1s");
        expect(fetches("web") && kubectl("create configmap a").code == 0, "a short queue only takes time");
        run_for("4s");
        expect(!fetches("web"), "a long one takes more than the timeout");
        expect(kubectl("create configmap b").stderr.contains("deadline exceeded"), "also that of the webhook");
        users.end();
        run_for("15s");
        expect(fetches("web"), "the queue is empty");
        traffic("service/web", #{ service_time: "1m", concurrency: 1, timeout: "5m", queue: 3 });
        run_for("3s");
        expect(kubectl("exec client -- wget -qO- web").stderr.contains("503"), "a full queue rejects");
    "#;
    holds("nodes: 2", text);
}

#[test]
fn a_policy_stands_between_pods_and_the_api_server() {
    let text = r#"
        kubectl("run tool --image=bitnami/kubectl --command -- sleep 3600");
        run_for("30s");
        webhook_at("web");
        let error = || kubectl("exec tool -- kubectl get pods").stderr;
        expect(kubectl("create configmap a").code == 0 && error.call().contains("Forbidden"), "both ways are open");
        policy("p", "{podSelector: {}, policyTypes: [Ingress, Egress]}");
        expect(kubectl("create configmap b").stderr.contains("deadline exceeded"), "the webhook is not reached");
        expect(error.call().contains("i/o timeout"), "nor is the API server");
    "#;
    holds("nodes: 2", text);
}

#[test]
fn traffic_fails_at_a_name_as_a_program_does() {
    let text = r#"
        kubectl(`run host --image=busybox:1.36 --overrides='{"spec":{"hostNetwork":true}}' -- sleep 3600`);
        run_for("15s");
        expect(sample(#{ from: "pod/host" }).served == 0, "the node's name server has no Services");
        expect(sample(#{ from: "pod/host", dns: #{ name: "example.com" } }).lost == 0, "but names outside");
        expect(sample(#{ dns: #{ name: "wbe.default.svc.cluster.local" } }).served == 0, "this name does not exist");
        expect(sample(#{ dns: #{ name: "web.default" } }).lost == 0, "this one does");
    "#;
    holds("nodes: 2", text);
}

#[test]
fn a_cache_on_each_node_takes_the_load_from_the_name_server() {
    let text = r#"
        kubectl("-n kube-system set resources deployment coredns --limits=cpu=100m");
        apply(`
            apiVersion: apps/v1
            kind: DaemonSet
            metadata: {name: node-local-dns, namespace: kube-system}
            spec:
              selector: {matchLabels: {app: cache}}
              template:
                metadata: {labels: {app: cache}}
                spec:
                  hostNetwork: true
                  containers: [{name: cache, image: "registry.k8s.io/dns/k8s-dns-node-cache:1.26.7"}]
        `);
        run_for("1m");
        let load = #{ from: "pod/client", rps: 800, service_time: "1ms", dns: #{ cache: "0s", name: "a.example.com" } };
        expect(sample(load).lost == 0 && fetches("web"), "CoreDNS gets few queries");
        kubectl("-n kube-system scale deployment coredns --replicas=0");
        run_for("10s");
        expect(fetches("web"), "the cache has the name");
        run_for("30s");
        expect(!fetches("web"), "for 30 s");
        kubectl("-n kube-system scale deployment coredns --replicas=2");
        run_for("30s");
        for kill in 0..3 { kill_container("app=cache -n kube-system"); run_for("3s"); }
        expect(!fetches("web") && fetches(address), "a node whose cache has crashed has no names");
    "#;
    holds("like: \"kubeadm\", nodes: 2", text);
}

#[test]
fn the_name_server_uses_cpu_and_competes_for_it() {
    let text = r#"
        kubectl("-n kube-system scale deployment coredns --replicas=1");
        dns_on("worker-3");
        kubectl("-n kube-system autoscale deployment coredns --min=1 --max=1 --cpu=50%");
        let users = traffic("service/web", #{ rps: 500, service_time: "1ms", dns: #{ cache: "0s", name: "a.example.com" } });
        run_for("50s");
        let used = get("hpa/coredns -n kube-system").status.currentMetrics[0].resource.current.averageUtilization;
        expect(used in 200..250 && users.lost == 0, "4,000 queries a second take 224m");
        apply(`
            apiVersion: v1
            kind: Pod
            metadata: {name: hog}
            spec:
              nodeName: worker-3
              containers: [{name: hog, image: polinux/stress, command: [stress, --cpu, "8"], resources: {requests: {cpu: 3}}}]
        `);
        expect_within("20s", || users.lost > 0, "a busy neighbour leaves it little more than its request");
    "#;
    holds("like: \"kubeadm\", nodes: 3, metrics_server: true", text);
}

#[test]
fn a_node_without_a_range_is_not_ready() {
    let text = r#"
        add_node("new");
        run_for("1m");
        expect(!get("node/new").ready && get("node/new").spec.podCIDR == (), "all ranges are taken");
        expect(kubectl("get events").stdout.contains("CIDRNotAvailable"), "an event says so");
        kubectl("delete node worker-2");
        expect_within("1m", || get("node/new").ready && get("node/new").spec.podCIDR != (), "it gets the free one");
    "#;
    holds("nodes: 2, network: #{ node_ranges: 2 }", text);
    holds("like: \"kubeadm\", nodes: 2, network: #{ node_ranges: 3 }", text);
}

#[test]
fn the_tunnel_of_minikube_reaches_its_only_node() {
    let text = r#"
        cluster(#{ like: "minikube", load_balancers: true });
        kubectl("run web --image=nginx:1.27 --port=80");
        kubectl("expose pod web --type=LoadBalancer");
        run_for("15s");
        let users = traffic("service/web", #{ from: "outside" });
        run_for("5s");
        expect(users.served > 0 && users.lost == 0, "the label of the control plane does not matter");
    "#;
    assert_eq!(plain(text).exit_code(), 0);
}

#[test]
fn a_name_server_without_access_to_the_api_is_reported() {
    let assumed = |change: &str| {
        let cluster = r#"cluster(#{ like: "kind", nodes: [#{ name: "worker-1" }, #{ name: "worker-2" }] });"#;
        let run = plain(&format!("{cluster}{WEB}{change}; expect(fetches(`web`), `it answers`);"));
        assert_eq!(run.exit_code(), 0, "{}", run.transcript.text());
        Vec::from_iter(run.notices.assumptions.all().iter().map(|one| one.id.clone()))
    };
    assert!(assumed("()").is_empty());
    assert_eq!(assumed("kubectl(`delete clusterrolebinding system:coredns`)"), ["name-server-data"]);
    let policy =
        r#"dns_on("worker-1"); policy("p, namespace: kube-system", "{podSelector: {}, policyTypes: [Egress]}")"#;
    assert_eq!(assumed(policy), ["name-server-data"]);
}

#[test]
fn a_saved_cluster_may_have_another_name_server_and_an_unknown_plugin() {
    const SAVED: &str = "{apiVersion: v1, kind: List, items: [
      {apiVersion: v1, kind: Node, metadata: {name: worker-1, uid: a},
       status: {allocatable: {cpu: 4, memory: 8Gi, pods: 110}, conditions: [{type: Ready, status: 'True'}]}},
      {apiVersion: v1, kind: Node, metadata: {name: worker-2, uid: b},
       status: {allocatable: {cpu: 4, memory: 8Gi, pods: 110}, conditions: [{type: Ready, status: 'True'}]}},
      {apiVersion: v1, kind: Namespace, metadata: {name: openshift-dns, uid: c}},
      {apiVersion: v1, kind: Service, metadata: {name: kube-dns, namespace: kube-system, uid: d},
       spec: {clusterIP: 10.96.0.10, selector: {k8s-app: kube-dns}, ports: [{port: 53, protocol: UDP}]}}]}";
    let text = r#"
        expect(fetches("web") && sample(#{}).lost == 0, "the dump only lacks the pods of the name server");
        let dns = "{to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: openshift-dns}}}], ports: [{port: 5353, protocol: UDP}]}";
        policy("p", "{podSelector: {}, policyTypes: [Egress], egress: [{to: [{podSelector: {}}]}, " + dns + "]}");
        expect(fetches("web"), "OpenShift's rule allows lookups");
        policy("q", "{podSelector: {}}");
        expect(!fetches("web"), "policies are enforced");
    "#;
    let folder = Path::new("/only-in-memory");
    let files = UserFiles::on(Memory([(folder.join("saved.yaml"), SAVED)].into()));
    let text = format!("cluster(#{{ from: `saved.yaml` }});{WEB}{text}");
    let script = Script { name: "x.rhai".into(), folder: folder.into(), text };
    let run = crate::run_with(&files, &script, &Options::default(), Box::new(Unwatched));
    assert_eq!((report(&run).as_str(), run.exit_code(), run.checks.passed), ("", 0, 3), "{}", run.transcript.text());
    assert!(matches!(run.notices.assumptions.all(), [one] if one.id == "unknown-plugin"), "{}", run.transcript.text());
}

#[test]
fn an_unknown_client_under_a_policy_for_egress_is_reported() {
    let with = |egress: &str| {
        let policy = format!("policy(`p`, `{{podSelector: {{}}, policyTypes: [Egress], egress: [{egress}]}}`);");
        assumes("nodes: 2", &format!("{policy} expect(sample(#{{}}).lost == 0, `it passes`);"))
    };
    assert_eq!(with(""), ["unknown-client"]);
    assert_eq!(with("{ports: [{port: 80}]}"), ["unknown-client"]);
    assert!(with("{ports: [{port: 80}, {port: 53, protocol: UDP}]}").is_empty());
}

#[test]
fn a_client_that_starts_without_its_service_finds_it_later() {
    let text = r#"
        kubectl("create deployment shop --image=nginx:1.27");
        let users = traffic("service/web", #{ from: "deployment/shop" });
        kubectl("delete service web");
        kubectl("rollout restart deployment shop");
        run_for("15s");
        expect(traffic_report(users).stopped_by.dns > 0, "the name does not exist");
        kubectl("expose pod web");
        let served = users.served;
        run_for("10s");
        expect(users.served > served + 50, "and then it does");
    "#;
    holds("nodes: 2", text);
}

#[test]
fn clients_on_a_new_node_lose_nothing() {
    let text = r#"
        let users = traffic("service/web", #{ from: "run=client", rps: 1000, service_time: "1ms" });
        add_node("new");
        run_for("10s");
        kubectl(`run more --image=nginx:1.27 -l run=client --overrides='{"spec":{"nodeName":"new"}}'`);
        run_for("10s");
        expect(get("pod/more").ready && users.lost == 0, "the node has its rules by then");
    "#;
    holds("nodes: 2", text);
}

#[test]
fn programs_fill_a_small_table() {
    let text = r#"
        let served = 0;
        for n in 0..7 { if fetches(address) { served += 1; } }
        expect(served == 5, "five connections fit");
    "#;
    holds("nodes: 2, network: #{ conntrack_max: 5 }", text);
}

#[test]
fn route_reflectors_that_select_nothing_are_reported() {
    let cluster = r#"nodes: 2, network: #{ route_reflectors: "role=reflector" }"#;
    assert_eq!(assumes(cluster, "expect(!fetches(address), `no routes`);"), ["no-reflector"]);
    let label = "kubectl(`label node worker-1 role=reflector`); expect(fetches(address), `routes`);";
    assert!(assumes(cluster, label).is_empty());
}

#[test]
fn the_pod_network_of_all_nodes_fails() {
    holds("nodes: 2", r#"pod_network_down("all nodes"); expect(!fetches(address), "no routes");"#);
}

#[test]
fn wrong_settings_are_named() {
    let error =
        |text: &str| error_of(&format!("cluster(#{{ nodes: 2 }});{WEB}traffic(\"service/web\", #{{ {text} }});"));
    assert!(error("from: \"run=clint\"").contains("`run=clint` names no pods"));
    assert!(error("from: \"pod/clint\"").contains("client"));
    assert!(error("dns: #{ name: \"http://a\" }").contains("must be a host name"));
    assert!(error_of("cluster(#{ network: #{ pod_addresses: 254 } });").contains("1 to 253"));
    assert!(error_of("cluster(#{ nodes: 3, network: #{ node_ranges: 2 } });").contains("starts with 3 nodes"));
    assert!(
        error_of("cluster(#{ network: #{ spare_addresses: 5 } });").contains("only together with `subnet_addresses`")
    );
}
