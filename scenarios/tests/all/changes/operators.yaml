# `before` edits the objects for the base, and `after` edits them again. The nodes have 12 CPUs in all.
objects:
  shop:
    apiVersion: argoproj.io/v1alpha1
    kind: Rollout
    metadata: {name: shop}
    spec:
      replicas: 8
      strategy: {canary: {maxUnavailable: 0, steps: [{setWeight: 25}, {pause: {duration: 1m}}, {setWeight: 60}]}}
      selector: {matchLabels: {app: shop}}
      template:
        metadata: {labels: {app: shop}}
        spec:
          containers:
            - {name: main, image: "nginx:1.27", resources: {requests: {cpu: "1"}}}

parts:
  - &update {shop/spec/template/spec/containers/0/image: "nginx:1.28"}
  - &nginx {nginx: {stableIngress: shop}}
  - &scaler
    apiVersion: keda.sh/v1alpha1
    kind: ScaledObject
    metadata: {name: shop}
    spec:
      scaleTargetRef: {apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: shop}
      minReplicaCount: 2
      maxReplicaCount: 8
      triggers:
        - &cron {type: cron, metadata: {start: 5 * * * *, end: 50 * * * *, desiredReplicas: "5"}}
  - &cpu {type: cpu, metricType: Utilization, metadata: {value: "50"}}
  - &database {apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: pg}, spec: {instances: 3}}

rollouts:
  - name: a canary without traffic routing
    after: *update
    says: "Safe: "
  - name: a canary with traffic routing
    before: {shop/spec/strategy/canary/trafficRouting: *nginx}
    after: *update
    says: "Blocked: "
  - name: dynamicStableScale with small steps
    before: {shop/spec/strategy/canary/trafficRouting: *nginx, shop/spec/strategy/canary/dynamicStableScale: true}
    after: *update
    says: "Safe: "
  - name: dynamicStableScale with one large step
    before: {shop/spec/strategy/canary: {trafficRouting: *nginx, dynamicStableScale: true, steps: [{setWeight: 10}]}}
    after: *update
    says: "Blocked: "
  - name: blue-green without room
    before: {shop/spec/strategy: {blueGreen: {}}}
    after: *update
    says: "Blocked: "
  - name: a delay beyond the progress deadline, on nodes that are made to fit
    has_fitted_nodes: true
    before: {shop/spec/strategy: {blueGreen: {scaleDownDelaySeconds: 1800}}}
    after: *update
    says: "Safe: "
  - name: the delay of an update and of its rollback
    before: {shop/spec/replicas: 2, shop/spec/strategy: {blueGreen: {scaleDownDelaySeconds: 300}}}
    script: |
      for tag in ["1.28", "1.27"] {
          kubectl(`set image deployment/shop main=nginx:${tag}`);
          run_for("290s");
          expect_eq(pods().len(), 4, "both versions run");
          run_for("1m");
          expect_eq(pods().len(), 2, "the stable pods have stopped");
      }
    says: "[]"

triggers:
  - name: CPU and memory
    before:
      scaler: *scaler
      scaler/spec/triggers: [*cpu, {type: memory, metadata: {type: AverageValue, value: 1Gi, containerName: main}}]
    script: |
      demand("deployment/shop", #{ cpu: "2400m" });
      run_for("15m");
      expect_eq(get("deployment/shop").replicas, 5, "half a CPU for each pod");
    says: metrics.containerResource.container
  - name: another trigger does not scale by CPU
    before: {scaler: *scaler, shop/spec/replicas: 1}
    script: |
      demand("deployment/shop", #{ cpu: "4" });
      run_for("5m");
      expect_eq(get("deployment/shop").replicas, 2, "the minimum");
      external_metric("keda-shop", 5);
      run_for("5m");
      expect_eq(get("deployment/shop").replicas, 5, "as the script says");
    says: scaledobject/shop is simulated without spec.triggers
  - name: a paused ScaledObject
    before: {scaler: *scaler, scaler/metadata/annotations: {autoscaling.keda.sh/paused: "true"}}
    script: run_for("1m");
    says: scaledobject/shop is simulated without its operator

unread:
  - name: an edited cron trigger
    before: {scaler: *scaler}
    after: {scaler/spec/triggers/0/metadata/desiredReplicas: "7"}
    says: "Not judged: "
  - name: a removed cron trigger
    before: {scaler: *scaler, scaler/spec/triggers: [*cpu, *cron], shop/spec/replicas: 2}
    after: {scaler/spec/triggers: [*cpu]}
    says: "Not judged: "
  - name: a CPU trigger before a cron trigger that stays
    before: {scaler: *scaler, shop/spec/replicas: 2}
    after: {scaler/spec/triggers: [*cpu, *cron], scaler/spec/pollingInterval: 10}
    says: "Safe: "
  - name: scaling to zero
    before: {scaler: *scaler}
    after: {scaler/spec/minReplicaCount: 0}
    says: "Not judged: "
  - name: a new image beside unread fields
    before: {scaler: *scaler, shop/spec/strategy/canary/steps/1/pause: {}}
    after: *update
    says: "Safe: "
  - name: a new image for a paused Rollout
    before: {shop/spec/paused: true}
    after: *update
    says: "Not judged: "
  - name: synchronous replicas
    before: {db: *database}
    after: {db/spec/minSyncReplicas: 2, db/spec/postgresql/parameters/work_mem: 8MB}
    says: depends on spec.minSyncReplicas, which
