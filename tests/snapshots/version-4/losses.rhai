cluster(#{ nodes: 3 });
kubectl("create deployment web --image=nginx:1.27 --replicas=3");
kubectl("expose deployment web --port=80");
kubectl(`create configmap login --from-literal=user=ann --from-literal=shown=yes`);
wait("pods", "Ready");
crash("node/worker-1");
run_for("7m");

traffic("service/web", #{ rps: 20 });
let failing = fail_requests("deployment/web", 0.5);
run_for("30s");
failing.end();
expect(kubectl("get configmap login -o jsonpath={.data.user}").stdout != "", "there is a user");
kubectl("get configmap login -o jsonpath={.data.shown}");
