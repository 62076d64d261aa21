// 500 nodes, 300 Deployments with Services and 10,000 pods: a rollout, the loss of a zone, a quiet hour.
//
// It lasts longer than an hour, so `wavetank run` needs `--until 2h`.
// `--set nodes=50` makes all of it smaller: five nodes go with three Deployments and 100 pods.
let nodes = setting("nodes", 500);
let apps = nodes * 3 / 5;

let machines = [];
for n in 0..nodes {
    machines.push(#{ cpu: "16", memory: "64Gi", labels: #{ "topology.kubernetes.io/zone": `z${n % 3}` } });
}
cluster(#{
    nodes: machines, etcd: 3, api_servers: 3, metrics_server: true, kube_proxy: setting("kube_proxy", false),
    profile: "production", trace: "fingerprint",
});

fn replicas(app) { [10, 30, 60][app % 3] }

fn manifests(app) {
    let name = `app-${app}`;
    `
apiVersion: apps/v1
kind: Deployment
metadata: {name: ${name}}
spec:
  replicas: ${replicas(app)}
  selector: {matchLabels: {app: ${name}}}
  template:
    metadata: {labels: {app: ${name}}}
    spec:
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
        labelSelector: {matchLabels: {app: ${name}}}
      containers:
      - name: app
        image: nginx:1.25
        ports: [{containerPort: 80}]
        resources: {requests: {cpu: 200m, memory: 256Mi}, limits: {memory: 512Mi}}
        readinessProbe: {httpGet: {path: /, port: 80}}
        livenessProbe: {httpGet: {path: /, port: 80}}
---
apiVersion: v1
kind: Service
metadata: {name: ${name}}
spec:
  selector: {app: ${name}}
  ports: [{port: 80}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: ${name}}
spec:
  maxUnavailable: 10%
  selector: {matchLabels: {app: ${name}}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: ${name}}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: ${name}}
  minReplicas: ${replicas(app)}
  maxReplicas: ${replicas(app) * 2}
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}}]
`
}

for app in 0..apps {
    apply(manifests(app));
    demand(`deployment/app-${app}`, `${replicas(app) * 80}m`);
}
run_for("10m");

for app in range(0, apps, 10) {
    kubectl(`set image deployment/app-${app} app=nginx:1.26`);
}
run_for("5m");

crash("zone/z1");
run_for("10m");
restart("zone/z1");
run_for("5m");

run_for("1h");
expect(pods().filter(|pod| pod.ready).len() >= nodes * 20, "all pods are ready at the end");
