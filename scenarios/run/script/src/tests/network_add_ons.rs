//! What the network's own pods need, and what fails without them: the plugin's agent, and CoreDNS.

use super::network::{assumes, holds};

const KIND: &str = r#"like: "kind", nodes: [#{ name: "worker-1" }, #{ name: "worker-2" }]"#;
const KUBEADM: &str = r#"like: "kubeadm", nodes: [#{ name: "worker-1" }, #{ name: "worker-2" }]"#;

const FUNCTIONS: &str = r#"
fn install(image) {
    apply(`{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: agent}, spec: {selector: {matchLabels: {a: b}},
        template: {metadata: {labels: {a: b}}, spec: {hostNetwork: true, tolerations: [{operator: Exists}],
        containers: [{name: c, image: "${image}"}]}}}}`);
    run_for("40s");
}
fn edit(how) {
    shell(`kubectl -n kube-system get cm coredns -o yaml | sed '${how}' | kubectl replace -f -`);
}
fn restart_dns() { kubectl("-n kube-system delete pod -l k8s-app=kube-dns"); run_for("30s"); }
fn dns_pods() { kubectl("-n kube-system describe pods -l k8s-app=kube-dns").stdout }
"#;

#[test]
fn an_agent_that_crashes_makes_no_node_ready() {
    let text = r#"
        let runs = |script| kubectl(`-n kube-system patch ds kindnet --type=json -p ` +
            `'[{"op":"add","path":"/spec/template/spec/containers/0/command","value":["sh","-c","${script}"]}]'`);
        runs.call("exit 1");
        add_node("new");
        run_for("1m");
        expect(!get("node/new").ready, "it has written no configuration");
        runs.call("sleep 600; exit 1");
        expect_within("2m", || get("node/new").ready, "one that runs for a while has");
    "#;
    holds(KIND, text);
}

#[test]
fn cilium_is_needed_for_each_pod() {
    let text = r#"
        install("quay.io/cilium/cilium:v1.16.0");
        kubectl("delete ds agent");
        run_for("10s");
        kubectl("run late --image=nginx:1.27");
        run_for("2m");
        expect(kubectl("describe pod late").stdout.contains("unable to connect to Cilium agent"), "no sandbox");
        expect(!get("pod/late").ready && fetches("web"), "old pods go on");
        install("quay.io/cilium/cilium:v1.16.0");
        expect(get("pod/late").ready, "the agent is back");
    "#;
    assert!(assumes(KUBEADM, &format!("{FUNCTIONS}{text}")).is_empty());
}

#[test]
fn flannel_is_needed_after_a_boot() {
    let text = r#"
        fn boot() { crash("node/worker-1"); run_for("5s"); restart("node/worker-1"); run_for("1m"); }
        fn fails() { kubectl("describe pod web").stdout.contains("/run/flannel/subnet.env") }
        boot();
        expect(get("pod/web").ready && !fails(), "a boot is harmless");
        kubectl("-n kube-flannel delete ds kube-flannel-ds");
        run_for("10s");
        kubectl("run late --image=nginx:1.27");
        expect_within("30s", || get("pod/late").ready, "its file is still there");
        boot();
        expect(!get("pod/web").ready && fails(), "until the next boot");
    "#;
    holds(KUBEADM, text);
}

#[test]
fn another_missing_agent_is_reported() {
    for cluster in ["nodes: 2", KIND] {
        let with = |text: &str| assumes(cluster, &format!("{FUNCTIONS}install(`calico/node:v3`); {text}"));
        assert!(with("add_node(`new`); run_for(`2m`);").is_empty());
        let gone = "kubectl(`delete ds agent`); shell(`kubectl delete ds -A -l app=kindnet`); run_for(`3m`);";
        assert_eq!(with(gone), ["plugin-agent"]);
    }
}

#[test]
fn the_name_server_needs_memory_without_queries() {
    let text = r#"
        let limit = |it| kubectl(`-n kube-system set resources deploy coredns --limits=memory=${it} --requests=memory=${it}`);
        limit.call("24060k");
        run_for("1m");
        expect(!dns_pods().contains("OOMKilled"), "enough for a small cluster");
        shell("for n in $(seq 60); do kubectl create service clusterip s$n --tcp=80; done");
        run_for("40s");
        expect(dns_pods().contains("OOMKilled") && !fetches("web"), "but not for more Services");
        limit.call("170Mi");
        run_for("1m");
        limit.call("20Mi");
        run_for("1m");
        expect(dns_pods().contains("OOMKilled") && fetches("web"), "the rollout stalls");
    "#;
    holds(KIND, &format!("{FUNCTIONS}{text}"));
}

#[test]
fn an_unknown_directive_ends_the_name_server_at_its_next_start() {
    let text = r#"
        edit("s/ loadbalance/ loadbalanze/");
        run_for("3m");
        expect(fetches("web"), "a reload keeps the old configuration");
        restart_dns();
        let log = kubectl("-n kube-system logs -l k8s-app=kube-dns").stdout;
        expect(log.contains("/etc/coredns/Corefile:22 - Error during parsing: Unknown directive 'loadbalanze'"), log);
        expect(!fetches("web"), "no lookups");
    "#;
    holds(KIND, &format!("{FUNCTIONS}{text}"));
}

#[test]
fn the_corefile_decides_about_the_names_of_the_cluster() {
    let text = r#"
        expect(fetches("web"), "at first");
        edit("s/kubernetes cluster.local/kubernetes other.local/");
        run_for("3m");
        expect(!fetches("web") && fetches(address) && sample(#{}).served == 0, "after a reload");
        edit("s/kubernetes other.local/kubernetes cluster.local/");
        restart_dns();
        expect(fetches("web"), "repaired");
    "#;
    assert!(assumes(KIND, &format!("{FUNCTIONS}{text}")).is_empty());
    let other = r#"edit("s/ loadbalance/ rewrite name a.org b.org/"); restart_dns(); fetches("web");"#;
    assert_eq!(assumes(KIND, &format!("{FUNCTIONS}{other}")), ["corefile"]);
    let minikube = r#"like: "minikube", nodes: [#{ name: "worker-1" }, #{ name: "worker-2" }]"#;
    assert!(assumes(minikube, "run_for(`2m`); expect(fetches(`web`), `its own Corefile`);").is_empty());
}

#[test]
fn a_given_time_of_queries_holds() {
    let text = r#"
        let queries = traffic("service/kube-dns -n kube-system", #{ service_time: "30ms" });
        run_for("3s");
        expect(traffic_report(queries).p50 > 0.03, "although it is the default of other Services");
    "#;
    holds(KIND, text);
}
