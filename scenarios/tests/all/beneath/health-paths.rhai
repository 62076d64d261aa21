cluster(#{ nodes: 0, etcd: 3, settings: #{ "kube-apiserver": #{ "shutdown-delay-duration": "20s" } } });
let paths = [
    "/livez", "/livez?exclude=etcd", "/livez/ping", "/readyz", "/readyz?exclude=etcd&exclude=etcd-readiness",
    "/readyz?exclude=shutdown", "/readyz/shutdown", "/healthz",
];
let look = |name| {
    let failing = paths.filter(|path| kubectl(`get --raw '${path}'`).code != 0);
    print(`${name} fails: ${failing}`);
};
look.call("healthy");
crash(["etcd-1", "etcd-2"]);
run_for("10s");
look.call("no quorum");
let outage = crash("etcd-0");
run_for("3s");
look.call("no etcd");
reconfigure("etcd-0", #{ "force-new-cluster": true });
outage.end();
run_for("25s");
look.call("forced new cluster");
terminate("kube-apiserver");
run_for("5s");
look.call("5 s after SIGTERM");
expect_eq(kubectl("create configmap late").code, 0, "writes work during the delay");
run_for("15s");
expect(kubectl("get --raw /livez").code != 0, "the server has closed its port after 20 s");
