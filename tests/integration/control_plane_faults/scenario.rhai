// The test puts `plan` and `fn strike()` before this text.
cluster(#{ like: "kubeadm", etcd: 3, nodes: 1 });
let servers = ["", "-2", "-3"].map(|suffix| get(`node/control-plane${suffix}`).status.addresses[0].address);

// Each leader moves to the machine that it had in the recording.
for component in ["kube-controller-manager", "kube-scheduler"] {
    let chosen = `${component}-${plan.leaders[component]}`;
    if leader(component) != chosen {
        let rivals = [`${component}-0`, `${component}-1`, `${component}-2`].filter(|name| name != chosen);
        during("25s", || terminate(rivals));
        run_for("25s");
    }
}
for member in etcdctl("member list").stdout.split("\n") {
    if member.contains(`//${servers[plan.leaders.etcd]}:`) && leader("etcd") != `etcd-${plan.leaders.etcd}` {
        let endpoints = `https://${servers[0]}:2379,https://${servers[1]}:2379,https://${servers[2]}:2379`;
        etcdctl(`move-leader ${member.split(",")[0]} --endpoints=${endpoints}`);
    }
}

for name in ["set-0", "set-1"] {
    apply(`{ apiVersion: apps/v1, kind: ReplicaSet, metadata: { name: ${name} },
        spec: { replicas: 0, selector: { matchLabels: { app: ${name} } }, template: {
            metadata: { labels: { app: ${name} } }, spec: { containers: [{ name: web, image: nginx }] } } } }`);
}
run_for(plan.pause);
for component in plan.leaders.keys() {
    expect_eq(leader(component), `${component}-${plan.leaders[component]}`);
}

mark("begin");
let fault = ();
let scaling = [(), ()];
for second in 0..plan.length {
    if second == plan.start { fault = strike(); }
    if second == plan.end { fault.end(); }

    let listed = (get("endpointslice/kubernetes").endpoints ?? []).map(|endpoint| endpoint.addresses[0]);
    for (address, machine) in servers {
        mark(`${if address in listed { "listed" } else { "missing" }} ${machine}`);
        let path = if second % 2 == 0 { "readyz" } else { "livez" };
        start(`get --raw=/${path} --server=https://${address}:6443 --request-timeout=4s`);
    }

    for half in 0..2 {
        for (due, set) in plan.scales {
            let last = scaling[set];
            if second >= due && (last == () || !last.running && last.code != 0) {
                scaling[set] = start(`scale replicaset set-${set} --replicas=1 --request-timeout=2s`);
            }
        }
        start(`create configmap write-${second}-${half} --request-timeout=8s`);
        run_for("250ms");
        start("get configmap kube-root-ca.crt --request-timeout=8s");
        run_for("250ms");
    }
}
// The last requests reach their timeouts.
run_for("9s");
