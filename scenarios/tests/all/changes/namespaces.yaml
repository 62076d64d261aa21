# Each of `apps` is a copy of `app`. `before` and `after` edit the files, as in `links.yaml`.
app: |
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: NAME, namespace: NAMESPACE}
  spec:
    replicas: 2
    selector: {matchLabels: {app: NAME}}
    template:
      metadata: {labels: {app: NAME}}
      spec:
        affinity: {}
        containers:
          - name: main
            image: shop/NAME:1
            env: []
            ports: [{containerPort: 8080}]
            readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 2}
            lifecycle: {preStop: {sleep: {seconds: 5}}}
  ---
  apiVersion: v1
  kind: Service
  metadata: {name: NAME, namespace: NAMESPACE}
  spec: {selector: {app: NAME}, ports: [{port: 80, targetPort: 8080}]}

parts:
  - &two {web/all.yaml: [web, shop], db/all.yaml: [db, data]}
  - &overlays
    web/dev/all.yaml: [web, shop]
    web/prod/all.yaml: [web, shop]
    db/dev/all.yaml: [db, data]
    db/prod/all.yaml: [db, data]
  - &port-1 {"ports: [{port: 80,": "type: NodePort, ports: [{nodePort: 30001, port: 80,"}
  - &port-2 {"ports: [{port: 80,": "type: NodePort, ports: [{nodePort: 30002, port: 80,"}
  - &larger {"replicas: 2": "replicas: 3"}
  - &on-each-node {"kind: Deployment": "kind: DaemonSet", "  replicas: 2\n": "", "containerPort: 8080": "containerPort: 8080, hostPort: 9100"}
  - &host-port {"containerPort: 8080": "containerPort: 8080, hostPort: 9100"}
  - &calls-db {"env: []": "env: [{name: DB, value: 'http://db.data.svc.cluster.local'}]"}
  - &fixed-address {"spec: {selector": "spec: {clusterIP: 172.20.0.50, selector"}
  - &second-service |
    apiVersion: v1
    kind: Service
    metadata: {name: reader, namespace: data}
    spec: {clusterIP: 172.20.0.50, selector: {app: db}, ports: [{port: 80, targetPort: 8080}]}
  - &pinned-images |
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: rules, namespace: policies}
    ---
    apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicy
    metadata: {name: pinned}
    spec:
      matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [deployments]}]}
      validations: [{expression: "!object.spec.template.spec.containers[0].image.endsWith(':latest')", message: pin the image}]
    ---
    apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicyBinding
    metadata: {name: pinned}
    spec: {policyName: pinned, validationActions: [Deny]}
  - &one-cpu {"env: []": "resources: {requests: {cpu: 1}}"}
  - &pools "[[cluster.pools]]\nname = 'small'\ncount = 3\ncpu = '2'"
  - &budget "{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: db, namespace: data}, spec: {maxUnavailable: 1, selector: {matchLabels: {app: db}}}}"
  - &renamed {"Service\nmetadata: {name: db": "Service\nmetadata: {name: store"}
  - &latest {"db:1": "db:latest"}
  - &web-by-argo |
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: web, namespace: argocd}
    spec: {project: default, source: {repoURL: "https://example.com/shop.git", path: web}, destination: {name: east}}
  - &db-by-argo-elsewhere |
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: db, namespace: argocd}
    spec: {project: default, source: {repoURL: "https://example.com/shop.git", path: db}, destination: {name: west}}

together:
  - name: a node port is taken
    apps: *two
    before: {web/all.yaml: *port-1, db/all.yaml: *port-2}
    after: {db/all.yaml: {"30002": "30001"}}
  - name: a node port is free
    apps: *two
    before: {web/all.yaml: *port-1}
    after: {db/all.yaml: *port-2}
  - name: a node port is taken, with Argo CD
    apps: *two
    before:
      web/all.yaml: *port-1
      argo/web/app.yaml: *web-by-argo
      argo/db/app.yaml: |
        apiVersion: argoproj.io/v1alpha1
        kind: Application
        metadata: {name: db, namespace: argocd}
        spec: {project: default, source: {repoURL: "https://example.com/shop.git", path: db}, destination: {name: east}}
    after: {db/all.yaml: *port-1}
  - name: a node port is taken in the same environment
    apps: *overlays
    before: {web/dev/all.yaml: *port-2, web/prod/all.yaml: *port-1}
    after: {db/prod/all.yaml: *port-1}
  - name: an application is promoted, with a node port that is taken
    apps: {dev/web/all.yaml: [web, shop], prod/db/all.yaml: [db, data]}
    before:
      dev/web/all.yaml: *port-1
      prod/db/all.yaml: *port-1
    copies: {prod/web/all.yaml: dev/web/all.yaml}
    after: {}
  - name: a budget is deleted, and an equal environment keeps it
    apps: {dev/db/all.yaml: [db, data], prod/db/all.yaml: [db, data]}
    before: {dev/db/budget.yaml: *budget, prod/db/budget.yaml: *budget}
    after: {prod/db/budget.yaml: null}
  - name: a folder is deleted, and an equal folder stays
    apps: {db/all.yaml: [db, data]}
    before: {dev/budget.yaml: *budget, prod/budget.yaml: *budget}
    after: {prod/budget.yaml: null}
  - name: an application is deleted, and an equal environment keeps it
    apps: *overlays
    before: {web/dev/all.yaml: *calls-db, web/prod/all.yaml: *calls-db}
    after: {db/prod/all.yaml: null}
  - name: equal environments change, and only the later one has a caller
    apps: *overlays
    before: {web/prod/all.yaml: *calls-db}
    after: {db/dev/all.yaml: *renamed, db/prod/all.yaml: *renamed}
  - name: the same with more environments than a check has
    apps:
      db/c01/all.yaml: &db [db, data]
      db/c02/all.yaml: *db
      db/c03/all.yaml: *db
      db/c04/all.yaml: *db
      db/c05/all.yaml: *db
      db/c06/all.yaml: *db
      db/c07/all.yaml: *db
      db/c08/all.yaml: *db
      db/c09/all.yaml: *db
      db/c10/all.yaml: *db
      db/c11/all.yaml: *db
      web/c01/all.yaml: [web, shop]
      web/c02/all.yaml: [web, shop]
    before:
      web/c02/all.yaml: *calls-db
      db/c11/all.yaml: *larger
    after:
      db/c01/all.yaml: *renamed
      db/c02/all.yaml: *renamed
      db/c03/all.yaml: *renamed
      db/c04/all.yaml: *renamed
      db/c05/all.yaml: *renamed
      db/c06/all.yaml: *renamed
      db/c07/all.yaml: *renamed
      db/c08/all.yaml: *renamed
      db/c09/all.yaml: *renamed
      db/c10/all.yaml: *renamed
      db/c11/all.yaml: *renamed
  - name: two applications change, each in another environment
    apps: {web/dev/all.yaml: [web, shop], web/prod/all.yaml: [web, shop], cache/dev/all.yaml: [cache, cache], db/prod/all.yaml: [db, data]}
    before: {web/prod/all.yaml: *calls-db}
    after: {cache/dev/all.yaml: *larger, db/prod/all.yaml: *renamed}
  - name: the path of the change names no environment
    apps: {web/dev/all.yaml: [web, shop], web/prod/all.yaml: [web, shop], prod/cache/all.yaml: [cache, cache], db/all.yaml: [db, data]}
    before: {web/prod/all.yaml: *larger}
    after: {db/all.yaml: *larger}
  - name: the same within one namespace
    apps: {web/dev/all.yaml: [web, shop], web/prod/all.yaml: [web, shop], db/all.yaml: [db, shop]}
    before: {web/prod/all.yaml: *larger}
    after: {db/all.yaml: *larger}
  - name: only another part of the change names an environment
    apps: &shared-db {web/dev/all.yaml: [web, shop], web/prod/all.yaml: [web, shop], db/all.yaml: [db, data]}
    before: {web/prod/all.yaml: *calls-db}
    after: {db/all.yaml: *renamed, web/dev/all.yaml: *larger}
  - name: the same with a namespace for each environment
    apps: {web/dev/all.yaml: [web, dev], web/prod/all.yaml: [web, prod], db/all.yaml: [db, data]}
    before: {web/prod/all.yaml: *calls-db}
    after: {db/all.yaml: *renamed, web/dev/all.yaml: *larger}
  - name: the other parts of the change name each environment
    apps: *shared-db
    before: {web/prod/all.yaml: *calls-db}
    after: {db/all.yaml: *renamed, web/dev/all.yaml: *larger, web/prod/all.yaml: *larger}
  - name: an environment has regions
    apps: {web/dev-eu/all.yaml: [web, shop], web/prod-eu/all.yaml: [web, shop], web/prod-us/all.yaml: [web, shop], db/prod/all.yaml: [db, data], cache/eu/all.yaml: [cache, cache]}
    before: {web/prod-us/all.yaml: *larger, cache/eu/all.yaml: *port-1}
    after: {db/prod/all.yaml: *port-1}
  - name: one folder has the Applications of two clusters
    apps: *two
    before: {web/all.yaml: *port-1, argo/web.yaml: *web-by-argo, argo/db.yaml: *db-by-argo-elsewhere}
    after: {db/all.yaml: *port-1}
  - name: a host port is taken
    apps: *two
    before: {web/all.yaml: *on-each-node}
    after: {db/all.yaml: *host-port}
  - name: a node port is taken by an application with the same host port
    apps: *two
    before: {web/all.yaml: {"ports: [{port: 80,": "type: NodePort, ports: [{nodePort: 30001, port: 80,", "containerPort: 8080": "containerPort: 8080, hostPort: 9100"}, db/all.yaml: *host-port}
    after: {db/all.yaml: *port-1}
  - name: another application takes the room
    apps: *two
    before: {wavetank.toml: *pools, web/all.yaml: *one-cpu, db/all.yaml: *one-cpu}
    after: {db/all.yaml: {"replicas: 2": "replicas: 5"}}
  - name: a cluster IP is taken
    apps: *two
    before: {web/all.yaml: *fixed-address}
    after: {db/reader.yaml: *second-service}
  - name: a cluster IP is free
    apps: *two
    before: {web/all.yaml: *fixed-address}
    after: {db/reader.yaml: "{apiVersion: v1, kind: Service, metadata: {name: reader, namespace: data}, spec: {clusterIP: 172.20.0.51, selector: {app: db}, ports: [{port: 80, targetPort: 8080}]}}"}
  - name: a NetworkPolicy shuts out a caller
    apps: *two
    before: {web/all.yaml: *calls-db}
    after:
      db/policy.yaml: |
        apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata: {name: own, namespace: data}
        spec: {podSelector: {}, ingress: [{from: [{podSelector: {}}]}]}
  - name: a called Service is renamed
    apps: *two
    before: {web/all.yaml: *calls-db}
    after: {db/all.yaml: *renamed}
  - name: an address gets a wrong port
    apps: *two
    before: {web/all.yaml: *calls-db}
    after: {web/all.yaml: {"cluster.local": "cluster.local:81"}}
  - name: an admission policy refuses the change
    apps: *two
    before: {policies/all.yaml: *pinned-images}
    after: {db/all.yaml: *latest}

apart:
  - name: a node port is taken only in another environment
    apps: *overlays
    before: {web/dev/all.yaml: *port-1, web/prod/all.yaml: *port-2}
    after: {db/prod/all.yaml: *port-1}
  - name: the same within one namespace
    apps: {web/dev/all.yaml: [web, shop], web/prod/all.yaml: [web, shop], db/dev/all.yaml: [db, shop], db/prod/all.yaml: [db, shop]}
    before: {web/dev/all.yaml: *port-1, web/prod/all.yaml: *port-2}
    after: {db/prod/all.yaml: *port-1}
  - name: two environments change, and only the later one rests on an assumption
    apps: *overlays
    before: {web/dev/all.yaml: *port-1, web/prod/all.yaml: *port-2}
    after: {db/dev/all.yaml: *larger, db/prod/all.yaml: *port-1}
  - name: only another environment has the admission policy
    apps: {dev/db/all.yaml: [db, data], prod/db/all.yaml: [db, data]}
    before: {dev/policies/all.yaml: *pinned-images}
    after: {prod/db/all.yaml: *latest}
  - name: an unchanged application tells the environments apart
    apps: {prod/web/all.yaml: [web, shop], prod/db/all.yaml: [db, data], dev/db/all.yaml: [db, data], dev/cache/all.yaml: [cache, cache]}
    before: {dev/db/all.yaml: *larger, dev/cache/all.yaml: *port-1}
    after: {prod/web/all.yaml: *port-1}
  - name: only test data has the admission policy
    apps: *two
    before: {testdata/all.yaml: *pinned-images}
    after: {db/all.yaml: *latest}
  - name: two applications have always had the same node port
    apps: {east/all.yaml: [blog, east], west/all.yaml: [web, west]}
    before: {east/all.yaml: *port-1, west/all.yaml: *port-1}
    after: {west/all.yaml: *larger}
  - name: a copy in another namespace is another environment, and takes no room
    apps: {prod/web/all.yaml: [web, prod], staging/web/all.yaml: [web, staging], staging/db/all.yaml: [db, staging]}
    before: {wavetank.toml: *pools, prod/web/all.yaml: *one-cpu, staging/web/all.yaml: *one-cpu}
    after: {prod/web/all.yaml: *larger}
  - name: two applications look like two environments, and one takes the other's host port
    apps: {payments/api/all.yaml: [api, payments], search/api/all.yaml: [api, search]}
    before:
      payments/api/all.yaml: *on-each-node
      search/api/all.yaml: {"kind: Deployment": "kind: DaemonSet", "  replicas: 2\n": ""}
    after: {search/api/all.yaml: *host-port}
  - name: a node port is promoted from that environment
    apps: {prod/web/all.yaml: [web, prod], staging/web/all.yaml: [web, staging]}
    before: {staging/web/all.yaml: *port-1}
    after: {prod/web/all.yaml: *port-1}
  - name: Flux has two clusters
    apps: *two
    before:
      web/all.yaml: *port-1
      clusters/east/apps.yaml: |
        apiVersion: kustomize.toolkit.fluxcd.io/v1
        kind: Kustomization
        metadata: {name: apps, namespace: flux-system}
        spec: {interval: 1m, prune: true, path: ./web, sourceRef: {kind: GitRepository, name: flux-system}}
      clusters/west/apps.yaml: |
        apiVersion: kustomize.toolkit.fluxcd.io/v1
        kind: Kustomization
        metadata: {name: apps, namespace: flux-system}
        spec: {interval: 1m, prune: true, path: ./db, sourceRef: {kind: GitRepository, name: flux-system}}
    after: {db/all.yaml: *port-1}
  - name: Argo CD does not deploy the other folder
    apps: *two
    before: {db/all.yaml: *port-1, argo/web/app.yaml: *web-by-argo}
    after: {web/all.yaml: *port-1}
  - name: Argo CD deploys to another cluster
    apps: *two
    before:
      web/all.yaml: *port-1
      argo/web/app.yaml: *web-by-argo
      argo/db/app.yaml: *db-by-argo-elsewhere
    after: {db/all.yaml: *port-1}
  - name: the user names the paths of one cluster
    apps: *two
    before: {web/all.yaml: *port-1}
    after: {db/all.yaml: *port-1}
    flags: db
  - name: the user names the Application of one cluster
    apps: *two
    before: {web/all.yaml: *port-1, argo/web.yaml: *web-by-argo, argo/db.yaml: *db-by-argo-elsewhere}
    after: {db/all.yaml: *port-1}
    flags: argo/db.yaml
  - name: a collection of charts is left out
    apps: *two
    charts: 9
    after: {db/all.yaml: *port-1}
  - name: the user asks for every workload
    apps: *two
    charts: 9
    after: {db/all.yaml: *port-1}
    flags: --every-workload

charts:
  - name: an unchanged chart has a file of values for the same environment
    apps: &charts {web/templates/all.yaml: [web, shop], db/templates/all.yaml: [db, data]}
    before: &chart-files
      web/Chart.yaml: "{apiVersion: v2, name: web, version: 1.0.0}"
      web/templates/all.yaml: &port-from-values {"ports: [{port: 80,": "type: NodePort, ports: [{nodePort: {{ .Values.port }}, port: 80,"}
      web/values.yaml: "port: 30001"
      web/values-dev.yaml: "port: 30002"
      web/values-prod.yaml: "port: 30003"
      db/Chart.yaml: "{apiVersion: v2, name: db, version: 1.0.0}"
      db/templates/all.yaml: *port-from-values
      db/values.yaml: "port: 30004"
      db/values-prod.yaml: "port: 30005"
    after: {db/values-prod.yaml: {"30005": "30003"}}
    flags: --allow-run helm
  - name: the settings name those files
    apps: *charts
    before:
      <<: *chart-files
      wavetank.toml: |
        charts = [{path = "web", values = ["web/values-prod.yaml"]}, {path = "db", values = ["db/values-prod.yaml"]}]
    after: {db/values-prod.yaml: {"30005": "30003"}}
    flags: --allow-run helm
  - name: a plain manifest asks for a node port that only such a file has
    apps: {web/templates/all.yaml: [web, shop], db/all.yaml: [db, data]}
    before:
      web/Chart.yaml: "{apiVersion: v2, name: web, version: 1.0.0}"
      web/templates/all.yaml: *port-from-values
      web/values.yaml: "port: 30001"
      web/values-prod.yaml: "port: 30002"
    after: {db/all.yaml: *port-2}
    flags: --allow-run helm
