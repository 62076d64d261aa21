# Edits of the application in requests.yaml. The snapshots have the findings that fail the gate, and all notes.
parts:
  - &settings {apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {mode: calm, size: "1"}}
  - &secret {apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {user: clerk, password: made-up-first}}
  - &role {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: reader}, rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]}
  - &issuer {apiVersion: cert-manager.io/v1, kind: Issuer, metadata: {name: own}, spec: {acme: {server: "https://a.example.com"}}}
  - &route {apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: edge}, spec: {parentRefs: [{name: public}], rules: [{backendRefs: [{name: web, port: 80}]}]}}
  - &nightly
    apiVersion: batch/v1
    kind: CronJob
    metadata: {name: nightly}
    spec: {schedule: "0 3 * * *", jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: "shop/tools:1"}]}}}}}
  - &webhook
    apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingWebhookConfiguration
    metadata: {name: guard}
    webhooks: [{name: guard.example.com, sideEffects: None, admissionReviewVersions: [v1], failurePolicy: Ignore, clientConfig: {service: {name: guard, namespace: other}}}]
  - &all-ports {web/spec/template/spec/containers/0/ports/0/containerPort: 9090, web/spec/template/spec/containers/0/readinessProbe/httpGet/port: 9090}

quiet:
  - name: a new version of a chart
    before: {web/metadata/labels: {helm.sh/chart: shop-1.0.0}, web/spec/template/spec/containers/0/image: "shop/web:1.4.0", web/spec/template/spec/containers/0/args: [--release=1.4.0]}
    after:
      web/metadata/labels: {helm.sh/chart: shop-1.1.0}
      web/spec/template/metadata/annotations: {checksum/config: abc}
      web/spec/template/spec/containers/0/image: shop/web:1.5.0
      web/spec/template/spec/containers/0/args: [--release=1.5.0]
  - name: defaults that are spelt out
    after: {service/spec/type: ClusterIP, web/spec/template/spec/dnsPolicy: ClusterFirst, web/spec/template/spec/securityContext: {}}
  - name: a higher limit and a further right
    before: {role: *role, web/spec/template/spec/containers/0/resources: {limits: {memory: 512Mi}}}
    after: {role/rules/0/verbs: [get, list], web/spec/template/spec/containers/0/resources/limits/memory: 1Gi}
  - name: probes and hooks that ask for nothing new
    after:
      web/spec/template/spec/containers/0/livenessProbe: {httpGet: {path: /, port: http}, initialDelaySeconds: 20}
      cart/spec/template/spec/containers/0/lifecycle: {preStop: {exec: {command: [sh, -c, sleep 5]}}}
  - name: new objects that are simulated or only observe
    after: {nightly: *nightly, monitor: {apiVersion: monitoring.coreos.com/v1, kind: ServiceMonitor, metadata: {name: web}, spec: {}}}

noted:
  - name: several fields of one workload
    after:
      web/spec/template/spec/containers/0/env: [{name: MODE, value: calm}, {name: CART_URL, value: "http://cart:7070/api"}]
      web/spec/template/spec/containers/0/resources: {limits: {memory: 64Mi}}
      web/spec/template/spec/securityContext: {fsGroup: 7}
  - name: fields without a row
    after: {service/spec/ipFamilyPolicy: RequireDualStack, ingress/metadata/annotations: {nginx.ingress.kubernetes.io/rewrite-target: /x}}
  - name: the values of a ConfigMap and a Secret
    before: {settings: *settings, secret: *secret}
    after: {settings/data/mode: wild, secret/stringData/password: made-up-second}
  - name: deleted objects
    before: {settings: *settings, nightly: *nightly, issuer: *issuer, role: *role}
    after: {settings: null, nightly: null, issuer: null, role: null}
  - name: a generated ConfigMap with a new name
    before: {settings: *settings, web/spec/template/spec/volumes: [{name: settings, configMap: {name: settings}}]}
    after: {settings/metadata/name: settings-2, web/spec/template/spec/volumes/0/configMap/name: settings-2}
  - name: objects that the cluster does not store
    before: {issuer: *issuer, webhook: *webhook}
    after: {issuer/spec/acme/server: "https://b.example.com", webhook/webhooks/0/failurePolicy: Fail}
  - name: a timeout of a route
    before: {route: *route}
    after: {route/spec/rules/0/timeouts: {request: 1ms}}
  - name: a right that is limited to one name
    before: {role: *role}
    after: {role/rules/0/resourceNames: [one]}
  - name: the template of a Rollout
    before: {cart/apiVersion: argoproj.io/v1alpha1, cart/kind: Rollout}
    after: {cart/spec/template/spec/containers/0/args: [--fast]}

probes:
  - name: a probe leaves the declared port
    after: {web/spec/template/spec/containers/0/readinessProbe/httpGet/port: 9090}
  - name: the same beside a sidecar without ports
    before:
      cart/spec/template/spec/containers:
        - {name: main, image: "shop/cart:1", ports: [{containerPort: 7070}], livenessProbe: {tcpSocket: {port: 7070}}}
        - {name: log, image: "shop/log:1"}
    after: {cart/spec/template/spec/containers/0/livenessProbe/tcpSocket/port: 9090}
  - name: the repair of a wrong probe
    before: {web/spec/template/spec/containers/0/readinessProbe/httpGet/port: 9090}
    after: {web/spec/template/spec/containers/0/readinessProbe/httpGet/port: 8080}
  - name: a probe moves with a new tag
    after: {web/spec/template/spec/containers/0/readinessProbe/httpGet/port: 9090, web/spec/template/spec/containers/0/image: "shop/web:2"}
  - name: a probe moves with a ConfigMap
    before: {settings: *settings, web/spec/template/spec/containers/0/envFrom: [{configMapRef: {name: settings}}]}
    after: {web/spec/template/spec/containers/0/readinessProbe/httpGet/port: 9090, settings/data/mode: managed}
  - name: all ports move, and nothing shows which is right
    after: *all-ports
  - name: all ports move away from an argument
    before: {web/spec/template/spec/containers/0/args: [--port=8080]}
    after: *all-ports
  - name: all ports move to an argument
    before: {web/spec/template/spec/containers/0/args: [--port=9090]}
    after: *all-ports
  - name: all ports move away from that of a known image
    before:
      web/spec/template/spec/containers/0/image: nginx:1.27
      web/spec/template/spec/containers/0/env: null
      web/spec/template/spec/containers/0/ports/0/containerPort: 80
      web/spec/template/spec/containers/0/readinessProbe/httpGet/port: 80
    after: *all-ports
  - name: another path
    after: {web/spec/template/spec/containers/0/readinessProbe/httpGet/path: /ready}
  - name: the project describes the image
    project: 'images."shop/web" = {partial = true, ports = [8080, 9090]}'
    after: {web/spec/template/spec/containers/0/readinessProbe/httpGet/port: 9090}
