// Version 0.1.3 wrote the run beside this script. Its trace has only the labels of these faults.
cluster(#{ nodes: 2, trace: "fingerprint" });
kubectl("create deployment web --image=nginx:1.27");
run_for("10s");

let faults = [
    || crash("node/worker-1"),
    || crash("kubelet/worker-2"),
    || crash("etcd"),
    || hang("kube-scheduler"),
    || partition("worker-2", "kube-apiserver"),
    || disk("etcd-0", #{ fsync: "80ms" }),
    || slow_cpu("all nodes", 2),
    || clock_skew("kube-scheduler", "5s"),
    || watch_delay("kube-scheduler", "1s"),
    || registry_lacks("nginx:9"), // may have no effect
    || registry_down("ghcr.io"), // may have no effect
    || pod_network_down("worker-2"),
    // The label of this one does not tell its target.
    || crash("deployment/web"),
];
for begin in faults {
    let fault = begin.call();
    run_for("1s");
    fault.end();
    run_for("1s");
}
