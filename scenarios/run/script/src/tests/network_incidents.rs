//! Public outages on the way of a packet that have no page in the gallery. After the trigger nothing is injected.

use super::network::holds;

/// RebelMouse, May 2025: the loss of one CoreDNS pod overloads the others.
#[test]
fn the_remaining_name_servers_cannot_carry_the_load() {
    let text = r#"
        kubectl("-n kube-system set resources deployment coredns --limits=cpu=100m");
        kubectl("-n kube-system scale deployment coredns --replicas=3");
        run_for("1m");
        let dns = #{ cache: "0s", name: "db.example.com" };
        let users = traffic("service/web", #{ from: "pod/client", rps: 600, service_time: "1ms", retries: 2, dns: dns });
        run_for("3s");
        expect(users.lost == 0, "three pods are enough");
        let pod = pods("kube-system").find(|p| p.name.starts_with("coredns"));
        kubectl("-n kube-system delete pod --wait=false " + pod.name);
        run_for("25s");
        let lost = users.lost;
        run_for("3s");
        expect(get("deployment/coredns -n kube-system").status.readyReplicas == 3, "the pod has been replaced");
        expect(users.lost > lost + 500, "but the retries of lookups that timed out keep up the overload");
        kubectl("-n kube-system scale deployment coredns --replicas=12");
        run_for("20s");
        lost = users.lost;
        run_for("3s");
        expect(users.lost == lost, "more replicas end it");
    "#;
    holds("like: \"kubeadm\", nodes: 3", text);
}

/// Neon, May 2025: the subnet of a zone runs out of addresses, part of which nodes hold in reserve.
#[test]
fn the_nodes_of_a_zone_share_a_subnet() {
    let text = |started: u32| {
        r#"
        kubectl(`create deployment db --image=nginx:1.27 --replicas=10`);
        kubectl(`patch deployment db -p '{"spec":{"template":{"spec":{"nodeName":"worker-1"}}}}'`);
        run_for("1m");
        kubectl("scale deployment db --replicas=40");
        run_for("2m");
        expect(get("deployment/db").status.readyReplicas == STARTED && fetches("web"), "running pods are well");
        expect(kubectl("get events").stdout.contains("failed to assign an IP address"), "the others have no address");
        kubectl(`run elsewhere --image=nginx:1.27 --overrides='{"spec":{"nodeName":"worker-2"}}'`);
        expect_within("15s", || get("pod/elsewhere").ready, "another zone has its own subnet");
        kubectl("delete deployment db");
        kubectl(`create deployment next --image=nginx:1.27 --replicas=0`);
        kubectl(`patch deployment next -p '{"spec":{"replicas":20,"template":{"spec":{"nodeName":"worker-3"}}}}'`);
        expect_within("1m", || pods().filter(|p| p.ready).len() == 23, "released addresses go to another node");
        "#
        .replace("STARTED", &started.to_string())
    };
    let nodes =
        ["a", "b", "a"].map(|zone| format!("#{{ labels: #{{ \"topology.kubernetes.io/zone\": \"{zone}\" }} }}"));
    let cluster =
        |spare| format!("nodes: [{}], network: #{{ subnet_addresses: 30, spare_addresses: {spare} }}", nodes.join(","));
    holds(&cluster(8), &text(21));
    holds(&cluster(1), &text(28));
}

/// loveholidays, 2020: a proxy without kept connections fills the table of a small node, at its default size.
#[test]
fn a_busy_proxy_fills_the_table_of_its_node() {
    let text = r#"
        let load = #{ from: "worker-1", rps: 10000, service_time: "100us" };
        let users = traffic("service/web", load);
        run_for("12s");
        expect(users.lost == 0, "131,072 entries last for 13 s");
        run_for("3s");
        expect(traffic_report(users).stopped_by.conntrack > 10000 && get("pod/web").ready, "then connections time out");
    "#;
    holds("nodes: 2", text);
}

/// CircleCI, March 2023: no kube-proxy writes rules any more, so routing decays as pods are replaced.
#[test]
fn routing_decays_without_kube_proxies() {
    let text = r#"
        kubectl("create deployment api --image=nginx:1.27 --replicas=4");
        kubectl("expose deployment api --port=80");
        run_for("15s");
        let users = traffic("service/api", #{ rps: 50 });
        let faults = nodes().map(|n| hang("kube-proxy/" + n.name));
        run_for("10s");
        expect(users.lost == 0 && fetches("api"), "the old rules still lead to pods");
        kubectl("rollout restart deployment api");
        run_for("1m");
        let served = users.served;
        run_for("5s");
        expect(users.served == served && !fetches("api") && fetches("web"), "a Service whose pods are replaced is lost");
        for fault in faults { fault.end(); }
        run_for("5s");
        expect(users.served > served && fetches("api"), "until the rules are written again");
    "#;
    holds("nodes: 2, kube_proxy: true", text);
}

/// Datadog, March 2023: most nodes lose their network at once.
#[test]
fn eviction_slows_down_when_most_nodes_are_cut_off() {
    let text = r#"
        kubectl("create deployment api --image=nginx:1.27 --replicas=60");
        kubectl("expose deployment api --port=80");
        run_for("30s");
        let users = traffic("service/api", #{ from: "pod/client" });
        let names = nodes().map(|n| n.name).filter(|name| name != "worker-2").map(|name| "node/" + name);
        partition(names.extract(0, 36), names.extract(36) + ["node/worker-2", "kube-apiserver"]);
        run_for("30s");
        expect(users.lost > 100, "requests still go to their pods");
        run_for("40s");
        let lost = users.lost;
        run_for("4m");
        expect(users.lost == lost, "until the nodes are not ready");
        let tainted = nodes().filter(|n| n.spec.taints != () && n.spec.taints.some(|t| t.effect == "NoExecute"));
        expect(tainted.len() in 2..=4, "one node in 100 s is emptied");
    "#;
    holds("nodes: 60", text);
}

/// Jetstack, 2019: a webhook without exceptions loses its pod with its node, and then nothing can come back.
#[test]
fn a_webhook_locks_its_own_replacement_out() {
    let text = r#"
        kubectl("create deployment gate --image=openpolicyagent/opa:1.4.2");
        kubectl("expose deployment gate --port=80");
        run_for("30s");
        webhook_at("gate");
        expect(kubectl("create configmap a").code == 0, "it admits requests");
        let node = pods().find(|p| p.name.starts_with("gate")).node;
        crash("node/" + node);
        expect(kubectl("create configmap b").code != 0, "not without power, although its pod is still ready");
        kubectl("delete node " + node);
        add_node("new");
        run_for("3m");
        let is_back = || nodes().some(|n| n.name == "new") && pods().some(|p| p.name.starts_with("gate") && p.ready);
        expect(nodes().len() == 1 && !pods().some(|p| p.name.starts_with("gate")), "no node registers, no pod is created");
        kubectl("delete validatingwebhookconfiguration gate");
        expect_within("5m", is_back, "until its configuration is deleted");
    "#;
    holds("nodes: 2", text);
}
