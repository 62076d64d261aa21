# The keys are described in all/mutations.rs.

regressions:
- name: wrong port in the probe of a DaemonSet
  file: deploy/all.yaml
  replace: ['2020', '2021']
  cause: ['agent', 'liveness']
- name: wrong container port behind a name
  file: deploy/all.yaml
  replace: ['containerPort: 4317', 'containerPort: 4318']
  cause: ['collector', '4318']
- name: wrong target of a second port
  file: deploy/all.yaml
  replace: ['targetPort: 9102', 'targetPort: 9120']
  cause: ['collector', '9120']
- name: selector of another workload
  file: deploy/all.yaml
  replace: ['{selector: {app: viewer}', '{selector: {app: collector}']
  cause: ['viewer', 'port 80|app=collector']
- name: typo in a node selector
  file: deploy/all.yaml
  replace: ['pool: general', 'pool: generel']
  cause: ['collector', 'selector']
- name: anti-affinity that selects nothing
  file: deploy/all.yaml
  replace: ['labelSelector: {matchLabels: {app: collector}}', 'labelSelector: {matchLabels: {app: other}}']
  cause: ['collector', 'may-share-node']
- name: autoscaler without its target
  file: deploy/all.yaml
  replace: ['Deployment, name: collector', 'Deployment, name: colector']
  cause: ['collector', 'autoscaler']
- name: DaemonSet that is never updated
  file: deploy/all.yaml
  replace: ['RollingUpdate', 'OnDelete']
  cause: ['agent', 'OnDelete|strategy']
- name: unknown StorageClass
  file: deploy/all.yaml
  replace: ['fast', 'fats']
  cause: ['viewer', 'claim']
- name: limit below the request
  file: deploy/all.yaml
  replace: ['limits: {cpu: 1}', 'limits: {cpu: 100m}']
  cause: ['collector', 'limit']
- name: misspelt field
  file: deploy/all.yaml
  replace: ['minReadySeconds', 'minReadySecond']
  cause: ['unknown field', 'minReadySecond']
- name: read-only root for nginx
  file: deploy/all.yaml
  replace: ['nginx:1.26', "nginx:1.26\n        securityContext: {readOnlyRootFilesystem: true}"]
  cause: ['viewer', 'exit|CrashLoop']
- name: Pod Security forbids a host path
  file: deploy/all.yaml
  replace: ['{name: agents}', '{name: agents, labels: {pod-security.kubernetes.io/enforce: baseline}}']
  cause: ['agent', 'PodSecurity']

harmless:
- name: another seed
  flags: --seed 6
- name: another profile
  flags: --profile production
- name: a slow disk and another seed
  flags: --profile slow-disk --seed 7
- name: order of simultaneous events
  flags: --shuffle-ties 1
- name: order of objects
  file: deploy/all.yaml
  reverse: true
- name: annotation on pods
  file: deploy/all.yaml
  replace: ['{labels: {app: agent}}', '{labels: {app: agent}, annotations: {owner: platform}}']
- name: digest for a tag
  file: deploy/all.yaml
  replace: ['collector:1.2', 'collector@sha256:5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e']
- name: another argument
  file: deploy/all.yaml
  replace: ['verbose=0', 'verbose=2']
- name: unrelated ConfigMap
  file: deploy/all.yaml
  append: |
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: notes}
    data: {owner: platform}
- name: slightly larger request
  file: deploy/all.yaml
  replace: ['500m', '600m']
