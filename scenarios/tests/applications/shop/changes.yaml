# The keys are described in all/mutations.rs.

regressions:
- name: typo in the path of a readiness probe
  file: deploy/web.yaml
  replace: ['/ready', '/redy']
  cause: ['web', 'readiness', '404']
- name: wrong port of a liveness probe
  file: deploy/web.yaml
  replace: ['port: 8080', 'port: 8081']
  cause: ['web', 'liveness', '8081|refused']
- name: unknown port name in a probe
  file: deploy/web.yaml
  replace: ['port: http', 'port: htp']
  cause: ['web', 'htp']
- name: impatient liveness probe
  file: deploy/web.yaml
  replace: ['initialDelaySeconds: 20', 'periodSeconds: 2']
  cause: ['web', 'liveness']
- name: no readiness probe
  file: deploy/web.yaml
  replace: ['readinessProbe:', '# readinessProbe:']
  cause: ['web', 'readiness probe|not yet']
- name: no readiness probe, and no hook before
  file: deploy/cart.yaml
  replace: ['readinessProbe:', '# readinessProbe:']
  cause: ['cart', 'readiness probe|not yet']
- name: wrong port of a gRPC probe
  file: deploy/cart.yaml
  replace: ['grpc: {port: 7070}', 'grpc: {port: 7007}']
  cause: ['cart', 'readiness']
- name: typo in a selector
  file: deploy/web.yaml
  replace: ['selector: {app: web}', 'selector: {app: wbe}']
  cause: ['web', 'app=wbe']
- name: wrong target port
  file: deploy/cart.yaml
  replace: ['targetPort: 7070', 'targetPort: 7000']
  cause: ['cart', '7000']
- name: renamed container port
  file: deploy/web.yaml
  replace: ['name: http,', 'name: web,']
  cause: ['web', 'port\b.*http|targetPort']
- name: changed port of a Service
  file: deploy/cache.yaml
  replace: ['port: 6379', 'port: 6380']
  cause: ['cache', 'port 63']
- name: no longer exposed
  file: deploy/web.yaml
  replace: ['NodePort', 'ClusterIP']
  cause: ['web', 'outside']
- name: no preStop hook
  file: deploy/web.yaml
  replace: ['lifecycle:', '# lifecycle:']
  cause: ['web', 'preStop|stopped']
- name: no grace period
  file: deploy/web.yaml
  replace: ["Seconds: 20\n", "Seconds: 0\n"]
  cause: ['web', 'grace|stopped']
- name: strategy Recreate
  file: deploy/web.yaml
  replace: ['rollingUpdate: {maxSurge: 1, maxUnavailable: 0}', 'type: Recreate']
  cause: ['web', 'Recreate|strategy']
- name: all pods may be unavailable
  file: deploy/web.yaml
  replace: ['maxUnavailable: 0', 'maxUnavailable: 100%']
  cause: ['web', 'maxUnavailable|strategy']
- name: budget that allows nothing
  file: deploy/web.yaml
  replace: ['minAvailable: 1', 'minAvailable: 2']
  cause: ['web', 'budget']
- name: budget that selects nothing
  file: deploy/web.yaml
  replace: ['1, selector: {matchLabels: {app: web}}', '1, selector: {matchLabels: {app: www}}']
  cause: ['web', 'budget|evicted']
- name: renamed key of a Secret
  file: deploy/cart.yaml
  replace: ['{session: example}', '{cookie: example}']
  cause: ['session', 'cart-keys']
- name: missing ServiceAccount
  file: deploy/cart.yaml
  replace: ['serviceAccountName: cart', 'serviceAccountName: carts']
  cause: ['carts', 'not found']
- name: too little memory
  file: deploy/web.yaml
  replace: ['memory: 128Mi}, limits: {memory: 256Mi}', 'memory: 12Mi}, limits: {memory: 25Mi}']
  cause: ['web', 'OOMKilled']
- name: cores for millicores
  file: deploy/web.yaml
  replace: ['cpu: 100m', 'cpu: 100']
  cause: ['web', 'Insufficient cpu|no room']
- name: new policy that denies all egress
  file: deploy/cache.yaml
  append: |
    apiVersion: networking.k8s.io/v1
    kind: NetworkPolicy
    metadata: {name: deny}
    spec: {podSelector: {}, policyTypes: [Egress]}
  cause: ['NetworkPolicy|DNS']

harmless:
- name: another seed
  flags: --seed 2
- name: another profile
  flags: --profile production
- name: a slow disk and another seed
  flags: --profile slow-disk --seed 3
- name: order of objects
  file: deploy/web.yaml
  reverse: true
- name: ServiceAccount and Secret after their Deployment
  file: deploy/cart.yaml
  reverse: true
- name: label on pods
  file: deploy/web.yaml
  replace: ['{labels: {app: web}}', '{labels: {app: web, team: front}}']
- name: new tag
  file: deploy/web.yaml
  replace: ['web:1.4.0', 'web:1.5.0']
- name: new tag of a known image
  file: deploy/cache.yaml
  replace: ['7.0', '7.2']
- name: unrelated ConfigMap
  file: deploy/cache.yaml
  append: |
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: notes}
    data: {owner: platform}
- name: another setting
  file: deploy/web.yaml
  replace: ['light', 'dark']
- name: more memory
  file: deploy/web.yaml
  replace: ['256Mi', '512Mi']
- name: target port by number
  file: deploy/web.yaml
  replace: ['targetPort: http', 'targetPort: 8080']
