# `before` edits the files for the base, and `after` edits them again. An edit is a whole text, a map from old to new
# text, or null for a deleted file.
files:
  app/web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
      labels: {release: one}
    spec:
      replicas: 3
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec:
          volumes: []
          containers:
            - name: main
              image: shop/web:1
              env: [{name: MODE, value: calm}]
              volumeMounts: []
              ports: [{containerPort: 8080}]
              readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 2}
              lifecycle: {preStop: {sleep: {seconds: 5}}}
              resources: {requests: {cpu: 10m}}
    ---
    apiVersion: v1
    kind: Service
    metadata: {name: web}
    spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}

parts:
  - &mesh |
    apiVersion: networking.istio.io/v1
    kind: VirtualService
    metadata: {name: front}
    spec:
      gateways: [edge/public]
      http:
        - route:
            - destination:
                host: web
                port: {number: 80}
  - &front |
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: front}
    spec:
      tls: [{secretName: site}]
      defaultBackend: {service: {name: web, port: {number: 80}}}
  - &certificate |
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: site}
    spec: {secretName: site, issuerRef: {kind: ClusterIssuer, name: public}}
    ---
    {apiVersion: cert-manager.io/v1, kind: ClusterIssuer, metadata: {name: "public"}, spec: {selfSigned: {}}}
  - &settings |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: settings
    data:
      colour: red
      mode: calm
  - &reads-settings {"value: calm": "valueFrom: {configMapKeyRef: {name: settings, key: mode}}"}
  - &reads-login {"value: calm": "valueFrom: {secretKeyRef: {name: login, key: password}}"}
  - &external-login |
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: login, annotations: {argocd.argoproj.io/sync-wave: "1"}}
    spec: {data: [{secretKey: password, remoteRef: {key: shop}}]}
  - &releases |
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: {name: web, namespace: flux-system}
    spec: {path: ./app, sourceRef: {kind: GitRepository, name: flux-system}, dependsOn: [{name: data}]}
    ---
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: {name: data, namespace: flux-system}
    spec: {path: ./data, sourceRef: {kind: GitRepository, name: flux-system}, prune: true}
  - &mounts-claim
    "replicas: 3": "replicas: 1"
    "volumes: []": "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]"
    "volumeMounts: []": "volumeMounts: [{name: data, mountPath: /data}]"
  - &claim |
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}

needs:
  - name: a misspelt IngressClass, where another folder has the right one
    before: &edge
      app/kustomization.yaml: "resources: [web.yaml, front.yaml]"
      app/front.yaml: |
        apiVersion: networking.k8s.io/v1
        kind: Ingress
        metadata: {name: front}
        spec:
          ingressClassName: public
          defaultBackend: {service: {name: web, port: {number: 80}}}
      edge/kustomization.yaml: "{namespace: edge, resources: [class.yaml, settings.yaml]}"
      edge/class.yaml: "{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: public}, spec: {controller: example.com/edge}}"
      edge/settings.yaml: "{apiVersion: v1, kind: ConfigMap, metadata: {name: edge}}"
    after: {app/front.yaml: {public: pubilc}}
  - name: a deleted IngressClass that another folder names
    before: *edge
    after: {edge/kustomization.yaml: {"class.yaml, ": ""}, edge/class.yaml: null}
  - name: a monitor names a key that its Secret lacks
    before: &monitor
      app/login.yaml: "{apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {user: a}}"
      app/monitor.yaml: |
        apiVersion: monitoring.coreos.com/v1
        kind: ServiceMonitor
        metadata: {name: web}
        spec: {endpoints: [{basicAuth: {username: {name: login, key: user}}}]}
    after: {app/monitor.yaml: {"key: user": "key: name"}}
  - name: the same with a Secret that something else fills
    before:
      <<: *monitor
      app/login.yaml: "{apiVersion: v1, kind: Secret, metadata: {name: login}}"
      app/web.yaml: {"value: calm": "valueFrom: {secretKeyRef: {name: login, key: user}}"}
    after: {app/monitor.yaml: {"key: user": "key: name"}}
  - name: a Service whose workload never ran also selects the pods of a CronJob
    before:
      app/web.yaml: {"value: calm": "valueFrom: {configMapKeyRef: {name: absent, key: mode}}"}
      app/tick.yaml: |
        {apiVersion: batch/v1, kind: CronJob, metadata: {name: tick}, spec: {schedule: "*/4 * * * *", jobTemplate: {spec: {template:
          {metadata: {labels: {app: web}}, spec: {restartPolicy: Never, containers: [{name: a, image: shop/tick}]}}}}}}
    after: {app/reader.yaml: "{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: reader}}"}
  - name: a VirtualService names a missing Service
    before: {mesh.yaml: *mesh}
    after: {mesh.yaml: {"host: web": "host: wbe.default.svc.cluster.local"}}
  - name: a VirtualService names a missing port
    before: {mesh.yaml: *mesh}
    after: {mesh.yaml: {"80": "8080"}}
  - name: a VirtualService names a host outside of the cluster
    before: {mesh.yaml: *mesh}
    after: {mesh.yaml: {"host: web": "host: web.example.com"}}
  - name: a new VirtualService uses another team's Gateway
    after: {mesh.yaml: *mesh}
  - name: a TLS Secret is misspelt
    before: {front.yaml: *front, tls.yaml: *certificate}
    after: {front.yaml: {site: stie}}
  - name: cert-manager takes over a TLS Secret
    before: {front.yaml: *front, tls.yaml: *certificate}
    after: {front.yaml: {site: other, "name: front": "name: front, annotations: {cert-manager.io/cluster-issuer: public}"}}
  - name: an issuer without a namespace is renamed
    before: {tls.yaml: *certificate}
    after: {tls.yaml: {'"public"': acme}}
  - name: a mounted claim moves to another namespace
    before: {app/web.yaml: *mounts-claim, claim.yaml: *claim}
    after: {claim.yaml: {"name: data": "name: data, namespace: other"}}
  - name: Argo CD skips a ConfigMap from now on
    before: {app/web.yaml: *reads-settings, settings.yaml: *settings}
    after: {settings.yaml: {"metadata:": "metadata:\n  annotations: {argocd.argoproj.io/hook: Skip}"}}
  - name: a removed custom resource is kept, and so is its Secret
    before:
      app/web.yaml: *reads-login
      login.yaml: "{apiVersion: bitnami.com/v1alpha1, kind: SealedSecret, metadata: {name: login, annotations: {helm.sh/resource-policy: keep}}}"
    after: {login.yaml: null}
  - name: a kind that the project describes
    before:
      wavetank.toml: |
        [[operators."Ledger.example.com".references]]
        field = "spec.outputs.service"
        kind = "Service"
      ledger.yaml: "{apiVersion: example.com/v1, kind: Ledger, metadata: {name: books}, spec: {outputs: [{service: web}]}}"
    after: {ledger.yaml: {"{service: web}": "{service: web}, {service: archive}"}}
  - name: an ExternalSecret comes in a later wave
    after: {app/web.yaml: *reads-login, login.yaml: *external-login}
  - name: an ExternalSecret loses a key
    before: {app/web.yaml: *reads-login, login.yaml: *external-login}
    after: {login.yaml: {password: pass}}
  - name: a key of stringData is renamed
    before:
      app/web.yaml: *reads-login
      login.yaml: "{apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {password: hunter2}}"
    after: {login.yaml: {password: pass}}
  - name: an issuer loses its kind
    before: {tls.yaml: *certificate}
    after: {tls.yaml: {"{kind: ClusterIssuer, name": "{name"}}
  - name: the subject of a binding gets a wrong namespace
    before:
      account.yaml: "{apiVersion: v1, kind: ServiceAccount, metadata: {name: web}}"
      binding.yaml: |
        apiVersion: rbac.authorization.k8s.io/v1
        kind: RoleBinding
        metadata: {name: web}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
        subjects: [{kind: ServiceAccount, name: web, namespace: default}]
    after: {binding.yaml: {default: shop}}
  - name: a Service and its VirtualService move to another port
    before: {mesh.yaml: *mesh}
    after: {mesh.yaml: {"80": "81"}, app/web.yaml: {"port: 80,": "port: 81,"}}
  - name: an application without callers is renamed
    before: {app/web.yaml: {"seconds: 5": "seconds: 2"}}
    after: {app/web.yaml: {"name: web": "name: site"}}
  - name: a dependency is misspelt
    before: &with-flux {flux.yaml: *releases, data/claim.yaml: *claim}
    after: {flux.yaml: {"{name: data}": "{name: dta}"}}
  - name: two releases wait for each other
    before: *with-flux
    after: {flux.yaml: {"prune: true": "prune: true, dependsOn: [{name: web}]"}}
  - name: a further dependency that no file has
    before: *with-flux
    after: {flux.yaml: {"{name: data}": "{name: data}, {name: cache}"}}
  - name: two releases no longer define the same object
    before: {<<: *with-flux, data/twice.yaml: "{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {ports: [{port: 81}]}}"}
    after: {data/twice.yaml: null}
  - name: the release of a claim is renamed
    before: *with-flux
    after: {flux.yaml: {"name: data": "name: storage"}}

assumed:
  - name: the real claim replaces the assumed one
    before: {app/web.yaml: *mounts-claim}
    after: {claim.yaml: *claim}
  - name: the real Secret lacks a key of the assumed one
    before: {app/web.yaml: *reads-login}
    after: {login.yaml: "{apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {pasword: hunter2}}"}
  - name: the real PriorityClass has another value
    before: {app/web.yaml: {"volumes: []": "priorityClassName: high"}}
    after: {high.yaml: "{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 100}"}
  - name: a class is newly assumed
    after: {app/web.yaml: {"volumes: []": "priorityClassName: high"}}
  - name: a rollout beside a disk, and an unrelated volume without a class
    before:
      app/web.yaml: *mounts-claim
      claim.yaml: *claim
      films.yaml: "{apiVersion: v1, kind: PersistentVolume, metadata: {name: films}, spec: {accessModes: [ReadWriteMany], capacity: {storage: 1Ti}, nfs: {server: nas, path: /films}}}"
    after: {app/web.yaml: {"web:1": "web:2"}}
  - name: a workload that runs in neither revision
    before: {app/web.yaml: *reads-settings}
    after: {app/web.yaml: {"web:1": "web:2"}}

blame:
  - name: a rename beside a new label
    before: {app/web.yaml: *reads-settings, settings.yaml: *settings}
    after: {app/web.yaml: {"release: one": "release: two"}, settings.yaml: {settings: web-settings}}
  - name: a deleted key beside an edited one
    before: {app/web.yaml: *reads-settings, settings.yaml: *settings}
    after: {settings.yaml: {red: blue, "  mode: calm\n": ""}}
  - name: a deleted hook among harmless edits
    after:
      app/web.yaml:
        "web:1": "web:2"
        calm: busy
        10m: 20m
        "replicas: 3": "replicas: 4"
        "          lifecycle: {preStop: {sleep: {seconds: 5}}}\n": ""
  - name: an overlay
    before:
      app/kustomization.yaml: "resources: [web.yaml]"
      prod/kustomization.yaml: |
        resources: [../app]
        images: [{name: shop/web, newTag: "2"}]
        replicas:
          - {name: web, count: 3}
    after: {prod/kustomization.yaml: {'"2"': '"3"', "count: 3": "count: 1"}}
  - name: a deleted file that a kustomization still lists
    before: {app/kustomization.yaml: "resources: [web.yaml, settings.yaml]", app/settings.yaml: *settings}
    after: {app/web.yaml: {"web:1": "web:2"}, app/settings.yaml: null}
  - name: a prefix renames a claim, beside a new image
    before: {app/claim.yaml: *claim, app/kustomization.yaml: "resources: [web.yaml, claim.yaml]", prod/kustomization.yaml: "resources: [../app]"}
    after: {app/web.yaml: {"web:1": "web:2"}, prod/kustomization.yaml: "resources: [../app]\nnamePrefix: new-"}

# With so many other workloads, only a part of the cluster is simulated.
affected:
  - name: a new Ingress takes requests from another one, for a missing Service
    bystanders: 9
    before: {front.yaml: *front}
    after:
      api.yaml: "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: api}, spec: {rules: [{http: {paths: [{path: /api, pathType: Prefix, backend: {service: {name: wbe, port: {number: 80}}}}]}}]}}"
  - name: a new Ingress alone names a missing Service
    bystanders: 9
    after:
      api.yaml: "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: api}, spec: {defaultBackend: {service: {name: wbe, port: {number: 80}}}}}"
  - name: a new call goes to the Service of an operator
    bystanders: 9
    before: {db.yaml: "{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: orders}, spec: {instances: 2}}"}
    after: {app/web.yaml: {"MODE, value: calm": "DB_URL, value: 'postgres://orders-rw:5432'"}}
