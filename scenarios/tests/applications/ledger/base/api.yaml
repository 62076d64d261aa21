apiVersion: apps/v1
kind: Deployment
metadata: {name: api}
spec:
  replicas: 3
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api, db-client: "yes"}}
    spec:
      initContainers:
      - {name: wait, image: "busybox:1.36", command: [sh, -c, "until nc -z -w 2 db 5432; do sleep 2; done"]}
      containers:
      - name: api
        image: images.acme.io/ledger
        args: [serve]
        ports: [{name: http, containerPort: 8000}]
        startupProbe: {httpGet: {path: /live, port: http}, periodSeconds: 5, failureThreshold: 12}
        livenessProbe: {httpGet: {path: /live, port: http}, periodSeconds: 5}
        readinessProbe: {httpGet: {path: "/ready?full=1", port: http}}
        lifecycle: {preStop: {sleep: {seconds: 5}}}
        volumeMounts: [{name: settings, mountPath: /etc/ledger}]
      volumes: [{name: settings, configMap: {name: api-settings}}]
---
apiVersion: v1
kind: Service
metadata: {name: api}
spec:
  selector: {app: api}
  ports: [{port: 80, targetPort: http}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: api}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: api}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: ledger}
spec:
  rules:
  - http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: api, port: {number: 80}}}}]}
