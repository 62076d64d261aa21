// The run beside this script has a trace of version 2, and an account whose faults have no `names` and no `cut_off`.
cluster(#{ nodes: 2 });
kubectl("run web --image=nginx:1.27");
kubectl("run broken --image=nginx:does-not-exist");
run_for("5s");
partition("worker-2", "kube-apiserver");
hang("kube-scheduler");
run_for("1s");
crash("node/worker-1");
kubectl("get pod missing");
run_for("1s");
