apiVersion: v1
kind: Namespace
metadata: {name: agents}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: agent, namespace: agents}
spec:
  updateStrategy: {type: RollingUpdate}
  selector: {matchLabels: {app: agent}}
  template:
    metadata: {labels: {app: agent}}
    spec:
      containers:
      - name: agent
        image: images.acme.io:5000/telemetry/agent:0.9
        args: ["--to=collector.telemetry:4317"]
        livenessProbe: {tcpSocket: {port: 2020}}
        volumeMounts: [{name: logs, mountPath: /logs}]
      volumes: [{name: logs, hostPath: {path: /var/log}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: collector, namespace: telemetry}
spec:
  minReadySeconds: 5
  selector: {matchLabels: {app: collector}}
  template:
    metadata: {labels: {app: collector}}
    spec:
      nodeSelector: {pool: general}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: collector}}}
      containers:
      - name: collector
        image: images.acme.io:5000/telemetry/collector:1.2
        command: [/collector, --verbose=0]
        ports: [{name: otlp, containerPort: 4317}, {name: statsd, containerPort: 8125, protocol: UDP}]
        readinessProbe: {httpGet: {path: /status, port: 13133}, initialDelaySeconds: 5}
        resources: {requests: {cpu: 500m}, limits: {cpu: 1}}
      - name: exporter
        image: images.acme.io:5000/telemetry/exporter:1.0
        ports: [{name: metrics, containerPort: 9102}]
        readinessProbe: {tcpSocket: {port: metrics}, periodSeconds: 2}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: collector, namespace: telemetry}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: collector}
  minReplicas: 2
  maxReplicas: 6
---
apiVersion: v1
kind: Service
metadata: {name: collector, namespace: telemetry}
spec:
  selector: {app: collector}
  ports:
  - {name: otlp, port: 4317, targetPort: otlp}
  - {name: metrics, port: 9102, targetPort: 9102}
  - {name: statsd, port: 8125, protocol: UDP}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: collector, namespace: telemetry}
spec: {selector: {}, endpoints: [{port: metrics}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: viewer, namespace: telemetry}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: viewer}}
  template:
    metadata: {labels: {app: viewer}}
    spec:
      containers:
      - name: nginx
        image: nginx:1.26
        readinessProbe: {httpGet: {path: /, port: 80}}
        volumeMounts: [{name: boards, mountPath: /boards}]
      volumes: [{name: boards, persistentVolumeClaim: {claimName: boards}}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: boards, namespace: telemetry}
spec: {storageClassName: fast, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: viewer, namespace: telemetry}
spec: {selector: {app: viewer}, ports: [{port: 80}]}
